//! The holiday list resource: the closed days that a tenant's schedules share.

use jiff::ToSpan;
use jiff::civil::Date;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tandem_callflow::{Message, message, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::date_rule::DateRule;
use super::public_holidays::{Country, YEARS};
use crate::billing::address::check_line;
use crate::bounds::{DISPLAY_NAME_MAX, NAME_MAX, excerpt};
use crate::config::{Common, LiveField, Resource, ResourceEnv, ValidationError, check_name};
use crate::ids::TenantId;
use crate::names;
use crate::tables::State;

/// The most entries in `days`, and in `except`.
const ENTRIES_MAX: usize = 200;
const UPCOMING_MAX: usize = 50;

/// Holidays that schedules share: the public holidays of a country, and the tenant's own closed days. A `schedule` step
/// names the list in its `holiday_lists`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct HolidayList {
    /// Name. Identifies the list in its tenant. 1 to 63 letters, digits, `.`, `_` and `-`. Example: `"england"`.
    #[n(1)]
    pub name: String,
    /// Display name. The name that people see. If empty, they see `name`. Example: `"Bank holidays"`.
    #[n(2)]
    #[field(kept(by = crate::names::complete), support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub display_name: Option<String>,
    /// Country. The ISO 3166-1 code of the country whose public holidays the list includes. `GET /v1/public-holidays`
    /// lists the countries. Example: `"GB"`.
    #[n(3)]
    #[field(support)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub country: String,
    /// Region. A state or other part of `country`. If omitted, only the holidays of the whole country apply.
    /// Example: `"ENG"`.
    #[n(4)]
    #[field(support)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub region: String,
    /// Exceptions. The names of the public holidays on which the business is open. Each also covers its substitute day.
    /// Example: `["Good Friday"]`.
    #[n(5)]
    #[field(support)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub except: Vec<String>,
    /// Own holidays. Up to 200 further days or ranges of days.
    /// Example: `[{"name": "Winter break", "date": "12-24", "until": "01-02"}]`.
    #[n(6)]
    #[field(support)]
    pub days: Vec<ClosedDays>,
    /// Optional holidays. The names of a US state's own days on which the business closes. It stays open on the others.
    /// Example: `["Friday After Thanksgiving"]`.
    #[n(7, since = 6)]
    #[field(support)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub include: Vec<String>,
}

/// A day or a range of days in a holiday list.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ClosedDays {
    /// Name. The reason for closing. Example: `"Winter break"`.
    #[n(1)]
    pub name: String,
    /// Date. The day, or the first day of a range: `2027-03-26`, `12-25` for every year, `fourth Thursday of November`,
    /// `last Friday of every month` or `Easter`. A number of days can follow the last three, as in `Easter -2`.
    /// Required. Example: `"12-24"`.
    #[n(2)]
    pub date: String,
    /// Last day. The inclusive end of a range, which recurs as often as `date` does. Example: `"01-02"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub until: String,
}

/// One occurrence of a holiday.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct HolidayDates<'a> {
    pub first: Date,
    pub last: Date,
    pub name: &'a str,
}

impl HolidayDates<'_> {
    pub(super) fn covers(&self, day: Date) -> bool {
        (self.first..=self.last).contains(&day)
    }
}

impl ClosedDays {
    fn check(&self) -> Result<(), ValidationError> {
        check_line("days", &self.name)?;
        let parse = |text: &str| {
            DateRule::parse(text).filter(|_| text.len() <= NAME_MAX).ok_or_else(|| {
                let why = reason!(
                    BadFormat as bad_value(value = excerpt(text), example = "2027-03-26"),
                    "{value:?} is not a date such as {example}, 12-25, \"fourth Thursday of November\" or \"Easter \
                     +1\""
                );
                ValidationError::new("days", why)
            })
        };
        let first = parse(&self.date)?;
        if self.until.is_empty() {
            return Ok(());
        }
        let last = parse(&self.until)?;
        if matches!((first, last), (DateRule::Once(start), DateRule::Once(end)) if end < start) {
            let why = reason!(
                OutOfRange as ends_before_start(last = self.until, first = self.date),
                "the last day {last} is before the first day {first}"
            );
            return Err(ValidationError::new("days", why));
        }
        // A recurring range that is empty in seven years in a row is a mistake.
        let is_ever =
            matches!(first, DateRule::Once(_)) || (2024..2031).any(|year| !self.dates_of(year).is_empty());
        if first.reaches(last) && is_ever {
            return Ok(());
        }
        Err(self.not_a_range())
    }

