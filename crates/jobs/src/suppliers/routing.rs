//! Finds the supplier's connection to which numbers are routed.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::RemoteError;
use tandem_integrations::suppliers::api::{Destination, Supplier};
use tandem_integrations::suppliers::error::Result;
use tandem_state::config::NumberSupplier;
use tandem_state::{NodeRecord, Role, Transport};
use tokio::time::Instant;

/// The time after which a connection that Tandem manages is checked again.
const CHECK_INTERVAL: Duration = Duration::from_secs(600);

/// A connection has one transport, so it leads to the full nodes that share the first one's.
fn destination(cluster: &Cluster) -> Option<Destination> {
    let view = cluster.view();
    let full = view.nodes.records().values().filter(|node| node.role == Role::Full);
    let listeners: Vec<_> = full.filter_map(listener).collect();
    let transport = listeners.first()?.0;
    let nodes = listeners.into_iter().filter(|one| one.0 == transport).map(|one| one.1).collect();
    Some(Destination { name: format!("tandem-{}", cluster.cluster_id()), transport, nodes })
}

fn listener(node: &NodeRecord) -> Option<(&'static str, (String, u16))> {
    let access = node.phone_access.as_ref()?;
    let transport = match access.transport {
        Transport::Udp => "udp",
        Transport::Tcp => "tcp",
        Transport::Tls => "tls",
        Transport::Ws | Transport::Wss => return None,
    };
    Some((transport, (node.sip_advertise.clone(), access.sip_port)))
}

struct Checked {
    settings: (NumberSupplier, Destination),
    id: String,
    at: Instant,
}

/// One supplier's connection. The lock keeps concurrent tasks from creating two.
type Slot = Arc<tokio::sync::Mutex<Option<Checked>>>;

/// The connections that Tandem manages, by supplier.
#[derive(Default)]
pub(super) struct Connections(Mutex<BTreeMap<String, Slot>>);

impl Connections {
    /// The ID of the configured connection, or else of the one that leads to the nodes.
    pub(super) async fn id(
        &self,
        cluster: &Cluster,
        supplier: &NumberSupplier,
        api: &impl Supplier,
    ) -> Result<String> {
        if !supplier.connection.is_empty() {
            return Ok(supplier.connection.clone());
        }
        let no_address =
            || RemoteError::from("no node has a SIP address for carriers; set the supplier's connection");
        let settings = (supplier.clone(), destination(cluster).ok_or_else(no_address)?);
        let slot = self.slot(&supplier.name);
        let mut known = slot.lock().await;
        if let Some(known) =
            known.as_ref().filter(|one| one.settings == settings && one.at.elapsed() < CHECK_INTERVAL)
        {
            return Ok(known.id.clone());
        }
        let id = api.connect(&settings.1).await?;
        *known = Some(Checked { settings, id: id.clone(), at: Instant::now() });
        Ok(id)
    }

    fn slot(&self, supplier: &str) -> Slot {
        let mut slots = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(slots.entry(supplier.to_owned()).or_default())
    }
}
