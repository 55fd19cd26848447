//! Port orders, which move numbers from or to another provider.

pub(super) mod documents;
mod form;

use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, WriteRequest};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::numbers::port::{
    PortCommentBody, PortOrderBody, PortOrderView, PortProgressBody,
};
use tandem_state::TenantId;
use tandem_state::command::IdempotencyKey;
use tandem_state::commerce::{PortComment, PortOrder, PortParty, TenantAction};

use self::form::{check_direction, port_form, port_updates};
use crate::commerce::{act, provider_page, record_id, tenant_page};

type PortResponse = Result<JsonResponse<PortOrderView>, Problem>;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list_all), Access::RESELLER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(list), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Paged);
    table.route(handler!(show), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(create), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    table.route(handler!(edit), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    table.route(handler!(comment), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    table.route(handler!(submit), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(cancel), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(progress), Access::OPERATOR, BodyLimit::JSON, ListKind::No);
    documents::add_to(table);
}

fn view_of(session: &Session, tenant: TenantId, port: &PortOrder) -> PortOrderView {
    PortOrderView::of(&session.view, tenant, port, session.is_operator())
}

fn find(session: &Session, tenant: TenantId, id: u64) -> Result<&PortOrder, Problem> {
    session
        .view
        .commerce
        .port_order(tenant, id)
        .ok_or_else(|| Problem::not_found(format!("no port order {id}")))
}

/// Finds the port order that a write is about. Another node may have created it, so the session's view is renewed.
async fn open(
    api: &Api,
    session: &mut Session,
    path: &(String, String),
) -> Result<(TenantId, PortOrder), Problem> {
    session.view = api.consistent_view().await?;
    let (tenant, _) = session.tenant(&path.0)?;
    Ok((tenant, find(session, tenant, record_id("port order", &path.1)?)?.clone()))
}

/// Commits an action, and responds with the port order as it is then.
async fn change(
    api: &Api,
    mut session: Session,
    key: Option<IdempotencyKey>,
    (tenant, id): (TenantId, u64),
    action: Result<TenantAction, Problem>,
) -> PortResponse {
    act(api, &mut session, key, tenant, action).await?;
    Ok(session.respond(view_of(&session, tenant, find(&session, tenant, id)?)))
}

/// List all port orders
///
/// Returns the port orders of all tenants, newest first. A reseller gets those of its customers.
#[utoipa::path(get, path = "/v1/port-orders", tag = "porting", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<PortOrderView>)))]
async fn list_all(list: Listing) -> Listed {
    list.read(move |session, page| {
        let view = |tenant, port: &PortOrder| view_of(session, tenant, port);
        provider_page(session, session.view.commerce.ports(), page, view)
    })
    .await
}

/// List a tenant's port orders
///
/// Returns the port orders, newest first.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/port-orders", tag = "porting",
    params(("tenant" = String, Path), PageQuery, ReadConsistency),
    responses((status = 200, body = List<PortOrderView>)))]
async fn list(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, page| {
        let (tenant, _) = session.tenant(&tenant)?;
        let view = |port: &PortOrder| view_of(session, tenant, port);
        tenant_page(session.view.commerce.ports(), tenant, page, view)
    })
    .await
}

/// Get a port order
#[utoipa::path(get, path = "/v1/tenants/{tenant}/port-orders/{id}", tag = "porting",
    params(("tenant" = String, Path), ("id" = String, Path), ReadConsistency),
    responses((status = 200, body = PortOrderView)))]
async fn show(session: Session, Path((tenant, id)): Path<(String, String)>) -> PortResponse {
    let (tenant, _) = session.tenant(&tenant)?;
    Ok(session.respond(view_of(&session, tenant, find(&session, tenant, record_id("port order", &id)?)?)))
}

/// Create a port order
///
/// Creates a draft for up to 1,000 numbers. Upload the LOA and a bill, and then submit it.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/port-orders", tag = "porting", params(("tenant" = String, Path)),
    request_body = PortOrderBody, responses((status = 201, body = PortOrderView)))]
async fn create(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { mut session, key, body }: JsonRequest<PortOrderBody>,
) -> PortResponse {
    session.view = api.consistent_view().await?;
    let (tenant, config) = session.tenant(&tenant)?;
    let action = port_form(&session, (tenant, config), body, None)
        .map(|form| TenantAction::CreatePort(Box::new(form)));
    let id = act(&api, &mut session, key, tenant, action).await?;
    let port = find(&session, tenant, id.ok_or_else(Problem::internal)?)?;
    Ok(JsonResponse::created(session.view.position, view_of(&session, tenant, port)))
}

