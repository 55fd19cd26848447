//! Ledger entries, and the facts that they keep for their invoice.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;

use super::money::Money;
use super::{ChargeKind, CreditorBalance, DatedLink, Day, Treatment};
use crate::command::Principal;
use crate::ids::{ClusterTime, TenantId};
use crate::numbers::class::NumberClass;

/// A requested change of an account's balance.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct NewEntry {
    #[n(1)]
    pub kind: EntryKind,
    /// Negative for a debit.
    #[n(2)]
    pub amount: Money,
    /// The ID of the related CDR; empty if there is none.
    #[n(3)]
    pub cdr: String,
    /// Free text.
    #[n(4)]
    pub reason: String,
}

/// The kind of a ledger entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EntryKind {
    /// The opening balance.
    #[n(1)]
    Opening,
    /// The cost of a call or, if the entry has a reason, the difference after re-rating.
    #[n(2)]
    Call,
    /// A payment by the tenant.
    #[n(3)]
    TopUp,
    /// A refund by the provider.
    #[n(4)]
    Refund,
    /// A manual correction by the provider.
    #[n(5)]
    Adjustment,
    /// The monthly fees for plans, numbers, extensions and add-ons.
    #[n(6)]
    Invoice,
    /// A set-up or porting fee, or its refund.
    #[n(7, since = 3)]
    Order,
    /// The tax of an invoice or credit note. Before version 5, only the tax that was added to net prices.
    #[n(8, since = 3)]
    Tax,
    /// The difference between a month's exact amounts and its invoice's rounded total.
    #[n(9, since = 3)]
    Rounding,
    #[n(10, since = 3)]
    CreditNote,
    /// A payment that went back to the tenant by a refund or a chargeback, or the undoing of that.
    #[n(11, since = 3)]
    PaymentReversal,
    /// The price of an SMS, or its refund after a failure.
    #[n(12, since = 4)]
    Sms,
    /// A one-off charge, or a discount.
    #[n(13, since = 5)]
    Charge,
    /// Debt that the provider has given up.
    #[n(14, since = 5)]
    WriteOff,
    /// Takes the tax inside gross amounts out of the revenue. An entry of the kind `Tax` books it again.
    #[n(15, since = 5)]
    IncludedTax,
    /// A month's surcharge. The reason is its name.
    #[n(16, since = 5)]
    Surcharge,
    /// One of a pair of entries that move a part of the balance between the books of two issuers or resellers.
    #[n(17, since = 5)]
    IssuerTransfer,
    /// An entry in the books of a bank account. No tenant's ledger has one.
    #[n(18, since = 7)]
    Bank,
    /// Fees that are charged in advance, without tax. A credit releases those of a month that has passed.
    #[n(19, since = 7)]
    Deferred,
}

impl EntryKind {
    /// The provider's side of such an entry in double-entry accounting. One record holds both sides, so they cannot
    /// differ.
    pub fn contra_account(self) -> &'static str {
        match self {
            EntryKind::Opening => "opening_balances",
            EntryKind::Call => "call_revenue",
            EntryKind::Sms => "sms_revenue",
            EntryKind::TopUp => "payments",
            EntryKind::Refund => "refunds",
            EntryKind::Adjustment => "adjustments",
            EntryKind::Invoice => "plan_revenue",
            EntryKind::Order => "order_revenue",
            EntryKind::Tax => "tax",
            EntryKind::Rounding => "rounding",
            EntryKind::CreditNote => "credit_notes",
            EntryKind::PaymentReversal => "payments",
            EntryKind::Charge => "other_revenue",
            EntryKind::WriteOff => "bad_debts",
            EntryKind::IncludedTax => "included_tax",
            EntryKind::Surcharge => "surcharges",
            EntryKind::Deferred => "deferred_revenue",
            EntryKind::IssuerTransfer => "issuer_transfers",
            EntryKind::Bank => "bank",
        }
    }
}

/// One change of an account's balance. Entries are immutable: a later entry corrects a mistake.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct LedgerEntry {
    #[n(1)]
    pub tenant: TenantId,
    /// Counts up from 1 in each account.
    #[n(2)]
    pub number: u64,
    #[n(3)]
    pub at: ClusterTime,
    #[n(4)]
    pub entry: NewEntry,
    /// The balance after this entry.
    #[n(5)]
    pub balance: Money,
    #[n(6)]
    pub author: Principal,
    /// `None` before version 5.
    #[n(7, since = 5)]
    pub booking: Option<Box<Booking>>,
}

