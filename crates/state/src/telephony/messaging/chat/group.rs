//! Chat groups: named conversations between several extensions.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::billing::address::check_line;
use crate::config::{Kind, Reference, Resource, ValidationError, check_name};

const GROUPS_MAX: usize = 50_000;
const MEMBERS_MAX: usize = 200;

/// A group of extensions that chat together. Only its members read its messages.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ChatGroup {
    /// Name. Identifies the group, and starts with a letter. Phones write to the group at `sip:NAME@DOMAIN`.
    /// Example: `"sales"`.
    #[n(1)]
    pub name: String,
    /// Title. The name that the console shows, up to 128 bytes. If omitted, it shows the name. Example: `"Sales team"`.
    #[n(2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub title: String,
    /// Members. Up to 200 extensions. A member sees the messages that were sent since it joined.
    /// Example: `["101", "102"]`.
    #[n(3)]
    pub members: Vec<String>,
}

impl Resource for ChatGroup {
    const NOUN: &'static str = "chat group";
    const KEY: &'static str = "name";
    const MAX: usize = GROUPS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        if !self.name.starts_with(|first: char| first.is_ascii_alphabetic()) {
            return Err(ValidationError::new(
                "name",
                reason!(
                    BadName as needs_first_letter,
                    "must start with a letter, so that it is no phone number"
                ),
            ));
        }
        check_line("title", &self.title)?;
        if self.members.len() > MEMBERS_MAX {
            return Err(ValidationError::new(
                "members",
                reason!(BadList as at_most(most = MEMBERS_MAX), "must be at most {MEMBERS_MAX} extensions"),
            ));
        }
        if self.members.iter().collect::<BTreeSet<_>>().len() < self.members.len() {
            return Err(ValidationError::new(
                "members",
                reason!(Duplicate, "must name each extension only once"),
            ));
        }
        Ok(())
    }

    fn refers_to(&self) -> Vec<Reference> {
        self.members.iter().map(|number| Reference { kind: Kind::Extension, key: number.clone() }).collect()
    }

    fn concerns_extension(&self, extension: &str) -> bool {
        self.members.iter().any(|member| member == extension)
    }
}
