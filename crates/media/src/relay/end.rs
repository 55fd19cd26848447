//! One end of a session: its remote party, its incoming stream and its outgoing stream.

use std::net::SocketAddr;

use super::code_filter::CodeFilter;
use super::dtmf::DtmfSender;
use super::keepalive::Keepalive;
use super::packetizer::{FrameSequence, Packetizer};
use super::payloads::{PayloadMap, Payloads};
use super::reception::Outgoing;
use super::report::RtcpState;
use super::tones::{Filtered, ToneFilter};
use super::watch::{self, Reading, Watch};
use super::{EndCounters, FanOut};
use crate::codec::{Decoder, Encoder};
use crate::ice::Credentials;
use crate::latch::{Latch, SignalledPeer};
use crate::packet::{self, Header};
use crate::plan::{EndId, EndPlan, MediaKind};
use crate::processor;
use crate::srtp::Srtp;
use crate::stream::{IncomingStream, OutgoingStream, StreamSeed};
use crate::udptl;

/// The state of one end.
#[derive(Debug)]
pub(super) struct End {
    pub(super) carries: MediaKind,
    pub(super) incoming: IncomingStream,
    pub(super) outgoing: OutgoingStream,
    /// The ends that this end's media is forwarded to.
    pub(super) sinks: Vec<(EndId, PayloadMap)>,
    pub(super) payloads: Payloads,
    /// The decoder and encoder for processors, each with its payload type.
    pub(super) decoder: Option<(u8, Decoder)>,
    pub(super) encoder: Option<(u8, Encoder)>,
    pub(super) latch: Latch,
    pub(super) reports: RtcpState,
    pub(super) dropped: DropCounters,
    pub(super) watch: Watch,
    /// Clock rate of the last packet sent.
    pub(super) sent_clock_rate: u32,
    pub(super) rtcp_mux: bool,
    /// When the party last sent RTP or RTCP.
    pub(super) last_received_us: Option<u64>,
    /// When the party last sent RTP.
    pub(super) last_rtp_us: Option<u64>,
    pub(super) keepalive: Option<Keepalive>,
    pub(super) dtmf: Option<Box<DtmfSender>>,
    /// Until when a relayed DTMF event takes the place of generated audio.
    pub(super) relayed_event_until_us: u64,
    pub(super) packetizer: Option<Box<Packetizer>>,
    pub(super) frame_sequence: FrameSequence,
    pub(super) g729: Option<crate::external::G729Link>,
    /// The payload type of DTMF events to report, and the timestamp of the last event.
    dtmf_payload_type: Option<u8>,
    last_dtmf_timestamp: Option<u32>,
    withholds_codes: bool,
    pub(super) codes: CodeFilter,
    /// Set if the party's in-band DTMF is converted.
    tones: Option<Box<ToneFilter>>,
    /// Set if this end uses SRTP.
    pub(super) srtp: Option<Box<Srtp>>,
    /// Set if this end uses ICE.
    pub(super) ice: Option<Box<Credentials>>,
    pub(super) uses_second_certificate: bool,
    /// A DTLS handshake has yielded keys since the last ICE restart.
    pub(super) has_handshake: bool,
    may_send: bool,
    may_receive: bool,
    /// The end has resumed from hold, so the next packet sent starts a new source.
    resumed: bool,
    /// See [`EndCounters::before_party`].
    before_party: (u64, u64),
}

/// Counters of dropped datagrams, by reason.
#[derive(Debug, Default, Clone, Copy)]
pub(super) struct DropCounters {
    pub(super) invalid: u64,
    pub(super) strays: u64,
    pub(super) unmapped: u64,
    pub(super) held: u64,
}

impl End {
    pub(super) fn new(seed: StreamSeed) -> Self {
        Self {
            carries: MediaKind::Audio,
            incoming: IncomingStream::default(),
            outgoing: OutgoingStream::new(seed),
            sinks: Vec::new(),
            payloads: Payloads::default(),
            decoder: None,
            encoder: None,
            latch: Latch::default(),
            reports: RtcpState::default(),
            dropped: DropCounters::default(),
            watch: Watch::default(),
            sent_clock_rate: 8000,
            rtcp_mux: false,
            last_received_us: None,
            last_rtp_us: None,
            keepalive: None,
            dtmf: None,
            relayed_event_until_us: 0,
            packetizer: None,
            frame_sequence: FrameSequence::default(),
            g729: None,
            dtmf_payload_type: None,
            last_dtmf_timestamp: None,
            withholds_codes: false,
            codes: CodeFilter::default(),
            tones: None,
            srtp: None,
            ice: None,
            uses_second_certificate: false,
            has_handshake: false,
            may_send: false,
            may_receive: false,
            resumed: false,
            before_party: (0, 0),
        }
    }

