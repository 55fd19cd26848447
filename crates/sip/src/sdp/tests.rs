use super::relay::{LocalMedia, align_answer, rewrite};
use super::*;

const OFFER: &str = "v=0\r\n\
    o=ann 99999999999999999999999 4 IN IP4 10.0.0.1\r\n\
    s=call\r\n\
    i=not kept\r\n\
    c=IN IP4 10.0.0.1/127\r\n\
    b=AS:80\r\n\
    t=0 0\r\n\
    a=sendonly\r\n\
    a=ice-lite\r\n\
    a=tool:phone\r\n\
    m=audio 40000 RTP/AVP 8 0 111 101 13\r\n\
    a=rtpmap:111 opus/48000/2\r\n\
    a=fmtp:111 useinbandfec=1\r\n\
    a=rtpmap:101 telephone-event/8000\r\n\
    a=fmtp:101 0-16\r\n\
    a=ptime:20\r\n\
    a=rtcp:40005 IN IP4 10.0.0.1\r\n\
    a=candidate:1 1 UDP 1 10.0.0.1 40000 typ host\r\n\
    m=video 40002 RTP/AVP 96\r\n\
    c=IN IP6 2001:db8::1\r\n\
    a=rtpmap:96 H264/90000\r\n\
    m=audio 40004 RTP/SAVP 8\r\n\
    a=crypto:1 AES_CM_128_HMAC_SHA1_80 inline:x\r\n";

fn offer() -> Sdp {
    Sdp::parse(OFFER).unwrap()
}

#[test]
fn every_field_is_parsed() {
    let sdp = offer();
    assert_eq!((sdp.origin.username.as_str(), sdp.origin.version), ("ann", 4));
    let audio = sdp.audio().unwrap();
    assert_eq!(sdp.destination(audio), Some(("10.0.0.1", 40000)));
    assert_eq!(sdp.destination(&sdp.media[1]), Some(("2001:db8::1", 40002)));
    assert_eq!((sdp.direction(audio), sdp.is_hold()), (Direction::SendOnly, true));
    assert_eq!(
        (audio.ptime_ms(), audio.rtcp_port(), audio.telephone_event()),
        (Some(20), Some(40005), Some(101))
    );
    let labels: Vec<_> = audio.codecs().iter().map(Codec::label).collect();
    assert_eq!(labels, ["PCMA/8000", "PCMU/8000", "OPUS/48000/2", "TELEPHONE-EVENT/8000", "CN/8000"]);
    assert_eq!(audio.codec(111).unwrap().fmtp.as_deref(), Some("useinbandfec=1"));
    assert_eq!(audio.primary_codec().unwrap().label(), "PCMA/8000");
}

#[test]
fn sdp_round_trips_except_for_dropped_lines() {
    let written = offer().to_string();
    assert_eq!(written, OFFER.replace("i=not kept\r\n", "").replace("/127", ""));
    assert_eq!(Sdp::parse(&written).unwrap(), offer());
}

#[test]
fn the_relay_replaces_the_remote_address_and_ports() {
    let ours = LocalMedia {
        session_id: 5,
        version: 9,
        address: "192.0.2.1",
        ports: &[Some(20000), None, Some(20004)],
    };
    assert_eq!(
        rewrite(&offer(), &ours).to_string(),
        "v=0\r\no=- 5 9 IN IP4 192.0.2.1\r\ns=-\r\nc=IN IP4 192.0.2.1\r\nb=AS:80\r\nt=0 0\r\na=tool:phone\r\n\
         m=audio 20000 RTP/AVP 8 0 111 101 13\r\na=rtpmap:111 opus/48000/2\r\na=fmtp:111 useinbandfec=1\r\n\
         a=rtpmap:101 telephone-event/8000\r\na=fmtp:101 0-16\r\na=ptime:20\r\na=sendonly\r\n\
         m=video 0 RTP/AVP 96\r\nm=audio 0 RTP/SAVP 8\r\n"
    );
    assert_eq!(
        (relay::main_line(&offer()), relay::extra_streams(&offer())),
        (Some(0), vec![("video".to_owned(), 0)])
    );
    let video = rewrite(&offer(), &LocalMedia { ports: &[Some(20000), Some(20002)], ..ours.clone() });
    assert_eq!(
        (video.media[1].port, video.destination(&video.media[1])),
        (20002, Some(("192.0.2.1", 20002)))
    );
    let refused = rewrite(&offer(), &LocalMedia { ports: &[], ..ours });
    assert_eq!(refused.media[0].port, 0);
}

