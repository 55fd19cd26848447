//! Finds the moment at which a confirmation that was held back can go out.
//!
//! A fax line is half-duplex. A sender without a response repeats its last command after 3 s (T4 in ITU-T T.30), and
//! hears nothing while it does. The confirmation must therefore begin early in one of its pauses.

use std::ops::Range;

use tandem_media::external::Samples;
use tandem_media::processor::FRAME;

/// The frames of a pause in which a response may begin: after the echo, and 1 s before the earliest repetition.
const EARLY: Range<u32> = 3..75;
/// A sender that has not repeated its command within this many frames will not do so.
const WAIT_MAX: u32 = 250;
/// The mean amplitude of a modem's weakest signal, at -43 dBm0.
const SIGNAL_MIN: usize = 100;

/// The activity of the sender since its last command.
#[derive(Debug, Default)]
pub(super) struct Turn {
    frames: u32,
    quiet_frames: u32,
    /// A T.38 indicator has announced a signal, whose data follows a second later.
    awaits_data: bool,
    /// The frame at which the confirmation was ready.
    ready_at: Option<u32>,
}

impl Turn {
    pub(super) fn on_audio(&mut self, samples: &Samples) {
        let level: usize = samples.iter().map(|sample| usize::from(sample.unsigned_abs())).sum();
        self.on_tick();
        if level > SIGNAL_MIN * FRAME {
            self.quiet_frames = 0;
        }
    }

    /// 20 ms have passed.
    pub(super) fn on_tick(&mut self) {
        self.frames += 1;
        self.quiet_frames += 1;
    }

    /// An IFP packet has arrived. An indicator has one octet, which is 0 for "no signal".
    pub(super) fn on_packet(&mut self, packet: &[u8]) {
        (self.quiet_frames, self.awaits_data) = (0, matches!(packet, [1..=u8::MAX]));
    }

    /// Whether a confirmation that is ready can go out now.
    pub(super) fn has_come(&mut self) -> bool {
        let waited = self.frames - *self.ready_at.get_or_insert(self.frames);
        let is_pause = EARLY.contains(&self.quiet_frames) && !self.awaits_data;
        self.frames < EARLY.end || is_pause || waited > WAIT_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The frame at which the confirmation goes out, if storing takes `stored_at` frames.
    fn confirmed_at(stored_at: u32, line: impl Fn(&mut Turn, u32)) -> u32 {
        let mut turn = Turn::default();
        let is_due = |frame: &u32| {
            line(&mut turn, *frame);
            *frame >= stored_at && turn.has_come()
        };
        (1..).find(is_due).unwrap()
    }

    #[test]
    fn a_late_confirmation_follows_the_repeated_command() {
        let audio =
            |turn: &mut Turn, frame| turn.on_audio(&[3_000 * i16::from((172..230).contains(&frame)); FRAME]);
        let t38 = |turn: &mut Turn, frame| {
            turn.on_tick();
            match frame {
                172 => turn.on_packet(&[0x06]),
                222..229 => turn.on_packet(&[0xc0, 1, 0x80, 0, 0, 0xff]),
                229 => turn.on_packet(&[0]),
                _ => {}
            }
        };
        for (stored_at, confirmed) in [(5, 5), (70, 70), (160, 232), (190, 232), (250, 250)] {
            assert_eq!([confirmed_at(stored_at, audio), confirmed_at(stored_at, t38)], [confirmed; 2]);
        }
    }

    #[test]
    fn a_noisy_or_dead_line_delays_only_a_late_confirmation_and_not_for_ever() {
        for level in [0, 3_000] {
            let line = |turn: &mut Turn, _| turn.on_audio(&[level; FRAME]);
            assert_eq!([confirmed_at(5, line), confirmed_at(100, line)], [5, 351]);
        }
    }
}
