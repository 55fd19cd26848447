//! The CDR names each media fault. Real phones stand behind routers with one defect each, and call healthy ones.
//! On busy cores the phones and routers cause real jitter, so these tests run alone (.config/nextest.toml).

use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::{Value, json};

use crate::support::baresip::Baresip;
use crate::support::demo::{Account, Demo};
use crate::support::softphone::Make::{self, Baresip as BARESIP, Pjsua as PJSUA};
use crate::support::softphone::Softphone;
use crate::support::wan_link::{WanLink, script};
use crate::support::{SOON, eventually, namespace};

/// Allows for four RTCP intervals on a loaded machine.
const REPORTS_WITHIN: Duration = Duration::from_secs(45);

/// A phone behind a router.
#[derive(Clone, Copy)]
struct Line {
    make: Make,
    /// A defect in `faulty_router.py`.
    defect: &'static str,
    link: WanLink,
    is_callee: bool,
    /// Changes the phone's files.
    configure: fn(&Path),
}

fn line(make: Make, defect: &'static str) -> Line {
    Line { make, defect, link: WanLink::NAT, is_callee: false, configure: |_| {} }
}

/// A line and the healthy phone at the other end of its call.
struct Pair {
    line: Line,
    phone: Softphone,
    dir: PathBuf,
    peer: (Account, Baresip),
}

fn healthy_phone(demo: &Demo, codec: &str) -> (Account, Baresip) {
    let account = demo.account();
    let phone = Baresip::start_with_codec(codec, &account, demo.host(), demo.sip(1), 440.0);
    demo.await_registrations(1, &account, 1);
    (account, phone)
}

impl Pair {
    fn start(demo: &Demo, line: Line) -> Pair {
        let mut site = line.link.site(demo);
        let (public, dir) = (site.arguments[1].clone(), site.dir.clone());
        let router = [script("faulty_router.py"), public, site.host.clone(), line.defect.into()];
        site.arguments = router.into_iter().chain([dir.display().to_string()]).collect();
        let phone = Softphone::start_at(demo, line.make, 1, site, line.configure);
        Pair { line, phone, dir, peer: healthy_phone(demo, "PCMA/8000/1") }
    }

    fn dial(&self) {
        match self.line.is_callee {
            true => self.peer.1.dial(&self.phone.account),
            false => self.phone.dial(&self.peer.0.number),
        }
    }

    fn connect(&self) {
        if self.line.is_callee { self.phone.answer_after(|| self.dial()) } else { self.dial() }
    }

    fn reports(&self) -> u64 {
        std::fs::metadata(self.dir.join("reports")).map_or(0, |file| file.len())
    }

    /// Waits until the phone has sent this many RTCP reports after the call's first five seconds.
    #[track_caller]
    fn await_reports(&self, count: u64) {
        let what = format!("{count} RTCP reports; see {}", self.dir.display());
        eventually(REPORTS_WITHIN, &what, || (self.reports() >= count).then_some(()));
    }

    fn cdr(&self, demo: &Demo) -> Value {
        let (own, peer) = (&self.phone.account, &self.peer.0);
        if self.line.is_callee { demo.cdr(peer, &own.number) } else { demo.cdr(own, &peer.number) }
    }
}

fn start(demo: &Demo, lines: impl IntoIterator<Item = Line>) -> Vec<Pair> {
    let pairs: Vec<Pair> = lines.into_iter().map(|line| Pair::start(demo, line)).collect();
    for pair in &pairs {
        pair.phone.await_message(0, "received SIP/2.0 200", " REGISTER\r\n");
    }
    demo.await_applied();
    pairs
}

/// The faults of a CDR, as `LEG CODE`.
fn faults(cdr: &Value) -> Vec<String> {
    let faults = cdr["faults"].as_array().into_iter().flatten();
    faults
        .map(|fault| format!("{} {}", fault["leg"].as_str().unwrap(), fault["code"].as_str().unwrap()))
        .collect()
}

