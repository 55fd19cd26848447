//! What the switch itself answers, outside of any dialog.

use tandem_sip::build::ResponseBuilder;
use tandem_sip::header::Header;
use tandem_sip::message::Message;

/// An answer, without what every response repeats of its request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answer {
    /// Its status.
    pub status: u16,
    /// Headers of its own.
    pub headers: Vec<(Header<'static>, String)>,
    /// Our tag in the dialog that it makes; left out, it makes none.
    pub tag: Option<String>,
    /// Nothing is remembered of it, as it is cheaper to say again: a copy of the request is a new request (RFC 3261 section
    /// 8.2.7).
    pub is_forgotten: bool,
}

impl Answer {
    /// Of a status alone.
    pub fn of(status: u16) -> Answer {
        Answer { status, headers: Vec::new(), tag: None, is_forgotten: false }
    }

    /// 503, to come again in so many seconds.
    pub fn later(retry_after_s: u64) -> Answer {
        Answer::of(503).with(Header::RetryAfter, retry_after_s.to_string()).forgotten()
    }

    /// With one more header.
    pub fn with(mut self, header: Header<'static>, value: impl Into<String>) -> Answer {
        self.headers.push((header, value.into()));
        self
    }

    /// With one more header, if there is a value for it.
    pub fn maybe(self, header: Header<'static>, value: Option<impl Into<String>>) -> Answer {
        match value {
            Some(value) => self.with(header, value),
            None => self,
        }
    }

    /// With our tag in the dialog that it makes.
    pub fn tagged(mut self, tag: String) -> Answer {
        self.tag = Some(tag);
        self
    }

    /// Nothing is remembered of it.
    pub fn forgotten(mut self) -> Answer {
        self.is_forgotten = true;
        self
    }

    /// The whole response; `None` if the request's values would not build one.
    pub(crate) fn response(&self, request: &Message, tag: &str, product: &str) -> Option<Message> {
        let response = ResponseBuilder::to(request, self.status, tag);
        let headers = self.headers.iter();
        let response = headers.fold(response, |response, (header, value)| response.header(*header, value));
        response.header(Header::Server, product).build().ok()
    }
}
