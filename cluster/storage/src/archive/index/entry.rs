//! The keys and the location of a record.

use tandem_state::archive::{ArchivePayload, ArchiveRecord, Stream};
use tandem_state::config::Kind;
use tandem_state::messaging::chat::{ChatRecord, MessageId};
use tandem_state::{CallId, ClusterTime, EventId, TenantId};

use crate::segment::Location;

/// A record that is on disk, to be indexed.
#[derive(Debug)]
pub struct IndexEntry {
    pub stream: Stream,
    pub seq: u64,
    pub location: Location,
    pub key: IndexKey,
}

/// The keys by which a record is indexed, besides its sequence number.
#[derive(Debug, Clone, Copy)]
pub enum IndexKey {
    Cdr {
        tenant: TenantId,
        start: ClusterTime,
        call: CallId,
        attempt: u32,
    },
    Event(EventId),
    /// An event with a phone's quality report.
    PhoneReport(EventId, TenantId, tandem_state::phones::DialogKey),
    /// An event that ends a registration, with the digest of its extension.
    Unbinding(EventId, TenantId, u64),
    None,
    /// An audit record with a change of the configuration: its owner, and the digest of its resource.
    Change(TenantId, u64),
    /// A ledger entry, with its number within the account.
    Entry {
        tenant: TenantId,
        number: u64,
    },
    ChatMessage {
        id: MessageId,
        /// The tenant, if the message is an SMS.
        sms_of: Option<TenantId>,
    },
    ChatUpdate(MessageId),
}

impl From<&ArchiveRecord> for IndexKey {
    fn from(record: &ArchiveRecord) -> IndexKey {
        match &record.payload {
            ArchivePayload::Cdr(cdr) => {
                IndexKey::Cdr { tenant: cdr.tenant, start: cdr.start, call: cdr.call, attempt: cdr.attempt }
            }
            ArchivePayload::Event(event) => match (&event.kind, event.tenant) {
                (tandem_state::EventKind::QualityReported(report), Some(tenant)) => {
                    IndexKey::PhoneReport(event.id, tenant, report.dialog())
                }
                (tandem_state::EventKind::RegistrationRemoved(binding, _), Some(tenant)) => {
                    IndexKey::Unbinding(
                        event.id,
                        tenant,
                        super::keys::resource(Kind::Extension, &binding.spec.number),
                    )
                }
                _ => IndexKey::Event(event.id),
            },
            ArchivePayload::Audit(audit) => audit.change.as_ref().map_or(IndexKey::None, |one| {
                IndexKey::Change(one.owner, super::keys::resource(one.kind, &one.key))
            }),
            ArchivePayload::Queue(_) | ArchivePayload::Lost => IndexKey::None,
            ArchivePayload::Entry(entry) => IndexKey::Entry { tenant: entry.tenant, number: entry.number },
            ArchivePayload::Chat(chat) => match &**chat {
                ChatRecord::Message(message) => IndexKey::ChatMessage {
                    id: message.id,
                    sms_of: message.sms.as_ref().map(|_| message.tenant),
                },
                ChatRecord::Update(update) => IndexKey::ChatUpdate(update.id),
            },
        }
    }
}
