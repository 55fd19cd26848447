//! Fast detection, the holder's side (decision 0171).
//!
//! A holder sends beats to two observers, and each answer is a promise. In its beats it undertakes, for a range of its
//! renewals, to act only while it has had a promise without a gap since it sent the renewal. After a gap it thus needs
//! a new renewal, and the log refuses either that or the observers' `ExpireLease`.

use tandem_encoding::Record;

use crate::ids::{Incarnation, NodeId};

/// A promise holds this long from the sending of its beat.
pub const PROMISE_MS: u64 = 600;
/// The interval of the beats.
pub const BEAT_MS: u64 = 100;
/// The holder ends its undertaking when an observer has answered no beat that is younger than this.
const ANSWER_MS: u64 = 400;

/// A holder's sign of life, with its undertaking.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Beat {
    #[n(1)]
    pub(super) incarnation: Incarnation,
    #[n(2)]
    pub observers: [NodeId; 2],
    /// The first and the last renewal attempt under the undertaking.
    #[n(3)]
    attempts: Option<[u64; 2]>,
}

impl Beat {
    /// The second observer, if `me` is one and the attempt is under the undertaking.
    pub(super) fn other_observer(&self, me: NodeId, attempt: u64) -> Option<NodeId> {
        self.attempts
            .filter(|[first, last]| (*first..=*last).contains(&attempt) && self.observers.contains(&me))?;
        self.observers.into_iter().find(|observer| *observer != me)
    }
}

/// The renewal that a holder has last applied.
#[derive(Debug, Clone, Copy)]
pub(super) struct Renewal {
    pub(super) attempt: u64,
    pub(super) sent_ms: u64,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Undertaking {
    observers: Option<[NodeId; 2]>,
    attempts: Option<[u64; 2]>,
    /// When the latest beat that each observer has answered was sent.
    answered_ms: [Option<u64>; 2],
    /// The holder has had a promise at every instant from here to `until_ms`.
    since_ms: u64,
    until_ms: u64,
}

impl Undertaking {
    /// The last attempt under the undertaking, unless a later one is applied. That or any attempt in between may be
    /// the log's last.
    pub(super) fn binds_until(&self, applied: u64) -> Option<u64> {
        self.attempts.map(|[_, last]| last).filter(|last| *last >= applied)
    }

    /// The latest time until which the holder may act.
    pub(super) fn limit_ms(&self, renewal: Renewal) -> u64 {
        match self.binds_until(renewal.attempt) {
            None => u64::MAX,
            Some(_) if renewal.sent_ms >= self.since_ms => self.until_ms,
            Some(_) => 0,
        }
    }

    /// Extends the undertaking to the `next` attempt if the `wanted` observers answer in time, and returns whether it
    /// has. The observers change only while it does not bind.
    pub(super) fn extend(
        &mut self,
        now_ms: u64,
        wanted: Option<[NodeId; 2]>,
        renewal: Renewal,
        next: u64,
    ) -> bool {
        if self.binds_until(renewal.attempt).is_none() {
            self.attempts = None;
            if self.observers != wanted {
                *self = Undertaking { observers: wanted, ..Undertaking::default() };
            }
        }
        let is_timely = |sent_ms: &Option<u64>| sent_ms.is_some_and(|sent_ms| now_ms < sent_ms + ANSWER_MS);
        let is_kept = self.observers == wanted
            && self.answered_ms.iter().all(is_timely)
            && renewal.sent_ms >= self.since_ms;
        if is_kept {
            self.attempts = Some([self.attempts.map_or(renewal.attempt, |[first, _]| first), next]);
        }
        is_kept
    }

    pub(super) fn beat(&self, incarnation: Incarnation) -> Option<Beat> {
        Some(Beat { incarnation, observers: self.observers?, attempts: self.attempts })
    }

    /// Returns whether the promise ends a gap. It counts only from now: until the beat arrived, its observer was free.
    pub(super) fn promised(&mut self, now_ms: u64, observer: NodeId, sent_ms: u64) -> bool {
        let mut answers = self.observers.iter().flatten().zip(&mut self.answered_ms);
        let Some((_, answered_ms)) = answers.find(|(one, _)| **one == observer) else { return false };
        *answered_ms = Some(sent_ms).max(*answered_ms);
        let ends_gap = now_ms >= self.until_ms;
        if ends_gap {
            self.since_ms = now_ms;
        }
        self.until_ms = self.until_ms.max(sent_ms + PROMISE_MS);
        ends_gap
    }
}
