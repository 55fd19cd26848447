//! The state that all parts of a call share: its legs, how they are bridged, and the queue of its outputs.

use std::collections::VecDeque;
use std::net::SocketAddr;

use tandem_media::plan::EndId;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::{
    CallDirection, CallEpoch, CallEvent, CallId, Cause, ClusterTime, InteractionId, LegId, NodeEpoch, NodeId,
    Party, TenantId,
};

use super::copy_on_write::CopyOnWrite;
use super::failover::invites::HeldInvites;
use super::media::extra_streams::SpareEnds;
use super::signalling::carrier_rejection::CarrierRejection;
use super::{Creation, Leg, Output, Phase, Settings};
use crate::call::leg::Stage;
use crate::call::{Effect, Ringing};
use crate::machine::Now;

/// A call's identity and owner.
#[derive(Debug, Clone)]
pub(super) struct CallInfo {
    pub(super) id: CallId,
    pub(super) interaction: InteractionId,
    pub(super) tenant: TenantId,
    pub(super) node: NodeId,
    pub(super) node_epoch: NodeEpoch,
    pub(super) epoch: CallEpoch,
    pub(super) direction: CallDirection,
    pub(super) from: Party,
    pub(super) to: Party,
    pub(super) start: ClusterTime,
    /// The sum of the steps of cluster time that the times in this machine contain.
    pub(super) steps_ms: i64,
    /// An emergency call: it connects even if Raft cannot commit it.
    pub(super) is_emergency: bool,
    pub(super) replicates_invite: bool,
}

/// A part's output for the call itself, which [`super::Call::follow_up`] carries out.
#[derive(Debug, Clone, Copy)]
pub(super) enum Due {
    /// The media plan has changed.
    Media,
    /// The replicated state lacks a change.
    Checkpoint(Option<CallEvent>),
    /// The result of an offer/answer exchange must be committed before its 200.
    CommitExchange(Option<CallEvent>),
    /// A target rings.
    Ringing,
    /// The last target has failed.
    DialFailed(Cause),
    /// A target has stopped ringing while others ring on. Its BLF and its agent state follow the replicated legs.
    TargetLeft,
    /// The call ends, backdated by `ago_ms`.
    End { cause: Cause, ago_ms: u64 },
}

#[derive(Debug, Clone)]
pub(super) struct Legs {
    pub(super) info: CallInfo,
    pub(super) settings: CopyOnWrite<Settings>,
    pub(super) phase: Phase,
    pub(super) creation: Creation,
    pub(super) is_end_committed: bool,
    pub(super) caller: Leg,
    pub(super) callees: Vec<Leg>,
    /// Discarded legs, such as a previous owner's. The next checkpoint removes them from the replicated state.
    pub(super) discarded_legs: Vec<LegId>,
    pub(super) held_invites: HeldInvites,
    pub(super) spare_ends: SpareEnds,
    /// The response that the caller gets if the call ends with its cause.
    pub(super) carrier_rejection: Option<CarrierRejection>,
    /// The dialled DID, and the decisions that the call has met.
    pub(super) timeline: tandem_state::calls::Timeline,
    pub(super) outputs: VecDeque<Output>,
    /// Each with the number of outputs that were queued before it.
    due: Vec<(usize, Due)>,
}

impl Legs {
    pub(super) fn new(
        info: CallInfo,
        settings: Settings,
        caller: Leg,
        callees: Vec<Leg>,
        spare_ends: SpareEnds,
    ) -> Legs {
        Legs {
            info,
            settings: settings.into(),
            phase: Phase::Over,
            creation: Creation::Pending,
            is_end_committed: false,
            caller,
            callees,
            discarded_legs: Vec::new(),
            held_invites: HeldInvites::default(),
            spare_ends,
            carrier_rejection: None,
            timeline: Default::default(),
            outputs: VecDeque::new(),
            due: Vec::new(),
        }
    }

    pub(super) fn request(&mut self, due: Due) {
        self.due.push((self.outputs.len(), due));
    }

    /// Asks the call to end with `cause`.
    pub(super) fn request_end(&mut self, cause: Cause) {
        self.request(Due::End { cause, ago_ms: 0 });
    }

    /// Takes the parts' requests, each with the outputs that were queued after it and before the next.
    pub(super) fn take_due(&mut self) -> Vec<(Due, VecDeque<Output>)> {
        let split = |(at, due): (usize, Due)| (due, self.outputs.split_off(at.min(self.outputs.len())));
        let mut taken: Vec<_> = self.due.drain(..).rev().map(split).collect();
        taken.reverse();
        taken
    }
}

