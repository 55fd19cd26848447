//! The hosts besides its domain at which a tenant's phones log in.

use std::net::IpAddr;

use tandem_callflow::reason;

use crate::bounds::excerpt;
use crate::config::{Tenant, ValidationError};
use crate::tenants::tenant::is_host;

const ALIASES_MAX: usize = 32;
/// The index holds each of the tenant's user names once for each shared host.
const SHARED_HOSTS_MAX: usize = 8;

/// The stored form of a host: in lower case, and an IPv6 address as in RFC 5952, without brackets.
pub(super) fn normalized(host: &str) -> String {
    let address = host.contains(':').then(|| host.trim_matches(['[', ']']).parse::<IpAddr>().ok());
    address.flatten().map_or_else(|| host.to_ascii_lowercase(), |address| address.to_string())
}

impl Tenant {
    pub fn aliases(&self) -> &[String] {
        self.domain_aliases.as_deref().unwrap_or_default()
    }

    pub fn shared_hosts(&self) -> &[String] {
        self.shared_hosts.as_deref().unwrap_or_default()
    }

    /// Whether this is one of the tenant's aliases or shared hosts, in any spelling.
    pub fn has_further_host(&self, host: &str) -> bool {
        self.aliases().iter().chain(self.shared_hosts()).any(|own| *own == normalized(host))
    }
}

pub(crate) fn check(tenant: &Tenant) -> Result<(), ValidationError> {
    let mut seen = vec![&tenant.domain];
    let lists = [
        ("domain_aliases", tenant.aliases(), ALIASES_MAX),
        ("shared_hosts", tenant.shared_hosts(), SHARED_HOSTS_MAX),
    ];
    for (field, hosts, max) in lists {
        if hosts.len() > max {
            return Err(ValidationError::new(
                field,
                reason!(BadList as at_most(most = max), "are more than {max}"),
            ));
        }
        for host in hosts {
            if !(is_host(host) || host.parse::<IpAddr>().is_ok()) || *host != normalized(host) {
                let why = reason!(
                    BadHost,
                    "has {:?}, which is not a host name or IP address without a port",
                    excerpt(host)
                );
                return Err(ValidationError::new(field, why));
            }
            if seen.contains(&host) {
                let why = reason!(Duplicate, "has {host}, which is already one of the tenant's hosts");
                return Err(ValidationError::new(field, why));
            }
            seen.push(host);
        }
    }
    tenant.old_provisioning.as_deref().map_or(Ok(()), super::OldProvisioning::check)
}

/// Keeps what a client omits, and removes what it leaves empty.
pub(crate) fn complete(tenant: &mut Tenant, former: Option<&Tenant>) {
    let completed = |given: Option<Vec<String>>, former: Option<&[String]>| {
        let hosts: Vec<String> = given.as_deref().or(former)?.iter().map(|host| normalized(host)).collect();
        (!hosts.is_empty()).then_some(hosts)
    };
    tenant.domain_aliases = completed(tenant.domain_aliases.take(), former.map(Tenant::aliases));
    tenant.shared_hosts = completed(tenant.shared_hosts.take(), former.map(Tenant::shared_hosts));
    let stored = former.and_then(|former| former.old_provisioning.as_deref());
    tenant.old_provisioning = super::OldProvisioning::completed(tenant.old_provisioning.take(), stored);
}
