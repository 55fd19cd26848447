//! Blind, attended and semi-attended transfer, by REFER (RFC 3515, RFC 5589) or by the DTMF code `*2`. Tandem handles
//! the REFER itself and never forwards it.
//!
//! The transferee becomes the caller and hears ringback. The transferor stays until the target answers, and is
//! reconnected if the transfer fails. A transferor that has hung up by then is recalled.

mod by_api;

use tandem_callflow::Event;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_sip::sdp::{Direction, Media, Sdp, relay};
use tandem_sip::status::reason_phrase;
use tandem_sip::transaction::ServerKey;
use tandem_sip::uri::{Uri, unescape};
use tandem_state::calls::{MoveKind, MoveOutcome};
use tandem_state::{Cause, LegId, LegRecord, Party};

use crate::call::failover::retarget::{SignallingPath, TargetRefresh};
use crate::call::flow::FlowState;
use crate::call::flow::position::FlowPosition;
use crate::call::leg::{Leg, Stage};
use crate::call::{Call, Consultation, Creation, Phase};
use crate::machine::Now;
use crate::refusal;

/// A transfer in progress.
#[derive(Debug, Clone)]
pub(in crate::call) struct Transfer {
    /// The transferor's leg.
    transferor_leg: LegId,
    /// The transferor.
    pub(in crate::call) transferor: Party,
    /// The CSeq of the REFER; `None` for a transfer by DTMF.
    refer_cseq: Option<u32>,
    /// Attended transfer: the transferor's leg in the consultation call, whose peer is the target.
    pub(in crate::call) replaces: Option<LegId>,
    /// The phone's own tag in the consultation call, which only that phone knows.
    pub(in crate::call) consultation_tag: String,
    /// The target did not answer, and the transferor is being recalled.
    is_recall: bool,
    /// Semi-attended transfer: the number to dial if the consultation call cannot be joined. Some phones cancel that
    /// call as they send the REFER.
    fallback: Option<String>,
    /// The party that pays for the transfer, if the transferor is an outside party or a call flow.
    payer: Option<Party>,
    /// The call flow that the transferee has left, and returns to if the transfer fails.
    origin: Option<Box<FlowPosition>>,
}

impl Transfer {
    fn by(transferor_leg: LegId, transferor: Party) -> Transfer {
        Transfer {
            transferor_leg,
            transferor,
            refer_cseq: None,
            replaces: None,
            consultation_tag: String::new(),
            is_recall: false,
            fallback: None,
            payer: None,
            origin: None,
        }
    }

    fn paid_by(self, payer: Party) -> Transfer {
        Transfer { payer: Some(payer).filter(|payer| payer.number != self.transferor.number), ..self }
    }

    /// The party whose permissions, limits and credit apply to the call to the target.
    pub(in crate::call) fn payer(&self) -> &Party {
        self.payer.as_ref().unwrap_or(&self.transferor)
    }

    /// A transfer in which the caller replaces `leg` in another call. If it fails, the caller's own call ends.
    pub(in crate::call) fn replacing(leg: LegId, transferor: Party) -> Transfer {
        Transfer { replaces: Some(leg), is_recall: true, ..Transfer::by(leg, transferor) }
    }

    pub(in crate::call) fn is_by_supervisor(&self) -> bool {
        self.replaces.is_some() && self.refer_cseq.is_none()
    }

    /// Notes that the consultation call has reached no person yet.
    pub(in crate::call) fn note_consultation(&mut self, consultation: Consultation, to: &Party) {
        if consultation != Consultation::Ringing {
            self.replaces = None;
        }
        self.fallback = (consultation == Consultation::Ringing).then(|| to.number.clone());
    }

    /// Notes that the target rings for the transferee.
    pub(in crate::call) fn note_ringing(&mut self) {
        self.fallback = None;
    }
}

/// The DTMF transfer code, which is followed by the number and `#`.
const TRANSFER_CODE: &str = "*2";
/// The DTMF code that starts or pauses call recording.
const RECORDING_CODE: &str = "*1";
/// The DTMF code that moves the call between an extension's phones and its mobile.
const HANDOVER_CODE: &str = "*40";
/// The inter-digit timeout of a code.
const INTER_DIGIT_TIMEOUT_MS: u64 = 5_000;
/// The most digits of a transfer target.
const NUMBER_MAX: usize = 32;

