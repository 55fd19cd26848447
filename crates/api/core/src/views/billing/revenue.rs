//! JSON types for the reports on recurring revenue, lost customers and margins.

use std::collections::BTreeMap;

use serde::Serialize;
use tandem_state::billing::money::Money;
use tandem_state::billing::{Day, RecurringAmounts, RecurringByCustomer, RecurringRevenue};
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

/// Such as `2027-01`.
fn month_text(month: Day) -> String {
    month.date().strftime("%Y-%m").to_string()
}

/// The customers and their monthly fees at the end of a month, in one currency. Amounts are less discounts and tax.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
pub struct RecurringRevenueView {
    /// Month. The last row is the running month, as it stands now. Example: `"2027-01"`.
    pub month: String,
    /// Customers. Those with an account that are neither staged nor terminated. Example: `120`.
    pub customers: usize,
    /// Recurring revenue. Their fees for a whole month of plans, extensions, numbers and add-ons. Example: `"3720.00"`.
    pub recurring: String,
    /// New customers. Null, like the other changes, if the month before is not recorded. Example: `6`.
    pub new_customers: Option<usize>,
    /// New revenue. The fees of the new customers. Example: `"186.00"`.
    pub new_recurring: Option<String>,
    /// Lost customers. Those of the month before that are no customers any more. Example: `2`.
    pub lost_customers: Option<usize>,
    /// Lost revenue. Their fees in the month before. Example: `"62.00"`.
    pub lost_recurring: Option<String>,
    /// Changed revenue. The rise of the other customers' fees. It is negative for a fall. Example: `"14.00"`.
    pub changed_recurring: Option<String>,
    /// Currency. The ISO 4217 code of the amounts. Example: `"GBP"`.
    pub currency: String,
}

/// The counts and sums of one currency. Each customer's fees are rounded first, so that the changes add up.
#[derive(Debug, Default)]
struct Movement {
    all: (usize, Money),
    new: (usize, Money),
    lost: (usize, Money),
    changed: Money,
}

fn movements<'a>(
    before: &'a RecurringByCustomer,
    now: &'a RecurringByCustomer,
) -> BTreeMap<&'a str, Movement> {
    let mut all = BTreeMap::<&str, Movement>::new();
    let count = |sum: &mut (usize, Money), fees: Money| *sum = (sum.0 + 1, sum.1.plus(fees));
    for (key @ (_, currency), amounts) in now {
        let (sums, fees) = (all.entry(currency).or_default(), amounts.revenue.rounded(currency));
        count(&mut sums.all, fees);
        match before.get(key) {
            Some(former) => sums.changed = sums.changed.plus(fees.minus(former.revenue.rounded(currency))),
            None => count(&mut sums.new, fees),
        }
    }
    for ((_, currency), amounts) in before.iter().filter(|(key, _)| !now.contains_key(*key)) {
        count(&mut all.entry(currency).or_default().lost, amounts.revenue.rounded(currency));
    }
    all
}

impl RecurringRevenueView {
    /// A row for each currency.
    pub fn of_month(revenue: &RecurringRevenue<'_>, month: Day) -> Vec<RecurringRevenueView> {
        let (before, now) = (revenue.customers_before(month), revenue.customers(month));
        let (is_compared, before) = (before.is_some(), before.unwrap_or_default());
        let row = |(currency, sums): (&str, Movement)| {
            let change = |amount: Money| is_compared.then(|| amount.in_currency(currency));
            RecurringRevenueView {
                month: month_text(month),
                customers: sums.all.0,
                recurring: sums.all.1.in_currency(currency),
                new_customers: is_compared.then_some(sums.new.0),
                new_recurring: change(sums.new.1),
                lost_customers: is_compared.then_some(sums.lost.0),
                lost_recurring: change(sums.lost.1),
                changed_recurring: change(sums.changed),
                currency: currency.to_owned(),
            }
        };
        Vec::from_iter(movements(&before, &now).into_iter().map(row))
    }
}

/// A customer that was terminated or deleted, or that has gone to another seller.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
pub struct LostCustomerView {
    /// Month. The first month at whose end it was no customer. Example: `"2027-01"`.
    pub month: String,
    /// Tenant. The name of a deleted one ends with `#` and its ID. Example: `"acme"`.
    pub tenant: String,
    /// Lost revenue. Its monthly fees at the end of the month before. Example: `"31.00"`.
    pub recurring: String,
    /// Currency. The ISO 4217 code of the amount. Example: `"GBP"`.
    pub currency: String,
}

