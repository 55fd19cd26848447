//! Tells a decimal mark from a thousands separator. One cell such as `1,860` cannot, so the whole file decides.

use std::borrow::Cow;

use tandem_state::{Message, message};

use crate::mapping::Mapping;
use crate::{Answer, advise};

pub(crate) fn ambiguous() -> Message {
    let question = message!(unclear_decimal_mark, "may have a decimal mark or a thousands separator");
    advise!(question, "; use {} or {}", Answer::word("decimal", "point"), Answer::word("decimal", "comma"))
}

/// The decimal mark that the mapping gives, or else that of the first cell which leaves no doubt.
pub(crate) fn mark_of<'a>(
    mapping: &Mapping,
    mut cells: impl Iterator<Item = &'a str>,
) -> Result<Option<char>, String> {
    match mapping.get("decimal") {
        Some("point") => Ok(Some('.')),
        Some("comma") => Ok(Some(',')),
        Some(_) => Err("decimal must be point or comma".to_owned()),
        None => Ok(cells.find_map(revealed_mark)),
    }
}

pub(crate) fn revealed_mark(cell: &str) -> Option<char> {
    let number = cell.trim_end_matches(|c: char| !c.is_ascii_digit());
    let (whole, places) = number.rsplit_once(['.', ','])?;
    let (last, other) = if number.get(whole.len()..)?.starts_with('.') { ('.', ',') } else { (',', '.') };
    // The point in `Fr.50` is no mark.
    if whole.ends_with(char::is_alphabetic) || !places.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let whole = whole.trim_start_matches(|c: char| !c.is_ascii_digit());
    if whole.contains(last) {
        return Some(other);
    }
    (places.len() != 3 || whole.contains(other) || whole.len() > 3 || ["", "0"].contains(&whole))
        .then_some(last)
}

/// A number without its thousands separators, in a file with this decimal mark.
pub(crate) fn without_groups(cell: &str, mark: Option<char>) -> Result<Cow<'_, str>, Message> {
    let separator = match revealed_mark(cell).or(mark) {
        _ if !cell.contains(['.', ',']) || cell.contains(':') => return Ok(Cow::Borrowed(cell)),
        Some('.') => ',',
        Some(_) => '.',
        None => return Err(ambiguous()),
    };
    Ok(Cow::Owned(cell.replace(separator, "")))
}
