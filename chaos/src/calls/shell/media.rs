//! Follows one RTP packet of each source through the media plans, instead of relaying audio.
//!
//! A packet goes where its sender's SDP says. It counts only if it has the address, payload type, codec and SRTP key
//! that its receiver expects: a node by its plan, and a device by the SDP that it has sent and received.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

use tandem_media::plan::{EndId, EndPlan, ListenMode, MediaPlan, PayloadType, ProcessorPlan, SpeakMode};
use tandem_media::srtp::MasterKey;
use tandem_state::{CallId, NodeId};
use tandem_switching::call::Input;

use super::{ACCESS_MS, Simulation};
use crate::calls::devices::{Digits, Dtmf, EVENTS, LineStream, Stream};
use crate::calls::scenario::Party;
use crate::calls::system::Observation;
use crate::node::{Event, Session, node_at};

/// How long each prompt plays.
const CLIP_MS: u64 = 200;
/// A packet passes at most this many ends. That ends a circle of conferences.
const HOPS_MAX: u32 = 14;

impl Session {
    /// The clips that end by themselves.
    fn clips(&self) -> impl Iterator<Item = u32> {
        self.plan.processors.iter().filter_map(|processor| match processor {
            ProcessorPlan::Player { clip: Some(clip), .. } if !clip.repeats => Some(clip.id),
            _ => None,
        })
    }

    pub(super) fn plays(&self, clip: u32) -> bool {
        self.clips().any(|id| id == clip)
    }

    /// A packet to the party at this end.
    fn packet(&self, end: &EndPlan, number: u8, codec: &str) -> Option<Packet> {
        let to = end.remote.filter(|_| end.may_receive)?;
        let key = end.srtp.map(|keys| key_of(&keys.ours));
        Some(Packet { from: self.address(end.end), to, number, codec: codec.to_owned(), key })
    }

    /// A packet with audio that the session has encoded.
    fn encoded(&self, to: EndId) -> Option<Packet> {
        let end = self.plan.end(to)?;
        let payload = end.payloads.iter().find(|payload| !payload.codec.is_event())?;
        self.packet(end, payload.number, &codec_of(payload))
    }

    fn relayed(&self, packet: &Packet, from: &EndPlan, to: &EndPlan) -> Option<Packet> {
        if from.payloads.is_empty() || to.payloads.is_empty() {
            return self.packet(to, packet.number, &packet.codec);
        }
        let own = from.payloads.iter().find(|payload| payload.number == packet.number)?;
        let theirs =
            to.payloads.iter().find(|payload| payload.codec == own.codec && !payload.is_receive_only)?;
        self.packet(to, theirs.number, &packet.codec)
    }

    /// The recordings that have this channel.
    fn recordings_of(&self, channel: EndId) -> impl Iterator<Item = u128> {
        self.plan.processors.iter().filter_map(move |processor| match processor {
            ProcessorPlan::CallRecorder { of, recording } if of.contains(&channel) => {
                self.recordings.get(recording).copied()
            }
            _ => None,
        })
    }
}

/// The master key and salt of AES-128.
fn key_of(key: &MasterKey) -> Vec<u8> {
    key.0.iter().take(30).copied().collect()
}

fn codec_of(payload: &PayloadType) -> String {
    let channels =
        if payload.codec.channels > 1 { format!("/{}", payload.codec.channels) } else { String::new() };
    format!("{}/{}{channels}", payload.codec.name.to_lowercase(), payload.codec.clock_rate)
}

#[derive(Debug, Clone)]
struct Packet {
    from: SocketAddr,
    to: SocketAddr,
    number: u8,
    /// The actual content of the payload.
    codec: String,
    key: Option<Vec<u8>>,
}

impl Packet {
    fn of(stream: &Stream, (number, codec): (u8, &str)) -> Packet {
        let (from, to) = (stream.local.address, stream.remote.address);
        Packet { from, to, number, codec: codec.to_owned(), key: stream.local.key() }
    }

    fn of_audio(stream: &Stream) -> Option<Packet> {
        Some(Packet::of(stream, stream.sent_format()?))
    }
}

/// Where a packet and its copies arrive.
#[derive(Default)]
struct Arrivals {
    listeners: BTreeSet<Party>,
    recordings: BTreeSet<(NodeId, CallId, u128)>,
    /// The ends that would report a digit.
    detectors: Vec<(NodeId, CallId, EndId)>,
}

