//! Call history: sums up the CDRs of an interaction as one call, with its outcome.
//!
//! A call's [timeline](tandem_state::calls::Timeline) says who was connected, and whether a message was left. For CDRs
//! without one, that is inferred from their media statistics and endpoints, and from the tenant's present resources.

mod callback;

use std::cell::OnceCell;
use std::cmp::Reverse;
use std::collections::BTreeMap;

use tandem_state::calls::{Decision, DecisionKind};
use tandem_state::config::{Number, NumberTarget, SharedMailbox, VoicemailMessage};
use tandem_state::phones::EndpointRole;
use tandem_state::{CallDirection, CallId, Cause, Cdr, ClusterTime, Common, InteractionId, Party, TenantId};

pub use callback::{CALLBACK_WITHIN_MS, Callback};

/// Without a timeline, a mailbox that has had the caller for this long counts as having taken a message. The message
/// itself may have been deleted.
const GREETING_S: u32 = 10;
/// The callee names that routing gives to the feature codes that change a setting.
const SETTING_CODES: [&str; 3] = ["Settings", "Hot desk", "Ring groups"];
/// The callee names of the other feature codes that Tandem serves itself.
const OTHER_CODES: [&str; 5] = ["Supervision", "Call return", "Directory", "Voicemail", "Phone test"];

/// How a call ended for its caller.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallOutcome {
    Answered,
    Missed,
    Voicemail,
    Failed,
}

/// The detail that sets a call apart from the ordinary ones with its outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OutcomeDetail {
    /// The tenant or the called extension blocks the caller.
    Blocked,
    /// The caller opened a mailbox with its PIN.
    MailboxLogin,
    /// The caller dialled a feature code that changes a setting.
    Setting,
    /// The caller sent a fax.
    Fax,
}

impl OutcomeDetail {
    pub fn name(self) -> &'static str {
        match self {
            OutcomeDetail::Blocked => "blocked",
            OutcomeDetail::MailboxLogin => "mailbox_login",
            OutcomeDetail::Setting => "setting",
            OutcomeDetail::Fax => "fax",
        }
    }
}

/// A call as its caller experienced it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Interaction {
    pub id: InteractionId,
    /// The call with which it began.
    pub first_call: CallId,
    pub start: ClusterTime,
    pub end: ClusterTime,
    pub direction: CallDirection,
    pub from: Party,
    pub dialled: Party,
    pub outcome: CallOutcome,
    pub detail: Option<OutcomeDetail>,
    /// The last party that the caller was connected to.
    pub answered_by: Option<Party>,
    /// The extensions that answered, in order.
    pub handled_by: Vec<String>,
    /// The mailbox that took a message.
    pub mailbox: Option<String>,
    pub talk_s: u32,
    /// Oldest first.
    pub cdrs: Vec<Cdr>,
}

impl Interaction {
    /// Whether this is an unanswered inbound call whose caller can be called back, and is not blocked.
    pub fn needs_callback(&self) -> bool {
        self.direction == CallDirection::Inbound
            && self.outcome != CallOutcome::Answered
            && self.detail != Some(OutcomeDetail::Blocked)
            && self.from.number.ends_with(|last: char| last.is_ascii_digit())
    }
}

/// The numbers by which a CDR's interaction is found. Some may be empty.
pub fn numbers(cdr: &Cdr) -> impl Iterator<Item = &str> {
    [cdr.from.number.as_str(), cdr.to.number.as_str()].into_iter().chain(summary_numbers(cdr))
}

/// The call's caller and dialled number, where the CDR's own parties differ from them.
pub fn summary_numbers(cdr: &Cdr) -> impl Iterator<Item = &str> {
    let summary = cdr.summary.as_deref();
    let from = summary.and_then(|summary| summary.from.as_ref()).map(|from| from.number.as_str());
    let dialled = summary.map(|summary| summary.timeline.dialled());
    from.into_iter().chain(dialled).filter(|number| !number.is_empty())
}

