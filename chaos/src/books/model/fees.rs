//! Months, monthly fees and free minutes. A fee is pro rata, and a new price applies from the next month.

use std::collections::BTreeMap;
use std::ops::Range;

use jiff::ToSpan;
use jiff::tz::TimeZone;

use super::account::Charge;
use super::{Checked, Model, ensure, share};
use crate::books::facts::Service;
use crate::books::scenario::{DAY_MS, ONE, decimal, timestamp};
use crate::books::settings::*;

/// The calendar month that has the time `at` in a zone.
pub(in crate::books) fn month_around(zone: &str, at: u64) -> Range<u64> {
    let zone = TimeZone::get(zone).unwrap_or(TimeZone::UTC);
    let first = timestamp(at).to_zoned(zone.clone()).date().first_of_month();
    let midnight = |day: jiff::civil::Date| {
        day.to_zoned(zone.clone()).map_or(0, |time| time.timestamp().as_millisecond().unsigned_abs())
    };
    midnight(first)..midnight(first.saturating_add(1.month()))
}

/// The kind of an item's invoice line, and its name or number.
type Item = (&'static str, String);

#[derive(Debug, Clone, Default)]
struct Meter {
    price: i64,
    quantity: u32,
    /// The time up to which the item is counted.
    counted: u64,
    /// Price times quantity times milliseconds, in the running period.
    sum: i128,
}

/// The things that one account pays for in its running month, by the tenant that has them.
#[derive(Debug, Clone, Default)]
pub(super) struct Meters {
    pub(super) month: Range<u64>,
    period_start: u64,
    /// The payer's own things are under an empty name.
    by_user: BTreeMap<String, BTreeMap<Item, Meter>>,
}

impl Meter {
    fn count_until(&mut self, time: u64) {
        self.sum += i128::from(self.price)
            * i128::from(self.quantity)
            * i128::from(time.saturating_sub(self.counted));
        self.counted = self.counted.max(time);
    }
}

impl Meters {
    pub(super) fn open(zone: &str, now: u64) -> Meters {
        let month = month_around(zone, now);
        Meters { period_start: month.start, month, by_user: BTreeMap::new() }
    }

    /// A month begins where the last has ended, also in another time zone.
    pub(super) fn open_next_month(&mut self, zone: &str) {
        let start = self.month.end;
        *self = Meters {
            month: start..month_around(zone, start + 15 * DAY_MS).end,
            period_start: start,
            by_user: BTreeMap::new(),
        };
    }

    /// `wanted` has the quantity and today's price of each item. A change between the month's end and its closing
    /// counts from that end. Returns the payer's own plans that start, with their fees.
    fn set(
        &mut self,
        user: &str,
        mut wanted: BTreeMap<Item, (u32, i64)>,
        now: u64,
        quota_ends: bool,
    ) -> Vec<(String, i64)> {
        let (now, meters) = (now.min(self.month.end), self.by_user.entry(user.to_owned()).or_default());
        for (item, (_, price)) in &wanted {
            meters.entry(item.clone()).or_insert(Meter { price: *price, counted: now, ..Meter::default() });
        }
        let mut started = Vec::new();
        for (item, meter) in meters {
            let (quantity, price) = wanted.remove(item).unwrap_or_default();
            if quantity == meter.quantity {
                continue;
            }
            let is_paid_up = meter.counted >= self.month.end;
            meter.count_until(now);
            if user.is_empty() && item.0 == "Plan" && quantity > meter.quantity {
                meter.price = price;
                started.push((item.1.clone(), price));
            }
            if quota_ends && item.1 == QUOTA_ADDON && quantity < meter.quantity && !is_paid_up {
                (meter.sum, meter.counted) = (0, self.period_start);
                meter.count_until(self.month.end);
            }
            meter.quantity = quantity;
        }
        started
    }

    /// Ends a period, and returns its fees.
    pub(super) fn take_fees(&mut self, until: u64, invoicing: &Invoicing) -> Vec<Charge> {
        let (until, length, mut fees) =
            (until.min(self.month.end), i128::from(self.month.end - self.month.start), Vec::new());
        for (user, meters) in &mut self.by_user {
            for ((line, name), meter) in meters {
                meter.count_until(until);
                let amount = (std::mem::take(&mut meter.sum) / length).try_into().unwrap_or(i64::MAX);
                let (product, customer, invoicing) = (line.to_lowercase(), user.clone(), invoicing.clone());
                fees.push(Charge {
                    line,
                    product,
                    customer,
                    amount,
                    sale: name.clone(),
                    invoicing,
                    ..Charge::default()
                });
            }
        }
        self.period_start = until;
        fees
    }
}

/// The free minutes of one month, and what the tenant has paid for them.
#[derive(Debug, Clone, Default)]
pub(super) struct Allowance {
    pub(super) used_s: i64,
    /// Staff may give away minutes.
    pub(super) is_set_by_staff: bool,
    /// The monthly fee and the free seconds of each plan that the tenant has had.
    offers: Vec<(i64, i64)>,
    fees: i64,
}

impl Allowance {
    /// Whether the month has had no plans that together cost as much.
    pub(super) fn is_dearest(&self, fee: i64) -> bool {
        self.offers.iter().map(|(had, _)| had).sum::<i64>() < fee
    }

    pub(super) fn note_fees(&mut self, fees: &[Charge]) {
        let is_for_minutes =
            |fee: &&Charge| fee.line == "Plan" && fee.customer.is_empty() && fee.sale != STAFF_PLAN;
        self.fees += fees.iter().filter(is_for_minutes).map(|fee| fee.amount).sum::<i64>();
    }

    /// The month's fees must pay for its free seconds at the best price of any of its plans. Each change of plan can
    /// round the allowance by a second.
    pub(super) fn check(&self, tenant: &str) -> Checked {
        let used_s = self.offers.iter().fold(self.used_s, |used_s, _| used_s - 1);
        let is_paid = self
            .offers
            .iter()
            .any(|(fee, seconds)| *seconds > 0 && share(*fee, used_s, *seconds) <= self.fees);
        let text = || format!("{tenant} got {} free seconds for {}", self.used_s, decimal(self.fees));
        ensure(is_paid || self.used_s == 0 || self.is_set_by_staff, "service", text)
    }
}

impl Model {
    /// A customer pays its reseller's price if there is one.
    pub(super) fn monthly_price(&self, tenant: &str, item: &str) -> i64 {
        let resale =
            self.settings.reseller_of(tenant).map_or(0, |reseller| self.settings.price(reseller, item));
        if resale > 0 { resale } else { self.settings.price(item, "monthly") }
    }

    /// The quantity and price of each thing that `user` has, for itself or for its reseller.
    fn priced(&self, user: &str, service: &Service, is_resold: bool) -> BTreeMap<Item, (u32, i64)> {
        let monthly = |item: &str| {
            if is_resold { self.settings.price(item, "wholesale") } else { self.monthly_price(user, item) }
        };
        let mut items = Vec::new();
        for plan in &service.plans {
            let plan = if is_resold && plan == RESELLERS_PLAN { BASE_PLAN } else { plan };
            let each = self.settings.price(plan, if is_resold { "wholesale-extension" } else { "extension" });
            items.push(("Plan", plan, 1, monthly(plan)));
            items.push(("Extensions", plan, service.extensions.saturating_sub(INCLUDED_EXTENSIONS), each));
        }
        for addon in &service.addons {
            items.push((
                "Addon",
                addon,
                if addon == EXTENSION_ADDON { service.extensions } else { 1 },
                monthly(addon),
            ));
        }
        items.extend(
            service
                .dids
                .iter()
                .map(|(did, is_sold)| ("Number", did.as_str(), u32::from(*is_sold), monthly("did"))),
        );
        let invoicing = self.settings.tenants.get(user).map(|terms| &terms.invoicing);
        let invoicing = invoicing.filter(|invoicing| !is_resold && !invoicing.issuer.is_empty());
        if let Some((per, price)) = invoicing.and_then(|invoicing| invoicing.surcharge.as_ref()) {
            let dids = u32::try_from(service.dids.len()).unwrap_or(0);
            let has_left = service.is_terminated && dids == 0 && service.plans.is_empty();
            let extensions = if has_left { 0 } else { service.extensions };
            items.push(("Surcharge", "", if per == "number" { dids } else { extensions }, *price));
        }
        items.retain(|_| !service.is_terminated || self.is_version_4);
        let billed = items.into_iter().filter(|(.., quantity, price)| *quantity > 0 && *price > 0);
        billed.map(|(line, name, quantity, price)| ((line, name.to_owned()), (quantity, price))).collect()
    }

    /// Follows a tenant's service, if that or its terms have changed.
    pub(super) fn meter(&mut self, user: &str, service: &Service) {
        let (Some(account), Some(terms)) = (self.accounts.get_mut(user), self.settings.tenants.get(user))
        else {
            return;
        };
        if account.service == *service && account.metered_terms.as_ref() == Some(terms) {
            return;
        }
        let former = account.metered_terms.replace(terms.clone()).map(|terms| terms.reseller);
        let has_quota = |service: &Service| service.addons.iter().any(|addon| addon == QUOTA_ADDON);
        let quota_ends = has_quota(&account.service) && !has_quota(service) && !self.is_version_4;
        account.service.clone_from(service);
        let reseller = terms.reseller.clone();
        if let Some(account) =
            former.filter(|former| *former != reseller).and_then(|name| self.accounts.get_mut(&name))
        {
            account.meters.set(user, BTreeMap::new(), self.now, false);
        }
        for payer in [user, &reseller] {
            self.set_meters(payer, user, self.now, quota_ends);
        }
    }

    /// A terminated tenant pays nothing from the upgrade on.
    pub(super) fn end_fees_of_terminated(&mut self) {
        let terminated = self.accounts.iter().filter(|(_, account)| account.service.is_terminated);
        for user in Vec::from_iter(terminated.map(|(name, _)| name.clone())) {
            let reseller = self.settings.reseller_of(&user).unwrap_or_default().to_owned();
            for payer in [&user, &reseller] {
                self.set_meters(payer, &user, self.now, false);
            }
        }
    }

    /// Starts a month's meters at today's prices.
    pub(super) fn restart_meters(&mut self, payer: &str) {
        let start = self.accounts.get(payer).map_or(0, |account| account.meters.month.start);
        let users = self
            .accounts
            .keys()
            .filter(|user| *user == payer || self.settings.reseller_of(user) == Some(payer));
        for user in users.cloned().collect::<Vec<_>>() {
            self.set_meters(payer, &user, start, false);
        }
    }

    fn set_meters(&mut self, payer: &str, user: &str, now: u64, quota_ends: bool) {
        let Some(service) = self.accounts.get(user).map(|account| &account.service) else { return };
        let wanted = self.priced(user, service, payer != user);
        let Some(account) = self.accounts.get_mut(payer) else { return };
        for (plan, fee) in account.meters.set(if payer == user { "" } else { user }, wanted, now, quota_ends)
        {
            account.allowance.offers.push((fee, self.settings.price(&plan, "minutes") / ONE * 60));
        }
    }
}
