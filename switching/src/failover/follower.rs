//! Follows the Raft log: turns committed events into orders that start, stop or notify this node's call and binding
//! state machines. [`reconcile`] does the same from the whole state when the node starts following.

use std::sync::Arc;

use tandem_callflow::{Event, Turn};
use tandem_state::config::{Appointment, Purpose};
use tandem_state::event::{AddressMove, RoomNews, RoomStep, TapeStep};
use tandem_state::{Binding, CallId, Cause, EventKind, Flow, NodeId, State, TenantId, UnbindReason};

use crate::call::{Heard, Input};
use crate::context::Known;
use crate::features::{conference, monitoring, queue};
use crate::registrar::registration::BindingId;

/// An action that the node must take in response to the replicated state.
#[derive(Debug, Clone, PartialEq)]
pub enum Order {
    /// Run a state machine for this binding, whose flow this node holds.
    Hold(Box<Binding>),
    /// Stop the state machine of a binding that was removed or belongs to another node.
    LetGo(BindingId),
    /// Close this connection. Its bindings are gone, and a phone with a healthy connection would not register again.
    Close(Flow),
    /// A phone registered, which gives a new path to legs that await a target refresh.
    CameBack(Box<Binding>),
    /// Drop these calls, which have moved to another node or were ended without this one. One entry may have thousands.
    Lose(Vec<CallId>),
    /// Pass a queue event to this call.
    Turn(CallId, Turn),
    /// Pass an event to this call's call flow.
    Tell(CallId, Event),
    /// Start, change or stop the monitoring of this call.
    Observe(CallId, Option<Heard>),
    /// Start or stop the recording of this call.
    Tape(CallId, TapeStep),
    /// The conference of this call's caller is hosted at this node.
    Meet(CallId, NodeId),
    /// Take over this call, which this node now owns.
    TakeOver {
        call: CallId,
        /// The previous owner's process is known to have exited.
        is_proven: bool,
    },
    /// End a call that this node owns in the replicated state but cannot continue.
    EndInLog(CallId),
    /// Originate this scheduled call.
    Call(TenantId, String),
    /// Cancel an originated call that is no longer needed.
    HangUp(CallId),
    /// A node and its flows are lost.
    FlowNodeLost(NodeId),
    /// A node's sockets are open again.
    FlowNodeBack(NodeId),
    /// Start or stop draining this node.
    Drain(bool),
}

impl Order {
    /// The call and the input, if this order only passes an event on to a call.
    pub fn into_input(self) -> Option<(CallId, Input)> {
        match self {
            Order::Turn(call, turn) => Some((call, Input::Turn(turn))),
            Order::Tell(call, event) => Some((call, Input::Told(event))),
            Order::Meet(call, at) => Some((call, Input::Meet { at })),
            Order::Tape(call, what) => Some((call, Input::Taped(what))),
            Order::Observe(call, heard) => Some((call, Input::Heard(heard))),
            Order::HangUp(call) => Some((call, Input::HangUp(Cause::Cancelled))),
            _ => None,
        }
    }
}

/// The orders that a log entry's events produce for this node. Lost calls come before takeovers.
pub fn follow<'a, 'e>(
    known: Known<'a>,
    events: impl Iterator<Item = &'e EventKind> + Clone,
) -> impl Iterator<Item = Order> {
    let lost: Vec<CallId> = events.clone().filter_map(|event| lost_call(known.node(), event)).collect();
    let may_ring_in_vain = |event: &EventKind| match event {
        EventKind::TenantChanged(_) => true,
        EventKind::Room(news) => news.what == RoomStep::Left,
        _ => false,
    };
    let in_vain = events.clone().any(may_ring_in_vain).then(|| ring_in_vain(known));
    let gained = events
        .clone()
        .filter_map(move |event| gained_call(known.node(), event).or_else(|| turned(known.node(), event)));
    events
        .flat_map(move |event| told(&known, event))
        .chain((!lost.is_empty()).then_some(Order::Lose(lost)))
        .chain(gained)
        .chain(in_vain.into_iter().flatten())
}

