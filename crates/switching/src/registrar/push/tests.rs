use serde_json::json;
use tandem_state::config::ConfigChange;
use tandem_state::{Command, NodeEpoch, Party};

use super::*;
use crate::fixture::{self, apply, flow, now, register};
use crate::registrar::{Plan, RegistrarLimits, Source, plan};

const ACME: TenantId = TenantId(1);
pub(crate) const APNS: &str =
    "sip:101@192.0.2.1;pn-provider=apns;pn-prid=00fc;pn-param=TEAM.com.example.phone.voip";

/// A state with an APNs service and a Web Push service.
pub(crate) fn state() -> State {
    let mut state = fixture::state();
    state.common.apply_version = 4;
    let services = [
        json!({"name": "ios", "kind": "apns", "app": "com.example.phone", "team_id": "TEAM", "key_id": "K",
            "private_key": "key"}),
        json!({"name": "web", "private_key": "key", "public_key": "BPk"}),
    ];
    let put = |service| ConfigChange::put("", serde_json::from_value::<PushService>(service).unwrap());
    apply(&mut state, 1_000, Command::Configure { changes: services.map(put).into() });
    state
}

fn request(cseq: u32, contact: &str) -> Message {
    register("101", "acme.example", cseq, &[&format!("Contact: {contact}")])
}

/// Plans a REGISTER of 101 on this connection, and applies it. Returns the number of its commands, or its status.
pub(crate) fn registers(state: &mut State, cseq: u32, contact: &str, connection: u64) -> Result<usize, u16> {
    let party = Party { number: "101".into(), name: String::new() };
    let user = User { tenant: ACME, domain: "acme.example".into(), party };
    let source = Source { user: &user, flow: &flow(connection), node_epoch: NodeEpoch(1) };
    let changes = match plan(state, now(2_000), &RegistrarLimits::default(), &source, &request(cseq, contact))
    {
        Plan::Changes(changes) => changes,
        Plan::Refused { status, .. } => return Err(status),
        Plan::Unsupported { .. } => return Err(420),
    };
    let commands = changes.into_iter().filter_map(|change| match change {
        Change::Bind { command, .. } | Change::Unbind { command, .. } | Change::Push { command, .. } => {
            Some(command)
        }
        Change::Refresh { .. } => None,
    });
    let replies: Vec<_> = commands.map(|command| apply(state, 2_000, *command)).collect();
    Ok(replies.len())
}

fn tokens(state: &State) -> Vec<&str> {
    state.push.push_bindings_of(&state.common, ACME, "101").map(|one| one.address.token.as_str()).collect()
}

#[test]
fn the_token_is_stored_apart_from_the_contact_and_a_refresh_commits_nothing() {
    let mut state = state();
    assert_eq!(registers(&mut state, 1, &format!("<{APNS};transport=tcp>"), 1), Ok(2));
    assert_eq!(tokens(&state), ["00fc"]);
    let contacts: Vec<&str> =
        state.registrations.bindings_of(ACME, "101").map(|one| one.spec.contact.as_str()).collect();
    assert_eq!(contacts, ["sip:101@192.0.2.1;transport=tcp"]);
    assert_eq!(registers(&mut state, 2, &format!("<{APNS};transport=tcp>"), 1), Ok(0));
}

#[test]
fn unregistering_or_registering_without_a_token_ends_the_notifications() {
    let moved = APNS.replace("192.0.2.1", "192.0.2.9");
    for last in
        [format!("<{APNS}>;expires=0"), format!("<{moved}>;expires=0"), "<sip:101@192.0.2.1>".to_owned()]
    {
        let mut state = state();
        registers(&mut state, 1, &format!("<{APNS}>"), 1).unwrap();
        registers(&mut state, 2, &last, 1).unwrap();
        assert!(tokens(&state).is_empty(), "{last}");
    }
}

#[test]
fn an_unknown_service_or_app_gets_555_and_an_invalid_token_gets_400() {
    for (parameters, status) in [
        ("pn-provider=fcm;pn-prid=a;pn-param=project", 555),
        ("pn-provider=acme", 555),
        ("pn-provider=apns;pn-prid=a;pn-param=TEAM.com.example.phone2.voip", 555),
        ("pn-provider=apns;pn-prid=a%2F..;pn-param=TEAM.com.example.phone.voip", 400),
        ("pn-provider=webpush;pn-prid=file:///a", 400),
    ] {
        assert_eq!(
            registers(&mut state(), 1, &format!("<sip:101@h;{parameters}>"), 1),
            Err(status),
            "{parameters}"
        );
    }
}

#[test]
fn a_provider_without_push_services_keeps_the_parameters_in_the_contact() {
    let mut state = fixture::state();
    assert_eq!(registers(&mut state, 1, &format!("<{APNS}>"), 1), Ok(1));
    assert_eq!(state.registrations.bindings_of(ACME, "101").next().unwrap().spec.contact, APNS);
}

#[test]
fn the_response_confirms_the_named_service_and_a_query_lists_all() {
    let caps = |contact: &str| accepted_capabilities(&state(), &request(1, &format!("<{contact}>")));
    assert_eq!(caps(APNS), [r#"*;+sip.pns="apns""#]);
    assert_eq!(
        caps("sip:101@h;pn-provider"),
        [r#"*;+sip.pns="apns""#, r#"*;+sip.pns="webpush";+sip.vapid="BPk""#]
    );
    assert!(caps("sip:101@h").is_empty());
}
