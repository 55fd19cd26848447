//! A tenant's standing as a customer: probation, restriction, suspension and termination, and its payment settings.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{AutoTopUp, Card, CommerceEvent, Cutover, DailyUse, Dunning, Freeze, NextPlan, OrderState};
use crate::apply::ApplyStep;
use crate::billing::money::Money;
use crate::bounds::{ACTION_MAX, DAY_MS, check_len};
use crate::calls::CallDirection;
use crate::commerce::Commerce;
use crate::commerce::order::fulfil::cancel_order;
use crate::config::{Addon, Common, ConfigChange, Number};
use crate::emergency::Emergency;
use crate::ids::{ClusterTime, TenantId};
use crate::numbers::class::NumberClass;
use crate::outcome::Refusal;
use crate::tables::State;

/// A tenant's standing. Emergency calls work in each.
///
/// - `active`: no restriction.
/// - `restricted`: outbound calls and orders are refused.
/// - `suspended`: all calls and orders are refused.
/// - `terminated`: like `suspended`, and the tenant's numbers, plans and add-ons have ended.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize, ToSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum Standing {
    #[default]
    #[n(1)]
    Active,
    #[n(2)]
    Restricted,
    #[n(3)]
    Suspended,
    #[n(4)]
    Terminated,
}

/// The commercial state of a tenant. It is kept apart from the tenant's settings, so an apply file cannot undo it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Customer {
    /// The standing that staff have set. A payment does not lift it.
    #[n(1)]
    pub hold: Option<Hold>,
    #[n(2)]
    pub dunning: Dunning,
    /// No dunning step applies before this time.
    #[n(3)]
    pub postponed_until: Option<ClusterTime>,
    #[n(4)]
    pub probation: Option<Probation>,
    /// The sign-up page that created the tenant, or empty.
    #[n(5)]
    pub signup_page: String,
    #[n(6)]
    pub signed_up: Option<ClusterTime>,
    /// The gateway that knows `gateway_customer` and `cards`.
    #[n(7)]
    pub gateway: String,
    /// The gateway's ID of the tenant.
    #[n(8)]
    pub gateway_customer: String,
    /// The saved cards. Automatic payments use the first.
    #[n(9)]
    pub cards: Vec<Card>,
    #[n(10)]
    pub auto_top_up: Option<AutoTopUp>,
    /// Invoices are not collected from the saved card, or by direct debit.
    #[n(11)]
    pub pays_manually: bool,
    /// After a failure, no automatic payment starts before this time. A new card or new settings clear it.
    #[n(12)]
    pub paused_until: Option<ClusterTime>,
    /// After an emergency call, inbound calls work until this time, so that the emergency service can call back.
    #[n(13)]
    pub callback_until: Option<ClusterTime>,
    #[n(14, since = 5)]
    pub freeze: Option<Freeze>,
    #[n(15, since = 5)]
    pub daily_use: Option<DailyUse>,
    /// Time alone has ended the probation, so no member of staff has vouched for the tenant.
    #[n(16, since = 5)]
    pub is_unvetted: bool,
    /// Read it with [`Commerce::next_plan`].
    #[n(17, since = 5)]
    pub next_plan: Option<NextPlan>,
    /// Since when the balance of an account without invoices is beyond its credit limit, if dunning acts on that.
    #[n(18, since = 5)]
    pub overdrawn_since: Option<ClusterTime>,
    #[n(230, since = 5)]
    pub cutover: Option<Cutover>,
    /// Invoices are collected under it, and then not from a card.
    #[n(236, since = 7)]
    pub mandate: Option<Box<super::debit::Mandate>>,
}

/// A restriction, suspension or termination by staff.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Hold {
    #[n(1)]
    pub standing: Standing,
    #[n(2)]
    pub reason: String,
    #[n(3)]
    pub since: ClusterTime,
    /// Set by the provider, so the tenant's reseller cannot lift it.
    #[n(4)]
    pub by_operator: bool,
}

/// The restrictions on a tenant that has signed up recently.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Probation {
    /// `None` if only staff can lift it.
    #[n(1)]
    pub until: Option<ClusterTime>,
    #[n(2)]
    pub daily_spend: Money,
    /// The most DIDs that the tenant can order.
    #[n(3)]
    pub numbers: u32,
}

static NEW_CUSTOMER: Customer = Customer {
    hold: None,
    dunning: Dunning { steps: 0, action: None },
    postponed_until: None,
    probation: None,
    signup_page: String::new(),
    signed_up: None,
    gateway: String::new(),
    gateway_customer: String::new(),
    cards: Vec::new(),
    auto_top_up: None,
    pays_manually: false,
    paused_until: None,
    callback_until: None,
    freeze: None,
    daily_use: None,
    is_unvetted: false,
    next_plan: None,
    overdrawn_since: None,
    cutover: None,
    mandate: None,
};

impl Customer {
    /// The standing without regard to the reseller's.
    pub fn standing(&self) -> Standing {
        self.hold.as_ref().map_or(Standing::Active, |hold| hold.standing).max(self.dunning.standing())
    }

    /// Whether the tenant's users and tokens can only read and pay.
    pub fn is_frozen(&self) -> bool {
        self.freeze.is_some() || self.standing() == Standing::Terminated
    }
}

impl Commerce {
    pub fn customer(&self, tenant: TenantId) -> &Customer {
        self.customers.get(&tenant).unwrap_or(&NEW_CUSTOMER)
    }

