//! The SMTP relays through which Tandem sends e-mail.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::MAIL_RELAYS_MAX;
use crate::config::credentials::{self, Login};
use crate::config::{LiveField, Resource, ResourceEnv, ValidationError, check_email, check_name};
use crate::integrations::CounterpartError;

/// An SMTP relay (RFC 5321) that sends voicemail, faxes, invoices, invitations and password resets for all tenants.
/// Tandem tries the relays in name order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct MailRelay {
    /// Name. Identifies the relay and sets its position in the order of attempts. 1 to 63 letters, digits, `.`, `_` and
    /// `-`. Example: `"main"`.
    #[n(1)]
    pub name: String,
    /// Server URL. `smtps://HOST` uses implicit TLS (port 465), `smtp+tls://HOST` uses STARTTLS (port 587), and
    /// `smtp://HOST` is unencrypted (port 25). Append `:PORT` for another port.
    /// Example: `"smtp+tls://mail.example.com"`.
    #[n(2)]
    pub server: String,
    /// Credentials. The user name and password for SMTP authentication. Omit them if the relay trusts the nodes'
    /// addresses.
    #[n(3)]
    pub auth: Option<Login>,
    /// Sender address. The address from which Tandem sends its e-mail. Example: `"voicemail@example.com"`.
    #[n(4)]
    pub from: String,
}

/// The TLS mode of an SMTP connection, which the URL scheme selects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MailTls {
    /// Unencrypted.
    None,
    /// STARTTLS (RFC 3207).
    StartTls,
    /// Implicit TLS (RFC 8314).
    Implicit,
}

const SCHEMES: [(&str, MailTls, u16); 3] = [
    ("smtps://", MailTls::Implicit, 465),
    ("smtp+tls://", MailTls::StartTls, 587),
    ("smtp://", MailTls::None, 25),
];

impl MailRelay {
    /// Parses `server` into TLS mode, host and port.
    pub fn endpoint(&self) -> Option<(MailTls, &str, u16)> {
        let read = |(scheme, tls, usual): (&str, MailTls, u16)| {
            let authority = self.server.strip_prefix(scheme)?;
            let (host, port) = match authority.rsplit_once(':') {
                Some((host, port)) => (host, port.parse().ok().filter(|port| *port > 0)?),
                None => (authority, usual),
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
    const LIVE_FIELDS: &'static [LiveField] = &[CounterpartError::field::<Self>()];
    const LISTS_LIVE_FIELDS: bool = true;
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = MAIL_RELAYS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        check_email("from", &self.from)?;
        if self.endpoint().is_none() {
            return Err(ValidationError::new(
                "server",
                "is not smtps://HOST, smtp+tls://HOST or smtp://HOST",
            ));
        }
        self.auth.as_ref().map_or(Ok(()), Login::check)
    }

    fn complete(
        &mut self,
        former: Option<&MailRelay>,
        _domain: &str,
        _edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        // Never send the stored password to a different server.
        let same = former.filter(|former| former.server == self.server);
        credentials::complete(&mut self.auth, same.and_then(|former| former.auth.as_ref()));
        Ok(())
    }

    fn redact(&mut self) {
        self.auth.iter_mut().for_each(|auth| auth.password = Default::default());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_read_with_its_scheme_and_port() {
        let relay = |server: &str| MailRelay { server: server.into(), ..MailRelay::default() };
        for (server, authority) in [
            ("smtps://mail.example", (MailTls::Implicit, "mail.example", 465)),
            ("smtp+tls://mail.example:2525", (MailTls::StartTls, "mail.example", 2525)),
            ("smtp://192.0.2.7", (MailTls::None, "192.0.2.7", 25)),
        ] {
            assert_eq!(relay(server).endpoint(), Some(authority), "{server}");
        }
        for odd in ["", "mail.example", "smtp://", "smtp://a:0", "smtp://a:x", "smtp://me:pw@a", "http://a"] {
            assert_eq!(relay(odd).endpoint(), None, "{odd}");
        }
    }
}
