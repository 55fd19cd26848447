//! The position of the latest change of membership that this node has had on its disk.
//!
//! A Raft log that is cut off before it describes another cluster. The first node's log would make that node the only
//! voter again, and it would serve an old or an empty state beside the others.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use tandem_storage::checked_file;
use tandem_storage::segment::SegmentError;

use crate::node::Node;

const FILE: &str = "log-floor";
const INTERVAL: Duration = Duration::from_millis(250);

/// A file that cannot be read is written again.
fn load(data: &Path) -> u64 {
    checked_file::read(&data.join(FILE)).ok().flatten().unwrap_or(0)
}

/// Fails if neither the Raft log nor the snapshot reaches the floor. `end` is the later of their positions.
pub(crate) fn check(data: &Path, end: u64) -> Result<(), SegmentError> {
    let floor = load(data);
    let what = format!("the entries after {end}, although it has reached {floor}");
    if end >= floor { Ok(()) } else { Err(SegmentError::Missing { path: data.join("raft"), what }) }
}

/// Keeps the file up to date until the node stops.
pub(crate) async fn keep(node: Arc<Node>, log: crate::raft::log::Log) {
    let mut stored = load(&node.data);
    loop {
        // Position 0 is the first node's own membership, and 1 follows as soon as that node leads.
        let applied = node.shared.view.load().position;
        let floor = node.shared.membership.load().log_id().map_or(0, |id| id.index.max(applied.min(1)));
        if floor > stored && log.durable().1 >= floor {
            let path = node.data.join(FILE);
            // A disk that fails has an alert of its own.
            if let Ok(Ok(())) = tokio::task::spawn_blocking(move || checked_file::write(&path, &floor)).await
            {
                stored = floor;
            }
        }
        node.polls.pause(INTERVAL).await;
    }
}
