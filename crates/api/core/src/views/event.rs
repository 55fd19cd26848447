//! JSON types for the event stream.

pub mod catalogue;

use serde::{Deserialize, Serialize};
use tandem_state::commerce::CommerceEvent;
use tandem_state::event::{CallInfo, QueueEventKind, RecordingEventKind};
use tandem_state::{Absence, Event, EventId, EventKind, State};
use utoipa::ToSchema;

use super::{RegistrationView, node_name, tenant_name, variant_name};
use crate::time::rfc3339;

/// An event. The fields after `tenant` are present only in the events that they apply to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EventView {
    /// Event ID. The Raft log position and an index, as `<position>.<index>`. Send it as `Last-Event-ID` to resume
    /// after this event, at any node. Example: `"120.0"`.
    pub id: String,
    /// Event name. The type of event, such as `call.ringing`, `call.moved`, `registration.added`, `node.down`,
    /// `node.fenced`, `node.up` or `node.returned`. Example: `"call.ringing"`.
    pub event: String,
    /// Time. When the event occurred.
    #[schema(format = DateTime)]
    pub at: String,
    /// Tenant. The tenant that the event concerns. `null` for events that only operators see. Example: `"acme"`.
    pub tenant: Option<String>,
    /// Call. The call that the event concerns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call: Option<EventCallView>,
    /// Party. The number of the party that call control acted on. Example: `"101"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub party: Option<String>,
    /// Target. The target of a transfer or handover. Example: `"+447700900101"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub target: Option<String>,
    /// Registration. The registration that the event concerns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub registration: Option<RegistrationView>,
    /// Node. The node that the event concerns. Example: `"n1"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// SIP user. The user and domain that a refused phone claimed. Example: `"101@acme.example.com"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// Address. The service address that moved, or the address of a refused phone or a banned host.
    /// Example: `"192.0.2.10"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
    /// Previous node. The node that the call or service address moved from. Example: `"n2"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from_node: Option<String>,
    /// Lease epoch. The epoch of the node's lease that ended (`node.fenced`) or began (`node.returned`). Example: `2`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub epoch: Option<u64>,
    /// Restarted. In `node.returned`, whether the node's process was restarted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restarted: Option<bool>,
    /// Extension. The extension that fraud detection suspected, blocked or unblocked, the agent whose state changed,
    /// or the mailbox of a voicemail message. Example: `"101"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extension: Option<String>,
    /// Trunk. The trunk that was demoted or restored. Example: `"carrier-a"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trunk: Option<String>,
    /// Balance. The remaining balance, in `account.low`. Example: `"4.80"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub balance: Option<String>,
    /// Limit. The limit that was reached, in `limit.hit`. Example: `"calls"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<String>,
    /// Cause. The reason for the event, such as why a call ended or was refused. Example: `"busy"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// Queue. The queue that the event concerns. Example: `"support"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub queue: Option<String>,
    /// Scheduled call. The ID of the scheduled call that the event concerns. Example: `"crm-4711"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub appointment: Option<String>,
    /// Conference. The conference room that the event concerns. Example: `"board"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub room: Option<String>,
    /// Stream. The ID of the audio stream that the event concerns. Example: `"MZ5f0c1d2e3a4b49c8a7d6e5f403122131"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stream: Option<String>,
    /// Agents. The extensions of the agents who were offered the call, missed it, answered it or are monitored.
    /// Example: `["101"]`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub agents: Vec<String>,
    /// Order. The ID of the order that the event concerns. Example: `"1798313115123"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<String>,
    /// Port order. The ID of the port order that the event concerns. Example: `"1798313115124"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub port_order: Option<String>,
    /// Payment. The ID of the payment that the event concerns. Example: `"1798313115125"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment: Option<String>,
    /// Invoice. The number of the invoice or credit note that the event concerns. Example: `"00000017"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub invoice: Option<String>,
    /// Number. The DID that was released. Example: `"+442079460100"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<String>,
    /// Amount. The amount of the payment, reversal or invoice, in the tenant's currency. Example: `"20.00"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount: Option<String>,
    /// State. The new state of the ported numbers, or the tenant's new standing. Example: `"scheduled"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state: Option<String>,
    /// Voicemail message. The ID of the message that was left or transcribed.
    /// Example: `"01a2a7c3e50000000000000012670"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub voicemail: Option<String>,
    /// Recording. The ID of the recording that was transcribed. Example: `"01a2a7c3e50000000000000012670e1p0"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recording: Option<String>,
    /// Conversation. The ID of the chat conversation that the event concerns. Example: `"group:sales"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub conversation: Option<String>,
    /// Message number. The number of the chat message in its conversation. Example: `12`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message_number: Option<u64>,
    /// SMS. The message that the event concerns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sms: Option<crate::views::messaging::sms::SmsView>,
    /// Callback number. The number that an emergency call presents. Example: `"+441134960700"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub callback: Option<String>,
    /// Location. The name of an emergency call's location. Example: `"leeds"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// Trash entry. The ID of the entry that was restored or purged. Example: `17`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trash_entry: Option<u64>,
    /// Resource type. The `kind` of that entry. Example: `"extension"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource_kind: Option<String>,
}