/// An in-call DTMF feature code.
enum InCallCode {
    /// Transfers the other party to this number.
    Transfer(String),
    ToggleRecording,
    Handover,
}

/// Collects a connected party's DTMF digits until they form a feature code.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct DtmfCollector {
    digits: String,
    last_ms: u64,
}

impl DtmfCollector {
    /// Adds a digit, and returns the code once it is complete.
    fn push_digit(&mut self, now: Now, key: char) -> Option<InCallCode> {
        if now.steady_ms.saturating_sub(self.last_ms) > INTER_DIGIT_TIMEOUT_MS || key == '*' {
            self.digits.clear();
        }
        self.last_ms = now.steady_ms;
        if key == '#' {
            let digits = std::mem::take(&mut self.digits);
            let number = digits.strip_prefix(TRANSFER_CODE).filter(|number| !number.is_empty());
            return number.map(|number| InCallCode::Transfer(number.to_owned()));
        }
        self.digits.push(key);
        let code = match self.digits.as_str() {
            RECORDING_CODE => Some(InCallCode::ToggleRecording),
            HANDOVER_CODE => Some(InCallCode::Handover),
            _ => None,
        };
        let is_code = self.digits.starts_with(TRANSFER_CODE) || HANDOVER_CODE.starts_with(&self.digits);
        if code.is_some() || !is_code || self.digits.len() > TRANSFER_CODE.len() + NUMBER_MAX {
            self.digits.clear();
        }
        code
    }
}

/// The transfer target that a REFER names.
struct ReferTarget {
    number: String,
    replaces: Option<LegId>,
    consultation_tag: String,
}

impl Call {
    pub(in crate::call) fn on_refer(&mut self, now: Now, id: LegId, key: ServerKey, request: &Message) {
        let Some(refer_target) = refer_target(request) else {
            return self.respond_without_body(id, key, request, 400, None);
        };
        let Some(leg) = self.leg_mut(id) else { return };
        if leg.trunk_line.is_some() {
            // Carriers may not transfer calls.
            return self.respond_without_body(id, key, request, 403, None);
        }
        let transferor = leg.party.clone();
        let Phase::Bridged { winner, .. } = self.phase else {
            // A caller in a call flow has no peer to transfer.
            let (status, retry_after) = if self.is_in_flow() { (403, None) } else { (500, Some(1)) };
            return self.respond_without_body(id, key, request, status, retry_after);
        };
        let (Some(position), false) = (FlowPosition::transfer(&refer_target.number), self.is_unsettled())
        else {
            return self.respond_without_body(id, key, request, 500, Some(1));
        };
        self.respond_without_body(id, key, request, 202, None);
        let (refer_cseq, ReferTarget { replaces, consultation_tag, .. }) =
            (Some(request.cseq().number), refer_target);
        self.transfer =
            Some(Transfer { refer_cseq, replaces, consultation_tag, ..Transfer::by(id, transferor) });
        self.notify_transfer_status("100 Trying", false);
        self.start_transfer(now, id, winner, position);
    }

    pub(super) fn is_unsettled(&self) -> bool {
        self.is_negotiating()
            || self.is_moving()
            || self.is_handing_over()
            || self.creation != Creation::Created
    }

    /// Handles DTMF from a connected party.
    pub(in crate::call) fn on_in_call_dtmf(&mut self, now: Now, id: LegId, digit: char) {
        let Some(leg) = self.leg_mut(id).filter(|leg| leg.may_use_feature_codes()) else { return };
        let number = match leg.dtmf.push_digit(now, digit) {
            Some(InCallCode::Transfer(number)) => number,
            Some(InCallCode::ToggleRecording) => return self.toggle_recording(id),
            Some(InCallCode::Handover) => return self.on_handover_code(now, id),
            None => return,
        };
        let transferor = leg.party.clone();
        let Phase::Bridged { winner, .. } = self.phase else { return };
        if let Some(position) = FlowPosition::transfer(&number).filter(|_| !self.is_unsettled()) {
            self.transfer = Some(Transfer::by(id, transferor));
            self.start_transfer(now, id, winner, position);
        }
    }

