//! The call state machine: its legs, its program, its media plan, and the attempts that become CDRs.
//!
//! Tandem is a B2BUA (RFC 7092): each leg is a separate dialog with its own Call-ID, tags, Via and Contact. A two-party
//! call is a program with the single step `dial`; a call that enters a call flow runs that flow. LIFECYCLE.md beside
//! this file lists the states and timers.
//!
//! **The rule for `follow_up`.** A part of the call sees only `Legs`, so it asks for the rest with `Legs::request`: a
//! new media plan, a checkpoint, the call's end. Nothing happens until `Call::follow_up`, which runs after each input.
//! A method of `Call` that calls a part, and then reads the phase, the record or the media plan, or calls another part,
//! must call `follow_up` between the two. Otherwise it acts on a call that is about to change or to end.
//!
//! This module must not depend on sockets, actors, Raft, or the transport that carries a message.

mod attempts;
mod channel_release;
mod charging;
mod copy_on_write;
mod diagnosis;
mod end;
mod failover;
mod features;
mod flow;
mod interface;
mod leg;
mod legs;
mod media;
mod phase;
mod queries;
mod release;
mod setup;
mod shell;
mod signalling;
mod timeline;

use std::sync::Arc;

pub(crate) use diagnosis::faults_of_refused_invite;
pub use failover::late_hangup::Outage;
pub use failover::takeover::{Takeover, TakeoverLeg, call_of_invite, invite_of, legs_of};
pub(crate) use failover::takeover::{
    hop_of_answered_leg, invite_of_link, is_answer_to_previous_owner, leg_of_pickup,
};
pub use features::confirmation::{CALLER_NAME_SOURCE, name_recording_id};
pub use features::emergency::provisional_cdr;
pub use features::monitoring::Monitoring;
pub use features::pickup::Pickup;
pub use flow::position::FlowPosition;
pub use flow::targets::{Consultation, ResolveRequest, ResolvedTarget};
pub use flow::trunk_test::{TestInput, TestSide};
pub use flow::{PRIVATE_SPEECH_SOURCE_PREFIX, SPEECH_SOURCE_PREFIX, VOICEMAIL_SOURCE_PREFIX};
pub use interface::{Effect, Input, Output, Proposal};
pub use leg::{Leg, SignallingPath};
pub use media::extra_streams::{count_extra_streams, extra_streams_of};
pub use media::webrtc::Handshake;
pub use media::{has_unreadable_body, is_relayable, offers_other_family};
pub(crate) use setup::CSEQ_BLOCK;
pub use setup::{InterruptedCall, Setup, SetupTarget};
pub use shell::{Awaited, Shell};
pub(crate) use signalling::messages::{ALLOW, last_cseq, unsupported_option_tags};
pub use signalling::messages::{PRODUCT, epoch_of_cseq};
pub use signalling::push::PushRequest;
pub(crate) use signalling::session_timer::{MIN_SE_S, is_session_interval_too_small};
pub use signalling::stir::SigningOrder;
pub(crate) use signalling::stir::stir_reason;
pub use tandem_media::plan::EndId;
use tandem_media::srtp::Secret;
use tandem_state::{CallEpoch, CallId, Cause, NodeEpoch, Party, Record as _, TenantId};
pub(crate) use timeline::dialled_did;

use self::attempts::Attempts;
use self::channel_release::ChannelRelease;
use self::diagnosis::Diagnosis;
use self::failover::checkpoint::CheckpointState;
use self::failover::commit_gate::CommitGate;
use self::failover::handover::NodeHandover;
use self::features::control::Control;
use self::features::emergency::Emergency;
use self::features::mobile::Mobility;
use self::features::recording::Recorder;
use self::features::streams::Streams;
use self::features::transfer::Transfers;
use self::flow::FlowRunner;
use self::legs::{Due, Legs};
use self::phase::{Phase, Ringing};
use self::signalling::dial::Dialling;
use self::signalling::info::InfoRelay;
use self::signalling::reinvite::OfferAnswer;
use crate::machine::{Machine, Now};

