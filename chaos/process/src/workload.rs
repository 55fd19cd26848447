//! The load that runs during the faults: phones that call and register, and API clients that write. Each runs in a
//! thread and records the responses that it receives.

mod balance;
mod calls;
mod flood;
mod registrations;
mod writes;

use crate::history::{BalanceOp, History, PhoneGroup, Registration, Write};
use crate::script::Script;
use crate::world::World;
use crate::world::content::{SHOP, TOWN};
pub(crate) use balance::micros;
pub(crate) use calls::flood;
pub(crate) use flood::unauthenticated_flood;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::{Scope, ScopedJoinHandle};
use std::time::{Duration, Instant};
use tandem_test_phones::monitor::{Monitor, Sample};

/// A running group of phones.
pub(crate) struct RunningPhones<'scope> {
    group: PhoneGroup,
    watch: Monitor,
    thread: ScopedJoinHandle<'scope, std::io::Result<serde_json::Value>>,
}

/// The clients' results so far.
#[derive(Default)]
pub(crate) struct ClientLog {
    registrations: Mutex<Vec<Registration>>,
    writes: Mutex<Vec<Write>>,
    balance_ops: Mutex<Vec<BalanceOp>>,
    stop: AtomicBool,
}

/// All threads of the workload.
pub(crate) struct Workload<'scope> {
    phones: Vec<RunningPhones<'scope>>,
    others: Vec<ScopedJoinHandle<'scope, ()>>,
}

/// The result of the workload.
pub(crate) struct Outcome {
    /// The observations of each phone group.
    pub(crate) phones: Vec<PhoneGroup>,
    /// Errors that prevented part of the workload from running.
    pub(crate) run_errors: Vec<String>,
}

/// Phone host numbers (see [`NetworkMode::phones`](crate::network::NetworkMode::phones)). Each group of long calls uses
/// the host with its own number, from 0.
const SHORT_HOST: usize = 10;
const FLOOD_HOST: usize = 11;
const REGISTERING_HOST: usize = 12;
pub(crate) const UNAUTHENTICATED_HOST: usize = 13;
pub(crate) const PREPAID_HOST: usize = 14;

/// How long to wait for all long calls to be up.
const CALLS_UP_TIMEOUT: Duration = Duration::from_secs(40);

impl ClientLog {
    /// Signals the clients to stop.
    pub(crate) fn stop(&self) {
        self.stop.store(true, Ordering::Relaxed);
    }

    /// Whether the clients were signalled to stop.
    pub(crate) fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// Moves the registration and API results into the history.
    pub(crate) fn into_history(self, history: &mut History) {
        history.registrations = into_inner(self.registrations);
        history.writes = into_inner(self.writes);
        history.balance_ops = into_inner(self.balance_ops);
    }
}

fn into_inner<T>(mutex: Mutex<T>) -> T {
    mutex.into_inner().unwrap_or_else(PoisonError::into_inner)
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl<'scope> Workload<'scope> {
    /// Starts the long calls and waits until all are up.
    pub(crate) fn start<'env>(
        scope: &'scope Scope<'scope, 'env>,
        world: &'env World,
        script: &'env Script,
        clock: Instant,
    ) -> anyhow::Result<Workload<'scope>> {
        let groups = script.workload.calls.iter().enumerate();
        let phones = groups
            .map(|(number, group)| calls::long_calls(scope, world, script, (number, group.value), clock));
        let workload = Workload { phones: phones.collect(), others: Vec::new() };
        let deadline = Instant::now() + CALLS_UP_TIMEOUT;
        while workload.long_calls_up() < script.long_call_count() {
            if Instant::now() > deadline || workload.phones.iter().any(|one| one.thread.is_finished()) {
                let why = format!(
                    "{} of {} long calls came up",
                    workload.long_calls_up(),
                    script.long_call_count()
                );
                let run_errors = workload.join().run_errors.join("; ");
                anyhow::bail!("{why} {run_errors}");
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(workload)
    }

    /// Starts the rest of the workload.
    pub(crate) fn start_background_load<'env>(
        &mut self,
        scope: &'scope Scope<'scope, 'env>,
        world: &'env World,
        script: &'env Script,
        clients: &'env ClientLog,
        clock: Instant,
    ) {
        if let Some(short) = script.workload.short_calls {
            self.phones.push(calls::short_calls(scope, world, script, short, clock));
        }
        let rate = script.workload.registrations_per_second;
        if rate > 0.0 {
            let watch = Monitor::since(clock);
            let shown = watch.clone();
            let thread = scope.spawn(move || registrations::run(world, rate, clients, (clock, shown)));
            let (label, tenant) = ("registering phones".to_owned(), TOWN.name.to_owned());
            let group = PhoneGroup { label, tenant, ..PhoneGroup::default() };
            self.phones.push(RunningPhones { group, watch, thread });
        }
        // Every run has prepaid calls, so that every run checks ledger reconciliation.
        self.phones.push(calls::prepaid_calls(scope, world, script, clock));
        // A client blocks while its node is unresponsive, so each node gets its own client.
        let rate = script.workload.writes_per_second / 3.0;
        for client in 0..3 {
            self.others.push(scope.spawn(move || balance::run(world, client, clients, clock)));
            if rate > 0.0 {
                self.others.push(scope.spawn(move || writes::run(world, (client, rate), clients, clock)));
            }
        }
    }

    /// Adds a group of phones.
    pub(crate) fn add(&mut self, running: RunningPhones<'scope>) {
        self.phones.push(running);
    }

    /// The number of long calls that are up.
    fn long_calls_up(&self) -> usize {
        let long_calls = self.phones.iter().filter(|phones| phones.group.has_long_calls);
        long_calls.filter_map(|phones| phones.watch.last()).map(|Sample { up, .. }| up).sum()
    }

    /// Waits for all threads to finish.
    pub(crate) fn join(self) -> Outcome {
        let mut outcome = Outcome { phones: Vec::new(), run_errors: Vec::new() };
        for RunningPhones { mut group, watch, thread } in self.phones {
            match thread.join() {
                Ok(Ok(_)) => {}
                Ok(Err(error)) => outcome.run_errors.push(format!("{}: {error}", group.label)),
                Err(_) => outcome.run_errors.push(format!("{}: the phones panicked", group.label)),
            }
            group.observed = watch.seen();
            if group.tenant == SHOP.name {
                // CDRs have PSTN numbers in E.164 format.
                group.observed.calls.iter_mut().for_each(|call| call.to.insert(0, '+'));
            }
            outcome.phones.push(group);
        }
        for other in self.others {
            if other.join().is_err() {
                outcome.run_errors.push("a client panicked".to_owned());
            }
        }
        outcome
    }
}
