//! A tenant's catalogue, and the things that it pays for monthly.

use tandem_api_core::api::Shared;
use tandem_api_core::change::WriteRequest;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::commerce::bulk::ComingChangeView;
use tandem_api_core::views::commerce::catalog::{
    BundleView, CatalogPlanView, CatalogProductView, CatalogView, ComingCallPriceView, ComingPriceView,
    NextPlanView, SubscriptionKind, SubscriptionView, SubscriptionsView, price_text,
};
use tandem_state::billing::money::Money;
use tandem_state::billing::{ChargeKind, FeeItem, FeeKind, Meter, MeterKey, Treatment};
use tandem_state::commerce::{PlanChange, Standing, TenantAction};
use tandem_state::config::{Addon, Extension, Number, Plan, Product, Resource, Tenant, UserRole};
use tandem_state::{State, TenantId};

use crate::commerce::act;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(catalog), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(subscriptions), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(cancel_next_plan), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
}

/// Get a tenant's catalogue
///
/// Returns the public plans and the products that are on sale in the tenant's currency, at its own prices.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/catalog", tag = "orders",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = CatalogView)))]
async fn catalog(session: Session, Path(tenant): Path<String>) -> Result<JsonResponse<CatalogView>, Problem> {
    let ((id, tenant), state) = (session.tenant(&tenant)?, &*session.view);
    let has_account = tenant.account.is_some();
    Ok(session.respond(CatalogView {
        currency: tenant.currency.clone(),
        tax_is_added: is_tax_added(state, id, tenant),
        available_credit: has_account.then(|| {
            state.billing.available_credit(&state.common, &state.commerce, id).in_currency(&tenant.currency)
        }),
        can_order: has_account && state.commerce.standing(&state.common, id) == Standing::Active,
        extensions: u32::try_from(state.all_of::<Extension>(id).count()).unwrap_or(u32::MAX),
        plans: public_plans(state, id, tenant),
        next_plan: NextPlanView::of(state, id),
        products: state
            .products_on_sale(&tenant.currency)
            .map(|one| product_view(&session, id, one))
            .collect(),
    }))
}

fn is_tax_added(state: &State, id: TenantId, tenant: &Tenant) -> bool {
    let invoices = tenant.account.as_ref().and_then(|terms| terms.invoices.as_ref());
    let treatment = Treatment::on_day(state, invoices, state.billing.today(state, id));
    let kinds = [
        ChargeKind::Plan,
        ChargeKind::Extensions,
        ChargeKind::Number,
        ChargeKind::Addon,
        ChargeKind::OneTime,
        ChargeKind::Hardware,
    ];
    kinds.into_iter().any(|kind| !treatment.added_tax(kind, Money(100_000_000)).is_zero())
}

fn public_plans(state: &State, id: TenantId, tenant: &Tenant) -> Vec<CatalogPlanView> {
    let all = state.all_of::<Plan>(TenantId::PROVIDER).filter(|plan| plan.is_sold_by(&tenant.reseller));
    let mut plans: Vec<&Plan> = all.filter(|plan| plan.public && plan.currency == tenant.currency).collect();
    plans.sort_by_key(|plan| state.plan_price(id, plan));
    let view = |plan: &Plan| CatalogPlanView {
        monthly: price_text(state.plan_price(id, plan).0, &plan.currency),
        per_extension: price_text(state.plan_price(id, plan).1, &plan.currency),
        subscribed: tenant.account.as_ref().is_some_and(|terms| terms.plans.contains(&plan.name)),
        starts_next_month: PlanChange::of(&state.common, &state.billing, id, plan) == PlanChange::NextMonth,
        ..CatalogPlanView::of(state, state.reseller(id), plan)
    };
    plans.into_iter().map(view).collect()
}

fn product_view(session: &Session, tenant: TenantId, product: &Product) -> CatalogProductView {
    let state = &*session.view;
    let subscribed = state.find::<Addon>(tenant, &product.name).is_some();
    let monthly = price_text(state.price(tenant, product).monthly, &product.currency);
    let view = CatalogProductView {
        subscribed,
        monthly,
        ..CatalogProductView::of(state, state.reseller(tenant), product)
    };
    if session.identity.role >= UserRole::Reseller { view.with_wholesale(product) } else { view }
}

/// List a tenant's subscriptions
///
/// Returns the plans, further extensions, numbers and add-ons that the tenant pays for at present, at this month's
/// prices. For a reseller's own tenant, it also has the reseller's share for each customer.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/subscriptions", tag = "orders",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = SubscriptionsView)))]
async fn subscriptions(
    session: Session,
    Path(tenant): Path<String>,
) -> Result<JsonResponse<SubscriptionsView>, Problem> {
    Ok(session.respond(subscriptions_of(&session, &tenant)?))
}

/// Cancel a change of plan
///
/// Withdraws the downgrade that would start with the next month, so the tenant keeps its plan. Fails with 409 if there
/// is none.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/subscriptions/keep-plan", tag = "orders",
    params(("tenant" = String, Path)), responses((status = 200, body = SubscriptionsView)))]
async fn cancel_next_plan(
    api: Shared,
    Path(tenant): Path<String>,
    WriteRequest { mut session, key }: WriteRequest,
) -> Result<JsonResponse<SubscriptionsView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    act(&api, &mut session, key, id, Ok(TenantAction::CancelNextPlan)).await?;
    Ok(session.respond(subscriptions_of(&session, &tenant)?))
}

