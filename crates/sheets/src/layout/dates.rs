//! Finds out whether a table's dates start with the day or with the month.

use jiff::civil::Date;

use super::Layout;
use crate::cells::date::{self, Order};
use crate::table::SAMPLE_ROWS;

impl<F: Copy + PartialEq> Layout<'_, F> {
    /// The order that these fields show, or else any other date of the file, the sequence of the rows, or a decimal
    /// comma, which no country with the month first has.
    pub(crate) fn date_order(&self, fields: &[F], decimal_mark: Option<char>) -> Option<Order> {
        let own = fields.iter().filter_map(|field| self.column(*field)).flat_map(|at| self.values(at));
        let others = self
            .unread()
            .filter(|column| column.holds(crate::cells::is_date))
            .flat_map(|column| &column.cells);
        let titles = self.remarks.iter().flat_map(|row| row.cells()).flat_map(str::split_whitespace);
        // A title need not be in the table's format, but one with slashes is.
        let others = others.copied().chain(titles).filter(|cell| cell.contains('/'));
        let is_sorted = |order| {
            let days = self.days(fields, order);
            days.len() > 3 && (days.is_sorted() || days.iter().rev().is_sorted())
        };
        own.chain(others).find_map(date::revealed_order).or_else(|| {
            match [Order::DayFirst, Order::MonthFirst].map(is_sorted) {
                [true, false] => Some(Order::DayFirst),
                [false, true] => Some(Order::MonthFirst),
                _ => (decimal_mark == Some(',')).then_some(Order::DayFirst),
            }
        })
    }

    /// The order in which the rows span fewer days.
    pub(crate) fn likelier_order(&self, fields: &[F]) -> Order {
        let span = |order: &Order| {
            let days = self.days(fields, *order);
            days.iter().min().zip(days.iter().max()).map(|(first, last)| last.duration_since(*first))
        };
        [Order::DayFirst, Order::MonthFirst].into_iter().min_by_key(span).unwrap_or(Order::DayFirst)
    }

    /// The first days in the first of these fields that has any, without repetitions.
    fn days(&self, fields: &[F], order: Order) -> Vec<Date> {
        let of = |field: &F| {
            let cells = self.values(self.column(*field)?).take(10 * SAMPLE_ROWS);
            let mut days: Vec<Date> = cells.filter_map(|cell| date::day_of(cell, order)).collect();
            days.dedup();
            Some(days).filter(|days| !days.is_empty())
        };
        fields.iter().find_map(of).unwrap_or_default()
    }
}
