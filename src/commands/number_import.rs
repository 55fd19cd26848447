//! `tandem numbers import`.

use tandem_api::views::numbers::inventory::NumberImportView;
use tandem_state::config::NumberRange;

use super::table_import::{format_columns, format_ignored, format_notes, upload};
use crate::cli::commerce::NumberImportArgs;
use crate::client::Client;
use crate::output::{escape_controls, show, table};

/// The most ranges in the preview.
const RANGES_SHOWN_MAX: usize = 20;

pub(super) async fn run(client: &Client, args: &NumberImportArgs) -> anyhow::Result<()> {
    let (map, dry_run) = (args.map.join(","), args.dry_run.to_string());
    let query =
        [("supplier", &args.supplier), ("currency", &args.currency), ("map", &map), ("dry_run", &dry_run)];
    let query = query.map(|(name, value)| (name, value.as_str()));
    let view: NumberImportView = upload(client, "/v1/inventory", &query, &args.file).await?;
    show(args.remote.format(), &view, |view| {
        let NumberImportView { added, known, range_count, columns, notes, .. } = view;
        let (before, verb) = match args.dry_run {
            true => (format_columns(columns) + &format_ranges(&view.ranges), "would be added"),
            false => (format_ignored(columns), "added"),
        };
        let notes = format_notes(notes);
        format!(
            "{before}{notes}numbers {verb}: {added} (ranges: {range_count}); already in a range: {known}\n"
        )
    })
}

fn format_ranges(ranges: &[NumberRange]) -> String {
    let row = |range: &NumberRange| {
        let cost = format!("{} {}", range.monthly_cost, range.currency);
        [range.first.clone(), range.last.clone(), escape_controls(&range.locality), cost]
    };
    table(["FIRST", "LAST", "LOCALITY", "MONTHLY COST"], ranges.iter().take(RANGES_SHOWN_MAX).map(row))
}
