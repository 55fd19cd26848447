//! A list as a CSV file.

use std::io;

use axum::body::Body;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use futures_util::{StreamExt as _, stream};
use serde_json::Value;
use tandem_billing::cdr::csv::column;
use tandem_billing::csv;

use super::pages::{Failure, PAGE_MAX, Pages};
use super::routes::ListRoute;
use super::selection::Selection;

/// Sends the matches page by page, so an export of any size takes the memory of one page. An error after the first page
/// aborts the transfer, so that nobody takes a part for the whole.
pub(super) async fn stream(
    route: &ListRoute,
    mut pages: Pages,
    selection: Selection,
) -> Result<Response, Failure> {
    let first = pages.read(None, PAGE_MAX).await?;
    let head = header_line(&selection) + &lines(&selection, first.items.iter());
    let rest =
        stream::try_unfold((pages, selection, first.next_cursor), async |(mut pages, selection, cursor)| {
            let Some(cursor) = cursor else { return Ok(None) };
            let read = pages
                .read(Some(&cursor), PAGE_MAX)
                .await
                .map_err(|_| io::Error::other("a page cannot be read"))?;
            Ok::<_, io::Error>(Some((
                lines(&selection, read.items.iter()),
                (pages, selection, read.next_cursor),
            )))
        });
    Ok(attachment(route, Body::from_stream(stream::iter([Ok(head)]).chain(rest))))
}

/// Sends items that are given as JSON text.
pub(super) fn whole(route: &ListRoute, selection: &Selection, items: &[String]) -> Response {
    let items = items.iter().filter_map(|item| serde_json::from_str::<Value>(item).ok());
    let body: String = items.map(|item| lines(selection, std::iter::once(&item))).collect();
    attachment(route, Body::from(header_line(selection) + &body))
}

fn header_line(selection: &Selection) -> String {
    csv::header(selection.columns.as_deref().unwrap_or_default())
}

fn lines<'a>(selection: &Selection, items: impl Iterator<Item = &'a Value>) -> String {
    let line = |item| csv::line(selection.columns.iter().flatten().map(|name| column(item, name)));
    items.filter(|item| selection.matches(item)).map(line).collect()
}

fn attachment(route: &ListRoute, body: Body) -> Response {
    let disposition = format!("attachment; filename=\"{}.csv\"", route.name);
    (
        [
            (header::CONTENT_TYPE, "text/csv; charset=utf-8".to_owned()),
            (header::CONTENT_DISPOSITION, disposition),
        ],
        body,
    )
        .into_response()
}
