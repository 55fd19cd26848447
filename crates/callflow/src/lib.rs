//! Call flows: a tenant's IVR, auto attendant or dialplan, which handles a call until it connects. A call flow is a
//! graph of named [steps](Step). Each step has settings and ends with an *outcome*, which selects the next step.
//!
//! To add a kind of step, add a file in `step/` and a row in `for_each_kind`. The file defines the step's settings
//! for the apply file and the API, its replicated state, and a function that turns events into [`Action`]s.
//!
//! A check refuses a value with a [`Reason`], here and in the replicated state. Other sentences for people are
//! [`Message`]s.
//!
//! This crate never knows legs, SIP, media, clocks or the caller's identity. The code that runs a step executes its
//! actions. Start reading at [`step`], then [`graph`].

mod dtmf_input;
pub mod duration;
pub mod graph;
mod message;
pub mod prompt;
mod reasons;
pub mod simulation;
mod speech;
pub mod step;
pub mod variables;

pub use duration::Span;
pub use graph::{Progress, Then};
pub use message::{Message, Param};
pub use prompt::Prompt;
pub use reasons::{Reason, ReasonCode};
pub use speech::{Language, Sentence, Text, Utterance};
pub use step::{
    Action, AdmissionResult, ConferenceCommand, ConferenceStep, ConferenceStepState, ConferenceUpdate, Dial,
    Event, Fax, FaxStepState, ForwardCondition, Forwarding, Hangup, Hold, Mailbox, MailboxAction, Menu,
    MonitorMode, MonitorTarget, Play, QueueDecision, QueueExits, QueueStatus, QueueStep, QueueStepState,
    ResourceRef, Setting, Step, StepState, Supervise, SuperviseStepState, Voicemail, WebhookReply,
    WebhookRequest,
};
pub use step::{DialStepState, RingCursor, RingTurn, TurnRequest, WantedTurn};
pub use step::{Directory, DirectoryEntry, ExtensionSearch, SearchResult};
pub use step::{Fact, Lookup};
pub use step::{GreetingKind, MailboxRequest};
pub use step::{Stream, StreamFormat, StreamTracks, StreamUpdate};
pub use variables::Variables;
