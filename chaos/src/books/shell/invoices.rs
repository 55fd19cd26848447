//! The month's run, credit notes and corrections, as the jobs and the API make them. No PDF is rendered.

use std::collections::BTreeMap;
use std::sync::Arc;

use tandem_billing::invoice::{
    Closing, CreditNote, MemoryLedger, NamedLine, Numbering, Statement, StoredDocument, due_months,
};
use tandem_state::archive::ArchivePayload;
use tandem_state::billing::money::Money;
use tandem_state::billing::{
    Audit, Corrected, InvoiceBackfill, InvoiceFiles, LedgerAction, LedgerSums, PaymentStatus, RefundRoom,
    legacy,
};
use tandem_state::commerce::{Action, TenantAction};
use tandem_state::config::Invoice;
use tandem_state::{Applied, ClusterTime, Command, Correction, EntryKind, FileHash, NewEntry, TenantId};

use super::config::of;
use super::payments::percent_of;
use super::{Acted, Mutant, Shell};
use crate::books::facts::{Document, Fact, Line, Listed};
use crate::books::scenario::{Step, Verb};

/// The ledger and the stored documents.
#[derive(Default)]
pub(super) struct Archive {
    pub(super) ledger: MemoryLedger,
    sums: BTreeMap<TenantId, LedgerSums>,
    audit: Audit,
    documents: BTreeMap<String, StoredDocument>,
}

impl Archive {
    pub(super) fn add(&mut self, applied: &Applied) {
        self.ledger.add(applied);
        for archived in &applied.archive {
            if let ArchivePayload::Entry(entry) = &archived.record.payload {
                let sums = self.sums.entry(entry.tenant).or_default();
                *sums = sums.plus(LedgerSums::of(entry));
            }
        }
    }

    /// A hash that no other document has.
    fn next_file(&self) -> FileHash {
        let mut hash = [0; 32];
        hash.iter_mut().zip(self.documents.len().to_le_bytes()).for_each(|(byte, own)| *byte = own);
        FileHash(hash)
    }
}

fn serial(file: FileHash) -> u64 {
    file.0.first_chunk().copied().map_or(0, u64::from_le_bytes)
}

impl Shell {
    /// Each command bills one period of every account that has one.
    pub(super) fn bill(&mut self) {
        let mut issued = Vec::new();
        while self.errors.is_empty() {
            let due: Vec<TenantId> = due_months(&self.state).map(|(tenant, _)| tenant).collect();
            if due.is_empty() {
                break;
            }
            match self.bill_one_period(&due) {
                Ok(documents) => issued.extend(documents),
                Err(why) => self.errors.push(why),
            }
        }
        self.facts.push(Fact::Billed(issued));
    }

    fn bill_one_period(&mut self, tenants: &[TenantId]) -> Acted<Vec<Document>> {
        let (mut numbering, mut bills, mut numbers) = (Numbering::default(), Vec::new(), Vec::new());
        for tenant in tenants {
            let closing = Closing::of(&self.state, &self.archive.ledger, *tenant, &mut numbering)?;
            let file = self.archive.next_file();
            if let Some(draft) = closing.invoice.clone() {
                numbers.push(draft.number.clone());
                self.archive
                    .documents
                    .insert(draft.number, StoredDocument::Rounded(Box::new(draft.statement)));
            }
            bills.push(closing.into_bill(file, file, None));
        }
        self.commit(Action::BillMonths(bills))?;
        numbers.iter().map(|number| self.document(number)).collect()
    }

    fn statement(&self, number: &str) -> Acted<&Statement> {
        match self.archive.documents.get(number) {
            Some(StoredDocument::Rounded(statement)) => Ok(statement),
            _ => Err(format!("invoice {number} has no document")),
        }
    }

