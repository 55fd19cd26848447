//! Closes the books of a period.

use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Query;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::workers::blocking;
use tandem_billing::accounting::period::latest_today;
use tandem_billing::accounting::unsettled::{Closing, Unsettled, UnsettledKind};
use tandem_state::billing::Day;
use tandem_state::commerce::Action;
use tandem_state::config::Issuer;
use tandem_state::{Command, State, TenantId};
use utoipa::{IntoParams, ToSchema};

use super::scope::own_books;

/// The most unsettled items in a response.
const UNSETTLED_MAX: usize = 1_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list_closings), Access::RESELLER, BodyLimit::None, ListKind::Whole);
    table.route(handler!(close_books), Access::RESELLER, BodyLimit::JSON, ListKind::No);
}

/// A request to close a period.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ClosingBody {
    /// Issuer. The issuer whose books are closed. If omitted, all of the caller's own books are. Example:
    /// `"tandem-ltd"`.
    #[serde(default)]
    issuer: Option<String>,
    /// Until. The first date that stays open. It must not be after today. Example: `"2027-02-01"`.
    until: String,
    /// Dry run. Reports what is unsettled, and closes nothing.
    #[serde(default)]
    dry_run: bool,
}

/// The end of the closed period of some books.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ClosingView {
    /// Issuer. Null for all books of the seller. Example: `"tandem-ltd"`.
    issuer: Option<String>,
    /// Reseller. The reseller that has closed its books. Null for the provider. Example: `"partner"`.
    reseller: Option<String>,
    /// Until. The first date that is open. Example: `"2027-02-01"`.
    until: String,
}

/// A closing, or its dry run.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ClosingResultView {
    /// Issuer. Null for all books of the seller. Example: `"tandem-ltd"`.
    issuer: Option<String>,
    /// Reseller. The reseller that closes its books. Null for the provider. Example: `"partner"`.
    reseller: Option<String>,
    /// Until. The first date that is open. Example: `"2027-02-01"`.
    until: String,
    /// Unsettled items. The number of things in the period that are not settled. Example: `1`.
    unsettled_count: usize,
    /// Unsettled. Up to 1,000 of them. An item that is settled after the closing counts on the first open day.
    unsettled: Vec<UnsettledView>,
}

/// Something in a period that is not settled.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct UnsettledView {
    /// Kind. The reason why the item is unsettled.
    kind: UnsettledKind,
    /// Subject. The bank account, the month, or the ID of the transfer or payment. Example: `"2027-01-15-3"`.
    subject: String,
    /// Date. Example: `"2027-01-15"`.
    date: String,
    /// Tenant. Example: `"acme"`.
    tenant: Option<String>,
    /// Amount. Negative for money that has left the bank. Example: `"120.00"`.
    amount: Option<String>,
    /// Currency. The ISO 4217 code of the amount. Example: `"GBP"`.
    currency: Option<String>,
}

impl UnsettledView {
    fn of(state: &State, Unsettled { kind, date, subject, tenant, amount }: Unsettled) -> UnsettledView {
        let (amount, currency) =
            amount.map(|(amount, currency)| (amount.in_currency(&currency), currency)).unzip();
        let tenant = tenant.map(|tenant| state.billing.account_name(state, tenant));
        UnsettledView { kind, subject, date: date.to_string(), tenant, amount, currency }
    }
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ClosingOptions {
    /// The same as the body's `dry_run`.
    #[serde(default)]
    dry_run: bool,
}

impl ClosingView {
    fn of(session: &Session, (seller, issuer): (TenantId, &str), until: Day) -> ClosingView {
        let reseller = (seller != TenantId::PROVIDER).then(|| session.view.tenant_name(seller));
        ClosingView {
            issuer: (!issuer.is_empty()).then(|| issuer.to_owned()),
            reseller,
            until: until.to_string(),
        }
    }
}

/// Whether an issuer is the caller's own, or invoices one of its customers.
fn is_concerned(session: &Session, issuer: &str) -> bool {
    let view = &session.view;
    let Some(name) = own_books(session).map(|reseller| view.tenant_name(reseller)) else { return true };
    let is_invoiced = |tenant: TenantId| {
        view.billing
            .claims_on(tenant)
            .is_some_and(|claims| claims.creditors().any(|one| one.issuer == issuer))
    };
    let issuer = view.find::<Issuer>(TenantId::PROVIDER, issuer);
    issuer.is_some_and(|one| {
        one.reseller == name || view.resold_by(&name).any(|(tenant, _)| is_invoiced(tenant))
    })
}

/// List the closed periods
///
/// Returns the date before which each issuer's books are closed. A reseller gets its own, and those of the provider
/// that apply to its customers.
#[utoipa::path(get, path = "/v1/closed-periods", tag = "money", params(ReadConsistency),
    responses((status = 200, body = List<ClosingView>)))]