    fn not_a_range(&self) -> ValidationError {
        let why = reason!(
            OutOfRange as bad_day_range(first = self.date, last = self.until),
            "{first} to {last} is not a range: both ends must recur alike, with the last day after the first, and \
             at most a year (300 days if yearly, 21 if monthly) between them"
        );
        ValidationError::new("days", why)
    }

    /// The occurrences that the rule gives for a year.
    fn dates_of(&self, year: i16) -> Vec<HolidayDates<'_>> {
        let (end, name) =
            (DateRule::parse(&self.until), if self.name.is_empty() { &self.date } else { &self.name });
        let starts = DateRule::parse(&self.date).map(|rule| rule.dates_of(year)).unwrap_or_default();
        let from = |first: Date| {
            let last = end.map_or(Some(first), |end| end.end_of_range(first))?;
            Some(HolidayDates { first, last, name })
        };
        starts.into_iter().filter_map(from).collect()
    }
}

/// Whether an entry of `except` names a holiday, which can have a remark such as `(observed)`.
fn is_named(entry: &str, holiday: &str) -> bool {
    holiday.strip_prefix(entry).is_some_and(|rest| rest.is_empty() || rest.starts_with(" ("))
}

/// The date in the tenant's time zone.
fn today(state: &Common, tenant: TenantId) -> Date {
    super::LocalCalendar::of(state, tenant).local(state.time).date()
}

impl HolidayList {
    /// The holidays that have a day from `from` to `to`, in order.
    pub fn between(&self, from: Date, to: Date) -> Vec<HolidayDates<'_>> {
        let mut found = Vec::new();
        for year in from.year() - 1..=to.year() + 1 {
            found.extend(self.days.iter().flat_map(|days| days.dates_of(year)));
        }
        for year in from.year()..=to.year() {
            for (day, name) in self.public_holidays(year) {
                let names = |entries: &[String]| entries.iter().any(|entry| is_named(entry, name));
                let is_optional = || {
                    Country::find(&self.country).is_some_and(|one| one.is_optional(&self.region, day, name))
                };
                if (from..=to).contains(&day)
                    && !names(&self.except)
                    && (names(&self.include) || !is_optional())
                {
                    found.push(HolidayDates { first: day, last: day, name });
                }
            }
        }
        found.retain(|one| one.first <= to && one.last >= from);
        found.sort_unstable();
        found
    }

    fn public_holidays(&self, year: i16) -> Vec<(Date, &'static str)> {
        Country::find(&self.country).map(|country| country.holidays(&self.region, year)).unwrap_or_default()
    }

    /// Compares the list with this release's table of public holidays.
    fn check_against_table(&self) -> Result<(), ValidationError> {
        let unknown = |field, text: &str, what: &str| {
            let why =
                reason!(UnknownReference, "{:?} is not {what}; see GET /v1/public-holidays", excerpt(text));
            Err(ValidationError::new(field, why))
        };
        let Some(country) = Country::find(&self.country) else {
            let what = "the ISO 3166-1 code, such as GB, of a country with known holidays";
            return if self.country.is_empty() { Ok(()) } else { unknown("country", &self.country, what) };
        };
        if !self.region.is_empty() && !country.has_region(&self.region) {
            return unknown("region", &self.region, "a region of this country");
        }
        let exists = |entry: &str| {
            (YEARS.0..=YEARS.1)
                .flat_map(|year| self.public_holidays(year))
                .any(|(_, name)| is_named(entry, name))
        };
        for (field, entries) in [("except", &self.except), ("include", &self.include)] {
            if let Some(entry) = entries.iter().take(ENTRIES_MAX).find(|entry| !exists(entry)) {
                return unknown(field, entry, "a public holiday there");
            }
        }
        Ok(())
    }

    /// Says that the public holidays run out within a year, or that an upgrade has dropped a name that the list uses.
    pub(crate) fn warning(&self, state: &Common, id: TenantId) -> Option<Message> {
        let (tenant, name, last) = (state.tenant_name(id), &self.name, YEARS.1);
        if !self.country.is_empty() && today(state, id).year() >= last {
            let warning = message!(
                holidays_run_out(year = last),
                "this release knows public holidays only until the end of {year}; upgrade Tandem, or add the later \
                 ones to `days`"
            );
            return Some(warning.about("holiday list", &tenant, name));
        }
        let ValidationError { field, why } = self.check_against_table().err()?;
        Some(why.message()?.clone().between(&format!("{field} "), "").about("holiday list", &tenant, name))
    }
}

