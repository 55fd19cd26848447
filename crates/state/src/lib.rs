//! The replicated state machine of a cluster: the tables that every node agrees on, and the commands that change them.
//!
//! Each Raft log entry is a [`Batch`] of [`Proposal`]s, and [`State::apply`] turns each proposal into an [`Outcome`].
//! It is total and deterministic: it can refuse a command but never fails, and it uses no clock, randomness, float or
//! unordered map. The crate does not depend on Raft, disks, sockets, actors or SIP messages.
//!
//! Start reading at [`command`], then [`tables`], then [`apply`]. The results are in [`outcome`], [`event`] and
//! [`archive`]. [`snapshot`], [`invariants`], [`bounds`] and [`ids`] serve all tables. All that an earlier state machine
//! version does differently is in the module `legacy` of its subject.
//!
//! Each subject has a module with its tables, resource types and command handlers:
//!
//! - [`nodes`]: members, leases, service addresses, cluster time, deduplication of commands
//! - [`config`]: the resource model, configuration changes and the apply file
//! - [`tenants`]: tenants, extensions, users, API tokens, desk phones, call forwarding and PINs
//! - [`logins`]: the SIP logins, domain aliases and shared hosts that phones keep from another system
//! - [`registrations`]: SIP bindings, subscriptions (BLF, MWI), failed authentications and bans
//! - [`numbers`]: DIDs, the number inventory, country calling codes and number classes
//! - [`phones`]: phone models and firmware, the phones' quality reports and the deny list
//! - [`trunks`]: SIP trunks, channel limits and carrier health
//! - [`calls`]: active calls, legs, attempts, CDRs, failover, monitoring and scheduled calls
//! - [`emergency`]: emergency numbers, locations, and the calls of the last hour
//! - [`callflows`]: call flows (IVR) and their prompts
//! - [`hours`]: night modes, holiday lists and public holidays
//! - [`queues`]: call queues (ACD), agents and statistics
//! - [`conferences`]: conference rooms and participants
//! - [`recordings`]: call recording
//! - [`messaging`]: voicemail, e-mail and instant messages
//! - [`billing`]: rate decks, accounts, the ledger, invoices, fraud detection and CDR feeds
//! - [`commerce`]: the catalogue, orders, porting, payments, dunning and sign-up
//! - [`sms`]: SMS gateways, and the messages on their way
//! - [`webhook`], [`crm`], [`speech`], [`push`], [`identity`] (single sign-on), [`streams`] (audio streams),
//!   [`object_store`], [`line_test`], [`stir`], [`hep`], [`microsoft`]: one for each kind of connection to another system
//! - [`counterparts`]: the last error of each such connection
//! - [`cursors`]: how far each webhook, CRM and CDR feed has got its stream
//! - [`outbox`]: the tasks at other systems, and the items that those streams have skipped
//! - [`certificates`]: the TLS certificates that the cluster orders by ACME
//! - [`privacy`]: retention, and the erasure of one person's data
//! - [`shares`]: how much of each table one tenant may hold
//! - [`trash`]: deleted tenants and resources, which can be restored for 14 days
//! - [`tenant_archive`]: the export of a tenant, and its import into another cluster
//! - [`moves`]: the handover of a tenant to another cluster, and the forwarding afterwards
//! - [`survival`]: the calls that a node connects without a quorum, and their way into the log
//! - [`alerts`]: the table of alerts, and those that the state shows

pub mod alerts;
pub mod apply;
pub mod archive;
pub mod billing;
pub mod bounds;
pub mod bundles;
pub mod callflows;
pub mod calls;
pub mod certificates;
pub mod command;
pub mod commerce;
pub mod conferences;
pub mod config;
pub mod counterparts;
pub mod crm;
pub mod cursors;
pub mod emergency;
pub mod escape;
pub mod event;
#[cfg(test)]
mod fixture;
pub mod hep;
pub mod hours;
pub mod identity;
pub mod ids;
pub mod invariants;
mod legacy;
pub mod line_test;
pub mod logins;
pub mod messaging;
pub mod microsoft;
pub mod moves;
pub mod names;
pub mod nodes;
pub mod numbers;
pub mod object_store;
pub mod outbox;
pub mod outcome;
pub mod phones;
pub mod privacy;
pub mod push;
pub mod queues;
pub mod recordings;
pub mod registrations;
pub mod ring_groups;
pub mod shares;
pub mod sms;
pub mod snapshot;
pub mod speech;
pub mod stir;
pub mod streams;
pub mod survival;
pub mod tables;
pub mod tenant_archive;
pub mod tenants;
pub mod trash;
pub mod trunks;
pub mod webhook;

pub use billing::reservation::RESERVATION_S;
pub use billing::{
    Account, CallerCounters, CarrierCost, CarrierRate, Charge, ClosedMonth, Correction, EntryKind, Exposure,
    FraudBlock, FraudReason, LedgerEntry, NewEntry, Period, PeriodBounds, PlanSubscription, PriceStep,
    ResellerCharge, Spend, WHOLE_TENANT,
};
pub use calls::media_fault::{FAULT_CODES, FaultFinding, MediaFault};
pub use calls::{
    Attempt, AttemptEnd, BridgeRole, Call, CallChange, CallDirection, CallEvent, CallPhase, Cause,
    CauseResponse, Cdr, DialogRecord, Initiator, Invite, LegDirection, LegRecord, MediaRecord,
    MonitorSession, NewCall, ORIGINATE_FLOW, PIN_STEP_PREFIX, Party, Program, ProgramStep, Quality,
    RefusedCall, StepKind, StreamQuality, response_for, response_for_direction,
};
pub use command::{Batch, Command, IntegrationAction, Origin, Principal, Proposal};
pub use conferences::{ConferenceChange, ParticipantRecord};
pub use config::Common;
pub use counterparts::{Counterpart, CounterpartError};
pub use event::{Event, EventId, EventKind};
pub use ids::*;
pub use invariants::InvariantViolation;
pub use nodes::{
    DiskProgress, LeaseEnd, LeaseRecord, NodeRecord, PhoneAccess, Role, ServiceAddress, is_node_name,
};
pub use numbers::calling_code::without_national_prefix;
pub use numbers::class::{NumberClass, country};
pub use numbers::dialled::e164;
pub use outcome::{Applied, Outcome, Refusal, Reply};
pub use queues::{Absence, Agent, AgentState, QueueStage, QueueStats, Queued, StatsSubject};
pub use recordings::RecordingStatus;
pub use registrations::{
    AuthFailure, AuthFailureKey, AuthFailureReason, AuthFailureReport, Binding, BindingKey, FailingHost,
    Flow, NewBinding, PhoneStatus, Transport, UnbindReason,
};
pub use tables::State;
pub use tandem_callflow::Language;
/// Makes the reason of a [`config::ValidationError`].
pub use tandem_callflow::reason;
/// Dry runs of a call flow, without a call.
pub use tandem_callflow::simulation;
pub use tandem_encoding::Record;
pub use tenants::PinFailures;
pub use trunks::{CarrierResponse, Demotion, DemotionReason, SuccessWindow, TrunkHealth};
