//! Rebuilds a transfer after a takeover, from the call's step, legs, attempts and timeline.

use tandem_state::calls::DecisionKind;
use tandem_state::{Attempt, Cause, LegId, LegRecord, Party};

use super::{Transfer, Transfers};
use crate::call::attempts::Attempts;
use crate::call::flow::position::FlowPosition;
use crate::call::leg::SignallingPath;
use crate::call::legs::Legs;

impl Transfers {
    /// Resumes a transfer after a takeover. The transferor is hung up, and recalled if the target does not answer.
    pub(in crate::call) fn resume(
        &mut self,
        legs: &Legs,
        attempts: &Attempts,
        position: Option<&FlowPosition>,
        ringing_legs: &[(LegRecord, SignallingPath)],
        last_transferor: Option<Party>,
    ) {
        if let Some(FlowPosition { origin: origin @ Some(_), payer, .. }) = position {
            let flow = Some(legs.info.to.clone()).filter(|to| to.number != legs.caller.party.number);
            let transfer =
                Transfer { origin: origin.clone(), ..Transfer::by(LegId(0), flow.unwrap_or_default()) };
            self.current = Some(transfer.paid_by(payer.clone().unwrap_or_default()));
            return;
        }
        let present = ringing_legs.iter().find(|(leg, _)| crate::call::failover::takeover::is_answered(leg));
        let is_phone = present.is_some_and(|(leg, _)| leg.trunk.is_empty());
        let present = present.map(|(leg, _)| Transfer::by(leg.id, leg.party.clone()));
        if is_phone && position.is_some_and(|position| position.forwarder().is_some()) {
            // The target has forwarded the call, and is the position's payer.
            self.current = present;
            return;
        }
        self.left_by = last_transferor.clone().filter(|_| position.is_some_and(|one| !one.only_dials()));
        let left = position.zip(last_transferor).filter(|_| present.is_none());
        self.current = left.and_then(|(position, by)| unfinished(legs, attempts, position, by));
        let Some(position) = position.filter(|position| position.only_dials() && !self.is_active()) else {
            return;
        };
        let present = present.map(|transfer| match &position.payer {
            Some(payer) => transfer.paid_by(payer.clone()),
            None => transfer,
        });
        let gone = || {
            let transferor = position.payer.clone()?;
            let is_recall =
                [position.progress.step(), &legs.caller.party.number].contains(&transferor.number.as_str());
            Some(Transfer { is_recall, ..Transfer::by(LegId(0), transferor) })
        };
        self.current = present.or_else(gone);
    }

    /// Makes a resumed transfer an attended one again, which replaces `leg` in the consultation call. If that has ended
    /// meanwhile, the step's number is dialled. A step without a payer is that of a supervisor who takes over.
    pub(in crate::call) fn resume_attended(&mut self, legs: &Legs, leg: LegId, position: &FlowPosition) {
        let mut fallback = Some(position.progress.step().to_owned());
        if !self.is_active() && position.payer.is_none() {
            self.begin_replacing(leg, legs.caller.party.to_party());
            fallback.take_if(|number| *number == legs.caller.party.number);
        }
        if let Some(transfer) = &mut self.current {
            (transfer.replaces, transfer.fallback) = (Some(leg), fallback);
        }
    }
}

/// The last transfer of an extension that has hung up, if the call still rings for it. The step alone does not show
/// that: a target's forward has its own payer, and the extension may also be the target or the transferee.
fn unfinished(legs: &Legs, attempts: &Attempts, position: &FlowPosition, by: Party) -> Option<Transfer> {
    let start =
        legs.timeline.entries().iter().rfind(|entry| entry.decision.kind == DecisionKind::Transfer)?;
    let since = || attempts.all().filter(|one| one.start.since_ms(legs.info.start) >= start.after_ms);
    let rung = position.forwarder().or(position.only_dials().then(|| position.progress.step()))?;
    let is_up = |one: &Attempt| one.answer.is_some() && one.end.is_none() && !one.is_inbound_charge();
    // A program's transfer out of the extension's mailbox has failed, and the mailbox has the caller again.
    let is_back = position.mailbox_owner() == Some(&by.number)
        && attempts.all().any(|one| is_up(one) && one.to.number == by.number);
    if is_back || since().any(is_up) {
        return None;
    }
    let rings_transferor =
        rung == by.number || position.diversions.iter().any(|one| one.extension == by.number);
    let has_failed = since().filter_map(|one| one.end.as_ref()).any(|end| end.cause != Cause::NodeLost);
    Some(Transfer { is_recall: rings_transferor && has_failed, ..Transfer::by(LegId(0), by) })
}
