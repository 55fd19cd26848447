//! The tables. Cloning a [`State`] is O(1) (structural sharing), so readers get immutable snapshots.

mod derived;

pub(crate) use derived::is_of_node;

use std::net::IpAddr;
use std::sync::Arc;

use imbl::OrdMap;
use tandem_record::Record;

use crate::archive::{Stream, StreamHead};
use crate::bounds::EXTENSION_CALLS;
use crate::config::{
    Appointment, Callflow, Extension, Kind, Listed, Message, Number, Object, Pbx, Plan, RateTable, Recording,
    Reference, Resource, Resources, Tenant, Token, Trunk,
};
use crate::ids::*;
use crate::money::Money;
use crate::outcome::Outcome;
use crate::records::*;

/// The key of a binding's row.
pub type BindingRow = (TenantId, String, BindingKey);

/// Later than any version of a rate deck.
const SINCE_MAX: u64 = 1_000_000_000_000_000 - 1;

/// The rules that hold in a new cluster.
pub const FIRST_APPLY_VERSION: u16 = 1;
/// The newest rules of this release. What is new in each is said where it is: `#[n(…, since = …)]`.
pub const NEWEST_APPLY_VERSION: u16 = 2;

/// Everything that the cluster agrees on, as of one log position.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct State {
    /// The rules in force.
    pub apply_version: u16,
    /// The last applied log position.
    pub position: u64,
    /// The last stamp.
    pub time: ClusterTime,
    /// Members and former members that still have calls or bindings.
    pub nodes: OrdMap<NodeId, NodeRecord>,
    /// Ids of tenants are never used again.
    pub last_tenant: TenantId,
    /// The configuration: tenants, and what belongs to them or to the provider.
    pub config: Resources,
    /// By tenant, extension and key.
    pub bindings: OrdMap<BindingRow, Binding>,
    /// Calls that are up.
    pub calls: OrdMap<CallId, Call>,
    /// Their legs.
    pub legs: OrdMap<LegId, LegRecord>,
    /// Outcomes per node, so that a retried command applies once.
    pub windows: OrdMap<NodeId, Window>,
    /// Idempotency keys: of API clients for 24 h, of nodes for ten minutes.
    pub idempotency: OrdMap<(crate::Principal, String), KeptReply>,
    /// Heads of the archive's streams.
    pub streams: OrdMap<Stream, StreamHead>,
    /// One for each node.
    pub leases: OrdMap<NodeId, LeaseRecord>,
    /// SIP addresses that outlive their nodes.
    pub addresses: OrdMap<IpAddr, ServiceAddress>,
    /// Phones that were refused lately.
    pub refused: OrdMap<RefusedRow, Refused>,
    /// Hosts that tried passwords lately.
    pub guessers: OrdMap<IpAddr, Guesser>,
    /// Money of the tenants that pay for calls.
    pub accounts: OrdMap<TenantId, Account>,
    /// The next CDR for each server that is told of them.
    pub feeds: OrdMap<String, u64>,
    /// How each carrier served lately.
    pub services: OrdMap<String, Service>,
    /// What calls have cost all tenants together, by currency.
    pub outlays: OrdMap<String, Outlay>,
    /// Who serves queues, and what is known of him, by tenant and extension.
    pub agents: OrdMap<(TenantId, String), Agent>,
    /// What queues and agents did, by tenant and the hour's beginning.
    pub figures: OrdMap<(TenantId, ClusterTime, Subject), QueueFigures>,
    /// How long calls of each tenant were recorded on each day since 1970, in ms.
    pub taped: OrdMap<(TenantId, u64), u64>,
    /// Places in queues are never given twice.
    pub last_place: u64,
    /// Which cluster key seals; `None`: the one that `init` made. The keys themselves are never in the state.
    pub cluster_key: Option<KeyId>,
    /// Derived, not in snapshots: tenants by name.
    pub tenants: OrdMap<String, TenantId>,
    /// Derived: what only one resource of a kind may have, with its tenant and key.
    pub claims: OrdMap<(Kind, String), (TenantId, String)>,
    /// Derived: tokens by the SHA-256 of their secrets.
    pub secrets: OrdMap<([u8; 32], TenantId, String), ()>,
    /// Derived: which resource of a tenant is referred to, and by which.
    pub references: OrdMap<(TenantId, Reference, Reference), ()>,
    /// Derived: how many calls and bindings each tenant has, for its limits.
    pub usage: OrdMap<TenantId, Usage>,
    /// Derived: how many calls each extension has made that are up.
    pub made: OrdMap<(TenantId, String), u32>,
    /// Derived: how many calls each trunk carries, both ways together.
    pub carried: OrdMap<String, u32>,
    /// Derived: money that is set aside for the calls of each who makes them.
    pub set_aside: OrdMap<(TenantId, String, Initiator), Exposure>,
    /// Derived: callers for whom nobody has had time yet, by tenant, queue and place.
    pub waiting: OrdMap<(TenantId, String, u64), CallId>,
    /// Derived: whom queues ring, and for which call.
    pub offers: OrdMap<(TenantId, String), CallId>,
    /// Derived: calls that others hear, with those.
    pub observing: OrdMap<(CallId, CallId), ()>,
    /// Derived: calls that are recorded.
    pub taping: OrdMap<(TenantId, CallId), ()>,
    /// Derived: who is in rooms, by tenant, room and since when.
    pub seats: OrdMap<(TenantId, String, ClusterTime, CallId), ()>,
    /// Derived: how many legs of calls each number has that is no carrier's.
    pub engaged: OrdMap<(TenantId, String), u32>,
    /// Derived: how many bindings have their flow through each node.
    pub held: OrdMap<NodeId, u32>,
    /// Derived: callers' legs by the Call-ID of their INVITEs.
    pub callers: OrdMap<(String, LegId), ()>,
    /// Derived: bindings by coarse expiry, for `Tick`.
    pub expiries: OrdMap<(ClusterTime, TenantId, String, BindingKey), ()>,
    /// Derived: idempotency keys by expiry, for `Tick`.
    pub key_expiries: OrdMap<(ClusterTime, crate::Principal, String), ()>,
    /// Derived: how many of the idempotency keys are of nodes.
    pub node_keys: usize,
    /// Not replicated, and never read by `apply`: the names of present and former nodes. Only the views that the
    /// cluster publishes have them. Use [`State::node_name`].
    pub node_names: OrdMap<NodeId, String>,
}

