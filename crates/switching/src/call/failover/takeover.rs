//! Takeover of an answered call: rebuilds the [`Call`] from the replicated state, resends a 200 or ACK that may be
//! missing, and starts the re-INVITEs ([`super::retarget`]).
//!
//! The replicated dialogs may lack the latest CSeq and SDP version. Each call epoch therefore has its own block of
//! numbers, above anything that the previous owner can have sent.

use std::net::SocketAddr;
use std::sync::Arc;

use tandem_media::plan::EndId;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::name_addr::NameAddr;
use tandem_sip::transaction::ServerKey;
use tandem_sip::uri::Uri;
use tandem_state as state;
use tandem_state::{
    Attempt, AttemptEnd, Cause, Flow, LegDirection, LegId, LegRecord, NodeEpoch, NodeId, State,
};

use crate::call::attempts::Attempts;
use crate::call::flow::FlowRunner;
use crate::call::flow::position::FlowPosition;
use crate::call::leg::{Leg, Origin, Refresh, Route, SignallingPath};
use crate::call::legs::{CallInfo, Legs};
use crate::call::setup::CSEQ_BLOCK;
use crate::call::signalling::dial::Dialling;
use crate::call::{Call, Creation, Effect, Monitoring, Output, Phase, Settings};
use crate::endpoint::dialog::DialogId;
use crate::features::linked_calls::is_loopback_flow;
use crate::machine::Now;
use crate::routing::caller_id;
use crate::routing::trunks::TrunkLine;
use crate::routing::trunks::next_hop;

/// The inputs of [`Call::take_over`].
#[derive(Debug, Clone)]
pub struct Takeover {
    /// The call's record, with the new epoch.
    pub call: state::Call,
    /// The bridged legs.
    pub legs: Vec<TakeoverLeg>,
    /// The new owner.
    pub node: NodeId,
    /// The epoch of the new owner's lease.
    pub node_epoch: NodeEpoch,
    /// The previous owner's process is known to have exited. Otherwise it may still relay the media, so the phones are
    /// re-INVITEd one after the other to avoid breaking a working call.
    pub exit_confirmed: bool,
    pub settings: Settings,
    /// The initial INVITE, if it was replicated. It is needed to resend the caller's 200.
    pub invite: Option<Message>,
    /// The call flow position, with the tenant's domain.
    pub position: Option<(FlowPosition, String)>,
    /// The legs that the previous owner rang for the call flow, each with a path to its phone.
    pub ringing_legs: Vec<(LegRecord, SignallingPath)>,
    /// The tenant has no slot of `limits.calls` left.
    pub is_at_limit: bool,
    /// The transferor's leg in the consultation call of an attended transfer that has not reached that call.
    pub consultation: Option<LegId>,
    /// The party that made the call's last transfer, if it is an extension.
    pub last_transferor: Option<state::Party>,
    /// Set if a supervisor monitors the call.
    pub monitoring: Option<Monitoring>,
    /// Further media ends, for [extra streams](crate::call::count_extra_streams) such as video.
    pub spare_ends: Vec<(EndId, SocketAddr)>,
}

/// A leg that is taken over.
#[derive(Debug, Clone)]
pub struct TakeoverLeg {
    pub record: LegRecord,
    /// The local RTP address for this leg.
    pub media: SocketAddr,
    /// The paths to the phone, best first.
    pub paths: Vec<SignallingPath>,
    /// The trunk, if the peer is a carrier.
    pub trunk_line: Option<Arc<TrunkLine>>,
    /// Set if the peer is in Microsoft Teams.
    pub teams: Option<Arc<crate::routing::teams::TeamsLine>>,
    /// Without RFC 4733 events, the phone gets DTMF as tones.
    pub takes_tones: bool,
}

/// For this long after the answer, the 2xx or its ACK may still be missing (RFC 3261 section 13.3.1.4: 64*T1).
const UNSETTLED_MS: u64 = 32_000;
/// An owner that runs this long after the answer has the ACK, or has retransmitted its 200.
const REPEATED_MS: u64 = 1_000;

