//! Exports a tenant's archive, and imports one.

use axum::http::HeaderMap;
use axum::response::Response;
use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::change::{Upload, write_audit_record};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_state::bounds::FILE_MAX;
use tandem_state::tenant_archive::ImportStage;
use utoipa::{IntoParams, ToSchema};

use crate::nodes::backup::{check_passphrase, encryption_permit, stream_file};

const PASSPHRASE: &str = "X-Tandem-Passphrase";
/// The largest part is a file with its heading.
const BODY_MAX: usize = FILE_MAX as usize + 1024 * 1024;
pub(crate) fn add_to(table: &mut RouteTable) {
    table.route(handler!(export), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(import).strict(), Access::OPERATOR, BodyLimit::File(BODY_MAX), ListKind::No);
}

fn passphrase_in(headers: &HeaderMap) -> Option<String> {
    headers.get("x-tandem-passphrase").map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned())
}

/// Export a tenant's archive
///
/// Streams all of the tenant, and of its customers if it is a reseller: configuration, secrets, audio, CDRs, ledger,
/// invoices and numbers. The file is encrypted like a backup, and a failure on the way ends it like one.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/archive", tag = "migration",
    params(("tenant" = String, Path),
        ("X-Tandem-Passphrase" = String, Header, description = "Encrypts the archive. At least 12 characters.",
            example = "correct-horse-battery-staple")),
    responses((status = 200, description = "The encrypted archive", content_type = "application/octet-stream")))]
async fn export(
    api: Shared,
    session: Session,
    Path(name): Path<String>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let tenant = session.tenant(&name)?.0;
    let passphrase = passphrase_in(&headers).unwrap_or_default();
    check_passphrase(&passphrase).map_err(|why| Problem::bad_parameter(PASSPHRASE, why))?;
    let permit = encryption_permit(&api)?;
    // After this commit, the node has applied all that was acknowledged before the request.
    write_audit_record(&api, &session, None, format!("export the archive of tenant {name}")).await?;
    let cluster = api.cluster.clone();
    Ok(stream_file(permit, move |mut to| {
        cluster.export_tenant(tenant, &passphrase, &mut to).map(drop).map_err(|error| error.to_string())
    }))
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct ImportOptions {
    /// Replace a staged copy of the same tenant, instead of refusing its name.
    #[param(example = true)]
    replace: Option<bool>,
}

/// The progress of the import of a tenant archive.
#[derive(Debug, Serialize, ToSchema)]
struct TenantImportView {
    /// Stage. `installed` once the tenant exists. After a single part it can also be `receiving`, `complete` or
    /// `abandoned`. Example: `"installed"`.
    stage: String,
}

/// Import a tenant's archive
///
/// With `X-Tandem-Passphrase`, the body is an archive of up to 33 MiB. Its tenants arrive staged, all or none. A 409
/// names in `errors` each resource that the cluster lacks, and each collision. A repetition doubles nothing.
///
/// Without that header, the body is one decrypted part of an archive of any size. `tandem tenant import` and
/// `tandem tenant move` send those.
#[utoipa::path(post, path = "/v1/tenant-archives", tag = "migration",
    params(ImportOptions,
        ("X-Tandem-Passphrase" = Option<String>, Header, description = "The passphrase of the archive.",
            example = "correct-horse-battery-staple")),
    request_body(content = Vec<u8>, content_type = "application/octet-stream"),
    responses((status = 200, body = TenantImportView)))]
async fn import(
    api: Shared,
    Query(options): Query<ImportOptions>,
    headers: HeaderMap,
    upload: Upload,
) -> Result<JsonResponse<TenantImportView>, Problem> {
    let (passphrase, replaces) = (passphrase_in(&headers), options.replace.unwrap_or(false));
    let permit = passphrase.as_ref().map(|_| encryption_permit(&api)).transpose()?;
    let (cluster, by, bytes) = (api.cluster.clone(), upload.session.principal(), upload.bytes);
    let imported = tokio::task::spawn_blocking(move || {
        let _permit = permit;
        match passphrase {
            Some(passphrase) => cluster.import_tenant(&bytes, &passphrase, &by, replaces),
            None => cluster.import_tenant_part(&bytes, &by, replaces),
        }
    });
    let stage = match imported.await.map_err(|_| Problem::internal())?? {
        ImportStage::Receiving => "receiving",
        ImportStage::Complete => "complete",
        ImportStage::Installed => "installed",
        ImportStage::Abandoned => "abandoned",
    };
    Ok(JsonResponse::ok(api.cluster.applied(), TenantImportView { stage: stage.to_owned() }))
}