/// The decisions that a CDR has, each with its time.
pub fn decisions(cdr: &Cdr) -> impl Iterator<Item = (ClusterTime, &Decision)> {
    cdr.summary.iter().flat_map(|summary| {
        let entries = summary.timeline.entries().iter();
        entries.map(move |entry| (summary.start.plus_ms(entry.after_ms), &entry.decision))
    })
}

/// Whether the CDRs of one call show that its interaction is [`CallOutcome::Answered`], whatever the tenant's resources
/// and the interaction's other calls are.
pub fn proves_answer<'a>(mut call: impl Iterator<Item = &'a Cdr> + Clone) -> bool {
    // A customer who is called back answers, and then waits in the queue.
    let is_outbound = call.clone().any(|cdr| cdr.direction == CallDirection::Outbound);
    let is_handed_on = call.clone().flat_map(decisions).any(|(_, one)| {
        one.kind == DecisionKind::Transfer || (is_outbound && one.kind == DecisionKind::Queue)
    });
    !is_handed_on && call.any(has_conversation)
}

fn has_conversation(cdr: &Cdr) -> bool {
    let is_joined = |kind| matches!(kind, DecisionKind::Connected | DecisionKind::Conference);
    has_callees_audio(cdr) || decisions(cdr).any(|(_, decision)| is_joined(decision.kind))
}

/// Whether the caller was transferred to, or called back for, somebody whom it never reached: it gave up, or ended at a
/// mailbox. A transfer to an announcement or a menu is no such case.
fn is_left_waiting(cdrs: &[Cdr]) -> bool {
    use DecisionKind::{Callback, Conference, Connected, Mailbox, Parked, Queue, RingGroup, Transfer};
    let all = || cdrs.iter().flat_map(decisions);
    let Some((since, transfer)) =
        all().filter(|(_, one)| matches!(one.kind, Transfer | Callback)).max_by_key(|(at, _)| *at)
    else {
        return false;
    };
    // A transfer that fails at once leaves the caller with the transferor, and the timeline without a new connection.
    let transferred = cdrs.iter().find(|cdr| decisions(cdr).any(|(_, one)| std::ptr::eq(one, transfer)));
    let own = || cdrs.iter().filter(|cdr| transferred.is_some_and(|one| one.call == cdr.call));
    let end = own().map(|cdr| cdr.end).max();
    let last = || own().filter(|cdr| Some(cdr.end) == end && !cdr.is_stream());
    if last().all(|cdr| cdr.answer.is_some() && cdr.start < since)
        && last().any(|cdr| [&cdr.from.number, &cdr.to.number].contains(&&transfer.party))
    {
        return false;
    }
    let later = || all().filter(|(at, _)| *at >= since).map(|(_, one)| one);
    let is_called_back = |one: &Decision| {
        transfer.kind == Callback && cdrs.first().is_some_and(|cdr| cdr.from.number == one.party)
    };
    let is_person =
        |one: &Decision| one.kind == Connected && !is_call_flow(cdrs, &one.party) && !is_called_back(one);
    let has_rung = |cdr: &Cdr| cdr.end >= since && cdr.answer.is_none() && !cdr.is_stream();
    let waits =
        |one: &Decision| matches!(one.kind, Queue | RingGroup | Mailbox | Parked) && one.result != "login";
    !later().any(|one| is_person(one) || one.kind == Conference)
        && (transfer.kind == Callback || later().any(waits) || cdrs.iter().any(has_rung))
}

/// The endpoints tell a callee's audio from the early media of a carrier that did not answer.
fn has_callees_audio(cdr: &Cdr) -> bool {
    let has_packets = cdr.quality.is_some_and(|quality| quality.callee_packets > 0);
    is_answered(cdr) && has_packets && (cdr.endpoints.is_empty() || has_callee(cdr))
}

fn has_callee(cdr: &Cdr) -> bool {
    cdr.endpoints.iter().any(|endpoint| endpoint.role == EndpointRole::Callee)
}

fn is_answered(cdr: &Cdr) -> bool {
    cdr.answer.is_some() && !cdr.is_stream()
}

