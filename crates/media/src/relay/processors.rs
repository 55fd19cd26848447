//! Connects a session's processors to its ends: decodes received packets for them and packetizes their frames.

use std::net::SocketAddr;

use super::end::End;
use super::packetizer::Packet;
use super::{FanOut, Forward, Relay};
use crate::audio::RATE;
use crate::band::{Band, Pcm, in_band};
use crate::codec::{Coding, Decoder, ENCODED_MAX, Encoder, G722Batch};
use crate::conference::{ConferenceMixer, ConferenceMixers};
use crate::packet::{self, HEADER_LEN, Header};
use crate::plan::{EndId, ListenMode, MediaKind, ProcessorPlan};
use crate::processor::{self, DecodedPacket, Event, FRAME, PayloadKind};
use crate::stream::Source;

/// The pseudo-end that identifies processors as the source of an outgoing stream.
const PROCESSORS: EndId = EndId(u32::MAX);
/// RTP version 2 without padding, extension or CSRCs (RFC 3550 section 5.1).
const FIRST_OCTET: u8 = 0x80;

impl Relay {
    /// Whether [`Relay::poll_packet`] must be called every 20 ms.
    pub fn needs_clock(&self) -> bool {
        self.has_processors()
            || self.ends.iter().any(|end| {
                end.keepalive.is_some() || end.dtmf.as_ref().is_some_and(|sender| sender.is_pending())
            })
    }

    /// Whether the plan has processors.
    pub fn has_processors(&self) -> bool {
        !self.processors.is_empty()
    }

    /// Whether events are pending.
    pub fn has_events(&self) -> bool {
        !self.events.is_empty()
    }

    /// Returns the next event for the call.
    pub fn poll_event(&mut self) -> Option<Event> {
        self.events.pop_front()
    }

    /// Writes the next generated packet that is due (DTMF, processor audio, T.38 or keep-alive) into `out`, and returns
    /// its destination and length. Call every 20 ms until it returns `None`.
    pub fn poll_packet(&mut self, now_us: u64, out: &mut [u8]) -> Option<(Forward, usize)> {
        self.poll_packet_with(now_us, out, &G722Batch::default())
    }

    /// Like [`Relay::poll_packet`], for frames that a [collector](super::collector) may have encoded.
    pub fn poll_packet_with(
        &mut self,
        now_us: u64,
        out: &mut [u8],
        batch: &G722Batch,
    ) -> Option<(Forward, usize)> {
        if let Some(packet) = self.send_dtmf(now_us, out) {
            return Some(packet);
        }
        let mut at = 0;
        while let Some(processor) = self.processors.get_mut(at) {
            let Some(frame) = processor.poll_frame(now_us, &mut self.events) else {
                at += 1;
                continue;
            };
            self.show_frame(frame.to, || frame.samples);
            let Some(end) = self.end_mut(frame.to) else { continue };
            let written = end.write_frame(now_us, (PROCESSORS, frame.number), out, |end, codec, buffer| {
                Some(end.encoder_for(codec).encode_with(&frame.samples, buffer, batch))
            });
            if let Some((to, len)) = written {
                return Some((Forward { end: frame.to, to }, len));
            }
        }
        let datagram = self.processors.iter().filter_map(|processor| processor.datagram_link()).find_map(
            |(end, link)| Some((Forward { end, to: self.end(end)?.target()? }, link.0.next_datagram(out)?)),
        );
        datagram.or_else(|| self.keep_alive(now_us, out))
    }

    /// Delivers a datagram to the external program of its end. Returns false if there is none.
    pub(super) fn deliver_to_external(&self, from: EndId, datagram: &[u8]) -> bool {
        let mut links = self.processors.iter().filter_map(|processor| processor.datagram_link());
        links.find(|(end, _)| *end == from).inspect(|(_, link)| link.0.receive_datagram(datagram)).is_some()
    }

    /// Adds the next 20 ms from this session's participants to their conferences.
    pub fn feed_conferences(&mut self, mixers: &mut ConferenceMixers) {
        for participant in self.processors.iter_mut().filter_map(|processor| processor.as_participant()) {
            participant.contribute(mixers.get_or_create(&participant.conference));
        }
    }

