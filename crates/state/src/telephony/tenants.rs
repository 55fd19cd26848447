//! Tenants and their extensions, users, API tokens, desk phones, call forwarding and PINs.

pub(crate) mod account_codes;
pub(crate) mod blocklist;
pub(crate) mod brand;
pub(crate) mod calendar;
pub(crate) mod device;
pub(crate) mod extension;
pub(crate) mod feature_codes;
pub(crate) mod forwarding;
pub(crate) mod key_layout;
pub mod leaver;
pub mod legacy;
pub(crate) mod outbound_rules;
pub(crate) mod password;
pub(crate) mod pbx;
pub(crate) mod phone_transport;
pub(crate) mod pin;
pub(crate) mod pin_failures;
pub(crate) mod quiet_hours;
mod reach;
pub(crate) mod tenant;
pub(crate) mod token;
pub(crate) mod user;

use crate::config::{Common, Extension, Kind, Reference, Tenant, Token};
use crate::ids::TenantId;

pub use brand::{brand_for, branded_sender, branded_url, seller_brand};
pub use pin_failures::PinFailures;

impl Common {
    /// A tenant's name, or `#` and its id if the tenant was removed.
    pub fn tenant_name(&self, id: TenantId) -> String {
        self.tenant(id).map_or_else(|| format!("#{id}"), |tenant| tenant.name.clone())
    }

    /// Like [`Common::tenant_name`], for a record that may be the provider's, such as a call of a trunk test.
    pub fn owner_name(&self, id: TenantId) -> String {
        if id == TenantId::PROVIDER { "(provider)".to_owned() } else { self.tenant_name(id) }
    }

    /// Like [`Common::tenant_name`], but prefers the display name.
    pub fn tenant_label(&self, id: TenantId) -> String {
        self.tenant(id).map_or_else(|| format!("#{id}"), |tenant| tenant.label().to_owned())
    }

    /// Looks up a tenant by its SIP domain, ignoring case.
    pub fn tenant_by_domain(&self, domain: &str) -> Option<(TenantId, &Tenant)> {
        let id = self.index().claims.get(&(Kind::Tenant, domain.to_ascii_lowercase()))?.0;
        Some((id, self.tenant(id)?))
    }

    pub fn tenant_by_name(&self, name: &str) -> Option<(TenantId, &Tenant)> {
        let id = *self.index().by_name.get(name)?;
        Some((id, self.tenant(id)?))
    }

    pub fn tenant(&self, id: TenantId) -> Option<&Tenant> {
        self.all_of(id).next()
    }

    /// See [`Tenant::is_staged`].
    pub fn is_staged(&self, id: TenantId) -> bool {
        self.tenant(id).is_some_and(Tenant::is_staged)
    }

    /// See [`Tenant::is_off_net`].
    pub fn is_off_net(&self, id: TenantId) -> bool {
        self.tenant(id).is_some_and(Tenant::is_off_net)
    }

    /// The tenants whose reseller is the tenant `name`.
    pub fn resold_by<'a>(&'a self, name: &'a str) -> impl Iterator<Item = (TenantId, &'a Tenant)> {
        let rows = self
            .index()
            .customers
            .range((name.to_owned(), TenantId(0))..=(name.to_owned(), TenantId(u32::MAX)));
        rows.filter_map(|((_, id), ())| Some((*id, self.tenant(*id)?)))
    }

    pub fn extension(&self, tenant: TenantId, number: &str) -> Option<&Extension> {
        self.find(tenant, number)
    }

    /// The extensions whose phones ring for `number`: its own, and those where its user is logged in by hot desking.
    pub fn ringing_extensions<'a>(
        &'a self,
        tenant: TenantId,
        number: &'a str,
    ) -> impl Iterator<Item = &'a str> {
        let own = Reference { kind: Kind::Extension, key: number.to_owned() };
        let others = self.referring_to(tenant, &own).filter(|by| by.kind == Kind::Extension);
        std::iter::once(number).chain(others.map(|by| by.key.as_str()))
    }

    /// The extension as which the phones of `number` place calls: the hot-desk guest, or else `number` itself.
    pub fn effective_extension<'a>(&'a self, tenant: TenantId, number: &'a str) -> &'a str {
        let guest = self.extension(tenant, number).map(|desk| desk.guest.as_str());
        guest.filter(|guest| !guest.is_empty()).unwrap_or(number)
    }

    /// Whether the tenant's storage limit allows `more` bytes of prompts, voicemail and recordings.
    pub fn has_storage(&self, tenant: TenantId, more: u64) -> bool {
        let limit = self.tenant(tenant).and_then(|config| config.limits.storage_mb);
        let Some(limit) = limit.map(|limit| u64::from(limit) * 1_000_000) else { return true };
        self.index().usage.storage_of(tenant).saturating_add(more) <= limit
    }

    /// Looks up a token and its owner by the SHA-256 of its secret.
    pub fn token_by_hash(&self, hash: &[u8; 32]) -> Option<(TenantId, &Token)> {
        let from = (*hash, TenantId::PROVIDER, String::new());
        let ((found, owner, id), ()) = self.index().tokens.range(from..).next()?;
        (found == hash).then(|| Some((*owner, self.find::<Token>(*owner, id)?)))?
    }
}
