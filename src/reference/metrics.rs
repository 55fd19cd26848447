//! The reference of the Prometheus metrics.

use super::{Page, code_list};
use crate::metric_catalogue::{GROUPS, Metric};

const INTRODUCTION: &str = "\
Every node serves its metrics at `/metrics` on its API address, in the Prometheus text format, with an optional token. A \
metric describes that node unless its text says otherwise. Most counters appear with their first event, and all \
restart from zero with the process. [Monitoring](../operations/monitoring.md) has the alerts and the dashboard.";

pub(super) fn page() -> Page {
    let mut page = Page::new("Metrics", "src/metric_catalogue.rs");
    page.text(INTRODUCTION);
    let row = |metric: &Metric| {
        let kind = format!("{:?}", metric.kind).to_lowercase();
        [format!("`{}`", metric.name), kind, code_list(metric.labels), metric.help.to_owned()]
    };
    for (title, metrics) in GROUPS {
        page.heading(2, title);
        page.table(["Metric", "Type", "Labels", "Meaning"], metrics.iter().map(row));
    }
    page
}
