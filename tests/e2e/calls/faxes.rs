//! Fax over G.711 and T.38. Tandem plays both machines, because Debian has no other SIP fax machine.

use crate::support::demo::Demo;
use crate::support::mails::{MailServer, header};
use crate::support::phone::Phone;
use crate::support::{SOON, eventually};
use serde_json::{Value, json};
use std::io::{Read, Write};
use std::net::{SocketAddr, UdpSocket};
use std::ops::Range;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tandem_test_phones::message::Message;

/// Two pages, with a black box at the top left of the first and at the bottom right of the second.
const LETTER: &str = include_str!("../../data/letter.pdf");
/// The timeout for a fax. The letter takes about a fifth of it.
const FAX_TIMEOUT: Duration = Duration::from_secs(120);
/// The size in pixels at which pages are compared.
const WIDTH: usize = 20;
const HEIGHT: usize = 28;

/// How dark each quarter of a page is, from 0 to 1: top left, top right, bottom left, bottom right.
fn quarters(pdf: &Path, page: u8) -> [f64; 4] {
    let page = page.to_string();
    let size = [WIDTH, HEIGHT].map(|dots| dots.to_string());
    let rendered = Command::new("pdftoppm")
        .args(["-gray", "-f", &page, "-l", &page, "-scale-to-x", &size[0], "-scale-to-y", &size[1]])
        .arg(pdf)
        .output()
        .expect("pdftoppm is installed");
    let dots = rendered.stdout.len().checked_sub(WIDTH * HEIGHT).expect("a page");
    let dots = &rendered.stdout[dots..];
    let mut dark = [0.0; 4];
    for (at, dot) in dots.iter().enumerate() {
        let (across, down) = (at % WIDTH, at / WIDTH);
        dark[usize::from(across >= WIDTH / 2) + 2 * usize::from(down >= HEIGHT / 2)] +=
            f64::from(255 - dot) / 255.0;
    }
    dark.map(|dark| dark * 4.0 / (WIDTH * HEIGHT) as f64)
}

fn put(demo: &Demo, method: &str, path: &str, body: &str) {
    let (code, text) = demo.request(1, method, path, body).expect("the node answers");
    assert_eq!(code, 200, "{text}");
}

fn send_letter(demo: &Demo, by: &str, to: &str) {
    put(demo, "PUT", "/v1/tenants/acme/objects/letter", LETTER);
    let fax = json!({"calls": to, "to": {"fax": "letter"}, "by": by});
    put(demo, "PUT", "/v1/tenants/acme/appointments/offer", &fax.to_string());
}

/// Waits for the tenant's first message, and checks that it looks like the letter.
fn await_letter(demo: &Demo, tenant: &str) -> Value {
    let messages = format!("/v1/tenants/{tenant}/messages");
    let message =
        eventually(FAX_TIMEOUT, "the fax is received", || demo.items(3, &messages).into_iter().next());
    assert_eq!(message["pages"], 2, "{message}");
    let received = demo.dir.join("came.pdf");
    let id = message["id"].as_str().expect("an id");
    std::fs::write(&received, demo.download(3, &format!("{messages}/{id}/sound"))).expect("a file");
    let sent = demo.dir.join("sent.pdf");
    std::fs::write(&sent, LETTER).expect("a file");
    for page in [1, 2] {
        let [sent, received] = [&sent, &received].map(|pdf| quarters(pdf, page));
        let is_same = sent.iter().zip(received).all(|(sent, received)| (sent - received).abs() < 0.05);
        assert!(is_same, "page {page}: {received:?}, not {sent:?}");
    }
    message
}

#[test]
fn a_t38_fax_is_stored_as_a_message_and_sent_by_email() {
    between_tenants(&Demo::start(), "T.38");
}

#[test]
fn a_fax_uses_g711_when_the_receiver_disables_t38() {
    between_tenants(&Demo::start(), "G.711");
}

