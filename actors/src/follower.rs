//! The `Follower` actor, which executes the orders that [`tandem_switching::failover::follower`] derives from the
//! events of the Raft log.
//!
//! `Node` supervises it. After a restart it reconciles this node with the replicated state, so a missed event does no
//! harm.

mod inherited;

use std::sync::Arc;

use ractor::{Actor, ActorProcessingErr, ActorRef};
use tandem_cluster::FeedItem;
use tandem_cluster::Reach;
use tandem_state::config::{InstantMessage, Rows};
use tandem_state::{CallId, EventKind, UnbindReason};
use tandem_switching::call;
use tandem_switching::failover::follower::{self, Order, RunningMachines};
use tandem_switching::presence::check_sync::PhoneSettings;
use tandem_switching::presence::mwi::Mailboxes;
use tandem_switching::registrar::registration::{BindingId, Input};

use self::inherited::{BATCH, Inherited};
use crate::calls::takeover::{on_flow_node_back, on_flow_node_lost, on_phone_registered, take_over};
use crate::calls::{Calls, drain, scheduled};
use crate::presence::mwi::{self, Mwi};
use crate::presence::subscriptions::{self, Subscriptions};
use crate::presence::{check_sync, instant_messages};
use crate::registrations::Registrations;
use crate::sip::client::Client;
use crate::sip::{connections, service_addresses};

/// The message that the actor sends itself to fetch the next item.
pub(crate) struct Next;

/// The services that react to the Raft log.
pub(crate) struct Followers {
    pub(crate) client: Client,
    pub(crate) calls: Arc<Calls>,
    pub(crate) registrations: Arc<Registrations>,
    pub(crate) mwi: Arc<Mwi>,
    pub(crate) subscriptions: Arc<Subscriptions>,
    /// Test builds: the follower panics at its next item.
    #[cfg(feature = "faults")]
    pub(crate) fault: std::sync::atomic::AtomicBool,
}

impl Followers {
    /// Whether these services follow the node's private copy of the state. They then act only on its calls and
    /// bindings: the node's addresses, its connections and the phones' settings are the log's business.
    fn are_alone(&self) -> bool {
        self.client.node.cluster.is_alone()
    }

    async fn sync_service_addresses(&self) {
        let sockets = &self.client.sockets;
        if !self.are_alone() {
            service_addresses::sync(&self.client.node, &sockets.transport, &sockets.service).await;
        }
    }
}

pub(crate) struct Follower;

pub(crate) struct FollowerState {
    handles: Arc<Followers>,
    feed: tandem_cluster::Feed,
    /// The voicemail messages as of the last MWI update.
    messages: Mailboxes,
    texts: Rows<InstantMessage>,
    phones: PhoneSettings,
    inherited: Inherited,
    /// The cluster is a restored copy, which has left its service addresses alone.
    is_held: bool,
}

impl Actor for Follower {
    type Msg = Next;
    type State = FollowerState;
    type Arguments = Arc<Followers>;

    async fn pre_start(
        &self,
        myself: ActorRef<Next>,
        handles: Arc<Followers>,
    ) -> Result<FollowerState, ActorProcessingErr> {
        let feed = handles.client.node.cluster.feed();
        let is_held = !service_addresses::may_hold(&handles.client.node);
        handles.sync_service_addresses().await;
        reconcile(&handles);
        myself.cast(Next)?;
        let view = handles.client.node.cluster.view();
        let (messages, texts) = (Mailboxes::of(&view), view.config().texts.clone());
        let phones = PhoneSettings::of(&view);
        Ok(FollowerState { handles, feed, messages, texts, phones, inherited: Inherited::default(), is_held })
    }

