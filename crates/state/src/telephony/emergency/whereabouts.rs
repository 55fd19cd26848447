//! Where a phone is, and so which number and address its emergency call presents. Hot desking, privacy and forwarding
//! play no part.

use std::net::IpAddr;

use serde_json::{Value, json};

use crate::config::{Device, LiveField, Location, Number, PostalAddress};
use crate::ids::TenantId;
use crate::numbers::caller_id;
use crate::registrations::Binding;
use crate::tables::State;

/// The phone that makes an emergency call.
#[derive(Debug, Clone, Copy, Default)]
pub struct CallingPhone<'a> {
    /// The phone's own extension, and not that of a hot-desk guest.
    pub extension: &'a str,
    /// The MAC address of a provisioned device; otherwise empty.
    pub device: &'a str,
    pub source: Option<IpAddr>,
    /// One of its own DIDs that a PBX asserts.
    pub asserted: Option<&'a str>,
}

impl<'a> CallingPhone<'a> {
    pub fn of_binding(Binding { spec, .. }: &'a Binding) -> CallingPhone<'a> {
        let source = spec.phone_address().map(|address| address.ip());
        CallingPhone { extension: &spec.number, device: &spec.device, source, asserted: None }
    }

    /// The phone that has registered last for an extension, or the extension alone if it has none.
    pub fn of_extension(state: &'a State, tenant: TenantId, extension: &'a str) -> CallingPhone<'a> {
        let newest =
            state.registrations.bindings_of(tenant, extension).max_by_key(|binding| binding.revision);
        newest.map_or(CallingPhone { extension, ..CallingPhone::default() }, CallingPhone::of_binding)
    }
}

/// The rule that has found a location.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum LocatedBy {
    /// A PBX asserts the location's callback number.
    Pbx,
    Device,
    Network,
    Extension,
    Default,
}

/// The number and address that an emergency call presents.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Whereabouts<'a> {
    pub location: Option<(&'a Location, LocatedBy)>,
    /// `None` if the tenant has no DID.
    pub callback: Option<&'a str>,
    pub address: Option<&'a PostalAddress>,
}

impl<'a> Whereabouts<'a> {
    /// Without a location, a phone presents its ordinary number, and that DID's `emergency_address`.
    pub fn of(state: &'a State, tenant: TenantId, phone: CallingPhone<'a>) -> Whereabouts<'a> {
        let location = locate(state, tenant, phone);
        // A DID can be ported away while a location still names it.
        let own = location.and_then(|(location, _)| state.find::<Number>(tenant, &location.callback));
        let ordinary = || phone.asserted.or_else(|| caller_id::presented(state, tenant, phone.extension));
        let callback = own.map(|did| did.number.as_str()).or_else(ordinary);
        let of_did = || state.find::<Number>(tenant, callback?)?.emergency_address.as_ref();
        Whereabouts { location, callback, address: location.map(|(one, _)| &one.address).or_else(of_did) }
    }

    pub(crate) const FIELD: LiveField = LiveField {
        name: "emergency",
        description: "Emergency call. What a call from the phone that registered last would present: `callback`, \
            `address`, the name of the `location`, and in `located_by` whether the `device`, the `network`, the \
            `extension` or the tenant's `default` names it. Example: `{\"callback\":\"+442079460100\",\"address\":null,\
            \"location\":null,\"located_by\":null}`.",
        value: |state, tenant, extension| {
            Whereabouts::of(state, tenant, CallingPhone::of_extension(state, tenant, extension)).to_json()
        },
    };

    fn to_json(self) -> Value {
        let (location, by) = self.location.map(|(location, by)| (&location.name, by)).unzip();
        json!({"callback": self.callback, "address": self.address, "location": location, "located_by": by})
    }
}

fn locate<'a>(
    state: &'a State,
    tenant: TenantId,
    phone: CallingPhone<'_>,
) -> Option<(&'a Location, LocatedBy)> {
    let all = || state.all_of::<Location>(tenant);
    let named = |name: Option<&String>, by| Some((state.find::<Location>(tenant, name?)?, by));
    let of_pbx = || {
        // Several floors can share a callback number, so the other rules decide among them.
        let mut asserted = all().filter(|location| Some(location.callback.as_str()) == phone.asserted);
        asserted.next().filter(|_| asserted.next().is_none()).map(|location| (location, LocatedBy::Pbx))
    };
    let of_device =
        || named(state.find::<Device>(tenant, phone.device)?.location.as_ref(), LocatedBy::Device);
    let of_network = || {
        let source = phone.source?.to_canonical();
        let networks =
            all().flat_map(|location| location.networks.iter().map(move |network| (network, location)));
        let matching = networks.filter(|(network, _)| network.contains(source));
        // Two sites can share a VPN's address.
        let own = state.extension(tenant, phone.extension).and_then(|one| one.location.as_ref());
        let (_, location) = matching.min_by_key(|(network, location)| {
            (std::cmp::Reverse(network.bits), own != Some(&location.name))
        })?;
        Some((location, LocatedBy::Network))
    };
    let of_extension =
        || named(state.extension(tenant, phone.extension)?.location.as_ref(), LocatedBy::Extension);
    let of_tenant = || named(state.tenant(tenant)?.default_location.as_ref(), LocatedBy::Default);
    of_pbx().or_else(of_device).or_else(of_network).or_else(of_extension).or_else(of_tenant)
}
