//! HEP export: to sngrep over UDP, and to the test's own receiver over TCP.

use crate::support::demo::{ChildGuard, Demo};
use crate::support::phone::{Call, Phone};
use crate::support::rtp::RtpEndpoint;
use crate::support::talk::ConnectedCall;
use crate::support::{SOON, eventually};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::Read as _;
use std::net::{Ipv4Addr, SocketAddrV4, TcpListener, TcpStream};
use std::path::Path;
use std::process::Stdio;
use std::sync::{Arc, Mutex};
use std::time::Duration;

const SDES_KEY: &str = "WVNfX19zZW1jdGwgKCkgewkyMjA7fQp9CnVubGVz";

/// The chunks of one packet, by type.
#[derive(Clone)]
struct Packet(BTreeMap<u16, Vec<u8>>);

impl Packet {
    fn read(stream: &mut TcpStream) -> Option<Packet> {
        let number = |bytes: &[u8]| u16::from_be_bytes([bytes[0], bytes[1]]);
        let mut head = [0; 6];
        stream.read_exact(&mut head).ok()?;
        assert_eq!(&head[..4], b"HEP3");
        let mut body = vec![0; usize::from(number(&head[4..])) - 6];
        stream.read_exact(&mut body).ok()?;
        let (mut rest, mut chunks) = (body.as_slice(), BTreeMap::new());
        while !rest.is_empty() {
            let (chunk, after) = rest.split_at(number(&rest[4..]).into());
            chunks.insert(number(&chunk[2..]), chunk[6..].to_vec());
            rest = after;
        }
        Some(Packet(chunks))
    }

    fn text(&self, chunk: u16) -> String {
        String::from_utf8_lossy(self.0.get(&chunk).map_or(&[][..], Vec::as_slice)).into_owned()
    }

    fn payload(&self) -> String {
        self.text(15)
    }

    /// The source and the destination.
    fn route(&self) -> [SocketAddrV4; 2] {
        [(3, 7), (4, 8)].map(|(ip, port)| {
            let ip = Ipv4Addr::from(<[u8; 4]>::try_from(self.0[&ip].as_slice()).unwrap());
            SocketAddrV4::new(ip, u16::from_be_bytes([self.0[&port][0], self.0[&port][1]]))
        })
    }
}

#[derive(Clone, Default)]
struct Receiver(Arc<Mutex<Vec<Packet>>>);

impl Receiver {
    fn listen(at: SocketAddrV4) -> Receiver {
        let (listener, receiver) = (TcpListener::bind(at).unwrap(), Receiver::default());
        let shared = receiver.clone();
        std::thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                let shared = shared.clone();
                std::thread::spawn(move || {
                    while let Some(packet) = Packet::read(&mut stream) {
                        shared.0.lock().unwrap().push(packet);
                    }
                });
            }
        });
        receiver
    }

    #[track_caller]
    fn find(&self, what: &str, fits: impl Fn(&Packet) -> bool) -> Packet {
        eventually(SOON * 2, what, || self.0.lock().unwrap().iter().find(|packet| fits(packet)).cloned())
    }

    /// The SIP message with this beginning in this dialog.
    #[track_caller]
    fn message(&self, start: &str, call: &Call) -> Packet {
        self.find(start, |packet| {
            packet.payload().starts_with(start) && packet.payload().contains(&call.leg.call_id)
        })
    }
}

fn last_error(demo: &Demo) -> Value {
    demo.items(1, "/v1/hep-collectors")[0]["last_error"].clone()
}

/// The source, destination and payload of each UDP packet in a pcap file with Ethernet frames.
fn frames(pcap: &[u8]) -> Vec<([SocketAddrV4; 2], String)> {
    let (mut rest, mut found) = (pcap.get(24..).unwrap_or_default(), Vec::new());
    while let Some(length) =
        rest.get(8..12).map(|bytes| u32::from_ne_bytes(bytes.try_into().unwrap()) as usize)
    {
        let Some(ip) = rest.get(16 + 14..16 + length) else { break };
        let address = |at: usize, port: usize| {
            let host = Ipv4Addr::new(ip[at], ip[at + 1], ip[at + 2], ip[at + 3]);
            SocketAddrV4::new(host, u16::from_be_bytes([ip[port], ip[port + 1]]))
        };
        found.push(([address(12, 20), address(16, 22)], String::from_utf8_lossy(&ip[28..]).into_owned()));
        rest = &rest[16 + length..];
    }
    found
}

