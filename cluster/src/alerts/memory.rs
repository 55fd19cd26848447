//! Keeps on the disk what this node has to tell, and has told, that the Raft log may lack: incidents, sent alerts, the
//! alerts that wait for the history, and emergency calls with their CDRs. A restart then forgets none of it.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use tandem_encoding::{Record, encode};
use tandem_state::RefusedCall;
use tandem_state::alerts::log::AlertRecord;
use tandem_state::emergency::EmergencyCall;
use tandem_storage::checked_file;
use tandem_storage::segment::SegmentError;

use super::PeerAlert;
use super::sent::PeerRow;
use crate::node::Node;

const FILE: &str = "alerts";
const INTERVAL: Duration = Duration::from_millis(500);

#[derive(Default, Record)]
struct Memory {
    #[n(1)]
    incidents: Vec<PeerAlert>,
    #[n(2)]
    sent: Vec<PeerRow>,
    #[n(3)]
    unwritten: Vec<AlertRecord>,
    #[n(4)]
    emergency_calls: Vec<EmergencyCall>,
    #[n(5)]
    emergency_cdrs: Vec<RefusedCall>,
}

impl Memory {
    /// All but the sent alerts, which can be many.
    fn brief(node: &Node) -> Memory {
        let board = &node.shared.alerts;
        Memory {
            incidents: board.own_incidents(),
            sent: Vec::new(),
            unwritten: board.unwritten().values().cloned().collect(),
            emergency_calls: node.shared.emergency_outbox.pending(|_| true),
            emergency_cdrs: node.shared.emergency_cdrs.all(),
        }
    }
}

fn path(node: &Node) -> PathBuf {
    node.data.join(FILE)
}

/// Takes back what an earlier process has stored. The node runs also without it.
pub(crate) fn recall(node: &Node) {
    let read = checked_file::read::<Memory>(&path(node)).inspect_err(|error| {
        tracing::error!(alert = "node_disk", %error, "cannot read the stored alerts; some may be sent again");
    });
    let (Some(memory), board) = (read.ok().flatten(), &node.shared.alerts) else { return };
    memory.incidents.iter().for_each(|incident| board.recall(incident));
    board.sent().merge(node.id(), memory.sent);
    board.unwritten().extend(memory.unwritten.into_iter().filter_map(|one| Some((one.alert()?.key(), one))));
    memory.emergency_calls.into_iter().for_each(|call| node.shared.emergency_outbox.report(call));
    node.shared.emergency_cdrs.recall(memory.emergency_cdrs);
}

/// The CDRs of emergency calls that a stopped node has stored.
pub(crate) fn emergency_cdrs(data: &Path) -> Result<Vec<RefusedCall>, SegmentError> {
    Ok(checked_file::read::<Memory>(&data.join(FILE))?.unwrap_or_default().emergency_cdrs)
}

fn store(node: &Node) -> Result<(), SegmentError> {
    checked_file::write(&path(node), &Memory { sent: node.shared.alerts.sent().all(), ..Memory::brief(node) })
}

/// Writes the file whenever it is outdated, until the node stops.
pub(crate) async fn keep(node: Arc<Node>) {
    let version = |node: &Node| (encode(&Memory::brief(node)), node.shared.alerts.sent().version());
    let mut stored = version(&node);
    loop {
        node.polls.pause(INTERVAL).await;
        let (current, node) = (version(&node), Arc::clone(&node));
        // A disk that fails has an alert of its own.
        if current != stored && matches!(tokio::task::spawn_blocking(move || store(&node)).await, Ok(Ok(())))
        {
            stored = current;
        }
    }
}
