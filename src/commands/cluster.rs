//! `tandem cluster init`, `invite`, `join`, `status`, `promote`, `remove`, `transfer-leader`, `rotate-key`,
//! `rotate-ca` and `hash`.

pub(super) mod dns;
pub(super) mod drill;
pub(super) mod survival;
pub(super) mod time;
pub(super) mod version;
mod watch;

use std::io::ErrorKind;
use std::net::TcpListener;
use std::path::Path;
use std::time::Duration;

use serde::Serialize;
use serde_json::json;
use tandem_api::views::{
    AlertSeverity, ClusterCaView, ClusterKeyView, HashView, JoinTokenView, MemberView, StatusView,
};

use super::owner::switch_to_owner;
use crate::cli::{Format, RoleArg};
use crate::client::{Client, segment};
use crate::config::Config;
use crate::failure::refused;
use crate::node::first_token;
use crate::output::{bold, coloured, escape_controls, print, progress, show, table, yes_no};

/// Moves the cursor to the top left and clears the screen.
const CLEAR: &str = "\u{1b}[H\u{1b}[2J";

#[derive(Serialize)]
struct Initialised {
    cluster_id: String,
    admin_token: String,
}

#[derive(Serialize)]
struct Joined {
    cluster_id: String,
    node_id: String,
}

pub(super) fn init(config: &Path, format: Format) -> anyhow::Result<()> {
    let config = Config::load(config)?;
    super::storage_key::create_and_announce(&config)?;
    switch_to_owner(&config.data)?;
    let (admin_token, hash) = first_token::generate()?;
    let cluster_id = prepare(&config, hash)?;
    let made = Initialised { cluster_id, admin_token };
    if format == Format::Table {
        progress(&format!(
            "cluster {} is initialised; next: tandem node run --config {}",
            made.cluster_id,
            config.path.display()
        ));
        progress("the operator's token, for TANDEM_TOKEN or ~/.config/tandem/token; it is not shown again:");
    }
    show(format, &made, |made| made.admin_token.clone() + "\n")
}

/// Initialises the first node's data directory. `hash` is that of the operator token. Returns the cluster's ID.
pub(crate) fn prepare(config: &Config, hash: [u8; 32]) -> anyhow::Result<String> {
    let hint = "if the node is already initialised, start it with `tandem node run`";
    ensure_not_running(config)?;
    let made = tandem_cluster::init_with(&config.data, || first_token::store(config, hash));
    let made = made.map_err(|error| refused(error.to_string(), hint))?;
    warn_if_copies_undetectable(config, made.detects_copies);
    Ok(made.cluster_id.to_string())
}

/// Fails if `cluster.listen` is in use: a node with this configuration is running, perhaps on another data directory.
fn ensure_not_running(config: &Config) -> anyhow::Result<()> {
    match TcpListener::bind(config.cluster) {
        Err(error) if error.kind() == ErrorKind::AddrInUse => {
            let what = format!("a node runs at {} already (cluster.listen)", config.cluster);
            Err(refused(what, "stop it first, or give this node its own address and data directory"))
        }
        Ok(_) | Err(_) => Ok(()),
    }
}

fn warn_if_copies_undetectable(config: &Config, detects_copies: bool) {
    if !detects_copies {
        progress(&format!(
            "the file system of {} reports neither creation times nor file identities: Tandem cannot detect a \
             copy of this directory, so never start a node on one",
            config.data.display()
        ));
    }
}

pub(super) async fn join(token: &str, config: &Path, format: Format) -> anyhow::Result<()> {
    let config = Config::load(config)?;
    super::storage_key::create_and_announce(&config)?;
    switch_to_owner(&config.data)?;
    let joined = prepare_joined(&config, token).await?;
    if let Some(warning) = config.role_warning(joined.role) {
        progress(warning);
    }
    let joined = Joined { cluster_id: joined.cluster_id.to_string(), node_id: joined.node_id.to_string() };
    show(format, &joined, |joined| {
        let next = format!("next: tandem node run --config {}", config.path.display());
        format!("node {} has joined cluster {}; {next}\n", joined.node_id, joined.cluster_id)
    })
}

