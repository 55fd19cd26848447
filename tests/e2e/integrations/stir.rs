//! STIR/SHAKEN with `secsipidx` and Kamailio: signing, and a diverted call that loses its node.

mod inbound;
mod pki;

use std::net::SocketAddrV4;

use serde_json::{Value, json};
use tandem_state::alerts::AlertKind;

use self::pki::{Pki, part};
use crate::support::alerts::{await_cleared, await_raised};
use crate::support::carrier::add_carrier;
use crate::support::demo::Demo;
use crate::support::phone::{Call, Phone};
use crate::support::proxy::kamailio;
use crate::support::{SOON, eventually};

/// The desk's DID.
const DID: &str = "+442075866671";
const CALLER: &str = "+442079460321";
const MOBILE: &str = "+447700900123";

/// A desk phone at node 2, and a carrier at node 1 whose trunk signs and verifies.
struct Provider {
    pki: Pki,
    desk: Phone,
    carrier: Phone,
}

impl Provider {
    fn start(demo: &Demo) -> Provider {
        let (pki, desk) = (Pki::start(demo), Phone::registered(demo, &demo.account(), 2));
        let config = json!({
            "inner_networks": [{"network": format!("127.0.{}.0/24", demo.host().octets()[2])}],
            "tenants": [{
                "name": "acme",
                "dial_rules": {"country": "44", "emergency": ["999"]},
                "numbers": [{"number": DID, "to": {"extension": desk.account.number}}],
            }],
        });
        let carrier = add_carrier(demo, config);
        configure(
            demo,
            json!({
                "sign_trunks": ["carrier"], "certificate": pki.read("own.pem"), "private_key": pki.read("own.key"),
                "public_url": format!("http://{}:8080", demo.sip(3).ip()),
                "verify_trunks": ["carrier"], "trusted_roots": pki.read("root.pem"),
            }),
        );
        Provider { pki, desk, carrier }
    }

    /// The desk calls a number, which is busy. Returns the call as the carrier saw it.
    fn call_out(&mut self, number: &str) -> Call {
        let mut out = self.desk.call(number);
        let seen = refuse_next(&mut self.carrier, 486);
        self.desk.expect(&mut out, 486);
        seen
    }

    /// The carrier calls `to` with these `Identity` headers.
    fn call_in(&mut self, (from, to): (&str, &str), identities: &[String]) -> Call {
        self.carrier.invite_headers.retain(|(name, _)| *name != "Identity");
        self.carrier.invite_headers.extend(identities.iter().map(|one| ("Identity", one.clone())));
        self.carrier.call_as(from, &format!("sip:{to}@127.0.0.1"))
    }
}

/// Changes fields of the profile.
fn configure(demo: &Demo, mut fields: Value) {
    fields["name"] = "uk".into();
    apply(demo, &json!({"stir_shaken": [fields]}));
}

fn apply(demo: &Demo, config: &Value) {
    demo.apply(config);
    demo.await_applied();
}

/// Rings and rejects the next call, towards the hop that sent it.
fn refuse_next(phone: &mut Phone, status: u16) -> Call {
    let mut call = phone.incoming();
    let sender = header(&call, "Via").split([' ', ';']).nth(1).expect("an address");
    let sender = sender.parse().or_else(|_| format!("{sender}:5060").parse()).expect("an address");
    phone.set_server(sender);
    phone.answer(&mut call, status, "Refused");
    call
}

fn header<'a>(call: &'a Call, name: &str) -> &'a str {
    call.invite.get(name).unwrap_or_default()
}

/// The attestation, caller and callee in a call's first PASSporT.
fn claims(call: &Call) -> Value {
    let claims = part(header(call, "Identity"), 1);
    json!([claims["attest"], claims["orig"]["tn"], claims["dest"]["tn"]])
}

fn cdr_where(demo: &Demo, is_wanted: impl Fn(&Value) -> bool) -> Value {
    eventually(3 * SOON, "the CDR", || demo.items(2, "/v1/tenants/acme/cdrs").into_iter().find(&is_wanted))
}

