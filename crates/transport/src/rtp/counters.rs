//! Traffic counters of the media workers.

use std::sync::atomic::{AtomicU64, Ordering};

/// A snapshot of the counters. `sessions`, `kernel_streams` and `ports_free` are gauges; the rest only increase.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct RtpCounters {
    /// Datagrams received.
    pub received: u64,
    /// Octets received.
    pub received_octets: u64,
    /// Datagrams sent.
    pub sent: u64,
    /// Octets sent.
    pub sent_octets: u64,
    /// Those of the received and sent datagrams that the kernel has forwarded.
    pub in_kernel: u64,
    /// Datagrams received but not relayed: stray, duplicate, on hold or of an unknown payload type.
    pub dropped: u64,
    /// Datagrams that the kernel rejected, or that were being processed when the process stalled.
    pub send_failed: u64,
    /// Events lost because their consumer was behind.
    pub events_dropped: u64,
    /// Sessions closed after a panic.
    pub failed: u64,
    /// Periods of 20 ms in which a worker had sessions, summed over the workers.
    pub rounds: u64,
    /// Those of the periods that passed while a worker's round was overdue.
    pub late_rounds: u64,
    /// How often a busy worker paused to let packets accumulate.
    pub pauses: u64,
    /// Sessions that are open.
    pub sessions: u64,
    /// Streams that the kernel may forward now.
    pub kernel_streams: u64,
    /// Port pairs that are free or cooling down.
    pub ports_free: usize,
}

/// Shared by all workers; each adds to it once per wake-up.
#[derive(Debug, Default)]
pub(super) struct Counters {
    pub(super) received: AtomicU64,
    pub(super) received_octets: AtomicU64,
    pub(super) sent: AtomicU64,
    pub(super) sent_octets: AtomicU64,
    pub(super) in_kernel: AtomicU64,
    pub(super) dropped: AtomicU64,
    pub(super) send_failed: AtomicU64,
    pub(super) events_dropped: AtomicU64,
    pub(super) failed: AtomicU64,
    pub(super) rounds: AtomicU64,
    pub(super) late_rounds: AtomicU64,
    pub(super) pauses: AtomicU64,
    pub(super) sessions: AtomicU64,
    pub(super) kernel_streams: AtomicU64,
}

/// One worker's counts since it last added them to [`Counters`].
#[derive(Debug, Default)]
pub(super) struct Tally {
    pub(super) received: u64,
    pub(super) received_octets: u64,
    pub(super) sent: u64,
    pub(super) sent_octets: u64,
    pub(super) in_kernel: u64,
    pub(super) dropped: u64,
    pub(super) send_failed: u64,
}

impl Counters {
    pub(super) fn add(&self, tally: &mut Tally) {
        let tally = std::mem::take(tally);
        let pairs = [
            (&self.received, tally.received),
            (&self.received_octets, tally.received_octets),
            (&self.sent, tally.sent),
            (&self.sent_octets, tally.sent_octets),
            (&self.in_kernel, tally.in_kernel),
            (&self.dropped, tally.dropped),
            (&self.send_failed, tally.send_failed),
        ];
        for (counter, value) in pairs.into_iter().filter(|(_, value)| *value > 0) {
            counter.fetch_add(value, Ordering::Relaxed);
        }
    }

    pub(super) fn read(&self) -> RtpCounters {
        let get = |counter: &AtomicU64| counter.load(Ordering::Relaxed);
        RtpCounters {
            received: get(&self.received),
            received_octets: get(&self.received_octets),
            sent: get(&self.sent),
            sent_octets: get(&self.sent_octets),
            in_kernel: get(&self.in_kernel),
            dropped: get(&self.dropped),
            send_failed: get(&self.send_failed),
            events_dropped: get(&self.events_dropped),
            failed: get(&self.failed),
            rounds: get(&self.rounds),
            late_rounds: get(&self.late_rounds),
            pauses: get(&self.pauses),
            sessions: get(&self.sessions),
            kernel_streams: get(&self.kernel_streams),
            ports_free: 0,
        }
    }
}
