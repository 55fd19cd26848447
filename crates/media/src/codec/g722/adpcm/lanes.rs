//! The sub-band coders of eight streams, each in one lane of a vector. Every step gives the same bits as its namesake
//! in the parent module, but has no branch.

use std::array::from_fn;

use wide::{CmpEq, CmpGt, i16x8};

use super::{ILB, LowerBand, Predictor, Q2, Q6, QM2, QM4, QM6, RL42, Scale, UpperBand, WH, WL};

/// The streams that a vector holds.
pub(crate) const LANES: usize = 8;

/// The decision levels, to be multiplied by [`Scales::factor`].
const THRESHOLDS: [i16x8; Q6.len() - 1] = thresholds();

pub(in crate::codec::g722) struct LowerBands(Predictors, Scales<8, 18_432>);

pub(in crate::codec::g722) struct UpperBands(Predictors, Scales<10, 22_528>);

struct Scales<const SHIFT: i32, const LOG_MAX: i32> {
    log: i16x8,
    /// The scale factor times -2. The upper half of a product with it is thus shifted by 15 bits, and unlike 32,768,
    /// the largest value fits.
    factor: i16x8,
}

struct Predictors {
    predicted: i16x8,
    zero_section: i16x8,
    reconstructed: [i16x8; 2],
    partials: [i16x8; 2],
    poles: [i16x8; 2],
    zeros: [i16x8; 6],
    differences: [i16x8; 6],
}

#[expect(clippy::indexing_slicing, reason = "evaluated by the compiler")]
const fn thresholds() -> [i16x8; Q6.len() - 1] {
    let (mut levels, mut at) = ([all(0); Q6.len() - 1], 0);
    while at < levels.len() {
        levels[at] = all(Q6[at + 1] * -8);
        at += 1;
    }
    levels
}

/// The same value in each lane. All constants and all state of G.722 fit 16 bits.
const fn all(value: i32) -> i16x8 {
    i16x8::new([value as i16; LANES])
}

fn gather<T>(streams: &[T; LANES], value: impl Fn(&T) -> i32) -> i16x8 {
    i16x8::new(from_fn(|lane| streams.get(lane).map_or(0, &value) as i16))
}

fn lane_of(vector: &i16x8, lane: usize) -> i32 {
    vector.as_array_ref().get(lane).copied().unwrap_or(0).into()
}

/// The size of a table is a power of two, so that no index needs a check.
#[inline(always)]
fn look_up<const N: usize>(table: &[i16; N], indexes: i16x8) -> i16x8 {
    let entry = |index: &i16| table.get(usize::from(index.cast_unsigned()) % N).copied().unwrap_or(0);
    let [a, b, c, d, e, f, g, h] = indexes.as_array_ref();
    i16x8::new([entry(a), entry(b), entry(c), entry(d), entry(e), entry(f), entry(g), entry(h)])
}

/// A table of `N` entries of 16 bits, made by the compiler.
macro_rules! table {
    ($len:literal, |$at:ident| $entry:expr) => {
        &const {
            let (mut table, mut $at) = ([0_i16; $len], 0);
            while $at < $len {
                table[$at] = $entry as i16;
                $at += 1;
            }
            table
        }
    };
}

#[inline(always)]
fn clamp(value: i16x8, min: i32, max: i32) -> i16x8 {
    value.max(all(min)).min(all(max))
}

/// `size` where both values have the same sign, otherwise `-size`.
#[inline(always)]
fn step(one: i16x8, other: i16x8, size: i16x8) -> i16x8 {
    let differs: i16x8 = (one ^ other) >> 15;
    (size ^ differs) - differs
}

/// Multiplies by `1 - 2^-bits`, and rounds down.
#[inline(always)]
fn leak(value: i16x8, bits: u32) -> i16x8 {
    value + i16x8::mul_keep_high(value, all(-(0x1_0000 >> bits)))
}

