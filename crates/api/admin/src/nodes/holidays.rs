//! The finding of `tandem doctor` about the table of public holidays.

use jiff::Timestamp;
use tandem_cluster::{Finding, Level};
use tandem_state::State;
use tandem_state::hours::public_holidays::YEARS;

/// The finding of `tandem doctor` in the last year of the public holidays, and after it, if a holiday list uses them.
pub(crate) fn finding(state: &State) -> Option<Finding> {
    let last_year: Timestamp = format!("{}-01-01T00:00:00Z", YEARS.1).parse().ok()?;
    let is_late = i64::try_from(state.time.0).ok()? >= last_year.as_millisecond();
    let is_used = || state.config().holiday_lists.values().any(|list| !list.country.is_empty());
    (is_late && is_used()).then(|| {
        let what = format!("this release knows public holidays only until the end of {}", YEARS.1);
        Finding::bad("public holidays", Level::Warning, what, "upgrade Tandem")
    })
}
