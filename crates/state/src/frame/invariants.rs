//! The numbered invariants that hold between the tables after every log entry. A replica that violates one must stop,
//! because its state may differ from the one that the cluster agreed on.

use std::collections::BTreeSet;

use crate::bounds::*;
use crate::calls::Calls;
use crate::calls::legacy::call_limits;
use crate::commerce::{Commerce, NumberState};
use crate::config::*;
use crate::emergency::Emergency;
use crate::ids::*;
use crate::nodes::{Nodes, ServiceAddress};
use crate::numbers::Numbers;
use crate::queues::{QueueStage, Queues};
use crate::registrations::Registrations;
use crate::tables::State;

/// A violated invariant.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invariant {number} is violated: {what}")]
pub struct InvariantViolation {
    pub number: u8,
    /// The table or row that violates it.
    pub what: String,
}

type Checked = Result<(), InvariantViolation>;

/// 3: every resource belongs to an existing tenant or to the provider, and its references resolve.
fn resources_have_an_owner(common: &Common) -> Checked {
    for &kind in Kind::ALL {
        for ((owner, key), one) in common.config().table(kind) {
            let is_known = kind == Kind::Tenant || common.tenant(*owner).is_some();
            let is_provider_role = kind.info().provider_owned && *owner == TenantId::PROVIDER;
            let refers = one.refers_to().iter().all(|to| common.resolves(*owner, &**one, to));
            let fine = (is_known || is_provider_role) && one.key() == key && refers;
            ensure(3, fine, || format!("{} {owner}/{key}", kind.noun()))?;
        }
    }
    Ok(())
}

impl State {
    /// Checks all invariants. Scans every table.
    pub fn check_invariants(&self) -> Checked {
        derived_tables_match_a_rebuild(self)?;
        names_are_unique(&self.common, &self.nodes)?;
        resources_have_an_owner(&self.common)?;
        bindings_have_an_extension_and_are_not_from_the_future(
            &self.common,
            &self.nodes,
            &self.registrations,
        )?;
        calls_and_legs_refer_to_each_other(&self.calls)?;
        calls_have_an_owner_and_a_tenant(&self.common, &self.calls, &self.nodes)?;
        times_of_calls_are_in_order(&self.common, &self.calls)?;
        windows_are_trimmed_and_bounded(&self.nodes)?;
        tables_are_bounded(&self.common, &self.calls, &self.nodes, &self.registrations)?;
        leases_match_nodes_and_are_not_from_the_future(&self.common, &self.nodes)?;
        service_addresses_belong_to_nodes(&self.nodes)?;
        queue_positions_and_offers_are_unique(&self.calls, &self.queues)?;
        inventory_matches_the_dids(&self.common, &self.numbers)?;
        address_registrations_have_a_did(&self.common, &self.emergency)?;
        held_credit_matches_the_orders(&self.commerce)
    }
}

/// 13: a number in service belongs to its tenant, and one that is reserved, ageing or ported out belongs to none.
fn inventory_matches_the_dids(common: &Common, numbers: &Numbers) -> Checked {
    numbers.held().iter().try_for_each(|(number, held)| {
        let owner = common.find_did(number).map(|(tenant, _)| tenant);
        let fits = match held.state {
            NumberState::InService | NumberState::PortingOut => owner == Some(held.tenant),
            NumberState::PortingIn => owner.is_none_or(|owner| owner == held.tenant),
            NumberState::Reserved | NumberState::Aging | NumberState::PortedOut => owner.is_none(),
            NumberState::Available => false,
        };
        ensure(13, fits, || format!("inventory number {number}"))
    })
}

