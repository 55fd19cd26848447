//! Exit notices. After the watchdog has reaped a node's process, it notifies the other members, so that they need not
//! wait for the lease to expire.
//!
//! The process gives its [`ExitNotice`] to the watchdog in advance. The notice is authenticated as the node itself: it
//! is sent over mutual TLS with the node's certificate, identifies the exact process that the members know, and ends
//! only that process's lease.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use tandem_encoding::Record;
use tandem_encoding::encode;
use tandem_state::{Command, Incarnation, NodeId, State};
use tokio::io::AsyncWriteExt;

use crate::node::Node;
use crate::rpc::handshake::{Client, HandshakeError};
use crate::rpc::net;
use crate::rpc::wire::{Frame, Kind, read};
use crate::rpc::{Lane, Method};
use crate::security::secrets::Secrets;
use crate::version::read_message;

/// The data that the watchdog needs to announce a process's exit. Opaque to other crates; it is passed through a pipe
/// as bytes.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ExitNotice {
    #[n(1)]
    client: Client,
    /// The other members and their addresses.
    #[n(2)]
    peers: Vec<(NodeId, String)>,
}

impl ExitNotice {
    /// Encodes the notice.
    pub fn to_bytes(&self) -> Vec<u8> {
        encode(self)
    }

    /// Decodes the output of [`ExitNotice::to_bytes`].
    pub fn from_bytes(bytes: &[u8]) -> Option<ExitNotice> {
        read_message(bytes).ok()
    }
}

/// The retry interval and the timeout for proposing `EndLease`.
const RETRY_INTERVAL: Duration = Duration::from_millis(20);
const COMMIT_TIMEOUT: Duration = Duration::from_secs(3);
/// The retry interval during an election, for which the dead node's calls are already waiting.
const LEADERLESS_INTERVAL: Duration = Duration::from_millis(2);

/// Notifies the members that the process has died, using the secrets in its data directory. Gives up after `wait`.
/// Returns how many members acknowledged.
pub async fn send_exit_notice(data: &Path, exit_notice: ExitNotice, wait: Duration) -> usize {
    let secrets = match Secrets::open(data, exit_notice.client.cluster, exit_notice.client.node) {
        Ok(secrets) => Arc::new(secrets),
        Err(error) => {
            tracing::warn!(%error, "cannot send the exit notice");
            return 0;
        }
    };
    let client = Arc::new(exit_notice.client);
    let notifications = exit_notice.peers.into_iter().map(|(peer, address)| {
        let (secrets, client) = (Arc::clone(&secrets), Arc::clone(&client));
        async move {
            let delivered = tokio::time::timeout(wait, notify_peer(&secrets, &client, peer, &address)).await;
            match delivered {
                Ok(Ok(())) => true,
                Ok(Err(error)) => {
                    tracing::info!(node = %peer, %error, "cannot deliver the exit notice to a member");
                    false
                }
                Err(_) => false,
            }
        }
    });
    futures_util::future::join_all(notifications).await.into_iter().filter(|delivered| *delivered).count()
}

async fn notify_peer(
    secrets: &Secrets,
    client: &Client,
    peer: NodeId,
    address: &str,
) -> Result<(), HandshakeError> {
    let stream = net::connect(address).await?;
    let mut link = secrets.tls().connect(stream, client.cluster, peer).await?;
    client.open(&mut link, Lane::Raft, peer).await?;
    let payload = encode(&client.start.incarnation).into();
    let mut buffer = BytesMut::new();
    let (kind, method) = (Kind::Request, Method::ProcessExited.byte());
    Frame { kind, id: 1, method, payload }.put(&mut buffer);
    link.write_all(&buffer).await?;
    link.flush().await?;
    buffer.clear();
    loop {
        let frame = read(&mut link, &mut buffer)
            .await?
            .ok_or_else(|| io::Error::from(io::ErrorKind::UnexpectedEof))?;
        match frame.kind {
            Kind::Done => return Ok(()),
            Kind::Failed => {
                return Err(io::Error::other(String::from_utf8_lossy(&frame.payload).into_owned()).into());
            }
            Kind::Keepalive | Kind::Request | Kind::OneWay => {}
        }
    }
}

/// Of the dead nodes that are not yet declared down, the one whose lease should end next. That is the one with the
/// fewest calls, because it would otherwise be chosen to take over another dead node's calls.
fn next_lease_to_end(view: &State, deaths: &BTreeMap<NodeId, Incarnation>) -> Option<NodeId> {
    let is_dead = |node: NodeId| {
        view.nodes.records().get(&node).map(|record| record.incarnation) == deaths.get(&node).copied()
    };
    let calls = |node: NodeId| view.calls.active().values().filter(|call| call.owner == node).count();
    let dead = deaths.keys().copied().filter(|node| is_dead(*node) && !view.nodes.is_down(*node));
    dead.min_by_key(|node| (calls(*node), *node))
}

