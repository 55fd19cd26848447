//! The JSON type for SIP registrations.

use std::ops::Bound;

use serde::{Deserialize, Serialize};
use tandem_state::config::PushService;
use tandem_state::registrations::BindingRow;
use tandem_state::{Binding, BindingKey, State, TenantId, Transport};
use utoipa::ToSchema;

use crate::switch::BindingStatus;
use crate::time::rfc3339;
use crate::views::{node_name, tenant_name, variant_name};

/// A registered SIP contact of an extension.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RegistrationView {
    /// Tenant. The tenant of the extension. Example: `"acme"`.
    pub tenant: String,
    /// Extension. The registered extension's number. Example: `"101"`.
    pub number: String,
    /// Contact. The Contact URI as the phone sent it, without push parameters. Example: `"sip:101@192.0.2.10:5060"`.
    pub contact: String,
    /// Source address. The IP address and port that the REGISTER came from. Behind NAT, it differs from the contact.
    /// Example: `"192.0.2.10:5060"`.
    pub received: String,
    /// Transport. `udp`, `tcp`, `tls`, `ws` or `wss`. Example: `"udp"`.
    pub transport: String,
    /// Node. The node that holds the connection or UDP flow to the phone. Example: `"n1"`.
    pub node: String,
    /// User agent. The phone's `User-Agent` header.
    /// Example: `"Yealink SIP-T54W"`.
    pub user_agent: String,
    /// Instance ID. The phone's `+sip.instance` (RFC 5626). Empty if it sent none.
    /// Example: `"<urn:uuid:00000000-0000-1000-8000-001565aabbcc>"`.
    pub instance: String,
    /// Expires. When the registration expires unless it is refreshed. If its node is down, this is one granted
    /// period after the node's loss.
    #[schema(format = DateTime)]
    pub expires_at: String,
    /// State. `ok`, `unproven`, `unreachable` or `asleep`. `unproven` means that the phone's node is down and other
    /// nodes try its address, or that the browser has frozen the page. `unreachable` means that the phone missed its
    /// last OPTIONS ping, or that its connection was lost with its node. `asleep` means that the phone has no
    /// connection, and that a call wakes it with a push notification. Example: `"ok"`.
    pub state: String,
    /// Push service. `webpush`, `apns` or `fcm` if a push notification can wake the phone. Example: `"webpush"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub push: Option<String>,
}

impl RegistrationView {
    /// `status` is the binding's live status from its flow node, and `node_down` is whether that node is down.
    pub fn of(
        state: &State,
        binding: &Binding,
        status: Option<BindingStatus>,
        node_down: bool,
    ) -> RegistrationView {
        let spec = &binding.spec;
        let push = push_kind(state, binding);
        let reachability = match (node_down, spec.flow.is_connection()) {
            _ if push.is_some() && !is_bound(state, binding) => "asleep",
            (false, _) if status.is_some_and(|status| status.unreachable) => match spec.flow.transport {
                Transport::Ws | Transport::Wss => "unproven",
                Transport::Udp | Transport::Tcp | Transport::Tls => "unreachable",
            },
            (false, _) => "ok",
            (true, true) => "unreachable",
            (true, false) => "unproven",
        };
        let instance = match &spec.key {
            BindingKey::Instance(instance, _) => instance.clone(),
            BindingKey::Contact(_) => String::new(),
        };
        RegistrationView {
            tenant: tenant_name(state, spec.tenant),
            number: spec.number.clone(),
            contact: spec.contact.clone(),
            received: spec.flow.remote.to_string(),
            transport: variant_name(spec.flow.transport),
            node: node_name(state, state.nodes.holder_of(&spec.flow)),
            user_agent: spec.user_agent.clone(),
            instance,
            expires_at: rfc3339(status.map_or(spec.expires, |status| status.expires)),
            state: reachability.to_owned(),
            push: push.map(str::to_owned),
        }
    }
}

/// The bindings from a key onwards, in key order, with the last registration of each sleeping phone among them.
pub fn bound_or_asleep(
    state: &State,
    from: Bound<BindingRow>,
) -> impl Iterator<Item = (&BindingRow, &Binding)> {
    let (bindings, range) = (state.registrations.bindings(), (from, Bound::Unbounded));
    let mut bound = bindings.range(range.clone()).peekable();
    let asleep = state.push.bindings().range(range).map(|(row, one)| (row, &one.last));
    let mut asleep = asleep
        .filter(move |(row, last)| last.spec.expires > state.time && !bindings.contains_key(*row))
        .peekable();
    std::iter::from_fn(move || {
        let next_bound = bound.peek().map(|(row, _)| *row);
        asleep.next_if(|(row, _)| next_bound.is_none_or(|next| *row < next)).or_else(|| bound.next())
    })
}

fn is_bound(state: &State, Binding { spec, .. }: &Binding) -> bool {
    state.registrations.bindings_of(spec.tenant, &spec.number).any(|binding| binding.spec.key == spec.key)
}

fn push_kind(state: &State, Binding { spec, .. }: &Binding) -> Option<&'static str> {
    let own = state
        .push
        .push_bindings_of(&state.common, spec.tenant, &spec.number)
        .find(|one| one.last.spec.key == spec.key)?;
    Some(state.find::<PushService>(TenantId::PROVIDER, &own.address.service)?.kind.name())
}
