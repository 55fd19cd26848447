//! Reads contacts from a table. The headers tell the columns' meaning, in English, German, French or Spanish, and
//! otherwise the cells do.

use tandem_state::Message;
use tandem_state::crm::PhoneLabel;

use super::{Entry, label_of};
use crate::judge::{self, Candidates, Clue, IDENTIFIERS};
use crate::layout::by_shape;
use crate::mapping::Mapping;
use crate::table::{Limits, Reader, Row, SAMPLE_ROWS, Table};
use crate::{cells, people};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Column {
    Name,
    First,
    Middle,
    Last,
    Nickname,
    Company,
    Email,
    Phone(PhoneLabel),
    /// Google's `Phone 1 - Label`, which describes the next column.
    PhoneType,
    Other,
}

const HEADERS: [(Column, &[&str]); 7] = [
    (
        Column::Name,
        &["name", "fullname", "displayname", "contact", "contactname", "anzeigename", "nomcomplet"],
    ),
    (Column::First, &["firstname", "givenname", "first", "forename", "vorname", "prénom", "nombre"]),
    (Column::Nickname, &["nickname", "fileas", "spitzname", "surnom", "apodo"]),
    (Column::Middle, &["middlename", "additionalname", "weiterevornamen"]),
    (
        Column::Last,
        &["lastname", "familyname", "surname", "last", "nachname", "nom", "apellidos", "apellido"],
    ),
    (
        Column::Company,
        &[
            "company",
            "companyname",
            "organization",
            "organisation",
            "organizationname",
            "accountname",
            "firma",
            "société",
            "empresa",
            "organización",
            "compañía",
        ],
    ),
    (
        Column::Email,
        &[
            "email",
            "emailaddress",
            "emailvalue",
            "primaryemail",
            "mail",
            "emailadresse",
            "adressedemessagerie",
        ],
    ),
];
/// Headers that contain one of these are numbers.
const PHONE_PARTS: [&str; 9] =
    ["phone", "telefon", "teléfono", "tél", "mobil", "móvil", "fax", "pager", "rufnummer"];
const PHONE_HEADERS: [&str; 8] = ["number", "nummer", "numéro", "tel", "cell", "handy", "work", "home"];

fn column(header: &str) -> Column {
    let key: String = header.to_lowercase().chars().filter(|c| c.is_alphabetic()).collect();
    let is_phone = PHONE_PARTS.iter().any(|part| key.contains(part)) || PHONE_HEADERS.contains(&key.as_str());
    match HEADERS.iter().find(|(_, names)| names.contains(&key.as_str())) {
        Some((column, _)) => *column,
        None if !is_phone || key.contains("phonetic") => Column::Other,
        None if key.ends_with("type") || key.ends_with("label") => Column::PhoneType,
        None => Column::Phone(label_of(&key)),
    }
}

/// The index of the header row, and its columns.
fn header(table: &Table) -> Option<(usize, Vec<Column>)> {
    let is_name = |one: &Column| matches!(one, Column::Name | Column::First | Column::Last | Column::Company);
    let rows = table.rows().take(SAMPLE_ROWS).map(|row| row.cells().map(column).collect::<Vec<_>>());
    rows.enumerate()
        .find(|(_, all)| all.iter().any(is_name) && all.iter().any(|one| matches!(one, Column::Phone(_))))
}

/// The index of the first row and the columns, by their cells.
fn judged(table: &Table) -> Option<(usize, Vec<Column>)> {
    const PHONE: Clue = Clue { fits: cells::is_phone, hints: "", against: &[IDENTIFIERS] };
    let (header, first) = by_shape(table, cells::is_phone);
    let (header, rows): (_, Vec<Row<'_>>) =
        (header.and_then(|at| table.row(at)), table.rows().skip(first).collect());
    let all = judge::Column::all(header, &rows);
    let names =
        Candidates::among(all.iter(), &people::NAME).preferring(|one| one.holds(|cell| cell.contains(' ')));
    let name = names.first().sole()?;
    let meaning = |one: &judge::Column<'_>| match column(header.map_or("", |header| header.cell(one.at))) {
        Column::Other if one.at == name => Column::Name,
        Column::Other if one.holds(PHONE.fits) && !one.speaks_against(&PHONE) => {
            Column::Phone(PhoneLabel::Work)
        }
        Column::Other if one.holds(cells::is_email) => Column::Email,
        named => named,
    };
    let columns: Vec<Column> = all.iter().map(meaning).collect();
    columns.iter().any(|one| matches!(one, Column::Phone(_))).then_some((first, columns))
}

/// The entries of a table, and notes on the sheets that were not read.
pub(super) fn read(bytes: &[u8]) -> Result<(Vec<Entry>, Vec<Message>), Message> {
    let fit = |table: &Table| {
        header(table).map_or(0, |(_, all)| all.iter().filter(|one| **one != Column::Other).count())
    };
    let table = Reader::read(bytes, &Mapping::default(), Limits::of_tenant(bytes.len()), &fit)?;
    let missing = "the file is no vCard file, and has no header row with a name and a phone number; \
        start it with a row such as Name,Company,Phone,Mobile";
    let named = header(&table).map(|(at, columns)| (at + 1, columns));
    let is_judged = named.is_none();
    let (first, columns) = named.or_else(|| judged(&table)).ok_or(missing)?;
    let entries = table.rows().skip(first).map(|row| entry(&columns, row)).collect();
    let numbers =
        (1..).zip(&columns).filter(|(_, column)| **column != Column::Other).map(|(number, _)| number);
    let numbers: Vec<String> = numbers.map(|number: usize| number.to_string()).collect();
    let note = is_judged.then(|| judge::note(&numbers));
    Ok((entries, table.notes.into_iter().chain(note).collect()))
}

fn entry(columns: &[Column], row: Row<'_>) -> Entry {
    let cells = || columns.iter().copied().zip(row.cells().map(unescaped));
    let first = |wanted| {
        cells().find(|(column, text)| *column == wanted && !text.is_empty()).map_or("", |(_, text)| text)
    };
    let (whole, given) = (first(Column::Name), first(Column::First));
    // Beside a first name, `Name` may be the last name.
    let name = match whole {
        "" => format!("{given} {} {}", first(Column::Middle), first(Column::Last)),
        _ if !whole.contains(given) && !columns.contains(&Column::Last) => format!("{given} {whole}"),
        _ => whole.to_owned(),
    };
    let mut numbers = Vec::new();
    let mut stated = None;
    for (column, text) in cells() {
        if let Column::Phone(label) = column {
            numbers.extend(values(text).map(|number| (stated.unwrap_or(label), number.to_owned())));
        }
        stated = (column == Column::PhoneType).then(|| label_of(&text.to_lowercase()));
    }
    let email = values(first(Column::Email)).next().unwrap_or_default().to_owned();
    let nickname = first(Column::Nickname).to_owned();
    Entry { name, nickname, company: first(Column::Company).to_owned(), email, numbers }
}

/// Google puts several values into one cell.
fn values(cell: &str) -> impl Iterator<Item = &str> {
    cell.split(":::").flat_map(str::lines).map(str::trim).filter(|value| !value.is_empty())
}

/// Removes the apostrophe that keeps a spreadsheet from reading a cell as a formula or an amount.
fn unescaped(cell: &str) -> &str {
    cell.strip_prefix('\'').filter(|rest| rest.starts_with(['=', '+', '-', '@', '0'])).unwrap_or(cell)
}
