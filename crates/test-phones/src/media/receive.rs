//! The phones' RTP receiver: one thread, level-triggered epoll, and one receive call for each ready socket.

use super::browser::BrowserEvent;
use super::{Command, HEADER, PACKET, Report, Side, nanos, sender};
use crate::monitor::Monitor;
use rustix::event::{Timespec, epoll};
use std::io;
use std::os::fd::OwnedFd;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};

/// One phone's receive statistics since the last reset.
#[derive(Default, Clone)]
struct StreamStats {
    received: u64,
    lost: u64,
    late: u64,
    last: Option<u32>,
    last_at: u64,
    longest_gap: u64,
}

impl StreamStats {
    /// Only a packet of the call's other phone has a `counter`: in music or a mix, those bytes are audio. A packet before
    /// the 200 or after the BYE is compared with no other, which may be of another call.
    fn add(&mut self, now: u64, is_in_call: bool, counter: Option<u32>) {
        self.received += 1;
        match (self.last, counter) {
            _ if !is_in_call => self.last = None,
            (Some(last), Some(counter)) if counter <= last => self.late += 1,
            (Some(last), Some(counter)) => {
                self.lost += u64::from(counter - last - 1);
                self.longest_gap = self.longest_gap.max(now.saturating_sub(self.last_at));
                self.last = Some(counter);
            }
            (None, Some(counter)) => self.last = Some(counter),
            (_, None) => {}
        }
        self.last_at = now;
    }
}

pub(super) struct Receiver {
    sides: Arc<Vec<Side>>,
    inbox: mpsc::Receiver<Command>,
    browser_events: mpsc::Sender<BrowserEvent>,
    base: Instant,
    run: u32,
    epoll: OwnedFd,
    stats: Vec<StreamStats>,
    report: Report,
    since: u64,
    monitor: Option<Monitor>,
}

impl Receiver {
    pub(super) fn new(
        sides: Arc<Vec<Side>>,
        inbox: mpsc::Receiver<Command>,
        browser_events: mpsc::Sender<BrowserEvent>,
        (base, run): (Instant, u32),
        monitor: Option<Monitor>,
    ) -> io::Result<Self> {
        let epoll = epoll::create(epoll::CreateFlags::CLOEXEC)?;
        for (index, side) in sides.iter().enumerate() {
            epoll::add(&epoll, &side.socket, epoll::EventData::new_u64(index as u64), epoll::EventFlags::IN)?;
        }
        let stats = vec![StreamStats::default(); sides.len()];
        Ok(Receiver {
            sides,
            inbox,
            browser_events,
            base,
            run,
            epoll,
            stats,
            report: Report::default(),
            since: 0,
            monitor,
        })
    }

    pub(super) fn run(mut self, stop: &AtomicBool) {
        let mut events = Vec::with_capacity(1024);
        let timeout = Timespec { tv_sec: 0, tv_nsec: 10_000_000 };
        while !stop.load(Ordering::Relaxed) {
            events.clear();
            let _ = epoll::wait(&self.epoll, rustix::buffer::spare_capacity(&mut events), Some(&timeout));
            for event in &events {
                let data = event.data;
                self.receive(usize::try_from(data.u64()).unwrap_or(usize::MAX));
            }
            while let Ok(command) = self.inbox.try_recv() {
                match command {
                    Command::Reset => self.reset(),
                    Command::Report(reply) => {
                        let _ = reply.send(self.sum());
                    }
                }
            }
        }
    }

    fn now(&self) -> u64 {
        nanos(self.base)
    }

    fn reset(&mut self) {
        self.stats.fill(StreamStats::default());
        self.report = Report::default();
        self.since = self.now();
    }

