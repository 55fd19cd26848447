//! Sums the charges of a billing period by invoice line.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use tandem_state::billing::money::Money;
use tandem_state::billing::{ChargeKind, LedgerSource, Treatment};
use tandem_state::{ClosedMonth, ClusterTime, EntryKind, LedgerEntry, NumberClass, State, TenantId};

use super::CoveredEntries;

/// The charges of a billing period.
#[derive(Debug, Clone, Default)]
pub struct Charges {
    pub(super) lines: BTreeMap<LineKey, Sum>,
}

/// Charges share a line if all of this is equal. The order is that of the lines.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct LineKey {
    pub(super) subject: Subject,
    /// The invoice that has the corrected charges.
    pub(super) corrects: Option<String>,
    pub(super) product: ChargeKind,
    pub(super) treatment: Arc<Treatment>,
}

/// The subject of a line. `customer` is empty unless a reseller pays.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Subject {
    Calls { customer: String, class: NumberClass },
    Sms,
    OneTime { entry: u64, at: ClusterTime, text: String, is_order: bool },
    Porting { text: String },
    Rerating { customer: String },
    Refunds,
}

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Sum {
    pub(super) charged: u64,
    pub(super) refunded: u64,
    pub(super) seconds: u64,
    pub(super) cost: Money,
}

/// The reason of a porting fee begins so, after the name of a reseller's customer.
const PORTING: &str = "Porting of +";

/// The numbers of one port order share a line.
fn without_number(reason: &str) -> String {
    let (before, rest) = reason.split_once(PORTING).unwrap_or_default();
    format!("{before}Porting{}", rest.trim_start_matches(|c: char| c.is_ascii_digit()))
}

impl Charges {
    /// Reads the charges of a month that has a period.
    pub fn read(
        state: &State,
        source: &dyn LedgerSource,
        payer: TenantId,
        month: &ClosedMonth,
    ) -> Result<Charges, String> {
        let period = month.period.as_ref().ok_or("the month has no billing period")?;
        let mut entries = CoveredEntries::new(payer, &period.treatment.issuer, &period.coverage);
        let (mut charges, mut reversed) = (Charges::default(), BTreeSet::new());
        while let Some(page) = entries.next_page(state, source)? {
            for entry in page {
                // A reversal comes before its charge, and neither becomes a line.
                match entry.booking.as_ref().and_then(|booking| booking.reverses) {
                    Some(charge) if entry.entry.amount > Money(0) || charge >= period.coverage.first => {
                        reversed.extend([charge])
                    }
                    _ if reversed.remove(&entry.number) => {}
                    _ => charges.add(state, entry),
                }
            }
        }
        Ok(charges)
    }

    fn add(&mut self, state: &State, LedgerEntry { tenant, number, at, entry, booking, .. }: LedgerEntry) {
        let Some(booking) = booking.map(|booking| *booking) else { return };
        let Some(product) = booking.product else { return };
        let subject = match (entry.kind, booking.call) {
            (_, Some(call)) => Subject::Calls { customer: booking.customer, class: call.class },
            (EntryKind::Call, None) => Subject::Rerating { customer: booking.customer },
            (EntryKind::Sms, None) => Subject::Sms,
            (EntryKind::Refund, None) => Subject::Refunds,
            (EntryKind::Order, None) if entry.reason.contains(PORTING) => {
                Subject::Porting { text: without_number(&entry.reason) }
            }
            (kind, None) => {
                Subject::OneTime { entry: number, at, text: entry.reason, is_order: kind == EntryKind::Order }
            }
        };
        let corrects =
            booking.corrects.as_ref().and_then(|charge| state.billing.number_with(state, tenant, charge));
        let sum = self
            .lines
            .entry(LineKey { subject, corrects, product, treatment: booking.treatment })
            .or_default();
        *(if entry.amount > Money(0) { &mut sum.refunded } else { &mut sum.charged }) += 1;
        sum.seconds += booking.call.map_or(0, |call| u64::from(call.billed_s));
        sum.cost = sum.cost.minus(entry.amount);
    }

    /// The cost of all charges. The ledger already has it.
    pub fn cost(&self) -> Money {
        self.cost_of(|_| true)
    }

    pub(super) fn cost_of(&self, is_counted: impl Fn(&Subject) -> bool) -> Money {
        self.lines.iter().filter(|(key, _)| is_counted(&key.subject)).map(|(_, sum)| sum.cost).sum()
    }

    /// The number, seconds and cost of the calls of each class. `costs` has the cost of each line.
    pub(super) fn by_class(
        &self,
        costs: impl Iterator<Item = Money>,
    ) -> BTreeMap<NumberClass, (u64, u64, Money)> {
        let mut classes: BTreeMap<NumberClass, (u64, u64, Money)> = BTreeMap::new();
        for ((key, sum), cost) in self.lines.iter().zip(costs) {
            if let Subject::Calls { class, .. } = key.subject {
                let own = classes.entry(class).or_default();
                *own = (own.0 + sum.charged, own.1 + sum.seconds, own.2.plus(cost));
            }
        }
        classes
    }
}
