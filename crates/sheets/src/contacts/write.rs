//! Writes a phone book as CSV with Outlook's headers, or as vCards of version 3.0.

use csv::{Terminator, WriterBuilder};
use tandem_state::config::Contact;
use tandem_state::crm::PhoneLabel;
use tandem_state::escape::escape_formula;

/// Each label with its CSV header and its vCard types.
const LABELS: [(PhoneLabel, &str, &str); 5] = [
    (PhoneLabel::Work, "Business Phone", "WORK,VOICE"),
    (PhoneLabel::Mobile, "Mobile Phone", "CELL"),
    (PhoneLabel::Home, "Home Phone", "HOME,VOICE"),
    (PhoneLabel::Fax, "Business Fax", "FAX"),
    (PhoneLabel::Other, "Other Phone", "OTHER"),
];
/// RFC 2425 section 5.8.1.
const LINE_BYTES_MAX: usize = 75;

fn numbers(contact: &Contact, label: PhoneLabel) -> impl Iterator<Item = &str> {
    contact.numbers.iter().filter(move |one| one.label == label).map(|one| one.number.as_str())
}

/// The file starts with a byte order mark, without which Excel misreads UTF-8.
pub fn to_csv(contacts: &[&Contact]) -> String {
    let mut columns = Vec::new();
    for (label, header, _) in LABELS {
        let most = contacts.iter().map(|contact| numbers(contact, label).count()).max().unwrap_or(0).max(1);
        let header = |nth: usize| if nth == 0 { header.to_owned() } else { format!("{header} {}", nth + 1) };
        columns.extend((0..most).map(|nth| (label, nth, header(nth))));
    }
    let headers = columns.iter().map(|(.., header)| header.as_str());
    let mut text =
        "\u{feff}".to_owned() + &row(["Name", "Company", "E-mail Address"].into_iter().chain(headers));
    for contact in contacts {
        let cells =
            columns.iter().map(|(label, nth, _)| numbers(contact, *label).nth(*nth).unwrap_or_default());
        text += &row([&contact.name, &contact.company, &contact.email]
            .map(String::as_str)
            .into_iter()
            .chain(cells));
    }
    text
}

fn row<'a>(cells: impl Iterator<Item = &'a str>) -> String {
    // A cell with the comment character is quoted. Some spreadsheets split rows at semicolons.
    let mut writer =
        WriterBuilder::new().terminator(Terminator::CRLF).comment(Some(b';')).from_writer(Vec::new());
    let bytes = writer.write_record(cells.map(escape_formula)).ok().and_then(|()| writer.into_inner().ok());
    bytes.and_then(|bytes| String::from_utf8(bytes).ok()).unwrap_or_default()
}

pub fn to_vcards(contacts: &[&Contact]) -> String {
    contacts.iter().flat_map(|contact| card(contact)).map(|line| folded(&line)).collect()
}

fn card(contact: &Contact) -> Vec<String> {
    let escaped = |text: &str| text.replace('\\', "\\\\").replace(',', "\\,").replace(';', "\\;");
    let (given, family) = contact.name.rsplit_once(' ').unwrap_or((&contact.name, ""));
    let mut lines = vec!["BEGIN:VCARD".to_owned(), "VERSION:3.0".to_owned()];
    lines.push(format!("FN:{}", escaped(contact.display_name())));
    lines.push(format!("N:{};{};;;", escaped(family), escaped(given)));
    for (property, text) in [("ORG", &contact.company), ("EMAIL;TYPE=INTERNET", &contact.email)] {
        lines.extend((!text.is_empty()).then(|| format!("{property}:{}", escaped(text))));
    }
    for (label, _, types) in LABELS {
        lines.extend(numbers(contact, label).map(|number| format!("TEL;TYPE={types}:{number}")));
    }
    lines.push("END:VCARD".to_owned());
    lines
}

fn folded(line: &str) -> String {
    let (mut text, mut bytes) = (String::new(), 0);
    for c in line.chars() {
        if bytes + c.len_utf8() > LINE_BYTES_MAX {
            text.push_str("\r\n ");
            bytes = 1;
        }
        text.push(c);
        bytes += c.len_utf8();
    }
    text + "\r\n"
}

#[cfg(test)]
mod tests {
    #[test]
    fn cells_with_quotes_or_either_separator_are_quoted() {
        let row = super::row(["a;b", "a,b", "a\"b", "=1", "", "+44"].into_iter());
        assert_eq!(row, "\"a;b\",\"a,b\",\"a\"\"b\",'=1,,+44\r\n");
    }
}
