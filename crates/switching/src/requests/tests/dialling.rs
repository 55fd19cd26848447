//! Tests outbound rules, tenants' own trunks, PBX networks and the fallback trunk, from the INVITE to the route.

use serde_json::{Value, from_value, json};
use tandem_state::config::{Extension, Number, RateDeck};
use tandem_state::emergency::EmergencyCall;
use tandem_state::{
    Attempt, CallDirection, CallEpoch, CallId, ClusterTime, Flow, LegId, NodeEpoch, NodeId, Party,
};

use super::*;
use crate::call::{EndId, ResolveRequest};
use crate::routing::caller_id::Caller;
use crate::routing::{Target, explain, resolve_targets, trunks};

const ACME: TenantId = TenantId(1);
const SHARED: &str = "203.0.113.1:5060";
const OWN: &str = "203.0.113.2:5060";
const OLD: &str = "203.0.113.3:5060";
const ACME_DID: &str = "+442079460100";
const GLOBEX_DID: &str = "+4930123";

fn trunk(name: &str, address: &str, fields: Value) -> ConfigChange {
    let from = vec![address.split(':').next().unwrap().parse().unwrap()];
    ConfigChange::put(
        "",
        Trunk { name: name.into(), proxy: address.into(), from, ..from_value(fields).unwrap() },
    )
}

fn did(tenant: &str, number: &str) -> ConfigChange {
    ConfigChange::put(
        tenant,
        from_value::<Number>(json!({"number": number, "to": {"extension": "102"}})).unwrap(),
    )
}

/// acme pays for its calls, and has the trunk `own` for +49 and the fallback trunk `old`. No phone is registered.
fn moving() -> Harness {
    let mut harness = Harness::new();
    harness.state.common.apply_version = 5;
    let deck =
        json!({"name": "retail", "currency": "GBP", "rates": [{"prefix": "+4", "per_minute": "0.10"}]});
    let acme = json!({"name": "acme", "domain": "acme.example", "currency": "GBP", "fallback_trunk": "old",
        "account": {"balance": "5.00", "rate_deck": "retail"}, "outside_prefix": "9",
        "dial_rules": {"country": "44", "international": "00", "national": "0", "emergency": ["999"]},
        "outbound_rules": [{"match": "8.", "strip": 1, "trunks": ["own"]}, {"match": "7X.", "strip": 1, "trunks": ["shared"]},
            {"match": "6XXX", "strip": 1, "prepend": "+449098790"}]});
    harness.configure(vec![
        ConfigChange::put("", from_value::<RateDeck>(deck).unwrap()),
        ConfigChange::tenant(from_value(acme).unwrap()),
        trunk("shared", SHARED, json!({"prefixes": ["+"]})),
        trunk("own", OWN, json!({"tenant": "acme", "prefixes": ["+49", "+33"], "brings": ["+4420"]})),
        trunk("old", OLD, json!({"tenant": "acme", "domain": "old.example"})),
        did("acme", ACME_DID),
        did("globex", GLOBEX_DID),
    ]);
    harness
}

/// The trunks in the order in which they are tried, each with a `$` if the call has a price there.
fn hops(first: &Target) -> String {
    let line = |hop: &Target| {
        let line = hop.trunk_line.clone().unwrap();
        let has_price = line.charge.iter().any(|one| one.price(ClusterTime(0), 60).unwrap().0 > 0);
        format!("{}{}", line.trunk, if has_price { "$" } else { "" })
    };
    std::iter::once(first).chain(&first.fallbacks).map(line).collect::<Vec<_>>().join(" ")
}

/// The new call as its caller, its callee and its trunks, or the status of the refusal.
fn outcome(outputs: &[Output]) -> String {
    let describe = |output: &Output| {
        let Output::Begin(new) = output else { return None };
        let by = new
            .route
            .targets
            .first()
            .filter(|first| first.trunk_line.is_some())
            .map(hops)
            .unwrap_or_default();
        Some(format!("{} > {} {by}", new.user.party.number, new.route.to.number).trim().to_owned())
    };
    outputs.iter().find_map(describe).unwrap_or_else(|| status(outputs).unwrap().to_string())
}

