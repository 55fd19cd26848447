use serde_json::json;
use tandem_state::config::{ConfigChange, NumberTarget};
use tandem_state::{BindingKey, ClusterTime, Command, NewBinding, NodeEpoch, State};

use super::*;
use crate::fixture::{self, apply};

/// Extensions 101 to 104 with these settings. All but 104 have a registered phone.
fn office(settings: &[(&str, serde_json::Value)]) -> State {
    let mut state = fixture::state();
    state.common.apply_version = 3;
    let plain = state.extension(TenantId(1), "101").unwrap().clone();
    for number in ["101", "102", "103", "104"] {
        let own = settings.iter().find(|(of, _)| *of == number).map_or(json!({}), |(_, own)| own.clone());
        let Extension { forward, refuses, do_not_disturb, .. } = serde_json::from_value(own).unwrap();
        let extension =
            Extension { number: number.into(), forward, refuses, do_not_disturb, ..plain.clone() };
        apply(&mut state, 1_000, Command::Configure { changes: vec![ConfigChange::put("acme", extension)] });
    }
    for number in ["101", "102", "103"] {
        let (key, expires) = (BindingKey::Contact(format!("sip:{number}@192.0.2.1")), ClusterTime(99_000));
        let binding = NewBinding { number: number.into(), key, expires, ..fixture::binding() };
        apply(&mut state, 1_000, Command::Bind { node_epoch: NodeEpoch(1), binding, replaces: None });
    }
    state
}

fn request(to: &[&str], forwarding: Forwarding) -> ResolveRequest {
    let party = |number: &str| Party { number: number.into(), name: String::new() };
    ResolveRequest {
        from: party("600"),
        original_caller: Some(party("+441632960111")),
        to: to.iter().map(|number| (*number).to_owned()).collect(),
        forwarding,
        ..ResolveRequest::default()
    }
}

fn resolved(state: &State, request: &ResolveRequest) -> Vec<String> {
    let node = fixture::Node::default();
    let open = || Some((EndId(1), SocketAddr::from(([127, 0, 0, 1], 4000))));
    let describe = |target: ResolvedTarget| {
        let by = target.forwarded_by.map(|by| format!(" for {}", by.number)).unwrap_or_default();
        match (target.position, target.phones.is_empty()) {
            (Some(_), _) => format!("forwarding of {}", target.to.number),
            (None, false) => format!("{}{by}", target.to.number),
            (None, true) => format!("{}{by}: {:?}", target.to.number, target.cause),
        }
    };
    resolve_targets(&node.context(state, 2_000), TenantId(1), request, open)
        .into_iter()
        .map(describe)
        .collect()
}

#[test]
fn a_callers_choice_is_an_extension_or_nothing() {
    let state = crate::fixture::state();
    let node = crate::fixture::Node::default();
    let ctx = node.context(&state, 2_000);
    let request = ResolveRequest { is_callers_choice: true, ..ResolveRequest::default() };
    let resolver = Resolver { ctx: &ctx, tenant: TenantId(1), request: &request };
    for number in ["*97", "*99101", "voicemail:101", "+442079460000"] {
        let Destination { resolved, targets, .. } = resolver.resolve(number);
        assert!(targets.is_empty() && resolved.position.is_none(), "{number}");
        assert_eq!(resolved.cause, Cause::UnknownNumber, "{number}");
    }
    assert_ne!(resolver.resolve("101").resolved.cause, Cause::UnknownNumber);
}

#[test]
fn a_pstn_callers_transfer_to_an_unknown_number_has_that_cause() {
    let (state, from) = (office(&[]), Party { number: "101".into(), name: String::new() });
    let by_flow = ResolveRequest { from, ..request(&["777"], Forwarding::Full) };
    assert_eq!(resolved(&state, &by_flow), ["777: NotRegistered"]);
    let by_phone = ResolveRequest { flow: TRANSFER_FLOW.into(), is_dialled: true, ..by_flow };
    assert_eq!(resolved(&state, &by_phone), ["777: UnknownNumber"]);
}

#[test]
fn a_ring_group_follows_forwards_that_apply_at_once() {
    let state = office(&[
        ("101", json!({"forward": {"no_answer": "103"}})),
        ("102", json!({"forward": {"always": "104"}})),
        ("104", json!({"forward": {"unreachable": "103"}})),
    ]);
    assert_eq!(resolved(&state, &request(&["101", "102"], Forwarding::Group)), ["101", "103 for 104"]);
    assert_eq!(resolved(&state, &request(&["103", "104"], Forwarding::Group)), ["103"], "103 rings once");
    assert_eq!(
        resolved(&state, &request(&["102", "104"], Forwarding::Ignored)),
        ["102", "104: NotRegistered"]
    );
}

