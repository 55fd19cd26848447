//! Dunning: the steps that follow when an invoice is overdue, or an account without invoices is overdrawn.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::catalog::product::check_prices;
use super::{Standing, Topic};
use crate::apply::ApplyStep;
use crate::billing::money::Money;
use crate::billing::{Billing, Receivable};
use crate::bounds::{DAY_MS, PARTNERS_MAX};
use crate::commerce::Commerce;
use crate::config::{Common, Resource, ValidationError, check_name};
use crate::ids::{ClusterTime, TenantId};
use crate::outbox::Outbox;

/// The policy of tenants that name none.
const DEFAULT_POLICY: &str = "default";
const STEPS_MAX: usize = 10;

/// The action of a dunning step. Each also sends an e-mail.
///
/// - `remind`: only the e-mail.
/// - `restrict`: outbound calls are refused.
/// - `suspend`: all calls are refused.
///
/// Emergency calls always work.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize, ToSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum DunningAction {
    #[default]
    #[n(1)]
    Remind,
    #[n(2)]
    Restrict,
    #[n(3)]
    Suspend,
}

/// One step of a dunning policy.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DunningStep {
    /// Days overdue. The step is taken this many days after the due date. Example: `7`.
    #[n(1)]
    pub after_days: u32,
    /// Action. A reminder, a restriction or a suspension.
    #[n(2)]
    pub action: DunningAction,
}

/// The steps that Tandem takes while a tenant's oldest unpaid invoice is overdue. Payment undoes them at once.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct DunningPolicy {
    /// Name. The policy `default` applies to all tenants that name no other. Example: `"default"`.
    #[n(1)]
    pub name: String,
    /// Steps. Up to 10 steps, in order of their days.
    #[n(2)]
    pub steps: Vec<DunningStep>,
    /// Tolerance. No step is taken while all overdue amounts together are at most this much. Example: `"1.00"`.
    #[n(3)]
    #[serde(skip_serializing_if = "Money::is_zero")]
    #[schema(value_type = String)]
    pub tolerance: Money,
    /// Act on balances. For the policy `default`: the steps also apply to accounts without invoices, from the day on
    /// which the balance goes beyond the credit limit.
    #[n(4, since = 5)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub on_balance: bool,
}

impl Resource for DunningPolicy {
    const NOUN: &'static str = "dunning policy";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const SERVES_TENANTS: bool = true;
    const MAX: usize = PARTNERS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        if self.steps.len() > STEPS_MAX || !self.steps.is_sorted_by_key(|step| step.after_days) {
            return Err(ValidationError::new(
                "steps",
                reason!(BadList as at_most(most = STEPS_MAX), "must be at most {STEPS_MAX}, in order of their days"),
            ));
        }
        if self.on_balance && self.name != DEFAULT_POLICY {
            return Err(ValidationError::new(
                "on_balance",
                reason!(
                    NotApplicable,
                    "is only for the policy `default`: an account without invoices names no policy"
                ),
            ));
        }
        check_prices(&[("tolerance", self.tolerance)])
    }
}

/// The dunning steps that have been taken for a tenant.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct Dunning {
    #[n(1)]
    pub steps: u32,
    /// The most severe of their actions.
    #[n(2)]
    pub action: Option<DunningAction>,
}

impl Dunning {
    pub(crate) fn standing(self) -> Standing {
        match self.action {
            None | Some(DunningAction::Remind) => Standing::Active,
            Some(DunningAction::Restrict) => Standing::Restricted,
            Some(DunningAction::Suspend) => Standing::Suspended,
        }
    }
}

impl Common {
    /// The dunning policy that applies to a tenant.
    pub fn dunning_policy(&self, tenant: TenantId) -> Option<&DunningPolicy> {
        let named =
            self.tenant(tenant)?.account.as_ref()?.invoices.as_ref().map(|settings| &settings.dunning);
        self.find(
            TenantId::PROVIDER,
            named.filter(|name| !name.is_empty()).map_or(DEFAULT_POLICY, String::as_str),
        )
    }
}

