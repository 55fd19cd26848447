//! The arguments of `tandem line-test`.

use std::time::Duration;

use clap::Args;

use super::Format;

/// The longest validity of a link.
const DURATION_MAX_S: u64 = 30 * 86_400;

#[derive(Debug, Args)]
pub(crate) struct LineTestArgs {
    /// The line test's link
    #[arg(value_name = "LINK", env = "TANDEM_LINE_TEST_LINK", hide_env_values = true)]
    pub(crate) link: String,
    /// How long to measure after the ramp, such as 90s, 30m, 8h or 3d
    #[arg(long, value_name = "TIME", default_value = "5m", value_parser = duration)]
    pub(crate) duration: Duration,
    /// The simultaneous calls on the line during that time
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=100))]
    pub(crate) calls: u32,
    /// The most calls that the ramp tries. The default is the link's limit
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=100))]
    pub(crate) max_calls: Option<u32>,
    /// The output format
    #[arg(short, long, value_enum, default_value = "table")]
    pub(crate) output: Format,
}

fn duration(text: &str) -> Result<Duration, String> {
    let seconds =
        |(unit, factor): (char, u64)| text.strip_suffix(unit)?.parse::<u64>().ok()?.checked_mul(factor);
    let seconds = [('s', 1), ('m', 60), ('h', 3_600), ('d', 86_400)].into_iter().find_map(seconds);
    let seconds = seconds.filter(|seconds| (1..=DURATION_MAX_S).contains(seconds));
    seconds.map(Duration::from_secs).ok_or_else(|| "give 1s to 30d, such as 90s, 30m, 8h or 3d".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duration_needs_a_unit_and_is_at_most_thirty_days() {
        let seconds =
            ["90s", "8h", "30d", "31d", "0m", "5", "1.5h"].map(|text| Some(duration(text).ok()?.as_secs()));
        assert_eq!(seconds, [Some(90), Some(28_800), Some(2_592_000), None, None, None, None]);
    }
}
