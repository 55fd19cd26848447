//! `tandem devices`.

use std::path::PathBuf;

use tandem_api::views::DeviceImportView;

use crate::cli::{DeviceDefaults, Format};
use crate::client::Client;
use crate::failure::refused;
use crate::output::show;

pub(super) async fn import(
    client: Client,
    file: PathBuf,
    tenant: String,
    defaults: DeviceDefaults,
    format: Format,
) -> anyhow::Result<()> {
    let bytes = std::fs::read(&file).map_err(|error| refused(format!("{}: {error}", file.display()), ""))?;
    let defaults = [("vendor", defaults.vendor.as_str()), ("model", defaults.model.as_str())];
    let made: DeviceImportView =
        client.post_file(&super::scoped(Some(&tenant), "devices"), &defaults, bytes).await?;
    show(format, &made, |made| {
        format!(
            "{} phones; `tandem token create --device MAC` creates a phone's provisioning URL\n",
            made.rows
        )
    })
}
