//! STIR/SHAKEN: publishes the provider's certificates, and reports those that expire.

use axum::http::header;
use axum::response::{IntoResponse, Response};
use tandem_api_core::api::Shared;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_integrations::stir::published_chain;
use tandem_state::TenantId;
use tandem_state::config::StirShaken;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(certificate), Access::Public, BodyLimit::None, ListKind::No);
}

/// Get a STIR/SHAKEN certificate
///
/// Returns the certificate chain of a profile that has a `public_url`. Other providers call this route to verify signed
/// calls. No token is required, and it works without a quorum.
#[utoipa::path(get, path = "/v1/stir-certificates/{file}", tag = "stir_shaken", security(()),
    params(("file" = String, Path, description = "The last part of the profile's `x5u`.", example = "3f9a1c0b7e52.pem")),
    responses((status = 200, description = "The certificates in PEM", body = String, content_type = "text/plain")))]
async fn certificate(api: Shared, Path(file): Path<String>) -> Result<Response, Problem> {
    let view = api.cluster.view();
    let is_published = |one: &&StirShaken| !one.public_url.is_empty() && !one.certificate.is_empty();
    let mut published = view.all_of::<StirShaken>(TenantId::PROVIDER).filter(is_published);
    let profile = published.find(|profile| profile.certificate_file() == file);
    let profile = profile.ok_or_else(|| Problem::not_found("no such certificate"))?;
    // A new certificate gets a new name, so verifiers may keep this one.
    let headers =
        [(header::CONTENT_TYPE, "text/plain"), (header::CACHE_CONTROL, "public, max-age=86400, immutable")];
    Ok((headers, published_chain(profile)).into_response())
}
