//! The JSON types of the change history.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

/// One action that has changed the configuration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ChangeView {
    /// ID. Identifies the action for an undo. Example: `17`.
    pub id: u64,
    /// Time. When the action took place.
    #[schema(format = DateTime)]
    pub at: String,
    /// Principal. The author: `user:<email>`, `token:<id>`, `extension:<number>` for a phone, or `node:<name>` for
    /// Tandem itself. A customer sees `provider` for all staff. Example: `"extension:101"`.
    pub principal: String,
    /// Fields. The changes that you may read.
    pub fields: Vec<FieldChange>,
    /// Truncated. The action has changed further resources. Read it by its ID for all of them.
    pub truncated: bool,
    /// Obstacle to an undo. Why nobody can undo the action, or null. Example: `"it has changed a secret"`.
    pub irreversible: Option<String>,
}

/// The change of one field, or a resource that was created or deleted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FieldChange {
    /// Tenant. The resource's owner, or null for the provider. Example: `"acme"`.
    pub tenant: Option<String>,
    /// Kind. The type of the resource, such as `tenant`, `extension` or `ring_group`. Example: `"extension"`.
    pub kind: String,
    /// Key. The resource's name, number or address. Empty after an erasure. Example: `"101"`.
    pub key: String,
    /// Display name. The resource's name for people, if it has one besides its key. Example: `"Front desk"`.
    pub display_name: Option<String>,
    /// Path. The field, with a dot before a nested one. Empty for the whole resource. Example: `"forward.always"`.
    pub path: String,
    /// Before. The former value, or null if there was none. Example: `"102"`.
    pub before: Value,
    /// After. The new value, or null if there is none. Example: `"+447700900123"`.
    pub after: Value,
    /// Hidden. Both values are left out, because they are secret, too large or erased.
    pub hidden: bool,
}
