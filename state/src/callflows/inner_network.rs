//! The allowlist of private networks that tenants' webhooks and calendar URLs may reach (SSRF protection).

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::INNER_NETWORKS_MAX;
use crate::config::{Resource, ValidationError};
use crate::trunks::trunk::Network;

/// A private network that webhooks (the `http` step) and calendar URLs may reach. Tandem refuses all other private
/// addresses, so that tenants cannot send requests into the provider's internal network.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct InnerNetwork {
    /// Network. An IPv4 or IPv6 network in CIDR notation, or a single address. Example: `"10.20.0.0/16"`.
    #[n(1)]
    pub network: String,
}

impl Resource for InnerNetwork {
    const NOUN: &'static str = "inner network";
    const KEY: &'static str = "network";
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = INNER_NETWORKS_MAX;

    fn key(&self) -> &str {
        &self.network
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        self.network.parse::<Network>().map(drop).map_err(|why| {
            ValidationError::new("network", reason!(BadNetwork, "is invalid: {why}", was = "is odd: {why}"))
        })
    }
}

impl InnerNetwork {
    /// The parsed network, or `None` if it is invalid.
    pub fn addresses(&self) -> Option<Network> {
        self.network.parse().ok()
    }
}
