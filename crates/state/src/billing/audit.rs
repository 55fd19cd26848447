//! The identities between the ledger, the invoices and the accounts. `tandem doctor` and the alert `books_differ`
//! report each that does not hold.

use std::collections::{BTreeMap, BTreeSet};

use imbl::ordmap::DiffItem;

use super::money::Money;
use super::{Account, EntryKind, LedgerEntry};
use crate::config::{Invoice, Rows};
use crate::ids::TenantId;
use crate::tables::State;

/// The sums of an account's ledger entries.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct LedgerSums {
    /// The cost of all that is on a document, or waits for one.
    invoiced: Money,
    tax: Money,
    /// Payments, and the other credits that count as money.
    money: Money,
}

impl LedgerSums {
    pub fn of(entry: &LedgerEntry) -> LedgerSums {
        let (kind, cost) = (entry.entry.kind, entry.entry.amount.negated());
        let as_money = LedgerSums { money: entry.entry.amount.max(Money(0)), ..LedgerSums::default() };
        let Some(booking) = &entry.booking else { return as_money };
        let has_document = booking.treatment.is_invoiced() || !booking.invoice.is_empty();
        match kind {
            EntryKind::Adjustment | EntryKind::WriteOff | EntryKind::IssuerTransfer | EntryKind::Bank => {
                LedgerSums::default()
            }
            EntryKind::Opening | EntryKind::TopUp | EntryKind::PaymentReversal => as_money,
            _ if !has_document => as_money,
            EntryKind::Tax => LedgerSums { invoiced: cost, tax: cost, money: Money(0) },
            _ => LedgerSums { invoiced: cost, ..LedgerSums::default() },
        }
    }

    #[must_use]
    pub fn plus(self, other: LedgerSums) -> LedgerSums {
        LedgerSums {
            invoiced: self.invoiced.plus(other.invoiced),
            tax: self.tax.plus(other.tax),
            money: self.money.plus(other.money),
        }
    }
}

/// The sums of an account's documents that have a coverage.
#[derive(Debug, Clone, Default)]
struct DocumentSums {
    total: Money,
    tax: Money,
    /// Two invoices of one issuer that cover the same entry.
    overlap: Option<(String, String)>,
}

/// Checks the identities. It sums an account's invoices again only after one of them has changed.
#[derive(Debug, Default)]
pub struct Audit {
    invoices: Rows<Invoice>,
    documents: BTreeMap<TenantId, DocumentSums>,
}

impl Audit {
    /// Each identity that does not hold, with its account. `ledger` sums exactly the entries that `state` has made.
    pub fn differences(
        &mut self,
        state: &State,
        ledger: impl Fn(TenantId) -> LedgerSums,
    ) -> Vec<(TenantId, String)> {
        self.follow_invoices(state);
        let (mut found, written_off) = (Vec::new(), written_off_by_tenant(state));
        for (&tenant, account) in state.billing.accounts().iter().filter(|(_, one)| one.has_books()) {
            let mut documents = self.documents.get(&tenant).cloned().unwrap_or_default();
            if let Some(sealed) = state.billing.sealed().get(&tenant) {
                (documents.total, documents.tax) =
                    (documents.total.plus(sealed.total), documents.tax.plus(sealed.tax));
            }
            let written_off = written_off.get(&tenant).copied().unwrap_or_default();
            let check = Check { state, tenant, account, documents, ledger: ledger(tenant), written_off };
            let own = [
                check.charges(),
                check.overlap(),
                check.tax(),
                check.payments(),
                check.corrections(),
                check.dunning(),
                check.exchange_rate(),
                check.rollback(),
            ];
            found.extend(own.into_iter().flatten().map(|text| (tenant, text)));
        }
        found
    }

    fn follow_invoices(&mut self, state: &State) {
        let former = std::mem::replace(&mut self.invoices, state.config().invoices.clone());
        let changed = former.diff(&self.invoices).flat_map(|change| match change {
            DiffItem::Add(_, one) | DiffItem::Remove(_, one) => [one.tenant; 2],
            DiffItem::Update { old, new } => [old.1.tenant, new.1.tenant],
        });
        for tenant in BTreeSet::from_iter(changed) {
            self.documents.insert(tenant, sum_documents(state.invoices_of(tenant)));
        }
    }
}

fn written_off_by_tenant(state: &State) -> BTreeMap<TenantId, Money> {
    let mut sums: BTreeMap<TenantId, Money> = BTreeMap::new();
    for (number, amount) in state.billing.written_off() {
        let Some(invoice) = state.find::<Invoice>(TenantId::PROVIDER, number) else { continue };
        let sum = sums.entry(invoice.tenant).or_default();
        // An unpaid amount is rounded up, so writing off the exact debt settles that much.
        *sum = sum.plus(amount.rounded_up(&invoice.currency));
    }
    sums
}

