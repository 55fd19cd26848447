//! Survival mode with real processes. `chaos::survival` has the races, and `tests/asterisk` the loss of sites.

use std::collections::BTreeSet;
use std::thread::sleep;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use tandem_state::alerts::AlertKind;

use super::force_quorum::force_quorum;
use crate::calls::{recordings, voicemail};
use crate::support::alerts::{await_cleared, await_raised};
use crate::support::baresip::Baresip;
use crate::support::carrier::{add_carrier, answer_next_call, deck, talk_briefly};
use crate::support::demo::Demo;
use crate::support::phone::{Call, Phone};
use crate::support::talk::exchange_reinvite;
use crate::support::{SOON, eventually, ivr, tone};

const DID: &str = "+4930555102";
const NATIONAL: &str = "+4940123456";

/// A provider whose customer pays 0.60 for each minute that has begun. Its phones and its carrier use node 3.
struct Provider {
    demo: Demo,
    carrier: Phone,
}

impl Provider {
    fn with_allowance(allowance: &str) -> Provider {
        let demo = Demo::start();
        let account = json!({"balance": "100.00", "rate_deck": "retail", "survival_allowance": allowance,
            "allow": ["domestic", "mobile", "international"]});
        let acme = json!({"name": "acme", "dial_rules": {"country": "49", "national": "0"}, "account": account,
            "numbers": [{"number": DID, "to": {"extension": "102"}}]});
        let mut carrier = add_carrier(
            &demo,
            json!({"rate_decks": [deck("retail", "+4", "0.60", "60/60")], "tenants": [acme]}),
        );
        carrier.set_server(demo.sip(3));
        assert_eq!(
            demo.json(1, &["cluster", "survival"])["enabled"],
            false,
            "an existing cluster has it off"
        );
        assert_eq!(demo.json(1, &["cluster", "survival", "--on"])["enabled"], true);
        let provider = Provider { demo, carrier };
        (1..=3).for_each(|node| provider.await_part(3, node, "/allowances/0/amount", &allowance.into()));
        provider
    }

    /// Waits until `via` reports this value of a node.
    #[track_caller]
    fn await_part(&self, via: u8, node: u8, pointer: &str, value: &Value) {
        eventually(3 * SOON, &format!("n{node} has {pointer} {value}"), || {
            let all: Value =
                serde_json::from_str(&self.demo.get(via, "/v1/cluster/survival").ok()?.1).ok()?;
            let own = all["nodes"].as_array()?.iter().find(|one| one["name"] == format!("n{node}"))?;
            (own.pointer(pointer) == Some(value)).then_some(())
        });
    }

    fn lose_the_larger_site(&self) {
        self.demo.kill_watchdogs(&[1, 2]);
        self.await_part(3, 3, "/state", &"active".into());
    }

    fn phone(&self, number: &str) -> Phone {
        Phone::registered(&self.demo, &self.demo.account_of("acme", number), 3)
    }

    fn call_out(&mut self, phone: &mut Phone) -> (Call, Call) {
        let mut out = phone.call(NATIONAL);
        let inc = answer_next_call(&mut self.carrier);
        phone.expect(&mut out, 200);
        (out, inc)
    }

    fn call_out_and_hang_up(&mut self, phone: &mut Phone) {
        let (mut out, inc) = self.call_out(phone);
        phone.hang_up(&mut out);
        self.carrier.await_bye(&inc);
    }

    /// The node answers by itself, and hangs up after its announcement.
    #[track_caller]
    fn assert_announced(&mut self, phone: &mut Phone, number: &str) {
        let mut call = phone.call(number);
        phone.expect(&mut call, 200);
        phone.await_bye(&call);
        assert!(!self.carrier.receives("INVITE", SOON / 100), "{number} has reached the carrier");
    }

    /// Waits for the balance, and returns the costs of all CDRs that have one.
    #[track_caller]
    fn await_balance(&self, node: u8, balance: &str) -> Vec<Value> {
        eventually(3 * SOON, &format!("the balance is {balance}"), || {
            let account = self.demo.get(node, "/v1/tenants/acme/account").ok()?.1;
            (serde_json::from_str::<Value>(&account).ok()?["balance"] == balance).then_some(())
        });
        let costs = self.demo.items(node, "/v1/cdrs").into_iter().map(|cdr| cdr["cost"].clone());
        costs.filter(|cost| !cost.is_null()).collect()
    }
}

fn status_of_register(phone: &mut Phone) -> Option<u16> {
    let contact = phone.contact();
    phone.try_register(&contact, 600, Duration::from_millis(300))?.status()
}

