//! `tandem doctor`: collects the results of each node's checks of itself and its peers.

use tandem_api::views::{AlertKind, DoctorView, FindingView, PeerView};
use tokio::task::JoinSet;

use crate::cli::Format;
use crate::client::{Client, NO_ANSWER};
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
    excuse_unreachable(&first, &mut reports);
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
/// The check of a node whose report could not be fetched.
const UNANSWERED: &str = "API";

async fn query_node(client: &Client, other: &PeerView) -> DoctorView {
    let result = match client.at(&other.api) {
        Ok(client) => client.get_status::<DoctorView>(PATH).await,
        Err(error) => Err(error),
    };
    result.unwrap_or_else(|error| DoctorView {
        node: other.name.clone(),
        findings: vec![unanswered(format!("{error:#}"))],
        others: Vec::new(),
    })
}

/// If this machine reaches no other node's API, although the first node reaches all those nodes, the cause is this
/// machine's network. That is usual behind a proxy.
fn excuse_unreachable(first: &DoctorView, others: &mut [DoctorView]) {
    let is_hidden = |other: &DoctorView| {
        let port = format!("port to {}", other.node);
        first.findings.iter().any(|one| one.check == port && one.level == "ok")
            && other.findings.iter().any(|one| one.check == UNANSWERED && one.what.contains(NO_ANSWER))
    };
    if others.iter().all(is_hidden) {
        for one in others.iter_mut().flat_map(|other| &mut other.findings) {
            one.level = "warning".into();
            one.todo =
                "the node runs, but was not checked: run `tandem doctor` on a node, or on a machine that \
                        reaches each node's API"
                    .into();
        }
    }
}

/// The finding for a node whose report could not be fetched.
fn unanswered(what: String) -> FindingView {
    let todo = match what.contains(" is not trusted: ") {
        true => {
            "the node runs, but this machine does not trust its certificate: with [acme], see whether \
             `tandem certificates` shows it as valid; for a private CA, set SSL_CERT_FILE"
        }
        false => "is the node running? `tandem cluster status` shows how its peers see it",
    };
    FindingView { check: UNANSWERED.into(), level: FAILURE.into(), what, todo: todo.into() }
}

/// Lists the findings that are the same by `is_same` once, with the nodes that report them: first those of one node,
/// then those of several, then the alerts.
fn merged(
    reports: &[DoctorView],
    is_same: fn(&FindingView, &FindingView) -> bool,
) -> Vec<(String, &FindingView)> {
    let mut groups: Vec<(Vec<&str>, &FindingView)> = Vec::new();
    for report in reports {
        let node = report.node.as_str();
        for one in &report.findings {
            match groups.iter_mut().find(|(_, known)| known.check == one.check && is_same(known, one)) {
                Some((nodes, _)) => nodes.push(node),
                None => groups.push((vec![node], one)),
            }
        }
    }
    let is_alert = |one: &FindingView| AlertKind::named(&one.check).is_some();
    groups.iter_mut().for_each(|(nodes, _)| nodes.dedup());
    groups.sort_by_key(|(nodes, one)| (is_alert(one), nodes.len() > 1));
    let answered =
        reports.iter().filter(|report| report.findings.iter().all(|one| one.check != UNANSWERED)).count();
    let named = groups.into_iter().map(|(nodes, one)| match nodes.len() {
        // A node that is cut off has alerts that are not the cluster's.
        count if is_alert(one) && count * 2 > answered => ("cluster".to_owned(), one),
        count if count > 1 && count == reports.len() => ("all nodes".to_owned(), one),
        _ => (nodes.join(","), one),
    });
    named.collect()
}

/// The rows of the table.
fn distinct(reports: &[DoctorView]) -> Vec<(String, &FindingView)> {
    merged(reports, |one, other| one.level == other.level && one.what == other.what)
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
    let todo = |(node, one): (String, &FindingView)| {
        format!("{node}, {}: {}\n", one.check, escape_controls(&one.todo))
    };
    let fixes = merged(reports, |one, other| one.todo == other.todo);
    let todos: String = fixes.into_iter().filter(|(_, one)| !one.todo.is_empty()).map(todo).collect();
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

    fn warning(check: &str, what: &str) -> FindingView {
        FindingView { check: check.into(), level: "warning".into(), what: what.into(), todo: "fix it".into() }
    }

    #[test]
    fn what_several_nodes_report_is_printed_once() {
        let report = |node: &str, own: FindingView| DoctorView {
            node: node.into(),
            findings: vec![warning("versions", "old"), own],
            others: vec![],
        };
        let reports = [
            report("n1", warning("clock", "600 ms")),
            report("n2", warning("clock", "700 ms")),
            report("n3", warning("lease", "none")),
        ];
        let golden = "\
NODE       LEVEL    CHECK     FOUND
n1         WARNING  clock     600 ms
n2         WARNING  clock     700 ms
n3         WARNING  lease     none
all nodes  WARNING  versions  old

n3, lease: fix it
all nodes, versions: fix it
n1,n2, clock: fix it
";
        assert_eq!(format_reports(&reports), golden);
    }

    #[test]
    fn an_alert_that_only_one_node_has_is_that_nodes_view() {
        let report = |node: &str, findings| DoctorView { node: node.into(), findings, others: Vec::new() };
        let down = || vec![warning("node_down", "Node n2 is down.")];
        let labels = |reports: &[DoctorView]| distinct(reports).pop().unwrap().0;
        assert_eq!(labels(&[report("n1", down()), report("n2", Vec::new()), report("n3", Vec::new())]), "n1");
        assert_eq!(labels(&[report("n1", down()), report("n2", vec![unanswered(String::new())])]), "cluster");
    }

    #[test]
    fn running_nodes_that_this_machine_cannot_reach_are_no_failure() {
        let report = |node: &str, findings| DoctorView { node: node.into(), findings, others: Vec::new() };
        let port = |node, level: &str| FindingView { level: level.into(), ..warning(node, "") };
        let silent = || vec![unanswered(format!("{NO_ANSWER} https://n"))];
        // The first node's view of n3; n3's own findings; the level of n2's missing report.
        for (seen, own, level) in
            [("ok", silent(), "warning"), (FAILURE, silent(), FAILURE), ("ok", vec![], FAILURE)]
        {
            let first = report("n1", vec![port("port to n2", "ok"), port("port to n3", seen)]);
            let mut others = [report("n2", silent()), report("n3", own)];
            excuse_unreachable(&first, &mut others);
            assert_eq!(others[0].findings[0].level, level);
        }
    }

    #[test]
    fn a_node_with_an_untrusted_certificate_is_not_taken_for_down() {
        assert!(
            unanswered("https://n2 is not trusted: UnknownIssuer".into())
                .todo
                .contains("tandem certificates")
        );
        assert!(unanswered("no node answers at https://n2".into()).todo.starts_with("is the node running?"));
    }
}
