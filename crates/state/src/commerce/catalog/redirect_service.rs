//! The vendors' redirect services, which send a new desk phone to its provisioning URL.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::billing::address::check_line;
use crate::bounds::PARTNERS_MAX;
use crate::config::credentials::{check_secret, check_url, keep_secret};
use crate::config::{Resource, ResourceEnv, Secret, ValidationError, check_name};

/// The vendor of a redirect service: `yealink` (YMCS) or `grandstream` (GDMS).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RedirectKind {
    #[default]
    #[n(1)]
    Yealink,
    #[n(2)]
    Grandstream,
}

impl RedirectKind {
    /// The vendor's name in devices and products.
    pub fn vendor(self) -> &'static str {
        match self {
            RedirectKind::Yealink => "yealink",
            RedirectKind::Grandstream => "grandstream",
        }
    }
}

/// The provider's account at a phone vendor's redirect service. Tandem registers each ordered handset there.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RedirectService {
    /// Name. Identifies the service. Of several services of one kind, the first is used. Example: `"ymcs"`.
    #[n(1)]
    pub name: String,
    /// Kind. The vendor.
    #[n(2)]
    pub kind: RedirectKind,
    /// API URL. If omitted, it is Yealink's service for Europe, or Grandstream's for the USA.
    /// Example: `"https://eu-api.ymcs.yealink.com"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub url: String,
    /// Client ID. The API client from the vendor's portal. Example: `"100234"`.
    #[n(4)]
    pub client_id: String,
    /// Client secret. If omitted, the stored secret stays, provided that the URL is unchanged.
    #[n(5)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub client_secret: Secret,
    /// User name. For Grandstream: the GDMS login. Example: `"provider"`.
    #[n(6)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub username: String,
    /// Password. For Grandstream: the GDMS password. If omitted, the stored password stays, provided that the URL is
    /// unchanged.
    #[n(7)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub password: Secret,
    /// Site ID. For Grandstream: the GDMS site to which phones are added. Example: `"3345"`.
    #[n(8)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub site: String,
}

impl Resource for RedirectService {
    const NOUN: &'static str = "redirect service";
    const KEY: &'static str = "name";
    const COMPLETES_SECRETS: bool = true;
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = PARTNERS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        check_url("url", &self.url)?;
        let is_gdms = self.kind == RedirectKind::Grandstream;
        let texts = [("client_id", &self.client_id, true), ("username", &self.username, is_gdms)];
        for (field, text, is_required) in texts.into_iter().chain([("site", &self.site, is_gdms)]) {
            check_line(field, text)?;
            if is_required && text.is_empty() {
                return Err(ValidationError::new(field, reason!(Required as required, "is missing")));
            }
        }
        check_secret("client_secret", &self.client_secret)?;
        if is_gdms || !self.password.is_none() { check_secret("password", &self.password) } else { Ok(()) }
    }

    fn prepare(
        &mut self,
        former: Option<&Self>,
        _: &str,
        _: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        let same = former.filter(|former| (former.kind, &former.url) == (self.kind, &self.url));
        keep_secret(&mut self.client_secret, same.map(|former| &former.client_secret));
        keep_secret(&mut self.password, same.map(|former| &former.password));
        Ok(())
    }
}
