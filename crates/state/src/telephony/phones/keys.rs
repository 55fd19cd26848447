//! The typed keys of desk phones, the profiles that phones share, and how keys fill a phone and its expansion modules.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{DISPLAY_NAME_MAX, excerpt};
use crate::config::{Kind, Reference, Resource, ValidationError, check_name};

const KEYS_MAX: usize = 250;
const LABEL_MAX: usize = 64;
/// The most expansion modules that any phone takes.
pub(crate) const MODULES_MAX: u8 = 6;

/// The features whose code is complete without a number, so that a key can dial it.
const FEATURES: [&str; 13] = [
    "voicemail",
    "mailbox_login",
    "group_pickup",
    "call_pull",
    "call_return",
    "directory",
    "dnd",
    "forward_always",
    "call_waiting",
    "reject",
    "queue_pause",
    "queue_toggle",
    "ring_group",
];

/// A programmable key of a desk phone.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PhoneKey {
    /// Type. The key's function. If omitted, it is `blf`.
    #[n(1)]
    #[serde(rename = "type")]
    pub kind: KeyType,
    /// Value. For `blf`, an extension. For `speed_dial`, a number as the user would dial it. For `parking`, a slot of
    /// one or two digits. For `night_mode`, its name. For `feature`: `voicemail`, `mailbox_login`, `group_pickup`,
    /// `call_pull`, `call_return`, `directory`, `dnd`, `forward_always`, `call_waiting`, `reject`, `queue_pause`,
    /// `queue_toggle` or `ring_group`. Example: `"102"`.
    #[n(2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub value: String,
    /// Label. The text beside the key, up to 64 bytes. If empty, the phone shows the name of the extension or night
    /// mode, or else the number. Example: `"Ben"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub label: String,
    /// Expansion module. The module that has the key, from 1. If omitted, the key is on the phone, or on the first
    /// module with room once the phone is full. Example: `1`.
    #[n(4)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub module: Option<u8>,
}

/// The type of a desk phone's key: `blf`, `speed_dial`, `parking`, `night_mode`, `feature`, or `blank` for a gap.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum KeyType {
    /// Monitors an extension, calls it, and picks up its ringing call.
    #[default]
    #[n(1)]
    Blf,
    /// Dials a number.
    #[n(2)]
    SpeedDial,
    /// Parks a call in a slot and retrieves it. It is lit while the slot is occupied.
    #[n(3)]
    Parking,
    /// Toggles a night mode. It is lit while that is on.
    #[n(4)]
    NightMode,
    /// Dials the tenant's code for a feature. For a setting, it is lit while that is on.
    #[n(5)]
    Feature,
    /// Leaves the key unused.
    #[n(6)]
    Blank,
}

/// A list of keys that several desk phones share. They come before a phone's own keys.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct KeyProfile {
    /// Name. Identifies the profile in its tenant. 1 to 63 letters, digits, `.`, `_` and `-`. Example: `"reception"`.
    #[n(1)]
    pub name: String,
    /// Display name. The name that the console shows, up to 128 bytes. Example: `"Reception desk"`.
    #[n(2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub display_name: String,
    /// Keys. Up to 250 keys, in the order of the phone's keys.
    /// Example: `[{"type":"blf","value":"102"},{"type":"parking","value":"1","label":"Park 1"}]`.
    #[n(3)]
    pub keys: Vec<PhoneKey>,
}

impl PhoneKey {
    /// The key that an entry of a device's `keys` stands for.
    pub(crate) fn blf(number: &str) -> PhoneKey {
        PhoneKey { value: number.to_owned(), ..PhoneKey::default() }
    }

    /// The reason why the key is invalid, if it is.
    fn fault(&self) -> Option<&'static str> {
        let has_digits = |text: &str, most: usize| {
            (1..=most).contains(&text.len()) && text.bytes().all(|b| b.is_ascii_digit())
        };
        let is_dialable = |text: &str| {
            (1..=32).contains(&text.len()) && text.bytes().all(|b| b.is_ascii_digit() || b == b'*')
        };
        let value = self.value.as_str();
        let (is_valid, fault) = match self.kind {
            KeyType::Blf => (is_dialable(value), "needs an extension"),
            KeyType::SpeedDial => (
                value.strip_prefix('+').map_or(is_dialable(value), |digits| has_digits(digits, 15)),
                "needs a number of digits and `*`, or in E.164",
            ),
            KeyType::Parking => (has_digits(value, 2), "needs a slot of one or two digits"),
            KeyType::NightMode => (check_name("value", value).is_ok(), "needs the name of a night mode"),
            KeyType::Feature => (FEATURES.contains(&value), "needs a feature such as `voicemail` or `dnd`"),
            KeyType::Blank => {
                (value.is_empty() && self.label.is_empty(), "is blank, and takes no value or label")
            }
        };
        if !is_valid {
            Some(fault)
        } else if !is_text(&self.label, LABEL_MAX) {
            Some("needs a label of up to 64 bytes without control characters")
        } else if self.module.is_some_and(|module| !(1..=MODULES_MAX).contains(&module)) {
            Some("needs a module from 1 to 6")
        } else {
            None
        }
    }
}

