//! The placeholders of templates: `{{variable}}`, or `{{variable|filter|filter:argument}}`.
//!
//! A value is never scanned for placeholders itself. Paths, queries, forms and JSON bodies escape values by their
//! structure. Only a query language inside such a value needs a filter, such as `quote`.

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE};
use serde_json::Value;

use super::{Variables, value};
use crate::RemoteError;

pub(super) use crate::percent::percent_encode;

/// Why a text's placeholders cannot be filled.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum FillError {
    #[error("a placeholder lacks its }}}}")]
    Unclosed,
    #[error("the filter {0:?} is unknown")]
    UnknownFilter(String),
    #[error("the filter {0} needs a positive number, as in {0}:9")]
    BadCount(String),
    #[error("{0:?} is no strftime format")]
    BadTimeFormat(String),
    #[error("a value in the path consists of dots")]
    DotsInPath,
}

impl From<FillError> for RemoteError {
    fn from(error: FillError) -> RemoteError {
        error.to_string().into()
    }
}

/// Replaces the placeholders of a text.
pub(super) fn fill(text: &str, variables: &Variables) -> Result<String, FillError> {
    fill_with(text, &mut |placeholder| evaluate(placeholder, variables))
}

/// Like [`fill`], and percent-encodes each value.
pub(super) fn fill_path(text: &str, variables: &Variables) -> Result<String, FillError> {
    fill_with(text, &mut |placeholder| match evaluate(placeholder, variables)? {
        dots if dots == "." || dots == ".." => Err(FillError::DotsInPath),
        value => Ok(percent_encode(&value)),
    })
}

/// Fills the strings of a JSON value. A string that is one placeholder with the last filter `int` becomes a number. A
/// string that becomes empty is dropped from its object or list.
pub(super) fn fill_json(json: &Value, variables: &Variables) -> Result<Option<Value>, FillError> {
    Ok(Some(match json {
        Value::String(text) if text.contains("{{") => match fill(text, variables)? {
            filled if filled.is_empty() => return Ok(None),
            filled if text.starts_with("{{") && text.ends_with("|int}}") => {
                filled.parse::<i64>().map_or_else(|_| filled.into(), Value::from)
            }
            filled => filled.into(),
        },
        Value::Array(items) => {
            let filled = items.iter().filter_map(|item| fill_json(item, variables).transpose());
            Value::Array(filled.collect::<Result<_, _>>()?)
        }
        Value::Object(members) => {
            let mut filled = serde_json::Map::new();
            for (name, member) in members {
                filled.extend(fill_json(member, variables)?.map(|member| (name.clone(), member)));
            }
            Value::Object(filled)
        }
        other => other.clone(),
    }))
}

/// The variables that a text uses. Fails if a placeholder is malformed.
pub(super) fn names(text: &str) -> Result<Vec<String>, FillError> {
    let mut names = Vec::new();
    fill_with(text, &mut |placeholder| {
        names.push(placeholder.split('|').next().unwrap_or_default().trim().to_owned());
        evaluate(placeholder, &Variables::new())
    })?;
    Ok(names)
}

fn fill_with(
    mut text: &str,
    replace: &mut dyn FnMut(&str) -> Result<String, FillError>,
) -> Result<String, FillError> {
    let mut filled = String::new();
    while let Some((before, rest)) = text.split_once("{{") {
        // In `{{{number}}}`, the outer braces are text.
        let placeholder = rest.trim_start_matches('{');
        filled.push_str(before);
        filled.push_str(&"{".repeat(rest.len() - placeholder.len()));
        let (placeholder, after) = placeholder.split_once("}}").ok_or(FillError::Unclosed)?;
        filled.push_str(&replace(placeholder)?);
        text = after;
    }
    Ok(filled + text)
}

fn evaluate(placeholder: &str, variables: &Variables) -> Result<String, FillError> {
    let mut parts = placeholder.split('|');
    let start = value(variables, parts.next().unwrap_or_default().trim()).to_owned();
    parts.try_fold(start, |text, filter| {
        let (name, argument) = filter.split_once(':').unwrap_or((filter, ""));
        apply(name.trim(), argument, &text)
    })
}

