//! The call state machine: its legs, its program, its media plan, and the attempts that become CDRs.
//!
//! Tandem is a B2BUA (RFC 7092): each leg is a separate dialog with its own Call-ID, tags, Via and Contact. A two-party
//! call is a program with the single step `dial`; a call that enters a call flow runs that flow. LIFECYCLE.md beside
//! this file lists the states and timers.
//!
//! This module must not depend on sockets, actors, Raft, or the transport that carries a message.

mod attempts;
mod charging;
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
use tandem_state::{
    Attempt, CallDirection, CallEpoch, CallId, Cause, ClusterTime, InteractionId, LegId, NodeEpoch, NodeId,
    Party, TenantId,
};

use self::failover::checkpoint::Telling;
use crate::machine::{Machine, Now};
pub use failover::retarget::Way;
pub use failover::takeover::{TakenLeg, Takeover, begun_by, invite_of, legs_of};
pub use features::confirmation::{NAME, name_of};
pub use features::monitoring::Heard;
pub use features::pickup::Joiner;
pub use flow::MESSAGE;
pub use flow::position::Place;
pub use flow::targets::{Sought, Wanted};
pub use interface::{Chore, Input, Output, Proposal};
pub use leg::Leg;
pub use media::extra_streams::{beside, lines_beside};
pub use media::is_relayable;
pub use media::webrtc::Handshake;
pub use setup::{Interrupted, Setup, SetupTarget};
pub use signalling::messages::epoch_of_cseq;
pub(crate) use signalling::messages::{ALLOW, last_cseq, unknown_to_calls};
pub(crate) use signalling::session_timer::{SESSION_MIN, is_too_short};
pub use tandem_media::plan::EndId;

/// Timeouts, identity and key material that a call is configured with.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Settings {
    /// The ring timeout.
    pub ring_ms: u64,
    /// The maximum call duration.
    pub talk_max_ms: u64,
    /// The value of the `User-Agent` and `Server` headers.
    pub product: String,
    /// The secret from which SRTP keys and ICE credentials are derived.
    pub secret: Secret,
    /// The fingerprint of the DTLS certificate for WebRTC, in its SDP form.
    pub fingerprint: Arc<str>,
}

