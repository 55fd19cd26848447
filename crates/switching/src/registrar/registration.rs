//! The state machine of one binding on its flow node: exact expiry, NAT keep-alive timing, reachability and removal.
//!
//! The replicated state holds only a coarse expiry, so this machine is what removes a binding on time. Phones on UDP
//! and browsers get periodic OPTIONS pings (RFC 3261 section 11), because nothing else reveals that they are gone; a
//! REGISTER counts as a response. A phone that does not respond is listed as unreachable but stays bound until its
//! granted expiry: the network may be at fault, and the phone believes that it is registered.

use std::sync::Arc;

use tandem_state::{
    Binding, BindingKey, Command, NodeEpoch, Refusal, Reply, Revision, TenantId, Transport, UnbindReason,
};

use crate::endpoint::nat::address_of;
use crate::machine::{Machine, Now};
use crate::refusal;

/// How a phone is connected, which determines how it is pinged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Connectivity {
    /// TCP or TLS. The connection shows whether the phone is there, so it is not pinged.
    Connection,
    /// WebSocket. The page may be frozen while its connection stays open.
    WebSocket,
    /// UDP, and the Contact is the address that Tandem sends to.
    Direct,
    /// UDP behind NAT. Many NAT devices drop a mapping after 30 s of silence.
    BehindNat,
}

impl Connectivity {
    pub fn of(Binding { spec, .. }: &Binding) -> Connectivity {
        match spec.flow.is_connection() {
            true if matches!(spec.flow.transport, Transport::Ws | Transport::Wss) => Connectivity::WebSocket,
            true => Connectivity::Connection,
            false if address_of(&spec.contact) == Some(spec.flow.remote) => Connectivity::Direct,
            false => Connectivity::BehindNat,
        }
    }

    /// The delay from the last contact to the next ping, and the maximum random jitter added to it.
    fn ping_interval_ms(self) -> (u64, u64) {
        match self {
            Connectivity::WebSocket => (2_500, 1_000),
            Connectivity::BehindNat => (17_000, 6_000),
            // A SIP ALG makes a phone behind NAT look direct.
            Connectivity::Direct | Connectivity::Connection => (24_000, 4_000),
        }
    }

    /// The response timeout, and the number of pings before a reachable phone counts as unreachable. An unreachable
    /// phone gets one ping per round.
    fn ping_timeout(self) -> (u64, u8) {
        match self {
            // A connection loses no messages.
            Connectivity::WebSocket => (1_300, 1),
            Connectivity::BehindNat | Connectivity::Direct | Connectivity::Connection => (2_000, 3),
        }
    }

    /// A binding loaded from the replicated state gets its first ping at a random time within this window, so that a
    /// starting node does not ping all phones at once. The window is short behind NAT, where the mapping that another
    /// node kept open may be about to expire.
    fn first_ping_window_ms(self) -> u64 {
        match self {
            Connectivity::WebSocket => 2_500,
            Connectivity::BehindNat => 6_000,
            Connectivity::Direct | Connectivity::Connection => 30_000,
        }
    }
}

/// The delay before an unbind with an unknown outcome is proposed again.
const RETRY_MS: u64 = 1_000;
/// Pings are due at multiples of this, so that one wake-up of a thread serves many bindings. A coarser grain would make
/// larger bursts of pings and responses.
const PING_GRAIN_MS: u64 = 50;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BindingId {
    pub tenant: TenantId,
    /// The extension number.
    pub number: String,
    pub key: BindingKey,
}

impl BindingId {
    pub fn of(Binding { spec, .. }: &Binding) -> BindingId {
        BindingId { tenant: spec.tenant, number: spec.number.clone(), key: spec.key.clone() }
    }
}