    /// Writes the next packet of conference audio into `out`, and returns its destination and length. Call until it
    /// returns `None`.
    pub fn poll_conference_packet(
        &mut self,
        now_us: u64,
        mixers: &mut ConferenceMixers,
        out: &mut [u8],
    ) -> Option<(Forward, usize)> {
        for at in 0..self.processors.len() {
            let participant = self.processors.get_mut(at).and_then(|processor| processor.as_participant());
            let Some(participant) = participant.and_then(|one| one.take_due_mix().then_some(one)) else {
                continue;
            };
            let Some(mixer) = mixers.get_mut(&participant.conference) else { continue };
            let own_mix = participant.individual_mix(mixer);
            let (id, band, number) = (participant.end, participant.band(), participant.next_frame());
            // The recording goes on while this participant hears music or a prompt.
            self.record_conference_mix(id, own_mix.as_ref(), mixer, band);
            let Some(number) = number else { continue };
            self.show_frame(id, || own_mix.unwrap_or_else(|| mixer.full_mix(band, false)));
            let end = usize::try_from(id.0).ok().and_then(|at| self.ends.get_mut(at));
            let Some(end) = end else { continue };
            let written =
                end.write_frame(now_us, (EndId::CONFERENCE, number), out, |end, codec, out| match &own_mix {
                    Some(own) => Some(end.encode(codec, own, out)),
                    None => end.copy_shared_mix(codec, mixer, out),
                });
            if let Some((to, len)) = written {
                return Some((Forward { end: id, to }, len));
            }
        }
        None
    }

    /// Passes generated audio to the processors that follow the audio of its end.
    fn show_frame(&mut self, to: EndId, frame: impl Fn() -> Pcm) {
        let followers = self.processors.iter_mut().filter(|processor| processor.follows_audio_to(to));
        followers.for_each(|processor| processor.on_frame(&frame()));
    }

    /// Passes the mix that a participant hears to the call recorders that need it.
    fn record_conference_mix(
        &mut self,
        end: EndId,
        own_mix: Option<&Pcm>,
        mixer: &ConferenceMixer,
        band: Band,
    ) {
        if !self.processors.iter().any(|processor| processor.needs_conference_mix(end)) {
            return;
        }
        let mix = own_mix.copied().unwrap_or_else(|| mixer.full_mix(band, false));
        in_band(Band::Narrow, &mix, &mut self.mix_resampler, |samples| {
            let packet = DecodedPacket::narrowband(EndId::CONFERENCE, 0, samples);
            let recorders =
                self.processors.iter_mut().filter(|processor| processor.needs_conference_mix(end));
            recorders.for_each(|processor| processor.on_packet(packet, &mut self.events));
        });
    }

    /// Removes all processors when the session ends. Buffered recordings are flushed as events.
    pub fn finish_processors(&mut self) {
        self.apply_processors(&[]);
    }

    pub(super) fn apply_processors(&mut self, plans: &[ProcessorPlan]) {
        let mut former = std::mem::take(&mut self.processors);
        for plan in plans {
            let with_mix = recorder_with_mix(plan, plans);
            let plan = with_mix.as_ref().unwrap_or(plan);
            let known = former.iter_mut().position(|processor| processor.update(plan));
            self.processors.push(known.map_or_else(|| processor::new(plan), |at| former.remove(at)));
        }
        former.iter_mut().for_each(|processor| processor.finish(&mut self.events));
        for participant in self.processors.iter_mut().filter_map(|processor| processor.as_participant()) {
            let end = usize::try_from(participant.end.0).ok().and_then(|at| self.ends.get(at));
            participant.set_band(end.map_or(Band::Narrow, |end| end.payloads.band()));
        }
    }

    pub(super) fn feed_processors(&mut self, id: EndId, header: Header, packet: &[u8], batch: &G722Batch) {
        let mut audio = std::mem::take(&mut self.decoded);
        audio.clear();
        let Some(end) = self.end_mut(id) else { return };
        let (number, payload) = (header.payload_type, packet::payload(packet));
        let audio_coding = end.payloads.coding(number);
        let kind = match end.decoder_for(number) {
            Some(decoder) => {
                decoder.decode_with(payload, &mut audio, batch);
                PayloadKind::Audio
            }
            None => end.payloads.kind(number),
        };
        let time = header.timestamp / audio_coding.map_or(1, Coding::ticks_per_sample);
        let decoded = DecodedPacket {
            end: id,
            time,
            payload,
            samples: &audio.narrow,
            wide: &audio.wide,
            kind,
            comfort_noise: audio.comfort_noise,
        };
        self.processors.iter_mut().for_each(|processor| processor.on_packet(decoded, &mut self.events));
        self.decoded = audio;
    }
}

/// While the first party of a recording hears a mix, as in a barge, the second channel has that mix. It holds the
/// second party and the supervisor, and no whisper.
fn recorder_with_mix(plan: &ProcessorPlan, plans: &[ProcessorPlan]) -> Option<ProcessorPlan> {
    let ProcessorPlan::CallRecorder { of: [first, _], recording } = *plan else { return None };
    let hears_mix = |other: &ProcessorPlan| matches!(other, ProcessorPlan::Participant { end, hears: ListenMode::All, .. } if *end == first);
    plans
        .iter()
        .any(hears_mix)
        .then_some(ProcessorPlan::CallRecorder { of: [first, EndId::CONFERENCE], recording })
}

