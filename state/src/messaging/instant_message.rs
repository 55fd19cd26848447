//! Texts between extensions.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{TEXT_BYTES_MAX, TEXTS_MAX};
use crate::config::{Kind, Reference, Resource, Unfit, check_name};
use crate::ids::ClusterTime;

/// A text (RFC 3428) that no phone of its addressee has taken yet.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Text {
    /// Later ones have higher ones.
    #[n(1)]
    pub id: String,
    /// Who wrote it.
    #[n(2)]
    pub from: String,
    /// For whom it is.
    #[n(3)]
    pub to: String,
    /// When it came.
    #[n(4)]
    #[schema(value_type = u64)]
    pub time: ClusterTime,
    /// Its media type.
    #[n(5)]
    pub kind: String,
    /// What it says.
    #[n(6)]
    pub body: String,
}

impl Resource for Text {
    const NOUN: &'static str = "text";
    const KEY: &'static str = "id";
    const MAX: usize = TEXTS_MAX;
    const GOES_ALONG: bool = true;

    fn key(&self) -> &str {
        &self.id
    }

    fn check(&self) -> Result<(), Unfit> {
        check_name("id", &self.id)?;
        let fits = self.kind.len() <= 128 && self.body.len() <= TEXT_BYTES_MAX;
        if fits { Ok(()) } else { Err(Unfit::new("body", format!("is longer than {TEXT_BYTES_MAX} bytes"))) }
    }

    fn refers_to(&self) -> Vec<Reference> {
        let extension = |number: &String| Reference { kind: Kind::Extension, key: number.clone() };
        let mut both = vec![extension(&self.from), extension(&self.to)];
        both.dedup();
        both
    }
}