/// Edit a port order
///
/// Replaces the form of a draft, or of an order that requires action. After the first submission, the numbers and the
/// supplier cannot change.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/port-orders/{id}", tag = "porting",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = PortOrderBody,
    responses((status = 200, body = PortOrderView)))]
async fn edit(
    api: Shared,
    Path(path): Path<(String, String)>,
    JsonRequest { mut session, key, body }: JsonRequest<PortOrderBody>,
) -> PortResponse {
    let (tenant, port) = open(&api, &mut session, &path).await?;
    let form = port_form(&session, session.tenant(&path.0)?, body, Some(&port));
    let action = form.map(|form| TenantAction::EditPort(port.id, Box::new(form)));
    change(&api, session, key, (tenant, port.id), action).await
}

/// Comment on a port order
///
/// The customer gets a mail for each comment of staff. A supplier with an API gets the comments too.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/port-orders/{id}/comments", tag = "porting",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = PortCommentBody,
    responses((status = 201, body = PortOrderView)))]
async fn comment(
    api: Shared,
    Path(path): Path<(String, String)>,
    JsonRequest { mut session, key, body }: JsonRequest<PortCommentBody>,
) -> PortResponse {
    let (tenant, port) = open(&api, &mut session, &path).await?;
    let party = if session.sells_to(tenant) { PortParty::Staff } else { PortParty::Customer };
    let names = [&session.identity.name, &session.identity.email, &session.token_id];
    let author = names.into_iter().find(|name| !name.is_empty()).cloned().unwrap_or_default();
    let comment = PortComment { party, author, text: body.text, at: session.view.time };
    let done =
        change(&api, session, key, (tenant, port.id), Ok(TenantAction::CommentOnPort(port.id, comment)))
            .await?;
    Ok(JsonResponse::created(done.position, done.body))
}

/// Submit a port order
///
/// Sends a draft or a corrected order to the supplier. A port-in needs the holder's address and authorised person, the
/// LOA, a bill, and credit for the porting fees and a month of its numbers.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/port-orders/{id}/submit", tag = "porting",
    params(("tenant" = String, Path), ("id" = String, Path)), responses((status = 200, body = PortOrderView)))]
async fn submit(
    api: Shared,
    Path(path): Path<(String, String)>,
    WriteRequest { mut session, key }: WriteRequest,
) -> PortResponse {
    let (tenant, port) = open(&api, &mut session, &path).await?;
    check_direction(&session, port.direction)?;
    change(&api, session, key, (tenant, port.id), Ok(TenantAction::SubmitPort(port.id))).await
}

/// Cancel a port order
///
/// Cancels the numbers that have not moved yet. The order is `cancelling` until a supplier with an API confirms it.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/port-orders/{id}/cancel", tag = "porting",
    params(("tenant" = String, Path), ("id" = String, Path)), responses((status = 200, body = PortOrderView)))]
async fn cancel(
    api: Shared,
    Path(path): Path<(String, String)>,
    WriteRequest { mut session, key }: WriteRequest,
) -> PortResponse {
    let (tenant, port) = open(&api, &mut session, &path).await?;
    check_direction(&session, port.direction)?;
    change(&api, session, key, (tenant, port.id), Ok(TenantAction::CancelPort(port.id))).await
}

/// Record a port order's progress
///
/// Enters the other carrier's answer for some or all numbers. `scheduled` routes the numbers of a port-in, and
/// `completed` charges their porting fees. `completed` removes the numbers of a port-out from the tenant.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/port-orders/{id}/progress", tag = "porting",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = PortProgressBody,
    responses((status = 200, body = PortOrderView)))]
async fn progress(
    api: Shared,
    Path(path): Path<(String, String)>,
    JsonRequest { mut session, key, body }: JsonRequest<PortProgressBody>,
) -> PortResponse {
    let (tenant, port) = open(&api, &mut session, &path).await?;
    let updates = port_updates(session.tenant(&path.0)?.1, &port, &body);
    let action = updates.map(|updates| TenantAction::UpdatePort { port: port.id, revision: None, updates });
    change(&api, session, key, (tenant, port.id), action).await
}
