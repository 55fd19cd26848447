//! The interface of call-flow steps ([`Kind`], [`Event`], [`Action`]), and the table of all kinds of step.

mod collect;
mod dial;
mod fax;
mod follow;
mod hangup;
mod hold;
mod http;
mod mailbox;
mod menu;
mod play;
mod queue;
mod room;
mod say;
mod schedule;
mod set;
mod supervise;
mod transfer;
mod voicemail;

use std::fmt::Debug;

use jiff::civil::DateTime;
use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::{PartialSchema, ToSchema};

use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::speech::Text;

pub use collect::Collect;
pub use dial::Dial;
pub use fax::{Fax, Stand as FaxStand};
pub use follow::Follow;
pub use hangup::Hangup;
pub use hold::Hold;
pub use http::{Answer, Http, Question};
pub use mailbox::Mailbox;
pub use menu::Menu;
pub use play::Play;
pub use queue::{Stand as QueueStand, Standing, Turn, Wait};
pub use room::{Door, Meet, RoomNews, RoomOrder, Stand as RoomStand};
pub use say::Say;
pub use schedule::Schedule;
pub use set::{Forwarded, Setting};
pub use supervise::{Joins, Observed, Stand as SuperviseStand, Supervise};
pub use transfer::Transfer;
pub use voicemail::Voicemail;

/// A kind of step, implemented by the type of its settings.
pub trait Kind: Clone + Debug + Eq + Record {
    /// The replicated state of a running step, from which another node resumes it after a takeover.
    type Stand: Clone + Debug + Default + PartialEq + Record;

    /// The outcomes, as validation errors list them: `busy, no_answer`.
    const OUTCOMES: &'static str;

    /// Validates the settings.
    fn check(&self, _then: &Then) -> Result<(), String> {
        Ok(())
    }

    /// Whether the step can end with this outcome.
    fn ends_with(&self, outcome: &str) -> bool {
        Self::OUTCOMES.split(", ").any(|known| known == outcome)
    }

    /// The outcome whose next step applies if `then` has no entry for this one.
    fn instead_of(_outcome: &str) -> Option<&'static str> {
        None
    }

    /// Whether the step can end with this outcome without any time passing. Loop detection uses this.
    fn is_at_once(_outcome: &str) -> bool {
        false
    }

    /// The tenant's resources that the step refers to, which must exist.
    fn names(&self) -> Vec<Named<'_>> {
        Vec::new()
    }

    /// The variables that the step reads.
    fn needs(&self) -> Vec<&str> {
        Vec::new()
    }

    /// The variables that the step sets.
    fn gives(&self) -> Vec<&str> {
        Vec::new()
    }

    /// Handles an event, and returns the actions to execute in order.
    fn take(&self, stand: &mut Self::Stand, event: Event, then: &Then) -> Vec<Wish>;
}

