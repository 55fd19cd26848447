//! Calendar-based do not disturb (DND), from iCalendar, CalDAV or Microsoft Graph.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::URI_MAX;
use crate::config::{Login, ValidationError, check_email, credentials};

/// An extension's calendar. While it shows a busy event, Tandem treats the extension as in do not disturb (DND). Tandem
/// reads the calendar every five minutes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Calendar {
    /// Calendar URL. The `http://` or `https://` address of an iCalendar file (RFC 5545) or a CalDAV calendar (RFC
    /// 4791). A `webcal://` address is stored as `https://`. A private address must be in the provider's
    /// `inner_networks`. Omit it for a `mailbox`.
    /// Example: `"https://calendar.example.com/ann/meetings/"`.
    #[n(1)]
    #[field(pin)]
    pub url: String,
    /// Credentials. The user name and password for the calendar server. Omit them if the calendar needs no login.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub auth: Option<Login>,
    /// Allowed callers. Up to 100 caller numbers that ring through during a busy event.
    /// Example: `["102","+442079460123"]`.
    #[n(3)]
    #[field(dialled = Identity)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub except: Vec<String>,
    /// Why the last attempt to read the calendar failed. Empty if it succeeded.
    #[n(4, since = 3)]
    #[serde(skip)]
    pub error: String,
    /// Microsoft mailbox. In place of `url`: the address of an Outlook or Exchange Online mailbox, which Tandem reads
    /// with the tenant's Microsoft app. Example: `"ann@example.com"`.
    #[n(5, since = 4)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub mailbox: String,
}

impl Calendar {
    pub(crate) fn check(&self) -> Result<(), ValidationError> {
        self.check_source()?;
        if self.except.len() > 100 || self.except.iter().any(|number| number.is_empty() || number.len() > 20)
        {
            return Err(ValidationError::new(
                "calendar",
                reason!(
                    BadList as bad_numbers(most = 100),
                    "has an `except` that is not a list of up to {most} numbers",
                    was = "has an `except` that is no list of up to 100 numbers"
                ),
            ));
        }
        self.auth.as_ref().map_or(Ok(()), Login::check)
    }

    fn check_source(&self) -> Result<(), ValidationError> {
        let is_web = self.url.starts_with("http://") || self.url.starts_with("https://");
        let is_url = is_web && self.url.len() <= URI_MAX && !self.url.contains(char::is_whitespace);
        let why = match self.mailbox.is_empty() {
            true if is_url => return Ok(()),
            true => reason!(
                BadUrl as needs_url,
                "has a `url` that is not an http:// or https:// URL",
                was = "has a `url` that is no http:// or https:// address"
            ),
            false if self.url.is_empty() && self.auth.is_none() => {
                return check_email("calendar", &self.mailbox);
            }
            false => {
                reason!(NotApplicable as incompatible, "has a `mailbox`, so it takes no `url` and no `auth`")
            }
        };
        Err(ValidationError::new("calendar", why))
    }

    /// The URL or the mailbox.
    pub(crate) fn source(&self) -> &str {
        if self.mailbox.is_empty() { &self.url } else { &self.mailbox }
    }

    pub(crate) fn complete(&mut self, former: Option<&Calendar>) {
        if let Some((scheme, rest)) = self.url.split_once("://")
            && matches!(scheme.to_ascii_lowercase().as_str(), "webcal" | "webcals")
        {
            self.url = format!("https://{rest}");
        }
        // Never send the stored password to a different server.
        let server = |url: &str| url.splitn(4, '/').take(3).collect::<Vec<_>>().join("/");
        let same = former.filter(|former| server(&former.url) == server(&self.url));
        credentials::complete(&mut self.auth, same.and_then(|former| former.auth.as_ref()));
        let unchanged = same.filter(|former| former.source() == self.source() && former.auth == self.auth);
        self.error = unchanged.map(|former| former.error.clone()).unwrap_or_default();
    }

    /// Why the calendar cannot be read, if the last attempt failed.
    pub fn failure(&self) -> Option<&str> {
        (!self.error.is_empty()).then_some(self.error.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn completed(url: &str, former: Option<&Calendar>) -> Calendar {
        let mut calendar = Calendar { url: url.to_owned(), ..Calendar::default() };
        calendar.complete(former);
        calendar
    }

    #[test]
    fn a_webcal_link_is_read_by_https() {
        let calendar = completed("webcal://calendar.example/ann.ics", None);
        assert_eq!(calendar.url, "https://calendar.example/ann.ics");
        assert!(calendar.check().is_ok());
    }

    #[test]
    fn a_mailbox_stands_in_place_of_the_url() {
        let outlook = Calendar { mailbox: "ann@example.com".to_owned(), ..Calendar::default() };
        assert!(outlook.check().is_ok());
        assert!(Calendar { url: "https://calendar.example".to_owned(), ..outlook.clone() }.check().is_err());
        assert!(Calendar { mailbox: "ann".to_owned(), ..outlook }.check().is_err());
    }

    #[test]
    fn an_error_stays_until_the_source_changes() {
        let former =
            Calendar { error: "HTTP 404".to_owned(), ..completed("https://calendar.example/a", None) };
        assert_eq!(completed("webcal://calendar.example/a", Some(&former)), former);
        assert_eq!(completed("https://calendar.example/b", Some(&former)).failure(), None);
    }
}
