//! Checks the invoice list: no document changes, and each invoice is as unpaid as the money says.

use std::collections::BTreeSet;

use super::account::Account;
use super::{Checked, Model, Violation, compare, ensure};
use crate::books::facts::Listed;
use crate::books::scenario::{CENT, decimal};

fn payable(debt: i64) -> i64 {
    (debt.max(0) + CENT - 1) / CENT * CENT
}

impl Model {
    pub(in crate::books) fn check_list(&mut self, tenant: &str, listed: Vec<Listed>) -> Checked {
        if let Some(account) = self.deleted.get_mut(tenant) {
            return account.check_documents(listed);
        }
        let Some(account) = self.accounts.get_mut(tenant) else { return Ok(()) };
        account.check_documents(listed)?;
        account.note_carried_rounding();
        account.check_paid()?;
        account.check_unpaid()
    }
}

impl Account {
    fn check_documents(&mut self, listed: Vec<Listed>) -> Checked {
        let wrong = |text: String| Violation { check: "documents", text };
        for one in &listed {
            let issued = self
                .documents
                .get(&one.number)
                .ok_or_else(|| wrong(format!("{} was not issued", one.number)))?;
            compare(
                "documents",
                || format!("the listed total of {}", one.number),
                one.total,
                issued.total,
                0,
            )?;
        }
        ensure(listed.len() == self.documents.len(), "documents", || {
            format!("a document of {} is gone", self.name)
        })?;
        for known in &self.listed {
            let is_same =
                listed.iter().any(|one| one.fingerprint == known.fingerprint && one.number == known.number);
            ensure(is_same, "documents", || format!("{} has changed", known.number))?;
        }
        self.listed = listed;
        Ok(())
    }

    /// The refunds and discounts that wait for an invoice.
    pub(super) fn pending_credits(&self) -> i64 {
        self.pending().map(|charge| (-charge.amount).max(0)).sum()
    }

    /// The least and the most that their invoices will return: with tax, and rounded once as prices and once as tax.
    fn returned(&self) -> (i64, i64) {
        let periods = self.closed.iter().map(|period| &period.charges).chain([&self.running]);
        let (mut exact, mut rounding) = (0, 0);
        for charges in periods {
            let refunds = || charges.iter().filter(|one| one.amount < 0);
            exact -= refunds().map(|one| one.amount + one.added_tax()).sum::<i64>();
            rounding += BTreeSet::from_iter(refunds().map(|one| &one.invoicing.issuer))
                .iter()
                .map(|_| 3 * CENT / 2)
                .sum::<i64>();
        }
        ((exact - rounding).max(0), exact + rounding)
    }

    /// The tenant's debt without the charges and refunds that wait for an invoice.
    fn invoiced_debt(&self) -> i64 {
        -self.balance() - self.pending().map(|charge| charge.amount).sum::<i64>()
    }

    /// An invoice rounds the sum of all that is unpaid up to a cent, and the oldest invoice gets that back later.
    fn note_carried_rounding(&mut self) {
        let beyond_total = |one: &Listed| (one.open + one.written_off - one.total.max(0)).max(0);
        let carried: i64 = self.listed.iter().map(beyond_total).sum();
        // No invoice carries a debt that was forgiven before it.
        let forgiven = self.waived - self.listed.iter().map(|one| one.written_off).sum::<i64>();
        let rounding = (carried - (self.uninvoiced - forgiven).max(0)).min(CENT - 1);
        self.carried_rounding = self.carried_rounding.max(rounding);
    }

    /// Money must cover all that is neither unpaid nor written off. Version 4 only estimates the debt.
    fn check_paid(&self) -> Checked {
        for one in self.listed.iter().filter(|one| one.is_paid) {
            ensure(one.open == 0 && one.written_off == 0, "paid", || {
                format!("{} is not paid in full", one.number)
            })?;
        }
        let written_off: i64 = self.listed.iter().map(|one| one.written_off).sum();
        let text = || {
            format!(
                "{} has {} written off instead of {}",
                self.name,
                decimal(written_off),
                decimal(self.waived)
            )
        };
        ensure(written_off <= self.waived, "paid", text)?;
        // A write-off of the exact debt also ends the fraction of a cent by which the unpaid amount was rounded up.
        let covered = |one: &Listed| {
            let rest = (one.total - one.open - one.written_off).max(0);
            if one.written_off > 0 { rest / CENT * CENT } else { rest }
        };
        let covered: i64 = self.listed.iter().map(covered).sum();
        let credits: i64 = self.listed.iter().map(|one| (-one.total).max(0)).sum();
        let money = (self.money + credits + self.returned().1).max(0) + self.carried_rounding;
        let text =
            || format!("{} has paid {} of invoices with {}", self.name, decimal(covered), decimal(money));
        ensure(covered <= money + payable(self.misjudged) || !self.follows_ledger(), "paid", text)
    }

    fn check_unpaid(&mut self) -> Checked {
        let (open, debt): (i64, _) =
            (self.listed.iter().map(|one| one.open).sum(), payable(self.invoiced_debt()));
        let text =
            |owed: i64| format!("{} has {} unpaid, and owes {}", self.name, decimal(open), decimal(owed));
        ensure(open <= debt || !self.follows_ledger(), "unpaid", || text(debt))?;
        let is_settled = self.invoiced_debt() <= self.returned().0;
        ensure(open == 0 || !is_settled || !self.follows_ledger(), "unpaid", || text(0))?;
        let demanded = self.demanded.unwrap_or(0);
        ensure(open >= demanded, "unpaid", || text(demanded))?;
        self.demanded = None;
        Ok(())
    }

    /// The newest invoice asks for the whole debt, and the unpaid invoices then add up to it.
    pub(super) fn check_demand(&mut self, due: i64) -> Checked {
        if !self.follows_ledger() {
            return Ok(());
        }
        let (least, most) = self.returned();
        let debt = due.clamp(payable(self.invoiced_debt() - most), payable(self.invoiced_debt() - least));
        self.demanded = Some(debt);
        compare("unpaid", || format!("the amount that {} is asked to pay", self.name), due.max(0), debt, 0)
    }
}
