//! Fault injection for connections between nodes, switchable at run time: partitions in one or both directions,
//! latency, packet loss and bandwidth limits. Test builds only.
//!
//! The layer sits between TCP and TLS. A partition stalls traffic as dropped packets do: neither side gets an error,
//! and new connections hang. A lost packet costs TCP's retransmission time. Each process is one node, so the fault
//! table is global.

use std::collections::{BTreeMap, VecDeque};
use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tandem_state::NodeId;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep};

use super::Link;

/// The faults on the link to one peer.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct LinkFault {
    /// Blocks traffic from the peer.
    pub cut_in: bool,
    /// Blocks traffic to the peer.
    pub cut_out: bool,
    /// Latency added to traffic from the peer.
    pub delay: Duration,
    /// The percentage of chunks from the peer that are lost once and retransmitted.
    pub loss_percent: u8,
    /// The inbound bandwidth in kbit/s; 0 means unlimited.
    pub rate_kbit: u32,
}

static FAULTS: LazyLock<Mutex<BTreeMap<NodeId, LinkFault>>> = LazyLock::new(Mutex::default);

fn faults() -> MutexGuard<'static, BTreeMap<NodeId, LinkFault>> {
    FAULTS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Changes the faults on the link to a node.
pub fn set_link_fault(node: NodeId, change: impl FnOnce(&mut LinkFault)) {
    change(faults().entry(node).or_default());
}

/// Clears all link faults.
pub fn heal_links() {
    faults().clear();
}

fn fault(node: NodeId) -> LinkFault {
    faults().get(&node).copied().unwrap_or_default()
}

/// The poll interval of a partitioned link.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// TCP's minimum retransmission timeout.
const RETRANSMIT_TIMEOUT: Duration = Duration::from_millis(200);
/// The limit on chunks in flight per connection.
const WAITING_MAX: usize = 64;

