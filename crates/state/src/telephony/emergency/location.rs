//! The location resource: a place where phones are.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::resource::check_name;
use crate::config::{
    Kind, LiveField, Network, PostalAddress, Reference, Resource, ResourceEnv, ValidationError, check_e164,
    check_email,
};
use crate::emergency::street::StreetParts;
use crate::ids::TenantId;
use crate::tables::State;

const PER_TENANT_MAX: usize = 1_000;
const NETWORKS_MAX: usize = 64;
const CONTACTS_MAX: usize = 10;

/// A place where phones are: a civic address with a callback number. An emergency call uses the location of its device,
/// else of its source address, else of the phone's own extension, else the tenant's `default_location`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Location {
    /// Name. Identifies the location in its tenant. 1 to 63 letters, digits, `.`, `_` and `-`. Example: `"leeds"`.
    #[n(1)]
    pub name: String,
    /// Display name. The name that the console and e-mails show, up to 128 bytes. Without one, it is `name`. If
    /// omitted, it keeps its value; an empty string removes it. Example: `"Leeds Office"`.
    #[n(160)]
    #[field(kept(by = crate::names::complete))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub display_name: Option<String>,
    /// Callback number. The DID of the tenant that emergency calls from here present. For an hour after such a call, it
    /// also rings the phone that called. Required. Example: `"+442079460100"`.
    #[n(2)]
    pub callback: String,
    /// Address. Where emergency services are sent. Give the floor or room in `street_2`. Required.
    #[n(3)]
    pub address: PostalAddress,
    /// Networks. Up to 64 source addresses or networks from which the phones here reach Tandem; behind NAT, the public
    /// ones. The longest prefix wins. Example: `["203.0.113.0/24"]`.
    #[n(4)]
    #[schema(value_type = Vec<String>)]
    pub networks: Vec<Network>,
    /// Contacts. Up to 10 e-mail addresses that are notified of each emergency call from here. If empty, the tenant's
    /// administrators are. Example: `["security@acme.example"]`.
    #[n(5)]
    pub notify: Vec<String>,
    /// Street in parts. The street as carriers get it with the call. Without it, Tandem looks for the house number in
    /// the address. If omitted, it keeps its value while the address stays the same; an empty object removes it.
    #[n(6, since = 6)]
    #[field(kept(in_prepare))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub street_parts: Option<StreetParts>,
}

impl Location {
    /// The name that people see.
    pub fn label(&self) -> &str {
        self.display_name.as_deref().unwrap_or(&self.name)
    }

    /// The reference that the field `location` of another resource makes.
    pub(crate) fn reference(name: Option<&str>) -> impl Iterator<Item = Reference> + use<> {
        Reference::unless_empty(Kind::Location, name.unwrap_or_default())
    }
}

impl Resource for Location {
    const NOUN: &'static str = "location";
    const KEY: &'static str = "name";
    const LIVE_FIELDS: &'static [LiveField] = &[super::registration::LOCATION_FIELD];
    const LISTS_LIVE_FIELDS: bool = true;

    fn key(&self) -> &str {
        &self.name
    }

    fn prepare(
        &mut self,
        former: Option<&Self>,
        _: &str,
        _: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        let kept = former
            .filter(|former| former.address == self.address)
            .and_then(|former| former.street_parts.clone());
        self.street_parts =
            self.street_parts.take().or(kept).filter(|parts| *parts != StreetParts::default());
        Ok(())
    }

    fn check(&self) -> Result<(), ValidationError> {
        crate::names::check(self.display_name.as_deref())?;
        check_name("name", &self.name)?;
        check_e164("callback", &self.callback)?;
        self.address.check("address")?;
        self.street_parts.as_ref().map_or(Ok(()), StreetParts::check)?;
        // ISO 3166-1 assigns none of these. `UK` is the common mistake.
        if matches!(self.address.country.as_bytes(), b"UK" | b"EU" | b"AA" | b"ZZ" | [b'Q', b'M'..=b'Z']) {
            return Err(ValidationError::new(
                "address",
                reason!(BadCountry as expects(example = "GB"), "needs an ISO 3166-1 country code, such as {example}"),
            ));
        }
        if self.networks.len() > NETWORKS_MAX {
            return Err(ValidationError::new(
                "networks",
                reason!(BadList as at_most(most = NETWORKS_MAX), "has more than {NETWORKS_MAX} entries"),
            ));
        }
        if self.notify.len() > CONTACTS_MAX {
            return Err(ValidationError::new(
                "notify",
                reason!(BadList as at_most(most = CONTACTS_MAX), "has more than {CONTACTS_MAX} addresses"),
            ));
        }
        self.notify.iter().try_for_each(|address| check_email("notify", address))
    }

    fn check_against_state(&self, state: &State, tenant: TenantId) -> Result<(), ValidationError> {
        let others = state.all_of::<Location>(tenant).filter(|other| other.name != self.name);
        if others.count() >= PER_TENANT_MAX {
            return Err(ValidationError::new(
                "name",
                reason!(
                    TooMany as limit_reached(most = PER_TENANT_MAX),
                    "exceeds the {PER_TENANT_MAX} locations of a tenant"
                ),
            ));
        }
        Ok(())
    }
}
