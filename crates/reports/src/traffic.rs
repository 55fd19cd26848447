//! Traffic rollups: totals of the CDRs by UTC day and hour, for all tenants together and for each.
//!
//! A query takes whole days and hours from the rollups, and the rest of its period from the CDRs themselves. Its result
//! is therefore exactly the sum of the CDRs that started in the period.
//!
//! Keys: `R grain dimension tenant start group`. The provider's ID stands for all tenants.

use std::collections::BTreeMap;

use tandem_encoding::{Record, encode};
use tandem_state::{CallDirection, CarrierResponse, Cdr, TenantId, country};

use crate::periods::{DAY_MS, HOUR_MS, period_key};

/// The property by which traffic is grouped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dimension {
    /// One group for everything.
    Total,
    /// The trunk. A call counts as an attempt at each carrier that was tried. Internal calls are left out.
    Trunk,
    /// The tenant's ID in decimal.
    Tenant,
    /// The called country's prefix, for outbound calls.
    Destination,
    /// The account code, for the calls that have one. It has no rollups.
    AccountCode,
}

/// The calls whose totals can be added: they share the dimension's value and both currencies.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Default, Record)]
pub struct Group {
    #[n(1)]
    pub name: String,
    /// The currency of all amounts but the carrier cost.
    #[n(2)]
    pub currency: String,
    /// Empty for calls without a carrier cost.
    #[n(3)]
    pub carrier_currency: String,
}

/// Sums over CDRs. Amounts are in millionths.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Totals {
    #[n(1)]
    pub attempts: u64,
    #[n(2)]
    pub answered: u64,
    #[n(3)]
    pub billed_s: u64,
    #[n(4)]
    pub pdd_ms: u64,
    /// The attempts that have a post-dial delay.
    #[n(5)]
    pub pdd_count: u64,
    #[n(6)]
    pub media_bytes: u64,
    /// The tenants' charges.
    #[n(7)]
    pub charged: i64,
    /// The provider's revenue: the reseller's charge where there is one, and otherwise the tenant's.
    #[n(8)]
    pub earned: i64,
    #[n(9)]
    pub carrier_cost: i64,
    /// Answered outbound calls whose carrier cost is unknown.
    #[n(10)]
    pub uncosted: u64,
    /// The part of `earned` that comes from those calls.
    #[n(11)]
    pub uncosted_earned: i64,
}

impl Totals {
    pub fn add(&mut self, other: &Totals) {
        macro_rules! add {
            ($($field:ident),*) => { $(self.$field = self.$field.saturating_add(other.$field);)* };
        }
        add!(attempts, answered, billed_s, pdd_ms, pdd_count, media_bytes);
        add!(charged, earned, carrier_cost, uncosted, uncosted_earned);
    }

    fn of_attempt(carrier: Option<&CarrierResponse>) -> Totals {
        let pdd_ms = carrier.and_then(|carrier| carrier.pdd_ms);
        Totals {
            attempts: 1,
            pdd_ms: pdd_ms.unwrap_or(0).into(),
            pdd_count: pdd_ms.is_some().into(),
            ..Totals::default()
        }
    }

    fn of(cdr: &Cdr) -> Totals {
        let resale = cdr.charge.as_ref().and_then(|charge| charge.reseller_charges().last());
        let earned = resale.map_or(cdr.cost, |resale| resale.cost).unwrap_or_default().0;
        let charged = cdr.cost.unwrap_or_default().0;
        if cdr.is_stream() {
            // A stream has a price, but is no call.
            return Totals { charged, earned, ..Totals::default() };
        }
        if cdr.tenant == TenantId::PROVIDER {
            // A trunk test has a cost, but most of its calls are meant to stay unanswered.
            let carrier_cost = cdr.carrier_cost.as_ref().map_or(0, |cost| cost.amount.0);
            return Totals { carrier_cost, ..Totals::default() };
        }
        let used_carrier = cdr.direction == CallDirection::Outbound && !cdr.trunk.is_empty();
        let is_uncosted = used_carrier && cdr.answer.is_some() && cdr.carrier_cost.is_none();
        Totals {
            answered: cdr.answer.is_some().into(),
            billed_s: cdr.billed_s.into(),
            media_bytes: cdr.quality.map_or(0, |quality| quality.media_bytes),
            charged,
            earned,
            carrier_cost: cdr.carrier_cost.as_ref().map_or(0, |cost| cost.amount.0),
            uncosted: is_uncosted.into(),
            uncosted_earned: if is_uncosted { earned } else { 0 },
            ..Totals::of_attempt(cdr.last_carrier())
        }
    }
}

