//! The stream cursors: how far each counterpart has got the events or the CDRs of the archive.
//!
//! Webhooks, CRM logging and CDR feeds share one table and the command [`Advance`]. Versions before 5 have a table and
//! a command for each of the three. Only their encoding differs, which `cursors/legacy.rs` translates.

mod cdrs;
mod events;
pub(crate) mod legacy;
#[cfg(test)]
mod tests;

use tandem_encoding::Record;

use crate::Counterpart;
use crate::apply::ApplyStep;
use crate::config::{Common, Kind, Webhook};
use crate::ids::{CallId, TenantId};
use crate::outcome::{Outcome, Reply};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

pub use cdrs::CdrRange;
pub(crate) use cdrs::advance_feed;
pub use events::{Backlog, Progress};

subject_tables! {
    /// The cursors of all ordered deliveries.
    pub struct Cursors {
        stored {
            /// By counterpart and the number of the range, which is 0 except for a replay.
            91 ranges: OrdMap<(Counterpart, u64), Cursor> =>
                Owner::Key(|tenant| (Counterpart::first(tenant), 0)),
                Bound::Rule("a CRM has one row, and a webhook one more for each of its few replays"),
                Travel::Stays("deliveries refer to this cluster's events and CDR numbers");
        }
    }
}

impl Subject for Cursors {
    fn follow_resource(&mut self, common: &Common, change: ResourceChange<'_>) {
        let ResourceChange { owner, kind, key, .. } = change;
        let of = || Counterpart { tenant: owner, kind, key: key.to_owned() };
        match kind {
            // A changed webhook is tried again at once.
            Kind::Webhook if common.find::<Webhook>(owner, key).is_some() => self.end_backoff(&of()),
            Kind::Webhook => drop(self.discard_backlogs(&of())),
            Kind::Crm if !common.logs_calls_to(owner, key) => drop(self.ranges.remove(&(of(), 0))),
            _ => {}
        }
    }

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, by_ms: i64) {
        self.ranges.shift_times(by_ms);
    }
}

/// The part of a stream that a counterpart has yet to get.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Cursor {
    #[n(1)]
    Events(#[n(1)] Backlog),
    #[n(2)]
    Cdrs(#[n(1)] CdrRange),
}

/// A job's report on a cursor. It has no effect if the cursor is gone.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Advance {
    #[n(1)]
    pub of: Counterpart,
    #[n(2)]
    pub to: Reached,
}

/// How far a delivery has come.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Reached {
    #[n(1)]
    Event(#[n(1)] Progress),
    /// The counterpart has all CDRs before `next`.
    #[n(2)]
    Cdr {
        #[n(1)]
        next: u64,
        /// The call of the last one, for a counterpart that also gets live events.
        #[n(2)]
        call: Option<CallId>,
    },
}

pub(crate) fn advance(state: &mut State, step: &ApplyStep<'_>, advance: &Advance) -> Outcome {
    let Advance { of, to } = advance;
    match to {
        Reached::Event(progress) if of.kind == Kind::Webhook => {
            state.webhooks.note_progress(&mut state.cursors, of, progress, step.now);
        }
        Reached::Event(progress) => {
            state.cursors.advance_events(of, progress, step.now);
        }
        Reached::Cdr { next, call } => {
            cdrs::check_exists(&state.archive, *next)?;
            if of.kind == Kind::Crm {
                state.crms.advance_crm_log(&state.calls, &mut state.cursors, of, *next, *call);
            } else {
                state.cursors.advance_cdrs(of, *next);
            }
        }
    }
    Ok(Reply::Done)
}
