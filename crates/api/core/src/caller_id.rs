//! Limits the caller IDs that tenants and resellers can set. The API checks this, because the replicated state does not
//! know who made a change, and stored values stay valid.

use tandem_state::config::{AnyResource, ConfigChange, Extension};
use tandem_state::{State, TenantId, message};

use crate::problem::Problem;
use crate::session::Session;

/// Refuses an extension of `tenant` whose `caller_id` the session may not set. An operator may set any.
pub fn check_changes(session: &Session, tenant: TenantId, changes: &[ConfigChange]) -> Result<(), Problem> {
    for change in changes {
        let ConfigChange::Put { resource: AnyResource::Extension(extension), .. } = change else { continue };
        let number = &extension.caller_id;
        // The state machine refuses a number without `+`, and says how to write it.
        if number.starts_with('+') && !may_set(session, tenant, number) {
            let why = message!(
                not_own_number,
                "{number} is not one of the tenant's numbers; choose one of its DIDs, or ask your provider to set \
                 this caller ID"
            );
            return Err(Problem::invalid("caller_id", why));
        }
    }
    Ok(())
}

fn may_set(session: &Session, tenant: TenantId, number: &str) -> bool {
    let view: &State = &session.view;
    if session.is_operator() || is_granted(view, tenant, number) {
        return true;
    }
    match view.find_did(number) {
        // Routing never presents another tenant's DID, including the reseller's.
        Some((owner, _)) => owner == tenant,
        // A reseller may pass on a number that was granted to its own tenant.
        None => is_granted(view, session.identity.owner, number),
    }
}

/// A number is granted to a tenant while one of its extensions has it as `caller_id`.
fn is_granted(view: &State, tenant: TenantId, number: &str) -> bool {
    view.all_of::<Extension>(tenant).any(|extension| extension.caller_id == number)
}
