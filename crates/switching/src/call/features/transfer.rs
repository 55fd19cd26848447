//! Blind, attended and semi-attended transfer, by REFER (RFC 3515, RFC 5589) or by a DTMF code. Tandem handles
//! the REFER itself and never forwards it.
//!
//! The transferee becomes the caller and hears ringback. The transferor stays until the target answers, and is
//! reconnected if the transfer fails. A transferor that has hung up by then is recalled.

mod by_api;
mod by_keys;
mod resume;

use tandem_callflow::Event;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_sip::status::reason_phrase;
use tandem_sip::transaction::ServerKey;
use tandem_sip::uri::{Uri, unescape};
use tandem_state::calls::{Decision, DecisionKind, MoveKind, MoveOutcome};
use tandem_state::{CallDirection, CallId, Cause, LegId, Party};

use super::in_call_codes::InCallCode;
use crate::call::attempts::Attempts;
use crate::call::flow::position::FlowPosition;
use crate::call::leg::Leg;
use crate::call::legs::{Due, Legs};
use crate::call::{Call, Consultation, Creation, Phase, ResolveRequest};
use crate::machine::Now;
use crate::refusal;
use by_keys::Announcing;

/// A transfer in progress.
#[derive(Debug, Clone)]
struct Transfer {
    /// The transferor's leg.
    transferor_leg: LegId,
    /// The transferor.
    transferor: Party,
    /// The CSeq of the REFER; `None` for a transfer by DTMF.
    refer_cseq: Option<u32>,
    /// Attended transfer: the transferor's leg in the consultation call, whose peer is the target.
    replaces: Option<LegId>,
    /// The phone's own tag in the consultation call, which only that phone knows.
    consultation_tag: String,
    /// The host in `Refer-To`, until the number is resolved. Empty if it is the one in the transferor's dialog.
    host: String,
    /// A blind REFER or DTMF has named the number, which is not resolved yet.
    is_dialled: bool,
    /// The target did not answer, and the transferor is being recalled.
    is_recall: bool,
    /// A supervisor takes the place of the leg `replaces`, which is not the supervisor's own.
    is_by_supervisor: bool,
    /// Semi-attended transfer: the number to dial if the consultation call cannot be joined. Some phones cancel that
    /// call as they send the REFER.
    fallback: Option<String>,
    /// The party that pays for the transfer, if the transferor is an outside party or a call flow.
    payer: Option<Party>,
    /// The call flow that the transferee has left, and returns to if the transfer fails.
    origin: Option<Box<FlowPosition>>,
    /// Attended transfer by keys: the transferor stays, to talk to the target first.
    announcing: Option<Announcing>,
}

impl Transfer {
    fn by(transferor_leg: LegId, transferor: Party) -> Transfer {
        Transfer {
            transferor_leg,
            transferor,
            refer_cseq: None,
            replaces: None,
            consultation_tag: String::new(),
            host: String::new(),
            is_dialled: false,
            is_recall: false,
            is_by_supervisor: false,
            fallback: None,
            payer: None,
            origin: None,
            announcing: None,
        }
    }

    fn paid_by(self, payer: Party) -> Transfer {
        Transfer { payer: Some(payer).filter(|payer| payer.number != self.transferor.number), ..self }
    }

    /// The party whose permissions, limits and credit apply to the call to the target.
    fn payer(&self) -> &Party {
        self.payer.as_ref().unwrap_or(&self.transferor)
    }

    fn is_by_supervisor(&self) -> bool {
        self.replaces.is_some() && self.is_by_supervisor
    }
}

/// The transfers of a call, one at a time.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct Transfers {
    current: Option<Transfer>,
    /// The leg of the last REFER, and until when its BYE is the phone's own reaction to the 202 or to a NOTIFY.
    referrer: Option<(LegId, u64)>,
    /// The extension that has left the caller in a call flow or ring group. It is recalled if that drops the caller.
    left_by: Option<Party>,
    /// The tenant's DTMF code for an attended transfer, or empty.
    attended_code: String,
}

/// No user learns that a transfer has failed, and then hangs up, within this time.
const AUTOMATIC_BYE_MS: u64 = 1_000;

