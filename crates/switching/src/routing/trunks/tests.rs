mod prices;

use super::*;
use crate::features::linked_calls;
use crate::fixture::{self, Node};
use tandem_state::config::{
    AnyResource, ConfigChange, DialRules, Extension, Number, NumberRange, NumberSupplier, NumberTarget,
    RateDeck, SupplierKind, Tenant,
};
use tandem_state::{CallDirection, Command};

fn trunk(name: &str, port: u16, prefixes: &[&str], from: &str) -> ConfigChange {
    let proxy = format!("sip:carrier.example:{port}");
    let prefixes = prefixes.iter().map(|prefix| (*prefix).to_owned()).collect();
    let from = vec![from.parse().unwrap()];
    ConfigChange::put("", Trunk { name: name.into(), proxy, prefixes, from, ..Trunk::default() })
}

/// acme has British dial rules, and each tenant has one DID. The trunk `world` matches every number, and `london`
/// matches +4420.
fn state() -> State {
    let mut state = fixture::state();
    let rules = DialRules {
        country: "44".into(),
        international: "00".into(),
        national: "0".into(),
        emergency: vec!["999".into()],
        service_numbers: None,
    };
    let acme = Tenant { dial_rules: Some(rules), ..state.tenant(TenantId(1)).unwrap().clone() };
    let number = |tenant: &str, number: &str, extension: &str| {
        let to = NumberTarget::Extension(extension.into());
        ConfigChange::put(tenant, Number { number: number.into(), to, ..Number::default() })
    };
    let changes = vec![
        ConfigChange::tenant(acme),
        number("acme", "+442075866660", "101"),
        number("globex", "+4930123", "102"),
        trunk("london", 5062, &["+4420"], "203.0.113.2"),
        trunk("world", 5061, &["+"], "203.0.113.0/24"),
    ];
    fixture::apply(&mut state, 2_000, Command::Configure { changes });
    state
}

fn invite(to: &str, more: &str) -> Message {
    let text = format!(
        "INVITE {to} SIP/2.0\r\nVia: SIP/2.0/UDP h;branch=z9hG4bK1\r\nTo: <{to}>\r\n\
         From: \"Eve\" <sip:+49301@c.example>;tag=1\r\n\
         Call-ID: 1\r\nCSeq: 1 INVITE\r\n{more}\r\n"
    );
    Message::parse(text.into()).unwrap()
}

fn route_dialled(state: &State, dialled: &str) -> Result<Route, Cause> {
    route_dialled_at(&Node::default(), state, dialled)
}

fn route_dialled_at(node: &Node, state: &State, dialled: &str) -> Result<Route, Cause> {
    let from = Party { number: "101".into(), name: "Ann".into() };
    let known = node.context(state, 3_000);
    let routed = route_call(&known, TenantId(1), &from, dialled, false);
    routed.map_err(|refused| refused.cause)
}

#[test]
fn an_external_number_tries_the_trunk_with_the_longest_prefix_first() {
    let state = state();
    let route = route_dialled(&state, "02071234567").unwrap();
    assert_eq!((route.direction, route.to.number.as_str()), (CallDirection::Outbound, "+442071234567"));
    let [first] = &route.targets[..] else { panic!("{:?}", route.targets) };
    let tried = std::iter::once(first).chain(&first.fallbacks);
    let tried: Vec<(&str, String)> = tried
        .map(|one| (one.trunk_line.as_ref().unwrap().trunk.as_str(), one.flow.remote.to_string()))
        .collect();
    let at = |trunk, address: &str| (trunk, address.to_owned());
    assert_eq!(
        tried,
        [
            at("london", "203.0.113.2:5060"),
            at("london", "203.0.113.2:5061"),
            at("world", "203.0.113.1:5060"),
            at("world", "203.0.113.1:5061")
        ]
    );
    assert_eq!(first.contact, "sip:+442071234567@carrier.example:5062");
    let line = first.trunk_line.as_ref().unwrap();
    assert_eq!(
        line.caller_id.caller.uri, "sip:+442075866660@carrier.example",
        "the caller ID is the extension's DID"
    );

    let dead = ["203.0.113.2:5060", "203.0.113.2:5061"].map(|address| address.parse().unwrap());
    let node = Node { avoided: dead.into(), ..Node::default() };
    let route = route_dialled_at(&node, &state, "02071234567").unwrap();
    assert_eq!(route.targets[0].flow.remote.to_string(), "203.0.113.1:5060", "the other trunk comes first");
    assert_eq!(route.targets[0].fallbacks.len(), 3);
}