/// Initialises a further node's data directory.
pub(super) async fn prepare_joined(config: &Config, token: &str) -> anyhow::Result<tandem_cluster::Joined> {
    ensure_not_running(config)?;
    if let Some(name) = tandem_cluster::invited_node(token).filter(|name| *name != config.name) {
        let what = format!("this token is for a node named {name}, but node.name is {}", config.name);
        return Err(refused(what, "correct node.name, or create another token"));
    }
    let joined = tandem_cluster::join(&config.data, token, &config.name).await;
    let joined = joined.map_err(|error| {
        // The inviting node's refusal arrives as text.
        let hint = match error.to_string().contains("is already a member") {
            true => {
                "or choose another name, with `tandem setup --name` or node.name; the token is still valid"
            }
            false => "a join token works once and expires; create another with `tandem cluster invite`",
        };
        refused(error.to_string(), hint)
    })?;
    warn_if_copies_undetectable(config, joined.detects_copies);
    Ok(joined)
}

pub(super) async fn invite(
    client: Client,
    node: Option<String>,
    role: RoleArg,
    non_voting: bool,
    format: Format,
) -> anyhow::Result<()> {
    let role = match role {
        RoleArg::Full => "full",
        RoleArg::Witness => "witness",
    };
    // A node of an older release refuses the field `non_voting`.
    let body = match non_voting {
        true => json!({ "role": role, "node": node, "non_voting": true }),
        false => json!({ "role": role, "node": node }),
    };
    let made: JoinTokenView = client.post("/v1/cluster/invite", &[], &body).await?;
    if format == Format::Table {
        let kind = if non_voting { "non-voting" } else { made.role.as_str() };
        progress(&format!("join token for one {kind} node, valid for {} minutes:", made.valid_s / 60));
    }
    show(format, &made, |made| made.token.clone() + "\n")
}

pub(super) async fn status(client: Client, watch: bool, format: Format) -> anyhow::Result<()> {
    if watch {
        return watch_status(client, format).await;
    }
    let status: StatusView = client.get_status("/v1/cluster").await?;
    show(format, &status, format_status)
}