impl Harness {
    fn configure(&mut self, changes: Vec<ConfigChange>) {
        apply(&mut self.state, 2_000, Command::Configure { changes });
    }

    fn stage(&mut self, tenant: TenantId) {
        let staged = Tenant { staged: Some(true), ..self.state.tenant(tenant).unwrap().clone() };
        let key = (tenant, staged.name.clone());
        self.state.common.edit().0.tenants.insert(key, staged.into());
    }

    /// Handles an INVITE without credentials.
    fn arrives(&mut self, source: &str, from: &str, to: &str) -> String {
        outcome(&self.outputs_of_invite(source, from, to))
    }

    fn outputs_of_invite(&mut self, source: &str, from: &str, to: &str) -> Vec<Output> {
        let text = format!(
            "INVITE sip:{to} SIP/2.0\r\nVia: SIP/2.0/UDP {source};branch=z9hG4bK{}\r\nFrom: <sip:{from}>;tag=a\r\n\
             To: <sip:{to}>\r\nCall-ID: c1\r\nContact: <sip:{source}>\r\nCSeq: 1 INVITE\r\nContent-Length: 0\r\n\r\n",
            next_branch()
        );
        let message = Message::parse(text.into()).unwrap();
        let flow = Flow { remote: source.parse().unwrap(), ..flow(0) };
        let request = Request { key: ServerKey::of(&message), message, flow };
        self.handler.receive(&self.node.context(&self.state, 2_000), request);
        std::iter::from_fn(|| self.handler.poll_output()).collect()
    }

    /// Registers one of acme's extensions from this address.
    fn bind(&mut self, number: &str, source: &str) {
        let flow = Flow { remote: source.parse().unwrap(), ..flow(0) };
        let binding = tandem_state::NewBinding { number: number.into(), flow, ..fixture::binding() };
        apply(&mut self.state, 2_000, Command::Bind { node_epoch: NodeEpoch(1), binding, replaces: None });
    }

    /// Stores a call of `from` that rings `to` on this trunk.
    fn add_ringing(&mut self, id: u128, from: &str, to: &str, trunk: &str) {
        fixture::add_call(&mut self.state, CallId(id), LegId(id), NodeId(1), CallEpoch(1));
        let (answer, end, quality, by, charge, carriers) = Default::default();
        let (to, trunk, start) =
            (Party { number: to.into(), name: String::new() }, trunk.to_owned(), ClusterTime(0));
        let call = self.state.calls.edit().active.get_mut(&CallId(id)).unwrap();
        call.from.number = from.into();
        call.to = to.clone();
        call.attempts
            .insert(1, Attempt { number: 1, to, start, answer, end, quality, trunk, by, charge, carriers });
    }

    /// The trunks on which a call flow rings a number, for a caller whom a trunk has brought from `source`.
    fn flow_rings(&self, source: &str, to: &str, is_dialled: bool) -> String {
        let from = Party { number: "101".into(), name: String::new() };
        let source = source.parse::<std::net::SocketAddr>().ok().map(|address| address.ip());
        let request =
            ResolveRequest { from, to: vec![to.to_owned()], source, is_dialled, ..Default::default() };
        let open = || Some((EndId(1), std::net::SocketAddr::from(([127, 0, 0, 1], 4000))));
        let resolved = resolve_targets(&self.node.context(&self.state, 2_000), ACME, &request, open);
        resolved[0].phones.first().map(|phone| hops(&phone.target)).unwrap_or_default()
    }
}

#[test]
fn rules_choose_number_and_trunks_for_phones_and_call_flows_and_bypass_no_class() {
    for (dialled, expected) in [
        ("902079460999", "101 > +442079460999 shared$"),
        ("9004940123", "101 > +4940123 own shared$"),
        ("7004940123", "101 > +4940123 shared$"),
        ("8004940123", "101 > +4940123 own"),
        // The rate deck has no price for France.
        ("0033123456", "101 > +33123456 own"),
        ("70033123456", "403"),
        ("8201", "101 > 201 own"),
        ("8118118", "403"),
        ("6123", "403"),
        ("9999", "101 > 9999 shared old own"),
        ("8999", "101 > 8999 shared own old"),
    ] {
        let mut harness = moving();
        assert_eq!(outcome(&harness.calls(dialled)), expected, "{dialled}");
        let trunks = expected.splitn(4, ' ').nth(3).unwrap_or_default();
        assert_eq!(harness.flow_rings("", dialled, false), trunks, "{dialled}");
    }
}

