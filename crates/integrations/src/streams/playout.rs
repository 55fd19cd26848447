//! The bot's audio that has not been played yet, and the cues between it.

use std::collections::VecDeque;

use tandem_callflow::StreamFormat;
use tandem_media::g711::Law;

use super::StreamError;
use super::protocol::Cue;
use super::wire::{Frame, Wire};

/// Two minutes.
const FRAMES_MAX: usize = 6_000;
pub(super) const CUES_MAX: usize = 1_000;
/// The rest of a frame is waited for during this many of the caller's frames, and then filled with silence.
const PATIENCE_FRAMES: u32 = 3;

#[derive(Debug, Default)]
pub(super) struct Playout {
    samples: VecDeque<i16>,
    /// The first octet of a PCM sample that a message has split.
    odd_octet: Option<u8>,
    /// The samples that have gone to the wire.
    passed: usize,
    /// Each cue with the number of samples before it.
    cues: VecDeque<(usize, Cue)>,
    /// The caller's frames since the bot's last audio.
    waited: u32,
}

impl Playout {
    pub(super) fn push_audio(&mut self, wire: &Wire, octets: &[u8]) -> Result<(), StreamError> {
        for octet in octets.iter().copied() {
            match (wire.format, self.odd_octet.take()) {
                (StreamFormat::Mulaw, _) => self.samples.push_back(Law::Mu.decode(octet)),
                (StreamFormat::Pcm16, Some(low)) => self.samples.push_back(i16::from_le_bytes([low, octet])),
                (StreamFormat::Pcm16, None) => self.odd_octet = Some(octet),
            }
        }
        self.waited = 0;
        if self.samples.len() > FRAMES_MAX * wire.frame_len() {
            return Err(StreamError::TooMuchAudio);
        }
        Ok(())
    }

    pub(super) fn push_cue(&mut self, cue: Cue) -> Result<(), StreamError> {
        if self.cues.len() >= CUES_MAX {
            return Err(StreamError::TooManyMarks);
        }
        self.cues.push_back((self.passed + self.samples.len(), cue));
        Ok(())
    }

    /// Whether the bot has said how the stream ends.
    pub(super) fn has_ending(&self) -> bool {
        self.cues.iter().any(|(_, cue)| matches!(cue, Cue::End(_)))
    }

    /// Drops all audio, which makes all cues due.
    pub(super) fn clear(&mut self, wire: &Wire) {
        while wire.downstream.pop().is_some() {}
        self.samples.clear();
        self.odd_octet = None;
        self.cues.iter_mut().for_each(|(position, _)| *position = 0);
    }

    /// Notes that 20 ms of the call have passed.
    pub(super) fn tick(&mut self) {
        self.waited = self.waited.saturating_add(1);
    }

    /// Moves as many frames to the wire as it takes.
    pub(super) fn refill(&mut self, wire: &Wire) {
        let len = wire.frame_len();
        let is_last = |rest: usize| rest > 0 && wire.downstream.len() <= 1 && self.waited >= PATIENCE_FRAMES;
        while !wire.downstream.is_full() && (self.samples.len() >= len || is_last(self.samples.len())) {
            let mut frame: Frame = [0; 320];
            let taken = len.min(self.samples.len());
            frame.iter_mut().zip(self.samples.drain(..taken)).for_each(|(to, from)| *to = from);
            wire.downstream.force_push(frame);
            self.passed += len;
        }
    }

    /// The next cue whose audio has played.
    pub(super) fn pop_cue(&mut self, wire: &Wire) -> Option<Cue> {
        let played = self.passed.saturating_sub(wire.downstream.len() * wire.frame_len());
        self.cues.front().filter(|(position, _)| *position <= played)?;
        self.cues.pop_front().map(|(_, cue)| cue)
    }
}

#[cfg(test)]
mod tests {
    use tandem_callflow::Stream;

    use super::*;

    fn playout(format: StreamFormat) -> (Playout, Wire) {
        (Playout::default(), Wire::new(&Stream { format: Some(format), ..Stream::default() }))
    }

    fn mark() -> Cue {
        Cue::Mark("said".into())
    }

    #[test]
    fn a_mark_is_due_when_the_last_part_of_a_frame_has_played() {
        let (mut playout, wire) = playout(StreamFormat::Mulaw);
        playout.push_audio(&wire, &[0x80; 50 * 160 + 1]).unwrap();
        playout.push_cue(mark()).unwrap();
        for _ in 0..51 {
            playout.tick();
            playout.refill(&wire);
            assert_eq!(playout.pop_cue(&wire), None);
            assert_eq!(wire.downstream.pop().unwrap()[0], Law::Mu.decode(0x80));
        }
        assert_eq!(playout.pop_cue(&wire), Some(mark()));
    }

    #[test]
    fn clear_drops_the_audio_and_releases_the_marks() {
        let (mut playout, wire) = playout(StreamFormat::Mulaw);
        playout.push_audio(&wire, &[0x80; 8_000]).unwrap();
        playout.push_cue(mark()).unwrap();
        playout.refill(&wire);
        playout.clear(&wire);
        playout.refill(&wire);
        assert_eq!((wire.downstream.len(), playout.pop_cue(&wire)), (0, Some(mark())));
    }

    #[test]
    fn pcm_may_be_split_anywhere() {
        let (mut playout, wire) = playout(StreamFormat::Pcm16);
        for part in [2, 1].repeat(320).chunks(33) {
            playout.push_audio(&wire, part).unwrap();
            playout.refill(&wire);
        }
        assert_eq!(wire.downstream.pop(), Some([0x0102; 320]));
    }

    #[test]
    fn audio_and_marks_are_bounded() {
        let (mut playout, wire) = playout(StreamFormat::Mulaw);
        assert!(playout.push_audio(&wire, &vec![0; FRAMES_MAX * 160 + 1]).is_err());
        assert_eq!((0..=CUES_MAX).filter(|_| playout.push_cue(mark()).is_err()).count(), 1);
    }
}
