//! The cut-over of a tenant from another system: activation, rollback, and what an import brings besides the
//! configuration (decision 0118).

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::CommerceEvent;
use crate::apply::ApplyStep;
use crate::billing::money::Money;
use crate::bounds::{excerpt, invalid};
use crate::config::{Common, Resource, Tenant, ValidationError, VoicemailMessage};
use crate::event::EventKind;
use crate::ids::{ClusterTime, FileHash, TenantId};
use crate::outcome::Refusal;
use crate::tables::State;

/// The largest opening balance or debt: above any real one in any currency, and far below an overflow.
const BALANCE_MAX: Money = Money(1_000_000_000_000_000);

/// The record of a tenant's cut-over.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct Cutover {
    /// The last activation.
    #[n(1)]
    pub activated: Option<ClusterTime>,
    /// The last rollback, unless an activation has followed it.
    #[n(2)]
    pub rolled_back: Option<ClusterTime>,
    #[n(3)]
    pub opening_balance: Option<Money>,
    /// The import's report, as JSON.
    #[n(4)]
    pub report: Option<FileHash>,
}

/// A step of a cut-over. Each can be repeated without a further effect.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum CutoverAction {
    #[n(1)]
    Activate,
    #[n(2)]
    Stage,
    #[n(3)]
    SetReport(#[n(1)] FileHash),
    #[n(4)]
    SetBalance(#[n(1)] Money),
    /// Stores an old message, without an event, an e-mail or a transcript.
    #[n(5)]
    AddMessage(#[n(1)] Box<VoicemailMessage>),
}

impl CutoverAction {
    pub(super) fn audit_text(&self) -> String {
        match self {
            CutoverAction::Activate => "activate the service".to_owned(),
            CutoverAction::Stage => "stage the service".to_owned(),
            CutoverAction::SetReport(_) => "store the import report".to_owned(),
            CutoverAction::SetBalance(balance) => format!("set the opening balance to {balance}"),
            CutoverAction::AddMessage(message) => format!("import message {}", message.id),
        }
    }

    pub(super) fn apply(
        &self,
        state: &mut State,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
    ) -> Result<(), Refusal> {
        match self {
            CutoverAction::Activate => set_staged(state, step, tenant, false),
            CutoverAction::Stage => set_staged(state, step, tenant, true),
            CutoverAction::SetReport(report) => {
                record(state, tenant).report = Some(*report);
                Ok(())
            }
            CutoverAction::SetBalance(balance) => set_balance(state, step, tenant, *balance),
            CutoverAction::AddMessage(message) => add_message(state, step, tenant, message),
        }
    }
}

fn record(state: &mut State, tenant: TenantId) -> &mut Cutover {
    state.commerce.customers.entry(tenant).or_default().cutover.get_or_insert_default()
}

/// A reseller pays for its customers, so it is in service whenever one of them is.
fn check_order(common: &Common, config: &Tenant, is_staged: bool) -> Result<(), Refusal> {
    let why = if is_staged {
        let active = common.resold_by(&config.name).find(|(_, customer)| !customer.is_staged());
        active.map(|(_, one)| reason!(WrongState, "the customer {} is active; stage it first", one.name))
    } else {
        let staged = common.tenant_by_name(&config.reseller).filter(|(_, seller)| seller.is_staged());
        staged.map(|(_, one)| reason!(WrongState, "the reseller {} is staged; activate it first", one.name))
    };
    why.map_or(Ok(()), |why| Err(Refusal::Conflict(why)))
}

fn set_staged(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    is_staged: bool,
) -> Result<(), Refusal> {
    let (config, staged) = (state.known_tenant(tenant)?.clone(), is_staged.then_some(true));
    if config.staged == staged {
        return Ok(());
    }
    check_order(&state.common, &config, is_staged)?;
    state.common.put_resource(tenant, Tenant { staged, ..config });
    let cutover = record(state, tenant);
    cutover.rolled_back = is_staged.then_some(step.now);
    if !is_staged {
        cutover.activated = Some(step.now);
        crate::calls::scheduler::drop_overdue(&mut state.common, &mut state.queues, step, tenant);
    }
    step.commerce_event(tenant, CommerceEvent::Staged(is_staged));
    follow(state, step, tenant);
    Ok(())
}

/// Starts or stops a tenant's fees after [`Tenant::is_staged`] has changed, and notifies the nodes.
pub(crate) fn follow(state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId) {
    state.billing.start_books(&state.common, tenant);
    state.billing.sync_plan_subscriptions(&state.common, &state.commerce, step, tenant);
    state.billing.sync_meters(&state.common, &state.commerce, tenant);
    step.event(Some(tenant), EventKind::TenantChanged(state.tenant_name(tenant)));
}

/// Until the tenant has been in service, a later import corrects the balance of an earlier one.
fn set_balance(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    balance: Money,
) -> Result<(), Refusal> {
    if balance > BALANCE_MAX || balance < BALANCE_MAX.negated() {
        return Err(invalid("balance", reason!(OutOfRange, "must be within 1,000,000,000 of zero")));
    }
    let config = state.known_tenant(tenant)?;
    let terms =
        config.account.as_deref().ok_or_else(|| Refusal::NoSuch(format!("account {}", config.name)))?;
    let cutover = state.commerce.customer(tenant).cutover.unwrap_or_default();
    let has_served = !config.is_staged() || cutover.rolled_back.is_some();
    if let Some(former) = cutover.opening_balance.filter(|former| has_served && *former != balance) {
        let why = reason!(
            WrongState,
            "the opening balance is {former} already; correct it with `tandem account adjust`"
        );
        return Err(Refusal::Conflict(why));
    }
    let amount = balance.minus(cutover.opening_balance.unwrap_or(terms.balance));
    record(state, tenant).opening_balance = Some(balance);
    crate::billing::ledger::post_opening_adjustment(state, step, tenant, amount)
}

fn add_message(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    message: &VoicemailMessage,
) -> Result<(), Refusal> {
    message.check().map_err(|ValidationError { field, why }| invalid(field, why))?;
    if state.mailbox(tenant, &message.extension).is_none() {
        return Err(Refusal::NoSuch(format!("mailbox {}", excerpt(&message.extension))));
    }
    let stored = match state.find::<VoicemailMessage>(tenant, &message.id).cloned() {
        Some(known) if known.heard || !message.heard => return Ok(()),
        Some(known) => VoicemailMessage { heard: true, ..known },
        None => {
            // A message that is heard would count as an update, which needs no room.
            crate::shares::admit(state, step, tenant, &VoicemailMessage { heard: false, ..message.clone() })?;
            message.clone()
        }
    };
    state.common.put_resource(tenant, stored);
    step.event(Some(tenant), EventKind::TenantChanged(state.tenant_name(tenant)));
    Ok(())
}

/// Refuses an action that would cost a staged tenant money, or reach another system.
pub(crate) fn check_active(common: &Common, tenant: TenantId) -> Result<(), Refusal> {
    if common.is_staged(tenant) {
        return Err(Refusal::Conflict(reason!(
            WrongState as ask_provider,
            "the tenant is staged; an operator must activate it first"
        )));
    }
    Ok(())
}

/// A copy of the state in which the tenant and its reseller are active, for a dry run.
pub fn as_if_active(state: &State, tenant: TenantId) -> State {
    let mut draft = state.clone();
    for id in state.reseller(tenant).into_iter().chain([tenant]) {
        if let Some(config) = state.tenant(id) {
            draft.common.put_resource(id, Tenant { staged: None, ..config.clone() });
        }
    }
    draft
}

/// Only a new tenant takes `staged` from its settings, so that a second import leaves an active tenant in service.
pub(crate) fn complete(wanted: &mut Tenant, former: Option<&Tenant>) -> Result<(), ValidationError> {
    if wanted.staged == Some(false) && former.is_some_and(|former| former.staged == Some(true)) {
        let why = reason!(Immutable, "can't be changed here: use `tandem tenant activate`");
        return Err(ValidationError::new("staged", why));
    }
    wanted.staged = former.map_or(wanted.staged.filter(|staged| *staged), |former| former.staged);
    Ok(())
}

/// Refuses to give an active tenant to a staged reseller.
pub(crate) fn check_reseller(common: &Common, wanted: &Tenant) -> Result<(), ValidationError> {
    let former = common.tenant_by_name(&wanted.name).map(|(_, former)| former);
    let is_new = former.is_none_or(|former| former.reseller != wanted.reseller);
    let has_staged_seller = common.tenant_by_name(&wanted.reseller).is_some_and(|(_, one)| one.is_staged());
    if is_new && has_staged_seller && !former.unwrap_or(wanted).is_staged() {
        let why = reason!(WrongState, "is staged, so it can have only staged customers");
        return Err(ValidationError::new("reseller", why));
    }
    Ok(())
}
