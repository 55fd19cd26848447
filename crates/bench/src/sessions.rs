//! Measures sessions in which Tandem relays, generates, decodes or transcodes audio: CPU seconds per minute of each
//! kind, without system calls. Prints one JSON object.
//!
//! `tandem-bench sessions`
#![allow(clippy::print_stdout, clippy::expect_used, reason = "a benchmark prints its results, or fails")]

use std::net::SocketAddr;

use tandem_media::audio::Audio;
use tandem_media::band::Band;
use tandem_media::codec::G722Batch;
use tandem_media::conference::ConferenceMixers;
use tandem_media::packet::{Header, write};
use tandem_media::plan::{
    AudioSegment, Clip, ConferenceId, EndPlan, ListenMode, MediaPlan, PayloadType, ProcessorPlan, SpeakMode,
};
use tandem_media::relay::collector::{Arrival, Collector, Step};
use tandem_media::stream::StreamSeed;
use tandem_media::{EndId, Relay};

/// Frames of 20 ms in a minute.
const FRAMES_PER_MINUTE: u32 = 3_000;
/// A measurement is repeated for this long, because the kernel adds up CPU time only every few milliseconds.
const CPU_SECONDS_MIN: f64 = 0.3;

/// The CPU time of this thread in seconds. Other work on the machine does not count.
fn cpu_seconds() -> f64 {
    let statistics =
        std::fs::read_to_string("/proc/thread-self/schedstat").expect("Linux's scheduler statistics");
    let nanoseconds = statistics.split(' ').next().and_then(|first| first.parse::<f64>().ok());
    nanoseconds.expect("a number") / 1e9
}

/// The mean of repeated measurements.
fn mean(measure: impl Fn() -> f64) -> f64 {
    let (mut sum, mut count) = (0.0, 0.0);
    while sum < CPU_SECONDS_MIN {
        (sum, count) = (sum + measure(), count + 1.0);
    }
    sum / count
}

fn payload(name: &str) -> PayloadType {
    match name {
        "opus" => {
            let mut opus = PayloadType::new(107, "opus", 48_000);
            opus.codec.channels = 2;
            opus
        }
        "G722" => PayloadType::new(9, "G722", 8000),
        _ => PayloadType::new(8, "PCMA", 8000),
    }
}

fn session(codecs: &[&str], processors: Vec<ProcessorPlan>) -> Relay {
    let mut relay = Relay::new(1);
    let end = |(id, codec): (u32, &&str)| {
        let remote = SocketAddr::from(([192, 0, 2, 1], 4000));
        EndPlan { payloads: vec![payload(codec)], ..EndPlan::symmetric(EndId(id), Some(remote)) }
    };
    let ends: Vec<EndPlan> = (0..).zip(codecs).map(end).collect();
    for ssrc in (0..).take(ends.len()) {
        relay.add_end(StreamSeed { ssrc, sequence: 0, timestamp: 0 });
    }
    let plan = match &ends[..] {
        [one, other] if processors.is_empty() => MediaPlan::bridge(one.clone(), other.clone()),
        _ => MediaPlan { ends, processors, ..MediaPlan::default() },
    };
    relay.apply(0, &plan);
    relay
}

/// CPU seconds for one minute in which every end of a session sends audio. Opus ends send an Opus silence frame.
fn minute(codecs: &[&str], processors: Vec<ProcessorPlan>) -> f64 {
    let mut relay = session(codecs, processors);
    let mut packets: Vec<Vec<u8>> = codecs
        .iter()
        .map(|codec| {
            let audio = if *codec == "opus" {
                vec![0x08, 0xff, 0xfe]
            } else {
                (0..160).map(|at| at ^ 0x55).collect()
            };
            [&[0x80; 12][..], &audio].concat()
        })
        .collect();
    let (mut out, began) = (vec![0; 512], cpu_seconds());
    for frame in 0..FRAMES_PER_MINUTE {
        let now_us = u64::from(frame) * 20_000;
        for ((id, codec), packet) in (0..).zip(codecs).zip(&mut packets) {
            let (payload_type, ticks) = (payload(codec).number, if *codec == "opus" { 960 } else { 160 });
            let [.., high, low] = frame.to_be_bytes();
            let sequence = u16::from_be_bytes([high, low]);
            let header = Header {
                marker: false,
                payload_type,
                sequence,
                timestamp: frame.wrapping_mul(ticks),
                ssrc: id + 7,
            };
            write(header, packet);
            let from = SocketAddr::from(([192, 0, 2, 1], 4000));
            let mut fan_out =
                relay.handle_rtp(now_us, EndId(id), from, packet).expect("the packet is accepted");
            while relay.forward(&mut fan_out, packet).is_some() {}
        }
        while relay.poll_packet(now_us, &mut out).is_some() {}
        while relay.poll_event().is_some() {}
    }
    cpu_seconds() - began
}

