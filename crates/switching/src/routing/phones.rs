//! Location lookup: turns an extension's bindings into call targets, and finds the flows to a phone after a failover.

use std::cmp::Reverse;
use std::net::SocketAddr;

use tandem_sip::uri::Uri;
use tandem_state::config::Extension;
use tandem_state::{Binding, Flow, State, TenantId};

use super::{TARGETS_MAX, Target, ThisNode};
use crate::call::SignallingPath;
use crate::context::NodeContext;
use crate::features::linked_calls;
use crate::routing::{pbx, push, teams};

/// An extension's phones, by descending `q` and then newest registration first. The flows of one phone form one target,
/// and those at a lost node come last. A PBX gets `called` in the Request-URI.
pub(super) fn targets_of(
    state: &State,
    here: &ThisNode,
    (tenant, extension): (TenantId, &Extension),
    called: &str,
) -> Vec<Target> {
    let mut phones = registered(state, here, tenant, &extension.number);
    phones.iter_mut().for_each(|phone| {
        phone.srtp = extension.srtp;
        phone.fallbacks.iter_mut().for_each(|next| next.srtp = extension.srtp);
    });
    let mut targets = match extension.pbx.as_deref() {
        Some(pbx) => pbx::targets(state, here, (tenant, extension, pbx), called, phones),
        None => {
            phones.extend(teams::target(state, here, tenant, extension));
            phones
        }
    };
    for target in &mut targets {
        target.takes_tones = super::takes_tones(state, tenant, &extension.number, &target.flow);
    }
    targets
}

/// Whether the extension has a usable target and a free channel, or may still be on the old system.
pub(crate) fn is_reachable(ctx: &NodeContext<'_>, tenant: TenantId, extension: &Extension) -> bool {
    !targets_of(ctx.view, ctx.here, (tenant, extension), "").is_empty()
        || ctx.view.fallback_trunk(tenant).is_some()
}

fn registered(state: &State, here: &ThisNode, tenant: TenantId, number: &str) -> Vec<Target> {
    let desks: Vec<&str> = state.ringing_extensions(tenant, number).collect();
    let mut bindings: Vec<&Binding> =
        desks.iter().copied().flat_map(|desk| state.registrations.bindings_of(tenant, desk)).collect();
    bindings.sort_by_key(|b| Reverse((state.nodes.is_flow_up(&b.spec.flow), b.spec.q_milli, b.revision)));
    let mut phones: Vec<Target> = Vec::with_capacity(bindings.len());
    let mut first_bindings: Vec<&Binding> = Vec::new();
    for binding in bindings {
        let Some(mut target) = target(state, here, binding) else { continue };
        let mut known = first_bindings.iter().zip(&mut phones);
        match known.find(|(first, phone)| first.is_same_phone(binding) || share_a_socket(phone, &target)) {
            Some((_, phone)) => phone.fallbacks.push(target),
            None => {
                target.push = push::of_binding(state, binding);
                phones.push(target);
                first_bindings.push(binding);
            }
        }
    }
    for desk in desks {
        push::add_sleeping(state, here, tenant, desk, &mut phones);
    }
    phones.truncate(TARGETS_MAX);
    phones
}

/// Two bindings with the same remote socket are one phone that registered twice, unless they are behind a proxy.
fn share_a_socket(one: &Target, other: &Target) -> bool {
    let is_direct = one.path.is_empty() && other.path.is_empty();
    is_direct && (one.flow.transport, one.flow.remote) == (other.flow.transport, other.flow.remote)
}

/// `None` if the phone's connection was on a node that is down. The phone is unreachable until it reconnects.
pub(super) fn target(state: &State, here: &ThisNode, binding: &Binding) -> Option<Target> {
    let flow = match state.nodes.is_down(state.nodes.holder_of(&binding.spec.flow)) {
        false => binding.spec.flow.clone(),
        true => substitute_flow(here, &binding.spec.flow)?,
    };
    let sent_by = sent_by(state, &flow);
    let target = Target::new(flow, sent_by, binding.spec.contact.clone());
    Some(Target { path: binding.spec.path.clone(), ..target })
}

/// A UDP flow from this node to the source address of a phone whose flow node is down. It may not get through; the
/// INVITE itself is the test.
pub(crate) fn substitute_flow(here: &ThisNode, lost: &Flow) -> Option<Flow> {
    let reaches = |local: &&SocketAddr| local.is_ipv4() == lost.remote.is_ipv4();
    let local = *here.udp.iter().find(reaches).filter(|_| !lost.is_connection())?;
    let remote = if linked_calls::is_loopback_flow(lost) {
        linked_calls::loopback_address(local)
    } else {
        lost.remote
    };
    Some(Flow { node: here.node, local, remote, ..lost.clone() })
}

