//! A call's credit: which attempts still need a reservation, and until when the call is paid.

use tandem_state::{Cause, ClusterTime, LegId, RESERVATION_S, Refusal, Reply};

use crate::call::Output;
use crate::machine::Now;

/// The next interval is requested this long before the paid time ends.
const LEAD_MS: u64 = 10_000;
/// After a refusal there is one last request at this time, because other calls may have released credit.
const LAST_LEAD_MS: u64 = 2_000;

/// The outcome of a proposal; `None` if it is unknown.
pub(super) type Outcome = Option<Result<Reply, Refusal>>;

#[derive(Debug, Clone, Default)]
pub(in crate::call) struct Credit {
    /// The numbers of the attempts that have no reservation yet.
    unreserved: Vec<u32>,
    /// The unreserved attempts that are in the pending proposal.
    requested: Vec<u32>,
    /// INVITEs that wait for their reservation.
    held: Vec<(LegId, Output)>,
    /// The unreserved attempts that the next proposal leaves out.
    postponed: Vec<u32>,
    paid: Option<PaidTime>,
    /// Why the last extension was refused.
    exhausted: Option<Cause>,
}

/// The paid time of an answered call.
#[derive(Debug, Clone, Copy)]
struct PaidTime {
    /// On the monotonic clock.
    until_ms: u64,
    /// The seconds to request next; 0 once no credit is left.
    interval_s: u32,
    /// How long before `until_ms` the request is made.
    lead_ms: u64,
    is_requested: bool,
}

/// The action that the call must take when the credit timer fires.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum CreditAction {
    /// Propose to reserve this many more seconds.
    Extend(u32),
    /// End the call. `late_ms` is the time since the paid time ended, which matters if the node was stalled.
    HangUp { cause: Cause, late_ms: u64 },
}

impl Credit {
    /// Notes that an attempt needs a reservation before its INVITE is sent.
    pub(in crate::call) fn require(&mut self, attempt: u32) {
        if !self.is_unreserved(attempt) {
            self.unreserved.push(attempt);
        }
    }

    pub(super) fn is_unreserved(&self, attempt: u32) -> bool {
        self.unreserved.contains(&attempt)
    }

    pub(super) fn is_requested(&self, attempt: u32) -> bool {
        self.requested.contains(&attempt)
    }

    /// Whether an attempt needs a reservation and no proposal is pending.
    pub(super) fn can_request(&self) -> bool {
        self.requested.is_empty() && !self.unreserved.is_empty()
    }

    /// Notes that the next proposal asks for all missing reservations.
    pub(super) fn request_all(&mut self) {
        self.requested.clone_from(&self.unreserved);
        self.requested.retain(|number| !self.postponed.contains(number));
    }

    /// Leaves an attempt out until the others are settled. False if no other is requested.
    pub(super) fn postpone(&mut self, attempt: u32) -> bool {
        self.requested.iter().any(|other| *other != attempt).then(|| self.postponed.push(attempt)).is_some()
    }

    /// Forgets the pending proposal, so that a changed one can follow.
    pub(super) fn withdraw_request(&mut self) {
        self.requested.clear();
    }

    /// Ends the pending proposal. If credit was short, only its last attempt fails: the others are requested again.
    pub(super) fn settle(&mut self, outcome: &Outcome) {
        let mut settled = std::mem::take(&mut self.requested);
        self.postponed.clear();
        if lacks_credit(outcome.as_ref()) {
            settled = settled.pop().into_iter().collect();
        }
        self.unreserved.retain(|number| !settled.contains(number));
    }

    /// Keeps a leg's INVITE until its reservation is decided.
    pub(super) fn hold(&mut self, leg: LegId, invite: Output) {
        self.held.push((leg, invite));
    }

    pub(super) fn holds_any(&self) -> bool {
        !self.held.is_empty()
    }

    /// Takes the held INVITEs of the legs that `is_wanted` selects.
    pub(super) fn release(&mut self, is_wanted: impl Fn(LegId) -> bool) -> Vec<(LegId, Output)> {
        self.held.extract_if(.., |(leg, _)| is_wanted(*leg)).collect()
    }

    /// Drops a leg's held INVITE. True if there was one: the leg then needs no CANCEL.
    pub(in crate::call) fn discard(&mut self, leg: LegId) -> bool {
        !self.release(|held| held == leg).is_empty()
    }

