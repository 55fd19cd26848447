//! Builds a stateless error response (RFC 3261 section 8.2.7) to a malformed request, from the parts that can be
//! parsed.

use std::net::SocketAddr;

use bytes::Bytes;

use super::ParseError;
use super::edit::via_with_received;
use super::scan::{Head, as_text, is_token};
use crate::header::{Header, Id};
use crate::name_addr::NameAddr;
use crate::params::Split;
use crate::via::Via;

/// The To tag for a request that has none. It is constant, so retransmissions get the same tag without state.
const TAG: &str = "malformed";

/// Builds a 400 (505 for another SIP version) for bytes that [`super::Message::parse`] rejected with `error`. Returns
/// `None` for a response, an ACK, non-SIP data, headers that cannot be split into lines, or a request without the Via
/// and CSeq needed to match a response. The response is about as long as the request.
pub fn refuse_malformed(
    bytes: &Bytes,
    error: ParseError,
    source: SocketAddr,
    product: &str,
) -> Option<Bytes> {
    let first = bytes.iter().position(|b| !matches!(b, b'\r' | b'\n'))?;
    let bytes = bytes.slice(first..);
    let head = Head::walk(&bytes).ok()?;
    let request = PartialRequest { bytes: as_text(bytes, &head), head };
    if !request.may_be_answered() {
        return None;
    }
    let status = if error == ParseError::Version { "505 Version Not Supported" } else { "400 Bad Request" };
    let mut answer = format!("SIP/2.0 {status}: {error}\r\n");
    let mut line = |name: Header<'_>, value: &str| {
        answer.extend([name.as_str(), ": ", value, "\r\n"]);
    };
    line(Header::Via, &request.top_via_line(source)?);
    request.values(Id::Via).skip(1).for_each(|via| line(Header::Via, via));
    request.values(Id::From).take(1).for_each(|from| line(Header::From, from));
    request.values(Id::To).take(1).for_each(|to| line(Header::To, &tagged(to)));
    request.values(Id::CallId).take(1).for_each(|call_id| line(Header::CallId, call_id));
    request.values(Id::CSeq).take(1).for_each(|cseq| line(Header::CSeq, cseq));
    line(Header::Server, product);
    line(Header::ContentLength, "0");
    answer.push_str("\r\n");
    Some(answer.into())
}

/// A header section that could be split into lines.
struct PartialRequest {
    bytes: Bytes,
    head: Head,
}

impl PartialRequest {
    fn text(&self, range: std::ops::Range<usize>) -> &str {
        self.bytes.get(range).and_then(|bytes| std::str::from_utf8(bytes).ok()).unwrap_or("")
    }

    fn values(&self, id: Id) -> impl Iterator<Item = &str> {
        let lines = self.head.lines.iter().filter(move |line| line.id == id);
        lines.map(|line| self.text(line.value.range()))
    }

    /// Whether this is a SIP request other than ACK, judging by both its start line and its CSeq.
    fn may_be_answered(&self) -> bool {
        let start = self.text(self.head.start_line.clone());
        let Some((method, rest)) = start.split_once(' ') else { return false };
        let version = rest.trim_end().rsplit(' ').next().unwrap_or("");
        let is_request = !method.is_empty() && method.bytes().all(is_token) && version.starts_with("SIP/");
        let Some(cseq) = self.values(Id::CSeq).next() else { return false };
        is_request && method != "ACK" && !cseq.trim_end().ends_with("ACK")
    }

    /// The first Via line, with `received` and `rport` added to its first value.
    fn top_via_line(&self, source: SocketAddr) -> Option<String> {
        let line = self.values(Id::Via).next()?;
        let top = Split::new(line, b',').next()?;
        // The response is SIP/2.0, whichever version the request has.
        let (_, after_version) = top.split_once('/')?.1.split_once('/')?;
        let top = &format!("SIP/2.0/{after_version}");
        let via = Via::parse(top).ok()?;
        let remaining = Split::new(line, b',').skip(1);
        let stamped = via_with_received(top, &via, source).unwrap_or_else(|| top.to_owned());
        Some(remaining.fold(stamped, |line, value| line + ", " + value))
    }
}

fn tagged(to: &str) -> String {
    match NameAddr::parse(to) {
        Ok(address) if address.tag().is_none() => format!("{to};tag={TAG}"),
        Ok(_) | Err(_) => to.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Message;

    fn answer(request: &str) -> Option<String> {
        let bytes = Bytes::from(request.to_owned());
        let error = Message::parse(bytes.clone()).expect_err("malformed");
        let source = "192.0.2.9:5090".parse().unwrap();
        let answer = refuse_malformed(&bytes, error, source, "Tandem")?;
        Some(String::from_utf8(answer.to_vec()).unwrap())
    }

    fn request(start: &str, cseq: &str, more: &str) -> String {
        format!(
            "{start}\r\nVia: SIP/2.0/UDP 10.0.0.1;branch=z9hG4bKx;rport, SIP/2.0/UDP b\r\nVia: SIP/2.0/UDP c\r\n\
             From: <sip:a@b>;tag=1\r\nTo: Bob\r\n <sip:b@b>\r\nCall-ID: c1\r\nCSeq: {cseq}\r\n{more}\r\n"
        )
    }

    #[test]
    fn the_response_copies_the_readable_headers_and_names_the_error() {
        let answer = answer(&request("INVITE sip:b@b SIP/2.0", "1 BYE", "")).unwrap();
        assert_eq!(
            answer,
            "SIP/2.0 400 Bad Request: bad CSeq\r\n\
             Via: SIP/2.0/UDP 10.0.0.1;branch=z9hG4bKx;received=192.0.2.9;rport=5090, SIP/2.0/UDP b\r\n\
             Via: SIP/2.0/UDP c\r\nFrom: <sip:a@b>;tag=1\r\nTo: Bob   <sip:b@b>;tag=malformed\r\nCall-ID: c1\r\n\
             CSeq: 1 BYE\r\nServer: Tandem\r\nContent-Length: 0\r\n\r\n"
        );
    }

    #[test]
    fn a_truncated_datagram_gets_400_and_another_version_gets_505() {
        let cut = answer(&request("INVITE sip:b@b SIP/2.0", "1 INVITE", "Content-Length: 9\r\n")).unwrap();
        assert!(cut.starts_with("SIP/2.0 400 Bad Request: message cut off\r\n"), "{cut}");
        let newer = answer(&request("INVITE sip:b@b SIP/7.0", "1 INVITE", "")).unwrap();
        assert!(newer.starts_with("SIP/2.0 505 Version Not Supported: not SIP/2.0\r\n"), "{newer}");
    }

    #[test]
    fn acks_responses_and_unmatchable_requests_get_no_response() {
        assert_eq!(answer(&request("ACK sip:b@b SIP/2.0", "1 INVITE", "")), None);
        assert_eq!(answer(&request("INVITE sip:b@b SIP/2.0", "1 ACK", "")), None);
        assert_eq!(answer(&request("SIP/2.0 99 Odd", "1 INVITE", "")), None);
        assert_eq!(answer(&request("GET /index.html HTTP/1.1", "1 INVITE", "")), None);
        let no_via = "INVITE sip:b@b SIP/2.0\r\nFrom: <sip:a@b>\r\nTo: <sip:b@b>\r\nCall-ID: c\r\nCSeq: 1 INVITE\r\n\
            \r\n";
        assert_eq!(answer(no_via), None);
        assert_eq!(answer("INVITE sip:b@b SIP/2.0\r\nVia: SIP/2.0/UDP a\r\n\r\n"), None);
        assert_eq!(answer("\r\n\r\n"), None);
    }
}
