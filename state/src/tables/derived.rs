//! Maintains the derived tables (indexes and counters). Calls and legs change only through these functions, which keep
//! the derived rows in step. All derived tables are rebuilt after a snapshot is loaded.

use imbl::OrdMap;

use crate::calls::{Call, CallDirection, LegDirection, LegRecord};
use crate::config::*;
use crate::config::{Kind, Reference};
use crate::ids::{CallId, LegId, TenantId};
use crate::nodes::is_of_node;
use crate::registrations::expiry;
use crate::tables::State;

macro_rules! all_resources {
    ($($number:tt $list:ident $type:ident,)*) => {
        impl State {
            fn rebuild_references(&mut self) {
                (self.index, self.tenants.tokens) = (ConfigIndex::default(), OrdMap::new());
                $(
                    for ((tenant, _), one) in &self.config.$list.clone() {
                        self.refer(*tenant, &**one);
                    }
                )*
            }

            /// Whether a reference resolves to a resource that the tenant owns or can use.
            pub(crate) fn has(&self, tenant: TenantId, what: &Reference) -> bool {
                match what.kind {
                    $(Kind::$type => self.find::<$type>(what.kind.owner(tenant), &what.key).is_some(),)*
                }
            }
        }
    };
}

crate::for_each_resource!(all_resources);

impl State {
    pub(crate) fn put_call(&mut self, call: Call) {
        let former = self.calls.active.get(&call.id).cloned();
        let is_same = former.as_ref().is_some_and(|former| makers(former).eq(makers(&call)));
        if !former.as_ref().is_some_and(|former| former.trunks_out().eq(call.trunks_out())) {
            former.iter().flat_map(Call::trunks_out).for_each(|trunk| self.carry_less(trunk));
            call.trunks_out().for_each(|trunk| self.carry_more(trunk));
        }
        if former.is_none() {
            self.use_more(call.tenant, |usage| &mut usage.calls);
        }
        former.iter().for_each(|former| self.set_aside(former, -1));
        self.set_aside(&call, 1);
        former.iter().for_each(|former| self.queue_no_more(former));
        self.queue(&call);
        former.iter().for_each(|former| self.unseat(former));
        self.conferences.participants.extend(State::seat(&call).map(|seat| (seat, ())));
        self.recordings.active.extend(State::taped(&call).map(|row| (row, ())));
        self.calls.monitors.extend(State::observes(&call).map(|row| (row, ())));
        if !is_same {
            former.iter().for_each(|former| self.make_less(former));
            self.make_more(&call);
        }
        self.calls.active.insert(call.id, call);
    }

    fn make_more(&mut self, call: &Call) {
        for maker in makers(call) {
            *self.calls.per_extension.entry((call.tenant, maker.to_owned())).or_default() += 1;
        }
    }

    fn make_less(&mut self, call: &Call) {
        for maker in makers(call) {
            let row = (call.tenant, maker.to_owned());
            let Some(made) = self.calls.per_extension.get_mut(&row) else { continue };
            *made = made.saturating_sub(1);
            if *made == 0 {
                self.calls.per_extension.remove(&row);
            }
        }
    }

    fn observes(call: &Call) -> Option<(CallId, CallId)> {
        let observer = call.observes.as_ref().filter(|observer| !observer.took_over);
        observer.map(|observer| (observer.call, call.id))
    }

    /// Removes a call from the recording, monitoring and conference indexes.
    fn unseat(&mut self, call: &Call) {
        self.recordings.active.remove(&(call.tenant, call.id));
        if let Some(row) = State::observes(call) {
            self.calls.monitors.remove(&row);
        }
        if let Some(seat) = State::seat(call) {
            self.conferences.participants.remove(&seat);
        }
    }

    fn engage(&mut self, tenant: TenantId, leg: &LegRecord) {
        if leg.trunk.is_empty() {
            let legs = self.calls.legs_per_number.entry((tenant, leg.party.number.clone())).or_default();
            *legs = legs.saturating_add(1);
        }
    }

    fn disengage(&mut self, tenant: TenantId, leg: &LegRecord) {
        let row = (tenant, leg.party.number.clone());
        let Some(legs) = self.calls.legs_per_number.get_mut(&row).filter(|_| leg.trunk.is_empty()) else {
            return;
        };
        *legs = legs.saturating_sub(1);
        if *legs == 0 {
            self.calls.legs_per_number.remove(&row);
        }
    }

