//! Builds requests, including the ACK and CANCEL that are derived from an INVITE.

use bytes::Bytes;

use super::{BuildError, MessageWriter};
use crate::header::Header;
use crate::message::Message;
use crate::method::Method;
use crate::text::Decimal;

/// Builds a request. Headers appear in the order in which they are added; CSeq gets the method automatically.
#[derive(Clone, Debug)]
pub struct RequestBuilder {
    writer: MessageWriter,
    method: Method,
    max_forwards: bool,
    body: Bytes,
}

impl RequestBuilder {
    /// Starts with the request line.
    pub fn new(method: Method, uri: &str) -> Self {
        let mut writer = MessageWriter::new(&[method.as_str(), " ", uri, " SIP/2.0"]);
        writer.injected |= uri.bytes().any(|b| b == b' ') || uri.is_empty();
        Self { writer, method, max_forwards: false, body: Bytes::new() }
    }

    /// Adds `Via: SIP/2.0/TRANSPORT sent-by;branch=...;rport`.
    pub fn via(mut self, transport: &str, sent_by: &str, branch: &str) -> Self {
        self.writer.header(Header::Via, &["SIP/2.0/", transport, " ", sent_by, ";branch=", branch, ";rport"]);
        self
    }

    /// Adds From, To, Call-ID and CSeq; `from` and `to` are whole header values with their tags.
    pub fn dialog_headers(mut self, from: &str, to: &str, call_id: &str, cseq: u32) -> Self {
        self.writer.header(Header::From, &[from]);
        self.writer.header(Header::To, &[to]);
        self.writer.header(Header::CallId, &[call_id]);
        self.writer.header(Header::CSeq, &[Decimal::new(cseq).as_str(), " ", self.method.as_str()]);
        self
    }

    /// Adds Max-Forwards. The default is 70.
    pub fn max_forwards(mut self, hops: u8) -> Self {
        self.writer.header(Header::MaxForwards, &[Decimal::new(hops).as_str()]);
        self.max_forwards = true;
        self
    }

    /// Adds any header.
    pub fn header<'n>(mut self, name: impl Into<Header<'n>>, value: &str) -> Self {
        self.writer.header(name.into(), &[value]);
        self
    }

    /// Adds a header when there is a value.
    pub fn optional_header<'n>(self, name: impl Into<Header<'n>>, value: Option<&str>) -> Self {
        match value {
            Some(value) => self.header(name, value),
            None => self,
        }
    }

    /// Sets the body and adds its Content-Type.
    pub fn body(mut self, content_type: &str, body: impl Into<Bytes>) -> Self {
        self.writer.header(Header::ContentType, &[content_type]);
        self.body = body.into();
        self
    }

    /// Adds Content-Length and returns the message.
    pub fn build(mut self) -> Result<Message, BuildError> {
        if !self.max_forwards {
            self.writer.header(Header::MaxForwards, &["70"]);
        }
        self.writer.finish(&self.body, None)
    }
}

/// The ACK for a non-2xx final response (RFC 3261 section 17.1.1.3): the INVITE's branch, the response's To.
pub fn ack_for(invite: &Message, response: &Message) -> Result<Message, BuildError> {
    let to = response.header(Header::To).unwrap_or("");
    hop_by_hop(invite, Method::Ack, to).build()
}

/// The CANCEL of an INVITE (RFC 3261 section 9.1), with a Reason (RFC 3326) when given.
pub fn cancel_for(invite: &Message, reason: Option<&str>) -> Result<Message, BuildError> {
    let to = invite.header(Header::To).unwrap_or("");
    hop_by_hop(invite, Method::Cancel, to).optional_header(Header::Reason, reason).build()
}

fn hop_by_hop(invite: &Message, method: Method, to: &str) -> RequestBuilder {
    let from = invite.header(Header::From).unwrap_or("");
    let request =
        RequestBuilder::new(method, invite.request_uri()).header(Header::Via, invite.via_top_text());
    let routes = invite.headers(Header::Route);
    let request = routes.fold(request, |request, route| request.header(Header::Route, route));
    request.dialog_headers(from, to, invite.call_id(), invite.cseq().number)
}
