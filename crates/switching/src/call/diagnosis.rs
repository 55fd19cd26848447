//! Names the media faults of each leg for the CDRs. [`rtp`] judges the packets of an answered leg, and [`offers`]
//! explains a failed offer/answer exchange.

mod nat;
mod offers;
mod rtp;

use std::collections::BTreeMap;

pub(crate) use offers::faults_of_refused_invite;
use tandem_media::relay::{Evidence, Expected};
use tandem_sip::message::Message;
use tandem_sip::sdp::Media;
use tandem_state::bounds::ATTEMPTS_MAX;
use tandem_state::phones::PartyMedia;
use tandem_state::{Attempt, Cause, FaultFinding, LegDirection, LegId, MediaFault, Transport};

use super::attempts::Attempts;
use super::leg::Leg;
use super::legs::Legs;

/// The facts that a call keeps for its CDRs besides its legs.
#[derive(Debug, Clone, Default)]
pub(super) struct Diagnosis {
    /// The evidence from the media session, once that is closed.
    pub(super) evidence: Vec<Evidence>,
    /// The measurements of each party from that session, if the call has changed its parties.
    pub(super) parties: Vec<PartyMedia>,
    /// The last rejected offer of each leg, with the leg's number.
    rejections: Vec<(LegId, String, MediaFault)>,
}

impl Leg {
    /// The facts by which the relay judges this leg's packets. `theirs` is the main line of the peer's SDP.
    pub(super) fn expected_media(&self, theirs: &Media) -> Expected {
        let lines = self.media.local.text().unwrap_or_default().lines();
        let formats =
            lines.filter(|line| line.starts_with("m=audio ")).flat_map(|line| line.split(' ').skip(3));
        let numbers = formats.filter_map(|format| format.parse::<u32>().ok());
        // The static payload types in use all have a clock of 8000 Hz.
        let dynamic = theirs.formats.iter().filter_map(|format| format.parse().ok()).filter(|n| *n >= 35);
        let rates = dynamic.filter_map(|number| Some((number, theirs.clock_rate(number)?)));
        Expected {
            party: self.evidence_key(),
            payload_types: numbers.fold(0, |all, number| all | 1_u128.checked_shl(number).unwrap_or(0)),
            clock_rates: rates.filter(|(_, rate)| *rate != 8_000).collect(),
            is_taken_over: self.media.local.is_taken_over(),
        }
    }

    fn evidence_key(&self) -> u64 {
        PartyMedia::key(self.id)
    }

    fn circumstances(&self, has_timed_out: bool) -> rtp::Circumstances {
        let is_readable = matches!(self.path.flow().transport, Transport::Udp | Transport::Tcp);
        let signalling = nat::Signalling {
            sdp: self.media.remote.text().unwrap_or_default(),
            source: self.path.flow().remote,
            is_readable,
            contact: &self.dialog.remote_target,
            call_id: if self.direction == LegDirection::In { &self.dialog.call_id } else { "" },
        };
        let uses_ice = self.is_webrtc();
        rtp::Circumstances {
            addressing: if uses_ice { nat::Addressing::Plausible } else { signalling.addressing() },
            codecs: offers::codec_names(self.media.local.text()),
            uses_ice,
            is_taken_over: self.media.local.is_taken_over(),
            has_timed_out,
        }
    }

    fn locate(&self, fault: MediaFault, is_callee: bool) -> MediaFault {
        MediaFault { is_callee, is_carrier: self.is_trunk(), ..fault }
    }
}

impl Diagnosis {
    /// Notes why a target has rejected the offer in our INVITE.
    pub(super) fn note_rejected_offer(&mut self, legs: &Legs, id: LegId, response: &Message) {
        let before = self.rejections.extract_if(.., |(leg, ..)| *leg == id).last();
        let Some(leg) = legs.find_leg(id).filter(|leg| !leg.is_link()) else { return };
        let is_plain_rejected =
            before.is_some_and(|(.., fault)| fault.finding == FaultFinding::CodecsRejected);
        let Some(fault) = offers::of_rejection(leg, response, is_plain_rejected) else { return };
        let rejection = (id, leg.party.number.clone(), leg.locate(fault, true));
        if self.rejections.len() < ATTEMPTS_MAX as usize {
            self.rejections.push(rejection);
        }
    }

