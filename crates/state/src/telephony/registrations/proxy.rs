//! The SIP proxies and push servers through which many phones reach the nodes.

use std::net::{IpAddr, SocketAddr};

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::NewBinding;
use crate::config::{Common, Network, Resource, ValidationError, check_name};
use crate::ids::TenantId;

const NETWORKS_MAX: usize = 64;

/// A server that sends the SIP requests of many users. Its addresses are never banned, and are no phone's location.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SipProxy {
    /// Name. Identifies the server. Example: `"edge"`.
    #[n(1)]
    pub name: String,
    /// Networks. Up to 64 addresses or networks from which it sends. Example: `["192.0.2.16/30"]`.
    #[n(2)]
    #[schema(value_type = Vec<String>)]
    pub networks: Vec<Network>,
    /// Push server. The server registers in the place of mobile apps, so its `Via` headers name no phone. Otherwise
    /// Tandem takes a phone's address from the `Via` below the server's own.
    #[n(3)]
    pub push_server: bool,
}

impl Resource for SipProxy {
    const NOUN: &'static str = "SIP proxy";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = 32;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        let refuse = |why| Err(ValidationError::new("networks", why));
        if !(1..=NETWORKS_MAX).contains(&self.networks.len()) {
            return refuse(reason!(BadList, "must have 1 to {NETWORKS_MAX} networks"));
        }
        match self.networks.iter().find(|network| network.is_wide() || !network.is_well_formed()) {
            Some(network) => refuse(reason!(BadNetwork, "has {network}, which is too wide for one server")),
            None => Ok(()),
        }
    }
}

/// The server between a phone and the node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum Behind {
    /// A listed proxy, which has got the request from this address.
    #[n(1)]
    Proxy(#[n(1)] SocketAddr),
    /// A listed server that names no phone.
    #[n(2)]
    SharedAddress,
    /// A proxy that is not listed, and so counts as the phone's own address. The lowest `Via` names this host.
    #[n(3)]
    Unlisted(#[n(1)] Option<IpAddr>),
}

impl Behind {
    /// The address of a phone whose request has come from `source`, if it is known.
    pub fn phone_address(behind: Option<Behind>, source: SocketAddr) -> Option<SocketAddr> {
        match behind {
            Some(Behind::Proxy(address)) => Some(address),
            Some(Behind::SharedAddress) => None,
            Some(Behind::Unlisted(_)) | None => Some(source),
        }
    }

    /// The host from which the phone is likely to send RTP. A proxy carries only its SIP.
    pub fn rtp_host(self) -> Option<IpAddr> {
        match self {
            Behind::Proxy(address) => Some(address.ip()),
            Behind::SharedAddress => None,
            Behind::Unlisted(host) => host,
        }
    }
}

impl NewBinding {
    /// The phone's own public address, if it is known.
    pub fn phone_address(&self) -> Option<SocketAddr> {
        Behind::phone_address(self.behind, self.flow.remote)
    }
}

impl SipProxy {
    /// The listed server that has this address.
    pub fn at(common: &Common, address: IpAddr) -> Option<&SipProxy> {
        if common.config().sip_proxies.is_empty() {
            return None;
        }
        let mut all = common.all_of::<SipProxy>(TenantId::PROVIDER);
        all.find(|proxy| proxy.networks.iter().any(|network| network.contains(address)))
    }
}
