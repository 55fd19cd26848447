//! The provider's stock of desk phones.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::billing::address::check_line;
use crate::bounds::HANDSETS_MAX;
use crate::commerce::{Commerce, Work};
use crate::config::{
    Common, Device, Kind, LiveField, Product, ProductKind, RedirectService, Reference, Resource,
    ValidationError,
};
use crate::ids::{ClusterTime, TenantId};
use crate::outbox::Outbox;
use crate::tables::State;
use crate::tenants::device::{check_mac, mac};

/// A desk phone in the provider's stock. An order for its product assigns it to a tenant as a device.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Handset {
    /// MAC address. 12 hexadecimal digits, with or without colons or hyphens. Example: `"00:15:65:aa:bb:cc"`.
    #[n(1)]
    #[serde(deserialize_with = "mac")]
    pub mac: String,
    /// Product. The name of a product of the kind `hardware`. Example: `"t54w"`.
    #[n(2)]
    pub product: String,
    /// Serial number. The vendors' redirect services require it. Example: `"8146119120001234"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub serial: String,
    /// The tenant and ID of the order that reserved or bought it.
    #[n(4)]
    #[serde(skip)]
    pub order: Option<(TenantId, u64)>,
    /// When the vendor's redirect service accepted it.
    #[n(5)]
    #[serde(skip)]
    pub redirected: Option<ClusterTime>,
}

fn stored<'a>(common: &'a Common, mac: &str) -> Option<&'a Handset> {
    common.find(TenantId::PROVIDER, mac)
}

impl Resource for Handset {
    const NOUN: &'static str = "handset";
    const KEY: &'static str = "mac";
    const LIVE_FIELDS: &'static [LiveField] = &[
        LiveField {
            name: "tenant",
            description: "Tenant. The tenant that ordered the phone or has it as a device. Null while it is in stock. \
                Example: `\"acme\"`.",
            value: |state, _, mac| {
                let buyer = stored(state, mac).and_then(|one| state.handset_holder(one));
                buyer.map_or(Value::Null, |tenant| state.tenant_name(tenant).into())
            },
        },
        LiveField {
            name: "redirected_at",
            description: "Redirected. When the vendor's redirect service accepted the phone, or null. \
                Example: `\"2026-11-22T13:16:22.000Z\"`.",
            value: |state, _, mac| {
                stored(state, mac).and_then(|one| one.redirected).map(ClusterTime::rfc3339).into()
            },
        },
    ];
    const LISTS_LIVE_FIELDS: bool = true;
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = HANDSETS_MAX;

    fn key(&self) -> &str {
        &self.mac
    }

    fn normalize_key(written: &str) -> String {
        Device::normalize_key(written)
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_mac(&self.mac)?;
        check_line("serial", &self.serial)
    }

    fn keep_runtime_fields(&mut self, former: &Handset) {
        (self.order, self.redirected) = (former.order, former.redirected);
    }

    fn refers_to(&self) -> Vec<Reference> {
        vec![Reference { kind: Kind::Product, key: self.product.clone() }]
    }

    fn check_against_state(&self, state: &State, _: TenantId) -> Result<(), ValidationError> {
        match state.find::<Product>(TenantId::PROVIDER, &self.product).map(|product| product.kind) {
            Some(ProductKind::Hardware) => Ok(()),
            _ => Err(ValidationError::new(
                "product",
                reason!(Mismatch, "must be a product of the kind `hardware`"),
            )),
        }
    }

    fn is_ordered(&self, _: &State, _: TenantId) -> bool {
        self.order.is_some()
    }
}

impl Common {
    /// The handsets of a product that can be ordered.
    pub fn handsets_in_stock<'a>(&'a self, product: &str) -> impl Iterator<Item = &'a Handset> + use<'a> {
        let own = Reference { kind: Kind::Product, key: product.to_owned() };
        let all = self.referring_to(TenantId::PROVIDER, &own).filter(|by| by.kind == Kind::Handset);
        all.filter_map(|by| stored(self, &by.key)).filter(|one| self.handset_holder(one).is_none())
    }

    pub(crate) fn handset_holder(&self, handset: &Handset) -> Option<TenantId> {
        let owner =
            || self.index().claims.get(&(Kind::Device, handset.mac.clone())).map(|(tenant, _)| *tenant);
        handset.order.map(|(tenant, _)| tenant).or_else(owner)
    }

    pub(crate) fn update_handset(&mut self, mac: &str, update: impl FnOnce(&mut Handset)) {
        let Some(mut handset) = stored(self, mac).cloned() else { return };
        update(&mut handset);
        self.put_resource(TenantId::PROVIDER, handset);
    }

    /// The redirect service for a handset's vendor.
    pub fn redirect_service_of(&self, handset: &Handset) -> Option<&RedirectService> {
        let product = self.find::<Product>(TenantId::PROVIDER, &handset.product)?;
        self.all_of::<RedirectService>(TenantId::PROVIDER)
            .find(|service| service.kind.vendor() == product.vendor)
    }
}

impl Commerce {
    /// Has the redirect service updated after an ordered handset's device was added, removed or given a new secret.
    pub(crate) fn redirect_handset(&mut self, common: &Common, outbox: &mut Outbox, mac: &str) {
        let known = stored(common, mac).filter(|one| one.order.is_some() || one.redirected.is_some());
        if known.is_some_and(|one| common.redirect_service_of(one).is_some()) {
            self.queue_work(common, outbox, Work::Redirect(mac.to_owned()));
        }
    }
}
