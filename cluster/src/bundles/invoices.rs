//! Reads sealed invoices from their bundles, and returns one to the state.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::Range;

use tandem_state::bundles::{
    BundleChange, BundleKey, BundleKind, BundleRow, BundledItem, FileRef, view_with,
};
use tandem_state::config::Invoice;
use tandem_state::{ClusterTime, Command, FileHash, State, TenantId};

use super::reader::AudioReader;
use crate::{Cluster, StoreFileError};

const ALWAYS: Range<ClusterTime> = ClusterTime(0)..ClusterTime(u64::MAX);

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FoundInvoice {
    pub invoice: Invoice,
    /// `None` if it is in the state.
    pub bundle: Option<BundleKey>,
}

impl FoundInvoice {
    /// Locates one of its files.
    pub fn file(&self, hash: FileHash) -> FileRef {
        FileRef { hash, bundle: self.bundle.map(|bundle| (bundle, 0)) }
    }
}

/// Its methods block the calling thread.
#[derive(Clone)]
pub struct InvoiceReader(AudioReader);

impl Cluster {
    /// Must be called within the node's runtime.
    pub fn invoices(&self) -> InvoiceReader {
        InvoiceReader(self.audio())
    }

    /// Stores the files of a sealed invoice, and returns the command that puts it into the state.
    pub async fn unsealing(
        &self,
        view: &State,
        bundle: BundleKey,
        number: &str,
    ) -> Result<Command, StoreFileError> {
        let mut edit = self.edit_bundle(view, bundle).await?;
        let rows = edit.remove(|row| row.id() == number);
        for row in &rows {
            edit.bring_back(row).await?;
        }
        edit.finish(BundleChange::Reopen(rows)).await
    }
}

impl InvoiceReader {
    /// An invoice or credit note, sealed or not.
    pub fn find(&self, view: &State, number: &str) -> io::Result<Option<FoundInvoice>> {
        let Some(tenant) = view.billing.owner_of_sealed(number) else {
            let invoice = view.find::<Invoice>(TenantId::PROVIDER, number).cloned();
            return Ok(invoice.map(|invoice| FoundInvoice { invoice, bundle: None }));
        };
        Ok(self.sealed_of(view, tenant, &ALWAYS)?.into_iter().find(|one| one.invoice.number == number))
    }

    /// A tenant's sealed invoices that were issued in a period.
    pub fn sealed_of(
        &self,
        view: &State,
        tenant: TenantId,
        period: &Range<ClusterTime>,
    ) -> io::Result<Vec<FoundInvoice>> {
        let mut found = Vec::new();
        for (key, bundle) in
            view.bundles.of_tenant(tenant).filter(|(_, one)| one.kind == BundleKind::Invoices)
        {
            if bundle
                .contents
                .as_ref()
                .is_some_and(|one| one.oldest < period.end && one.newest >= period.start)
            {
                for row in self.0.of_bundle(view, key, bundle)?.into_iter().map(|one| one.row) {
                    if let BundledItem::Invoice(invoice) = row.item
                        && period.contains(&invoice.made)
                    {
                        found.push(FoundInvoice { invoice: *invoice, bundle: Some(key) });
                    }
                }
            }
        }
        Ok(found)
    }

    /// Passes on those of these numbers that are sealed, in any order. It reads each bundle once.
    pub fn visit_sealed<'a>(
        &self,
        view: &State,
        numbers: impl Iterator<Item = &'a str>,
        mut visit: impl FnMut(Invoice),
    ) -> io::Result<()> {
        let mut wanted = BTreeMap::<TenantId, BTreeSet<&str>>::new();
        for (tenant, number) in
            numbers.filter_map(|number| Some((view.billing.owner_of_sealed(number)?, number)))
        {
            wanted.entry(tenant).or_default().insert(number);
        }
        for (tenant, mut numbers) in wanted {
            let all = self.sealed_of(view, tenant, &ALWAYS)?.into_iter().map(|one| one.invoice);
            all.filter(|one| numbers.remove(one.number.as_str())).for_each(&mut visit);
            if let Some(number) = numbers.first() {
                return Err(io::Error::other(format!("no bundle has the invoice {number}")));
            }
        }
        Ok(())
    }

    /// A copy of the view in which these invoices are not sealed. It must only be read.
    pub fn view_with<'a>(&self, view: &State, numbers: impl Iterator<Item = &'a str>) -> io::Result<State> {
        let mut rows = Vec::<BundleRow>::new();
        self.visit_sealed(view, numbers, |invoice| {
            rows.push(BundledItem::Invoice(Box::new(invoice)).into())
        })?;
        Ok(view_with(view, TenantId::PROVIDER, &rows))
    }
}
