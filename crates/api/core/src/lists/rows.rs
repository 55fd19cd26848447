//! The typed rows of a list.

use std::sync::Arc;

use serde::Serialize;

use super::probe::{Found, find_text, write_field};
use super::text::Needle;
use crate::workers::yielding;

/// An item of a list, as the caller may see it.
pub trait Row {
    /// Whether any of its texts has the needle.
    fn has_text(&self, needle: &mut Needle) -> bool;

    /// Appends the JSON of the field at `path`, or nothing if it is missing. An empty path stands for the whole item.
    fn write_at(&self, path: &[String], json: &mut Vec<u8>);

    fn json(&self) -> Vec<u8> {
        let mut json = Vec::new();
        self.write_at(&[], &mut json);
        json
    }
}

impl<V: Serialize> Row for V {
    fn has_text(&self, needle: &mut Needle) -> bool {
        find_text(self, needle, [&[], &[]]) != Found::Nowhere
    }

    fn write_at(&self, path: &[String], json: &mut Vec<u8>) {
        write_field(self, path, json);
    }
}

trait Rows {
    fn row(&self, at: usize) -> Option<&dyn Row>;

    fn count(&self) -> usize;
}

impl<R: Row> Rows for Vec<R> {
    fn row(&self, at: usize) -> Option<&dyn Row> {
        self.get(at).map(|row| -> &dyn Row { row })
    }

    fn count(&self) -> usize {
        self.len()
    }
}

impl<R: Row> Rows for Arc<Vec<R>> {
    fn row(&self, at: usize) -> Option<&dyn Row> {
        Vec::row(self, at)
    }

    fn count(&self) -> usize {
        self.len()
    }
}

/// Rows in the list's own order. Their type is erased, so that the search is compiled only once.
pub struct Page<'a> {
    rows: Box<dyn Rows + 'a>,
    pub(super) next_cursor: Option<String>,
}

impl<'a> Page<'a> {
    pub fn new<R: Row + 'a>(rows: Vec<R>, next_cursor: Option<String>) -> Page<'a> {
        Page { rows: Box::new(rows), next_cursor }
    }

    pub(super) fn shared<R: Row + 'a>(rows: Arc<Vec<R>>) -> Page<'a> {
        Page { rows: Box::new(rows), next_cursor: None }
    }

    pub(super) fn row(&self, at: usize) -> Option<&dyn Row> {
        self.rows.row(at)
    }

    pub(super) fn count(&self) -> usize {
        Rows::count(&*self.rows)
    }

    pub(super) fn rows(&self) -> impl Iterator<Item = &dyn Row> {
        (0..).map_while(move |at| self.row(at)).inspect(|_| yielding::step())
    }
}
