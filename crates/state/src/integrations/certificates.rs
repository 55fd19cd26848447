//! The certificates that the cluster orders by ACME (RFC 8555), one for each name (decision 0124).
//!
//! Each node announces its `[acme]` section. A name is wanted while a node lists it, or while its owner has requested
//! it. `action` has the commands, `budget` keeps tenants within the CA's rate limits, and `jobs::certificates` orders.

mod action;
mod budget;
pub mod legacy;
mod takeover;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::sync::Arc;

use tandem_encoding::Record;

use crate::alerts::{Alert, AlertKind};
use crate::config::{Common, Kind, Secret, SignupPage};
use crate::ids::{ClusterTime, NodeId, TenantId};
use crate::nodes::Nodes;
use crate::nodes::clock::span;
use crate::privacy::Person;
use crate::tables::{Effect, OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

pub use action::CertificateAction;
pub(crate) use action::apply;
pub use budget::PlacedOrder;
pub use takeover::requestable_names;
pub(crate) use takeover::{follow_change, providers_names, remove_taken_names};

/// The most names of one node.
pub const NODE_NAMES_MAX: usize = 16;

/// The owner of a certificate, and its DNS name. The provider owns the names of the nodes.
pub type CertificateKey = (TenantId, String);

subject_tables! {
    /// The replicated tables of ACME.
    pub struct Certificates {
        stored {
            90 by_name: OrdMap<CertificateKey, ManagedCertificate> =>
                Owner::Key(|tenant| (tenant, String::new())),
                Bound::Share(Share::Certificates),
                Travel::ArchiveAndTrash(Restore::Backup);
            /// Each node's settings, with the log position at which it announced them.
            92 announced: OrdMap<NodeId, (u64, Arc<AcmeSettings>)> =>
                Owner::Provider, Bound::Provider, Travel::Stays("each cluster has its own account at a CA");
            /// The tenants' orders of the last week, by a rising number.
            93 orders: OrdMap<u64, PlacedOrder> =>
                Owner::Provider,
                Bound::Rule("the orders of all tenants have a limit, and are forgotten after a week"),
                Travel::Stays("each cluster has its own account at a CA");
            /// The cluster's account, by the URL of its directory. There is at most one.
            83 accounts: OrdMap<String, AcmeAccount> =>
                Owner::Provider, Bound::Provider, Travel::Stays("each cluster has its own account at a CA");
        }
    }
}

/// A node's `[acme]` section, with the contents of its files, so that any leader can order for the node.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct AcmeSettings {
    #[n(1)]
    pub directory: String,
    #[n(2)]
    pub email: String,
    /// The CA certificates that verify the directory, in PEM. If empty, the system's do.
    #[n(3)]
    pub directory_ca: String,
    #[n(4)]
    pub names: Vec<String>,
    /// The key for these names, in PEM. Without it, each certificate gets a new key.
    #[n(5)]
    pub rsa_key: Option<Secret>,
    /// The new keys of all names of the cluster are RSA keys, and not ECDSA keys.
    #[n(6, since = 6)]
    pub wants_rsa: bool,
}

/// An account at a CA.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct AcmeAccount {
    /// The account's URL.
    #[n(1)]
    pub url: String,
    /// The private key: PKCS #8 in Base64.
    #[n(2)]
    pub key: Secret,
    /// The thumbprint of the public key (RFC 7638), with which any node answers an HTTP-01 challenge.
    #[n(3)]
    pub thumbprint: String,
    /// The contact that the CA has.
    #[n(4)]
    pub email: String,
}

/// One name, with its certificate and the progress of its order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ManagedCertificate {
    /// Whether the owner has requested the name. If not, a node has announced it.
    #[n(1)]
    pub is_requested: bool,
    #[n(2)]
    pub issued: Option<Arc<IssuedCertificate>>,
    /// A user has requested an early renewal.
    #[n(3)]
    pub is_renewal_requested: bool,
    /// An order has begun, and has reported no result.
    #[n(4)]
    pub is_ordering: bool,
    /// The attempts since the last success.
    #[n(5)]
    pub attempts: u32,
    /// No attempt begins before this time.
    #[n(6)]
    pub retry_at: ClusterTime,
    /// Why the last attempt failed; empty after a success.
    #[n(7)]
    pub error: String,
}

/// A certificate with its key.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct IssuedCertificate {
    /// The certificate and its issuers, in PEM.
    #[n(1)]
    pub chain: String,
    /// The private key, in PEM.
    #[n(2)]
    pub key: Secret,
    #[n(3)]
    pub not_before: ClusterTime,
    #[n(4)]
    pub not_after: ClusterTime,
    /// The URL of the directory that it came from.
    #[n(5)]
    pub directory: String,
    #[n(6)]
    pub is_rsa: bool,
}

impl IssuedCertificate {
    fn lifetime_ms(&self) -> u64 {
        self.not_after.since_ms(self.not_before)
    }

