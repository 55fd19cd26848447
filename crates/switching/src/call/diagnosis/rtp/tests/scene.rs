//! A call between two simulated phones. The first has a path that a test impairs; the second is healthy.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use tandem_media::packet::{self, Header};
use tandem_media::plan::{EndId, EndPlan, MediaKind, MediaPlan};
use tandem_media::relay::{Expected, Relay};
use tandem_media::rtcp::{self, Report, ReportBlock, SenderInfo};
use tandem_media::srtp::{Keys, Secret, Suite};
use tandem_media::stream::StreamSeed;
use tandem_state::MediaFault;

use crate::call::diagnosis::nat::Addressing;
use crate::call::diagnosis::rtp::{Circumstances, judge};

pub(super) const fn seconds(count: u64) -> u64 {
    count * 1_000_000
}

pub(super) fn switch_to_t38(plan: &mut MediaPlan) {
    plan.ends.iter_mut().for_each(|end| end.carries = MediaKind::Datagrams);
}

/// A packet on the first phone's path.
#[derive(Clone, Copy)]
pub(super) struct Packet {
    /// Counts the 20 ms frames.
    pub(super) number: u64,
    pub(super) at_us: u64,
    pub(super) header: Header,
    pub(super) payload_len: usize,
    pub(super) port: u16,
    pub(super) is_lost: bool,
    /// The phone does not send it.
    pub(super) is_suppressed: bool,
}

pub(super) struct Scene {
    pub(super) seconds: u64,
    pub(super) sends: fn(&mut Packet),
    pub(super) receives: fn(&mut Packet),
    pub(super) has_rtcp: bool,
    pub(super) expects_srtp: bool,
    pub(super) is_taken_over: bool,
    pub(super) addressing: Addressing,
    /// The second in which the plan changes, and the change.
    pub(super) change: (u64, fn(&mut MediaPlan)),
}

impl Default for Scene {
    fn default() -> Self {
        Scene {
            seconds: 16,
            sends: |_| {},
            receives: |_| {},
            has_rtcp: true,
            expects_srtp: false,
            is_taken_over: false,
            addressing: Addressing::Plausible,
            change: (1, |_| {}),
        }
    }
}

enum Step {
    Send(usize, Packet),
    Receive(usize, Header),
    Second(u64),
}

/// The statistics of RFC 3550 appendix A. Like PJSIP, the phone counts a late packet as lost.
#[derive(Default)]
struct Phone {
    sent: u32,
    last: Option<(Header, u64)>,
    lost: i32,
    jitter: i64,
}

impl Phone {
    fn receive(&mut self, now_us: u64, header: Header) {
        if let Some((last, last_us)) = self.last {
            let step = header.sequence.wrapping_sub(last.sequence).cast_signed();
            if step <= 0 {
                return;
            }
            self.lost += i32::from(step - 1);
            let sent = i64::from(header.timestamp.wrapping_sub(last.timestamp).cast_signed());
            self.jitter += (((now_us - last_us).cast_signed() / 125 - sent).abs() - self.jitter) / 16;
        }
        self.last = Some((header, now_us));
    }

    fn report(&self) -> Report {
        let block = self.last.map(|(last, _)| ReportBlock {
            ssrc: last.ssrc,
            fraction_lost: 0,
            lost: self.lost,
            highest_sequence: last.sequence.into(),
            jitter: self.jitter.try_into().unwrap(),
            last_report: 0,
            delay: 0,
        });
        let sender =
            (self.sent > 0).then_some(SenderInfo { ntp: 1, timestamp: 0, packets: self.sent, octets: 0 });
        Report { ssrc: 1, sender, block, cname: 1 }
    }
}

fn end(nth: usize) -> EndId {
    EndId(nth.try_into().unwrap())
}

fn address(nth: usize, port: u16) -> SocketAddr {
    SocketAddr::from(([192, 0, 2, 1 + u8::try_from(nth).unwrap()], port))
}

