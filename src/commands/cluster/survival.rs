//! `tandem cluster survival`.

use serde_json::json;
use tandem_api::views::nodes::survival::{AllowanceSumView, SurvivalView};

use crate::cli::Format;
use crate::client::Client;
use crate::commands::confirmation::confirm;
use crate::output::{show, table};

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
            let warning = format!(
                "If {node} still connects calls somewhere, balances can be overspent: power it off first."
            );
            confirm(&warning, "its name", &node)?;
            client.post(&format!("{PATH}/release"), &[], &json!({ "node": node })).await?
        }
        (None, None) => client.get_status(PATH).await?,
    };
    show(format, &survival, render)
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
