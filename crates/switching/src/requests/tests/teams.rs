//! Tests the calls from Microsoft Teams.

use serde_json::json;
use tandem_state::config::Extension;
use tandem_state::{Flow, Transport};

use super::*;

const ANN: &str = "+442079460101";

#[test]
fn a_teams_user_makes_an_emergency_call_without_a_quorum() {
    let mut harness = Harness::with_a_carrier();
    harness.state.common.apply_version = 4;
    let trunk = json!({"name": "teams", "preset": "teams", "proxy": "sips:192.0.2.50", "from": ["192.0.2.48/28"],
        "teams": {"fqdn": "acme.sbc.example", "tenant": "acme"}});
    let own = harness.state.extension(TenantId(1), "101").unwrap().clone();
    let changes = vec![
        ConfigChange::put("", serde_json::from_value::<Trunk>(trunk).unwrap()),
        ConfigChange::put("acme", Extension { teams_number: ANN.into(), ..own }),
    ];
    apply(&mut harness.state, 2_000, Command::Configure { changes });
    harness.node.has_quorum = false;
    for (number, is_connected) in [("999", true), ("+999", true), ("+44999", true), ("+44102", false)] {
        let n = next_branch();
        let text = format!(
            "INVITE sip:{number}@acme.sbc.example SIP/2.0\r\nVia: SIP/2.0/TLS 192.0.2.50;branch=z9hG4bK{n}\r\n\
             From: <sip:{ANN}@teams.example>;tag=a\r\nTo: <sip:{number}@acme.sbc.example>\r\nCall-ID: c{n}\r\n\
             Contact: <sip:teams.example>\r\nCSeq: 1 INVITE\r\nContent-Length: 0\r\n\r\n"
        );
        let message = Message::parse(text.into()).unwrap();
        let flow = Flow { transport: Transport::Tls, remote: "192.0.2.50:4000".parse().unwrap(), ..flow(1) };
        let request = Request { key: ServerKey::of(&message), message, flow };
        harness.handler.receive(&harness.node.context(&harness.state, 2_000), request);
        let outputs: Vec<Output> = std::iter::from_fn(|| harness.handler.poll_output()).collect();
        let has_begun = outputs.iter().any(|output| matches!(output, Output::Begin(_)));
        assert_eq!((has_begun, status(&outputs) == Some(503)), (is_connected, !is_connected), "{number}");
    }
}
