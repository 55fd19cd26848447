//! Test tones in WAV files: writes them for phones to play, and detects them in recordings with the Goertzel algorithm.

use std::f64::consts::TAU;
use std::path::Path;

/// Writes `seconds` of a sine at half of full scale: mono, 16 bit, 8 kHz.
pub fn write(path: &Path, hertz: f64, seconds: usize) {
    write_with_format(path, hertz, seconds, (8000, 1));
}

/// Like [`write()`], with this sample rate and channel count.
pub fn write_with_format(path: &Path, hertz: f64, seconds: usize, (rate, channels): (u32, u16)) {
    let samples: Vec<u8> = (0..seconds * rate as usize)
        .map(|n| ((TAU * hertz * n as f64 / f64::from(rate)).sin() * 16_000.0) as i16)
        .flat_map(|sample| sample.to_le_bytes().repeat(channels.into()))
        .collect();
    std::fs::write(path, [header(samples.len(), rate, channels), samples].concat()).expect("the tone's file");
}

fn header(bytes: usize, rate: u32, channels: u16) -> Vec<u8> {
    let bytes = u32::try_from(bytes).expect("a short file");
    let mut head = Vec::new();
    head.extend(b"RIFF");
    head.extend((36 + bytes).to_le_bytes());
    head.extend(b"WAVEfmt ");
    head.extend(16_u32.to_le_bytes());
    for word in [1_u16, channels] {
        head.extend(word.to_le_bytes());
    }
    head.extend(rate.to_le_bytes());
    head.extend((rate * 2 * u32::from(channels)).to_le_bytes());
    for word in [2 * channels, 16] {
        head.extend(word.to_le_bytes());
    }
    head.extend(b"data");
    head.extend(bytes.to_le_bytes());
    head
}

/// Mono audio: the sample rate and the samples.
pub struct Recording {
    pub rate: u32,
    pub samples: Vec<i16>,
}

/// Reads a 16-bit PCM or mu-law WAV file, even one that is still being written: the data is taken to extend to the end
/// of the file. Of multi-channel PCM it keeps the first channel. Mu-law channels stay interleaved.
pub fn read(path: &Path) -> Option<Recording> {
    let bytes = std::fs::read(path).ok()?;
    let word = |at: usize| Some(u16::from_le_bytes(bytes.get(at..at + 2)?.try_into().ok()?));
    let long = |at: usize| Some(u32::from_le_bytes(bytes.get(at..at + 4)?.try_into().ok()?));
    let (mut at, mut rate, mut channels, mut format) = (12, 0, 1, 0);
    loop {
        let size = usize::try_from(long(at + 4)?).ok()?;
        match bytes.get(at..at + 4)? {
            b"fmt " => {
                (format, channels, rate) =
                    (word(at + 8)?, usize::from(word(at + 10)?).max(1), long(at + 12)?);
            }
            b"data" => break,
            _ => {}
        }
        at += 8 + size + size % 2;
    }
    let data = bytes.get(at + 8..)?;
    if format == 7 {
        return Some(Recording { rate, samples: data.iter().copied().map(from_mu_law).collect() });
    }
    let frames = data.chunks_exact(2 * channels);
    let samples = frames.map(|frame| i16::from_le_bytes([frame[0], frame[1]])).collect();
    Some(Recording { rate, samples })
}

/// Reads a stereo mu-law WAV file. Returns the left and right channels.
pub fn read_channels(path: &Path) -> Option<[Recording; 2]> {
    let Recording { rate, samples } = read(path)?;
    let channel = |nth: usize| samples.iter().skip(nth).step_by(2).copied().collect();
    Some([0, 1].map(|nth| Recording { rate, samples: channel(nth) }))
}

/// A built-in prompt, downsampled from 16 kHz to 8 kHz.
pub fn prompt(name: &str) -> Recording {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("crates/prompts/en/{name}.wav"));
    let Recording { rate, samples } = read(&path).expect("a shipped prompt");
    assert_eq!(rate, 16_000);
    let halved = samples.chunks_exact(2).map(|two| two[0].midpoint(two[1]));
    Recording { rate: 8_000, samples: halved.collect() }
}

