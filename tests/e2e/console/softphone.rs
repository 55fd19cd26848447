//! The console and its WebRTC softphone, tested with Chromium and baresip.

use crate::support::baresip::Baresip;
use crate::support::browser::Browser;
use crate::support::demo::{Account, ChildGuard, Demo, tandem};
use crate::support::subnet;
use crate::support::timing;
use crate::support::tone::Recording;
use crate::support::{SOON, eventually, scratch};
use serde_json::{Value, json};
use std::process::Stdio;
use std::time::Duration;

const BROWSER_TONE: f64 = 500.0;
const DESK_TONE: f64 = 1300.0;

/// A browser softphone (Ann) and a desk phone (Ben).
struct BrowserCall {
    demo: Demo,
    browser: Browser,
    desk: Baresip,
    ann: Account,
    ben: Account,
}

impl BrowserCall {
    fn begin(node: u8) -> BrowserCall {
        let demo = Demo::start();
        let (ann, ben) = (demo.account(), demo.account());
        let desk = Baresip::start(&ben, demo.host(), demo.sip(node), DESK_TONE);
        let mut browser = Browser::start(&demo.net.to_string(), BROWSER_TONE);
        browser.log_in(&demo, 1, &ann);
        browser.await_text("Ready");
        demo.await_registrations(node, &ann, 1);
        demo.await_registrations(node, &ben, 1);
        BrowserCall { demo, browser, desk, ann, ben }
    }

    fn rings_and_is_answered(&mut self) {
        self.desk.dial(&self.ann);
        self.browser.click("Answer");
        self.browser.await_text("Connected");
    }

    fn calls_the_desk(&mut self) {
        self.browser.simple_command("open phone");
        self.browser.type_in("Number", &self.ben.number);
        let call = json!({"do": "click", "name": "Call", "in_phone": true});
        self.browser.command(&call);
    }

    fn hang_up(&mut self) {
        self.browser.click("Hang up");
        self.browser.await_text("Ready");
        self.demo.await_no_calls(&self.ann);
    }

    /// Waits until new audio flows in both directions.
    fn both_hear(&mut self) {
        self.browser.await_tone(DESK_TONE);
        let before = self.desk.received_audio().map_or(0.0, |heard| heard.seconds());
        eventually(Duration::from_secs(20), "the browser's tone at the desk phone", || {
            let is_new = |heard: &Recording| (heard.seconds() - before).abs() > 1.0;
            self.desk
                .received_audio()
                .filter(|heard| is_new(heard) && heard.last_second().energy_share(BROWSER_TONE) > 0.8)
        });
    }
}

#[test]
fn a_browser_call_survives_the_failure_of_its_flow_node_and_its_owner() {
    let mut talk = BrowserCall::begin(3);
    talk.rings_and_is_answered();
    talk.both_hear();

    // Kill the node with the browser's WebSocket, and then the node that owns the call.
    talk.demo.kill(1);
    talk.both_hear();
    talk.demo.restart(1);
    eventually(SOON, "the node is back", || talk.demo.status(1));
    talk.demo.kill(3);
    talk.both_hear();

    // Hold keeps the SRTP keys. baresip stops recording when it is put on hold. It is frozen here, so "Resume" is
    // clicked while the hold's re-INVITE is still unanswered.
    talk.desk.signal("-STOP");
    talk.browser.click("Hold");
    talk.browser.await_text("On hold");
    talk.browser.await_tone(0.0);
    talk.browser.click("Resume");
    talk.desk.signal("-CONT");
    talk.browser.await_text("Connected");
    talk.browser.await_tone(DESK_TONE);

    talk.hang_up();
    let cdr = talk.demo.cdr(&talk.ben, &talk.ann.number);
    assert_eq!(cdr["status"], "answered", "{cdr}");
}

