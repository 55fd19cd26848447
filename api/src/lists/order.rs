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
        let key = match text.parse::<f64>() {
            Ok(number) if number.is_finite() => Key::Number(number),
            _ if text.is_empty() => Key::Missing,
            _ => {
                self.texts.push_str(text);
                Key::Text(self.texts.len() - text.len()..self.texts.len())
            }
        };
        self.keys.push((key, row));
    }

    pub(super) fn count(&self) -> usize {
        self.keys.len()
    }

    /// The numbers of up to `limit` rows, from the rank `first` on.
    pub(super) fn select(self, first: usize, limit: usize) -> Vec<usize> {
        let Order { is_descending, texts, mut keys } = self;
        let compare = |one: &(Key, usize), other: &(Key, usize)| {
            yielding::step();
            compare(texts.as_bytes(), &one.0, &other.0, is_descending).then(one.1.cmp(&other.1))
        };
        let end = first.saturating_add(limit);
        if end < keys.len() {
            keys.select_nth_unstable_by(end, compare);
            keys.truncate(end);
        }
        if first < keys.len() {
            keys.select_nth_unstable_by(first, compare);
        }
        let page = keys.get_mut(first..).unwrap_or_default();
        page.sort_unstable_by(compare);
        page.iter().map(|(_, row)| *row).collect()
    }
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
}