/// What a tenant uses now.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Usage {
    /// Calls up.
    pub calls: u32,
    /// Bindings.
    pub registrations: u32,
    /// Money that is set aside for its calls.
    pub reserved: Money,
    /// Seconds of free minutes that are set aside for them.
    pub free_s: u32,
}

/// The outcomes that one node may still ask for.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct Window {
    /// The latest incarnation seen.
    #[n(1)]
    pub incarnation: Incarnation,
    /// Below this nothing is kept.
    #[n(2)]
    pub low_water: u64,
    /// By sequence number.
    #[n(3)]
    pub outcomes: OrdMap<u64, Outcome>,
}

/// A reply kept under an idempotency key.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct KeptReply {
    /// SHA-256 of the request.
    #[n(1)]
    pub body_hash: [u8; 32],
    /// What it was answered.
    #[n(2)]
    pub outcome: Outcome,
    /// Dropped then.
    #[n(3)]
    pub expires: ClusterTime,
}

impl Default for State {
    /// An empty cluster, before its first log entry.
    fn default() -> Self {
        State {
            apply_version: FIRST_APPLY_VERSION,
            position: 0,
            time: ClusterTime::default(),
            nodes: OrdMap::new(),
            last_tenant: TenantId::default(),
            config: Resources::default(),
            bindings: OrdMap::new(),
            calls: OrdMap::new(),
            legs: OrdMap::new(),
            windows: OrdMap::new(),
            idempotency: OrdMap::new(),
            streams: OrdMap::new(),
            leases: OrdMap::new(),
            addresses: OrdMap::new(),
            refused: OrdMap::new(),
            guessers: OrdMap::new(),
            accounts: OrdMap::new(),
            feeds: OrdMap::new(),
            services: OrdMap::new(),
            outlays: OrdMap::new(),
            agents: OrdMap::new(),
            figures: OrdMap::new(),
            taped: OrdMap::new(),
            last_place: 0,
            cluster_key: None,
            tenants: OrdMap::new(),
            claims: OrdMap::new(),
            references: OrdMap::new(),
            secrets: OrdMap::new(),
            usage: OrdMap::new(),
            made: OrdMap::new(),
            carried: OrdMap::new(),
            set_aside: OrdMap::new(),
            waiting: OrdMap::new(),
            offers: OrdMap::new(),
            observing: OrdMap::new(),
            taping: OrdMap::new(),
            seats: OrdMap::new(),
            engaged: OrdMap::new(),
            held: OrdMap::new(),
            callers: OrdMap::new(),
            expiries: OrdMap::new(),
            key_expiries: OrdMap::new(),
            node_keys: 0,
            node_names: OrdMap::new(),
        }
    }
}

