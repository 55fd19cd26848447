//! The reports with which an accountant closes a month, and the revenue that the traffic report lacks.

mod closings;
mod journal;
mod revenue;
pub(super) mod scope;

use std::collections::BTreeMap;

use jiff::tz::TimeZone;
use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Query;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::stored_audio::unreadable;
use tandem_api_core::views::billing::accounting::{
    AgedReceivableView, ClosingBalanceView, SalesView, TaxReportView, local_date, local_hour,
};
use tandem_api_core::workers::blocking;
use tandem_billing::accounting::creditors::{first_creditor, seller_before, seller_of_invoice};
use tandem_billing::accounting::ledger::{Ledger, Position};
use tandem_billing::accounting::period::Cut;
use tandem_billing::accounting::reports::{Aged, TaxDetail, taxes};
use tandem_billing::accounting::transaction::currency_of;
use tandem_state::billing::money::Money;
use tandem_state::config::Invoice;
use tandem_state::{EntryKind, TenantId};
use utoipa::IntoParams;

use self::scope::{BooksQuery, PeriodQuery, ZoneQuery, cut_of};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(balances).strict(), Access::RESELLER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(receivables).strict(), Access::RESELLER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(tax).strict(), Access::RESELLER, BodyLimit::None, ListKind::Whole);
    table.route(handler!(sales).strict(), Access::RESELLER, BodyLimit::None, ListKind::Whole);
    closings::add_to(table);
    journal::add_to(table);
    revenue::add_to(table);
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ClosingQuery {
    /// The first date that does not count, or the closing time (RFC 3339). The default is now.
    #[param(format = DateTime)]
    until: Option<String>,
}

/// Get the balances at a closing date
///
/// Returns each balance of the ledger entries before `until`, also those of tenants that are deleted since. A
/// reseller gets those of its customers.
#[utoipa::path(get, path = "/v1/reports/balances", tag = "money",
    params(ClosingQuery, ZoneQuery, BooksQuery, PageQuery, ReadConsistency),
    responses((status = 200, body = List<ClosingBalanceView>)))]
pub(crate) async fn balances(
    api: Shared,
    list: Listing,
    Query(closing): Query<ClosingQuery>,
    Query(zone): Query<ZoneQuery>,
    Query(books): Query<BooksQuery>,
) -> Listed {
    let until = cut_of("until", closing.until.as_deref(), zone.zone()?.as_ref())?.unwrap_or(Cut::END);
    list.read(move |session, page| {
        let (archive, scope, now) = (api.cluster.archive(), books.scope(session)?, api.cluster.now());
        let after = page.after::<TenantId>()?.unwrap_or_default();
        let mut failure = None;
        let position_of =
            |tenant| Ledger { source: &archive, tenant, now }.position(until).map(|at| (tenant, at));
        let positions = scope.tenants(session).filter(|tenant| *tenant > after).map(position_of);
        let positions = positions.map_while(|one| one.map_err(|error| failure = Some(error)).ok());
        let row = |(tenant, position): (TenantId, Position)| {
            let mut shares = position.shares(&session.view);
            shares.retain(|share| scope.has(session, tenant, share.creditor.reseller));
            let balance: Money = shares.iter().map(|share| share.balance).sum();
            let seller = shares.first()?.creditor.reseller;
            Some((tenant, ClosingBalanceView::of(&session.view, tenant, seller, balance)))
        };
        let (found, next_cursor) = page.paginate(positions.filter_map(row), |(tenant, _)| *tenant)?;
        let items = found.into_iter().map(|(_, row)| row);
        failure.map_or(Ok(List { items: items.collect(), next_cursor }), |error| {
            Err(Problem::unavailable(error))
        })
    })
    .await
}

/// Get the aged receivables
///
/// Returns what each tenant owes now, or owed just before `until`, by the time since it was due. Charges that await an
/// invoice do not count. A reseller gets what is owed to it, also by former customers.
#[utoipa::path(get, path = "/v1/reports/receivables", tag = "money",
    params(ClosingQuery, ZoneQuery, BooksQuery, PageQuery, ReadConsistency),
    responses((status = 200, body = List<AgedReceivableView>)))]