/// Hangs up this node's unanswered originated calls whose scheduled call was cancelled or whose conference is empty.
fn ring_in_vain<'a>(known: Known<'a>) -> impl Iterator<Item = Order> + use<'a> {
    let (view, node) = (known.view, known.node());
    let is_wanted = move |call: &tandem_state::Call| {
        let one = view.find::<Appointment>(call.tenant, &call.appointment);
        one.filter(|one| one.call == Some(call.id)).is_some_and(|one| match &one.to {
            Purpose::Room(room) if one.is_of_room => view.seated_in(call.tenant, room).next().is_some(),
            _ => true,
        })
    };
    let rings = move |call: &&tandem_state::Call| {
        call.owner == node && !call.appointment.is_empty() && call.answer.is_none()
    };
    let calls = view.calls.active.values().filter(rings).filter(move |call| !is_wanted(call));
    calls.map(|call| Order::HangUp(call.id))
}

fn told(known: &Known<'_>, event: &EventKind) -> Vec<Order> {
    match event {
        EventKind::RegistrationAdded(binding) | EventKind::RegistrationChanged(binding) => {
            vec![bound(known, binding), Order::CameBack(binding.clone())]
        }
        EventKind::RegistrationRemoved(binding, reason) => unbound(known, binding, *reason),
        EventKind::CallCreated(facts) if facts.node == known.node() && !known.around.has_call(facts.id) => {
            vec![Order::EndInLog(facts.id)]
        }
        EventKind::NodeDraining(node, on) if *node == known.node() => vec![Order::Drain(*on)],
        EventKind::NodeDown(node, _) => vec![Order::FlowNodeLost(node.id)],
        EventKind::NodeRemoved(node) => vec![Order::FlowNodeLost(*node)],
        EventKind::NodeServing(node) => vec![Order::FlowNodeBack(*node)],
        EventKind::AddressMoved(moved) => address_moved(known, moved),
        EventKind::AppointmentDue { tenant, id, node } if *node == known.node() => {
            vec![Order::Call(*tenant, id.clone())]
        }
        EventKind::Room(news) => in_room(known, news),
        EventKind::Tape(news) if news.call.node == known.node() => {
            vec![Order::Tape(news.call.id, news.what.clone())]
        }
        EventKind::CallMoved(facts, _) => gather(known, facts.id).chain(follow_to(known, facts.id)).collect(),
        EventKind::CallEnded(facts, _) => {
            let observers = known.view.observers(facts.id).filter(|(by, _)| by.owner == known.node());
            observers.map(|(by, _)| Order::Tell(by.id, Event::Gone)).collect()
        }
        EventKind::Observed(news) => {
            observe(known, news.of).into_iter().chain(follow_to(known, news.of)).collect()
        }
        EventKind::CallCreated(_)
        | EventKind::NodeDraining(..)
        | EventKind::CallRinging(_)
        | EventKind::CallAnswered(_)
        | EventKind::CallHeld(_)
        | EventKind::CallResumed(_)
        | EventKind::CallRefused(..)
        | EventKind::NodeUp(_)
        | EventKind::NodeFenced(..)
        | EventKind::NodeReturned(..)
        | EventKind::TenantChanged(_)
        | EventKind::TenantRemoved(_)
        | EventKind::LimitHit(_)
        | EventKind::PhoneRefused(_)
        | EventKind::BanAdded(_)
        | EventKind::BanLifted(_)
        | EventKind::ExtensionSuspected(..)
        | EventKind::ExtensionBlocked(..)
        | EventKind::ExtensionUnblocked(_)
        | EventKind::AccountLow(_)
        | EventKind::TrunkDemoted(..)
        | EventKind::TrunkRestored(_)
        | EventKind::Tape(_)
        | EventKind::Queue(_)
        | EventKind::AppointmentDue { .. }
        | EventKind::AppointmentMissed(_)
        | EventKind::Agent(..) => Vec::new(),
    }
}