#[test]
fn a_hosted_did_never_uses_a_trunk_and_a_number_without_a_trunk_is_rejected() {
    let mut state = state();
    assert_eq!(
        route_dialled(&state, "+442075866660").map(|route| route.direction),
        Err(Cause::NotRegistered)
    );
    let theirs = route_dialled(&state, "+4930123").unwrap();
    let line = theirs.targets[0].trunk_line.as_ref().unwrap();
    assert_eq!((theirs.direction, &*line.trunk), (CallDirection::Outbound, ""));
    assert!(linked_calls::is_loopback_flow(&theirs.targets[0].flow));
    assert!(line.caller_id.caller.uri.starts_with("sip:+442075866660@"), "{}", line.caller_id.caller.uri);
    assert_eq!(route_dialled(&state, "555").unwrap_err(), Cause::UnknownNumber);
    let changes = vec![ConfigChange::remove::<Trunk>("", "world")];
    fixture::apply(&mut state, 3_000, Command::Configure { changes });
    assert_eq!(route_dialled(&state, "+33123456789").unwrap_err(), Cause::UnknownNumber);
}

#[test]
fn an_emergency_number_overrides_local_numbers_and_uses_the_countrys_trunks() {
    let mut state = state();
    let shadow = Extension { number: "999".into(), ..state.extension(TenantId(1), "101").unwrap().clone() };
    fixture::apply(
        &mut state,
        3_000,
        Command::Configure { changes: vec![ConfigChange::put("acme", shadow)] },
    );
    let route = route_dialled(&state, "999").unwrap();
    assert_eq!(route.targets[0].contact, "sip:999@carrier.example:5061");

    let changes = vec![ConfigChange::remove::<Trunk>("", "world")];
    fixture::apply(&mut state, 4_000, Command::Configure { changes });
    let route = route_dialled(&state, "999").unwrap();
    assert_eq!(route.targets[0].contact, "sip:999@carrier.example:5062", "any trunk is the last resort");
}

#[test]
fn an_emergency_call_takes_a_preferred_trunk_and_then_the_carrier_that_has_its_address() {
    let mut state = state().at_version(tandem_state::tables::NEWEST_APPLY_VERSION);
    let world = state.find::<Trunk>(TenantId::PROVIDER, "world").unwrap().clone();
    let mut first_after = |changes| {
        fixture::apply(&mut state, 3_000, Command::Configure { changes });
        route_dialled(&state, "999").unwrap().targets.remove(0).contact
    };
    let (name, email, trunk) = ("capital".into(), "orders@capital.example".into(), "london".into());
    let supplier = NumberSupplier { name, kind: SupplierKind::Email, email, trunk, ..Default::default() };
    let [name, first, last, supplier_name] =
        ["block", "+442075866660", "+442075866669", "capital"].map(str::to_owned);
    let range = NumberRange { name, first, last, supplier: supplier_name, ..Default::default() };
    let supplied = vec![ConfigChange::put("", supplier), ConfigChange::put("", range)];
    assert_eq!(first_after(supplied), "sip:999@carrier.example:5062");
    let preferred = Trunk { emergency_preferred: Some(true), ..world };
    assert_eq!(first_after(vec![ConfigChange::put("", preferred)]), "sip:999@carrier.example:5061");
}

#[test]
fn an_extension_presents_its_own_caller_id_if_it_has_one() {
    let mut state = state();
    let known = state.extension(TenantId(1), "101").unwrap().clone();
    let ann = Extension { caller_id: "+44800123".into(), ..known.clone() };
    fixture::apply(&mut state, 3_000, Command::Configure { changes: vec![ConfigChange::put("acme", ann)] });
    let route = route_dialled(&state, "+33123456789").unwrap();
    assert_eq!(
        route.targets[0].trunk_line.as_ref().unwrap().caller_id.caller.uri,
        "sip:+44800123@carrier.example"
    );

    let changes = vec![
        ConfigChange::put("acme", Extension { caller_id: String::new(), ..known }),
        ConfigChange::remove::<Number>("acme", "+442075866660"),
    ];
    fixture::apply(&mut state, 4_000, Command::Configure { changes });
    let route = route_dialled(&state, "+33123456789").unwrap();
    let caller = &route.targets[0].trunk_line.as_ref().unwrap().caller_id.caller;
    assert_eq!(caller.uri, "sip:anonymous@anonymous.invalid", "extension numbers are not presented");
}

