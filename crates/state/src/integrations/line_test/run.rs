//! One run of a line test: the ramp that finds how many calls fit, and the timeline of a long probe.

use tandem_callflow::reason;
use tandem_encoding::Record;

use crate::bounds::invalid;
use crate::ids::ClusterTime;
use crate::outcome::Refusal;

/// The limits within which calls fit, in each direction.
const LOSS_PPM_MAX: u64 = 20_000;
const JITTER_US_MAX: u64 = 30_000;
const MOS_X100_MIN: u32 = 400;
/// A timeline with this many periods is halved.
const PERIODS_MAX: usize = 48;

/// The measurements of one direction.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct Direction {
    /// Packets that arrived.
    #[n(1)]
    pub packets: u64,
    #[n(2)]
    pub lost: u64,
    /// The mean interarrival jitter.
    #[n(3)]
    pub jitter_us: u64,
    /// The MOS times 100. Of joined samples, it is the lowest.
    #[n(4)]
    pub mos_x100: u32,
}

/// The measurements of one interval, or of several joined ones.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct Sample {
    /// The end of the interval.
    #[n(1)]
    pub at: ClusterTime,
    #[n(2)]
    pub duration_ms: u64,
    #[n(3)]
    pub calls: u32,
    /// From the prospect to the node.
    #[n(4)]
    pub up: Direction,
    #[n(5)]
    pub down: Direction,
    #[n(6)]
    pub rtt_us: u64,
}

/// One use of a link.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Run {
    #[n(1)]
    pub id: String,
    #[n(2)]
    pub started: ClusterTime,
    #[n(3)]
    pub updated: ClusterTime,
    /// The name of the node at which the run started.
    #[n(4)]
    pub node: String,
    /// The most calls that the ramp tries.
    #[n(5)]
    pub calls_max: u32,
    /// The calls of the long probe that follows the ramp. It is 0 for a browser, which stops after the ramp.
    #[n(6)]
    pub steady_calls: u32,
    /// The samples of the ramp. The first has one call.
    #[n(7)]
    pub steps: Vec<Sample>,
    /// The timeline of the long probe.
    #[n(8)]
    pub periods: Vec<Sample>,
    /// A period takes further samples until it is this long.
    #[n(9)]
    pub period_ms: u64,
    /// The number of times that the client lost its session.
    #[n(10)]
    pub interruptions: u32,
    #[n(11)]
    pub interrupted_ms: u64,
    #[n(12)]
    pub is_finished: bool,
    /// The line carries no UDP to the node, so the browser measures through a TURN server.
    #[n(320, since = 5)]
    pub is_relayed: bool,
}

impl Direction {
    /// Lost packets per million.
    pub fn loss_ppm(&self) -> u64 {
        mean((0, self.packets), (1_000_000, self.lost))
    }

    fn fits(&self) -> bool {
        self.loss_ppm() <= LOSS_PPM_MAX && self.jitter_us <= JITTER_US_MAX && self.mos_x100 >= MOS_X100_MIN
    }

    fn join(self, later: Direction) -> Direction {
        Direction {
            packets: self.packets.saturating_add(later.packets),
            lost: self.lost.saturating_add(later.lost),
            jitter_us: mean((self.jitter_us, self.packets), (later.jitter_us, later.packets)),
            mos_x100: self.mos_x100.min(later.mos_x100),
        }
    }
}

impl Sample {
    /// Whether this many calls had good quality in both directions.
    pub fn fits(&self) -> bool {
        self.up.fits() && self.down.fits()
    }

    fn join(self, later: Sample) -> Sample {
        Sample {
            duration_ms: self.duration_ms.saturating_add(later.duration_ms),
            up: self.up.join(later.up),
            down: self.down.join(later.down),
            rtt_us: mean((self.rtt_us, self.duration_ms), (later.rtt_us, later.duration_ms)),
            ..later
        }
    }
}

impl Run {
    /// The most calls that have fitted so far.
    pub fn calls_fit(&self) -> u32 {
        self.steps.iter().filter(|step| step.fits()).map(|step| step.calls).max().unwrap_or(0)
    }

    /// The calls of the ramp's next step, or `None` after the ramp. The ramp doubles the calls until they do not fit,
    /// and then bisects to within a tenth.
    pub fn next_step(&self) -> Option<u32> {
        let good = self.calls_fit();
        match self.steps.iter().filter(|step| !step.fits()).map(|step| step.calls).min() {
            None => (good < self.calls_max).then(|| good.saturating_mul(2).max(1).min(self.calls_max)),
            Some(bad) => {
                let gap = bad.saturating_sub(good);
                (gap > (good / 10).max(1)).then_some(good + gap / 2)
            }
        }
    }

    /// The calls of the next sample, or `None` if the run is finished.
    pub fn next_calls(&self) -> Option<u32> {
        (!self.is_finished).then(|| self.next_step().unwrap_or(self.steady_calls))
    }

    /// The quality of the line without overload: the whole long probe, or else the ramp's single call.
    pub fn total(&self) -> Option<Sample> {
        self.periods.iter().copied().reduce(Sample::join).or(self.steps.first().copied())
    }

    pub(super) fn add(&mut self, sample: Sample, interrupted_ms: u64, is_last: bool) -> Result<(), Refusal> {
        if self.next_calls() != Some(sample.calls) {
            return Err(invalid("run", reason!(WrongState, "is finished, or has gone on to another step")));
        }
        match self.next_step() {
            Some(_) => self.steps.push(sample),
            None => self.extend_timeline(sample),
        }
        self.updated = sample.at;
        self.interruptions = self.interruptions.saturating_add(u32::from(interrupted_ms > 0));
        self.interrupted_ms = self.interrupted_ms.saturating_add(interrupted_ms);
        self.is_finished = is_last || (self.steady_calls == 0 && self.next_step().is_none());
        Ok(())
    }

    fn extend_timeline(&mut self, sample: Sample) {
        match self.periods.last_mut() {
            Some(last) if last.duration_ms < self.period_ms => *last = last.join(sample),
            _ => self.periods.push(sample),
        }
        if self.periods.len() > PERIODS_MAX {
            let pairs = self.periods.chunks(2);
            self.periods = pairs.filter_map(|pair| pair.iter().copied().reduce(Sample::join)).collect();
            self.period_ms = self.periods.first().map_or(0, |first| first.duration_ms);
        }
    }
}

/// The mean of two values with their weights. It is 0 if neither has weight.
fn mean((one, weight): (u64, u64), (other, other_weight): (u64, u64)) -> u64 {
    let weighted = |value: u64, weight: u64| u128::from(value) * u128::from(weight);
    let sum = weighted(one, weight).saturating_add(weighted(other, other_weight));
    u64::try_from(sum / (u128::from(weight) + u128::from(other_weight)).max(1)).unwrap_or(u64::MAX)
}
