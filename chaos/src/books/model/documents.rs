//! Compares invoices and credit notes with the periods that they are for.

use std::collections::BTreeMap;

use super::account::{Account, Charge, Period, WHOLE};
use super::{Checked, Model, compare, ensure, share};
use crate::books::facts::{AccountView, Document, Line};
use crate::books::scenario::{CENT, decimal, timestamp};
use crate::books::settings::Invoicing;

/// Each fee and each share of a tax is rounded to a millionth.
const DUST: i64 = 100;

/// The periods of one issuer that end at the same time, and their invoices. There is usually one of each.
#[derive(Default)]
struct Batch {
    name: String,
    periods: Vec<Period>,
    documents: Vec<Document>,
}

fn count<T>(all: impl IntoIterator<Item = T>) -> i64 {
    all.into_iter().map(|_| 1).sum()
}

impl Model {
    pub(super) fn bill(&mut self, mut documents: Vec<Document>, views: &[AccountView]) -> Checked {
        for view in views {
            if self.late_refunds.contains_key(&view.tenant) {
                continue;
            }
            let (tenant, before) = (view.tenant.as_str(), self.oldest_awaited_call(&view.tenant));
            let own = documents.extract_if(.., |document| document.tenant == tenant).collect();
            self.account(tenant)?.bill(own, before, view.balance)?;
        }
        ensure(documents.is_empty(), "charges", || "an invoice has no account".to_owned())
    }

    /// At version 4, a month's invoice waits for the calls that began in it.
    fn oldest_awaited_call(&self, payer: &str) -> u64 {
        let active = self.sales.values().filter(|sale| self.is_version_4 && sale.is_active_call);
        let own = active
            .filter(|call| call.tenant == payer || self.settings.reseller_of(&call.tenant) == Some(payer));
        own.map(|call| call.began).min().unwrap_or(u64::MAX)
    }
}

impl Account {
    /// Bills the periods that end by `before`.
    fn bill(&mut self, documents: Vec<Document>, before: u64, balance: i64) -> Checked {
        let (mut batches, last) =
            (BTreeMap::<(u64, String), Batch>::new(), documents.last().map(|one| one.due));
        for period in self.closed.extract_if(.., |period| period.until <= before).collect::<Vec<_>>() {
            let period = if self.is_version_4 { self.complete(period) } else { period };
            batches.entry((period.until, period.issuer.clone())).or_default().periods.push(period);
        }
        for document in documents {
            batches.entry((document.until, document.issuer.clone())).or_default().documents.push(document);
        }
        let (mut fees, mut periods, mut is_estimate) = (0, 0, false);
        if self.is_version_4 {
            let later = batches.values().skip_while(|batch| batch.documents.is_empty()).skip(1);
            self.misjudged += later.flat_map(Batch::charges).map(|one| (-one.amount).max(0)).sum::<i64>();
        }
        for ((until, issuer), mut batch) in batches {
            // An invoice does not know the debt while a later period has entries of version 4.
            let is_older = batch.periods.iter().any(|period| period.began_at_version_4);
            is_estimate = batch.documents.is_empty() && (is_estimate || is_older);
            if issuer.is_empty() {
                fees += batch.charges().map(|fee| fee.amount).sum::<i64>();
                periods += count(&batch.periods);
                continue;
            }
            batch.name = format!("the invoice of {issuer} for {} until {}", self.name, timestamp(until));
            batch.check(self)?;
            self.file(batch)?;
        }
        // The fees of a period without an issuer are rounded, and debited without an invoice.
        let (debit, what) =
            (self.balance() - balance, || format!("the debit of {} beside its invoices", self.name));
        compare("balance", what, debit, fees, periods * (CENT / 2 + DUST))?;
        ensure(debit % CENT == 0, "rounding", || format!("{} is {}", what(), decimal(debit)))?;
        self.uninvoiced += debit;
        if self.is_version_4 && last.is_some() {
            self.misjudged += self.pending_credits();
        }
        last.filter(|_| periods == 0 && !is_estimate).map_or(Ok(()), |due| self.check_demand(due))
    }

    fn file(&mut self, batch: Batch) -> Checked {
        let numbers: Vec<String> = batch.documents.iter().map(|one| one.number.clone()).collect();
        for charge in batch.periods.iter().flat_map(|period| &period.charges).filter(|one| !one.is_correction)
        {
            let booked = self.booked.entry(charge.sale.clone()).or_default();
            booked.documents.clone_from(&numbers);
            // Version 4 keeps a charge's issuer and taxes only on its invoice.
            if self.is_version_4 && numbers.is_empty() {
                booked.invoicing = Invoicing::default();
            }
        }
        batch.documents.into_iter().try_for_each(|document| self.keep(document))
    }