/// Whether a PSTN party took the call. One that fails answer confirmation is billed, but ends with another cause.
pub fn is_accepted_outbound(cdr: &Cdr) -> bool {
    cdr.direction == CallDirection::Outbound && is_answered(cdr) && !is_unanswered_cause(cdr.cause)
}

fn is_unanswered_cause(cause: Cause) -> bool {
    use Cause::{AnsweredElsewhere, Busy, Cancelled, Declined, NoAnswer, NotRegistered};
    matches!(cause, Cancelled | AnsweredElsewhere | Busy | Declined | NoAnswer | NotRegistered)
}

/// Sums up the interactions of one tenant.
#[derive(Debug)]
pub struct History<'a> {
    common: &'a Common,
    tenant: TenantId,
    /// The stored messages, by their calls.
    messages: OnceCell<BTreeMap<CallId, &'a VoicemailMessage>>,
}

impl<'a> History<'a> {
    pub fn new(common: &'a Common, tenant: TenantId) -> History<'a> {
        History { common, tenant, messages: OnceCell::new() }
    }

    /// The interaction that these CDRs make up. `None` if there are none.
    pub fn interaction(&self, mut cdrs: Vec<Cdr>) -> Option<Interaction> {
        // The attempt of a call flow starts with those of the phones that it rings, and outlasts them.
        cdrs.sort_by_key(|cdr| (cdr.start, Reverse(cdr.end), cdr.attempt));
        let (id, first_call, start) = cdrs.first().map(|cdr| (cdr.interaction, cdr.call, cdr.start))?;
        let end = cdrs.iter().map(|cdr| cdr.end).max()?;
        let (direction, from, dialled) = origin(&cdrs, first_call)?;
        let mut talks: Vec<&Cdr> = cdrs.iter().filter(|cdr| self.is_talk(cdr, &cdrs)).collect();
        let has_talked = !talks.is_empty() || cdrs.iter().any(has_conversation);
        let is_connected = has_talked && !(direction == CallDirection::Inbound && is_left_waiting(&cdrs));
        let mailbox = (!is_connected && !self.has_fax(&cdrs)).then(|| self.mailbox(&cdrs)).flatten();
        let is_service = mailbox.is_none() && direction != CallDirection::Inbound && self.is_service(&cdrs);
        let detail = if is_connected || mailbox.is_some() { None } else { self.detail(&cdrs) };
        let is_served =
            is_service || matches!(detail, Some(OutcomeDetail::MailboxLogin | OutcomeDetail::Fax));
        let is_refused = detail == Some(OutcomeDetail::Blocked)
            || cdrs.iter().all(|cdr| self.is_refused_code(cdr))
            || is_failed_origination(&cdrs);
        let answered_by = is_connected.then(|| self.last_party(&cdrs, &talks, &from)).flatten();
        let outcome = match mailbox {
            _ if is_connected || is_served => CallOutcome::Answered,
            Some(_) => CallOutcome::Voicemail,
            None if !is_refused && cdrs.iter().any(is_missed) => CallOutcome::Missed,
            None => CallOutcome::Failed,
        };
        let own = talks.iter().filter(|cdr| self.is_extension(cdr));
        let mut handled_by: Vec<String> = own.map(|cdr| cdr.to.number.clone()).collect();
        handled_by.dedup();
        if outcome == CallOutcome::Answered && talks.is_empty() {
            talks.extend(cdrs.iter().filter(|cdr| is_answered(cdr)).max_by_key(|cdr| cdr.answer));
        }
        let talk_s = talk_s(talks, &cdrs);
        Some(Interaction {
            id,
            first_call,
            start,
            end,
            direction,
            from,
            dialled,
            outcome,
            detail,
            answered_by,
            handled_by,
            mailbox,
            talk_s,
            cdrs,
        })
    }

    /// The detail of a call that reached nobody and left no message.
    fn detail(&self, cdrs: &[Cdr]) -> Option<OutcomeDetail> {
        let is_login = |one: &Decision| one.kind == DecisionKind::Mailbox && one.result == "login";
        if cdrs.iter().flat_map(decisions).any(|(_, one)| is_login(one)) {
            Some(OutcomeDetail::MailboxLogin)
        } else if self.has_fax(cdrs) {
            Some(OutcomeDetail::Fax)
        } else if cdrs.iter().all(|cdr| cdr.cause == Cause::CallerBlocked) {
            Some(OutcomeDetail::Blocked)
        } else {
            cdrs.iter().all(|cdr| self.is_code(cdr, &SETTING_CODES)).then_some(OutcomeDetail::Setting)
        }
    }

    /// Before format 6, a timeline does not note a fax, which is then known only while it is stored.
    fn has_fax(&self, cdrs: &[Cdr]) -> bool {
        let is_noted = |one: &Decision| one.kind == DecisionKind::Message && one.result == "fax";
        let is_stored =
            |cdr: &Cdr| is_answered(cdr) && self.stored_message(cdr.call).is_some_and(|one| one.pages > 0);
        cdrs.iter().flat_map(decisions).any(|(_, one)| is_noted(one)) || cdrs.iter().any(is_stored)
    }

    /// Whether the callee is a feature code with one of these names. A resource can have such a name too.
    fn is_code(&self, cdr: &Cdr, names: &[&str]) -> bool {
        cdr.direction == CallDirection::Internal
            && names.contains(&cdr.to.name.as_str())
            && !self.is_extension(cdr)
            && self.common.find::<Number>(self.tenant, &cdr.to.number).is_none()
            && self.common.find::<SharedMailbox>(self.tenant, &cdr.to.number).is_none()
    }

    /// A feature code rings nobody, so one that Tandem has not answered was not missed.
    fn is_refused_code(&self, cdr: &Cdr) -> bool {
        cdr.answer.is_none() && (self.is_code(cdr, &SETTING_CODES) || self.is_code(cdr, &OTHER_CODES))
    }

    /// Whether this attempt is a conversation with a person, or in a conference.
    fn is_talk(&self, cdr: &Cdr, all: &[Cdr]) -> bool {
        if !is_answered(cdr) || rings_own_caller(all, cdr) {
            return false;
        }
        if let Some(timed) = with_timeline(all, cdr.call) {
            let is_in_conference = |(at, one): (ClusterTime, &Decision)| {
                one.kind == DecisionKind::Conference && (cdr.start..=cdr.end).contains(&at)
            };
            let is_person = has_connected(timed, &cdr.to.number) && !is_call_flow(all, &cdr.to.number);
            return !is_unanswered_cause(cdr.cause) && (is_person || decisions(timed).any(is_in_conference));
        }
        let did = self.common.find::<Number>(self.tenant, &cdr.to.number);
        has_callees_audio(cdr)
            || is_accepted_outbound(cdr)
            || did.is_some_and(|did| matches!(did.to, NumberTarget::Room(_)))
            || (cdr.direction != CallDirection::Outbound && has_callee(cdr))
            || (self.is_extension(cdr) && !self.is_mailbox(cdr))
    }

    fn is_extension(&self, cdr: &Cdr) -> bool {
        self.common.extension(self.tenant, &cdr.to.number).is_some()
    }

    /// A mailbox answers under its extension's number, but has no endpoint, and sends no packets to Tandem.
    fn is_mailbox(&self, cdr: &Cdr) -> bool {
        let is_one_way = cdr.quality.is_some_and(|one| one.caller_packets > 0 && one.callee_packets == 0);
        let has_message = || self.stored_message(cdr.call).is_some_and(|one| one.extension == cdr.to.number);
        !has_callee(cdr) && (is_one_way || !cdr.endpoints.is_empty() || has_message())
    }

    fn stored_message(&self, call: CallId) -> Option<&'a VoicemailMessage> {
        let common = self.common;
        let all = || {
            let messages = common.all_of::<VoicemailMessage>(self.tenant);
            messages.map(|message| (message.call, message)).collect()
        };
        self.messages.get_or_init(all).get(&call).copied()
    }

