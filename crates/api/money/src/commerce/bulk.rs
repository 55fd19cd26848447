//! A change of the plans, rate deck or limits of many customers: its dry run, its record and its undo.

use std::cmp::Reverse;
use std::sync::Arc;

use jiff::tz::TimeZone;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, WriteRequest, execute, is_repeated};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::impact;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resale::Customer;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::commerce::bulk::{CustomerChangeBody, CustomerChangeView};
use tandem_api_core::workers::blocking;
use tandem_state::commerce::Action;
use tandem_state::commerce::bulk::{ChangePreview, ChangeRequest, CustomerChange};
use tandem_state::config::{AnyResource, Audience, ConfigChange, Tenant};
use tandem_state::{ClusterTime, Command, Record, Reply, TenantId};

use super::record_id;

type Answer = Result<JsonResponse<CustomerChangeView>, Problem>;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list).strict(), Access::RESELLER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(make).strict(), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(show), Access::RESELLER, BodyLimit::None, ListKind::No);
    table.route(handler!(undo), Access::RESELLER, BodyLimit::None, ListKind::No);
}

/// The owner of the changes that the session makes.
fn seller(session: &Session) -> TenantId {
    if session.is_operator() { TenantId::PROVIDER } else { session.identity.owner }
}

/// An operator also sees the changes of resellers.
fn visible(session: &Session) -> impl Iterator<Item = &Arc<CustomerChange>> {
    let all = session.view.commerce.customer_changes().values();
    all.filter(move |change| session.is_operator() || change.seller == session.identity.owner)
}

fn find(session: &Session, id: u64) -> Result<Arc<CustomerChange>, Problem> {
    let found = visible(session).find(|change| change.id == id).cloned();
    found.ok_or_else(|| Problem::not_found(format!("no customer change {id}")))
}

async fn view_of(session: Session, id: u64) -> Result<CustomerChangeView, Problem> {
    let change = find(&session, id)?;
    blocking(move || CustomerChangeView::of(&session, &change)).await
}

/// Holds a reseller to the rules of a request that changes one of its customers.
fn check_resale(session: &Session, mut wanted: Tenant) -> Result<(), Problem> {
    if session.is_operator() {
        return Ok(());
    }
    Record::conceal(&mut wanted, Audience::Administrator);
    let (customer, limits) = (Customer::of(session, &wanted.name)?, wanted.limits);
    if customer.admit(wanted)?.limits == limits {
        return Ok(());
    }
    Err(Problem::invalid("limits", "a customer needs each limit that your own tenant has"))
}

fn preview(
    session: &Session,
    tenants: &[TenantId],
    request: &ChangeRequest,
) -> Result<ChangePreview, Problem> {
    // This comes first, so that a refusal says nothing about a rate deck or a plan that is not offered.
    if let Some(first) = tenants.first().and_then(|id| session.view.tenant(*id)) {
        check_resale(session, with_offers_of(request, first))?;
    }
    let preview = request.preview(&session.view, seller(session), tenants)?;
    for change in &preview.changes {
        if let ConfigChange::Put { resource: AnyResource::Tenant(wanted), .. } = change {
            check_resale(session, wanted.clone())?;
        }
    }
    Ok(preview)
}

/// A tenant with the rate deck and the plans that a request names.
fn with_offers_of(request: &ChangeRequest, tenant: &Tenant) -> Tenant {
    let mut tenant = tenant.clone();
    if let Some(account) = tenant.account.as_deref_mut() {
        account.plans.extend(request.set.plans.iter().flatten().cloned());
        if let Some(deck) = &request.set.rate_deck {
            account.rate_deck.clone_from(deck);
        }
    }
    tenant
}

/// The view of a dry run has each customer's fees.
fn view_of_preview(session: &Session, preview: &ChangePreview) -> CustomerChangeView {
    let mut view = CustomerChangeView::of(session, &preview.change);
    for customer in &mut view.customers {
        let fees = session.view.tenant_by_name(&customer.tenant).and_then(|(id, _)| preview.fees.get(&id));
        let Some([before, after]) = fees else { continue };
        customer.monthly_before = Some(before.in_currency(&customer.currency));
        customer.monthly_after = Some(after.in_currency(&customer.currency));
    }
    view
}

/// The time by which a dated change has started in each customer's time zone.
fn last_start(session: &Session, change: &CustomerChange) -> Option<ClusterTime> {
    let (view, start) = (&*session.view, change.request.start?);
    let tenants = change.stages(view).filter_map(|(tenant, _)| view.tenant(tenant));
    tenants.map(|tenant| start.start_in(&TimeZone::get(&tenant.timezone).unwrap_or(TimeZone::UTC))).max()
}

