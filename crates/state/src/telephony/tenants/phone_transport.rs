//! The SIP transport that provisioning gives to phones.

use serde::{Deserialize, Serialize};
use tandem_callflow::{Message, message};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::legacy;
use crate::config::{Device, Tenant};
use crate::ids::TenantId;
use crate::nodes::{NodeRecord, Role};
use crate::registrations::Transport;
use crate::tables::State;

/// The SIP transport of provisioned phones. `auto` removes an earlier choice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum PhoneTransport {
    #[n(1)]
    Auto,
    #[n(2)]
    Udp,
    #[n(3)]
    Tcp,
    #[n(4)]
    Tls,
}

impl PhoneTransport {
    fn transport(self) -> Option<Transport> {
        match self {
            PhoneTransport::Auto => None,
            PhoneTransport::Udp => Some(Transport::Udp),
            PhoneTransport::Tcp => Some(Transport::Tcp),
            PhoneTransport::Tls => Some(Transport::Tls),
        }
    }

    /// The transport of a new tenant: TLS, if phones can verify every node.
    pub(crate) fn of_new_tenant(state: &State) -> Option<PhoneTransport> {
        let mut nodes = full_nodes(state).peekable();
        let is_possible = !legacy::predates_phone_security(state) && nodes.peek().is_some();
        (is_possible && nodes.all(|node| is_trusted(state, node))).then_some(PhoneTransport::Tls)
    }

    /// The warning about a choice with which phones may not connect.
    pub(crate) fn warning(choice: Option<Self>, state: &State) -> Option<Message> {
        let transport = choice?.transport()?;
        let serving = || full_nodes(state).filter(|node| node.sip_port(transport).is_some());
        if serving().next().is_none() {
            return Some(match transport {
                Transport::Tls => message!(
                    transport_not_served,
                    "no node listens on this transport, so phones get no configuration"
                ),
                _ => message!(
                    transport_unavailable,
                    "no node listens on this transport, so phones get the nodes' first one"
                ),
            });
        }
        let is_doubtful = transport == Transport::Tls && !serving().all(|node| is_trusted(state, node));
        is_doubtful.then(|| message!(
            untrusted_certificates,
            "the cluster has no certificate for each node's name, so phones connect only if they trust those in the \
             nodes' files"
        ),
        )
    }
}

/// Whether a node serves TLS with a valid certificate of the cluster for its name.
fn is_trusted(state: &State, node: &NodeRecord) -> bool {
    let name = (TenantId::PROVIDER, crate::certificates::normalize_name(&node.sip_advertise));
    let certificate = state.certificates.by_name().get(&name);
    node.sip_port(Transport::Tls).is_some() && certificate.is_some_and(|one| one.valid(state.time).is_some())
}

fn full_nodes(state: &State) -> impl Iterator<Item = &NodeRecord> {
    state.nodes.records().values().filter(|node| node.role == Role::Full)
}

impl Device {
    /// The transport that the device or its tenant has chosen.
    pub fn chosen_transport(&self, tenant: &Tenant) -> Option<Transport> {
        self.transport.or(tenant.phone_transport)?.transport()
    }
}
