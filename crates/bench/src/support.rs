//! Shared by the benchmarks: the configuration of a local node, and command builders.

pub(crate) mod calls;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use tandem_cluster::{Cluster, NodeConfig, Timing};
use tandem_state::config::{ConfigChange, Digests, Extension, Limits, Tenant};
use tandem_state::{
    BindingKey, ClusterTime, Command, Flow, NewBinding, NodeEpoch, NodeId, Revision, TenantId, Transport,
};

pub(crate) type Failed = Box<dyn std::error::Error + Send + Sync>;

/// A node on a free local port, with production timing.
pub(crate) fn config(name: String, data: PathBuf) -> NodeConfig {
    NodeConfig { timing: Timing::default(), ..NodeConfig::test(name, data) }
}

/// Starts a node, and waits until it can take calls.
pub(crate) async fn start(name: &str, data: &Path) -> Result<Cluster, Failed> {
    const WAIT: Duration = Duration::from_secs(120);
    let node = Cluster::start(config(name.into(), data.to_owned())).await?;
    if !node.announced(WAIT).await {
        return Err("the node did not reach a quorum".into());
    }
    // A node may not act until it holds a lease.
    let started = Instant::now();
    while !node.lease().holds() {
        if started.elapsed() > WAIT {
            return Err("the node has no lease".into());
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    Ok(node)
}

pub(crate) fn tenant(name: &str, limits: Limits) -> ConfigChange {
    ConfigChange::tenant(Tenant {
        name: name.into(),
        display_name: None,
        domain: format!("{name}.example"),
        timezone: "Europe/London".into(),
        currency: "GBP".into(),
        limits,
        dial_rules: None,
        account: None,
        reseller: String::new(),
        recording: None,
        brand: None,
        language: None,
        speech: None,
        main_number: None,
        default_location: None,
        hold_music: None,
        phone_transport: None,
        feature_codes: None,
        blocklist: None,
        caller_ids: None,
        shares: None,
        ..Default::default()
    })
}

/// `count` extensions of a tenant, numbered from `first`.
pub(crate) fn extensions(tenant: &str, first: u32, count: u32) -> impl Iterator<Item = ConfigChange> {
    let extension = |number: u32| Extension {
        number: number.to_string(),
        name: "Bench".into(),
        secret: Digests { md5: "0".repeat(32), sha256: "0".repeat(64) },
        ..Extension::default()
    };
    (first..first + count).map(move |number| ConfigChange::put(tenant, extension(number)))
}

/// A tenant with its extensions.
pub(crate) fn configure(name: &str, first: u32, count: u32) -> Command {
    let changes = std::iter::once(tenant(name, Limits::default())).chain(extensions(name, first, count));
    Command::Configure { changes: changes.collect() }
}

/// The binding key of each extension's only phone.
pub(crate) fn key() -> BindingKey {
    BindingKey::Instance("urn:uuid:bench".into(), 1)
}

/// Registers a phone, as a new binding or as a refresh of `replaces`.
pub(crate) fn bind(
    (node, node_epoch): (NodeId, NodeEpoch),
    (tenant, number): (TenantId, &str),
    cseq: u32,
    expires: ClusterTime,
    replaces: Option<Revision>,
) -> Command {
    let local = ([127, 0, 0, 1], 5060).into();
    let flow = Flow { node, transport: Transport::Udp, local, remote: local, connection: 0 };
    Command::Bind {
        node_epoch,
        binding: NewBinding {
            tenant,
            number: number.into(),
            key: key(),
            contact: format!("sip:{number}@127.0.0.1:5060"),
            flow,
            path: Vec::new(),
            call_id: "bench".into(),
            cseq,
            q_milli: 1000,
            user_agent: "bench".into(),
            device: String::new(),
            uses_sha256: false,
            granted_s: 0,
            session: String::new(),
            login: String::new(),
            expires,
            behind: None,
        },
        replaces,
    }
}

/// A value from `/proc/self/status`, in kilobytes.
pub(crate) fn memory_kb(name: &str) -> Result<u64, Failed> {
    let text = std::fs::read_to_string("/proc/self/status")?;
    let line = text.lines().find(|line| line.starts_with(name)).ok_or("no such line")?;
    Ok(line.split_whitespace().nth(1).ok_or("no value")?.parse()?)
}

pub(crate) fn bytes_in(directory: &Path) -> std::io::Result<u64> {
    let mut bytes = 0;
    for entry in std::fs::read_dir(directory)? {
        let entry = entry?;
        let meta = entry.metadata()?;
        bytes += if meta.is_dir() { bytes_in(&entry.path())? } else { meta.len() };
    }
    Ok(bytes)
}
