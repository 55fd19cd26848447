//! RTCP-XR and published reports from a real Linphone, DSCP marking on the wire, and the deny list.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use serde_json::json;

use crate::support::demo::{Account, ChildGuard, Demo};
use crate::support::phone::{Call, Phone};
use crate::support::rtp::RtpEndpoint;
use crate::support::softphone::{Make, Softphone};
use crate::support::wan_link::{WanLink, python};
use crate::support::{SOON, eventually, namespace, scratch, tone};

const PATIENCE: Duration = Duration::from_secs(40);

/// Linphone with RTCP-XR and quality reports. It calls through node 1, and publishes at node 3.
struct Reporter {
    child: Child,
    dir: PathBuf,
}

impl Reporter {
    fn start(demo: &Demo, Account { number, domain, password, .. }: &Account) -> Reporter {
        let (dir, server, collector) = (scratch("reporter"), demo.sip(1), demo.sip(3));
        std::fs::create_dir_all(dir.join(".local/share/linphone")).unwrap();
        tone::write(&dir.join("tone.wav"), 500.0, 60);
        let config = format!(
            "[sip]\nsip_port=-1\nsip_tcp_port=0\nsip_tls_port=0\nuse_ipv6=0\nipv6_migration_done=1\ndefault_proxy=0\n\
             [sound]\nechocancellation=0\n[rtp]\nrtcp_xr_enabled=1\nrtcp_xr_voip_metrics_enabled=1\n\
             [proxy_0]\nreg_proxy=<sip:{server}>\nreg_route=<sip:{server};lr>\nreg_identity=sip:{number}@{domain}\n\
             reg_sendregister=1\nquality_reporting_enabled=1\nquality_reporting_collector=sip:collector@{collector}\n\
             [auth_info_0]\nusername={number}\npasswd={password}\ndomain={domain}\n"
        );
        std::fs::write(dir.join("linphonerc"), config).unwrap();
        let mut command = Command::new("linphonec");
        command.args(["-c", "linphonerc", "-d", "6", "-l", "log"]).current_dir(&dir).env("HOME", &dir);
        let child = command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
        let phone = Reporter { child: child.expect("linphone-cli is installed"), dir };
        phone.send("soundcard use files\nplay tone.wav");
        phone
    }

    fn send(&self, command: &str) {
        self.child.stdin.as_ref().unwrap().write_all(format!("{command}\n").as_bytes()).unwrap();
    }
}

impl Drop for Reporter {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Records the DSCPs on the namespace's loopback interface, and the RTCP-XR packets.
struct Capture {
    file: PathBuf,
    _process: ChildGuard,
}

impl Capture {
    fn start() -> Capture {
        let file = scratch("markings").join("seen");
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/e2e/integrations/quality/markings.py");
        let out = std::fs::File::create(&file).unwrap();
        let process = ChildGuard::start(&python(), &[script.to_str().unwrap()], out.into(), Stdio::inherit());
        let capture = Capture { file, _process: process };
        eventually(PATIENCE, "the capture", || capture.text().starts_with("ready").then_some(()));
        capture
    }

    fn text(&self) -> String {
        std::fs::read_to_string(&self.file).unwrap()
    }

