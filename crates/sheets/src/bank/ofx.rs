//! Reads OFX. Version 1 is SGML, whose values have no end tags, and version 2 is XML. Both close their aggregates, so
//! one scan of the tags serves them.

use std::collections::BTreeMap;

use jiff::civil::Date;
use quick_xml::escape::unescape;
use tandem_state::billing::money::Money;

use super::collector::{Collector, Way};
use super::{Balance, Incoming, is_currency};
use crate::cells::amount;

/// The aggregates that hold the transactions of one account.
const STATEMENTS: [&str; 3] = ["STMTRS", "CCSTMTRS", "INVSTMTRS"];
/// The values that are read.
const VALUES: [&str; 15] = [
    "CURDEF",
    "ACCTID",
    "BALAMT",
    "DTASOF",
    "DTEND",
    "TRNTYPE",
    "DTPOSTED",
    "DTAVAIL",
    "TRNAMT",
    "FITID",
    "NAME",
    "EXTDNAME",
    "MEMO",
    "CURSYM",
    "CORRECTACTION",
];
/// The types of transactions that are outgoing, although some banks give them no sign.
const DEBITS: [&str; 7] = ["DEBIT", "FEE", "SRVCHG", "DIRECTDEBIT", "ATM", "POS", "REPEATPMT"];
const TRANSACTIONS_MAX: usize = 100_000;

type Values<'a> = BTreeMap<&'static str, &'a str>;

pub(super) fn is_ofx(text: &str) -> bool {
    let start = text.trim_start();
    let has_root = || tags(start).take(4).any(|(name, _)| name.eq_ignore_ascii_case("OFX"));
    start.starts_with("OFXHEADER") || (start.starts_with('<') && has_root())
}

/// Each tag's name, and the text that follows it.
fn tags(mut rest: &str) -> impl Iterator<Item = (&str, &str)> {
    std::iter::from_fn(move || {
        let tag = rest.split_once('<')?.1;
        let (name, after) = tag.split_once(if tag.starts_with("!--") { "-->" } else { ">" })?;
        let text;
        (text, rest) = match after.trim_start().strip_prefix("<![CDATA[") {
            Some(data) => data.split_once("]]>")?,
            None => after.split_at_checked(after.find('<').unwrap_or(after.len()))?,
        };
        Some((name.trim(), text.trim()))
    })
}

/// The values of a statement, until its end.
#[derive(Default)]
struct Account<'a> {
    own: Values<'a>,
    ledger: Values<'a>,
    transactions: Vec<Values<'a>>,
}

/// `currency` applies to a statement that names none.
pub(super) fn read(text: &str, currency: &str, collector: &mut Collector) -> Result<(), String> {
    let (mut account, mut within, mut is_complete) = (Account::default(), "", false);
    let periods = collector.result.periods.len();
    for (name, value) in tags(text) {
        match name.to_ascii_uppercase().as_str() {
            "STMTTRN" if account.transactions.len() >= TRANSACTIONS_MAX => {
                return Err(format!("the file exceeds the limit of {TRANSACTIONS_MAX} transactions"));
            }
            "STMTTRN" => {
                account.transactions.push(Values::new());
                within = "STMTTRN";
            }
            // The amount has been converted from this currency already.
            "ORIGCURRENCY" if within == "STMTTRN" => within = "ORIGCURRENCY",
            "/ORIGCURRENCY" if within == "ORIGCURRENCY" => within = "STMTTRN",
            "LEDGERBAL" => within = "LEDGERBAL",
            "/STMTTRN" | "/LEDGERBAL" => within = "",
            "STMTTRNP" => collector.result.pending += 1,
            "/OFX" => is_complete = true,
            name if STATEMENTS.contains(&name) => (account, is_complete) = (Account::default(), false),
            name if name.strip_prefix('/').is_some_and(|name| STATEMENTS.contains(&name)) => {
                std::mem::take(&mut account).add_to(collector, currency)?;
            }
            name => {
                let values = match within {
                    "STMTTRN" => account.transactions.last_mut(),
                    "LEDGERBAL" => Some(&mut account.ledger),
                    "" => Some(&mut account.own),
                    _ => None,
                };
                if let Some((values, name)) = values.zip(VALUES.into_iter().find(|known| *known == name)) {
                    values.entry(name).or_insert(value);
                }
            }
        }
    }
    collector.end_part();
    match (is_complete && account.transactions.is_empty(), collector.result.periods.len() > periods) {
        (false, _) => Err("the OFX file is truncated; download it again".to_owned()),
        (true, false) => Err("the OFX file has no statement of an account".to_owned()),
        (true, true) => Ok(()),
    }
}