#[test]
fn an_inbound_call_goes_to_the_tenant_that_owns_the_did() {
    let state = state();
    let inbound = |source: &str, to: &str, more: &str| {
        let inbound = identify_inbound(&state, source.parse().unwrap(), &invite(to, more))?;
        let call = inbound.call.as_ref();
        let call = call.map(|(user, called)| (user.tenant.0, user.party.number.clone(), called.clone()));
        Some((inbound.trunk_line.trunk.clone(), call))
    };
    let for_ann = |from: &str| Some((1, from.to_owned(), "101".to_owned()));
    for spelled in ["+442075866660", "442075866660", "00442075866660"] {
        let to = format!("sip:{spelled}@192.0.2.1");
        assert_eq!(inbound("203.0.113.2", &to, ""), Some(("london".into(), for_ann("+49301"))), "{spelled}");
    }
    let withheld = inbound("203.0.113.9", "sip:+442075866660@192.0.2.1", "Privacy: id\r\n");
    assert_eq!(withheld, Some(("world".into(), for_ann("anonymous"))));
    let bare = "P-Asserted-Identity: <sip:447700900123@c.example>\r\n";
    let presented = inbound("203.0.113.9", "sip:+442075866660@192.0.2.1", bare);
    assert_eq!(presented, Some(("world".into(), for_ann("+447700900123"))));
    let asserted = "P-Asserted-Identity: <sip:+33999@c.example>\r\n";
    let to = "sip:+442075866660@192.0.2.1";
    assert_eq!(inbound("203.0.113.9", to, asserted), Some(("world".into(), for_ann("+33999"))));
    let both = "P-Asserted-Identity: <sip:jsmith@c.example>, <tel:+33999>\r\n";
    assert_eq!(inbound("203.0.113.9", to, both), Some(("world".into(), for_ann("+33999"))));
    assert_eq!(inbound("203.0.113.9", "sip:+1@192.0.2.1", ""), Some(("world".into(), None)));
    assert_eq!(inbound("198.51.100.1", to, ""), None);
}

#[test]
fn trunks_that_share_an_address_are_distinguished_by_the_called_did() {
    let mut state = state();
    state.common.apply_version = tandem_state::tables::NEWEST_APPLY_VERSION;
    let trunk = |name: &str, brings: &[&str]| {
        let ConfigChange::Put { resource: AnyResource::Trunk(known), .. } =
            trunk(name, 5063, &[], "203.0.113.2")
        else {
            unreachable!("a trunk")
        };
        ConfigChange::put("", Trunk { brings: brings.iter().map(|one| (*one).to_owned()).collect(), ..known })
    };
    let changes = vec![trunk("a", &[]), trunk("b", &["+44"]), trunk("c", &["+4420"]), trunk("d", &["+49"])];
    fixture::apply(&mut state, 3_000, Command::Configure { changes });
    let by = |number: &str| {
        let inbound = identify_inbound(
            &state,
            "203.0.113.2".parse().unwrap(),
            &invite(&format!("sip:{number}@here"), ""),
        );
        inbound.unwrap().trunk_line.trunk.clone()
    };
    assert_eq!(["+442075866660", "+4930123", "+1"].map(by), ["c", "d", "a"]);
}

#[test]
fn calls_and_pings_fail_over_to_backup_proxies() {
    let mut state = state();
    state.common.apply_version = tandem_state::tables::NEWEST_APPLY_VERSION;
    let text = r#"{"name":"world","proxy":"192.0.2.7","backup_proxies":["192.0.2.8:5070"],"prefixes":["+"],
        "auth":{"username":"u","password":"topsecret","register":true}}"#;
    let trunk: Trunk = serde_json::from_str(text).unwrap();
    fixture::apply(
        &mut state,
        2_000,
        Command::Configure { changes: vec![ConfigChange::put("", trunk.clone())] },
    );
    let first = route_dialled(&state, "+33123").unwrap().targets.remove(0);
    assert_eq!(
        [&first.contact, &first.fallbacks[0].contact],
        ["sip:+33123@192.0.2.7", "sip:+33123@192.0.2.8:5070"]
    );
    let node = Node::default();
    let known = node.context(&state, 3_000);
    assert_eq!(pings(&known, &trunk, "Tandem").len(), 2);
}

#[test]
fn a_nanp_prefix_after_the_country_code_cannot_hide_an_expensive_number() {
    for number in ["+119005550000", "+101188163100000"] {
        assert_eq!(route_dialled(&state(), number), Err(Cause::UnknownNumber), "{number}");
    }
}

