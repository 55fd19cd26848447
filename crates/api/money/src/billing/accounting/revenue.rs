//! The owner's reports: recurring revenue and lost customers by month, and each customer's margin.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use jiff::tz::TimeZone;
use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::carrier_costs;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Query, time_zone};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::billing::revenue::{
    CustomerMarginView, LostCustomerView, MarginSums, RecurringRevenueView,
};
use tandem_api_core::workers::blocking;
use tandem_billing::accounting::creditors::{first_creditor, seller_before};
use tandem_cluster::archive::{Dimension, Group, Totals};
use tandem_state::billing::money::Money;
use tandem_state::billing::{ChargeKind, Day, RecurringRevenue};
use tandem_state::{Cdr, ClusterTime, EntryKind, State, TenantId};
use utoipa::IntoParams;

use super::scope::own_books;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(recurring_revenue).strict(), Access::RESELLER, BodyLimit::None, ListKind::Whole);
    table.route(handler!(lost_customers).strict(), Access::RESELLER, BodyLimit::None, ListKind::Whole);
    table.route(handler!(margins).strict(), Access::RESELLER, BodyLimit::None, ListKind::Whole);
}

fn revenue_of(session: &Session) -> RecurringRevenue<'_> {
    RecurringRevenue::of(&session.view, own_books(session).unwrap_or(TenantId::PROVIDER))
}

/// Get the recurring revenue
///
/// Returns the number of customers and their monthly fees at the end of each of the last 24 months, with the changes
/// since the month before. They are the caller's own customers, so for an operator a reseller is one customer.
#[utoipa::path(get, path = "/v1/reports/recurring-revenue", tag = "reports", params(ReadConsistency),
    responses((status = 200, body = List<RecurringRevenueView>)))]
async fn recurring_revenue(session: Session, list: Listing) -> Listed {
    let rows = move || {
        let revenue = revenue_of(&session);
        let months = revenue.months().into_iter();
        Vec::from_iter(months.flat_map(|month| RecurringRevenueView::of_month(&revenue, month)))
    };
    list.whole(blocking(rows).await?).await
}

/// List the lost customers
///
/// Returns the caller's own customers that have left in the last 24 months, with their fees. The latest are first.
#[utoipa::path(get, path = "/v1/reports/lost-customers", tag = "reports", params(ReadConsistency),
    responses((status = 200, body = List<LostCustomerView>)))]
async fn lost_customers(session: Session, list: Listing) -> Listed {
    let rows = move || {
        let revenue = revenue_of(&session);
        let months = revenue.months().into_iter().rev();
        Vec::from_iter(months.flat_map(|month| LostCustomerView::of_month(&session.view, &revenue, month)))
    };
    list.whole(blocking(rows).await?).await
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct MarginQuery {
    /// A month that the report of recurring revenue has. The default is the running one.
    #[param(example = "2027-01")]
    month: Option<String>,
    /// The IANA time zone in which the month's calls and sales are dated. The default is UTC.
    timezone: Option<String>,
}

impl MarginQuery {
    fn month(&self, revenue: &RecurringRevenue<'_>) -> Result<Day, Problem> {
        let known = revenue.months();
        let found = match self.month.as_deref().filter(|text| !text.is_empty()) {
            Some(text) => format!("{text}-01").parse::<Day>().ok().filter(|month| known.contains(month)),
            None => known.last().copied(),
        };
        let why = "month must be like 2027-01, and one that the report of recurring revenue has";
        found.ok_or_else(|| Problem::bad_parameter("month", why))
    }
}

/// Sums one month for the customers of the provider or of a reseller.
struct Margins<'a> {
    view: &'a State,
    reseller: Option<TenantId>,
    period: Range<ClusterTime>,
    rows: BTreeMap<(TenantId, String), MarginSums>,
}

