//! Sends a NOTIFY to a provisioned desk phone whose configuration has changed, so that the phone fetches it again. The
//! event is `check-sync` or `resync`, depending on the vendor.

use std::collections::{BTreeMap, BTreeSet};

use imbl::ordmap::DiffItem;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::config::{
    Device, Extension, KeyProfile, KeyType, NightMode, PhoneKey, PhoneOverride, ResourceTable, Rows, Tenant,
};
use tandem_state::{Binding, BindingKey, State, TenantId};

use crate::registrar::nat_keepalive;

/// The branch prefix, distinct from those of OPTIONS pings and legs.
const BRANCH_PREFIX: &str = "d";

/// The tables from which the phones' configuration files are made.
#[derive(Debug, Clone)]
pub struct PhoneSettings {
    devices: Rows<Device>,
    extensions: Rows<Extension>,
    tenants: Rows<Tenant>,
    key_profiles: Rows<KeyProfile>,
    night_modes: Rows<NightMode>,
    overrides: Rows<PhoneOverride>,
}

/// The changes that affect the phones of one tenant.
#[derive(Default)]
struct Changes<'a> {
    affect_all: bool,
    extensions: BTreeSet<&'a str>,
    key_profiles: BTreeSet<&'a str>,
    night_modes: BTreeSet<&'a str>,
    /// Each changed override, as it was and as it is.
    overrides: Vec<&'a PhoneOverride>,
}

/// A phone that must fetch its configuration again.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct OutdatedPhone {
    pub tenant: TenantId,
    /// The extension that the phone is registered for.
    pub extension: String,
    pub mac: String,
    pub vendor: String,
}

impl PhoneSettings {
    pub fn of(state: &State) -> PhoneSettings {
        let config = state.config();
        PhoneSettings {
            devices: config.devices.clone(),
            extensions: config.extensions.clone(),
            tenants: config.tenants.clone(),
            key_profiles: config.key_profiles.clone(),
            night_modes: config.night_modes.clone(),
            overrides: config.phone_overrides.clone(),
        }
    }

    /// Whether none of the tables has been written since. It takes constant time.
    pub fn is_current(&self, state: &State) -> bool {
        self.devices.ptr_eq(&state.config().devices)
            && self.extensions.ptr_eq(&state.config().extensions)
            && self.tenants.ptr_eq(&state.config().tenants)
            && self.key_profiles.ptr_eq(&state.config().key_profiles)
            && self.night_modes.ptr_eq(&state.config().night_modes)
            && self.overrides.ptr_eq(&state.config().phone_overrides)
    }

    /// The phones whose files differ in `now`. The provider's overrides wait for the daily fetch, or else all phones
    /// of the cluster would fetch at once.
    pub fn outdated(&self, now: &PhoneSettings) -> BTreeSet<OutdatedPhone> {
        let mut phones = BTreeSet::new();
        for (tenant, device) in updated(&self.devices, &now.devices, is_same_device) {
            phones.extend(OutdatedPhone::of(tenant, device));
        }
        for (tenant, changes) in self.changes(now) {
            let showing = self.devices_of(tenant).filter(|device| self.is_affected(tenant, device, &changes));
            phones.extend(showing.filter_map(|device| OutdatedPhone::of(tenant, device)));
        }
        phones
    }

