//! The observations of a run, to which the recordings are added when their files are complete.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use tandem_chaos::calls::scenario::{Party, Step, Tenant};
use tandem_chaos::calls::system::{Observation, Remains, System};

use super::tones::{self, Probe};

/// A recording's start time and its audio agree at least this well.
const OFFSET_MAX_MS: u64 = 4_000;

pub(super) struct Moment {
    /// The step since the previous moment.
    pub(super) step: Step,
    pub(super) now_ms: u64,
    /// The number of its probe.
    pub(super) probe: usize,
    pub(super) seen: Observation,
}

/// A stored call recording.
pub(super) struct Recording {
    pub(super) tenant: Tenant,
    /// Since the Unix epoch.
    pub(super) wall_ms: i64,
    pub(super) channels: [Vec<i16>; 2],
}

impl Recording {
    /// The parties whose tones it has, by the number of the probe.
    pub(super) fn voices(&self, probes: &[Probe]) -> BTreeMap<usize, BTreeSet<Party>> {
        let mut frames = BTreeMap::<(usize, Party), usize>::new();
        for hertz in tones::voices() {
            let found = self.channels.iter().flat_map(|samples| tones::frames_with(hertz, samples));
            for nth in found.collect::<BTreeSet<usize>>() {
                let wall_ms = self.wall_ms + 20 * i64::try_from(nth).expect("a short file");
                if let Some(source) = source_of(hertz, wall_ms, probes) {
                    *frames.entry(source).or_default() += 1;
                }
            }
        }
        let mut voices = BTreeMap::<usize, BTreeSet<Party>>::new();
        for ((probe, party), _) in frames.into_iter().filter(|(_, count)| *count >= tones::FRAMES_MIN) {
            voices.entry(probe).or_default().insert(party);
        }
        voices
    }
}

/// The nearest probe with this tone, and the party that sent it.
fn source_of(hertz: u16, wall_ms: i64, probes: &[Probe]) -> Option<(usize, Party)> {
    let sources = probes.iter().enumerate().filter_map(|(nth, probe)| {
        let (party, _) = probe.tones.iter().find(|(_, tone)| **tone == hertz)?;
        Some((probe.wall_ms.abs_diff(wall_ms), (nth, *party)))
    });
    sources.min().filter(|(offset_ms, _)| *offset_ms <= OFFSET_MAX_MS).map(|(_, source)| source)
}

/// Shows the moments of a run again, one for each step.
pub(super) struct Playback {
    pub(super) now_ms: u64,
    pub(super) moments: VecDeque<Moment>,
    pub(super) remains: Remains,
}

impl Playback {
    pub(super) fn steps(&self) -> Vec<Step> {
        self.moments.iter().map(|moment| moment.step.clone()).collect()
    }
}

impl System for Playback {
    fn begin(&mut self, step: &Step) -> Result<(), String> {
        let moment = self.moments.front().filter(|moment| moment.step == *step);
        self.now_ms = moment.ok_or("the run took another step here")?.now_ms;
        Ok(())
    }

    fn pass(&mut self, _: u64) -> u64 {
        self.now_ms
    }

    fn observe(&mut self) -> Observation {
        self.moments.pop_front().expect("the step has a moment").seen
    }

    fn hang_up_all(&mut self) {}

    fn remains(&mut self) -> Remains {
        assert!(self.moments.is_empty(), "the model has left out steps of the run");
        self.remains.clone()
    }
}
