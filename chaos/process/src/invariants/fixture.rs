//! A short history that satisfies all invariants. One call of the tenant `town`, owned by n1 and with its callee on n3,
//! loses n1 at 3 s, continues on n2 and ends normally. Registrations and writes succeed throughout.

use super::CheckResult;
use crate::history::{
    AlertList, BalanceOp, ClusterView, FaultRecord, FinalNodeState, History, ObservedEvent, PhoneGroup,
    Recovery, Registration, Write, WriteResponse,
};
use crate::script::Bounds;
use serde_json::json;
use std::net::SocketAddrV4;
use tandem_test_phones::monitor::{Call, Kind, Observations, ReceivedMessage, Sample, Silence};

fn invite(at_ms: u64, from: &str, epoch: u32, media: &str) -> ReceivedMessage {
    ReceivedMessage {
        at_ms,
        from: from.parse().unwrap(),
        call_id: "callee".into(),
        kind: Kind::Request,
        cseq: epoch * super::one_owner::CSEQ_PER_EPOCH + 1,
        method: "INVITE".into(),
        media: media.parse::<SocketAddrV4>().ok(),
        retry_after: false,
        from_host: "town.example".into(),
        parties: ("1000".into(), "1400".into()),
    }
}

fn phones() -> PhoneGroup {
    let call = Call {
        pair: 0,
        from: "1000".into(),
        to: "1400".into(),
        domain: "town.example".into(),
        caller_id: "caller".into(),
        callee_id: Some("callee".into()),
        dialled_ms: 900,
        callee_answered_ms: Some(1_000),
        answered_ms: Some(1_000),
        hung_up_ms: Some(11_000),
        ended_ms: Some(11_050),
        failure: None,
    };
    let observed = Observations {
        samples: (10..110).map(|n| Sample { at_ms: n * 100, up: 1, audible: 2 }).collect(),
        received: vec![
            invite(940, "127.0.70.3:5060", 1, "127.0.70.1:20000"),
            invite(4_300, "127.0.70.3:5060", 2, "127.0.70.2:20000"),
        ],
        calls: vec![call],
        silences: vec![Silence { pair: 0, caller: false, from_ms: 4_000, until_ms: 4_700 }],
        stalls: Vec::new(),
        crossed: 0,
    };
    PhoneGroup {
        label: "calls".into(),
        tenant: "town".into(),
        has_long_calls: true,
        are_recorded: true,
        observed,
        ..PhoneGroup::default()
    }
}

/// A rated five-second outbound call, as seen by the carrier and the shop's phone.
fn prepaid_call() -> PhoneGroup {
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
    let observed = Observations { calls: vec![call], ..Observations::default() };
    PhoneGroup { label: "prepaid calls".into(), tenant: "shop".into(), observed, ..PhoneGroup::default() }
}

fn final_state(name: &str) -> FinalNodeState {
    let metrics = [
        ("tandem_calls_active", 0.0),
        ("tandem_state_calls", 0.0),
        ("tandem_rtp_sessions", 0.0),
        ("tandem_rtp_port_pairs_free", 5_000.0),
    ];
    FinalNodeState {
        name: name.into(),
        is_witness: false,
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

fn event(at_ms: u64, name: &str) -> ObservedEvent {
    ObservedEvent { at_ms, name: name.into(), body: json!({"event": name, "node": "n1"}) }
}

fn view(at_ms: u64) -> ClusterView {
    let state = if (4_200..9_500).contains(&at_ms) { "down" } else { "up" };
    let nodes = [("n1", state), ("n2", "up"), ("n3", "up")];
    ClusterView {
        at_ms,
        polled_node: 1,
        leader: Some("n2".into()),
        term: 3,
        nodes: nodes.into_iter().map(|(name, state)| (name.to_owned(), state.to_owned(), 0)).collect(),
    }
}

/// Applies a change to the good history and returns the invariant's violations.
pub(super) fn violations(check: fn(&History) -> CheckResult, change: impl FnOnce(&mut History)) -> String {
    let mut history = history();
    change(&mut history);
    check(&history).violations.join("\n")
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
        node: 0,
        retry_response: Some(WriteResponse::Replayed),
    };
    History {
        bounds: Bounds::default(),
        rtp_pairs: 5_000,
        from_ms: 1_000,
        until_ms: 11_000,
        hosts: (1..=3).map(|n| std::net::Ipv4Addr::new(127, 0, 70, n)).collect(),
        faults: vec![FaultRecord {
            label: "kill-worker n1".into(),
            nodes: vec![0],
            from_ms: 4_000,
            until_ms: 9_000,
            kills_process: true,
            replaces_node: false,
        }],
        recoveries: vec![Recovery { shut_out: vec![2], during_ms: 5_000..7_000, report: String::new() }],
        phones: vec![phones(), prepaid_call()],
        registrations: (1..11).map(registration).collect(),
        writes: (0..3).map(write).collect(),
        balance_ops: vec![
            BalanceOp {
                requested_ms: 2_000,
                reason: "client 0, round 0".into(),
                response: Some((2_050, 1_010_001)),
            },
            BalanceOp { requested_ms: 2_100, reason: String::new(), response: Some((2_150, 1_010_001)) },
        ],
        views: (0..60).map(|n| view(n * 200)).collect(),
        alerts: (1..=11).map(|second| AlertList { at_ms: second * 1_000, alerts: Vec::new() }).collect(),
        events: vec![event(4_200, "node.down"), event(9_500, "node.up")],
        memory_before_kb: vec![100 * 1024; 3],
        final_states: ["n1", "n2", "n3"].map(final_state).to_vec(),
        hash: Some(Ok("equal".into())),
        run_errors: Vec::new(),
    }
}
