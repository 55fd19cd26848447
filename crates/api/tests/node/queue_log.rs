//! Invented records of the queue log.

use tandem_state::queues::QueueAction;
use tandem_state::queues::log::{QueueCall, QueueEntry, QueueRecord, QueueResult};
use tandem_state::{ClusterTime, Principal, TenantId};

use super::Node;

/// 2026-01-01T00:00:00Z.
pub const START_MS: u64 = 1_767_225_600_000;

/// One of 5 queues, 25 agents, 10 numbers and 4 outcomes. Every seventh caller gives up.
pub fn call(nth: u64, interval_ms: u64) -> QueueRecord {
    let mixed = nth.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 20;
    let (waited_ms, is_answered) = (mixed % 41 * 1_000, !nth.is_multiple_of(7));
    let (queue, dialled) = (format!("q{}", mixed % 5), format!("+44207946000{}", mixed / 125 % 10));
    let caller = format!("+447700900{:03}", nth % 1_000);
    let mut call = QueueCall { id: nth + 1, queue, dialled, caller, waited_ms, ..QueueCall::default() };
    if is_answered {
        call.result = if waited_ms <= 20_000 { QueueResult::InTime } else { QueueResult::Late };
        (call.talked_ms, call.outcome) = (mixed % 307 * 1_000, format!("o{}", mixed / 1_250 % 4));
        call.note = format!("note {nth}");
    }
    let agent = if is_answered { (101 + mixed / 5 % 25).to_string() } else { String::new() };
    record(nth * interval_ms + waited_ms + call.talked_ms, agent, QueueEntry::Call(Box::new(call)))
}

pub fn record(after_ms: u64, agent: String, entry: QueueEntry) -> QueueRecord {
    QueueRecord { tenant: TenantId(0), at: ClusterTime(START_MS + after_ms), agent, entry }
}

impl Node {
    pub async fn add_queue_log(&self, tenant: &str, records: &[QueueRecord]) {
        for some in records.chunks(1_000) {
            let command = QueueAction::Archive(some.to_vec()).of(self.tenant_id(tenant));
            let done = self.cluster.propose(Principal::Node(self.cluster.node_id()), None, command).await;
            done.unwrap().outcome.unwrap();
        }
    }

    /// Gives each past month a file of its own, as a node's jobs do.
    pub async fn close_periods(&self) {
        let (archive, view) = (self.cluster.archive(), self.cluster.view());
        let close = move || {
            // A query waits until the index has every record.
            archive.last_unbinding(TenantId(0), "").unwrap();
            while archive.close_period(&view).unwrap() || archive.update_catalog().unwrap() > 0 {}
        };
        tokio::task::spawn_blocking(close).await.unwrap();
    }
}