#[derive(Debug, Clone)]
pub enum Input {
    /// The phone refreshed the binding (RFC 3261 section 10.3), and only its expiry changed.
    Refreshed {
        expires_s: u32,
    },
    /// The binding was committed with a new revision.
    Bound {
        revision: Revision,
        /// The granted expiry, if this node granted it.
        expires_s: Option<u32>,
        /// The replicated expiry on the steady clock. Without `expires_s`, it applies until the phone refreshes.
        coarse_ms: u64,
        connectivity: Connectivity,
    },
    /// The phone responded to a ping, with any status.
    PingAnswered,
    /// The ping was not sent because of overload.
    PingSkipped,
    /// The binding was removed, or moved to another node.
    Gone,
    ConnectionClosed,
    /// The outcome of the proposed unbind; `None` if unknown.
    Proposed(Option<Result<Reply, Refusal>>),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Output {
    /// Propose this command, and report the outcome with [`Input::Proposed`].
    Propose(Box<Command>),
    /// Send an OPTIONS ping, and report a response with [`Input::PingAnswered`].
    Ping,
    /// The phone did not respond. This output is for metrics; [`Registration::is_unreachable`] has the status.
    PingTimeout,
}

/// The state machine of one binding.
#[derive(Debug, Clone)]
pub struct Registration {
    id: Arc<BindingId>,
    node_epoch: NodeEpoch,
    revision: Revision,
    expires_ms: u64,
    phase: Phase,
    connectivity: Connectivity,
    ping_state: PingState,
    unreachable: bool,
    next_random: u64,
    output: Option<Output>,
}

/// The state of the OPTIONS pings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum PingState {
    /// The phone is on a connection and needs no pings.
    Never,
    Scheduled {
        at_ms: u64,
    },
    Sent {
        tries: u8,
        until_ms: u64,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    Bound,
    Unbinding { reason: UnbindReason, retry_ms: Option<u64> },
    Gone,
}

impl Registration {
    /// Creates the machine for a replicated binding that expires at `expires_ms` on the steady clock. `seed` is any
    /// random number.
    pub fn new(
        id: Arc<BindingId>,
        node_epoch: NodeEpoch,
        revision: Revision,
        expires_ms: u64,
        seed: u64,
    ) -> Self {
        let (phase, ping_state) = (Phase::Bound, PingState::Never);
        Registration {
            id,
            node_epoch,
            revision,
            expires_ms,
            phase,
            connectivity: Connectivity::Connection,
            ping_state,
            unreachable: false,
            next_random: seed,
            output: None,
        }
    }

    /// The coarse expiry on the steady clock, and the input for a committed binding. `granted_s` is set if this node
    /// granted the expiry.
    pub fn bound(now: Now, binding: &Binding, granted_s: Option<u32>) -> (u64, Input) {
        let expires = binding.spec.expiry_without_refresh(now.cluster);
        let coarse_ms = now.steady_ms.saturating_add(expires.since_ms(now.cluster));
        let (revision, expires_s, connectivity) = (binding.revision, granted_s, Connectivity::of(binding));
        (coarse_ms, Input::Bound { revision, expires_s, coarse_ms, connectivity })
    }

    pub fn id(&self) -> &Arc<BindingId> {
        &self.id
    }

    /// Whether the phone missed its last round of pings.
    pub fn is_unreachable(&self) -> bool {
        self.unreachable
    }

    /// The exact expiry on the steady clock.
    pub fn expires_ms(&self) -> u64 {
        self.expires_ms
    }

    fn unbind(&mut self, reason: UnbindReason) {
        self.phase = Phase::Unbinding { reason, retry_ms: None };
        let command = Command::Unbind {
            node_epoch: self.node_epoch,
            tenant: self.id.tenant,
            number: self.id.number.clone(),
            key: self.id.key.clone(),
            revision: self.revision,
            reason,
        };
        self.output = Some(Output::Propose(Box::new(command)));
    }

    fn on_proposal_outcome(&mut self, now: Now, outcome: Option<Result<Reply, Refusal>>) {
        let Phase::Unbinding { reason, .. } = self.phase else { return };
        match outcome {
            // On a refusal, the binding has changed in the meantime. If it is still on this node, `Bound` follows.
            Some(Ok(_) | Err(Refusal::NoBinding | Refusal::StaleRevision { .. })) => {
                self.phase = Phase::Gone;
            }
            Some(Err(_)) | None => {
                // If this node's lease had ended, unbind under the next epoch.
                let next = outcome.and_then(Result::err).as_ref().and_then(refusal::next_epoch);
                self.node_epoch = next.unwrap_or(self.node_epoch);
                self.phase = Phase::Unbinding { reason, retry_ms: Some(now.steady_ms + RETRY_MS) };
            }
        }
    }

    /// Handles a committed binding. A phone that registers during an unbind is bound again.
    fn on_bound(&mut self, now: Now, revision: Revision, expires_s: Option<u32>, coarse_ms: u64) {
        self.revision = self.revision.max(revision);
        match expires_s {
            Some(expires_s) => self.extend(now, expires_s),
            None if self.phase == Phase::Bound => {}
            None => (self.phase, self.expires_ms) = (Phase::Bound, coarse_ms),
        }
    }

