//! Imported rate deck versions, each of which takes effect at a given time.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::RATE_TABLES_MAX;
use crate::config::{Kind, Reference, Resource, ValidationError};
use crate::ids::{ClusterTime, FileHash};

/// An imported version of a rate deck. Its rates are in a file that is replicated to all nodes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RateTable {
    /// ID. The deck's name, `@`, and `since` padded to 15 digits. Example: `"carrier-a@001798761600000"`.
    #[n(1)]
    pub id: String,
    /// Rate deck. The name of the deck that this is a version of. Example: `"carrier-a"`.
    #[n(2)]
    pub deck: String,
    /// Effective time. In milliseconds since the Unix epoch. Calls that start at or after it use these rates, until a
    /// later version takes effect. Example: `1798761600000`.
    #[n(3)]
    #[schema(value_type = u64)]
    pub since: ClusterTime,
    /// Rate count. The number of prefixes in this version. Example: `25000`.
    #[n(4)]
    pub rows: u32,
    /// File hash. Identifies the file with the encoded rates. Example:
    /// `"9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"`.
    #[n(5)]
    #[field(file)]
    #[schema(value_type = String)]
    pub file: FileHash,
    /// Backdated until. Set if `since` was in the past at the import. The carrier costs of the calls from `since` until
    /// this time are computed from this version when they are read. Example: `1799366400000`.
    #[n(83, since = 5)]
    #[calendar_date]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u64>)]
    pub backdated_until: Option<ClusterTime>,
}

impl RateTable {
    /// The IDs of one deck sort by time. A deck's name cannot contain `@`.
    pub fn id_of(deck: &str, since: ClusterTime) -> String {
        format!("{deck}@{:015}", since.0)
    }
}

impl Resource for RateTable {
    const NOUN: &'static str = "rate table";
    const KEY: &'static str = "id";
    const PROVIDER_OWNED: bool = true;
    const CASCADES: bool = true;
    const MAX: usize = RATE_TABLES_MAX;

    fn key(&self) -> &str {
        &self.id
    }

    fn check(&self) -> Result<(), ValidationError> {
        let id_matches = self.id == RateTable::id_of(&self.deck, self.since);
        if id_matches {
            Ok(())
        } else {
            Err(ValidationError::new("id", reason!(Mismatch, "is not that of its deck and time")))
        }
    }

    fn refers_to(&self) -> Vec<Reference> {
        vec![Reference { kind: Kind::RateDeck, key: self.deck.clone() }]
    }
}
