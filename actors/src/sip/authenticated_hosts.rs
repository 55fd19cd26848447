//! Hosts of phones that have proved who they are: of what waits for the endpoints, most places are theirs.

use std::collections::HashSet;
use std::net::IpAddr;
use std::sync::{PoisonError, RwLock};

/// When there are more, all are forgotten: they are known again with their next proof.
const MAX: usize = 200_000;

/// See the module.
#[derive(Default)]
pub(crate) struct Hosts(RwLock<HashSet<IpAddr>>);

impl Hosts {
    pub(crate) fn knows(&self, host: IpAddr) -> bool {
        self.0.read().unwrap_or_else(PoisonError::into_inner).contains(&host)
    }

    pub(crate) fn proved(&self, host: IpAddr) {
        if self.knows(host) {
            return;
        }
        let mut hosts = self.0.write().unwrap_or_else(PoisonError::into_inner);
        if hosts.len() >= MAX {
            hosts.clear();
        }
        hosts.insert(host);
    }
}
