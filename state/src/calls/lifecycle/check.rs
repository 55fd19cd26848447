//! Size and range checks for the call state that an owner proposes.

use crate::bounds::*;
use crate::calls::{Attempt, DialogRecord, LegRecord, Program, StepKind};
use crate::ids::CallId;
use crate::outcome::Refusal;

pub(super) fn program(program: &Program) -> Result<(), Refusal> {
    at_most("program.flow", &program.flow, SHOWN_NAME_MAX)?;
    if program.payer.as_deref().is_some_and(|payer| cut_party(payer) != *payer) {
        return Err(invalid("program.payer", "is longer than a party may be"));
    }
    if program.path.len() > STEPS_MAX {
        return Err(invalid("program.path", format!("has more than {STEPS_MAX} steps")));
    }
    for step in &program.path {
        at_most("program.path", &step.id, SHOWN_NAME_MAX)?;
        match &step.kind {
            StepKind::Dial { number, .. } => at_most("program.path.dial", number, URI_MAX)?,
            StepKind::Named(stand) if tandem_encoding::encode(stand).len() > STAND_MAX => {
                return Err(invalid("program.path", format!("a step keeps more than {STAND_MAX} bytes")));
            }
            StepKind::Named(_) => {}
        }
    }
    Ok(())
}

pub(super) fn attempts(attempts: &[Attempt]) -> Result<(), Refusal> {
    if attempts.iter().all(|attempt| (1..=ATTEMPTS_MAX).contains(&attempt.number)) {
        return Ok(());
    }
    Err(invalid("change.attempts", format!("are numbered from 1 to {ATTEMPTS_MAX}")))
}

pub(super) fn leg(leg: &LegRecord, call: CallId) -> Result<(), Refusal> {
    if leg.call != call {
        return Err(invalid("change.legs", "name another call"));
    }
    dialog(&leg.dialog)?;
    at_most("leg.media.local_sdp", &leg.media.local_sdp, SDP_MAX)?;
    at_most("leg.media.remote_sdp", &leg.media.remote_sdp, SDP_MAX)?;
    at_most("leg.media.codec", &leg.media.codec, NAME_MAX)
}

fn dialog(dialog: &DialogRecord) -> Result<(), Refusal> {
    at_most("leg.dialog.call_id", &dialog.call_id, CALL_ID_MAX)?;
    at_most("leg.dialog.local", &dialog.local, URI_MAX)?;
    at_most("leg.dialog.remote", &dialog.remote, URI_MAX)?;
    at_most("leg.dialog.contact", &dialog.contact, URI_MAX)?;
    at_most("leg.dialog.remote_target", &dialog.remote_target, URI_MAX)?;
    if dialog.route_set.len() > ROUTES_MAX {
        return Err(invalid("leg.dialog.route_set", format!("has more than {ROUTES_MAX} entries")));
    }
    dialog.route_set.iter().try_for_each(|route| at_most("leg.dialog.route_set", route, URI_MAX))
}
