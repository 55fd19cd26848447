//! Lists and counts the inventory. Ranges are never expanded in memory.

use std::collections::BTreeMap;
use std::ops::Bound;

use super::{HeldNumber, NumberState};
use crate::billing::money::Money;
use crate::config::{Common, Kind, NumberRange};
use crate::ids::TenantId;
use crate::numbers::Numbers;
use crate::numbers::range::digits;
use crate::numbers::supplier::{NumberSupplier, PortedCost};

/// A number of the inventory.
#[derive(Debug, Clone)]
pub struct InventoryEntry<'a> {
    pub number: String,
    pub state: NumberState,
    /// The tenant that has, reserved or released the number.
    pub tenant: Option<TenantId>,
    pub range: Option<&'a NumberRange>,
    pub held: Option<&'a HeldNumber>,
    /// The supplier's price, for a number that came without an offer.
    pub ported_cost: Option<&'a PortedCost>,
}

impl<'a> InventoryEntry<'a> {
    /// The supplier's name, or empty.
    pub fn supplier(&self) -> &'a str {
        let held = self.held.map(|held| held.supplier.as_str()).filter(|name| !name.is_empty());
        held.or(self.range.map(|range| range.supplier.as_str())).unwrap_or_default()
    }

    /// The provider's monthly cost, and its currency, which is empty if the cost is unknown.
    pub fn cost(&self) -> (Money, &'a str) {
        let held = self.held.filter(|held| !held.supplier.is_empty());
        let own = self.range.map(|range| (range.monthly_cost, range.currency.as_str()));
        let ported = self.ported_cost.map(|cost| (cost.monthly, cost.currency.as_str()));
        ported.or(held.map(|held| (held.monthly_cost, held.currency.as_str()))).or(own).unwrap_or_default()
    }
}

/// A selection of inventory numbers.
#[derive(Debug, Clone, Copy, Default)]
pub struct InventoryQuery<'a> {
    /// The start of the numbers, with `+`.
    pub prefix: &'a str,
    /// Digits anywhere in the number.
    pub contains: &'a str,
    pub state: Option<NumberState>,
    /// The last number of the previous page.
    pub after: &'a str,
}

/// The number of numbers in each state and their monthly cost, by supplier and currency.
pub type InventoryTotals = BTreeMap<(String, String), BTreeMap<NumberState, (u64, Money)>>;

type Taken<'a> = (&'a str, NumberState);

impl InventoryQuery<'_> {
    /// The matching rows of a table that is read from the first possible match on.
    fn select<'a, T>(self, rows: impl Iterator<Item = (&'a str, T)>) -> impl Iterator<Item = (&'a str, T)> {
        let rows = rows.take_while(move |(number, _)| number.starts_with(self.prefix));
        rows.filter(move |(number, _)| has_digits(number, self.contains) && *number > self.after)
    }

    /// The first number of a range from `from` on that matches. It jumps over numbers that cannot match.
    fn next_in(&self, range: &NumberRange, from: u64) -> Option<u64> {
        let length = u32::try_from(range.first.len() - 1).ok()?;
        let with_prefix = next_with_digits(from, length, self.prefix.trim_start_matches('+'), 0)?;
        let places = 0..=length.checked_sub(u32::try_from(self.contains.len()).ok()?)?;
        let next = places.filter_map(|at| next_with_digits(with_prefix, length, self.contains, at)).min()?;
        let is_in_prefix =
            next_with_digits(next, length, self.prefix.trim_start_matches('+'), 0) == Some(next);
        (is_in_prefix && next <= digits(&range.last)).then_some(next)
    }
}

/// Like `str::contains`, whose set-up costs more than the search in so short a text.
fn has_digits(number: &str, part: &str) -> bool {
    let Some((first, rest)) = part.as_bytes().split_first() else { return true };
    number
        .as_bytes()
        .windows(part.len())
        .any(|window| window.first() == Some(first) && window.ends_with(rest))
}

