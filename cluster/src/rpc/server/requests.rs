//! Requests that await their response.
//!
//! Most run in a task of their own. Appends and proposals arrive with every log entry, and only wait for another task's
//! reply. The connection's task polls those itself, which saves a task switch in each direction.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};

use bytes::Bytes;
use futures_util::FutureExt;
use tokio::sync::{OwnedSemaphorePermit, mpsc};

use super::ResponseFuture;
use crate::rpc::Method;
use crate::rpc::wire::{Frame, Kind};

/// Each wake-up of the connection polls all of its inline requests, so further ones get a task.
pub(crate) const INLINE_MAX: usize = 16;

/// Resolves to the response frame.
pub(super) struct Request {
    pub(super) id: u64,
    pub(super) method: Method,
    pub(super) response: ResponseFuture,
    pub(super) _slot: OwnedSemaphorePermit,
}

impl Future for Request {
    type Output = Frame;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Frame> {
        let (kind, payload) = match std::task::ready!(self.response.as_mut().poll(context)) {
            Ok(payload) => (Kind::Done, payload),
            Err(why) => (Kind::Failed, Bytes::from(why)),
        };
        Poll::Ready(Frame { kind, id: self.id, method: self.method.byte(), payload })
    }
}

/// One connection's requests. [`Requests::start`] and [`Requests::next_inline`] must run in the same task.
pub(super) struct Requests {
    /// Not `FuturesUnordered`, which wakes its own task after it has polled a new future.
    inline: Mutex<Vec<Request>>,
    /// Takes the responses that [`Requests::next_inline`] does not return.
    responses: mpsc::Sender<Frame>,
}

impl Requests {
    pub(super) fn new(responses: mpsc::Sender<Frame>) -> Requests {
        Requests { inline: Mutex::default(), responses }
    }

    /// Starts a request. An inline one is cancelled when the connection closes, and its sender retries it.
    pub(super) async fn start(&self, mut request: Request) {
        let is_inline =
            matches!(request.method, Method::Append | Method::Propose) && self.inline().len() < INLINE_MAX;
        if !is_inline {
            let responses = self.responses.clone();
            tokio::spawn(async move {
                let frame = (&mut request).await;
                let _ = responses.send(frame).await;
            });
            return;
        }
        // The first poll hands the request over, and registers this task for the reply.
        let polled = poll_fn(|context| Poll::Ready(request.poll_unpin(context))).await;
        match polled {
            Poll::Ready(frame) => drop(self.responses.send(frame).await),
            Poll::Pending => self.inline().push(request),
        }
    }

    /// The next response to an inline request. Cancel safe.
    pub(super) async fn next_inline(&self) -> Frame {
        poll_fn(|context| self.poll_inline(context)).await
    }

    fn poll_inline(&self, context: &mut Context<'_>) -> Poll<Frame> {
        let mut inline = self.inline();
        let done =
            inline.iter_mut().enumerate().find_map(|(at, request)| match request.poll_unpin(context) {
                Poll::Ready(frame) => Some((at, frame)),
                Poll::Pending => None,
            });
        let Some((at, frame)) = done else { return Poll::Pending };
        inline.remove(at);
        Poll::Ready(frame)
    }

    fn inline(&self) -> MutexGuard<'_, Vec<Request>> {
        self.inline.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use tokio::sync::{Semaphore, oneshot};

    use super::*;

    type Reply = oneshot::Sender<Result<Bytes, String>>;

    fn request(id: u64, method: Method, slots: &Arc<Semaphore>) -> (Request, Reply) {
        let (reply, response): (Reply, _) = oneshot::channel();
        let response: ResponseFuture = Box::pin(async move { response.await.unwrap() });
        (Request { id, method, response, _slot: Arc::clone(slots).try_acquire_owned().unwrap() }, reply)
    }

    #[tokio::test]
    async fn a_heartbeat_overtakes_an_append_that_waits_for_the_disk() {
        let (responses, _to_write) = mpsc::channel(1);
        let (requests, slots) = (Requests::new(responses), Arc::new(Semaphore::new(2)));
        let (append, flushed) = request(1, Method::Append, &slots);
        let (heartbeat, accepted) = request(2, Method::Append, &slots);
        requests.start(append).await;
        requests.start(heartbeat).await;
        accepted.send(Ok(Bytes::new())).unwrap();
        let frame = requests.next_inline().await;
        assert_eq!((frame.id, frame.kind, slots.available_permits()), (2, Kind::Done, 1));
        flushed.send(Err("stopped".to_owned())).unwrap();
        let frame = requests.next_inline().await;
        assert_eq!((frame.id, frame.kind, slots.available_permits()), (1, Kind::Failed, 2));
    }

    #[tokio::test]
    async fn immediate_responses_other_methods_and_excess_requests_use_the_channel() {
        let (responses, mut to_write) = mpsc::channel(1);
        let (requests, slots) = (Requests::new(responses), Arc::new(Semaphore::new(100)));
        let (immediate, reply) = request(1, Method::Append, &slots);
        reply.send(Ok(Bytes::new())).unwrap();
        requests.start(immediate).await;
        assert_eq!(to_write.recv().await.unwrap().id, 1);

        let mut waiting = Vec::new();
        for (id, method) in [(2, Method::Call), (3, Method::Propose)] {
            let (spawned, reply) = request(id, method, &slots);
            requests.start(spawned).await;
            reply.send(Ok(Bytes::new())).unwrap();
            assert_eq!(to_write.recv().await.unwrap().id, id);
            while waiting.len() < INLINE_MAX {
                let (inline, reply) = request(0, Method::Propose, &slots);
                requests.start(inline).await;
                waiting.push(reply);
            }
        }
    }
}
