//! Follows the Raft log: turns committed events into orders that start, stop or notify this node's call and binding
//! state machines. [`reconcile`] does the same from the whole state when the node starts following.

use std::sync::Arc;

use tandem_callflow::{Event, QueueDecision};
use tandem_state::config::{ScheduledCall, ScheduledTarget};
use tandem_state::event::{
    AddressMove, ConferenceEvent, ConferenceEventKind, RecordingEvent, RecordingEventKind,
};
use tandem_state::{Binding, CallId, Cause, EventKind, Flow, NodeId, State, TenantId, UnbindReason};

use crate::call::{Input, Monitoring};
use crate::context::NodeContext;
use crate::features::{conference, monitoring, queue};
use crate::registrar::registration::BindingId;

/// An action that the node must take in response to the replicated state.
#[derive(Debug, Clone, PartialEq)]
pub enum Order {
    /// Run a state machine for this binding, whose flow this node holds.
    StartBinding(Box<Binding>),
    /// Stop the state machine of a binding that was removed or belongs to another node.
    StopBinding(BindingId),
    /// Close this connection. Its bindings are gone, and a phone with a healthy connection would not register again.
    Close(Flow),
    /// A phone registered, which gives a new path to legs that await a target refresh.
    PhoneRegistered(Box<Binding>),
    /// Drop these calls, which have moved to another node or were ended without this one. One entry may have thousands.
    DropCalls(Vec<CallId>),
    /// Pass a queue event to this call.
    QueueEvent(CallId, String, QueueDecision),
    /// Pass an event to this call's call flow.
    FlowEvent(CallId, Event),
    /// Start, change or stop the monitoring of this call.
    Monitoring(CallId, Option<Monitoring>),
    /// Start or stop the recording of this call.
    Recording(CallId, RecordingEventKind),
    /// The recording of a call that is linked to this one has started or stopped.
    RecordingNotice(CallId, RecordingEventKind),
    /// The conference of this call's caller is hosted at this node.
    ConferenceHost(CallId, NodeId),
    /// Take over this call, which this node now owns.
    TakeOver {
        call: CallId,
        /// The previous owner's process is known to have exited.
        exit_confirmed: bool,
    },
    /// End a call that this node owns in the replicated state but cannot continue.
    EndInLog(CallId),
    /// Originate this scheduled call.
    Originate(TenantId, String),
    /// End an originated call that is no longer needed. `Cancelled` ends it only while it rings.
    HangUp(CallId, Cause),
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
            Order::QueueEvent(call, queue, turn) => Some((call, Input::QueueEvent(queue, turn))),
            Order::FlowEvent(call, event) => Some((call, Input::FlowEvent(event))),
            Order::ConferenceHost(call, at) => Some((call, Input::ConferenceHost { at })),
            Order::Recording(call, what) => Some((call, Input::RecordingDecision(what))),
            Order::RecordingNotice(call, what) => Some((call, Input::RecordingNotice(what))),
            Order::Monitoring(call, heard) => Some((call, Input::Monitoring(heard))),
            Order::HangUp(call, cause) => Some((call, Input::HangUp(cause))),
            _ => None,
        }
    }
}

/// The orders that a log entry's events produce for this node. Lost calls come before takeovers. The bindings that
/// move or end with a node come after them, because the calls are silent meanwhile.
pub fn follow<'a, 'e>(
    ctx: NodeContext<'a>,
    events: impl Iterator<Item = &'e EventKind> + Clone,
) -> impl Iterator<Item = Order> {
    let lost: Vec<CallId> = events.clone().filter_map(|event| lost_call(ctx.node(), event)).collect();
    let may_be_obsolete = |event: &EventKind| match event {
        EventKind::TenantChanged(_) => true,
        EventKind::Conference(news) => news.kind == ConferenceEventKind::Left,
        _ => false,
    };
    let obsolete = events.clone().any(may_be_obsolete).then(|| cancel_obsolete_originations(ctx));
    let gained = events
        .clone()
        .filter_map(move |event| gained_call(ctx.node(), event).or_else(|| queue_order(ctx.node(), event)))
        .flat_map(move |order| {
            // A supervisor's call can follow the monitored one only once it runs here.
            let monitor = match &order {
                Order::TakeOver { call, .. } => {
                    ctx.view.calls.active().get(call).and_then(|call| call.monitor.as_ref())
                }
                _ => None,
            };
            let follows = monitor.map(|monitor| follow_monitored_call(&ctx, monitor.call));
            std::iter::once(order).chain(follows.into_iter().flatten())
        });
    let bindings = events.clone().filter(|event| follows_takeovers(event));
    events
        .filter(|event| !follows_takeovers(event))
        .flat_map(move |event| orders_for(&ctx, event))
        .chain((!lost.is_empty()).then_some(Order::DropCalls(lost)))
        .chain(gained)
        .chain(bindings.flat_map(move |event| orders_for(&ctx, event)))
        .chain(obsolete.into_iter().flatten())
}

