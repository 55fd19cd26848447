//! The timeline of a call: the decisions that it met, in order.
//!
//! The state machine notes what it sees in the call's record: queues, conferences, parking slots and connected parties.
//! The call's owner notes the rest, and sends its whole timeline with each change. Attempts and carriers are not noted,
//! because the CDRs have them. When the call ends, its first CDR gets the timeline in a [`CallSummary`].

use serde::Serialize;
use tandem_encoding::Record;

use super::{Call, CallDirection, Calls, Cdr, Party, legacy};
use crate::bounds::{NAME_MAX, PARTY_NUMBER_MAX, truncate, truncate_party};
use crate::config::{CodeTable, Common};
use crate::ids::ClusterTime;
use crate::tenants::feature_codes::ACCOUNT_CODE_MAX;

/// The most entries of a timeline. A longer one keeps its beginning and its end.
pub const TIMELINE_MAX: usize = 40;

/// The kind of a [`Decision`]. Each variant names the fields that it uses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum DecisionKind {
    /// The caller entered the call flow `name`.
    #[n(1)]
    Flow,
    /// The schedule step `name` took the exit `result`, such as `closed`.
    #[n(2)]
    Schedule,
    /// The menu `name` took the exit `result`: a key, or an exit such as `timeout`.
    #[n(3)]
    Menu,
    /// Another step, `name`, took the exit `result`.
    #[n(4)]
    Step,
    /// The extension `party` forwarded the call to `to`. `result` is the rule, such as `busy`, or `redirect` for a 302.
    #[n(5)]
    Forward,
    /// The extension `party` was not rung. `result` is the reason, such as `dnd`, `blocked` or `loop`.
    #[n(6)]
    Skipped,
    /// The caller entered the queue `name`.
    #[n(7)]
    Queue,
    /// The caller entered the conference `name`.
    #[n(8)]
    Conference,
    /// `party` parked the call in the slot `name`.
    #[n(9)]
    Parked,
    /// `party` transferred the call to `to`. `result` is `blind` or `attended`.
    #[n(10)]
    Transfer,
    /// `party` picked up a call that rang `to`.
    #[n(11)]
    Pickup,
    /// `party` was connected to the other party.
    #[n(12)]
    Connected,
    /// The caller reached the mailbox of `party`.
    #[n(13)]
    Mailbox,
    /// The caller left a message in the mailbox of `party`.
    #[n(14)]
    Message,
    /// The caller asked the queue `name` for a callback.
    #[n(15)]
    Callback,
    /// The step `name` found its night mode `active` or `inactive`, which is the `result`.
    #[n(140, since = 5)]
    NightMode,
    /// The step `name` routed by the caller's number. `result` is the caller's group, or `other`.
    #[n(141, since = 5)]
    Caller,
    /// The call rang the ring group `name`, or a rota if that starts with `rota:`. With the `result` `overflow`, nobody has answered and it went on to `to`.
    #[n(110)]
    RingGroup,
    /// The caller chose the extension `to` by its name, in the step `name`.
    #[n(150)]
    Directory,
    /// The caller dialled the extension `to` in the menu `name`.
    #[n(151)]
    DirectDial,
}

/// One decision. It holds only names from the configuration and the numbers of parties: never a PIN, collected digits
/// or the value of a variable.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Decision {
    #[n(1)]
    pub kind: DecisionKind,
    /// The name of a call flow, step, queue, conference or parking slot.
    #[n(2)]
    pub name: String,
    /// The number of the party that decided or acted.
    #[n(3)]
    pub party: String,
    /// The number that the call went to.
    #[n(4)]
    pub to: String,
    /// The name of a step's exit, or of a rule.
    #[n(5)]
    pub result: String,
}

impl Decision {
    /// The result of a forward by which an extension places a call from its mobile.
    pub const OWN_MOBILE: &str = "mobile";

    /// A decision of a call flow, step, queue or conference.
    pub fn at(kind: DecisionKind, name: &str) -> Decision {
        let (party, to, result) = Default::default();
        Decision { kind, name: name.to_owned(), party, to, result }
    }

    /// A decision of a party, or of its settings.
    pub fn by(kind: DecisionKind, party: &str) -> Decision {
        Decision { party: party.to_owned(), ..Decision::at(kind, "") }
    }

    #[must_use]
    pub fn with_target(self, number: &str) -> Decision {
        Decision { to: number.to_owned(), ..self }
    }

    #[must_use]
    pub fn with_result(self, result: &str) -> Decision {
        Decision { result: result.to_owned(), ..self }
    }

