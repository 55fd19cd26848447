//! The open erasures, as they bear on bundles. `apply` cannot read an index, so a job carries them out afterwards.

use std::sync::Arc;

use super::{Bundle, BundleKey, BundleKind, BundleRow, Bundles};
use crate::privacy::{Erasure, Privacy};
use crate::tables::State;

#[derive(Debug, Clone, Copy)]
pub struct BundleErasures<'a> {
    bundles: &'a Bundles,
    privacy: &'a Privacy,
}

impl<'a> BundleErasures<'a> {
    pub fn of(state: &'a State) -> BundleErasures<'a> {
        BundleErasures { bundles: &state.bundles, privacy: &state.privacy }
    }

    /// The erasures that have yet to be carried out in a bundle, latest first.
    pub fn due(
        self,
        (tenant, _): BundleKey,
        bundle: &'a Bundle,
    ) -> impl Iterator<Item = (u64, &'a Arc<Erasure>)> {
        let open = self.privacy.open_erasures().take_while(|(id, _)| *id > bundle.erasure);
        open.filter(move |(_, erasure)| {
            erasure.tenant == tenant && bundle.contents.is_some() && is_erasable(bundle)
        })
    }

    pub fn is_due(self, key: BundleKey, bundle: &'a Bundle) -> bool {
        self.due(key, bundle).next().is_some()
    }

    /// Whether an erasure that is due removes the row. Readers must skip such a row.
    pub fn covers(self, key: BundleKey, row: &BundleRow) -> bool {
        let due = self.bundles.get(key).into_iter().flat_map(|bundle| self.due(key, bundle));
        due.filter_map(|(_, one)| one.person.as_ref()).any(|person| row.names(person))
    }

    /// The bundles of the tenants that have an open erasure, each with the ID of that erasure.
    pub fn bundles(self) -> impl Iterator<Item = (u64, BundleKey, &'a Bundle)> {
        self.privacy.open_erasures().flat_map(move |(id, erasure)| {
            self.bundles
                .of_tenant(erasure.tenant)
                .filter(|(_, bundle)| is_erasable(bundle))
                .map(move |(key, bundle)| (id, key, bundle))
        })
    }

    /// Whether the index of any bundle may still name the person of an open erasure.
    pub fn is_any_due(self) -> bool {
        self.bundles().any(|(id, _, bundle)| id > bundle.erasure && bundle.contents.is_some())
    }
}

/// An erasure leaves invoices as they are.
fn is_erasable(bundle: &Bundle) -> bool {
    bundle.kind != BundleKind::Invoices
}
