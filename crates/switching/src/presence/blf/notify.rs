//! Builds the NOTIFY of a subscription (RFC 6665).

use tandem_sip::build::RequestBuilder;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::uri::Uri;
use tandem_state::config::{EventPackage, Subscription};
use tandem_state::{Binding, ClusterTime, Flow, State, TenantId};

use super::{BusyExtensions, bodies, is_connected, is_reachable};
use crate::context::NodeContext;
use crate::endpoint::dialog::DialogId;
use crate::endpoint::transport::to_sip;
use crate::features::settings;
use crate::presence::{feature_keys, flow_of};
use crate::routing::{self, feature_codes};

/// A NOTIFY and the flow to send it on.
#[derive(Debug, Clone, PartialEq)]
pub struct Notify {
    pub message: Message,
    pub flow: Flow,
}

/// The parameters for one NOTIFY.
#[derive(Debug, Clone, Copy)]
pub struct NotifyParams<'a> {
    pub tenant: TenantId,
    pub subscription: &'a Subscription,
    /// The flow of the SUBSCRIBE, if one triggered this NOTIFY.
    pub subscribe_flow: Option<&'a Flow>,
    /// Must be higher than the CSeq of the previous NOTIFY.
    pub cseq: u32,
    /// The version of a dialog-info document.
    pub version: u32,
    /// When the subscription ends without a refresh.
    pub expires: ClusterTime,
}

/// Builds the next NOTIFY. `None` if another node must send it, or if there is no way to the phone.
pub fn build_notify(
    ctx: &NodeContext<'_>,
    busy: &BusyExtensions,
    params: NotifyParams<'_>,
    product: &str,
) -> Option<Notify> {
    let NotifyParams { tenant, subscription, subscribe_flow, cseq, version, expires } = params;
    let (view, now) = (ctx.view, ctx.now.cluster);
    let (stored_flow, routes) = way_to(view, tenant, subscription)?;
    let flow = subscribe_flow.cloned().or_else(|| flow_of(ctx, stored_flow))?;
    let sent_by = routing::sent_by(view, &flow);
    let domain = &view.tenant(tenant)?.domain;
    let left_s = expires.since_ms(now) / 1_000;
    let state = match left_s {
        // The phone subscribes again at once (RFC 6665 section 4.1.3), which is forwarded to the new cluster.
        _ if view.has_moved(tenant) => "terminated;reason=deactivated".to_owned(),
        0 => "terminated;reason=timeout".to_owned(),
        left_s => format!("active;expires={left_s}"),
    };
    let extension_key = (tenant, subscription.of().to_owned());
    let is_dnd =
        view.extension(tenant, subscription.of()).is_some_and(|extension| extension.is_dnd(view.time, ""));
    let (event, kind, body) = match subscription.package {
        EventPackage::Dialog => {
            // A code that the tenant has changed since the SUBSCRIBE is unlit.
            let is_lit = settings::blf_state(view, tenant, subscription.of(), subscription.code())
                .or((!subscription.code().is_empty()).then_some(false));
            let blf_fields =
                is_lit.map_or((subscription.of(), is_dnd), |is_lit| (subscription.code(), is_lit));
            let legs = busy.legs(view, &extension_key).filter(|_| is_lit.is_none());
            let parked = feature_codes::dialled_slot(view, tenant, subscription.code())
                .and_then(|slot| feature_codes::parked_call(view, tenant, slot));
            let dialogs = match parked {
                Some(call) => bodies::parked_dialog(view, domain, call),
                None => legs.map(|leg| bodies::dialog(view, domain, leg)).collect(),
            };
            (
                "dialog",
                "application/dialog-info+xml",
                bodies::dialog_info(domain, blf_fields, version, dialogs),
            )
        }
        EventPackage::Presence => {
            let is_available = is_reachable(view, tenant, subscription.of());
            let is_connected = busy.legs(view, &extension_key).any(|leg| is_connected(view, leg));
            let is_available = is_available && !is_dnd;
            match subscription.takes_xpidf {
                true => (
                    "presence",
                    bodies::XPIDF,
                    bodies::xpidf(domain, subscription.of(), is_available, is_connected),
                ),
                false => (
                    "presence",
                    bodies::PIDF,
                    bodies::pidf(domain, subscription.of(), is_available, is_connected),
                ),
            }
        }
        EventPackage::Features => feature_keys::notification(view, tenant, subscription.of())?,
        EventPackage::Messages => (
            "message-summary",
            "application/simple-message-summary",
            bodies::messages(view, tenant, domain, subscription.by(), subscription.of()),
        ),
    };
    let event = match subscription.event_id() {
        "" => event.to_owned(),
        id => format!("{event};id={id}"),
    };
    // A fresh dialog ID of this node makes the branch unique.
    let branch = DialogId::from(ctx.generate_leg_id()).branch(cseq, "");
    let tandem_sip::dialog::Target { request_uri, routes, .. } =
        tandem_sip::dialog::Target::of(subscription.contact(), routes);
    let request = RequestBuilder::new(Method::Notify, &request_uri).via(
        to_sip(flow.transport).name(),
        &sent_by,
        &branch,
    );
    let request = routes.iter().fold(request, |request, hop| request.header(Header::Route, hop));
    let local = format!("{};tag={}", subscription.local(), subscription.id());
    let message = request
        .max_forwards(70)
        .dialog_headers(&local, subscription.remote(), subscription.call_id(), cseq)
        .header(Header::Contact, &contact(view, subscription, &flow))
        .header(Header::Event, &event)
        .header(Header::SubscriptionState, &state)
        .header(Header::UserAgent, product)
        .body(kind, body.into_bytes())
        .build()
        .ok()?;
    Some(Notify { message, flow })
}

