//! Reads SWIFT MT940 statements, with or without their envelopes.

mod details;

use jiff::civil::Date;
use tandem_state::billing::money::Money;

use super::collector::{Collector, Way};
use super::{Balance, Incoming, is_currency, real_reference};

/// A field such as `:61:`, with its continuation lines.
struct Field<'a> {
    line: usize,
    tag: &'a str,
    lines: Vec<&'a str>,
}

/// The most lines of a field that are read. The standard allows six.
const LINES_MAX: usize = 50;

pub(super) fn is_mt940(text: &str) -> bool {
    let tags: Vec<&str> = fields(text).take(12).map(|field| field.tag).collect();
    tags.contains(&"25") && tags.iter().any(|tag| tag.starts_with("60") || *tag == "61")
}

fn tagged(line: &str) -> Option<(&str, &str)> {
    let (tag, rest) = line.rsplit("{4:").next()?.trim_start().strip_prefix(':')?.split_once(':')?;
    let is_known =
        matches!(tag.get(..2)?, "13" | "20" | "21" | "25" | "28" | "34" | "60" | "61" | "62" | "64" | "65");
    (tag.len() <= 3 && (is_known || ["86", "90C", "90D", "NS"].contains(&tag))).then_some((tag, rest))
}

fn fields(text: &str) -> impl Iterator<Item = Field<'_>> {
    let line_end = if text.contains('\n') { '\n' } else { '\r' };
    let mut lines = (1..).zip(text.split(line_end).map(|line| line.trim_end_matches('\r'))).peekable();
    std::iter::from_fn(move || {
        let (line, (tag, first)) = lines.find_map(|(number, line)| Some((number, tagged(line)?)))?;
        let continues = |(_, line): &(usize, &str)| {
            tagged(line).is_none() && line.trim_end() != "-" && !line.starts_with("-}")
        };
        let rest = std::iter::from_fn(|| lines.next_if(continues)).map(|(_, line)| line);
        Some(Field { line, tag, lines: std::iter::once(first).chain(rest).take(LINES_MAX).collect() })
    })
}

pub(super) fn read(text: &str, collector: &mut Collector) -> Result<(), String> {
    let (mut account, mut opening) = ("", None);
    let mut fields = fields(text).filter(|field| field.tag != "NS").peekable();
    while let Some(Field { line, tag, lines }) = fields.next() {
        let first = lines.first().map_or("", |first| first.trim());
        let invalid = |what: &str| format!("line {line}: the field :{tag}: is not {what}");
        match (tag, &opening) {
            ("25", _) => account = first,
            ("60F" | "60M" | "60", None) => {
                opening = Some(balance(first).ok_or_else(|| invalid("a balance"))?)
            }
            ("60F" | "60M" | "60", Some(_)) => break,
            ("61", None) => {
                return Err(format!("line {line}: a transaction has no opening balance; export MT940"));
            }
            ("61", Some((_, currency))) => {
                let more = std::iter::from_fn(|| fields.next_if(|next| next.tag == "86"));
                let information: Vec<&str> = more.flat_map(|field| field.lines).take(LINES_MAX).collect();
                let entry = Entry::of(first).ok_or_else(|| invalid("a transaction"))?;
                entry.add_to(collector, (account, currency), (lines.get(1).copied(), &information))?;
            }
            ("62F" | "62M" | "62", Some((_, currency))) => {
                let (closing, _) = balance(first).ok_or_else(|| invalid("a balance"))?;
                let of = (account.strip_suffix(currency).unwrap_or(account), *currency);
                collector.end_period(of, [opening.take().map(|(balance, _)| balance), Some(closing)])?;
            }
            _ => {}
        }
    }
    collector.end_part();
    match opening {
        Some(_) => Err("the MT940 file is truncated: a statement has no closing balance".to_owned()),
        None => Ok(()),
    }
}

