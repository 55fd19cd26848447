//! The call state machine: its legs, its program, its media plan, and the attempts that become CDRs.
//!
//! Tandem is a B2BUA (RFC 7092): each leg is a separate dialog with its own Call-ID, tags, Via and Contact. A two-party
//! call is a program with the single step `dial`; a call that enters a call flow runs that flow. LIFECYCLE.md beside
//! this file lists the states and timers.
//!
//! This module must not depend on sockets, actors, Raft, or the transport that carries a message.

mod attempts;
mod charging;
mod copy_on_write;
mod diagnosis;
mod end;
mod failover;
mod features;
mod flow;
mod interface;
mod leg;
mod media;
mod setup;
mod signalling;

use std::collections::VecDeque;
use std::sync::Arc;

use tandem_media::srtp::Secret;
use tandem_state::Record as _;
use tandem_state::{
    Attempt, CallDirection, CallEpoch, CallId, Cause, ClusterTime, InteractionId, LegId, NodeEpoch, NodeId,
    Party, TenantId,
};

use self::copy_on_write::CopyOnWrite;
use self::failover::checkpoint::CheckpointState;
use crate::machine::{Machine, Now};
pub(crate) use diagnosis::faults_of_refused_invite;
pub use failover::retarget::SignallingPath;
pub use failover::takeover::{Takeover, TakeoverLeg, call_of_invite, invite_of, legs_of};
pub use features::confirmation::{CALLER_NAME_SOURCE, name_recording_id};
pub use features::monitoring::Monitoring;
pub use features::pickup::Pickup;
pub use flow::position::FlowPosition;
pub use flow::targets::{Consultation, ResolveRequest, ResolvedTarget};
pub use flow::{PRIVATE_SPEECH_SOURCE_PREFIX, SPEECH_SOURCE_PREFIX, VOICEMAIL_SOURCE_PREFIX};
pub use interface::{Effect, Input, Output, Proposal};
pub use leg::Leg;
pub use media::extra_streams::{count_extra_streams, extra_streams_of};
pub use media::webrtc::Handshake;
pub use media::{has_unreadable_body, is_relayable, offers_other_family};
pub use setup::{InterruptedCall, Setup, SetupTarget};
pub use signalling::messages::epoch_of_cseq;
pub(crate) use signalling::messages::{ALLOW, last_cseq, unsupported_option_tags};
pub use signalling::push::PushRequest;
pub(crate) use signalling::session_timer::{MIN_SE_S, is_session_interval_too_small};
pub use signalling::stir::SigningOrder;
pub(crate) use signalling::stir::stir_reason;
pub use tandem_media::plan::EndId;

/// Timeouts, identity and key material that a call is configured with.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Settings {
    /// The ring timeout.
    pub ring_ms: u64,
    /// The maximum call duration.
    pub duration_max_ms: u64,
    /// The value of the `User-Agent` and `Server` headers.
    pub product: String,
    /// The secret from which SRTP keys and ICE credentials are derived.
    pub secret: Secret,
    /// The fingerprint of the DTLS certificate for WebRTC, in its SDP form.
    pub fingerprint: Arc<str>,
    /// That of the second certificate, to which a takeover changes if it needs a new handshake.
    pub second_fingerprint: Arc<str>,
}

impl Default for Settings {
    fn default() -> Self {
        Settings {
            ring_ms: 60_000,
            duration_max_ms: 12 * 3_600_000,
            product: concat!("Tandem/", env!("CARGO_PKG_VERSION")).into(),
            secret: Secret::default(),
            fingerprint: "".into(),
            second_fingerprint: "".into(),
        }
    }
}

/// The state of a call, from its first INVITE to its last CDR.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Phase {
    /// The `dial` step is ringing its targets.
    Dialling {
        ringing: Ringing,
        ring_until_ms: u64,
    },
    /// Tandem answers for a call flow. The caller's 200 waits for the answer's checkpoint, which may already be
    /// proposed.
    AnsweringLocally {
        is_proposed: bool,
    },
    /// The caller is connected to Tandem itself, for example to an IVR or voicemail.
    InFlow {
        until_ms: u64,
    },
    /// A callee has answered. The caller's 200 waits for the answer's checkpoint.
    Answering {
        winner: LegId,
    },
    /// Two parties are bridged.
    Bridged {
        winner: LegId,
        until_ms: u64,
    },
    /// The call has ended, and its CDR is not committed yet. `retry_ms` first limits the wait for media statistics, and
    /// after that schedules the next proposal.
    Ending {
        has_stats: bool,
        retry_ms: Option<u64>,
    },
    Over,
}

