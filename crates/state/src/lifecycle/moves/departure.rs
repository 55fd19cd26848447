//! The steps of the old cluster. Its leader proposes them, except for the start and a cancellation.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Late, Moves, Moving, backlog, conflict, family};
use crate::apply::{ApplyStep, Publication};
use crate::billing::ChargeKind;
use crate::billing::money::Money;
use crate::bounds::{URL_MAX, check_non_blank_len, excerpt, invalid, truncate};
use crate::config::{Secret, Tenant};
use crate::event::EventKind;
use crate::ids::ClusterTime;
use crate::outbox::Task;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::registrations::Transport;
use crate::tables::State;
use crate::tenant_archive::ArchiveId;

/// How long the old cluster still creates calls once it forwards. Its nodes apply that step at different times.
const LAST_CALLS_MS: u64 = 5_000;
const ADDRESSES_MAX: usize = 192;
const ERROR_MAX: usize = 2_000;

/// A SIP address of the new cluster.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SipAddress {
    #[n(1)]
    pub transport: Transport,
    #[n(2)]
    pub address: SocketAddr,
    /// The name for which a TLS certificate must be valid.
    #[n(3)]
    pub host: String,
}

/// The new cluster, and what identifies the move there.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Destination {
    /// The move's ID, which is random.
    #[n(1)]
    pub id: u64,
    /// The base URLs of its API, separated by commas.
    #[n(2)]
    pub url: String,
    /// An operator's API token.
    #[n(3)]
    pub token: Secret,
    /// Signs the values in forwarded SIP messages.
    #[n(4)]
    pub key: Secret,
    #[n(5)]
    pub sip: Vec<SipAddress>,
}

impl Destination {
    /// The URL that the tenant's users and phones are sent to.
    pub fn first_url(&self) -> &str {
        self.url.split(',').next().unwrap_or_default()
    }

    /// One URL in common shows that it is the same cluster.
    fn is_same_cluster(&self, other: &Destination) -> bool {
        self.url.split(',').any(|known| other.url.split(',').any(|url| url == known))
    }
}

/// How far a move has come.
///
/// - `copying`: the tenant works as usual.
/// - `frozen`: it takes calls, but cannot be changed.
/// - `offered`: the new cluster is asked to activate it.
/// - `withdrawing`: the new cluster is asked not to.
/// - `draining`: it is active there, and calls finish here.
/// - `moved`: this cluster only forwards.
/// - `undone`: it has stayed here.
/// - `returned`: it has moved back.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum MovePhase {
    #[default]
    #[n(1)]
    Copying,
    #[n(2)]
    Frozen,
    #[n(3)]
    Offered,
    #[n(4)]
    Withdrawing,
    #[n(5)]
    Draining,
    #[n(6)]
    Moved,
    #[n(7)]
    Undone,
    #[n(8)]
    Returned,
}

impl MovePhase {
    pub fn is_final(self) -> bool {
        matches!(self, MovePhase::Moved | MovePhase::Undone | MovePhase::Returned)
    }
}

/// A move out of this cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Departure {
    #[n(1)]
    pub to: Destination,
    #[n(2)]
    pub phase: MovePhase,
    /// When the phase began.
    #[n(3)]
    pub since: ClusterTime,
    /// The last failure, or why the move was undone.
    #[n(4)]
    pub error: String,
    #[n(5)]
    pub failing_since: Option<ClusterTime>,
    /// The sequence number of the next item in the backlog.
    #[n(6)]
    pub queued: u64,
    /// The credit that calls here may use from the freeze on, by tenant.
    #[n(7)]
    pub held: Vec<(String, Money)>,
    /// The last copy, which the new cluster is to install.
    #[n(8)]
    pub copy: Option<ArchiveId>,
    /// The log position of the freeze.
    #[n(9)]
    pub frozen_at: u64,
}

impl Departure {
    /// Whether a tenant without calls can get no more of them here, except emergency calls.
    pub fn is_closed(&self, now: ClusterTime) -> bool {
        self.phase == MovePhase::Moved
            || (self.phase == MovePhase::Draining && now.since_ms(self.since) >= LAST_CALLS_MS)
    }
}

