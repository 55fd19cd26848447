//! Keeps a restarted node from giving a call the RTP port of another.
//!
//! The parties of the previous process's calls send to their ports until a re-INVITE reaches them. A new session on
//! such a port would accept them if they share a host with its own party, as a carrier's calls or an office's phones do.

use std::net::IpAddr;

use tandem_switching::failover::offered_media;

use crate::calls::Calls;

impl Calls {
    /// The addresses that this node's SDP may name.
    pub(super) fn rtp_addresses(&self) -> Vec<IpAddr> {
        let advertised = self.media.engine.advertised_address();
        let inside = self.settings.nat.as_ref().and_then(|nat| nat.local_of(advertised));
        [Some(advertised), self.settings.rtp_ipv6.map(Into::into), inside].into_iter().flatten().collect()
    }

    /// Acts before the process's first call, and not at its start, because the replica has caught up by then.
    pub(super) fn avoid_former_ports(&self) {
        self.media.first_call.call_once(|| {
            let (view, own) = (self.node.cluster.view(), self.rtp_addresses());
            let calls = view.calls.active().values();
            let ports: Vec<u16> = calls.flat_map(|call| offered_media::ports_at(&view, call, &own)).collect();
            self.media.engine.postpone_ports(ports);
        });
    }
}
