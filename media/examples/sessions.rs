//! Measures sessions in which Tandem generates, decodes or transcodes audio: CPU seconds per minute of each kind,
//! without system calls. Prints one JSON object.
//!
//! `cargo run --release -p tandem-media --example sessions`
#![allow(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    clippy::print_stdout,
    reason = "a benchmark reads the clock and prints its results"
)]

use std::net::SocketAddr;
use std::time::Instant;

use tandem_media::conference::ConferenceMixers;
use tandem_media::packet::{Header, write};
use tandem_media::plan::{
    AudioSegment, Clip, ConferenceId, EndPlan, ListenMode, MediaPlan, PayloadType, ProcessorPlan, SpeakMode,
};
use tandem_media::stream::StreamSeed;
use tandem_media::{EndId, Relay};

/// Frames of 20 ms in a minute.
const FRAMES_PER_MINUTE: u32 = 3_000;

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
    relay.apply(0, &MediaPlan { ends, processors, ..MediaPlan::default() });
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
    let (mut out, began) = (vec![0; 512], Instant::now());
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
            relay.handle_rtp(now_us, EndId(id), SocketAddr::from(([192, 0, 2, 1], 4000)), packet);
        }
        while relay.poll_packet(now_us, &mut out).is_some() {}
        while relay.poll_event().is_some() {}
    }
    began.elapsed().as_secs_f64()
}

/// CPU seconds for one minute of a conference with three active speakers. Each participant has its own session.
fn conference(codec: &str, members: usize) -> f64 {
    let end = EndId(0);
    let samples = Some((0..8_000).map(|at| (at * 37 % 9_000) - 4_500).collect());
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
        (ConferenceMixers::default(), 0, vec![0; 512], Instant::now());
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
    began.elapsed().as_secs_f64()
}

fn main() {
    let caller = EndId(0);
    let segments =
        vec![AudioSegment { name: String::new(), samples: Some((0..8_000).map(|at| at % 1_000).collect()) }];
    let clip = Some(Clip { id: 1, segments, repeats: true });
    let menu = vec![ProcessorPlan::Player { to: caller, clip }, ProcessorPlan::DtmfDetector { of: caller }];
    let recording = [&menu[..], &[ProcessorPlan::Recorder { of: caller, recording: 1 }]].concat();
    let both = [(0, 1), (1, 0)]
        .map(|(from, to)| ProcessorPlan::Transcoder { from: EndId(from), to: EndId(to) })
        .to_vec();
    let hundred = |minute: f64| minute * 100.0;
    println!(
        "{{\"menu_100\":{:.3},\"recording_100\":{:.3},\"g722_100\":{:.3},\"opus_100\":{:.3},\"room_10\":{:.3},\
         \"room_50\":{:.3},\"room_100\":{:.3},\"room_opus_10\":{:.3},\"room_opus_50\":{:.3},\"room_opus_100\":{:.3}}}",
        hundred(minute(&["PCMA"], menu)),
        hundred(minute(&["PCMA"], recording)),
        hundred(minute(&["PCMA", "G722"], both.clone())),
        hundred(minute(&["PCMA", "opus"], both)),
        conference("PCMA", 10),
        conference("PCMA", 50),
        conference("PCMA", 100),
        conference("opus", 10),
        conference("opus", 50),
        conference("opus", 100),
    );
}
