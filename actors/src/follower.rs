//! The `Follower` actor, which executes the orders that [`tandem_switching::failover::follower`] derives from the
//! events of the Raft log.
//!
//! `Node` supervises it. After a restart it reconciles this node with the replicated state, so a missed event does no
//! harm.

use std::sync::Arc;

use ractor::{Actor, ActorProcessingErr, ActorRef};
use tandem_cluster::FeedItem;
use tandem_state::config::{Device, Message, Rows, Text};
use tandem_state::{CallId, EventKind};
use tandem_switching::call;
use tandem_switching::failover::follower::{self, Order, Present};
use tandem_switching::registrar::registration::Input;

use crate::calls::takeover::{came_back, flow_node_back, flow_node_lost, take_over};
use crate::calls::{Calls, drain, scheduled};
use crate::presence::mwi::{self, Mwi};
use crate::presence::subscriptions::{self, Watches};
use crate::presence::{check_sync, instant_messages};
use crate::registrations::Registrations;
use crate::sip::client::Client;
use crate::sip::service_addresses;

/// The message that the actor sends itself to fetch the next item.
pub(crate) struct Next;

/// The services that react to the Raft log.
pub(crate) struct Followers {
    pub(crate) client: Client,
    pub(crate) calls: Arc<Calls>,
    pub(crate) registrations: Arc<Registrations>,
    pub(crate) mwi: Arc<Mwi>,
    pub(crate) watches: Arc<Watches>,
    /// Test builds: the follower panics at its next item.
    #[cfg(feature = "faults")]
    pub(crate) fault: std::sync::atomic::AtomicBool,
}

impl Followers {
    async fn follow_addresses(&self) {
        let sockets = &self.client.sockets;
        service_addresses::follow(&self.client.node, &sockets.transport, &sockets.service).await;
    }
}

pub(crate) struct Follower;

pub(crate) struct Following {
    handles: Arc<Followers>,
    feed: tandem_cluster::Feed,
    /// The voicemail messages as of the last MWI update.
    messages: Rows<Message>,
    texts: Rows<Text>,
    devices: Rows<Device>,
}

impl Actor for Follower {
    type Msg = Next;
    type State = Following;
    type Arguments = Arc<Followers>;

    async fn pre_start(
        &self,
        myself: ActorRef<Next>,
        handles: Arc<Followers>,
    ) -> Result<Following, ActorProcessingErr> {
        let feed = handles.client.node.cluster.feed();
        handles.follow_addresses().await;
        reconcile(&handles);
        myself.cast(Next)?;
        let view = handles.client.node.cluster.view();
        let (messages, texts) = (view.config.messages.clone(), view.config.texts.clone());
        let devices = view.config.devices.clone();
        Ok(Following { handles, feed, messages, texts, devices })
    }

    async fn handle(
        &self,
        myself: ActorRef<Next>,
        _: Next,
        following: &mut Following,
    ) -> Result<(), ActorProcessingErr> {
        let item = following.feed.next().await;
        #[cfg(feature = "faults")]
        broken_if_told(&following.handles);
        match item {
            Ok(FeedItem::Applied { events, .. }) => {
                let handles = &following.handles;
                if events.iter().any(|event| follower::is_about_addresses(&event.kind)) {
                    // Open the addresses first: calls that move with a service address send from it.
                    handles.follow_addresses().await;
                }
                events.iter().for_each(|event| tell_ban(&event.kind));
                let view = handles.client.node.cluster.view();
                let orders =
                    follower::follow(handles.client.env.known(&view), events.iter().map(|event| &event.kind));
                orders.for_each(|order| obey(handles, order));
                subscriptions::follow(&handles.watches, &view);
                if !view.config.texts.ptr_eq(&following.texts) {
                    let before = std::mem::replace(&mut following.texts, view.config.texts.clone());
                    instant_messages::follow(&handles.client, &view, &before, &following.texts);
                }
                if !view.config.messages.ptr_eq(&following.messages) {
                    let before = std::mem::replace(&mut following.messages, view.config.messages.clone());
                    mwi::follow(&handles.mwi, &before, &following.messages);
                }
                if !view.config.devices.ptr_eq(&following.devices) {
                    let before = std::mem::replace(&mut following.devices, view.config.devices.clone());
                    check_sync::follow(&handles.client, &before, &following.devices);
                }
            }
            Ok(FeedItem::Reset) => {
                following.handles.follow_addresses().await;
                reconcile(&following.handles);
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

/// Logs bans on every node, so that any node's log explains why a phone gets no response.
fn tell_ban(event: &EventKind) {
    match event {
        EventKind::BanAdded(host) => {
            let host = tandem_fair_slots::written(*host);
            tracing::warn!(
                host,
                "host banned after too many failed logins (see `tandem runbook phones-refused`)"
            );
        }
        EventKind::BanLifted(host) => {
            tracing::info!(host = tandem_fair_slots::written(*host), "ban lifted")
        }
        _ => {}
    }
}

/// Panics if a test asked for it. The item that was just fetched is lost with the actor.
#[cfg(feature = "faults")]
#[expect(clippy::panic, reason = "fault injection in test builds")]
fn broken_if_told(handles: &Followers) {
    if handles.fault.swap(false, std::sync::atomic::Ordering::Relaxed) {
        panic!("a test injected this panic");
    }
}

/// Sends an input to a call, if this node still has it.
fn tell(handles: &Followers, call: CallId, what: call::Input) {
    if let Some(slot) = handles.calls.call(call) {
        let _ = slot.send(what);
    }
}

fn obey(handles: &Arc<Followers>, order: Order) {
    match order {
        Order::Hold(binding) => handles.registrations.hold(&binding, None),
        Order::LetGo(id) => {
            if let Some(slot) = handles.registrations.find_registration(&id) {
                let _ = slot.send(Input::Gone);
            }
        }
        Order::Close(flow) => handles.client.sockets.close(&flow),
        Order::CameBack(binding) => came_back(&handles.calls, &binding),
        Order::Lose(calls) => handles.calls.lose_calls(calls),
        Order::Turn(..)
        | Order::Tell(..)
        | Order::Meet(..)
        | Order::Tape(..)
        | Order::Observe(..)
        | Order::HangUp(_) => {
            order.into_input().into_iter().for_each(|(call, input)| tell(handles, call, input));
        }
        Order::TakeOver { call, is_proven } => take_over(&handles.calls, call, is_proven),
        Order::EndInLog(call) => {
            tracing::warn!(%call, "ending a call that the Raft log assigns here but that has no machine");
            handles.calls.end_in_log(call);
        }
        Order::Call(tenant, id) => scheduled::call(&handles.calls, tenant, &id),
        Order::FlowNodeLost(node) => flow_node_lost(&handles.calls, node),
        Order::FlowNodeBack(node) => flow_node_back(&handles.calls, node),
        Order::Drain(on) => drain::follow(&handles.calls, on),
    }
}

/// Starts and stops this node's actors to match the replicated state.
fn reconcile(handles: &Arc<Followers>) {
    // Read this before the view. A call that is committed here is then either in the view, or was ended by another
    // node.
    let present = Present {
        recorded: handles.calls.recorded_calls(),
        bindings: handles.registrations.registration_flows(),
    };
    let view = handles.client.node.cluster.view();
    follower::reconcile(handles.client.env.known(&view), &present).for_each(|order| obey(handles, order));
}
