//! Matches the lines of bank statements with invoices. [`Plan`] decides what an import does with each line, and
//! [`journal`] reads the accounts' books.

mod accounts;
mod collections;
mod entered;
pub mod journal;
mod payers;
mod plan;
mod reversals;
mod suggestions;

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use jiff::civil::Date;
use jiff::{Timestamp, ToSpan};
use serde::{Deserialize, Serialize};
use tandem_state::billing::money::Money;
use tandem_state::commerce::bank::{BankCredit, BankTransfer, PARTS_MAX, TransferPart};
use tandem_state::commerce::{Payment, PaymentMethod};
use tandem_state::config::{Invoice, Issuer};
use tandem_state::{ClusterTime, State, TenantId};
use utoipa::ToSchema;

pub use self::accounts::Accounts;
pub use self::collections::Collections;
pub use self::entered::Entered;
use self::payers::Payers;
pub use self::plan::{Plan, Undone};
pub use self::reversals::Debits;
use self::suggestions::Suggestions;
use super::invoice_numbers::{InvoiceNumbers, Named, plain};

/// Staff and the bank date one transfer at most this many days apart.
const SLACK_DAYS: i64 = 4;
/// Staff enter a transfer without a value date at most this many days after it.
const ENTRY_DAYS: i64 = 14;

/// The reason why a transfer is not booked automatically.
///
/// - `no_invoice`: its text names no invoice.
/// - `other_amount`: its amount is not that of the invoices that it names.
/// - `other_currency`: the invoice has another currency.
/// - `already_paid`: nothing of the invoice is unpaid.
/// - `already_entered`: staff have entered a transfer with its amount, and its bank reference or about its date.
/// - `possible_duplicate`: the tenant has a transfer of that day and amount from an earlier file, which this one lacks.
/// - `other_payer`: it has the name of another customer with unpaid invoices, or has only a short number and not the
///   customer's name.
/// - `other_payee`: it went to the bank account of another issuer than the invoice's.
/// - `before_invoice`: it has only a short number, and is older than that invoice.
/// - `reversed`: a debit takes it back.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum UnmatchedReason {
    NoInvoice,
    OtherAmount,
    OtherCurrency,
    AlreadyPaid,
    AlreadyEntered,
    PossibleDuplicate,
    OtherPayer,
    OtherPayee,
    BeforeInvoice,
    Reversed,
}

/// Why a transfer is left for staff, and whose it may be.
#[derive(Debug, Clone, Copy)]
pub struct Unmatched<'a> {
    pub reason: UnmatchedReason,
    /// The first invoice that it names, or else one that its payer and its amount suggest.
    pub invoice: Option<&'a Invoice>,
    /// The customer that its payer suggests, if no invoice fits.
    pub tenant: Option<TenantId>,
}

