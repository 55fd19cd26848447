//! Replicated idempotency keys: an API client that retries, on any node, gets the same reply.
//!
//! Nodes use keys too, for commands that leave no row by which to detect a repeat. SIP traffic must not crowd out API
//! clients, so the keys of nodes have their own limit. Beyond it, a command is applied but its key is not stored: a
//! duplicate CDR is better than a lost one.

use crate::apply::ApplyStep;
use crate::bounds::{KEY_KEPT_MS, KEYS_MAX, NODE_KEY_KEPT_MS, NODE_KEYS_MAX, check_non_blank_len};
use crate::command::{Command, Principal, Proposal};
use crate::nodes::{CachedOutcome, Nodes, is_node};
use crate::outcome::{Outcome, Refusal, Reply, stored};
use crate::shares::TenantShares;
use crate::tables::State;

/// The lifetime of a lock whose node does not release it. It is longer than a request can take.
const LOCK_KEPT_MS: u64 = 40_000;

impl State {
    /// Dispatches a command, unless its idempotency key has a cached outcome.
    pub(crate) fn dispatch_idempotent(&mut self, step: &mut ApplyStep<'_>, proposal: &Proposal) -> Outcome {
        let Some(key) = &proposal.idempotency else { return self.dispatch(step, &proposal.command) };
        check_non_blank_len("idempotency_key", &key.key, 255)?;
        let row = (proposal.principal.clone(), key.key.clone());
        if let Some(kept) = self.nodes.idempotency.get(&row) {
            return if kept.body_hash == key.body_hash {
                let kept = kept.clone();
                self.nodes.repeat(row, kept, &proposal.command)
            } else {
                Err(Refusal::KeyReused)
            };
        }
        if proposal.command == (Command::LockKey { is_held: false }) {
            return self.dispatch(step, &proposal.command);
        }
        let owner = super::key_owners::owner_of(&self.common, &proposal.principal);
        let displaced = owner.and_then(|owner| {
            let shares = TenantShares::of(&self.common, &self.commerce, owner);
            self.nodes.key_owners.displaced(shares, owner, self.nodes.client_keys())
        });
        if let Some(oldest) = displaced {
            self.nodes.remove_idempotency_key(oldest);
        }
        let Some(kept_ms) = self.nodes.new_key_lifetime(&proposal.principal)? else {
            return self.dispatch(step, &proposal.command);
        };
        // Chat messages are frequent, and their keys must not crowd out those of other requests.
        let kept_ms = match &proposal.command {
            command if crate::messaging::chat::is_chat(command) => NODE_KEY_KEPT_MS,
            Command::LockKey { .. } => LOCK_KEPT_MS,
            _ => kept_ms,
        };
        let outcome = self.dispatch(step, &proposal.command);
        if outcome == Err(Refusal::ResourceChanged) {
            return outcome;
        }
        let expires = step.now.plus_ms(kept_ms);
        self.nodes.put_idempotency_key(
            row,
            CachedOutcome {
                body_hash: key.body_hash,
                outcome: stored::form(&self.common, &outcome),
                expires,
                owner,
                response: None,
            },
        );
        outcome
    }
}

impl Nodes {
    /// The outcome of a command whose key is already stored for the same request.
    fn repeat(&mut self, row: (Principal, String), mut kept: CachedOutcome, command: &Command) -> Outcome {
        // Only keys from state machine version 5 on have an owner.
        if kept.owner.is_none() || matches!(kept.outcome, Err(_) | Ok(Reply::Response(_))) {
            return kept.outcome;
        }
        match command {
            Command::LockKey { is_held: false } => self.remove_idempotency_key((kept.expires, row.0, row.1)),
            Command::StoreResponse(response) => {
                response.reply()?;
                let first = kept.response.get_or_insert_with(|| response.clone()).clone();
                self.idempotency.insert(row, kept);
                return Ok(Reply::Response(first));
            }
            _ => {}
        }
        kept.outcome
    }

