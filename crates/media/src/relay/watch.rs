//! Collects the [evidence](Evidence) about one party. A packet only updates counters; they are judged once per second.

use std::net::SocketAddr;

use super::evidence::{Evidence, Expected};
use super::reception::{Outgoing, Reception};
use super::transit::{Second, Transit};
use crate::latch::Latch;
use crate::packet::{self, Header};
use crate::plan::{EndPlan, MediaKind};
use crate::rtcp::ReportBlock;

/// After a takeover, the parties may still exchange media with the previous owner for this long.
const SETTLING_US: u64 = 6_000_000;
/// How long DTMF or a timestamp jump affects the jitter that a receiver reports.
const DISTURBED_US: u64 = 3_000_000;
/// A source address that changes this close to a new SDP address belongs to that change.
const RENEGOTIATION_US: u64 = 2_000_000;
/// A shorter time is added to the next sample.
const SAMPLE_MIN_US: u64 = 500_000;
/// A second with fewer packets of a kind says nothing.
const PACKETS_MIN: u64 = 10;
/// Jitter is high if the transit time spreads this far and changes this much per packet. A phone that sends three
/// packets at a time stays below the first limit, and a single delay below the second.
const SPREAD_HIGH_US: u64 = 50_000;
const JITTER_HIGH_US: u64 = 12_000;
/// DTMF events, comfort noise and keep-alives have no longer payload.
const SIGNAL_OCTETS_MAX: usize = 12;
/// A longer packet is audio, whatever header extensions it has.
const SIGNAL_PACKET_MAX: usize = 64;

/// The counters of an end that a sample reads.
#[derive(Debug, Default, Clone, Copy)]
pub(super) struct Reading {
    pub(super) at_us: u64,
    pub(super) received: u64,
    pub(super) lost: u64,
    /// The source address and the SSRC of the incoming stream.
    pub(super) source: Option<(SocketAddr, u32)>,
    pub(super) sent: Outgoing,
}

/// The state of the collection.
#[derive(Debug, Default)]
pub(super) struct Watch {
    evidence: Evidence,
    expected: Expected,
    sdp_address: Option<SocketAddr>,
    uses_ice: bool,
    /// The party is expected to send audio, and to receive it.
    should_send: bool,
    should_receive: bool,
    settled_us: u64,
    /// RTP packets from the party, including those that were not relayed, and their number at the last sample.
    arrivals: u64,
    arrivals_sampled: u64,
    /// Packets since the last sample.
    undecryptable: u64,
    foreign: u64,
    transit: Transit,
    reception: Reception,
    last: Reading,
    /// The source in the last sample that had packets.
    source: Option<(SocketAddr, u32)>,
    rebind_us: u64,
    renegotiated_us: u64,
    floor_us: Option<i64>,
    /// The jitter of the last two samples.
    jitter_us: [u64; 2],
    /// The packet count of the last sender report, and `arrivals` at that time.
    claim: Option<(u32, u64)>,
}

/// Whether a packet carries audio.
pub(super) fn is_voice(packet: &[u8]) -> bool {
    packet.len() > SIGNAL_PACKET_MAX || packet::payload(packet).len() > SIGNAL_OCTETS_MAX
}

impl Watch {
    /// `expects_audio` is false before the answer and on hold.
    pub(super) fn apply(&mut self, plan: Option<&EndPlan>, expects_audio: bool, now: Reading) {
        // A plan names no party while its SDP is awaited.
        plan.into_iter().filter(|plan| plan.expected.party != 0).for_each(|plan| self.learn(plan, now));
        let plan = plan.filter(|plan| expects_audio && plan.carries == MediaKind::Audio);
        // A browser may not send until its DTLS handshake is complete, which fails if its packets are blocked.
        let should_send = plan.is_some_and(|plan| plan.may_send || (self.uses_ice && plan.srtp.is_none()));
        let should_receive = plan.is_some_and(|plan| plan.may_receive);
        if self.should_send && !should_send {
            self.claim = None;
        }
        if should_send != self.should_send {
            self.restart(now);
        }
        match (self.should_receive, should_receive) {
            (true, false) => self.reception.interrupt(),
            (false, true) => self.reception.skip(now.sent),
            (true, true) | (false, false) => {}
        }
        (self.should_send, self.should_receive) = (should_send, should_receive);
    }