    /// The faults of the call that has ended, by attempt number.
    pub(super) fn media_faults(&self, legs: &Legs, attempts: &Attempts) -> BTreeMap<u32, Vec<MediaFault>> {
        let mut faults: BTreeMap<u32, Vec<MediaFault>> = BTreeMap::new();
        for attempt in attempts.all() {
            faults.extend(
                self.negotiation_fault(legs, attempts, attempt).map(|fault| (attempt.number, vec![fault])),
            );
        }
        for (_, number, fault) in self.judge_legs(legs, attempts) {
            faults.entry(number).or_default().push(fault);
        }
        faults
    }

    /// The measurements of each party, and whether a CDR names a fault on its leg.
    pub(super) fn party_media(&self, legs: &Legs, attempts: &Attempts) -> Vec<PartyMedia> {
        let judged = if self.parties.is_empty() { Vec::new() } else { self.judge_legs(legs, attempts) };
        let has_fault = |one: &PartyMedia| judged.iter().any(|(party, ..)| *party == one.party);
        self.parties.iter().map(|one| PartyMedia { has_fault: has_fault(one), ..*one }).collect()
    }

    /// The faults in the packets of all legs, each with its party and attempt number. A link leads to another call,
    /// whose CDR names the faults of the party there.
    fn judge_legs(&self, legs: &Legs, attempts: &Attempts) -> Vec<(u64, u32, MediaFault)> {
        let has_timed_out = has_ended_with(&attempts.current, Cause::NoMedia);
        let mut faults: Vec<(u64, u32, MediaFault)> = Vec::new();
        for leg in legs.all().filter(|leg| !leg.is_link()) {
            let evidence = self.evidence.iter().find(|one| one.party == leg.evidence_key());
            let Some((evidence, (number, is_callee))) = evidence.zip(attempts.cdr_of(legs, leg)) else {
                continue;
            };
            let found = rtp::judge(evidence, &leg.circumstances(has_timed_out));
            faults.extend(
                found.into_iter().map(|fault| (evidence.party, number, leg.locate(fault, is_callee))),
            );
        }
        // A phone does not count packets that it cannot decode.
        if faults.iter().any(|(.., fault)| fault.finding == FaultFinding::WrongPayloadType) {
            faults.retain(|(.., fault)| fault.finding != FaultFinding::RtpNotReceived);
        }
        faults
    }

    /// The reason why an attempt ended with [`Cause::MediaNotAcceptable`]. In a call flow, an unusable answer ends the
    /// whole call with that cause.
    fn negotiation_fault(&self, legs: &Legs, attempts: &Attempts, attempt: &Attempt) -> Option<MediaFault> {
        let has_failed = has_ended_with(attempt, Cause::MediaNotAcceptable);
        if !has_failed && !has_ended_with(&attempts.current, Cause::MediaNotAcceptable) {
            return None;
        }
        let has_answered =
            |leg: &&Leg| leg.party.number == attempt.to.number && leg.dialog.answered().is_some();
        let mut answers = legs.callees.iter().filter(has_answered);
        let answer = answers.find_map(|leg| Some(leg.locate(offers::of_answer(leg)?, true)));
        if answer.is_some() || !has_failed {
            return answer;
        }
        let rejection = || self.rejections.iter().rfind(|one| one.1 == attempt.to.number);
        rejection()
            .map(|(.., fault)| fault.clone())
            .or_else(|| Some(legs.caller.locate(offers::of_caller(&legs.caller)?, false)))
    }
}

impl Attempts {
    /// The answered attempt that stands for a leg, and whether the leg is its callee. A transfer swaps the roles of the
    /// legs, but not those in the attempts.
    fn cdr_of(&self, legs: &Legs, leg: &Leg) -> Option<(u32, bool)> {
        let answered = || self.all().filter(|one| one.answer.is_some() && !one.is_inbound_charge());
        let is_caller = leg.id == legs.caller.id;
        let is_called = |one: &&Attempt| {
            one.to.number == leg.party.number && (leg.direction == LegDirection::Out || !is_caller)
        };
        let last = answered().map(|one| one.number).max();
        match answered().filter(is_called).map(|one| one.number).max() {
            Some(number) => Some((number, true)),
            None if is_caller => Some((last?, false)),
            None if leg.party.number == legs.info.from.number => {
                Some((answered().map(|one| one.number).min()?, false))
            }
            None => Some((last?, true)),
        }
    }
}

fn has_ended_with(attempt: &Attempt, cause: Cause) -> bool {
    attempt.end.as_ref().is_some_and(|end| end.cause == cause)
}
