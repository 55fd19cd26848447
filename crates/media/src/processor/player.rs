//! Plays clips, and silence between them. The stream never pauses, because carriers drop calls without RTP.

use std::collections::VecDeque;

use super::{Event, FRAME_US, Frame, Processor};
use crate::audio::Audio;
use crate::band::{Band, Pcm};
use crate::plan::{Clip, EndId, ProcessorPlan};

/// Maximum number of frames sent in a burst to catch up. After a longer delay the clock is reset instead.
const LATE_MAX: u64 = 5;

/// Plays audio to one end.
#[derive(Debug)]
pub(super) struct Player {
    to: EndId,
    clip: Option<Clip>,
    /// The playback position: segment index and sample index.
    position: (usize, usize),
    /// The band of the latest segment. Silence keeps it, so that the encoder is not disturbed.
    band: Band,
    is_end_reported: bool,
    next_us: Option<u64>,
    frames: u32,
}

impl Player {
    pub(super) fn new(to: EndId, clip: Option<Clip>) -> Self {
        Player {
            to,
            clip,
            position: (0, 0),
            band: Band::Narrow,
            is_end_reported: false,
            next_us: None,
            frames: 0,
        }
    }

    /// The band and the unplayed samples of the current segment, or `None` after the end of the clip.
    fn rest(&mut self) -> Option<(Band, &[i16])> {
        let clip = self.clip.as_ref()?;
        // Visits each segment at most once, and the first one twice if the clip repeats.
        for _ in 0..=clip.segments.len() {
            if let Some(Audio { band, samples }) = &clip.segments.get(self.position.0)?.samples
                && let Some(rest @ [_, ..]) = samples.get(self.position.1..)
            {
                return Some((*band, rest));
            }
            self.position = (self.position.0 + 1, 0);
            if clip.repeats && self.position.0 == clip.segments.len() {
                self.position = (0, 0);
            }
        }
        None
    }

    /// The next 20 ms. A segment of the other band waits for the following frame.
    fn next_samples(&mut self) -> Pcm {
        let band = self.rest().map(|(band, _)| band).unwrap_or(self.band);
        self.band = band;
        let (mut frame, mut filled) = (Pcm::silence(band), 0);
        while let Some(free @ [_, ..]) = frame.get_mut(filled..)
            && let Some((_, rest)) = self.rest().filter(|(next, _)| *next == band)
        {
            let len = free.len().min(rest.len());
            free.iter_mut().zip(rest).for_each(|(to, from)| *to = *from);
            self.position.1 += len;
            filled += len;
        }
        frame
    }
}

impl Processor for Player {
    fn update(&mut self, plan: &ProcessorPlan) -> bool {
        let ProcessorPlan::Player { to, clip } = plan else { return false };
        if *to != self.to {
            return false;
        }
        if clip.as_ref().map(|clip| clip.id) != self.clip.as_ref().map(|clip| clip.id) {
            (self.clip, self.position, self.is_end_reported) = (clip.clone(), (0, 0), false);
        }
        true
    }

    fn poll_frame(&mut self, now_us: u64, events: &mut VecDeque<Event>) -> Option<Frame> {
        let due_us = *self.next_us.get_or_insert(now_us);
        if due_us > now_us {
            return None;
        }
        let is_late = now_us - due_us > LATE_MAX * FRAME_US;
        self.next_us = Some(if is_late { now_us } else { due_us } + FRAME_US);
        let samples = self.next_samples();
        let clip =
            self.clip.as_ref().filter(|clip| self.position.0 >= clip.segments.len() && !self.is_end_reported);
        if let Some(id) = clip.map(|clip| clip.id) {
            self.is_end_reported = true;
            events.push_back(Event::Played(id));
        }
        self.frames = self.frames.wrapping_add(1);
        Some(Frame { to: self.to, number: self.frames, samples })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::AudioSegment;

    fn clip(id: u32, segments: &[usize], repeats: bool) -> Option<Clip> {
        let audio = |length: usize| Audio { band: Band::Narrow, samples: vec![7; length].into() };
        let segment = |length: &usize| AudioSegment { name: String::new(), samples: Some(audio(*length)) };
        Some(Clip { id, segments: segments.iter().map(segment).collect(), repeats })
    }

    /// Plays `frames` frames. Returns the number of non-silent samples in each, and the frame that reported the clip's
    /// end.
    fn audible_samples(player: &mut Player, frames: u64) -> (Vec<usize>, Option<usize>) {
        let (mut events, mut ended_at) = (VecDeque::new(), None);
        let audible_samples = (0..frames).map(|number| {
            let frame = player.poll_frame(number * FRAME_US, &mut events).unwrap();
            if events.pop_front().is_some() {
                ended_at = Some(usize::try_from(number).unwrap());
            }
            frame.samples.iter().filter(|sample| **sample != 0).count()
        });
        (audible_samples.collect(), ended_at)
    }

    #[test]
    fn segments_play_without_gaps_and_are_followed_by_silence() {
        let mut player = Player::new(EndId(0), clip(1, &[100, 100], false));
        assert_eq!(audible_samples(&mut player, 4), (vec![160, 40, 0, 0], Some(1)));
    }

    #[test]
    fn segments_of_both_bands_play_whole_and_at_their_own_rate() {
        let mut clip = clip(1, &[200, 400, 100], false).unwrap();
        clip.segments[1].samples.as_mut().unwrap().band = Band::Wide;
        let mut player = Player::new(EndId(0), Some(clip));
        assert_eq!(audible_samples(&mut player, 6), (vec![160, 40, 320, 80, 100, 0], Some(4)));
    }

    #[test]
    fn a_looping_clip_never_ends_and_an_empty_clip_ends_at_once() {
        assert_eq!(
            audible_samples(&mut Player::new(EndId(0), clip(1, &[100], true)), 3),
            (vec![160; 3], None)
        );
        assert_eq!(
            audible_samples(&mut Player::new(EndId(0), clip(1, &[0], false)), 2),
            (vec![0, 0], Some(0))
        );
        assert_eq!(audible_samples(&mut Player::new(EndId(0), clip(1, &[0], true)), 2), (vec![0, 0], None));
    }

    #[test]
    fn a_new_plan_restarts_playback_only_if_the_clip_id_changes() {
        let plan = |id| ProcessorPlan::Player { to: EndId(0), clip: clip(id, &[200], false) };
        let mut player = Player::new(EndId(0), clip(1, &[200], false));
        assert_eq!(audible_samples(&mut player, 1).0, [160]);
        assert!(player.update(&plan(1)));
        assert_eq!(player.position, (0, 160));
        assert!(player.update(&plan(2)));
        assert_eq!(player.position, (0, 0));
    }

    #[test]
    fn the_player_catches_up_after_a_late_tick() {
        let mut player = Player::new(EndId(0), None);
        let mut events = VecDeque::new();
        let mut count = |now_us| std::iter::from_fn(|| player.poll_frame(now_us, &mut events)).count();
        assert_eq!([count(0), count(0), count(61_000), count(80_000), count(10_000_000)], [1, 0, 3, 1, 1]);
    }
}
