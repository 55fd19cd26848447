//! Conference mixing. Each [participant](crate::plan::ProcessorPlan::Participant) hears all the others, across
//! sessions.
//!
//! The media worker that owns the sessions also owns the mixers, and runs three steps every 20 ms: participants
//! contribute their audio ([`Relay::feed_conferences`](crate::Relay::feed_conferences)), the mixers
//! [add](ConferenceMixers::mix) the audio from other workers, and participants receive the result
//! ([`Relay::poll_conference_packet`](crate::Relay::poll_conference_packet)). Silent participants all receive the same
//! mix, which is encoded once per codec.
//!
//! Each participant speaks and listens in the [band](crate::band) of its codec, and each band has its own sum. Where
//! the bands meet, the mixer resamples each sum once and adds it to the other. A conference in one band never
//! resamples.

mod sums;

use std::collections::{BTreeMap, VecDeque};

use self::sums::BandCrossing;
pub use self::sums::MixedFrame;
use crate::audio::Audio;
use crate::band::{Band, Pcm};
use crate::codec::{Coding, ENCODED_MAX, Encoder};
use crate::plan::ConferenceId;

/// Maximum number of queued frames from another worker. A longer queue would add permanent delay.
const QUEUED_MAX: usize = 4;

/// The conference mixers of one media worker.
#[derive(Debug, Default)]
pub struct ConferenceMixers(BTreeMap<ConferenceId, ConferenceMixer>);

/// The mixer of one conference on one worker.
#[derive(Debug, Default)]
pub(crate) struct ConferenceMixer {
    audio: MixedFrame,
    has_audio: bool,
    /// Frames from other workers that have not been mixed yet, by worker.
    remote_frames: Vec<(usize, VecDeque<MixedFrame>)>,
    chime: Option<Chime>,
    /// Recorded names of joining participants, each with its playback position.
    names: VecDeque<(Audio, usize)>,
    /// Whether this worker has narrowband and wideband participants in the current frame.
    has_narrow: bool,
    has_wide: bool,
    /// Carry each band's sum to the participants of the other band.
    widening: BandCrossing,
    narrowing: BandCrossing,
    /// Number of participants with join and leave chimes, in the current and in the previous frame.
    chiming: [usize; 2],
    /// The mix for silent participants, one entry per codec.
    shared: Vec<SharedMix>,
}

/// The mix that silent participants share, encoded in one codec.
#[derive(Debug)]
struct SharedMix {
    coding: Coding,
    encoder: Encoder,
    octets: [u8; ENCODED_MAX],
    /// Length of the current frame, once it has been encoded.
    len: Option<usize>,
}

impl ConferenceMixers {
    /// Whether this worker has no conferences.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Call after all local participants have contributed. Passes each local sum to `publish` for the other workers,
    /// then adds the frames received from them.
    pub fn mix(&mut self, mut publish: impl FnMut(&ConferenceId, &MixedFrame)) {
        self.0.retain(|_, mixer| mixer.has_narrow || mixer.has_wide || mixer.chiming != [0, 0]);
        for (id, mixer) in &mut self.0 {
            mixer.play_chime();
            mixer.play_names();
            if mixer.has_audio {
                publish(id, &mixer.audio);
            }
            for (_, frames) in &mut mixer.remote_frames {
                frames.pop_front().iter().for_each(|audio| mixer.audio.add(audio));
            }
            mixer.cross_bands();
        }
    }

    /// Resets the mixers for the next frame. Call after all participants have received the current one.
    pub fn next_frame(&mut self) {
        for mixer in self.0.values_mut() {
            (mixer.audio, mixer.has_audio) = (MixedFrame::default(), false);
            (mixer.has_narrow, mixer.has_wide, mixer.chiming) = (false, false, [0, mixer.chiming[0]]);
            mixer.shared.iter_mut().for_each(|shared| shared.len = None);
        }
    }

    /// Queues a frame from another worker, if this worker has participants in that conference.
    pub fn receive_remote(&mut self, id: &ConferenceId, worker: usize, audio: MixedFrame) {
        let Some(mixer) = self.0.get_mut(id) else { return };
        if !mixer.remote_frames.iter().any(|(known, _)| *known == worker) {
            mixer.remote_frames.push((worker, VecDeque::with_capacity(QUEUED_MAX + 1)));
        }
        if let Some((_, frames)) = mixer.remote_frames.iter_mut().find(|(known, _)| *known == worker) {
            frames.push_back(audio);
            let too_many = frames.len().saturating_sub(QUEUED_MAX);
            frames.drain(..too_many);
        }
    }

    /// Returns the mixer of a conference, creating it if necessary.
    pub(crate) fn get_or_create(&mut self, id: &ConferenceId) -> &mut ConferenceMixer {
        self.0.entry(id.clone()).or_default()
    }

    pub(crate) fn get_mut(&mut self, id: &ConferenceId) -> Option<&mut ConferenceMixer> {
        self.0.get_mut(id)
    }
}

