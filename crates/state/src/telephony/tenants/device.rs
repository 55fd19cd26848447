//! Provisioned desk phones: MAC address, lines, keys, and per-device SIP credentials.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Deserializer, Serialize};
use tandem_callflow::{Message, message, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{NAME_MAX, excerpt};
use crate::config::{
    Common, Digests, KeyLayout, Kind, LiveField, Reference, Resource, ResourceEnv, StatField, ValidationError,
};
use crate::emergency::location::Location;
use crate::ids::{ClusterTime, TenantId};
use crate::phones::keys::{KeyProfile, KeyType, MODULES_MAX, PhoneKey, PlacedKeys, check_keys, night_modes};
use crate::tables::State;
use crate::tenants::key_layout::{module_keys, modules_of};
use crate::tenants::legacy;
use crate::tenants::phone_transport::PhoneTransport;

/// A desk phone that fetches its configuration from Tandem (auto-provisioning). It is assigned to an extension, or is
/// in stock.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Device {
    /// MAC address. 12 hexadecimal digits, with or without colons or hyphens, unique in the cluster. It is stored in
    /// lower case without separators. Example: `"00:15:65:aa:bb:cc"`.
    #[n(1)]
    #[serde(deserialize_with = "mac")]
    pub mac: String,
    /// Vendor. The manufacturer, which selects the provisioning template: `yealink`, `grandstream`, `snom`, `poly`,
    /// `cisco`, `fanvil` or `gigaset`, or `linphone` or `acrobits` for a mobile app. 1 to 63 lower-case letters, digits
    /// and `-`. Example: `"yealink"`.
    #[n(2)]
    pub vendor: String,
    /// Model. The phone's model, which decides its lines and keys. 1 to 63 lower-case letters, digits and `-`.
    /// Example: `"t54w"`.
    #[n(3)]
    pub model: String,
    /// Extension. The extension that the phone is assigned to. If omitted, the phone is in stock. Example: `"101"`.
    #[n(4)]
    pub extension: Option<String>,
    /// Provisioning secret. 16 to 128 bytes that the phone must present to fetch its configuration. The device's SIP
    /// password is derived from it. If omitted, an existing device keeps its secret and a new one gets a random secret.
    #[n(5)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub secret: Secret,
    /// BLF keys. Up to 100 extensions, parking slots or feature codes that the phone monitors on its BLF keys, in key
    /// order. `function_keys` has further types of keys, and labels. Example: `["102","*51"]`.
    #[n(6, since = 2)]
    #[field(dialled = Extension)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub keys: Vec<String>,
    /// Digests of the device's SIP password, which is derived from `secret`. The user name is the MAC address.
    #[n(7, since = 2)]
    #[field(digest)]
    #[serde(skip)]
    pub phone: Digests,
    /// Digests of the previous SIP password. They stay valid until the phone fetches the new one, or until
    /// `former_until`.
    #[n(8, since = 2)]
    #[field(digest)]
    #[serde(skip)]
    pub former: Digests,
    #[n(9, since = 2)]
    #[serde(skip)]
    pub former_until: Option<ClusterTime>,
    /// When the phone first fetched its configuration, or last fetched a new secret.
    #[n(10, since = 2)]
    #[serde(skip)]
    pub fetched: Option<ClusterTime>,
    /// Location. Where the phone is, for emergency calls. If omitted, an existing device keeps its location; an empty
    /// string removes it. Example: `"leeds"`.
    #[n(20, since = 5)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// Further lines. The extensions that the phone registers after `extension`, as its lines 2, 3 and so on. On a DECT
    /// base or an adapter, each line has the handset or the port of its number. If omitted, an existing device keeps
    /// its lines. Example: `["103"]`.
    #[n(130, since = 5)]
    #[field(kept(in_prepare))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lines: Option<Vec<String>>,
    /// Function keys. Up to 250 typed keys, which follow those of `key_profile` and `keys`. If omitted, an existing
    /// device keeps them. Example: `[{"type":"speed_dial","value":"+442079460123","label":"Laboratory"}]`.
    #[n(131, since = 5)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub function_keys: Option<Vec<PhoneKey>>,
    /// Key profile. The profile whose keys come first on the phone. If omitted, an existing device keeps its profile;
    /// an empty string removes it. Example: `"reception"`.
    #[n(132, since = 5)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key_profile: Option<String>,
    /// Expansion modules. The model of each module, in the order of the chain. If omitted, an existing device keeps
    /// them. Example: `["exp50"]`.
    #[n(133, since = 5)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expansion_modules: Option<Vec<String>>,
    /// Transport. `udp`, `tcp`, `tls`, or `auto` for the tenant's `phone_transport`. If omitted, an existing device
    /// keeps it. Example: `"tcp"`.
    #[n(140, since = 6)]
    #[field(kept(only = |one| *one != PhoneTransport::Auto))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transport: Option<PhoneTransport>,
    /// Managed security. The phone's file sets its admin password, and SRTP as each line's extension has it. If
    /// omitted, an existing device keeps the setting, and a new one has it.
    #[n(141, since = 6)]
    #[field(kept(even_empty))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub managed_security: Option<bool>,
}

