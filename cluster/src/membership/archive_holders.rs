//! Finds out which nodes have the complete archive, before a learner is promoted or a voter is removed.
//!
//! A node answers by reading every record and verifying the hash chain ([`Archive`](crate::Archive) remembers how far
//! it has verified). A lost or corrupt file is therefore noticed while other nodes still have it.

use std::time::Duration;

use tandem_encoding::encode;
use tandem_state::NodeId;
use tandem_state::archive::StreamHead;
use tandem_storage::archive::STILL_VERIFYING;
use tandem_storage::archive::record::STREAMS;

use crate::node::Node;
use crate::rpc::Method;
use crate::rpc::service::Pong;
use crate::version::read_message;

/// A node's verified stream heads, or why it cannot report them. An older release reports fewer streams.
pub(crate) type ArchiveHeads = Result<Vec<StreamHead>, String>;

/// How long a node waits to catch up, and then for the verification, before it answers.
const WAIT: Duration = Duration::from_secs(4);
const TIMEOUT: Duration = Duration::from_secs(8);

impl Node {
    /// Waits until this node has applied `position`, then verifies its archive.
    pub(crate) async fn local_archive_heads(&self, position: u64) -> ArchiveHeads {
        if !self.wait_applied(position, WAIT).await {
            return Err(format!("has not applied position {position} yet"));
        }
        let archive = self.archive.clone();
        let check = tokio::task::spawn_blocking(move || archive.shared.verify());
        match tokio::time::timeout(WAIT, check).await {
            Ok(Ok(checked)) => checked.map(Vec::from),
            Ok(Err(error)) => Err(error.to_string()),
            Err(_) => Err(STILL_VERIFYING.to_owned()),
        }
    }

    async fn archive_heads_of(&self, id: NodeId, position: u64) -> ArchiveHeads {
        if id == self.id() {
            return self.local_archive_heads(position).await;
        }
        let answer = self.peers.call(id, Method::ArchiveHeads, encode(&position).into(), TIMEOUT).await;
        read_message::<ArchiveHeads>(&answer.map_err(|e| e.to_string())?).map_err(|e| e.to_string())?
    }

    /// Why node `id` does not have the complete archive, compared with this node's state. `None` if it does.
    pub(crate) async fn archive_defect(&self, id: NodeId) -> Option<String> {
        let view = self.shared.view.load_full();
        let heads = match self.archive_heads_of(id, view.position).await {
            Ok(heads) => heads,
            Err(why) => return Some(why),
        };
        STREAMS.into_iter().zip(heads).find_map(|(stream, head)| {
            let wanted = view.archive.head(stream);
            lacking(head, wanted).map(|what| format!("{stream:?}: {what}"))
        })
    }

    /// Why a learner cannot be promoted. One that fetches the history can, because a further voter loses no copy.
    pub(crate) async fn archive_blocks_promotion(&self, id: NodeId, pong: &Pong) -> Option<String> {
        if pong.missing_records > 0 { None } else { self.archive_defect(id).await }
    }

    /// Why a learner cannot be removed: it may have the last copy of the history.
    pub(crate) async fn history_blocks_removal(&self, leaving: NodeId) -> Option<String> {
        let is_whole = |pong: Pong| pong.missing_records == 0 && pong.joining.is_none();
        for id in [self.id()].into_iter().chain(self.others()).filter(|id| *id != leaving) {
            if self.ping(id).await.is_some_and(is_whole) {
                return None;
            }
        }
        Some(
            "no other reachable node has the whole history: start it again, until one has fetched that"
                .to_owned(),
        )
    }

    /// Why a voter cannot be removed: fewer than a majority of the remaining voters have the complete archive.
    pub(crate) async fn archive_blocks_removal(&self, leaving: NodeId) -> Option<String> {
        let voters: Vec<NodeId> = self.metrics().membership_config.voter_ids().map(NodeId).collect();
        let staying: Vec<NodeId> = voters.into_iter().filter(|id| *id != leaving).collect();
        let requests = staying.iter().map(|id| async { (*id, self.archive_defect(*id).await) });
        let lacking: Vec<String> = futures_util::future::join_all(requests)
            .await
            .into_iter()
            .filter_map(|(id, lacks)| {
                Some(format!("{}: {}", self.name_of(&self.shared.view.load(), id), lacks?))
            })
            .collect();
        let (holders, needed) = (staying.len() - lacking.len(), staying.len() / 2 + 1);
        (holders < needed).then(|| {
            format!(
                "the archive is whole on {holders} of the {} voters that would stay, and {needed} are needed; {}",
                staying.len(),
                lacking.join("; ")
            )
        })
    }
}

/// Extra records are fine: the node has applied more since, and it verifies each record's hash chain as it does.
fn lacking(head: StreamHead, wanted: StreamHead) -> Option<String> {
    if head.count < wanted.count {
        return Some(format!("it has {} of {} records", head.count, wanted.count));
    }
    (head.count == wanted.count && head.chain != wanted.chain)
        .then(|| "the records differ from the cluster's".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn head(count: u64, byte: u8) -> StreamHead {
        StreamHead { count, chain: [byte; 32] }
    }

    #[test]
    fn missing_or_different_records_are_a_defect_but_extra_records_are_not() {
        assert_eq!(lacking(head(2, 1), head(3, 2)), Some("it has 2 of 3 records".to_owned()));
        assert_eq!(lacking(head(3, 1), head(3, 2)), Some("the records differ from the cluster's".to_owned()));
        assert_eq!(lacking(head(3, 2), head(3, 2)), None);
        assert_eq!(lacking(head(4, 9), head(3, 2)), None);
    }
}
