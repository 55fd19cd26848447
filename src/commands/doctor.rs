//! `tandem doctor`: collects the results of each node's checks of itself and its peers.

use tandem_api::views::{AlertKind, DoctorView, FindingView, PeerView};
use tokio::task::JoinSet;

use crate::cli::Format;
use crate::client::Client;
use crate::failure::refused;
use crate::output::{Cell, escape_controls, show, table};

/// Queries the given node, then all other nodes that it knows. Fails if any check failed.
pub(super) async fn run(client: Client, format: Format) -> anyhow::Result<()> {
    let first: DoctorView = client.get_status(PATH).await?;
    let mut requests = JoinSet::new();
    for other in first.others.clone() {
        let client = client.clone();
        requests.spawn(async move { query_node(&client, &other).await });
    }
    let mut reports = requests.join_all().await;
    reports.insert(0, first);
    reports.sort_by(|a, b| a.node.cmp(&b.node));
    show(format, &reports, |reports| format_reports(reports))?;
    let failures = distinct(&reports).iter().filter(|(_, one)| one.level == FAILURE).count();
    match failures {
        0 => Ok(()),
        1 => Err(refused("one check failed", "see the suggested fixes above")),
        many => Err(refused(format!("{many} checks failed"), "see the suggested fixes above")),
    }
}

const PATH: &str = "/v1/cluster/checkup";
const FAILURE: &str = "failure";

async fn query_node(client: &Client, other: &PeerView) -> DoctorView {
    let result = match client.at(&other.api) {
        Ok(client) => client.get_status::<DoctorView>(PATH).await,
        Err(error) => Err(error),
    };
    result.unwrap_or_else(|error| DoctorView {
        node: other.name.clone(),
        findings: vec![FindingView {
            check: "API".into(),
            level: FAILURE.into(),
            what: format!("{error:#}"),
            todo: "is the node running? `tandem cluster status` shows how its peers see it".into(),
        }],
        others: Vec::new(),
    })
}

/// The findings with their nodes. Every node reports all alerts, so those are listed once, at the end.
fn distinct(reports: &[DoctorView]) -> Vec<(&str, &FindingView)> {
    let all = reports.iter().flat_map(|report| report.findings.iter().map(|one| (report.node.as_str(), one)));
    let (alerts, own): (Vec<_>, Vec<_>) = all.partition(|(_, one)| AlertKind::named(&one.check).is_some());
    let mut seen = std::collections::BTreeSet::new();
    let alerts = alerts.into_iter().filter(|(_, one)| seen.insert((&one.check, &one.what)));
    own.into_iter().chain(alerts.map(|(_, one)| ("cluster", one))).collect()
}

fn format_reports(reports: &[DoctorView]) -> String {
    let row = |node: &str, one: &FindingView| {
        let level = match one.level.as_str() {
            "ok" => Cell::from(one.level.clone()),
            level => Cell::bold(&level.to_uppercase()),
        };
        [node.to_owned().into(), level, one.check.clone().into(), one.what.clone().into()]
    };
    let found = distinct(reports);
    let listed = table(["NODE", "LEVEL", "CHECK", "FOUND"], found.iter().map(|(node, one)| row(node, one)));
    let todo = |(node, one): (&str, &FindingView)| {
        format!("{node}, {}: {}\n", one.check, escape_controls(&one.todo))
    };
    let todos: String = found.into_iter().filter(|(_, one)| !one.todo.is_empty()).map(todo).collect();
    if todos.is_empty() { listed + "\nno action is needed\n" } else { listed + "\n" + &todos }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn suggested_fixes_are_printed_below_the_table() {
        let finding = |level: &str, todo: &str| FindingView {
            check: "clock".into(),
            level: level.into(),
            what: "3000 ms off n3's clock".into(),
            todo: todo.into(),
        };
        let report =
            |node: &str, finding| DoctorView { node: node.into(), findings: vec![finding], others: vec![] };
        let golden = "\
NODE  LEVEL    CHECK  FOUND
n1    ok       clock  3000 ms off n3's clock
n2    FAILURE  clock  3000 ms off n3's clock

n2, clock: run chrony
";
        assert_eq!(
            format_reports(&[
                report("n1", finding("ok", "")),
                report("n2", finding("failure", "run chrony"))
            ]),
            golden
        );
    }
}
