//! Phones of one extension that have the same private Contact behind different NATs, such as 192.168.1.20 at home and
//! in the office. Without an instance ID they have the same key, so each further one gets a numbered key. So it is
//! behind an SBC that puts its own address into each Contact, and tells the phones apart by a parameter.

use std::net::IpAddr;

use tandem_state::registrations::Behind;
use tandem_state::{Binding, BindingKey};

use super::second_site::first_key;
use crate::endpoint::nat::address_of;

/// Stands between the contact URI and the number. A contact has no spaces.
const SEPARATOR: &str = " #";

/// The facts of a REGISTER that tell such phones apart.
pub(super) struct Sender<'a> {
    pub(super) contact: &'a str,
    pub(super) call_id: &'a str,
    pub(super) source: IpAddr,
    /// The MAC address of a provisioned device, or empty.
    pub(super) device: &'a str,
    pub(super) behind: Option<Behind>,
}

impl Sender<'_> {
    /// The key of this phone: the one that it has, or else a free one.
    pub(super) fn key(&self, key: BindingKey, bound: &[&Binding]) -> BindingKey {
        let BindingKey::Contact(uri) = &key else { return key };
        let host = address_of(self.contact).map(|address| address.ip());
        let is_hidden = self.behind.is_some() && host == Some(self.source);
        if bound.is_empty() || !(is_hidden || host.is_some_and(is_private)) {
            return key;
        }
        let has_uri = |other: &&str| other.split(SEPARATOR).next() == Some(uri.as_str());
        let taken: Vec<(&str, &Binding)> = (bound.iter())
            .filter_map(|binding| Some((first_key(&binding.spec.key).filter(has_uri)?, *binding)))
            .collect();
        let own = (taken.iter().find(|(_, binding)| self.continues(binding)))
            .or_else(|| taken.iter().find(|(_, binding)| self.is_at_place_of(binding, is_hidden)));
        if let Some((own, _)) = own {
            return BindingKey::Contact((*own).to_owned());
        }
        let numbered = (2..=taken.len() + 1).map(|number| format!("{uri}{SEPARATOR}{number}"));
        let mut keys = std::iter::once(uri.clone()).chain(numbered);
        let free = keys.find(|free| taken.iter().all(|(other, _)| *other != free.as_str()));
        BindingKey::Contact(free.unwrap_or_else(|| uri.clone()))
    }

    /// Whether the binding may be this phone's from before a restart.
    fn is_at_place_of(&self, Binding { spec, .. }: &Binding, is_hidden: bool) -> bool {
        let place = |behind: Option<Behind>, source| behind.and_then(Behind::rtp_host).unwrap_or(source);
        match is_hidden {
            true => spec.contact == self.contact,
            false => place(spec.behind, spec.flow.remote.ip()) == place(self.behind, self.source),
        }
    }

    /// Whether the binding is this phone's, whatever its public address was.
    fn continues(&self, Binding { spec, .. }: &Binding) -> bool {
        spec.call_id == self.call_id || (!self.device.is_empty() && spec.device == self.device)
    }
}

/// RFC 1918, RFC 3927, RFC 6598, RFC 7335 and RFC 4193.
fn is_private(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => {
            let is_shared = matches!(address.octets(), [100, 64..128, ..] | [192, 0, 0, _]);
            address.is_private() || address.is_link_local() || is_shared
        }
        IpAddr::V6(address) => address.is_unique_local(),
    }
}