impl Scene {
    fn plan(&self) -> MediaPlan {
        let [mut one, other] = [0, 1].map(|nth| EndPlan {
            expected: Expected {
                party: 1 + u64::from(end(nth).0),
                payload_types: (1 << 8) | (1 << 111),
                clock_rates: vec![(111, 48_000)],
                is_taken_over: self.is_taken_over,
            },
            ..EndPlan::symmetric(end(nth), Some(address(nth, 9)))
        });
        let key = Secret::default().key(b"test");
        one.srtp = self.expects_srtp.then_some(Keys {
            ours: key,
            theirs: key,
            suite: Suite::default(),
            their_mki_len: 0,
        });
        MediaPlan::bridge(one, other)
    }

    /// The steps by time. The second part of a key makes it unique.
    fn script(&self) -> BTreeMap<(u64, u64), Step> {
        let mut steps: BTreeMap<_, _> =
            (1..=self.seconds).map(|at| ((seconds(at), 0), Step::Second(at))).collect();
        for nth in [0, 1] {
            let mut sequence = 1;
            for number in 0..self.seconds * 50 {
                let timestamp = u32::try_from(number * 160).unwrap();
                let header = Header { marker: false, payload_type: 8, sequence, timestamp, ssrc: 1 };
                let (at_us, is_lost, is_suppressed) = (number * 20_000 + 1_000, false, false);
                let mut packet =
                    Packet { number, at_us, header, payload_len: 160, port: 4_000, is_lost, is_suppressed };
                if nth == 0 {
                    (self.sends)(&mut packet);
                }
                if !packet.is_suppressed {
                    sequence += 1;
                    steps.insert(
                        (packet.at_us, 1 + number * 4 + u64::from(end(nth).0)),
                        Step::Send(nth, packet),
                    );
                }
            }
        }
        steps
    }

    /// The faults of both legs.
    pub(super) fn run(self) -> [Vec<MediaFault>; 2] {
        let (mut relay, mut phones, mut steps) = (Relay::new(1), <[Phone; 2]>::default(), self.script());
        for ssrc in [10, 11] {
            relay.add_end(StreamSeed { ssrc, sequence: 100, timestamp: 0 });
        }
        relay.apply(0, &self.plan());
        while let Some(((now_us, key), step)) = steps.pop_first() {
            match step {
                Step::Send(nth, mut packet) => {
                    phones[nth].sent += 1;
                    let Some(header) = relay_packet(&mut relay, nth, &packet) else { continue };
                    if nth == 1 {
                        (self.receives)(&mut packet);
                    }
                    if !packet.is_lost {
                        steps.insert((packet.at_us, key + 2), Step::Receive(1 - nth, header));
                    }
                }
                Step::Receive(nth, header) => phones[nth].receive(now_us, header),
                Step::Second(at) => self.pass_second(&mut relay, &phones, at),
            }
        }
        [(0, self.addressing), (1, Addressing::Plausible)].map(|(nth, addressing)| {
            let leg =
                Circumstances { addressing, is_taken_over: self.is_taken_over, ..Circumstances::default() };
            judge(&relay.counters(seconds(self.seconds), end(nth)).unwrap().evidence, &leg)
        })
    }

    fn pass_second(&self, relay: &mut Relay, phones: &[Phone; 2], at: u64) {
        let (now_us, mut report, mut out) = (seconds(at), [0; 256], [0; 256]);
        for (nth, phone) in phones.iter().enumerate() {
            relay.poll_rtcp(now_us, 1, end(nth), &mut out);
            if self.has_rtcp && at.is_multiple_of(5) {
                let len = rtcp::write_report(&phone.report(), &mut report).unwrap();
                relay.handle_rtcp(now_us, 1, end(nth), address(nth, 4_001), &report[..len], &mut out);
            }
        }
        if at == self.change.0 {
            let mut plan = self.plan();
            (self.change.1)(&mut plan);
            relay.apply(now_us, &plan);
        }
    }
}

/// The header with which the relay forwards a packet.
fn relay_packet(relay: &mut Relay, nth: usize, sent: &Packet) -> Option<Header> {
    let mut bytes = vec![0x80; packet::HEADER_LEN + sent.payload_len];
    packet::write(sent.header, &mut bytes);
    if sent.is_lost {
        return None;
    }
    relay.unprotect(end(nth), &mut bytes)?;
    let mut fan_out = relay.handle_rtp(sent.at_us, end(nth), address(nth, sent.port), &bytes)?;
    relay.forward(&mut fan_out, &mut bytes)?;
    packet::read(&bytes)
}
