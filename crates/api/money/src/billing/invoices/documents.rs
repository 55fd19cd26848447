//! Prints, stores and commits the documents that correct an invoice.

use std::sync::Arc;

use tandem_api_core::api::Api;
use tandem_api_core::problem::Problem;
use tandem_api_core::session::Session;
use tandem_api_core::views::InvoiceView;
use tandem_billing::invoice::{Statement, check_printable};
use tandem_cluster::FoundInvoice;
use tandem_state::billing::{InvoiceFiles, legacy};
use tandem_state::bounds::ACTION_MAX;
use tandem_state::command::IdempotencyKey;
use tandem_state::commerce::{Action, TenantAction};
use tandem_state::config::Invoice;
use tandem_state::{Command, Refusal, Reply, State, TenantId};

use super::{find_summary, print};

/// The number is printed before it is committed, so another document can take it first.
const ATTEMPTS: u32 = 5;

pub(super) fn check_reason(reason: &str) -> Result<(), Problem> {
    if reason.trim().is_empty() || reason.len() > ACTION_MAX {
        return Err(Problem::invalid("reason", format!("the reason must have 1 to {ACTION_MAX} bytes")));
    }
    Ok(check_printable("reason", reason)?)
}

/// Renders a document under the number in `files`, stores its forms, and notes them there.
pub(super) async fn store(
    api: &Api,
    (view, tenant): (&Arc<State>, TenantId),
    statement: Statement,
    files: &mut InvoiceFiles,
) -> Result<(), Problem> {
    if let Some(xml) = statement.ubl(&files.number).ok().filter(|_| !legacy::predates_books(view)) {
        files.ubl = Some(api.cluster.store_file(xml.into_bytes()).await?);
    }
    let json = statement.to_bytes();
    let pdf = print(Arc::clone(view), tenant, statement, Some(files.number.clone())).await?;
    (files.document, files.pdf) = (api.cluster.store_file(json).await?, api.cluster.store_file(pdf).await?);
    Ok(())
}

/// Commits the correction of an invoice, and prepares it again if another change overtakes it. Returns its position and
/// its reply.
pub(super) async fn commit<F: Future<Output = Result<TenantAction, Problem>>>(
    api: &Api,
    (session, key): (&mut Session, Option<IdempotencyKey>),
    invoice: &Invoice,
    prepare: impl Fn(Session) -> F,
) -> Result<(u64, Reply), Problem> {
    for attempt in 0..ATTEMPTS {
        unseal(api, session, invoice).await?;
        let command = Command::from(Action::Tenant(invoice.tenant, prepare(session.clone()).await?));
        let committed =
            api.cluster.propose(session.principal(), key_of(key.as_ref(), attempt), command).await?;
        session.view = api.consistent_view().await?;
        let is_sealed = session.view.billing.owner_of_sealed(&invoice.number).is_some();
        if !committed.outcome.as_ref().is_err_and(|why| is_sealed || matches!(why, Refusal::Conflict(_))) {
            return Ok((committed.position, committed.outcome?));
        }
    }
    Err(Problem::conflict(
        "other invoices are being issued; try again in a minute, with a new Idempotency-Key",
    ))
}

/// Returns a sealed invoice to the state. If another change overtakes that, the next attempt repeats it.
async fn unseal(api: &Api, session: &mut Session, invoice: &Invoice) -> Result<(), Problem> {
    let tenant = session.view.tenant_name(invoice.tenant);
    let FoundInvoice { invoice, bundle } = find_summary(api, session, &tenant, &invoice.number).await?;
    if let Some(bundle) = bundle {
        let command = api.cluster.unsealing(&session.view, bundle, &invoice.number).await?;
        api.cluster.propose(session.principal(), None, command).await?;
        session.view = api.consistent_view().await?;
    }
    Ok(())
}

/// A key stores a refusal too, so each attempt needs its own. No client can send a key with this first character.
fn key_of(key: Option<&IdempotencyKey>, attempt: u32) -> Option<IdempotencyKey> {
    let key = key?.clone();
    if attempt == 0 {
        return Some(key);
    }
    let shortened: String = key.key.chars().take(250).collect();
    Some(IdempotencyKey { key: format!("\u{1}{attempt} {shortened}"), ..key })
}

/// The new document. The reply has the digits of its number.
pub(super) fn issued(
    view: &State,
    tenant: TenantId,
    reply: &Reply,
    is_meant: impl Fn(&Invoice) -> bool,
) -> Result<InvoiceView, Problem> {
    let Reply::Placed(nth) = reply else { return Err(Problem::internal()) };
    let digits = format!("{nth:08}");
    let found = view.invoices_of(tenant).rfind(|one| is_meant(one) && one.number.ends_with(&digits));
    found.map(|one| InvoiceView::of(view, one)).ok_or_else(Problem::internal)
}
