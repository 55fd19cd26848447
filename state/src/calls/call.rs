//! Calls as their owners ask for them, and as the table has them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Attempt, Invite, LegRecord, Observer};
use crate::conferences::Seat;
use crate::config::Appointment;
use crate::ids::*;
use crate::queues::Queued;
use crate::recordings::Tape;

/// A call as its owner asks for it.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct NewCall {
    /// Drawn by the owner.
    #[n(1)]
    pub id: CallId,
    /// Kept over transfers.
    #[n(2)]
    pub interaction: InteractionId,
    /// Whose.
    #[n(3)]
    pub tenant: TenantId,
    /// The node that took it.
    #[n(4)]
    pub owner: NodeId,
    /// Inside the tenant, from a carrier, or to one.
    #[n(5)]
    pub direction: CallDirection,
    /// Who calls.
    #[n(6)]
    pub from: Party,
    /// Who is called.
    #[n(7)]
    pub to: Party,
    /// When the INVITE came.
    #[n(8)]
    pub start: ClusterTime,
    /// What runs, and where it stands.
    #[n(9)]
    pub program: Program,
    /// Its legs and attempts so far.
    #[n(10)]
    pub change: CallChange,
}

/// A party of a call.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Default, Record, Serialize, Deserialize, ToSchema)]
pub struct Party {
    /// Bare number.
    #[n(1)]
    pub number: String,
    /// Name shown, empty when unknown.
    #[n(2)]
    pub name: String,
}

/// Where a call comes from and goes to, seen from the tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum CallDirection {
    /// Between extensions of the tenant.
    #[n(1)]
    Internal,
    /// From outside.
    #[n(2)]
    Inbound,
    /// To outside.
    #[n(3)]
    Outbound,
}

/// The callflow of a call and the position in it: step ids from the root, each with that step's small state.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Program {
    /// The flow's name in the tenant's config; empty for the built-in one of a single `dial`.
    #[n(1)]
    pub flow: String,
    /// From the root to the step that runs now.
    #[n(2)]
    pub path: Vec<Step>,
    /// So many recordings of the caller were finished in it.
    #[n(3, since = 2)]
    pub recorded: u32,
    /// Pays for what the flow calls outside, if the caller was led into it. `None`: the call began there.
    #[n(4, since = 2)]
    pub payer: Option<Box<Party>>,
}

/// One step on the program's path.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Step {
    /// Its id in the flow.
    #[n(1)]
    pub id: String,
    /// What it does.
    #[n(2)]
    pub kind: StepKind,
}

/// A kind of step with its state.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum StepKind {
    /// Rings targets at once; the first answer wins.
    #[n(1)]
    Dial {
        /// The dialled number.
        #[n(1)]
        number: String,
        /// Ends by itself then.
        #[n(2)]
        ring_until: ClusterTime,
    },
    /// A named step of one of the tenant's callflows, and how far it has come.
    #[n(2, since = 2)]
    Named(#[n(1)] tandem_callflow::Stand),
}

/// What changed in a call; empty parts change nothing.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct CallChange {
    /// The call's new phase.
    #[n(1)]
    pub phase: Option<CallPhase>,
    /// Legs that are new or changed.
    #[n(2)]
    pub legs: Vec<LegRecord>,
    /// Legs that are gone.
    #[n(3)]
    pub legs_gone: Vec<LegId>,
    /// Attempts that are new or changed.
    #[n(4)]
    pub attempts: Vec<Attempt>,
    /// The program's new position.
    #[n(5)]
    pub program: Option<Program>,
    /// Legs joined by the bridge, each with what it may send; `None` leaves it.
    #[n(6)]
    pub bridge: Option<BTreeMap<LegId, BridgeRole>>,
    /// Event to publish with this change, if it has a name of its own.
    #[n(7)]
    pub note: Option<CallNote>,
    /// Attempts that are to be paid longer, each until its so many-th second.
    #[n(8, since = 2)]
    pub paid_s: BTreeMap<u32, u32>,
}

/// What a call is doing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum CallPhase {
    /// Targets are being tried.
    #[n(1)]
    Trying,
    /// At least one rings.
    #[n(2)]
    Ringing,
    /// Two parties talk, or one hears the switch.
    #[n(3)]
    Answered,
    /// A party has put the call on hold.
    #[n(4)]
    Held,
}

/// A named moment in a call that subscribers hear of.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum CallNote {
    /// A target rings.
    #[n(1)]
    Ringing,
    /// A target answered.
    #[n(2)]
    Answered,
    /// Put on hold.
    #[n(3)]
    Held,
    /// Taken from hold.
    #[n(4)]
    Resumed,
}