impl Legs {
    /// Delayed offer: holds back the callee's ACK if its first 2xx has an offer that the caller has not answered,
    /// according to the replicated state. Returns true in that case.
    fn defer_ack_for_offer(&mut self, cseq: u32) -> bool {
        let is_unanswered = !self.caller.media.remote.is_known();
        let callee =
            self.callees.first_mut().filter(|leg| is_unanswered && leg.direction == LegDirection::Out);
        let Some(callee) =
            callee.filter(|leg| leg.media.local.text().is_none() && leg.media.remote.is_known())
        else {
            return false;
        };
        callee.acks.owe(cseq);
        true
    }

    /// Resends the ACK of the callee's first 2xx, which may be missing.
    fn resend_ack(&mut self, cseq: u32) {
        if let Some(callee) = self.callees.first().filter(|leg| leg.direction == LegDirection::Out) {
            self.send_once(callee.id, callee.ack(cseq, None));
        }
    }

    /// Resends an inbound leg's 200, which may be missing, with this node's Contact. It is retransmitted until the
    /// phone sends an ACK or accepts the re-INVITE.
    pub(in crate::call) fn resend_answer(&mut self, now: Now, id: LegId, invite: Message, origin: Origin) {
        let Some(leg) = self.leg_mut(id) else { return };
        let (sdp, flow) = (leg.renewed_offer(), leg.path.flow().clone());
        let response = leg.response(&invite, 200, None, sdp.as_deref());
        let Some(response) = response else { return };
        let key = ServerKey::of(&invite);
        leg.acks.wait(now.steady_ms, key.clone(), response.clone(), origin);
        self.emit(Output::Adopt { invite, flow });
        self.emit(Output::Respond { key, message: response });
    }

    /// Cancels the legs that a previous owner rang, with the CANCEL that it would have sent. The response goes to the
    /// lost node, so the CANCEL is sent only once. If it is lost, the INVITE's `Expires` ends the ringing.
    pub(in crate::call) fn cancel_previous_legs(
        &mut self,
        now: Now,
        ringing_legs: Vec<(LegRecord, SignallingPath)>,
    ) {
        for (record, path) in ringing_legs {
            let (is_up, is_carrier) = (is_answered(&record), !record.trunk.is_empty());
            self.discarded_legs.push(record.id);
            let Some(mut leg) = previous_leg(record) else { continue };
            let flow = path.flow;
            if (leg.is_link() || is_carrier) && !self.info.is_emergency {
                self.held_invites.pause_links(now);
            }
            if is_up {
                // The party was a transferor, or was in answer confirmation.
                leg.dialog.use_epoch(self.info.epoch);
                let bye = leg.bye(Cause::NodeLost, self.info.node);
                bye.into_iter()
                    .for_each(|message| self.emit(Output::Request { message, flow: flow.clone() }));
                continue;
            }
            leg.invite(None, 0, 70).map(|invite| leg.invite.begin(now, invite));
            self.outputs.extend(
                leg.invite.cancel(Cause::NodeLost).map(|message| Effect::Send { message, flow }.into()),
            );
        }
    }
}