    /// A tenant's standing. A reseller pays for its customers' calls, so its own restriction extends to them.
    pub fn standing(&self, common: &Common, tenant: TenantId) -> Standing {
        if self.customers.is_empty() {
            return Standing::Active;
        }
        let above = common.reseller(tenant).map(|reseller| self.customer(reseller).standing());
        self.customer(tenant).standing().max(above.unwrap_or_default().min(Standing::Restricted))
    }

    /// Whether a suspension refuses a new call to the number `to`.
    pub fn is_call_suspended(
        &self,
        common: &Common,
        emergency: &Emergency,
        tenant: TenantId,
        direction: CallDirection,
        to: &str,
    ) -> bool {
        let customer = self.customer(tenant);
        let may_be_callback = direction == CallDirection::Inbound
            && (customer.callback_until.is_some_and(|until| common.time < until)
                || emergency.calls().of_tenant(tenant).next().is_some());
        let is_free_service = || {
            direction == CallDirection::Outbound
                && !crate::emergency::legacy::suspends_free_services(common)
                && crate::numbers::service::is_free(common, tenant, to)
        };
        customer.standing() >= Standing::Suspended
            && !may_be_callback
            && !common.is_emergency(tenant, to)
            && !is_free_service()
    }

    pub(crate) fn allow_emergency_callback(&mut self, common: &Common, tenant: TenantId) {
        // A STIR/SHAKEN policy can reject any tenant's calls, also those of a tenant without a row.
        if !common.config().stir_shaken.is_empty() {
            self.customers.entry(tenant).or_default();
        }
        if let Some(customer) = self.customers.get_mut(&tenant) {
            customer.callback_until = Some(common.time.plus_ms(DAY_MS));
        }
    }

    /// Whether a tenant's probation bars a call. It allows fixed and mobile numbers of the tenant's own country.
    pub fn probation_bars(
        &self,
        common: &Common,
        tenant: TenantId,
        class: NumberClass,
        number: &str,
    ) -> bool {
        let is_at_home = || {
            let country = common.tenant(tenant).and_then(|config| config.dial_rules.as_ref());
            NumberClass::of(number, None, country.map_or("", |rules| &rules.country)) == NumberClass::Domestic
        };
        self.customer(tenant).probation.is_some()
            && !(matches!(class, NumberClass::Domestic | NumberClass::Mobile) && is_at_home())
    }

    /// Changes a customer, and emits an event if its standing changes.
    pub(crate) fn update_customer(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        update: impl FnOnce(&mut Customer),
    ) {
        let customer = self.customers.entry(tenant).or_default();
        let former = customer.standing();
        update(customer);
        if customer.standing() != former {
            step.commerce_event(tenant, CommerceEvent::Standing(customer.standing()));
        }
    }
}

/// Sets or lifts the hold of staff.
pub(crate) fn set_standing(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    (standing, reason, by_operator): (Standing, &str, bool),
) -> Result<(), Refusal> {
    check_len("reason", reason, ACTION_MAX)?;
    if !by_operator && state.commerce.customer(tenant).hold.as_ref().is_some_and(|hold| hold.by_operator) {
        return Err(Refusal::Conflict(reason!(
            NotAllowed as ask_provider,
            "the provider has set this tenant's standing; ask the provider"
        )));
    }
    if standing == Standing::Terminated {
        end_subscriptions(state, step, tenant)?;
        state.billing.settle_notice(&state.common, step, tenant);
    }
    let was_terminated = state.commerce.customer(tenant).standing() == Standing::Terminated;
    let hold = Hold { standing, reason: reason.to_owned(), since: step.now, by_operator };
    state.commerce.update_customer(step, tenant, |customer| {
        customer.hold = (standing != Standing::Active).then_some(hold)
    });
    if was_terminated != (standing == Standing::Terminated)
        && !crate::billing::legacy::infers_termination(state)
    {
        state.billing.sync_plan_subscriptions(&state.common, &state.commerce, step, tenant);
        state.billing.sync_meters(&state.common, &state.commerce, tenant);
    }
    Ok(())
}

/// Cancels a tenant's pending orders, and ends everything that has a monthly fee.
fn end_subscriptions(state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId) -> Result<(), Refusal> {
    let mut config = state.known_tenant(tenant)?.clone();
    if let Some(port) = state.commerce.port_orders(tenant).find(|port| port.is_in_progress()) {
        return Err(Refusal::Conflict(reason!(
            WrongState,
            "port order {} is in progress; finish or cancel it first",
            port.id
        )));
    }
    let pending = state.commerce.orders_of(tenant).filter(|order| order.state == OrderState::Pending);
    for id in pending.map(|order| order.id).collect::<Vec<_>>() {
        cancel_order(state, step, tenant, id, false)?;
    }
    let name = config.name.as_str();
    let dids = state.all_of::<Number>(tenant).filter(|one| one.number.starts_with('+'));
    let mut changes: Vec<_> = dids.map(|one| ConfigChange::remove::<Number>(name, &one.number)).collect();
    changes
        .extend(state.all_of::<Addon>(tenant).map(|one| ConfigChange::remove::<Addon>(name, &one.product)));
    config.account.iter_mut().for_each(|terms| terms.plans.clear());
    changes.push(ConfigChange::tenant(config));
    state.change_all(step, changes.iter())?;
    state.commerce.update_customer(step, tenant, |customer| customer.auto_top_up = None);
    state.commerce.forget_next_plan(tenant);
    Ok(())
}