    fn bounded(mut self) -> Decision {
        let names = [(&mut self.name, NAME_MAX), (&mut self.result, NAME_MAX)];
        let numbers = [(&mut self.party, PARTY_NUMBER_MAX), (&mut self.to, PARTY_NUMBER_MAX)];
        for (text, max) in names.into_iter().chain(numbers) {
            let length = truncate(text, max).len();
            text.truncate(length);
        }
        self
    }
}

/// A decision and its time.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct TimelineEntry {
    /// The time since the call's start. A step of the clock does not change it, so a repeated entry stays equal.
    #[n(1)]
    pub after_ms: u64,
    #[n(2)]
    pub decision: Decision,
}

/// The dialled number and the decisions of a call.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct Timeline {
    /// Empty if it is the call's `to`.
    #[n(1)]
    dialled: String,
    /// Oldest first.
    #[n(2)]
    entries: Vec<TimelineEntry>,
    #[n(3)]
    is_truncated: bool,
    /// For the call's outbound CDRs.
    #[n(120)]
    account_code: String,
    /// The form in which a user has dialled an external number, such as `90XXXXXXXXXX`. Each `X` stands for one of the
    /// last digits of the call's `to`, so an erasure finds no number here. Without an `X`, it is the internal number
    /// that has led to the extension `to`.
    #[n(121, since = 7)]
    dialled_as: String,
}

/// The most characters that a user may dial before the digits of the E.164 number, for [`Timeline::note_digits`].
const DIALLED_PREFIX_MAX: usize = 8;
/// With fewer digits in common, the dialled number is not a form of the E.164 number.
const KEPT_DIGITS_MIN: usize = 4;

impl Timeline {
    /// The timeline of a call to this number, such as the DID of an inbound call.
    pub fn of_dialled(number: &str) -> Timeline {
        Timeline { dialled: truncate(number, PARTY_NUMBER_MAX).to_owned(), ..Timeline::default() }
    }

    pub fn dialled(&self) -> &str {
        &self.dialled
    }

    pub fn account_code(&self) -> &str {
        &self.account_code
    }

    /// Notes how a user has dialled the external number `to`.
    pub fn note_digits(&mut self, digits: &str, to: &str) {
        let kept = digits.bytes().rev().zip(to.bytes().rev()).take_while(|(one, other)| one == other).count();
        let prefix = digits.get(..digits.len() - kept).filter(|prefix| prefix.len() <= DIALLED_PREFIX_MAX);
        if let Some(prefix) = prefix.filter(|_| digits != to && kept >= KEPT_DIGITS_MIN) {
            self.dialled_as = format!("{prefix}{}", "X".repeat(kept));
        }
    }

    /// Notes the internal number that has led a user's call to the extension `to`.
    pub fn note_internal_number(&mut self, digits: &str, to: &str) {
        if digits != to && digits.len() <= DIALLED_PREFIX_MAX && digits.bytes().all(|b| b.is_ascii_digit()) {
            digits.clone_into(&mut self.dialled_as);
        }
    }

    /// The digits that a user has dialled for `to`. Without a note of them, it is `to` itself.
    pub fn digits_for(&self, to: &str) -> String {
        let prefix = self.dialled_as.trim_end_matches('X');
        let kept = self.dialled_as.len() - prefix.len();
        let rest = to
            .len()
            .checked_sub(kept)
            .and_then(|start| to.get(start..))
            .filter(|_| !self.dialled_as.is_empty());
        rest.map_or_else(|| to.to_owned(), |rest| format!("{prefix}{rest}"))
    }

    /// The first account code of a call stays.
    pub fn note_account_code(&mut self, code: &str) {
        if self.account_code.is_empty() {
            truncate(code, ACCOUNT_CODE_MAX).clone_into(&mut self.account_code);
        }
    }

    pub fn entries(&self) -> &[TimelineEntry] {
        &self.entries
    }

    /// Whether entries in the middle were dropped.
    pub fn is_truncated(&self) -> bool {
        self.is_truncated
    }

    /// Adds a decision that was made `after_ms` after the call's start, unless the timeline has it.
    pub fn note(&mut self, after_ms: u64, decision: Decision) {
        let entry = TimelineEntry { after_ms, decision: decision.bounded() };
        if self.entries.contains(&entry) {
            return;
        }
        let position = self.entries.partition_point(|known| known.after_ms <= after_ms);
        self.entries.insert(position, entry);
        if self.entries.len() > TIMELINE_MAX {
            self.entries.remove(TIMELINE_MAX / 2);
            self.is_truncated = true;
        }
    }

    /// The value for [`super::CallChange::timeline`].
    pub fn for_change(&self) -> Option<Box<Timeline>> {
        (*self != Timeline::default()).then(|| Box::new(self.clone()))
    }

