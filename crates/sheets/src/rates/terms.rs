//! Price terms outside the table, such as `Billing increment: 60/60`. A line that states one term and nothing else
//! applies to all rows. Any other line that could change a price is refused.

use tandem_state::{ClusterTime, Message, message};

use super::columns::{Field, Sheet, words};
use super::remarks::Remark;
use super::{amount, currency};
use crate::cells::date::{self, Bound, Order};
use crate::errors::LISTED_MAX;
use crate::{Answer, advise};

/// The fields that can have a value for all rows, with the option that gives it and an example.
const DEFAULTS: [(Field, &str, &str); 4] = [
    (Field::Increments, "default_increments", "60/1"),
    (Field::Connect, "default_connect", "0.05"),
    (Field::Minimum, "default_minimum", "0.05"),
    (Field::Since, "default_since", "2027-01-31"),
];
/// The most words of a line that are examined.
const WORDS_MAX: usize = 400;
/// Words that do not restrict a term.
const FILLERS: &str = "all the a of is are in on as calls call rates prices destinations";
const BILLING: &str = "billing billed charged increment increments interval intervals pulse rounding rounded takt \
    taktung";
const CONNECTING: &str = "connection connect setup set up flagfall";
const FEES: &str = "fee fees charge charges cost";
const STARTING: &str = "effective effect valid from start starts starting apply date gültig ab";
const ENDING: &str = "to – - until till through expires expiry expiration end ends bis";

/// The terms that the remarks and the mapping give to all rows.
#[derive(Default)]
pub(super) struct Terms {
    /// The values for rows that have none.
    pub(super) defaults: Vec<(Field, String)>,
    pub(super) notes: Vec<Message>,
    /// The names of the remarks that were applied.
    pub(super) applied: Vec<String>,
    pub(super) refusals: Vec<Message>,
}

/// A term that a line mentions.
struct Term {
    field: Field,
    /// `None` if the line says more than this term.
    value: Option<String>,
}

pub(super) fn read(sheet: &Sheet<'_>, remarks: &[Remark], now: ClusterTime) -> Terms {
    let mut terms = Terms::default();
    let given = DEFAULTS
        .iter()
        .filter_map(|(field, option, _)| Some((*field, sheet.mapping.get(option)?.to_owned())));
    terms.defaults.extend(given);
    let (first, last) = (sheet.rows.first().map(|row| row.line()), sheet.rows.last().map(|row| row.line()));
    let has_sections = sheet.remarks.iter().any(|row| (first..last).contains(&Some(row.line())));
    // Beside prices in cents, a fee may be in either unit.
    let in_cents = sheet.mapping.get("unit").is_some_and(|unit| unit != "whole");
    let open: Vec<_> = DEFAULTS.iter().filter(|(field, option, _)| is_open(sheet, *field, option)).collect();
    for remark in remarks {
        let line = Line::of(&remark.text);
        terms
            .refusals
            .extend(line.fault(sheet, now).map(|fault| remark.refusal(message!(unread_terms, "{fault}"))));
        for term in [line.increments(), line.connect(), line.minimum(), line.since(now)].into_iter().flatten()
        {
            if let Some(spec) = open.iter().find(|(field, ..)| *field == term.field) {
                let is_clear = !(has_sections || (in_cents && term.field == Field::Connect));
                terms.add(remark, term.value.filter(|_| is_clear), spec);
            }
        }
        terms.refusals.truncate(LISTED_MAX);
    }
    if sheet.has(Field::FirstIncrement) || sheet.has(Field::NextIncrement) {
        terms.defaults.retain(|(field, _)| *field != Field::Increments);
    }
    terms
}

/// Whether neither the mapping nor the columns give a field to every row.
fn is_open(sheet: &Sheet<'_>, field: Field, option: &str) -> bool {
    let is_split =
        field == Field::Increments && (sheet.has(Field::FirstIncrement) || sheet.has(Field::NextIncrement));
    !is_split
        && sheet.mapping.get(option).is_none()
        && sheet.rows.iter().any(|row| sheet.cell(*row, field).is_empty())
}

