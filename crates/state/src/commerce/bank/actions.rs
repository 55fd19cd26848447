//! Applies the commands about bank statements.

use std::sync::Arc;

use tandem_callflow::reason;

use super::books::Posting;
use super::line::Line;
use super::*;
use crate::apply::{ApplyStep, Publication};
use crate::billing::legacy::ignores_payees;
use crate::commerce::payment::start::start_payment;
use crate::commerce::{NewPayment, PaymentMethod, legacy};
use crate::tables::State;

const OF_PROVIDER_MAX: u32 = 1_000_000;
const OF_RESELLER_MAX: u32 = 50_000;

impl BankAction {
    pub(crate) fn apply(
        &self,
        state: &mut State,
        step: &mut ApplyStep<'_>,
        owner: TenantId,
    ) -> Result<(), Refusal> {
        if owner != TenantId::PROVIDER {
            state.known_tenant(owner)?;
        }
        let has_books = !legacy::predates_bank_books(state);
        let audit = match self {
            BankAction::Import(transfers) => {
                import(state, step, (owner, None), transfers)?;
                format!("import {} bank transfers", transfers.len())
            }
            BankAction::Statement(part) => import_part(state, step, owner, part)?,
            BankAction::Assign(date, number, parts) => {
                check_date("date", date)?;
                let key = (owner, date.clone(), *number);
                let credit = state.commerce.unbooked_transfer(&key)?;
                if has_books {
                    change(state, step, key, |state, step, line| assign(state, step, line, owner, parts))?;
                } else {
                    assign_without_books(state, step, key, credit, parts)?;
                }
                format!("assign bank transfer {date}-{number}")
            }
            BankAction::Ignore(date, number) => {
                check_date("date", date)?;
                let key = (owner, date.clone(), *number);
                let credit = state.commerce.unbooked_transfer(&key)?;
                if has_books {
                    return classify(state, step, key, (&Purpose::Other, Decider::Ignored));
                }
                let ignored = BankTransfer { credit, is_ignored: true, ..BankTransfer::default() };
                state.commerce.transfers.insert(key, Arc::new(ignored));
                format!("ignore bank transfer {date}-{number}")
            }
            BankAction::Classify(date, number, purpose, decider) => {
                return classify(state, step, (owner, date.clone(), *number), (purpose, *decider));
            }
            BankAction::Unassign(date, number) => {
                change(state, step, (owner, date.clone(), *number), |_, _, _| Ok(()))?;
                format!("unassign bank transfer {date}-{number}")
            }
            BankAction::MarkReversed(date, number) => {
                let key = (owner, date.clone(), *number);
                let marked =
                    BankTransfer { is_reversed: true, ..state.commerce.known_transfer(&key)?.clone() };
                state.commerce.transfers.insert(key, Arc::new(marked));
                return Ok(());
            }
        };
        step.effects.push(Publication::Audit(audit));
        Ok(())
    }
}

