//! Keeps several appends to one node in flight, so that an entry does not wait for the round trip of the one before it.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use futures_util::stream::{self, FuturesOrdered, Stream, StreamExt};
use tokio::time::Instant;

/// The receiver starts this many requests of a connection in their order, with room for a heartbeat.
const IN_FLIGHT_MAX: usize = crate::rpc::server::ORDERED_MAX - 4;
/// An append follows one that is in flight only after this time. On a fast link, appends thus share their entries.
const OVERLAP_AFTER: Duration = Duration::from_millis(2);
/// No link is this slow, so such an append has waited for a disk.
const STALL: Duration = Duration::from_millis(500);
/// How long a node gets one append at a time after a stall.
const RESTRAINT: Duration = Duration::from_secs(10);

/// The appends to one node.
///
/// A node applies entries before its own disk has them. With overlapping appends it would thus see its renewals in time
/// while its disk is full or stalls, and keep its lease.
#[derive(Default)]
pub(super) struct Pipeline {
    last_stall: Mutex<Option<Instant>>,
}

impl Pipeline {
    /// Sends each request, and yields the results in order, up to the first for which `goes_on` is false. `send` learns
    /// whether the request follows one that has no response yet.
    pub(super) fn run<Q, F: Future>(
        &self,
        input: impl Stream<Item = Q> + Unpin,
        send: impl Fn(Q, bool) -> F,
        goes_on: fn(&F::Output) -> bool,
    ) -> impl Stream<Item = F::Output> {
        let state = Some((input.fuse(), FuturesOrdered::new(), Instant::now(), send));
        stream::unfold(state, move |state| async move {
            let (mut input, mut in_flight, mut last_sent, send) = state?;
            loop {
                let is_idle = in_flight.is_empty();
                let has_room = in_flight.len() < self.in_flight_max() && !input.is_done();
                let next = async {
                    if !is_idle {
                        tokio::time::sleep_until(last_sent + OVERLAP_AFTER).await;
                    }
                    input.next().await
                };
                let request = tokio::select! {
                    biased;
                    Some(result) = in_flight.next() => {
                        let state = goes_on(&result).then_some((input, in_flight, last_sent, send));
                        return Some((result, state));
                    }
                    request = next, if has_room => request,
                    else => return None,
                };
                if let Some(request) = request {
                    in_flight.push_back(self.timed(send(request, !is_idle)));
                    last_sent = Instant::now();
                }
            }
        })
    }

    async fn timed<T>(&self, append: impl Future<Output = T>) -> T {
        let began = Instant::now();
        let result = append.await;
        if began.elapsed() >= STALL {
            *self.last_stall.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
        }
        result
    }

    fn in_flight_max(&self) -> usize {
        let last_stall = *self.last_stall.lock().unwrap_or_else(PoisonError::into_inner);
        if last_stall.is_some_and(|at| at.elapsed() < RESTRAINT) { 1 } else { IN_FLIGHT_MAX }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each request is its round trip in milliseconds, and 0 fails. Returns the results, and the time of the last.
    async fn run(pipeline: &Pipeline, requests: &[u64]) -> (Vec<(u64, bool)>, u128) {
        let (began, input) = (Instant::now(), stream::iter(requests.iter().copied()));
        let send = |ms: u64, overlaps: bool| async move {
            tokio::time::sleep(Duration::from_millis(ms)).await;
            (ms, overlaps)
        };
        (pipeline.run(input, send, |(ms, _)| *ms > 0).collect().await, began.elapsed().as_millis())
    }

    #[tokio::test(start_paused = true)]
    async fn appends_overlap_only_on_a_slow_link_and_their_results_keep_their_order() {
        assert_eq!(run(&Pipeline::default(), &[1, 1, 1]).await, (vec![(1, false); 3], 3));
        assert_eq!(
            run(&Pipeline::default(), &[30, 10, 30]).await,
            (vec![(30, false), (10, true), (30, true)], 34)
        );
        assert_eq!(run(&Pipeline::default(), &[30, 0, 30]).await, (vec![(30, false), (0, true)], 30));
    }

    #[tokio::test(start_paused = true)]
    async fn no_append_overlaps_for_a_while_after_one_has_waited_for_a_disk() {
        let pipeline = Pipeline::default();
        run(&pipeline, &[600]).await;
        assert_eq!(run(&pipeline, &[30, 30]).await, (vec![(30, false); 2], 60));
        tokio::time::sleep(RESTRAINT).await;
        assert_eq!(run(&pipeline, &[30, 30]).await, (vec![(30, false), (30, true)], 32));
    }
}
