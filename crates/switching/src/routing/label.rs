//! Finds the caller name prefix and the distinctive ring of a number, a ring group or a queue.

use tandem_sip::message::Message;
use tandem_state::calls::CallLabel;
use tandem_state::config::{Queue, RingGroup};
use tandem_state::{Party, State, TenantId};

use super::dial_plan::{own_number, public_number, without_hash};
use super::trunks::TrunkLine;
use crate::call::{ResolveRequest, dialled_did};

/// The label of the number that a new call has dialled. A speed dial has that of the number `to`, to which it leads.
pub(crate) fn of_call(
    view: &State,
    tenant: TenantId,
    to: &Party,
    trunk_line: Option<&TrunkLine>,
    invite: &Message,
) -> Option<Box<CallLabel>> {
    let dialled = dialled_did(trunk_line, invite);
    of_number(view, tenant, without_hash(&dialled)).or_else(|| of_number(view, tenant, &to.number))
}

/// The label of the tenant's DID or internal number with these digits.
fn of_number(view: &State, tenant: TenantId, dialled: &str) -> Option<Box<CallLabel>> {
    let public = || own_number(view, tenant, &public_number(view, tenant, dialled)?);
    let number = own_number(view, tenant, dialled).or_else(public)?;
    CallLabel::of(number.caller_name_prefix.as_deref(), number.alert_info.as_deref())
}

/// The label of the number that a call in progress dials, or else of the group or queue that rings.
pub(super) fn of_request(view: &State, tenant: TenantId, request: &ResolveRequest) -> Option<Box<CallLabel>> {
    let number = match request.to.as_slice() {
        [number] => of_number(view, tenant, number),
        _ => None,
    };
    let group = || {
        let group = view.find::<RingGroup>(tenant, request.ring_group.as_deref()?)?;
        CallLabel::of(group.caller_name_prefix.as_deref(), group.alert_info.as_deref())
    };
    let queue = || {
        let queue = view.find::<Queue>(tenant, request.queue.as_deref()?)?;
        CallLabel::of(queue.caller_name_prefix.as_deref(), queue.alert_info.as_deref())
    };
    number.or_else(group).or_else(queue)
}
