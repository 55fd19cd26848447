//! Builds a phone's SIP messages.

use std::net::SocketAddr;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::status::reason_phrase;
use tandem_state::NodeId;

/// The identity of the phone whose messages are built.
pub(super) struct MessageText {
    pub(super) number: String,
    pub(super) address: SocketAddr,
}

/// The fields of a request.
pub(super) struct RequestFields<'a> {
    pub(super) method: &'a str,
    pub(super) uri: &'a str,
    pub(super) call_id: &'a str,
    pub(super) local: &'a str,
    pub(super) remote: &'a str,
    pub(super) cseq: u32,
    pub(super) branch: u32,
    pub(super) authorization: Option<&'a str>,
    pub(super) sdp: Option<&'a str>,
}

impl MessageText {
    pub(super) fn request(&self, fields: &RequestFields<'_>) -> Option<Message> {
        let RequestFields { method, uri, call_id, local, remote, cseq, branch, authorization, sdp } = fields;
        let proof = authorization.map(|proof| format!("Authorization: {proof}\r\n")).unwrap_or_default();
        let (number, address) = (&self.number, self.address);
        let text = format!(
            "{method} {uri} SIP/2.0\r\nVia: SIP/2.0/UDP {address};branch=z9hG4bKp{call_id}n{branch}\r\n\
             From: {local}\r\nTo: {remote}\r\nCall-ID: {call_id}\r\nCSeq: {cseq} {method}\r\nMax-Forwards: 70\r\n\
             Contact: <sip:{number}@{address}>\r\n{proof}{}",
            body(*sdp),
        );
        Message::parse(text.into()).ok()
    }

    pub(super) fn response(
        &self,
        request: &Message,
        status: u16,
        description: Option<&str>,
    ) -> Option<Message> {
        let to = request.header(Header::To).unwrap_or_default();
        let (number, address) = (&self.number, self.address);
        let tag = if request.to().tag().is_some() { String::new() } else { format!(";tag=p{number}") };
        let text = format!(
            "SIP/2.0 {status} {}\r\nVia: {}\r\nFrom: {}\r\nTo: {to}{tag}\r\nCall-ID: {}\r\nCSeq: {}\r\n\
             Contact: <sip:{number}@{address}>\r\n{}",
            reason_phrase(status),
            request.via_top_text(),
            request.header(Header::From).unwrap_or_default(),
            request.call_id(),
            request.header(Header::CSeq).unwrap_or_default(),
            body(description),
        );
        Message::parse(text.into()).ok()
    }

    /// The phone's SDP. With `hold`, the direction is `sendonly`.
    pub(super) fn sdp(&self, version: u32, hold: bool) -> String {
        let (ip, direction) = (self.address.ip(), if hold { "sendonly" } else { "sendrecv" });
        format!(
            "v=0\r\no=- 1 {version} IN IP4 {ip}\r\ns=-\r\nc=IN IP4 {ip}\r\nt=0 0\r\n\
             m=audio 4000 RTP/AVP 8\r\na={direction}\r\n"
        )
    }
}

fn body(description: Option<&str>) -> String {
    match description {
        Some(sdp) => format!("Content-Type: application/sdp\r\nContent-Length: {}\r\n\r\n{sdp}", sdp.len()),
        None => "Content-Length: 0\r\n\r\n".to_owned(),
    }
}

/// The node with the address 127.0.0.n in `text`.
fn node_of(text: &str) -> Option<NodeId> {
    let (_, rest) = text.split_once("127.0.0.")?;
    let digits: String = rest.chars().take_while(char::is_ascii_digit).collect();
    digits.parse().ok().map(NodeId)
}

/// The node in a message's Contact.
pub(super) fn contact_node(message: &Message) -> Option<NodeId> {
    node_of(message.header(Header::Contact)?)
}

/// The node in a message's SDP connection address.
pub(super) fn media_node(message: &Message) -> Option<NodeId> {
    node_of(message.body_text()?.split("c=IN").nth(1)?)
}
