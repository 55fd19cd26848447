//! The table of steps: what each kind has in common, and the one place where all are named.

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

/// What a kind of step says of itself.
pub trait Kind: Clone + Debug + Eq + Record {
    /// What the log keeps of one that runs, so that another node goes on with it.
    type Stand: Clone + Debug + Default + PartialEq + Record;

    /// How it ends, for people: `busy, no_answer`.
    const OUTCOMES: &'static str;

    /// Whether its settings make sense.
    fn check(&self, _then: &Then) -> Result<(), String> {
        Ok(())
    }

    /// Whether it can end so.
    fn ends_with(&self, outcome: &str) -> bool {
        Self::OUTCOMES.split(", ").any(|known| known == outcome)
    }

    /// An outcome whose successor serves for this one too, where this has none.
    fn instead_of(_outcome: &str) -> Option<&'static str> {
        None
    }

    /// Whether it can end so before any time has passed.
    fn is_at_once(_outcome: &str) -> bool {
        false
    }

    /// What has to be there.
    fn names(&self) -> Vec<Named<'_>> {
        Vec::new()
    }

    /// The values that it can't do without.
    fn needs(&self) -> Vec<&str> {
        Vec::new()
    }

    /// The values that callers or servers give it.
    fn gives(&self) -> Vec<&str> {
        Vec::new()
    }

    /// Takes note of an event.
    fn take(&self, stand: &mut Self::Stand, event: Event, then: &Then) -> Vec<Wish>;
}

