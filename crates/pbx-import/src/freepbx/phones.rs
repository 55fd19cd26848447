//! Reads the desk phones of the commercial Endpoint Manager and of the open-source one.

use std::collections::BTreeMap;

use super::database::Database;
use crate::asterisk::conf::fields;
use crate::model::Device;
use crate::table::Row;

pub(super) fn read(database: &Database<'_>) -> Vec<Device> {
    let open_source = database.rows("endpointman_mac_list").iter().map(|row| open_source(database, row));
    commercial(database).into_iter().chain(open_source).collect()
}

/// There is a row for each line of a phone. `101-2` is the second phone of the extension 101.
fn commercial(database: &Database<'_>) -> Vec<Device> {
    let mut rows: Vec<&Row> = database.rows("endpoint_extensions").iter().collect();
    rows.sort_by_key(|row| (row.get("account").len(), row.get("account")));
    let mut phones: BTreeMap<&str, Device> = BTreeMap::new();
    for row in rows {
        let new = || device(database, row, row.get("brand"), row.get("model"));
        let phone = phones.entry(row.get("mac")).or_insert_with(new);
        if phone.item != row.item {
            database.report.part_of(row.item, phone.item);
        }
        let [number] = fields(row.get("ext"), '-');
        phone.lines.push(number.to_owned());
    }
    phones.into_values().collect()
}

fn open_source(database: &Database<'_>, row: &Row) -> Device {
    let [brand, model] = fields(database.setting(&format!("model/{}", row.get("model"))), '/');
    let mut lines = database.parts("endpointman_line_list", row.get("id"), row.item);
    lines.sort_by_key(|line| line.number::<u32>("line"));
    let lines = lines.iter().map(|line| line.text("ext")).collect();
    Device { lines, ..device(database, row, database.setting(&format!("brand/{brand}")), model) }
}

fn device(database: &Database<'_>, row: &Row, vendor: &str, model: &str) -> Device {
    database.report.describe(row.item, "desk phone", row.get("mac"));
    database.report.approximate(row.item, "The keys and settings of its template are not taken.");
    let (vendor, model) = (vendor.to_owned(), model.trim_start_matches("SIP-").to_owned());
    Device { item: row.item, mac: row.text("mac"), vendor, model, ..Device::default() }
}
