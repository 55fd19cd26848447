//! Issues the invoice of each closed month. The state machine refuses a second invoice for the same month.
//!
//! Months are invoiced in batches, one batch at a time, so a run of any size takes one thread.

mod totals;

use std::time::Duration;

use tandem_billing::invoice::{CallTotals, Closing, Document, Printer, due_months};
use tandem_cluster::Cluster;
use tandem_state::billing::{InvoiceFiles, MonthBill};
use tandem_state::commerce::Action;
use tandem_state::{ClosedMonth, ClusterTime, Command, FileHash, State, TenantId};
use tokio::time::Instant;

use crate::runner::{Failure, Job};

/// The months in one command. Calls wait while it is applied.
const BATCH: usize = 4;
/// The least time for a batch while calls are up, which leaves the disks and cores to them: 10,000 months take 4 minutes.
const BATCH_PACE: Duration = Duration::from_millis(96);
/// The state machine version that has rounded invoices.
const ROUNDING_VERSION: u16 = 3;

pub(crate) struct Invoicing(pub(crate) Cluster);

impl Job for Invoicing {
    type Key = ();
    const NAME: &'static str = "invoices";
    const INTERVAL: Duration = Duration::from_secs(2);

    fn keys(&self) -> Vec<()> {
        due_months(&self.0.view()).take(1).map(drop).collect()
    }

    /// A failed month does not hold up the others. The next round retries it, as it does a batch whose first invoice
    /// number a credit note has taken.
    async fn run(&self, (): &(), _: u32) -> Result<(), String> {
        let due: Vec<Month> =
            due_months(&self.0.view()).map(|(tenant, month)| (tenant, month.clone())).collect();
        let (mut result, mut next_batch) = (Ok(()), Instant::now());
        for batch in due.chunks(BATCH) {
            if !self.0.view().calls.active().is_empty() {
                tokio::time::sleep_until(next_batch).await;
            }
            next_batch = Instant::now() + BATCH_PACE;
            result = result.and(invoice_batch(&self.0, batch.to_vec()).await);
            if !self.0.is_leader() {
                break;
            }
        }
        result
    }

    fn log_failure(&self, (): &(), failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(why = failure.error, "cannot issue an invoice; will retry");
        }
    }
}

type Month = (TenantId, ClosedMonth);
type SummedMonth = (TenantId, ClosedMonth, CallTotals);

/// A month whose files are not stored yet.
struct Draft {
    bill: MonthBill,
    invoice: Option<DraftInvoice>,
}

struct DraftInvoice {
    number: String,
    document: Vec<u8>,
    pdf: Vec<u8>,
    due: ClusterTime,
}

async fn invoice_batch(cluster: &Cluster, batch: Vec<Month>) -> Result<(), String> {
    let (archive, view) = (cluster.archive(), cluster.view());
    let sum = move |(tenant, month): Month| match totals::read(&archive, &view, tenant, &month) {
        Ok(totals) => Ok((tenant, month, totals)),
        Err(error) => Err(format!("tenant {tenant}: {error}")),
    };
    let sums: Vec<Result<SummedMonth, String>> =
        blocking(move || batch.into_iter().map(sum).collect()).await?;
    let unread = sums.iter().find_map(|sum| sum.as_ref().err().cloned());
    let months: Vec<SummedMonth> = sums.into_iter().flatten().collect();
    if cluster.view().apply_version < ROUNDING_VERSION {
        for month in &months {
            issue_unrounded(cluster, month).await?;
        }
    } else if !months.is_empty() {
        issue(cluster, months).await?;
    }
    unread.map_or(Ok(()), Err)
}

async fn issue(cluster: &Cluster, months: Vec<SummedMonth>) -> Result<(), String> {
    let view = cluster.view();
    let drafts = blocking(move || draft(&view, &months)).await?.ok_or("cannot render the PDF")?;
    let mut bills = Vec::new();
    for draft in drafts {
        bills.push(store_draft(cluster, draft).await?);
    }
    crate::commit(cluster, Command::from(Action::BillMonths(bills))).await
}

/// Numbers and renders the invoices. Returns `None` only if the font or PDF library fails.
fn draft(view: &State, months: &[SummedMonth]) -> Option<Vec<Draft>> {
    let (mut printer, mut drafts, mut numbered) = (Printer::load()?, Vec::new(), 0);
    for (tenant, month, totals) in months {
        let Closing { bill, invoice } = Closing::of(view, *tenant, month, totals);
        let Some((statement, due)) = invoice else {
            drafts.push(Draft { bill, invoice: None });
            continue;
        };
        let number = view.next_invoice_number(numbered);
        numbered += 1;
        let printed = printer.print(&statement, Some(&number), statement.logo(view, *tenant))?;
        if !printed.is_faithful {
            tracing::warn!(%tenant, number, "an invoice has text or a logo that cannot be printed; change it");
        }
        let invoice = DraftInvoice { number, document: statement.to_bytes(), pdf: printed.pdf, due };
        drafts.push(Draft { bill, invoice: Some(invoice) });
    }
    Some(drafts)
}

async fn store_draft(cluster: &Cluster, Draft { bill, invoice }: Draft) -> Result<MonthBill, String> {
    let Some(DraftInvoice { number, document, pdf, due }) = invoice else { return Ok(bill) };
    let (document, pdf) = (store(cluster, document).await?, store(cluster, pdf).await?);
    Ok(MonthBill { files: Some(InvoiceFiles { number, document, pdf, due }), ..bill })
}

/// Issues an invoice that every node understands during an upgrade.
async fn issue_unrounded(cluster: &Cluster, (tenant, month, totals): &SummedMonth) -> Result<(), String> {
    let document = Document::of(&cluster.view(), *tenant, month, totals);
    let document = match document {
        Some(document) => Some(store(cluster, document.to_bytes()).await?),
        None => None,
    };
    let command = Command::Invoice { tenant: *tenant, until: month.until, document, usage: totals.cost() };
    crate::commit(cluster, command).await
}

async fn store(cluster: &Cluster, bytes: Vec<u8>) -> Result<FileHash, String> {
    cluster.store_file(bytes).await.map_err(|error| error.to_string())
}

async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, String> {
    tokio::task::spawn_blocking(work).await.map_err(|error| error.to_string())
}