    /// Version 4 books only the tax that is added to net prices.
    fn keep(&mut self, document: Document) -> Checked {
        let Document { number, total, included, .. } = &document;
        let amounts =
            || document.lines.iter().map(|line| line.net).chain(document.taxes.iter().map(|tax| tax.2));
        compare("sum", || format!("the total of {number}"), *total, amounts().sum(), 0)?;
        ensure(amounts().all(|amount| amount % CENT == 0), "rounding", || {
            format!("{number} is not in cents")
        })?;
        ensure(!self.documents.contains_key(number), "documents", || format!("{number} is issued twice"))?;
        self.tax += document.tax() - if self.is_version_4 { *included } else { 0 };
        self.documents.insert(number.clone(), document);
        Ok(())
    }

    /// Together, the notes return no more than the invoice. Until a line is named or refunded, a note returns the same
    /// share of each tax. The round trips check the others.
    pub(super) fn credit(
        &mut self,
        note: Document,
        invoice: &str,
        (amount, names_line): (i64, bool),
    ) -> Checked {
        self.named.extend(names_line.then(|| invoice.to_owned()));
        let is_refunded =
            self.booked.values().any(|one| one.refunded > 0 && one.documents.iter().any(|of| of == invoice));
        let is_proportional = !self.named.contains(invoice) && !is_refunded;
        let ((left, total), number) = (self.left_of(invoice), &note.number);
        let left = (left - self.refunded_of(invoice)).max(0);
        ensure(amount <= left, "credit-note", || format!("{number} credits more than is left of {invoice}"))?;
        compare("credit-note", || format!("the total of {number}"), note.total, -amount, 0)?;
        if let Some(original) = self.documents.get(invoice) {
            ensure(note.issuer == original.issuer, "credit-note", || format!("{number} has another issuer"))?;
            for (nth, (name, _, tax)) in original.taxes.iter().enumerate().filter(|_| is_proportional) {
                let actual = note.taxes.get(nth).map_or(0, |tax| tax.2);
                compare("tax", || format!("{name} on {number}"), actual, -share(*tax, amount, total), CENT)?;
            }
        }
        let refunds = self.refunded_of(invoice);
        self.notes.entry(invoice.to_owned()).or_default().push((amount, refunds));
        *self.credited.entry(invoice.to_owned()).or_default() += amount;
        self.keep(note)
    }

    /// The refunds of an invoice's charges, rounded to cents.
    pub(super) fn refunded_of(&self, number: &str) -> i64 {
        let own = self.booked.values().filter(|one| one.documents == [number]);
        (own.map(|one| one.refunded).sum::<i64>() + CENT / 2) / CENT * CENT
    }

    /// The rest of a fee, after each credit note and then the write-offs have taken their share of what was left.
    pub(super) fn rest_of_fee(&self, number: &str, mut fee: i64) -> i64 {
        let ((left, mut uncredited), mut refunds) = (self.left_of(number), 0);
        for (amount, earlier) in self.notes.get(number).into_iter().flatten() {
            fee = share(fee, uncredited - earlier - amount, uncredited - earlier);
            (uncredited, refunds) = (uncredited - amount, *earlier);
        }
        share(fee, (left - refunds).max(0), uncredited - refunds)
    }

    /// The most that an undo can return of an invoice that has a credit note or write-off.
    pub(super) fn refundable_of(&self, number: &str) -> i64 {
        let ((left, total), refunded) = (self.left_of(number), self.refunded_of(number));
        match self.documents.get(number).filter(|_| left < total) {
            Some(one) => share((left - refunded).max(0), total - one.tax() + one.included, total),
            None => i64::MAX,
        }
    }

    /// The part of an invoice that credit notes and write-offs have not cancelled, and its total.
    pub(super) fn left_of(&self, number: &str) -> (i64, i64) {
        let total = self.documents.get(number).map_or(0, |invoice| invoice.total);
        let written_off =
            self.listed.iter().find(|one| one.number == number).map_or(0, |one| one.written_off);
        ((total - self.credited.get(number).unwrap_or(&0) - written_off).max(0), total)
    }
}