/// Prints the status every second. The table format also shows recent events.
async fn watch_status(client: Client, format: Format) -> anyhow::Result<()> {
    let mut events = (format == Format::Table).then(|| watch::follow(client.clone()));
    let mut recent = watch::RecentEvents::default();
    loop {
        let status = client.get_status::<StatusView>("/v1/cluster").await;
        if coloured() {
            print(CLEAR)?;
        }
        match status {
            Ok(status) => show(format, &status, format_status)?,
            Err(error) => progress(&crate::failure::describe(&error)),
        }
        while let Some(event) = events.as_mut().and_then(|events| events.try_recv().ok()) {
            recent.record(&event);
        }
        print(&recent.render())?;
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

pub(super) async fn promote(client: Client, node: String, format: Format) -> anyhow::Result<()> {
    client.post_action(&format!("/v1/cluster/nodes/{}/promote", segment(&node))).await?;
    print_done(format, &node, "votes")
}

pub(super) async fn transfer_leader(client: Client, node: String, format: Format) -> anyhow::Result<()> {
    client.post_action(&format!("/v1/cluster/nodes/{}/lead", segment(&node))).await?;
    print_done(format, &node, "leads")
}

pub(super) async fn remove(client: Client, node: String, format: Format) -> anyhow::Result<()> {
    let warnings = client.delete_with_warnings(&format!("/v1/cluster/nodes/{}", segment(&node))).await?;
    warnings.iter().for_each(|warning| crate::output::progress(&format!("warning: {warning}")));
    print_done(format, &node, "is removed")
}

pub(super) async fn rotate_key(client: Client, format: Format) -> anyhow::Result<()> {
    let made: ClusterKeyView = client.post_empty("/v1/cluster/key").await?;
    show(format, &made, |made| format!("every member has cluster key {}, and it is in use\n", made.key_id))
}

pub(super) async fn rotate_ca(client: Client, format: Format) -> anyhow::Result<()> {
    let made: ClusterCaView = client.post_empty("/v1/cluster/ca").await?;
    show(format, &made, |made| {
        format!("every member has the CA {}, and refuses the old one\n", made.fingerprint)
    })
}

fn print_done(format: Format, node: &str, what: &str) -> anyhow::Result<()> {
    show(format, &json!({ "node": node, "done": what }), |_| format!("{node} {what}\n"))
}

pub(super) async fn hash(client: Client, format: Format) -> anyhow::Result<()> {
    let report: HashView = client.get("/v1/cluster/hash", &[]).await?;
    let has_damage = |error: &String| error.starts_with(tandem_cluster::HAS_DAMAGE);
    let damaged = report.nodes.iter().find(|node| node.error.as_ref().is_some_and(has_damage));
    show(format, &report, |report| {
        let rows = report.nodes.iter().map(|node| {
            let shown = node.hash.clone().or_else(|| node.error.clone()).unwrap_or_default();
            [node.name.clone(), shown]
        });
        let missing = damaged.is_none() && report.nodes.iter().any(|node| node.hash.is_none());
        let verdict = match (report.equal, missing) {
            (true, _) => "equal",
            (false, true) => "not all nodes responded",
            (false, false) => "NOT EQUAL",
        };
        table(["NODE", "HASH"], rows) + &format!("{verdict} at log position {}\n", report.position)
    })?;
    if let Some(node) = damaged {
        return Err(refused(format!("{} has damaged data", node.name), "see `tandem runbook disk-rot`"));
    }
    let missing: Vec<&str> =
        report.nodes.iter().filter(|node| node.hash.is_none()).map(|node| node.name.as_str()).collect();
    match (report.equal, missing.is_empty()) {
        (true, _) => Ok(()),
        (false, true) => Err(refused("the nodes' states differ", "see `tandem runbook state-diverged`")),
        (false, false) => {
            let what = format!("no hash from {}", missing.join(", "));
            Err(refused(what, "start the missing nodes, or check their logs"))
        }
    }
}

fn format_status(status: &StatusView) -> String {
    let survives = &status.survives;
    let sites: Vec<String> =
        survives.site.iter().map(|(site, survives)| format!("site {site}: {}", yes_no(*survives))).collect();
    let restore = status.recovery.as_ref().and_then(|recovery| recovery.restore.as_ref());
    let held = restore.filter(|restore| restore.state != "in_service");
    let held =
        held.map_or_else(String::new, |restore| format!("restored  {}\n", bold(&drill::describe(restore))));
    let head = format!(
        "cluster   {} (generation {}{})\n{held}seen by   {}\nquorum    {}\nleader    {}\nsurvives  any one node: {}; {}\n{}\n",
        status.cluster_id,
        status.generation,
        status.fork.as_ref().map_or_else(String::new, |fork| format!(", fork {fork}")),
        status.nodes.iter().find(|node| node.rtt_ms == Some(0.0)).map_or("-", |node| node.name.as_str()),
        if status.quorum { "yes".to_owned() } else { bold("NO") },
        status.leader.as_deref().unwrap_or("none"),
        yes_no(survives.any_one_node),
        sites.join("; "),
        status.history_copies.map_or_else(String::new, |copies| format!(
            "history   whole on {copies} of {} nodes\n",
            status.nodes.len()
        )),
    );
    let columns = [
        "NODE", "SITE", "ROLE", "STATE", "EPOCH", "LEASE", "RAFT", "LOG", "APPLIED", "CALLS", "PHONES",
        "RTT", "VERSION",
    ];
    let notes: String = status.nodes.iter().flat_map(notes).map(|note| format!("{note}\n")).collect();
    let alerts = status.alerts.iter().map(|alert| {
        let severity =
            if alert.severity == AlertSeverity::Critical { bold("CRITICAL") } else { "warning".to_owned() };
        format!(
            "{severity} {}: {} (tandem runbook {})\n",
            alert.kind,
            escape_controls(&alert.message),
            alert.runbook
        )
    });
    let gap = if status.alerts.is_empty() { "" } else { "\n" };
    head + &table(columns, status.nodes.iter().map(member)) + &notes + gap + &alerts.collect::<String>()
}

/// The notes about a node that are printed below the table.
fn notes(node: &MemberView) -> Vec<String> {
    let name = &node.name;
    let mut notes = Vec::new();
    if !matches!(node.storage.as_str(), "" | "ok" | "unknown") {
        let why = node.storage_error.as_ref().map_or_else(String::new, |why| format!(": {why}"));
        notes.push(format!("{name}: its disk is {}{why}", bold(&node.storage)));
    }
    notes.extend(node.survival.then(|| format!("{name}: connects calls in survival mode")));
    notes.extend((node.non_voting && node.joining.is_none()).then(|| format!("{name}: does not vote")));
    notes.extend(node.refused.as_ref().map(|why| format!("{name}: the cluster refuses it: {why}")));
    notes.extend(
        (!node.drain_reason.is_empty())
            .then(|| format!("{name}: drained for: {}", escape_controls(&node.drain_reason))),
    );
    notes
        .extend((!node.addresses.is_empty()).then(|| format!("{name}: holds {}", node.addresses.join(", "))));
    let joining = node.joining.as_ref().filter(|_| node.refused.is_none());
    notes.extend(joining.map(|at| format!("{name}: joining, has {} % of the {}", at.percent, at.step)));
    let missing = node.missing_records;
    notes.extend((missing > 0).then(|| format!("{name}: fetching the history, {missing} records to go")));
    let index = node.index_rebuild_percent;
    notes.extend(index.map(|percent| format!("{name}: rebuilding the archive index, {percent} % done")));
    notes
}

fn member(node: &MemberView) -> [String; 13] {
    let node = node.clone();
    let rtt = node.rtt_ms.map_or_else(|| "-".to_owned(), |ms| format!("{ms:.1} ms"));
    let lease = if node.lease_ms == 0 { "-".to_owned() } else { format!("{} ms", node.lease_ms) };
    let epoch = node.epoch.to_string();
    let (calls, phones) = (node.calls.to_string(), node.registrations.to_string());
    let (log, applied) = (node.last_log.to_string(), node.applied.to_string());
    [
        node.name,
        node.site,
        node.role,
        node.state,
        epoch,
        lease,
        node.raft,
        log,
        applied,
        calls,
        phones,
        rtt,
        node.version,
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_status_shows_the_quorum_and_the_survivable_failures() {
        let text = r#"{"cluster_id":"c","generation":1,"leader":"n1","quorum":true,"history_copies":0,
            "survives":{"any_one_node":true,"site":{"east":false,"west":true}},
            "nodes":[{"name":"n1","id":"1","site":"east","role":"full","state":"up","raft":"leader","term":3,
            "last_log":120,"applied":120,"epoch":1,"lease_ms":1310,"calls":0,"registrations":2,"version":"0.1.0",
            "rtt_ms":0.2,"storage":"full","storage_error":"0.seg: no space","joining":null,"index_rebuild_percent":40,
            "missing_records":7},
            {"name":"n2","id":"2","site":"west","role":"full","state":"down","raft":"unreachable","term":0,
            "last_log":0,"applied":0,"epoch":1,"lease_ms":0,"calls":0,"registrations":0,"version":"0.1.0",
            "rtt_ms":null}]}"#;
        let status: StatusView = serde_json::from_str(text).unwrap();
        let golden = "\
cluster   c (generation 1)
seen by   -
quorum    yes
leader    n1
survives  any one node: yes; site east: no; site west: yes
history   whole on 0 of 2 nodes

NODE  SITE  ROLE  STATE  EPOCH  LEASE    RAFT         LOG  APPLIED  CALLS  PHONES  RTT     VERSION
n1    east  full  up     1      1310 ms  leader       120  120      0      2       0.2 ms  0.1.0
n2    west  full  down   1      -        unreachable  0    0        0      0       -       0.1.0
n1: its disk is full: 0.seg: no space
n1: fetching the history, 7 records to go
n1: rebuilding the archive index, 40 % done
";
        assert_eq!(format_status(&status), golden);
    }
}
