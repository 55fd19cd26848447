//! The replicated state of a cluster: what every node agrees on.
//!
//! [`Batch`]es of [`Proposal`]s come out of the Raft log; [`State::apply`] turns each into an [`Outcome`]. It is
//! total and deterministic: it refuses, it never fails, and it knows no clock, randomness, float or unordered map.
//! Start reading at [`command`], then [`tables`], then [`apply`].
//!
//! It must never know: Raft, disks, sockets, actors, SIP messages.

pub mod apply;
pub mod archive;
pub mod billing;
pub mod bounds;
pub mod callflows;
pub mod calls;
pub mod command;
pub mod conferences;
pub mod config;
pub mod escape;
pub mod event;
#[cfg(test)]
mod fixture;
pub mod ids;
pub mod invariants;
pub mod messaging;
pub mod nodes;
pub mod numbers;
pub mod outcome;
pub mod queues;
pub mod recordings;
pub mod registrations;
pub mod snapshot;
pub mod tables;
pub mod tenants;
pub mod trunks;

pub use billing::reservation::STRETCH_S;
pub use billing::{
    Account, Block, Caller, Charge, Correction, EntryKind, Exposure, LedgerEntry, Month, NewEntry, Outlay,
    Period, Periods, Resold, Subscription, Suspicion, Turn, WHOLE_TENANT,
};
pub use calls::{
    APPOINTMENT, ASKS_PIN, Attempt, AttemptEnd, BridgeRole, Call, CallChange, CallDirection, CallNote,
    CallPhase, Cause, Cdr, DialogRecord, Initiator, Invite, LegDirection, LegRecord, MediaRecord, NewCall,
    Observer, Party, Program, Quality, RefusedCall, Step, StepKind,
};
pub use command::{Batch, Command, Origin, Principal, Proposal};
pub use conferences::{RoomChange, Seat};
pub use event::{Event, EventId, EventKind};
pub use ids::*;
pub use invariants::Broken;
pub use nodes::{LeaseEnd, LeaseRecord, Mark, NodeRecord, Role, ServiceAddress, is_node_name};
pub use numbers::calling_code::without_national_prefix;
pub use numbers::class::NumberClass;
pub use outcome::{Applied, Outcome, Refusal, Reply};
pub use queues::{Absence, Agent, AgentState, QueueFigures, QueueStage, Queued, Subject};
pub use recordings::Tape;
pub use registrations::{
    Binding, BindingKey, Flow, Guesser, NewBinding, PhoneStatus, Refused, RefusedFor, RefusedPhone,
    RefusedRow, Transport, UnbindReason,
};
pub use tables::State;
/// Callflows are tried without a call by whoever has their tenant.
pub use tandem_callflow::simulation;
pub use tenants::Guesses;
pub use trunks::{Carried, Demotion, Service, Share, Shortcoming};
