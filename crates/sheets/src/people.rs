//! Lists of people with their extensions, as offices keep them.

use tandem_state::message;
use tandem_state::names::fold;

use crate::cells::{self, is_email, is_extension};
use crate::errors::ImportError;
use crate::judge::{Clue, Column, IDENTIFIERS};
use crate::layout::{Doubt, Layout, Role, SKIP, Schema, is_among};
use crate::mapping::Mapping;
use crate::phones;
use crate::report::Report;
use crate::table::{Limits, Row};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Field {
    Extension,
    Name,
    FirstName,
    LastName,
    Email,
    Mac,
    Vendor,
    Model,
    Did,
    Location,
    Mobile,
    Role,
    Groups,
    Queues,
}

const SCHEMA: Schema<Field> = Schema {
    fields: &[
        (
            Field::Extension,
            "extension",
            "extension ext | extensionnumber extensionno extno extnumber extn internalnumber phoneextension \
             nebenstelle durchwahl poste numerodeposte | number",
        ),
        (
            Field::Name,
            "name",
            "name fullname displayname | anzeigename nomcomplet nombre nombrecompleto employeename staffname | \
             employee person mitarbeiter user",
        ),
        (Field::FirstName, "first_name", "firstname givenname forename vorname prenom | first"),
        (
            Field::LastName,
            "last_name",
            "lastname surname familyname nachname familienname nom apellido apellidos | last",
        ),
        (
            Field::Email,
            "email",
            "email emailaddress | mail mailaddress workemail emailadresse mailadresse courriel adresseemail \
             adressemail correo correoelectronico | voicemailemail",
        ),
        (
            Field::Mac,
            "mac",
            "mac macaddress macaddr macadresse adressemac direccionmac | macid phonemac devicemac",
        ),
        (
            Field::Vendor,
            "vendor",
            "vendor manufacturer brand make hersteller fabricant marque fabricante marca",
        ),
        (
            Field::Model,
            "model",
            "model phonemodel devicemodel modell modele modelo | deskphone handset device",
        ),
        (
            Field::Did,
            "did",
            "did ddi didnumber ddinumber | directnumber directdial directline rufnummer sda lignedirecte \
             numerodirect numerodirecto",
        ),
        (Field::Location, "location", "location | site branch standort emplacement ubicacion sede"),
        (
            Field::Mobile,
            "mobile",
            "mobile | mobilenumber mobilephone cell cellphone handy mobil portable movil",
        ),
        (Field::Role, "role", "role"),
        (Field::Groups, "groups", "ringgroup ringgroups | group groups"),
        (Field::Queues, "queues", "queue queues"),
    ],
    keys: &[Field::Extension, Field::Email],
    options: &[],
    normalize: |header| {
        let words = fold(header);
        let words = words.split(|c: char| !c.is_ascii_alphanumeric());
        words.filter(|word| !["optional", "required"].contains(word)).collect()
    },
    is_data: |cell| cell.contains('@') || is_extension(cell),
    fits,
    first_wins: &[],
};

const EMAIL: Clue = Clue {
    fits: is_email,
    hints: "mail",
    against: &[
        "manager supervisor assistant recovery personal private home alternat secondary sip uri mailbox vorgesetzt",
    ],
};
pub(crate) const EXTENSION: Clue = Clue {
    fits: |cell| is_extension(extension(cell.trim_start_matches('\''))),
    hints: "ext extn exten ramal intern anexo toestel ankn durchwahl klapka wew добав внутр",
    against: &[
        IDENTIFIERS,
        "pin password secret room raum office floor building year age salary employee staff badge \
        personal matric code cost fax port time count total quantity qty price",
    ],
};
/// Stems in the headers of names that are not the person's.
const OTHER_NAMES: &str = "user login host domain file depart dept abteil setor sector service group team company \
    title position job cargo role manager location site city office status context type model middle";
pub(crate) const NAME: Clue = Clue {
    fits: cells::is_name,
    hints: "full display | name naam namn navn nom nome nombre nimi фио имя",
    against: &[OTHER_NAMES],
};
const FIRST_NAME: Clue =
    Clue { hints: "first fname given vorname voornaam fornamn fornavn prenom imie", ..NAME };
const LAST_NAME: Clue =
    Clue { hints: "last lname surname family nachname achternaam efter cognome sobrenome nazwisko", ..NAME };
/// The statuses of people who should get no extension.
const INACTIVE: &str = "inactive disabled suspended terminated left former deleted archived blocked retired inaktiv \
    ausgeschieden";
/// The words in a column of statuses that say that a person is there.
const ACTIVE: &str = "active aktiv enabled current employed employee fulltime parttime permanent contractor yes y \
    true 1 ok registered unregistered online offline available";
/// Words in the header of a column with the day on which a person leaves.
const LEAVING: &str = "leaving leave left termination terminated exit end austritt austrittsdatum";

/// The most groups, and the most queues, that a row names.
const LIST_MAX: usize = 50;