/// Sums the invoices of one account.
fn sum_documents<'a>(invoices: impl Iterator<Item = &'a Invoice>) -> DocumentSums {
    let (mut sums, mut ranges) = (DocumentSums::default(), Vec::new());
    for invoice in invoices {
        let Some(coverage) = &invoice.coverage else { continue };
        (sums.total, sums.tax) = (sums.total.plus(invoice.total), sums.tax.plus(invoice.tax()));
        if invoice.corrects.is_empty() && invoice.replaces.is_none() && coverage.first <= coverage.last {
            ranges.push((&invoice.issuer, coverage.first, coverage.last, &invoice.number));
        }
    }
    ranges.sort_unstable();
    for ((issuer, _, last, earlier), (next_issuer, first, _, later)) in
        ranges.iter().zip(ranges.iter().skip(1))
    {
        if issuer == next_issuer && first <= last {
            sums.overlap = Some(((*earlier).clone(), (*later).clone()));
        }
    }
    sums
}

/// The identities of one account. Each method returns the difference, if there is one.
struct Check<'a> {
    state: &'a State,
    tenant: TenantId,
    account: &'a Account,
    documents: DocumentSums,
    ledger: LedgerSums,
    written_off: Money,
}

impl Check<'_> {
    /// Each charge is on a document, or waits for one. As the ledger adds up to the balance, so do the invoices less
    /// payments, credit notes and write-offs.
    fn charges(&self) -> Option<String> {
        let expected = self.ledger.invoiced.plus(self.account.books.billed_legacy);
        let off = self.documents.total.plus(self.account.unbilled().cost()).minus(expected);
        (!off.is_zero()).then(|| format!("its invoices differ from the ledger's charges by {off}"))
    }

    fn overlap(&self) -> Option<String> {
        let (earlier, later) = self.documents.overlap.as_ref()?;
        Some(format!("invoices {earlier} and {later} cover the same ledger entries"))
    }

    fn tax(&self) -> Option<String> {
        let off = self.documents.tax.minus(self.ledger.tax);
        (!off.is_zero()).then(|| format!("the tax on its invoices differs from the ledger's by {off}"))
    }

    /// No more is unpaid than is owed, and money has covered what is paid. While a month has entries without a booking,
    /// the state does not know the exact debt.
    fn payments(&self) -> Option<String> {
        if self.account.legacies().next().is_some() {
            return None;
        }
        let (billing, unbilled) = (&self.state.billing, self.account.unbilled());
        let (open, currency) =
            (billing.total_open(self.tenant), billing.account_currency(self.state, self.tenant));
        let owed = self.account.balance.plus(unbilled.cost()).negated().max(Money(0)).rounded_up(currency);
        if open > owed {
            return Some(format!("its invoices have {} more unpaid than it owes", open.minus(owed)));
        }
        let paid = self.documents.total.minus(open).minus(self.written_off);
        let uncovered = paid.minus(self.ledger.money).minus(unbilled.credits);
        (uncovered > Money(0)).then(|| format!("{uncovered} of its invoices count as paid without a payment"))
    }

    /// Credit notes and refunds return at most what an invoice has charged. Staff settle an excess, and acknowledge it.
    fn corrections(&self) -> Option<String> {
        let mut refunded = self.account.books.refunded.keys();
        refunded.find_map(|number| {
            let invoice = self.state.find::<Invoice>(TenantId::PROVIDER, number)?;
            let excess = self.state.billing.overcorrection(self.state, invoice)?;
            (!invoice.is_fault_acknowledged).then(|| {
                format!("credit notes and refunds return {excess} more than invoice {number} has charged")
            })
        })
    }

    /// Dunning needs a debt.
    fn dunning(&self) -> Option<String> {
        let State { common, billing, commerce, .. } = self.state;
        let is_dunned = commerce.customer(self.tenant).dunning.steps > 0
            && common.invoice_settings(self.tenant).is_some()
            && commerce.customer(self.tenant).overdrawn_since.is_none()
            && !common.is_staged(self.tenant);
        (is_dunned && billing.knows_debt(self.tenant) && billing.debt(common, self.tenant).is_zero())
            .then(|| "it is dunned, but owes nothing".to_owned())
    }

    /// Only staff know whether another system has billed the month.
    fn rollback(&self) -> Option<String> {
        self.state.commerce.customer(self.tenant).cutover?.rolled_back?;
        let is_held =
            !self.state.is_moving(self.tenant) && self.state.billing.is_bill_held(self.state, self.tenant);
        is_held.then(|| "its invoice waits, because the tenant was rolled back".to_owned())
    }

    fn exchange_rate(&self) -> Option<String> {
        let period = self.account.closed_months.first()?.period.as_ref()?;
        let pair = self.state.missing_exchange_rate(self.tenant, &period.treatment)?;
        Some(format!("its invoice waits for the exchange rate {pair}"))
    }
}
