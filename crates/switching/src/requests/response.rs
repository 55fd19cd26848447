//! Responses that Tandem generates outside a call's state machine.

use tandem_sip::build::ResponseBuilder;
use tandem_sip::header::Header;
use tandem_sip::message::Message;

/// A response, without the headers that are copied from the request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answer {
    pub status: u16,
    /// Replaces the standard reason phrase.
    pub reason: Option<&'static str>,
    pub headers: Vec<(Header<'static>, String)>,
    /// The To tag, if the response creates a dialog.
    pub tag: Option<String>,
    /// Send the response statelessly (RFC 3261 section 8.2.7), because generating it again is cheaper than storing it.
    /// A retransmission counts as a new request.
    pub is_stateless: bool,
    /// The request is an emergency call, which another node may be able to place.
    pub is_offered_first: bool,
}

impl Answer {
    pub fn of(status: u16) -> Answer {
        Answer {
            status,
            reason: None,
            headers: Vec::new(),
            tag: None,
            is_stateless: false,
            is_offered_first: false,
        }
    }

    /// A stateless 503 with `Retry-After`.
    pub fn retry_later(retry_after_s: u64) -> Answer {
        Answer::of(503).with(Header::RetryAfter, retry_after_s.to_string()).stateless()
    }

    /// Adds a header.
    pub fn with(mut self, header: Header<'static>, value: impl Into<String>) -> Answer {
        self.headers.push((header, value.into()));
        self
    }

    /// Adds a header if it has a value.
    pub fn with_optional(self, header: Header<'static>, value: Option<impl Into<String>>) -> Answer {
        match value {
            Some(value) => self.with(header, value),
            None => self,
        }
    }

    /// Sets the To tag of the dialog that the response creates.
    pub fn tagged(mut self, tag: String) -> Answer {
        self.tag = Some(tag);
        self
    }

    pub fn stateless(mut self) -> Answer {
        self.is_stateless = true;
        self
    }

    /// Sends the response only if no other node takes the emergency call.
    pub fn unless_another_node_can(mut self) -> Answer {
        self.is_offered_first = true;
        self
    }

    /// Builds the message. `None` if the request's headers do not give a valid response.
    pub(crate) fn response(&self, request: &Message, tag: &str, product: &str) -> Option<Message> {
        let response = match self.reason {
            Some(reason) => ResponseBuilder::with_reason(request, self.status, reason, tag),
            None => ResponseBuilder::to(request, self.status, tag),
        };
        let headers = self.headers.iter();
        let response = headers.fold(response, |response, (header, value)| response.header(*header, value));
        response.header(Header::Server, product).build().ok()
    }
}
