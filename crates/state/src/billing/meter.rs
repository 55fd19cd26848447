//! Recurring fees for numbers, extensions and add-ons. They follow from the tenant's current configuration, so nothing
//! is unbilled, or billed after it is gone.

use std::collections::BTreeMap;

use tandem_encoding::Record;

use crate::billing::contract::Month;
use crate::billing::money::Money;
use crate::billing::{Billing, ChargeKind, ClosedMonth, SurchargeUnit, legacy};
use crate::commerce::{Commerce, Standing};
use crate::config::{Addon, Common, Extension, Number, Plan, Product};
use crate::ids::{ClusterTime, TenantId};

/// The kind of thing that has a monthly fee.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum FeeKind {
    /// A customer's plan, as its reseller pays for it. A tenant's own plans are its account's `subscriptions`.
    #[n(1)]
    Plan,
    /// The extensions beyond those that a plan includes.
    #[n(2)]
    Extensions,
    #[n(3)]
    Number,
    #[n(4)]
    Addon,
    #[n(5, since = 5)]
    Surcharge,
}

/// A thing that has a monthly fee.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct FeeItem {
    #[n(1)]
    pub kind: FeeKind,
    /// The name of the plan, product or surcharge.
    #[n(2)]
    pub name: String,
    /// The DID, for a number.
    #[n(3)]
    pub number: String,
}

/// The paying tenant, the tenant that has the item, and the item. The two tenants differ for a reseller's share.
pub type MeterKey = (TenantId, TenantId, FeeItem);

/// The use of one item in the running month.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Meter {
    /// The price of one unit for a whole month. A new price applies from the next month.
    #[n(1)]
    pub monthly: Money,
    /// The units in use now; 0 once the item is gone.
    #[n(2)]
    pub quantity: u32,
    /// When the item was first used in this month.
    #[n(3)]
    pub first: ClusterTime,
    /// When the quantity last changed.
    #[n(4)]
    pub changed: ClusterTime,
    /// Units times milliseconds, up to `changed`.
    #[n(5)]
    pub unit_ms: u64,
    /// The customer's name, if a reseller pays.
    #[n(6)]
    pub customer: String,
    /// Set for a surcharge that is due for whole months.
    #[n(7, since = 6)]
    pub whole: Option<WholeUnits>,
}

/// The units of a fee that is not pro rata.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct WholeUnits {
    /// The most that were in use in this month.
    #[n(1)]
    peak: u32,
    /// Those that an earlier issuer has billed for this month.
    #[n(2)]
    billed: u32,
}

/// The use of one item in a closed month.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Fee {
    #[n(1)]
    pub item: FeeItem,
    /// The customer's name, if a reseller pays.
    #[n(2)]
    pub customer: String,
    /// The price of one unit for a whole month.
    #[n(3)]
    pub monthly: Money,
    #[n(4)]
    pub from: ClusterTime,
    #[n(5)]
    pub until: ClusterTime,
    /// Units times milliseconds.
    #[n(6)]
    pub unit_ms: u64,
    /// The units that are due in full, if the fee is not pro rata.
    #[n(7, since = 6)]
    pub whole: Option<u32>,
}

impl Meter {
    fn accrue(&mut self, until: ClusterTime) {
        let more = until.since_ms(self.changed).saturating_mul(self.quantity.into());
        (self.unit_ms, self.changed) = (self.unit_ms.saturating_add(more), until.max(self.changed));
    }

    /// Counts the whole month as used, so that a later use in it costs nothing more.
    fn fill(&mut self, from: ClusterTime, until: ClusterTime) {
        self.unit_ms = self.unit_ms.max(until.since_ms(from).saturating_mul(self.quantity.into()));
        (self.first, self.changed) = (self.first.min(from), self.changed.max(until));
    }

    /// The fee if the month ends at `until`.
    fn fee(&self, item: &FeeItem, until: ClusterTime) -> Fee {
        let mut meter = self.clone();
        if meter.quantity > 0 {
            meter.accrue(until);
        }
        let Meter { monthly, first: from, changed: until, unit_ms, customer, whole, .. } = meter;
        let whole = whole.map(|units| units.peak.saturating_sub(units.billed));
        Fee { item: item.clone(), customer, monthly, from, until, unit_ms, whole }
    }
}

impl ClosedMonth {
    /// The pro rata cost of an item in this month, rounded to the nearest 0.000001.
    pub fn cost_of_fee(&self, fee: &Fee) -> Money {
        if let Some(units) = fee.whole {
            return Money(fee.monthly.0.saturating_mul(units.into()));
        }
        let whole = i128::from(self.until.since_ms(self.from)).max(1);
        let doubled = i128::from(fee.monthly.0).saturating_mul(i128::from(fee.unit_ms)).saturating_mul(2);
        Money(i64::try_from(doubled.saturating_add(whole).div_euclid(2 * whole)).unwrap_or(i64::MAX))
    }
}

