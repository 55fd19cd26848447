use std::path::{Path, PathBuf};

use tandem_state::archive::{ArchivePayload, ArchiveRecord, Archived};
use tandem_state::billing::money::Money;
use tandem_state::config::Retention;
use tandem_state::privacy::Person;
use tandem_state::*;

use super::*;
use crate::storage::archive::store::ArchiveStore;
use crate::storage::archive::{CdrFilter, CdrQuery, EventsRead};
use crate::storage::disk::faults::Faults;

pub(crate) const DANA: &str = "+442079460321";
pub(crate) const OTHER: &str = "+442079460999";
/// The CDRs of a new replica. They fill several files.
pub(crate) const CDRS: u64 = 30;

/// One node's archive, and a state that matches it.
pub(crate) struct Replica {
    pub(crate) dir: tempfile::TempDir,
    faults: Faults,
    pub(crate) store: ArchiveStore,
    pub(crate) state: State,
}

fn open(dir: &Path, faults: &Faults) -> ArchiveStore {
    ArchiveStore::open(&faults.disk(), &Arc::default(), dir, 2_000).unwrap()
}

/// A CDR that costs one unit. It is built from bytes, so that fields with a default need no mention.
pub(crate) fn cdr(seq: u64, tenant: u32, number: &str) -> ArchivePayload {
    let mut to = tandem_encoding::Writer::default();
    macro_rules! put {
        ($($n:literal: $value:expr),*) => { $(tandem_encoding::Record::put_field(&$value, $n, &mut to);)* };
    }
    let (from, own) = (Party { number: number.into(), name: format!("Name {number}") }, Party::default());
    put!(1: format!("{seq}-1"), 2: InteractionId(1), 3: CallId(u128::from(seq) + 1), 5: TenantId(tenant));
    put!(6: CallDirection::Inbound, 7: from, 8: Party { number: "101".into(), ..own });
    put!(9: ClusterTime(seq + 1), 11: ClusterTime(seq + 1), 14: Some(Money(1)), 16: Cause::Busy);
    let fields = to.into_bytes();
    // A record is encoded like a string of bytes: its length, then its fields.
    ArchivePayload::Cdr(crate::version::read_stored(&encode(&fields)).unwrap())
}

impl Replica {
    pub(crate) fn empty() -> Replica {
        let (dir, faults) = (tempfile::tempdir().unwrap(), Faults::default());
        Replica { store: open(dir.path(), &faults), dir, faults, state: State::default() }
    }

    /// Every third CDR is Dana's. Each has an event.
    pub(crate) fn filled() -> Replica {
        let mut replica = Replica::empty();
        for seq in 0..CDRS {
            replica.add(cdr(seq, 1, if seq % 3 == 0 { DANA } else { OTHER }), Stream::Cdrs);
            let (id, kind) = (EventId { position: seq + 1, index: 0 }, EventKind::LimitHit("calls".into()));
            let event = Event { id, at: ClusterTime(seq + 1), tenant: None, kind };
            replica.add(ArchivePayload::Event(Box::new(event)), Stream::Events);
            replica.archive().shared.wait_indexed();
        }
        replica
    }

    pub(crate) fn add(&mut self, payload: ArchivePayload, stream: Stream) {
        self.state.common.position += 1;
        let position = self.state.position;
        let head = self.state.archive.edit().heads.entry(stream).or_default();
        let record = Archived::from(ArchiveRecord { stream, seq: head.count, position, payload });
        *head = head.after(&record.bytes);
        self.store.append(&[record]).unwrap();
    }

    pub(crate) fn archive(&self) -> Archive {
        self.store.follow(&self.state);
        self.store.reader()
    }

    pub(crate) fn start_erasure(&mut self) {
        let person = Person { tenant: TenantId(1), numbers: vec![DANA.into()], ..Person::default() };
        let (tenant, position) = (person.tenant, self.state.position);
        let erasure = Erasure { tenant, position, person: Some(person), ..Erasure::default() };
        self.state.privacy.edit().erasures.insert(1, Arc::new(erasure));
    }

    pub(crate) fn complete_erasure(&mut self) {
        for (stream, digest) in self.archive().remove_erased(&self.state).unwrap() {
            self.state.privacy.edit().streams.entry(stream).or_default().digest = digest;
        }
        self.state.privacy.edit().erasures.clear();
    }

    /// Expires the first `count` CDRs and events in the state.
    pub(crate) fn expire(&mut self, count: u64) {
        self.expire_until(count, ClusterTime(count));
    }

    /// `last` is the time of the last record that expires.
    pub(crate) fn expire_until(&mut self, count: u64, last: ClusterTime) {
        self.state.common.time = last.plus_ms(1_001);
        self.archive().shared.wait_indexed();
        for (name, stream) in [("cdrs", Stream::Cdrs), ("events", Stream::Events)] {
            let rule = Retention { name: name.into(), keep: "1s".parse().unwrap(), allow_short: true };
            self.state.common.edit().0.retention.insert((TenantId::PROVIDER, name.into()), Arc::new(rule));
            let expiry = self.archive().next_expiry(&self.state, stream, u64::MAX).unwrap().unwrap();
            assert_eq!(expiry.floor.head.count, count);
            self.state.privacy.edit().streams.entry(stream).or_default().floor = expiry.floor;
            for (payer, cost) in expiry.costs {
                self.state.privacy.edit().expired_costs.entry(payer).or_default().0 += cost.0;
            }
        }
    }

    pub(crate) fn restart(&mut self) {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        runtime.block_on(self.store.sync_handle().close());
        self.store = open(self.dir.path(), &self.faults);
    }

