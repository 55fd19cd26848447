//! SIP registrations: bindings, subscriptions, failed authentications and bans.

pub(crate) mod bans;
pub(crate) mod bind;
mod binding;
mod by_row;
mod failure;
pub mod legacy;
mod lost_connections;
pub mod networks;
mod orphans;
mod phones;
mod proxy;
pub(crate) mod revocation;
pub(crate) mod subscription;
pub(crate) mod subscription_index;
pub mod verdicts;

use std::net::IpAddr;
use std::sync::Arc;

use crate::config::{Common, Kind};
use crate::ids::{ClusterTime, NodeId, TenantId};
use crate::nodes::Nodes;
use crate::privacy::Person;
use crate::tables::{Counts, OrdMap, Owner, ResourceChange, SharedRows, State, Subject, subject_tables};
use by_row::ByRow;
use tandem_encoding::Record;

pub use binding::{Binding, BindingKey, Flow, FlowEntry, NewBinding, PhoneStatus, Transport, UnbindReason};
pub use failure::{AuthFailure, AuthFailureKey, AuthFailureReason, AuthFailureReport, FailingHost};
pub use networks::allows_phone_at;
pub use proxy::{Behind, SipProxy};
pub use subscription::SubscriptionPath;

subject_tables! {
    /// The replicated tables of registrations.
    pub struct Registrations {
        stored {
            /// By tenant, extension and key.
            3 bindings: SharedRows<BindingRow, Binding> =>
                Owner::Key(|tenant| (tenant, String::new(), BindingKey::FIRST)),
                Bound::Follows(Share::Extensions),
                Travel::Stays("phones register again");
            /// Recent failed authentications, by source address and user.
            10 failures: OrdMap<AuthFailureKey, AuthFailure> =>
                Owner::Row(|failure| failure.report.tenant),
                Bound::Rule("failed authentications expire, and cause bans"),
                Travel::Stays("phones register again");
            /// Hosts with recent failed logins, including banned hosts.
            11 failing_hosts: OrdMap<IpAddr, FailingHost> =>
                Owner::Provider,
                Bound::Rule("failed authentications expire, and cause bans"),
                Travel::Stays("it is about this cluster");
            /// For a lost node: the tenant and extension from which on its bindings have yet to be shortened.
            77 unshortened: OrdMap<NodeId, (TenantId, String)> =>
                Owner::Provider, Bound::Provider, Travel::Stays("it is about this cluster");
            /// The binding that a PBX has lost with a node, until the PBX registers again.
            94 lost_pbxs: OrdMap<(TenantId, String), NewBinding> =>
                Owner::Key(|tenant| (tenant, String::new())),
                Bound::Follows(Share::Extensions),
                Travel::Stays("phones register again");
            /// The results of phone tests, by tenant, model and firmware.
            52 verdicts: OrdMap<verdicts::VerdictKey, verdicts::PhoneVerdict> =>
                Owner::Key(|tenant| (tenant, String::new(), String::new())),
                Bound::Rule("a tenant has at most VERDICTS_MAX"),
                Travel::Stays("phones are tested again");
        }
        derived {
            /// Bindings by coarse expiry, for `Tick`.
            expiries: OrdMap<(ClusterTime, ByRow), ()>,
            /// The number of bindings at each entry. A service address that moves changes no count.
            per_entry: OrdMap<FlowEntry, u32>,
            /// The bindings whose flow is a connection, by its node and its number. `None` only begins a range.
            connected: OrdMap<(NodeId, u64, Option<ByRow>), ()>,
            /// The number of bindings of each tenant.
            per_tenant: OrdMap<TenantId, u32>,
        }
    }
}

