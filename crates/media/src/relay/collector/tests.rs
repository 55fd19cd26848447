//! The same packets must give the same output with and without a collector.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use proptest::prelude::*;

use super::*;
use crate::packet::{HEADER_LEN, Header};
use crate::plan::{EndPlan, MediaPlan, PayloadType, ProcessorPlan};
use crate::processor::{Event, FRAME_US};
use crate::stream::StreamSeed;

const SESSIONS: usize = 12;
const EVENT: u8 = 101;
const ENDS: [EndId; 2] = [EndId(0), EndId(1)];

/// Recorded calls between G.711 and G.722, and what each of their parties has received.
struct Calls {
    relays: Vec<Relay>,
    sent: BTreeMap<(usize, u32), Vec<Vec<u8>>>,
}

fn address() -> SocketAddr {
    SocketAddr::from(([192, 0, 2, 1], 4000))
}

fn relay(session: usize) -> Relay {
    let mut relay = Relay::new(1);
    let [one, other] = [(8, "PCMA"), (9, "G722")].map(|(number, name)| {
        let end = relay.add_end(StreamSeed { ssrc: 1, sequence: 0, timestamp: 0 }).unwrap();
        let payloads =
            vec![PayloadType::new(number, name, 8_000), PayloadType::new(EVENT, "telephone-event", 8_000)];
        let ptime_ms = session.is_multiple_of(5).then_some(30);
        EndPlan {
            payloads,
            dtmf_payload_type: Some(EVENT),
            ptime_ms,
            ..EndPlan::symmetric(end, Some(address()))
        }
    });
    let [a, b] = ENDS;
    let processors = vec![
        ProcessorPlan::Transcoder { from: a, to: b },
        ProcessorPlan::Transcoder { from: b, to: a },
        ProcessorPlan::CallRecorder { of: ENDS, recording: 1 },
    ];
    relay.apply(0, &MediaPlan { processors, ..MediaPlan::bridge(one, other) });
    relay
}

impl Calls {
    fn new() -> Calls {
        Calls { relays: (0..SESSIONS).map(relay).collect(), sent: BTreeMap::new() }
    }

    fn perform(&mut self, Arrival { session, end, at_us, .. }: Arrival<()>, step: Step<'_>) {
        let (relay, mut out) = (&mut self.relays[session], [0; 512]);
        let mut send =
            |to: EndId, packet: &[u8]| self.sent.entry((session, to.0)).or_default().push(packet.to_vec());
        match step {
            Step::Receive(packet, batch) => {
                let Some(mut fan_out) = relay.handle_rtp_with(at_us, end, address(), packet, batch) else {
                    return;
                };
                while let Some(forward) = relay.forward(&mut fan_out, packet) {
                    send(forward.end, packet);
                }
            }
            Step::Queue(batch) => relay.queue_frames(end, batch),
            Step::Send(now_us, batch) => {
                while let Some((forward, len)) = relay.poll_packet_with(now_us, &mut out, batch) {
                    send(forward.end, &out[..len]);
                }
            }
        }
    }

    fn release(&mut self, collector: &mut Collector<()>, now_us: u64) {
        while let Some((arrival, step)) = collector.next_step(now_us) {
            self.perform(arrival, step);
        }
    }

    /// The digits and the recording of each call.
    fn events(&mut self) -> Vec<Vec<Event>> {
        self.relays.iter_mut().for_each(Relay::finish_processors);
        self.relays.iter_mut().map(|relay| std::iter::from_fn(|| relay.poll_event()).collect()).collect()
    }
}

fn packet(payload_type: u8, (sequence, timestamp): (u16, u32), payload: impl Iterator<Item = u8>) -> Vec<u8> {
    let mut bytes: Vec<u8> = [0x80; HEADER_LEN].into_iter().chain(payload).collect();
    packet::write(Header { marker: false, payload_type, sequence, timestamp, ssrc: 7 }, &mut bytes);
    bytes
}

fn audio(end: u8, position: (u16, u32), len: usize, seed: u8) -> Vec<u8> {
    packet(8 + end, position, (0..=u8::MAX).cycle().take(len).map(|at| at.wrapping_mul(seed) ^ seed))
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]
    #[test]
    fn parties_and_recordings_get_the_same_with_and_without_a_collector(
        ticks in prop::collection::vec(prop::collection::vec((0..SESSIONS, 0..2_u8, 0..24, any::<u8>()), 0..40), 1..30),
    ) {
        let (mut direct, mut collected, mut collector) = (Calls::new(), Calls::new(), Collector::default());
        let mut positions = BTreeMap::new();
        for (at_us, packets) in (0..).map(|tick| tick * FRAME_US).zip(ticks) {
            // The round, which drives the recorders.
            for session in 0..SESSIONS {
                for calls in [&mut direct, &mut collected] {
                    let arrival = Arrival { session, end: EndId(0), at_us, via: () };
                    calls.perform(arrival, Step::Send(at_us, &G722Batch::default()));
                }
            }
            for (session, end, kind, seed) in packets {
                let position: &mut (u16, u32) = positions.entry((session, end)).or_insert((9, 9_000));
                let (len, next) = match kind {
                    0 => (80, *position),
                    1 => (240, *position),
                    2 => (480, *position),
                    // A duplicate, and a loss.
                    3 => (160, (position.0 - 1, position.1 - 160)),
                    4 => (160, (position.0 + 2, position.1 + 320)),
                    _ => (160, *position),
                };
                *position = (next.0 + 1, next.1 + len);
                let mut bytes = match kind {
                    5 => packet(EVENT, next, [seed % 10, 0x8a, 0, 160].into_iter()),
                    _ => audio(end, next, len as usize, seed),
                };
                let arrival = Arrival { session, end: EndId(end.into()), at_us, via: () };
                collector.push(&collected.relays[session], arrival, &bytes);
                if collector.due_us() <= Some(at_us) {
                    collected.release(&mut collector, at_us);
                }
                direct.perform(arrival, Step::Receive(&mut bytes, &G722Batch::default()));
                direct.perform(arrival, Step::Send(at_us, &G722Batch::default()));
            }
            collected.release(&mut collector, at_us);
        }
        prop_assert!(direct.sent == collected.sent);
        prop_assert!(direct.events() == collected.events());
    }
}

#[test]
fn packets_wait_for_two_milliseconds_or_until_a_batch_is_full() {
    let (mut calls, mut collector) = (Calls::new(), Collector::default());
    for (number, end) in [(0, 0), (0, 1), (1, 0), (1, 1)] {
        let dues = [0, 1, 2, 3, 4, 5, 6, 7].map(|session| {
            let arrival = Arrival { session, end: EndId(end.into()), at_us: 100 + session as u64, via: () };
            collector.push(
                &calls.relays[session],
                arrival,
                &audio(end, (number, u32::from(number) * 160), 160, 3),
            );
            collector.due_us().unwrap()
        });
        // A stream has no decoder before its first packet.
        assert_eq!((dues[6], dues[7]), (2_100, if (number, end) == (0, 1) { 2_100 } else { 107 }));
        calls.release(&mut collector, 2_100);
        assert_eq!(collector.due_us(), None);
    }
}