/// Something of the tenant's that a step names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Named<'a> {
    /// By its number.
    Extension(&'a str),
    /// By its name.
    Prompt(&'a Prompt),
    /// By its name.
    Queue(&'a str),
    /// By its name.
    Room(&'a str),
}

/// What a step is told.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// It begins; or it goes on at another node, with the stand that the log had.
    Began,
    /// The caller pressed 0 to 9, `*`, `#` or A to D.
    Digit(char),
    /// All of the last [`Wish::Play`] was heard.
    Played,
    /// The time of the last [`Wish::Wake`] is over.
    Woke,
    /// There is no room for what [`Wish::Record`] would keep.
    Full,
    /// Whether there is a message, as [`Mail::Next`] asked.
    Mail(bool),
    /// Nobody answered the last [`Wish::Dial`]: `busy`, `declined`, `no_answer` or `unreachable`.
    Unanswered(&'static str),
    /// What the clock shows where the tenant is, as [`Wish::Time`] asked.
    Time(DateTime),
    /// What the server says that [`Wish::Question`] asked.
    Answered(Answer),
    /// How the caller stands, as [`Wish::Queue`] asked.
    Standing(Standing),
    /// What becomes of a caller in a queue.
    Turn(Turn),
    /// Whether the caller may come into the room where he asked by [`Wish::Knock`].
    Door(Door),
    /// What became of him there.
    Room(RoomNews),
    /// The call that [`Wish::Observe`] asked for, if he may hear one.
    Observed(Option<Observed>),
    /// It is over.
    Gone,
    /// Whether all pages of the fax are there that [`Wish::Fax`] wanted.
    Faxed(bool),
    /// What [`Wish::Set`] wanted is so, and this shipped prompt says it; `None`: he may not change that.
    IsSet(Option<&'static str>),
}

/// What a step asks for, in order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Wish {
    /// The caller hears these, one after the other, in place of what it heard before. It is answered first, if nobody has yet. What
    /// [`Wish::Wake`] asked for is void.
    Play(Vec<Prompt>),
    /// The same, over and over.
    PlayOn(Vec<Prompt>),
    /// It hears nothing any more.
    Hush,
    /// [`Event::Woke`] after this time; of several the last counts.
    Wake(Span),
    /// These ring at once, beside those that do already, and all of them for so long from now on; the first answer takes the call, and the
    /// flow is over.
    Dial {
        /// Their numbers.
        to: Vec<String>,
        /// As long as calls ring here, when it is not said.
        ring: Option<Span>,
        /// Who answers hears who calls, and takes the call by pressing 1.
        is_asked: bool,
        /// The caller hears ringing; or else he goes on to hear what he does.
        is_heard: bool,
    },
    /// What the caller says is his name, for those whom [`Wish::Dial`] asks.
    RecordName,
    /// What the caller says becomes a message for this extension, or more of the one that another node began.
    Record(String),
    /// The message, or the name, is whole.
    StopRecording,
    /// The same with the caller's present message between these two.
    PlayMessage(Prompt, Prompt),
    /// Something of the caller's own messages.
    Mail(Mail),
    /// [`Event::Time`] follows. The last of a step's wishes.
    Time,
    /// The caller waits in this queue; [`Event::Standing`] follows. The last of a step's wishes.
    Queue(String),
    /// The caller changes how calls reach him; [`Event::IsSet`] follows. The last of a step's wishes.
    Set(Setting),
    /// The caller wants to come into this room, and has typed this; [`Event::Door`] follows. The last of a step's wishes.
    Knock {
        /// Which.
        room: String,
        /// What he typed.
        pin: String,
    },
    /// He is in it: he hears the others there, and they hear him.
    Sit {
        /// Which.
        room: String,
        /// They don't.
        is_muted: bool,
        /// They hear when he comes and goes.
        chimes: bool,
    },
    /// He is there no more.
    Rise,
    /// He wants to hear the call of this extension; [`Event::Observed`] follows. The last of a step's wishes.
    Observe(String),
    /// He takes part in this call so.
    Join {
        /// Which.
        call: u128,
        /// How.
        joins: Joins,
    },
    /// He takes the place of this leg.
    TakeOver(u128),
    /// A machine speaks to his; [`Event::Faxed`] says what came of it.
    Fax(Fax),
    /// He does something there; [`Event::Room`] says what came of it.
    Order(RoomOrder),
    /// The server answers by [`Event::Answered`].
    Question(Question),
    /// A step asks the server at this address, and tells it these values: [`Wish::Question`] comes of it.
    Ask(String, Vec<String>, Span),
    /// A step says this: [`Wish::Play`] comes of it.
    Say(Text),
    /// A step keeps a value under this name.
    Keep(String, String),
    /// The log is to know the stand.
    Note,
    /// The step is over. From [`Progress::take`](crate::Progress::take): and nothing follows.
    End(String),
    /// Between two steps. No step wishes it.
    Enter {
        /// How the one before ended.
        outcome: String,
        /// The one that begins.
        step: String,
    },
}

/// What is done with the caller's own messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mail {
    /// The next one is the present one, the first at first; [`Event::Mail`] says whether there is one. The last of a step's wishes.
    Next,
    /// He has heard the present one.
    Heard,
    /// It is removed.
    Delete,
}

/// Calls a macro with a row for each kind of step: its number in the log, which is never used again; its name, as flows write it; the
/// type of its settings.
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

        /// What the log keeps of a step that runs.
        #[derive(Debug, Clone, PartialEq, Eq, Record)]
        pub enum Stand {
            $(#[doc = concat!("Of a [`", stringify!($type), "`].")] #[n($number)] $type(#[n(1)] <$type as Kind>::Stand),)*
        }

        /// A step: exactly one kind with its settings, and what follows on its outcomes. An outcome without a successor ends the call.
        #[derive(Serialize, Deserialize, ToSchema)]
        #[serde(deny_unknown_fields)]
        struct Written {
            $(
                #[serde(default, skip_serializing_if = "Option::is_none")]
                $name: Option<$type>,
            )*
            #[serde(default, skip_serializing_if = "Then::is_empty")]
            then: Then,
        }

        impl TryFrom<Written> for Step {
            type Error = String;

            fn try_from(written: Written) -> Result<Step, String> {
                let mut kinds = [$(written.$name.map(Does::$type)),*].into_iter().flatten();
                match (kinds.next(), kinds.next()) {
                    (Some(does), None) => Ok(Step { does, then: written.then }),
                    _ => Err(concat!("a step is one of:" $(, " ", stringify!($name))*).to_owned()),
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
            /// With nothing behind it.
            impl From<$type> for Step {
                fn from(settings: $type) -> Step {
                    Step { does: Does::$type(settings), then: Then::new() }
                }
            }
        )*

        impl Step {
            /// Each kind, as flows write it.
            pub const KINDS: &'static [&'static str] = &[$(stringify!($name)),*];

            /// Which kind it is.
            pub fn kind(&self) -> &'static str {
                match &self.does {
                    $(Does::$type(_) => stringify!($name),)*
                }
            }

            /// Whether its settings make sense.
            pub(crate) fn check(&self) -> Result<(), String> {
                match &self.does {
                    $(Does::$type(step) => step.check(&self.then),)*
                }
            }

            /// What has to be there.
            pub fn names(&self) -> Vec<Named<'_>> {
                match &self.does {
                    $(Does::$type(step) => step.names(),)*
                }
            }

            /// The values that it can't do without.
            pub(crate) fn needs(&self) -> Vec<&str> {
                match &self.does {
                    $(Does::$type(step) => step.needs(),)*
                }
            }

            /// The values that it gives.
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

            /// As it begins.
            pub(crate) fn begin(&self) -> Stand {
                match &self.does {
                    $(Does::$type(_) => Stand::$type(Default::default()),)*
                }
            }

            /// Whether this is of a step of this kind.
            pub(crate) fn is_of(&self, stand: &Stand) -> bool {
                match (&self.does, stand) {
                    $((Does::$type(_), Stand::$type(_)) => true,)*
                    _ => false,
                }
            }

            /// Takes note of an event. A stand of another kind begins anew.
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

/// A step of a flow.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(try_from = "Written", into = "Written")]
pub struct Step {
    #[n(1)]
    does: Does,
    /// What follows on which outcome.
    #[n(2)]
    pub then: Then,
}

impl Step {
    /// The step that follows on an outcome.
    pub(crate) fn next(&self, outcome: &str) -> Option<&str> {
        let instead = || self.then.get(self.instead_of(outcome)?);
        self.then.get(outcome).or_else(instead).map(String::as_str)
    }

    /// The steps that can follow before any time has passed.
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
