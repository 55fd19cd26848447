//! Conference mixing. Each [participant](crate::plan::ProcessorPlan::Participant) hears all the others, across
//! sessions.
//!
//! The media worker that owns the sessions also owns the mixers, and runs three steps every 20 ms: participants
//! contribute their audio ([`Relay::feed_conferences`](crate::Relay::feed_conferences)), the mixers
//! [add](ConferenceMixers::mix) the audio from other workers, and participants receive the result
//! ([`Relay::poll_conference_packet`](crate::Relay::poll_conference_packet)). Silent participants all receive the same
//! mix, which is encoded once per codec.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use crate::codec::{Coding, ENCODED_MAX, Encoder};
use crate::plan::ConferenceId;
use crate::processor::FRAME;

/// Maximum number of queued frames from another worker. A longer queue would add permanent delay.
const QUEUED_MAX: usize = 4;

/// The summed audio of a conference for 20 ms.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MixedFrame {
    /// Audio for all participants.
    pub public: [i32; FRAME],
    /// Audio only for participants who hear whispers.
    pub whisper: [i32; FRAME],
}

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
    names: VecDeque<(Arc<[i16]>, usize)>,
    /// Number of participants on this worker in the current frame.
    participants: usize,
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

impl Default for MixedFrame {
    fn default() -> Self {
        MixedFrame { public: [0; FRAME], whisper: [0; FRAME] }
    }
}

impl MixedFrame {
    fn add(&mut self, other: &MixedFrame) {
        self.public
            .iter_mut()
            .zip(&other.public)
            .for_each(|(sum, sample)| *sum = sum.saturating_add(*sample));
        self.whisper
            .iter_mut()
            .zip(&other.whisper)
            .for_each(|(sum, sample)| *sum = sum.saturating_add(*sample));
    }
}

impl ConferenceMixers {
    /// Whether this worker has no conferences.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Call after all local participants have contributed. Passes each local sum to `publish` for the other workers,
    /// then adds the frames received from them.
    pub fn mix(&mut self, mut publish: impl FnMut(&ConferenceId, &MixedFrame)) {
        self.0.retain(|_, mixer| mixer.participants > 0 || mixer.chiming != [0, 0]);
        for (id, mixer) in &mut self.0 {
            mixer.play_chime();
            mixer.play_names();
            if mixer.has_audio {
                publish(id, &mixer.audio);
            }
            for (_, frames) in &mut mixer.remote_frames {
                frames.pop_front().iter().for_each(|audio| mixer.audio.add(audio));
            }
        }
    }

