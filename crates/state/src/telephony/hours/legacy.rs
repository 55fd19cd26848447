//! The rules of earlier state machine versions for opening hours.

/// Before version 6, a yearly range cannot end on `02-29`.
pub(super) fn refuses_ranges_to_leap_day(apply_version: u16) -> bool {
    apply_version < 6
}
