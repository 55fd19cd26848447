//! One end of a session: its remote party, its incoming stream and its outgoing stream.

use std::net::SocketAddr;

use super::keepalive::Keepalive;
use super::payloads::{Payloads, Translation};
use super::report::Reports;
use super::{EndCounters, Fan};
use crate::codec::{Decoder, Encoder};
use crate::ice::Credentials;
use crate::latch::{Latch, Told};
use crate::packet::{self, Header};
use crate::plan::{Carries, EndId, EndPlan};
use crate::processor;
use crate::srtp::Srtp;
use crate::stream::{IncomingStream, OutgoingStream, StreamSeed};
use crate::udptl;

/// The state of one end.
#[derive(Debug)]
pub(super) struct End {
    pub(super) carries: Carries,
    pub(super) incoming: IncomingStream,
    pub(super) outgoing: OutgoingStream,
    /// The ends that this end's media is forwarded to.
    pub(super) sinks: Vec<(EndId, Translation)>,
    pub(super) payloads: Payloads,
    /// The decoder and encoder for processors, each with its payload type.
    pub(super) hears: Option<(u8, Decoder)>,
    pub(super) says: Option<(u8, Encoder)>,
    pub(super) latch: Latch,
    pub(super) reports: Reports,
    pub(super) refused: Refused,
    /// Clock rate of the last packet sent.
    pub(super) sent_clock_rate: u32,
    pub(super) rtcp_mux: bool,
    /// When the party last sent RTP or RTCP.
    pub(super) heard_us: Option<u64>,
    /// When the party last sent RTP.
    pub(super) rtp_us: Option<u64>,
    pub(super) keepalive: Option<Keepalive>,
    /// The payload type of DTMF events to report, and the timestamp of the last event.
    keys: Option<u8>,
    last_key: Option<u32>,
    /// Set if this end uses SRTP.
    pub(super) srtp: Option<Box<Srtp>>,
    /// Set if this end uses ICE.
    pub(super) ice: Option<Box<Credentials>>,
    may_send: bool,
    may_receive: bool,
    /// The end has resumed from hold, so the next packet sent starts a new source.
    resumed: bool,
}

/// Counters of dropped datagrams, by reason.
#[derive(Debug, Default, Clone, Copy)]
pub(super) struct Refused {
    pub(super) invalid: u64,
    pub(super) strays: u64,
    pub(super) unmapped: u64,
    pub(super) held: u64,
}

impl End {
    pub(super) fn new(seed: StreamSeed) -> Self {
        Self {
            carries: Carries::Sound,
            incoming: IncomingStream::default(),
            outgoing: OutgoingStream::new(seed),
            sinks: Vec::new(),
            payloads: Payloads::default(),
            hears: None,
            says: None,
            latch: Latch::default(),
            reports: Reports::default(),
            refused: Refused::default(),
            sent_clock_rate: 8000,
            rtcp_mux: false,
            heard_us: None,
            rtp_us: None,
            keepalive: None,
            keys: None,
            last_key: None,
            srtp: None,
            ice: None,
            may_send: false,
            may_receive: false,
            resumed: false,
        }
    }

    /// Applies this end's part of a plan. `None` disables both directions.
    pub(super) fn apply(&mut self, now_us: u64, plan: Option<&EndPlan>) {
        let may_send = plan.is_some_and(|plan| plan.may_send);
        let may_receive = plan.is_some_and(|plan| plan.may_receive);
        if !may_send || !self.may_send {
            self.incoming.pause();
        }
        self.resumed |= (may_receive && !self.may_receive) || (may_send && !self.may_send);
        self.may_send = may_send;
        self.may_receive = may_receive;
        let keepalive = plan.and_then(|plan| plan.keepalive.as_ref());
        self.keepalive = Keepalive::planned(self.keepalive.take(), now_us, keepalive);
        let Some(plan) = plan else { return };
        let EndPlan { carries, remote: described, signals_from, symmetric, .. } = *plan;
        self.carries = carries;
        let checks = plan.ice.is_some();
        self.latch.describe(now_us, Told { described, signals_from, symmetric, checks });
        if self.latch.seen().is_none() {
            self.incoming.redirect();
        }
        self.ice = plan.ice.clone().map(Box::new);
        let payloads = Payloads::new(&plan.payloads);
        if payloads != self.payloads {
            (self.payloads, self.hears, self.says) = (payloads, None, None);
        }
        (self.rtcp_mux, self.keys) = (plan.rtcp_mux, plan.keys);
        self.reports.describe(now_us, plan.remote_rtcp, self.outgoing.ssrc());
        match plan.srtp {
            // Unchanged keys keep their rollover counters and replay lists.
            Some(keys) if self.srtp.as_ref().is_some_and(|srtp| srtp.has(keys)) => {}
            keys => self.srtp = keys.map(|keys| Box::new(Srtp::new(keys))),
        }
    }