    /// If the plan gives this end to another party, returns the counters of the last one, unless it has sent nothing.
    pub(super) fn change_party(&mut self, now_us: u64, plan: Option<&EndPlan>) -> Option<EndCounters> {
        let (last, next) = (self.watch.party(), plan?.expected.party);
        if last == 0 || next == 0 || last == next {
            return None;
        }
        let counters = self.counters(now_us);
        self.before_party = (counters.received.packets, counters.received.lost);
        self.reports.voip_metrics = None;
        (counters.of_party().received.packets > 0).then_some(counters)
    }

    /// Applies this end's part of a plan. `None` disables both directions.
    pub(super) fn apply(&mut self, now_us: u64, plan: Option<&EndPlan>) {
        let may_send = plan.is_some_and(|plan| plan.may_send);
        let may_receive = plan.is_some_and(|plan| plan.may_receive);
        if !may_send || !self.may_send {
            self.incoming.pause();
        }
        self.resumed |= (may_receive && !self.may_receive) || (may_send && !self.may_send);
        let has_new_direction = (may_send, may_receive) != (self.may_send, self.may_receive);
        self.may_send = may_send;
        self.may_receive = may_receive;
        let keepalive = plan.and_then(|plan| plan.keepalive.as_ref());
        self.keepalive = Keepalive::planned(self.keepalive.take(), now_us, keepalive);
        let Some(plan) = plan else { return };
        let EndPlan { carries, remote: sdp_address, sip_source, symmetric, .. } = *plan;
        self.carries = carries;
        let (uses_ice, uses_srtp, is_silent) = (plan.ice.is_some(), plan.srtp.is_some(), !may_send);
        let ssrc = plan.signalled_ssrc;
        let peer = SignalledPeer { sdp_address, sip_source, symmetric, uses_ice, uses_srtp, is_silent, ssrc };
        self.latch.set_signalled(now_us, peer);
        self.latch.trust(&plan.trusted_networks);
        self.latch.expect_host(plan.former_host);
        self.dtmf = DtmfSender::planned(self.dtmf.take(), plan.outgoing_dtmf.as_ref());
        self.tones = plan.extracts_tones.then(|| self.tones.take().unwrap_or_default());
        self.withholds_codes = plan.withholds_codes;
        self.set_ptime(plan.ptime_ms);
        if self.latch.latched().is_none() {
            self.incoming.redirect();
        }
        let has_new_keys =
            plan.srtp.is_some_and(|keys| !self.srtp.as_ref().is_some_and(|srtp| srtp.has_keys(keys)));
        self.has_handshake = self.ice.as_deref() == plan.ice.as_ref() && (self.has_handshake || has_new_keys);
        self.ice = plan.ice.clone().map(Box::new);
        self.uses_second_certificate = plan.uses_second_certificate;
        let payloads = Payloads::new(&plan.payloads);
        if payloads != self.payloads {
            (self.payloads, self.decoder, self.encoder) = (payloads, None, None);
        }
        (self.rtcp_mux, self.dtmf_payload_type) = (plan.rtcp_mux, plan.dtmf_payload_type);
        match (&mut self.srtp, plan.srtp) {
            (Some(srtp), Some(keys)) if srtp.has_keys(keys) => {}
            (Some(srtp), Some(keys)) => srtp.rekey(keys),
            (srtp, keys) => *srtp = keys.map(|keys| Box::new(Srtp::new(keys))),
        }
        if let Some(srtp) = self.srtp.as_mut().filter(|_| !uses_ice && (has_new_direction || has_new_keys)) {
            // Some phones make new SRTP contexts at a re-INVITE, and others keep theirs. Both take the rollover counter
            // of a new SSRC as 0.
            srtp.expect_restart();
            if srtp.has_rolled_over(self.outgoing.ssrc()) {
                self.outgoing.change_ssrc();
            }
        }
        self.reports.set_sdp_address(now_us, plan.remote_rtcp, self.outgoing.ssrc());
    }

