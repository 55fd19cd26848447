//! Durations in the notation of the configuration, such as `20s`.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use tandem_encoding::Record;

/// A duration in milliseconds, written as `20s`, `500ms`, `2m`, `1h` or `30d`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Record)]
pub struct Span(pub u64);

/// Each unit with its length in milliseconds, largest first.
const UNITS: [(&str, u64); 5] = [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000), ("ms", 1)];

impl Span {
    pub const fn seconds(seconds: u64) -> Span {
        Span(seconds * 1_000)
    }
}

impl fmt::Display for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, ms) = UNITS
            .into_iter()
            .find(|(_, ms)| self.0 >= *ms && self.0.is_multiple_of(*ms))
            .unwrap_or(("s", 1_000));
        write!(f, "{}{name}", self.0 / ms)
    }
}

impl FromStr for Span {
    type Err = String;

    fn from_str(text: &str) -> Result<Span, String> {
        let split = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
        let (number, unit) = text.split_at(split);
        let ms = UNITS.into_iter().find(|(name, _)| *name == unit).map(|(_, ms)| ms);
        let total_ms = ms.and_then(|ms| number.parse::<u64>().ok()?.checked_mul(ms));
        total_ms.map(Span).ok_or_else(|| format!("{text:?} is not a duration such as 20s, 500ms or 2m"))
    }
}

impl Serialize for Span {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Span {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duration_is_parsed_and_formatted_with_its_unit() {
        for (text, ms) in [
            ("20s", 20_000),
            ("500ms", 500),
            ("2m", 120_000),
            ("1h", 3_600_000),
            ("90s", 90_000),
            ("0s", 0),
            ("30d", 2_592_000_000),
        ] {
            assert_eq!(text.parse(), Ok(Span(ms)), "{text}");
            assert_eq!(Span(ms).to_string(), text);
        }
        for invalid in ["", "s", "20", "20 s", "-1s", "1.5s", "99999999999999999999h", "20seconds"] {
            assert!(invalid.parse::<Span>().is_err(), "{invalid}");
        }
    }
}
