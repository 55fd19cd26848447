//! Reads the ISO 20022 messages camt.053 and camt.052 in any version. It holds one entry's elements at a time.

use jiff::civil::Date;
use quick_xml::XmlVersion;
use quick_xml::escape::resolve_predefined_entity;
use quick_xml::events::{BytesStart, Event};
use tandem_state::billing::money::Money;
use tandem_state::commerce::bank::BankCredit;

use super::collector::{Collector, Way};
use super::{Balance, Incoming, is_currency, real_reference};
use crate::errors::excerpt;

const DEPTH_MAX: usize = 32;
/// The elements in memory, which is enough for a batch of 10,000 transfers.
const ELEMENTS_MAX: usize = 300_000;
/// The least length of the IDs of debits and their files, which count milliseconds.
const OWN_ID_DIGITS: usize = 13;
/// The elements that hold the entries of one account.
const STATEMENTS: [&str; 2] = ["Stmt", "Rpt"];

/// An element, named without its namespace prefix.
#[derive(Debug, Default)]
struct Element {
    name: String,
    /// The attribute `Ccy`.
    currency: String,
    text: String,
    children: Vec<Element>,
}

impl Element {
    fn of(start: &BytesStart<'_>) -> Element {
        let mut all = start.attributes();
        let found = all.with_checks(false).flatten().find(|one| one.key.local_name().into_inner() == "Ccy");
        let currency =
            found.and_then(|one| Some(one.normalized_value(XmlVersion::Implicit1_0).ok()?.into_owned()));
        let name = start.local_name().into_inner().to_owned();
        Element { name, currency: currency.unwrap_or_default(), ..Element::default() }
    }

    /// The elements at a path such as `RmtInf/Ustrd`.
    fn all(&self, path: &str) -> Vec<&Element> {
        path.split('/').fold(vec![self], |found, name| {
            found.into_iter().flat_map(|one| &one.children).filter(|child| child.name == name).collect()
        })
    }

    /// The first element with text at one of the paths.
    fn first(&self, paths: &[&str]) -> Option<&Element> {
        paths.iter().flat_map(|path| self.all(path)).find(|one| !one.text.trim().is_empty())
    }

    fn text_at(&self, paths: &[&str]) -> &str {
        self.first(paths).map_or("", |one| one.text.trim())
    }

    /// The date as the bank states it, whatever the time and its offset are.
    fn date_at(&self, paths: &[&str]) -> Option<Date> {
        self.text_at(paths).get(..10)?.parse().ok()
    }

    fn amount(&self) -> Option<(Money, &str)> {
        let element = self.first(&["Amt", "AmtDtls/TxAmt/Amt"]).filter(|one| is_currency(&one.currency))?;
        // XML Schema allows `.5` and `5.`.
        let amount = format!("0{}", element.text.trim().trim_end_matches('.')).parse().ok()?;
        Some((amount, element.currency.as_str()))
    }

    /// The remittance information of a transaction.
    fn remittance(&self) -> String {
        let paths = [
            "RmtInf/Strd/RfrdDocInf/Nb",
            "RmtInf/Strd/CdtrRefInf/Ref",
            "RmtInf/Ustrd",
            "RmtInf/Strd/AddtlRmtInf",
        ];
        let texts: Vec<&str> =
            paths.iter().flat_map(|path| self.all(path)).map(|one| one.text.trim()).collect();
        if texts.is_empty() {
            return real_reference(self.text_at(&["AddtlTxInf", "Refs/EndToEndId"])).to_owned();
        }
        texts.join(" ")
    }

    /// The reference that a collection file has given to a transaction or a batch. Banks often show another text.
    fn collection_reference(&self) -> Option<&str> {
        let is_own = |id: &&str| {
            let digits = id.strip_prefix("DD").or(id.strip_prefix("DC")).unwrap_or_default();
            digits.len() >= OWN_ID_DIGITS && digits.bytes().all(|byte| byte.is_ascii_digit())
        };
        let paths = ["Refs/EndToEndId", "Refs/PmtInfId", "NtryDtls/Btch/PmtInfId", "NtryDtls/Btch/MsgId"];
        paths.iter().map(|path| self.text_at(&[path])).find(is_own)
    }

