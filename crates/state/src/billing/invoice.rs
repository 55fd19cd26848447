//! Issued invoices.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::billing::money::Money;
use crate::billing::{
    Corrected, Coverage, Day, InvoiceBuyer, InvoicePart, IssuerTax, ReversedLine, Tax, TaxSum, Treatment,
    UnpaidSince,
};
use crate::bounds::INVOICES_MAX;
use crate::config::{Common, Kind, Pricing, Reference, Resource, ValidationError};
use crate::ids::{ClusterTime, FileHash, TenantId};

/// A tenant's invoice for one month. Its document is a file that is replicated to all nodes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Invoice {
    /// Invoice number. Eight digits, after the prefix of the issuer's series if it has one. Example: `"00000017"`.
    #[n(1)]
    pub number: String,
    /// Tenant ID. The tenant that is billed. Example: `1`.
    #[n(2)]
    #[schema(value_type = u32)]
    pub tenant: TenantId,
    /// Period start. The start of the month, in milliseconds since the Unix epoch. Example: `1796083200000`.
    #[n(3)]
    #[schema(value_type = u64)]
    pub from: ClusterTime,
    /// Period end. The end of the month, in milliseconds since the Unix epoch. Example: `1798761600000`.
    #[n(4)]
    #[schema(value_type = u64)]
    pub until: ClusterTime,
    /// Total. The cost of the month's calls and plans. Example: `"42.50"`.
    #[n(5)]
    #[schema(value_type = String)]
    pub total: Money,
    /// Currency. The ISO 4217 code of the total. Example: `"GBP"`.
    #[n(6)]
    pub currency: String,
    /// Document hash. Identifies the JSON file with the invoice's contents. Example:
    /// `"9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"`.
    #[n(7)]
    #[field(file)]
    #[schema(value_type = String)]
    pub document: FileHash,
    /// Issue time. When the invoice was issued, in milliseconds since the Unix epoch. Example: `1798761660000`.
    #[n(8)]
    #[schema(value_type = u64)]
    pub made: ClusterTime,
    /// The stored PDF. Without one, the PDF is rendered from the document.
    #[n(9, since = 3)]
    #[field(file)]
    #[serde(skip)]
    pub pdf: Option<FileHash>,
    /// `None` for a credit note, and for an invoice whose payment is not tracked.
    #[n(10, since = 3)]
    #[serde(skip)]
    pub due: Option<ClusterTime>,
    /// For a credit note, whose total is negative: the number of the invoice that it corrects.
    #[n(11, since = 3)]
    #[serde(skip)]
    pub corrects: String,
    /// The stored e-invoice.
    #[n(12, since = 5)]
    #[field(file)]
    #[serde(skip)]
    pub ubl: Option<FileHash>,
    /// The name of the issuer; empty if it is unknown.
    #[n(13, since = 5)]
    #[serde(skip)]
    pub issuer: String,
    /// Empty if they are unknown.
    #[n(14, since = 5)]
    #[serde(skip)]
    pub taxes: Vec<TaxSum>,
    /// The ledger entries of its lines. `None` before version 5; a credit note covers no entry.
    #[n(15, since = 5)]
    #[serde(skip)]
    pub coverage: Option<Coverage>,
    /// Earlier debt that was on no invoice. It is due with this one, in addition to the total.
    #[n(16, since = 5)]
    #[serde(skip)]
    pub carried: Money,
    /// The reseller in whose books it is. It is known only if there is a `coverage`.
    #[n(17, since = 5)]
    #[serde(skip)]
    pub reseller: Option<TenantId>,
    #[n(18, since = 5)]
    #[serde(skip)]
    pub issuer_tax: Option<IssuerTax>,
    /// `None` until an invoice from before version 5 is backfilled.
    #[n(20, since = 5)]
    #[serde(skip)]
    pub buyer: Option<InvoiceBuyer>,
    /// Why an invoice from before version 5 is wrong; empty if it is right.
    #[n(21, since = 5)]
    #[serde(skip)]
    pub fault: String,
    #[n(22, since = 5)]
    #[serde(skip)]
    pub is_fault_acknowledged: bool,
    /// When it was unpaid, once it has been sealed. Until then, its account's claims have this.
    #[n(23, since = 6)]
    #[serde(skip)]
    pub unpaid: Vec<UnpaidSince>,
    /// The date that it bears. `None` before version 6.
    #[n(24, since = 6)]
    #[serde(skip)]
    pub date: Option<Day>,
    /// Empty before version 6, and on a credit note for such an invoice.
    #[n(25, since = 6)]
    #[serde(skip)]
    pub parts: Vec<InvoicePart>,
    /// For a credit note: the lines that it names, if any.
    #[n(26, since = 6)]
    #[serde(skip)]
    pub reversed: Vec<ReversedLine>,
    /// For a credit note: the refunds of its invoice's charges before it, with tax.
    #[n(27, since = 6)]
    #[serde(skip)]
    pub earlier_refunds: Money,
    /// Set if it takes the place of a wrong invoice, whose coverage it has.
    #[n(28, since = 7)]
    #[serde(skip)]
    pub replaces: Option<Box<super::Replacement>>,
}

impl Invoice {
    /// Whether it was issued before version 5, and still lacks its files, issuer, taxes and buyer.
    pub fn awaits_backfill(&self) -> bool {
        self.buyer.is_none()
    }

