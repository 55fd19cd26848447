//! Moves of a tenant between clusters (decision 0120).
//!
//! The old cluster has a [`Departure`], whose phases `departure` applies and `driver` advances. From the freeze on, `backlog` keeps the
//! tenant's copy unchanged, and queues what its calls and gateways still produce. `arrival` activates the tenant in the
//! new cluster, and books that backlog there. `ticket` signs what the old cluster writes into the SIP messages that it
//! forwards.

mod arrival;
pub(crate) mod backlog;
mod departure;
mod driver;
pub(crate) mod legacy;
#[cfg(test)]
mod tests;
mod ticket;

use std::sync::Arc;

use tandem_callflow::{Reason, reason};
use tandem_encoding::Record;

use crate::alerts::{Alert, AlertKind};
use crate::apply::ApplyStep;
use crate::command::Command;
use crate::config::{Common, Kind, Tenant};
use crate::ids::{FileHash, TenantId};
use crate::outcome::{Outcome, Refusal};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

pub use arrival::{Activation, Arrival, ArrivalStep, Delivery, Phone};
pub use backlog::Late;
pub use departure::{Departure, DepartureStep, Destination, MovePhase, SipAddress};
pub use driver::{MoveTask, forwarded_bindings, next_task};
pub use ticket::{Ticket, read_source, sign_source};

/// A move that has failed for this long raises an alert. A shorter failure is often an election.
const STUCK_MS: u64 = 60_000;

subject_tables! {
    /// The replicated tables of moves. Their keys are not tenant IDs, because a tenant that returns has a new one.
    pub struct Moves {
        stored {
            /// The latest move out of this cluster, by the name of the tenant or reseller.
            97 departures: OrdMap<String, Arc<Departure>> =>
                Owner::Provider,
                Bound::Rule("only operators move tenants, and a move has one row"),
                Travel::Stays("it is about this cluster");
            /// The items that the new cluster has not confirmed, by the departure and a sequence number without gaps.
            98 backlog: OrdMap<(String, u64), Arc<Late>> =>
                Owner::Provider,
                Bound::Rule("at BACKLOG_MAX, a moving tenant gets no further calls, SMS or payments"),
                Travel::Stays("it is about this cluster");
            /// The moves into this cluster, by their IDs.
            99 arrivals: OrdMap<u64, Arrival> =>
                Owner::Provider,
                Bound::Rule("only operators move tenants, and a move has one row"),
                Travel::Stays("it is about this cluster");
        }
    }
}

/// The state of the copy that the old cluster keeps.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum Moving {
    /// It takes calls, but cannot be changed or charged.
    #[n(1)]
    Frozen,
    /// It only serves forwarding and emergency calls.
    #[n(2)]
    Moved,
}