#[test]
fn a_members_voicemail_takes_only_a_call_that_is_meant_for_that_member() {
    let state = office(&[
        ("101", json!({"forward": {"always": "voicemail"}})),
        ("102", json!({"forward": {"busy": "voicemail"}, "do_not_disturb": true})),
    ]);
    assert_eq!(resolved(&state, &request(&["101", "102"], Forwarding::Group)), ["101: Busy", "102: Busy"]);
    assert_eq!(resolved(&state, &request(&["101"], Forwarding::Single)), ["forwarding of 101"]);
    assert_eq!(
        resolved(&state, &request(&["102"], Forwarding::Single)),
        ["102: Busy"],
        "the step has an outcome"
    );
    assert_eq!(resolved(&state, &request(&["102"], Forwarding::Full)), ["forwarding of 102"]);
}

#[test]
fn a_group_rings_the_numbers_of_a_members_follow_me() {
    let mut state = office(&[("101", json!({"forward": {"always": "651"}}))]);
    let flow = json!({"name": "me", "start": "a", "steps": {"a": {"follow": {"to": ["104", "101", "103"]}}}});
    let flow: tandem_state::config::Callflow = serde_json::from_value(flow).unwrap();
    let number: tandem_state::config::Number =
        serde_json::from_value(json!({"number": "651", "to": {"flow": "me"}})).unwrap();
    let changes = vec![ConfigChange::put("acme", flow), ConfigChange::put("acme", number)];
    apply(&mut state, 1_000, Command::Configure { changes });
    assert_eq!(
        resolved(&state, &request(&["101", "102"], Forwarding::Group)),
        ["101 for 101", "103 for 101", "102"]
    );
    assert_eq!(resolved(&state, &request(&["101"], Forwarding::Single)), ["forwarding of 101"]);
}

#[test]
fn a_forwarding_loop_rings_the_extension_that_it_returns_to() {
    let state = office(&[
        ("101", json!({"forward": {"always": "102"}})),
        ("102", json!({"forward": {"always": "101"}})),
    ]);
    assert_eq!(resolved(&state, &request(&["101"], Forwarding::Group)), ["101 for 102"]);
    let diversions = diversion::forwarded(&state, TenantId(1), &[], "101", DiversionReason::Unconditional);
    let again = ResolveRequest { diversions, ..request(&["101"], Forwarding::Full) };
    assert_eq!(resolved(&state, &again), ["101"]);
}

#[test]
fn blocked_and_anonymous_callers_are_declined_behind_a_forward_too() {
    let state = office(&[
        ("101", json!({"refuses": ["anonymous"], "forward": {"always": "103"}})),
        ("102", json!({"refuses": ["+441632960111"]})),
        ("104", json!({"forward": {"always": "102"}})),
    ]);
    let group = request(&["101", "104"], Forwarding::Group);
    assert_eq!(resolved(&state, &group), ["103 for 101", "102 for 104: Declined"]);
    assert_eq!(resolved(&state, &ResolveRequest { is_private: true, ..group })[0], "101: Declined");
}

#[test]
fn only_the_phone_that_consulted_can_join_its_consultation_call() {
    let mut state = office(&[]);
    let (call, leg) = (tandem_state::CallId(2), tandem_state::LegId(7));
    fixture::add_call(&mut state, call, leg, tandem_state::NodeId(1), tandem_state::CallEpoch(1));
    state.calls.edit().active.get_mut(&call).unwrap().phase = tandem_state::CallPhase::Ringing;
    state.calls.edit().legs.get_mut(&leg).unwrap().dialog.remote = "<sip:101@acme.example>;tag=secret".into();
    let is_forbidden = |from: &str, tag: &str| {
        let from = Party { number: from.into(), name: String::new() };
        let (replaces_leg, consultation_tag) = (Some((tandem_state::CallId(1), leg)), tag.to_owned());
        let request =
            ResolveRequest { from, replaces_leg, consultation_tag, ..request(&["103"], Forwarding::Full) };
        resolved(&state, &request) == [": Forbidden"]
    };
    assert!(!is_forbidden("101", ""));
    assert!(!is_forbidden("102", "secret"), "another line of the same phone");
    assert!(is_forbidden("102", "early"));
}

#[test]
fn an_extension_that_has_rejected_the_call_is_busy() {
    let state = office(&[("102", json!({"forward": {"busy": "103"}}))]);
    let rejected_by = vec!["101".into(), "102".into()];
    let again = ResolveRequest { rejected_by, ..request(&["101", "102"], Forwarding::Group) };
    assert_eq!(resolved(&state, &again), ["101: Busy", "103 for 102"]);
}

