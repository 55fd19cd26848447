//! The members of conversations, and the removal of rows whose extension, group, DID or tenant is gone.

use super::{ChatGroup, Conversation, ConversationKey, Membership};
use crate::config::{Common, Kind, Reference};
use crate::ids::TenantId;
use crate::messaging::chat::Chat;

impl Chat {
    pub fn conversation(&self, tenant: TenantId, key: &ConversationKey) -> Option<&Conversation> {
        self.conversations.get(&(tenant, key.clone()))
    }

    /// A conversation in which an extension can read messages. A direct one outlasts the other extension.
    pub fn readable_conversation<'a>(
        &'a self,
        common: &'a Common,
        tenant: TenantId,
        extension: &str,
        key: &ConversationKey,
    ) -> Option<(&'a Conversation, Membership)> {
        let membership = self.memberships.get(&(tenant, extension.to_owned(), key.clone()))?;
        let is_member =
            matches!(key, ConversationKey::Direct(..)) || common.is_chat_member(tenant, extension, key);
        self.conversation(tenant, key).filter(|_| is_member).map(|conversation| (conversation, *membership))
    }

    /// The conversations in which an extension has received messages. See also [`crate::messaging::chat::Chat::readable_conversation`].
    pub fn conversations_of<'a>(
        &'a self,
        tenant: TenantId,
        extension: &'a str,
    ) -> impl Iterator<Item = &'a ConversationKey> {
        let rows = self.memberships.range((tenant, extension.to_owned(), ConversationKey::FIRST)..);
        rows.take_while(move |((of, member, _), _)| *of == tenant && member == extension)
            .map(|((.., key), _)| key)
    }

    pub(crate) fn tenant_conversations(
        &self,
        tenant: TenantId,
    ) -> impl Iterator<Item = (&ConversationKey, &Conversation)> {
        let rows = self.conversations.range((tenant, ConversationKey::FIRST)..);
        rows.take_while(move |((of, _), _)| *of == tenant).map(|((_, key), conversation)| (key, conversation))
    }

    /// Removes the rows of an extension, a group or a DID that no longer exists.
    pub(crate) fn follow_chat(&mut self, common: &Common, tenant: TenantId, kind: Kind, key: &str) {
        let is_party = matches!(kind, Kind::Extension | Kind::ChatGroup | Kind::Number);
        if !is_party || common.has(tenant, &Reference { kind, key: key.to_owned() }) {
            return;
        }
        match kind {
            Kind::Extension => self.leave_conversations(tenant, key),
            Kind::ChatGroup => self.close_conversation(tenant, &ConversationKey::Group(key.to_owned())),
            _ => self.close_conversations(
                tenant,
                |of| matches!(of, ConversationKey::Sms { did, .. } if did == key),
            ),
        }
    }

    pub(crate) fn remove_chat(&mut self, tenant: TenantId) {
        self.close_conversations(tenant, |_| true);
        let rows = self.senders.range((tenant, String::new())..).map(|(row, _)| row.clone());
        for row in rows.take_while(|(of, _)| *of == tenant).collect::<Vec<_>>() {
            self.senders.remove(&row);
        }
    }

    fn leave_conversations(&mut self, tenant: TenantId, extension: &str) {
        self.senders.remove(&(tenant, extension.to_owned()));
        for key in self.conversations_of(tenant, extension).cloned().collect::<Vec<_>>() {
            self.memberships.remove(&(tenant, extension.to_owned(), key.clone()));
            let row = (tenant, key);
            let Some(conversation) = self.conversations.get_mut(&row) else { continue };
            conversation.members.retain(|member| member != extension);
            if conversation.members.is_empty() {
                self.conversations.remove(&row);
            }
        }
    }

    pub(super) fn close_conversations(
        &mut self,
        tenant: TenantId,
        is_closed: impl Fn(&ConversationKey) -> bool,
    ) {
        let keys = self.tenant_conversations(tenant).map(|(key, _)| key).filter(|key| is_closed(key));
        for key in keys.cloned().collect::<Vec<_>>() {
            self.close_conversation(tenant, &key);
        }
    }

    pub(crate) fn close_conversation(&mut self, tenant: TenantId, key: &ConversationKey) {
        let closed = self.conversations.remove(&(tenant, key.clone()));
        for member in closed.into_iter().flat_map(|conversation| conversation.members) {
            self.memberships.remove(&(tenant, member, key.clone()));
        }
    }
}

impl Common {
    /// The extensions that receive a conversation's next message. There are none if it cannot have messages.
    pub fn chat_members(&self, tenant: TenantId, key: &ConversationKey) -> Vec<String> {
        let exists = |number: &str| self.extension(tenant, number).is_some();
        match key {
            ConversationKey::Direct(one, other) if one > other || !exists(one) || !exists(other) => {
                Vec::new()
            }
            ConversationKey::Direct(one, other) if one == other => vec![one.clone()],
            ConversationKey::Direct(one, other) => vec![one.clone(), other.clone()],
            ConversationKey::Group(name) => {
                self.find::<ChatGroup>(tenant, name).map(|group| group.members.clone()).unwrap_or_default()
            }
            ConversationKey::Sms { did, .. } => self.sms_members(tenant, did),
        }
    }

    /// Whether an extension can write to a conversation.
    pub fn is_chat_member(&self, tenant: TenantId, extension: &str, key: &ConversationKey) -> bool {
        self.chat_members(tenant, key).iter().any(|member| member == extension)
    }
}