pub(crate) async fn receivables(
    api: Shared,
    list: Listing,
    Query(closing): Query<ClosingQuery>,
    Query(zone): Query<ZoneQuery>,
    Query(books): Query<BooksQuery>,
) -> Listed {
    let until = cut_of("until", closing.until.as_deref(), zone.zone()?.as_ref())?.unwrap_or(Cut::END);
    let invoices = api.cluster.invoices();
    list.read(move |session, page| {
        let (archive, scope, now) = (api.cluster.archive(), books.scope(session)?, api.cluster.now());
        let (view, after) = (&session.view, page.after::<TenantId>()?.unwrap_or_default());
        let aged_of = |tenant: TenantId| -> Result<Aged, String> {
            let is_shown = |seller: Option<TenantId>| scope.has(session, tenant, seller);
            if until.is_after(now) {
                return Ok(Aged::of(view, tenant, &is_shown));
            }
            let position = Ledger { source: &archive, tenant, now }.position(until)?;
            let sealed = Vec::from_iter(view.billing.sealed_unpaid_before(view.time, tenant, until.time));
            let view = invoices
                .view_with(view, sealed.iter().map(String::as_str))
                .map_err(|error| error.to_string())?;
            Ok(Aged::before(&view, tenant, (until, &position), &is_shown))
        };
        let mut failure = None;
        let tenants = scope.tenants(session).filter(|tenant| *tenant > after);
        let rows = tenants
            .map(|tenant| {
                // A former customer's row names the seller of the report.
                let seller = seller_before(view, tenant, until.time);
                (tenant, if scope.has(session, tenant, seller) { seller } else { scope.seller })
            })
            .map_while(|(tenant, seller)| {
                Some((tenant, seller, aged_of(tenant).map_err(|error| failure = Some(error)).ok()?))
            });
        let (found, next_cursor) =
            page.paginate(rows.filter(|(.., aged)| !aged.total().is_zero()), |(id, ..)| *id)?;
        let items =
            found.iter().map(|(tenant, seller, aged)| AgedReceivableView::of(view, *tenant, *seller, aged));
        failure.map_or(Ok(List { items: items.collect(), next_cursor }), |error| {
            Err(Problem::unavailable(error))
        })
    })
    .await
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct TaxQuery {
    /// Adds rows with the revenue of interstate, intrastate, international and other calls.
    #[serde(default)]
    jurisdictions: bool,
    /// `country` splits each row by the country of the buyer's address on the documents.
    #[param(inline)]
    by: Option<TaxSplit>,
}

#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum TaxSplit {
    Country,
}

/// Get the tax report
///
/// Sums the invoices and credit notes that are dated in a period, by issuer and currency, with a row for each tax and
/// each surcharge by its name, place and rate. A reseller gets those of its customers.
#[utoipa::path(get, path = "/v1/reports/tax", tag = "money",
    params(PeriodQuery, ZoneQuery, BooksQuery, TaxQuery, ReadConsistency),
    responses((status = 200, body = List<TaxReportView>)))]
pub(crate) async fn tax(
    api: Shared,
    session: Session,
    list: Listing,
    Query(period): Query<PeriodQuery>,
    Query(zone): Query<ZoneQuery>,
    Query(books): Query<BooksQuery>,
    Query(query): Query<TaxQuery>,
) -> Listed {
    let (period, scope) = (period.period(zone.zone()?)?, books.scope(&session)?);
    let invoices = api.cluster.invoices();
    let sum = move || {
        let (view, mut sealed) = (&session.view, Vec::new());
        let is_in_scope = |one: &Invoice| scope.has(&session, one.tenant, seller_of_invoice(view, one));
        for tenant in view.billing.sealed().keys() {
            let own = invoices.sealed_of(view, *tenant, &period.times_of_issue()).map_err(unreadable)?;
            sealed.extend(own.into_iter().map(|one| one.invoice));
        }
        let all = view.all_of::<Invoice>(TenantId::PROVIDER).chain(&sealed);
        let detail = TaxDetail { calls: query.jurisdictions, countries: query.by.is_some() };
        let rows = taxes(all.filter(|one| is_in_scope(one) && period.has_document(one)), detail);
        Ok::<_, Problem>(rows.into_iter().map(TaxReportView::of).collect::<Vec<_>>())
    };
    list.whole(blocking(sum).await??).await
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct StepQuery {
    /// A row for each hour instead of each day.
    #[serde(default)]
    hourly: bool,
}

/// Get the sales report
///
/// Sums each day's recurring fees, one-off sales and SMS, which with the traffic report make up the revenue. They are
/// those of the caller's own customers, so for an operator what a reseller pays counts, and not what it charges.
#[utoipa::path(get, path = "/v1/reports/sales", tag = "reports",
    params(PeriodQuery, ZoneQuery, StepQuery, ReadConsistency),
    responses((status = 200, body = List<SalesView>)))]
pub(crate) async fn sales(
    api: Shared,
    session: Session,
    list: Listing,
    Query(period): Query<PeriodQuery>,
    Query(zone): Query<ZoneQuery>,
    Query(step): Query<StepQuery>,
) -> Listed {
    let (zone, archive, seller) =
        (zone.zone()?.unwrap_or(TimeZone::UTC), api.cluster.archive(), scope::own_books(&session));
    let period = period.range(&zone)?;
    let sum = move || {
        let mut days = BTreeMap::<(String, String), SalesView>::new();
        archive.visit_sales(period, &mut |sale| {
            let booked_by = match sale.seller {
                Some(known) => (known != TenantId::PROVIDER).then_some(known),
                None => first_creditor(&session.view, sale.tenant).reseller,
            };
            if booked_by != seller
                || session.view.billing.has_books_elsewhere(&session.view.common, sale.tenant)
            {
                return;
            }
            let start = if step.hourly { local_hour(sale.at, &zone) } else { local_date(sale.at, &zone) };
            let key = (start, currency_of(&session.view, sale.tenant).to_owned());
            let day = days.entry(key).or_default();
            let sum = match sale.kind {
                EntryKind::Invoice => &mut day.recurring,
                EntryKind::Sms => &mut day.sms,
                _ => &mut day.one_off,
            };
            *sum = sum.plus(sale.price);
        })?;
        let rows = days.into_iter().map(|((key, currency), day)| SalesView { key, currency, ..day });
        Ok::<_, Problem>(rows.collect::<Vec<_>>())
    };
    list.whole(blocking(sum).await??).await
}
