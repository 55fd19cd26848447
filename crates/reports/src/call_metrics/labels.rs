//! Bounds the values of the labels `tenant` and `trunk`.
//!
//! The replicated state decides which names have series of their own, so all nodes agree, and a sum across nodes is
//! complete.

use std::collections::BTreeSet;
use std::sync::Arc;

use tandem_state::config::{Rows, Tenant, Trunk};
use tandem_state::{State, TenantId};

/// The oldest tenants have series of their own.
const TENANTS_MAX: usize = 500;
/// The first trunks in name order have series of their own.
const TRUNKS_MAX: usize = 100;
/// The label of all others.
const OTHER: &str = "other";

#[derive(Clone, Default)]
pub(super) struct Labels {
    pub(super) tenants: Names,
    pub(super) trunks: Names,
    /// The tables from which the names were taken.
    tenant_rows: Rows<Tenant>,
    trunk_rows: Rows<Trunk>,
}

impl Labels {
    /// Updates the names if the tenants or trunks have changed.
    pub(super) fn follow(&mut self, state: &State) -> &Labels {
        if !self.tenant_rows.ptr_eq(&state.config().tenants) {
            self.tenant_rows = state.config().tenants.clone();
            self.tenants.choose(self.tenant_rows.values().map(|tenant| tenant.name.as_str()), TENANTS_MAX);
        }
        if !self.trunk_rows.ptr_eq(&state.config().trunks) {
            self.trunk_rows = state.config().trunks.clone();
            self.trunks.choose(self.trunk_rows.values().map(|trunk| trunk.name.as_str()), TRUNKS_MAX);
        }
        self
    }

    pub(super) fn tenant(&self, state: &State, id: TenantId) -> &str {
        state.tenant(id).map_or(OTHER, |tenant| self.tenants.of(&tenant.name))
    }
}

/// The values of one label.
#[derive(Clone, Default)]
pub(super) struct Names {
    /// The names that are counted separately at present.
    current: Arc<BTreeSet<String>>,
    /// These and the former ones. The recorder cannot delete a series, so this set has a limit too.
    ever: Arc<BTreeSet<String>>,
}

impl Names {
    fn choose<'a>(&mut self, names: impl Iterator<Item = &'a str>, limit: usize) {
        let (ever, mut current) = (Arc::make_mut(&mut self.ever), BTreeSet::new());
        for name in names.take(limit) {
            if ever.contains(name) || (ever.len() < 2 * limit && ever.insert(name.to_owned())) {
                current.insert(name.to_owned());
            }
        }
        self.current = Arc::new(current);
    }

    /// The label for a name.
    pub(super) fn of(&self, name: &str) -> &str {
        self.current.get(name).map_or(OTHER, String::as_str)
    }

    /// Every label that may have a series.
    pub(super) fn all(&self) -> impl Iterator<Item = &str> {
        self.ever.iter().map(String::as_str).chain([OTHER])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_beyond_the_limit_share_one_label_however_often_they_change() {
        let mut names = Names::default();
        names.choose(["a", "b", "c"].into_iter(), 2);
        assert_eq!(["a", "b", "c"].map(|name| names.of(name)), ["a", "b", OTHER]);
        names.choose(["b", "c"].into_iter(), 2);
        assert_eq!(["a", "b", "c"].map(|name| names.of(name)), [OTHER, "b", "c"]);
        names.choose(["d", "e"].into_iter(), 2);
        assert_eq!(["d", "e"].map(|name| names.of(name)), ["d", OTHER]);
        assert_eq!(names.all().collect::<Vec<_>>(), ["a", "b", "c", "d", OTHER]);
    }
}
