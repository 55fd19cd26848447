//! Call setup: builds a call and its legs from the results of authentication and routing.

use std::net::SocketAddr;
use std::sync::Arc;

use tandem_media::plan::EndId;
use tandem_sip::dialog::{Dialog, DialogError};
use tandem_sip::header::Header;
use tandem_sip::message::{HEADERS_MAX, LINE_MAX, Message};
use tandem_sip::method::Method;
use tandem_sip::name_addr::NameAddr;
use tandem_sip::transaction::ServerKey;
use tandem_sip::uri::Uri;
use tandem_state::calls::Timeline;
use tandem_state::{
    Attempt, CallDirection, CallEpoch, CallId, Cause, Flow, InteractionId, LegId, LegRecord, NodeEpoch,
    NodeId, Party, StepKind, TenantId,
};

use super::attempts::Attempts;
use super::flow::position::FlowPosition;
use super::flow::{FlowRunner, UNNUMBERED};
use super::leg::{Leg, Route, SignallingPath};
use super::legs::{CallInfo, Legs};
use super::media::LegMedia;
use super::signalling::connected_line::ConnectedLine;
use super::signalling::dial::Dialling;
use super::signalling::messages;
use super::{Call, Creation, Output, Settings};
use crate::context::NodeContext;
use crate::endpoint::Request;
use crate::features::linked_calls;
use crate::machine::Now;
use crate::routing::Target;
use crate::routing::caller_id::{self, Identity};
use crate::routing::trunks::TrunkLine;

/// The number of CSeq values reserved for each call epoch.
pub(crate) const CSEQ_BLOCK: u32 = 65_536;

/// The parameters of a new call.
#[derive(Debug, Clone)]
pub struct Setup {
    /// Generated at random by the node.
    pub id: CallId,
    /// Generated at random by the node.
    pub interaction: InteractionId,
    pub tenant: TenantId,
    /// The tenant's SIP domain.
    pub domain: String,
    /// The call's owner.
    pub node: NodeId,
    /// The epoch of the owner's lease.
    pub node_epoch: NodeEpoch,
    /// The direction from the tenant's point of view.
    pub direction: CallDirection,
    /// The caller, as authentication identified it.
    pub from: Party,
    pub to: Party,
    pub invite: Message,
    /// The INVITE's server transaction.
    pub key: ServerKey,
    /// The flow on which the INVITE arrived.
    pub flow: Flow,
    /// The trunk of an inbound call.
    pub trunk_line: Option<Arc<TrunkLine>>,
    /// Set if the caller is in Microsoft Teams.
    pub teams: Option<Arc<crate::routing::teams::TeamsLine>>,
    /// Our `host:port` as the caller knows it.
    pub sent_by: String,
    /// The caller's leg.
    pub leg: LegId,
    /// Our RTP address towards the caller.
    pub media: SocketAddr,
    /// The targets to dial.
    pub targets: Vec<SetupTarget>,
    /// Additional media ends for [extra streams](super::count_extra_streams) such as video.
    pub spare_ends: Vec<(EndId, SocketAddr)>,
    /// The call flow that the call enters instead of dialling `targets`.
    pub position: Option<FlowPosition>,
    /// The caller's name prefix and distinctive ring.
    pub label: Option<Box<tandem_state::calls::CallLabel>>,
    pub settings: Settings,
    /// An emergency number was dialled.
    pub is_emergency: bool,
    /// The state machine version supports call moves, so the INVITE is replicated.
    pub replicates_invite: bool,
    /// The caller is offered SRTP if its INVITE has no offer.
    pub wants_srtp: bool,
    /// Without RFC 4733 events, the phone gets DTMF as tones.
    pub takes_tones: bool,
    /// Set when Tandem originates the call. The first leg to answer enters this call flow.
    pub originate_to: Option<FlowPosition>,
}

/// A call that was still ringing when its owner failed.
#[derive(Debug, Clone)]
pub struct InterruptedCall {
    /// The call's replicated record, with the new epoch.
    pub call: tandem_state::Call,
    /// The legs that the previous owner dialled, each with a path to its phone.
    pub ringing_legs: Vec<(LegRecord, SignallingPath)>,
    /// The caller is unreachable, so the call ends and the ringing legs are cancelled.
    pub is_caller_lost: bool,
    /// The tenant has no slot of `limits.calls` left.
    pub is_at_limit: bool,
}

