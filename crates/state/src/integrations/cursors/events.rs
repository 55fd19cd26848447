//! Cursors in the stream of events.
//!
//! `apply` opens or extends a range when it publishes a matching event, and removes the range once it is delivered. So
//! a counterpart that is up to date has no row, and other tenants' events cost it neither a read nor a command.

use tandem_encoding::Record;

use super::{Cursor, Cursors};
use crate::Counterpart;
use crate::config::Kind;
use crate::event::EventId;
use crate::ids::ClusterTime;
use crate::outcome::Refusal;
use crate::webhook::Delivery;

const REPLAYS_MAX: u32 = 20;

/// A range of the event stream, whose matching events a counterpart gets in order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Backlog {
    /// The cursor: delivery continues after this ID.
    #[n(1)]
    pub after: EventId,
    /// The last event of the range.
    #[n(2)]
    pub last: EventId,
    /// The matching events that are left. It is 0 for a replay, whose events are not counted.
    #[n(3)]
    pub count: u32,
    /// The next event, if it has failed.
    #[n(4)]
    pub failing: Option<Delivery>,
    /// The end of the back-off.
    #[n(5)]
    pub retry_at: ClusterTime,
}

impl Backlog {
    /// The number of the range with the new events.
    pub const LIVE: u64 = 0;

    pub(crate) fn of(first: EventId, last: EventId) -> Backlog {
        Backlog { after: first.predecessor(), last, ..Backlog::default() }
    }

    fn advance(&mut self, to: EventId, events: usize) {
        self.after = self.after.max(to);
        self.count = self.count.saturating_sub(u32::try_from(events).unwrap_or(u32::MAX));
        (self.failing, self.retry_at) = (None, ClusterTime(0));
    }
}

impl EventId {
    /// The highest possible ID below this one.
    pub fn predecessor(self) -> EventId {
        match self.index.checked_sub(1) {
            Some(index) => EventId { index, ..self },
            None => EventId { position: self.position.saturating_sub(1), index: u32::MAX },
        }
    }
}

/// The job's report on a part of a range.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Progress {
    /// The range's number.
    #[n(1)]
    pub range: u64,
    /// The cursor at which the job began. The report is void if the cursor has moved since.
    #[n(2)]
    pub from: EventId,
    /// The new cursor.
    #[n(3)]
    pub to: EventId,
    #[n(4)]
    pub delivered: Vec<Delivery>,
    /// The event after the new cursor, if it failed.
    #[n(5)]
    pub failed: Option<Delivery>,
    /// The back-off after that failure.
    #[n(6)]
    pub wait_ms: u64,
}

impl Cursor {
    fn events(&self) -> Option<&Backlog> {
        match self {
            Cursor::Events(backlog) => Some(backlog),
            Cursor::Cdrs(_) => None,
        }
    }
}

impl Cursors {
    /// The ranges of all counterparts of one kind.
    pub fn backlogs(&self, kind: Kind) -> impl Iterator<Item = (&Counterpart, &Backlog)> {
        let rows = self.ranges.iter().filter(move |((of, _), _)| of.kind == kind);
        rows.filter_map(|((of, _), cursor)| Some((of, cursor.events()?)))
    }

    /// A counterpart's ranges with their numbers: the new events, and then the replays.
    pub fn backlogs_of(&self, of: &Counterpart) -> impl Iterator<Item = (u64, &Backlog)> + use<'_> {
        let rows = self.ranges.range((of.clone(), 0)..=(of.clone(), u64::MAX));
        rows.filter_map(|((_, range), cursor)| Some((*range, cursor.events()?)))
    }

    /// Opens or extends a counterpart's range of new events.
    pub(crate) fn queue_event(&mut self, of: Counterpart, event: EventId) {
        let cursor = self.ranges.entry((of, Backlog::LIVE));
        if let Cursor::Events(backlog) = cursor.or_insert_with(|| Cursor::Events(Backlog::of(event, event))) {
            (backlog.last, backlog.count) = (event, backlog.count.saturating_add(1));
        }
    }

    /// Returns false if the report is void.
    pub(crate) fn advance_events(&mut self, of: &Counterpart, progress: &Progress, now: ClusterTime) -> bool {
        let known = self.ranges.get(&(of.clone(), progress.range)).and_then(Cursor::events);
        let Some(mut backlog) = known.filter(|known| known.after == progress.from).cloned() else {
            return false;
        };
        backlog.advance(progress.to, progress.delivered.len());
        if let Some(failed) = &progress.failed {
            (backlog.failing, backlog.retry_at) = (Some(failed.bounded()), now.plus_ms(progress.wait_ms));
        }
        self.store_backlog(of, progress.range, backlog);
        true
    }

    /// `position` is the log's, which keeps a replay from getting the number of an earlier one.
    pub(crate) fn start_replay(
        &mut self,
        of: &Counterpart,
        replay: Backlog,
        position: u64,
    ) -> Result<(), Refusal> {
        let replays = self.backlogs_of(of).map(|(range, _)| range).filter(|range| *range != Backlog::LIVE);
        let replays: Vec<u64> = replays.collect();
        if replays.len() >= REPLAYS_MAX as usize {
            return Err(Refusal::LimitReached { name: "pending replays".to_owned(), limit: REPLAYS_MAX });
        }
        let range = replays.last().map_or(0, |newest| newest.saturating_add(1)).max(position).max(1);
        self.store_backlog(of, range, replay);
        Ok(())
    }

    /// Passes a failing event, and returns its last try. `None` if the event is not failing.
    pub(crate) fn skip_event(&mut self, of: &Counterpart, event: EventId) -> Option<Delivery> {
        let is_stuck =
            |backlog: &Backlog| backlog.failing.as_ref().is_some_and(|one| one.event == Some(event));
        let (range, mut backlog) =
            self.copied_backlogs(of).into_iter().find(|(_, backlog)| is_stuck(backlog))?;
        let failing = backlog.failing.take();
        backlog.advance(event, 1);
        self.store_backlog(of, range, backlog);
        failing
    }

    /// Removes a counterpart's ranges, and returns the last tries of their failing events.
    pub(crate) fn discard_backlogs(&mut self, of: &Counterpart) -> Vec<Delivery> {
        let mut failing = Vec::new();
        for (range, backlog) in self.copied_backlogs(of) {
            self.ranges.remove(&(of.clone(), range));
            failing.extend(backlog.failing);
        }
        failing
    }

    pub(crate) fn end_backoff(&mut self, of: &Counterpart) {
        for (range, backlog) in self.copied_backlogs(of) {
            self.store_backlog(of, range, Backlog { retry_at: ClusterTime(0), ..backlog });
        }
    }

    fn copied_backlogs(&self, of: &Counterpart) -> Vec<(u64, Backlog)> {
        self.backlogs_of(of).map(|(range, backlog)| (range, backlog.clone())).collect()
    }

    fn store_backlog(&mut self, of: &Counterpart, range: u64, backlog: Backlog) {
        if backlog.after < backlog.last {
            self.ranges.insert((of.clone(), range), Cursor::Events(backlog));
        } else {
            self.ranges.remove(&(of.clone(), range));
        }
    }
}
