//! Fencing, checked just before a message is sent. A node signals for its calls only while it holds its lease. It sends
//! no request that a later owner has superseded, and none for a call that is being handed over. The rules are in
//! [`tandem_switching::failover::authority`].

use std::sync::Arc;

use tandem_cluster::{Cluster, Lease};
use tandem_switching::failover::authority::{Asked, asked, is_outdated, may_be_said_without};
use tandem_transport::sip::{Gate, Path};

use crate::sip::dialogs::Dialogs;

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

    fn may_ask(&self, asked: &Asked) -> bool {
        !is_outdated(&self.cluster.view(), asked) && !self.is_held_back(asked)
    }

    fn is_held_back(&self, asked: &Asked) -> bool {
        self.dialogs.owner(asked.leg.into()).is_some_and(|owner| owner.holds_back(asked))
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
            true => asked(message).is_none_or(|asked| self.may_ask(&asked)),
            false => may_be_said_without(message),
        }
    }

    fn epoch(&self) -> Option<u64> {
        self.lease.epoch().filter(|_| self.lease.holds()).map(|epoch| epoch.0)
    }
}
