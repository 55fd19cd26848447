//! Compares a carrier's calls with Tandem's: the calls that differ, and the sums of each destination.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::ops::Range;

use tandem_state::billing::money::Money;
use tandem_state::{CallId, ClusterTime, country};

use super::{BilledCall, CallKey, Number, matching};

/// An answered call on the trunk, by Tandem's CDRs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OwnCall {
    pub call: CallId,
    pub attempt: u32,
    pub to: Number,
    pub start: ClusterTime,
    pub answer: ClusterTime,
    pub talk_s: u32,
    /// The talk time, rounded up to the carrier's increments.
    pub charged_s: u32,
    /// `None` if the trunk's rate deck had no price.
    pub cost: Option<Money>,
    pub call_id: Option<CallKey>,
}

/// The thresholds for a difference.
#[derive(Debug, Clone)]
pub struct Rules {
    /// The time that the bill covers. An own call outside it is not missing.
    pub period: Range<ClusterTime>,
    pub tolerance_s: u32,
    pub has_prices: bool,
}

/// The meaning of a file's seconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Basis {
    Talk,
    Charged,
}

impl Basis {
    pub fn seconds(self, call: &OwnCall) -> u32 {
        match self {
            Basis::Talk => call.talk_s,
            Basis::Charged => call.charged_s,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    OnlyCarrier,
    OnlyTandem,
    /// The price may differ too.
    Seconds,
    Price,
}

/// One call on which the two sides disagree.
#[derive(Debug, Clone, Copy)]
pub struct Difference<'a> {
    pub kind: Kind,
    pub billed: Option<&'a BilledCall>,
    pub own: Option<&'a OwnCall>,
    /// The carrier's extra charge. `None` if a side has the call, but no price.
    pub excess: Option<Money>,
}

/// Sums over calls. Amounts are in millionths.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Sums {
    pub carrier_calls: u64,
    pub own_calls: u64,
    pub only_carrier: u64,
    pub only_own: u64,
    pub seconds_differ: u64,
    pub price_differs: u64,
    /// Own calls without a cost.
    pub uncosted: u64,
    pub carrier_s: u64,
    pub own_s: u64,
    pub carrier_price: i64,
    pub own_cost: i64,
    /// The carrier's extra charge, without the uncosted calls.
    pub excess: i64,
}

impl Sums {
    fn add(&mut self, kind: Option<Kind>, (billed, own): Sides<'_>, excess: Option<Money>, basis: Basis) {
        if let Some(billed) = billed {
            self.carrier_calls += 1;
            self.carrier_s += u64::from(billed.seconds);
            self.carrier_price = self.carrier_price.saturating_add(billed.price.unwrap_or_default().0);
        }
        if let Some(own) = own {
            self.own_calls += 1;
            self.own_s += u64::from(basis.seconds(own));
            self.own_cost = self.own_cost.saturating_add(own.cost.unwrap_or_default().0);
            self.uncosted += u64::from(own.cost.is_none());
        }
        self.excess = self.excess.saturating_add(excess.unwrap_or_default().0);
        match kind {
            Some(Kind::OnlyCarrier) => self.only_carrier += 1,
            Some(Kind::OnlyTandem) => self.only_own += 1,
            Some(Kind::Seconds) => self.seconds_differ += 1,
            Some(Kind::Price) => self.price_differs += 1,
            None => {}
        }
    }
}

type Sides<'a> = (Option<&'a BilledCall>, Option<&'a OwnCall>);

#[derive(Debug)]
pub struct Comparison<'a> {
    pub basis: Basis,
    pub total: Sums,
    /// By country prefix. Short codes have an empty one.
    pub destinations: BTreeMap<String, Sums>,
    /// The largest amount first.
    pub differences: Vec<Difference<'a>>,
}