/// Timeouts, identity and key material that a call is configured with.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Settings {
    /// The ring timeout.
    pub ring_ms: u64,
    /// The maximum call duration.
    pub duration_max_ms: u64,
    /// The secret from which SRTP keys and ICE credentials are derived.
    pub secret: Secret,
    /// The fingerprint of the DTLS certificate for WebRTC, in its SDP form.
    pub fingerprint: Arc<str>,
    /// That of the second certificate, to which a takeover changes if it needs a new handshake.
    pub second_fingerprint: Arc<str>,
    /// With dual stack, the address in the SDP for IPv6 parties. The addresses of media ends are IPv4 then.
    pub rtp_ipv6: Option<std::net::Ipv6Addr>,
    /// Set if parties inside the node's NAT get its local RTP address.
    pub nat: Option<Arc<tandem_state::nodes::nat::Nat>>,
    /// The codecs that this node can transcode.
    pub codecs: tandem_sip::sdp::own::Codecs,
}

impl Default for Settings {
    fn default() -> Self {
        Settings {
            ring_ms: 60_000,
            duration_max_ms: 12 * 3_600_000,
            secret: Secret::default(),
            fingerprint: "".into(),
            second_fingerprint: "".into(),
            rtp_ipv6: None,
            nat: None,
            codecs: Default::default(),
        }
    }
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

/// The state machine of one call. It passes each input to the part that it concerns, and carries out what the parts ask
/// of each other. A part works on [`Legs`] and [`Attempts`], and never calls back into the `Call`.
#[derive(Debug, Clone)]
pub struct Call {
    legs: Legs,
    attempts: Attempts,
    dialling: Dialling,
    offers: OfferAnswer,
    info_relay: InfoRelay,
    flow: FlowRunner,
    transfers: Transfers,
    mobility: Mobility,
    control: Control,
    emergency: Emergency,
    recorder: Recorder,
    streams: Streams,
    monitoring: Option<Monitoring>,
    diagnosis: Diagnosis,
    checkpoint_state: CheckpointState,
    early_answer: failover::early_answer::EarlyAnswer,
    node_handover: NodeHandover,
    channel_release: ChannelRelease,
    commit_gate: CommitGate,
    /// An input that waits for more media ends to be opened.
    deferred_input: Option<Box<Input>>,
}

impl Call {
    pub fn id(&self) -> CallId {
        self.legs.info.id
    }

    /// The call epoch under which this machine owns the call.
    pub fn epoch(&self) -> CallEpoch {
        self.legs.info.epoch
    }

    /// The epoch of the lease under which the node owns the call.
    pub fn node_epoch(&self) -> NodeEpoch {
        self.legs.info.node_epoch
    }

    pub fn tenant(&self) -> TenantId {
        self.legs.info.tenant
    }

    /// The original caller and callee.
    pub fn parties(&self) -> (Party, Party) {
        (self.legs.info.from.clone(), self.legs.info.to.clone())
    }

    /// Moves the call's times with a step of cluster time, so that the step is in no duration.
    fn follow_time_step(&mut self, now: Now) {
        let by_ms =
            now.steps_ms.saturating_sub(std::mem::replace(&mut self.legs.info.steps_ms, now.steps_ms));
        if by_ms == 0 {
            return;
        }
        self.legs.info.start.shift_times(by_ms);
        self.attempts.all_mut().for_each(|attempt| attempt.shift_times(by_ms));
        self.legs.all_mut().for_each(|leg| leg.dialog.shift_times(by_ms));
    }

    /// Carries out what the parts have asked for. The resulting outputs take the place of each request.
    fn follow_up(&mut self, now: Now) {
        for (due, later) in self.legs.take_due() {
            match due {
                Due::Media => self.set_media(),
                Due::Checkpoint(note) => self.checkpoint(note),
                Due::CommitExchange(note) => {
                    self.checkpoint_state.mark_outdated(None);
                    self.legs.propose_checkpoint(Proposal::Exchange, self.record().current_change(note));
                }
                Due::Ringing => self.transfers.note_ringing(),
                Due::TargetLeft => {
                    self.flow.mark_changed();
                    self.checkpoint_progress();
                }
                // A redirect's target is about to ring.
                Due::DialFailed(_) if self.flow.is_resolving() => {}
                Due::DialFailed(cause) => self.on_dial_failed(now, cause),
                Due::End { cause, ago_ms } => self.finish_as_of(now, ago_ms, cause),
            }
            self.follow_up(now);
            self.legs.outputs.extend(later);
        }
    }

