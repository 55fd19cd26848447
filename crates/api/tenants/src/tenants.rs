//! Tenants, their users and their logins.
//!
//! Routes to list, create, update and delete tenants.

pub(crate) mod brand;
pub(crate) mod credentials;
mod display_names;
mod extension_changes;
pub(crate) mod invitations;
mod moves;
pub(crate) mod password_reset;
mod people;
pub(crate) mod session;
mod shares;
pub(crate) mod sso;
pub(crate) mod tenant_tokens;
pub(crate) mod tokens;

use std::ops::Bound;

use serde_json::{Map, Value};
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, WriteRequest};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing, Page};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resale::admit_customer;
use tandem_api_core::resources::{self, MergePatch, Replacement, ResourceRow};
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::warnings::Warned;
use tandem_state::config::{Kind, Tenant, UserRole};

/// The minimum role to read a tenant.
pub(super) const READ: UserRole = UserRole::Supervisor;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::Role(READ), BodyLimit::None, ListKind::Paged);
    table.route(handler!(show), Access::Role(READ), BodyLimit::None, ListKind::No);
    table.route(handler!(put), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(patch), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(remove), Access::OPERATOR, BodyLimit::None, ListKind::No);
    brand::add_to(table);
    credentials::add_to(table);
    display_names::add_to(table);
    extension_changes::add_to(table);
    invitations::add_to(table);
    moves::add_to(table);
    password_reset::add_to(table);
    people::add_to(table);
    session::add_to(table);
    shares::add_to(table);
    sso::add_to(table);
    tenant_tokens::add_to(table);
    tokens::add_to(table);
}

/// List tenants
///
/// Returns the tenants that the token has access to.
#[utoipa::path(get, path = "/v1/tenants", tag = "tenants", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<Tenant>)))]
pub(crate) async fn list(list: Listing) -> Listed {
    list.rows(|session, page| {
        let from = page.after::<String>()?.map_or(Bound::Unbounded, Bound::Excluded);
        let following = session
            .view
            .index()
            .by_name
            .range((from, Bound::Unbounded))
            .filter(|(_, id)| session.can_see_tenant(**id));
        let (found, next_cursor) = page.paginate(following, |(name, _)| (*name).clone())?;
        let found = found.into_iter().filter_map(|(_, id)| Some((*id, session.view.tenant(*id)?)));
        let rows = found.map(|(tenant, one)| ResourceRow { session, tenant, one });
        Ok(Page::new(rows.collect(), next_cursor))
    })
    .await
}

/// Get a tenant
#[utoipa::path(get, path = "/v1/tenants/{tenant}", tag = "tenants", params(("tenant" = String, Path), ReadConsistency),
    responses((status = 200, body = Tenant)))]
pub(crate) async fn show(
    session: Session,
    Path(tenant): Path<String>,
) -> Result<JsonResponse<Value>, Problem> {
    resources::show(&session, Kind::Tenant, &tenant, &tenant)
}

/// Create or update a tenant
///
/// Sets the tenant's own fields. Its extensions, numbers and other resources have their own routes.
///
/// A reseller can create customers and change its own customers. Tandem sets `reseller`, and requires an `account` with
/// a rate deck and plans from `GET /v1/offers`. A customer's limits cannot exceed the reseller's.
#[utoipa::path(put, path = "/v1/tenants/{tenant}", tag = "tenants", params(("tenant" = String, Path)),
    request_body = Tenant, responses((status = 200, body = Tenant)))]
pub(crate) async fn put(
    api: Shared,
    Path(tenant): Path<String>,
    change: JsonRequest<Map<String, Value>>,
) -> Result<Warned<JsonResponse<Value>>, Problem> {
    resources::put_with(&api, Kind::Tenant, (tenant.clone(), tenant), change, |wanted| replace(&api, wanted))
        .await
}

/// Change fields of a tenant
///
/// A reseller can change its own customers, within the same limits as with `PUT`.
#[utoipa::path(patch, path = "/v1/tenants/{tenant}", tag = "tenants", params(("tenant" = String, Path)),
    request_body(content = MergePatch, content_type = "application/merge-patch+json"),
    responses((status = 200, body = Tenant)))]
pub(crate) async fn patch(
    api: Shared,
    tenant: Path<String>,
    change: JsonRequest<Map<String, Value>>,
) -> Result<Warned<JsonResponse<Value>>, Problem> {
    put(api, tenant, change).await
}

async fn replace(api: &Api, wanted: Replacement) -> Result<Warned<JsonResponse<Value>>, Problem> {
    if wanted.session.is_operator() {
        return resources::replace(api, Kind::Tenant, wanted).await;
    }
    let Replacement { mut session, idempotency_key: key, tenant, body, .. } = wanted;
    // On a stale view, a tenant that another node has just created would look like an unused name. A conditional write
    // has a current view, and must keep it.
    if !session.preconditions.is_conditional() {
        session.view = api.consistent_view().await?;
    }
    let wanted = admit_customer(&session, &tenant, body)?;
    resources::store(api, &session, key, (tenant, Box::new(wanted)), None).await
}

/// Delete a tenant
///
/// Deletes the tenant and all of its resources. Its CDRs are kept. Fails while the tenant has active calls, a balance
/// or uninvoiced charges.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}", tag = "tenants", params(("tenant" = String, Path)),
    responses((status = 204, description = "The tenant is deleted")))]
pub(crate) async fn remove(
    api: Shared,
    Path(tenant): Path<String>,
    order: WriteRequest,
) -> Result<Warned<NoContent>, Problem> {
    resources::remove(&api, Kind::Tenant, (tenant.clone(), tenant), order).await
}
