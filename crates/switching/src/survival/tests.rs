use tandem_state::LegId;

use super::*;
use crate::fixture::flow;

fn request(method: &str, branch: u32, to_tag: &str) -> Message {
    let tag = if to_tag.is_empty() { String::new() } else { format!(";tag={to_tag}") };
    let text = format!(
        "{method} sip:102@acme.example SIP/2.0\r\nVia: SIP/2.0/UDP 192.0.2.1;branch=z9hG4bK{branch}\r\n\
         From: <sip:101@acme.example>;tag=a\r\nTo: <sip:102@acme.example>{tag}\r\nCall-ID: c{branch}\r\n\
         CSeq: 1 {method}\r\nContent-Length: 0\r\n\r\n"
    );
    Message::parse(text.into()).unwrap()
}

fn is_for_copy(sorter: &mut Sorter, message: &Message, is_surviving: bool) -> bool {
    sorter.is_for_copy((&flow(0), message), is_surviving, || false)
}

#[test]
fn a_dialog_stays_on_its_side_whether_the_mode_is_on_or_not() {
    let dialog = |node: u128| DialogId((node << 64) | 0xb0);
    for (dialog, is_own) in [(dialog(1).lone(), true), (dialog(1), false), (dialog(2).lone(), false)] {
        let bye = request("BYE", 1, &LegId(dialog.0).to_string());
        for is_surviving in [false, true] {
            assert_eq!(is_for_copy(&mut Sorter::new(NodeId(1)), &bye, is_surviving), is_own, "{dialog:?}");
        }
    }
}

#[test]
fn a_cancel_and_a_retransmission_follow_their_invite_when_the_mode_changes() {
    let sorter = &mut Sorter::new(NodeId(1));
    assert!(!is_for_copy(sorter, &request("INVITE", 1, ""), false));
    assert!(is_for_copy(sorter, &request("INVITE", 2, ""), true));
    assert!(!is_for_copy(sorter, &request("CANCEL", 1, ""), true));
    assert!(["INVITE", "CANCEL"].iter().all(|method| is_for_copy(sorter, &request(method, 2, ""), false)));
}

#[test]
fn outside_the_mode_the_copy_takes_only_callbacks() {
    let sorter = &mut Sorter::new(NodeId(1));
    assert!(sorter.is_for_copy((&flow(0), &request("INVITE", 1, "")), false, || true));
    assert!(!sorter.is_for_copy((&flow(0), &request("REGISTER", 2, "")), false, || true));
    assert!(is_for_copy(sorter, &request("REGISTER", 2, ""), true));
    assert!(!is_for_copy(sorter, &request("SUBSCRIBE", 3, ""), true));
}