#[test]
fn a_reloaded_page_resumes_its_call() {
    let mut talk = BrowserCall::begin(2);
    talk.rings_and_is_answered();
    talk.both_hear();
    talk.browser.simple_command("reload");
    talk.both_hear();
    talk.hang_up();

    // The same for a call that the browser placed.
    talk.calls_the_desk();
    talk.both_hear();
    talk.browser.simple_command("reload");
    talk.both_hear();
    talk.hang_up();
    for (from, to) in [(&talk.ben, &talk.ann), (&talk.ann, &talk.ben)] {
        let cdrs = talk.demo.cdrs(1, from, &to.number);
        assert_eq!(cdrs.len(), 1, "{cdrs:#?}");
        assert_eq!(cdrs[0]["status"], "answered", "{cdrs:#?}");
    }
}

#[test]
fn two_tabs_share_one_line_and_a_frozen_one_is_shown_as_unproven() {
    let mut talk = BrowserCall::begin(2);
    talk.browser
        .command(&json!({"do": "another tab", "url": format!("http://127.0.{}.1:8080", talk.demo.net)}));
    talk.browser.await_text("Ready");

    // The second tab answers, and keeps the call when the first tab is closed.
    talk.rings_and_is_answered();
    talk.browser.command(&json!({"do": "turn to", "tab": 0}));
    talk.both_hear();
    talk.browser.simple_command("close");
    talk.browser.command(&json!({"do": "turn to", "tab": 0}));
    talk.both_hear();
    talk.hang_up();
    assert_eq!(talk.demo.cdrs(1, &talk.ben, &talk.ann.number).len(), 1);

    let state = |wanted: &str| {
        let registered = talk.demo.items(2, &format!("/v1/tenants/{}/registrations", talk.ann.tenant));
        let of_ann = registered.into_iter().filter(|one| one["number"] == talk.ann.number);
        let states: Vec<Value> = of_ann.map(|one| one["state"].clone()).collect();
        (states == [wanted]).then_some(())
    };
    for (order, wanted) in [("freeze", "unproven"), ("wake", "ok")] {
        talk.browser.simple_command(order);
        eventually(Duration::from_secs(10), wanted, || state(wanted));
    }
}

/// The audio gap of the latest fault, as the phone shows it once the audio is back.
fn audio_gap(browser: &mut Browser) -> Duration {
    let reading = browser.command(&json!({"do": "read", "text": "Last audio gap: "}));
    let digits: String = reading.as_str().unwrap_or_default().chars().filter(char::is_ascii_digit).collect();
    Duration::from_millis(digits.parse().expect("a number of milliseconds"))
}

#[test]
fn a_page_that_is_reloaded_after_its_node_was_killed_resumes_its_call() {
    let mut talk = BrowserCall::begin(2);
    talk.rings_and_is_answered();
    talk.both_hear();
    talk.browser.simple_command("await failover worker");
    talk.demo.kill(1);
    talk.browser.simple_command("reload");
    talk.both_hear();

    // The script of a page that was not open before comes from another node too.
    talk.browser.command(&json!({"do": "follow", "name": "Call handling"}));
    talk.browser.await_text("Call forwarding");
    talk.browser.click("Hang up");
    let cdrs = eventually(SOON, "the CDR", || {
        Some(talk.demo.cdrs(2, &talk.ben, &talk.ann.number)).filter(|cdrs| !cdrs.is_empty())
    });
    assert_eq!((cdrs.len(), &cdrs[0]["status"]), (1, &"answered".into()), "{cdrs:#?}");
}

#[test]
fn a_browser_call_survives_the_loss_of_its_owner_before_its_keys_are_replicated() {
    lose_owner_before_keys_are_replicated(true);
}

#[test]
fn a_browser_call_survives_an_owner_that_is_cut_off_before_its_keys_are_replicated() {
    lose_owner_before_keys_are_replicated(false);
}

