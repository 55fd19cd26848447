//! The REST API of call control and the fixed-mobile handover, on one call that a program originates.
#![allow(clippy::print_stdout, reason = "the test prints the silence that it measured")]

use std::time::Duration;

use serde_json::{Value, json};

use crate::support::carrier::{add_carrier, answer_next_call, deck};
use crate::support::demo::Demo;
use crate::support::phone::{Call, Phone};
use crate::support::rtp::RtpEndpoint;
use crate::support::{SOON, eventually, timing};

pub(crate) const MOBILE: &str = "+447700900102";

/// Extension 102 has a mobile, and its calls are recorded.
pub(crate) fn config() -> Value {
    let menu = json!({"menu": {"prompt": "welcome", "timeout": "60s"}, "then": {"1": "menu"}});
    json!({
        "rate_decks": [deck("retail", "+4", "0.10", "60/60")],
        "tenants": [{
            "name": "acme",
            "account": {"balance": "9.00", "rate_deck": "retail"},
            "recording": {},
            "extensions": [{"number": "102", "mobile": MOBILE, "record": "always"}],
            "flows": [{"name": "bot", "start": "menu", "steps": {"menu": menu}}],
        }],
    })
}

/// A call of the tenant `acme`, as a program controls it.
pub(crate) struct Controlled<'a> {
    pub(crate) demo: &'a Demo,
    pub(crate) id: String,
}

impl Controlled<'_> {
    fn request(&self, node: u8, action: &str, body: &Value) -> (u16, Value) {
        let path = format!("/v1/tenants/acme/calls/{}/{action}", self.id);
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let (status, text) = self.demo.request(node, "POST", &path, &body).expect("the node answers");
        (status, serde_json::from_str(&text).expect("a JSON response"))
    }

    /// Carries out an action, and returns the call.
    #[track_caller]
    pub(crate) fn act(&self, node: u8, action: &str, body: &Value) -> Value {
        let (status, call) = self.request(node, action, body);
        assert!(matches!(status, 200 | 202), "{action}: {status} {call}");
        call
    }

    #[track_caller]
    fn refuses(&self, action: &str, body: &Value, expected: (u16, &str)) {
        let (status, problem) = self.request(1, action, body);
        let detail = problem["detail"].as_str().unwrap_or_default();
        assert!(status == expected.0 && detail.contains(expected.1), "{action}: {status} {problem}");
    }

    /// Waits until the connected leg of this party fits.
    #[track_caller]
    pub(crate) fn await_leg(&self, node: u8, party: &str, fits: impl Fn(&Value) -> bool) {
        eventually(SOON, "the state of the leg", || {
            let calls = self.demo.items(node, "/v1/calls");
            let call = calls.iter().find(|call| call["id"] == self.id.as_str())?;
            fits(leg(call, party)).then_some(())
        });
    }
}

/// The connected leg of a party, or null.
pub(crate) fn leg<'a>(call: &'a Value, party: &str) -> &'a Value {
    let mut legs = call["legs"].as_array().into_iter().flatten();
    legs.find(|leg| leg["party"] == party && leg["connected"] == true).unwrap_or(&Value::Null)
}

/// A scripted phone in a call.
struct Talking {
    phone: Phone,
    call: Call,
}

impl Talking {
    fn answer(mut phone: Phone) -> Talking {
        let call = answer_next_call(&mut phone);
        phone.await_ack(&call);
        Talking { phone, call }
    }

    fn rtp(&self) -> RtpEndpoint {
        RtpEndpoint::new(self.phone.rtp_address(), Call::rtp_address_of(&self.call.invite))
    }

    fn press(&mut self, keys: &str) {
        keys.chars().for_each(|key| self.phone.send_dtmf(&mut self.call, key));
    }

    fn await_bye(&mut self) {
        let bye = self.phone.await_request("BYE");
        assert_eq!(bye.get("Call-ID"), self.call.invite.get("Call-ID"));
        self.phone.reply(&bye, 200, "OK");
    }

    fn hung_up(mut self) -> Phone {
        self.await_bye();
        self.phone
    }
}