/// Where the transferee goes when the target has not answered.
enum AfterFailure {
    /// Back to the call flow that it has left.
    Return(Box<FlowPosition>),
    /// Back to the transferor on this leg.
    Reconnect(LegId),
    /// To this flow, which rings the target again or recalls the transferor.
    Dial(Box<FlowPosition>),
    End,
}

impl Transfers {
    pub(in crate::call) fn is_active(&self) -> bool {
        self.current.is_some()
    }

    /// The transferor's number.
    pub(in crate::call) fn transferor(&self) -> Option<&str> {
        self.current.as_ref().map(|transfer| transfer.transferor.number.as_str())
    }

    pub(in crate::call) fn payer(&self) -> Option<&Party> {
        self.current.as_ref().map(Transfer::payer)
    }

    /// The step that the transferee has left, and returns to if the transfer fails.
    pub(in crate::call) fn origin(&self) -> Option<&FlowPosition> {
        self.current.as_ref()?.origin.as_deref()
    }

    /// Begins a transfer in which the caller replaces `leg` in another call. If it fails, the caller's own call ends.
    pub(in crate::call) fn begin_replacing(&mut self, leg: LegId, transferor: Party) {
        self.current = Some(Transfer {
            replaces: Some(leg),
            is_recall: true,
            is_by_supervisor: true,
            ..Transfer::by(leg, transferor)
        });
    }

    /// Adds the consultation call of an attended transfer to a request of the call `id`.
    pub(in crate::call) fn with_consultation(
        &mut self,
        id: CallId,
        request: ResolveRequest,
    ) -> ResolveRequest {
        let Some(transfer) = &mut self.current else { return request };
        ResolveRequest {
            host: std::mem::take(&mut transfer.host),
            is_dialled: std::mem::take(&mut transfer.is_dialled),
            replaces_leg: transfer.replaces.map(|leg| (id, leg)),
            consultation_tag: transfer.consultation_tag.clone(),
            is_supervisor: transfer.is_by_supervisor(),
            ..request
        }
    }

    /// Notes that the consultation call has reached no person yet.
    pub(in crate::call) fn note_consultation(&mut self, consultation: Consultation, to: &Party) {
        let Some(transfer) = &mut self.current else { return };
        if consultation != Consultation::Ringing {
            transfer.replaces = None;
        }
        transfer.fallback = (consultation == Consultation::Ringing).then(|| to.number.clone());
    }

    pub(in crate::call) fn forget_consultation(&mut self) {
        self.current.iter_mut().for_each(|transfer| transfer.replaces = None);
    }

    /// Notes that the target rings for the transferee.
    pub(in crate::call) fn note_ringing(&mut self) {
        self.current.iter_mut().for_each(|transfer| transfer.fallback = None);
    }
}

/// The transfer target that a REFER names.
struct ReferTarget {
    number: String,
    host: String,
    replaces: Option<LegId>,
    consultation_tag: String,
}

impl Transfers {
    /// Responds to a REFER. If the transfer begins, returns the flow that rings its target.
    fn accept_refer(
        &mut self,
        legs: &mut Legs,
        id: LegId,
        key: ServerKey,
        request: &Message,
        is_unsettled: bool,
    ) -> Option<FlowPosition> {
        let Some(refer_target) = refer_target(request) else {
            legs.respond_without_body(id, key, request, 400, None);
            return None;
        };
        let leg = legs.find_leg(id)?;
        if leg.is_trunk() {
            // Carriers may not transfer calls.
            legs.respond_without_body(id, key, request, 403, None);
            return None;
        }
        // Teams names its own proxy.
        let is_local = refer_target.replaces.is_some()
            || leg.is_teams()
            || refer_target.host.eq_ignore_ascii_case(&leg.domain());
        let host = if is_local { String::new() } else { refer_target.host.clone() };
        let transferor = leg.party.to_party();
        let Phase::Bridged { .. } = legs.phase else {
            // A caller in a call flow has no peer to transfer.
            let (status, retry_after) = if legs.is_in_flow() { (403, None) } else { (500, Some(1)) };
            legs.respond_without_body(id, key, request, status, retry_after);
            return None;
        };
        let (Some(position), false) = (FlowPosition::transfer(&refer_target.number), is_unsettled) else {
            legs.respond_without_body(id, key, request, 500, Some(1));
            return None;
        };
        legs.respond_without_body(id, key, request, 202, None);
        let (refer_cseq, ReferTarget { replaces, consultation_tag, .. }) =
            (Some(request.cseq().number), refer_target);
        let blind = Transfer { is_dialled: replaces.is_none(), ..Transfer::by(id, transferor) };
        self.current = Some(Transfer { refer_cseq, replaces, consultation_tag, host, ..blind });
        self.notify(legs, "100 Trying", false);
        Some(position)
    }

