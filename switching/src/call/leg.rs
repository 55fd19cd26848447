//! A call leg: one SIP dialog with a phone or a trunk, and its media state.

use std::collections::VecDeque;
use std::sync::Arc;

use tandem_media::plan::EndId;
use tandem_media::srtp::MasterKey;
use tandem_sip::dialog::Dialog;
use tandem_sip::message::Message;
use tandem_sip::transaction::ServerKey;
use tandem_state::{Cause, ClusterTime, Flow, LegDirection, LegId, Party};

use super::failover::retarget::{Refresh, Way};
use super::features::confirmation::Asked;
use super::media::timeout::Question;
use super::signalling::abandoned_invite::GivenUp;
use super::signalling::challenge::Challenge;
use super::signalling::messages::name_addr;
use super::signalling::session_timer::Session;
use crate::routing::Target;
use crate::routing::trunks::Line;

/// One leg of a call.
#[derive(Debug, Clone)]
pub struct Leg {
    /// Unique in the cluster. Also the dialog's local tag and the user part of our Contact.
    pub id: LegId,
    pub(super) direction: LegDirection,
    pub(super) party: Party,
    pub(super) flow: Flow,
    /// The `host:port` of the flow node, as the peer knows it.
    pub(super) sent_by: String,
    /// Failover targets: other flows of the same phone, or other outbound routes.
    pub(super) next: VecDeque<Target>,
    /// The trunk, if the peer is a carrier.
    pub(super) line: Option<Arc<Line>>,
    pub(super) challenge: Option<Challenge>,
    /// Our INVITE got a provisional response above 100 Trying.
    pub(super) rings: bool,
    /// Our earlier INVITEs that were abandoned for another target.
    pub(super) given_up: Vec<GivenUp>,
    /// The cause in our BYE to a carrier, kept until the final response in case the BYE is challenged.
    pub(super) parting: Option<Cause>,
    /// Paths to the phone after a takeover. The first is in use.
    pub(super) ways: VecDeque<Way>,
    pub(super) refresh: Refresh,
    /// When a target that has not responded to our INVITE counts as unreachable.
    pub(super) silent_until_ms: u64,
    /// When our INVITE was sent.
    pub(super) asked_ms: u64,
    /// If the peer rejects the pending re-INVITE, the call continues.
    pub(super) may_refuse: bool,
    /// How far the leg's media has moved to this node after a takeover.
    pub(super) media_move: super::failover::retarget::MediaMove,
    /// Set if the next re-INVITE switches between audio and T.38.
    pub(super) switchover: Option<Box<super::features::fax::Switchover>>,
    /// The number of consecutive re-INVITEs that got no response.
    pub(super) unheard: u32,
    pub(super) dialog: Dialog,
    pub(super) stage: Stage,
    /// Our initial INVITE, kept for a 2xx that crosses our CANCEL.
    pub(super) opened: Option<Message>,
    /// The To tags of other forks that also answered and were sent BYE.
    pub(super) forks: Vec<String>,
    pub(super) opened_cseq: u32,
    pub(super) media: LegMedia,
    pub(super) hold: Hold,
    pub(super) answered: Option<ClusterTime>,
    /// Our 2xx that is waiting for its ACK.
    pub(super) unacknowledged: Option<Unacknowledged>,
    /// Our ACK for the peer's last 2xx, resent if the 2xx is retransmitted (RFC 3261 section 13.2.2.4).
    pub(super) ack: Option<(u32, Message)>,
    /// The CSeq of a 2xx whose ACK is still to be sent. If the 2xx has an offer, the ACK waits for the other leg's
    /// answer.
    pub(super) ack_due: Option<u32>,
    /// The cause with which our INVITE failed.
    pub(super) failed: Option<Cause>,
    /// The `Replaces` value: the dialog at the phone that this leg replaces.
    pub(super) replaces: Option<String>,
    pub(super) asked: Asked,
    /// DTMF digits collected towards an in-call feature code.
    pub(super) keyed: super::features::transfer::Keyed,
    /// The target has a channel limit, so the INVITE waits until a channel is reserved in the Raft log.
    pub(super) is_counted: bool,
    /// The INVITE requests auto-answer.
    pub(super) is_intercom: bool,
    /// The INVITE offers SRTP.
    pub(super) wants_srtp: bool,
    /// The INVITE offers Tandem's own codecs instead of the other leg's.
    pub(super) is_offered_ours: bool,
    /// The state of our reliable provisional responses, if the peer requires 100rel.
    pub(super) told: Option<super::signalling::prack::Told>,
    /// The last `RSeq` for which we sent a PRACK, by the To tag of each fork.
    pub(super) heard: Vec<(String, u32)>,
    pub(super) session: Option<Session>,
    /// The peer's `Min-SE`, in seconds.
    pub(super) session_min: Option<u32>,
    /// The pending in-dialog OPTIONS ping.
    pub(super) question: Option<Question>,
}

/// The state of a leg's dialog.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Stage {
    /// The peer's INVITE has no final response yet.
    Invited {
        key: ServerKey,
        invite: Message,
    },
    /// Our INVITE has no final response yet. CANCEL may be sent only after a provisional response (section 9.1).
    Inviting {
        invite: Message,
        provisional: bool,
        cancel: Option<Cause>,
    },
    /// We sent CANCEL, and wait for the INVITE's final response, which may be a 2xx that crossed it.
    Cancelling {
        cause: Cause,
    },
    Confirmed,
    /// BYE will be sent once the ACK for our 2xx arrives (section 15).
    Leaving {
        cause: Cause,
    },
    Over,
}

