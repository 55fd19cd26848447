//! An account's charges, billing periods and money.

use std::collections::{BTreeMap, BTreeSet};

use super::fees::{Allowance, Meters};
use super::{Checked, share};
use crate::books::facts::{Document, Listed, Service};
use crate::books::scenario::{CENT, ONE};
use crate::books::settings::{Invoicing, Terms};

/// A rate of 100 percent.
pub(super) const WHOLE: i64 = 100 * ONE;

/// An amount that belongs on an invoice.
#[derive(Debug, Clone, Default)]
pub(super) struct Charge {
    /// The kind of its invoice line.
    pub(super) line: &'static str,
    /// The kind of product, which selects its taxes.
    pub(super) product: String,
    /// The customer that the line names, if a reseller pays.
    pub(super) customer: String,
    pub(super) amount: i64,
    /// The call, SMS or order, if there is one.
    pub(super) sale: String,
    pub(super) is_correction: bool,
    pub(super) began: u64,
    /// Version 4 counts a charge between a month's end and its closing as that month's spend.
    pub(super) is_spend_of_last_month: bool,
    pub(super) invoicing: Invoicing,
}

/// How a sale was taxed, and the documents of its period.
#[derive(Debug, Clone, Default)]
pub(super) struct Booked {
    pub(super) invoicing: Invoicing,
    pub(super) documents: Vec<String>,
    /// The refunds in later periods, with tax.
    pub(super) refunded: i64,
}

/// A closed period of one issuer.
#[derive(Debug, Clone, Default)]
pub(super) struct Period {
    pub(super) until: u64,
    pub(super) issuer: String,
    /// The balance has these already.
    pub(super) charges: Vec<Charge>,
    pub(super) fees: Vec<Charge>,
    pub(super) began_at_version_4: bool,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Account {
    pub(super) name: String,
    pub(super) invoicing: Invoicing,
    pub(super) service: Service,
    /// The terms at which the service was last metered.
    pub(super) metered_terms: Option<Terms>,
    pub(super) meters: Meters,
    pub(super) allowance: Allowance,
    /// The charges of the running period. Before the upgrade, those of all periods that are not billed.
    pub(super) running: Vec<Charge>,
    pub(super) closed: Vec<Period>,
    pub(super) is_version_4: bool,
    pub(super) began_at_version_4: bool,
    pub(super) booked: BTreeMap<String, Booked>,
    pub(super) documents: BTreeMap<String, Document>,
    /// The documents as they were last listed.
    pub(super) listed: Vec<Listed>,
    /// The sum of the credit notes for each invoice.
    pub(super) credited: BTreeMap<String, i64>,
    /// Each credit note of an invoice: its amount, and the refunds before it.
    pub(super) notes: BTreeMap<String, Vec<(i64, i64)>>,
    /// The invoices of which a credit note has named a line.
    pub(super) named: BTreeSet<String>,
    /// Payments, and the other credits that are on no document and count as money.
    pub(super) money: i64,
    /// Write-offs and positive adjustments.
    pub(super) waived: i64,
    /// Debits that are on no invoice.
    pub(super) uninvoiced: i64,
    /// Version 4 counts these as prepaid: calls that end after their month, refunds of a later month than it bills, and
    /// refunds that take the place of a reversed payment.
    pub(super) misjudged: i64,
    /// The fraction of a cent that an invoice has demanded beyond the debt that it carries.
    pub(super) carried_rounding: i64,
    /// The tax that the ledger must have.
    pub(super) tax: i64,
    /// The debt that the unpaid invoices must add up to, just after an invoice.
    pub(super) demanded: Option<i64>,
}

impl Charge {
    /// The name and the rate of each tax.
    pub(super) fn taxes(&self) -> impl Iterator<Item = (&'static str, i64)> {
        let Invoicing { percent, levy, exemption, .. } = &self.invoicing;
        let levy = levy.as_ref().filter(|(on, _)| *on == self.product).map(|(_, rate)| ("Levy", *rate));
        [("Tax", *percent)].into_iter().chain(levy).filter(|(_, rate)| *rate > 0 && exemption.is_none())
    }

    pub(super) fn net(&self) -> i64 {
        let included: i64 = self.taxes().map(|(_, rate)| rate).filter(|_| !self.invoicing.is_net).sum();
        share(self.amount, WHOLE, WHOLE + included)
    }

    /// The tax that the invoice adds to the amount.
    pub(super) fn added_tax(&self) -> i64 {
        let is_added = self.invoicing.is_net && !self.invoicing.issuer.is_empty();
        share(self.amount, self.taxes().map(|(_, rate)| rate).filter(|_| is_added).sum(), WHOLE)
    }
}

impl Account {
    pub(super) fn open(name: &str, terms: &Terms, now: u64, is_version_4: bool) -> Account {
        Account {
            name: name.to_owned(),
            invoicing: terms.invoicing.clone(),
            meters: Meters::open(&terms.zone, now),
            is_version_4,
            began_at_version_4: is_version_4,
            money: terms.opening.max(0),
            uninvoiced: (-terms.opening).max(0),
            ..Account::default()
        }
    }

    /// Money and write-offs, less the documents and all that is on none.
    pub(super) fn balance(&self) -> i64 {
        let documents: i64 = self.documents.values().map(|document| document.total).sum();
        self.money + self.waived
            - documents
            - self.uninvoiced
            - self.pending().map(|one| one.amount).sum::<i64>()
    }

    /// The charges that wait for an invoice.
    pub(super) fn pending(&self) -> impl Iterator<Item = &Charge> {
        self.closed.iter().flat_map(|period| &period.charges).chain(&self.running)
    }

