//! Fees in advance. Meters count each fee as if it were due in arrears. At the month's end, a settlement sets that use
//! against what is prepaid, and charges the months ahead.

use std::collections::BTreeMap;
use std::sync::Arc;

use tandem_encoding::Record;

use super::discount::Span;
use super::{Contracts, Discount, Month};
use crate::billing::money::Money;
use crate::billing::{Account, Billing, ClosedMonth, Day, FeeItem, FeeKind, Treatment};
use crate::config::{Common, Plan};
use crate::ids::{ClusterTime, TenantId};
use crate::tables::OrdMap;

/// The customer's name if a reseller pays, and the item.
type Key = (String, FeeItem);
pub(super) type Prepayments = OrdMap<Key, Prepaid>;

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(super) struct Prepaid {
    #[n(1)]
    units: u32,
    /// The running month, and the rest of the period.
    #[n(2)]
    pub(super) months: Vec<PrepaidMonth>,
    /// The end of the month whose invoice has charged the period.
    #[n(3)]
    pub(super) charged: ClusterTime,
    /// That invoice, once it is issued.
    #[n(4)]
    pub(super) invoice: String,
    /// A credit has the taxes of the charge.
    #[n(5)]
    pub(super) treatment: Arc<Treatment>,
    /// The part of the period's price that no credit has returned. It limits the credit for unused time.
    #[n(6)]
    pub(super) returnable: Money,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub(super) struct PrepaidMonth {
    /// The price of one unit, less discounts.
    #[n(1)]
    price: Money,
    /// The amount that is charged for all units.
    #[n(2)]
    paid: Money,
    /// `paid` without tax and credit notes, as it is booked as deferred revenue.
    #[n(3)]
    pub(super) deferred: Money,
}

/// The effect of an account's terms on the invoice of one month.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Settlement {
    #[n(1)]
    pub lines: Vec<TermLine>,
    /// The deferred revenue that the month has earned.
    #[n(2)]
    released: Money,
    /// The revenue that the invoice defers to later months.
    #[n(3)]
    deferred: Money,
    /// Needed if the month is never billed, because time is set back.
    #[n(4)]
    former: Prepayments,
}

/// The reason for a [`TermLine`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum TermKind {
    /// More or less of a prepaid month was used.
    #[n(1)]
    Difference,
    /// Months ahead are charged, or credited.
    #[n(2)]
    Advance,
    /// This percentage comes off the month's other fees of the item's kind.
    #[n(3)]
    Discount(#[n(1)] Money),
}

/// An amount on an invoice that follows from the terms. It is negative for a credit.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct TermLine {
    #[n(1)]
    pub kind: TermKind,
    /// The customer's name, if a reseller pays.
    #[n(2)]
    pub customer: String,
    #[n(3)]
    pub item: FeeItem,
    #[n(4)]
    pub first: Day,
    #[n(5)]
    pub last: Day,
    /// The units that are charged or credited; 1 for a discount.
    #[n(6)]
    pub units: u32,
    #[n(7)]
    pub amount: Money,
    /// The discounts that are deducted in `amount`.
    #[n(8)]
    pub discount: Money,
    /// For a new period: the taxes of its first day. For a credit of unused time: those with which it was charged.
    #[n(9)]
    pub treatment: Option<Arc<Treatment>>,
    /// For such a credit: the invoice that has charged it, or empty.
    #[n(10)]
    pub corrects: String,
}

fn count(number: impl TryInto<i64>) -> Money {
    Money(number.try_into().unwrap_or(i64::MAX))
}

fn plan_key(plan: &str) -> Key {
    (String::new(), FeeItem { kind: FeeKind::Plan, name: plan.to_owned(), number: String::new() })
}

impl PrepaidMonth {
    /// The charge for using `used` in place of `prepaid`, both in units times `unit`. A credit returns what was paid.
    fn difference(&self, prepaid: u64, used: u64, unit: u64) -> Money {
        match used.checked_sub(prepaid) {
            Some(more) => self.price.share(count(more), count(unit)),
            None => self.paid.share(count(prepaid - used), count(prepaid)).negated(),
        }
    }
}

