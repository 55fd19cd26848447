//! NOTIFY and MESSAGE to phones: BLF and presence, MWI, feature keys, check-sync and instant messages.

pub mod blf;
pub mod check_sync;
pub(crate) mod feature_keys;
pub mod instant_message;
pub(crate) mod message_body;
pub mod mwi;
pub mod numbering;
pub mod sent;

use tandem_state::{Binding, Flow};

use crate::context::NodeContext;
use crate::routing;

/// The flow to a phone, if this node is the one that sends it requests outside a call. While the phone's own node is
/// down, one other node stands in.
pub fn flow_from(ctx: &NodeContext<'_>, binding: &Binding) -> Option<Flow> {
    flow_of(ctx, &binding.spec.flow)
}

/// [`flow_from`] for any stored flow.
pub(crate) fn flow_of(ctx: &NodeContext<'_>, flow: &Flow) -> Option<Flow> {
    let view = ctx.view;
    let holder = view.nodes.holder_of(flow);
    match view.nodes.is_down(holder) {
        false => (holder == ctx.node()).then(|| flow.clone()),
        true if blf::first_live_node(view) == Some(ctx.node()) => routing::substitute_flow(ctx.here, flow),
        true => None,
    }
}
