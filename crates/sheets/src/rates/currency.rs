//! Currencies and units that a sheet names in its headers, titles and cells.

use tandem_state::{Message, message};

use super::columns::{Field, MONEY_FIELDS, Sheet, words};
use super::remarks::Remark;
use crate::errors::{LISTED_MAX, excerpt};
use crate::mapping::Mapping;
use crate::{Answer, advise};

/// The ISO 4217 codes that are recognised in text. Codes that are also common words, such as ALL, are missing.
const CODES: &str = "USD EUR GBP CHF JPY CNY CAD AUD NZD SGD HKD SEK NOK DKK ISK PLN CZK HUF RON BGN RSD UAH RUB TRY \
    ILS AED SAR QAR KWD EGP ZAR NGN KES INR PKR BDT IDR MYR THB PHP VND KRW TWD BRL MXN ARS CLP COP XOF XAF XCD XPF \
    BHD OMR JOD IQD LBP DZD TND GHS TZS UGX ETB RWF ZMW MUR LKR NPR KZT UZS AZN BYN MDL MKD UYU PYG GTQ JMD TTD FJD";
const DOLLARS: &str = "USD CAD AUD NZD SGD HKD TWD MXN ARS CLP COP";
/// Signs and lower-case words, with the currencies that each can mean.
const NAMES: [(&str, &str); 17] = [
    ("us$", "USD"),
    ("r$", "BRL"),
    ("$", DOLLARS),
    ("€", "EUR"),
    ("£", "GBP"),
    ("¥", "JPY CNY"),
    ("₹", "INR"),
    ("₽", "RUB"),
    ("₺", "TRY"),
    ("zł", "PLN"),
    ("kr", "SEK NOK DKK ISK"),
    ("euro", "EUR"),
    ("euros", "EUR"),
    ("dollar", DOLLARS),
    ("dollars", DOLLARS),
    ("pounds", "GBP"),
    ("sterling", "GBP"),
];
/// Names for a hundredth of a currency's unit, with the currencies that each can mean. Empty means any.
const HUNDREDTHS: [(&str, &str); 10] = [
    ("¢", ""),
    ("cent", ""),
    ("cents", ""),
    ("ct", ""),
    ("c", ""),
    ("eurocent", "EUR"),
    ("eurocents", "EUR"),
    ("pence", "GBP"),
    ("ppm", "GBP"),
    ("p", "GBP"),
];

/// The currencies that a sign, name or code can mean, separated by spaces.
pub(crate) fn meanings(word: &str) -> Option<&'static str> {
    let named = NAMES.iter().find(|(name, _)| name.eq_ignore_ascii_case(word)).map(|(_, codes)| *codes);
    named.or_else(|| CODES.split(' ').find(|code| code.eq_ignore_ascii_case(word)))
}

/// Whether a sign, name or code can mean this currency.
pub(crate) fn means(word: &str, currency: &str) -> bool {
    word.eq_ignore_ascii_case(currency) || meanings(word).is_some_and(|codes| codes.contains(currency))
}

pub(super) fn is_seconds(word: &str) -> bool {
    ["s", "sec", "secs", "second", "seconds"].contains(&word)
}

pub(super) fn is_unit(word: &str) -> bool {
    is_money(word) || is_seconds(word)
}

/// Whether a sign or word stands for a currency or its hundredth.
pub(crate) fn is_money(word: &str) -> bool {
    meanings(word).is_some() || is_hundredth(word)
}

pub(crate) fn is_hundredth(word: &str) -> bool {
    HUNDREDTHS.iter().any(|(name, _)| name.eq_ignore_ascii_case(word))
}

/// The words and the currency signs of a text.
fn tokens(text: &str) -> impl Iterator<Item = &str> {
    let dollars = text.matches("US$").chain(text.matches("R$"));
    let signs = text.matches(['$', '€', '£', '¥', '₹', '₽', '₺', '¢']);
    dollars.chain(signs).chain(text.split(|c: char| !c.is_alphabetic()))
}

/// The currency signs, names and codes in a text.
pub(crate) fn named_in(text: &str) -> impl Iterator<Item = &str> {
    tokens(text).filter(|token| meanings(token).is_some())
}

/// The one currency that a text can mean, or else the expected one if the text can mean that.
pub(crate) fn only_one_in<'a>(text: &str, expected: &'a str) -> Option<&'a str> {
    let codes = meanings(named_in(text).next()?)?;
    codes.split(' ').find(|code| *code == expected || *code == codes)
}

