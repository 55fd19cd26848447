//! The parameters that every list has, and what they mean for a row.

use std::ops::Range;

use axum::http::Uri;
use jiff::tz::TimeZone;
use serde::Deserialize;
use serde_json::Value;
use tandem_state::billing::{Day, ZONE_SLACK_MS};
use tandem_state::{ClusterTime, Common};

use super::routes::ListRoute;
use super::rows::Row;
use super::text::{Needle, set_text_of};
use crate::problem::Problem;
use crate::query::parse_time;
use crate::query::parse_uri;
use crate::time::parse_rfc3339;

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Parameters {
    q: String,
    filter: String,
    sort: String,
    format: String,
    columns: String,
    since: String,
    until: String,
    trunk: String,
    direction: String,
}

/// The names that lead to a nested field.
pub(super) type FieldPath = Vec<String>;

/// The caller's conditions, order and format for a list.
#[derive(Debug)]
pub(super) struct Selection {
    /// Empty matches every item.
    text: String,
    /// The field that names an item's tenant, whose display name the text also finds.
    owner: Option<FieldPath>,
    /// Fields and the values that they must have, in lower case.
    filters: Vec<(FieldPath, String)>,
    /// The field with an item's time, and the period that it must be in.
    period: Option<(FieldPath, Range<ClusterTime>)>,
    /// The period is one of dates, which stand for their start in UTC.
    has_dates: bool,
    /// `None` keeps the route's own order.
    pub(super) sort: Option<FieldPath>,
    pub(super) is_descending: bool,
    /// The columns of a CSV export. `None` asks for JSON.
    pub(super) columns: Option<Vec<String>>,
}

impl Selection {
    pub(super) fn of(route: &ListRoute, uri: &Uri) -> Result<Selection, Problem> {
        let given: Parameters = parse_uri(uri)?;
        let (sort, dates) = (given.sort.as_str(), given.dates(route));
        let is_own_order =
            sort.is_empty() || (route.is_archive && matches!(sort, "-start" | "-started_at" | "-at"));
        let sorted_by = || route.field("sort", sort.strip_prefix('-').unwrap_or(sort));
        Ok(Selection {
            sort: (!is_own_order).then(sorted_by).transpose()?,
            is_descending: sort.starts_with('-'),
            columns: given.columns(route)?,
            text: if route.adds("q") { given.q.trim().to_owned() } else { String::new() },
            owner: route.field("q", "tenant").ok(),
            filters: given.filters(route)?,
            has_dates: dates.is_some(),
            period: dates.map_or_else(|| given.period(route), |dates| Ok(Some(dates)))?,
        })
    }

    /// An item's time can be a little outside its date.
    pub(super) fn period(&self) -> Option<Range<ClusterTime>> {
        let ((_, period), slack) = (self.period.as_ref()?, if self.has_dates { ZONE_SLACK_MS } else { 0 });
        Some(ClusterTime(period.start.0.saturating_sub(slack))..period.end.plus_ms(slack))
    }

    /// Only a value of digits, because a filter ignores case and a leading plus sign.
    pub(super) fn filter_on(&self, field: &str) -> Option<String> {
        let wanted = self.filters.iter().find(|(path, _)| *path == [field]).map(|(_, value)| value.clone());
        wanted.filter(|value| !value.is_empty() && value.bytes().all(|byte| byte.is_ascii_digit()))
    }

    pub(super) fn admits(&self, field: &str, word: &str) -> bool {
        let mut wanted = self.filters.iter().filter(|(path, _)| *path == [field]).map(|(_, value)| value);
        wanted.all(|value| value.is_empty() || value.to_lowercase().contains(word))
    }

    pub(super) fn is_sorted_by(&self, fields: &[&str]) -> bool {
        matches!(self.sort.as_deref(), Some([field]) if fields.contains(&field.as_str()))
    }

    pub(super) fn has_conditions(&self) -> bool {
        !self.text.is_empty() || !self.filters.is_empty() || self.period.is_some()
    }

    pub(super) fn matcher<'a>(&'a self, state: &'a Common) -> Matcher<'a> {
        let needle = (!self.text.is_empty()).then(|| Needle::new(&self.text));
        Matcher { selection: self, state, needle, json: Vec::new(), text: String::new() }
    }
}

impl Parameters {
    fn columns(&self, route: &ListRoute) -> Result<Option<Vec<String>>, Problem> {
        let checked = |name: &str| route.field("columns", name).map(|_| name.to_owned());
        let chosen: Vec<String> = parts(&self.columns).map(checked).collect::<Result<_, _>>()?;
        match self.format.as_str() {
            "csv" if chosen.is_empty() => Ok(Some(route.default_columns())),
            "csv" => Ok(Some(chosen)),
            "" | "json" => Ok(None),
            _ => Err(Problem::bad_parameter("format", "format must be json or csv")),
        }
    }

