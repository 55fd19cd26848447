//! Sends NOTIFY with `Event: check-sync` to a provisioned desk phone whose configuration has changed, so that the phone
//! fetches it again. All vendors support this event.

use imbl::ordmap::DiffItem;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::config::{Device, Rows};
use tandem_state::{Binding, BindingKey, TenantId};

use crate::registrar::nat_keepalive;

/// The branch prefix, distinct from those of OPTIONS pings and legs.
const BRANCH_PREFIX: &str = "d";

/// A phone that must fetch its configuration again.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct OutdatedPhone {
    pub tenant: TenantId,
    /// The extension that the phone is registered for.
    pub extension: String,
    pub mac: String,
}

/// The phones whose secret, extension or keys have changed.
pub fn changed(before: &Rows<Device>, now: &Rows<Device>) -> Vec<OutdatedPhone> {
    let items = before.diff(now).filter_map(|item| {
        let DiffItem::Update { old: ((tenant, mac), old), new: (_, new) } = item else { return None };
        let is_same = (&old.secret, &old.extension, &old.keys) == (&new.secret, &new.extension, &new.keys);
        let extension = old.extension.clone().filter(|_| !is_same)?;
        Some(OutdatedPhone { tenant: *tenant, extension, mac: mac.clone() })
    });
    items.collect()
}

impl OutdatedPhone {
    /// Whether the binding belongs to this phone. Vendors put the MAC address into the instance ID (RFC 5626 section
    /// 4.1) or the `User-Agent`.
    pub fn has(&self, binding: &Binding) -> bool {
        let plain = |text: &str| text.replace([':', '-'], "").to_ascii_lowercase();
        let instance = match &binding.spec.key {
            BindingKey::Instance(instance, _) => plain(instance),
            BindingKey::Contact(_) => String::new(),
        };
        instance.contains(&self.mac) || plain(&binding.spec.user_agent).contains(&self.mac)
    }
}

/// Builds the NOTIFY. `None` if the binding's Contact is not valid in a request.
pub fn notify(binding: &Binding, sent_by: &str, product: &str, token: u64) -> Option<Message> {
    nat_keepalive::request(Method::Notify, binding, sent_by, BRANCH_PREFIX, token)
        .header(Header::Contact, &format!("<sip:{sent_by}>"))
        .header(Header::Event, "check-sync;reboot=false")
        .header(Header::SubscriptionState, "terminated;reason=noresource")
        .header(Header::UserAgent, product)
        .build()
        .ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;
    use std::sync::Arc;
    use tandem_state::config::Secret;
    use tandem_state::{ClusterTime, NewBinding, Revision};

    fn phone(secret: &str, fetched: u64) -> Rows<Device> {
        let device = Device {
            mac: "001565aabbcc".into(),
            extension: Some("101".into()),
            secret: Secret(secret.into()),
            fetched: Some(ClusterTime(fetched)),
            ..Device::default()
        };
        [((TenantId(1), device.mac.clone()), Arc::new(device))].into_iter().collect()
    }

    #[test]
    fn a_changed_secret_triggers_check_sync_and_a_fetch_does_not() {
        let outdated = changed(&phone("one", 1), &phone("two", 1));
        let [phone_of_101] = &outdated[..] else { panic!("{outdated:?}") };
        assert_eq!(changed(&phone("one", 1), &phone("one", 2)), []);
        assert_eq!(changed(&Rows::new(), &phone("one", 1)), []);
        let binding = |instance: &str, user_agent: &str| {
            let key = BindingKey::Instance(instance.into(), 0);
            let spec = NewBinding { key, user_agent: user_agent.into(), ..fixture::binding() };
            Binding { spec, revision: Revision(1), since: ClusterTime(1) }
        };
        assert!(phone_of_101.has(&binding("<urn:uuid:00000000-0000-1000-8000-001565AABBCC>", "")));
        assert!(phone_of_101.has(&binding("x", "Yealink SIP-T54W 96.86.0.5 00:15:65:aa:bb:cc")));
        assert!(!phone_of_101.has(&binding("<urn:uuid:00000000-0000-1000-8000-001565aabbcd>", "Yealink")));
        let notify = notify(&binding("x", ""), "sip.example:5060", "Tandem", 1).unwrap();
        assert_eq!(notify.header(Header::Event), Some("check-sync;reboot=false"));
    }
}
