//! Search, filters, sorting and CSV export for every list route.
//!
//! This middleware reads the route's own pages, so it works on exactly what the caller may see: it cannot match a
//! secret or another tenant's row. The OpenAPI document tells it which routes are lists, and which fields they have.

mod export;
mod pages;
pub(crate) mod routes;
mod selection;

use axum::extract::{MatchedPath, Request};
use axum::http::Method;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use tokio::sync::Semaphore;

use self::pages::{Failure, PAGE_MAX, Pages};
use self::routes::ListRoute;
use self::selection::{Selection, SortKey};
use crate::page::PageQuery;
use crate::problem::Problem;
use crate::query::parse;
use crate::response::JsonResponse;

/// Whether a route is a list, and how it is searched and sorted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ListKind {
    /// Not a list.
    No,
    /// Rows in memory, in pages.
    Paged,
    /// A short list or a report, which has no pages.
    Whole,
    /// A list that grows without limit, and is read page by page.
    Archive,
    /// An `Archive` of CDRs, which also has the columns of the CDR export.
    Cdrs,
    /// The route searches an index and pages it itself, so it has only its own parameters.
    Indexed,
}

/// The most records of the archive that are sorted.
const SORTED_MAX: usize = 50_000;
/// The most pages of the archive that one search reads.
const SCANNED_PAGES_MAX: usize = 200;

/// Limits the memory that sorting takes.
static SORTS: Semaphore = Semaphore::const_new(4);

pub(crate) async fn middleware(request: Request, next: Next) -> Response {
    let path = request.extensions().get::<MatchedPath>().map(MatchedPath::as_str);
    let query = request.uri().query().unwrap_or_default();
    // The first lookup builds the OpenAPI document, so other requests skip it.
    let path = path.filter(|_| request.method() == Method::GET && routes::has_list_parameter(query));
    let Some(route) = path.and_then(routes::find).filter(|route| route.is_asked_for(query)) else {
        return next.run(request).await;
    };
    match respond(route, Pages::new(route, request.into_parts().0, next)).await {
        Ok(response) => response,
        Err(Failure(response)) => *response,
    }
}

async fn respond(route: &'static ListRoute, mut pages: Pages) -> Result<Response, Failure> {
    let (selection, page) = match Selection::of(route, pages.request())
        .and_then(|selection| Ok((selection, parse::<PageQuery>(pages.request())?)))
    {
        Ok(parsed) => parsed,
        // A caller without the right to the list learns that first.
        Err(problem) => return pages.read(None, 1).await.and_then(|_| Err(problem.into())),
    };
    let is_in_order = selection.sort.is_none();
    let (items, next_cursor, total) = match (selection.columns.is_some(), route.is_archive && is_in_order) {
        (true, _) if is_in_order => return export::stream(route, pages, selection).await,
        (true, _) => {
            return Ok(export::whole(route, &selection, &collect(route, &mut pages, &selection).await?));
        }
        (false, true) => scan(&mut pages, &selection, &page).await?,
        (false, false) => {
            let all = collect(route, &mut pages, &selection).await?;
            slice(&all, &page, route.is_paged)?
        }
    };
    let mut body = json!({ "items": items, "next_cursor": next_cursor });
    body.as_object_mut()
        .into_iter()
        .for_each(|body| body.extend(total.map(|total| ("total".to_owned(), total.into()))));
    Ok(JsonResponse::ok(pages.position(), body).into_response())
}

/// A page's items, the next cursor, and the number of all matches if it is known.
type Found = (Vec<Value>, Option<String>, Option<usize>);

/// Reads on from the caller's cursor until the page is full.
async fn scan(pages: &mut Pages, selection: &Selection, page: &PageQuery) -> Result<Found, Failure> {
    let (limit, mut cursor, mut items) = (page.limit()?, page.cursor().map(str::to_owned), Vec::new());
    for _ in 0..if selection.has_conditions() { SCANNED_PAGES_MAX } else { 1 } {
        let read = pages.read(cursor.as_deref(), limit - items.len().min(limit)).await?;
        items.extend(read.items.into_iter().filter(|item| selection.matches(item)));
        cursor = read.next_cursor;
        if cursor.is_none() || items.len() >= limit {
            break;
        }
    }
    Ok((items, cursor, None))
}

/// All matches in the wanted order. They are kept as JSON text, which takes a fraction of the memory.
async fn collect(
    route: &ListRoute,
    pages: &mut Pages,
    selection: &Selection,
) -> Result<Vec<String>, Failure> {
    let _permit = SORTS.acquire().await.map_err(|_| Problem::internal())?;
    let (mut rows, mut cursor) = (Vec::<(SortKey, String)>::new(), None);
    loop {
        let read = pages.read(cursor.as_deref(), PAGE_MAX).await?;
        let matches = read.items.iter().filter(|item| selection.matches(item));
        rows.extend(matches.map(|item| (selection.sort_key(item), item.to_string())));
        if route.is_archive && rows.len() > SORTED_MAX {
            let why = format!("more than {SORTED_MAX} records match; narrow the search, or omit sort");
            return Err(Problem::bad_parameter("sort", why).into());
        }
        cursor = read.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    let is_descending = selection.sort.as_ref().is_some_and(|sort| sort.is_descending);
    let sorted = tokio::task::spawn_blocking(move || {
        rows.sort_by(|(one, _), (other, _)| one.compare(other, is_descending));
        rows.into_iter().map(|(_, item)| item).collect()
    });
    Ok(sorted.await.map_err(|_| Problem::internal())?)
}

/// One page of the matches. Its cursor is an offset.
fn slice(all: &[String], page: &PageQuery, is_paged: bool) -> Result<Found, Problem> {
    let bad = || Problem::bad_parameter("cursor", "invalid cursor; use the next_cursor of the same search");
    let offset =
        |cursor: &str| cursor.strip_prefix("at").and_then(|offset| offset.parse().ok()).ok_or_else(bad);
    let first: usize = page.cursor().map_or(Ok(0), offset)?;
    let limit = if is_paged { page.limit()? } else { usize::MAX };
    let items =
        all.iter().skip(first).take(limit).filter_map(|item| serde_json::from_str(item).ok()).collect();
    let next = first.saturating_add(limit);
    Ok((items, (next < all.len()).then(|| format!("at{next}")), Some(all.len())))
}
