//! Imported price lists: each is a version of a rate deck from some time on.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::RATE_TABLES_MAX;
use crate::config::{Kind, Reference, Resource, Unfit};
use crate::ids::{ClusterTime, FileHash};

/// A version of a rate deck. Its rows are in a file that all nodes have.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RateTable {
    /// The deck and `since`: see [`RateTable::id_of`].
    #[n(1)]
    pub id: String,
    /// Of which rate deck.
    #[n(2)]
    pub deck: String,
    /// Calls that begin then or later have these prices, until a later one comes into force.
    #[n(3)]
    #[schema(value_type = u64)]
    pub since: ClusterTime,
    /// How many prefixes it has.
    #[n(4)]
    pub rows: u32,
    /// The encoded [`Rates`](crate::billing::rates::Rates).
    #[n(5)]
    #[schema(value_type = String)]
    pub file: FileHash,
}

impl RateTable {
    /// In the order of time for each deck. No name of a deck has an `@`.
    pub fn id_of(deck: &str, since: ClusterTime) -> String {
        format!("{deck}@{:015}", since.0)
    }
}

impl Resource for RateTable {
    const NOUN: &'static str = "rate table";
    const KEY: &'static str = "id";
    const IS_OF_PROVIDER: bool = true;
    const GOES_ALONG: bool = true;
    const MAX: usize = RATE_TABLES_MAX;

    fn key(&self) -> &str {
        &self.id
    }

    fn check(&self) -> Result<(), Unfit> {
        let is_its = self.id == RateTable::id_of(&self.deck, self.since);
        if is_its { Ok(()) } else { Err(Unfit::new("id", "is not that of its deck and time")) }
    }

    fn refers_to(&self) -> Vec<Reference> {
        vec![Reference { kind: Kind::RateDeck, key: self.deck.clone() }]
    }
}