    /// Adds the transfer that has just begun to the timeline.
    fn note_start(&self, legs: &mut Legs, now: Now, to: &str) {
        let Some(transfer) = &self.current else { return };
        let kind = if transfer.replaces.is_some() || self.is_announcing() { "attended" } else { "blind" };
        let decision = Decision::by(DecisionKind::Transfer, &transfer.transferor.number);
        legs.note(now, decision.with_target(to).with_result(kind));
    }

    /// Whether this leg is the transferor of a transfer in progress.
    pub(in crate::call) fn is_transferor(&self, id: LegId) -> bool {
        self.current.as_ref().is_some_and(|transfer| transfer.transferor_leg == id && !transfer.is_recall)
    }

    /// The transferor has hung up, and the call continues. If the transferor was the callee, its attempt ends.
    pub(in crate::call) fn on_transferor_hangup(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
    ) {
        legs.terminate_leg(id);
        attempts.end_of_carrier_leg(legs, now, id);
        self.end_transferor_attempts(legs, attempts, now);
        if !matches!(legs.phase, Phase::Answering { .. }) {
            legs.request(Due::Checkpoint(None));
        }
    }

    pub(in crate::call) fn end_transferor_attempts(
        &mut self,
        legs: &Legs,
        attempts: &mut Attempts,
        now: Now,
    ) {
        if let Some(number) = self.transferor().map(str::to_owned) {
            attempts.end_answered(legs, now.cluster, |to| to.number == number);
        }
    }

    /// Ends a transfer whose target has not answered. A semi-attended transfer first becomes a blind one, and a
    /// transferor that has hung up is recalled once.
    fn fail(&mut self, legs: &mut Legs, cause: Cause) -> Option<AfterFailure> {
        let transfer = self.current.as_mut()?;
        if let Some(position) = transfer.fallback.take().and_then(|number| FlowPosition::transfer(&number)) {
            transfer.replaces = None;
            return Some(AfterFailure::Dial(Box::new(position)));
        }
        // The transferor is one of the tenant's phones, also in an inbound call.
        let direction = Some(legs.info.direction).filter(|direction| *direction != CallDirection::Inbound);
        let status =
            refusal::response_for_direction(direction.unwrap_or(CallDirection::Internal), cause).status;
        self.notify(legs, &format!("{status} {}", reason_phrase(status)), true);
        let mut transfer = self.current.take()?;
        legs.caller.control.settle_move(MoveKind::Transfer, MoveOutcome::Failed(cause));
        if let Some(origin) = transfer.origin.take() {
            return Some(AfterFailure::Return(origin));
        }
        if legs.find_leg(transfer.transferor_leg).is_some_and(|leg| leg.dialog.is_confirmed()) {
            return Some(AfterFailure::Reconnect(transfer.transferor_leg));
        }
        // An outside party is not recalled at another party's expense.
        let may_recall = !transfer.is_recall && transfer.payer.is_none();
        let Some(position) = FlowPosition::transfer(&transfer.transferor.number).filter(|_| may_recall)
        else {
            return Some(AfterFailure::End);
        };
        self.current = Some(Transfer { replaces: None, is_recall: true, announcing: None, ..transfer });
        Some(AfterFailure::Dial(Box::new(position)))
    }

    /// Notes the extension that has transferred its consultation call while that rang.
    pub(in crate::call) fn note_left_by(&mut self, transferor: Option<Party>) {
        self.left_by = transferor;
    }

    /// Takes up the transfer that has brought the caller into its call flow, so that it can fail after all.
    pub(in crate::call) fn reopen(&mut self) -> bool {
        self.current = self.left_by.take().map(|by| Transfer::by(LegId(0), by));
        self.is_active()
    }

