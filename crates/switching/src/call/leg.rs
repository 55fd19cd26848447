//! A call leg: one SIP dialog with a phone or a trunk, and its media state.

mod acks;
mod invite;
mod own_sdp;
mod path;
mod refresh;

use std::collections::VecDeque;
use std::sync::Arc;

use tandem_media::plan::EndId;
use tandem_media::srtp::MasterKey;
use tandem_sip::dialog::Dialog;
use tandem_sip::message::Message;
use tandem_sip::transaction::ServerKey;
use tandem_state::{Cause, ClusterTime, LegDirection, LegId, Party};

use super::copy_on_write::CopyOnWrite;
use super::features::confirmation::AnswerConfirmation;
use super::media::SdpText;
use super::media::timeout::MediaPing;
use super::signalling::abandoned_invite::AbandonedInvite;
use super::signalling::challenge::Challenge;
use super::signalling::messages::name_addr;
use super::signalling::session_timer::SessionTimers;
use crate::routing::Target;
use crate::routing::trunks::TrunkLine;

pub(super) use acks::{AckTimer, Origin};
pub(super) use own_sdp::OwnSdp;
pub(super) use path::PeerPath;
pub use path::SignallingPath;
pub(super) use refresh::{RETRY_MS, Refresh};

/// One leg of a call.
#[derive(Debug, Clone)]
pub struct Leg {
    /// Unique in the cluster. Also the dialog's local tag and the user part of our Contact.
    pub id: LegId,
    pub(super) direction: LegDirection,
    pub(super) party: Party,
    /// The party withholds its caller ID.
    pub(super) is_private: bool,
    /// The peer's product name, from its INVITE or its 2xx.
    pub(super) user_agent: String,
    pub(super) connected: super::signalling::connected_line::ConnectedLine,
    pub(super) path: PeerPath,
    /// Failover targets: other flows of the same phone, or other outbound routes.
    pub(super) fallbacks: VecDeque<Target>,
    /// The trunk, if the peer is a carrier.
    pub(super) trunk_line: Option<Arc<TrunkLine>>,
    pub(super) challenge: Option<Challenge>,
    /// Set if the peer is an extension's user in Microsoft Teams.
    pub(super) teams: Option<Arc<crate::routing::teams::TeamsLine>>,
    /// Set if a push notification can wake the phone.
    pub(super) push: Option<super::signalling::push::PushWait>,
    /// Our earlier INVITEs that were abandoned for another target.
    pub(super) abandoned_invites: Vec<AbandonedInvite>,
    /// The cause in our BYE, kept until the final response if a carrier may challenge it or a connection may lose it.
    pub(super) pending_bye: Option<Cause>,
    pub(super) invite: invite::OwnInvite,
    pub(super) refresh: Refresh,
    /// Set if the next re-INVITE switches between audio and T.38.
    pub(super) switchover: Option<Box<super::flow::fax::Switchover>>,
    pub(super) dialog: CopyOnWrite<Dialog>,
    pub(super) stage: Stage,
    pub(super) media: LegMedia,
    pub(super) hold: Hold,
    /// The effects of call control and of a handover.
    pub(super) control: tandem_state::calls::LegControl,
    pub(super) answered: Option<ClusterTime>,
    pub(super) acks: acks::Acks,
    /// The cause with which our INVITE failed.
    pub(super) failed: Option<Cause>,
    /// The `Replaces` value: the dialog at the phone that this leg replaces.
    pub(super) replaces: Option<String>,
    pub(super) confirmation: AnswerConfirmation,
    /// DTMF digits collected towards an in-call feature code.
    pub(super) dtmf: super::features::in_call_codes::DtmfCollector,
    /// The forwards that have led to this phone, and the one that follows if it does not answer.
    pub(super) forwards: Option<Arc<crate::routing::diversion::Forwards>>,
    pub(super) generated_dtmf: super::media::dtmf::GeneratedDtmf,
    /// The offer in the peer's initial INVITE. A later SDP may list only the codec in use.
    pub(super) first_offer: Option<SdpText>,
    /// The SDP answer that an UPDATE in the early dialog has replaced.
    pub(super) superseded_answer: Option<SdpText>,
    /// The peer has a channel limit, so our INVITE waits until a channel is reserved in the Raft log.
    pub(super) has_channel_limit: bool,
    /// The INVITE requests auto-answer.
    pub(super) is_intercom: bool,
    /// The INVITE offers SRTP.
    pub(super) wants_srtp: bool,
    /// The INVITE offers Tandem's own codecs instead of the other leg's.
    pub(super) offers_own_codecs: bool,
    /// The state of our reliable provisional responses, if the peer requires 100rel.
    pub(super) reliable_provisionals: Option<super::signalling::prack::ReliableProvisionals>,
    /// The peer has asked for 100rel with a 421, so our INVITE requires it.
    pub(super) wants_100rel: bool,
    pub(super) session: SessionTimers,
    /// The pending in-dialog OPTIONS ping.
    pub(super) pending_ping: Option<MediaPing>,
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
    ByeAfterAck {
        cause: Cause,
    },
    Over,
}

/// Whether the peer has put the call on hold (RFC 3264 section 8.4).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Hold {
    #[default]
    Active,
    Held,
}

