//! `tandem cluster drill`.

use serde_json::json;
use tandem_api::views::StatusView;
use tandem_api::views::nodes::recovery::{RecoveryView, RestoreView};

use crate::cli::Format;
use crate::client::Client;
use crate::commands::confirmation::confirm;
use crate::output::show;

pub(crate) async fn drill(client: Client, end: bool, format: Format) -> anyhow::Result<()> {
    let recovery: RecoveryView = match end {
        true => {
            let warning = "A copy in service takes its original's trunks, and sends mail and payments. This cannot \
                           be undone: stop the original first.";
            confirm(warning, "the word \"end\"", "end")?;
            client.post("/v1/cluster/drill/end", &[], &json!({})).await?
        }
        false => client.get_status::<StatusView>("/v1/cluster").await?.recovery.unwrap_or_default(),
    };
    let not_restored = || "this cluster was not restored from a backup".to_owned();
    show(format, &recovery.restore, |restore| restore.as_ref().map_or_else(not_restored, describe) + "\n")
}

pub(super) fn describe(restore: &RestoreView) -> String {
    let what = match restore.state.as_str() {
        "drill" => "a drill, which does nothing outside",
        "in_service" => "in service",
        _ => "held back, except for emergency calls and alerts",
    };
    format!("a copy of cluster {}: {what}", restore.original_cluster_id)
}
