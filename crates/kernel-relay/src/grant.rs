//! A media worker's side of the maps: it grants a stream, reads the log, and takes the stream back.

use std::net::{IpAddr, SocketAddr};
use std::os::fd::{AsFd, OwnedFd};
use std::sync::Arc;

use aya::maps::{Array, Map, MapData};

use crate::Unavailable;

/// The layout of `struct grant` in `relay.c`, in words.
const IS_OPEN: usize = 1;
const COUNT: usize = 2;
const LOG: usize = 20;
const ENTRY: usize = 3;
type Words = [u32; LOG + 64 * ENTRY];
/// `BPF_F_LOCK`: the system call holds the value's lock.
const LOCKED: u64 = 4;

/// The fields of an RTP header that the kernel compares or rewrites.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Header {
    pub payload_type: u8,
    pub sequence: u16,
    pub timestamp: u32,
    pub ssrc: u32,
}

/// A packet that the worker is relaying, as the model for the next ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stream {
    pub source: SocketAddr,
    /// The local port at which it has arrived.
    pub port: u16,
    /// The local port from which it leaves.
    pub sink_port: u16,
    pub received: Header,
    pub sent: Header,
}

/// A stream that the kernel may forward.
#[derive(Debug)]
pub struct Grant {
    stream: Stream,
    until_us: u64,
    /// The entries of the log that have been read.
    read: usize,
    is_open: bool,
}

/// A packet that the kernel has forwarded, as it has arrived.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Forwarded {
    /// By `CLOCK_BOOTTIME`.
    pub at_us: u64,
    pub header: Header,
    pub marker: bool,
    /// The length of the UDP payload.
    pub octets: usize,
}

/// The maps of one node. Using them needs no capability.
pub struct Maps {
    grants: Array<MapData, Words>,
    revoked: Array<MapData, u32>,
    files: Arc<[OwnedFd; 2]>,
    first_slot: u32,
}

impl Maps {
    pub(crate) fn open(grants: OwnedFd, revoked: OwnedFd, first_slot: u32) -> Result<Maps, Unavailable> {
        Maps::of(Arc::new([grants, revoked]), first_slot)
    }

    /// Another handle, for another worker.
    pub fn try_clone(&self) -> Result<Maps, Unavailable> {
        Maps::of(Arc::clone(&self.files), self.first_slot)
    }

    fn of(files: Arc<[OwnedFd; 2]>, first_slot: u32) -> Result<Maps, Unavailable> {
        let [grants, revoked] = &*files;
        Ok(Maps { grants: array(grants)?, revoked: array(revoked)?, files, first_slot })
    }

    /// Lets the kernel forward the packets that follow this one, until `until_us` of `CLOCK_BOOTTIME`. The port's
    /// former grant must have been [taken back](Maps::take_back).
    pub fn grant(&mut self, stream: Stream, until_us: u64) -> Option<Grant> {
        let source = match stream.source.ip() {
            IpAddr::V4(address) => address.to_ipv6_mapped(),
            IpAddr::V6(address) => address,
        };
        let (octets, [until_low, until_high]) = (source.octets(), halves(until_us));
        let fields = [0, 1, 0, until_low, until_high]
            .into_iter()
            .chain(octets.as_chunks().0.iter().map(|word| u32::from_ne_bytes(*word)))
            .chain([stream.source.port().into(), self.slot(stream.sink_port)])
            .chain([stream.received, stream.sent].into_iter().flat_map(Header::words))
            .chain([stream.received.sequence.into()]);
        let mut words: Words = [0; _];
        words.iter_mut().zip(fields).for_each(|(word, field)| *word = field);
        self.grants.set(self.slot(stream.port), words, LOCKED).ok()?;
        Some(Grant { stream, until_us, read: 0, is_open: true })
    }

    /// Passes on the packets that the kernel has forwarded since the last call.
    pub fn read(&self, grant: &mut Grant, each: &mut impl FnMut(Forwarded)) {
        if !grant.is_open {
            return;
        }
        let Ok(words) = self.grants.get(&self.slot(grant.stream.port), LOCKED) else { return };
        let entries = words[LOG..].as_chunks::<ENTRY>().0.iter().take(words[COUNT] as usize);
        for &[before_deadline_us, timestamp, rest] in entries.skip(grant.read) {
            let [length_high, length_low, sequence_high, sequence_low] = rest.to_be_bytes();
            let sequence = u16::from_be_bytes([sequence_high, sequence_low]);
            grant.read += 1;
            each(Forwarded {
                at_us: grant.until_us.saturating_sub(before_deadline_us.into()),
                header: Header { sequence, timestamp, ..grant.stream.received },
                marker: length_high & 0x80 != 0,
                octets: u16::from_be_bytes([length_high & 0x7f, length_low]).into(),
            });
        }
        grant.is_open = words[IS_OPEN] != 0;
    }

    /// Ends a grant, passes on the rest of its packets, and returns the number of all.
    ///
    /// The kernel looks for a revocation under the lock with which the log is read. So each packet is either in the
    /// last reading, or goes to the socket.
    pub fn take_back(&mut self, mut grant: Grant, each: &mut impl FnMut(Forwarded)) -> usize {
        self.read(&mut grant, each);
        if grant.is_open {
            let [until_low, _] = halves(grant.until_us);
            // If this fails, the deadline ends the grant.
            let _ = self.revoked.set(self.slot(grant.stream.port), until_low, 0);
            self.read(&mut grant, each);
        }
        grant.read
    }

    fn slot(&self, port: u16) -> u32 {
        (u32::from(port) / 2).wrapping_sub(self.first_slot)
    }
}

impl Grant {
    pub fn source(&self) -> SocketAddr {
        self.stream.source
    }

    pub fn until_us(&self) -> u64 {
        self.until_us
    }
}

impl Header {
    fn words(self) -> [u32; 4] {
        [self.payload_type.into(), self.sequence.into(), self.timestamp, self.ssrc]
    }
}

/// Reads one value too, because a system call filter or an old kernel may refuse that.
fn array<V: aya::Pod>(file: &OwnedFd) -> Result<Array<MapData, V>, Unavailable> {
    const STEP: &str = "this process cannot use the maps";
    let file = file.as_fd().try_clone_to_owned().map_err(Unavailable::of(STEP))?;
    let array = MapData::from_fd(file).and_then(|data| Array::try_from(Map::Array(data)));
    array.and_then(|array| array.get(&0, 0).map(|_| array)).map_err(Unavailable::of(STEP))
}

/// The lower and the upper 32 bits.
fn halves(value: u64) -> [u32; 2] {
    [value as u32, (value >> 32) as u32]
}
