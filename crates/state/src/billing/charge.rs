//! Rating: the cost of each attempt, and the credit to reserve for it, with peak and off-peak prices, free minutes and
//! resellers.

use std::collections::BTreeMap;

use tandem_encoding::Record;

use super::{BundleUse, Exposure};
use crate::billing::money::{Money, Tariff};
use crate::billing::origin::Jurisdiction;
use crate::calls::{Attempt, Call, CallDirection};
use crate::ids::{ClusterTime, TenantId};
use crate::numbers::class::NumberClass;

/// The tariff of a charged attempt, and the second up to which it is paid.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Charge {
    /// The name of the rate deck.
    #[n(1)]
    pub deck: String,
    /// The prefix of the matching rate.
    #[n(2)]
    pub prefix: String,
    /// The tariff at the start of the call.
    #[n(3)]
    pub tariff: Tariff,
    /// Credit is reserved for this many seconds after the answer. The call ends then, unless the reservation is
    /// extended.
    #[n(4)]
    pub paid_s: u32,
    /// The class of the called number.
    #[n(5)]
    pub class: NumberClass,
    /// When the imported version of the rate deck took effect; 0 for rates from the configuration.
    #[n(6)]
    #[calendar_date]
    pub since: ClusterTime,
    /// Later changes of the per-minute price, in chronological order.
    #[n(7)]
    pub price_steps: Vec<PriceStep>,
    /// The seconds that free minutes cover. Set by `apply`.
    #[n(8)]
    pub free_s: u32,
    /// The reseller's charge for the same attempt.
    #[n(9)]
    pub reseller_charge: Option<Box<ResellerCharge>>,
    /// Set for a call between two US states, or within one. It applies to the reseller's charge too.
    #[n(10, since = 6)]
    pub jurisdiction: Option<Jurisdiction>,
    #[n(11, since = 7)]
    pub bundles: BundleUse,
}

/// The charge for the same attempt one level up, to a reseller.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ResellerCharge {
    /// The reseller.
    #[n(1)]
    pub reseller: TenantId,
    /// The reseller's tariff. The paid duration is the `paid_s` of the tenant's charge.
    #[n(2)]
    pub charge: Charge,
    /// The final cost; set in the CDR.
    #[n(3)]
    pub cost: Option<Money>,
}

/// A change of the per-minute price, such as from peak to off-peak.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct PriceStep {
    #[n(1)]
    pub at: ClusterTime,
    /// The price from `at` on.
    #[n(2)]
    pub per_minute: Money,
}

/// Stands in for a payer's number when per-number limits do not apply.
pub const WHOLE_TENANT: &str = "";

/// An upper bound for the ring time. The reservation before the answer covers a call that is answered within it.
const RING_MS_MAX: u64 = 600_000;

impl Charge {
    /// The cost of `seconds` of talk time from `answer` on. Each second has the price of its own time. Free minutes are
    /// used first, and a call that starts with them has no connection fee.
    pub fn price(&self, answer: ClusterTime, seconds: u32) -> Option<Money> {
        if self.free_s > 0 {
            let Some(rest) = seconds.checked_sub(self.free_s).filter(|rest| *rest > 0) else {
                return Some(Money(0));
            };
            return self.after_free_minutes().price(answer.plus_ms(u64::from(self.free_s) * 1_000), rest);
        }
        let paid = self.tariff.increments.round_up(seconds);
        let (mut sum, mut counted, mut per_minute) = (0, 0, self.tariff.per_minute);
        for turn in &self.price_steps {
            let until = turn.at.since_ms(answer).div_ceil(1_000).clamp(counted, paid);
            sum += i128::from(per_minute.0) * i128::from(until - counted);
            (counted, per_minute) = (until, turn.per_minute);
        }
        self.tariff.price_from_sum(sum + i128::from(per_minute.0) * i128::from(paid - counted))
    }

    /// Whether the called DID pays, as a toll-free number does.
    pub fn is_inbound(&self) -> bool {
        self.class == NumberClass::Inbound
    }

    /// Whether nobody dialled what is charged, so that call barring and the limits of one number do not apply.
    pub(crate) fn is_tenant_wide(&self) -> bool {
        matches!(self.class, NumberClass::Inbound | NumberClass::Stream)
    }

    /// The resellers' charges, from the tenant's own reseller upwards.
    pub fn reseller_charges(&self) -> impl Iterator<Item = &ResellerCharge> {
        std::iter::successors(self.reseller_charge.as_deref(), |below| {
            below.charge.reseller_charge.as_deref()
        })
    }

