//! The servers that take the switch's e-mails.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::MAIL_RELAYS_MAX;
use crate::config::credentials::{self, Login};
use crate::config::{Edge, Resource, Unfit, check_email, check_name};

/// A server that takes e-mails for everybody (SMTP, RFC 5321). Of several the one whose name comes first is tried first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct MailRelay {
    /// Such as `main`.
    #[n(1)]
    pub name: String,
    /// `smtps://HOST` speaks TLS from the start (port 465), `smtp+tls://HOST` begins with STARTTLS (port 587), and `smtp://HOST` encrypts nothing (port 25). `:PORT` may follow.
    #[n(2)]
    pub server: String,
    /// By which this switch proves itself there; left out where its address is enough.
    #[n(3)]
    pub auth: Option<Login>,
    /// From whom e-mails come, such as `voicemail@provider.example`.
    #[n(4)]
    pub from: String,
}

/// How a server is spoken to: the scheme of its URL, and its usual port.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MailTls {
    /// Not at all.
    None,
    /// Once both have agreed (RFC 3207).
    Later,
    /// From the start (RFC 8314).
    AtOnce,
}

const SCHEMES: [(&str, MailTls, u16); 3] = [
    ("smtps://", MailTls::AtOnce, 465),
    ("smtp+tls://", MailTls::Later, 587),
    ("smtp://", MailTls::None, 25),
];

impl MailRelay {
    /// Its host and port, and whether TLS is spoken.
    pub fn place(&self) -> Option<(MailTls, &str, u16)> {
        let read = |(scheme, tls, usual): (&str, MailTls, u16)| {
            let place = self.server.strip_prefix(scheme)?;
            let (host, port) = match place.rsplit_once(':') {
                Some((host, port)) => (host, port.parse().ok().filter(|port| *port > 0)?),
                None => (place, usual),
            };
            let is_plain = |b: u8| b.is_ascii_alphanumeric() || b"-.".contains(&b);
            (!host.is_empty() && host.bytes().all(is_plain)).then_some((tls, host, port))
        };
        SCHEMES.into_iter().find_map(read)
    }
}

impl Resource for MailRelay {
    const NOUN: &'static str = "mail relay";
    const KEY: &'static str = "name";
    const IS_OF_PROVIDER: bool = true;
    const MAX: usize = MAIL_RELAYS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_granted(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), Unfit> {
        check_name("name", &self.name)?;
        check_email("from", &self.from)?;
        if self.place().is_none() {
            return Err(Unfit::new("server", "is not smtps://HOST, smtp+tls://HOST or smtp://HOST"));
        }
        self.auth.as_ref().map_or(Ok(()), Login::check)
    }

    fn complete(&mut self, former: Option<&MailRelay>, _domain: &str, _edge: &dyn Edge) -> Result<(), Unfit> {
        // Another server is not told what this one was.
        let same = former.filter(|former| former.server == self.server);
        credentials::complete(&mut self.auth, same.and_then(|former| former.auth.as_ref()));
        Ok(())
    }

    fn conceal(&mut self) {
        self.auth.iter_mut().for_each(|auth| auth.password = Default::default());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_read_with_its_scheme_and_port() {
        let relay = |server: &str| MailRelay { server: server.into(), ..MailRelay::default() };
        for (server, place) in [
            ("smtps://mail.example", (MailTls::AtOnce, "mail.example", 465)),
            ("smtp+tls://mail.example:2525", (MailTls::Later, "mail.example", 2525)),
            ("smtp://192.0.2.7", (MailTls::None, "192.0.2.7", 25)),
        ] {
            assert_eq!(relay(server).place(), Some(place), "{server}");
        }
        for odd in ["", "mail.example", "smtp://", "smtp://a:0", "smtp://a:x", "smtp://me:pw@a", "http://a"] {
            assert_eq!(relay(odd).place(), None, "{odd}");
        }
    }
}
