//! The relay state machine, which executes the media plan of one session packet by packet.
//!
//! The owner passes every datagram from the session's ports to [`Relay::handle_rtp`] or [`Relay::handle_rtcp`] and
//! sends the resulting packets. Plain relaying allocates only in [`Relay::add_end`] and [`Relay::apply`].
//!
//! If the plan has [processors](crate::processor), the owner also calls [`Relay::poll_packet`] every 20 ms and drains
//! [`Relay::poll_event`].
//!
//! SRTP packets are [decrypted](Relay::unprotect) before these steps and [encrypted](Relay::protect) after them.

mod code_filter;
pub mod collector;
mod dtmf;
mod end;
mod evidence;
mod keepalive;
mod packetizer;
mod payloads;
mod processors;
mod reception;
mod report;
mod shortcut;
#[cfg(test)]
mod tests;
mod tones;
mod transit;
mod watch;
#[cfg(test)]
mod wideband_tests;

use std::collections::VecDeque;
use std::net::SocketAddr;

use crate::band::Resampler;
use crate::codec::{Decoded, G722Batch};
use crate::ice;
use crate::packet::{self, Header};
use crate::plan::{EndId, MediaKind, MediaPlan, ProcessorPlan};
use crate::processor::{self, Processor};
use crate::stream::{Received, Sent, SequenceStatus, Source, StreamSeed};
use end::End;
pub use evidence::{BadSeconds, Drift, Evidence, Expected, Path, Unconfirmed};
use payloads::{PayloadMap, Payloads};
pub use shortcut::Shortcut;

/// Maximum number of ends in a session.
pub const ENDS_MAX: usize = 128;

/// One session's relay.
#[derive(Debug)]
pub struct Relay {
    ends: Vec<End>,
    /// The last counters of the parties whose ends were given to others.
    former: Vec<EndCounters>,
    processors: Vec<Box<dyn Processor>>,
    /// Scratch buffer for the decoded audio of the current packet.
    decoded: Decoded,
    /// Narrows a wideband conference mix for the call recorders.
    mix_resampler: Option<Box<Resampler>>,
    events: VecDeque<processor::Event>,
    cname: u64,
    timeout_armed_us: Option<u64>,
    last_received_us: Option<u64>,
}

/// An accepted packet that is being forwarded to its sinks.
#[derive(Debug, Clone, Copy)]
pub struct FanOut {
    header: Header,
    source: Source,
    now_us: u64,
    clock_rate: u32,
    restarted: bool,
    next_sink: usize,
}

/// An instruction to send a packet from an end's RTP port.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Forward {
    /// The end to send from.
    pub end: EndId,
    /// The destination.
    pub to: SocketAddr,
}

/// The route of a non-RTP (UDPTL) datagram.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DatagramRoute {
    /// Forward it to another remote party.
    Forward(Forward),
    /// It was delivered to an external program.
    External,
}

/// An instruction to send the first `len` octets of the output buffer as RTCP.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rtcp {
    /// The end to send from.
    pub end: EndId,
    /// The destination.
    pub to: SocketAddr,
    /// Send from the RTP port (RFC 5761) instead of the RTCP port.
    pub muxed: bool,
    /// Length in octets.
    pub len: usize,
}

/// Counters of one end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct EndCounters {
    /// Media received from the remote party.
    pub received: Received,
    /// Media sent to the remote party.
    pub sent: Sent,
    /// Round-trip time from the remote party's last RTCP report; 0 if unknown.
    pub rtt_us: u64,
    /// The source address of the remote party's packets.
    pub remote: Option<SocketAddr>,
    /// Datagrams that were malformed or failed SRTP authentication.
    pub invalid: u64,
    /// Packets from an unexpected source address.
    pub strays: u64,
    /// Packets whose payload type was not negotiated here or has no equivalent at a sink.
    pub unmapped: u64,
    /// Packets that arrived while the party was not allowed to send, as on hold.
    pub held: u64,
    /// The time since the party's last RTP packet.
    pub silent_ms: Option<u64>,
    /// The time since its last RTP or RTCP packet.
    pub idle_ms: Option<u64>,
    /// The evidence of media faults.
    pub evidence: Evidence,
    /// The party's last VoIP metrics (RFC 3611).
    pub voip_metrics: Option<crate::rtcp::VoipMetrics>,
    /// Whether the party has sent an RTCP sender report.
    pub has_sender_report: bool,
    /// Whether the party sends RTP according to its RTCP, to whichever address. `None` until a receiver report or a
    /// second sender report shows that.
    pub reports_sending: Option<bool>,
    /// The received and the lost packets of the end's earlier parties.
    pub before_party: (u64, u64),
}

