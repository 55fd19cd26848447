//! SIPREC. The test is the recording server, once behind Kamailio and rtpengine, which take TCP and SRTP and record.

use std::net::{SocketAddrV4, UdpSocket};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use serde_json::{Value, json};

use crate::support::bot::Voice;
use crate::support::demo::{ChildGuard, Demo};
use crate::support::phone::{Call, Phone};
use crate::support::proxy::kamailio;
use crate::support::{SOON, eventually};

/// The mu-law octets that the caller and the callee send.
const TALK: [u8; 2] = [0x21, 0x23];

struct Server {
    sip: Phone,
    streams: [UdpSocket; 2],
}

impl Server {
    fn start(demo: &Demo, peer: SocketAddrV4) -> Server {
        let host = demo.host();
        let streams = [40_000, 40_002].map(|port| UdpSocket::bind((host, port)).expect("a media address"));
        streams.iter().for_each(|socket| socket.set_nonblocking(true).expect("a socket"));
        Server { sip: Phone::at(&demo.account(), SocketAddrV4::new(host, 5060), peer), streams }
    }

    /// Accepts the next INVITE or re-INVITE whose body has this text, and those before it.
    #[track_caller]
    fn accept(&mut self, wanted: &str) -> Call {
        loop {
            let mut session = self.sip.incoming();
            let direction = if session.invite.body.contains("a=inactive") { "inactive" } else { "recvonly" };
            let host = *self.sip.local.ip();
            let line = |label: u16| {
                format!("m=audio {} RTP/AVP 0\r\na=label:{label}\r\na={direction}\r\n", 39_998 + 2 * label)
            };
            let head = format!("v=0\r\no=- 1 1 IN IP4 {host}\r\ns=-\r\nc=IN IP4 {host}\r\nt=0 0\r\n");
            self.sip.answer_with(&mut session, &[head, line(1), line(2)].concat());
            self.sip.await_ack(&session);
            if session.invite.body.contains(wanted) {
                return session;
            }
        }
    }

    /// Waits until each stream brings a new packet that is filled with its octet.
    #[track_caller]
    fn await_audio(&self, octets: [u8; 2]) {
        for (socket, octet) in self.streams.iter().zip(octets) {
            let mut packet = [0; 172];
            while socket.recv(&mut packet).is_ok() {}
            eventually(SOON, &format!("the recorder gets {octet:#x}"), || {
                while socket.recv(&mut packet).is_ok() {
                    if packet[12..] == [octet; 160] {
                        return Some(());
                    }
                }
                None
            });
        }
    }

    #[track_caller]
    fn await_bye(&mut self) {
        assert!(self.sip.receives("BYE", SOON), "no BYE\n{}", Phone::history());
    }
}

/// Kamailio and rtpengine.
struct Front {
    recordings: PathBuf,
    _processes: [ChildGuard; 2],
}

impl Front {
    fn start(demo: &Demo, address: SocketAddrV4, server: SocketAddrV4) -> Front {
        let (dir, control) = (demo.dir.join("recorder"), format!("{}:2223", address.ip()));
        std::fs::create_dir_all(dir.join("spool")).expect("a directory for the recorder");
        let options = format!(
            "--config-file=none --table=-1 --interface={} --listen-ng={control} --num-threads=1 --delete-delay=0 \
             --foreground --log-stderr --log-level=4 --recording-method=pcap",
            address.ip()
        );
        let spool = format!("--recording-dir={}", dir.join("spool").display());
        let options: Vec<&str> = options.split(' ').chain([spool.as_str()]).collect();
        let relay = ChildGuard::start(Path::new("rtpengine"), &options, Stdio::null(), Stdio::inherit());
        let probe = UdpSocket::bind((*address.ip(), 0)).expect("an address");
        probe.set_read_timeout(Some(Duration::from_millis(100))).expect("a timeout");
        eventually(SOON, "rtpengine answers", || {
            probe.send_to(b"1 d7:command4:pinge", control.as_str()).ok()?;
            probe.recv(&mut [0; 64]).ok()
        });
        let config = include_str!("siprec.cfg")
            .replace("@FRONT@", &address.to_string())
            .replace("@CONTROL@", &control)
            .replace("@SERVER@", &server.to_string());
        let proxy = kamailio(&dir, &config);
        eventually(SOON, "Kamailio listens", || std::net::TcpStream::connect(address).ok());
        Front { recordings: dir.join("spool/pcaps"), _processes: [proxy, relay] }
    }

