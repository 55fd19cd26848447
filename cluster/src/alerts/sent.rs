//! The alerts that each recipient has been sent. The nodes fetch these rows from each other, without the Raft log, so
//! that a new sender neither repeats an alert nor misses its end.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_encoding::{Record, encode};
use tandem_state::NodeId;
use tandem_state::alerts::{Alert, AlertKey};

use super::PeerAlert;
use crate::cluster::Cluster;
use crate::diagnostics::status::Status;
use crate::leadership::clock::wall_ms;
use crate::legacy;
use crate::rpc::Method;
use crate::version::read_message;

/// The most rows in one response. The next request gets the rest.
const PAGE_MAX: usize = 1_000;
/// How long a cleared alert is remembered, so that it overrides the row of a node that was cut off.
const CLEARED_KEPT_MS: u64 = 24 * 3_600_000;
const FETCH_TIMEOUT: Duration = Duration::from_secs(2);

/// The last notice about each alert to each recipient. Of two nodes' rows, the later one counts.
#[derive(Debug, Default)]
pub struct SentAlerts(Mutex<Rows>);

#[derive(Debug, Default)]
struct Rows {
    by_recipient: BTreeMap<String, BTreeMap<AlertKey, Row>>,
    last_sequence: u64,
    /// The last of each peer's sequence numbers that this node has fetched.
    fetched: BTreeMap<NodeId, u64>,
}

#[derive(Debug)]
struct Row {
    alert: Alert,
    is_open: bool,
    /// The sender's wall clock, but later than the notice before.
    sent_ms: u64,
    /// The order in which this node has stored its rows.
    sequence: u64,
}

/// A row in a message between nodes.
#[derive(Debug, Clone, Record)]
pub(crate) struct PeerRow {
    #[n(1)]
    recipient: String,
    #[n(2)]
    alert: PeerAlert,
    #[n(3)]
    is_open: bool,
    #[n(4)]
    sent_ms: u64,
    #[n(5)]
    sequence: u64,
}

impl Rows {
    fn sent_ms(&self, recipient: &str, alert: &Alert) -> u64 {
        self.by_recipient.get(recipient).and_then(|rows| rows.get(&alert.key())).map_or(0, |row| row.sent_ms)
    }

    fn put(&mut self, recipient: &str, alert: Alert, is_open: bool, sent_ms: u64) {
        // The clock keeps the numbers of a restarted node above those that its peers have fetched.
        self.last_sequence = self.last_sequence.saturating_add(1).max(wall_ms().saturating_mul(1_000));
        let row = Row { alert, is_open, sent_ms, sequence: self.last_sequence };
        self.by_recipient.entry(recipient.to_owned()).or_default().insert(row.alert.key(), row);
    }
}

impl SentAlerts {
    fn rows(&self) -> MutexGuard<'_, Rows> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The alerts that a recipient has been sent as raised, and not as cleared.
    pub fn open(&self, recipient: &str) -> BTreeMap<AlertKey, Alert> {
        let rows = self.rows();
        let open = rows.by_recipient.get(recipient).into_iter().flatten().filter(|(_, row)| row.is_open);
        open.map(|(key, row)| (key.clone(), row.alert.clone())).collect()
    }

    /// The recipients that have any row.
    pub fn recipients(&self) -> Vec<String> {
        self.rows().by_recipient.keys().cloned().collect()
    }

    /// Notes that this node has sent an alert as raised (`is_open`) or as cleared.
    pub fn note(&self, recipient: &str, alert: &Alert, is_open: bool) {
        let mut rows = self.rows();
        let sent_ms = rows.sent_ms(recipient, alert).saturating_add(1).max(wall_ms());
        rows.put(recipient, alert.clone(), is_open, sent_ms);
    }

    /// Takes an alert for sent as raised, unless a row tells what was sent. Any other node's row overrides this one.
    pub fn presume_raised(&self, recipient: &str, alert: &Alert) {
        let mut rows = self.rows();
        if rows.sent_ms(recipient, alert) == 0 {
            rows.put(recipient, alert.clone(), true, 1);
        }
    }

    /// The first rows that this node has stored after the sequence number `after`.
    pub(crate) fn page(&self, after: u64) -> Vec<PeerRow> {
        self.first_rows(after, PAGE_MAX)
    }