    /// Adds what another copy of this call's timeline has. The first dialled number stays.
    pub fn merge(&mut self, other: &Timeline) {
        if self.dialled.is_empty() {
            self.dialled = truncate(&other.dialled, PARTY_NUMBER_MAX).to_owned();
        }
        self.note_account_code(&other.account_code);
        if self.dialled_as.is_empty() {
            self.dialled_as = truncate(&other.dialled_as, PARTY_NUMBER_MAX).to_owned();
        }
        self.is_truncated |= other.is_truncated;
        for entry in other.entries.iter().take(TIMELINE_MAX) {
            self.note(entry.after_ms, entry.decision.clone());
        }
    }

    /// The texts that can hold a person's number.
    pub(crate) fn numbers(&self) -> impl Iterator<Item = &String> {
        let decisions = self.entries.iter().map(|entry| &entry.decision);
        decisions.flat_map(|one| [&one.name, &one.party, &one.to]).chain([&self.dialled])
    }

    /// Like [`Timeline::numbers`], for an erasure.
    pub(crate) fn numbers_mut(&mut self) -> impl Iterator<Item = &mut String> {
        let decisions = self.entries.iter_mut().map(|entry| &mut entry.decision);
        decisions.flat_map(|one| [&mut one.name, &mut one.party, &mut one.to]).chain([&mut self.dialled])
    }
}

/// The facts about a call that its attempts lack. The call's first CDR has it.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CallSummary {
    /// When the INVITE arrived. The timeline counts from here.
    #[n(1)]
    pub start: ClusterTime,
    #[n(2)]
    pub direction: CallDirection,
    /// The caller, unless it is the CDR's `from`.
    #[n(3)]
    pub from: Option<Party>,
    /// Its dialled number is empty if it is the CDR's `to`.
    #[n(4)]
    pub timeline: Timeline,
}

impl CallSummary {
    /// The summary for `cdr`, which is the first of an ended call.
    pub(super) fn of(common: &Common, call: &Call, cdr: &Cdr) -> Option<Box<CallSummary>> {
        if legacy::predates_timeline(common) {
            return None;
        }
        let mut timeline = call.timeline.clone();
        if timeline.dialled.is_empty() {
            timeline.dialled.clone_from(&call.to.number);
        }
        if timeline.dialled == cdr.to.number {
            timeline.dialled.clear();
        }
        let from = (call.from != cdr.from).then(|| call.from.clone());
        Some(Box::new(CallSummary { start: call.start, direction: call.direction, from, timeline }))
    }

    /// The summary within its size limits.
    pub(super) fn bounded(&self) -> Box<CallSummary> {
        let (from, mut timeline) = (self.from.as_ref().map(truncate_party), Timeline::default());
        timeline.merge(&self.timeline);
        Box::new(CallSummary { start: self.start, direction: self.direction, from, timeline })
    }
}

/// Notes how a changed call differs from its stored record. The call's legs must be stored already.
pub(super) fn note_progress(common: &Common, calls: &Calls, now: ClusterTime, call: &mut Call) {
    if legacy::predates_timeline(common) {
        return;
    }
    let former = calls.active.get(&call.id);
    let (before, mut new) =
        (former.map(|former| whereabouts(common, former)).unwrap_or_default(), whereabouts(common, call));
    new.retain(|one| !before.contains(one));
    new.extend(newly_connected(calls, former, call));
    let after_ms = now.since_ms(call.start);
    for decision in new {
        call.timeline.note(after_ms, decision);
    }
}

/// The queue, conference and parking slot that the call is in.
fn whereabouts(common: &Common, call: &Call) -> Vec<Decision> {
    let queue = call.queued.as_ref().map(|queued| Decision::at(DecisionKind::Queue, &queued.queue));
    let room = call.participant.as_ref().map(|one| Decision::at(DecisionKind::Conference, &one.room));
    let parked = |(slot, by): (&str, &str)| Decision {
        name: CodeTable::of(common, call.tenant).stored_slot_code(slot),
        ..Decision::by(DecisionKind::Parked, by)
    };
    [queue, room, call.program.parking().map(parked)].into_iter().flatten().collect()
}

/// The party that has joined a bridge of two. If both are new, it is the one that is not the caller.
fn newly_connected(calls: &Calls, former: Option<&Call>, call: &Call) -> Option<Decision> {
    if call.bridge.len() != 2 {
        return None;
    }
    let new = call.bridge.keys().filter(|leg| former.is_none_or(|former| !former.bridge.contains_key(leg)));
    let legs = new.filter_map(|leg| calls.legs.get(leg));
    let leg = legs.max_by_key(|leg| (leg.party.number != call.from.number, leg.answered))?;
    Some(Decision::by(DecisionKind::Connected, &leg.party.number))
}

#[cfg(test)]
mod tests;