impl<'a> Unmatched<'a> {
    fn of(reason: UnmatchedReason, invoice: Option<&'a Invoice>) -> Unmatched<'a> {
        Unmatched { reason, invoice, tenant: None }
    }
}

/// Matches transfers with the invoices of one seller.
pub struct Matcher<'a> {
    state: &'a State,
    owner: TenantId,
    numbers: InvoiceNumbers<'a>,
    payers: OnceCell<Payers>,
    suggestions: OnceCell<Suggestions<'a>>,
    /// The entered payments that earlier lines of this import have shown.
    linked: BTreeSet<(TenantId, u64)>,
    /// The written-off invoices that earlier lines of this import have paid.
    recovered: BTreeSet<String>,
    /// The unpaid invoices of the tenants that this import pays for, oldest first, after its earlier transfers.
    unpaid: BTreeMap<TenantId, Vec<(&'a str, Money)>>,
}

impl<'a> Matcher<'a> {
    /// `owner` is a reseller, or the provider.
    pub fn new(state: &'a State, owner: TenantId) -> Matcher<'a> {
        Matcher {
            state,
            owner,
            numbers: InvoiceNumbers::new(state),
            payers: OnceCell::new(),
            suggestions: OnceCell::new(),
            linked: BTreeSet::new(),
            recovered: BTreeSet::new(),
            unpaid: BTreeMap::new(),
        }
    }

    fn unpaid_of(&self, tenant: TenantId) -> Vec<(&'a str, Money)> {
        let state = self.state;
        self.unpaid.get(&tenant).cloned().unwrap_or_else(|| {
            let mut all: Vec<(&str, Money)> =
                state.billing.receivables_of(tenant).map(|(number, one)| (number, one.open)).collect();
            all.sort_by_key(|(number, _)| {
                state.find::<Invoice>(TenantId::PROVIDER, number).map(|one| one.made)
            });
            all
        })
    }

    /// The amount that an invoice still needs, also if that was written off.
    fn open(&self, invoice: &Invoice) -> Money {
        let unpaid = self.unpaid_of(invoice.tenant);
        let open =
            unpaid.iter().find(|(number, _)| *number == invoice.number).map_or(Money(0), |(_, open)| *open);
        if self.recovered.contains(&invoice.number) {
            return open;
        }
        open.plus(self.state.billing.bad_debt(invoice.tenant, &invoice.number).rounded_up(&invoice.currency))
    }

    /// Whether an invoice asks for this amount: its total, or all that is unpaid up to it, or all that is unpaid.
    fn asks_for(&self, invoice: &Invoice, amount: Money) -> bool {
        let unpaid = self.unpaid_of(invoice.tenant);
        let earlier: Money =
            unpaid.iter().take_while(|(number, _)| *number != invoice.number).map(|one| one.1).sum();
        let all: Money = unpaid.iter().map(|one| one.1).sum();
        [invoice.total.rounded(&invoice.currency), earlier.plus(self.open(invoice)), all].contains(&amount)
    }

    fn is_customer(&self, tenant: TenantId) -> bool {
        !self.state.is_moving(tenant)
            && self.state.tenant(tenant).is_some_and(|config| config.account.is_some())
            && (self.owner == TenantId::PROVIDER || self.state.reseller(tenant) == Some(self.owner))
    }

    /// The fact that speaks against a transfer being for an invoice that its text names.
    fn doubt(
        &self,
        Named { invoice, is_certain }: Named<'_>,
        credit: &BankCredit,
    ) -> Option<UnmatchedReason> {
        let has_name =
            |text: &str| self.state.tenant(invoice.tenant).is_some_and(|one| payers::names(text, one));
        // A table without a column for the payer has the name in its text.
        let is_payer = has_name(if credit.payer.is_empty() { &credit.text } else { &credit.payer });
        let payers = || self.payers.get_or_init(|| Payers::of(self.state, |tenant| self.is_customer(tenant)));
        if !is_payer && (!is_certain || payers().find(&credit.payer).is_some()) {
            return Some(UnmatchedReason::OtherPayer);
        }
        let has_account =
            |issuer: &&Issuer| !issuer.iban.is_empty() && plain(&issuer.iban) == plain(&credit.account);
        let payees: Vec<&Issuer> =
            self.state.all_of::<Issuer>(TenantId::PROVIDER).filter(has_account).collect();
        if !payees.is_empty()
            && !invoice.issuer.is_empty()
            && payees.iter().all(|one| one.name != invoice.issuer)
        {
            return Some(UnmatchedReason::OtherPayee);
        }
        let is_early = days_between(&credit.date, &date_of(invoice.made)).is_some_and(|days| days > 1);
        (is_early && !is_certain).then_some(UnmatchedReason::BeforeInvoice)
    }

    /// Whether staff may have entered this transfer by hand. They rarely have the bank's reference.
    fn is_entered(&self, tenant: TenantId, credit: &BankCredit) -> bool {
        let commerce = &self.state.commerce;
        let same_reference = commerce.payment_with_reference(&self.state.common, tenant, &credit.reference);
        let is_imported = |payment: &Payment| {
            let day = credit.date.parse::<Date>().unwrap_or_default();
            let near = (-ENTRY_DAYS..=ENTRY_DAYS).map(|days| day.saturating_add(days.days()).to_string());
            let mut transfers = near.flat_map(|date| commerce.transfers_on(self.owner, &date));
            transfers.any(|(_, transfer)| transfer.payments.contains(&(tenant, payment.id)))
        };
        let is_twin = |payment: &Payment| {
            let is_transfer =
                payment.request.method == PaymentMethod::BankTransfer && !payment.credit().is_zero();
            is_transfer
                && payment.request.amount == credit.amount
                && is_near(payment, credit)
                && payment.statement_line.is_empty()
                && !self.linked.contains(&(tenant, payment.id))
                && !is_imported(payment)
        };
        same_reference.is_some_and(|payment| payment.request.amount == credit.amount)
            || commerce.payments_of(tenant).any(is_twin)
    }

    /// The payments that a stored transfer would become now.
    pub fn parts_of_stored(&self, transfer: &BankTransfer) -> Result<Vec<TransferPart>, Unmatched<'a>> {
        let reversed = Unmatched::of(UnmatchedReason::Reversed, None);
        if transfer.is_reversed { Err(reversed) } else { self.parts_of(&transfer.credit) }
    }

