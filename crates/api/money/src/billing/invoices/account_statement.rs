//! A tenant's statement of account, as JSON and PDF.

use std::sync::Arc;

use axum::response::Response;
use jiff::ToSpan;
use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::billing::account_statement::AccountStatementView;
use tandem_api_core::workers::{self, Priority, blocking};
use tandem_billing::accounting::account_statement::AccountStatement;
use tandem_billing::accounting::journal::Books;
use tandem_billing::accounting::period::{Cut, Period};
use tandem_billing::invoice::Printer;
use tandem_state::TenantId;
use tandem_state::billing::Day;
use utoipa::IntoParams;

use super::pdf_response;
use crate::billing::rerate::await_ledger;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(account_statement).strict(), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(
        handler!(account_statement_pdf).strict(),
        Access::TENANT_ADMIN,
        BodyLimit::None,
        ListKind::No,
    );
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct DaysQuery {
    /// The period's first day. The default is the first of the month that is three months before the last day.
    #[param(value_type = Option<String>, format = Date, example = "2028-04-01")]
    first_day: Option<Day>,
    /// The period's last day. The default is today.
    #[param(value_type = Option<String>, format = Date, example = "2028-06-30")]
    last_day: Option<Day>,
}

/// Get a statement of account
///
/// Returns the invoices, credit notes, payments and adjustments of a period, with the amount owed after each. A charge
/// counts once it is invoiced. Returns 404 if the tenant has no account.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/statement", tag = "money",
    params(("tenant" = String, Path), DaysQuery, ReadConsistency), responses((status = 200, body = AccountStatementView)))]
async fn account_statement(
    api: Shared,
    session: Session,
    Path(tenant): Path<String>,
    Query(days): Query<DaysQuery>,
) -> Result<JsonResponse<AccountStatementView>, Problem> {
    let (id, statement) = read(&api, &session, &tenant, days).await?;
    Ok(session.respond(AccountStatementView::of(&session.view, id, &statement)))
}

/// Download a statement of account as PDF
#[utoipa::path(get, path = "/v1/tenants/{tenant}/statement/pdf", tag = "money",
    params(("tenant" = String, Path), DaysQuery, ReadConsistency),
    responses((status = 200, description = "The statement as PDF", content_type = "application/pdf")))]
async fn account_statement_pdf(
    api: Shared,
    session: Session,
    Path(tenant): Path<String>,
    Query(days): Query<DaysQuery>,
) -> Result<Response, Problem> {
    let ((id, statement), view) = (read(&api, &session, &tenant, days).await?, Arc::clone(&session.view));
    let pdf = blocking(move || Printer::load()?.print_account(&view, id, &statement)).await?;
    Ok(pdf_response(pdf.ok_or_else(Problem::internal)?))
}

async fn read(
    api: &Api,
    session: &Session,
    name: &str,
    days: DaysQuery,
) -> Result<(TenantId, AccountStatement), Problem> {
    let ((id, tenant), view) = (session.tenant(name)?, Arc::clone(&session.view));
    tenant.account.as_ref().ok_or_else(|| Problem::not_found(format!("tenant {name} has no account")))?;
    // An issuer in another time zone can date a document a day ahead.
    let today = view.billing.today(&view, id).max(view.billing.issuers_day_at(id, view.time));
    let last = days.last_day.unwrap_or(today);
    let first =
        days.first_day.unwrap_or_else(|| last.date().first_of_month().saturating_sub(3.months()).into());
    if first > last.min(today) {
        return Err(Problem::bad_parameter("first_day", "first_day must not be after last_day or today"));
    }
    await_ledger(api, &view, id).await?;
    let (archive, invoices) = (api.cluster.archive(), api.cluster.invoices());
    let work = move || {
        let period = Period { since: Cut::before_day(first, None), until: Cut::END, zone: None };
        let sealed =
            invoices.sealed_of(&view, id, &period.times_of_issue()).map_err(|error| error.to_string())?;
        let sealed = Vec::from_iter(sealed.into_iter().map(|one| one.invoice));
        Books { state: &view, source: &archive, period: &period, now: view.time }
            .account_statement(id, &sealed, last)
    };
    Ok((
        id,
        workers::run(&api.pools.list_pages, Priority::Normal, work).await?.map_err(Problem::unavailable)?,
    ))
}