    /// Resets the mixers for the next frame. Call after all participants have received the current one.
    pub fn next_frame(&mut self) {
        for mixer in self.0.values_mut() {
            (mixer.audio, mixer.has_audio) = (MixedFrame::default(), false);
            (mixer.participants, mixer.chiming) = (0, [0, mixer.chiming[0]]);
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
    /// Counts one participant and adds its audio, if any. With `chimes`, its joining and leaving trigger a chime.
    pub(crate) fn add_participant(&mut self, audio: Option<&[i16; FRAME]>, is_whisper: bool, chimes: bool) {
        self.participants += 1;
        self.chiming[0] += usize::from(chimes);
        if let Some(audio) = audio {
            let sum = if is_whisper { &mut self.audio.whisper } else { &mut self.audio.public };
            sum.iter_mut().zip(audio).for_each(|(sum, sample)| *sum += i32::from(*sample));
            self.has_audio = true;
        }
    }

    /// Queues the recorded name of a joining participant. Names play one after another.
    pub(crate) fn announce(&mut self, name: Arc<[i16]>) {
        self.names.push_back((name, 0));
    }

    /// Plays the next recorded name once the chime has finished.
    fn play_names(&mut self) {
        let Some((name, at)) = self.names.front_mut().filter(|_| self.chime.is_none()) else { return };
        let rest = name.get(*at..).unwrap_or_default();
        self.audio.public.iter_mut().zip(rest).for_each(|(sum, sample)| *sum += i32::from(*sample));
        self.has_audio = true;
        *at += FRAME;
        if *at >= name.len() {
            self.names.pop_front();
        }
    }

    /// Plays a chime when a participant has joined or left.
    fn play_chime(&mut self) {
        let [now, before] = self.chiming;
        if now != before {
            self.chime = Some(Chime { rises: now > before, at: 0 });
        }
        if let Some(chime) = &mut self.chime {
            self.audio.public.iter_mut().for_each(|sum| *sum += i32::from(chime.next()));
            self.has_audio = true;
            if chime.is_over() {
                self.chime = None;
            }
        }
    }

    /// The mix minus a participant's own audio.
    pub(crate) fn mix_minus(&self, own: &[i16; FRAME], hears_whispers: bool) -> [i16; FRAME] {
        let mut output = self.full_mix(hears_whispers);
        let samples = self.audio.public.iter().zip(&self.audio.whisper).zip(own);
        output.iter_mut().zip(samples).for_each(|(output, ((public, whisper), own))| {
            let whisper = if hears_whispers { *whisper } else { 0 };
            *output = clamped(public.saturating_add(whisper).saturating_sub(i32::from(*own)));
        });
        output
    }

    /// The full mix, as a silent participant hears it.
    pub(crate) fn full_mix(&self, hears_whispers: bool) -> [i16; FRAME] {
        let mut output = self.audio.public.map(clamped);
        if hears_whispers {
            let both = self.audio.public.iter().zip(&self.audio.whisper);
            output
                .iter_mut()
                .zip(both)
                .for_each(|(output, (public, whisper))| *output = clamped(public.saturating_add(*whisper)));
        }
        output
    }

    /// The full mix without whispers, encoded at most once per frame and codec.
    pub(crate) fn encoded_mix(&mut self, coding: Coding) -> &[u8] {
        if !self.shared.iter().any(|shared| shared.coding == coding) {
            let (encoder, octets) = (Encoder::new(coding), [0; ENCODED_MAX]);
            self.shared.push(SharedMix { coding, encoder, octets, len: None });
        }
        let output = self.full_mix(false);
        let shared = self.shared.iter_mut().find(|shared| shared.coding == coding);
        shared.map_or(&[], |SharedMix { encoder, octets, len, .. }| {
            let len = *len.get_or_insert_with(|| encoder.encode(&output, octets));
            octets.get(..len).unwrap_or_default()
        })
    }
}

fn clamped(sample: i32) -> i16 {
    i16::try_from(sample.clamp(i16::MIN.into(), i16::MAX.into())).unwrap_or_default()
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

    #[test]
    fn participants_hear_each_other_and_a_whisper_reaches_only_its_listeners() {
        let mut mixers = ConferenceMixers::default();
        let mixer = mixers.get_or_create(&conference_id());
        mixer.add_participant(Some(&[100; FRAME]), false, false);
        mixer.add_participant(Some(&[20; FRAME]), false, false);
        mixer.add_participant(Some(&[3; FRAME]), true, false);
        mixers.mix(|_, _| {});
        let mixer = mixers.get_mut(&conference_id()).unwrap();
        assert_eq!(mixer.mix_minus(&[100; FRAME], false)[0], 20);
        assert_eq!(mixer.mix_minus(&[20; FRAME], true)[0], 103);
        assert_eq!((mixer.full_mix(false)[0], mixer.full_mix(true)[0]), (120, 123));
        mixers.next_frame();
        assert_eq!(mixers.get_mut(&conference_id()).unwrap().full_mix(true)[0], 0);
    }

    #[test]
    fn a_loud_mix_is_clipped() {
        let mut mixers = ConferenceMixers::default();
        (0..2).for_each(|_| {
            mixers.get_or_create(&conference_id()).add_participant(Some(&[i16::MAX; FRAME]), false, false)
        });
        assert_eq!(mixers.get_or_create(&conference_id()).full_mix(false)[0], i16::MAX);
    }

    #[test]
    fn frames_from_other_workers_are_mixed_in_order_with_bounded_delay() {
        let mut mixers = ConferenceMixers::default();
        let audio = |sample| MixedFrame { public: [sample; FRAME], ..MixedFrame::default() };
        mixers.receive_remote(&conference_id(), 1, audio(9));
        let mut output = |before: &mut dyn FnMut(&mut ConferenceMixers)| {
            mixers.get_or_create(&conference_id()).add_participant(None, false, true);
            before(&mut mixers);
            mixers.mix(|_, _| {});
            let output = mixers.get_mut(&conference_id()).unwrap().full_mix(false)[0];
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
            mixer.add_participant(None, false, true);
            names.iter().for_each(|sample| mixer.announce(vec![*sample; FRAME].into()));
            mixers.mix(|_, _| {});
            let output = mixers.get_mut(&conference_id()).unwrap().full_mix(false)[7];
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
                .for_each(|_| mixers.get_or_create(&conference_id()).add_participant(None, false, true));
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
