//! Codes one frame of each of up to eight streams at once. Each sample depends on the one before it, so a single stream
//! cannot use vector instructions, but several can.

use std::array::from_fn;

use wide::{i16x8, i32x4};

pub(crate) use super::adpcm::lanes::LANES;
use super::adpcm::lanes::{LowerBands, UpperBands};
use super::{G722, QMF};
use crate::band::clamped;
use crate::processor::FRAME;

/// The mirror filters' earlier pairs, and those of a frame.
type Pairs = [[i16; 2]; QMF.len() + FRAME];
/// One value for each sample of a sub-band, and each stream.
type Rows = [[i16; LANES]; FRAME];

/// One frame of a stream, with the input and the output of its coder.
#[derive(Debug, Clone)]
pub(crate) struct Job {
    pub(crate) state: G722,
    pub(crate) samples: [[i16; 2]; FRAME],
    pub(crate) octets: [u8; FRAME],
}

/// Fills in the octets of the first [`LANES`] jobs, and advances their states.
pub(crate) fn encode(jobs: &mut [Job]) {
    let Some((mut lower, mut upper)) = gather(jobs) else { return };
    let (mut lows, mut highs): (Rows, Rows) = ([[0; LANES]; FRAME], [[0; LANES]; FRAME]);
    for (lane, job) in (0..LANES).zip(&mut *jobs) {
        let pairs = job.state.extend_history(&job.samples);
        for (rows, sign) in [(&mut lows, 1), (&mut highs, -1)] {
            let filtered = filter(&pairs, [sign, 1], 14);
            column(rows, lane).zip(filtered).for_each(|(to, sample)| *to = sample);
        }
    }
    for (low, high) in lows.iter_mut().zip(&highs) {
        let codes: i16x8 = (upper.encode(i16x8::new(*high)) << 6) | lower.encode(i16x8::new(*low));
        *low = codes.to_array();
    }
    for (lane, job) in (0..LANES).zip(jobs) {
        job.octets
            .iter_mut()
            .zip(column(&mut lows, lane))
            .for_each(|(to, code)| [*to, _] = code.to_le_bytes());
        (job.state.lower, job.state.upper) = (lower.lane(lane), upper.lane(lane));
    }
}

/// Fills in the samples of the first [`LANES`] jobs, and advances their states.
pub(crate) fn decode(jobs: &mut [Job]) {
    let Some((mut lower, mut upper)) = gather(jobs) else { return };
    let (mut sums, mut differences): (Rows, Rows) = ([[0; LANES]; FRAME], [[0; LANES]; FRAME]);
    for (lane, job) in (0..LANES).zip(&*jobs) {
        column(&mut sums, lane).zip(&job.octets).for_each(|(to, octet)| *to = (*octet).into());
    }
    for (sum, difference) in sums.iter_mut().zip(&mut differences) {
        let codes = i16x8::new(*sum);
        let (low, high) = (lower.decode(codes & i16x8::new([0x3f; LANES])), upper.decode(codes >> 6));
        (*sum, *difference) = ((low + high).to_array(), (low - high).to_array());
    }
    for (lane, job) in (0..LANES).zip(jobs) {
        let bands = column(&mut sums, lane).zip(column(&mut differences, lane));
        job.samples.iter_mut().zip(bands).for_each(|(to, (sum, difference))| *to = [*sum, *difference]);
        let pairs = job.state.extend_history(&job.samples);
        let (firsts, seconds) = (filter(&pairs, [0, 1], 11), filter(&pairs, [1, 0], 11));
        job.samples
            .iter_mut()
            .zip(firsts.iter().zip(&seconds))
            .for_each(|(to, (one, other))| *to = [*one, *other]);
        (job.state.lower, job.state.upper) = (lower.lane(lane), upper.lane(lane));
    }
}

/// Lanes without a job repeat the first state, and their results are ignored.
fn gather(jobs: &[Job]) -> Option<(LowerBands, UpperBands)> {
    let first = jobs.first()?;
    let states: [&G722; LANES] = from_fn(|lane| &jobs.get(lane).unwrap_or(first).state);
    Some((LowerBands::gather(states.map(|one| &one.lower)), UpperBands::gather(states.map(|one| &one.upper))))
}

fn column(rows: &mut Rows, lane: usize) -> impl Iterator<Item = &mut i16> {
    rows.iter_mut().filter_map(move |row| row.get_mut(lane))
}