    /// A line can name a deleted tenant as `acme#2` or `#2`.
    fn plain_name(&self, name: &str) -> String {
        let id = name.split_once('#').and_then(|(_, id)| id.parse().ok());
        id.map_or_else(|| name.to_owned(), |id| self.name_of(TenantId(id)))
    }

    fn document(&self, number: &str) -> Acted<Document> {
        let invoice =
            self.state.find::<Invoice>(TenantId::PROVIDER, number).ok_or("an invoice is not stored")?;
        let statement = self.statement(number)?;
        let line = |line: &tandem_billing::invoice::Line| Line {
            kind: format!("{:?}", line.kind),
            customer: line
                .description
                .split_once(": ")
                .map(|(name, _)| self.plain_name(name))
                .unwrap_or_default(),
            quantity: line.quantity.clone(),
            net: line.net.value().0,
            corrects: line.corrects.clone(),
        };
        let taxes = statement.tax_lines();
        Ok(Document {
            number: number.to_owned(),
            tenant: self.name_of(invoice.tenant),
            issuer: statement.issuer.first().cloned().unwrap_or_default(),
            until: invoice.until.0,
            lines: statement.lines.iter().map(line).collect(),
            included: taxes.iter().map(|one| one.included.value().0).sum(),
            taxes: taxes.into_iter().map(|one| (one.name, one.percent.0, one.tax.value().0)).collect(),
            total: statement.total.value().0,
            due: statement.balance_due().value().0,
        })
    }

    /// The documents that staff can open under a tenant's name, also after its deletion.
    pub(in crate::books) fn list(&self, name: &str) -> Vec<Listed> {
        let (state, billing) = (&self.state, &self.state.billing);
        let known = self.names.iter().find(|(_, known)| *known == name).map(|(id, _)| *id);
        let former = || billing.former_tenant_by_name(state, &billing.account_name(state, known?));
        let Some(tenant) = self.id_of(name).or_else(former) else { return Vec::new() };
        let open: BTreeMap<&str, Money> =
            billing.receivables_of(tenant).map(|(key, one)| (key, one.open)).collect();
        let listed = |one: &Invoice| Listed {
            number: one.number.clone(),
            total: one.total.0,
            fingerprint: [
                serial(one.document),
                one.pdf.map_or(0, serial),
                one.from.0,
                one.until.0,
                one.made.0,
                one.due.map_or(0, |due| due.0),
            ],
            open: open.get(one.number.as_str()).map_or(0, |open| open.0),
            written_off: billing.written_off().get(&one.number).map_or(0, |sum| sum.0),
            is_paid: billing.status_of(state, one) == PaymentStatus::Paid,
        };
        state.invoices_of(tenant).map(listed).collect()
    }

    /// The differences that `tandem doctor` would report.
    pub(in crate::books) fn audit(&mut self) -> Option<String> {
        let Archive { audit, sums, .. } = &mut self.archive;
        let (tenant, text) =
            audit.differences(&self.state, |id| sums.get(&id).copied().unwrap_or_default()).pop()?;
        Some(format!("{}: {text}", self.name_of(tenant)))
    }

    /// A former issuer whose entries do not add up to its unpaid invoices. All periods must be billed.
    pub(in crate::books) fn unbalanced_issuer(&self) -> Option<String> {
        self.state.billing.accounts().keys().find_map(|tenant| {
            let entries = self.archive.ledger.entries(*tenant);
            let claims = self.state.billing.claims_on(*tenant)?;
            let present = claims.creditor_before(ClusterTime(u64::MAX))?;
            let mut rests = BTreeMap::<&str, i64>::new();
            for entry in entries {
                *rests.entry(entry.booking.as_ref()?.treatment.issuer.as_str()).or_default() +=
                    entry.entry.amount.0;
            }
            for (number, unpaid) in self.state.billing.receivables_of(*tenant) {
                let invoice = self.state.find::<Invoice>(TenantId::PROVIDER, number)?;
                *rests.entry(invoice.issuer.as_str()).or_default() += unpaid.open.0;
            }
            let (issuer, rest) =
                rests.into_iter().find(|(issuer, rest)| *issuer != present.issuer && *rest != 0)?;
            Some(format!(
                "{} has {} with {issuer} beside its unpaid invoices",
                self.name_of(*tenant),
                Money(rest)
            ))
        })
    }