/// The remote party of a leg.
#[derive(Debug, Clone, Copy)]
pub struct Phone<'a> {
    /// The extension number.
    pub number: &'a str,
    pub contact: &'a str,
    /// The flow that the leg used.
    pub flow: &'a Flow,
    /// The trunk's name, for a carrier's leg.
    pub trunk: &'a str,
}

/// The paths to a leg's phone when its call moves to this node, best first:
/// 1. The leg's own flow, if its holder is up and the flow survives the move.
/// 2. Flows on which the same phone is registered.
/// 3. A UDP flow from this node to the phone's address.
pub fn signalling_paths(
    state: &State,
    here: &ThisNode,
    tenant: TenantId,
    phone: &Phone<'_>,
) -> Vec<SignallingPath> {
    let is_up = |flow: &Flow| !state.nodes.is_down(state.nodes.holder_of(flow));
    // A connection that this node has lost fails at once, and the next path is tried.
    let lasts = |flow: &Flow| {
        (flow.node != here.node || flow.is_connection() || outlives_its_node(state, flow)) && is_up(flow)
    };
    let own = Some(phone.flow.clone()).filter(lasts);
    let bound = || {
        state
            .ringing_extensions(tenant, phone.number)
            .flat_map(|desk| state.registrations.bindings_of(tenant, desk))
    };
    // In a dialog, a phone adds parameters such as `ob` (RFC 5626) to the Contact that it has registered.
    let contact = Uri::parse(phone.contact).ok();
    let has_contact = |binding: &&Binding| {
        let is_same_uri =
            |contact: &Uri<'_>| Uri::parse(&binding.spec.contact).is_ok_and(|own| own.is_same(contact));
        binding.spec.contact == phone.contact || contact.as_ref().is_some_and(is_same_uri)
    };
    // A proxy's flow carries many phones, so it identifies none.
    let has_flow = |binding: &Binding| binding.spec.flow == *phone.flow && binding.spec.path.is_empty();
    let mut known: Vec<&Binding> =
        bound().filter(|binding| has_contact(binding) || has_flow(binding)).collect();
    // A phone behind another NAT may have the same private Contact.
    let has_source = |binding: &&Binding| binding.spec.flow.remote.ip() == phone.flow.remote.ip();
    if known.iter().any(has_source) {
        known.retain(has_source);
    }
    let is_same = |binding: &&Binding| known.iter().any(|known| known.is_same_phone(binding));
    let registered = bound().filter(is_same).map(|binding| binding.spec.flow.clone());
    let registered = registered.filter(is_up);
    let substitute_flow = substitute_flow(here, phone.flow);
    let mut signalling_paths: Vec<SignallingPath> = Vec::new();
    for flow in own.into_iter().chain(registered).chain(substitute_flow) {
        if signalling_paths.iter().all(|signalling_path| signalling_path.flow != flow) {
            signalling_paths.push(SignallingPath { sent_by: sent_by(state, &flow), flow });
        }
    }
    signalling_paths
}

/// Whether this is a UDP flow on a service address, which moves to another node.
fn outlives_its_node(state: &State, flow: &Flow) -> bool {
    !flow.is_connection() && state.nodes.service_addresses().contains_key(&flow.local.ip())
}

