//! Decodes another cluster's rows and records with the IDs of this one.

use std::collections::BTreeMap;

use tandem_encoding::{ApplyVersion, DecodeError, Reader, Record, encode};

use super::Import;
use crate::archive::{ArchivePayload, ArchiveRecord};
use crate::calls::Cdr;
use crate::ids::{NodeId, TenantId};
use crate::messaging::chat::Chat;
use crate::messaging::chat::{ChatRecord, Conversation, ConversationKey};
use crate::tables::State;

/// The node of an imported CDR. The source's nodes are unknown here.
pub(crate) const IMPORTED: NodeId = NodeId(u64::MAX);

type Ids = Option<BTreeMap<u32, u32>>;

/// The IDs of an import.
#[derive(Debug)]
pub struct Translation {
    /// The tenants in the archive. `None` keeps all IDs.
    members: Ids,
    /// Those, and the reseller that has the same name here.
    with_reseller: Ids,
    /// A chat thread is named by a sequence number of its first cluster. XOR with both clusters' IDs keeps it apart
    /// from this cluster's, and gives a thread that returns its old name.
    thread_mask: u64,
    version: ApplyVersion,
}

impl Cdr {
    /// Whether another cluster has carried the call, and has passed the CDR to its own feeds.
    pub fn is_imported(&self) -> bool {
        self.node == IMPORTED
    }
}

impl Import {
    /// `apply_version` is the active one, so that all replicas accept the same fields.
    pub fn translation(&self, apply_version: u16) -> Translation {
        let ids = |reseller: Option<(TenantId, TenantId)>| {
            let pairs = self.members.iter().map(|member| (member.source, member.id)).chain(reseller);
            (!self.is_restore())
                .then(|| pairs.map(|(source, id)| (source.0, id.0)).collect::<BTreeMap<_, _>>())
        };
        let low_bits = (self.of.cluster.0 ^ self.here.0) & u128::from(u64::MAX);
        Translation {
            members: ids(None),
            with_reseller: ids(self.reseller),
            thread_mask: u64::try_from(low_bits).unwrap_or_default(),
            version: ApplyVersion(apply_version),
        }
    }
}

impl Translation {
    pub fn decode<T: Record>(&self, bytes: &[u8]) -> Result<T, DecodeError> {
        T::take(&mut Reader::strict(bytes, self.version).renumbered(self.with_reseller.as_ref()))
    }

    /// Decodes an archive record. A reseller's cost in a CDR or SMS was booked at the source, so it must not count for
    /// the reseller here.
    pub fn record(&self, bytes: &[u8]) -> Result<ArchiveRecord, DecodeError> {
        let mut reader = Reader::strict(bytes, self.version).renumbered(self.members.as_ref());
        let mut record = ArchiveRecord::take(&mut reader)?;
        match &mut record.payload {
            ArchivePayload::Cdr(cdr) => cdr.node = IMPORTED,
            ArchivePayload::Chat(chat) => match &mut **chat {
                ChatRecord::Message(message) => message.id.thread ^= self.thread_mask,
                ChatRecord::Update(update) => update.id.thread ^= self.thread_mask,
            },
            ArchivePayload::Queue(_) => {}
            ArchivePayload::Entry(_) => return self.decode(bytes),
            ArchivePayload::Event(_) | ArchivePayload::Audit(_) | ArchivePayload::Lost => {
                return Err(DecodeError::Malformed("a record is of a stream that stays in its cluster"));
            }
        }
        Ok(record)
    }

    /// Inserts a row into a subject's table.
    pub(super) fn insert(&self, state: &mut State, table: u64, row: &[u8]) -> Result<(), DecodeError> {
        if table != Chat::TABLE.conversations {
            return insert_row(
                state,
                table,
                Reader::strict(row, self.version).renumbered(self.with_reseller.as_ref()),
            );
        }
        let (key, mut conversation): ((TenantId, ConversationKey), Conversation) = self.decode(row)?;
        conversation.thread ^= self.thread_mask;
        insert_row(state, table, Reader::strict(&encode(&(key, conversation)), self.version))
    }
}

pub(super) fn insert_row(state: &mut State, number: u64, row: Reader<'_>) -> Result<(), DecodeError> {
    let (_, mut subjects) = state.subjects_mut();
    let table = subjects.find_map(|subject| subject.table_mut(number));
    table.ok_or(DecodeError::Malformed("a row is of an unknown table"))?.insert_encoded(row)
}