fn lose_owner_before_keys_are_replicated(is_killed: bool) {
    crate::support::namespace::isolated(move || {
        let nft = |rules: &str| {
            assert!(std::process::Command::new("nft").arg(rules).status().expect("nft").success())
        };
        // Chromium gathers ICE candidates on the interface of the default route.
        for setting in [
            "link add lan type veth",
            "address add 192.0.2.1/24 dev lan",
            "link set lan up",
            "link set veth0 up",
            "route add default via 192.0.2.2",
        ] {
            crate::support::namespace::ip(setting);
        }
        let mut talk = BrowserCall::begin(3);
        // The handshake waits for ICE, whose packets have STUN's magic cookie.
        nft("table ip ice { chain in { type filter hook input priority 0; \
             meta l4proto udp @th,96,32 0x2112a442 drop; }; }");
        talk.rings_and_is_answered();
        eventually(SOON, "the answer", || {
            talk.demo.items(1, "/v1/calls").pop().filter(|call| call["state"] == "answered")
        });
        for node in ["n1", "n2"] {
            assert_eq!(talk.demo.fault(3, &format!("cut {node}")), "done");
        }
        nft("flush ruleset");
        eventually(SOON, "the handshake", || {
            talk.desk.received_audio().filter(|heard| heard.seconds_of_audio() > 0.0)
        });
        if is_killed {
            talk.demo.kill(3);
        }
        eventually(SOON, "the takeover", || {
            talk.demo.items(1, "/v1/calls").pop().filter(|call| call["node"] != "n3")
        });
        talk.both_hear();

        // The next owner keeps the second certificate and its keys.
        let owner = talk.demo.items(1, "/v1/calls")[0]["node"].as_str().expect("a node").to_owned();
        assert_eq!(talk.demo.cli(1, &["node", "drain", &owner]).0, 0);
        talk.both_hear();
    });
}

#[test]
fn a_frozen_node_costs_a_browser_at_most_three_seconds_of_audio() {
    // The browser places the call, so node 1 has both its WebSocket and its call.
    let mut talk = BrowserCall::begin(2);
    talk.calls_the_desk();
    talk.both_hear();
    talk.demo.signal(1, "-STOP");
    // No takeover is faster than a second, so a shorter gap is jitter from before the freeze.
    let gap = eventually(Duration::from_secs(30), "the audio is back", || {
        Some(audio_gap(&mut talk.browser)).filter(|gap| *gap > Duration::from_secs(1))
    });
    talk.browser.await_tone(DESK_TONE);
    talk.demo.signal(1, "-CONT");
    assert!(gap <= timing::limit(Duration::from_secs(3)), "{gap:?}");
}

#[test]
fn a_demo_call_survives_the_faults_that_the_visitor_injects() {
    let demo = Demo::start_with_builtin_tenants();
    let mut browser = Browser::start("demo", BROWSER_TONE);
    browser.log_in_as(&demo, 1, &json!({"user": "you@demo.example", "once": true}));
    browser.click("Answer");
    browser.await_text("Connected");
    browser.await_text("1 active call");
    browser.command(&json!({"do": "follow", "name": "Failover demo"}));
    browser.click("Kill the call's node");
    browser.await_text("n1 is down");
    let gap = audio_gap(&mut browser);
    assert!(gap < timing::limit(Duration::from_secs(5)), "{gap:?}");
    // The page reloads from another node, because the node that served it is down.
    browser.click("Reload the page");
    browser.await_text("Connected");
    browser.click("Start n1");
    eventually(SOON, "n1 is back", || demo.status(1));
    browser.click("Freeze n3 for 30 s");
    browser.click("Hang up");
    browser.await_text("Ready");
    // The node that received the BYE may be the frozen one.
    let cdrs = eventually(Duration::from_secs(30), "the CDR", || {
        let found = demo.items(1, "/v1/tenants/acme/cdrs");
        (!found.is_empty()).then_some(found)
    });
    assert_eq!((cdrs.len(), &cdrs[0]["status"]), (1, &"answered".into()), "{cdrs:#?}");
}