impl State {
    /// Whether this release knows the rules in force. One that does not would come to another state than the others.
    pub fn knows_its_rules(&self) -> bool {
        self.apply_version <= NEWEST_APPLY_VERSION
    }

    /// The name of a present or former node, or its id if the name is unknown.
    pub fn node_name(&self, id: NodeId) -> String {
        let name = self.nodes.get(&id).map(|node| &node.name).or_else(|| self.node_names.get(&id));
        name.map_or_else(|| id.to_string(), String::clone)
    }

    /// The tenant of a SIP domain (in any case).
    pub fn tenant_by_domain(&self, domain: &str) -> Option<(TenantId, &Tenant)> {
        let id = self.claims.get(&(Kind::Tenant, domain.to_ascii_lowercase()))?.0;
        Some((id, self.tenant(id)?))
    }

    /// The tenant of a name.
    pub fn tenant_by_name(&self, name: &str) -> Option<(TenantId, &Tenant)> {
        let id = *self.tenants.get(name)?;
        Some((id, self.tenant(id)?))
    }

    /// The tenant of an id.
    pub fn tenant(&self, id: TenantId) -> Option<&Tenant> {
        self.all_of(id).next()
    }

    /// A resource of a tenant.
    pub fn find<T: Listed>(&self, tenant: TenantId, key: &str) -> Option<&T> {
        T::rows(&self.config).get(&(tenant, key.to_owned())).map(|one| &**one)
    }

    /// The resources of a tenant, in the order of their keys.
    pub fn all_of<T: Listed>(&self, tenant: TenantId) -> impl Iterator<Item = &T> {
        let rows = T::rows(&self.config).range((tenant, String::new())..);
        rows.take_while(move |((of, _), _)| *of == tenant).map(|(_, one)| &**one)
    }

    /// The files that something here needs: the nodes keep these.
    pub fn files(&self) -> impl Iterator<Item = FileHash> {
        let objects = self.config.objects.values().map(|object| object.hash);
        let messages = self.config.messages.values().map(|message| message.sound);
        objects
            .chain(messages)
            .chain(self.config.recordings.values().map(|recording| recording.sound))
            .chain(self.config.rate_tables.values().map(|table| table.file))
            .chain(self.config.invoices.values().map(|invoice| invoice.document))
    }

