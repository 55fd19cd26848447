//! Recorded audio, from the media session to the stored file.

use crate::audio::Audio;
use crate::band::{Band, Resampler};
use crate::g711::Law;

/// A recording or a part of it, in mu-law.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Track {
    /// The audio at 8 kHz. The channels of a call recording are interleaved.
    pub narrow: Vec<u8>,
    /// The same audio at 16 kHz if the party had a wideband codec, and empty otherwise. It has one channel.
    pub wide: Vec<u8>,
}

impl Track {
    /// A track without a wideband version.
    pub fn narrowband(narrow: Vec<u8>) -> Track {
        Track { narrow, wide: Vec::new() }
    }

    /// Joins consecutive parts. The result is wideband if any part is, because the codec can change during a recording.
    pub fn join(parts: &[Track]) -> Track {
        let mut whole = Track::narrowband(parts.iter().flat_map(|part| &part.narrow).copied().collect());
        if parts.iter().any(|part| !part.wide.is_empty()) {
            let mut resampler = Resampler::default();
            parts.iter().for_each(|part| part.append_wide_to(&mut whole.wide, &mut resampler));
        }
        whole
    }

    fn append_wide_to(&self, wide: &mut Vec<u8>, resampler: &mut Resampler) {
        if !self.wide.is_empty() {
            return wide.extend(&self.wide);
        }
        let samples: Vec<i16> = self.narrow.iter().map(|octet| Law::Mu.decode(*octet)).collect();
        resampler.widen(&samples, |pair| wide.extend(pair.map(|sample| Law::Mu.encode(sample))));
    }

    /// The wideband version if there is one of at most `octets_max`, and the narrowband version otherwise.
    pub fn best(&self, octets_max: usize) -> (Band, &[u8]) {
        match (1..=octets_max).contains(&self.wide.len()) {
            true => (Band::Wide, &self.wide),
            false => (Band::Narrow, &self.narrow),
        }
    }

    /// Decodes a track of one channel for playback.
    pub fn to_audio(&self) -> Audio {
        let (band, octets) = self.best(usize::MAX);
        Audio { band, samples: octets.iter().map(|octet| Law::Mu.decode(*octet)).collect() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::band::tests::{level, tone};

    fn recorded(band: Band, hertz: f64) -> Vec<u8> {
        tone(band, hertz).into_iter().map(|sample| Law::Mu.encode(sample)).collect()
    }

    #[test]
    fn a_recording_whose_codec_changes_keeps_both_parts_at_their_pitch() {
        let first = Track::narrowband(recorded(Band::Narrow, 500.0));
        let second = Track { narrow: vec![0xff; 8_000], wide: recorded(Band::Wide, 6_000.0) };
        let Audio { band, samples } = Track::join(&[first.clone(), second]).to_audio();
        assert_eq!((band, samples.len()), (Band::Wide, 32_000));
        assert!(level(&samples[..16_000], band, 500.0) > 0.95);
        assert!(level(&samples, band, 6_000.0) > 0.95);
        assert_eq!(Track::join(std::slice::from_ref(&first)), first);
    }

    #[test]
    fn a_recording_that_is_too_large_in_wideband_is_kept_whole_in_narrowband() {
        let track = Track { narrow: vec![1; 10], wide: vec![2; 20] };
        assert_eq!(track.best(20), (Band::Wide, &[2; 20][..]));
        assert_eq!(track.best(19), (Band::Narrow, &[1; 10][..]));
    }
}
