//! In-band DTMF detection (ITU-T Q.23, Q.24), for phones that send digits as audio.
//!
//! The Goertzel algorithm measures the eight frequencies in blocks of 25.6 ms. A digit is detected when one low and one
//! high tone hold nearly all of the energy in two consecutive blocks.

/// Samples per block. At this size the DFT bins align best with the DTMF frequencies.
const BLOCK: u32 = 205;
/// The Goertzel coefficients, 2 cos(2 pi f / 8000), of 697, 770, 852 and 941 Hz, and of 1209, 1336, 1477 and 1633 Hz.
const COEFFICIENTS: [[f32; 4]; 2] =
    [[1.707_738, 1.645_281, 1.568_687, 1.478_205], [1.164_104, 0.996_370, 0.798_618, 0.568_533]];
const KEYS: [[char; 4]; 4] =
    [['1', '2', '3', 'A'], ['4', '5', '6', 'B'], ['7', '8', '9', 'C'], ['*', '0', '#', 'D']];

/// Minimum amplitude of each tone: about -30 dBm0.
const LEVEL_MIN: f32 = 500.0;
/// Maximum twist: the power ratio between the two tones (8 dB).
const TWIST_MAX: f32 = 6.3;
/// Minimum fraction of the total energy in the two tones. Speech spreads its energy more widely.
const SHARE_MIN: f32 = 0.8;

/// Detects DTMF tones, one sample at a time.
#[derive(Debug, Default)]
pub(crate) struct ToneDetector {
    filters: [[Filter; 4]; 2],
    energy: f32,
    count: u32,
    /// The digit in the previous block.
    before: Option<char>,
    /// The digit that has been reported and is still present.
    reported: Option<char>,
}

#[derive(Debug, Default, Clone, Copy)]
struct Filter {
    last: f32,
    before: f32,
}

impl Filter {
    fn push(&mut self, sample: f32, coefficient: f32) {
        let next = sample + coefficient * self.last - self.before;
        (self.before, self.last) = (self.last, next);
    }

    /// The squared amplitude at its frequency.
    fn power(&self, coefficient: f32) -> f32 {
        let power = self.last * self.last + self.before * self.before - coefficient * self.last * self.before;
        let half = BLOCK as f32 / 2.0;
        power / (half * half)
    }
}

impl ToneDetector {
    /// Processes one sample. Returns a digit if the sample completes the block that confirms it.
    pub(crate) fn push(&mut self, sample: i16) -> Option<char> {
        let sample = f32::from(sample);
        self.energy += sample * sample;
        for (filters, group) in self.filters.iter_mut().zip(COEFFICIENTS) {
            filters.iter_mut().zip(group).for_each(|(filter, coefficient)| filter.push(sample, coefficient));
        }
        self.count += 1;
        if self.count < BLOCK {
            return None;
        }
        let now = self.classify_block();
        let before = std::mem::replace(&mut self.before, now);
        (self.filters, self.energy, self.count) = Default::default();
        let is_stable = now == before;
        if is_stable && now.is_none() {
            self.reported = None;
        }
        let new = now.filter(|_| is_stable && self.reported != now);
        self.reported = new.or(self.reported);
        new
    }

    /// Whether a digit may be sounding: the last block had one, or a reported one has not ended.
    pub(crate) fn hears_tone(&self) -> bool {
        self.before.is_some() || self.reported.is_some()
    }

    fn classify_block(&self) -> Option<char> {
        let ([low, high], [rows, columns]) = (&self.filters, COEFFICIENTS);
        let ((row, low), (column, high)) = (strongest(low, rows)?, strongest(high, columns)?);
        let is_loud = low.min(high) > LEVEL_MIN * LEVEL_MIN;
        let is_twist_ok = low < high * TWIST_MAX && high < low * TWIST_MAX;
        // A sine of amplitude a has the energy a^2 / 2.
        let share = (low + high) / 2.0 * BLOCK as f32 / self.energy.max(1.0);
        (is_loud && is_twist_ok && share > SHARE_MIN).then(|| KEYS.get(row)?.get(column).copied())?
    }
}

/// The index and power of the strongest of four tones.
fn strongest(filters: &[Filter; 4], group: [f32; 4]) -> Option<(usize, f32)> {
    let powers = filters.iter().zip(group).map(|(filter, coefficient)| filter.power(coefficient)).enumerate();
    powers.max_by(|(_, one), (_, other)| one.total_cmp(other))
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOW: [f32; 4] = [697.0, 770.0, 852.0, 941.0];
    const HIGH: [f32; 4] = [1_209.0, 1_336.0, 1_477.0, 1_633.0];

    /// A DTMF tone of `ms` milliseconds, followed by an equally long pause.
    fn key(key: char, ms: u32, level: f32) -> Vec<i16> {
        let (row, column) =
            (0..16).map(|at| (at / 4, at % 4)).find(|(row, column)| KEYS[*row][*column] == key).unwrap();
        let tone = |hz: f32, at: u32| level * (std::f32::consts::TAU * hz * at as f32 / 8_000.0).sin();
        let audio = (0..ms * 8).map(|at| (tone(LOW[row], at) + tone(HIGH[column], at)) as i16);
        audio.chain(std::iter::repeat_n(0, usize::try_from(ms * 8).unwrap())).collect()
    }

    fn detect(audio: impl IntoIterator<Item = i16>) -> String {
        let mut tones = ToneDetector::default();
        audio.into_iter().filter_map(|sample| tones.push(sample)).collect()
    }

    #[test]
    fn each_key_press_is_detected_once_at_any_level() {
        let keys: String = KEYS.iter().flatten().chain(&['5', '5']).collect();
        for (ms, level) in [(80, 8_000.0), (100, 800.0), (700, 15_000.0)] {
            assert_eq!(detect(keys.chars().flat_map(|one| key(one, ms, level))), keys, "{ms} {level}");
        }
    }

    #[test]
    fn speech_does_not_trigger_the_detector() {
        for name in
            ["welcome", "invalid-choice", "leave-a-message", "message-saved", "goodbye", "ringing", "beep"]
        {
            let path = format!("{}/../prompts/en/{name}.wav", env!("CARGO_MANIFEST_DIR"));
            let audio = crate::audio::decode_wav(&std::fs::read(path).unwrap()).unwrap();
            assert_eq!(detect(audio), "", "{name}");
        }
    }
}