    pub(crate) fn callers(&self, number: Option<&str>) -> Vec<String> {
        let filter = CdrFilter { number: number.map(str::to_owned), ..CdrFilter::default() };
        let found = self.archive().search_cdrs(&CdrQuery { limit: 100, ..CdrQuery::default() }, &filter);
        found.unwrap().items.into_iter().map(|cdr| cdr.from.number).collect()
    }

    pub(crate) fn files_with(&self, text: &str) -> Vec<PathBuf> {
        let (mut open, mut found) = (vec![self.dir.path().to_owned()], Vec::new());
        while let Some(path) = open.pop() {
            if path.is_dir() {
                open.extend(std::fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()));
            } else if String::from_utf8_lossy(&std::fs::read(&path).unwrap()).contains(text) {
                found.push(path);
            }
        }
        found
    }

    pub(crate) fn assert_verifies(&self) {
        let heads = STREAMS.map(|stream| self.state.archive.head(stream));
        assert_eq!(self.archive().shared.verify(), Ok(heads));
    }

    /// A new node that has fetched this one's records.
    pub(crate) fn joined(&self) -> Replica {
        let mut new = Replica { state: self.state.clone(), ..Replica::empty() };
        for (stream, head) in self.state.archive.heads() {
            while new.store.head(*stream).count < head.count {
                let records = self.archive().shared.stored_from(*stream, new.store.head(*stream).count, 500);
                new.store.append_fetched(*stream, records.unwrap()).unwrap();
            }
        }
        new
    }
}

#[test]
fn an_erasure_hides_at_once_and_then_leaves_nothing_on_a_disk_that_still_verifies() {
    let mut node = Replica::filled();
    assert_eq!(node.callers(Some(DANA)).len(), 10);
    node.assert_verifies();
    node.start_erasure();
    let shown = node.callers(None);
    assert!(node.callers(Some(DANA)).is_empty() && !shown.contains(&DANA.to_owned()) && shown.len() == 30);
    let mut lagging = node.joined();
    node.complete_erasure();
    assert_eq!((node.files_with("2079460321"), node.callers(None)), (Vec::new(), shown.clone()));
    assert_eq!(node.callers(Some(OTHER)).len(), 20);
    node.assert_verifies();
    node.joined().assert_verifies();
    lagging.complete_erasure();
    assert_eq!(lagging.state, node.state);
    node.add(cdr(CDRS, 1, DANA), Stream::Cdrs);
    node.restart();
    assert_eq!(node.callers(Some(DANA)).len(), 1);
    node.assert_verifies();
}

#[test]
fn a_rewrite_that_fails_loses_nothing_and_can_be_repeated() {
    let mut node = Replica::filled();
    node.add(cdr(CDRS, 2, DANA), Stream::Cdrs);
    node.start_erasure();
    node.restart();
    node.faults.fail_syncs(1);
    assert!(node.archive().remove_erased(&node.state).is_err());
    node.restart();
    node.assert_verifies();
    node.complete_erasure();
    node.assert_verifies();
    assert_eq!((node.callers(None).len(), node.callers(Some(DANA)).len()), (31, 1), "tenant 2 keeps its CDR");
}

#[test]
fn a_record_that_poses_as_blanked_is_detected() {
    let mut node = Replica::filled();
    node.start_erasure();
    node.complete_erasure();
    let reader = node.archive().shared.reader(Stream::Cdrs).unwrap().clone();
    let mut forge = |number, payload: &mut [u8]| {
        let stored = StoredRecord(payload.to_vec());
        let mut record = stored.decode()?;
        if let (1, ArchivePayload::Cdr(cdr)) = (number, &mut record.payload) {
            cdr.cost = None;
            payload.copy_from_slice(&stored.blanked(&encode(&record)).unwrap().0);
        }
        Ok::<_, ArchiveError>(number == 1)
    };
    reader.rewrite(&reader.files().unwrap()[0], &mut forge).unwrap();
    let error = node.archive().shared.verify().unwrap_err();
    assert_eq!(error, "the blanked records of cdrs differ from the cluster's");
}

#[test]
fn expired_records_go_and_the_rest_verifies_reconciles_and_replicates() {
    let mut node = Replica::filled();
    node.start_erasure();
    node.complete_erasure();
    node.state.billing.edit().accounts.insert(TenantId(1), Account::default());
    let books = node.archive().reconcile(&node.state).unwrap();
    node.expire(20);
    assert_eq!(node.callers(None).len(), 10);
    let after = |position| node.archive().events(Some(EventId { position, index: 0 }), None, 100).unwrap();
    assert_eq!(after(19), EventsRead::Reset { oldest: EventId { position: 21, index: 0 } });
    assert!(matches!(after(20), EventsRead::Events { events, .. } if events.len() == 10));
    assert!(node.archive().has_expired_records(&node.state));
    node.archive().remove_expired(&node.state).unwrap();
    assert!(!node.archive().has_expired_records(&node.state));
    assert!(node.files_with("19-1").is_empty() && !node.files_with("20-1").is_empty());
    node.restart();
    for replica in [&node, &node.joined()] {
        replica.assert_verifies();
        assert_eq!(replica.archive().reconcile(&node.state).unwrap(), books);
        assert_eq!(replica.callers(Some(OTHER)).len(), 7);
    }
    node.expire(CDRS);
    node.archive().remove_expired(&node.state).unwrap();
    node.restart();
    assert!(node.files_with("2079460999").is_empty());
    node.add(cdr(CDRS, 1, OTHER), Stream::Cdrs);
    assert_eq!(node.callers(Some(OTHER)).len(), 1);
    node.assert_verifies();
}
