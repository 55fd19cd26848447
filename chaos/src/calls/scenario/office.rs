//! The office features of a scenario: the options of ring groups, queue priorities, presets of feature codes, and the
//! codes that reach a mailbox or the directory, withhold the number or return a call.

use serde_json::{Value, json};

use super::*;

/// The keywords of the settings and actions that only every fifth seed has.
pub const OFFICE_FEATURES: &[&str] = &[
    "rotating",
    "delayed",
    "priority",
    "codes",
    "reception",
    "names",
    "mailbox-pin",
    "toggle-groups",
    "dial-reception",
    "dial-by-name",
    "mailbox-login",
    "dial-withheld",
    "return-call",
    "toggle",
    "set-forward",
    "clear-forward",
    "handover",
];

/// The keywords of the settings that only every fourth seed has. None changes what becomes of a call.
pub const VARIANTS: &[&str] = &["tcp", "tls", "ipv6", "spelling", "defaults", "habit"];

/// The delay of a group's last member.
pub const MEMBER_DELAY_S: u64 = 8;
pub const MAILBOX_PIN: u16 = 48_213;

/// An extension's name, and its letters on a keypad. Both tenants have the same names.
pub fn name_of(extension: Number) -> (&'static str, &'static str) {
    match extension % 100 {
        1 => ("Ann", "266"),
        2 => ("Eve", "383"),
        3 => ("Joe", "563"),
        _ => ("Tom", "866"),
    }
}

impl Action {
    pub fn is_office_feature(&self) -> bool {
        OFFICE_FEATURES.contains(&self.keyword())
    }

    /// Whether the phone sends DTMF by itself, a fixed time after the answer.
    pub fn types_at_prompt(&self) -> bool {
        matches!(self, Action::DialReception { .. } | Action::DialByName { .. } | Action::MailboxLogin { .. })
    }
}

impl Setup {
    /// Whether the group is a resource of `ring_groups`. Only that has logins, a rotation and delays.
    pub fn is_resource(&self, group: Number) -> bool {
        self.has(&Setting::RingGroup { group })
    }

    pub fn rotates(&self, group: Number) -> bool {
        self.is_resource(group) && self.has(&Setting::Rotating { group })
    }

    pub fn rings_in_turn(&self, group: Number) -> bool {
        self.rotates(group) || self.has(&Setting::InTurn { group })
    }

    /// The member who starts to ring after the others.
    pub fn delayed(&self, group: Number) -> Option<Number> {
        let applies = self.is_resource(group) && !self.rings_in_turn(group);
        (applies && self.has(&Setting::Delayed { group })).then(|| self.members(group).pop()).flatten()
    }

    pub fn preset(&self, of: Tenant) -> Option<Preset> {
        self.0.iter().find_map(|setting| match setting {
            Setting::Codes { tenant, preset } if *tenant == of => Some(preset.clone()),
            _ => None,
        })
    }

    pub fn reception(&self, tenant: Tenant) -> Option<Number> {
        self.0.iter().find_map(|setting| match setting {
            Setting::Reception { to } if tenant_of(*to) == tenant => Some(*to),
            _ => None,
        })
    }

    /// The `members` of a resource.
    pub(super) fn member_entries(&self, group: Number) -> Vec<Value> {
        let entry = |member: Number| {
            let delay = (self.delayed(group) == Some(member)).then(|| format!("{MEMBER_DELAY_S}s"));
            json!({"to": member.to_string(), "delay": delay})
        };
        self.members(group).into_iter().map(entry).collect()
    }

    /// Adds the office features to a tenant's entry of the apply file.
    pub(super) fn with_office(&self, tenant: Tenant, mut entry: Value) -> Value {
        let mut set = |path: &str, key: &str, value: Value| {
            let object = entry.pointer_mut(path).and_then(Value::as_object_mut).expect("the entry exists");
            object.insert(key.to_owned(), value);
        };
        if let Some(preset) = self.preset(tenant) {
            set("", "feature_codes", json!({"preset": preset.written()}));
        }
        if self.has(&Setting::MailboxPin { tenant }) {
            set("/mailboxes/0", "pin", MAILBOX_PIN.to_string().into());
        }
        let reception = self.reception(tenant).map(|to| to.to_string());
        if let Some(to) = &reception {
            set("/mailboxes/0", "reception", to.as_str().into());
        }
        for (nth, of) in numbers(tenant, Kind::Extension).enumerate() {
            let path = format!("/extensions/{nth}");
            if let Some(to) = &reception {
                set(&path, "voicemail", json!({"reception": to}));
            }
            if self.has(&Setting::Names { tenant }) {
                set(&path, "name", name_of(of).0.into());
            }
        }
        for (nth, queue) in numbers(tenant, Kind::Queue).enumerate() {
            if self.has(&Setting::Priority { queue }) {
                set(&format!("/queues/{nth}"), "priority", json!(5));
            }
        }
        entry
    }
}
