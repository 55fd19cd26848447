use tandem_state::config::{ConfigChange, Trunk};
use tandem_state::{BindingKey, Command, NewBinding, NodeEpoch, NodeId};

use super::*;
use crate::fixture::{self, Node, flow, here};

/// Binds a phone of extension 101 to node 1.
fn bind(state: &mut State, instance: &str, contact: &str, flow: Flow) {
    let key = BindingKey::Instance(instance.into(), u32::try_from(flow.connection).unwrap());
    let (contact, call_id) = (contact.into(), contact.into());
    let binding = NewBinding { key, contact, call_id, flow, ..fixture::binding() };
    fixture::apply(state, 2_000, Command::Bind { node_epoch: NodeEpoch(1), binding, replaces: None });
}

/// A connection that node 2, which is down, had accepted.
fn lost() -> Flow {
    Flow { node: NodeId(2), remote: "192.0.2.1:41000".parse().unwrap(), ..flow(7) }
}

fn phone<'a>(contact: &'a str, flow: &'a Flow) -> Phone<'a> {
    Phone { number: "101", contact, route: None, flow, trunk: "" }
}

fn paths(node: &Node, state: &State, phone: Phone<'_>) -> Vec<(Flow, bool)> {
    let paths = signalling_paths(&node.context(state, 0), TenantId(1), &phone);
    paths.into_iter().map(|path| (path.flow, path.is_guess)).collect()
}

#[test]
fn a_phone_of_a_lost_node_is_reached_over_its_other_flows() {
    let mut state = fixture::state();
    bind(&mut state, "urn:uuid:1", "sip:a@192.0.2.1", flow(1));
    bind(&mut state, "urn:uuid:1", "sip:a@192.0.2.1:5070", flow(2));
    let node = Node { here: here(), ..Node::default() };
    assert_eq!(paths(&node, &state, phone("sip:a@192.0.2.1", &lost())), [(flow(1), false), (flow(2), false)]);
}

#[test]
fn a_registration_is_the_dialogs_phone_or_a_guess_in_either_order() {
    for (registered, in_dialog, is_guess_before, is_guess_after) in [
        ("sip:a@phone.invalid;transport=ws", "sip:a@phone.invalid;transport=ws;ob", false, false),
        ("sip:s@10.0.0.5:5061", "sip:asterisk@10.0.0.5:5061", false, false),
        ("sip:a@10.0.0.5:40002", "sip:a@10.0.0.5:40001", true, false),
        ("sip:a@10.0.0.6", "sip:a@10.0.0.5", true, true),
    ] {
        let (mut state, lost) = (fixture::state(), lost());
        bind(&mut state, "urn:uuid:1", registered, flow(1));
        assert_eq!(paths(&Node::default(), &state, phone(in_dialog, &lost)), [(flow(1), is_guess_before)]);
        let binding = state.registrations.bindings().values().next().unwrap();
        assert_eq!(path_of_binding(&state, &phone(in_dialog, &lost), binding).is_guess, is_guess_after);
    }
}

#[test]
fn a_phone_connected_to_the_successor_is_reached_over_that_connection() {
    let in_dialog = "sip:x@10.0.0.1:1;transport=tls";
    assert_eq!(paths(&Node::default(), &fixture::state(), phone(in_dialog, &flow(7))), [(flow(7), false)]);
}

#[test]
fn a_flow_on_a_moved_service_address_uses_its_new_holder() {
    let (mut state, flow) = (fixture::state(), Flow { node: NodeId(2), ..flow(0) });
    let best = |state: &State| paths(&Node::default(), state, phone("sip:a@10.0.0.1", &flow)).remove(0).0;
    assert_ne!(best(&state), flow, "node 2 is lost");
    let address = tandem_state::ServiceAddress { home: NodeId(2), holder: NodeId(1) };
    state.nodes.edit().service_addresses.insert(flow.local.ip(), address);
    assert_eq!(best(&state), flow);
}

#[test]
fn a_carrier_that_opened_the_connection_is_called_where_it_listens() {
    let mut state = fixture::state();
    let trunk =
        r#"{"name": "carrier", "proxy": "sip:192.0.2.9:5080;transport=tcp", "from": ["192.0.2.0/24"]}"#;
    let changes = vec![ConfigChange::put("", serde_json::from_str::<Trunk>(trunk).unwrap())];
    fixture::apply(&mut state, 1_000, Command::Configure { changes });
    let (node, lost) = (Node { can_connect: true, ..Node::default() }, lost());
    for (contact, listener) in
        [("sip:c@192.0.2.1:5070", "192.0.2.1:5070"), ("sip:c@sbc.example", "192.0.2.9:5080")]
    {
        let found =
            paths(&node, &state, Phone { number: "+15550100", trunk: "carrier", ..phone(contact, &lost) });
        assert_eq!(found.iter().map(|(flow, _)| flow.remote.to_string()).collect::<Vec<_>>(), [listener]);
        let ack = format!(
            "ACK {contact} SIP/2.0\r\nVia: SIP/2.0/TCP 198.51.100.1;branch=z9hG4bK1\r\nFrom: <sip:1@a>;tag=a\r\n\
             To: <sip:2@b>;tag=b\r\nCall-ID: c1\r\nCSeq: 2 ACK\r\nContent-Length: 0\r\n\r\n"
        );
        let flow = other_flow(&node.context(&state, 0), &lost, &Message::parse(ack.into()).unwrap());
        assert_eq!(flow.as_ref(), Some(&found[0].0), "a single request takes the same path");
    }
}