/// The warnings about a tenant's holiday lists.
pub fn warnings(state: &Common, tenant: TenantId) -> impl Iterator<Item = Message> {
    state.all_of::<HolidayList>(tenant).filter_map(move |list| list.warning(state, tenant))
}

impl Resource for HolidayList {
    const NOUN: &'static str = "holiday list";
    const KEY: &'static str = "name";
    const LIVE_FIELDS: &'static [LiveField] = &[LiveField {
        name: "upcoming",
        description: "Upcoming holidays. The first 50 of the next twelve months, each with its first and last day. \
            Example: `[{\"name\": \"Winter break\", \"date\": \"2027-12-24\", \"until\": \"2028-01-02\"}]`.",
        value: upcoming,
    }];
    const LISTS_LIVE_FIELDS: bool = true;

    fn key(&self) -> &str {
        &self.name
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        names::check(self.display_name.as_deref())?;
        check_line("country", &self.country)?;
        check_line("region", &self.region)?;
        if self.country.is_empty()
            && !(self.region.is_empty() && self.except.is_empty() && self.include.is_empty())
        {
            return Err(ValidationError::new(
                "country",
                reason!(Required as required, "is required with `region` or `except`"),
            ));
        }
        for (field, names) in [("except", &self.except), ("include", &self.include)] {
            if names.len() > ENTRIES_MAX || names.iter().any(|name| name.len() > 2 * DISPLAY_NAME_MAX) {
                return Err(ValidationError::new(
                    field,
                    reason!(BadList as at_most(most = ENTRIES_MAX), "must be at most {ENTRIES_MAX} names"),
                ));
            }
        }
        if self.days.len() > ENTRIES_MAX {
            return Err(ValidationError::new(
                "days",
                reason!(BadList as at_most(most = ENTRIES_MAX), "has more than {ENTRIES_MAX} entries"),
            ));
        }
        self.days.iter().try_for_each(ClosedDays::check)
    }

    fn check_at(&self, apply_version: u16) -> Result<(), ValidationError> {
        self.check()?;
        let is_refused = |days: &ClosedDays| {
            super::legacy::refuses_ranges_to_leap_day(apply_version) && days.until == "02-29"
        };
        self.days.iter().find(|days| is_refused(days)).map_or(Ok(()), |days| Err(days.not_a_range()))
    }

    fn prepare(
        &mut self,
        former: Option<&Self>,
        _: &str,
        _: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        self.country.make_ascii_uppercase();
        // An apply file that was valid stays so after an upgrade.
        let is_same = |former: &Self| {
            (&former.country, &former.region, &former.except) == (&self.country, &self.region, &self.except)
                && former.include == self.include
        };
        if former.is_some_and(is_same) { Ok(()) } else { self.check_against_table() }
    }
}

fn upcoming(state: &State, tenant: TenantId, name: &str) -> Value {
    let today = today(state, tenant);
    let list = state.find::<HolidayList>(tenant, name);
    let all = list.map(|list| list.between(today, today.saturating_add(1.year()))).unwrap_or_default();
    let view = |one: &HolidayDates<'_>| json!({"name": one.name, "date": one.first.to_string(), "until": one.last.to_string()});
    all.iter().take(UPCOMING_MAX).map(view).collect()
}