struct Tracer<'a> {
    simulation: &'a Simulation,
    streams: &'a [LineStream<'a>],
    arrivals: Arrivals,
}

impl Tracer<'_> {
    fn follow(&mut self, packet: Option<Packet>, hops: u32) {
        match packet.filter(|_| hops < HOPS_MAX) {
            Some(packet) if node_at(packet.to).is_some() => drop(self.enter_node(&packet, hops + 1)),
            Some(packet) => self.enter_device(&packet, hops + 1),
            None => {}
        }
    }

    fn enter_device(&mut self, packet: &Packet, hops: u32) {
        let Some(line) = self.streams.iter().find(|line| line.stream.local.address == packet.to) else {
            return;
        };
        let Stream { local, remote } = line.stream;
        let is_known =
            local.formats.iter().any(|(number, codec)| *number == packet.number && *codec == packet.codec);
        if !(is_known && line.stream.receives() && packet.key == remote.key() && packet.codec != EVENTS) {
            return;
        }
        match line.relays_to {
            Some(onward) => self.follow(onward.and_then(Packet::of_audio), hops),
            None => drop(self.arrivals.listeners.insert(line.party)),
        }
    }

    fn enter_node(&mut self, packet: &Packet, hops: u32) -> Option<()> {
        let node = node_at(packet.to)?;
        let calls = self.simulation.processes.get(&node)?.node.owned();
        let (call, session, end) = calls.iter().find_map(|(id, call)| {
            let end = call
                .media
                .plan
                .ends
                .iter()
                .find(|end| call.media.address(end.end).port() == packet.to.port())?;
            Some((*id, &call.media, end))
        })?;
        let is_known = end
            .remote
            .map(|remote| remote.ip())
            .into_iter()
            .chain(end.sip_source)
            .any(|host| host == packet.from.ip());
        let is_readable = packet.key == end.srtp.map(|keys| key_of(&keys.theirs));
        let payload = end.payloads.iter().find(|payload| payload.number == packet.number);
        if !(end.may_send && is_known && is_readable && (payload.is_some() || end.payloads.is_empty())) {
            return None;
        }
        let (plan, is_event) = (&session.plan, packet.codec == EVENTS);
        let is_decoded = payload.is_some_and(|payload| codec_of(payload) == packet.codec);
        let detects = is_decoded
            && (end.extracts_tones || plan.processors.contains(&ProcessorPlan::DtmfDetector { of: end.end }));
        if detects || (is_event && end.dtmf_payload_type == Some(packet.number)) {
            self.arrivals.detectors.push((node, call, end.end));
        }
        for sink in plan.ends.iter().filter(|sink| plan.source_of(sink.end) == Some(end.end)) {
            if is_event
                || !plan.processors.contains(&ProcessorPlan::Transcoder { from: end.end, to: sink.end })
            {
                self.follow(session.relayed(packet, end, sink), hops);
            }
        }
        if is_event || !is_decoded {
            return None;
        }
        self.arrivals
            .recordings
            .extend(session.recordings_of(end.end).map(|recording| (node, call, recording)));
        for processor in &plan.processors {
            match processor {
                ProcessorPlan::Transcoder { from, to } if *from == end.end => {
                    self.follow(session.encoded(*to), hops)
                }
                ProcessorPlan::Participant { end: own, .. } if *own == end.end => {
                    self.mix(node, processor, hops)
                }
                _ => {}
            }
        }
        None
    }

    /// A conference spans the sessions of one node.
    fn mix(&mut self, node: NodeId, speaker: &ProcessorPlan, hops: u32) {
        let ProcessorPlan::Participant { conference: own, says, .. } = speaker else { return };
        for (call, owned) in
            self.simulation.processes.get(&node).into_iter().flat_map(|process| process.node.owned())
        {
            for listener in owned.media.plan.processors.iter().filter(|other| !std::ptr::eq(*other, speaker))
            {
                let ProcessorPlan::Participant { end, conference, hears, .. } = listener else { continue };
                let is_heard = match says {
                    SpeakMode::All => *hears != ListenMode::Nothing,
                    SpeakMode::Whisper => *hears == ListenMode::AllAndWhispers,
                    SpeakMode::Nothing => false,
                };
                // One channel of a recording may have the mix that the other channel's party hears.
                if conference == own && *says == SpeakMode::All {
                    let recordings =
                        owned.media.plan.processors.iter().filter_map(|processor| match processor {
                            ProcessorPlan::CallRecorder { of, recording } if of.contains(end) => {
                                let is_first = of.first() == Some(end);
                                let has_mix = of.contains(&EndId::CONFERENCE)
                                    || (is_first && *hears == ListenMode::All);
                                owned.media.recordings.get(recording).copied().filter(|_| has_mix)
                            }
                            _ => None,
                        });

                    self.arrivals.recordings.extend(recordings.map(|recording| (node, *call, recording)));
                }
                if conference == own && is_heard {
                    self.follow(owned.media.encoded(*end), hops);
                }
            }
        }
    }
}