fn between_tenants(demo: &Demo, by: &str) {
    let (desk, office) = (demo.account(), demo.account_of("globex", "101"));
    let server = MailServer::start(&format!("faxes-{by}"));
    let config = json!({
        "mail_relays": [{"name": "main", "server": format!("smtp://127.0.0.1:{}", server.port),
            "from": "fax@provider.example"}],
        "tenants": [
            {"name": "acme", "numbers": [{"number": "+442075866660", "to": {"extension": desk.number}}]},
            {"name": "globex", "numbers": [{"number": "+442079460000", "to": {"flow": "fax"}}],
             "extensions": [{"number": office.number, "email": "office@globex.example"}],
             "flows": [{"name": "fax", "start": "take",
                 "steps": {"take": {"fax": {"of": office.number, "g711_only": by == "G.711"}}}}]},
        ],
    });
    put(demo, "POST", "/v1/config", &config.to_string());
    send_letter(demo, &desk.number, "+442079460000");
    let message = await_letter(demo, "globex");
    assert_eq!((&message["from"], &message["extension"]), (&json!("+442075866660"), &json!(office.number)));
    // The message is stored before the last page is confirmed.
    eventually(Duration::from_secs(30), "the end of the fax", || {
        let log = |node| std::fs::read_to_string(demo.dir.join(format!("n{node}/tandem.log"))).ok();
        let logs: String = (1..=3).filter_map(log).collect();
        logs.lines().any(|line| line.contains("a fax is over") && line.contains(by)).then_some(())
    });
    eventually(Duration::from_secs(30), "the scheduled fax is completed", || {
        demo.items(1, "/v1/tenants/acme/appointments").is_empty().then_some(())
    });
    let call = eventually(Duration::from_secs(30), "the fax in the call history", || {
        demo.items(1, "/v1/tenants/globex/interactions").pop()
    });
    assert_eq!(
        json!([call["outcome"], call["outcome_detail"], call["called_back"]]),
        json!(["answered", "fax", null])
    );
    let mails = eventually(Duration::from_secs(30), "the mail", || {
        Some(server.mails()).filter(|mails| !mails.is_empty())
    });
    assert_eq!(header(&mails[0], "To"), "<office@globex.example>");
    assert!(
        mails[0].contains("Content-Type: application/pdf") && mails[0].contains("JVBERi0"),
        "{}",
        mails[0]
    );
}

#[test]
fn a_fax_that_cannot_be_stored_is_not_confirmed_to_its_sender() {
    let demo = Demo::start();
    let (desk, office) = (demo.account(), demo.account_of("globex", "101"));
    put(&demo, "PUT", "/v1/tenants/globex/objects/letter", LETTER);
    demo.apply(&json!({"tenants": [
        {"name": "acme", "numbers": [{"number": "+442075866660", "to": {"extension": desk.number}}]},
        {"name": "globex", "limits": {"storage_mb": 0},
        "numbers": [{"number": "+442079460000", "to": {"flow": "fax"}}],
        "flows": [{"name": "fax", "start": "take", "steps": {"take": {"fax": {"of": office.number}}}}]}]}));
    send_letter(&demo, &desk.number, "+442079460000");
    let count = |result: &str| -> f64 {
        let name = format!("tandem_faxes_total{{result=\"{result}\"}}");
        (1..=3).filter_map(|node| demo.metric(node, &name)).sum()
    };
    eventually(FAX_TIMEOUT, "both ends have a result", || {
        (count("ok") + count("failed") >= 2.0).then_some(())
    });
    assert!(count("ok") < 1.0, "the sender saw success");
    let has_reason = |node: u8| {
        let log = std::fs::read_to_string(demo.dir.join(format!("n{node}/tandem.log")));
        log.is_ok_and(|log| log.contains("the tenant's storage quota"))
    };
    eventually(SOON, "the receiver logs the reason", || (1..=3).any(has_reason).then_some(()));
    assert!(demo.items(1, "/v1/tenants/globex/messages").is_empty());
}

