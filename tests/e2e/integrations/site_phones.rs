//! Real phones behind a symmetric NAT lose a site of the witness layout, with 30 ms between the sites. The tests print
//! the times that docs/guide/two-sites.md gives.
#![allow(clippy::print_stdout, reason = "the measured times")]

use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::integrations::line_test::filter;
use crate::support::demo::{Account, ChildGuard, Demo};
use crate::support::phone::Phone;
use crate::support::tone::{self, Recording};
use crate::support::wan_link::{WanLink, python};
use crate::support::{eventually, namespace, timing};

const LINK: WanLink = WanLink { delay_ms: 10, loss_percent: 0, has_nat: true };
const PATIENCE: Duration = Duration::from_secs(90);
const TONE: f64 = 700.0;
/// The bytes of 120 ms of audio, in which the tone is recognised.
const WINDOW: usize = 1_920;

/// A phone that plays the tone, and answers each call.
struct SitePhone {
    name: String,
    account: Account,
    dir: PathBuf,
    child: Child,
}

fn script(name: &str) -> String {
    format!("{}/tests/e2e/integrations/sites/{name}", env!("CARGO_MANIFEST_DIR"))
}

impl SitePhone {
    /// `kind` is the make and the mode, and `servers` are the mode's servers: see `sites/phone.py`.
    fn start(demo: &Demo, kind: [&str; 2], servers: &[String]) -> SitePhone {
        let (account, site) = (demo.account(), LINK.site(demo));
        tone::write(&site.dir.join("tone.wav"), TONE, 120);
        let log = std::fs::File::create(site.dir.join("log")).unwrap();
        let child = Command::new(python())
            .args(site.arguments)
            .arg(python())
            .arg(script("phone.py"))
            .args(kind)
            .args([&site.host, &format!("{}@{}", account.number, account.domain), &account.password])
            .args(servers)
            .current_dir(&site.dir)
            .env("HOME", &site.dir)
            .stdin(Stdio::piped())
            .stdout(log.try_clone().unwrap())
            .stderr(log)
            .spawn()
            .expect("Python is installed: tests/tools/python.sh");
        SitePhone { name: kind.join(" "), account, dir: site.dir, child }
    }

    fn command(&self, command: &str) {
        writeln!(self.child.stdin.as_ref().unwrap(), "{command}").unwrap();
    }

    fn audio_bytes(&self) -> usize {
        std::fs::metadata(self.dir.join("link.wav")).map_or(0, |file| file.len().try_into().unwrap())
    }

    /// Whether the tone has reached the phone since its recording had this many bytes.
    fn hears_tone_since(&self, bytes: usize) -> bool {
        let audio = std::fs::read(self.dir.join("link.wav")).unwrap_or_default();
        let (pairs, _) = audio[audio.len().saturating_sub(WINDOW) & !1..].as_chunks();
        let latest =
            Recording { rate: 8_000, samples: pairs.iter().map(|pair| i16::from_le_bytes(*pair)).collect() };
        audio.len() >= bytes.max(WINDOW) + WINDOW && latest.energy_share(TONE) > 0.5
    }

    /// The calls that the phone has answered.
    fn answered(&self) -> usize {
        String::from_utf8_lossy(&std::fs::read(self.dir.join("log")).unwrap())
            .matches("call: answering call")
            .count()
    }

    /// The phone's registrations at a node, as the witness lists them.
    fn bindings_at(&self, demo: &Demo, node: u8) -> Vec<Value> {
        let all = demo.items(3, "/v1/tenants/acme/registrations").into_iter();
        all.filter(|one| one["number"] == self.account.number.as_str() && one["node"] == format!("n{node}"))
            .collect()
    }

    fn await_binding_at(&self, demo: &Demo, node: u8) {
        let what = format!("{} registers at n{node}; see {}", self.name, self.dir.display());
        eventually(PATIENCE, &what, || self.bindings_at(demo, node).pop());
    }

