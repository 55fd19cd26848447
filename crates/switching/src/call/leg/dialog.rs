//! A leg's dialog and its stage. A transition that the stage does not allow changes nothing.
//!
//! A leg is answered at most once, and a released one never rings or talks again. Its addresses are fixed by the
//! answer, except for a target refresh. Its CSeq only rises.

use tandem_sip::build::RequestBuilder;
use tandem_sip::dialog::Dialog;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::{CallEpoch, Cause, ClusterTime, DialogRecord, LegId, Record as _};

use super::Leg;
use super::invite::OwnInvite;
use crate::call::copy_on_write::CopyOnWrite;
use crate::call::setup::CSEQ_BLOCK;
use crate::call::signalling::messages::name_addr;
use crate::routing::Target;

/// The state of a leg's dialog.
#[derive(Debug, Clone, PartialEq)]
pub(in crate::call) enum Stage {
    /// No INVITE has been built yet.
    New,
    /// The peer's INVITE has no final response yet.
    Invited {
        key: ServerKey,
        invite: Message,
    },
    /// Our INVITE has no final response yet. CANCEL may be sent only after a provisional response (section 9.1).
    Inviting {
        provisional: bool,
        cancel: Option<Cause>,
    },
    /// We sent CANCEL, and wait for the INVITE's final response, which may be a 2xx that crossed it.
    Cancelling {
        cause: Cause,
    },
    Confirmed,
    /// BYE will be sent once the ACK for our 2xx arrives (section 15).
    ByeAfterAck {
        cause: Cause,
    },
    Over,
}

/// Reads as the [`Dialog`]. The transitions that involve the leg's other parts are open only to [`Leg`].
#[derive(Debug, Clone)]
pub(in crate::call) struct LegDialog {
    sip: CopyOnWrite<Dialog>,
    stage: Stage,
    answered: Option<ClusterTime>,
    /// The cause in our BYE, kept until the final response if a carrier may challenge it or a connection may lose it.
    pending_bye: Option<Cause>,
}

impl std::ops::Deref for LegDialog {
    type Target = Dialog;

    fn deref(&self) -> &Dialog {
        &self.sip
    }
}

impl LegDialog {
    pub(super) fn new(sip: Dialog, stage: Stage) -> LegDialog {
        LegDialog { sip: sip.into(), stage, answered: None, pending_bye: None }
    }

    pub(super) fn restored(record: DialogRecord, answered: Option<ClusterTime>) -> LegDialog {
        let DialogRecord { call_id, local, remote, route_set, remote_target, local_cseq, .. } = record;
        let remote_cseq = Some(record.remote_cseq).filter(|cseq| *cseq > 0);
        let sip = Dialog { call_id, local, remote, route_set, remote_target, local_cseq, remote_cseq };
        LegDialog { answered, ..LegDialog::new(sip, Stage::Confirmed) }
    }

    pub(in crate::call) fn record(&self, contact: String, invite: &OwnInvite) -> DialogRecord {
        let Dialog { call_id, local, remote, route_set, remote_target, .. } = Dialog::clone(self);
        // A successor's CANCEL needs the CSeq of the INVITE, not that of a PRACK.
        let is_inviting = matches!(self.stage, Stage::Inviting { .. });
        let local_cseq = if is_inviting { invite.cseq() } else { self.local_cseq };
        let remote_cseq = self.remote_cseq.unwrap_or_default();
        DialogRecord { call_id, local, remote, contact, route_set, remote_target, local_cseq, remote_cseq }
    }

    pub(in crate::call) fn stage(&self) -> &Stage {
        &self.stage
    }

    pub(in crate::call) fn is_invited(&self) -> bool {
        matches!(self.stage, Stage::Invited { .. })
    }

    /// Whether our INVITE is pending, and its answer is still wanted.
    pub(in crate::call) fn may_answer(&self) -> bool {
        matches!(self.stage, Stage::Inviting { cancel: None, .. })
    }

    pub(in crate::call) fn is_confirmed(&self) -> bool {
        self.stage == Stage::Confirmed
    }

    pub(in crate::call) fn answered(&self) -> Option<ClusterTime> {
        self.answered
    }

    pub(in crate::call) fn pending_bye(&self) -> Option<Cause> {
        self.pending_bye
    }

    pub(in crate::call) fn shift_times(&mut self, by_ms: i64) {
        self.answered.shift_times(by_ms);
    }

    fn may_invite(&self) -> bool {
        self.stage == Stage::New || self.may_answer()
    }

    /// Writes the Request-URI and the routes of the next initial INVITE.
    pub(super) fn route_to(&mut self, target: &Target) {
        if self.may_invite() {
            (self.sip.route_set, self.sip.remote_target) = (target.path.clone(), target.contact.clone());
        }
    }

