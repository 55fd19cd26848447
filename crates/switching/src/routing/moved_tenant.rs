//! The calls of a moved tenant that must not cross from one of its clusters to the other (decision 0120).
//!
//! Until its last call in the old cluster has ended, each cluster knows only its own dialogs and conferences.

use tandem_state::config::{Number, NumberTarget};
use tandem_state::{State, TenantId};

use super::dial_plan::{own_number, public_number};
use super::feature_codes::{self, FeatureCode};
use crate::features::linked_calls;

/// Whether the number leads to a conference that has begun before the tenant's move, and still goes on here.
pub(crate) fn leads_to_conference_here(view: &State, tenant: TenantId, number: &Number) -> bool {
    let NumberTarget::Room(room) = &number.to else { return false };
    view.has_moved(tenant) && view.conferences.participants_of(&view.calls, tenant, room).next().is_some()
}

/// Whether the extension `by` retrieves, picks up, pulls, monitors or joins a call of this cluster by dialling this.
pub(crate) fn dials_call_here(view: &State, tenant: TenantId, by: &str, dialled: &str) -> bool {
    match feature_codes::parse(view, tenant, dialled) {
        Some(FeatureCode::Monitor(agent)) => linked_calls::bridged_legs(view, tenant, agent).next().is_some(),
        Some(code) => feature_codes::find_pickup(view, tenant, by, code).is_some(),
        None => {
            let did = public_number(view, tenant, dialled);
            own_number(view, tenant, did.as_deref().unwrap_or(dialled))
                .is_some_and(|number| leads_to_conference_here(view, tenant, number))
        }
    }
}