impl LostCustomerView {
    pub fn of_month(state: &State, revenue: &RecurringRevenue<'_>, month: Day) -> Vec<LostCustomerView> {
        let (before, now) = (revenue.customers_before(month).unwrap_or_default(), revenue.customers(month));
        let lost = before.into_iter().filter(|(key, _)| !now.contains_key(key));
        Vec::from_iter(lost.map(|((tenant, currency), amounts)| LostCustomerView {
            month: month_text(month),
            tenant: state.billing.account_name(state, tenant),
            recurring: amounts.revenue.in_currency(&currency),
            currency,
        }))
    }
}

/// The sums behind a customer's margin, without tax.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct MarginSums {
    pub recurring: RecurringAmounts,
    pub calls: Money,
    pub other: Money,
    pub call_cost: Money,
    /// A part of the calls' cost is in a currency without an exchange rate.
    pub lacks_exchange_rate: bool,
    pub uncosted_calls: u64,
}

/// A customer's revenue, cost and margin in one month and currency, without tax.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
pub struct CustomerMarginView {
    /// Month. The month of the report. Example: `"2027-01"`.
    pub month: String,
    /// Tenant. The name of a deleted one ends with `#` and its ID. Example: `"acme"`.
    pub tenant: String,
    /// Recurring fees. Those of a whole month, for what it has at the month's end. Example: `"31.00"`.
    pub recurring: String,
    /// Calls. The charges for the month's calls. Example: `"12.40"`.
    pub calls: String,
    /// Other sales. SMS, orders and one-off charges. The report knows no cost of these. Example: `"2.00"`.
    pub other: String,
    /// Revenue. The sum of fees, calls and other sales. Example: `"45.40"`.
    pub revenue: String,
    /// Recurring cost. For an operator, the monthly cost of the DIDs. For a reseller, the provider's monthly fees for
    /// this customer. Example: `"1.00"`.
    pub recurring_cost: String,
    /// Call cost. The carriers' charges, or for a reseller the provider's. Null without an exchange rate. Example:
    /// `"4.10"`.
    pub call_cost: Option<String>,
    /// Margin. The revenue less both costs. Null if the call cost is. Example: `"40.30"`.
    pub margin: Option<String>,
    /// Uncosted calls. Answered outbound calls whose cost is unknown, and is missing from the margin. Example: `0`.
    pub uncosted_calls: u64,
    /// Uncosted numbers. DIDs whose cost is unknown, and is missing from the margin. Example: `0`.
    pub uncosted_numbers: u32,
    /// Currency. The ISO 4217 code of the amounts. Example: `"GBP"`.
    pub currency: String,
}

impl CustomerMarginView {
    pub fn of(state: &State, month: Day, (tenant, currency): (TenantId, String), sums: MarginSums) -> Self {
        let [recurring, calls, other, recurring_cost, call_cost] =
            [sums.recurring.revenue, sums.calls, sums.other, sums.recurring.cost, sums.call_cost]
                .map(|amount| amount.rounded(&currency));
        let (revenue, text) =
            (recurring.plus(calls).plus(other), |amount: Money| amount.in_currency(&currency));
        let call_cost = (!sums.lacks_exchange_rate).then_some(call_cost);
        CustomerMarginView {
            month: month_text(month),
            tenant: state.billing.account_name(state, tenant),
            recurring: text(recurring),
            calls: text(calls),
            other: text(other),
            revenue: text(revenue),
            recurring_cost: text(recurring_cost),
            call_cost: call_cost.map(text),
            margin: call_cost.map(|cost| text(revenue.minus(cost).minus(recurring_cost))),
            uncosted_calls: sums.uncosted_calls,
            uncosted_numbers: sums.recurring.uncosted_numbers,
            currency,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn customers(rows: &[(u32, &str, i64)]) -> RecurringByCustomer {
        let amounts = |fees: i64| RecurringAmounts { revenue: Money(fees * 1_000_000), ..Default::default() };
        rows.iter()
            .map(|&(id, currency, fees)| ((TenantId(id), currency.to_owned()), amounts(fees)))
            .collect()
    }

    #[test]
    fn new_lost_and_changed_fees_lead_from_one_month_to_the_next_in_each_currency() {
        let before = customers(&[(1, "GBP", 10), (2, "GBP", 20), (3, "EUR", 7)]);
        let now = customers(&[(1, "GBP", 8), (4, "GBP", 5)]);
        let text = |(currency, Movement { all, new, lost, changed }): (&str, Movement)| {
            format!("{currency} {} {} +{} {} -{} {} {changed}", all.0, all.1, new.0, new.1, lost.0, lost.1)
        };
        assert_eq!(
            Vec::from_iter(movements(&before, &now).into_iter().map(text)),
            ["EUR 0 0.00 +0 0.00 -1 7.00 0.00", "GBP 2 13.00 +1 5.00 -1 20.00 -2.00"]
        );
    }
}