    fn extend(&mut self, now: Now, expires_s: u32) {
        self.expires_ms = now.steady_ms + u64::from(expires_s) * 1_000;
        self.phase = Phase::Bound;
        self.on_phone_seen(now);
    }

    fn set_connectivity(&mut self, now: Now, connectivity: Connectivity) {
        self.connectivity = connectivity;
        match self.ping_state {
            _ if connectivity == Connectivity::Connection => {
                (self.ping_state, self.unreachable) = (PingState::Never, false)
            }
            PingState::Never => {
                let at_ms = self.ping_time(now.steady_ms, connectivity.first_ping_window_ms());
                self.ping_state = PingState::Scheduled { at_ms };
            }
            PingState::Scheduled { .. } | PingState::Sent { .. } => {}
        }
    }

    fn on_phone_seen(&mut self, now: Now) {
        self.unreachable = false;
        self.schedule_ping(now);
    }

    fn schedule_ping(&mut self, now: Now) {
        if self.ping_state != PingState::Never {
            let (after_ms, jitter_ms) = self.connectivity.ping_interval_ms();
            let at_ms = self.ping_time(now.steady_ms + after_ms, jitter_ms);
            self.ping_state = PingState::Scheduled { at_ms };
        }
    }

    /// A random multiple of [`PING_GRAIN_MS`] in the window that starts at `from_ms`.
    fn ping_time(&mut self, from_ms: u64, window_ms: u64) -> u64 {
        let grains = self.next_random() % (window_ms / PING_GRAIN_MS);
        from_ms.next_multiple_of(PING_GRAIN_MS) + grains * PING_GRAIN_MS
    }

    fn ping_or_give_up(&mut self, now: Now) {
        let tries = match self.ping_state {
            PingState::Scheduled { at_ms } if now.steady_ms >= at_ms => 1,
            PingState::Sent { tries, until_ms } if now.steady_ms >= until_ms => tries + 1,
            PingState::Never | PingState::Scheduled { .. } | PingState::Sent { .. } => return,
        };
        let (timeout_ms, tries_max) = self.connectivity.ping_timeout();
        let tries_max = if self.unreachable { 1 } else { tries_max };
        if tries <= tries_max {
            self.ping_state = PingState::Sent { tries, until_ms: now.steady_ms + timeout_ms };
            self.output = Some(Output::Ping);
        } else {
            self.unreachable = true;
            self.schedule_ping(now);
            self.output = Some(Output::PingTimeout);
        }
    }

    /// A linear congruential generator with Knuth's multiplier. Only the upper bits are random enough to use.
    fn next_random(&mut self) -> u64 {
        self.next_random =
            self.next_random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        self.next_random >> 32
    }
}

impl Machine for Registration {
    type Input = Input;
    type Output = Output;

    fn handle_input(&mut self, now: Now, input: Input) {
        match input {
            Input::Refreshed { expires_s } => self.extend(now, expires_s),
            Input::Bound { revision, expires_s, coarse_ms, connectivity } => {
                self.set_connectivity(now, connectivity);
                self.on_bound(now, revision, expires_s, coarse_ms);
            }
            Input::PingAnswered => self.on_phone_seen(now),
            Input::PingSkipped => self.schedule_ping(now),
            Input::Gone => self.phase = Phase::Gone,
            Input::ConnectionClosed => self.unbind(UnbindReason::ConnectionLost),
            Input::Proposed(outcome) => self.on_proposal_outcome(now, outcome),
        }
    }

    fn poll_output(&mut self) -> Option<Output> {
        self.output.take()
    }

    fn poll_timeout(&self) -> Option<u64> {
        match self.phase {
            Phase::Bound => Some(match self.ping_state {
                PingState::Never => self.expires_ms,
                PingState::Scheduled { at_ms: due_ms } | PingState::Sent { until_ms: due_ms, .. } => {
                    due_ms.min(self.expires_ms)
                }
            }),
            Phase::Unbinding { retry_ms, .. } => retry_ms,
            Phase::Gone => None,
        }
    }

    fn handle_timeout(&mut self, now: Now) {
        match self.phase {
            Phase::Bound if now.steady_ms >= self.expires_ms => self.unbind(UnbindReason::Expired),
            Phase::Unbinding { reason, retry_ms: Some(at) } if now.steady_ms >= at => self.unbind(reason),
            Phase::Bound => self.ping_or_give_up(now),
            Phase::Unbinding { .. } | Phase::Gone => {}
        }
    }

    fn is_finished(&self) -> bool {
        self.phase == Phase::Gone
    }
}

#[cfg(test)]
mod tests;