    /// Starts the transfer of the peer of leg `id`.
    fn start_transfer(&mut self, now: Now, id: LegId, winner: LegId, position: FlowPosition) {
        let domain = self.find_leg(id).map(Leg::domain).unwrap_or_default();
        if id == self.caller.id {
            self.swap_with_caller(winner);
        }
        self.transfer_to_flow(now, position, domain);
        self.end_transferee_hold();
    }

    /// Sends the answered caller into the call flow at `position`.
    pub(in crate::call) fn transfer_to_flow(&mut self, now: Now, position: FlowPosition, domain: String) {
        let caller_identity = self.caller.identity(&domain);
        // A successor recalls the transferor by this, after the transferor's leg is gone.
        let position = match self.transfer.as_ref().filter(|transfer| !transfer.is_by_supervisor()) {
            Some(transfer) => position.paid_by(Some(transfer.payer())),
            None => position,
        };
        self.phase = Phase::InFlow { until_ms: self.max_duration_deadline_ms(now) };
        self.flow_state = Some(Box::new(FlowState::with_media(position, caller_identity, domain)));
        self.run_step(now, Event::Started);
    }

    /// Whether this leg is the transferor of a transfer in progress.
    pub(in crate::call) fn is_transferor(&self, id: LegId) -> bool {
        self.transfer.as_ref().is_some_and(|transfer| transfer.transferor_leg == id && !transfer.is_recall)
    }

    /// The transferor has hung up, and the call continues. If the transferor was the callee, its attempt ends.
    pub(in crate::call) fn on_transferor_hangup(&mut self, now: Now, id: LegId) {
        self.terminate_leg(id);
        self.end_transferor_attempts(now);
        if !matches!(self.phase, Phase::Answering { .. }) {
            self.checkpoint(None);
        }
    }

    pub(in crate::call) fn end_transferor_attempts(&mut self, now: Now) {
        if let Some(number) = self.transfer.as_ref().map(|transfer| transfer.transferor.number.clone()) {
            self.end_answered_attempts(now.cluster, |to| to.number == number);
        }
    }

    /// Completes a transfer whose target has forwarded the caller to voicemail.
    pub(in crate::call) fn complete_transfer_at_voicemail(&mut self, now: Now) {
        let position =
            self.flow_state.as_ref().map(|running| &running.position).filter(|_| self.transfer.is_some());
        let Some(target) = position.and_then(|position| position.forwarder().and(position.payer.clone()))
        else {
            return;
        };
        self.end_transferor_attempts(now);
        self.begin_flow_attempt(now, target);
        self.complete_transfer(now);
    }

    /// Completes a transfer: sends the final NOTIFY and hangs up the transferor.
    pub(in crate::call) fn complete_transfer(&mut self, now: Now) {
        if let Some(transfer) = &self.transfer {
            let by = transfer.transferor_leg;
            self.notify_transfer_status("200 OK", true);
            self.transfer = None;
            self.caller.settle_move(MoveKind::Transfer, MoveOutcome::Done);
            self.release_leg(now, by, Cause::NormalClearing);
            // The transferor's BLF is lit until its leg has left the replicated state.
            match &mut self.flow_state {
                Some(running) => running.needs_checkpoint = true,
                None => return self.checkpoint(None),
            }
            self.take_off_hold(now, self.caller.id);
        }
    }

    /// Lets a party send audio and DTMF again after the phone that had put it on hold has left the call.
    pub(super) fn take_off_hold(&mut self, now: Now, id: LegId) {
        let Some(leg) = self.leg_mut(id) else { return };
        let Some(mut sdp) = leg.media.local.as_deref().and_then(|text| Sdp::parse(text).ok()) else {
            return;
        };
        let is_held = |line: &Media| matches!(sdp.direction(line), Direction::SendOnly | Direction::Inactive);
        let Some(at) = relay::main_line(&sdp).filter(|at| sdp.media.get(*at).is_some_and(is_held)) else {
            return;
        };
        sdp.media.get_mut(at).into_iter().for_each(|line| line.set_direction(Direction::SendRecv));
        leg.set_local_sdp(sdp);
        leg.reinvite_is_optional = true;
        leg.refresh = TargetRefresh::Due { at_ms: now.steady_ms, tries: 0 };
        self.send_due_refreshes(now);
    }

