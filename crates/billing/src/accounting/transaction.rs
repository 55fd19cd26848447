//! A transaction of the journal, its accounts, and its form for hledger.

use tandem_state::billing::money::Money;
use tandem_state::billing::{Creditor, Day, GENERAL_TAX};
use tandem_state::{ClusterTime, EntryKind, LedgerEntry, State, TenantId};

use super::creditors::creditor_of;

/// The ISO 4217 code for "no currency".
const UNKNOWN_CURRENCY: &str = "XXX";

/// The event that a transaction stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Subject {
    BroughtForward,
    Entry(EntryKind),
}

/// Moves amounts between a tenant's receivable and other accounts of one creditor.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Transaction {
    pub id: String,
    pub tenant: TenantId,
    pub creditor: Creditor,
    pub date: Day,
    pub at: ClusterTime,
    pub subject: Subject,
    /// Each other account, and the amount that the tenant is credited against it. None is zero.
    pub postings: Vec<(String, Money)>,
    /// The tenant's balance with the creditor afterwards, in the order of booking. A summary has none.
    pub balance: Option<Money>,
    pub invoice: String,
    pub cdr: String,
    pub value_date: String,
    pub reason: String,
}

impl Transaction {
    pub(super) fn blank(tenant: TenantId, creditor: Creditor, (date, at): (Day, ClusterTime)) -> Transaction {
        let [id, invoice, cdr, value_date, reason] = Default::default();
        let (subject, postings, balance) = (Subject::BroughtForward, Vec::new(), None);
        Transaction {
            id,
            tenant,
            creditor,
            date,
            at,
            subject,
            postings,
            balance,
            invoice,
            cdr,
            value_date,
            reason,
        }
    }

    pub(super) fn of_entry(state: &State, one: &LedgerEntry, date: Day) -> Transaction {
        let booking = one.booking.as_deref();
        Transaction {
            id: format!("{}-{}", one.tenant, one.number),
            subject: Subject::Entry(one.entry.kind),
            postings: vec![(account_of(one), one.entry.amount)],
            invoice: booking.map(|booking| booking.invoice.clone()).unwrap_or_default(),
            cdr: one.entry.cdr.clone(),
            value_date: booking.map(|booking| booking.value_date.clone()).unwrap_or_default(),
            reason: one.entry.reason.clone(),
            ..Transaction::blank(one.tenant, creditor_of(state, one), (date, one.at))
        }
    }
}

/// The currency of a ledger. That of a tenant which was deleted before version 5 is known only from its invoices.
pub fn currency_of(state: &State, tenant: TenantId) -> &str {
    match state.billing.account_currency(&state.common, tenant) {
        "" => state
            .invoices_of(tenant)
            .next_back()
            .map_or(UNKNOWN_CURRENCY, |invoice| invoice.currency.as_str()),
        known => known,
    }
}

/// The contra account of a kind of entry, below the top-level account from which hledger infers its type.
pub fn contra_account(kind: EntryKind) -> String {
    let class = match kind {
        EntryKind::TopUp | EntryKind::PaymentReversal | EntryKind::IssuerTransfer | EntryKind::Bank => {
            "assets"
        }
        EntryKind::Tax | EntryKind::Surcharge | EntryKind::Deferred => "liabilities",
        EntryKind::Opening => "equity",
        EntryKind::WriteOff | EntryKind::Adjustment => "expenses",
        EntryKind::Call
        | EntryKind::Sms
        | EntryKind::Invoice
        | EntryKind::Order
        | EntryKind::Charge
        | EntryKind::Refund
        | EntryKind::CreditNote
        | EntryKind::Rounding
        | EntryKind::IncludedTax => "revenues",
    };
    format!("{class}:{}", kind.contra_account())
}

/// The account of the money that a gateway has collected, and not paid out yet.
pub(super) fn gateway_account(name: &str) -> String {
    format!("assets:gateways:{name}")
}

/// The account of a named tax or surcharge. Two spaces would end an account's name, and a colon divide it.
pub(super) fn levy_account(kind: EntryKind, title: &str) -> String {
    let words =
        title.split(|c: char| c.is_whitespace() || c == ':' || c == ';').filter(|word| !word.is_empty());
    match words.collect::<Vec<_>>().join(" ") {
        name if name.is_empty() || (kind == EntryKind::Tax && name == GENERAL_TAX) => contra_account(kind),
        name => format!("{}:{name}", contra_account(kind)),
    }
}

/// The reason of a tax is its document, a colon and its title. That of a surcharge is its title.
fn account_of(one: &LedgerEntry) -> String {
    if let Some(booking) = one.booking.as_ref().filter(|booking| !booking.gateway.is_empty()) {
        return gateway_account(&booking.gateway);
    }
    match (one.entry.kind, one.entry.reason.as_str()) {
        (kind @ EntryKind::Tax, reason) => levy_account(kind, reason.split_once(": ").unwrap_or_default().1),
        (kind @ EntryKind::Surcharge, title) => levy_account(kind, title),
        (kind, _) => contra_account(kind),
    }
}

/// A transaction in the plain-text format of hledger and Ledger.
pub struct PlainText<'a> {
    pub date: &'a str,
    pub code: &'a str,
    pub description: &'a str,
    /// Those with an empty value are omitted.
    pub tags: &'a [(&'a str, &'a str)],
    pub currency: &'a str,
}

impl PlainText<'_> {
    /// The postings add up to zero.
    pub fn postings<'p>(&self, postings: impl Iterator<Item = (&'p str, Money)>) -> String {
        let line = |(account, amount): (&str, Money)| format!("    {account}  {amount} {}\n", self.currency);
        format!("{}{}\n", self.head(), postings.map(line).collect::<String>())
    }

    /// Sets a balance. It books nothing if the preceding period's file is read too.
    pub fn assignment(&self, account: &str, other: &str, balance: Money) -> String {
        format!("{}    {account}  = {balance} {}\n    {other}\n\n", self.head(), self.currency)
    }

    /// Has hledger check a balance.
    pub fn assertion(&self, account: &str, balance: Money) -> String {
        format!(
            "{}    {account}  0 {currency} = {balance} {currency}\n\n",
            self.head(),
            currency = self.currency
        )
    }

    fn head(&self) -> String {
        // A semicolon would start a comment, and a line break a posting.
        let plain = |text: &str| text.replace(|c: char| c.is_control() || c == ';', " ");
        let tags = self.tags.iter().filter(|(_, value)| !value.is_empty());
        let tags: Vec<String> =
            tags.map(|(name, value)| format!("    ; {name}: {}\n", plain(value))).collect();
        format!("{} ({}) {}\n{}", self.date, self.code, plain(self.description).trim(), tags.concat())
    }
}