#[test]
fn hold_by_address_is_hold_and_is_relayed_as_sendonly() {
    let old = OFFER.replace("a=sendonly\r\n", "").replace("c=IN IP4 10.0.0.1/127", "c=IN IP4 0.0.0.0");
    let sdp = Sdp::parse(&old).unwrap();
    assert!(sdp.is_hold());
    let ours = LocalMedia { session_id: 1, version: 1, address: "::1", ports: &[Some(2)] };
    let relayed = rewrite(&sdp, &ours);
    assert_eq!(relayed.direction(&relayed.media[0]), Direction::SendOnly);
    assert!(relayed.to_string().contains("c=IN IP6 ::1\r\n"));
    assert!(!Sdp::parse(&OFFER.replace("a=sendonly\r\n", "")).unwrap().is_hold());
}

#[test]
fn t38_replaces_audio_as_the_main_line() {
    let fax = "m=audio 0 RTP/AVP 8\r\nm=image 4002 udptl t38\r\na=T38FaxVersion:0\r\n\
        a=T38FaxUdpEC:t38UDPRedundancy\r\n";
    let sdp =
        Sdp::parse(&format!("v=0\r\no=- 1 1 IN IP4 10.0.0.1\r\ns=-\r\nc=IN IP4 10.0.0.1\r\nt=0 0\r\n{fax}"))
            .unwrap();
    assert_eq!((relay::main_line(&sdp), relay::extra_streams(&sdp).len()), (Some(1), 0));
    let ours = LocalMedia { session_id: 1, version: 1, address: "192.0.2.1", ports: &[None, Some(20000)] };
    let rewritten = rewrite(&sdp, &ours).to_string();
    assert!(rewritten.ends_with(&fax.replace("4002", "20000")), "{rewritten}");
}

#[test]
fn an_answer_has_the_lines_of_its_offer() {
    let mut answer = offer();
    answer.media.truncate(1);
    let answer = align_answer(answer, &offer());
    let lines: Vec<_> = answer.media.iter().map(|m| (m.kind.as_str(), m.port)).collect();
    assert_eq!(lines, [("audio", 40000), ("video", 0), ("audio", 0)]);
}

#[test]
fn a_new_offer_keeps_the_previous_lines_in_order() {
    let with_lines = |lines: &str| {
        let text = format!("v=0\r\no=- 1 1 IN IP4 10.0.0.1\r\ns=-\r\nc=IN IP4 10.0.0.1\r\nt=0 0\r\n{lines}");
        Sdp::parse(&text).unwrap()
    };
    let last = with_lines("m=video 0 RTP/AVP 96\r\nm=audio 2 RTP/AVP 8\r\n");
    let lines = |offer: &str| {
        let offer = relay::align_offer(with_lines(offer), &last);
        offer.media.iter().map(|line| format!("{} {}", line.kind, line.port)).collect::<Vec<_>>()
    };
    assert_eq!(lines("m=audio 4 RTP/AVP 8\r\n"), ["video 0", "audio 4"]);
    let more = lines("m=audio 4 RTP/AVP 8\r\nm=text 8 RTP/AVP 98\r\nm=video 6 RTP/AVP 96\r\n");
    assert_eq!(more, ["video 6", "audio 4", "text 8"]);
}

#[test]
fn generated_sdp_is_complete() {
    let mut sdp = Sdp::new(1, 2, "192.0.2.1");
    let pcma = Codec { payload_type: 8, name: "PCMA".into(), clock_rate: 8000, channels: 1, fmtp: None };
    sdp.media.push(Media::audio(20000, &[pcma]));
    assert_eq!(
        sdp.to_string(),
        "v=0\r\no=- 1 2 IN IP4 192.0.2.1\r\ns=-\r\nc=IN IP4 192.0.2.1\r\nt=0 0\r\n\
         m=audio 20000 RTP/AVP 8\r\na=rtpmap:8 PCMA/8000\r\n"
    );
    assert_eq!(Direction::SendOnly.reversed(), Direction::RecvOnly);
}

#[test]
fn codecs_are_filtered_and_ordered_by_preference() {
    let mut sdp = Sdp::parse(
        "v=0\r\no=- 1 1 IN IP4 192.0.2.1\r\ns=-\r\nt=0 0\r\nm=audio 4000 RTP/AVP 9 0 8 101\r\n\
         a=rtpmap:101 telephone-event/8000\r\n",
    )
    .unwrap();
    let line = &mut sdp.media[0];
    assert!(!line.keep_codecs(&["G729".into()]) && line.formats.len() == 4, "it has none of them");
    assert!(line.keep_codecs(&["pcma".into(), "PCMU".into()]));
    assert_eq!(line.formats, ["8", "0", "101"]);
}