/// Moves a stored line back to suspense, and lets `settle` decide about it again.
fn change(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    key: TransferKey,
    settle: impl FnOnce(&mut State, &mut ApplyStep<'_>, &mut Line) -> Result<(), Refusal>,
) -> Result<(), Refusal> {
    let mut line = Line::open(state, step, key)?;
    line.release(state, step)?;
    line.transfer.is_manual = true;
    settle(state, step, &mut line)?;
    line.store(state).follow_balances(state, step);
    Ok(())
}

fn classify(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    key: TransferKey,
    (purpose, decider): (&Purpose, Decider),
) -> Result<(), Refusal> {
    state.commerce.unbooked_transfer(&key)?;
    if decider == Decider::Match && state.commerce.known_transfer(&key)?.is_manual {
        return Err(Refusal::Conflict(reason!(WrongState, "staff have decided about the line")));
    }
    let verb = if decider == Decider::Ignored { "ignore" } else { "classify" };
    step.effects.push(Publication::Audit(format!("{verb} bank transfer {}", id_of(&key))));
    change(state, step, key, |state, step, line| {
        (line.transfer.is_manual, line.transfer.is_ignored) =
            (decider != Decider::Match, decider == Decider::Ignored);
        line.settle(state, step, purpose)
    })
}

fn check_count(field: &str, count: usize) -> Result<(), Refusal> {
    let why = || reason!(BadList as at_most(most = IMPORTED_MAX), "are more than {IMPORTED_MAX}");
    if count > IMPORTED_MAX { Err(invalid(field, why())) } else { Ok(()) }
}

/// Returns the text for the audit log.
fn import_part(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    owner: TenantId,
    StatementPart { account, lines, unbooked, balances }: &StatementPart,
) -> Result<String, Refusal> {
    check_count("transfers", unbooked.len())?;
    check_count("balances", balances.len())?;
    let posting = state.commerce.open_bank_account(&state.common, owner, account)?;
    if lines.iter().any(|line| line.credit.currency != account.currency) {
        return Err(invalid("account", reason!(CurrencyMismatch, "has another currency than the statement")));
    }
    for (date, number) in unbooked {
        let key = (owner, date.clone(), *number);
        let transfer = state.commerce.known_transfer(&key)?.clone();
        if state.commerce.account_books(owner, transfer.account).is_none() {
            Line::enter(state, step, posting, (key, transfer)).store(state);
        }
    }
    import(state, step, (owner, Some(posting)), lines)?;
    let last = importable_dates(step.now).1;
    for (day, balance) in balances {
        if day.to_string() > last {
            return Err(invalid(
                "date",
                reason!(OutOfRange as at_most(most = last), "must not be after {most}"),
            ));
        }
        posting.state_balance(state, *day, *balance);
    }
    posting.follow_balances(state, step);
    Ok(format!(
        "import {} lines and {} balances of bank account {}",
        lines.len(),
        balances.len(),
        account.name
    ))
}

fn import(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    (owner, posting): (TenantId, Option<Posting>),
    transfers: &[NewTransfer],
) -> Result<(), Refusal> {
    check_count("transfers", transfers.len())?;
    let dates = importable_dates(step.now);
    state.commerce.forget_transfers_before(owner, &dates.0);
    let limit = if owner == TenantId::PROVIDER { OF_PROVIDER_MAX } else { OF_RESELLER_MAX };
    // Counting an owner's rows takes time, and is needless while all owners together have fewer.
    let is_over = |kept: usize| kept + transfers.len() > limit as usize;
    let own = || state.commerce.transfers_of(owner).chain(state.commerce.debits_of(owner)).count();
    if is_over(state.commerce.transfers.len()) && is_over(own()) {
        return Err(Refusal::LimitReached { name: "imported bank transfers".to_owned(), limit });
    }
    for new in transfers {
        let (NewTransfer { number, credit, parts, purpose, .. }, key) = (new, new.key(owner));
        credit.check(&dates)?;
        let last = state.commerce.transfers_on(owner, &key.1).next_back().map_or(0, |(last, _)| last);
        if last.checked_add(1) != Some(*number) {
            return Err(Refusal::Conflict(reason!(
                Duplicate,
                "another import has added transfers of the same day; import the file again"
            )));
        }
        let (credit, is_reversed, may_be_duplicate) = (credit.clone(), new.is_reversed, new.may_be_duplicate);
        let transfer = BankTransfer { credit, is_reversed, may_be_duplicate, ..BankTransfer::default() };
        match posting {
            None if parts.is_empty() => drop(state.commerce.transfers.insert(key, Arc::new(transfer))),
            None => assign_without_books(state, step, key, transfer.credit, parts)?,
            Some(posting) => {
                // The day's earlier statement has ended before this line.
                posting.state_balance(state, transfer.credit.date.parse().unwrap_or_default(), None);
                let mut line = Line::enter(state, step, posting, (key, transfer));
                match purpose {
                    Some(purpose) => line.settle(state, step, purpose)?,
                    None if parts.is_empty() || new.is_outgoing => {}
                    None => assign(state, step, &mut line, owner, parts)?,
                }
                line.store(state);
            }
        }
    }
    Ok(())
}

fn assign(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    line: &mut Line,
    owner: TenantId,
    parts: &[TransferPart],
) -> Result<(), Refusal> {
    let payments = start_payments(state, step, (owner, Some(line.day())), &line.transfer.credit, parts)?;
    line.pay(state, step, payments);
    Ok(())
}

fn assign_without_books(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    key: TransferKey,
    credit: BankCredit,
    parts: &[TransferPart],
) -> Result<(), Refusal> {
    let payments = start_payments(state, step, (key.0, credit.date.parse().ok()), &credit, parts)?;
    let transfer = BankTransfer { credit, payments, ..BankTransfer::default() };
    state.commerce.transfers.insert(key, Arc::new(transfer));
    Ok(())
}

/// Books a payment for each part.
fn start_payments(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    (owner, day): (TenantId, Option<Day>),
    credit: &BankCredit,
    parts: &[TransferPart],
) -> Result<Vec<(TenantId, u64)>, Refusal> {
    let sum = parts.iter().fold(Money(0), |sum, part| sum.plus(part.amount));
    if parts.len() > PARTS_MAX || sum != credit.amount {
        return Err(invalid(
            "parts",
            reason!(Mismatch, "must be at most {PARTS_MAX}, and add up to {}", credit.amount),
        ));
    }
    let mut payments = Vec::new();
    for TransferPart { tenant, invoice, amount } in parts {
        if owner != TenantId::PROVIDER && state.reseller(*tenant) != Some(owner) {
            return Err(Refusal::NoTenant(tenant.to_string()));
        }
        if state.known_tenant(*tenant)?.currency != credit.currency {
            return Err(invalid(
                "tenant",
                reason!(CurrencyMismatch, "has another currency than the transfer"),
            ));
        }
        // Only one of a tenant's payments can have a reference, although parts share it and some banks reuse it.
        let is_taken =
            state.commerce.payment_with_reference(&state.common, *tenant, &credit.reference).is_some();
        let request = NewPayment {
            method: PaymentMethod::BankTransfer,
            amount: *amount,
            invoice: invoice.clone(),
            reference: if is_taken { String::new() } else { credit.reference.clone() },
            value_date: credit.value_date.clone(),
            statement: day.filter(|_| !ignores_payees(state)).map(|day| (owner, day)),
            ..NewPayment::default()
        };
        payments.push((*tenant, start_payment(state, step, *tenant, &request)?));
    }
    Ok(payments)
}
