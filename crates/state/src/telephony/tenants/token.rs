//! Bearer tokens: API tokens of tenants and of the provider, login sessions, and one-time links.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::TOKENS_MAX;
use crate::config::{Digests, Kind, Reference, Resource, UserRole, ValidationError, check_name};
use crate::ids::ClusterTime;
use crate::outbox::Mailing;

/// A bearer token. Its secret grants the rights of its owner, a tenant or the provider, unless `role`, `user` or
/// `extension` narrows them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Token {
    /// ID. The token's public name, unique in the cluster. 1 to 63 letters, digits, `.`, `_` and `-`.
    /// Example: `"acme-admin"`.
    #[n(1)]
    pub id: String,
    /// Secret hash. The SHA-256 of the token's secret, as 32 bytes.
    /// Example: `[43,84,13,83,23,29,27,39,11,3,97,70,85,86,34,89,24,34,5,13,98,54,46,62,95,33,23,45,39,62,91,17]`.
    #[n(2)]
    pub hash: [u8; 32],
    /// Creation time. When the token was created, in milliseconds since the Unix epoch. Example: `1798106400000`.
    #[n(3)]
    #[schema(value_type = u64)]
    pub created: ClusterTime,
    /// Extension. Restricts the token to the user of this extension. If empty, the token is not tied to an extension.
    /// Example: `"101"`.
    #[n(4, since = 2)]
    pub extension: String,
    /// Browser phone credentials. The digests with which the browser phone authenticates over SIP. Its user name is the
    /// token's ID.
    #[n(5, since = 2)]
    #[schema(write_only)]
    pub phone: Digests,
    /// Expiry time. When the token expires, in milliseconds since the Unix epoch. If omitted, it never expires.
    /// Example: `1798192800000`.
    #[n(6, since = 2)]
    #[schema(value_type = Option<u64>)]
    pub until: Option<ClusterTime>,
    /// Single use. The token opens one session, and is then deleted.
    #[n(7, since = 2)]
    pub once: bool,
    /// User. The e-mail address of the user for whom the token acts. If empty, the token is not tied to a user.
    /// Example: `"ann@example.com"`.
    #[n(8, since = 2)]
    pub user: String,
    /// Role. The rights that the token grants. If omitted, it has all rights of its owner, or those of the extension's
    /// user.
    #[n(9, since = 2)]
    pub role: Option<UserRole>,
    /// Device. The MAC address of the desk phone that can fetch its configuration once with this token. Empty for other
    /// tokens. Example: `"001565aabbcc"`.
    #[n(10, since = 2)]
    pub device: String,
    /// Provisioning link. Each of the tenant's desk phones can fetch its first configuration with this token, which
    /// grants nothing else.
    #[n(11, since = 3)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub provisioning: bool,
    /// Creator. The user who created the token, directly or with another token. Empty if it is not known.
    /// Example: `"ann@example.com"`.
    #[n(12, since = 5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub creator: String,
    /// Set for an invitation whose e-mail goes through the outbox.
    #[n(195, since = 5)]
    #[serde(skip)]
    pub mailing: Option<Mailing>,
}

impl Token {
    /// Whether the token only fetches the configuration of desk phones: of one, or of all phones of a tenant.
    pub fn is_for_phones(&self) -> bool {
        self.provisioning || (self.once && !self.device.is_empty())
    }

    /// Whether the token is a console session.
    pub fn is_session(&self) -> bool {
        self.until.is_some() && !self.once
    }

    /// Whether the token has not yet expired.
    pub fn is_unexpired(&self, now: ClusterTime) -> bool {
        self.until.is_none_or(|until| now < until)
    }
}

impl Resource for Token {
    const NOUN: &'static str = "token";
    const KEY: &'static str = "id";
    const PROVIDER_OWNED: bool = true;
    const IS_IMMUTABLE: bool = true;
    const CASCADES: bool = true;
    const MAX: usize = TOKENS_MAX;

    fn key(&self) -> &str {
        &self.id
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("id", &self.id)
    }

    fn refers_to(&self) -> Vec<Reference> {
        // A user's token refers only to the user, because an operator's extension belongs to a tenant and not to the
        // token's owner.
        let subject = match self.user.is_empty() {
            true => (Kind::Extension, &self.extension),
            false => (Kind::User, &self.user),
        };
        let named = [subject, (Kind::Device, &self.device)];
        let named = named.into_iter().filter(|(_, key)| !key.is_empty());
        named.map(|(kind, key)| Reference { kind, key: key.clone() }).collect()
    }

    fn claim(&self) -> Option<&str> {
        Some(&self.id)
    }

    fn secret_hash(&self) -> Option<[u8; 32]> {
        Some(self.hash)
    }
}
