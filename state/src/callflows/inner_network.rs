//! Networks of the provider's own that customers' flows may reach.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::INNER_NETWORKS_MAX;
use crate::config::{Resource, Unfit};
use crate::trunks::trunk::Network;

/// A network that is not public, and in which the step `http` may ask servers all the same. All others are refused, so that no customer reaches
/// into the provider's own house.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct InnerNetwork {
    /// Such as `10.20.0.0/16`.
    #[n(1)]
    pub network: String,
}

impl Resource for InnerNetwork {
    const NOUN: &'static str = "inner network";
    const KEY: &'static str = "network";
    const IS_OF_PROVIDER: bool = true;
    const MAX: usize = INNER_NETWORKS_MAX;

    fn key(&self) -> &str {
        &self.network
    }

    fn is_granted(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), Unfit> {
        self.network
            .parse::<Network>()
            .map(drop)
            .map_err(|why| Unfit::new("network", format!("is odd: {why}")))
    }
}

impl InnerNetwork {
    /// Its addresses.
    pub fn addresses(&self) -> Option<Network> {
        self.network.parse().ok()
    }
}
