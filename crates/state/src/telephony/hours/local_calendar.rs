//! A tenant's clock and holiday lists, for whatever happens at a local time. `apply` must not use it: two releases can
//! have different time zone rules and public holidays.

use jiff::Timestamp;
use jiff::civil::{Date, DateTime};
use jiff::tz::TimeZone;
use tandem_callflow::step::Schedule;

use crate::config::{Common, HolidayList};
use crate::ids::{ClusterTime, TenantId};

/// A tenant's time zone and holidays.
#[derive(Debug)]
pub struct LocalCalendar<'a> {
    common: &'a Common,
    tenant: TenantId,
    zone: TimeZone,
}

impl<'a> LocalCalendar<'a> {
    pub fn of(common: &'a Common, tenant: TenantId) -> LocalCalendar<'a> {
        let zone = common.tenant(tenant).and_then(|config| TimeZone::get(&config.timezone).ok());
        LocalCalendar { common, tenant, zone: zone.unwrap_or(TimeZone::UTC) }
    }

    pub fn local(&self, at: ClusterTime) -> DateTime {
        let at = i64::try_from(at.0).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        self.zone.to_datetime(at.unwrap_or_default())
    }

    /// A local time that occurs twice is the first. One that a clock change skips is as much later.
    pub fn instant(&self, local: DateTime) -> Option<ClusterTime> {
        u64::try_from(self.zone.to_timestamp(local).ok()?.as_millisecond()).ok().map(ClusterTime)
    }

    /// Whether one of these holiday lists has the day.
    pub fn is_holiday(&self, lists: &[String], day: Date) -> bool {
        let mut lists = lists.iter().filter_map(|name| self.common.find::<HolidayList>(self.tenant, name));
        lists.any(|list| !list.between(day, day).is_empty())
    }

    pub fn is_open(&self, hours: &Schedule, at: DateTime) -> bool {
        // Holidays only close a schedule, and cost more to look up.
        hours.is_open_at(at) && hours.is_open_with(at, &|day| self.is_holiday(&hours.holiday_lists, day))
    }
}
