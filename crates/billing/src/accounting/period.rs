//! The bounds of a report. A date selects by the accounting date, and a time by the instant of booking.

use jiff::tz::TimeZone;
use tandem_state::billing::{Creditor, Day};
use tandem_state::bounds::DAY_MS;
use tandem_state::config::{Invoice, Issuer};
use tandem_state::{ClusterTime, LedgerEntry, State, TenantId};

/// The largest difference between a time zone and UTC.
const OFFSET_MAX_MS: u64 = 14 * 3_600_000;

/// Divides the books into what is before it and what is not.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Cut {
    /// It decides for all that has no date.
    pub time: ClusterTime,
    day: Option<Day>,
    /// The reader has chosen a time zone, so a charge goes by its instant and not by its tenant's day.
    has_zone: bool,
}

impl Cut {
    pub const START: Cut = Cut::at(ClusterTime(0));
    pub const END: Cut = Cut::at(ClusterTime(u64::MAX));

    pub const fn at(time: ClusterTime) -> Cut {
        Cut { time, day: None, has_zone: false }
    }

    pub fn before_day(day: Day, zone: Option<&TimeZone>) -> Cut {
        Cut { time: day.start_in(zone.unwrap_or(&TimeZone::UTC)), day: Some(day), has_zone: zone.is_some() }
    }

    /// Whether nothing that exists at the time `now` can be after the cut.
    pub fn is_after(self, now: ClusterTime) -> bool {
        self.time > now.plus_ms(if self.day.is_some() { 2 * DAY_MS } else { 0 })
    }

    pub(super) fn day(self) -> Option<Day> {
        self.day
    }

    /// Whether a thing with this accounting date and instant is before the cut.
    pub(super) fn has(self, date: Option<Day>, at: ClusterTime) -> bool {
        self.day.zip(date).map_or(at < self.time, |(day, date)| date < day)
    }

    /// Whether an entry was booked before the cut. One from a clock that was ahead counts as booked `now`.
    pub(super) fn has_booking(self, entry: &LedgerEntry, now: ClusterTime) -> bool {
        let day = entry.booking.as_ref().and_then(|booking| booking.day);
        self.has(day.filter(|_| !self.has_zone && entry.at <= now), entry.at.min(now))
    }
}

/// The books between two cuts.
#[derive(Debug, Clone)]
pub struct Period {
    pub since: Cut,
    pub until: Cut,
    /// The reader's time zone, if it has chosen one.
    pub zone: Option<TimeZone>,
}

impl Period {
    pub fn has_document(&self, invoice: &Invoice) -> bool {
        let date = Some(date_of(invoice));
        !self.since.has(date, invoice.made) && self.until.has(date, invoice.made)
    }

    /// The times of issue that the period's documents can have.
    pub fn times_of_issue(&self) -> std::ops::Range<ClusterTime> {
        ClusterTime(self.since.time.0.saturating_sub(2 * DAY_MS))..self.until.time.plus_ms(2 * DAY_MS)
    }

    fn day_of(&self, time: ClusterTime) -> Day {
        Day::in_zone(time, self.zone.as_ref().unwrap_or(&TimeZone::UTC))
    }

    pub(super) fn first_day(&self) -> Day {
        self.since.day.unwrap_or_else(|| self.day_of(self.since.time))
    }

    /// Moves a date into the period, so that the journals of consecutive periods follow each other.
    pub(super) fn clamp(&self, date: Day) -> Day {
        let last = self.day_of(ClusterTime(self.until.time.0.saturating_sub(1)));
        date.min(self.until.day.map_or(last, |day| day.plus(-1))).max(self.first_day())
    }

    /// The date under which the period shows one of its entries.
    pub(super) fn date_of(&self, entry: &LedgerEntry, now: ClusterTime) -> Day {
        let day = entry.booking.as_ref().and_then(|booking| booking.day);
        let date = entry.own_date().or(day.filter(|_| self.zone.is_none() && entry.at <= now));
        self.clamp(date.unwrap_or_else(|| self.day_of(entry.at.min(now))))
    }
}

pub(crate) fn tenants_zone(state: &State, tenant: TenantId) -> TimeZone {
    state.tenant(tenant).and_then(|config| TimeZone::get(&config.timezone).ok()).unwrap_or(TimeZone::UTC)
}

/// `None` if the issuer has no time zone of its own.
fn own_zone(state: &State, issuer: &str) -> Option<TimeZone> {
    TimeZone::get(state.find::<Issuer>(TenantId::PROVIDER, issuer)?.timezone.as_deref()?).ok()
}

/// The time zone in which an issuer dates a tenant's documents and payments.
pub(crate) fn issuers_zone(state: &State, tenant: TenantId, issuer: &str) -> TimeZone {
    own_zone(state, issuer).unwrap_or_else(|| tenants_zone(state, tenant))
}

/// The date of a document that is issued at a time: that day, or the first open one.
pub(crate) fn date_at(state: &State, tenant: TenantId, creditor: &Creditor, time: ClusterTime) -> Day {
    Day::in_zone(time, &issuers_zone(state, tenant, &creditor.issuer)).max(state.billing.open_from(creditor))
}

/// The latest date that it is now for an issuer, or for any issuer if the name is empty.
pub fn latest_today(state: &State, issuer: &str, now: ClusterTime) -> Day {
    let today = |tenant: &TenantId| {
        let own = state.billing.recipient(state, *tenant).map_or("", |settings| settings.issuer.as_str());
        (issuer.is_empty() || own == issuer).then(|| Day::in_zone(now, &issuers_zone(state, *tenant, own)))
    };
    let unused = || Day::in_zone(now, &own_zone(state, issuer).unwrap_or(TimeZone::UTC));
    state.billing.accounts().keys().filter_map(today).max().unwrap_or_else(unused)
}

/// The date that a document bears. Before version 6 that was the tenant's day, whose time zone shows in the bounds of
/// the billed month.
pub fn date_of(invoice: &Invoice) -> Day {
    let offset = |midnight: ClusterTime| {
        let first = Day::from(Day::in_utc(midnight.plus_ms(OFFSET_MAX_MS)).date().first_of_month());
        let ahead = i64::try_from(u64::from(first.0) * DAY_MS).ok()? - i64::try_from(midnight.0).ok()?;
        (ahead.unsigned_abs() <= OFFSET_MAX_MS && ahead % (15 * 60_000) == 0).then_some(ahead)
    };
    invoice.date.unwrap_or_else(|| {
        let offset = offset(invoice.until).or_else(|| offset(invoice.from)).unwrap_or(0);
        Day::in_utc(ClusterTime(invoice.made.0.saturating_add_signed(offset)))
    })
}
