//! Follows a 6 kHz tone from RTP to RTP through the player, the transcoder, the recorder and a conference.

use std::net::SocketAddr;

use super::Relay;
use crate::audio::{Audio, encode_wav};
use crate::band::tests::{level, tone};
use crate::band::{Band, Pcm};
use crate::codec::{Coding, Decoded, Decoder, ENCODED_MAX, Encoder};
use crate::conference::ConferenceMixers;
use crate::packet::{self, HEADER_LEN, Header};
use crate::plan::{
    AudioSegment, Clip, ConferenceId, EndId, EndPlan, ListenMode, MediaPlan, PayloadType, ProcessorPlan,
    SpeakMode,
};
use crate::processor::{Event, FRAME_US};
use crate::stream::StreamSeed;
use crate::track::Track;

const A: EndId = EndId(0);
const B: EndId = EndId(1);
const HIGH: f64 = 6_000.0;
/// Where a careless conversion to 8 kHz would put the high tone.
const ALIAS: f64 = 2_000.0;
const WIDEBAND: [&str; 2] = ["G722", "opus"];

/// A party that sends one second of a tone, and keeps what it receives.
struct Party {
    payload: PayloadType,
    coding: Coding,
    voice: Vec<i16>,
    encoder: Encoder,
    decoder: Decoder,
    heard: Vec<i16>,
}

impl Party {
    fn new(codec: &str, hertz: f64) -> Party {
        let mut payload = PayloadType::new(96, codec, 8_000);
        if codec == "opus" {
            (payload.codec.clock_rate, payload.codec.channels) = (48_000, 2);
        }
        let coding = Coding::of(&payload.codec).unwrap();
        let (encoder, decoder) = (Encoder::new(coding), Decoder::new(coding));
        Party { payload, coding, voice: tone(coding.band(), hertz), encoder, decoder, heard: Vec::new() }
    }

    fn send(&mut self, relay: &mut Relay, end: EndId, number: u16) {
        let band = self.coding.band();
        let frame = Pcm::new(band, self.voice[usize::from(number) * band.frame_len()..].iter().copied());
        let mut bytes = [0x80; HEADER_LEN + ENCODED_MAX];
        let len = HEADER_LEN + self.encoder.encode(&frame, &mut bytes[HEADER_LEN..]);
        let timestamp = u32::from(number) * self.payload.codec.clock_rate / 50;
        packet::write(
            Header { marker: false, payload_type: 96, sequence: number, timestamp, ssrc: 1 },
            &mut bytes,
        );
        relay.handle_rtp(time(number), end, address(), &bytes[..len]).unwrap();
    }

    fn receive(&mut self, bytes: &[u8]) {
        let mut audio = Decoded::default();
        self.decoder.decode(packet::payload(bytes), &mut audio);
        self.heard.extend(if audio.wide.is_empty() { audio.narrow } else { audio.wide });
    }

    #[track_caller]
    fn assert_hears(&self, present: &[f64], absent: &[f64]) {
        let level = |hertz: &f64| level(&self.heard, self.coding.band(), *hertz);
        let levels: Vec<f64> = present.iter().chain(absent).map(level).collect();
        let is_right = present.iter().all(|hertz| (0.6..1.2).contains(&level(hertz)))
            && absent.iter().all(|hertz| level(hertz) < 0.03);
        assert!(is_right, "{:?} should hear {present:?} and not {absent:?}: {levels:?}", self.coding);
    }
}

fn address() -> SocketAddr {
    SocketAddr::from(([192, 0, 2, 1], 4000))
}

fn time(frame: u16) -> u64 {
    u64::from(frame) * FRAME_US
}

fn session(parties: &[Party], processors: Vec<ProcessorPlan>) -> Relay {
    let mut relay = Relay::new(1);
    let end = |party: &Party| {
        let end = relay.add_end(StreamSeed { ssrc: 1, sequence: 0, timestamp: 0 }).unwrap();
        EndPlan { payloads: vec![party.payload.clone()], ..EndPlan::symmetric(end, Some(address())) }
    };
    let ends = parties.iter().map(end).collect();
    relay.apply(0, &MediaPlan { ends, processors, ..MediaPlan::default() });
    relay
}

