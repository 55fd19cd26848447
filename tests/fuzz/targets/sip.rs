//! Parses the input as a SIP datagram and as a TCP stream. A response must match its request.
#![no_main]

use std::hint::black_box;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use bytes::Bytes;
use libfuzzer_sys::fuzz_target;
use tandem_sip::digest::{Credentials, ServerChallenge};
use tandem_sip::framing::{Frame, Framer};
use tandem_sip::message::refuse_malformed;
use tandem_sip::{Dialog, Header, Message, Method, ResponseBuilder, Uri};

const SOURCE: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1)), 5060);
/// The size of the reads in which a stream arrives.
const READ_SIZE: usize = 61;

fuzz_target!(|input: &[u8]| {
    receive(Bytes::copy_from_slice(input));
    receive_stream(input);
});

fn receive_stream(input: &[u8]) {
    let mut framer = Framer::new();
    for read in input.chunks(READ_SIZE) {
        framer.push(read);
        loop {
            match framer.next() {
                Ok(Some(Frame::Message(bytes))) => receive(bytes),
                Ok(Some(Frame::Ping | Frame::Pong)) => {}
                Ok(None) => break,
                Err(_) => return framer.take_unframed().into_iter().for_each(receive),
            }
        }
    }
}

fn receive(bytes: Bytes) {
    match Message::parse(bytes.clone()) {
        Ok(message) => {
            read_fields(&message);
            respond(&message.with_received(SOURCE));
        }
        Err(error) => drop(black_box(refuse_malformed(&bytes, error, SOURCE, "Tandem"))),
    }
}

fn read_fields(message: &Message) {
    let (from, to, via) = (message.from(), message.to(), message.via_top());
    let _ = black_box((from.tag(), to.display_text(), to.parse_uri(), via.has_magic_cookie()));
    let _ = black_box((message.contacts(), message.expires(), message.routes(Header::RecordRoute).count()));
    let _ = black_box((message.body_of("application/sdp"), Uri::parse(message.request_uri())));
    for (_, value) in message.all_headers() {
        let _ = black_box((Credentials::parse(value), ServerChallenge::parse(value)));
    }
}

fn respond(request: &Message) {
    if !request.is_request() {
        return;
    }
    let _ = black_box(Dialog::uas(request, "tag").map(|mut dialog| dialog.request(Method::Bye).build()));
    if let Ok(response) = ResponseBuilder::to(request, 200, "tag").build() {
        assert_eq!((response.call_id(), response.cseq()), (request.call_id(), request.cseq()));
    }
}
