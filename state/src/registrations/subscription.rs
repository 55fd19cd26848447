//! Phones that show what others do.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{URI_MAX, WATCHES_MAX};
use crate::config::{Kind, Reference, Resource, Unfit, check_name};
use crate::ids::ClusterTime;

/// A subscription (RFC 6665): a phone is told of an extension. It is reached as its extension's registration says, wherever that leads.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Watch {
    /// Our tag in its dialog.
    #[n(1)]
    pub id: String,
    /// Whose phone it is.
    #[n(2)]
    pub by: String,
    /// Of whom it is told.
    #[n(3)]
    pub of: String,
    /// And what.
    #[n(4)]
    pub package: Package,
    /// Its `Contact`.
    #[n(5)]
    pub contact: String,
    /// Its `Call-ID`.
    #[n(6)]
    pub call_id: String,
    /// Its `From`, with its tag.
    #[n(7)]
    pub remote: String,
    /// Its `To`, without ours.
    #[n(8)]
    pub local: String,
    /// When it began.
    #[n(9)]
    #[schema(value_type = u64)]
    pub since: ClusterTime,
    /// When it is over, if the phone does not ask for more.
    #[n(10)]
    #[schema(value_type = u64)]
    pub until: ClusterTime,
    /// The lamp shows the setting of this code, such as `*42`, and not calls.
    #[n(11, since = 2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub code: String,
}

/// An event package.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize, ToSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum Package {
    /// Whether somebody rings or talks (RFC 4235).
    #[default]
    #[n(1)]
    Dialog,
    /// Messages in the voicemail (RFC 3842).
    #[n(2)]
    Messages,
    /// Whether somebody is there (RFC 3856).
    #[n(3)]
    Presence,
}

impl Resource for Watch {
    const NOUN: &'static str = "watch";
    const KEY: &'static str = "id";
    const MAX: usize = WATCHES_MAX;
    const GOES_ALONG: bool = true;

    fn key(&self) -> &str {
        &self.id
    }

    fn check(&self) -> Result<(), Unfit> {
        check_name("id", &self.id)?;
        let texts = [&self.contact, &self.call_id, &self.remote, &self.local, &self.code];
        let fits = |text: &&String| text.len() <= URI_MAX && !text.contains(['\r', '\n']);
        if texts.iter().all(fits) {
            Ok(())
        } else {
            Err(Unfit::new("contact", "or another header is too long"))
        }
    }

    fn refers_to(&self) -> Vec<Reference> {
        let extension = |number: &String| Reference { kind: Kind::Extension, key: number.clone() };
        let mut both = vec![extension(&self.by), extension(&self.of)];
        both.dedup();
        both
    }
}
