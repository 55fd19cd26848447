//! Reads a tenant's recordings or messages from the state and from its bundles, as one list.

use std::collections::BTreeMap;
use std::io;
use std::ops::{Bound, Range};

use tandem_state::bundles::{Bundle, BundleContents, BundleKey, BundleRow, FileRef};
use tandem_state::config::Kind;
use tandem_state::speech::{AudioKey, AudioKind};
use tandem_state::{ClusterTime, FileHash, State, TenantId};
use tokio::runtime::Handle;

use super::rows_in;
use crate::Cluster;

/// A recording or a message, with its transcript.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FoundAudio {
    pub row: BundleRow,
    /// `None` if it is in the state.
    pub bundle: Option<BundleKey>,
}

impl FoundAudio {
    pub fn in_state(view: &State, key: &AudioKey) -> Option<FoundAudio> {
        BundleRow::of(view, key).map(|row| FoundAudio { row, bundle: None })
    }

    /// Locates its audio or its transcript's file.
    pub fn file(&self, hash: FileHash) -> FileRef {
        self.bundle.map_or(hash.into(), |bundle| self.row.file_in(bundle, hash))
    }

    pub fn audio_file(&self) -> FileRef {
        self.file(self.row.main_file().unwrap_or_default())
    }
}

/// Selects some of a tenant's recordings or messages, in the order of their IDs.
#[derive(Debug, Clone)]
pub struct AudioQuery {
    pub tenant: TenantId,
    pub kind: AudioKind,
    /// The ID after which the list goes on.
    pub after: Option<String>,
    /// The start times.
    pub period: Range<ClusterTime>,
    /// The mailboxes of the messages. `None` selects all.
    pub mailboxes: Option<Vec<String>>,
    pub is_descending: bool,
}

type Unread<'a> = (BundleKey, &'a Bundle, &'a BundleContents);

impl AudioQuery {
    pub fn all_of(tenant: TenantId, kind: AudioKind) -> AudioQuery {
        let period = ClusterTime(0)..ClusterTime(u64::MAX);
        AudioQuery { tenant, kind, after: None, period, mailboxes: None, is_descending: false }
    }

    /// How many rows of bundles it has to read at most.
    pub fn extent(&self, view: &State) -> usize {
        self.bundles(view).iter().map(|(_, _, contents)| contents.count as usize).sum()
    }

    fn precedes(&self, id: &str, other: &str) -> bool {
        if self.is_descending { id > other } else { id < other }
    }

    fn follows_cursor(&self, id: &str) -> bool {
        self.after.as_ref().is_none_or(|after| self.precedes(after, id))
    }

    fn selects(&self, row: &BundleRow) -> bool {
        let mailbox = self.mailboxes.as_ref().zip(row.message());
        self.follows_cursor(row.id())
            && self.period.contains(&row.start())
            && mailbox.is_none_or(|(wanted, message)| wanted.contains(&message.extension))
    }

    /// The IDs with which a bundle begins and ends, in the order of the list.
    fn ends<'a>(&self, contents: &'a BundleContents) -> (&'a str, &'a str) {
        let (first, last) = (contents.first_id.as_str(), contents.last_id.as_str());
        if self.is_descending { (last, first) } else { (first, last) }
    }

    fn bundles<'a>(&self, view: &'a State) -> Vec<Unread<'a>> {
        let all: Vec<_> = match &self.mailboxes {
            Some(mailboxes) => {
                mailboxes.iter().flat_map(|one| view.bundles.of_mailbox(self.tenant, one)).collect()
            }
            None => view
                .bundles
                .of_tenant(self.tenant)
                .filter(|(_, one)| one.kind.has_audio_of(self.kind))
                .collect(),
        };
        let is_reached = |one: &BundleContents| {
            one.oldest < self.period.end
                && one.newest >= self.period.start
                && self.follows_cursor(self.ends(one).1)
        };
        let live = all.into_iter().filter_map(|(key, bundle)| Some((key, bundle, bundle.live_contents()?)));
        live.filter(|(_, _, contents)| is_reached(contents)).collect()
    }

    fn in_state<'a>(&'a self, view: &'a State) -> Box<dyn Iterator<Item = FoundAudio> + 'a> {
        let first = Bound::Included((self.tenant, String::new()));
        let end = Bound::Excluded((TenantId(self.tenant.0.saturating_add(1)), String::new()));
        let cursor = self.after.clone().map(|id| Bound::Excluded((self.tenant, id)));
        let range =
            if self.is_descending { (first, cursor.unwrap_or(end)) } else { (cursor.unwrap_or(first), end) };
        let kind = if self.kind == AudioKind::Recording { Kind::Recording } else { Kind::VoicemailMessage };
        let rows = view.config().table(kind).range(range);
        let rows = rows.filter_map(|((tenant, id), _)| {
            FoundAudio::in_state(view, &AudioKey::new(*tenant, self.kind, id))
        });
        let rows = rows.filter(|one| self.selects(&one.row));
        if self.is_descending { Box::new(rows.rev()) } else { Box::new(rows) }
    }
}