#[test]
fn a_lone_node_connects_calls_within_its_allowance_and_books_each_once() {
    let mut provider = Provider::with_allowance("1.00");
    let mut ann = provider.phone("101");
    let mut bob = Phone::new(&provider.demo, &provider.demo.account_of("acme", "102"), 3);
    let lost = Instant::now();
    provider.demo.kill_watchdogs(&[1, 2]);
    sleep(Duration::from_secs(3));
    eventually(2 * SOON, "a phone registers", || (status_of_register(&mut bob) == Some(200)).then_some(()));
    assert!(lost.elapsed() >= Duration::from_secs(10), "the node did not wait");
    assert_eq!(await_raised(&provider.demo, 3, AlertKind::SurvivalMode)["severity"], "critical");
    assert!(provider.demo.cli(3, &["cluster", "status"]).1.contains("n3: connects calls in survival mode"));

    let explained = |to: &str| {
        provider.demo.cli(3, &["explain", "call", "--tenant", "acme", "--from", "101", "--to", to]).1
    };
    assert!(explained(NATIONAL).contains("in survival mode") && !explained(NATIONAL).contains("refused"));
    assert!(explained("+442079460123").contains("refused: forbidden"));

    ann.try_call(&mut bob, SOON).expect("an internal call");
    let mut inbound = provider.carrier.call_as("+4989123", &format!("sip:{DID}@{}", provider.demo.sip(3)));
    let mut ringing = bob.ring_incoming();
    talk_briefly(&mut provider.carrier, &mut inbound, &mut bob, &mut ringing);
    provider.assert_announced(&mut ann, "+442079460123");
    provider.assert_announced(&mut ann, "*41");
    provider.call_out_and_hang_up(&mut ann);
    provider.assert_announced(&mut ann, NATIONAL);

    // A call that began alone goes on when the quorum is back.
    let mut out = ann.call("102");
    let inc = answer_next_call(&mut bob);
    ann.expect(&mut out, 200);
    let listed = ["/v1/calls", "/v1/registrations"].map(|path| provider.demo.items(3, path));
    assert!(listed[0].len() == 1 && listed[1].iter().any(|one| one["number"] == "102"), "{listed:?}");
    let (code, _, error) = provider.demo.cli(3, &["account", "top-up", "acme", "1.00", "--reason", "alone"]);
    assert!(code == 1 && error.contains("nothing was changed") && !error.contains("may have"), "{error}");
    [1, 2].into_iter().for_each(|node| provider.demo.restart(node));
    assert_eq!(provider.await_balance(3, "99.40"), ["0.60"]);
    await_cleared(&provider.demo, 3, AlertKind::SurvivalMode);
    provider.await_part(1, 3, "/calls", &1.into());
    ann.hang_up(&mut out);
    bob.await_bye(&inc);
    eventually(SOON, "both internal calls have one CDR", || {
        (provider.demo.cdrs(1, &ann.account, "102").len() == 2).then_some(())
    });
    let cdrs = provider.demo.items(1, "/v1/cdrs");
    let refused = cdrs.iter().filter(|cdr| cdr["to_name"] == "Refused in survival mode");
    let refused = refused
        .map(|cdr| format!("{} {} {}", cdr["direction"], cdr["status"], cdr["cause"]).replace('"', ""));
    assert_eq!(
        refused.collect::<BTreeSet<String>>(),
        [
            "outbound not_answered forbidden",
            "internal not_answered forbidden",
            "outbound not_answered no_credit"
        ]
        .map(str::to_owned)
        .into()
    );
    provider.await_part(1, 3, "/allowances/0/amount", &"1.00".into());
    let debit = json!({"kind": "adjustment", "amount": "-99.00", "reason": "paid out"}).to_string();
    let (_, problem) =
        provider.demo.request(1, "POST", "/v1/tenants/acme/ledger", &debit).expect("a response");
    assert!(problem.contains("the nodes hold 3.00 for survival mode"), "{problem}");
    provider.demo.await_registrations(1, &bob.account, 1);
    Phone::new(&provider.demo, &ann.account, 1)
        .try_call(&mut bob, SOON)
        .expect("the log has the registration");
    assert_eq!(provider.demo.json(1, &["cluster", "survival", "--off"])["enabled"], false);
    (1..=3).for_each(|node| provider.await_part(1, node, "/allowances", &json!([])));
}

