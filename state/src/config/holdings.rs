//! Keeps the number inventory, the recurring fees and the redirect services in step with the configuration.

use std::collections::BTreeSet;

use crate::apply::ApplyStep;
use crate::billing::Billing;
use crate::commerce::Commerce;
use crate::config::*;
use crate::emergency::Emergency;
use crate::ids::TenantId;
use crate::numbers::Numbers;
use crate::tables::State;

/// The part of a change that matters here, noted before the change is made.
pub(super) enum HoldingChange {
    None,
    /// An extension or add-on comes or goes.
    Quantity,
    /// A tenant changes. It had this reseller.
    Tenant(Option<TenantId>),
    Plan(String),
    NumberPut(String),
    NumberRemoved(String),
    /// The device with this MAC address comes, goes or gets a new secret.
    Device(String),
}

impl Common {
    pub(super) fn before_change(&self, change: &ConfigChange) -> HoldingChange {
        match change {
            ConfigChange::Put { tenant, resource } => {
                let id = self.index.by_name.get(tenant).copied().unwrap_or_default();
                match resource {
                    AnyResource::Tenant(one) => HoldingChange::Tenant(
                        self.index.by_name.get(&one.name).and_then(|id| self.reseller(*id)),
                    ),
                    AnyResource::Plan(plan) => HoldingChange::Plan(plan.name.clone()),
                    AnyResource::Number(one) => HoldingChange::NumberPut(one.number.clone()),
                    AnyResource::Addon(_) => HoldingChange::Quantity,
                    AnyResource::Extension(one) if self.extension(id, &one.number).is_none() => {
                        HoldingChange::Quantity
                    }
                    AnyResource::Device(one)
                        if self
                            .find::<Device>(id, &one.mac)
                            .is_none_or(|known| known.secret != one.secret) =>
                    {
                        HoldingChange::Device(one.mac.clone())
                    }
                    _ => HoldingChange::None,
                }
            }
            ConfigChange::Remove { kind: Kind::Number, key, .. } => HoldingChange::NumberRemoved(key.clone()),
            ConfigChange::Remove { kind: Kind::Device, key, .. } => HoldingChange::Device(key.clone()),
            ConfigChange::Remove { kind: Kind::Extension | Kind::Addon, .. } => HoldingChange::Quantity,
            ConfigChange::Remove { .. } => HoldingChange::None,
        }
    }
}

/// Follows a change that was made, and adds to `billed` the tenants whose fees may differ now.
pub(super) fn follow_change(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    change: HoldingChange,
    billed: &mut BTreeSet<TenantId>,
) {
    match change {
        HoldingChange::None => return,
        HoldingChange::Device(mac) => return state.commerce.redirect_handset(&state.common, &mac),
        HoldingChange::Plan(key) => {
            let users = state.referring_to(TenantId::PROVIDER, &Reference { kind: Kind::Plan, key });
            return billed.extend(users.filter_map(|by| state.index.by_name.get(&by.key)));
        }
        HoldingChange::Tenant(Some(former)) if state.reseller(tenant) != Some(former) => {
            state.billing.stop_meters(&state.common, former, tenant);
        }
        HoldingChange::NumberPut(number) => state.numbers.number_assigned(&state.common, tenant, &number),
        HoldingChange::NumberRemoved(number) => {
            state.numbers.added_at.remove(&number);
            state.numbers.number_released(&state.common, step, tenant, &number);
        }
        HoldingChange::Tenant(_) | HoldingChange::Quantity => {}
    }
    billed.insert(tenant);
}

/// Releases the numbers, handsets and records of a tenant that is being removed.
pub(super) fn release_holdings(
    common: &Common,
    billing: &mut Billing,
    commerce: &mut Commerce,
    emergency: &mut Emergency,
    numbers_tables: &mut Numbers,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
) {
    let numbers: Vec<String> = common.all_of::<Number>(tenant).map(|one| one.number.clone()).collect();
    for number in &numbers {
        numbers_tables.added_at.remove(number);
        emergency.addresses.remove(&(tenant, number.clone()));
        numbers_tables.number_released(common, step, tenant, number);
    }
    emergency.calls.remove_tenant(tenant);
    let macs: Vec<String> = common.all_of::<Device>(tenant).map(|one| one.mac.clone()).collect();
    macs.iter().for_each(|mac| commerce.redirect_handset(common, mac));
    commerce.remove_business(common, billing, step, tenant);
}

/// Updates the tables after a resource was created, changed or removed.
pub(crate) fn follow_integration(state: &mut State, owner: TenantId, kind: Kind, key: &str) {
    state.counterparts.forget_errors(owner, kind, key);
    state.speech.follow_speech(&state.common, &mut state.commerce, owner, kind, key);
    state.push.follow_push_service(&state.common, kind, key);
    match kind {
        Kind::Webhook => state.webhooks.follow_webhook(&state.common, owner, key),
        Kind::ObjectStore => state.object_stores.follow_object_store(&state.common, key),
        Kind::IdentityProvider => state.identities.prune_links(&state.common, owner),
        Kind::User => state.identities.follow_user(&state.common, owner, key),
        _ => {}
    }
    state.crms.follow_crm(&state.common, owner, kind, key);
    state.chat.follow_chat(&state.common, owner, kind, key);
}

/// Removes the rows of a tenant that is being removed.
pub(crate) fn remove_integrations(state: &mut State, tenant: TenantId) {
    state.counterparts.forget_tenant_errors(tenant);
    state.speech.remove_transcripts(tenant);
    state.webhooks.remove_webhook_rows(&state.common, tenant);
    state.identities.prune_links(&state.common, tenant);
    state.identities.prune_links(&state.common, TenantId::PROVIDER);
    state.crms.remove_crm_rows(tenant);
    state.sms.remove_sms_of(tenant);
    state.line_tests.remove_line_tests(&|link| link.owner == tenant);
    state.chat.remove_chat(tenant);
}