    /// The mailbox in which the caller left a message.
    fn mailbox(&self, cdrs: &[Cdr]) -> Option<String> {
        let mut all = cdrs.iter().flat_map(decisions).map(|(_, decision)| decision);
        let noted = all.find(|one| one.kind == DecisionKind::Message).map(|one| one.party.as_str());
        let stored =
            || cdrs.iter().filter(|cdr| is_answered(cdr)).find_map(|cdr| self.stored_message(cdr.call));
        let inferred = || {
            let is_old = cdrs.iter().all(|cdr| cdr.summary.is_none());
            let mut long = cdrs.iter().filter(|cdr| is_old && cdr.billed_s >= GREETING_S);
            long.find(|cdr| self.is_extension(cdr) && self.is_mailbox(cdr)).map(|cdr| cdr.to.number.clone())
        };
        noted.map(str::to_owned).or_else(|| stored().map(|one| one.extension.clone())).or_else(inferred)
    }

    /// Whether Tandem itself was the destination, as for a feature code or a wake-up call.
    fn is_service(&self, cdrs: &[Cdr]) -> bool {
        let is_for_person = |cdr: &Cdr| {
            let is_unreached = self.is_extension(cdr) && cdr.to.number != cdr.from.number && !has_callee(cdr);
            let waits =
                |kind| matches!(kind, DecisionKind::Queue | DecisionKind::RingGroup | DecisionKind::Mailbox);
            is_unreached || decisions(cdr).any(|(_, decision)| waits(decision.kind))
        };
        cdrs.iter().all(|cdr| cdr.answer.is_some() && !is_for_person(cdr))
            && !cdrs.iter().all(|cdr| cdr.direction == CallDirection::Outbound && rings_own_caller(cdrs, cdr))
    }

