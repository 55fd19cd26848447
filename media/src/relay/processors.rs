//! Connects a session's processors to its ends: decodes received packets for them and packetizes their frames.

use std::net::SocketAddr;

use super::end::End;
use super::{Fan, Forward, Relay};
use crate::audio::RATE;
use crate::codec::{CODED_MAX, Coding, Decoder, Encoder};
use crate::conference::{Room, Rooms};
use crate::packet::{self, HEADER_LEN, Header};
use crate::plan::{Carries, EndId, NodePlan};
use crate::processor::{self, Event, FRAME, Heard, HeardKind};
use crate::stream::Source;

/// The pseudo-end that identifies processors as the source of an outgoing stream.
const NODES: EndId = EndId(u32::MAX);
/// RTP version 2 without padding, extension or CSRCs (RFC 3550 section 5.1).
const FIRST_OCTET: u8 = 0x80;

impl Relay {
    /// Whether [`Relay::poll_packet`] must be called every 20 ms.
    pub fn needs_clock(&self) -> bool {
        self.has_nodes() || self.ends.iter().any(|end| end.keepalive.is_some())
    }

    /// Whether the plan has processors.
    pub fn has_nodes(&self) -> bool {
        !self.nodes.is_empty()
    }

    /// Whether events are pending.
    pub fn has_events(&self) -> bool {
        !self.events.is_empty()
    }

    /// Returns the next event for the call.
    pub fn poll_event(&mut self) -> Option<Event> {
        self.events.pop_front()
    }

    /// Writes the next generated packet that is due (processor audio, T.38 or keep-alive) into `out`, and returns its
    /// destination and length. Call every 20 ms until it returns `None`.
    pub fn speak(&mut self, now_us: u64, out: &mut [u8]) -> Option<(Forward, usize)> {
        let mut at = 0;
        while let Some(node) = self.nodes.get_mut(at) {
            let Some(frame) = node.speak(now_us, &mut self.events) else {
                at += 1;
                continue;
            };
            let Some(end) = self.end_mut(frame.to) else { continue };
            let said = end.put(now_us, (NODES, frame.number), out, |end, by, room| {
                Some(end.encode(by, &frame.samples, room))
            });
            if let Some((to, len)) = said {
                return Some((Forward { end: frame.to, to }, len));
            }
        }
        let datagram = self.nodes.iter().filter_map(|node| node.datagram_wire()).find_map(|(end, wire)| {
            Some((Forward { end, to: self.end(end)?.target()? }, wire.0.next_datagram(out)?))
        });
        datagram.or_else(|| self.keep_alive(now_us, out))
    }

    /// Delivers a datagram to the external program of its end. Returns false if there is none.
    pub(super) fn have_wire_hear(&self, from: EndId, datagram: &[u8]) -> bool {
        let mut wires = self.nodes.iter().filter_map(|node| node.datagram_wire());
        wires.find(|(end, _)| *end == from).inspect(|(_, wire)| wire.0.hear_datagram(datagram)).is_some()
    }

    /// Adds the next 20 ms from this session's participants to their conferences.
    pub fn say(&mut self, rooms: &mut Rooms) {
        for seat in self.nodes.iter_mut().filter_map(|node| node.seat()) {
            seat.say(rooms.enter(&seat.room));
        }
    }

    /// Writes the next packet of conference audio into `out`, and returns its destination and length. Call until it
    /// returns `None`.
    pub fn hear(&mut self, now_us: u64, rooms: &mut Rooms, out: &mut [u8]) -> Option<(Forward, usize)> {
        for at in 0..self.nodes.len() {
            let seat = self.nodes.get_mut(at).and_then(|node| node.seat());
            let Some((seat, number)) = seat.and_then(|seat| seat.turn().map(|number| (seat, number))) else {
                continue;
            };
            let Some(room) = rooms.room(&seat.room) else { continue };
            let (heard, id) = (seat.heard(room), seat.end);
            self.have_room_heard(heard.as_ref(), room);
            let end = usize::try_from(id.0).ok().and_then(|at| self.ends.get_mut(at));
            let Some(end) = end else { continue };
            let said = end.put(now_us, (EndId::ROOM, number), out, |end, by, out| match &heard {
                Some(own) => Some(end.encode(by, own, out)),
                None => {
                    let common = room.coded(by.1);
                    out.get_mut(..common.len())?.copy_from_slice(common);
                    Some(common.len())
                }
            });
            if let Some((to, len)) = said {
                return Some((Forward { end: id, to }, len));
            }
        }
        None
    }