/// Runs one session for a second, and returns what it recorded.
fn run(parties: &mut [Party], processors: Vec<ProcessorPlan>) -> Track {
    let (mut relay, mut mixers, mut out) =
        (session(parties, processors), ConferenceMixers::default(), [0; 512]);
    for number in 0..50 {
        (0..).zip(&mut *parties).for_each(|(end, party)| party.send(&mut relay, EndId(end), number));
        relay.feed_conferences(&mut mixers);
        mixers.mix(|_, _| {});
        while let Some((to, len)) = relay
            .poll_conference_packet(time(number), &mut mixers, &mut out)
            .or_else(|| relay.poll_packet(time(number), &mut out))
        {
            parties[usize::try_from(to.end.0).unwrap()].receive(&out[..len]);
        }
        mixers.next_frame();
    }
    let recorded = |event| if let Event::Recorded { audio, .. } = event { Some(audio) } else { None };
    Track::join(&std::iter::from_fn(|| relay.poll_event()).filter_map(recorded).collect::<Vec<_>>())
}

/// A party that has listened to a prompt.
fn played(audio: &Audio, codec: &str) -> Party {
    let segments = vec![AudioSegment { name: String::new(), samples: Some(audio.clone()) }];
    let clip = Some(Clip { id: 1, segments, repeats: true });
    let mut parties = [Party::new(codec, 0.0)];
    run(&mut parties, vec![ProcessorPlan::Player { to: A, clip }]);
    let [party] = parties;
    party
}

fn participants(count: u32) -> Vec<ProcessorPlan> {
    let participant = |end| ProcessorPlan::Participant {
        end: EndId(end),
        conference: ConferenceId("hall".into()),
        says: SpeakMode::All,
        hears: ListenMode::All,
        chimes: false,
        name: None,
    };
    (0..count).map(participant).collect()
}

#[test]
fn prompts_of_both_bands_play_in_every_codec() {
    let audio = |band, hertz| Audio { band, samples: tone(band, hertz).into() };
    for codec in WIDEBAND {
        played(&audio(Band::Wide, HIGH), codec).assert_hears(&[HIGH], &[ALIAS]);
        played(&audio(Band::Narrow, ALIAS), codec).assert_hears(&[ALIAS], &[HIGH]);
    }
    played(&audio(Band::Wide, 700.0), "PCMA").assert_hears(&[700.0], &[]);
    played(&audio(Band::Wide, HIGH), "PCMA").assert_hears(&[], &[ALIAS]);
}

#[test]
fn transcoding_keeps_the_narrower_band_of_the_two_codecs() {
    let both = || [(A, B), (B, A)].map(|(from, to)| ProcessorPlan::Transcoder { from, to }).to_vec();
    let mut parties = WIDEBAND.map(|codec| Party::new(codec, HIGH));
    run(&mut parties, both());
    parties.iter().for_each(|party| party.assert_hears(&[HIGH], &[ALIAS]));
    for codec in WIDEBAND {
        let mut parties = [Party::new(codec, HIGH), Party::new("PCMU", ALIAS)];
        run(&mut parties, both());
        parties[0].assert_hears(&[ALIAS], &[HIGH]);
        parties[1].assert_hears(&[], &[ALIAS]);
    }
}

#[test]
fn a_voicemail_message_is_stored_and_played_in_wideband() {
    for codec in WIDEBAND {
        let track =
            run(&mut [Party::new(codec, HIGH)], vec![ProcessorPlan::Recorder { of: A, recording: 1 }]);
        assert_eq!((track.narrow.len(), track.wide.len()), (8_000, 16_000));
        let (band, octets) = track.best(usize::MAX);
        let stored = Audio::from_wav(&encode_wav(octets, band, 1)).unwrap();
        played(&stored, "G722").assert_hears(&[HIGH], &[ALIAS]);
    }
}

#[test]
fn each_participant_hears_the_others_in_its_own_band() {
    let voices =
        [("G722", HIGH), ("opus", 700.0), ("PCMA", 1_100.0), ("G722", 0.0), ("opus", 0.0), ("PCMU", 0.0)];
    let mut parties = voices.map(|(codec, hertz)| Party::new(codec, hertz));
    run(&mut parties, participants(6));
    parties[0].assert_hears(&[700.0, 1_100.0], &[HIGH]);
    parties[1].assert_hears(&[HIGH, 1_100.0], &[700.0]);
    parties[2].assert_hears(&[700.0], &[1_100.0, ALIAS]);
    parties[3].assert_hears(&[HIGH, 700.0, 1_100.0], &[ALIAS]);
    parties[4].assert_hears(&[HIGH, 700.0, 1_100.0], &[ALIAS]);
    parties[5].assert_hears(&[700.0, 1_100.0], &[ALIAS]);
}

