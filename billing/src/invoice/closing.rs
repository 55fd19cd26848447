//! Finds the closed months that can be invoiced, and decides how each is booked.

use std::collections::BTreeMap;

use tandem_state::billing::MonthBill;
use tandem_state::billing::money::Money;
use tandem_state::config::Pricing;
use tandem_state::{ClosedMonth, ClusterTime, State, TenantId};

use super::statement::local_date;
use super::{CallTotals, Statement};

const DAY_MS: u64 = 86_400_000;

/// The oldest closed month of each account, if all its calls have ended. A call belongs to the month in which it
/// starts.
pub fn due_months(view: &State) -> impl Iterator<Item = (TenantId, &ClosedMonth)> {
    let accounts = view.billing.accounts().iter();
    let closed = accounts.filter_map(|(tenant, account)| Some((*tenant, account.closed_months.first()?)));
    let mut oldest_calls = None;
    closed.filter(move |(tenant, month)| {
        let starts = oldest_calls.get_or_insert_with(|| oldest_active_calls(view));
        // A closed month has not ended yet if an operator has set the time back.
        month.until <= view.time && starts.get(tenant).is_none_or(|start| *start >= month.until)
    })
}

/// The start of the oldest active call that each tenant pays for.
fn oldest_active_calls(view: &State) -> BTreeMap<TenantId, ClusterTime> {
    let mut starts: BTreeMap<TenantId, ClusterTime> = BTreeMap::new();
    for call in view.calls.active().values() {
        for payer in std::iter::once(call.tenant).chain(view.reseller(call.tenant)) {
            starts.entry(payer).and_modify(|start| *start = call.start.min(*start)).or_insert(call.start);
        }
    }
    starts
}

/// The tenants whose calls `tenant` pays for: itself and, for a reseller, its customers.
pub fn billed_tenants(view: &State, tenant: TenantId) -> Vec<TenantId> {
    let name = view.tenant(tenant).map_or("", |config| config.name.as_str());
    std::iter::once(tenant).chain(view.resold_by(name).map(|(id, _)| id)).collect()
}

/// A month's bookings, and its invoice.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Closing {
    /// It has no files yet.
    pub bill: MonthBill,
    /// The invoice and its due time. `None` if the tenant gets no invoices or the total is zero.
    pub invoice: Option<(Statement, ClusterTime)>,
}

impl Closing {
    pub fn of(state: &State, tenant: TenantId, month: &ClosedMonth, calls: &CallTotals) -> Closing {
        let (until, booked) = (month.until, calls.cost());
        let mut bill = MonthBill { tenant, until, booked, added_tax: Money(0), total: None, files: None };
        let settings = state.tenant(tenant).and_then(|config| config.account.as_ref()?.invoices.as_ref());
        let Some((settings, mut statement)) = settings.zip(Statement::of(state, tenant, month, calls)) else {
            return Closing { bill, invoice: None };
        };
        let total = statement.total.value();
        bill.total = Some(total);
        if statement.pricing == Pricing::Net {
            bill.added_tax = statement.tax.value();
        }
        let due = state.time.plus_ms(u64::from(settings.payment_term_days()) * DAY_MS);
        statement.set_terms(
            local_date(state, tenant, due),
            state.billing.amount_due(&state.common, tenant, booked, total),
        );
        Closing { bill, invoice: (!total.is_zero()).then_some((statement, due)) }
    }
}