impl Terms {
    fn add(
        &mut self,
        remark: &Remark,
        value: Option<String>,
        (field, option, example): &(Field, &str, &str),
    ) {
        let earlier = self.defaults.iter().find(|(other, _)| other == field).map(|(_, value)| value);
        match (value, earlier) {
            (Some(value), Some(earlier)) if value == *earlier => {}
            (Some(value), None) => {
                let name = option.trim_start_matches("default_");
                self.notes.push(message!(
                    default_set(name, value),
                    "{} sets {name} to {value} for rows without their own",
                    remark.describe()
                ));
                self.defaults.push((*field, value));
                self.applied.push(remark.name.clone());
            }
            _ => self.refusals.push(remark.refusal(advise!(
                message!(unread_terms, "could change a price but is not read"),
                "; add a column for it, or give the value for all rows, as in {}",
                Answer::open(option, example)
            ))),
        }
    }
}

/// A line, split at spaces and without the punctuation around its words.
struct Line<'a> {
    tokens: Vec<&'a str>,
    words: Vec<String>,
}

fn is_in(list: &str, word: &str) -> bool {
    list.split(' ').any(|key| key == word)
}

impl<'a> Line<'a> {
    fn of(text: &'a str) -> Line<'a> {
        let trim = |token: &'a str| token.trim_start_matches('(').trim_end_matches([':', ',', ';', '.', ')']);
        let tokens = text.split_whitespace().flat_map(|token| match token.split_once(':') {
            Some((label, value)) if label.chars().all(char::is_alphabetic) => [label, value],
            _ => [token, ""],
        });
        Line {
            tokens: tokens.map(trim).filter(|token| !token.is_empty()).take(WORDS_MAX).collect(),
            words: words(text).take(WORDS_MAX).collect(),
        }
    }

    fn has(&self, list: &str) -> bool {
        self.words.iter().any(|word| is_in(list, word))
    }

    fn has_pair(&self, first: &str, second: &str) -> bool {
        self.words
            .windows(2)
            .any(|pair| matches!(pair, [one, two] if is_in(first, one) && is_in(second, two)))
    }

    /// The term, with its value if all other words are fillers or in `vocabulary`.
    fn term(&self, field: Field, value: &str, vocabulary: &[&str]) -> Term {
        let rest = self.tokens.join(" ").replacen(value, " ", 1);
        let is_plain = |word: String| {
            is_in(FILLERS, &word)
                || currency::meanings(&word).is_some()
                || vocabulary.iter().any(|list| is_in(list, &word))
        };
        Term { field, value: words(&rest).all(is_plain).then(|| value.to_owned()) }
    }

    fn amounts(&self) -> impl Iterator<Item = &'a str> {
        let numbers = self.tokens.iter().copied().filter(|token| {
            amount::is_number(
                token.split('/').next().unwrap_or_default().trim_start_matches('+').trim_end_matches('%'),
            )
        });
        numbers.filter(|token| token.contains(|c| ('1'..='9').contains(&c)))
    }

    /// Whether the line has a duration of more than a second, such as `30 seconds` or `60s`.
    fn has_seconds(&self) -> bool {
        let next = self.words.iter().skip(1).map(String::as_str).chain([""]);
        self.words.iter().zip(next).any(|(word, next)| {
            let unit = word.trim_start_matches(|c: char| c.is_ascii_digit());
            let number = word.strip_suffix(unit).and_then(|number| number.parse::<u32>().ok());
            number.is_some_and(|number| number > 1)
                && currency::is_seconds(if unit.is_empty() { next } else { unit })
        })
    }

    fn increments(&self) -> Option<Term> {
        let is_step =
            |text: &str| is_in("1 6 10 12 15 18 20 30 45 60 90 120 180", text.trim_end_matches('s'));
        let is_pair = |token: &&&str| {
            let pair =
                token.split_once(['/', '+', '-']).filter(|(first, next)| is_step(first) && is_step(next));
            pair.is_some() && (self.has(BILLING) || token.starts_with("60/") || **token == "30/6")
        };
        if let Some(pair) = self.tokens.iter().find(is_pair) {
            return Some(self.term(Field::Increments, pair, &[BILLING, "s sec seconds"]));
        }
        let by_minute = self.has_pair("minute", "billing increment increments")
            || self.has_pair("full whole next nearest started", "minute minutes")
            || (self.has_pair("billed billing", "per")
                && self.has_pair("per", "minute")
                && !self.has("second"));
        let is_bare = self.has("increment increments") && self.has("6 30 60");
        let is_timed = self.has_seconds() && (self.has(BILLING) || self.has("minimum"));
        (by_minute || is_bare || is_timed).then_some(Term { field: Field::Increments, value: None })
    }

    fn is_about_connecting(&self) -> bool {
        let is_named = self.has("connection connect setup") || self.has_pair("set", "up");
        self.has("flagfall") || (is_named && (self.has(FEES) || self.amounts().any(amount::is_fraction)))
    }

