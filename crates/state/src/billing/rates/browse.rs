//! Pages through the rates under a prefix, in the order of a printed price list, without visiting the other rows.

use super::{Rates, Row, by_prefix, key_of, prefix_of};
use crate::config::Rate;

/// Every key is below this: a leading 1, and at most 15 digits.
const KEY_END: u64 = 2_000_000_000_000_000;

impl Rates {
    /// The number of prefixes that begin with `start`, such as `+44`. `+` stands for all.
    pub fn count_under(&self, start: &str) -> usize {
        self.runs_under(start).map(|run| self.count_prefixes(run)).sum()
    }

    /// The number of prefixes that begin with `start`, and that none of the `others` has.
    pub fn count_missing_from(&self, others: &[&Rates], start: &str) -> usize {
        if others.is_empty() {
            return self.count_under(start);
        }
        let is_missing = |row: &&Row| others.iter().all(|other| other.rows_of(row.key).next().is_none());
        self.runs_under(start).flat_map(by_prefix).filter_map(<[Row]>::first).filter(is_missing).count()
    }

    /// The rates of the first `limit` prefixes that begin with `start` and sort after `after`, in alphabetical order.
    pub fn page_under(&self, start: &str, after: &str, limit: usize) -> Vec<Rate> {
        let mut prefixes: Vec<&[Row]> = Vec::new();
        for run in self.runs_under(start) {
            let first = run.partition_point(|row| prefix_of(row.key).as_str() <= after);
            prefixes.extend(by_prefix(run.get(first..).unwrap_or_default()).take(limit));
        }
        prefixes.sort_by_cached_key(|rows| rows.first().map(|row| prefix_of(row.key)));
        prefixes.into_iter().take(limit).flatten().filter_map(|row| self.rate_of(row)).collect()
    }

    /// The rows under `start`, as one run for each length of prefix. Rows sort by length first, so each run is
    /// contiguous and in alphabetical order.
    fn runs_under(&self, start: &str) -> impl Iterator<Item = &[Row]> + use<'_> {
        let shortest = key_of(start).map(|key| (key, key + 1));
        let longer = |&(low, high): &(u64, u64)| (low * 10 < KEY_END).then_some((low * 10, high * 10));
        let position = move |key: u64| self.rows.partition_point(|row| row.key < key);
        let ranges = std::iter::successors(shortest, longer);
        ranges.filter_map(move |(low, high)| self.rows.get(position(low)..position(high)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rates(prefixes: &[&str]) -> Rates {
        prefixes.iter().map(|prefix| Rate { prefix: (*prefix).to_owned(), ..Rate::default() }).collect()
    }

    fn prefixes(rates: Vec<Rate>) -> Vec<String> {
        rates.into_iter().map(|rate| rate.prefix).collect()
    }

    #[test]
    fn pages_are_alphabetical_across_prefix_lengths() {
        let deck = rates(&["+1", "+44", "+4420", "+447", "+45", "+999999999999999"]);
        assert_eq!(prefixes(deck.page_under("+", "", 3)), ["+1", "+44", "+4420"]);
        assert_eq!(prefixes(deck.page_under("+", "+4420", 3)), ["+447", "+45", "+999999999999999"]);
        assert_eq!(prefixes(deck.page_under("+44", "+44", 9)), ["+4420", "+447"]);
        assert_eq!(["+", "+4", "+44", "+3", "UK"].map(|start| deck.count_under(start)), [6, 4, 3, 0, 0]);
        assert_eq!(deck.count_missing_from(&[&rates(&["+44", "+33"]), &rates(&["+45"])], "+4"), 2);
    }
}
