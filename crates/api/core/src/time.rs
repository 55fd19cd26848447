//! Formats and parses RFC 3339 timestamps.

use jiff::Timestamp;
use tandem_state::ClusterTime;

/// Formats a time in UTC with milliseconds, such as `2026-11-22T13:16:22.000Z`.
pub fn rfc3339(time: ClusterTime) -> String {
    time.rfc3339()
}

/// Parses an RFC 3339 time. `None` if it is invalid or before 1970.
pub fn parse_rfc3339(text: &str) -> Option<ClusterTime> {
    let stamp: Timestamp = text.parse().ok()?;
    u64::try_from(stamp.as_millisecond()).ok().map(ClusterTime)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_round_trip_in_utc_with_milliseconds() {
        let time = ClusterTime(1_411_305_382_007);
        assert_eq!(rfc3339(time), "2014-09-21T13:16:22.007Z");
        assert_eq!(parse_rfc3339("2014-09-21T13:16:22.007Z"), Some(time));
        assert_eq!(parse_rfc3339("2014-09-21T14:16:22.007+01:00"), Some(time));
        assert_eq!(parse_rfc3339("yesterday"), None);
        assert_eq!(parse_rfc3339("1969-12-31T23:59:59Z"), None);
    }

    #[test]
    fn times_out_of_range_are_clamped() {
        assert!(rfc3339(ClusterTime(u64::MAX)).starts_with("9999-12-30"));
    }
}