    /// The last part of each input and timeout.
    fn conclude(&mut self, now: Now) {
        self.recorder.update(&mut self.legs, &self.flow, &self.transfers, now);
        self.follow_up(now);
        self.legs.propose_invites();
        self.follow_up(now);
        self.legs.hold_or_send_invites(now);
        self.attempts.update_paid_time(now);
        self.channel_release.update(&mut self.legs, now);
        if self.transfers.is_active() || self.flow.position().is_some_and(FlowPosition::is_at_queue) {
            self.commit_gate.close_for_invites(now, &self.legs.outputs);
        }
        let awaits_commit = match self.legs.phase {
            _ if self.node_handover.is_frozen() => false,
            Phase::Ending { .. } | Phase::Over => false,
            Phase::Answering { .. } => true,
            _ => self.checkpoint_state != CheckpointState::Idle || self.flow.awaits_node(),
        };
        let has_released = self.commit_gate.pass(now, &mut self.legs.outputs, awaits_commit);
        if has_released && self.legs.is_answered() && !self.node_handover.is_frozen() {
            self.checkpoint(None);
        }
    }

    fn dispatch(&mut self, now: Now, input: Input) {
        match input {
            Input::Cancelled => self.legs.on_cancel(),
            Input::CancelledLeg(leg) if leg == self.legs.caller.id => self.legs.on_cancel(),
            // A transferor's CANCEL crossed the transfer.
            Input::CancelledLeg(_) => {}
            Input::CallerGone => self.legs.on_caller_gone(),
            Input::Request { leg, key, message, flow } => self.on_request(now, leg, key, message, flow),
            Input::Ack { leg, message, flow } => {
                self.on_ack(now, leg, &message, flow);
                self.follow_up(now);
                self.resume_deferred_offer(now);
            }
            Input::Response { leg, message } => self.on_response(now, leg, message),
            Input::RequestTimeout { leg, method, cseq } => {
                self.on_request_failed(now, leg, &method, cseq, 408)
            }
            Input::TransportError { leg, method, cseq } => {
                self.on_request_failed(now, leg, &method, cseq, 503)
            }
            Input::Proposed { kind, outcome } => self.on_proposal_outcome(now, kind, outcome),
            Input::EndsOpened(ends) => self.on_ends_opened(now, ends),
            Input::TargetsResolved(sought) => self.on_targets_resolved(now, sought),
            Input::VoicemailList(messages) => self.on_voicemail_list(now, messages),
            Input::NothingRecorded if self.flow.withdraw_confirmation() => self.set_media(),
            Input::NothingRecorded => {}
            Input::QueueStatus(standing) => self.on_queue_status(now, standing),
            Input::QueueEvent(queue, turn) => self.on_queue_event(now, queue, turn),
            Input::BotTransfer(_) | Input::FlowEvent(tandem_callflow::Event::Stream(_)) => {
                self.on_bot_input(now, input)
            }
            // A member has answered while the next ones were looked up.
            Input::FlowEvent(tandem_callflow::Event::RingTurn(_))
                if !matches!(self.legs.phase, Phase::Dialling { .. } | Phase::InFlow { .. }) => {}
            Input::FlowEvent(tandem_callflow::Event::ExtensionSearched(_)) if !self.legs.is_in_flow() => {}
            Input::FlowEvent(event) => self.run_step(now, event),
            Input::ConferenceHost { at } => {
                self.flow.set_conference_node(Some(at).filter(|at| *at != self.legs.info.node))
            }
            Input::RecordingDecision(what) => self.recorder.on_decision(&mut self.legs, what),
            Input::RecordingNotice(what) => self.recorder.on_notice(&mut self.legs, &what),
            Input::Monitoring(heard) => self.set_monitoring(heard),
            Input::Test(order) => order.carry_out(self, now),
            Input::Pickup(joiner) => self.on_pickup(now, *joiner),
            Input::Control(order) => self.on_control(now, *order, None),
            Input::LinksInspected { found, order } => self.on_control(now, *order, Some(*found)),
            Input::Dtmf { end, digit } | Input::WithheldDtmf { end, digit }
                if self.legs.is_second_key_in_media(now, end, digit) => {}
            Input::Dtmf { end, digit } => self.on_dtmf(now, end, digit, false),
            Input::WithheldDtmf { end, digit } => self.on_dtmf(now, end, digit, true),
            Input::WebhookResponse { number, answer } => self.on_webhook_response(now, number, answer),
            Input::FaxNegotiated => self.flow.on_fax_negotiated(&mut self.legs),
            Input::CallerNamed(name) => self.flow.on_caller_named(&mut self.legs, name),
            Input::Streamed(is_streamed) => self.streams.on_changed(&mut self.legs, is_streamed),

            Input::Played(clip) => self.on_played(now, clip),
            Input::MediaTimeout { since_ms } => self.legs.on_media_timeout(since_ms),
            Input::RtpHost { end, host } => self.legs.remember_rtp_host(end, host),
            Input::NoRtpAfterTakeover(end) => self.legs.request_new_port(end),
            Input::PortOpened { end, address } => self.offers.repeat_offer(&mut self.legs, now, end, address),
            Input::EndMediaTimeout { end, since_ms } => self.legs.ping_silent_leg(now, end, since_ms),
            Input::Handshake { end, handshake } => self.legs.on_dtls_handshake(end, handshake),
            Input::PacketCount(packets) => self.on_agent_packets(now, packets),
            Input::OwnSilence { ends, fault_ms } => {
                self.attempts.drop_own_silence(&self.legs, now, &ends, fault_ms)
            }
            Input::LateHangup { ends, outage } => {
                self.attempts.backdate_hangup(&self.legs, now, &ends, outage)
            }
            Input::MediaEvidence(evidence) => self.diagnosis.evidence = evidence,
            Input::PartyMedia(parties) => self.diagnosis.parties = parties,
            Input::MediaStats(quality) => self.on_media_stats(now, quality),
            // Forwarded by a previous owner. Like any CANCEL, it has no effect on an answered call.
            Input::HangUp(Cause::Cancelled) => self.legs.on_cancel(),
            Input::HangUp(cause) => self.finish(now, cause),
            Input::OwnershipLost => self.on_ownership_lost(),
            Input::NewLease { epoch } => self.legs.on_new_lease(epoch),
            Input::Move { to } => self.hand_over(now, to),
            Input::FlowLost { leg, paths, ago_ms } => self.on_flow_lost(now, leg, paths, ago_ms),
            Input::ConsultationRemains(call) => self.legs.emit(Effect::HangUpConsultation(call)),
            Input::Reachable { leg, path } => self.offers.on_reachable(&mut self.legs, now, leg, path),
            Input::Pushed { leg, is_accepted } => {
                self.dialling.on_pushed(&mut self.legs, &mut self.attempts, now, leg, is_accepted)
            }
            Input::PhoneWoke { leg, revision, target } => {
                self.dialling.on_phone_woke(&mut self.legs, &mut self.attempts, now, leg, revision, *target)
            }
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
        let input =
            self.node_handover.queue_if_frozen(input).and_then(|input| self.defer_if_short_of_ends(input));
        if let Some(input) = input.and_then(|input| self.node_handover.defer_pickup(&self.legs, now, input)) {
            self.dispatch(now, input);
        }
        self.follow_up(now);
        if let Some(pickup) = self.node_handover.take_due_pickup(&self.legs, now) {
            self.on_pickup(now, pickup);
            self.follow_up(now);
        }
        self.resume_dial(now);
        if let Some(order) = self.control.follow_codec_change(&mut self.legs, &mut self.offers, now) {
            self.on_control(now, order, None);
            self.follow_up(now);
        }
        self.offers.release_held_ack(&mut self.legs);
        self.flow.follow_hold(&self.legs, now);
        self.update_handover(now);
        self.update_connected_lines(now);
        let is_changing = self.node_handover.is_frozen() || self.mobility.is_active();
        if !is_changing && self.offers.is_idle() && self.deferred_input.is_none() {
            self.offers.stream_renewal.advance(&mut self.legs, now);
            let needs_audio = self.recorder.is_enabled() || self.streams.needs_audio();
            if needs_audio && !self.is_unsettled() && !self.transfers.is_active() {
                self.control.make_decodable(&mut self.legs, &mut self.offers, now);
            }
        }
        self.move_to_conference_node(now);
        self.conclude(now);
    }

    fn poll_output(&mut self) -> Option<Output> {
        let mut output = self.legs.outputs.pop_front()?;
        if let Output::Effect(Effect::Propose { command, .. }) = &mut output
            && let Some(change) = command.call_change_mut()
        {
            change.time_offset_ms = self.legs.info.steps_ms;
        }
        Some(output)
    }

    fn poll_timeout(&self) -> Option<u64> {
        if self.node_handover.is_frozen() {
            return self.node_handover.poll_timeout();
        }
        let phase = match self.legs.phase {
            Phase::Dialling { ringing: Ringing::Since { propose_at_ms }, ring_until_ms } => {
                let is_created = self.legs.creation == Creation::Created;
                Some(if is_created { propose_at_ms.min(ring_until_ms) } else { ring_until_ms })
            }
            Phase::Dialling { ring_until_ms, .. } => Some(ring_until_ms),
            Phase::Bridged { until_ms, .. } | Phase::InFlow { until_ms } => Some(until_ms),
            Phase::Ending { retry_ms, .. } => retry_ms,
            Phase::AnsweringLocally { .. } | Phase::Answering { .. } | Phase::Over => None,
        };
        let legs = self.legs.all().filter_map(Leg::poll_timeout);
        let others = [
            self.flow.wake_ms(&self.legs),
            self.emergency.poll_timeout(),
            self.dialling.early_audio_timer_ms(&self.legs),
            self.attempts.credit.poll_timeout(),
            self.attempts.pacing.poll_timeout(),
            self.legs.held_invites.poll_timeout(),
            self.node_handover.pickup_timeout(),
            self.recorder.poll_timeout(),
            self.mobility.poll_timeout(),
            self.channel_release.poll_timeout(),
            self.commit_gate.poll_timeout(),
        ]
        .into_iter()
        .flatten();
        phase.into_iter().chain(others).chain(legs).min()
    }

    fn handle_timeout(&mut self, now: Now) {
        self.follow_time_step(now);
        if self.node_handover.is_frozen() {
            self.on_move_timer(now);
            return self.follow_up(now);
        }
        match self.legs.phase {
            Phase::Dialling { ring_until_ms, .. } if now.steady_ms >= ring_until_ms => {
                self.on_ring_timeout(now)
            }
            Phase::Dialling { .. } => {
                self.legs.propose_ringing(now);
                self.dialling.expire_push_waits(&mut self.legs, &mut self.attempts, now);
                self.follow_up(now);
                self.dialling.fail_unresponsive_targets(&mut self.legs, &mut self.attempts, now);
                self.follow_up(now);
                self.dialling.expire_confirmations(&mut self.legs, &mut self.attempts, now);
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
        self.follow_up(now);
        if let Some(pickup) = self.node_handover.take_due_pickup(&self.legs, now) {
            self.on_pickup(now, pickup);
            self.follow_up(now);
        }
        self.dialling.on_early_audio_timer(&mut self.legs, now);
        self.follow_up(now);
        self.on_credit_timer(now);
        self.follow_up(now);
        self.on_emergency_timer(now);
        self.on_step_timer(now);
        self.forward_unanswered(now);
        self.run_in_call_codes(now);
        self.follow_up(now);
        self.legs.retransmit_2xx(&mut self.attempts, now);
        self.follow_up(now);
        self.legs.retransmit_provisional(now);
        self.follow_up(now);
        self.offers.on_session_timer(&mut self.legs, now);
        self.follow_up(now);
        self.update_handover(now);
        self.update_connected_lines(now);
        self.conclude(now);
    }

    fn is_finished(&self) -> bool {
        self.legs.phase == Phase::Over
    }
}

#[cfg(test)]
mod tests;
