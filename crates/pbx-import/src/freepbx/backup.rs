//! Reads the files `modulejson/MODULE.json` of a backup of FreePBX 15 or later. Each module has a layout of its own.

use serde_json::{Map, Value};

use super::database::Database;
use crate::error::{Error, Result};
use crate::tree::Tree;

/// Where a module keeps the rows of a table, below `configs`.
const TABLES: [(&str, &str, &str); 18] = [
    ("core", "/Users/users", "users"),
    ("core", "/Devices/devices", "devices"),
    ("core", "/Did", "incoming"),
    ("core", "/Trunks/trunks", "trunks"),
    ("core", "/Trunks/dialpatterns", "trunk_dialpatterns"),
    ("core", "/Ampusers", "ampusers"),
    ("announcement", "", "announcement"),
    ("blacklist", "/data", "blacklist"),
    ("callrecording", "/rules", "callrecording"),
    ("conferences", "/data", "meetme"),
    ("ivr", "/ivrs", "ivr_details"),
    ("ivr", "/entries", "ivr_entries"),
    ("miscapps", "/data", "miscapps"),
    ("miscdests", "", "miscdests"),
    ("music", "/data", "music"),
    ("recordings", "/data", "recordings"),
    ("ringgroups", "/groups", "ringgroups"),
    ("soundlang", "/settings", "soundlang_settings"),
];

/// Returns whether the source is such a backup.
pub(super) fn read(tree: &Tree, database: &mut Database<'_>) -> Result<bool> {
    let mut is_backup = false;
    for path in tree.ending(".json") {
        let Some((root, name)) = path.rsplit_once("modulejson/") else { continue };
        let name = name.trim_end_matches(".json").to_ascii_lowercase();
        let configs = json(tree, &path)?.get_mut("configs").map(Value::take);
        let configs = configs.ok_or_else(|| Error::at(&path, 1, "has no `configs`"))?;
        Module { name: &name, path: &path, configs, database: &mut *database }.read();
        let metadata = format!("{root}metadata.json");
        if !std::mem::replace(&mut is_backup, true) && tree.has(&metadata) {
            let modules = json(tree, &metadata)?.get_mut("modules").map(Value::take).unwrap_or_default();
            let core = elements(&modules).into_iter().find(|(_, one)| field(one, "module") == "core");
            database.set("version", &core.map(|(_, one)| field(one, "version")).unwrap_or_default());
        }
    }
    Ok(is_backup)
}

fn json(tree: &Tree, path: &str) -> Result<Value> {
    let damaged = |error: serde_json::Error| Error::at(path, error.line().max(1), "is not valid JSON");
    serde_json::from_str(&tree.text(path)?).map_err(damaged)
}

struct Module<'a, 'b> {
    name: &'a str,
    path: &'a str,
    /// The reader removes each part that it reads, and the report lists the rest.
    configs: Value,
    database: &'a mut Database<'b>,
}

impl Module<'_, '_> {
    fn read(mut self) {
        let name = self.name;
        for (_, pointer, table) in TABLES.iter().filter(|(module, ..)| *module == name) {
            let rows = self.take(pointer);
            self.add(table, &rows);
        }
        for pointer in ["/tables", "/Devices/techTables", "/Trunks/techTables"] {
            elements(&self.take(pointer)).into_iter().for_each(|(table, rows)| self.add(&table, rows));
        }
        for (feature, code) in elements(&self.take("/features")) {
            self.add_with(
                "featurecodes",
                code,
                &[("modulename", &name.to_owned()), ("featurename", &feature)],
            );
        }
        for (keyword, value) in elements(&self.take("/settings")) {
            self.add_with(
                "freepbx_settings",
                &Value::Null,
                &[("keyword", &keyword), ("value", &text(value))],
            );
        }
        let astdb = self.take("/astdb");
        self.put("", &astdb);
        self.read_own_layout();
        for (key, value) in elements(&self.configs).into_iter().filter(|(_, value)| has_content(value)) {
            let name = format!("{name}/{key}");
            elements(value).iter().for_each(|_| self.database.count("module data", &name, self.path));
        }
    }

