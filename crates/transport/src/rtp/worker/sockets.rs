//! A worker's `epoll` set, and the table that gives the session of each socket in it.
//!
//! A token names a port and not a session, so a [spare pair](crate::rtp::spares) passes to the next call without a
//! system call.

use rustix::event::epoll::{self, EventData, EventFlags};
use rustix::fd::OwnedFd;

use super::Socket;
use crate::rtp::ports::EndSockets;

/// The bit of a token that is above the port.
const IPV6: u64 = 1 << 16;

#[derive(Debug)]
pub(super) struct WatchedSockets {
    epoll: OwnedFd,
    first_port: u16,
    /// The RTP socket that each pair is, from `first_port` on.
    owners: Vec<Option<Socket>>,
}

/// The port and the address family that a token names.
pub(super) fn port_of(token: u64) -> (u16, bool) {
    let [low, high, ..] = token.to_le_bytes();
    (u16::from_le_bytes([low, high]), token & IPV6 != 0)
}

impl WatchedSockets {
    pub(super) fn new(epoll: OwnedFd, first_port: u16) -> Self {
        WatchedSockets { epoll, first_port, owners: Vec::new() }
    }

    pub(super) fn epoll(&self) -> &OwnedFd {
        &self.epoll
    }

    /// Gives a pair to a session. `at` is its RTP socket there.
    pub(super) fn assign(&mut self, at: Socket, sockets: &mut EndSockets) -> rustix::io::Result<()> {
        self.set_owner(sockets.port(), Some(at));
        if !sockets.is_watched {
            for (socket, is_rtcp, is_ipv6) in sockets.all() {
                let token = u64::from(sockets.port() + u16::from(is_rtcp)) | if is_ipv6 { IPV6 } else { 0 };
                epoll::add(&self.epoll, socket, EventData::new_u64(token), EventFlags::IN)?;
            }
            sockets.is_watched = true;
        }
        Ok(())
    }

    /// Takes a pair from its session. It stays in the `epoll` set until it is closed.
    pub(super) fn unassign(&mut self, sockets: &EndSockets) {
        self.set_owner(sockets.port(), None);
    }

    /// The socket of a token, or `None` if no session has it.
    pub(super) fn find(&self, token: u64) -> Option<Socket> {
        let (port, ipv6) = port_of(token);
        let owner = (*self.owners.get(self.index(port))?)?;
        Some(Socket { rtcp: port & 1 == 1, ipv6, ..owner })
    }

    fn set_owner(&mut self, port: u16, owner: Option<Socket>) {
        let index = self.index(port);
        if self.owners.len() <= index {
            self.owners.resize(index + 1, None);
        }
        self.owners.get_mut(index).into_iter().for_each(|entry| *entry = owner);
    }

    fn index(&self, port: u16) -> usize {
        usize::from((port / 2).saturating_sub(self.first_port / 2))
    }
}
