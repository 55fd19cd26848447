//! The settings that phones keep from another system: SIP logins, domain aliases, shared hosts, and the login for the
//! old provisioning path.
//!
//! A host leads to a [`Scope`], and a user name within a scope to at most one extension or device.

pub(crate) mod collisions;
pub(crate) mod hosts;
mod index;
mod old_provisioning;
#[cfg(test)]
mod tests;

use serde::{Deserialize, Serialize};
use tandem_callflow::{Reason, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{HOST_MAX, excerpt};
use crate::config::{Digests, Extension, PlainPassword, ResourceEnv, ValidationError};
use crate::tenants::password::weakness;

pub use index::{LoginIndex, Name, NameKind, Scope};
pub use old_provisioning::OldProvisioning;

const LOGINS_MAX: usize = 10;
const USERNAME_MAX: usize = 64;

/// A further SIP login of an extension. A new login needs `password` or `password_digest`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SipLogin {
    /// User name. The phone's authentication name, in which case matters: 1 to 64 ASCII characters, without spaces,
    /// double quotes, backslashes and colons. Example: `"T2_101"`.
    #[n(1)]
    pub username: String,
    /// Realm. The realm of the login's challenges and digests. If empty, an existing login keeps its realm, and a new
    /// one has the tenant's domain. Example: `"asterisk"`.
    #[n(2)]
    pub realm: String,
    /// Password digests. The HA1 digests of `username:realm:password`, in place of `password`. One algorithm is enough.
    /// Only an export returns them.
    #[n(3)]
    #[field(digest)]
    #[serde(rename = "password_digest", skip_serializing_if = "Digests::is_none")]
    pub secret: Digests,
    /// SIP password. At least 10 characters; common passwords are refused. Tandem stores only its digests. If omitted,
    /// a login whose user name and realm are unchanged keeps its password.
    #[n(4)]
    #[field(secret)]
    #[serde(skip_serializing_if = "PlainPassword::is_none")]
    #[schema(write_only)]
    pub password: PlainPassword,
}

impl SipLogin {
    fn fault(&self) -> Option<Reason> {
        let is_quotable = |text: &str, max: usize| {
            (1..=max).contains(&text.len())
                && text.bytes().all(|b| matches!(b, b' '..=b'~') && !matches!(b, b'"' | b'\\'))
        };
        if !is_quotable(&self.username, USERNAME_MAX) || self.username.contains([' ', ':']) {
            return Some(reason!(
                BadName as bad_name(most = USERNAME_MAX),
                "user name is not 1 to {USERNAME_MAX} ASCII characters without spaces, quotes and colons"
            ));
        }
        if !is_quotable(&self.realm, HOST_MAX) {
            return Some(reason!(
                BadName as bad_name(most = HOST_MAX),
                "realm is not 1 to {HOST_MAX} ASCII characters without quotes"
            ));
        }
        if self.secret.is_none() {
            return Some(reason!(Required, "password is missing"));
        }
        self.secret.fault()
    }

    fn error(&self, why: Reason) -> ValidationError {
        ValidationError::new("logins", why.prefixed(&format!("login {}: ", excerpt(&self.username))))
    }

    fn complete(
        &mut self,
        former: Option<&SipLogin>,
        domain: &str,
        edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        if self.realm.is_empty() {
            self.realm = former.map_or(domain, |former| former.realm.as_str()).to_owned();
        }
        if let Some(password) = self.password.0.take() {
            if let Some(why) = weakness(&password, &self.username) {
                return Err(self.error(why.prefixed("password ")));
            }
            self.secret = edge.digests(&self.username, &self.realm, &password);
        } else if let Some(former) =
            former.filter(|former| self.secret.is_none() && former.realm == self.realm)
        {
            self.secret = former.secret.clone();
        }
        Ok(())
    }
}

impl Extension {
    pub fn logins(&self) -> &[SipLogin] {
        self.logins.as_deref().unwrap_or_default()
    }

    pub fn login(&self, username: &str) -> Option<&SipLogin> {
        self.logins().iter().find(|login| login.username == username)
    }

    /// Validates the extension's own password and its logins.
    pub(crate) fn check_passwords(&self) -> Result<(), ValidationError> {
        if self.secret.is_none() && self.logins().is_empty() {
            return Err(ValidationError::new("password", reason!(Required as required, "is missing")));
        }
        if let Some(why) = self.secret.fault() {
            return Err(ValidationError::new("password_digest", why));
        }
        if self.logins().len() > LOGINS_MAX {
            return Err(ValidationError::new(
                "logins",
                reason!(BadList as at_most(most = LOGINS_MAX), "are more than {LOGINS_MAX}"),
            ));
        }
        for (at, login) in self.logins().iter().enumerate() {
            if let Some(why) = login.fault() {
                return Err(login.error(why));
            }
            if self.logins().iter().take(at).any(|other| other.username == login.username) {
                return Err(login.error(reason!(Duplicate, "is listed twice")));
            }
        }
        if !self.secret.is_none() && self.login(&self.number).is_some() {
            let why = reason!(Duplicate, "belongs to the login {}: change it in `logins`", self.number);
            return Err(ValidationError::new("password", why));
        }
        Ok(())
    }

    /// Hashes the submitted passwords, and keeps the omitted ones.
    pub(crate) fn complete_passwords(
        &mut self,
        former: Option<&Extension>,
        domain: &str,
        edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        for login in self.logins.iter_mut().flatten() {
            let stored = former.and_then(|former| former.login(&login.username));
            login.complete(stored, domain, edge)?;
        }
        match self.password.0.take() {
            Some(password) if password.is_empty() && self.logins.is_some() => {
                self.secret = Digests::default()
            }
            Some(password) => {
                if let Some(why) = weakness(&password, &self.number) {
                    return Err(ValidationError::new("password", why));
                }
                self.secret = edge.digests(&self.number, domain, &password);
            }
            None => {
                if let Some(former) =
                    former.filter(|former| self.secret.is_none() || self.secret == former.secret)
                {
                    // A user name has one password, so a login that is named like the extension replaces the old one.
                    let is_replaced = self.login(&self.number).is_some();
                    self.secret = if is_replaced { Digests::default() } else { former.secret.clone() };
                }
            }
        }
        Ok(())
    }
}

impl Digests {
    fn fault(&self) -> Option<Reason> {
        let is_hex = |digest: &str| digest.bytes().all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f'));
        let all = [("md5", &self.md5, 32), ("sha256", &self.sha256, 64)];
        let (name, _, digits) = all
            .into_iter()
            .find(|(_, digest, digits)| !(digest.is_empty() || is_hex(digest) && digest.len() == *digits))?;
        Some(reason!(BadPasswordHash, "{name} is not {digits} lower-case hex digits"))
    }
}
