//! The questions that routing steps ask about the tenant and the caller. They are answered when a call reaches the step,
//! so a caller who has waited meets a night mode that was switched on meanwhile.

use jiff::civil::{Date, DateTime};

use super::QueueExits;
use crate::{Message, message};

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Lookup {
    /// Answered with [`Fact::NightMode`].
    NightMode(String),
    /// The holidays of these lists on the day of `at` and on the day before. Answered with [`Fact::Holidays`].
    Holidays { lists: Vec<String>, at: DateTime },
    /// Compares the caller with patterns, each with its group. Answered with [`Fact::Caller`].
    Caller(Vec<(String, String)>),
    /// A simulation's stand-in for a caller's status in this queue. Answered with [`Fact::Queue`].
    Queue(String),
}

/// The answer to a [`Lookup`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fact {
    NightMode {
        is_active: bool,
    },
    /// Each holiday has its date and its name.
    Holidays {
        at: DateTime,
        days: Vec<(Date, String)>,
    },
    /// The pattern that matches best, and its group.
    Caller(Option<(String, String)>),
    Queue {
        exits: QueueExits,
        is_full: bool,
        is_unstaffed: bool,
    },
}

impl Lookup {
    /// The answer for a tenant without night modes and holiday lists, and a caller who matches nothing.
    pub fn default_fact(&self) -> Fact {
        match self {
            Lookup::NightMode(_) => Fact::NightMode { is_active: false },
            Lookup::Holidays { at, .. } => Fact::Holidays { at: *at, days: Vec::new() },
            Lookup::Caller(_) => Fact::Caller(None),
            Lookup::Queue(_) => {
                Fact::Queue { exits: QueueExits::default(), is_full: false, is_unstaffed: false }
            }
        }
    }
}

impl Fact {
    /// The line in a simulation's transcript.
    pub(crate) fn describe(&self) -> Message {
        match self {
            Fact::NightMode { is_active: true } => message!(night_mode_on, "the night mode is on"),
            Fact::NightMode { is_active: false } => message!(night_mode_off, "the night mode is off"),
            Fact::Holidays { at, days } => match days.iter().find(|(day, _)| *day == at.date()) {
                Some((day, name)) => {
                    message!(holiday(date = day.to_string(), name), "{day} is a holiday: {name}")
                }
                None => message!(no_holiday(date = at.date().to_string()), "{date} is in no holiday list"),
            },
            Fact::Caller(Some((pattern, _))) => {
                message!(caller_matches(pattern), "the caller matches {pattern}")
            }
            Fact::Caller(None) => message!(caller_matches_none, "the caller matches no pattern"),
            Fact::Queue { is_full: true, .. } => message!(queue_full, "no place is free"),
            Fact::Queue { is_unstaffed: true, .. } => message!(queue_unstaffed, "no agent is logged in"),
            Fact::Queue { .. } => message!(queue_staffed, "an agent is logged in"),
        }
    }
}