/// The lowest number of `length` digits from `from` on that has the digits `part` at the position `at`.
fn next_with_digits(from: u64, length: u32, part: &str, at: u32) -> Option<u64> {
    if part.is_empty() {
        return Some(from);
    }
    let width = u32::try_from(part.len()).ok()?;
    let low = 10_u64.pow(length.checked_sub(at.checked_add(width)?)?);
    let (block, wanted) = (low * 10_u64.pow(width), part.parse::<u64>().ok()?);
    let start = from / block * block + wanted * low;
    let next = if from < start + low { start.max(from) } else { start + block };
    (next < 10_u64.pow(length)).then_some(next)
}

impl Numbers {
    /// A number's entry, or `None` if it is not in the inventory.
    pub fn inventory_entry<'a>(&'a self, common: &'a Common, number: &str) -> Option<InventoryEntry<'a>> {
        let (held, range) = (self.held.get(number), common.range_of(number));
        let owner = common.index().claims.get(&(Kind::Number, number.to_owned())).map(|(tenant, _)| *tenant);
        let state = held.map(|held| held.state).or(owner.map(|_| NumberState::InService));
        let state = state.or(range.map(|_| NumberState::Available))?;
        let tenant = owner.or(held.map(|held| held.tenant));
        let unpriced = held.filter(|held| held.currency.is_empty() && !held.supplier.is_empty());
        let supplier =
            unpriced.and_then(|held| common.find::<NumberSupplier>(TenantId::PROVIDER, &held.supplier));
        let ported_cost = supplier.and_then(|supplier| supplier.ported_cost.as_ref());
        Some(InventoryEntry { number: number.to_owned(), state, tenant, range, held, ported_cost })
    }

