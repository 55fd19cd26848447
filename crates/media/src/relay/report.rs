//! RTCP for a session: processes received reports and generates Tandem's own when they are due.

use std::net::SocketAddr;

use super::end::End;
use super::{Relay, Rtcp};
use crate::plan::{EndId, MediaKind};
use crate::rtcp::{self, Feedback, Packet, Report, ReportBlock, Request, SenderInfo};

/// The mean interval between reports (RFC 3550 section 6.2: 5 s for a session with few members).
const INTERVAL_US: u64 = 5_000_000;
/// Length of the fixed RTP header, which a sender report's octet count excludes.
const HEADER_OCTETS: u64 = 12;

/// The RTCP state of one end.
#[derive(Debug, Default)]
pub(super) struct RtcpState {
    sdp_address: Option<SocketAddr>,
    latched: Option<SocketAddr>,
    next_us: Option<u64>,
    /// The number of reports sent, used to randomize the interval.
    sent: u32,
    /// The middle 32 NTP bits of the party's last sender report (LSR), and its arrival time.
    last_report: Option<(u32, u64)>,
    /// Packets expected and received at the time of the last report sent (RFC 3550 appendix A.3).
    prior: (u64, u64),
    rtt_us: u64,
    fir_sequence: u8,
    pub(super) voip_metrics: Option<rtcp::VoipMetrics>,
    /// The packet count in the party's last sender report.
    pub(super) claimed_packets: Option<u32>,
    /// See [`super::EndCounters::reports_sending`].
    pub(super) reports_sending: Option<bool>,
}

impl Relay {
    /// Handles a datagram from the RTCP port of `end`, or multiplexed RTCP ([`crate::packet::is_rtcp`]) from its RTP
    /// port. `ntp` is the wall clock in NTP format. Returns any feedback to forward to the source, written into `out`.
    pub fn handle_rtcp(
        &mut self,
        now_us: u64,
        ntp: u64,
        end: EndId,
        from: SocketAddr,
        datagram: &[u8],
        out: &mut [u8],
    ) -> Option<Rtcp> {
        let upstream_us = self.upstream_jitter_us(now_us, end);
        let state = self.end_mut(end)?;
        let Ok(compound) = rtcp::read(datagram) else {
            state.dropped.invalid += 1;
            return None;
        };
        if !state.accepts_rtcp_from(from) {
            state.dropped.strays += 1;
            return None;
        }
        state.reports.latched = Some(from);
        if state.latch.is_known(from.ip()) {
            state.note_known_host(now_us, &compound);
        }
        state.watch_reports(now_us, &compound, upstream_us);
        let mut request = None;
        for packet in compound {
            state.on_rtcp_packet(now_us, ntp, packet);
            request = request.or_else(|| state.feedback_request(packet));
        }
        // A party that sends RTCP but no RTP is muted, not gone (RFC 3550 section 6.3.5).
        state.last_received_us = Some(now_us);
        self.last_received_us = Some(now_us);
        self.forward_feedback(end, request?, out)
    }

    /// The jitter that the stream to `sink` has before it leaves this node; `None` if it is unknown.
    fn upstream_jitter_us(&self, now_us: u64, sink: EndId) -> Option<u64> {
        // Audio that is regrouped into another packet time leaves in bursts.
        let has_other_ptime = |end: &End| end.packetizer.is_some() || end.watch.has_unusual_ptime();
        if self.has_processors() && self.ends.iter().any(has_other_ptime) {
            return None;
        }
        let is_other = |(id, end): &(EndId, &End)| *id != sink && end.carries == MediaKind::Audio;
        let mut others = (0..).map(EndId).zip(&self.ends).filter(is_other);
        others.try_fold(0, |most: u64, (_, end)| Some(most.max(end.watch.recent_jitter_us(now_us)?)))
    }

    /// Samples the evidence of `end`, and writes the report that is due there into `out`. Call about once per second.
    pub fn poll_rtcp(&mut self, now_us: u64, ntp: u64, end: EndId, out: &mut [u8]) -> Option<Rtcp> {
        let cname = self.cname;
        let state = self.end_mut(end)?;
        let reading = state.reading(now_us);
        state.watch.sample(reading);
        if !state.uses_rtcp() || state.reports.next_us.is_none_or(|next| now_us < next) {
            return None;
        }
        state.reports.schedule(now_us, state.outgoing.ssrc());
        let to = state.rtcp_target()?;
        let report = state.report(now_us, ntp, cname)?;
        let len = rtcp::write_report(&report, out)?;
        Some(Rtcp { end, to, muxed: state.rtcp_mux, len })
    }

