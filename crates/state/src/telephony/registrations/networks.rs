//! `allowed_networks`: where the phones of a tenant or an extension may be.

use std::net::IpAddr;

use tandem_callflow::reason;

use super::{AuthFailureReason, BindingKey, BindingRow, NewBinding, UnbindReason};
use crate::alerts::{Alert, AlertKind};
use crate::apply::ApplyStep;
use crate::config::{Common, Kind, Network, ValidationError};
use crate::ids::TenantId;
use crate::tables::State;

const NETWORKS_MAX: usize = 100;

pub(crate) fn check(networks: Option<&[Network]>) -> Result<(), ValidationError> {
    let networks = networks.unwrap_or_default();
    if networks.len() <= NETWORKS_MAX && networks.iter().all(Network::is_well_formed) {
        return Ok(());
    }
    Err(ValidationError::new(
        "allowed_networks",
        reason!(BadList as bad_networks(most = NETWORKS_MAX), "is not a list of up to {NETWORKS_MAX} networks"),
    ))
}

/// Whether an extension's password is good from this address. The extension's list replaces its tenant's.
pub fn allows_phone_at(common: &Common, tenant: TenantId, number: &str, address: IpAddr) -> bool {
    let own = common.extension(tenant, number).and_then(|one| one.allowed_networks.as_deref());
    let networks = own.or_else(|| common.tenant(tenant)?.allowed_networks.as_deref());
    networks.is_none_or(|networks| networks.iter().any(|network| network.contains(address)))
}

/// The list of a tenant or an extension, as it is before a change.
pub(crate) struct FormerNetworks(Option<Vec<Network>>);

impl FormerNetworks {
    pub(crate) fn of(common: &Common, tenant: TenantId, kind: Kind, key: &str) -> FormerNetworks {
        FormerNetworks(match kind {
            Kind::Tenant => common.tenant(tenant).and_then(|one| one.allowed_networks.clone()),
            Kind::Extension => common.extension(tenant, key).and_then(|one| one.allowed_networks.clone()),
            _ => None,
        })
    }

    /// Ends the registrations that a changed list no longer allows. A thief would otherwise get calls until they expire.
    pub(crate) fn unbind_excluded(
        self,
        state: &mut State,
        step: &mut ApplyStep<'_>,
        (tenant, kind, key): (TenantId, Kind, &str),
    ) {
        let State { common, push, registrations, .. } = state;
        if self.0 == FormerNetworks::of(common, tenant, kind, key).0 {
            return;
        }
        let is_excluded = |spec: &NewBinding| {
            !allows_phone_at(
                common,
                tenant,
                &spec.number,
                spec.phone_address().unwrap_or(spec.flow.remote).ip(),
            )
        };
        push.remove_push_bindings(tenant, None, |one| is_excluded(&one.last.spec));
        let own = registrations.bindings().range((tenant, String::new(), BindingKey::FIRST)..);
        let excluded = own.take_while(|(row, _)| row.0 == tenant).filter(|(_, one)| is_excluded(&one.spec));
        for row in excluded.map(|(row, _)| row.clone()).collect::<Vec<BindingRow>>() {
            registrations.drop_binding(step, &row, UnbindReason::Removed);
        }
    }
}

/// One alert for each user whose right password has recently come from elsewhere.
pub fn alerts(state: &State, is_wanted: impl Fn(TenantId) -> bool) -> impl Iterator<Item = Alert> {
    let hold_ms = AlertKind::PasswordMisused.declaration().hold_minutes * 60_000;
    let recent = state.registrations.failures().values().filter(move |failure| {
        failure.report.why == AuthFailureReason::NetworkNotAllowed
            && state.time.since_ms(failure.last) < hold_ms
    });
    recent.filter_map(move |failure| {
        let (tenant, user, from) = (failure.report.tenant?, &failure.report.user, failure.report.from);
        let message = format!(
            "The right SIP password of {user} was refused from {from}, which is outside its allowed networks. \
             Change the password, unless that address is the user's."
        );
        is_wanted(tenant).then(|| Alert::warning(AlertKind::PasswordMisused, user, message).of(tenant).since(failure.since))
    })
}
