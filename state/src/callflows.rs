//! Call flows (IVR), their prompts, and the networks that their webhooks may reach.

pub(crate) mod callflow;
pub mod directory;
pub(crate) mod inner_network;
pub(crate) mod object;

use std::net::IpAddr;
use std::sync::Arc;

use crate::config::{Callflow, Common, InnerNetwork};
use crate::ids::TenantId;

pub use tandem_callflow::Step;

impl Common {
    /// Whether the provider's `inner_networks` allow a tenant's URL to reach this private address.
    pub fn allows_inner_address(&self, address: IpAddr) -> bool {
        let mut inner = self.all_of::<InnerNetwork>(TenantId::PROVIDER);
        inner.any(|inner| inner.addresses().is_some_and(|network| network.contains(address)))
    }

    /// Returns a tenant's call flow without the paid steps that its plans lack. A call that would enter such a step
    /// ends.
    pub fn callflow(&self, tenant: TenantId, name: &str) -> Option<Arc<Callflow>> {
        let flow = self.config().flows.get(&(tenant, name.to_owned()))?;
        Some(self.without_unpaid_steps(tenant, Arc::clone(flow)))
    }

    /// Removes from `flow` the paid steps that the tenant's plans lack.
    pub fn without_unpaid_steps(&self, tenant: TenantId, mut flow: Arc<Callflow>) -> Arc<Callflow> {
        while let Some(missing) = self.missing_paid_feature(tenant, &*flow) {
            Arc::make_mut(&mut flow).remove_steps(missing);
        }
        flow
    }
}