/// The orders of these events follow from the view, so their place among an entry's other orders is free.
fn follows_takeovers(event: &EventKind) -> bool {
    matches!(
        event,
        EventKind::AddressMoved(_) | EventKind::RegistrationRemoved(_, UnbindReason::ConnectionLost)
    )
}

/// Hangs up this node's unanswered originated calls whose scheduled call was cancelled or whose conference is empty, and
/// the pages that an emergency page replaces.
fn cancel_obsolete_originations<'a>(ctx: NodeContext<'a>) -> impl Iterator<Item = Order> + use<'a> {
    let (view, node) = (ctx.view, ctx.node());
    let is_wanted = move |call: &tandem_state::Call| {
        let one = view.find::<ScheduledCall>(call.tenant, &call.scheduled_call);
        one.filter(|one| one.call == Some(call.id)).is_some_and(|one| match &one.to {
            ScheduledTarget::Room(room) if one.is_conference_dial_out => {
                view.conferences.participants_of(&view.calls, call.tenant, room).next().is_some()
            }
            _ => true,
        })
    };
    let is_preempted = move |call: &tandem_state::Call| {
        let one = view.find::<ScheduledCall>(call.tenant, &call.scheduled_call);
        one.is_some_and(|one| one.page == Some(tandem_state::config::Page::Preempted))
    };
    let own = view
        .calls
        .active()
        .values()
        .filter(move |call| call.owner == node && !call.scheduled_call.is_empty());
    let calls = own.filter(move |call| (call.answer.is_none() && !is_wanted(call)) || is_preempted(call));
    calls.map(move |call| {
        Order::HangUp(call.id, if is_preempted(call) { Cause::NormalClearing } else { Cause::Cancelled })
    })
}

