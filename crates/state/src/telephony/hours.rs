//! Routing by night modes, by holiday lists with public holidays, and by the caller's number.

mod date_rule;
pub(crate) mod holiday_list;
mod legacy;
mod local_calendar;
pub(crate) mod night_mode;
pub mod public_holidays;

use crate::config::{HolidayList, NightMode};
use crate::ids::{ClusterTime, TenantId};
use crate::numbers::dialled::e164;
use crate::tables::State;
use crate::tenants::blocklist::{caller_matches, normalized};

pub use holiday_list::{HolidayDates, warnings};
pub use local_calendar::LocalCalendar;
pub use tandem_callflow::{Fact, Lookup};

/// A real or simulated call, whose routing steps ask questions.
#[derive(Debug, Clone, Copy)]
pub struct Circumstances<'a> {
    pub state: &'a State,
    pub tenant: TenantId,
    pub now: ClusterTime,
    /// The caller's number. One without digits is withheld.
    pub caller: &'a str,
}

impl Circumstances<'_> {
    /// A night mode or holiday list that was deleted during the call is off, or empty.
    pub fn look_up(self, lookup: &Lookup) -> Fact {
        match lookup {
            Lookup::NightMode(name) => {
                let mode = self.state.find::<NightMode>(self.tenant, name);
                Fact::NightMode { is_active: mode.is_some_and(|mode| mode.is_active(self.now)) }
            }
            Lookup::Holidays { lists, at } => {
                let (today, mut days) = (at.date(), Vec::new());
                let yesterday = today.yesterday().unwrap_or(today);
                for list in lists.iter().filter_map(|name| self.state.find::<HolidayList>(self.tenant, name))
                {
                    for holiday in list.between(yesterday, today) {
                        let covered = [yesterday, today].into_iter().filter(|day| holiday.covers(*day));
                        days.extend(covered.map(|day| (day, holiday.name.to_owned())));
                    }
                }
                Fact::Holidays { at: *at, days }
            }
            Lookup::Queue(name) => match self.state.find::<crate::config::Queue>(self.tenant, name) {
                Some(queue) => Fact::Queue {
                    exits: queue.exits(self.state, self.tenant),
                    is_full: queue.places.is_some_and(|places| {
                        self.state.queues.waiting_before(self.tenant, name, None) >= places
                    }),
                    is_unstaffed: queue.is_unstaffed(self.state, self.tenant),
                },
                None => lookup.default_fact(),
            },
            Lookup::Caller(patterns) => {
                let matching = patterns.iter().filter_map(|one| Some((self.specificity(&one.0)?, one)));
                Fact::Caller(matching.max_by_key(|(rank, _)| *rank).map(|(_, one)| one.clone()))
            }
        }
    }

    /// How closely a pattern matches the caller, if it does. A pattern is also tried as written, for extensions.
    fn specificity(self, written: &str) -> Option<(bool, usize)> {
        let rules = self.state.tenant(self.tenant).and_then(|config| config.dial_rules.as_ref());
        let (pattern, public) = (normalized(rules, written), e164(rules, self.caller));
        let forms = [(pattern.as_str(), public.as_deref().unwrap_or(self.caller)), (written, self.caller)];
        let (pattern, _) = forms.into_iter().find(|(pattern, number)| caller_matches(pattern, number))?;
        Some((!pattern.ends_with('*'), pattern.len()))
    }
}

#[cfg(test)]
mod tests;
