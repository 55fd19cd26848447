//! Keeps a frozen or moved tenant unchanged. The records of its calls and gateways are queued, and booked by the
//! cluster in which the tenant ends up. Every other change is refused.

use std::sync::Arc;

use tandem_encoding::Record;

use super::{MovePhase, Moves, Moving, root_of};
use crate::apply::{ApplyStep, Publication};
use crate::billing::money::Money;
use crate::calls::{Cdr, Initiator};
use crate::command::{Command, IntegrationAction, Principal};
use crate::commerce::{Action, GatewayReport, TenantAction};
use crate::config::{AnyResource, Common, ConfigChange, Kind, Tenant};
use crate::emergency::EmergencyCall;
use crate::ids::{FileHash, TenantId};
use crate::messaging::chat::{ChatAction, ConversationKey, MessageId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::privacy::PrivacyAction;
use crate::sms::{InboundSms, OutboundSms, SmsAction};
use crate::tables::State;
use crate::trash::DeletedResource;

/// With a longer backlog, a departure takes no more calls, SMS or payments. Active calls still add their records.
const BACKLOG_MAX: u32 = 100_000;

/// An item of a backlog. It names its tenant, whose ID differs between clusters.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Late {
    /// A CDR whose cost is not booked.
    #[n(1)]
    Cdr(#[n(1)] String, #[n(2)] Box<Cdr>),
    /// A voicemail message with its e-mails, a fax, a greeting or a recording.
    #[n(2)]
    Audio(#[n(1)] Vec<ConfigChange>),
    #[n(3)]
    Sms(#[n(1)] InboundSms),
    /// A gateway's notification about the payment with this ID.
    #[n(4)]
    Payment(#[n(1)] String, #[n(2)] u64, #[n(3)] Box<GatewayReport>),
    /// The final state of the outbound SMS with this number in its conversation, with the reason if it has failed.
    #[n(5)]
    Receipt(#[n(1)] String, #[n(2)] u64, #[n(3)] Box<OutboundSms>, #[n(4)] Option<String>),
    /// Lets the emergency service's callback ring the phone that has called.
    #[n(6)]
    Emergency(#[n(1)] String, #[n(2)] Box<EmergencyCall>),
}

impl Late {
    /// The files that the cluster must have before it books the item.
    pub fn files(&self) -> Vec<FileHash> {
        match self {
            Late::Audio(changes) => changes.iter().filter_map(ConfigChange::stored_audio).collect(),
            _ => Vec::new(),
        }
    }
}

/// Whether the old copy takes a change. Such a change serves its calls, or clears it away.
fn is_local(change: &ConfigChange, by: &Principal) -> bool {
    let is_by_node = matches!(by, Principal::Node(_));
    match change {
        ConfigChange::Put { resource: AnyResource::Subscription(_) | AnyResource::Token(_), .. } => true,
        ConfigChange::Put { resource: AnyResource::Object(_), .. } => {
            is_by_node && change.stored_audio().is_none()
        }
        ConfigChange::Put { .. } => false,
        ConfigChange::Remove { kind, .. } => is_by_node || matches!(kind, Kind::Tenant | Kind::Token),
    }
}

/// The frozen or moved tenant that a change concerns. For a new customer, that is its reseller.
fn changed_tenant<'a>(common: &'a Common, change: &ConfigChange) -> Option<&'a Tenant> {
    let names = match change {
        ConfigChange::Put { resource: AnyResource::Tenant(one), .. } => [&one.name, &one.reseller],
        ConfigChange::Put { tenant, .. } | ConfigChange::Remove { tenant, .. } => [tenant, tenant],
    };
    names.into_iter().find_map(|name| moving(common, common.tenant_by_name(name)?.0))
}

/// The frozen tenant whose last copy would miss this change: a revoked token, or one of its rows in the provider's
/// tables. After the handover, the operator must be able to clear those away.
fn outdated_tenant<'a>(common: &'a Common, change: &ConfigChange) -> Option<&'a Tenant> {
    let removed;
    let name: &str = match change {
        ConfigChange::Remove { tenant, kind: Kind::Token, .. } if !tenant.is_empty() => tenant,
        ConfigChange::Remove { tenant, kind, key } if tenant.is_empty() => {
            removed = DeletedResource::find(common, TenantId::PROVIDER, *kind, key)?;
            crate::tenant_archive::holder(common, &removed)
        }
        ConfigChange::Remove { .. } => return None,
        ConfigChange::Put { resource, .. } => match resource {
            AnyResource::Issuer(one) => &one.reseller,
            AnyResource::Plan(one) => &one.reseller,
            AnyResource::RateDeck(one) => &one.reseller,
            AnyResource::PaymentGateway(one) => &one.reseller,
            AnyResource::BankAccount(one) => &one.reseller,
            AnyResource::SignupPage(one) => &one.reseller,
            AnyResource::Trunk(one) => one.tenant.as_deref()?,
            AnyResource::User(one) => one.tenant.as_deref()?,
            _ => return None,
        },
    };
    moving(common, common.tenant_by_name(name)?.0).filter(|tenant| tenant.moving == Some(Moving::Frozen))
}

fn moving(common: &Common, id: TenantId) -> Option<&Tenant> {
    common.tenant(id).filter(|tenant| tenant.moving.is_some())
}

/// The frozen or moved tenant that a command would change, and the item to queue instead of a refusal.
fn interception<'a>(
    state: &'a State,
    by: &Principal,
    command: &Command,
) -> Option<(&'a Tenant, Option<Late>)> {
    let refused = |id: TenantId| Some((moving(state, id)?, None));
    match command {
        Command::Configure { .. } | Command::ConfigureIf(_) => {
            let changes = command.config_changes();
            let mut requested = changes.iter().filter(|_| !matches!(by, Principal::Node(_)));
            if let Some(tenant) = requested.find_map(|change| outdated_tenant(state, change)) {
                return Some((tenant, None));
            }
            let mut lasting = changes.iter().filter(|change| !is_local(change, by));
            let tenant = lasting.find_map(|change| changed_tenant(state, change))?;
            let is_audio = changes.first().and_then(ConfigChange::stored_audio).is_some();
            Some((tenant, is_audio.then(|| Late::Audio(changes.to_vec()))))
        }
        Command::PostEntry { tenant, .. }
        | Command::Rerate { tenant, .. }
        | Command::Invoice { tenant, .. }
        | Command::LiftBlock { tenant, .. } => refused(*tenant),
        Command::Trash(action) => refused(state.trash.entries().get(&action.id())?.owner)
            .filter(|_| !matches!(action, crate::trash::TrashAction::Purge(_))),
        Command::Commerce(action) => match &**action {
            Action::Tenant(id, TenantAction::ReportPayment(payment, report)) => {
                let tenant = moving(state, *id)?;
                Some((tenant, Some(Late::Payment(tenant.name.clone(), *payment, report.clone()))))
            }
            Action::Tenant(_, TenantAction::Take(_)) => None,
            Action::Tenant(id, _)
            | Action::Ledger(id, _)
            | Action::Bank(id, _)
            | Action::Collection(id, _)
            | Action::ChangeCustomers(id, ..)
            | Action::UndoCustomerChange(id, _)
            | Action::CloseBooks(id, ..)
            | Action::SaveImportMap(id, ..) => refused(*id),
            Action::BillMonths(bills) => bills.iter().find_map(|bill| refused(bill.tenant)),
            Action::SignUp(signup) => refused(state.tenant_by_name(&signup.tenant.reseller)?.0),
            _ => None,
        },
        Command::Integration(action) => match &**action {
            IntegrationAction::Sms(SmsAction::Receive(sms)) => {
                Some((moving(state, state.find_did(&sms.did)?.0)?, Some(Late::Sms(sms.clone()))))
            }
            IntegrationAction::Bundle(command) if command.is_requested() => refused(command.key.0),
            IntegrationAction::Sms(SmsAction::Send(sms)) => refused(sms.tenant),
            IntegrationAction::Chat(ChatAction::Send(message)) => refused(message.tenant),
            _ => None,
        },
        // The old copy has the person's data too, so it takes an erasure once nothing is on its way.
        Command::Privacy(action) => match &**action {
            PrivacyAction::Erase(id, _) => {
                refused(*id).filter(|(tenant, _)| state.moves.is_unfinished(root_of(tenant)))
            }
            _ => None,
        },
        Command::CreateCall { call, .. } if !state.is_emergency(call.tenant, &call.to.number) => {
            refused(call.tenant).filter(|(tenant, _)| !takes_calls(state, call.tenant, tenant))
        }
        Command::RefuseCall { refused: call, .. } => {
            refused(call.tenant).filter(|(tenant, _)| state.moves.is_full(root_of(tenant)))
        }
        _ => None,
    }
}

/// A tenant's calls in progress need further calls for transfers, and keep its part of the credit here.
fn takes_calls(state: &State, id: TenantId, tenant: &Tenant) -> bool {
    state.moves.departure_of(tenant).is_some_and(|(name, departure)| {
        let has_calls = departure.phase == MovePhase::Draining && state.calls.count_of(id) > 0;
        (has_calls || !departure.is_closed(state.time)) && !state.moves.is_full(name)
    })
}

/// Queues or refuses a command that would change a frozen or moved tenant. `None` lets it pass.
pub(crate) fn intercept(state: &mut State, by: &Principal, command: &Command) -> Option<Outcome> {
    if state.moves.departures.is_empty() {
        return None;
    }
    if let Command::Emergency(call) = command
        && let Some(tenant) = moving(&state.common, call.tenant)
    {
        state.moves.queue(root_of(tenant), Late::Emergency(tenant.name.clone(), call.clone()));
    }
    let (tenant, late) = interception(state, by, command)?;
    let (name, refusal) = (root_of(tenant).to_owned(), state.moves.refusal_for(tenant)?);
    Some(match late {
        None => Err(refusal),
        // Gateways repeat what gets this refusal.
        Some(Late::Sms(_) | Late::Payment(..)) if state.moves.is_full(&name) => Err(Refusal::LimitReached {
            name: "records that wait for another cluster".to_owned(),
            limit: BACKLOG_MAX,
        }),
        Some(late) => {
            let reply =
                if matches!(late, Late::Audio(_)) { Reply::Configured(Vec::new()) } else { Reply::Done };
            state.moves.queue(&name, late);
            Ok(reply)
        }
    })
}

/// Takes the CDRs of frozen and moved tenants out of a command's effects, and queues them. Billing has not booked them.
pub(crate) fn divert_cdrs(state: &mut State, step: &mut ApplyStep<'_>) {
    if state.moves.departures.is_empty() {
        return;
    }
    step.effects.retain(|effect| {
        let Publication::Cdr(cdr) = effect else { return true };
        let Some(tenant) = moving(&state.common, cdr.tenant) else { return true };
        state.billing.count_elsewhere(cdr, Money::plus);
        state.moves.queue(root_of(tenant), Late::Cdr(tenant.name.clone(), cdr.clone()));
        false
    });
}

/// Queues the final state of an outbound SMS, if its tenant is frozen or has moved.
pub(crate) fn diverts_receipt(
    state: &mut State,
    id: MessageId,
    sms: &OutboundSms,
    why: Option<&str>,
) -> bool {
    let Some(tenant) = moving(&state.common, sms.tenant) else { return false };
    let late = Late::Receipt(tenant.name.clone(), id.number, Box::new(sms.clone()), why.map(str::to_owned));
    state.moves.queue(root_of(tenant), late);
    true
}

impl Moves {
    pub(super) fn queue(&mut self, name: &str, late: Late) {
        let Some(departure) = self.departures.get_mut(name).map(Arc::make_mut) else { return };
        self.backlog.insert((name.to_owned(), departure.queued), Arc::new(late));
        departure.queued = departure.queued.saturating_add(1);
    }

    fn is_full(&self, name: &str) -> bool {
        self.waiting(name) >= u64::from(BACKLOG_MAX)
    }
}

/// Books the backlog of an undone move, as far as there is room. Fails if there is none for the first item.
pub(super) fn book_here(state: &mut State, step: &mut ApplyStep<'_>, name: &str) -> Result<(), Refusal> {
    let moves = state.moves.clone();
    for (done, (seq, late)) in moves.backlog_of(name).enumerate() {
        // This cluster has its own record of an emergency call.
        if !matches!(late, Late::Emergency(..))
            && let Err(full) = book(state, step, late)
        {
            return if done == 0 { Err(full) } else { Ok(()) };
        }
        state.moves.backlog.remove(&(name.to_owned(), seq));
    }
    Ok(())
}

/// Books an item. Fails only for lack of room, which a later attempt may find. Any other refusal is one that the item
/// would have met without a move, such as that of a deleted mailbox, and is audited.
pub(super) fn book(state: &mut State, step: &mut ApplyStep<'_>, late: &Late) -> Result<(), Refusal> {
    match state.atomically(step, |state, step| try_booking(state, step, late)) {
        Err(full @ Refusal::LimitReached { .. }) => Err(full),
        Err(refusal) => {
            let why = crate::outcome::stored::quotation(&state.common, &refusal);
            step.effects.push(Publication::Audit(format!("drop a record of a move: {why}")));
            Ok(())
        }
        Ok(()) => Ok(()),
    }
}

/// Commands go through `dispatch`, so that a tenant that has moved on queues them again.
fn try_booking(state: &mut State, step: &mut ApplyStep<'_>, late: &Late) -> Result<(), Refusal> {
    let id_of = |name: &str| {
        let id = state.tenant_by_name(name).map(|(id, _)| id);
        id.ok_or_else(|| Refusal::NoTenant(crate::bounds::excerpt(name)))
    };
    match late {
        Late::Cdr(name, cdr) => {
            let mut cdr = Cdr { tenant: id_of(name)?, ..Cdr::clone(cdr) };
            let level = cdr.charge.as_mut().and_then(|charge| charge.reseller_charge.as_mut());
            if let Some((level, reseller)) = level.zip(state.reseller(cdr.tenant)) {
                level.reseller = reseller;
            }
            state.billing.count_elsewhere(&cdr, Money::minus);
            state.billing.settle(&state.common, step, &mut cdr, Initiator::Payer);
            step.effects.push(Publication::Cdr(Box::new(cdr)));
        }
        Late::Audio(changes) => {
            match state.dispatch(step, &Command::Configure { changes: changes.clone() }) {
                Err(Refusal::LimitReached { .. }) => {
                    changes.iter().for_each(|one| store_audio(&mut state.common, one))
                }
                other => drop(other?),
            }
        }
        Late::Sms(sms) => drop(state.dispatch(step, &SmsAction::Receive(sms.clone()).into())?),
        Late::Payment(name, payment, report) => {
            let action = Action::Tenant(id_of(name)?, TenantAction::ReportPayment(*payment, report.clone()));
            state.dispatch(step, &action.into())?;
        }
        Late::Receipt(name, number, sms, failure) => {
            let (tenant, mut sms) = (id_of(name)?, OutboundSms::clone(sms));
            let (former, reseller) = (sms.tenant, state.reseller(tenant).unwrap_or(tenant));
            let payers = sms.charges.iter_mut().map(|(payer, _)| payer);
            for payer in payers.chain(sms.entries.iter_mut().map(|(payer, _)| payer)) {
                *payer = if *payer == former { tenant } else { reseller };
            }
            sms.tenant = tenant;
            let conversation = state.chat.conversation(tenant, &ConversationKey::sms(&sms.did, &sms.remote));
            let id = MessageId { thread: conversation.map_or(0, |known| known.thread), number: *number };
            crate::sms::finish_sms(state, step, id, &sms, failure.as_deref());
        }
        Late::Emergency(name, call) => {
            // The old cluster has sent the notifications and raised the alerts.
            let (tenant, is_notified, lacks_audio) = (id_of(name)?, true, false);
            let call = EmergencyCall {
                tenant,
                is_notified,
                lacks_audio,
                failure: None,
                ..EmergencyCall::clone(call)
            };
            let mut silent = ApplyStep { effects: Vec::new(), ..*step };
            state.dispatch(&mut silent, &Command::Emergency(Box::new(call)))?;
        }
    }
    Ok(())
}

/// Stores audio beyond its share, and without notifications. Its caller was told that there was room, and the backlog
/// must not wait until somebody makes some.
fn store_audio(common: &mut Common, change: &ConfigChange) {
    let ConfigChange::Put { tenant, resource } = change else { return };
    let Some((id, _)) = common.tenant_by_name(tenant) else { return };
    match resource {
        AnyResource::VoicemailMessage(one) => common.put_resource(id, one.clone()),
        AnyResource::Recording(one) => common.put_resource(id, one.clone()),
        AnyResource::Object(one) => common.put_resource(id, one.clone()),
        _ => {}
    }
}

impl Common {
    /// Whether the tenant's ledger has ended here, for now or for good.
    pub fn is_moving(&self, id: TenantId) -> bool {
        moving(self, id).is_some()
    }

    /// Whether the tenant is active in another cluster.
    pub fn has_moved(&self, id: TenantId) -> bool {
        self.tenant(id).is_some_and(|tenant| tenant.moving == Some(Moving::Moved))
    }
}