    /// Each packet time has its own sequence numbers, so a change starts a new source.
    fn set_ptime(&mut self, ptime_ms: Option<u16>) {
        let before = self.packetizer.as_deref().map(Packetizer::octets);
        self.packetizer = Packetizer::planned(self.packetizer.take(), ptime_ms);
        if self.packetizer.as_deref().map(Packetizer::octets) != before {
            self.outgoing.source_restarted();
        }
    }

    /// Returns a packet's clock rate if it comes from the remote party and may be relayed.
    pub(super) fn admit(
        &mut self,
        now_us: u64,
        from: SocketAddr,
        header: Header,
        packet: &[u8],
    ) -> Option<u32> {
        let Some(clock_rate) = self.payloads.clock_rate(header.payload_type) else {
            self.dropped.unmapped += 1;
            // Comfort noise, DTMF events and keep-alives use up sequence numbers even if they were not negotiated.
            if self.latch.latched() == Some(from) && !watch::is_voice(packet) {
                self.incoming.discard(header);
            }
            return None;
        };
        let incoming = &self.incoming;
        if !self.latch.accept(now_us, from, header, || incoming.continues(header)) {
            self.dropped.strays += 1;
            return None;
        }
        self.watch.note_arrival();
        if !self.may_send {
            self.dropped.held += 1;
            self.incoming.discard(header);
            return None;
        }
        Some(self.watch.clock_rate(header.payload_type).unwrap_or(clock_rate))
    }

    /// Counts a packet whose payload type was not negotiated, if it is audio from the party.
    pub(super) fn note_foreign(&mut self, from: SocketAddr, header: Header, packet: &[u8]) {
        let is_from_party = self.latch.latched() == Some(from) || self.latch.is_known(from.ip());
        if is_from_party && watch::is_voice(packet) {
            self.watch.note_foreign(header.payload_type);
        }
    }

    pub(super) fn reading(&self, now_us: u64) -> Reading {
        let received = self.incoming.counters(now_us);
        Reading {
            at_us: now_us,
            received: received.packets,
            lost: received.lost,
            source: self.latch.latched().zip(self.incoming.ssrc()),
            sent: Outgoing {
                ssrc: self.outgoing.ssrc(),
                packets: self.outgoing.counters().packets,
                gaps: self.outgoing.gaps(),
                clock_rate: self.sent_clock_rate,
            },
        }
    }

    /// Whether a UDPTL datagram comes from the remote party. It starts with a sequence number (T.38 section 9.1).
    pub(super) fn admit_datagram(&mut self, now_us: u64, from: SocketAddr, datagram: &[u8]) -> bool {
        let [high, low, ..] = datagram else { return false };
        // RTP still in flight after the switch to T.38 must not latch the fax port.
        if packet::read(datagram).is_some() && !udptl::is_valid(datagram) {
            self.dropped.invalid += 1;
            return false;
        }
        let sequence = u16::from_be_bytes([*high, *low]);
        let header = Header { marker: false, payload_type: 0, sequence, timestamp: 0, ssrc: 0 };
        let is_accepted = self.latch.accept(now_us, from, header, || false);
        if !is_accepted {
            self.dropped.strays += 1;
        }
        is_accepted && self.may_send
    }

    /// The DTMF digit of a packet that starts a new event. All packets of one event share a timestamp.
    pub(super) fn new_dtmf_digit(&mut self, header: Header, packet: &[u8]) -> Option<char> {
        let is_new = self.dtmf_payload_type == Some(header.payload_type)
            && self.last_dtmf_timestamp != Some(header.timestamp);
        let key = if is_new { processor::event_digit(packet::payload(packet)) } else { None };
        self.last_dtmf_timestamp = key.map_or(self.last_dtmf_timestamp, |_| Some(header.timestamp));
        key
    }

    /// Whether the party's DTMF events pass the [`CodeFilter`]. Those of a party that nobody hears go nowhere anyway.
    pub(super) fn filters_codes(&self) -> bool {
        self.withholds_codes && !self.sinks.is_empty()
    }

    /// Looks for in-band DTMF in a packet, if the plan asks for that.
    pub(super) fn filter_tones(&mut self, header: Header, packet: &[u8]) -> Filtered {
        let Some(tones) = &mut self.tones else { return Filtered::default() };
        let Some(coding) = self.payloads.coding(header.payload_type) else { return Filtered::default() };
        tones.push(coding, header, packet::payload(packet))
    }

