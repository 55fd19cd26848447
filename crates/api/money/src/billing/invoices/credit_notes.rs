//! Credit notes, which correct issued invoices.

use std::sync::Arc;

use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, is_repeated};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::{CreditNoteBody, CreditNotePreviewView, CreditedLineBody, InvoiceView};
use tandem_api_core::workers::blocking;
use tandem_billing::invoice::{CreditNote, NamedLine, StoredDocument};
use tandem_cluster::FoundInvoice;
use tandem_state::billing::money::Money;
use tandem_state::billing::{InvoiceFiles, legacy};
use tandem_state::commerce::TenantAction;
use tandem_state::config::Invoice;
use tandem_state::{State, message};

use super::documents::{check_reason, commit, issued, store};
use super::find;
use crate::billing::rerate::await_ledger;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(issue_credit_note), Access::RESELLER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(preview_credit_note), Access::RESELLER, BodyLimit::JSON, ListKind::No);
}

/// Issue a credit note
///
/// Credits some lines, an amount or all of an invoice to the tenant's account, and mails the credit note. Only
/// operators and the tenant's reseller may do this. Send an `Idempotency-Key` header, so that a repeated request is
/// credited only once.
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
    check(&session.view, &invoice, &config.currency, &body)?;
    check_reason(&body.reason)?;
    // A repeated request gets its first outcome, although its lines are credited by now.
    let body =
        if is_repeated(&session, key.as_ref()) { CreditNoteBody { lines: Vec::new(), ..body } } else { body };
    let prepare = |session: Session| prepare(&api, session, (&invoice, &document), &body);
    let (position, reply) = commit(&api, (&mut session, key), &invoice, prepare).await?;
    let note = issued(&session.view, id, &reply, |one| one.corrects == invoice.number)?;
    Ok(JsonResponse::created(position, note))
}

/// Preview a credit note
///
/// Returns what a credit note with this request would credit, and what is left of each line. It issues nothing, and
/// the reason can be empty.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/invoices/{number}/credit-note-preview", tag = "money",
    params(("tenant" = String, Path), ("number" = String, Path)), request_body = CreditNoteBody,
    responses((status = 200, body = CreditNotePreviewView)))]
pub(crate) async fn preview_credit_note(
    api: Shared,
    Path((tenant, number)): Path<(String, String)>,
    JsonRequest { mut session, body, .. }: JsonRequest<CreditNoteBody>,
) -> Result<JsonResponse<CreditNotePreviewView>, Problem> {
    session.view = api.consistent_view().await?;
    let (id, config) = session.tenant(&tenant)?;
    session.require_reseller(id)?;
    let (FoundInvoice { invoice, .. }, document) = find(&api, &session, &tenant, &number).await?;
    check(&session.view, &invoice, &config.currency, &body)?;
    let (CreditNote { statement, .. }, left) = draft(&api, &session, (&invoice, &document), &body).await?;
    let in_currency = |amount: Money| amount.in_currency(&invoice.currency);
    let creditable = session.view.billing.creditable(&session.view, &invoice);
    if body.amount.is_some_and(|amount| amount > creditable) {
        return Err(Problem::invalid("amount", format!("only {creditable} is left of the invoice")));
    }
    Ok(session.respond(CreditNotePreviewView {
        total: in_currency(statement.total.value().negated()),
        creditable: in_currency(creditable),
        taxes: statement.taxes,
        currency: statement.currency,
        left,
    }))
}

/// The state machine checks the amount, because the answer depends on earlier credit notes.
fn check(view: &State, invoice: &Invoice, currency: &str, body: &CreditNoteBody) -> Result<(), Problem> {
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
    match (body.lines.is_empty(), body.amount) {
        (false, Some(_)) => Err(Problem::invalid("amount", "give either amount or lines")),
        (false, None) if legacy::predates_dates(view) => Err(Problem::conflict(message!(
            ask_provider,
            "a credit note can name lines once all nodes are upgraded"
        ))),
        _ => Ok(()),
    }
}

/// The credit note, and what is left of each line before it.
async fn draft(
    api: &Api,
    session: &Session,
    (invoice, document): (&Invoice, &StoredDocument),
    body: &CreditNoteBody,
) -> Result<(CreditNote, Vec<String>), Problem> {
    if session.view.billing.refunded(invoice) > Money(0) {
        await_ledger(api, &session.view, invoice.tenant).await?;
    }
    let (view, archive) = (Arc::clone(&session.view), api.cluster.archive());
    let (invoice, document, body) = (invoice.clone(), document.clone(), body.clone());
    let work = move || {
        let rest = document.remainder(&view, &archive, &invoice).map_err(Problem::unavailable)?;
        let (most, left) =
            (view.billing.creditable(&view, &invoice), rest.lines().map(|one| one.to_string()).collect());
        if body.lines.is_empty() {
            return Ok((
                rest.credit(body.amount.unwrap_or(most).min(most).max(Money(0)), &body.reason),
                left,
            ));
        }
        let named = Vec::from_iter(
            body.lines.iter().map(|&CreditedLineBody { line, amount }| NamedLine { line, amount }),
        );
        let note = rest.credit_lines(&named, &body.reason).map_err(|why| Problem::invalid("lines", why))?;
        let total = note.statement.total.value().negated();
        if total > view.billing.creditable_for(&view, &invoice, &note.facts.reversed) {
            let why = format!("the lines come to {total} with tax, but only {most} is left of the invoice");
            return Err(Problem::invalid("lines", why));
        }
        Ok((note, left))
    };
    blocking(work).await?
}

/// Renders and stores the credit note under the next number.
async fn prepare(
    api: &Api,
    session: Session,
    (invoice, document): (&Invoice, &StoredDocument),
    body: &CreditNoteBody,
) -> Result<TenantAction, Problem> {
    let (view, (CreditNote { statement, facts }, _)) =
        (&session.view, draft(api, &session, (invoice, document), body).await?);
    let amount = body.amount.unwrap_or(statement.total.value().negated());
    let mut files =
        Box::new(InvoiceFiles { number: view.next_number_of(&invoice.issuer, 0), due: view.time, ..facts });
    store(api, (view, invoice.tenant), statement, &mut files).await?;
    Ok(TenantAction::IssueCreditNote {
        invoice: invoice.number.clone(),
        amount,
        reason: body.reason.clone(),
        files,
    })
}
