//! The sums of a conference's audio in both bands.

use crate::band::{Band, Pcm, Resampler, WIDE_FRAME, clamped};
use crate::processor::FRAME;

/// The summed audio of a conference for 20 ms. A band in which nobody speaks has no sums.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct MixedFrame {
    narrow: Option<Sums<FRAME>>,
    wide: Option<Sums<WIDE_FRAME>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Sums<const LEN: usize> {
    /// Audio for all participants.
    public: [i32; LEN],
    /// Audio only for participants who hear whispers.
    whisper: [i32; LEN],
}

impl<const LEN: usize> Default for Sums<LEN> {
    fn default() -> Self {
        Sums { public: [0; LEN], whisper: [0; LEN] }
    }
}

impl<const LEN: usize> Sums<LEN> {
    fn add(&mut self, other: &Self) {
        self.public.iter_mut().zip(&other.public).for_each(|(sum, more)| *sum = sum.saturating_add(*more));
        self.whisper.iter_mut().zip(&other.whisper).for_each(|(sum, more)| *sum = sum.saturating_add(*more));
    }

    fn add_samples(&mut self, samples: &[i16], is_whisper: bool) {
        let sums = if is_whisper { &mut self.whisper } else { &mut self.public };
        sums.iter_mut().zip(samples).for_each(|(sum, sample)| *sum += i32::from(*sample));
    }
}

impl MixedFrame {
    pub(super) fn add(&mut self, other: &MixedFrame) {
        other.narrow.iter().for_each(|sums| self.narrow.get_or_insert_default().add(sums));
        other.wide.iter().for_each(|sums| self.wide.get_or_insert_default().add(sums));
    }

    pub(super) fn add_samples(&mut self, audio: &Pcm, is_whisper: bool) {
        match audio.band() {
            Band::Narrow => self.narrow.get_or_insert_default().add_samples(audio, is_whisper),
            Band::Wide => self.wide.get_or_insert_default().add_samples(audio, is_whisper),
        }
    }

    /// The public and the whispered sum of a band.
    fn sums(&self, band: Band) -> Option<[&[i32]; 2]> {
        match band {
            Band::Narrow => self.narrow.as_ref().map(|sums| [&sums.public[..], &sums.whisper]),
            Band::Wide => self.wide.as_ref().map(|sums| [&sums.public[..], &sums.whisper]),
        }
    }

    /// The sum in the band of `own`, without `own`.
    pub(super) fn minus(&self, own: &Pcm, hears_whispers: bool) -> Pcm {
        let [public, whisper] = self.sums(own.band()).unwrap_or_default();
        let samples = public.iter().zip(whisper).zip(own.iter()).map(|((public, whisper), own)| {
            clamped(public + if hears_whispers { *whisper } else { 0 } - i32::from(*own))
        });
        Pcm::new(own.band(), samples)
    }
}

/// Resamples the public and the whispered sum of one band. It has state only while audio crosses.
#[derive(Debug, Default)]
pub(super) struct BandCrossing(Option<Box<[Resampler; 2]>>);

impl BandCrossing {
    /// Both sums of the band `from` in the other band, if there are any and the other band has listeners.
    pub(super) fn convert(
        &mut self,
        audio: &MixedFrame,
        from: Band,
        has_listeners: bool,
    ) -> Option<[Pcm; 2]> {
        let Some(sums) = audio.sums(from).filter(|_| has_listeners) else {
            self.0 = None;
            return None;
        };
        let [public, whisper] = sums.map(|sum| Pcm::new(from, sum.iter().copied().map(clamped)));
        let [for_public, for_whisper] = &mut **self.0.get_or_insert_default();
        Some([for_public.convert(&public), for_whisper.convert(&whisper)])
    }
}
