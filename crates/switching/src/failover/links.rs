//! Links in a takeover. The two calls of a link commit separately, so a node may die when only one of them has recorded
//! the answer. Each successor reads both records, and so both reach the same decision.
//!
//! | The link's INVITE | The calling call | The called call |
//! |---|---|---|
//! | is unanswered, and the calling call has lost its node | dials again, or takes over the other's step | ends |
//! | is unanswered, and only the called call has lost its node | waits | rings again |
//! | is answered in the called call only, in a transfer | completes the transfer | continues |
//! | is answered in the called call only, between tenants | dials again | ends |

use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_state::calls::{Decision, DecisionKind};
use tandem_state::{
    BridgeRole, Call, ClusterTime, DialogRecord, LegDirection, LegId, LegRecord, MediaRecord, Party, State,
};

use crate::call::FlowPosition;
use crate::call::{epoch_of_cseq, invite_of_link, legs_of};
use crate::features::linked_calls::is_loopback_flow;

/// The leg that has sent the INVITE of this inbound link leg, with its call. The Call-ID begins with its ID.
fn calling_end<'a>(view: &'a State, link: &LegRecord) -> Option<(&'a Call, &'a LegRecord)> {
    let id: LegId = link.dialog.call_id.split_once('@')?.0.parse().ok()?;
    view.calls.call_of(id).zip(view.calls.legs().get(&id))
}

/// Whether the owner that has sent the leg's INVITE still has the call.
fn awaits_response(call: &Call, leg: &LegRecord) -> bool {
    epoch_of_cseq(leg.dialog.local_cseq) == call.epoch
}

/// The INVITE of a ringing call's link, if the transferee's call still waits for its response.
pub(super) fn awaited_invite(view: &State, call: &Call, link: &LegRecord) -> Option<Message> {
    let (other, leg) = calling_end(view, link)?;
    let is_awaited = other.tenant == call.tenant && awaits_response(other, leg);
    is_awaited.then(|| invite_of_link(leg.clone(), &link.media.remote_sdp))?
}

/// Whether the call has answered another tenant's call, whose successor does not know that and dials again.
pub(super) fn is_abandoned(view: &State, call: &Call) -> bool {
    let is_link = |leg: &&LegRecord| {
        leg.direction == LegDirection::In && is_loopback_flow(&leg.flow) && call.bridge.contains_key(&leg.id)
    };
    legs_of(view, call).filter(is_link).filter_map(|link| calling_end(view, link)).any(|(other, leg)| {
        other.tenant != call.tenant && !other.bridge.contains_key(&leg.id) && !awaits_response(other, leg)
    })
}

/// Completes a transfer whose link the consultation call has answered. That call has released the transferor, so the
/// transfer cannot be made again. Bridges the link in `call`, and returns its leg as the 200 would have left it.
pub(super) fn complete_transfer(view: &State, call: &mut Call, now: ClusterTime) -> Option<LegRecord> {
    let is_ringing = |leg: &&LegRecord| {
        let is_link = leg.direction == LegDirection::Out && leg.is_transfer_link();
        is_link && call.is_in_flow() && leg.answered.is_none() && !call.bridge.contains_key(&leg.id)
    };
    let link =
        legs_of(view, call).filter(is_ringing).find_map(|link| answered_link(view, call, link, now))?;
    let mut attempts = call.attempts.values_mut().rev();
    let attempt = attempts.find(|attempt| attempt.end.is_none() && attempt.to.number == link.party.number)?;
    attempt.answer.get_or_insert(now);
    call.bridge.insert(link.id, BridgeRole::Talk);
    Some(link)
}