fn orders_for(ctx: &NodeContext<'_>, event: &EventKind) -> Vec<Order> {
    match event {
        EventKind::RegistrationAdded(binding) | EventKind::RegistrationChanged(binding) => {
            vec![binding_order(ctx, binding), Order::PhoneRegistered(binding.clone())]
        }
        EventKind::RegistrationRemoved(binding, reason) => unbound(ctx, binding, *reason),
        EventKind::CallCreated(facts) if facts.node == ctx.node() && !ctx.local.has_call(facts.id) => {
            vec![Order::EndInLog(facts.id)]
        }
        EventKind::NodeDraining(node, on) if *node == ctx.node() => vec![Order::Drain(*on)],
        EventKind::NodeDown(node, _) => vec![Order::FlowNodeLost(node.id)],
        EventKind::NodeRemoved(node) => vec![Order::FlowNodeLost(*node)],
        EventKind::NodeServing(node) => vec![Order::FlowNodeBack(*node)],
        EventKind::AddressMoved(moved) => address_moved(ctx, moved),
        EventKind::ScheduledCallDue { tenant, id, node } if *node == ctx.node() => {
            vec![Order::Originate(*tenant, id.clone())]
        }
        EventKind::Conference(news) => conference_orders(ctx, news),
        EventKind::Stream(news) => {
            let event = crate::features::streams::flow_event(news).filter(|_| news.call.node == ctx.node());
            event.map(|event| Order::FlowEvent(news.call.id, event)).into_iter().collect()
        }
        EventKind::Recording(news) => recording_orders(ctx, news),
        EventKind::CallMoved(facts, _) => {
            gather_conference(ctx, facts.id).chain(follow_monitored_call(ctx, facts.id)).collect()
        }
        EventKind::CallEnded(facts, _) => {
            let supervisors = ctx.view.calls.monitors_of(facts.id).filter(|(by, _)| by.owner == ctx.node());
            supervisors.map(|(by, _)| Order::FlowEvent(by.id, Event::MonitoredCallEnded)).collect()
        }
        EventKind::CallAnswered(facts) => {
            let left =
                monitoring::supervisors_without_agent(ctx.view, facts.id).filter(|by| by.owner == ctx.node());
            left.map(|by| Order::FlowEvent(by.id, Event::MonitoredCallEnded)).collect()
        }
        EventKind::Monitor(news) => monitoring_order(ctx, news.monitored)
            .into_iter()
            .chain(follow_monitored_call(ctx, news.monitored))
            .collect(),
        EventKind::CallCreated(_)
        | EventKind::NodeDraining(..)
        | EventKind::CallRinging(_)
        | EventKind::CallHeld(_)
        | EventKind::CallResumed(_)
        | EventKind::Control(_)
        | EventKind::CallRefused(..)
        | EventKind::NodeUp(_)
        | EventKind::NodeFenced(..)
        | EventKind::NodeReturned(..)
        | EventKind::TenantChanged(_)
        | EventKind::TenantRemoved(_)
        | EventKind::Trash(..)
        | EventKind::LimitHit(_)
        | EventKind::AuthFailed(_)
        | EventKind::BanAdded(_)
        | EventKind::BanLifted(_)
        | EventKind::ExtensionSuspected(..)
        | EventKind::ExtensionBlocked(..)
        | EventKind::Commerce(_)
        | EventKind::Emergency(_)
        | EventKind::TranscriptReady(_)
        | EventKind::Chat(_)
        | EventKind::Sms(_)
        | EventKind::QualityReported(_)
        | EventKind::VoicemailReceived { .. }
        | EventKind::ExtensionUnblocked(_)
        | EventKind::AccountLow(_)
        | EventKind::TrunkDemoted(..)
        | EventKind::TrunkRestored(_)
        | EventKind::Queue(_)
        | EventKind::ScheduledCallDue { .. }
        | EventKind::ScheduledCallMissed(_)
        | EventKind::Agent(..)
        | EventKind::QueueLogin(_) => Vec::new(),
    }
}

/// A recording event goes to the recording call. A party in a linked call may have asked for it, and hears the result.
fn recording_orders(ctx: &NodeContext<'_>, news: &RecordingEvent) -> Vec<Order> {
    let (id, calls) = (news.call.id, &ctx.view.calls);
    let linked =
        calls.active().get(&id).map(|call| calls.conversation(call).calls().to_vec()).unwrap_or_default();
    let linked = linked.into_iter().filter(|call| call.id != id && call.owner == ctx.node());
    let own = (news.call.node == ctx.node()).then(|| Order::Recording(id, news.kind.clone()));
    own.into_iter().chain(linked.map(|call| Order::RecordingNotice(call.id, news.kind.clone()))).collect()
}

/// A binding has a state machine only on the node that holds its flow.
fn binding_order(ctx: &NodeContext<'_>, binding: &Binding) -> Order {
    match ctx.view.nodes.holder_of(&binding.spec.flow) == ctx.node() {
        true => Order::StartBinding(binding.clone().into()),
        false => Order::StopBinding(BindingId::of(binding)),
    }
}

/// Whether this event may change a node's service addresses.
pub fn affects_service_addresses(event: &EventKind) -> bool {
    matches!(event, EventKind::AddressMoved(_) | EventKind::NodeServing(_) | EventKind::NodeRemoved(_))
}

/// The bindings on a service address move with it.
fn address_moved(ctx: &NodeContext<'_>, moved: &AddressMove) -> Vec<Order> {
    if ![moved.from, moved.to].contains(&ctx.node()) {
        return Vec::new();
    }
    let is_on_address = |binding: &&Binding| binding.spec.flow.local.ip() == moved.address;
    ctx.view
        .registrations
        .bindings()
        .values()
        .filter(is_on_address)
        .map(|binding| binding_order(ctx, binding))
        .collect()
}

fn unbound(ctx: &NodeContext<'_>, binding: &Binding, reason: UnbindReason) -> Vec<Order> {
    let (id, flow) = (BindingId::of(binding), &binding.spec.flow);
    let there = replicated_binding(ctx.view, &id);
    let is_left =
        reason == UnbindReason::ConnectionLost && there.is_none_or(|there| there.spec.flow != *flow);
    let close = is_left.then(|| Order::Close(flow.clone()));
    close.into_iter().chain(there.is_none().then_some(Order::StopBinding(id))).collect()
}

