//! Location lookup: turns an extension's bindings into call targets.

use std::cmp::Reverse;
use std::net::SocketAddr;

use tandem_state::config::Extension;
use tandem_state::{Binding, Flow, State, TenantId};

use super::{TARGETS_MAX, Target, ThisNode};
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
        match known.find(|(first, phone)| {
            first.is_same_phone(binding)
                || (is_direct(first) && is_direct(binding) && share_a_socket(phone, &target))
        }) {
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

fn is_direct(binding: &Binding) -> bool {
    binding.spec.path.is_empty() && binding.spec.behind.is_none()
}

/// Two direct bindings with the same remote socket are one phone that registered twice.
fn share_a_socket(one: &Target, other: &Target) -> bool {
    (one.flow.transport, one.flow.remote) == (other.flow.transport, other.flow.remote)
}

/// `None` if the phone's connection was on a node that is down. The phone is unreachable until it reconnects.
pub(super) fn target(state: &State, here: &ThisNode, binding: &Binding) -> Option<Target> {
    let flow = match state.nodes.is_down(state.nodes.holder_of(&binding.spec.flow)) {
        false => binding.spec.flow.clone(),
        true => substitute_flow(here, &binding.spec.flow)?,
    };
    let sent_by = sent_by(state, &flow);
    let target = Target::new(flow, sent_by, binding.spec.contact.clone());
    let rtp_host = binding.spec.behind.and_then(tandem_state::registrations::Behind::rtp_host);
    Some(Target { path: binding.spec.path.clone(), rtp_host, ..target })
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
            behind: None,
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
}
