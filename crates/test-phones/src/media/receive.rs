//! The phones' RTP receiver: one thread, level-triggered epoll, and one receive call for each ready socket.

use super::browser::BrowserEvent;
use super::{Command, HEADER, PACKET, Report, SIGNATURE, Side, nanos, nanos_at, sender};
use crate::arrival::{self, Arrival};
use crate::monitor::Monitor;
use rustix::event::{Timespec, epoll};
use std::io;
use std::os::fd::OwnedFd;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};

/// About the number of RTP packets that a socket's default buffer holds.
const BACKLOG_MAX: usize = 256;

/// One phone's receive statistics since the last reset.
#[derive(Default, Clone)]
struct StreamStats {
    received: u64,
    lost: u64,
    late: u64,
    /// The start of the call that `last` belongs to.
    call: Option<u64>,
    last: Option<u32>,
    last_at: u64,
    longest_gap: u64,
}

impl StreamStats {
    /// A packet before the 200 or after the BYE is compared with no other, which may be of another call. Crossed audio
    /// does not end a gap.
    fn add(&mut self, now: u64, call: Option<u64>, source: Source) {
        self.received += 1;
        let counter = match source {
            Source::Peer { counter, .. } => Some(counter),
            Source::Switch => None,
            Source::OtherCall => return,
        };
        if std::mem::replace(&mut self.call, call) != call || call.is_none() {
            self.last = None;
        }
        match (self.last, counter) {
            (Some(last), Some(counter)) if counter <= last => self.late += 1,
            (Some(last), Some(counter)) => {
                self.lost += u64::from(counter - last - 1);
                self.longest_gap = self.longest_gap.max(now.saturating_sub(self.last_at));
                self.last = Some(counter);
            }
            (None, Some(counter)) => self.last = Some(counter),
            (_, None) => {}
        }
        self.last_at = self.last_at.max(now);
    }

    /// The stream goes on, so a gap that is open counts from `now`.
    fn reset(&mut self, now: u64) {
        *self = StreamStats { call: self.call, last: self.last, last_at: now, ..StreamStats::default() };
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
    /// The drops of each socket so far.
    drops: Vec<u32>,
    report: Report,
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
            drops: vec![0; sides.len()],
            sides,
            inbox,
            browser_events,
            base,
            run,
            epoll,
            stats,
            report: Report::default(),
            monitor,
        })
    }

    pub(super) fn run(mut self, stop: &AtomicBool) {
        let mut events = Vec::with_capacity(self.sides.len().max(1));
        while !stop.load(Ordering::Relaxed) {
            self.receive_ready(&mut events, &Timespec { tv_sec: 0, tv_nsec: 10_000_000 });
            while let Ok(command) = self.inbox.try_recv() {
                self.execute(command, &mut events);
            }
        }
    }

    /// Reads one packet from each socket that has one, and returns their number.
    fn receive_ready(&mut self, events: &mut Vec<epoll::Event>, timeout: &Timespec) -> usize {
        events.clear();
        let _ = epoll::wait(&self.epoll, rustix::buffer::spare_capacity(events), Some(timeout));
        for event in events.iter() {
            let data = event.data;
            self.receive(usize::try_from(data.u64()).unwrap_or(usize::MAX));
        }
        events.len()
    }

    /// Reads the waiting packets first, which would otherwise look like a gap.
    fn execute(&mut self, command: Command, events: &mut Vec<epoll::Event>) {
        let now = self.now();
        for _ in 0..BACKLOG_MAX {
            if self.receive_ready(events, &Timespec::default()) == 0 {
                break;
            }
        }
        match command {
            Command::Reset => self.reset(now),
            Command::Report(reply) => drop(reply.send(self.sum(now))),
        }
    }

    fn now(&self) -> u64 {
        nanos(self.base)
    }

    fn reset(&mut self, now: u64) {
        self.stats.iter_mut().for_each(|stats| stats.reset(now));
        self.report = Report::default();
    }

    fn receive(&mut self, index: usize) {
        let Some(side) = self.sides.get(index) else { return };
        let mut bytes = [0_u8; 2048];
        let Ok(arrival) = arrival::receive(&side.socket, &mut bytes) else { return };
        let Arrival { mut length, at, .. } = arrival;
        self.report.lag.receive.add_duration(at.elapsed());
        self.report.lag.drops += self.drops.get_mut(index).map_or(0, |known| arrival.new_drops(known));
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
        self.record(index, bytes.get(..length).unwrap_or_default(), nanos_at(self.base, at));
    }

    /// Counts an unencrypted packet that a phone received at `now`.
    fn record(&mut self, index: usize, packet: &[u8], now: u64) {
        let Some(side) = self.sides.get(index) else { return };
        // The switch's keep-alives after a takeover are G.711 silence. They must not hide a gap in the audio.
        if packet.get(HEADER..).is_some_and(is_silence) {
            return;
        }
        let Some(stats) = self.stats.get_mut(index).filter(|_| packet.len() == PACKET) else {
            self.report.foreign += 1;
            return;
        };
        let before = side.last_received_at.fetch_max(now, Ordering::Relaxed);
        let call = side.call().filter(|began_at| *began_at <= now);
        let source = Source::of(packet, sender(self.run, index ^ 1));
        let is_own = matches!(source, Source::Peer { .. });
        if let Some(monitor) = self.monitor.as_ref().filter(|_| call.is_some()) {
            let at = |nanos| self.base + Duration::from_nanos(nanos);
            monitor.record_silence(index, at(before), at(now));
            if !is_own {
                monitor.record_crossed_packet();
            }
        }
        stats.add(now, call, source);
        self.report.foreign += u64::from(!is_own);
        match source {
            Source::Peer { sent, .. } => self.report.delay.add(now.saturating_sub(sent)),
            Source::OtherCall => self.report.crossed += 1,
            Source::Switch => {}
        }
    }

    fn sum(&self, now: u64) -> Report {
        let mut report = self.report.clone();
        for (side, stats) in self.sides.iter().zip(&self.stats) {
            let call = side.call();
            if call.is_none() && stats.received == 0 {
                continue;
            }
            report.received += stats.received;
            report.lost += stats.lost;
            report.late += stats.late;
            let mut gap = stats.longest_gap;
            if let Some(began_at) = call {
                report.silent += u64::from(stats.received == 0);
                gap = gap.max(now.saturating_sub(stats.last_at.max(began_at)));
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

/// The sender of a packet, by its payload.
#[derive(Clone, Copy)]
enum Source {
    /// The other phone of the call.
    Peer { sent: u64, counter: u32 },
    /// Any other phone: the audio is crossed.
    OtherCall,
    /// The switch itself: music, a prompt or a mix.
    Switch,
}

impl Source {
    fn of(packet: &[u8], peer: u32) -> Source {
        Source::phone(packet, peer).unwrap_or(Source::Switch)
    }

    fn phone(packet: &[u8], peer: u32) -> Option<Source> {
        let (sent, rest) = packet.get(HEADER..)?.split_first_chunk()?;
        let (sender, rest) = rest.split_first_chunk()?;
        let (counter, rest) = rest.split_first_chunk()?;
        rest.starts_with(&SIGNATURE).then(|| match u32::from_be_bytes(*sender) == peer {
            true => Source::Peer { sent: u64::from_be_bytes(*sent), counter: u32::from_be_bytes(*counter) },
            false => Source::OtherCall,
        })
    }
}

#[cfg(test)]
mod tests;