    /// Passes the mix that a participant hears to the call recorders that need it.
    fn have_room_heard(&mut self, heard: Option<&[i16; FRAME]>, room: &Room) {
        if !self.nodes.iter().any(|node| node.hears_room()) {
            return;
        }
        let samples = heard.copied().unwrap_or_else(|| room.all(false));
        let kind = HeardKind::Sound;
        let heard = Heard { end: EndId::ROOM, time: 0, payload: &[], samples: &samples, kind };
        self.nodes.iter_mut().for_each(|node| node.hear(heard, &mut self.events));
    }

    /// Removes all processors when the session ends. Buffered recordings are flushed as events.
    pub fn end_nodes(&mut self) {
        self.plan_nodes(&[]);
    }

    pub(super) fn plan_nodes(&mut self, plans: &[NodePlan]) {
        let mut former = std::mem::take(&mut self.nodes);
        for plan in plans {
            let known = former.iter_mut().position(|node| node.follow(plan));
            self.nodes.push(known.map_or_else(|| processor::new(plan), |at| former.remove(at)));
        }
        former.iter_mut().for_each(|node| node.end(&mut self.events));
    }

    pub(super) fn have_nodes_hear(&mut self, id: EndId, header: Header, packet: &[u8]) {
        let mut samples = std::mem::take(&mut self.samples);
        samples.clear();
        let Some(end) = self.end_mut(id) else { return };
        let (number, payload) = (header.payload_type, packet::payload(packet));
        let sound = end.payloads.sound(number);
        if let Some(coding) = sound {
            if end.hears.as_ref().is_none_or(|(known, _)| *known != number) {
                end.hears = Some((number, Decoder::new(coding)));
            }
            end.hears.iter_mut().for_each(|(_, decoder)| decoder.decode(payload, &mut samples));
        }
        let kind = sound.map_or_else(|| end.payloads.kind(number), |_| HeardKind::Sound);
        let time = header.timestamp / sound.map_or(1, Coding::ticks);
        let heard = Heard { end: id, time, payload, samples: &samples, kind };
        self.nodes.iter_mut().for_each(|node| node.hear(heard, &mut self.events));
        self.samples = samples;
    }
}

impl End {
    pub(super) fn encode(
        &mut self,
        (number, coding): (u8, Coding),
        samples: &[i16; FRAME],
        out: &mut [u8],
    ) -> usize {
        if self.says.as_ref().is_none_or(|(known, _)| *known != number) {
            self.says = Some((number, Encoder::new(coding)));
        }
        self.says.as_mut().map_or(0, |(_, encoder)| encoder.encode(samples, out))
    }

    /// Writes a 20 ms packet for the remote party; `encode_payload` fills in the payload for the given codec. Returns
    /// the destination and length, or `None` if the party may not receive now.
    fn put(
        &mut self,
        now_us: u64,
        (source, number): (EndId, u32),
        out: &mut [u8],
        code: impl FnOnce(&mut End, (u8, Coding), &mut [u8]) -> Option<usize>,
    ) -> Option<(SocketAddr, usize)> {
        let (payload_type, coding) = self.payloads.voice()?;
        let [.., high, low] = number.to_be_bytes();
        let ticks = u32::try_from(FRAME).unwrap_or(0) * coding.ticks();
        let header = Header {
            marker: false,
            payload_type,
            sequence: u16::from_be_bytes([high, low]),
            timestamp: number.wrapping_mul(ticks),
            ssrc: 0,
        };
        self.put_packet(now_us, source, (header, RATE * coding.ticks()), out, |end, payload| {
            code(end, (payload_type, coding), payload).filter(|length| *length > 0)
        })
    }

    /// Writes a locally generated packet. `header` uses the numbering of `source`, and `encode_payload` writes the
    /// payload.
    pub(super) fn put_packet(
        &mut self,
        now_us: u64,
        source: EndId,
        (header, clock_rate): (Header, u32),
        out: &mut [u8],
        code: impl FnOnce(&mut End, &mut [u8]) -> Option<usize>,
    ) -> Option<(SocketAddr, usize)> {
        let to = self.target().filter(|_| self.carries != Carries::Datagrams)?;
        let len = HEADER_LEN + code(self, out.get_mut(HEADER_LEN..HEADER_LEN + CODED_MAX)?)?;
        let packet = out.get_mut(..len)?;
        *packet.first_mut()? = FIRST_OCTET;
        let source = Source { end: source, ssrc: 0 };
        let fan = Fan { header, source, now_us, clock_rate, restarted: false, next_sink: 0 };
        packet::write(self.rewrite(&fan, header.payload_type, len), packet);
        Some((to, len))
    }
}