/// How long the previous SIP password stays valid for a phone that has not fetched the new one.
const PREVIOUS_PASSWORD_MS: u64 = 24 * 3_600_000;
const KEYS_MAX: usize = 100;
const LINES_MAX: usize = 250;

fn invalid_keys() -> ValidationError {
    ValidationError::new("keys", reason!(BadList, "are more than {KEYS_MAX}, or none of 1 to 15 digits"))
}

/// A secret string. Tandem stores it, and never writes it to a log. Example: `"JBSWY3DPEHPK3PXPJBSWY3DP"`.
#[derive(Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(transparent)]
pub struct Secret(pub String);

impl Resource for Device {
    const NOUN: &'static str = "device";
    const KEY: &'static str = "mac";
    const STATS: &'static [StatField] = &[StatField {
        name: "surplus_keys",
        description: "Surplus keys. The number of keys that find no room on the phone and its modules. \
            Example: `0`.",
        count: |state, tenant, mac| {
            let surplus =
                state.find::<Device>(tenant, mac).map_or(0, |one| one.placed_keys(state, tenant).surplus);
            u32::try_from(surplus).unwrap_or(u32::MAX)
        },
    }];
    const LIVE_FIELDS: &'static [LiveField] = &[LiveField {
        name: "provisioned_at",
        description: "Provisioned. When the phone first fetched its configuration, or last fetched a new password. \
            Null if it has never fetched it. Example: `\"2026-11-22T13:16:22.000Z\"`.",
        value: |state, tenant, mac| {
            state
                .find::<Device>(tenant, mac)
                .and_then(|device| device.fetched)
                .map(ClusterTime::rfc3339)
                .into()
        },
    }];
    const LISTS_LIVE_FIELDS: bool = true;

    fn key(&self) -> &str {
        &self.mac
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_mac(&self.mac)?;
        check_vendor_and_model(&self.vendor, &self.model)?;
        let is_number = |key: &String| {
            let digits = key.strip_prefix('*').unwrap_or(key);
            (1..=15).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_digit())
        };
        if self.keys.len() > KEYS_MAX || !self.keys.iter().all(is_number) {
            return Err(invalid_keys());
        }
        self.check_lines()?;
        check_keys("function_keys", self.own_keys())?;
        let modules = self.modules();
        if modules.len() > usize::from(MODULES_MAX) || modules.iter().any(|name| name.len() > NAME_MAX) {
            let why = reason!(BadList as at_most(most = MODULES_MAX), "is not a list of up to {MODULES_MAX} modules");
            return Err(ValidationError::new("expansion_modules", why));
        }
        if !(16..=128).contains(&self.secret.0.len()) {
            return Err(ValidationError::new(
                "secret",
                reason!(
                    BadFormat as bad_line(least = 16, most = 128),
                    "has fewer than {least} or more than {most} bytes"
                ),
            ));
        }
        Ok(())
    }

    fn check_against_state(&self, state: &State, _: TenantId) -> Result<(), ValidationError> {
        let has_code = self.keys.iter().any(|key| key.starts_with('*'));
        if has_code && legacy::refuses_code_keys(state) { Err(invalid_keys()) } else { Ok(()) }
    }

    fn normalize_key(written: &str) -> String {
        normalize_mac(written)
    }

    fn prepare(
        &mut self,
        former: Option<&Device>,
        domain: &str,
        edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        self.complete_lines_and_keys(former)?;
        // Not in `check`: a stored secret must stay valid.
        if self.secret.0.chars().any(char::is_control)
            && former.is_none_or(|former| former.secret != self.secret)
        {
            return Err(ValidationError::new(
                "secret",
                reason!(
                    BadFormat as control_character,
                    "must not contain a line break or another control character"
                ),
            ));
        }
        if self.secret.is_none() {
            self.secret =
                former.map_or_else(|| Secret(edge.generate_secret()), |former| former.secret.clone());
        }
        self.phone = edge.digests(&self.mac, domain, &edge.derive_secret(&self.secret.0));
        let Some(known) = former else { return Ok(()) };
        (self.former, self.former_until, self.fetched) = match known.phone == self.phone {
            true => (known.former.clone(), known.former_until, known.fetched),
            false => (known.phone.clone(), Some(edge.now().plus_ms(PREVIOUS_PASSWORD_MS)), known.fetched),
        };
        Ok(())
    }

    fn with_stored_defaults(&self, state: &State) -> Option<Device> {
        // A device that returns from the trash has been fetched.
        let is_new =
            self.fetched.is_none() && !state.index().claims.contains_key(&(Kind::Device, self.mac.clone()));
        (is_new && self.managed_security.is_none() && !legacy::predates_phone_security(state))
            .then(|| Device { managed_security: Some(true), ..self.clone() })
    }

    fn is_ordered(&self, state: &State, tenant: TenantId) -> bool {
        let handset = state.find::<crate::config::Handset>(TenantId::PROVIDER, &self.mac);
        handset.and_then(|handset| handset.order).is_some_and(|(buyer, _)| buyer == tenant)
    }

    fn claim(&self) -> Option<&str> {
        Some(&self.mac)
    }

    fn refers_to(&self) -> Vec<Reference> {
        let lines = self.extension.iter().chain(self.further_lines());
        lines
            .map(|key| Reference { kind: Kind::Extension, key: key.clone() })
            .chain(Location::reference(self.location.as_deref()))
            .chain(Reference::unless_empty(Kind::KeyProfile, self.key_profile.as_deref().unwrap_or_default()))
            .chain(night_modes(self.own_keys()))
            .collect()
    }
}

