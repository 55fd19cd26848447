//! A call leg: one SIP dialog with a phone or a trunk, and its media state.

mod acks;
mod invite;
mod own_sdp;
mod party;
mod path;
mod peer_sdp;
mod refresh;
mod route;

use std::sync::Arc;

use tandem_sip::dialog::{Dialog, DialogError};
use tandem_sip::message::Message;
use tandem_sip::transaction::ServerKey;
use tandem_state::{Cause, ClusterTime, LegDirection, LegId, Party};

use super::copy_on_write::CopyOnWrite;
use super::features::confirmation::AnswerConfirmation;
use super::media::LegMedia;
use super::media::timeout::MediaPing;
use super::setup::CSEQ_BLOCK;
use super::signalling::abandoned_invite::AbandonedInvite;
use super::signalling::messages::name_addr;
use super::signalling::session_timer::SessionTimers;
use super::{Output, Settings};
use crate::endpoint::Request;
use crate::endpoint::nat::request_flow;
use crate::machine::Now;
use crate::routing::trunks::TrunkLine;
use crate::routing::{Target, caller_id};

pub(super) use acks::{AckTimer, Origin};
pub(super) use own_sdp::OwnSdp;
pub(super) use party::LegParty;
pub(super) use path::PeerPath;
pub use path::SignallingPath;
pub(super) use peer_sdp::PeerSdp;
pub(super) use refresh::{RETRY_MS, Refresh};
pub(super) use route::{Feature, Route};

/// One leg of a call.
#[derive(Debug, Clone)]
pub struct Leg {
    /// Unique in the cluster. Also the dialog's local tag and the user part of our Contact.
    pub id: LegId,
    pub(super) direction: LegDirection,
    pub(super) party: LegParty,
    pub(super) connected: super::signalling::connected_line::ConnectedLine,
    pub(super) path: PeerPath,
    pub(super) route: Route,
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
    /// The effects of call control and of a handover.
    pub(super) control: tandem_state::calls::LegControl,
    pub(super) answered: Option<ClusterTime>,
    pub(super) acks: acks::Acks,
    /// The cause with which our INVITE failed.
    pub(super) failed: Option<Cause>,
    pub(super) confirmation: AnswerConfirmation,
    /// DTMF digits collected towards an in-call feature code.
    pub(super) dtmf: super::features::in_call_codes::DtmfCollector,
    /// The forwards that have led to this phone, and the one that follows if it does not answer.
    pub(super) forwards: Option<Arc<crate::routing::diversion::Forwards>>,
    pub(super) generated_dtmf: super::media::dtmf::GeneratedDtmf,
    /// The state of our reliable provisional responses, if the peer requires 100rel.
    pub(super) reliable_provisionals: Option<super::signalling::prack::ReliableProvisionals>,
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

impl Leg {
    pub(super) fn new(
        id: LegId,
        direction: LegDirection,
        party: Party,
        path: PeerPath,
        route: Route,
        dialog: Dialog,
        media: LegMedia,
    ) -> Leg {
        Leg {
            id,
            direction,
            party: LegParty::new(party, String::new()),
            connected: Default::default(),
            path,
            route,
            push: None,
            abandoned_invites: Vec::new(),
            pending_bye: None,
            invite: Default::default(),
            refresh: Default::default(),
            switchover: None,
            dialog: dialog.into(),
            stage: Stage::Over,
            media,
            control: Default::default(),
            answered: None,
            acks: Default::default(),
            failed: None,
            confirmation: Default::default(),
            dtmf: Default::default(),
            forwards: None,
            generated_dtmf: Default::default(),
            reliable_provisionals: None,
            session: Default::default(),
            pending_ping: None,
        }
    }

    /// The leg of a peer's INVITE. `sent_by` is the `host:port` under which the peer knows this node.
    pub(super) fn invited(
        id: LegId,
        party: Party,
        Request { key, message: invite, flow }: Request,
        sent_by: String,
        route: Route,
        media: LegMedia,
        settings: &Settings,
    ) -> Result<Leg, DialogError> {
        let dialog = Dialog { local_cseq: CSEQ_BLOCK, ..Dialog::uas(&invite, &id.to_string())? };
        let path = PeerPath::new(request_flow(&flow, &invite, &dialog.remote_target), sent_by);
        let mut leg = Leg::new(id, LegDirection::In, party, path, route, dialog, media);
        leg.party.withhold_if(caller_id::requests_privacy(&invite));
        leg.read_capabilities(&invite);
        leg.take_first_offer(&invite, settings);
        leg.stage = Stage::Invited { key, invite };
        Ok(leg)
    }