impl Legs {
    /// Whether another node owned the call before.
    pub(super) fn has_moved(&self) -> bool {
        self.info.epoch > CallEpoch(1)
    }

    /// Whether the call is in the replicated state and has not begun to end.
    pub(in crate::call) fn is_replicated(&self) -> bool {
        self.creation == Creation::Created && !matches!(self.phase, Phase::Ending { .. } | Phase::Over)
    }

    /// All legs, including those that have ended.
    pub(super) fn all(&self) -> impl DoubleEndedIterator<Item = &Leg> {
        std::iter::once(&self.caller).chain(&self.callees)
    }

    pub(super) fn all_mut(&mut self) -> impl Iterator<Item = &mut Leg> {
        std::iter::once(&mut self.caller).chain(&mut self.callees)
    }

    pub(in crate::call) fn leg_ids(&self) -> impl Iterator<Item = LegId> + '_ {
        self.all().map(|leg| leg.id)
    }

    pub(super) fn leg_mut(&mut self, id: LegId) -> Option<&mut Leg> {
        self.all_mut().find(|leg| leg.id == id)
    }

    pub(super) fn find_leg(&self, id: LegId) -> Option<&Leg> {
        self.all().find(|leg| leg.id == id)
    }

    /// The leg that is bridged to `id`, once a callee has answered.
    pub(super) fn peer_of(&self, id: LegId) -> Option<LegId> {
        let winner = match self.phase {
            Phase::Answering { winner } | Phase::Bridged { winner, .. } => winner,
            Phase::Dialling { .. }
            | Phase::AnsweringLocally { .. }
            | Phase::InFlow { .. }
            | Phase::Ending { .. }
            | Phase::Over => return None,
        };
        match id {
            _ if id == self.caller.id => Some(winner),
            _ if id == winner => Some(self.caller.id),
            _ => None,
        }
    }

    pub(super) fn emit(&mut self, output: impl Into<Output>) {
        self.outputs.push_back(output.into());
    }

    /// Whether the caller is answered and in a call flow.
    pub(super) fn is_in_flow(&self) -> bool {
        let is_answered = matches!(self.phase, Phase::InFlow { .. } | Phase::Dialling { .. });
        is_answered && self.caller.dialog.is_confirmed()
    }

    /// Whether the caller is answered, by a phone or by Tandem.
    pub(super) fn is_answered(&self) -> bool {
        matches!(self.phase, Phase::Bridged { .. }) || self.is_in_flow()
    }

    /// The caller's extension; `None` for a caller on a trunk or a link.
    pub(super) fn caller_extension(&self) -> Option<String> {
        Some(self.caller.party.number.clone()).filter(|_| self.caller.may_use_feature_codes())
    }

    pub(in crate::call) fn winner(&self) -> Option<&Leg> {
        let (Phase::Answering { winner } | Phase::Bridged { winner, .. }) = self.phase else { return None };
        self.callees.iter().find(|leg| leg.id == winner)
    }

    /// The legs that are confirmed or ringing.
    pub(in crate::call) fn legs_in_use(&self) -> impl Iterator<Item = &Leg> {
        self.all().filter(|leg| leg.dialog.is_confirmed() || leg.dialog.may_answer())
    }

    pub(in crate::call) fn confirmed_legs(&self) -> impl Iterator<Item = &Leg> {
        self.all().filter(|leg| leg.dialog.is_confirmed())
    }

    /// The default ring time. The caller's `Expires` limits it until the answer (RFC 3261 section 13.3.1).
    pub(in crate::call) fn ring_ms(&self) -> u64 {
        self.within_caller_expires(self.settings.ring_ms)
    }

    /// The ring time of a direct call that has a carrier's early media, which may be an IVR or a queue.
    pub(in crate::call) fn early_media_ring_ms(&self) -> u64 {
        /// The longest that the PSTN waits for an answer (timer T9 of ITU-T Q.118).
        const EARLY_MEDIA_RING_MS: u64 = 180_000;
        self.within_caller_expires(self.settings.ring_ms.max(EARLY_MEDIA_RING_MS))
    }

    fn within_caller_expires(&self, ms: u64) -> u64 {
        let Stage::Invited { invite, .. } = self.caller.dialog.stage() else { return ms };
        invite.expires().map_or(u64::MAX, |seconds| u64::from(seconds) * 1_000).min(ms)
    }

    pub(in crate::call) fn wait_for_targets(&mut self, now: Now, ring_ms: u64) {
        let ring_until_ms = now.steady_ms.saturating_add(ring_ms);
        self.enter(Phase::Dialling { ringing: Ringing::No, ring_until_ms });
    }

    /// Lets the ring time expire at this moment.
    pub(in crate::call) fn end_ring_time(&mut self, at_ms: u64) {
        if let Phase::Dialling { ring_until_ms, .. } = &mut self.phase {
            *ring_until_ms = at_ms;
        }
    }

    /// Drops the legs that have ended, and returns their media ends for reuse.
    pub(in crate::call) fn free_ends(&mut self) -> Vec<(EndId, SocketAddr)> {
        let is_done = |leg: &mut Leg| leg.is_over() && leg.dialog.pending_bye().is_none();
        let done: Vec<Leg> = self.callees.extract_if(.., is_done).collect();
        for leg in &done {
            self.discarded_legs.push(leg.id);
            self.emit(Effect::UnregisterLeg(leg.id));
        }
        self.spare_ends.extend(
            done.iter().flat_map(|leg| &leg.media.extra_streams).map(|line| (line.end, line.local_address)),
        );
        done.into_iter().map(|leg| (leg.media.end, leg.media.local_address)).collect()
    }

    /// Responds to a request of leg `id` at once, without a body.
    pub(in crate::call) fn respond_without_body(
        &mut self,
        id: LegId,
        key: ServerKey,
        request: &Message,
        status: u16,
        retry_after_s: Option<u32>,
    ) {
        let Some(leg) = self.leg_mut(id) else { return };
        let Some(message) = leg.response(request, status, retry_after_s, None) else { return };
        self.emit(Output::Respond { key, message });
    }

    /// Sends an in-dialog request on leg `id`, and returns its CSeq number.
    pub(in crate::call) fn send_request(
        &mut self,
        id: LegId,
        method: &Method,
        body: Option<(&str, &str)>,
    ) -> Option<u32> {
        let leg = self.leg_mut(id)?;
        let (message, cseq) = (leg.request(method, body, None)?, leg.dialog.local_cseq);
        self.send(id, Some(message));
        Some(cseq)
    }

    /// Starts the transaction of a request on the path of leg `id`, if the request could be built.
    pub(in crate::call) fn send(&mut self, id: LegId, request: Option<Message>) {
        let flow =
            self.find_leg(id).zip(request.as_ref()).map(|(leg, one)| leg.flow_for(one, leg.path.flow()));
        self.outputs.extend(request.zip(flow).map(|(message, flow)| Output::Request { message, flow }));
    }

    /// The same without a transaction, so that nothing is retransmitted.
    pub(in crate::call) fn send_once(&mut self, id: LegId, message: Option<Message>) {
        let flow =
            self.find_leg(id).zip(message.as_ref()).map(|(leg, one)| leg.flow_for(one, leg.path.flow()));
        self.outputs.extend(message.zip(flow).map(|(message, flow)| Effect::Send { message, flow }.into()));
    }

    /// Updates each leg's hold state from its remote SDP. Returns a note if the call was held or resumed.
    pub(in crate::call) fn update_hold(&mut self) -> Option<CallEvent> {
        let before = self.is_held();
        self.all_mut().for_each(|leg| leg.media.remote.settle_hold());
        match (before, self.is_held()) {
            (false, true) => Some(CallEvent::Held),
            (true, false) => Some(CallEvent::Resumed),
            (true, true) | (false, false) => None,
        }
    }

    pub(in crate::call) fn is_held(&self) -> bool {
        self.bridged_legs().any(|leg| leg.holds() || leg.control.is_on_hold)
    }

    /// The caller, and its peer if it has one.
    pub(in crate::call) fn bridged_legs(&self) -> impl Iterator<Item = &Leg> {
        std::iter::once(&self.caller).chain(self.winner())
    }

    /// Swaps the roles of this callee and the caller.
    pub(in crate::call) fn swap_with_caller(&mut self, id: LegId) {
        if let Some(leg) = self.callees.iter_mut().find(|leg| leg.id == id) {
            std::mem::swap(&mut self.caller, leg);
        }
    }
}
