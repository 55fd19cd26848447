//! `tandem node drain` and `undrain`.

use std::time::{Duration, Instant};

use tandem_api::views::{DrainView, MemberView, StatusView};

use super::confirmation::confirm;
use crate::cli::Format;
use crate::client::{Client, segment};
use crate::failure::refused;
use crate::output::{progress, show};

const POLL_INTERVAL: Duration = Duration::from_millis(300);

fn takes_work(node: &MemberView) -> bool {
    node.role == "full" && node.state == "up"
}

/// Whether the cluster has no quorum once this node stops.
fn is_needed_for_quorum(nodes: &[MemberView], name: &str) -> bool {
    let voters = || nodes.iter().filter(|node| !node.non_voting && node.state != "joining");
    let others = voters().filter(|node| node.name != name && node.raft != "unreachable").count();
    voters().any(|node| node.name == name) && voters().count() > 1 && others * 2 <= voters().count()
}

/// Drains a node and waits until it has no calls.
pub(super) async fn drain(
    client: Client,
    node: Option<String>,
    reason: &str,
    wait: Duration,
    format: Format,
) -> anyhow::Result<()> {
    // Without a name, trying the next URL would drain a second node while the first is down.
    let target = if node.is_none() { client.at_first_url() } else { client.clone() };
    let before: StatusView = target.get_status("/v1/cluster").await?;
    if let [last] = Vec::from_iter(before.nodes.iter().filter(|one| takes_work(one)))[..]
        && node.as_ref().is_none_or(|node| [&last.name, &last.id].contains(&node))
    {
        let warning =
            format!("Only {} takes calls now. Without it, all but emergency calls fail.", last.name);
        confirm(&warning, "its name", &last.name)?;
    }
    let drained = post_node_action(&target, node, &format!("drain?reason={}", segment(reason))).await?;
    for trunk in &drained.trunks_at_risk {
        progress(&format!(
            "warning: the last test of trunk {trunk} has failed at `move`, so its calls may end; see `tandem trunks test`"
        ));
    }
    let deadline = Instant::now() + wait;
    let mut reported = None;
    loop {
        let status: StatusView = client.get("/v1/cluster", &[]).await?;
        let left = status.nodes.iter().find(|node| node.name == drained.node).map_or(0, |node| node.calls);
        if reported.is_none()
            && !status.nodes.iter().any(|node| takes_work(node) && node.name != drained.node)
        {
            progress(
                "no node takes calls and registrations now; to return one to service: `tandem node undrain NAME`",
            );
        }
        if left == 0 {
            let has_no_reason = |node: &MemberView| node.name == drained.node && node.drain_reason.is_empty();
            if !reason.trim().is_empty() && status.nodes.iter().any(has_no_reason) {
                progress("the reason was not stored: a node of an older release could not read it");
            }
            if status.nodes.iter().any(|node| node.name == drained.node && node.state == "down") {
                progress(&format!("{} is down, and its next start ends the drain", drained.node));
            }
            if is_needed_for_quorum(&status.nodes, &drained.node) {
                progress(&format!(
                    "the cluster has no quorum without {}: see `tandem cluster status` before you stop it",
                    drained.node
                ));
            }
            return show(format, &drained, |view| format!("{} has no calls and takes no work\n", view.node));
        }
        if reported.replace(left) != Some(left) {
            progress(&format!("calls left: {left}"));
        }
        if Instant::now() > deadline {
            let hint = "they are ringing, or no other node takes them; retry, stop the node, or undrain it";
            return Err(refused(format!("{left} calls are still there"), hint));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Returns a drained node to service.
pub(super) async fn undrain(client: Client, node: Option<String>, format: Format) -> anyhow::Result<()> {
    let undrained = post_node_action(&client, node, "undrain").await?;
    show(format, &undrained, |view| format!("{} takes work again\n", view.node))
}

/// Posts a drain or undrain request. Without a name, it applies to the node that receives it.
async fn post_node_action(client: &Client, node: Option<String>, what: &str) -> anyhow::Result<DrainView> {
    client.post_empty(&format!("/v1/cluster/nodes/{}/{what}", segment(node.as_deref().unwrap_or("-")))).await
}
