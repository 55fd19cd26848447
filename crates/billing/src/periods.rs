//! Billing periods: an account's day and month roll over at midnight in the tenant's time zone. This module computes
//! the boundaries that the leader commits to the Raft log.

use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan, Zoned};
use tandem_state::billing::{LocalDay, LocalDays, ZONE_SLACK_MS, legacy};
use tandem_state::{Account, ClusterTime, PeriodBounds, State, TenantId};

use crate::accounting::period::issuers_zone;

/// The most accounts whose periods one command opens.
const BATCH_MAX: usize = 500;

/// The new periods of the accounts whose day or month has ended.
pub fn due(view: &State, now: ClusterTime) -> Vec<PeriodBounds> {
    let confirmed = view.clock.confirmed(now);
    let is_over = |account: &Account| {
        account.day.ends <= now
            || account.month_to_open(confirmed).is_some()
            || (account.days.is_none() && !legacy::predates_dates(view))
    };
    let ended = view
        .billing
        .accounts()
        .iter()
        .filter(|(tenant, account)| is_over(account) && !view.is_moving(**tenant));
    ended.filter_map(|(tenant, _)| next(view, *tenant, now)).take(BATCH_MAX).collect()
}

fn next(view: &State, tenant: TenantId, now: ClusterTime) -> Option<PeriodBounds> {
    let zone = TimeZone::get(&view.tenant(tenant)?.timezone).unwrap_or(TimeZone::UTC);
    let date = |at: ClusterTime| {
        Some(Timestamp::from_millisecond(i64::try_from(at.0).ok()?).ok()?.to_zoned(zone.clone()).date())
    };
    let confirmed = view.clock.confirmed(now);
    let account = view.billing.accounts().get(&tenant)?;
    let mut in_month = account.month_to_open(confirmed).unwrap_or(confirmed);
    // In a new time zone, the month that has just ended may last a few more hours. It must not be opened again.
    if !legacy::ignores_zone_changes(view) && account.month.ends <= confirmed {
        in_month = in_month.max(account.month.ends.plus_ms(ZONE_SLACK_MS));
    }
    let (today, first) = (date(now)?, date(in_month)?.first_of_month());
    let begin = |day: jiff::civil::Date| ms(&day.to_zoned(zone.clone()).ok()?);
    let day_ends = begin(today.checked_add(1.day()).ok()?)?;
    let month_ends = begin(first.checked_add(1.month()).ok()?)?;
    let days = (!legacy::predates_dates(view)).then(|| {
        let issuer = view.billing.recipient(view, tenant).map_or("", |settings| settings.issuer.as_str());
        let issuer = LocalDay::in_zone(now, &issuers_zone(view, tenant, issuer));
        LocalDays { tenant: LocalDay::in_zone(now, &zone), issuer }
    });
    Some(PeriodBounds { tenant, day_ends, month_ends, month_begins: begin(first)?, days })
}

fn ms(moment: &Zoned) -> Option<ClusterTime> {
    u64::try_from(moment.timestamp().as_millisecond()).ok().map(ClusterTime)
}

#[cfg(test)]
mod tests {
    use tandem_state::config::{ConfigChange, Tenant};
    use tandem_state::{Batch, Command, Incarnation, NodeId, Origin, Principal, Proposal};

    use super::*;

    fn at(time: &str) -> ClusterTime {
        ms(&time.parse::<Timestamp>().unwrap().to_zoned(TimeZone::UTC)).unwrap()
    }

    /// A state with one tenant that has this time zone and an account.
    fn state(timezone: &str) -> State {
        let tenant = Tenant {
            name: "acme".into(),
            domain: "acme.example".into(),
            timezone: timezone.into(),
            ..Tenant::default()
        };
        let origin = Origin { node: NodeId(1), incarnation: Incarnation(1), seq: 1, low_water: 0 };
        let command = Command::Configure { changes: vec![ConfigChange::tenant(tenant)] };
        let principal = Principal::Node(NodeId(1));
        let proposals = vec![Proposal { origin, principal, idempotency: None, command, client: None }];
        let mut state = State::default();
        state.apply_unchecked(1, &Batch { stamp: ClusterTime(1), proposals });
        state.billing.edit().accounts.insert(TenantId(1), Account::default());
        state
    }

    #[test]
    fn a_day_ends_at_the_tenants_midnight_also_across_dst_changes() {
        for (zone, now, day, month, begun) in [
            ("UTC", "2026-12-23T10", "2026-12-24T00", "2027-01-01T00", "2026-12-01T00"),
            ("America/New_York", "2026-12-24T03", "2026-12-24T05", "2027-01-01T05", "2026-12-01T05"),
            // DST ends: the day has 25 hours.
            ("Europe/Berlin", "2026-10-24T22", "2026-10-25T23", "2026-10-31T23", "2026-09-30T22"),
            // DST skips midnight: the day starts at 01:00.
            ("America/Havana", "2026-03-08T03", "2026-03-08T05", "2026-04-01T04", "2026-03-01T05"),
        ] {
            let at = |hour: &str| at(&format!("{hour}:00:00Z"));
            let found = due(&state(zone), at(now));
            let (day_ends, month_ends, month_begins) = (at(day), at(month), at(begun));
            let expected =
                PeriodBounds { tenant: TenantId(1), day_ends, month_ends, month_begins, days: None };
            assert_eq!(found, [expected], "{zone} {now}");
        }
    }

    #[test]
    fn a_period_that_has_not_ended_is_unchanged() {
        let mut state = state("UTC");
        let now = at("2026-12-23T10:00:00Z");
        let account = state.billing.edit().accounts.get_mut(&TenantId(1)).unwrap();
        (account.day.ends, account.month.ends) = (now.plus_ms(1), now.plus_ms(9));
        assert_eq!(due(&state, now), []);
        assert_eq!(due(&state, now.plus_ms(1)).len(), 1);
    }
}