/// The `host:port` by which the remote end of `flow` knows the flow's node.
pub fn sent_by(state: &State, flow: &Flow) -> String {
    let port = flow.local.port();
    match state.nodes.advertised_host(flow) {
        Some(host) if host.contains(':') => format!("[{host}]:{port}"),
        Some(host) => format!("{host}:{port}"),
        None => flow.local.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{self, apply, here};
    use tandem_state::{BindingKey, Command, NewBinding, NodeEpoch, NodeId};

    /// Binds extension 101 of acme to node 1.
    fn bind(state: &mut State, key: BindingKey, contact: &str, flow: Flow) {
        let binding = NewBinding {
            tenant: TenantId(1),
            number: "101".into(),
            key,
            contact: contact.into(),
            flow,
            path: vec![],
            call_id: contact.into(),
            cseq: 1,
            q_milli: 1_000,
            user_agent: String::new(),
            device: String::new(),
            uses_sha256: false,
            granted_s: 0,
            session: String::new(),
            login: String::new(),
            expires: tandem_state::ClusterTime(9_000_000),
        };
        apply(state, 2_000, Command::Bind { node_epoch: NodeEpoch(1), binding, replaces: None });
    }

    fn flow_of(reg_id: u32) -> BindingKey {
        BindingKey::Instance("urn:uuid:1".into(), reg_id)
    }

    fn contacts(targets: &[Target]) -> Vec<&str> {
        targets.iter().map(|target| target.contact.as_str()).collect()
    }

    #[test]
    fn the_flows_of_one_phone_form_one_target_with_the_newest_first() {
        let mut state = fixture::state();
        bind(&mut state, flow_of(1), "sip:a@192.0.2.1", fixture::flow(1));
        bind(&mut state, BindingKey::Contact("sip:b@192.0.2.2".into()), "sip:b@192.0.2.2", fixture::flow(0));
        bind(&mut state, flow_of(2), "sip:c@192.0.2.1", fixture::flow(2));
        let targets = registered(&state, &here(), TenantId(1), "101");
        assert_eq!(contacts(&targets), ["sip:c@192.0.2.1", "sip:b@192.0.2.2"]);
        assert_eq!(contacts(&targets[0].fallbacks), ["sip:a@192.0.2.1"]);
        assert_eq!(targets[1].fallbacks, []);
    }

    #[test]
    fn a_udp_phone_of_a_lost_node_is_tried_from_this_node_and_a_tcp_phone_is_not() {
        let mut state = fixture::state();
        bind(&mut state, BindingKey::Contact("sip:b@192.0.2.2".into()), "sip:b@192.0.2.2", fixture::flow(0));
        bind(&mut state, flow_of(1), "sip:a@192.0.2.1", fixture::flow(1));
        *state.nodes.edit().leases = Default::default();
        let targets = registered(&state, &here(), TenantId(1), "101");
        let expected = Flow { node: NodeId(9), local: here().udp[0], ..fixture::flow(0) };
        assert_eq!(contacts(&targets), ["sip:b@192.0.2.2"], "all nodes are down");
        assert_eq!((&targets[0].flow, targets[0].sent_by.as_str()), (&expected, "127.0.0.9:5060"));
        let six = ThisNode { udp: vec!["[::1]:5060".parse().unwrap()], ..here() };
        assert_eq!(
            registered(&state, &six, TenantId(1), "101"),
            [],
            "no socket of the phone's address family"
        );
    }

    #[test]
    fn a_phone_of_a_lost_node_is_reached_over_its_other_flow() {
        let mut state = fixture::state();
        bind(&mut state, flow_of(1), "sip:a@192.0.2.1", Flow { node: NodeId(1), ..fixture::flow(1) });
        bind(&mut state, flow_of(2), "sip:a@192.0.2.1:5070", fixture::flow(2));
        let lost = Flow { node: NodeId(2), ..fixture::flow(7) };
        let phone = Phone { number: "101", contact: "sip:a@192.0.2.1", flow: &lost, trunk: "" };
        let signalling_paths = signalling_paths(&state, &here(), TenantId(1), &phone);
        let flows: Vec<Flow> =
            signalling_paths.into_iter().map(|signalling_path| signalling_path.flow).collect();
        assert_eq!(flows, [fixture::flow(1), fixture::flow(2)]);
    }

    #[test]
    fn a_phone_that_has_already_registered_elsewhere_is_found_although_its_dialog_adds_ob() {
        let mut state = fixture::state();
        bind(&mut state, flow_of(1), "sip:a@phone.invalid;transport=ws", fixture::flow(1));
        let lost = Flow { node: NodeId(2), ..fixture::flow(7) };
        let flows = |contact| {
            let phone = Phone { number: "101", contact, flow: &lost, trunk: "" };
            signalling_paths(&state, &here(), TenantId(1), &phone)
                .into_iter()
                .map(|path| path.flow)
                .collect::<Vec<_>>()
        };
        assert_eq!(flows("sip:a@phone.invalid;transport=ws;ob"), [fixture::flow(1)]);
        assert_eq!(flows("sip:b@phone.invalid;transport=ws;ob"), [], "another phone of the extension");
    }

    #[test]
    fn a_phone_connected_to_the_successor_is_reached_over_that_connection() {
        let (state, flow) = (fixture::state(), fixture::flow(7));
        // In the dialog it names another Contact than it registered.
        let phone =
            Phone { number: "101", contact: "sip:x@10.0.0.1:1;transport=tls", flow: &flow, trunk: "" };
        let signalling_paths =
            signalling_paths(&state, &ThisNode { node: NodeId(1), ..here() }, TenantId(1), &phone);
        assert_eq!(
            signalling_paths.iter().map(|signalling_path| &signalling_path.flow).collect::<Vec<&Flow>>(),
            [&flow]
        );
    }

    #[test]
    fn a_flow_on_a_moved_service_address_uses_its_new_holder() {
        let mut state = fixture::state();
        let flow = Flow { node: NodeId(2), ..fixture::flow(0) };
        let address = tandem_state::ServiceAddress { home: NodeId(2), holder: NodeId(1) };
        let phone = Phone { number: "101", contact: "sip:a@10.0.0.1", flow: &flow, trunk: "" };
        let here = ThisNode { node: NodeId(1), ..here() };
        assert_ne!(signalling_paths(&state, &here, TenantId(1), &phone)[0].flow, flow, "node 2 is lost");
        state.nodes.edit().service_addresses.insert(flow.local.ip(), address);
        assert_eq!(signalling_paths(&state, &here, TenantId(1), &phone)[0].flow, flow);
    }
}
