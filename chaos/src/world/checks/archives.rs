//! Every replica's archive has every record, and its hash chain ends at the head in the replicated state.

use tandem_encoding::encode;
use tandem_state::archive::{Stream, StreamHead};

use super::CheckResult;
use crate::world::history::History;
use crate::world::replica::Replica;

pub(super) fn equal_and_chained(history: &History, replicas: &[&Replica]) -> CheckResult {
    for stream in [Stream::Cdrs, Stream::Events, Stream::Audit, Stream::Ledger, Stream::Chat, Stream::Queues]
    {
        let expected: Vec<_> = history.archive().filter(|record| record.stream == stream).collect();
        let head = expected.iter().fold(StreamHead::default(), |head, record| head.after(&encode(*record)));
        for replica in replicas {
            if !replica.stream(stream).iter().eq(expected.iter().copied()) {
                return Err(format!("{stream:?} differ"));
            }
            if replica.state.archive.head(stream) != head {
                return Err(format!("the hash chain of {stream:?} does not end at its head"));
            }
        }
    }
    Ok(())
}
