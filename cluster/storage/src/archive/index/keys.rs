//! The index's rows. The open period and the closed ones have the same.
//!
//! Keys: `L stream seq` -> locations; `T tenant start seq`, `A start seq` -> CDRs by time; `C call attempt seq`; `G
//! tenant entry` -> seq (the ledger); `E position index` -> events; `M thread number`, `U thread number` -> seq (a chat
//! message, its latest update); `S tenant seq` (SMS); `V tenant dialog seq` (a phone's report); `H seq`, `I tenant
//! seq`, `J tenant resource seq` (changes of the configuration); `O tenant extension seq` (an ended registration).
//! Numbers are big endian, so that keys sort numerically. The catalogue adds rows of its own.
//!
//! `L`, `T`, `A` and `E` rows hold [`runs`]. An `L` key names the first record of its run, and the others the last.

use std::collections::BTreeMap;

use sha2::{Digest, Sha256};
use tandem_state::archive::Stream;
use tandem_state::config::Kind;
use tandem_state::messaging::chat::MessageId;
use tandem_state::phones::DialogKey;
use tandem_state::{CallId, EventId, TenantId};

use super::{IndexEntry, IndexKey};
use crate::archive::record::ordinal;
use crate::archive::runs::{self, Position};

/// Keys and their values.
pub(crate) type Rows = Vec<(Vec<u8>, Vec<u8>)>;

/// The rows that find the records of one stream by their sequence numbers.
pub(crate) fn location_rows(stream: Stream, records: &[&IndexEntry]) -> Rows {
    runs::of_locations(records).into_iter().map(|(first, value)| (location(stream, first), value)).collect()
}

/// The rows that find records by their [`IndexKey`].
pub(crate) fn key_rows<'a>(records: impl Iterator<Item = &'a IndexEntry>) -> Rows {
    let (mut rows, mut events) = (Rows::new(), Vec::new());
    let mut cdrs = BTreeMap::<Option<TenantId>, Vec<Position>>::new();
    for record in records {
        let seq = record.seq.to_be_bytes();
        match record.key {
            IndexKey::Cdr { tenant, start, call: id, attempt } => {
                for scope in [None, Some(tenant)] {
                    cdrs.entry(scope).or_default().push((start, record.seq));
                }
                rows.push(([&call(id)[..], &attempt.to_be_bytes(), &seq].concat(), Vec::new()));
            }
            IndexKey::Event(id) => events.push((id, record.seq)),
            IndexKey::PhoneReport(id, tenant, dialog) => {
                events.push((id, record.seq));
                rows.push((phone_report(tenant, dialog, record.seq), Vec::new()));
            }
            IndexKey::Unbinding(id, tenant, extension) => {
                events.push((id, record.seq));
                rows.push((unbinding(tenant, extension, record.seq), Vec::new()));
            }
            IndexKey::None => {}
            IndexKey::Change(owner, resource) => {
                let scopes = [(None, None), (Some(owner), None), (Some(owner), Some(resource))];
                rows.extend(
                    scopes.map(|(owner, resource)| (change(owner, resource, record.seq), Vec::new())),
                );
            }
            IndexKey::Entry { tenant, number } => rows.push((ledger_entry(tenant, number), seq.to_vec())),
            IndexKey::ChatMessage { id, sms_of } => {
                rows.push((chat_message(id), seq.to_vec()));
                rows.extend(sms_of.map(|tenant| (sms(tenant, record.seq), Vec::new())));
            }
            IndexKey::ChatUpdate(id) => rows.push((chat_update(id), seq.to_vec())),
        }
    }
    rows.extend(runs::of_events(&events).into_iter().map(|(last, value)| (event(last), value)));
    for (scope, positions) in cdrs {
        let prefix = cdr_prefix(scope);
        rows.extend(runs::of_cdrs(positions).into_iter().map(|(last, value)| (cdr(&prefix, last), value)));
    }
    rows
}

/// The key that follows this one at once.
pub(crate) fn after(key: &[u8]) -> Vec<u8> {
    [key, &[0]].concat()
}

pub(crate) fn of_stream(kind: u8, stream: Stream) -> Vec<u8> {
    vec![kind, u8::try_from(ordinal(stream)).unwrap_or(u8::MAX)]
}

pub(crate) fn location(stream: Stream, seq: u64) -> Vec<u8> {
    [&of_stream(b'L', stream)[..], &seq.to_be_bytes()].concat()
}

/// The prefix of a call's keys.
pub(crate) fn call(id: CallId) -> Vec<u8> {
    [&b"C"[..], &id.0.to_be_bytes()].concat()
}

pub(crate) fn ledger_entry(tenant: TenantId, number: u64) -> Vec<u8> {
    [&b"G"[..], &tenant.0.to_be_bytes(), &number.to_be_bytes()].concat()
}

pub(crate) fn chat_message(id: MessageId) -> Vec<u8> {
    [&b"M"[..], &id.thread.to_be_bytes(), &id.number.to_be_bytes()].concat()
}

pub(crate) fn chat_update(id: MessageId) -> Vec<u8> {
    [&b"U"[..], &id.thread.to_be_bytes(), &id.number.to_be_bytes()].concat()
}

pub(crate) fn sms(tenant: TenantId, seq: u64) -> Vec<u8> {
    [&b"S"[..], &tenant.0.to_be_bytes(), &seq.to_be_bytes()].concat()
}

/// The digest by which a resource's changes are found.
pub(crate) fn resource(kind: Kind, key: &str) -> u64 {
    super::last_number(
        &Sha256::new().chain_update(tandem_encoding::encode(&kind)).chain_update(key).finalize(),
    )
}

pub(crate) fn change(owner: Option<TenantId>, resource: Option<u64>, seq: u64) -> Vec<u8> {
    let seq = seq.to_be_bytes();
    match (owner, resource) {
        (None, _) => [&b"H"[..], &seq].concat(),
        (Some(owner), None) => [&b"I"[..], &owner.0.to_be_bytes(), &seq].concat(),
        (Some(owner), Some(resource)) => {
            [&b"J"[..], &owner.0.to_be_bytes(), &resource.to_be_bytes(), &seq].concat()
        }
    }
}

pub(crate) fn phone_report(tenant: TenantId, dialog: DialogKey, seq: u64) -> Vec<u8> {
    [&b"V"[..], &tenant.0.to_be_bytes(), &dialog.0.to_be_bytes(), &seq.to_be_bytes()].concat()
}

pub(crate) fn unbinding(tenant: TenantId, extension: u64, seq: u64) -> Vec<u8> {
    [&b"O"[..], &tenant.0.to_be_bytes(), &extension.to_be_bytes(), &seq.to_be_bytes()].concat()
}

pub(crate) fn event(id: EventId) -> Vec<u8> {
    [&b"E"[..], &id.position.to_be_bytes(), &id.index.to_be_bytes()].concat()
}

/// The key prefix of a tenant's CDRs, or of all.
pub(crate) fn cdr_prefix(tenant: Option<TenantId>) -> Vec<u8> {
    tenant.map_or_else(|| vec![b'A'], |tenant| [&b"T"[..], &tenant.0.to_be_bytes()].concat())
}

pub(crate) fn cdr(prefix: &[u8], (start, seq): Position) -> Vec<u8> {
    [prefix, &start.0.to_be_bytes(), &seq.to_be_bytes()].concat()
}
