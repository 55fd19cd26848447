//! Size and range checks for the call state that an owner proposes.

use tandem_callflow::reason;

use crate::bounds::*;
use crate::calls::{Attempt, DIVERSIONS_MAX, DialogRecord, LegRecord, Program, StepKind, Trail};
use crate::ids::CallId;
use crate::outcome::Refusal;

pub(super) fn program(program: &Program) -> Result<(), Refusal> {
    check_len("program.flow", &program.flow, DISPLAY_NAME_MAX)?;
    if program.payer.as_deref().is_some_and(|payer| truncate_party(payer) != *payer) {
        return Err(invalid("program.payer", reason!(TooLong, "is longer than a party may be")));
    }
    if program.path.len() > STEPS_MAX {
        return Err(invalid("program.path", reason!(BadList, "has more than {STEPS_MAX} steps")));
    }
    for step in &program.path {
        check_len("program.path", &step.id, DISPLAY_NAME_MAX)?;
        match &step.kind {
            StepKind::Dial { number, .. } => check_len("program.path.dial", number, URI_MAX)?,
            StepKind::Named(step_state) if tandem_encoding::encode(step_state).len() > STEP_STATE_MAX => {
                return Err(invalid(
                    "program.path",
                    reason!(TooLong, "a step keeps more than {STEP_STATE_MAX} bytes"),
                ));
            }
            StepKind::Named(_) => {}
        }
    }
    Ok(())
}

pub(super) fn trail(trail: &Trail) -> Result<(), Refusal> {
    if trail.diversions.len().max(trail.origin_diversions.len()) > DIVERSIONS_MAX {
        return Err(invalid("change.trail", reason!(BadList, "has more than {DIVERSIONS_MAX} diversions")));
    }
    let mut numbers =
        trail.diversions.iter().chain(&trail.origin_diversions).flat_map(|one| [&one.extension, &one.number]);
    numbers.try_for_each(|number| check_len("change.trail", number, PARTY_NUMBER_MAX))?;
    trail.origin.iter().try_for_each(program)
}

pub(super) fn attempts(attempts: &[Attempt], max: u32) -> Result<(), Refusal> {
    if attempts.iter().all(|attempt| (1..=max).contains(&attempt.number)) {
        return Ok(());
    }
    Err(invalid("change.attempts", reason!(BadList, "are numbered from 1 to {max}")))
}

pub(super) fn leg(leg: &LegRecord, call: CallId) -> Result<(), Refusal> {
    if leg.call != call {
        return Err(invalid("change.legs", reason!(Mismatch, "name another call")));
    }
    dialog(&leg.dialog)?;
    check_len("leg.user_agent", &leg.user_agent, USER_AGENT_MAX)?;
    leg.control.iter().try_for_each(|control| control.check())?;
    check_len("leg.media.local_sdp", &leg.media.local_sdp, SDP_MAX)?;
    check_len("leg.media.remote_sdp", &leg.media.remote_sdp, SDP_MAX)?;
    check_len("leg.media.codec", &leg.media.codec, NAME_MAX)
}

fn dialog(dialog: &DialogRecord) -> Result<(), Refusal> {
    check_len("leg.dialog.call_id", &dialog.call_id, CALL_ID_MAX)?;
    check_len("leg.dialog.local", &dialog.local, URI_MAX)?;
    check_len("leg.dialog.remote", &dialog.remote, URI_MAX)?;
    check_len("leg.dialog.contact", &dialog.contact, URI_MAX)?;
    check_len("leg.dialog.remote_target", &dialog.remote_target, URI_MAX)?;
    if dialog.route_set.len() > ROUTES_MAX {
        return Err(invalid("leg.dialog.route_set", reason!(BadList, "has more than {ROUTES_MAX} entries")));
    }
    dialog.route_set.iter().try_for_each(|route| check_len("leg.dialog.route_set", route, URI_MAX))
}