pub(crate) fn check_mac(mac: &str) -> Result<(), ValidationError> {
    if mac.len() != 12 || !mac.bytes().all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f')) {
        return Err(ValidationError::new(
            "mac",
            reason!(
                BadFormat as expects(example = "00:15:65:aa:bb:cc"),
                "is not 12 hexadecimal digits, such as {example}"
            ),
        ));
    }
    Ok(())
}

pub(crate) fn check_vendor_and_model(vendor: &str, model: &str) -> Result<(), ValidationError> {
    let is_name = |text: &str| {
        let plain = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
        (1..=NAME_MAX).contains(&text.len()) && text.bytes().all(plain)
    };
    for (field, text) in [("vendor", vendor), ("model", model)] {
        if !is_name(text) {
            return Err(ValidationError::new(
                field,
                reason!(
                    BadName as bad_characters(most = NAME_MAX, characters = "a-z 0-9 -"),
                    "is not 1 to {NAME_MAX} of a-z, 0-9 and '-'"
                ),
            ));
        }
    }
    Ok(())
}

pub(crate) fn mac<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    String::deserialize(deserializer).map(|given| normalize_mac(&given))
}

/// Normalises a MAC address as provisioning file names have it: lower case, without separators.
fn normalize_mac(given: &str) -> String {
    given.chars().filter(|c| !matches!(c, ':' | '-')).map(|c| c.to_ascii_lowercase()).collect()
}

