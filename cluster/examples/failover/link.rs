//! The network path to a node: direct, or through a TCP proxy that adds latency.

use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::time::{Duration, Instant};

/// A node's listen address and the optional proxy in front of it.
pub(crate) struct Link {
    delay: Duration,
    inner: SocketAddr,
    outer: SocketAddr,
    open: Option<Arc<AtomicBool>>,
}

impl Link {
    pub(crate) fn new(delay: Duration) -> io::Result<Link> {
        let inner = free()?;
        let outer = if delay.is_zero() { inner } else { free()? };
        Ok(Link { delay, inner, outer, open: None })
    }

    /// The node's listen address.
    pub(crate) fn inner(&self) -> SocketAddr {
        self.inner
    }

    /// The address that peers connect to.
    pub(crate) fn outer(&self) -> SocketAddr {
        self.outer
    }

    pub(crate) fn open(&mut self) -> io::Result<()> {
        if self.delay.is_zero() {
            return Ok(());
        }
        let listener = TcpListener::bind(self.outer)?;
        let open = Arc::new(AtomicBool::new(true));
        self.open = Some(Arc::clone(&open));
        let (inner, delay) = (self.inner, self.delay);
        std::thread::spawn(move || {
            for taken in listener.incoming() {
                if !open.load(Ordering::Acquire) {
                    return;
                }
                let Ok(taken) = taken else { continue };
                // If the node is not listening yet, the client sees its connection close.
                let _ = forward(taken, inner, delay);
            }
        });
        Ok(())
    }

    /// Stops the proxy, so that new connections are refused.
    pub(crate) fn close(&mut self) {
        if let Some(open) = self.open.take() {
            open.store(false, Ordering::Release);
            // Wakes the accept loop so that it exits. A refused connection is fine.
            let _ = TcpStream::connect(self.outer);
        }
    }
}

/// A free port. Assumes that nothing else binds ports on this address during the benchmark.
fn free() -> io::Result<SocketAddr> {
    TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()
}

fn forward(taken: TcpStream, inner: SocketAddr, delay: Duration) -> io::Result<()> {
    let node = TcpStream::connect(inner)?;
    taken.set_nodelay(true)?;
    node.set_nodelay(true)?;
    carry(taken.try_clone()?, node.try_clone()?, delay);
    carry(node, taken, delay);
    Ok(())
}

/// Relays one direction of a connection, delaying each chunk and the EOF.
fn carry(mut from: TcpStream, mut to: TcpStream, delay: Duration) {
    let (pieces, late) = mpsc::sync_channel::<(Instant, Vec<u8>)>(4096);
    std::thread::spawn(move || {
        let mut buffer = vec![0; 64 * 1024];
        while let Ok(length) = from.read(&mut buffer) {
            let piece = buffer.get(..length).unwrap_or_default().to_vec();
            if pieces.send((Instant::now() + delay, piece)).is_err() || length == 0 {
                return;
            }
        }
    });
    std::thread::spawn(move || {
        for (due, piece) in late {
            std::thread::sleep(due.saturating_duration_since(Instant::now()));
            if piece.is_empty() || to.write_all(&piece).is_err() {
                break;
            }
        }
        // Shut down both directions, so that the reader of this socket notices too.
        let _ = to.shutdown(Shutdown::Both);
    });
}