fn subscriptions_of(session: &Session, tenant: &str) -> Result<SubscriptionsView, Problem> {
    let ((id, tenant), state) = (session.tenant(tenant)?, &*session.view);
    let names = tenant.account.iter().flat_map(|terms| &terms.plans);
    let plans = names.filter_map(|name| state.find::<Plan>(TenantId::PROVIDER, name));
    let plans = plans.map(|plan| plan_subscription(state, id, plan));
    let meters = state.billing.meters_of(id).filter(|(_, meter)| meter.quantity > 0);
    let meters = meters.map(|(key, meter)| metered_subscription(session, key, meter, &tenant.currency));
    let (items, fees): (Vec<SubscriptionView>, Vec<Money>) = plans.chain(meters).unzip();
    let (currency, monthly) = (tenant.currency.clone(), price_text(fees.into_iter().sum(), &tenant.currency));
    let next_plan = NextPlanView::of(state, id);
    let (tax_is_added, coming_prices) =
        (is_tax_added(state, id, tenant), ComingPriceView::all_of(state, id, &currency));
    let discounts = tenant.account.as_ref().and_then(|terms| terms.discounts.clone()).unwrap_or_default();
    let minute_bundles = BundleView::all_of(state, id);
    Ok(SubscriptionsView {
        currency,
        tax_is_added,
        monthly,
        items,
        next_plan,
        coming_prices,
        coming_call_prices: ComingCallPriceView::all_of(state, id),
        coming_changes: ComingChangeView::all_of(state, id),
        discounts,
        minute_bundles,
    })
}

/// The last day that is charged in advance, and the price of a unit: that of the advance, or else `monthly`.
fn advance(
    state: &State,
    payer: TenantId,
    (customer, item): (&str, &FeeItem),
    monthly: Money,
) -> (Option<String>, Money) {
    let prepaid =
        state.billing.accounts().get(&payer).and_then(|account| account.prepaid_until(customer, item));
    prepaid.map_or((None, monthly), |(day, price)| (Some(day.to_string()), price))
}

fn plan_subscription(state: &State, tenant: TenantId, plan: &Plan) -> (SubscriptionView, Money) {
    let mut running =
        state.billing.accounts().get(&tenant).into_iter().flat_map(|account| &account.subscriptions);
    let running = running.find(|one| one.plan == plan.name && one.until.is_none());
    let fee = running.map_or_else(|| state.plan_price(tenant, plan).0, |one| one.monthly);
    let item = FeeItem { kind: FeeKind::Plan, name: plan.name.clone(), number: String::new() };
    let (charged_until, fee) = advance(state, tenant, ("", &item), fee);
    let view = SubscriptionView {
        kind: SubscriptionKind::Plan,
        name: plan.name.clone(),
        title: plan.label().to_owned(),
        number: None,
        customer: None,
        quantity: 1,
        unit_price: price_text(fee, &plan.currency),
        monthly: price_text(fee, &plan.currency),
        can_cancel: false,
        months_in_advance: item.months_in_advance(state),
        minimum_until: state.billing.minimum_until(state, tenant, &plan.name).map(|day| day.to_string()),
        charged_until,
    };
    (view, fee)
}

fn metered_subscription(
    session: &Session,
    key: &MeterKey,
    meter: &Meter,
    currency: &str,
) -> (SubscriptionView, Money) {
    let ((payer, user, item), state) = (key, &*session.view);
    let plan = || state.find::<Plan>(TenantId::PROVIDER, &item.name).map(Plan::label);
    let product = || state.find::<Product>(TenantId::PROVIDER, &item.name).map(Product::label);
    let (kind, title, can_cancel) = match item.kind {
        FeeKind::Plan => (SubscriptionKind::Plan, plan(), false),
        FeeKind::Extensions => (SubscriptionKind::Extensions, plan(), false),
        FeeKind::Surcharge => (SubscriptionKind::Surcharge, None, false),
        FeeKind::Number => {
            let did = state.find::<Number>(*user, &item.number);
            (SubscriptionKind::Number, product(), may_cancel(session, *user, did))
        }
        FeeKind::Addon => {
            let addon = state.find::<Addon>(*user, &item.name);
            (SubscriptionKind::Addon, product(), may_cancel(session, *user, addon))
        }
    };
    let (charged_until, each) = advance(state, *payer, (&meter.customer, item), meter.monthly);
    let fee = Money(each.0.saturating_mul(meter.quantity.into()));
    let view = SubscriptionView {
        kind,
        name: item.name.clone(),
        title: title.unwrap_or(&item.name).to_owned(),
        number: Some(item.number.clone()).filter(|number| !number.is_empty()),
        customer: (payer != user).then(|| meter.customer.clone()),
        quantity: meter.quantity,
        unit_price: price_text(each, currency),
        monthly: price_text(fee, currency),
        can_cancel: can_cancel && payer == user,
        months_in_advance: item.months_in_advance(state),
        minimum_until: None,
        charged_until,
    };
    (view, fee)
}

fn may_cancel<T: Resource>(session: &Session, tenant: TenantId, one: Option<&T>) -> bool {
    one.is_some_and(|one| session.is_operator() || one.is_ordered(&session.view, tenant))
}
