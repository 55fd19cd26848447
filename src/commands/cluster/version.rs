//! `tandem cluster version`.

use serde_json::json;
use tandem_api::views::nodes::cluster_version::ClusterVersionView;

use crate::cli::Format;
use crate::client::Client;
use crate::output::{show, table, yes_no};

const PATH: &str = "/v1/cluster/version";

pub(crate) async fn version(client: Client, held: Option<bool>, format: Format) -> anyhow::Result<()> {
    let version: ClusterVersionView = match held {
        Some(held) => client.post(PATH, &[], &json!({ "held": held })).await?,
        None => client.get_status(PATH).await?,
    };
    show(format, &version, |version| {
        let nodes = version.nodes.iter().map(|node| {
            let holds = node.holds.map_or_else(|| "no answer".to_owned(), |holds| yes_no(holds).to_string());
            [node.name.clone(), node.supported.to_string(), holds]
        });
        let state =
            if version.held { "held; `tandem cluster version --raise` ends the hold" } else { "not held" };
        format!(
            "state machine version {}: {state}\n\n{}",
            version.active,
            table(["NODE", "SUPPORTS", "HOLDS"], nodes)
        )
    })
}
