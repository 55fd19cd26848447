//! The load that runs during the faults: phones that call and register, and API clients that write. Each runs in a
//! thread and records the responses that it receives.

mod balance;
mod calls;
mod flood;
mod registrations;
mod writes;

use crate::history::{Booking, History, PhonesSeen, Registration, Write};
use crate::script::Script;
use crate::world::World;
use crate::world::content::{SHOP, TOWN};
pub(crate) use balance::micros;
pub(crate) use calls::flood;
pub(crate) use flood::strangers;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::{Scope, ScopedJoinHandle};
use std::time::{Duration, Instant};
use tandem_phones::monitor::{Sample, Watch};

/// A running group of phones.
pub(crate) struct Running<'scope> {
    seen: PhonesSeen,
    watch: Watch,
    thread: ScopedJoinHandle<'scope, std::io::Result<serde_json::Value>>,
}

/// The clients' results so far.
#[derive(Default)]
pub(crate) struct Told {
    registrations: Mutex<Vec<Registration>>,
    writes: Mutex<Vec<Write>>,
    bookings: Mutex<Vec<Booking>>,
    stop: AtomicBool,
}

/// All threads of the workload.
pub(crate) struct Workload<'scope> {
    phones: Vec<Running<'scope>>,
    others: Vec<ScopedJoinHandle<'scope, ()>>,
}

/// The result of the workload.
pub(crate) struct Outcome {
    /// The observations of each phone group.
    pub(crate) phones: Vec<PhonesSeen>,
    /// Errors that prevented part of the workload from running.
    pub(crate) troubles: Vec<String>,
}

/// Phone host numbers (see [`NetworkMode::phones`](crate::network::NetworkMode::phones)). Each group of long calls uses
/// the host with its own number, from 0.
const SHORT_HOST: usize = 10;
const FLOOD_HOST: usize = 11;
const REGISTERING_HOST: usize = 12;
pub(crate) const STRANGERS_HOST: usize = 13;
pub(crate) const PAYING_HOST: usize = 14;

/// How long to wait for all long calls to be up.
const UP: Duration = Duration::from_secs(40);

impl Told {
    /// Signals the clients to stop.
    pub(crate) fn stop(&self) {
        self.stop.store(true, Ordering::Relaxed);
    }

    fn is_over(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// Moves the registration and API results into the history.
    pub(crate) fn into_history(self, history: &mut History) {
        history.registrations = taken(self.registrations);
        history.writes = taken(self.writes);
        history.bookings = taken(self.bookings);
    }
}

fn taken<T>(mutex: Mutex<T>) -> T {
    mutex.into_inner().unwrap_or_else(PoisonError::into_inner)
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl<'scope> Workload<'scope> {
    /// Starts the long calls and waits until all are up.
    pub(crate) fn begin<'env>(
        scope: &'scope Scope<'scope, 'env>,
        world: &'env World,
        script: &'env Script,
        clock: Instant,
    ) -> anyhow::Result<Workload<'scope>> {
        let groups = script.workload.calls.iter().enumerate();
        let phones =
            groups.map(|(number, group)| calls::standing(scope, world, script, (number, group.value), clock));
        let workload = Workload { phones: phones.collect(), others: Vec::new() };
        let deadline = Instant::now() + UP;
        while workload.up() < script.standing() {
            if Instant::now() > deadline || workload.phones.iter().any(|one| one.thread.is_finished()) {
                let why = format!("{} of {} long calls came up", workload.up(), script.standing());
                let troubles = workload.end().troubles.join("; ");
                anyhow::bail!("{why} {troubles}");
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(workload)
    }

    /// Starts the rest of the workload.
    pub(crate) fn go_on<'env>(
        &mut self,
        scope: &'scope Scope<'scope, 'env>,
        world: &'env World,
        script: &'env Script,
        told: &'env Told,
        clock: Instant,
    ) {
        if let Some(short) = script.workload.short_calls {
            self.phones.push(calls::short(scope, world, script, short, clock));
        }
        let rate = script.workload.registrations_per_second;
        if rate > 0.0 {
            let watch = Watch::since(clock);
            let shown = watch.clone();
            let thread = scope.spawn(move || registrations::keep_on(world, rate, told, (clock, shown)));
            let (what, tenant) = ("registering phones".to_owned(), TOWN.name.to_owned());
            let seen = PhonesSeen { what, tenant, ..PhonesSeen::default() };
            self.phones.push(Running { seen, watch, thread });
        }
        // Every run has prepaid calls, so that every run checks ledger reconciliation.
        self.phones.push(calls::paid(scope, world, script, clock));
        // A client blocks while its node is unresponsive, so each node gets its own client.
        let rate = script.workload.writes_per_second / 3.0;
        for client in 0..3 {
            self.others.push(scope.spawn(move || balance::keep_on(world, client, told, clock)));
            if rate > 0.0 {
                self.others.push(scope.spawn(move || writes::keep_on(world, (client, rate), told, clock)));
            }
        }
    }

    /// Adds a group of phones.
    pub(crate) fn add(&mut self, running: Running<'scope>) {
        self.phones.push(running);
    }

    /// The number of long calls that are up.
    fn up(&self) -> usize {
        let standing = self.phones.iter().filter(|phones| phones.seen.are_standing);
        standing.filter_map(|phones| phones.watch.last()).map(|Sample { up, .. }| up).sum()
    }

    /// Waits for all threads to finish.
    pub(crate) fn end(self) -> Outcome {
        let mut outcome = Outcome { phones: Vec::new(), troubles: Vec::new() };
        for Running { mut seen, watch, thread } in self.phones {
            match thread.join() {
                Ok(Ok(_)) => {}
                Ok(Err(error)) => outcome.troubles.push(format!("{}: {error}", seen.what)),
                Err(_) => outcome.troubles.push(format!("{}: the phones panicked", seen.what)),
            }
            seen.seen = watch.seen();
            if seen.tenant == SHOP.name {
                // CDRs have PSTN numbers in E.164 format.
                seen.seen.calls.iter_mut().for_each(|call| call.to.insert(0, '+'));
            }
            outcome.phones.push(seen);
        }
        for other in self.others {
            if other.join().is_err() {
                outcome.troubles.push("a client panicked".to_owned());
            }
        }
        outcome
    }
}