    /// Lifetimes vary from days to months, so the renewal begins when a third is left.
    pub fn renews_at(&self) -> ClusterTime {
        self.not_before.plus_ms(self.lifetime_ms() / 3 * 2)
    }
}

impl ManagedCertificate {
    /// Whether the certificate has reached the time of its renewal.
    fn is_aged(&self, now: ClusterTime) -> bool {
        self.issued.as_ref().is_some_and(|issued| issued.renews_at() <= now)
    }

    /// The certificate, unless it has expired.
    pub fn valid(&self, now: ClusterTime) -> Option<&Arc<IssuedCertificate>> {
        self.issued.as_ref().filter(|issued| now < issued.not_after)
    }
}

/// Whether a public CA could issue a certificate for this text: a DNS name in lower case, with at least two labels.
pub fn is_certificate_name(name: &str) -> bool {
    let has_top_level = |(_, last): (&str, &str)| !last.bytes().all(|byte| byte.is_ascii_digit());
    crate::tenants::tenant::is_host(name) && name.rsplit_once('.').is_some_and(has_top_level)
}

/// A DNS name as certificates have it: in lower case, without a final dot.
pub fn normalize_name(written: &str) -> String {
    written.strip_suffix('.').unwrap_or(written).to_ascii_lowercase()
}

/// The host of a URL, without its port.
pub(crate) fn host_of(url: &str) -> &str {
    url.split('/').nth(2).and_then(|authority| authority.split(':').next()).unwrap_or_default()
}

/// The names that a tenant's configuration gives it: its domain, its aliases, and the hosts of its brand and pages.
/// Only an operator sets a page's host, but a reseller chooses its customers' domains, so the page keeps its host.
fn eligible_names(common: &Common, tenant: TenantId) -> Vec<String> {
    let Some(config) = common.tenant(tenant) else { return Vec::new() };
    let hosts = |is_own: bool| -> Vec<String> {
        let pages = common.all_of::<SignupPage>(TenantId::PROVIDER);
        let pages = pages.filter(|page| (page.reseller == config.name) == is_own);
        pages.map(|page| host_of(&page.url).to_ascii_lowercase()).collect()
    };
    let foreign = hosts(false);
    let branded = config.brand.as_ref().and_then(|brand| brand.host()).map(str::to_owned);
    let own = std::iter::once(&config.domain)
        .chain(config.aliases())
        .chain(&branded)
        .filter(|name| !foreign.contains(*name));
    let mut names: Vec<String> =
        own.cloned().chain(hosts(true)).filter(|name| is_certificate_name(name)).collect();
    names.sort();
    names.dedup();
    names
}

