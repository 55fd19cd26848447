//! `tandem cluster time`.

use serde_json::json;
use tandem_api::views::nodes::cluster_time::ClusterTimeView;
use tandem_state::nodes::clock::span;

use crate::cli::Format;
use crate::client::Client;
use crate::output::{show, table};

const PATH: &str = "/v1/cluster/time";

pub(crate) async fn time(client: Client, set: bool, format: Format) -> anyhow::Result<()> {
    let time: ClusterTimeView =
        if set { client.post(PATH, &[], &json!({})).await? } else { client.get_status(PATH).await? };
    show(format, &time, |time| {
        let clocks = time.nodes.iter().map(|node| [node.name.clone(), node.clock.clone()]);
        format!(
            "cluster time: {}\n\n{}\n{}\n",
            time.cluster_time,
            table(["NODE", "CLOCK"], clocks),
            advice(time)
        )
    })
}

fn advice(time: &ClusterTimeView) -> String {
    const SET: &str = "if the clocks are right, run `tandem cluster time --set`";
    match time.ahead_s {
        None => "no quorum of the clocks agrees: correct them".to_owned(),
        Some(ahead_s) if ahead_s.abs() > 2 => {
            let side = if ahead_s > 0 { "ahead of" } else { "behind" };
            format!("cluster time is {} {side} the clocks; {SET}", span(ahead_s.unsigned_abs() * 1_000))
        }
        Some(_) if time.unconfirmed_s > 0 => {
            format!("a downtime of {} is not confirmed; {SET}", span(time.unconfirmed_s * 1_000))
        }
        Some(_) => "cluster time matches the clocks of a quorum".to_owned(),
    }
}
