//! API tokens: a tenant's, the provider's own, or those of people who are logged in.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::TOKENS_MAX;
use crate::config::{Digests, Kind, Reference, Resource, Unfit, UserRole, check_name};
use crate::ids::ClusterTime;

/// Whoever shows its secret may do what its owner may: a tenant, or the provider.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Token {
    /// Its public name, unique in the cluster.
    #[n(1)]
    pub id: String,
    /// SHA-256 of the secret.
    #[n(2)]
    pub hash: [u8; 32],
    /// When it was made.
    #[n(3)]
    #[schema(value_type = u64)]
    pub created: ClusterTime,
    /// It speaks for who has this extension, and not for the whole tenant.
    #[n(4, since = 2)]
    pub extension: String,
    /// By what a phone in the browser proves itself, under the id as its name.
    #[n(5, since = 2)]
    #[schema(write_only)]
    pub phone: Digests,
    /// It is good until then; for ever when left out.
    #[n(6, since = 2)]
    #[schema(value_type = Option<u64>)]
    pub until: Option<ClusterTime>,
    /// It opens one session, and is gone with that.
    #[n(7, since = 2)]
    pub once: bool,
    /// It speaks for this user.
    #[n(8, since = 2)]
    pub user: String,
    /// What may be done with it; left out, all that its owner may, or who has the extension.
    #[n(9, since = 2)]
    pub role: Option<UserRole>,
    /// By it this desk phone fetches its settings, once.
    #[n(10, since = 2)]
    pub device: String,
}

impl Token {
    /// Whether it is still good.
    pub fn is_good(&self, now: ClusterTime) -> bool {
        self.until.is_none_or(|until| now < until)
    }
}

impl Resource for Token {
    const NOUN: &'static str = "token";
    const KEY: &'static str = "id";
    const IS_OF_PROVIDER: bool = true;
    const IS_FINAL: bool = true;
    const GOES_ALONG: bool = true;
    const MAX: usize = TOKENS_MAX;

    fn key(&self) -> &str {
        &self.id
    }

    fn is_granted(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), Unfit> {
        check_name("id", &self.id)
    }

    fn refers_to(&self) -> Vec<Reference> {
        // The extension of a user is his matter: an operator has one in another's tenant.
        let speaks_for = match self.user.is_empty() {
            true => (Kind::Extension, &self.extension),
            false => (Kind::User, &self.user),
        };
        let named = [speaks_for, (Kind::Device, &self.device)];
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
