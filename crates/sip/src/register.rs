//! The client side of REGISTER (RFC 3261 section 10.2): builds the request with `rsip`, and reads what the registrar
//! granted.

use rsip::headers::{self, UntypedHeader};

use crate::header::Header;
use crate::message::Message;
use crate::name_addr::NameAddr;
use crate::uri::Uri;

/// The content of one REGISTER.
#[derive(Debug, Clone, Copy)]
pub struct RegisterRequest<'a> {
    /// The Request-URI, such as `sip:example.com`.
    pub registrar: &'a str,
    /// The URI in `From` and `To`.
    pub address_of_record: &'a str,
    /// Without one, the request only asks for the bindings (section 10.2.3).
    pub contact: Option<&'a str>,
    /// The whole `Via` value.
    pub via: &'a str,
    /// The Call-ID, which is the From tag too.
    pub call_id: &'a str,
    pub cseq: u32,
    /// Zero removes the binding.
    pub expires_s: u32,
    pub user_agent: &'a str,
    /// The digest credentials for each challenge, and whether a proxy asked for them.
    pub credentials: &'a [(String, bool)],
}

impl RegisterRequest<'_> {
    /// Returns `None` if a value does not fit into a SIP message.
    pub fn build(&self) -> Option<Message> {
        let mut headers: Vec<rsip::Header> = vec![
            headers::Via::new(self.via).into(),
            headers::MaxForwards::from(70_u32).into(),
            headers::From::new(format!("<{}>;tag={}", self.address_of_record, self.call_id)).into(),
            headers::To::new(format!("<{}>", self.address_of_record)).into(),
            headers::CallId::new(self.call_id).into(),
            headers::CSeq::from(rsip::typed::CSeq { seq: self.cseq, method: rsip::Method::Register }).into(),
        ];
        if let Some(contact) = self.contact {
            headers.push(headers::Contact::new(format!("<{contact}>")).into());
            headers.push(headers::Expires::from(self.expires_s).into());
        }
        headers.push(headers::UserAgent::new(self.user_agent).into());
        headers.extend(self.credentials.iter().map(|(value, is_for_proxy)| match *is_for_proxy {
            true => rsip::Header::from(headers::ProxyAuthorization::new(value.as_str())),
            false => headers::Authorization::new(value.as_str()).into(),
        }));
        headers.push(headers::ContentLength::default().into());
        let request = rsip::Request {
            method: rsip::Method::Register,
            uri: registrar_uri(self.registrar)?,
            version: rsip::Version::V2,
            headers: headers.into(),
            body: Vec::new(),
        };
        Message::parse(request.to_string().into()).ok()
    }
}

/// rsip's own URI parser does not know IPv6 literals, so the host is passed as it is written.
fn registrar_uri(text: &str) -> Option<rsip::Uri> {
    let host = rsip::Host::Domain(Uri::parse(text).ok()?.host.into());
    Some(rsip::Uri { scheme: Some(rsip::Scheme::Sip), host_with_port: host.into(), ..rsip::Uri::default() })
}

fn is_same_binding(one: &Uri<'_>, other: &Uri<'_>) -> bool {
    one.user == other.user
        && one.is_same_host(other)
        && one.port.unwrap_or(5060) == other.port.unwrap_or(5060)
}

/// The seconds that are left of the binding `contact`, and of the longest other one that a 2xx lists.
pub fn own_and_other_s(response: &Message, contact: &str) -> [Option<u32>; 2] {
    let own = Uri::parse(contact).ok();
    let is_own = |binding: &NameAddr<'_>| {
        binding.parse_uri().ok().zip(own.as_ref()).is_some_and(|(uri, own)| is_same_binding(&uri, own))
    };
    [true, false].map(|wanted| {
        let bindings = response.values(Header::Contact).filter_map(|value| NameAddr::parse(value).ok());
        bindings.filter(|binding| is_own(binding) == wanted).filter_map(|binding| binding.expires()).max()
    })
}

/// The seconds that a 2xx grants to `contact`. The response lists all bindings of the address of record (section 10.3).
///
/// If no binding matches, as when a NAT or the registrar has rewritten ours, the shortest one counts.
pub fn granted_s(response: &Message, contact: &str) -> Option<u32> {
    let own = Uri::parse(contact).ok()?;
    let bindings = || response.values(Header::Contact).filter_map(|value| NameAddr::parse(value).ok());
    let is_own = |uri: Uri<'_>| is_same_binding(&uri, &own);
    let header = || response.header(Header::Expires)?.trim().parse().ok();
    match bindings().find(|binding| binding.parse_uri().is_ok_and(is_own)) {
        Some(binding) => binding.expires().or_else(header),
        None => {
            bindings().filter_map(|binding| binding.expires()).filter(|left| *left > 0).min().or_else(header)
        }
    }
}