impl End {
    /// `None` if the payload type is no audio that Tandem can decode.
    fn decoder_for(&mut self, number: u8) -> Option<&mut Decoder> {
        if self.decoder.as_ref().is_none_or(|(known, _)| *known != number) {
            self.decoder = Some((number, Decoder::new(self.payloads.coding(number)?)));
        }
        self.decoder.as_mut().map(|(_, decoder)| decoder)
    }

    pub(super) fn encode(&mut self, codec: (u8, Coding), samples: &Pcm, out: &mut [u8]) -> usize {
        self.encoder_for(codec).encode(samples, out)
    }

    fn encoder_for(&mut self, (number, coding): (u8, Coding)) -> &mut Encoder {
        if self.encoder.as_ref().is_some_and(|(known, _)| *known != number) {
            self.encoder = None;
        }
        &mut self.encoder.get_or_insert_with(|| (number, Encoder::with_program(coding, self.g729.as_ref()))).1
    }

    /// Writes the payload that a conference's silent participants share, and returns its length.
    fn copy_shared_mix(
        &mut self,
        codec: (u8, Coding),
        mixer: &mut ConferenceMixer,
        out: &mut [u8],
    ) -> Option<usize> {
        if codec.1 == Coding::G729 {
            return Some(self.encode(codec, &mixer.full_mix(Band::Narrow, false), out));
        }
        let (payload, encoder) = mixer.encoded_mix(codec.1)?;
        out.get_mut(..payload.len())?.copy_from_slice(payload);
        self.encoder_for(codec).follow(encoder);
        Some(payload.len())
    }

    /// Writes a 20 ms packet for the remote party; `encode_payload` fills in the payload for the given codec. Returns
    /// the destination and length, or `None` if the party may not receive now.
    fn write_frame(
        &mut self,
        now_us: u64,
        (source, number): (EndId, u32),
        out: &mut [u8],
        encode_payload: impl FnOnce(&mut End, (u8, Coding), &mut [u8]) -> Option<usize>,
    ) -> Option<(SocketAddr, usize)> {
        let (payload_type, coding) = self.payloads.send_codec().filter(|_| !self.withholds_audio(now_us))?;
        if self.packetizer.is_some() && coding != Coding::Opus {
            let mut frame = [0; FRAME];
            let length = encode_payload(self, (payload_type, coding), &mut frame)?;
            let Packet { sequence, timestamp, payload, len } =
                self.packetizer.as_mut()?.push((source, number), frame.get(..length)?)?;
            let header = Header { marker: false, payload_type, sequence, timestamp, ssrc: 0 };
            return self.write_packet(now_us, source, (header, RATE), out, |_, out| {
                out.get_mut(..len)?.copy_from_slice(payload.get(..len)?);
                Some(len)
            });
        }
        let (sequence, marker) = self.frame_sequence.push((source, number));
        let ticks = u32::try_from(FRAME).unwrap_or(0) * coding.ticks_per_sample();
        let header =
            Header { marker, payload_type, sequence, timestamp: number.wrapping_mul(ticks), ssrc: 0 };
        self.write_packet(now_us, source, (header, RATE * coding.ticks_per_sample()), out, |end, payload| {
            encode_payload(end, (payload_type, coding), payload).filter(|length| *length > 0)
        })
    }

    /// Writes a locally generated packet. `header` uses the numbering of `source`, and `encode_payload` writes the
    /// payload.
    pub(super) fn write_packet(
        &mut self,
        now_us: u64,
        source: EndId,
        (header, clock_rate): (Header, u32),
        out: &mut [u8],
        encode_payload: impl FnOnce(&mut End, &mut [u8]) -> Option<usize>,
    ) -> Option<(SocketAddr, usize)> {
        let to = self.target().filter(|_| self.carries != MediaKind::Datagrams)?;
        let len = HEADER_LEN + encode_payload(self, out.get_mut(HEADER_LEN..HEADER_LEN + ENCODED_MAX)?)?;
        let packet = out.get_mut(..len)?;
        *packet.first_mut()? = FIRST_OCTET;
        let source = Source { end: source, ssrc: 0 };
        let fan_out = FanOut { header, source, now_us, clock_rate, restarted: false, next_sink: 0 };
        packet::write(self.rewrite(&fan_out, header.payload_type, len), packet);
        Some((to, len))
    }
}