    /// After an attended transfer, the caller is the last party to join the second call, and does not count.
    fn last_party(&self, cdrs: &[Cdr], talks: &[&Cdr], caller: &Party) -> Option<Party> {
        let joined = cdrs.iter().filter(|cdr| !is_failed_consultation(cdrs, cdr, caller));
        let connected = joined.flat_map(decisions).filter(|(_, one)| one.kind == DecisionKind::Connected);
        let others =
            connected.filter(|(_, one)| one.party != caller.number && !is_call_flow(cdrs, &one.party));
        if let Some((_, last)) = others.max_by_key(|(at, _)| *at) {
            let known = cdrs.iter().map(|cdr| &cdr.to).find(|to| to.number == last.party).cloned();
            let name = self.common.extension(self.tenant, &last.party).map(|one| one.name.clone());
            return known
                .or_else(|| Some(Party { number: last.party.clone(), name: name.unwrap_or_default() }));
        }
        let heard = cdrs.iter().filter(|cdr| has_callees_audio(cdr));
        // A forwarded call's own CDR is answered together with that of the PSTN party.
        let order = |cdr: &&Cdr| (cdr.answer, cdr.direction == CallDirection::Outbound);
        let all = talks.iter().copied().chain(heard).filter(|cdr| cdr.to.number != caller.number);
        all.max_by_key(order).map(|cdr| cdr.to.clone())
    }
}

/// Whether this CDR has the timeline of a call that began during another one, as for an attended transfer.
pub fn is_consultation(cdrs: &[Cdr], timed: &Cdr) -> bool {
    let is_during =
        |other: &Cdr| other.call != timed.call && other.start < timed.start && timed.start < other.end;
    let is_first = cdrs.first().is_some_and(|first| first.call == timed.call);
    timed.summary.is_some() && !is_first && cdrs.iter().any(is_during)
}

/// Whether this CDR has the timeline of a consultation that the caller was never transferred to.
fn is_failed_consultation(cdrs: &[Cdr], timed: &Cdr, caller: &Party) -> bool {
    let is_target =
        |number: &str| cdrs.iter().any(|other| other.call != timed.call && has_connected(other, number));
    is_consultation(cdrs, timed)
        && !has_connected(timed, &caller.number)
        && !decisions(timed).any(|(_, one)| one.kind == DecisionKind::Transfer)
        && !cdrs.iter().any(|cdr| cdr.call == timed.call && is_target(&cdr.to.number))
}

