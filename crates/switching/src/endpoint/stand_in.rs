//! Another node places an emergency call for which this one has no way out (decision 0158).
//!
//! The other node gets the INVITE with its flow. It owns the call and its media, and signals through this node.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::{Flow, NodeId, NodeRecord, Role};

use super::{Endpoint, Output, Request, not_ready_response};
use crate::context::NodeContext;
use crate::features::linked_calls::is_loopback_flow;
use crate::metric::Count;

/// A further offer replaces the oldest one that a node has taken.
const OFFERS_MAX: usize = 256;

/// An emergency call that has failed at this node.
#[derive(Debug, Clone, PartialEq)]
pub struct FailedCall {
    pub invite: Request,
    /// The caller gets it if no other node takes the call.
    pub response: Message,
}

/// The INVITEs that this endpoint has offered to other nodes.
#[derive(Debug, Default)]
pub(super) struct Offers(BTreeMap<ServerKey, Offer>);

#[derive(Debug)]
enum Offer {
    Open { response: Option<Message>, cancel: Option<(Flow, Message)> },
    Taken { node: NodeId, at_ms: u64 },
}

impl Offers {
    /// The node that has taken the INVITE which this request repeats or cancels.
    pub(super) fn taker_of(&self, request: &Message) -> Option<NodeId> {
        match self.0.get(&ServerKey::of_invite(request))? {
            Offer::Taken { node, .. } => Some(*node),
            Offer::Open { .. } => None,
        }
    }

    /// Keeps a CANCEL until it is known which node has its INVITE. Returns false for any other message.
    pub(super) fn holds_cancel(&mut self, flow: &Flow, message: &Message) -> bool {
        if self.0.is_empty() || !message.is_request() || *message.method() != Method::Cancel {
            return false;
        }
        let Some(Offer::Open { cancel, .. }) = self.0.get_mut(&ServerKey::of_invite(message)) else {
            return false;
        };
        *cancel = Some((flow.clone(), message.clone()));
        true
    }

    fn make_room(&mut self) -> bool {
        if self.0.len() >= OFFERS_MAX {
            let taken = self.0.iter().filter_map(|(key, offer)| match offer {
                Offer::Taken { at_ms, .. } => Some((*at_ms, key.clone())),
                Offer::Open { .. } => None,
            });
            taken.min().into_iter().for_each(|(_, key)| drop(self.0.remove(&key)));
        }
        self.0.len() < OFFERS_MAX
    }
}

/// Whether the cluster works, and has given up this node: it has stepped back, or its disk has failed.
pub(super) fn is_left_out(ctx: &NodeContext<'_>) -> bool {
    !ctx.lease.is_valid && ctx.view.nodes.is_down(ctx.node()) && ctx.local.has_recent_quorum_contact()
}

/// The other nodes with a lease, best first. An INVITE that another node has passed on goes no further.
fn candidates(ctx: &NodeContext<'_>, flow: &Flow) -> Vec<NodeId> {
    let nodes = &ctx.view.nodes;
    if nodes.holder_of(flow) != ctx.node() || is_loopback_flow(flow) || !ctx.local.has_recent_quorum_contact()
    {
        return Vec::new();
    }
    let is_able =
        |node: &&NodeRecord| node.id != ctx.node() && node.role == Role::Full && !nodes.is_down(node.id);
    let mut able: Vec<&NodeRecord> = nodes.records().values().filter(is_able).collect();
    // A route to a carrier is most often broken for a whole site. A node that has lost its lease has failed alone.
    let is_near = |node: &NodeRecord| Some(node.site.as_str()) == nodes.site_of(flow);
    able.sort_by_key(|node| (is_near(node) == ctx.lease.is_valid, node.draining));
    able.into_iter().map(|node| node.id).collect()
}

impl Endpoint {
    /// Offers an emergency INVITE to the other nodes. If none takes it, the caller gets `response`. Without one, this
    /// node tries the call itself.
    pub(super) fn offer(&mut self, ctx: &NodeContext<'_>, invite: Request, response: Option<Message>) {
        let nodes = candidates(ctx, &invite.flow);
        if nodes.is_empty() || !self.offers.make_room() {
            return self.keep_call(ctx, invite, response);
        }
        self.offers.0.insert(invite.key.clone(), Offer::Open { response, cancel: None });
        self.emit(Output::Offer { invite, nodes });
    }

    pub(super) fn on_offer_closed(&mut self, ctx: &NodeContext<'_>, invite: Request, taker: Option<NodeId>) {
        let Some(Offer::Open { response, cancel }) = self.offers.0.remove(&invite.key) else { return };
        match taker {
            Some(node) => {
                self.count(Count::of("tandem_emergency_calls_passed_on_total"));
                self.table.forget(&invite.key);
                self.invites.remove(&invite.key);
                self.offers.0.insert(invite.key, Offer::Taken { node, at_ms: ctx.now.steady_ms });
            }
            None if response.is_none() && cancel.is_some() => {
                self.answer(ctx, &invite.key, &invite.message, &not_ready_response(ctx));
            }
            None => self.keep_call(ctx, invite, response),
        }
        cancel.into_iter().for_each(|(flow, message)| self.dispatch(ctx, flow, message));
    }

    fn keep_call(&mut self, ctx: &NodeContext<'_>, invite: Request, response: Option<Message>) {
        match response {
            Some(response) => self.respond(ctx, &invite.key, response),
            None => self.emit(Output::New(invite)),
        }
    }
}
