//! `set`: the caller changes at his phone how calls reach him.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Event, Kind, Wish};
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::speech;

/// What the caller changes for his own extension.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Setting {
    /// He pauses, or goes on, for the queues that he serves.
    #[default]
    #[n(1)]
    Pause,
    /// He goes home, or is back, for these.
    #[n(2)]
    LogIn,
    /// Nobody rings him, or they may again.
    #[n(3)]
    DoNotDisturb,
    /// His calls go elsewhere.
    #[n(4)]
    Forward {
        /// Which.
        #[n(1)]
        when: Forwarded,
        /// To this number, or his own `voicemail`; empty: no longer.
        #[n(2)]
        to: String,
    },
    /// Whoever shows no number does not reach him, or does again.
    #[n(5)]
    Anonymous,
    /// A second caller finds him busy, or rings again.
    #[n(6)]
    CallWaiting,
    /// He is called at this time of the day, `07:30`, once; empty: not any more.
    #[n(7)]
    WakeUp(#[n(1)] String),
    /// He is this extension, and sits at the phone by which he calls; empty: he has left it.
    #[n(8)]
    #[serde(skip)]
    Sit(#[n(1)] String),
    /// This number does not reach him, or does again.
    #[n(9)]
    Refuse(#[n(1)] String),
    /// One of his speed dials.
    #[n(10)]
    SpeedDial {
        /// Its one or two digits.
        #[n(1)]
        key: String,
        /// The number; empty: none any more.
        #[n(2)]
        to: String,
    },
}

/// Which calls go elsewhere.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Forwarded {
    /// All.
    #[n(1)]
    Always,
    /// Those that find him busy.
    #[n(2)]
    Busy,
    /// Those that he does not answer.
    #[n(3)]
    NoAnswer,
    /// Those that come while he has no phone.
    #[n(4)]
    Unreachable,
}

impl Kind for Setting {
    type Stand = ();

    const OUTCOMES: &'static str = "done, failed";

    fn take(&self, (): &mut (), event: Event, _: &Then) -> Vec<Wish> {
        match event {
            Event::Began => vec![Wish::Set(self.clone())],
            Event::IsSet(Some(prompt)) => vec![Wish::Play(match self {
                Setting::WakeUp(at) if !at.is_empty() => speech::wake_up_at(at),
                _ => vec![Prompt::of_product(prompt)],
            })],
            Event::IsSet(None) => vec![Wish::End("failed".to_owned())],
            Event::Played => vec![Wish::End("done".to_owned())],
            _ => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn he_hears_what_it_is_now() {
        let then = Then::new();
        let take = |event| Setting::Pause.take(&mut (), event, &then);
        assert_eq!(take(Event::Began), [Wish::Set(Setting::Pause)]);
        let paused = [Wish::Play(vec![Prompt::of_product("agent-paused")])];
        assert_eq!(take(Event::IsSet(Some("agent-paused"))), paused);
        assert_eq!(take(Event::Played), [Wish::End("done".into())]);
        assert_eq!(take(Event::IsSet(None)), [Wish::End("failed".into())]);
    }
}