/// A step's reference to a resource of the tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Named<'a> {
    /// By number.
    Extension(&'a str),
    Prompt(&'a Prompt),
    Queue(&'a str),
    Room(&'a str),
}

/// An input to a step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// The step starts, or resumes from its replicated state after a takeover.
    Began,
    /// DTMF from the caller: 0 to 9, `*`, `#` or A to D.
    Digit(char),
    /// The last [`Action::Play`] has played to its end.
    Played,
    /// The last [`Action::SetTimer`] has expired.
    Woke,
    /// There is no space for the message of [`Action::Record`].
    Full,
    /// Answers [`MailboxAction::Next`]: whether there is another message.
    Mail(bool),
    /// The last [`Action::Dial`] failed: `busy`, `declined`, `no_answer` or `unreachable`.
    Unanswered(&'static str),
    /// Answers [`Action::GetLocalTime`] with the time in the tenant's time zone.
    Time(DateTime),
    /// Answers [`Action::SendWebhook`].
    Answered(Answer),
    /// Answers [`Action::QueryQueue`].
    Standing(Standing),
    /// The queue has offered the caller to agents, or has ended the wait.
    Turn(Turn),
    /// Answers [`Action::RequestAdmission`].
    Door(Door),
    /// A change in the caller's conference.
    Room(RoomNews),
    /// Answers [`Action::FindMonitorTarget`]. `None` if there is no call that the caller may monitor.
    Observed(Option<Observed>),
    Gone,
    /// Answers [`Action::Fax`]: whether all pages were transferred.
    Faxed(bool),
    /// Answers [`Action::ChangeSetting`] with the shipped prompt that confirms the change, or `None` if it was refused.
    IsSet(Option<&'static str>),
}

/// An output of a step, which the call executes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Wish {
    /// Plays these prompts in sequence, replacing any current playback. Answers the call first if necessary, and
    /// cancels the timer.
    Play(Vec<Prompt>),
    /// Like [`Action::Play`], but repeats endlessly.
    PlayOn(Vec<Prompt>),
    Hush,
    /// Requests [`Event::TimerExpired`] after this time. Replaces any earlier timer.
    Wake(Span),
    /// Rings these numbers in parallel, in addition to any that already ring, and restarts the ring timeout for all of
    /// them. The first answer connects the call and ends the call flow.
    Dial {
        to: Vec<String>,
        /// The ring timeout. `None` uses the node's default.
        ring: Option<Span>,
        /// Call screening: the callee hears who is calling, and must press 1 to accept.
        is_asked: bool,
        /// The caller hears ringback. If false, the current playback continues.
        is_heard: bool,
    },
    /// Records the caller's name, for call screening or a conference announcement.
    RecordName,
    /// Records a voicemail for this extension, or continues the one that another node started.
    Record(String),
    /// Finishes the recording of a voicemail or a name.
    StopRecording,
    /// Like [`Action::Play`], with the caller's current voicemail message between the two prompts.
    PlayMessage(Prompt, Prompt),
    Mail(Mail),
    /// Requests [`Event::LocalTime`]. Must be the last action in the list.
    Time,
    /// Requests [`Event::QueueStatus`] for the caller in this queue. Must be the last action in the list.
    Queue(String),
    /// Changes a setting of the caller's extension. [`Event::SettingChanged`] follows. Must be the last action in the
    /// list.
    Set(Setting),
    /// Asks whether the caller may join a conference. [`Event::Admission`] follows. Must be the last action in the
    /// list.
    Knock {
        room: String,
        /// The digits entered so far.
        pin: String,
    },
    /// Connects the caller's audio to a conference.
    Sit {
        room: String,
        is_muted: bool,
        /// Plays join and leave tones for this participant.
        chimes: bool,
    },
    Rise,
    /// Looks up this extension's call for a supervisor. [`Event::MonitorTarget`] follows. Must be the last action in
    /// the list.
    Observe(String),
    /// Joins a call as a supervisor, or changes the mode: monitor, whisper or barge.
    Join {
        call: u128,
        joins: Joins,
    },
    /// Replaces this leg of the monitored call with the supervisor.
    TakeOver(u128),
    /// Sends or receives a fax. [`Event::FaxFinished`] follows.
    Fax(Fax),
    /// Mutes or locks in the caller's conference. [`Event::Conference`] reports the result.
    Order(RoomOrder),
    /// Sends an HTTP request. [`Event::WebhookReply`] follows.
    Question(Question),
    /// A webhook's URL, variable names and timeout. The runner of the graph resolves it into [`Action::SendWebhook`].
    Ask(String, Vec<String>, Span),
    /// Speaks a text. The runner of the graph resolves it into [`Action::Play`].
    Say(Text),
    /// Sets a variable: name and value.
    Keep(String, String),
    /// Replicates the step's state.
    Note,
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

/// An operation on the caller's own mailbox.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mail {
    /// Advances to the next message, initially the first. [`Event::NextMessage`] follows. Must be the last action in
    /// the list.
    Next,
    /// Marks the current message as heard.
    Heard,
    /// Deletes the current message.
    Delete,
}

/// Calls a macro with one row for each kind of step: its number in the Raft log, which is never reused, its name in
/// call flows, and the type of its settings.
macro_rules! for_each_kind {
    ($then:ident) => {
        $then! {
            1 menu Menu,
            2 dial Dial,
            3 voicemail Voicemail,
            4 play Play,
            5 hangup Hangup,
            6 mailbox Mailbox,
            7 schedule Schedule,
            8 collect Collect,
            9 say Say,
            10 http Http,
            11 transfer Transfer,
            12 follow Follow,
            13 hold Hold,
            14 queue Wait,
            15 set Setting,
            16 room Meet,
            17 supervise Supervise,
            18 fax Fax,
        }
    };
}

macro_rules! table {
    ($($number:tt $name:ident $type:ident,)*) => {
        /// The settings of a step of any kind.
        #[derive(Debug, Clone, PartialEq, Eq, Record)]
        enum Does {
            $(#[n($number)] $type(#[n(1)] $type),)*
        }

        /// The replicated state of a running step.
        #[derive(Debug, Clone, PartialEq, Eq, Record)]
        pub enum Stand {
            $(#[doc = concat!("The state of a [`", stringify!($type), "`].")] #[n($number)] $type(#[n(1)] <$type as Kind>::Stand),)*
        }

        /// One step of a call flow. It has exactly one key that names the kind of step and holds its settings, and
        /// `then`, which maps outcomes to next steps. An outcome without a next step ends the call.
        #[derive(Serialize, Deserialize, ToSchema)]
        #[serde(deny_unknown_fields)]
        struct Written {
            $(
                #[serde(default, skip_serializing_if = "Option::is_none")]
                $name: Option<$type>,
            )*
            /// Next steps. Maps each outcome to the name of the next step. Example: `{"timeout": "voicemail"}`.
            #[serde(default, skip_serializing_if = "Then::is_empty")]
            then: Then,
        }

        impl TryFrom<Written> for Step {
            type Error = String;

            fn try_from(written: Written) -> Result<Step, String> {
                let mut kinds = [$(written.$name.map(Does::$type)),*].into_iter().flatten();
                match (kinds.next(), kinds.next()) {
                    (Some(does), None) => Ok(Step { does, then: written.then }),
                    _ => Err(concat!("a step must have exactly one of these keys:" $(, " ", stringify!($name))*).to_owned()),
                }
            }
        }

        impl From<Step> for Written {
            fn from(step: Step) -> Written {
                let mut written = Written { $($name: None,)* then: step.then };
                match step.does {
                    $(Does::$type(settings) => written.$name = Some(settings),)*
                }
                written
            }
        }

        $(
            /// A step with an empty `then`.
            impl From<$type> for Step {
                fn from(settings: $type) -> Step {
                    Step { does: Does::$type(settings), then: Then::new() }
                }
            }
        )*

        impl Step {
            /// The name of each kind in call flows.
            pub const KINDS: &'static [&'static str] = &[$(stringify!($name)),*];

            /// The name of this step's kind.
            pub fn kind(&self) -> &'static str {
                match &self.does {
                    $(Does::$type(_) => stringify!($name),)*
                }
            }

            /// Validates the settings.
            pub(crate) fn check(&self) -> Result<(), String> {
                match &self.does {
                    $(Does::$type(step) => step.check(&self.then),)*
                }
            }

            /// The tenant's resources that the step refers to, which must exist.
            pub fn names(&self) -> Vec<Named<'_>> {
                match &self.does {
                    $(Does::$type(step) => step.names(),)*
                }
            }

            /// The variables that the step reads.
            pub(crate) fn needs(&self) -> Vec<&str> {
                match &self.does {
                    $(Does::$type(step) => step.needs(),)*
                }
            }

            /// The variables that the step sets.
            pub(crate) fn gives(&self) -> Vec<&str> {
                match &self.does {
                    $(Does::$type(step) => step.gives(),)*
                }
            }

            pub(crate) fn outcomes(&self) -> &'static str {
                match &self.does {
                    $(Does::$type(_) => $type::OUTCOMES,)*
                }
            }

            pub(crate) fn ends_with(&self, outcome: &str) -> bool {
                match &self.does {
                    $(Does::$type(step) => step.ends_with(outcome),)*
                }
            }

            fn instead_of(&self, outcome: &str) -> Option<&'static str> {
                match &self.does {
                    $(Does::$type(_) => $type::instead_of(outcome),)*
                }
            }

            fn is_at_once(&self, outcome: &str) -> bool {
                match &self.does {
                    $(Does::$type(_) => $type::is_at_once(outcome),)*
                }
            }

            /// The initial state.
            pub(crate) fn begin(&self) -> Stand {
                match &self.does {
                    $(Does::$type(_) => Stand::$type(Default::default()),)*
                }
            }

            /// Whether the state belongs to this kind of step.
            pub(crate) fn is_of(&self, stand: &Stand) -> bool {
                match (&self.does, stand) {
                    $((Does::$type(_), Stand::$type(_)) => true,)*
                    _ => false,
                }
            }

            /// Handles an event. A state of another kind of step is first reset to the initial state.
            pub(crate) fn take(&self, stand: &mut Stand, event: Event) -> Vec<Wish> {
                if !self.is_of(stand) {
                    *stand = self.begin();
                }
                match (&self.does, stand) {
                    $((Does::$type(step), Stand::$type(stand)) => step.take(stand, event, &self.then),)*
                    _ => Vec::new(),
                }
            }
        }
    };
}

for_each_kind!(table);

/// A step of a call flow.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(try_from = "Written", into = "Written")]
pub struct Step {
    #[n(1)]
    does: Does,
    #[n(2)]
    pub then: Then,
}

impl Step {
    /// The name of the next step for an outcome, or for its fallback outcome.
    pub(crate) fn next(&self, outcome: &str) -> Option<&str> {
        let instead = || self.then.get(self.instead_of(outcome)?);
        self.then.get(outcome).or_else(instead).map(String::as_str)
    }

    /// The steps that can follow without any time passing.
    pub(crate) fn next_at_once(&self) -> impl Iterator<Item = &str> {
        let known = self.outcomes().split(", ").chain(self.then.keys().map(String::as_str));
        known.filter(|outcome| self.is_at_once(outcome)).filter_map(|outcome| self.next(outcome))
    }
}

impl PartialSchema for Step {
    fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::schema::Schema> {
        Written::schema()
    }
}

impl ToSchema for Step {
    fn schemas(all: &mut Vec<(String, utoipa::openapi::RefOr<utoipa::openapi::schema::Schema>)>) {
        Written::schemas(all);
    }
}
