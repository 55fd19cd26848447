//! Search, filters, sorting and CSV export for every list route.
//!
//! A handler gives its [`Listing`] a function that reads one page of typed rows, as the caller may see them. The
//! listing calls it on another thread, examines the rows in place, and renders only those that it returns. The OpenAPI
//! document tells it which fields a list has.

mod cursor;
mod export;
mod order;
mod probe;
pub mod routes;
mod rows;
mod search;
mod selection;
mod text;

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{Uri, header};
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tandem_state::ClusterTime;

pub(crate) use self::probe::{Found, find_text, write_field};
use self::routes::ListRoute;
pub use self::rows::{Page, Row};
use self::search::Search;
use self::selection::Selection;
pub(crate) use self::text::Needle;
use tandem_state::survival::Lone;

use crate::api::Api;
use crate::page::{List, PageQuery};
use crate::problem::Problem;
use crate::query::parse_uri;
use crate::response::APPLIED;
use crate::route_table::Route;
use crate::session::Session;
use crate::workers::{self, Priority};

/// Whether a route is a list, and how it is searched and sorted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ListKind {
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

/// The response of a list route.
pub type Listed = Result<Response, Problem>;

type Pager = dyn for<'a> Fn(&'a Session, &PageQuery) -> Result<Page<'a>, Problem> + Send + Sync;

/// A request for a list.
pub struct Listing {
    api: Api,
    session: Session,
    uri: Uri,
    /// `None` if the caller wants a page as the route gives it.
    searched: Option<&'static ListRoute>,
    completeness: Completeness,
    /// The fields by which the route sorts, if it is searched page by page in this request.
    own_order: Option<&'static [&'static str]>,
}

/// Whether a list lacks items that its node has yet to index. A page says so, and a CSV file is refused.
#[derive(Debug, Clone, Default)]
pub struct Completeness {
    is_incomplete: Arc<AtomicBool>,
}

impl Completeness {
    pub fn mark_incomplete(&self) {
        self.is_incomplete.store(true, Ordering::Relaxed);
    }

    fn is_incomplete(&self) -> bool {
        self.is_incomplete.load(Ordering::Relaxed)
    }

    /// Makes `read` fail once the list is incomplete.
    fn require(self, read: Box<Pager>) -> Box<Pager> {
        Box::new(move |session, page| {
            let page = read(session, page)?;
            if self.is_incomplete() { Err(not_indexed()) } else { Ok(page) }
        })
    }
}

/// The response to a request that a part of the records cannot answer.
pub fn not_indexed() -> Problem {
    Problem::unavailable(
        "this node is still indexing older calls; ask for a later period, or try again later",
    )
}

impl FromRequestParts<Api> for Listing {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        let session = Session::from_request_parts(parts, api).await?;
        let route = parts.extensions.get::<&'static Route>().copied().ok_or_else(Problem::internal)?;
        let searched = routes::searched(route, parts.uri.query().unwrap_or_default()).await;
        let completeness = Completeness::default();
        Ok(Listing {
            api: api.clone(),
            session,
            uri: parts.uri.clone(),
            searched,
            completeness,
            own_order: None,
        })
    }
}

impl Listing {
    /// In survival mode, the list also has the calls and registrations that this node has taken alone.
    pub fn with_lone_rows(mut self) -> Listing {
        if self.api.cluster.is_surviving() && self.api.cluster.has_lone_state() {
            self.session.view = Arc::new(Lone::merged(&self.session.view, &self.api.cluster.alone().view()));
        }
        self
    }