#[test]
fn charged_calls_that_were_up_outlast_their_reservations_within_the_allowance() {
    let mut provider = Provider::with_allowance("1.50");
    let [mut ann, mut bob] = ["101", "102"].map(|number| provider.phone(number));
    // These phones send no audio, which only a held call survives.
    let mut calls = [&mut ann, &mut bob].map(|phone| {
        let (mut out, inc) = provider.call_out(phone);
        provider.carrier.await_ack(&inc);
        exchange_reinvite(phone, &mut out, &mut provider.carrier, &inc, "sendonly");
        (out, inc)
    });
    let answered = Instant::now();
    provider.lose_the_larger_site();
    sleep(Duration::from_secs(64).saturating_sub(answered.elapsed()));
    let mut carla = provider.phone("103");
    provider.assert_announced(&mut carla, NATIONAL);
    ann.hang_up(&mut calls[0].0);

    [1, 2].into_iter().for_each(|node| provider.demo.restart(node));
    assert_eq!(provider.await_balance(3, "98.80"), ["1.20"]);
    provider.carrier.await_bye(&calls[0].1);
    assert!(!bob.receives("BYE", SOON / 5), "the other call goes on");
    bob.hang_up(&mut calls[1].0);
    assert_eq!(provider.await_balance(3, "97.60"), ["1.20", "1.20"]);
}

#[test]
fn a_lone_node_runs_schedules_queues_transfers_and_conferences() {
    let provider = Provider::with_allowance("1.00");
    let steps = json!({
        "hours": {"schedule": {"open": ["Mon-Sun 00:00-24:00"]}, "then": {"open": "wait"}},
        "wait": {"queue": "support"}});
    let acme = json!({"name": "acme", "queues": [{"name": "support", "agents": ["102"]}], "rooms": [{"name": "board"}],
        "flows": [{"name": "desk", "start": "hours", "steps": steps}],
        "numbers": [{"number": "700", "to": {"flow": "desk"}}, {"number": "800", "to": {"room": "board"}}]});
    let body = json!({"tenants": [acme]}).to_string();
    let (status, response) = provider.demo.request(1, "POST", "/v1/config", &body).expect("a response");
    assert_eq!(status, 200, "{response}");
    provider.demo.await_applied();
    provider.lose_the_larger_site();
    let [mut ann, mut bob, mut carla] = ["101", "102", "103"].map(|number| provider.phone(number));

    let mut out = ann.call("700");
    ann.expect(&mut out, 200);
    let mut inc = answer_next_call(&mut bob);
    bob.await_ack(&inc);
    bob.refer(&mut inc, &format!("<sip:103@{}>", carla.account.domain));
    let taken = answer_next_call(&mut carla);
    bob.await_refer_notify("SIP/2.0 200 ");
    let bye = bob.await_request("BYE");
    bob.reply(&bye, 200, "OK");
    ann.hang_up(&mut out);
    carla.await_bye(&taken);

    let (demo, [a, b]) = (&provider.demo, ["104", "105"].map(|one| provider.demo.account_of("acme", one)));
    let phones = [(&a, 5070, 700.0), (&b, 5080, 1_300.0)].map(|(account, port, hertz)| {
        let phone = Baresip::start_at((demo.host(), port).into(), "udp", account, demo.sip(3).into(), hertz);
        eventually(SOON, "the phone registers", || phone.log().contains("200 OK").then_some(()));
        phone.command("dial", &format!("sip:800@{}", account.domain));
        phone
    });
    recordings::hears(&phones[0], 1_300.0);
    recordings::hears(&phones[1], 700.0);
}

#[test]
fn a_lone_node_runs_menus_takes_voicemail_and_records_calls() {
    let provider = Provider::with_allowance("1.00");
    let (demo, [desk, a, b]) = (&provider.demo, [(); 3].map(|()| provider.demo.account()));
    ivr::apply_menu(demo, &desk.number);
    recordings::enable_recording(demo, &b, &json!({}));
    demo.await_applied();
    provider.lose_the_larger_site();

    let start = |account, port, hertz| {
        let phone = Baresip::start_at((demo.host(), port).into(), "udp", account, demo.sip(3).into(), hertz);
        eventually(SOON, "the phone registers", || phone.log().contains("200 OK").then_some(()));
        phone
    };
    let (ann, bob) = (start(&a, 5070, voicemail::TONE), start(&b, 5080, 1_300.0));
    ann.command("dial", &format!("sip:600@{}", a.domain));
    let greeting = tone::prompt("leave-a-message");
    ivr::send_dtmf_until(&ann, "2", |heard| heard.similarity_to(&greeting) > 0.8);
    sleep(Duration::from_secs(7));
    ann.hang_up();
    bob.dial(&a);
    recordings::hears(&bob, voicemail::TONE);
    sleep(Duration::from_secs(3));
    bob.hang_up();

    [1, 2].into_iter().for_each(|node| demo.restart(node));
    provider.await_part(1, 1, "/state", &"standby".into());
    let message = voicemail::message(demo, 1);
    assert!(voicemail::audio(demo, 1, &message).energy_share(voicemail::TONE) > 0.8, "{message}");
    let [(recording, channels)] = &recordings::recorded(demo, 1, 1)[..] else { panic!("one recording") };
    assert!(channels.iter().any(|one| one.last_second().energy_share(1_300.0) > 0.8), "{recording}");
}