impl Billing {
    /// The meters that a tenant pays for, including those of its customers.
    pub fn meters_of(&self, payer: TenantId) -> impl Iterator<Item = (&MeterKey, &Meter)> {
        self.meters_from(payer, TenantId(0)).take_while(move |((of, ..), _)| *of == payer)
    }

    fn meters_from(&self, payer: TenantId, user: TenantId) -> impl Iterator<Item = (&MeterKey, &Meter)> {
        self.meters.range((payer, user, FeeItem::FIRST)..)
    }

    pub(super) fn fees_until(&self, payer: TenantId, until: ClusterTime) -> Vec<Fee> {
        let fees = self.meters_of(payer).map(|((.., item), meter)| meter.fee(item, until));
        fees.filter(|fee| fee.unit_ms > 0 && fee.whole != Some(0)).collect()
    }

    /// Starts, changes and stops the meters of a tenant, and its reseller's for it, to match its configuration.
    pub(crate) fn sync_meters(&mut self, common: &Common, commerce: &Commerce, tenant: TenantId) {
        self.sync_bundles(common, tenant);
        for payer in std::iter::once(tenant).chain(common.reseller(tenant)) {
            self.set_meters(
                common,
                payer,
                tenant,
                Some(billable_items(
                    common,
                    commerce,
                    (payer, self.month_of(common, payer)),
                    tenant,
                    MoreLines::default(),
                )),
                common.time,
            );
        }
    }

    /// The running meters of a tenant, and its reseller's for it.
    pub(super) fn running_fees(&self, common: &Common, tenant: TenantId) -> Vec<(MeterKey, Meter)> {
        let of = |payer| {
            self.meters_from(payer, tenant).take_while(move |((by, of, _), _)| (*by, *of) == (payer, tenant))
        };
        let all = std::iter::once(tenant).chain(common.reseller(tenant)).flat_map(of);
        all.filter(|(_, meter)| meter.quantity > 0).map(|(key, meter)| (key.clone(), meter.clone())).collect()
    }

    /// Moves the end of the fees that have just stopped back to `at`. `running` has the meters from before that.
    pub(super) fn backdate_ends(
        &mut self,
        common: &Common,
        tenant: TenantId,
        running: Vec<(MeterKey, Meter)>,
        at: ClusterTime,
    ) {
        for (key, mut meter) in
            running.into_iter().filter(|((.., item), _)| !has_left_quota(common, tenant, item, false))
        {
            if let Some(stopped) = self.meters.get_mut(&key).filter(|one| one.quantity == 0) {
                meter.accrue(at.min(stopped.changed));
                *stopped = Meter { quantity: 0, ..meter };
            }
        }
        let plans = self.accounts.get_mut(&tenant).into_iter().flat_map(|account| &mut account.subscriptions);
        plans.filter(|one| one.until > Some(at)).for_each(|one| one.until = Some(at.max(one.since)));
    }

    /// Stops the meters that `payer` has for `user`.
    pub(crate) fn stop_meters(&mut self, common: &Common, payer: TenantId, user: TenantId) {
        self.set_meters(common, payer, user, Some(BTreeMap::new()), common.time);
    }

    /// Stops the meters that `payer` has for a `user` that is being deleted, and so gives up its add-ons.
    pub(crate) fn end_meters(&mut self, common: &Common, payer: TenantId, user: TenantId) {
        self.set_meters(common, payer, user, None, common.time);
    }

    /// Returns the fees of the month that ended at `until`, and restarts the meters at the current prices.
    pub(crate) fn close_meters(
        &mut self,
        common: &Common,
        commerce: &Commerce,
        payer: TenantId,
        until: ClusterTime,
    ) -> Vec<Fee> {
        let fees = self.fees_until(payer, until);
        self.remove_meters(payer);
        let name = common.tenant_name(payer);
        let users: Vec<TenantId> = common.resold_by(&name).map(|(id, _)| id).chain([payer]).collect();
        let begins = self.accounts.get(&payer).map_or(until, |account| account.month_start);
        for user in users {
            self.set_meters(
                common,
                payer,
                user,
                Some(billable_items(
                    common,
                    commerce,
                    (payer, self.month_of(common, payer)),
                    user,
                    MoreLines::default(),
                )),
                begins.max(until),
            );
        }
        fees
    }

