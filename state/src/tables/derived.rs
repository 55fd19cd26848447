//! The derived tables: kept in step by the only functions that touch the rows they come from, rebuilt after a
//! snapshot is read.

use std::sync::Arc;

use imbl::OrdMap;

use crate::command::Principal;
use crate::config::*;
use crate::ids::*;
use crate::money::Money;
use crate::records::*;
use crate::tables::{BindingRow, KeptReply, State, Usage};

macro_rules! all_resources {
    ($($number:tt $list:ident $type:ident,)*) => {
        impl State {
            fn rebuild_references(&mut self) {
                (self.claims, self.references, self.secrets) = (OrdMap::new(), OrdMap::new(), OrdMap::new());
                $(
                    for ((tenant, _), one) in &self.config.$list.clone() {
                        self.refer(*tenant, &**one);
                    }
                )*
            }

            /// Whether a tenant has this, or can use it.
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
    /// Gives its former self.
    pub(crate) fn put_resource<T: Listed>(&mut self, tenant: TenantId, now: T) -> Option<Arc<T>> {
        let former = self.take_resource::<T>(tenant, now.key());
        if T::IS_TENANT {
            self.tenants.insert(now.key().to_owned(), tenant);
        }
        self.refer(tenant, &now);
        T::rows_mut(&mut self.config).insert((tenant, now.key().to_owned()), Arc::new(now));
        former
    }

    pub(crate) fn take_resource<T: Listed>(&mut self, tenant: TenantId, key: &str) -> Option<Arc<T>> {
        let former = T::rows_mut(&mut self.config).remove(&(tenant, key.to_owned()))?;
        if T::IS_TENANT {
            self.tenants.remove(key);
        }
        if let Some(claim) = former.claim() {
            self.claims.remove(&(T::KIND, claim.to_owned()));
        }
        if let Some(hash) = former.secret_hash() {
            self.secrets.remove(&(hash, tenant, key.to_owned()));
        }
        for to in former.refers_to() {
            let by = Reference { kind: T::KIND, key: key.to_owned() };
            self.references.remove(&(to.kind.owner(tenant), to, by));
        }
        Some(former)
    }

    fn refer<T: Listed>(&mut self, tenant: TenantId, one: &T) {
        if let Some(claim) = one.claim() {
            self.claims.insert((T::KIND, claim.to_owned()), (tenant, one.key().to_owned()));
        }
        if let Some(hash) = one.secret_hash() {
            self.secrets.insert((hash, tenant, one.key().to_owned()), ());
        }
        for to in one.refers_to() {
            let by = Reference { kind: T::KIND, key: one.key().to_owned() };
            self.references.insert((to.kind.owner(tenant), to, by), ());
        }
    }

    pub(crate) fn put_binding(&mut self, row: BindingRow, binding: Binding) {
        let expires = binding.spec.expires;
        self.hold_more(self.holder_of(&binding.spec.flow));
        match self.bindings.insert(row.clone(), binding) {
            Some(former) => {
                self.hold_less(self.holder_of(&former.spec.flow));
                self.expiries.remove(&expiry(&row, former.spec.expires));
            }
            None => self.use_more(row.0, |usage| &mut usage.registrations),
        }
        self.expiries.insert(expiry(&row, expires), ());
    }

    pub(crate) fn take_binding(&mut self, row: &BindingRow) -> Option<Binding> {
        let binding = self.bindings.remove(row)?;
        self.expiries.remove(&expiry(row, binding.spec.expires));
        self.use_less(row.0, |usage| &mut usage.registrations);
        self.hold_less(self.holder_of(&binding.spec.flow));
        Some(binding)
    }

    fn hold_more(&mut self, node: NodeId) {
        let held = self.held.entry(node).or_default();
        *held = held.saturating_add(1);
    }

    fn hold_less(&mut self, node: NodeId) {
        let Some(held) = self.held.get_mut(&node) else { return };
        *held = held.saturating_sub(1);
        if *held == 0 {
            self.held.remove(&node);
        }
    }

    pub(crate) fn put_call(&mut self, call: Call) {
        let former = self.calls.get(&call.id).cloned();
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
        self.seats.extend(State::seat(&call).map(|seat| (seat, ())));
        self.taping.extend(State::taped(&call).map(|row| (row, ())));
        self.observing.extend(State::observes(&call).map(|row| (row, ())));
        if !is_same {
            former.iter().for_each(|former| self.make_less(former));
            self.make_more(&call);
        }
        self.calls.insert(call.id, call);
    }

    fn make_more(&mut self, call: &Call) {
        for maker in makers(call) {
            *self.made.entry((call.tenant, maker.to_owned())).or_default() += 1;
        }
    }

    fn make_less(&mut self, call: &Call) {
        for maker in makers(call) {
            let row = (call.tenant, maker.to_owned());
            let Some(made) = self.made.get_mut(&row) else { continue };
            *made = made.saturating_sub(1);
            if *made == 0 {
                self.made.remove(&row);
            }
        }
    }

    fn seat(call: &Call) -> Option<(TenantId, String, ClusterTime, CallId)> {
        call.seat.as_ref().map(|seat| (call.tenant, seat.room.clone(), seat.since, call.id))
    }

    fn observes(call: &Call) -> Option<(CallId, CallId)> {
        let observer = call.observes.as_ref().filter(|observer| !observer.took_over);
        observer.map(|observer| (observer.call, call.id))
    }

    fn taped(call: &Call) -> Option<(TenantId, CallId)> {
        call.tape.as_ref()?.since.map(|_| (call.tenant, call.id))
    }

    /// What else there is of a call.
    fn unseat(&mut self, call: &Call) {
        self.taping.remove(&(call.tenant, call.id));
        if let Some(row) = State::observes(call) {
            self.observing.remove(&row);
        }
        if let Some(seat) = State::seat(call) {
            self.seats.remove(&seat);
        }
    }

    /// Makes of a caller in a queue what the queue's agents and its other callers have to know.
    fn queue(&mut self, call: &Call) {
        let Some(queued) = &call.queued else { return };
        match &queued.stage {
            QueueStage::Waits => {
                self.waiting.insert((call.tenant, queued.queue.clone(), queued.place), call.id);
            }
            QueueStage::Offered(to) => {
                for one in to {
                    self.offers.insert((call.tenant, one.clone()), call.id);
                }
            }
            QueueStage::Served(..) | QueueStage::Over(_) => {}
        }
    }

    fn queue_no_more(&mut self, call: &Call) {
        let Some(queued) = &call.queued else { return };
        self.waiting.remove(&(call.tenant, queued.queue.clone(), queued.place));
        if let QueueStage::Offered(to) = &queued.stage {
            for one in to {
                self.offers.remove(&(call.tenant, one.clone()));
            }
        }
    }

    fn engage(&mut self, tenant: TenantId, leg: &LegRecord) {
        if leg.trunk.is_empty() {
            let legs = self.engaged.entry((tenant, leg.party.number.clone())).or_default();
            *legs = legs.saturating_add(1);
        }
    }

    fn disengage(&mut self, tenant: TenantId, leg: &LegRecord) {
        let row = (tenant, leg.party.number.clone());
        let Some(legs) = self.engaged.get_mut(&row).filter(|_| leg.trunk.is_empty()) else { return };
        *legs = legs.saturating_sub(1);
        if *legs == 0 {
            self.engaged.remove(&row);
        }
    }

    /// A leg of a call of this tenant.
    pub(crate) fn put_leg(&mut self, tenant: TenantId, leg: LegRecord) {
        let is_same = |former: &LegRecord| {
            let is_there = former.direction == leg.direction && former.trunk == leg.trunk;
            is_there && former.dialog.call_id == leg.dialog.call_id && former.party.number == leg.party.number
        };
        if !self.legs.get(&leg.id).is_some_and(is_same) {
            self.take_leg(tenant, leg.id);
            self.engage(tenant, &leg);
            if let Some(row) = caller(&leg) {
                self.callers.insert(row, ());
            }
            leg.trunk_in().into_iter().for_each(|trunk| self.carry_more(trunk));
        }
        self.legs.insert(leg.id, leg);
    }

    pub(crate) fn take_leg(&mut self, tenant: TenantId, id: LegId) {
        let Some(leg) = self.legs.remove(&id) else { return };
        self.disengage(tenant, &leg);
        if let Some(row) = caller(&leg) {
            self.callers.remove(&row);
        }
        leg.trunk_in().into_iter().for_each(|trunk| self.carry_less(trunk));
    }

    fn carry_more(&mut self, trunk: &str) {
        *self.carried.entry(trunk.to_owned()).or_default() += 1;
    }

    fn carry_less(&mut self, trunk: &str) {
        let Some(carried) = self.carried.get_mut(trunk) else { return };
        *carried = carried.saturating_sub(1);
        if *carried == 0 {
            self.carried.remove(trunk);
        }
    }

    /// Takes a call out, with its legs.
    pub(crate) fn take_call(&mut self, id: CallId) -> Option<Call> {
        let call = self.calls.remove(&id)?;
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

    pub(crate) fn put_key(&mut self, row: (Principal, String), kept: KeptReply) {
        self.key_expiries.insert((kept.expires, row.0.clone(), row.1.clone()), ());
        let of_node = usize::from(is_of_node(&row.0));
        if self.idempotency.insert(row, kept).is_none() {
            self.node_keys += of_node;
        }
    }

    /// Forgets a key whose time is over.
    pub(crate) fn take_key(&mut self, (expires, principal, key): (ClusterTime, Principal, String)) {
        let of_node = usize::from(is_of_node(&principal));
        self.key_expiries.remove(&(expires, principal.clone(), key.clone()));
        if self.idempotency.remove(&(principal, key)).is_some() {
            self.node_keys = self.node_keys.saturating_sub(of_node);
        }
    }

    /// Counts the money of a call, or counts it no longer.
    fn set_aside(&mut self, call: &Call, sign: i64) {
        let free_s = call.free_s();
        if free_s > 0 {
            let sum = &mut self.usage.entry(call.tenant).or_default().free_s;
            *sum = if sign > 0 { sum.saturating_add(free_s) } else { sum.saturating_sub(free_s) };
        }
        for (reseller, amount) in call.resale().filter(|(_, amount)| *amount != Money(0)) {
            let usage = self.usage.entry(reseller).or_default();
            usage.reserved = Money(usage.reserved.0.saturating_add(amount.0.saturating_mul(sign)));
            if *usage == Usage::default() {
                self.usage.remove(&reseller);
            }
        }
        for (payer, one) in call.payments().filter(|(_, one)| *one != Exposure::default()) {
            let usage = self.usage.entry(call.tenant).or_default();
            usage.reserved = Money(usage.reserved.0.saturating_add(one.reserved.0.saturating_mul(sign)));
            let row = (call.tenant, payer.to_owned(), call.initiator(payer));
            let sum = self.set_aside.remove(&row).unwrap_or_default().with(one, sign);
            if sum != Exposure::default() {
                self.set_aside.insert(row, sum);
            }
        }
    }

    fn use_more(&mut self, tenant: TenantId, of: impl Fn(&mut Usage) -> &mut u32) {
        let used = of(self.usage.entry(tenant).or_default());
        *used = used.saturating_add(1);
    }

    fn use_less(&mut self, tenant: TenantId, of: impl Fn(&mut Usage) -> &mut u32) {
        let Some(usage) = self.usage.get_mut(&tenant) else { return };
        let used = of(usage);
        *used = used.saturating_sub(1);
        if *usage == Usage::default() {
            self.usage.remove(&tenant);
        }
    }

    pub(crate) fn rebuild_derived(&mut self) {
        self.tenants = self.config.tenants.keys().map(|(id, name)| (name.clone(), *id)).collect();
        self.rebuild_references();
        self.expiries = self.bindings.iter().map(|(row, b)| (expiry(row, b.spec.expires), ())).collect();
        self.key_expiries =
            self.idempotency.iter().map(|((p, k), r)| ((r.expires, p.clone(), k.clone()), ())).collect();
        self.node_keys = self.idempotency.keys().filter(|(principal, _)| is_of_node(principal)).count();
        self.callers = self.legs.values().filter_map(caller).map(|row| (row, ())).collect();
        self.carried = OrdMap::new();
        for leg in self.legs.clone().values() {
            leg.trunk_in().into_iter().for_each(|trunk| self.carry_more(trunk));
        }
        self.engaged = OrdMap::new();
        (self.waiting, self.offers) = (OrdMap::new(), OrdMap::new());
        self.seats = self.calls.values().filter_map(State::seat).map(|seat| (seat, ())).collect();
        self.observing = self.calls.values().filter_map(State::observes).map(|row| (row, ())).collect();
        self.taping = self.calls.values().filter_map(State::taped).map(|row| (row, ())).collect();
        self.usage = OrdMap::new();
        self.made = OrdMap::new();
        self.set_aside = OrdMap::new();
        for call in self.calls.clone().values() {
            self.use_more(call.tenant, |usage| &mut usage.calls);
            self.set_aside(call, 1);
            self.queue(call);
            for leg in &call.legs {
                let leg = self.legs.get(leg).cloned();
                leg.iter().for_each(|leg| self.engage(call.tenant, leg));
            }
            self.make_more(call);
            call.trunks_out().for_each(|trunk| self.carry_more(trunk));
        }
        let bound: Vec<TenantId> = self.bindings.keys().map(|(tenant, ..)| *tenant).collect();
        for tenant in bound {
            self.use_more(tenant, |usage| &mut usage.registrations);
        }
        self.recount_held();
    }

    /// Each flow is counted at the node that it leads through.
    pub(crate) fn recount_held(&mut self) {
        self.held = OrdMap::new();
        for binding in self.bindings.clone().values() {
            self.hold_more(self.holder_of(&binding.spec.flow));
        }
    }
}

/// The extensions that make a call: who called, and who put somebody through to outside in it. None makes what comes from outside,
/// whatever number that shows.
fn makers(call: &Call) -> impl Iterator<Item = &str> {
    let is_made = call.direction != CallDirection::Inbound && !call.is_callback();
    let open = call.attempts.values().filter(|attempt| attempt.end.is_none());
    let leading = open.filter_map(|attempt| Some(attempt.by.as_ref()?.number.as_str()));
    // An extension's call that a callflow leads to outside is still one call.
    let is_led_out =
        call.direction == CallDirection::Internal && leading.clone().any(|by| by == call.from.number);
    (is_made && !is_led_out).then_some(call.from.number.as_str()).into_iter().chain(leading)
}

/// A caller's leg by its Call-ID.
fn caller(leg: &LegRecord) -> Option<(String, LegId)> {
    (leg.direction == LegDirection::In).then(|| (leg.dialog.call_id.clone(), leg.id))
}

fn expiry(row: &BindingRow, expires: ClusterTime) -> (ClusterTime, TenantId, String, BindingKey) {
    (expires, row.0, row.1.clone(), row.2.clone())
}

pub(crate) fn is_of_node(principal: &Principal) -> bool {
    match principal {
        Principal::Node(_) => true,
        Principal::Token(_) => false,
    }
}