    fn changes<'a>(&'a self, now: &'a PhoneSettings) -> BTreeMap<TenantId, Changes<'a>> {
        let mut all = BTreeMap::<TenantId, Changes<'a>>::new();
        let tenants = updated(&self.tenants, &now.tenants, |old, new| {
            (&old.timezone, &old.feature_codes, old.phone_transport)
                == (&new.timezone, &new.feature_codes, new.phone_transport)
        });
        for (tenant, _) in tenants {
            all.entry(tenant).or_default().affect_all = true;
        }
        for (tenant, one) in updated(&self.extensions, &now.extensions, |old, new| {
            (&old.name, old.srtp) == (&new.name, new.srtp)
        }) {
            all.entry(tenant).or_default().extensions.insert(&one.number);
        }
        for (tenant, one) in updated(&self.key_profiles, &now.key_profiles, |old, new| old.keys == new.keys) {
            all.entry(tenant).or_default().key_profiles.insert(&one.name);
        }
        let night_modes = updated(&self.night_modes, &now.night_modes, |old, new| {
            (&old.code, &old.display_name) == (&new.code, &new.display_name)
        });
        for (tenant, one) in night_modes {
            all.entry(tenant).or_default().night_modes.insert(&one.name);
        }
        for item in self.overrides.diff(&now.overrides) {
            let (tenant, old, new) = match item {
                DiffItem::Add(row, one) | DiffItem::Remove(row, one) => (row.0, one, one),
                DiffItem::Update { old: (row, old), new: (_, new) } => (row.0, old, new),
            };
            all.entry(tenant).or_default().overrides.extend([old, new]);
        }
        all
    }

    fn is_affected(&self, tenant: TenantId, device: &Device, changes: &Changes<'_>) -> bool {
        let profile = device.key_profile.clone().and_then(|name| self.key_profiles.get(&(tenant, name)));
        let has_new_label = |key: &PhoneKey| match key.kind {
            KeyType::Blf | KeyType::SpeedDial => changes.extensions.contains(key.value.as_str()),
            KeyType::NightMode => changes.night_modes.contains(key.value.as_str()),
            KeyType::Parking | KeyType::Feature | KeyType::Blank => false,
        };
        changes.affect_all
            || device
                .all_lines()
                .chain(&device.keys)
                .any(|number| changes.extensions.contains(number.as_str()))
            || device
                .own_keys()
                .iter()
                .chain(profile.into_iter().flat_map(|one| &one.keys))
                .any(has_new_label)
            || profile.is_some_and(|one| changes.key_profiles.contains(one.name.as_str()))
            || changes.overrides.iter().any(|one| one.applies_to(device))
    }

    fn devices_of(&self, tenant: TenantId) -> impl Iterator<Item = &Device> {
        let rows = self.devices.range((tenant, String::new())..);
        rows.take_while(move |((of, _), _)| *of == tenant).map(|(_, device)| device)
    }
}

/// The former values of the rows that exist in both tables and differ.
fn updated<'a, T: ResourceTable>(
    before: &'a Rows<T>,
    now: &'a Rows<T>,
    is_same: fn(&T, &T) -> bool,
) -> Vec<(TenantId, &'a T)> {
    let items = before.diff(now).filter_map(|item| {
        let DiffItem::Update { old: ((tenant, _), old), new: (_, new) } = item else { return None };
        (!is_same(old, new)).then_some((*tenant, old))
    });
    items.collect()
}

fn is_same_device(old: &Device, new: &Device) -> bool {
    (&old.secret, &old.phone, &old.extension, &old.keys, &old.model)
        == (&new.secret, &new.phone, &new.extension, &new.keys, &new.model)
        && (&old.lines, &old.function_keys, &old.key_profile, &old.expansion_modules)
            == (&new.lines, &new.function_keys, &new.key_profile, &new.expansion_modules)
        && (old.transport, old.managed_security) == (new.transport, new.managed_security)
}

impl OutdatedPhone {
    /// `None` for a phone in stock, which cannot be registered, and for the mobile app, which knows no such NOTIFY.
    fn of(tenant: TenantId, device: &Device) -> Option<OutdatedPhone> {
        let extension = device.extension.clone().filter(|_| !device.is_app())?;
        Some(OutdatedPhone { tenant, extension, mac: device.mac.clone(), vendor: device.vendor.clone() })
    }

    /// The phone of a binding that a change has removed. Nothing else reaches a phone that has lost its first line.
    pub fn of_removed(state: &State, binding: &Binding) -> Option<OutdatedPhone> {
        let tenant = binding.spec.tenant;
        OutdatedPhone::of(tenant, state.find::<Device>(tenant, &binding.spec.device)?)
    }