#[test]
fn a_program_controls_a_call_at_every_node_and_hands_it_over_to_a_mobile_and_back() {
    let demo = Demo::start();
    let (pstn, events) = (add_carrier(&demo, config()), demo.events(1));
    let [ann, ben, cat] =
        ["101", "102", "103"].map(|number| Phone::registered(&demo, &demo.account_of("acme", number), 1));
    demo.await_applied();

    let started = demo.json(2, &["call", "originate", "--tenant", "acme", "--from", "101", "--to", "102"]);
    let call = Controlled { demo: &demo, id: started["call"].as_str().expect("a call ID").to_owned() };
    call.refuses("hold", &json!({"party": "101"}), (409, "not answered"));
    let (mut ann, ben) = (Talking::answer(ann), Talking::answer(ben));
    // Ann was offered Tandem's codecs, so she gets a re-INVITE with Ben's.
    ann.phone.accept_takeover_reinvite(&ann.call);
    call.await_leg(1, "102", |leg| !leg.is_null());

    holds_and_mutes(&call);
    lets_a_user_control_only_its_own_side(&call);
    let ben = hands_over_and_back(&call, &ann, ben, pstn);
    assert!(
        !ann.phone.receives("INVITE", Duration::from_millis(100)),
        "the other party's session is unchanged"
    );
    let cat = transfers(&call, ben, cat);
    assert_eq!(ann.phone.bye(&mut ann.call).status(), Some(200));
    cat.hung_up();

    let cdrs =
        eventually(SOON, "the CDRs", || Some(demo.items(1, "/v1/cdrs")).filter(|cdrs| cdrs.len() >= 7));
    assert!(cdrs.iter().all(|cdr| cdr["interaction"] == started["interaction"]), "{cdrs:?}");
    let paid: Vec<_> =
        cdrs.iter().filter(|cdr| cdr["cost"] == "0.10").map(|cdr| [&cdr["from"], &cdr["to"]]).collect();
    assert_eq!(paid, [["102", MOBILE]]);
    let audit = demo.items(1, "/v1/audit");
    for action in ["hold 101", "transfer 101 to flow:bot", "hand 102 over to its phones"] {
        let text = format!("{action} in call {}", call.id);
        assert!(audit.iter().any(|record| record["action"] == text.as_str()), "{text}: {audit:?}");
    }
    let names = eventually(SOON, "the last event", || {
        let names: Vec<Value> = events.received().iter().map(|event| event["event"].clone()).collect();
        names.contains(&json!("call.ended")).then_some(names)
    });
    let count = |name: &str| names.iter().filter(|one| *one == name).count();
    let counted =
        ["call.held", "call.muted", "call.handover_failed", "call.handed_over", "recording.started"]
            .map(count);
    // The recording that the rule of 102 has started stops for the bot, and resumes with 103.
    assert_eq!(counted, [1, 2, 1, 2, 2], "{names:?}");
    assert_eq!(["call.transfer_failed", "call.transferred"].map(count), [1, 2], "{names:?}");
}

#[test]
fn an_unstaffed_queue_overflows_to_a_mobile_that_transfers_as_its_extension() {
    let (demo, mut config) = (Demo::start(), config());
    let acme = &mut config["tenants"][0];
    acme["extensions"][0]["ring_mobile"] = true.into();
    acme["queues"] = json!([{"name": "night", "unstaffed": {"extension": "102"}}]);
    acme["numbers"] = json!([{"number": "709", "to": {"queue": "night"}}]);
    let pstn = add_carrier(&demo, config);
    let [mut ann, cat] =
        ["101", "103"].map(|number| Phone::registered(&demo, &demo.account_of("acme", number), 1));
    demo.await_applied();

    let mut placed = ann.call("709");
    let mut mobile = Talking::answer(pstn);
    mobile.press("1");
    ann.expect(&mut placed, 200);
    let id = demo.items(1, "/v1/calls")[0]["id"].as_str().expect("a call ID").to_owned();
    let call = Controlled { demo: &demo, id };
    call.await_leg(2, "102", |leg| leg["at_mobile"] == true);
    mobile.press("*2103#");
    let _cat = Talking::answer(cat);
    mobile.await_bye();
    call.await_leg(3, "103", |leg| !leg.is_null());
}

