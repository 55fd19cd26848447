//! Stores calls and legs, and keeps the indexes and counters of the call tables in step.

use std::sync::Arc;

use super::{Attempt, Call, CallDirection, Calls, LegDirection, LegRecord};
use crate::ids::{CallId, LegId, TenantId};
use crate::registrations::Flow;
use crate::tables::{Counts, TextKey};
use crate::trunks::Trunks;

impl Calls {
    /// The number of a tenant's active calls.
    pub fn count_of(&self, tenant: TenantId) -> u32 {
        self.per_tenant.count(&tenant)
    }

    /// A tenant's active calls.
    pub fn of_tenant(&self, tenant: TenantId) -> impl Iterator<Item = &Call> {
        let rows = self.by_tenant.range((tenant, CallId(0))..=(tenant, CallId(u128::MAX)));
        rows.filter_map(|((_, id), ())| self.active.get(id))
    }

    /// Inserts a call, or replaces its `former` version. Only `State::put_call` also updates the other subjects.
    pub(crate) fn put(&mut self, trunks: &mut Trunks, former: Option<&Call>, call: Call) {
        if !former.is_some_and(|former| former.outbound_trunks().eq(call.outbound_trunks())) {
            former
                .into_iter()
                .flat_map(Call::outbound_trunks)
                .for_each(|trunk| trunks.release_channel(trunk));
            call.outbound_trunks().for_each(|trunk| trunks.occupy_channel(trunk));
        }
        if !former.is_some_and(|former| calling_extensions(former).eq(calling_extensions(&call))) {
            former.into_iter().flat_map(placed_keys).for_each(|row| self.per_extension.decrement(row));
            placed_keys(&call).for_each(|row| self.per_extension.increment(row));
        }
        if former.is_none() {
            self.per_tenant.increment(call.tenant);
            self.by_tenant.insert((call.tenant, call.id), ());
        }
        if let Some(row) = former.and_then(monitor_key) {
            self.monitors.remove(&row);
        }
        self.monitors.extend(monitor_key(&call).map(|row| (row, ())));
        if let Some(row) = former.and_then(forwarding_key) {
            self.forwarding.remove(&row);
        }
        self.forwarding.extend(forwarding_key(&call).map(|row| (row, ())));
        self.active.insert(call.id, call);
    }

    /// Removes a call and its legs. Only `State::take_call` also updates the other subjects.
    pub(crate) fn take(&mut self, trunks: &mut Trunks, id: CallId) -> Option<Call> {
        let call = self.active.remove(&id)?;
        for leg in &call.legs {
            self.take_leg(trunks, call.tenant, *leg);
        }
        call.outbound_trunks().for_each(|trunk| trunks.release_channel(trunk));
        if let Some(row) = monitor_key(&call) {
            self.monitors.remove(&row);
        }
        if let Some(row) = forwarding_key(&call) {
            self.forwarding.remove(&row);
        }
        self.per_tenant.decrement(call.tenant);
        self.by_tenant.remove(&(call.tenant, call.id));
        placed_keys(&call).for_each(|row| self.per_extension.decrement(row));
        Some(Arc::unwrap_or_clone(call))
    }

    /// Inserts or replaces a leg of one of the tenant's calls.
    pub(crate) fn put_leg(&mut self, trunks: &mut Trunks, tenant: TenantId, leg: LegRecord) {
        let is_same = |former: &LegRecord| {
            let is_same_route = former.direction == leg.direction
                && former.trunk == leg.trunk
                && former.forwarders() == leg.forwarders()
                && former.is_transfer_link() == leg.is_transfer_link();
            is_same_route
                && former.dialog.call_id == leg.dialog.call_id
                && former.party.number == leg.party.number
        };
        let same_as_former = self.legs.get(&leg.id).map(is_same);
        if same_as_former == Some(false) {
            self.take_leg(trunks, tenant, leg.id);
        }
        if same_as_former != Some(true) {
            self.index_leg(trunks, tenant, &leg);
        }
        self.legs.insert(leg.id, leg);
    }

    fn index_leg(&mut self, trunks: &mut Trunks, tenant: TenantId, leg: &LegRecord) {
        number_key(tenant, leg).into_iter().for_each(|row| self.legs_per_number.increment(row));
        link_key(tenant, leg).into_iter().for_each(|row| self.links_per_number.increment(row));
        self.by_sip_call_id.extend(call_id_key(leg).map(|row| (row, ())));
        forwarder_keys(tenant, leg).for_each(|row| self.forwarded_legs.increment(row));
        if is_counted_link(leg) {
            self.links.increment(tenant);
        }
        leg.inbound_trunk().into_iter().for_each(|trunk| trunks.occupy_channel(trunk));
    }

