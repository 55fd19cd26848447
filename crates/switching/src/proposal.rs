//! Idempotency keys and lease conditions for a node's Raft proposals.

use tandem_state::Command;
use tandem_state::command::IdempotencyKey;

use crate::context::Lease;

/// The idempotency key of a command that needs one. A refused call has no row that would reveal a duplicate, so its ID
/// is the key. The key includes the epoch because refusals are stored with their key too, and a command that was
/// refused for an ended lease must be able to succeed under the next.
pub fn idempotency_key(command: &Command) -> Option<IdempotencyKey> {
    let Command::RefuseCall { node_epoch, refused } = command else { return None };
    Some(IdempotencyKey { key: format!("refused {} {node_epoch}", refused.id), body_hash: [0; 32] })
}

/// Whether a command must wait for the lease.
///
/// A command with an idempotency key is not proposed between two leases: it would be refused, and the refusal stored
/// under the key of the next lease.
///
/// A fenced node has not sent its BYEs. Their call stays in the replicated state until the node can send them, so that
/// a successor does so if it never can.
pub fn must_wait_for_lease(command: &Command, lease: Lease) -> bool {
    match command {
        Command::RefuseCall { .. } => lease.epoch.is_none(),
        Command::EndCall { .. } => !lease.is_valid,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::refused_call;
    use tandem_state::NodeEpoch;

    fn refusal(id: u128, epoch: u64) -> Command {
        Command::RefuseCall { node_epoch: NodeEpoch(epoch), refused: refused_call(id) }
    }

    #[test]
    fn a_refused_call_has_one_key_in_each_lease_of_its_node_and_other_commands_have_none() {
        let key = |id, epoch| idempotency_key(&refusal(id, epoch)).expect("a key").key;
        assert_eq!(key(1, 1), key(1, 1));
        assert_ne!(key(1, 1), key(1, 2));
        assert_ne!(key(1, 1), key(2, 1));
        assert_eq!(idempotency_key(&Command::Tick), None);
    }

    #[test]
    fn a_refused_call_waits_for_a_lease() {
        let lease = |epoch| Lease { epoch, is_valid: false };
        assert!(must_wait_for_lease(&refusal(1, 1), lease(None)));
        assert!(!must_wait_for_lease(&refusal(1, 1), lease(Some(NodeEpoch(1)))));
        assert!(!must_wait_for_lease(&Command::Tick, lease(None)));
    }
}