#[test]
fn an_own_trunk_needs_an_account_code_too() {
    let mut harness = moving();
    let account_codes = from_value(json!({"required": true})).unwrap();
    harness.configure(vec![ConfigChange::tenant(Tenant {
        account_codes,
        ..harness.state.tenant(ACME).unwrap().clone()
    })]);
    assert_eq!(["8004940123", "8201"].map(|dialled| outcome(&harness.calls(dialled))), ["403", "403"]);
    assert_eq!(outcome(&harness.calls("*6347*8201")), "101 > 201 own");
}

#[test]
fn no_tenant_uses_another_tenants_trunk() {
    let mut harness = moving();
    let globex = json!({"name": "globex", "domain": "globex.example", "currency": "GBP", "fallback_trunk": "old",
        "dial_rules": {"country": "49"}, "outbound_rules": [{"match": "8.", "strip": 1, "trunks": ["own"]}]});
    harness.configure(vec![ConfigChange::tenant(from_value(globex).unwrap())]);
    let (ctx, from) = (harness.node.context(&harness.state, 2_000), Party::default());
    let routed = |dialled: &str| {
        let caller = Caller { own: Some(&from), ..Caller::default() };
        trunks::route_for_caller(&ctx, TenantId(2), caller, dialled)
            .map(|route| hops(&route.targets[0]))
            .unwrap_or_default()
    };
    assert_eq!(["+4940123", "112", "8+4940123", "8201", "555"].map(routed), ["shared", "shared", "", "", ""]);
    assert_eq!(harness.arrives(OWN, "+4940123@c", "+4930123@h"), "404");
    assert_eq!(
        harness.arrives(OWN, "+4940123@c", "101@acme.example"),
        "404",
        "only the fallback trunk reaches extensions"
    );
    assert_eq!(harness.arrives(SHARED, "+4940123@c", "+4930123@h"), "480");
}

#[test]
fn the_fallback_trunk_takes_unknown_and_unregistered_extensions() {
    let mut harness = moving();
    let routed = ["102", "555", "5551234"].map(|dialled| outcome(&harness.calls(dialled)));
    assert_eq!(routed, ["101 > 102 old", "101 > 555 old", "404"]);
    assert_eq!(harness.arrives(SHARED, "+4940123@c", "+442079460100@h"), "+4940123 > 102 old");
    assert_eq!(harness.arrives(OWN, "+4940123@c", "+442079460777@h"), "+4940123 > +442079460777 old");
    let explained = explain::explain(&harness.node.context(&harness.state, 2_000), ACME, "101", "102");
    assert!(explained.steps.iter().any(|(step, _)| *step == "fallback"), "{explained:?}");
    assert_eq!(explained.outcome, explain::Outcome::Trunk("old".into()));
    harness.bind("102", "192.0.2.2:5060");
    assert_eq!(outcome(&harness.calls("102")), "101 > 102");
}

#[test]
fn a_call_from_the_old_system_reaches_extensions_and_never_returns() {
    let mut harness = moving();
    harness.bind("101", "203.0.113.3:40000");
    assert_eq!(harness.arrives(OLD, "102@h", "101@h"), "102 > 101");
    let returning = ["102@h", "+442079460100@h", "555@h", "+442079460777@h", "+4930123@h"];
    assert_eq!(returning.map(|to| harness.arrives(OLD, "103@h", to)), ["480", "480", "404", "404", "404"]);
    assert_eq!([OLD, SHARED].map(|source| harness.flow_rings(source, "102", false)), ["", "old"]);
    // A call that a user has transferred has no source.
    assert_eq!([OLD, ""].map(|source| harness.flow_rings(source, "555", true)), ["", "old"]);
    let phone = harness.arrives("203.0.113.3:40000", "101@acme.example", "102@acme.example");
    assert_eq!(phone, "401", "a phone behind the old system's NAT authenticates as itself");
    let unregistered = harness.arrives("203.0.113.3:40002", "102@acme.example", "999@acme.example");
    assert_eq!(unregistered, "401", "an emergency call needs no registration");
    let outbound = harness.arrives("203.0.113.3:40002", "102@acme.example", "902079460999@acme.example");
    assert_eq!(outbound, "401", "neither does any other call that the trunk cannot bring");
    let short =
        ["8201@acme.example", "555@acme.example"].map(|to| harness.arrives(OLD, "102@acme.example", to));
    assert_eq!(short, ["401", "404"], "the old system returns an unknown number under its caller's");
}