/// The sessions of one worker, and the collector through which their packets pass.
struct Worker {
    relays: Vec<Relay>,
    collector: Collector<()>,
    out: Vec<u8>,
    sent: usize,
}

impl Worker {
    fn release_if_due(&mut self, now_us: u64) {
        if let Some(due_us) = self.collector.due_us().filter(|due_us| *due_us <= now_us) {
            self.release(due_us);
        }
    }

    fn release(&mut self, now_us: u64) {
        while let Some((Arrival { session, end, at_us, .. }, step)) = self.collector.next_step(now_us) {
            let relay = self.relays.get_mut(session).expect("a session");
            match step {
                Step::Receive(packet, batch) => {
                    let from = SocketAddr::from(([192, 0, 2, 1], 4000));
                    let mut fan_out =
                        relay.handle_rtp_with(at_us, end, from, packet, batch).expect("accepted");
                    while relay.forward(&mut fan_out, packet).is_some() {}
                }
                Step::Queue(batch) => relay.queue_frames(end, batch),
                Step::Send(now_us, batch) => {
                    self.sent +=
                        std::iter::from_fn(|| relay.poll_packet_with(now_us, &mut self.out, batch)).count();
                }
            }
        }
    }

    fn round(&mut self, now_us: u64) {
        self.release(now_us);
        for relay in &mut self.relays {
            while relay.poll_packet_with(now_us, &mut self.out, &G722Batch::default()).is_some() {}
        }
    }
}

/// The arrivals in each 20 ms of one second, in order. Each phone has its own phase, and up to 2 ms of jitter.
fn arrivals(calls: usize) -> Vec<Vec<Arrival<()>>> {
    let mut state = 1_u64;
    let mut random = |below: u64| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (state >> 33) % below
    };
    let ends = (0..calls).flat_map(|session| [(session, EndId(0)), (session, EndId(1))]);
    let phones: Vec<_> =
        ends.map(|(session, end)| Arrival { session, end, at_us: random(20_000), via: () }).collect();
    let frame = |_| {
        let late = |phone: &Arrival<()>| Arrival { at_us: (phone.at_us + random(2_000)) % 20_000, ..*phone };
        let mut frame: Vec<_> = phones.iter().map(late).collect();
        frame.sort_by_key(|arrival| arrival.at_us);
        frame
    };
    (0..50).map(frame).collect()
}

/// CPU seconds for one minute of 100 calls between G.711 and G.722 on one worker, from ten seconds of them.
fn g722_minute(transcoders: &[ProcessorPlan]) -> f64 {
    const CALLS: usize = 100;
    const FRAMES: u16 = 500;
    let relays = (0..CALLS).map(|_| session(&["PCMA", "G722"], transcoders.to_vec())).collect();
    let mut worker = Worker { relays, collector: Collector::default(), out: vec![0; 512], sent: 0 };
    let mut packet: Vec<u8> = [0x80; 12].into_iter().chain((0..160).map(|at| at ^ 0x55)).collect();
    let (arrivals, began) = (arrivals(CALLS), cpu_seconds());
    for (sequence, frame) in (0..FRAMES).zip(arrivals.iter().cycle()) {
        let (start_us, timestamp) = (u64::from(sequence) * 20_000, u32::from(sequence) * 160);
        for arrival in frame {
            let arrival = Arrival { at_us: start_us + arrival.at_us, ..*arrival };
            let payload_type = if arrival.end == EndId(0) { 8 } else { 9 };
            write(Header { marker: false, payload_type, sequence, timestamp, ssrc: 7 }, &mut packet);
            worker.release_if_due(arrival.at_us);
            worker.collector.push(worker.relays.get(arrival.session).expect("a session"), arrival, &packet);
            worker.release_if_due(arrival.at_us);
        }
        worker.round(start_us + 20_000);
    }
    assert_eq!(worker.sent, 2 * CALLS * usize::from(FRAMES), "every packet is transcoded");
    (cpu_seconds() - began) * f64::from(FRAMES_PER_MINUTE) / f64::from(FRAMES)
}

