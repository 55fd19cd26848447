//! Reads devices with their lines and keys, and device profiles.

use super::Domain;
use super::database::whole;
use crate::model::{Device, Key, KeyProfile};
use crate::table::Row;

/// The vendors' names and numbers for the types of keys that dial a number, with and without BLF.
const MONITORS: [&str; 10] = ["16", "10", "bc", "bb", "ba", "bf", "c", "automata", "normal", "orbit"];
const DIALS: [&str; 5] = ["13", "12", "f", "dest", "mwi"];
const LINES: [&str; 3] = ["line", "15", "sharedline"];
/// The most blank keys that keep the position of the next one.
const GAP_MAX: u32 = 40;

impl Domain<'_> {
    pub(super) fn read_devices(&mut self) {
        let devices = self.enabled("devices", "device_enabled");
        let uuid = "device_profile_uuid";
        let is_used = |profile: &&Row| devices.iter().any(|device| device.get(uuid) == profile.get(uuid));
        let shared = self.database.rows("device_profiles", "").iter().filter(is_used);
        let id = |uuid: &str| format!("keys-{}", uuid.split('-').next().unwrap_or_default());
        for row in self.rows("device_profiles").iter().chain(shared) {
            let keys = self.keys("device_profile_keys", row, uuid, "profile_key");
            if self.is_enabled(row, "device_profile_enabled") {
                let (id, name) = (id(row.get(uuid)), row.text("device_profile_name"));
                self.pbx.key_profiles.push(KeyProfile { item: row.item, id, name, keys });
            }
        }
        for row in devices {
            row.report_unused(self.report, &["device_uuid_alternate", "device_password"]);
            let (vendor, model) = row.get("device_template").split_once('/').unwrap_or_default();
            let or = |own: &str, column: &str| if own.is_empty() { row.text(column) } else { own.to_owned() };
            let mut lines = self.parts("device_lines", row, "device_uuid", &["line_number"]);
            lines.retain(|line| {
                let is_own = self.numbers.contains_key(line.get("user_id"))
                    || self.numbers.values().any(|number| *number == line.get("user_id"));
                if !is_own {
                    self.report.reject(line.item, "Its user is not an extension of the domain.");
                }
                line.report_unused(self.report, &["shared_line"]);
                is_own
            });
            let device = Device {
                item: row.item,
                mac: row.first(&["device_address", "device_mac_address"]).to_owned(),
                vendor: or(vendor, "device_vendor"),
                model: or(model, "device_model"),
                lines: lines.iter().map(|line| self.number(line.get("user_id"))).collect(),
                keys: self.keys("device_keys", row, "device_uuid", "device_key"),
                key_profile: if row.get(uuid).is_empty() { String::new() } else { id(row.get(uuid)) },
            };
            if !device.keys.is_empty() && !device.key_profile.is_empty() {
                self.report
                    .approximate(row.item, "Its own keys follow those of its profile, and replace none.");
            }
            self.pbx.devices.push(device);
        }
    }

    fn keys(&self, table: &str, owner: &Row, uuid: &str, stem: &str) -> Vec<Key> {
        let [id, category, kind, value, label] =
            ["id", "category", "type", "value", "label"].map(|name| format!("{stem}_{name}"));
        let mut rows = self.parts(table, owner, uuid, &[&id]);
        rows.sort_by_key(|row| (row.get(&category).starts_with("expansion"), row.get(&category)));
        let (mut keys, mut last) = (Vec::new(), None);
        for row in rows {
            let (place, written) =
                ((row.get(&category), whole(row, &id).unwrap_or_default()), row.get(&value).trim());
            let kind = row.get(&kind).to_ascii_lowercase();
            let blf = MONITORS.contains(&kind.as_str())
                || ["blf", "park", "monitor"].iter().any(|word| kind.contains(word))
                || written.contains("fnc=blf");
            let dials =
                blf || DIALS.contains(&kind.as_str()) || kind.contains("speed") || written.contains("fnc=sd");
            if LINES.contains(&kind.as_str()) && !dials {
                // Tandem gives each line a key.
                last = Some(place);
                continue;
            } else if !dials || place.0 == "programmable" {
                self.report.reject(row.item, "Tandem has no key of this type, or at this place.");
                continue;
            } else if place.0.starts_with("expansion") {
                self.report.approximate(
                    row.item,
                    "It follows the phone's own keys. Give the phone its `expansion_modules`.",
                );
            }
            let before = last.replace(place).filter(|last| last.0 == place.0).map_or(place.1, |last| last.1);
            keys.extend((1..place.1.saturating_sub(before).min(GAP_MAX)).map(|_| Key::default()));
            keys.push(Key { value: self.key_value(written), label: row.text(&label), blf });
        }
        keys
    }

    /// The number that a key dials. FusionPBX marks what some keys monitor, and Cisco's keys hold a script.
    fn key_value(&self, written: &str) -> String {
        let scripted = written
            .split(';')
            .find_map(|part| part.strip_prefix("ext=").or_else(|| part.strip_prefix("sub=")));
        let value = scripted.unwrap_or(written).split('@').next().unwrap_or_default();
        match value.split_once('+') {
            Some(("park" | "flow", code)) => code.to_owned(),
            Some(("dnd", _)) => "*77".to_owned(),
            Some(("forward", _)) => "*72".to_owned(),
            Some(("agent", _)) => "*22".to_owned(),
            Some(("voicemail", mailbox)) => format!("*98{mailbox}"),
            _ => self.number(value),
        }
    }
}
