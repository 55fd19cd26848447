//! Overload control for calls.

use std::net::{IpAddr, Ipv4Addr};

use super::*;
use crate::context::Load;
use crate::requests::overload::Verdict;

const OTHER_SOURCE: IpAddr = IpAddr::V4(Ipv4Addr::new(203, 0, 113, 9));

/// An INVITE with a transaction of its own.
fn invite(number: &str, headers: &str) -> Message {
    let branch = next_branch();
    let text = format!(
        "INVITE sip:{number}@acme.example SIP/2.0\r\nVia: SIP/2.0/UDP 192.0.2.1;branch=z9hG4bK{branch}\r\n\
         From: <sip:101@acme.example>;tag=a\r\nTo: <sip:{number}@acme.example>\r\nCall-ID: c1\r\n\
         Contact: <sip:101@192.0.2.1>\r\nCSeq: 1 INVITE\r\n{headers}Content-Length: 0\r\n\r\n"
    );
    Message::parse(text.into()).unwrap()
}

/// Makes the harness's phone a busy source.
fn flood(harness: &mut Harness, now_ms: u64) {
    let load = std::mem::replace(&mut harness.node.load, Load::Normal);
    let message = invite("flood", "");
    let request = Request { key: ServerKey::of(&message), message, flow: flow(0) };
    for _ in 0..=50 {
        harness.handler.overload.decide(&harness.node.context(&harness.state, now_ms), &request);
    }
    harness.node.load = load;
}

/// A node under this load that admitted `calls` calls from a busy source at `at_ms`. The harness's clock reads 2,000.
fn loaded(load: Load, calls: usize, at_ms: u64) -> Harness {
    let mut harness = Harness::with_a_carrier();
    harness.node.load = load;
    flood(&mut harness, at_ms);
    (0..calls).for_each(|_| harness.handler.overload.on_admitted(at_ms, flow(0).remote.ip()));
    harness
}

fn begins(outputs: &[Output]) -> bool {
    matches!(outputs, [Output::Begin(_)])
}

#[test]
fn a_node_that_is_behind_refuses_a_new_call_without_state_or_cdr() {
    let outputs = loaded(Load::High, 20, 1_500).receive(invite("+442079460000", ""));
    let [Output::Answer(_, answer)] = outputs.as_slice() else { panic!("{outputs:?}") };
    assert_eq!(*answer, Answer::of(503).stateless());
    assert_eq!(status(&loaded(Load::Normal, 20, 1_500).receive(invite("+442079460000", ""))), Some(401));
}

#[test]
fn a_raised_load_refuses_calls_only_within_a_second_of_a_refusal() {
    let mut harness = Harness::with_a_carrier();
    let steps = [
        (2_000, Load::Raised, 401),
        (2_100, Load::High, 503),
        (2_200, Load::Normal, 401),
        (3_000, Load::Raised, 503),
        (3_999, Load::Raised, 503),
        (4_999, Load::Raised, 401),
    ];
    for (now_ms, load, expected) in steps {
        harness.node.load = load;
        flood(&mut harness, now_ms);
        (0..20).for_each(|_| harness.handler.overload.on_admitted(now_ms, flow(0).remote.ip()));
        let message = invite("102", "");
        let request = Request { key: ServerKey::of(&message), message, flow: flow(0) };
        harness.handler.receive(&harness.node.context(&harness.state, now_ms), request);
        let answer = std::iter::from_fn(|| harness.handler.poll_output())
            .filter(|output| matches!(output, Output::Answer(..)))
            .collect::<Vec<_>>();
        assert_eq!(status(&answer), Some(expected), "at {now_ms}");
    }
}

#[test]
fn a_retransmission_of_a_refused_invite_is_refused_after_the_load_has_fallen() {
    let mut harness = loaded(Load::Extreme, 20, 1_500);
    let message = invite("+442079460000", "");
    assert_eq!(status(&harness.receive(message.clone())), Some(503));
    harness.node.load = Load::Normal;
    assert_eq!(status(&harness.receive(message)), Some(503));
}

#[test]
fn a_retransmission_of_a_challenged_invite_is_not_refused_for_four_seconds() {
    let mut harness = loaded(Load::Normal, 20, 1_500);
    let message = invite("102", "");
    assert_eq!(status(&harness.receive(message.clone())), Some(401));
    harness.node.load = Load::High;
    assert_eq!(status(&harness.receive(message.clone())), Some(401));
    assert_eq!(harness.handler.take_shed_calls().total, 0);

    flood(&mut harness, 6_000);
    (0..20).for_each(|_| harness.handler.overload.on_admitted(6_000, flow(0).remote.ip()));
    let request = Request { key: ServerKey::of(&message), message, flow: flow(0) };
    let verdicts = [6_000, 6_001].map(|now_ms| {
        harness.handler.overload.decide(&harness.node.context(&harness.state, now_ms), &request)
    });
    assert_eq!(verdicts, [Verdict::Admit, Verdict::Refuse]);
}