impl ConferenceMixer {
    /// Counts one participant. With `chimes`, its joining and leaving trigger a chime.
    pub(crate) fn add_participant(&mut self, band: Band, chimes: bool) {
        *(if band == Band::Wide { &mut self.has_wide } else { &mut self.has_narrow }) = true;
        self.chiming[0] += usize::from(chimes);
    }

    pub(crate) fn add_audio(&mut self, audio: &Pcm, is_whisper: bool) {
        self.audio.add_samples(audio, is_whisper);
        self.has_audio = true;
    }

    /// Adds each band's sum to the other, if that has listeners. A speaker's audio never returns to its own band.
    fn cross_bands(&mut self) {
        let widened = self.widening.convert(&self.audio, Band::Narrow, self.has_wide);
        let narrowed = self.narrowing.convert(&self.audio, Band::Wide, self.has_narrow);
        for [public, whisper] in widened.iter().chain(&narrowed) {
            self.audio.add_samples(public, false);
            self.audio.add_samples(whisper, true);
        }
    }

    /// Queues the recorded name of a joining participant. Names play one after another.
    pub(crate) fn announce(&mut self, name: Audio) {
        self.names.push_back((name, 0));
    }

    /// Plays the next recorded name once the chime has finished.
    fn play_names(&mut self) {
        let Some((name, at)) = self.names.front_mut().filter(|_| self.chime.is_none()) else { return };
        let frame = Pcm::new(name.band, name.samples.iter().skip(*at).copied());
        *at += frame.len();
        if *at >= name.samples.len() {
            self.names.pop_front();
        }
        self.add_audio(&frame, false);
    }

    /// Plays a chime when a participant has joined or left.
    fn play_chime(&mut self) {
        let [now, before] = self.chiming;
        if now != before {
            self.chime = Some(Chime { rises: now > before, at: 0 });
        }
        if let Some(chime) = &mut self.chime {
            let frame = Pcm::new(Band::Narrow, std::iter::repeat_with(|| chime.next()));
            if chime.is_over() {
                self.chime = None;
            }
            self.add_audio(&frame, false);
        }
    }

    /// The mix minus a participant's own audio.
    pub(crate) fn mix_minus(&self, own: &Pcm, hears_whispers: bool) -> Pcm {
        self.audio.minus(own, hears_whispers)
    }

    /// The full mix, as a silent participant hears it.
    pub(crate) fn full_mix(&self, band: Band, hears_whispers: bool) -> Pcm {
        self.audio.minus(&Pcm::silence(band), hears_whispers)
    }

    /// The full mix without whispers, encoded at most once per frame and codec, and its encoder.
    pub(crate) fn encoded_mix(&mut self, coding: Coding) -> Option<(&[u8], &Encoder)> {
        if !self.shared.iter().any(|shared| shared.coding == coding) {
            let (encoder, octets) = (Encoder::new(coding), [0; ENCODED_MAX]);
            self.shared.push(SharedMix { coding, encoder, octets, len: None });
        }
        let SharedMix { encoder, octets, len, .. } =
            self.shared.iter_mut().find(|shared| shared.coding == coding)?;
        let mix = || self.audio.minus(&Pcm::silence(coding.band()), false);
        let len = *len.get_or_insert_with(|| encoder.encode(&mix(), octets));
        Some((octets.get(..len)?, encoder))
    }
}

/// Two notes: rising for a join, falling for a leave.
#[derive(Debug)]
struct Chime {
    rises: bool,
    /// Index of the next sample.
    at: u32,
}

/// Length of each note in samples.
const NOTE_SAMPLES: u32 = 960;

impl Chime {
    fn next(&mut self) -> i16 {
        let hertz = if self.rises == (self.at >= NOTE_SAMPLES) { 880.0 } else { 587.0 };
        let turn = f64::from(self.at) / 8_000.0 * hertz * std::f64::consts::TAU;
        let fades = 1.0 - f64::from(self.at % NOTE_SAMPLES) / f64::from(NOTE_SAMPLES);
        self.at += 1;
        #[expect(clippy::cast_possible_truncation, reason = "the amplitude is at most 3,000")]
        let sample = (turn.sin() * 3_000.0 * fades) as i16;
        sample
    }