    /// See [`Expected::party`]. 0 until a plan names one.
    pub(super) fn party(&self) -> u64 {
        self.expected.party
    }

    fn learn(&mut self, plan: &EndPlan, now: Reading) {
        let Expected { party, is_taken_over, .. } = plan.expected;
        if party != self.expected.party {
            *self = Self {
                reception: Reception::new(now.sent, is_taken_over),
                settled_us: if is_taken_over { now.at_us + SETTLING_US } else { 0 },
                claim: (!is_taken_over).then_some((0, 0)),
                sdp_address: plan.remote,
                ..Self::default()
            };
        }
        // A payload type stays acceptable, because a party may reject the offer that withdraws it.
        let mapped = plan.payloads.iter().fold(0, |all, payload| all | bit(payload.number));
        let payload_types = self.expected.payload_types | plan.expected.payload_types | mapped;
        self.expected = Expected { payload_types, ..plan.expected.clone() };
        if !plan.payloads.is_empty() {
            self.expected.clock_rates.clear();
        }
        self.uses_ice = plan.ice.is_some();
        self.evidence.has_carried_fax |= plan.carries == MediaKind::Datagrams;
        if std::mem::replace(&mut self.sdp_address, plan.remote) != plan.remote {
            self.note_renegotiation(now.at_us);
        }
    }

    fn note_renegotiation(&mut self, now_us: u64) {
        if now_us.saturating_sub(self.rebind_us) < RENEGOTIATION_US {
            self.evidence.rebinds = self.evidence.rebinds.saturating_sub(1);
        }
        (self.source, self.renegotiated_us) = (None, now_us + RENEGOTIATION_US);
    }

    /// Discards the measurements since the last sample.
    fn restart(&mut self, now: Reading) {
        self.transit.take_second();
        (self.undecryptable, self.foreign, self.last) = (0, 0, now);
        (self.source, self.floor_us) = (None, None);
    }

    /// The clock rate of a payload type, if signalling says that it is not 8000 Hz.
    pub(super) fn clock_rate(&self, payload_type: u8) -> Option<u32> {
        self.expected.clock_rates.iter().find(|(number, _)| *number == payload_type).map(|(_, rate)| *rate)
    }

    pub(super) fn is_foreign(&self, payload_type: u8) -> bool {
        self.expected.payload_types != 0 && self.expected.payload_types & bit(payload_type) == 0
    }

    pub(super) fn note_foreign(&mut self, payload_type: u8) {
        self.foreign += 1;
        self.arrivals += 1;
        self.evidence.foreign_type = payload_type;
    }

    pub(super) fn note_undecryptable(&mut self) {
        self.undecryptable += 1;
    }

    pub(super) fn note_arrival(&mut self) {
        self.arrivals += 1;
    }

    pub(super) fn note_packet(&mut self, now_us: u64, header: Header, clock_rate: u32, packet: &[u8]) {
        self.transit.note(now_us, header, clock_rate, is_voice(packet));
    }

    /// Notes the packet count of a sender report.
    pub(super) fn note_claim(&mut self, now_us: u64, packets: u32) {
        let is_watched = self.should_send && now_us >= self.settled_us;
        let before = std::mem::replace(&mut self.claim, is_watched.then_some((packets, self.arrivals)));
        match before.filter(|(_, arrivals)| *arrivals == self.arrivals) {
            Some((before, _)) if is_watched => {
                self.evidence.missing_packets += u64::from(packets.saturating_sub(before));
            }
            Some(_) => {}
            None => self.evidence.missing_packets = 0,
        }
    }

    /// Notes a sender or receiver report, with its block about the outgoing stream or else its first one.
    pub(super) fn note_report(&mut self, block: Option<ReportBlock>, now: Reading, upstream_us: Option<u64>) {
        self.evidence.rtcp_silent_ms = Some(0);
        let is_watched = self.should_receive && now.at_us >= self.settled_us;
        self.reception.note_progress(block, now.sent, is_watched);
        match block.filter(|block| block.ssrc == now.sent.ssrc) {
            Some(block) if is_watched => self.reception.sample(block, now.sent, upstream_us),
            Some(_) => self.reception.interrupt(),
            None => {}
        }
    }