impl Simulation {
    fn trace_packet(&self, streams: &[LineStream<'_>], packet: Option<Packet>) -> Arrivals {
        let mut tracer = Tracer { simulation: self, streams, arrivals: Arrivals::default() };
        tracer.follow(packet, 0);
        tracer.arrivals
    }

    pub(super) fn set_media(&mut self, node: NodeId, call: CallId, plan: MediaPlan) {
        self.note(|| format!("node {node} plans for {call} {plan:?}"));
        let Some(session) = self.process(node).node.media_mut(call) else {
            return;
        };
        let former: Vec<u32> = session.clips().collect();
        session.plan = plan;
        let begun: Vec<u32> = session.clips().filter(|clip| !former.contains(clip)).collect();
        let mut digits = Vec::new();
        for end in &session.plan.ends {
            let Some(dtmf) = &end.outgoing_dtmf else { continue };
            let new = dtmf.total.saturating_sub(session.digits.insert(end.end, dtmf.total).unwrap_or(0));
            let new = dtmf.latest.chars().skip(dtmf.latest.len().saturating_sub(new.try_into().unwrap_or(0)));
            digits.push((
                session.packet(end, dtmf.payload.number, &codec_of(&dtmf.payload)),
                new.collect::<String>(),
            ));
        }
        if !begun.is_empty() {
            self.prompts_end_ms = self.scheduler.now_ms() + CLIP_MS;
        }
        begun
            .into_iter()
            .for_each(|clip| self.scheduler.schedule(CLIP_MS, super::Event::ClipEnds(node, call, clip)));
        digits.into_iter().for_each(|(packet, digits)| self.report_digits(packet, &digits));
    }

    pub(super) fn send_digits(&mut self, Digits { stream, method, digits }: &Digits) {
        let events = stream.remote.number_of(EVENTS).filter(|_| *method == Dtmf::Events);
        let format = stream.sent_format().map(|audio| events.map_or(audio, |number| (number, EVENTS)));
        self.report_digits(format.map(|format| Packet::of(stream, format)), digits);
    }

    fn report_digits(&mut self, packet: Option<Packet>, digits: &str) {
        for (node, call, end) in self.trace_packet(&self.devices.streams(), packet).detectors {
            for digit in digits.chars() {
                self.later(ACCESS_MS, node, Event::Input(call, None, Box::new(Input::Dtmf { end, digit })));
            }
        }
    }

    pub(super) fn observe_media(&self, seen: &mut Observation) {
        let streams = self.devices.streams();
        let mut recordings = BTreeMap::<_, BTreeSet<Party>>::new();
        for line in streams.iter().filter(|line| line.relays_to.is_none()) {
            let arrivals = self.trace_packet(&streams, Packet::of_audio(line.stream));
            let others = arrivals.listeners.into_iter().filter(|listener| *listener != line.party);
            seen.hears.extend(others.map(|listener| (listener, line.party)));
            for recording in arrivals.recordings {
                recordings.entry(recording).or_default().insert(line.party);
            }
        }
        for ((node, call, _), voices) in recordings {
            seen.recordings.extend(
                self.call(node, call).map(|owned| (self.tenant_of_id(owned.machine.tenant()), voices)),
            );
        }
        for session in
            self.processes.values().flat_map(|process| process.node.owned().values()).map(|call| &call.media)
        {
            for processor in &session.plan.processors {
                if let ProcessorPlan::Player { to, clip: Some(clip) }
                | ProcessorPlan::Filler { to, clip: Some(clip), .. } = processor
                    && clip.segments.iter().any(|segment| segment.name.ends_with("hold-music"))
                {
                    seen.hear_music.extend(self.trace_packet(&streams, session.encoded(*to)).listeners);
                }
            }
        }
    }
}