    fn is_over(&self) -> bool {
        self.at >= 2 * NOTE_SAMPLES
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn conference_id() -> ConferenceId {
        ConferenceId("hall".into())
    }

    fn constant(sample: i16) -> Pcm {
        Pcm::new(Band::Narrow, std::iter::repeat(sample))
    }

    fn speak(mixer: &mut ConferenceMixer, sample: i16, is_whisper: bool) {
        mixer.add_participant(Band::Narrow, false);
        mixer.add_audio(&constant(sample), is_whisper);
    }

    #[test]
    fn a_whisper_from_another_worker_crosses_the_bands_and_stays_a_whisper() {
        let (mut mixers, mut remote) = (ConferenceMixers::default(), MixedFrame::default());
        remote.add_samples(&Pcm::new(Band::Wide, std::iter::repeat(300)), true);
        speak(mixers.get_or_create(&conference_id()), 20, false);
        mixers.receive_remote(&conference_id(), 1, remote);
        mixers.mix(|_, _| {});
        let mixer = mixers.get_mut(&conference_id()).unwrap();
        assert_eq!([false, true].map(|whispers| mixer.mix_minus(&constant(20), whispers)[100]), [0, 300]);
    }

    #[test]
    fn participants_hear_each_other_and_a_whisper_reaches_only_its_listeners() {
        let mut mixers = ConferenceMixers::default();
        let mixer = mixers.get_or_create(&conference_id());
        speak(mixer, 100, false);
        speak(mixer, 20, false);
        speak(mixer, 3, true);
        mixers.mix(|_, _| {});
        let mixer = mixers.get_mut(&conference_id()).unwrap();
        assert_eq!(mixer.mix_minus(&constant(100), false)[0], 20);
        assert_eq!(mixer.mix_minus(&constant(20), true)[0], 103);
        assert_eq!(
            (mixer.full_mix(Band::Narrow, false)[0], mixer.full_mix(Band::Narrow, true)[0]),
            (120, 123)
        );
        mixers.next_frame();
        assert_eq!(mixers.get_mut(&conference_id()).unwrap().full_mix(Band::Narrow, true)[0], 0);
    }

    #[test]
    fn a_loud_mix_is_clipped() {
        let mut mixers = ConferenceMixers::default();
        (0..2).for_each(|_| speak(mixers.get_or_create(&conference_id()), i16::MAX, false));
        assert_eq!(mixers.get_or_create(&conference_id()).full_mix(Band::Narrow, false)[0], i16::MAX);
    }

    #[test]
    fn frames_from_other_workers_are_mixed_in_order_with_bounded_delay() {
        let mut mixers = ConferenceMixers::default();
        let audio = |sample| {
            let mut audio = MixedFrame::default();
            audio.add_samples(&constant(sample), false);
            audio
        };
        mixers.receive_remote(&conference_id(), 1, audio(9));
        let mut output = |before: &mut dyn FnMut(&mut ConferenceMixers)| {
            mixers.get_or_create(&conference_id()).add_participant(Band::Narrow, true);
            before(&mut mixers);
            mixers.mix(|_, _| {});
            let output = mixers.get_mut(&conference_id()).unwrap().full_mix(Band::Narrow, false)[0];
            mixers.next_frame();
            output
        };
        // The first frames contain the join chime.
        let chime: Vec<i16> = (0..12).map(|_| output(&mut |_| {})).collect();
        assert!(chime.iter().any(|sample| *sample != 0));
        assert_eq!(output(&mut |_| {}), 0, "a frame that arrived before the first join is dropped");
        let mut six = |mixers: &mut ConferenceMixers| {
            (1..=6).for_each(|sample| mixers.receive_remote(&conference_id(), 1, audio(sample)))
        };
        let first = output(&mut six);
        let next: Vec<i16> = (0..4).map(|_| output(&mut |_| {})).collect();
        assert_eq!((first, next), (3, vec![4, 5, 6, 0]));
    }

    #[test]
    fn names_follow_the_chime_one_after_the_other() {
        let mut mixers = ConferenceMixers::default();
        let mut output = |names: &[i16]| {
            let mixer = mixers.get_or_create(&conference_id());
            mixer.add_participant(Band::Narrow, true);
            names.iter().for_each(|sample| {
                mixer.announce(Audio { band: Band::Narrow, samples: [*sample; 160].into() })
            });
            mixers.mix(|_, _| {});
            let output = mixers.get_mut(&conference_id()).unwrap().full_mix(Band::Narrow, false)[7];
            mixers.next_frame();
            output
        };
        output(&[7, 9]);
        (0..11).for_each(|_| assert_ne!(output(&[]), 7));
        // The first name starts in the last frame of the chime.
        assert_eq!([output(&[]), output(&[])], [9, 0]);
    }

    #[test]
    fn joining_and_leaving_chime_and_an_empty_conference_is_removed() {
        let mut mixers = ConferenceMixers::default();
        let mut frame = |participants: usize| {
            (0..participants)
                .for_each(|_| mixers.get_or_create(&conference_id()).add_participant(Band::Narrow, true));
            let mut is_published = false;
            mixers.mix(|_, _| is_published = true);
            mixers.next_frame();
            (is_published, mixers.is_empty())
        };
        assert_eq!(frame(1), (true, false));
        assert!((0..11).all(|_| frame(1) == (true, false)));
        assert_eq!(frame(1), (false, false));
        assert_eq!(frame(2), (true, false));
        assert_eq!([frame(0), frame(0)], [(true, false), (false, true)]);
    }
}