#[test]
fn the_domain_tells_apart_the_tenants_of_one_old_system() {
    let mut harness = moving();
    harness.bind("101", "192.0.2.2:5060");
    let globex =
        Tenant { fallback_trunk: Some("old-2".into()), ..harness.state.tenant(TenantId(2)).unwrap().clone() };
    let second = trunk("old-2", OLD, json!({"tenant": "globex", "domain": "second.example"}));
    harness.configure(vec![ConfigChange::tenant(globex), second]);
    let callers = ["102@old.example", "102@acme.example", "102@second.example", "102@h"];
    assert_eq!(
        callers.map(|from| harness.arrives(OLD, from, "101@h")),
        ["102 > 101", "102 > 101", "480", "404"]
    );
    harness.stage(TenantId(2));
    assert_eq!(
        callers.map(|from| harness.arrives(OLD, from, "101@h")),
        ["102 > 101", "102 > 101", "404", "102 > 101"],
        "a staged tenant's call rings no other tenant's extension"
    );
}

#[test]
fn a_loop_through_the_pstn_ends_without_any_header() {
    let mut harness = moving();
    let call = |harness: &mut Harness, from: &str| harness.arrives(SHARED, from, "+442079460100@h");
    harness.add_ringing(1, "+4940123", "102", "old");
    assert_eq!(call(&mut harness, "+4940123@c"), "+4940123 > 102 old");
    harness.add_ringing(2, "+4940123", "102", "old");
    assert_eq!(call(&mut harness, "+4940123@c"), "480");
    assert_eq!(call(&mut harness, "+4940124@c"), "+4940124 > 102 old");
    (3..=16).for_each(|id| harness.add_ringing(id, "anonymous", "102", "old"));
    assert_eq!(call(&mut harness, "+4940124@c"), "480");
}

#[test]
fn calls_to_short_numbers_use_the_channels_of_an_own_trunk() {
    let mut harness = moving();
    harness.configure(vec![trunk("old", OLD, json!({"tenant": "acme", "channels": 1}))]);
    assert_eq!(outcome(&harness.calls("102")), "101 > 102 old");
    harness.add_ringing(1, "101", "555", "old");
    harness.state.calls.edit().legs.get_mut(&LegId(1)).unwrap().trunk = "old".into();
    assert_eq!(outcome(&harness.calls("102")), "480");
    assert_eq!(harness.arrives(OLD, "102@h", "101@h"), "486");
}

#[test]
fn a_staged_tenant_makes_emergency_calls_and_its_dids_go_to_the_old_system() {
    let mut harness = moving();
    harness.stage(ACME);
    assert_eq!(outcome(&harness.calls("9999")), "101 > 9999 shared old own");
    assert_eq!(harness.arrives(SHARED, "+4940123@c", "+442079460100@h"), "+4940123 > +442079460100 old");
    assert_eq!(
        [OWN, OLD].map(|source| harness.arrives(source, "+4940123@c", "+442079460100@h")),
        ["403", "403"]
    );
}