    /// The jitter that the party's audio passes on to its listeners; `None` if it is unknown.
    pub(super) fn recent_jitter_us(&self, now_us: u64) -> Option<u64> {
        let is_disturbed = |at_us: u64| now_us.saturating_sub(at_us) < DISTURBED_US;
        let [last, before] = self.jitter_us;
        (!self.transit.disturbed_us.is_some_and(is_disturbed)).then_some(last.max(before))
    }

    pub(super) fn has_unusual_ptime(&self) -> bool {
        self.transit.ptime_us.is_some_and(|ptime_us| ptime_us != 20_000)
    }

    /// Judges the time since the last sample. Call about once per second.
    pub(super) fn sample(&mut self, now: Reading) {
        let span_us = now.at_us.saturating_sub(self.last.at_us);
        if span_us < SAMPLE_MIN_US {
            return;
        }
        let second = self.transit.take_second();
        self.jitter_us = [second.jitter_us(), self.jitter_us[0]];
        if now.at_us < self.settled_us {
            self.reception.skip(now.sent);
        }
        if !self.should_send || now.at_us < self.settled_us {
            return self.restart(now);
        }
        let received = now.received.saturating_sub(self.last.received);
        self.sample_silence(span_us / 1000);
        self.sample_defects(received);
        if received > 0 {
            self.sample_source(now);
            let lost = now.lost.cast_signed() - self.last.lost.cast_signed();
            let lost = lost - second.skipped.cast_signed().min(lost.max(0));
            self.evidence.inbound.add_loss(received.saturating_add_signed(lost), lost);
        }
        self.sample_timing(&second, span_us);
        self.last = now;
    }

    fn sample_silence(&mut self, span_ms: u64) {
        let evidence = &mut self.evidence;
        evidence.expected_ms += span_ms;
        evidence.silent_ms += span_ms;
        evidence.rtcp_silent_ms = evidence.rtcp_silent_ms.map(|ms| ms + span_ms);
        if std::mem::replace(&mut self.arrivals_sampled, self.arrivals) != self.arrivals {
            (evidence.silent_ms, evidence.missing_packets) = (0, 0);
        }
    }

    fn sample_defects(&mut self, received: u64) {
        let (undecryptable, foreign) =
            (std::mem::take(&mut self.undecryptable), std::mem::take(&mut self.foreign));
        // Duplicates fail the replay check, but their originals pass.
        if undecryptable >= PACKETS_MIN && received == 0 {
            self.evidence.undecryptable.add(undecryptable);
        }
        if foreign >= PACKETS_MIN {
            self.evidence.foreign.add(foreign);
        }
    }

    /// ICE may choose another path at any time, and a stream with a new SSRC is another sender's.
    fn sample_source(&mut self, now: Reading) {
        let source = now.source.filter(|_| !self.uses_ice && now.at_us >= self.renegotiated_us);
        if let Some(((from, before), (to, ssrc))) = std::mem::replace(&mut self.source, source).zip(source)
            && from != to
            && before == ssrc
            && Some(to) != self.sdp_address
        {
            self.evidence.rebinds += 1;
            (self.evidence.last_rebind, self.rebind_us) = (Some([from, to]), now.at_us);
        }
    }

    fn sample_timing(&mut self, second: &Second, span_us: u64) {
        let is_measured = second.packets >= PACKETS_MIN;
        if is_measured {
            let is_high = second.spread_us() >= SPREAD_HIGH_US && second.jitter_us() >= JITTER_HIGH_US;
            self.evidence.inbound.add_jitter(second.jitter_us(), is_high);
        }
        let floor_us = second.floor_us().filter(|_| is_measured);
        if let Some((before_us, floor_us)) = std::mem::replace(&mut self.floor_us, floor_us).zip(floor_us) {
            self.evidence.drift.add(before_us - floor_us, span_us);
        }
    }

    pub(super) fn evidence(&self, latch: &Latch) -> Evidence {
        let is_silent = self.arrivals == self.arrivals_sampled;
        Evidence {
            party: self.expected.party,
            has_sent_rtp: self.arrivals > 0,
            silent_ms: if is_silent { self.evidence.silent_ms } else { 0 },
            missing_packets: if is_silent { self.evidence.missing_packets } else { 0 },
            outbound: self.reception.path,
            unconfirmed: self.reception.unconfirmed,
            latched: latch.latched(),
            refused_ms: latch.waited_us() / 1000,
            ..self.evidence
        }
    }
}

fn bit(payload_type: u8) -> u128 {
    1 << (payload_type & 0x7f)
}
