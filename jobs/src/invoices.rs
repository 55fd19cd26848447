//! Issues the invoice of each closed month. The state machine refuses a second invoice for the same month.

use std::time::Duration;

use tandem_billing::invoice::{self, CallTotals, Document};
use tandem_cluster::Cluster;
use tandem_cluster::archive::CdrQuery;
use tandem_state::{ClosedMonth, ClusterTime, Command, State, TenantId};

use crate::runner::{Failure, Job};

/// The page size for reading CDRs and ledger entries.
const PAGE: usize = 1_000;

pub(crate) struct Invoicing(pub(crate) Cluster);

impl Job for Invoicing {
    /// A tenant, and the end of its oldest closed month.
    type Key = (TenantId, ClusterTime);
    const NAME: &'static str = "invoices";
    const INTERVAL: Duration = Duration::from_secs(2);
    /// An invoice reads a month of CDRs from the disk.
    const CONCURRENCY: usize = 1;

    fn keys(&self) -> Vec<Self::Key> {
        let view = self.0.view();
        let closed = view
            .billing
            .accounts
            .iter()
            .filter_map(|(tenant, account)| Some((*tenant, account.closed_months.first()?)));
        let complete = closed.filter(|(tenant, month)| invoice::is_complete(&view, *tenant, month));
        complete.map(|(tenant, month)| (tenant, month.until)).collect()
    }

    async fn run(&self, &(tenant, until): &Self::Key, _: u32) -> Result<(), String> {
        let view = self.0.view();
        let oldest = view.billing.accounts.get(&tenant).and_then(|account| account.closed_months.first());
        let Some(month) = oldest.filter(|month| month.until == until) else { return Ok(()) };
        issue(&self.0, &view, tenant, month).await
    }

    fn log_failure(&self, (tenant, _): &Self::Key, failure: &Failure, _: bool) {
        tracing::warn!(%tenant, why = failure.error, "cannot issue an invoice; will retry");
    }
}

async fn issue(cluster: &Cluster, view: &State, tenant: TenantId, month: &ClosedMonth) -> Result<(), String> {
    let calls = sum_calls(cluster, tenant, invoice::billed_tenants(view, tenant), month).await?;
    let document = Document::of(view, tenant, month, &calls);
    let document = match document {
        Some(document) => {
            Some(cluster.store_file(document.to_bytes()).await.map_err(|error| error.to_string())?)
        }
        None => None,
    };
    crate::commit(cluster, Command::Invoice { tenant, until: month.until, document, usage: calls.cost() })
        .await
}

async fn sum_calls(
    cluster: &Cluster,
    payer: TenantId,
    tenants: Vec<TenantId>,
    month: &ClosedMonth,
) -> Result<CallTotals, String> {
    let (archive, from, until) = (cluster.archive(), month.from, month.until);
    let add = move || {
        let mut calls = CallTotals::default();
        for tenant in tenants {
            let mut cursor = None;
            loop {
                let (tenant, since, until) = (Some(tenant), Some(from), Some(until));
                let page = archive.cdrs(&CdrQuery { tenant, since, until, cursor, limit: PAGE })?;
                page.items.iter().for_each(|cdr| calls.add(cdr, payer));
                cursor = page.next_cursor;
                if cursor.is_none() {
                    break;
                }
            }
        }
        let mut cursor = None;
        loop {
            let page = archive.ledger(payer, cursor.as_deref(), PAGE)?;
            let of_month = page.items.iter().filter(|entry| entry.at >= from && entry.at < until);
            of_month.for_each(|entry| calls.add_correction(entry));
            let is_before = page.items.last().is_none_or(|entry| entry.at < from);
            cursor = page.next_cursor.filter(|_| !is_before);
            if cursor.is_none() {
                break;
            }
        }
        Ok(calls)
    };
    let added: Result<Result<CallTotals, tandem_cluster::archive::ArchiveError>, _> =
        tokio::task::spawn_blocking(add).await;
    added.map_err(|error| error.to_string())?.map_err(|error| error.to_string())
}
