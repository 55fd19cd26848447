//! Reads several UDP datagrams with one `recvmmsg`. A result that is not full also shows that the socket is empty,
//! which saves the read that would find nothing.

use std::cell::RefCell;
use std::io::{self, IoSliceMut};
use std::net::{SocketAddr, UdpSocket};
use std::os::fd::AsRawFd;

use nix::errno::Errno;
use nix::sys::socket::{MsgFlags, MultiHeaders, SockaddrStorage, recvmmsg};

/// The most datagrams of one read.
pub(super) const READ_MAX: usize = 4;
/// It exceeds the largest payload of a UDP datagram, so that none is cut.
const BUFFER_LEN: usize = 65_536;

thread_local! {
    /// The headers for IPv4 and for IPv6. They cannot move between threads with a task. The kernel overwrites the room
    /// for the source address with that address's length, so the families cannot share them.
    static HEADERS: RefCell<[MultiHeaders<SockaddrStorage>; 2]> =
        RefCell::new([(); 2].map(|()| MultiHeaders::preallocate(READ_MAX, None)));
}

/// The buffers of one socket.
pub(super) struct Datagrams {
    buffers: [Vec<u8>; READ_MAX],
    is_ipv6: bool,
    /// The length and the source of each datagram of the last read.
    received: Vec<(usize, Option<SocketAddr>)>,
}

impl Datagrams {
    pub(super) fn new(local: SocketAddr) -> Self {
        let buffers = [(); READ_MAX].map(|()| vec![0; BUFFER_LEN]);
        Datagrams { buffers, is_ipv6: local.is_ipv6(), received: Vec::with_capacity(READ_MAX) }
    }

    /// Reads without waiting, and returns the number of datagrams.
    pub(super) fn read(&mut self, socket: &UdpSocket) -> io::Result<usize> {
        self.received.clear();
        HEADERS.with_borrow_mut(|[ipv4, ipv6]| {
            let mut slices = self.buffers.each_mut().map(|buffer| [IoSliceMut::new(buffer)]);
            let headers = if self.is_ipv6 { ipv6 } else { ipv4 };
            match recvmmsg(socket.as_raw_fd(), headers, &mut slices, MsgFlags::MSG_DONTWAIT, None) {
                Ok(all) => self.received.extend(all.map(|one| (one.bytes, one.address.and_then(source)))),
                Err(Errno::EAGAIN) => {}
                Err(error) => return Err(error.into()),
            }
            Ok(self.received.len())
        })
    }

    /// The datagrams of the last read, with their sources.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&[u8], SocketAddr)> {
        self.buffers
            .iter()
            .zip(&self.received)
            .filter_map(|(buffer, (len, from))| buffer.get(..*len).zip(*from))
    }
}

fn source(address: SockaddrStorage) -> Option<SocketAddr> {
    let ipv4 = address.as_sockaddr_in().map(|address| SocketAddr::from(*address));
    ipv4.or_else(|| address.as_sockaddr_in6().map(|address| SocketAddr::from(*address)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_thread_reads_both_families_in_order_and_with_their_sources() {
        for host in ["127.0.0.1:0", "[::1]:0", "127.0.0.1:0"] {
            let [ours, theirs] = [(); 2].map(|()| UdpSocket::bind(host).unwrap());
            let [local, remote] = [&ours, &theirs].map(|socket| socket.local_addr().unwrap());
            let sent = [1, 0, 65_507, 4, 5].map(|len| (vec![len.to_string().as_bytes()[0]; len], remote));
            sent.iter().for_each(|(datagram, _)| _ = theirs.send_to(datagram, local).unwrap());
            let (mut datagrams, mut received) = (Datagrams::new(local), Vec::new());
            for count in [READ_MAX, 1, 0] {
                assert_eq!(datagrams.read(&ours).unwrap(), count);
                received.extend(datagrams.iter().map(|(datagram, from)| (datagram.to_vec(), from)));
            }
            assert!(received == sent);
        }
    }
}