    /// Only `apply` gives out free seconds, so a reported charge gets those of the stored one.
    pub(crate) fn keep_free_time_of(&mut self, stored: Option<&Charge>) {
        self.free_s = stored.map_or(0, |one| one.free_s);
        self.bundles.keep_parts_of(stored.map(|one| &one.bundles));
    }

    fn after_free_minutes(&self) -> Charge {
        let tariff = Tariff { connect: Money(0), minimum: Money(0), ..self.tariff };
        Charge { tariff, free_s: 0, ..self.clone() }
    }

    /// The highest possible cost of an unanswered attempt that began at `start`, whenever it is answered.
    fn max_cost(&self, start: ClusterTime, seconds: u32) -> Option<Money> {
        if self.free_s > 0 {
            let rest = seconds.saturating_sub(self.free_s);
            return if rest == 0 { Some(Money(0)) } else { self.after_free_minutes().max_cost(start, rest) };
        }
        let end = start.plus_ms(RING_MS_MAX + u64::from(seconds) * 1_000);
        let (past, coming): (Vec<&PriceStep>, Vec<&PriceStep>) =
            self.price_steps.iter().filter(|turn| turn.at <= end).partition(|turn| turn.at <= start);
        let now = past.last().map_or(self.tariff.per_minute, |turn| turn.per_minute);
        let per_minute = coming.iter().map(|turn| turn.per_minute).fold(now, Money::max);
        Tariff { per_minute, ..self.tariff }.price(seconds)
    }
}

impl Attempt {
    /// Whether this attempt represents a whole inbound call, rated by the called DID.
    pub fn is_inbound_charge(&self) -> bool {
        self.charge.as_ref().is_some_and(Charge::is_inbound)
    }

    /// Whether this attempt goes to the PSTN, in a call of the given direction.
    pub(crate) fn is_outbound(&self, of: CallDirection) -> bool {
        let is_outbound_call = of == CallDirection::Outbound || self.by.is_some();
        is_outbound_call && !self.trunk.is_empty() && self.to.number.starts_with('+')
    }

    /// The billed seconds if the attempt ends at `end`: rounded to the nearest second, and at least 1 once answered.
    pub(crate) fn billed_s(&self, end: ClusterTime) -> u32 {
        self.answer.map_or(0, |answer| nearest_second(end.since_ms(answer)).max(1))
    }

    /// The cost if the attempt ends at `end`, never more than was reserved. `None` if it is free or unanswered.
    pub(crate) fn cost(&self, end: ClusterTime) -> Option<Money> {
        let (charge, answer) = self.charge.as_ref().zip(self.answer)?;
        charge.price(answer, self.billed_s(end).min(charge.paid_s))
    }

    /// The credit reserved for this attempt under `charge`, the tenant's or a reseller's, when it is paid up to
    /// `paid_s`.
    fn reserved_credit(&self, charge: &Charge, paid_s: u32) -> Money {
        let amount = match (&self.end, self.answer) {
            (Some(_), None) => return Money(0),
            (Some(end), Some(answer)) => charge.price(answer, self.billed_s(end.at).min(paid_s)),
            (None, Some(answer)) => charge.price(answer, paid_s),
            (None, None) => charge.max_cost(self.start, paid_s),
        };
        amount.unwrap_or(Money(i64::MAX))
    }
}

/// Rounds half a second up.
pub(crate) fn nearest_second(ms: u64) -> u32 {
    u32::try_from(ms.saturating_add(500) / 1000).unwrap_or(u32::MAX)
}

impl Attempt {
    /// The free seconds that this attempt has reserved or, once it has ended, used.
    pub(crate) fn free_s(&self) -> u32 {
        let free_s = self.charge.as_ref().map_or(0, |charge| charge.free_s);
        match &self.end {
            Some(end) => free_s.min(self.billed_s(end.at)),
            None => free_s,
        }
    }
}

impl Call {
    /// The free seconds reserved for this call.
    pub(crate) fn free_s(&self) -> u32 {
        self.attempts.values().fold(0, |sum, attempt| sum.saturating_add(attempt.free_s()))
    }

    /// The bundles' parts of those seconds.
    pub(crate) fn bundled_s(&self) -> impl Iterator<Item = (&str, u32)> {
        self.attempts
            .values()
            .flat_map(|one| one.charge.iter().flat_map(|charge| charge.bundles.within(one.free_s())))
    }