    /// Returns a packet's clock rate if it comes from the remote party and may be relayed.
    pub(super) fn admit(&mut self, now_us: u64, from: SocketAddr, header: Header) -> Option<u32> {
        let Some(clock_rate) = self.payloads.clock_rate(header.payload_type) else {
            self.refused.unmapped += 1;
            return None;
        };
        let incoming = &self.incoming;
        if !self.latch.accept(now_us, from, header, || incoming.continues(header)) {
            self.refused.strays += 1;
            return None;
        }
        if !self.may_send {
            self.refused.held += 1;
            return None;
        }
        Some(clock_rate)
    }

    /// Whether a UDPTL datagram comes from the remote party. It starts with a sequence number (T.38 section 9.1).
    pub(super) fn admit_datagram(&mut self, now_us: u64, from: SocketAddr, datagram: &[u8]) -> bool {
        let [high, low, ..] = datagram else { return false };
        // RTP still in flight after the switch to T.38 must not latch the fax port.
        if packet::read(datagram).is_some() && !udptl::is_valid(datagram) {
            self.refused.invalid += 1;
            return false;
        }
        let sequence = u16::from_be_bytes([*high, *low]);
        let header = Header { marker: false, payload_type: 0, sequence, timestamp: 0, ssrc: 0 };
        let is_his = self.latch.accept(now_us, from, header, || false);
        if !is_his {
            self.refused.strays += 1;
        }
        is_his && self.may_send
    }

    /// The DTMF digit of a packet that starts a new event. All packets of one event share a timestamp.
    pub(super) fn pressed(&mut self, header: Header, packet: &[u8]) -> Option<char> {
        let is_new = self.keys == Some(header.payload_type) && self.last_key != Some(header.timestamp);
        let key = if is_new { processor::digit_named(packet::payload(packet)) } else { None };
        self.last_key = key.map_or(self.last_key, |_| Some(header.timestamp));
        key
    }

    /// The address to send to, if the party may receive.
    pub(super) fn target(&self) -> Option<SocketAddr> {
        if self.may_receive { self.latch.target() } else { None }
    }

    pub(super) fn rewrite(&mut self, fan: &Fan, payload_type: u8, octets: usize) -> Header {
        if fan.restarted || std::mem::take(&mut self.resumed) {
            self.outgoing.source_restarted();
        }
        self.sent_clock_rate = fan.clock_rate;
        let sent =
            self.outgoing.rewrite(fan.now_us, fan.source, fan.header, payload_type, fan.clock_rate, octets);
        // In video the marker bit ends a frame and does not signal a new talk spurt (RFC 6184 section 5.1).
        let marker = if self.carries == Carries::Beside { fan.header.marker } else { sent.marker };
        Header { marker, ..sent }
    }

    pub(super) fn may_send(&self) -> bool {
        self.may_send
    }

    /// Whether this end uses RTCP.
    pub(super) fn has_reports(&self) -> bool {
        self.carries != Carries::Datagrams && (self.may_send || self.may_receive)
    }

    /// Video and text ends report no counters, so that call quality reflects audio only.
    pub(super) fn counters(&self, now_us: u64) -> EndCounters {
        if self.carries == Carries::Beside {
            return EndCounters { remote: self.latch.seen(), ..EndCounters::default() };
        }
        EndCounters {
            received: self.incoming.counters(now_us),
            sent: self.outgoing.counters(),
            rtt_us: self.reports.rtt_us(),
            remote: self.latch.seen(),
            invalid: self.refused.invalid,
            strays: self.refused.strays,
            unmapped: self.refused.unmapped,
            held: self.refused.held,
        }
    }
}
