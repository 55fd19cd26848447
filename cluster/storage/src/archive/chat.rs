//! Reads chat history. The index has a row for each message, for its latest update, and for each SMS of a tenant.

use std::ops::RangeInclusive;

use tandem_state::TenantId;
use tandem_state::archive::{ArchivePayload, Stream};
use tandem_state::messaging::chat::{ChatMessage, ChatRecord, MessageId};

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
        let found = self.shared.current_index()?.chat_messages(thread, numbers, limit)?;
        found.into_iter().map(|seq| self.updated_message(seq)).collect()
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
            && let Some(seq) = self.shared.index()?.chat_update(message.id, seq)?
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

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::sync::Arc;

    use tandem_state::ClusterTime;
    use tandem_state::archive::{ArchiveRecord, Archived};
    use tandem_state::messaging::chat::{ConversationKey, DeliveryState, SmsDetails, SmsUpdate};

    use super::*;
    use crate::archive::store::ArchiveStore;
    use crate::disk::system;

    const ACME: TenantId = TenantId(1);

    fn sms(state: DeliveryState) -> SmsDetails {
        SmsDetails { state, ..SmsDetails::default() }
    }

    fn message(thread: u64, number: u64, sms: Option<SmsDetails>) -> ChatRecord {
        ChatRecord::Message(ChatMessage {
            id: MessageId { thread, number },
            tenant: ACME,
            conversation: ConversationKey::Group(format!("group{thread}")),
            at: ClusterTime(number),
            from: "101".into(),
            from_name: String::new(),
            text: format!("{thread}/{number}"),
            sms,
        })
    }

    fn open(dir: &Path) -> ArchiveStore {
        ArchiveStore::open(&system(), &Arc::default(), dir, 64 * 1024).unwrap()
    }

    /// Writes two interleaved conversations. The second is by SMS, and its first message is delivered.
    async fn fill(dir: &Path) {
        let update =
            |state| ChatRecord::Update(SmsUpdate { id: MessageId { thread: 1, number: 1 }, sms: sms(state) });
        let queued = || Some(sms(DeliveryState::Queued));
        let records = [
            message(0, 1, None),
            message(1, 1, queued()),
            message(0, 2, None),
            update(DeliveryState::Sent),
            message(1, 2, queued()),
            update(DeliveryState::Delivered),
            message(0, 3, None),
        ];
        let archived = |(seq, record): (u64, ChatRecord)| {
            let payload = ArchivePayload::Chat(Box::new(record));
            Archived::from(ArchiveRecord { stream: Stream::Chat, seq, position: seq + 1, payload })
        };
        let mut store = open(dir);
        store.append(&(0..).zip(records).map(archived).collect::<Vec<_>>()).unwrap();
        store.sync_handle().close().await;
    }

    fn texts(messages: &[ChatMessage]) -> Vec<&str> {
        messages.iter().map(|message| message.text.as_str()).collect()
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn history_is_read_by_conversation_from_a_rebuilt_index() {
        let dir = tempfile::tempdir().unwrap();
        fill(dir.path()).await;
        std::fs::remove_dir_all(dir.path().join("index")).unwrap();
        let store = open(dir.path());
        let archive = store.reader();
        assert_eq!(texts(&archive.chat_messages(0, 1..=3, 2).unwrap()), ["0/3", "0/2"]);
        assert_eq!(texts(&archive.chat_messages(0, 1..=1, 10).unwrap()), ["0/1"]);
        let first = archive.sms_messages(ACME, None, 1).unwrap();
        let second = archive.sms_messages(ACME, first.next_cursor.as_deref(), 1).unwrap();
        assert_eq!((texts(&first.items), texts(&second.items)), (vec!["1/2"], vec!["1/1"]));
        assert_eq!((&second.items[0].sms, second.next_cursor), (&Some(sms(DeliveryState::Delivered)), None));
        assert_eq!(archive.sms_messages(TenantId(2), None, 1).unwrap().items, []);
        assert_eq!(archive.shared.verify().unwrap().map(|head| head.count), [0, 0, 0, 0, 7, 0]);
        store.sync_handle().close().await;
    }
}
