//! The tenant archive: what of a tenant travels to another cluster, and how it arrives there (decision 0119).
//!
//! `selection` picks a tenant's rows, records and files. `receive` takes them in, one log entry at a time, while the
//! tenant does not exist yet. `install` then creates it atomically. The file and its encryption are in `cluster`.

mod install;
mod legacy;
mod receive;
mod section;
mod selection;
#[cfg(test)]
mod tests;
mod translation;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

use tandem_encoding::Record;

use crate::archive::Stream;
use crate::billing::money::Money;
use crate::command::Command;
use crate::config::{Common, Kind};
use crate::ids::{ClusterId, ClusterTime, FileHash, TenantId};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

pub use receive::DryRun;
pub(crate) use receive::{apply, install, tick};
pub use section::Section;
pub(crate) use selection::holder;
#[cfg(test)]
pub(crate) use selection::tables;
pub use selection::{Selection, members, unfinished};
pub(crate) use translation::IMPORTED;
pub use translation::Translation;

/// The streams whose records travel. Events and audit records stay.
pub const STREAMS: [Stream; 4] = [Stream::Ledger, Stream::Cdrs, Stream::Chat, Stream::Queues];

/// An encoded key and value, in its section.
pub type Row = (Section, Vec<u8>);

/// The import, the row's section, and the SHA-256 of the row or file.
type PendingKey = (u64, Section, [u8; 32]);

subject_tables! {
    /// The replicated tables of imports of tenant archives.
    pub struct Imports {
        stored {
            /// By ID. A row stays, because it says where its tenants and their records are from.
            86 all: OrdMap<u64, Arc<Import>> =>
                Owner::Provider,
                Bound::Rule("only operators import tenants, and an idle import loses its rows"),
                Travel::Stays("it is about this cluster");
            /// The rows that wait for their installation, as the source has encoded them.
            87 pending: OrdMap<PendingKey, Arc<[u8]>> =>
                Owner::Provider,
                Bound::Rule("only operators import tenants, and an idle import loses its rows"),
                Travel::Stays("it is about this cluster");
        }
    }
}

impl Subject for Imports {
    fn follow_resource(&mut self, _: &Common, _: ResourceChange<'_>) {}

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, by_ms: i64) {
        self.all.shift_times(by_ms);
    }
}

/// Names an archive: a tenant of a cluster, as of one log position.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct ArchiveId {
    #[n(1)]
    pub cluster: ClusterId,
    #[n(2)]
    pub tenant: TenantId,
    #[n(3)]
    pub position: u64,
}

/// The cluster that created a tenant, and the ID that it gave. It identifies the tenant in all clusters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Birth {
    #[n(1)]
    pub cluster: ClusterId,
    #[n(2)]
    pub tenant: TenantId,
}

/// A tenant in the head of an archive.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ArchivedTenant {
    #[n(1)]
    pub id: TenantId,
    #[n(2)]
    pub name: String,
    #[n(3)]
    pub birth: Birth,
}

/// The first part of an archive. Its tenant IDs are the source's.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ArchiveHead {
    #[n(1)]
    pub id: ArchiveId,
    #[n(2)]
    pub apply_version: u16,
    #[n(3)]
    pub time: ClusterTime,
    /// The tenant, and then its customers.
    #[n(4)]
    pub tenants: Vec<ArchivedTenant>,
    /// The tenant's reseller, which is not in the archive.
    #[n(5)]
    pub reseller: Option<(TenantId, String)>,
    #[n(6)]
    pub last_tenant: TenantId,
    /// For a partial archive, the position of the earlier one whose records and files it leaves out.
    #[n(7)]
    pub since: Option<u64>,
}

