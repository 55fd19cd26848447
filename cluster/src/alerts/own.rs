//! A node's checks of itself: disk space, certificate, ledger, forks and CDR feeds.

use tandem_state::TenantId;
use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::archive::Stream;
use tandem_state::config::{CdrFeed, Kind};
use tandem_state::nodes::clock::span;
use tandem_storage::files::{DiskSpace, RESERVE};
use tandem_storage::growth::Growth;

use crate::diagnostics::doctor::{self, Finding, Level};
use crate::diagnostics::reconciliation::ReconciliationResult;
use crate::leadership::clock::wall_s;
use crate::node::Node;

/// A feed is behind if its next CDR is older than this.
const FEED_DELAY_MAX_MS: u64 = 5 * 60_000;

/// Updates the node's board. Reads from the disk, so it blocks.
pub(crate) fn check_own(node: &Node) {
    let name = &node.record.name;
    let certificate = doctor::certificate(node.secrets.current().certificate.until_s, wall_s());
    let forks = doctor::forks(node.identity.generation, node.identity.fork, &node.other_forks());
    let alerts = [
        disk_space(node),
        from_finding(AlertKind::CertificateExpiring, name, certificate),
        books(name, &node.reconciliation),
        forks.and_then(|finding| from_finding(AlertKind::ClusterForked, name, finding)),
    ];
    node.shared.alerts.set("own checks", alerts.into_iter().flatten().chain(feeds(node)));
}

fn from_finding(kind: AlertKind, node: &str, finding: Finding) -> Option<Alert> {
    let alert = Alert::warning(kind, node, format!("Node {node}: {}.", finding.what));
    (finding.level != Level::Ok).then(|| alert.critical_if(finding.level == Level::Failure))
}

pub(crate) fn books(node: &str, result: &ReconciliationResult) -> Option<Alert> {
    let difference = Some(result.finding()).filter(|finding| finding.level == Level::Failure)?;
    from_finding(AlertKind::BooksDiffer, node, difference)
}

fn disk_space(node: &Node) -> Option<Alert> {
    let (name, space) = (&node.record.name, DiskSpace::of(&node.data).ok()?);
    metrics::gauge!("tandem_disk_free_bytes").set(space.free as f64);
    let mut growth = Growth::load(&node.data);
    if let Err(error) = growth.record(&node.data, space, wall_s()) {
        tracing::debug!(%error, "cannot store today's sample of the used disk space");
    }
    metrics::gauge!("tandem_disk_full_in_seconds").set(growth.forecast(space).seconds());
    let is_at_reserve = space.free <= RESERVE;
    let effect = match (node.is_witness(), is_at_reserve) {
        (true, _) => "",
        (false, true) => " It stores no recordings, voicemail, faxes or invoices.",
        (false, false) => " Below 2 GB it will store no recordings, voicemail, faxes or invoices.",
    };
    let message =
        format!("Node {name} has only {:.1} GB of free disk space.{effect}", space.free as f64 / 1e9);
    space.is_low().then(|| Alert::warning(AlertKind::DiskLow, name, message).critical_if(is_at_reserve))
}

fn feeds(node: &Node) -> Vec<Alert> {
    let view = node.shared.view.load_full();
    let count = view.archive.count(Stream::Cdrs);
    let behind = |(name, next): (&String, u64)| {
        view.find::<CdrFeed>(TenantId::PROVIDER, name).filter(|feed| !feed.writes_files())?;
        let waiting = count.saturating_sub(next);
        metrics::gauge!("tandem_cdr_feed_backlog", "feed" => name.clone()).set(waiting as f64);
        let oldest = node.archive.cdrs_from(next, 1).ok()?.pop()?.filter(|cdr| !cdr.is_imported())?.end;
        let delay_ms = Some(view.time.since_ms(oldest)).filter(|ms| *ms > FEED_DELAY_MAX_MS)?;
        let message = format!("The CDR feed {name} is {} behind; CDRs waiting: {waiting}.", span(delay_ms));
        Some(Alert::warning(AlertKind::FeedBacklog, name, message).since(oldest))
    };
    view.cursors
        .cdr_ranges(Kind::CdrFeed)
        .map(|(of, range)| (&of.key, range.next))
        .filter_map(behind)
        .collect()
}
