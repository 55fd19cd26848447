//! Tells several numbers in one cell from the punctuation of a single number, such as the German `030/1234567`.

use tandem_state::crm::ContactNumber;

/// The longest number of E.164.
const DIGITS_MAX: usize = 15;
/// A longer cell is not searched for numbers.
const CELL_BYTES_MAX: usize = 256;

/// The numbers of a cell. The cell stays in one piece unless it is clear where a number ends.
pub(super) fn split(cell: &str) -> Vec<&str> {
    if cell.len() > CELL_BYTES_MAX {
        return vec![cell];
    }
    match at_separator(cell).or_else(|| at_space(cell)) {
        Some((first, rest)) => [split(first.trim()), split(rest.trim())].concat(),
        None => vec![cell],
    }
}

/// Whether the text has more than one number, such as `020 7946 0011/12`. A service code can have any length.
pub(super) fn is_several(written: &str) -> bool {
    let is_too_long = digit_count(written) > DIGITS_MAX && !written.contains(['*', '#']);
    is_too_long
        || written.rsplit_once('/').is_some_and(|(first, rest)| is_whole(first) && !rest.trim().is_empty())
}

fn at_separator(cell: &str) -> Option<(&str, &str)> {
    cell.match_indices(['/', '|', ',', ';']).find_map(|(at, mark)| {
        let (first, rest) = (cell.get(..at)?, cell.get(at + 1..)?);
        // A comma or a semicolon can also start the DTMF digits that follow a number.
        let is_dtmf =
            matches!(mark, "," | ";") && (!rest.starts_with([' ', '+', '0', '(']) || rest.contains('#'));
        (!is_dtmf && is_whole(first) && is_whole(rest)).then_some((first, rest))
    })
}

/// A space separates two numbers if the second starts with `+`, or if both have the same length.
fn at_space(cell: &str) -> Option<(&str, &str)> {
    if digit_count(cell) <= DIGITS_MAX {
        return None;
    }
    let mut cuts = cell.match_indices(' ').filter_map(|(at, _)| cell.get(..at).zip(cell.get(at + 1..)));
    cuts.find(|&(first, rest)| {
        let (one, other) = (ContactNumber::plain(first), ContactNumber::plain(rest));
        let is_pair = one.len() == other.len() && one.chars().next() == other.chars().next();
        is_whole(first) && is_whole(rest) && (is_pair || other.starts_with('+'))
    })
}

/// Whether the text is too long for an area code, with its country code if it has one.
fn is_whole(written: &str) -> bool {
    let plain = ContactNumber::plain(written);
    let digits_min = if plain.starts_with('+') || plain.starts_with("00") { 8 } else { 7 };
    digit_count(written) >= digits_min
}

/// The number of digits, without the zeros of a national or an international prefix.
fn digit_count(written: &str) -> usize {
    ContactNumber::plain(written)
        .chars()
        .filter(char::is_ascii_digit)
        .skip_while(|digit| *digit == '0')
        .count()
}