    fn has_recorded(&self, octet: u8) -> bool {
        let files = std::fs::read_dir(&self.recordings).into_iter().flatten().flatten();
        let mut contents = files.filter_map(|file| std::fs::read(file.path()).ok());
        contents.any(|bytes| bytes.windows(160).any(|window| window == [octet; 160]))
    }
}

/// A call between two phones at node 1.
struct Talk {
    phones: [Phone; 2],
    calls: [Call; 2],
    voices: [Voice; 2],
}

impl Talk {
    fn begin(demo: &Demo) -> Talk {
        let [mut caller, mut callee] = [(); 2].map(|()| Phone::registered(demo, &demo.account(), 1));
        let mut placed = caller.call(&callee.account.number);
        let mut taken = callee.incoming();
        callee.answer(&mut taken, 200, "OK");
        let answer = caller.expect(&mut placed, 200);
        callee.await_ack(&taken);
        let voices = [Voice::start(&caller, &answer, TALK[0]), Voice::start(&callee, &taken.invite, TALK[1])];
        voices[0].await_hearing(TALK[1]);
        Talk { phones: [caller, callee], calls: [placed, taken], voices }
    }

    fn hang_up(&mut self) {
        self.phones[0].hang_up(&mut self.calls[0]);
        assert!(self.phones[1].receives("BYE", SOON));
    }
}

fn configure(demo: &Demo, uri: &str, srtp: bool) {
    let recorder = json!({"name": "archive", "uri": uri, "srtp": srtp});
    demo.apply(&json!({"tenants": [{"name": "acme", "recording": {}, "recorders": [recorder]}]}));
    demo.await_applied();
}

fn open_loopback(demo: &Demo) {
    demo.apply(&json!({"inner_networks": [{"network": "127.0.0.0/8"}]}));
    demo.await_applied();
}

#[track_caller]
fn await_last_error(demo: &Demo, expected: Value) {
    eventually(SOON, &format!("the recorder's last error is {expected}"), || {
        let (_, body) = demo.get(2, "/v1/tenants/acme/recorders/archive").ok()?;
        (serde_json::from_str::<Value>(&body).ok()?["last_error"] == expected).then_some(())
    });
}

fn communication_session(session: &Call) -> &str {
    session.invite.body.lines().find(|line| line.starts_with("<session ")).expect("metadata")
}

#[test]
fn kamailio_and_rtpengine_record_both_parties_over_srtp_and_follow_a_pause() {
    let demo = Demo::start();
    let address = SocketAddrV4::new(demo.host(), 5060);
    let mut server = Server::start(&demo, address);
    let front = Front::start(&demo, address, server.sip.local);
    open_loopback(&demo);
    configure(&demo, &format!("sip:srs@{address};transport=tcp"), true);
    let mut talk = Talk::begin(&demo);
    let session = server.accept("<recv>");
    for phone in &talk.phones {
        let aor = format!("aor=\"sip:{}@{}\"", phone.account.number, phone.account.domain);
        assert!(session.invite.body.contains(&aor), "{}", session.invite.body);
    }
    server.await_audio(TALK);

    let calls = demo.items(2, "/v1/tenants/acme/calls");
    let path = format!("/v1/tenants/acme/calls/{}/recording", calls[0]["id"].as_str().expect("an ID"));
    for (is_on, direction) in [(false, "a=inactive"), (true, "a=sendonly")] {
        let reply = demo.request(2, "PUT", &path, &json!({"recording": is_on}).to_string());
        assert!(matches!(&reply, Ok((200, body)) if body.contains("false")), "no own recording: {reply:?}");
        assert_eq!(server.accept(direction).leg.call_id, session.leg.call_id);
    }
    server.await_audio(TALK);

    talk.hang_up();
    server.await_bye();
    eventually(SOON, "rtpengine has recorded both", || {
        TALK.into_iter().all(|octet| front.has_recorded(octet)).then_some(())
    });
}