fn hundredths_in(text: &str) -> Option<(&'static str, &'static str)> {
    tokens(text).find_map(|token| HUNDREDTHS.into_iter().find(|(name, _)| name.eq_ignore_ascii_case(token)))
}

/// Whether the amounts under this header are in hundredths. Only the mapping can say so, and it must if the header
/// does.
pub(crate) fn is_in_cents(mapping: &Mapping, header: &str) -> Result<bool, Message> {
    match (mapping.get("unit"), hundredths_in(header)) {
        (None, Some((name, _))) => {
            Err(unit_fault(name, "the currency").between(&format!("the column {header:?} "), ""))
        }
        (None | Some("whole"), _) => Ok(false),
        (Some("cents" | "pence"), _) => Ok(true),
        (Some(other), _) => {
            Err(format!("unit must be cents, pence or whole, not {:?}", excerpt(other)).into())
        }
    }
}

/// The refusals for headers and titles that name another currency or unit than the deck's.
pub(super) fn check(sheet: &Sheet<'_>, remarks: &[Remark], currency: &str) -> impl Iterator<Item = Message> {
    let has_unit = sheet.mapping.get("unit").is_some();
    let headers = MONEY_FIELDS.into_iter().filter_map(move |field| {
        let header = sheet.header_of(sheet.column(field)?);
        let fault = header_fault(header, currency, has_unit)
            .or_else(|| time_fault(header, field).filter(|_| !has_unit))?;
        Some(fault.between(&format!("the column {:?} ", excerpt(header)), ""))
    });
    let remarks = remarks
        .iter()
        .filter_map(move |remark| Some(remark.refusal(remark_fault(&remark.text, currency, has_unit)?)));
    headers.chain(remarks.take(LISTED_MAX))
}

fn other_currency(name: &str, currency: &str) -> Message {
    message!(currency_differs, "is in {name}, which differs from the deck's currency, {currency}")
}

fn unit_fault(name: &str, currency: &str) -> Message {
    advise!(
        message!(unclear_unit, "is in the unit {name:?}"),
        "; use {} for hundredths of {currency}, or {}",
        Answer::word("unit", "cents"),
        Answer::word("unit", "whole")
    )
}

fn header_fault(header: &str, currency: &str, has_unit: bool) -> Option<Message> {
    if let Some(name) = named_in(header).find(|name| !means(name, currency)) {
        return Some(other_currency(name, currency));
    }
    match hundredths_in(header)? {
        // Outside Britain, that is a price per minute.
        ("ppm", code) if code != currency => None,
        (name, code) if !code.is_empty() && code != currency => Some(other_currency(name, currency)),
        (name, _) => (!has_unit).then(|| unit_fault(name, currency)),
    }
}

fn time_fault(header: &str, field: Field) -> Option<Message> {
    let is_rate = ![Field::Minimum, Field::Connect].contains(&field);
    let per_second = words(&header.replace("(s)", "")).any(|word| is_seconds(&word));
    (is_rate && per_second).then(|| {
        advise!(
            message!(unclear_unit, "is not a price per minute"),
            "; convert the prices, or if it is one, use {}",
            Answer::word("unit", "whole")
        )
    })
}

/// Prose is read less strictly than a header: codes must be in upper case, and units must be whole words.
fn remark_fault(text: &str, currency: &str, has_unit: bool) -> Option<Message> {
    let is_about_prices =
        words(text).any(|word| ["currency", "price", "rate"].iter().any(|key| word.contains(key)));
    let is_meant = |name: &&str| {
        is_about_prices
            || !name.chars().any(char::is_lowercase)
            || ["usd", "eur", "gbp", "chf"].contains(name)
    };
    let named: Vec<&str> = named_in(text).filter(is_meant).collect();
    let is_own = |name: &&str| means(name, currency) && (*name != "$" || named.len() == 1);
    if let Some(name) = named.iter().find(|name| !means(name, currency)).filter(|_| !named.iter().any(is_own))
    {
        return Some(other_currency(name, currency));
    }
    let unit = tokens(text)
        .find(|word| ["¢", "cents", "pence", "eurocents"].contains(&word.to_lowercase().as_str()));
    unit.filter(|_| !has_unit).map(|name| unit_fault(name, currency))
}
