//! Months that are over get their invoices. The leader writes them; that each is written once is the log's matter.

use std::sync::Arc;
use std::time::Duration;

use tandem_billing::{Calls, Document};
use tandem_cluster::archive::CdrQuery;
use tandem_state::{Command, Month, State, TenantId};

use crate::shared::Shared;

/// Between two looks for months that are over.
const LOOK: Duration = Duration::from_secs(2);
/// CDRs that are read at once.
const PAGE: usize = 1_000;

pub(crate) async fn serve(shared: Arc<Shared>) {
    loop {
        tokio::time::sleep(LOOK).await;
        if !shared.cluster.is_leader() {
            continue;
        }
        let view = shared.cluster.view();
        let closed = view
            .billing
            .accounts
            .iter()
            .filter_map(|(tenant, account)| Some((*tenant, account.closed.first()?)));
        for (tenant, month) in closed.filter(|(tenant, month)| is_whole(&view, *tenant, month)) {
            if let Err(why) = write(&shared, &view, tenant, month).await {
                tracing::warn!(%tenant, why, "an invoice waits");
            }
        }
    }
}

/// A call belongs to the month in which it begins: those that go on are waited for.
fn is_whole(view: &State, tenant: TenantId, month: &Month) -> bool {
    let all = of_books(view, tenant);
    let uses = all.iter().any(|one| view.tenants.usage.get(one).is_some_and(|usage| usage.calls > 0));
    !uses || !view.calls.active.values().any(|call| all.contains(&call.tenant) && call.start < month.until)
}

/// Whose calls a tenant pays: its own, and those of the tenants whom it resells to.
fn of_books(view: &State, tenant: TenantId) -> Vec<TenantId> {
    let name = view.tenant(tenant).map_or("", |config| config.name.as_str());
    std::iter::once(tenant).chain(view.sold_by(name).map(|(id, _)| id)).collect()
}

async fn write(shared: &Arc<Shared>, view: &State, tenant: TenantId, month: &Month) -> Result<(), String> {
    let calls = added_up(shared, tenant, of_books(view, tenant), month).await?;
    let document = Document::of(view, tenant, month, &calls);
    let document = match document {
        Some(document) => {
            Some(shared.cluster.keep_file(document.bytes()).await.map_err(|error| error.to_string())?)
        }
        None => None,
    };
    let invoice = Command::Invoice { tenant, until: month.until, document, usage: calls.cost() };
    match shared.propose(invoice).await {
        Some(Ok(_)) => Ok(()),
        Some(Err(refusal)) => Err(refusal.to_string()),
        None => Err("the log did not answer".to_owned()),
    }
}

async fn added_up(
    shared: &Arc<Shared>,
    payer: TenantId,
    tenants: Vec<TenantId>,
    month: &Month,
) -> Result<Calls, String> {
    let (archive, from, until) = (shared.cluster.archive(), month.from, month.until);
    let add = move || {
        let mut calls = Calls::default();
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
            of_month.for_each(|entry| calls.correct(entry));
            let is_before = page.items.last().is_none_or(|entry| entry.at < from);
            cursor = page.next_cursor.filter(|_| !is_before);
            if cursor.is_none() {
                break;
            }
        }
        Ok(calls)
    };
    let added: Result<Result<Calls, tandem_cluster::archive::ArchiveError>, _> =
        tokio::task::spawn_blocking(add).await;
    added.map_err(|error| error.to_string())?.map_err(|error| error.to_string())
}
