//! Calendar-based do not disturb (DND), from iCalendar or CalDAV.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::URI_MAX;
use crate::config::{Login, ValidationError, credentials};

/// An extension's calendar. While it shows a busy event, Tandem treats the extension as in do not disturb (DND). Tandem
/// reads the calendar every five minutes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Calendar {
    /// Calendar URL. The `http://` or `https://` address of an iCalendar file (RFC 5545) or a CalDAV calendar (RFC
    /// 4791). A `webcal://` address is stored as `https://`. A private address must be in the provider's
    /// `inner_networks`.
    /// Example: `"https://calendar.example.com/ann/meetings/"`.
    #[n(1)]
    pub url: String,
    /// Credentials. The user name and password for the calendar server. Omit them if the calendar needs no login.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub auth: Option<Login>,
    /// Allowed callers. Up to 100 caller numbers that ring through during a busy event.
    /// Example: `["102","+442079460123"]`.
    #[n(3)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub except: Vec<String>,
    /// Why the last attempt to read the calendar failed. Empty if it succeeded.
    #[n(4, since = 3)]
    #[serde(skip)]
    pub error: String,
}

impl Calendar {
    pub(crate) fn check(&self) -> Result<(), ValidationError> {
        let is_web = self.url.starts_with("http://") || self.url.starts_with("https://");
        if !is_web || self.url.len() > URI_MAX || self.url.contains(char::is_whitespace) {
            return Err(ValidationError::new(
                "calendar",
                "has a `url` that is no http:// or https:// address",
            ));
        }
        if self.except.len() > 100 || self.except.iter().any(|number| number.is_empty() || number.len() > 20)
        {
            return Err(ValidationError::new(
                "calendar",
                "has an `except` that is no list of up to 100 numbers",
            ));
        }
        self.auth.as_ref().map_or(Ok(()), Login::check)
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
        let unchanged = same.filter(|former| former.url == self.url && former.auth == self.auth);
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
    fn an_error_stays_until_the_source_changes() {
        let former =
            Calendar { error: "HTTP 404".to_owned(), ..completed("https://calendar.example/a", None) };
        assert_eq!(completed("webcal://calendar.example/a", Some(&former)), former);
        assert_eq!(completed("https://calendar.example/b", Some(&former)).failure(), None);
    }
}