    fn account(&self) -> &str {
        self.text_at(&["Acct/Id/IBAN", "Acct/Id/Othr/Id"])
    }

    /// A statement's balance of the first of these types that it has.
    fn balance(&self, types: &[&str]) -> Option<Balance> {
        let of_type =
            |code: &&str| self.all("Bal").into_iter().find(|one| one.text_at(&["Tp/CdOrPrtry/Cd"]) == *code);
        let balance = types.iter().find_map(of_type)?;
        let (amount, _) = balance.amount()?;
        let amount = if balance.text_at(&["CdtDbtInd"]) == "DBIT" { amount.negated() } else { amount };
        Some(Balance::of((balance.date_at(&["Dt/Dt", "Dt/DtTm"])?, amount)))
    }

    fn size(&self) -> usize {
        1 + self.children.iter().map(Element::size).sum::<usize>()
    }
}

struct Parser<'a> {
    /// The elements that are open, from the root.
    open: Vec<Element>,
    elements: usize,
    entries: usize,
    /// The currency of the last entry.
    currency: String,
    collector: &'a mut Collector,
}

pub(super) fn read(text: &str, collector: &mut Collector) -> Result<(), String> {
    Parser { open: Vec::new(), elements: 0, entries: 0, currency: String::new(), collector }.read(text)
}

fn malformed(error: impl std::fmt::Display) -> String {
    format!("the file is not valid XML: {error}")
}

impl Parser<'_> {
    fn read(mut self, text: &str) -> Result<(), String> {
        let (mut reader, earlier) = (quick_xml::Reader::from_str(text), self.collector.result.periods.len());
        reader.config_mut().expand_empty_elements = true;
        loop {
            match reader.read_event().map_err(malformed)? {
                Event::Start(start) => self.start(Element::of(&start))?,
                Event::End(_) => self.end()?,
                Event::Text(text) => self.add_text(&text),
                Event::CData(text) => self.add_text(&text),
                Event::GeneralRef(name) => match name.resolve_char_ref().map_err(malformed)? {
                    Some(character) => self.add_text(character.encode_utf8(&mut [0; 4])),
                    None => self.add_text(resolve_predefined_entity(&name).unwrap_or_default()),
                },
                Event::Eof if !self.open.is_empty() => return Err(malformed("it is truncated")),
                Event::Eof if self.collector.result.periods.len() == earlier => {
                    return Err("the XML file has no bank statement; export it as CAMT.053".to_owned());
                }
                Event::Eof => return Ok(()),
                _ => {}
            }
        }
    }

    fn start(&mut self, element: Element) -> Result<(), String> {
        self.elements += 1;
        self.open.push(element);
        if self.open.len() > DEPTH_MAX || self.elements > ELEMENTS_MAX {
            return Err(format!(
                "an entry exceeds the limit of {ELEMENTS_MAX} elements or {DEPTH_MAX} levels"
            ));
        }
        Ok(())
    }

    fn add_text(&mut self, text: &str) {
        if let Some(element) = self.open.last_mut() {
            element.text.push_str(text);
        }
    }

    fn end(&mut self) -> Result<(), String> {
        let Some(element) = self.open.pop() else { return Ok(()) };
        let statement = self.open.last().filter(|parent| STATEMENTS.contains(&parent.name.as_str()));
        if let Some(statement) = statement.filter(|_| element.name == "Ntry") {
            let account = statement.account().to_owned();
            self.entries += 1;
            self.add_entry(&element, &account).map_err(|why| format!("entry {}: {why}", self.entries))?;
        } else if STATEMENTS.contains(&element.name.as_str()) {
            self.end_statement(&element)?;
        } else if let Some(parent) = self.open.last_mut() {
            parent.children.push(element);
            return Ok(());
        }
        self.elements = self.elements.saturating_sub(element.size());
        Ok(())
    }

    fn end_statement(&mut self, statement: &Element) -> Result<(), String> {
        let of_balance = statement.first(&["Bal/Amt"]).map_or("", |amount| &amount.currency);
        let currencies = [of_balance, statement.text_at(&["Acct/Ccy"]), &self.currency];
        let currency = currencies.into_iter().find(|code| is_currency(code)).unwrap_or_default();
        let balances = [statement.balance(&["OPBD", "PRCD"]), statement.balance(&["CLBD"])];
        self.collector.end_part();
        self.collector.end_period((statement.account(), currency), balances)
    }

    fn add_entry(&mut self, entry: &Element, account: &str) -> Result<(), String> {
        entry.amount().map_or("", |(_, currency)| currency).clone_into(&mut self.currency);
        let is_reversal = matches!(entry.text_at(&["RvslInd"]), "true" | "1")
            || !entry.all("NtryDtls/TxDtls/RtrInf").is_empty();
        let result = &mut self.collector.result;
        let (way, transfers) = match (entry.text_at(&["Sts/Cd", "Sts"]), entry.text_at(&["CdtDbtInd"])) {
            ("BOOK" | "", "CRDT") => (Way::In, credits_of(entry, account)?),
            ("BOOK" | "", "DBIT") => {
                // No payment is booked from a debit, so its faults refuse no file.
                let debits = credits_of(entry, account).unwrap_or_default();
                result.debits += 1;
                result.unread_debits += usize::from(debits.is_empty());
                (if is_reversal { Way::Reversal } else { Way::Out }, debits)
            }
            ("BOOK" | "", other) => {
                return Err(format!("CdtDbtInd is {:?}, not CRDT or DBIT", excerpt(other)));
            }
            _ => {
                result.pending += 1;
                return Ok(());
            }
        };
        transfers.into_iter().try_for_each(|one| self.collector.add(way, one))
    }
}

