//! Monotonic reads across nodes. A node answers from its own replica, which may lag. So before a test asks one node
//! about something that another has shown, that node gets time to catch up, as a client gives it with `at_least`.

use super::*;

/// A node that is cut off never catches up, and its test goes on after this time.
const CATCH_UP: Duration = Duration::from_secs(1);

/// The highest Raft log position that each node has shown, or was awaited for.
#[derive(Default)]
pub(super) struct Positions(Mutex<std::collections::BTreeMap<u8, u64>>);

impl Demo {
    /// Notes the position in a response's head.
    pub fn note_position(&self, node: u8, response: &[u8]) {
        let head = String::from_utf8_lossy(&response[..response.len().min(1_024)]);
        let position = head.lines().find_map(|line| line.strip_prefix("x-tandem-applied: ")?.parse().ok());
        self.raise_position(node, position.unwrap_or(0));
    }

    fn raise_position(&self, node: u8, position: u64) {
        let mut positions = self.positions.0.lock().expect("not poisoned");
        let known = positions.entry(node).or_default();
        *known = position.max(*known);
    }

    /// Waits until the node has applied everything that another node has shown to this test.
    pub fn catch_up(&self, node: u8) {
        let positions = self.positions.0.lock().expect("not poisoned").clone();
        let newest = positions.values().copied().max().unwrap_or(0);
        if positions.get(&node).copied().unwrap_or(0) < newest {
            let _ = self.send(node, "GET", &format!("/v1/tenants?limit=1&at_least={newest}"), "", CATCH_UP);
            self.raise_position(node, newest);
        }
    }
}

/// Whether a request is about the replicated state, and leaves its consistency open. The cluster's status, and the
/// tests of consistency itself, must see a node as it is.
pub(super) fn needs_catch_up(path: &str) -> bool {
    path.starts_with("/v1/")
        && !["/v1/cluster", "consistent=", "at_least="].iter().any(|part| path.contains(part))
}
