//! Originated calls, which have no incoming INVITE. The first leg to answer becomes the caller and enters a call flow.

use tandem_state::{CallEvent, Cause};

use super::confirmation::AnswerConfirmation;
use crate::call::leg::{Leg, Stage};
use crate::call::{Call, Creation};
use crate::machine::Now;

impl Call {
    /// Sends the answered leg into its call flow. This waits until the call is in the replicated state, where the
    /// flow's steps look the caller up.
    pub(in crate::call) fn enter_originated_flow(&mut self, now: Now) {
        let is_answered_leg =
            |leg: &&Leg| leg.stage == Stage::Confirmed && leg.confirmation == AnswerConfirmation::Required;
        let Some(id) = self.callees.iter().find(is_answered_leg).map(|leg| leg.id) else { return };
        let Some(position) = self.originate_to.take_if(|_| self.creation == Creation::Created) else {
            return;
        };
        if let Some(leg) = self.leg_mut(id) {
            leg.confirmation = AnswerConfirmation::NotRequired;
            leg.store_negotiated_codec();
        }
        self.promote_winning_attempt(now, id);
        self.attempt.answer.get_or_insert(now.cluster);
        self.release_callees(now, Some(id), Cause::AnsweredElsewhere);
        let placeholder = self.caller.id;
        self.swap_with_caller(id);
        self.terminate_leg(placeholder);
        if self.caller.media.remote.is_none() {
            return self.finish(now, Cause::MediaNotAcceptable);
        }
        let domain = self.flow_state.take().map(|running| running.domain()).unwrap_or_default();
        self.transfer_to_flow(now, position, domain);
        self.checkpoint(Some(CallEvent::Answered));
    }
}
