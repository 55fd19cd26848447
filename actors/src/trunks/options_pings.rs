//! OPTIONS pings to the trunks that enable them. An address that does not respond is avoided just like one whose calls
//! fail, so both share one record of reachability.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU16, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use tandem_callflow::Span;
use tandem_integrations::Egress;
use tandem_state::Counterpart;
use tandem_state::config::Trunk;
use tandem_state::{Flow, TenantId};
use tandem_switching::endpoint::Input;
use tandem_switching::endpoint::dialog::DialogId;
use tandem_switching::presence::blf::first_live_node;
use tandem_switching::routing::trunks;

use crate::sip::client::Client;

pub(crate) struct TrunkPings {
    client: Client,
    egress: Egress,
    /// The OPTIONS requests without a response.
    open: Mutex<HashMap<DialogId, OpenPing>>,
}

struct OpenPing {
    address: SocketAddr,
    /// The lowest status that any address of the trunk has given in this round.
    best_status: Arc<AtomicU16>,
}

const NO_RESPONSE: u16 = u16::MAX;

/// The interval between scans for trunks that are due for a ping.
const SCAN_INTERVAL: Duration = Duration::from_secs(1);
/// The timeout of a ping. The transaction retransmits a lost request within this time.
const PING_TIMEOUT: Duration = Duration::from_secs(5);

impl TrunkPings {
    pub(crate) fn new(client: Client, egress: Egress) -> TrunkPings {
        TrunkPings { client, egress, open: Mutex::default() }
    }

    fn with<T>(&self, act: impl FnOnce(&mut HashMap<DialogId, OpenPing>) -> T) -> T {
        act(&mut self.open.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Handles the response to a ping. A server that is out of service sends 503; any other status shows that it works.
    pub(crate) fn on_response(&self, dialog: DialogId, status: Option<u16>) {
        if let Some(ping) = self.with(|open| open.remove(&dialog)) {
            match status {
                Some(503) => self.client.env.hops.note_missed_ping(ping.address),
                _ => self.client.env.hops.mark_reachable(ping.address),
            }
            ping.best_status.fetch_min(status.unwrap_or(NO_RESPONSE), Ordering::Relaxed);
        }
    }
}

pub(crate) async fn serve(pings: Arc<TrunkPings>) {
    pings.client.node.cluster.until_reach(tandem_cluster::Reach::Everything).await;
    let mut last_ping: HashMap<String, Instant> = HashMap::new();
    loop {
        pings.client.node.cluster.polls().pause(SCAN_INTERVAL).await;
        let view = pings.client.node.cluster.view();
        let all = view.all_of::<Trunk>(TenantId::PROVIDER);
        let trunks: Vec<&Trunk> = all
            .filter(|trunk| trunk.is_in_service(&view) && !pings.client.env.hops.is_looking_up(trunk))
            .collect();
        last_ping.retain(|name, _| {
            view.find::<Trunk>(TenantId::PROVIDER, name).is_some_and(|trunk| trunk.is_in_service(&view))
        });
        let describe_fault = |trunk: &&Trunk| {
            Some(format!(
                "{} {}",
                trunk.name,
                trunks::unavailable_reason(&pings.client.env.context(&view), trunk)?
            ))
        };
        let takes_calls =
            |trunk: &&&Trunk| !trunk.prefixes.is_empty() || trunk.teams.is_some() || trunk.tenant.is_some();
        let faults = trunks.iter().filter(takes_calls).filter_map(describe_fault);
        pings.client.node.cluster.warn(
            "ways to carriers",
            faults,
            "check the trunk's `proxy`, then contact the carrier",
        );
        for trunk in trunks {
            let Some(Span(every_ms)) = trunk.options_ping else { continue };
            let is_due = |at: &Instant| at.elapsed() >= Duration::from_millis(every_ms);
            // Microsoft allows one ping a minute for each SBC name, which all nodes share.
            let is_own = trunk.teams.is_none() || first_live_node(&view) == Some(pings.client.node.id);
            if is_own && pings.client.node.lease.holds() && last_ping.get(&trunk.name).is_none_or(is_due) {
                last_ping.insert(trunk.name.clone(), Instant::now());
                ping(&pings, trunk);
            }
        }
    }
}

fn ping(pings: &Arc<TrunkPings>, trunk: &Trunk) {
    let view = pings.client.node.cluster.view();
    let ctx = pings.client.env.context(&view);
    let Some(lease_epoch) = ctx.lease.epoch else { return };
    let best_status = Arc::new(AtomicU16::new(NO_RESPONSE));
    let requests = trunks::pings(&ctx, trunk, &pings.client.product);
    // Without an address, the cause is DNS or the configuration, and not the carrier.
    let unsent = trunks::unavailable_reason(&ctx, trunk)
        .filter(|_| requests.is_empty())
        .map(|why| format!("it {why}"));
    let flows = requests.iter().map(|(.., flow)| flow.clone()).collect();
    for (dialog, message, flow) in requests {
        let (address, path) = (flow.remote, flow.clone());
        pings.with(|open| open.insert(dialog, OpenPing { address, best_status: Arc::clone(&best_status) }));
        pings.client.endpoints.send(Input::Request { message, flow, under: lease_epoch });
        let pings = Arc::clone(pings);
        tokio::spawn(async move {
            tokio::time::sleep(PING_TIMEOUT).await;
            let is_missed = pings.with(|open| open.remove(&dialog)).is_some();
            if is_missed && pings.client.node.cluster.view().nodes.is_flow_up(&path) {
                pings.client.env.hops.note_missed_ping(address);
            }
        });
    }
    if trunk.teams.is_some() || pings.client.node.cluster.is_leader() {
        tokio::spawn(report(
            pings.egress.clone(),
            trunk.name.clone(),
            trunk.teams.is_some(),
            best_status,
            unsent,
            flows,
        ));
    }
}

/// Stores the result as the trunk's last error, which raises an alert. A carrier may respond with any status, but Teams
/// carries no calls for an SBC whose pings it refuses.
async fn report(
    egress: Egress,
    trunk: String,
    is_teams: bool,
    best_status: Arc<AtomicU16>,
    unsent: Option<String>,
    flows: Vec<Flow>,
) {
    tokio::time::sleep(PING_TIMEOUT).await;
    // If the pings were turned off meanwhile, nothing would ever end the error.
    let view = egress.cluster().view();
    if view.find::<Trunk>(TenantId::PROVIDER, &trunk).is_none_or(|config| config.options_ping.is_none()) {
        return;
    }
    // A ping that was lost with the holder of the trunk's source says nothing about the carrier.
    if !flows.iter().all(|flow| view.nodes.is_flow_up(flow)) {
        return;
    }
    let error = match best_status.load(Ordering::Relaxed) {
        NO_RESPONSE if unsent.is_some() && !is_teams => unsent,
        NO_RESPONSE if !is_teams => Some("none of its addresses responds to OPTIONS".to_owned()),
        status if status < 300 || !is_teams => None,
        NO_RESPONSE => {
            Some("no Teams host responds to OPTIONS; check DNS, the firewall and the certificates".to_owned())
        }
        status => Some(format!(
            "Teams responds to OPTIONS with {status}; check the SBC name in the Teams admin center"
        )),
    };
    egress.report(Counterpart::of::<Trunk>(TenantId::PROVIDER, &trunk), error.as_deref());
}
