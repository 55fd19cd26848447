//! An invoice before the month's end.

use std::time::Duration;

use tandem_api_core::api::Shared;
use tandem_api_core::change::{WriteRequest, execute};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::InvoiceView;
use tandem_state::billing::LedgerAction;
use tandem_state::commerce::Action;
use tandem_state::config::Invoice;
use tandem_state::{Command, Reply};

/// The leader writes the invoice within about a second, and a request waits for that.
const POLLS: u32 = 100;
const POLL: Duration = Duration::from_millis(100);

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(issue_invoice), Access::RESELLER, BodyLimit::None, ListKind::No);
}

/// Issue an invoice now
///
/// Invoices the calls, SMS and one-time fees so far. Monthly fees stay for the month's end. If none is running any
/// more, as after a termination, the invoice has the last of them too, and credits what was paid in advance. Returns
/// 409 if the tenant gets no invoices, or has nothing to invoice. Only operators and the tenant's reseller may do this.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/invoices", tag = "money",
    params(("tenant" = String, Path)), responses((status = 201, body = InvoiceView)))]
pub(crate) async fn issue_invoice(
    api: Shared,
    Path(tenant): Path<String>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<JsonResponse<InvoiceView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    session.require_reseller(id)?;
    // The leader opens a new account's first month within moments.
    for _ in 0..POLLS {
        let view = api.cluster.view();
        let is_new = view.billing.accounts().get(&id).is_some_and(|account| account.month_start.0 == 0);
        if !is_new || view.is_staged(id) {
            break;
        }
        tokio::time::sleep(POLL).await;
    }
    let done =
        execute(&api, &session, key, Command::from(Action::Ledger(id, LedgerAction::InvoiceNow))).await?;
    let Reply::Entered(last, _) = done.reply else { return Err(Problem::internal()) };
    let is_own =
        |one: &&Invoice| one.corrects.is_empty() && one.coverage.as_ref().is_some_and(|own| own.last == last);
    for _ in 0..POLLS {
        let view = api.cluster.view();
        let is_billed =
            view.billing.accounts().get(&id).is_none_or(|account| account.closed_months.is_empty());
        if view.position >= done.position && is_billed {
            let invoice = view.invoices_of(id).rfind(is_own);
            let invoice = invoice
                .ok_or_else(|| Problem::conflict("the charges cost nothing, so no invoice is issued"))?;
            return Ok(JsonResponse::created(view.position, InvoiceView::of(&view, invoice)));
        }
        tokio::time::sleep(POLL).await;
    }
    Err(Problem::unavailable(
        "the period is closed, and its invoice will follow; `tandem doctor` says if it has to wait",
    ))
}