/// A balance such as `C270131EUR1076,30`, and its currency.
fn balance(text: &str) -> Option<(Balance, &str)> {
    let (date, currency, (amount, _)) = (date(text.get(1..7)?)?, text.get(7..10)?, money(text.get(10..)?)?);
    let amount = match text.get(..1)? {
        "C" => amount,
        "D" => amount.negated(),
        _ => return None,
    };
    is_currency(currency).then(|| (Balance::of((date, amount)), currency))
}

fn date(text: &str) -> Option<Date> {
    day_in(2000 + text.get(..2)?.parse::<i16>().ok()?, text.get(2..)?)
}

/// Banks that count 30 days in each month book interest on 30 February.
fn day_in(year: i16, month_and_day: &str) -> Option<Date> {
    let first = Date::new(year, month_and_day.get(..2)?.parse().ok()?, 1).ok()?;
    let day: i8 = month_and_day.get(2..)?.parse().ok().filter(|day| *day <= 31)?;
    first.with().day(day.min(first.days_in_month())).build().ok()
}

/// The amount with which a text starts, and the rest.
fn money(text: &str) -> Option<(Money, &str)> {
    let end = text.find(|c: char| !c.is_ascii_digit() && !",.".contains(c)).unwrap_or(text.len());
    let (number, rest) = text.split_at_checked(end)?;
    let number = format!("0{}", number.replace(',', "."));
    Some((number.trim_end_matches('.').parse().ok().filter(|_| end > 0)?, rest))
}

/// The first line of the field `:61:`.
struct Entry<'a> {
    value_date: Date,
    date: Date,
    way: Way,
    amount: Money,
    /// The reference that the account's owner or the payer has given.
    customers: &'a str,
    banks: &'a str,
}

impl<'a> Entry<'a> {
    fn of(text: &'a str) -> Option<Entry<'a>> {
        let (value_date, rest) = (date(text.get(..6)?)?, text.get(6..)?);
        let (booked, rest) = rest.split_at_checked(rest.find(['C', 'D', 'R'])?)?;
        // The booking date has no year, and may lie across New Year from the value date.
        let years = [0, -1, 1].into_iter().filter_map(|step| day_in(value_date.year() + step, booked));
        let nearest = years.min_by_key(|date| date.duration_since(value_date).abs());
        let date = if booked.trim().is_empty() { value_date } else { nearest? };
        let marks = [("RC", Way::Reversal), ("RD", Way::In), ("C", Way::In), ("D", Way::Out)];
        let (rest, way) = marks.into_iter().find_map(|(mark, way)| Some((rest.strip_prefix(mark)?, way)))?;
        // The currency's third letter may precede the amount, and a type such as `NTRF` follows it.
        let (amount, rest) = money(rest.strip_prefix(|c: char| c.is_ascii_alphabetic()).unwrap_or(rest))?;
        let references = rest.get(4..).unwrap_or_default();
        let (customers, banks) = references.split_once("//").unwrap_or((references, ""));
        Some(Entry { value_date, date, way, amount, customers: real_reference(customers.trim()), banks })
    }

    fn add_to(
        &self,
        collector: &mut Collector,
        (account, currency): (&str, &str),
        (supplement, information): (Option<&str>, &[&str]),
    ) -> Result<(), String> {
        let (payer, mut text) = details::payer_and_text(information);
        if text.trim().is_empty() {
            text = format!("{} {}", self.customers, supplement.unwrap_or_default());
        }
        let Entry { date, amount, banks: reference, .. } = *self;
        let (value_date, account) =
            (Some(self.value_date), account.strip_suffix(currency).unwrap_or(account));
        let way = if self.way == Way::Out { Way::of_debit(&text) } else { self.way };
        collector.result.debits += usize::from(way != Way::In);
        let one =
            Incoming { date, value_date, amount, currency, reference, payer: &payer, text: &text, account };
        collector.add(way, one.into_credit())
    }
}
