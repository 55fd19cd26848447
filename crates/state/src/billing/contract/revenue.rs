//! Each customer's recurring fees at the end of each month, for the reports on revenue and margin (decision 0231).

use std::collections::BTreeMap;

use tandem_encoding::Record;

use super::Month;
use super::discount::Span;
use crate::billing::money::Money;
use crate::billing::{Billing, ChargeKind, Day, FeeKind, legacy};
use crate::commerce::Standing;
use crate::config::Number;
use crate::ids::{ClusterTime, TenantId};
use crate::tables::State;

/// The months of a report, with the running one.
const MONTHS_SHOWN: usize = 24;
/// The oldest month of a report needs the one before it.
const DAYS_KEPT: i64 = 25 * 31;
/// The expired rows that each new row removes, so that no command removes a whole month.
const REMOVED_AT_ONCE: usize = 4;

/// The amounts of a whole month for all that a customer has at a month's end. Fees are less discounts and tax.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct MonthEnd {
    /// The customer's reseller, or the provider.
    #[n(1)]
    seller: TenantId,
    #[n(2)]
    currency: String,
    #[n(3)]
    fees: Money,
    /// The fees that the customer's reseller pays the provider for it.
    #[n(4)]
    wholesale_fees: Money,
    /// The provider's cost of the customer's DIDs.
    #[n(5)]
    number_cost: Money,
    /// Its DIDs without a cost, or without an exchange rate for it.
    #[n(6)]
    uncosted_numbers: u32,
}

/// A customer's recurring amounts in one month, as its seller sees them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RecurringAmounts {
    pub revenue: Money,
    /// The provider pays for DIDs, and a reseller pays the provider's fees.
    pub cost: Money,
    pub uncosted_numbers: u32,
}

/// By customer and currency.
pub type RecurringByCustomer = BTreeMap<(TenantId, String), RecurringAmounts>;

impl Billing {
    /// A price without the tax that it includes under the tenant's present settings.
    pub fn net_price(&self, tenant: TenantId, kind: ChargeKind, price: Money) -> Money {
        self.treatment_of(tenant).map_or(price, |treatment| treatment.without_included_tax(kind, price))
    }
}

fn is_customer(state: &State, tenant: TenantId) -> bool {
    state.tenant(tenant).is_some_and(|config| config.account.is_some() && !config.is_off_net())
        && state.commerce.customer(tenant).standing() != Standing::Terminated
}

fn seller_of(state: &State, tenant: TenantId) -> TenantId {
    state.reseller(tenant).unwrap_or(TenantId::PROVIDER)
}

fn net_fee(state: &State, payer: TenantId, kind: FeeKind, fee: Money) -> Money {
    let terms = state.tenant(payer).and_then(|config| config.account.as_deref());
    let discounts = terms.and_then(|terms| terms.discounts.as_deref()).unwrap_or_default();
    let span = Span::whole(kind, fee, state.billing.month_of(state, payer));
    let off: Money = span.less(discounts).sum();
    state.billing.net_price(payer, kind.product(), fee.minus(off))
}

impl MonthEnd {
    /// As if the month ended now.
    fn of(state: &State, tenant: TenantId) -> MonthEnd {
        let currency = state.billing.account_currency(state, tenant).to_owned();
        let mut row = MonthEnd { seller: seller_of(state, tenant), currency, ..MonthEnd::default() };
        let plans =
            state.billing.accounts.get(&tenant).into_iter().flat_map(|account| &account.subscriptions);
        let plans = plans.filter(|plan| plan.until.is_none());
        row.fees = plans.map(|plan| net_fee(state, tenant, FeeKind::Plan, plan.monthly)).sum();
        for ((payer, _, item), meter) in state.billing.running_fees(state, tenant) {
            // A surcharge is collected for an authority.
            if item.kind != FeeKind::Surcharge {
                let fee = Money(meter.monthly.0.saturating_mul(meter.quantity.into()));
                let sum = if payer == tenant { &mut row.fees } else { &mut row.wholesale_fees };
                *sum = sum.plus(net_fee(state, payer, item.kind, fee));
            }
        }
        for did in state.all_of::<Number>(tenant).filter(|did| did.number.starts_with('+')) {
            let cost = state.numbers.inventory_entry(state, &did.number).map(|entry| entry.cost());
            match cost.and_then(|(cost, currency)| state.convert(cost, currency, &row.currency)) {
                Some(cost) => row.number_cost = row.number_cost.plus(cost),
                None => row.uncosted_numbers += 1,
            }
        }
        row
    }

