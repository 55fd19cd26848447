//! Credentials with which Tandem authenticates to a carrier, a mail relay or a calendar server.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::ValidationError;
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
            (false, _) => {
                Err(ValidationError::new("auth", "has no username of 1 to 128 bytes without quotes"))
            }
            (true, false) => {
                let why = "has no password of 1 to 128 bytes without quotes (an export has passwords with \
                    --with-secrets)";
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
