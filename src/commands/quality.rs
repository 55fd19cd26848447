//! `tandem quality`.

use tandem_api::List;
use tandem_api::views::QualityRowView;

use super::cdrs::parse_time;
use crate::cli::quality::QualityArgs;
use crate::client::Client;
use crate::output::{print, show, table};

pub(super) async fn report(client: Client, args: &QualityArgs) -> anyhow::Result<()> {
    let (since, until) =
        (parse_time(Some(&args.since), "--since")?, parse_time(args.until.as_deref(), "--until")?);
    let given = [
        ("by", Some(args.by.as_str())),
        ("since", since.as_deref()),
        ("until", until.as_deref()),
        ("format", args.csv.then_some("csv")),
    ];
    let query: Vec<(&str, &str)> =
        given.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
    let path = super::scoped(args.tenant.as_deref(), "reports/quality");
    if args.csv {
        return print(&client.stream(&path, &query).await?.text().await?);
    }
    let rows: List<QualityRowView> = client.get(&path, &query).await?;
    show(args.remote.format(), &rows, |rows| overview(&args.by, &rows.items))
}

fn overview(by: &str, rows: &[QualityRowView]) -> String {
    if rows.is_empty() {
        return "no answered calls in this period\n".to_owned();
    }
    let decimal = |value: Option<f64>| value.map(|value| format!("{value:.2}")).unwrap_or_default();
    let cells = |row: &QualityRowView| {
        let key = if row.key.is_empty() { "(all others)" } else { &row.key };
        let name: Vec<&str> =
            [row.tenant.as_deref(), Some(key), row.firmware.as_deref()].into_iter().flatten().collect();
        [
            name.join(" "),
            row.calls.to_string(),
            decimal(row.mos),
            decimal(row.loss_percent),
            decimal(row.jitter_ms),
            decimal(Some(row.poor_percent)),
            decimal(Some(row.fault_percent)),
            decimal(row.reported_mos),
        ]
    };
    let by = by.to_uppercase();
    let head = [by.as_str(), "CALLS", "MOS", "LOSS %", "JITTER MS", "POOR %", "FAULT %", "REPORTED MOS"];
    table(head, rows.iter().map(cells))
}