impl Call {
    /// Rebuilds the call at this node, with its first outputs queued. Returns `None` if the call is neither a two-party
    /// bridge nor in a call flow.
    pub fn take_over(now: Now, takeover: Takeover) -> Option<Call> {
        let Takeover {
            call: record,
            legs,
            node,
            node_epoch,
            exit_confirmed,
            settings,
            invite,
            position,
            ringing_legs,
            is_at_limit,
            consultation,
            last_transferor,
            monitoring,
            spare_ends,
        } = takeover;
        let (caller, callee) = split_caller_and_peer(legs, invite.as_ref())?;
        if callee.is_none() && position.is_none() {
            return None;
        }
        let attempt = record.attempts.values().rev().find(|attempt| attempt.answer.is_some())?.clone();
        let is_callee_unsettled = attempt.answer.is_some_and(|at| now.cluster.since_ms(at) < UNSETTLED_MS);
        // An owner that only went silent may have been unable to send.
        let seen_and_answered = record.owner_lost_at.zip(attempt.answer).filter(|_| exit_confirmed);
        let is_answer_old = seen_and_answered.is_some_and(|(seen, at)| seen.since_ms(at) >= REPEATED_MS);
        let epoch = record.epoch;
        let block = u32::try_from(epoch.0).unwrap_or(u32::MAX);
        let answered_cseq = callee.as_ref().map_or(0, |callee| callee.record.dialog.local_cseq);
        let restore = |taken, end| {
            let mut leg = restore_leg(taken, end, block);
            let own = invite.as_ref().filter(|invite| invite.call_id() == leg.dialog.call_id);
            leg.party.withhold_if(own.is_some_and(caller_id::requests_privacy));
            if let Some(invite) = own.filter(|_| leg.direction == LegDirection::In) {
                leg.path.detect_nat(&leg.path.flow().clone(), invite);
            }
            leg
        };
        let mut caller = restore(caller, EndId(0));
        let callee = callee.map(|callee| restore(callee, EndId(1)));
        // An INVITE that was too long to replicate has left its privacy only in the callee's `From`.
        let is_private = callee.as_ref().is_some_and(|callee| {
            caller.party.number == record.from.number
                && callee.direction == LegDirection::Out
                && (!callee.is_link() || callee.is_transfer_link())
                && !callee.is_trunk()
                && callee.dialog.local.contains(&caller_id::anonymous().uri)
        });
        caller.party.withhold_if(is_private);
        let flow = position.filter(|_| callee.is_none());
        let flow =
            flow.map(|(position, domain)| FlowRunner::at(position, caller.party.identity(&domain), domain));
        let elapsed_ms = now.cluster.since_ms(record.answer.unwrap_or(record.start));
        let until_ms = now.steady_ms + settings.duration_max_ms.saturating_sub(elapsed_ms);
        let is_recorded = record.recording.as_ref().is_some_and(|recording| recording.since.is_some());
        let recorded_queue = is_recorded.then(|| record.recorded_queue().to_owned());
        let info = CallInfo {
            id: record.id,
            interaction: record.interaction,
            tenant: record.tenant,
            node,
            node_epoch,
            epoch,
            direction: record.direction,
            from: record.from,
            to: record.to,
            start: record.start,
            steps_ms: now.steps_ms,
            is_emergency: false,
            replicates_invite: true,
        };
        let phase = match &callee {
            Some(callee) => Phase::Bridged { winner: callee.id, until_ms },
            None => Phase::InFlow { until_ms },
        };
        let legs = Legs::new(info, settings, caller, callee.into_iter().collect(), spare_ends);
        let mut call = Call::of_parts(
            legs,
            Attempts::new(attempt, None),
            Dialling::new(70, None),
            flow.unwrap_or_default(),
        );
        call.legs.enter(phase);
        (call.legs.creation, call.monitoring) = (Creation::Created, monitoring);
        call.attempts.outage_ms = record.owner_lost_at.map_or(0, |lost| now.cluster.since_ms(lost));
        if let Some(queue) = recorded_queue {
            call.recorder.enable(queue, call.legs.info.interaction);
        }
        call.legs.timeline = record.timeline;
        let mut attempts = record.attempts;
        // A party that has changed its phone keeps its attempt.
        let has_left = |leg: &LegRecord| {
            call.flow.is_running() || call.legs.bridged_legs().all(|own| own.party.number != leg.party.number)
        };
        for (leg, _) in ringing_legs.iter().filter(|(leg, _)| is_answered(leg) && has_left(leg)) {
            let is_same_party =
                |attempt: &&mut Attempt| attempt.end.is_none() && attempt.to.number == leg.party.number;
            let end = AttemptEnd { at: now.cluster, cause: Cause::NodeLost };
            attempts.values_mut().filter(is_same_party).for_each(|attempt| attempt.end = Some(end.clone()));
        }
        call.attempts.restore(attempts, call.flow.is_running());
        call.legs.restore_connected_lines(&call.attempts);
        call.flow.restore_survey(&call.legs, record.queued.as_ref());
        let lost_at_ms = record.owner_lost_at.map(|_| now.steady_ms.saturating_sub(call.attempts.outage_ms));
        let ids: Vec<LegId> = call.legs.leg_ids().collect();
        for id in ids {
            call.legs.emit(Output::RegisterLeg(id));
            let settings = call.legs.settings.clone();
            if let Some(leg) = call.legs.leg_mut(id) {
                leg.refresh = Refresh::after_takeover(lost_at_ms);
                leg.restore_media(&settings);
            }
            // The re-INVITE that ended the hold of a phone that has left may have been lost with the node.
            let peer = call.legs.peer_of(id).and_then(|peer| call.legs.find_leg(peer)?.media.remote.parsed());
            if peer.is_some_and(|sdp| !sdp.is_hold()) {
                call.legs.leg_mut(id).map(Leg::end_hold_in_local_sdp);
            }
            let local_sdp = call.legs.leg_mut(id).and_then(|leg| leg.media.local.current());
            local_sdp.into_iter().for_each(|local_sdp| call.legs.assign_extra_streams(id, &local_sdp));
        }
        call.set_media();
        let is_unanswered = call.legs.defer_ack_for_offer(answered_cseq);
        if is_callee_unsettled && !is_unanswered {
            call.legs.resend_ack(answered_cseq);
        }
        if elapsed_ms < UNSETTLED_MS {
            // After a transfer, the INVITE may belong to the transferor, who has left.
            let is_callers = |invite: &Message| invite.call_id() == call.legs.caller.dialog.call_id;
            if let Some(invite) = invite.filter(is_callers) {
                let origin = if is_answer_old { Origin::PreviousOwner } else { Origin::Perhaps };
                call.legs.resend_answer(now, call.legs.caller.id, invite, origin);
            }
        }
        match is_unanswered {
            true => call.offers.begin_refresh_with_caller(&mut call.legs, now),
            false => call.offers.begin_refresh(&mut call.legs, now, exit_confirmed),
        }
        call.transfers.resume(
            &call.legs,
            &call.attempts,
            call.flow.position(),
            &ringing_legs,
            last_transferor,
        );
        if let Some((leg, position)) = consultation.zip(call.flow.position()) {
            call.transfers.resume_attended(&call.legs, leg, position);
            // The consultation call may have been taken over too, and accepts no link before its re-INVITEs are done.
            call.legs.held_invites.pause_links(now);
        }
        call.legs.held_invites.pause_carriers(now, &ringing_legs, is_at_limit);
        call.attempts.resume_handover(&mut call.legs, now, &ringing_legs);
        match call.flow.is_running() {
            true => call.resume_flow(now, ringing_legs),
            // The BYE for a transferor, or for the phone that a party has left, follows the commit of the new bridge.
            false => call.legs.cancel_previous_legs(now, ringing_legs),
        }
        call.attempts.update_paid_time(now);
        Some(call)
    }
}

