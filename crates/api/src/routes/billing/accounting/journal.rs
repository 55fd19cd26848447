//! The journal of all tenants, as pages of JSON or as a streamed file.

use std::io;
use std::ops::Range;
use std::sync::Arc;

use axum::body::Body;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use futures_util::{StreamExt as _, stream};
use serde::Deserialize;
use tandem_billing::accounting::creditors::shares_after;
use tandem_billing::accounting::journal::{Item, Journal};
use tandem_billing::csv;
use tandem_state::billing::LedgerSource;
use tandem_state::{ClusterTime, TenantId};
use utoipa::{IntoParams, ToSchema};

use super::scope::{BooksQuery, PeriodQuery, Scope, ZoneQuery};
use crate::api::Api;
use crate::freshness::ReadConsistency;
use crate::page::{LIMIT_MAX, List, PageQuery};
use crate::problem::Problem;
use crate::query::Query;
use crate::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use crate::routes::Shared;
use crate::session::Session;
use crate::views::billing::accounting::{JournalEntryView, JournalStyle};
use crate::workers::{self, Priority};

/// Tells hledger that `1.234` has three decimal places.
const PLAIN_TEXT_HEAD: &str = "decimal-mark .\n\n";

pub(super) fn add_to(table: &mut RouteTable) {
    let described = handler!(journal).also_returns(&["text/csv", "text/plain"]).strict();
    table.route(described, Access::RESELLER, BodyLimit::None, ListKind::No);
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum JournalFormat {
    #[default]
    Json,
    Csv,
    Ledger,
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct FormatQuery {
    /// `json` for pages, or a file with the whole period: `csv`, or `ledger` for the plain text that hledger reads.
    #[param(inline)]
    format: Option<JournalFormat>,
}

/// Get the journal
///
/// Returns the ledger entries of all tenants in a period as double-entry transactions, tenant by tenant and oldest
/// first. Each tenant begins with its balance brought forward. Deleted tenants are included, and amounts of zero are
/// omitted. A reseller gets the entries of the time in which a tenant was its customer.
#[utoipa::path(get, path = "/v1/journal", tag = "money",
    params(PeriodQuery, ZoneQuery, BooksQuery, FormatQuery, PageQuery, ReadConsistency),
    responses((status = 200, body = List<JournalEntryView>)))]
pub(crate) async fn journal(
    api: Shared,
    session: Session,
    Query(period): Query<PeriodQuery>,
    Query(zone): Query<ZoneQuery>,
    Query(books): Query<BooksQuery>,
    Query(output): Query<FormatQuery>,
    Query(page): Query<PageQuery>,
) -> Result<Response, Problem> {
    let (zone, scope, now) = (zone.zone()?, books.scope(&session)?, api.cluster.now().max(session.view.time));
    let (period, format) = (period.range(&zone)?, output.format.unwrap_or_default());
    // A file ends at the same time for all tenants, however long it takes to send.
    let period = period.start..period.end.min(now.plus_ms(1));
    let style = JournalStyle { zone, seller: scope.seller };
    let request = Arc::new(Request { api: Api::clone(&api), session, scope, period, now, style, format });
    match format {
        JournalFormat::Json => {
            let work = move || request.page(&page).map(|list| request.session.respond(list).into_response());
            workers::run(&api.pools.list_pages, Priority::Normal, work).await?
        }
        JournalFormat::Csv => {
            file(request, csv::header(&JournalEntryView::COLUMNS), ("text/csv", "csv")).await
        }
        JournalFormat::Ledger => file(request, PLAIN_TEXT_HEAD.to_owned(), ("text/plain", "journal")).await,
    }
}

struct Request {
    api: Api,
    session: Session,
    scope: Scope,
    period: Range<ClusterTime>,
    now: ClusterTime,
    style: JournalStyle,
    format: JournalFormat,
}

/// Lines of the file, and the cursor of the following ones.
type Part = (String, Option<String>);

impl Request {
    fn page(&self, page: &PageQuery) -> Result<List<JournalEntryView>, Problem> {
        let (archive, after) = (self.api.cluster.archive(), page.after::<(TenantId, u64)>()?);
        let (tenants, period) = (self.scope.tenants(&self.session), self.period.clone());
        let source: &dyn LedgerSource = &archive;
        // A period that begins in the future has no balances yet.
        let items = Journal::new(
            (source, self.now),
            tenants.filter(|_| period.start <= period.end),
            period.clone(),
            after,
        );
        let mut failure = None;
        let items = items.map_while(|item| item.map_err(|error| failure = Some(error)).ok());
        let shown =
            items.map(|item| (item.key(), self.views_of(&item))).filter(|(_, views)| !views.is_empty());
        let (found, next_cursor) = page.paginate(shown, |(key, _)| *key)?;
        let items = found.into_iter().flat_map(|(_, views)| views).collect();
        failure.map_or(Ok(List { items, next_cursor }), |error| Err(Problem::unavailable(error)))
    }

    /// An entry, or each creditor's balance brought forward, as far as it is in the requested books.
    fn views_of(&self, item: &Item) -> Vec<JournalEntryView> {
        let (Item::BroughtForward(entry) | Item::Entry(entry)) = item;
        let (state, mut shares) = (&self.session.view, shares_after(&self.session.view, entry));
        match item {
            Item::BroughtForward(_) => shares.retain(|share| !share.balance.is_zero()),
            Item::Entry(_) => shares.truncate(1),
        }
        shares.retain(|share| self.scope.has(&self.session, entry.tenant, share.creditor.reseller));
        shares.iter().zip(1..).map(|share| JournalEntryView::of(state, &self.style, item, share)).collect()
    }

    fn part(&self, cursor: Option<String>) -> Result<Part, Problem> {
        let List { items, next_cursor } = self.page(&PageQuery::at(cursor, LIMIT_MAX))?;
        let text = |entry: &JournalEntryView| {
            if self.format == JournalFormat::Ledger {
                return entry.plain_text();
            }
            let fields = serde_json::to_value(entry).unwrap_or_default();
            csv::line(JournalEntryView::COLUMNS.iter().map(|name| fields.get(*name)))
        };
        Ok((items.iter().map(text).collect(), next_cursor))
    }
}

/// Sends the journal page by page. An error after the first page aborts the transfer.
async fn file(
    request: Arc<Request>,
    head: String,
    (media_type, extension): (&str, &str),
) -> Result<Response, Problem> {
    let (first, cursor) = read_part(Arc::clone(&request), None).await?;
    let body = match cursor {
        None => Body::from(head + &first),
        cursor => {
            let rest = stream::try_unfold(cursor, move |cursor| next_part(Arc::clone(&request), cursor));
            Body::from_stream(stream::iter([Ok(head + &first)]).chain(rest))
        }
    };
    let headers = [
        (header::CONTENT_TYPE, format!("{media_type}; charset=utf-8")),
        (header::CONTENT_DISPOSITION, format!("attachment; filename=\"journal.{extension}\"")),
    ];
    Ok((headers, body).into_response())
}

async fn next_part(request: Arc<Request>, cursor: Option<String>) -> io::Result<Option<Part>> {
    if cursor.is_none() {
        return Ok(None);
    }
    let read = workers::on_behalf_of(request.session.client(), None, read_part(request, cursor)).await;
    read.map(Some).map_err(|_| io::Error::other("a page cannot be read"))
}

async fn read_part(request: Arc<Request>, cursor: Option<String>) -> Result<Part, Problem> {
    let api = request.api.clone();
    workers::run_paced(&api.pools.list_searches, Priority::Normal, move || request.part(cursor)).await?
}
