//! Stores the files and facts that invoices from before version 5 lack, one tenant at a time (decision 0102).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tandem_billing::invoice::{Backfill, StoredDocument, faults_of};
use tandem_cluster::Cluster;
use tandem_integrations::RemoteError;
use tandem_state::billing::money::Money;
use tandem_state::billing::{InvoiceBackfill, TaxSum, legacy};
use tandem_state::commerce::Action;
use tandem_state::config::Invoice;
use tandem_state::{Command, TenantId};
use tokio::task::spawn_blocking;

use crate::invoices::{BATCH, BATCH_PACE, store_if_some};
use crate::runner::{Failure, Job};

pub(crate) struct Backfilling {
    cluster: Cluster,
    /// Each new invoice is complete, so the search for older ones can end.
    is_done: AtomicBool,
}

impl Backfilling {
    pub(crate) fn new(cluster: &Cluster) -> Backfilling {
        Backfilling { cluster: cluster.clone(), is_done: AtomicBool::new(false) }
    }
}

impl Job for Backfilling {
    type Key = ();
    const NAME: &'static str = "invoice_backfill";
    const INTERVAL: Duration = Duration::from_secs(2);
    const RETRY: Duration = Duration::from_secs(2);
    const RETRY_MAX: Duration = Duration::from_secs(300);

    fn keys(&self) -> Vec<()> {
        let view = self.cluster.view();
        if legacy::predates_books(&view) || self.is_done.load(Ordering::Relaxed) {
            return Vec::new();
        }
        let is_done = !view.config().invoices.values().any(|invoice| invoice.awaits_backfill());
        self.is_done.store(is_done, Ordering::Relaxed);
        if is_done { Vec::new() } else { vec![()] }
    }

    /// A failed invoice does not hold up the others.
    async fn run(&self, (): &(), _: u32) -> Result<(), RemoteError> {
        let mut result = Ok(());
        for tenant in waiting_tenants(&self.cluster) {
            if !self.cluster.is_leader() {
                break;
            }
            result = result.and(backfill_tenant(&self.cluster, tenant).await);
        }
        result
    }

    fn log_failure(&self, (): &(), failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(why = failure.error, "cannot store the files of an older invoice; will retry");
        }
    }
}

fn waiting_tenants(cluster: &Cluster) -> BTreeSet<TenantId> {
    let view = cluster.view();
    view.config().invoices.values().filter(|one| one.awaits_backfill()).map(|one| one.tenant).collect()
}

async fn backfill_tenant(cluster: &Cluster, tenant: TenantId) -> Result<(), RemoteError> {
    let invoices: Vec<Invoice> = cluster.view().invoices_of(tenant).cloned().collect();
    let (mut rates, mut waiting, mut result) = (BTreeMap::new(), Vec::new(), Ok(()));
    for invoice in invoices {
        if !invoice.awaits_backfill() {
            rates.insert(invoice.number, rate_of(&invoice.taxes));
            continue;
        }
        match read_document(cluster, &invoice).await {
            Ok(document) => {
                rates.insert(invoice.number.clone(), rate_of(&document.tax_sums()));
                waiting.push((invoice, document));
            }
            Err(why) => result = Err(format!("invoice {}: {why}", invoice.number).into()),
        }
    }
    if waiting.is_empty() {
        return result;
    }
    let (archive, view) = (cluster.archive(), cluster.view());
    let faults = spawn_blocking(move || faults_of(&view, &archive, tenant, &rates)).await??;
    for batch in waiting.chunks(BATCH) {
        store_batch(cluster, batch.to_vec(), &faults).await?;
        let has_calls = !cluster.view().calls.active().is_empty();
        if has_calls {
            tokio::time::sleep(BATCH_PACE).await;
        }
    }
    result
}

fn rate_of(taxes: &[TaxSum]) -> Money {
    taxes.iter().map(|one| one.percent).sum()
}

async fn read_document(cluster: &Cluster, invoice: &Invoice) -> Result<StoredDocument, RemoteError> {
    let bytes = cluster.file(invoice.document).await.map_err(|error| error.to_string())?;
    let bytes = bytes.ok_or("its document is not on any reachable node")?;
    StoredDocument::from_bytes(&bytes).ok_or_else(|| "its document is unreadable".into())
}

async fn store_batch(
    cluster: &Cluster,
    batch: Vec<(Invoice, StoredDocument)>,
    faults: &BTreeMap<String, String>,
) -> Result<(), RemoteError> {
    let view = cluster.view();
    let render = move || -> Option<Vec<Backfill>> {
        batch.iter().map(|(invoice, document)| Backfill::of(&view, invoice, document)).collect()
    };
    let rendered = spawn_blocking(render).await?.ok_or("cannot render the PDF")?;
    let mut all = Vec::new();
    for Backfill { facts, pdf, ubl } in rendered {
        let (pdf, ubl) = (store_if_some(cluster, pdf).await?, store_if_some(cluster, ubl).await?);
        let fault = faults.get(&facts.invoice).cloned().unwrap_or_default();
        all.push(InvoiceBackfill { pdf, ubl, fault, ..facts });
    }
    crate::commit(cluster, Command::from(Action::BackfillInvoices(all))).await
}
