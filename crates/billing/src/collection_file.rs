//! Writes a collection as the ISO 20022 message pain.008.001.08, for the SEPA Core scheme.
//!
//! The text depends only on facts that never change, so a second download is the same file, with the same message ID.

use jiff::Timestamp;
use tandem_state::commerce::Payment;
use tandem_state::commerce::debit::{BankDetails, Collection, Debit, DebitScheme};
use tandem_state::config::PostalAddress;
use tandem_state::names::fold;

use crate::invoice::Xml;

const NAMESPACE: &str = "urn:iso:std:iso:20022:tech:xsd:pain.008.001.08";
const NAME_MAX: usize = 70;

/// The ID of a file and of its batch, which the bank repeats on the statement.
pub fn collection_reference(id: u64) -> String {
    format!("DC{id}")
}

/// The end-to-end ID of a debit. Its remittance information has it too, because some statements show only that.
pub fn debit_reference(id: u64) -> String {
    format!("DD{id}")
}

/// A payment with the facts that a file needs.
struct Item<'a> {
    payment: &'a Payment,
    debit: &'a Debit,
    creditor_id: &'a str,
    account: &'a BankDetails,
}

impl<'a> Item<'a> {
    fn of(payment: &'a Payment) -> Option<Item<'a>> {
        let debit = payment.debit.as_deref()?;
        let (creditor_id, account) = debit.mandate.on_file().filter(|(_, one)| !one.iban.is_empty())?;
        Some(Item { payment, debit, creditor_id, account })
    }

    fn write(&self, xml: &mut Xml) {
        let (Item { payment, debit, account, .. }, currency) = (self, DebitScheme::Sepa.currency());
        let reference = debit_reference(payment.id);
        nested(xml, "PmtId/EndToEndId", &reference);
        xml.measure("InstdAmt", ("Ccy", currency), &payment.request.amount.in_currency(currency));
        xml.group("DrctDbtTx", |xml| {
            xml.group("MndtRltdInf", |xml| {
                xml.value("MndtId", &debit.mandate.reference);
                xml.value("DtOfSgntr", &debit.mandate.signed.to_string());
            });
        });
        agent(xml, "DbtrAgt", &account.bic);
        xml.group("Dbtr", |xml| {
            xml.value("Nm", &latin(&debit.mandate.holder, NAME_MAX));
            account.address.iter().for_each(|address| xml.group("PstlAdr", |xml| postal(xml, address)));
        });
        nested(xml, "DbtrAcct/Id/IBAN", &account.iban);
        nested(xml, "RmtInf/Ustrd", &latin(&format!("{} {reference}", payment.request.invoice), 140));
    }
}

/// The file with these debits. `None` unless they are all of one collection, and still have their accounts.
pub fn write<'a>(payments: impl Iterator<Item = &'a Payment>) -> Option<String> {
    let items: Vec<Item<'_>> = payments.map(Item::of).collect::<Option<_>>()?;
    let first = items.first()?;
    let collection =
        first.payment.collection().filter(|one| usize::try_from(one.count) == Ok(items.len()))?;
    let created = Timestamp::from_millisecond(collection.created.0.try_into().ok()?).ok()?;
    Some(Xml::in_namespace("Document", NAMESPACE, |xml| {
        xml.group("CstmrDrctDbtInitn", |xml| {
            xml.group("GrpHdr", |xml| {
                xml.value("MsgId", &collection_reference(collection.id));
                xml.value("CreDtTm", &created.strftime("%Y-%m-%dT%H:%M:%SZ").to_string());
                sums(xml, collection);
                nested(xml, "InitgPty/Nm", &creditor_name(collection));
            });
            xml.group("PmtInf", |xml| {
                batch_header(xml, collection, first);
                items.iter().for_each(|item| xml.group("DrctDbtTxInf", |xml| item.write(xml)));
            });
        });
    }))
}

fn batch_header(xml: &mut Xml, collection: &Collection, first: &Item<'_>) {
    xml.value("PmtInfId", &collection_reference(collection.id));
    xml.value("PmtMtd", "DD");
    xml.value("BtchBookg", "true");
    sums(xml, collection);
    xml.group("PmtTpInf", |xml| {
        nested(xml, "SvcLvl/Cd", "SEPA");
        nested(xml, "LclInstrm/Cd", "CORE");
        // The rulebook allows RCUR for the first debit of a mandate too.
        xml.value("SeqTp", "RCUR");
    });
    xml.value("ReqdColltnDt", &first.debit.collect_on.to_string());
    nested(xml, "Cdtr/Nm", &creditor_name(collection));
    nested(xml, "CdtrAcct/Id/IBAN", &collection.iban);
    agent(xml, "CdtrAgt", &collection.bic);
    xml.value("ChrgBr", "SLEV");
    within(xml, "CdtrSchmeId/Id/PrvtId/Othr", &|xml| {
        xml.value("Id", first.creditor_id);
        nested(xml, "SchmeNm/Prtry", "SEPA");
    });
}

/// The issuer's own name stands in for a legal one without Latin letters.
fn creditor_name(collection: &Collection) -> String {
    let name = latin(&collection.creditor, NAME_MAX);
    if name.is_empty() { latin(&collection.issuer, NAME_MAX) } else { name }
}

fn sums(xml: &mut Xml, collection: &Collection) {
    xml.value("NbOfTxs", &collection.count.to_string());
    xml.value("CtrlSum", &collection.total.in_currency(DebitScheme::Sepa.currency()));
}

fn agent(xml: &mut Xml, name: &str, bic: &str) {
    xml.group(name, |xml| match bic {
        "" => nested(xml, "FinInstnId/Othr/Id", "NOTPROVIDED"),
        bic => nested(xml, "FinInstnId/BICFI", bic),
    });
}

fn postal(xml: &mut Xml, address: &PostalAddress) {
    xml.value("StrtNm", &latin(&address.street, NAME_MAX));
    xml.value("PstCd", &latin(&address.postcode, 16));
    xml.value("TwnNm", &latin(&address.city, 35));
    xml.value("Ctry", &address.country);
}

/// Writes the groups of a path such as `Id/Othr` around a content.
fn within(xml: &mut Xml, path: &str, content: &dyn Fn(&mut Xml)) {
    match path.split_once('/') {
        Some((first, rest)) => xml.group(first, |xml| within(xml, rest, content)),
        None => xml.group(path, content),
    }
}

/// Writes a value at a path such as `Id/IBAN`.
fn nested(xml: &mut Xml, path: &str, text: &str) {
    match path.rsplit_once('/') {
        Some((groups, name)) => within(xml, groups, &|xml| xml.value(name, text)),
        None => xml.value(path, text),
    }
}

/// A text in the characters that every bank in SEPA accepts.
fn latin(text: &str, most: usize) -> String {
    let letter = |c: char| match c {
        '&' => "+".to_owned(),
        _ if c.is_ascii() => c.to_string(),
        _ if c.is_uppercase() => fold(&c.to_string()).to_uppercase(),
        _ => fold(&c.to_string()),
    };
    let is_foreign = |c: char| !c.is_ascii_alphanumeric() && !"/-?:().,'+".contains(c);
    let plain: String = text.chars().map(letter).collect();
    let words = Vec::from_iter(plain.split(is_foreign).filter(|word| !word.is_empty()));
    words.join(" ").chars().take(most).collect::<String>().trim_end().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_keeps_its_case_and_loses_what_banks_refuse() {
        assert_eq!(latin("Müller & Söhne <Straße> Łódź", 70), "Muller + Sohne Strasse Lodz");
        assert_eq!(latin("Long name", 5), "Long");
    }
}
