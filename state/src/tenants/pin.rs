//! PIN lockout for extensions and conference rooms. Failures are counted cluster-wide, across all phones and nodes.

use crate::apply::Step;
use crate::config::Room;
use crate::event::EventKind;
use crate::ids::*;
use crate::outcome::Refusal;
use crate::tables::State;
use crate::tenants::Guesses;

/// Calls without the correct PIN after which an extension's PIN is locked. Each call allows three entries.
const TRIES_MAX: u32 = 5;

impl State {
    /// Whether the PIN of extension `whose` is locked for calls from extension `from`.
    pub fn is_pin_locked(&self, tenant: TenantId, whose: &str, from: &str) -> bool {
        let own = self.extension(tenant, whose);
        let guesses = own.map(|own| if whose == from { own.guesses } else { own.guesses_elsewhere });
        guesses.is_some_and(|guesses| guesses.at(self.time) >= TRIES_MAX)
    }

    /// Counts an attempt before the caller is asked for the extension's PIN. Refused while the PIN is locked.
    pub(crate) fn try_pin(
        &mut self,
        step: &mut Step<'_>,
        tenant: TenantId,
        whose: &str,
        from: &str,
    ) -> Result<(), Refusal> {
        if self.is_pin_locked(tenant, whose, from) {
            return Err(step.limit_hit(tenant, &format!("tries of the PIN of {whose}"), TRIES_MAX));
        }
        self.change_pin_tries(tenant, whose, from, |guesses| guesses.and_one(step.now));
        Ok(())
    }

    /// Counts a wrong conference PIN.
    pub(crate) fn count_guess(
        &mut self,
        step: &mut Step<'_>,
        tenant: TenantId,
        name: &str,
        is_outside: bool,
    ) {
        let room = self.find::<Room>(tenant, name).filter(|room| !room.refuses_pins(is_outside, step.now));
        let Some(mut room) = room.cloned() else { return };
        let guesses = if is_outside { &mut room.guesses_outside } else { &mut room.guesses_inside };
        *guesses = guesses.and_one(step.now);
        if room.refuses_pins(is_outside, step.now) {
            step.event(Some(tenant), EventKind::LimitHit(format!("tries of the PIN of room {name}")));
        }
        self.put_resource(tenant, room);
    }

    /// Resets the failure count after a correct PIN.
    pub(crate) fn forget_pin_tries(&mut self, tenant: TenantId, whose: &str, from: &str) {
        self.change_pin_tries(tenant, whose, from, |_| Guesses::default());
    }

    fn change_pin_tries(
        &mut self,
        tenant: TenantId,
        whose: &str,
        from: &str,
        change: impl FnOnce(Guesses) -> Guesses,
    ) {
        let Some(mut own) = self.extension(tenant, whose).cloned() else { return };
        let guesses = if whose == from { &mut own.guesses } else { &mut own.guesses_elsewhere };
        *guesses = change(*guesses);
        self.put_resource(tenant, own);
    }
}

#[cfg(test)]
mod tests {
    use crate::config::{ConfigChange, Extension, Secret};
    use crate::fixture::*;
    use crate::outcome::Refusal;
    use crate::{CallChange, Command, NewCall, Program, StepKind};

    use super::*;

    fn program(id: &str) -> Program {
        let kind = StepKind::Named(tandem_callflow::Stand::Dial(Default::default()));
        Program {
            flow: "(guarded)".into(),
            path: vec![crate::Step { id: id.into(), kind }],
            recorded: 0,
            payer: None,
        }
    }

    fn asks(id: u128) -> Command {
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
    fn who_guesses_a_pin_is_stopped_until_half_an_hour_has_passed_or_it_was_right() {
        let mut state = started();
        state.apply_version = 2;
        let own = Extension { pin: Some(Secret("4711".into())), ..extension("102") };
        run_at(&mut state, 1_000, propose(1, 100, configure(vec![ConfigChange::put("acme", own)])));
        let mut seq = 100;
        let mut at = |state: &mut State, now, command| {
            seq += 1;
            run_at(state, now, propose(1, seq, command))
        };
        let mut call = |state: &mut State, id: u128, now| {
            let begun = at(state, now, asks(id));
            let is_let_in = begun.outcomes[0].is_ok();
            if is_let_in {
                at(state, now, end_call(id, CallChange::default()));
            }
            (is_let_in, begun)
        };
        for id in 1..=5 {
            let (is_let_in, begun) = call(&mut state, id, 2_000);
            assert!(is_let_in, "{id}: {begun:?}");
        }
        let (is_let_in, refused) = call(&mut state, 6, 3_000);
        assert!(
            !is_let_in && matches!(refused.outcomes[0], Err(Refusal::LimitReached { .. })),
            "{refused:?}"
        );
        assert!(refused.events.iter().any(|event| matches!(event.kind, EventKind::LimitHit(_))));
        assert_eq!(["103", "102"].map(|from| state.is_pin_locked(TenantId(1), "102", from)), [true, false]);
        let later = 2_000 + Guesses::WITHIN_MS + 1;
        assert!(call(&mut state, 7, later).0);
        assert_eq!(state.extension(TenantId(1), "102").unwrap().guesses_elsewhere.count, 1);
        at(&mut state, later, asks(8));
        let program = Some(program("+442079460000"));
        at(&mut state, later, checkpoint(8, CallChange { program, ..CallChange::default() }));
        assert_eq!(
            state.extension(TenantId(1), "102").unwrap().guesses_elsewhere.count,
            0,
            "a correct PIN resets the count"
        );
    }
}
