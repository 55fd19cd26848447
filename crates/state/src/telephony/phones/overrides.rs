//! Operators' overrides of the settings in provisioning templates.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::excerpt;
use crate::config::{Device, Kind, Reference, Resource, ValidationError, check_name};
use crate::tenants::device::{check_vendor_and_model, mac};

const SETTINGS_MAX: usize = 200;
const SETTING_NAME_MAX: usize = 128;
const VALUE_MAX: usize = 1_024;

/// Settings that replace or extend those of a vendor's provisioning template. The provider's overrides apply to the
/// phones of all tenants. Only operators can see and change overrides, also those of a tenant.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PhoneOverride {
    /// Name. Identifies the override. 1 to 63 letters, digits, `.`, `_` and `-`. Example: `"ntp"`.
    #[n(1)]
    pub name: String,
    /// Vendor. The vendor whose phones get the settings, as in a device. Required. Example: `"yealink"`.
    #[n(2)]
    pub vendor: String,
    /// Model. Limits the override to the models whose name contains this text. If empty, it applies to all models.
    /// Example: `"t54w"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub model: String,
    /// Device. Limits a tenant's override to the phone with this MAC address. The override is deleted with that phone.
    /// Example: `"00:15:65:aa:bb:cc"`.
    #[n(4)]
    #[serde(deserialize_with = "mac", skip_serializing_if = "String::is_empty")]
    pub device: String,
    /// Settings. Up to 200 values by the vendor's name of the setting. In an XML file, `/` separates nested elements,
    /// and `[2]` selects an index. Example: `{"local_time.ntp_server1":"ntp.example.net"}`.
    #[n(5)]
    pub settings: BTreeMap<String, String>,
}

impl PhoneOverride {
    /// Whether the override is for this device of its tenant, or of any tenant if it is the provider's.
    pub fn applies_to(&self, device: &Device) -> bool {
        // An adapter's settings have the names of its vendor's desk phones, with other meanings.
        let is_for_desk_phones = self.model.is_empty() && self.device.is_empty();
        self.vendor == device.vendor
            && !(is_for_desk_phones && device.key_layout().is_adapter)
            && device.model.replace('-', "").contains(&self.model.replace('-', ""))
            && (self.device.is_empty() || self.device == device.mac)
    }

    /// Whether the vendor's file can hold a setting of this name.
    fn is_setting(&self, name: &str) -> bool {
        let is_word = |text: &str| {
            text.starts_with(|c: char| c.is_ascii_alphabetic())
                && text.bytes().all(|b| b.is_ascii_alphanumeric() || b"._-".contains(&b))
        };
        let is_element = |text: &str| match text.strip_suffix(']').and_then(|rest| rest.split_once('[')) {
            Some((word, index)) => is_word(word) && index.parse::<u16>().is_ok(),
            None => is_word(text),
        };
        name.len() <= SETTING_NAME_MAX
            && match self.vendor.as_str() {
                "yealink" | "poly" => is_word(name),
                "linphone" => {
                    name.split_once('/').is_some_and(|(section, key)| is_word(section) && is_word(key))
                }
                _ => name.split('/').all(is_element),
            }
    }
}

impl Resource for PhoneOverride {
    const NOUN: &'static str = "phone override";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const TENANT_OWNED: bool = true;
    const IS_NAMED_WITH_TENANT: bool = true;
    const CASCADES: bool = true;
    const MAX: usize = 20_000;

    fn key(&self) -> &str {
        &self.name
    }

    fn needs_operator(&self, _: Option<&PhoneOverride>) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        check_vendor_and_model(&self.vendor, if self.model.is_empty() { "any" } else { &self.model })?;
        if self.settings.len() > SETTINGS_MAX {
            return Err(ValidationError::new(
                "settings",
                reason!(BadList as at_most(most = SETTINGS_MAX), "has more than {SETTINGS_MAX} entries"),
            ));
        }
        for (name, value) in &self.settings {
            if !self.is_setting(name) {
                let why =
                    reason!(BadName, "has {:?}, which is not a name in this vendor's file", excerpt(name));
                return Err(ValidationError::new("settings", why));
            }
            if value.len() > VALUE_MAX || value.chars().any(char::is_control) {
                let why = reason!(
                    BadFormat as too_long(most = VALUE_MAX),
                    "needs one line of up to {VALUE_MAX} bytes for {name}"
                );
                return Err(ValidationError::new("settings", why));
            }
        }
        Ok(())
    }

    fn check_owner(&self, is_provider: bool) -> Result<(), ValidationError> {
        if is_provider && !self.device.is_empty() {
            let why = reason!(NotApplicable, "is only for an override of the phone's tenant");
            return Err(ValidationError::new("device", why));
        }
        Ok(())
    }

    fn refers_to(&self) -> Vec<Reference> {
        Reference::unless_empty(Kind::Device, &self.device).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_setting_cannot_break_its_vendors_file() {
        for (vendor, name, value, is_valid) in [
            ("yealink", "local_time.ntp_server1", "ntp.example.net", true),
            ("yealink", "a = 1", "", false),
            ("yealink", "a", "1\nb = 2", false),
            ("poly", "reg[1]", "", false),
            ("snom", "user_expiry[1]", "60", true),
            ("fanvil", "sip/line[2]/RegisterTTL", "60", true),
            ("fanvil", "sip//x", "", false),
            ("cisco", "a><b", "", false),
            ("linphone", "sip/media_encryption", "srtp", true),
            ("linphone", "media_encryption", "srtp", false),
        ] {
            let settings = BTreeMap::from([(name.to_owned(), value.to_owned())]);
            let one =
                PhoneOverride { name: "a".into(), vendor: vendor.into(), settings, ..Default::default() };
            assert_eq!(one.check().is_ok(), is_valid, "{vendor} {name}");
        }
    }
}