    fn read_own_layout(&mut self) {
        match self.name {
            "core" => {
                self.outbound_routes();
                for (number, user) in elements(&self.take("/Users/astdbConfigs")) {
                    let waiting = field(user, "callwaiting").to_ascii_uppercase();
                    self.database.put(&format!("CW/{number}"), &waiting, self.path);
                    for key in super::extensions::RECORDING {
                        let value = field(user, &key.replace('/', "_"));
                        self.database.put(&format!("AMPUSER/{number}/{key}"), &value, self.path);
                    }
                }
            }
            "callforward" => {
                for (number, user) in elements(&self.take("/data")) {
                    for (family, to) in elements(user.get("numbers").unwrap_or(&Value::Null)) {
                        self.database.put(&format!("{family}/{number}"), &text(to), self.path);
                    }
                }
            }
            "callwaiting" => {
                for (number, user) in elements(&self.take("/data")) {
                    self.database.put(&format!("CW/{number}"), &field(user, "callwaiting_enable"), self.path);
                }
            }
            "findmefollow" => {
                for (_, user) in elements(&self.take("/fmstatus")) {
                    // `ddial` is true while follow-me is off.
                    let state = if field(user, "ddial") == "1" { "EXTENSION" } else { "DIRECT" };
                    self.database.put(
                        &format!("AMPUSER/{}/followme/ddial", field(user, "grpnum")),
                        state,
                        self.path,
                    );
                }
            }
            "paging" => {
                for (_, group) in elements(&self.take("/data")) {
                    self.add_with("paging_config", group, &[]);
                    for (_, device) in elements(group.get("plist").unwrap_or(&Value::Null)) {
                        let member = [("page_number", &field(group, "page_group")), ("ext", &text(device))];
                        self.add_with("paging_groups", &Value::Null, &member);
                    }
                }
            }
            // The backup also has `voicemail.conf`, of which these are copies.
            "voicemail" => drop((self.take("/voicemailConf"), self.take("/mailboxData"))),
            _ => {}
        }
    }

    fn outbound_routes(&mut self) {
        for (_, route) in elements(&self.take("/Routing")) {
            self.add_with("outbound_routes", route, &[]);
            self.add("outbound_route_patterns", route.get("patterns").unwrap_or(&Value::Null));
            for (seq, trunk) in elements(route.get("trunks").unwrap_or(&Value::Null)) {
                let link =
                    [("route_id", &field(route, "route_id")), ("trunk_id", &text(trunk)), ("seq", &seq)];
                self.add_with("outbound_route_trunks", &Value::Null, &link);
            }
        }
    }

    fn take(&mut self, pointer: &str) -> Value {
        self.configs.pointer_mut(pointer).map(Value::take).unwrap_or_default()
    }

    /// Adds the rows in a value: the objects that have a plain field, however they are grouped.
    fn add(&mut self, table: &str, rows: &Value) {
        let is_plain = |value: &Value| !value.is_array() && !value.is_object();
        match rows.as_object() {
            Some(fields) if fields.values().any(is_plain) => self.add_with(table, rows, &[]),
            _ => elements(rows).into_iter().for_each(|(_, inner)| self.add(table, inner)),
        }
    }

    fn add_with(&mut self, table: &str, row: &Value, more: &[(&str, &String)]) {
        let own = row
            .as_object()
            .into_iter()
            .flat_map(Map::iter)
            .map(|(name, value)| (name.to_ascii_lowercase(), text(value)));
        let more = more.iter().map(|(name, value)| ((*name).to_owned(), (*value).clone()));
        let (names, values): (Vec<String>, Vec<String>) = own.chain(more).unzip();
        self.database.add(table, self.path, &names, &values);
    }

    /// Adds the keys of AstDB, which come as `{"/DND/101": "YES"}` or as `[{"DAYNIGHT": {"C0": "DAY"}}]`.
    fn put(&mut self, key: &str, value: &Value) {
        match value {
            Value::Null => {}
            Value::Array(all) => all.iter().for_each(|inner| self.put(key, inner)),
            Value::Object(all) => {
                all.iter().for_each(|(name, inner)| self.put(&format!("{key}/{name}"), inner))
            }
            _ => self.database.put(key, &text(value), self.path),
        }
    }
}

/// The elements of an object or an array with their keys. PHP writes either for the same data.
fn elements(value: &Value) -> Vec<(String, &Value)> {
    match value {
        Value::Array(all) => all.iter().enumerate().map(|(at, one)| (at.to_string(), one)).collect(),
        Value::Object(all) => all.iter().map(|(key, one)| (key.clone(), one)).collect(),
        _ => Vec::new(),
    }
}

/// A value as PHP would print it.
fn text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Number(number) => number.to_string(),
        Value::Bool(true) => "1".to_owned(),
        _ => String::new(),
    }
}

fn field(object: &Value, name: &str) -> String {
    object.get(name).map(text).unwrap_or_default()
}

fn has_content(value: &Value) -> bool {
    !text(value).is_empty() || elements(value).iter().any(|(_, inner)| has_content(inner))
}