/// Sorts both lists, and compares them.
pub fn compare<'a>(billed: &'a mut [BilledCall], own: &'a mut [OwnCall], rules: &Rules) -> Comparison<'a> {
    billed.sort_unstable_by_key(|call| (call.to, call.time, call.line));
    own.sort_unstable_by_key(|call| (call.to, call.start, call.call, call.attempt));
    let (billed, own) = (&*billed, &*own);
    let partners = matching::pair(billed, own);
    let mut is_paired = vec![false; own.len()];
    for at in partners.iter().flatten() {
        if let Some(flag) = is_paired.get_mut(*at) {
            *flag = true;
        }
    }
    let of_carrier =
        || billed.iter().zip(&partners).map(move |(call, at)| (Some(call), at.and_then(|at| own.get(at))));
    let missing = own
        .iter()
        .zip(is_paired)
        .filter(|(call, is_paired)| !is_paired && rules.period.contains(&call.start));
    let judge = Judge { rules, basis: basis_of(of_carrier()), price_unit: price_unit(billed) };
    let (basis, total) = (judge.basis, Sums::default());
    let mut result = Comparison { basis, total, destinations: BTreeMap::new(), differences: Vec::new() };
    let mut number = String::new();
    for sides in of_carrier().chain(missing.map(|(call, _)| (None, Some(call)))) {
        let (kind, excess) = (judge.kind(sides), judge.excess(sides));
        result.total.add(kind, sides, excess, basis);
        let name = destination(sides, &mut number);
        match result.destinations.get_mut(name) {
            Some(sums) => sums.add(kind, sides, excess, basis),
            None => result.destinations.entry(name.to_owned()).or_default().add(kind, sides, excess, basis),
        }
        result.differences.extend(kind.map(|kind| Difference {
            kind,
            billed: sides.0,
            own: sides.1,
            excess,
        }));
    }
    result.differences.sort_unstable_by_key(|one| {
        let size = one.excess.unwrap_or_default().0.unsigned_abs();
        (
            Reverse(size),
            one.billed.map(|call| call.line),
            one.own.map(|call| (call.start, call.call, call.attempt)),
        )
    });
    result
}

/// The country prefix of a call's number, which is written into `buffer`.
fn destination<'a>((billed, own): Sides<'_>, buffer: &'a mut String) -> &'a str {
    buffer.clear();
    let number = own.map(|call| call.to).or(billed.map(|call| call.to));
    let is_written = number.is_some_and(|number| write!(buffer, "{number}").is_ok());
    if is_written && buffer.starts_with('+') { country(buffer) } else { "" }
}

/// The basis with which more of the file's seconds agree.
fn basis_of<'a>(calls: impl Iterator<Item = Sides<'a>>) -> Basis {
    let (mut talk, mut charged) = (0_u64, 0_u64);
    for (billed, own) in calls.filter_map(|(billed, own)| billed.zip(own)) {
        talk += u64::from(billed.seconds == own.talk_s);
        charged += u64::from(billed.seconds == own.charged_s);
    }
    if charged > talk { Basis::Charged } else { Basis::Talk }
}

/// The unit to which the carrier rounds its prices, in millionths: at most a cent.
fn price_unit(billed: &[BilledCall]) -> u64 {
    let divides = |unit: &u64| {
        billed.iter().filter_map(|call| call.price).all(|price| price.0.unsigned_abs().is_multiple_of(*unit))
    };
    [10_000, 1_000, 100, 10].into_iter().find(divides).unwrap_or(1)
}

struct Judge<'a> {
    rules: &'a Rules,
    basis: Basis,
    price_unit: u64,
}

impl Judge<'_> {
    fn excess(&self, (billed, own): Sides<'_>) -> Option<Money> {
        let cost = own.map_or(Some(Money(0)), |call| call.cost).filter(|_| self.rules.has_prices)?;
        Some(billed.map_or(Some(Money(0)), |call| call.price)?.minus(cost))
    }

    fn kind(&self, sides: Sides<'_>) -> Option<Kind> {
        let (billed, own) = match sides {
            (Some(billed), Some(own)) => (billed, own),
            (Some(_), None) => return Some(Kind::OnlyCarrier),
            (None, _) => return Some(Kind::OnlyTandem),
        };
        let off_s = billed.seconds.abs_diff(self.basis.seconds(own));
        if off_s > self.rules.tolerance_s {
            return Some(Kind::Seconds);
        }
        // The seconds that are tolerated have a price too.
        let per_second = own.cost?.0.unsigned_abs().div_ceil(u64::from(own.charged_s.max(1)));
        let allowed = per_second.saturating_mul(u64::from(off_s)).saturating_add(self.price_unit);
        (self.excess(sides)?.0.unsigned_abs() >= allowed).then_some(Kind::Price)
    }
}