/// Totals by group.
pub type Traffic = BTreeMap<Group, Totals>;

/// A CDR's share in each group of a dimension.
pub fn contributions(cdr: &Cdr, dimension: Dimension) -> Vec<(Group, Totals)> {
    let group =
        |name: &str| Group { name: name.to_owned(), currency: cdr.currency.clone(), ..Group::default() };
    let is_pstn = cdr.direction == CallDirection::Outbound && cdr.to.number.starts_with('+');
    let name = match dimension {
        Dimension::Total => Some(String::new()),
        Dimension::Tenant => Some(cdr.tenant.0.to_string()),
        Dimension::Trunk => Some(cdr.trunk.clone()).filter(|trunk| !trunk.is_empty()),
        Dimension::Destination => is_pstn.then(|| country(&cdr.to.number).to_owned()),
        Dimension::AccountCode => Some(cdr.account_code.clone()).filter(|code| !code.is_empty()),
    };
    let carrier_currency = cdr.carrier_cost.as_ref().map(|cost| cost.currency.clone()).unwrap_or_default();
    let own = name.map(|name| (Group { carrier_currency, ..group(&name) }, Totals::of(cdr)));
    let failed = cdr.carriers.iter().filter(|one| dimension == Dimension::Trunk && one.trunk != cdr.trunk);
    failed.map(|one| (group(&one.trunk), Totals::of_attempt(Some(one)))).chain(own).collect()
}

const DIMENSIONS: [Dimension; 4] =
    [Dimension::Total, Dimension::Trunk, Dimension::Tenant, Dimension::Destination];

/// The periods that are rolled up, longest first. One tenant's calls of an hour by trunk or destination would take
/// nearly a row each.
pub fn grains(scope: TenantId, dimension: Dimension) -> &'static [u64] {
    match (scope == TenantId::PROVIDER, dimension) {
        (_, Dimension::AccountCode) => &[],
        (true, _) | (false, Dimension::Total) => &[DAY_MS, HOUR_MS],
        (false, Dimension::Trunk | Dimension::Destination) => &[DAY_MS],
        (false, Dimension::Tenant) => &[],
    }
}

impl Dimension {
    /// The table and the dimension in keys.
    pub fn tag(self) -> [u8; 2] {
        match self {
            Dimension::Total => *b"Ra",
            Dimension::Trunk => *b"Rk",
            Dimension::Tenant => *b"Rt",
            Dimension::Destination => *b"Rd",
            Dimension::AccountCode => *b"Rc",
        }
    }
}

/// The scopes whose reports have a CDR. An imported one counts for the provider in the cluster that has carried the
/// call, so that the reports of all clusters add up.
pub fn scopes(cdr: &Cdr) -> impl Iterator<Item = TenantId> + use<> {
    (!cdr.is_imported()).then_some(TenantId::PROVIDER).into_iter().chain([cdr.tenant])
}

/// Adds a CDR to the rollup rows, by key.
pub fn roll_up(cdr: &Cdr, rows: &mut BTreeMap<Vec<u8>, Totals>) {
    for dimension in DIMENSIONS {
        for (group, totals) in contributions(cdr, dimension) {
            let group = encode(&group);
            for scope in scopes(cdr) {
                for grain in grains(scope, dimension) {
                    let period = period_key(dimension.tag(), *grain, scope, cdr.start.0 / grain * grain);
                    rows.entry([&period[..], &group].concat()).or_default().add(&totals);
                }
            }
        }
    }
}
