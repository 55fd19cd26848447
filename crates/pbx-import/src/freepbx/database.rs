//! FreePBX's tables and Asterisk's key-value store AstDB, from whichever format they came.

use std::collections::BTreeMap;

use crate::asterisk::conf::{Section, fields};
use crate::report::{Item, Report};
use crate::table::{Columns, Row};

/// The tables of which each row is an object, with the column by which rows are looked up.
const OBJECTS: [(&str, &str); 41] = [
    ("announcement", ""),
    ("blacklist", ""),
    ("callrecording", ""),
    ("daynight", "ext"),
    ("devices", "user"),
    ("directory_details", ""),
    ("endpoint_extensions", ""),
    ("endpointman_line_list", "mac_id"),
    ("endpointman_mac_list", ""),
    ("featurecodes", "featurename"),
    ("findmefollow", "grpnum"),
    ("incoming", ""),
    ("ivr", ""),
    ("ivr_dests", "ivr_id"),
    ("ivr_details", ""),
    ("ivr_entries", "ivr_id"),
    ("languages", ""),
    ("meetme", ""),
    ("miscapps", ""),
    ("miscdests", ""),
    ("music", ""),
    ("outbound_route_patterns", "route_id"),
    ("outbound_route_sequence", "route_id"),
    ("outbound_route_trunks", "route_id"),
    ("outbound_routes", ""),
    ("paging_config", ""),
    ("paging_groups", "page_number"),
    ("pinset_usage", "foreign_id"),
    ("queueprio", ""),
    ("queues_config", ""),
    ("recordings", "id"),
    ("ringgroups", ""),
    ("setcid", ""),
    ("timeconditions", ""),
    ("timegroups_details", "timegroupid"),
    ("timegroups_groups", "id"),
    ("trunk_dialpatterns", "trunkid"),
    ("trunks", "trunkid"),
    ("users", "extension"),
    ("vmblast", ""),
    ("vmblast_groups", "grpnum"),
];
/// More such tables, with the column that names a row, and why Tandem takes none.
const REFUSED: [(&str, &str, &str); 7] = [
    ("ampusers", "username", "Its password cannot be converted. Invite the person to the console."),
    ("userman_users", "username", "Its password cannot be converted. Invite the person to the console."),
    ("disa", "displayname", "Tandem gives PSTN callers no dial tone."),
    ("callback", "description", "Tandem calls back only from a queue."),
    (
        "pinsets",
        "description",
        "Tandem asks for an extension's own PIN, with `asks_pin`, or for an account code.",
    ),
    ("custom_destinations", "description", "A dialplan is a program, which is not translated."),
    ("custom_extensions", "description", "A dialplan is a program, which is not translated."),
];
/// The tables with the columns `id`, `keyword` and `data`, in which the rows with one `id` are an object's settings.
const OPTIONS: [&str; 4] = ["sip", "pjsip", "iax", "queues_details"];
/// The tables of system settings, with the column of their names.
const SETTINGS: [(&str, &str); 4] = [
    ("soundlang_settings", "keyword"),
    ("admin", "variable"),
    ("globals", "variable"),
    ("freepbx_settings", "keyword"),
];
/// The families of AstDB in which each key is an object, and those that hold other objects' settings.
const KEY_OBJECTS: [&str; 5] = ["CF", "CFB", "CFU", "DND", "blacklist"];
const KEY_SETTINGS: [&str; 5] = ["AMPUSER", "CW", "DAYNIGHT", "QPENALTY", "TC"];

#[derive(Default)]
struct Table {
    rows: Vec<Row>,
    /// The positions of the rows by the value of the table's column in [`OBJECTS`].
    index: BTreeMap<String, Vec<usize>>,
}

pub(super) struct Database<'a> {
    pub(super) report: &'a Report,
    pub(super) system: Item,
    tables: BTreeMap<String, Table>,
    options: BTreeMap<String, Section>,
    settings: BTreeMap<String, String>,
    astdb: BTreeMap<String, (String, Item)>,
    has_astdb: bool,
    /// The tables and families that the report lists as a whole: where each starts, and its size.
    rest: BTreeMap<(&'static str, String), (String, usize)>,
}

