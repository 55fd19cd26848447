//! Decides what an import does with each incoming transfer: it is known, or pays invoices, or is left for staff.

mod payers;
mod reversals;

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use jiff::civil::Date;
use jiff::{Timestamp, ToSpan};
use serde::{Deserialize, Serialize};
use tandem_state::billing::legacy;
use tandem_state::billing::money::Money;
use tandem_state::commerce::bank::{BankCredit, BankTransfer, NewTransfer, PARTS_MAX, TransferPart};
use tandem_state::commerce::{Payment, PaymentMethod};
use tandem_state::config::{Invoice, Issuer};
use tandem_state::{ClusterTime, State, TenantId};
use utoipa::ToSchema;

use self::payers::Payers;
pub use self::reversals::Debits;
use self::reversals::Reversals;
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
/// - `reversed`: a debit of the same statement takes it back.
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

/// Why a transfer is left for staff, and the first invoice that it names.
#[derive(Debug, Clone, Copy)]
pub struct Unmatched<'a> {
    pub reason: UnmatchedReason,
    pub invoice: Option<&'a Invoice>,
}

/// Matches transfers with the invoices of one seller.
pub struct Matcher<'a> {
    state: &'a State,
    owner: TenantId,
    numbers: InvoiceNumbers<'a>,
    payers: OnceCell<Payers>,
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

    fn open(&self, invoice: &Invoice) -> Money {
        let unpaid = self.unpaid_of(invoice.tenant);
        unpaid.iter().find(|(number, _)| *number == invoice.number).map_or(Money(0), |(_, open)| *open)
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
        let is_near = |payment: &Payment| match payment.request.value_date.as_str() {
            "" => days_between(&credit.date, &date_of(payment.created))
                .is_some_and(|days| (-SLACK_DAYS..=ENTRY_DAYS).contains(&days)),
            date => days_between(&credit.date, date).is_some_and(|days| days.abs() <= SLACK_DAYS),
        };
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
                && is_near(payment)
                && !is_imported(payment)
        };
        same_reference.is_some_and(|payment| payment.request.amount == credit.amount)
            || commerce.payments_of(tenant).any(is_twin)
    }

    /// The payments that a stored transfer would become now.
    pub fn parts_of_stored(&self, transfer: &BankTransfer) -> Result<Vec<TransferPart>, Unmatched<'a>> {
        let reversed = Unmatched { reason: UnmatchedReason::Reversed, invoice: None };
        if transfer.is_reversed { Err(reversed) } else { self.parts_of(&transfer.credit) }
    }

    /// The payments that a transfer becomes.
    pub fn parts_of(&self, credit: &BankCredit) -> Result<Vec<TransferPart>, Unmatched<'a>> {
        let state = self.state;
        let is_own = |invoice: &Invoice| invoice.corrects.is_empty() && self.is_customer(invoice.tenant);
        let found = self.numbers.named_in(&credit.text, &is_own);
        let named: Vec<&Invoice> = found.iter().map(|one| one.invoice).collect();
        let unpaid: Vec<&Invoice> = named.iter().copied().filter(|one| self.open(one) > Money(0)).collect();
        let refuse = |reason| Err(Unmatched { reason, invoice: unpaid.first().or(named.first()).copied() });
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
            _ if named.is_empty() => return refuse(UnmatchedReason::NoInvoice),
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

    /// Settles invoices as the payment will: the one that it names, and then the oldest.
    fn pay(&mut self, part: &TransferPart) {
        let (mut unpaid, mut left) = (self.unpaid_of(part.tenant), part.amount);
        let mut in_order: Vec<&mut (&str, Money)> = unpaid.iter_mut().collect();
        in_order.sort_by_key(|one| one.0 != part.invoice);
        for (_, open) in in_order {
            let paid = left.min(*open);
            (*open, left) = (open.minus(paid), left.minus(paid));
        }
        self.unpaid.insert(part.tenant, unpaid);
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

/// The effects of an import.
#[derive(Debug, Default)]
pub struct Plan<'a> {
    /// The transfers that no earlier import had, by date, each with the reason if it is left for staff.
    pub new: Vec<(NewTransfer, Option<Unmatched<'a>>)>,
    /// The number of the others.
    pub known: usize,
    pub undone: Vec<Undone>,
}

/// A debit that takes back a transfer of an earlier import, that one's date and number, and whether it is booked.
pub type Undone = (BankCredit, (String, u32), bool);

impl<'a> Plan<'a> {
    pub fn of(state: &'a State, owner: TenantId, credits: Vec<BankCredit>, debits: Debits) -> Plan<'a> {
        let mut reversals = Reversals::of(debits);
        let (mut plan, mut matcher) = (Plan::default(), Matcher::new(state, owner));
        let mut days = BTreeMap::<String, Vec<BankCredit>>::new();
        for credit in credits {
            days.entry(credit.date.clone()).or_default().push(credit);
        }
        for (date, credits) in days {
            let stored = || state.commerce.transfers_on(owner, &date);
            let (count, last) = (credits.len(), stored().next_back().map_or(0, |(number, _)| number));
            let (new, unpaired) = pair(credits, stored().map(|(_, one)| one).collect());
            // Two formats can word one transfer differently, and a part payment would match twice.
            let payments = unpaired
                .iter()
                .flat_map(|one| one.payments.iter().map(|(tenant, _)| (*tenant, one.credit.amount)));
            let booked: BTreeSet<(TenantId, Money)> = payments.collect();
            plan.known += count - new.len();
            for (credit, number) in new.into_iter().zip(last.saturating_add(1)..) {
                let hold = |reason, parts: &[TransferPart]| {
                    let invoice = parts
                        .first()
                        .and_then(|part| state.find::<Invoice>(TenantId::PROVIDER, &part.invoice));
                    (Vec::new(), Some(Unmatched { reason, invoice }))
                };
                let is_reversed = reversals.take(&credit).is_some();
                let (parts, unmatched) = match matcher.parts_of(&credit) {
                    found if is_reversed => hold(UnmatchedReason::Reversed, &found.unwrap_or_default()),
                    Ok(parts) if parts.iter().any(|part| booked.contains(&(part.tenant, credit.amount))) => {
                        hold(UnmatchedReason::PossibleDuplicate, &parts)
                    }
                    Ok(parts) => (parts, None),
                    Err(unmatched) => (Vec::new(), Some(unmatched)),
                };
                parts.iter().for_each(|part| matcher.pay(part));
                let is_reversed = is_reversed && !legacy::predates_dates(state);
                plan.new.push((NewTransfer { number, credit, parts, is_reversed }, unmatched));
            }
        }
        Plan { undone: reversals.of_earlier(state, owner), ..plan }
    }
}

/// Pairs a day's transfers with the stored ones, one to one, and returns the rest of each.
fn pair(
    mut credits: Vec<BankCredit>,
    mut stored: Vec<&BankTransfer>,
) -> (Vec<BankCredit>, Vec<&BankTransfer>) {
    // The closest likeness goes first, so that a weaker one does not take another transfer's partner.
    for (by_reference, by_text) in [(true, true), (true, false), (false, true)] {
        let key = |credit: &BankCredit| {
            let reference = if by_reference { credit.reference.clone() } else { String::new() };
            (
                credit.amount,
                credit.currency.clone(),
                reference,
                if by_text { plain(&credit.text) } else { String::new() },
            )
        };
        let mut alike = BTreeMap::<_, Vec<&BankTransfer>>::new();
        for known in stored {
            alike.entry(key(&known.credit)).or_default().push(known);
        }
        credits.retain(|credit| {
            let is_comparable = by_text || !credit.reference.is_empty();
            let Some(candidates) = alike.get_mut(&key(credit)).filter(|_| is_comparable) else { return true };
            let partner = candidates.iter().position(|known| can_be_same(&known.credit, credit));
            partner.map(|at| candidates.remove(at)).is_none()
        });
        stored = alike.into_values().flatten().collect();
    }
    (credits, stored)
}

/// Whether no fact that both have differs. A table often lacks the reference and the account, and shortens names.
fn can_be_same(one: &BankCredit, other: &BankCredit) -> bool {
    let agree = |one: &str, other: &str| one.is_empty() || other.is_empty() || one == other;
    agree(&one.reference, &other.reference)
        && agree(&one.account, &other.account)
        && is_same_payer(one, other)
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