    fn forward_feedback(&mut self, sink: EndId, request: Request, out: &mut [u8]) -> Option<Rtcp> {
        let state = self.end_mut(sink)?;
        let source = state.outgoing.source()?;
        let request = match request {
            Request::Nack { sequence, following } => {
                Request::Nack { sequence: state.outgoing.source_sequence(sequence), following }
            }
            Request::PictureLoss | Request::FullIntra { .. } => request,
        };
        let source_end = self.end_mut(source.end)?;
        let request = match request {
            Request::FullIntra { .. } => {
                Request::FullIntra { number: source_end.reports.next_fir_sequence() }
            }
            Request::PictureLoss | Request::Nack { .. } => request,
        };
        let to = source_end.rtcp_target()?;
        let feedback = Feedback { sender: source_end.outgoing.ssrc(), media: source.ssrc, request };
        let len = rtcp::write_feedback(&feedback, out)?;
        Some(Rtcp { end: source.end, to, muxed: source_end.rtcp_mux, len })
    }
}

impl RtcpState {
    pub(super) fn set_sdp_address(&mut self, now_us: u64, remote: Option<SocketAddr>, ssrc: u32) {
        if self.sdp_address != remote {
            self.sdp_address = remote;
            self.latched = None;
        }
        if self.next_us.is_none() {
            self.schedule(now_us, ssrc);
        }
    }

    pub(super) fn rtt_us(&self) -> u64 {
        self.rtt_us
    }

    /// Schedules the next report in 0.5 to 1.5 intervals (RFC 3550 section 6.3.1), randomized by the local SSRC.
    fn schedule(&mut self, now_us: u64, ssrc: u32) {
        self.sent = self.sent.wrapping_add(1);
        let spread = u64::from((ssrc ^ self.sent).wrapping_mul(0x9e37_79b1) >> 16);
        self.next_us = Some(now_us + INTERVAL_US / 2 + INTERVAL_US * spread / 0xffff);
    }

    fn next_fir_sequence(&mut self) -> u8 {
        self.fir_sequence = self.fir_sequence.wrapping_add(1);
        self.fir_sequence
    }
}

impl End {
    /// RTCP is accepted from the RTP source host, the SDP hosts and the SIP source host.
    fn accepts_rtcp_from(&self, from: SocketAddr) -> bool {
        let known = [self.latch.latched(), self.reports.sdp_address];
        self.latch.is_known(from.ip()) || known.into_iter().flatten().any(|address| address.ip() == from.ip())
    }

    /// T.38 has no SSRC to compare.
    fn note_known_host(&mut self, now_us: u64, compound: &rtcp::Compound<'_>) {
        self.latch.note_known_host(now_us);
        let reporter = compound.clone().find_map(|packet| match packet {
            Packet::SenderReport { ssrc, .. } | Packet::ReceiverReport { ssrc, .. } => Some(ssrc),
            _ => None,
        });
        if let Some(ssrc) = reporter.filter(|_| self.carries != MediaKind::Datagrams) {
            self.latch.note_reporter(ssrc);
        }
    }

    fn rtcp_target(&self) -> Option<SocketAddr> {
        let rtp = self.latch.target()?;
        if self.rtcp_mux {
            return Some(rtp);
        }
        self.reports.latched.or(self.reports.sdp_address).or_else(|| {
            let port = rtp.port().checked_add(1)?;
            Some(SocketAddr::new(rtp.ip(), port))
        })
    }

    fn watch_reports(&mut self, now_us: u64, compound: &rtcp::Compound<'_>, upstream_us: Option<u64>) {
        let mut has_report = false;
        for packet in compound.clone() {
            let had_report = has_report;
            has_report |= matches!(packet, Packet::SenderReport { .. } | Packet::ReceiverReport { .. });
            if let Packet::SenderReport { packets, .. } = packet {
                self.watch.note_claim(now_us, packets);
                let before = self.reports.claimed_packets.replace(packets);
                self.reports.reports_sending = before.map(|before| before != packets);
            } else if matches!(packet, Packet::ReceiverReport { .. }) && !had_report {
                // Further receiver reports in a compound only carry more blocks.
                self.reports.reports_sending = Some(false);
            }
        }
        if has_report {
            let ours = self.outgoing.ssrc();
            let own = compound.clone().find_map(|packet| packet.blocks().find(|block| block.ssrc == ours));
            let block = own.or_else(|| compound.clone().find_map(|packet| packet.blocks().next()));
            let reading = self.reading(now_us);
            self.watch.note_report(block, reading, upstream_us);
        }
    }

