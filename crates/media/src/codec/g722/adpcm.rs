//! The adaptive differential coding of G.722's two sub-bands. Table names follow the recommendation.

pub(super) mod lanes;

/// Inverse quantizer outputs, relative to the scale factor: for all six bits of a code, and for the four bits that
/// drive adaptation.
const QM6: [i32; 64] = [
    -136, -136, -136, -136, -24808, -21904, -19008, -16704, -14984, -13512, -12280, -11192, -10232, -9360,
    -8576, -7856, -7192, -6576, -6000, -5456, -4944, -4464, -4008, -3576, -3168, -2776, -2400, -2032, -1688,
    -1360, -1040, -728, 24808, 21904, 19008, 16704, 14984, 13512, 12280, 11192, 10232, 9360, 8576, 7856,
    7192, 6576, 6000, 5456, 4944, 4464, 4008, 3576, 3168, 2776, 2400, 2032, 1688, 1360, 1040, 728, 432, 136,
    -432, -136,
];
const QM4: [i32; 16] =
    [0, -20456, -12896, -8968, -6288, -4240, -2584, -1200, 20456, 12896, 8968, 6288, 4240, 2584, 1200, 0];
/// Quantizer decision levels.
const Q6: [i32; 30] = [
    0, 35, 72, 110, 150, 190, 233, 276, 323, 370, 422, 473, 530, 587, 650, 714, 786, 858, 940, 1023, 1121,
    1219, 1339, 1458, 1612, 1765, 1980, 2195, 2557, 2919,
];
/// Scale factor adaptation: logarithmic multipliers, and the table that converts from logarithmic to linear.
const WL: [i32; 8] = [-60, -30, 58, 172, 334, 538, 1198, 3042];
const RL42: [usize; 16] = [0, 7, 6, 5, 4, 3, 2, 1, 7, 6, 5, 4, 3, 2, 1, 0];
const ILB: [i32; 32] = [
    2048, 2093, 2139, 2186, 2233, 2282, 2332, 2383, 2435, 2489, 2543, 2599, 2656, 2714, 2774, 2834, 2896,
    2960, 3025, 3091, 3158, 3228, 3298, 3371, 3444, 3520, 3597, 3676, 3756, 3838, 3922, 4008,
];
/// The upper sub-band's inverse quantizer outputs and logarithmic multipliers, by code, and its decision level.
const QM2: [i32; 4] = [-7408, -1616, 7408, 1616];
const WH: [i32; 4] = [798, -214, 798, -214];
const Q2: i32 = 564;

/// The state of the sub-band below 4 kHz, for either the encoder or the decoder.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct LowerBand {
    predictor: Predictor,
    scale: Scale<8, 18_432>,
}

/// The state of the sub-band above 4 kHz, for either the encoder or the decoder.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct UpperBand {
    predictor: Predictor,
    scale: Scale<10, 22_528>,
}

/// A quantizer's scale factor.
#[derive(Debug, Clone, PartialEq)]
struct Scale<const SHIFT: i32, const LOG_MAX: i32> {
    log: i32,
    linear: i32,
}

/// Predicts the next sample of a sub-band.
#[derive(Debug, Clone, Default, PartialEq)]
struct Predictor {
    /// The predictor output, and the contribution of its zero section.
    predicted: i32,
    zero_section: i32,
    /// The last two reconstructed and partially reconstructed signal values.
    reconstructed: [i32; 2],
    partials: [i32; 2],
    poles: [i32; 2],
    zeros: [i32; 6],
    differences: [i32; 6],
}

fn at<const N: usize>(table: &[i32; N], index: usize) -> i32 {
    table.get(index).copied().unwrap_or(0)
}

fn clamped(value: i32) -> i32 {
    value.clamp(i16::MIN.into(), i16::MAX.into())
}

/// Returns `size` if both values have the same sign, otherwise `-size`.
fn step(one: i32, other: i32, size: i32) -> i32 {
    if (one < 0) == (other < 0) { size } else { -size }
}

/// The size of a prediction error, in one's complement.
fn magnitude(error: i32) -> i32 {
    if error < 0 { !error } else { error }
}