    /// Waits for packets from these ports of node 1, which must all have this DSCP.
    #[track_caller]
    fn expect(&self, demo: &Demo, protocol: &str, ports: std::ops::RangeInclusive<u16>, dscp: &str) {
        let start = format!("{protocol} {} ", demo.sip(1).ip());
        let seen = eventually(SOON, &start, || {
            let text = self.text();
            let lines = text.lines().filter_map(|line| line.strip_prefix(&start)?.split_once(' '));
            let lines = lines.filter(|(port, _)| ports.contains(&port.parse().unwrap()));
            Some(lines.map(|(_, dscp)| dscp.to_owned()).collect::<Vec<String>>())
                .filter(|seen| !seen.is_empty())
        });
        assert!(seen.iter().all(|one| one == dscp), "{start}{ports:?}: {seen:?}");
    }
}

#[test]
fn linphones_reports_reach_their_call_and_the_nodes_mark_their_packets() {
    namespace::isolated(|| {
        let (demo, capture) = (Demo::start(), Capture::start());
        let (account, callee) = (demo.account(), Softphone::start(&demo, Make::Pjsua, 2, WanLink::DIRECT));
        let caller = Reporter::start(&demo, &account);
        for account in [&account, &callee.account] {
            let path = format!("/v1/tenants/acme/registrations?filter=number:{}", account.number);
            eventually(PATIENCE, "a registration", || demo.items(1, &path).pop());
        }
        callee
            .answer_after(|| caller.send(&format!("call sip:{}@{}", callee.account.number, account.domain)));
        // The first reports may precede the audio, and have no score.
        let what = format!("RTCP-XR from Linphone; see {}", caller.dir.display());
        eventually(PATIENCE, &what, || (capture.text().matches("xr\n").count() >= 3).then_some(()));
        caller.send("terminate");

        let cdr = demo.cdr(&account, &callee.account.number);
        assert!(cdr["quality"]["caller_xr"]["loss_ppm"].is_u64(), "{cdr}");
        assert!(cdr["phones"][0]["model"].as_str().unwrap().starts_with("Linphone"), "{cdr}");
        assert_eq!(cdr["phones"][1]["party"], "callee", "{cdr}");
        let path = format!("/v1/tenants/acme/calls/{}/quality-reports", cdr["call"].as_str().unwrap());
        let report = eventually(PATIENCE, "the published report", || demo.items(1, &path).pop());
        assert_eq!((&report["party"], &report["codec"]), (&"caller".into(), &"PCMA".into()), "{report}");

        assert_eq!(Phone::over_tcp(&demo, &demo.account(), 1).register().status(), Some(200));
        let sip = demo.sip(1).port();
        capture.expect(&demo, "udp", sip..=sip, "24");
        capture.expect(&demo, "tcp", sip..=sip, "24");
        capture.expect(&demo, "udp", 20_000..=29_999, "46");

        demo.await_applied();
        demo.kill(1);
        assert_eq!(demo.items(2, &path), [report]);
        let rows = demo.json(2, &["quality", "--by", "site"]);
        let calls = rows.as_array().unwrap().iter().map(|row| row["calls"].as_u64().unwrap());
        assert_eq!(calls.sum::<u64>(), 2, "{rows}");
    });
}

#[test]
fn a_transferor_stays_in_the_cdr_and_a_rule_refuses_its_phone() {
    let demo = Demo::start();
    let models = ["snomD785/10.1.54.13", "Yealink SIP-T46S 66.84.0.125", "Fanvil X3S 2.10.2"];
    let [mut ann, mut ben, mut carla] = models.map(|user_agent| {
        let mut phone = Phone::new(&demo, &demo.account(), 1);
        phone.register_headers.push(("User-Agent", user_agent));
        assert_eq!(phone.register().status(), Some(200));
        phone
    });
    // Carla's phone names itself only in its REGISTER.
    ann.invite_headers.push(("User-Agent", models[0].to_owned()));
    ben.invite_headers.push(("User-Agent", models[1].to_owned()));
    let mut outgoing = ann.call(&ben.account.number);
    let mut incoming = ben.incoming();
    ben.answer(&mut incoming, 200, "OK");
    ann.expect(&mut outgoing, 200);
    ben.await_ack(&incoming);
    RtpEndpoint::new(ben.rtp_address(), Call::rtp_address_of(&incoming.invite))
        .send_for(Duration::from_millis(400));
    ben.refer(&mut incoming, &format!("<sip:{}@{}>", carla.account.number, carla.account.domain));
    let mut transferred = carla.incoming();
    carla.answer(&mut transferred, 200, "OK");
    ben.await_refer_notify("SIP/2.0 200 ");
    carla.hang_up(&mut transferred);
    let cdr = demo.cdr(&ann.account, &carla.account.number);
    let phones = cdr["phones"].as_array().unwrap().iter();
    let mut phones: Vec<String> =
        phones.map(|phone| format!("{} {}", phone["party"], phone["model"])).collect();
    phones.sort();
    assert_eq!(phones, [r#""callee" "Fanvil X3S""#, r#""caller" "Snom D785""#, r#""former" "Yealink T46S""#]);
    assert!(cdr["quality"]["from_callee"].is_null(), "only the transferor has sent audio: {cdr}");
    let rows = demo.items(1, "/v1/reports/quality?by=model");
    let measured: Vec<_> =
        rows.iter().filter(|row| !row["mos"].is_null()).map(|row| row["key"].as_str()).collect();
    assert_eq!((rows.len(), measured), (3, vec![Some("Yealink T46S")]), "{rows:?}");

    let affected = demo.items(1, "/v1/registered-phones?model=T46S&firmware_max=66.85");
    assert_eq!((affected.len(), &affected[0]["extension"]), (1, &ben.account.number.clone().into()));
    demo.apply(&json!({"denied_phones": [{"name": "old", "model": "T46S", "firmware_max": "66.85", "reason": "Echo"}]}));
    demo.await_applied();
    let refusal = ben.register_as(&ben.contact(), 300);
    assert_eq!(refusal.start, "SIP/2.0 403 Phone Model or Firmware Not Allowed");
    assert!(refusal.get("Warning").unwrap().ends_with(" \"Echo\""));
    let mut refused = ben.call(&ann.account.number);
    ben.expect(&mut refused, 403);
    assert_eq!(demo.cdr(&ben.account, &ann.account.number)["cause"], "phone_denied");
    assert_eq!(ben.register_as(&ben.contact(), 0).status(), Some(200));
    assert_eq!(ann.register().status(), Some(200));
    assert!(demo.get(1, "/metrics").unwrap().1.contains("tandem_phones_denied_total{"));
}
