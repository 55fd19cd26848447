//! The interface of call-flow steps ([`Kind`], [`Event`], [`Action`]), and the table of all kinds of step.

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
mod transfer;
mod voicemail;

use std::fmt::Debug;

use jiff::civil::DateTime;
use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::{PartialSchema, ToSchema};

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

/// Calls a macro with one row for each kind of step: its number in the Raft log, which is never reused, its name in
/// call flows, the type of its settings, and the state machine version from which a cluster accepts it.
macro_rules! for_each_kind {
    ($then:ident) => {
        $then! {
            1 menu Menu since 1,
            2 dial Dial since 1,
            3 voicemail Voicemail since 1,
            4 play Play since 1,
            5 hangup Hangup since 1,
            6 mailbox Mailbox since 1,
            7 schedule Schedule since 1,
            8 collect Collect since 1,
            9 say Say since 1,
            10 http Http since 1,
            11 transfer Transfer since 1,
            12 follow Follow since 1,
            13 hold Hold since 1,
            14 queue QueueStep since 1,
            15 set Setting since 1,
            16 room ConferenceStep since 1,
            17 supervise Supervise since 1,
            18 fax Fax since 1,
            19 stream Stream since 4,
            140 night_mode NightModeStep since 5,
            141 caller CallerStep since 5,
            150 directory Directory since 5,
        }
    };
}

macro_rules! table {
    ($($number:tt $name:ident $type:ident since $since:tt,)*) => {
        /// The settings of a step of any kind.
        #[derive(Debug, Clone, PartialEq, Eq, Record)]
        enum StepSettings {
            $(#[n($number, since = $since)] $type(#[n(1)] $type),)*
        }

        /// The replicated state of a running step.
        #[derive(Debug, Clone, PartialEq, Eq, Record)]
        pub enum StepState {
            $(#[n($number, since = $since)] $type(#[n(1)] <$type as Kind>::StepState),)*
        }

        /// One step of a call flow. It has exactly one key that names the kind of step and holds its settings, and
        /// `then`, which maps outcomes to next steps. An outcome without a next step ends the call.
        #[derive(Serialize, Deserialize, ToSchema)]
        #[serde(deny_unknown_fields)]
        struct StepJson {
            $(
                #[serde(default, skip_serializing_if = "Option::is_none")]
                $name: Option<$type>,
            )*
            /// Next steps. Maps each outcome to the name of the next step. Example: `{"timeout": "voicemail"}`.
            #[serde(default, skip_serializing_if = "Then::is_empty")]
            then: Then,
        }

        impl TryFrom<StepJson> for Step {
            type Error = String;

            fn try_from(json: StepJson) -> Result<Step, String> {
                let mut kinds = [$(json.$name.map(StepSettings::$type)),*].into_iter().flatten();
                match (kinds.next(), kinds.next()) {
                    (Some(settings), None) => Ok(Step { settings, then: json.then }),
                    _ => Err(format!("a step must have exactly one of these keys: {}", Step::KINDS.join(" "))),
                }
            }
        }

        impl From<Step> for StepJson {
            fn from(step: Step) -> StepJson {
                let mut json = StepJson { $($name: None,)* then: step.then };
                match step.settings {
                    $(StepSettings::$type(settings) => json.$name = Some(settings),)*
                }
                json
            }
        }

        $(
            /// A step with an empty `then`.
            impl From<$type> for Step {
                fn from(settings: $type) -> Step {
                    Step { settings: StepSettings::$type(settings), then: Then::new() }
                }
            }
        )*

        impl Step {
            /// The name of each kind in call flows.
            pub const KINDS: &'static [&'static str] = &[$(stringify!($name)),*];

            /// The state machine version from which a cluster accepts the kind with this name.
            pub fn kind_since(kind: &str) -> u16 {
                match kind {
                    $(stringify!($name) => $since,)*
                    _ => 1,
                }
            }

            /// The name of this step's kind.
            pub fn kind(&self) -> &'static str {
                match &self.settings {
                    $(StepSettings::$type(_) => stringify!($name),)*
                }
            }

            /// Validates the settings.
            pub(crate) fn check(&self) -> Result<(), Reason> {
                match &self.settings {
                    $(StepSettings::$type(step) => step.check(&self.then),)*
                }
            }

            /// The tenant's resources that the step refers to, which must exist.
            pub fn references(&self) -> Vec<ResourceRef<'_>> {
                match &self.settings {
                    $(StepSettings::$type(step) => step.references(),)*
                }
            }

            /// The numbers that the step looks up only when a call reaches it. They need not exist.
            pub fn numbers(&self) -> &[String] {
                match &self.settings {
                    $(StepSettings::$type(step) => step.numbers(),)*
                }
            }

            /// The variables that the step reads.
            pub(crate) fn reads_variables(&self) -> Vec<&str> {
                match &self.settings {
                    $(StepSettings::$type(step) => step.reads_variables(),)*
                }
            }

            /// The variables that the step sets.
            pub(crate) fn sets_variables(&self) -> Vec<&str> {
                match &self.settings {
                    $(StepSettings::$type(step) => step.sets_variables(),)*
                }
            }

            pub(crate) fn outcomes(&self) -> &'static str {
                match &self.settings {
                    $(StepSettings::$type(_) => $type::OUTCOMES,)*
                }
            }

            pub(crate) fn ends_with(&self, outcome: &str) -> bool {
                match &self.settings {
                    $(StepSettings::$type(step) => step.ends_with(outcome),)*
                }
            }

            fn fallback_outcome(&self, outcome: &str) -> Option<&'static str> {
                match &self.settings {
                    $(StepSettings::$type(_) => $type::fallback_outcome(outcome),)*
                }
            }

            fn is_immediate(&self, outcome: &str) -> bool {
                match &self.settings {
                    $(StepSettings::$type(_) => $type::is_immediate(outcome),)*
                }
            }

            /// The initial state.
            pub(crate) fn initial_state(&self) -> StepState {
                match &self.settings {
                    $(StepSettings::$type(_) => StepState::$type(Default::default()),)*
                }
            }

            /// Whether the state belongs to this kind of step.
            pub(crate) fn owns_state(&self, state: &StepState) -> bool {
                match (&self.settings, state) {
                    $((StepSettings::$type(_), StepState::$type(_)) => true,)*
                    _ => false,
                }
            }

            /// Handles an event. A state of another kind of step is first reset to the initial state.
            pub(crate) fn handle_event(&self, state: &mut StepState, event: Event) -> Vec<Action> {
                if !self.owns_state(state) {
                    *state = self.initial_state();
                }
                match (&self.settings, state) {
                    $((StepSettings::$type(step), StepState::$type(state)) =>
                        step.handle_event(state, event, &self.then),)*
                    _ => Vec::new(),
                }
            }
        }
    };
}

