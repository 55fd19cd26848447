//! Credentials with which Tandem authenticates to a carrier, a mail relay or a calendar server.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::ValidationError;
use crate::bounds::URL_MAX;
use crate::tenants::device::Secret;

/// Credentials with which Tandem authenticates to a remote server: a carrier, a mail relay or a calendar server.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Login {
    /// User name. 1 to 128 bytes, without double quotes, backslashes or line breaks. Example: `"provider"`.
    #[n(1)]
    pub username: String,
    /// Password. 1 to 128 bytes, without double quotes, backslashes or line breaks. If omitted, the stored password
    /// stays, provided that the user name is unchanged (and, for a mail relay or calendar, the server).
    #[n(2)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub password: Secret,
    /// Register with carrier. For trunks only: Tandem sends REGISTER to the carrier, which delivers inbound calls to
    /// the registered contact.
    #[n(3, since = 2)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub register: bool,
}

impl Login {
    pub(crate) fn check(&self) -> Result<(), ValidationError> {
        let fits = |text: &str| (1..=128).contains(&text.len()) && !text.contains(['"', '\\', '\r', '\n']);
        match (fits(&self.username), fits(&self.password.0)) {
            (true, true) => Ok(()),
            (false, _) => Err(ValidationError::new(
                "auth",
                reason!(
                    BadFormat as bad_word(least = 1, most = 128),
                    "has no username of {least} to {most} bytes without quotes"
                ),
            )),
            (true, false) => {
                let why = reason!(
                    BadFormat as bad_word(least = 1, most = 128),
                    "has no password of {least} to {most} bytes without quotes (an export has passwords with \
                     --with-secrets)"
                );
                Err(ValidationError::new("auth", why))
            }
        }
    }
}

/// Keeps the stored password if the update omits it and the user name is unchanged.
pub(crate) fn complete(now: &mut Option<Login>, former: Option<&Login>) {
    if let (Some(now), Some(former)) = (now, former)
        && now.password.is_none()
        && now.username == former.username
    {
        now.password = former.password.clone();
    }
}

/// Keeps a stored secret that the update omits.
pub(crate) fn keep_secret(now: &mut Secret, former: Option<&Secret>) {
    if let Some(former) = former.filter(|_| now.is_none()) {
        now.clone_from(former);
    }
}

/// Validates a required API key.
pub(crate) fn check_secret(field: &'static str, secret: &Secret) -> Result<(), ValidationError> {
    if (1..=512).contains(&secret.0.len()) && !secret.0.chars().any(char::is_control) {
        return Ok(());
    }
    let why = reason!(
        BadFormat as bad_line(least = 1, most = 512),
        "needs {least} to {most} bytes on one line; give it again after a change of `url`, or export with \
         --with-secrets"
    );
    Err(ValidationError::new(field, why))
}

/// Validates an HTTP URL, which may be empty.
pub(crate) fn check_url(field: &'static str, url: &str) -> Result<(), ValidationError> {
    let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"));
    let host = rest.and_then(|rest| rest.split('/').next()).unwrap_or_default();
    let is_plain = url.len() <= URL_MAX && url.bytes().all(|b| b.is_ascii_graphic());
    if url.is_empty() || (is_plain && !host.is_empty() && !host.contains('@')) {
        return Ok(());
    }
    Err(ValidationError::new(
        field,
        reason!(BadUrl as needs_url, "must be a URL that starts with https:// or http://"),
    ))
}
