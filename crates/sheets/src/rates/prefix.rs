//! Prefixes as sheets write them: `0044 20`, `(+44) 20`, `1-876`, lists and ranges. Results are E.164 digits.

use crate::cells::plans::country_code;

const NOT_A_PREFIX: &str = "is not a prefix such as 4420";
const SEVERAL: &str =
    "may be several prefixes; separate whole prefixes with a comma and a space, or join the digits";
const NOT_A_RANGE: &str =
    "may be a range or one prefix; write both ends of a range in full, or remove the hyphen";
/// The most prefixes in one cell.
const CELL_PREFIXES_MAX: usize = 100_000;
const TOO_MANY: &str = "has more than 100000 prefixes";
const DIGITS_MAX: usize = 15;
/// Country codes after which a leading zero is part of the number.
const ZERO_IS_DIALLED: [&str; 7] = ["39", "378", "379", "225", "229", "241", "242"];

type Parsed<T> = Result<T, &'static str>;

/// The digits of a text, without the international access code 00 or 011.
pub(super) fn digits(text: &str) -> String {
    let all: String = text.chars().filter(char::is_ascii_digit).collect();
    match all.strip_prefix("00").or_else(|| all.strip_prefix("011")) {
        Some(rest) if !text.contains('+') => rest.to_owned(),
        _ => all,
    }
}

pub(super) fn is_prefix(cell: &str) -> bool {
    single(cell).is_ok()
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn checked(digits: String) -> Parsed<String> {
    let is_valid = is_digits(&digits) && digits.len() <= DIGITS_MAX && !digits.starts_with('0');
    if is_valid { Ok(digits) } else { Err(NOT_A_PREFIX) }
}

fn items(cell: &str) -> impl Iterator<Item = &str> {
    let cell = cell.trim_matches(['=', '"', '\'']);
    cell.split([',', ';', '|', '\n']).map(str::trim).filter(|item| !item.is_empty())
}

/// Parses one prefix, which may be written in groups.
pub(super) fn single(text: &str) -> Parsed<String> {
    let body = text.trim_start_matches(['(', '+']);
    if !body.chars().all(|c| c.is_ascii_digit() || c.is_whitespace() || "()-–".contains(c)) {
        return Err(NOT_A_PREFIX);
    }
    let mut groups = body.split(|c: char| !c.is_ascii_digit()).map(digits).filter(|group| !group.is_empty());
    if let Some((first, next)) = groups.next().zip(groups.next()) {
        let are_alike = first.len() == 3 && next.len() == 3 && first.get(..2) == next.get(..2);
        if first.len() > 3 || are_alike {
            return Err(if body.contains(['-', '–']) { NOT_A_RANGE } else { SEVERAL });
        }
    }
    checked(digits(&text.replace("(0)", "")))
}

/// Parses a cell of whole prefixes.
pub(super) fn list(cell: &str) -> Parsed<Vec<String>> {
    if is_digits(cell) {
        return Ok(vec![checked(digits(cell))?]);
    }
    let mut all: Vec<String> = Vec::new();
    for item in items(cell) {
        match range_ends(item)? {
            Some((low, high)) => expand(&low, &high, &mut all)?,
            None => all.push(single(item)?),
        }
    }
    let first = all.first().ok_or(NOT_A_PREFIX)?;
    // `4915, 16` abbreviates its second prefix, and `1,204` is a number with a thousands separator.
    let is_unrelated = |other: &String| {
        other.get(..1) != first.get(..1)
            && (other.len() < first.len() || (other.len() > first.len() && !cell.contains(' ')))
    };
    if all.iter().any(is_unrelated) { Err(SEVERAL) } else { Ok(all) }
}

/// The ends of a range such as `447400-447403`. `None` if the hyphen only follows a country code, as in `1-876`.
fn range_ends(item: &str) -> Parsed<Option<(String, String)>> {
    let ends = item.split_once(['-', '–']).filter(|(_, high)| !high.contains(['-', '–']));
    let Some((Ok(low), Ok(high))) = ends.map(|(low, high)| (single(low.trim()), single(high.trim()))) else {
        return Ok(None);
    };
    if low.len() != high.len() || low >= high || low.get(..1) != high.get(..1) {
        return Ok(None);
    }
    if country_code(&low) == country_code(&high) { Ok(Some((low, high))) } else { Err(NOT_A_RANGE) }
}

fn expand(low: &str, high: &str, into: &mut Vec<String>) -> Parsed<()> {
    let (first, last): (u64, u64) = low.parse().ok().zip(high.parse().ok()).ok_or(NOT_A_PREFIX)?;
    let count = usize::try_from(last.saturating_sub(first)).unwrap_or(usize::MAX);
    if count.saturating_add(into.len()) >= CELL_PREFIXES_MAX {
        return Err(TOO_MANY);
    }
    into.extend((first..=last).map(|number| format!("{number:0width$}", width = low.len())));
    Ok(())
}

/// Parses a cell of area codes.
pub(super) fn area_codes(cell: &str) -> Parsed<Vec<String>> {
    let mut all = Vec::new();
    for item in items(cell) {
        match item.split_once(['-', '–']).map(|(low, high)| (low.trim(), high.trim())) {
            Some((low, high))
                if is_digits(low) && is_digits(high) && low.len() == high.len() && low < high =>
            {
                expand(low, high, &mut all)?;
            }
            Some(_) => return Err(NOT_A_RANGE),
            None if is_digits(item) => all.push(item.to_owned()),
            None if item.split_whitespace().all(is_digits) => return Err(SEVERAL),
            None => return Err("is not an area code such as 20"),
        }
    }
    Ok(if all.is_empty() { vec![String::new()] } else { all })
}

/// Joins a country code and an area code, and tells whether the national prefix 0 was dropped.
pub(super) fn join(country: &str, area: &str) -> Parsed<(String, bool)> {
    match area.strip_prefix('0').filter(|_| !ZERO_IS_DIALLED.contains(&country)) {
        Some(rest) if rest.is_empty() || rest.starts_with('0') => {
            Err("has a zero that is not part of any number")
        }
        Some(rest) => Ok((checked(format!("{country}{rest}"))?, true)),
        None => Ok((checked(format!("{country}{area}"))?, false)),
    }
}

/// Joins a North American area code (NPA) and exchange (NXX). The first cell may contain both.
pub(super) fn north_american(npa: &str, nxx: &str) -> Parsed<String> {
    let joined: String = [npa, nxx].concat().chars().filter(|c| !" -+()".contains(*c)).collect();
    let national = joined.strip_prefix('1').unwrap_or(&joined);
    let is_valid = [3, 6, 7].contains(&national.len()) && !national.starts_with(['0', '1']);
    let prefix = checked(format!("1{national}")).ok().filter(|_| is_valid);
    prefix.ok_or("is not an NPA and NXX of three digits each")
}