    pub(crate) fn take_leg(&mut self, trunks: &mut Trunks, tenant: TenantId, id: LegId) {
        let Some(leg) = self.legs.remove(&id) else { return };
        number_key(tenant, &leg).into_iter().for_each(|row| self.legs_per_number.decrement(row));
        link_key(tenant, &leg).into_iter().for_each(|row| self.links_per_number.decrement(row));
        forwarder_keys(tenant, &leg).for_each(|row| self.forwarded_legs.decrement(row));
        if is_counted_link(&leg) {
            self.links.decrement(tenant);
        }
        if let Some(row) = call_id_key(&leg) {
            self.by_sip_call_id.remove(&row);
        }
        leg.inbound_trunk().into_iter().for_each(|trunk| trunks.release_channel(trunk));
    }

    /// Rebuilds the indexes, and the trunks' channels in use.
    pub(crate) fn reindex(&mut self, trunks: &mut Trunks) {
        let (active, legs) = (self.active.clone(), self.legs.clone());
        let (last_callers, last_parties) = (self.last_callers.clone(), self.last_parties.clone());
        *self = Calls {
            active: active.clone(),
            legs: legs.clone(),
            last_callers,
            last_parties,
            tenures: self.tenures.clone(),
            ..Calls::default()
        };
        trunks.release_all_channels();
        for call in active.values() {
            self.per_tenant.increment(call.tenant);
            self.by_tenant.insert((call.tenant, call.id), ());
            placed_keys(call).for_each(|row| self.per_extension.increment(row));
            self.monitors.extend(monitor_key(call).map(|row| (row, ())));
            self.forwarding.extend(forwarding_key(call).map(|row| (row, ())));
            call.outbound_trunks().for_each(|trunk| trunks.occupy_channel(trunk));
            for leg in call.legs.iter().filter_map(|leg| legs.get(leg)) {
                self.index_leg(trunks, call.tenant, leg);
            }
        }
    }

    pub(crate) fn move_leg_to_flow(&mut self, id: LegId, flow: Flow) {
        if let Some(leg) = self.legs.get_mut(&id) {
            leg.flow = flow;
        }
    }

    /// Gives a name to the legs of a call's caller.
    pub(crate) fn name_callers_legs(&mut self, call: &Call, name: &str) {
        for leg in &call.legs {
            if let Some(leg) = self.legs.get_mut(leg).filter(|leg| leg.party == call.from) {
                name.clone_into(&mut leg.party.name);
            }
        }
    }
}

fn placed_keys(call: &Call) -> impl Iterator<Item = (TenantId, TextKey)> {
    calling_extensions(call).map(|extension| (call.tenant, TextKey::from(extension)))
}

fn number_key(tenant: TenantId, leg: &LegRecord) -> Option<(TenantId, TextKey)> {
    leg.is_own_party().then(|| (tenant, TextKey::from(leg.party.number.as_str())))
}

fn forwarder_keys(tenant: TenantId, leg: &LegRecord) -> impl Iterator<Item = (TenantId, TextKey)> {
    leg.forwarders().iter().map(move |number| (tenant, TextKey::from(number.as_str())))
}

/// A link is counted at the end that received the INVITE.
fn is_counted_link(leg: &LegRecord) -> bool {
    leg.direction == LegDirection::In && leg.is_transfer_link()
}

fn link_key(tenant: TenantId, leg: &LegRecord) -> Option<(TenantId, TextKey)> {
    leg.is_transfer_link().then(|| number_key(tenant, leg)).flatten()
}

pub(super) fn ringing_forwards(call: &Call) -> impl Iterator<Item = &Attempt> {
    call.attempts.values().filter(|one| one.by.is_some() && one.answer.is_none() && one.end.is_none())
}

fn forwarding_key(call: &Call) -> Option<(TenantId, CallId)> {
    ringing_forwards(call).next().map(|_| (call.tenant, call.id))
}

fn monitor_key(call: &Call) -> Option<(CallId, CallId)> {
    let monitor = call.monitor.as_ref().filter(|monitor| !monitor.took_over);
    monitor.map(|monitor| (monitor.call, call.id))
}

/// The extensions that a call counts against: the caller, and any extension that transferred or forwarded it to the
/// PSTN. An inbound caller never counts, whatever its caller ID.
fn calling_extensions(call: &Call) -> impl Iterator<Item = &str> {
    let is_exempt = call.is_callback() || super::paging::is_page(&call.scheduled_call);
    let is_placed = call.direction != CallDirection::Inbound && !is_exempt && !call.is_left_by_caller;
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