    /// Returns the fees up to `at`, and lets the meters continue from then at the same prices.
    pub(super) fn split_meters(&mut self, payer: TenantId, at: ClusterTime) -> Vec<Fee> {
        let fees = self.fees_until(payer, at);
        let restart = |(key, meter): (&MeterKey, &Meter)| {
            let first = meter.changed.max(at);
            let is_billed = fees.iter().any(|fee| fee.item == key.2);
            let whole = meter
                .whole
                .map(|units| if is_billed { WholeUnits { billed: units.peak, ..units } } else { units });
            (key.clone(), Meter { first, changed: first, unit_ms: 0, whole, ..meter.clone() })
        };
        let restarted: Vec<(MeterKey, Meter)> = self.meters_of(payer).map(restart).collect();
        self.meters.extend(restarted);
        fees
    }

    pub(crate) fn remove_meters(&mut self, payer: TenantId) {
        let keys: Vec<MeterKey> = self.meters_of(payer).map(|(key, _)| key.clone()).collect();
        keys.iter().for_each(|key| drop(self.meters.remove(key)));
    }

    /// `wanted` is `None` if `user` is being deleted.
    fn set_meters(
        &mut self,
        common: &Common,
        payer: TenantId,
        user: TenantId,
        wanted: Option<Billable>,
        now: ClusterTime,
    ) {
        let (is_deleted, mut wanted) = (wanted.is_none(), wanted.unwrap_or_default());
        // A change between the month's end and its closing counts for the next month.
        let ends = self.accounts.get(&payer).map(|account| account.month.ends);
        let now = ends.filter(|ends| *ends > ClusterTime(0)).map_or(now, |ends| now.min(ends));
        let own = self.meters_from(payer, user).take_while(|((by, of, _), _)| (*by, *of) == (payer, user));
        let account = self.accounts.get(&payer).filter(|account| account.month_start > ClusterTime(0));
        let is_of_plan = |item: &FeeItem| {
            !legacy::overlaps_plans(common) && matches!(item.kind, FeeKind::Plan | FeeKind::Extensions)
        };
        // After time was set back, a plan must not begin within the time that the former one has.
        let (mut changed, mut plans_begin) = (Vec::new(), now);
        for (key, meter) in own {
            if is_of_plan(&key.2) {
                plans_begin = plans_begin.max(meter.changed);
            }
            let quantity = wanted.remove(&key.2).map_or(0, |(quantity, _)| quantity);
            if quantity != meter.quantity {
                // A meter that is counted to the month's end was filled before, perhaps for another issuer.
                let unfilled = account.filter(|account| meter.changed < account.month.ends);
                let mut meter = meter.clone();
                meter.accrue(now);
                if let Some(account) = unfilled.filter(|_| has_left_quota(common, user, &key.2, is_deleted)) {
                    meter.fill(account.month_start.max(account.books.since), account.month.ends);
                }
                let whole = meter.whole.map(|units| WholeUnits { peak: units.peak.max(quantity), ..units });
                changed.push((key.clone(), Meter { quantity, whole, ..meter }));
            }
        }
        let customer = if payer == user { String::new() } else { common.tenant_name(user) };
        changed.extend(wanted.into_iter().map(|(item, (quantity, monthly))| {
            let (customer, first) = (customer.clone(), if is_of_plan(&item) { plans_begin } else { now });
            let whole =
                is_due_in_full(common, user, &item).then_some(WholeUnits { peak: quantity, billed: 0 });
            (
                (payer, user, item),
                Meter { monthly, quantity, first, changed: first, unit_ms: 0, customer, whole },
            )
        }));
        self.meters.extend(changed);
    }
}

/// Whether the item is an add-on with a monthly quota, which `user` has given up. A day is enough to use up the quota,
/// so such an add-on is billed for the whole month in which it ends.
fn has_left_quota(common: &Common, user: TenantId, item: &FeeItem, is_deleted: bool) -> bool {
    let quota = || common.find::<Product>(TenantId::PROVIDER, &item.name)?.recording?.minutes_monthly;
    !legacy::prorates_quotas(common)
        && item.kind == FeeKind::Addon
        && (is_deleted || common.find::<Addon>(user, &item.name).is_none())
        && quota().is_some()
}

fn is_due_in_full(common: &Common, user: TenantId, item: &FeeItem) -> bool {
    let mut surcharges =
        common.invoice_settings(user).into_iter().flat_map(|one| one.surcharges.iter().flatten());
    item.kind == FeeKind::Surcharge && surcharges.any(|one| one.name == item.name && one.whole_months)
}

/// Extensions and DIDs that a tenant does not have yet.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct MoreLines {
    /// Negative for fewer.
    pub(crate) extensions: i32,
    pub(crate) dids: usize,
}

