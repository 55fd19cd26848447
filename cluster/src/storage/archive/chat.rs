//! Reads chat history. The index has a row for each message, for its latest update, and for each SMS of a tenant.

use std::ops::RangeInclusive;

use tandem_state::TenantId;
use tandem_state::archive::{ArchivePayload, Stream};
use tandem_state::messaging::chat::{ChatMessage, ChatRecord, MessageId};

use super::index::Index as _;
use super::{Archive, ArchiveError, Page};

impl Archive {
    /// At most `limit` messages of a conversation whose numbers are in the range, newest first. An SMS has its latest
    /// delivery state.
    pub fn chat_messages(
        &self,
        thread: u64,
        numbers: RangeInclusive<u64>,
        limit: usize,
    ) -> Result<Vec<ChatMessage>, ArchiveError> {
        let index = self.shared.current_index()?;
        let mut found = Vec::new();
        for number in numbers.rev().take(limit) {
            let Some(seq) = index.chat_message(MessageId { thread, number })? else { continue };
            found.push(self.updated_message(seq)?);
        }
        Ok(found)
    }

    pub fn chat_message(&self, id: MessageId) -> Result<Option<ChatMessage>, ArchiveError> {
        Ok(self.chat_messages(id.thread, id.number..=id.number, 1)?.pop())
    }

    /// A tenant's SMS in both directions, newest first.
    pub fn sms_messages(
        &self,
        tenant: TenantId,
        cursor: Option<&str>,
        limit: usize,
    ) -> Result<Page<ChatMessage>, ArchiveError> {
        let before = cursor.map_or(Ok(u64::MAX), str::parse).map_err(|_| ArchiveError::BadCursor)?;
        let mut found = self.shared.current_index()?.sms(tenant, before, limit.saturating_add(1))?;
        let more = found.len() > limit;
        found.truncate(limit);
        let next_cursor = found.last().filter(|_| more).map(u64::to_string);
        let items = found.into_iter().map(|seq| self.updated_message(seq)).collect::<Result<_, _>>()?;
        Ok(Page { items, next_cursor })
    }

    fn updated_message(&self, seq: u64) -> Result<ChatMessage, ArchiveError> {
        let ChatRecord::Message(mut message) = self.chat_record(seq)? else {
            return Err(ArchiveError::Storage(format!("record {seq} is not a chat message")));
        };
        if message.sms.is_some()
            && let Some(seq) = self.shared.index()?.chat_update(message.id)?
            && let ChatRecord::Update(update) = self.chat_record(seq)?
        {
            message.sms = Some(update.sms);
        }
        Ok(message)
    }

    fn chat_record(&self, seq: u64) -> Result<ChatRecord, ArchiveError> {
        match self.record(Stream::Chat, seq)?.payload {
            ArchivePayload::Chat(record) => Ok(*record),
            _ => Err(ArchiveError::Storage(format!("record {seq} is not a chat record"))),
        }
    }
}
