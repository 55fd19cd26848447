use serde_json::json;
use tandem_state::Command;
use tandem_state::config::{ConfigChange, DialRules, Tenant};

use super::*;
use crate::fixture::{self, apply};

const ACME: TenantId = TenantId(1);
const ANN: &str = "+442079460101";

/// A state in which acme's 101 is a Teams user.
fn state() -> State {
    let mut state = fixture::state();
    state.common.apply_version = 4;
    let trunk = json!({"name": "teams", "preset": "teams", "proxy": "sips:192.0.2.50", "from": ["192.0.2.48/28"],
        "teams": {"fqdn": "acme.sbc.example", "tenant": "acme"}});
    let ann = Extension { teams_number: ANN.into(), ..state.extension(ACME, "101").unwrap().clone() };
    let rules = DialRules { country: "44".into(), emergency: vec!["999".into()], ..DialRules::default() };
    let changes = vec![
        ConfigChange::put("", serde_json::from_value::<Trunk>(trunk).unwrap()),
        ConfigChange::tenant(Tenant { dial_rules: Some(rules), ..state.tenant(ACME).unwrap().clone() }),
        ConfigChange::put("acme", ann),
    ];
    apply(&mut state, 2_000, Command::Configure { changes });
    state
}

/// The extension that an INVITE is accepted for.
fn payer(source: &str, transport: Transport, host: &str, headers: &str) -> Option<String> {
    let invite = format!(
        "INVITE sip:102@{host} SIP/2.0\r\nVia: SIP/2.0/TLS h;branch=z9hG4bK1\r\nTo: <sip:102@{host}>\r\n\
         Call-ID: 1\r\nCSeq: 1 INVITE\r\n{headers}\r\n\r\n"
    );
    let (state, invite) = (state(), Message::parse(invite.into()).unwrap());
    let flow = Flow { transport, remote: source.parse().unwrap(), ..fixture::flow(1) };
    Some(caller(&state, addressed(&state, &flow, &invite)?.1, &invite)?.party.number)
}

#[test]
fn a_call_needs_microsofts_address_tls_the_fqdn_and_a_known_user() {
    let from = format!("From: <sip:{ANN}@teams.example;user=phone>;tag=1");
    assert_eq!(payer("192.0.2.50:1", Transport::Tls, "ACME.sbc.example:5061", &from).as_deref(), Some("101"));
    assert_eq!(payer("192.0.2.9:1", Transport::Tls, "acme.sbc.example", &from), None);
    assert_eq!(payer("192.0.2.50:1", Transport::Udp, "acme.sbc.example", &from), None);
    assert_eq!(payer("192.0.2.50:1", Transport::Tls, "globex.sbc.example", &from), None);
    assert_eq!(payer("192.0.2.50:1", Transport::Tls, "acme.sbc.example", "From: <sip:101@t>;tag=1"), None);
}

#[test]
fn the_user_who_transfers_or_forwards_a_caller_pays() {
    for header in
        [format!("Referred-By: <sip:{ANN}@t>"), format!("History-Info: <sip:{ANN}@t;user=phone>;index=1")]
    {
        let headers = format!("From: <sip:+49301@t>;tag=1\r\n{header}");
        assert_eq!(
            payer("192.0.2.50:1", Transport::Tls, "acme.sbc.example", &headers).as_deref(),
            Some("101")
        );
    }
}

#[test]
fn short_numbers_are_recognised_after_teams_has_normalised_them() {
    let state = state();
    for (number, meant) in
        [("102", "102"), ("+102", "102"), ("+44102", "102"), ("+44999", "999"), (ANN, "101")]
    {
        assert_eq!(dialled(&state, ACME, number), meant);
    }
    assert_eq!(dialled(&state, ACME, "+447700900123"), "+447700900123");
}