/// Decodes one G.711 mu-law sample.
fn from_mu_law(byte: u8) -> i16 {
    let byte = !byte;
    let size = ((i16::from(byte & 0xf) * 2 + 33) << (byte >> 4 & 7)) - 33;
    if byte & 0x80 == 0 { size * 4 } else { -size * 4 }
}

impl Recording {
    /// The fraction of the energy at this frequency, from 0 to 1, in the first second after any leading silence.
    pub fn energy_share(&self, hertz: f64) -> f64 {
        let start = self.samples.iter().position(|s| s.unsigned_abs() > 500).unwrap_or(0);
        let audio = &self.samples[start..];
        let audio = &audio[..audio.len().min(self.rate as usize)];
        let energy: f64 = audio.iter().map(|s| f64::from(*s).powi(2)).sum();
        if energy < 1.0 || audio.len() < 800 {
            return 0.0;
        }
        let coefficient = 2.0 * (TAU * hertz / f64::from(self.rate)).cos();
        // A jitter buffer that drops a packet shifts the phase, and the two parts of one block then cancel each other.
        let amplitudes = audio.chunks(self.rate as usize / 20).map(|block| {
            let (a, b) = block.iter().fold((0.0, 0.0), |(a, b), s| (f64::from(*s) + coefficient * a - b, a));
            (a * a + b * b - coefficient * a * b).max(0.0).sqrt()
        });
        amplitudes.sum::<f64>().powi(2) / (energy * audio.len() as f64 / 2.0)
    }

    /// The last second.
    pub fn last_second(&self) -> Recording {
        let from = self.samples.len().saturating_sub(self.rate as usize);
        Recording { rate: self.rate, samples: self.samples[from..].to_vec() }
    }

    /// The number of seconds in which this frequency has more than half of the energy.
    pub fn seconds_with_tone(&self, hertz: f64) -> usize {
        let seconds = self.samples.chunks(self.rate as usize).map(|second| second.to_vec());
        let seconds = seconds.map(|samples| Recording { rate: self.rate, samples });
        seconds.filter(|second| second.energy_share(hertz) > 0.5).count()
    }

    /// The best normalised cross-correlation between this recording and the loudest 250 ms of `other`: 1 for identical
    /// audio, 0 for unrelated audio.
    pub fn similarity_to(&self, other: &Recording) -> f64 {
        let length = self.rate as usize / 4;
        let energy = |chunk: &[i16]| chunk.iter().map(|s| f64::from(*s).powi(2)).sum::<f64>();
        let chunks = other.samples.chunks_exact(length);
        let Some(reference) = chunks.max_by(|a, b| energy(a).total_cmp(&energy(b))) else { return 0.0 };
        let reference_energy = energy(reference);
        let (mut best, mut window_energy) =
            (0.0_f64, self.samples.iter().take(length).copied().map(f64::from).map(|s| s * s).sum::<f64>());
        for (at, window) in self.samples.windows(length).enumerate() {
            // Skip silence.
            if window_energy > reference_energy / 10.0 {
                let correlation = tandem_test_phones::signal::correlation(window, reference);
                best = best.max(correlation / (window_energy * reference_energy).sqrt());
            }
            let next = self.samples.get(at + length).copied().unwrap_or(0);
            window_energy += f64::from(next).powi(2) - f64::from(window[0]).powi(2);
        }
        best
    }

    /// The duration.
    pub fn seconds(&self) -> f64 {
        self.samples.len() as f64 / f64::from(self.rate.max(1))
    }

    /// The total duration of the samples above the noise floor.
    pub fn seconds_of_audio(&self) -> f64 {
        self.samples.iter().filter(|s| s.unsigned_abs() > 500).count() as f64 / f64::from(self.rate.max(1))
    }
}
