//! A TCP proxy between nodes that breaks each connection after a number of bytes.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

pub(crate) struct BreakingProxy {
    address: SocketAddr,
    target: watch::Sender<Option<SocketAddr>>,
    counters: Arc<Counters>,
}

#[derive(Default)]
struct Counters {
    bytes: AtomicU64,
    breaks: AtomicU64,
}

impl BreakingProxy {
    /// A proxy whose target is set later. It breaks each connection after forwarding `bytes` to the target.
    pub(crate) async fn that_breaks_after(bytes: u64) -> BreakingProxy {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let (target, counters) = (watch::Sender::new(None), Arc::<Counters>::default());
        let (to, counts) = (target.subscribe(), Arc::clone(&counters));
        tokio::spawn(async move {
            while let Ok((from, _)) = listener.accept().await {
                tokio::spawn(relay(from, to.clone(), bytes, Arc::clone(&counts)));
            }
        });
        BreakingProxy { address, target, counters }
    }

    pub(crate) fn address(&self) -> SocketAddr {
        self.address
    }

    pub(crate) fn set_target(&self, target: SocketAddr) {
        self.target.send_replace(Some(target));
    }

    /// The bytes forwarded to the target, and the number of broken connections.
    pub(crate) fn stats(&self) -> (u64, u64) {
        (self.counters.bytes.load(Ordering::Relaxed), self.counters.breaks.load(Ordering::Relaxed))
    }
}

async fn relay(
    from: TcpStream,
    mut to: watch::Receiver<Option<SocketAddr>>,
    bytes: u64,
    counters: Arc<Counters>,
) {
    let target = match to.wait_for(Option::is_some).await {
        Ok(target) => target.expect("waited for"),
        Err(_) => return,
    };
    let Ok(there) = TcpStream::connect(target).await else { return };
    let (mut from, mut back) = from.into_split();
    let (mut answers, mut there) = there.into_split();
    let forth = async {
        let (mut left, mut buffer) = (bytes, [0; 4096]);
        while let Ok(count @ 1..) = from.read(&mut buffer).await {
            if there.write_all(&buffer[..count]).await.is_err() {
                return;
            }
            counters.bytes.fetch_add(count as u64, Ordering::Relaxed);
            left = left.saturating_sub(count as u64);
            if left == 0 {
                counters.breaks.fetch_add(1, Ordering::Relaxed);
                return;
            }
        }
    };
    tokio::select! {
        () = forth => {}
        _ = tokio::io::copy(&mut answers, &mut back) => {}
    }
}