/// Waits until neither direction to the node is blocked, because connecting needs both.
pub(super) async fn until_unblocked(node: NodeId) {
    while fault(node).cut_in || fault(node).cut_out {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// The peer of a connection, once it is known.
#[derive(Clone, Default)]
pub(super) struct LinkPeer(Arc<AtomicU64>);

impl LinkPeer {
    pub(super) fn of(node: NodeId) -> LinkPeer {
        let peer = LinkPeer::default();
        peer.set(node);
        peer
    }

    pub(super) fn set(&self, node: NodeId) {
        self.0.store(node.0, Ordering::Relaxed);
    }

    /// Sets the peer to the first node with a faulty link that matches the predicate.
    pub(super) fn set_if_faulty(&self, is: impl Fn(NodeId) -> bool) {
        if let Some(node) = faults().keys().copied().find(|node| is(*node)) {
            self.set(node);
        }
    }

    fn fault(&self) -> LinkFault {
        fault(NodeId(self.0.load(Ordering::Relaxed)))
    }
}

/// Received bytes that are not yet delivered.
struct Chunk {
    due: Instant,
    bytes: Vec<u8>,
}

/// Wraps a connection for fault injection. On a simulated host, the simulated network injects the faults instead.
pub(super) fn wrap(stream: Box<dyn Link>, peer: LinkPeer) -> Box<dyn Link> {
    #[cfg(feature = "faults")]
    if tandem_storage::thread::is_simulated() {
        return stream;
    }
    Box::new(FaultyLink::wrap(stream, peer))
}

/// A connection with injected faults.
struct FaultyLink {
    stream: Box<dyn Link>,
    peer: LinkPeer,
    waiting: VecDeque<Chunk>,
    ended: bool,
    chunks: u64,
    timer: Pin<Box<Sleep>>,
}

impl FaultyLink {
    fn wrap(stream: Box<dyn Link>, peer: LinkPeer) -> FaultyLink {
        let timer = Box::pin(tokio::time::sleep(Duration::ZERO));
        FaultyLink { stream, peer, waiting: VecDeque::new(), ended: false, chunks: 0, timer }
    }

    fn poll_again<T>(&mut self, at: Instant, context: &mut Context<'_>) -> Poll<T> {
        self.timer.as_mut().reset(at);
        if self.timer.as_mut().poll(context).is_ready() {
            context.waker().wake_by_ref();
        }
        Poll::Pending
    }

    /// Reads the available bytes into the delay queue.
    fn fill_queue(&mut self, fault: LinkFault, context: &mut Context<'_>) -> io::Result<()> {
        while !self.ended && self.waiting.len() < WAITING_MAX {
            let mut storage = [0; 16 * 1024];
            let mut buffer = ReadBuf::new(&mut storage);
            let Poll::Ready(read) = Pin::new(&mut self.stream).poll_read(context, &mut buffer) else {
                return Ok(());
            };
            read?;
            let bytes = buffer.filled().to_vec();
            self.ended = bytes.is_empty();
            self.chunks += 1;
            let before = self.waiting.back().map(|chunk| chunk.due);
            let due = due(fault, bytes.len(), self.chunks, Instant::now(), before);
            self.waiting.push_back(Chunk { due, bytes });
        }
        Ok(())
    }

    fn deliver(&mut self, buffer: &mut ReadBuf<'_>) {
        let Some(chunk) = self.waiting.front_mut() else { return };
        let rest = chunk.bytes.split_off(chunk.bytes.len().min(buffer.remaining()));
        buffer.put_slice(&chunk.bytes);
        chunk.bytes = rest;
        if chunk.bytes.is_empty() {
            self.waiting.pop_front();
        }
    }
}

/// The delivery time of a chunk sent now. It is never before the previous chunk, because TCP preserves order.
fn due(fault: LinkFault, bytes: usize, number: u64, now: Instant, before: Option<Instant>) -> Instant {
    let bits = u64::try_from(bytes).unwrap_or(u64::MAX).saturating_mul(8);
    let wire = Duration::from_millis(bits.checked_div(u64::from(fault.rate_kbit)).unwrap_or(0));
    // Deterministic, so that each run loses the same chunks.
    let random = number.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
    let lost = random % 100 < u64::from(fault.loss_percent);
    let resent = if lost { RETRANSMIT_TIMEOUT } else { Duration::ZERO };
    before.map_or(now, |before| before.max(now)).max(now + fault.delay + resent) + wire
}

impl AsyncRead for FaultyLink {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let link = self.get_mut();
        let fault = link.peer.fault();
        if fault == LinkFault::default() && link.waiting.is_empty() && !link.ended {
            // A fault set while the link is idle takes effect with the next data.
            return Pin::new(&mut link.stream).poll_read(context, buffer);
        }
        if fault.cut_in {
            return link.poll_again(Instant::now() + POLL_INTERVAL, context);
        }
        link.fill_queue(fault, context)?;
        match link.waiting.front() {
            Some(chunk) if chunk.due <= Instant::now() => link.deliver(buffer),
            Some(chunk) => {
                let at = chunk.due;
                return link.poll_again(at, context);
            }
            None if link.ended => {}
            None => return Poll::Pending,
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for FaultyLink {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let link = self.get_mut();
        if link.peer.fault().cut_out {
            return link.poll_again(Instant::now() + POLL_INTERVAL, context);
        }
        Pin::new(&mut link.stream).poll_write(context, bytes)
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().stream).poll_flush(context)
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let link = self.get_mut();
        if link.peer.fault().cut_out {
            // The FIN would be dropped too, and shutdown waits for no reply.
            return Poll::Ready(Ok(()));
        }
        ready!(Pin::new(&mut link.stream).poll_shutdown(context))?;
        Poll::Ready(Ok(()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::{TcpListener, TcpStream};

    const HEALTHY: LinkFault =
        LinkFault { cut_in: false, cut_out: false, delay: Duration::ZERO, loss_percent: 0, rate_kbit: 0 };

    #[test]
    fn chunks_arrive_in_order_after_latency_retransmission_and_transmission_time() {
        let now = Instant::now();
        let ms = Duration::from_millis;
        assert_eq!(due(HEALTHY, 1000, 1, now, None), now);
        assert_eq!(due(LinkFault { delay: ms(50), ..HEALTHY }, 1000, 1, now, None), now + ms(50));
        assert_eq!(due(LinkFault { rate_kbit: 8, ..HEALTHY }, 1000, 1, now, None), now + ms(1000));
        assert_eq!(
            due(LinkFault { loss_percent: 100, ..HEALTHY }, 1000, 1, now, None),
            now + RETRANSMIT_TIMEOUT
        );
        assert_eq!(due(HEALTHY, 1000, 1, now, Some(now + ms(70))), now + ms(70));
    }

    async fn pair(node: NodeId) -> (FaultyLink, TcpStream) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (here, there) =
            tokio::join!(TcpStream::connect(listener.local_addr().unwrap()), listener.accept());
        (FaultyLink::wrap(Box::new(here.unwrap()), LinkPeer::of(node)), there.unwrap().0)
    }

    async fn receives(link: &mut FaultyLink) -> bool {
        let mut byte = [0];
        tokio::time::timeout(Duration::from_millis(60), link.read_exact(&mut byte)).await.is_ok()
    }

    #[tokio::test]
    async fn a_partitioned_link_stalls_until_it_is_healed() {
        // A node ID that no other test uses, because the fault table is global.
        let node = NodeId(0xfa17);
        let (mut link, mut far) = pair(node).await;
        far.write_all(b"ab").await.unwrap();
        assert!(receives(&mut link).await);
        set_link_fault(node, |fault| fault.cut_in = true);
        assert!(!receives(&mut link).await);
        link.write_all(b"x").await.unwrap();
        assert_eq!(far.read_u8().await.unwrap(), b'x');
        set_link_fault(node, |fault| *fault = LinkFault { cut_out: true, ..HEALTHY });
        assert!(receives(&mut link).await);
        let written = tokio::time::timeout(Duration::from_millis(60), link.write_all(b"y")).await;
        assert!(written.is_err());
        let passed = tokio::time::timeout(Duration::from_millis(60), until_unblocked(node)).await;
        assert!(passed.is_err());
        set_link_fault(node, |fault| *fault = HEALTHY);
        link.write_all(b"z").await.unwrap();
        assert_eq!(far.read_u8().await.unwrap(), b'z');
        until_unblocked(node).await;
    }
}