/// List the changes of many customers
///
/// Returns the last 50 changes of the provider and of each reseller, newest first, without their customers. A reseller
/// gets its own.
#[utoipa::path(get, path = "/v1/customer-changes", tag = "standing", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<CustomerChangeView>)))]
async fn list(list: Listing) -> Listed {
    list.read(|session, page| {
        let before = page.after::<u64>()?.unwrap_or(u64::MAX);
        let mut all = Vec::from_iter(visible(session).filter(|change| change.id < before));
        all.sort_unstable_by_key(|change| Reverse(change.id));
        let (found, next_cursor) = page.paginate(all.into_iter(), |change| change.id)?;
        let items = found.into_iter().map(|change| CustomerChangeView::summary(session, change)).collect();
        Ok(List { items, next_cursor })
    })
    .await
}

/// Change many customers
///
/// Gives the customers other plans, another rate deck or other limits, at once or from a day on, and mails each a
/// notice. If one customer's new settings are refused, none is changed. A reseller can change its own customers, within
/// the rules for changing one. A dry run has each customer's settings and monthly fees before and afterwards,
/// and the effect on calls.
#[utoipa::path(post, path = "/v1/customer-changes", tag = "standing", request_body = CustomerChangeBody,
    responses((status = 201, body = CustomerChangeView),
        (status = 200, body = CustomerChangeView, description = "The result of a dry run")))]
async fn make(
    api: Shared,
    JsonRequest { mut session, key, body }: JsonRequest<CustomerChangeBody>,
) -> Answer {
    session.view = api.consistent_view().await?;
    let tenants = body.tenants.iter().map(|name| {
        let (id, _) = session.tenant(name)?;
        session.require_reseller(id).map(|()| id)
    });
    let tenants: Vec<TenantId> = tenants.collect::<Result<_, Problem>>()?;
    let (is_dry_run, request) = (body.dry_run, body.into_request());
    // A repetition gets the first outcome, although the first request has left nothing to change.
    if is_dry_run || !is_repeated(&session, key.as_ref()) {
        let (own, tenants, request) = (session.clone(), tenants.clone(), request.clone());
        let preview = blocking(move || preview(&own, &tenants, &request)).await??;
        if is_dry_run {
            let (view, at) = (view_of_preview(&session, &preview), last_start(&session, &preview.change));
            let impact = match api.switch.readiness() {
                Ok(()) => Some(impact::of_changes(&api, &session, preview.changes, at).await?),
                Err(_) => None,
            };
            return Ok(session.respond(CustomerChangeView { impact, ..view }));
        }
    }
    let action = Action::ChangeCustomers(seller(&session), tenants, Box::new(request));
    let done = execute(&api, &session, key, Command::from(action)).await?;
    let Reply::Placed(id) = done.reply else { return Err(Problem::internal()) };
    session.view = api.cluster.view();
    Ok(JsonResponse::created(done.position, view_of(session, id).await?))
}

/// Get a change of many customers
///
/// Returns the change with the state and the settings of each customer.
#[utoipa::path(get, path = "/v1/customer-changes/{id}", tag = "standing",
    params(("id" = String, Path), ReadConsistency), responses((status = 200, body = CustomerChangeView)))]
async fn show(session: Session, Path(id): Path<String>) -> Answer {
    let (position, id) = (session.view.position, record_id("customer change", &id)?);
    Ok(JsonResponse::ok(position, view_of(session, id).await?))
}

/// Undo a change of many customers
///
/// Cancels the change for the customers that wait for it, and gives the others their former settings and minimum terms.
/// The fees and calls in between stay as they were charged. A customer whose settings have changed since is `kept` as
/// it is. Fails with 409 if the change is undone already.
#[utoipa::path(post, path = "/v1/customer-changes/{id}/undo", tag = "standing", params(("id" = String, Path)),
    responses((status = 200, body = CustomerChangeView)))]
async fn undo(
    api: Shared,
    Path(id): Path<String>,
    WriteRequest { mut session, key }: WriteRequest,
) -> Answer {
    session.view = api.consistent_view().await?;
    let change = find(&session, record_id("customer change", &id)?)?;
    let (own, stored) = (session.clone(), Arc::clone(&change));
    blocking(move || check_former_limits(&own, &stored)).await??;
    let action = Action::UndoCustomerChange(change.seller, change.id);
    let done = execute(&api, &session, key, Command::from(action)).await?;
    session.view = api.cluster.view();
    Ok(JsonResponse::ok(done.position, view_of(session, change.id).await?))
}

/// The provider may have lowered a reseller's own limits since the change. The former plans and rate decks need no
/// check, because the customers have had them.
fn check_former_limits(session: &Session, change: &CustomerChange) -> Result<(), Problem> {
    let view = &*session.view;
    let reverted = |tenant: TenantId| {
        let limits = change.reverted_settings(view, tenant)?.limits;
        Some(Tenant { limits, ..view.tenant(tenant)?.clone() })
    };
    let mut all = change.stages(view).filter_map(|(tenant, _)| reverted(tenant));
    all.try_for_each(|wanted| check_resale(session, wanted))
}