    /// Sets the end of the paid time; `None` if no charged attempt is answered.
    pub(super) fn set_paid_until(&mut self, now: Now, end: Option<ClusterTime>) {
        let Some(end) = end else { return self.paid = None };
        let until_ms = now.steady_ms.saturating_add(end.since_ms(now.cluster));
        let first = PaidTime { until_ms, interval_s: RESERVATION_S, lead_ms: LEAD_MS, is_requested: false };
        self.paid.get_or_insert(first).until_ms = until_ms;
    }

    pub(in crate::call) fn poll_timeout(&self) -> Option<u64> {
        let PaidTime { until_ms, interval_s, lead_ms, is_requested } = self.paid?;
        let lead_ms = if is_requested || interval_s == 0 { 0 } else { lead_ms };
        Some(until_ms.saturating_sub(lead_ms))
    }

    pub(super) fn handle_timeout(&mut self, now: Now) -> Option<CreditAction> {
        let is_due = self.poll_timeout()? <= now.steady_ms;
        let paid = self.paid.as_mut()?;
        if let Some(late_ms) = now.steady_ms.checked_sub(paid.until_ms) {
            return Some(CreditAction::HangUp { cause: self.exhausted.unwrap_or(Cause::NodeLost), late_ms });
        }
        if !is_due || paid.is_requested {
            return None;
        }
        paid.is_requested = true;
        Some(CreditAction::Extend(paid.interval_s))
    }

    /// Handles the outcome of [`CreditAction::Extend`], and returns the seconds that were granted.
    pub(super) fn on_extended(&mut self, outcome: Outcome) -> Option<u32> {
        let paid = self.paid.as_mut()?;
        paid.is_requested = false;
        let cause = match outcome? {
            Ok(_) => {
                paid.lead_ms = LEAD_MS;
                return Some(paid.interval_s);
            }
            Err(Refusal::ExtensionBlocked(_)) => Cause::ExtensionBlocked,
            Err(Refusal::SpendLimit(_)) => Cause::SpendLimit,
            Err(_) => Cause::NoCredit,
        };
        match cause {
            Cause::ExtensionBlocked => paid.interval_s = 0,
            _ => paid.halve(),
        }
        self.exhausted = Some(cause);
        None
    }
}

impl PaidTime {
    /// Halves the next request. After the smallest one, a whole interval is requested once more at the last moment.
    fn halve(&mut self) {
        self.interval_s /= 2;
        if self.interval_s == 0 && self.lead_ms == LEAD_MS {
            (self.interval_s, self.lead_ms) = (RESERVATION_S, LAST_LEAD_MS);
        }
    }
}

pub(super) fn lacks_credit(outcome: Option<&Result<Reply, Refusal>>) -> bool {
    matches!(outcome, Some(Err(Refusal::NoCredit | Refusal::SpendLimit(_))))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::now;

    fn paid_for_a_minute() -> Credit {
        let mut credit = Credit::default();
        credit.set_paid_until(now(0), Some(ClusterTime(60_000)));
        credit
    }

    #[test]
    fn the_next_interval_is_requested_once_before_the_paid_time_ends() {
        let mut credit = paid_for_a_minute();
        assert_eq!(credit.handle_timeout(now(49_999)), None);
        assert_eq!(credit.handle_timeout(now(50_000)), Some(CreditAction::Extend(RESERVATION_S)));
        assert_eq!(credit.handle_timeout(now(50_001)), None);
        assert_eq!(credit.on_extended(Some(Ok(Reply::Done))), Some(RESERVATION_S));
    }

    #[test]
    fn a_refused_interval_is_halved_and_the_call_ends_with_the_cause_of_the_refusal() {
        let mut credit = paid_for_a_minute();
        credit.handle_timeout(now(50_000));
        assert_eq!(credit.on_extended(Some(Err(Refusal::SpendLimit("daily".into())))), None);
        assert_eq!(credit.handle_timeout(now(50_010)), Some(CreditAction::Extend(RESERVATION_S / 2)));
        let end = CreditAction::HangUp { cause: Cause::SpendLimit, late_ms: 500 };
        assert_eq!(credit.handle_timeout(now(60_500)), Some(end));
    }

    #[test]
    fn short_credit_fails_only_the_last_attempt() {
        let mut credit = Credit::default();
        credit.require(1);
        credit.require(2);
        credit.request_all();
        credit.settle(&Some(Err(Refusal::NoCredit)));
        assert_eq!([1, 2].map(|attempt| credit.is_unreserved(attempt)), [true, false]);
        assert!(credit.can_request());
    }
}