/// Whether the peer has put the call on hold (RFC 3264 section 8.4).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Hold {
    #[default]
    Talking,
    Held,
}

/// A leg's local and remote SDP, and the session ID and version of our `o=` line.
#[derive(Debug, Clone)]
pub(super) struct LegMedia {
    pub(super) end: EndId,
    /// The RTP address that our SDP advertises.
    pub(super) here: std::net::SocketAddr,
    pub(super) local: Option<Arc<str>>,
    pub(super) remote: Option<Arc<str>>,
    pub(super) session_id: u64,
    pub(super) version: u64,
    pub(super) codec: String,
    pub(super) lines: Vec<super::media::extra_streams::Beside>,
    /// Our SRTP master key, if the leg is encrypted.
    pub(super) key: Option<MasterKey>,
    /// Our ICE and DTLS state, if the peer is a WebRTC client.
    pub(super) browser: Option<Box<super::media::webrtc::Browser>>,
}

/// A 2xx to INVITE, which is retransmitted until its ACK arrives (RFC 3261 section 13.3.1.4).
#[derive(Debug, Clone)]
pub(super) struct Unacknowledged {
    pub(super) key: ServerKey,
    pub(super) response: Message,
    pub(super) cseq: u32,
    pub(super) next_ms: u64,
    pub(super) wait_ms: u64,
    pub(super) until_ms: u64,
    /// The call ends if no ACK arrives. False if a previous owner may already have sent this 2xx and received the ACK.
    pub(super) is_first: bool,
}

/// T1, the round-trip estimate.
const T1_MS: u64 = 500;
/// T2, the maximum retransmission interval.
const T2_MS: u64 = 4_000;

impl Leg {
    pub(super) fn poll_timeout(&self) -> Option<u64> {
        let unacknowledged = self.unacknowledged.as_ref().map(|wait| wait.next_ms.min(wait.until_ms));
        let silent = self.is_unheard().then_some(self.silent_until_ms);
        let others = [silent, self.refresh_at(), self.asked_until_ms(), self.session_at(), self.told_at()];
        unacknowledged.into_iter().chain(others.into_iter().flatten()).min()
    }

    pub(super) fn is_over(&self) -> bool {
        self.stage == Stage::Over
    }

    /// Fails over to the phone's next flow (RFC 5626 section 5.3) or to the next outbound route. Returns false if there
    /// is none.
    pub(super) fn turn_to_next_flow(&mut self) -> bool {
        let Some(next) = self.next.pop_front() else { return false };
        (self.flow, self.sent_by) = (next.flow, next.sent_by);
        (self.dialog.route_set, self.dialog.remote_target) = (next.path, next.contact);
        (self.challenge, self.replaces, self.wants_srtp) = (None, next.replaces, next.srtp);
        self.is_counted = next.is_counted;
        self.is_offered_ours = self.asked != Asked::No;
        if let Some(line) = next.line {
            self.speak_by(line);
        }
        true
    }

    pub(super) fn is_by(&self, trunk: &str) -> bool {
        self.line.as_ref().is_some_and(|line| line.trunk == trunk)
    }

    /// Assigns the trunk, and sets From and To in the format that its carrier expects.
    pub(super) fn speak_by(&mut self, line: Arc<Line>) {
        self.dialog.local = name_addr(&line.shown.caller.name, &line.shown.caller.uri, Some(self.id));
        self.dialog.remote = name_addr("", &line.called, None);
        self.line = Some(line);
    }

    /// Whether the leg can still win the call: it is ringing or waits for answer confirmation.
    pub(super) fn is_open_attempt(&self) -> bool {
        self.may_answer() || self.is_asked()
    }

    fn may_answer(&self) -> bool {
        matches!(self.stage, Stage::Inviting { cancel: None, .. })
    }

    /// Whether the response deadline applies: our INVITE has had no response, or a carrier has sent only 100 Trying and
    /// another route is available.
    pub(super) fn is_unheard(&self) -> bool {
        let may_do_better = self.line.is_some() && !self.next.is_empty() && !self.rings;
        matches!(self.stage, Stage::Inviting { provisional: false, cancel: None, .. })
            || (may_do_better && self.may_answer())
    }

    /// Starts to retransmit our 2xx until its ACK arrives.
    pub(super) fn await_ack(&mut self, now_ms: u64, key: ServerKey, response: Message, cseq: u32) {
        self.unacknowledged = Some(Unacknowledged {
            key,
            response,
            cseq,
            next_ms: now_ms + T1_MS,
            wait_ms: T1_MS,
            until_ms: now_ms + 64 * T1_MS,
            is_first: true,
        });
    }

    /// Whether a 2xx of ours is pending that ends the call if it gets no ACK.
    pub(super) fn awaits_ack(&self) -> bool {
        self.unacknowledged.as_ref().is_some_and(|wait| wait.is_first)
    }
}

impl Unacknowledged {
    /// Schedules the next retransmission.
    pub(super) fn back_off(&mut self, now_ms: u64) {
        self.wait_ms = (self.wait_ms * 2).min(T2_MS);
        self.next_ms = now_ms + self.wait_ms;
    }
}
