//! A customer moves from an old system to Tandem and back. Kamailio stands in for the old system, and dnsmasq serves
//! the customer's SIP domain.

use std::io::Write as _;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use serde_json::json;

use crate::support::baresip::Baresip;
use crate::support::carrier::{add_carrier, answer_next_call};
use crate::support::demo::{Account, ChildGuard, Demo};
use crate::support::mails::MailServer;
use crate::support::phone::{Call, Phone};
use crate::support::wan_link::{python, script};
use crate::support::{SOON, eventually, namespace, pjsua, scratch, tone};

const DOMAIN: &str = "pbx.bakery.example";
const DID: &str = "+442079460100";
const DUMP: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/old_system.sql");
/// Two of the phones' registration intervals.
const ARRIVAL: Duration = Duration::from_secs(60);
const PJSUA_HZ: f64 = 500.0;
const BARESIP_HZ: f64 = 1_100.0;

fn account(number: &str, password: &str) -> Account {
    Account {
        tenant: "bakery".into(),
        domain: DOMAIN.into(),
        number: number.into(),
        password: password.into(),
    }
}

/// Serves the domain's address, with a TTL of one second.
fn name_server(at: Ipv4Addr, server: Ipv4Addr) -> ChildGuard {
    let arguments = format!(
        "--keep-in-foreground --conf-file=/dev/null --no-resolv --no-hosts --bind-interfaces --user= --pid-file= \
         --local=/example/ --local-ttl=1 --listen-address={at} --host-record={DOMAIN},{server}"
    );
    let arguments: Vec<&str> = arguments.split(' ').collect();
    ChildGuard::start(Path::new("/usr/sbin/dnsmasq"), &arguments, Stdio::null(), Stdio::inherit())
}

struct OldSystem {
    log: PathBuf,
    _process: ChildGuard,
}

impl OldSystem {
    fn start(dir: &Path, host: Ipv4Addr) -> OldSystem {
        let config = include_str!("../../data/old_system.cfg").replace("@HOST@", &host.to_string());
        let (file, log) = (dir.join("kamailio.cfg"), dir.join("kamailio.log"));
        std::fs::write(&file, config.replace("@DOMAIN@", DOMAIN).replace("@PASSWORD@", "old"))
            .expect("a file");
        let (file, dir) = (file.to_string_lossy(), dir.to_string_lossy());
        let arguments = ["-f", &file, "-DD", "-E", "-m", "16", "-M", "4", "-Y", &dir];
        let errors = std::fs::File::create(&log).expect("a log").into();
        let process = ChildGuard::start(Path::new("/usr/sbin/kamailio"), &arguments, Stdio::null(), errors);
        OldSystem { log, _process: process }
    }

    fn count(&self, text: &str) -> usize {
        std::fs::read_to_string(&self.log).unwrap_or_default().matches(text).count()
    }

    fn await_both_phones(&self) {
        let registrations = || ["registered 101", "registered 102"].map(|text| self.count(text));
        let before = registrations();
        eventually(ARRIVAL, "both phones register at Kamailio", || {
            registrations().iter().zip(before).all(|(now, before)| *now > before).then_some(())
        });
    }
}

/// Extension 101 on pjsua2 and 102 on baresip. They know only the domain, and are configured once.
struct Phones {
    pjsua: Child,
    dir: PathBuf,
    baresip: Baresip,
}

impl Phones {
    fn start(demo: &Demo, dir: PathBuf, name_server: Ipv4Addr) -> Phones {
        let baresip = Baresip::start_by_dns(&account("102", "old102"), demo.host(), name_server, BARESIP_HZ);
        tone::write(&dir.join("tone.wav"), PJSUA_HZ, 60);
        std::fs::write(dir.join("nameserver"), name_server.to_string()).expect("a file");
        let log = std::fs::File::create(dir.join("pjsua.log")).expect("a log");
        let pjsua = Command::new(python())
            .args([
                script("pjsua.py"),
                demo.host().to_string(),
                DOMAIN.into(),
                format!("101@{DOMAIN}"),
                "old101".into(),
            ])
            .arg(&dir)
            .arg("auto-answer")
            .stdin(Stdio::piped())
            .stdout(log.try_clone().expect("a log"))
            .stderr(log)
            .spawn()
            .expect("Python is installed: tests/tools/python.sh");
        Phones { pjsua, dir, baresip }
    }

