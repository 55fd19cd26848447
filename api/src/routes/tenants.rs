//! Routes to list, create, update and delete tenants.

use std::ops::Bound;

use serde_json::{Map, Value};
use tandem_state::config::Tenant;

use super::{Shared, resources};
use crate::change::{Change, Order};
use crate::freshness::Freshness;
use crate::page::{List, PageQuery};
use crate::problem::Problem;
use crate::query::{Path, Query};
use crate::response::{Answer, Gone};
use crate::session::Session;

/// List tenants
///
/// Returns the tenants that the token has access to.
#[utoipa::path(get, path = "/v1/tenants", tag = "tenants", params(PageQuery, Freshness),
    responses((status = 200, body = List<Tenant>)))]
pub(crate) async fn list(
    session: Session,
    Query(page): Query<PageQuery>,
) -> Result<Answer<List<Value>>, Problem> {
    let from = page.after::<String>()?.map_or(Bound::Unbounded, Bound::Excluded);
    let following =
        session.view.tenants.by_name.range((from, Bound::Unbounded)).filter(|(_, id)| session.sees(**id));
    let (found, next_cursor) = page.cut(following, |(name, _)| (*name).clone())?;
    let found = found.into_iter().filter_map(|(_, id)| Some((*id, session.view.tenant(*id)?)));
    let items = found.map(|(id, tenant)| resources::shown(&session.view, id, tenant)).collect();
    Ok(session.answer(List { items, next_cursor }))
}

/// Get a tenant
#[utoipa::path(get, path = "/v1/tenants/{tenant}", tag = "tenants", params(("tenant" = String, Path), Freshness),
    responses((status = 200, body = Tenant)))]
pub(crate) async fn show(session: Session, Path(tenant): Path<String>) -> Result<Answer<Value>, Problem> {
    resources::show::<Tenant>(&session, &tenant, &tenant)
}

/// Create or update a tenant
///
/// Sets the tenant's own fields. Its extensions, numbers and other resources have their own routes.
#[utoipa::path(put, path = "/v1/tenants/{tenant}", tag = "tenants", params(("tenant" = String, Path)),
    request_body = Tenant, responses((status = 200, body = Tenant)))]
pub(crate) async fn put(
    api: Shared,
    Path(tenant): Path<String>,
    change: Change<Map<String, Value>>,
) -> Result<Answer<Value>, Problem> {
    resources::put::<Tenant>(&api, (tenant.clone(), tenant), change).await
}

/// Delete a tenant
///
/// Deletes the tenant and all of its resources. Its CDRs are kept. Fails while the tenant has active calls, a balance
/// or uninvoiced charges.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}", tag = "tenants", params(("tenant" = String, Path)),
    responses((status = 204, description = "The tenant is deleted")))]
pub(crate) async fn remove(api: Shared, Path(tenant): Path<String>, order: Order) -> Result<Gone, Problem> {
    resources::remove::<Tenant>(&api, (tenant.clone(), tenant), order).await
}