#[test]
fn a_fax_that_a_full_disk_loses_raises_an_alert() {
    use crate::support::alerts::await_raised;
    use tandem_state::alerts::AlertKind;

    let demo = Demo::start();
    let (desk, office) = (demo.account(), demo.account_of("globex", "101"));
    demo.apply(&json!({"tenants": [
        {"name": "acme", "numbers": [{"number": "+442075866660", "to": {"extension": desk.number}}]},
        {"name": "globex", "numbers": [{"number": "+442079460000", "to": {"flow": "fax"}}],
        "flows": [{"name": "fax", "start": "take", "steps": {"take": {"fax": {"of": office.number}}}}]}]}));
    send_letter(&demo, &desk.number, "+442079460000");
    eventually(SOON, "the fax call", || demo.items(1, "/v1/calls").pop());
    (1..=3).for_each(|node| assert_eq!(demo.fault(node, "disk free 1900"), "done"));
    eventually(FAX_TIMEOUT, "the fax fails", || demo.logs().contains("fax failed").then_some(()));
    let alert = await_raised(&demo, 2, AlertKind::AudioLost);
    assert!(alert["message"].to_string().contains("cannot store a received fax"), "{alert}");
}

/// Routes number 600 to this fax step.
fn route_to_fax_step(demo: &Demo, step: &Value) {
    let config = json!({"tenants": [{"name": "acme", "numbers": [{"number": "600", "to": {"flow": "fax"}}],
        "flows": [{"name": "fax", "start": "take", "steps": {"take": {"fax": step}}}]}]});
    put(demo, "POST", "/v1/config", &config.to_string());
}

/// The SDP of a T.38 gateway at 9,600 bit/s.
fn t38_sdp(gateway: &Phone) -> String {
    let sdp = gateway.sdp("sendrecv");
    let (session, _) = sdp.split_once("m=audio").expect("an audio line");
    format!(
        "{session}m=image {} udptl t38\r\na=T38FaxVersion:0\r\na=T38MaxBitRate:9600\r\n",
        gateway.rtp_address().port()
    )
}

/// A gateway's socket, connected to the T.38 address in Tandem's SDP.
fn socket_of(gateway: &Phone, sip_message: &Message) -> UdpSocket {
    let text = String::from_utf8_lossy(&sip_message.to_bytes()).into_owned();
    let after =
        |start| text.split_once(start).and_then(|(_, rest)| rest.split_whitespace().next()).expect(start);
    let to: SocketAddr = format!("{}:{}", after("c=IN IP4 "), after("m=image ")).parse().expect("an address");
    let socket = UdpSocket::bind(gateway.rtp_address()).expect("the gateway's port");
    socket.connect(to).expect("a route");
    socket.set_read_timeout(Some(Duration::from_millis(100))).expect("a timeout");
    socket
}

/// Relays datagrams, and drops two consecutive ones out of every ten.
fn relay_with_loss(from: &UdpSocket, to: &UdpSocket, is_over: &AtomicBool) {
    let (mut buffer, mut count, until) = ([0; 2048], 0, Instant::now() + FAX_TIMEOUT);
    while !is_over.load(Ordering::Relaxed) && Instant::now() < until {
        let Ok(len) = from.recv(&mut buffer) else { continue };
        count += 1;
        if count % 10 >= 2 {
            let _ = to.send(&buffer[..len]);
        }
    }
}