fn replicated_binding<'a>(view: &'a State, id: &BindingId) -> Option<&'a Binding> {
    view.registrations.bindings().get(&(id.tenant, id.number.clone(), id.key.clone()))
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
fn conference_orders(ctx: &NodeContext<'_>, news: &ConferenceEvent) -> Vec<Order> {
    let orders = conference::flow_event(ctx.view, news).filter(|_| news.call.node == ctx.node());
    orders
        .map(|event| Order::FlowEvent(news.call.id, event))
        .into_iter()
        .chain(gather_conference(ctx, news.call.id))
        .collect()
}

/// Updates the monitoring of a call, if this node owns it.
fn monitoring_order(ctx: &NodeContext<'_>, of: CallId) -> Option<Order> {
    let is_own = ctx.view.calls.active().get(&of).is_some_and(|call| call.owner == ctx.node());
    is_own.then(|| Order::Monitoring(of, monitoring::monitoring_of(ctx.view, of)))
}

/// Whether this call is mixed with an earlier call of its node: its conference's first participant, or the call that it
/// monitors. It then moves as soon as that call does, and would have no audio if a drain moved it sooner.
pub fn moves_with_another_call(view: &State, id: CallId) -> bool {
    let Some(call) = view.calls.active().get(&id) else { return false };
    let first = call
        .participant
        .as_ref()
        .and_then(|own| view.conferences.participants_of(&view.calls, call.tenant, &own.room).next());
    view.conferences.mixing_node(&view.calls, call) == Some(call.owner)
        && first.is_none_or(|(first, _)| first.id != id)
}

/// Moves this node's supervisor calls to the node that owns the monitored call.
fn follow_monitored_call(ctx: &NodeContext<'_>, of: CallId) -> Vec<Order> {
    let at = ctx.view.calls.active().get(&of).map(|call| call.owner).filter(|at| *at != ctx.node());
    let Some(at) = at else { return Vec::new() };
    let supervisors = ctx.view.calls.monitors_of(of).filter(|(by, _)| by.owner == ctx.node());
    supervisors.map(|(by, _)| Order::ConferenceHost(by.id, at)).collect()
}

/// Moves this node's calls in the same conference as `call` to the conference's node, if that is another one.
fn gather_conference(ctx: &NodeContext<'_>, call: CallId) -> impl Iterator<Item = Order> {
    let (view, node) = (ctx.view, ctx.node());
    let call = view.calls.active().get(&call);
    let participant = call.and_then(|call| Some((call.tenant, call.participant.as_ref()?)));
    let at = call.and_then(|call| view.conferences.mixing_node(&view.calls, call)).filter(|at| *at != node);
    participant.zip(at).into_iter().flat_map(move |((tenant, participant), at)| {
        let own = view
            .conferences
            .participants_of(&view.calls, tenant, &participant.room)
            .filter(move |(call, _)| call.owner == node);
        own.map(move |(call, _)| Order::ConferenceHost(call.id, at))
    })
}

/// The queue event for a call that this node owns.
fn queue_order(node: NodeId, event: &EventKind) -> Option<Order> {
    let EventKind::Queue(news) = event else { return None };
    let turn = queue::queue_input(news).filter(|_| news.call.node == node)?;
    Some(Order::QueueEvent(news.call.id, news.queue.clone(), turn))
}

fn gained_call(node: NodeId, event: &EventKind) -> Option<Order> {
    let EventKind::CallMoved(facts, moved) = event else { return None };
    (facts.node == node).then_some(Order::TakeOver { call: facts.id, exit_confirmed: moved.exit_confirmed })
}

/// The state machines that a node is running when it starts to follow the log.
#[derive(Debug, Clone, Default)]
pub struct RunningMachines {
    /// The calls that consider themselves replicated. They are listed before the view is taken, so each is either in
    /// the view or was ended without this node.
    pub replicated_calls: Vec<CallId>,
    /// The bindings, with their flows.
    pub bindings: Vec<(Arc<BindingId>, Flow)>,
}