#[test]
fn sngrep_gets_both_legs_of_a_call_with_their_true_addresses() {
    let demo = Demo::start();
    let (at, file) = (SocketAddrV4::new(demo.host(), 9060), demo.dir.join("sngrep.pcap"));
    demo.apply(&json!({"hep_collectors": [{"name": "sngrep", "address": at.to_string()}]}));
    demo.await_applied();
    let mut probe = Phone::registered(&demo, &demo.account(), 1);
    let refusal = eventually(SOON, "the error", || last_error(&demo).as_str().map(str::to_owned));
    assert!(refusal.starts_with("node n1: Connection refused"), "{refusal}");

    let arguments = ["-F", "-N", "-q", "-L", &format!("udp:{at}"), "-O", &file.to_string_lossy()];
    let _sngrep = ChildGuard::start(Path::new("sngrep"), &arguments, Stdio::null(), Stdio::inherit());
    eventually(SOON * 2, "the error ends", || {
        probe.register();
        last_error(&demo).is_null().then_some(())
    });
    let mut call = ConnectedCall::begin(&demo, (1, 2));
    call.hang_up();
    let (caller, callee) = ([call.caller.local, demo.sip(1)], [demo.sip(2), call.callee.local]);
    for ([from, to], id) in [(caller, &call.out.leg.call_id), (callee, &call.inc.leg.call_id)] {
        for (start, route) in [("INVITE ", [from, to]), ("SIP/2.0 200", [to, from]), ("BYE ", [from, to])] {
            eventually(SOON, &format!("{start} on {route:?}"), || {
                let captured = frames(&std::fs::read(&file).ok()?);
                captured
                    .into_iter()
                    .find(|(on, text)| *on == route && text.starts_with(start) && text.contains(id))
            });
        }
    }
}

#[test]
fn a_tcp_collector_gets_what_it_missed_and_all_transports_with_correlation_and_without_secrets() {
    let demo = Demo::start();
    let at = SocketAddrV4::new(demo.host(), 9060);
    demo.apply(&json!({"hep_collectors": [{"name": "homer", "address": at.to_string(), "transport": "tcp",
        "password": "hep-key", "agent_id": 2001, "skip_methods": ["OPTIONS"]}]}));
    demo.await_applied();
    assert!(!demo.get(1, "/v1/hep-collectors/homer").unwrap().1.contains("hep-key"));

    // The collector is down, and the call works.
    let mut call = ConnectedCall::begin(&demo, (1, 2));
    eventually(SOON, "the error", || {
        last_error(&demo).as_str()?.contains("Connection refused").then_some(())
    });
    let receiver = Receiver::listen(at);
    let (first, second) = (receiver.message("INVITE ", &call.out), receiver.message("INVITE ", &call.inc));
    assert_eq!((first.route(), first.text(19)), ([call.caller.local, demo.sip(1)], "n1".to_owned()));
    assert_eq!((second.route(), second.text(19)), ([demo.sip(2), call.callee.local], "n2".to_owned()));
    assert_eq!(
        (first.text(14), &first.0[&12], first.0[&2][0]),
        ("hep-key".to_owned(), &vec![0, 0, 7, 209], 17)
    );
    for packet in [first, second, receiver.message("SIP/2.0 200", &call.inc)] {
        assert_eq!(packet.text(17), call.out.leg.call_id, "{}", packet.payload());
    }
    eventually(SOON, "the error ends", || last_error(&demo).is_null().then_some(()));

    let audio = RtpEndpoint::new(call.callee.rtp_address(), Call::rtp_address_of(&call.inc.invite));
    let report = eventually(SOON * 2, "an RTCP report on the callee's leg", || {
        audio.send_for(Duration::from_millis(200));
        let packets = receiver.0.lock().unwrap();
        packets.iter().find(|packet| packet.0[&11] == [5] && packet.text(17) == call.inc.leg.call_id).cloned()
    });
    assert!(serde_json::from_str::<Value>(&report.payload()).unwrap()["report_blocks"].is_array());
    assert_eq!(report.route()[1].ip(), call.callee.local.ip());

    let offer =
        format!("{}a=crypto:1 AES_CM_128_HMAC_SHA1_80 inline:{SDES_KEY}\r\n", call.caller.sdp("sendrecv"));
    call.caller.send_reinvite(&mut call.out, &offer);
    receiver.find("the masked key", |packet| {
        packet.payload().contains(&format!("inline:{}\r\n", "X".repeat(40)))
    });

    let over_tcp = Phone::over_tcp(&demo, &demo.account(), 3);
    let over_websocket = Phone::over_websocket(&demo, &demo.account(), 3, |tcp| Box::new(tcp));
    for (mut phone, via, port) in [(over_tcp, "SIP/2.0/TCP", 5060), (over_websocket, "SIP/2.0/WS", 8080)] {
        phone.register();
        let has =
            |packet: &Packet, part: &str| packet.payload().contains(via) && packet.payload().contains(part);
        let request = receiver.find(via, |packet| has(packet, "response=\"XXXXXXXX"));
        let response = receiver.find(via, |packet| has(packet, "SIP/2.0 200"));
        assert_eq!((request.0[&2][0], request.route()[1]), (6, SocketAddrV4::new(*demo.sip(3).ip(), port)));
        assert_eq!(response.route()[1], request.route()[0]);
    }
    assert!(receiver.0.lock().unwrap().iter().all(|packet| !packet.payload().contains(SDES_KEY)));
}