    /// Notes the methods that the peer allows, and a phone's product name for the CDR.
    pub(super) fn read_capabilities(&mut self, message: &Message) {
        self.connected.read_allow(message);
        if !self.is_trunk() {
            self.party.read_user_agent(message);
        }
    }

    /// Confirms the peer's INVITE, unless no 200 can be built. Returns the 200, which is retransmitted until its ACK.
    pub(super) fn accept(&mut self, now: Now) -> Option<Output> {
        let Stage::Invited { key, invite } = &self.stage else { return None };
        let (key, message) = (key.clone(), self.response(invite, 200, None, self.media.local.text())?);
        (self.stage, self.answered) = (Stage::Confirmed, Some(now.cluster));
        self.acks.wait(now.steady_ms, key.clone(), message.clone(), Origin::ThisOwner);
        Some(Output::Respond { key, message })
    }

    /// Set if the peer is a carrier.
    pub(super) fn trunk(&self) -> Option<&Arc<TrunkLine>> {
        self.route.trunk()
    }

    pub(super) fn is_trunk(&self) -> bool {
        self.trunk().is_some()
    }

    /// Whether the peer has put the call on hold.
    pub(super) fn holds(&self) -> bool {
        self.media.remote.holds()
    }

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
        let Some(next) = self.route.advance() else { return false };
        if self.confirmation != AnswerConfirmation::NotRequired {
            self.route.add(Feature::OwnCodecs);
        }
        self.address(&next);
        true
    }

    /// Sends the next INVITE to this target. For a carrier, From and To get the format that it expects.
    pub(super) fn address(&mut self, target: &Target) {
        self.path.turn_to(target.flow.clone(), target.sent_by.clone());
        (self.dialog.route_set, self.dialog.remote_target) = (target.path.clone(), target.contact.clone());
        if let Some(line) = &target.trunk_line {
            self.dialog.local =
                name_addr(&line.caller_id.caller.name, &line.caller_id.caller.uri, Some(self.id));
            self.dialog.remote = name_addr("", &line.called, None);
            self.session.offer();
        }
    }

    /// Makes the callee confirm the call. The leg is first connected to Tandem, so it is offered Tandem's codecs.
    pub(super) fn require_confirmation(&mut self) {
        self.confirmation = AnswerConfirmation::Required;
        self.route.add(Feature::OwnCodecs);
    }

    /// Puts the gateways that a carrier's 3xx names before the other routes. Returns false if there are none.
    pub(super) fn accept_redirect(&mut self, response: &Message) -> bool {
        let (flow, sent_by) = (self.path.flow().clone(), self.path.sent_by().to_owned());
        let plain = Target::new(flow, sent_by, self.dialog.remote_target.clone());
        let (srtp, has_channel_limit) = (self.route.has(Feature::Srtp), self.route.has_channel_limit());
        let tried = Target { trunk_line: self.trunk().cloned(), srtp, has_channel_limit, ..plain };
        let targets = crate::routing::trunks::redirect_targets(&tried, &self.party.number, response);
        let has_any = !targets.is_empty();
        self.route.try_first(targets);
        has_any
    }

    pub(super) fn uses_trunk(&self, trunk: &str) -> bool {
        self.trunk().is_some_and(|line| line.trunk == trunk)
    }

    /// Whether the leg can still win the call: it is ringing or waits for answer confirmation.
    pub(super) fn is_open_attempt(&self) -> bool {
        self.may_answer() || self.awaits_confirmation()
    }

    /// Our INVITE, as long as the peer may answer it.
    pub(super) fn pending_invite(&self) -> Option<&Message> {
        self.invite.message().filter(|_| self.may_answer())
    }

    fn may_answer(&self) -> bool {
        matches!(self.stage, Stage::Inviting { cancel: None, .. })
    }

    /// Whether the response deadline applies: our INVITE has had no response, a carrier has sent only 100 Trying and
    /// another route is available, or a phone rings instead of replacing its dialog.
    pub(super) fn awaits_response(&self) -> bool {
        let has_other_route =
            self.is_trunk() && !self.route.fallbacks().is_empty() && !self.invite.is_ringing();
        matches!(self.stage, Stage::Inviting { provisional: false, cancel: None, .. })
            || ((has_other_route || self.route.is_replacing_at_phone()) && self.may_answer())
    }
}
