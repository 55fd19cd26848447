//! An archive with a state that matches it, for the tests of this crate and of `tandem-cluster`.
#![allow(clippy::unwrap_used, reason = "only tests use it")]

use std::path::{Path, PathBuf};
use std::sync::Arc;

use tandem_encoding::encode;
use tandem_state::archive::{ArchivePayload, ArchiveRecord, Archived, Stream};
use tandem_state::billing::money::Money;
use tandem_state::config::Retention;
use tandem_state::privacy::{Erasure, Person};
use tandem_state::*;

use super::record::STREAMS;
use super::store::ArchiveStore;
use super::{Archive, CdrFilter, CdrQuery};
use crate::disk::faults::Faults;

pub const DANA: &str = "+442079460321";
pub const OTHER: &str = "+442079460999";
/// The CDRs of a new replica. They fill several files.
pub const CDRS: u64 = 30;

/// One node's archive, and a state that matches it.
pub struct Replica {
    pub dir: tempfile::TempDir,
    pub faults: Faults,
    pub store: ArchiveStore,
    pub state: State,
}

fn open(dir: &Path, faults: &Faults) -> ArchiveStore {
    ArchiveStore::open(&faults.disk(), &Arc::default(), dir, 2_000).unwrap()
}

/// A CDR that costs one unit. It is built from bytes, so that fields with a default need no mention.
pub fn cdr(seq: u64, tenant: u32, number: &str) -> ArchivePayload {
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
    pub fn empty() -> Replica {
        let (dir, faults) = (tempfile::tempdir().unwrap(), Faults::default());
        Replica { store: open(dir.path(), &faults), dir, faults, state: State::default() }
    }

    /// Every third CDR is Dana's. Each has an event.
    pub fn filled() -> Replica {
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

    pub fn add(&mut self, payload: ArchivePayload, stream: Stream) {
        self.state.common.position += 1;
        let position = self.state.position;
        let head = self.state.archive.edit().heads.entry(stream).or_default();
        let record = Archived::from(ArchiveRecord { stream, seq: head.count, position, payload });
        *head = head.after(&record.bytes);
        self.store.append(&[record]).unwrap();
    }

    pub fn archive(&self) -> Archive {
        self.store.follow(&self.state);
        self.store.reader()
    }

    pub fn start_erasure(&mut self) {
        let person = Person { tenant: TenantId(1), numbers: vec![DANA.into()], ..Person::default() };
        let (tenant, position) = (person.tenant, self.state.position);
        let erasure = Erasure { tenant, position, person: Some(person), ..Erasure::default() };
        self.state.privacy.edit().erasures.insert(1, Arc::new(erasure));
    }

    pub fn complete_erasure(&mut self) {
        for (stream, digest) in self.archive().remove_erased(&self.state).unwrap() {
            self.state.privacy.edit().streams.entry(stream).or_default().digest = digest;
        }
        self.state.privacy.edit().erasures.clear();
    }

    /// Expires the first `count` CDRs and events in the state.
    pub fn expire(&mut self, count: u64) {
        self.expire_until(count, ClusterTime(count));
    }

    /// `last` is the time of the last record that expires.
    pub fn expire_until(&mut self, count: u64, last: ClusterTime) {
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

    pub fn restart(&mut self) {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        runtime.block_on(self.store.sync_handle().close());
        self.store = open(self.dir.path(), &self.faults);
    }

    pub fn callers(&self, number: Option<&str>) -> Vec<String> {
        let filter = CdrFilter { number: number.map(str::to_owned), ..CdrFilter::default() };
        let found = self.archive().search_cdrs(&CdrQuery { limit: 100, ..CdrQuery::default() }, &filter);
        found.unwrap().items.into_iter().map(|cdr| cdr.from.number).collect()
    }

    pub fn files_with(&self, text: &str) -> Vec<PathBuf> {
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

    pub fn assert_verifies(&self) {
        let heads = STREAMS.map(|stream| self.state.archive.head(stream));
        assert_eq!(self.archive().shared.verify(), Ok(heads));
    }

    /// A new node that has fetched this one's records.
    pub fn joined(&self) -> Replica {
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
