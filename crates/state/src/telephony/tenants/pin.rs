//! PIN lockout for extensions and conference rooms. Failures are counted cluster-wide, across all phones and nodes.

use crate::apply::ApplyStep;
use crate::config::{Common, Conference};
use crate::event::EventKind;
use crate::ids::*;
use crate::outcome::Refusal;
use crate::tenants::PinFailures;

/// Calls without the correct PIN after which an extension's PIN is locked. Each call allows three entries.
const TRIES_MAX: u32 = 5;

impl Common {
    /// Whether the PIN of extension `whose` is locked for calls from extension `from`.
    pub fn is_pin_locked(&self, tenant: TenantId, owner: &str, from: &str) -> bool {
        let own = self.extension(tenant, owner);
        let failures = own.map(|own| if owner == from { own.pin_failures } else { own.remote_pin_failures });
        failures.is_some_and(|failures| failures.at(self.time) >= TRIES_MAX)
    }

    /// Counts an attempt before the caller is asked for the extension's PIN. Refused while the PIN is locked.
    pub(crate) fn try_pin(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        owner: &str,
        from: &str,
    ) -> Result<(), Refusal> {
        if self.is_pin_locked(tenant, owner, from) {
            return Err(step.limit_hit(tenant, &format!("tries of the PIN of {owner}"), TRIES_MAX));
        }
        update_pin_failures(self, tenant, owner, from, |failures| failures.incremented(step.now));
        Ok(())
    }

    /// Counts a wrong conference PIN.
    pub(crate) fn count_conference_pin_failure(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        name: &str,
        is_external: bool,
    ) {
        let room =
            self.find::<Conference>(tenant, name).filter(|room| !room.is_pin_locked(is_external, step.now));
        let Some(mut room) = room.cloned() else { return };
        let failures =
            if is_external { &mut room.external_pin_failures } else { &mut room.internal_pin_failures };
        *failures = failures.incremented(step.now);
        if room.is_pin_locked(is_external, step.now) {
            step.event(Some(tenant), EventKind::LimitHit(format!("tries of the PIN of room {name}")));
        }
        self.put_resource(tenant, room);
    }

    /// Resets the failure count after a correct PIN.
    pub(crate) fn reset_pin_failures(&mut self, tenant: TenantId, owner: &str, from: &str) {
        update_pin_failures(self, tenant, owner, from, |_| PinFailures::default());
    }
}

fn update_pin_failures(
    common: &mut Common,
    tenant: TenantId,
    owner: &str,
    from: &str,
    change: impl FnOnce(PinFailures) -> PinFailures,
) {
    let Some(mut own) = common.extension(tenant, owner).cloned() else { return };
    let failures = if owner == from { &mut own.pin_failures } else { &mut own.remote_pin_failures };
    *failures = change(*failures);
    common.put_resource(tenant, own);
}

#[cfg(test)]
mod tests {
    use crate::config::{ConfigChange, Extension, Secret};
    use crate::fixture::*;
    use crate::outcome::Refusal;
    use crate::{CallChange, Command, NewCall, Program, StepKind};

    use super::*;
    use crate::tables::State;

    fn program(id: &str) -> Program {
        let kind = StepKind::Named(tandem_callflow::StepState::Dial(Default::default()));
        Program {
            flow: "(guarded)".into(),
            path: vec![crate::ProgramStep { id: id.into(), kind }],
            recordings_done: 0,
            payer: None,
        }
    }

    fn pin_call(id: u128) -> Command {
        let Command::CreateCall { node_epoch, call, invite } =
            create_call_with(id.try_into().unwrap(), CallChange::default())
        else {
            unreachable!()
        };
        let program = program("pin/102/+442079460000");
        let call = NewCall { program, owner: NodeId(1), ..call };
        Command::CreateCall { node_epoch, call, invite }
    }

    #[test]
    fn a_pin_locks_for_half_an_hour_and_a_correct_pin_resets_the_count() {
        let mut state = started();
        state.common.apply_version = 2;
        let own = Extension { pin: Some(Secret("4711".into())), ..extension("102") };
        run_at(&mut state, 1_000, propose(1, 100, configure(vec![ConfigChange::put("acme", own)])));
        let mut seq = 100;
        let mut at = |state: &mut State, now, command| {
            seq += 1;
            run_at(state, now, propose(1, seq, command))
        };
        let mut call = |state: &mut State, id: u128, now| {
            let begun = at(state, now, pin_call(id));
            let is_accepted = begun.outcomes[0].is_ok();
            if is_accepted {
                at(state, now, end_call(id, CallChange::default()));
            }
            (is_accepted, begun)
        };
        for id in 1..=5 {
            let (is_accepted, begun) = call(&mut state, id, 2_000);
            assert!(is_accepted, "{id}: {begun:?}");
        }
        let (is_accepted, refused) = call(&mut state, 6, 3_000);
        assert!(
            !is_accepted && matches!(refused.outcomes[0], Err(Refusal::LimitReached { .. })),
            "{refused:?}"
        );
        assert!(refused.events.iter().any(|event| matches!(event.kind, EventKind::LimitHit(_))));
        assert_eq!(["103", "102"].map(|from| state.is_pin_locked(TenantId(1), "102", from)), [true, false]);
        let later = 2_000 + PinFailures::WINDOW_MS + 1;
        assert!(call(&mut state, 7, later).0);
        assert_eq!(state.extension(TenantId(1), "102").unwrap().remote_pin_failures.count, 1);
        at(&mut state, later, pin_call(8));
        let program = Some(program("+442079460000"));
        at(&mut state, later, checkpoint(8, CallChange { program, ..CallChange::default() }));
        assert_eq!(
            state.extension(TenantId(1), "102").unwrap().remote_pin_failures.count,
            0,
            "a correct PIN resets the count"
        );
    }
}