impl Certificates {
    /// The announcements of the nodes that are still members.
    fn of_members<'a>(
        &'a self,
        nodes: &'a Nodes,
    ) -> impl Iterator<Item = (NodeId, u64, &'a Arc<AcmeSettings>)> {
        let all = self.announced.iter().filter(move |(node, _)| nodes.records().contains_key(*node));
        all.map(|(node, (position, settings))| (*node, *position, settings))
    }

    /// The settings that were announced last. Their directory and e-mail address apply to the whole cluster.
    pub fn settings<'a>(&'a self, nodes: &'a Nodes) -> Option<&'a Arc<AcmeSettings>> {
        self.of_members(nodes).max_by_key(|(_, position, _)| *position).map(|(_, _, settings)| settings)
    }

    /// The nodes that list a name.
    pub fn nodes_with(&self, nodes: &Nodes, name: &str) -> Vec<NodeId> {
        let listing = self.of_members(nodes).filter(|(_, _, one)| one.names.iter().any(|own| own == name));
        listing.map(|(node, ..)| node).collect()
    }

    /// The RSA key that a node wants for this name.
    pub fn rsa_key<'a>(&'a self, nodes: &'a Nodes, name: &str) -> Option<&'a Secret> {
        let mut listing =
            self.of_members(nodes).filter(|(_, _, one)| one.names.iter().any(|own| own == name));
        listing.find_map(|(_, _, settings)| settings.rsa_key.as_ref())
    }

    /// Whether a node wants RSA for all names.
    pub fn wants_rsa(&self, nodes: &Nodes) -> bool {
        self.of_members(nodes).any(|(_, _, settings)| settings.wants_rsa)
    }

    /// An owner's rows, also those that are not wanted.
    pub fn of_owner(&self, owner: TenantId) -> impl Iterator<Item = (&CertificateKey, &ManagedCertificate)> {
        self.by_name.range((owner, String::new())..).take_while(move |((of, _), _)| *of == owner)
    }

    /// The names that the cluster keeps certified, the provider's first.
    pub fn wanted<'a>(
        &'a self,
        nodes: &'a Nodes,
    ) -> impl Iterator<Item = (&'a CertificateKey, &'a ManagedCertificate)> {
        self.by_name.iter().filter(move |(key, _)| self.is_wanted(nodes, key))
    }

    /// A name of the provider takes precedence over a tenant's request for it.
    pub fn is_wanted(&self, nodes: &Nodes, key: &CertificateKey) -> bool {
        let (owner, name) = key;
        let is_providers =
            self.by_name.get(&(TenantId::PROVIDER, name.clone())).is_some_and(|row| row.is_requested)
                || !self.nodes_with(nodes, name).is_empty();
        self.by_name.contains_key(key) && is_providers == (*owner == TenantId::PROVIDER)
    }

    /// Whether the name needs an order now, apart from the budget of its owner.
    pub fn is_due(&self, common: &Common, nodes: &Nodes, key: &CertificateKey) -> bool {
        let (Some(row), Some(settings)) = (self.by_name.get(key), self.settings(nodes)) else { return false };
        let is_outdated = |issued: &Arc<IssuedCertificate>| {
            issued.renews_at() <= common.time
                || issued.directory != settings.directory
                || (!issued.is_rsa && self.wants_rsa(nodes))
                || self.rsa_key(nodes, &key.1).is_some_and(|wanted| *wanted != issued.key)
        };
        row.retry_at <= common.time
            && (row.is_renewal_requested || row.issued.as_ref().is_none_or(is_outdated))
            && common.tenant(key.0).is_none_or(|tenant| tenant.moving.is_none())
            && self.is_wanted(nodes, key)
    }

    /// The answer to an HTTP-01 challenge (RFC 8555 section 8.3). It proves only that the name leads to the holder of
    /// the account, so no node needs to know the open orders.
    pub fn key_authorization(&self, token: &str) -> Option<String> {
        let is_base64url = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
        let account = self.accounts.values().next()?;
        ((1..=256).contains(&token.len()) && token.bytes().all(is_base64url))
            .then(|| format!("{token}.{}", account.thumbprint))
    }

    /// The alerts about names whose first order fails, or whose renewal is overdue.
    pub(crate) fn alerts(&self, state: &State, is_shown: impl Fn(Option<TenantId>) -> bool) -> Vec<Alert> {
        let alert = |(key, row): (&CertificateKey, &ManagedCertificate)| {
            let (owner, name) = key;
            let (condition, is_critical) = trouble(row, state.time)?;
            let cause = match row.error.as_str() {
                "" => String::new(),
                error => format!(" The last attempt failed: {error}"),
            };
            let message = format!("The certificate for {name} {condition}.{cause}");
            let alert =
                Alert::warning(AlertKind::CertificateExpiring, name, message).critical_if(is_critical);
            let alert = Alert { is_tenants_own: *owner != TenantId::PROVIDER, ..alert.of(*owner) };
            (is_shown(alert.tenant) && !state.is_staged(*owner) && self.is_wanted(&state.nodes, key))
                .then_some(alert)
        };
        self.by_name.iter().filter_map(alert).collect()
    }

    fn remove_foreign_names(&mut self, common: &Common, tenant: TenantId) {
        let mut keys: Vec<CertificateKey> = self.of_owner(tenant).map(|(key, _)| key.clone()).collect();
        if keys.is_empty() || common.tenant(tenant).is_none() {
            return;
        }
        let eligible = eligible_names(common, tenant);
        keys.retain(|(_, name)| !eligible.contains(name));
        keys.iter().for_each(|key| drop(self.by_name.remove(key)));
    }
}

/// The fault of a name's certificate, and whether it is critical.
fn trouble(row: &ManagedCertificate, now: ClusterTime) -> Option<(String, bool)> {
    let Some(issued) = &row.issued else {
        return (!row.error.is_empty()).then(|| ("has not been issued".to_owned(), false));
    };
    let (left_ms, lifetime_ms) = (issued.not_after.since_ms(now), issued.lifetime_ms());
    match left_ms {
        0 => Some(("has expired".to_owned(), true)),
        _ if left_ms >= lifetime_ms / 4 => None,
        _ => Some((format!("expires in {}", span(left_ms)), left_ms < lifetime_ms / 15)),
    }
}

impl Subject for Certificates {
    fn follow_resource(&mut self, common: &Common, change: ResourceChange<'_>) {
        if change.removes(Kind::Tenant) {
            self.forget_orderer(change.owner);
        } else if change.effect == Effect::Created {
            // An import brings the rows before the sign-up pages that justify them.
        } else if change.kind == Kind::Tenant {
            self.remove_foreign_names(common, change.owner);
        } else if change.kind == Kind::SignupPage {
            let owners = self.by_name.keys().map(|(owner, _)| *owner);
            let owners: BTreeSet<TenantId> = owners.collect();
            owners.into_iter().for_each(|owner| self.remove_foreign_names(common, owner));
        }
    }

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    /// A certificate's validity and the CA's limits go by the calendar. Only a step back must not lengthen a back-off.
    fn shift_times(&mut self, _: &Common, by_ms: i64) {
        let shifted = |(key, row): (&CertificateKey, &ManagedCertificate)| {
            (key.clone(), ManagedCertificate { retry_at: row.retry_at.shifted(by_ms.min(0)), ..row.clone() })
        };
        self.by_name = self.by_name.iter().map(shifted).collect();
    }
}
