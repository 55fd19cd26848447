//! The table of all kinds of step, and [`Step`], which holds the settings of any of them.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::{PartialSchema, ToSchema};

use super::*;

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

    /// The settings of a `stream` step.
    pub fn as_stream(&self) -> Option<&Stream> {
        let StepSettings::Stream(stream) = &self.settings else { return None };
        Some(stream)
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
