//! A reseller's branding (white label).

use tandem_state::config::{Brand, Tenant};

use crate::change::JsonRequest;
use crate::freshness::ReadConsistency;
use crate::problem::Problem;
use crate::query::Path;
use crate::response::JsonResponse;
use crate::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use crate::routes::Shared;
use crate::routes::resources::edit;
use crate::session::Session;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(show), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(put), Access::RESELLER, BodyLimit::JSON, ListKind::No);
}

/// Get a tenant's brand
///
/// Returns the tenant's own brand. Its `name` is empty if the tenant has none.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/brand", tag = "tenants",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = Brand)))]
pub(crate) async fn show(
    session: Session,
    Path(tenant): Path<String>,
) -> Result<JsonResponse<Brand>, Problem> {
    let (_, tenant) = session.tenant(&tenant)?;
    Ok(session.respond(tenant.brand.as_deref().cloned().unwrap_or_default()))
}

/// Set a tenant's brand
///
/// Replaces the brand that the tenant's users and those of its customers see. An empty object removes it. A reseller
/// can set only the brand of its own tenant.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/brand", tag = "tenants", params(("tenant" = String, Path)),
    request_body = Brand, responses((status = 200, body = Brand)))]
pub(crate) async fn put(
    api: Shared,
    Path(name): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<Brand>,
) -> Result<JsonResponse<Brand>, Problem> {
    let brand = body.normalized();
    let change = |session: &Session| -> Result<Tenant, Problem> {
        let (id, tenant) = session.tenant(&name)?;
        if !session.is_operator() && session.identity.owner != id {
            return Err(Problem::forbidden("a reseller can set only the brand of its own tenant"));
        }
        brand.as_ref().map_or(Ok(()), Brand::check)?;
        Ok(Tenant { brand: brand.clone().map(Box::new), ..tenant.clone() })
    };
    let (position, _) = edit(&api, session, key, &name, change).await?.into_value();
    Ok(JsonResponse::ok(position, brand.unwrap_or_default()))
}
