//! The call: a set of legs, the program that runs, who hears whom, and the attempts that become CDRs.
//!
//! A back-to-back user agent (RFC 7092): each leg is a dialog of its own, with its own Call-ID, tags, Via and Contact.
//! A two-party call is a program of one step, [`dial`]; one that leads to a callflow has a [`program`]. LIFECYCLE.md beside this file has the states and timers.
//!
//! It must never know: sockets, actors, Raft, which transport carries a message.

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

/// Numbers that shape a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Settings {
    /// How long targets ring, in ms.
    pub ring_ms: u64,
    /// The longest talk, in ms.
    pub talk_max_ms: u64,
    /// Goes into `User-Agent` and `Server`.
    pub product: String,
    /// By which keys of encrypted sound are made.
    pub secret: Secret,
    /// Of the certificate by which browsers know the switch, as descriptions have it.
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

/// What the call is doing, from its first INVITE to its last CDR.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Phase {
    /// The program's `dial` runs.
    Dialling { ringing: Ringing, ring_until_ms: u64 },
    /// The switch itself answers for a callflow: the caller's 200 waits for the log, which may have been told already.
    Greeting { is_told: bool },
    /// The caller hears the switch.
    Served { until_ms: u64 },
    /// A phone answered; the checkpoint is on its way, the caller's 200 waits for it.
    Answering { winner: LegId },
    /// Two parties talk.
    Talking { winner: LegId, until_ms: u64 },
    /// Signalling is done, the CDR is on its way. Before `figures` the timer bounds the wait for them, after them that
    /// for the next proposal.
    Ending { figures: bool, retry_ms: Option<u64> },
    /// Nothing is left to do.
    Over,
}

/// Whether a target rings, and whether the log is told. It is told a little later than the caller, so that a phone
/// that answers at once costs no entry of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Ringing {
    /// None does.
    No,
    /// The log is told at this time, if nobody has answered by then.
    Since { note_ms: u64 },
    /// The log was told.
    Noted,
}

/// What the log has said to the call's record. Nothing that must follow it is proposed while it is pending.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Creation {
    /// Nothing yet.
    Pending,
    /// It is there, so that its end must be too.
    Created,
    /// It is not there, or nobody knows: its CDR is that of a refused call, and the log says so if there is one after all.
    Missing,
}

/// The machine of one call.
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
    /// The end is in the log.
    recorded: bool,
    /// Of the targets that failed so far.
    best_cause: Cause,
    max_forwards: u8,
    caller: Leg,
    callees: Vec<Leg>,
    attempt: Attempt,
    /// Those that a callflow made besides.
    tries: Vec<Attempt>,
    /// The whole call from outside, where the number that was called pays for that (decision 0046).
    inbound: Option<Box<Attempt>>,
    /// No node had it for so long, and not all phones have said since that it is still up. If it ends so, that time is not billed.
    outage_ms: u64,
    running: Option<Box<flow::Running>>,
    /// The callee whose early media the caller hears.
    early: Option<LegId>,
    exchange: Option<signalling::reinvite::Exchange>,
    infos: Vec<signalling::info::Passed>,
    outputs: VecDeque<Output>,
    /// Legs of a former owner, which the log forgets with the next change.
    gone: Vec<LegId>,
    keeps_invite: bool,
    telling: Telling,
    frozen: Option<failover::handover::Frozen>,
    /// Somebody needs help: nothing waits long for the log.
    is_help: bool,
    /// Then he is connected without it, or it is told once more.
    help_ms: Option<u64>,
    spare: media::extra_streams::Spare,
    /// Waits for more of them.
    held_back: Option<Box<Input>>,
    transfer: Option<features::transfer::Transfer>,
    credit: charging::Credit,
    verdict: Option<signalling::carrier_rejection::Verdict>,
    recorder: features::recording::Recorder,
    heard: Option<Heard>,
    /// Nobody has called: whoever answers first is the caller then, and put through there.
    summons: Option<Place>,
}

impl Call {
    /// Which call this is.
    pub fn id(&self) -> CallId {
        self.id
    }

    /// The ownership under which this machine speaks for the call.
    pub fn epoch(&self) -> CallEpoch {
        self.epoch
    }

    /// The lease under which its node has it.
    pub fn node_epoch(&self) -> NodeEpoch {
        self.node_epoch
    }

    /// Whose call this is.
    pub fn tenant(&self) -> TenantId {
        self.tenant
    }

    /// Who called whom first.
    pub fn parties(&self) -> (Party, Party) {
        (self.from.clone(), self.to.clone())
    }

    /// Another node had it before.
    fn has_moved(&self) -> bool {
        self.epoch > CallEpoch(1)
    }

    /// The log has it, and nothing was said of its end yet.
    pub fn is_recorded(&self) -> bool {
        self.create == Creation::Created && !matches!(self.phase, Phase::Ending { .. } | Phase::Over)
    }

    /// All legs that it has or had.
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

    /// The leg that `id` talks to, once there is one.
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
            // Passed on by a former owner: as any CANCEL it comes too late for a call that was answered.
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
