//! The positions of the parts of From, To and the top Via, so that each is parsed only once. Positions are relative to
//! the header value, and so stay valid when an edit moves it.

use super::Span;
use crate::name_addr::NameAddr;
use crate::params::Params;
use crate::via::{Rport, Via};

/// A [`NameAddr`] as positions in its value.
#[derive(Clone, Copy, Debug)]
pub(super) struct AddrParts {
    display: Span,
    uri: Span,
    params: Span,
}

impl AddrParts {
    pub(super) fn parse(value: &str) -> Option<Self> {
        let addr = NameAddr::parse(value).ok()?;
        let span = |part| span_in(value, part);
        Some(Self { display: span(addr.display), uri: span(addr.uri), params: span(addr.params.as_str()) })
    }

    /// `value` must be the text that was parsed.
    pub(super) fn view<'a>(&self, value: &'a str) -> NameAddr<'a> {
        let text = |span| part_of(value, span);
        NameAddr { display: text(self.display), uri: text(self.uri), params: Params::new(text(self.params)) }
    }
}

/// A [`Via`] as positions in its value.
#[derive(Clone, Copy, Debug)]
pub(super) struct ViaParts {
    transport: Span,
    host: Span,
    port: Option<u16>,
    branch: Option<Span>,
    received: Option<Span>,
    rport: Rport,
    params: Span,
}

impl ViaParts {
    pub(super) fn parse(value: &str) -> Option<Self> {
        let via = Via::parse(value).ok()?;
        let span = |part| span_in(value, part);
        Some(Self {
            transport: span(via.transport),
            host: span(via.host),
            port: via.port,
            branch: via.branch.map(span),
            received: via.received.map(span),
            rport: via.rport,
            params: span(via.params.as_str()),
        })
    }

    /// The parts of a value with the same protocol and sent-by, and other parameters.
    pub(super) fn with_params(
        self,
        params: Span,
        branch: Option<Span>,
        received: Span,
        rport: Rport,
    ) -> Self {
        Self { branch, received: Some(received), rport, params, ..self }
    }

    /// `value` must be the text that was parsed.
    pub(super) fn view<'a>(&self, value: &'a str) -> Via<'a> {
        let text = |span| part_of(value, span);
        Via {
            transport: text(self.transport),
            host: text(self.host),
            port: self.port,
            branch: self.branch.map(text),
            received: self.received.map(text),
            rport: self.rport,
            params: Params::new(text(self.params)),
        }
    }
}

/// The position of `part`, which is a slice of `value` or empty.
fn span_in(value: &str, part: &str) -> Span {
    let start = if part.is_empty() { 0 } else { part.as_ptr().addr().saturating_sub(value.as_ptr().addr()) };
    Span::new(start, start.saturating_add(part.len()))
}

fn part_of(value: &str, span: Span) -> &str {
    value.get(span.range()).unwrap_or("")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_view_equals_the_parsed_value() {
        for value in ["sip:a@h", "sip:a@h ;tag=1", "Zoë < sip:a@h;lr > ;tag=1", r#""a \" b" <tel:1>"#] {
            assert_eq!(AddrParts::parse(value).unwrap().view(value), NameAddr::parse(value).unwrap());
        }
        for value in ["SIP/2.0/UDP h", r#"SIP / 2.0 / TLS [::1]:5 ; branch="z";rport=7;received=::2"#] {
            assert_eq!(ViaParts::parse(value).unwrap().view(value), Via::parse(value).unwrap());
        }
    }
}