/// A binding has a state machine only on the node that holds its flow.
fn bound(known: &Known<'_>, binding: &Binding) -> Order {
    match known.view.holder_of(&binding.spec.flow) == known.node() {
        true => Order::Hold(binding.clone().into()),
        false => Order::LetGo(BindingId::of(binding)),
    }
}

/// Whether this event may change a node's service addresses.
pub fn is_about_addresses(event: &EventKind) -> bool {
    matches!(event, EventKind::AddressMoved(_) | EventKind::NodeServing(_) | EventKind::NodeRemoved(_))
}

/// The bindings on a service address move with it.
fn address_moved(known: &Known<'_>, moved: &AddressMove) -> Vec<Order> {
    if ![moved.from, moved.to].contains(&known.node()) {
        return Vec::new();
    }
    let is_by_it = |binding: &&Binding| binding.spec.flow.local.ip() == moved.address;
    known.view.registrations.bindings.values().filter(is_by_it).map(|binding| bound(known, binding)).collect()
}

fn unbound(known: &Known<'_>, binding: &Binding, reason: UnbindReason) -> Vec<Order> {
    let (id, flow) = (BindingId::of(binding), &binding.spec.flow);
    let there = in_log(known.view, &id);
    let is_left =
        reason == UnbindReason::ConnectionLost && there.is_none_or(|there| there.spec.flow != *flow);
    let close = is_left.then(|| Order::Close(flow.clone()));
    close.into_iter().chain(there.is_none().then_some(Order::LetGo(id))).collect()
}

fn in_log<'a>(view: &'a State, id: &BindingId) -> Option<&'a Binding> {
    view.registrations.bindings.get(&(id.tenant, id.number.clone(), id.key.clone()))
}

/// The call that this node loses by the event: it ended as `node_lost`, or moved to another node.
fn lost_call(node: NodeId, event: &EventKind) -> Option<CallId> {
    match event {
        EventKind::CallEnded(facts, Cause::NodeLost) => (facts.node == node).then_some(facts.id),
        EventKind::CallMoved(facts, moved) => (moved.from == node).then_some(facts.id),
        _ => None,
    }
}

/// A conference event goes to the participant's call, and may change the node that hosts the conference.
fn in_room(known: &Known<'_>, news: &RoomNews) -> Vec<Order> {
    let told = conference::told(news).filter(|_| news.call.node == known.node());
    told.map(|event| Order::Tell(news.call.id, event))
        .into_iter()
        .chain(gather(known, news.call.id))
        .collect()
}

/// Updates the monitoring of a call, if this node owns it.
fn observe(known: &Known<'_>, of: CallId) -> Option<Order> {
    let is_own = known.view.calls.active.get(&of).is_some_and(|call| call.owner == known.node());
    is_own.then(|| Order::Observe(of, monitoring::heard(known.view, of)))
}

/// Moves this node's supervisor calls to the node that owns the monitored call.
fn follow_to(known: &Known<'_>, of: CallId) -> Vec<Order> {
    let at = known.view.calls.active.get(&of).map(|call| call.owner).filter(|at| *at != known.node());
    let Some(at) = at else { return Vec::new() };
    let observers = known.view.observers(of).filter(|(by, _)| by.owner == known.node());
    observers.map(|(by, _)| Order::Meet(by.id, at)).collect()
}

/// Moves this node's calls in the same conference as `call` to the conference's node, if that is another one.
fn gather(known: &Known<'_>, call: CallId) -> impl Iterator<Item = Order> {
    let (view, node) = (known.view, known.node());
    let call = view.calls.active.get(&call);
    let seat = call.and_then(|call| Some((call.tenant, call.seat.as_ref()?)));
    let at = call.and_then(|call| view.meeting_place(call)).filter(|at| *at != node);
    seat.zip(at).into_iter().flat_map(move |((tenant, seat), at)| {
        let own = view.seated_in(tenant, &seat.room).filter(move |(call, _)| call.owner == node);
        own.map(move |(call, _)| Order::Meet(call.id, at))
    })
}

