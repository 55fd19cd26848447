//! Lists of desk phones, as dealers send them.

use std::collections::BTreeSet;

use tandem_state::{Message, message};

use crate::errors::{ImportError, RowErrors};
use crate::judge::Clue;
use crate::layout::{Layout, Role, Schema};
use crate::mapping::Mapping;
use crate::people::EXTENSION;
use crate::report::Report;
use crate::table::Limits;
use crate::{Answer, advise};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Field {
    Mac,
    Vendor,
    Model,
    Extension,
}

/// The names by which a column of vendors is recognised in a list without a header.
pub(crate) const VENDORS: [&str; 10] =
    ["yealink", "poly", "cisco", "grandstream", "snom", "fanvil", "mitel", "avaya", "gigaset", "htek"];

const SCHEMA: Schema<Field> = Schema {
    fields: &[
        (
            Field::Mac,
            "mac",
            "mac macaddress macaddr macadresse | macid macs macaddresses adressemac macnumber devicemac phonemac \
             lanmac ethernetmac ethernetaddress hardwareaddress",
        ),
        (Field::Vendor, "vendor", "vendor manufacturer maker brand make | hersteller fabricant vendorname"),
        (
            Field::Model,
            "model",
            "model | modelname modelnumber modelno phonemodel devicemodel modell | type device product",
        ),
        (
            Field::Extension,
            "extension",
            "extension ext | extensionnumber extensionno extno extnumber extn nebenstelle durchwahl | number user | \
             line1 line1extension line1ext line1number",
        ),
    ],
    keys: &[Field::Mac],
    options: &[],
    normalize: |header| {
        let plain =
            header.chars().filter(char::is_ascii_alphanumeric).collect::<String>().to_ascii_lowercase();
        // The digit matters only in `Line 1`.
        if plain.starts_with("line") { plain } else { plain.replace(|c: char| c.is_ascii_digit(), "") }
    },
    is_data: |cell| hex_digits(cell).is_some_and(|digits| (10..=14).contains(&digits.len())),
    fits: |_, _| true,
    first_wins: &[],
};

const MAC: Clue = Clue {
    fits: |cell| mac(cell).is_some(),
    hints: "mac macaddr",
    against: &["serial sn imei wifi wlan bluetooth"],
};

/// One row of a list. Values that the row omits are empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Phone {
    pub line: usize,
    /// 12 lower-case hexadecimal digits.
    pub mac: String,
    pub vendor: String,
    pub model: String,
    pub extension: String,
}

/// The rows of a list. The caller adds its own findings to `errors`, and then checks them.
#[derive(Debug)]
pub struct PhoneList {
    pub phones: Vec<Phone>,
    pub errors: RowErrors,
    pub report: Report,
}

/// Reads a list of phones.
pub fn read(bytes: &[u8], mapping: &Mapping, limits: Limits) -> Result<PhoneList, ImportError> {
    let table = SCHEMA.read(bytes, mapping, limits)?;
    SCHEMA.ask_once((&table, mapping), settle, read_rows)
}

fn read_rows(layout: Layout<'_, Field>) -> Result<PhoneList, ImportError> {
    if layout.rows.is_empty() {
        return Err(message!(no_rows, "the file has no rows").into());
    }
    let mut errors = RowErrors::default();
    let phones = phones(&layout, &mut errors);
    Ok(PhoneList { phones, errors, report: layout.report() })
}

fn settle(layout: &mut Layout<'_, Field>) -> Result<(), ImportError> {
    layout.recognize_headers();
    // A serial number can have twelve digits too.
    let is_bare = layout.header.is_none();
    let macs = layout.candidates(&MAC).named_or(|column| is_bare || !column.holds(crate::cells::is_digits));
    layout.take_or_ask(Field::Mac, &macs);
    layout.take_named(Field::Extension, &EXTENSION);
    if is_bare {
        // The errors of invalid addresses say more than that their column is missing.
        layout.take_first(Field::Mac, |_, column| column.has_any(MAC.fits));
        infer_columns(layout);
    }
    layout.check_lengths();
    layout.require(&[&[Field::Mac]])?;
    Ok(check_unread_extension(layout)?)
}

