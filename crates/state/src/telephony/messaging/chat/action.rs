//! The chat's commands and events.

use tandem_encoding::Record;

use super::phones::relay_to_phones;
use super::{
    ConversationKey, MESSAGES_PER_MINUTE_MAX, NewMessage, PhoneBody, RATE_LIMIT, RateWindow, TEXT_BYTES_MAX,
};
use crate::IntegrationAction;
use crate::apply::ApplyStep;
use crate::bounds::{check_len, check_non_blank_len, excerpt};
use crate::command::Command;
use crate::config::{Common, InstantMessage};
use crate::event::EventKind;
use crate::ids::TenantId;
use crate::messaging::chat::Chat;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tables::State;

const RATE_WINDOW_MS: u64 = 60_000;

/// A command about the chat.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum ChatAction {
    /// Sends an extension's message. The reply has the message's number.
    #[n(1)]
    Send(#[n(1)] SendChat),
    /// Marks the messages up to `number` as read. The read position never moves back.
    #[n(2)]
    Read {
        #[n(1)]
        tenant: TenantId,
        #[n(2)]
        extension: String,
        #[n(3)]
        conversation: ConversationKey,
        #[n(4)]
        number: u64,
    },
    /// Removes an [`InstantMessage`] that a phone has accepted. Unlike a configuration change, it is not audited.
    #[n(3)]
    Delivered(#[n(1)] TenantId, #[n(2)] String),
    /// Queues a typing or disposition notification for an extension's phones. It is no part of a conversation.
    #[n(4)]
    Relay(#[n(1)] TenantId, #[n(2)] InstantMessage),
}

/// A message from an extension.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SendChat {
    #[n(1)]
    pub tenant: TenantId,
    #[n(2)]
    pub from: String,
    #[n(3)]
    pub conversation: ConversationKey,
    #[n(4)]
    pub text: String,
    /// The body of the phone's SIP MESSAGE, if it is not plain text.
    #[n(5)]
    pub original: Option<PhoneBody>,
}

impl From<ChatAction> for Command {
    fn from(action: ChatAction) -> Command {
        IntegrationAction::Chat(action).into()
    }
}

pub(crate) fn is_chat(command: &Command) -> bool {
    matches!(command, Command::Integration(action) if matches!(**action, IntegrationAction::Chat(_)))
}

/// A change in a conversation. It never has a message's text, because the tenant's administrators see events.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ChatEvent {
    #[n(1)]
    pub kind: ChatEventKind,
    #[n(2)]
    pub conversation: ConversationKey,
    /// The number of the message.
    #[n(3)]
    pub number: u64,
    /// The sender or reader, if that is an extension.
    #[n(4)]
    pub extension: String,
}

/// The type of a [`ChatEvent`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum ChatEventKind {
    #[n(1)]
    Message,
    #[n(2)]
    Read,
    /// The delivery state of an SMS changed.
    #[n(3)]
    Updated,
}

impl ChatEventKind {
    /// The name that subscribers see.
    pub fn name(self) -> &'static str {
        match self {
            ChatEventKind::Message => "chat.message",
            ChatEventKind::Read => "chat.read",
            ChatEventKind::Updated => "chat.updated",
        }
    }
}

impl ApplyStep<'_> {
    pub(super) fn chat_event(&mut self, tenant: TenantId, event: ChatEvent) {
        self.event(Some(tenant), EventKind::Chat(Box::new(event)));
    }
}

impl State {
    pub(crate) fn chat_action(&mut self, step: &mut ApplyStep<'_>, action: &ChatAction) -> Outcome {
        match action {
            ChatAction::Send(send) => return send_chat(self, step, send),
            ChatAction::Read { tenant, extension, conversation, number } => {
                self.chat.mark_read(step, *tenant, extension, conversation, *number);
            }
            ChatAction::Delivered(tenant, id) => {
                drop(self.common.take_resource::<InstantMessage>(*tenant, id))
            }
            ChatAction::Relay(tenant, text) => {
                relay_to_phones(&mut self.common, &self.commerce, &self.registrations, *tenant, text)?
            }
        }
        Ok(Reply::Done)
    }
}

impl Chat {
    /// Whether an event concerns an extension's chat. Other members' read positions do not.
    pub fn is_own_chat_event(
        &self,
        common: &Common,
        tenant: TenantId,
        extension: &str,
        event: &EventKind,
    ) -> bool {
        let EventKind::Chat(event) = event else { return false };
        let readable = self.readable_conversation(common, tenant, extension, &event.conversation);
        readable.is_some_and(|(_, membership)| event.number > membership.joined_after)
            && (event.kind != ChatEventKind::Read || event.extension == extension)
    }

    /// Checks that an extension may send this text to a conversation now, and counts it against its rate limit.
    pub(crate) fn check_chat_sender(
        &mut self,
        common: &Common,
        step: &ApplyStep<'_>,
        tenant: TenantId,
        extension: &str,
        conversation: &ConversationKey,
        text: &str,
    ) -> Result<(), Refusal> {
        if !common.is_chat_member(tenant, extension, conversation) {
            return Err(Refusal::NoSuch(format!("conversation {}", excerpt(&conversation.to_string()))));
        }
        check_non_blank_len("text", text, TEXT_BYTES_MAX)?;
        let row = (tenant, extension.to_owned());
        let window = self.senders.get(&row).filter(|window| step.now.since_ms(window.since) < RATE_WINDOW_MS);
        let window = window.copied().unwrap_or(RateWindow { since: step.now, messages: 0 });
        if window.messages >= MESSAGES_PER_MINUTE_MAX {
            return Err(Refusal::LimitReached {
                name: RATE_LIMIT.to_owned(),
                limit: MESSAGES_PER_MINUTE_MAX,
            });
        }
        self.senders.insert(row, RateWindow { messages: window.messages + 1, ..window });
        Ok(())
    }

    fn mark_read(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        extension: &str,
        key: &ConversationKey,
        number: u64,
    ) {
        let number = number.min(self.conversation(tenant, key).map_or(0, |known| known.messages));
        let row = (tenant, extension.to_owned(), key.clone());
        if let Some(membership) = self.memberships.get_mut(&row).filter(|known| known.read < number) {
            membership.read = number;
            let (_, extension, conversation) = row;
            step.chat_event(tenant, ChatEvent { kind: ChatEventKind::Read, conversation, number, extension });
        }
    }
}

fn send_chat(state: &mut State, step: &mut ApplyStep<'_>, send: &SendChat) -> Outcome {
    let SendChat { tenant, from, conversation, text, original } = send;
    state.chat.check_chat_sender(&state.common, step, *tenant, from, conversation, text)?;
    if let Some(PhoneBody { content_type, body }) = original {
        check_len("content_type", content_type, 128)?;
        check_len("body", body, TEXT_BYTES_MAX)?;
    }
    let id = if let ConversationKey::Sms { did, remote } = conversation {
        state.send_sms(step, *tenant, from, did, remote, text)?
    } else {
        let original = original.as_ref();
        state.chat.post_chat(
            &mut state.common,
            &state.commerce,
            &state.archive,
            &state.registrations,
            step,
            NewMessage { tenant: *tenant, conversation, from, text, sms: None, original },
        )?
    };
    Ok(Reply::Placed(id.number))
}