    /// Calls the phone, which must ring once. Returns the time of the answer.
    fn take_call_from(&self, caller: &mut Phone) -> Instant {
        let before = self.answered();
        let mut call = caller.call(&self.account.number);
        caller.expect(&mut call, 200);
        let answered = Instant::now();
        caller.hang_up(&mut call);
        eventually(PATIENCE, "the phone's log", || (self.answered() > before).then_some(()));
        assert_eq!(self.answered(), before + 1, "{} rang twice", self.name);
        answered
    }
}

impl Drop for SitePhone {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn delay_sites(demo: &Demo) {
    for (node, other) in [(1, 2), (1, 3), (2, 1), (2, 3), (3, 1), (3, 2)] {
        assert_eq!(demo.fault(node, &format!("delay n{other} 30")), "done");
    }
}

/// The node's site falls silent: no packet, reset or ICMP error comes from it. Returns the time of the loss.
fn lose(demo: &Demo, node: u8) -> Instant {
    let (host, lost) = (*demo.sip(node).ip(), Instant::now());
    filter(&format!("ip daddr {host} drop; ip saddr {host} drop"));
    demo.kill_watchdogs(&[node]);
    lost
}

/// Waits until each phone meets the condition, and returns how long after `since` each did.
fn times_until(phones: &[SitePhone], since: Instant, is_met: impl Fn(usize) -> bool) -> Vec<Duration> {
    let mut times = vec![None; phones.len()];
    eventually(PATIENCE, &format!("all phones; see {} and its neighbours", phones[0].dir.display()), || {
        for (nth, time) in times.iter_mut().enumerate() {
            *time = time.or_else(|| is_met(nth).then(|| since.elapsed()));
        }
        times.iter().copied().collect()
    })
}

#[test]
fn with_two_flows_calls_have_audio_within_three_seconds_and_phones_ring_once() {
    lose_east_under_two_flows(2, Duration::from_secs(3));
}

#[test]
fn with_two_flows_the_loss_of_the_leaders_site_takes_no_longer() {
    lose_east_under_two_flows(1, Duration::from_secs(3));
}

fn lose_east_under_two_flows(leader: u8, gap_max: Duration) {
    namespace::isolated(|| {
        let demo = Demo::start_with_layout("witness");
        if demo.leader(2) != Some(leader) {
            let (code, _, error) = demo.cli(2, &["cluster", "transfer-leader", &format!("n{leader}")]);
            assert_eq!(code, 0, "{error}");
        }
        delay_sites(&demo);
        // The flows to east register last, so that calls use them.
        filter(&format!("ip saddr 192.0.2.0/24 ip daddr {} drop", demo.sip(1).ip()));
        let servers = [1, 2].map(|node| demo.sip(node).to_string());
        let kinds = [["baresip", "udp"], ["pjsua", "tcp"], ["pjsua", "udp"], ["baresip", "tcp"]];
        let phones = kinds.map(|kind| SitePhone::start(&demo, kind, &servers));
        phones.iter().for_each(|phone| phone.await_binding_at(&demo, 2));
        assert!(Command::new("nft").arg("flush ruleset").status().unwrap().success());
        phones.iter().for_each(|phone| phone.await_binding_at(&demo, 1));
        demo.await_applied();
        let (_, finding) = demo.doctor_finding(2, 2, "phone failover").unwrap();
        assert_eq!(finding, "phones with a second flow: 4 of 4 at east, 4 of 4 at west");

        let mut caller = Phone::registered(&demo, &demo.account(), 2);
        for pair in phones.chunks(2) {
            pair[0].command(&format!("/dial sip:{}@{}", pair[1].account.number, pair[1].account.domain));
        }
        times_until(&phones, Instant::now(), |nth| phones[nth].hears_tone_since(0));
        assert_eq!(phones.each_ref().map(SitePhone::answered), [0, 1, 0, 1]);
        demo.await_applied();

        println!("the leader is {:?}", demo.leader(2));
        let lost = lose(&demo, 1);
        // The link may still hold a packet or two, which is less than one window.
        let before = phones.each_ref().map(SitePhone::audio_bytes);
        let gaps = times_until(&phones, lost, |nth| phones[nth].hears_tone_since(before[nth]));
        for (phone, gap) in phones.iter().zip(&gaps) {
            println!("{}: audio {gap:.2?} after the loss", phone.name);
        }
        assert!(gaps.iter().all(|gap| *gap < timing::limit(gap_max)), "{gaps:?}");

        phones.iter().step_by(2).for_each(|phone| phone.command("/hangup"));
        eventually(PATIENCE, "the calls' end", || demo.items(2, "/v1/calls").is_empty().then_some(()));
        for phone in &phones {
            let dialled = Instant::now();
            let waited = phone.take_call_from(&mut caller) - dialled;
            println!("{}: answered a new call after {waited:.2?}", phone.name);
            assert!(waited < timing::limit(Duration::from_secs(3)), "{}: {waited:?}", phone.name);
        }
    });
}

#[test]
fn a_conference_with_a_tcp_phone_survives_the_loss_of_both_sites_in_turn() {
    lose_both_sites_in_turn(true);
}

#[test]
fn a_tcp_phone_without_a_flow_after_the_second_loss_rejoins_when_it_registers() {
    lose_both_sites_in_turn(false);
}

/// East is lost and returns, and then west is lost. `is_renewed`: by then the TCP phone has a flow to east again.
fn lose_both_sites_in_turn(is_renewed: bool) {
    namespace::isolated(|| {
        let demo = Demo::start_with_layout("witness");
        demo.apply(&json!({"tenants": [{"name": "acme", "rooms": [{"name": "800"}],
            "numbers": [{"number": "800", "to": {"room": "800"}}]}]}));
        delay_sites(&demo);
        let servers = [1, 2].map(|node| demo.sip(node).to_string());
        let kinds = [["pjsua", "tcp"], ["pjsua", "udp"]];
        let phones = kinds.map(|kind| SitePhone::start(&demo, kind, &servers));
        for phone in &phones {
            [1, 2].into_iter().for_each(|node| phone.await_binding_at(&demo, node));
            phone.command(&format!("/dial sip:800@{}", phone.account.domain));
        }
        let await_audio = |since: Instant, after: &str| {
            let before = phones.each_ref().map(SitePhone::audio_bytes);
            let gaps = times_until(&phones, since, |nth| phones[nth].hears_tone_since(before[nth]));
            println!("audio {gaps:.2?} after {after}");
            gaps.into_iter().max().unwrap()
        };
        let limit = timing::limit(Duration::from_secs(3));
        await_audio(Instant::now(), "the dialling");
        assert!(await_audio(lose(&demo, 1), "the loss of east") < limit);

        let block_east = || filter(&format!("ip daddr {} tcp dport 5060 drop", demo.sip(1).ip()));
        let unblock = || assert!(Command::new("nft").arg("flush ruleset").status().unwrap().success());
        unblock();
        if !is_renewed {
            block_east();
        }
        demo.restart(1);
        eventually(PATIENCE, "east is back", || (demo.get(1, "/readyz").ok()?.0 == 200).then_some(()));
        if is_renewed {
            phones[0].command("/register");
            phones[0].await_binding_at(&demo, 1);
        }
        demo.await_applied();

        let mut since = lose(&demo, 2);
        if !is_renewed {
            // Longer than the first attempts to reach the phone take.
            std::thread::sleep(Duration::from_secs(15));
            unblock();
            filter(&format!("ip daddr {0} drop; ip saddr {0} drop", demo.sip(2).ip()));
            phones[0].command("/register");
            phones[0].await_binding_at(&demo, 1);
            since = Instant::now();
        }
        assert!(await_audio(since, "the loss of west, or the registration") < limit);
        assert_eq!(demo.items(1, "/v1/calls").len(), 2);
    });
}

/// Restarts a node with a limit on its registrations' expiry.
fn limit_expiry(demo: &Demo, node: u8) {
    let file = demo.dir.join(format!("n{node}/tandem.toml"));
    let config = std::fs::read_to_string(&file).unwrap().replace("[sip]\n", "[sip]\nexpires_max_s = 20\n");
    std::fs::write(file, config).unwrap();
    demo.kill_watchdogs(&[node]);
    demo.restart(node);
    eventually(PATIENCE, "the node is back", || (demo.get(node, "/readyz").ok()?.0 == 200).then_some(()));
}

#[test]
fn with_dns_srv_phones_are_reachable_within_a_minute() {
    namespace::isolated(|| {
        let demo = Demo::start_with_layout("witness");
        [1, 2].into_iter().for_each(|node| limit_expiry(&demo, node));
        delay_sites(&demo);
        let account = demo.account();
        let (code, zone, error) = demo.cli(2, &["cluster", "dns", &account.domain]);
        assert_eq!(code, 0, "{error}");
        let (first, second) = if zone.lines().next().unwrap().contains(" n1.") { (1, 2) } else { (2, 1) };
        let server = demo.host().to_string();
        let api = format!("TANDEM_API=http://{}:8080", demo.sip(second).ip());
        let (token, program) = (format!("TANDEM_TOKEN={}", demo.token()), env!("CARGO_BIN_EXE_tandem"));
        let dns: [&str; 9] =
            [&script("dns.py"), &server, "env", &api, &token, program, "cluster", "dns", &account.domain];
        let _dns = ChildGuard::start(&python(), &dns, Stdio::null(), Stdio::inherit());
        let kinds = [["baresip", "srv"], ["pjsua", "srv"]];
        let phones = kinds.map(|kind| SitePhone::start(&demo, kind, std::slice::from_ref(&server)));
        // A phone that has just registered is the last to notice.
        phones.iter().for_each(|phone| phone.await_binding_at(&demo, first));
        let lost = lose(&demo, first);

        let times = times_until(&phones, lost, |nth| !phones[nth].bindings_at(&demo, second).is_empty());
        let mut caller = Phone::registered(&demo, &account, second);
        for (phone, registered) in phones.iter().zip(times) {
            println!("{}: registered at the other site {registered:.1?} after the loss", phone.name);
            phone.take_call_from(&mut caller);
            assert!(registered < timing::limit(Duration::from_secs(60)), "{}: {registered:?}", phone.name);
        }
    });
}

#[test]
fn each_vendors_file_has_a_server_at_each_site() {
    const SECRET: &str = "0123456789abcdef";
    let demo = Demo::start_with_layout("witness");
    let vendors = [
        ("yealink", "t54w", "001565aabbcc.cfg", "account.1.sip_server.1.expires = 40\n"),
        ("grandstream", "grp2612", "cfg001565aabbcc.xml", "<P2397>1</P2397>"),
        ("snom", "d785", "snomD785-001565AABBCC.htm", "<user_failover_identity idx=\"1\" perm=\"R\">2<"),
        ("poly", "vvx250", "001565aabbcc-settings.cfg", "reg.1.server.2.register=\"1\""),
        ("cisco", "8851", "001565aabbcc.xml", "<Dual_Registration_1_>Yes<"),
    ];
    for (vendor, model, file, setting) in vendors {
        let device =
            json!({"vendor": vendor, "model": model, "extension": "101", "secret": SECRET}).to_string();
        assert_eq!(demo.request(1, "PUT", "/v1/tenants/acme/devices/001565aabbcc", &device).unwrap().0, 200);
        let (_, text) = demo.get(1, &format!("/provision/{SECRET}/{file}")).unwrap();
        let servers = text.lines().filter(|line| !line.contains("provision")).collect::<String>();
        let has_node = |node: u8| servers.contains(&demo.sip(node).ip().to_string());
        assert!(text.contains(setting) && has_node(1) && has_node(2) && !has_node(3), "{text}");
    }
}