#[test]
fn a_dialog_follows_its_own_phone_to_a_new_flow() {
    let former = Flow { remote: "192.0.2.1:41000".parse().unwrap(), ..flow(7) };
    for (registered, is_former_bound, follows) in [
        ("sip:a@10.0.0.5:40001", false, true),
        ("sip:a@10.0.0.5:40002", false, true),
        ("sip:a@10.0.0.5:40002", true, false),
        ("sip:a@10.0.0.6", false, false),
    ] {
        let mut state = fixture::state();
        bind(&mut state, "urn:uuid:1", registered, flow(1));
        let binding = Binding::clone(state.registrations.bindings().values().next().unwrap());
        if is_former_bound {
            bind(&mut state, "urn:uuid:2", "sip:a@10.0.0.5:40001", former.clone());
        }
        assert_eq!(
            has_moved_to(&state, &phone("sip:a@10.0.0.5:40001", &former), &binding),
            follows,
            "{registered}"
        );
    }
}

#[test]
fn a_dialog_follows_a_phone_that_registers_another_contact_beside_its_former_one() {
    const FORMER: &str = "sip:a@10.0.0.5:40001";
    for (contact, remote, call_id, follows) in [
        ("sip:a@10.0.0.5:40002", "192.0.2.1:41001", "r1", true),
        ("sip:a@10.9.0.7:40002", "203.0.113.9:41001", "r1", true),
        ("sip:a@10.0.0.5:40002", "192.0.2.1:41001", "another program", false),
    ] {
        for [before, after] in [[0, 0], [1, 2]] {
            let former = Flow { remote: "192.0.2.1:41000".parse().unwrap(), ..flow(before) };
            let new = Flow { remote: remote.parse().unwrap(), ..flow(after) };
            let mut state = fixture::state();
            for (contact, flow, call_id, cseq) in [(FORMER, &former, "r1", 1), (contact, &new, call_id, 2)] {
                let (key, contact) = (BindingKey::Contact(contact.into()), contact.into());
                let (flow, call_id) = (flow.clone(), call_id.into());
                let binding = NewBinding { key, contact, flow, call_id, cseq, ..fixture::binding() };
                let command = Command::Bind { node_epoch: NodeEpoch(1), binding, replaces: None };
                fixture::apply(&mut state, 2_000, command);
            }
            let binding = state.registrations.bindings().values().find(|one| one.spec.flow == new).unwrap();
            let phone = phone(FORMER, &former);
            let is_certain = !path_of_binding(&state, &phone, binding).is_guess;
            assert_eq!(has_moved_to(&state, &phone, binding) && is_certain, follows, "{new:?} {call_id}");
        }
    }
}

#[test]
fn a_phone_that_is_registered_over_udp_gets_the_requests_of_its_closed_tcp_connection() {
    let mut state = fixture::state();
    bind(&mut state, "urn:uuid:1", "sip:101@10.0.0.5:5060", flow(0));
    for (transport, host, is_sent) in [
        (Transport::Tcp, "10.0.0.5", true),
        (Transport::Tcp, "10.0.0.6", false),
        (Transport::Tls, "10.0.0.5", false),
    ] {
        let bye = format!(
            "BYE sip:101@{host}:41000;transport=tcp SIP/2.0\r\nVia: SIP/2.0/TCP 198.51.100.1;branch=z9hG4bK1\r\n\
             From: <sip:1@a>;tag=a\r\nTo: <sip:101@acme.example>;tag=b\r\nCall-ID: c1\r\nCSeq: 2 BYE\r\n\r\n"
        );
        let (bye, closed) = (Message::parse(bye.into()).unwrap(), Flow { transport, ..lost() });
        let found = other_flow(&Node::default().context(&state, 0), &closed, &bye);
        assert_eq!(found, is_sent.then(|| flow(0)), "{transport:?} {host}");
        assert_eq!(for_flow(&bye, &flow(0)).via_top_text(), "SIP/2.0/UDP 198.51.100.1;branch=z9hG4bK1");
    }
}