impl Subject for Registrations {
    fn follow_resource(&mut self, _: &Common, change: ResourceChange<'_>) {
        // The change may be a new password.
        if change.kind == Kind::Extension {
            self.lost_pbxs.remove(&(change.owner, change.key.to_owned()));
        }
    }

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, by_ms: i64) {
        self.bindings.0.shift_times(by_ms);
        self.lost_pbxs.shift_times(by_ms);
        self.failures.shift_times(by_ms);
        self.failing_hosts.shift_times(by_ms);
    }
}

/// The key of a binding's row.
pub type BindingRow = (TenantId, String, BindingKey);

fn expiry(binding: &Arc<Binding>) -> (ClusterTime, ByRow) {
    (binding.spec.expires, ByRow(Arc::clone(binding)))
}

/// The key of a binding in `connected`, if its flow is a connection.
fn connection(binding: &Arc<Binding>) -> Option<(NodeId, u64, Option<ByRow>)> {
    let flow = &binding.spec.flow;
    flow.is_connection().then(|| (flow.node, flow.connection, Some(ByRow(Arc::clone(binding)))))
}

impl Registrations {
    /// Whether a host is banned for too many failed logins.
    pub fn is_banned(&self, host: IpAddr, now: ClusterTime) -> bool {
        self.failing_hosts
            .get(&tandem_fair_slots::network(host))
            .is_some_and(|failing_host| failing_host.banned_until > now)
    }

    /// The number of bindings whose flow goes through a node.
    pub fn bindings_at(&self, nodes: &Nodes, node: NodeId) -> u32 {
        let served = self.per_entry.iter().filter(|(entry, _)| nodes.holder_at(**entry) == node);
        served.map(|(_, count)| *count).sum()
    }

    /// The bindings of an extension, in key order.
    pub fn bindings_of(&self, tenant: TenantId, number: &str) -> impl Iterator<Item = &Binding> {
        let from = (tenant, number.to_owned(), BindingKey::FIRST);
        self.bindings
            .range(from..)
            .take_while(move |((t, n, _), _)| *t == tenant && n == number)
            .map(|(_, binding)| binding)
    }

    /// The rows of the bindings whose flow matches. Scans the whole table.
    pub(crate) fn rows_where(&self, matches: impl Fn(&Flow) -> bool) -> Vec<BindingRow> {
        let found = self.bindings.iter().filter(|(_, binding)| matches(&binding.spec.flow));
        found.map(|(row, _)| row.clone()).collect()
    }

    pub(crate) fn put_binding(&mut self, binding: Binding) {
        let binding = Arc::new(binding);
        if let Some(former) = self.bindings.0.insert(ByRow(Arc::clone(&binding)).row(), Arc::clone(&binding))
        {
            self.unindex(&former);
        }
        self.index(&binding);
    }

    pub(crate) fn take_binding(&mut self, row: &BindingRow) -> Option<Binding> {
        let binding = self.bindings.remove(row)?;
        self.unindex(&binding);
        Some(Arc::unwrap_or_clone(binding))
    }

    fn index(&mut self, binding: &Arc<Binding>) {
        self.expiries.insert(expiry(binding), ());
        self.connected.extend(connection(binding).map(|key| (key, ())));
        self.per_tenant.increment(binding.spec.tenant);
        self.per_entry.increment(binding.spec.flow.entry());
    }

    fn unindex(&mut self, binding: &Arc<Binding>) {
        self.expiries.remove(&expiry(binding));
        if let Some(key) = connection(binding) {
            self.connected.remove(&key);
        }
        self.per_tenant.decrement(binding.spec.tenant);
        self.per_entry.decrement(binding.spec.flow.entry());
    }
}

impl Registrations {
    /// The number of a tenant's bindings.
    pub fn count_of(&self, tenant: TenantId) -> u32 {
        self.per_tenant.count(&tenant)
    }

    /// Rebuilds the indexes.
    pub(crate) fn reindex(&mut self) {
        (self.expiries, self.connected, self.per_tenant, self.per_entry) = Default::default();
        self.bindings.0.clone().values().for_each(|binding| self.index(binding));
    }
}