    /// Whether all periods that are not billed follow the rules of version 5.
    pub(super) fn follows_ledger(&self) -> bool {
        !self.began_at_version_4 && self.closed.iter().all(|period| !period.began_at_version_4)
    }

    pub(super) fn pay(&mut self, amount: i64) {
        self.money += amount;
        if self.is_version_4 && amount < 0 {
            self.misjudged += self.pending_credits().min(-amount);
        }
    }

    /// Version 4 takes any credit for money.
    pub(super) fn adjust(&mut self, credit: i64) {
        match credit {
            ..0 => self.uninvoiced -= credit,
            _ if self.is_version_4 => self.money += credit,
            _ => self.waived += credit,
        }
    }

    pub(super) fn book(&mut self, charge: Charge) {
        if self.is_version_4 {
            self.misjudged += if charge.began < self.meters.month.start { charge.amount } else { 0 };
            let is_spend_of_last_month = charge.began >= self.meters.month.end;
            self.running.push(Charge { is_spend_of_last_month, ..charge });
        } else {
            self.note_refund(&charge);
            let kept = self.fix_taxes(charge);
            self.running.extend(kept);
        }
    }

    fn note_refund(&mut self, charge: &Charge) {
        let is_running = self.running.iter().any(|one| one.sale == charge.sale && !one.is_correction);
        let is_later_refund = charge.is_correction && charge.amount < 0 && !is_running;
        if let Some(booked) = self.booked.get_mut(&charge.sale).filter(|_| is_later_refund) {
            booked.refunded -= charge.amount + charge.added_tax();
        }
    }

    /// Records a charge's taxes for its corrections. Returns the charge if it waits for an invoice.
    fn fix_taxes(&mut self, charge: Charge) -> Option<Charge> {
        if !charge.is_correction {
            let booked = Booked { invoicing: charge.invoicing.clone(), ..Booked::default() };
            self.booked.insert(charge.sale.clone(), booked);
        }
        if !charge.invoicing.issuer.is_empty() {
            return Some(charge);
        }
        self.money += (-charge.amount).max(0);
        self.uninvoiced += charge.amount.max(0);
        None
    }

    /// Another issuer ends the period.
    pub(super) fn follow(&mut self, terms: &Terms, now: u64) {
        if self.invoicing.issuer != terms.invoicing.issuer && !self.is_version_4 {
            self.close_period(now);
        }
        self.invoicing.clone_from(&terms.invoicing);
    }

    pub(super) fn close_month(&mut self, zone: &str, now: u64) -> Checked {
        self.close_period(now);
        let is_checked = !self.is_version_4;
        let used = std::mem::take(&mut self.allowance);
        self.meters.open_next_month(zone);
        if is_checked { used.check(&self.name) } else { Ok(()) }
    }

    /// A correction of another issuer's charge gets a period of that issuer.
    fn close_period(&mut self, now: u64) {
        let (until, issuer) = (now.min(self.meters.month.end), self.invoicing.issuer.clone());
        let fees = self.meters.take_fees(until, &self.invoicing);
        self.allowance.note_fees(&fees);
        let began_at_version_4 = std::mem::replace(&mut self.began_at_version_4, self.is_version_4);
        let own = Period { until, issuer: issuer.clone(), charges: Vec::new(), fees, began_at_version_4 };
        let mut periods = BTreeMap::from([(issuer, own)]);
        for charge in self.running.extract_if(.., |_| !self.is_version_4) {
            let issuer = charge.invoicing.issuer.clone();
            periods
                .entry(issuer.clone())
                .or_insert(Period { until, issuer, ..Period::default() })
                .charges
                .push(charge);
        }
        self.closed.extend(periods.into_values());
    }

    /// Gives the charges of version 4 that began before `until` the taxes of today.
    fn take_older_charges(&mut self, until: u64) -> Vec<Charge> {
        let (older, later): (Vec<Charge>, _) = self.running.drain(..).partition(|one| one.began < until);
        self.running = later;
        let invoicing = self.invoicing.clone();
        older
            .into_iter()
            .filter_map(|one| self.fix_taxes(Charge { invoicing: invoicing.clone(), ..one }))
            .collect()
    }

    /// Completes a period of version 4, when it is billed or at the upgrade.
    pub(super) fn complete(&mut self, mut period: Period) -> Period {
        period.fees.iter_mut().for_each(|fee| fee.invoicing.clone_from(&self.invoicing));
        Period {
            issuer: self.invoicing.issuer.clone(),
            charges: self.take_older_charges(period.until),
            ..period
        }
    }

    pub(super) fn upgrade(&mut self) {
        self.closed =
            std::mem::take(&mut self.closed).into_iter().map(|period| self.complete(period)).collect();
        self.running = self.take_older_charges(u64::MAX);
        (self.is_version_4, self.allowance.is_set_by_staff) = (false, true);
    }

    /// Whether an invoice with a line of at least a cent is still to come. Version 4 waits only for the month's spend.
    pub(super) fn awaits_invoice(&mut self, now: u64) -> bool {
        let running = self.meters.take_fees(now, &self.invoicing);
        let fees = self.closed.iter().flat_map(|period| &period.fees).chain(&running);
        let has_issuer = |one: &&Charge| {
            !(if self.is_version_4 { &self.invoicing } else { &one.invoicing }).issuer.is_empty()
        };
        let is_known = |one: &&Charge| {
            !(self.is_version_4 && (one.is_spend_of_last_month || one.is_correction) && one.amount > 0)
        };
        let mut amounts =
            self.pending().filter(is_known).chain(fees).filter(has_issuer).map(|one| one.amount);
        if self.is_version_4 {
            amounts.sum::<i64>() >= CENT
        } else {
            amounts.any(|amount| amount.abs() >= CENT)
        }
    }
}