impl Billing {
    /// The amount beyond the credit limit that dunning asks of an account without invoices.
    pub fn dunned_overdraft(&self, common: &Common, tenant: TenantId) -> Option<Money> {
        let overdraft = Some(self.overdraft(common, tenant)).filter(|amount| *amount > Money(0))?;
        let has_invoices = common.tenant(tenant)?.account.as_ref()?.invoices.is_some();
        (!has_invoices && !common.is_staged(tenant) && common.dunning_policy(tenant)?.on_balance)
            .then_some(overdraft)
    }

    /// The tenants that have a [`Billing::dunned_overdraft`].
    pub(super) fn overdrawn_tenants(&self, common: &Common) -> Vec<TenantId> {
        if !common.find::<DunningPolicy>(TenantId::PROVIDER, DEFAULT_POLICY).is_some_and(|one| one.on_balance)
        {
            return Vec::new();
        }
        self.accounts()
            .keys()
            .copied()
            .filter(|tenant| self.dunned_overdraft(common, *tenant).is_some())
            .collect()
    }
}

impl Commerce {
    /// Whether an overdraft has begun or ended since the last [`Commerce::update_dunning`].
    pub(super) fn has_overdraft_changed(&self, common: &Common, billing: &Billing, tenant: TenantId) -> bool {
        self.customer(tenant).overdrawn_since.is_some() != billing.dunned_overdraft(common, tenant).is_some()
    }

    /// The steps that should have been taken by `now`.
    pub(crate) fn dunning_at(
        &self,
        common: &Common,
        billing: &Billing,
        tenant: TenantId,
        now: ClusterTime,
    ) -> Dunning {
        if common.is_staged(tenant) {
            return self.customer(tenant).dunning;
        }
        let now = common.clock.confirmed(now);
        let overdraft = self.customer(tenant).overdrawn_since.zip(billing.dunned_overdraft(common, tenant));
        // A direct debit pauses the dunning of its invoice.
        let is_dunned = |(number, one): &(&str, &Receivable)| {
            one.due <= now && self.pending_debit(tenant, number).is_none()
        };
        let invoices = || billing.receivables_of(tenant).filter(is_dunned);
        let unpaid = || invoices().map(|(_, one)| (one.due, one.open)).chain(overdraft);
        let overdue = || unpaid().filter(|(due, _)| *due <= now);
        let is_postponed = self.customer(tenant).postponed_until.is_some_and(|until| now < until);
        let oldest = overdue().map(|(due, _)| due).min().filter(|_| !is_postponed);
        let Some((due, policy)) = oldest.and_then(|due| Some((due, common.dunning_policy(tenant)?))) else {
            return Dunning::default();
        };
        let is_tolerated = overdue().map(|(_, open)| open).sum::<Money>() <= policy.tolerance;
        let is_taken =
            |step: &&DunningStep| !is_tolerated && now.since_ms(due) / DAY_MS >= step.after_days.into();
        let taken = policy.steps.iter().filter(is_taken);
        Dunning {
            steps: u32::try_from(taken.clone().count()).unwrap_or(0),
            action: taken.map(|one| one.action).max(),
        }
    }

    /// Takes the steps that are due, or undoes those that no longer are.
    pub(crate) fn update_dunning(
        &mut self,
        common: &Common,
        outbox: &mut Outbox,
        billing: &Billing,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
    ) {
        if self.has_overdraft_changed(common, billing, tenant) {
            let since = billing.dunned_overdraft(common, tenant).map(|_| common.clock.confirmed(step.now));
            self.update_customer(step, tenant, |customer| customer.overdrawn_since = since);
        }
        let (former, now) =
            (self.customer(tenant).dunning, self.dunning_at(common, billing, tenant, step.now));
        if former == now {
            return;
        }
        self.update_customer(step, tenant, |customer| customer.dunning = now);
        match now.action {
            Some(action) if now.steps > former.steps => {
                self.queue_mail(common, outbox, step, tenant, Topic::Dunning(action))
            }
            _ if now.standing() < former.standing() => {
                self.queue_mail(common, outbox, step, tenant, Topic::ServiceRestored)
            }
            _ => {}
        }
    }
}