    /// Stores a customer's row if its month has ended. Call it before the changes that the next month begins with.
    pub(in crate::billing) fn keep_if_due(state: &mut State, tenant: TenantId, confirmed: ClusterTime) {
        let account = state.billing.accounts.get(&tenant);
        let is_due =
            account.is_some_and(|own| own.month_start > ClusterTime(0) && own.month.ends <= confirmed);
        if !is_due || legacy::keeps_no_month_ends(state) || !is_customer(state, tenant) {
            return;
        }
        let (month, row) = (state.billing.month_of(state, tenant).first, MonthEnd::of(state, tenant));
        let rows = &mut state.billing.month_ends;
        let expired = rows.keys().take(REMOVED_AT_ONCE).filter(|(of, _)| *of < month.plus(-DAYS_KEPT));
        for key in Vec::from_iter(expired.copied()) {
            rows.remove(&key);
        }
        rows.insert((month, tenant), row);
    }
}

/// The customers of the provider or of a reseller, month by month. A month is known by its first day.
#[derive(Debug)]
pub struct RecurringRevenue<'a> {
    state: &'a State,
    seller: TenantId,
    /// The seller's present customers, with their running months. For the provider, also those of its resellers.
    running: BTreeMap<TenantId, (Day, MonthEnd)>,
    /// The earliest and the latest running month of all customers, which differ by their time zones.
    open: (Day, Day),
}

impl<'a> RecurringRevenue<'a> {
    pub fn of(state: &'a State, seller: TenantId) -> RecurringRevenue<'a> {
        let customers = state.billing.accounts.keys().copied().filter(|tenant| is_customer(state, *tenant));
        let all =
            Vec::from_iter(customers.map(|tenant| (tenant, state.billing.month_of(state, tenant).first)));
        let (months, now) = (|| all.iter().map(|(_, month)| *month), Month::in_utc(state.time).first);
        let open = (months().min().unwrap_or(now), months().max().unwrap_or(now));
        let own = all
            .iter()
            .filter(|(tenant, _)| seller == TenantId::PROVIDER || seller == seller_of(state, *tenant));
        let running = own.map(|&(tenant, month)| (tenant, (month, MonthEnd::of(state, tenant)))).collect();
        RecurringRevenue { state, seller, running, open }
    }

    /// The months that a report has, oldest first. The last is the running one.
    pub fn months(&self) -> Vec<Day> {
        let all = std::iter::successors(Some(self.open.1), |month| month_before(*month)).take(MONTHS_SHOWN);
        let mut known = Vec::from_iter(all.filter(|month| self.is_known(*month)));
        known.reverse();
        known
    }

    fn is_known(&self, month: Day) -> bool {
        month >= self.open.0 || self.stored(month).next().is_some()
    }

    fn stored(&self, month: Day) -> impl Iterator<Item = (TenantId, &MonthEnd)> {
        let rows = self.state.billing.month_ends.range((month, TenantId(0))..=(month, TenantId(u32::MAX)));
        rows.map(|((_, tenant), row)| (*tenant, row))
    }

    /// A customer whose month has not ended counts as it is now.
    fn rows(&self, month: Day) -> BTreeMap<TenantId, &MonthEnd> {
        let is_here = |tenant: TenantId| !self.state.billing.has_books_elsewhere(self.state, tenant);
        let mut rows = BTreeMap::from_iter(self.stored(month).filter(|(tenant, _)| is_here(*tenant)));
        let running = self.running.iter().filter(|(_, (since, _))| *since <= month);
        rows.extend(running.map(|(tenant, (_, row))| (*tenant, row)));
        rows
    }

    /// For the provider, a reseller is one customer, with what it pays for its own customers and with their DIDs.
    pub fn customers(&self, month: Day) -> RecurringByCustomer {
        let mut all = RecurringByCustomer::new();
        for (tenant, row) in self.rows(month) {
            let (payer, revenue, cost, uncosted) = match (self.seller, row.seller) {
                (TenantId::PROVIDER, TenantId::PROVIDER) => {
                    (tenant, row.fees, row.number_cost, row.uncosted_numbers)
                }
                (TenantId::PROVIDER, reseller) => {
                    (reseller, row.wholesale_fees, row.number_cost, row.uncosted_numbers)
                }
                (own, seller) if own == seller => (tenant, row.fees, row.wholesale_fees, 0),
                _ => continue,
            };
            let sums = all.entry((payer, row.currency.clone())).or_default();
            (sums.revenue, sums.cost) = (sums.revenue.plus(revenue), sums.cost.plus(cost));
            sums.uncosted_numbers = sums.uncosted_numbers.saturating_add(uncosted);
        }
        all
    }

    /// The customers of the month before. `None` if the cluster has not recorded that month.
    pub fn customers_before(&self, month: Day) -> Option<RecurringByCustomer> {
        month_before(month).filter(|before| self.is_known(*before)).map(|before| self.customers(before))
    }
}

fn month_before(month: Day) -> Option<Day> {
    (month > Day(0)).then(|| Month::of(month.plus(-1)).first)
}
