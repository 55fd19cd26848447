//! Phone numbers: DIDs, the inventory with its ranges and suppliers, country calling codes and number classes.

pub mod barring;
pub mod caller_id;
pub(crate) mod calling_code;
pub mod class;
pub(crate) mod country;
pub mod dial_plan;
pub(crate) mod dialled;
pub(crate) mod did;
pub(crate) mod inventory;
mod legacy;
pub(crate) mod pattern;
pub(crate) mod range;
pub(crate) mod region;
pub mod service;
pub(crate) mod supplier;

use crate::config::{Common, Kind, Number, NumberSupplier, Resource};
use crate::ids::{ClusterTime, TenantId};
use crate::privacy::Person;
use crate::tables::{Effect, OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

subject_tables! {
    /// The replicated tables of the number inventory.
    pub struct Numbers {
        stored {
            /// The numbers that were ordered, ported or released.
            21 held: OrdMap<String, inventory::HeldNumber> =>
                Owner::Provider,
                Bound::Follows(Share::Numbers),
                Travel::Archive(Restore::Untouched, "the rows outlive their tenant");
            /// The ends of ageing periods. A row whose number has changed since is ignored.
            22 aging: OrdMap<(ClusterTime, String), ()> =>
                Owner::Provider, Bound::Follows(Share::Numbers), Travel::Stays("it is the provider's");
            /// The log position at which each DID was added.
            81 added_at: OrdMap<String, u64> =>
                Owner::Provider,
                Bound::Follows(Share::Numbers),
                Travel::Archive(Restore::Backup, "the restore of a DID makes its row");
        }
    }
}

impl Subject for Numbers {
    fn follow_resource(&mut self, common: &Common, change: ResourceChange<'_>) {
        let is_did =
            || common.find::<Number>(change.owner, change.key).is_some_and(|one| one.claim().is_some());
        if change.removes(Kind::Number) {
            self.added_at.remove(change.key);
        } else if (change.kind, change.effect) == (Kind::Number, Effect::Created)
            && !legacy::omits_added_at(common)
            && is_did()
        {
            self.added_at.insert(change.key.to_owned(), common.position);
        }
    }

    fn removal_blocker(&self, state: &State, owner: TenantId, kind: Kind, key: &str) -> Option<String> {
        match kind {
            Kind::Number => state.find::<Number>(owner, key)?.removal_blocker(state),
            Kind::NumberSupplier => state.find::<NumberSupplier>(owner, key)?.removal_blocker(state),
            _ => None,
        }
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, _: i64) {}
}

impl Common {
    /// Looks up a DID in E.164 form, and returns it with its tenant.
    pub fn find_did(&self, number: &str) -> Option<(TenantId, &Number)> {
        let (tenant, key) = self.index().claims.get(&(Kind::Number, number.to_owned()))?;
        Some((*tenant, self.find(*tenant, key)?))
    }

    /// Whether `dialled` is one of the tenant's emergency numbers. Emergency calls bypass all restrictions and limits.
    pub fn is_emergency(&self, tenant: TenantId, dialled: &str) -> bool {
        crate::emergency::numbers::resolve(self, tenant, dialled).is_some()
    }
}

impl Numbers {
    /// Like [`crate::config::Common::find_did`], but without the numbers that another system serves: those that are
    /// being ported in, and those of staged tenants.
    pub fn find_hosted_did<'a>(&'a self, common: &'a Common, number: &str) -> Option<(TenantId, &'a Number)> {
        let served = common.find_did(number).filter(|(tenant, _)| !common.is_off_net(*tenant));
        served.filter(|_| self.held_state(number) != Some(inventory::NumberState::PortingIn))
    }
}
