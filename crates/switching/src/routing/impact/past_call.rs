//! Reads from CDRs what callers have done, and gives each call its time in the weeks after a change.

use std::collections::{BTreeMap, BTreeSet};

use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan};
use tandem_state::calls::DecisionKind;
use tandem_state::{CallDirection, CallId, Cause, Cdr, ClusterTime, InteractionId, State, TenantId};

use crate::routing::explain::ANONYMOUS;

/// Whole weeks, so that a call keeps its weekday.
const WINDOW_DAYS: u64 = 28;
/// The length of the past that is replayed, and of the future that it stands for.
pub const WINDOW_MS: u64 = WINDOW_DAYS * 24 * 3_600_000;

/// A call as its caller has made it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PastCall {
    pub tenant: TenantId,
    pub interaction: InteractionId,
    pub direction: CallDirection,
    pub start: ClusterTime,
    pub from: String,
    pub dialled: String,
    pub(super) end: ClusterTime,
    /// The talk time. Zero for an unanswered call.
    pub(super) seconds: u32,
    /// The caller's choices in menus.
    pub(super) keys: String,
    /// The caller has dialled an extension or several digits in a menu, which the replay cannot repeat.
    pub(super) has_unknown_choice: bool,
    /// How often the call has rung until the ring time was over.
    pub(super) rings_out: usize,
    pub(super) account_code: String,
    /// The trunk that has brought an inbound call.
    pub(super) trunk: String,
    pub(super) forwards: Vec<Forward>,
}

/// A forward or a transfer to the PSTN, which is a call of its own at the carrier.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Forward {
    pub(super) by: String,
    pub(super) to: String,
    pub(super) seconds: u32,
}

/// The parts of a call that its CDRs have given so far. They come in any order.
#[derive(Default)]
struct Parts {
    call: Option<PastCall>,
    answer: Option<ClusterTime>,
    end: ClusterTime,
    trunk: String,
    forwards: Vec<Forward>,
    /// The seconds in which attempts have rung out. Those of a group end together.
    rung_out: BTreeSet<u64>,
}

impl Parts {
    fn add(&mut self, cdr: Cdr) {
        let is_first = cdr.summary.is_some() || cdr.attempt == 1;
        let direction = cdr.summary.as_ref().map_or(cdr.direction, |summary| summary.direction);
        self.answer = self.answer.into_iter().chain(cdr.answer).min();
        self.end = self.end.max(cdr.end);
        self.rung_out.extend((cdr.cause == Cause::NoAnswer).then_some(cdr.end.0 / 1_000));
        if is_first {
            self.call = Some(PastCall::of(&cdr, direction));
        }
        // After an attended transfer, such an attempt stands for the consultation, which is a call of its own.
        let is_link = cdr.answer.is_some() && cdr.trunk.is_empty() && cdr.cost.is_none();
        let is_forward =
            !(is_first && direction == CallDirection::Outbound) && cdr.to.number.starts_with('+');
        match cdr.direction {
            CallDirection::Inbound if !cdr.trunk.is_empty() => self.trunk = cdr.trunk,
            CallDirection::Outbound if is_forward && !is_link => {
                self.forwards.push(Forward { by: cdr.from.number, to: cdr.to.number, seconds: cdr.billed_s });
            }
            _ => {}
        }
    }

    fn into_call(self) -> Option<PastCall> {
        let Parts { call, answer, end, trunk, forwards, rung_out } = self;
        let call = call?;
        // An inbound call is charged through all its menus and transfers.
        let whole = answer.map_or(0, |answer| (end.since_ms(answer).saturating_add(500) / 1_000).max(1));
        let is_inbound = call.direction == CallDirection::Inbound;
        let seconds = if is_inbound { u32::try_from(whole).unwrap_or(u32::MAX) } else { call.seconds };
        Some(PastCall { end, seconds, trunk, forwards, rings_out: rung_out.len(), ..call })
    }
}

impl PastCall {
    fn of(first: &Cdr, direction: CallDirection) -> PastCall {
        let summary = first.summary.as_deref();
        let from = &summary.and_then(|summary| summary.from.as_ref()).unwrap_or(&first.from).number;
        let timeline = summary.map(|summary| &summary.timeline);
        let called = timeline.map(|timeline| timeline.dialled()).filter(|number| !number.is_empty());
        let called = called.unwrap_or(&first.to.number);
        let decisions =
            || timeline.into_iter().flat_map(|timeline| timeline.entries()).map(|one| &one.decision);
        let has_unknown_choice = decisions().any(|one| match one.kind {
            DecisionKind::Menu => one.result.is_empty(),
            kind => matches!(kind, DecisionKind::DirectDial | DecisionKind::Directory),
        });
        let keys = decisions().filter_map(|one| match one.kind {
            DecisionKind::Menu if one.result.len() == 1 => Some(one.result.as_str()),
            _ => None,
        });
        PastCall {
            tenant: first.tenant,
            interaction: first.interaction,
            direction,
            start: summary.map_or(first.start, |summary| summary.start),
            from: if from.is_empty() { ANONYMOUS.to_owned() } else { from.clone() },
            dialled: timeline.map_or_else(|| called.to_owned(), |timeline| timeline.digits_for(called)),
            end: first.end,
            seconds: first.billed_s,
            keys: keys.collect(),
            has_unknown_choice,
            rings_out: 0,
            account_code: first.account_code.clone(),
            trunk: String::new(),
            forwards: Vec::new(),
        }
    }

    /// The call's time in the window that begins at `from`, with the same weekday and local time.
    fn start_from(&self, view: &State, from: ClusterTime) -> ClusterTime {
        let windows = from.since_ms(self.start).div_ceil(WINDOW_MS);
        let zone = view.tenant(self.tenant).and_then(|config| TimeZone::get(&config.timezone).ok());
        let shifted = || {
            let start = Timestamp::from_millisecond(i64::try_from(self.start.0).ok()?).ok()?;
            let days = i32::try_from(windows * WINDOW_DAYS).ok()?.days();
            let later = start.to_zoned(zone.unwrap_or(TimeZone::UTC)).checked_add(days).ok()?;
            u64::try_from(later.timestamp().as_millisecond()).ok().map(ClusterTime)
        };
        shifted().unwrap_or(from).max(from)
    }
}

/// The calls of present tenants, each with its time from `from` on, earliest first.
pub(super) fn in_order_from(
    view: &State,
    cdrs: &mut dyn Iterator<Item = Cdr>,
    from: ClusterTime,
) -> Vec<(ClusterTime, PastCall)> {
    let mut parts = BTreeMap::<CallId, Parts>::new();
    let is_call =
        |cdr: &Cdr| !cdr.is_stream() && !cdr.lacks_destination() && view.tenant(cdr.tenant).is_some();
    cdrs.filter(is_call).for_each(|cdr| parts.entry(cdr.call).or_default().add(cdr));
    let calls = parts.into_values().filter_map(Parts::into_call);
    let mut calls: Vec<_> = calls.map(|call| (call.start_from(view, from), call)).collect();
    calls.sort_by_key(|(start, _)| *start);
    calls
}