#[test]
fn a_g722_participant_who_starts_to_speak_hears_no_distortion() {
    let mut parties = [0.0, 0.0, 700.0].map(|hertz| Party::new("G722", hertz));
    parties[0].voice[8_000..].copy_from_slice(&tone(Band::Wide, 1_100.0)[8_000..]);
    run(&mut parties, participants(3));
    // Up to the first word both get the shared mix. Then the speaker's own encoder must continue it.
    let step = |heard: &[i16], at: usize| i32::from(heard[at]) - i32::from(heard[at - 160]);
    assert!(
        (7_000..10_000).all(|at| step(&parties[0].heard, at).abs() < 500),
        "the tone repeats every 10 ms"
    );
}

#[test]
fn a_wideband_conference_is_recorded_at_the_right_pitch() {
    let recorder = ProcessorPlan::CallRecorder { of: [A, EndId::CONFERENCE], recording: 1 };
    let mut parties = [Party::new("G722", 700.0), Party::new("G722", 1_100.0)];
    let Audio { band, samples } = run(&mut parties, [participants(2), vec![recorder]].concat()).to_audio();
    for (channel, hertz) in [(0, 700.0), (1, 1_100.0)] {
        let samples: Vec<i16> = samples.iter().skip(channel).step_by(2).copied().collect();
        assert!(level(&samples, band, hertz) > 0.9, "{hertz}");
    }
}

#[test]
fn a_conference_is_recorded_while_its_first_participant_does_not_hear_it() {
    let mut plans = participants(2);
    if let ProcessorPlan::Participant { hears, .. } = &mut plans[0] {
        *hears = ListenMode::Nothing;
    }
    plans.push(ProcessorPlan::CallRecorder { of: [A, EndId::CONFERENCE], recording: 1 });
    let mut parties = [700.0, 1_100.0].map(|hertz| Party::new("PCMA", hertz));
    let Audio { band, samples } = run(&mut parties, plans).to_audio();
    let others: Vec<i16> = samples.iter().skip(1).step_by(2).copied().collect();
    assert!(level(&others, band, 1_100.0) > 0.9);
}

#[test]
fn a_recording_of_a_barge_has_one_party_and_all_that_it_hears() {
    for (of, mixed) in [([A, B], 1), ([EndId::CONFERENCE, A], 0)] {
        let recorder = ProcessorPlan::CallRecorder { of, recording: 1 };
        let mut parties = [700.0, 1_100.0, 1_500.0].map(|hertz| Party::new("PCMA", hertz));
        let Audio { band, samples } =
            run(&mut parties, [participants(3), vec![recorder]].concat()).to_audio();
        let has_voices = |channel: usize| {
            let samples: Vec<i16> = samples.iter().skip(channel).step_by(2).copied().collect();
            [700.0, 1_100.0, 1_500.0].map(|hertz| level(&samples, band, hertz) > 0.6)
        };
        assert_eq!((has_voices(1 - mixed), has_voices(mixed)), ([true, false, false], [false, true, true]));
    }
}

#[test]
fn a_party_that_has_only_g729_is_recorded() {
    // One second of 700 Hz at the level of `tone`, from the encoder of bcg729.
    let encoded = include_bytes!("../../../../tests/data/tone-700.g729");
    let g729 = || Party { payload: PayloadType::new(18, "G729", 8_000), ..Party::new("PCMU", 0.0) };
    let mut relay =
        session(&[g729(), g729()], vec![ProcessorPlan::CallRecorder { of: [A, B], recording: 1 }]);
    for (number, frames) in (0..).zip(encoded.chunks(20)) {
        let (mut bytes, timestamp) = ([&[0x80; HEADER_LEN], frames].concat(), u32::from(number) * 160);
        packet::write(
            Header { marker: false, payload_type: 18, sequence: number, timestamp, ssrc: 1 },
            &mut bytes,
        );
        relay.handle_rtp(time(number), A, address(), &bytes).unwrap();
        assert!(relay.poll_packet(time(number), &mut [0; 512]).is_none());
    }
    relay.finish_processors();
    let recorded = |event| if let Event::Recorded { audio, .. } = event { Some(audio) } else { None };
    let pieces = Vec::from_iter(std::iter::from_fn(|| relay.poll_event()).filter_map(recorded));
    let Audio { band, samples } = Track::join(&pieces).to_audio();
    let level = level(&Vec::from_iter(samples.iter().step_by(2).copied()), band, 700.0);
    assert!((0.6..1.2).contains(&level), "{level}");
}