    /// Raises the paid seconds of these attempts.
    pub(crate) fn extend_paid_time(&mut self, paid_s: &BTreeMap<u32, u32>) {
        for (number, paid_s) in paid_s {
            let charge = self.attempts.get_mut(number).and_then(|attempt| attempt.charge.as_mut());
            charge.into_iter().for_each(|charge| charge.paid_s = charge.paid_s.max(*paid_s));
        }
    }

    /// Lowers the paid seconds to those that `former` has reserved. Returns whether any were higher.
    pub(crate) fn limit_paid_time(&mut self, former: &Call) -> bool {
        let mut was_higher = false;
        for attempt in self.attempts.values_mut() {
            let reserved = former.attempts.get(&attempt.number).and_then(|known| known.charge.as_ref());
            let Some((charge, reserved)) = attempt.charge.as_mut().zip(reserved) else { continue };
            was_higher |= charge.paid_s > reserved.paid_s;
            charge.paid_s = reserved.paid_s;
            charge.keep_free_time_of(Some(reserved));
        }
        was_higher
    }

    /// Each charged attempt's reservation, with its paying number.
    pub(crate) fn reservations(&self) -> impl Iterator<Item = (&str, Exposure)> {
        self.attempts.values().filter_map(|attempt| {
            let charge = attempt.charge.as_ref()?;
            let reserved = attempt.reserved_credit(charge, charge.paid_s);
            Some((self.payer(attempt), Exposure { calls: attempt.end.is_none().into(), reserved }))
        })
    }

    /// The credit that resellers have reserved for this call.
    pub(crate) fn reseller_reservations(&self) -> impl Iterator<Item = (TenantId, Money)> {
        self.attempts.values().flat_map(|attempt| {
            let levels = attempt
                .charge
                .iter()
                .flat_map(|charge| charge.reseller_charges().map(move |one| (one, charge.paid_s)));
            levels.map(|(level, paid_s)| (level.reseller, attempt.reserved_credit(&level.charge, paid_s)))
        })
    }

    /// The number that pays for this attempt, or [`WHOLE_TENANT`].
    pub(crate) fn payer<'a>(&'a self, attempt: &'a Attempt) -> &'a str {
        if attempt.charge.as_ref().is_some_and(Charge::is_tenant_wide) {
            WHOLE_TENANT
        } else {
            &attempt.by.as_ref().unwrap_or(&self.from).number
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 0.60 per minute, 0.06 from second 100, and 6.00 from second 200.
    fn charge(increments: &str) -> Charge {
        let increments = serde_json::from_str(&format!("{increments:?}")).unwrap();
        let tariff = Tariff { per_minute: Money(600_000), increments, ..Tariff::default() };
        let turn =
            |at: u64, per_minute| PriceStep { at: ClusterTime(at * 1_000), per_minute: Money(per_minute) };
        Charge {
            deck: "retail".into(),
            prefix: "+4".into(),
            tariff,
            paid_s: 60,
            class: NumberClass::Domestic,
            since: ClusterTime(0),
            price_steps: vec![turn(100, 60_000), turn(200, 6_000_000)],
            free_s: 0,
            reseller_charge: None,
            jurisdiction: None,
            bundles: Default::default(),
        }
    }

    #[test]
    fn each_second_has_the_price_of_its_own_time() {
        let price = |increments, answer_ms, seconds| {
            charge(increments).price(ClusterTime(answer_ms), seconds).unwrap().to_string()
        };
        for (answer_ms, seconds, costs) in [
            (0, 100, "1.00"),
            (0, 101, "1.001"),
            (90_000, 20, "0.11"),
            // A second that starts before the price change has the old price, although it ends after it.
            (99_500, 2, "0.011"),
            (150_000, 10, "0.01"),
            (190_000, 20, "1.01"),
            (500_000, 1, "0.10"),
        ] {
            assert_eq!(price("1/1", answer_ms, seconds), costs, "{seconds} s from {answer_ms}");
        }
        assert_eq!(price("60/60", 90_000, 1), "0.15");
    }

    #[test]
    fn the_reservation_before_answer_covers_any_answer_time() {
        let charge = charge("1/1");
        let most = |start: u64| charge.max_cost(ClusterTime(start * 1_000), 60).unwrap().to_string();
        assert_eq!([most(0), most(150), most(900)], ["6.00", "6.00", "6.00"]);
        let quiet = Charge { price_steps: charge.price_steps[..1].to_vec(), ..charge.clone() };
        assert_eq!(quiet.max_cost(ClusterTime(0), 60), Some(Money(600_000)));
        assert_eq!(quiet.max_cost(ClusterTime(100_000), 60), Some(Money(60_000)));
    }
}