#[test]
fn a_call_from_a_mobile_to_a_barred_number_is_refused_before_the_mobile_rings() {
    let (demo, mut config) = (Demo::start(), config());
    config["tenants"][0]["extensions"][0]["call_barring"] = json!(["deny +442079460999"]);
    let _pstn = add_carrier(&demo, config);
    let body = json!({"from": "102", "to": "+442079460999", "mobile": true});
    let (status, reply) =
        demo.request(1, "POST", "/v1/tenants/acme/calls", &body.to_string()).expect("the node answers");
    assert!(status == 422 && reply.contains("may not call"), "{status}: {reply}");
}

/// Each node takes part, so at least two orders go to another node.
fn holds_and_mutes(call: &Controlled<'_>) {
    call.refuses("hold", &Value::Null, (422, "name the party"));
    call.refuses("dtmf", &json!({"digits": "12x", "party": "101"}), (422, "0-9"));
    call.refuses("play", &json!({"prompt": "missing"}), (422, "no such prompt"));
    call.refuses("transfer", &json!({"queue": "missing", "party": "101"}), (422, "no such queue"));
    call.refuses("handover", &json!({"party": "101"}), (409, "no mobile number"));
    assert_eq!(call.act(1, "hold", &json!({"party": "101"}))["state"], "held");
    assert_eq!(leg(&call.act(2, "mute", &json!({"party": "102"})), "102")["muted"], true);
    assert_eq!(call.act(3, "resume", &Value::Null)["state"], "answered");
    assert_eq!(leg(&call.demo.json(3, &["call", "unmute", &call.id]), "102")["muted"], false);
    let playing = call.act(2, "play", &json!({"prompt": "please-hold", "loop": true}));
    assert_eq!(["101", "102"].map(|party| &leg(&playing, party)["playing"]), ["please-hold"; 2]);
    assert!(leg(&call.act(1, "stop", &Value::Null), "101")["playing"].is_null());
}

fn lets_a_user_control_only_its_own_side(call: &Controlled<'_>) {
    let [ann, cat] = ["101", "103"].map(|number| token_of(call.demo, number));
    let run = |token: &str, arguments: &[&str]| {
        let settings =
            [format!("TANDEM_API=http://127.0.{}.1:8080", call.demo.net), format!("TANDEM_TOKEN={token}")];
        let (_, output, errors) = call
            .demo
            .cli_with_env(&settings, &[&["call"], arguments, &[&call.id, "--tenant", "acme"]].concat());
        output + &errors
    };
    for (token, arguments, expected) in [
        (&cat, &["mute"][..], "no such active call"),
        (&ann, &["mute", "--party", "102"], "only to 101"),
        (&ann, &["transfer", "--party", "101", "--to", MOBILE], "only to 102"),
        (&ann, &["handover", "--party", "102"], "only to 101"),
        (&ann, &["mute"], "muted"),
        (&ann, &["unmute"], "answered"),
    ] {
        let output = run(token, arguments);
        assert!(output.contains(expected), "{arguments:?}: {output}");
    }
}

fn token_of(demo: &Demo, number: &str) -> String {
    let request = json!({"tenant": "acme", "role": "user", "extension": number}).to_string();
    let (_, created) = demo.request(1, "POST", "/v1/tokens", &request).expect("the node answers");
    serde_json::from_str::<Value>(&created).expect("JSON")["token"].as_str().expect("a token").to_owned()
}

fn hands_over_and_back(call: &Controlled<'_>, ann: &Talking, mut ben: Talking, mut pstn: Phone) -> Talking {
    ben.press("*40");
    let mut busy = pstn.incoming();
    pstn.answer(&mut busy, 486, "Busy Here");
    call.await_leg(1, "102", |leg| leg["last_move"]["cause"] == "busy");

    call.act(3, "handover", &json!({"party": "102"}));
    let mut mobile = Talking::answer(pstn);
    let silence = silence_during(ann, [ben.rtp(), mobile.rtp()], || {
        mobile.press("1");
        ben.await_bye();
    });
    println!("{silence:?} of silence");
    assert!(!silence.is_zero() && silence < timing::limit(Duration::from_millis(300)), "{silence:?}");
    call.await_leg(2, "102", |leg| leg["at_mobile"] == true);

    call.act(2, "handover", &json!({"party": "102"}));
    let ben = Talking::answer(ben.phone);
    mobile.hung_up();
    ben
}

