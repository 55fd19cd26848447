//! Makes, starts and undoes a change of many customers.

use std::collections::BTreeMap;
use std::sync::Arc;

use tandem_callflow::reason;

use super::{ChangeRequest, ChangeStage, CustomerChange, CustomerProgress, FormerTerms};
use crate::apply::{ApplyStep, Publication};
use crate::billing::money::Money;
use crate::billing::{Day, MoreLines};
use crate::bounds::{CHANGED_CUSTOMERS_MAX, CUSTOMER_CHANGES_KEPT, check_paragraphs, invalid};
use crate::commerce::{Topic, field_refusal, rows_of};
use crate::config::{ConfigChange, check_name, draft_change};
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::tables::{OrdMap, State};

const PLANS_MAX: usize = 64;
const START_DAYS_MAX: i64 = 731;

/// The dry run of a change.
#[derive(Debug, Clone)]
pub struct ChangePreview {
    /// Each customer that it would change is waiting.
    pub change: CustomerChange,
    pub changes: Vec<ConfigChange>,
    /// Each customer's fees of a whole month before and afterwards, at today's prices and with tax.
    pub fees: BTreeMap<TenantId, [Money; 2]>,
}

impl ChangeRequest {
    fn check(&self, state: &State, tenants: &[TenantId]) -> Result<(), Refusal> {
        let plans = || self.set.plans.iter().chain(&self.replaces).flatten();
        let is_too_early = |start: Day| tenants.iter().any(|one| start <= state.billing.today(state, *one));
        let (field, why) = if !(1..=CHANGED_CUSTOMERS_MAX).contains(&tenants.len()) {
            let why = reason!(
                BadList as out_of_range(least = 1, most = CHANGED_CUSTOMERS_MAX),
                "must name {least} to {most} customers"
            );
            ("tenants", why)
        } else if self.set.is_empty() {
            ("set", reason!(Required as required, "needs plans, a rate deck or a limit"))
        } else if self.replaces.is_some() && self.set.plans.is_none() {
            ("replaces", reason!(Required, "needs `set.plans`, which may be empty"))
        } else if plans().count() > PLANS_MAX {
            ("set", reason!(BadList as at_most(most = PLANS_MAX), "names more than {most} plans"))
        } else if self.start.is_some_and(is_too_early) {
            (
                "start",
                reason!(OutOfRange, "must be after today for each customer; omit it for a change at once"),
            )
        } else if self.start > Some(Day::in_utc(state.time).plus(START_DAYS_MAX)) {
            ("start", reason!(OutOfRange, "must be within two years"))
        } else {
            let names = plans().chain(&self.set.rate_deck).try_for_each(|name| check_name("set", name));
            return names.and_then(|()| check_paragraphs("message", &self.message)).map_err(field_refusal);
        };
        Err(invalid(field, why))
    }

    /// The record without an ID, and the changes that it would make now.
    fn plan(
        &self,
        state: &State,
        seller: TenantId,
        tenants: &[TenantId],
    ) -> Result<(CustomerChange, Vec<ConfigChange>), Refusal> {
        self.check(state, tenants)?;
        let (request, customers, mut changes) = (self.clone(), OrdMap::new(), BTreeMap::new());
        let mut change =
            CustomerChange { id: 0, seller, created: state.time, request, undone: None, customers };
        for &tenant in tenants {
            let changed = change.changed_settings(state, tenant)?;
            let stage = if changed.is_some() { ChangeStage::Waiting } else { ChangeStage::Unchanged };
            change.customers.insert(tenant, CustomerProgress { stage, former: None });
            changes.extend(changed.map(|config| (tenant, ConfigChange::tenant(config))));
        }
        if changes.is_empty() {
            return Err(Refusal::Conflict(reason!(WrongState, "this would change none of these customers")));
        }
        Ok((change, changes.into_values().collect()))
    }

    /// Refuses what the change itself would be refused for.
    pub fn preview(
        &self,
        state: &State,
        seller: TenantId,
        tenants: &[TenantId],
    ) -> Result<ChangePreview, Refusal> {
        let ((change, changes), mut draft) = (self.plan(state, seller, tenants)?, state.clone());
        changes.iter().try_for_each(|one| draft_change(&mut draft, one))?;
        let total =
            |of: &State, tenant| of.billing.monthly_total(of, &of.commerce, tenant, MoreLines::default());
        let fees =
            tenants.iter().map(|&tenant| (tenant, [total(state, tenant), total(&draft, tenant)])).collect();
        Ok(ChangePreview { change, changes, fees })
    }

    /// Stores the change, applies it unless it has a start day, and queues its notices. Returns its ID. The caller
    /// undoes all that after a refusal.
    pub(crate) fn make(
        &self,
        state: &mut State,
        step: &mut ApplyStep<'_>,
        seller: TenantId,
        tenants: &[TenantId],
    ) -> Result<u64, Refusal> {
        let (mut change, changes) = self.plan(state, seller, tenants)?;
        let changed = change.with_stage(ChangeStage::Waiting);
        if self.start.is_some() {
            state.check_changes(changes.iter())?;
        } else {
            for &tenant in &changed {
                let applied = change.once_applied(state, tenant);
                change.customers.insert(tenant, applied);
            }
            state.change_all(step, changes.iter())?;
        }
        make_room(state, seller)?;
        let id = state.commerce.next_commerce_id(&state.common);
        change.id = id;
        changed.iter().for_each(|tenant| change.notify(state, step, *tenant, Topic::CustomerChange(id)));
        step.effects
            .push(Publication::Audit(format!("make customer change {id} for {} tenants", changed.len())));
        change.store(state);
        Ok(id)
    }
}