#[test]
fn a_call_outlives_its_recorders_failures_and_is_recorded_again_after_a_failover() {
    let demo = Demo::start();
    let mut server = Server::start(&demo, demo.sip(1));
    let uri = format!("sip:srs@{}", server.sip.local);
    open_loopback(&demo);
    configure(&demo, &uri, false);
    let mut talk = Talk::begin(&demo);
    let mut refused = server.sip.incoming();
    server.sip.answer(&mut refused, 503, "Service Unavailable");
    let before = server.accept("<recv>");
    server.await_audio(TALK);
    await_last_error(&demo, Value::Null);
    assert_eq!(demo.metric(1, "tandem_siprec_sessions"), Some(1.0));

    demo.kill(1);
    server.sip.set_server(demo.sip(2));
    for ((phone, call), voice) in talk.phones.iter_mut().zip(&talk.calls).zip(&talk.voices) {
        phone.set_server(demo.sip(2));
        voice.redirect(&phone.accept_takeover_reinvite(call));
    }
    let after = server.accept("<recv>");
    assert_ne!(after.leg.call_id, before.leg.call_id);
    assert_eq!(communication_session(&after), communication_session(&before));
    server.await_audio(TALK);
    talk.hang_up();
    server.await_bye();
}

#[test]
fn a_recorder_at_a_private_address_gets_nothing_until_its_network_is_opened() {
    let demo = Demo::start();
    let mut server = Server::start(&demo, demo.sip(1));
    configure(&demo, &format!("sip:srs@{}", server.sip.local), false);
    let _talk = Talk::begin(&demo);
    await_last_error(&demo, json!("the recorder's address is private or the provider's own"));
    assert!(server.sip.incoming_within(Duration::from_millis(100)).is_none());
    open_loopback(&demo);
    server.accept("<recv>");
    server.await_audio(TALK);
    await_last_error(&demo, Value::Null);
}

#[test]
fn a_warrant_gets_its_targets_call_until_its_end_and_only_the_role_compliance_learns_of_it() {
    let demo = Demo::start();
    let mut server = Server::start(&demo, demo.sip(1));
    let collector = UdpSocket::bind((demo.host(), 9060)).expect("an address");
    collector.set_nonblocking(true).expect("a socket");
    let homer = json!({"name": "homer", "address": collector.local_addr().unwrap(), "transport": "udp"});
    demo.apply(&json!({"hep_collectors": [homer]}));
    let officer = demo.json(1, &["token", "create", "--role", "compliance"]);
    let officer = officer["token"].as_str().expect("a token");
    let mut talk = Talk::begin(&demo);
    let mut order = json!({"tenant": "acme", "extension": talk.phones[1].account.number, "reference": "Order 0415",
        "uri": format!("sip:case-17@{}", server.sip.local), "until": "2090-01-01T00:00:00Z"});
    let put =
        |order: &Value| demo.request_as(officer, 2, ("PUT", "/v1/warrants/case-17"), &order.to_string());
    assert_eq!(demo.request(2, "PUT", "/v1/warrants/case-17", &order.to_string()).unwrap().0, 403);
    assert_eq!(put(&order).0, 200);
    assert_eq!(server.accept("<recv>").invite.get("Subject"), Some("Order 0415"));
    server.await_audio(TALK);

    let mut exported = Vec::new();
    let mut datagram = [0; 8_192];
    while let Ok(size) = collector.recv(&mut datagram) {
        exported.extend_from_slice(&datagram[..size]);
    }
    let host = server.sip.local.ip().to_string();
    let trace = format!("/v1/sip/trace?ip={host}");
    let paths = ["/metrics", "/v1/audit", "/v1/changes", "/v1/config", "/v1/calls", "/v1/alerts", &trace];
    let mut seen = paths
        .map(|path| demo.get(1, path).unwrap())
        .map(|(status, body)| format!("{status} {body}"))
        .to_vec();
    assert!(seen.iter().all(|text| text.starts_with("200 ")), "{seen:?}");
    seen.extend([demo.logs(), String::from_utf8_lossy(&exported).into_owned()]);
    assert!(seen[8].contains("INVITE"), "HEP has the call itself");
    for secret in [
        "case-17",
        "Order 0415",
        "warrants",
        "Require: siprec",
        "total{kind=\"siprec\"",
        "result=\"established\"",
    ] {
        assert!(!seen.iter().any(|text| text.contains(secret)), "{secret}");
    }

    assert_eq!(demo.metric(1, "tandem_actors{kind=\"siprec\"}"), Some(0.0));

    order["until"] = json!(jiff::Timestamp::now().checked_add(Duration::from_secs(3)).unwrap().to_string());
    assert_eq!(put(&order).0, 200);
    server.await_bye();
    talk.voices[0].await_hearing(TALK[1]);
    talk.hang_up();
    let (_, trail) = demo.request_as(officer, 2, ("GET", "/v1/warrant-changes"), "");
    assert_eq!(trail.matches("Order 0415").count(), 2, "{trail}");
}