    /// Sends the final NOTIFY and hangs up the transferor. Returns false if no transfer is in progress.
    fn succeed(&mut self, legs: &mut Legs, attempts: &mut Attempts, now: Now) -> bool {
        self.notify(legs, "200 OK", true);
        let Some(transfer) = self.current.take() else { return false };
        legs.caller.control.settle_move(MoveKind::Transfer, MoveOutcome::Done);
        legs.release_leg(attempts, now, transfer.transferor_leg, Cause::NormalClearing);
        attempts.end_of_carrier_leg(legs, now, transfer.transferor_leg);
        true
    }

    fn notify(&mut self, legs: &mut Legs, status: &str, is_last: bool) {
        let Some(Transfer { transferor_leg, refer_cseq: Some(refer), is_recall: false, .. }) = self.current
        else {
            return;
        };
        let leg = legs.leg_mut(transferor_leg).filter(|leg| leg.dialog.is_confirmed());
        let notify = leg.and_then(|leg| leg.notify(refer, status, is_last));
        legs.send(transferor_leg, notify);
    }
}

impl Call {
    pub(in crate::call) fn on_refer(&mut self, now: Now, id: LegId, key: ServerKey, request: &Message) {
        let is_unsettled = self.is_unsettled();
        if let Some(position) = self.transfers.accept_refer(&mut self.legs, id, key, request, is_unsettled) {
            self.transfers.referrer = Some((id, now.steady_ms.saturating_add(AUTOMATIC_BYE_MS)));
            self.start_transfer(now, id, position);
        }
    }

    /// Recalls a transferor whose BYE has crossed the failure of its transfer. Returns false for any other BYE.
    pub(in crate::call) fn recall_hasty_transferor(
        &mut self,
        now: Now,
        id: LegId,
        key: &ServerKey,
        bye: &Message,
    ) -> bool {
        let is_automatic =
            self.transfers.referrer.is_some_and(|(leg, until_ms)| leg == id && now.steady_ms < until_ms);
        let is_back = matches!(self.legs.phase, Phase::Bridged { winner, .. } if winner == id);
        let Some(leg) = self.legs.find_leg(id).filter(|_| is_automatic && is_back) else { return false };
        let (transferor, domain) = (leg.party.to_party(), leg.domain());
        let Some(position) = FlowPosition::transfer(&transferor.number) else { return false };
        self.legs.respond_without_body(id, key.clone(), bye, 200, None);
        self.offers.terminate_pending_requests(&mut self.legs, &mut self.info_relay);
        self.transfers.current = Some(Transfer { is_recall: true, ..Transfer::by(id, transferor) });
        self.transfers.on_transferor_hangup(&mut self.legs, &mut self.attempts, now, id);
        self.transfer_to_flow(now, position, domain);
        true
    }

    pub(in crate::call) fn is_unsettled(&self) -> bool {
        self.offers.is_negotiating()
            || self.legs.is_moving()
            || self.mobility.is_active()
            || self.legs.creation != Creation::Created
    }

    /// Handles DTMF from a connected party. Unless it `is_relayed`, the other party has yet to get it.
    pub(in crate::call) fn on_in_call_dtmf(&mut self, now: Now, id: LegId, digit: char, is_relayed: bool) {
        let peer = self.legs.peer_of(id).and_then(|peer| self.legs.find_leg(peer));
        let is_peer_outside = peer.is_some_and(|peer| peer.is_trunk() || peer.is_link());
        let digits = match self.legs.leg_mut(id).filter(|leg| leg.may_use_feature_codes()) {
            Some(leg) => {
                leg.dtmf.set_attended_code(&self.transfers.attended_code);
                leg.dtmf.push_digit(now.steady_ms, digit, is_peer_outside, is_relayed)
            }
            None if is_relayed => return,
            None => digit.to_string(),
        };
        self.legs.send_dtmf_to_peer(id, &digits);
        self.follow_up(now);
        self.run_in_call_codes(now);
    }

