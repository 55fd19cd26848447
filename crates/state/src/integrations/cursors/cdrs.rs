//! Cursors in the stream of CDRs. A CRM has one while calls wait for it. A feed gets every CDR, so its range has no
//! end.

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::{Cursor, Cursors};
use crate::Counterpart;
use crate::archive::{Archive, Stream};
use crate::bounds::invalid;
use crate::config::{CdrFeed, Common, Kind};
use crate::ids::TenantId;
use crate::outcome::{Outcome, Refusal, Reply};

/// A range of the cluster's CDRs. It holds those that a counterpart still lacks, among those of other tenants.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct CdrRange {
    /// The sequence number of the next CDR to read.
    #[n(1)]
    pub next: u64,
    /// The sequence number after the counterpart's last CDR.
    #[n(2)]
    pub until: u64,
}

impl CdrRange {
    pub(super) fn endless(next: u64) -> CdrRange {
        CdrRange { next, until: u64::MAX }
    }
}

impl Cursor {
    fn cdrs(&self) -> Option<CdrRange> {
        match self {
            Cursor::Cdrs(range) => Some(*range),
            Cursor::Events(_) => None,
        }
    }
}

fn feed(name: &str) -> Counterpart {
    Counterpart::of::<CdrFeed>(TenantId::PROVIDER, name)
}

impl Cursors {
    /// The ranges of all counterparts of one kind.
    pub fn cdr_ranges(&self, kind: Kind) -> impl Iterator<Item = (&Counterpart, CdrRange)> {
        let rows = self.ranges.iter().filter(move |((of, _), _)| of.kind == kind);
        rows.filter_map(|((of, _), cursor)| Some((of, cursor.cdrs()?)))
    }

    pub fn cdr_range(&self, of: &Counterpart) -> Option<CdrRange> {
        self.ranges.get(&(of.clone(), 0))?.cdrs()
    }

    /// The sequence number of the next CDR that a feed gets.
    pub fn feed_position(&self, name: &str) -> Option<u64> {
        self.cdr_range(&feed(name)).map(|range| range.next)
    }

    /// Opens or extends a counterpart's range over the CDR with this sequence number.
    pub(crate) fn queue_cdr(&mut self, of: Counterpart, sequence: u64) {
        let next = self.cdr_range(&of).map_or(sequence, |range| range.next);
        self.ranges.insert((of, 0), Cursor::Cdrs(CdrRange { next, until: sequence.saturating_add(1) }));
    }

    /// Moves a cursor forward, never back. Returns whether that has ended its range.
    pub(crate) fn advance_cdrs(&mut self, of: &Counterpart, next: u64) -> bool {
        let Some(mut range) = self.cdr_range(of) else { return false };
        range.next = range.next.max(next);
        let has_ended = range.until != u64::MAX && range.next >= range.until;
        if has_ended {
            self.ranges.remove(&(of.clone(), 0));
        } else {
            self.ranges.insert((of.clone(), 0), Cursor::Cdrs(range));
        }
        has_ended
    }

    /// The counterparts of one kind whose next CDR is before `first`.
    pub(crate) fn behind(&self, kind: Kind, first: u64) -> Vec<Counterpart> {
        self.cdr_ranges(kind).filter(|(_, range)| range.next < first).map(|(of, _)| of.clone()).collect()
    }

    /// Matches the cursors to the configured feeds. A new feed starts at the next CDR; a deleted feed is dropped.
    pub(crate) fn sync_feeds(&mut self, common: &Common, archive: &Archive) {
        let known: Vec<Counterpart> = self.cdr_ranges(Kind::CdrFeed).map(|(of, _)| of.clone()).collect();
        for of in known {
            if common.find::<CdrFeed>(of.tenant, &of.key).is_none() {
                self.ranges.remove(&(of, 0));
            }
        }
        let start = CdrRange::endless(archive.count(Stream::Cdrs));
        for one in common.all_of::<CdrFeed>(TenantId::PROVIDER) {
            self.ranges.entry((feed(&one.name), 0)).or_insert(Cursor::Cdrs(start));
        }
    }
}

pub(super) fn check_exists(archive: &Archive, next: u64) -> Result<(), Refusal> {
    if next > archive.count(Stream::Cdrs) {
        return Err(invalid(
            "next",
            reason!(UnknownReference, "does not exist yet", was = "is not made yet"),
        ));
    }
    Ok(())
}

/// Applies `Command::AdvanceFeed`, which is refused for an unknown feed.
pub(crate) fn advance_feed(cursors: &mut Cursors, archive: &Archive, name: &str, next: u64) -> Outcome {
    check_exists(archive, next)?;
    if cursors.feed_position(name).is_none() {
        return Err(Refusal::NoSuch(format!("CDR feed {name}")));
    }
    cursors.advance_cdrs(&feed(name), next);
    Ok(Reply::Done)
}
