//! Imports another system's export that the console uploads.
//!
//! The binary's [`Importer`] converts it, and loads the result with requests to this node's own router, under the
//! caller's token. So an upload has the checks and the audit log of `tandem import load`.

use std::sync::Arc;

use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue, Request, header};
use http_body_util::BodyExt as _;
use serde::{Deserialize, Serialize};
use tokio::runtime::Handle;
use tower::ServiceExt as _;
use utoipa::{IntoParams, ToSchema};

use crate::api::Api;
use crate::change::Upload;
use crate::problem::Problem;
use crate::query::Query;
use crate::response::JsonResponse;
use crate::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use crate::routes::Shared;

/// The upload leaves room in the operators' share of memory for the audio files that its load sends.
const UPLOAD_MAX: usize = 128 << 20;
const SYSTEMS: [&str; 4] = ["fusionpbx", "freepbx", "asterisk", "3cx"];

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(
        handler!(import_system).strict(),
        Access::OPERATOR,
        BodyLimit::File(UPLOAD_MAX),
        ListKind::No,
    );
}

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

/// Import another PBX
///
/// Converts an export of FusionPBX, FreePBX, Asterisk or 3CX, and loads it as staged tenants, as `tandem import` and
/// `tandem import load` do. The file can have 128 MiB, and can be a ZIP or tar.gz archive that includes the audio. A
/// repetition brings only what has changed. A node runs one import at a time.
#[utoipa::path(post, path = "/v1/imports", tag = "migration", params(ImportOptions),
    request_body(content = Vec<u8>, content_type = "application/octet-stream"),
    responses((status = 200, body = ImportView)))]
async fn import_system(
    api: Shared,
    Query(options): Query<ImportOptions>,
    headers: HeaderMap,
    Upload { bytes, .. }: Upload,
) -> Result<JsonResponse<ImportView>, Problem> {
    if !SYSTEMS.contains(&options.system.as_str()) {
        return Err(Problem::bad_parameter("system", "system must be fusionpbx, freepbx, asterisk or 3cx"));
    }
    let needed = [("tenant", &options.tenant), ("domain", &options.domain)];
    let missing = needed.into_iter().find(|(_, value)| value.as_deref().is_none_or(str::is_empty));
    if let Some((name, _)) = missing.filter(|_| options.system != "fusionpbx") {
        return Err(Problem::bad_parameter(name, format!("{name} is required for this system")));
    }
    let importer = api.importer.clone().ok_or_else(|| Problem::unavailable("this node has no importer"))?;
    let turn = Arc::clone(&api.imports).try_acquire_owned();
    let turn = turn.map_err(|_| Problem::unavailable("this node runs another import"))?;
    let (own, token, runtime) =
        (Api::clone(&api), headers.get(header::AUTHORIZATION).cloned(), Handle::current());
    // Not one of the API's workers, for which the load's own requests wait.
    let imported = tokio::task::spawn_blocking(move || {
        let (_turn, router) = (turn, crate::router::router(own.clone()));
        importer.import(&options, bytes, &mut |method, path, media_type, body| {
            if own.is_stopping() {
                return Err("the node is stopping".to_owned());
            }
            let request =
                Request::builder().method(method).uri(path).header(header::CONTENT_TYPE, media_type);
            let request =
                request.header(header::AUTHORIZATION, token.clone().unwrap_or(HeaderValue::from_static("")));
            let request = request.body(Body::from(body)).map_err(|error| error.to_string())?;
            runtime.block_on(async {
                let Ok(response) = router.clone().oneshot(request).await;
                let status = response.status().as_u16();
                let body = response.into_body().collect().await.map_err(|error| error.to_string())?;
                Ok((status, body.to_bytes().to_vec()))
            })
        })
    });
    let imported = imported.await.map_err(|_| Problem::internal())?;
    let result = if imported.is_ok() { "converted" } else { "refused" };
    metrics::counter!("tandem_imports_total", "result" => result).increment(1);
    match imported {
        Ok(view) => Ok(JsonResponse::ok(api.cluster.view().position, view)),
        Err(ImportError::Invalid(why)) => Err(Problem::invalid("body", why)),
        Err(ImportError::Unavailable(why)) => Err(Problem::unavailable(why)),
    }
}