/// A step of an import. Each can be repeated without a further effect.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ImportStep {
    #[n(1)]
    pub of: ArchiveId,
    #[n(2)]
    pub action: ImportAction,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum ImportAction {
    /// Starts an import, or continues that of an earlier archive of the tenant.
    #[n(1)]
    Begin {
        #[n(1)]
        head: ArchiveHead,
        /// This cluster.
        #[n(2)]
        here: ClusterId,
        /// A staged copy of the tenant is replaced, and is no conflict.
        #[n(3)]
        replaces: bool,
    },
    #[n(2)]
    Rows(#[n(1)] Vec<Row>),
    /// Encoded archive records, in the order of their stream.
    #[n(3)]
    Records(#[n(1)] Vec<Vec<u8>>),
    /// Keeps a file that the proposer has stored.
    #[n(4)]
    File(#[n(1)] FileHash),
    /// The whole archive has arrived. It has this number of rows.
    #[n(5)]
    Complete(#[n(1)] u64),
    /// Creates the tenants, staged.
    #[n(6)]
    Install,
    /// Drops the pending rows and files. A later import of the tenant takes over the records.
    #[n(7)]
    Abandon,
}

impl From<ImportStep> for Command {
    fn from(step: ImportStep) -> Command {
        Command::Import(Box::new(step))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum ImportStage {
    #[n(1)]
    Receiving,
    #[n(2)]
    Complete,
    #[n(3)]
    Installed,
    #[n(4)]
    Abandoned,
}

/// The import of one tenant with its customers, from one or more archives.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Import {
    /// The latest archive.
    #[n(1)]
    pub of: ArchiveId,
    #[n(2)]
    pub stage: ImportStage,
    #[n(3)]
    pub members: Vec<Member>,
    #[n(4)]
    here: ClusterId,
    #[n(5)]
    replaces: bool,
    /// The IDs of the tenant's reseller at the source, and here.
    #[n(6)]
    reseller: Option<(TenantId, TenantId)>,
    /// The source's last tenant ID when the import began. A later tenant has no earlier records.
    #[n(7)]
    last_tenant: TenantId,
    /// The source's sequence number after the last record that has arrived, by stream.
    #[n(8)]
    next: BTreeMap<Stream, u64>,
    /// The position of the latest archive that has arrived in full.
    #[n(9)]
    completed: Option<u64>,
    /// The time of the last step.
    #[n(10)]
    touched: ClusterTime,
}

/// A tenant of an import.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Member {
    /// Its ID at the source.
    #[n(1)]
    pub source: TenantId,
    #[n(2)]
    pub id: TenantId,
    #[n(3)]
    birth: Birth,
    /// It replaces a staged copy, so this cluster has some of its records already.
    #[n(4)]
    pub is_known: bool,
    /// The number of entries in its ledger and their sum, while that ledger is ahead of any account here.
    #[n(5)]
    ledger: Option<(u64, Money)>,
    /// The cost of its imported CDRs and SMS, less its imported ledger entries for them. Records that have expired
    /// at the source, or that belong to a reseller's former customer, make the two differ.
    #[n(6)]
    calls: Money,
}

impl Import {
    /// Whether the archive is of this very cluster, which has kept the tenant's records and invoices.
    pub fn is_restore(&self) -> bool {
        self.of.cluster == self.here
    }
}

impl Imports {
    /// The latest import of the archive's tenant, from any archive of that cluster.
    fn latest(&self, of: ArchiveId) -> Option<(u64, &Import)> {
        let mut all = self.all.iter().rev().map(|(id, one)| (*id, &**one));
        all.find(|(_, one)| (one.of.cluster, one.of.tenant) == (of.cluster, of.tenant))
    }

    /// The import of an archive, unless that of another archive of the tenant has taken its place.
    pub fn of(&self, archive: ArchiveId) -> Option<&Import> {
        self.latest(archive).map(|(_, one)| one).filter(|one| one.of == archive)
    }

    /// Whether an import keeps this file already.
    pub fn has_file(&self, archive: ArchiveId, file: FileHash) -> bool {
        self.latest(archive).is_some_and(|(id, _)| self.pending.contains_key(&(id, Section::FILES, file.0)))
    }

    /// The files of all imports.
    pub(crate) fn files(&self) -> impl Iterator<Item = FileHash> {
        self.pending.keys().filter(|key| key.1 == Section::FILES).map(|(_, _, hash)| FileHash(*hash))
    }

    fn rows(
        &self,
        id: u64,
        sections: RangeInclusive<Section>,
    ) -> impl Iterator<Item = (&PendingKey, &Arc<[u8]>)> {
        let (first, last): (PendingKey, PendingKey) =
            ((id, *sections.start(), [0; 32]), (id, *sections.end(), [0xff; 32]));
        self.pending.range(first..=last)
    }

    /// Removes the pending rows up to the section `last`.
    fn remove_rows(&mut self, id: u64, last: Section) {
        let keys: Vec<PendingKey> = self.rows(id, Section::FIRST..=last).map(|(key, _)| *key).collect();
        keys.iter().for_each(|key| drop(self.pending.remove(key)));
    }

    /// A tenant as its latest import has it.
    fn member(&self, tenant: TenantId) -> Option<&Member> {
        self.all.values().rev().flat_map(|one| &one.members).find(|member| member.id == tenant)
    }

    /// The identity of a tenant of the cluster `here`.
    pub fn birth(&self, here: ClusterId, tenant: TenantId) -> Birth {
        self.member(tenant).map_or(Birth { cluster: here, tenant }, |member| member.birth)
    }

    /// Whether an unfinished import has added to a staged tenant's ledger. Its account then lags, and must not change.
    pub fn is_ahead(&self, tenant: TenantId) -> bool {
        self.member(tenant).is_some_and(|member| member.ledger.is_some())
    }

    /// The tenants whose records have come from another cluster, each with the time of its import's last step.
    pub(crate) fn arrivals(&self) -> impl Iterator<Item = (TenantId, ClusterTime)> {
        let foreign = self.all.values().filter(|one| !one.is_restore());
        foreign.flat_map(|one| one.members.iter().map(|member| (member.id, one.touched)))
    }

    /// By tenant, the cost of its imported CDRs and SMS less its imported ledger entries for them.
    pub fn unmatched_costs(&self) -> BTreeMap<TenantId, Money> {
        let mut sums: BTreeMap<TenantId, Money> = BTreeMap::new();
        for member in self.all.values().flat_map(|one| &one.members) {
            let sum = sums.entry(member.id).or_default();
            *sum = sum.plus(member.calls);
        }
        sums
    }
}