/// The orders that make this node's state machines match the replicated state.
pub fn reconcile<'a>(ctx: NodeContext<'a>, running: &'a RunningMachines) -> impl Iterator<Item = Order> {
    let (view, node) = (ctx.view, ctx.node());
    let is_owned = move |call: &CallId| view.calls.active().get(call).is_some_and(|call| call.owner == node);
    let lost: Vec<CallId> = running.replicated_calls.iter().copied().filter(|call| !is_owned(call)).collect();
    let held = view
        .registrations
        .bindings()
        .values()
        .filter(move |binding| view.nodes.holder_of(&binding.spec.flow) == node);
    let owned = view.calls.active().values().filter(move |call| call.owner == node);
    (!lost.is_empty())
        .then_some(Order::DropCalls(lost))
        .into_iter()
        .chain([Order::Drain(view.nodes.records().get(&node).is_some_and(|record| record.draining))])
        .chain(held.map(|binding| Order::StartBinding(binding.clone().into())))
        .chain(running.bindings.iter().flat_map(move |(id, flow)| outdated(&ctx, id, flow)))
        .chain(owned.filter_map(move |call| own(&ctx, call)))
}

/// The reason for a missing binding is unknown here, so its connection is closed to make the phone register again.
fn outdated(ctx: &NodeContext<'_>, id: &BindingId, flow: &Flow) -> Vec<Order> {
    match replicated_binding(ctx.view, id) {
        Some(binding) if ctx.view.nodes.holder_of(&binding.spec.flow) == ctx.node() => Vec::new(),
        Some(_) => vec![Order::StopBinding(id.clone())],
        None => vec![Order::Close(flow.clone()), Order::StopBinding(id.clone())],
    }
}

fn own(ctx: &NodeContext<'_>, call: &tandem_state::Call) -> Option<Order> {
    match ctx.view.calls.is_movable(call) {
        // The call waits for a node that holds a lease, which then becomes its owner.
        true if ctx.view.nodes.is_down(ctx.node()) => None,
        // This node may have missed the event, so it cannot assume that the previous owner has exited.
        true => Some(Order::TakeOver { call: call.id, exit_confirmed: false }),
        false => (!ctx.local.has_call(call.id)).then_some(Order::EndInLog(call.id)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{self, Node};
    use tandem_state::event::{CallInfo, CallMove};
    use tandem_state::{CallEpoch, Command, InteractionId, NodeEpoch, Party};

    fn ended(id: u128, node: u64, cause: Cause) -> EventKind {
        let party = || Party { number: "101".into(), name: String::new() };
        let (id, interaction) = (CallId(id), InteractionId(id));
        EventKind::CallEnded(
            CallInfo { id, interaction, node: NodeId(node), from: party(), to: party(), connected: None },
            cause,
        )
    }

    #[test]
    fn calls_are_taken_over_before_the_bindings_of_their_service_address() {
        let (node, mut state, binding) = (Node::default(), fixture::state(), fixture::binding());
        let address = AddressMove { address: binding.flow.local.ip(), from: NodeId(2), to: NodeId(1) };
        fixture::apply(
            &mut state,
            1_000,
            Command::Bind { node_epoch: NodeEpoch(1), binding, replaces: None },
        );
        let EventKind::CallEnded(call, _) = ended(1, 1, Cause::NodeLost) else { panic!("another event") };
        let moved = CallMove { from: NodeId(2), epoch: CallEpoch(2), exit_confirmed: true };
        let events = [EventKind::AddressMoved(address), EventKind::CallMoved(call, moved)];
        let orders: Vec<Order> = follow(node.context(&state, 0), events.iter()).collect();
        assert!(matches!(orders.as_slice(), [Order::TakeOver { .. }, Order::StartBinding(_)]), "{orders:?}");
    }

    #[test]
    fn a_node_drops_only_its_own_calls_that_ended_as_node_lost() {
        let events = [
            ended(1, 1, Cause::NodeLost),
            ended(2, 2, Cause::NodeLost),
            ended(3, 1, Cause::NormalClearing),
            ended(4, 1, Cause::NodeLost),
        ];
        let (node, state) = (Node::default(), fixture::state());
        let orders: Vec<Order> = follow(node.context(&state, 0), events.iter()).collect();
        assert_eq!(orders, [Order::DropCalls(vec![CallId(1), CallId(4)])]);
    }
}