/// `(factor * clamped(value << 1)) >> 15`, from the upper half of the product and the top bit of its lower half.
#[inline(always)]
fn weigh(factor: i16x8, value: i16x8) -> i16x8 {
    let doubled = value.saturating_add(value);
    let upper = i16x8::mul_keep_high(factor, doubled);
    upper + upper - ((factor * doubled) >> 15)
}

#[expect(clippy::indexing_slicing, reason = "the tables are evaluated by the compiler")]
impl LowerBands {
    pub(in crate::codec::g722) fn gather(bands: [&LowerBand; LANES]) -> Self {
        Self(
            Predictors::gather(bands.map(|band| &band.predictor)),
            Scales::gather(bands.map(|band| &band.scale)),
        )
    }

    pub(in crate::codec::g722) fn lane(&self, lane: usize) -> LowerBand {
        LowerBand { predictor: self.0.lane(lane), scale: self.1.lane(lane) }
    }

    #[inline(always)]
    pub(in crate::codec::g722) fn encode(&mut self, samples: i16x8) -> i16x8 {
        let error = samples.saturating_sub(self.0.predicted);
        let is_negative: i16x8 = error >> 15;
        let magnitude = error ^ is_negative;
        // The decision levels ascend, so counting those above the error finds the first of them. True is -1.
        let mut level = all(30);
        for threshold in &THRESHOLDS {
            level += i16x8::mul_keep_high(*threshold, self.1.factor).cmp_gt(magnitude);
        }
        let codes = is_negative.blend(level.cmp_gt(all(2)).blend(all(34), all(64)), all(62)) - level;
        self.adapt(codes);
        codes
    }

    #[inline(always)]
    pub(in crate::codec::g722) fn decode(&mut self, codes: i16x8) -> i16x8 {
        let samples = self.0.reconstruct(self.1.times(look_up(table!(64, |at| QM6[at]), codes)));
        self.adapt(codes);
        samples
    }

    #[inline(always)]
    fn adapt(&mut self, codes: i16x8) {
        self.0.predict(self.1.times(look_up(table!(64, |at| QM4[at >> 2]), codes)));
        self.1.adapt(look_up(table!(64, |at| WL[RL42[at >> 2]]), codes));
    }
}

impl UpperBands {
    pub(in crate::codec::g722) fn gather(bands: [&UpperBand; LANES]) -> Self {
        Self(
            Predictors::gather(bands.map(|band| &band.predictor)),
            Scales::gather(bands.map(|band| &band.scale)),
        )
    }

    pub(in crate::codec::g722) fn lane(&self, lane: usize) -> UpperBand {
        UpperBand { predictor: self.0.lane(lane), scale: self.1.lane(lane) }
    }

    #[inline(always)]
    pub(in crate::codec::g722) fn encode(&mut self, samples: i16x8) -> i16x8 {
        let error = samples.saturating_sub(self.0.predicted);
        let is_negative: i16x8 = error >> 15;
        let is_small = self.1.times(all(Q2 * 8)).cmp_gt(error ^ is_negative);
        let codes = all(2) + is_negative + is_negative - is_small;
        self.decode(codes);
        codes
    }

    #[inline(always)]
    pub(in crate::codec::g722) fn decode(&mut self, codes: i16x8) -> i16x8 {
        let is_large = (codes & all(1)).cmp_eq(all(0));
        let size = is_large.blend(all(QM2[2]), all(QM2[3]));
        let difference = self.1.times(codes.cmp_gt(all(1)).blend(size, all(0) - size));
        let samples = self.0.reconstruct(difference);
        self.0.predict(difference);
        self.1.adapt(is_large.blend(all(WH[0]), all(WH[1])));
        samples
    }
}

impl<const SHIFT: i32, const LOG_MAX: i32> Scales<SHIFT, LOG_MAX> {
    fn gather(scales: [&Scale<SHIFT, LOG_MAX>; LANES]) -> Self {
        Scales { log: gather(&scales, |scale| scale.log), factor: gather(&scales, |scale| scale.linear * -2) }
    }