/// The call that an event concerns.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EventCallView {
    /// Call ID. Tandem's ID of the call. Example: `"5f0c1d2e3a4b49c8a7d6e5f403122130"`.
    pub id: String,
    /// Interaction ID. Links the calls of one conversation across transfers.
    /// Example: `"7e6d5c4b3a2941808f7e6d5c4b3a2918"`.
    pub interaction: String,
    /// Node. The node that owns the call. Example: `"n1"`.
    pub node: String,
    /// From. The caller's number. Example: `"101"`.
    pub from: String,
    /// Caller name. The caller's display name. Empty if unknown. Example: `"Ann"`.
    pub from_name: String,
    /// To. The called number. Example: `"102"`.
    pub to: String,
    /// Callee name. The callee's display name. Empty if unknown. Example: `"Ben"`.
    pub to_name: String,
    /// Connected caller. The number on the calling side at this event, after any transfer. Otherwise it equals `from`.
    /// Example: `"101"`.
    #[serde(default)]
    pub connected_from: String,
    /// Connected caller's name. The display name of `connected_from`. Empty if unknown. Example: `"Ann"`.
    #[serde(default)]
    pub connected_from_name: String,
    /// Connected callee. The number on the called side at this event, such as the target of a transfer or a queue's
    /// agent. Otherwise it equals `to`. Example: `"103"`.
    #[serde(default)]
    pub connected_to: String,
    /// Connected callee's name. The display name of `connected_to`. Empty if unknown. Example: `"Cat"`.
    #[serde(default)]
    pub connected_to_name: String,
}

/// The data of a `reset` event: the requested events are older than those retained. Reload the lists that you track,
/// and then resume from `oldest`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ResetView {
    /// Oldest event. The ID of the oldest event that is retained. Example: `"120.0"`.
    pub oldest: String,
}

impl EventView {
    pub fn of(state: &State, event: &Event) -> EventView {
        let mut view = EventView {
            id: event.id.to_string(),
            event: event.kind.name().to_owned(),
            at: rfc3339(event.at),
            tenant: event.tenant.map(|id| tenant_name(state, id)),
            callback: None,
            location: None,
            trash_entry: None,
            resource_kind: None,
            call: None,
            registration: None,
            party: None,
            target: None,
            node: None,
            user: None,
            address: None,
            from_node: None,
            epoch: None,
            restarted: None,
            extension: None,
            trunk: None,
            balance: None,
            limit: None,
            cause: None,
            queue: None,
            appointment: None,
            room: None,
            stream: None,
            agents: Vec::new(),
            order: None,
            port_order: None,
            payment: None,
            invoice: None,
            number: None,
            amount: None,
            voicemail: None,
            recording: None,
            state: None,
            conversation: None,
            message_number: None,
            sms: None,
        };
        view.fill_details(state, event);
        view
    }

    fn fill_control(&mut self, state: &State, event: &tandem_state::calls::ControlEvent) {
        (self.call, self.party) = (Some(EventCallView::of(state, &event.call)), Some(event.party.clone()));
        if let tandem_state::calls::ControlEventKind::Move(moved) = &event.kind {
            self.target = Some(moved.to.clone());
            if let tandem_state::calls::MoveOutcome::Failed(cause) = moved.outcome {
                self.cause = Some(variant_name(cause));
            }
        }
    }