#[test]
fn each_attempt_is_signed_with_the_attestation_of_its_number() {
    let demo = Demo::start();
    let mut provider = Provider::start(&demo);
    let full = provider.call_out(MOBILE);
    assert_eq!(claims(&full), json!(["A", DID[1..], [MOBILE[1..]]]));
    assert!(provider.pki.is_valid(header(&full, "Identity"), "own.pem"));
    assert!(!provider.pki.is_valid(header(&full, "Identity"), "other.pem"));
    assert!(header(&full, "Date").ends_with(" GMT"));
    let signed = json!({"attestation": "A", "diverted": false, "verification": null, "verstat": null, "rejected": false});
    assert_eq!(cdr_where(&demo, |cdr| cdr["to"] == MOBILE)["stir_shaken"], signed);
    assert_eq!(claims(&provider.call_out("999")), json!(["A", DID[1..], ["999"]]));

    // The first carrier wants a prefix and fails, and the last one gets no signature.
    let [mut first, mut last] = [(); 2].map(|()| Phone::new(&demo, &demo.account(), 2));
    let trunks = json!([
        {"name": "first", "proxy": format!("sip:{}", first.local), "prefixes": ["+3312"], "number_prefix": "77"},
        {"name": "carrier", "prefixes": ["+", "+331"]},
        {"name": "last", "proxy": format!("sip:{}", last.local), "prefixes": ["+33"]},
    ]);
    let extension = json!({"number": provider.desk.account.number, "caller_id": "+448001234567"});
    apply(&demo, &json!({"trunks": trunks, "tenants": [{"name": "acme", "extensions": [extension]}]}));
    configure(&demo, json!({"sign_trunks": ["first", "carrier"]}));
    let mut out = provider.desk.call("+33123456789");
    for attempt in [refuse_next(&mut first, 500), refuse_next(&mut provider.carrier, 500)] {
        assert_eq!(claims(&attempt), json!(["B", "448001234567", ["33123456789"]]));
        assert!(provider.pki.is_valid(header(&attempt, "Identity"), "own.pem"));
    }
    assert_eq!(refuse_next(&mut last, 486).invite.get("Identity"), None);
    provider.desk.expect(&mut out, 486);
    assert_eq!(cdr_where(&demo, |cdr| cdr["trunk"] == "last")["stir_shaken"], Value::Null);
    assert_eq!(demo.metric(2, "tandem_stir_signatures_total{kind=\"B\"}"), Some(2.0));
}

#[test]
fn kamailio_verifies_with_the_certificate_that_a_node_serves_and_its_own_signature_passes() {
    let demo = Demo::start();
    let mut provider = Provider::start(&demo);
    let edge = SocketAddrV4::new(demo.host(), 5060);
    let config = include_str!("stir/kamailio.cfg")
        .replace("@LISTEN@", &edge.to_string())
        .replace("@NODE@", &demo.sip(1).to_string())
        .replace("@CARRIER@", &provider.carrier.local.ip().to_string())
        .replace("@X5U@", &format!("{}/other.pem", provider.pki.url))
        .replace("@PKI@", &provider.pki.dir.display().to_string());
    let _kamailio = kamailio(&provider.pki.dir, &config);
    apply(
        &demo,
        &json!({"trunks": [{"name": "carrier", "proxy": format!("sip:{edge}"), "from": [edge.ip()]}]}),
    );
    provider.carrier.set_server(edge);
    // The carrier retransmits until Kamailio listens.
    assert_eq!(provider.settled(|provider| provider.verstat(CALLER, &[])), "TN-Validation-Passed B");
    assert_eq!(header(&provider.call_out(MOBILE), "X-Verified"), "yes");

    // A renewed certificate gets a new URL.
    let profile = || demo.items(1, "/v1/stir-shaken").remove(0);
    let (before, finding) = (profile(), || demo.doctor_finding(1, 1, "STIR/SHAKEN uk").expect("a finding").0);
    assert_eq!((finding().as_str(), before.get("private_key")), ("ok", None));
    let mut renewal = json!({"name": "uk", "certificate": provider.pki.read("expiring.pem")});
    let refusal = demo.request(1, "POST", "/v1/config", &json!({"stir_shaken": [renewal]}).to_string());
    let (status, text) = refusal.expect("a response");
    assert!(status == 422 && text.contains("does not belong to the certificate"), "{status} {text}");
    renewal["private_key"] = provider.pki.read("expiring.key").into();
    configure(&demo, renewal);
    assert_ne!(profile()["x5u"], before["x5u"]);
    assert_eq!(header(&provider.call_out(MOBILE), "X-Verified"), "yes");
    assert_eq!(finding(), "warning");
    await_raised(&demo, 1, AlertKind::StirCertificateExpiring);
    configure(
        &demo,
        json!({"certificate": provider.pki.read("own.pem"), "private_key": provider.pki.read("own.key")}),
    );
    await_cleared(&demo, 1, AlertKind::StirCertificateExpiring);
}