    fn count(&self, text: &str) -> usize {
        self.baresip.log().matches(text).count()
    }

    /// Waits until each phone has heard the other for two more seconds.
    fn await_audio(&self) {
        let by_baresip =
            || self.baresip.received_audio().map_or(0, |heard| heard.seconds_with_tone(PJSUA_HZ));
        let by_pjsua =
            || pjsua::frames_with(&self.dir, BARESIP_HZ).into_iter().filter(|has| *has).count() / 50;
        let before = (by_baresip(), by_pjsua());
        eventually(SOON * 2, "the phones hear each other", || {
            (by_baresip() >= before.0 + 2 && by_pjsua() >= before.1 + 2).then_some(())
        });
    }

    /// baresip calls pjsua2, and then pjsua2 calls baresip. `meanwhile` runs during the second call.
    fn call_each_other(&self, meanwhile: impl Fn()) {
        for is_second in [false, true] {
            let (streams, ended) =
                (self.count("incoming rtp for 'audio' established"), self.count("terminated"));
            if is_second {
                let mut input = self.pjsua.stdin.as_ref().expect("a pipe");
                input.write_all(format!("dial sip:102@{DOMAIN}\n").as_bytes()).expect("pjsua2 is running");
            } else {
                self.baresip.dial(&account("101", ""));
            }
            let is_up = || self.count("incoming rtp for 'audio' established") > streams;
            eventually(SOON * 2, "the call is connected", || is_up().then_some(()));
            self.await_audio();
            if is_second {
                meanwhile();
            }
            self.baresip.hang_up();
            eventually(SOON, "the call has ended", || (self.count("terminated") > ended).then_some(()));
        }
    }
}

impl Drop for Phones {
    fn drop(&mut self) {
        let _ = self.pjsua.kill();
        let _ = self.pjsua.wait();
    }
}

#[track_caller]
fn run(demo: &Demo, node: u8, arguments: &[&str]) -> String {
    let (code, out, errors) = demo.cli(node, arguments);
    assert_eq!(code, 0, "{arguments:?}: {errors}{out}");
    out
}

/// Imports and loads the dump, and returns the tenant's name.
fn import(demo: &Demo, out: &str) -> String {
    run(demo, 1, &["import", "fusionpbx", DUMP, "--out", out]);
    run(demo, 1, &["import", "load", out]);
    let tenant = demo.items(1, "/v1/tenants").into_iter().find(|tenant| tenant["domain"] == DOMAIN);
    tenant.expect("the imported tenant")["name"].as_str().expect("a name").to_owned()
}

#[test]
fn phones_follow_dns_from_kamailio_to_tandem_and_back_without_a_change() {
    namespace::isolated(|| {
        let demo = Demo::start();
        let (dir, dns_host, old_host) = (scratch("cutover"), demo.host(), demo.host());
        let path = |name: &str| dir.join(name).to_string_lossy().into_owned();
        let (old, mut dns) = (OldSystem::start(&dir, old_host), name_server(dns_host, old_host));
        let phones = Phones::start(&demo, dir.clone(), dns_host);
        old.await_both_phones();
        phones.call_each_other(|| ());

        let tenant = import(&demo, &path("import"));
        let status = |node: u8| demo.json(node, &["tenant", "status", &tenant]);
        assert_eq!((&status(1)["state"], &status(1)["missing"]), (&json!("staged"), &json!(2)));
        let cdrs = "direction,caller_id_number,destination_number,billsec\n\
            local,101,102,9\ninbound,447700900123,442079460100,9\nlocal,101,555,9\n";
        std::fs::write(path("cdrs.csv"), cdrs).expect("a file");
        let tried = run(&demo, 2, &["tenant", "rehearse", &tenant, &path("cdrs.csv")]);
        assert!(tried.contains("555") && tried.contains("3 rows: 2 routed, 1 refused"), "{tried}");

        run(&demo, 1, &["tenant", "activate", &tenant]);
        dns.stop();
        dns = name_server(dns_host, *demo.sip(1).ip());
        eventually(ARRIVAL, "both phones register at Tandem", || (status(2)["arrived"] == 2).then_some(()));
        import(&demo, &path("import-again"));
        phones.call_each_other(|| {
            demo.kill(1);
            eventually(SOON, "another node has the call", || {
                demo.items(2, "/v1/calls").into_iter().find(|call| call["node"] != "n1")
            });
            phones.await_audio();
        });
        let answered = || demo.items(2, "/v1/cdrs").iter().filter(|cdr| cdr["status"] == "answered").count();
        eventually(SOON, "both calls have their CDRs", || (answered() == 2).then_some(()));
        assert_eq!((&status(2)["state"], old.count("INVITE from")), (&json!("active"), 2));

        // The phones must leave a node that still answers them.
        demo.restart(1);
        dns.stop();
        let _dns = name_server(dns_host, old_host);
        run(&demo, 3, &["tenant", "stage", &tenant, "--out", &path("returns")]);
        let returns = std::fs::read(dir.join(format!("returns/{tenant}-returns.zip"))).expect("the returns");
        assert_eq!(String::from_utf8_lossy(&returns).matches(",answered,").count(), 2);
        old.await_both_phones();
        phones.call_each_other(|| ());
        assert_eq!((old.count("INVITE from"), answered()), (4, 2));
    });
}

