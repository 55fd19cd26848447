//! The steps of the new cluster, which the old one requests. The activation is the move's point of no return.

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::{Late, MovePhase, backlog, conflict, family};
use crate::apply::{ApplyStep, Publication};
use crate::billing::money::Money;
use crate::bounds::excerpt;
use crate::config::Secret;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::push::{PushAction, PushAddress};
use crate::registrations::NewBinding;
use crate::tables::State;
use crate::tenant_archive::ArchiveId;

/// This cluster's decision about a move into it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Arrival {
    #[n(1)]
    pub tenant: String,
    /// If false, the move was withdrawn, and is never activated.
    #[n(2)]
    pub is_active: bool,
    /// Verifies the sources of forwarded SIP requests.
    #[n(3)]
    pub key: Secret,
    /// The sequence number of the next item of the backlog.
    #[n(4)]
    pub received: u64,
    /// The old cluster may still have calls of the tenant.
    #[n(5, since = 7)]
    pub is_draining: bool,
}

/// Installs the last copy of a tenant, and puts it into service.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Activation {
    #[n(1)]
    pub tenant: String,
    #[n(2)]
    pub copy: ArchiveId,
    #[n(3)]
    pub key: Secret,
    /// The credit that the old cluster's calls may use, by tenant.
    #[n(4)]
    pub held: Vec<(String, Money)>,
}

/// A part of the old cluster's backlog.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Delivery {
    /// The sequence number of the first item.
    #[n(1)]
    pub first: u64,
    #[n(2)]
    pub items: Vec<Late>,
    /// If set, the old cluster will charge only these tenants after the items. The others get all their credit.
    #[n(3)]
    pub busy: Option<Vec<String>>,
}

/// A binding with its tenant's name. With an address, it is a push binding.
pub type Phone = (String, NewBinding, Option<PushAddress>);

/// A step of the new cluster. The reply is [`Reply::Placed`] with the next sequence number that it expects, unless the
/// move is withdrawn.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum ArrivalStep {
    #[n(1)]
    Activate(#[n(1)] Activation),
    /// Rules out the activation of the tenant with this name, unless it has happened.
    #[n(2)]
    Withdraw(#[n(1)] String),
    /// Registers phones until they register again. They are reached through the old cluster.
    #[n(3)]
    Adopt(#[n(1)] Vec<Phone>),
    #[n(4)]
    Deliver(#[n(1)] Delivery),
}

pub(super) fn advance(state: &mut State, step: &mut ApplyStep<'_>, id: u64, next: &ArrivalStep) -> Outcome {
    let arrival = match (state.moves.arrivals.get(&id).cloned(), next) {
        (Some(withdrawn), _) if !withdrawn.is_active => withdrawn,
        (Some(active), ArrivalStep::Activate(_) | ArrivalStep::Withdraw(_)) => active,
        (Some(active), ArrivalStep::Adopt(phones)) => {
            phones.iter().for_each(|phone| adopt(state, step, phone));
            active
        }
        (Some(active), ArrivalStep::Deliver(delivery)) => receive(state, step, active, delivery)?,
        (None, ArrivalStep::Activate(activation)) => activate(state, step, activation)?,
        (None, ArrivalStep::Withdraw(tenant)) => Arrival { tenant: excerpt(tenant), ..Arrival::default() },
        (None, ArrivalStep::Adopt(_) | ArrivalStep::Deliver(_)) => {
            return Err(Refusal::NoSuch("such move: its tenant is deleted".to_owned()));
        }
    };
    let reply = if arrival.is_active { Reply::Placed(arrival.received) } else { Reply::Done };
    state.moves.arrivals.insert(id, arrival);
    Ok(reply)
}

fn activate(state: &mut State, step: &mut ApplyStep<'_>, wanted: &Activation) -> Result<Arrival, Refusal> {
    let name = wanted.tenant.as_str();
    if state.moves.is_unfinished(name) {
        return Err(conflict(reason!(InUse, "the move of tenant {name} out of this cluster is unfinished")));
    }
    // Replacing a returning tenant's old copy removes its moves, whose keys are still in routes.
    let moves = state.moves.clone();
    crate::tenant_archive::install(state, step, wanted.copy, false)?;
    state.moves = moves;
    state.moves.enter(name, MovePhase::Returned, step.now);
    state.moves.change(name, |one| one.to.token = Secret::default());
    for id in family(state, name) {
        crate::commerce::cutover::follow(state, step, id);
    }
    for (tenant, held) in &wanted.held {
        if let Some((id, _)) = state.common.tenant_by_name(tenant) {
            state.billing.set_elsewhere(id, *held);
        }
    }
    step.effects.push(Publication::Audit(format!("take over tenant {name} from another cluster")));
    let is_draining = !super::legacy::ignores_draining(state);
    Ok(Arrival {
        tenant: name.to_owned(),
        is_active: true,
        key: wanted.key.clone(),
        received: 0,
        is_draining,
    })
}

/// A phone that has registered here keeps its binding, and one that cannot be bound registers again.
fn adopt(state: &mut State, step: &mut ApplyStep<'_>, (tenant, binding, push): &Phone) {
    let epoch = state.nodes.records().get(&step.origin.node).map(|node| node.epoch);
    let Some(((tenant, _), epoch)) = state.tenant_by_name(tenant).zip(epoch) else { return };
    let binding = NewBinding { tenant, expires: binding.expiry_without_refresh(step.now), ..binding.clone() };
    let _ = match push {
        None => state.bind(step, epoch, &binding, None),
        Some(address) => {
            state.dispatch(step, &PushAction::Register(Box::new(binding), address.clone()).into())
        }
    };
}

fn receive(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    mut arrival: Arrival,
    delivery: &Delivery,
) -> Result<Arrival, Refusal> {
    // After a restore from a backup, this cluster lacks items that the old one has forgotten.
    arrival.received = arrival.received.max(delivery.first);
    let known = usize::try_from(arrival.received.saturating_sub(delivery.first)).unwrap_or(usize::MAX);
    for late in delivery.items.iter().skip(known) {
        match backlog::book(state, step, late) {
            Ok(()) => arrival.received = arrival.received.saturating_add(1),
            Err(full) if arrival.received == delivery.first => return Err(full),
            Err(_) => return Ok(arrival),
        }
    }
    if let Some(busy) = &delivery.busy {
        arrival.is_draining &= !busy.is_empty();
        for id in family(state, &arrival.tenant) {
            // A tenant that is moving on has divided its credit again.
            if !busy.contains(&state.tenant_name(id)) && !state.is_moving(id) {
                state.billing.set_elsewhere(id, Money(0));
            }
        }
    }
    Ok(arrival)
}
