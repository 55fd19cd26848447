//! Keeps this node's folders of bundles in line with the state. It follows the table's differences, links the files
//! that the node has, and fetches the others from its peers.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use imbl::ordmap::DiffItem;
use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::bundles::{BundleContents, BundleKey, BundleRow, BundleTable, FileRef};
use tandem_state::{FileHash, State, TenantId};

use super::rows_in;
use crate::files::blocking;
use crate::node::Node;

const CHECK: &str = "older audio";
const INTERVAL: Duration = Duration::from_secs(1);
/// The pause after a fetch that has left a folder incomplete.
const RETRY: Duration = Duration::from_secs(30);
/// Fetches go on for this long before the state is read again.
const FETCH_TIME: Duration = Duration::from_secs(5);

/// Longer than a file without a reference stays.
const REPLACED_KEPT: Duration = Duration::from_secs(2 * 3_600);

/// The folders that are not as the state has them.
#[derive(Default)]
pub(crate) struct BundleUpkeep {
    work: Mutex<Work>,
    /// The rows whose files this node has yet to fetch.
    unfetched: AtomicU64,
}

#[derive(Default)]
struct Work {
    /// `None` until the folders on the disk were listed.
    seen: Option<BundleTable>,
    open: BTreeMap<BundleKey, Open>,
    /// The indexes that were replaced, and that may still be on the disk, oldest first.
    replaced: VecDeque<(Instant, TenantId, FileHash)>,
    /// The files that had no reference at the start. Some are indexes that were replaced before it.
    strays: BTreeSet<FileHash>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Open {
    /// With whether the folder is examined whatever its mark says.
    Changed(bool),
    LacksIndex(Instant),
    Lacks(Lack),
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Lack {
    count: u64,
    next_fetch: Instant,
    /// All peers have been asked.
    is_lost: bool,
}

impl BundleUpkeep {
    pub(crate) fn unfetched(&self) -> u64 {
        self.unfetched.load(Ordering::Relaxed)
    }

    fn work(&self) -> MutexGuard<'_, Work> {
        self.work.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Work {
    /// Returns the bundles on the nodes that have changed.
    fn follow(&mut self, table: &BundleTable) -> Vec<BundleKey> {
        let (before, mut changed) = (self.seen.replace(table.clone()).unwrap_or_default(), Vec::new());
        for item in before.diff(table) {
            let (key, bundle, is_old) = match item {
                DiffItem::Add(key, new) => (*key, new, false),
                DiffItem::Remove(key, old) | DiffItem::Update { old: (key, old), .. } => (*key, old, true),
            };
            changed.extend(bundle.store.is_none().then_some(key));
            let replaced = bundle.contents.as_ref().filter(|_| is_old);
            self.replaced.extend(replaced.map(|contents| (Instant::now(), key.0, contents.index)));
        }
        let old = self.replaced.partition_point(|(at, _, _)| at.elapsed() > REPLACED_KEPT);
        self.replaced.drain(..old);
        changed
    }
}

/// The contents of a bundle whose files are on the nodes.
fn on_nodes(view: &State, key: BundleKey) -> Option<&BundleContents> {
    view.bundles.get(key).filter(|bundle| bundle.store.is_none())?.contents.as_ref()
}

pub(crate) async fn run(node: Arc<Node>) {
    loop {
        node.polls.pause(INTERVAL).await;
        let own = Arc::clone(&node);
        let due = blocking(move || own.arrange_bundles().map(|()| own.due_fetches())).await;
        node.publish_bundles(due.as_ref().err());
        let began = Instant::now();
        for key in due.into_iter().flatten().take_while(|_| began.elapsed() < FETCH_TIME) {
            if let Err(error) = node.fetch_bundle(key).await {
                tracing::warn!(%error, "cannot fetch the files of a bundle; will retry");
            }
        }
    }
}

impl Node {
    /// Brings the folders in line with the newest state, as far as this node has the files. It must precede the early
    /// deletion of a file, which a bundle may share. Blocks.
    pub(crate) fn arrange_bundles(&self) -> io::Result<()> {
        if self.is_witness() {
            return Ok(());
        }
        let mut work = self.bundles.work();
        let view = self.shared.view.load_full();
        let is_first = work.seen.is_none();
        let mut changed = if is_first { self.files.bundles.keys()? } else { Vec::new() };
        changed.extend(work.follow(view.bundles.all()));
        work.open.extend(changed.into_iter().map(|key| (key, Open::Changed(false))));
        for key in self.files.bundles.take_suspects() {
            work.open.entry(key).or_insert(Open::Changed(true));
        }
        if is_first {
            self.count_unfetched(&work, &view);
            work.strays = self.files.all().into_iter().collect();
            view.files().for_each(|hash| _ = work.strays.remove(&hash));
        }
        let (mut result, keys) = (Ok(()), Vec::from_iter(work.open.keys().copied()));
        for key in keys.into_iter().take_while(|_| !self.stopping()) {
            let is_thorough = match work.open.get(&key) {
                Some(Open::Changed(is_thorough)) => *is_thorough,
                Some(Open::LacksIndex(_))
                    if on_nodes(&view, key).is_some_and(|one| self.files.has(one.index)) =>
                {
                    true
                }
                _ => continue,
            };
            result = result.and(self.arrange(&mut work, &view, key, is_thorough).map(drop));
        }
        self.count_unfetched(&work, &view);
        result
    }

    /// The earlier indexes that can name the person of an open erasure. Blocks.
    pub(crate) fn replaced_indexes(&self, view: &State) -> io::Result<Vec<FileHash>> {
        let erasures = Vec::from_iter(view.privacy.open_erasures().map(|(_, one)| one));
        let mut work = self.bundles.work();
        let own =
            work.replaced.iter().filter(|(_, tenant, _)| erasures.iter().any(|one| one.tenant == *tenant));
        let mut found = Vec::from_iter(own.map(|(_, _, index)| *index));
        work.strays.retain(|hash| self.files.has(*hash));
        let strays = if erasures.is_empty() { BTreeSet::new() } else { work.strays.clone() };
        drop(work);
        let is_named =
            |row: &BundleRow| erasures.iter().filter_map(|one| one.person.as_ref()).any(|one| row.names(one));
        for hash in strays {
            let index = if self.may_be_index(hash)? { self.files.read(hash)? } else { None };
            let rows = index.and_then(|index| rows_in(&index).ok()).unwrap_or_default();
            found.extend(rows.iter().any(is_named).then_some(hash));
        }
        Ok(found)
    }

    /// An index begins with the length of its first row. Audio would give one that is longer than its file.
    fn may_be_index(&self, hash: FileHash) -> io::Result<bool> {
        let first_row =
            |start: &[u8]| start.first_chunk().map(|length| u64::from(u32::from_le_bytes(*length)));
        Ok(self
            .files
            .part(hash, 0)?
            .is_some_and(|(length, start)| first_row(&start).is_some_and(|row| row < length)))
    }

    /// Whether the folders of the tenants with an open erasure have only the files of their indexes.
    pub(crate) fn are_bundles_erased(&self, view: &State) -> bool {
        let work = self.bundles.work();
        view.privacy.open_erasures().all(|(_, erasure)| {
            let own = work.open.range((erasure.tenant, 0)..=(erasure.tenant, u64::MAX));
            own.into_iter().all(|(_, open)| matches!(open, Open::Lacks(_)))
        })
    }

    /// Returns the files that the folder lacks.
    fn arrange(
        &self,
        work: &mut Work,
        view: &State,
        key: BundleKey,
        is_thorough: bool,
    ) -> io::Result<Vec<FileHash>> {
        let (folders, now) = (&self.files.bundles, Instant::now());
        let (mark, index) = (folders.mark(key), on_nodes(view, key).map(|contents| contents.index));
        let is_done = index.is_some() && index == mark.complete && !is_thorough;
        if mark.position > view.position && !is_done {
            work.open.insert(key, Open::Changed(is_thorough));
            return Ok(Vec::new());
        }
        let mut missing = Vec::new();
        match index {
            _ if is_done => {}
            None => folders.remove(key, &self.files)?,
            Some(index) => {
                let Some(bytes) = self.files.read(index)? else {
                    work.open.insert(key, Open::LacksIndex(now));
                    return Ok(missing);
                };
                let wanted: BTreeSet<FileHash> = rows_in(&bytes)?.iter().flat_map(BundleRow::files).collect();
                missing = folders.arrange((key, view.position), (index, &wanted), &self.files)?;
            }
        }
        match missing.len() as u64 {
            0 => work.open.remove(&key),
            count => work.open.insert(key, Open::Lacks(Lack { count, next_fetch: now, is_lost: false })),
        };
        Ok(missing)
    }

    fn count_unfetched(&self, work: &Work, view: &State) {
        let count = |(key, open): (&BundleKey, &Open)| match open {
            Open::Lacks(lack) => Some(lack.count).filter(|_| !lack.is_lost),
            Open::Changed(_) | Open::LacksIndex(_) => on_nodes(view, *key).map(|one| u64::from(one.count)),
        };
        self.bundles.unfetched.store(work.open.iter().filter_map(count).sum(), Ordering::Relaxed);
    }

    fn due_fetches(&self) -> Vec<BundleKey> {
        let (work, now) = (self.bundles.work(), Instant::now());
        let is_due = |open: &Open| match open {
            Open::LacksIndex(next_fetch) | Open::Lacks(Lack { next_fetch, .. }) => *next_fetch <= now,
            Open::Changed(_) => false,
        };
        work.open.iter().filter(|(_, open)| is_due(open)).map(|(key, _)| *key).collect()
    }

    /// Arranges one folder by the newest state. With `after_fetch`, the next fetch waits; it has whether the files that
    /// are still missing are lost.
    async fn arrange_now(
        self: &Arc<Self>,
        key: BundleKey,
        after_fetch: Option<bool>,
    ) -> io::Result<Vec<FileHash>> {
        let node = Arc::clone(self);
        blocking(move || {
            let mut work = node.bundles.work();
            let missing = node.arrange(&mut work, &node.shared.view.load_full(), key, true)?;
            match (work.open.get_mut(&key), after_fetch) {
                (Some(Open::Lacks(lack)), Some(is_lost)) => {
                    (lack.next_fetch, lack.is_lost) = (Instant::now() + RETRY, is_lost);
                }
                (Some(Open::LacksIndex(next_fetch)), Some(_)) => *next_fetch = Instant::now() + RETRY,
                _ => {}
            }
            Ok(missing)
        })
        .await
    }

    async fn fetch_bundle(self: &Arc<Self>, key: BundleKey) -> io::Result<()> {
        let index = on_nodes(&self.shared.view.load(), key).map(|contents| contents.index);
        if let Some(index) = index {
            self.file(index).await?;
        }
        let mut written = Ok(());
        for hash in self.arrange_now(key, None).await? {
            let Some(bytes) = self.read_from_peers(FileRef { hash, bundle: Some((key, 0)) }).await else {
                continue;
            };
            let node = Arc::clone(self);
            written = blocking(move || node.files.bundles.write(key, &bytes).map(drop)).await;
            if written.is_err() {
                break;
            }
        }
        let are_all_up = self.others().into_iter().all(|id| !self.shared.view.load().nodes.is_down(id));
        self.arrange_now(key, Some(written.is_ok() && are_all_up)).await?;
        written
    }

    /// Does not wait for a pass that another thread runs.
    fn publish_bundles(&self, error: Option<&io::Error>) {
        let Ok(work) = self.bundles.work.try_lock() else { return };
        let mut lost = work.open.iter().filter_map(|(key, open)| match open {
            Open::Lacks(lack) if lack.is_lost => Some((*key, lack.count)),
            _ => None,
        });
        let first = lost.next().map(|(key, count)| (key, count + lost.map(|(_, count)| count).sum::<u64>()));
        drop(work);
        let lack = first.map(|(key, count)| {
            let (folder, tenant) =
                (self.files.bundles.folder(key), self.shared.view.load().tenant_name(key.0));
            format!("{count} files of older audio, such as those of tenant {tenant} in {}", folder.display())
        });
        let name = &self.record.name;
        let alert = |lack| {
            Alert::critical(
                AlertKind::DataDamaged,
                name,
                format!("Node {name} lacks {lack}, and no node has them."),
            )
        };
        self.shared.alerts.set(CHECK, lack.as_ref().map(alert));
        let faults =
            lack.map(|lack| format!("no node has {lack}")).into_iter().chain(error.map(ToString::to_string));
        self.warnings.set(CHECK, &Vec::from_iter(faults), "see deploy/runbooks/disk-rot.md");
        metrics::gauge!("tandem_bundles").set(self.shared.view.load().bundles.all().len() as f64);
    }
}