/// 14: the held credit is the sum of the set-up fees of the pending orders, and of the fees of the running ports.
fn held_credit_matches_the_orders(commerce: &Commerce) -> Checked {
    let mut left = commerce.holds().clone();
    let holding = commerce.orders().iter().filter(|(_, order)| order.holds_credit());
    let ports = commerce.ports().values().flat_map(|port| port.held.iter().copied());
    for (payer, fees) in holding.flat_map(|((tenant, _), order)| order.fees(*tenant)).chain(ports) {
        let held = left.entry(payer).or_default();
        *held = held.minus(fees);
    }
    ensure(14, left.values().all(|rest| rest.is_zero()), || "held credit".to_owned())
}

/// 15: the registration of an emergency address is stored under its own key, and its tenant has the DID.
fn address_registrations_have_a_did(common: &Common, emergency: &Emergency) -> Checked {
    emergency.addresses().iter().try_for_each(|((tenant, number), row)| {
        let is_own = row.tenant == *tenant && row.number == *number;
        let has_did = common.find::<Number>(*tenant, number).is_some();
        ensure(15, is_own && has_did, || format!("emergency address of {number}"))
    })
}

/// 1: the derived tables equal those rebuilt from the primary tables.
fn derived_tables_match_a_rebuild(state: &State) -> Checked {
    let mut rebuilt = state.clone();
    rebuilt.rebuild_derived();
    ensure(1, rebuilt.index() == state.index(), || "the index of the configuration".to_owned())?;
    state.other_derived_table(&rebuilt).map_or(Ok(()), |table| ensure(1, false, || table.to_owned()))
}

/// 2: tenant names, domains and IDs are unique, and so are node names. No tenant ID exceeds the last allocated one.
fn names_are_unique(common: &Common, nodes: &Nodes) -> Checked {
    let rows = &common.config().tenants;
    let ids: BTreeSet<TenantId> = rows.keys().map(|(id, _)| *id).collect();
    let domains: BTreeSet<&str> = rows.values().map(|tenant| tenant.domain.as_str()).collect();
    let unique = [ids.len(), domains.len(), common.index().by_name.len()] == [rows.len(); 3];
    ensure(2, unique, || "duplicate tenant name, domain or ID".to_owned())?;
    let names: BTreeSet<&str> = nodes.records().values().map(|node| node.name.as_str()).collect();
    ensure(2, names.len() == nodes.records().len(), || "duplicate node name".to_owned())?;
    let last = ids.last().copied().unwrap_or_default();
    ensure(2, last <= common.last_tenant, || format!("tenant {last}"))
}

/// 4: a binding is stored under its own key, its extension and the node of its connection exist, and it is not from
/// the future.
fn bindings_have_an_extension_and_are_not_from_the_future(
    common: &Common,
    nodes: &Nodes,
    registrations: &Registrations,
) -> Checked {
    for (row, binding) in registrations.bindings().iter() {
        let spec = &binding.spec;
        let own = (spec.tenant, &spec.number, &spec.key) == (row.0, &row.1, &row.2);
        let has_node = !spec.flow.is_connection() || nodes.records().contains_key(&spec.flow.node);
        let known = common.extension(row.0, &row.1).is_some() && has_node;
        let past = binding.revision.0 <= common.position && binding.since <= common.time;
        ensure(4, own && known && past, || format!("binding {row:?}"))?;
    }
    Ok(())
}

/// 5: a call's legs are in the leg table and refer back to the call, and every leg has a call.
fn calls_and_legs_refer_to_each_other(calls: &Calls) -> Checked {
    let mut legs = 0;
    for (id, call) in calls.active().iter() {
        let mine =
            |leg: &LegId| calls.legs().get(leg).is_some_and(|record| record.call == *id && record.id == *leg);
        let bridged = call.bridge.keys().all(|leg| call.legs.contains(leg));
        ensure(5, call.id == *id && bridged && call.legs.iter().all(mine), || format!("call {id}"))?;
        legs += call.legs.len();
    }
    let inside = calls.legs().values().filter(|leg| leg.is_own_party()).count();
    let engaged: usize =
        calls.legs_per_number().values().map(|legs| usize::try_from(*legs).unwrap_or(usize::MAX)).sum();
    ensure(5, inside == engaged, || format!("{inside} legs of own parties, {engaged} by number"))?;
    ensure(5, legs == calls.legs().len(), || format!("{} leg rows, {legs} in calls", calls.legs().len()))
}

