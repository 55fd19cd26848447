//! Decides what an import does with each incoming transfer: it is known, or pays invoices, or is left for staff.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use tandem_state::billing::money::Money;
use tandem_state::commerce::bank::{BankCredit, BankTransfer, NewTransfer, PARTS_MAX, TransferPart};
use tandem_state::config::Invoice;
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

use super::invoice_numbers::{InvoiceNumbers, plain};

/// The reason why a transfer is not booked automatically.
///
/// - `no_invoice`: its text names no invoice.
/// - `other_amount`: its amount is not that of the invoices that it names.
/// - `other_currency`: the invoice has another currency.
/// - `already_paid`: nothing of the invoice is unpaid.
/// - `already_entered`: staff have entered a transfer with its bank reference.
/// - `possible_duplicate`: the tenant has a transfer of that day and amount from an earlier file, which this one lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum UnmatchedReason {
    NoInvoice,
    OtherAmount,
    OtherCurrency,
    AlreadyPaid,
    AlreadyEntered,
    PossibleDuplicate,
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
    /// The unpaid invoices of the tenants that this import pays for, oldest first, after its earlier transfers.
    unpaid: BTreeMap<TenantId, Vec<(&'a str, Money)>>,
}

impl<'a> Matcher<'a> {
    /// `owner` is a reseller, or the provider.
    pub fn new(state: &'a State, owner: TenantId) -> Matcher<'a> {
        Matcher { state, owner, numbers: InvoiceNumbers::new(state), unpaid: BTreeMap::new() }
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

    /// The payments that a transfer becomes.
    pub fn parts_of(&self, credit: &BankCredit) -> Result<Vec<TransferPart>, Unmatched<'a>> {
        let (state, owner) = (self.state, self.owner);
        let is_own = |invoice: &Invoice| {
            invoice.corrects.is_empty()
                && !state.is_moving(invoice.tenant)
                && state.tenant(invoice.tenant).is_some_and(|config| config.account.is_some())
                && (owner == TenantId::PROVIDER || state.reseller(invoice.tenant) == Some(owner))
        };
        let named = self.numbers.named_in(&credit.text, &is_own);
        let unpaid: Vec<&Invoice> = named.iter().copied().filter(|one| self.open(one) > Money(0)).collect();
        let refuse = |reason| Err(Unmatched { reason, invoice: unpaid.first().or(named.first()).copied() });
        let is_foreign =
            |one: &&Invoice| state.billing.account_currency(&state.common, one.tenant) != credit.currency;
        let is_entered = |one: &&Invoice| {
            let payment = state.commerce.payment_with_reference(&state.common, one.tenant, &credit.reference);
            payment.is_some_and(|payment| payment.request.amount == credit.amount)
        };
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
}

impl<'a> Plan<'a> {
    pub fn of(state: &'a State, owner: TenantId, credits: Vec<BankCredit>) -> Plan<'a> {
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
                let (parts, unmatched) = match matcher.parts_of(&credit) {
                    Ok(parts) if parts.iter().any(|part| booked.contains(&(part.tenant, credit.amount))) => {
                        let invoice = parts
                            .first()
                            .and_then(|part| state.find::<Invoice>(TenantId::PROVIDER, &part.invoice));
                        (Vec::new(), Some(Unmatched { reason: UnmatchedReason::PossibleDuplicate, invoice }))
                    }
                    Ok(parts) => (parts, None),
                    Err(unmatched) => (Vec::new(), Some(unmatched)),
                };
                parts.iter().for_each(|part| matcher.pay(part));
                plan.new.push((NewTransfer { number, credit, parts }, unmatched));
            }
        }
        plan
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
    let is_same_payer = || {
        let (one, other) = (plain(&one.payer), plain(&other.payer));
        one.starts_with(&other) || other.starts_with(&one)
    };
    agree(&one.reference, &other.reference) && agree(&one.account, &other.account) && is_same_payer()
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