/// The longest gap in the listener's audio while both phones of the other party send, and `switch` moves the call.
fn silence_during(listener: &Talking, phones: [RtpEndpoint; 2], switch: impl FnOnce()) -> Duration {
    const WINDOW: Duration = Duration::from_secs(2);
    let listener = listener.rtp();
    std::thread::scope(|scope| {
        let heard = scope.spawn(|| listener.longest_gap(WINDOW));
        for phone in &phones {
            scope.spawn(|| phone.send_for(WINDOW));
        }
        switch();
        heard.join().expect("a listener")
    })
}

/// Transfers Ann into a call flow, and from there to Cat, who is busy at first.
fn transfers(call: &Controlled<'_>, ben: Talking, mut cat: Phone) -> Talking {
    call.act(1, "transfer", &json!({"flow": "bot", "party": "101"}));
    ben.hung_up();
    call.await_leg(2, "101", |leg| leg["last_move"]["state"] == "done");
    call.act(2, "transfer", &json!({"to": "103"}));
    let mut busy = cat.incoming();
    cat.answer(&mut busy, 486, "Busy Here");
    call.await_leg(3, "101", |leg| leg["last_move"]["cause"] == "busy");
    call.act(3, "transfer", &json!({"to": "103"}));
    let cat = Talking::answer(cat);
    call.await_leg(1, "101", |leg| leg["last_move"]["state"] == "done");
    cat
}

#[test]
fn a_program_makes_an_attended_transfer_and_a_pause_covers_its_consultation() {
    let demo = Demo::start();
    let _pstn = add_carrier(&demo, config());
    let [mut ann, mut ben, mut cat] =
        ["101", "102", "103"].map(|number| Phone::registered(&demo, &demo.account_of("acme", number), 1));
    demo.await_applied();
    let connect = |caller: &mut Phone, callee: &mut Phone| {
        let mut out = caller.call(&callee.account.number);
        let mut inc = callee.incoming();
        callee.answer(&mut inc, 200, "OK");
        caller.expect(&mut out, 200);
        callee.await_ack(&inc);
        let listed = eventually(SOON, "the call", || {
            demo.items(1, "/v1/calls").into_iter().find(|call| !leg(call, &callee.account.number).is_null())
        });
        (out, inc, listed)
    };
    let (mut out, _, first) = connect(&mut ann, &mut ben);
    assert_eq!(first["recording"], true);
    let call = Controlled { demo: &demo, id: first["id"].as_str().expect("a call ID").to_owned() };
    let path = format!("/v1/tenants/acme/calls/{}/recording", call.id);
    let (status, text) = demo.request(1, "PUT", &path, r#"{"recording": false}"#).expect("the node answers");
    assert_eq!(status, 200, "{text}");
    call.act(1, "hold", &json!({"party": "101"}));
    let (_, mut consulted, second) = connect(&mut ben, &mut cat);
    assert_eq!(second["recording"], false);

    call.refuses("transfer", &json!({"party": "101", "consultation": call.id}), (422, "another active call"));
    call.refuses("transfer", &json!({"party": "102", "consultation": second["id"]}), (422, "101 is not in"));
    call.refuses("transfer", &json!({"to": "103", "consultation": second["id"]}), (422, "exactly one"));
    call.act(2, "transfer", &json!({"party": "101", "consultation": second["id"]}));
    let mut replacement = cat.incoming();
    let replaces = replacement.invite.get("Replaces").expect("a Replaces header");
    assert!(replaces.starts_with(&consulted.leg.call_id), "{replaces}");
    cat.answer(&mut replacement, 200, "OK");
    assert_eq!(cat.bye(&mut consulted).status(), Some(200));
    for _ in 0..2 {
        let bye = ben.await_request("BYE");
        ben.reply(&bye, 200, "OK");
    }
    call.await_leg(1, "101", |leg| leg["last_move"]["state"] == "done" && leg["on_hold"] == false);
    ann.hang_up(&mut out);
    cat.await_bye(&replacement);
    let cdrs =
        eventually(SOON, "the CDRs", || Some(demo.items(1, "/v1/cdrs")).filter(|cdrs| cdrs.len() >= 3));
    assert!(cdrs.iter().all(|cdr| cdr["interaction"] == first["interaction"]), "{cdrs:?}");
}