    /// The payments that a transfer becomes.
    pub fn parts_of(&self, credit: &BankCredit) -> Result<Vec<TransferPart>, Unmatched<'a>> {
        let state = self.state;
        let is_own = |invoice: &Invoice| invoice.corrects.is_empty() && self.is_customer(invoice.tenant);
        let found = self.numbers.named_in(&credit.text, &is_own);
        let named: Vec<&Invoice> = found.iter().map(|one| one.invoice).collect();
        let unpaid: Vec<&Invoice> = named.iter().copied().filter(|one| self.open(one) > Money(0)).collect();
        let refuse = |reason| Err(Unmatched::of(reason, unpaid.first().or(named.first()).copied()));
        let is_foreign =
            |one: &&Invoice| state.billing.account_currency(&state.common, one.tenant) != credit.currency;
        let is_entered = |one: &&Invoice| self.is_entered(one.tenant, credit);
        if let Some(reason) = found.iter().find_map(|one| self.doubt(*one, credit)) {
            return refuse(reason);
        }
        let part =
            |one: &Invoice, amount| TransferPart { tenant: one.tenant, invoice: one.number.clone(), amount };
        let open: Money = unpaid.iter().map(|one| self.open(one)).sum();
        let parts: Vec<TransferPart> = match unpaid.as_slice() {
            _ if named.is_empty() => return Err(self.suggest(credit)),
            _ if named.iter().any(is_foreign) => return refuse(UnmatchedReason::OtherCurrency),
            _ if named.iter().any(is_entered) => return refuse(UnmatchedReason::AlreadyEntered),
            [] => return refuse(UnmatchedReason::AlreadyPaid),
            all if open == credit.amount => all.iter().map(|one| part(one, self.open(one))).collect(),
            [only] if self.asks_for(only, credit.amount) => vec![part(only, credit.amount)],
            _ => Vec::new(),
        };
        let is_payable = parts.iter().all(|part| part.amount == part.amount.rounded(&credit.currency));
        if is_payable && (1..=PARTS_MAX).contains(&parts.len()) {
            Ok(parts)
        } else {
            refuse(UnmatchedReason::OtherAmount)
        }
    }