#[test]
fn an_emergency_callback_reaches_a_staged_tenant_over_its_own_trunks() {
    let mut harness = moving();
    harness.stage(ACME);
    let from = Party { number: "101".into(), name: String::new() };
    let (dialled, callback) = ("999".to_owned(), ACME_DID.to_owned());
    let call = EmergencyCall { tenant: ACME, id: CallId(1), from, dialled, callback, ..Default::default() };
    apply(&mut harness.state, 2_000, Command::Emergency(Box::new(call)));
    for source in [SHARED, OWN, OLD] {
        let routed = harness.arrives(source, "+4940123@c", "+442079460100@h");
        assert_eq!(routed, "+4940123 > +442079460100", "{source}");
    }
    assert_eq!(harness.arrives(OWN, "+4940123@c", "+442079460777@h"), "403");
}

#[test]
fn a_ringing_call_keeps_its_rule_and_its_charge_after_a_takeover() {
    for (dialled, trunk, expected) in [
        ("7004940123", "shared", "shared$"),
        ("004940123", "own", "own shared$"),
        ("004940123", "shared", "shared$"),
    ] {
        let mut harness = moving();
        harness.add_ringing(1, "101", "+4940123", trunk);
        let stored = harness.state.calls.active().values().next().unwrap();
        let call = tandem_state::Call { direction: CallDirection::Outbound, ..stored.clone() };
        let caller = Caller { own: Some(&call.from), ..Caller::default() };
        let targets = trunks::reroute(&harness.node.context(&harness.state, 2_000), &call, caller, dialled);
        assert_eq!(hops(&targets.unwrap()[0]), expected, "{dialled} on {trunk}");
    }
}

#[test]
fn a_pbx_calls_from_any_port_of_its_networks_even_without_a_quorum() {
    let mut harness = moving();
    let pbx = from_value(json!({"networks": ["198.51.100.0/28", "198.51.100.64"]})).unwrap();
    let pbx = Extension { pbx, ..harness.state.extension(ACME, "102").unwrap().clone() };
    harness.configure(vec![ConfigChange::put("acme", pbx)]);
    harness.bind("101", "198.51.100.9:5062");
    let sources = ["198.51.100.9:41000", "198.51.100.64:5060", "198.51.100.16:5060", "198.51.100.9:5062"];
    let calls = sources.map(|source| harness.arrives(source, "101@acme.example", "8201@acme.example"));
    assert_eq!(calls, ["102 > 201 own", "102 > 201 own", "401", "401"]);
    harness.node.has_quorum = false;
    assert_eq!(harness.arrives(sources[0], "1@pbx", "999@127.0.0.1"), "102 > 999 shared old own");
}

#[test]
fn the_cdr_of_a_refused_inbound_call_names_its_trunk() {
    let outputs = moving().outputs_of_invite(OLD, "103@h", "102@h");
    let trunk = |output: &Output| match output {
        Output::Refused(refused) => Some((refused.direction, refused.trunk.clone())),
        _ => None,
    };
    assert_eq!(outputs.iter().find_map(trunk), Some((CallDirection::Inbound, "old".to_owned())));
}

#[test]
fn a_name_from_a_crm_reaches_no_carrier_and_no_other_tenant() {
    let mut harness = moving();
    harness.configure(vec![trunk("shared", SHARED, json!({"prefixes": ["+"], "shows": "caller"}))]);
    let own = Party { number: "102".into(), name: "Ann".into() };
    let first = Party { number: "+4930999".into(), name: "Dana, late payer".into() };
    let names = |harness: &Harness| {
        ["+441632960111", GLOBEX_DID].map(|to| {
            let caller = Caller { own: Some(&own), original: Some(&first), ..Caller::default() };
            let route =
                trunks::route_for_caller(&harness.node.context(&harness.state, 2_000), ACME, caller, to);
            let presented =
                route.ok().unwrap().targets.remove(0).trunk_line.unwrap().caller_id.caller.clone();
            assert!(presented.uri.starts_with("sip:+4930999@"), "{presented:?}");
            presented.name
        })
    };
    assert_eq!(names(&harness), ["Dana, late payer"; 2], "without a lookup, the name is the carrier's");
    let crm = from_value::<tandem_state::config::Crm>(json!({"name": "sales", "template": "odoo"})).unwrap();
    harness.configure(vec![ConfigChange::put("acme", crm)]);
    assert_eq!(names(&harness), [""; 2]);
}
