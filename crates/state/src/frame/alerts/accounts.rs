//! The alerts of a tenant's account.

use super::{Alert, AlertKind};
use crate::billing::Day;
use crate::commerce::{DunningAction, PortState, recipients};
use crate::config::{AccountSettings, Tenant};
use crate::ids::TenantId;
use crate::{Account, State};

/// A direct debit has its result within this many days.
const DEBIT_DAYS: i64 = 21;

pub(super) fn of_account(state: &State, id: TenantId, account: &Account) -> Vec<Alert> {
    let Some(tenant) = state.tenant(id) else { return Vec::new() };
    let limits = tenant.account.as_deref().into_iter().flat_map(|settings| {
        let of_balance = low_balance(tenant, settings, account).map(|alert| {
            if awaits_first_payment(state, id, settings) { alert.critical_if(false) } else { alert }
        });
        fraud_blocks(tenant, account).chain(of_balance).chain(spend_limit(tenant, settings, account))
    });
    let ports =
        state.commerce.port_orders(id).filter(|port| port.state() == PortState::ActionRequired).map(|port| {
            let message =
                format!("A port order of {} must be corrected and submitted again.", tenant.label());
            Alert::warning(AlertKind::PortActionRequired, &port.id.to_string(), message).since(port.changed)
        });
    limits.chain(overdue_invoice(state, id, tenant)).chain(ports).map(|alert| alert.of(id)).collect()
}

fn fraud_blocks(tenant: &Tenant, account: &Account) -> impl Iterator<Item = Alert> {
    account.callers.iter().filter_map(|(number, caller)| {
        let (block, name) = (caller.blocked?, tenant.label());
        let message = format!(
            "Extension {number} of {name} is blocked for suspected toll fraud: {}.",
            block.why.as_text()
        );
        Some(Alert::critical(AlertKind::FraudBlock, number, message).since(block.since))
    })
}

/// The tenant's oldest overdue invoice, unless a direct debit is collecting it in the usual time.
fn overdue_invoice(state: &State, id: TenantId, tenant: &Tenant) -> Option<Alert> {
    let (name, currency) = (tenant.label(), &tenant.currency);
    let debited_on =
        |number: &str| Some(state.commerce.pending_debit(id, number)?.debit.as_ref()?.collect_on);
    let is_late = |day: Day| day.plus(DEBIT_DAYS) < Day::in_utc(state.time);
    let mut overdue = state.billing.receivables_of(id).filter(|(_, unpaid)| unpaid.due < state.time);
    let (number, unpaid) = overdue.find(|(number, _)| debited_on(number).is_none_or(is_late))?;
    let effect = match state.commerce.customer(id).dunning.action {
        None | Some(DunningAction::Remind) => "",
        Some(DunningAction::Restrict) => " Outbound calls are refused until it is paid.",
        Some(DunningAction::Suspend) => " Calls are refused until it is paid.",
    };
    let open = unpaid.open.in_currency(currency);
    let debit = debited_on(number).map(|day| format!(" Its direct debit of {day} is still pending."));
    let debit = debit.unwrap_or_default();
    let message = format!("Invoice {number} of {name} is overdue with {open} {currency}.{debit}{effect}");
    Some(
        Alert::warning(AlertKind::InvoiceOverdue, number, message)
            .critical_if(!effect.is_empty())
            .since(unpaid.due),
    )
}

/// Anybody can sign up for a prepaid account and never pay, which must not raise a critical alert.
fn awaits_first_payment(state: &State, id: TenantId, settings: &AccountSettings) -> bool {
    settings.credit_limit.0 == 0
        && recipients::needs_confirmation(state, id)
        && !recipients::has_paid(state, id)
}

fn low_balance(tenant: &Tenant, settings: &AccountSettings, account: &Account) -> Option<Alert> {
    let (name, currency, balance) = (&tenant.name, &tenant.currency, account.balance);
    let shown =
        || format!("The balance of {} is {} {currency}", tenant.label(), balance.in_currency(currency));
    if balance.0.saturating_add(settings.credit_limit.0) <= 0 {
        let message = format!("{}. Its credit is used up, so charged calls are refused.", shown());
        return Some(Alert::critical(AlertKind::LowBalance, name, message));
    }
    let threshold = settings.warn_below.filter(|threshold| balance < *threshold)?;
    let message = format!("{}, below the threshold of {threshold} {currency}.", shown());
    Some(Alert::warning(AlertKind::LowBalance, name, message))
}

fn spend_limit(tenant: &Tenant, settings: &AccountSettings, account: &Account) -> Option<Alert> {
    let limits = [
        ("monthly", settings.spend_limits.monthly, account.month.spent),
        ("daily", settings.spend_limits.daily, account.day.spent),
    ];
    limits.into_iter().find_map(|(period, limit, spent)| {
        let (name, limit) = (&tenant.name, limit.filter(|limit| spent >= *limit)?);
        let message = format!(
            "Tenant {} has reached its {period} spend limit of {limit} {}.",
            tenant.label(),
            tenant.currency
        );
        Some(Alert::critical(AlertKind::SpendLimit, name, message))
    })
}
