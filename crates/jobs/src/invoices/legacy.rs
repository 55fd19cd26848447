//! Issues the unrounded invoices of state machine versions before 3.

use tandem_billing::invoice::{Charges, Document};
use tandem_cluster::Cluster;
use tandem_integrations::RemoteError;
use tandem_state::{Command, TenantId};
use tokio::task::spawn_blocking;

use super::store_if_some;

pub(super) async fn issue_unrounded(cluster: &Cluster, tenants: Vec<TenantId>) -> Result<(), RemoteError> {
    let mut result = Ok(());
    for tenant in tenants {
        result = result.and(issue_one(cluster, tenant).await);
    }
    result
}

/// Issues an invoice that every node understands during an upgrade.
async fn issue_one(cluster: &Cluster, tenant: TenantId) -> Result<(), RemoteError> {
    let (archive, view) = (cluster.archive(), cluster.view());
    let Some(month) = view.billing.oldest_closed_month(&view.common, tenant) else { return Ok(()) };
    let until = month.until;
    let read = move || {
        let charges = Charges::read(&view, &archive, tenant, &month)?;
        Ok::<_, String>((Document::of(&view, tenant, &month, &charges), charges.cost()))
    };
    let (document, usage) = spawn_blocking(read).await??;
    let document = store_if_some(cluster, document.map(|document| document.to_bytes())).await?;
    crate::commit(cluster, Command::Invoice { tenant, until, document, usage }).await
}
