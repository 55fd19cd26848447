//! Outside numbers of other tenants here. A call there goes out and comes in as by a carrier, and never leaves: the node sends itself an
//! INVITE. So each tenant has a call of its own, with its record, its limits and whatever the number leads to.

use std::sync::Arc;

use tandem_state::Party;
use tandem_state::config::Shows;

use crate::context::Known;
use crate::features::linked_calls;
use crate::routing::caller_id::{self, Caller};
use crate::routing::trunks::Line;
use crate::routing::{self, Target};

/// Tenants who lead calls to each other get no further than this with one.
pub(crate) const HOPS_MAX: u8 = 8;

/// The way to whoever has this number.
pub(crate) fn target(known: &Known<'_>, to: &Party, caller: Caller<'_>) -> Option<Target> {
    let flow = linked_calls::way(known.here)?;
    let sent_by = routing::sent_by(known.view, &flow);
    let contact = format!("sip:{}@{sent_by}", to.number);
    let shown = caller_id::to_outside(&sent_by, &to.number, Shows::Caller, caller);
    let line = Line { shown, called: contact.clone(), ..Line::of_nobody() };
    Some(Target { line: Some(Arc::new(line)), ..Target::by(flow, sent_by, contact) })
}
