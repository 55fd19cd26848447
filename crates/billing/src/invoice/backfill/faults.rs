//! Compares a tenant's invoices from before version 5 with each other, and with the ledger.
//!
//! Such an invoice should have the calls that started in its month, and the other charges that were booked in it.

use std::collections::BTreeMap;
use std::ops::Range;

use tandem_state::billing::LedgerSource;
use tandem_state::billing::money::Money;
use tandem_state::bounds::{ACTION_MAX, DAY_MS, truncate};
use tandem_state::config::Invoice;
use tandem_state::{ClusterTime, EntryKind, LedgerEntry, State, TenantId};

use crate::invoice::amount::trimmed;

/// The entries in one read.
const PAGE: usize = 1_000;
/// A call that ends this soon after a month's end can have started before it.
const CALL_MAX_MS: u64 = DAY_MS;
/// A change of time zone moves a month's start by less than this.
const GAP_MAX_MS: u64 = 2 * DAY_MS;

/// The faults of a tenant's invoices, by number. `rates` has the tax rate of each invoice. An error says what has to be
/// waited for.
pub fn faults_of(
    state: &State,
    source: &dyn LedgerSource,
    tenant: TenantId,
    rates: &BTreeMap<String, Money>,
) -> Result<BTreeMap<String, String>, String> {
    let is_checked = |one: &&Invoice| one.coverage.is_none() && one.corrects.is_empty();
    let invoices: Vec<&Invoice> = state.invoices_of(tenant).filter(is_checked).collect();
    let newest = state.billing.accounts().get(&tenant).map_or(0, |account| account.entries);
    let reader = Reader { source, tenant, newest, rates, invoices: &invoices };
    let mut tallies = reader.tally(false)?;
    // A salvaged CDR is booked long after its call, so a difference is worth a look at every CDR.
    if tallies.iter().any(|one| one.difference().is_some()) {
        tallies = reader.tally(true)?;
    }
    let mut found = BTreeMap::new();
    for (nth, invoice) in invoices.iter().enumerate() {
        let overlapped =
            invoices.iter().take(nth).rfind(|one| one.from < invoice.until && invoice.from < one.until);
        let overlap = overlapped.map(|one| format!("its period overlaps that of invoice {}", one.number));
        let others = tallies
            .get(nth)
            .into_iter()
            .flat_map(|one| [one.difference(), one.gap(), one.wrong_rate.clone()]);
        let texts: Vec<String> = overlap.into_iter().chain(others.flatten()).collect();
        if !texts.is_empty() {
            found.insert(invoice.number.clone(), truncate(&texts.join(", and "), ACTION_MAX).to_owned());
        }
    }
    Ok(found)
}

/// The cost of the charges of a period. A call whose CDR has expired can belong to either of two periods.
#[derive(Debug, Clone, Copy, Default)]
struct Cost {
    least: Money,
    most: Money,
}

impl Cost {
    /// `when` has the earliest and the latest time that the charge can have.
    fn add(&mut self, period: &Range<ClusterTime>, when: [ClusterTime; 2], cost: Money) {
        let [earliest, latest] = when;
        if period.contains(&earliest) && period.contains(&latest) {
            (self.least, self.most) = (self.least.plus(cost), self.most.plus(cost));
        } else if earliest < period.end && period.start <= latest {
            (self.least, self.most) =
                (self.least.plus(cost.min(Money(0))), self.most.plus(cost.max(Money(0))));
        }
    }
}

/// The ledger's sums for one invoice.
struct Tally<'a> {
    invoice: &'a Invoice,
    /// The reason of its closing entries: monthly fees, tax and rounding.
    reason: String,
    closing: Money,
    charges: Cost,
    /// The time between the previous invoice's period and its own, if that is short.
    gap: Range<ClusterTime>,
    in_gap: Cost,
    wrong_rate: Option<String>,
}

impl Tally<'_> {
    fn difference(&self) -> Option<String> {
        let invoiced = self.invoice.total.minus(self.closing);
        let booked = invoiced.max(self.charges.least).min(self.charges.most);
        let currency = &self.invoice.currency;
        (booked != invoiced).then(|| {
            format!("it has charges of {currency} {invoiced}, but the ledger has {booked} for its period")
        })
    }

    fn gap(&self) -> Option<String> {
        let (currency, lost) = (&self.invoice.currency, self.in_gap.least);
        (lost > Money(0))
            .then(|| format!("charges of {currency} {lost} just before its period are on no invoice"))
    }
}

struct Reader<'a> {
    source: &'a dyn LedgerSource,
    tenant: TenantId,
    /// The number of the account's last entry; 0 if the account is deleted.
    newest: u64,
    rates: &'a BTreeMap<String, Money>,
    invoices: &'a [&'a Invoice],
}