impl EndCounters {
    /// The counters without the received and lost packets of the end's earlier parties.
    #[must_use]
    pub fn of_party(mut self) -> EndCounters {
        let (packets, lost) = std::mem::take(&mut self.before_party);
        self.received.packets = self.received.packets.saturating_sub(packets);
        self.received.lost = self.received.lost.saturating_sub(lost);
        self
    }
}

/// The most parties whose counters a session keeps after their ends were given to others.
const FORMER_MAX: usize = 16;

impl Relay {
    /// Creates a session without ends. `cname` is the random RTCP CNAME (RFC 7022).
    pub fn new(cname: u64) -> Self {
        Self {
            ends: Vec::new(),
            former: Vec::new(),
            processors: Vec::new(),
            decoded: Decoded::default(),
            mix_resampler: None,
            events: VecDeque::new(),
            cname,
            timeout_armed_us: None,
            last_received_us: None,
        }
    }

    /// Adds an end, which stays inactive until a plan names it. Returns `None` at [`ENDS_MAX`].
    pub fn add_end(&mut self, seed: StreamSeed) -> Option<EndId> {
        let id = EndId(u32::try_from(self.ends.len()).ok().filter(|_| self.ends.len() < ENDS_MAX)?);
        self.ends.push(End::new(seed));
        Some(id)
    }

    /// Replaces the plan. Ends and links that the session does not have are ignored.
    pub fn apply(&mut self, now_us: u64, plan: &MediaPlan) {
        for (id, end) in (0..).map(EndId).zip(&mut self.ends) {
            let former = end.change_party(now_us, plan.end(id)).filter(|_| self.former.len() < FORMER_MAX);
            self.former.extend(former);
            end.apply(now_us, plan.end(id));
            end.g729.clone_from(&plan.g729);
            end.incoming.expect_audio(plan.detect_media_timeout);
            end.latch.expect_audio(plan.detect_media_timeout);
            let reading = end.reading(now_us);
            end.watch.apply(plan.end(id), plan.detect_media_timeout, reading);
            plan.first_sequence.into_iter().for_each(|first| end.outgoing.begin_at(first));
        }
        let payloads: Vec<Payloads> = self.ends.iter().map(|end| end.payloads.clone()).collect();
        for (id, payload) in (0..).map(EndId).zip(&payloads) {
            let sinks = (0..).map(EndId).zip(&payloads).filter(|(sink, _)| plan.source_of(*sink) == Some(id));
            let map = |to, theirs| match plan.processors.contains(&ProcessorPlan::Transcoder { from: id, to })
            {
                true => PayloadMap::of_events(payload, theirs),
                false => PayloadMap::new(payload, theirs),
            };
            let sinks = sinks.map(|(sink, theirs)| (sink, map(sink, theirs))).collect();
            if let Some(end) = self.end_mut(id) {
                end.sinks = sinks;
            }
        }
        self.apply_processors(&plan.processors);
        self.timeout_armed_us = plan.detect_media_timeout.then_some(now_us);
    }

    /// Handles a datagram from the RTP port of `end`. If it is accepted, pass the result to [`Relay::forward`] until
    /// that returns `None`. The caller must first separate multiplexed RTCP with [`packet::is_rtcp`].
    pub fn handle_rtp(&mut self, now_us: u64, end: EndId, from: SocketAddr, packet: &[u8]) -> Option<FanOut> {
        self.handle_rtp_with(now_us, end, from, packet, &G722Batch::default())
    }

