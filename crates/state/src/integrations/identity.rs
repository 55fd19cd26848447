//! Identity providers, through which users log in to the console by OpenID Connect (OIDC).

mod links;
#[cfg(test)]
mod tests;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::CounterpartError;
use crate::billing::address::check_line;
use crate::bounds::{HOST_MAX, URI_MAX, excerpt};
use crate::config::credentials::{check_url, keep_secret};
use crate::config::{
    Common, Kind, LiveField, Resource, ResourceEnv, Secret, UserRole, ValidationError, check_name,
};
use crate::ids::TenantId;
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

pub use links::{IdentityAction, IdentityKey, LinkEnd};

subject_tables! {
    /// The replicated tables of single sign-on.
    pub struct Identities {
        stored {
            /// The links between users and their accounts at identity providers.
            33 links: OrdMap<IdentityKey, String> =>
                Owner::Key(|tenant| (tenant, String::new(), LinkEnd::User(String::new()))),
                Bound::Follows(Share::Users),
                Travel::ArchiveAndTrash(Restore::Backup);
        }
    }
}

impl Subject for Identities {
    fn follow_resource(&mut self, common: &Common, change: ResourceChange<'_>) {
        let ResourceChange { owner, kind, key, .. } = change;
        match kind {
            Kind::IdentityProvider => self.prune_links(common, owner),
            Kind::User => self.follow_user(common, owner, key),
            Kind::Tenant if change.removes(kind) => {
                self.prune_links(common, owner);
                self.prune_links(common, TenantId::PROVIDER);
            }
            _ => {}
        }
    }

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, _: i64) {}
}

const PROVIDERS_MAX: usize = 100_000;
const PROVIDERS_PER_OWNER_MAX: usize = 10;
const DOMAINS_MAX: usize = 100;

/// An OpenID Connect (OIDC) server for single sign-on, such as Microsoft Entra ID or Google. A tenant's identity
/// provider logs in that tenant's users only. One at the top level can log in any user.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct IdentityProvider {
    /// Name. Identifies the identity provider: 1 to 63 letters, digits, `.`, `_` or `-`. Example: `"entra"`.
    #[n(1)]
    pub name: String,
    /// Label. The name on the login page's button. If empty, the button shows `name`. Example: `"Microsoft"`.
    #[n(2)]
    pub label: String,
    /// Issuer URL. The server's issuer, under which it publishes `/.well-known/openid-configuration`. It must use
    /// HTTPS, except on a loopback address. Example: `"https://accounts.google.com"`.
    #[n(3)]
    pub issuer: String,
    /// Client ID. The ID of the application that you registered for Tandem. Example: `"tandem-console"`.
    #[n(4)]
    pub client_id: String,
    /// Client secret. If omitted, the stored secret stays, provided that the issuer is unchanged. A public client has
    /// none.
    #[n(5)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub client_secret: Secret,
    /// E-mail domains. Only users with an address in these domains log in here. If empty, all users do.
    /// Example: `["example.com"]`.
    #[n(6)]
    pub domains: Vec<String>,
    /// Role of new users. If set, a person from one of the `domains` who has no user yet gets one with this role at the
    /// first login. If omitted, only existing users log in.
    #[n(7)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub default_role: Option<UserRole>,
    /// Trust e-mail addresses. Accepts an address in the `domains` although the ID token does not say whether it is
    /// verified. Set it only for a directory in which administrators alone assign addresses.
    #[n(8)]
    pub trust_email: bool,
    /// Require single sign-on. Turns password login off for the owner's users in the `domains`. At the top level, it
    /// also applies to tenants' users whose domain is listed. Login links and API tokens still work.
    #[n(9)]
    pub disable_passwords: bool,
}

impl IdentityProvider {
    /// The name that users see.
    pub fn shown_name(&self) -> &str {
        if self.label.is_empty() { &self.name } else { &self.label }
    }

    /// Whether the address is in one of the listed domains.
    pub fn lists_domain_of(&self, email: &str) -> bool {
        let domain = email.rsplit_once('@').map_or("", |(_, domain)| domain);
        self.domains.iter().any(|listed| listed.eq_ignore_ascii_case(domain))
    }

    /// Whether a user with this address may log in here.
    pub fn admits(&self, email: &str) -> bool {
        self.domains.is_empty() || self.lists_domain_of(email)
    }

    fn check_issuer(&self) -> Result<(), ValidationError> {
        check_url("issuer", &self.issuer)?;
        if is_secure_url(&self.issuer) && self.issuer.len() <= URI_MAX && !self.issuer.contains(['?', '#']) {
            return Ok(());
        }
        Err(ValidationError::new(
            "issuer",
            reason!(
                BadUrl as expects(example = "https://accounts.google.com"),
                "must be an https:// URL without a query, such as {example}"
            ),
        ))
    }

