//! Writes desk phones and key profiles.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use tandem_state::config::Feature;

use super::draft::List;
use super::numbers::Place;
use super::{Writer, line, set_text, slug};
use crate::model::{Action, Key};
use crate::report::Item;

/// The vendors that Tandem has a template for.
const VENDORS: [&str; 6] = ["yealink", "grandstream", "snom", "poly", "cisco", "fanvil"];

impl Writer<'_> {
    pub(super) fn write_devices(&mut self) {
        let pbx = self.pbx;
        let night_modes = pbx.routes.iter().filter_map(|route| {
            match (&route.action, self.routes.get(route.id.as_str())?) {
                (Action::NightMode(mode), Place::Own(_, name)) => Some((mode.code.as_str(), name.clone())),
                _ => None,
            }
        });
        let (night_modes, mut profiles) = (night_modes.collect(), BTreeMap::new());
        for profile in &pbx.key_profiles {
            let name = self.names.new_name(List::KeyProfiles, &profile.id, &profile.id);
            let keys = self.keys(profile.item, &profile.keys, &night_modes);
            let fields = json!({"display_name": self.label(profile.item, &profile.name, 128), "keys": keys});
            if self.create(profile.item, List::KeyProfiles, json!({"name": name}), fields) {
                profiles.insert(&profile.id, name);
            }
        }
        for device in &pbx.devices {
            let (item, vendor) = (device.item, slug(&device.vendor).replace("polycom", "poly"));
            let mut lines: Vec<String> = Vec::new();
            for number in device.lines.iter().filter_map(|number| self.extension(item, "line", number)) {
                lines.extend((!lines.contains(&number)).then_some(number));
            }
            if !VENDORS.contains(&vendor.as_str()) {
                self.note(
                    item,
                    "Tandem has no template for its vendor. The phone keeps its present configuration.",
                );
            }
            if !device.key_profile.is_empty() && !profiles.contains_key(&device.key_profile) {
                self.note(item, "Its key profile is not taken.");
            }
            let known = |name: String| if name.is_empty() { "unknown".to_owned() } else { name };
            let mac = device.mac.replace([':', '-', '.'], "").to_ascii_lowercase();
            let required = json!({"mac": mac, "vendor": known(vendor), "model": known(slug(&device.model))});
            let optional = json!({
                "extension": lines.first(),
                "lines": lines.get(1..).unwrap_or_default(),
                "key_profile": profiles.get(&device.key_profile).map_or("", |name| name),
                "function_keys": self.keys(item, &device.keys, &night_modes),
            });
            self.create(item, List::Devices, required, optional);
        }
    }

    fn keys(&self, item: Item, keys: &[Key], night_modes: &BTreeMap<&str, String>) -> Vec<Value> {
        let key = |key: &Key| {
            let value = key.value.as_str();
            let feature = |name| ("feature", name);
            let (kind, value) = match (self.numbers.get(value), night_modes.get(value), self.feature(value)) {
                _ if value.is_empty() => return json!({"type": "blank"}),
                (Some(Place::Own("extension", number)), ..) if key.blf => ("blf", number.as_str()),
                (_, Some(name), _) => ("night_mode", name.as_str()),
                (.., Some((Feature::Park, slot))) => ("parking", slot),
                (.., Some((Feature::Voicemail, ""))) => feature("voicemail"),
                (.., Some((Feature::Dnd, ""))) => feature("dnd"),
                (.., Some((Feature::ForwardAlways, ""))) => feature("forward_always"),
                (.., Some((Feature::QueuePause, ""))) => feature("queue_pause"),
                (.., Some((Feature::QueueToggle, ""))) => feature("queue_toggle"),
                (.., feature) if feature.is_some() || self.dialled(value).is_some() => {
                    if key.blf {
                        self.note(
                            item,
                            format!("The key for `{}` dials it, but has no BLF.", line(value, 40)),
                        );
                    }
                    ("speed_dial", value)
                }
                _ => {
                    self.note(
                        item,
                        format!("The key for `{}` leads nowhere, and is blank.", line(value, 40)),
                    );
                    return json!({"type": "blank"});
                }
            };
            let mut fields = json!({"type": kind, "value": value});
            set_text(&mut fields, "label", &self.label(item, &key.label, 64));
            fields
        };
        keys.iter().map(key).collect()
    }
}