#[test]
fn a_node_that_stops_with_a_quorum_first_books_the_calls_that_it_has_connected_alone() {
    let mut provider = Provider::with_allowance("1.00");
    provider.lose_the_larger_site();
    let _call = provider.call_out(&mut provider.phone("101"));
    [1, 2].into_iter().for_each(|node| provider.demo.restart(node));
    provider.await_part(1, 3, "/state", &"standby".into());
    provider.demo.signal(3, "-TERM");
    assert_eq!(provider.await_balance(1, "99.40"), ["0.60"]);
    provider.await_part(1, 3, "/state", &"unreachable".into());
    assert!(provider.demo.cli(1, &["cluster", "survival"]).1.contains("unknown"));

    let acme = json!({"name": "acme", "account": {"rate_deck": "retail", "survival_allowance": "0"}});
    provider
        .demo
        .request(1, "POST", "/v1/config", &json!({"tenants": [acme]}).to_string())
        .expect("a response");
    let report = provider.demo.cli(1, &["doctor"]).1;
    assert!(report.contains("no charged call without a quorum (1): acme"), "{report}");
}

#[test]
fn the_journal_outlasts_a_crash_and_a_forced_quorum() {
    let mut provider = Provider::with_allowance("5.00");
    let id = provider.demo.json(3, &["cluster", "status"])["cluster_id"].as_str().expect("an ID").to_owned();
    provider.lose_the_larger_site();
    let mut ann = provider.phone("101");
    provider.call_out_and_hang_up(&mut ann);
    let _interrupted = provider.call_out(&mut ann);
    sleep(Duration::from_secs(12));
    provider.demo.kill_watchdogs(&[3]);
    provider.demo.restart(3);
    provider.await_part(3, 3, "/state", &"active".into());
    provider.await_part(3, 3, "/waiting_cdrs", &2.into());
    // Its disk may be an old copy, so the node spends nothing.
    provider.assert_announced(&mut provider.phone("101"), NATIONAL);

    provider.demo.kill_watchdogs(&[3]);
    let (code, message) = force_quorum(&provider.demo, 3, &["n1", "n2"], &id);
    assert_eq!(code, 0, "{message}");
    provider.demo.restart(3);
    assert_eq!(provider.await_balance(3, "98.80"), ["0.60", "0.60"]);
    provider.await_part(3, 1, "/state", &"removed".into());
    assert_eq!(await_raised(&provider.demo, 3, AlertKind::SurvivalMode)["severity"], "warning");
    let (code, _, error) = provider.demo.cli(3, &["cluster", "survival", "--release", "n3"]);
    assert!(code == 1 && error.contains("node n3 is up"), "{error}");
    for lost in ["n1", "n2"] {
        provider.demo.json(3, &["cluster", "survival", "--release", lost]);
    }
    await_cleared(&provider.demo, 3, AlertKind::SurvivalMode);
}

#[test]
fn the_journal_of_a_lost_node_is_salvaged_once() {
    let mut provider = Provider::with_allowance("5.00");
    provider.lose_the_larger_site();
    provider.call_out_and_hang_up(&mut provider.phone("101"));
    provider.await_part(3, 3, "/waiting_cdrs", &1.into());
    provider.demo.kill_watchdogs(&[3]);
    [1, 2].into_iter().for_each(|node| provider.demo.restart(node));
    eventually(3 * SOON, "n3's lease has ended", || {
        (provider.demo.member(1, 3)?["epoch"] == 2).then_some(())
    });
    let data = provider.demo.dir.join("n3/data").to_string_lossy().into_owned();
    for expected in ["1 CDRs brought over, 0 were known", "0 CDRs brought over, 1 were known"] {
        let (code, out, error) = provider.demo.cli(1, &["salvage", &data]);
        assert!(code == 0 && out.contains(expected), "{out}{error}");
    }
    provider.demo.restart(3);
    provider.await_part(1, 3, "/allowances/0/amount", &"5.00".into());
    provider.await_part(1, 3, "/waiting_cdrs", &0.into());
    assert_eq!(provider.await_balance(1, "99.40"), ["0.60"]);
}

#[test]
fn a_node_that_hears_of_a_quorum_at_a_public_address_keeps_refusing() {
    let provider = Provider::with_allowance("1.00");
    let mut phone = Phone::new(&provider.demo, &provider.demo.account(), 3);
    for peer in ["n1", "n2"] {
        provider.demo.fault(3, &format!("cut {peer}"));
    }
    sleep(Duration::from_secs(16));
    assert_eq!(eventually(SOON, "a response", || status_of_register(&mut phone)), 503);
    provider.lose_the_larger_site();
    assert_eq!(eventually(SOON, "a response", || status_of_register(&mut phone)), 200);
}