/// Makes all calls at the same time. Each CDR must have exactly its one fault, whose description has this text.
#[track_caller]
fn expect(demo: &Demo, cases: &[(Line, &str, &str)]) {
    let pairs = start(demo, cases.iter().map(|(line, ..)| *line));
    pairs.iter().for_each(Pair::connect);
    pairs.iter().for_each(|pair| pair.await_reports(2));
    pairs.iter().for_each(|pair| pair.phone.hang_up());
    let mut wrong = Vec::new();
    for (pair, (line, fault, text)) in pairs.iter().zip(cases) {
        let cdr = pair.cdr(demo);
        let description = cdr["faults"][0]["description"].as_str().unwrap_or_default();
        if faults(&cdr) != [*fault] || !description.contains(text) {
            wrong.push(format!("{:?} {}: expected {fault} with {text:?} in {cdr}", line.make, line.defect));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

fn edit(file: &Path, old: &str, new: &str) {
    let text = std::fs::read_to_string(file).unwrap();
    assert!(text.contains(old), "{text}");
    std::fs::write(file, text.replace(old, new)).unwrap();
}

fn load_module(dir: &Path, name: &str) {
    edit(&dir.join("config"), "g711.so\n", &format!("g711.so\nmodule {name}.so\n"));
}

fn require_srtp(dir: &Path) {
    load_module(dir, "srtp");
    edit(&dir.join("accounts"), ";regint", ";mediaenc=srtp-mand;regint");
}

fn allow_only_gsm(dir: &Path) {
    load_module(dir, "gsm");
    edit(&dir.join("accounts"), "PCMA", "GSM");
}

/// Makes pjsua2 suppress silence, and gives it a second of its tone in every four.
fn talk_in_spurts(dir: &Path) {
    let mut wav = std::fs::read(dir.join("tone.wav")).unwrap();
    wav[44..]
        .chunks_mut(16_000)
        .enumerate()
        .filter(|(at, _)| at % 4 != 0)
        .for_each(|(_, second)| second.fill(0));
    std::fs::write(dir.join("tone.wav"), wav).unwrap();
    std::fs::write(dir.join("vad"), "").unwrap();
}

#[test]
fn missing_audio_is_named_by_its_cause() {
    namespace::isolated(|| {
        let demo = Demo::start();
        let cases = [
            (
                Line { link: WanLink::DIRECT, ..line(BARESIP, "blocks-up") },
                "caller no_rtp",
                "RTCP reports counted",
            ),
            (
                Line { is_callee: true, ..line(PJSUA, "blocks-down") },
                "callee rtp_not_received",
                "received none",
            ),
            (line(BARESIP, "blocks-down"), "caller rtp_not_received", "received none"),
            (line(BARESIP, "waits-for-rtp"), "caller private_sdp_address", "(192.168.1.2:"),
            (line(PJSUA, "alg"), "caller sip_alg", "the SDP origin still has a private one (192.168.1.2)"),
            (line(PJSUA, "rebinds"), "caller nat_rebinding", "changed during the call"),
        ];
        expect(&demo, &cases);

        let found = |fault| demo.items(1, &format!("/v1/cdrs?fault={fault}")).len();
        assert_eq!(["any", "rtp_not_received", "clock_drift"].map(found), [6, 2, 0]);
        let (status, problem) = demo.get(1, "/v1/cdrs?fault=echo").unwrap();
        assert!(status == 400 && problem.contains("sip_alg"), "{status} {problem}");
        let (_, table, _) = demo.cli(1, &["cdrs", "--fault"]);
        assert!(table.contains("A SIP ALG seems to have rewritten the SDP of the caller"), "{table}");
        let (_, csv, _) = demo.cli(1, &["cdrs", "--fault", "sip_alg", "--columns", "status,fault"]);
        assert_eq!(csv.lines().collect::<Vec<_>>(), ["status,fault", "answered,sip_alg"]);
        let metric = || demo.metric(1, r#"tandem_media_faults_total{fault="rtp_not_received"}"#);
        eventually(SOON, "two faults in the metric", || (metric() == Some(2.0)).then_some(()));
    });
}

#[test]
fn loss_jitter_and_drift_are_named_with_their_direction() {
    namespace::isolated(|| {
        let cases = [
            (line(BARESIP, "loses-up"), "caller loss_from_party", "lost on their way to the server"),
            (line(PJSUA, "loses-down"), "caller loss_to_party", "from the server were lost"),
            (
                Line { is_callee: true, ..line(BARESIP, "loses-down") },
                "callee loss_to_party",
                "The callee reported",
            ),
            (line(PJSUA, "jitters-up"), "caller jitter_from_party", "ms of jitter"),
            (line(BARESIP, "jitters-down"), "caller jitter_to_party", "ms of jitter"),
            (line(BARESIP, "drifts-up"), "caller clock_drift", "slow"),
        ];
        expect(&Demo::start(), &cases);
    });
}

#[test]
fn mismatches_of_codecs_and_srtp_are_named_in_answered_and_rejected_calls() {
    namespace::isolated(|| {
        let demo = Demo::start();
        let answered = [
            (
                line(PJSUA, "wrong-payload-type"),
                "caller codec_mismatch",
                "18 (G729), but the SDP allows only PCMA",
            ),
            (
                Line { configure: require_srtp, ..line(BARESIP, "wrong-key") },
                "caller srtp_mismatch",
                "authentication",
            ),
        ];
        expect(&demo, &answered);

        let callee = |make, configure| Line { is_callee: true, configure, ..line(make, "none") };
        let pairs = start(&demo, [callee(BARESIP, allow_only_gsm as fn(&Path)), callee(PJSUA, |_| {})]);
        let Account { number, password, .. } = &pairs[1].phone.account;
        let extension = json!({"password": password, "srtp": true}).to_string();
        let path = format!("/v1/tenants/acme/extensions/{number}");
        assert_eq!(demo.request(1, "PUT", &path, &extension).unwrap().0, 200);
        for (pair, fault) in pairs.iter().zip(["callee codec_mismatch", "callee srtp_mismatch"]) {
            pair.dial();
            let cdr = pair.cdr(&demo);
            assert_eq!((faults(&cdr), &cdr["sip_code"]), (vec![fault.to_owned()], &json!(488)), "{cdr}");
        }
    });
}

#[test]
fn healthy_calls_with_nat_hold_silence_suppression_srtp_and_opus_have_no_fault() {
    namespace::isolated(|| {
        let demo = Demo::start();
        let lines = [
            line(PJSUA, "none"),
            line(BARESIP, "none"),
            Line { configure: talk_in_spurts, ..line(PJSUA, "none") },
            Line { configure: require_srtp, ..line(BARESIP, "none") },
        ];
        let pairs = start(&demo, lines);
        let (steady, held) = (&pairs[3], &pairs[..2]);
        let [opus, other] = [(); 2].map(|()| healthy_phone(&demo, "opus/48000/2"));
        opus.1.dial(&other.0);
        pairs.iter().for_each(Pair::connect);
        pairs.iter().for_each(|pair| pair.await_reports(1));
        held.iter().for_each(|pair| pair.phone.hold());
        steady.await_reports(steady.reports() + 2);
        held.iter().for_each(|pair| pair.phone.resume());
        steady.await_reports(steady.reports() + 2);
        opus.1.hang_up();
        pairs.iter().for_each(|pair| pair.phone.hang_up());
        let cdrs = pairs.iter().map(|pair| pair.cdr(&demo)).chain([demo.cdr(&opus.0, &other.0.number)]);
        for cdr in cdrs {
            assert!(
                cdr["quality"]["caller_packets"].as_u64() > Some(100) && faults(&cdr).is_empty(),
                "{cdr}"
            );
        }
    });
}

#[test]
fn a_call_that_moves_to_another_node_has_no_fault() {
    namespace::isolated(|| {
        let demo = Demo::start();
        let pair = start(&demo, [Line { link: WanLink::DIRECT, ..line(PJSUA, "none") }]).remove(0);
        pair.connect();
        pair.await_reports(1);
        demo.kill(1);
        pair.await_reports(pair.reports() + 4);
        let call = demo.items(2, "/v1/tenants/acme/calls")[0]["id"].as_str().unwrap().to_owned();
        let (status, body) =
            demo.request(2, "DELETE", &format!("/v1/tenants/acme/calls/{call}"), "").unwrap();
        assert!(status < 300, "{body}");
        let cdr = eventually(SOON, "the CDR", || demo.items(2, &format!("/v1/cdrs?call={call}")).pop());
        assert!(cdr["epoch"] == 2 && cdr["quality"]["caller_packets"].as_u64() > Some(100), "{cdr}");
        assert!(faults(&cdr).is_empty(), "{cdr}");
    });
}