/// A target to dial, with the leg ID and media end allocated for it.
#[derive(Debug, Clone)]
pub struct SetupTarget {
    pub leg: LegId,
    pub end: EndId,
    /// Our RTP address towards the target.
    pub media: SocketAddr,
    pub target: Target,
}

impl SetupTarget {
    /// Allocates a leg ID and a media end for each target, numbered after the caller's end. Also returns the unused
    /// ends.
    pub(crate) fn allocate(
        ctx: &NodeContext<'_>,
        targets: Vec<Target>,
        media: &[SocketAddr],
    ) -> (Vec<SetupTarget>, Vec<(EndId, SocketAddr)>) {
        let mut ends = (1..).map(EndId).zip(media.iter().copied());
        let targets = targets.into_iter().filter_map(|target| target.connect(ctx));
        let allocated = targets.zip(ends.by_ref());
        let allocated = allocated.map(|(target, (end, media))| (ctx.generate_leg_id(), end, media, target));
        let allocated = allocated.map(|(leg, end, media, target)| SetupTarget { leg, end, media, target });
        (allocated.collect(), ends.collect())
    }
}

impl Call {
    /// Creates a call from an authenticated and routed INVITE, and queues its first outputs. Fails if the INVITE cannot
    /// create a dialog or its Contact is unusable; the INVITE must then be rejected with 400.
    pub fn new(now: Now, setup: Setup) -> Result<Call, DialogError> {
        let mut call = Call::from_setup(now, setup)?;
        call.start_first_step(now);
        Ok(call)
    }

    /// Takes over a call that was still ringing when its owner failed. The ringing legs are cancelled and dialled again
    /// from this node, because their responses would go to the failed one. The caller notices nothing. `setup` holds
    /// the new legs.
    pub fn take_over_ringing(now: Now, setup: Setup, lost: InterruptedCall) -> Result<Call, DialogError> {
        let (flow, invite) = (setup.flow.clone(), setup.invite.clone());
        let mut call = Call::from_setup(now, setup)?;
        let InterruptedCall { call: record, ringing_legs, is_caller_lost, is_at_limit } = lost;
        (call.legs.info.epoch, call.legs.creation, call.legs.info.start) =
            (record.epoch, Creation::Created, record.start);
        call.legs.timeline = record.timeline;
        call.attempts.restore_ringing(now, record.attempts, call.flow.is_running());
        for leg in call.legs.all_mut() {
            leg.use_epoch_blocks(record.epoch);
        }
        let left_ms = record.program.path.last().map_or(0, |step| match &step.kind {
            StepKind::Dial { ring_until, .. } => ring_until.since_ms(now.cluster),
            // The call flow sets each step's ring timeout.
            StepKind::Named(_) => u64::MAX,
        });
        // Only the interrupted step is shortened, and not a later redirect or transfer.
        let ring_ms = call.legs.settings.ring_ms;
        call.legs.settings.ring_ms = ring_ms.min(left_ms.max(RING_AGAIN_MIN_MS));
        if !is_caller_lost && !call.dialling.is_originating() {
            call.legs.emit(Output::Adopt { invite, flow });
        }
        if call.legs.info.is_emergency && !record.legs.contains(&call.legs.caller.id) {
            // The caller has a new leg, so no stored leg remains.
            call.legs.discarded_legs.extend(record.legs.iter().copied());
        }
        if !call.legs.info.is_emergency {
            call.legs.held_invites.pause_carriers(now, &ringing_legs, is_at_limit);
        }
        call.legs.cancel_previous_legs(now, ringing_legs);
        if is_caller_lost {
            // Only a call that has begun can end.
            call.legs.wait_for_targets(now, 0);
            call.finish(now, Cause::NodeLost);
        } else {
            call.start_first_step(now);
            call.legs.hold_or_send_invites(now);
        }
        call.legs.settings.ring_ms = ring_ms;
        Ok(call)
    }

    fn start_first_step(&mut self, now: Now) {
        if self.flow.is_running() { self.enter_flow(now) } else { self.enter_dial(now) }
    }

