//! The JSON type for tenant files.

use serde::{Deserialize, Serialize};
use tandem_state::config::Object;
use utoipa::ToSchema;

use crate::time::rfc3339;

/// A tenant's file: an audio prompt, or a PDF to send by fax.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ObjectView {
    /// Name. The name by which call flows refer to the file. Example: `"welcome"`.
    pub name: String,
    /// Display name. The name that people see. Omitted if there is none. Example: `"Welcome Message"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub display_name: Option<String>,
    /// Size. The file's size in bytes. Example: `48044`.
    pub bytes: u64,
    /// Hash. The SHA-256 hash of the content.
    /// Example: `"9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"`.
    pub hash: String,
    /// Uploaded. When this content was uploaded.
    #[schema(format = DateTime)]
    pub created: String,
    /// Text. The text from which text-to-speech made the audio. Empty for an upload. Example: `"Welcome to Acme."`.
    #[serde(default)]
    pub text: String,
}

impl From<&Object> for ObjectView {
    fn from(object: &Object) -> ObjectView {
        ObjectView {
            name: object.name.clone(),
            display_name: object.display_name.clone(),
            bytes: object.bytes,
            hash: object.hash.to_string(),
            created: rfc3339(object.created),
            text: object.text.clone(),
        }
    }
}
