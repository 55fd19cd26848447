//! The JSON type for an entry of the trash.

use serde::{Deserialize, Serialize};
use tandem_state::State;
use tandem_state::config::Kind;
use tandem_state::trash::{DeletedResource, TrashEntry};
use utoipa::ToSchema;

use crate::time::rfc3339;
use crate::views::non_empty;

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
    /// Display name. The resource's name for people, if it has one besides its key. Example: `"Front desk"`.
    #[serde(default)]
    pub display_name: Option<String>,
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
    pub fn of(state: &State, id: u64, entry: &TrashEntry) -> TrashEntryView {
        let resource = state.trash.items_of(id).next().map(|item| &item.resource);
        TrashEntryView {
            id,
            tenant: Some(entry.tenant.clone()).filter(|name| !name.is_empty()),
            kind: kind_name(entry.kind),
            key: entry.key.clone(),
            display_name: match resource {
                Some(DeletedResource::VoicemailMessage(one)) => {
                    Some(format!("{} → {}", one.from, one.extension))
                }
                _ => resource.map(label_of).filter(|label| *label != entry.key).and_then(non_empty),
            },
            deleted: rfc3339(entry.deleted),
            deleted_by: entry.deleted_by.as_ref().map(|by| super::principal(state, by)),
            expires: rfc3339(entry.expires(state)),
            audio_files: state.trash.items_of(id).filter(|item| item.resource.audio().is_some()).count()
                + state
                    .bundles
                    .in_trash(entry)
                    .filter_map(|(_, one)| Some(one.contents.as_ref()?.count as usize))
                    .sum::<usize>(),
            needs_operator: resource.is_some_and(DeletedResource::needs_operator),
        }
    }
}

/// Empty for a resource that only has its key.
fn label_of(resource: &DeletedResource) -> &str {
    match resource {
        DeletedResource::Callflow(one) => one.label(),
        DeletedResource::Conference(one) => one.label(),
        DeletedResource::Contact(one) => one.display_name(),
        DeletedResource::Extension(one) => &one.name,
        DeletedResource::HolidayList(one) => one.display_name.as_deref().unwrap_or_default(),
        DeletedResource::IdentityProvider(one) => one.shown_name(),
        DeletedResource::KeyProfile(one) => &one.display_name,
        DeletedResource::Location(one) => one.label(),
        DeletedResource::SharedMailbox(one) => &one.name,
        DeletedResource::NightMode(one) => one.display_name.as_deref().unwrap_or_default(),
        DeletedResource::Object(one) => one.label(),
        DeletedResource::Plan(one) => one.label(),
        DeletedResource::Product(one) => one.label(),
        DeletedResource::Queue(one) => one.label(),
        DeletedResource::RingGroup(one) => &one.display_name,
        DeletedResource::Rota(one) => &one.display_name,
        DeletedResource::Tenant(one) => one.label(),
        DeletedResource::User(one) => &one.name,
        DeletedResource::ChatGroup(one) => &one.title,
        _ => "",
    }
}

/// A resource type as one word in lower case, such as `rate_deck`.
pub fn kind_name(kind: Kind) -> String {
    kind.noun().to_ascii_lowercase().replace(|c: char| !c.is_ascii_alphanumeric(), "_")
}