/// CPU seconds for one minute of a conference with three active speakers. Each participant has its own session.
fn conference(codec: &str, members: usize) -> f64 {
    let end = EndId(0);
    let samples = (0..8_000_i16).map(|at| (at.wrapping_mul(37) % 9_000) - 4_500).collect();
    let samples = Some(Audio { band: Band::Narrow, samples });
    let clip =
        Some(Clip { id: 1, segments: vec![AudioSegment { name: String::new(), samples }], repeats: true });
    let mut speaker = session(&[codec], vec![ProcessorPlan::Player { to: end, clip }]);
    let mut out = vec![0; 512];
    let mut next_packet = |frame: u32| {
        let len = speaker.poll_packet(u64::from(frame) * 20_000, &mut out).map_or(0, |(_, len)| len);
        out.iter().take(len).copied().collect()
    };
    let packets: Vec<Vec<u8>> = (0..FRAMES_PER_MINUTE).map(&mut next_packet).collect();
    let participant = ProcessorPlan::Participant {
        end,
        conference: ConferenceId("hall".into()),
        says: SpeakMode::All,
        hears: ListenMode::All,
        chimes: true,
        name: None,
    };
    let mut sessions: Vec<Relay> =
        (0..members).map(|_| session(&[codec], vec![participant.clone()])).collect();
    let (mut mixers, mut delivered, mut out, began) =
        (ConferenceMixers::default(), 0, vec![0; 512], cpu_seconds());
    for (now_us, packet) in (0..).step_by(20_000).zip(&packets) {
        // The other participants suppress silence and send no packets.
        for session in sessions.iter_mut().take(3) {
            session.handle_rtp(now_us, end, SocketAddr::from(([192, 0, 2, 1], 4000)), packet);
        }
        sessions.iter_mut().for_each(|session| session.feed_conferences(&mut mixers));
        mixers.mix(|_, _| {});
        for session in &mut sessions {
            delivered += usize::from(session.poll_conference_packet(now_us, &mut mixers, &mut out).is_some());
        }
        mixers.next_frame();
    }
    assert_eq!(delivered, members * packets.len(), "every participant receives every frame");
    cpu_seconds() - began
}

pub(crate) fn main() {
    let caller = EndId(0);
    // The built-in prompts are wideband.
    let prompt = Audio { band: Band::Wide, samples: (0..16_000).map(|at| at % 1_000).collect() };
    let segments = vec![AudioSegment { name: String::new(), samples: Some(prompt) }];
    let clip = Some(Clip { id: 1, segments, repeats: true });
    let menu = vec![ProcessorPlan::Player { to: caller, clip }, ProcessorPlan::DtmfDetector { of: caller }];
    let recording = [&menu[..], &[ProcessorPlan::Recorder { of: caller, recording: 1 }]].concat();
    let both = [(0, 1), (1, 0)]
        .map(|(from, to)| ProcessorPlan::Transcoder { from: EndId(from), to: EndId(to) })
        .to_vec();
    let hundred = |codecs: &[&str], plans: &[ProcessorPlan]| 100.0 * mean(|| minute(codecs, plans.to_vec()));
    let mut results = vec![
        ("relay_100".to_owned(), hundred(&["PCMA", "PCMA"], &[])),
        ("menu_100".to_owned(), hundred(&["PCMA"], &menu)),
        ("recording_100".to_owned(), hundred(&["PCMA"], &recording)),
        ("g722_100".to_owned(), mean(|| g722_minute(&both))),
        ("opus_100".to_owned(), hundred(&["PCMA", "opus"], &both)),
    ];
    for (name, codec) in [("room", "PCMA"), ("room_g722", "G722"), ("room_opus", "opus")] {
        let room = |members| (format!("{name}_{members}"), mean(|| conference(codec, members)));
        results.extend([10, 50, 100].map(room));
    }
    let fields: Vec<String> =
        results.iter().map(|(name, seconds)| format!("\"{name}\":{seconds:.4}")).collect();
    println!("{{{}}}", fields.join(","));
}
