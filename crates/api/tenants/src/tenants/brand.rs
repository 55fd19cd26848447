//! A reseller's branding (white label).

use axum::http::HeaderMap;
use tandem_api_core::api::Shared;
use tandem_api_core::brands::at_host;
use tandem_api_core::change::JsonRequest;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources::edit;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_callflow::reason;
use tandem_state::config::{Brand, Tenant};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(of_host), Access::Public, BodyLimit::None, ListKind::No);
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
/// can set only the brand of its own tenant, with a `url` and a `mail_from` within its domain or an alias.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/brand", tag = "tenants", params(("tenant" = String, Path)),
    request_body = Brand, responses((status = 200, body = Brand)))]
pub(crate) async fn put(
    api: Shared,
    Path(name): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<Brand>,
) -> Result<JsonResponse<Brand>, Problem> {
    let change = |session: &Session| -> Result<Tenant, Problem> {
        let (id, tenant) = session.tenant(&name)?;
        if !session.is_operator() && session.identity.owner != id {
            return Err(Problem::forbidden("a reseller can set only the brand of its own tenant"));
        }
        let brand = body.clone().normalized(tenant.brand.as_deref());
        brand.as_ref().map_or(Ok(()), Brand::check)?;
        brand.iter().filter(|_| !session.is_operator()).try_for_each(|brand| check_domains(tenant, brand))?;
        Ok(Tenant { brand: brand.map(Box::new), ..tenant.clone() })
    };
    let (position, tenant) = edit(&api, session, key, &name, change).await?.into_value();
    Ok(JsonResponse::ok(position, *tenant.brand.unwrap_or_default()))
}

/// The provider vouches for a tenant's domains. With any other, a reseller could pose as the provider.
fn check_domains(tenant: &Tenant, brand: &Brand) -> Result<(), Problem> {
    let domains = |brand: &Brand| {
        [brand.host(), brand.mail_from.as_deref().and_then(|from| from.rsplit('@').next())]
            .map(|name| name.map(str::to_ascii_lowercase))
    };
    let former = tenant.brand.as_deref().map(domains).unwrap_or_default();
    let is_own = |name: &String| {
        let mut own = std::iter::once(&tenant.domain).chain(tenant.aliases());
        own.any(|own| name == own || name.ends_with(&format!(".{own}")))
    };
    for ((field, new), old) in ["url", "mail_from"].into_iter().zip(domains(brand)).zip(former) {
        if new != old && !new.as_ref().is_none_or(is_own) {
            let why = reason!(
                NotAllowed as domain_outside(domain = tenant.domain),
                "must be within {domain}; your provider can enter another domain"
            );
            return Err(Problem::refused_value(field, &why));
        }
    }
    Ok(())
}

/// Get the brand of a host
///
/// Returns the brand that the login page shows at the request's host. Its `name` is empty if there is none. No token is
/// required.
#[utoipa::path(get, path = "/v1/brand", tag = "tenants", security(()), responses((status = 200, body = Brand)))]
async fn of_host(api: Shared, headers: HeaderMap) -> JsonResponse<Brand> {
    let view = api.cluster.view();
    JsonResponse::ok(view.position, at_host(&view, &headers).cloned().unwrap_or_default())
}
