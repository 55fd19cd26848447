//! The wire format of openraft's messages, as records.

use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, TransferLeaderError,
    TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use tandem_encoding::Record;

use super::Types;
use super::records::{ENVELOPE_BYTES, EntryRecord, LogIdRecord, VoteRecord};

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

/// [`AppendEntriesResponse`].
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

impl From<AppendEntriesResponse<Types>> for Appended {
    fn from(response: AppendEntriesResponse<Types>) -> Self {
        match response {
            AppendEntriesResponse::Success => Appended::All,
            AppendEntriesResponse::PartialSuccess(last) => Appended::UpTo(last.map(Into::into)),
            AppendEntriesResponse::Conflict => Appended::Conflict,
            AppendEntriesResponse::HigherVote(vote) => Appended::HigherVote(vote.into()),
        }
    }
}

impl From<Appended> for AppendEntriesResponse<Types> {
    fn from(record: Appended) -> Self {
        match record {
            Appended::All => AppendEntriesResponse::Success,
            Appended::UpTo(last) => AppendEntriesResponse::PartialSuccess(last.map(Into::into)),
            Appended::Conflict => AppendEntriesResponse::Conflict,
            Appended::HigherVote(vote) => AppendEntriesResponse::HigherVote(vote.into()),
        }
    }
}

impl From<&VoteRequest<Types>> for RequestVote {
    fn from(request: &VoteRequest<Types>) -> Self {
        let last = request.last_log_id.map(Into::into);
        RequestVote { vote: request.vote.into(), last, is_transfer: request.leadership_transfer }
    }
}

impl From<RequestVote> for VoteRequest<Types> {
    fn from(RequestVote { vote, last, is_transfer }: RequestVote) -> Self {
        let mut request = VoteRequest::new(vote.into(), last.map(Into::into));
        request.leadership_transfer = is_transfer;
        request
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
