//! Connections to customers' and the provider's other systems: webhooks, CRMs, speech, push and single sign-on.
//!
//! Nothing here talks to those systems. The `integrations` crate has the clients, and reports results with an
//! [`IntegrationAction`].

mod action;
mod health;

use imbl::OrdMap;

use crate::config::Kind;
use crate::ids::TenantId;
use crate::tables::State;

pub use action::IntegrationAction;
pub use health::{Counterpart, CounterpartError};

/// The replicated tables of the integrations.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct IntegrationTables {
    /// The counterparts whose last exchange failed.
    pub errors: OrdMap<Counterpart, CounterpartError>,
}

impl State {
    /// Updates the tables after a resource was created, changed or removed.
    pub(crate) fn follow_integration(&mut self, owner: TenantId, kind: Kind, key: &str) {
        self.forget_errors(owner, kind, key);
    }

    /// Removes the rows of a tenant that is being removed.
    pub(crate) fn remove_integrations(&mut self, tenant: TenantId) {
        self.forget_tenant_errors(tenant);
    }
}
