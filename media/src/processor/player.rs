//! Plays clips, and silence between them. The stream never pauses, because carriers drop calls without RTP.

use std::collections::VecDeque;

use super::{Event, FRAME, FRAME_US, Frame, Node};
use crate::plan::{Clip, EndId, NodePlan};

/// Maximum number of frames sent in a burst to catch up. After a longer delay the clock is reset instead.
const LATE_MAX: u64 = 5;

/// Plays audio to one end.
#[derive(Debug)]
pub(super) struct Player {
    to: EndId,
    clip: Option<Clip>,
    /// The playback position: segment index and sample index.
    at: (usize, usize),
    is_told: bool,
    next_us: Option<u64>,
    frames: u32,
}

impl Player {
    pub(super) fn new(to: EndId, clip: Option<Clip>) -> Self {
        Player { to, clip, at: (0, 0), is_told: false, next_us: None, frames: 0 }
    }

    /// The next sample, or `None` after the end of the clip.
    fn sample(&mut self) -> Option<i16> {
        let clip = self.clip.as_ref()?;
        // Visits each segment at most once, and the first one twice if the clip repeats.
        for _ in 0..=clip.sounds.len() {
            let samples = clip.sounds.get(self.at.0)?.samples.as_deref().unwrap_or_default();
            if let Some(sample) = samples.get(self.at.1) {
                self.at.1 += 1;
                return Some(*sample);
            }
            self.at = (self.at.0 + 1, 0);
            if clip.repeats && self.at.0 == clip.sounds.len() {
                self.at = (0, 0);
            }
        }
        None
    }
}

impl Node for Player {
    fn follow(&mut self, plan: &NodePlan) -> bool {
        let NodePlan::Player { to, clip } = plan else { return false };
        if *to != self.to {
            return false;
        }
        if clip.as_ref().map(|clip| clip.id) != self.clip.as_ref().map(|clip| clip.id) {
            (self.clip, self.at, self.is_told) = (clip.clone(), (0, 0), false);
        }
        true
    }

    fn speak(&mut self, now_us: u64, events: &mut VecDeque<Event>) -> Option<Frame> {
        let due_us = *self.next_us.get_or_insert(now_us);
        if due_us > now_us {
            return None;
        }
        let is_late = now_us - due_us > LATE_MAX * FRAME_US;
        self.next_us = Some(if is_late { now_us } else { due_us } + FRAME_US);
        let samples = [(); FRAME].map(|()| self.sample().unwrap_or(0));
        let clip = self.clip.as_ref().filter(|clip| self.at.0 >= clip.sounds.len() && !self.is_told);
        if let Some(id) = clip.map(|clip| clip.id) {
            self.is_told = true;
            events.push_back(Event::Played(id));
        }
        self.frames = self.frames.wrapping_add(1);
        Some(Frame { to: self.to, number: self.frames, samples })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::Sound;

    fn clip(id: u32, sounds: &[usize], repeats: bool) -> Option<Clip> {
        let sound = |length: &usize| Sound { name: String::new(), samples: Some(vec![7; *length].into()) };
        Some(Clip { id, sounds: sounds.iter().map(sound).collect(), repeats })
    }

    /// Plays `frames` frames. Returns the number of non-silent samples in each, and the frame that reported the clip's
    /// end.
    fn heard(player: &mut Player, frames: u64) -> (Vec<usize>, Option<usize>) {
        let (mut events, mut told) = (VecDeque::new(), None);
        let heard = (0..frames).map(|number| {
            let frame = player.speak(number * FRAME_US, &mut events).unwrap();
            if events.pop_front().is_some() {
                told = Some(usize::try_from(number).unwrap());
            }
            frame.samples.iter().filter(|sample| **sample != 0).count()
        });
        (heard.collect(), told)
    }

    #[test]
    fn sounds_follow_each_other_without_a_gap_and_then_there_is_silence() {
        let mut player = Player::new(EndId(0), clip(1, &[100, 100], false));
        assert_eq!(heard(&mut player, 4), (vec![160, 40, 0, 0], Some(1)));
    }

    #[test]
    fn a_clip_that_repeats_never_ends_and_one_without_sound_ends_at_once() {
        assert_eq!(heard(&mut Player::new(EndId(0), clip(1, &[100], true)), 3), (vec![160; 3], None));
        assert_eq!(heard(&mut Player::new(EndId(0), clip(1, &[0], false)), 2), (vec![0, 0], Some(0)));
        assert_eq!(heard(&mut Player::new(EndId(0), clip(1, &[0], true)), 2), (vec![0, 0], None));
    }

    #[test]
    fn the_same_clip_goes_on_over_a_new_plan_and_another_begins() {
        let plan = |id| NodePlan::Player { to: EndId(0), clip: clip(id, &[200], false) };
        let mut player = Player::new(EndId(0), clip(1, &[200], false));
        assert_eq!(heard(&mut player, 1).0, [160]);
        assert!(player.follow(&plan(1)));
        assert_eq!(player.at, (0, 160));
        assert!(player.follow(&plan(2)));
        assert_eq!(player.at, (0, 0));
    }

    #[test]
    fn a_clock_that_is_late_is_made_up_for() {
        let mut player = Player::new(EndId(0), None);
        let mut events = VecDeque::new();
        let mut count = |now_us| std::iter::from_fn(|| player.speak(now_us, &mut events)).count();
        assert_eq!([count(0), count(0), count(61_000), count(80_000), count(10_000_000)], [1, 0, 3, 1, 1]);
    }
}