    fn from_setup(now: Now, setup: Setup) -> Result<Call, DialogError> {
        let mut caller = caller_leg(&setup)?;
        if setup.originate_to.is_some() {
            // An originated call has no caller yet, so it makes no extension busy.
            caller.party.identify(Party { number: String::new(), ..setup.from.clone() });
        }
        caller.session.on_request(now, &setup.invite);
        let mut caller_identity = caller_id::of_caller(&setup.from, &setup.domain, &setup.invite);
        if setup.originate_to.is_some() {
            // The synthetic INVITE has the destination's display name, and `from` only its key.
            let from = setup.invite.header(Header::From).and_then(|from| NameAddr::parse(from).ok());
            let shown = from.map(|from| from.display_text().into_owned()).filter(|name| !name.is_empty());
            caller_identity.name = shown.unwrap_or(caller_identity.name);
        } else if caller.is_transfer_link() {
            // A consultation call is taken over after a semi-attended transfer, so its caller is the transferee.
            caller.party.identify(linked_calls::party(&setup.invite).unwrap_or_default());
            caller_identity = caller.party.identity(&setup.domain);
        }
        let callees =
            setup.targets.iter().map(|target| callee_leg(&caller_identity, &setup.domain, &setup.to, target));
        let mut callees: Vec<Leg> = callees.collect();
        // The first leg to answer an originated call is connected to Tandem.
        callees.iter_mut().filter(|_| setup.originate_to.is_some()).for_each(Leg::require_confirmation);
        let max_forwards = setup.invite.max_forwards().unwrap_or(70).saturating_sub(1).min(70);
        let outside = || setup.targets.first()?.target.trunk_line.as_ref();
        // An inbound call that goes on over the fallback trunk has the CDRs of a forwarded call.
        let is_relayed = setup.direction == CallDirection::Inbound && outside().is_some();
        let trunk_line = outside().or(setup.trunk_line.as_ref());
        let attempt = Attempt {
            number: if setup.position.is_some() { UNNUMBERED } else { 1 },
            to: setup.to.clone(),
            start: now.cluster,
            answer: None,
            end: None,
            quality: None,
            trunk: trunk_line.map(|trunk_line| trunk_line.trunk.clone()).unwrap_or_default(),
            by: is_relayed.then(|| setup.to.clone()),
            charge: outside().and_then(|trunk_line| trunk_line.charge.clone()),
            carriers: Vec::new(),
        };
        let account_code = outside().map(|trunk_line| trunk_line.account_code.clone()).unwrap_or_default();
        let inbound =
            setup.trunk_line.as_ref().filter(|trunk_line| trunk_line.charge.is_some()).map(|trunk_line| {
                let to = Party { number: trunk_line.called.clone(), name: String::new() };
                Box::new(Attempt {
                    number: attempt.number + 1,
                    to,
                    charge: trunk_line.charge.clone(),
                    trunk: trunk_line.trunk.clone(),
                    by: None,
                    ..attempt.clone()
                })
            });
        let is_inbound = setup.direction == CallDirection::Inbound;
        let did = is_inbound.then(|| super::dialled_did(setup.trunk_line.as_deref(), &setup.invite));
        let mut timeline = Timeline::of_dialled(&did.unwrap_or_default());
        timeline.note_account_code(&account_code);
        if let Some(digits) = Uri::parse(setup.invite.request_uri()).ok().and_then(|uri| uri.number()) {
            let digits = crate::routing::without_hash(&digits);
            match setup.direction {
                CallDirection::Outbound => timeline.note_digits(digits, &setup.to.number),
                CallDirection::Internal => timeline.note_internal_number(digits, &setup.to.number),
                CallDirection::Inbound => {}
            }
        }
        let info = CallInfo {
            id: setup.id,
            interaction: setup.interaction,
            tenant: setup.tenant,
            node: setup.node,
            node_epoch: setup.node_epoch,
            epoch: CallEpoch(1),
            direction: setup.direction,
            from: setup.from,
            to: setup.to,
            start: now.cluster,
            steps_ms: now.steps_ms,
            is_emergency: setup.is_emergency,
            replicates_invite: setup.replicates_invite,
        };
        let mut legs = Legs::new(info, setup.settings, caller, callees, setup.spare_ends);
        legs.timeline = timeline;
        let flow = setup.position.map(|position| FlowRunner::at(position, caller_identity, setup.domain));
        let dialling = Dialling::new(max_forwards, setup.originate_to);
        Ok(Call::of_parts(legs, Attempts::new(attempt, inbound), dialling, flow.unwrap_or_default()))
    }

    pub(super) fn of_parts(legs: Legs, attempts: Attempts, dialling: Dialling, flow: FlowRunner) -> Call {
        Call {
            legs,
            attempts,
            dialling,
            flow,
            offers: Default::default(),
            info_relay: Default::default(),
            transfers: Default::default(),
            mobility: Default::default(),
            control: Default::default(),
            emergency: Default::default(),
            recorder: Default::default(),
            streams: Default::default(),
            diagnosis: Default::default(),
            checkpoint_state: Default::default(),
            early_answer: Default::default(),
            node_handover: Default::default(),
            channel_release: Default::default(),
            commit_gate: Default::default(),
            monitoring: None,
            deferred_input: None,
        }
    }
}