/// What a leg may do in a bridge.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum BridgeRole {
    /// Heard and hears.
    #[n(1)]
    Talk,
    /// Hears only.
    #[n(2)]
    Listen,
    /// Neither.
    #[n(3)]
    Muted,
}

/// A call in the table.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Call {
    /// Which.
    #[n(1)]
    pub id: CallId,
    /// Kept over transfers.
    #[n(2)]
    pub interaction: InteractionId,
    /// Whose.
    #[n(3)]
    pub tenant: TenantId,
    /// Its owner.
    #[n(4)]
    pub owner: NodeId,
    /// Under which ownership.
    #[n(5)]
    pub epoch: CallEpoch,
    /// Inside, from or to outside.
    #[n(6)]
    pub direction: CallDirection,
    /// Who called.
    #[n(7)]
    pub from: Party,
    /// Who was called.
    #[n(8)]
    pub to: Party,
    /// When the INVITE came.
    #[n(9)]
    pub start: ClusterTime,
    /// When first answered.
    #[n(10)]
    pub answer: Option<ClusterTime>,
    /// What it is doing.
    #[n(11)]
    pub phase: CallPhase,
    /// What runs.
    #[n(12)]
    pub program: Program,
    /// Its legs, by id (their records are in the leg table).
    #[n(13)]
    pub legs: std::collections::BTreeSet<LegId>,
    /// Who hears whom.
    #[n(14)]
    pub bridge: BTreeMap<LegId, BridgeRole>,
    /// What becomes CDRs.
    #[n(15)]
    pub attempts: BTreeMap<u32, Attempt>,
    /// What began it, where its owner gave it.
    #[n(16)]
    pub invite: Option<Invite>,
    /// Its caller is in a queue, or with somebody whom one found him.
    #[n(17, since = 2)]
    pub queued: Option<Queued>,
    /// Its caller is in a room.
    #[n(18, since = 2)]
    pub seat: Option<Seat>,
    /// Two talk in it who can be recorded.
    #[n(19, since = 2)]
    pub tape: Option<Tape>,
    /// Its caller hears another one.
    #[n(20, since = 2)]
    pub observes: Option<Observer>,
    /// The switch made it itself, for this appointment; empty: it did not.
    #[n(21, since = 2)]
    pub appointment: String,
    /// See [`Appointment::is_led_on`].
    #[n(22, since = 2)]
    pub is_led_on: bool,
    /// When its former owner was lost: the last proof of life, until its phones answer the present one.
    #[n(23, since = 2)]
    pub lost: Option<ClusterTime>,
}

/// The callflow of a call that the switch makes itself, before somebody answers. Its step is called by the appointment.
pub const APPOINTMENT: &str = "(appointment)";

/// How the id of a step begins in which somebody is to type the PIN of an extension, whose number follows.
pub const ASKS_PIN: &str = "pin/";

impl Program {
    /// Whose PIN the caller is to type now.
    pub fn asks_pin_of(&self) -> Option<&str> {
        // Flows of tenants have no such names.
        let step = self.path.last().filter(|_| self.flow.starts_with('('))?;
        step.id.strip_prefix(ASKS_PIN)?.split('/').next()
    }

    /// The appointment for which the switch makes the call itself.
    pub fn appointment(&self) -> Option<&str> {
        let step = self.path.first().filter(|_| self.flow == APPOINTMENT);
        step.map(|step| step.id.as_str())
    }
}

/// The party that sets a paid call off. The fraud guard counts the two apart, so that nobody can have another one blocked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Initiator {
    /// The extension that pays for it.
    Payer,
    /// A colleague or a caller from outside, who is led on or called back.
    Other,
}

impl Call {
    /// The switch called somebody because it was his turn in a queue: nobody here made the call.
    pub(crate) fn is_callback(&self) -> bool {
        self.appointment.starts_with(Appointment::IN_QUEUE)
    }

    /// Whether the number that pays has begun this call itself.
    pub(crate) fn initiator(&self, payer: &str) -> Initiator {
        let is_others = self.direction == CallDirection::Inbound || self.is_callback() || self.is_led_on;
        if is_others || payer != self.from.number { Initiator::Other } else { Initiator::Payer }
    }

    /// It is in a callflow: nobody has taken it yet.
    pub fn is_in_flow(&self) -> bool {
        !self.program.flow.is_empty()
    }

    /// Everybody who belongs to an answered call is in its bridge: two, or the one who is in a callflow.
    pub(crate) fn is_joined(&self) -> bool {
        self.bridge.len() == if self.is_in_flow() { 1 } else { 2 }
    }
}