#[test]
fn a_t38_fax_survives_20_percent_loss_and_a_session_refresh() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    route_to_fax_step(&demo, &json!({"of": b.number}));
    let (mut called, mut calling) = (Phone::registered(&demo, &a, 1), Phone::registered(&demo, &b, 1));
    send_letter(&demo, &b.number, &a.number);
    let mut sent = called.incoming();
    called.answer(&mut sent, 200, "OK");
    called.await_ack(&sent);
    let mut taken = calling.call("600");
    calling.expect(&mut taken, 200);

    let mut offer = calling.incoming();
    offer.leg = taken.leg.clone();
    let receiver = socket_of(&calling, &offer.invite);
    calling.answer_with(&mut offer, &t38_sdp(&calling));
    called.send_reinvite(&mut sent, &t38_sdp(&called));
    let answer = called.expect(&mut sent, 200);
    let sender = socket_of(&called, &answer);

    let is_over = AtomicBool::new(false);
    std::thread::scope(|scope| {
        scope.spawn(|| relay_with_loss(&sender, &receiver, &is_over));
        scope.spawn(|| relay_with_loss(&receiver, &sender, &is_over));
        assert!(!calling.receives("BYE", Duration::from_secs(10)));
        calling.send_reinvite(&mut taken, &t38_sdp(&calling));
        calling.expect(&mut taken, 200);
        await_letter(&demo, "acme");
        // The receiver confirms the last page only after it has stored the fax.
        let is_confirmed = |node| demo.metric(node, "tandem_faxes_total{result=\"ok\"}") >= Some(1.0);
        eventually(FAX_TIMEOUT, "the confirmation", || (1..=3).any(is_confirmed).then_some(()));
        is_over.store(true, Ordering::Relaxed);
    });
    // Fax machines hang up as soon as the transmission is complete.
    called.bye(&mut sent);
    eventually(SOON, "the fax is not retried", || {
        demo.items(1, "/v1/tenants/acme/appointments").is_empty().then_some(())
    });
}

#[test]
fn a_g711_only_step_rejects_t38_and_keeps_the_call() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    route_to_fax_step(&demo, &json!({"of": b.number, "g711_only": true}));
    let mut machine = Phone::registered(&demo, &a, 1);
    let mut out = machine.call("600");
    machine.expect(&mut out, 200);
    machine.send_reinvite(&mut out, &t38_sdp(&machine));
    machine.expect(&mut out, 488);
    assert_eq!(demo.items(1, "/v1/calls").len(), 1, "the call goes on");
    machine.hang_up(&mut out);
    demo.await_no_calls(&a);
    assert!(demo.items(1, "/v1/tenants/acme/messages").is_empty());
}

/// A `tandem-fax` process on a line that the test clocks. `fax/terminal.c` describes its messages.
struct Terminal {
    process: Child,
    received: u16,
}

impl Terminal {
    fn start(role: &str, folder: &Path) -> Terminal {
        let mut command = Command::new(Path::new(env!("CARGO_BIN_EXE_tandem")).with_file_name("tandem-fax"));
        command.arg(role).arg(folder).stdin(Stdio::piped()).stdout(Stdio::piped());
        Terminal { process: command.spawn().expect("tandem-fax is built"), received: 0 }
    }

    fn write(&mut self, kind: u8, number: u16, body: &[u8]) -> Option<()> {
        let len = u16::try_from(body.len()).ok()?.to_be_bytes();
        self.process
            .stdin
            .as_mut()?
            .write_all(&[&[kind][..], &number.to_be_bytes(), &len, body].concat())
            .ok()
    }

    /// Lets 20 ms pass in which these IFP packets arrive, and returns the packets sent. `None` once the fax is over.
    fn tick(&mut self, packets: &[Vec<u8>]) -> Option<Vec<Vec<u8>>> {
        for packet in packets {
            self.write(b'P', self.received, packet)?;
            self.received += 1;
        }
        self.write(b'T', 14_400, &[])?;
        let mut sent = Vec::new();
        while let (b'P', packet) = self.read()? {
            sent.push(packet);
        }
        Some(sent)
    }

    /// The same for a G.711 call, in which an empty list is silence.
    fn audio(&mut self, frames: &[Vec<u8>]) -> Option<Vec<Vec<u8>>> {
        self.write(b'S', 0, frames.first().map_or(&[0; 320], Vec::as_slice))?;
        Some(vec![self.read()?.1])
    }

    fn read(&mut self) -> Option<(u8, Vec<u8>)> {
        let (output, mut head) = (self.process.stdout.as_mut()?, [0; 5]);
        output.read_exact(&mut head).ok()?;
        let mut body = vec![0; u16::from_be_bytes([head[3], head[4]]).into()];
        output.read_exact(&mut body).ok()?;
        Some((head[0], body))
    }

    fn has_succeeded(mut self) -> bool {
        self.process.wait().expect("an exit status").success()
    }
}

