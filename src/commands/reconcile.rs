//! `tandem trunks reconcile`.

use tandem_api::views::{CallDifferenceView, ReconciledSumsView, ReconciliationView};

use super::cdrs::parse_time;
use super::table_import::{format_columns, format_notes, upload};
use crate::cli::Format;
use crate::cli::trunks::ReconcileArgs;
use crate::client::{Client, segment};
use crate::output::{print, progress, show, table};

/// A little longer than a node allows for a reconciliation.
const TIMEOUT: std::time::Duration = std::time::Duration::from_secs(310);

const CSV_HEADER: &str = "kind,time,to,line,cdr,carrier_s,tandem_s,carrier_price,tandem_cost,difference\r\n";

pub(super) async fn run(client: Client, args: &ReconcileArgs) -> anyhow::Result<()> {
    let is_table = !args.csv && args.remote.format() == Format::Table;
    let limit = args.limit.unwrap_or(if is_table { 50 } else { 100_000 }).to_string();
    let (map, tolerance, skip) = (args.map.join(","), args.tolerance.to_string(), args.skip.to_string());
    let since = parse_time(args.since.as_deref(), "--since")?;
    let until = parse_time(args.until.as_deref(), "--until")?;
    let mut query = vec![
        ("map", map.as_str()),
        ("timezone", args.timezone.as_str()),
        ("direction", args.direction.as_str()),
        ("tolerance_s", tolerance.as_str()),
        ("max_differences", limit.as_str()),
        ("skip", skip.as_str()),
    ];
    query.extend(args.save_map.then_some(("save_map", "true")));
    query.extend(since.as_deref().map(|since| ("since", since)));
    query.extend(until.as_deref().map(|until| ("until", until)));
    let path = format!("/v1/trunks/{}/reconciliation", segment(&args.trunk));
    let view: ReconciliationView = upload(&client.with_timeout(TIMEOUT)?, &path, &query, &args.file).await?;
    let remarks = format_rest(&view, args.skip) + &format_notes(&view.notes);
    if args.csv {
        remarks.lines().for_each(progress);
        // No value can contain a comma or a quote.
        let rows: String = view.differences.iter().map(|one| cells(one, "").join(",") + "\r\n").collect();
        return print(&format!("{CSV_HEADER}{rows}"));
    }
    show(args.remote.format(), &view, |view| {
        let (columns, sums) = (format_columns(&view.columns), format_sums(view));
        format!("{columns}{sums}\n{}{remarks}{}", format_differences(view), format_summary(view))
    })
}

fn cells(one: &CallDifferenceView, absent: &str) -> [String; 10] {
    let text = |value: Option<String>| value.unwrap_or_else(|| absent.to_owned());
    [
        one.kind.clone(),
        one.time.clone(),
        one.to.clone(),
        text(one.line.map(|line| line.to_string())),
        text(one.cdr.clone()),
        text(one.carrier_s.map(|seconds| seconds.to_string())),
        text(one.tandem_s.map(|seconds| seconds.to_string())),
        text(one.carrier_price.clone()),
        text(one.tandem_cost.clone()),
        text(one.difference.clone()),
    ]
}

fn format_differences(view: &ReconciliationView) -> String {
    if view.differences.is_empty() {
        return String::new();
    }
    let head = ["KIND", "TIME", "TO", "LINE", "CDR", "CARRIER S", "TANDEM S", "PRICE", "COST", "DIFFERENCE"];
    table(head, view.differences.iter().map(|one| cells(one, "-")))
}

fn format_sums(view: &ReconciliationView) -> String {
    let row = |name: &str, sums: &ReconciledSumsView| {
        let amount = |amount: &Option<String>| amount.clone().unwrap_or_else(|| "-".to_owned());
        [
            if name.is_empty() { "short codes" } else { name }.to_owned(),
            sums.carrier_calls.to_string(),
            sums.tandem_calls.to_string(),
            sums.carrier_s.to_string(),
            sums.tandem_s.to_string(),
            amount(&sums.carrier_price),
            sums.tandem_cost.clone(),
            amount(&sums.difference),
        ]
    };
    let head = [
        "DESTINATION",
        "CARRIER CALLS",
        "TANDEM CALLS",
        "CARRIER S",
        "TANDEM S",
        "PRICE",
        "COST",
        "DIFFERENCE",
    ];
    let rows = view.destinations.iter().map(|sums| row(&sums.destination, sums));
    table(head, rows.chain([row("total", &view.total)]))
}

/// The line that says how to see the differences that are not listed, if there are any.
fn format_rest(view: &ReconciliationView, skipped: usize) -> String {
    let listed = skipped.saturating_add(view.differences.len());
    match view.difference_count.saturating_sub(listed) {
        0 => String::new(),
        more => format!("and {more} more; list them with --skip {listed}\n"),
    }
}

fn format_summary(view: &ReconciliationView) -> String {
    let ReconciledSumsView { only_carrier, only_tandem, seconds_differ, price_differs, uncosted, .. } =
        view.total;
    let unpriced = match uncosted {
        0 => String::new(),
        count => format!("calls without a carrier cost, whose prices are not compared: {count}\n"),
    };
    format!(
        "{unpriced}{} to {}: {only_carrier} only at the carrier, {only_tandem} only in Tandem, \
         {seconds_differ} with other seconds, {price_differs} with another price\n",
        view.since, view.until
    )
}
