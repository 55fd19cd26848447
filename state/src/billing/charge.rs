//! What calls cost, by their attempts.

use tandem_encoding::Record;

use super::Exposure;
use crate::billing::money::{Money, Tariff};
use crate::calls::{Attempt, Call, CallDirection};
use crate::ids::{ClusterTime, TenantId};
use crate::numbers::class::NumberClass;

/// What a call to outside costs, and how long it is paid already.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Charge {
    /// By which price list.
    #[n(1)]
    pub deck: String,
    /// Its row.
    #[n(2)]
    pub prefix: String,
    /// The price, as it was when the call began.
    #[n(3)]
    pub tariff: Tariff,
    /// So many seconds after its answer nothing more is set aside for it: it ends.
    #[n(4)]
    pub paid_s: u32,
    /// What kind of number it leads to.
    #[n(5)]
    pub class: NumberClass,
    /// Since when that version of the price list is in force; 0: it is that of the configuration.
    #[n(6)]
    pub since: ClusterTime,
    /// Other prices for a minute that begin later, in their order.
    #[n(7)]
    pub turns: Vec<Turn>,
    /// So many of its seconds are paid by free minutes. The log sets this.
    #[n(8)]
    pub free_s: u32,
    /// What the tenant's reseller pays for the same talk.
    #[n(9)]
    pub resold: Option<Box<Resold>>,
}

/// The same call one level up.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Resold {
    /// Who pays here.
    #[n(1)]
    pub by: TenantId,
    /// By which price. Until when it is paid, the tenant's charge says.
    #[n(2)]
    pub charge: Charge,
    /// What it has cost, in the CDR.
    #[n(3)]
    pub cost: Option<Money>,
}

/// From then on a minute costs this.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Turn {
    /// When.
    #[n(1)]
    pub at: ClusterTime,
    /// See there.
    #[n(2)]
    pub per_minute: Money,
}

/// In place of a payer's number: the limits of single numbers don't count.
pub const WHOLE_TENANT: &str = "";

/// Nobody rings longer. What is set aside before an answer is enough for a talk that begins within it.
const RINGS_MS: u64 = 600_000;

impl Charge {
    /// What talk of so many seconds costs that begins then. Each second has the price of its own time; free minutes count first, and
    /// who begins with them pays for no connection.
    pub fn price(&self, answer: ClusterTime, seconds: u32) -> Option<Money> {
        if self.free_s > 0 {
            let Some(rest) = seconds.checked_sub(self.free_s).filter(|rest| *rest > 0) else {
                return Some(Money(0));
            };
            return self.behind_free().price(answer.plus_ms(u64::from(self.free_s) * 1_000), rest);
        }
        let paid = self.tariff.increments.paid(seconds);
        let (mut sum, mut counted, mut per_minute) = (0, 0, self.tariff.per_minute);
        for turn in &self.turns {
            let until = turn.at.since_ms(answer).div_ceil(1_000).clamp(counted, paid);
            sum += i128::from(per_minute.0) * i128::from(until - counted);
            (counted, per_minute) = (until, turn.per_minute);
        }
        self.tariff.sum(sum + i128::from(per_minute.0) * i128::from(paid - counted))
    }

    /// The number that is called pays it.
    pub fn is_inbound(&self) -> bool {
        self.class == NumberClass::Inbound
    }

    /// Who else pays, from the tenant's own reseller upwards.
    pub fn levels(&self) -> impl Iterator<Item = &Resold> {
        std::iter::successors(self.resold.as_deref(), |below| below.charge.resold.as_deref())
    }

    fn behind_free(&self) -> Charge {
        let tariff = Tariff { connect: Money(0), minimum: Money(0), ..self.tariff };
        Charge { tariff, free_s: 0, ..self.clone() }
    }

    /// The most that it can cost when nobody has answered yet who was called then.
    fn most(&self, start: ClusterTime, seconds: u32) -> Option<Money> {
        if self.free_s > 0 {
            let rest = seconds.saturating_sub(self.free_s);
            return if rest == 0 { Some(Money(0)) } else { self.behind_free().most(start, rest) };
        }
        let end = start.plus_ms(RINGS_MS + u64::from(seconds) * 1_000);
        let (past, coming): (Vec<&Turn>, Vec<&Turn>) =
            self.turns.iter().filter(|turn| turn.at <= end).partition(|turn| turn.at <= start);
        let now = past.last().map_or(self.tariff.per_minute, |turn| turn.per_minute);
        let per_minute = coming.iter().map(|turn| turn.per_minute).fold(now, Money::max);
        Tariff { per_minute, ..self.tariff }.price(seconds)
    }
}

impl Attempt {
    /// It stands for the whole of a call from outside, at the price of the number that was called.
    pub fn is_inbound_charge(&self) -> bool {
        self.charge.as_ref().is_some_and(Charge::is_inbound)
    }