    fn fill_commerce(&mut self, event: &CommerceEvent) {
        match event {
            CommerceEvent::Order { id, .. } | CommerceEvent::Shipment { id, .. } => {
                self.order = Some(id.to_string());
            }
            CommerceEvent::Port { id, state } => {
                (self.port_order, self.state) = (Some(id.to_string()), Some(variant_name(state)));
            }
            CommerceEvent::Payment { id, amount, .. } | CommerceEvent::PaymentReversed { id, amount } => {
                (self.payment, self.amount) = (Some(id.to_string()), Some(amount.to_string()));
            }
            CommerceEvent::InvoiceIssued { number, total } => {
                (self.invoice, self.amount) = (Some(number.clone()), Some(total.to_string()));
            }
            CommerceEvent::InvoicePaid { number } => self.invoice = Some(number.clone()),
            CommerceEvent::NumberReleased { number } => self.number = Some(number.clone()),
            CommerceEvent::Standing(standing) => self.state = Some(variant_name(standing)),
            CommerceEvent::Frozen(_) | CommerceEvent::Staged(_) | CommerceEvent::Notice(_) => {}
        }
    }

    fn fill_details(&mut self, state: &State, event: &Event) {
        match &event.kind {
            EventKind::CallCreated(info)
            | EventKind::CallRinging(info)
            | EventKind::CallAnswered(info)
            | EventKind::CallHeld(info)
            | EventKind::CallResumed(info) => self.call = Some(EventCallView::of(state, info)),
            EventKind::CallEnded(info, cause) | EventKind::CallRefused(info, cause) => {
                self.call = Some(EventCallView::of(state, info));
                self.cause = Some(variant_name(cause));
            }
            EventKind::RegistrationAdded(binding) | EventKind::RegistrationChanged(binding) => {
                self.registration = Some(RegistrationView::of(state, binding, None, false));
            }
            EventKind::RegistrationRemoved(binding, reason) => {
                self.registration = Some(RegistrationView::of(state, binding, None, false));
                self.cause = Some(variant_name(reason));
            }
            EventKind::NodeUp(node) => self.node = Some(node.name.clone()),
            EventKind::NodeDraining(id, _) => self.node = Some(node_name(state, *id)),
            EventKind::NodeRemoved(id) => self.node = Some(node_name(state, *id)),
            EventKind::TenantChanged(name) | EventKind::TenantRemoved(name) => {
                self.tenant = Some(name.clone())
            }
            EventKind::Trash(action, kind) => {
                (self.trash_entry, self.resource_kind) =
                    (Some(action.id()), Some(super::trash::kind_name(*kind)));
            }
            EventKind::LimitHit(name) => self.limit = Some(name.clone()),
            EventKind::CallMoved(info, moved) => {
                self.call = Some(EventCallView::of(state, info));
                self.from_node = Some(node_name(state, moved.from));
            }
            EventKind::NodeDown(node, why) => {
                self.node = Some(node.name.clone());
                self.cause = Some(variant_name(why));
            }
            EventKind::NodeFenced(node, how) => {
                self.node = Some(node.name.clone());
                self.epoch = Some(node.epoch.0);
                self.cause = Some(variant_name(how));
            }
            EventKind::AuthFailed(phone) => {
                self.user = Some(phone.user.clone());
                self.address = Some(phone.from.to_string());
                self.cause = Some(variant_name(phone.why));
            }
            EventKind::BanAdded(address) | EventKind::BanLifted(address) => {
                self.address = Some(tandem_fair_slots::format_network(*address));
            }
            EventKind::ExtensionSuspected(extension, why) | EventKind::ExtensionBlocked(extension, why) => {
                self.extension = Some(extension.clone());
                self.cause = Some(variant_name(why));
            }
            EventKind::ExtensionUnblocked(extension) => self.extension = Some(extension.clone()),
            EventKind::Commerce(event) => self.fill_commerce(event),
            EventKind::Sms(event) => self.sms = Some(crate::views::messaging::sms::SmsView::of_event(event)),
            EventKind::QualityReported(report) => self.extension = Some(report.extension.clone()),
            EventKind::Stream(news) => {
                self.call = Some(EventCallView::of(state, &news.call));
                self.stream = Some(news.key().sid());
                if let tandem_state::streams::StreamEventKind::Stopped(cause) = &news.kind {
                    self.cause = Some(variant_name(cause));
                }
            }
            EventKind::TranscriptReady(audio) => match audio.kind {
                tandem_state::speech::AudioKind::Voicemail => self.voicemail = Some(audio.id.clone()),
                tandem_state::speech::AudioKind::Recording => self.recording = Some(audio.id.clone()),
            },
            EventKind::VoicemailReceived { id, extension } => {
                (self.voicemail, self.extension) = (Some(id.clone()), Some(extension.clone()));
            }
            EventKind::Emergency(event) => {
                let text = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
                self.call = Some(EventCallView::of(state, &event.call));
                (self.extension, self.callback) = (text(&event.extension), text(&event.callback));
                self.location = text(&event.location);
            }
            EventKind::Control(event) => self.fill_control(state, event),
            EventKind::Chat(event) => {
                self.conversation = Some(event.conversation.to_string());
                self.message_number = Some(event.number);
                self.extension = Some(event.extension.clone()).filter(|number| !number.is_empty());
            }
            EventKind::AccountLow(balance) => self.balance = Some(balance.to_string()),
            EventKind::TrunkDemoted(trunk, why) => {
                self.trunk = Some(trunk.clone());
                self.cause = Some(variant_name(why));
            }
            EventKind::Queue(news) => {
                self.call = Some(EventCallView::of(state, &news.call));
                self.queue = Some(news.queue.clone());
                match &news.kind {
                    QueueEventKind::Offered { to, .. }
                    | QueueEventKind::Missed(to)
                    | QueueEventKind::Transferred(to) => self.agents.clone_from(to),
                    QueueEventKind::Answered { by, .. } | QueueEventKind::Served { by, .. } => {
                        self.agents = vec![by.clone()]
                    }
                    QueueEventKind::TurnedAway(why) => self.cause = Some(why.clone()),
                    QueueEventKind::Joined
                    | QueueEventKind::Left
                    | QueueEventKind::Abandoned
                    | QueueEventKind::CallbackRequested
                    | QueueEventKind::CallbackAnswered => {}
                }
            }
            EventKind::Conference(news) => {
                self.call = Some(EventCallView::of(state, &news.call));
                self.room = Some(news.room.clone());
            }
            EventKind::Monitor(news) => {
                self.call = Some(EventCallView::of(state, &news.call));
                self.agents = vec![news.agent.clone()];
            }
            EventKind::Recording(news) => {
                self.call = Some(EventCallView::of(state, &news.call));
                if let RecordingEventKind::Refused(why) = &news.kind {
                    self.cause = Some(why.clone());
                }
            }
            EventKind::QueueLogin(login) => {
                (self.extension, self.queue) = (Some(login.agent.clone()), Some(login.queue.clone()))
            }
            EventKind::Agent(extension, absence) => {
                self.extension = Some(extension.clone());
                if let Some(Absence::Paused(why)) = absence {
                    self.cause = Some(why.clone()).filter(|why| !why.is_empty());
                }
            }
            EventKind::TrunkRestored(trunk) => self.trunk = Some(trunk.clone()),
            EventKind::ScheduledCallDue { id, node, .. } => {
                (self.node, self.appointment) = (Some(node_name(state, *node)), Some(id.clone()));
            }
            EventKind::ScheduledCallMissed(id) => self.appointment = Some(id.clone()),
            EventKind::NodeServing(id) => self.node = Some(node_name(state, *id)),
            EventKind::AddressMoved(moved) => {
                self.address = Some(moved.address.to_string());
                self.node = Some(node_name(state, moved.to));
                self.from_node = Some(node_name(state, moved.from));
            }
            EventKind::NodeReturned(node, is_restarted) => {
                self.node = Some(node.name.clone());
                self.epoch = Some(node.epoch.0);
                self.restarted = Some(*is_restarted);
            }
        }
    }
}

impl EventCallView {
    fn of(state: &State, info: &CallInfo) -> EventCallView {
        let (from, to) =
            info.connected.as_ref().map_or((&info.from, &info.to), |both| (&both.from, &both.to));
        EventCallView {
            id: info.id.to_string(),
            interaction: info.interaction.to_string(),
            node: node_name(state, info.node),
            from: info.from.number.clone(),
            from_name: info.from.name.clone(),
            to: info.to.number.clone(),
            to_name: info.to.name.clone(),
            connected_from: from.number.clone(),
            connected_from_name: from.name.clone(),
            connected_to: to.number.clone(),
            connected_to_name: to.name.clone(),
        }
    }
}

impl ResetView {
    pub fn of(oldest: EventId) -> ResetView {
        ResetView { oldest: oldest.to_string() }
    }
}
