//! A tenant's app registration at Microsoft, with which Tandem reads Outlook and Exchange Online calendars.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::CounterpartError;
use crate::config::credentials::{check_secret, check_url, keep_secret};
use crate::config::{LiveField, Resource, ResourceEnv, Secret, ValidationError, check_name};
use crate::ids::TenantId;
use crate::tables::State;

const APPS_PER_TENANT_MAX: usize = 10;

/// An app registration in the tenant's Microsoft Entra directory, with the application permission `Calendars.Read`.
/// Tandem uses it for every extension whose calendar has a `mailbox`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct MicrosoftApp {
    /// Name. Identifies the app. Of several apps, the first is used. Example: `"outlook"`.
    #[n(1)]
    pub name: String,
    /// Directory ID. The directory (tenant) ID from the app's overview, or a domain of the directory.
    /// Example: `"acme.onmicrosoft.com"`.
    #[n(2)]
    pub directory_id: String,
    /// Client ID. The application (client) ID from the app's overview.
    /// Example: `"6f1c2a9e-52d4-4b0f-9c1e-0a7d3b8e4f21"`.
    #[n(3)]
    pub client_id: String,
    /// Client secret. The secret's value, not its ID. If omitted, the stored secret stays, provided that both URLs are
    /// unchanged.
    #[n(4)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub client_secret: Secret,
    /// Login URL. For a national cloud. If omitted, it is that of Microsoft's global service.
    /// Example: `"https://login.microsoftonline.us"`.
    #[n(5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub login_url: String,
    /// Graph URL. For a national cloud. If omitted, it is that of Microsoft's global service.
    /// Example: `"https://graph.microsoft.us"`.
    #[n(6)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub graph_url: String,
}

impl Resource for MicrosoftApp {
    const NOUN: &'static str = "Microsoft app";
    const KEY: &'static str = "name";
    const COMPLETES_SECRETS: bool = true;
    const LIVE_FIELDS: &'static [LiveField] = &[CounterpartError::field::<Self>()];
    const LISTS_LIVE_FIELDS: bool = true;
    const MAX: usize = 100_000;

    fn key(&self) -> &str {
        &self.name
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        check_name("directory_id", &self.directory_id)?;
        check_name("client_id", &self.client_id)?;
        check_url("login_url", &self.login_url)?;
        check_url("graph_url", &self.graph_url)?;
        check_secret("client_secret", &self.client_secret)
    }

    fn check_against_state(&self, state: &State, tenant: TenantId) -> Result<(), ValidationError> {
        if state.all_of::<Self>(tenant).filter(|other| other.name != self.name).count() < APPS_PER_TENANT_MAX
        {
            return Ok(());
        }
        let why = reason!(
            TooMany as limit_reached(most = APPS_PER_TENANT_MAX),
            "exceeds the limit of {APPS_PER_TENANT_MAX} Microsoft apps; delete one first"
        );
        Err(ValidationError::new("name", why))
    }

    fn prepare(
        &mut self,
        former: Option<&Self>,
        _: &str,
        _: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        let same =
            former.filter(|one| (&one.login_url, &one.graph_url) == (&self.login_url, &self.graph_url));
        keep_secret(&mut self.client_secret, same.map(|former| &former.client_secret));
        Ok(())
    }

    fn concerns_extension(&self, _: &str) -> bool {
        false
    }
}
