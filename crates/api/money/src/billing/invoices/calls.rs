//! The itemised calls of an invoice.

use std::io;
use std::sync::Arc;

use axum::body::Body;
use axum::response::Response;
use futures_util::{StreamExt, stream};
use tandem_api_core::api::Shared;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::workers::blocking;
use tandem_billing::invoice::{CoveredEntries, billed_tenants, itemised};
use tandem_cluster::archive::{Archive, ArchiveError, CdrQuery};
use tandem_state::{Cdr, ClusterTime, State, TenantId};

use super::{download, find_summary};

const PAGE: usize = 1_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(itemised_calls), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
}

/// Reads the CDRs of an invoice from before version 5 page by page: the payer's own and, for a reseller, those of its
/// customers. It blocks.
struct BilledCalls {
    archive: Archive,
    /// The unfinished query of each tenant.
    queries: Vec<CdrQuery>,
}

impl BilledCalls {
    fn of(archive: Archive, view: &State, payer: TenantId, from: ClusterTime, until: ClusterTime) -> Self {
        let (since, until) = (Some(from), Some(until));
        let query = |tenant| CdrQuery { tenant: Some(tenant), since, until, cursor: None, limit: PAGE };
        BilledCalls { archive, queries: billed_tenants(view, payer).into_iter().rev().map(query).collect() }
    }

    fn next_page(&mut self) -> Result<Option<Vec<Cdr>>, ArchiveError> {
        let Some(query) = self.queries.pop() else { return Ok(None) };
        let page = self.archive.cdrs(&query)?;
        self.queries.extend(page.next_cursor.map(|cursor| CdrQuery { cursor: Some(cursor), ..query }));
        Ok(Some(page.items))
    }
}

/// Download an invoice's calls as CSV
///
/// Returns one row for each call on the invoice, with its unrounded cost. A reseller's
/// invoice also has the calls of its customers, at the reseller's prices.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/invoices/{number}/calls", tag = "money",
    params(("tenant" = String, Path), ("number" = String, Path), ReadConsistency),
    responses((status = 200, description = "The itemised calls", body = String, content_type = "text/csv")))]
pub(crate) async fn itemised_calls(
    api: Shared,
    session: Session,
    Path((tenant, number)): Path<(String, String)>,
) -> Result<Response, Problem> {
    let invoice = find_summary(&api, &session, &tenant, &number).await?.invoice;
    if !invoice.corrects.is_empty() {
        return Err(Problem::not_found(format!(
            "a credit note has no calls; see invoice {}",
            invoice.corrects
        )));
    }
    let calls =
        BilledCalls::of(api.cluster.archive(), &session.view, invoice.tenant, invoice.from, invoice.until);
    let covered =
        invoice.coverage.as_ref().map(|all| CoveredEntries::new(invoice.tenant, &invoice.issuer, all));
    let rows = Rows {
        calls,
        covered,
        view: Arc::clone(&session.view),
        payer: invoice.tenant,
        currency: invoice.currency,
    };
    // A later error aborts the transfer, so that nobody takes a part for the whole.
    let (first, rows) = rows.next_page().await?;
    let rest = stream::try_unfold(rows, async |rows: Rows| {
        let (text, rows) = rows.next_page().await.map_err(|_| io::Error::other("a page cannot be read"))?;
        Ok::<_, io::Error>(text.map(|text| (text, rows)))
    });
    let head = itemised::header() + &first.unwrap_or_default();
    let body = Body::from_stream(stream::iter([Ok(head)]).chain(rest));
    Ok(download(&format!("invoice-{number}-calls.csv"), "text/csv; charset=utf-8", body))
}

struct Rows {
    calls: BilledCalls,
    /// Takes the place of `calls` if the invoice covers ledger entries.
    covered: Option<CoveredEntries>,
    view: Arc<State>,
    payer: TenantId,
    currency: String,
}

impl Rows {
    /// The next CSV lines, or `None` at the end.
    async fn next_page(mut self) -> Result<(Option<String>, Rows), Problem> {
        let read = move || -> Result<(Option<String>, Rows), Problem> {
            if let Some(covered) = &mut self.covered {
                let archive = &self.calls.archive;
                let page = covered.next_page(&self.view, archive).map_err(Problem::unavailable)?;
                let text =
                    page.map(|charges| itemised::lines_of(&self.view, archive, &charges, &self.currency));
                return Ok((text.transpose().map_err(Problem::unavailable)?, self));
            }
            let page = self.calls.next_page()?;
            let line = |cdr: &Cdr| itemised::line(&self.view, cdr, self.payer, &self.currency);
            let text = page.map(|cdrs| cdrs.iter().filter_map(line).collect());
            Ok((text, self))
        };
        blocking(read).await?
    }
}