    /// Writes From of the next initial INVITE, and To if `called` is given.
    pub(in crate::call) fn present(&mut self, id: LegId, name: &str, uri: &str, called: Option<&str>) {
        if self.may_invite() {
            self.sip.local = name_addr(name, uri, Some(id));
            called.into_iter().for_each(|uri| self.sip.remote = name_addr("", uri, None));
        }
    }

    /// Adds `verstat` to the URI in that From.
    pub(in crate::call) fn present_verstat(&mut self, verstat: &str) {
        if let Some(end) = self.local.rfind('>').filter(|_| self.may_invite()) {
            self.sip.local.insert_str(end, &format!(";verstat={verstat}"));
        }
    }

    /// Waits for the first response to a new initial INVITE. Returns false if the leg may send none.
    pub(in crate::call) fn begin_inviting(&mut self) -> bool {
        self.may_invite().then(|| self.stage = Stage::Inviting { provisional: false, cancel: None }).is_some()
    }

    /// Notes a provisional response to our INVITE, and returns whether it is the first.
    pub(in crate::call) fn on_provisional(&mut self) -> bool {
        let Stage::Inviting { provisional, .. } = &mut self.stage else { return false };
        !std::mem::replace(provisional, true)
    }

    /// Gives up our INVITE. Returns its CANCEL, unless that must wait for a provisional response.
    pub(in crate::call) fn cancel(&mut self, invite: &OwnInvite, cause: Cause) -> Option<Message> {
        let Stage::Inviting { provisional, cancel } = &mut self.stage else { return None };
        *cancel = Some(cause);
        provisional.then(|| invite.cancel(cause))?.inspect(|_| self.stage = Stage::Cancelling { cause })
    }

    /// We have answered the peer's INVITE.
    pub(super) fn accept(&mut self, at: ClusterTime) {
        if self.is_invited() {
            (self.stage, self.answered) = (Stage::Confirmed, Some(at));
        }
    }

    /// Takes the first 2xx to our INVITE, and returns false for any other. One without a Contact leaves the remote
    /// target unchanged. A released leg only learns where its ACK and BYE go.
    pub(super) fn confirm(&mut self, at: ClusterTime, invite: &OwnInvite, answer: &Message) -> bool {
        if self.answered.is_some() || self.is_invited() || self.is_confirmed() {
            return false;
        }
        if let Some(sip) = invite.message().and_then(|invite| Dialog::uac(invite, answer).ok()) {
            *self.sip = Dialog { local_cseq: self.local_cseq, remote_cseq: self.remote_cseq, ..sip };
        } else if let Some(to) = answer.header(Header::To) {
            self.sip.remote = to.to_owned();
        }
        self.stage = if self.may_answer() { Stage::Confirmed } else { Stage::Over };
        self.answered = Some(at);
        true
    }

    /// Releases a confirmed leg whose 2xx has no ACK yet.
    pub(in crate::call) fn defer_bye(&mut self, cause: Cause) {
        if self.is_confirmed() {
            self.stage = Stage::ByeAfterAck { cause };
        }
    }

    pub(super) fn end(&mut self, pending_bye: Option<Cause>) {
        (self.stage, self.pending_bye) = (Stage::Over, pending_bye);
    }

    /// Stops waiting for the response to our BYE, and returns whether one was awaited.
    pub(in crate::call) fn settle_bye(&mut self) -> bool {
        self.pending_bye.take().is_some()
    }

    /// Moves the CSeq up to the block of this call epoch.
    pub(in crate::call) fn use_epoch(&mut self, epoch: CallEpoch) {
        let block = u32::try_from(epoch.0).unwrap_or(u32::MAX).saturating_mul(CSEQ_BLOCK);
        self.sip.local_cseq = block.max(self.local_cseq);
    }

    /// Starts a request with the next CSeq.
    pub(in crate::call) fn request(&mut self, method: Method) -> RequestBuilder {
        self.sip.request(method)
    }

    /// Applies a target refresh (RFC 3261 section 12.2).
    pub(in crate::call) fn refresh_target(&mut self, message: &Message) {
        self.sip.refresh_target(message);
    }

    /// Returns false for an out-of-order request.
    pub(in crate::call) fn accept_cseq(&mut self, message: &Message) -> bool {
        let target = self.remote_target.clone();
        let in_order = self.sip.receive(message).is_ok();
        // Only an accepted request refreshes the remote target.
        self.sip.remote_target = target;
        in_order
    }
}

impl Leg {
    /// Builds a request in an early dialog, or in another fork's. All dialogs of a leg share its CSeq.
    pub(in crate::call) fn in_fork<T>(&mut self, fork: Dialog, build: impl FnOnce(&mut Leg) -> T) -> T {
        let fork = Dialog { local_cseq: self.dialog.local_cseq, ..fork };
        let mut own = std::mem::replace(&mut self.dialog.sip, fork.into());
        let request = build(self);
        own.local_cseq = self.dialog.local_cseq;
        self.dialog.sip = own;
        request
    }
}

#[cfg(test)]
mod tests;
