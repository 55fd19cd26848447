//! The wire format of openraft's messages, as records.

use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderError,
    TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use tandem_encoding::Record;

use super::records::{ENVELOPE_BYTES, EntryRecord, LogIdRecord, VoteRecord};
use super::{Types, Vote};

/// [`AppendEntriesRequest`].
#[derive(Debug, Record)]
pub(crate) struct Append {
    #[n(1)]
    vote: VoteRecord,
    #[n(2)]
    previous: Option<LogIdRecord>,
    #[n(3)]
    entries: Vec<EntryRecord>,
    #[n(4)]
    committed: Option<LogIdRecord>,
}

/// [`AppendResult`].
#[derive(Debug, Record)]
pub(crate) enum Appended {
    #[n(1)]
    All,
    #[n(2)]
    UpTo(#[n(1)] Option<LogIdRecord>),
    #[n(3)]
    Conflict,
    #[n(4)]
    HigherVote(#[n(1)] VoteRecord),
}

/// [`VoteRequest`].
#[derive(Debug, Record)]
pub(crate) struct RequestVote {
    #[n(1)]
    vote: VoteRecord,
    #[n(2)]
    last: Option<LogIdRecord>,
    #[n(3)]
    is_transfer: bool,
    #[n(4)]
    transfer_from: Option<VoteRecord>,
}

/// [`VoteResponse`].
#[derive(Debug, Record)]
pub(crate) struct Voted {
    #[n(1)]
    vote: VoteRecord,
    #[n(2)]
    is_granted: bool,
    #[n(3)]
    last: Option<LogIdRecord>,
}

/// [`TransferLeaderRequest`].
#[derive(Debug, Record)]
pub(crate) struct Transfer {
    #[n(1)]
    from: VoteRecord,
    #[n(2)]
    to: u64,
    #[n(3)]
    last: Option<LogIdRecord>,
}

/// [`TransferLeaderResponse`].
#[derive(Debug, Record)]
pub(crate) enum Transferred {
    #[n(1)]
    Taken,
    #[n(2)]
    VoteChanged {
        #[n(1)]
        expected: VoteRecord,
        #[n(2)]
        actual: VoteRecord,
    },
    #[n(3)]
    NotFlushed {
        #[n(1)]
        expected: Option<LogIdRecord>,
        #[n(2)]
        actual: Option<LogIdRecord>,
    },
}

impl Append {
    /// The buffer size for encoding this request.
    pub(super) fn size_hint(&self) -> usize {
        ENVELOPE_BYTES + self.entries.iter().map(EntryRecord::size_hint).sum::<usize>()
    }
}

impl From<&AppendEntriesRequest<Types>> for Append {
    fn from(request: &AppendEntriesRequest<Types>) -> Self {
        Append {
            vote: request.vote.into(),
            previous: request.prev_log_id.map(Into::into),
            entries: request.entries.iter().map(Into::into).collect(),
            committed: request.leader_commit.map(Into::into),
        }
    }
}

impl From<Append> for AppendEntriesRequest<Types> {
    fn from(Append { vote, previous, entries, committed }: Append) -> Self {
        AppendEntriesRequest {
            vote: vote.into(),
            prev_log_id: previous.map(Into::into),
            entries: entries.into_iter().map(Into::into).collect(),
            leader_commit: committed.map(Into::into),
        }
    }
}

/// A node appends all entries of a request or none.
impl From<AppendResult<Types>> for Appended {
    fn from(result: AppendResult<Types>) -> Self {
        match result {
            Ok(_) => Appended::All,
            Err(AppendError::Conflict { .. }) => Appended::Conflict,
            Err(AppendError::HigherVote(vote)) => Appended::HigherVote(vote.into()),
        }
    }
}

impl Appended {
    /// The result of `request`. `None` is a conflict with a request that names no previous entry, which cannot be.
    pub(super) fn into_result(self, request: &AppendEntriesRequest<Types>) -> Option<AppendResult<Types>> {
        Some(match self {
            Appended::All => Ok(request.last_log_id()),
            Appended::UpTo(last) => Ok(last.map(Into::into)),
            Appended::Conflict => Err(AppendError::Conflict { log_id: request.prev_log_id?, hint: None }),
            Appended::HigherVote(vote) => Err(AppendError::HigherVote(vote.into())),
        })
    }
}

impl From<&VoteRequest<Types>> for RequestVote {
    fn from(request: &VoteRequest<Types>) -> Self {
        RequestVote {
            vote: request.vote.into(),
            last: request.last_log_id.map(Into::into),
            is_transfer: request.leadership_transfer_from.is_some(),
            transfer_from: request.leadership_transfer_from.map(Into::into),
        }
    }
}

impl RequestVote {
    /// The request for a voter whose vote is `own`. An older release does not say which leader transferred its
    /// leadership, so its transfer counts as one from the leader of the term before the candidate's.
    pub(crate) fn into_request(self, own: Vote) -> VoteRequest<Types> {
        let vote = Vote::from(self.vote);
        let is_next_term = vote.leader_id.term.checked_sub(1) == Some(own.leader_id.term);
        let assumed = (self.is_transfer && is_next_term).then_some(own);
        let leadership_transfer_from = self.transfer_from.map(Into::into).or(assumed);
        VoteRequest { vote, last_log_id: self.last.map(Into::into), leadership_transfer_from }
    }
}

impl From<VoteResponse<Types>> for Voted {
    fn from(response: VoteResponse<Types>) -> Self {
        let VoteResponse { vote, vote_granted, last_log_id } = response;
        Voted { vote: vote.into(), is_granted: vote_granted, last: last_log_id.map(Into::into) }
    }
}

impl From<Voted> for VoteResponse<Types> {
    fn from(Voted { vote, is_granted, last }: Voted) -> Self {
        VoteResponse { vote: vote.into(), vote_granted: is_granted, last_log_id: last.map(Into::into) }
    }
}

impl From<&TransferLeaderRequest<Types>> for Transfer {
    fn from(request: &TransferLeaderRequest<Types>) -> Self {
        Transfer {
            from: (*request.from_leader()).into(),
            to: *request.to_node_id(),
            last: request.last_log_id().copied().map(Into::into),
        }
    }
}

impl From<Transfer> for TransferLeaderRequest<Types> {
    fn from(Transfer { from, to, last }: Transfer) -> Self {
        TransferLeaderRequest::new(from.into(), to, last.map(Into::into))
    }
}

impl From<TransferLeaderResponse<Types>> for Transferred {
    fn from(response: TransferLeaderResponse<Types>) -> Self {
        match response {
            Ok(()) => Transferred::Taken,
            Err(TransferLeaderError::VoteChanged { expected, actual }) => {
                Transferred::VoteChanged { expected: expected.into(), actual: actual.into() }
            }
            Err(TransferLeaderError::LogNotFlushed { expected, actual }) => {
                Transferred::NotFlushed { expected: expected.map(Into::into), actual: actual.map(Into::into) }
            }
        }
    }
}

impl From<Transferred> for TransferLeaderResponse<Types> {
    fn from(record: Transferred) -> Self {
        match record {
            Transferred::Taken => Ok(()),
            Transferred::VoteChanged { expected, actual } => {
                Err(TransferLeaderError::VoteChanged { expected: expected.into(), actual: actual.into() })
            }
            Transferred::NotFlushed { expected, actual } => {
                let (expected, actual) = (expected.map(Into::into), actual.map(Into::into));
                Err(TransferLeaderError::LogNotFlushed { expected, actual })
            }
        }
    }
}

/// A snapshot response carries only a vote.
impl From<SnapshotResponse<Types>> for VoteRecord {
    fn from(response: SnapshotResponse<Types>) -> Self {
        response.vote.into()
    }
}

impl From<VoteRecord> for SnapshotResponse<Types> {
    fn from(vote: VoteRecord) -> Self {
        SnapshotResponse::new(vote.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(term: u64, transfer_from: Option<Vote>) -> RequestVote {
        let vote = Vote::new(term, 2);
        RequestVote::from(&VoteRequest { vote, last_log_id: None, leadership_transfer_from: transfer_from })
    }

    #[test]
    fn a_transfer_names_the_leader_that_began_it() {
        let (old, own) = (Vote::new_committed(3, 1), Vote::new_committed(3, 3));
        assert_eq!(request(4, Some(old)).into_request(own).leadership_transfer_from, Some(old));
        assert_eq!(request(4, None).into_request(own).leadership_transfer_from, None);
    }

    #[test]
    fn an_older_releases_transfer_counts_only_for_the_next_term() {
        let own = Vote::new_committed(3, 1);
        let from = |term| RequestVote { is_transfer: true, ..request(term, None) }.into_request(own);
        assert_eq!(from(4).leadership_transfer_from, Some(own));
        assert_eq!(from(3).leadership_transfer_from, None);
    }
}
