//! The opening and closing balances of a table, from its column of running balances.

use jiff::civil::Date;
use tandem_state::billing::money::Money;

use super::Balance;

/// A booked row.
#[derive(Debug, Clone, Copy)]
pub(super) struct Step {
    pub(super) date: Date,
    /// Negative for a debit.
    pub(super) amount: Money,
    pub(super) balance: Option<Money>,
    pub(super) line: usize,
    /// One bit for each of the first columns in which the row has a value.
    pub(super) filled: u64,
}

/// The balances before and after the rows, which may be in either order. Some banks state only a day's last balance.
pub(super) fn balances(mut steps: Vec<Step>) -> [Option<Balance>; 2] {
    let dates = steps.first().zip(steps.last()).map(|(first, last)| first.date.cmp(&last.date));
    let forward = explained(&steps);
    steps.reverse();
    if dates.is_some_and(|dates| dates.then(explained(&steps).cmp(&forward)).is_le()) {
        steps.reverse();
    }
    // Some banks state the balance before each row.
    let after = |step: &Step| Step { balance: step.balance.map(|before| before.plus(step.amount)), ..*step };
    let shifted: Vec<Step> = steps.iter().map(after).collect();
    let steps = if explained(&shifted) > explained(&steps) { shifted } else { steps };
    let (openings, total) = openings(&steps);
    let opening = steps.first().zip(openings.first()).map(|(step, opening)| (step.date, *opening));
    let closing = steps.last().zip(openings.last()).map(|(step, opening)| (step.date, opening.plus(total)));
    [opening, closing].map(|balance| balance.map(Balance::of))
}

/// Whether the first and the last row state the balances as their amounts: they add up, and both lack something that
/// each transaction has, such as its number.
pub(super) fn is_framed(steps: &[Step]) -> bool {
    let [first, inner @ .., last] = steps else { return false };
    let common = inner.iter().fold(u64::MAX, |common, step| common & step.filled);
    inner.len() > 1
        && common & !first.filled & !last.filled != 0
        && inner.iter().map(|step| step.amount).sum::<Money>() == last.amount.minus(first.amount)
        && inner.iter().any(|step| step.amount < Money(0))
}

/// The opening balance that each stated balance implies, and the sum of the amounts.
fn openings(steps: &[Step]) -> (Vec<Money>, Money) {
    let mut sum = Money(0);
    let implied = steps.iter().filter_map(|step| {
        sum = sum.plus(step.amount);
        Some(step.balance?.minus(sum))
    });
    (implied.collect(), sum)
}

/// How many balances follow from the one before.
fn explained(steps: &[Step]) -> usize {
    openings(steps).0.windows(2).filter(|pair| pair.first() == pair.last()).count()
}