    /// Whether `doctor` warns of it.
    pub fn has_open_fault(&self) -> bool {
        !self.fault.is_empty() && !self.is_fault_acknowledged
    }

    /// False for an invoice of version 2 or earlier, whose total has up to six decimal places.
    pub fn is_rounded(&self) -> bool {
        self.due.is_some() || !self.corrects.is_empty()
    }

    pub fn tax(&self) -> Money {
        self.taxes.iter().map(|one| one.tax).sum()
    }

    /// The total without tax.
    pub fn net(&self) -> Money {
        self.total.minus(self.tax())
    }

    /// The treatment of the charges on an invoice from before version 5, once its one rate is backfilled. `issuer`
    /// stands in for an unknown one.
    pub(super) fn former_treatment(&self, issuer: &str) -> Option<Treatment> {
        let sum = self.taxes.first().filter(|_| self.coverage.is_none())?;
        let tax = Tax { name: sum.name.clone(), percent: sum.percent, ..Tax::default() };
        Some(Treatment {
            issuer: if self.issuer.is_empty() { issuer.to_owned() } else { self.issuer.clone() },
            pricing: if sum.included == sum.tax && !sum.hides_net_prices {
                Pricing::Gross
            } else {
                Pricing::Net
            },
            category: sum.category,
            exemption_reason: String::new(),
            taxes: if sum.percent.is_zero() { Vec::new() } else { vec![tax] },
        })
    }

    fn has(&self, charge: &Corrected) -> bool {
        match &self.coverage {
            _ if !self.corrects.is_empty() => false,
            Some(coverage) => coverage.has(&self.issuer, charge),
            None => (self.from..self.until).contains(&charge.at),
        }
    }
}

impl Common {
    /// A tenant's invoices and credit notes, in the order of their issue.
    pub fn invoices_of(&self, tenant: TenantId) -> impl DoubleEndedIterator<Item = &Invoice> {
        let at = |time: u64| (tenant, ClusterTime(time), String::new());
        let rows = self.index().invoices.range(at(0)..at(u64::MAX));
        rows.filter_map(|((.., number), ())| self.find::<Invoice>(TenantId::PROVIDER, number))
    }

    /// The invoice that has a charge, once it is issued.
    pub fn invoice_with(&self, tenant: TenantId, charge: &Corrected) -> Option<&Invoice> {
        self.invoices_of(tenant).rev().find(|invoice| invoice.has(charge))
    }

    /// The number of the invoice or credit note that is issued after `skipped` others, in the common series.
    pub fn next_invoice_number(&self, skipped: u64) -> String {
        self.next_number_of("", skipped)
    }

    /// The number of an issuer's document that is issued after `skipped` others of the same series.
    pub fn next_number_of(&self, issuer: &str, skipped: u64) -> String {
        let series = self.series_of(issuer);
        let key = |nth: u64| (TenantId::PROVIDER, series.number(nth));
        let mut numbers =
            self.config().invoices.range(key(0)..=key(99_999_999)).rev().map(|((_, number), _)| number);
        let last =
            numbers.find_map(|number| number.strip_prefix(series.prefix.as_str())?.parse::<u64>().ok());
        let next = last.unwrap_or(0).saturating_add(1).max(u64::from(series.first));
        series.number(next.saturating_add(skipped))
    }

    /// The credit notes for an invoice, in the order of their issue.
    pub fn credit_notes_of(&self, invoice: &str) -> impl Iterator<Item = &Invoice> + use<'_> {
        let own = Reference { kind: Kind::Invoice, key: invoice.to_owned() };
        let notes = self.referring_to(TenantId::PROVIDER, &own).filter(|by| by.kind == Kind::Invoice);
        let mut notes: Vec<_> =
            notes.filter_map(|by| self.find::<Invoice>(TenantId::PROVIDER, &by.key)).collect();
        notes.sort_by_key(|note| note.made);
        notes.into_iter()
    }

    /// The sum of the credit notes for an invoice, as a positive amount.
    pub fn credited(&self, invoice: &str) -> Money {
        self.credit_notes_of(invoice).map(|note| note.total.negated()).sum()
    }

    /// Whether credit notes cancel the whole invoice that has the tenant's ledger entries of this time.
    pub(crate) fn is_credited_in_full(&self, tenant: TenantId, at: ClusterTime) -> bool {
        let later = self.invoices_of(tenant).rev().take_while(|one| one.made >= at);
        let mut own = later.filter(|one| (one.from..one.until).contains(&at));
        own.any(|one| one.total > Money(0) && self.credited(&one.number) >= one.total.rounded(&one.currency))
    }
}

impl Resource for Invoice {
    const NOUN: &'static str = "invoice";
    const KEY: &'static str = "number";
    const PROVIDER_OWNED: bool = true;
    const SERVES_TENANTS: bool = true;
    const IS_IMMUTABLE: bool = true;
    const MAX: usize = INVOICES_MAX;

    fn key(&self) -> &str {
        &self.number
    }

    fn refers_to(&self) -> Vec<Reference> {
        Reference::unless_empty(Kind::Invoice, &self.corrects).collect()
    }

    fn billed(&self) -> Option<(TenantId, ClusterTime)> {
        Some((self.tenant, self.made))
    }

    /// Only `apply` creates invoices, so any attempt to configure one is refused.
    fn check(&self) -> Result<(), ValidationError> {
        Err(ValidationError::new(
            "number",
            reason!(Reserved, "is assigned by the switch", was = "is given by the switch"),
        ))
    }
}
