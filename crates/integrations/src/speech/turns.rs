//! Splits a voicemail message or a recording into turns: the stretches in which one channel is active.
//!
//! Each turn is one request. That gives speakers and times with any server, keeps each request small, and withholds
//! silence, for which speech models invent text.

use tandem_media::g711::Law;

use super::Segment;

const FRAME_MS: usize = 20;
/// The mean amplitude from which a frame is active: -50 dBov.
const LEVEL_MIN: usize = 100;
/// A pause ends a turn after this many frames if the other party speaks in it, and always after `PAUSE_MAX`.
const PAUSE_MIN: usize = 40;
const PAUSE_MAX: usize = 250;
/// A turn with fewer active frames is a click.
const ACTIVE_MIN: usize = 8;
/// The frames before and after a turn that are sent with it.
const MARGIN: usize = 10;
/// A turn is cut after at most a minute, at the quietest of its last `CUT_WINDOW` frames.
const TURN_MAX: usize = 3_000;
const CUT_WINDOW: usize = 500;
/// The length of the header that `tandem_media::audio::encode_wav` writes.
const HEADER_BYTES: usize = 58;

/// A stretch of one channel, in frames.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Turn {
    start: usize,
    end: usize,
    channel: usize,
}

impl Turn {
    pub fn with_text(self, text: String) -> Segment {
        Segment { channel: self.channel, start_ms: self.start * FRAME_MS, end_ms: self.end * FRAME_MS, text }
    }
}

/// A mu-law WAV file that Tandem has recorded.
pub struct Channels {
    file: Vec<u8>,
    count: usize,
    rate: u16,
}

impl Channels {
    /// `None` for a file of another format.
    pub fn of(file: Vec<u8>) -> Option<Channels> {
        let word = |at: usize| file.get(at..at + 2)?.try_into().ok().map(u16::from_le_bytes);
        let (tag, count, rate) = (word(20)?, usize::from(word(22)?), word(24)?);
        let is_known = tag == 7 && (1..=2).contains(&count) && [8_000, 16_000].contains(&rate);
        (is_known && file.get(HEADER_BYTES - 8..HEADER_BYTES - 4)? == b"data").then_some(Channels {
            file,
            count,
            rate,
        })
    }

    /// The turns of all channels, in order of their start. An hour takes a moment, so run it on the blocking pool.
    pub fn turns(&self) -> Vec<Turn> {
        let levels: Vec<Vec<usize>> = (0..self.count).map(|channel| self.levels(channel)).collect();
        let of_channel = |(channel, own): (usize, &Vec<usize>)| {
            let other = levels.get(1 - channel).map_or(&[][..], Vec::as_slice);
            let turns = stretches(own, other).into_iter().flat_map(|stretch| cut(own, stretch));
            turns.map(|(start, end)| Turn { start, end, channel }).collect::<Vec<_>>()
        };
        let mut turns: Vec<Turn> = levels.iter().enumerate().flat_map(of_channel).collect();
        turns.sort();
        turns
    }

    /// A turn as a mono WAV file with 16-bit PCM, which every server reads.
    pub fn wav(&self, turn: Turn) -> Vec<u8> {
        let frames = self.frames().take(turn.end).skip(turn.start);
        let data: Vec<u8> =
            frames.flat_map(|frame| self.samples(frame, turn.channel)).flat_map(i16::to_le_bytes).collect();
        let (length, rate) = (u32::try_from(data.len()).unwrap_or_default(), u32::from(self.rate));
        let mut file = b"RIFF".to_vec();
        file.extend((length + 36).to_le_bytes());
        file.extend(b"WAVEfmt \x10\0\0\0\x01\0\x01\0");
        file.extend([rate, rate * 2].map(u32::to_le_bytes).concat());
        file.extend(b"\x02\0\x10\0data");
        file.extend(length.to_le_bytes());
        file.extend(data);
        file
    }

    fn frame_samples(&self) -> usize {
        usize::from(self.rate) * FRAME_MS / 1_000
    }

    fn frames(&self) -> impl Iterator<Item = &[u8]> {
        self.file.get(HEADER_BYTES..).unwrap_or_default().chunks_exact(self.frame_samples() * self.count)
    }

