//! Finds the rows that a request selects. All of this blocks, and runs on a worker.

use std::time::Instant;

use tandem_state::message;

use super::cursor::{Cursor, KEY_BYTES_MAX};
use super::order::{Boundary, Order, Ties};
use super::routes::ListRoute;
use super::rows::Page;
use super::selection::Selection;
use super::{Pager, Rendered};
use crate::page::{LIMIT_MAX, PageQuery};
use crate::problem::Problem;
use crate::session::Session;
use crate::workers::{Priority, yielding};

/// The most records of the archive that are sorted.
const SORTED_MAX: usize = 50_000;
/// The most pages of the archive that one search reads.
const SCANNED_PAGES_MAX: usize = 200;

pub(super) struct Search {
    pub(super) route: &'static ListRoute,
    /// Whether the list is read page by page.
    pub(super) is_archive: bool,
    pub(super) session: Session,
    pub(super) read: Box<Pager>,
    pub(super) selection: Selection,
    /// When the request times out, which does not stop a worker.
    pub(super) deadline: Instant,
}

/// All rows that match.
pub(super) struct Matches<'a> {
    /// The JSON of the matches before the last page. A list in memory has only one page.
    earlier: Vec<Vec<u8>>,
    last: Page<'a>,
    order: Order,
}

impl Matches<'_> {
    /// The JSON of up to `limit` matches, from the rank `first` on.
    pub(super) fn select(&mut self, first: usize, limit: usize) -> impl Iterator<Item = Vec<u8>> {
        let Matches { earlier, last, order } = self;
        order.select(first, limit).into_iter().inspect(|_| yielding::step()).filter_map(move |at| {
            match at.checked_sub(earlier.len()) {
                Some(at) => last.row(at).map(|row| row.json()),
                None => earlier.get_mut(at).map(std::mem::take),
            }
        })
    }
}

impl Search {
    /// A long scan of the archive shares locks with its writer, so it must not be slowed down.
    pub(super) fn priority(&self) -> Priority {
        if self.is_archive { Priority::Normal } else { Priority::Low }
    }

    /// The page that the caller asks for.
    pub(super) fn page(&self, page: &PageQuery) -> Result<Rendered, Problem> {
        if self.is_archive && self.selection.sort.is_none() {
            return self.scan(page);
        }
        let bad =
            || Problem::bad_parameter("cursor", "invalid cursor; use the next_cursor of the same search");
        let mut matches = self.all()?;
        let (total, mut first) = (matches.order.count(), 0);
        match page.cursor().map_or(Some(Cursor::Offset(0)), Cursor::parse).ok_or_else(bad)? {
            Cursor::Offset(offset) => first = offset,
            Cursor::Remaining(key, count) => matches.order.skip_to(&key, Ties::Last(count)),
            Cursor::Row(..) if self.is_archive => return Err(bad()),
            Cursor::Row(key, own) => {
                let following = (self.read)(&self.session, &PageQuery::all(Some(own)))?.count();
                matches.order.skip_to(&key, Ties::From(matches.last.count().saturating_sub(following)));
            }
        }
        let limit = if self.route.is_paged { page.limit()? } else { usize::MAX };
        let (end, skipped) = (first.saturating_add(limit), total - matches.order.count());
        let items = matches.select(first, limit).collect();
        let next =
            matches.order.boundary(end).map(|last| self.cursor_after(last, skipped + end)).transpose()?;
        Ok(Rendered { items, next_cursor: next.map(|cursor| cursor.to_string()), total: Some(total) })
    }

    /// The cursor after a page's last row, which is the match number `rank`.
    fn cursor_after(&self, Boundary { key, row, ties }: Boundary, rank: usize) -> Result<Cursor, Problem> {
        if key.len() > KEY_BYTES_MAX {
            return Ok(Cursor::Offset(rank));
        }
        if ties == 0 || self.is_archive {
            return Ok(Cursor::Remaining(key, ties));
        }
        Ok(match (self.read)(&self.session, &PageQuery::at(None, row + 1))?.next_cursor {
            Some(own) => Cursor::Row(key, own),
            None => Cursor::Remaining(key, ties),
        })
    }

    /// The matches among the `limit` rows after a cursor of the route.
    pub(super) fn matches_after(&self, cursor: Option<String>, limit: usize) -> Result<Rendered, Problem> {
        let (page, mut matcher) = (
            (self.read)(&self.session, &PageQuery::at(cursor, limit))?,
            self.selection.matcher(&self.session.view),
        );
        let items = page.rows().filter(|row| matcher.matches(*row)).map(|row| row.json()).collect();
        Ok(Rendered { items, next_cursor: page.next_cursor, total: None })
    }

    /// Reads on from the caller's cursor until the page is full.
    fn scan(&self, page: &PageQuery) -> Result<Rendered, Problem> {
        let (limit, mut cursor, mut items) = (page.limit()?, page.cursor().map(str::to_owned), Vec::new());
        for _ in 0..if self.selection.has_conditions() { SCANNED_PAGES_MAX } else { 1 } {
            self.check_deadline()?;
            let found = self.matches_after(cursor, limit - items.len())?;
            items.extend(found.items);
            cursor = found.next_cursor;
            if cursor.is_none() || items.len() >= limit {
                break;
            }
        }
        Ok(Rendered { items, next_cursor: cursor, total: None })
    }

    pub(super) fn all(&self) -> Result<Matches<'_>, Problem> {
        let (mut order, mut matcher) =
            (Order::new(self.selection.is_descending), self.selection.matcher(&self.session.view));
        let (mut earlier, mut cursor) = (Vec::new(), None);
        loop {
            self.check_deadline()?;
            let extent =
                if self.is_archive { PageQuery::at(cursor, LIMIT_MAX) } else { PageQuery::all(cursor) };
            let page = (self.read)(&self.session, &extent)?;
            let is_last = page.next_cursor.is_none();
            for (at, row) in page.rows().enumerate() {
                if matcher.matches(row) {
                    order.push(earlier.len() + if is_last { at } else { 0 }, matcher.sort_key(row));
                    earlier.extend((!is_last).then(|| row.json()));
                }
            }
            if self.is_archive && order.count() > SORTED_MAX {
                let why = message!(
                    at_most(most = SORTED_MAX),
                    "more than {SORTED_MAX} records match; narrow the search, or omit sort"
                );
                return Err(Problem::bad_parameter("sort", why));
            }
            if is_last {
                return Ok(Matches { earlier, last: page, order });
            }
            cursor = page.next_cursor;
        }
    }

    fn check_deadline(&self) -> Result<(), Problem> {
        if Instant::now() < self.deadline {
            Ok(())
        } else {
            Err(Problem::timeout("the search timed out; narrow it"))
        }
    }
}