    /// The target did not answer: reconnects the transferor, or recalls it once if it has hung up.
    pub(in crate::call) fn on_transfer_failed(&mut self, now: Now, cause: Cause) {
        if self.dial_consultation_target(now) {
            return;
        }
        let status = refusal::response_for_direction(self.direction, cause).status;
        self.notify_transfer_status(&format!("{status} {}", reason_phrase(status)), true);
        let Some(mut transfer) = self.transfer.take() else { return };
        self.caller.settle_move(MoveKind::Transfer, MoveOutcome::Failed(cause));
        if let Some(origin) = transfer.origin.take() {
            return self.restart_flow_at(now, *origin);
        }
        let by = transfer.transferor_leg;
        if self.leg_mut(by).is_some_and(|leg| leg.stage == Stage::Confirmed) {
            self.flow_state = None;
            self.phase = Phase::Bridged { winner: by, until_ms: self.max_duration_deadline_ms(now) };
            self.update_hold();
            self.set_media();
            return self.checkpoint(None);
        }
        // An outside party is not recalled at another party's expense.
        let may_recall = !transfer.is_recall && transfer.payer.is_none();
        let position = FlowPosition::transfer(&transfer.transferor.number).filter(|_| may_recall);
        let domain = self.flow_state.take().map(|running| running.domain());
        let (Some(position), Some(domain)) = (position, domain) else { return self.finish(now, cause) };
        self.transfer = Some(Transfer { replaces: None, is_recall: true, ..transfer });
        self.transfer_to_flow(now, position, domain);
    }

    /// Turns a semi-attended transfer into a blind one. Returns false if the transfer has no such fallback.
    fn dial_consultation_target(&mut self, now: Now) -> bool {
        let Some(transfer) = &mut self.transfer else { return false };
        let Some(position) = transfer.fallback.take().and_then(|number| FlowPosition::transfer(&number))
        else {
            return false;
        };
        transfer.replaces = None;
        let domain = self.flow_state.take().map(|running| running.domain()).unwrap_or_default();
        self.transfer_to_flow(now, position, domain);
        true
    }

    /// Resumes a transfer after a takeover. The transferor is hung up, and recalled if the target does not answer.
    pub(in crate::call) fn resume_transfer(&mut self, ringing_legs: &[(LegRecord, SignallingPath)]) {
        let position = self.flow_state.as_ref().map(|running| &running.position);
        let Some(position) = position.filter(|position| position.only_dials()) else { return };
        let present = ringing_legs.iter().find(|(leg, _)| leg.answered.is_some());
        let present = present.map(|(leg, _)| Transfer::by(leg.id, leg.party.clone()));
        let present = present.map(|transfer| match &position.payer {
            Some(payer) => transfer.paid_by(payer.clone()),
            None => transfer,
        });
        let gone = || {
            let transferor = position.payer.clone()?;
            let is_recall =
                [position.progress.step(), &self.caller.party.number].contains(&transferor.number.as_str());
            Some(Transfer { is_recall, ..Transfer::by(LegId(0), transferor) })
        };
        self.transfer = present.or_else(gone);
    }

    fn notify_transfer_status(&mut self, status: &str, is_last: bool) {
        let Some(Transfer { transferor_leg, refer_cseq: Some(refer), is_recall: false, .. }) = self.transfer
        else {
            return;
        };
        let product = self.settings.product.clone();
        let Some(leg) = self.leg_mut(transferor_leg).filter(|leg| leg.stage == Stage::Confirmed) else {
            return;
        };
        let (message, flow) = (leg.notify(refer, status, is_last, &product), leg.flow.clone());
        message
            .into_iter()
            .for_each(|message| self.emit(crate::call::Output::Request { message, flow: flow.clone() }));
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
    Some(ReferTarget { number: uri.number()?.into_owned(), replaces: leg, consultation_tag })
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
