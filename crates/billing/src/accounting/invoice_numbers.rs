//! Finds invoice numbers in the text of a transfer.
//!
//! Many customers pay the same amount, so a date or a customer number must never pass for an invoice. A number counts
//! only with its series' prefix, with all of its eight digits, after a word for "invoice", or as the whole text.

use std::collections::BTreeSet;

use tandem_state::config::{Invoice, Issuer};
use tandem_state::{State, TenantId};

const DIGITS: usize = 8;
const INVOICE_WORDS: [&str; 14] = [
    "invoice",
    "invoices",
    "inv",
    "bill",
    "rechnung",
    "rechnungen",
    "rechn",
    "re",
    "rg",
    "facture",
    "factures",
    "factura",
    "factuur",
    "fattura",
];
/// These can stand between such a word and the number.
const NUMBER_WORDS: [&str; 9] = ["snummer", "nummer", "number", "numero", "num", "snr", "nr", "no", "n"];

/// A text in lower case, without all but its letters and digits.
pub(super) fn plain(text: &str) -> String {
    text.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// An invoice whose number is in a text.
#[derive(Debug, Clone, Copy)]
pub(super) struct Named<'a> {
    pub(super) invoice: &'a Invoice,
    /// The text has its prefix or all of its digits. A short number may be a month, as in `Phone bill 01 2027`.
    pub(super) is_certain: bool,
}

pub(super) struct InvoiceNumbers<'a> {
    state: &'a State,
    /// The prefixes of the series in their plain and real forms, the longest first.
    prefixes: Vec<(String, &'a str)>,
}

impl<'a> InvoiceNumbers<'a> {
    pub(super) fn new(state: &'a State) -> InvoiceNumbers<'a> {
        let series = state.all_of::<Issuer>(TenantId::PROVIDER).filter_map(|issuer| issuer.series.as_ref());
        let unpaid = state.billing.receivables().keys();
        let former = unpaid.map(|(_, number)| number.trim_end_matches(|c: char| c.is_ascii_digit()));
        let all: BTreeSet<&str> = series.map(|one| one.prefix.as_str()).chain(former).collect();
        let mut prefixes: Vec<(String, &str)> = all
            .into_iter()
            .filter(|prefix| !prefix.is_empty())
            .map(|prefix| (plain(prefix), prefix))
            .collect();
        prefixes.sort_by_key(|(plain, _)| std::cmp::Reverse(plain.len()));
        InvoiceNumbers { state, prefixes }
    }

    /// The sealed invoices that a text may name.
    pub(super) fn sealed_in(&self, text: &str) -> Vec<String> {
        let joined: String = text.split_whitespace().collect();
        let digits = runs(text)
            .into_iter()
            .chain(runs(&joined))
            .filter_map(|(_, run, _)| run.get(run.len().saturating_sub(DIGITS)..));
        let prefixes = || self.prefixes.iter().map(|(_, prefix)| *prefix).chain([""]);
        let all =
            digits.flat_map(|digits| prefixes().map(move |prefix| format!("{prefix}{digits:0>DIGITS$}")));
        all.filter(|number| self.state.billing.owner_of_sealed(number).is_some()).collect()
    }

    /// The invoices that a text names and that pass the filter, each once.
    pub(super) fn named_in(&self, text: &str, filter: &dyn Fn(&Invoice) -> bool) -> Vec<Named<'a>> {
        // Banks break the text into lines, also within a number.
        let joined: String = text.split_whitespace().collect();
        let whole = runs(text).into_iter().filter_map(|run| self.invoice_of(run, filter));
        let mut named: Vec<Named<'a>> = whole.collect();
        if named.is_empty() {
            let long = runs(&joined).into_iter().filter(|(_, digits, _)| digits.len() >= DIGITS);
            named.extend(long.filter_map(|run| self.invoice_of(run, filter)));
        }
        named.sort_by_key(|one| (one.invoice.made, one.invoice.number.clone(), !one.is_certain));
        named.dedup_by_key(|one| one.invoice.number.clone());
        named
    }

    fn invoice_of(
        &self,
        (before, run, after): Run<'_>,
        filter: &dyn Fn(&Invoice) -> bool,
    ) -> Option<Named<'a>> {
        let mut next = after.chars();
        let is_date =
            next.next().is_some_and(|c| "./-".contains(c)) && next.next().is_some_and(|c| c.is_ascii_digit());
        if is_date && run.len() < DIGITS {
            return None;
        }
        // A prefix such as `R2027-` runs into the number if the bank drops its hyphen.
        let (lead, digits) = run.split_at_checked(run.len().saturating_sub(DIGITS))?;
        let find = |prefix: &str| {
            let found =
                self.state.find::<Invoice>(TenantId::PROVIDER, &format!("{prefix}{digits:0>DIGITS$}"));
            found.filter(|invoice| filter(invoice))
        };
        let (start, is_full) = (format!("{before}{lead}"), run.len() >= DIGITS);
        let plain_start = plain(&start);
        let is_written = |prefix: &str| {
            if is_full { plain_start.ends_with(prefix) } else { ends_with_word(&start, prefix) }
        };
        let mut written = self.prefixes.iter().filter(|(plain, _)| is_written(plain.as_str()));
        if let Some(invoice) = written.find_map(|(_, prefix)| find(prefix)) {
            return Some(Named { invoice, is_certain: true });
        }
        let stands_alone = is_full && !before.ends_with(char::is_alphabetic);
        let is_all = plain_start.is_empty() && plain(after).is_empty();
        if !lead.is_empty() || !(stands_alone || is_all || follows_invoice_word(before)) {
            return None;
        }
        let mut of_series = self.prefixes.iter().filter_map(|(_, prefix)| find(prefix));
        let invoice = find("").or_else(|| of_series.next().filter(|_| of_series.next().is_none()))?;
        Some(Named { invoice, is_certain: is_full })
    }
}

/// The text before a run of digits, the run, and the text after it.
type Run<'a> = (&'a str, &'a str, &'a str);

fn runs(text: &str) -> Vec<Run<'_>> {
    let (mut found, mut at) = (Vec::new(), 0);
    for chunk in text.as_bytes().chunk_by(|one, next| one.is_ascii_digit() == next.is_ascii_digit()) {
        let (start, end) = (at, at + chunk.len());
        if chunk.first().is_some_and(u8::is_ascii_digit)
            && let (Some(before), Some(run), Some(after)) =
                (text.get(..start), text.get(start..end), text.get(end..))
        {
            found.push((before, run, after));
        }
        at = end;
    }
    found
}

/// Whether the last words of a text, joined, are this plain one.
fn ends_with_word(text: &str, wanted: &str) -> bool {
    let mut end = String::new();
    for word in text.rsplit(|c: char| !c.is_alphanumeric()) {
        end.insert_str(0, &word.to_lowercase());
        if end.len() >= wanted.len() {
            break;
        }
    }
    end == wanted
}

fn follows_invoice_word(text: &str) -> bool {
    let has_suffix =
        |suffix: &str| INVOICE_WORDS.iter().any(|word| ends_with_word(text, &format!("{word}{suffix}")));
    has_suffix("") || NUMBER_WORDS.into_iter().any(has_suffix)
}