fn is_text(text: &str, most: usize) -> bool {
    text.len() <= most && !text.chars().any(char::is_control)
}

pub(crate) fn check_keys(field: &'static str, keys: &[PhoneKey]) -> Result<(), ValidationError> {
    if keys.len() > KEYS_MAX {
        return Err(ValidationError::new(
            field,
            reason!(BadList as at_most(most = KEYS_MAX), "has more than {KEYS_MAX} keys"),
        ));
    }
    for (position, key) in (1..=KEYS_MAX).zip(keys) {
        if let Some(fault) = key.fault() {
            let why = reason!(BadList, "has {:?} on key {position}, which {fault}", excerpt(&key.value));
            return Err(ValidationError::new(field, why));
        }
    }
    Ok(())
}

/// The night modes that the keys toggle.
pub(crate) fn night_modes(keys: &[PhoneKey]) -> Vec<Reference> {
    let toggles = keys.iter().filter(|key| key.kind == KeyType::NightMode);
    let mut all: Vec<Reference> =
        toggles.map(|key| Reference { kind: Kind::NightMode, key: key.value.clone() }).collect();
    all.sort();
    all.dedup();
    all
}

impl Resource for KeyProfile {
    const NOUN: &'static str = "key profile";
    const KEY: &'static str = "name";

    fn key(&self) -> &str {
        &self.name
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        if !is_text(&self.display_name, DISPLAY_NAME_MAX) {
            return Err(ValidationError::new(
                "display_name",
                reason!(
                    BadFormat as too_long(most = DISPLAY_NAME_MAX),
                    "is longer than {DISPLAY_NAME_MAX} bytes, or has a control character"
                ),
            ));
        }
        check_keys("keys", &self.keys)
    }

    fn refers_to(&self) -> Vec<Reference> {
        night_modes(&self.keys)
    }
}

/// The keys of one phone, dealt out to the phone itself and to its expansion modules.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlacedKeys {
    /// The phone's keys that are not lines, and then those of each module. An unused key is blank.
    pub banks: Vec<Vec<PhoneKey>>,
    /// The number of keys that found no room.
    pub surplus: usize,
}

impl PlacedKeys {
    /// `sizes` has the number of keys of the phone and of each module.
    pub(crate) fn new(keys: &[PhoneKey], sizes: &[usize]) -> PlacedKeys {
        let is_used = |key: &&PhoneKey| key.kind != KeyType::Blank;
        let blank = PhoneKey { kind: KeyType::Blank, ..PhoneKey::default() };
        let mut unassigned = keys.iter().filter(|key| key.module.is_none());
        let mut banks: Vec<Vec<PhoneKey>> = Vec::new();
        for (module, size) in sizes.iter().enumerate() {
            let own = keys.iter().filter(|key| key.module.map(usize::from) == Some(module));
            let all = own.chain(unassigned.by_ref()).chain(std::iter::repeat(&blank));
            banks.push(all.take(*size).cloned().collect());
        }
        let placed = banks.iter().flatten().filter(is_used).count();
        PlacedKeys { surplus: keys.iter().filter(is_used).count() - placed, banks }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn keys_fill_the_phone_and_then_the_room_that_modules_have_left() {
        let on = |module: u8, number: &str| PhoneKey { module: Some(module), ..PhoneKey::blf(number) };
        let keys =
            [on(1, "201"), PhoneKey::blf("101"), on(3, "401"), PhoneKey::blf("102"), PhoneKey::blf("103")];
        let values = |sizes: &[usize]| {
            let PlacedKeys { banks, surplus } = PlacedKeys::new(&keys, sizes);
            let values =
                |bank: Vec<PhoneKey>| bank.into_iter().map(|key| key.value).collect::<Vec<_>>().join(",");
            (banks.into_iter().map(values).collect::<Vec<_>>().join("|"), surplus)
        };
        assert_eq!(values(&[1, 2, 2]), ("101|201,102|103,".to_owned(), 1));
        assert_eq!(values(&[4]), ("101,102,103,".to_owned(), 2));
        assert_eq!(values(&[0]), (String::new(), 5));
    }

    #[test]
    fn each_type_of_key_takes_only_its_own_values() {
        for (key, is_valid) in [
            (json!({"value": "102"}), true),
            (json!({"value": "+4420"}), false),
            (json!({"type": "speed_dial", "value": "+442079460000"}), true),
            (json!({"type": "speed_dial", "value": "*99102"}), true),
            (json!({"type": "speed_dial", "value": "1;ext=2"}), false),
            (json!({"type": "parking", "value": "12"}), true),
            (json!({"type": "parking", "value": "*51"}), false),
            (json!({"type": "night_mode"}), false),
            (json!({"type": "feature", "value": "dnd"}), true),
            (json!({"type": "feature", "value": "monitor"}), false),
            (json!({"type": "blank"}), true),
            (json!({"value": "102", "label": "Ben\naccount.1.enable = 0"}), false),
            (json!({"value": "102", "module": 0}), false),
        ] {
            let parsed: PhoneKey = serde_json::from_value(key.clone()).unwrap();
            assert_eq!(check_keys("keys", &[parsed]).is_ok(), is_valid, "{key}");
        }
    }
}
