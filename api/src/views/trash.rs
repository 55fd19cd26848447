//! The JSON type for an entry of the trash.

use serde::{Deserialize, Serialize};
use tandem_state::State;
use tandem_state::config::Kind;
use tandem_state::trash::TrashEntry;
use utoipa::ToSchema;

use crate::time::rfc3339;

/// A deleted tenant or resource that can be restored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TrashEntryView {
    /// ID. Identifies the entry in the cluster. Later deletions have higher IDs. Example: `17`.
    pub id: u64,
    /// Tenant. The tenant's name at the deletion. `null` for a resource of the provider. Example: `"acme"`.
    pub tenant: Option<String>,
    /// Kind. The type of the resource, such as `tenant`, `extension` or `trunk`. Example: `"extension"`.
    pub kind: String,
    /// Key. The resource's name, number or address. Example: `"101"`.
    pub key: String,
    /// Deleted. When it was deleted.
    #[schema(format = DateTime)]
    pub deleted: String,
    /// Deleted by. The user or API token that deleted it, as in the audit log. `null` after that user's erasure.
    /// Example: `"user:ann@example.com"`.
    #[serde(default)]
    pub deleted_by: Option<String>,
    /// Expires. When Tandem purges the entry.
    #[schema(format = DateTime)]
    pub expires: String,
    /// Audio files. The voicemail messages, faxes and recordings that a restore brings back. Example: `3`.
    pub audio_files: usize,
    /// Needs an operator. Only an operator can restore or purge the entry, as for a DID.
    #[serde(default)]
    pub needs_operator: bool,
}

/// The result of a restore.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RestoredView {
    /// Left out. The resources that `skip_conflicts` has not restored, and that are deleted for good. After 1,000
    /// names, the last item counts the others. Example: `["number +442079460100"]`.
    pub left_out: Vec<String>,
}

impl TrashEntryView {
    pub(crate) fn of(state: &State, id: u64, entry: &TrashEntry) -> TrashEntryView {
        TrashEntryView {
            id,
            tenant: Some(entry.tenant.clone()).filter(|name| !name.is_empty()),
            kind: kind_name(entry.kind),
            key: entry.key.clone(),
            deleted: rfc3339(entry.deleted),
            deleted_by: entry.deleted_by.as_ref().map(|by| super::principal(state, by)),
            expires: rfc3339(entry.expires(state)),
            audio_files: state.trash.items_of(id).filter(|item| item.resource.audio().is_some()).count(),
            needs_operator: state
                .trash
                .items_of(id)
                .next()
                .is_some_and(|item| item.resource.needs_operator()),
        }
    }
}

/// A resource type as one word in lower case, such as `rate_deck`.
pub(super) fn kind_name(kind: Kind) -> String {
    kind.noun().to_ascii_lowercase().replace(|c: char| !c.is_ascii_alphanumeric(), "_")
}
