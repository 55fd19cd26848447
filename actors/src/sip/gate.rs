//! Fencing, checked just before a message is sent. A node signals for its calls only while it holds its lease. It sends
//! no request that a later owner or re-INVITE has superseded, and none for a call that is being handed over. The rules
//! are in [`tandem_switching::failover::authority`].

use std::sync::Arc;

use tandem_cluster::{Cluster, Lease};
use tandem_switching::failover::authority::{
    RequestOrigin, is_outdated, may_send_in_survival, may_send_while_fenced, request_origin,
};
use tandem_transport::sip::{Gate, Path};

use crate::sip::dialogs::Dialogs;

/// The STUN Binding request with which nodes test a SIP socket. Unlike a phone's keep-alive, it is answered without a
/// lease too, so that a node which has stepped back learns of its repair.
pub const SIP_PROBE: &[u8; 20] = b"\x00\x01\x00\x00\x21\x12\xa4\x42tandem-probe";

/// A Binding request that only a node with a lease answers, also in survival mode. It shows a lone node a quorum.
pub(crate) const LEASE_PROBE: &[u8; 20] = b"\x00\x01\x00\x00\x21\x12\xa4\x42tandem-lease";

/// Checks outgoing messages against this node's lease, its view of the Raft log and its calls.
pub(crate) struct Authority {
    lease: Lease,
    cluster: Cluster,
    dialogs: Arc<Dialogs>,
}

impl Authority {
    pub(crate) fn new(cluster: &Cluster, dialogs: Arc<Dialogs>) -> Self {
        Authority { lease: cluster.lease(), cluster: cluster.clone(), dialogs }
    }

    fn may_send_request(&self, request: &RequestOrigin) -> bool {
        !is_outdated(&self.cluster.view(), request) && !self.is_held_back(request)
    }

    fn is_held_back(&self, request: &RequestOrigin) -> bool {
        self.dialogs.owner(request.leg.into()).is_some_and(|owner| owner.holds_back(request))
    }
}

impl std::fmt::Debug for Authority {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Authority").field(&self.lease.holds()).finish()
    }
}

impl Gate for Authority {
    fn may_send(&self, _: &Path, message: &[u8]) -> bool {
        match self.lease.holds() {
            true => request_origin(message).is_none_or(|request| self.may_send_request(&request)),
            false if message.get(8..20) == SIP_PROBE.get(8..) => true,
            false if message.get(8..20) == LEASE_PROBE.get(8..) => false,
            false if self.cluster.is_surviving() => may_send_in_survival(message),
            false => may_send_while_fenced(message),
        }
    }

    fn epoch(&self) -> Option<u64> {
        self.lease.epoch().filter(|_| self.lease.holds()).map(|epoch| epoch.0)
    }
}
