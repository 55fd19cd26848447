//! Decides what the old cluster's leader does next for a move. The decision needs only the replicated state, so any
//! leader continues where another has stopped.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

use super::{
    Activation, ArrivalStep, Delivery, Departure, DepartureStep, Late, MovePhase, Phone, Ticket, family,
};
use crate::ids::{ClusterTime, NodeId, TenantId};
use crate::push::PushAddress;
use crate::registrations::{BindingKey, Flow, NewBinding, Transport};
use crate::tables::State;
use crate::tenant_archive::ArchiveId;

/// The most items of a backlog in one request, which becomes one log entry.
const DELIVERY_MAX: usize = 32;
/// The UDP port of a node whose record names only another transport.
const SIP_PORT: u16 = 5060;
/// A frozen tenant resumes if the new cluster fails for this long.
const FROZEN_FAILURE_MS: u64 = 45_000;

/// The leader's next task.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MoveTask {
    /// Send a copy, and propose [`Departure::after_copy`].
    Copy,
    /// Send this, and propose [`ArrivalStep::after_reply`].
    Request(ArrivalStep),
    Propose(DepartureStep),
}

/// `None` if the move of the tenant with this name is finished.
pub fn next_task(state: &State, name: &str) -> Option<MoveTask> {
    let departure = state.moves.departures.get(name).filter(|_| state.moves.is_unfinished(name))?;
    Some(match departure.phase {
        MovePhase::Copying | MovePhase::Frozen => MoveTask::Copy,
        MovePhase::Offered => MoveTask::Request(ArrivalStep::Activate(Activation {
            tenant: name.to_owned(),
            copy: departure.copy?,
            key: departure.to.key.clone(),
            held: departure.held.clone(),
        })),
        MovePhase::Withdrawing => MoveTask::Request(ArrivalStep::Withdraw(name.to_owned())),
        MovePhase::Draining | MovePhase::Moved => {
            MoveTask::Request(ArrivalStep::Deliver(delivery(state, name, departure)))
        }
        MovePhase::Undone | MovePhase::Returned => MoveTask::Propose(DepartureStep::Undo),
    })
}

fn delivery(state: &State, name: &str, departure: &Departure) -> Delivery {
    let first = state.moves.backlog_of(name).next().map_or(departure.queued, |(first, _)| first);
    let items: Vec<Late> =
        state.moves.backlog_of(name).take(DELIVERY_MAX).map(|(_, late)| late.clone()).collect();
    let is_complete =
        state.moves.backlog_of(name).nth(DELIVERY_MAX).is_none() && departure.is_closed(state.time);
    let calling = family(state, name).into_iter().filter(|id| state.calls.count_of(*id) > 0);
    // A reseller pays for its customers' calls.
    let payers = calling.flat_map(|id| [state.tenant_name(id), name.to_owned()]);
    Delivery { first, items, busy: is_complete.then(|| payers.collect()) }
}

impl Departure {
    /// The step after a copy that began in this phase.
    pub fn after_copy(&self, copy: ArchiveId) -> DepartureStep {
        if self.phase == MovePhase::Copying { DepartureStep::Freeze } else { DepartureStep::Offer(copy) }
    }

    /// The step after a failed task. `is_refused` says that the new cluster will not take the tenant as it is.
    pub fn after_failure(&self, now: ClusterTime, error: &str, is_refused: bool) -> DepartureStep {
        let is_overdue = self.failing_since.is_some_and(|since| now.since_ms(since) >= FROZEN_FAILURE_MS);
        match self.phase {
            MovePhase::Copying if is_refused => DepartureStep::Cancel(error.to_owned()),
            MovePhase::Frozen | MovePhase::Offered if is_refused || is_overdue => {
                DepartureStep::Cancel(error.to_owned())
            }
            _ => DepartureStep::NoteError(error.to_owned()),
        }
    }
}

impl ArrivalStep {
    /// The old cluster's step once the new one expects the item `next`, or has said that the move is withdrawn.
    pub fn after_reply(&self, next: Option<u64>) -> DepartureStep {
        match (self, next) {
            (ArrivalStep::Activate(_), None) => DepartureStep::Cancel("The move was withdrawn.".to_owned()),
            (_, None) => DepartureStep::Undo,
            (ArrivalStep::Deliver(last), _) if last.items.is_empty() && last.busy == Some(Vec::new()) => {
                DepartureStep::Finish
            }
            (ArrivalStep::Deliver(_), Some(next)) => DepartureStep::Confirm(next),
            (_, Some(_)) => DepartureStep::Forward,
        }
    }
}

/// The tenants' bindings as the new cluster needs them: with a UDP flow to the phone's node here, and a `Path` that
/// continues to the phone. `hosts` has the nodes' public addresses. The new cluster fills in its own end of each flow.
pub fn forwarded_bindings(state: &State, name: &str, hosts: &BTreeMap<NodeId, IpAddr>) -> Vec<Phone> {
    let forwarded = |(spec, push): (&NewBinding, Option<&PushAddress>)| {
        let access = state.nodes.records().get(&spec.flow.node)?.phone_access.as_ref();
        let udp_port =
            access.filter(|access| access.transport == Transport::Udp).map(|access| access.sip_port);
        let port =
            if spec.flow.is_connection() { udp_port.unwrap_or(SIP_PORT) } else { spec.flow.local.port() };
        let remote =
            SocketAddr::new(hosts.get(&spec.flow.node).copied().unwrap_or(spec.flow.local.ip()), port);
        let ticket = Ticket { tenant: name.to_owned(), flow: Some(spec.flow.clone()) }.sign(&state.moves)?;
        let path = std::iter::once(format!("<sip:{ticket}@{remote};lr>")).chain(spec.path.clone()).collect();
        let flow = Flow { transport: Transport::Udp, remote, connection: 0, ..spec.flow.clone() };
        Some((state.tenant_name(spec.tenant), NewBinding { flow, path, ..spec.clone() }, push.cloned()))
    };
    let of_tenant = |id: TenantId| {
        let first = (id, String::new(), BindingKey::FIRST);
        let awake = state.registrations.bindings().range(first.clone()..).map(|(_, one)| (&one.spec, None));
        let asleep =
            state.push.bindings().range(first..).map(|(_, one)| (&one.last.spec, Some(&one.address)));
        let own = awake.take_while(move |(spec, _)| spec.tenant == id);
        own.chain(asleep.take_while(move |(spec, _)| spec.tenant == id))
    };
    let phones = family(state, name).into_iter().flat_map(of_tenant);
    phones.filter(|(spec, _)| spec.expires > state.time).filter_map(forwarded).collect()
}