impl Contracts {
    pub(in crate::billing) fn has_prepaid(&self) -> bool {
        !self.prepaid.is_empty()
    }

    /// The revenue that is charged, and not earned yet.
    pub fn deferred(&self) -> Money {
        self.prepaid.values().flat_map(|one| &one.months).map(|month| month.deferred).sum()
    }

    /// Undoes a settlement whose month is not billed.
    pub(in crate::billing) fn undo(&mut self, settlement: &Settlement) {
        self.prepaid = settlement.former.clone();
    }
}

impl Account {
    /// The last day for which an item is paid in advance, and its price per unit in the running month.
    pub fn prepaid_until(&self, customer: &str, item: &FeeItem) -> Option<(Day, Money)> {
        let months = &self.contracts.prepaid.get(&(customer.to_owned(), item.clone()))?.months;
        let last = Month::beginning(self.month_start).plus(months.len().checked_sub(1)?).last();
        Some((last, months.first()?.price))
    }
}

impl ClosedMonth {
    /// The deferred revenue that the month has earned, and the revenue that its invoice defers.
    pub(in crate::billing) fn deferrals(&self) -> (Money, Money) {
        self.settlement.as_ref().map_or((Money(0), Money(0)), |one| (one.released, one.deferred))
    }

    /// Removes an item's fees, and returns its units times milliseconds.
    fn take_use(&mut self, key: &Key) -> u64 {
        let (from, until) = (self.from, self.until);
        let plans = self.subscriptions.extract_if(.., |one| plan_key(&one.plan) == *key);
        let plans = plans.map(|one| one.until.unwrap_or(until).min(until).since_ms(one.since.max(from)));
        let fees = self.fees.extract_if(.., |fee| (&fee.customer, &fee.item) == (&key.0, &key.1));
        plans.chain(fees.map(|fee| fee.unit_ms)).fold(0, u64::saturating_add)
    }

    fn spans(&self) -> impl Iterator<Item = Span> {
        let span = |kind, cost, since: ClusterTime, until: ClusterTime| Span {
            kind,
            cost,
            month: Month::beginning(self.from),
            part: since.since_ms(self.from)..until.min(self.until).since_ms(self.from),
            whole: self.until.since_ms(self.from),
        };
        let plans = self.subscriptions.iter();
        let plans = plans.map(move |one| {
            span(FeeKind::Plan, self.cost_of(one), one.since, one.until.unwrap_or(self.until))
        });
        plans.chain(
            self.fees.iter().map(move |fee| span(fee.item.kind, self.cost_of_fee(fee), fee.from, fee.until)),
        )
    }
}

/// Settles one month of one account.
struct Settler<'a> {
    common: &'a Common,
    tenant: TenantId,
    /// That of the next month's first day.
    treatment: &'a Arc<Treatment>,
    discounts: &'a [Discount],
    /// The month that follows.
    next: Month,
    lines: Vec<TermLine>,
    prepaid: Prepayments,
}

