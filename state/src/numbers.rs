//! Phone numbers: DIDs, the inventory with its ranges and suppliers, country calling codes and number classes.

pub mod caller_id;
pub(crate) mod calling_code;
pub(crate) mod class;
pub(crate) mod dialled;
pub(crate) mod did;
pub(crate) mod inventory;
pub(crate) mod range;
pub(crate) mod supplier;

use crate::config::{Kind, Number};
use crate::ids::TenantId;
use crate::tables::State;

impl State {
    /// Looks up a DID in E.164 form, and returns it with its tenant.
    pub fn find_did(&self, number: &str) -> Option<(TenantId, &Number)> {
        let (tenant, key) = self.index.claims.get(&(Kind::Number, number.to_owned()))?;
        Some((*tenant, self.find(*tenant, key)?))
    }

    /// Like [`State::find_did`], but without numbers that another provider still has, because they are being ported in.
    pub fn find_hosted_did(&self, number: &str) -> Option<(TenantId, &Number)> {
        self.find_did(number).filter(|_| self.held_state(number) != Some(inventory::NumberState::PortingIn))
    }

    /// Whether `dialled` is one of the tenant's emergency numbers. Emergency calls bypass all restrictions and limits.
    pub fn is_emergency(&self, tenant: TenantId, dialled: &str) -> bool {
        crate::emergency::numbers::resolve(self, tenant, dialled).is_some()
    }
}
