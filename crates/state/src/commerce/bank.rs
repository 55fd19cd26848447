//! The incoming transfers of imported bank statements. Each is kept, so that a later import recognises it.
//!
//! The provider and each reseller have their own. A transfer changes a balance only through a payment.

use std::sync::Arc;

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use tandem_callflow::reason;
use tandem_encoding::Record;

use super::payment::start::start_payment;
use super::{Commerce, NewPayment, Payment, PaymentMethod};
use crate::apply::{ApplyStep, Publication};
use crate::billing::legacy::ignores_payees;
use crate::billing::money::Money;
use crate::bounds::{ACTION_MAX, DAY_MS, check_len, invalid};
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::Refusal;
use crate::tables::State;

/// An older transfer is forgotten unless it is unassigned, and so cannot be imported.
pub const KEPT_DAYS: u64 = 400;
/// A bank books in its own time zone, and dates a weekend's transfers with the next working day.
const AHEAD_DAYS: u64 = 7;
/// The transfers in one command.
pub const IMPORTED_MAX: usize = 200;
/// The payments that one transfer can become.
pub const PARTS_MAX: usize = 24;
/// The longest reference or name, in bytes.
pub const NAME_MAX: usize = ACTION_MAX / 2;
/// The longest remittance information, in bytes.
pub const TEXT_MAX: usize = 512;
const OF_PROVIDER_MAX: u32 = 1_000_000;
const OF_RESELLER_MAX: u32 = 50_000;

/// The owner of the bank account, the booking date, and the transfer's number within that day, from 1.
pub type TransferKey = (TenantId, String, u32);

/// An incoming transfer as the bank states it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct BankCredit {
    /// The booking date, such as `2026-01-15`.
    #[n(1)]
    pub date: String,
    #[n(2)]
    pub value_date: String,
    #[n(3)]
    pub amount: Money,
    #[n(4)]
    pub currency: String,
    /// The bank's ID of the transaction; empty if the statement has none.
    #[n(5)]
    pub reference: String,
    #[n(6)]
    pub payer: String,
    /// The remittance information.
    #[n(7)]
    pub text: String,
    /// The receiving account; empty if the statement does not name it.
    #[n(8)]
    pub account: String,
}

/// An imported transfer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct BankTransfer {
    #[n(1)]
    pub credit: BankCredit,
    /// The tenants and IDs of its payments; empty until it is assigned.
    #[n(2)]
    pub payments: Vec<(TenantId, u64)>,
    /// Staff have said that it is not to be booked.
    #[n(3)]
    pub is_ignored: bool,
    /// A debit of its statement takes it back. Only an unassigned transfer keeps this mark.
    #[n(4, since = 6)]
    pub is_reversed: bool,
}

/// The part of a transfer that becomes one payment.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct TransferPart {
    #[n(1)]
    pub tenant: TenantId,
    /// Empty for the oldest unpaid invoices.
    #[n(2)]
    pub invoice: String,
    #[n(3)]
    pub amount: Money,
}

/// A transfer that no earlier import had.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct NewTransfer {
    /// It must follow the day's last number, so a repeated or concurrent import is refused.
    #[n(1)]
    pub number: u32,
    #[n(2)]
    pub credit: BankCredit,
    /// Empty if it stays unassigned.
    #[n(3)]
    pub parts: Vec<TransferPart>,
    #[n(4, since = 6)]
    pub is_reversed: bool,
}

