//! RTP in the kernel, over real interfaces. The judge is the same engine without the kernel.

mod rig;

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, sleep};
use std::time::Duration;

use rig::{A, B, KERNEL, Rig, Setup, header, packet, receive};
use tandem_kernel_relay::loader::Hook;
use tandem_media::packet::Header;
use tandem_media::plan::{EndId, MediaPlan, PayloadType};
use tandem_media::stream::Received;
use tandem_transport::rtp::Event;

/// The packets that the phones have received, and the counters of the ends.
#[derive(Debug, PartialEq)]
struct Outcome {
    heard: [Vec<(Header, Vec<u8>)>; 2],
    counted: Vec<String>,
}

/// Alice's DTMF events are 101, and Bob's 96.
fn plan(rig: &Rig) -> MediaPlan {
    let mut plan = rig.bridge();
    for (end, event) in plan.ends.iter_mut().zip([101, 96]) {
        end.payloads =
            vec![PayloadType::new(8, "PCMA", 8000), PayloadType::new(event, "telephone-event", 8000)];
        end.dtmf_payload_type = Some(event);
    }
    plan
}

/// Both phones talk over a bad network, press keys, restart and are held. An unknown host sends too.
async fn generated_call(rig: &mut Rig, mut random: u32) -> Outcome {
    let mut below = move |limit: u32| {
        random = random.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        (random >> 16) % limit
    };
    let (unknown_host, mut next) = (rig.phone(4), [65_000_u16, 100]);
    rig.session.apply(plan(rig)).unwrap();
    for step in 0..1_500 {
        let (end, sequence) = (EndId(step % 2), &mut next[step as usize % 2]);
        let (mut sent, mut octets, mut from) = (header(*sequence), 160, None);
        *sequence = sequence.wrapping_add(1);
        match if step < 2 { 99 } else { below(150) } {
            0 | 1 => continue,
            2 => *sequence = sequence.wrapping_add(40),
            3 => *sequence = sequence.wrapping_add(20_000),
            4 | 5 => *sequence = sequence.wrapping_sub(1 + below(3) as u16),
            6 => (sent.payload_type, octets) = (if end == A { 101 } else { 96 }, 4),
            7 => (sent.payload_type, octets) = (13, 1),
            8 => (sent.ssrc, from) = (0xbad, Some(&unknown_host)),
            9 => octets = 1_400,
            10 | 11 => octets = 13 + below(300) as usize,
            12 | 13 => sent.marker = true,
            14 => rig.session.apply(plan(rig)).unwrap(),
            15 => {
                let mut held = plan(rig);
                held.ends[below(2) as usize].may_receive = false;
                rig.session.apply(held).unwrap();
                rig.session.counters().await;
                rig.send(end, None, &packet(sent, octets)).await;
                rig.session.apply(plan(rig)).unwrap();
                rig.session.counters().await;
                continue;
            }
            _ => {}
        }
        rig.send(end, from, &packet(sent, octets)).await;
    }
    let ends = rig.session.counters().await.unwrap().ends;
    let heard = [(A, &rig.alice), (B, &rig.bob)].map(|(end, phone)| {
        let packets: Vec<_> = (0..ends[end.0 as usize].sent.packets).map(|_| receive(phone)).collect();
        assert!(packets.iter().all(|(_, _, from)| *from == rig.local(end)));
        // An engine draws its first values. After a marker, the timestamp may follow the clock.
        let pairs = packets.iter().zip(&packets[1..]).map(|((last, ..), (this, payload, _))| {
            let sequence = this.sequence.wrapping_sub(last.sequence);
            let timestamp = if this.marker { 0 } else { this.timestamp.wrapping_sub(last.timestamp) };
            (Header { sequence, timestamp, ssrc: this.ssrc ^ last.ssrc, ..*this }, payload.clone())
        });
        pairs.collect()
    });
    let counted = ends.iter().map(|end| {
        let untimed =
            Received { first_us: None, jitter_us: 0, jitter_max_us: 0, longest_gap_ms: 0, ..end.received };
        format!("{:?}", (untimed, end.sent, end.invalid, end.strays, end.unmapped, end.held))
    });
    Outcome { heard, counted: counted.collect() }
}

#[tokio::test]
async fn the_kernel_and_the_worker_give_the_same_packets_and_counters() {
    let best = Some(Hook::of_this_kernel());
    let setups = [
        KERNEL,
        Setup { hook: best, is_ipv6: false, offloads: true },
        Setup { hook: best, is_ipv6: true, offloads: false },
        Setup { is_ipv6: true, offloads: true, ..KERNEL },
    ];
    for (seed, setup) in (1..).zip(setups) {
        let Some((mut kernel, mut worker)) = Rig::new(setup).zip(Rig::new(Setup { hook: None, ..setup }))
        else {
            return;
        };
        let (ours, theirs) =
            (generated_call(&mut kernel, seed).await, generated_call(&mut worker, seed).await);
        assert_eq!(ours.counted, theirs.counted, "{setup:?}");
        for (ours, theirs) in ours.heard.iter().flatten().zip(theirs.heard.iter().flatten()) {
            assert_eq!(ours, theirs, "{setup:?}");
        }
        let (in_kernel, in_worker) = (kernel.engine.counters().in_kernel, worker.engine.counters().in_kernel);
        assert!(in_kernel > 100 && in_worker == 0, "{setup:?}: {in_kernel}");
    }
}

/// Sends Alice's packets one by one, and returns how many of them the kernel has forwarded.
async fn talk(rig: &mut Rig, sequences: std::ops::Range<u16>) -> u64 {
    let before = rig.engine.counters().in_kernel;
    for sequence in sequences {
        rig.send(A, None, &packet(header(sequence), 160)).await;
        assert_eq!(receive(&rig.bob).1[..2], sequence.to_be_bytes());
    }
    rig.session.counters().await;
    rig.session.counters().await;
    rig.engine.counters().in_kernel - before
}