    /// Guesses whose transfer it is, if it names no invoice.
    fn suggest(&self, credit: &BankCredit) -> Unmatched<'a> {
        let known = || Suggestions::of(self.state, self.owner, |tenant| self.is_customer(tenant));
        let (tenant, invoice) = self.suggestions.get_or_init(known).find(self.state, credit);
        Unmatched { reason: UnmatchedReason::NoInvoice, invoice, tenant }
    }

    /// Whether a line has the tenant's name, or the number of one of its invoices.
    fn names(&self, tenant: TenantId, credit: &BankCredit) -> bool {
        let payer = if credit.payer.is_empty() { &credit.text } else { &credit.payer };
        let is_own = |invoice: &Invoice| invoice.tenant == tenant;
        self.state.tenant(tenant).is_some_and(|one| payers::names(payer, one))
            || self.numbers.named_in(&credit.text, &is_own).iter().any(|one| one.is_certain)
    }

    /// Settles invoices as the payment will: the one that it names, and then the oldest.
    fn pay(&mut self, part: &TransferPart) {
        let is_first = self.recovered.insert(part.invoice.clone());
        let bad_debt =
            if is_first { self.state.billing.bad_debt(part.tenant, &part.invoice) } else { Money(0) };
        let (mut unpaid, mut left) = (self.unpaid_of(part.tenant), part.amount.minus(bad_debt).max(Money(0)));
        let mut in_order: Vec<&mut (&str, Money)> = unpaid.iter_mut().collect();
        in_order.sort_by_key(|one| one.0 != part.invoice);
        for (_, open) in in_order {
            let paid = left.min(*open);
            (*open, left) = (open.minus(paid), left.minus(paid));
        }
        self.unpaid.insert(part.tenant, unpaid);
    }
}

/// Whether the date of a payment that staff have entered can be that of a line.
fn is_near(payment: &Payment, credit: &BankCredit) -> bool {
    match payment.request.value_date.as_str() {
        "" => days_between(&credit.date, &date_of(payment.created))
            .is_some_and(|days| (-SLACK_DAYS..=ENTRY_DAYS).contains(&days)),
        date => days_between(&credit.date, date).is_some_and(|days| days.abs() <= SLACK_DAYS),
    }
}

/// The day in UTC.
fn date_of(time: ClusterTime) -> String {
    let time = i64::try_from(time.0).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    time.unwrap_or_default().strftime("%F").to_string()
}

/// Negative if `later` is not.
fn days_between(earlier: &str, later: &str) -> Option<i64> {
    Some(later.parse::<Date>().ok()?.since(earlier.parse::<Date>().ok()?).ok()?.get_days().into())
}

/// The sealed invoices that these transfers may name. A [`Matcher`] needs a view that has them.
pub fn sealed_invoices_in<'a>(state: &State, credits: impl Iterator<Item = &'a BankCredit>) -> Vec<String> {
    if state.billing.sealed().is_empty() {
        return Vec::new();
    }
    let numbers = InvoiceNumbers::new(state);
    credits.flat_map(|credit| numbers.sealed_in(&credit.text)).collect()
}

/// Also true if one has no payer.
fn is_same_payer(one: &BankCredit, other: &BankCredit) -> bool {
    let (one, other) = (plain(&one.payer), plain(&other.payer));
    one.starts_with(&other) || other.starts_with(&one)
}

/// Finds the transfers that may be one that two files describe differently.
#[derive(Debug, Default)]
pub struct Lookalikes {
    dates: BTreeSet<String>,
    /// The first transfer's number, by date, amount and payer.
    first: BTreeMap<(String, Money, String), u32>,
}

impl Lookalikes {
    /// The number of an earlier transfer with the same date, amount and payer. Without a payer, the text counts.
    pub fn earlier(
        &mut self,
        state: &State,
        owner: TenantId,
        number: u32,
        credit: &BankCredit,
    ) -> Option<u32> {
        let key = |one: &BankCredit| {
            (one.date.clone(), one.amount, plain(if one.payer.is_empty() { &one.text } else { &one.payer }))
        };
        if self.dates.insert(credit.date.clone()) {
            for (number, stored) in state.commerce.transfers_on(owner, &credit.date) {
                self.first.entry(key(&stored.credit)).or_insert(number);
            }
        }
        Some(*self.first.entry(key(credit)).or_insert(number)).filter(|first| *first < number)
    }
}
