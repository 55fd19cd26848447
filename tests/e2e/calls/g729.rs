//! Tandem cannot encode G.729, and relays it between parties that have it.

use std::net::{SocketAddrV4, UdpSocket};
use std::time::Duration;

use crate::support::demo::Demo;
use crate::support::phone::{Call, Phone};
use crate::support::{SOON, eventually};

const G729: u8 = 18;
/// The payload of a packet with two frames.
const FRAMES: [u8; 20] = *b"frame one.frame two.";

/// Sends packets to a phone's port at the node, until one reaches the other phone unchanged.
#[track_caller]
fn await_relayed(from: &UdpSocket, relay: SocketAddrV4, to: &UdpSocket) {
    to.set_read_timeout(Some(Duration::from_millis(20))).expect("a timeout");
    let (mut sequence, mut buffer) = (0_u16, [0_u8; 2_048]);
    eventually(SOON, "a G.729 packet", || {
        sequence += 1;
        let timestamp = (u32::from(sequence) * 160).to_be_bytes();
        let packet = [&[0x80, G729][..], &sequence.to_be_bytes(), &timestamp, b"ssrc", &FRAMES].concat();
        from.send_to(&packet, relay).expect("RTP is sent");
        let length = to.recv(&mut buffer).ok()?;
        (buffer[1] & 0x7f == G729 && buffer.get(12..length)? == FRAMES).then_some(())
    });
}

/// Checks the audio in both directions. Each phone comes with its port at the node.
#[track_caller]
fn exchange_audio(ends: [(&Phone, SocketAddrV4); 2]) {
    let [(one, first_relay), (other, second_relay)] =
        ends.map(|(phone, relay)| (UdpSocket::bind(phone.rtp_address()).expect("the RTP port"), relay));
    await_relayed(&one, first_relay, &other);
    await_relayed(&other, second_relay, &one);
}

#[test]
fn g729_is_relayed_before_and_after_a_transfer() {
    let demo = Demo::start();
    let [mut ann, mut ben, mut carla] = [1, 2, 3].map(|node| {
        let mut phone = Phone::registered(&demo, &demo.account(), node);
        phone.has_only_g729 = true;
        phone
    });
    let mut out = ann.call(&ben.account.number);
    let mut inc = ben.incoming();
    ben.answer(&mut inc, 200, "OK");
    let answer = ann.expect(&mut out, 200);
    ben.await_ack(&inc);
    for sdp in [&inc.invite.body, &answer.body] {
        assert!(sdp.contains(" RTP/AVP 18 101\r\n") && sdp.contains("a=fmtp:18 annexb=no"), "{sdp}");
    }
    let anns_relay = Call::rtp_address_of(&answer);
    exchange_audio([(&ann, anns_relay), (&ben, Call::rtp_address_of(&inc.invite))]);

    ben.refer(&mut inc, &format!("<sip:{}@{}>", carla.account.number, carla.account.domain));
    let mut ring = carla.incoming();
    carla.answer(&mut ring, 200, "OK");
    ben.await_refer_notify("SIP/2.0 200 ");
    carla.await_ack(&ring);
    exchange_audio([(&ann, anns_relay), (&carla, Call::rtp_address_of(&ring.invite))]);
}