impl Common {
    /// The tenant's devices whose SIP credentials change with `domain`, updated. Digests depend on the realm, so a new
    /// domain rotates them as a new secret does.
    pub fn devices_for_domain(&self, tenant: TenantId, domain: &str, edge: &dyn ResourceEnv) -> Vec<Device> {
        let renewed = self.all_of::<Device>(tenant).filter_map(|known| {
            let mut now = known.clone();
            now.complete(Some(known), domain, edge).ok()?;
            (now != *known).then_some(now)
        });
        renewed.collect()
    }
}

impl Device {
    /// The keys that the phone's model has.
    pub fn key_layout(&self) -> KeyLayout {
        KeyLayout::of(&self.vendor, &self.model)
    }

    /// The warnings about settings that the phone will not get.
    pub(crate) fn warnings(&self, state: &State) -> Vec<Message> {
        let unlisted = message!(
            model_not_listed,
            "its model is not listed, so it gets the vendor's usual file, which may not fit"
        );
        let found = PhoneTransport::warning(self.transport, state);
        let found =
            found.into_iter().chain(KeyLayout::is_guessed(&self.vendor, &self.model).then_some(unlisted));
        found.map(|one| one.about("device", "", &self.mac)).collect()
    }

    /// Whether the device is a mobile app, whose MAC address is made up.
    pub fn is_app(&self) -> bool {
        matches!(self.vendor.as_str(), "linphone" | "acrobits")
    }

    /// The extensions of the phone's lines, in their order. A phone in stock has none.
    pub fn all_lines(&self) -> impl Iterator<Item = &String> {
        self.extension.iter().chain(self.further_lines().iter().filter(|_| self.extension.is_some()))
    }

    fn further_lines(&self) -> &[String] {
        self.lines.as_deref().unwrap_or_default()
    }

    /// The entries of `function_keys`.
    pub fn own_keys(&self) -> &[PhoneKey] {
        self.function_keys.as_deref().unwrap_or_default()
    }

    fn modules(&self) -> &[String] {
        self.expansion_modules.as_deref().unwrap_or_default()
    }

    /// The keys of the profile, of `keys` and of `function_keys`, each in its place.
    pub fn placed_keys(&self, state: &State, tenant: TenantId) -> PlacedKeys {
        let profile = self.key_profile.as_deref().and_then(|name| state.find::<KeyProfile>(tenant, name));
        let mut keys = profile.map(|profile| profile.keys.clone()).unwrap_or_default();
        // The console moves `keys` to `function_keys`, and an apply file may then put them back.
        let is_typed = |number: &str| {
            self.own_keys().iter().any(|key| key.value == number && key.kind != KeyType::Parking)
        };
        let plain = self.keys.iter().filter(|number| !is_typed(number.as_str()));
        keys.extend(plain.map(|number| PhoneKey::blf(number)));
        keys.extend_from_slice(self.own_keys());
        let own = self.key_layout().free_keys(1 + self.further_lines().len());
        PlacedKeys::new(&keys, &[vec![own], module_keys(&self.vendor, self.modules(), own)].concat())
    }

    fn check_lines(&self) -> Result<(), ValidationError> {
        if self.further_lines().len() >= LINES_MAX {
            return Err(ValidationError::new(
                "lines",
                reason!(BadList as at_most(most = LINES_MAX), "makes more than {LINES_MAX} lines"),
            ));
        }
        let mut seen: BTreeSet<&String> = self.extension.iter().collect();
        match self.further_lines().iter().find(|number| !seen.insert(*number)) {
            Some(number) => {
                let why =
                    reason!(Duplicate, "has {}, which is on another line of the phone", excerpt(number));
                Err(ValidationError::new("lines", why))
            }
            None => Ok(()),
        }
    }

    /// Keeps what a client omits, and checks it against the model. `check` cannot, because the table of models grows
    /// without a new state machine version.
    fn complete_lines_and_keys(&mut self, former: Option<&Device>) -> Result<(), ValidationError> {
        let none = Device::default();
        let former = former.unwrap_or(&none);
        // A list that has become empty stays, so that the template goes on clearing the phone's other accounts.
        let lines = self.lines.take().or_else(|| former.lines.clone());
        self.lines = lines.filter(|lines| !lines.is_empty() || former.lines.is_some());
        if (&self.vendor, &self.model, &self.lines, &self.expansion_modules)
            == (&former.vendor, &former.model, &former.lines, &former.expansion_modules)
        {
            return Ok(());
        }
        self.check_hardware()
    }