/// Splits the legs into the caller and its peer, if any. After a pickup both are inbound, and the caller is the one
/// that has sent `invite`.
fn split_caller_and_peer(
    legs: Vec<TakeoverLeg>,
    invite: Option<&Message>,
) -> Option<(TakeoverLeg, Option<TakeoverLeg>)> {
    let has_invited =
        |leg: &TakeoverLeg| invite.is_some_and(|one| one.call_id() == leg.record.dialog.call_id);
    let mut legs = legs.into_iter();
    match (legs.next()?, legs.next(), legs.next()) {
        (mut one, Some(mut other), None)
            if other.record.direction == LegDirection::In && !has_invited(&one) =>
        {
            // The first media end is the caller's.
            std::mem::swap(&mut one.media, &mut other.media);
            Some((other, Some(one)))
        }
        (one, other, None) => Some((one, other)),
        _ => None,
    }
}

/// The legs of a call in the replicated state.
pub fn legs_of<'a>(view: &'a State, call: &'a state::Call) -> impl Iterator<Item = &'a LegRecord> {
    call.legs.iter().filter_map(|leg| view.calls.legs().get(leg))
}

/// The call's initial INVITE, if it was replicated.
pub fn invite_of(call: &state::Call) -> Option<Message> {
    Message::parse(call.invite.as_ref()?.bytes().to_vec().into()).ok()
}

/// Finds the replicated call that this INVITE started, or that this CANCEL refers to.
pub fn call_of_invite<'a>(view: &'a State, request: &Message) -> Option<&'a state::Call> {
    let is_same_transaction = |invite: &Message| ServerKey::of(invite) == ServerKey::of_invite(request);
    view.calls
        .calls_by_sip_call_id(request.call_id())
        .find(|call| invite_of(call).as_ref().is_some_and(is_same_transaction))
}

