//! Credit notes, which correct issued invoices.

use std::sync::Arc;

use tandem_billing::invoice::{StoredDocument, check_printable};
use tandem_cluster::FoundInvoice;
use tandem_state::billing::money::Money;
use tandem_state::billing::{InvoiceFiles, legacy};
use tandem_state::bounds::ACTION_MAX;
use tandem_state::command::IdempotencyKey;
use tandem_state::commerce::{Action, TenantAction};
use tandem_state::config::Invoice;
use tandem_state::{Command, Refusal, Reply, State};

use super::{find, find_summary, print};
use crate::api::Api;
use crate::change::JsonRequest;
use crate::problem::Problem;
use crate::query::Path;
use crate::response::JsonResponse;
use crate::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use crate::routes::Shared;
use crate::session::Session;
use crate::views::{CreditNoteBody, InvoiceView};

/// The number is printed before it is committed, so another document can take it first.
const ATTEMPTS: u32 = 5;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(issue_credit_note), Access::RESELLER, BodyLimit::JSON, ListKind::No);
}

/// Issue a credit note
///
/// Credits a part or all of an invoice to the tenant's account, and mails the credit note. Only operators and the
/// tenant's reseller may do this. Send an `Idempotency-Key` header, so that a repeated request is credited only once.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/invoices/{number}/credit-notes", tag = "money",
    params(("tenant" = String, Path), ("number" = String, Path)), request_body = CreditNoteBody,
    responses((status = 201, body = InvoiceView)))]
pub(crate) async fn issue_credit_note(
    api: Shared,
    Path((tenant, number)): Path<(String, String)>,
    JsonRequest { mut session, key, body }: JsonRequest<CreditNoteBody>,
) -> Result<JsonResponse<InvoiceView>, Problem> {
    session.view = api.consistent_view().await?;
    let (id, config) = session.tenant(&tenant)?;
    session.require_reseller(id)?;
    let (FoundInvoice { invoice, .. }, document) = find(&api, &session, &tenant, &number).await?;
    check(&invoice, &config.currency, &body)?;
    for attempt in 0..ATTEMPTS {
        unseal(&api, &mut session, &tenant, &number).await?;
        let command = prepare(&api, &session, (&invoice, &document), &body).await?;
        let committed =
            api.cluster.propose(session.principal(), key_of(key.as_ref(), attempt), command).await?;
        session.view = api.consistent_view().await?;
        let is_sealed = session.view.billing.owner_of_sealed(&invoice.number).is_some();
        let is_overtaken =
            committed.outcome.as_ref().is_err_and(|why| is_sealed || matches!(why, Refusal::Conflict(_)));
        if !is_overtaken {
            let view = issued(&session.view, &invoice, &committed.outcome?).ok_or_else(Problem::internal)?;
            return Ok(JsonResponse::created(committed.position, view));
        }
    }
    Err(Problem::conflict(
        "other invoices are being issued; try again in a minute, with a new Idempotency-Key",
    ))
}

/// Returns a sealed invoice to the state. If another change overtakes that, the next attempt repeats it.
async fn unseal(api: &Api, session: &mut Session, tenant: &str, number: &str) -> Result<(), Problem> {
    let FoundInvoice { invoice, bundle } = find_summary(api, session, tenant, number).await?;
    if let Some(bundle) = bundle {
        let command = api.cluster.unsealing(&session.view, bundle, &invoice.number).await?;
        api.cluster.propose(session.principal(), None, command).await?;
        session.view = api.consistent_view().await?;
    }
    Ok(())
}

/// The state machine checks the amount, because the answer depends on earlier credit notes.
fn check(invoice: &Invoice, currency: &str, body: &CreditNoteBody) -> Result<(), Problem> {
    if !invoice.corrects.is_empty() {
        return Err(Problem::conflict(format!(
            "{} is a credit note, which cannot be credited",
            invoice.number
        )));
    }
    if invoice.currency != currency {
        let detail = format!("the invoice is in {}, but the account is now in {currency}", invoice.currency);
        return Err(Problem::conflict(detail));
    }
    if body.reason.trim().is_empty() || body.reason.len() > ACTION_MAX {
        return Err(Problem::invalid("reason", format!("the reason must have 1 to {ACTION_MAX} bytes")));
    }
    Ok(check_printable("reason", &body.reason)?)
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

/// Renders and stores the credit note under the next number.
async fn prepare(
    api: &Api,
    session: &Session,
    (invoice, document): (&Invoice, &StoredDocument),
    body: &CreditNoteBody,
) -> Result<Command, Problem> {
    let view = &session.view;
    let left = view.billing.creditable(&view.common, invoice);
    let amount = body.amount.unwrap_or(left);
    let note = document.credit_note(view, invoice, amount.min(left).max(Money(0)), &body.reason);
    let (number, json) = (view.next_number_of(&invoice.issuer, 0), note.to_bytes());
    let (mut ubl, mut taxes, mut buyer) = (None, Vec::new(), None);
    if !legacy::predates_books(view) {
        (taxes, buyer) = (note.tax_sums(), Some(note.buyer.summary()));
        if let Ok(xml) = note.ubl(&number) {
            ubl = Some(api.cluster.store_file(xml.into_bytes()).await?);
        }
    }
    let issuer_tax = note.issuer_tax().filter(|_| !legacy::predates_books(view));
    let pdf = print(Arc::clone(view), invoice.tenant, note, Some(number.clone())).await?;
    let (document, pdf) = (api.cluster.store_file(json).await?, api.cluster.store_file(pdf).await?);
    let (files, reason) = (
        InvoiceFiles { number, document, pdf, due: view.time, ubl, taxes, issuer_tax, buyer },
        body.reason.clone(),
    );
    let action = TenantAction::IssueCreditNote {
        invoice: invoice.number.clone(),
        amount,
        reason,
        files: Box::new(files),
    };
    Ok(Command::from(Action::Tenant(invoice.tenant, action)))
}

/// The reply has the digits of the note's number.
fn issued(view: &State, invoice: &Invoice, reply: &Reply) -> Option<InvoiceView> {
    let Reply::Placed(nth) = reply else { return None };
    let digits = format!("{nth:08}");
    let mut notes = view.invoices_of(invoice.tenant).rev().filter(|one| one.corrects == invoice.number);
    Some(InvoiceView::of(view, notes.find(|one| one.number.ends_with(&digits))?))
}