impl Batch {
    fn charges(&self) -> impl Iterator<Item = &Charge> {
        self.periods.iter().flat_map(|period| period.charges.iter().chain(&period.fees))
    }

    fn lines(&self) -> impl Iterator<Item = &Line> {
        self.documents.iter().flat_map(|document| &document.lines)
    }

    fn check(&self, account: &Account) -> Checked {
        ensure(self.documents.len() <= self.periods.len(), "period", || {
            format!("{} has no period", self.name)
        })?;
        self.check_calls()?;
        self.check_lines()?;
        self.check_sum()?;
        self.check_taxes()?;
        self.check_references(account)
    }

    /// A period whose lines all round to zero has no invoice.
    fn check_calls(&self) -> Checked {
        let calls = self.lines().filter(|line| line.kind == "Calls");
        let listed: i64 = calls.map(|line| line.quantity.parse::<i64>().unwrap_or(0)).sum();
        let made = count(self.charges().filter(|charge| charge.line == "Calls"));
        let text = || format!("{} has {listed} calls instead of {made}", self.name);
        ensure(
            listed == made || (listed < made && self.documents.len() < self.periods.len()),
            "charges",
            text,
        )
    }

    /// Compares the net amounts by kind and customer. A line is rounded once as a price, and once without its tax.
    fn check_lines(&self) -> Checked {
        let mut sums = BTreeMap::<(&str, &str), (i64, i64, i64)>::new();
        for line in self.lines() {
            let (actual, _, lines) = sums.entry((&line.kind, &line.customer)).or_default();
            (*actual, *lines) = (*actual + line.net, *lines + 1);
        }
        for charge in self.charges() {
            sums.entry((charge.line, &charge.customer)).or_default().1 += charge.net();
        }
        let blank = count(&self.periods) - count(&self.documents);
        for ((kind, customer), (actual, expected, lines)) in sums {
            let check = match kind {
                _ if !customer.is_empty() => "reseller",
                "Plan" | "Extensions" | "Number" | "Addon" | "Surcharge" => "fees",
                _ => "charges",
            };
            let what = || format!("on {}, {}", self.name, format!("{kind} {customer}").trim_end());
            compare(check, what, actual, expected, (2 * lines + blank) * CENT + DUST)?;
        }
        Ok(())
    }

    /// The exact sum of the prices is rounded once.
    fn check_sum(&self) -> Checked {
        let actual = self.documents.iter().map(|one| one.total - one.tax() + one.included).sum();
        let (expected, rounding) =
            (self.charges().map(|one| one.amount).sum(), count(&self.periods) * CENT / 2);
        compare(
            "sum",
            || format!("on {}, the sum of the prices", self.name),
            actual,
            expected,
            rounding + DUST,
        )
    }

    /// Each tax is computed from rounded lines, and is rounded once for gross and once for net prices.
    fn check_taxes(&self) -> Checked {
        let mut sums = BTreeMap::<(&str, i64), (i64, i64)>::new();
        for (name, rate, tax) in self.documents.iter().flat_map(|document| &document.taxes) {
            sums.entry((name, *rate)).or_default().0 += tax;
        }
        for charge in self.charges() {
            charge
                .taxes()
                .for_each(|tax| sums.entry(tax).or_default().1 += share(charge.net(), tax.1, WHOLE));
        }
        sums.into_iter().try_for_each(|((name, rate), (actual, expected))| {
            let rounding =
                count(&self.periods) * CENT + share(count(self.lines()) * CENT, rate, WHOLE) + DUST;
            compare(
                "tax",
                || format!("on {}, {name} at {} %", self.name, decimal(rate)),
                actual,
                expected,
                rounding,
            )
        })
    }

    /// A correction names the earlier invoice that has its charge.
    fn check_references(&self, account: &Account) -> Checked {
        let is_exact =
            |period: &&Period| !period.began_at_version_4 && self.documents.len() == self.periods.len();
        for charge in self.periods.iter().filter(is_exact).flat_map(|period| &period.charges) {
            let earlier = account.booked.get(&charge.sale).filter(|_| charge.is_correction);
            let Some([earlier]) = earlier.map(|one| one.documents.as_slice()) else { continue };
            let is_named = self.lines().any(|line| line.corrects.as_ref() == Some(earlier));
            ensure(is_named, "reference", || {
                format!("{} does not name {earlier}, which it corrects", self.name)
            })?;
        }
        Ok(())
    }
}
