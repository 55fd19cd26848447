//! CRM templates: the description of a CRM's API as data.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::{Record, encode};
use utoipa::ToSchema;

use super::CrmRequest;
use crate::billing::address::check_line;
use crate::bounds::PARTNERS_MAX;
use crate::config::credentials::check_url;
use crate::config::{Resource, ValidationError, check_name};

/// The names of the built-in templates. `apply` depends on this list, so a new name needs a new state machine version.
pub const BUILT_IN_TEMPLATES: [&str; 8] =
    ["espocrm", "hubspot", "odoo", "salesforce", "sugarcrm", "suitecrm", "tryton", "zammad"];
pub(super) const PARAMETERS_MAX: usize = 20;
const STEPS_MAX: usize = 12;
const TEMPLATE_BYTES_MAX: usize = 32 * 1024;
const CONCURRENCY_MAX: u32 = 32;

/// The description of a CRM's HTTP API. The provider's templates are offered to all tenants, beside the built-in ones.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CrmTemplate {
    /// Name. Identifies the template in a tenant's `crms`. Example: `"helpdesk"`.
    #[n(1)]
    pub name: String,
    /// Title. The product's name in the console. Example: `"Example Helpdesk"`.
    #[n(2)]
    pub title: String,
    /// Instructions. Tells a tenant how to prepare the CRM. Example: `"Create an API key under Settings."`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub help: String,
    /// Default URL. The address of a CRM that is the same for all tenants. Example: `"https://api.example.com"`.
    #[n(4)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub url: String,
    /// Parameters. The values that a tenant supplies, at most 20. Each is a variable in the requests.
    #[n(5)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub parameters: Vec<CrmParameter>,
    /// Authentication. The credentials that each request carries.
    #[n(6)]
    pub auth: CrmAuth,
    /// Concurrent lookups. The limit for one connection on one node: 1 to 32. If omitted, it is 8. Example: `4`.
    #[n(7)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub concurrency: Option<u32>,
    /// Error path. The JSON path of the message in an error response. Example: `"error.message"`.
    #[n(8)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub error: String,
    /// Lookup. Up to 12 steps that find a number's record, and set the variables `name`, `company` and `link`.
    #[n(9)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub lookup: Vec<CrmRequest>,
    /// Call started. Up to 12 steps that run when a call begins.
    #[n(10)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub started: Vec<CrmRequest>,
    /// Call answered. Up to 12 steps that run when a person answers.
    #[n(11)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub answered: Vec<CrmRequest>,
    /// Log. Up to 12 steps that run after a call has ended. They can use the variables that the lookup sets.
    #[n(12)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub log: Vec<CrmRequest>,
}

/// A value that a tenant supplies for a CRM template.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CrmParameter {
    /// Name. The variable's name: lower-case letters, digits and `_`. Example: `"api_key"`.
    #[n(1)]
    pub name: String,
    /// Label. The field's label in the console. Example: `"API key"`.
    #[n(2)]
    pub label: String,
    /// Hint. Tells a tenant where to find the value. Example: `"From Settings, API."`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub help: String,
    /// Secret. Whether the value belongs in `secrets`, and is never shown again. Example: `true`.
    #[n(4)]
    pub secret: bool,
    /// Optional. Whether a tenant may omit the value. Example: `false`.
    #[n(5)]
    pub optional: bool,
}

/// The authentication scheme of a CRM: `none`, `header`, `basic` or `oauth2`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum CrmAuthKind {
    #[default]
    #[n(1)]
    None,
    #[n(2)]
    Header,
    #[n(3)]
    Basic,
    #[n(4)]
    Oauth2,
}

/// The credentials of a CRM's requests. The texts can have placeholders.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CrmAuth {
    /// Kind. The authentication scheme.
    #[n(1)]
    pub kind: CrmAuthKind,
    /// Header name. For `header` and `oauth2`. If omitted, it is `Authorization`. Example: `"X-Api-Key"`.
    #[n(2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub header: String,
    /// Header value. For `header` and `oauth2`. For the latter, it defaults to `Bearer {{access_token}}`.
    /// Example: `"{{api_key}}"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub value: String,
    /// User name. For `basic`, and for the token request of `oauth2`. Example: `"{{user}}"`.
    #[n(4)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub username: String,
    /// Password. Accompanies the user name. Example: `"{{password}}"`.
    #[n(5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub password: String,
    /// Token request. For `oauth2`: the steps that read `access_token`, and `expires_in` if the CRM gives it.
    #[n(6)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub token: Vec<CrmRequest>,
}

impl CrmTemplate {
    /// Each list of steps, with the name of its field.
    pub fn chains(&self) -> [(&'static str, &[CrmRequest]); 5] {
        [
            ("auth", &self.auth.token),
            ("lookup", &self.lookup),
            ("started", &self.started),
            ("answered", &self.answered),
            ("log", &self.log),
        ]
    }

    fn check_sizes(&self) -> Result<(), ValidationError> {
        if let Some((field, _)) = self.chains().into_iter().find(|(_, steps)| steps.len() > STEPS_MAX) {
            return Err(ValidationError::new(
                field,
                reason!(BadList as at_most(most = STEPS_MAX), "must have at most {STEPS_MAX} steps"),
            ));
        }
        if self.parameters.len() > PARAMETERS_MAX {
            return Err(ValidationError::new(
                "parameters",
                reason!(BadList as at_most(most = PARAMETERS_MAX), "must be at most {PARAMETERS_MAX}"),
            ));
        }
        if self.concurrency.is_some_and(|limit| !(1..=CONCURRENCY_MAX).contains(&limit)) {
            return Err(ValidationError::new(
                "concurrency",
                reason!(
                    OutOfRange as out_of_range(least = 1, most = CONCURRENCY_MAX),
                    "must be {least} to {CONCURRENCY_MAX}"
                ),
            ));
        }
        if encode(self).len() > TEMPLATE_BYTES_MAX {
            return Err(ValidationError::new(
                "lookup",
                reason!(
                    TooLong as too_large(most = 32, unit = "KiB"),
                    "and the other steps must be at most {most} {unit} together"
                ),
            ));
        }
        Ok(())
    }
}

impl Resource for CrmTemplate {
    const NOUN: &'static str = "CRM template";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const SERVES_TENANTS: bool = true;
    const MAX: usize = PARTNERS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        if BUILT_IN_TEMPLATES.contains(&self.name.as_str()) {
            return Err(ValidationError::new(
                "name",
                reason!(Duplicate, "belongs to a built-in template; choose another"),
            ));
        }
        check_line("title", &self.title)?;
        check_url("url", &self.url)?;
        self.check_sizes()
    }
}
