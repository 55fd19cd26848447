//! A short history that satisfies all invariants. One call of the tenant `town`, owned by n1 and with its callee on n3,
//! loses n1 at 3 s, continues on n2 and ends normally. Registrations and writes succeed throughout.

use super::Judgement;
use crate::history::{
    Again, Booking, EventSeen, FaultSeen, History, NodeEnd, PhonesSeen, Registration, View, Write,
};
use crate::script::Bounds;
use serde_json::json;
use std::net::SocketAddrV4;
use tandem_phones::monitor::{Call, Heard, Kind, Sample, Seen, Silence};

fn invite(at_ms: u64, from: &str, epoch: u32, media: &str) -> Heard {
    Heard {
        at_ms,
        from: from.parse().unwrap(),
        call_id: "callee".into(),
        kind: Kind::Request,
        cseq: epoch * super::one_owner::BLOCK + 1,
        method: "INVITE".into(),
        media: media.parse::<SocketAddrV4>().ok(),
        retry_after: false,
        from_host: "town.example".into(),
        parties: ("1000".into(), "1400".into()),
    }
}

fn phones() -> PhonesSeen {
    let call = Call {
        pair: 0,
        from: "1000".into(),
        to: "1400".into(),
        domain: "town.example".into(),
        caller_id: "caller".into(),
        callee_id: Some("callee".into()),
        answered_ms: Some(1_000),
        hung_up_ms: Some(11_000),
        ended_ms: Some(11_050),
        failure: None,
    };
    let seen = Seen {
        samples: (10..110).map(|n| Sample { at_ms: n * 100, up: 1, audible: 2 }).collect(),
        heard: vec![
            invite(940, "127.0.70.3:5060", 1, "127.0.70.1:20000"),
            invite(4_300, "127.0.70.3:5060", 2, "127.0.70.2:20000"),
        ],
        calls: vec![call],
        silences: vec![Silence { pair: 0, caller: false, from_ms: 4_000, until_ms: 4_700 }],
        crossed: 0,
    };
    PhonesSeen {
        what: "calls".into(),
        tenant: "town".into(),
        are_standing: true,
        are_recorded: true,
        seen,
        ..PhonesSeen::default()
    }
}

/// A rated five-second outbound call, as seen by the carrier and the shop's phone.
fn paid() -> PhonesSeen {
    let call = Call {
        from: "1800".into(),
        to: "+12125550100".into(),
        domain: "shop.example".into(),
        caller_id: "paid".into(),
        answered_ms: Some(3_000),
        hung_up_ms: Some(8_000),
        ended_ms: Some(8_050),
        ..Call::default()
    };
    let seen = Seen { calls: vec![call], ..Seen::default() };
    PhonesSeen { what: "prepaid calls".into(), tenant: "shop".into(), seen, ..PhonesSeen::default() }
}

fn end(name: &str) -> NodeEnd {
    let metrics = [
        ("tandem_calls_active", 0.0),
        ("tandem_state_calls", 0.0),
        ("tandem_rtp_sessions", 0.0),
        ("tandem_rtp_port_pairs_free", 5_000.0),
    ];
    NodeEnd {
        name: name.into(),
        registrations: vec![json!({"number": "5000", "contact": "sip:c0@127.0.70.112:5060"})],
        tokens: (0..3).map(|n| format!("chaos-{n}")).collect(),
        audit: (0..3).map(|n| format!("put token chaos-{n}")).collect(),
        cdrs: vec![
            json!({"id": "1", "tenant": "town", "from": "1000", "to": "1400", "status": "answered",
            "billed_s": 10, "epoch": 2}),
            json!({"id": "9-1", "tenant": "shop", "from": "1800", "to": "+12125550100", "status": "answered",
            "billed_s": 5, "epoch": 1, "cost": "0.05"}),
        ],
        recordings: vec![json!({"tenant": "town", "duration_s": 9, "legs": [{"number": "1000"}]})],
        ledger: vec![
            json!({"kind": "call", "amount": "-0.05", "balance": "0.960001", "cdr": "9-1", "reason": ""}),
            json!({"kind": "top_up", "amount": "0.010001", "balance": "1.010001", "reason": "client 0, round 0"}),
            json!({"kind": "opening", "amount": "1.00", "balance": "1.00", "reason": ""}),
        ],
        account: json!({"balance": "0.960001", "reserved": "0.00"}),
        calls: Vec::new(),
        metrics: metrics.into_iter().map(|(name, value)| (name.to_owned(), value)).collect(),
        memory_kb: 110 * 1024,
    }
}

fn event(at_ms: u64, name: &str) -> EventSeen {
    EventSeen { at_ms, name: name.into(), body: json!({"event": name, "node": "n1"}) }
}

fn view(at_ms: u64) -> View {
    let state = if (4_200..9_500).contains(&at_ms) { "down" } else { "up" };
    let nodes = [("n1", state), ("n2", "up"), ("n3", "up")];
    View {
        at_ms,
        asked: 1,
        leader: Some("n2".into()),
        term: 3,
        nodes: nodes.into_iter().map(|(name, state)| (name.to_owned(), state.to_owned(), 0)).collect(),
    }
}

/// Applies a change to the good history and returns the invariant's violations.
pub(super) fn broken(judge: fn(&History) -> Judgement, change: impl FnOnce(&mut History)) -> String {
    let mut history = history();
    change(&mut history);
    judge(&history).broken.join("\n")
}

pub(crate) fn history() -> History {
    let registration = |second: u64| Registration {
        number: "5000".into(),
        contact: "c0".into(),
        acknowledged_ms: Some(second * 1_000),
    };
    let write = |number: u64| Write {
        key: format!("key-{number}"),
        token: format!("chaos-{number}"),
        acknowledged_ms: Some(3_000 * (number + 1)),
        again: Some(Again::Replayed),
    };
    History {
        bounds: Bounds::default(),
        from_ms: 1_000,
        until_ms: 11_000,
        hosts: (1..=3).map(|n| std::net::Ipv4Addr::new(127, 0, 70, n)).collect(),
        faults: vec![FaultSeen {
            what: "kill-worker n1".into(),
            nodes: vec![0],
            from_ms: 4_000,
            until_ms: 9_000,
            is_deadly: true,
        }],
        phones: vec![phones(), paid()],
        registrations: (1..11).map(registration).collect(),
        writes: (0..3).map(write).collect(),
        bookings: vec![
            Booking { asked_ms: 2_000, reason: "client 0, round 0".into(), told: Some((2_050, 1_010_001)) },
            Booking { asked_ms: 2_100, reason: String::new(), told: Some((2_150, 1_010_001)) },
        ],
        views: (0..60).map(|n| view(n * 200)).collect(),
        events: vec![event(4_200, "node.down"), event(9_500, "node.up")],
        memory_before_kb: vec![100 * 1024; 3],
        end: ["n1", "n2", "n3"].map(end).to_vec(),
        hash: Some(Ok("equal".into())),
        troubles: Vec::new(),
    }
}