/// Makes `world` the only trunk, with these further fields.
fn state_with_trunk(fields: &str) -> State {
    let mut state = state();
    state.common.apply_version = tandem_state::tables::NEWEST_APPLY_VERSION;
    let text =
        format!(r#"{{"name":"world","proxy":"192.0.2.7","prefixes":["+"],"from":["192.0.2.7"],{fields}}}"#);
    let trunk: Trunk = serde_json::from_str(&text).unwrap();
    let number = Number {
        number: "+442075866661".into(),
        to: NumberTarget::Extension("102".into()),
        ..Number::default()
    };
    let changes = vec![ConfigChange::put("", trunk), ConfigChange::put("acme", number)];
    fixture::apply(&mut state, 2_000, Command::Configure { changes });
    state
}

const ACCOUNT: &str = r#""auth":{"username":"442075866660","password":"topsecret","register":true}"#;

#[test]
fn an_outbound_call_is_written_in_the_carriers_dialect() {
    let written = |fields: &str| {
        let target = route_dialled(&state_with_trunk(fields), "+441632960000").unwrap().targets.remove(0);
        let id = target.trunk_line.unwrap().caller_id.clone();
        let header = |value: Option<String>| value.unwrap_or("-".into());
        format!("{} {} {} {}", target.contact, id.caller.uri, header(id.asserted), header(id.preferred))
            .replace("sip:", "")
            .replace("@192.0.2.7", "")
    };
    for (fields, expected) in [
        (r#""preset":"e164""#, "+441632960000 +442075866660 <+442075866660> -"),
        (r#""number_prefix":"""#, "441632960000 +442075866660 <+442075866660> -"),
        (r#""preset":"digits""#, "441632960000 442075866660 <442075866660> -"),
        (r#""preset":"international","identity_header":"none""#, "00441632960000 00442075866660 - -"),
        (
            r#""preset":"national","country":"44","caller_format":"e164""#,
            "01632960000 +442075866660 <+442075866660> -",
        ),
        (
            r#""called_format":"e164","number_prefix":"77#""#,
            "77%23+441632960000 +442075866660 <+442075866660> -",
        ),
        (&format!(r#""preset":"account_ppi",{ACCOUNT}"#), "+441632960000 442075866660 - <+442075866660>"),
        (
            r#""domain":"c.example","identity_header":"none""#,
            "+441632960000@c.example +442075866660@c.example - -",
        ),
    ] {
        assert_eq!(written(fields), expected, "{fields}");
    }
}

#[test]
fn the_dialled_number_decides_although_the_account_name_is_a_did() {
    let called = |fields: &str, to: &str, more: &str| {
        let text = format!(
            "INVITE sip:442075866660@h SIP/2.0\r\nVia: SIP/2.0/UDP h;branch=z9hG4bK1\r\nTo: <sip:{to}@h>\r\n\
             From: <sip:1@h>;tag=1\r\nCall-ID: 1\r\nCSeq: 1 INVITE\r\n{more}\r\n"
        );
        let (state, invite) = (state_with_trunk(fields), Message::parse(text.into()).unwrap());
        identify_inbound(&state, "192.0.2.7".parse().unwrap(), &invite)
            .unwrap()
            .call
            .map(|(_, called)| called)
    };
    assert_eq!(called(ACCOUNT, "442075866661", "").as_deref(), Some("102"));
    assert_eq!(
        called(ACCOUNT, "442075866660", "P-Called-Party-ID: <tel:+442075866661>\r\n").as_deref(),
        Some("102")
    );
    assert_eq!(
        called(ACCOUNT, "447700900123", "").as_deref(),
        Some("101"),
        "a call that was forwarded to the account"
    );
    assert_eq!(called(r#""weight":1"#, "442075866661", "").as_deref(), Some("101"));
    assert_eq!(called(r#""dialled_in":"to","country":"44""#, "02075866661", "").as_deref(), Some("102"));
    assert_eq!(called(r#""dialled_in":"p_called_party_id""#, "442075866661", ""), None);
}

#[test]
fn a_trunk_that_fails_to_register_is_tried_last_until_it_is_changed() {
    let mut state = state_with_trunk(&format!(r#""backup_proxies":[],{ACCOUNT}"#));
    let world = state.find::<Trunk>(TenantId::PROVIDER, "world").unwrap().clone();
    let put = |trunk: Trunk| Command::Configure { changes: vec![ConfigChange::put("", trunk)] };
    let first = |state: &State| {
        route_dialled(state, "+33123").unwrap().targets[0].trunk_line.clone().unwrap().trunk.clone()
    };
    fixture::apply(&mut state, 2_000, put(Trunk { name: "zulu".into(), auth: None, ..world.clone() }));
    assert_eq!(first(&state), "world");
    fixture::apply(
        &mut state,
        2_000,
        Command::SetTrunkRegistration { trunk: "world".into(), failure: Some(403), flow: None },
    );
    assert_eq!(first(&state), "zulu");
    fixture::apply(&mut state, 2_000, put(Trunk { channels: Some(9), ..world.clone() }));
    assert_eq!(first(&state), "zulu", "a channel limit cures nothing");
    fixture::apply(&mut state, 2_000, put(Trunk { proxy: "192.0.2.9".into(), ..world }));
    assert_eq!(first(&state), "world");
}

#[test]
fn only_an_extensions_own_name_goes_to_the_carrier() {
    let (state, node) = (state(), Node::default());
    let name = |number: &str| {
        let from = Party { number: number.into(), name: "night-menu".into() };
        let route =
            route_call(&node.context(&state, 3_000), TenantId(1), &from, "02071234567", false).unwrap();
        route.targets[0].trunk_line.as_ref().unwrap().caller_id.caller.name.clone()
    };
    assert_eq!([name("600"), name("101")], ["", "Phone 101"]);
}

#[test]
fn a_staged_tenant_has_no_did_routing_and_calls_only_the_emergency_service() {
    use tandem_state::commerce::{Action, CutoverAction, TenantAction};

    let mut state = state().at_version(5);
    let stage =
        |tenant| Command::from(Action::Tenant(TenantId(tenant), TenantAction::Cutover(CutoverAction::Stage)));
    let trunk_of = |route: Route| route.targets[0].trunk_line.as_ref().unwrap().trunk.clone();
    let is_routed = |state: &State| {
        let call = identify_inbound(state, "203.0.113.9".parse().unwrap(), &invite("sip:+4930123@h", ""));
        call.unwrap().call.is_some()
    };
    assert!(is_routed(&state));
    fixture::apply(&mut state, 2_001, stage(2));
    assert!(!is_routed(&state));
    assert_eq!(route_dialled(&state, "+4930123").map(trunk_of), Ok("world".to_owned()));
    fixture::apply(&mut state, 2_002, stage(1));
    assert_eq!(route_dialled(&state, "02071234567").map(trunk_of), Err(Cause::Forbidden));
    assert!(route_dialled(&state, "999").is_ok());
}

/// The first Request-URI and the charge of a call that 101 dials itself, or that a forward or an IVR makes.
fn service_call(state: &State, dialled: &str, is_dialled: bool) -> Result<(String, bool), Cause> {
    let (node, from) = (Node::default(), Party { number: "101".into(), name: "Ann".into() });
    let caller = Caller { own: Some(&from), is_dialled, ..Caller::default() };
    let route =
        route_for_caller(&node.context(state, 3_000), TenantId(1), caller, dialled).map_err(|no| no.cause)?;
    let first = &route.targets[0];
    Ok((first.contact.clone(), first.trunk_line.as_ref().is_some_and(|line| line.charge.is_some())))
}

#[test]
fn only_a_user_who_dials_a_service_number_reaches_it_and_an_extension_comes_first() {
    let state = state();
    for number in ["111", "116123"] {
        assert_eq!(
            service_call(&state, number, true),
            Ok((format!("sip:{number}@carrier.example:5061"), false))
        );
        assert_eq!(service_call(&state, number, false), Err(Cause::UnknownNumber));
    }
    assert_eq!(service_call(&state, "101", true), Err(Cause::NotRegistered));
    assert_eq!(service_call(&state, "118118", true), Err(Cause::UnknownNumber));
}

#[test]
fn call_barring_holds_for_each_spelling_and_spares_emergency_calls() {
    let mut state = state().at_version(6);
    let rules = ["deny 102", "deny 999", "deny +447.", "permit +44.", "deny +."].map(str::to_owned);
    let own = Extension {
        call_barring: Some(rules.into()),
        ..state.extension(TenantId(1), "101").unwrap().clone()
    };
    fixture::apply(&mut state, 2_500, Command::Configure { changes: vec![ConfigChange::put("acme", own)] });
    let (node, from) = (Node::default(), Party { number: "101".into(), name: String::new() });
    let refusal = |dialled, is_dialled| {
        let caller = Caller { own: Some(&from), is_dialled, ..Caller::default() };
        route_for_caller(&node.context(&state, 3_000), TenantId(1), caller, dialled).err().map(|no| no.cause)
    };
    for barred in ["07700900123", "00447700900123", "+4407700900123", "+33123456789", "+4930123"] {
        assert_eq!(
            [refusal(barred, true), refusal(barred, false)],
            [Some(Cause::ClassNotAllowed); 2],
            "{barred}"
        );
    }
    assert_eq!([refusal("02071234567", true), refusal("999", true)], [None, None]);
    assert_eq!(
        [refusal("102", true), refusal("102", false)],
        [Some(Cause::Forbidden), Some(Cause::NotRegistered)]
    );
}
