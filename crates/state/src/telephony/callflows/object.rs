//! Metadata of a tenant's files, such as prompts. The content is never in the Raft log.

use serde::{Deserialize, Serialize};
use tandem_callflow::GreetingKind;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::OBJECTS_MAX;
use crate::config::{Common, Kind, Reference, Resource, ValidationError, check_name};
use crate::ids::{ClusterTime, FileHash, TenantId};

/// A tenant's file, such as a prompt or a PDF to fax. The nodes store the content under its hash.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Object {
    /// Name. Identifies the file in the tenant, for example in a step's `prompt`. 1 to 63 letters, digits, `.`, `_` and
    /// `-`. Example: `"main-menu"`.
    #[n(1)]
    pub name: String,
    /// Display name. The name that the console shows, up to 128 bytes. Without one, it is `name`.
    /// Example: `"Main Menu"`.
    #[n(160, since = 5)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub display_name: Option<String>,
    /// Content hash. The SHA-256 of the content, as 64 hexadecimal digits.
    /// Example: `"9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"`.
    #[n(2)]
    #[field(file)]
    #[schema(value_type = String)]
    pub hash: FileHash,
    /// Size. The length of the content in bytes. Example: `48044`.
    #[n(3)]
    pub bytes: u64,
    /// Upload time. When the file was uploaded, in milliseconds since the Unix epoch. Example: `1798106400000`.
    #[n(4)]
    #[schema(value_type = u64)]
    pub created: ClusterTime,
    /// Text. The text from which text-to-speech made the audio. Empty for an upload. Example: `"Welcome to Acme."`.
    #[n(5, since = 4)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub text: String,
}

impl Object {
    /// The name of a mailbox's greeting, such as `101:busy`. No other file has a colon in its name.
    pub fn greeting_name(mailbox: &str, kind: GreetingKind) -> String {
        format!("{mailbox}:{}", kind.name())
    }

    /// The mailbox's number, if this is the name of a greeting.
    pub fn mailbox_in(name: &str) -> Option<&str> {
        let (mailbox, kind) = name.split_once(':')?;
        GreetingKind::named(kind).map(|_| mailbox)
    }

    /// The name that people see.
    pub fn label(&self) -> &str {
        self.display_name.as_deref().unwrap_or(&self.name)
    }

    /// The tenant's file that plays for the prompt `name`. `hold-music` stands for the tenant's music on hold.
    pub fn played_as<'a>(common: &'a Common, tenant: TenantId, name: &str) -> Option<&'a Object> {
        let chosen = (name == "hold-music").then(|| common.tenant(tenant)?.hold_music.as_deref()).flatten();
        chosen.and_then(|file| common.find(tenant, file)).or_else(|| common.find(tenant, name))
    }

    /// Whether a file with this name replaces one of Tandem's prompts.
    pub fn is_built_in_prompt(name: &str) -> bool {
        tandem_callflow::prompt::shipped(name).is_some()
    }
}

impl Resource for Object {
    const NOUN: &'static str = "object";
    const KEY: &'static str = "name";
    const MAX: usize = OBJECTS_MAX;
    const CASCADES: bool = true;

    fn key(&self) -> &str {
        &self.name
    }

    fn check(&self) -> Result<(), ValidationError> {
        crate::names::check(self.display_name.as_deref())?;
        check_name("name", &self.name)
    }

    fn check_at(&self, apply_version: u16) -> Result<(), ValidationError> {
        crate::names::check(self.display_name.as_deref())?;
        let mailbox =
            Object::mailbox_in(&self.name).filter(|_| !super::legacy::refuses_greeting_names(apply_version));
        check_name("name", mailbox.unwrap_or(&self.name))
    }

    fn refers_to(&self) -> Vec<Reference> {
        Reference::unless_empty(Kind::Extension, Object::mailbox_in(&self.name).unwrap_or_default()).collect()
    }

    fn takes_mailbox(&self, _: &str) -> bool {
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn apply_checks_the_display_name() {
        let is_valid = |display_name: String| {
            let file =
                Object { name: "welcome".into(), display_name: Some(display_name), ..Object::default() };
            file.check_at(5).is_ok()
        };
        assert_eq!(["Welcome".into(), "a\nb".into(), "a".repeat(1_000)].map(is_valid), [true, false, false]);
    }
}