    /// Like [`Relay::handle_rtp`], for a packet whose audio a [`collector`] may have decoded.
    pub fn handle_rtp_with(
        &mut self,
        now_us: u64,
        end: EndId,
        from: SocketAddr,
        packet: &[u8],
        batch: &G722Batch,
    ) -> Option<FanOut> {
        let end_state = self.end_mut(end)?;
        let Some(header) = packet::read(packet) else {
            end_state.dropped.invalid += 1;
            return None;
        };
        if end_state.watch.is_foreign(header.payload_type) {
            end_state.note_foreign(from, header, packet);
        }
        let was_latched = end_state.latch.latched().is_some();
        let clock_rate = end_state.admit(now_us, from, header, packet);
        if !was_latched && end_state.latch.latched().is_some() && !end_state.latch.is_known(from.ip()) {
            self.events.push_back(processor::Event::OtherHost(end, from.ip()));
        }
        let (clock_rate, end_state) = (clock_rate?, self.end_mut(end)?);
        let status = end_state.incoming.receive(now_us, header, packet.len(), clock_rate);
        let restarted = match status {
            SequenceStatus::OutOfBounds | SequenceStatus::Duplicate => return None,
            SequenceStatus::Restarted => true,
            SequenceStatus::First | SequenceStatus::Next | SequenceStatus::Late => false,
        };
        end_state.watch.note_packet(now_us, header, clock_rate, packet);
        (end_state.last_received_us, end_state.last_rtp_us) = (Some(now_us), Some(now_us));
        let tones = end_state.filter_tones(header, packet);
        // A processor has reported a key whose rest is withheld.
        let digit = end_state.new_dtmf_digit(header, packet).filter(|_| !end_state.codes.is_withheld(header));
        let (is_withheld, follows_withheld) = self.filter_codes(now_us, end, header, digit)?;
        // A replayed packet may be older than the other end's last one.
        self.last_received_us = self.last_received_us.max(Some(now_us));
        let event = if is_withheld { processor::Event::WithheldDigit } else { processor::Event::Digit };
        self.events.extend(digit.or(tones.digit).map(|key| event(end, key)));
        if !self.processors.is_empty() && !tones.is_tone {
            self.feed_processors(end, header, packet, batch);
        }
        let source = Source { end, ssrc: header.ssrc };
        // A tone or a withheld event goes to no sink, and leaves no gap in their sequence numbers.
        let next_sink = if tones.is_tone || is_withheld { ENDS_MAX } else { 0 };
        let restarted = restarted || tones.follows_tone || follows_withheld;
        Some(FanOut { header, source, now_us, clock_rate, restarted, next_sink })
    }

    /// Returns whether a packet is withheld, and whether the one before it was. `digit` is that of a new DTMF event.
    fn filter_codes(
        &mut self,
        now_us: u64,
        end: EndId,
        header: Header,
        digit: Option<char>,
    ) -> Option<(bool, bool)> {
        let is_queued = digit.is_some()
            && self.ends.iter().any(|end| end.dtmf.as_ref().is_some_and(|sender| sender.is_pending()));
        let end = self.end_mut(end)?;
        if let Some(digit) = digit.filter(|_| end.filters_codes()) {
            end.codes.begin_event(now_us, header, digit, is_queued);
        }
        let verdict = end.codes.push(header);
        // A processor may be the only one to detect the key.
        let is_event = digit.is_some()
            || end.payloads.kind(header.payload_type) == processor::PayloadKind::TelephoneEvent;
        if is_event && end.sinks.is_empty() {
            end.codes.withhold_rest(header);
        }
        Some(verdict)
    }

    /// Rewrites the packet in place for its next sink. Send it, then call again with the same buffer.
    pub fn forward(&mut self, fan_out: &mut FanOut, packet: &mut [u8]) -> Option<Forward> {
        let has_processors = self.has_processors();
        loop {
            let source = self.end_mut(fan_out.source.end)?;
            let (sink, translation) = source.sinks.get(fan_out.next_sink)?;
            let (end, payload_type) = (*sink, translation.number(fan_out.header.payload_type));
            fan_out.next_sink += 1;
            let Some(payload_type) = payload_type else {
                source.dropped.unmapped += 1;
                self.end_mut(end)
                    .into_iter()
                    .for_each(|sink| sink.outgoing.leave_out(fan_out.source, fan_out.header));
                continue;
            };
            let Some(sink) = self.end_mut(end) else { continue };
            let Some(to) = sink.target().filter(|_| !sink.is_sending_dtmf()) else { continue };
            if has_processors {
                sink.note_relayed(fan_out.now_us, payload_type);
            }
            let header = sink.rewrite(fan_out, payload_type, packet.len());
            packet::write(header, packet);
            return Some(Forward { end, to });
        }
    }

    /// Whether datagrams on this end's RTP port are UDPTL, for [`Relay::handle_datagram`].
    pub fn carries_datagrams(&self, end: EndId) -> bool {
        self.end(end).is_some_and(|end| end.carries == MediaKind::Datagrams)
    }

    /// Handles a UDPTL datagram, which is relayed unchanged. Returns `None` if it is dropped.
    pub fn handle_datagram(
        &mut self,
        now_us: u64,
        end: EndId,
        from: SocketAddr,
        datagram: &[u8],
    ) -> Option<DatagramRoute> {
        if !self.end_mut(end)?.admit_datagram(now_us, from, datagram) {
            return None;
        }
        self.last_received_us = Some(now_us);
        if self.deliver_to_external(end, datagram) {
            return Some(DatagramRoute::External);
        }
        let (sink, _) = self.end(end)?.sinks.first()?;
        let to = self.end(*sink).filter(|sink| sink.carries == MediaKind::Datagrams)?.target()?;
        Some(DatagramRoute::Forward(Forward { end: *sink, to }))
    }