    fn lane(&self, lane: usize) -> Scale<SHIFT, LOG_MAX> {
        Scale { log: lane_of(&self.log, lane), linear: lane_of(&self.factor, lane) / -2 }
    }

    #[inline(always)]
    fn times(&self, output: i16x8) -> i16x8 {
        i16x8::mul_keep_high(self.factor, all(0) - output)
    }

    #[inline(always)]
    #[expect(clippy::indexing_slicing, reason = "the table is evaluated by the compiler")]
    fn adapt(&mut self, multiplier: i16x8) {
        self.log = clamp(leak(self.log, 7) + multiplier, 0, LOG_MAX);
        let factors = table!(512, |at| ((ILB[at % 32] << (at / 32)) >> SHIFT) * -8);
        self.factor = look_up(factors, self.log >> 6);
    }
}

impl Predictors {
    fn gather(all: [&Predictor; LANES]) -> Self {
        let at = |values: &[i32], at: usize| values.get(at).copied().unwrap_or(0);
        Predictors {
            predicted: gather(&all, |one| one.predicted),
            zero_section: gather(&all, |one| one.zero_section),
            reconstructed: from_fn(|age| gather(&all, |one| at(&one.reconstructed, age))),
            partials: from_fn(|age| gather(&all, |one| at(&one.partials, age))),
            poles: from_fn(|age| gather(&all, |one| at(&one.poles, age))),
            zeros: from_fn(|age| gather(&all, |one| at(&one.zeros, age))),
            differences: from_fn(|age| gather(&all, |one| at(&one.differences, age))),
        }
    }

    fn lane(&self, lane: usize) -> Predictor {
        let own = |vector: &i16x8| lane_of(vector, lane);
        Predictor {
            predicted: own(&self.predicted),
            zero_section: own(&self.zero_section),
            reconstructed: self.reconstructed.each_ref().map(own),
            partials: self.partials.each_ref().map(own),
            poles: self.poles.each_ref().map(own),
            zeros: self.zeros.each_ref().map(own),
            differences: self.differences.each_ref().map(own),
        }
    }

    #[inline(always)]
    fn reconstruct(&self, difference: i16x8) -> i16x8 {
        clamp(self.predicted.saturating_add(difference), -16_384, 16_383)
    }

    #[inline(always)]
    fn predict(&mut self, difference: i16x8) {
        let reconstructed = self.predicted.saturating_add(difference);
        let sum = self.zero_section.saturating_add(difference);
        let ([last, before], [first, second]) = (self.partials, self.poles);

        let doubled = first.saturating_add(first);
        let fourfold = doubled.saturating_add(doubled);
        let differs: i16x8 = (sum ^ last) >> 15;
        let turned = differs.blend(fourfold, all(0).saturating_sub(fourfold));
        let second = clamp((turned >> 7) + step(sum, before, all(128)) + leak(second, 7), -12_288, 12_288);
        let limit = all(15_360) - second;
        let first = (step(sum, last, all(192)) + leak(first, 8)).min(limit).max(all(0) - limit);
        let earlier = self.reconstructed[0];
        (self.reconstructed, self.partials, self.poles) =
            ([reconstructed, earlier], [sum, last], [first, second]);

        let size = difference.cmp_eq(all(0)).blend(all(0), all(128));
        let [a, b, c, d, e, _] = self.differences;
        let pasts = std::mem::replace(&mut self.differences, [difference, a, b, c, d, e]);
        self.zero_section = all(0);
        for ((zero, past), newer) in self.zeros.iter_mut().zip(&pasts).zip(&self.differences).rev() {
            *zero = step(*past, difference, size).saturating_add(leak(*zero, 8));
            self.zero_section = self.zero_section.saturating_add(weigh(*zero, *newer));
        }
        let pole_section = weigh(first, reconstructed).saturating_add(weigh(second, earlier));
        self.predicted = pole_section.saturating_add(self.zero_section);
    }
}
