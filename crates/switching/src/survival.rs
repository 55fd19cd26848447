//! The calls that a node connects without a quorum (decision 0170).
//!
//! They run in a second set of the usual machines, whose view is the node's [private copy](tandem_state::survival) of
//! the state. [`Sorter`] gives each received message to one of the two sets. The functions here are the few rules in
//! which the second set differs.

#[cfg(test)]
mod tests;

use std::collections::{BTreeSet, VecDeque};

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::config::AccountSettings;
use tandem_state::emergency::EmergencyCall;
use tandem_state::survival::Lone;
use tandem_state::{
    Binding, CallDirection, CallId, Cause, Flow, NodeId, NumberClass, Party, State, TenantId,
};

use crate::call::FlowPosition;
use crate::context::NodeContext;
use crate::endpoint::dialog::DialogId;
use crate::features::linked_calls::is_loopback_flow;
use crate::registrar::registration::Connectivity;
use crate::routing::{self, Route, trunks};

/// The longest registration in survival mode. Phones are thus back at a healthy node soon after the outage.
pub const EXPIRES_MAX_S: u32 = 60;
/// The INVITEs that are remembered for their CANCELs and retransmissions.
const INVITES_MAX: usize = 50_000;

/// Decides which received messages are for the machines of the private copy.
#[derive(Debug)]
pub struct Sorter {
    node: NodeId,
    invites: BTreeSet<ServerKey>,
    oldest_first: VecDeque<ServerKey>,
}

impl Sorter {
    pub fn new(node: NodeId) -> Sorter {
        Sorter { node, invites: BTreeSet::new(), oldest_first: VecDeque::new() }
    }

    /// `takes_callback` is asked about an INVITE outside survival mode. Subscriptions and instant messages stay with
    /// the log's machines, which refuse them.
    pub fn is_for_copy(
        &mut self,
        (flow, message): (&Flow, &Message),
        is_surviving: bool,
        takes_callback: impl FnOnce() -> bool,
    ) -> bool {
        let is_own = |dialog: DialogId| dialog.is_lone() && dialog.origin_node() == self.node;
        if let Some(dialog) = DialogId::of_incoming(message) {
            return is_own(dialog);
        }
        match message.method() {
            _ if message.is_response() => is_surviving,
            Method::Register | Method::Options => is_surviving && message.to().tag().is_none(),
            Method::Cancel | Method::Ack => self.invites.contains(&ServerKey::of_invite(message)),
            Method::Invite if message.to().tag().is_none() => {
                let key = ServerKey::of(message);
                let is_taken = match is_loopback_flow(flow) {
                    // A link stays on the side of the call that has made it.
                    true => DialogId::of_outgoing(message).is_some_and(is_own),
                    false => is_surviving || self.invites.contains(&key) || takes_callback(),
                };
                is_taken.then(|| self.remember(key)).is_some()
            }
            _ => false,
        }
    }

    fn remember(&mut self, invite: ServerKey) {
        if self.invites.insert(invite.clone()) {
            self.oldest_first.push_back(invite);
        }
        if self.oldest_first.len() > INVITES_MAX {
            self.oldest_first.pop_front().into_iter().for_each(|oldest| _ = self.invites.remove(&oldest));
        }
    }
}

/// Whether a carrier's INVITE is for the callback number of an emergency call: one in the log, or an `unreported` one.
pub fn is_emergency_callback(
    view: &State,
    unreported: &[EmergencyCall],
    flow: &Flow,
    invite: &Message,
) -> bool {
    let view = Lone::with_emergency_calls(view.clone(), unreported);
    let call = trunks::identify_inbound(&view, flow.remote.ip(), invite).and_then(|inbound| inbound.call);
    call.is_some_and(|(user, called)| routing::emergency::callback(&view, user.tenant, &called).is_some())
}