/// Tandem's Contact in a subscription's dialog.
pub(crate) fn contact(state: &State, subscription: &Subscription, flow: &Flow) -> String {
    let (user, sent_by) = (subscription.of(), routing::sent_by(state, flow));
    crate::endpoint::contact::of_dialog(user, &sent_by, flow.transport, subscription.contact())
}

/// The flow and the routes of a NOTIFY. The subscription's own are as old as its last refresh, so the same phone's
/// registration comes first: it follows a failover, a new connection and a new NAT mapping.
pub(super) fn way_to<'a>(
    state: &'a State,
    tenant: TenantId,
    subscription: &'a Subscription,
) -> Option<(&'a Flow, &'a [String])> {
    let (binding, own) = (binding_of(state, tenant, subscription), subscription.path.as_deref());
    let flow = binding.map(|binding| &binding.spec.flow).or(own.map(|own| &own.flow))?;
    let routes = own.map(|own| &own.routes).filter(|routes| !routes.is_empty());
    Some((flow, routes.or(binding.map(|binding| &binding.spec.path)).map_or(&[], Vec::as_slice)))
}

/// The subscriber's binding: the one whose Contact has the same host and port. Among several, the subscription's source
/// address decides. A phone that was registered may have changed its Contact, so the extension's latest comes next.
pub(super) fn binding_of<'a>(
    state: &'a State,
    tenant: TenantId,
    subscription: &Subscription,
) -> Option<&'a Binding> {
    let host_port = |uri: &str| Uri::parse(uri).ok().map(|uri| (uri.host.to_ascii_lowercase(), uri.port));
    let there = host_port(subscription.contact());
    let source = subscription.source().parse::<std::net::IpAddr>().ok();
    let was_registered =
        subscription.path.as_ref().is_none_or(|own| own.is_registered && own.routes.is_empty());
    let bound = || {
        let all = state.registrations.bindings_of(tenant, subscription.by());
        all.filter(move |binding| was_registered || Some(binding.spec.flow.remote.ip()) == source)
    };
    let same = bound()
        .filter(|binding| there.is_some() && host_port(&binding.spec.contact) == there)
        .min_by_key(|binding| Some(binding.spec.flow.remote.ip()) != source);
    let found = same.or_else(|| bound().filter(|_| was_registered).max_by_key(|binding| binding.revision))?;
    // The phone may have a flow at another site.
    let is_up = |binding: &&Binding| state.nodes.is_flow_up(&binding.spec.flow);
    let others = std::iter::once_with(bound).flatten().filter(|binding| binding.is_same_phone(found));
    std::iter::once(found).chain(others).find(is_up).or(Some(found))
}
