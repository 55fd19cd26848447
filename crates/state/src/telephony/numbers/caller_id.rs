//! The DID that a tenant or an extension presents. Adding a DID changes neither, so older DIDs come first.

use crate::config::{Common, Extension, Number, NumberTarget};
use crate::ids::TenantId;
use crate::numbers::legacy;
use crate::tables::State;

fn oldest(state: &State, tenant: TenantId, is_wanted: impl Fn(&Number) -> bool) -> Option<&str> {
    let dids = state.all_of::<Number>(tenant).filter(|one| one.number.starts_with('+') && is_wanted(one));
    dids.map(|did| did.number.as_str()).min_by_key(|did| state.numbers.added_at.get(*did))
}

/// The tenant's `main_number`, or else its oldest DID.
pub fn main_number(state: &State, tenant: TenantId) -> Option<&str> {
    let chosen = state.tenant(tenant)?.main_number.as_deref();
    chosen
        .filter(|did| state.find::<Number>(tenant, did).is_some())
        .or_else(|| oldest(state, tenant, |_| true))
}

/// The number that an outbound call of `from` presents: the extension's `caller_id`, else its oldest DID, else the main
/// number. A call flow that was reached through a DID presents that DID. Extension numbers are never presented.
pub fn presented<'a>(state: &'a State, tenant: TenantId, from: &str) -> Option<&'a str> {
    // A tenant must not present another tenant's DID.
    let is_free = |number: &&str| state.find_did(number).is_none_or(|(owner, _)| owner == tenant);
    let own = state.extension(tenant, from).map(|extension| extension.caller_id.as_str());
    let itself =
        || Some(state.find::<Number>(tenant, from).filter(|_| from.starts_with('+'))?.number.as_str());
    let routed = || oldest(state, tenant, |did| matches!(&did.to, NumberTarget::Extension(to) if to == from));
    let own = own.filter(|own| !own.is_empty()).filter(is_free);
    own.or_else(itself).or_else(routed).or_else(|| main_number(state, tenant))
}

/// Clears the `caller_id` of the extensions that present a DID which their tenant has lost.
pub(crate) fn withdraw(common: &mut Common, tenant: TenantId, did: &str) {
    if legacy::keeps_lost_caller_ids(common) {
        return;
    }
    let presenting = common.all_of::<Extension>(tenant).filter(|extension| extension.caller_id == did);
    for extension in presenting.cloned().collect::<Vec<Extension>>() {
        common.put_resource(tenant, Extension { caller_id: String::new(), ..extension });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::links::tests::commit;
    use crate::config::{ConfigChange, Kind};
    use crate::fixture::{configure, extension, started};

    #[test]
    fn a_removed_did_is_not_presented() {
        const DID: &str = "+442079460100";
        let mut state = started().at_version(5);
        let did =
            Number { number: DID.into(), to: NumberTarget::Extension("102".into()), ..Number::default() };
        let ann = Extension { caller_id: DID.into(), ..extension("101") };
        commit(&mut state, configure(vec![ConfigChange::put("acme", did), ConfigChange::put("acme", ann)]));
        assert_eq!(presented(&state, TenantId(1), "101"), Some(DID));
        let removal = ConfigChange::Remove { tenant: "acme".into(), kind: Kind::Number, key: DID.into() };
        commit(&mut state, configure(vec![removal]));
        assert_eq!(presented(&state, TenantId(1), "101"), None);
    }
}