    pub(super) fn backfill(&mut self) {
        let complete = |number: &String| {
            let statement = self.statement(number).ok()?;
            let (issuer, taxes) = (statement.issuer_name.clone(), statement.tax_sums());
            Some(InvoiceBackfill { invoice: number.clone(), issuer, taxes, ..InvoiceBackfill::default() })
        };
        self.must_commit(Action::BackfillInvoices(
            self.archive.documents.keys().filter_map(complete).collect(),
        ));
    }

    pub(super) fn pick_invoice(&self, tenant: TenantId, step: &Step) -> Option<Invoice> {
        step.pick(self.state.invoices_of(tenant).filter(|one| one.corrects.is_empty())).cloned()
    }

    pub(super) fn credit_note(&mut self, tenant: TenantId, step: &Step) -> Acted {
        let invoice = self.pick_invoice(tenant, step).ok_or("no invoice")?;
        let left = self.state.billing.creditable(&self.state, &invoice);
        let (original, reason) =
            (self.archive.documents.get(&invoice.number).ok_or("no document")?, "Goodwill".to_owned());
        let rest = original.remainder(&self.state, &self.archive.ledger, &invoice)?;
        let names_line = step.verb == Verb::CreditLine;
        let CreditNote { statement: note, facts } = if names_line {
            let line = (step.count() as usize).checked_rem(rest.lines().count()).ok_or("no line")? + 1;
            rest.credit_lines(&[NamedLine { line, amount: None }], &reason)?
        } else {
            rest.credit(Money(percent_of(invoice.total.0, step.amount)).min(left).max(Money(0)), &reason)
        };
        let (number, file) = (self.state.next_number_of(&invoice.issuer, 0), self.archive.next_file());
        let amount = match names_line {
            true => note.total.value().negated(),
            false => Money(percent_of(invoice.total.0, step.amount)).min(left),
        };
        if invoice.total <= Money(0) {
            return Err("the rule `gain` goes by totals, so a unit test credits such a month".to_owned());
        }
        let files =
            InvoiceFiles { number: number.clone(), document: file, pdf: file, due: self.now, ..facts };
        let invoice = invoice.number;
        self.commit_for(
            tenant,
            TenantAction::IssueCreditNote {
                invoice: invoice.clone(),
                amount,
                reason,
                files: Box::new(files),
            },
        )?;
        self.archive.documents.insert(number.clone(), StoredDocument::Rounded(Box::new(note)));
        self.facts.push(Fact::Credited {
            note: self.document(&number)?,
            invoice,
            amount: amount.0,
            names_line,
        });
        Ok(())
    }

    pub(super) fn charge(&mut self, tenant: TenantId, step: &Step) -> Acted {
        let (product, text) = (of(step.item.as_str().into()), "Installation".to_owned());
        self.commit(Action::Ledger(
            tenant,
            LedgerAction::Charge { amount: Money(step.amount), text, product },
        ))?;
        self.facts.push(Fact::Charged {
            tenant: self.name_of(tenant),
            product: step.item.clone(),
            amount: step.amount,
        });
        Ok(())
    }

    pub(super) fn write_off(&mut self, tenant: TenantId, step: &Step) -> Acted {
        let invoice = self.pick_invoice(tenant, step).map(|one| one.number).unwrap_or_default();
        let (amount, before) = ((step.amount > 0).then_some(Money(step.amount)), self.balance_of(tenant));
        self.commit(Action::Ledger(
            tenant,
            LedgerAction::WriteOff { invoice, amount, reason: "Bad debt".into() },
        ))?;
        let credit = amount.unwrap_or(self.balance_of(tenant).minus(before)).0;
        self.facts.push(Fact::Adjusted { tenant: self.name_of(tenant), credit });
        Ok(())
    }