/// A command about the transfers of one owner. A transfer is named by its date and number.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum BankAction {
    #[n(1)]
    Import(#[n(1)] Vec<NewTransfer>),
    #[n(2)]
    Assign(#[n(1)] String, #[n(2)] u32, #[n(3)] Vec<TransferPart>),
    #[n(3)]
    Ignore(#[n(1)] String, #[n(2)] u32),
}

/// The first and the last booking date that an import accepts.
pub fn importable_dates(now: ClusterTime) -> (String, String) {
    let date = |ms: u64| {
        let time = i64::try_from(ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        TimeZone::UTC.to_datetime(time.unwrap_or(Timestamp::MAX)).date().to_string()
    };
    (date(now.0.saturating_sub(KEPT_DAYS * DAY_MS)), date(now.0.saturating_add(AHEAD_DAYS * DAY_MS)))
}

/// Accepts only the form `2026-01-15`, in which dates sort as text.
pub(super) fn check_date(field: &str, text: &str) -> Result<(), Refusal> {
    let is_date = text.len() == 10 && text.parse::<Date>().is_ok_and(|date| date.to_string() == text);
    is_date.then_some(()).ok_or_else(|| {
        invalid(
            field,
            reason!(BadFormat as expects(example = "2026-01-15"), "is not a date such as {example}"),
        )
    })
}

impl BankCredit {
    fn check(&self, (first, last): &(String, String)) -> Result<(), Refusal> {
        check_date("date", &self.date)?;
        check_date("value_date", &self.value_date)?;
        if self.date < *first || self.date > *last {
            return Err(invalid(
                "date",
                reason!(OutOfRange as out_of_range(least = first, most = last), "must be from {first} to {last}"),
            ));
        }
        if self.amount <= Money(0) {
            return Err(invalid("amount", reason!(OutOfRange as not_positive, "must be above zero")));
        }
        check_len("currency", &self.currency, 3)?;
        check_len("reference", &self.reference, NAME_MAX)?;
        check_len("payer", &self.payer, NAME_MAX)?;
        check_len("account", &self.account, NAME_MAX)?;
        check_len("text", &self.text, TEXT_MAX)
    }
}

impl BankTransfer {
    pub fn is_unassigned(&self) -> bool {
        self.payments.is_empty() && !self.is_ignored
    }
}

impl Commerce {
    /// An owner's transfers, oldest first.
    pub fn transfers_of(
        &self,
        owner: TenantId,
    ) -> impl DoubleEndedIterator<Item = (&TransferKey, &BankTransfer)> {
        // A date begins with a digit, and so sorts before any letter.
        let rows = self.transfers.range((owner, String::new(), 0)..(owner, "A".to_owned(), 0));
        rows.map(|(key, one)| (key, &**one))
    }

    /// An owner's transfers of one day, with their numbers in ascending order.
    pub fn transfers_on<'a>(
        &'a self,
        owner: TenantId,
        date: &str,
    ) -> impl DoubleEndedIterator<Item = (u32, &'a BankTransfer)> + use<'a> {
        let rows = self.transfers.range((owner, date.to_owned(), 0)..=(owner, date.to_owned(), u32::MAX));
        rows.map(|((.., number), one)| (*number, &**one))
    }

    /// Whether a payment of the transfer still counts. Once all are refunded, it can be assigned again.
    pub fn is_booked(&self, transfer: &BankTransfer) -> bool {
        let is_undone = |payment: &Payment| payment.credit().is_zero();
        transfer.payments.iter().any(|(tenant, id)| !self.payment(*tenant, *id).is_some_and(is_undone))
    }

    fn forget_transfers_before(&mut self, owner: TenantId, first: &str) {
        let old = self.transfers_of(owner).take_while(|((_, date, _), _)| date.as_str() < first);
        let done: Vec<TransferKey> =
            old.filter(|(_, one)| !one.is_unassigned()).map(|(key, _)| key.clone()).collect();
        for key in done {
            self.transfers.remove(&key);
        }
    }

    fn unbooked_transfer(&self, key: &TransferKey) -> Result<BankCredit, Refusal> {
        let unknown = || Refusal::NoSuch(format!("bank transfer {}-{}", key.1, key.2));
        let transfer = self.transfers.get(key).ok_or_else(unknown)?;
        if self.is_booked(transfer) {
            return Err(Refusal::Conflict(reason!(
                WrongState,
                "the transfer is booked; refund its payments first"
            )));
        }
        Ok(transfer.credit.clone())
    }
}

impl BankAction {
    pub(super) fn apply(
        &self,
        state: &mut State,
        step: &mut ApplyStep<'_>,
        owner: TenantId,
    ) -> Result<(), Refusal> {
        if owner != TenantId::PROVIDER {
            state.known_tenant(owner)?;
        }
        let audit = match self {
            BankAction::Import(transfers) => {
                import(state, step, owner, transfers)?;
                format!("import {} bank transfers", transfers.len())
            }
            BankAction::Assign(date, number, parts) => {
                check_date("date", date)?;
                let key = (owner, date.clone(), *number);
                let credit = state.commerce.unbooked_transfer(&key)?;
                assign(state, step, key, credit, parts)?;
                format!("assign bank transfer {date}-{number}")
            }
            BankAction::Ignore(date, number) => {
                check_date("date", date)?;
                let key = (owner, date.clone(), *number);
                let credit = state.commerce.unbooked_transfer(&key)?;
                let ignored = BankTransfer { credit, is_ignored: true, ..BankTransfer::default() };
                state.commerce.transfers.insert(key, Arc::new(ignored));
                format!("ignore bank transfer {date}-{number}")
            }
        };
        step.effects.push(Publication::Audit(audit));
        Ok(())
    }
}

fn import(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    owner: TenantId,
    transfers: &[NewTransfer],
) -> Result<(), Refusal> {
    if transfers.len() > IMPORTED_MAX {
        return Err(invalid(
            "transfers",
            reason!(BadList as at_most(most = IMPORTED_MAX), "are more than {IMPORTED_MAX}"),
        ));
    }
    let dates = importable_dates(step.now);
    state.commerce.forget_transfers_before(owner, &dates.0);
    let limit = if owner == TenantId::PROVIDER { OF_PROVIDER_MAX } else { OF_RESELLER_MAX };
    // Counting an owner's rows takes time, and is needless while all owners together have fewer.
    let is_over = |kept: usize| kept + transfers.len() > limit as usize;
    if is_over(state.commerce.transfers.len()) && is_over(state.commerce.transfers_of(owner).count()) {
        return Err(Refusal::LimitReached { name: "imported bank transfers".to_owned(), limit });
    }
    for NewTransfer { number, credit, parts, is_reversed } in transfers {
        credit.check(&dates)?;
        let last = state.commerce.transfers_on(owner, &credit.date).next_back().map_or(0, |(last, _)| last);
        if last.checked_add(1) != Some(*number) {
            return Err(Refusal::Conflict(reason!(
                Duplicate,
                "another import has added transfers of the same day; import the file again"
            )));
        }
        let key = (owner, credit.date.clone(), *number);
        if parts.is_empty() {
            let transfer =
                BankTransfer { credit: credit.clone(), is_reversed: *is_reversed, ..BankTransfer::default() };
            state.commerce.transfers.insert(key, Arc::new(transfer));
        } else {
            assign(state, step, key, credit.clone(), parts)?;
        }
    }
    Ok(())
}

/// Books a payment for each part, and stores the transfer.
fn assign(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    key: TransferKey,
    credit: BankCredit,
    parts: &[TransferPart],
) -> Result<(), Refusal> {
    let sum = parts.iter().fold(Money(0), |sum, part| sum.plus(part.amount));
    if parts.len() > PARTS_MAX || sum != credit.amount {
        return Err(invalid(
            "parts",
            reason!(Mismatch, "must be at most {PARTS_MAX}, and add up to {}", credit.amount),
        ));
    }
    let mut payments = Vec::new();
    for TransferPart { tenant, invoice, amount } in parts {
        if key.0 != TenantId::PROVIDER && state.reseller(*tenant) != Some(key.0) {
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
            statement: credit.date.parse().ok().filter(|_| !ignores_payees(state)).map(|date| (key.0, date)),
            ..NewPayment::default()
        };
        payments.push((*tenant, start_payment(state, step, *tenant, &request)?));
    }
    state
        .commerce
        .transfers
        .insert(key, Arc::new(BankTransfer { credit, payments, ..BankTransfer::default() }));
    Ok(())
}
