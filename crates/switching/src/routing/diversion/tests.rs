use serde_json::json;
use tandem_state::config::{ConfigChange, Queue};
use tandem_state::{CallEpoch, CallId, ClusterTime, Command, LegId, NodeId, Party};

use super::*;
use crate::fixture;
use crate::routing::handling::Approach;
use crate::routing::route_direct;

const ACME: TenantId = TenantId(1);
const DESK: &str = "+442079460101";
const SALES: &str = "+442079460100";
const CALLER: &str = "+441632960111";
const MOBILE: &str = "+447700900123";

/// The DID `DESK` leads to 101, which forwards all calls to a mobile, and `SALES` to a queue.
fn office() -> State {
    let mut state = fixture::state().at_version(5);
    let number = |did: &str, to: serde_json::Value| {
        ConfigChange::put("acme", serde_json::from_value::<Number>(json!({"number": did, "to": to})).unwrap())
    };
    let forward = serde_json::from_value(json!({"always": MOBILE})).unwrap();
    let ann = Extension { forward: Some(forward), ..state.extension(ACME, "101").unwrap().clone() };
    let queue: Queue = serde_json::from_value(json!({"name": "sales", "agents": ["101"]})).unwrap();
    let changes = vec![
        ConfigChange::put("acme", ann),
        ConfigChange::put("acme", queue),
        number(DESK, json!({"extension": "101"})),
        number(SALES, json!({"queue": "sales"})),
    ];
    fixture::apply(&mut state, 1_000, Command::Configure { changes });
    state
}

fn invite(header: &str) -> Message {
    let text = format!(
        "INVITE sip:1@h SIP/2.0\r\nVia: SIP/2.0/UDP h;branch=z9hG4bK1\r\nFrom: <sip:2@h>;tag=1\r\nTo: <sip:1@h>\r\n\
         Call-ID: 1\r\nCSeq: 1 INVITE\r\n{header}\r\n\r\n"
    );
    Message::parse(text.into()).unwrap()
}

fn is_forwarded(state: &State, history: &[Diversion]) -> bool {
    let call = Approach { diversions: history, ..Approach::direct(CALLER) };
    route_direct(state, &fixture::here(), ACME, call, "101").is_ok_and(|route| route.position.is_some())
}

/// The history of a call to `did` that 101 has forwarded to another tenant, as that tenant's call reads it.
fn through_another_tenant(state: &State, did: &str) -> Vec<Diversion> {
    let history = on_arrival(state, ACME, did, CALLER, Vec::new()).unwrap();
    assert!(is_forwarded(state, &history));
    let history = forwarded(state, ACME, &history, "101", DiversionReason::Busy);
    let read = reported(&invite(&format!("Diversion: {}", between_tenants(&history, "h").unwrap())), None);
    assert_eq!(read, history);
    read
}

#[test]
fn a_loop_through_another_tenant_ends_after_one_round() {
    let state = office();
    let back = on_arrival(&state, ACME, DESK, CALLER, through_another_tenant(&state, DESK)).unwrap();
    assert!(!is_forwarded(&state, &back));
    assert_eq!(
        on_arrival(&state, ACME, SALES, CALLER, through_another_tenant(&state, SALES)),
        Err(Cause::Busy)
    );
}

/// Adds a call from `caller` to `SALES` that 101 has forwarded to the mobile.
fn ring_mobile(state: &mut State, id: u128, caller: &str) {
    fixture::add_call(state, CallId(id), LegId(id), NodeId(1), CallEpoch(1));
    let party = |number: &str| Party { number: number.into(), name: String::new() };
    let call = state.calls.edit().active.get_mut(&CallId(id)).unwrap();
    (call.from, call.to) = (party(caller), party(SALES));
    let attempt = Attempt {
        number: 1,
        to: party(MOBILE),
        start: ClusterTime(0),
        answer: None,
        end: None,
        quality: None,
        trunk: "carrier".into(),
        by: Some(party("101")),
        charge: None,
        carriers: Vec::new(),
    };
    call.attempts.insert(1, attempt);
    state.calls.edit().forwarding.insert((ACME, CallId(id)), ());
}

#[test]
fn an_anonymous_call_is_another_caller_until_three_ring_outside() {
    let mut state = office();
    let ring = |state: &mut State, id, did: &str| {
        ring_mobile(state, id, "anonymous");
        state.calls.edit().active.get_mut(&CallId(id)).unwrap().to.number = did.into();
    };
    let is_new = |state: &State| {
        is_forwarded(state, &on_arrival(state, ACME, DESK, "unavailable", Vec::new()).unwrap())
    };
    for id in 1..4 {
        assert!(is_new(&state) && on_arrival(&state, ACME, SALES, "anonymous", Vec::new()).is_ok());
        ring(&mut state, id, DESK);
        ring(&mut state, 10 + id, SALES);
    }
    assert!(!is_new(&state));
    assert_eq!(on_arrival(&state, ACME, SALES, "anonymous", Vec::new()), Err(Cause::Busy));
}

#[test]
fn a_mobile_that_forwards_back_is_recognised_without_any_header() {
    let mut state = office();
    ring_mobile(&mut state, 1, CALLER);
    assert!(!is_forwarded(&state, &on_arrival(&state, ACME, DESK, DESK, Vec::new()).unwrap()));
    assert_eq!(on_arrival(&state, ACME, SALES, DESK, Vec::new()), Err(Cause::Busy));
    assert!(on_arrival(&state, ACME, SALES, CALLER, Vec::new()).is_ok(), "another call from the same number");
}

#[test]
fn a_call_that_the_mobile_has_diverted_does_not_go_back_to_it() {
    let (state, trunk) = (office(), Trunk::default());
    for header in [
        format!("Diversion: <sip:{MOBILE}@h>;reason=no-answer"),
        format!("History-Info: <sip:{MOBILE}@h>;index=1, <sip:{DESK}@h>;index=1.1"),
    ] {
        let history =
            on_arrival(&state, ACME, DESK, CALLER, reported(&invite(&header), Some(&trunk))).unwrap();
        assert!(!is_forwarded(&state, &history), "{header}");
    }
}

#[test]
fn a_carrier_can_neither_name_an_extension_nor_make_a_did_busy() {
    let (state, trunk) = (office(), Trunk::default());
    let header = format!("Diversion: <sip:{SALES}@h>;by=1., <sip:{DESK}@h>;by=1.101");
    let history = on_arrival(&state, ACME, SALES, CALLER, reported(&invite(&header), Some(&trunk))).unwrap();
    assert!(is_forwarded(&state, &history));
}

#[test]
fn each_receiver_gets_the_history_in_its_own_numbers() {
    let state = office();
    let header = "Diversion: <sip:+4930123@h>;reason=user-busy, <sip:+4930999@h>;privacy=full";
    let history =
        on_arrival(&state, ACME, DESK, CALLER, reported(&invite(header), Some(&Trunk::default()))).unwrap();
    let history = forwarded(&state, ACME, &history, "101", DiversionReason::NoAnswer);
    let phone = Forwards::towards(&state, ACME, state.extension(ACME, "102").unwrap(), &history).unwrap();
    let expected = "<sip:101@acme.example>;reason=no-answer, <sip:+4930123@acme.example>;reason=user-busy";
    assert_eq!(phone.header.as_deref(), Some(expected));
    let values: Vec<String> = for_carrier(&history, DESK).iter().map(|one| value(&one.number, one)).collect();
    let expected = [
        "+4930999;reason=unconditional;privacy=full",
        "+4930123;reason=user-busy",
        "+442079460101;reason=no-answer",
    ];
    assert_eq!(values, expected);
}
