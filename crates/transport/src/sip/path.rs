//! The transport and address pair over which a message travels.

use std::fmt;
use std::net::SocketAddr;

use tandem_sip::Transport;

/// A flow between a local and a remote address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Path {
    /// The transport protocol.
    pub transport: Transport,
    /// The local address.
    pub local: SocketAddr,
    /// The remote address.
    pub remote: SocketAddr,
    /// The connection ID, unique within a process; 0 for UDP.
    pub connection: u64,
}

/// Turns an IPv4-mapped address, as a socket that is bound to `::` reports it, into the IPv4 address.
pub(super) fn unmapped(mut address: SocketAddr) -> SocketAddr {
    address.set_ip(address.ip().to_canonical());
    address
}

impl fmt::Display for Path {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{} {} > {}", self.transport, self.local, self.remote)
    }
}