/// A command about a move.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum MoveAction {
    /// Starts the move of the tenant with this name. For one that has started, it replaces the token and the addresses.
    #[n(1)]
    Start(#[n(1)] String, #[n(2)] Destination),
    /// A step of the old cluster, for the tenant with this name and the move with this ID.
    #[n(2)]
    Depart(#[n(1)] String, #[n(2)] u64, #[n(3)] DepartureStep),
    /// A step of the new cluster, for the move with this ID.
    #[n(3)]
    Arrive(#[n(1)] u64, #[n(2)] ArrivalStep),
}

impl From<MoveAction> for Command {
    fn from(action: MoveAction) -> Command {
        Command::Move(Box::new(action))
    }
}

/// Every step is atomic, and changes nothing when it is repeated.
pub(crate) fn apply(state: &mut State, step: &mut ApplyStep<'_>, action: &MoveAction) -> Outcome {
    state.atomically(step, |state, step| match action {
        MoveAction::Start(name, to) => departure::start(state, step, name, to),
        MoveAction::Depart(name, id, next) => departure::advance(state, step, name, *id, next),
        MoveAction::Arrive(id, next) => arrival::advance(state, step, *id, next),
    })
}

fn conflict(why: Reason) -> Refusal {
    Refusal::Conflict(why)
}

/// The tenant with this name, and its customers.
fn family(common: &Common, name: &str) -> Vec<TenantId> {
    let all = common.tenant_by_name(name).into_iter().chain(common.resold_by(name));
    all.map(|(id, _)| id).collect()
}

/// The name under which a tenant moves: its reseller's, or its own.
fn root_of(tenant: &Tenant) -> &str {
    if tenant.reseller.is_empty() { &tenant.name } else { &tenant.reseller }
}

impl Moves {
    /// The move that has frozen this tenant, or has taken it away, with the name under which it is stored.
    pub fn departure_of<'a>(&'a self, tenant: &'a Tenant) -> Option<(&'a str, &'a Departure)> {
        let name = tenant.moving.map(|_| root_of(tenant))?;
        Some((name, &**self.departures.get(name)?))
    }

    /// Whether the tenant can have calls in another cluster too: it has moved away, or its last calls have yet to end
    /// in the cluster that it has come from.
    pub fn is_in_two_clusters(&self, common: &Common, tenant: TenantId) -> bool {
        let is_own = |one: &Arrival| common.tenant(tenant).is_some_and(|own| root_of(own) == one.tenant);
        common.has_moved(tenant) || self.arrivals.values().any(|one| one.is_draining && is_own(one))
    }

    /// A departure's backlog, in order.
    pub fn backlog_of(&self, name: &str) -> impl Iterator<Item = (u64, &Late)> + use<'_> {
        let rows = self.backlog.range((name.to_owned(), 0)..=(name.to_owned(), u64::MAX));
        rows.map(|((_, seq), late)| (*seq, &**late))
    }

    /// The number of items in a departure's backlog.
    pub fn waiting(&self, name: &str) -> u64 {
        let ends = self.departures.get(name).zip(self.backlog_of(name).next());
        ends.map_or(0, |(departure, (first, _))| departure.queued.saturating_sub(first))
    }

    pub(crate) fn files(&self) -> impl Iterator<Item = FileHash> {
        self.backlog.values().flat_map(|late| late.files())
    }

    /// Whether the job has anything to do for a departure.
    pub fn is_unfinished(&self, name: &str) -> bool {
        self.departures.get(name).is_some_and(|one| !one.phase.is_final()) || self.waiting(name) > 0
    }

    /// The alerts about the moves that make no progress.
    pub(crate) fn alerts<'a>(&'a self, common: &'a Common) -> impl Iterator<Item = Alert> + use<'a> {
        self.departures.iter().filter(|(name, _)| self.is_unfinished(name)).filter_map(|(name, one)| {
            let since = one.failing_since.filter(|since| common.time.since_ms(*since) >= STUCK_MS)?;
            let message = format!("The move of tenant {name} to {} is stuck: {}", one.to.url, one.error);
            let is_harmless = one.phase == MovePhase::Copying;
            Some(Alert::critical(AlertKind::MoveStuck, name, message).critical_if(!is_harmless).since(since))
        })
    }

    /// Why a tenant cannot be changed in this cluster.
    pub fn refusal_for(&self, tenant: &Tenant) -> Option<Refusal> {
        let name = &tenant.name;
        let url = self.departure_of(tenant).map_or("another cluster", |(_, one)| one.to.first_url());
        Some(conflict(match tenant.moving? {
            Moving::Frozen => {
                reason!(WrongState, "tenant {name} is moving to {url}: try again there shortly")
            }
            Moving::Moved => reason!(WrongState, "tenant {name} has moved to {url}"),
        }))
    }
}

impl Subject for Moves {
    fn follow_resource(&mut self, _: &Common, change: ResourceChange<'_>) {
        if change.removes(Kind::Tenant) {
            self.departures.remove(change.key);
            for seq in self.backlog_of(change.key).map(|(seq, _)| seq).collect::<Vec<u64>>() {
                self.backlog.remove(&(change.key.to_owned(), seq));
            }
            let own = self.arrivals.iter().filter(|(_, one)| one.tenant == change.key);
            let ids: Vec<u64> = own.map(|(id, _)| *id).collect();
            ids.iter().for_each(|id| drop(self.arrivals.remove(id)));
        }
    }

    fn removal_blocker(&self, state: &State, owner: TenantId, kind: Kind, key: &str) -> Option<String> {
        let tenant = state.tenant(owner).filter(|_| kind == Kind::Tenant)?;
        let name = if tenant.moving.is_some() { root_of(tenant) } else { key };
        self.is_unfinished(name).then(|| "has an unfinished move: wait for it, or cancel it".to_owned())
    }

    /// An erasure is refused while the tenant has a backlog.
    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, by_ms: i64) {
        self.departures.shift_times(by_ms);
    }
}