#[test]
fn an_emergency_callback_rings_the_caller_beside_the_people_behind_a_queue_or_a_menu() {
    use tandem_state::config::{Callflow, Number, Queue};
    use tandem_state::emergency::EmergencyCall;
    const DID: &str = "+442079460100";
    let queue = json!({"name": "sales", "agents": ["102", {"extension": "103", "tier": 1}, "104"]});
    let flow = |name: &str, last| {
        let steps =
            json!({"hello": {"play": {"prompt": "call-recorded"}, "then": {"done": "last"}}, "last": last});
        let flow = json!({"name": name, "start": "hello", "steps": steps});
        ConfigChange::put("acme", serde_json::from_value::<Callflow>(flow).unwrap())
    };
    for (to, expected) in [
        (json!({"queue": "sales"}), &["101", "102"][..]),
        (json!({"flow": "to-sales"}), &["101", "102"][..]),
        (json!({"flow": "to-desk"}), &["101", "103"][..]),
        (json!({"flow": "closed"}), &["101"][..]),
    ] {
        let mut state = office(&[("101", json!({"do_not_disturb": true}))]);
        state.common.apply_version = 5;
        let number: Number = serde_json::from_value(json!({"number": DID, "to": to})).unwrap();
        let changes = vec![
            ConfigChange::put("acme", serde_json::from_value::<Queue>(queue.clone()).unwrap()),
            flow("to-sales", json!({"queue": "sales"})),
            flow("to-desk", json!({"dial": {"to": ["103"]}})),
            flow("closed", json!({"hangup": {}})),
            ConfigChange::put("acme", number),
        ];
        apply(&mut state, 1_000, Command::Configure { changes });
        let (tenant, from) = (TenantId(1), Party { number: "101".into(), name: String::new() });
        let call = EmergencyCall { tenant, from, callback: DID.into(), ..EmergencyCall::default() };
        apply(&mut state, 1_000, Command::Emergency(Box::new(call)));

        let position = crate::routing::emergency::callback(&state, tenant, DID).unwrap();
        let to = position
            .dry_run(
                Default::default(),
                &|_, _| None,
                &|_| Default::default(),
                &tandem_callflow::Lookup::default_fact,
            )
            .remove(0)
            .dialled;
        assert_eq!(resolved(&state, &ResolveRequest { to, ..request(&[], Forwarding::Group) }), expected);
    }
}

#[test]
fn a_group_member_forwards_on_no_answer_only_to_something_that_rings() {
    let state = office(&[
        ("101", json!({"forward": {"no_answer": "103", "after": "8s"}})),
        ("102", json!({"forward": {"no_answer": "104"}})),
        ("103", json!({"forward": {"no_answer": "voicemail"}})),
    ]);
    let node = fixture::Node::default();
    let later = |number: &str, forwarding| {
        let open = || Some((EndId(1), SocketAddr::from(([127, 0, 0, 1], 4000))));
        let resolved =
            resolve_targets(&node.context(&state, 2_000), TenantId(1), &request(&[number], forwarding), open);
        resolved[0].phones[0].target.forwards.as_ref().and_then(|forwards| forwards.no_answer.clone())
    };
    assert_eq!(later("101", Forwarding::Group), Some(("103".to_owned(), 8_000)));
    assert_eq!([later("102", Forwarding::Group), later("103", Forwarding::Group)], [None, None]);
    assert_eq!([later("101", Forwarding::Single), later("101", Forwarding::Ignored)], [None, None]);
}

#[test]
fn a_phones_redirect_to_voicemail_does_not_take_a_groups_call() {
    let state = office(&[]);
    let redirected = |forwarding| {
        let (from, diverter) = (
            Party { number: "101".into(), name: String::new() },
            Some(("101".to_owned(), DiversionReason::Redirect)),
        );
        resolved(&state, &ResolveRequest { from, diverter, ..request(&["*99101"], forwarding) })
    };
    assert_eq!(redirected(Forwarding::Group), ["*99101: Busy"]);
    assert_eq!(redirected(Forwarding::Full), ["forwarding of *99101"]);
}

#[test]
fn the_target_of_a_forward_can_transfer_a_caller_to_the_forwarder() {
    let state = office(&[("101", json!({"forward": {"always": "102"}}))]);
    let transferred_by = |number: &str| {
        let from = Party { number: number.into(), name: String::new() };
        resolved(&state, &ResolveRequest { from, ..request(&["101"], Forwarding::Full) })
    };
    assert_eq!(transferred_by("102"), ["101"]);
    assert_eq!(transferred_by("103"), ["forwarding of 101"]);
}