/// One row of a list. Values that the row omits are empty.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Person {
    pub line: usize,
    pub extension: String,
    pub name: String,
    pub email: String,
    pub mac: String,
    pub vendor: String,
    pub model: String,
    pub did: String,
    pub location: String,
    pub mobile: String,
    pub role: String,
    pub groups: Vec<String>,
    pub queues: Vec<String>,
}

/// Reads a list of people. The caller validates the values.
pub fn read(bytes: &[u8], mapping: &Mapping, limits: Limits) -> Result<(Vec<Person>, Report), ImportError> {
    let table = SCHEMA.read(bytes, mapping, limits)?;
    SCHEMA.ask_once((&table, mapping), settle, read_rows)
}

fn read_rows(mut layout: Layout<'_, Field>) -> Result<(Vec<Person>, Report), ImportError> {
    if layout.rows.is_empty() {
        return Err(message!(no_rows, "the file has no rows").into());
    }
    layout.refuse_doubts(|column| doubt(&layout, column))?;
    if !layout.has(Field::Email) {
        layout.notes.push(message!(no_logins, "the file has no e-mail addresses, so nobody gets a login"));
    }
    Ok((layout.rows.iter().map(|row| person(&layout, *row)).collect(), layout.report()))
}

/// `Employee` may head staff numbers, and `Mail` mailboxes.
fn fits(field: Field, cell: &str) -> bool {
    let count = |test: fn(&char) -> bool| cell.chars().filter(test).count();
    match field {
        Field::Name | Field::FirstName | Field::LastName => {
            count(|c| c.is_alphabetic()) > count(char::is_ascii_digit) || cell.contains(' ')
        }
        Field::Email => is_email(cell),
        _ => true,
    }
}

fn settle(layout: &mut Layout<'_, Field>) -> Result<(), ImportError> {
    layout.recognize_headers();
    layout.take(Field::Email, &layout.candidates(&EMAIL));
    let is_unique = |column: &Column<'_>| column.distinct() == column.cells.len();
    // Row numbers start with 1.
    let is_likely = |column: &Column<'_>| is_unique(column) && !column.has_any(|cell| cell == "1");
    let extensions =
        layout.candidates(&EXTENSION).named_or(|column| layout.header.is_none() || is_likely(column));
    layout.take_or_ask(Field::Extension, &extensions.preferring(is_unique));
    find_names(layout);
    layout.check_lengths();
    layout.require(&[&[Field::Extension], &[Field::Name, Field::FirstName, Field::LastName]])
}

fn find_names(layout: &mut Layout<'_, Field>) {
    let has_both = layout.has(Field::FirstName) && layout.has(Field::LastName);
    let has_logins =
        |column: &&Column<'_>| !column.has_any(|cell| cell.contains(|c: char| c == ' ' || c.is_uppercase()));
    let logins =
        layout.sample(Field::Name).filter(has_logins).filter(|_| layout.mapping.get("name").is_none());
    if let Some(column) = logins.filter(|_| has_both).map(|column| column.at) {
        layout.assign(column, Role::Unknown);
    }
    if layout.has(Field::Name) {
        return;
    }
    layout.take_named(Field::FirstName, &FIRST_NAME);
    layout.take_named(Field::LastName, &LAST_NAME);
    let parts = [Field::FirstName, Field::LastName].into_iter().filter(|field| layout.has(*field)).count();
    // An address usually has a part of its owner's name.
    let is_in_addresses = |column: &Column<'_>| {
        let has_name = |row: &&Row<'_>| {
            let user = layout.column(Field::Email).and_then(|at| row.cell(at).split('@').next()).map(fold);
            let name = fold(row.cell(column.at));
            user.is_some_and(|user| name.split([' ', ',']).any(|word| word.len() > 2 && user.contains(word)))
        };
        2 * layout.rows.iter().take(column.cells.len()).filter(has_name).count() > column.cells.len()
    };
    let is_whole = |column: &Column<'_>| column.holds(|cell| cell.contains(' '));
    let names = layout.candidates(&NAME).preferring(is_in_addresses);
    let names = names.preferring(|column| 2 * column.distinct() > column.cells.len()).preferring(is_whole);
    match (parts, names.columns.as_slice()) {
        (0, [first, last]) if !is_whole(first) && is_in_addresses(first) => {
            layout.judge(first.at, Field::FirstName);
            layout.judge(last.at, Field::LastName);
        }
        (0, _) => layout.take_or_ask(Field::Name, &names),
        (1, _) => layout.take(Field::Name, &names.named()),
        _ => {}
    }
}

