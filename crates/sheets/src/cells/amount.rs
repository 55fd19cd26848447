//! Signed amounts as banks write them: `1.234,56`, `-1,234.56`, `(12.00)`, `1'234.50 CHF`, `12.00 DR`.

use tandem_state::Message;
use tandem_state::billing::currency::decimals;
use tandem_state::billing::money::Money;

use crate::decimal::ambiguous;
use crate::layout::Words;

const NOT_AN_AMOUNT: &str = "is not an amount such as 28.45";

/// The words that say which way a transaction goes.
pub(crate) const DIRECTIONS: Words = Words([
    (
        "incoming",
        "c cr crdt credit crédit k kredit h haben bij in eingang gutschrift deposit incoming inflow received receipt \
         moneyin paidin abono income einnahme +",
    ),
    (
        "outgoing",
        "d dr db dbit debit débit debet s soll af out ausgang belastung lastschrift withdrawal outgoing outflow sent \
         moneyout paidout cargo expense expenses ausgabe",
    ),
]);

/// The digits and marks of a cell, and whether the text around them makes it negative.
fn split(cell: &str) -> Option<(String, bool)> {
    let start = cell.find(|c: char| c.is_ascii_digit())?;
    let end = cell.rfind(|c: char| c.is_ascii_digit())? + 1;
    let (before, after) = (cell.get(..start)?, cell.get(end..)?);
    // Text such as `#DIV/0!` or `Invoice 17` has digits too.
    let is_mark =
        |word: &str| word.len() <= 3 || DIRECTIONS.known(word).is_some() || crate::rates::is_money(word);
    let is_decoration = |text: &&str| {
        !text.contains(['#', '!', '/', '%', ':']) && text.split(|c: char| !c.is_alphabetic()).all(is_mark)
    };
    if ![before, after].iter().all(is_decoration) {
        return None;
    }
    let mut number: String =
        cell.get(start..end)?.chars().filter(|c| !c.is_whitespace() && !"'’".contains(*c)).collect();
    // `.50` has no leading zero, and `Fr.50` no decimal mark.
    if let Some(sign) = before.strip_suffix(['.', ',']).filter(|sign| !sign.ends_with(char::is_alphabetic)) {
        number = format!("0{}{number}", before.get(sign.len()..)?);
    }
    let has_minus = [before, after].iter().any(|text| text.contains(['-', '−', '–', '(']));
    let is_debit = after.split_whitespace().any(|word| DIRECTIONS.known(word) == Some(false));
    Some((number, has_minus || is_debit))
}

/// Whether a cell is an amount, and if so whether it is negative.
pub(crate) fn is_negative(cell: &str) -> Option<bool> {
    split(cell)
        .filter(|(number, _)| number.chars().all(|c| c.is_ascii_digit() || ".,".contains(c)))
        .map(|(_, is)| is)
}

/// Parses a cell of a file whose decimal mark is `mark`, if that is known.
pub(crate) fn parse(cell: &str, mark: Option<char>, currency: &str) -> Result<Money, Message> {
    let (number, is_negative) = split(cell).ok_or(NOT_AN_AMOUNT)?;
    let (mark, separator) = match (mark, number.contains(','), number.contains('.')) {
        (Some(','), ..) => (',', '.'),
        (Some(_), ..) | (None, false, false) => ('.', ','),
        (None, true, _) if decimals(currency) == 0 => ('.', ','),
        (None, false, true) if decimals(currency) == 0 => (',', '.'),
        (None, ..) => return Err(ambiguous()),
    };
    let (whole, places) = number.split_once(mark).unwrap_or((number.as_str(), "0"));
    if whole.rsplit_once(separator).is_some_and(|(_, group)| group.len() != 3) {
        return Err(NOT_AN_AMOUNT.into());
    }
    let amount: Money =
        format!("{}.{places}", whole.replace(separator, "")).parse().map_err(|_| NOT_AN_AMOUNT)?;
    Ok(if is_negative { amount.negated() } else { amount })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::decimal::revealed_mark;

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
        assert_eq!(parse("1,000", revealed_mark("1,000"), "EUR"), Err(ambiguous()));
        assert_eq!(parse("1,000", None, "JPY"), Ok(Money(1_000_000_000)));
        assert_eq!(parse("12,50", Some('.'), "EUR"), Err(NOT_AN_AMOUNT.into()));
    }
}
