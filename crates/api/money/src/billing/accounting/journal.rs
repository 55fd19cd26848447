//! The journal of all tenants, as pages of JSON or as a streamed file.

use std::io;
use std::sync::Arc;

use axum::body::Body;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use futures_util::{StreamExt as _, stream};
use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::page::{LIMIT_MAX, List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Query;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::billing::accounting::{JournalEntryView, TransactionView};
use tandem_api_core::workers::{self, Priority};
use tandem_billing::accounting::bank::journal::{BankItem, BankJournal};
use tandem_billing::accounting::journal::{Books, Item, Key};
use tandem_billing::accounting::period::Period;
use tandem_billing::accounting::transaction::Transaction;
use tandem_billing::csv;
use tandem_state::{ClusterTime, TenantId};
use utoipa::{IntoParams, ToSchema};

use super::scope::{BooksQuery, PeriodQuery, Scope, ZoneQuery};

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
    /// One transaction for each document and each payment, in the currency's minor unit, and no balances brought
    /// forward. The rows of a document share its number as their `id`.
    #[serde(default)]
    summary: bool,
}

/// Get the journal
///
/// Returns the ledger entries of all tenants in a period as double-entry transactions, tenant by tenant and in the
/// order of their booking. Each tenant begins with its balance brought forward. Deleted tenants are included, and
/// amounts of zero are omitted. The entries of the bank accounts follow, unless one tenant is asked for. A reseller
/// gets the entries of the time in which a tenant was its customer, and those of its own bank accounts.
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
    // A file ends at the same time for all tenants, however long it takes to send.
    let (scope, now) = (books.scope(&session)?, api.cluster.now().max(session.view.time));
    let (period, format, is_summary) =
        (period.period(zone.zone()?)?, output.format.unwrap_or_default(), output.summary);
    let request =
        Arc::new(Request { api: Api::clone(&api), session, scope, period, now, format, is_summary });
    match format {
        JournalFormat::Json => {
            let work = move || {
                let (found, next_cursor) = request.page(&page)?;
                let items = found.into_iter().flat_map(|one| one.rows).collect();
                Ok(request.session.respond(List { items, next_cursor }).into_response())
            };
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
    period: Period,
    now: ClusterTime,
    is_summary: bool,
    format: JournalFormat,
}

/// Lines of the file, and the cursor of the following ones.
type Part = (String, Option<String>);

impl Request {
    fn page(&self, page: &PageQuery) -> Result<(Vec<TransactionView>, Option<String>), Problem> {
        let (archive, after) = (self.api.cluster.archive(), page.after::<Key>()?);
        let books =
            Books { state: &self.session.view, source: &archive, period: &self.period, now: self.now };
        // A period that begins in the future has no balances yet.
        let tenants =
            self.scope.tenants(&self.session).filter(|_| !self.period.since.is_after(self.now.plus_ms(1)));
        let items: Box<dyn Iterator<Item = Result<Item, String>>> = match self.is_summary {
            true => Box::new(self.summary(books, tenants, after)),
            false => Box::new(books.journal(tenants, after)),
        };
        let banks = BankJournal::of(books, |seller| self.scope.has_bank_of(&self.session, seller));
        let of_bank = |(key, all): BankItem| {
            let view = |one| TransactionView::of_bank(&self.session.view, self.scope.seller, one);
            (key, Vec::from_iter(all.into_iter().map(view)))
        };
        let items = items.map(|item| item.map(|(key, all)| (key, self.views_of(&all))));
        let mut failure = None;
        let items = items.chain(self.bank_items(&banks, after).map(|item| item.map(of_bank)));
        let items = items.map_while(|item| item.map_err(|error| failure = Some(error)).ok());
        let shown = items.filter(|(_, views)| !views.is_empty());
        let (found, next_cursor) = page.paginate(shown, |(key, _)| *key)?;
        let views = found.into_iter().flat_map(|(_, views)| views).collect();
        failure.map_or(Ok((views, next_cursor)), |error| Err(Problem::unavailable(error)))
    }

    /// Reads nothing until the tenants' items are used up. Only hledger's assertions need the banks' balances. In rows, a
    /// program that sums the provider's money would take them for the period's.
    fn bank_items<'a>(
        &'a self,
        banks: &'a BankJournal<'_>,
        after: Option<Key>,
    ) -> impl Iterator<Item = Result<BankItem, String>> + 'a {
        std::iter::once(()).flat_map(move |()| {
            let has_balances = self.format == JournalFormat::Ledger
                && !self.is_summary
                && !self.period.since.is_after(self.now.plus_ms(1));
            let forward = has_balances.then(|| banks.brought_forward(after)).flatten();
            let stated = has_balances.then(|| banks.stated_balances(after)).flatten();
            forward.into_iter().chain(banks.items(after)).chain(stated.map(Ok))
        })
    }

    /// A tenant has few transactions in a summary, so they are numbered from 1.
    fn summary(
        &self,
        books: Books<'_>,
        tenants: impl Iterator<Item = TenantId>,
        after: Option<Key>,
    ) -> impl Iterator<Item = Result<Item, String>> {
        let (invoices, times) = (self.api.cluster.invoices(), self.period.times_of_issue());
        let of_tenant = move |tenant: TenantId| {
            let sealed =
                invoices.sealed_of(books.state, tenant, &times).map_err(|error| error.to_string())?;
            let all = books.summary(tenant, &Vec::from_iter(sealed.into_iter().map(|one| one.invoice)))?;
            let items = (1..).zip(all).map(|(nth, one)| ((tenant, nth), vec![one]));
            Ok(items.filter(|(key, _)| Some(*key) > after).map(Ok).collect())
        };
        let following = tenants.filter(move |tenant| after.is_none_or(|(first, _)| *tenant >= first));
        following.flat_map(move |tenant| of_tenant(tenant).unwrap_or_else(|error| vec![Err(error)]))
    }

    /// The transactions that are in the requested books.
    fn views_of(&self, all: &[Transaction]) -> Vec<TransactionView> {
        let shown = all.iter().filter(|one| self.scope.has(&self.session, one.tenant, one.creditor.reseller));
        shown.map(|one| TransactionView::of(&self.session.view, self.scope.seller, one)).collect()
    }

    fn part(&self, cursor: Option<String>) -> Result<Part, Problem> {
        let (found, next_cursor) = self.page(&PageQuery::at(cursor, LIMIT_MAX))?;
        let row = |entry: &JournalEntryView| {
            let fields = serde_json::to_value(entry).unwrap_or_default();
            csv::line(JournalEntryView::COLUMNS.iter().map(|name| fields.get(*name)))
        };
        let text = |one: &TransactionView| match self.format {
            JournalFormat::Ledger => one.plain_text(),
            JournalFormat::Csv | JournalFormat::Json => one.rows.iter().map(row).collect(),
        };
        Ok((found.iter().map(text).collect(), next_cursor))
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