/// One transfer for each transaction of a batch, if their amounts add up to the entry's. Otherwise one for the entry.
fn credits_of(entry: &Element, account: &str) -> Result<Vec<BankCredit>, String> {
    let (amount, currency) = entry.amount().ok_or("it has no amount with a currency")?;
    let value_date = entry.date_at(&["ValDt/Dt", "ValDt/DtTm"]);
    let date =
        entry.date_at(&["BookgDt/Dt", "BookgDt/DtTm"]).or(value_date).ok_or("it has no booking date")?;
    let credit = |amount: Money, reference: &str, details: &[&Element]| {
        let texts: Vec<String> = details.iter().map(|one| one.remittance()).collect();
        let joined = texts.join(" ");
        let text = if joined.trim().is_empty() { entry.text_at(&["AddtlNtryInf"]) } else { joined.as_str() };
        let own = details.iter().chain([&entry]).find_map(|one| one.collection_reference());
        let text = &own.filter(|id| !text.contains(id)).map_or(text.to_owned(), |id| format!("{id} {text}"));
        let payer = match details {
            [only] => only.text_at(&["RltdPties/Dbtr/Nm", "RltdPties/Dbtr/Pty/Nm"]),
            _ => "",
        };
        Incoming { date, value_date, amount, currency, reference, payer, text, account }.into_credit()
    };
    let (details, reference) =
        (entry.all("NtryDtls/TxDtls"), real_reference(entry.text_at(&["AcctSvcrRef"])));
    let part = |one: &&Element| {
        let is_same_way = ["", entry.text_at(&["CdtDbtInd"])].contains(&one.text_at(&["CdtDbtInd"]));
        one.amount().filter(|(_, of)| is_same_way && *of == currency).map(|(part, _)| part)
    };
    let parts: Vec<Money> = details.iter().filter_map(part).collect();
    if parts.len() < details.len().max(2) || parts.iter().copied().sum::<Money>() != amount {
        let of_transaction = details.first().map_or("", |one| one.text_at(&["Refs/AcctSvcrRef"]));
        let reference = if reference.is_empty() { of_transaction } else { reference };
        return Ok(vec![credit(amount, reference, &details)]);
    }
    let of_part = |(at, (one, amount)): (usize, (&&Element, Money))| {
        let own = real_reference(one.text_at(&["Refs/AcctSvcrRef"]));
        let reference = match own {
            "" if !reference.is_empty() => format!("{reference}/{}", at + 1),
            _ => own.to_owned(),
        };
        credit(amount, &reference, &[*one])
    };
    Ok(details.iter().zip(parts).enumerate().map(of_part).collect())
}
