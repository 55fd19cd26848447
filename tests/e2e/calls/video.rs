//! Video and T.38 passthrough, across a takeover and a transfer.

use crate::support::demo::Demo;
use crate::support::phone::{Call, Phone};
use crate::support::talk::ConnectedCall;
use crate::support::{SOON, eventually};
use std::net::{SocketAddrV4, UdpSocket};
use std::time::Duration;
use tandem_test_phones::message::tag_of;

const VIDEO: &str = "m=video 40002 RTP/AVP 96\r\na=rtpmap:96 H264/90000\r\n";

/// A media socket of the phone in addition to its audio socket.
fn socket(phone: &Phone, port: u16) -> UdpSocket {
    let socket =
        UdpSocket::bind(SocketAddrV4::new(*phone.rtp_address().ip(), port)).expect("a media address");
    socket.set_read_timeout(Some(Duration::from_secs(5))).expect("a timeout");
    socket
}

fn video_sdp(phone: &Phone) -> String {
    phone.sdp("sendrecv") + VIDEO
}

fn t38_sdp(phone: &Phone) -> String {
    let sdp = phone.sdp("sendrecv");
    let (session, _) = sdp.split_once("m=audio").expect("an audio line");
    format!("{session}m=audio 0 RTP/AVP 8\r\nm=image 40000 udptl t38\r\na=T38FaxVersion:0\r\n")
}

/// Tandem's address for the media line of this kind in an SDP body.
fn media_address(text: &str, kind: &str) -> SocketAddrV4 {
    let word = |of: &str, nth| text.split(of).nth(1).and_then(|rest| rest.split_whitespace().nth(nth));
    let host = word("c=IN IP4", 0).and_then(|host| host.parse().ok());
    let port = word(&format!("m={kind}"), 0).and_then(|port| port.parse().ok()).unwrap_or(0);
    assert_ne!(port, 0, "no {kind}: {text}");
    SocketAddrV4::new(host.expect("an address"), port)
}

/// Sends a datagram, and returns what the other side receives.
fn relay(from: &UdpSocket, to: SocketAddrV4, at: &UdpSocket, datagram: &[u8]) -> Vec<u8> {
    let mut buffer = [0; 256];
    from.send_to(datagram, to).expect("it is sent");
    let length = at.recv(&mut buffer).expect("the datagram is relayed");
    buffer.into_iter().take(length).collect()
}

/// An RTP packet with payload type 96.
fn video_packet(sequence: u8) -> Vec<u8> {
    [&[0x80, 96, 0, sequence, 0, 0, 0, sequence, 0, 0, 0, 9][..], b"a picture"].concat()
}

/// Runs an offer/answer exchange between the phones. Returns the address that each one must send to.
fn negotiate(
    one: &mut Phone,
    call: &mut Call,
    other: &mut Phone,
    to: &mut Call,
    kind: &str,
    make_sdp: fn(&Phone) -> String,
) -> [SocketAddrV4; 2] {
    one.send_reinvite(call, &make_sdp(one));
    let mut again = other.incoming();
    again.leg = to.leg.clone();
    let sdp = make_sdp(other);
    other.answer_with(&mut again, &sdp);
    let answer = one.expect(call, 200);
    other.await_ack(&again);
    [media_address(&answer.body, kind), media_address(&again.invite.body, kind)]
}

