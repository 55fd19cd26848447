//! The preview of the running month's invoice.

use std::sync::Arc;
use std::time::Duration;

use axum::response::Response;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::InvoicePreviewView;
use tandem_api_core::workers::blocking;
use tandem_billing::invoice::{Charges, Statement};
use tandem_state::{ClosedMonth, State, TenantId};

use super::{pdf_response, print};
use crate::billing::rerate::await_ledger;

/// The leader opens a new account's first month within about a second, and a request waits for that.
const OPENING_POLLS: u32 = 50;
const OPENING_POLL: Duration = Duration::from_millis(100);

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(preview), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(preview_pdf), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
}

/// Preview the running month's invoice
///
/// Returns the calls and one-time fees so far, and the monthly fees up to the end of the month. Returns 404 if the
/// tenant has no account.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/invoice-preview", tag = "money",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = InvoicePreviewView)))]
pub(crate) async fn preview(
    api: Shared,
    session: Session,
    Path(tenant): Path<String>,
) -> Result<JsonResponse<InvoicePreviewView>, Problem> {
    let (month, statement) = running(&api, &session, &tenant).await?;
    Ok(session.respond(InvoicePreviewView::of(&month, statement)))
}

/// Download the running month's preview as PDF
///
/// The document has no invoice number, and is marked as a preview.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/invoice-preview/pdf", tag = "money",
    params(("tenant" = String, Path), ReadConsistency),
    responses((status = 200, description = "The preview as PDF", content_type = "application/pdf")))]
pub(crate) async fn preview_pdf(
    api: Shared,
    session: Session,
    Path(tenant): Path<String>,
) -> Result<Response, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    let (_, statement) = running(&api, &session, &tenant).await?;
    Ok(pdf_response(print(Arc::clone(&session.view), id, statement, None).await?))
}

async fn running(api: &Api, session: &Session, name: &str) -> Result<(ClosedMonth, Statement), Problem> {
    let (id, tenant) = session.tenant(name)?;
    let no_account =
        || Problem::not_found(format!("tenant {name} has no account: its calls are not charged"));
    tenant.account.as_ref().ok_or_else(no_account)?;
    let (archive, (view, month)) = (api.cluster.archive(), open_month(api, id).await?);
    await_ledger(api, &view, id).await?;
    let build = move || -> Result<Option<(ClosedMonth, Statement)>, Problem> {
        let charges = Charges::read(&view, &archive, id, &month).map_err(Problem::unavailable)?;
        Ok(Statement::of(&view, id, &month, &charges).map(|statement| (month, statement)))
    };
    blocking(build).await??.ok_or_else(no_account)
}

async fn open_month(api: &Api, tenant: TenantId) -> Result<(Arc<State>, ClosedMonth), Problem> {
    for _ in 0..OPENING_POLLS {
        let view = api.cluster.view();
        if let Some(month) = view.billing.running_month(&view.common, tenant) {
            return Ok((view, month));
        }
        tokio::time::sleep(OPENING_POLL).await;
    }
    Err(Problem::unavailable("the account's first month is not open yet"))
}
