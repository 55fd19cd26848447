//! The lines of imported bank statements. Each is kept, so that a later import recognises it.
//!
//! The provider and each reseller have their own. A line changes a tenant's balance only through a payment.

mod account;
mod actions;
mod books;
pub(crate) mod differences;
mod line;

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use tandem_callflow::reason;
use tandem_encoding::Record;

use super::{Commerce, Payment};
use crate::billing::Day;
use crate::billing::money::Money;
use crate::bounds::{ACTION_MAX, DAY_MS, check_len, excerpt, invalid};
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::Refusal;
pub use account::{AccountChoice, BankAccount, is_same_account};
pub use books::{AccountBooks, BankBooks, BankDay, BankPosting, Place};
pub use differences::differences;
pub use line::Purpose;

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

/// Precedes the date in the key of an outgoing line, so that those have their own numbers and follow all others.
pub const OUTGOING: &str = "out-";

/// The owner of the bank account, the booking date, and the transfer's number within that day, from 1.
pub type TransferKey = (TenantId, String, u32);

pub fn is_outgoing((_, date, _): &TransferKey) -> bool {
    date.starts_with(OUTGOING)
}

/// The ID by which staff know a line.
pub fn id_of((_, date, number): &TransferKey) -> String {
    format!("{date}-{number}")
}

/// The amount that a line adds to the bank's balance.
pub fn signed(key: &TransferKey, amount: Money) -> Money {
    if is_outgoing(key) { amount.negated() } else { amount }
}

/// A line as the bank states it. The amount is positive in both directions.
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
    /// The ID of the account's books. They are unknown for a line from before version 7, or from another cluster.
    #[n(5, since = 7)]
    pub account: u64,
    #[n(6, since = 7)]
    pub purpose: Option<Purpose>,
    /// Staff have decided about it, so no import or payment changes its purpose.
    #[n(7, since = 7)]
    pub is_manual: bool,
    /// An earlier file had a line of that day and amount, which this line's file lacks.
    #[n(8, since = 7)]
    pub may_be_duplicate: bool,
    /// The day of the refund that has taken its payments back. A new assignment counts from then.
    #[n(9, since = 7)]
    pub free_from: Option<Day>,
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
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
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
    #[n(5, since = 7)]
    pub is_outgoing: bool,
    #[n(6, since = 7)]
    pub purpose: Option<Purpose>,
    #[n(7, since = 7)]
    pub may_be_duplicate: bool,
}

impl NewTransfer {
    pub fn key(&self, owner: TenantId) -> TransferKey {
        (owner, format!("{}{}", if self.is_outgoing { OUTGOING } else { "" }, self.credit.date), self.number)
    }
}

/// A part of one account's statement.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct StatementPart {
    #[n(1)]
    pub account: AccountChoice,
    #[n(2)]
    pub lines: Vec<NewTransfer>,
    /// The dates and numbers of its stored lines that are in no books yet.
    #[n(3)]
    pub unbooked: Vec<(String, u32)>,
    /// The balances at the ends of days. `None` removes one.
    #[n(4)]
    pub balances: Vec<(Day, Option<Money>)>,
}

/// The reason why a line gets a purpose.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum Decider {
    /// Tandem has found the line's payment. It changes nothing that staff have decided.
    #[n(1)]
    Match,
    #[n(2)]
    Staff,
    /// Staff have ignored the line.
    #[n(3)]
    Ignored,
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
    /// Takes the place of `Import`, whose lines are in no books until a later command touches them.
    #[n(4, since = 7)]
    Statement(#[n(1)] Box<StatementPart>),
    #[n(5, since = 7)]
    Classify(#[n(1)] String, #[n(2)] u32, #[n(3)] Purpose, #[n(4)] Decider),
    /// Undoes an assignment or a purpose.
    #[n(6, since = 7)]
    Unassign(#[n(1)] String, #[n(2)] u32),
    /// Notes that a debit of a later statement takes the transfer back.
    #[n(7, since = 7)]
    MarkReversed(#[n(1)] String, #[n(2)] u32),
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
        self.payments.is_empty() && !self.is_ignored && self.purpose.is_none()
    }
}

impl Commerce {
    /// An owner's outgoing lines, oldest first.
    pub fn debits_of(
        &self,
        owner: TenantId,
    ) -> impl DoubleEndedIterator<Item = (&TransferKey, &BankTransfer)> {
        let rows = self.transfers.range((owner, OUTGOING.to_owned(), 0)..(owner, format!("{OUTGOING}A"), 0));
        rows.map(|(key, one)| (key, &**one))
    }

    /// An owner's incoming transfers, oldest first.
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
        let is_old = |(_, one): &(&TransferKey, &BankTransfer)| one.credit.date.as_str() < first;
        let old = self.transfers_of(owner).take_while(is_old).chain(self.debits_of(owner).take_while(is_old));
        let done: Vec<TransferKey> =
            old.filter(|(_, one)| !one.is_unassigned()).map(|(key, _)| key.clone()).collect();
        for key in done {
            self.transfers.remove(&key);
        }
    }

    fn known_transfer(&self, key: &TransferKey) -> Result<&BankTransfer, Refusal> {
        let unknown = || Refusal::NoSuch(format!("bank transfer {}-{}", excerpt(&key.1), key.2));
        self.transfers.get(key).map(|one| &**one).ok_or_else(unknown)
    }

    fn unbooked_transfer(&self, key: &TransferKey) -> Result<BankCredit, Refusal> {
        let transfer = self.known_transfer(key)?;
        if self.is_booked(transfer) {
            return Err(Refusal::Conflict(reason!(
                WrongState,
                "the transfer is booked; unassign it first",
                was = "the transfer is booked; refund its payments first"
            )));
        }
        Ok(transfer.credit.clone())
    }
}
