//! Reads sealed invoices and payments from their bundles, and returns one to the state.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::Range;
use std::sync::Arc;

use tandem_state::bundles::{
    BundleChange, BundleKey, BundleKind, BundleRow, BundledItem, FileRef, view_with,
};
use tandem_state::commerce::Payment;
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

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FoundPayment {
    pub tenant: TenantId,
    pub payment: Arc<Payment>,
    /// `None` if it is in the state.
    pub bundle: Option<BundleKey>,
}

/// Selects the newest of some payments.
pub struct PaymentQuery<'a> {
    /// `None` selects all tenants.
    pub tenant: Option<TenantId>,
    pub is_wanted: &'a dyn Fn(TenantId, &Payment) -> bool,
    /// Sealed payments from before this time may be left out.
    pub since: ClusterTime,
    pub count: usize,
}

/// Its methods block the calling thread.
#[derive(Clone)]
pub struct InvoiceReader(AudioReader);

impl Cluster {
    /// Must be called within the node's runtime.
    pub fn invoices(&self) -> InvoiceReader {
        InvoiceReader(self.audio())
    }

    /// Stores the files of a sealed invoice or payment, and returns the command that puts it into the state.
    pub async fn unsealing(
        &self,
        view: &State,
        bundle: BundleKey,
        row_id: &str,
    ) -> Result<Command, StoreFileError> {
        let mut edit = self.edit_bundle(view, bundle).await?;
        let rows = edit.remove(|row| row.id() == row_id);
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

    /// Payments, sealed or not, newest first. It reads a bundle only if that can have one of them.
    pub fn payments(&self, view: &State, query: &PaymentQuery<'_>) -> io::Result<Vec<FoundPayment>> {
        let (first, last) = query.tenant.map_or((TenantId(0), TenantId(u32::MAX)), |one| (one, one));
        let (keys, mut found) = ((first, 0)..=(last, u64::MAX), BTreeMap::new());
        let add = |found: &mut BTreeMap<_, _>, tenant, payment: &Arc<Payment>, bundle| {
            if (query.is_wanted)(tenant, payment) {
                let new = || FoundPayment { tenant, payment: Arc::clone(payment), bundle };
                found.entry((payment.id, tenant)).or_insert_with(new);
            }
            if found.len() > query.count {
                found.pop_first();
            }
        };
        for ((tenant, _), payment) in view.commerce.payments().range(keys.clone()) {
            add(&mut found, *tenant, payment, None);
        }
        let bundles = view.bundles.all().range(keys).filter(|(_, one)| one.kind == BundleKind::Invoices);
        let mut bundles =
            Vec::from_iter(bundles.filter_map(|(key, one)| Some((one.contents.as_ref()?.newest, *key, one))));
        bundles.sort_unstable_by_key(|(newest, key, _)| (*newest, *key));
        for (newest, key, bundle) in bundles.into_iter().rev() {
            let is_full =
                found.len() == query.count && found.keys().next().is_some_and(|(id, _)| *id > newest.0);
            if is_full || newest < query.since {
                break;
            }
            for one in self.0.of_bundle(view, key, bundle)? {
                if let BundledItem::Payment(_, payment) = &one.row.item {
                    add(&mut found, key.0, payment, Some(key));
                }
            }
        }
        Ok(found.into_values().rev().collect())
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