#[tokio::test]
async fn a_stream_that_is_taken_back_all_the_time_keeps_its_order_and_numbers() {
    let Some(mut rig) = Rig::new(KERNEL) else { return };
    talk(&mut rig, 0..1).await;
    let (is_done, packets) = (AtomicBool::new(false), 3_000);
    let (session, plan, alice, to) = (&rig.session, rig.bridge(), &rig.alice, rig.local(A));
    let heard = thread::scope(|scope| {
        scope.spawn(|| {
            while !is_done.load(Ordering::SeqCst) {
                session.apply(plan.clone()).unwrap();
                sleep(Duration::from_micros(700));
            }
        });
        let one = |sequence| {
            alice.send_to(&packet(header(sequence), 160), to).unwrap();
            receive(&rig.bob).0.sequence
        };
        let heard = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
            (1..=packets).map(one).collect::<Vec<_>>()
        }));
        is_done.store(true, Ordering::SeqCst);
        heard.unwrap()
    });
    assert!(heard.windows(2).all(|pair| pair[1] == pair[0].wrapping_add(1)));
    let ends = rig.session.close().await.unwrap().ends;
    assert_eq!((ends[0].received.packets, ends[0].received.lost), (u64::from(packets) + 1, 0));
    assert_eq!(ends[1].sent.packets, u64::from(packets) + 1);
    assert!(rig.engine.counters().in_kernel > 0);
}

#[tokio::test]
async fn the_kernel_forwards_only_within_the_lease() {
    let Some(mut rig) = Rig::new(KERNEL) else { return };
    rig.lease_ms.store(100, Ordering::SeqCst);
    assert!(talk(&mut rig, 0..20).await > 0);
    rig.lease_ms.store(0, Ordering::SeqCst);
    sleep(Duration::from_millis(100));
    assert_eq!(talk(&mut rig, 20..40).await, 0);
    assert_eq!(rig.engine.counters().kernel_streams, 0);
}

#[tokio::test]
async fn forwarded_packets_have_the_dscp_and_the_hop_limit_of_the_workers() {
    for (is_ipv6, marks) in [(false, "ip dscp ef ip ttl 64"), (true, "ip6 dscp ef ip6 hoplimit 64")] {
        let Some(mut rig) = Rig::new(Setup { is_ipv6, ..KERNEL }) else { return };
        let port = rig.bob.local_addr().unwrap().port();
        rig.at_phones(&format!(
            "sysctl -qw net.ipv4.ip_default_ttl=9 net.ipv6.conf.eth0.hop_limit=9
             nft 'table inet t {{ chain c {{ type filter hook input priority 0; {marks} accept; udp dport {port} drop; }}; }}'"
        ));
        assert!(talk(&mut rig, 0..20).await > 0);
    }
}

#[tokio::test]
async fn the_kernel_forwards_nothing_that_the_packet_filter_drops() {
    let Some(mut rig) = Rig::new(KERNEL) else { return };
    rig.at_node(
        "nft 'table ip t { chain c { type filter hook output priority 0; meta l4proto udp drop; }; }'",
    );
    for sequence in 0..20 {
        rig.send(A, None, &packet(header(sequence), 160)).await;
    }
    let counters = rig.engine.counters();
    assert_eq!((counters.in_kernel, counters.sent), (0, 0));
}

#[tokio::test]
async fn audio_follows_a_party_to_its_new_port_at_once() {
    let Some(mut rig) = Rig::new(KERNEL) else { return };
    rig.send(B, None, &packet(header(0), 160)).await;
    sleep(Duration::from_millis(250));
    assert!(talk(&mut rig, 0..5).await > 0);
    let rebound = rig.phone(3);
    rig.send(B, Some(&rebound), &packet(header(1), 160)).await;
    rig.bob = rebound;
    assert!(talk(&mut rig, 5..10).await > 0);
}

#[tokio::test]
async fn the_media_timeout_counts_from_the_last_forwarded_packet() {
    let Some(mut rig) = Rig::new(KERNEL) else { return };
    rig.session.apply(MediaPlan { detect_media_timeout: true, ..rig.bridge() }).unwrap();
    talk(&mut rig, 0..1).await;
    sleep(Duration::from_millis(500));
    let last = std::time::Instant::now();
    rig.alice.send_to(&packet(header(1), 160), rig.local(A)).unwrap();
    let since_ms = loop {
        if let Event::Silent { since_ms, .. } = rig.events.recv().await.unwrap() {
            break since_ms;
        }
    };
    assert!(u128::from(since_ms) <= last.elapsed().as_millis(), "{since_ms}");
    assert_eq!(rig.engine.counters().kernel_streams, 0);
}

#[tokio::test]
async fn a_call_outlives_its_loader_which_leaves_no_filter() {
    let Some(mut rig) = Rig::new(KERNEL) else { return };
    let filters = "tc filter show dev eth0 ingress; tc filter show dev eth0 egress";
    assert!(talk(&mut rig, 0..10).await > 0);
    assert_eq!(rig.at_node(filters).matches("direct-action").count(), 2);
    let (connection, loader) = rig.loader.take().unwrap();
    drop(connection);
    loader.join().unwrap();
    assert_eq!((talk(&mut rig, 10..12).await, rig.at_node(filters)), (0, String::new()));
    // The second loader stands for one that was killed.
    let _loaders = [rig.start_loader(Hook::Clsact), rig.start_loader(Hook::Clsact)];
    assert_eq!(rig.at_node(filters).matches("direct-action").count(), 2);
    assert!(talk(&mut rig, 12..22).await > 0);
}
