//! The keys of a phone as the templates need them: each in its position, with the number that it dials and its label.

use serde::Serialize;
use tandem_state::config::{CodeTable, Device, Extension, Feature, KeyType, NightMode, PhoneKey};
use tandem_state::{State, TenantId};

/// The features that a key can have, with the default label, and whether the code has a BLF state.
const FEATURES: [(&str, Feature, &str, bool); 13] = [
    ("voicemail", Feature::Voicemail, "Voicemail", false),
    ("mailbox_login", Feature::MailboxLogin, "Mailbox", false),
    ("group_pickup", Feature::GroupPickup, "Pickup", false),
    ("call_pull", Feature::CallPull, "Call pull", false),
    ("call_return", Feature::CallReturn, "Call return", false),
    ("directory", Feature::Directory, "Directory", false),
    ("dnd", Feature::Dnd, "DND", true),
    ("forward_always", Feature::ForwardAlways, "Forward", true),
    ("call_waiting", Feature::CallWaiting, "No call waiting", true),
    ("reject", Feature::Reject, "No anonymous", true),
    ("queue_pause", Feature::QueuePause, "Queue pause", true),
    ("queue_toggle", Feature::QueueToggle, "Queue logout", true),
    ("ring_group", Feature::RingGroup, "Ring groups", true),
];

#[derive(Debug, Serialize)]
pub(super) struct Keys {
    side: Vec<Key>,
    /// The keys at the screen, from the second on. The first is the first line by default.
    screen: Vec<Key>,
    /// The keys of all expansion modules, in the order of the chain.
    module: Vec<Key>,
}

/// The function of a phone's key.
#[derive(Debug, Clone, Copy, Default, Serialize)]
#[serde(rename_all = "snake_case")]
enum Action {
    /// The template clears the key.
    #[default]
    Blank,
    /// Selects the line whose position is that of the key.
    Line,
    /// Monitors and dials the number, and picks up its calls.
    Blf,
    /// Monitors and dials the number, and transfers a call to it.
    Park,
    /// Monitors and dials the number.
    Toggle,
    Dial,
}

#[derive(Debug, Default, Serialize)]
struct Key {
    /// The expansion module from 1, or 0 for the phone.
    module: usize,
    /// The key's number among the side keys, at the screen or on its module, from 1.
    position: usize,
    action: Action,
    /// Empty for a blank key and for a line.
    number: String,
    label: String,
}

impl Keys {
    pub(super) fn of(view: &State, owner: TenantId, device: &Device, lines: &[&Extension]) -> Keys {
        let layout = device.key_layout();
        let resolve = |key: &PhoneKey| Key::of(view, owner, key).unwrap_or_default();
        let mut banks = device.placed_keys(view, owner).banks.into_iter();
        let own = banks.next().unwrap_or_default();
        let mut own = own.iter().map(resolve);
        let side = numbered(0, own.by_ref().take(layout.side_keys));
        let lines =
            lines.iter().map(|one| Key { action: Action::Line, label: name_of(one), ..Key::default() });
        let screen = numbered(0, lines.chain(own).take(layout.line_keys)).into_iter().skip(1).collect();
        let modules = banks.enumerate().flat_map(|(at, bank)| numbered(at + 1, bank.iter().map(resolve)));
        Keys { side, screen, module: modules.collect() }
    }
}

fn numbered(module: usize, keys: impl Iterator<Item = Key>) -> Vec<Key> {
    keys.enumerate().map(|(at, key)| Key { module, position: at + 1, ..key }).collect()
}

fn name_of(extension: &Extension) -> String {
    if extension.name.is_empty() { extension.number.clone() } else { extension.name.clone() }
}

impl Key {
    /// `None` for a blank key, and for one whose code is switched off.
    fn of(view: &State, owner: TenantId, key: &PhoneKey) -> Option<Key> {
        let (codes, value) = (CodeTable::of(view, owner), key.value.as_str());
        let name = || view.extension(owner, value).map_or_else(|| value.to_owned(), name_of);
        let (action, number, label) = match key.kind {
            KeyType::Blank => return None,
            KeyType::Blf => (Action::Blf, value.to_owned(), name()),
            KeyType::SpeedDial => (Action::Dial, value.to_owned(), name()),
            KeyType::Parking => (Action::Park, codes.slot_code(value)?, format!("Park {value}")),
            KeyType::NightMode => {
                let mode = view.find::<NightMode>(owner, value).filter(|mode| !mode.code.is_empty())?;
                let name = mode.display_name.as_ref().filter(|name| !name.is_empty()).unwrap_or(&mode.name);
                (Action::Toggle, mode.code.clone(), name.clone())
            }
            KeyType::Feature => {
                let (_, feature, label, is_lit) = FEATURES.into_iter().find(|row| row.0 == value)?;
                let action = if is_lit { Action::Toggle } else { Action::Dial };
                (action, codes.code(feature)?.to_owned(), label.to_owned())
            }
        };
        let label = if key.label.is_empty() { label } else { key.label.clone() };
        // A line break would start another setting.
        Some(Key { action, number, label: label.replace(char::is_control, " "), ..Key::default() })
    }
}
