//! A binding as a part of an index's key. It shares the row, and so needs no copies of the row's key.

use std::cmp::Ordering;
use std::sync::Arc;

use super::{Binding, BindingKey, BindingRow};
use crate::ids::TenantId;

/// It is ordered as its [`BindingRow`].
#[derive(Debug, Clone)]
pub struct ByRow(pub(super) Arc<Binding>);

impl ByRow {
    pub(super) fn row(&self) -> BindingRow {
        let (tenant, number, key) = self.place();
        (tenant, number.to_owned(), key.clone())
    }

    fn place(&self) -> (TenantId, &str, &BindingKey) {
        let spec = &self.0.spec;
        (spec.tenant, &spec.number, &spec.key)
    }
}

impl Ord for ByRow {
    fn cmp(&self, other: &ByRow) -> Ordering {
        self.place().cmp(&other.place())
    }
}

impl PartialOrd for ByRow {
    fn partial_cmp(&self, other: &ByRow) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for ByRow {
    fn eq(&self, other: &ByRow) -> bool {
        self.place() == other.place()
    }
}

impl Eq for ByRow {}
