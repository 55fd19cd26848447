//! The first operator token. `cluster init` generates it offline, and the first node commits it when it starts.
//!
//! `tandem setup` gives a joining node a temporary token in the same way, with which it checks the cluster.
//!
//! In between, its SHA-256 hash is stored in the data directory. The node never stores the token itself.

use std::fs::OpenOptions;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use tandem_cluster::Cluster;
use tandem_state::config::{ConfigChange, Token};
use tandem_state::{ClusterTime, Command, Principal};

use crate::config::Config;
use crate::failure::refused;

/// The token's public ID.
const ID: &str = "admin";
/// How long a temporary token works. That covers all waits of `tandem setup`.
const TEMPORARY_MS: u64 = 600_000;
/// The retry delay while there is no quorum.
const RETRY_DELAY: Duration = Duration::from_millis(200);

#[derive(Serialize, Deserialize)]
struct StoredToken {
    id: String,
    sha256: [u8; 32],
    #[serde(default)]
    is_temporary: bool,
}

/// Generates an operator token and returns it with its hash.
pub(crate) fn generate() -> anyhow::Result<(String, [u8; 32])> {
    let generated = tandem_api::token::generate(ID.to_owned(), ClusterTime::default());
    let (secret, token) = generated.map_err(|_| refused("the system's random source failed", ""))?;
    Ok((secret, token.hash))
}

/// Stores the hash in the data directory.
pub(crate) fn store(config: &Config, hash: [u8; 32]) -> std::io::Result<()> {
    write(config, &StoredToken { id: ID.to_owned(), sha256: hash, is_temporary: false })
}

/// Stores the hash of a token that expires ten minutes after the node's start.
pub(crate) fn store_temporary(config: &Config, hash: [u8; 32]) -> std::io::Result<()> {
    let [a, b, c, d, ..] = hash;
    let id = format!("setup-{:08x}", u32::from_be_bytes([a, b, c, d]));
    write(config, &StoredToken { id, sha256: hash, is_temporary: true })
}

/// Whether the node has yet to commit a stored token.
pub(crate) fn is_pending(config: &Config) -> bool {
    path(config).exists()
}

fn write(config: &Config, token: &StoredToken) -> std::io::Result<()> {
    let text = serde_json::to_string(token)?;
    let mut options = OpenOptions::new();
    let mut file = options.write(true).create_new(true).mode(0o600).open(path(config))?;
    file.write_all(text.as_bytes())?;
    file.sync_all()
}

/// Commits the stored token, if there is one. Retries until there is a quorum.
pub(crate) async fn commit(config: Config, cluster: Cluster) {
    let path = path(&config);
    let Some(stored) =
        std::fs::read(&path).ok().and_then(|bytes| serde_json::from_slice::<StoredToken>(&bytes).ok())
    else {
        return;
    };
    let StoredToken { id, sha256: hash, is_temporary } = stored;
    // A new cluster has no time until its first log entry is applied.
    let since_epoch = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let created = ClusterTime(u64::try_from(since_epoch.as_millis()).unwrap_or_default());
    let until = is_temporary.then_some(ClusterTime(created.0.saturating_add(TEMPORARY_MS)));
    let token = Token { id, hash, created, until, ..Token::default() };
    let command = Command::Configure { changes: vec![ConfigChange::put("", token)] };
    let principal = Principal::Node(cluster.node_id());
    while let Err(error) = cluster.propose(principal.clone(), None, command.clone()).await {
        tracing::debug!(%error, "the first token waits for a quorum");
        tokio::time::sleep(RETRY_DELAY).await;
    }
    // If the command was refused, the token already exists: an earlier run stopped after proposing it.
    if let Err(error) = std::fs::remove_file(&path) {
        tracing::warn!(%error, path = %path.display(), "cannot delete the first token's hash");
    }
    tracing::info!("committed the first operator token");
}

fn path(config: &Config) -> PathBuf {
    config.data.join("first-token.json")
}