/// Whether a target is ringing, and whether that is replicated. Replication is delayed so that a phone that answers at
/// once costs no extra Raft log entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Ringing {
    No,
    /// Ringing is proposed at this time, unless a target answers first.
    Since {
        propose_at_ms: u64,
    },
    /// Ringing has been proposed.
    Proposed,
}

/// The outcome of the proposal that creates the call's record. Proposals that depend on the record wait while it is
/// pending.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Creation {
    Pending,
    /// The record exists, so the call's end must be committed too.
    Created,
    /// Creation was refused, or its outcome is unknown. The CDR is proposed as a refused call; the reply shows whether
    /// the record exists after all.
    Missing,
}

/// The state machine of one call.
#[derive(Debug, Clone)]
pub struct Call {
    id: CallId,
    interaction: InteractionId,
    tenant: TenantId,
    node: NodeId,
    node_epoch: NodeEpoch,
    epoch: CallEpoch,
    direction: CallDirection,
    from: Party,
    to: Party,
    start: ClusterTime,
    /// The sum of the steps of cluster time that the times in this machine contain.
    steps_ms: i64,
    settings: CopyOnWrite<Settings>,
    phase: Phase,
    creation: Creation,
    /// The call's end is committed.
    is_end_committed: bool,
    /// The most significant cause among the targets that have failed so far.
    best_cause: Cause,
    max_forwards: u8,
    caller: Leg,
    callees: Vec<Leg>,
    attempt: CopyOnWrite<Attempt>,
    /// The other attempts, made by a call flow.
    other_attempts: Vec<Attempt>,
    /// The attempt that bills the whole inbound call, if the called DID pays for it (decision 0046).
    inbound: Option<Box<Attempt>>,
    /// How long the call had no owner. If it ends before all phones have confirmed that it is still up, this time is
    /// not billed.
    outage_ms: u64,
    flow_state: Option<Box<flow::FlowState>>,
    /// The callee whose early media is relayed to the caller.
    early_media_leg: Option<LegId>,
    early_audio: media::early::EarlyAudio,
    exchange: Option<signalling::reinvite::Exchange>,
    /// A re-INVITE or UPDATE that waits for an ACK before it is relayed.
    deferred_offer: Option<(LegId, tandem_sip::transaction::ServerKey, tandem_sip::message::Message)>,
    infos: Vec<signalling::info::RelayedInfo>,
    outputs: VecDeque<Output>,
    /// Discarded legs, such as a previous owner's. The next checkpoint removes them from the replicated state.
    discarded_legs: Vec<LegId>,
    replicates_invite: bool,
    checkpoint_state: CheckpointState,
    frozen: Option<failover::handover::Frozen>,
    /// The node to which this one has handed the call over.
    successor: Option<NodeId>,
    /// An emergency call: it connects even if Raft cannot commit it.
    is_emergency: bool,
    /// When an emergency call connects without its commit, or repeats the proposal.
    emergency_timer_ms: Option<u64>,
    /// An emergency call was connected without its commit, and none has followed yet.
    is_answer_uncommitted: bool,
    spare_ends: media::extra_streams::SpareEnds,
    /// An input that waits for more media ends to be opened.
    deferred_input: Option<Box<Input>>,
    transfer: Option<features::transfer::Transfer>,
    left_queue: Option<Box<features::agent_drop::LeftQueue>>,
    credit: charging::Credit,
    diagnosis: diagnosis::Diagnosis,
    carrier_rejection: Option<signalling::carrier_rejection::CarrierRejection>,
    recorder: features::recording::Recorder,
    /// The language in which call flows speak numbers.
    language: tandem_callflow::Language,
    monitoring: Option<Monitoring>,
    control: features::control::Control,
    streams: features::streams::Streams,
    /// Set when Tandem originates the call. The first leg to answer becomes the caller and enters this call flow.
    originate_to: Option<FlowPosition>,
}

impl Call {
    pub fn id(&self) -> CallId {
        self.id
    }

    /// The call epoch under which this machine owns the call.
    pub fn epoch(&self) -> CallEpoch {
        self.epoch
    }

    /// The epoch of the lease under which the node owns the call.
    pub fn node_epoch(&self) -> NodeEpoch {
        self.node_epoch
    }

    pub fn tenant(&self) -> TenantId {
        self.tenant
    }

    /// The original caller and callee.
    pub fn parties(&self) -> (Party, Party) {
        (self.from.clone(), self.to.clone())
    }

    /// Whether another node owned the call before.
    fn has_moved(&self) -> bool {
        self.epoch > CallEpoch(1)
    }