/// The queue event for a call that this node owns.
fn turned(node: NodeId, event: &EventKind) -> Option<Order> {
    let EventKind::Queue(news) = event else { return None };
    let turn = queue::turned(news).filter(|_| news.call.node == node)?;
    Some(Order::Turn(news.call.id, turn))
}

fn gained_call(node: NodeId, event: &EventKind) -> Option<Order> {
    let EventKind::CallMoved(facts, moved) = event else { return None };
    (facts.node == node).then_some(Order::TakeOver { call: facts.id, is_proven: moved.is_proven })
}

/// The state machines that a node is running when it starts to follow the log.
#[derive(Debug, Clone, Default)]
pub struct Present {
    /// The calls that consider themselves replicated. They are listed before the view is taken, so each is either in
    /// the view or was ended without this node.
    pub recorded: Vec<CallId>,
    /// The bindings, with their flows.
    pub bindings: Vec<(Arc<BindingId>, Flow)>,
}

/// The orders that make this node's state machines match the replicated state.
pub fn reconcile<'a>(known: Known<'a>, present: &'a Present) -> impl Iterator<Item = Order> {
    let (view, node) = (known.view, known.node());
    let is_owned = move |call: &CallId| view.calls.active.get(call).is_some_and(|call| call.owner == node);
    let lost: Vec<CallId> = present.recorded.iter().copied().filter(|call| !is_owned(call)).collect();
    let held = view
        .registrations
        .bindings
        .values()
        .filter(move |binding| view.holder_of(&binding.spec.flow) == node);
    let owned = view.calls.active.values().filter(move |call| call.owner == node);
    (!lost.is_empty())
        .then_some(Order::Lose(lost))
        .into_iter()
        .chain([Order::Drain(view.nodes.records.get(&node).is_some_and(|record| record.draining))])
        .chain(held.map(|binding| Order::Hold(binding.clone().into())))
        .chain(present.bindings.iter().flat_map(move |(id, flow)| outdated(&known, id, flow)))
        .chain(owned.filter_map(move |call| own(&known, call)))
}

/// The reason for a missing binding is unknown here, so its connection is closed to make the phone register again.
fn outdated(known: &Known<'_>, id: &BindingId, flow: &Flow) -> Vec<Order> {
    match in_log(known.view, id) {
        Some(binding) if known.view.holder_of(&binding.spec.flow) == known.node() => Vec::new(),
        Some(_) => vec![Order::LetGo(id.clone())],
        None => vec![Order::Close(flow.clone()), Order::LetGo(id.clone())],
    }
}

fn own(known: &Known<'_>, call: &tandem_state::Call) -> Option<Order> {
    match known.view.is_movable(call) {
        // The call waits for a node that holds a lease, which then becomes its owner.
        true if known.view.is_down(known.node()) => None,
        // This node may have missed the event, so it cannot assume that the previous owner has exited.
        true => Some(Order::TakeOver { call: call.id, is_proven: false }),
        false => (!known.around.has_call(call.id)).then_some(Order::EndInLog(call.id)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{self, Node};
    use tandem_state::event::CallFacts;
    use tandem_state::{InteractionId, Party};

    fn ended(id: u128, node: u64, cause: Cause) -> EventKind {
        let party = || Party { number: "101".into(), name: String::new() };
        let (id, interaction) = (CallId(id), InteractionId(id));
        EventKind::CallEnded(
            CallFacts { id, interaction, node: NodeId(node), from: party(), to: party() },
            cause,
        )
    }

    #[test]
    fn of_the_calls_that_ended_with_a_node_this_nodes_are_lost_here() {
        let events = [
            ended(1, 1, Cause::NodeLost),
            ended(2, 2, Cause::NodeLost),
            ended(3, 1, Cause::NormalClearing),
            ended(4, 1, Cause::NodeLost),
        ];
        let (node, state) = (Node::default(), fixture::state());
        let orders: Vec<Order> = follow(node.known(&state, 0), events.iter()).collect();
        assert_eq!(orders, [Order::Lose(vec![CallId(1), CallId(4)])]);
    }
}
