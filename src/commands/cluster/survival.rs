//! `tandem cluster survival`.

use std::io::{BufRead, IsTerminal};

use serde_json::json;
use tandem_api::views::nodes::survival::{AllowanceSumView, SurvivalView};

use crate::cli::Format;
use crate::client::Client;
use crate::failure::refused;
use crate::output::{progress, show, table};

pub(crate) const PATH: &str = "/v1/cluster/survival";

pub(crate) async fn survival(
    client: Client,
    enabled: Option<bool>,
    release: Option<String>,
    format: Format,
) -> anyhow::Result<()> {
    let survival: SurvivalView = match (enabled, release) {
        (Some(enabled), _) => client.post(PATH, &[], &json!({ "enabled": enabled })).await?,
        (None, Some(node)) => {
            confirm_release(&node)?;
            client.post(&format!("{PATH}/release"), &[], &json!({ "node": node })).await?
        }
        (None, None) => client.get_status(PATH).await?,
    };
    show(format, &survival, render)
}

/// Only a person at a terminal is asked, so that scripts keep working.
fn confirm_release(node: &str) -> anyhow::Result<()> {
    let input = std::io::stdin();
    if input.is_terminal() { ask_for_name(node, input.lock()) } else { Ok(()) }
}

fn ask_for_name(node: &str, mut input: impl BufRead) -> anyhow::Result<()> {
    progress(&format!(
        "If {node} still connects calls somewhere, balances can be overspent: power it off first. To continue, type \
         its name:"
    ));
    let mut answer = String::new();
    input.read_line(&mut answer)?;
    match answer.trim() == node {
        true => Ok(()),
        false => Err(refused("this is not the node's name: nothing was changed", "")),
    }
}

fn render(survival: &SurvivalView) -> String {
    let sum = |one: &AllowanceSumView| format!("{} {} ({})", one.amount, one.currency, one.tenants);
    let nodes = survival.nodes.iter().map(|node| {
        let sums = node.allowances.iter().map(sum).collect::<Vec<_>>().join(", ");
        let sums = if sums.is_empty() { "none".to_owned() } else { sums };
        let count = |count: u64| if node.has_answered() { count.to_string() } else { "unknown".to_owned() };
        [node.name.clone(), node.state.clone(), count(node.calls), count(node.waiting_cdrs), sums]
    });
    let state = match survival.enabled {
        true => "on: a node without a quorum keeps connecting calls",
        false => "off: a node without a quorum takes only emergency calls and their callbacks",
    };
    let heads = ["NODE", "STATE", "CALLS", "WAITING CDRS", "ALLOWANCES (TENANTS)"];
    format!("survival mode is {state}\n\n{}", table(heads, nodes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_release_needs_the_nodes_name() {
        assert_eq!(
            ["n3\n", "yes\n", ""].map(|typed| ask_for_name("n3", typed.as_bytes()).is_ok()),
            [true, false, false]
        );
    }
}