    fn filters(&self, route: &ListRoute) -> Result<Vec<(FieldPath, String)>, Problem> {
        let mut filters = Vec::new();
        for text in parts(&self.filter) {
            let expected =
                || Problem::bad_parameter("filter", "expected field:value, such as state:answered");
            let (field, value) = text.split_once(':').ok_or_else(expected)?;
            filters.push((route.field("filter", field)?, lowercase(value)));
        }
        for (name, value) in [("trunk", &self.trunk), ("direction", &self.direction)] {
            if route.adds(name) && !value.is_empty() {
                filters.extend(route.condition_field(name).map(|field| (field, lowercase(value))));
            }
        }
        Ok(filters)
    }

    /// Dates as bounds apply to the field `date` of a list that has one.
    fn dates(&self, route: &ListRoute) -> Option<(FieldPath, Range<ClusterTime>)> {
        let is_given = route.adds("since") && !(self.since.is_empty() && self.until.is_empty());
        let field = route.field("since", "date").ok().filter(|_| is_given)?;
        let bound =
            |text: &str, open: u64| if text.is_empty() { Some(ClusterTime(open)) } else { start_of(text) };
        Some((field, bound(&self.since, 0)?..bound(&self.until, u64::MAX)?))
    }

    fn period(&self, route: &ListRoute) -> Result<Option<(FieldPath, Range<ClusterTime>)>, Problem> {
        let mut field = None;
        let mut bound = |name: &str, text: &str| {
            if !route.adds(name) || text.is_empty() {
                return Ok(None);
            }
            field = route.condition_field(name);
            parse_time(name, field.is_some().then_some(text))
        };
        let since = bound("since", &self.since)?.unwrap_or_default();
        let until = bound("until", &self.until)?.unwrap_or(ClusterTime(u64::MAX));
        Ok(field.map(|field| (field, since..until)))
    }
}

fn start_of(date: &str) -> Option<ClusterTime> {
    date.parse::<Day>().ok().map(|day| day.start_in(&TimeZone::UTC))
}

fn parts(list: &str) -> impl Iterator<Item = &str> {
    list.split(',').map(str::trim).filter(|part| !part.is_empty())
}

fn lowercase(text: &str) -> String {
    tandem_state::names::fold(text.trim())
}

/// Applies a [`Selection`] to rows, with buffers that it reuses.
pub(super) struct Matcher<'a> {
    selection: &'a Selection,
    state: &'a Common,
    needle: Option<Needle>,
    json: Vec<u8>,
    text: String,
}

impl Matcher<'_> {
    pub(super) fn matches(&mut self, row: &dyn Row) -> bool {
        let selection = self.selection;
        selection.filters.iter().all(|(field, wanted)| self.equals(row, field, wanted))
            && selection.period.as_ref().is_none_or(|(field, period)| {
                let parse = if selection.has_dates { start_of } else { parse_rfc3339 };
                parse(self.text_of(row, field)).is_some_and(|time| period.contains(&time))
            })
            && (self.needle.as_mut().is_none_or(|needle| row.has_text(needle)) || self.finds_owner(row))
    }

    fn finds_owner(&mut self, row: &dyn Row) -> bool {
        let (selection, state) = (self.selection, self.state);
        let Some(field) = &selection.owner else { return false };
        let name =
            state.tenant_by_name(self.text_of(row, field)).and_then(|(_, one)| one.display_name.as_deref());
        name.zip(self.needle.as_mut()).is_some_and(|(name, needle)| needle.is_in(name))
    }

    /// The text that the row is sorted by.
    pub(super) fn sort_key(&mut self, row: &dyn Row) -> &str {
        let selection = self.selection;
        match &selection.sort {
            Some(field) => self.text_of(row, field),
            None => "",
        }
    }

    fn text_of(&mut self, row: &dyn Row, field: &[String]) -> &str {
        self.json.clear();
        row.write_at(field, &mut self.json);
        set_text_of(&mut self.text, &self.json);
        &self.text
    }

    fn equals(&mut self, row: &dyn Row, field: &[String], wanted: &str) -> bool {
        let is_equal = is_same(self.text_of(row, field), wanted);
        match self.json.first() {
            Some(b'[') => serde_json::from_slice(&self.json).is_ok_and(|list: Value| has(&list, wanted)),
            _ => is_equal,
        }
    }
}

/// An unescaped plus sign in a URL arrives as a space.
fn is_same(text: &str, wanted: &str) -> bool {
    text.trim_start_matches('+') == wanted.trim_start_matches('+')
}

/// A list equals each of its elements.
fn has(value: &Value, wanted: &str) -> bool {
    match value {
        Value::Array(all) if !all.is_empty() => all.iter().any(|one| has(one, wanted)),
        Value::Array(_) | Value::Null => wanted.is_empty(),
        Value::String(text) => is_same(&lowercase(text), wanted),
        other => is_same(&lowercase(&other.to_string()), wanted),
    }
}
