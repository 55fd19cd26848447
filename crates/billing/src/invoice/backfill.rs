//! Renders the files that an invoice from before version 5 lacks, and reads its facts (decision 0102).

mod faults;

use tandem_state::billing::InvoiceBackfill;
use tandem_state::config::{Invoice, Issuer};
use tandem_state::{State, TenantId};

pub use self::faults::faults_of;
use super::statement::{has_letterhead, issuer_of, letterhead};
use super::{Statement, StoredDocument};

/// The files and facts that an older invoice lacks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Backfill {
    /// It has no files and no fault yet.
    pub facts: InvoiceBackfill,
    pub pdf: Option<Vec<u8>>,
    pub ubl: Option<Vec<u8>>,
}

impl Backfill {
    /// Returns `None` only if the font or PDF library fails.
    pub fn of(state: &State, invoice: &Invoice, document: &StoredDocument) -> Option<Backfill> {
        let (pdf, ubl) = match document {
            StoredDocument::Unrounded(document) => (Some(document.pdf(&invoice.number)?), None),
            StoredDocument::Rounded(statement) => (None, statement.ubl(&invoice.number).ok()),
        };
        let statement = document.rounded();
        let facts = InvoiceBackfill {
            invoice: invoice.number.clone(),
            issuer: issuer_name(state, invoice.tenant, &statement),
            taxes: statement.tax_sums(),
            buyer: statement.buyer.summary(),
            ..InvoiceBackfill::default()
        };
        Some(Backfill { facts, pdf, ubl: ubl.map(String::into_bytes) })
    }
}

/// An older document has its issuer's letterhead, but not its name. The letterhead can have changed since.
fn issuer_name(state: &State, tenant: TenantId, statement: &Statement) -> String {
    if !statement.issuer_name.is_empty() {
        return statement.issuer_name.clone();
    }
    let current = issuer_of(state, tenant).map(|issuer| issuer.name.as_str());
    let likeness = |issuer: &Issuer| {
        let (lines, vat_id) = (letterhead(issuer), &statement.seller.vat_id);
        [
            has_letterhead(issuer, &statement.issuer) || issuer.address == statement.issuer,
            !vat_id.is_empty() && issuer.vat_id == *vat_id,
            lines.first() == statement.issuer.first(),
        ]
    };
    let alike = state.all_of::<Issuer>(TenantId::PROVIDER).filter(|issuer| likeness(issuer).contains(&true));
    let best = alike.max_by_key(|issuer| (likeness(issuer), current == Some(issuer.name.as_str())));
    best.map(|issuer| issuer.name.clone()).unwrap_or_default()
}