/// 6: a call's owner and tenant exist.
fn calls_have_an_owner_and_a_tenant(common: &Common, calls: &Calls, nodes: &Nodes) -> Checked {
    for (id, call) in calls.active().iter() {
        let known = nodes.records().contains_key(&call.owner) && common.calling_tenant(call.tenant).is_some();
        ensure(6, known, || format!("call {id}"))?;
    }
    Ok(())
}

/// 7: start, answer and end are in order, and none is in the future.
fn times_of_calls_are_in_order(common: &Common, calls: &Calls) -> Checked {
    for (id, call) in calls.active().iter() {
        let answer = call.answer.unwrap_or(common.time);
        ensure(7, call.start <= answer && answer <= common.time, || format!("call {id}"))?;
        for (number, attempt) in &call.attempts {
            let answer = attempt.answer.unwrap_or(attempt.start);
            let end = attempt.end.as_ref().map_or(common.time, |end| end.at);
            let ordered = call.start <= attempt.start && attempt.start <= answer && answer <= end;
            let is_ok = ordered && end <= common.time && attempt.number == *number;
            ensure(7, is_ok, || format!("attempt {number} of call {id}"))?;
        }
    }
    Ok(())
}

/// 8: a window has no outcome below its low-water mark, and stays within its size limit.
fn windows_are_trimmed_and_bounded(nodes: &Nodes) -> Checked {
    for (node, window) in nodes.windows() {
        let lowest = window.outcomes.get_min().map_or(u64::MAX, |(seq, _)| *seq);
        let is_ok = lowest >= window.low_water && window.outcomes.len() <= OUTCOMES_MAX;
        ensure(8, is_ok, || format!("window of node {node}"))?;
    }
    Ok(())
}

/// 9: tables stay within their size limits.
fn tables_are_bounded(
    common: &Common,
    calls: &Calls,
    nodes: &Nodes,
    registrations: &Registrations,
) -> Checked {
    ensure(9, nodes.records().len() <= NODES_MAX, || "nodes".to_owned())?;
    ensure(9, nodes.windows().len() <= WINDOWS_MAX, || "windows".to_owned())?;
    let tokens_max = crate::shares::Share::Tokens.terms().cluster.map_or(TOKENS_MAX, |rows| rows as usize);
    ensure(9, common.config().tokens.len() <= tokens_max, || "tokens".to_owned())?;
    let clients = nodes.idempotency().len().saturating_sub(*nodes.node_keys());
    ensure(9, registrations.failures().len() <= AUTH_FAILURES_MAX, || "failed authentications".to_owned())?;
    ensure(9, clients <= KEYS_MAX, || "idempotency keys".to_owned())?;
    ensure(9, *nodes.node_keys() <= NODE_KEYS_MAX, || "idempotency keys of nodes".to_owned())?;
    let (legs_max, attempts_max) = call_limits(common.apply_version);
    for (id, call) in calls.active().iter() {
        let attempts =
            call.attempts.values().all(|one| (1..=attempts_max).contains(&one.number) || one.is_stream());
        ensure(9, attempts && call.legs.len() <= legs_max, || format!("call {id}"))?;
    }
    Ok(())
}

/// 10: nodes and lease records correspond one to one. No renewal or disk mark is from the future.
fn leases_match_nodes_and_are_not_from_the_future(common: &Common, nodes: &Nodes) -> Checked {
    ensure(10, nodes.leases().keys().eq(nodes.records().keys()), || "leases and nodes".to_owned())?;
    for (node, lease) in nodes.leases() {
        let past =
            lease.last_renewal.max(lease.mark.position) <= common.position && lease.renewed <= common.time;
        ensure(10, past && lease.lease_ms <= LEASE_MS_MAX, || format!("lease of node {node}"))?;
    }
    Ok(())
}

