//! Parses the SIP address of a trunk's proxy.

use std::net::IpAddr;

use tandem_callflow::{Reason, reason};

use super::ValidationError;
use crate::registrations::Transport;

/// A parsed proxy address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Proxy<'a> {
    /// A host name or IP address, without brackets.
    pub host: &'a str,
    pub port: Option<u16>,
    pub transport: Option<Transport>,
}

impl<'a> Proxy<'a> {
    /// Parses the value of the trunk field `field`, which errors name.
    pub fn parse(field: &'static str, written: &'a str) -> Result<Proxy<'a>, ValidationError> {
        let invalid = |why: Reason| ValidationError::new(field, why);
        if written.is_empty() {
            return Err(invalid(reason!(Required as required, "is missing")));
        }
        let secure = written.strip_prefix("sips:");
        let text = secure.or_else(|| written.strip_prefix("sip:")).unwrap_or(written);
        let (host_port, parameters) = text.split_once(';').unwrap_or((text, ""));
        let transport = match parameters.to_ascii_lowercase().as_str() {
            "" | "transport=tcp" | "transport=tls" if secure.is_some() => Some(Transport::Tls),
            "" => None,
            "transport=udp" if secure.is_none() => Some(Transport::Udp),
            "transport=tcp" => Some(Transport::Tcp),
            "transport=tls" => Some(Transport::Tls),
            _ if secure.is_some() => {
                return Err(invalid(reason!(
                    BadTransport,
                    "uses sips:, which requires TLS",
                    was = "is sips:, which goes by TLS alone"
                )));
            }
            _ => {
                return Err(invalid(reason!(
                    BadTransport,
                    "has a parameter other than transport=udp, tcp and tls",
                    was = "has a parameter that is none of transport=udp, tcp and tls"
                )));
            }
        };
        let (host, port) = match host_port.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
            Some((host, rest)) => (host, rest.strip_prefix(':').or((!rest.is_empty()).then_some(rest))),
            None => host_port.split_once(':').map_or((host_port, None), |(host, port)| (host, Some(port))),
        };
        let is_host = |b: u8| b.is_ascii_alphanumeric() || b"-._:".contains(&b);
        let is_address = host.parse::<IpAddr>().is_ok();
        // No top-level domain is numeric, so 127.0.0.900 is a malformed IP address and not a host name.
        let is_number = |label: &str| label.bytes().all(|b| b.is_ascii_digit());
        let is_odd_address =
            !is_address && host.rsplit('.').find(|label| !label.is_empty()).is_none_or(is_number);
        if host.is_empty()
            || host.len() > 253
            || !host.bytes().all(is_host)
            || (host.contains(':') && !is_address)
            || is_odd_address
        {
            return Err(invalid(reason!(BadHost, "is not sip:HOST, sip:HOST:PORT or the like")));
        }
        let port = port.map(|port| port.parse().ok().filter(|port| *port > 0));
        match port {
            Some(None) => Err(invalid(reason!(
                OutOfRange as out_of_range(least = 1, most = "65535"),
                "has a port that is not {least} to {most}"
            ))),
            Some(Some(port)) => Ok(Proxy { host, port: Some(port), transport }),
            None => Ok(Proxy { host, port: None, transport }),
        }
    }

    /// The host as written in a URI, with brackets around an IPv6 address.
    pub fn uri_host(&self) -> String {
        if self.host.contains(':') { format!("[{}]", self.host) } else { self.host.to_owned() }
    }

    /// The host as an IP address, if it is one.
    pub fn address(&self) -> Option<IpAddr> {
        self.host.parse().ok()
    }
}