for_each_kind!(table);

/// A step of a call flow.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(try_from = "StepJson", into = "StepJson")]
pub struct Step {
    #[n(1)]
    settings: StepSettings,
    #[n(2)]
    pub then: Then,
}

impl Step {
    /// The name of the next step for an outcome, or for its fallback outcome.
    pub(crate) fn next(&self, outcome: &str) -> Option<&str> {
        let instead = || self.then.get(self.fallback_outcome(outcome)?);
        self.then.get(outcome).or_else(instead).map(String::as_str)
    }

    /// Replaces the choices of a secret menu, which are PINs, with `PIN 1`, `PIN 2` and so on.
    pub fn conceal_pins(&mut self) {
        if matches!(self.settings, StepSettings::Menu(Menu { secret: true, .. })) {
            let mut next = Vec::from_iter(
                self.then.extract_if(.., |outcome, _| menu::is_choice(outcome)).map(|(_, next)| next),
            );
            next.sort();
            self.then.extend(next.into_iter().zip(1..).map(|(next, nth)| (format!("PIN {nth}"), next)));
        }
    }

    /// How far this step follows the call forwarding of the extensions that it rings.
    pub fn forwarding(&self) -> Forwarding {
        let alone = if self.then.is_empty() { Forwarding::Full } else { Forwarding::Single };
        match &self.settings {
            StepSettings::Dial(dial) if dial.ignore_forwarding => Forwarding::Ignored,
            StepSettings::Dial(dial) if dial.to.len() == 1 => alone,
            StepSettings::Transfer(_) | StepSettings::Stream(_) => alone,
            // The caller has asked for this person.
            StepSettings::Directory(_) | StepSettings::Menu(Menu { direct_dial: true, .. }) => {
                Forwarding::Full
            }
            // A caller whom reception does not answer returns to the mailbox.
            StepSettings::Voicemail(_) => Forwarding::Single,
            StepSettings::Mailbox(_) => Forwarding::Full,
            StepSettings::Menu(_)
            | StepSettings::Dial(_)
            | StepSettings::Play(_)
            | StepSettings::Hangup(_)
            | StepSettings::Schedule(_)
            | StepSettings::NightModeStep(_)
            | StepSettings::CallerStep(_)
            | StepSettings::Collect(_)
            | StepSettings::Say(_)
            | StepSettings::Http(_)
            | StepSettings::Follow(_)
            | StepSettings::Hold(_)
            | StepSettings::QueueStep(_)
            | StepSettings::Setting(_)
            | StepSettings::ConferenceStep(_)
            | StepSettings::Supervise(_)
            | StepSettings::Fax(_) => Forwarding::Group,
        }
    }

    /// The call flow to which this step transfers by name. It need not exist.
    pub fn flow_target(&self) -> Option<&String> {
        let StepSettings::Transfer(transfer) = &self.settings else { return None };
        Some(&transfer.flow)
    }

    /// The steps that can follow without any time passing.
    pub(crate) fn immediate_successors(&self) -> impl Iterator<Item = &str> {
        let known = self.outcomes().split(", ").chain(self.then.keys().map(String::as_str));
        known.filter(|outcome| self.is_immediate(outcome)).filter_map(|outcome| self.next(outcome))
    }
}

impl StepState {
    /// Whether the step rings an extension that the caller has chosen. No other number may take its place.
    pub fn rings_chosen_extension(&self) -> bool {
        match self {
            StepState::Menu(input) => input.is_ringing(),
            StepState::Directory(state) => state.input.is_ringing(),
            _ => false,
        }
    }
}

impl PartialSchema for Step {
    fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::schema::Schema> {
        StepJson::schema()
    }
}

impl ToSchema for Step {
    fn schemas(all: &mut Vec<(String, utoipa::openapi::RefOr<utoipa::openapi::schema::Schema>)>) {
        StepJson::schemas(all);
    }
}