/// The transferor's leg in the consultation call, if the call's step is an attended transfer that has not replaced it.
/// For a supervisor who takes over, it is the leg of `agent`. The two calls have one interaction by then.
pub(super) fn pending_consultation(view: &State, call: &Call, agent: Option<&str>) -> Option<LegId> {
    let replaced = agent.or_else(|| Some(&attended_transfer(call)?.party))?;
    let is_consultation = |other: &&Call| other.interaction == call.interaction && other.id != call.id;
    let is_transferor = |other: &Call, leg: &LegRecord| {
        let is_party = other.bridge.contains_key(&leg.id) || leg.direction == LegDirection::In;
        is_party && leg.party.number == replaced && !is_loopback_flow(&leg.flow)
    };
    let mut others = view.calls.active().values().filter(is_consultation);
    others.find_map(|other| legs_of(view, other).find(|leg| is_transferor(other, leg))).map(|leg| leg.id)
}

fn last_transfer(call: &Call) -> Option<&Decision> {
    let mut decisions = call.timeline.entries().iter().map(|entry| &entry.decision);
    decisions.rfind(|decision| decision.kind == DecisionKind::Transfer)
}

/// The party that made the call's last transfer, if it is an extension.
pub(crate) fn last_transferor(view: &State, call: &Call) -> Option<Party> {
    // A consultation call that was transferred while it rang has only lost its caller.
    let caller = call.is_left_by_caller.then_some(&call.from.number);
    let extension = view.extension(call.tenant, last_transfer(call).map(|one| &one.party).or(caller)?)?;
    Some(Party { number: extension.number.clone(), name: extension.name.clone() })
}

/// The attended transfer that the call's step carries out.
fn attended_transfer(call: &Call) -> Option<&Decision> {
    let transfer = last_transfer(call)?;
    let is_step = call.is_in_flow() && call.program.path.last().is_some_and(|step| step.id == transfer.to);
    (transfer.result == "attended" && is_step && !call.timeline.is_truncated()).then_some(transfer)
}

/// The step that rings the phone which an attended transfer was joining. The number that the transferor had dialled
/// may be a queue's or a group's, and lead to somebody else.
pub(super) fn consulted_phone(call: &Call, legs: &[&LegRecord]) -> Option<FlowPosition> {
    let transfer = attended_transfer(call)?;
    let is_joined = |leg: &&&LegRecord| {
        leg.direction == LegDirection::Out
            && leg.answered.is_none()
            && leg.trunk.is_empty()
            && !is_loopback_flow(&leg.flow)
    };
    let phone = legs.iter().find(is_joined).filter(|leg| leg.party.number != transfer.to)?;
    Some(FlowPosition::transfer(&phone.party.number)?.paid_by(call.program.payer.as_deref()))
}

/// The consultation call that rings behind one of these legs, in a semi-attended transfer.
pub(super) fn ringing_consultation<'a>(
    view: &'a State,
    call: &Call,
    legs: &[&LegRecord],
) -> Option<&'a Call> {
    let link = legs.iter().find(|leg| leg.direction == LegDirection::Out && leg.is_transfer_link())?;
    let mut others = view.calls.calls_by_sip_call_id(&link.dialog.call_id);
    others.find(|other| other.id != call.id && other.tenant == call.tenant && other.answer.is_none())
}

fn answered_link(view: &State, call: &Call, link: &LegRecord, now: ClusterTime) -> Option<LegRecord> {
    let other = view.calls.calls_by_sip_call_id(&link.dialog.call_id).next()?;
    let is_answered =
        |leg: &&LegRecord| leg.dialog.call_id == link.dialog.call_id && other.bridge.contains_key(&leg.id);
    let called = legs_of(view, other).find(is_answered).filter(|_| other.tenant == call.tenant)?;
    let remote_target = NameAddr::parse(&called.dialog.contact).ok()?.uri.to_owned();
    Some(LegRecord {
        answered: Some(now),
        dialog: DialogRecord { remote: called.dialog.local.clone(), remote_target, ..link.dialog.clone() },
        media: MediaRecord {
            local_sdp: called.media.remote_sdp.clone(),
            remote_sdp: called.media.local_sdp.clone(),
            codec: called.media.codec.clone(),
            ..link.media.clone()
        },
        ..link.clone()
    })
}
