//! The boundary between a scenario and the cluster that it runs on, simulated or real.

use std::collections::{BTreeMap, BTreeSet};

use super::checks::Violation;
use super::scenario::{Number, Party, Step, Tenant};

/// A configured cluster with its [`Devices`](super::devices::Devices), all registered.
pub trait System {
    /// Begins a step. An error is a refusal of the API.
    fn begin(&mut self, step: &Step) -> Result<(), String>;

    /// Lets at least this time pass, until no signalling is in progress. Returns the time since the start.
    fn pass(&mut self, ms: u64) -> u64;

    fn observe(&mut self) -> Observation;

    /// Whether real processes get more time for the step. The next observation then includes this one's events.
    fn may_be_late(&mut self, _: &Violation) -> bool {
        false
    }

    /// The most time from an observation until the next action takes effect. No action begins so near to a timeout.
    fn reaction_ms(&self) -> u64 {
        0
    }

    /// Ends the remaining calls, as an operator does. Two call flows that a transfer has joined never hang up.
    fn hang_up_all(&mut self);

    /// The resources still in use, some time after the last call.
    fn remains(&mut self) -> Remains;
}

/// The view of users, carriers and the API at one moment.
#[derive(Debug, Clone, Default)]
pub struct Observation {
    pub lines: BTreeMap<Party, Vec<SeenLine>>,
    /// Each listener with a speaker that it hears.
    pub hears: BTreeSet<(Party, Party)>,
    /// The parties that hear music on hold.
    pub hear_music: BTreeSet<Party>,
    /// The running recordings, each with its voices.
    pub recordings: Vec<(Tenant, BTreeSet<Party>)>,
    /// The system cannot show recordings while they run, and has them checked afterwards.
    pub lacks_recordings: bool,
    /// The BLF keys of the supervisors' phones, by what they watch.
    pub blf: BTreeMap<(Tenant, String), Blf>,
    /// The phones whose MWI is lit.
    pub mwi: BTreeSet<Party>,
    pub agents: BTreeMap<Number, AgentState>,
    /// The slots of `limits.calls` that each tenant uses.
    pub slots: BTreeMap<Tenant, usize>,
    /// The calls that failed since the last observation.
    pub refusals: Vec<Refusal>,
    /// How often each party's device has sent a call on by itself since the last observation.
    pub diversions: BTreeMap<Party, usize>,
    /// The parties whose devices have got a new call since the last observation.
    pub invited: BTreeSet<Party>,
    /// How that differs from what `explain` said before the call.
    pub unexplained: Vec<String>,
    /// The calls that began since the last observation.
    pub calls_begun: usize,
    /// Violations of SIP that devices have noticed, and of the replicated state's invariants.
    pub errors: Vec<String>,
    /// The devices' requests and offers within calls that were refused. Only the loss of a node excuses them.
    pub rejections: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SeenLine {
    pub state: LineState,
    /// The other party's number on the display.
    pub shows: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum LineState {
    Ringing,
    Calling,
    Connected,
    /// The device has put the call on hold.
    Holding,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Blf {
    Idle,
    Ringing,
    Busy,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AgentState {
    Idle,
    /// Offered a call, or on one.
    OnCall,
    /// In wrap-up, paused or not registered.
    Unavailable,
}

/// The final response to a party's INVITE.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Refusal {
    pub party: Party,
    pub status: u16,
    pub has_retry_after: bool,
}

#[derive(Debug, Clone, Default)]
pub struct Remains {
    /// Calls, dialogs, media sessions, channels and reservations that still exist.
    pub leftovers: Vec<String>,
    /// The outbound calls that carriers have answered, with their seconds.
    pub carried: Vec<(Party, u64)>,
    /// The CDRs that have a cost.
    pub charges: Vec<Charge>,
    /// How far each tenant's balance has fallen, in millionths.
    pub spent: BTreeMap<Tenant, i64>,
    /// How the call history and the queues' statistics differ from what the devices have seen.
    pub misrecorded: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Charge {
    pub tenant: Tenant,
    pub payer: String,
    pub to: String,
    pub seconds: u64,
    /// In millionths.
    pub cost: i64,
}