/// A leg's media end, and the SDP of both sides.
#[derive(Debug, Clone)]
pub(super) struct LegMedia {
    pub(super) end: EndId,
    /// The advertised address of the media end. `Leg::rtp_address` gives it in the party's address family.
    pub(super) local_address: std::net::SocketAddr,
    pub(super) families: super::media::family::Families,
    pub(super) local: OwnSdp,
    pub(super) remote: Option<SdpText>,
    pub(super) codec: String,
    /// The source of the party's RTP, if its signalling does not name that host.
    pub(super) rtp_host: Option<std::net::IpAddr>,
    pub(super) extra_streams: Vec<super::media::extra_streams::ExtraStream>,
    /// Our SRTP master key, if the leg is encrypted.
    pub(super) key: Option<MasterKey>,
    /// Our ICE and DTLS state, if the peer is a WebRTC client.
    pub(super) webrtc: Option<Box<super::media::webrtc::WebRtcState>>,
}

impl Leg {
    pub(super) fn poll_timeout(&self) -> Option<u64> {
        let silent = self.awaits_response().then_some(self.invite.deadline_ms());
        let timers = [
            silent,
            self.acks.poll_timeout(),
            self.refresh.due_at_ms(),
            self.confirmation_deadline_ms(),
            self.forward_at_ms(),
            self.dtmf.poll_timeout(),
            self.session_timer_ms(),
            self.provisional_timer_ms(),
        ];
        timers.into_iter().flatten().min()
    }

    pub(super) fn is_over(&self) -> bool {
        self.stage == Stage::Over
    }

    /// Whether our CANCEL or BYE is still to be sent or answered.
    pub(super) fn is_being_released(&self) -> bool {
        self.pending_bye.is_some()
            || matches!(
                self.stage,
                Stage::Cancelling { .. }
                    | Stage::ByeAfterAck { .. }
                    | Stage::Inviting { cancel: Some(_), .. }
            )
    }

    /// Fails over to the phone's next flow (RFC 5626 section 5.3) or to the next outbound route. Returns false if there
    /// is none.
    pub(super) fn fail_over(&mut self) -> bool {
        let Some(next) = self.fallbacks.pop_front() else { return false };
        self.path = PeerPath::new(next.flow, next.sent_by);
        (self.dialog.route_set, self.dialog.remote_target) = (next.path, next.contact);
        (self.challenge, self.replaces, self.wants_srtp) = (None, next.replaces, next.srtp);
        (self.has_channel_limit, self.wants_100rel) = (next.has_channel_limit, false);
        self.offers_own_codecs = self.confirmation != AnswerConfirmation::NotRequired;
        if let Some(line) = next.trunk_line {
            self.set_trunk(line);
        }
        true
    }

    /// Puts the gateways that a carrier's 3xx names before the other routes. Returns false if there are none.
    pub(super) fn accept_redirect(&mut self, response: &Message) -> bool {
        let (flow, sent_by) = (self.path.flow().clone(), self.path.sent_by().to_owned());
        let plain = Target::new(flow, sent_by, self.dialog.remote_target.clone());
        let (srtp, has_channel_limit) = (self.wants_srtp, self.has_channel_limit);
        let tried = Target { trunk_line: self.trunk_line.clone(), srtp, has_channel_limit, ..plain };
        let targets = crate::routing::trunks::redirect_targets(&tried, &self.party.number, response);
        let has_any = !targets.is_empty();
        targets.into_iter().rev().for_each(|target| self.fallbacks.push_front(target));
        has_any
    }

    pub(super) fn uses_trunk(&self, trunk: &str) -> bool {
        self.trunk_line.as_ref().is_some_and(|line| line.trunk == trunk)
    }

    /// Assigns the trunk, and sets From and To in the format that its carrier expects.
    pub(super) fn set_trunk(&mut self, line: Arc<TrunkLine>) {
        self.dialog.local = name_addr(&line.caller_id.caller.name, &line.caller_id.caller.uri, Some(self.id));
        self.dialog.remote = name_addr("", &line.called, None);
        self.trunk_line = Some(line);
        self.session.offer();
    }

    /// Whether the leg can still win the call: it is ringing or waits for answer confirmation.
    pub(super) fn is_open_attempt(&self) -> bool {
        self.may_answer() || self.awaits_confirmation()
    }

    fn may_answer(&self) -> bool {
        matches!(self.stage, Stage::Inviting { cancel: None, .. })
    }

    /// Whether the response deadline applies: our INVITE has had no response, a carrier has sent only 100 Trying and
    /// another route is available, or a phone rings instead of replacing its dialog.
    pub(super) fn awaits_response(&self) -> bool {
        let has_other_route =
            self.trunk_line.is_some() && !self.fallbacks.is_empty() && !self.invite.is_ringing();
        matches!(self.stage, Stage::Inviting { provisional: false, cancel: None, .. })
            || ((has_other_route || self.is_replacing_at_phone()) && self.may_answer())
    }

    /// Whether our INVITE asks a phone to replace a dialog, with a linked call as the fallback.
    pub(super) fn is_replacing_at_phone(&self) -> bool {
        self.replaces.is_some() && !self.fallbacks.is_empty()
    }
}