impl<'a> Reader<'a> {
    /// One tally for each invoice, or none if the ledger's beginning is missing.
    fn tally(&self, reads_every_cdr: bool) -> Result<Vec<Tally<'a>>, String> {
        let mut tallies = self.blank_tallies();
        let mut before = u64::MAX;
        while before > 1 && !tallies.is_empty() {
            let page = self.source.entries_before(self.tenant, before, PAGE)?;
            if before == u64::MAX && page.first().map_or(0, |entry| entry.number) < self.newest {
                return Err(format!("ledger entry {} is not archived yet", self.newest));
            }
            let Some(oldest) = page.last() else { return Ok(Vec::new()) };
            before = oldest.number;
            for entry in page.iter().filter(|entry| entry.booking.is_none()) {
                self.add(&mut tallies, entry, reads_every_cdr)?;
            }
        }
        Ok(tallies)
    }

    fn blank_tallies(&self) -> Vec<Tally<'a>> {
        let (mut tallies, mut ended) = (Vec::new(), ClusterTime(0));
        for &invoice in self.invoices {
            let is_short = invoice.from.since_ms(ended) < GAP_MAX_MS;
            tallies.push(Tally {
                invoice,
                reason: format!("invoice {}", invoice.number),
                closing: Money(0),
                charges: Cost::default(),
                gap: if is_short {
                    ended.min(invoice.from)..invoice.from
                } else {
                    invoice.from..invoice.from
                },
                in_gap: Cost::default(),
                wrong_rate: None,
            });
            ended = ended.max(invoice.until);
        }
        tallies
    }

    fn add(
        &self,
        tallies: &mut [Tally<'_>],
        entry: &LedgerEntry,
        reads_every_cdr: bool,
    ) -> Result<(), String> {
        let cost = entry.entry.amount.negated();
        if matches!(entry.entry.kind, EntryKind::Invoice | EntryKind::Tax | EntryKind::Rounding) {
            for own in tallies.iter_mut().filter(|one| one.reason == entry.entry.reason) {
                own.closing = own.closing.plus(cost);
            }
        } else if entry.entry.product().is_some() {
            let (when, corrected) = (self.time_of(entry, reads_every_cdr)?, self.corrected_by(entry)?);
            for one in tallies {
                let period = one.invoice.from..one.invoice.until;
                one.charges.add(&period, when, cost);
                if !one.gap.is_empty() {
                    one.in_gap.add(&one.gap, when, cost);
                }
                if let Some(corrected) = corrected.filter(|_| period.contains(&entry.at)) {
                    one.wrong_rate = one.wrong_rate.take().or(self.wrong_rate(one.invoice, corrected));
                }
            }
        }
        Ok(())
    }

    /// The earliest and the latest time by which a charge can have been given to a month.
    fn time_of(&self, entry: &LedgerEntry, reads_every_cdr: bool) -> Result<[ClusterTime; 2], String> {
        let at = entry.at;
        if !entry.entry.is_cost_of_call() {
            return Ok([at; 2]);
        }
        let earliest = ClusterTime(at.0.saturating_sub(CALL_MAX_MS));
        let mut bounds = self.invoices.iter().flat_map(|one| [one.from, one.until]);
        let is_near_bound = bounds.any(|bound| earliest < bound && bound <= at);
        let cdr =
            if is_near_bound || reads_every_cdr { self.source.cdr_by_id(&entry.entry.cdr)? } else { None };
        Ok(cdr.map_or([earliest, at], |cdr| [cdr.start; 2]))
    }

    /// For a re-rating or a refund: the invoice that has its call.
    fn corrected_by(&self, entry: &LedgerEntry) -> Result<Option<&'a Invoice>, String> {
        let is_correction = matches!(entry.entry.kind, EntryKind::Call | EntryKind::Refund);
        if !is_correction || entry.entry.is_cost_of_call() || entry.entry.cdr.is_empty() {
            return Ok(None);
        }
        let Some(cdr) = self.source.cdr_by_id(&entry.entry.cdr)? else { return Ok(None) };
        Ok(self.invoices.iter().copied().find(|one| (one.from..one.until).contains(&cdr.start)))
    }

    fn wrong_rate(&self, invoice: &Invoice, corrected: &Invoice) -> Option<String> {
        let (own, right) = (*self.rates.get(&invoice.number)?, *self.rates.get(&corrected.number)?);
        let (number, [own_text, right_text]) = (&corrected.number, [own, right].map(trimmed));
        (own != right).then(|| {
            format!("it corrects a call of invoice {number} with {own_text} % of tax, not {right_text} %")
        })
    }
}
