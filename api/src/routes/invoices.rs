//! Monthly invoices, as JSON and PDF.

use std::ops::Bound;

use axum::http::header;
use axum::response::{IntoResponse, Response};
use tandem_billing::invoice::Document;
use tandem_state::TenantId;
use tandem_state::config::Invoice;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::{Shared, blocking};
use crate::api::Api;
use crate::freshness::ReadConsistency;
use crate::page::{List, PageQuery};
use crate::problem::Problem;
use crate::query::{Path, Query};
use crate::response::JsonResponse;
use crate::session::Session;
use crate::views::{InvoiceDocumentView, InvoiceView};

type Invoices = Result<JsonResponse<List<InvoiceView>>, Problem>;

pub(crate) fn add_to(router: OpenApiRouter<Api>) -> OpenApiRouter<Api> {
    router
        .routes(routes!(list_all))
        .routes(routes!(list))
        .routes(routes!(show))
        .routes(routes!(pdf))
}

/// List all invoices
///
/// Returns the invoices of all tenants, ordered by invoice number. A reseller gets those of its customers.
#[utoipa::path(get, path = "/v1/invoices", tag = "money", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<InvoiceView>)))]
pub(crate) async fn list_all(session: Session, Query(page): Query<PageQuery>) -> Invoices {
    read(&session, None, &page)
}

/// List a tenant's invoices
#[utoipa::path(get, path = "/v1/tenants/{tenant}/invoices", tag = "money",
    params(("tenant" = String, Path), PageQuery, ReadConsistency), responses((status = 200, body = List<InvoiceView>)))]
pub(crate) async fn list(
    session: Session,
    Path(tenant): Path<String>,
    Query(page): Query<PageQuery>,
) -> Invoices {
    let (tenant, _) = session.tenant(&tenant)?;
    read(&session, Some(tenant), &page)
}

fn read(session: &Session, tenant: Option<TenantId>, page: &PageQuery) -> Invoices {
    let from = page.after::<(TenantId, String)>()?.map_or(Bound::Unbounded, Bound::Excluded);
    let following = session.view.config.invoices.range((from, Bound::Unbounded));
    let following = following.filter(|(_, one)| {
        tenant.map_or_else(|| session.sells_to(one.tenant), |tenant| one.tenant == tenant)
    });
    let (found, next_cursor) = page.paginate(following, |(row, _)| (*row).clone())?;
    let items = found.into_iter().map(|(_, invoice)| InvoiceView::of(&session.view, invoice)).collect();
    Ok(session.respond(List { items, next_cursor }))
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
    let (invoice, document) = find(&api, &session, &tenant, &number).await?;
    Ok(session.respond(InvoiceDocumentView::of(&session.view, &invoice, document)))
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
    let (invoice, document) = find(&api, &session, &tenant, &number).await?;
    let pdf = blocking(move || document.pdf(&invoice.number)).await?.ok_or_else(Problem::internal)?;
    Ok(([(header::CONTENT_TYPE, "application/pdf")], pdf).into_response())
}

async fn find(
    api: &Api,
    session: &Session,
    tenant: &str,
    number: &str,
) -> Result<(Invoice, Document), Problem> {
    let (id, _) = session.tenant(tenant)?;
    let found = session.view.find::<Invoice>(TenantId::PROVIDER, number).filter(|one| one.tenant == id);
    let invoice = found.ok_or_else(|| Problem::not_found(format!("no invoice {number}")))?;
    let bytes = api.cluster.file(invoice.document).await.map_err(|_| Problem::internal())?;
    let bytes = bytes.ok_or_else(|| Problem::unavailable("no reachable node has the invoice"))?;
    Ok((invoice.clone(), Document::from_bytes(&bytes).ok_or_else(Problem::internal)?))
}