    pub(super) fn all(&self) -> Vec<PeerRow> {
        self.first_rows(0, usize::MAX)
    }

    /// Changes with every row.
    pub(super) fn version(&self) -> u64 {
        self.rows().last_sequence
    }

    fn first_rows(&self, after: u64, limit: usize) -> Vec<PeerRow> {
        let rows = self.rows();
        // This node has restarted with a clock that is behind.
        let after = if after > rows.last_sequence { 0 } else { after };
        let all = rows.by_recipient.iter().flat_map(|(to, rows)| rows.values().map(move |row| (to, row)));
        let mut new: Vec<_> = all.filter(|(_, row)| row.sequence > after).collect();
        new.sort_by_key(|(_, row)| row.sequence);
        let for_peer = |(to, row): (&String, &Row)| PeerRow {
            recipient: to.clone(),
            alert: row.alert.clone().into(),
            is_open: row.is_open,
            sent_ms: row.sent_ms,
            sequence: row.sequence,
        };
        new.into_iter().take(limit).map(for_peer).collect()
    }

    fn fetched(&self, peer: NodeId) -> u64 {
        self.rows().fetched.get(&peer).copied().unwrap_or(0)
    }

    pub(super) fn merge(&self, peer: NodeId, page: Vec<PeerRow>) {
        let mut rows = self.rows();
        for PeerRow { recipient, alert, is_open, sent_ms, sequence } in page {
            rows.fetched.insert(peer, sequence);
            if let Some(alert) = alert.to_alert().filter(|alert| sent_ms > rows.sent_ms(&recipient, alert)) {
                rows.put(&recipient, alert, is_open, sent_ms);
            }
        }
    }

    fn expire(&self, now_ms: u64) {
        self.rows().by_recipient.retain(|_, rows| {
            rows.retain(|_, row| row.is_open || now_ms.saturating_sub(row.sent_ms) < CLEARED_KEPT_MS);
            !rows.is_empty()
        });
    }
}

impl Cluster {
    /// Fetches what the nodes that have answered for this status have sent. Returns false if the nodes do not share
    /// that yet, during an upgrade.
    pub async fn fetch_sent_alerts(&self, status: &Status) -> bool {
        let (node, sent) = (self.node(), self.alert_board().sent());
        sent.expire(wall_ms());
        if legacy::keeps_sent_alerts_local(&self.view()) {
            return false;
        }
        let peers = status.nodes.iter().filter(|peer| peer.rtt_ms.is_some() && peer.id != node.id());
        let fetches = peers.map(|peer| peer.id).map(|peer| async move {
            let request = encode(&sent.fetched(peer)).into();
            let response = node.peers.call(peer, Method::SentAlerts, request, FETCH_TIMEOUT).await;
            let page = response.ok().and_then(|bytes| read_message::<Vec<PeerRow>>(&bytes).ok());
            sent.merge(peer, page.unwrap_or_default());
        });
        let fetches: Vec<_> = fetches.collect();
        futures_util::future::join_all(fetches).await;
        true
    }
}

#[cfg(test)]
mod tests {
    use tandem_state::alerts::AlertKind;

    use super::*;

    fn fetch(to: &SentAlerts, (id, from): (u64, &SentAlerts)) {
        let page = read_message(&encode(&from.page(to.fetched(NodeId(id))))).unwrap();
        to.merge(NodeId(id), page);
    }

    #[test]
    fn a_new_sender_knows_what_was_sent_and_a_node_that_was_cut_off_reopens_nothing() {
        let [first, second, cut_off] = [(); 3].map(|()| SentAlerts::default());
        let low = Alert::warning(AlertKind::DiskLow, "n1", "Little space.");
        first.note("ops", &low, true);
        fetch(&second, (1, &first));
        fetch(&cut_off, (1, &first));
        assert_eq!(second.open("ops"), [(low.key(), low.clone())].into());
        assert!(second.open("pager").is_empty() && first.page(second.fetched(NodeId(1))).is_empty());

        second.note("ops", &low, false);
        fetch(&second, (3, &cut_off));
        fetch(&cut_off, (2, &second));
        assert!(second.open("ops").is_empty() && cut_off.open("ops").is_empty());
        second.expire(wall_ms() + 2 * CLEARED_KEPT_MS);
        assert!(second.recipients().is_empty());
    }
}