fn doubt<'a>(layout: &Layout<'a, Field>, column: usize) -> Option<Doubt<'a>> {
    let address = layout.first_with(column, is_email).filter(|_| !layout.has(Field::Email));
    let login = address.map(|row| Doubt { row, subject: "who gets a login", field: "email" });
    // `Number` may head staff numbers too.
    let is_vague =
        layout.mapping.get("extension").is_none() && is_among("number", &layout.label_of(Field::Extension));
    let other =
        layout.first_with(column, is_extension).filter(|_| is_vague && layout.has_only(column, is_extension));
    let extension = other.map(|row| Doubt { row, subject: "an extension", field: "extension" });
    let (is_status, is_leaving) = (layout.header_has(column, "status"), layout.header_has(column, LEAVING));
    let has_left = |cell: &str| {
        is_among(INACTIVE, cell)
            || (is_status && !is_among(ACTIVE, cell))
            || (is_leaving && cell.len() > 5 && cell.starts_with(|c: char| c.is_ascii_digit()))
            || (is_among("no n false 0", cell)
                && is_among("active enabled accountenabled", layout.header_of(column)))
            || (is_among("yes y true 1", cell) && is_among(INACTIVE, layout.header_of(column)))
    };
    let subject = "who is imported";
    login
        .or(extension)
        .or_else(|| Some(Doubt { row: layout.first_with(column, has_left)?, subject, field: SKIP }))
}

fn person<'a>(layout: &Layout<'a, Field>, row: Row<'a>) -> Person {
    // Spreadsheets mark a number as text with an apostrophe, and people mark an empty cell with a dash.
    let cell = |field| match layout.cell(row, field).trim_start_matches('\'') {
        "-" | "–" | "—" | "n/a" | "N/A" => "",
        text => text,
    };
    let list = |field| {
        cell(field)
            .split([',', ';'])
            .map(str::trim)
            .filter(|name| !name.is_empty())
            .take(LIST_MAX)
            .map(str::to_owned)
            .collect()
    };
    Person {
        line: row.line(),
        extension: extension(cell(Field::Extension)).to_owned(),
        name: full_name(cell(Field::FirstName), cell(Field::Name), cell(Field::LastName)),
        email: email(cell(Field::Email)).to_owned(),
        mac: cell(Field::Mac).to_owned(),
        vendor: cell(Field::Vendor).to_owned(),
        model: cell(Field::Model).to_owned(),
        did: whole_number(cell(Field::Did)).to_owned(),
        location: cell(Field::Location).to_owned(),
        mobile: cell(Field::Mobile).to_owned(),
        role: cell(Field::Role).to_owned(),
        groups: list(Field::Groups),
        queues: list(Field::Queues),
    }
}

/// `201.0` and `201,00` are 201 in a column that has a decimal format.
fn whole_number(written: &str) -> &str {
    let endings = [".0", ".00", ",0", ",00"];
    let bare = endings.into_iter().find_map(|ending| written.strip_suffix(ending));
    bare.filter(|digits| digits.bytes().all(|byte| byte.is_ascii_digit())).unwrap_or(written)
}

/// Removes the `x` or `Ext.` in front of a number.
fn extension(written: &str) -> &str {
    let at = written.find(|c: char| c.is_ascii_digit()).unwrap_or_default();
    let (prefix, number) = written.split_at_checked(at).unwrap_or(("", written));
    let is_label =
        ["x", "ext", "ext."].into_iter().any(|label| prefix.trim_end().eq_ignore_ascii_case(label));
    whole_number(if is_label { number } else { written })
}

/// The address in `Ann <ann@example.com>` or `mailto:ann@example.com`.
fn email(written: &str) -> &str {
    let inner = written.strip_suffix('>').and_then(|rest| rest.rsplit_once('<'));
    let inner = inner.filter(|(name, _)| !name.contains('<'));
    inner.map_or(written, |(_, address)| address).trim_start_matches("mailto:")
}

/// Beside a first name, the column `Name` may hold the last name, as in German. `Nombre` is a first name.
fn full_name(first: &str, name: &str, last: &str) -> String {
    let is_complete = !name.is_empty() && !first.is_empty() && !last.is_empty();
    let is_in_name = |part: &str| {
        is_complete || part.split_whitespace().all(|word| name.split([' ', ',']).any(|known| known == word))
    };
    let parts = [if is_in_name(first) { "" } else { first }, name, if is_in_name(last) { "" } else { last }];
    parts.into_iter().flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ")
}

/// The vendor and the model as devices store them. Without a vendor, the model names it, as in `Yealink T54W` and
/// `T54W`. The vendor is empty if that fails.
pub fn vendor_and_model(vendor: &str, model: &str) -> (String, String) {
    let model = phones::slug(model.trim());
    let is_vendor = |word: &str| word == "polycom" || phones::VENDORS.contains(&word);
    let (named, model) =
        model.split_once('-').filter(|(word, _)| is_vendor(word)).unwrap_or(("", model.as_str()));
    let series: String =
        model.trim_start_matches("sip-").chars().take_while(char::is_ascii_alphabetic).collect();
    let usual = match series.as_str() {
        "t" | "w" => "yealink",
        "gxp" | "grp" | "gxv" | "ht" => "grandstream",
        "ata" | "spa" => "cisco",
        "n" => "gigaset",
        "vvx" | "edge" | "ccx" => "poly",
        "d" => "snom",
        "x" | "v" => "fanvil",
        _ => "",
    };
    let vendor = [vendor.trim(), named, usual].into_iter().find(|name| !name.is_empty()).unwrap_or_default();
    (phones::vendor(vendor, &phones::VENDORS), model.to_owned())
}

#[cfg(test)]
mod tests;
