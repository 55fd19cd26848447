//! Planned handover of a call to another node, as for draining or to gather a conference. The call is *frozen* from the
//! `MoveCall` proposal until its outcome is known, and sends nothing meanwhile, so two nodes never signal for it at
//! once.
//!
//! A frozen call sends no RTP either. A phone such as PJSIP turns to the source of the first packet that follows the
//! re-INVITE. If that came from this node, the phone would never send to the new owner, and its NAT or firewall would
//! admit nothing from there.

use tandem_media::plan::MediaPlan;
use tandem_sip::message::Message;
use tandem_sip::transaction::ServerKey;
use tandem_state::{Cause, Command, Flow, NodeId, Refusal, Reply};

use crate::call::legs::Legs;
use crate::call::{Call, Effect, Input, Output, Phase, Pickup, Proposal};
use crate::machine::{Machine, Now};

/// A call's handover to another node.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct NodeHandover {
    frozen: Option<Frozen>,
    /// The node to which this one has handed the call over.
    successor: Option<NodeId>,
    /// A pickup that waits for the re-INVITEs of a takeover, and until when.
    pickup: Option<(Box<Pickup>, u64)>,
}

/// The state of a call whose `MoveCall` proposal is undecided.
#[derive(Debug, Clone)]
struct Frozen {
    to: NodeId,
    queued: Vec<Input>,
    /// When to propose the move again after an unknown outcome.
    retry_ms: Option<u64>,
    /// Until when the parties get no RTP.
    muted_until_ms: Option<u64>,
}

/// The most inputs that are queued while frozen. Further ones are dropped, as on a lossy link.
const QUEUED_MAX: usize = 64;
/// The delay before a move with an unknown outcome is proposed again.
const RETRY_MS: u64 = 1_000;
/// The parties get their audio back if the move is undecided for this long, as without a quorum.
const MUTED_MAX_MS: u64 = 1_000;
/// How long a pickup waits for the re-INVITEs of a takeover.
const PICKUP_WAIT_MS: u64 = 1_000;

/// Whether a leg that stays in the call has not accepted this node yet.
fn is_too_early(pickup: &Pickup, legs: &Legs) -> bool {
    legs.has_moved() && legs.legs_awaiting_refresh().any(|leg| Some(leg.id) != pickup.replaces_leg)
}

impl NodeHandover {
    /// Keeps a pickup that the call would reject only because it has just moved. Returns any other input.
    pub(in crate::call) fn defer_pickup(&mut self, legs: &Legs, now: Now, input: Input) -> Option<Input> {
        match input {
            Input::Pickup(pickup) if self.pickup.is_none() && is_too_early(&pickup, legs) => {
                self.pickup = Some((pickup, now.steady_ms.saturating_add(PICKUP_WAIT_MS)));
                None
            }
            other => Some(other),
        }
    }

    pub(in crate::call) fn take_due_pickup(&mut self, legs: &Legs, now: Now) -> Option<Pickup> {
        let due = self
            .pickup
            .take_if(|(pickup, until_ms)| now.steady_ms >= *until_ms || !is_too_early(pickup, legs));
        due.filter(|_| legs.phase != Phase::Over).map(|(pickup, _)| *pickup)
    }

    pub(in crate::call) fn pickup_timeout(&self) -> Option<u64> {
        self.pickup.as_ref().map(|(_, until_ms)| *until_ms)
    }
}

impl NodeHandover {
    pub(in crate::call) fn poll_timeout(&self) -> Option<u64> {
        let frozen = self.frozen.as_ref()?;
        frozen.retry_ms.into_iter().chain(frozen.muted_until_ms).min()
    }

    /// Stops the RTP to the parties. ICE ties a browser to one address, so it gets relayed audio until it has moved.
    /// Generated audio stops, or the browser would hear two nodes at once.
    pub(in crate::call) fn mute(&self, plan: &mut MediaPlan) {
        let is_muted = self.frozen.as_ref().is_some_and(|frozen| frozen.muted_until_ms.is_some());
        let is_relayed = !plan.links.is_empty();
        for end in plan.ends.iter_mut().filter(|_| is_muted) {
            end.may_receive &= is_relayed && end.ice.is_some();
        }
    }
}

impl Frozen {
    /// The queued inputs that the new owner must handle: SIP requests, and the cause of a hang-up, if any.
    fn into_forwarded(self) -> (Vec<(ServerKey, Message, Flow)>, Option<Cause>) {
        let hang_up = self.queued.iter().find_map(|input| match input {
            Input::HangUp(cause) => Some(*cause),
            _ => None,
        });
        let request = |input| match input {
            Input::Request { key, message, flow, .. } => Some((key, message, flow)),
            Input::Pickup(pickup) => Some((pickup.key, pickup.invite, pickup.flow)),
            _ => None,
        };
        (self.queued.into_iter().filter_map(request).collect(), hang_up)
    }
}

impl NodeHandover {
    /// Whether a handover is proposed and not yet decided.
    pub(in crate::call) fn is_frozen(&self) -> bool {
        self.frozen.is_some()
    }

