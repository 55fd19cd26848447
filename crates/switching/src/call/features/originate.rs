//! Originated calls, which have no incoming INVITE. The first leg to answer becomes the caller and enters a call flow.

use tandem_state::{CallEvent, Cause};

use super::confirmation::AnswerConfirmation;
use crate::call::Call;
use crate::call::leg::Leg;
use crate::machine::Now;

impl Call {
    /// Sends the answered leg into its call flow. This waits until the call is in the replicated state, where the
    /// flow's steps look the caller up.
    pub(in crate::call) fn enter_originated_flow(&mut self, now: Now) {
        let is_answered_leg =
            |leg: &&Leg| leg.dialog.is_confirmed() && leg.confirmation == AnswerConfirmation::Required;
        let Some(id) = self.legs.callees.iter().find(is_answered_leg).map(|leg| leg.id) else { return };
        let Some(position) = self.dialling.take_originated_flow(&self.legs) else {
            return;
        };
        if let Some(leg) = self.legs.leg_mut(id) {
            leg.confirmation = AnswerConfirmation::NotRequired;
            leg.store_negotiated_codec();
        }
        self.attempts.adopt_mobile(&mut self.legs, now, id);
        self.attempts.promote_winner(&mut self.legs, now, id, self.transfers.transferor());
        self.attempts.current.answer.get_or_insert(now.cluster);
        self.transfers.release_callees(
            &mut self.legs,
            &mut self.attempts,
            now,
            Some(id),
            Cause::AnsweredElsewhere,
        );
        let placeholder = self.legs.caller.id;
        self.legs.swap_with_caller(id);
        self.legs.terminate_leg(placeholder);
        if !self.legs.caller.media.remote.is_known() {
            return self.finish(now, Cause::MediaNotAcceptable);
        }
        let domain = self.flow.stop().unwrap_or_default();
        self.transfer_to_flow(now, position, domain);
        self.checkpoint(Some(CallEvent::Answered));
    }
}
