//! The interface of call-flow steps ([`Kind`], [`Event`], [`Action`]).

mod caller;
mod collect;
mod dial;
mod directory;
mod fax;
mod follow;
mod hangup;
mod hold;
mod http;
mod lookup;
mod mailbox;
mod menu;
mod night_mode;
mod play;
mod queue;
mod room;
mod say;
mod schedule;
mod set;
mod stream;
mod supervise;
mod table;
mod transfer;
mod voicemail;

use std::fmt::Debug;

use jiff::civil::DateTime;
use tandem_encoding::Record;

use crate::Reason;
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::speech::{Sentence, Text, Utterance};

pub use caller::CallerStep;
pub use collect::Collect;
pub use dial::ROTA_TARGET;
pub use dial::group::{RingCursor, RingTurn, TurnRequest, WantedTurn};
pub use dial::{Dial, Forwarding, StepState as DialStepState};
pub use directory::{Directory, DirectoryEntry, ExtensionSearch, SearchResult};
pub use fax::{Fax, StepState as FaxStepState};
pub use follow::Follow;
pub use hangup::Hangup;
pub use hold::Hold;
pub use http::{Http, WebhookReply, WebhookRequest};
pub use lookup::{Fact, Lookup};
pub use mailbox::{GreetingKind, Mailbox, MailboxAction, MailboxRequest};
pub use menu::Menu;
pub use night_mode::NightModeStep;
pub use play::Play;
pub use queue::{QueueDecision, QueueExits, QueueStatus, QueueStep, StepState as QueueStepState};
pub use room::{
    AdmissionResult, ConferenceCommand, ConferenceStep, ConferenceUpdate, StepState as ConferenceStepState,
};
pub use say::Say;
pub use schedule::timetable::Timetable;
pub use schedule::{OpeningHours, Schedule};
pub use set::{ForwardCondition, Setting};
pub(crate) use stream::simulate as simulate_stream;
pub use stream::{Stream, StreamFormat, StreamTracks, StreamUpdate};
pub use supervise::{MonitorMode, MonitorTarget, StepState as SuperviseStepState, Supervise};
pub use table::{Step, StepState};
pub use transfer::Transfer;
pub use voicemail::Voicemail;

/// A kind of step, implemented by the type of its settings.
pub trait Kind: Clone + Debug + Eq + Record {
    /// The replicated state of a running step, from which another node resumes it after a takeover.
    type StepState: Clone + Debug + Default + PartialEq + Record;

    /// The outcomes, as validation errors list them: `busy, no_answer`.
    const OUTCOMES: &'static str;

    /// Validates the settings.
    fn check(&self, _then: &Then) -> Result<(), Reason> {
        Ok(())
    }

    /// Whether the step can end with this outcome.
    fn ends_with(&self, outcome: &str) -> bool {
        Self::OUTCOMES.split(", ").any(|known| known == outcome)
    }

    /// The outcome whose next step applies if `then` has no entry for this one.
    fn fallback_outcome(_outcome: &str) -> Option<&'static str> {
        None
    }

    /// Whether the step can end with this outcome without any time passing. Loop detection uses this.
    fn is_immediate(_outcome: &str) -> bool {
        false
    }

    /// The tenant's resources that the step refers to, which must exist.
    fn references(&self) -> Vec<ResourceRef<'_>> {
        Vec::new()
    }

    /// The numbers that the step looks up only when a call reaches it. They need not exist.
    fn numbers(&self) -> &[String] {
        &[]
    }

    /// The variables that the step reads.
    fn reads_variables(&self) -> Vec<&str> {
        Vec::new()
    }

    /// The variables that the step sets.
    fn sets_variables(&self) -> Vec<&str> {
        Vec::new()
    }

    /// Handles an event, and returns the actions to execute in order.
    fn handle_event(&self, state: &mut Self::StepState, event: Event, then: &Then) -> Vec<Action>;
}

