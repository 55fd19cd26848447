//! `tandem devices`.

use std::path::PathBuf;

use tandem_api::views::{DeviceImportView, ImportedDeviceView};

use super::table_import::{format_columns, format_ignored, format_notes, upload};
use crate::cli::{DeviceImportOptions, Format};
use crate::client::Client;
use crate::output::{show, table};

/// The maximum number of phones in the preview.
const PHONES_SHOWN_MAX: usize = 20;

pub(super) async fn import(
    client: Client,
    file: PathBuf,
    tenant: String,
    options: DeviceImportOptions,
    format: Format,
) -> anyhow::Result<()> {
    let (map, dry_run) = (options.map.join(","), options.dry_run.to_string());
    let query =
        [("vendor", &options.vendor), ("model", &options.model), ("map", &map), ("dry_run", &dry_run)];
    let query = query.map(|(name, value)| (name, value.as_str()));
    let view: DeviceImportView =
        upload(&client, &super::scoped(Some(&tenant), "devices"), &query, &file).await?;
    show(format, &view, |view| if options.dry_run { format_preview(view) } else { format_result(view) })
}

fn format_preview(view: &DeviceImportView) -> String {
    let row = |ImportedDeviceView { mac, vendor, model, extension }| {
        [mac, vendor, model, Option::unwrap_or_else(extension, || "-".to_owned())]
    };
    let rows = view.devices.iter().take(PHONES_SHOWN_MAX).cloned().map(row);
    let phones = table(["MAC", "VENDOR", "MODEL", "EXTENSION"], rows);
    let (columns, notes) = (format_columns(&view.columns), format_notes(&view.notes));
    format!("{columns}{phones}{notes}{} phones would be imported\n", view.rows)
}

fn format_result(view: &DeviceImportView) -> String {
    let (rows, ignored, notes) = (view.rows, format_ignored(&view.columns), format_notes(&view.notes));
    format!(
        "{rows} phones; `tandem token create --device MAC` creates a phone's provisioning URL\n{ignored}{notes}"
    )
}