/// Whether Tandem answered this attempt itself, for a call flow, a mailbox or a forward. Only a timeline shows that.
pub fn is_answered_locally(cdrs: &[Cdr], cdr: &Cdr) -> bool {
    let is_unconnected =
        with_timeline(cdrs, cdr.call).is_some_and(|timed| !has_connected(timed, &cdr.to.number));
    is_answered(cdr) && cdr.direction != CallDirection::Outbound && is_unconnected
}

/// The CDR that has a call's timeline.
fn with_timeline(cdrs: &[Cdr], call: CallId) -> Option<&Cdr> {
    cdrs.iter().find(|cdr| cdr.call == call && cdr.summary.is_some())
}

fn has_connected(timed: &Cdr, number: &str) -> bool {
    decisions(timed).any(|(_, one)| one.kind == DecisionKind::Connected && one.party == number)
}

/// Whether a call flow or a ring group has made this attempt since the last transfer. It is then to a device.
fn is_to_member(cdrs: &[Cdr], attempt: &Cdr) -> bool {
    let own = || cdrs.iter().filter(|cdr| cdr.call == attempt.call);
    let transfers = own().flat_map(decisions).filter(|(_, one)| one.kind == DecisionKind::Transfer);
    let since = transfers.map(|(at, _)| at).filter(|at| *at <= attempt.start).max();
    own().any(|flow| {
        flow.to.number != attempt.to.number
            && since.is_some_and(|since| (since..=attempt.start).contains(&flow.start))
            && is_answered_locally(cdrs, flow)
    })
}

/// Whether Tandem itself answered a consultation call to this number. The first call sees a party there all the same.
fn is_call_flow(cdrs: &[Cdr], number: &str) -> bool {
    let is_connected = |cdr: &Cdr| is_answered(cdr) && !is_answered_locally(cdrs, cdr);
    if cdrs.iter().any(|cdr| cdr.to.number == number && is_connected(cdr) && is_to_member(cdrs, cdr)) {
        return false;
    }
    let is_alone = |cdr: &Cdr| cdr.endpoints.iter().all(|endpoint| endpoint.role == EndpointRole::Caller);
    // A PSTN party that has not confirmed the call has answered too.
    let own = cdrs.iter().filter(|cdr| cdr.direction != CallDirection::Outbound);
    let mut answered = own.filter(|cdr| is_answered(cdr) && cdr.to.number == number && is_alone(cdr));
    // The number may have forwarded the consultation to a flow or a mailbox, which has answered under its own.
    let has_reached_nobody = |timed: &Cdr| {
        let own = || cdrs.iter().filter(|cdr| cdr.call == timed.call);
        own().any(|cdr| is_answered_locally(cdrs, cdr))
            && !own().any(|cdr| has_connected(timed, &cdr.to.number))
    };
    let is_to_number = |timed: &&Cdr| {
        timed.summary.as_ref().is_some_and(|one| one.timeline.dialled() == number)
            || timed.to.number == number
    };
    answered.any(|cdr| with_timeline(cdrs, cdr.call).is_some_and(|timed| !has_connected(timed, number)))
        || cdrs
            .iter()
            .filter(is_to_number)
            .any(|timed| is_consultation(cdrs, timed) && has_reached_nobody(timed))
}

/// Whether the attempt rang, or reached a call flow, without a fault.
fn is_missed(cdr: &Cdr) -> bool {
    let is_phone_offline = cdr.cause == Cause::Unreachable && cdr.direction != CallDirection::Outbound;
    is_answered(cdr) || is_unanswered_cause(cdr.cause) || is_phone_offline
}

/// An originated call first rings its own caller, at the phones or at the mobile.
fn rings_own_caller(cdrs: &[Cdr], cdr: &Cdr) -> bool {
    let is_mobile = |(_, one): (_, &Decision)| one.result == Decision::OWN_MOBILE && one.to == cdr.to.number;
    !cdr.to.number.is_empty()
        && (cdr.from.number == cdr.to.number || cdrs.iter().flat_map(decisions).any(is_mobile))
}

