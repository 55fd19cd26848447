//! The parameters `q`, `filter`, `sort`, `format` and `columns`, and what they mean for an item.

use std::cmp::Ordering;

use axum::http::request::Parts;
use serde::Deserialize;
use serde_json::Value;
use tandem_billing::csv::at_path;

use super::routes::ListRoute;
use crate::problem::Problem;
use crate::query::parse;

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Parameters {
    q: String,
    filter: String,
    sort: String,
    format: String,
    columns: String,
}

/// The caller's conditions, order and format for a list.
#[derive(Debug, Default)]
pub(super) struct Selection {
    /// In lower case. Empty matches every item.
    text: String,
    /// Fields and the values that they must have.
    filters: Vec<(String, String)>,
    /// `None` keeps the route's own order.
    pub(super) sort: Option<Sort>,
    /// The columns of a CSV export. `None` asks for JSON.
    pub(super) columns: Option<Vec<String>>,
}

#[derive(Debug)]
pub(super) struct Sort {
    field: String,
    pub(super) is_descending: bool,
}

impl Selection {
    pub(super) fn of(route: &ListRoute, request: &Parts) -> Result<Selection, Problem> {
        let Parameters { q, filter, sort, format, columns } = parse(request)?;
        let condition = |text: &str| {
            let expected =
                || Problem::bad_parameter("filter", "expected field:value, such as state:answered");
            let (field, value) = text.split_once(':').ok_or_else(expected)?;
            Ok((route.field("filter", field)?, value.trim().to_lowercase()))
        };
        let is_own_order = sort.is_empty() || (route.is_archive && matches!(sort.as_str(), "-start" | "-at"));
        let sorted_by = || route.field("sort", sort.strip_prefix('-').unwrap_or(&sort));
        let sorted_by = (!is_own_order).then(sorted_by).transpose()?;
        let chosen: Result<Vec<_>, _> = parts(&columns).map(|name| route.field("columns", name)).collect();
        let columns = match (format.as_str(), chosen?) {
            ("csv", chosen) if chosen.is_empty() => Some(route.default_columns()),
            ("csv", chosen) => Some(chosen),
            ("" | "json", _) => None,
            _ => return Err(Problem::bad_parameter("format", "format must be json or csv")),
        };
        Ok(Selection {
            text: if route.adds("q") { q.trim().to_lowercase() } else { String::new() },
            filters: parts(&filter).map(condition).collect::<Result<_, Problem>>()?,
            sort: sorted_by.map(|field| Sort { field, is_descending: sort.starts_with('-') }),
            columns,
        })
    }

    pub(super) fn has_conditions(&self) -> bool {
        !self.text.is_empty() || !self.filters.is_empty()
    }

    pub(super) fn matches(&self, item: &Value) -> bool {
        let holds =
            |(field, wanted): &(String, String)| equals(at_path(item, field).unwrap_or(&Value::Null), wanted);
        self.filters.iter().all(holds)
            && (self.text.is_empty() || contains(item, &self.text, as_code(&self.text).as_deref()))
    }

    pub(super) fn sort_key(&self, item: &Value) -> SortKey {
        let value = self.sort.as_ref().and_then(|sort| tandem_billing::cdr::csv::column(item, &sort.field));
        let text = value.map(text_of).unwrap_or_default();
        match text.parse::<f64>() {
            Ok(number) if number.is_finite() => SortKey::Number(number),
            _ if text.is_empty() => SortKey::Missing,
            _ => SortKey::Text(text),
        }
    }
}

fn parts(list: &str) -> impl Iterator<Item = &str> {
    list.split(',').map(str::trim).filter(|part| !part.is_empty())
}

/// A value in lower case. `null` is empty.
fn text_of(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.to_lowercase(),
        other => other.to_string().to_lowercase(),
    }
}

/// A list equals each of its elements.
fn equals(value: &Value, wanted: &str) -> bool {
    match value {
        Value::Array(all) if !all.is_empty() => all.iter().any(|one| equals(one, wanted)),
        Value::Array(_) => wanted.is_empty(),
        // An unescaped plus sign in a URL arrives as a space.
        one => text_of(one).trim_start_matches('+') == wanted.trim_start_matches('+'),
    }
}

/// Searches the values, never the names of fields.
fn contains(value: &Value, text: &str, code: Option<&str>) -> bool {
    match value {
        Value::Array(all) => all.iter().any(|one| contains(one, text, code)),
        Value::Object(fields) => fields.values().any(|one| contains(one, text, code)),
        Value::Null | Value::Bool(_) | Value::Number(_) => false,
        Value::String(own) => {
            let own = own.to_lowercase();
            own.contains(text) || code.is_some_and(|code| as_code(&own).is_some_and(|own| own.contains(code)))
        }
    }
}

/// A phone number or MAC address without its punctuation.
fn as_code(text: &str) -> Option<String> {
    let code: String = text.chars().filter(|c| !matches!(c, '+' | ' ' | '-' | ':' | '(' | ')')).collect();
    (!code.is_empty() && code.chars().all(|c| c.is_ascii_hexdigit())).then_some(code)
}

/// Amounts and extensions are JSON strings, and sort as numbers.
#[derive(Debug, Clone, PartialEq, PartialOrd)]
pub(super) enum SortKey {
    Number(f64),
    Text(String),
    Missing,
}

impl SortKey {
    /// Items without a value come last in both directions.
    pub(super) fn compare(&self, other: &SortKey, is_descending: bool) -> Ordering {
        let order = self.partial_cmp(other).unwrap_or(Ordering::Equal);
        let has_values = *self != SortKey::Missing && *other != SortKey::Missing;
        if is_descending && has_values { order.reverse() } else { order }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_search_matches_values_in_any_case_and_numbers_however_they_are_typed() {
        let item =
            json!({"name": "Zoë Ångström", "mac": "001565aabbcc", "to": {"numbers": ["+442079460100"]}});
        let finds =
            |text: &str| Selection { text: text.to_lowercase(), ..Selection::default() }.matches(&item);
        for text in ["ÅNG", "00:15:65:AA", "20 7946 0100", "(20) 7946-01", ""] {
            assert!(finds(text), "{text}");
        }
        for text in ["name", "numbers", "7947", "-"] {
            assert!(!finds(text), "{text}");
        }
    }

    #[test]
    fn numbers_sort_by_value_and_missing_values_come_last() {
        let sort = Some(Sort { field: "cost".into(), is_descending: false });
        let selection = Selection { sort, ..Selection::default() };
        let sorted = |is_descending| {
            let mut costs = [json!("9.50"), json!(null), json!("10.00"), json!("-1.00")];
            let key = |cost: &Value| selection.sort_key(&json!({ "cost": cost }));
            costs.sort_by(|one, other| key(one).compare(&key(other), is_descending));
            json!(costs)
        };
        assert_eq!(sorted(false), json!(["-1.00", "9.50", "10.00", null]));
        assert_eq!(sorted(true), json!(["10.00", "9.50", "-1.00", null]));
    }
}
