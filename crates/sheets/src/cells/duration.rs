//! The lengths of calls: `65`, `1.08`, `1:05`, `0:01:05`, `65s`, `1m 5s`.

/// The units, in milliseconds.
const UNITS: [(&str, u64); 4] = [
    ("h hr hrs hour hours", 3_600_000),
    ("m mn min mins minute minutes", 60_000),
    ("s sec secs sek second seconds", 1_000),
    ("ms", 1),
];

/// The nearest second. A number without a unit has `unit_ms`, and an empty cell is zero.
pub(crate) fn seconds(cell: &str, unit_ms: u64) -> Option<u32> {
    // FreePBX repeats a length in parentheses.
    let mut rest = cell.split_once('(').map_or(cell, |(length, _)| length).trim();
    let mut us = 0_u64;
    while !rest.is_empty() {
        let (number, after) = rest.split_at_checked(rest.find(char::is_alphabetic).unwrap_or(rest.len()))?;
        let (unit, after) = after.split_at_checked(after.find(char::is_numeric).unwrap_or(after.len()))?;
        let named =
            || UNITS.iter().find(|(names, _)| crate::layout::is_among(names, unit)).map(|(_, ms)| *ms);
        us =
            us.checked_add(microseconds(number.trim(), if unit.is_empty() { unit_ms } else { named()? })?)?;
        rest = after;
    }
    u32::try_from(us.checked_add(500_000)? / 1_000_000).ok()
}

fn microseconds(number: &str, unit_ms: u64) -> Option<u64> {
    let (whole, fraction) = number.split_once(['.', ',']).unwrap_or((number, ""));
    let add = |sum: u64, part: &str| sum.checked_mul(60)?.checked_add(part.parse().ok()?);
    let units = whole.split(':').try_fold(0, add)?;
    let mut places = fraction.chars().chain(std::iter::repeat('0')).take(3);
    let thousandths = places.try_fold(0_u64, |sum, c| Some(sum * 10 + u64::from(c.to_digit(10)?)))?;
    let unit_ms = if whole.contains(':') { 1_000 } else { unit_ms };
    units.checked_mul(1_000)?.checked_add(thousandths)?.checked_mul(unit_ms)
}