fn apply(filter: &str, argument: &str, text: &str) -> Result<String, FillError> {
    Ok(match filter {
        "url" => percent_encode(text),
        "json" => Value::from(text)
            .to_string()
            .strip_prefix('"')
            .and_then(|rest| rest.strip_suffix('"'))
            .unwrap_or_default()
            .to_owned(),
        "quote" => backslash(text, "\\'\""),
        "search" => backslash(text, "\\'\"?&|!{}[]()^~*:+-/"),
        "html" => text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;"),
        "base64" => STANDARD.encode(text),
        "base64url" => URL_SAFE.encode(text),
        "digits" => text.chars().filter(char::is_ascii_digit).collect(),
        "last" => text.chars().skip(text.chars().count().saturating_sub(count(filter, argument)?)).collect(),
        "spread" => text.chars().map(String::from).collect::<Vec<_>>().join(argument),
        "or" => if text.is_empty() { argument } else { text }.to_owned(),
        "map" => mapped(text, argument).to_owned(),
        "uuid" => {
            [0..8, 8..12, 12..16, 16..20, 20..32].map(|part| text.get(part).unwrap_or_default()).join("-")
        }
        "time" => time(text, argument)?,
        "int" => text.parse::<i64>().map(|number| number.to_string()).unwrap_or_default(),
        "div" | "mod" => {
            let by = count(filter, argument)?;
            let result =
                text.parse::<usize>().map(|number| if filter == "div" { number / by } else { number % by });
            result.map(|number| number.to_string()).unwrap_or_default()
        }
        _ => return Err(FillError::UnknownFilter(filter.to_owned())),
    })
}

fn count(filter: &str, argument: &str) -> Result<usize, FillError> {
    let count = argument.trim().parse().ok().filter(|count| *count > 0);
    count.ok_or_else(|| FillError::BadCount(filter.to_owned()))
}

/// Looks a value up in a table such as `inbound=In,outbound=Out`, in which `*` stands for any other.
fn mapped<'a>(text: &str, table: &'a str) -> &'a str {
    let mut rows = table.split(',').filter_map(|row| row.split_once('='));
    rows.find(|(from, _)| *from == text || (*from == "*" && !text.is_empty())).map_or("", |(_, to)| to)
}

fn time(text: &str, format: &str) -> Result<String, FillError> {
    let parsed = text.parse::<jiff::Timestamp>().ok();
    let written = jiff::fmt::strtime::format(format, parsed.unwrap_or(jiff::Timestamp::UNIX_EPOCH));
    let written = written.map_err(|_| FillError::BadTimeFormat(format.to_owned()))?;
    Ok(if parsed.is_some() { written } else { String::new() })
}

/// Puts a backslash before each special character, and replaces control characters with spaces.
fn backslash(text: &str, special: &str) -> String {
    let escape = |c: char| [special.contains(c).then_some('\\'), Some(if c.is_control() { ' ' } else { c })];
    text.chars().flat_map(escape).flatten().collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn variables() -> Variables {
        let pairs = [
            ("number", "+442079460321"),
            ("wild", "a\"' OR {{key}}\\/?&\n"),
            ("key", "secret"),
            ("id", "42"),
            ("up", ".."),
            ("start", "2026-12-24T09:05:00Z"),
        ];
        pairs.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
    }

    #[test]
    fn filters_shape_values() {
        for (text, filled) in [
            ("%{{ number | digits |last:4|spread:%}}", "%0%3%2%1"),
            ("FIND {{{number|search}}}", "FIND {\\+442079460321}"),
            ("{{id|map:1=a,*=b}}{{none|map:*=b}}{{none|or:c}}", "bc"),
            ("{{id|div:40}}:{{id|mod:40}}", "1:2"),
            ("{{start|time:%Y-%m-%d %H:%M:%S}}", "2026-12-24 09:05:00"),
            ("{{id|base64url}}", "NDI="),
        ] {
            assert_eq!(fill(text, &variables()).unwrap(), filled);
        }
    }

    #[test]
    fn a_callers_text_stays_data_everywhere() {
        let variables = variables();
        assert_eq!(
            fill_path("/a/{{wild}}", &variables).unwrap(),
            "/a/a%22%27%20OR%20%7B%7Bkey%7D%7D%5C%2F%3F%26%0A"
        );
        assert!(fill_path("/a/{{up}}", &variables).is_err());
        assert_eq!(fill("'{{wild|quote}}'", &variables).unwrap(), r#"'a\"\' OR {{key}}\\/?& '"#);
        let nested = fill("[\"{{wild|json}}\"]", &variables).unwrap();
        assert_eq!(serde_json::from_str::<Value>(&nested).unwrap(), json!([variables["wild"]]));
        let body =
            json!({"a": "{{wild}}", "b": ["{{id|int}}", "{{none}}", ""], "c": "{{wild|int}}", "d": false});
        let filled = json!({"a": variables["wild"], "b": [42, ""], "d": false});
        assert_eq!(fill_json(&body, &variables), Ok(Some(filled)));
    }

    #[test]
    fn malformed_placeholders_are_named() {
        assert_eq!(names("{{a}} {{ b |url}}").unwrap(), ["a", "b"]);
        for text in ["{{a", "{{a|upper}}", "{{a|last}}", "{{a|div:0}}", "{{a|time:%}}"] {
            assert!(names(text).is_err(), "{text}");
        }
    }
}
