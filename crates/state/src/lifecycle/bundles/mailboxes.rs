//! The bundles of a mailbox: their counts, and their way through the trash.

use super::command::store;
use super::{Bundle, BundleKey, BundleKind, Bundles};
use crate::config::Kind;
use crate::ids::TenantId;
use crate::tables::{ResourceChange, State};
use crate::trash::TrashEntry;

const MAILBOX_KINDS: [Kind; 2] = [Kind::Extension, Kind::SharedMailbox];

impl Bundles {
    pub fn of_mailbox(
        &self,
        tenant: TenantId,
        mailbox: &str,
    ) -> impl Iterator<Item = (BundleKey, &Bundle)> + use<'_> {
        let rows =
            self.by_mailbox.range((tenant, mailbox.to_owned(), 0)..=(tenant, mailbox.to_owned(), u64::MAX));
        rows.filter_map(move |((_, _, number), ())| Some(((tenant, *number), self.get((tenant, *number))?)))
    }

    /// Whether any mailbox of the tenant has a bundle.
    pub fn has_messages(&self, tenant: TenantId) -> bool {
        self.by_mailbox
            .range((tenant, String::new(), 0)..)
            .next()
            .is_some_and(|((of, _, _), ())| *of == tenant)
    }

    /// The numbers of a mailbox's new and old voice messages.
    pub fn voicemail_counts(&self, tenant: TenantId, mailbox: &str) -> (usize, usize) {
        let voice =
            self.of_mailbox(tenant, mailbox).filter(|(_, one)| matches!(one.kind, BundleKind::Voicemail(_)));
        voice.filter_map(|(_, one)| one.contents.as_ref()).fold((0, 0), |(new, old), one| {
            (new + one.unheard as usize, old + one.count.saturating_sub(one.unheard) as usize)
        })
    }

    /// The bundles that return with an entry of the trash.
    pub fn in_trash<'a>(&'a self, entry: &'a TrashEntry) -> impl Iterator<Item = (BundleKey, &'a Bundle)> {
        self.of_tenant(entry.owner).filter(|(_, bundle)| match entry.kind {
            Kind::Tenant => bundle.deleted.is_none(),
            _ => bundle.was_deleted_with(entry),
        })
    }
}

impl Bundle {
    pub(super) fn was_deleted_with(&self, entry: &TrashEntry) -> bool {
        MAILBOX_KINDS.contains(&entry.kind)
            && (self.kind.mailbox(), self.deleted) == (Some(entry.key.as_str()), Some(entry.deleted))
    }
}

/// A later mailbox with the same number must not get the messages.
pub(crate) fn follow_mailbox(state: &mut State, change: ResourceChange<'_>) {
    if MAILBOX_KINDS.into_iter().any(|kind| change.removes(kind)) {
        let deleted = Some(state.time);
        for (key, bundle) in state.bundles.clone().of_mailbox(change.owner, change.key) {
            store(state, key, Bundle { deleted, ..bundle.clone() });
        }
    }
}

pub(crate) fn restore_mailbox(state: &mut State, entry: &TrashEntry) {
    for (key, bundle) in state.bundles.clone().in_trash(entry).filter(|(_, one)| one.deleted.is_some()) {
        store(state, key, Bundle { deleted: None, ..bundle.clone() });
    }
}
