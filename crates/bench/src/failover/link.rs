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
    listen: SocketAddr,
    advertise: SocketAddr,
    open: Option<Arc<AtomicBool>>,
}

impl Link {
    pub(crate) fn new(delay: Duration) -> io::Result<Link> {
        let listen = free_port()?;
        let advertise = if delay.is_zero() { listen } else { free_port()? };
        Ok(Link { delay, listen, advertise, open: None })
    }

    /// The node's listen address.
    pub(crate) fn listen(&self) -> SocketAddr {
        self.listen
    }

    /// The address that peers connect to.
    pub(crate) fn advertise(&self) -> SocketAddr {
        self.advertise
    }

    pub(crate) fn open(&mut self) -> io::Result<()> {
        if self.delay.is_zero() {
            return Ok(());
        }
        let listener = TcpListener::bind(self.advertise)?;
        let open = Arc::new(AtomicBool::new(true));
        self.open = Some(Arc::clone(&open));
        let (inner, delay) = (self.listen, self.delay);
        std::thread::spawn(move || {
            for client in listener.incoming() {
                if !open.load(Ordering::Acquire) {
                    return;
                }
                let Ok(client) = client else { continue };
                // If the node is not listening yet, the client sees its connection close.
                let _ = forward(client, inner, delay);
            }
        });
        Ok(())
    }

    /// Stops the proxy, so that new connections are refused.
    pub(crate) fn close(&mut self) {
        if let Some(open) = self.open.take() {
            open.store(false, Ordering::Release);
            // Wakes the accept loop so that it exits. A refused connection is fine.
            let _ = TcpStream::connect(self.advertise);
        }
    }
}

/// A free port. Assumes that nothing else binds ports on this address during the benchmark.
fn free_port() -> io::Result<SocketAddr> {
    TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()
}

fn forward(client: TcpStream, inner: SocketAddr, delay: Duration) -> io::Result<()> {
    let node = TcpStream::connect(inner)?;
    client.set_nodelay(true)?;
    node.set_nodelay(true)?;
    relay(client.try_clone()?, node.try_clone()?, delay);
    relay(node, client, delay);
    Ok(())
}

/// Relays one direction of a connection, delaying each chunk and the EOF.
fn relay(mut from: TcpStream, mut to: TcpStream, delay: Duration) {
    let (chunks, delayed) = mpsc::sync_channel::<(Instant, Vec<u8>)>(4096);
    std::thread::spawn(move || {
        let mut buffer = vec![0; 64 * 1024];
        while let Ok(length) = from.read(&mut buffer) {
            let chunk = buffer.get(..length).unwrap_or_default().to_vec();
            if chunks.send((Instant::now() + delay, chunk)).is_err() || length == 0 {
                return;
            }
        }
    });
    std::thread::spawn(move || {
        for (due, chunk) in delayed {
            std::thread::sleep(due.saturating_duration_since(Instant::now()));
            if chunk.is_empty() || to.write_all(&chunk).is_err() {
                break;
            }
        }
        // Shut down both directions, so that the reader of this socket notices too.
        let _ = to.shutdown(Shutdown::Both);
    });
}