impl Margins<'_> {
    fn report(
        api: &Api,
        session: &Session,
        query: &MarginQuery,
        zone: &TimeZone,
    ) -> Result<Vec<CustomerMarginView>, Problem> {
        let (view, revenue) = (&*session.view, revenue_of(session));
        let month = query.month(&revenue)?;
        let period = month.start_in(zone)..Day::from(month.date().last_of_month()).plus(1).start_in(zone);
        let rows = revenue.customers(month).into_iter();
        let rows =
            rows.map(|(key, recurring)| (key, MarginSums { recurring, ..MarginSums::default() })).collect();
        let mut sums = Margins { view, reseller: own_books(session), period, rows };
        sums.add_calls(api)?;
        sums.add_sales(api)?;
        Ok(sums.rows.into_iter().map(|(key, row)| CustomerMarginView::of(view, month, key, row)).collect())
    }

    /// The traffic's rollups are by tenant, so all of a month's calls count for the seller at its end.
    fn seller_of(&self, tenant: TenantId) -> Option<TenantId> {
        seller_before(self.view, tenant, self.period.end)
    }

    fn add_calls(&mut self, api: &Api) -> Result<(), Problem> {
        let (view, archive) = (self.view, api.cluster.archive());
        let Some(span) = archive.cdr_span()? else { return Ok(()) };
        let period = self.period.start.max(span.start)..self.period.end.min(span.end);
        if period.is_empty() {
            return Ok(());
        }
        let all = view.billing.accounts().keys().chain(view.billing.former_tenants().keys()).copied();
        let own = self
            .reseller
            .map(|_| BTreeSet::from_iter(all.filter(|one| self.seller_of(*one) == self.reseller)));
        let own = own.map(Vec::from_iter);
        let stale = if own.is_none() { carrier_costs::backdated_periods(view) } else { Vec::new() };
        let correct = |cdr: &mut Cdr| carrier_costs::correct(api, view, cdr);
        let periods = std::slice::from_ref(&period);
        let traffic =
            archive.corrected_traffic(own.as_deref(), Dimension::Tenant, periods, &stale, &correct)?;
        traffic.into_iter().flatten().for_each(|(group, totals)| self.add_traffic(&group, &totals));
        Ok(())
    }

    fn add_traffic(&mut self, group: &Group, totals: &Totals) {
        let (view, tenant) = (self.view, group.name.parse().map_or(TenantId::PROVIDER, TenantId));
        let is_free = [totals.charged, totals.earned, totals.carrier_cost] == [0; 3] && totals.uncosted == 0;
        if is_free || tenant == TenantId::PROVIDER || view.billing.has_books_elsewhere(view, tenant) {
            return;
        }
        let payer = if self.reseller.is_some() { tenant } else { self.seller_of(tenant).unwrap_or(tenant) };
        let currency = if group.currency.is_empty() {
            view.billing.account_currency(view, payer)
        } else {
            &group.currency
        };
        let net =
            |payer: TenantId, amount: i64| view.billing.net_price(payer, ChargeKind::Calls, Money(amount));
        let (revenue, cost, uncosted) = match self.reseller {
            Some(reseller) => (totals.charged, Some(net(reseller, totals.earned)), 0),
            None if totals.carrier_cost == 0 => (totals.earned, Some(Money(0)), totals.uncosted),
            None => {
                let cost = view.convert(Money(totals.carrier_cost), &group.carrier_currency, currency);
                (totals.earned, cost, totals.uncosted)
            }
        };
        let sums = self.rows.entry((payer, currency.to_owned())).or_default();
        sums.calls = sums.calls.plus(net(payer, revenue));
        sums.call_cost = sums.call_cost.plus(cost.unwrap_or_default());
        sums.lacks_exchange_rate |= cost.is_none();
        sums.uncosted_calls += uncosted;
    }

    fn add_sales(&mut self, api: &Api) -> Result<(), Problem> {
        let (view, reseller, rows) = (self.view, self.reseller, &mut self.rows);
        api.cluster.archive().visit_sales(self.period.clone(), &mut |sale| {
            let kind = match sale.kind {
                // These are the fees of the month before, or of those to come.
                EntryKind::Invoice => return,
                EntryKind::Sms => ChargeKind::Sms,
                _ => ChargeKind::OneTime,
            };
            let booked_by = match sale.seller {
                Some(known) => (known != TenantId::PROVIDER).then_some(known),
                None => first_creditor(view, sale.tenant).reseller,
            };
            if booked_by == reseller && !view.billing.has_books_elsewhere(view, sale.tenant) {
                let currency = view.billing.account_currency(view, sale.tenant).to_owned();
                let sums = rows.entry((sale.tenant, currency)).or_default();
                sums.other = sums.other.plus(view.billing.net_price(sale.tenant, kind, sale.price));
            }
        })?;
        Ok(())
    }
}

/// Get the margin by customer
///
/// Returns one month's fees, calls and other sales of each of the caller's own customers, less the cost of its calls
/// and DIDs. For an operator, a reseller is one customer. A reseller's cost is what the provider charges it.
#[utoipa::path(get, path = "/v1/reports/margins", tag = "reports", params(MarginQuery, ReadConsistency),
    responses((status = 200, body = List<CustomerMarginView>)))]
async fn margins(api: Shared, session: Session, list: Listing, Query(query): Query<MarginQuery>) -> Listed {
    let zone = time_zone(query.timezone.as_deref())?;
    list.whole(blocking(move || Margins::report(&api, &session, &query, &zone)).await??).await
}
