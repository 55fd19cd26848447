//! Commands for cluster time and versions: `Tick` expires rows and runs timers, `StepTime` moves time forward, and
//! `RaiseApplyVersion` raises the state machine version.

use crate::apply::ApplyStep;
use crate::bounds::EXPIRED_PER_TICK_MAX;
use crate::config::Common;
use crate::ids::*;
use crate::nodes::Nodes;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tables::State;

impl State {
    pub(crate) fn tick(&mut self, step: &mut ApplyStep<'_>) -> Outcome {
        self.registrations.expire_bindings(step);
        self.registrations.drop_lost_slice(&self.common, &self.nodes, step);
        self.registrations.shorten_orphans(&self.common, &self.nodes);
        self.nodes.expire_keys(step);
        crate::shares::expire_tokens(self, step);
        self.registrations.expire_auth_failures(step);
        self.tick_queues(step);
        self.run_scheduler(step);
        self.stop_recordings_over_quota(step);
        self.extend_stream_charges(step);
        self.recordings.expire_recordings(&mut self.common, step);
        self.numbers.expire_aging_numbers(&self.common, &mut self.outbox, &mut self.commerce);
        self.emergency.expire_calls(step.now);
        self.trash.expire(&self.common);
        crate::tenant_archive::tick(self);
        Ok(Reply::Done)
    }
}

impl Nodes {
    fn expire_keys(&mut self, step: &ApplyStep<'_>) {
        for _ in 0..EXPIRED_PER_TICK_MAX {
            let Some((key, ())) = self.key_expiries.get_min().cloned() else { return };
            if key.0 > step.now {
                return;
            }
            self.remove_idempotency_key(key);
        }
    }

    pub(crate) fn raise_apply_version(&self, common: &mut Common, to: u16) -> Outcome {
        if to <= common.apply_version {
            return Ok(Reply::Done);
        }
        let lowest = self.records.values().map(|node| node.apply_version).min().unwrap_or(0);
        if lowest < to {
            return Err(Refusal::NotInForce { needs: to, current: lowest });
        }
        common.apply_version = to;
        Ok(Reply::Done)
    }
}

impl Common {
    pub(crate) fn step_time(&mut self, to: ClusterTime) -> Outcome {
        self.time = self.time.max(to.shifted(self.clock.offset_ms()));
        Ok(Reply::Done)
    }
}

#[cfg(test)]
mod tests {
    use crate::command::Command;
    use crate::fixture::*;
    use crate::*;

    #[test]
    fn time_never_goes_back() {
        let mut state = started();
        run_at(&mut state, 5000, propose(1, 90, Command::Tick));
        run_at(&mut state, 4000, propose(1, 91, Command::Tick));
        assert_eq!(state.time, ClusterTime(5000));
        run_at(&mut state, 4000, propose(1, 92, Command::StepTime { to: ClusterTime(4500) }));
        assert_eq!(state.time, ClusterTime(5000));
        run_at(&mut state, 4000, propose(1, 93, Command::StepTime { to: ClusterTime(9000) }));
        assert_eq!(state.time, ClusterTime(9000));
    }

    #[test]
    fn a_tick_expires_a_binding_at_its_coarse_expiry_and_nothing_else_does() {
        let mut state = started();
        run_at(&mut state, 1000, propose(1, 90, bind("101", 1)));
        let expires = state.registrations.bindings().values().next().unwrap().spec.expires;
        let binding = state.registrations.bindings().values().next().unwrap().clone();
        run_at(&mut state, expires.0 - 1, propose(1, 91, Command::Tick));
        run_at(&mut state, expires.0, propose(1, 92, Command::StepTime { to: expires }));
        assert_eq!(state.registrations.bindings().len(), 1);
        let applied = run_at(&mut state, expires.0, propose(1, 93, Command::Tick));
        let kinds: Vec<EventKind> = applied.events.into_iter().map(|e| e.kind).collect();
        assert_eq!(kinds, [EventKind::RegistrationRemoved(Box::new(binding), UnbindReason::Expired)]);
        assert!(
            state.registrations.bindings().is_empty()
                && state.registrations.expiries().is_empty()
                && state.registrations.per_tenant().is_empty()
        );
    }

    #[test]
    fn a_lost_nodes_binding_expires_one_granted_period_after_the_loss() {
        for (granted_s, is_kept) in [(60, false), (0, true)] {
            let (mut state, mut command) = (started().at_version(5), bind("101", 1));
            if let Command::Bind { binding, .. } = &mut command {
                binding.granted_s = granted_s;
            }
            run_at(&mut state, 1_000, propose(1, 90, command));
            run_at(&mut state, 2_000, propose(2, 0, end_lease(1, 1, 1)));
            run_at(&mut state, 61_999, propose(2, 91, Command::Tick));
            assert_eq!(state.registrations.bindings().len(), 1);
            run_at(&mut state, 62_000, propose(2, 92, Command::Tick));
            assert_eq!(state.registrations.bindings().len(), usize::from(is_kept));
        }
    }

    #[test]
    fn the_state_machine_version_rises_only_when_every_member_supports_it() {
        let mut state = started();
        let raise = |to| Command::RaiseApplyVersion { to };
        assert_eq!(run(&mut state, propose(1, 90, raise(1))).outcomes, [Ok(Reply::Done)]);
        let refused = Refusal::NotInForce { needs: 2, current: 1 };
        assert_eq!(run(&mut state, propose(1, 91, raise(2))).outcomes, [Err(refused)]);
        assert_eq!(state.apply_version, 1);
        for id in [1, 2] {
            let mut node = node(id);
            node.apply_version = 2;
            run(&mut state, propose(id, 95, Command::NodeStarted { node }));
        }
        assert_eq!(run(&mut state, propose(1, 96, raise(2))).outcomes, [Ok(Reply::Done)]);
        assert_eq!(state.apply_version, 2);
    }
}