    /// Whether the party's packets of this type are relayed without a look at their payload.
    pub(super) fn ignores_payload(&self, payload_type: u8) -> bool {
        let is_event = self.dtmf_payload_type == Some(payload_type)
            || self.payloads.kind(payload_type) == processor::PayloadKind::TelephoneEvent;
        !is_event && self.srtp.is_none() && self.ice.is_none() && self.tones.is_none()
    }

    /// Whether the next packet for the party needs no more than the offsets of the last one.
    pub(super) fn only_relays(&self) -> bool {
        self.srtp.is_none() && !self.resumed && !self.dtmf.as_ref().is_some_and(|sender| sender.is_pending())
    }

    /// The address to send to, if the party may receive.
    pub(super) fn target(&self) -> Option<SocketAddr> {
        if self.may_receive { self.latch.target() } else { None }
    }

    pub(super) fn rewrite(&mut self, fan_out: &FanOut, payload_type: u8, octets: usize) -> Header {
        if fan_out.restarted || std::mem::take(&mut self.resumed) {
            self.outgoing.source_restarted();
        }
        self.sent_clock_rate = fan_out.clock_rate;
        let sent = self.outgoing.rewrite(
            fan_out.now_us,
            fan_out.source,
            fan_out.header,
            payload_type,
            fan_out.clock_rate,
            octets,
        );
        // In video the marker bit ends a frame and does not signal a new talk spurt (RFC 6184 section 5.1).
        let marker = if self.carries == MediaKind::VideoOrText { fan_out.header.marker } else { sent.marker };
        Header { marker, ..sent }
    }

    pub(super) fn may_send(&self) -> bool {
        self.may_send
    }

    /// Whether this end uses RTCP. An inactive stream does too (RFC 3264 section 5.1).
    pub(super) fn uses_rtcp(&self) -> bool {
        self.carries != MediaKind::Datagrams
            && (self.may_send || self.may_receive || self.latch.has_sdp_address())
    }

    /// Video and text ends report no counters, so that call quality reflects audio only.
    pub(super) fn counters(&self, now_us: u64) -> EndCounters {
        if self.carries == MediaKind::VideoOrText {
            return EndCounters { remote: self.latch.latched(), ..EndCounters::default() };
        }
        let since_ms = |last_us| now_us.saturating_sub(last_us) / 1000;
        EndCounters {
            received: self.incoming.counters(now_us),
            sent: self.outgoing.counters(),
            rtt_us: self.reports.rtt_us(),
            remote: self.latch.latched(),
            invalid: self.dropped.invalid,
            strays: self.dropped.strays,
            unmapped: self.dropped.unmapped,
            held: self.dropped.held,
            silent_ms: self.last_rtp_us.map(since_ms),
            idle_ms: self.last_received_us.map(since_ms),
            evidence: self.watch.evidence(&self.latch),
            voip_metrics: self.reports.voip_metrics,
            has_sender_report: self.reports.claimed_packets.is_some(),
            reports_sending: self.reports.reports_sending,
            before_party: self.before_party,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::srtp::{Keys, MasterKey, Suite};

    #[test]
    fn a_phone_with_new_srtp_contexts_hears_a_stream_that_had_rolled_over() {
        let keys = |theirs| Keys {
            ours: MasterKey([7; 44]),
            theirs: MasterKey([theirs; 44]),
            suite: Suite::AesCm80,
            their_mki_len: 0,
        };
        let plan = |theirs| EndPlan { srtp: Some(keys(theirs)), ..EndPlan::symmetric(EndId(0), None) };
        for (next, sequences, is_new) in [
            (plan(2), [65_535, 0], true),
            (EndPlan { may_send: false, ..plan(1) }, [65_535, 0], true),
            (plan(1), [65_535, 0], false),
            (plan(2), [5, 6], false),
        ] {
            let mut end = End::new(StreamSeed { ssrc: 1, sequence: 0, timestamp: 0 });
            end.apply(0, Some(&plan(1)));
            for sequence in sequences {
                let packet = [[0x80, 8], u16::to_be_bytes(sequence), [0, 0], [0, 0], [0, 0], [0, 1]].concat();
                end.srtp.as_mut().unwrap().protect(&packet, &mut [0; 64]).unwrap();
            }
            end.apply(0, Some(&next));
            assert_eq!(end.outgoing.ssrc() != 1, is_new);
        }
    }
}
