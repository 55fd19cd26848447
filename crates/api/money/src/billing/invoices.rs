//! Monthly invoices and credit notes, as JSON, PDF and UBL.

mod account_statement;
mod calls;
mod credit_notes;
mod details;
mod documents;
mod issue;
mod pages;
mod preview;
mod reissue;

use std::sync::Arc;

use axum::body::Body;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::stored_audio::unreadable;
use tandem_api_core::views::{InvoiceDocumentView, InvoiceView};
use tandem_api_core::workers::blocking;
use tandem_billing::invoice::{Printer, Statement, StoredDocument};
use tandem_cluster::FoundInvoice;
use tandem_state::billing::NumberSeries;
use tandem_state::bundles::FileRef;
use tandem_state::commerce::Action;
use tandem_state::config::Invoice;
use tandem_state::{Command, State, TenantId};

use self::pages::Pages;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list_all), Access::RESELLER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(list), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Paged);
    table.route(handler!(show_summary), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(show), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(pdf), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(ubl), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(acknowledge_fault), Access::OPERATOR, BodyLimit::None, ListKind::No);
    account_statement::add_to(table);
    calls::add_to(table);
    credit_notes::add_to(table);
    details::add_to(table);
    issue::add_to(table);
    preview::add_to(table);
    reissue::add_to(table);
}

/// List all invoices
///
/// Returns the invoices and credit notes of all tenants, ordered by number. A reseller gets those of its customers.
/// As dates, `since` and `until` select by the `date` that a document bears, and as times by its time of issue.
#[utoipa::path(get, path = "/v1/invoices", tag = "money", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<InvoiceView>)))]
pub(crate) async fn list_all(api: Shared, list: Listing) -> Listed {
    let pages = Pages::of(&api, &list);
    list.read(move |session, page| pages.read(session, None, page)).await
}

/// List a tenant's invoices
#[utoipa::path(get, path = "/v1/tenants/{tenant}/invoices", tag = "money",
    params(("tenant" = String, Path), PageQuery, ReadConsistency), responses((status = 200, body = List<InvoiceView>)))]
pub(crate) async fn list(api: Shared, list: Listing, Path(tenant): Path<String>) -> Listed {
    let pages = Pages::of(&api, &list);
    list.read(move |session, page| pages.read(session, Some(session.account(&tenant)?), page)).await
}

/// Find an invoice by its number
///
/// Returns the invoice or credit note as the lists have it, with its tenant.
#[utoipa::path(get, path = "/v1/invoices/{number}", tag = "money",
    params(("number" = String, Path, description = "The invoice number."), ReadConsistency),
    responses((status = 200, body = InvoiceView)))]
pub(crate) async fn show_summary(
    api: Shared,
    session: Session,
    Path(number): Path<String>,
) -> Result<JsonResponse<InvoiceView>, Problem> {
    let (view, billing) = (&session.view, &session.view.billing);
    let owner = billing.owner_of_invoice(view, &NumberSeries::padded(&number));
    let tenant =
        owner.map(|owner| billing.account_name(view, owner)).filter(|name| session.account(name).is_ok());
    let tenant = tenant.ok_or_else(|| Problem::not_found(format!("no invoice {number}")))?;
    Ok(session.respond(summary(&session, &find_summary(&api, &session, &tenant, &number).await?.invoice)))
}

/// Only the seller sees a fault, and decides what to tell its customer.
fn summary(session: &Session, invoice: &Invoice) -> InvoiceView {
    let is_shown = invoice.has_open_fault() && session.sees_account(invoice.tenant);
    InvoiceView { fault: is_shown.then(|| invoice.fault.clone()), ..InvoiceView::of(&session.view, invoice) }
}

/// Acknowledge an invoice's fault
///
/// Ends `doctor`'s warning about an invoice that an earlier release got wrong, or corrected twice. The invoice and the
/// account stay as they are. For an invoice without a fault, this does nothing.
#[utoipa::path(post, path = "/v1/invoices/{number}/acknowledge-fault", tag = "money",
    params(("number" = String, Path, description = "The invoice number.")),
    responses((status = 204, description = "The invoice has no open fault")))]
pub(crate) async fn acknowledge_fault(
    api: Shared,
    Path(number): Path<String>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    let command = Command::from(Action::AcknowledgeInvoiceFault(NumberSeries::padded(&number)));
    Ok(NoContent { position: execute(&api, &session, key, command).await?.position })
}

/// Get an invoice
///
/// Returns the invoice with its full content: issuer, address, usage, plans, total and tax.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/invoices/{number}", tag = "money",
    params(("tenant" = String, Path), ("number" = String, Path), ReadConsistency),
    responses((status = 200, body = InvoiceDocumentView)))]