fn value<'a>(values: &Values<'a>, name: &str) -> &'a str {
    values.get(name).copied().unwrap_or_default()
}

/// The date as the bank states it, whatever the time and its offset are.
fn date(values: &Values<'_>, name: &str) -> Option<Date> {
    Date::strptime("%Y%m%d", value(values, name).get(..8)?).ok()
}

/// OFX allows either decimal mark, so the last mark is that one.
fn money(values: &Values<'_>, name: &str) -> Option<Money> {
    let text = value(values, name);
    amount::parse(text, text.chars().rfind(|c| ".,".contains(*c)), "").ok()
}

impl Account<'_> {
    fn add_to(&self, collector: &mut Collector, given: &str) -> Result<(), String> {
        let currency = [value(&self.own, "CURDEF"), given].into_iter().find(|code| is_currency(code));
        let currency = currency.ok_or("the file states no currency; give it, as in --currency EUR")?;
        let is_signed = self.transactions.iter().any(|one| value(one, "TRNAMT").contains('-'));
        for (number, one) in (1..).zip(&self.transactions) {
            self.add(one, (currency, is_signed), collector)
                .map_err(|why| format!("transaction {number}: {why}"))?;
        }
        // Many banks state the balance of the day of the download, which has transactions that the file lacks.
        let is_covered = |day: &Date| date(&self.own, "DTEND").is_none_or(|end| *day <= end);
        let closing = date(&self.ledger, "DTASOF")
            .filter(is_covered)
            .zip(money(&self.ledger, "BALAMT"))
            .map(Balance::of);
        collector.end_period((value(&self.own, "ACCTID"), currency), [None, closing])
    }

    fn add(
        &self,
        one: &Values<'_>,
        (currency, is_signed): (&str, bool),
        to: &mut Collector,
    ) -> Result<(), String> {
        if value(one, "CORRECTACTION") == "DELETE" {
            return Ok(());
        }
        let amount = money(one, "TRNAMT").ok_or("it has no valid amount")?;
        // SGML files often leave an ampersand as it is.
        let text = |name: &str| unescape(value(one, name)).unwrap_or(value(one, name).into());
        let (payer, memo) =
            (text(if one.contains_key("EXTDNAME") { "EXTDNAME" } else { "NAME" }), text("MEMO"));
        let transaction = Incoming {
            date: date(one, "DTPOSTED").ok_or("it has no booking date")?,
            value_date: date(one, "DTAVAIL"),
            amount: amount.max(amount.negated()),
            currency: Some(value(one, "CURSYM")).filter(|own| is_currency(own)).unwrap_or(currency),
            reference: value(one, "FITID"),
            payer: &payer,
            // Banks that write no memo put the remittance information into the name.
            text: if memo.is_empty() { &payer } else { &memo },
            account: value(&self.own, "ACCTID"),
        };
        let is_debit = amount < Money(0) || (!is_signed && DEBITS.contains(&value(one, "TRNTYPE")));
        to.result.debits += usize::from(is_debit);
        to.add(if is_debit { Way::of_debit(transaction.text) } else { Way::In }, transaction.into_credit())
    }
}
