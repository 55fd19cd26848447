//! Trunks that belong to one tenant, and which trunks a tenant may use (decision 0116).

use tandem_callflow::{Message, Reason, message, reason};

use super::Trunk;
use crate::bounds::TRUNKS_MAX;
use crate::config::{Common, Tenant, ValidationError};
use crate::ids::TenantId;

/// The most trunks that one tenant can have.
const OWN_TRUNKS_MAX: usize = 16;
/// The most trunks that all tenants together can have.
const ALL_OWN_TRUNKS_MAX: usize = 20_000;

impl Trunk {
    /// Whether this is the own trunk of the tenant with this name.
    pub fn belongs_to(&self, tenant: &str) -> bool {
        self.tenant.as_deref() == Some(tenant)
    }

    /// Whether the trunk may carry the calls of the tenant with this name.
    pub fn serves(&self, tenant: &str) -> bool {
        self.teams.is_none() && self.tenant.as_deref().is_none_or(|owner| owner == tenant)
    }

    /// Whether the tenant's emergency calls may use the trunk, if only as the last resort.
    pub fn takes_emergency_calls(&self, tenant: &crate::config::Tenant) -> bool {
        let is_outbound = !self.prefixes.is_empty()
            || self.emergency_preferred.is_some()
            || tenant.named_trunks().any(|name| *name == self.name);
        self.serves(&tenant.name) && is_outbound
    }

    /// Whether the trunk registers, is pinged and brings calls. That of a staged tenant still belongs to the old
    /// system.
    pub fn is_in_service(&self, common: &Common) -> bool {
        let owner = self.tenant.as_deref().and_then(|name| common.tenant_by_name(name));
        owner.is_none_or(|(_, owner)| !owner.is_off_net())
    }

    /// Whether Tandem keeps a registration at the carrier at present.
    pub fn is_registering(&self, common: &Common) -> bool {
        self.registers() && self.is_in_service(common)
    }

    /// The field in which the tenant names this trunk, although it may not.
    fn misused_by(&self, tenant: &Tenant) -> Option<&'static str> {
        if tenant.fallback_trunk.as_ref() == Some(&self.name) && !self.belongs_to(&tenant.name) {
            return Some("fallback_trunk");
        }
        (!self.serves(&tenant.name) && tenant.named_trunks().any(|name| *name == self.name))
            .then_some("outbound_rules")
    }

    pub(super) fn check_tenant(&self, common: &Common) -> Result<(), ValidationError> {
        let refuse = |why: Reason| Err(ValidationError::new("tenant", why));
        let mut tenants = common.config().tenants.values();
        if let Some((user, field)) = tenants.find_map(|one| Some((&one.name, self.misused_by(one)?))) {
            return refuse(reason!(
                InUse,
                "does not let tenant {user} use the trunk, which its `{field}` names"
            ));
        }
        if common.is_own_trunk(&self.name) && !common.index().trunks.has_room_for(self) {
            return refuse(reason!(TooMany, "cannot be removed: the provider has {TRUNKS_MAX} trunks"));
        }
        let Some(owner) = &self.tenant else { return Ok(()) };
        if common.tenant_by_name(owner).is_none() {
            return refuse(reason!(UnknownReference, "is not a tenant"));
        }
        if self.teams.is_some() || !self.rate_deck.is_empty() || self.inbound_rate_deck.is_some() {
            return refuse(reason!(NotApplicable, "cannot be set on a trunk with `teams` or a rate deck"));
        }
        if common.own_trunks(owner).filter(|other| other.name != self.name).count() >= OWN_TRUNKS_MAX {
            return refuse(reason!(TooMany, "has {OWN_TRUNKS_MAX} trunks already"));
        }
        if common.index().trunks.own_count() >= ALL_OWN_TRUNKS_MAX && !common.is_own_trunk(&self.name) {
            return refuse(reason!(TooMany, "cannot be set: the tenants have {ALL_OWN_TRUNKS_MAX} trunks"));
        }
        Ok(())
    }
}

impl Common {
    /// The trunks that belong to the tenant with this name.
    pub fn own_trunks<'a>(&'a self, tenant: &'a str) -> impl Iterator<Item = &'a Trunk> {
        self.index().trunks.of_tenant(tenant)
    }

    /// Whether the trunk with this name belongs to a tenant, so that the provider charges nothing for its calls.
    pub fn is_own_trunk(&self, name: &str) -> bool {
        self.find::<Trunk>(TenantId::PROVIDER, name).is_some_and(|trunk| trunk.tenant.is_some())
    }

    /// The trunk to the system from which the tenant is being moved.
    pub fn fallback_trunk(&self, tenant: TenantId) -> Option<&Trunk> {
        let config = self.tenant(tenant)?;
        let trunk = self.find::<Trunk>(TenantId::PROVIDER, config.fallback_trunk.as_deref()?)?;
        trunk.belongs_to(&config.name).then_some(trunk)
    }
}

/// The trunks that a tenant names and may not use, each as a field and why it is wrong. A reseller must not learn from
/// the text whether another tenant has a trunk of that name.
pub(crate) fn unusable_trunks(common: &Common, tenant: &Tenant) -> Vec<(String, Message)> {
    let fault = |name: &String| {
        let missing =
            if tenant.fallback_trunk.as_ref() == Some(name) { "fallback_trunk" } else { "outbound_rules" };
        let trunk = common.find::<Trunk>(TenantId::PROVIDER, name);
        let field = trunk.map_or(Some(missing), |trunk| trunk.misused_by(tenant))?;
        let wanted = if field == "fallback_trunk" { "of the tenant" } else { "that the tenant may use" };
        Some((
            format!("tenant {} {field}", tenant.name),
            message!(missing(name), "names {name}, which is not a trunk {wanted}"),
        ))
    };
    tenant.named_trunks().filter_map(fault).collect()
}

/// Why a trunk cannot be removed, if a tenant names it.
pub(crate) fn removal_blocker(common: &Common, trunk: &str) -> Option<String> {
    let user = common.config().tenants.values().find(|one| one.named_trunks().any(|name| name == trunk))?;
    Some(format!("is named by the `outbound_rules` or `fallback_trunk` of tenant {}", user.name))
}

#[cfg(test)]
mod tests;