#[test]
fn a_staged_tenant_reaches_only_the_emergency_service_until_it_is_activated() {
    let demo = Demo::start();
    let (mail, rules) = (MailServer::start("cutover-mail"), json!({"country": "44", "national": "0"}));
    let address = json!({"name": "Bakery", "street": "4 Park Row", "city": "Leeds", "country": "GB"});
    let location =
        json!({"name": "shop", "callback": DID, "address": address, "notify": ["owner@bakery.example"]});
    let bakery = json!({"name": "bakery", "domain": DOMAIN, "staged": true, "dial_rules": rules,
        "extensions": [{"number": "101", "password": "bakery-Secret-101"}],
        "numbers": [{"number": DID, "to": {"extension": "101"}}], "locations": [location], "default_location": "shop"});
    let relay =
        json!({"name": "main", "server": format!("smtp://127.0.0.1:{}", mail.port), "from": "a@p.example"});
    let mut carrier = add_carrier(&demo, json!({"tenants": [bakery], "mail_relays": [relay]}));
    demo.await_applied();
    let mut ann = Phone::registered(&demo, &account("101", "bakery-Secret-101"), 1);
    let mut neighbour = Phone::registered(&demo, &demo.account(), 1);
    let did = format!("sip:{DID}@{}", demo.sip(1));
    let connect = |caller: &mut Phone, mut call: Call, callee: &mut Phone| {
        let answered = answer_next_call(callee);
        caller.expect(&mut call, 200);
        caller.hang_up(&mut call);
        callee.await_bye(&answered);
    };

    let mut inbound = carrier.call_unauthenticated(&did);
    carrier.expect(&mut inbound, 404);
    let mut outbound = ann.call("07700900123");
    ann.expect(&mut outbound, 403);
    let call = neighbour.call(DID);
    connect(&mut neighbour, call, &mut carrier);
    let call = ann.call("999");
    connect(&mut ann, call, &mut carrier);
    eventually(SOON, "the notification", || mail.mails().into_iter().find(|mail| mail.contains("999")));
    demo.await_applied();
    let callback = carrier.call_unauthenticated(&did);
    connect(&mut carrier, callback, &mut ann);

    assert_eq!(demo.metric(1, "tandem_tenants_staged"), Some(1.0));
    run(&demo, 3, &["tenant", "activate", "bakery"]);
    let file = demo.dir.join("again.yaml");
    std::fs::write(&file, "tenants: [{name: bakery, staged: true}]").expect("a file");
    let applied = run(&demo, 3, &["apply", "-f", &file.to_string_lossy()]);
    assert!(applied.starts_with("warning: tenant bakery is active, and stays so"), "{applied}");
    demo.await_applied();
    let call = ann.call("07700900123");
    connect(&mut ann, call, &mut carrier);
    let call = neighbour.call(DID);
    connect(&mut neighbour, call, &mut ann);
}