#[test]
fn video_and_t38_are_relayed_across_a_takeover() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    let (ann, ben) = (Phone::registered(&demo, &a, 1), Phone::registered(&demo, &b, 2));
    demo.await_registrations(1, &b, 1);
    let ConnectedCall { caller: mut ann, mut out, callee: mut ben, mut inc, .. } =
        ConnectedCall::between(ann, ben);
    ben.await_ack(&inc);
    let [to_ben, to_ann] = negotiate(&mut ann, &mut out, &mut ben, &mut inc, "video", video_sdp);
    let (anns, bens) = (socket(&ann, 40_002), socket(&ben, 40_002));
    let heard = relay(&anns, to_ben, &bens, &video_packet(1));
    assert_eq!((heard.get(1), heard.get(12..)), (Some(&96), Some(&b"a picture"[..])));
    relay(&bens, to_ann, &anns, &video_packet(1));

    demo.kill(1);
    ann.set_server(demo.sip(2));
    let [to_ben, to_ann] = [(&mut ann, &mut out), (&mut ben, &mut inc)].map(|(phone, call)| {
        let mut again = phone.incoming();
        again.leg = call.leg.clone();
        let sdp = video_sdp(phone);
        phone.answer_with(&mut again, &sdp);
        phone.await_ack(&again);
        call.leg.refresh(&again.invite);
        media_address(&again.invite.body, "video")
    });
    relay(&anns, to_ben, &bens, &video_packet(2));
    relay(&bens, to_ann, &anns, &video_packet(2));

    let [to_ann, to_ben] = negotiate(&mut ben, &mut inc, &mut ann, &mut out, "image", t38_sdp);
    let (anns, bens) = (socket(&ann, 40_000), socket(&ben, 40_000));
    let datagram = [0, 0, 1, 0xc0, 0];
    assert_eq!(relay(&anns, to_ben, &bens, &datagram), datagram);
    assert_eq!(relay(&bens, to_ann, &anns, &datagram), datagram);
    assert_eq!(ben.bye(&mut inc).status(), Some(200));
    assert!(ann.receives("BYE", Duration::from_secs(5)));
}

/// Accepts re-INVITEs until one offers video, and returns Tandem's address for it.
fn await_video_offer(phone: &mut Phone, call: &Call) -> SocketAddrV4 {
    loop {
        let mut again = phone.incoming();
        again.leg = call.leg.clone();
        let has_video = !again.invite.body.contains("m=video 0 ");
        phone.further_media = if has_video { VIDEO } else { "m=video 0 RTP/AVP 96\r\n" };
        phone.answer(&mut again, 200, "OK");
        phone.await_ack(&again);
        if has_video {
            return media_address(&again.invite.body, "video");
        }
    }
}

#[test]
fn video_follows_a_semi_attended_transfer() {
    let demo = Demo::start();
    let [mut ann, mut ben, mut carla] = [1, 2, 3].map(|node| {
        let mut phone = Phone::registered(&demo, &demo.account(), node);
        phone.further_media = VIDEO;
        phone
    });
    let mut out = ann.call(&ben.account.number);
    let mut inc = ben.incoming();
    ben.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    ben.await_ack(&inc);

    let mut consultation = ben.call(&carla.account.number);
    let mut ring = carla.ring_incoming();
    let ringing = ben.await_response(&mut consultation, 180);
    let theirs = ringing.get("To").and_then(tag_of).expect("Tandem's tag");
    let (call_id, ours) = (consultation.leg.call_id.replace('@', "%40"), consultation.leg.tag());
    let replaces = format!("{call_id}%3Bto-tag%3D{theirs}%3Bfrom-tag%3D{ours}");
    let target = format!("<sip:{}@{}?Replaces={replaces}>", carla.account.number, ben.account.domain);
    ben.refer(&mut inc, &target);
    ben.expect(&mut consultation, 487);
    carla.answer(&mut ring, 200, "OK");
    carla.await_ack(&ring);

    let (to_carla, to_ann) = (await_video_offer(&mut ann, &out), media_address(&ring.invite.body, "video"));
    let (anns, carlas) = (socket(&ann, 40_002), socket(&carla, 40_002));
    for (from, to, at) in [(&anns, to_carla, &carlas), (&carlas, to_ann, &anns)] {
        // The consultation call gets Ann's answer after her own call has committed it.
        at.set_read_timeout(Some(Duration::from_millis(100))).expect("a timeout");
        let sequence = std::cell::Cell::new(0_u8);
        eventually(SOON, "video", || {
            from.send_to(&video_packet(sequence.replace(sequence.get().wrapping_add(1))), to).ok()?;
            let mut buffer = [0; 256];
            let length = at.recv(&mut buffer).ok()?;
            buffer.get(..length)?.ends_with(b"a picture").then_some(())
        });
    }
}