/// A step of the old cluster.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum DepartureStep {
    /// Ends all changes and charges, and divides the credit between the clusters.
    #[n(1)]
    Freeze,
    /// Notes the last [`Departure::copy`]. From here on, only the new cluster knows whether the tenant is active there.
    #[n(2)]
    Offer(#[n(1)] ArchiveId),
    /// The new cluster has activated the tenant.
    #[n(3)]
    Forward,
    /// The new cluster has the backlog before this sequence number.
    #[n(4)]
    Confirm(#[n(1)] u64),
    /// The new cluster has all credit.
    #[n(5)]
    Finish,
    /// Undoes the move for this reason, or begins to withdraw the offer.
    #[n(6)]
    Cancel(#[n(1)] String),
    /// The new cluster will never activate the tenant. A repetition books what had no room before.
    #[n(7)]
    Undo,
    #[n(8)]
    NoteError(#[n(1)] String),
    /// An operator says that the new cluster has lost the tenant for good. The tenant resumes here.
    #[n(9)]
    Reclaim,
}

pub(super) fn start(state: &mut State, step: &mut ApplyStep<'_>, name: &str, to: &Destination) -> Outcome {
    let (_, tenant) = state.tenant_by_name(name).ok_or_else(|| Refusal::NoTenant(excerpt(name)))?;
    check_non_blank_len("to", &to.url, URL_MAX)?;
    check_non_blank_len("token", &to.token.0, URL_MAX)?;
    if !(1..=ADDRESSES_MAX).contains(&to.sip.len()) {
        return Err(invalid(
            "sip",
            reason!(
                BadList as out_of_range(least = 1, most = ADDRESSES_MAX),
                "are not {least} to {ADDRESSES_MAX} addresses"
            ),
        ));
    }
    if !tenant.reseller.is_empty() {
        let reseller = &tenant.reseller;
        return Err(conflict(reason!(NotAllowed, "tenant {name} moves only with its reseller {reseller}")));
    }
    let former = state.moves.departures.get(name).map(|one| Departure::clone(one));
    // Dialogs and registrations may still have routes that the former key has signed.
    let key = former.as_ref().map_or(&to.key, |former| &former.to.key).clone();
    let departure = match former {
        Some(former) if !matches!(former.phase, MovePhase::Undone | MovePhase::Returned) => {
            if !former.to.is_same_cluster(to) {
                let url = &former.to.url;
                return Err(conflict(reason!(WrongState, "tenant {name} has a move to {url} already")));
            }
            Departure { to: Destination { id: former.to.id, key, ..to.clone() }, ..former }
        }
        _ if tenant.is_staged() => {
            return Err(conflict(reason!(WrongState, "tenant {name} is staged: export and import it")));
        }
        _ if state.moves.waiting(name) > 0 => {
            return Err(conflict(reason!(
                WrongState,
                "the last move of tenant {name} is still being undone"
            )));
        }
        _ => {
            check_no_port(state, name)?;
            check_shared_hosts(state, name, to)?;
            Departure { to: Destination { key, ..to.clone() }, since: step.now, ..Departure::default() }
        }
    };
    state.moves.departures.insert(name.to_owned(), Arc::new(departure));
    step.effects.push(Publication::Audit(format!("move tenant {name} to {}", to.url)));
    Ok(Reply::Done)
}

/// A port takes weeks, so the move does not wait for it as it does for other unfinished work.
fn check_no_port(state: &State, name: &str) -> Result<(), Refusal> {
    let mut ports = family(state, name).into_iter().flat_map(|id| state.commerce.port_orders(id));
    match ports.find(|port| port.is_in_progress()) {
        Some(port) => Err(conflict(reason!(InUse, "port order {} is unfinished: move after it", port.id))),
        None => Ok(()),
    }
}

/// A login that is added after a move shows only its shared host, so all tenants that leave a host must go to one
/// cluster (decision 0120).
fn check_shared_hosts(state: &State, name: &str, to: &Destination) -> Result<(), Refusal> {
    let hosts_of = |root: &str| -> Vec<String> {
        let members = family(state, root).into_iter().filter_map(|id| state.tenant(id));
        members.flat_map(|tenant| tenant.shared_hosts().iter().cloned()).collect()
    };
    let own: BTreeSet<String> = hosts_of(name).into_iter().collect();
    for (other, departure) in &state.moves.departures {
        let is_here = matches!(departure.phase, MovePhase::Undone | MovePhase::Returned);
        if is_here || departure.to.is_same_cluster(to) {
            continue;
        }
        if let Some(host) = hosts_of(other).into_iter().find(|host| own.contains(host)) {
            let url = departure.to.first_url();
            return Err(conflict(reason!(
                InUse,
                "the shared host {host} leads to {url} for tenant {other}, and can lead to only one cluster: move \
                 there, or first give these phones another server and remove the host"
            )));
        }
    }
    Ok(())
}

pub(super) fn advance(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    name: &str,
    id: u64,
    next: &DepartureStep,
) -> Outcome {
    use DepartureStep as Step;
    use MovePhase::{Copying, Draining, Frozen, Moved, Offered, Undone, Withdrawing};
    let known = state.moves.departures.get(name).filter(|one| one.to.id == id).cloned();
    let known = known.ok_or_else(|| Refusal::NoSuch(format!("move of tenant {}", excerpt(name))))?;
    match (next, known.phase) {
        (Step::Freeze, Copying) => {
            // The tenant may have got a shared host since the start.
            check_shared_hosts(state, name, &known.to)?;
            freeze(state, step, name)?;
        }
        (Step::Offer(copy), Frozen) if copy.position >= known.frozen_at => {
            state.moves.enter(name, Offered, step.now);
            state.moves.change(name, |one| one.copy = Some(*copy));
        }
        (Step::Forward, Offered | Withdrawing) => {
            state.moves.enter(name, Draining, step.now);
            mark(state, step, name, Some(Moving::Moved));
            step.effects.push(Publication::Audit(format!("hand tenant {name} over to {}", known.to.url)));
        }
        (Step::Confirm(next), Draining | Moved) => {
            let confirmed = state.moves.backlog_of(name).map(|(seq, _)| seq).take_while(|seq| seq < next);
            for seq in confirmed.collect::<Vec<u64>>() {
                state.moves.backlog.remove(&(name.to_owned(), seq));
            }
            state.moves.change(name, |one| (one.error, one.failing_since) = Default::default());
        }
        (Step::Finish, Draining) => {
            state.moves.enter(name, Moved, step.now);
            state.moves.change(name, |one| one.held.clear());
        }
        (Step::Cancel(why), Copying | Frozen) => undo(state, step, name, why),
        (Step::Cancel(why), Offered) => {
            state.moves.change(name, |one| (one.phase, one.error) = (Withdrawing, bounded(why)));
        }
        (Step::Cancel(_), Draining | Moved) => {
            let url = &known.to.url;
            return Err(conflict(reason!(
                WrongState,
                "tenant {name} is active at {url}: move it back from there"
            )));
        }
        (Step::Undo, Withdrawing) => undo(state, step, name, &known.error),
        (Step::Undo, Undone) => backlog::book_here(state, step, name)?,
        (Step::Reclaim, Copying | Frozen | Offered | Withdrawing | Draining | Moved) => {
            undo(state, step, name, "An operator has reclaimed the tenant.");
        }
        (Step::NoteError(error), _) => state.moves.change(name, |one| {
            one.failing_since.get_or_insert(step.now);
            if !matches!(one.phase, Withdrawing | Undone) {
                one.error = bounded(error);
            }
        }),
        // The step is a repetition, or another leader has been faster.
        _ => {}
    }
    Ok(Reply::Done)
}

fn bounded(text: &str) -> String {
    truncate(text, ERROR_MAX).to_owned()
}

/// The calls here keep what they have reserved, and half of what the credit and the spend limits leave.
fn freeze(state: &mut State, step: &mut ApplyStep<'_>, name: &str) -> Result<(), Refusal> {
    let (root, _) = state.tenant_by_name(name).ok_or_else(|| Refusal::NoTenant(excerpt(name)))?;
    if let Some(work) = crate::tenant_archive::unfinished(state, root).first() {
        return Err(conflict(reason!(InUse, "the move waits for {work}")));
    }
    let members = family(state, name);
    let is_awaited = |task: &Task| {
        matches!(task, Task::Mail(..) | Task::Commerce(_))
            && task.tenant().is_some_and(|id| members.contains(&id))
    };
    if state.outbox.tasks().keys().any(is_awaited) {
        return Err(conflict(reason!(InUse, "the move waits for the tenant's queued e-mails and tasks")));
    }
    if members.iter().any(|id| state.sms.incomplete_of(*id) > 0) {
        return Err(conflict(reason!(InUse, "the move waits for the other parts of an inbound SMS")));
    }
    let mut held = Vec::new();
    for id in members.iter().copied() {
        let account = state.billing.accounts().get(&id);
        if account.is_some_and(|account| !account.elsewhere.is_zero()) {
            return Err(conflict(reason!(
                InUse,
                "the move waits for the calls in the tenant's former cluster"
            )));
        }
        if account.is_some() {
            let free = state.billing.available_credit(&state.common, &state.commerce, id).max(Money(0));
            let limited = state.billing.left_under_limits(&state.common, &state.commerce, id);
            let spendable = if super::legacy::divides_only_credit(state) { free } else { free.min(limited) };
            let half = Money(spendable.0.max(0) / 2);
            let reserved = state.billing.reserved_by(id).credit;
            let reserved = state.billing.with_added_tax(id, ChargeKind::Calls, reserved);
            held.push((state.tenant_name(id), reserved.plus(half)));
            state.billing.set_elsewhere(id, free.minus(half));
        }
    }
    state.moves.enter(name, MovePhase::Frozen, step.now);
    state.moves.change(name, |one| (one.held, one.frozen_at) = (held, step.position));
    mark(state, step, name, Some(Moving::Frozen));
    for id in members {
        for call in state.emergency.calls().of_tenant(id) {
            state.moves.queue(name, Late::Emergency(state.common.tenant_name(id), Box::new(call.clone())));
        }
    }
    Ok(())
}

fn undo(state: &mut State, step: &mut ApplyStep<'_>, name: &str, why: &str) {
    let was_frozen = state.tenant_by_name(name).is_some_and(|(_, tenant)| tenant.moving.is_some());
    state.moves.enter(name, MovePhase::Undone, step.now);
    state.moves.change(name, |one| (one.error, one.held) = (bounded(why), Vec::new()));
    step.effects.push(Publication::Audit(format!("undo the move of tenant {name}")));
    if was_frozen {
        mark(state, step, name, None);
        for id in family(state, name) {
            state.billing.set_elsewhere(id, Money(0));
            crate::commerce::cutover::follow(state, step, id);
        }
        // The leader repeats this until there is room.
        let _ = backlog::book_here(state, step, name);
    }
}

/// Marks the tenant and its customers. This is no put, which would end their fees.
fn mark(state: &mut State, step: &mut ApplyStep<'_>, name: &str, moving: Option<Moving>) {
    for id in family(state, name) {
        if let Some(tenant) = state.tenant(id).cloned() {
            step.event(Some(id), EventKind::TenantChanged(tenant.name.clone()));
            state.common.put_resource(id, Tenant { moving, ..tenant });
        }
    }
}

impl Moves {
    pub(super) fn change(&mut self, name: &str, change: impl FnOnce(&mut Departure)) {
        if let Some(departure) = self.departures.get_mut(name) {
            change(Arc::make_mut(departure));
        }
    }

    pub(super) fn enter(&mut self, name: &str, phase: MovePhase, now: ClusterTime) {
        self.change(name, |one| {
            (one.phase, one.since, one.error, one.failing_since) = (phase, now, String::new(), None);
        });
    }
}
