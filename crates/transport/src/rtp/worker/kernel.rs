//! Hands a session's streams to the kernel, and takes them back (decision 0074).
//!
//! The relay lags behind the kernel. So it catches up before anything reads its state, and takes a stream back before
//! anything changes how that stream is relayed.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tandem_kernel_relay::{self as kernel, Forwarded, Grant, Maps, Stream};
use tandem_media::packet::Header;
use tandem_media::plan::EndId;
use tandem_media::relay::{Relay, Shortcut};

use super::futility::Futility;
use super::live::WorkerResources;
use crate::rtp::counters::{Counters, Tally};

/// The longest grant. After it, the worker relays one packet, which meets the current routes and packet filter.
const GRANT_MAX: Duration = Duration::from_secs(1);

/// Returns how long this node may still act.
pub type LeaseTime = Arc<dyn Fn() -> Duration + Send + Sync>;

/// A worker's access to the kernel.
pub(in crate::rtp) struct Kernel {
    pub(in crate::rtp) maps: Maps,
    pub(in crate::rtp) lease: LeaseTime,
    pub(in crate::rtp) counters: Arc<Counters>,
}

/// The streams of one session, by the end at which they arrive.
#[derive(Debug, Default)]
pub(super) struct KernelStreams(Vec<Inlet>);

#[derive(Debug, Default)]
struct Inlet {
    grant: Option<Grant>,
    futility: Futility,
}

/// The worker's next step for a grant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    /// Read its log.
    CatchUp,
    TakeBack,
}

impl KernelStreams {
    pub(super) fn is_empty(&self) -> bool {
        self.0.iter().all(|inlet| inlet.grant.is_none())
    }

    /// Grants the packets that follow the one which the worker is relaying. `ports` are the local ones at which it
    /// arrives and leaves.
    pub(super) fn offer(
        &mut self,
        kernel: &mut Kernel,
        now_us: u64,
        (end, source): (EndId, SocketAddr),
        [port, sink_port]: [u16; 2],
        shortcut: Shortcut,
    ) {
        let index = end.0 as usize;
        if self.0.len() <= index {
            self.0.resize_with(index + 1, Inlet::default);
        }
        let Some(inlet) = self.0.get_mut(index).filter(|inlet| inlet.futility.allows_grant(now_us)) else {
            return;
        };
        let span_us = (kernel.lease)().min(GRANT_MAX).as_micros() as u64;
        if span_us > 0 && inlet.grant.is_none() {
            let (received, sent) = (fields(shortcut.received), fields(shortcut.sent));
            inlet.grant =
                kernel.maps.grant(Stream { source, port, sink_port, received, sent }, now_us + span_us);
            kernel.counters.kernel_streams.fetch_add(inlet.grant.is_some().into(), Ordering::Relaxed);
        }
    }

    /// Takes the step that `choose` names for each grant, and replays what the kernel has forwarded.
    pub(super) fn settle(
        &mut self,
        relay: &mut Relay,
        resources: &mut WorkerResources,
        choose: impl Fn(EndId, &Grant) -> Option<Step>,
    ) {
        let WorkerResources { kernel: Some(kernel), tally, encrypted: scratch, clock, .. } = resources else {
            return;
        };
        for (end, inlet) in (0..).map(EndId).zip(&mut self.0) {
            let Some(grant) = &mut inlet.grant else { continue };
            let source = (end, grant.source());
            let mut each = |packet| replay(relay, source, packet, scratch, tally);
            match choose(end, grant) {
                Some(Step::CatchUp) => kernel.maps.read(grant, &mut each),
                Some(Step::TakeBack) => {
                    let forwarded = inlet.take_back(kernel, &mut each);
                    inlet.futility.note_grant(forwarded, clock.monotonic_us());
                }
                None => {}
            }
        }
    }

    /// Ends all grants without touching the relay, which may have panicked.
    pub(super) fn abandon(&mut self, kernel: &mut Kernel) {
        for inlet in &mut self.0 {
            inlet.take_back(kernel, &mut |_| {});
        }
    }
}

impl Inlet {
    fn take_back(&mut self, kernel: &mut Kernel, each: &mut impl FnMut(Forwarded)) -> usize {
        let Some(grant) = self.grant.take() else { return 0 };
        kernel.counters.kernel_streams.fetch_sub(1, Ordering::Relaxed);
        kernel.maps.take_back(grant, each)
    }
}

fn replay(
    relay: &mut Relay,
    source: (EndId, SocketAddr),
    packet: Forwarded,
    scratch: &mut [u8],
    tally: &mut Tally,
) {
    let Forwarded {
        at_us,
        header: kernel::Header { payload_type, sequence, timestamp, ssrc },
        marker,
        octets,
    } = packet;
    let Some(scratch) = scratch.get_mut(..octets) else { return };
    relay.replay(at_us, source, Header { marker, payload_type, sequence, timestamp, ssrc }, scratch);
    tally.in_kernel += 1;
    (tally.received, tally.received_octets) = (tally.received + 1, tally.received_octets + octets as u64);
    (tally.sent, tally.sent_octets) = (tally.sent + 1, tally.sent_octets + octets as u64);
}

fn fields(Header { payload_type, sequence, timestamp, ssrc, .. }: Header) -> kernel::Header {
    kernel::Header { payload_type, sequence, timestamp, ssrc }
}