impl Settler<'_> {
    fn add(
        &mut self,
        kind: TermKind,
        key: &Key,
        (first, last): (Day, Day),
        units: u32,
        amounts: (Money, Money),
    ) {
        let ((customer, item), (amount, discount)) = (key.clone(), amounts);
        if !amount.is_zero() || !discount.is_zero() {
            let (treatment, corrects) = (None, String::new());
            self.lines.push(TermLine {
                kind,
                customer,
                item,
                first,
                last,
                units,
                amount,
                discount,
                treatment,
                corrects,
            });
        }
    }

    fn days_ahead(&self, months: usize) -> (Day, Day) {
        (self.next.first, self.next.plus(months.saturating_sub(1)).last())
    }

    fn month(&self, (item, treatment): (&FeeItem, &Treatment), price: Money, paid: Money) -> PrepaidMonth {
        let currency = self.common.tenant(self.tenant).map_or("", |config| &config.currency);
        let deferred = treatment.without_included_tax(item.kind.product(), paid).rounded(currency);
        PrepaidMonth { price, paid, deferred }
    }

    /// Sets a prepaid item's use against its month, and the `units` that continue against the rest of its period.
    fn use_up(&mut self, month: &mut ClosedMonth, key: &Key, prepaid: &Prepaid, units: u32) {
        let Some((own, rest)) = prepaid.months.split_first() else { return };
        let earlier = self.lines.len();
        let (had, whole, changed) =
            (u64::from(prepaid.units), month.until.since_ms(month.from), units.abs_diff(prepaid.units));
        let (paid_ms, used_ms) = (had.saturating_mul(whole), month.take_use(key));
        let mut returnable = prepaid.returnable;
        let mut limited = |amount: Money| {
            let amount = amount.max(returnable.negated());
            returnable = returnable.plus(amount);
            (amount, Money(0))
        };
        let (days, quantity) =
            Month::beginning(month.from).days_of_change(whole, paid_ms.abs_diff(used_ms), changed);
        self.add(TermKind::Difference, key, days, quantity, limited(own.difference(paid_ms, used_ms, whole)));
        let change = |one: &PrepaidMonth| one.difference(had, units.into(), 1);
        self.add(
            TermKind::Advance,
            key,
            self.days_ahead(rest.len()),
            changed,
            limited(rest.iter().map(change).sum()),
        );
        for credit in self.lines.iter_mut().skip(earlier).filter(|line| line.amount < Money(0)) {
            (credit.treatment, credit.corrects) =
                (Some(Arc::clone(&prepaid.treatment)), prepaid.invoice.clone());
        }
        let changed = |one: &PrepaidMonth| {
            let more = self.month((&key.1, &prepaid.treatment), one.price, change(one));
            let deferred = one.deferred.plus(more.deferred).max(Money(0));
            PrepaidMonth { paid: one.paid.plus(more.paid), deferred, ..*one }
        };
        if units > 0 && !rest.is_empty() {
            let months = rest.iter().map(changed).collect();
            self.prepaid.insert(key.clone(), Prepaid { units, months, returnable, ..prepaid.clone() });
        }
    }

    /// Charges a new period of an item whose price is `monthly` now. Extensions end with their plan's period.
    fn renew(&mut self, key: &Key, (units, monthly): (u32, Money), charged: ClusterTime) {
        let (customer, item) = key;
        let period = usize::try_from(item.months_in_advance(self.common)).unwrap_or(0);
        if period == 0 || self.prepaid.contains_key(key) {
            return;
        }
        let of_plan = self.prepaid.get(&(customer.clone(), FeeItem { kind: FeeKind::Plan, ..item.clone() }));
        let period =
            of_plan.filter(|_| item.kind == FeeKind::Extensions).map_or(period, |plan| plan.months.len());
        let plan = self.common.find::<Plan>(TenantId::PROVIDER, &item.name).filter(|_| customer.is_empty());
        let (mut months, mut discount) = (Vec::new(), Money(0));
        for month in (0..period).map(|nth| self.next.plus(nth)) {
            let list = match (item.kind, plan) {
                (FeeKind::Plan, Some(plan)) => self.common.plan_price_in(self.tenant, plan, month).0,
                (FeeKind::Extensions, Some(plan)) => self.common.plan_price_in(self.tenant, plan, month).1,
                _ => monthly,
            };
            let off: Money = Span::whole(item.kind, list, month).less(self.discounts).sum();
            let times_units = |price: Money| price.share(count(units), Money(1));
            discount = discount.plus(times_units(off));
            months.push(self.month((item, self.treatment), list.minus(off), times_units(list.minus(off))));
        }
        let amount = months.iter().map(|one| one.paid).sum();
        let earlier = self.lines.len();
        self.add(TermKind::Advance, key, self.days_ahead(period), units, (amount, discount));
        self.lines
            .iter_mut()
            .skip(earlier)
            .for_each(|line| line.treatment = Some(Arc::clone(self.treatment)));
        let (invoice, treatment) = (String::new(), Arc::clone(self.treatment));
        self.prepaid
            .insert(key.clone(), Prepaid { units, months, charged, invoice, treatment, returnable: amount });
    }

    /// Adds a line for each discount and kind of the fees that are due in arrears.
    fn discount(&mut self, month: &ClosedMonth) {
        let mut sums: BTreeMap<(usize, FeeKind), Money> = BTreeMap::new();
        for span in month.spans() {
            for (nth, off) in span.less(self.discounts).enumerate() {
                let sum = sums.entry((nth, span.kind)).or_default();
                *sum = sum.minus(off);
            }
        }
        for ((nth, kind), amount) in sums {
            let Some(discount) = self.discounts.get(nth) else { continue };
            let (key, days) = (
                (String::new(), FeeItem { kind, ..FeeItem::FIRST }),
                discount.days_in(Month::beginning(month.from)),
            );
            self.add(TermKind::Discount(discount.percent), &key, days, 1, (amount, Money(0)));
        }
    }
}

