//! Tests the Grafana dashboard against the metric catalogue. `tests/e2e/integrations/metrics.rs` runs its queries.

use crate::metric_catalogue::{GROUPS, Kind};

const DASHBOARD: &str = include_str!("../../deploy/grafana/tandem.json");

#[test]
fn each_metric_and_label_in_the_dashboard_is_in_the_catalogue() {
    let selectors: Vec<&str> = DASHBOARD.match_indices("tandem_").map(|(at, _)| &DASHBOARD[at..]).collect();
    assert!(selectors.len() > 30, "only {} selectors were found", selectors.len());
    for selector in selectors {
        let (name, matchers) = selector.split_once('}').unwrap().0.split_once('{').unwrap();
        let found = GROUPS.iter().flat_map(|(_, metrics)| *metrics).find(|metric| match metric.kind {
            Kind::Histogram => name.strip_suffix("_bucket") == Some(metric.name),
            Kind::Counter | Kind::Gauge => name == metric.name,
        });
        let metric = found.unwrap_or_else(|| panic!("{name} is not in the catalogue"));
        for label in matchers.split(", ").map(|matcher| matcher.split_once('=').unwrap().0) {
            assert!(label == "job" || metric.labels.contains(&label), "{name} has no label {label}");
        }
    }
}
