//! Requests that need neither the API nor a token: whoever may write to a node's data directory leaves a file there.
//! That user can read the node's keys anyway.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::Context;
use serde::{Deserialize, Serialize};
use tandem_cluster::Cluster;
use tandem_state::config::{ConfigChange, Token};
use tandem_state::{Command, Principal};

use crate::failure::refused;

const FOLDER: &str = "requests";
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Longer than the deadline of a proposal.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(15);

#[derive(Serialize, Deserialize)]
pub(crate) enum Request {
    /// Commits an operator token.
    Token { id: String, sha256: [u8; 32] },
    /// Gives the cluster addresses of other nodes, by name.
    PeerAddresses(Vec<(String, SocketAddr)>),
}

type Response = Result<(), String>;

/// Leaves a request for the running node, and waits for its response.
pub(crate) fn send(data: &Path, request: &Request) -> anyhow::Result<()> {
    let folder = data.join(FOLDER);
    let path = folder.join(format!("{}.request", std::process::id()));
    let (partial, response) = (path.with_extension("part"), path.with_extension("response"));
    let _ = std::fs::remove_file(&response);
    let leave = || -> std::io::Result<()> {
        if !folder.is_dir() {
            std::fs::create_dir(&folder)?;
        }
        std::fs::write(&partial, serde_json::to_vec(request)?)?;
        std::fs::rename(&partial, &path)
    };
    leave().with_context(|| format!("cannot write to the node's data directory {}", data.display()))?;
    let answer = await_response(&response);
    let _ = [&path, &response].map(std::fs::remove_file);
    match answer {
        Some(answer) => answer.map_err(|why| refused(why, "")),
        None => Err(refused("the node does not respond", "start it first")),
    }
}

fn await_response(path: &Path) -> Option<Response> {
    let deadline = Instant::now() + RESPONSE_TIMEOUT;
    while Instant::now() < deadline {
        if let Some(response) = std::fs::read(path).ok().and_then(|text| serde_json::from_slice(&text).ok()) {
            return Some(response);
        }
        std::thread::sleep(POLL_INTERVAL / 10);
    }
    None
}

/// The service that answers requests.
pub(super) async fn serve(cluster: Cluster, data: PathBuf) {
    loop {
        cluster.polls().pause(POLL_INTERVAL).await;
        let Ok(mut files) = tokio::fs::read_dir(data.join(FOLDER)).await else { continue };
        while let Ok(Some(file)) = files.next_entry().await {
            let path = file.path();
            if path.extension().is_some_and(|extension| extension == "request")
                && let Err(error) = answer(&cluster, &path).await
            {
                tracing::warn!(%error, path = %path.display(), "cannot answer a local request");
            }
        }
    }
}

async fn answer(cluster: &Cluster, path: &Path) -> std::io::Result<()> {
    let text = tokio::fs::read(path).await?;
    tokio::fs::remove_file(path).await?;
    let response = match serde_json::from_slice(&text) {
        Ok(Request::Token { id, sha256 }) => commit_token(cluster, id, sha256).await,
        Ok(Request::PeerAddresses(addresses)) => cluster.set_peer_addresses(&addresses).await,
        Err(error) => Err(format!("the node does not know this request: {error}")),
    };
    tokio::fs::write(path.with_extension("response"), serde_json::to_vec(&response)?).await
}

/// The audit record names this node as the author.
async fn commit_token(cluster: &Cluster, id: String, hash: [u8; 32]) -> Response {
    tracing::warn!(id, "a local user has asked for an operator token");
    let token = Token { id, hash, created: cluster.now(), ..Token::default() };
    let command = Command::Configure { changes: vec![ConfigChange::put("", token)] };
    let committed = cluster.propose(Principal::Node(cluster.node_id()), None, command).await;
    let committed = committed.map_err(|error| format!("a token needs a quorum: {error}"))?;
    committed.outcome.map(drop).map_err(|refusal| refusal.to_string())
}