#[test]
fn the_demos_credit_fraud_and_ivr_scenarios_work() {
    let demo = Demo::start_with_builtin_tenants();
    let mut browser = Browser::start("shows", BROWSER_TONE);
    browser.log_in_as(&demo, 2, &json!({"user": "you@demo.example", "once": true}));
    browser.click("Answer");
    browser.await_text("Connected");
    browser.command(&json!({"do": "follow", "name": "Failover demo"}));
    browser.click("Hang up");
    browser.click("Place 50 calls on 1.00 of credit");
    browser.await_text("10 calls connected and 40 were refused. The balance is 0.00.");
    browser.click("Steal a password");
    let report = browser.command(&json!({"do": "read", "text": "The loss is "}));
    let report = report.as_str().expect("a text");
    assert!(
        report.starts_with("0 of 30 calls connected. The loss is 0.00, and the alert came after "),
        "{report}"
    );
    assert!(!report.contains("undefined"), "{report}");

    browser.click("Call the exam results line");
    browser.await_text("Connected");
    ["4", "2", "#"].iter().for_each(|key| browser.click(key));
    // Wait until the result and the goodbye prompt have played.
    browser.await_text("Ready");
    assert!(!demo.logs().contains("a flow's server does not answer"));
}

#[test]
fn a_public_demo_is_opened_by_its_link_over_https() {
    let net = subnet();
    let (dir, subnet, public) =
        (scratch(&format!("demo-{net}")), format!("127.0.{net}"), format!("127.0.{net}.9"));
    let (screen, shown) = (dir.join("screen"), dir.join("demo").display().to_string());
    let out = std::fs::File::create(&screen).expect("a file");
    let arguments = ["demo", "--dir", &shown, "--subnet", &subnet, "--public", &public];
    let _demo = ChildGuard::start(&tandem(), &arguments, out.into(), Stdio::inherit());
    let link = eventually(Duration::from_secs(60), "the link", || {
        let text = std::fs::read_to_string(&screen).ok()?;
        Some(text.lines().find_map(|line| line.strip_prefix("console"))?.trim().to_owned())
    });
    assert!(link.starts_with(&format!("https://{public}:8080/#link=")), "{link}");
    let mut browser = Browser::start("public", BROWSER_TONE);
    browser.command(&json!({"do": "open", "url": link}));
    browser.click("Answer");
    browser.await_text("Connected");
    eventually(SOON, "the colleague's voice", || {
        browser.command(&json!({"do": "tone"})).as_f64().filter(|tone| *tone > 0.0)
    });
    // The fault buttons work in a public demo too.
    browser.command(&json!({"do": "follow", "name": "Failover demo"}));
    browser.click("Kill n3");
    browser.await_text("n3 is down");
}

#[test]
fn a_moderator_invites_mutes_and_removes_a_participant_and_plays_the_recording() {
    let demo = Demo::start();
    let [a, b] = [(); 2].map(|()| demo.account());
    let admin =
        json!({"email": "ann@acme.example", "name": "Ann", "role": "tenant_admin", "extension": a.number});
    let body = json!({"tenants": [{"name": "acme", "recording": {}, "users": [admin],
        "rooms": [{"name": "board", "pin": "4711", "moderators": [a.number], "record": true}]}]});
    let (code, text) = demo.request(1, "POST", "/v1/config", &body.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    let ben = Baresip::start(&b, demo.host(), demo.sip(2), DESK_TONE);
    demo.await_registrations(1, &b, 1);
    let mut browser = Browser::start("conference", BROWSER_TONE);
    browser.log_in_as(&demo, 1, &json!({"user": "ann@acme.example", "once": true}));
    browser.await_text("Ready");
    browser.command(&json!({"do": "visit", "path": "/t/acme/conferences/board"}));
    browser.type_in("Invite a participant", &b.number);
    browser.click("Invite");
    browser.click("Mute");
    browser.await_text("Muted");
    std::thread::sleep(Duration::from_secs(3));
    browser.click("Remove");
    browser.click("Remove participant");
    browser.await_text("0 of 50 participants");
    demo.await_no_calls(&b);
    drop(ben);
    eventually(Duration::from_secs(20), "the recording", || {
        (!demo.items(1, "/v1/tenants/acme/recordings").is_empty()).then_some(())
    });
    browser.command(&json!({"do": "follow", "name": "Recordings"}));
    browser.command(&json!({"do": "click", "name": "Play ", "exact": false}));
    eventually(SOON, "the playback in the audit log", || {
        let audit = demo.items(1, "/v1/audit");
        audit.iter().any(|one| one.to_string().contains("listen to recording acme/")).then_some(())
    });
}
