//! Three real nodes and a scenario's devices, as the system that a scenario runs on.

use std::path::Path;
use std::time::{Duration, Instant};

use serde_json::Value;
use tandem_chaos::calls::Violation;
use tandem_chaos::calls::devices::Devices;
use tandem_chaos::calls::scenario::{Action, Fault, Party, Setup, Step, TENANTS, tenant_name};
use tandem_chaos::calls::system::{Observation, Remains, System};

use super::api::Api;
use super::history::{Moment, Playback};
use super::phones::{PROBE_MS, Phones};
use super::tones::MUSIC_HZ;
use crate::support::demo::Demo;
use crate::support::{SOON, eventually, tone};

/// The time for a step's result beyond the step's own. Unlike in the simulation, a prompt takes seconds.
const LATE_MAX: Duration = Duration::from_secs(5);
/// Long enough for every transaction to time out.
const LINGER: Duration = Duration::from_secs(45);
/// A killed node is down this long, as in the simulation.
const RESTART_MS: u64 = 1_000;
/// A recording needs a whole second to be kept, and a killed node loses the second in progress.
const RECORDING_PIECE_MS: u64 = 1_000;
/// The most time from an observation until the nodes have the next action.
const REACTION_MS: u64 = RECORDING_PIECE_MS + 1_000;

pub(super) struct Cluster {
    phones: Phones,
    api: Api,
    drained: Option<u8>,
    /// The killed node and its former process, until it runs again.
    killed: Option<(u8, u32)>,
    /// A call was being recorded at the last moment.
    is_recording: bool,
    /// The step that has no moment yet.
    step: Option<Step>,
    /// The observation of this step that the model has refused, and the time of the first such.
    refused: Option<Observation>,
    late_since: Option<Instant>,
    began_ms: u64,
    moments: Vec<Moment>,
    remains: Remains,
}

fn sleep_ms(ms: u64) {
    std::thread::sleep(Duration::from_millis(ms));
}

/// Polls until a value is final or the time is over, and returns the last one.
fn last_value<T>(within: Duration, mut get: impl FnMut() -> T, is_final: impl Fn(&T) -> bool) -> T {
    let deadline = Instant::now() + within;
    loop {
        let value = get();
        if is_final(&value) || Instant::now() >= deadline {
            return value;
        }
        sleep_ms(50);
    }
}

fn node_of(fault: &Fault) -> u8 {
    let (Fault::Kill { node, .. } | Fault::Drain { node, .. }) = *fault;
    node.try_into().expect("one of three nodes")
}

fn upload_music(demo: &Demo) {
    let file = demo.dir.join("music.wav");
    tone::write(&file, MUSIC_HZ.into(), 5);
    for tenant in TENANTS.map(tenant_name) {
        let arguments = ["objects", "put", "--tenant", tenant, "hold-music", file.to_str().expect("a path")];
        let (code, _, errors) = demo.cli(1, &arguments);
        assert_eq!(code, 0, "{errors}");
    }
}

impl Cluster {
    pub(super) fn start(setup: &Setup) -> Cluster {
        let api = Api::new(Demo::start_with("tenants: []\n"));
        let phones = Phones::start(setup, &api.network, &api.demo.dir.join("devices.log"));
        api.demo.apply(&setup.apply_file(&api.network));
        upload_music(&api.demo);
        api.demo.await_applied();
        let registers =
            |party: &Party| party.extension().is_some() && !party.is_pbx() && !setup.is_offline(*party);
        let count = Party::all().into_iter().filter(registers).count();
        phones.with(Devices::register);
        eventually(SOON * 3, "the phones are registered", || {
            let lists =
                TENANTS.map(|tenant| api.list(&format!("/v1/tenants/{}/registrations", tenant_name(tenant))));
            (lists.concat().len() == count).then_some(())
        });
        api.demo.await_applied();
        phones.with(Devices::subscribe);
        eventually(SOON * 3, "the phones have subscribed", || phones.quiet_since_ms());
        Cluster {
            phones,
            api,
            drained: None,
            killed: None,
            is_recording: false,
            step: None,
            refused: None,
            late_since: None,
            began_ms: 0,
            moments: Vec::new(),
            remains: Remains::default(),
        }
    }

    pub(super) fn dir(&self) -> &Path {
        &self.api.demo.dir
    }

    /// The finished run, with the voices that the stored recordings have at each moment.
    pub(super) fn playback(&mut self) -> Playback {
        let mut moments = std::mem::take(&mut self.moments);
        for recording in TENANTS.into_iter().flat_map(|tenant| self.api.recordings(tenant)) {
            let mut voices = recording.voices(&self.phones.probes);
            self.phones.note(&format!("the recording from {} has {voices:?}", recording.wall_ms));
            for moment in &mut moments {
                moment
                    .seen
                    .recordings
                    .extend(voices.remove(&moment.probe).map(|voices| (recording.tenant, voices)));
            }
        }
        for moment in &mut moments {
            moment.seen.lacks_recordings = false;
            if let Action::Wait { seconds } = &mut moment.step.action {
                *seconds = 0;
            }
        }
        Playback { now_ms: self.began_ms, moments: moments.into(), remains: self.remains.clone() }
    }

    fn strike(&self, fault: &Fault) {
        let (Fault::Kill { after_ms, .. } | Fault::Drain { after_ms, .. }) = *fault;
        sleep_ms(after_ms.into());
        self.phones.note(&format!("{fault:?}"));
        match fault {
            Fault::Kill { .. } => self.api.demo.kill(node_of(fault)),
            Fault::Drain { .. } => self.api.set_drained(node_of(fault), true),
        }
    }

