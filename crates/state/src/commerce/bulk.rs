//! One change of the plans, rate deck or limits of many customers, with a start day, a notice and an undo (decision
//! 0230). [`actions`] has its commands.

pub(crate) mod actions;
mod terms;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

pub use self::actions::ChangePreview;
pub use self::terms::{CustomerTerms, LimitName, SpendLimitName};
use super::{Standing, rows_of};
use crate::alerts::{Alert, AlertKind};
use crate::billing::Day;
use crate::billing::contract::Month;
use crate::billing::money::Money;
use crate::bounds::{DAY_MS, invalid};
use crate::config::{Common, ConfigChange, Kind, Plan, Tenant};
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::Refusal;
use crate::tables::{OrdMap, State};

/// How long after its start day a failed change raises its alert.
const ALERT_DAYS: i64 = 7;

/// The change that staff ask for.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ChangeRequest {
    #[n(1)]
    pub set: CustomerTerms,
    /// The plans that `set.plans` replaces. `None` stands for all.
    #[n(2)]
    pub replaces: Option<Vec<String>>,
    /// The first day in each customer's time zone. `None` for a change at once.
    #[n(3)]
    pub start: Option<Day>,
    #[n(4)]
    pub notify: bool,
    /// A paragraph for the notice.
    #[n(5)]
    pub message: String,
}

/// The state of a change for one of its customers.
///
/// - `waiting`: its start day has not come.
/// - `applied`: the customer has got the new settings.
/// - `unchanged`: the customer had them already.
/// - `failed`: the settings were refused on the start day, or the customer has left its seller.
/// - `cancelled`: the change was undone before its start.
/// - `reverted`: the customer has its former settings again.
/// - `kept`: the undo has left the customer alone, because its settings had changed since or the former ones were
///   refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ChangeStage {
    #[n(1)]
    Waiting,
    #[n(2)]
    Applied,
    #[n(3)]
    Unchanged,
    #[n(4)]
    Failed,
    #[n(5)]
    Cancelled,
    #[n(6)]
    Reverted,
    #[n(7)]
    Kept,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
struct CustomerProgress {
    #[n(1)]
    stage: ChangeStage,
    /// Set once the change was applied.
    #[n(2)]
    former: Option<Box<FormerTerms>>,
}

/// All that an undo gives back.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
struct FormerTerms {
    #[n(1)]
    settings: CustomerTerms,
    /// A change of plan never shortens a minimum term, so the former plans alone would not end the new plan's.
    #[n(2)]
    minimum_terms: OrdMap<String, Day>,
}

/// A change of many customers, and how far each has come.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CustomerChange {
    #[n(1)]
    pub id: u64,
    /// The reseller that has made it, or the provider.
    #[n(2)]
    pub seller: TenantId,
    #[n(3)]
    pub created: ClusterTime,
    #[n(4)]
    pub request: ChangeRequest,
    #[n(5)]
    pub undone: Option<ClusterTime>,
    #[n(6)]
    customers: OrdMap<TenantId, CustomerProgress>,
}

impl ChangeRequest {
    /// The new values for a customer that has these. One that has none of the replaced plans keeps its plans.
    fn following(&self, former: &CustomerTerms) -> CustomerTerms {
        let had = former.plans.as_deref().unwrap_or_default();
        let plans = self.set.plans.as_ref().map(|new| match &self.replaces {
            None => new.clone(),
            Some(ended) if !ended.is_empty() && !had.iter().any(|plan| ended.contains(plan)) => had.to_vec(),
            Some(ended) => {
                let kept = had.iter().filter(|plan| !ended.contains(plan) || new.contains(plan));
                kept.chain(new.iter().filter(|plan| !had.contains(plan))).cloned().collect()
            }
        });
        CustomerTerms { plans, ..self.set.clone() }
    }
}

impl CustomerChange {
    /// The changes that the provider and a tenant's reseller have made for the tenant.
    pub fn all_for(state: &State, tenant: TenantId) -> impl Iterator<Item = &CustomerChange> {
        let sellers = std::iter::once(TenantId::PROVIDER).chain(state.reseller(tenant));
        let all = sellers.flat_map(move |seller| rows_of(&state.commerce.customer_changes, seller));
        all.filter(move |change| change.customers.contains_key(&tenant))
    }

    /// The customers that still exist.
    pub fn stages<'a>(&'a self, common: &'a Common) -> impl Iterator<Item = (TenantId, ChangeStage)> + 'a {
        self.customers.keys().filter_map(move |tenant| Some((*tenant, self.stage_of(common, *tenant)?)))
    }

    pub fn stage_of(&self, common: &Common, tenant: TenantId) -> Option<ChangeStage> {
        let (stage, config) = (self.customers.get(&tenant)?.stage, common.tenant(tenant)?);
        // No midnight would start the change for such a tenant.
        let has_left = config.account.is_none() || common.has_moved(tenant) || !self.is_sold(common, tenant);
        Some(if stage == ChangeStage::Waiting && has_left { ChangeStage::Failed } else { stage })
    }

