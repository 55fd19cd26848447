//! SIP trunks to customers' PBXs, each of which connects as an extension.

use std::net::SocketAddr;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::billing::terms::{FraudThresholds, is_default};
use crate::bounds::CALLS_PER_MINUTE;
use crate::config::{Extension, Network, ValidationError, check_e164};

/// A SIP trunk to a customer's PBX. The DIDs that route to its extension belong to the PBX: Tandem puts the called DID
/// in the Request-URI, and the PBX can present any of them as its caller ID.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Pbx {
    /// PBX address. The IP address and UDP port of the PBX, unique in the cluster. Tandem sends calls there, and
    /// accepts calls from exactly there without credentials. If empty, the PBX registers like a phone.
    /// Example: `"192.0.2.7:5060"`.
    #[n(1)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub address: String,
    /// Channels. The maximum number of concurrent calls, inbound and outbound together. If omitted, there is no limit.
    /// Example: `30`.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub channels: Option<u32>,
    /// Burst channels. How many calls beyond `channels` are accepted, for up to 15 minutes. Requires `channels`.
    /// Example: `5`.
    #[n(3)]
    #[serde(skip_serializing_if = "is_default")]
    pub burst: u32,
    /// Failover number. The E.164 number that receives the PBX's calls while the PBX is unreachable or full. The tenant
    /// pays for these calls. If empty, callers get 480. Example: `"+442079460123"`.
    #[n(4)]
    #[field(dialled = Destination)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub when_down: String,
    /// Fraud detection. The thresholds at which Tandem blocks the PBX's outbound calls. An omitted threshold comes from
    /// the tenant's `guard`. If neither sets `calls_per_minute`, it is three for each channel, and at least 30.
    #[n(5)]
    #[serde(skip_serializing_if = "is_default")]
    pub guard: FraudThresholds,
    /// Source networks. Up to 16 IP addresses or CIDR networks from which calls are accepted as the PBX's without
    /// credentials, on any port and transport. No trunk or other PBX may have an address in them. If omitted, an
    /// existing PBX keeps its networks. Example: `["198.51.100.0/28"]`.
    #[n(220, since = 5)]
    #[schema(value_type = Option<Vec<String>>)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub networks: Option<Vec<Network>>,
}

/// Calls per minute that a busy office starts on one channel.
const CALLS_PER_CHANNEL: u32 = 3;
const NETWORKS_MAX: usize = 16;

impl Pbx {
    /// The PBX's effective fraud thresholds, given the tenant's.
    pub(crate) fn fraud_thresholds(&self, tenant_thresholds: FraudThresholds) -> FraudThresholds {
        let by_channels = self.channels.unwrap_or(0).saturating_mul(CALLS_PER_CHANNEL).max(CALLS_PER_MINUTE);
        FraudThresholds {
            calls_per_minute: self
                .guard
                .calls_per_minute
                .or(tenant_thresholds.calls_per_minute)
                .or(Some(by_channels)),
            new_countries: self.guard.new_countries.or(tenant_thresholds.new_countries),
            calls_at_once: self.guard.calls_at_once.or(tenant_thresholds.calls_at_once),
            cost_per_hour: self.guard.cost_per_hour.or(tenant_thresholds.cost_per_hour),
        }
    }

    pub(crate) fn check(&self) -> Result<(), ValidationError> {
        self.guard.check("pbx")?;
        let networks = self.source_networks();
        let is_odd = |one: &Network| {
            one.is_wide() || networks.iter().filter(|other| one.overlaps(**other)).count() > 1
        };
        if networks.len() > NETWORKS_MAX || networks.iter().any(is_odd) {
            let why = reason!(
                BadNetwork as bad_pbx_networks(most = NETWORKS_MAX),
                "can have up to {NETWORKS_MAX} `networks` that do not overlap, none wider than /8 (IPv4) or /16 \
                 (IPv6)"
            );
            return Err(ValidationError::new("pbx", why));
        }
        if !self.address.is_empty() && self.static_address().is_none() {
            return Err(ValidationError::new(
                "pbx",
                reason!(BadHost as expects(example = "203.0.113.7:5060"), "has an address that is not like {example}"),
            ));
        }
        if self.burst > 0 && self.channels.is_none() {
            return Err(ValidationError::new(
                "pbx",
                reason!(
                    Required,
                    "has a `burst` but no `channels`",
                    was = "has a burst, and no `channels` that it goes beyond"
                ),
            ));
        }
        match self.when_down.is_empty() || check_e164("pbx", &self.when_down).is_ok() {
            true => Ok(()),
            false => Err(ValidationError::new(
                "pbx",
                reason!(BadNumber as not_e164, "has a `when_down` that is not E.164: '+' and 1 to 15 digits"),
            )),
        }
    }

    /// The maximum number of concurrent calls, including burst channels.
    pub fn calls_max(&self) -> u32 {
        self.channels.map_or(u32::MAX, |channels| channels.saturating_add(self.burst))
    }

    /// The networks from which the PBX calls without credentials.
    pub fn source_networks(&self) -> &[Network] {
        self.networks.as_deref().unwrap_or_default()
    }

    /// These settings with the former networks, if they omit theirs.
    pub(crate) fn keeping_networks(&self, former: Option<&Pbx>) -> Pbx {
        let networks = self.networks.clone().or_else(|| former?.networks.clone());
        Pbx { networks: networks.filter(|networks| !networks.is_empty()), ..self.clone() }
    }

    /// The PBX's static address, if it has one.
    pub fn static_address(&self) -> Option<SocketAddr> {
        self.address.parse().ok()
    }
}

impl Extension {
    /// Whether the submitted PBX settings differ from the stored ones.
    pub(super) fn changes_pbx(&self, former: Option<&Extension>) -> bool {
        let former = former.and_then(|former| former.pbx.as_deref());
        self.pbx.as_deref().map(|pbx| pbx.keeping_networks(former)).as_ref() != former
    }
}