pub(crate) async fn show(
    api: Shared,
    session: Session,
    Path((tenant, number)): Path<(String, String)>,
) -> Result<JsonResponse<InvoiceDocumentView>, Problem> {
    let (found, document) = find(&api, &session, &tenant, &number).await?;
    Ok(session.respond(InvoiceDocumentView { invoice: summary(&session, &found.invoice), document }))
}

/// Download an invoice as PDF
///
/// The file is byte-identical each time.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/invoices/{number}/pdf", tag = "money",
    params(("tenant" = String, Path), ("number" = String, Path), ReadConsistency),
    responses((status = 200, description = "The invoice as PDF", content_type = "application/pdf")))]
pub(crate) async fn pdf(
    api: Shared,
    session: Session,
    Path((tenant, number)): Path<(String, String)>,
) -> Result<Response, Problem> {
    let (found, document) = find(&api, &session, &tenant, &number).await?;
    let pdf = match (found.invoice.pdf, document) {
        (Some(file), _) => read_file(&api, found.file(file)).await?,
        (None, StoredDocument::Unrounded(document)) => {
            blocking(move || document.pdf(&found.invoice.number)).await?.ok_or_else(Problem::internal)?
        }
        (None, StoredDocument::Rounded(_)) => return Err(Problem::internal()),
    };
    Ok(pdf_response(pdf))
}

/// Download an invoice as an e-invoice
///
/// Returns the invoice or credit note as UBL 2.1, byte-identical each time. It conforms to EN 16931, and to Peppol BIS
/// Billing 3 if both parties have the data for that. Returns 409 if it was issued without the data that EN 16931
/// requires, and names the settings.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/invoices/{number}/ubl", tag = "money",
    params(("tenant" = String, Path), ("number" = String, Path), ReadConsistency),
    responses((status = 200, description = "The invoice as UBL", content_type = "application/xml")))]
pub(crate) async fn ubl(
    api: Shared,
    session: Session,
    Path((tenant, number)): Path<(String, String)>,
) -> Result<Response, Problem> {
    let refuse = |why: String| Problem::conflict(format!("{number} is not available as an e-invoice: {why}"));
    let (found, StoredDocument::Rounded(statement)) = find(&api, &session, &tenant, &number).await? else {
        return Err(refuse("an earlier version of Tandem issued it with unrounded amounts".to_owned()));
    };
    let lacks = |missing: Vec<String>| {
        refuse(format!("it was issued without {}; add that for future invoices", missing.join(", ")))
    };
    let xml = match found.invoice.ubl {
        Some(file) => read_file(&api, found.file(file)).await?,
        None => statement.ubl(&found.invoice.number).map_err(lacks)?.into_bytes(),
    };
    let name = statement.title().to_lowercase().replace(' ', "-");
    Ok(download(&format!("{name}-{number}.xml"), "application/xml", xml.into()))
}

async fn find_summary(
    api: &Api,
    session: &Session,
    tenant: &str,
    number: &str,
) -> Result<FoundInvoice, Problem> {
    let (id, padded) = (session.account(tenant)?, NumberSeries::padded(number));
    let unknown = || Problem::not_found(format!("no invoice {number}"));
    if session.view.billing.owner_of_invoice(&session.view, &padded) != Some(id) {
        return Err(unknown());
    }
    let (invoices, view) = (api.cluster.invoices(), Arc::clone(&session.view));
    blocking(move || invoices.find(&view, &padded)).await?.map_err(unreadable)?.ok_or_else(unknown)
}

async fn find(
    api: &Api,
    session: &Session,
    tenant: &str,
    number: &str,
) -> Result<(FoundInvoice, StoredDocument), Problem> {
    let found = find_summary(api, session, tenant, number).await?;
    let bytes = read_file(api, found.file(found.invoice.document)).await?;
    Ok((found, StoredDocument::from_bytes(&bytes).ok_or_else(Problem::internal)?))
}

pub(super) async fn read_file(api: &Api, file: FileRef) -> Result<Vec<u8>, Problem> {
    let bytes = api.cluster.file(file).await.map_err(|_| Problem::internal())?;
    bytes.ok_or_else(|| Problem::unavailable("no reachable node has the invoice"))
}

/// Renders a statement, as a preview if it has no number.
async fn print(
    view: Arc<State>,
    tenant: TenantId,
    statement: Statement,
    number: Option<String>,
) -> Result<Vec<u8>, Problem> {
    let render = move || Printer::load()?.print(&statement, number.as_deref(), statement.logo(&view, tenant));
    Ok(blocking(render).await?.ok_or_else(Problem::internal)?.pdf)
}

fn pdf_response(pdf: Vec<u8>) -> Response {
    ([(header::CONTENT_TYPE, "application/pdf")], pdf).into_response()
}

pub(crate) fn download(name: &str, media_type: &str, body: Body) -> Response {
    let disposition = format!("attachment; filename=\"{name}\"");
    ([(header::CONTENT_TYPE, media_type.to_owned()), (header::CONTENT_DISPOSITION, disposition)], body)
        .into_response()
}