    fn on_rtcp_packet(&mut self, now_us: u64, ntp: u64, packet: Packet<'_>) {
        if self.carries == MediaKind::Audio {
            self.reports.voip_metrics = packet.voip_metrics().or(self.reports.voip_metrics);
        }
        if let Packet::SenderReport { ssrc, ntp: theirs, .. } = packet
            && self.incoming.ssrc() == Some(ssrc)
        {
            self.reports.last_report = Some((rtcp::middle(theirs), now_us));
        }
        let ours = self.outgoing.ssrc();
        for block in packet.blocks().filter(|block| block.ssrc == ours && block.last_report != 0) {
            // RFC 3550 section 6.4.1: A - LSR - DLSR, in 1/65536 s.
            let rtt = rtcp::middle(ntp).wrapping_sub(block.last_report).wrapping_sub(block.delay);
            if rtt.cast_signed() >= 0 {
                self.reports.rtt_us = u64::from(rtt) * 1_000_000 / 65_536;
            }
        }
    }

    /// Extracts a NACK, PLI or FIR that concerns this end's outgoing stream.
    fn feedback_request(&self, packet: Packet<'_>) -> Option<Request> {
        let Packet::Feedback { payload_specific, format, media, control, .. } = packet else { return None };
        let ours = self.outgoing.ssrc();
        match (payload_specific, format, control) {
            (false, 1, [s0, s1, f0, f1, ..]) if media == ours => Some(Request::Nack {
                sequence: u16::from_be_bytes([*s0, *s1]),
                following: u16::from_be_bytes([*f0, *f1]),
            }),
            (true, 1, _) if media == ours => Some(Request::PictureLoss),
            (true, 4, [a, b, c, d, number, ..]) if u32::from_be_bytes([*a, *b, *c, *d]) == ours => {
                Some(Request::FullIntra { number: *number })
            }
            _ => None,
        }
    }

    /// Builds a report, or returns `None` if nothing has been sent or received yet.
    fn report(&mut self, now_us: u64, ntp: u64, cname: u64) -> Option<Report> {
        let sent = self.outgoing.counters();
        let sender = self.outgoing.timestamp_at(now_us, self.sent_clock_rate).map(|timestamp| SenderInfo {
            ntp,
            timestamp,
            packets: low(sent.packets),
            octets: low(sent.octets.saturating_sub(sent.packets * HEADER_OCTETS)),
        });
        let block = self.block(now_us);
        if sender.is_none() && block.is_none() {
            return None;
        }
        Some(Report { ssrc: self.outgoing.ssrc(), sender, block, cname })
    }

    fn block(&mut self, now_us: u64) -> Option<ReportBlock> {
        let reception = self.incoming.reception()?;
        let (expected, received) = (reception.expected, reception.received);
        let since = |now: u64, prior: u64| now.checked_sub(prior).unwrap_or(now);
        let expected_since = since(expected, self.reports.prior.0);
        let lost_since = expected_since.saturating_sub(since(received, self.reports.prior.1));
        self.reports.prior = (expected, received);
        let fraction = (lost_since * 256).checked_div(expected_since).unwrap_or(0);
        let lost = i64::try_from(expected).unwrap_or(0) - i64::try_from(received).unwrap_or(0);
        let (last_report, delay) = self.reports.last_report.map_or((0, 0), |(middle, at_us)| {
            (middle, low(now_us.saturating_sub(at_us) * 65_536 / 1_000_000))
        });
        Some(ReportBlock {
            ssrc: reception.ssrc,
            fraction_lost: u8::try_from(fraction).unwrap_or(255),
            lost: i32::try_from(lost).unwrap_or(i32::MAX),
            highest_sequence: reception.highest_sequence,
            jitter: reception.jitter_ticks,
            last_report,
            delay,
        })
    }
}

/// The lower 32 bits: these counters wrap (RFC 3550 section 6.4.1).
fn low(value: u64) -> u32 {
    u32::try_from(value & 0xffff_ffff).unwrap_or(0)
}