/// Whether an originated call has found no phone of its caller, or each destination was refused.
fn is_failed_origination(cdrs: &[Cdr]) -> bool {
    let (own, onward): (Vec<&Cdr>, Vec<&Cdr>) = cdrs.iter().partition(|cdr| rings_own_caller(cdrs, cdr));
    match onward.is_empty() {
        true => own.iter().all(|cdr| cdr.cause == Cause::NotRegistered),
        false => !own.is_empty() && !onward.into_iter().any(is_missed),
    }
}

/// The direction, the caller and the dialled number of a call.
fn origin(cdrs: &[Cdr], call: CallId) -> Option<(CallDirection, Party, Party)> {
    let own = || cdrs.iter().filter(|cdr| cdr.call == call && !cdr.is_stream());
    // The outbound CDR of a forwarded call names the extension that pays, and not the caller.
    let original = || own().find(|cdr| cdr.direction != CallDirection::Outbound);
    let head = with_timeline(cdrs, call).or_else(original).or_else(|| cdrs.first())?;
    let (mut direction, mut from, mut dialled) = (head.direction, &head.from, head.to.number.as_str());
    if let Some(summary) = &head.summary {
        direction = summary.direction;
        from = summary.from.as_ref().filter(|caller| caller.number != from.number).unwrap_or(from);
        dialled = Some(summary.timeline.dialled()).filter(|number| !number.is_empty()).unwrap_or(dialled);
    } else if let Some(charged) =
        own().find(|cdr| cdr.direction == CallDirection::Inbound && cdr.charge.is_some())
    {
        dialled = &charged.to.number;
    }
    let is_originated = dialled == from.number && !dialled.is_empty();
    if let Some(onward) =
        own().find(|cdr| is_originated && cdr.to.number != dialled && !rings_own_caller(cdrs, cdr))
    {
        return Some((onward.direction, from.clone(), onward.to.clone()));
    }
    // Until its destination is dialled, an originated call has only the caller's name for it.
    let destination = &head.summary.as_ref().and_then(|summary| summary.from.as_ref()).unwrap_or(from).name;
    let is_pstn = destination.strip_prefix('+').is_some_and(|rest| rest.parse::<u64>().is_ok());
    if is_originated && is_pstn {
        let party = |number: &String| Party { number: number.clone(), name: String::new() };
        return Some((CallDirection::Outbound, party(&from.number), party(destination)));
    }
    let name = own().find(|cdr| cdr.to.number == dialled).map(|cdr| cdr.to.name.clone());
    Some((direction, from.clone(), Party { number: dialled.to_owned(), name: name.unwrap_or_default() }))
}

/// When a callee was connected. One who must confirm has answered earlier.
fn connected_at(talk: &Cdr, cdrs: &[Cdr]) -> ClusterTime {
    let answer = talk.answer.unwrap_or(talk.end);
    let is_own = |one: &Decision| one.kind == DecisionKind::Connected && one.party == talk.to.number;
    let own =
        cdrs.iter().filter(|cdr| cdr.call == talk.call).flat_map(decisions).filter(|(_, one)| is_own(one));
    own.map(|(at, _)| at).filter(|at| (answer..=talk.end).contains(at)).min().unwrap_or(answer)
}

/// The time that the conversations cover. Those of an attended transfer overlap.
fn talk_s(mut talks: Vec<&Cdr>, cdrs: &[Cdr]) -> u32 {
    talks.sort_by_key(|cdr| cdr.answer);
    let (mut sum_ms, mut covered) = (0_u64, ClusterTime(0));
    for cdr in &talks {
        sum_ms += cdr.end.since_ms(connected_at(cdr, cdrs).max(covered));
        covered = covered.max(cdr.end);
    }
    u32::try_from((sum_ms + 500) / 1_000).unwrap_or(u32::MAX).max(u32::from(!talks.is_empty()))
}
