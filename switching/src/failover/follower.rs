//! What the log means for a node: which of its machines begin, end or are told something, by what happened, and by what there is
//! when it begins to follow.

use std::sync::Arc;

use tandem_callflow::{Event, Turn};
use tandem_state::config::{Appointment, Purpose};
use tandem_state::event::{AddressMove, RoomNews, RoomStep, TapeStep};
use tandem_state::{Binding, CallId, Cause, EventKind, Flow, NodeId, State, TenantId, UnbindReason};

use crate::call::{Heard, Input};
use crate::context::Known;
use crate::features::{conference, monitoring, queue};
use crate::registrar::registration::BindingId;

/// What is to be done.
#[derive(Debug, Clone, PartialEq)]
pub enum Order {
    /// A binding of a flow of this node is in the log: it has a machine here.
    Hold(Box<Binding>),
    /// A binding is gone from the log, or is another node's: its machine here ends.
    LetGo(BindingId),
    /// End this connection: its bindings are gone, and a phone that finds it healthy would not register again.
    Close(Flow),
    /// A phone registered: calls in which it was not told yet where they are have a way to it.
    CameBack(Box<Binding>),
    /// These calls are no longer this node's, or have ended without it. There may be thousands in one entry.
    Lose(Vec<CallId>),
    /// Something became of the caller of this call in a queue.
    Turn(CallId, Turn),
    /// The callflow of this call is to hear this.
    Tell(CallId, Event),
    /// Who hears this call.
    Observe(CallId, Option<Heard>),
    /// Whether this call is to be recorded.
    Tape(CallId, TapeStep),
    /// All who are in the room of this call's caller meet at this node.
    Meet(CallId, NodeId),
    /// This call is this node's now.
    TakeOver {
        /// Which.
        call: CallId,
        /// Its former owner's process has ended.
        is_proven: bool,
    },
    /// The log has this call of this node, and nothing here can go on with it.
    EndInLog(CallId),
    /// This node makes the call of this appointment.
    Call(TenantId, String),
    /// This call rings for nobody any more.
    HangUp(CallId),
    /// A node is lost, and its flows with it.
    FlowNodeLost(NodeId),
    /// A node's sockets are open again.
    FlowNodeBack(NodeId),
    /// Whether this node is to be emptied.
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

/// What an entry's events ask of a node, in order. What is lost goes before what is taken over.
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

/// Calls that this node makes itself, for an appointment that was taken back or a room that all have left.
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

/// A binding in the log has a machine on the node that holds its flow, and on no other.
fn bound(known: &Known<'_>, binding: &Binding) -> Order {
    match known.view.holder_of(&binding.spec.flow) == known.node() {
        true => Order::Hold(binding.clone().into()),
        false => Order::LetGo(BindingId::of(binding)),
    }
}

/// Whether a node's service addresses may be others after this.
pub fn is_about_addresses(event: &EventKind) -> bool {
    matches!(event, EventKind::AddressMoved(_) | EventKind::NodeServing(_) | EventKind::NodeRemoved(_))
}

/// The bindings by a service address go with it.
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

/// The call of this node that an event ended, or gave to another, because its lease was over.
fn lost_call(node: NodeId, event: &EventKind) -> Option<CallId> {
    match event {
        EventKind::CallEnded(facts, Cause::NodeLost) => (facts.node == node).then_some(facts.id),
        EventKind::CallMoved(facts, moved) => (moved.from == node).then_some(facts.id),
        _ => None,
    }
}

/// What became of somebody in a room concerns him, and where the others go.
fn in_room(known: &Known<'_>, news: &RoomNews) -> Vec<Order> {
    let told = conference::told(news).filter(|_| news.call.node == known.node());
    told.map(|event| Order::Tell(news.call.id, event))
        .into_iter()
        .chain(gather(known, news.call.id))
        .collect()
}

/// A call of this node is told who hears it.
fn observe(known: &Known<'_>, of: CallId) -> Option<Order> {
    let is_own = known.view.calls.active.get(&of).is_some_and(|call| call.owner == known.node());
    is_own.then(|| Order::Observe(of, monitoring::heard(known.view, of)))
}

/// Whoever hears a call goes where that is.
fn follow_to(known: &Known<'_>, of: CallId) -> Vec<Order> {
    let at = known.view.calls.active.get(&of).map(|call| call.owner).filter(|at| *at != known.node());
    let Some(at) = at else { return Vec::new() };
    let observers = known.view.observers(of).filter(|(by, _)| by.owner == known.node());
    observers.map(|(by, _)| Order::Meet(by.id, at)).collect()
}

/// The calls of this node whose callers are in the same room as this one's, and have to go elsewhere to meet the others.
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

/// Somebody in a queue of whom this node has the call.
fn turned(node: NodeId, event: &EventKind) -> Option<Order> {
    let EventKind::Queue(news) = event else { return None };
    let turn = queue::turned(news).filter(|_| news.call.node == node)?;
    Some(Order::Turn(news.call.id, turn))
}

fn gained_call(node: NodeId, event: &EventKind) -> Option<Order> {
    let EventKind::CallMoved(facts, moved) = event else { return None };
    (facts.node == node).then_some(Order::TakeOver { call: facts.id, is_proven: moved.is_proven })
}

/// The machines that a node has when it begins to follow.
#[derive(Debug, Clone, Default)]
pub struct Present {
    /// Calls that the log has, as far as they know. Looked up before the view: each is in that, or was ended without this node.
    pub recorded: Vec<CallId>,
    /// Bindings, with the flows by which they are reached.
    pub bindings: Vec<(Arc<BindingId>, Flow)>,
}

/// What makes a node's machines those that the log wants.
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

/// Why a binding is gone can't be known any more; a phone whose connection ends registers again.
fn outdated(known: &Known<'_>, id: &BindingId, flow: &Flow) -> Vec<Order> {
    match in_log(known.view, id) {
        Some(binding) if known.view.holder_of(&binding.spec.flow) == known.node() => Vec::new(),
        Some(_) => vec![Order::LetGo(id.clone())],
        None => vec![Order::Close(flow.clone()), Order::LetGo(id.clone())],
    }
}

fn own(known: &Known<'_>, call: &tandem_state::Call) -> Option<Order> {
    match known.view.is_movable(call) {
        // It waits until a node holds a lease, and is that one's then.
        true if known.view.is_down(known.node()) => None,
        // What this node was told of it while it did not listen is not known: its former owner may only be silent.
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
