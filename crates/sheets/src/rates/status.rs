//! The words with which sheets say that a row has a price, or has none.

use super::amount;

const WITHDRAWN: [&str; 20] = [
    "blocked",
    "block",
    "barred",
    "deleted",
    "delete",
    "removed",
    "remove",
    "closed",
    "close",
    "inactive",
    "disabled",
    "discontinued",
    "terminated",
    "expired",
    "suspended",
    "withdrawn",
    "unavailable",
    "not available",
    "not supported",
    "no service",
];
/// Those of [`WITHDRAWN`] that forbid calls. After the others, a shorter prefix applies.
const BLOCKED: [&str; 6] = ["blocked", "block", "barred", "suspended", "not supported", "no service"];
const NO_PRICE: [&str; 6] = ["n/a", "na", "n.a.", "-", "–", "on request"];
/// Compared without spaces and hyphens.
const PRICED: &str = "nochange nochanges unchanged none same equal current nc = increase increased inc up i decrease \
    decreased dec down new n newcode newrate newdestination added add change changed updated modified u active open \
    enabled ok valid unblocked pending pendingincrease pendingdecrease rateincrease ratedecrease";

pub(super) fn is_withdrawn(cell: &str) -> bool {
    WITHDRAWN.iter().any(|word| word.eq_ignore_ascii_case(cell))
}

/// Whether a status or a price cell forbids calls.
pub(super) fn is_blocked(cell: &str) -> bool {
    let is_word = |text: &str| BLOCKED.iter().any(|word| word.eq_ignore_ascii_case(text));
    is_word(cell)
        || cell.split_once(' ').is_some_and(|(first, last)| {
            (first.eq_ignore_ascii_case("code") && is_word(last))
                || (last.eq_ignore_ascii_case("code") && is_word(first))
        })
}

/// The value of a column such as `Blocked`. `None` if it is neither yes nor no.
pub(super) fn flag(cell: &str) -> Option<bool> {
    let is_among = |list: &[&str]| list.iter().any(|word| word.eq_ignore_ascii_case(cell));
    let is_set = is_blocked(cell) || is_among(&["yes", "y", "true", "1", "x"]);
    (is_set || is_among(&["", "no", "n", "false", "0", "-"])).then_some(is_set)
}

/// Whether a price cell says that there is no price.
pub(super) fn is_no_price(cell: &str) -> bool {
    is_withdrawn(cell) || NO_PRICE.iter().any(|word| word.eq_ignore_ascii_case(cell))
}

/// Whether a row with this status has a price. `None` if the status is unknown.
pub(super) fn is_priced(cell: &str) -> Option<bool> {
    if cell.is_empty() {
        return Some(true);
    }
    if is_withdrawn(cell.to_lowercase().trim_start_matches("code ").trim_end_matches(" code")) {
        return Some(false);
    }
    let plain = cell.to_lowercase().replace([' ', '-', '_'], "");
    (plain.is_empty() || PRICED.split(' ').any(|word| word == plain)).then_some(true)
}

/// Whether a cell is the size of a price change, such as `+0.002` or `-5%`.
pub(super) fn is_difference(cell: &str) -> bool {
    amount::is_number(cell.trim_start_matches('+').trim_end_matches('%'))
}
