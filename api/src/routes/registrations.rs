//! SIP registrations (bindings) and their reachability.

use std::ops::Bound;

use tandem_state::{Binding, BindingKey, TenantId};

use super::Shared;
use crate::api::Api;
use crate::freshness::ReadConsistency;
use crate::page::{List, PageQuery};
use crate::problem::Problem;
use crate::query::{Path, Query};
use crate::response::JsonResponse;
use crate::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use crate::session::Session;
use crate::views::RegistrationView;

type Registrations = Result<JsonResponse<List<RegistrationView>>, Problem>;
type RegistrationCursor = (TenantId, String, BindingKey);

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list_all), Access::OPERATOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(list), Access::SUPERVISOR, BodyLimit::None, ListKind::Paged);
}

/// List all registrations
///
/// Returns the registered SIP contacts of all tenants.
#[utoipa::path(get, path = "/v1/registrations", tag = "registrations", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<RegistrationView>)))]
pub(crate) async fn list_all(api: Shared, session: Session, Query(page): Query<PageQuery>) -> Registrations {
    session.require_operator()?;
    read(&api, &session, None, &page).await
}

/// List a tenant's registrations
///
/// Returns the registered SIP contacts, with their expiry and reachability, and the phones that are asleep.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/registrations", tag = "registrations",
    params(("tenant" = String, Path), PageQuery, ReadConsistency),
        responses((status = 200, body = List<RegistrationView>)))]
pub(crate) async fn list(
    api: Shared,
    session: Session,
    Path(tenant): Path<String>,
    Query(page): Query<PageQuery>,
) -> Registrations {
    let (tenant, _) = session.tenant(&tenant)?;
    read(&api, &session, Some(tenant), &page).await
}

async fn read(api: &Api, session: &Session, tenant: Option<TenantId>, page: &PageQuery) -> Registrations {
    let first = || tenant.map(|tenant| (tenant, String::new(), BindingKey::Instance(String::new(), 0)));
    let from = match page.after::<RegistrationCursor>()? {
        Some(cursor) => Bound::Excluded(cursor),
        None => first().map_or(Bound::Unbounded, Bound::Included),
    };
    let following = crate::views::bound_or_asleep(&session.view, from);
    let following = following.take_while(|((of, ..), _)| tenant.is_none_or(|tenant| *of == tenant));
    let (found, next_cursor) = page.paginate(following, |(cursor, _)| (*cursor).clone())?;
    let members = api.liveness.members(&api.cluster).await;
    let found: Vec<Binding> = found.into_iter().map(|(_, binding)| binding.clone()).collect();
    let is_down = |binding: &Binding| members.down.contains(&session.view.holder_of(&binding.spec.flow));
    let queried = found.iter().filter(|binding| !is_down(binding)).cloned().collect();
    let mut status = api.switch.binding_statuses(queried).await.into_iter();
    let show = |binding: &Binding| {
        let status = if is_down(binding) { None } else { status.next().flatten() };
        RegistrationView::of(&session.view, binding, status, is_down(binding))
    };
    let items = found.iter().map(show).collect();
    Ok(session.respond(List { items, next_cursor }))
}