    /// Carries out the in-call codes that are due, and passes on the digits that have not become one.
    pub(in crate::call) fn run_in_call_codes(&mut self, now: Now) {
        let expired =
            self.legs.all_mut().filter_map(|leg| Some((leg.dtmf.take_expired(now.steady_ms)?, leg.id)));
        for (digits, id) in expired.collect::<Vec<_>>() {
            self.legs.send_dtmf_to_peer(id, &digits);
        }
        let legs = self.legs.all_mut();
        let due =
            legs.filter_map(|leg| Some((leg.dtmf.take_code(now.steady_ms)?, leg.id, leg.party.to_party())));
        for (code, id, party) in due.collect::<Vec<_>>() {
            let is_bridged =
                matches!(self.legs.phase, Phase::Bridged { .. }) && self.legs.peer_of(id).is_some();
            match code {
                _ if !is_bridged => {}
                InCallCode::ToggleRecording => self.recorder.toggle(&mut self.legs, id),
                InCallCode::Handover => self.on_handover_code(now, id),
                InCallCode::Transfer { number, is_attended } => {
                    if let Some(position) = FlowPosition::transfer(&number).filter(|_| !self.is_unsettled()) {
                        let can_talk = self.legs.find_leg(id).is_some_and(Leg::has_own_codec);
                        let announcing = (is_attended && can_talk).then_some(Announcing::Ringing);
                        self.transfers.current =
                            Some(Transfer { is_dialled: true, announcing, ..Transfer::by(id, party) });
                        self.start_transfer(now, id, position);
                    }
                }
            }
        }
    }

    /// Starts the transfer of the peer of leg `id`.
    fn start_transfer(&mut self, now: Now, id: LegId, position: FlowPosition) {
        self.commit_gate.close(now);
        self.transfers.note_start(&mut self.legs, now, position.progress.step());
        let domain = self.legs.find_leg(id).map(Leg::domain).unwrap_or_default();
        if let Some(winner) = self.legs.peer_of(id).filter(|_| id == self.legs.caller.id) {
            self.legs.swap_with_caller(winner);
        }
        self.transfer_to_flow(now, position, domain);
        self.legs.end_transferee_hold();
    }

    /// Sends the answered caller into the call flow at `position`.
    pub(in crate::call) fn transfer_to_flow(&mut self, now: Now, position: FlowPosition, domain: String) {
        let caller_identity = self.legs.caller.party.identity(&domain);
        // A successor recalls the transferor by this, after the transferor's leg is gone.
        let position = match self.transfers.current.as_ref().filter(|transfer| !transfer.is_by_supervisor()) {
            Some(transfer) => position.paid_by(Some(transfer.payer())),
            None => position,
        };
        let next = Phase::InFlow { until_ms: self.attempts.max_duration_deadline_ms(&self.legs, now) };
        self.legs.enter(next);
        self.flow.start_with_media(position, caller_identity, domain);
        self.run_step(now, Event::Started);
    }

    /// Completes a transfer whose target has forwarded the caller to voicemail. A transferor who wants to talk to the
    /// target gets the caller back.
    pub(in crate::call) fn complete_transfer_at_voicemail(&mut self, now: Now) {
        if self.transfers.is_announcing() {
            return self.on_transfer_failed(now, Cause::NoAnswer);
        }
        let position = self.flow.position().filter(|_| self.transfers.is_active());
        let Some(target) = position.and_then(|position| position.forwarder().and(position.payer.clone()))
        else {
            return;
        };
        self.transfers.end_transferor_attempts(&self.legs, &mut self.attempts, now);
        self.attempts.begin_flow(&self.legs, now, target);
        self.complete_transfer(now);
    }

    /// Completes the transfer in progress, if there is one.
    pub(in crate::call) fn complete_transfer(&mut self, now: Now) {
        let is_own = |one: &&Transfer| !one.is_recall && one.payer.is_none() && one.origin.is_none();
        let by = self
            .transfers
            .current
            .as_ref()
            .map(|one| Some(one).filter(is_own).map(|one| one.transferor.clone()));
        let left_by = by.unwrap_or_else(|| self.transfers.left_by.take());
        self.transfers.left_by = left_by.filter(|_| self.flow.is_running());
        if !self.transfers.succeed(&mut self.legs, &mut self.attempts, now) {
            return;
        }
        // The transferor's BLF is lit until its leg has left the replicated state.
        if !self.flow.is_running() {
            return self.checkpoint(None);
        }
        self.commit_gate.close(now);
        self.flow.mark_changed();
        let caller = self.legs.caller.id;
        self.offers.take_off_hold(&mut self.legs, now, caller);
    }