/// Its methods block the calling thread.
#[derive(Clone)]
pub struct AudioReader {
    cluster: Cluster,
    runtime: Handle,
}

impl Cluster {
    /// Must be called within the node's runtime.
    pub fn audio(&self) -> AudioReader {
        AudioReader { cluster: self.clone(), runtime: Handle::current() }
    }
}

impl AudioReader {
    pub fn find(&self, view: &State, key: &AudioKey) -> io::Result<Option<FoundAudio>> {
        if let Some(found) = FoundAudio::in_state(view, key) {
            return Ok(Some(found));
        }
        for (at, bundle, contents) in AudioQuery::all_of(key.tenant, key.kind).bundles(view) {
            if (&contents.first_id..=&contents.last_id).contains(&&key.id)
                && let Some(found) =
                    self.of_bundle(view, at, bundle)?.into_iter().find(|one| one.row.id() == key.id)
            {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }

    /// The rows of a bundle, without those of an open erasure.
    pub fn of_bundle(&self, view: &State, key: BundleKey, bundle: &Bundle) -> io::Result<Vec<FoundAudio>> {
        let node = self.cluster.node();
        let local = bundle.contents.as_ref().map(|one| node.files.read(one.index)).transpose()?.flatten();
        let rows =
            local.map_or_else(|| self.runtime.block_on(node.bundle_rows(bundle)), |index| rows_in(&index))?;
        let kept = rows.into_iter().filter(|row| !row.is_hidden(view, key));
        Ok(kept.map(|row| FoundAudio { row, bundle: Some(key) }).collect())
    }

    /// Reads a bundle only when the list reaches it. An error ends the list.
    pub fn list<'a>(
        &'a self,
        view: &'a State,
        query: &'a AudioQuery,
    ) -> impl Iterator<Item = io::Result<FoundAudio>> + 'a {
        let mut unread = query.bundles(view);
        unread.sort_by(|(_, _, one), (_, _, other)| query.ends(other).0.cmp(query.ends(one).0));
        if query.is_descending {
            unread.reverse();
        }
        let (read, in_state) = (BTreeMap::new(), query.in_state(view).peekable());
        let (mut merge, mut has_failed) =
            (Merge { reader: self, view, query, unread, read, in_state }, false);
        std::iter::from_fn(move || {
            let next = if has_failed { None } else { merge.next().transpose() };
            has_failed |= matches!(next, Some(Err(_)));
            next
        })
    }
}

struct Merge<'a> {
    reader: &'a AudioReader,
    view: &'a State,
    query: &'a AudioQuery,
    /// The next one is last.
    unread: Vec<Unread<'a>>,
    read: BTreeMap<String, FoundAudio>,
    in_state: std::iter::Peekable<Box<dyn Iterator<Item = FoundAudio> + 'a>>,
}

impl Merge<'_> {
    /// A row in the state hides one with its ID in a bundle.
    fn next(&mut self) -> io::Result<Option<FoundAudio>> {
        let query = self.query;
        loop {
            let read =
                if query.is_descending { self.read.keys().next_back() } else { self.read.keys().next() };
            let in_state = self.in_state.peek().map(|one| one.row.id());
            let in_state = in_state.filter(|id| read.is_none_or(|read| !query.precedes(read, id)));
            let next_id = in_state.or(read.map(String::as_str));
            let is_reached = |first: &str| next_id.is_none_or(|id| !query.precedes(id, first));
            if let Some((key, bundle, _)) =
                self.unread.pop_if(|(_, _, contents)| is_reached(query.ends(contents).0))
            {
                let rows = self.reader.of_bundle(self.view, key, bundle)?.into_iter();
                self.read.extend(
                    rows.filter(|one| query.selects(&one.row)).map(|one| (one.row.id().to_owned(), one)),
                );
            } else if let Some(id) = in_state {
                self.read.remove(id);
                return Ok(self.in_state.next());
            } else {
                let next = if query.is_descending { self.read.pop_last() } else { self.read.pop_first() };
                return Ok(next.map(|(_, one)| one));
            }
        }
    }
}