    fn check_domains(&self) -> Result<(), ValidationError> {
        let fits = |b: u8| b.is_ascii_alphanumeric() || b".-".contains(&b);
        let is_domain = |domain: &str| (1..=HOST_MAX).contains(&domain.len()) && domain.bytes().all(fits);
        let why = if let Some(odd) = self.domains.iter().find(|domain| !is_domain(domain)) {
            reason!(
                BadHost as bad_value(value = excerpt(odd), example = "example.com"),
                "has {value:?}; write only the part after the @, such as {example}"
            )
        } else if self.domains.len() > DOMAINS_MAX {
            reason!(BadList as at_most(most = DOMAINS_MAX), "are more than {DOMAINS_MAX}")
        } else if self.domains.is_empty() && (self.default_role.is_some() || self.trust_email) {
            reason!(
                Required as required,
                "are missing; list your e-mail domains to create users or to trust their addresses"
            )
        } else {
            return Ok(());
        };
        Err(ValidationError::new("domains", why))
    }
}

/// Whether a URL uses HTTPS, or stays on this host.
pub fn is_secure_url(url: &str) -> bool {
    let Some(rest) = url.strip_prefix("http://") else { return url.starts_with("https://") };
    let authority = rest.split('/').next().unwrap_or_default();
    let with_port = authority.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok());
    let host = with_port.map_or(authority, |(host, _)| host);
    host == "localhost"
        || host.trim_matches(['[', ']']).parse::<std::net::IpAddr>().is_ok_and(|ip| ip.is_loopback())
}

impl Resource for IdentityProvider {
    const NOUN: &'static str = "identity provider";
    const KEY: &'static str = "name";
    const LIVE_FIELDS: &'static [LiveField] = &[CounterpartError::field::<Self>()];
    const LISTS_LIVE_FIELDS: bool = true;
    const PROVIDER_OWNED: bool = true;
    const TENANT_OWNED: bool = true;
    const IS_NAMED_WITH_TENANT: bool = true;
    const COMPLETES_SECRETS: bool = true;
    const MAX: usize = PROVIDERS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        check_line("label", &self.label)?;
        self.check_issuer()?;
        check_line("client_id", &self.client_id)?;
        if self.client_id.is_empty() {
            return Err(ValidationError::new(
                "client_id",
                reason!(Required as required, "is missing; copy it from the application's registration"),
            ));
        }
        if self.client_secret.0.len() > URI_MAX || self.client_secret.0.chars().any(char::is_control) {
            return Err(ValidationError::new(
                "client_secret",
                reason!(BadFormat as too_long(most = URI_MAX), "must be at most {URI_MAX} bytes on one line"),
            ));
        }
        self.check_domains()
    }

    fn check_owner(&self, is_provider: bool) -> Result<(), ValidationError> {
        let why = match self.default_role {
            Some(role) if is_provider && role != UserRole::Operator && !role.is_limited_staff() => {
                reason!(
                    NotApplicable,
                    "must be operator at the top level; to create a tenant's users, add the identity \
                     provider to the tenant"
                )
            }
            Some(role) if !is_provider && role.is_provider_role() => {
                reason!(NotApplicable, "must be user, supervisor or tenant_admin")
            }
            _ => return Ok(()),
        };
        Err(ValidationError::new("default_role", why))
    }

    fn check_against_state(&self, state: &State, owner: TenantId) -> Result<(), ValidationError> {
        if state.all_of::<Self>(owner).filter(|other| other.name != self.name).count()
            < PROVIDERS_PER_OWNER_MAX
        {
            return Ok(());
        }
        let why = reason!(
            TooMany as limit_reached(most = PROVIDERS_PER_OWNER_MAX),
            "exceeds the limit of {PROVIDERS_PER_OWNER_MAX} identity providers; delete one first"
        );
        Err(ValidationError::new("name", why))
    }

    fn prepare(
        &mut self,
        former: Option<&Self>,
        _: &str,
        _: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        let same = former.filter(|former| former.issuer == self.issuer);
        keep_secret(&mut self.client_secret, same.map(|former| &former.client_secret));
        Ok(())
    }
}

impl Common {
    /// The identity provider that turns password login off for a user of `owner`.
    pub fn required_identity_provider(&self, owner: TenantId, email: &str) -> Option<&IdentityProvider> {
        let own = self.all_of::<IdentityProvider>(owner).filter(|one| one.admits(email));
        let shared =
            self.all_of::<IdentityProvider>(TenantId::PROVIDER).filter(|one| one.lists_domain_of(email));
        own.chain(shared).find(|one| one.disable_passwords)
    }
}
