//! The queues of audio frames and T.38 datagrams between a media session and the fax process, which runs on its own
//! clock.

use crossbeam_queue::ArrayQueue;
use tandem_media::external::{Samples, Speaks, T38};
use tokio::sync::Notify;

/// The capacity of each queue: one second of frames. The oldest entry is dropped first.
const WAITING_MAX: usize = 50;
/// The largest UDP payload in one Ethernet frame. The SDP asks for less, but some gateways ignore that.
const DATAGRAM_MAX: usize = 1_472;

/// The queues of one fax. They are lock-free, so the media worker never blocks.
#[derive(Debug)]
pub(super) struct Frames {
    pub(super) heard: ArrayQueue<Frame>,
    pub(super) said: ArrayQueue<Samples>,
    pub(super) datagrams_heard: ArrayQueue<Datagram>,
    pub(super) datagrams_said: ArrayQueue<Datagram>,
    /// Signalled when the remote machine has confirmed the last page.
    pub(super) delivered: Notify,
    /// Signalled when the machines have negotiated a modem over audio.
    pub(super) agreed: Notify,
}

/// 20 ms of the call: audio, or a clock tick in T.38 mode.
#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "media workers allocate nothing")]
pub(super) enum Frame {
    Sound(Samples),
    Tick(T38),
}

/// A datagram that needs no allocation.
#[derive(Debug)]
pub(super) struct Datagram {
    octets: [u8; DATAGRAM_MAX],
    len: usize,
}

impl Default for Frames {
    fn default() -> Self {
        Frames {
            heard: ArrayQueue::new(WAITING_MAX),
            said: ArrayQueue::new(WAITING_MAX),
            datagrams_heard: ArrayQueue::new(WAITING_MAX),
            datagrams_said: ArrayQueue::new(WAITING_MAX),
            delivered: Notify::new(),
            agreed: Notify::new(),
        }
    }
}

impl Speaks for Frames {
    fn pass(&self, heard: Samples) -> Option<Samples> {
        self.heard.force_push(Frame::Sound(heard));
        self.said.pop()
    }

    fn tick(&self, agreed: T38) {
        self.heard.force_push(Frame::Tick(agreed));
    }

    fn hear_datagram(&self, datagram: &[u8]) {
        Datagram::put(&self.datagrams_heard, datagram);
    }

    fn next_datagram(&self, out: &mut [u8]) -> Option<usize> {
        let datagram = self.datagrams_said.pop()?;
        out.get_mut(..datagram.len)?.copy_from_slice(datagram.octets());
        Some(datagram.len)
    }
}

impl Datagram {
    /// Appends a copy of the datagram to the queue, unless it is too long.
    pub(super) fn put(queue: &ArrayQueue<Datagram>, datagram: &[u8]) {
        let mut octets = [0; DATAGRAM_MAX];
        let Some(room) = octets.get_mut(..datagram.len()) else { return };
        room.copy_from_slice(datagram);
        queue.force_push(Datagram { octets, len: datagram.len() });
    }

    pub(super) fn octets(&self) -> &[u8] {
        self.octets.get(..self.len).unwrap_or_default()
    }
}
