//! Summarises the entries in each segment file of the Raft log, including those that were purged or truncated.

use std::collections::BTreeMap;

/// The files that hold entries, by the number of their first record.
#[derive(Debug, Default)]
pub(crate) struct LogFiles(BTreeMap<u64, Entries>);

#[derive(Debug)]
struct Entries {
    lowest: u64,
    highest: u64,
    has_plain: bool,
}

impl LogFiles {
    /// Records that an entry is in a file.
    pub(crate) fn add(&mut self, segment: u64, index: u64, is_encrypted: bool) {
        let entries =
            self.0.entry(segment).or_insert(Entries { lowest: index, highest: index, has_plain: false });
        entries.lowest = entries.lowest.min(index);
        entries.highest = entries.highest.max(index);
        entries.has_plain |= !is_encrypted;
    }

    /// Records that the files before `segment` were deleted.
    pub(crate) fn remove_below(&mut self, segment: u64) {
        self.0 = self.0.split_off(&segment);
    }

    /// The oldest file with an entry after `purged`.
    pub(crate) fn oldest_needed(&self, purged: Option<u64>) -> Option<u64> {
        self.0.iter().find(|(_, entries)| Some(entries.highest) > purged).map(|(segment, _)| *segment)
    }

    /// The highest index in any file, or 0.
    pub(crate) fn highest(&self) -> u64 {
        self.0.values().map(|entries| entries.highest).max().unwrap_or(0)
    }

    /// Whether a file holds an entry at or before `position`.
    pub(crate) fn reach_back_to(&self, position: u64) -> bool {
        self.0.values().any(|entries| entries.lowest <= position)
    }

    /// Whether a file holds an entry that is not encrypted.
    pub(crate) fn have_plain(&self) -> bool {
        self.0.values().any(|entries| entries.has_plain)
    }
}