impl Default for Settings {
    fn default() -> Self {
        Settings {
            ring_ms: 60_000,
            talk_max_ms: 12 * 3_600_000,
            product: concat!("Tandem/", env!("CARGO_PKG_VERSION")).into(),
            secret: Secret::default(),
            fingerprint: "".into(),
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
    Greeting {
        is_told: bool,
    },
    /// The caller is connected to Tandem itself, for example to an IVR or voicemail.
    Served {
        until_ms: u64,
    },
    /// A callee has answered. The caller's 200 waits for the answer's checkpoint.
    Answering {
        winner: LegId,
    },
    /// Two parties are bridged.
    Talking {
        winner: LegId,
        until_ms: u64,
    },
    /// The call has ended, and its CDR is not committed yet. `retry_ms` first limits the wait for media statistics, and
    /// after that schedules the next proposal.
    Ending {
        figures: bool,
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
        note_ms: u64,
    },
    /// Ringing has been proposed.
    Noted,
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
    settings: Settings,
    phase: Phase,
    create: Creation,
    /// The call's end is committed.
    recorded: bool,
    /// The most significant cause among the targets that have failed so far.
    best_cause: Cause,
    max_forwards: u8,
    caller: Leg,
    callees: Vec<Leg>,
    attempt: Attempt,
    /// The other attempts, made by a call flow.
    tries: Vec<Attempt>,
    /// The attempt that bills the whole inbound call, if the called DID pays for it (decision 0046).
    inbound: Option<Box<Attempt>>,
    /// How long the call had no owner. If it ends before all phones have confirmed that it is still up, this time is
    /// not billed.
    outage_ms: u64,
    running: Option<Box<flow::Running>>,
    /// The callee whose early media is relayed to the caller.
    early: Option<LegId>,
    exchange: Option<signalling::reinvite::Exchange>,
    infos: Vec<signalling::info::Passed>,
    outputs: VecDeque<Output>,
    /// Discarded legs, such as a previous owner's. The next checkpoint removes them from the replicated state.
    gone: Vec<LegId>,
    keeps_invite: bool,
    telling: Telling,
    frozen: Option<failover::handover::Frozen>,
    /// An emergency call: it connects even if Raft cannot commit it.
    is_help: bool,
    /// When an emergency call connects without its commit, or repeats the proposal.
    help_ms: Option<u64>,
    spare: media::extra_streams::Spare,
    /// An input that waits for more media ends to be opened.
    held_back: Option<Box<Input>>,
    transfer: Option<features::transfer::Transfer>,
    credit: charging::Credit,
    verdict: Option<signalling::carrier_rejection::Verdict>,
    recorder: features::recording::Recorder,
    heard: Option<Heard>,
    /// Set when Tandem originates the call. The first leg to answer becomes the caller and enters this call flow.
    summons: Option<Place>,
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
    pub fn is_recorded(&self) -> bool {
        self.create == Creation::Created && !matches!(self.phase, Phase::Ending { .. } | Phase::Over)
    }

    /// The IDs of all legs, including those that have ended.
    pub fn leg_ids(&self) -> impl Iterator<Item = LegId> + '_ {
        std::iter::once(self.caller.id).chain(self.callees.iter().map(|leg| leg.id))
    }

    fn leg(&mut self, id: LegId) -> Option<&mut Leg> {
        if self.caller.id == id {
            return Some(&mut self.caller);
        }
        self.callees.iter_mut().find(|leg| leg.id == id)
    }

    fn leg_of(&self, id: LegId) -> Option<&Leg> {
        std::iter::once(&self.caller).chain(&self.callees).find(|leg| leg.id == id)
    }

    /// The leg that is bridged to `id`, once a callee has answered.
    fn peer_of(&self, id: LegId) -> Option<LegId> {
        let winner = match self.phase {
            Phase::Answering { winner } | Phase::Talking { winner, .. } => winner,
            Phase::Dialling { .. }
            | Phase::Greeting { .. }
            | Phase::Served { .. }
            | Phase::Ending { .. }
            | Phase::Over => return None,
        };
        match id {
            _ if id == self.caller.id => Some(winner),
            _ if id == winner => Some(self.caller.id),
            _ => None,
        }
    }

    fn put(&mut self, output: impl Into<Output>) {
        self.outputs.push_back(output.into());
    }

    fn take(&mut self, now: Now, input: Input) {
        match input {
            Input::Cancelled => self.cancelled(now),
            Input::CallerGone => self.caller_gone(now),
            Input::Request { leg, key, message, flow } => self.request(now, leg, key, message, flow),
            Input::Acknowledged { leg, message } => self.acknowledged(now, leg, &message),
            Input::Response { leg, message } => self.response(now, leg, message),
            Input::Unanswered { leg, method, cseq } => self.unanswered(now, leg, &method, cseq),
            Input::Proposed { what, outcome } => self.proposed(now, what, outcome),
            Input::Ends(ends) => self.ends_opened(now, ends),
            Input::Found(sought) => self.found(now, sought),
            Input::Mailbox(messages) => self.has_mail(now, messages),
            Input::Standing(standing) => self.stands(now, standing),
            Input::Turn(turn) => self.turned(now, turn),
            Input::Told(event) => self.run(now, event),
            Input::Meet { at } => self.meets_at(at),
            Input::Taped(what) => self.recording_decided(what),
            Input::Heard(heard) => self.is_heard(heard),
            Input::Joined(joiner) => self.joined(now, *joiner),
            Input::Pressed { end, digit } => self.pressed(now, end, digit),
            Input::ServerAnswered { number, answer } => self.server_answered(now, number, answer),
            Input::FaxAgreed => self.fax_agreed(),
            Input::Played(clip) => self.played(now, clip),
            Input::MediaSilent { since_ms } => self.silent(now, since_ms),
            Input::Unheard(end) => self.offer_again(now, end),
            Input::EndSilent { end, since_ms } => self.ask_if_there(now, end, since_ms),
            Input::Handshake { end, handshake } => self.agreed_on_keys(end, handshake),
            Input::MediaFigures(quality) => self.figures(now, quality),
            // Forwarded by a previous owner. Like any CANCEL, it has no effect on an answered call.
            Input::HangUp(Cause::Cancelled) => self.cancelled(now),
            Input::HangUp(cause) => self.finish(now, cause),
            Input::Lost => self.lost(),
            Input::Leased { epoch } => self.leased(epoch),
            Input::Move { to } => self.hand_over(to),
            Input::FlowLost { leg, ways } => self.flow_lost(now, leg, ways),
            Input::Reachable { leg, way } => self.reachable(now, leg, way),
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
        let input = self.unless_frozen(input).and_then(|input| self.unless_short_of_ends(input));
        input.into_iter().for_each(|input| self.take(now, input));
        self.goes_to_meet();
        self.update_recording(now);
        self.watch_credit(now);
    }
    fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    fn poll_timeout(&self) -> Option<u64> {
        if let Some(frozen) = &self.frozen {
            return frozen.again_ms();
        }
        let phase = match self.phase {
            Phase::Dialling { ringing: Ringing::Since { note_ms }, ring_until_ms } => {
                let noting = self.create == Creation::Created;
                Some(if noting { note_ms.min(ring_until_ms) } else { ring_until_ms })
            }
            Phase::Dialling { ring_until_ms, .. } => Some(ring_until_ms),
            Phase::Talking { until_ms, .. } | Phase::Served { until_ms } => Some(until_ms),
            Phase::Ending { retry_ms, .. } => retry_ms,
            Phase::Greeting { .. } | Phase::Answering { .. } | Phase::Over => None,
        };
        let legs = std::iter::once(&self.caller).chain(&self.callees).filter_map(Leg::poll_timeout);
        let others = [self.wake_ms(), self.help_ms, self.credit.poll_timeout(), self.recorder.poll_timeout()]
            .into_iter()
            .flatten();
        phase.into_iter().chain(others).chain(legs).min()
    }

    fn handle_timeout(&mut self, now: Now) {
        if self.frozen.is_some() {
            return self.move_is_due(now);
        }
        match self.phase {
            Phase::Dialling { ring_until_ms, .. } if now.steady_ms >= ring_until_ms => self.rang_out(now),
            Phase::Dialling { .. } => {
                self.note_ringing(now);
                self.give_up_silent(now);
                self.give_up_asked(now);
            }
            Phase::Talking { until_ms, .. } | Phase::Served { until_ms } if now.steady_ms >= until_ms => {
                self.finish(now, Cause::MaxDuration)
            }
            Phase::Ending { retry_ms: Some(at), .. } if now.steady_ms >= at => self.end_is_due(),
            Phase::Greeting { .. }
            | Phase::Served { .. }
            | Phase::Answering { .. }
            | Phase::Talking { .. }
            | Phase::Ending { .. }
            | Phase::Over => {}
        }
        self.credit_due(now);
        self.help_if_due(now);
        self.wake_if_due(now);
        self.repeat_unacknowledged(now);
        self.repeat_provisional(now);
        self.sessions_due(now);
        self.update_recording(now);
        self.watch_credit(now);
    }

    fn is_finished(&self) -> bool {
        self.phase == Phase::Over
    }
}

#[cfg(test)]
mod tests;
