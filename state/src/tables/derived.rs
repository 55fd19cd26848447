//! Maintains the derived tables (indexes and counters). Calls and legs change only through these functions, which keep
//! the derived rows in step. All derived tables are rebuilt after a snapshot is loaded.

use std::sync::Arc;

use imbl::OrdMap;

use crate::calls::{Call, CallDirection, LegDirection, LegRecord};
use crate::config::*;
use crate::config::{Kind, Reference};
use crate::ids::{CallId, LegId, TenantId};
use crate::nodes::is_node;
use crate::registrations::expiry;
use crate::tables::{State, TextKey};

macro_rules! all_resources {
    ($($number:tt $list:ident $type:ident,)*) => {
        impl State {
            fn rebuild_references(&mut self) {
                (self.index, self.tenants.tokens) = (ConfigIndex::default(), OrdMap::new());
                $(
                    for ((tenant, _), one) in &self.config.$list.clone() {
                        self.index_references(*tenant, &**one);
                    }
                )*
            }

            /// Whether a reference resolves to a resource that the tenant owns or can use.
            pub(crate) fn has(&self, tenant: TenantId, reference: &Reference) -> bool {
                match reference.kind {
                    $(Kind::$type => self.find::<$type>(reference.kind.owner(tenant), &reference.key).is_some(),)*
                }
            }
        }
    };
}

crate::for_each_resource!(all_resources);

impl State {
    pub(crate) fn put_call(&mut self, call: Call) {
        let former = self.calls.active.get_shared(&call.id);
        let former = former.as_deref();
        let is_same = former.is_some_and(|former| calling_extensions(former).eq(calling_extensions(&call)));
        if !former.is_some_and(|former| former.outbound_trunks().eq(call.outbound_trunks())) {
            former.into_iter().flat_map(Call::outbound_trunks).for_each(|trunk| self.release_channel(trunk));
            call.outbound_trunks().for_each(|trunk| self.occupy_channel(trunk));
        }
        if former.is_none() {
            self.increment_usage(call.tenant, |usage| &mut usage.calls);
        }
        former.into_iter().for_each(|former| self.update_reservations(former, -1));
        self.update_reservations(&call, 1);
        former.into_iter().for_each(|former| self.unindex_queued(former));
        self.index_queued(&call);
        former.into_iter().for_each(|former| self.unindex_call(former));
        self.conferences
            .participants
            .extend(State::participant_key(&call).map(|participant| (participant, ())));
        self.recordings.active.extend(State::recording_key(&call).map(|row| (row, ())));
        self.calls.monitors.extend(State::monitor_key(&call).map(|row| (row, ())));
        if !is_same {
            former.into_iter().for_each(|former| self.uncount_placed_call(former));
            self.count_placed_call(&call);
        }
        self.calls.active.insert(call.id, call);
    }

    fn count_placed_call(&mut self, call: &Call) {
        for extension in calling_extensions(call) {
            *self.calls.per_extension.entry((call.tenant, TextKey::from(extension))).or_default() += 1;
        }
    }

    fn uncount_placed_call(&mut self, call: &Call) {
        for extension in calling_extensions(call) {
            let row = (call.tenant, TextKey::from(extension));
            let Some(placed) = self.calls.per_extension.get_mut(&row) else { continue };
            *placed = placed.saturating_sub(1);
            if *placed == 0 {
                self.calls.per_extension.remove(&row);
            }
        }
    }

    fn monitor_key(call: &Call) -> Option<(CallId, CallId)> {
        let monitor = call.monitor.as_ref().filter(|monitor| !monitor.took_over);
        monitor.map(|monitor| (monitor.call, call.id))
    }

    /// Removes a call from the recording, monitoring and conference indexes.
    fn unindex_call(&mut self, call: &Call) {
        // Removing an absent key would still copy its tree nodes.
        if self.recordings.active.contains_key(&(call.tenant, call.id)) {
            self.recordings.active.remove(&(call.tenant, call.id));
        }
        if let Some(row) = State::monitor_key(call) {
            self.calls.monitors.remove(&row);
        }
        if let Some(participant) = State::participant_key(call) {
            self.conferences.participants.remove(&participant);
        }
    }

    fn count_leg(&mut self, tenant: TenantId, leg: &LegRecord) {
        if leg.is_own_party() {
            let row = (tenant, TextKey::from(leg.party.number.as_str()));
            let legs = self.calls.legs_per_number.entry(row).or_default();
            *legs = legs.saturating_add(1);
        }
    }

    fn uncount_leg(&mut self, tenant: TenantId, leg: &LegRecord) {
        if !leg.is_own_party() {
            return;
        }
        let row = (tenant, TextKey::from(leg.party.number.as_str()));
        let Some(legs) = self.calls.legs_per_number.get_mut(&row) else { return };
        *legs = legs.saturating_sub(1);
        if *legs == 0 {
            self.calls.legs_per_number.remove(&row);
        }
    }