#[test]
fn invalid_sdp_gives_a_specific_error() {
    let error = |from: &str, to: &str| Sdp::parse(&OFFER.replace(from, to)).unwrap_err();
    assert_eq!(error("v=0", "v=1"), SdpError::Version);
    assert_eq!(error("o=ann", "o=x y z ann"), SdpError::Origin);
    assert_eq!(error("c=IN IP4 10.0.0.1/127", "c=IN"), SdpError::Connection);
    assert_eq!(error("c=IN IP4 10.0.0.1/127", "c=IN IP4 /127"), SdpError::Connection);
    assert_eq!(error("m=audio 40000", "m=audio 99999"), SdpError::Media);
    assert_eq!(error("i=not kept", "not kept"), SdpError::Line);
    assert_eq!(error("s=call", "s=ca\rll"), SdpError::Line);
    assert_eq!(Sdp::parse(&OFFER.repeat(2)).unwrap().media.len(), 6);
    assert_eq!(
        Sdp::parse(&format!("{OFFER}{}", "m=audio 1 RTP/AVP 0\r\n".repeat(16))),
        Err(SdpError::TooLong)
    );
    assert_eq!(Sdp::parse(&format!("{OFFER}{}", "a=x\r\n".repeat(600))), Err(SdpError::TooLong));
    assert_eq!(Sdp::parse(""), Err(SdpError::Version));
}

#[test]
fn an_answer_adopts_the_offers_dynamic_payload_types_unless_they_collide() {
    let adopted = |formats: &str| {
        let text = format!(
            "v=0\r\no=bob 1 1 IN IP4 10.0.0.2\r\ns=-\r\nc=IN IP4 10.0.0.2\r\nt=0 0\r\n\
             m=audio 5000 RTP/AVP {formats}\r\n\
             a=rtpmap:96 telephone-event/8000\r\na=fmtp:96 0-15\r\na=rtpmap:101 iLBC/8000\r\n"
        );
        let mut line = Sdp::parse(&text).unwrap().media.remove(0);
        line.adopt_payload_types(offer().audio().unwrap());
        line
    };
    let line = adopted("8 96");
    assert_eq!(line.formats, ["8", "101"]);
    assert_eq!((line.telephone_event(), line.attribute("fmtp")), (Some(101), Some("101 0-15")));
    assert_eq!(adopted("8 96 101").formats, ["8", "96", "101"]);
}

fn session_with(lines: &str) -> String {
    format!("v=0\r\no=- 1 1 IN IP4 192.0.2.1\r\ns=-\r\nt=0 0\r\n{lines}")
}

#[test]
fn the_check_for_a_main_line_agrees_with_the_parser() {
    for (lines, expected) in [
        ("m=audio 4000 RTP/AVP 0\r\na=sendrecv\r\n", true),
        ("m=image 4000 udptl t38\r\n", true),
        ("m=audio 0 RTP/AVP 0\r\n", false),
        ("m=video 4000 RTP/AVP 31\r\n", false),
        ("m=audio 4000 RTP/AVP 0\r\nc=nonsense\r\n", false),
        ("m=audio 4000 RTP/AVP 0\r\nab=c\r\n", false),
        ("m=audio 4000 RTP/AVP 0\r\n==c\r\n", false),
    ] {
        let text = session_with(lines);
        assert_eq!(Sdp::has_main_line(&text), expected, "{lines}");
        assert_eq!(Sdp::parse(&text).is_ok_and(|sdp| super::relay::main_line(&sdp).is_some()), expected);
    }
}

#[test]
fn codecs_are_matched_by_encoding_under_any_payload_type() {
    let line = |formats: &str, opus: u8| {
        let lines = format!("m=audio 4000 RTP/AVP {formats}\r\na=rtpmap:{opus} opus/48000/2\r\n");
        Sdp::parse(&session_with(&lines)).unwrap().media.remove(0)
    };
    let ours = line("13 0 96", 96);
    assert!(!ours.is_renumbered_in(&ours));
    assert!(!ours.is_renumbered_in(&line("96", 96)));
    assert!(ours.is_renumbered_in(&line("13 111", 111)));
    assert_eq!(ours.first_codec_shared_with(&line("13 111", 111)), ours.codec(96));
    assert_eq!(ours.first_codec_shared_with(&line("13 8", 111)), None);
    assert_eq!([0, 96, 97].map(|number| ours.clock_rate(number)), [Some(8000), Some(48000), None]);
}

#[test]
fn each_spelling_of_the_null_address_is_a_hold() {
    let is_hold = |address: &str| {
        let text = format!(
            "v=0\r\no=- 1 1 IN IP6 2001:db8::1\r\ns=-\r\nc=IN IP6 {address}\r\nt=0 0\r\nm=audio 4000 RTP/AVP 8\r\n"
        );
        Sdp::parse(&text).unwrap().is_hold()
    };
    assert_eq!(
        ["::", "::0", "0:0:0:0:0:0:0:0", "0000::", "::1"].map(is_hold),
        [true, true, true, true, false]
    );
}