impl LowerBand {
    /// Returns a code of six bits.
    pub(super) fn encode(&mut self, sample: i32) -> u8 {
        let error = clamped(sample - self.predictor.predicted);
        let fits = |threshold: &i32| magnitude(error) < (threshold * self.scale.linear) >> 12;
        let level = Q6.iter().skip(1).position(fits).unwrap_or(Q6.len() - 1) + 1;
        let level = u8::try_from(level).unwrap_or(0);
        // Codes count down: 63, 62 and then from 31 for negative errors; from 61 for positive ones.
        let code = match (error < 0, level) {
            (true, 1 | 2) => 64 - level,
            (true, _) => 34 - level,
            (false, _) => 62 - level,
        };
        self.adapt(code);
        code
    }

    pub(super) fn decode(&mut self, code: u8) -> i32 {
        let sample = self.predictor.reconstruct(self.scale.times(at(&QM6, code.into())));
        self.adapt(code);
        sample
    }

    /// Updates the scale factor and the predictor. Encoder and decoder do this identically.
    fn adapt(&mut self, code: u8) {
        let short = usize::from(code >> 2);
        self.predictor.predict(self.scale.times(at(&QM4, short)));
        self.scale.adapt(at(&WL, RL42.get(short).copied().unwrap_or(0)));
    }
}

impl UpperBand {
    /// Returns a code of two bits: one for a positive error, and one for a small error.
    pub(super) fn encode(&mut self, sample: i32) -> u8 {
        let error = clamped(sample - self.predictor.predicted);
        let is_small = magnitude(error) < (Q2 * self.scale.linear) >> 12;
        let code = (u8::from(error >= 0) << 1) | u8::from(is_small);
        self.decode(code);
        code
    }

    pub(super) fn decode(&mut self, code: u8) -> i32 {
        let difference = self.scale.times(at(&QM2, code.into()));
        let sample = self.predictor.reconstruct(difference);
        self.predictor.predict(difference);
        self.scale.adapt(at(&WH, code.into()));
        sample
    }
}

impl<const SHIFT: i32, const LOG_MAX: i32> Default for Scale<SHIFT, LOG_MAX> {
    fn default() -> Self {
        Scale { log: 0, linear: Self::linear(0) }
    }
}

impl<const SHIFT: i32, const LOG_MAX: i32> Scale<SHIFT, LOG_MAX> {
    fn linear(log: i32) -> i32 {
        let mantissa = at(&ILB, usize::try_from((log >> 6) & 31).unwrap_or(0));
        let shift = SHIFT - (log >> 11);
        (if shift < 0 { mantissa << -shift } else { mantissa >> shift }) << 2
    }

    fn times(&self, output: i32) -> i32 {
        (self.linear * output) >> 15
    }

    fn adapt(&mut self, multiplier: i32) {
        self.log = (((self.log * 127) >> 7) + multiplier).clamp(0, LOG_MAX);
        self.linear = Self::linear(self.log);
    }
}

impl Predictor {
    fn reconstruct(&self, difference: i32) -> i32 {
        (self.predicted + difference).clamp(-16_384, 16_383)
    }

    fn predict(&mut self, difference: i32) {
        let reconstructed = clamped(self.predicted + difference);
        let sum = clamped(self.zero_section + difference);
        let [last, before] = self.partials;
        let [first, second] = self.poles;

        let turned = -step(sum, last, clamped(first << 2));
        let next = (turned.min(32_767) >> 7) + step(sum, before, 128) + ((second * 32_512) >> 15);
        let second = next.clamp(-12_288, 12_288);
        let limit = 15_360 - second;
        let first = clamped(step(sum, last, 192) + ((first * 32_640) >> 15)).clamp(-limit, limit);

        let size = if difference == 0 { 0 } else { 128 };
        for (zero, past) in self.zeros.iter_mut().zip(&self.differences) {
            *zero = clamped(step(*past, difference, size) + ((*zero * 32_640) >> 15));
        }
        self.differences.copy_within(..5, 1);
        self.differences[0] = difference;
        (self.reconstructed, self.partials, self.poles) =
            ([reconstructed, self.reconstructed[0]], [sum, last], [first, second]);

        let weigh = |factor: i32, value: i32| (factor * clamped(value << 1)) >> 15;
        let pole_section =
            clamped(weigh(first, self.reconstructed[0]) + weigh(second, self.reconstructed[1]));
        let parts = self.zeros.iter().zip(&self.differences).rev();
        self.zero_section = parts.fold(0, |sum, (zero, past)| clamped(sum + weigh(*zero, *past)));
        self.predicted = clamped(pole_section + self.zero_section);
    }
}
