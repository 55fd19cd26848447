//! On-net calls to another tenant's DID. The node sends itself an INVITE, so the call is outbound for one tenant and
//! inbound for the other, without reaching a carrier. Each tenant has its own call, with its own CDR, limits and
//! routing.

use std::sync::Arc;

use tandem_state::Party;
use tandem_state::config::Shows;

use crate::context::Known;
use crate::features::linked_calls;
use crate::routing::caller_id::{self, Caller};
use crate::routing::trunks::Line;
use crate::routing::{self, Target};

/// Limits forwarding loops between tenants.
pub(crate) const HOPS_MAX: u8 = 8;

/// The target for an on-net call to this number.
pub(crate) fn target(known: &Known<'_>, to: &Party, caller: Caller<'_>) -> Option<Target> {
    let flow = linked_calls::way(known.here)?;
    let sent_by = routing::sent_by(known.view, &flow);
    let contact = format!("sip:{}@{sent_by}", to.number);
    let shown = caller_id::to_outside(&sent_by, &to.number, Shows::Caller, caller);
    let line = Line { shown, called: contact.clone(), ..Line::of_nobody() };
    Some(Target { line: Some(Arc::new(line)), ..Target::by(flow, sent_by, contact) })
}