    /// Decrypts a packet in place and returns its new length. On an end without SRTP the packet is unchanged. Returns
    /// `None` if authentication or the replay check fails.
    pub fn unprotect(&mut self, end: EndId, packet: &mut [u8]) -> Option<usize> {
        let state = self.end_mut(end)?;
        let Some(srtp) = &mut state.srtp else { return Some(packet.len()) };
        let is_rtcp = packet::is_rtcp(packet);
        let decrypted = if is_rtcp { srtp.unprotect_rtcp(packet) } else { srtp.unprotect(packet) };
        if decrypted.is_none() {
            state.dropped.invalid += 1;
            if !is_rtcp && packet::is_media(packet) {
                state.watch.note_undecryptable();
            }
        }
        decrypted
    }

    /// Whether this end uses ICE.
    pub fn uses_ice(&self, end: EndId) -> bool {
        self.end(end).is_some_and(|end| end.ice.is_some())
    }

    /// Whether this end's DTLS handshake presents the second certificate.
    pub fn uses_second_certificate(&self, end: EndId) -> bool {
        self.end(end).is_some_and(|end| end.uses_second_certificate)
    }

    /// Whether this end's party may begin a DTLS handshake. A second one needs an ICE restart.
    ///
    /// Without that, the ClientHello is meant for the call's next owner: a browser sends it on the former path until
    /// ICE has found the new one. An answer with this node's certificate would fail the browser's connection for good.
    pub fn accepts_handshake(&self, end: EndId) -> bool {
        self.end(end).is_some_and(|end| !end.has_handshake)
    }

    /// Whether this end is latched onto `address`.
    pub fn is_latched_to(&self, end: EndId, address: SocketAddr) -> bool {
        self.end(end).is_some_and(|end| end.latch.latched() == Some(address))
    }

    /// Writes the response to an [ICE connectivity check](crate::ice::is_stun) into `out` and returns its length. Send
    /// it from the RTP port of `end`.
    pub fn answer_check(
        &mut self,
        now_us: u64,
        end: EndId,
        from: SocketAddr,
        check: &[u8],
        out: &mut [u8],
    ) -> Option<usize> {
        let state = self.end_mut(end)?;
        let Some(checked) = ice::answer(state.ice.as_deref()?, from, check, out) else {
            state.dropped.strays += 1;
            return None;
        };
        if checked.is_nominated || state.latch.latched().is_none() {
            state.latch.nominate(now_us, from);
        }
        Some(checked.len)
    }

    /// Whether this end uses SRTP.
    pub fn is_encrypted(&self, end: EndId) -> bool {
        self.end(end).is_some_and(|end| end.srtp.is_some())
    }

    /// Encrypts a packet into `out`, which needs [extra space](crate::srtp::OVERHEAD), and returns its length.
    pub fn protect(&mut self, end: EndId, packet: &[u8], out: &mut [u8]) -> Option<usize> {
        let srtp = self.end_mut(end)?.srtp.as_mut()?;
        if packet::is_rtcp(packet) { srtp.protect_rtcp(packet, out) } else { srtp.protect(packet, out) }
    }

    /// The time since which no end has sent anything, or `None` if media timeout detection is off. Each new plan
    /// restarts the timer.
    pub fn silent_since_us(&self) -> Option<u64> {
        let armed_us = self.timeout_armed_us?;
        Some(self.last_received_us.map_or(armed_us, |last| last.max(armed_us)))
    }

    /// Like [`Relay::silent_since_us`] for one end. Applies only to audio ends whose party may send: a fax receiver is
    /// legitimately silent.
    pub fn end_silent_since_us(&self, end: EndId) -> Option<u64> {
        let armed_us = self.timeout_armed_us?;
        let end = self.end(end).filter(|end| end.may_send() && end.carries == MediaKind::Audio)?;
        Some(end.last_received_us.map_or(armed_us, |last| last.max(armed_us)))
    }

    /// The counters of one end.
    pub fn counters(&self, now_us: u64, end: EndId) -> Option<EndCounters> {
        self.end(end).map(|end| end.counters(now_us))
    }

    /// The last counters of the parties that have sent audio to an end which another party has taken since.
    pub fn former_counters(&self) -> &[EndCounters] {
        &self.former
    }

    /// How many ends there are.
    pub fn ends_len(&self) -> usize {
        self.ends.len()
    }

    fn end(&self, id: EndId) -> Option<&End> {
        self.ends.get(usize::try_from(id.0).ok()?)
    }

    fn end_mut(&mut self, id: EndId) -> Option<&mut End> {
        self.ends.get_mut(usize::try_from(id.0).ok()?)
    }
}
