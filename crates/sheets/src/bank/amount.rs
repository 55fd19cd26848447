//! Signed amounts as banks write them: `1.234,56`, `-1,234.56`, `(12.00)`, `1'234.50 CHF`, `12.00 DR`.

use tandem_state::billing::currency::decimals;
use tandem_state::billing::money::Money;

const NOT_AN_AMOUNT: &str = "is not an amount such as 28.45";
const AMBIGUOUS: &str =
    "may have a decimal mark or a thousands separator; use --map decimal=point or --map decimal=comma";

/// Whether a word says that a transaction is incoming. `None` if it says neither.
pub(super) fn is_credit_mark(word: &str) -> Option<bool> {
    match word.to_lowercase().as_str() {
        "c" | "cr" | "crdt" | "credit" | "crédit" | "h" | "haben" | "bij" | "in" | "eingang" | "+" => {
            Some(true)
        }
        "d" | "dr" | "db" | "dbit" | "debit" | "débit" | "s" | "soll" | "af" | "out" | "ausgang" | "-" => {
            Some(false)
        }
        _ => None,
    }
}

/// The digits and marks of a cell, and whether the text around them makes it negative.
fn split(cell: &str) -> Option<(String, bool)> {
    let start = cell.find(|c: char| c.is_ascii_digit())?;
    let end = cell.rfind(|c: char| c.is_ascii_digit())? + 1;
    let (before, after) = (cell.get(..start)?, cell.get(end..)?);
    let mut number: String =
        cell.get(start..end)?.chars().filter(|c| !c.is_whitespace() && !"'’".contains(*c)).collect();
    // `.50` has no leading zero, and `Fr.50` no decimal mark.
    if let Some(sign) = before.strip_suffix(['.', ',']).filter(|sign| !sign.ends_with(char::is_alphabetic)) {
        number = format!("0{}{number}", before.get(sign.len()..)?);
    }
    let has_minus = [before, after].iter().any(|text| text.contains(['-', '−', '–', '(']));
    let is_debit = after.split_whitespace().any(|word| is_credit_mark(word) == Some(false));
    Some((number, has_minus || is_debit))
}

/// The decimal mark, if the cell leaves no doubt about it.
pub(super) fn revealed_mark(cell: &str) -> Option<char> {
    let (number, _) = split(cell)?;
    let (whole, places) = number.rsplit_once(['.', ','])?;
    let (last, other) = if number.get(whole.len()..)?.starts_with('.') { ('.', ',') } else { (',', '.') };
    if whole.contains(last) {
        return Some(other);
    }
    (places.len() != 3 || whole.contains(other) || whole.len() > 3 || whole == "0").then_some(last)
}

/// Parses a cell of a file whose decimal mark is `mark`, if that is known.
pub(super) fn parse(cell: &str, mark: Option<char>, currency: &str) -> Result<Money, &'static str> {
    let (number, is_negative) = split(cell).ok_or(NOT_AN_AMOUNT)?;
    let (mark, separator) = match (mark, number.contains(','), number.contains('.')) {
        (Some(','), ..) => (',', '.'),
        (Some(_), ..) | (None, false, false) => ('.', ','),
        (None, true, _) if decimals(currency) == 0 => ('.', ','),
        (None, false, true) if decimals(currency) == 0 => (',', '.'),
        (None, ..) => return Err(AMBIGUOUS),
    };
    let (whole, places) = number.split_once(mark).unwrap_or((number.as_str(), "0"));
    if whole.rsplit_once(separator).is_some_and(|(_, group)| group.len() != 3) {
        return Err(NOT_AN_AMOUNT);
    }
    let amount: Money =
        format!("{}.{places}", whole.replace(separator, "")).parse().map_err(|_| NOT_AN_AMOUNT)?;
    Ok(if is_negative { amount.negated() } else { amount })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_read_with_their_signs_and_separators() {
        for (cell, expected) in [
            ("1.234,56", "1234.56"),
            ("-1,234.56", "-1234.56"),
            ("1 234,5 €", "1234.50"),
            ("CHF 1'234.50", "1234.50"),
            ("(12.00)", "-12.00"),
            ("12,00-", "-12.00"),
            ("12.00 DR", "-12.00"),
            ("+£.50", "0.50"),
            ("1.000.000", "1000000.00"),
        ] {
            assert_eq!(parse(cell, revealed_mark(cell), "EUR").unwrap().to_string(), expected, "{cell}");
        }
    }

    #[test]
    fn an_amount_that_can_be_read_in_two_ways_is_refused() {
        assert_eq!(parse("1,000", revealed_mark("1,000"), "EUR"), Err(AMBIGUOUS));
        assert_eq!(parse("1,000", None, "JPY"), Ok(Money(1_000_000_000)));
        assert_eq!(parse("12,50", Some('.'), "EUR"), Err(NOT_AN_AMOUNT));
    }
}