#[test]
fn a_forwarded_call_keeps_its_passport_and_verstat_across_the_loss_of_its_node() {
    const FLOW: &str = "+442075866672";
    let demo = Demo::start();
    let mut provider = Provider::start(&demo);
    let steps = json!({
        "desk": {"dial": {"to": [provider.desk.account.number]}, "then": {"busy": "mobile"}},
        "mobile": {"transfer": {"to": MOBILE}},
    });
    let flows = json!([{"name": "follow", "start": "desk", "steps": steps}]);
    let tenant =
        json!({"name": "acme", "flows": flows, "numbers": [{"number": FLOW, "to": {"flow": "follow"}}]});
    apply(&demo, &json!({"trunks": [{"name": "carrier", "shows": "caller"}], "tenants": [tenant]}));
    assert_eq!(
        provider.settled(|provider| provider.verstat_by("other", "/other.pem")),
        "TN-Validation-Passed A"
    );

    // Without a signature, Tandem is only a gateway.
    let mut unsigned = provider.call_in(("+4930123456", FLOW), &[]);
    refuse_next(&mut provider.desk, 486);
    assert_eq!(claims(&refuse_next(&mut provider.carrier, 486)), json!(["C", "4930123456", [MOBILE[1..]]]));
    provider.carrier.expect(&mut unsigned, 486);

    let original = provider.pki.sign("other", "/other.pem", (CALLER, FLOW));
    let mut signed = provider.call_in((CALLER, FLOW), std::slice::from_ref(&original));
    provider.desk.ring_incoming();
    provider.carrier.await_response(&mut signed, 180);
    eventually(SOON, "the call is replicated", || {
        demo.items(2, "/v1/tenants/acme/calls").into_iter().find(|call| call.to_string().contains(CALLER))
    });
    demo.kill(1);
    let again = refuse_next(&mut provider.desk, 486);
    assert!(header(&again, "From").contains(";verstat=TN-Validation-Passed>"), "{}", header(&again, "From"));
    let forwarded = refuse_next(&mut provider.carrier, 486);
    let identities: Vec<String> = forwarded.invite.all("Identity").map(str::to_owned).collect();
    let [passed_on, diversion] = &identities[..] else { panic!("{identities:?}") };
    assert_eq!((passed_on, &part(diversion, 0)["ppt"]), (&original, &json!("div")));
    let div = part(diversion, 1);
    let numbers = json!([div["orig"]["tn"], div["div"]["tn"], div["dest"]["tn"]]);
    assert_eq!(numbers, json!([CALLER[1..], FLOW[1..], [MOBILE[1..]]]));
    assert!(forwarded.invite.to_bytes().len() > 1_500, "a large INVITE arrives whole over UDP");
    let inbound = cdr_where(&demo, |cdr| cdr["epoch"] == 2 && cdr["direction"] == "inbound");
    assert_eq!(inbound["stir_shaken"]["verification"], "passed");
    let outbound =
        cdr_where(&demo, |cdr| cdr["epoch"] == 2 && cdr["direction"] == "outbound")["stir_shaken"].take();
    assert_eq!(json!([outbound["attestation"], outbound["diverted"]]), json!(["A", true]));

    // Neither counterpart checks `div`, so the mobile's number moves here, and Tandem verifies the chain.
    let number = json!({"number": MOBILE, "to": {"extension": provider.desk.account.number}});
    let config = json!({"tenants": [{"name": "acme", "numbers": [number]}]}).to_string();
    assert_eq!(demo.request(2, "POST", "/v1/config", &config).expect("a response").0, 200);
    provider.carrier.set_server(demo.sip(2));
    provider.desk.set_server(demo.sip(2));
    let verstat = provider.settled(|provider| provider.verstat_at((CALLER, MOBILE), &identities).0);
    assert_eq!(verstat, "TN-Validation-Passed A");
    cdr_where(&demo, |cdr| cdr["direction"] == "inbound" && cdr["stir_shaken"]["diverted"] == true);
}
