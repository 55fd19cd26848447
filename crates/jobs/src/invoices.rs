//! Issues the invoice of each closed month. The state machine refuses a second invoice for the same month.
//!
//! Months are invoiced in batches, one batch at a time, so a run of any size takes one thread.

mod legacy;

use std::time::Duration;

use futures_util::future::{OptionFuture, try_join_all};
use tandem_billing::invoice::{Closing, Draft, Numbering, Printer, due_months};
use tandem_cluster::archive::Archive;
use tandem_cluster::{Cluster, StoreFileError};
use tandem_integrations::RemoteError;
use tandem_state::billing::MonthBill;
use tandem_state::billing::legacy::{predates_books, predates_rounding};
use tandem_state::commerce::Action;
use tandem_state::{Command, FileHash, State, TenantId};
use tokio::task::spawn_blocking;
use tokio::time::Instant;

use crate::runner::{Failure, Job};

/// The months in one command. Calls wait while it is applied.
pub(crate) const BATCH: usize = 4;
/// The least time for a batch while calls are up, which leaves the disks and cores to them: 10,000 months take 4 minutes.
pub(crate) const BATCH_PACE: Duration = Duration::from_millis(96);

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
    async fn run(&self, (): &(), _: u32) -> Result<(), RemoteError> {
        let due: Vec<TenantId> = due_months(&self.0.view()).map(|(tenant, _)| tenant).collect();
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

/// The files of an invoice, before they are stored.
struct Rendered {
    document: Vec<u8>,
    pdf: Vec<u8>,
    ubl: Option<Vec<u8>>,
}

type Closed = (Closing, Option<Rendered>);

async fn invoice_batch(cluster: &Cluster, tenants: Vec<TenantId>) -> Result<(), RemoteError> {
    if predates_rounding(&cluster.view()) {
        return legacy::issue_unrounded(cluster, tenants).await;
    }
    let (archive, view) = (cluster.archive(), cluster.view());
    let (closed, waiting) =
        spawn_blocking(move || close(&view, &archive, &tenants)).await?.ok_or("cannot render the PDF")?;
    if !closed.is_empty() {
        let bills = try_join_all(closed.into_iter().map(|one| store_files(cluster, one))).await?;
        crate::commit(cluster, Command::from(Action::BillMonths(bills))).await?;
    }
    waiting.map_or(Ok(()), |why| Err(why.into()))
}

/// Closes each tenant's oldest period, and says why one has to wait. `None` only if the font or PDF library fails.
fn close(view: &State, archive: &Archive, tenants: &[TenantId]) -> Option<(Vec<Closed>, Option<String>)> {
    let (mut printer, mut numbering) = (Printer::load()?, Numbering::default());
    let (mut closed, mut waiting) = (Vec::new(), None);
    for &tenant in tenants {
        match Closing::of(view, archive, tenant, &mut numbering) {
            Ok(closing) => {
                let files = match &closing.invoice {
                    Some(draft) => Some(render(&mut printer, view, tenant, draft)?),
                    None => None,
                };
                closed.push((closing, files));
            }
            Err(why) => waiting = Some(format!("tenant {}: {why}", view.tenant_name(tenant))),
        }
    }
    Some((closed, waiting))
}

fn render(printer: &mut Printer, view: &State, tenant: TenantId, draft: &Draft) -> Option<Rendered> {
    let (number, statement) = (draft.number.as_str(), &draft.statement);
    let printed = printer.print(statement, Some(number), statement.logo(view, tenant))?;
    if !printed.is_faithful {
        tracing::warn!(%tenant, number, "an invoice has text or a logo that cannot be printed; change it");
    }
    let ubl = (!predates_books(view)).then(|| statement.ubl(number).ok()).flatten();
    Some(Rendered { document: statement.to_bytes(), pdf: printed.pdf, ubl: ubl.map(String::into_bytes) })
}

async fn store_files(cluster: &Cluster, (closing, files): Closed) -> Result<MonthBill, StoreFileError> {
    let Some(Rendered { document, pdf, ubl }) = files else { return Ok(closing.bill) };
    let (document, pdf) = (cluster.store_file(document).await?, cluster.store_file(pdf).await?);
    Ok(closing.into_bill(document, pdf, store_if_some(cluster, ubl).await?))
}

pub(crate) async fn store_if_some(
    cluster: &Cluster,
    bytes: Option<Vec<u8>>,
) -> Result<Option<FileHash>, StoreFileError> {
    OptionFuture::from(bytes.map(|bytes| cluster.store_file(bytes))).await.transpose()
}