/// A step's reference to a resource of the tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ResourceRef<'a> {
    /// By number.
    Extension(&'a str),
    /// An extension's mailbox or a shared one, by number.
    Mailbox(&'a str),
    Prompt(&'a Prompt),
    Queue(&'a str),
    RingGroup(&'a str),
    Rota(&'a str),
    Conference(&'a str),
    StreamToken(&'a str),
    NightMode(&'a str),
    HolidayList(&'a str),
}

/// An input to a step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// The step starts, or resumes from its replicated state after a takeover.
    Started,
    /// DTMF from the caller: 0 to 9, `*`, `#` or A to D.
    Digit(char),
    /// The last [`Action::Play`] has played to its end.
    Played,
    /// The last [`Action::SetTimer`] has expired.
    TimerExpired,
    /// There is no space for the message of [`Action::Record`].
    MailboxFull,
    /// Answers [`MailboxAction::Next`]: whether there is another message.
    NextMessage(bool),
    /// Answers [`MailboxAction::Ask`].
    MailboxReply(Option<String>),
    /// The last [`Action::Dial`] failed: `busy`, `declined`, `no_answer` or `unreachable`.
    Unanswered(&'static str),
    /// Answers [`Action::GetLocalTime`] with the time in the tenant's time zone.
    LocalTime(DateTime),
    /// Answers [`Action::LookUp`].
    Fact(Fact),
    /// Answers [`Action::SendWebhook`].
    WebhookReply(WebhookReply),
    /// Answers [`Action::FindExtension`].
    ExtensionSearched(Box<SearchResult>),
    /// Answers [`Action::RequestTurn`].
    RingTurn(Box<RingTurn>),
    /// Answers [`Action::QueryQueue`].
    QueueStatus(QueueStatus),
    /// The queue has offered the caller to agents, or has ended the wait.
    QueueDecision(QueueDecision),
    /// Answers [`Action::RequestAdmission`].
    Admission(AdmissionResult),
    /// A change in the caller's conference.
    Conference(ConferenceUpdate),
    /// Answers [`Action::FindMonitorTarget`]. `None` if there is no call that the caller may monitor.
    MonitorTarget(Option<MonitorTarget>),
    MonitoredCallEnded,
    /// Answers [`Action::Fax`]: whether all pages were transferred.
    FaxFinished(bool),
    /// Answers [`Action::Stream`], and reports what the bot does afterwards.
    Stream(StreamUpdate),
    /// The speech service did not deliver the audio for [`Action::Speak`].
    SpeechFailed,
    /// Answers [`Action::ChangeSetting`] with the shipped prompt that confirms the change, or `None` if it was refused.
    SettingChanged(Option<&'static str>),
}

/// An output of a step, which the call executes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    /// Plays these prompts in sequence, replacing any current playback. Answers the call first if necessary, and
    /// cancels the timer.
    Play(Vec<Prompt>),
    /// Like [`Action::Play`], but repeats endlessly.
    PlayLoop(Vec<Prompt>),
    StopPlayback,
    /// Requests [`Event::TimerExpired`] after this time. Replaces any earlier timer.
    SetTimer(Span),
    /// Rings these numbers in parallel, in addition to any that already ring, and restarts the ring timeout for all of
    /// them. The first answer connects the call and ends the call flow.
    Dial {
        to: Vec<String>,
        /// The ring timeout. `None` uses the node's default.
        ring: Option<Span>,
        /// Call screening: the callee hears who is calling, and must press 1 to accept.
        is_screened: bool,
        /// The caller hears ringback. If false, the current playback continues.
        plays_ringback: bool,
    },
    /// Searches the tenant's extensions. [`Event::ExtensionSearched`] follows. Must be the last action in the list.
    FindExtension(ExtensionSearch),
    /// Ends the ring time of the current [`Action::Dial`] now.
    StopRinging,
    /// Like [`Action::StopRinging`], because the caller has chosen something else. No target has missed the call.
    CancelDial,
    /// Requests [`Event::RingTurn`]. Must be the last action in the list.
    RequestTurn(TurnRequest),
    /// Names the members of a ring group who must press 1 to accept the call, and those who are not rung.
    NoteMembers {
        confirming: Vec<String>,
        logged_out: Vec<String>,
    },
    /// No member of the group has answered, and the next [`Action::Dial`] goes to its overflow.
    Overflow {
        group: String,
        to: String,
    },
    /// The wait has ended, and the next [`Action::Dial`] goes to one of the queue's destinations.
    LeaveQueue {
        queue: String,
        outcome: String,
        to: String,
    },
    /// Records the caller's name, for call screening or a conference announcement.
    RecordName,
    /// Records a voicemail for this mailbox, or continues the one that another node started.
    Record(String),
    /// Finishes the recording of a voicemail or a name.
    StopRecording,
    /// Like [`Action::Play`], with the caller's current voicemail message between the two prompts.
    PlayMessage(Prompt, Prompt),
    Mailbox(MailboxAction),
    /// Requests [`Event::LocalTime`]. Must be the last action in the list.
    GetLocalTime,
    /// Requests [`Event::Fact`]. Must be the last action in the list.
    LookUp(Lookup),
    /// Requests [`Event::QueueStatus`] for the caller in this queue. Must be the last action in the list.
    QueryQueue(String),
    /// Changes a setting of the caller's extension. [`Event::SettingChanged`] follows. Must be the last action in the
    /// list.
    ChangeSetting(Setting),
    /// Asks whether the caller may join a conference. [`Event::Admission`] follows. Must be the last action in the
    /// list.
    RequestAdmission {
        conference: String,
        /// The caller's whole entry, or empty before the caller is asked for a PIN.
        pin: String,
    },
    /// Connects the caller's audio to a conference.
    JoinConference {
        conference: String,
        is_muted: bool,
        /// Plays join and leave tones for this participant.
        chimes: bool,
    },
    LeaveConference,
    /// Looks up this extension's call for a supervisor. [`Event::MonitorTarget`] follows. Must be the last action in
    /// the list.
    FindMonitorTarget(String),
    /// Joins a call as a supervisor, or changes the mode: monitor, whisper or barge.
    Monitor {
        call: u128,
        mode: MonitorMode,
    },
    /// Replaces this leg of the monitored call with the supervisor.
    ReplaceLeg(u128),
    /// Sends or receives a fax. [`Event::FaxFinished`] follows.
    Fax(Fax),
    /// The step's replicated state asks for this stream. Answers the call, unless the stream only listens.
    Stream(Box<Stream>),
    /// Passes the caller's DTMF to the bot.
    StreamDigit(char),
    /// Mutes or locks in the caller's conference. [`Event::Conference`] reports the result.
    ControlConference(ConferenceCommand),
    /// Sends an HTTP request. [`Event::WebhookReply`] follows.
    SendWebhook(WebhookRequest),
    /// A webhook's URL, variable names and timeout. The runner of the graph resolves it into [`Action::SendWebhook`].
    PrepareWebhook(String, Vec<String>, Span),
    /// Speaks a text. The runner of the graph resolves it into [`Action::Play`].
    Say(Text),
    /// A text for text-to-speech. The runner of the graph resolves it into [`Action::Speak`].
    PrepareSpeech(Sentence),
    /// Like [`Action::Play`], with text-to-speech. [`Event::Played`] or [`Event::SpeechFailed`] follows.
    Speak(Utterance),
    /// Sets a variable: name and value.
    SetVariable(String, String),
    /// Replicates the step's state.
    Checkpoint,
    /// Ends the step with an outcome. [`Progress::handle_event`](crate::Progress::handle_event) returns it only if
    /// there is no next step.
    End(String),
    /// Marks the transition between two steps. Steps never return it themselves.
    Enter {
        /// The outcome of the previous step.
        outcome: String,
        /// The name of the next step.
        step: String,
    },
}