async fn list_closings(session: Session, list: Listing) -> Listed {
    let is_shown = |seller: TenantId, issuer: &str| {
        own_books(&session).is_none_or(|own| own == seller)
            || (seller == TenantId::PROVIDER && is_concerned(&session, issuer))
    };
    let rows =
        session.view.billing.closed_books().iter().filter(|((seller, issuer), _)| is_shown(*seller, issuer));
    let rows = rows.map(|((seller, issuer), until)| ClosingView::of(&session, (*seller, issuer), *until));
    list.whole(rows.collect::<Vec<_>>()).await
}

/// Close a period
///
/// Closes the books before a date. Their reports then never change: what arrives later counts on the first open day.
/// An operator closes an issuer for all sellers, and a reseller only for its own customers. A period cannot be opened
/// again, so an earlier date than the last gets 409. The response names what is unsettled, and a dry run gets 200.
#[utoipa::path(post, path = "/v1/closed-periods", tag = "money", params(ClosingOptions), request_body = ClosingBody,
    responses((status = 201, body = ClosingResultView), (status = 200, body = ClosingResultView)))]
async fn close_books(
    api: Shared,
    Query(options): Query<ClosingOptions>,
    JsonRequest { session, key, body }: JsonRequest<ClosingBody>,
) -> Result<JsonResponse<ClosingResultView>, Problem> {
    let is_dry_run = body.dry_run || options.dry_run;
    let (seller, issuer) =
        (own_books(&session).unwrap_or(TenantId::PROVIDER), body.issuer.unwrap_or_default());
    let is_known = || !is_dry_run || session.view.find::<Issuer>(TenantId::PROVIDER, &issuer).is_some();
    if !(issuer.is_empty() || (is_concerned(&session, &issuer) && is_known())) {
        return Err(Problem::not_found("no such issuer"));
    }
    let until: Day = body.until.parse().map_err(|why| Problem::invalid("until", format!("until {why}")))?;
    let today = latest_today(&session.view, &issuer, api.cluster.now());
    if until > today {
        return Err(Problem::invalid("until", format!("until must not be after today, {today}")));
    }
    let (state, closed) = (api.consistent_view().await?, ClosingView::of(&session, (seller, &issuer), until));
    let (position, command) =
        (state.position, Command::from(Action::CloseBooks(seller, issuer.clone(), until)));
    if is_dry_run {
        state.billing.check_closing((seller, &issuer), until)?;
    }
    let review = move || {
        let all = Closing { state: &state, seller, issuer: &issuer, until }.unsettled();
        let (unsettled_count, shown) = (all.len(), all.into_iter().take(UNSETTLED_MAX));
        let unsettled = shown.map(|one| UnsettledView::of(&state, one)).collect();
        let ClosingView { issuer, reseller, until } = closed;
        ClosingResultView { issuer, reseller, until, unsettled_count, unsettled }
    };
    let view = blocking(review).await?;
    if is_dry_run {
        return Ok(JsonResponse::ok(position, view));
    }
    Ok(JsonResponse::created(execute(&api, &session, key, command).await?.position, view))
}
