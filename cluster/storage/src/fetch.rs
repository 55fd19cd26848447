//! Fetches the archive records that a snapshot requires from peers, and verifies them against the hash chain. A few are
//! fetched before the snapshot is installed, and a long history afterwards, by the cluster's `history`.

use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

use tandem_state::archive::{Stream, StreamHead};
use tandem_state::{NodeId, State};

use crate::archive::ArchiveError;
use crate::archive::record::{STREAMS, StoredRecord};
use crate::archive::store::ArchiveStore;
use crate::legacy;

/// A peer's pending response.
pub type Fetched<'a> = Pin<Box<dyn Future<Output = Vec<StoredRecord>> + Send + 'a>>;

/// A source of missing records.
pub trait Fetch: Send + Sync {
    /// The peers to ask, the best first.
    fn peers(&self) -> Vec<NodeId>;

    /// Requests the records of `stream` from `seq` on. The response may be short, empty or wrong.
    fn records(&self, peer: NodeId, stream: Stream, seq: u64) -> Fetched<'_>;

    /// The most records that are fetched before a snapshot is installed.
    fn history_first_max(&self) -> u64 {
        u64::MAX
    }

    /// Reports how many of the required records are present.
    fn progress(&self, _have: u64, _of: u64) {}

    /// Whether the node is shutting down, which ends the wait for peers.
    fn stopping(&self) -> bool;
}

/// Brings each stream's head to that of a snapshot's state.
pub async fn reach(fetch: &dyn Fetch, archive: &mut ArchiveStore, state: &State) -> Result<(), ArchiveError> {
    let missing = |stream| state.archive.count(stream).saturating_sub(archive.head(stream).count);
    if STREAMS.into_iter().map(missing).sum::<u64>() > fetch.history_first_max()
        && !legacy::fetches_history_first(state)
    {
        archive.skip_to(state).await?;
    }
    for stream in STREAMS {
        complete(fetch, archive, stream, state.archive.head(stream)).await?;
    }
    Ok(())
}

/// The records that follow `head`, up to `wanted`, from the first peer that has any.
pub async fn next_records(
    fetch: &dyn Fetch,
    stream: Stream,
    head: StreamHead,
    wanted: StreamHead,
) -> Option<Vec<StoredRecord>> {
    for peer in fetch.peers() {
        if let Some(records) = verified_records(head, fetch.records(peer, stream, head.count).await, wanted) {
            return Some(records);
        }
    }
    None
}

/// Fetches records of `stream` until its head reaches `wanted`. Retries until the node stops, because peers may be down
/// for a while.
async fn complete(
    fetch: &dyn Fetch,
    archive: &mut ArchiveStore,
    stream: Stream,
    wanted: StreamHead,
) -> Result<(), ArchiveError> {
    let mut pause = Duration::from_millis(50);
    loop {
        let head = archive.head(stream);
        fetch.progress(head.count, wanted.count);
        if head.count > wanted.count {
            // This node applied entries beyond the snapshot earlier. `apply` skips records that are already stored.
            return Ok(());
        }
        if head.count == wanted.count {
            return if head.chain == wanted.chain { Ok(()) } else { Err(diverged(stream)) };
        }
        match next_records(fetch, stream, head, wanted).await {
            Some(records) => {
                archive.append_fetched(stream, records)?;
                pause = Duration::from_millis(50);
            }
            None if fetch.stopping() => {
                return Err(ArchiveError::Storage("stopped while the archive was being fetched".into()));
            }
            None => {
                tracing::warn!(
                    ?stream,
                    have = head.count,
                    wanted = wanted.count,
                    "no peer has the missing records"
                );
                tokio::time::sleep(pause).await;
                pause = (pause * 2).min(Duration::from_secs(2));
            }
        }
    }
}

fn diverged(stream: Stream) -> ArchiveError {
    ArchiveError::Storage(format!(
        "this node's {stream:?} have diverged: remove it and join as a new node (deploy/runbooks/disk-rot.md)"
    ))
}

/// The records up to `wanted`, if their hash chain is valid.
fn verified_records(
    mut head: StreamHead,
    mut records: Vec<StoredRecord>,
    wanted: StreamHead,
) -> Option<Vec<StoredRecord>> {
    let missing = usize::try_from(wanted.count.saturating_sub(head.count)).unwrap_or(usize::MAX);
    records.truncate(missing);
    for stored in &records {
        head = stored.follow(head)?;
    }
    // A peer's floor may be beyond the wanted head.
    let matches_head = head.count != wanted.count || head.chain == wanted.chain;
    (matches_head && !records.is_empty()).then_some(records)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chained(records: &[&[u8]]) -> (Vec<StoredRecord>, StreamHead) {
        let mut head = StreamHead::default();
        let mut stored = Vec::new();
        for record in records {
            head = head.after(record);
            stored.push(StoredRecord::new(head.chain, record));
        }
        (stored, head)
    }

    #[test]
    fn records_whose_chain_reaches_the_wanted_head_are_accepted() {
        let (records, head) = chained(&[b"a", b"b"]);
        assert_eq!(verified_records(StreamHead::default(), records, head).map(|r| r.len()), Some(2));
    }

    #[test]
    fn records_beyond_the_wanted_head_are_left_out() {
        let (records, _) = chained(&[b"a", b"b", b"c"]);
        let (_, head) = chained(&[b"a", b"b"]);
        assert_eq!(verified_records(StreamHead::default(), records, head).map(|r| r.len()), Some(2));
    }

    #[test]
    fn a_modified_record_or_a_different_history_is_rejected() {
        let (mut records, head) = chained(&[b"a", b"b"]);
        if let Some(last) = records.last_mut() {
            last.0.push(0);
        }
        assert!(verified_records(StreamHead::default(), records, head).is_none());
        let (other, _) = chained(&[b"a", b"x"]);
        assert!(verified_records(StreamHead::default(), other, head).is_none());
    }
}