    fn connect(&self) -> Option<Term> {
        let fee = self.amounts().next().filter(|_| self.is_about_connecting())?;
        let term = self.term(Field::Connect, fee, &[CONNECTING, FEES, "per"]);
        // A whole number may be in cents.
        Some(Term { value: term.value.filter(|fee| amount::is_fraction(fee)), ..term })
    }

    fn minimum(&self) -> Option<Term> {
        let is_named =
            self.has("minimum min") && self.has_pair("minimum min call", FEES) && !self.has_seconds();
        (is_named && self.amounts().next().is_some()).then_some(Term { field: Field::Minimum, value: None })
    }

    /// The dates that start or end a period, each with the latest time that it can mean. Longer spellings come first.
    fn dates(&self, bound: Bound) -> impl Iterator<Item = (String, ClusterTime)> {
        let is_end = |start: &usize| {
            let before = self.tokens.iter().take(*start).rev();
            let mut label = before.take(2).take_while(|token| !token.contains(|c: char| c.is_ascii_digit()));
            label.any(|token| is_in(ENDING, &token.to_lowercase()))
        };
        let starts = (0..self.tokens.len()).filter(move |start| is_end(start) == (bound == Bound::End));
        let spans = starts.flat_map(|start| (1..=6).rev().map(move |length| start..start + length));
        spans.filter_map(|span| Some(self.tokens.get(span)?.join(" "))).filter_map(move |text| {
            let times = [Order::DayFirst, Order::MonthFirst].map(|order| date::parse(&text, order, bound));
            Some((text, times.into_iter().max()??))
        })
    }

    fn since(&self, now: ClusterTime) -> Option<Term> {
        if !self.has(STARTING) {
            return None;
        }
        let (date, _) = self.dates(Bound::Start).find(|(_, at)| *at > now)?;
        let term = self.term(Field::Since, &date, &[STARTING]);
        // A bare `Date` may be the day of issue.
        Some(Term { value: term.value.filter(|_| self.has("effective effect valid from start ab")), ..term })
    }

    /// The refusal of a term that no value for all rows can express.
    fn fault(&self, sheet: &Sheet<'_>, now: ClusterTime) -> Option<&'static str> {
        let is_band = self.has("offpeak weekend weekends evening") || self.has_pair("off", "peak");
        if self.has_other_unit(sheet) {
            Some(
                "gives prices that are not per minute; convert them, and put prices per call in a column connect",
            )
        } else if self.has("surcharge surcharges discount discounts") && self.amounts().next().is_some() {
            Some("has a surcharge or a discount that is not read; include it in the prices")
        } else if is_band && self.has("rate rates price prices") && !sheet.has(Field::OffPeak) {
            Some("limits prices to certain times; put those prices in a column off_peak")
        } else if self.has_pair("blocked barred deleted removed closed", "destinations codes prefixes")
            && self.words.len() == 2
        {
            Some("may withdraw the rows below it; remove them, or mark them in a column status")
        } else if self.has("valid validity effective expires expiry gültig")
            && self.dates(Bound::End).any(|(_, at)| at <= now)
        {
            Some("says that the prices have expired; ask the carrier for a current sheet")
        } else {
            None
        }
    }

    /// Whether the line has `per call` or `per 30 seconds` as the unit of prices, rather than as the billing increment.
    fn has_other_unit(&self, sheet: &Sheet<'_>) -> bool {
        let word = |at: usize| self.words.get(at).map_or("", String::as_str);
        let is_fee = self.is_about_connecting()
            || self.has("minimum")
            || (sheet.has(Field::Connect) && self.has("minute"));
        (0..self.words.len()).filter(|at| is_in("per pro je", word(*at))).any(|at| {
            let unit = word(at + 1).trim_start_matches(|c: char| c.is_ascii_digit());
            let count = word(at + 1).strip_suffix(unit).unwrap_or_default();
            let (unit, after) = if unit.is_empty() { (word(at + 2), at + 3) } else { (unit, at + 2) };
            let is_billing =
                is_in(BILLING, word(after)) || at.checked_sub(1).is_some_and(|at| is_in(BILLING, word(at)));
            match unit {
                "call" | "anruf" => !is_fee,
                "hour" | "unit" => true,
                "min" | "minute" | "minutes" => !["", "1"].contains(&count),
                _ => {
                    (currency::is_seconds(unit) || unit.starts_with("sekunde"))
                        && count != "60"
                        && !is_billing
                }
            }
        })
    }
}
