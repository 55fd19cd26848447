//! A call leg: one SIP dialog with a phone or a trunk, and its media state.

mod acks;
mod control;
mod dialog;
mod invite;
mod own_sdp;
mod party;
mod path;
mod peer_sdp;
mod refresh;
mod route;

use std::net::SocketAddr;
use std::sync::Arc;

use tandem_sip::dialog::{Dialog, DialogError};
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::{Cause, Flow, LegDirection, LegId, LegRecord, NodeId, Party};

use super::features::confirmation::AnswerConfirmation;
use super::media::LegMedia;
use super::media::timeout::MediaPing;
use super::setup::CSEQ_BLOCK;
use super::signalling::abandoned_invite::AbandonedInvite;
use super::signalling::messages::reason;
use super::signalling::session_timer::SessionTimers;
use super::{EndId, Output, Settings};
use crate::endpoint::Request;
use crate::endpoint::nat::request_flow;
use crate::machine::Now;
use crate::routing::trunks::{TrunkLine, next_hop};
use crate::routing::{Target, caller_id};

pub(super) use acks::{AckTimer, Origin};
pub(super) use control::PartyControl;
use dialog::LegDialog;
pub(super) use dialog::Stage;
pub(super) use own_sdp::OwnSdp;
use party::LegParty;
use path::PeerPath;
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
    pub(super) invite: invite::OwnInvite,
    pub(super) refresh: Refresh,
    /// Set if the next re-INVITE switches between audio and T.38.
    pub(super) switchover: Option<Box<super::flow::fax::Switchover>>,
    pub(super) dialog: LegDialog,
    pub(super) media: LegMedia,
    pub(super) control: PartyControl,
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

impl Leg {
    fn new(
        id: LegId,
        direction: LegDirection,
        party: Party,
        path: PeerPath,
        route: Route,
        dialog: LegDialog,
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
            invite: Default::default(),
            refresh: Default::default(),
            switchover: None,
            dialog,
            media,
            control: PartyControl::new(None),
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
        let mut path = PeerPath::new(request_flow(&flow, &invite, &dialog.remote_target), sent_by);
        path.detect_nat(&flow, &invite);
        let dialog = LegDialog::new(dialog, Stage::Invited { key, invite: invite.clone() });
        let mut leg = Leg::new(id, LegDirection::In, party, path, route, dialog, media);
        leg.party.withhold_if(caller_id::requests_privacy(&invite));
        leg.read_capabilities(&invite);
        leg.media.rtp_host = crate::endpoint::sender::first_host(&invite).filter(|_| !leg.is_trunk());
        leg.take_first_offer(&invite, settings);
        Ok(leg)
    }

    /// A leg that is to send its INVITE to `target`.
    pub(super) fn calling(id: LegId, party: Party, target: &Target, dialog: Dialog, media: LegMedia) -> Leg {
        let path = PeerPath::new(target.flow.clone(), String::new());
        let dialog = LegDialog::new(dialog, Stage::New);
        let mut leg = Leg::new(id, LegDirection::Out, party, path, Route::to(target), dialog, media);
        leg.address(target);
        leg
    }

    /// Rebuilds a leg from its record, with the SDP versions of this call epoch.
    pub(super) fn restored(record: LegRecord, route: Route, end: (EndId, SocketAddr), epoch: u32) -> Leg {
        let media = LegMedia::restored(record.media, record.held, end, epoch.into());
        let path = PeerPath::new(record.flow, String::new());
        let dialog = LegDialog::restored(record.dialog, record.answered);
        Leg {
            party: LegParty::new(record.party.clone(), record.user_agent),
            control: PartyControl::new(record.control),
            ..Leg::new(record.id, record.direction, record.party, path, route, dialog, media)
        }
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
        let Stage::Invited { key, invite } = self.dialog.stage() else { return None };
        let (key, message) = (key.clone(), self.response(invite, 200, None, self.media.local.text())?);
        // The session interval begins with the 2xx, however long the call has rung (RFC 4028, section 9).
        self.session.on_request(now, invite);
        self.dialog.accept(now.cluster);
        self.acks.wait(now.steady_ms, key.clone(), message.clone(), Origin::ThisOwner);
        Some(Output::Respond { key, message })
    }

