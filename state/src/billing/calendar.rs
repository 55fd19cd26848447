//! The months that an account has not opened yet. Steps of cluster time can take an account through the calendar in any
//! order, and each month must still be billed exactly once (decision 0076).

use tandem_encoding::Record;

use super::account::{Account, EarlyUsage, PeriodBounds};
use crate::bounds::DAY_MS;
use crate::ids::ClusterTime;
use crate::tables::State;

/// The state machine version from which an account keeps its calendar.
const SINCE: u16 = 5;
/// A change of the tenant's time zone moves the bounds of a month by less than this.
const ZONE_SLACK_MS: u64 = 2 * DAY_MS;
/// The most entries of each list. The earliest makes room.
const ENTRIES_MAX: usize = 24;
const NEVER: ClusterTime = ClusterTime(u64::MAX);

/// The months that an account can still open.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct BillingCalendar {
    /// In order of time, and the last has no end. If this is empty, they are all months after the running one.
    #[n(1)]
    unopened: Vec<Months>,
    /// The months that were left unbilled because time was set back.
    #[n(2)]
    left: Vec<Months>,
    /// The first records after the latest step back.
    #[n(3)]
    set_back: Option<EarlyUsage>,
}

/// One month, or several in a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
struct Months {
    #[n(1)]
    from: ClusterTime,
    #[n(2)]
    until: ClusterTime,
}

impl BillingCalendar {
    /// Whether the month that begins at `from` was open before. The ledger can then have entries of that month before
    /// those of earlier months.
    pub fn was_left(&self, from: ClusterTime) -> bool {
        self.left.iter().any(|left| (left.from..left.until).contains(&from.plus_ms(ZONE_SLACK_MS)))
    }

    pub(super) fn note_set_back(&mut self, first_records: EarlyUsage) {
        self.set_back = Some(first_records);
    }

    fn open(&mut self, bounds: &PeriodBounds) {
        let around = |one: &Months| {
            let before = Months { until: one.until.min(bounds.month_begins), ..*one };
            [before, Months { from: one.from.max(bounds.month_ends), ..*one }]
        };
        let rest = self.unopened.iter().flat_map(around);
        self.unopened = rest.filter(|one| one.until.since_ms(one.from) > ZONE_SLACK_MS).collect();
        keep_latest(&mut self.unopened);
    }

    fn leave(&mut self, month: Months) {
        for list in [&mut self.unopened, &mut self.left] {
            list.push(month);
            keep_latest(list);
        }
    }
}

fn keep_latest(list: &mut Vec<Months>) {
    list.sort_by_key(|one| one.from);
    list.drain(..list.len().saturating_sub(ENTRIES_MAX));
}

impl Account {
    /// A time within the month that has to be opened at the time `confirmed`, if there is one. That is the first month
    /// from then on that was never opened. It is due if the running month has ended, or comes after it.
    pub fn month_to_open(&self, confirmed: ClusterTime) -> Option<ClusterTime> {
        let next = self.calendar.unopened.iter().find(|one| one.until > confirmed);
        let next =
            next.map(|one| if one.from > confirmed { one.from.plus_ms(ZONE_SLACK_MS) } else { confirmed });
        match self.month.ends <= confirmed {
            true => next.or(Some(confirmed)),
            false => next.filter(|next| *next < self.month_start),
        }
    }
}

/// Notes that an account has rolled over from a month that ended at `ended`.
pub(super) fn note_opened(state: &mut State, bounds: &PeriodBounds, ended: ClusterTime) {
    let (is_kept, confirmed) = (state.apply_version >= SINCE, state.clock.confirmed(state.time));
    let Some(account) = state.billing.accounts.get_mut(&bounds.tenant).filter(|_| is_kept) else { return };
    if account.calendar.unopened.is_empty() {
        account.calendar.unopened.push(Months { from: ended, until: NEVER });
    }
    account.calendar.open(bounds);
    // The months in between were invoiced before time was set back.
    if let Some(first) = account.calendar.set_back.filter(|_| bounds.month_begins > confirmed) {
        account.early_usage = Some(EarlyUsage { since: ended, ..first });
    }
}

/// Makes an earlier month the running one. The months after it have charged no fee yet, and are opened again when they
/// come. Fees start again from now.
pub(super) fn move_back(state: &mut State, bounds: &PeriodBounds) {
    let now = state.time;
    let Some(account) = state.billing.accounts.get_mut(&bounds.tenant) else { return };
    account.calendar.leave(Months { from: account.month_start, until: account.month.ends });
    for month in account.closed_months.extract_if(.., |month| month.from > bounds.month_begins) {
        account.calendar.leave(Months { from: month.from, until: month.until });
        account.early_usage = month.early_usage.or(account.early_usage);
    }
    account.calendar.open(bounds);
    (account.month_start, account.month.ends) = (bounds.month_begins, bounds.month_ends);
    account.early_usage = account.early_usage.filter(|early| early.since < bounds.month_begins);
    account.subscriptions.retain(|one| one.until.is_none());
    account.subscriptions.iter_mut().for_each(|one| one.since = now);
    state.billing.close_meters(&state.common, bounds.tenant, now);
}