    /// Whether the binding belongs to this phone. A binding without a device, such as one from before an upgrade, may
    /// have the MAC address in its instance ID (RFC 5626 section 4.1) or `User-Agent`.
    pub fn has(&self, binding: &Binding) -> bool {
        if !binding.spec.device.is_empty() {
            return binding.spec.device == self.mac;
        }
        let plain = |text: &str| text.replace([':', '-'], "").to_ascii_lowercase();
        let instance = match &binding.spec.key {
            BindingKey::Instance(instance, _) => plain(instance),
            BindingKey::Contact(_) => String::new(),
        };
        instance.contains(&self.mac) || plain(&binding.spec.user_agent).contains(&self.mac)
    }

    /// The event that makes the vendor's phones fetch their configuration without a forced restart.
    fn event(&self) -> &'static str {
        match self.vendor.as_str() {
            "grandstream" | "cisco" => "resync",
            "poly" | "fanvil" | "gigaset" => "check-sync",
            _ => "check-sync;reboot=false",
        }
    }

    /// Builds the NOTIFY. `None` if the binding's Contact is not valid in a request.
    pub fn notify(&self, binding: &Binding, sent_by: &str, product: &str, token: u64) -> Option<Message> {
        nat_keepalive::request(Method::Notify, binding, sent_by, BRANCH_PREFIX, token)
            .header(Header::Contact, &format!("<sip:{sent_by}>"))
            .header(Header::Event, self.event())
            .header(Header::SubscriptionState, "terminated;reason=noresource")
            .header(Header::UserAgent, product)
            .build()
            .ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;
    use std::sync::Arc;
    use tandem_state::config::Secret;
    use tandem_state::{ClusterTime, NewBinding, Revision};

    const MAC: &str = "001565aabbcc";

    fn device() -> Device {
        Device {
            mac: MAC.into(),
            extension: Some("101".into()),
            keys: vec!["102".into()],
            ..Device::default()
        }
    }

    fn settings(device: Device) -> PhoneSettings {
        let mut settings = PhoneSettings::of(&fixture::state());
        settings.devices.insert((TenantId(1), device.mac.clone()), Arc::new(device));
        settings
    }

    fn edit<T: ResourceTable>(rows: &mut Rows<T>, tenant: u32, key: &str, change: fn(&mut T)) {
        let row = (TenantId(tenant), key.to_owned());
        let mut one = rows.get(&row).unwrap().clone();
        change(&mut one);
        rows.insert(row, Arc::new(one));
    }

    fn binding(instance: &str, user_agent: &str, device: &str) -> Binding {
        let key = BindingKey::Instance(instance.into(), 0);
        let spec =
            NewBinding { key, user_agent: user_agent.into(), device: device.into(), ..fixture::binding() };
        Binding { spec, revision: Revision(1), since: ClusterTime(1) }
    }

    #[test]
    fn a_changed_device_is_notified_at_its_former_extension_and_a_fetch_is_no_change() {
        let before = settings(device());
        let phone: BTreeSet<OutdatedPhone> = OutdatedPhone::of(TenantId(1), &device()).into_iter().collect();
        assert_eq!(phone.len(), 1);
        for changed in [
            Device { secret: Secret("two".into()), ..device() },
            Device { extension: Some("102".into()), ..device() },
            Device { keys: Vec::new(), ..device() },
            Device { model: "t57w".into(), ..device() },
            Device { lines: Some(vec!["102".into()]), ..device() },
            Device { key_profile: Some("desk".into()), ..device() },
        ] {
            assert_eq!(before.outdated(&settings(changed)), phone);
        }
        assert!(before.outdated(&settings(Device { fetched: Some(ClusterTime(2)), ..device() })).is_empty());
        assert!(PhoneSettings::of(&fixture::state()).outdated(&before).is_empty());
    }

    #[test]
    fn a_new_name_or_time_zone_outdates_the_phones_that_show_it() {
        let before = settings(device());
        for (tenant, name, expected) in [(1, "acme", 1), (2, "globex", 0)] {
            let (mut renamed, mut rezoned) = (before.clone(), before.clone());
            edit(&mut renamed.extensions, tenant, "102", |extension| extension.name = "Zoe".into());
            edit(&mut rezoned.tenants, tenant, name, |config| config.timezone = "Asia/Tokyo".into());
            assert_eq!(before.outdated(&renamed).len(), expected, "{name}");
            assert_eq!(before.outdated(&rezoned).len(), expected, "{name}");
        }
    }

    #[test]
    fn a_profile_a_night_mode_or_an_override_outdates_the_phones_that_use_it() {
        let mut before = settings(Device { key_profile: Some("desk".into()), keys: Vec::new(), ..device() });
        let key = |kind: KeyType, value: &str| PhoneKey { kind, value: value.into(), ..PhoneKey::default() };
        let keys = vec![key(KeyType::Blf, "102"), key(KeyType::NightMode, "main")];
        for (name, keys) in [("desk", keys), ("other", Vec::new())] {
            let row = (TenantId(1), name.to_owned());
            let profile = KeyProfile { name: name.into(), keys, ..KeyProfile::default() };
            before.key_profiles.insert(row, Arc::new(profile));
        }
        let main = NightMode { name: "main".into(), ..NightMode::default() };
        before.night_modes.insert((TenantId(1), "main".to_owned()), Arc::new(main));
        fn add_override(now: &mut PhoneSettings, owner: TenantId) {
            now.overrides.insert((owner, "ntp".to_owned()), Arc::default());
        }
        type Edit = (usize, fn(&mut PhoneSettings));
        let edits: [Edit; 6] = [
            (1, |now| edit(&mut now.key_profiles, 1, "desk", |one| one.keys.clear())),
            (0, |now| edit(&mut now.key_profiles, 1, "other", |one| one.keys.push(PhoneKey::default()))),
            (1, |now| edit(&mut now.extensions, 1, "102", |one| one.name = "Zoe".into())),
            (1, |now| edit(&mut now.night_modes, 1, "main", |one| one.display_name = Some("Closed".into()))),
            (1, |now| add_override(now, TenantId(1))),
            (0, |now| add_override(now, TenantId::PROVIDER)),
        ];
        for (nth, (expected, change)) in edits.into_iter().enumerate() {
            let mut now = before.clone();
            change(&mut now);
            assert_eq!(before.outdated(&now).len(), expected, "change {nth}");
        }
    }

    #[test]
    fn a_binding_is_matched_by_its_device_or_else_by_the_mac_address_that_it_shows() {
        let phone = OutdatedPhone::of(TenantId(1), &device()).unwrap();
        assert!(phone.has(&binding("x", "Yealink SIP-T54W 96.86.0.5", MAC)));
        assert!(!phone.has(&binding("x", MAC, "001565aabbcd")));
        assert!(phone.has(&binding("<urn:uuid:00000000-0000-1000-8000-001565AABBCC>", "", "")));
        assert!(phone.has(&binding("x", "Yealink SIP-T54W 96.86.0.5 00:15:65:aa:bb:cc", "")));
        assert!(!phone.has(&binding("<urn:uuid:00000000-0000-1000-8000-001565aabbcd>", "Yealink", "")));
    }

    #[test]
    fn the_event_depends_on_the_vendor() {
        for (vendor, event) in [
            ("yealink", "check-sync;reboot=false"),
            ("snom", "check-sync;reboot=false"),
            ("poly", "check-sync"),
            ("grandstream", "resync"),
            ("cisco", "resync"),
        ] {
            let phone =
                OutdatedPhone::of(TenantId(1), &Device { vendor: vendor.into(), ..device() }).unwrap();
            let notify = phone.notify(&binding("x", "", MAC), "sip.example:5060", "Tandem", 1).unwrap();
            assert_eq!(notify.header(Header::Event), Some(event));
        }
    }
}