#[test]
fn a_retransmission_of_an_invite_with_a_stale_nonce_is_not_refused() {
    let mut harness = loaded(Load::Normal, 20, 1_500);
    let credentials = "Authorization: Digest username=\"101\", realm=\"acme.example\", nonce=\"old\", \
                       uri=\"sip:102@acme.example\", response=\"0\"\r\n";
    let message = invite("102", credentials);
    assert_eq!(status(&harness.receive(message.clone())), Some(401));
    harness.node.load = Load::Extreme;
    assert_eq!(status(&harness.receive(message)), Some(401));
    assert_eq!(status(&harness.receive(invite("102", credentials))), Some(503));
}

#[test]
fn a_refused_call_is_counted_once_and_by_its_source() {
    let mut harness = loaded(Load::Extreme, 20, 1_500);
    let message = invite("+442079460000", "");
    for _ in 0..3 {
        let request = Request { key: ServerKey::of(&message), message: message.clone(), flow: flow(0) };
        harness.handler.receive(&harness.node.context(&harness.state, 2_000), request);
    }
    let outputs = std::iter::from_fn(|| harness.handler.poll_output());
    let shed = Count::of("tandem_calls_shed_total");
    assert_eq!(outputs.filter(|output| matches!(output, Output::Count(count) if *count == shed)).count(), 1);
    let by_source = [(flow(0).remote.ip(), 1)].into();
    assert_eq!(harness.handler.take_shed_calls(), ShedCalls { total: 1, by_source });
    assert_eq!(harness.handler.take_shed_calls(), ShedCalls::default());
}

#[test]
fn a_flood_from_many_addresses_is_counted_in_bounded_memory() {
    let mut harness = loaded(Load::Extreme, 20, 1_500);
    (0..50).for_each(|_| harness.handler.overload.on_admitted(1_500, OTHER_SOURCE));
    for n in 0..1_000_u32 {
        let (message, mut flow) = (invite("102", ""), flow(0));
        flow.remote.set_ip(Ipv4Addr::from(0xc612_0000 + n).into());
        let request = Request { key: ServerKey::of(&message), message, flow };
        harness.handler.receive(&harness.node.context(&harness.state, 2_000), request);
    }
    let shed = harness.handler.take_shed_calls();
    assert_eq!((shed.total, shed.by_source.len()), (1_000, 256));
}

#[test]
fn a_challenged_call_is_refused_only_under_extreme_load() {
    assert!(begins(&loaded(Load::High, 20, 1_500).calls("+442079460000")));
    assert_eq!(status(&loaded(Load::Extreme, 20, 1_500).calls("+442079460000")), Some(503));
}

#[test]
fn twenty_calls_per_second_are_admitted_under_any_load() {
    assert!(begins(&loaded(Load::Extreme, 20, 1_000).calls("+442079460000")));
    let mut harness = loaded(Load::Extreme, 19, 1_500);
    for _ in 0..200 {
        assert_eq!(
            status(&harness.receive(invite("+442079460000", ""))),
            Some(401),
            "a flood does not count"
        );
    }
    assert!(begins(&harness.calls("+442079460000")));
    assert_eq!(status(&harness.calls("+442079460000")), Some(503));
}

#[test]
fn fifty_calls_per_second_of_quiet_sources_pass_beside_a_busy_one() {
    let mut harness = Harness::with_a_carrier();
    harness.node.load = Load::Extreme;
    (0..49).for_each(|_| harness.handler.overload.on_admitted(1_500, OTHER_SOURCE));
    assert!(begins(&harness.calls("+442079460000")));
    assert_eq!(status(&harness.calls("+442079460000")), Some(503));

    let mut harness = loaded(Load::Extreme, 1_000, 1_500);
    let (message, mut flow) = (invite("102", ""), flow(0));
    flow.remote.set_ip(OTHER_SOURCE);
    let request = Request { key: ServerKey::of(&message), message, flow };
    let verdict = harness.handler.overload.decide(&harness.node.context(&harness.state, 2_000), &request);
    assert_eq!(verdict, Verdict::Admit);
}

#[test]
fn emergency_calls_and_transfers_pass_under_any_load() {
    let mut harness = loaded(Load::Extreme, 20, 1_500);
    assert_eq!(status(&harness.receive(invite("999", ""))), Some(401));
    assert!(begins(&harness.calls("999")) && begins(&harness.calls("999%23")));
    assert_eq!(status(&harness.receive(invite("*71", ""))), Some(401));
    assert_eq!(status(&harness.receive(invite("102", "Replaces: c0;to-tag=a;from-tag=b\r\n"))), Some(401));
}