/// 11: the home and the holder of a service address are existing nodes.
fn service_addresses_belong_to_nodes(nodes: &Nodes) -> Checked {
    for (address, ServiceAddress { home, holder }) in nodes.service_addresses() {
        let known = nodes.records().contains_key(home) && nodes.records().contains_key(holder);
        ensure(11, known, || format!("address {address}"))?;
    }
    Ok(())
}

/// 12: queue positions are unique, and no agent is offered two callers at once.
fn queue_positions_and_offers_are_unique(calls: &Calls, queues: &Queues) -> Checked {
    let (mut positions, mut offers) = (BTreeSet::new(), BTreeSet::new());
    for call in calls.active().values() {
        let Some(queued) = &call.queued else { continue };
        let is_known = queues.has_assigned(queued.position) && positions.insert(queued.position);
        ensure(12, is_known, || format!("queue position {} of call {}", queued.position, call.id))?;
        let QueueStage::Offered(to) = &queued.stage else { continue };
        let is_ok = to.iter().all(|one| offers.insert((call.tenant, one)));
        ensure(12, is_ok, || format!("{to:?} are offered call {} and another call", call.id))?;
    }
    Ok(())
}

fn ensure(number: u8, is_ok: bool, what: impl FnOnce() -> String) -> Checked {
    if is_ok { Ok(()) } else { Err(InvariantViolation { number, what: what() }) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::Attempt;
    use crate::fixture::*;
    use crate::nodes::LeaseRecord;

    #[test]
    fn each_invariant_detects_its_violation() {
        let mut state = started();
        run(&mut state, propose(1, 80, bind("101", 1)));
        run(&mut state, propose(1, 81, create_call(1)));
        assert_eq!(state.check_invariants(), Ok(()));
        type Break = (u8, fn(&mut State));
        let breaks: [Break; 14] = [
            (1, |s| s.calls.edit().per_tenant.clear()),
            (1, |s| s.registrations.edit().per_entry.clear()),
            (2, |s| s.common.last_tenant = TenantId(0)),
            (3, |s| {
                let to = NumberTarget::Extension("9".into());
                s.common.put_resource(TenantId(1), Number { number: "+44".into(), to, ..Number::default() });
            }),
            (4, |s| drop(s.common.take_resource::<Extension>(TenantId(1), "101"))),
            (1, |s| s.calls.edit().by_sip_call_id.clear()),
            (5, |s| {
                s.calls.edit().legs.clear();
                s.rebuild_derived();
            }),
            (6, |s| s.calls.edit().active.get_mut(&CallId(1)).unwrap().owner = NodeId(9)),
            (7, |s| s.calls.edit().active.get_mut(&CallId(1)).unwrap().start = s.time.plus_ms(1)),
            (8, |s| s.nodes.edit().windows.get_mut(&NodeId(1)).unwrap().low_water = 1000),
            (9, |s| {
                let attempts = &mut s.calls.edit().active.get_mut(&CallId(1)).unwrap().attempts;
                attempts.insert(
                    ATTEMPTS_MAX + 1,
                    Attempt { start: ClusterTime(1000), ..attempt(ATTEMPTS_MAX + 1) },
                );
            }),
            (10, |s| {
                s.nodes.edit().leases.insert(NodeId(9), LeaseRecord::default());
            }),
            (10, |s| s.nodes.edit().leases.get_mut(&NodeId(1)).unwrap().mark.position = s.position + 1),
            (11, |s| {
                let address = ServiceAddress { home: NodeId(1), holder: NodeId(9) };
                s.nodes.edit().service_addresses.insert("192.0.2.1".parse().unwrap(), address);
            }),
        ];
        for (number, edit) in breaks {
            let mut broken = state.clone();
            edit(&mut broken);
            assert_eq!(broken.check_invariants().map_err(|b| b.number), Err(number));
        }
    }
}
