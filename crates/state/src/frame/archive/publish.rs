//! Turns a command's effects into events with IDs, and into archive records with sequence numbers and a hash chain.

use crate::apply::Publication;
use crate::archive::{Archive, ArchivePayload, ArchiveRecord, Archived, AuditRecord, Stream};
use crate::command::Principal;
use crate::config::Common;
use crate::cursors::Cursors;
use crate::event::{Event, EventId};
use crate::outcome::Applied;
use crate::tables::State;

impl State {
    pub(crate) fn publish(
        &mut self,
        (principal, client): (&Principal, Option<std::net::IpAddr>),
        effects: Vec<Publication>,
        applied: &mut Applied,
    ) {
        let (mut change, first) = (None, self.archive.count(Stream::Audit));
        for effect in effects {
            let (stream, payload) = match effect {
                Publication::Cdr(cdr) => {
                    crate::calls::missed::queue_notices(self, &cdr);
                    (Stream::Cdrs, ArchivePayload::Cdr(cdr))
                }
                Publication::LedgerEntry(entry) => (Stream::Ledger, ArchivePayload::Entry(entry)),
                Publication::Queue(record) => (Stream::Queues, ArchivePayload::Queue(record)),
                Publication::Chat(record) => (Stream::Chat, ArchivePayload::Chat(record)),
                Publication::Change(mut next) => {
                    next.action = first;
                    change.get_or_insert(next);
                    continue;
                }
                Publication::Audit(action) => {
                    let record = AuditRecord {
                        at: self.time,
                        principal: principal.clone(),
                        action,
                        change: change.take(),
                        client,
                    };
                    (Stream::Audit, ArchivePayload::Audit(record))
                }
                Publication::Event(tenant, mut kind) => {
                    self.calls.name_parties(&self.common, &mut kind);
                    let index = u32::try_from(applied.events.len()).unwrap_or(u32::MAX);
                    let id = EventId { position: self.position, index };
                    let event = Event { id, at: self.time, tenant, kind };
                    applied.events.push(event.clone());
                    crate::webhook::queue_for_webhooks(&self.common, &mut self.cursors, &event);
                    (Stream::Events, ArchivePayload::Event(Box::new(event)))
                }
            };
            applied.archive.push(self.archive.append(&self.common, &mut self.cursors, stream, payload));
        }
    }
}

impl Archive {
    /// Gives a record the next sequence number of its stream, and advances the hash chain.
    fn append(
        &mut self,
        common: &Common,
        cursors: &mut Cursors,
        stream: Stream,
        payload: ArchivePayload,
    ) -> Archived {
        let head = self.heads.get(&stream).copied().unwrap_or_default();
        if let ArchivePayload::Cdr(cdr) = &payload {
            crate::crm::queue_for_crms(common, cursors, cdr, head.count);
        }
        let record = ArchiveRecord { stream, seq: head.count, position: common.position, payload };
        let archived = Archived::from(record);
        self.heads.insert(stream, head.after(&archived.bytes));
        archived
    }
}

#[cfg(test)]
mod tests {
    use tandem_encoding::encode;

    use super::*;
    use crate::archive::StreamHead;
    use crate::command::Command;
    use crate::fixture::*;

    #[test]
    fn event_ids_count_within_an_entry_and_records_chain_over_entries() {
        let mut state = started();
        let before = state.archive.heads.clone();
        let applied = state
            .apply(9, &batch(50, vec![propose(1, 90, configure(globex())), propose(1, 91, bind("101", 1))]));
        assert_eq!(applied.outcomes.iter().filter(|o| o.is_ok()).count(), 2);
        let ids: Vec<String> = applied.events.iter().map(|e| e.id.to_string()).collect();
        assert_eq!(ids, ["9.0", "9.1"]);
        for stream in [Stream::Cdrs, Stream::Events, Stream::Audit, Stream::Ledger] {
            let mut head = before.get(&stream).copied().unwrap_or_default();
            for Archived { record, bytes } in applied.archive.iter().filter(|a| a.record.stream == stream) {
                assert_eq!((record.seq, encode(record)), (head.count, bytes.clone()));
                head = head.after(bytes);
            }
            assert_eq!(state.archive.heads.get(&stream).copied().unwrap_or_default(), head);
        }
    }

    #[test]
    fn a_changed_record_changes_the_chain() {
        let mut state = started();
        let applied = state.apply(9, &batch(50, vec![propose(1, 90, configure(globex()))]));
        let record = &applied.archive[0].record;
        let forged = ArchiveRecord { position: record.position + 1, ..record.clone() };
        let chained = |record| StreamHead::default().after(&encode(record)).chain;
        assert_ne!(chained(record), chained(&forged));
    }

    #[test]
    fn an_idle_tick_publishes_nothing() {
        let mut state = started();
        let applied = state.apply(9, &batch(50, vec![propose(1, 90, Command::Tick)]));
        assert_eq!(applied, Applied { outcomes: vec![Ok(crate::Reply::Done)], ..Applied::default() });
    }
}