    async fn handle(
        &self,
        myself: ActorRef<Next>,
        _: Next,
        state: &mut FollowerState,
    ) -> Result<(), ActorProcessingErr> {
        let item = loop {
            tokio::select! {
                item = state.feed.next() => break item,
                batch = state.inherited.next_batch() => start_bindings(&state.handles, batch),
                () = state.handles.client.node.cluster.until_reach(Reach::Everything), if state.is_held => {
                    state.is_held = false;
                    state.handles.sync_service_addresses().await;
                }
            }
        };
        #[cfg(feature = "faults")]
        panic_if_injected(&state.handles);
        match item {
            Ok(FeedItem::Applied { events, .. }) => {
                let handles = &state.handles;
                let moves_addresses =
                    events.iter().any(|event| follower::affects_service_addresses(&event.kind));
                if moves_addresses {
                    // Open the addresses first: calls that move with a service address send from it.
                    handles.sync_service_addresses().await;
                }
                events.iter().for_each(|event| log_ban(&event.kind));
                let view = handles.client.node.cluster.view();
                let (ctx, kinds) =
                    (handles.client.env.context(&view), events.iter().map(|event| &event.kind));
                let is_in_cloud = handles.client.sockets.service.is_in_cloud;
                handles.calls.outage.follow(&view, ctx.now, is_in_cloud, kinds.clone());
                let mut started = 0;
                for order in follower::follow(ctx, kinds) {
                    started += usize::from(moves_addresses && matches!(order, Order::StartBinding(_)));
                    match order {
                        Order::StartBinding(one) if started > BATCH => {
                            state.inherited.push(BindingId::of(&one))
                        }
                        order => execute(handles, order),
                    }
                }
                for event in events.iter() {
                    crate::media::streams::follow(&handles.calls, &view, &event.kind);
                    if let EventKind::RegistrationRemoved(binding, UnbindReason::Removed) = &event.kind {
                        check_sync::on_binding_removed(&handles.client, &view, binding);
                    }
                }
                if handles.are_alone() {
                    return Ok(myself.cast(Next)?);
                }
                handles.client.sockets.trace.forget_erased(&view);
                subscriptions::on_state_changed(&handles.subscriptions, &view);
                if !view.config().texts.ptr_eq(&state.texts) {
                    let before = std::mem::replace(&mut state.texts, view.config().texts.clone());
                    instant_messages::on_texts_changed(&handles.client, &view, &before);
                }
                if !state.messages.is_current(&view) {
                    let before = std::mem::replace(&mut state.messages, Mailboxes::of(&view));
                    mwi::on_messages_changed(&handles.mwi, &before, &state.messages);
                }
                if !state.phones.is_current(&view) {
                    let before = std::mem::replace(&mut state.phones, PhoneSettings::of(&view));
                    check_sync::on_settings_changed(&handles.client, &before, &state.phones);
                }
            }
            Ok(FeedItem::Reset) => {
                state.handles.sync_service_addresses().await;
                reconcile(&state.handles);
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

/// Starts the machines of those bindings that are still this node's.
fn start_bindings(handles: &Followers, ids: Vec<BindingId>) {
    let view = handles.client.node.cluster.view();
    for BindingId { tenant, number, key } in ids {
        let binding = view.registrations.bindings().get(&(tenant, number, key));
        let own = binding.filter(|one| view.nodes.holder_of(&one.spec.flow) == handles.client.node.id);
        own.into_iter().for_each(|binding| handles.registrations.on_bound(binding, None));
    }
}

/// Logs bans on every node, so that any node's log explains why a phone gets no response.
fn log_ban(event: &EventKind) {
    match event {
        EventKind::BanAdded(host) => {
            let host = tandem_fair_slots::format_network(*host);
            tracing::warn!(
                host,
                "host banned after too many failed logins (see `tandem runbook phones-refused`)"
            );
        }
        EventKind::BanLifted(host) => {
            tracing::info!(host = tandem_fair_slots::format_network(*host), "ban lifted")
        }
        _ => {}
    }
}

/// Panics if a test asked for it. The item that was just fetched is lost with the actor.
#[cfg(feature = "faults")]
#[expect(clippy::panic, reason = "fault injection in test builds")]
fn panic_if_injected(handles: &Followers) {
    if handles.fault.swap(false, std::sync::atomic::Ordering::Relaxed) {
        panic!("a test injected this panic");
    }
}

/// Sends an input to a call, if this node still has it.
fn send_to_call(handles: &Followers, call: CallId, input: call::Input) {
    if let Some(slot) = handles.calls.call(call) {
        let _ = slot.send(input);
    }
}

fn execute(handles: &Arc<Followers>, order: Order) {
    match order {
        Order::Close(_) | Order::Drain(_) if handles.are_alone() => {}
        Order::StartBinding(binding) => handles.registrations.on_bound(&binding, None),
        Order::StopBinding(id) => {
            if let Some(slot) = handles.registrations.find_registration(&id) {
                let _ = slot.send(Input::Gone);
            }
        }
        Order::Close(flow) => handles.client.sockets.close(&flow),
        Order::PhoneRegistered(binding) => {
            on_phone_registered(&handles.calls, &binding);
            connections::on_phone_registered(&handles.client, &binding);
            crate::registrations::push::on_phone_registered(
                &handles.calls,
                binding.spec.tenant,
                &binding.spec.number,
            );
        }
        Order::DropCalls(calls) => handles.calls.drop_lost_calls(calls),
        Order::QueueEvent(..)
        | Order::FlowEvent(..)
        | Order::ConferenceHost(..)
        | Order::Recording(..)
        | Order::RecordingNotice(..)
        | Order::Monitoring(..)
        | Order::HangUp(..) => {
            order.into_input().into_iter().for_each(|(call, input)| send_to_call(handles, call, input));
        }
        Order::TakeOver { call, exit_confirmed } => take_over(&handles.calls, call, exit_confirmed),
        Order::EndInLog(call) => {
            tracing::warn!(alert = "calls_lost", %call, "ending a call that the Raft log assigns here but that has no machine");
            handles.calls.write_final_cdr(call);
        }
        Order::Originate(tenant, id) => scheduled::call(&handles.calls, tenant, &id),
        Order::FlowNodeLost(node) => on_flow_node_lost(&handles.calls, node),
        Order::FlowNodeBack(node) => on_flow_node_back(&handles.calls, node),
        Order::Drain(on) => drain::set_draining(&handles.calls, on),
    }
}

/// Starts and stops this node's actors to match the replicated state.
fn reconcile(handles: &Arc<Followers>) {
    // Read this before the view. A call that is committed here is then either in the view, or was ended by another
    // node.
    let present = RunningMachines {
        replicated_calls: handles.calls.committed_calls(),
        bindings: handles.registrations.registration_flows(),
    };
    let view = handles.client.node.cluster.view();
    present.replicated_calls.iter().for_each(|call| crate::media::streams::sync(&handles.calls, *call));
    follower::reconcile(handles.client.env.context(&view), &present)
        .for_each(|order| execute(handles, order));
}
