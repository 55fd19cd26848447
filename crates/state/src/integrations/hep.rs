//! The HEP collectors, such as Homer, to which every node copies its SIP messages.

use std::net::Ipv6Addr;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::CounterpartError;
use crate::config::credentials::keep_secret;
use crate::config::{LiveField, Resource, ResourceEnv, Secret, ValidationError, check_name};

/// Each collector costs every node a copy of each message.
const COLLECTORS_MAX: usize = 4;
const METHODS_MAX: usize = 16;
const PASSWORD_MAX: usize = 128;
/// Homer's usual port.
const DEFAULT_PORT: u16 = 9060;

/// The transport to a HEP collector: `udp` or `tcp`. Neither is encrypted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum HepTransport {
    #[default]
    #[n(1)]
    Udp,
    #[n(2)]
    Tcp,
}

/// A capture server, such as Homer, that receives a copy of each SIP message of every node in HEPv3.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct HepCollector {
    /// Name. Identifies the collector. 1 to 63 letters, digits, `.`, `_` and `-`. Example: `"homer"`.
    #[n(1)]
    pub name: String,
    /// Address. `HOST` or `HOST:PORT`, with an IPv6 address in brackets. The default port is 9060.
    /// Example: `"homer.example.com:9060"`.
    #[n(2)]
    pub address: String,
    /// Transport. With TCP, messages wait in a bounded queue while the collector restarts.
    #[n(3)]
    pub transport: HepTransport,
    /// Password. The authentication key that each packet carries, in clear text. If omitted, the stored password
    /// stays, provided that the address is unchanged.
    #[n(4)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub password: Secret,
    /// Capture agent ID. Identifies this cluster at the collector. Each packet also has its node's name.
    /// Example: `2001`.
    #[n(5)]
    pub agent_id: u32,
    /// Skipped methods. Requests with these SIP methods, and their responses, are not sent. Example: `["OPTIONS"]`.
    #[n(6)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub skip_methods: Vec<String>,
    /// Skip RTCP. The RTCP reports of calls, from which Homer draws its quality charts, are not sent.
    #[n(7)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub skip_rtcp: bool,
    /// Send unmasked. SDES keys, ICE passwords, digest responses, push tokens and INFO bodies are sent unchanged.
    /// Anybody who reads them can decrypt captured SRTP.
    #[n(8)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub unmasked: bool,
}

impl HepCollector {
    /// Parses `address` into a host, without brackets, and a port.
    pub fn endpoint(&self) -> Option<(&str, u16)> {
        let (host, port) = match self.address.rsplit_once(':').filter(|_| !self.address.ends_with(']')) {
            Some((host, port)) => (host, port.parse().ok().filter(|port| *port > 0)?),
            None => (self.address.as_str(), DEFAULT_PORT),
        };
        if let Some(inner) = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
            return inner.parse::<Ipv6Addr>().is_ok().then_some((inner, port));
        }
        let is_plain = |b: u8| b.is_ascii_alphanumeric() || b"-._".contains(&b);
        ((1..=253).contains(&host.len()) && host.bytes().all(is_plain)).then_some((host, port))
    }
}

impl Resource for HepCollector {
    const NOUN: &'static str = "HEP collector";
    const KEY: &'static str = "name";
    const COMPLETES_SECRETS: bool = true;
    const LIVE_FIELDS: &'static [LiveField] = &[CounterpartError::field::<Self>()];
    const LISTS_LIVE_FIELDS: bool = true;
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = COLLECTORS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        if self.endpoint().is_none() {
            let why = reason!(
                BadHost as expects(example = "homer.example.com:9060"),
                "must be HOST or HOST:PORT without a scheme, such as {example}"
            );
            return Err(ValidationError::new("address", why));
        }
        if self.password.0.len() > PASSWORD_MAX || self.password.0.chars().any(char::is_control) {
            return Err(ValidationError::new(
                "password",
                reason!(BadFormat as too_long(most = 128), "must be at most {most} bytes on one line"),
            ));
        }
        let is_method =
            |text: &String| (1..=20).contains(&text.len()) && text.bytes().all(|b| b.is_ascii_uppercase());
        if self.skip_methods.len() > METHODS_MAX || !self.skip_methods.iter().all(is_method) {
            let why = reason!(BadList, "must be at most 16 SIP methods in capital letters, such as OPTIONS");
            return Err(ValidationError::new("skip_methods", why));
        }
        Ok(())
    }

    fn prepare(
        &mut self,
        former: Option<&Self>,
        _: &str,
        _: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        let same = former.filter(|former| former.address == self.address);
        keep_secret(&mut self.password, same.map(|former| &former.password));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(address: &str) -> HepCollector {
        HepCollector { name: "homer".into(), address: address.into(), ..HepCollector::default() }
    }

    #[test]
    fn an_address_has_a_host_and_an_optional_port() {
        assert_eq!(at("homer.example").endpoint(), Some(("homer.example", 9060)));
        assert_eq!(at("192.0.2.7:9061").endpoint(), Some(("192.0.2.7", 9061)));
        assert_eq!(at("[2001:db8::7]").endpoint(), Some(("2001:db8::7", 9060)));
        assert_eq!(at("[2001:db8::7]:1").endpoint(), Some(("2001:db8::7", 1)));
        for wrong in ["", ":9060", "a:0", "a:x", "udp://a:9060", "udp:a:9060", "2001:db8::7", "[a]", "a b"] {
            assert_eq!(at(wrong).check().map_err(|error| error.field), Err("address"), "{wrong}");
        }
    }

    #[test]
    fn a_skipped_method_is_in_capital_letters() {
        let skipping = |method: &str| HepCollector { skip_methods: vec![method.into()], ..at("a") }.check();
        assert_eq!(skipping("OPTIONS"), Ok(()));
        assert_eq!(skipping("options").map_err(|error| error.field), Err("skip_methods"));
    }
}