    fn check_hardware(&self) -> Result<(), ValidationError> {
        let KeyLayout { lines, is_dect, .. } = self.key_layout();
        if self.further_lines().len() >= lines {
            let why = reason!(
                BadList as at_most(most = lines),
                "needs more lines than the {lines} that this model has"
            );
            return Err(ValidationError::new("lines", why));
        }
        let known = if is_dect { Vec::new() } else { modules_of(&self.vendor, &self.model) };
        let has_one_type = matches!(self.vendor.as_str(), "cisco" | "fanvil");
        if has_one_type && self.modules().iter().any(|name| Some(name) != self.modules().first()) {
            let why = reason!(
                BadList as unsupported_by_phone,
                "has modules of several types, which this phone cannot combine"
            );
            return Err(ValidationError::new("expansion_modules", why));
        }
        for module in self.modules() {
            let why = match known.iter().find(|(name, _)| *name == module.as_str()) {
                Some((_, most)) if self.modules().len() <= *most => continue,
                Some((_, most)) => {
                    reason!(BadList as at_most(most), "has more modules than the {most} that a phone takes")
                }
                None if known.is_empty() => {
                    reason!(NotApplicable as unsupported_by_phone, "cannot be provisioned for this phone")
                }
                None => {
                    let names: Vec<&str> = known.iter().map(|(name, _)| *name).collect();
                    reason!(
                        BadList as not_among(choices = names.join(", ")),
                        "has {:?}, which is not one of {choices}",
                        excerpt(module)
                    )
                }
            };
            return Err(ValidationError::new("expansion_modules", why));
        }
        Ok(())
    }

    /// The digests with which the phone can currently authenticate.
    pub fn digests(&self, now: ClusterTime) -> impl Iterator<Item = &Digests> {
        let former = Some(&self.former).filter(|_| self.former_until.is_some_and(|until| now < until));
        std::iter::once(&self.phone).chain(former).filter(|digests| !digests.is_none())
    }
}

