//! Call flows (IVR), their prompts, and the networks that their webhooks may reach.

pub(crate) mod callflow;
pub mod directory;
pub(crate) mod inner_network;
pub mod legacy;
pub(crate) mod object;

use std::sync::Arc;

use crate::config::{Callflow, Common, InnerNetwork};
use crate::ids::TenantId;
use crate::trunks::trunk::Network;

pub use tandem_callflow::Step;

impl Common {
    /// The private networks that a tenant's URLs may reach.
    pub fn inner_networks_of(&self, tenant: TenantId) -> Vec<Network> {
        let name = self.tenant(tenant).map_or("", |tenant| tenant.name.as_str());
        let all = self.all_of::<InnerNetwork>(TenantId::PROVIDER);
        all.filter(|inner| inner.is_open_to(name)).filter_map(InnerNetwork::addresses).collect()
    }

    /// The private networks from which STIR/SHAKEN certificates and revocation lists may be downloaded.
    pub fn inner_networks_of_stir(&self) -> Vec<Network> {
        let all = self.all_of::<InnerNetwork>(TenantId::PROVIDER);
        all.filter(|inner| inner.is_open_to_stir()).filter_map(InnerNetwork::addresses).collect()
    }

    /// Returns a tenant's call flow without the paid steps that its plans lack. A call that would enter such a step
    /// ends.
    pub fn callflow(&self, tenant: TenantId, name: &str) -> Option<Arc<Callflow>> {
        let flow = self.config().flows.get_shared(&(tenant, name.to_owned()))?;
        Some(self.without_unpaid_steps(tenant, flow))
    }

    /// Removes from `flow` the paid steps that the tenant's plans lack.
    pub fn without_unpaid_steps(&self, tenant: TenantId, mut flow: Arc<Callflow>) -> Arc<Callflow> {
        while let Some(missing) = self.missing_paid_feature(tenant, &*flow) {
            Arc::make_mut(&mut flow).remove_steps(missing);
        }
        flow
    }
}
