//! The node as a dry run sees it: every trunk answers, and nothing opens a connection or asks DNS.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use tandem_state::config::Proxy;
use tandem_state::screening::NumberSet;
use tandem_state::{CallId, ClusterTime, FileHash, Flow, NodeId, Transport};

use crate::context::{DecisionContext, Load};
use crate::endpoint::dialog::DialogId;
use crate::registrar::registration::BindingId;
use crate::routing::rating::LoadedRates;
use crate::routing::trunks::Hop;

/// An address for documentation (RFC 5737). No message is sent to it.
const NOWHERE: SocketAddr = SocketAddr::new(std::net::IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1)), 5060);

pub(super) struct StandIn<'a> {
    /// The real node, for the files that it has loaded.
    pub(super) node: &'a dyn DecisionContext,
    pub(super) rates: &'a [(FileHash, LoadedRates)],
}

impl DecisionContext for StandIn<'_> {
    fn has_dialog(&self, _: DialogId) -> bool {
        false
    }

    fn has_call(&self, _: CallId) -> bool {
        false
    }

    fn exact_expiry(&self, _: &BindingId) -> Option<ClusterTime> {
        None
    }

    fn calls(&self) -> usize {
        0
    }

    fn load(&self) -> Load {
        Load::Normal
    }

    fn is_draining(&self) -> bool {
        false
    }

    fn has_quorum(&self) -> bool {
        true
    }

    fn has_recent_quorum_contact(&self) -> bool {
        true
    }

    fn random(&self) -> u64 {
        0
    }

    fn connect(&self, to: SocketAddr, name: Option<&str>) -> Option<Flow> {
        let transport = if name.is_some() { Transport::Tls } else { Transport::Tcp };
        Some(Flow { node: NodeId::default(), transport, local: NOWHERE, remote: to, connection: 1 })
    }

    /// TCP needs no local socket of the address's family.
    fn hops(&self, _: &Proxy<'_>) -> Vec<Hop> {
        vec![Hop { transport: Transport::Tcp, address: NOWHERE }]
    }

    fn rate_deck(&self, file: FileHash) -> Option<LoadedRates> {
        let new = self.rates.iter().find(|(hash, _)| *hash == file);
        new.map(|(_, rates)| Arc::clone(rates)).or_else(|| self.node.rate_deck(file))
    }

    fn number_set(&self, file: FileHash) -> Option<Arc<NumberSet>> {
        self.node.number_set(file)
    }

    fn is_avoided(&self, _: SocketAddr) -> bool {
        false
    }
}
