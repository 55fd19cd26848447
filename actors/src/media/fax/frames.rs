//! The queues of audio frames and T.38 datagrams between a media session and the fax process, which runs on its own
//! clock.

use crossbeam_queue::ArrayQueue;
use tandem_media::external::{ExternalMedia, Samples, T38};
use tokio::sync::Notify;

/// The capacity of each queue: one second of frames. The oldest entry is dropped first.
const QUEUE_MAX: usize = 50;
/// The largest UDP payload in one Ethernet frame. The SDP asks for less, but some gateways ignore that.
const DATAGRAM_MAX: usize = 1_472;

/// The queues of one fax. They are lock-free, so the media worker never blocks.
#[derive(Debug)]
pub(super) struct Frames {
    pub(super) inbound: ArrayQueue<Frame>,
    pub(super) outbound: ArrayQueue<Samples>,
    pub(super) datagrams_in: ArrayQueue<Datagram>,
    pub(super) datagrams_out: ArrayQueue<Datagram>,
    /// Signalled when the remote machine has confirmed the last page.
    pub(super) delivered: Notify,
    /// Signalled when the machines have negotiated a modem over audio.
    pub(super) negotiated: Notify,
}

/// 20 ms of the call: audio, or a clock tick in T.38 mode.
#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "media workers allocate nothing")]
pub(super) enum Frame {
    Audio(Samples),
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
            inbound: ArrayQueue::new(QUEUE_MAX),
            outbound: ArrayQueue::new(QUEUE_MAX),
            datagrams_in: ArrayQueue::new(QUEUE_MAX),
            datagrams_out: ArrayQueue::new(QUEUE_MAX),
            delivered: Notify::new(),
            negotiated: Notify::new(),
        }
    }
}

impl ExternalMedia for Frames {
    fn exchange_audio(&self, inbound: Samples) -> Option<Samples> {
        self.inbound.force_push(Frame::Audio(inbound));
        self.outbound.pop()
    }

    fn tick(&self, agreed: T38) {
        self.inbound.force_push(Frame::Tick(agreed));
    }

    fn receive_datagram(&self, datagram: &[u8]) {
        Datagram::put(&self.datagrams_in, datagram);
    }

    fn next_datagram(&self, out: &mut [u8]) -> Option<usize> {
        let datagram = self.datagrams_out.pop()?;
        out.get_mut(..datagram.len)?.copy_from_slice(datagram.octets());
        Some(datagram.len)
    }
}

impl Datagram {
    /// Appends a copy of the datagram to the queue, unless it is too long.
    pub(super) fn put(queue: &ArrayQueue<Datagram>, datagram: &[u8]) {
        let mut octets = [0; DATAGRAM_MAX];
        let Some(buffer) = octets.get_mut(..datagram.len()) else { return };
        buffer.copy_from_slice(datagram);
        queue.force_push(Datagram { octets, len: datagram.len() });
    }

    pub(super) fn octets(&self) -> &[u8] {
        self.octets.get(..self.len).unwrap_or_default()
    }
}
