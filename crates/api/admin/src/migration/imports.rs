//! Imports another system's export that the console uploads.
//!
//! The binary's [`Importer`] converts it, and loads the result with requests to this node's own router, under the
//! caller's token. So an upload has the checks and the audit log of `tandem import load`.

use std::sync::Arc;

use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue, Request, header};
use http_body_util::BodyExt as _;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::Upload;
use tandem_api_core::importer::{ImportError, ImportOptions, ImportView};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Query;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tokio::runtime::Handle;
use tower::ServiceExt as _;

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
        let (_turn, router) = (turn, tandem_api_core::router::router(own.clone()));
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
