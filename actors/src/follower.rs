//! The cluster follower: does what [`tandem_switching::failover::follower`] makes of the log's events.
//!
//! Supervised by `Node`. When it dies it is started again and reconciles everything with the state, so nothing is lost.

use std::sync::Arc;

use ractor::{Actor, ActorProcessingErr, ActorRef};
use tandem_cluster::FeedItem;
use tandem_state::config::{Device, Message, Rows, Text};
use tandem_state::{CallId, EventKind};
use tandem_switching::call;
use tandem_switching::failover::follower::{self, Order, Present};
use tandem_switching::registrar::registration::Input;

use crate::calls::takeover::{came_back, flow_node_back, flow_node_lost, take_over};
use crate::calls::{drain, scheduled};
use crate::presence::{check_sync, instant_messages, mwi, subscriptions};
use crate::shared::Shared;
use crate::sip::service_addresses;

/// Asks itself for the next item.
pub(crate) struct Next;

pub(crate) struct Follower;

pub(crate) struct Following {
    shared: Arc<Shared>,
    feed: tandem_cluster::Feed,
    /// As the phones' lamps know them.
    messages: Rows<Message>,
    texts: Rows<Text>,
    devices: Rows<Device>,
}

impl Actor for Follower {
    type Msg = Next;
    type State = Following;
    type Arguments = Arc<Shared>;

    async fn pre_start(
        &self,
        myself: ActorRef<Next>,
        shared: Arc<Shared>,
    ) -> Result<Following, ActorProcessingErr> {
        let feed = shared.cluster.feed();
        service_addresses::follow(&shared).await;
        reconcile(&shared);
        myself.cast(Next)?;
        let view = shared.cluster.view();
        let (messages, texts) = (view.config.messages.clone(), view.config.texts.clone());
        let devices = view.config.devices.clone();
        Ok(Following { shared, feed, messages, texts, devices })
    }

    async fn handle(
        &self,
        myself: ActorRef<Next>,
        _: Next,
        following: &mut Following,
    ) -> Result<(), ActorProcessingErr> {
        let item = following.feed.next().await;
        #[cfg(feature = "faults")]
        broken_if_told(&following.shared);
        match item {
            Ok(FeedItem::Applied { events, .. }) => {
                let shared = &following.shared;
                if events.iter().any(|event| follower::is_about_addresses(&event.kind)) {
                    // Calls that came with an address speak from there first.
                    service_addresses::follow(shared).await;
                }
                events.iter().for_each(|event| tell_ban(&event.kind));
                let view = shared.cluster.view();
                let orders = follower::follow(shared.known(&view), events.iter().map(|event| &event.kind));
                orders.for_each(|order| obey(shared, order));
                subscriptions::follow(shared, &view);
                if !view.config.texts.ptr_eq(&following.texts) {
                    let before = std::mem::replace(&mut following.texts, view.config.texts.clone());
                    instant_messages::follow(shared, &view, &before, &following.texts);
                }
                if !view.config.messages.ptr_eq(&following.messages) {
                    let before = std::mem::replace(&mut following.messages, view.config.messages.clone());
                    mwi::follow(shared, &before, &following.messages);
                }
                if !view.config.devices.ptr_eq(&following.devices) {
                    let before = std::mem::replace(&mut following.devices, view.config.devices.clone());
                    check_sync::follow(shared, &before, &following.devices);
                }
            }
            Ok(FeedItem::Reset) => {
                service_addresses::follow(&following.shared).await;
                reconcile(&following.shared);
            }
            Err(_closed) => {
                myself.stop(None);
                return Ok(());
            }
        }
        myself.cast(Next)?;
        Ok(())
    }
}

/// Whoever looks into any node's log for why phones hear nothing finds it.
fn tell_ban(event: &EventKind) {
    match event {
        EventKind::BanAdded(host) => {
            let host = tandem_fair_slots::written(*host);
            tracing::warn!(
                host,
                "too many wrong passwords: it is banned (see `tandem runbook phones-refused`)"
            );
        }
        EventKind::BanLifted(host) => {
            tracing::info!(host = tandem_fair_slots::written(*host), "no longer banned")
        }
        _ => {}
    }
}

/// The item that was just taken is lost with the actor.
#[cfg(feature = "faults")]
#[expect(clippy::panic, reason = "this is what the fault switch is for")]
fn broken_if_told(shared: &Shared) {
    if shared.follower_fault.swap(false, std::sync::atomic::Ordering::Relaxed) {
        panic!("the fault switch of test builds");
    }
}

/// One that this node has no more need not hear it.
fn tell(shared: &Shared, call: CallId, what: call::Input) {
    if let Some(slot) = shared.call(call) {
        let _ = slot.send(what);
    }
}

fn obey(shared: &Arc<Shared>, order: Order) {
    match order {
        Order::Hold(binding) => shared.hold(&binding, None),
        Order::LetGo(id) => {
            if let Some(slot) = shared.find_registration(&id) {
                let _ = slot.send(Input::Gone);
            }
        }
        Order::Close(flow) => shared.close(&flow),
        Order::CameBack(binding) => came_back(shared, &binding),
        Order::Lose(calls) => shared.lose_calls(calls),
        Order::Turn(call, turn) => tell(shared, call, call::Input::Turn(turn)),
        Order::Tell(call, event) => tell(shared, call, call::Input::Told(event)),
        Order::Meet(call, at) => tell(shared, call, call::Input::Meet { at }),
        Order::Tape(call, what) => tell(shared, call, call::Input::Taped(what)),
        Order::Observe(call, heard) => tell(shared, call, call::Input::Heard(heard)),
        Order::TakeOver { call, is_proven } => take_over(shared, call, is_proven),
        Order::EndInLog(call) => {
            tracing::warn!(%call, "the log has a call of this node that nobody here knows: it is ended");
            shared.end_in_log(call);
        }
        Order::HangUp(call) => tell(shared, call, call::Input::HangUp(tandem_state::Cause::Cancelled)),
        Order::Call(tenant, id) => scheduled::call(shared, tenant, &id),
        Order::FlowNodeLost(node) => flow_node_lost(shared, node),
        Order::FlowNodeBack(node) => flow_node_back(shared, node),
        Order::Drain(on) => drain::follow(shared, on),
    }
}

/// Makes this node's actors those that the state wants.
fn reconcile(shared: &Arc<Shared>) {
    // Before the view: a call that is recorded here is in it, or was ended without this node.
    let present = Present { recorded: shared.recorded_calls(), bindings: shared.registration_flows() };
    let view = shared.cluster.view();
    follower::reconcile(shared.known(&view), &present).for_each(|order| obey(shared, order));
}