    /// The matching numbers in ascending order of their text.
    pub fn inventory<'a>(
        &'a self,
        common: &'a Common,
        query: InventoryQuery<'a>,
    ) -> impl Iterator<Item = InventoryEntry<'a>> {
        let is_wanted = move |state| query.state.is_none_or(|wanted| wanted == state);
        let (held, dids) = self.taken_rows(common, query.prefix.max(query.after));
        // Each table is filtered before the merge, which then has few rows to compare.
        let held = query.select(held.take_while(move |_| query.state != Some(NumberState::Available)));
        let dids = query.select(dids.take_while(move |_| is_wanted(NumberState::InService)));
        let taken = merged(held, dids, |one, other| one.0.cmp(other.0));
        let taken = taken.filter(move |(_, state)| is_wanted(*state));
        let ranges = common.number_ranges().filter(move |_| is_wanted(NumberState::Available));
        let free = self.free_numbers(common, ranges.collect(), query);
        let numbers = merged(taken.map(|(number, _)| number.to_owned()), free, |one, other| one.cmp(other));
        numbers.filter_map(|number| self.inventory_entry(common, &number))
    }

    /// Ranges of one length do not overlap, so each length is one ascending sequence.
    fn free_numbers<'a>(
        &'a self,
        common: &'a Common,
        ranges: Vec<&'a NumberRange>,
        query: InventoryQuery<'a>,
    ) -> Box<dyn Iterator<Item = String> + 'a> {
        let mut by_length: BTreeMap<usize, Vec<&NumberRange>> = BTreeMap::new();
        for range in ranges.into_iter().filter(|range| range.last.as_str() >= query.prefix.max(query.after)) {
            by_length.entry(range.first.len()).or_default().push(range);
        }
        by_length.into_values().fold(Box::new(std::iter::empty()), |all, ranges| {
            let more = ranges.into_iter().flat_map(move |range| self.free_in(common, range, query));
            Box::new(merged(all, more, |one, other| one.cmp(other)))
        })
    }

    fn free_in<'a>(
        &'a self,
        common: &'a Common,
        range: &'a NumberRange,
        query: InventoryQuery<'a>,
    ) -> impl Iterator<Item = String> {
        let after: String =
            query.after.chars().chain(std::iter::repeat('0')).take(range.first.len()).collect();
        let first = query.next_in(range, digits(&range.first).max(digits(&after)));
        let candidates = std::iter::successors(first, move |last| query.next_in(range, last + 1));
        let mut taken = None;
        let free = candidates.filter(move |candidate| {
            let taken = taken.get_or_insert_with(|| {
                let taken = self.taken_numbers(common, &format!("+{candidate}"));
                let taken = taken.take_while(|(number, _)| *number <= range.last.as_str());
                taken
                    .filter(|(number, _)| number.len() == range.first.len())
                    .map(|(n, _)| digits(n))
                    .peekable()
            });
            while taken.next_if(|number| number < candidate).is_some() {}
            taken.peek() != Some(candidate)
        });
        free.map(|digits| format!("+{digits}")).filter(move |number| number.as_str() > query.after)
    }

    /// The numbers from `from` on that are not available, in ascending order.
    fn taken_numbers<'a>(
        &'a self,
        common: &'a Common,
        from: &str,
    ) -> impl Iterator<Item = Taken<'a>> + use<'a> {
        let (held, dids) = self.taken_rows(common, from);
        merged(held, dids, |one, other| one.0.cmp(other.0))
    }

    /// The numbers from `from` on that have a row, and those that are DIDs.
    fn taken_rows<'a>(
        &'a self,
        common: &'a Common,
        from: &str,
    ) -> (impl Iterator<Item = Taken<'a>> + use<'a>, impl Iterator<Item = Taken<'a>> + use<'a>) {
        let held = self.held.range((Bound::Included(from.to_owned()), Bound::Unbounded));
        let dids = common.index().claims.range((Kind::Number, from.to_owned())..);
        let dids = dids.map(|(claim, _)| claim).take_while(|(kind, _)| *kind == Kind::Number);
        let dids = dids.map(|(_, number)| (number.as_str(), NumberState::InService));
        (held.map(|(number, held)| (number.as_str(), held.state)), dids)
    }

    /// Counts the whole inventory.
    pub fn inventory_totals(&self, common: &Common) -> InventoryTotals {
        let mut totals = InventoryTotals::new();
        let mut add = |supplier: &str, (each, currency): (Money, &str), state, count: u64| {
            let sum = totals.entry((supplier.into(), currency.into())).or_default().entry(state).or_default();
            let cost = Money(each.0.saturating_mul(i64::try_from(count).unwrap_or(i64::MAX)));
            *sum = (sum.0.saturating_add(count), sum.1.plus(cost));
        };
        let mut taken: BTreeMap<&str, u64> = BTreeMap::new();
        for entry in
            self.taken_numbers(common, "").filter_map(|(number, _)| self.inventory_entry(common, number))
        {
            add(entry.supplier(), entry.cost(), entry.state, 1);
            entry.range.into_iter().for_each(|range| *taken.entry(&range.name).or_default() += 1);
        }
        for range in common.number_ranges() {
            let free = range.size().saturating_sub(taken.get(range.name.as_str()).copied().unwrap_or(0));
            add(&range.supplier, (range.monthly_cost, &range.currency), NumberState::Available, free);
        }
        totals
    }
}

/// Merges two ascending sequences. Of two equal items, the first sequence's is kept.
fn merged<T>(
    one: impl Iterator<Item = T>,
    other: impl Iterator<Item = T>,
    compare: impl Fn(&T, &T) -> std::cmp::Ordering,
) -> impl Iterator<Item = T> {
    let (mut one, mut other) = (one.peekable(), other.peekable());
    std::iter::from_fn(move || match one.peek().zip(other.peek()).map(|(one, other)| compare(one, other)) {
        Some(std::cmp::Ordering::Greater) => other.next(),
        Some(std::cmp::Ordering::Equal) => other.next().and(one.next()),
        Some(std::cmp::Ordering::Less) | None => one.next().or_else(|| other.next()),
    })
}