    fn samples<'a>(&self, frame: &'a [u8], channel: usize) -> impl Iterator<Item = i16> + use<'a> {
        frame.iter().skip(channel).step_by(self.count).map(|octet| Law::Mu.decode(*octet))
    }

    fn levels(&self, channel: usize) -> Vec<usize> {
        let sum = |frame| {
            self.samples(frame, channel).map(|sample| usize::from(sample.unsigned_abs())).sum::<usize>()
        };
        self.frames().map(|frame| sum(frame) / self.frame_samples()).collect()
    }
}

fn active_frames(levels: &[usize], start: usize, end: usize) -> usize {
    levels.get(start..end).unwrap_or_default().iter().filter(|level| **level >= LEVEL_MIN).count()
}

/// The start and end of each stretch of activity, with its margins.
fn stretches(own: &[usize], other: &[usize]) -> Vec<(usize, usize)> {
    let mut found: Vec<(usize, usize)> = Vec::new();
    for (at, _) in own.iter().enumerate().filter(|(_, level)| **level >= LEVEL_MIN) {
        let continues = |end: usize| {
            at - end < PAUSE_MIN || (at - end < PAUSE_MAX && active_frames(other, end, at) < ACTIVE_MIN)
        };
        match found.last_mut().filter(|(_, end)| continues(*end)) {
            Some((_, end)) => *end = at + 1,
            None => found.push((at, at + 1)),
        }
    }
    found.retain(|(start, end)| active_frames(own, *start, *end) >= ACTIVE_MIN);
    found
        .into_iter()
        .map(|(start, end)| (start.saturating_sub(MARGIN), own.len().min(end + MARGIN)))
        .collect()
}

/// Cuts a stretch into pieces of at most `TURN_MAX` frames. No piece is shorter than `PAUSE_MIN`, unless the stretch is.
fn cut(levels: &[usize], (mut start, end): (usize, usize)) -> Vec<(usize, usize)> {
    let mut pieces = Vec::new();
    while end - start > TURN_MAX {
        let last = start + TURN_MAX - PAUSE_MIN;
        let quietest = (last - CUT_WINDOW..last).min_by_key(|at| levels.get(*at)).unwrap_or(last);
        pieces.push((start, quietest));
        start = quietest;
    }
    pieces.push((start, end));
    pieces
}

#[cfg(test)]
mod tests {
    use tandem_media::audio::{decode_wav, encode_wav};
    use tandem_media::band::Band;

    use super::*;

    /// A recording with one character for each second: `l` and `r` for an active channel, `b` for both.
    fn recording(seconds: &str) -> Channels {
        let octet = |is_loud: bool| Law::Mu.encode(if is_loud { 4_000 } else { 0 });
        let second = |who: char| [octet("lb".contains(who)), octet("rb".contains(who))].repeat(8_000);
        Channels::of(encode_wav(&seconds.chars().flat_map(second).collect::<Vec<_>>(), Band::Narrow, 2))
            .unwrap()
    }

    fn times(seconds: &str) -> Vec<(usize, usize, usize)> {
        let segments = recording(seconds).turns().into_iter().map(|turn| turn.with_text(String::new()));
        segments.map(|one| (one.channel, one.start_ms, one.end_ms)).collect()
    }

    #[test]
    fn a_turn_ends_when_the_other_party_answers_or_after_a_long_pause() {
        assert_eq!(times(".l..l.rr.l"), [(0, 800, 5_200), (1, 5_800, 8_200), (0, 8_800, 10_000)]);
        assert_eq!(times("l......l"), [(0, 0, 1_200), (0, 6_800, 8_000)]);
        assert_eq!(times("lbl"), [(0, 0, 3_000), (1, 800, 2_200)]);
        assert_eq!(times("....."), []);
    }

    #[test]
    fn a_long_turn_is_cut_in_a_pause_and_nothing_is_lost() {
        let seconds = format!("{}.{}", "l".repeat(55), "l".repeat(30));
        assert_eq!(times(&seconds), [(0, 0, 55_000), (0, 55_000, 86_000)]);
    }

    #[test]
    fn a_turn_holds_only_its_own_channel() {
        let channels = recording("lr");
        let samples = decode_wav(&channels.wav(channels.turns()[1])).unwrap();
        assert_eq!((samples.len(), samples[0]), (9_600, 0));
        assert!(samples[1_600] > 3_800);
        assert!(Channels::of(b"%PDF-1.7".to_vec()).is_none());
    }
}
