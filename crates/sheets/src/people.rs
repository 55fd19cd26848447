//! Lists of people with their extensions, as offices keep them.

use tandem_state::names::fold;

use crate::errors::ImportError;
use crate::layout::{Layout, Role, Schema};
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
             adressemail correo correoelectronico",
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
    ],
    keys: &[Field::Extension, Field::Email],
    options: &[],
    normalize: |header| {
        fold(header).replace("(optional)", "").replace(|c: char| !c.is_ascii_alphanumeric(), "")
    },
    is_data: |cell| cell.contains('@') || is_extension(cell),
};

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
}

/// Reads a list of people. The caller validates the values.
pub fn read(bytes: &[u8], mapping: &Mapping, limits: Limits) -> Result<(Vec<Person>, Report), ImportError> {
    let table = SCHEMA.read(bytes, mapping, limits)?;
    let mut layout = Layout::of(&table, &SCHEMA, mapping)?;
    infer_columns(&mut layout);
    let has_name =
        [Field::Name, Field::FirstName, Field::LastName].into_iter().any(|field| layout.has(field));
    let required = [
        ("extension", layout.has(Field::Extension)),
        ("name", has_name),
        ("email", layout.has(Field::Email)),
    ];
    if let Some((name, _)) = required.into_iter().find(|(_, is_found)| !is_found) {
        return Err(layout.missing(name).into());
    }
    if layout.rows.is_empty() {
        return Err("the file has no rows".to_owned().into());
    }
    Ok((layout.rows.iter().map(|row| person(&layout, *row)).collect(), layout.report()))
}

fn is_extension(cell: &str) -> bool {
    (2..=6).contains(&cell.len()) && cell.bytes().all(|byte| byte.is_ascii_digit())
}

/// E-mail addresses show their column under any header. The other columns are inferred only if there is no header.
fn infer_columns(layout: &mut Layout<'_, Field>) {
    infer(layout, Field::Email, |cell| cell.contains('@'));
    if layout.header.is_none() {
        infer(layout, Field::Extension, is_extension);
        infer(layout, Field::Name, |cell| !cell.contains(|c: char| c.is_ascii_digit()));
    }
}

/// Gives a field to the only unknown column of which most cells fit.
fn infer(layout: &mut Layout<'_, Field>, field: Field, fits: fn(&str) -> bool) {
    let is_candidate = |column: &usize| {
        2 * layout.values(*column).filter(|cell| fits(cell)).count() > layout.values(*column).count()
    };
    let candidates: Vec<usize> = layout.unknown().filter(is_candidate).collect();
    if let ([only], false) = (candidates.as_slice(), layout.has(field)) {
        layout.assign(*only, Role::Read(field));
    }
}

fn person<'a>(layout: &Layout<'a, Field>, row: Row<'a>) -> Person {
    // Spreadsheets mark a number as text with an apostrophe, and people mark an empty cell with a dash.
    let cell = |field| match layout.cell(row, field).trim_start_matches('\'') {
        "-" | "–" | "—" | "n/a" | "N/A" => "",
        text => text,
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
        "gxp" | "grp" | "gxv" => "grandstream",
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