    /// The payer's entry for a call, if it has paid for it.
    fn entry_of_call(&self, payer: TenantId, cdr: &str, start: ClusterTime) -> Option<Corrected> {
        let mut entries = self.archive.ledger.entries(payer).iter();
        let entry = entries.find(|one| one.entry.cdr == cdr && one.entry.is_cost_of_call())?;
        let mut charge = Corrected { at: start, ..Corrected::of(entry) };
        let older = self.state.invoice_with(payer, &charge).filter(|one| one.coverage.is_none());
        if let Some(invoice) = older.filter(|_| charge.treatment.is_none()) {
            charge.treatment =
                Some(Arc::new(self.archive.documents.get(&invoice.number)?.treatment(&invoice.issuer)));
        }
        Some(charge)
    }

    fn pick_call(&self, tenant: TenantId, step: &Step) -> Acted<(String, ClusterTime)> {
        let (_, cdr, start) =
            step.pick(self.calls.ended.iter().filter(|(of, ..)| *of == tenant)).ok_or("no call")?;
        Ok((cdr.clone(), *start))
    }

    pub(super) fn rerate(&mut self, tenant: TenantId, step: &Step) -> Acted {
        let (cdr, start) = self.pick_call(tenant, step)?;
        let correct = |(payer, amount): (TenantId, i64)| {
            let corrects = Some(self.entry_of_call(payer, &cdr, start)?);
            let corrects = corrects.filter(|_| self.mutant != Mutant::CorrectsAtTodaysTax);
            Some(Correction { payer, cdr: cdr.clone(), amount: Money(amount), corrects })
        };
        let resold = self.state.reseller(tenant).map(|reseller| (reseller, step.amount / 2));
        let corrections: Vec<Correction> =
            [(tenant, step.amount)].into_iter().chain(resold).filter_map(correct).collect();
        let fact = |one: &Correction| Fact::Rerated {
            sale: cdr.clone(),
            payer: self.name_of(one.payer),
            credit: one.amount.0,
        };
        let facts: Vec<Fact> = corrections.iter().map(fact).collect();
        let after = self.state.billing.accounts().get(&tenant).map_or(0, |account| account.reratings);
        self.commit(Command::Rerate { tenant, after, corrections, reason: "New rates".into() })?;
        self.facts.extend(facts);
        Ok(())
    }

    /// A call's cost, as far as credit notes and write-offs have left it.
    fn cost_left(&self, tenant: TenantId, charge: &Corrected) -> i64 {
        let entry = self.archive.ledger.entries(tenant).iter().find(|one| one.number == charge.entry);
        let cost = entry.map_or(Money(0), |one| one.entry.amount.negated());
        RefundRoom::new(&self.state).take(tenant, charge, cost).0
    }

    pub(super) fn refund_call(&mut self, tenant: TenantId, step: &Step) -> Acted {
        let (cdr, start) = self.pick_call(tenant, step)?;
        let corrects = self.entry_of_call(tenant, &cdr, start).ok_or("the call was free")?;
        let credit = if step.amount == 0 { self.cost_left(tenant, &corrects) } else { step.amount };
        let fact = Fact::CallRefunded { sale: cdr.clone(), payer: self.name_of(tenant), credit };
        let (amount, reason) = (Money(credit), "Bad audio".to_owned());
        self.commit(if !legacy::predates_books(&self.state) {
            Action::Ledger(tenant, LedgerAction::RefundCall { amount, cdr, reason, corrects }).into()
        } else {
            Command::PostEntry { tenant, entry: NewEntry { kind: EntryKind::Refund, amount, cdr, reason } }
        })?;
        self.facts.push(fact);
        Ok(())
    }
}
