//! The months that an account has not opened yet. Steps of cluster time can take an account through the calendar in any
//! order, and each month must still be billed exactly once (decision 0076).

use tandem_encoding::Record;

use super::account::{Account, PeriodBounds};
use crate::billing::legacy;
use crate::bounds::DAY_MS;
use crate::config::Common;
use crate::ids::{ClusterTime, TenantId};
use crate::tables::State;

/// A change of the tenant's time zone moves the bounds of a month by less than this.
pub const ZONE_SLACK_MS: u64 = 2 * DAY_MS;
/// The most entries of the list. The earliest makes room.
const ENTRIES_MAX: usize = 24;
const NEVER: ClusterTime = ClusterTime(u64::MAX);

/// The months that an account can still open.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct BillingCalendar {
    /// In order of time, and the last has no end. If this is empty, they are all months after the running one.
    #[n(1)]
    unopened: Vec<Months>,
    /// The first parts of months that were billed early, when the issuer changed.
    #[n(2)]
    billed_parts: Vec<Months>,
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
    fn open(&mut self, bounds: &PeriodBounds) {
        let around = |one: &Months| {
            let before = Months { until: one.until.min(bounds.month_begins), ..*one };
            [before, Months { from: one.from.max(bounds.month_ends), ..*one }]
        };
        let rest = self.unopened.iter().flat_map(around);
        self.unopened = rest.filter(|one| one.until.since_ms(one.from) > ZONE_SLACK_MS).collect();
        keep_latest(&mut self.unopened);
    }

    pub(super) fn note_billed_part(&mut self, from: ClusterTime, until: ClusterTime) {
        self.billed_parts.push(Months { from, until });
        keep_latest(&mut self.billed_parts);
    }

    /// The time up to which the fees of a month are billed already.
    fn billed_until(&self, month: Months) -> Option<ClusterTime> {
        let ends = self.billed_parts.iter().map(|part| part.until);
        ends.filter(|until| month.from < *until && *until < month.until).max()
    }

    fn leave(&mut self, month: Months) {
        self.unopened.push(month);
        keep_latest(&mut self.unopened);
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

/// The start of the month that follows one that `ended`. After a change of time zone it is that end, so that no time is
/// billed twice or never.
pub(super) fn month_start(common: &Common, bounds: &PeriodBounds, ended: ClusterTime) -> ClusterTime {
    let follows = ended > ClusterTime(0) && ended.0.abs_diff(bounds.month_begins.0) <= ZONE_SLACK_MS;
    if !legacy::ignores_zone_changes(common) && follows { ended } else { bounds.month_begins }
}

/// Notes that an account has rolled over from a month that ended at `ended`.
pub(super) fn note_opened(state: &mut State, bounds: &PeriodBounds, ended: ClusterTime) {
    let is_kept = !legacy::predates_calendar(state);
    let Some(account) = state.billing.accounts.get_mut(&bounds.tenant).filter(|_| is_kept) else { return };
    if account.calendar.unopened.is_empty() {
        account.calendar.unopened.push(Months { from: ended, until: NEVER });
    }
    account.calendar.open(bounds);
    skip_billed_part(state, bounds.tenant);
}

/// A month that is opened again has fees only for the part that is not billed yet.
fn skip_billed_part(state: &mut State, tenant: TenantId) {
    let Some(account) = state.billing.accounts.get_mut(&tenant) else { return };
    let month = Months { from: account.month_start, until: account.month.ends };
    let Some(at) = account.calendar.billed_until(month) else { return };
    account.books.since = account.books.since.max(at);
    account.split_subscriptions(at);
    state.billing.split_meters(tenant, at);
}

/// Makes an earlier month the running one. The months after it are opened again when they come.
/// Fees start again from now.
pub(super) fn move_back(state: &mut State, bounds: &PeriodBounds) {
    let now = state.time;
    let Some(account) = state.billing.accounts.get_mut(&bounds.tenant) else { return };
    account.calendar.leave(Months { from: account.month_start, until: account.month.ends });
    let ahead: Vec<_> =
        account.closed_months.extract_if(.., |month| month.from > bounds.month_begins).collect();
    if let Some(settlement) = ahead.iter().find_map(|month| month.settlement.as_deref()) {
        account.contracts.undo(settlement);
    }
    for month in ahead {
        account.calendar.leave(Months { from: month.from, until: month.until });
        account.closed_months.extend(month.without_fees(now));
    }
    account.calendar.open(bounds);
    (account.month_start, account.month.ends) = (bounds.month_begins, bounds.month_ends);
    account.books.since = ClusterTime(0);
    account.subscriptions.retain(|one| one.until.is_none());
    account.subscriptions.iter_mut().for_each(|one| one.since = now);
    state.billing.close_meters(&state.common, &state.commerce, bounds.tenant, now);
    skip_billed_part(state, bounds.tenant);
}
