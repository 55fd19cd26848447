//! The source addresses of authenticated phones. Most of the endpoints' queue capacity is reserved for them.

use std::collections::HashSet;
use std::net::IpAddr;
use std::sync::{PoisonError, RwLock};

/// At this size the set is cleared. Each host is added again when it next authenticates.
const MAX: usize = 200_000;

/// The set of authenticated source addresses.
#[derive(Default)]
pub(crate) struct AuthenticatedHosts(RwLock<HashSet<IpAddr>>);

impl AuthenticatedHosts {
    pub(crate) fn contains(&self, host: IpAddr) -> bool {
        self.0.read().unwrap_or_else(PoisonError::into_inner).contains(&host)
    }

    pub(crate) fn insert(&self, host: IpAddr) {
        if self.contains(host) {
            return;
        }
        let mut hosts = self.0.write().unwrap_or_else(PoisonError::into_inner);
        if hosts.len() >= MAX {
            hosts.clear();
        }
        hosts.insert(host);
    }
}