/// The minimum ring time after a takeover.
const RING_AGAIN_MIN_MS: u64 = 10_000;

fn caller_leg(setup: &Setup) -> Result<Leg, DialogError> {
    let Setup { leg: id, from, invite, key, flow, sent_by, settings, .. } = setup;
    let request = Request { key: key.clone(), message: invite.clone(), flow: flow.clone() };
    let route = Route::inbound(setup.trunk_line.clone(), setup.wants_srtp);
    let media = LegMedia::new(*id, EndId(0), setup.media);
    let mut leg = Leg::invited(*id, from.clone(), request, sent_by.clone(), route, media, settings)?;
    leg.control.arrive_with(setup.label.clone());
    leg.path.set_teams(setup.teams.clone());
    leg.set_takes_tones(setup.takes_tones);
    if is_small_and_direct(&setup.invite, &leg.dialog) {
        return Ok(leg);
    }
    let answerable = leg.response(&setup.invite, 503, Some(u32::MAX), None).is_some();
    let reachable = leg.clone().request(&Method::Bye, None, None).is_some();
    if answerable && reachable { Ok(leg) } else { Err(DialogError::NoContact) }
}

/// Whether a response and a BYE can be built for certain. They repeat values that the parser has accepted, so only a
/// size limit or an unusable route can prevent them.
fn is_small_and_direct(invite: &Message, dialog: &Dialog) -> bool {
    dialog.route_set.is_empty()
        && invite.bytes().len() <= LINE_MAX / 2
        && invite.all_headers().count() <= HEADERS_MAX / 2
}

/// Builds the leg for a target. `caller_identity` is the caller ID to present.
pub(super) fn callee_leg(caller_identity: &Identity, domain: &str, to: &Party, setup: &SetupTarget) -> Leg {
    let SetupTarget { leg: id, end, media, target } = setup;
    let dialog = Dialog {
        call_id: format!("{id}@{domain}"),
        local: messages::name_addr(&caller_identity.name, &caller_identity.uri, Some(*id)),
        remote: messages::name_addr("", &format!("sip:{}@{domain}", to.number), None),
        route_set: Vec::new(),
        remote_target: String::new(),
        local_cseq: CSEQ_BLOCK,
        remote_cseq: None,
    };
    let mut leg = Leg::calling(*id, to.clone(), target, dialog, LegMedia::new(*id, *end, *media));
    if target.is_pbx {
        leg.session.offer();
    }
    leg.set_takes_tones(target.takes_tones);
    leg.forwards.clone_from(&target.forwards);
    leg.push = target.push.clone().map(super::signalling::push::PushWait::new);
    target.teams.iter().for_each(|line| leg.address_teams(Arc::clone(line), caller_identity));
    leg.connected = ConnectedLine::showing(caller_identity.clone());
    leg
}

impl Leg {
    /// Moves the CSeq and SDP version to the blocks of this call epoch. A request with a CSeq of another block counts
    /// as a previous owner's and is not sent.
    pub(super) fn use_epoch_blocks(&mut self, epoch: CallEpoch) {
        self.dialog.use_epoch(epoch);
        self.media.local.use_epoch(epoch.0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_or_routed_invite_needs_trial_messages() {
        let is_certain = |more: &str| {
            let text = format!(
                "INVITE sip:b@x SIP/2.0\r\nVia: SIP/2.0/UDP 192.0.2.1;branch=z9hG4bK1\r\nFrom: <sip:a@x>;tag=1\r\n\
                 To: <sip:b@x>\r\nCall-ID: 1\r\nCSeq: 1 INVITE\r\nContact: <sip:a@192.0.2.1>\r\n{more}\r\n"
            );
            let invite = Message::parse(text.into()).unwrap();
            is_small_and_direct(&invite, &Dialog::uas(&invite, "2").unwrap())
        };
        assert!(is_certain(""));
        assert!(!is_certain("Record-Route: nonsense\r\n"));
        assert!(!is_certain(&"v: x\r\n".repeat(HEADERS_MAX / 2)));
        assert!(!is_certain(&format!("Subject: {}\r\n", "x".repeat(LINE_MAX / 2))));
    }
}