    /// The lifetime of a new key in milliseconds, or `None` if it is not stored.
    fn new_key_lifetime(&self, principal: &Principal) -> Result<Option<u64>, Refusal> {
        if is_node(principal) {
            return Ok((self.node_keys < NODE_KEYS_MAX).then_some(NODE_KEY_KEPT_MS));
        }
        if self.client_keys() >= KEYS_MAX {
            let limit = u32::try_from(KEYS_MAX).unwrap_or(u32::MAX);
            return Err(Refusal::LimitReached { name: "idempotency_keys".to_owned(), limit });
        }
        Ok(Some(KEY_KEPT_MS))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::IdempotencyKey;
    use crate::fixture::*;
    use crate::outcome::{Applied, StoredResponse};
    use crate::{Cause, ClusterTime, NodeId};

    fn keyed(node: u64, seq: u64, body: u8) -> Proposal {
        let mut proposal = propose(node, seq, configure(globex()));
        proposal.principal = Principal::Token("admin".into());
        proposal.idempotency = Some(IdempotencyKey { key: "k1".into(), body_hash: [body; 32] });
        proposal
    }

    #[test]
    fn the_same_key_on_another_node_gets_the_same_reply_without_applying() {
        let mut state = started();
        let first = run(&mut state, keyed(1, 90, 7));
        assert_eq!(first.outcomes, [Ok(Reply::Configured(vec!["tenant globex".into()]))]);
        let again = run(&mut state, keyed(2, 40, 7));
        assert_eq!(again.outcomes, first.outcomes);
        assert_eq!(again.archive, []);
    }

    #[test]
    fn a_key_with_another_body_is_refused_and_another_principal_has_its_own_keys() {
        let mut state = started();
        run(&mut state, keyed(1, 90, 7));
        assert_eq!(run(&mut state, keyed(1, 91, 8)).outcomes, [Err(Refusal::KeyReused)]);
        let mut other = keyed(1, 92, 8);
        other.principal = Principal::Token("other".into());
        assert_eq!(run(&mut state, other).outcomes, [Ok(Reply::Configured(vec![]))]);
    }

    #[test]
    fn a_key_is_free_again_after_a_day() {
        let mut state = started();
        run_at(&mut state, 1000, keyed(1, 90, 7));
        run_at(&mut state, 1000 + KEY_KEPT_MS - 1, propose(1, 91, Command::Tick));
        assert_eq!(run(&mut state, keyed(1, 92, 8)).outcomes, [Err(Refusal::KeyReused)]);
        run_at(&mut state, 1000 + KEY_KEPT_MS, propose(1, 93, Command::Tick));
        assert!(state.nodes.idempotency.is_empty() && state.nodes.key_expiries.is_empty());
        assert_eq!(run(&mut state, keyed(1, 94, 8)).outcomes, [Ok(Reply::Configured(vec![]))]);
    }

    #[test]
    fn an_empty_or_overlong_key_is_refused() {
        let mut state = started();
        for key in [String::new(), "k".repeat(256)] {
            let mut proposal = keyed(1, 90, 7);
            proposal.origin.seq += u64::try_from(key.len()).unwrap();
            proposal.idempotency = Some(IdempotencyKey { key, body_hash: [0; 32] });
            assert!(matches!(run(&mut state, proposal).outcomes[0], Err(Refusal::Invalid { .. })));
        }
    }

    fn upgraded() -> State {
        let mut state = started();
        state.common.apply_version = crate::tables::NEWEST_APPLY_VERSION;
        state
    }

    #[test]
    fn the_first_response_is_kept_beside_the_outcome() {
        let mut state = upgraded();
        let outcomes = run(&mut state, keyed(1, 90, 7)).outcomes;
        let response = |body: &str| StoredResponse { status: 200, body: body.into() };
        for (seq, body) in [(91, "first"), (92, "second")] {
            let store = Proposal { command: Command::StoreResponse(response(body)), ..keyed(1, seq, 7) };
            assert_eq!(run(&mut state, store).outcomes, [Ok(Reply::Response(response("first")))]);
        }
        assert_eq!(run(&mut state, keyed(2, 40, 7)).outcomes, outcomes);
    }

    #[test]
    fn a_lock_has_one_holder_until_it_is_released_or_expires() {
        let mut state = upgraded();
        let steps = [
            (1_000, 1, true, true),
            (1_000, 2, true, false),
            (1_000, 2, false, false),
            (1_000, 1, false, true),
            (1_000, 1, false, true),
            (1_000, 2, true, true),
            (LOCK_KEPT_MS, 3, true, false),
            (LOCK_KEPT_MS + 1_000, 3, true, true),
        ];
        for ((at, holder, is_held, is_granted), seq) in steps.into_iter().zip((90..).step_by(2)) {
            run_at(&mut state, at, propose(1, seq, Command::Tick));
            let lock = Proposal { command: Command::LockKey { is_held }, ..keyed(1, seq + 1, holder) };
            assert_eq!(run(&mut state, lock).outcomes[0].is_ok(), is_granted, "{seq}");
        }
    }

    /// A node's proposal with an idempotency key.
    fn node_proposal(seq: u64, key: &str) -> Proposal {
        let mut proposal = propose(1, seq, refuse_call(u128::from(seq), Cause::Busy));
        proposal.idempotency = Some(IdempotencyKey { key: key.into(), body_hash: [0; 32] });
        proposal
    }

    /// Like [`started`], but keys of node 9 fill the limit for nodes.
    fn full_of_nodes_keys() -> State {
        let mut state = started();
        let kept = CachedOutcome {
            body_hash: [0; 32],
            outcome: Ok(Reply::Done),
            expires: ClusterTime(9_000_000),
            owner: None,
            response: None,
        };
        for number in 0..NODE_KEYS_MAX {
            state.nodes.put_idempotency_key((Principal::Node(NodeId(9)), number.to_string()), kept.clone());
        }
        state
    }

    #[test]
    fn node_keys_do_not_count_against_the_limit_for_api_clients() {
        let mut state = full_of_nodes_keys();
        let taken = state.apply_unchecked(9, &batch(0, vec![keyed(1, 90, 7)]));
        assert_eq!(taken.outcomes, [Ok(Reply::Configured(vec!["tenant globex".into()]))]);
        assert_eq!(state.apply_unchecked(10, &batch(0, vec![keyed(2, 40, 7)])).outcomes, taken.outcomes);
    }

    #[test]
    fn past_the_node_key_limit_the_cdr_is_written_and_the_key_is_not_cached() {
        let mut state = full_of_nodes_keys();
        for seq in [90, 91] {
            let applied = state.apply_unchecked(seq, &batch(0, vec![node_proposal(seq, "refused 1")]));
            assert_eq!((applied.outcomes[0].is_ok(), cdrs(&applied).len()), (true, 1));
        }
        assert_eq!((state.nodes.node_keys, state.nodes.idempotency.len()), (NODE_KEYS_MAX, NODE_KEYS_MAX));
        assert_eq!(state.check_invariants(), Ok(()));
    }

    #[test]
    fn a_nodes_key_is_free_again_after_ten_minutes() {
        let mut state = leased();
        let count = |applied: &Applied| (applied.outcomes[0].is_ok(), cdrs(applied).len());
        assert_eq!(count(&run_at(&mut state, 3000, node_proposal(90, "refused 1"))), (true, 1));
        run_at(&mut state, 3000 + NODE_KEY_KEPT_MS - 1, propose(1, 91, Command::Tick));
        assert_eq!(count(&run(&mut state, node_proposal(92, "refused 1"))), (true, 0));
        run_at(&mut state, 3000 + NODE_KEY_KEPT_MS, propose(1, 93, Command::Tick));
        assert_eq!((state.nodes.node_keys, state.nodes.idempotency.len()), (0, 0));
        assert_eq!(count(&run(&mut state, node_proposal(94, "refused 1"))), (true, 1));
    }
}