    /// Inserts or replaces a leg of one of the tenant's calls.
    pub(crate) fn put_leg(&mut self, tenant: TenantId, leg: LegRecord) {
        let is_same = |former: &LegRecord| {
            let is_same_route = former.direction == leg.direction && former.trunk == leg.trunk;
            is_same_route
                && former.dialog.call_id == leg.dialog.call_id
                && former.party.number == leg.party.number
        };
        let same_as_former = self.calls.legs.get(&leg.id).map(is_same);
        if same_as_former == Some(false) {
            self.take_leg(tenant, leg.id);
        }
        if same_as_former != Some(true) {
            self.count_leg(tenant, &leg);
            if let Some(row) = call_id_key(&leg) {
                self.calls.by_sip_call_id.insert(row, ());
            }
            leg.inbound_trunk().into_iter().for_each(|trunk| self.occupy_channel(trunk));
        }
        self.calls.legs.insert(leg.id, leg);
    }

    pub(crate) fn take_leg(&mut self, tenant: TenantId, id: LegId) {
        let Some(leg) = self.calls.legs.remove(&id) else { return };
        self.uncount_leg(tenant, &leg);
        if let Some(row) = call_id_key(&leg) {
            self.calls.by_sip_call_id.remove(&row);
        }
        leg.inbound_trunk().into_iter().for_each(|trunk| self.release_channel(trunk));
    }

    /// Removes a call and its legs.
    pub(crate) fn take_call(&mut self, id: CallId) -> Option<Call> {
        let call = self.calls.active.remove(&id)?;
        for leg in &call.legs {
            self.take_leg(call.tenant, *leg);
        }
        call.outbound_trunks().for_each(|trunk| self.release_channel(trunk));
        self.update_reservations(&call, -1);
        self.unindex_queued(&call);
        self.unindex_call(&call);
        self.decrement_usage(call.tenant, |usage| &mut usage.calls);
        self.uncount_placed_call(&call);
        Some(Arc::unwrap_or_clone(call))
    }

    pub(crate) fn rebuild_derived(&mut self) {
        self.rebuild_phone_books();
        self.tenants.by_name = self.config.tenants.keys().map(|(id, name)| (name.clone(), *id)).collect();
        self.rebuild_references();
        self.registrations.expiries =
            self.registrations.bindings.iter().map(|(row, b)| (expiry(row, b.spec.expires), ())).collect();
        self.nodes.key_expiries = self
            .nodes
            .idempotency
            .iter()
            .map(|((p, k), r)| ((r.expires, p.clone(), k.clone()), ()))
            .collect();
        self.nodes.node_keys =
            self.nodes.idempotency.keys().filter(|(principal, _)| is_node(principal)).count();
        self.calls.by_sip_call_id =
            self.calls.legs.values().filter_map(call_id_key).map(|row| (row, ())).collect();
        self.trunks.channels_in_use = OrdMap::new();
        for leg in self.calls.legs.clone().values() {
            leg.inbound_trunk().into_iter().for_each(|trunk| self.occupy_channel(trunk));
        }
        self.calls.legs_per_number = OrdMap::new();
        (self.queues.waiting, self.queues.offers) = (OrdMap::new(), OrdMap::new());
        self.conferences.participants = self
            .calls
            .active
            .values()
            .filter_map(State::participant_key)
            .map(|participant| (participant, ()))
            .collect();
        self.calls.monitors =
            self.calls.active.values().filter_map(State::monitor_key).map(|row| (row, ())).collect();
        self.recordings.active =
            self.calls.active.values().filter_map(State::recording_key).map(|row| (row, ())).collect();
        self.tenants.usage = OrdMap::new();
        self.calls.per_extension = OrdMap::new();
        self.billing.reservations = OrdMap::new();
        for call in self.calls.active.clone().values() {
            self.increment_usage(call.tenant, |usage| &mut usage.calls);
            self.update_reservations(call, 1);
            self.index_queued(call);
            for leg in &call.legs {
                let leg = self.calls.legs.get(leg).cloned();
                leg.iter().for_each(|leg| self.count_leg(call.tenant, leg));
            }
            self.count_placed_call(call);
            call.outbound_trunks().for_each(|trunk| self.occupy_channel(trunk));
        }
        let bound: Vec<TenantId> = self.registrations.bindings.keys().map(|(tenant, ..)| *tenant).collect();
        for tenant in bound {
            self.increment_usage(tenant, |usage| &mut usage.registrations);
        }
        self.recount_bindings();
        self.integrations.sms.rebuild_derived();
    }
}

/// The extensions that a call counts against: the caller, and any extension that transferred or forwarded it to the
/// PSTN. An inbound caller never counts, whatever its caller ID.
fn calling_extensions(call: &Call) -> impl Iterator<Item = &str> {
    let is_placed = call.direction != CallDirection::Inbound && !call.is_callback();
    let open = call.attempts.values().filter(|attempt| attempt.end.is_none());
    let forwarders = open.filter_map(|attempt| Some(attempt.by.as_ref()?.number.as_str()));
    // If a call flow sends an extension's call to the PSTN, it still counts only once.
    let is_forwarded_out =
        call.direction == CallDirection::Internal && forwarders.clone().any(|by| by == call.from.number);
    (is_placed && !is_forwarded_out).then_some(call.from.number.as_str()).into_iter().chain(forwarders)
}

/// The row of an inbound leg in the Call-ID index.
fn call_id_key(leg: &LegRecord) -> Option<(TextKey, LegId)> {
    (leg.direction == LegDirection::In).then(|| (TextKey::from(leg.dialog.call_id.as_str()), leg.id))
}
