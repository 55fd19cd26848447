//! Adds messages, and later changes of their delivery state, to conversations.

use super::phones::queue_for_phones;
use super::{
    CONVERSATIONS_MAX, ChatEvent, ChatEventKind, ChatMessage, ChatRecord, Conversation, ConversationKey,
    Membership, MessageId, NewMessage, SmsDetails, SmsUpdate,
};
use crate::apply::{ApplyStep, Publication};
use crate::archive::{Archive, Stream};
use crate::commerce::Commerce;
use crate::config::Common;
use crate::ids::TenantId;
use crate::messaging::chat::Chat;
use crate::outcome::Refusal;
use crate::registrations::Registrations;

impl Chat {
    /// Archives a message, counts it as unread for the other members, and queues it for their phones. The caller checks
    /// the sender and the text.
    pub(crate) fn post_chat(
        &mut self,
        common: &mut Common,
        commerce: &Commerce,
        archive: &Archive,
        registrations: &Registrations,
        step: &mut ApplyStep<'_>,
        new: NewMessage<'_>,
    ) -> Result<MessageId, Refusal> {
        let (tenant, key) = (new.tenant, new.conversation);
        let seq = next_chat_seq(archive, step);
        let mut conversation = match self.conversation(tenant, key) {
            Some(known) => known.clone(),
            None => {
                self.make_room_for_conversation(tenant)?;
                Conversation { thread: seq, messages: 0, last_at: step.now, members: Vec::new() }
            }
        };
        self.sync_members(common, tenant, key, &mut conversation);
        (conversation.messages, conversation.last_at) = (conversation.messages + 1, step.now);
        let id = MessageId { thread: conversation.thread, number: conversation.messages };
        if let Some(own) = self.memberships.get_mut(&(tenant, new.from.to_owned(), key.clone())) {
            own.read = id.number;
        }
        queue_for_phones(common, commerce, registrations, &new, &conversation.members, seq, step);
        self.conversations.insert((tenant, key.clone()), conversation);
        publish_message(common, step, id, new);
        Ok(id)
    }

    /// Replaces the parts, price and delivery state of an SMS.
    pub(crate) fn update_sms(
        &self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        key: &ConversationKey,
        id: MessageId,
        sms: SmsDetails,
    ) {
        step.effects.push(Publication::Chat(Box::new(ChatRecord::Update(SmsUpdate { id, sms }))));
        if self.conversation(tenant, key).is_some_and(|known| known.thread == id.thread) {
            let (kind, conversation) = (ChatEventKind::Updated, key.clone());
            step.chat_event(
                tenant,
                ChatEvent { kind, conversation, number: id.number, extension: String::new() },
            );
        }
    }

    /// At the limit, the SMS conversation that has been quiet the longest makes way. Outsiders can open any number of
    /// those, and must not lock the tenant out.
    fn make_room_for_conversation(&mut self, tenant: TenantId) -> Result<(), Refusal> {
        if self.conversations.len() < CONVERSATIONS_MAX
            || self.tenant_conversations(tenant).count() < CONVERSATIONS_MAX
        {
            return Ok(());
        }
        let by_sms =
            self.tenant_conversations(tenant).filter(|(key, _)| matches!(key, ConversationKey::Sms { .. }));
        let Some(oldest) = by_sms.min_by_key(|(_, known)| known.last_at).map(|(key, _)| key.clone()) else {
            let limit = u32::try_from(CONVERSATIONS_MAX).unwrap_or(u32::MAX);
            return Err(Refusal::LimitReached { name: "conversations".to_owned(), limit });
        };
        self.close_conversation(tenant, &oldest);
        Ok(())
    }

    /// Gives new members a membership that starts after the existing messages, and ends those of former members.
    fn sync_members(
        &mut self,
        common: &Common,
        tenant: TenantId,
        key: &ConversationKey,
        conversation: &mut Conversation,
    ) {
        let members = common.chat_members(tenant, key);
        if members == conversation.members {
            return;
        }
        for former in conversation.members.iter().filter(|former| !members.contains(former)) {
            self.memberships.remove(&(tenant, former.clone(), key.clone()));
        }
        let joined = Membership { joined_after: conversation.messages, read: conversation.messages };
        for new in members.iter().filter(|member| !conversation.members.contains(member)) {
            self.memberships.insert((tenant, new.clone(), key.clone()), joined);
        }
        conversation.members = members;
    }
}

/// The sequence number that the next record of the chat stream gets.
fn next_chat_seq(archive: &Archive, step: &ApplyStep<'_>) -> u64 {
    let pending = step.effects.iter().filter(|effect| matches!(effect, Publication::Chat(_))).count();
    archive.count(Stream::Chat) + pending as u64
}

fn publish_message(common: &Common, step: &mut ApplyStep<'_>, id: MessageId, new: NewMessage<'_>) {
    let NewMessage { tenant, conversation, from, text, sms, .. } = new;
    let message = ChatMessage {
        id,
        tenant,
        conversation: conversation.clone(),
        at: step.now,
        from: from.to_owned(),
        from_name: common.extension(tenant, from).map(|sender| sender.name.clone()).unwrap_or_default(),
        text: text.to_owned(),
        sms,
    };
    step.effects.push(Publication::Chat(Box::new(ChatRecord::Message(message))));
    let (kind, conversation) = (ChatEventKind::Message, conversation.clone());
    step.chat_event(tenant, ChatEvent { kind, conversation, number: id.number, extension: from.to_owned() });
}