    /// Whether the call is in the replicated state and has not begun to end.
    pub fn is_replicated(&self) -> bool {
        self.creation == Creation::Created && !matches!(self.phase, Phase::Ending { .. } | Phase::Over)
    }

    /// The IDs of all legs, including those that have ended.
    pub fn leg_ids(&self) -> impl Iterator<Item = LegId> + '_ {
        std::iter::once(self.caller.id).chain(self.callees.iter().map(|leg| leg.id))
    }

    fn leg_mut(&mut self, id: LegId) -> Option<&mut Leg> {
        if self.caller.id == id {
            return Some(&mut self.caller);
        }
        self.callees.iter_mut().find(|leg| leg.id == id)
    }

    fn find_leg(&self, id: LegId) -> Option<&Leg> {
        std::iter::once(&self.caller).chain(&self.callees).find(|leg| leg.id == id)
    }

    /// The leg that is bridged to `id`, once a callee has answered.
    fn peer_of(&self, id: LegId) -> Option<LegId> {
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

    /// Moves the call's times with a step of cluster time, so that the step is in no duration.
    fn follow_time_step(&mut self, now: Now) {
        let by_ms = now.steps_ms.saturating_sub(std::mem::replace(&mut self.steps_ms, now.steps_ms));
        if by_ms == 0 {
            return;
        }
        self.start.shift_times(by_ms);
        self.attempts_mut().for_each(|attempt| attempt.shift_times(by_ms));
        let legs = std::iter::once(&mut self.caller).chain(&mut self.callees);
        legs.for_each(|leg| leg.answered.shift_times(by_ms));
    }

    fn emit(&mut self, output: impl Into<Output>) {
        self.outputs.push_back(output.into());
    }

    fn dispatch(&mut self, now: Now, input: Input) {
        match input {
            Input::Cancelled => self.on_cancel(now),
            Input::CancelledLeg(leg) if leg == self.caller.id => self.on_cancel(now),
            // A transferor's CANCEL crossed the transfer.
            Input::CancelledLeg(_) => {}
            Input::CallerGone => self.on_caller_gone(now),
            Input::Request { leg, key, message, flow } => self.on_request(now, leg, key, message, flow),
            Input::Ack { leg, message } => {
                self.on_ack(now, leg, &message);
                self.resume_deferred_offer(now);
            }
            Input::Response { leg, message } => self.on_response(now, leg, message),
            Input::RequestTimeout { leg, method, cseq } => self.on_request_timeout(now, leg, &method, cseq),
            Input::Proposed { kind, outcome } => self.on_proposal_outcome(now, kind, outcome),
            Input::EndsOpened(ends) => self.on_ends_opened(now, ends),
            Input::TargetsResolved(sought) => self.on_targets_resolved(now, sought),
            Input::VoicemailList(messages) => self.on_voicemail_list(now, messages),
            Input::QueueStatus(standing) => self.on_queue_status(now, standing),
            Input::QueueEvent(turn) => self.on_queue_event(now, turn),
            Input::BotTransfer(_) | Input::FlowEvent(tandem_callflow::Event::Stream(_)) => {
                self.on_bot_input(now, input)
            }
            Input::FlowEvent(event) => self.run_step(now, event),
            Input::ConferenceHost { at } => self.set_conference_node(at),
            Input::RecordingDecision(what) => self.on_recording_decision(what),
            Input::Monitoring(heard) => self.set_monitoring(heard),
            Input::Pickup(joiner) => self.on_pickup(now, *joiner),
            Input::Control(order) => self.on_control(now, *order),
            Input::Dtmf { end, digit } => self.on_dtmf(now, end, digit),
            Input::WebhookResponse { number, answer } => self.on_webhook_response(now, number, answer),
            Input::FaxNegotiated => self.on_fax_negotiated(),
            Input::CallerNamed(name) => self.on_caller_named(name),
            Input::Streamed(is_streamed) => self.on_streams_changed(is_streamed),

            Input::Played(clip) => self.on_played(now, clip),
            Input::MediaTimeout { since_ms } => self.on_media_timeout(now, since_ms),
            Input::RtpHost { end, host } => self.remember_rtp_host(end, host),
            Input::NoRtpAfterTakeover(end) => self.request_new_port(end),
            Input::PortOpened { end, address } => self.repeat_offer(now, end, address),
            Input::EndMediaTimeout { end, since_ms } => self.ping_silent_leg(now, end, since_ms),
            Input::Handshake { end, handshake } => self.on_dtls_handshake(end, handshake),
            Input::PacketCount(packets) => self.on_agent_packets(now, packets),
            Input::MediaEvidence(evidence) => self.diagnosis.evidence = evidence,
            Input::MediaStats(quality) => self.on_media_stats(now, quality),
            // Forwarded by a previous owner. Like any CANCEL, it has no effect on an answered call.
            Input::HangUp(Cause::Cancelled) => self.on_cancel(now),
            Input::HangUp(cause) => self.finish(now, cause),
            Input::OwnershipLost => self.on_ownership_lost(),
            Input::NewLease { epoch } => self.on_new_lease(epoch),
            Input::Move { to } => self.hand_over(now, to),
            Input::FlowLost { leg, paths } => self.on_flow_lost(now, leg, paths),
            Input::Reachable { leg, path } => self.on_reachable(now, leg, path),
            Input::Pushed { leg, is_accepted } => self.on_pushed(now, leg, is_accepted),
            Input::PhoneWoke { leg, revision, target } => self.on_phone_woke(now, leg, revision, *target),
            #[cfg(feature = "faults")]
            #[expect(clippy::panic, reason = "this is what the fault switch is for")]
            Input::Fault => panic!("the fault switch of test builds"),
        }
    }
}