    fn receive(&mut self, index: usize) {
        let Some(side) = self.sides.get(index) else { return };
        let mut bytes = [0_u8; 2048];
        let Ok(mut length) = side.socket.recv(&mut bytes) else { return };
        if side.is_browser.load(Ordering::Relaxed) {
            // RFC 7983: the first byte of RTP and RTCP is 128 or more. STUN and DTLS go to the WebRTC thread.
            if bytes[0] < 128 {
                let _ = self
                    .browser_events
                    .send(BrowserEvent::Datagram(index, bytes.get(..length).unwrap_or_default().to_vec()));
                return;
            }
            let Ok(mut keys) = side.keys.lock() else { return };
            let Some(keys) = &mut *keys else { return };
            // RTCP is multiplexed on the same port and is ignored.
            let is_rtcp = (192..=223).contains(&bytes[1]);
            match bytes.get_mut(..length).and_then(|encrypted| keys.unprotect(encrypted)) {
                Some(open) => length = open,
                None if is_rtcp => return,
                None => {}
            }
        }
        // The switch's keep-alives after a takeover are G.711 silence. They must not hide a gap in the audio.
        if matches!(bytes.get(HEADER..length), Some(payload) if is_silence(payload)) {
            return;
        }
        let now = self.now();
        let (Some(stats), Some(stamp)) = (self.stats.get_mut(index), Stamp::read(&bytes, length)) else {
            self.report.foreign += 1;
            return;
        };
        if side.fresh.swap(false, Ordering::Relaxed) {
            stats.last = None;
        }
        let before = side.last_received_at.swap(now, Ordering::Relaxed);
        let (is_in_call, is_own) =
            (side.to.load(Ordering::Relaxed) != 0, stamp.sender == sender(self.run, index ^ 1));
        if let Some(monitor) = self.monitor.as_ref().filter(|_| is_in_call) {
            let at = |nanos| self.base + Duration::from_nanos(nanos);
            monitor.record_silence(index, at(before), at(now));
            if !is_own {
                monitor.record_crossed_packet();
            }
        }
        stats.add(now, is_in_call, is_own.then_some(stamp.counter));
        match is_own {
            true => self.report.delay.add(now.saturating_sub(stamp.sent)),
            false => self.report.foreign += 1,
        }
    }

    fn sum(&self) -> Report {
        let now = self.now();
        let mut report = self.report.clone();
        for (side, stats) in self.sides.iter().zip(&self.stats) {
            let in_call = side.to.load(Ordering::Relaxed) != 0;
            if !in_call && stats.received == 0 {
                continue;
            }
            report.received += stats.received;
            report.lost += stats.lost;
            report.late += stats.late;
            let mut gap = stats.longest_gap;
            if in_call {
                report.silent += u64::from(stats.received == 0);
                gap = gap.max(now.saturating_sub(stats.last_at.max(self.since)));
            }
            report.gap.add(gap);
            report.gaps_100_ms += u64::from(gap > 100_000_000);
        }
        report
    }
}

fn is_silence(payload: &[u8]) -> bool {
    [0xff, 0xd5].iter().any(|silence| payload.iter().all(|octet| octet == silence))
}

struct Stamp {
    sent: u64,
    sender: u32,
    counter: u32,
}

impl Stamp {
    fn read(bytes: &[u8], length: usize) -> Option<Stamp> {
        if length != PACKET {
            return None;
        }
        let sent = u64::from_be_bytes(bytes.get(HEADER..HEADER + 8)?.try_into().ok()?);
        let sender = u32::from_be_bytes(bytes.get(HEADER + 8..HEADER + 12)?.try_into().ok()?);
        let counter = u32::from_be_bytes(bytes.get(HEADER + 12..HEADER + 16)?.try_into().ok()?);
        Some(Stamp { sent, sender, counter })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn music_and_the_packets_around_a_call_add_no_loss_and_no_gap() {
        let mut stats = StreamStats::default();
        let call = [(0, true, Some(1)), (20, true, None), (40, true, Some(2)), (80, true, Some(4))];
        let next_call = [(4_000, false, Some(300)), (4_020, true, Some(301))];
        call.into_iter()
            .chain(next_call)
            .for_each(|(now, is_in_call, counter)| stats.add(now, is_in_call, counter));
        assert_eq!((stats.received, stats.lost, stats.longest_gap), (6, 1, 40));
    }
}