impl Node {
    /// This process's exit notice.
    pub(crate) fn exit_notice(&self) -> ExitNotice {
        let view = self.shared.view.load();
        let others = view.nodes.records().values().filter(|record| record.id != self.id());
        let peers = others.map(|record| (record.id, record.cluster_address.clone())).collect();
        ExitNotice { client: self.peers.identity().clone(), peers }
    }

    /// Handles an exit notice from a member's watchdog by ending that member's lease.
    pub(crate) async fn on_exit_notice(&self, node: NodeId, incarnation: Incarnation) -> Result<(), String> {
        tracing::warn!(%node, %incarnation, "a node's watchdog reports that its process has died");
        metrics::counter!("tandem_death_notices_total").increment(1);
        self.shared.deaths().insert(node, incarnation);
        let ended = async {
            loop {
                let view = self.shared.view.load_full();
                let record =
                    view.nodes.records().get(&node).filter(|record| record.incarnation == incarnation);
                let Some(record) = record.filter(|_| !view.nodes.is_down(node)) else { return };
                if self.leader_hint().is_none_or(|leader| leader == node) {
                    tokio::time::sleep(LEADERLESS_INTERVAL).await;
                    continue;
                }
                if next_lease_to_end(&view, &self.shared.deaths()) == Some(node) {
                    let _ =
                        self.send_lease(Command::EndLease { node, epoch: record.epoch, incarnation }).await;
                }
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
        };
        tokio::time::timeout(COMMIT_TIMEOUT, ended)
            .await
            .map_err(|_| "no leader committed it in time".to_owned())
    }
}

#[cfg(test)]
mod tests {
    use tandem_state::config::{ConfigChange, Tenant};
    use tandem_state::*;

    use super::*;

    const OWNER: NodeId = NodeId(1);
    const IDLE: NodeId = NodeId(2);
    const FIRST: Incarnation = Incarnation(1);

    fn apply(state: &mut State, node: NodeId, command: Command) {
        let origin = Origin { node, incarnation: FIRST, seq: state.position + 1, low_water: 0 };
        let proposal =
            Proposal { origin, principal: Principal::Node(node), idempotency: None, command, client: None };
        let batch = Batch { stamp: ClusterTime(1_000), proposals: vec![proposal] };
        let applied = state.apply(state.position + 1, &batch);
        assert!(applied.outcomes[0].is_ok(), "{applied:?}");
    }

    fn start(state: &mut State, id: NodeId) {
        let node = NodeRecord {
            id,
            name: format!("n{}", id.0),
            site: "east".into(),
            role: Role::Full,
            incarnation: FIRST,
            epoch: NodeEpoch(1),
            cluster_address: format!("127.0.0.{}:7400", id.0),
            sip_advertise: format!("127.0.0.{}", id.0),
            api_url: format!("http://127.0.0.{}:8080", id.0),
            version: "1.0.0".into(),
            apply_version: 1,
            draining: false,
            drain_reason: String::new(),
            phone_access: None,
        };
        apply(state, id, Command::NodeStarted { node });
        let mark = DiskProgress::default();
        apply(state, id, Command::Renew { node_epoch: NodeEpoch(1), attempt: 1, lease_ms: 1_800, mark });
    }

    fn create_call(state: &mut State, owner: NodeId) {
        let tenant = Tenant {
            name: "acme".into(),
            domain: "acme.example".into(),
            timezone: "UTC".into(),
            currency: "GBP".into(),
            ..Tenant::default()
        };
        apply(state, owner, Command::Configure { changes: vec![ConfigChange::tenant(tenant)] });
        let party = |number: &str| Party { number: number.into(), name: String::new() };
        let attempt = Attempt {
            number: 1,
            to: party("102"),
            start: state.time,
            answer: None,
            end: None,
            quality: None,
            trunk: String::new(),
            by: None,
            charge: None,
            carriers: Vec::new(),
        };
        let call = NewCall {
            id: CallId(1),
            interaction: InteractionId(1),
            tenant: TenantId(1),
            owner,
            direction: CallDirection::Internal,
            from: party("101"),
            to: party("102"),
            start: state.time,
            program: Program { flow: String::new(), path: Vec::new(), recordings_done: 0, payer: None },
            change: CallChange { attempts: vec![attempt], ..CallChange::default() },
        };
        apply(state, owner, Command::CreateCall { node_epoch: NodeEpoch(1), call, invite: None });
    }

    #[test]
    fn of_two_dead_nodes_the_one_without_calls_loses_its_lease_first() {
        let mut state = State::default();
        start(&mut state, OWNER);
        start(&mut state, IDLE);
        create_call(&mut state, OWNER);
        let deaths = BTreeMap::from([(OWNER, FIRST), (IDLE, FIRST)]);

        assert_eq!(next_lease_to_end(&state, &deaths), Some(IDLE));
        apply(&mut state, OWNER, Command::EndLease { node: IDLE, epoch: NodeEpoch(1), incarnation: FIRST });
        assert_eq!(next_lease_to_end(&state, &deaths), Some(OWNER));
    }
}
