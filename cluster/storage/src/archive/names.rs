//! The names of nodes, as their events have them.

use tandem_state::archive::{ArchivePayload, ArchiveRecord};
use tandem_state::tables::OrdMap;
use tandem_state::{EventKind, NodeId};

pub type Names = OrdMap<NodeId, String>;

/// The node that a `node.up` event names.
pub fn named_in(record: &ArchiveRecord) -> Option<(NodeId, String)> {
    let ArchivePayload::Event(event) = &record.payload else { return None };
    let EventKind::NodeUp(node) = &event.kind else { return None };
    Some((node.id, node.name.clone()))
}
