//! Selects one page of a sorted list, without sorting the rest.

use std::cmp::Ordering;
use std::ops::Range;

use crate::workers::yielding;

/// Amounts and extensions are JSON strings, and sort as numbers.
#[derive(Debug)]
enum Key {
    Number(f64),
    /// A part of [`Order::texts`].
    Text(Range<usize>),
    Missing,
}

/// The sort keys of the rows that match.
#[derive(Debug)]
pub(super) struct Order {
    is_descending: bool,
    texts: String,
    /// Each key with its row's number. Rows with equal keys keep the order of their numbers.
    keys: Vec<(Key, usize)>,
}

impl Order {
    pub(super) fn new(is_descending: bool) -> Order {
        Order { is_descending, texts: String::new(), keys: Vec::new() }
    }

    pub(super) fn push(&mut self, row: usize, text: &str) {
        let key = self.key_of(text);
        self.keys.push((key, row));
    }

    fn key_of(&mut self, text: &str) -> Key {
        match text.parse::<f64>() {
            Ok(number) if number.is_finite() => Key::Number(number),
            _ if text.is_empty() => Key::Missing,
            _ => {
                self.texts.push_str(text);
                Key::Text(self.texts.len() - text.len()..self.texts.len())
            }
        }
    }

    pub(super) fn count(&self) -> usize {
        self.keys.len()
    }

    /// Drops the rows up to the sort key `text`, except for the `kept` ones that have this key. Call it before
    /// [`Order::select`].
    pub(super) fn skip_to(&mut self, text: &str, kept: Ties) {
        let last = self.key_of(text);
        let (texts, is_descending) = (self.texts.as_bytes(), self.is_descending);
        let order = |key: &Key| {
            yielding::step();
            compare(texts, key, &last, is_descending)
        };
        let first_kept = match kept {
            Ties::From(row) => row,
            Ties::Last(count) => {
                let ties = self.keys.iter().rev().filter(|(key, _)| order(key).is_eq());
                ties.take(count).last().map_or(usize::MAX, |(_, row)| *row)
            }
        };
        self.keys.retain(|(key, row)| match order(key) {
            Ordering::Equal => *row >= first_kept,
            other => other.is_gt(),
        });
    }

    /// The numbers of up to `limit` rows, from the rank `first` on.
    pub(super) fn select(&mut self, first: usize, limit: usize) -> Vec<usize> {
        let (texts, is_descending) = (self.texts.as_bytes(), self.is_descending);
        let compare = |one: &(Key, usize), other: &(Key, usize)| {
            yielding::step();
            compare(texts, &one.0, &other.0, is_descending).then(one.1.cmp(&other.1))
        };
        let end = first.saturating_add(limit).min(self.keys.len());
        if end < self.keys.len() {
            self.keys.select_nth_unstable_by(end, compare);
        }
        let leading = self.keys.get_mut(..end).unwrap_or_default();
        if first < end {
            leading.select_nth_unstable_by(first, compare);
        }
        let page = leading.get_mut(first..).unwrap_or_default();
        page.sort_unstable_by(compare);
        page.iter().map(|(_, row)| *row).collect()
    }

    /// The last row of the selected page, which ends before the rank `end`. `None` if no row follows it.
    pub(super) fn boundary(&self, end: usize) -> Option<Boundary> {
        let (leading, rest) = self.keys.split_at_checked(end).filter(|(_, rest)| !rest.is_empty())?;
        let (last, row) = leading.last()?;
        let key = match last {
            Key::Number(number) => number.to_string(),
            Key::Text(part) => self.texts.get(part.clone())?.to_owned(),
            Key::Missing => String::new(),
        };
        let is_tie = |key: &Key| compare(self.texts.as_bytes(), key, last, false).is_eq();
        let ties = rest.iter().inspect(|_| yielding::step()).filter(|(key, _)| is_tie(key)).count();
        Some(Boundary { key, row: *row, ties })
    }
}

/// Some of the rows that have one sort key.
#[derive(Debug, Clone, Copy)]
pub(super) enum Ties {
    /// Those from this row's number on.
    From(usize),
    /// This many, counted from the end.
    Last(usize),
}

/// The last row of a page.
pub(super) struct Boundary {
    pub(super) key: String,
    pub(super) row: usize,
    /// The number of later rows with the same key.
    pub(super) ties: usize,
}

/// Numbers come before texts. Rows without a value come last in both directions.
fn compare(texts: &[u8], one: &Key, other: &Key, is_descending: bool) -> Ordering {
    let order = match (one, other) {
        (Key::Missing, Key::Missing) => return Ordering::Equal,
        (Key::Missing, _) => return Ordering::Greater,
        (_, Key::Missing) => return Ordering::Less,
        (Key::Number(one), Key::Number(other)) => one.partial_cmp(other).unwrap_or(Ordering::Equal),
        (Key::Text(one), Key::Text(other)) => texts.get(one.clone()).cmp(&texts.get(other.clone())),
        (Key::Number(_), Key::Text(_)) => Ordering::Less,
        (Key::Text(_), Key::Number(_)) => Ordering::Greater,
    };
    if is_descending { order.reverse() } else { order }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn select(texts: &[&str], is_descending: bool, first: usize, limit: usize) -> Vec<usize> {
        let mut order = Order::new(is_descending);
        texts.iter().enumerate().for_each(|(row, text)| order.push(row, text));
        order.select(first, limit)
    }

    #[test]
    fn numbers_sort_by_value_and_missing_values_come_last() {
        let costs = ["9.50", "", "10.00", "free", "-1.00"];
        assert_eq!(select(&costs, false, 0, usize::MAX), [4, 0, 2, 3, 1]);
        assert_eq!(select(&costs, true, 0, usize::MAX), [3, 2, 0, 4, 1]);
    }

    #[test]
    fn pages_add_up_to_a_stable_sort() {
        let texts: Vec<&str> = (0..100).map(|row| ["c", "a", "b"][row * 7 % 3]).collect();
        let mut expected: Vec<usize> = (0..100).collect();
        expected.sort_by_key(|row| std::cmp::Reverse(texts[*row]));
        let pages: Vec<usize> = (0..20).flat_map(|page| select(&texts, true, page * 7, 7)).collect();
        assert_eq!(pages, expected);
    }

    #[test]
    fn a_page_continues_after_the_last_key_among_equal_and_missing_ones() {
        let texts: Vec<&str> = (0..40).map(|row| ["c", "1.50", "", "10"][row * 7 % 4]).collect();
        let ways: [fn(&Boundary) -> Ties; 2] =
            [|last| Ties::From(last.row + 1), |last| Ties::Last(last.ties)];
        for kept in ways {
            let (mut seen, mut last) = (Vec::new(), None::<Boundary>);
            loop {
                let mut order = Order::new(true);
                texts.iter().enumerate().for_each(|(row, text)| order.push(row, text));
                last.iter().for_each(|last| order.skip_to(&last.key, kept(last)));
                seen.extend(order.select(0, 3));
                last = order.boundary(3);
                if last.is_none() {
                    break;
                }
            }
            assert_eq!(seen, select(&texts, true, 0, usize::MAX));
        }
    }
}