impl FeeKind {
    pub fn product(self) -> ChargeKind {
        match self {
            FeeKind::Plan => ChargeKind::Plan,
            FeeKind::Extensions => ChargeKind::Extensions,
            FeeKind::Number => ChargeKind::Number,
            FeeKind::Addon => ChargeKind::Addon,
            FeeKind::Surcharge => ChargeKind::Surcharge,
        }
    }
}

impl Billing {
    /// The fees of a whole month of all that a tenant has, at today's prices and with tax.
    pub(crate) fn monthly_total(
        &self,
        common: &Common,
        commerce: &Commerce,
        tenant: TenantId,
        more: MoreLines,
    ) -> Money {
        let plans = common.plans_of(tenant).map(|plan| (ChargeKind::Plan, common.plan_price(tenant, plan).0));
        let items = billable_items(common, commerce, (tenant, self.month_of(common, tenant)), tenant, more)
            .into_iter();
        let items = items
            .map(|(item, (units, each))| (item.kind.product(), Money(each.0.saturating_mul(units.into()))));
        plans.chain(items).map(|(kind, fee)| self.with_added_tax(tenant, kind, fee)).sum()
    }
}

/// The items that `user` has now, at the prices of `payer` in a month.
fn billable_items(
    common: &Common,
    commerce: &Commerce,
    (payer, month): (TenantId, Month),
    user: TenantId,
    more: MoreLines,
) -> Billable {
    let mut items = Billable::new();
    let active = common.tenant(user).filter(|_| super::month::has_fees(common, commerce, user));
    let Some(terms) = active.and_then(|tenant| tenant.account.as_deref()) else {
        return items;
    };
    let mut add = |kind, name: &str, number: &str, quantity: u32, monthly: Money| {
        if quantity > 0 && monthly > Money(0) {
            items.insert(FeeItem { kind, name: name.into(), number: number.into() }, (quantity, monthly));
        }
    };
    let extensions = || {
        u32::try_from(common.all_of::<Extension>(user).count())
            .unwrap_or(u32::MAX)
            .saturating_add_signed(more.extensions)
    };
    let plans = terms.plans.iter().filter_map(|name| common.find::<Plan>(TenantId::PROVIDER, name));
    // Only the reseller pays for a base plan.
    for plan in plans.flat_map(|plan| plan.with_base(common).take(if payer == user { 1 } else { 2 })) {
        let each = if payer == user {
            common.plan_price_in(user, plan, month).1
        } else {
            plan.reseller_per_extension
        };
        if each > Money(0) {
            let beyond = extensions().saturating_sub(plan.included_extensions);
            add(FeeKind::Extensions, &plan.name, "", beyond, each);
        }
        add(FeeKind::Plan, &plan.name, "", (payer != user).into(), plan.reseller_monthly);
    }
    let product = |name: &str| common.find::<Product>(TenantId::PROVIDER, name);
    let monthly =
        |one: &Product| if payer == user { common.price(user, one) } else { one.wholesale() }.monthly;
    for addon in common.all_of::<Addon>(user).filter_map(|addon| product(&addon.product)) {
        let quantity = if addon.per_extension { extensions() } else { 1 };
        add(FeeKind::Addon, &addon.name, "", quantity, monthly(addon));
    }
    for did in common.all_of::<Number>(user) {
        if let Some(product) = did.product.as_deref().and_then(product) {
            add(FeeKind::Number, &product.name, &did.number, 1, monthly(product));
        }
    }
    let surcharges =
        terms.invoices.iter().filter(|_| payer == user).flat_map(|one| one.surcharges.iter().flatten());
    let is_terminated =
        || legacy::infers_termination(common) || commerce.customer(user).standing() == Standing::Terminated;
    for surcharge in surcharges {
        let dids =
            common.all_of::<Number>(user).filter(|did| did.number.starts_with('+')).count() + more.dids;
        let lines = match surcharge.per {
            SurchargeUnit::Number => u32::try_from(dids).unwrap_or(u32::MAX),
            // A terminated tenant keeps its extensions.
            SurchargeUnit::Extension if dids == 0 && terms.plans.is_empty() && is_terminated() => 0,
            SurchargeUnit::Extension => extensions(),
        };
        add(FeeKind::Surcharge, &surcharge.name, "", lines, surcharge.monthly);
    }
    items
}

/// The quantity and monthly unit price of each item.
type Billable = BTreeMap<FeeItem, (u32, Money)>;

impl FeeItem {
    /// The smallest value, for range scans.
    pub(crate) const FIRST: FeeItem =
        FeeItem { kind: FeeKind::Plan, name: String::new(), number: String::new() };
}
