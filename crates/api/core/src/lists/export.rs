//! A list as a CSV file.

use std::io;
use std::sync::Arc;

use axum::body::Body;
use axum::http::header;
use axum::response::IntoResponse;
use futures_util::{StreamExt as _, stream};
use serde_json::Value;
use tandem_billing::cdr::csv::column;
use tandem_billing::csv;

use super::Listed;
use super::search::Search;
use crate::api::Api;
use crate::page::LIMIT_MAX;
use crate::problem::Problem;
use crate::workers;

/// Sends the matches. In the list's own order they go page by page, so an export of any size takes the memory of one
/// page. An error after the first page aborts the transfer, so that nobody takes a part for the whole.
pub(super) async fn csv(api: Api, search: Search) -> Listed {
    let disposition = format!("attachment; filename=\"{}.csv\"", search.route.name);
    let header_line = csv::header(search.selection.columns.as_deref().unwrap_or_default());
    let search = Arc::new(search);
    let (first, cursor) = part(api.clone(), Arc::clone(&search), None).await?;
    let body = match cursor {
        None => Body::from(header_line + &first),
        cursor => {
            let rest =
                stream::try_unfold(cursor, move |cursor| next_part(api.clone(), Arc::clone(&search), cursor));
            Body::from_stream(stream::iter([Ok(header_line + &first)]).chain(rest))
        }
    };
    let headers = [
        (header::CONTENT_TYPE, "text/csv; charset=utf-8".to_owned()),
        (header::CONTENT_DISPOSITION, disposition),
    ];
    Ok((headers, body).into_response())
}

/// Lines of the file, and the cursor of the following ones.
type Part = (String, Option<String>);

async fn next_part(api: Api, search: Arc<Search>, cursor: Option<String>) -> io::Result<Option<Part>> {
    if cursor.is_none() {
        return Ok(None);
    }
    let read = workers::on_behalf_of(search.session.client(), None, part(api, search, cursor)).await;
    read.map(Some).map_err(|_| io::Error::other("a page cannot be read"))
}

async fn part(api: Api, search: Arc<Search>, cursor: Option<String>) -> Result<Part, Problem> {
    let priority = search.priority();
    let work = move || -> Result<Part, Problem> {
        if search.selection.sort.is_some() {
            return Ok((lines(&search, search.all()?.select(0, usize::MAX)), None));
        }
        let found = search.matches_after(cursor, LIMIT_MAX)?;
        Ok((lines(&search, found.items.into_iter()), found.next_cursor))
    };
    workers::run_paced(&api.pools.list_searches, priority, work).await?
}

fn lines(search: &Search, items: impl Iterator<Item = Vec<u8>>) -> String {
    let names = search.selection.columns.as_deref().unwrap_or_default();
    let line = |item: Value| csv::row(names.iter().map(|name| (name.as_str(), column(&item, name))));
    items.filter_map(|json| serde_json::from_slice(&json).ok()).map(line).collect()
}