#[test]
fn a_number_in_a_foreign_domain_is_not_a_local_extension() {
    let state = office(&[]);
    let at = |host: &str| {
        resolved(&state, &ResolveRequest { host: host.into(), ..request(&["101"], Forwarding::Full) })
    };
    assert_eq!([at("acme.example"), at("192.0.2.9")], [["101"], ["101"]]);
    assert_eq!(
        [at("globex.example"), at("elsewhere.example")],
        [["101: UnknownNumber"], ["101: UnknownNumber"]]
    );
}

#[test]
fn a_member_who_forwards_to_the_own_ring_group_rings_only_for_that_one() {
    use tandem_state::config::{Number, RingGroup};
    let mut state = office(&[("101", json!({"forward": {"always": "640"}}))]).at_version(5);
    let group = RingGroup { name: "front".into(), ..RingGroup::default() };
    let number =
        Number { number: "640".into(), to: NumberTarget::RingGroup("front".into()), ..Number::default() };
    let changes = vec![ConfigChange::put("acme", group), ConfigChange::put("acme", number)];
    apply(&mut state, 1_000, Command::Configure { changes });
    let from = |group: &str| {
        let (flow, ring_group) = ("(ring group)".to_owned(), Some(group.to_owned()));
        resolved(&state, &ResolveRequest { flow, ring_group, ..request(&["101"], Forwarding::Group) })
    };
    assert_eq!([from("front"), from("sales")], [["101"], ["101: Busy"]]);
}

#[test]
fn a_shared_mailbox_is_named_by_its_number_and_an_extensions_by_its_code() {
    let mut state = fixture::state().at_version(5);
    let (number, members) = ("290".to_owned(), vec!["101".to_owned()]);
    let shared = tandem_state::config::SharedMailbox { number, members, ..Default::default() };
    apply(&mut state, 1_000, Command::Configure { changes: vec![ConfigChange::put("acme", shared)] });
    let node = fixture::Node::default();
    let ctx = node.context(&state, 2_000);
    let request = request(&[], Forwarding::Full);
    let resolver = Resolver { ctx: &ctx, tenant: TenantId(1), request: &request };
    let targets = ["290", "*99290", "voicemail:290", "*99101", "voicemail:101"];
    let numbers = targets.map(|target| resolver.resolve(target).resolved.to.number);
    assert_eq!(numbers, ["290", "290", "290", "*99101", "*99101"]);
}

#[test]
fn a_member_who_calls_the_group_is_neither_rung_nor_forwarded() {
    let state = office(&[("102", json!({"forward": {"always": "103"}}))]);
    let called_by = |number: &str| {
        let original_caller = Some(Party { number: number.into(), name: String::new() });
        let (calling_member, members) =
            (Some(number.to_owned()), request(&["101", "102"], Forwarding::Group));
        resolved(&state, &ResolveRequest { original_caller, calling_member, ..members })
    };
    assert_eq!(called_by("101"), ["101: Busy", "103 for 102"]);
    assert_eq!(called_by("102"), ["101", "102: Busy"]);
}

#[test]
fn explain_shows_that_a_ring_group_skips_the_member_who_calls_it() {
    use tandem_state::config::{Number, RingGroup};
    let mut state = fixture::state().at_version(5);
    let group = json!({"name": "front", "members": [{"to": "101"}, {"to": "102"}]});
    let group: RingGroup = serde_json::from_value(group).unwrap();
    let number =
        Number { number: "640".into(), to: NumberTarget::RingGroup("front".into()), ..Number::default() };
    let changes = vec![ConfigChange::put("acme", group), ConfigChange::put("acme", number)];
    apply(&mut state, 1_000, Command::Configure { changes });
    let node = fixture::Node::default();
    let explained = crate::routing::explain::explain(&node.context(&state, 2_000), TenantId(1), "101", "640");
    assert!(format!("{explained:?}").contains("101 is the caller, so the group skips it"), "{explained:?}");
}

#[test]
fn a_caller_who_is_sent_to_the_voicemail_number_leaves_a_message_for_the_sender() {
    let (state, from) = (office(&[]), Party { number: "101".into(), name: String::new() });
    let plain = ResolveRequest { from, ..request(&["*97"], Forwarding::Full) };
    let diverter = Some(("101".to_owned(), DiversionReason::Redirect));
    for sent in [ResolveRequest { diverter, ..plain.clone() }, ResolveRequest { is_dialled: true, ..plain }] {
        assert_eq!(resolved(&state, &sent), ["forwarding of *99101"]);
    }
}