/// Whether a call was made in its node's private copy of the state, so that no other node has ever known it.
pub fn is_lone_call(call: CallId) -> bool {
    DialogId(call.0).is_lone()
}

/// Whether the number is barred because the node is alone. Its passwords and fraud counters may be out of date, so it
/// calls only ordinary numbers of the tenant's own country.
pub(crate) fn bars(ctx: &NodeContext<'_>, tenant: TenantId, call: routing::rating::RatedCall<'_>) -> bool {
    let Some(config) = ctx.view.lone().and_then(|_| ctx.view.tenant(tenant)) else { return false };
    let home = config.dial_rules.as_ref().map_or("", |rules| rules.country.as_str());
    let deck = config.account.as_deref().map(|terms| terms.rate_deck.as_str());
    let price = deck.and_then(|deck| routing::rating::current_price(ctx, config, deck, call).ok()?);
    let strict = AccountSettings { strict_classes: Some(true), ..AccountSettings::default() };
    let class = NumberClass::for_call(
        Some(&strict),
        call.to,
        price.as_ref().map(routing::rating::Price::classed),
        home,
    );
    let is_national = !home.is_empty() && call.to.trim_start_matches('+').starts_with(home);
    !(is_national && matches!(class, NumberClass::Domestic | NumberClass::Mobile))
}

/// Replaces a phone's call that needs the log by an announcement: a change of a setting, a barred destination, or a
/// charge beyond an allowance. A bare SIP error would look like a broken phone.
pub(crate) fn announce_refusal(
    ctx: &NodeContext<'_>,
    (tenant, caller): (TenantId, &str),
    routed: Result<Route, (Party, Cause)>,
) -> Result<Route, (Party, Cause)> {
    let is_phone = || ctx.view.extension(tenant, caller).is_some_and(|own| own.pbx.is_none());
    let is_unpaid = |route: &Route| {
        let lines = route.targets.iter().filter_map(|target| target.trunk_line.as_ref()?.charge.as_ref());
        let (view, now) = (ctx.view, ctx.now.cluster);
        let refusal = |charge| view.billing.credit_refusal(view, &view.commerce, tenant, caller, charge, now);
        route.direction == CallDirection::Outbound
            && lines.into_iter().any(|charge| refusal(charge).is_some())
    };
    let (to, cause) = match routed {
        _ if ctx.view.lone().is_none() || !is_phone() => return routed,
        Ok(route) if is_unpaid(&route) => (route.to, Cause::NoCredit),
        Ok(route) if route.position.as_ref().is_some_and(FlowPosition::changes_setting) => {
            (route.to, Cause::Forbidden)
        }
        Err(refused @ (_, Cause::Forbidden | Cause::NoCredit)) => refused,
        _ => return routed,
    };
    let direction = routing::direction_of(ctx.view, tenant, &to.number);
    let to = Party { name: "Refused in survival mode".to_owned(), ..to };
    Ok(Route { direction, ..Route::to_flow(to, FlowPosition::refusal(cause)) })
}

/// Whether a carrier should try another node: the callee's phones are all out of this node's reach, and one of them
/// is registered at a node that still responds in public. The callee of an emergency callback is who has called.
pub(crate) fn is_better_served_elsewhere(ctx: &NodeContext<'_>, tenant: TenantId, called: &str) -> bool {
    let Some(lone) = ctx.view.lone() else { return false };
    let holder = |binding: &Binding| ctx.view.nodes.holder_of(&binding.spec.flow);
    let callers = Some(ctx.view.emergency.calls().called_back_at(tenant, called));
    let callees = callers.filter(|callers| !callers.is_empty()).unwrap_or_else(|| vec![called]);
    let bindings = || callees.iter().flat_map(|callee| ctx.view.registrations.bindings_of(tenant, callee));
    bindings().all(|one| holder(one) != ctx.node() && Connectivity::of(one) != Connectivity::Direct)
        && bindings().any(|one| lone.is_audible(holder(one)))
}