impl Billing {
    /// The units and the price of each item that a tenant pays for at present.
    fn continuing(&self, tenant: TenantId, account: &Account) -> BTreeMap<Key, (u32, Money)> {
        let plans = account.subscriptions.iter().filter(|one| one.until.is_none());
        let meters = self.meters_of(tenant).filter(|(_, meter)| meter.quantity > 0);
        let meters = meters.map(|((.., item), meter)| {
            ((meter.customer.clone(), item.clone()), (meter.quantity, meter.monthly))
        });
        plans.map(|one| (plan_key(&one.plan), (1, one.monthly))).chain(meters).collect()
    }

    /// Applies the account's terms to a month that ends, and returns them as they are afterwards. `next` is the start of
    /// the month with which its fees continue. Without it, all that is prepaid and unused is credited.
    pub(in crate::billing) fn terms_after(
        &self,
        common: &Common,
        tenant: TenantId,
        month: &mut ClosedMonth,
        next: Option<ClusterTime>,
    ) -> Option<Contracts> {
        let account = self.accounts.get(&tenant)?;
        let terms = common.tenant(tenant).and_then(|config| config.account.as_deref());
        let first = Month::beginning(next.unwrap_or(month.until));
        let mut settler = Settler {
            common,
            tenant,
            treatment: &account.books.treatment_on(common, tenant, first.first)?,
            discounts: terms.and_then(|terms| terms.discounts.as_deref()).unwrap_or_default(),
            next: first,
            lines: Vec::new(),
            prepaid: OrdMap::new(),
        };
        let continuing = if next.is_some() { self.continuing(tenant, account) } else { BTreeMap::new() };
        let former = &account.contracts.prepaid;
        for (key, prepaid) in former.iter() {
            settler.use_up(month, key, prepaid, continuing.get(key).map_or(0, |(units, _)| *units));
        }
        continuing.iter().for_each(|(key, present)| settler.renew(key, *present, month.until));
        settler.discount(month);
        let Settler { lines, prepaid, .. } = settler;
        if lines.is_empty() && prepaid.is_empty() && former.is_empty() {
            return None;
        }
        let contracts = Contracts { prepaid, ..account.contracts.clone() };
        let released: Money =
            former.values().filter_map(|one| one.months.first()).map(|one| one.deferred).sum();
        let deferred = contracts.deferred().minus(account.contracts.deferred()).plus(released);
        month.settlement = Some(Box::new(Settlement { lines, released, deferred, former: former.clone() }));
        Some(contracts)
    }

    /// Like [`Billing::terms_after`], and keeps the result.
    pub(in crate::billing) fn apply_terms(
        &mut self,
        common: &Common,
        tenant: TenantId,
        month: &mut ClosedMonth,
        next: Option<ClusterTime>,
    ) {
        if let Some(contracts) = self.terms_after(common, tenant, month, next)
            && let Some(account) = self.accounts.get_mut(&tenant)
        {
            account.contracts = contracts;
        }
    }
}