    /// The target did not answer: reconnects the transferor, or recalls it once if it has hung up.
    pub(in crate::call) fn on_transfer_failed(&mut self, now: Now, cause: Cause) {
        match self.transfers.fail(&mut self.legs, cause) {
            None => {}
            Some(AfterFailure::Return(origin)) => self.restart_flow_at(now, *origin),
            Some(AfterFailure::Reconnect(winner)) => {
                // baresip 1.0 hangs up on the NOTIFY of a failure, however late that comes.
                if self.legs.find_leg(winner).is_some_and(|leg| leg.party.user_agent().starts_with("baresip"))
                {
                    self.transfers.referrer = Some((winner, now.steady_ms.saturating_add(AUTOMATIC_BYE_MS)));
                }
                self.flow.stop();
                let next = Phase::Bridged {
                    winner,
                    until_ms: self.attempts.max_duration_deadline_ms(&self.legs, now),
                };
                self.legs.enter(next);
                self.legs.update_hold();
                // Tandem has answered both parties' offers itself meanwhile, so a hold may have ended unnoticed.
                for (id, peer) in [(winner, self.legs.caller.id), (self.legs.caller.id, winner)] {
                    if self.legs.find_leg(peer).is_some_and(|peer| !peer.holds()) {
                        self.offers.take_off_hold(&mut self.legs, now, id);
                    }
                }
                self.set_media();
                self.checkpoint(None);
            }
            Some(AfterFailure::Dial(position)) => {
                let domain = self.flow.stop().unwrap_or_default();
                self.transfer_to_flow(now, *position, domain);
            }
            Some(AfterFailure::End) => match FlowPosition::failure_announcement() {
                Some(announcement) => self.restart_flow_at(now, announcement),
                None => self.finish(now, cause),
            },
        }
    }
}

/// Parses `Refer-To: <sip:103@acme.example>`. With `?Replaces=`, the `to-tag` is the ID of the consultation leg, and
/// that leg's peer is the target.
fn refer_target(refer: &Message) -> Option<ReferTarget> {
    let to = NameAddr::parse(refer.header(Header::ReferTo)?).ok()?;
    let uri = Uri::parse(to.uri).ok()?;
    let value = |header: &str| {
        let (name, value) = header.split_once('=')?;
        name.eq_ignore_ascii_case("Replaces").then(|| unescape(value).into_owned())
    };
    let replaces = uri.headers.split('&').find_map(value);
    let tag = |name: &str| {
        Some(replaces.as_ref()?.split(';').find_map(|part| part.trim().strip_prefix(name))?.trim())
    };
    let leg = match replaces {
        Some(_) => Some(tag("to-tag=")?.parse().ok()?),
        None => None,
    };
    let consultation_tag = tag("from-tag=").unwrap_or_default().to_owned();
    Some(ReferTarget {
        number: uri.number()?.into_owned(),
        host: uri.host.to_owned(),
        replaces: leg,
        consultation_tag,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_target(refer_to: &str) -> Option<(String, Option<LegId>)> {
        let text = format!(
            "REFER sip:1@h SIP/2.0\r\nVia: SIP/2.0/UDP h;branch=z9hG4bK1\r\nFrom: <sip:101@h>;tag=1\r\n\
             To: <sip:102@h>;tag=2\r\n\
             Call-ID: 1\r\nCSeq: 2 REFER\r\nRefer-To: {refer_to}\r\n\r\n"
        );
        refer_target(&Message::parse(text.into()).unwrap())
            .map(|refer_target| (refer_target.number, refer_target.replaces))
    }

    #[test]
    fn refer_to_names_a_number_or_a_consultation_leg() {
        assert_eq!(parse_target("<sip:103@acme.example>"), Some(("103".into(), None)));
        assert_eq!(parse_target("sip:%2B44207@acme.example;user=phone"), Some(("+44207".into(), None)));
        let leg = LegId(0x1f);
        let replaced = format!("<sip:103@h?Replaces=abc%40h%3Bto-tag%3D{leg}%3Bfrom-tag%3D77>");
        assert_eq!(parse_target(&replaced), Some(("103".into(), Some(leg))));
        assert_eq!(
            parse_target("<sip:103@h?Replaces=abc%3Bto-tag%3Dsomebody%3Bfrom-tag%3D7>"),
            None,
            "not our dialog"
        );
        assert_eq!(parse_target("<http://example.com>"), None);
    }
}
