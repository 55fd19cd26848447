//! Reads a socket with the kernel's receive timestamps (`SO_TIMESTAMPNS`), so that a measured time does not include the
//! wait in the load generator's own socket buffer.

use nix::sys::socket::{ControlMessageOwned, MsgFlags, SockaddrIn, recvmsg, setsockopt, sockopt};
use std::io::{self, IoSliceMut};
use std::net::SocketAddrV4;
use std::os::fd::{AsFd, AsRawFd as _};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// An older timestamp means that the wall clock was set, or is faked.
const AGE_MAX: Duration = Duration::from_secs(60);
/// Two clocks that were read further apart are read again.
const SKEW_MAX: Duration = Duration::from_micros(50);

/// The result of one read.
#[derive(Debug)]
pub(crate) struct Arrival {
    pub(crate) length: usize,
    /// A stream socket gives no source.
    pub(crate) from: Option<SocketAddrV4>,
    /// When the kernel received the data.
    pub(crate) at: Instant,
    /// The datagrams that the socket had dropped by then, since it was opened (`SO_RXQ_OVFL`).
    pub(crate) drops: u32,
}

impl Arrival {
    /// The drops since the socket's previous arrival, whose count is in `known`.
    pub(crate) fn new_drops(&self, known: &mut u32) -> u64 {
        self.drops.wrapping_sub(std::mem::replace(known, self.drops)).into()
    }
}

/// Room for control messages, with the alignment of `cmsghdr`.
#[repr(align(8))]
struct Control([u8; 64]);

/// Makes the kernel stamp what a socket receives, and report its drops.
pub(crate) fn enable(socket: &impl AsFd) -> io::Result<()> {
    setsockopt(socket, sockopt::RxqOvfl, &1)?;
    Ok(setsockopt(socket, sockopt::ReceiveTimestampns, &true)?)
}

/// Reads one datagram, or the available part of a stream.
pub(crate) fn receive(socket: &impl AsFd, buffer: &mut [u8]) -> io::Result<Arrival> {
    let (mut parts, mut control) = ([IoSliceMut::new(buffer)], Control([0; 64]));
    let fd = socket.as_fd().as_raw_fd();
    let read = recvmsg::<SockaddrIn>(fd, &mut parts, Some(&mut control.0), MsgFlags::empty())?;
    let (mut stamp, mut drops) = (None, 0);
    for message in read.cmsgs()? {
        match message {
            ControlMessageOwned::ScmTimestampns(time) => stamp = Some(UNIX_EPOCH + Duration::from(time)),
            ControlMessageOwned::RxqOvfl(count) => drops = count,
            _ => {}
        }
    }
    Ok(Arrival {
        length: read.bytes,
        from: read.address.map(Into::into),
        at: instant_of(stamp, clocks()),
        drops,
    })
}

/// The monotonic and the wall clock at one time. A thread can be preempted between the two reads.
fn clocks() -> (Instant, SystemTime) {
    let read = || (Instant::now(), SystemTime::now());
    (0..3).map(|_| read()).find(|(now, _)| now.elapsed() < SKEW_MAX).unwrap_or_else(read)
}

/// The kernel stamps with the wall clock. Without a plausible stamp, the time of the read stands in.
fn instant_of(stamp: Option<SystemTime>, (now, wall): (Instant, SystemTime)) -> Instant {
    let age = stamp.and_then(|stamp| wall.duration_since(stamp).ok()).filter(|age| *age < AGE_MAX);
    age.and_then(|age| now.checked_sub(age)).unwrap_or(now)
}

#[cfg(test)]
pub(crate) mod testing {
    use super::*;
    use rustix::event::{PollFd, PollFlags, Timespec, poll};
    use std::net::{Ipv4Addr, UdpSocket};

    pub(crate) const ANY_PORT: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::LOCALHOST, 0);
    /// Only a failing test waits this long.
    pub(crate) const PATIENCE: Duration = Duration::from_secs(30);

    /// Waits for data, and returns a time at which it was in the socket's buffer.
    pub(crate) fn await_readable(socket: &impl AsFd) -> Instant {
        let timeout = Timespec::try_from(PATIENCE).unwrap();
        assert_eq!(poll(&mut [PollFd::new(socket, PollFlags::IN)], Some(&timeout)), Ok(1));
        Instant::now()
    }

    /// Floods a socket until `read_drops`, which reads it, has counted a drop.
    pub(crate) fn overflow(socket: UdpSocket, mut read_drops: impl FnMut() -> u64) {
        rustix::net::sockopt::set_socket_recv_buffer_size(&socket, 1).unwrap();
        let (sender, limit) = (UdpSocket::bind(ANY_PORT).unwrap(), Instant::now() + PATIENCE);
        while read_drops() == 0 {
            assert!(Instant::now() < limit, "no drop was counted");
            (0..100).for_each(|_| drop(sender.send_to(b"\r\n", socket.local_addr().unwrap())));
        }
    }

    /// Linux starts to stamp packets a moment after the first socket has asked for it. Returns a socket, and packets
    /// are stamped while that is open.
    pub(crate) fn stamped_socket() -> UdpSocket {
        let (socket, limit) = (UdpSocket::bind(ANY_PORT).unwrap(), Instant::now() + PATIENCE);
        socket.set_read_timeout(Some(PATIENCE)).unwrap();
        enable(&socket).unwrap();
        loop {
            socket.send_to(b"probe", socket.local_addr().unwrap()).unwrap();
            let readable_at = await_readable(&socket);
            // The margin keeps the skew of the clocks from passing for a timestamp.
            std::thread::sleep(Duration::from_millis(2));
            if receive(&socket, &mut [0; 8]).unwrap().at < readable_at {
                return socket;
            }
            assert!(Instant::now() < limit, "the kernel stamps no packets");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timestamp_from_before_a_step_of_the_clock_is_ignored() {
        let (now, wall) = (Instant::now(), SystemTime::now());
        let (short, hour) = (Duration::from_millis(7), Duration::from_secs(3_600));
        assert_eq!(instant_of(Some(wall - short), (now, wall)), now - short);
        assert_eq!(instant_of(Some(wall - hour), (now, wall)), now);
        assert_eq!(instant_of(Some(wall + hour), (now, wall)), now);
    }
}