impl Secret {
    pub fn is_none(&self) -> bool {
        self.0.is_empty()
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("***")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::FakeEnv;

    fn device() -> Device {
        let given = r#"{"mac": "00:15:65:AA:BB:CC", "vendor": "yealink", "model": "t54w"}"#;
        let mut device: Device = serde_json::from_str(given).unwrap();
        device.complete(None, "acme.example", &FakeEnv).unwrap();
        device
    }

    #[test]
    fn a_new_device_gets_a_generated_secret_and_an_existing_one_keeps_its_own() {
        let first = device();
        assert_eq!((first.check(), first.key()), (Ok(()), "001565aabbcc"));
        let mut moved = Device { extension: Some("101".into()), secret: Secret::default(), ..first.clone() };
        let former = Device { secret: Secret("x".repeat(16)), ..first };
        moved.complete(Some(&former), "acme.example", &FakeEnv).unwrap();
        assert_eq!(moved.secret.0, "x".repeat(16));
        assert!(!format!("{moved:?}").contains("xxx"));
    }

    #[test]
    fn a_new_secret_with_a_line_break_is_refused_and_a_stored_one_stays() {
        let odd = Device { secret: Secret("0123456789\r\nabcdef".into()), ..device() };
        let refused = odd.clone().complete(Some(&device()), "acme.example", &FakeEnv);
        assert_eq!(refused.map_err(|unfit| unfit.field), Err("secret"));
        assert_eq!(odd.clone().complete(Some(&odd), "acme.example", &FakeEnv), Ok(()));
    }

    #[test]
    fn the_previous_sip_password_stays_valid_for_a_day() {
        let first = device();
        assert_eq!(first.digests(ClusterTime(0)).collect::<Vec<_>>(), [&first.phone]);
        let mut other = Device { secret: Secret("y".repeat(16)), ..first.clone() };
        other.complete(Some(&first), "acme.example", &FakeEnv).unwrap();
        assert_eq!(other.digests(FakeEnv.now()).collect::<Vec<_>>(), [&other.phone, &first.phone]);
        assert_eq!(other.digests(FakeEnv.now().plus_ms(PREVIOUS_PASSWORD_MS)).count(), 1);
        let mut renamed = Device { model: "t57w".into(), ..other.clone() };
        renamed.complete(Some(&other), "acme.example", &FakeEnv).unwrap();
        assert_eq!((renamed.former, renamed.former_until), (other.former, other.former_until));
    }

    #[test]
    fn omitted_lines_and_keys_stay_and_empty_ones_are_removed() {
        let given = |fields: serde_json::Value, former: Option<&Device>| {
            let parsed: Device = serde_json::from_value(fields).unwrap();
            let mut now = Device { vendor: "yealink".into(), model: "t54w".into(), ..parsed };
            now.complete(former, "acme.example", &FakeEnv).unwrap();
            now
        };
        let full = serde_json::json!({"lines": ["102"], "function_keys": [{"value": "103"}], "key_profile": "desk",
            "expansion_modules": ["exp50"]});
        let empty =
            serde_json::json!({"lines": [], "function_keys": [], "key_profile": "", "expansion_modules": []});
        let first = given(full, None);
        assert_eq!(given(serde_json::json!({}), Some(&first)), first);
        let plain = given(empty.clone(), None);
        assert_eq!(plain, given(serde_json::json!({}), None), "an older version can store it");
        assert_eq!(given(empty, Some(&first)), Device { lines: Some(Vec::new()), ..plain });
    }

    #[test]
    fn lines_and_modules_must_fit_the_model() {
        for (model, lines, modules, field) in [
            ("t31g", 1, vec![], None),
            ("t31g", 2, vec![], Some("lines")),
            ("w70b", 9, vec![], None),
            ("w80dm", 99, vec![], None),
            ("w80dm", 100, vec![], Some("lines")),
            ("w70b", 0, vec!["exp50"], Some("expansion_modules")),
            ("t54w", 0, vec!["exp50"; 3], None),
            ("t54w", 0, vec!["exp50"; 4], Some("expansion_modules")),
            ("t54w", 0, vec!["d7"], Some("expansion_modules")),
        ] {
            let mut one = Device {
                model: model.into(),
                lines: Some((0..lines).map(|line| format!("20{line}")).collect()),
                expansion_modules: Some(modules.into_iter().map(str::to_owned).collect()),
                ..device()
            };
            let refused = one.complete(None, "acme.example", &FakeEnv).err();
            assert_eq!(refused.map(|unfit| unfit.field), field, "{model} with {lines} further lines");
        }
    }

    #[test]
    fn a_cisco_takes_modules_of_one_type_and_an_8851_only_two() {
        let fits = |model: &str, modules: &[&str]| {
            let expansion_modules = Some(modules.iter().map(|name| (*name).to_owned()).collect());
            Device { vendor: "cisco".into(), model: model.into(), expansion_modules, ..device() }
                .check_hardware()
                .is_ok()
        };
        assert!(fits("8861", &["bekem"; 3]) && fits("8851", &["bekem"; 2]));
        assert!(!fits("8851", &["bekem"; 3]) && !fits("8861", &["bekem", "8800-a-kem"]));
    }

    #[test]
    fn validation_errors_name_the_field() {
        type Edit = (&'static str, fn(&mut Device));
        let edits: [Edit; 7] = [
            ("lines", |d| (d.extension, d.lines) = (Some("101".into()), Some(vec!["101".into()]))),
            ("function_keys", |d| d.function_keys = Some(vec![PhoneKey::default()])),
            ("keys", |d| d.keys = vec!["+44".into()]),
            ("mac", |d| d.mac = "00:15:65:AA:BB:CG".into()),
            ("vendor", |d| d.vendor.clear()),
            ("model", |d| d.model = "T 54".into()),
            ("secret", |d| d.secret = Secret("short".into())),
        ];
        for (field, edit) in edits {
            let mut odd = device();
            edit(&mut odd);
            assert_eq!(odd.check().map_err(|unfit| unfit.field), Err(field));
        }
    }
}