    /// The node to which the call is being handed over, or has been.
    pub(in crate::call) fn successor(&self) -> Option<NodeId> {
        self.frozen.as_ref().map(|frozen| frozen.to).or(self.successor)
    }

    /// Queues an input while the call is frozen, since another node may already own it. Returns the input if it must be
    /// handled at once; for a frozen call, these are only the move's outcome and the loss of the call.
    pub(in crate::call) fn queue_if_frozen(&mut self, input: Input) -> Option<Input> {
        let Some(frozen) = &mut self.frozen else { return Some(input) };
        match input {
            Input::OwnershipLost | Input::Proposed { kind: Proposal::Move, .. } => return Some(input),
            Input::Move { .. } => {}
            other if frozen.queued.len() < QUEUED_MAX => frozen.queued.push(other),
            _ => {}
        }
        None
    }
}

impl Call {
    /// Starts the handover if the call is answered and has no pending transaction. Otherwise does nothing, and the
    /// requester must try again.
    pub(in crate::call) fn hand_over(&mut self, now: Now, to: NodeId) {
        let is_bridged = matches!(self.legs.phase, Phase::Bridged { .. } | Phase::InFlow { .. });
        let settled = |leg: &crate::call::Leg| {
            leg.acks.are_settled() && !leg.is_over() && leg.dtmf.poll_timeout().is_none()
        };
        let settled = settled(&self.legs.caller) && self.legs.winner().is_none_or(settled);
        if !is_bridged
            || self.legs.creation != crate::call::Creation::Created
            || !settled
            || !self.offers.is_idle()
            || !self.info_relay.is_idle()
            || self.legs.is_moving()
            || self.mobility.is_active()
            || self.deferred_input.is_some()
        {
            return;
        }
        let muted_until_ms = Some(now.steady_ms.saturating_add(MUTED_MAX_MS));
        self.node_handover.frozen = Some(Frozen { to, queued: Vec::new(), retry_ms: None, muted_until_ms });
        self.set_media();
        self.propose_move();
    }

    /// Moves the call to its conference's node as soon as it has no pending transaction.
    pub(in crate::call) fn move_to_conference_node(&mut self, now: Now) {
        if let Some(to) = self.flow.conference_node().filter(|_| !self.node_handover.is_frozen()) {
            self.hand_over(now, to);
        }
    }

    fn propose_move(&mut self) {
        let Some(frozen) = &mut self.node_handover.frozen else { return };
        frozen.retry_ms = None;
        let (call, epoch, to) = (self.legs.info.id, self.legs.info.epoch, frozen.to);
        let command = Command::MoveCall { call, epoch, to, change: self.record().current_change(None) };
        self.legs.emit(Effect::Propose { kind: Proposal::Move, command: Box::new(command) });
    }

    /// Handles the outcome of `MoveCall`.
    pub(in crate::call) fn on_move_outcome(&mut self, now: Now, outcome: Option<Result<Reply, Refusal>>) {
        match outcome {
            Some(Ok(_)) => self.on_ownership_lost_by_outcome(),
            // The move was refused: the call stays at this node.
            Some(Err(_)) => {
                self.flow.set_conference_node(None);
                self.unfreeze(now);
            }
            None => {
                if let Some(frozen) = &mut self.node_handover.frozen {
                    frozen.retry_ms = Some(now.steady_ms.saturating_add(RETRY_MS));
                }
            }
        }
    }

    fn unfreeze(&mut self, now: Now) {
        let Some(frozen) = self.node_handover.frozen.take() else { return };
        if frozen.muted_until_ms.is_some() {
            self.set_media();
        }
        for input in frozen.queued {
            self.handle_input(now, input);
        }
    }

    pub(in crate::call) fn on_move_timer(&mut self, now: Now) {
        let Some(frozen) = &mut self.node_handover.frozen else { return };
        let is_retry_due = frozen.retry_ms.is_some_and(|at| now.steady_ms >= at);
        if frozen.muted_until_ms.take_if(|at| now.steady_ms >= *at).is_some() {
            self.set_media();
        }
        if is_retry_due {
            self.propose_move();
        }
    }

    /// Releases the media of a call that this node no longer owns. After a planned handover, the ports stay open
    /// until the phones have the new address, and queued requests are forwarded to the new owner.
    pub(in crate::call) fn release_to_successor(&mut self) {
        if let Some(frozen) = &mut self.node_handover.frozen {
            frozen.muted_until_ms = Some(u64::MAX);
            self.set_media();
        }
        match self.node_handover.frozen.take() {
            Some(frozen) => {
                self.node_handover.successor = Some(frozen.to);
                self.legs.emit(Effect::CloseMediaAfterHandover);
                let (requests, hang_up) = frozen.into_forwarded();
                if !requests.is_empty() {
                    self.legs.emit(Output::Forward { requests });
                }
                hang_up.into_iter().for_each(|cause| self.legs.emit(Effect::ForwardHangUp(cause)));
            }
            None => self.legs.emit(Effect::CloseMedia),
        }
    }
}
