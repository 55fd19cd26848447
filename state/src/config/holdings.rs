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

impl State {
    /// Follows a change that was made, and adds to `billed` the tenants whose fees may differ now.
    pub(super) fn follow_change(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        change: HoldingChange,
        billed: &mut BTreeSet<TenantId>,
    ) {
        match change {
            HoldingChange::None => return,
            HoldingChange::Device(mac) => return self.commerce.redirect_handset(&self.common, &mac),
            HoldingChange::Plan(key) => {
                let users = self.referring_to(TenantId::PROVIDER, &Reference { kind: Kind::Plan, key });
                return billed.extend(users.filter_map(|by| self.index.by_name.get(&by.key)));
            }
            HoldingChange::Tenant(Some(former)) if self.reseller(tenant) != Some(former) => {
                self.billing.stop_meters(&self.common, former, tenant);
            }
            HoldingChange::NumberPut(number) => self.numbers.number_assigned(&self.common, tenant, &number),
            HoldingChange::NumberRemoved(number) => {
                self.numbers.added_at.remove(&number);
                self.numbers.number_released(&self.common, step, tenant, &number);
            }
            HoldingChange::Tenant(_) | HoldingChange::Quantity => {}
        }
        billed.insert(tenant);
    }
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

impl State {
    /// Updates the tables after a resource was created, changed or removed.
    pub(crate) fn follow_integration(&mut self, owner: TenantId, kind: Kind, key: &str) {
        self.counterparts.forget_errors(owner, kind, key);
        self.speech.follow_speech(&self.common, &mut self.commerce, owner, kind, key);
        self.push.follow_push_service(&self.common, kind, key);
        match kind {
            Kind::Webhook => self.webhooks.follow_webhook(&self.common, owner, key),
            Kind::ObjectStore => self.object_stores.follow_object_store(&self.common, key),
            Kind::IdentityProvider => self.identities.prune_links(&self.common, owner),
            Kind::User => self.identities.follow_user(&self.common, owner, key),
            _ => {}
        }
        self.crms.follow_crm(&self.common, owner, kind, key);
        self.chat.follow_chat(&self.common, owner, kind, key);
    }

    /// Removes the rows of a tenant that is being removed.
    pub(crate) fn remove_integrations(&mut self, tenant: TenantId) {
        self.counterparts.forget_tenant_errors(tenant);
        self.speech.remove_transcripts(tenant);
        self.webhooks.remove_webhook_rows(&self.common, tenant);
        self.identities.prune_links(&self.common, tenant);
        self.identities.prune_links(&self.common, TenantId::PROVIDER);
        self.crms.remove_crm_rows(tenant);
        self.sms.remove_sms_of(tenant);
        self.line_tests.remove_line_tests(&|link| link.owner == tenant);
        self.chat.remove_chat(tenant);
    }
}
