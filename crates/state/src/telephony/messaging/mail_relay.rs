//! The SMTP relays through which Tandem sends e-mail.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::CounterpartError;
use crate::billing::address::check_line;
use crate::bounds::MAIL_RELAYS_MAX;
use crate::config::credentials::{self, Login, check_secret, check_url, keep_secret};
use crate::config::{LiveField, Resource, ResourceEnv, Secret, ValidationError, check_email, check_name};
use crate::identity::is_secure_url;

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
    /// OAuth login. Replaces `auth` for a relay that takes access tokens (XOAUTH2), such as Exchange Online.
    #[n(5, since = 5)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub oauth: Option<MailOauth>,
}

/// The OAuth client with which Tandem gets access tokens for a mail relay, by the client credentials grant.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct MailOauth {
    /// Mailbox. The e-mail address as which Tandem logs in. Example: `"voicemail@example.com"`.
    #[n(1)]
    pub username: String,
    /// Token URL. It must use HTTPS, except on a loopback address.
    /// Example: `"https://login.microsoftonline.com/example.com/oauth2/v2.0/token"`.
    #[n(2)]
    pub token_url: String,
    /// Client ID. The ID of the application that you registered for Tandem.
    /// Example: `"6f1c2a9e-52d4-4b0f-9c1e-0a7d3b8e4f21"`.
    #[n(3)]
    pub client_id: String,
    /// Client secret. If omitted, the stored secret stays, provided that the token URL and the relay's server are
    /// unchanged.
    #[n(4)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub client_secret: Secret,
    /// Scope. If empty, Tandem requests none. Example: `"https://outlook.office365.com/.default"`.
    #[n(5)]
    pub scope: String,
}

impl MailOauth {
    fn check(&self) -> Result<(), ValidationError> {
        check_email("oauth.username", &self.username)?;
        check_url("oauth.token_url", &self.token_url)?;
        if !is_secure_url(&self.token_url) {
            return Err(ValidationError::new(
                "oauth.token_url",
                reason!(BadUrl as needs_url, "must be a URL that starts with https://"),
            ));
        }
        if self.client_id.is_empty() {
            return Err(ValidationError::new("oauth.client_id", reason!(Required as required, "is missing")));
        }
        check_line("oauth.client_id", &self.client_id)?;
        check_line("oauth.scope", &self.scope)?;
        check_secret("oauth.client_secret", &self.client_secret)
    }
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

    /// An access token must not cross a network unencrypted (RFC 6750 section 5.3).
    fn check_oauth(&self, oauth: &MailOauth) -> Result<(), ValidationError> {
        if self.auth.is_some() {
            return Err(ValidationError::new(
                "oauth",
                reason!(NotApplicable, "excludes `auth`; set one of them to null"),
            ));
        }
        let is_plain = |(tls, host, _): (MailTls, &str, u16)| {
            tls == MailTls::None && !is_secure_url(&format!("http://{host}"))
        };
        if self.endpoint().is_some_and(is_plain) {
            return Err(ValidationError::new(
                "server",
                reason!(BadUrl, "must start with smtps:// or smtp+tls:// for `oauth`"),
            ));
        }
        oauth.check()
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
                reason!(BadUrl, "is not smtps://HOST, smtp+tls://HOST or smtp://HOST"),
            ));
        }
        self.oauth.as_ref().map_or(Ok(()), |oauth| self.check_oauth(oauth))?;
        self.auth.as_ref().map_or(Ok(()), Login::check)
    }

    fn prepare(
        &mut self,
        former: Option<&MailRelay>,
        _domain: &str,
        _edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        // Never send the stored password to a different server.
        let same = former.filter(|former| former.server == self.server);
        credentials::complete(&mut self.auth, same.and_then(|former| former.auth.as_ref()));
        if let Some(oauth) = &mut self.oauth {
            let stored = same.and_then(|former| former.oauth.as_ref());
            let stored = stored.filter(|stored| stored.token_url == oauth.token_url);
            keep_secret(&mut oauth.client_secret, stored.map(|stored| &stored.client_secret));
        }
        Ok(())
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

    #[test]
    fn oauth_needs_encryption_and_excludes_a_password() {
        let relay = |server: &str, token_url: &str| {
            let (username, client_id) = ("pbx@provider.example".to_owned(), "id".to_owned());
            let (client_secret, scope) = (Secret("secret".into()), String::new());
            let (from, token_url) = (username.clone(), token_url.to_owned());
            let oauth = Some(MailOauth { username, token_url, client_id, client_secret, scope });
            MailRelay { name: "main".into(), server: server.into(), auth: None, from, oauth }
        };
        let fault = |relay: MailRelay| relay.check().err().map(|error| error.field.to_string());
        let good = relay("smtp+tls://mail.example", "https://login.example/token");
        assert_eq!(fault(good.clone()), None);
        assert_eq!(fault(relay("smtp://127.0.0.1:25", "http://127.0.0.1:80/token")), None);
        assert_eq!(fault(relay("smtp://mail.example", "https://login.example/")).unwrap(), "server");
        assert_eq!(fault(relay("smtps://mail.example", "http://login.example/")).unwrap(), "oauth.token_url");
        assert_eq!(fault(MailRelay { auth: Some(Login::default()), ..good }).unwrap(), "oauth");
    }
}