/// All that an invoice needs to know about an entry, as of the moment when it was booked.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Booking {
    #[n(1)]
    pub treatment: Arc<Treatment>,
    /// Set for a charge, which becomes a part of an invoice line.
    #[n(2)]
    pub product: Option<ChargeKind>,
    /// Set for the cost of a call, and not for its corrections.
    #[n(3)]
    pub call: Option<CallUsage>,
    /// The customer's name, if a reseller pays for a call.
    #[n(4)]
    pub customer: String,
    #[n(5)]
    pub corrects: Option<Corrected>,
    /// The document with which the entry was booked, or the invoice that it writes off.
    #[n(6)]
    pub invoice: String,
    /// The reseller in whose books the entry is; `None` for the provider.
    #[n(7)]
    pub reseller: Option<TenantId>,
    /// The shares of the balance that other issuers and resellers have after this entry.
    #[n(8)]
    pub other_balances: Vec<CreditorBalance>,
    /// The debits that await an invoice after this entry, and the tax that the invoice will return with refunds.
    #[n(9)]
    pub undue: Money,
    /// The day on which a bank transfer arrived, such as `2026-01-15`. Empty if it is unknown.
    #[n(40)]
    pub value_date: String,
    /// The tenant's day on which it was booked, or the first open day if that is later. `None` before version 6.
    #[n(41, since = 6)]
    pub day: Option<Day>,
    /// The accounting date of a document's entry, a payment or another entry that is no ordinary charge.
    #[n(42, since = 6)]
    pub date: Option<Day>,
    /// The last earlier entry that has a `date`.
    #[n(43, since = 6)]
    pub previous: Option<DatedLink>,
    /// For a card payment or its reversal: the gateway that has the money.
    #[n(44, since = 7)]
    pub gateway: String,
    /// The number of the entry that this one reverses.
    #[n(45, since = 7)]
    pub reverses: Option<u64>,
    /// For an entry of the kind `Bank`: its accounts.
    #[n(46, since = 7)]
    pub bank: Option<Box<crate::commerce::bank::BankPosting>>,
}

/// The facts of a call that its invoice line sums.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct CallUsage {
    #[n(1)]
    pub class: NumberClass,
    #[n(2)]
    pub billed_s: u32,
}

/// The charge that a refund or a re-rating corrects.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Corrected {
    /// The number of its entry; 0 if that is unknown.
    #[n(1)]
    pub entry: u64,
    /// Finds the invoice of an entry that has no booking. For a call, it is the start.
    #[n(2)]
    #[calendar_date]
    pub at: ClusterTime,
    /// If it is unknown, the treatment with which the account's books were started applies.
    #[n(3)]
    pub treatment: Option<Arc<Treatment>>,
    /// For a call: the kind of charge, which selects its taxes, and the class of its invoice line.
    #[n(4, since = 6)]
    pub call: Option<(ChargeKind, NumberClass)>,
}

/// The price difference of a re-rated call.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Correction {
    /// The account that is credited or debited: the tenant's or its reseller's.
    #[n(1)]
    pub payer: TenantId,
    /// The CDR's ID.
    #[n(2)]
    pub cdr: String,
    /// Negative if the call was undercharged.
    #[n(3)]
    pub amount: Money,
    /// The payer's entry for the call, if it has one.
    #[n(4, since = 5)]
    pub corrects: Option<Corrected>,
}

impl NewEntry {
    /// An entry that concerns no call.
    pub(crate) fn of(kind: EntryKind, amount: Money, reason: String) -> NewEntry {
        NewEntry { kind, amount, cdr: String::new(), reason }
    }

    /// The kind of product that such an entry usually charges or refunds. `None` if it is not a charge.
    pub fn product(&self) -> Option<ChargeKind> {
        match self.kind {
            EntryKind::Call => Some(ChargeKind::Calls),
            EntryKind::Refund if !self.cdr.is_empty() => Some(ChargeKind::Calls),
            EntryKind::Sms => Some(ChargeKind::Sms),
            EntryKind::Refund | EntryKind::Order | EntryKind::Charge => Some(ChargeKind::OneTime),
            EntryKind::Opening
            | EntryKind::TopUp
            | EntryKind::Adjustment
            | EntryKind::Invoice
            | EntryKind::Tax
            | EntryKind::Rounding
            | EntryKind::CreditNote
            | EntryKind::PaymentReversal
            | EntryKind::WriteOff
            | EntryKind::IncludedTax
            | EntryKind::IssuerTransfer
            | EntryKind::Bank
            | EntryKind::Deferred
            | EntryKind::Surcharge => None,
        }
    }

    /// Whether this is the cost in a CDR, and not a correction of it.
    pub fn is_cost_of_call(&self) -> bool {
        self.kind == EntryKind::Call && self.reason.is_empty()
    }
}

impl LedgerEntry {
    /// Empty if the tenant got no invoices, or if the entry has no booking.
    pub fn issuer(&self) -> &str {
        self.booking.as_ref().map_or("", |booking| booking.treatment.issuer.as_str())
    }

    /// The accounting date, if the entry has one of its own.
    pub fn own_date(&self) -> Option<Day> {
        self.booking.as_ref()?.date
    }

    /// Whether the entry was booked as a part of an invoice line.
    pub fn is_charge(&self) -> bool {
        self.booking.as_ref().is_some_and(|booking| booking.product.is_some())
    }
}

impl Corrected {
    pub fn of(entry: &LedgerEntry) -> Corrected {
        let treatment = entry.booking.as_ref().map(|booking| Arc::clone(&booking.treatment));
        let call = entry.booking.as_ref().and_then(|booking| booking.product.zip(Some(booking.call?.class)));
        Corrected { entry: entry.number, at: entry.at, treatment, call }
    }
}