impl Machine for Call {
    type Input = Input;
    type Output = Output;

    fn handle_input(&mut self, now: Now, input: Input) {
        self.follow_time_step(now);
        let input = self.queue_if_frozen(input).and_then(|input| self.defer_if_short_of_ends(input));
        input.into_iter().for_each(|input| self.dispatch(now, input));
        self.update_handover(now);
        self.update_connected_lines(now);
        self.move_to_conference_node(now);
        self.update_recording(now);
        self.update_paid_time(now);
    }

    fn poll_output(&mut self) -> Option<Output> {
        let mut output = self.outputs.pop_front()?;
        if let Output::Effect(Effect::Propose { command, .. }) = &mut output
            && let Some(change) = command.call_change_mut()
        {
            change.time_offset_ms = self.steps_ms;
        }
        Some(output)
    }

    fn poll_timeout(&self) -> Option<u64> {
        if let Some(frozen) = &self.frozen {
            return frozen.poll_timeout();
        }
        let phase = match self.phase {
            Phase::Dialling { ringing: Ringing::Since { propose_at_ms }, ring_until_ms } => {
                let is_created = self.creation == Creation::Created;
                Some(if is_created { propose_at_ms.min(ring_until_ms) } else { ring_until_ms })
            }
            Phase::Dialling { ring_until_ms, .. } => Some(ring_until_ms),
            Phase::Bridged { until_ms, .. } | Phase::InFlow { until_ms } => Some(until_ms),
            Phase::Ending { retry_ms, .. } => retry_ms,
            Phase::AnsweringLocally { .. } | Phase::Answering { .. } | Phase::Over => None,
        };
        let legs = std::iter::once(&self.caller).chain(&self.callees).filter_map(Leg::poll_timeout);
        let others = [
            self.wake_ms(),
            self.emergency_timer_ms,
            self.early_audio_timer_ms(),
            self.credit.poll_timeout(),
            self.recorder.poll_timeout(),
            self.handover_timer_ms(),
        ]
        .into_iter()
        .flatten();
        phase.into_iter().chain(others).chain(legs).min()
    }

    fn handle_timeout(&mut self, now: Now) {
        self.follow_time_step(now);
        if self.frozen.is_some() {
            return self.on_move_timer(now);
        }
        match self.phase {
            Phase::Dialling { ring_until_ms, .. } if now.steady_ms >= ring_until_ms => {
                self.on_ring_timeout(now)
            }
            Phase::Dialling { .. } => {
                self.propose_ringing(now);
                self.expire_push_waits(now);
                self.fail_unresponsive_targets(now);
                self.expire_confirmations(now);
            }
            Phase::Bridged { until_ms, .. } | Phase::InFlow { until_ms } if now.steady_ms >= until_ms => {
                self.finish(now, Cause::MaxDuration)
            }
            Phase::Ending { retry_ms: Some(at), .. } if now.steady_ms >= at => self.on_end_timer(),
            Phase::AnsweringLocally { .. }
            | Phase::InFlow { .. }
            | Phase::Answering { .. }
            | Phase::Bridged { .. }
            | Phase::Ending { .. }
            | Phase::Over => {}
        }
        self.on_early_audio_timer(now);
        self.on_credit_timer(now);
        self.on_emergency_timer(now);
        self.on_step_timer(now);
        self.retransmit_2xx(now);
        self.retransmit_provisional(now);
        self.on_session_timer(now);
        self.update_handover(now);
        self.update_connected_lines(now);
        self.update_recording(now);
        self.update_paid_time(now);
    }

    fn is_finished(&self) -> bool {
        self.phase == Phase::Over
    }
}

#[cfg(test)]
mod tests;
