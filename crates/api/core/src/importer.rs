//! The interface to the binary's converters of other systems' exports.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

/// Sends a request to this node, given its method, its path and query, its media type and its body. Returns the status
/// and the body of the response.
pub type Exchange<'a> = dyn FnMut(&str, &str, &str, Vec<u8>) -> Result<(u16, Vec<u8>), String> + 'a;

/// Converts and loads an upload.
pub trait Importer: Send + Sync {
    /// Blocks, and bounds the time of the conversion.
    fn import(
        &self,
        options: &ImportOptions,
        upload: Vec<u8>,
        exchange: &mut Exchange<'_>,
    ) -> Result<ImportView, ImportError>;
}

/// Why an upload was not converted.
#[derive(Debug)]
pub enum ImportError {
    /// The file or an option is at fault.
    Invalid(String),
    /// This node is.
    Unavailable(String),
}

/// The settings that the export lacks.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct ImportOptions {
    /// `fusionpbx`, `freepbx`, `asterisk` or `3cx`.
    #[param(example = "fusionpbx")]
    pub system: String,
    /// The name of the tenant. It is required, except for FusionPBX.
    pub tenant: Option<String>,
    /// The SIP domain of the tenant. It is required, except for FusionPBX, where it selects one domain.
    #[param(example = "acme.example.com")]
    pub domain: Option<String>,
    /// The country calling code, for national numbers and emergency numbers.
    #[param(example = "44")]
    pub country: Option<String>,
    /// The IANA time zone.
    pub timezone: Option<String>,
    /// The ISO 4217 code of the tenants' currency.
    #[param(example = "GBP")]
    pub currency: Option<String>,
    /// The rate deck of the tenants' accounts. Without one, their calls are not charged.
    #[param(example = "retail-gbp")]
    pub rate_deck: Option<String>,
    /// Convert and report, and change nothing.
    #[serde(default)]
    pub dry_run: bool,
}

/// The result of an import.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ImportView {
    /// System. The system that the file comes from. Example: `"fusionpbx"`.
    system: String,
    /// Version. The system's version, if the file says it. Example: `"5.1.0"`.
    #[schema(required = true)]
    version: Option<String>,
    /// Dry run. Nothing was loaded.
    dry_run: bool,
    /// Tenants. The tenants that the file becomes.
    tenants: Vec<ImportedTenantView>,
    /// Objects. Each object of the source, and what became of it.
    objects: Vec<ImportedObjectView>,
    /// Weak passwords. The SIP logins whose passwords are easy to guess.
    weak_passwords: Vec<ImportedLoginView>,
    /// Warnings. Collisions of hosts and logins, and settings to check.
    /// Example: `["acme: its time zone is unknown"]`.
    warnings: Vec<String>,
    /// Changes. One line for each change that the load made. Example: `["+ tenant acme"]`.
    changes: Vec<String>,
    /// Failures. The tenants and files that the cluster refused.
    /// Example: `["acme: the cluster has another tenant of this name"]`.
    failures: Vec<String>,
}

/// A tenant of an import.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
struct ImportedTenantView {
    /// Name. The tenant's name. Example: `"acme"`.
    name: String,
    /// Domain. The tenant's SIP domain. Example: `"acme.example.com"`.
    domain: String,
    /// Files. The number of its prompts, greetings and messages. Example: `3`.
    files: u32,
}

/// An object of an import's source.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
struct ImportedObjectView {
    /// Tenant. Null for an object that belongs to none. Example: `"acme"`.
    #[schema(required = true)]
    tenant: Option<String>,
    /// Kind. The type of the object in the source. Example: `"ring group"`.
    kind: String,
    /// Source. The object's name, and its place in the file. Example: `"600 (fusionpbx.sql:812)"`.
    source: String,
    /// Result. `exact`, `approximated` or `not_taken`. Example: `"exact"`.
    result: String,
    /// Target. The resource that the object has become. Example: `"ring group group-600"`.
    #[schema(required = true)]
    target: Option<String>,
    /// Note. How it differs, or why it is not taken. Example: `"It is disabled."`.
    #[schema(required = true)]
    note: Option<String>,
}

/// A SIP login of an import.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
struct ImportedLoginView {
    /// Tenant. The tenant of the login. Example: `"acme"`.
    tenant: String,
    /// Login. The SIP user name. Example: `"101"`.
    login: String,
}
