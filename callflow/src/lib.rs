//! Flows: what a call does before two people talk, as a tenant wrote it. A flow is a graph of named [steps](Step); each has
//! settings, ends with an *outcome*, and the flow names the step that follows on it.
//!
//! One more kind of step is a file in `step/` and a row in [`for_each_kind`]. The file has its settings, which the apply
//! file and the API take; what the log keeps of it while it runs; and what it does: events come in, [`Wish`]es go out.
//!
//! It must never know: legs, SIP, sound, clocks, whose call it is. Whoever runs a step carries its wishes out. Start reading at
//! [`step`], then [`graph`].

mod dtmf_input;
pub mod duration;
pub mod graph;
pub mod prompt;
pub mod simulation;
mod speech;
pub mod step;
pub mod variables;

pub use duration::Span;
pub use graph::{Progress, Then};
pub use prompt::Prompt;
pub use speech::Text;
pub use step::{
    Answer, Dial, Door, Event, Fax, FaxStand, Forwarded, Hangup, Hold, Joins, Mail, Mailbox, Meet, Menu,
    Named, Observed, Play, Question, QueueStand, RoomNews, RoomOrder, RoomStand, Setting, Stand, Standing,
    Step, Supervise, SuperviseStand, Turn, Voicemail, Wait, Wish,
};
pub use variables::Values;
