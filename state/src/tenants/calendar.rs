//! Calendars: who is busy by his is not rung.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::URI_MAX;
use crate::config::{Login, Unfit, credentials};

/// Somebody's calendar. While an event there says that he is busy, it is as if he had switched on "do not disturb".
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Calendar {
    /// Where it is: the address of an iCalendar file (RFC 5545), or of a calendar that speaks CalDAV (RFC 4791).
    #[n(1)]
    pub url: String,
    /// By which this switch proves itself there.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub auth: Option<Login>,
    /// Numbers that ring him all the same.
    #[n(3)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub except: Vec<String>,
}

impl Calendar {
    pub(crate) fn check(&self) -> Result<(), Unfit> {
        let is_web = self.url.starts_with("http://") || self.url.starts_with("https://");
        if !is_web || self.url.len() > URI_MAX || self.url.contains(char::is_whitespace) {
            return Err(Unfit::new("calendar", "has a `url` that is no http:// or https:// address"));
        }
        if self.except.len() > 100 || self.except.iter().any(|number| number.is_empty() || number.len() > 20)
        {
            return Err(Unfit::new("calendar", "has an `except` that is no list of up to 100 numbers"));
        }
        self.auth.as_ref().map_or(Ok(()), Login::check)
    }

    pub(crate) fn complete(&mut self, former: Option<&Calendar>) {
        // Another server is not told what this one was.
        let server = |url: &str| url.splitn(4, '/').take(3).collect::<Vec<_>>().join("/");
        let same = former.filter(|former| server(&former.url) == server(&self.url));
        credentials::complete(&mut self.auth, same.and_then(|former| former.auth.as_ref()));
    }
}
