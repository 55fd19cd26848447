//! Keeps the subjects in step with the configuration: their rows, the number inventory, the recurring fees and the
//! redirect services.

use std::collections::BTreeSet;

use crate::apply::ApplyStep;
use crate::commerce::Commerce;
use crate::config::*;
use crate::ids::TenantId;
use crate::tables::{Effect, ResourceChange, State, Subject};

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
        HoldingChange::Device(mac) => {
            return state.commerce.redirect_handset(&state.common, &mut state.outbox, &mac);
        }
        HoldingChange::Plan(key) => {
            let users = state.referring_to(TenantId::PROVIDER, &Reference { kind: Kind::Plan, key });
            return billed.extend(users.filter_map(|by| state.index.by_name.get(&by.key)));
        }
        HoldingChange::Tenant(Some(former)) if state.reseller(tenant) != Some(former) => {
            state.billing.stop_meters(&state.common, former, tenant);
        }
        HoldingChange::NumberPut(number) => state.numbers.number_assigned(&state.common, tenant, &number),
        HoldingChange::NumberRemoved(number) => {
            crate::numbers::caller_id::withdraw(&mut state.common, tenant, &number);
            state.numbers.number_released(&state.common, step, tenant, &number)
        }
        HoldingChange::Tenant(_) | HoldingChange::Quantity => {}
    }
    billed.insert(tenant);
}

/// Releases the numbers, handsets, cards and fees of a tenant that is being removed.
pub(super) fn release_holdings(state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId) {
    let State { common, numbers, commerce, billing, outbox, .. } = state;
    for Number { number: key, .. } in common.all_of(tenant) {
        let change = ResourceChange { owner: tenant, kind: Kind::Number, key, effect: Effect::Removed };
        numbers.follow_resource(common, change);
        numbers.number_released(common, step, tenant, key);
    }
    let devices = common.all_of::<Device>(tenant).filter(|_| !common.is_staged(tenant));
    devices.for_each(|device| commerce.redirect_handset(common, outbox, &device.mac));
    commerce.end_business(common, outbox, step, tenant);
    common.reseller(tenant).into_iter().for_each(|reseller| billing.end_meters(common, reseller, tenant));
    billing.remove_meters(tenant);
    billing.keep_former_tenant(common, tenant);
}

/// Lets every subject follow a change that was made.
pub(super) fn follow_resource(state: &mut State, step: &mut ApplyStep<'_>, change: ResourceChange<'_>) {
    let (common, subjects) = state.subjects_mut();
    subjects.for_each(|subject| subject.follow_resource(common, change));
    state.speech.transcribe_new(&state.common, &mut state.commerce, &mut state.outbox, step, change);
    crate::certificates::follow_change(state, change);
    crate::bundles::follow_mailbox(state, change);
    crate::outbox::adopt_mail(state, change);
    crate::outbox::queue_invitation(state, change);
    if change.kind == Kind::CdrFeed {
        state.cursors.sync_feeds(&state.common, &state.archive);
    }
    if change.removes(Kind::Tenant) {
        let is_removed: fn(u64) -> bool = match legacy::keeps_tenant_rows(state) {
            true => legacy::is_always_removed,
            // Payments outlive their tenant, like its invoices and its ledger.
            false => |table| table != Commerce::TABLE.payments,
        };
        state.subjects_mut().1.for_each(|subject| subject.remove_rows_of(change.owner, is_removed));
    }
}
