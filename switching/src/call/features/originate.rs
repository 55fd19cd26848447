//! Originated calls, which have no incoming INVITE. The first leg to answer becomes the caller and enters a call flow.

use tandem_state::{CallNote, Cause};

use super::confirmation::Asked;
use crate::call::leg::{Leg, Stage};
use crate::call::{Call, Creation};
use crate::machine::Now;

impl Call {
    /// Sends the answered leg into its call flow. This waits until the call is in the replicated state, where the
    /// flow's steps look the caller up.
    pub(in crate::call) fn put_through_summoned(&mut self, now: Now) {
        let is_he = |leg: &&Leg| leg.stage == Stage::Confirmed && leg.asked == Asked::Due;
        let Some(id) = self.callees.iter().find(is_he).map(|leg| leg.id) else { return };
        let Some(place) = self.summons.take_if(|_| self.create == Creation::Created) else { return };
        if let Some(leg) = self.leg(id) {
            leg.asked = Asked::No;
            leg.note_own_codec();
        }
        self.take_from_flow(now, id);
        self.attempt.answer.get_or_insert(now.cluster);
        self.leave_dial(now, Some(id), Cause::AnsweredElsewhere);
        let nobody = self.caller.id;
        self.call_from(id);
        self.leg_over(nobody);
        if self.caller.media.remote.is_none() {
            return self.finish(now, Cause::MediaNotAcceptable);
        }
        let domain = self.running.take().map(|running| running.domain()).unwrap_or_default();
        self.put_through(now, place, domain);
        self.checkpoint(Some(CallNote::Answered));
    }
}
