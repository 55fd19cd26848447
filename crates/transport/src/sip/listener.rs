//! Binds sockets and accepts TCP connections.

use std::io;
use std::net::{SocketAddr, UdpSocket};
use std::os::fd::AsFd;
use std::time::Duration;

use rustix::net::{AddressFamily, SocketFlags, SocketType, sockopt};
use tokio::net::{TcpListener, TcpSocket};

use super::connections::Connections;
use super::restart::restarting;
use super::tls::Certificate;

/// The delay after a failed accept, for example when file descriptors have run out.
const ERROR_BACKOFF: Duration = Duration::from_millis(100);
/// The listen backlog.
const BACKLOG: u32 = 1_024;

/// Whether an address must be assigned to an interface before a socket binds to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum BindMode {
    /// Binding fails if the address is not assigned.
    Assigned,
    /// The address may be assigned later (IP_FREEBIND).
    FreeBind,
}

impl BindMode {
    fn apply(self, socket: impl AsFd, at: SocketAddr) -> io::Result<()> {
        if at.is_ipv6() {
            // IPv4 has its own sockets, so that no peer appears under an IPv4-mapped address.
            sockopt::set_ipv6_v6only(&socket, true)?;
        }
        match (self, at) {
            (BindMode::Assigned, _) => Ok(()),
            (BindMode::FreeBind, SocketAddr::V4(_)) => Ok(sockopt::set_ip_freebind(socket, true)?),
            (BindMode::FreeBind, SocketAddr::V6(_)) => Ok(sockopt::set_ipv6_freebind(socket, true)?),
        }
    }
}

pub(super) fn bind_udp(at: SocketAddr, mode: BindMode) -> io::Result<UdpSocket> {
    let family = if at.is_ipv4() { AddressFamily::INET } else { AddressFamily::INET6 };
    let flags = SocketFlags::CLOEXEC | SocketFlags::NONBLOCK;
    let socket = rustix::net::socket_with(family, SocketType::DGRAM, flags, None)?;
    mode.apply(&socket, at)?;
    rustix::net::bind(&socket, &at)?;
    Ok(socket.into())
}

pub(super) fn connections(at: SocketAddr, mode: BindMode) -> io::Result<TcpListener> {
    let socket = if at.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    // Connections of a previous process may still be in TIME_WAIT.
    socket.set_reuseaddr(true)?;
    mode.apply(&socket, at)?;
    socket.bind(at)?;
    socket.listen(BACKLOG)
}

/// Accepts connections until aborted, with TLS if there is a certificate. A connection over a limit is closed at once.
pub(super) async fn accept(
    listener: TcpListener,
    connections: Connections,
    certificate: Option<Certificate>,
) {
    // Accepted connections inherit the marking, so it covers their handshakes too.
    listener.local_addr().into_iter().for_each(|local| connections.dscp().mark(&listener, local.ip()));
    restarting(connections.counters(), || accept_each(&listener, &connections, certificate.as_ref())).await;
}

async fn accept_each(listener: &TcpListener, connections: &Connections, certificate: Option<&Certificate>) {
    loop {
        match listener.accept().await {
            Ok((stream, remote)) => connections.accept(stream, remote, certificate),
            Err(error) => {
                tracing::debug!(%error, "accepting a connection failed");
                tokio::time::sleep(ERROR_BACKOFF).await;
            }
        }
    }
}
