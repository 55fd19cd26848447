//! The HTTP login with which a tenant's desk phones fetched their configuration from FusionPBX.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::credentials::keep_secret;
use crate::config::{Secret, ValidationError};
use crate::hours::night_mode::{read_time, write_time};
use crate::ids::ClusterTime;

const TEXT_MAX: usize = 128;

/// Opens FusionPBX's provisioning path, `/app/provision/`, to a tenant's devices for a limited time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct OldProvisioning {
    /// User name. The HTTP user name that the phones have: 1 to 128 bytes, without double quotes, backslashes and
    /// colons. Example: `"phones"`.
    #[n(1)]
    pub username: String,
    /// Password. The HTTP password that the phones have: 1 to 128 bytes. If omitted, the stored password stays,
    /// provided that the user name is unchanged.
    #[n(2)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub password: Secret,
    /// End. When the path closes, as an RFC 3339 time. It is required. Example: `"2027-03-31T00:00:00Z"`.
    #[n(3)]
    #[serde(
        serialize_with = "write_time",
        deserialize_with = "read_time",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<String>, format = DateTime)]
    #[calendar_date]
    pub until: Option<ClusterTime>,
    /// Hand over. Each phone gets its own SIP login, Tandem's servers and its permanent provisioning URL at its next
    /// fetch. A DNS change then cannot return it to the old system. By default, a phone keeps these settings.
    #[n(4)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub hand_over: bool,
}

impl OldProvisioning {
    pub fn is_open(&self, now: ClusterTime) -> bool {
        self.until.is_some_and(|until| now < until)
    }

    pub(super) fn check(&self) -> Result<(), ValidationError> {
        let fits = |text: &str| (1..=TEXT_MAX).contains(&text.len()) && !text.contains(char::is_control);
        let why = if !fits(&self.username) || self.username.contains(['"', '\\', ':']) {
            reason!(BadFormat, "needs a username of 1 to {TEXT_MAX} bytes without quotes and colons")
        } else if !fits(&self.password.0) {
            reason!(
                BadFormat,
                "needs a password of 1 to {TEXT_MAX} bytes (an export has it with --with-secrets)"
            )
        } else if self.until.is_none() {
            reason!(Required, "needs an end in `until`")
        } else {
            return Ok(());
        };
        Err(ValidationError::new("old_provisioning", why))
    }

    pub(super) fn completed(given: Option<Box<Self>>, former: Option<&Self>) -> Option<Box<Self>> {
        let Some(mut given) = given else { return former.cloned().map(Box::new) };
        let same = former.filter(|former| former.username == given.username);
        keep_secret(&mut given.password, same.map(|former| &former.password));
        (*given != Self::default()).then_some(given)
    }
}
