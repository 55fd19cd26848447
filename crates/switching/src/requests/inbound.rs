//! The parts of an inbound INVITE's handling that need no state of the handler.

use std::net::IpAddr;

use tandem_sip::message::Message;
use tandem_state::calls::Diversion;
use tandem_state::numbers::dial_plan::is_short;
use tandem_state::{Cause, Party, State, TenantId};

use super::authentication::{Claim, User};
use crate::context::NodeContext;
use crate::endpoint::Request;
use crate::metric::Count;
use crate::routing::caller_id::{self, Caller};
use crate::routing::fallback::{self, Fallback};
use crate::routing::handling::Approach;
use crate::routing::trunks::InboundCall;
use crate::routing::{self, Route, pbx};

/// Whether a trunk has brought the INVITE, and not a phone that shares a NAT with a tenant's own trunk. A phone that
/// is not registered here gets a challenge if the trunk could not have brought its call.
pub(super) fn is_from_trunk(ctx: &NodeContext<'_>, request: &Request, call: &InboundCall) -> bool {
    let Request { message, flow, .. } = request;
    let may_be_phone =
        || is_extension_dialling_out(ctx.view, message) || super::is_emergency_invite(ctx, message, flow);
    let is_from_phone = || {
        pbx::registered_sender(ctx.view, flow, message).is_some() || (call.call.is_none() && may_be_phone())
    };
    !(ctx.view.is_own_trunk(&call.trunk_line.trunk) && is_from_phone())
}

/// Whether the INVITE claims to be an extension's, and dials more than an unknown internal number. The old system sends
/// such a number back under its caller's extension, and needs the 404.
fn is_extension_dialling_out(view: &State, invite: &Message) -> bool {
    let claim = Claim::of(view, invite);
    let tenant = claim.account().filter(|_| claim.names_extension()).map(|(tenant, _)| tenant);
    tenant.zip(super::dialled::dialled(invite)).is_some_and(|(tenant, dialled)| {
        !is_short(&dialled.number) || routing::external_number(view, tenant, &dialled.number).is_some()
    })
}

/// The count of an inbound call that comes from the tenant's old system, or belongs there.
pub(super) fn fallback_count(
    view: &State,
    tenant: TenantId,
    source: Option<IpAddr>,
    called: &str,
) -> Option<Count> {
    let kind = match fallback::is_from_old_system(view, tenant, source) {
        true => "from_old_system",
        false if fallback::is_unmoved(view, tenant, called) => "unmoved_number",
        false => return None,
    };
    Some(Count::of("tandem_fallback_calls_total").by("kind", kind))
}

/// Routes an inbound call that has passed the limits. `source` is the address of its trunk. `history` is an error if
/// the call has come back in a loop.
pub(super) fn route_inbound(
    ctx: &NodeContext<'_>,
    (user, source): (&User, Option<IpAddr>),
    invite: &Message,
    history: Result<Vec<Diversion>, Cause>,
    called: String,
) -> Result<Route, (Party, Cause)> {
    let diversions = match history {
        Ok(diversions) => diversions,
        Err(cause) => return Err((Party { number: called, name: String::new() }, cause)),
    };
    let is_private = caller_id::requests_privacy(invite);
    let caller = Caller { own: Some(&user.party), is_private, source, ..Caller::default() };
    let fallback = Fallback::of(ctx, user.tenant, caller);
    let call =
        Approach { is_private, diversions: &diversions, fallback, ..Approach::direct(&user.party.number) };
    routing::route_inbound(ctx.view, ctx.here, user.tenant, call, &called)
        .map_err(|refused| (refused.to, refused.cause))
}