    /// In a call of this direction it leads to outside.
    pub(crate) fn is_outbound(&self, of: CallDirection) -> bool {
        let is_call_out = of == CallDirection::Outbound || self.by.is_some();
        is_call_out && !self.trunk.is_empty() && self.to.number.starts_with('+')
    }

    /// The seconds of talk that are billed, if it ends then: to the nearest one, and a started answer counts at least 1.
    pub(crate) fn billed_s(&self, end: ClusterTime) -> u32 {
        self.answer.map_or(0, |answer| nearest_second(end.since_ms(answer)).max(1))
    }

    /// What it has cost, if it ends then: never more than was set aside. `None`: it is free of charge, or was not answered.
    pub(crate) fn cost(&self, end: ClusterTime) -> Option<Money> {
        let (charge, answer) = self.charge.as_ref().zip(self.answer)?;
        charge.price(answer, self.billed_s(end).min(charge.paid_s))
    }

    /// What is set aside for it at the level of this charge, which is paid for so long.
    fn set_aside(&self, charge: &Charge, paid_s: u32) -> Money {
        let amount = match (&self.end, self.answer) {
            (Some(_), None) => return Money(0),
            (Some(end), Some(answer)) => charge.price(answer, self.billed_s(end.at).min(paid_s)),
            (None, Some(answer)) => charge.price(answer, paid_s),
            (None, None) => charge.most(self.start, paid_s),
        };
        amount.unwrap_or(Money(i64::MAX))
    }
}

/// Half a second counts upwards.
pub(crate) fn nearest_second(ms: u64) -> u32 {
    u32::try_from(ms.saturating_add(500) / 1000).unwrap_or(u32::MAX)
}

impl Attempt {
    /// Seconds of free minutes that it takes, or has taken.
    pub(crate) fn free_s(&self) -> u32 {
        let free_s = self.charge.as_ref().map_or(0, |charge| charge.free_s);
        match &self.end {
            Some(end) => free_s.min(self.billed_s(end.at)),
            None => free_s,
        }
    }
}

impl Call {
    /// Seconds of free minutes that are set aside for it.
    pub(crate) fn free_s(&self) -> u32 {
        self.attempts.values().fold(0, |sum, attempt| sum.saturating_add(attempt.free_s()))
    }

    /// What is set aside for each attempt, with the number of whoever pays it.
    pub(crate) fn payments(&self) -> impl Iterator<Item = (&str, Exposure)> {
        self.attempts.values().filter_map(|attempt| {
            let charge = attempt.charge.as_ref()?;
            let reserved = attempt.set_aside(charge, charge.paid_s);
            Some((self.payer(attempt), Exposure { calls: attempt.end.is_none().into(), reserved }))
        })
    }

    /// What resellers have set aside for it.
    pub(crate) fn resale(&self) -> impl Iterator<Item = (TenantId, Money)> {
        self.attempts.values().flat_map(|attempt| {
            let levels =
                attempt.charge.iter().flat_map(|charge| charge.levels().map(move |one| (one, charge.paid_s)));
            levels.map(|(level, paid_s)| (level.by, attempt.set_aside(&level.charge, paid_s)))
        })
    }

    /// The number that pays for this attempt, or [`WHOLE_TENANT`].
    pub(crate) fn payer<'a>(&'a self, attempt: &'a Attempt) -> &'a str {
        if attempt.is_inbound_charge() {
            WHOLE_TENANT
        } else {
            &attempt.by.as_ref().unwrap_or(&self.from).number
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 0.60 for a minute, from second 100 on 0.06, and from second 200 on 6.00.
    fn charge(increments: &str) -> Charge {
        let increments = serde_json::from_str(&format!("{increments:?}")).unwrap();
        let tariff = Tariff { per_minute: Money(600_000), increments, ..Tariff::default() };
        let turn = |at: u64, per_minute| Turn { at: ClusterTime(at * 1_000), per_minute: Money(per_minute) };
        Charge {
            deck: "retail".into(),
            prefix: "+4".into(),
            tariff,
            paid_s: 60,
            class: NumberClass::Domestic,
            since: ClusterTime(0),
            turns: vec![turn(100, 60_000), turn(200, 6_000_000)],
            free_s: 0,
            resold: None,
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
            // The second that begins before the turn is dear, though it ends after it.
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
    fn before_the_answer_enough_is_set_aside_for_whatever_comes() {
        let charge = charge("1/1");
        let most = |start: u64| charge.most(ClusterTime(start * 1_000), 60).unwrap().to_string();
        assert_eq!([most(0), most(150), most(900)], ["6.00", "6.00", "6.00"]);
        let quiet = Charge { turns: charge.turns[..1].to_vec(), ..charge.clone() };
        assert_eq!(quiet.most(ClusterTime(0), 60), Some(Money(600_000)));
        assert_eq!(quiet.most(ClusterTime(100_000), 60), Some(Money(60_000)));
    }
}
