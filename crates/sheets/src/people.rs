//! Lists of people with their extensions, as offices keep them.

use tandem_state::message;
use tandem_state::names::fold;

use crate::errors::ImportError;
use crate::layout::{Doubt, Layout, SKIP, Schema, is_among};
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
};

/// Words in the headers of columns whose addresses are not those with which the person logs in.
const OTHER_ADDRESSES: &str = "manager supervisor assistant recovery personal private home alternate alternative \
    secondary sip uri mailbox vorgesetzter";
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
    let mut layout = Layout::checked(&table, &SCHEMA, mapping, fits)?;
    infer_columns(&mut layout);
    let has_name =
        [Field::Name, Field::FirstName, Field::LastName].into_iter().any(|field| layout.has(field));
    let required = [("extension", layout.has(Field::Extension)), ("name", has_name)];
    if let Some((name, _)) = required.into_iter().find(|(_, is_found)| !is_found) {
        return Err(layout.missing(name).into());
    }
    if layout.rows.is_empty() {
        return Err(message!(no_rows, "the file has no rows").into());
    }
    layout.refuse_doubts(|column| doubt(&layout, column))?;
    if !layout.has(Field::Email) {
        layout.notes.push(message!(no_logins, "the file has no e-mail addresses, so nobody gets a login"));
    }
    Ok((layout.rows.iter().map(|row| person(&layout, *row)).collect(), layout.report()))
}

fn is_extension(cell: &str) -> bool {
    (2..=6).contains(&cell.len()) && cell.bytes().all(|byte| byte.is_ascii_digit())
}

/// `201@device` is a mailbox.
fn is_address(cell: &str) -> bool {
    cell.rsplit_once('@').is_some_and(|(_, domain)| domain.contains('.'))
}

/// `Employee` may head staff numbers, and `Mail` mailboxes.
fn fits(field: Field, cell: &str) -> bool {
    let count = |test: fn(&char) -> bool| cell.chars().filter(test).count();
    match field {
        Field::Name | Field::FirstName | Field::LastName => {
            count(|c| c.is_alphabetic()) > count(char::is_ascii_digit) || cell.contains(' ')
        }
        Field::Email => is_address(cell),
        _ => true,
    }
}

/// E-mail addresses show their column under any header. The other columns are inferred only if there is no header.
fn infer_columns(layout: &mut Layout<'_, Field>) {
    let has_mostly = |layout: &Layout<'_, Field>, column: usize, test: fn(&str) -> bool| {
        2 * layout.values(column).filter(|cell| test(cell)).count() > layout.values(column).count()
    };
    layout.infer(Field::Email, |all, at| {
        has_mostly(all, at, is_address) && !all.header_has(at, OTHER_ADDRESSES)
    });
    if layout.header.is_none() {
        layout.infer(Field::Extension, |all, at| has_mostly(all, at, is_extension));
        layout.infer(Field::Name, |all, at| {
            has_mostly(all, at, |cell| !cell.contains(|c: char| c.is_ascii_digit()))
        });
    }
}

fn doubt<'a>(layout: &Layout<'a, Field>, column: usize) -> Option<Doubt<'a>> {
    let address = layout.first_with(column, is_address).filter(|_| !layout.has(Field::Email));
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
mod tests {
    use super::*;

    fn rows(text: &str) -> Result<String, String> {
        let found = read(text.as_bytes(), &Mapping::default(), Limits::OPERATOR);
        let row = |one: &Person| format!("{}/{}/{}", one.extension, one.name, one.email);
        Ok(found.map_err(|error| error.to_string())?.0.iter().map(row).collect::<Vec<_>>().join(" "))
    }

    #[test]
    fn a_list_is_read_as_people_save_it() {
        for text in [
            "extension,name,e-mail\n201,Jörg Müller,j@a.example\n",
            "\u{feff}Staff list\r\n\r\nE-Mail Address;Full Name;Ext.\r\nj@a.example;Jörg  Müller;x201\r\n",
            "Durchwahl\tName\tVorname\tE-Mail\n201,00\tMüller\tJörg\tmailto:j@a.example\n",
            "Poste;Prénom;Nom;Courriel\n'201;Jörg;Müller;Jörg <j@a.example>\n",
            "Extensión,Nombre,Apellidos,Contacto\n201.0,Jörg,Müller,j@a.example\n",
            "First name,Last name,Display name,Extension,Email\nGeorg,Müller,Jörg Müller,201,j@a.example\n",
            "Jörg Müller,201,j@a.example\n",
        ] {
            assert_eq!(rows(text).as_deref(), Ok("201/Jörg Müller/j@a.example"), "{text}");
        }
    }

    #[test]
    fn a_header_is_believed_only_if_its_cells_fit() {
        for (text, expected) in [
            ("extension,name,mailbox,voicemail_email\n201,Ann Lee,201@default,\n", "201/Ann Lee/"),
            ("Ext,Name,Mail\n201,Ann Lee,201@default\n", "201/Ann Lee/"),
            ("Employee #,First name,Last name,Ext\nE1042,Ann,Lee,201\n", "201/Ann Lee/"),
            (
                "Name [Required],Email [Required],Recovery Email,Ext\nAnn Lee,a@a.example,a@b.example,201\n",
                "201/Ann Lee/a@a.example",
            ),
        ] {
            assert_eq!(rows(text).as_deref(), Ok(expected), "{text}");
        }
    }

    #[test]
    fn an_unread_column_that_could_change_who_is_imported_is_asked_about() {
        for (text, question) in [
            ("Ext,Name,Manager\n201,Ann,boss@a.example\n", "who gets a login"),
            ("Number,Name,Desk\n1042,Ann,201\n", "--map extension=\"Desk\""),
            ("Ext,Name,Status\n201,Ann,Active\n202,Bob,Left\n", "--map skip=\"Status:Left\""),
            ("Ext,Name,Status\n201,Ann,Active\n202,Bob,Alumni\n", "--map skip=\"Status:Alumni\""),
            ("Ext,Name,Leaving date\n201,Ann,\n202,Bob,2025-01-31\n", "who is imported (line 3"),
            ("Ext,Name,Enabled\n201,Ann,TRUE\n202,Bob,FALSE\n", "--map skip=\"Enabled:FALSE\""),
            ("Ext,Name\n201,#REF!\n202,Bob\n", "a spreadsheet's error"),
        ] {
            assert!(rows(text).is_err_and(|why| why.contains(question)), "{text}: {:?}", rows(text));
        }
        let (file, map) =
            (b"Ext,Name,Status\n201,Ann,Active\n202,Bob,Left\n", Mapping::parse("skip=Status:Left"));
        assert_eq!(read(file, &map.unwrap(), Limits::OPERATOR).unwrap().0.len(), 1);
    }

    #[test]
    fn a_missing_column_is_named() {
        let error = rows("Name,E-mail,Room\nAnn,a@a.example,12\n").unwrap_err();
        assert!(error.starts_with("cannot find the extension column"), "{error}");
    }

    #[test]
    fn a_model_names_its_vendor() {
        for (vendor, model, expected) in [
            ("", "Yealink T54W", "yealink t54w"),
            ("", "SIP-T54W", "yealink sip-t54w"),
            ("", "Polycom VVX 450", "poly vvx-450"),
            ("Snom Technology", "D785", "snom d785"),
            ("", "8851", " 8851"),
        ] {
            let (vendor, model) = vendor_and_model(vendor, model);
            assert_eq!(format!("{vendor} {model}"), expected);
        }
    }
}
