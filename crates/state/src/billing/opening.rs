//! Opens the billing days and months of the accounts.

use tandem_callflow::reason;

use super::money::Money;
use super::{CallerCounters, Day, MonthEnd, Notice, Period, PeriodBounds, PriceNotice, legacy};
use crate::apply::ApplyStep;
use crate::bounds::invalid;
use crate::ids::ClusterTime;
use crate::outcome::{Outcome, Reply};
use crate::tables::State;

/// Upper bounds for the length of a day and a month, with room for clock changes.
const DAY_MS_MAX: u64 = 26 * 3_600_000;
const MONTH_MS_MAX: u64 = 31 * 24 * 3_600_000 + 2 * 3_600_000;

impl State {
    /// Opens the next day and month of each account. A period that has not ended stays as it is, because two nodes may
    /// propose the same change.
    pub(crate) fn open_periods(&mut self, step: &mut ApplyStep<'_>, periods: &[PeriodBounds]) -> Outcome {
        // The end of a month leads to an invoice, so it goes by confirmed time.
        let (now, confirmed) = (step.now, self.clock.confirmed(step.now));
        let fits = |now: ClusterTime, ends: ClusterTime, max: u64| ends > now && ends <= now.plus_ms(max);
        // The first month in another time zone can be longer.
        let month_ms_max =
            MONTH_MS_MAX + if legacy::ignores_zone_changes(self) { 0 } else { super::ZONE_SLACK_MS };
        let is_current = |one: &PeriodBounds| {
            let due = self.billing.accounts.get(&one.tenant).and_then(|own| own.month_to_open(confirmed));
            fits(now, one.day_ends, DAY_MS_MAX)
                && fits(due.unwrap_or(confirmed), one.month_ends, month_ms_max)
        };
        if !periods.iter().all(is_current) {
            return Err(invalid("periods", reason!(OutOfRange, "end before now, or last too long")));
        }
        for bounds @ PeriodBounds { tenant, day_ends, month_ends, .. } in periods {
            if self.is_moving(*tenant) {
                continue;
            }
            MonthEnd::keep_if_due(self, *tenant, confirmed);
            Notice::end_if_due(self, step, *tenant, confirmed);
            crate::commerce::plan_change::start_if_due(self, step, *tenant, confirmed);
            crate::commerce::bulk::actions::start_due(
                self,
                step,
                *tenant,
                confirmed_day(bounds, now, confirmed),
            );
            self.billing.start_books(&self.common, *tenant);
            let Some(account) = self.billing.accounts.get_mut(tenant) else { continue };
            if account.day.ends <= now && account.day.ends > ClusterTime(0) {
                for callers in [&mut account.callers, &mut account.forwarded] {
                    let kept = callers.iter().filter(|(_, one)| one.blocked.is_some() || one.hour.ends > now);
                    let reset =
                        |one: &CallerCounters| CallerCounters { spent: Money(0), countries: 0, ..*one };
                    *callers = kept.map(|(number, one)| (number.clone(), reset(one))).collect();
                }
            }
            account.day.roll_over(now, *day_ends);
            account.days = bounds.days;
            let (begun, ends) = (account.month_start, account.month.ends);
            let is_due = account.month_to_open(confirmed).is_some();
            if ends <= confirmed {
                account.month_start = super::calendar::month_start(&self.common, bounds, ends);
            }
            account.month.roll_over(confirmed, *month_ends);
            if ends <= confirmed && begun > ClusterTime(0) {
                self.billing.close_month(&self.common, &self.commerce, *tenant, begun, ends);
            }
            if ends <= confirmed {
                super::calendar::note_opened(self, bounds, ends);
            } else if is_due {
                super::calendar::move_back(self, bounds);
            }
            self.billing.follow_tax_rules(&self.common, *tenant);
            PriceNotice::announce(self, step, *tenant);
        }
        Ok(Reply::Done)
    }
}

/// The tenant's day, without the time that an unconfirmed downtime has added.
fn confirmed_day(bounds: &PeriodBounds, now: ClusterTime, confirmed: ClusterTime) -> Day {
    match bounds.days {
        Some(days) if confirmed < now => days.tenant.day_at(confirmed),
        Some(days) => days.tenant.day_from(now),
        None => Day::in_utc(confirmed),
    }
}

impl Period {
    /// Starts the next period if this one has ended. Spend from before the first period counts towards that period.
    fn roll_over(&mut self, now: ClusterTime, ends: ClusterTime) {
        if self.ends <= now {
            let spent = if self.ends == ClusterTime(0) { self.spent } else { Money(0) };
            *self = Period { ends, spent };
        }
    }
}
