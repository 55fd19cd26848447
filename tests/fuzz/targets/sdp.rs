//! Parses the input as SDP. An accepted description and its relayed form must parse again unchanged.
#![no_main]

use std::hint::black_box;

use libfuzzer_sys::fuzz_target;
use tandem_sip::sdp::relay::{LocalMedia, rewrite};
use tandem_sip::sdp::t38::T38Params;
use tandem_sip::sdp::{Media, Sdp, crypto, own};

fuzz_target!(|input: &[u8]| receive(&String::from_utf8_lossy(input)));

fn receive(text: &str) {
    let _ = black_box(crypto::to_wire(&crypto::to_internal(text)).len());
    let Ok(sdp) = Sdp::parse(text) else { return };
    let ours = LocalMedia { session_id: 1, version: 2, address: "192.0.2.1", ports: &[Some(2), Some(4)] };
    let relayed = rewrite(&sdp, &ours);
    assert_eq!(relayed.media.len(), sdp.media.len());
    for one in [&sdp, &relayed] {
        assert_eq!(Sdp::parse(&one.to_string()).ok().as_ref(), Some(one));
    }
    let _ = black_box((sdp.is_hold(), own::answer(&sdp, &ours, own::Preference::Theirs)));
    sdp.media.iter().for_each(read_attributes);
}

fn read_attributes(line: &Media) {
    let _ = black_box((line.codecs(), line.primary_codec(), line.telephone_event(), line.receive_ptime_ms()));
    let _ = black_box((line.rtcp_port(), line.cryptos().count(), T38Params::of(line)));
    let _ = black_box((line.is_webrtc(), line.ice_ufrag(), line.has_certificate(&[0; 32])));
}