    /// Responds with a list whose pages `read` returns.
    pub async fn read<V: Serialize + 'static>(
        self,
        read: impl Fn(&Session, &PageQuery) -> Result<List<V>, Problem> + Send + Sync + 'static,
    ) -> Listed {
        self.rows(move |session, page| {
            read(session, page).map(|List { items, next_cursor }| Page::new(items, next_cursor))
        })
        .await
    }

    /// Responds with a list that the handler has already read.
    pub async fn whole<V: Serialize + Send + Sync + 'static>(self, items: Vec<V>) -> Listed {
        let items = Arc::new(items);
        self.rows(move |_, _| Ok(Page::shared(Arc::clone(&items)))).await
    }

    /// Like [`Listing::read`], for rows that borrow from the state. A search then copies none of them.
    pub async fn rows(
        self,
        read: impl for<'a> Fn(&'a Session, &PageQuery) -> Result<Page<'a>, Problem> + Send + Sync + 'static,
    ) -> Listed {
        self.respond(Box::new(read)).await
    }

    pub fn session(&self) -> &Session {
        &self.session
    }

    fn selection(&self) -> Option<Selection> {
        Selection::of(self.searched?, &self.uri).ok()
    }

    /// The times that `since` and `until` select, for a route that can skip other items.
    pub fn period(&self) -> Range<ClusterTime> {
        self.selection()
            .and_then(|selection| selection.period())
            .unwrap_or(ClusterTime(0)..ClusterTime(u64::MAX))
    }

    /// The value that `filter` wants in a field, for a route that can skip other items.
    pub(crate) fn filter_on(&self, field: &str) -> Option<String> {
        self.selection()?.filter_on(field)
    }

    /// Whether `filter` lets an item pass that has this word in a field, for a route that can skip such items.
    pub fn admits(&self, field: &str, word: &str) -> bool {
        self.selection().is_none_or(|selection| selection.admits(field, word))
    }

    /// Has a list that is too long for memory searched like the archive. The route's own order stands for a sort by one
    /// of these fields. Returns whether the route must reverse it.
    pub(crate) fn search_in_pages(&mut self, own_order: &'static [&'static str]) -> bool {
        self.own_order = Some(own_order);
        self.selection().is_some_and(|selection| selection.is_sorted_by(own_order) && selection.is_descending)
    }

    pub fn completeness(&self) -> Completeness {
        self.completeness.clone()
    }

    /// The part of the list that the request needs, for a handler that must complete its rows asynchronously.
    pub fn extent(&self) -> Result<PageQuery, Problem> {
        if self.searched.is_some() { Ok(PageQuery::all(None)) } else { parse_uri(&self.uri) }
    }

    /// The route's own parameters, for a type that refuses unknown ones.
    pub fn own_query<T: DeserializeOwned>(&self) -> Result<T, Problem> {
        let Some(route) = self.searched else { return parse_uri(&self.uri) };
        let is_own = |name: &str| !route.adds(name) && !matches!(name, "limit" | "cursor");
        let pairs = self.uri.query().unwrap_or_default().split('&');
        let own: Vec<&str> = pairs.filter(|pair| pair.split('=').next().is_some_and(is_own)).collect();
        parse_uri(&format!("/?{}", own.join("&")).parse().map_err(|_| Problem::internal())?)
    }

    async fn respond(self, read: Box<Pager>) -> Listed {
        let Listing { api, session, uri, searched, completeness, own_order } = self;
        let (page, position) = (parse_uri::<PageQuery>(&uri)?, session.view.position);
        let Some(route) = searched else {
            let work = move || {
                Ok::<_, Problem>(Rendered::of(read(&session, &page)?).into_json(position, &completeness))
            };
            return workers::run(&api.pools.list_pages, Priority::Normal, work).await?;
        };
        let mut selection = match Selection::of(route, &uri) {
            Ok(selection) => selection,
            // A caller without the right to the list learns that first.
            Err(problem) => {
                let work = move || read(&session, &PageQuery::at(None, 1)).map(drop);
                return workers::run(&api.pools.list_pages, Priority::Normal, work).await?.and(Err(problem));
            }
        };
        let deadline = Instant::now() + api.limits.request_timeout;
        let read = if selection.columns.is_some() { completeness.clone().require(read) } else { read };
        if own_order.is_some_and(|fields| selection.is_sorted_by(fields)) {
            selection.sort = None;
        }
        let is_archive = route.is_archive || own_order.is_some();
        let search = Search { route, is_archive, session, read, selection, deadline };
        if search.selection.columns.is_some() {
            return export::csv(api, search).await;
        }
        let priority = search.priority();
        workers::run_paced(&api.pools.list_searches, priority, move || {
            Ok(search.page(&page)?.into_json(position, &completeness))
        })
        .await?
    }
}

/// The page of a response.
struct Rendered {
    /// The JSON of each item.
    items: Vec<Vec<u8>>,
    next_cursor: Option<String>,
    /// The number of all matches, if it is known.
    total: Option<usize>,
}

impl Rendered {
    fn of(page: Page<'_>) -> Rendered {
        let items = page.rows().map(|row| row.json()).collect();
        Rendered { items, next_cursor: page.next_cursor, total: None }
    }

    fn into_json(self, position: u64, completeness: &Completeness) -> Response {
        let total = self.total.map(|total| format!(",\"total\":{total}")).unwrap_or_default();
        let incomplete = if completeness.is_incomplete() { ",\"incomplete\":true" } else { "" };
        let end = format!("],\"next_cursor\":{}{total}{incomplete}}}", Value::from(self.next_cursor));
        let body = [b"{\"items\":[".as_slice(), self.items.join(&b',').as_slice(), end.as_bytes()].concat();
        let headers =
            [(header::CONTENT_TYPE, "application/json".to_owned()), (APPLIED, position.to_string())];
        (headers, body).into_response()
    }
}
