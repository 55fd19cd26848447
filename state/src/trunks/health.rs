//! How carriers serve.

use serde::Serialize;
use tandem_encoding::Record;

use crate::calls::{Attempt, Call, LegDirection, LegRecord};
use crate::ids::ClusterTime;

/// How a carrier took an attempt.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Carried {
    /// Its name.
    #[n(1)]
    pub trunk: String,
    /// How long it was until something was heard of the callee: ringing, an answer, a refusal.
    #[n(2)]
    pub rang_ms: Option<u32>,
    /// The SIP status by which it did not take the call; 408: it said nothing.
    #[n(3)]
    pub refused: Option<u16>,
}

impl Carried {
    /// Whether it is known by now if it took the call.
    pub(crate) fn is_decided(&self) -> bool {
        self.rang_ms.is_some() || self.refused.is_some()
    }
}

impl Attempt {
    /// What is known of the carrier that is asked now.
    pub fn carrier(&mut self) -> Option<&mut Carried> {
        if self.trunk.is_empty() {
            return None;
        }
        if self.carriers.last().is_none_or(|last| last.trunk != self.trunk) {
            self.carriers.push(Carried { trunk: self.trunk.clone(), rang_ms: None, refused: None });
        }
        self.carriers.last_mut()
    }
}

impl Call {
    /// Its attempts that lead to outside and are not over.
    pub(crate) fn ways_out(&self) -> impl Iterator<Item = &Attempt> {
        let open = self.attempts.values().filter(|attempt| attempt.end.is_none());
        open.filter(|attempt| attempt.is_outbound(self.direction))
    }

    /// The trunk of each of those.
    pub(crate) fn trunks_out(&self) -> impl Iterator<Item = &str> {
        self.ways_out().map(|attempt| attempt.trunk.as_str())
    }
}

impl LegRecord {
    /// The trunk by which a caller comes from outside.
    pub(crate) fn trunk_in(&self) -> Option<&str> {
        (self.direction == LegDirection::In && !self.trunk.is_empty()).then_some(&self.trunk)
    }
}

/// How a carrier served lately.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Service {
    /// How many calls it took, of those that it was asked for.
    #[n(1)]
    pub taken: Share,
    /// How many were answered.
    #[n(2)]
    pub answered: Share,
    /// How long it was until something was heard of the callee, smoothed.
    #[n(3)]
    pub rang_ms: u32,
    /// Mean opinion score times 100, smoothed; 0: not known.
    #[n(4)]
    pub mos_x100: u16,
    /// The last time that it was put behind the others.
    #[n(5)]
    pub demotion: Option<Demotion>,
    /// Of its answers, how many came late enough to be a person's.
    #[n(6)]
    pub plausible: Share,
}

/// Of the latest cases, which ones were good.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Share {
    /// The latest case is the lowest bit.
    #[n(1)]
    pub good: u32,
    /// How many there are, up to [`Share::MOST`].
    #[n(2)]
    pub count: u32,
}

impl Share {
    /// Older cases are forgotten.
    pub const MOST: u32 = 20;

    pub(crate) fn add(&mut self, is_good: bool) {
        self.good = (self.good << 1 | u32::from(is_good)) & ((1 << Share::MOST) - 1);
        self.count = (self.count + 1).min(Share::MOST);
    }

    /// The share of the good ones; all are good while there are none.
    pub fn percent(&self) -> u32 {
        (self.good.count_ones() * 100).checked_div(self.count).unwrap_or(100)
    }
}

/// A carrier is put behind the others.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Demotion {
    /// Why.
    #[n(1)]
    pub why: Shortcoming,
    /// When it began.
    #[n(2)]
    pub since: ClusterTime,
    /// From then on single calls probe it.
    #[n(3)]
    pub until: ClusterTime,
    /// How many there were before it in a row.
    #[n(4)]
    pub former: u32,
    /// It has passed its probes.
    #[n(5)]
    pub is_over: bool,
    /// A probe is under way, and the next one waits until then.
    #[n(6)]
    pub next_probe: ClusterTime,
}

/// What a carrier lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Shortcoming {
    /// It takes fewer than half of the calls.
    #[n(1)]
    FewTaken,
    /// Fewer are answered than its trunk says.
    #[n(2)]
    FewAnswered,
    /// Callees ring later than its trunk says.
    #[n(3)]
    SlowToRing,
    /// The sound is worse than its trunk says.
    #[n(4)]
    PoorSound,
    /// Most answers come sooner than its trunk says (false answer supervision).
    #[n(5)]
    FalseAnswers,
}

impl Shortcoming {
    /// For people, behind the carrier's name.
    pub fn words(self) -> &'static str {
        match self {
            Shortcoming::FewTaken => "takes few calls",
            Shortcoming::FewAnswered => "has few answers",
            Shortcoming::SlowToRing => "is slow to ring",
            Shortcoming::PoorSound => "sounds bad",
            Shortcoming::FalseAnswers => "answers sooner than people do",
        }
    }
}