/// Finds the replicated call and leg that this INVITE to a pickup code, or with `Replaces`, has made. Such an INVITE
/// is not replicated. In a semi-attended transfer, a link's leg is there before the answer.
pub(crate) fn leg_of_pickup<'a>(view: &'a State, invite: &Message) -> Option<(&'a state::Call, LegId)> {
    let call = view.calls.calls_by_sip_call_id(invite.call_id()).next()?;
    let dialled = Uri::parse(invite.request_uri()).ok()?.number()?;
    let is_code = dialled.starts_with('*')
        || crate::routing::feature_codes::dialled_slot(view, call.tenant, &dialled).is_some();
    if !is_code && invite.header(tandem_sip::header::Header::Replaces).is_none() {
        return None;
    }
    let is_own = |leg: &&LegRecord| {
        let tag = NameAddr::parse(&leg.dialog.remote).ok().and_then(|remote| remote.tag());
        leg.direction == LegDirection::In
            && leg.dialog.call_id == invite.call_id()
            && leg.dialog.remote_cseq == invite.cseq().number
            && tag == invite.from().tag()
            && (is_code || call.bridge.contains_key(&leg.id) || is_loopback_flow(&leg.flow))
    };
    Some((call, legs_of(view, call).find(is_own)?.id))
}

/// Whether this is a 2xx to a previous owner's INVITE in an established dialog. Without an ACK the phone would hang up
/// after 32 s.
pub(crate) fn is_answer_to_previous_owner(view: &State, response: &Message) -> bool {
    let is_answer = response.status().is_some_and(|status| (200..300).contains(&status))
        && *response.method() == Method::Invite;
    let leg = DialogId::of_incoming(response).filter(|_| is_answer).map(LegId::from);
    leg.and_then(|leg| view.calls.call_of(leg).filter(|call| call.bridge.contains_key(&leg)))
        .is_some_and(|call| u64::from(response.cseq().number / CSEQ_BLOCK) < call.epoch.0)
}

/// A leg as its previous owner had it before it built the INVITE.
fn previous_leg(mut record: LegRecord) -> Option<Leg> {
    let sent_by = host_port_of(&record.dialog.contact)?;
    record.dialog.local_cseq = record.dialog.local_cseq.saturating_sub(1);
    let end = (EndId(0), record.flow.local);
    let mut leg = Leg::restored(record, Route::inbound(None, false), end, 0);
    leg.path.turn_to(leg.path.flow().clone(), sent_by);
    Some(leg)
}

/// Rebuilds the INVITE that this link leg has sent with `offer`. The called call limits the ring time itself.
pub(crate) fn invite_of_link(record: LegRecord, offer: &str) -> Option<Message> {
    previous_leg(record)?.invite(Some(offer), 3_600, 70)
}

/// The next hop of the BYE for a carrier's leg that has answered, if its route set leads away from the `known` flow.
pub(crate) fn hop_of_answered_leg(record: &LegRecord, line: &TrunkLine, known: &Flow) -> Option<Flow> {
    let request = previous_leg(Some(record).filter(|leg| is_answered(leg))?.clone())?.ack(0, None)?;
    next_hop(line, known, &request)
}

/// The `host:port` of a local Contact.
fn host_port_of(contact: &str) -> Option<String> {
    let contact = NameAddr::parse(contact).ok()?;
    let uri = Uri::parse(contact.uri).ok()?;
    Some(format!("{}:{}", uri.host, uri.port?))
}

/// Rebuilds a leg from its record, with the CSeq and SDP version blocks of this call epoch.
fn restore_leg(taken: TakeoverLeg, end: EndId, epoch: u32) -> Leg {
    let TakeoverLeg { mut record, media, paths, trunk_line, teams, takes_tones } = taken;
    let block = epoch.saturating_mul(CSEQ_BLOCK);
    record.dialog.local_cseq = block;
    let mut leg = Leg::restored(record, Route::inbound(trunk_line, false), (end, media), epoch);
    leg.set_takes_tones(takes_tones);
    if leg.is_trunk() && !leg.is_link() {
        leg.session.offer_again();
    }
    leg.invite.number(block);
    leg.path.replace(paths);
    leg.path.set_teams(teams);
    leg
}

/// Whether a leg beside the bridge is connected. The record of a caller's leg can be older than its 200.
pub(in crate::call) fn is_answered(leg: &LegRecord) -> bool {
    leg.answered.is_some() || leg.direction == LegDirection::In
}