    pub fn is_waiting(&self, common: &Common) -> bool {
        self.stages(common).any(|(_, stage)| stage == ChangeStage::Waiting)
    }

    fn is_sold(&self, common: &Common, tenant: TenantId) -> bool {
        self.seller == TenantId::PROVIDER || common.reseller(tenant) == Some(self.seller)
    }

    fn former_of(&self, tenant: TenantId) -> Option<&FormerTerms> {
        self.customers.get(&tenant)?.former.as_deref()
    }

    /// The values that differ for a customer, before and after the change. Until it is applied, the former ones are
    /// those of the present.
    pub fn difference(&self, common: &Common, tenant: TenantId) -> Option<[CustomerTerms; 2]> {
        let before = match self.former_of(tenant) {
            Some(former) => former.settings.clone(),
            None => self.request.set.values_of(common.tenant(tenant)?),
        };
        let after = self.request.following(&before);
        Some([before.differing_from(&after), after.differing_from(&before)])
    }

    /// A customer's monthly fee of a plan and its price per extension, in the month in which the change starts.
    pub fn plan_price(&self, common: &Common, tenant: TenantId, plan: &Plan) -> (Money, Money) {
        let start = self.request.start.map_or(self.created, |day| ClusterTime(u64::from(day.0) * DAY_MS));
        common.plan_price_in(tenant, plan, Month::in_utc(start))
    }

    /// A customer's settings if the change were applied now. `None` if they would stay as they are.
    fn changed_settings(&self, state: &State, tenant: TenantId) -> Result<Option<Tenant>, Refusal> {
        let (config, request) = (state.known_tenant(tenant)?, &self.request);
        let why = if !self.is_sold(state, tenant) {
            reason!(NotAllowed, "is not a customer of this reseller")
        } else if state.is_moving(tenant) {
            reason!(WrongState, "is moving to another cluster, or has moved")
        } else if state.commerce.customer(tenant).standing() == Standing::Terminated {
            reason!(WrongState, "is terminated")
        } else if config.account.is_none() && (request.start.is_some() || request.set.needs_account()) {
            reason!(Required, "has no `account`, so only its limits can change, and only at once")
        } else {
            let changed = request.following(&request.set.values_of(config)).applied_to(config);
            return Ok((changed != *config).then_some(changed));
        };
        Err(invalid(format!("tenant {}", config.name), why))
    }

    /// The refusal that the change would get for a customer now.
    pub fn obstacle(&self, state: &State, tenant: TenantId) -> Option<Refusal> {
        let check = |changed: Option<Tenant>| state.check_changes(changed.map(ConfigChange::tenant).iter());
        self.changed_settings(state, tenant).and_then(check).err()
    }

    /// A customer's settings after an undo. `None` if the change is not applied, or one of its settings has changed
    /// since.
    pub fn reverted_settings(&self, common: &Common, tenant: TenantId) -> Option<Tenant> {
        let (config, [before, after]) = (common.tenant(tenant)?, self.difference(common, tenant)?);
        let is_revertible = self.stage_of(common, tenant) == Some(ChangeStage::Applied)
            && self.is_sold(common, tenant)
            && !common.is_moving(tenant)
            && after.values_of(config) == after;
        is_revertible.then(|| before.applied_to(config))
    }

    fn alert(&self, state: &State) -> Option<Alert> {
        let (start, today) = (self.request.start?, Day::in_utc(state.time));
        if self.undone.is_some() || !(start.plus(-1)..=start.plus(ALERT_DAYS)).contains(&today) {
            return None;
        }
        let is_missing = |tenant| self.difference(state, tenant).is_some_and(|[_, after]| !after.is_empty());
        let failed =
            self.stages(state).filter(|(tenant, stage)| *stage == ChangeStage::Failed && is_missing(*tenant));
        let (id, count) = (self.id, Some(failed.count()).filter(|count| *count > 0)?);
        let message = format!(
            "The customer change {id} of {start} has failed for {count} of its customers, who keep their former plans, \
             rate deck and limits."
        );
        let alert = Alert::warning(AlertKind::CustomerChangeFailed, &id.to_string(), message).of(self.seller);
        Some(Alert { is_tenants_own: self.seller != TenantId::PROVIDER, ..alert })
    }
}

pub(crate) fn alerts(state: &State) -> impl Iterator<Item = Alert> {
    state.commerce.customer_changes.values().filter_map(move |change| change.alert(state))
}

/// A plan or a rate deck stays while a change waits to give it to customers.
pub(super) fn removal_blocker(state: &State, kind: Kind, key: &str) -> Option<String> {
    let is_named = |set: &CustomerTerms| match kind {
        Kind::Plan => set.plans.iter().flatten().any(|plan| plan == key),
        _ => set.rate_deck.as_deref() == Some(key),
    };
    let mut all = state.commerce.customer_changes.values();
    let change = all.find(|change| is_named(&change.request.set) && change.is_waiting(state))?;
    Some(format!("is named by the customer change {}, which has yet to start", change.id))
}
