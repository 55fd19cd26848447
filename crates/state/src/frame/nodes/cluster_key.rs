//! Cluster key rotation. The state holds only the active key's ID: members distribute the key itself before they
//! activate it.

use crate::apply::{ApplyStep, Publication};
use crate::ids::KeyId;
use crate::nodes::Nodes;
use crate::outcome::{Outcome, Refusal, Reply};

impl Nodes {
    pub(crate) fn use_cluster_key(
        &mut self,
        step: &mut ApplyStep<'_>,
        from: Option<KeyId>,
        to: KeyId,
    ) -> Outcome {
        if self.cluster_key != from {
            return Err(Refusal::StaleClusterKey { current: self.cluster_key });
        }
        self.cluster_key = Some(to);
        step.effects.push(Publication::Audit(format!("use cluster key {to}")));
        Ok(Reply::Done)
    }
}

#[cfg(test)]
mod tests {
    use crate::archive::ArchivePayload;
    use crate::fixture::*;
    use crate::*;

    fn change(seq: u64, from: Option<u64>, to: u64) -> Proposal {
        propose(1, seq, Command::UseClusterKey { from: from.map(KeyId), to: KeyId(to) })
    }

    #[test]
    fn changing_the_cluster_key_requires_the_current_one_and_is_audited() {
        let mut state = leased();
        assert_eq!(state.nodes.cluster_key, None);
        let applied = run(&mut state, change(900, None, 5));
        assert_eq!((applied.outcomes, state.nodes.cluster_key), (vec![Ok(Reply::Done)], Some(KeyId(5))));
        let ArchivePayload::Audit(audit) = &applied.archive[0].record.payload else {
            panic!("{:?}", applied.archive)
        };
        assert_eq!(audit.action, "use cluster key 0000000000000005");
        let current = Some(KeyId(5));
        for from in [None, Some(6)] {
            let refused = run(&mut state, change(901 + from.unwrap_or(0), from, 7));
            assert_eq!(refused.outcomes, [Err(Refusal::StaleClusterKey { current })]);
        }
        assert_eq!(state.nodes.cluster_key, current);
    }
}