    /// Takes the first 2xx to our INVITE, which is then owed its ACK.
    pub(super) fn confirm(&mut self, now: Now, answer: &Message) {
        if self.dialog.confirm(now.cluster, &self.invite, answer) {
            self.acks.owe(self.invite.cseq());
            self.connected.end_early_dialog();
            self.read_capabilities(answer);
        }
    }

    /// Builds the BYE that the node `owner` sends. It ends the leg whatever the response is.
    pub(super) fn bye(&mut self, cause: Cause, owner: NodeId) -> Option<Message> {
        let (bye, flow) = (self.request(&Method::Bye, None, Some(&reason(cause))), self.path.flow());
        let may_repeat = self.is_trunk() || (flow.is_connection() && flow.node != owner);
        self.dialog.end((may_repeat && bye.is_some()).then_some(cause));
        self.terminate();
        bye
    }

    /// Ends the leg without a message, and stops its retransmissions.
    pub(super) fn terminate(&mut self) {
        self.dialog.end(self.dialog.pending_bye());
        self.acks.stop_waiting();
        self.refresh.cancel();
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
        matches!(self.dialog.stage(), Stage::New | Stage::Over)
    }

    /// Whether our CANCEL or BYE is still to be sent or answered.
    pub(super) fn is_being_released(&self) -> bool {
        self.dialog.pending_bye().is_some()
            || matches!(
                self.dialog.stage(),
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
        self.dialog.route_to(target);
        self.media.rtp_host = target.rtp_host;
        if let Some(line) = &target.trunk_line {
            let caller = &line.caller_id.caller;
            self.dialog.present(self.id, &caller.name, &caller.uri, Some(&line.called));
            self.session.offer();
        }
    }

    /// Makes the callee confirm the call. The leg is first connected to Tandem, so it is offered Tandem's codecs.
    pub(super) fn require_confirmation(&mut self) {
        self.confirmation = AnswerConfirmation::Required;
        self.route.add(Feature::OwnCodecs);
    }

    /// The carrier's address at which our INVITE is.
    fn present_target(&self) -> Target {
        let (flow, sent_by) = (self.path.flow().clone(), self.path.sent_by().to_owned());
        let plain = Target::new(flow, sent_by, self.dialog.remote_target.clone());
        let (srtp, has_channel_limit) = (self.route.has(Feature::Srtp), self.route.has_channel_limit());
        Target { trunk_line: self.trunk().cloned(), srtp, has_channel_limit, ..plain }
    }

    /// Puts all addresses of the present trunk after the other routes.
    pub(super) fn try_trunk_last(&mut self, trunk: &str) {
        self.route.try_first(vec![self.present_target()]);
        self.route.try_last(trunk);
    }

    /// The flow for a message of ours. Within a carrier's dialog, a request follows the route set.
    pub(super) fn flow_for(&self, message: &Message, known: &Flow) -> Flow {
        let line = self.trunk().filter(|_| self.path.follows_route_set() && !self.is_link());
        line.and_then(|line| next_hop(line, known, message)).unwrap_or_else(|| known.clone())
    }

    /// Puts the gateways that a carrier's 3xx names before the other routes. Returns false if there are none.
    pub(super) fn accept_redirect(&mut self, response: &Message) -> bool {
        let tried = self.present_target();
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
        self.dialog.may_answer() || self.awaits_confirmation()
    }

    /// Our INVITE, as long as the peer may answer it.
    pub(super) fn pending_invite(&self) -> Option<&Message> {
        self.invite.message().filter(|_| self.dialog.may_answer())
    }

    /// Whether the response deadline applies: our INVITE has had no response, a carrier has sent only 100 Trying and
    /// another route is available, or a phone rings instead of replacing its dialog.
    pub(super) fn awaits_response(&self) -> bool {
        let has_other_route =
            self.is_trunk() && !self.route.fallbacks().is_empty() && !self.invite.is_ringing();
        matches!(self.dialog.stage(), Stage::Inviting { provisional: false, cancel: None, .. })
            || ((has_other_route || self.route.is_replacing_at_phone()) && self.dialog.may_answer())
    }
}