    fn prepare(&mut self, fault: &Fault) {
        if let Some(node) = self.drained.take() {
            self.api.set_drained(node, false);
            self.api.demo.await_applied();
        }
        let node = node_of(fault);
        match fault {
            Fault::Kill { .. } => self.killed = Some((node, self.api.demo.pid(node))),
            Fault::Drain { .. } => self.drained = Some(node),
        }
    }

    fn restart_killed(&mut self) {
        let Some((node, pid)) = self.killed.take() else { return };
        self.api.demo.await_exit(pid);
        sleep_ms(RESTART_MS);
        self.api.demo.restart(node);
        let is_ready = || matches!(self.api.demo.get(node, "/readyz"), Ok((200, _)));
        eventually(SOON * 6, "the killed node is ready again", || is_ready().then_some(()));
        if node == 1 {
            self.api.reconnect();
        }
    }

    /// Probes the audio. Returns the calls, and whether they and the devices were at rest all the while.
    fn probe(&mut self) -> (Vec<Value>, bool) {
        let quiet_ms = last_value(LINGER, || self.phones.quiet_since_ms(), Option::is_some);
        let before = self.api.list("/v1/calls");
        self.phones.probe();
        let calls = self.api.list("/v1/calls");
        let is_at_rest = calls == before && self.phones.quiet_since_ms() == quiet_ms;
        (calls, is_at_rest)
    }

    fn leftovers(&self) -> Vec<String> {
        let lines = self.phones.with(|devices, _| devices.observe().lines);
        let lines = lines.into_iter().map(|(party, lines)| format!("{party} has {lines:?}"));
        lines.chain(self.api.leftovers()).collect()
    }
}

/// Adds the events of an earlier observation of the same step.
fn add_events(seen: &mut Observation, earlier: Observation) {
    seen.refusals.extend(earlier.refusals);
    seen.errors.extend(earlier.errors);
    seen.rejections.extend(earlier.rejections);
    seen.calls_begun += earlier.calls_begun;
    for (party, count) in earlier.diversions {
        *seen.diversions.entry(party).or_default() += count;
    }
}

impl System for Cluster {
    fn begin(&mut self, step: &Step) -> Result<(), String> {
        let request = self.api.request_for(&step.action)?;
        step.fault.iter().for_each(|fault| self.prepare(fault));
        if let Some(last) = self.moments.last().filter(|_| self.is_recording) {
            sleep_ms((last.now_ms + RECORDING_PIECE_MS).saturating_sub(self.phones.now_ms()));
        }
        self.step = Some(step.clone());
        self.phones.note(&format!("=== {step}"));
        self.phones.with(|devices, now_ms| devices.act(now_ms, &step.action));
        // The model's keys take no time, so the step's time and its fault's delay count from the last one.
        self.phones.await_digits();
        let (api, via) = (&self.api, step.fault.as_ref().map_or(1, |fault| node_of(fault) % 3 + 1));
        let result = std::thread::scope(|scope| {
            let sent = scope.spawn(|| request.as_ref().map_or(Ok(()), |request| api.send(via, request)));
            step.fault.iter().for_each(|fault| self.strike(fault));
            sent.join().expect("the request ends")
        });
        // A kill may fail the request. The model then accepts the call with the action and without it.
        result.or_else(|error| if self.killed.is_some() { Ok(()) } else { Err(error) })
    }

    fn pass(&mut self, ms: u64) -> u64 {
        if ms == 0 {
            self.began_ms = self.phones.now_ms();
            return self.began_ms;
        }
        let probe_ms = self.phones.now_ms() + ms.saturating_sub(PROBE_MS);
        self.restart_killed();
        sleep_ms(probe_ms.saturating_sub(self.phones.now_ms()));
        let (calls, _) = last_value(LINGER, || self.probe(), |(_, is_at_rest)| *is_at_rest);
        self.is_recording = calls.iter().any(|call| call["recording"] == true);
        let mut seen = Observation { lacks_recordings: true, ..self.phones.observe() };
        self.api.observe(&mut seen);
        match self.refused.take() {
            Some(earlier) => add_events(&mut seen, earlier),
            None => self.late_since = None,
        }
        self.phones.note(&format!("{seen:?}"));
        let step = self.step.take().unwrap_or_else(|| Action::Wait { seconds: 0 }.into());
        let now_ms = self.phones.now_ms();
        self.moments.push(Moment { step, now_ms, probe: self.phones.probes.len() - 1, seen });
        now_ms
    }

    fn observe(&mut self) -> Observation {
        self.moments.last().expect("time has passed").seen.clone()
    }

    fn may_be_late(&mut self, violation: &Violation) -> bool {
        let Moment { step, now_ms, seen, .. } = self.moments.pop().expect("time has passed");
        println!("at {now_ms} ms, after `{step}`: {}: {}", violation.check, violation.detail);
        (self.step, self.refused) = (Some(step), Some(seen));
        self.late_since.get_or_insert_with(Instant::now).elapsed() < LATE_MAX
    }

    fn reaction_ms(&self) -> u64 {
        REACTION_MS
    }

    fn hang_up_all(&mut self) {
        self.api.hang_up_all();
    }

    fn remains(&mut self) -> Remains {
        let leftovers = last_value(LINGER, || self.leftovers(), Vec::is_empty);
        let spent = self.api.spent();
        // The list of CDRs follows the balances.
        let total: i64 = spent.values().sum();
        let charges = last_value(
            SOON,
            || self.api.charges(),
            |all| all.iter().map(|one| one.cost).sum::<i64>() == total,
        );
        let carried = self.phones.with(|devices, _| devices.carried());
        self.remains = Remains { leftovers, carried, charges, spent, ..Remains::default() };
        self.remains.clone()
    }
}