impl<'a> Database<'a> {
    pub(super) fn new(report: &'a Report, system: Item) -> Database<'a> {
        Database {
            report,
            system,
            tables: BTreeMap::new(),
            options: BTreeMap::new(),
            settings: BTreeMap::new(),
            astdb: BTreeMap::new(),
            has_astdb: false,
            rest: BTreeMap::new(),
        }
    }

    pub(super) fn add(&mut self, table: &str, place: &str, names: &[String], values: &[String]) {
        let get = |column: &str| {
            names.iter().zip(values).find(|(name, _)| *name == column).map_or("", |(_, one)| one)
        };
        if OBJECTS.iter().any(|(name, _)| *name == table) {
            let columns = Columns::new(names.iter().map(String::as_str));
            self.add_row(table, Row::new(self.report, table, place.to_owned(), &columns, values));
        } else if let Some((_, column, why)) = REFUSED.iter().find(|(name, ..)| *name == table) {
            self.report.reject(self.report.add(table, format!("{} ({place})", get(column))), *why);
        } else if OPTIONS.contains(&table) {
            let new = || Section::new(self.report.add(table, format!("{} ({place})", get("id"))), get("id"));
            let section = self.options.entry(format!("{table}/{}", get("id"))).or_insert_with(new);
            // The order of a queue's members is in `flags`.
            section.push(get("keyword"), get("data"), get("flags"));
        } else {
            if let Some((_, column)) = SETTINGS.iter().find(|(name, _)| *name == table) {
                self.set(get(column), get("value"));
            }
            // The catalogue of phones is no part of the customer's configuration.
            match table {
                "endpointman_brand_list" => self.set(&format!("brand/{}", get("id")), get("directory")),
                "endpointman_model_list" => {
                    self.set(&format!("model/{}", get("id")), &format!("{}/{}", get("brand"), get("model")))
                }
                _ => {}
            }
            self.count("table", table, place);
        }
    }

    pub(super) fn add_row(&mut self, name: &str, row: Row) {
        let table = self.tables.entry(name.to_owned()).or_default();
        if let Some((_, key)) = OBJECTS.iter().find(|(one, key)| *one == name && !key.is_empty()) {
            table.index.entry(row.text(key)).or_default().push(table.rows.len());
        }
        table.rows.push(row);
    }

    pub(super) fn set(&mut self, name: &str, value: &str) {
        self.settings.insert(name.to_owned(), value.to_owned());
    }

    /// Says that the source has all of AstDB, in which a missing key means that a feature is off.
    pub(super) fn expect_astdb(&mut self) {
        self.has_astdb = true;
    }

    /// Adds a key of AstDB, such as `/CF/101`.
    pub(super) fn put(&mut self, key: &str, value: &str, place: &str) {
        let (key, value) = (key.trim().trim_start_matches('/'), value.trim());
        let [family] = fields(key, '/');
        let mut item = Item::default();
        if !KEY_OBJECTS.contains(&family) {
            self.count("AstDB family", family, place);
        } else if value.is_empty() && family != "blacklist" {
            return;
        } else {
            item = self.report.add("AstDB key", format!("{key} ({place})"));
        }
        self.astdb.insert(key.to_owned(), (value.to_owned(), item));
    }

    pub(super) fn count(&mut self, kind: &'static str, name: &str, place: &str) {
        self.rest.entry((kind, name.to_owned())).or_insert_with(|| (place.to_owned(), 0)).1 += 1;
    }

    /// Lists what is no object of its own, such as logs and system settings.
    pub(super) fn report_rest(&self) {
        for ((kind, name), (place, size)) in &self.rest {
            let entries = if *size == 1 { "entry" } else { "entries" };
            let item = self.report.add(kind, format!("{name}, {size} {entries} ({place})"));
            if SETTINGS.iter().any(|(table, _)| table == name) || KEY_SETTINGS.contains(&name.as_str()) {
                self.report.part_of(item, self.system);
                self.report.approximate(item, "Only the settings that Tandem has are taken.");
            }
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.tables.is_empty() && self.settings.is_empty()
    }

    pub(super) fn has_astdb(&self) -> bool {
        self.has_astdb
    }

    /// Whether a missing key of this family of AstDB means that a feature is off.
    pub(super) fn knows(&self, family: &str) -> bool {
        self.has_astdb || self.rest.contains_key(&("AstDB family", family.to_owned()))
    }

    pub(super) fn rows(&self, table: &str) -> &[Row] {
        self.tables.get(table).map(|table| table.rows.as_slice()).unwrap_or_default()
    }

    /// The rows that have this value in the table's column in [`OBJECTS`].
    pub(super) fn rows_of(&self, table: &str, key: &str) -> Vec<&Row> {
        let Some(table) = self.tables.get(table) else { return Vec::new() };
        table.index.get(key).into_iter().flatten().filter_map(|at| table.rows.get(*at)).collect()
    }

    /// Like [`Database::rows_of`]. The rows become parts of `whole`.
    pub(super) fn parts(&self, table: &str, key: &str, whole: Item) -> Vec<&Row> {
        let rows = self.rows_of(table, key);
        rows.iter().for_each(|row| self.report.part_of(row.item, whole));
        rows
    }

    /// The feature code of an object, which becomes a part of it. Modules share names such as `toggle-mode-1`.
    pub(super) fn code(&self, module: &str, name: &str, whole: Item) -> Option<String> {
        let row =
            self.rows_of("featurecodes", name).into_iter().find(|row| row.get("modulename") == module)?;
        self.report.part_of(row.item, whole);
        Some(code_of(row))
    }

    /// The settings of an object, which become a part of it.
    pub(super) fn options(&self, table: &str, id: &str, whole: Item) -> Option<&Section> {
        self.options.get(&format!("{table}/{id}")).inspect(|section| self.report.part_of(section.item, whole))
    }

    pub(super) fn setting(&self, name: &str) -> &str {
        self.settings.get(name).map_or("", String::as_str)
    }

    /// The value of a key of AstDB, which becomes a part of `whole`. Empty if there is none.
    pub(super) fn key(&self, key: &str, whole: Item) -> &str {
        let Some((value, item)) = self.astdb.get(key) else { return "" };
        self.report.part_of(*item, whole);
        value
    }

    /// The keys of AstDB that start with `prefix`, without it, with their values.
    pub(super) fn keys(&self, prefix: &str) -> Vec<(&str, &str, Item)> {
        let from = self.astdb.range(prefix.to_owned()..);
        from.map_while(|(key, (value, item))| Some((key.strip_prefix(prefix)?, value.as_str(), *item)))
            .collect()
    }

    /// The name of the prompt of a system recording. Empty for the ID 0, which stands for none.
    pub(super) fn prompt(&self, recording: &str) -> String {
        match self.rows_of("recordings", recording).first() {
            Some(row) => row.get("filename").split('&').next().unwrap_or_default().to_owned(),
            None if ["", "0", "default"].contains(&recording) => String::new(),
            None => format!("recording-{recording}"),
        }
    }
}

/// The code of a row of `featurecodes`. Empty if it is switched off.
pub(super) fn code_of(row: &Row) -> String {
    if row.is_on("enabled") { row.first(&["customcode", "defaultcode"]) } else { "" }.to_owned()
}

/// A setting of a device or trunk. A database has it in a table of settings, and a bulk CSV file in the object's row.
pub(super) fn option<'a>(options: Option<&'a Section>, row: &'a Row, key: &str) -> &'a str {
    // The bulk CSV file of old versions has a prefix before the settings of the device.
    options.map_or_else(|| row.first(&[key, &format!("devinfo_{key}")]), |options| options.get(key))
}
