//! Building responses to a request.

use bytes::Bytes;

use super::{BuildError, MessageWriter};
use crate::header::Header;
use crate::message::Message;
use crate::method::Method;
use crate::status::reason_phrase;
use crate::text::Decimal;

/// Builds a response. Copies the request's Via, From, To, Call-ID and CSeq, and its Record-Route if the response can
/// create a dialog (RFC 3261 sections 8.2.6.2 and 12.1.1).
#[derive(Clone, Debug)]
pub struct ResponseBuilder {
    writer: MessageWriter,
    request: Message,
    body: Bytes,
}

impl ResponseBuilder {
    /// Starts a response with the standard reason phrase. The To tag is added if the request has none; pass `""` for a
    /// 100, which needs none.
    pub fn to(request: &Message, status: u16, to_tag: &str) -> Self {
        Self::with_reason(request, status, reason_phrase(status), to_tag)
    }

    /// Like [`ResponseBuilder::to`], with a custom reason phrase.
    pub fn with_reason(request: &Message, status: u16, reason: &str, to_tag: &str) -> Self {
        let mut writer = MessageWriter::new(&["SIP/2.0 ", Decimal::new(status).as_str(), " ", reason]);
        for via in request.headers(Header::Via) {
            writer.header(Header::Via, &[via]);
        }
        if creates_dialog(request, status) {
            for route in request.headers(Header::RecordRoute) {
                writer.header(Header::RecordRoute, &[route]);
            }
        }
        writer.header(Header::From, &[request.header(Header::From).unwrap_or("")]);
        write_to_header(&mut writer, request, to_tag);
        writer.header(Header::CallId, &[request.call_id()]);
        writer.header(Header::CSeq, &[request.header(Header::CSeq).unwrap_or("")]);
        if let Some(time) = request.header(Header::Timestamp).filter(|_| status == 100) {
            writer.header(Header::Timestamp, &[time]);
        }
        Self { writer, request: request.clone(), body: Bytes::new() }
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
    pub fn build(self) -> Result<Message, BuildError> {
        self.writer.finish(&self.body, Some(&self.request))
    }
}

fn write_to_header(writer: &mut MessageWriter, request: &Message, to_tag: &str) {
    let to = request.header(Header::To).unwrap_or("");
    if to_tag.is_empty() || request.to().tag().is_some() {
        writer.header(Header::To, &[to]);
    } else {
        writer.injected |= !to_tag.bytes().all(crate::message::is_token);
        writer.header(Header::To, &[to, ";tag=", to_tag]);
    }
}

fn creates_dialog(request: &Message, status: u16) -> bool {
    let method =
        matches!(request.method(), Method::Invite | Method::Subscribe | Method::Refer | Method::Notify);
    method && (101..300).contains(&status)
}