/// The mirror filters' output for each new pair: the sum of the filtered first and second members, each with its sign.
fn filter(pairs: &Pairs, [first, second]: [i32; 2], shift: i32) -> [i16; FRAME] {
    let mut taps =
        QMF.iter().zip(QMF.iter().rev()).map(|(even, odd)| [even * first, odd * second].map(clamped));
    let weights: [i16x8; QMF.len()] = from_fn(|_| {
        let [even, odd] = taps.next().unwrap_or_default();
        i16x8::new([even, odd, even, odd, even, odd, even, odd])
    });
    let mut sums = [[0; 4]; FRAME / 4];
    // A vector holds four pairs, and so serves four outputs. The oldest pair of the history is in no window.
    let windows = pairs.as_flattened().windows(2 * QMF.len() + 6).skip(2).step_by(8);
    for (four, window) in sums.iter_mut().zip(windows) {
        let mut sum = i32x4::new([0; 4]);
        for (tap, weight) in weights.iter().enumerate() {
            let samples = window.get(2 * tap..).and_then(<[i16]>::first_chunk).copied().unwrap_or_default();
            sum += i16x8::new(samples).dot(*weight);
        }
        *four = (sum >> shift).to_array();
    }
    let mut filtered = [0; FRAME];
    filtered.iter_mut().zip(sums.as_flattened()).for_each(|(to, sum)| *to = clamped(*sum));
    filtered
}

impl G722 {
    /// Appends a frame to the filters' history, and returns both.
    fn extend_history(&mut self, frame: &[[i16; 2]; FRAME]) -> Pairs {
        let mut pairs = [[0; 2]; QMF.len() + FRAME];
        let (earlier, new) = pairs.split_at_mut(QMF.len());
        earlier.iter_mut().zip(&self.history).for_each(|(to, pair)| *to = pair.map(clamped));
        new.copy_from_slice(frame);
        self.history
            .iter_mut()
            .rev()
            .zip(frame.iter().rev())
            .for_each(|(to, pair)| *to = pair.map(i32::from));
        pairs
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::tests::{CODED, DECODED, digest, signal};
    use super::*;

    fn job() -> Job {
        Job { state: G722::default(), samples: [[0; 2]; FRAME], octets: [0; FRAME] }
    }

    #[test]
    fn a_stream_matches_ffmpeg_in_whichever_lane_it_is() {
        let (mut encoders, mut decoders) = (vec![job(); LANES], vec![job(); LANES]);
        let (mut coded, mut decoded) = (Vec::new(), Vec::new());
        for (number, frame) in signal().as_chunks::<2>().0.as_chunks().0.iter().enumerate() {
            let lane = number % LANES;
            encoders[lane].samples = *frame;
            encode(&mut encoders);
            decoders[lane].octets = encoders[lane].octets;
            decode(&mut decoders);
            coded.extend(encoders[lane].octets);
            decoded.extend(decoders[lane].samples.as_flattened().iter().flat_map(|one| one.to_le_bytes()));
            encoders.rotate_right(1);
            decoders.rotate_right(1);
        }
        assert_eq!([digest(&coded), digest(&decoded)], [CODED, DECODED]);
    }

    /// A short pattern that repeats drives the predictors to their limits, and a long one is noise.
    fn frame() -> impl Strategy<Value = Vec<i16>> {
        let sample = prop_oneof![any::<i16>(), Just(i16::MIN), Just(i16::MAX), Just(0)];
        let pattern =
            prop_oneof![prop::collection::vec(sample.clone(), 1..6), prop::collection::vec(sample, 97)];
        (pattern, prop_oneof![Just(0), 0..16]).prop_map(|(pattern, shift)| {
            pattern.iter().cycle().take(2 * FRAME).map(|one| one >> shift).collect()
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]
        #[test]
        fn streams_that_join_and_leave_match_the_single_coder(
            turns in prop::collection::vec((prop::collection::vec(frame(), 0..=LANES), 0..11_usize, 1..8), 1..12),
        ) {
            let (mut encoders, mut decoders) = (vec![job(); 11], vec![job(); 11]);
            for (frames, rotation, repeats) in turns {
                encoders.rotate_left(rotation);
                decoders.rotate_left(rotation);
                let (encoders, decoders) = (&mut encoders[..frames.len()], &mut decoders[..frames.len()]);
                for ((encoder, decoder), frame) in encoders.iter_mut().zip(&mut *decoders).zip(&frames) {
                    encoder.samples.as_flattened_mut().copy_from_slice(frame);
                    decoder.octets = from_fn(|at| frame[at].to_le_bytes()[0]);
                }
                for _ in 0..repeats {
                    let (single_encoders, single_decoders) = (encoders.to_vec(), decoders.to_vec());
                    encode(encoders);
                    decode(decoders);
                    for (mut single, job) in single_encoders.into_iter().zip(&*encoders) {
                        prop_assert_eq!(single.samples.map(|pair| single.state.encode(pair)), job.octets);
                        prop_assert_eq!(&single.state, &job.state);
                    }
                    for (mut single, job) in single_decoders.into_iter().zip(&*decoders) {
                        prop_assert_eq!(single.octets.map(|octet| single.state.decode(octet)), job.samples);
                        prop_assert_eq!(&single.state, &job.state);
                    }
                }
            }
        }
    }
}