/// Without a header, a column of vendors is followed by the model and then the extension.
fn infer_columns(layout: &mut Layout<'_, Field>) {
    let is_vendor = |cell: &str| VENDORS.contains(&vendor(cell, &VENDORS).as_str());
    let Some(vendors) = layout.unknown().find(|column| layout.values(*column).any(is_vendor)) else { return };
    let has_digit = |cell: &str| cell.contains(|c: char| c.is_ascii_digit());
    // A cell such as `Yealink T54W` is not only a vendor, and a number after the vendor may be the extension.
    let has_models = layout.values(vendors + 1).any(has_digit) && !holds_extensions(layout, vendors + 1);
    if layout.values(vendors).any(has_digit) {
        return;
    }
    let has_extensions = has_models && holds_extensions(layout, vendors + 2);
    let found = [(Field::Vendor, true), (Field::Model, has_models), (Field::Extension, has_extensions)];
    for (column, (field, is_found)) in (vendors..).zip(found) {
        if is_found && !layout.has(field) && layout.unknown().any(|other| other == column) {
            layout.assign(column, Role::Read(field));
        }
    }
}

fn holds_extensions(layout: &Layout<'_, Field>, column: usize) -> bool {
    layout.has_only(column, crate::cells::is_extension)
}

/// Refuses a list whose phones would lose their extensions to an unknown header.
fn check_unread_extension(layout: &Layout<'_, Field>) -> Result<(), Message> {
    let is_extension = |column: &usize| {
        let is_number = |cell: &str| cell.bytes().all(|byte| byte.is_ascii_digit());
        let is_named = layout.header_of(*column).to_lowercase().contains("ext");
        (is_named && layout.values(*column).any(is_number))
            || (layout.header.is_none() && holds_extensions(layout, *column))
    };
    match layout.unknown().find(is_extension).map(|column| layout.label(column)) {
        Some(label) if !layout.has(Field::Extension) => Err(advise!(
            message!(unclear_column(label), "the column {label:?} may hold extensions"),
            "; choose {} or {}",
            Answer::text("extension", &label),
            Answer::text("ignore", &label)
        )),
        _ => Ok(()),
    }
}

fn phones(layout: &Layout<'_, Field>, errors: &mut RowErrors) -> Vec<Phone> {
    let (mut phones, mut seen, column) = (Vec::new(), BTreeSet::new(), layout.label_of(Field::Mac));
    for row in &layout.rows {
        let (line, written) = (row.line(), layout.cell(*row, Field::Mac));
        let [vendor, model, extension] =
            [Field::Vendor, Field::Model, Field::Extension].map(|field| layout.cell(*row, field).to_owned());
        match mac(written) {
            Some(mac) if seen.insert(mac.clone()) => {
                phones.push(Phone { line, mac, vendor, model, extension })
            }
            Some(mac) => errors.add(line, &column, &mac, message!(repeated_row, "is listed twice")),
            None if written.is_empty() => errors.add(line, "", "", "the MAC address is missing"),
            None => {
                errors.add(line, &column, written, "is not 12 hexadecimal digits, such as 00:15:65:aa:bb:cc")
            }
        }
    }
    phones
}

fn hex_digits(written: &str) -> Option<String> {
    let digits: String = written.chars().filter(|c| !c.is_whitespace() && !":-.'".contains(*c)).collect();
    digits.bytes().all(|byte| byte.is_ascii_hexdigit()).then(|| digits.to_ascii_lowercase())
}

/// A MAC address as devices store it.
pub fn mac(written: &str) -> Option<String> {
    hex_digits(written).filter(|digits| digits.len() == 12)
}

/// A vendor's or model's name as devices store it.
pub fn slug(written: &str) -> String {
    // Cisco appends `=` to the part number of a phone that is sold on its own.
    written.trim_end_matches('=').to_lowercase().replace([' ', '_'], "-")
}

/// The one of `supported` that a company name such as `Yealink Network Technology` stands for, or else its [`slug`].
pub fn vendor(written: &str, supported: &[&str]) -> String {
    let slug = slug(written);
    let words =
        slug.split(|c: char| !c.is_alphanumeric()).map(|word| if word == "polycom" { "poly" } else { word });
    let known = [slug.as_str()].into_iter().chain(words).find(|word| supported.contains(word));
    known.unwrap_or(&slug).to_owned()
}