    /// Which resources of a tenant refer to this one.
    pub fn referring_to<'a>(
        &'a self,
        tenant: TenantId,
        to: &Reference,
    ) -> impl Iterator<Item = &'a Reference> + use<'a> {
        let first = Reference { kind: Kind::FIRST, key: String::new() };
        let (from, to) = ((tenant, to.clone(), first), to.clone());
        let rows = self.references.range(from..).map(|(row, ())| row);
        rows.take_while(move |(of, other, _)| *of == tenant && *other == to).map(|(_, _, by)| by)
    }

    /// The versions of a rate deck, the latest first.
    pub fn rate_tables(&self, deck: &str) -> impl Iterator<Item = &RateTable> {
        let id = |since| (TenantId::PROVIDER, RateTable::id_of(deck, ClusterTime(since)));
        let rows = self.config.rate_tables.range(id(0)..id(SINCE_MAX)).rev();
        rows.map(|(_, table)| &**table)
    }

    /// The tenants of a reseller.
    pub fn sold_by<'a>(&'a self, name: &'a str) -> impl Iterator<Item = (TenantId, &'a Tenant)> {
        let all = self.config.tenants.iter().map(|((id, _), tenant)| (*id, &**tenant));
        all.filter(move |(_, tenant)| !name.is_empty() && tenant.reseller == name)
    }

    /// Something that stands in plans, and in none of the tenant's, though this needs it.
    pub fn lacks<T: Resource>(&self, tenant: TenantId, one: &T) -> Option<&'static str> {
        if self.config.plans.is_empty() {
            return None;
        }
        let has = |plan: &Plan, feature: &str| plan.features.iter().any(|sold| sold == feature);
        let terms = self.tenant(tenant).and_then(|config| config.account.as_deref());
        let own = || terms.into_iter().flat_map(|terms| &terms.plans);
        let is_missing = |feature: &&str| {
            let sold = self.all_of::<Plan>(TenantId::PROVIDER).any(|plan| has(plan, feature));
            let mut own = own().filter_map(|name| self.find::<Plan>(TenantId::PROVIDER, name));
            sold && !own.any(|plan| has(plan, feature))
        };
        one.features().into_iter().find(is_missing)
    }

    /// A callflow of a tenant, without the steps that its plans don't come with: a call that would go there ends.
    pub fn callflow(&self, tenant: TenantId, name: &str) -> Option<Arc<Callflow>> {
        let flow = self.config.flows.get(&(tenant, name.to_owned()))?;
        Some(self.within_plans(tenant, Arc::clone(flow)))
    }

    /// Any callflow, without the steps that the tenant's plans don't come with.
    pub fn within_plans(&self, tenant: TenantId, mut flow: Arc<Callflow>) -> Arc<Callflow> {
        while let Some(missing) = self.lacks(tenant, &*flow) {
            Arc::make_mut(&mut flow).leave_out(missing);
        }
        flow
    }

    /// An extension of a tenant.
    pub fn extension(&self, tenant: TenantId, number: &str) -> Option<&Extension> {
        self.find(tenant, number)
    }

    /// An outside number, in E.164 form, and whose it is.
    pub fn outside_number(&self, number: &str) -> Option<(TenantId, &Number)> {
        let (tenant, key) = self.claims.get(&(Kind::Number, number.to_owned()))?;
        Some((*tenant, self.find(*tenant, key)?))
    }

    /// The extensions at whose phones somebody is reached: his own, and those where he sits.
    pub fn desks_of<'a>(&'a self, tenant: TenantId, number: &'a str) -> impl Iterator<Item = &'a str> {
        let own = Reference { kind: Kind::Extension, key: number.to_owned() };
        let others = self.referring_to(tenant, &own).filter(|by| by.kind == Kind::Extension);
        std::iter::once(number).chain(others.map(|by| by.key.as_str()))
    }

    /// Those who have left a queue of a tenant and keep their places.
    pub fn callbacks(&self, tenant: TenantId) -> impl Iterator<Item = &Appointment> {
        let first = (tenant, Appointment::IN_QUEUE.to_string());
        let rows = self.config.appointments.range(first..).take_while(move |((of, _), _)| *of == tenant);
        rows.map(|(_, one)| &**one)
    }

    /// Who calls by the phones of this extension: who sits there, or its own user.
    pub fn user_at<'a>(&'a self, tenant: TenantId, number: &'a str) -> &'a str {
        let guest = self.extension(tenant, number).map(|desk| desk.guest.as_str());
        guest.filter(|guest| !guest.is_empty()).unwrap_or(number)
    }

    /// Whether somebody who dials this needs help: no rule and no limit stands in its way.
    pub fn is_emergency(&self, tenant: TenantId, dialled: &str) -> bool {
        let rules = self.tenant(tenant).and_then(|config| config.dial_rules.as_ref());
        rules.is_some_and(|rules| rules.emergency.iter().any(|number| number == dialled))
    }

    /// Whether a tenant may keep so many bytes more of prompts, messages and recordings.
    pub fn has_storage(&self, tenant: TenantId, more: u64) -> bool {
        let limit = self.tenant(tenant).and_then(|config| config.limits.storage_mb);
        let Some(limit) = limit.map(|limit| u64::from(limit) * 1_000_000) else { return true };
        let objects = self.all_of::<Object>(tenant).map(|object| object.bytes);
        let messages = self.all_of::<Message>(tenant).map(|message| u64::from(message.seconds) * 8_000);
        // Two channels.
        let recordings = self.all_of::<Recording>(tenant).map(|one| u64::from(one.seconds) * 16_000);
        objects.chain(messages).chain(recordings).sum::<u64>().saturating_add(more) <= limit
    }

    /// How many calls more a trunk can take; `None`: any number.
    pub fn free_channels(&self, trunk: &Trunk) -> Option<u32> {
        let up = self.carried.get(&trunk.name).copied().unwrap_or(0);
        trunk.channels.map(|channels| channels.saturating_sub(up))
    }

    /// The token whose SHA-256 this is, with its owner.
    pub fn token_by_hash(&self, hash: &[u8; 32]) -> Option<(TenantId, &Token)> {
        let from = (*hash, TenantId::PROVIDER, String::new());
        let ((found, owner, id), ()) = self.secrets.range(from..).next()?;
        (found == hash).then(|| Some((*owner, self.find::<Token>(*owner, id)?)))?
    }

    /// How many rows its larger tables have together.
    pub(crate) fn rows(&self) -> usize {
        let outcomes: usize = self.windows.values().map(|window| window.outcomes.len()).sum();
        self.config.len() + self.bindings.len() + self.calls.len() + outcomes
    }

    /// Whether a node's lease has ended.
    pub fn is_down(&self, node: NodeId) -> bool {
        !self.leases.get(&node).is_some_and(|lease| lease.stands)
    }

    /// Whether a host tried too many passwords.
    pub fn is_banned(&self, host: IpAddr, now: ClusterTime) -> bool {
        self.guessers.get(&tandem_places::network(host)).is_some_and(|guesser| guesser.banned_until > now)
    }

    /// The calls of an extension that are up, and how many it may have.
    pub fn calls_made(&self, tenant: TenantId, number: &str) -> (u32, u32) {
        let made = self.made.get(&(tenant, number.to_owned())).copied().unwrap_or(0);
        let limit = self
            .extension(tenant, number)
            .and_then(|extension| extension.calls.or(extension.pbx.as_deref().map(Pbx::calls_max)));
        (made, limit.unwrap_or(EXTENSION_CALLS))
    }

    /// The node that a flow leads through now: datagrams to a service address reach whoever holds that.
    pub fn holder_of(&self, flow: &Flow) -> NodeId {
        let address =
            (flow.transport == Transport::Udp).then(|| self.addresses.get(&flow.local.ip())).flatten();
        address.map_or(flow.node, |address| address.holder)
    }

    /// The call that a leg is of.
    pub fn call_of(&self, leg: LegId) -> Option<&Call> {
        self.calls.get(&self.legs.get(&leg)?.call)
    }

    /// Who hears the switch in a call: its caller, or whom he has put through.
    pub fn who_is_served<'a>(&'a self, call: &'a Call) -> &'a Party {
        let leg = call.bridge.keys().next().filter(|_| call.is_in_flow()).and_then(|leg| self.legs.get(leg));
        leg.map_or(&call.from, |leg| &leg.party)
    }

    /// The calls that began with an INVITE of this Call-ID: hardly ever more than one.
    pub fn calls_from(&self, call_id: &str) -> impl Iterator<Item = &Call> {
        let from = (call_id.to_owned(), LegId(0));
        let legs = self.callers.range(from..).take_while(move |((id, _), ())| id == call_id);
        legs.filter_map(|((_, leg), ())| self.call_of(*leg))
    }

    /// How many bindings have their flow through a node.
    pub fn held_by(&self, node: NodeId) -> u32 {
        self.held.get(&node).copied().unwrap_or(0)
    }

    /// The bindings of an extension, in key order.
    pub fn bindings_of(&self, tenant: TenantId, number: &str) -> impl Iterator<Item = &Binding> {
        let from = (tenant, number.to_owned(), BindingKey::Instance(String::new(), 0));
        let number = number.to_owned();
        self.bindings
            .range(from..)
            .take_while(move |((t, n, _), _)| *t == tenant && *n == number)
            .map(|(_, binding)| binding)
    }
}