    /// Inserts or replaces a leg of one of the tenant's calls.
    pub(crate) fn put_leg(&mut self, tenant: TenantId, leg: LegRecord) {
        let is_same = |former: &LegRecord| {
            let is_there = former.direction == leg.direction && former.trunk == leg.trunk;
            is_there && former.dialog.call_id == leg.dialog.call_id && former.party.number == leg.party.number
        };
        if !self.calls.legs.get(&leg.id).is_some_and(is_same) {
            self.take_leg(tenant, leg.id);
            self.engage(tenant, &leg);
            if let Some(row) = caller(&leg) {
                self.calls.by_sip_call_id.insert(row, ());
            }
            leg.trunk_in().into_iter().for_each(|trunk| self.carry_more(trunk));
        }
        self.calls.legs.insert(leg.id, leg);
    }

    pub(crate) fn take_leg(&mut self, tenant: TenantId, id: LegId) {
        let Some(leg) = self.calls.legs.remove(&id) else { return };
        self.disengage(tenant, &leg);
        if let Some(row) = caller(&leg) {
            self.calls.by_sip_call_id.remove(&row);
        }
        leg.trunk_in().into_iter().for_each(|trunk| self.carry_less(trunk));
    }

    /// Removes a call and its legs.
    pub(crate) fn take_call(&mut self, id: CallId) -> Option<Call> {
        let call = self.calls.active.remove(&id)?;
        for leg in &call.legs {
            self.take_leg(call.tenant, *leg);
        }
        call.trunks_out().for_each(|trunk| self.carry_less(trunk));
        self.set_aside(&call, -1);
        self.queue_no_more(&call);
        self.unseat(&call);
        self.use_less(call.tenant, |usage| &mut usage.calls);
        self.make_less(&call);
        Some(call)
    }

    pub(crate) fn rebuild_derived(&mut self) {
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
            self.nodes.idempotency.keys().filter(|(principal, _)| is_of_node(principal)).count();
        self.calls.by_sip_call_id =
            self.calls.legs.values().filter_map(caller).map(|row| (row, ())).collect();
        self.trunks.channels_in_use = OrdMap::new();
        for leg in self.calls.legs.clone().values() {
            leg.trunk_in().into_iter().for_each(|trunk| self.carry_more(trunk));
        }
        self.calls.legs_per_number = OrdMap::new();
        (self.queues.waiting, self.queues.offers) = (OrdMap::new(), OrdMap::new());
        self.conferences.participants =
            self.calls.active.values().filter_map(State::seat).map(|seat| (seat, ())).collect();
        self.calls.monitors =
            self.calls.active.values().filter_map(State::observes).map(|row| (row, ())).collect();
        self.recordings.active =
            self.calls.active.values().filter_map(State::taped).map(|row| (row, ())).collect();
        self.tenants.usage = OrdMap::new();
        self.calls.per_extension = OrdMap::new();
        self.billing.reservations = OrdMap::new();
        for call in self.calls.active.clone().values() {
            self.use_more(call.tenant, |usage| &mut usage.calls);
            self.set_aside(call, 1);
            self.queue(call);
            for leg in &call.legs {
                let leg = self.calls.legs.get(leg).cloned();
                leg.iter().for_each(|leg| self.engage(call.tenant, leg));
            }
            self.make_more(call);
            call.trunks_out().for_each(|trunk| self.carry_more(trunk));
        }
        let bound: Vec<TenantId> = self.registrations.bindings.keys().map(|(tenant, ..)| *tenant).collect();
        for tenant in bound {
            self.use_more(tenant, |usage| &mut usage.registrations);
        }
        self.recount_held();
    }
}

/// The extensions that a call counts against: the caller, and any extension that transferred or forwarded it to the
/// PSTN. An inbound caller never counts, whatever its caller ID.
fn makers(call: &Call) -> impl Iterator<Item = &str> {
    let is_made = call.direction != CallDirection::Inbound && !call.is_callback();
    let open = call.attempts.values().filter(|attempt| attempt.end.is_none());
    let leading = open.filter_map(|attempt| Some(attempt.by.as_ref()?.number.as_str()));
    // If a call flow sends an extension's call to the PSTN, it still counts only once.
    let is_led_out =
        call.direction == CallDirection::Internal && leading.clone().any(|by| by == call.from.number);
    (is_made && !is_led_out).then_some(call.from.number.as_str()).into_iter().chain(leading)
}

/// The row of an inbound leg in the Call-ID index.
fn caller(leg: &LegRecord) -> Option<(String, LegId)> {
    (leg.direction == LegDirection::In).then(|| (leg.dialog.call_id.clone(), leg.id))
}