/// Removes the seller's oldest change that has started, if it has as many as are kept.
fn make_room(state: &mut State, seller: TenantId) -> Result<(), Refusal> {
    let own = || rows_of(&state.commerce.customer_changes, seller);
    if own().count() < CUSTOMER_CHANGES_KEPT as usize {
        return Ok(());
    }
    let full =
        || Refusal::LimitReached { name: "waiting customer changes".into(), limit: CUSTOMER_CHANGES_KEPT };
    let oldest = own().find(|change| !change.is_waiting(&state.common)).ok_or_else(full)?.id;
    state.commerce.customer_changes.remove(&(seller, oldest));
    Ok(())
}

impl CustomerChange {
    fn with_stage(&self, stage: ChangeStage) -> Vec<TenantId> {
        self.customers.iter().filter(|(_, one)| one.stage == stage).map(|(tenant, _)| *tenant).collect()
    }

    fn set_stage(&mut self, tenant: TenantId, stage: ChangeStage) {
        if let Some(progress) = self.customers.get_mut(&tenant) {
            progress.stage = stage;
        }
    }

    /// A customer's progress once the change is applied to this state.
    fn once_applied(&self, state: &State, tenant: TenantId) -> CustomerProgress {
        let former = state.tenant(tenant).map(|config| FormerTerms {
            settings: self.request.set.values_of(config),
            minimum_terms: state.billing.minimum_terms(tenant),
        });
        CustomerProgress { stage: ChangeStage::Applied, former: former.map(Box::new) }
    }

    fn notify(&self, state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId, topic: Topic) {
        if self.request.notify && state.tenant(tenant).is_some() {
            state.commerce.queue_mail(&state.common, &mut state.outbox, step, tenant, topic);
        }
    }

    fn store(self, state: &mut State) {
        state.commerce.customer_changes.insert((self.seller, self.id), Arc::new(self));
    }

    fn start_for(&mut self, state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId) {
        let applied = self.once_applied(state, tenant);
        let started = state.atomically(step, |state, step| {
            let Some(config) = self.changed_settings(state, tenant)? else { return Ok(false) };
            state.change_all(step, [ConfigChange::tenant(config)].iter()).map(|_| true)
        });
        match started {
            Ok(true) => drop(self.customers.insert(tenant, applied)),
            Ok(false) => self.set_stage(tenant, ChangeStage::Unchanged),
            Err(_) => self.set_stage(tenant, ChangeStage::Failed),
        }
    }

    /// Returns whether the customer has its former settings again.
    fn revert_for(&self, state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId) -> bool {
        let Some(config) = self.reverted_settings(state, tenant) else { return false };
        let has_other_plans =
            self.difference(state, tenant).is_some_and(|[before, _]| before.plans.is_some());
        let change = [ConfigChange::tenant(config)];
        let is_reverted = state.atomically(step, |state, step| state.change_all(step, change.iter())).is_ok();
        if let Some(former) = self.former_of(tenant).filter(|_| is_reverted && has_other_plans) {
            state.billing.set_minimum_terms(tenant, former.minimum_terms.clone());
        }
        is_reverted
    }
}

/// Applies the changes whose start day has come for a tenant, in the order of those days. Call it before the tenant's
/// month is closed, so that a new month has only the new plans.
pub(crate) fn start_due(state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId, today: Day) {
    let is_due = |change: &&CustomerChange| {
        change.request.start <= Some(today) && change.stage_of(state, tenant) == Some(ChangeStage::Waiting)
    };
    let mut due: Vec<CustomerChange> =
        CustomerChange::all_for(state, tenant).filter(is_due).cloned().collect();
    due.sort_by_key(|change| (change.request.start, change.id));
    for mut change in due {
        change.start_for(state, step, tenant);
        change.store(state);
    }
}

/// Cancels the change for the customers that wait for it, and reverts it for the others.
pub(crate) fn undo(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    seller: TenantId,
    id: u64,
) -> Result<(), Refusal> {
    let stored = state.commerce.customer_changes.get(&(seller, id));
    let mut change =
        CustomerChange::clone(stored.ok_or_else(|| Refusal::NoSuch(format!("customer change {id}")))?);
    if change.undone.replace(step.now).is_some() {
        return Err(Refusal::Conflict(reason!(WrongState, "the change is undone already")));
    }
    for tenant in change.with_stage(ChangeStage::Waiting) {
        change.set_stage(tenant, ChangeStage::Cancelled);
        change.notify(state, step, tenant, Topic::CustomerChangeUndone(id));
    }
    for tenant in change.with_stage(ChangeStage::Applied) {
        if change.revert_for(state, step, tenant) {
            change.set_stage(tenant, ChangeStage::Reverted);
            change.notify(state, step, tenant, Topic::CustomerChangeUndone(id));
        } else {
            change.set_stage(tenant, ChangeStage::Kept);
        }
    }
    step.effects.push(Publication::Audit(format!("undo customer change {id}")));
    change.store(state);
    Ok(())
}