/// Clears the bit for fine resolution in a DIS. `octets` collects the HDLC data of the V.21 packets.
fn withdraw_fine_resolution(packet: &mut [u8], octets: &mut Vec<u8>) {
    let [0xc0, 1, 0x80, _, _, data @ ..] = packet else { return };
    for octet in data {
        if matches!(octets[..], [.., 0xff, 0xc8, 0x01, _]) {
            *octet &= !0x02;
        }
        octets.push(*octet);
    }
}

#[test]
fn a_receiver_without_fine_resolution_gets_standard_resolution() {
    for (has_fine, lines) in [(true, 1_921), (false, 961)] {
        let name = format!("fax-resolution-{}-{has_fine}", std::process::id());
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
        let (from, to) = (folder.join("from"), folder.join("to"));
        [&from, &to].iter().for_each(|folder| std::fs::create_dir_all(folder).expect("a folder"));
        let page = [&b"P4 1728 2000\n"[..], &vec![0xff; 216 * 1_000], &vec![0; 216 * 1_000]].concat();
        std::fs::write(from.join("page-1.pbm"), page).expect("a file");
        let (mut sender, mut receiver) = (Terminal::start("send", &from), Terminal::start("receive", &to));
        let (mut replies, mut octets) = (Vec::new(), Vec::new());
        for _ in 0..10_000 {
            let Some(packets) = sender.tick(&replies) else { break };
            replies = receiver.tick(&packets).unwrap_or_default();
            if !has_fine {
                replies.iter_mut().for_each(|packet| withdraw_fine_resolution(packet, &mut octets));
            }
        }
        assert_eq!([sender, receiver].map(Terminal::has_succeeded), [true; 2], "fine: {has_fine}");
        let pdf = to.join("fax.pdf");
        let text = String::from_utf8_lossy(&std::fs::read(&pdf).expect("a PDF")).into_owned();
        assert!(text.contains(&format!("/Height {lines}/")), "fine: {has_fine}");
        assert_eq!(quarters(&pdf, 1).map(|dark| dark > 0.5), [true, true, false, false]);
        std::fs::remove_dir_all(&folder).expect("the folder is removed");
    }
}

type Line = fn(&mut Terminal, &[Vec<u8>]) -> Option<Vec<Vec<u8>>>;

/// Sends the pages in `folder` over a line that loses these frames in both directions. Returns the number of frames
/// that the fax took, if both machines report success.
fn send_across_gap(folder: &Path, line: Line, gap: Range<usize>) -> Option<usize> {
    let mut machines = [Terminal::start("send", folder), Terminal::start("receive", &folder.join("to"))];
    let mut signal = Vec::new();
    let length = (0..10_000).position(|frame| {
        let [is_over, _] = machines.each_mut().map(|machine| {
            if gap.contains(&frame) {
                machine.received += u16::try_from(signal.len()).expect("a few packets");
                signal.clear();
            }
            let sent = line(machine, &signal);
            signal = sent.clone().unwrap_or_default();
            sent.is_none()
        });
        is_over
    });
    length.filter(|_| machines.map(Terminal::has_succeeded) == [true; 2])
}

#[test]
fn a_fax_survives_a_gap_of_120_ms_at_any_moment() {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("fax-gaps-{}", std::process::id()));
    std::fs::create_dir_all(folder.join("to")).expect("a folder");
    let page = [&b"P4 1728 200\n"[..], &vec![0xff; 216 * 200]].concat();
    std::fs::write(folder.join("page-1.pbm"), page).expect("a file");
    let fatal_gaps = [Terminal::audio as Line, Terminal::tick].map(|line| {
        let length = send_across_gap(&folder, line, 0..0).expect("a fax without a gap");
        let is_fatal = |start: &usize| send_across_gap(&folder, line, *start..start + 6).is_none();
        (0..length).step_by(6).filter(is_fatal).collect::<Vec<_>>()
    });
    assert_eq!(fatal_gaps, [[0; 0]; 2], "the first frame of each gap, over G.711 and over T.38");
    std::fs::remove_dir_all(&folder).expect("the folder is removed");
}
