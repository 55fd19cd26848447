//! BLF (busy lamp field, RFC 4235), presence (RFC 3856) and subscribed MWI (RFC 3842): decides which subscriptions need
//! a NOTIFY. `notify` builds it.
//!
//! Subscriptions are replicated, so any node can serve them. The phone's flow node sends the NOTIFY or, while that node
//! is down, the live full node with the lowest ID.

pub(crate) mod bodies;
mod notify;
mod orphans;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use imbl::ordmap::DiffItem;
use tandem_state::config::{EventPackage, Extension, Subscription};
use tandem_state::{Call, LegDirection, LegId, LegRecord, NodeId, Party, Role, State, TenantId};

use crate::features::{linked_calls, settings};
use crate::presence::{feature_keys, mwi};
use crate::routing::feature_codes;

pub(crate) use notify::contact;
pub use notify::{Notify, NotifyParams, build_notify};
pub use orphans::Orphans;

/// A tenant and an extension number.
pub type ExtensionKey = (TenantId, String);

/// The ringing and connected legs of each extension, derived from the replicated state. Tracked only while there are
/// subscriptions.
#[derive(Debug, Default)]
pub struct BusyExtensions {
    before: Option<Arc<State>>,
    legs: BTreeMap<ExtensionKey, BTreeSet<LegId>>,
    orphans: Vec<Orphans>,
}

impl BusyExtensions {
    /// Advances to a new view. Returns the subscriptions, as tenant and ID, that may need a NOTIFY.
    pub fn follow(&mut self, now: &Arc<State>) -> BTreeSet<(TenantId, String)> {
        if now.config().watches.is_empty() {
            *self = BusyExtensions::default();
            return BTreeSet::new();
        }
        let before = self.before.replace(Arc::clone(now)).unwrap_or_default();
        self.orphans.extend(Orphans::between(&before, now));
        let busy = self.changed(&before, now).into_iter().map(|extension_key| (extension_key, false));
        let messages = mwi::Mailboxes::of(now)
            .changed_since(&mwi::Mailboxes::of(&before))
            .into_iter()
            .map(|extension_key| (extension_key, true));
        let affected = busy.chain(messages).flat_map(|(extension_key, messages)| {
            let subscriptions = subscriptions_to(now, &extension_key).filter(|subscription| {
                subscription.code().is_empty()
                    && subscription.package != EventPackage::Features
                    && (subscription.package == EventPackage::Messages) == messages
            });
            subscriptions
                .map(|subscription| (extension_key.0, subscription.id().to_owned()))
                .collect::<Vec<_>>()
        });
        affected
            .chain(changed_feature_codes(&before, now))
            .chain(crate::features::night_mode::changed_subscriptions(&before, now))
            .chain(changed_code_tables(&before, now))
            .chain(changed_reachability(&before, now))
            .chain(feature_keys::changed(&before, now))
            .chain(changed_parking_slots(&before, now))
            .chain(of_moved_tenants(&before, now))
            .chain(of_reconnected_phones(&before, now))
            .collect()
    }

    /// One pass for each loss of nodes that [`BusyExtensions::follow`] has seen since the last call.
    pub fn take_orphans(&mut self) -> Vec<Orphans> {
        std::mem::take(&mut self.orphans)
    }

    /// The extensions whose call, registration or DND state has changed.
    fn changed(&mut self, before: &State, now: &State) -> BTreeSet<ExtensionKey> {
        let (mut changed, mut renamed) = (BTreeSet::new(), Vec::new());
        for item in before.calls.legs().diff(now.calls.legs()) {
            let (old, new) = match item {
                DiffItem::Add(_, leg) => (None, Some(leg)),
                DiffItem::Remove(_, leg) => (Some(leg), None),
                DiffItem::Update { old: (_, old), new: (_, new) } => (Some(old), Some(new)),
            };
            if old.map(blf_fields) == new.map(blf_fields) {
                continue;
            }
            let call = old.and(new).and_then(|leg| now.calls.active().get(&leg.call));
            renamed.extend(call.into_iter().flat_map(|call| call.legs.iter().copied()));
            if let Some((extension_key, leg)) = old.and_then(|leg| Some((party(before, leg)?, leg.id))) {
                let is_free = self.legs.get_mut(&extension_key).is_some_and(|legs| {
                    legs.remove(&leg);
                    legs.is_empty()
                });
                if is_free {
                    self.legs.remove(&extension_key);
                }
                changed.insert(extension_key);
            }
            if let Some((extension_key, leg)) = new.and_then(|leg| Some((party(now, leg)?, leg.id))) {
                self.legs.entry(extension_key.clone()).or_default().insert(leg);
                changed.insert(extension_key);
            }
        }
        let bound =
            before.registrations.bindings().diff(now.registrations.bindings()).filter_map(
                |item| match item {
                    DiffItem::Add(row, _) | DiffItem::Remove(row, _) => Some((row.0, row.1.clone())),
                    DiffItem::Update { .. } => None,
                },
            );
        changed.extend(bound);
        if !before.config().extensions.ptr_eq(&now.config().extensions) {
            let quiet = |one: &Extension| one.is_dnd(now.time, "");
            // A calendar event has already ended when its time is cleared.
            let differ = |old: &Extension, new: &Extension| {
                quiet(old) != quiet(new) || old.busy_until != new.busy_until
            };
            let items = before.config().extensions.diff(&now.config().extensions);
            changed.extend(items.filter_map(|item| match item {
                DiffItem::Update { old: (_, old), new: (row, new) } if differ(old, new) => Some(row.clone()),
                _ => None,
            }));
        }
        // A leg's state and its peer also change with the rest of its call.
        let calls = before.calls.active().diff(now.calls.active()).filter_map(|item| match item {
            DiffItem::Update { new: (_, call), .. } => Some(call),
            DiffItem::Add(..) | DiffItem::Remove(..) => None,
        });
        let legs = calls.flat_map(|call| &call.legs).chain(&renamed);
        let pairs = legs.filter_map(|leg| before.calls.legs().get(leg).zip(now.calls.legs().get(leg)));
        let differing = pairs.filter(|(old, new)| shown(before, old) != shown(now, new));
        changed.extend(differing.filter_map(|(_, leg)| party(now, leg)));
        changed
    }

    /// The legs of an extension's phones.
    fn legs<'a>(
        &'a self,
        state: &'a State,
        extension_key: &ExtensionKey,
    ) -> impl Iterator<Item = &'a LegRecord> {
        self.legs.get(extension_key).into_iter().flatten().filter_map(|leg| state.calls.legs().get(leg))
    }
}

/// Whether a call can reach the extension: at a registered phone, a sleeping one, or in Teams.
fn is_reachable(state: &State, tenant: TenantId, number: &str) -> bool {
    state.push.reachable_since(&state.common, &state.registrations, tenant, number).is_some()
}

/// The key of a changed row.
fn key_of<'a, K, V>(item: DiffItem<'a, 'a, K, V>) -> &'a K {
    match item {
        DiffItem::Add(key, _) | DiffItem::Remove(key, _) | DiffItem::Update { new: (key, _), .. } => key,
    }
}

/// The presence subscriptions to extensions that have gained or lost a push binding or Teams.
fn changed_reachability(before: &State, now: &State) -> Vec<(TenantId, String)> {
    let pushed =
        before.push.bindings().diff(now.push.bindings()).map(key_of).map(|row| (row.0, row.1.clone()));
    let edited = before.config().extensions.diff(&now.config().extensions).map(key_of).cloned();
    let mut extensions: BTreeSet<ExtensionKey> = pushed.chain(edited).collect();
    if !before.config().trunks.ptr_eq(&now.config().trunks) {
        let watched = now.config().watches.iter().filter(|(_, one)| one.package == EventPackage::Presence);
        extensions.extend(watched.map(|((tenant, _), one)| (*tenant, one.of().to_owned())));
    }
    extensions.retain(|(tenant, number)| {
        is_reachable(before, *tenant, number) != is_reachable(now, *tenant, number)
    });
    let affected = extensions.iter().flat_map(|extension_key| {
        let subscriptions =
            subscriptions_to(now, extension_key).filter(|one| one.package == EventPackage::Presence);
        subscriptions.map(move |one| (extension_key.0, one.id().to_owned()))
    });
    affected.collect()
}

/// The subscriptions to feature codes whose BLF state has changed.
fn changed_feature_codes(before: &State, now: &State) -> Vec<(TenantId, String)> {
    fn row<'a, V>(item: DiffItem<'a, 'a, ExtensionKey, V>) -> (&'a ExtensionKey, &'a V) {
        match item {
            DiffItem::Add(key, value)
            | DiffItem::Remove(key, value)
            | DiffItem::Update { new: (key, value), .. } => (key, value),
        }
    }
    let extensions =
        before.config().extensions.diff(&now.config().extensions).map(|item| row(item).0.clone());
    let agents = before.queues.agents().diff(now.queues.agents()).map(|item| row(item).0.clone());
    let members =
        before.ring_groups.logouts().diff(now.ring_groups.logouts()).map(|item| row(item).0.clone());
    let woken = before.config().appointments.diff(&now.config().appointments).map(row);
    let woken = woken.map(|((tenant, _), one)| (*tenant, one.calls.clone()));
    let affected = extensions.chain(agents).chain(members).chain(woken).flat_map(|extension_key| {
        let is_lit = |state, subscription: &Subscription| {
            settings::blf_state(state, extension_key.0, &extension_key.1, subscription.code())
        };
        let subscriptions = subscriptions_to(now, &extension_key)
            .filter(|subscription| is_lit(before, subscription) != is_lit(now, subscription));
        subscriptions.map(|subscription| (extension_key.0, subscription.id().to_owned())).collect::<Vec<_>>()
    });
    affected.collect()
}

/// The subscriptions to feature codes in the tenants whose table of codes has changed.
fn changed_code_tables(before: &State, now: &State) -> Vec<(TenantId, String)> {
    let tenants = before.config().tenants.diff(&now.config().tenants).filter_map(|item| match item {
        DiffItem::Update { old: (_, old), new: (row, new) } if old.feature_codes != new.feature_codes => {
            Some(row.0)
        }
        _ => None,
    });
    let affected = tenants.flat_map(|tenant| {
        let subscriptions = now.all_of::<Subscription>(tenant).filter(|one| !one.code().is_empty());
        subscriptions.map(move |one| (tenant, one.id().to_owned()))
    });
    affected.collect()
}

/// The subscriptions of the tenants that another cluster has just taken over.
fn of_moved_tenants(before: &State, now: &State) -> Vec<(TenantId, String)> {
    let changed = before.config().tenants.diff(&now.config().tenants).map(|item| key_of(item).0);
    let moved = changed.filter(|tenant| now.has_moved(*tenant) && !before.has_moved(*tenant));
    moved
        .flat_map(|tenant| now.all_of::<Subscription>(tenant).map(move |one| (tenant, one.id().to_owned())))
        .collect()
}

/// The subscriptions of the phones that have a new connection. A NOTIFY may have found none since their last one.
fn of_reconnected_phones(before: &State, now: &State) -> Vec<(TenantId, String)> {
    let changes = before.registrations.bindings().diff(now.registrations.bindings());
    let connected = changes.filter_map(|item| match item {
        DiffItem::Add(_, new) => Some(&new.spec),
        DiffItem::Update { old: (_, old), new: (_, new) } => {
            (old.spec.flow != new.spec.flow).then_some(&new.spec)
        }
        DiffItem::Remove(..) => None,
    });
    let mut found = Vec::new();
    for phone in connected.filter(|phone| phone.flow.is_connection()) {
        let own = now.subscriptions_with(phone.tenant, &phone.number).filter(|one| one.by() == phone.number);
        found.extend(own.map(|one| (phone.tenant, one.id().to_owned())));
    }
    found
}

/// The subscriptions to parking slots that have become occupied or free.
fn changed_parking_slots(before: &State, now: &State) -> Vec<(TenantId, String)> {
    fn slot(call: &Call) -> Option<(TenantId, &str)> {
        Some((call.tenant, feature_codes::slot_of(call)?))
    }
    let changed = before.calls.active().diff(now.calls.active()).flat_map(|item| match item {
        DiffItem::Add(_, call) | DiffItem::Remove(_, call) => [slot(call), None],
        DiffItem::Update { old: (_, old), new: (_, new) } if slot(old) != slot(new) => [slot(old), slot(new)],
        DiffItem::Update { .. } => [None, None],
    });
    let subscriptions = changed.flatten().flat_map(|(tenant, slot)| {
        let rows =
            now.config().watches.range((tenant, String::new())..).take_while(move |(row, _)| row.0 == tenant);
        rows.filter(move |(_, one)| feature_codes::dialled_slot(now, tenant, one.code()) == Some(slot))
            .map(|(row, _)| row.clone())
    });
    subscriptions.collect()
}

/// The parts of a leg that BLF shows.
fn blf_fields(leg: &LegRecord) -> (&str, bool, bool) {
    (&leg.party.number, leg.answered.is_some(), linked_calls::is_loopback_flow(&leg.flow))
}

/// Whether the leg is connected to another party or to a call flow.
fn is_connected(state: &State, leg: &LegRecord) -> bool {
    let has_called = leg.direction == LegDirection::In;
    leg.answered.is_some()
        || (has_called && state.calls.active().get(&leg.call).is_some_and(|call| call.answer.is_some()))
}

/// The parts of a leg's BLF state that come from the rest of its call.
fn shown<'a>(state: &'a State, leg: &LegRecord) -> (bool, Option<&'a Party>) {
    (is_connected(state, leg), state.calls.peer_party(leg))
}

/// The extension whose phone is on this leg. A link only stands for a party whose own leg is in another call.
fn party(state: &State, leg: &LegRecord) -> Option<ExtensionKey> {
    let call = state.calls.active().get(&leg.call).filter(|_| !linked_calls::is_loopback_flow(&leg.flow))?;
    Some((call.tenant, leg.party.number.clone()))
}

/// The subscriptions to an extension.
pub(super) fn subscriptions_to<'a>(
    state: &'a State,
    extension_key: &'a ExtensionKey,
) -> impl Iterator<Item = &'a Subscription> {
    state.subscriptions_with(extension_key.0, &extension_key.1).filter(|one| one.of() == extension_key.1)
}

/// The live full node with the lowest ID.
pub fn first_live_node(state: &State) -> Option<NodeId> {
    let full = state
        .nodes
        .records()
        .values()
        .filter(|node| node.role == Role::Full && !state.nodes.is_down(node.id));
    full.map(|node| node.id).min()
}

#[cfg(test)]
mod tests {
    use super::notify::binding_of;
    use super::*;
    use crate::fixture::{self, apply};
    use tandem_state::config::ConfigChange;
    use tandem_state::config::SubscriptionFields;
    use tandem_state::{CallEpoch, CallId, ClusterTime, Command, Flow, NewBinding};

    fn subscription(of: &str) -> Subscription {
        Subscription::from(SubscriptionFields {
            id: "w1".into(),
            by: "101".into(),
            of: of.into(),
            contact: "sip:101@192.0.2.1".into(),
            call_id: "s1".into(),
            remote: "<sip:101@acme.example>;tag=p".into(),
            local: format!("<sip:{of}@acme.example>"),
            since: ClusterTime(1_000),
            until: ClusterTime(61_000),
            ..Default::default()
        })
    }

    fn state_with_subscription(of: &str) -> State {
        let mut state = fixture::state();
        let put = ConfigChange::put("acme".to_owned(), subscription(of));
        apply(&mut state, 1_000, Command::Configure { changes: vec![put] });
        let binding = NewBinding { expires: ClusterTime(99_000), ..fixture::binding() };
        apply(
            &mut state,
            1_000,
            Command::Bind { node_epoch: tandem_state::NodeEpoch(1), binding, replaces: None },
        );
        state
    }

    #[test]
    fn the_start_and_the_end_of_a_calendar_event_are_notified() {
        let (mut busy, mut state) = (BusyExtensions::default(), state_with_subscription("101"));
        state.common.apply_version = 3;
        for (now, until) in [(2_000, 10_000), (12_000, 0)] {
            let calendar =
                serde_json::from_value(serde_json::json!({"url": "https://calendar.example/a.ics"}));
            let own = state.extension(TenantId(1), "101").unwrap().clone();
            let own = Extension { calendar: calendar.unwrap(), busy_until: ClusterTime(until), ..own };
            state.common.time = ClusterTime(now);
            busy.follow(&Arc::new(state.clone()));
            apply(&mut state, now, Command::Configure { changes: vec![ConfigChange::put("acme", own)] });
            let affected = busy.follow(&Arc::new(state.clone()));
            assert_eq!(affected, BTreeSet::from([(TenantId(1), "w1".to_owned())]), "at {now}");
        }
    }

    #[test]
    fn blf_shows_an_extension_busy_during_a_call_and_idle_after_it() {
        let mut busy = BusyExtensions::default();
        let free = Arc::new(state_with_subscription("101"));
        busy.follow(&free);
        let mut talking = (*free).clone();
        fixture::add_call(&mut talking, CallId(1), LegId(7), NodeId(1), CallEpoch(1));
        let talking = Arc::new(talking);
        let node = fixture::Node::default();
        let notify_body = |busy: &BusyExtensions, state: &State| {
            let ctx = node.context(state, 2_000);
            let params = NotifyParams {
                expires: ClusterTime(61_000),
                tenant: TenantId(1),
                subscription: &subscription("101"),
                subscribe_flow: None,
                cseq: 5,
                version: 4,
            };
            let notify = build_notify(&ctx, busy, params, "Tandem").unwrap();
            notify.message.body_text().unwrap().to_owned()
        };
        let affected = BTreeSet::from([(TenantId(1), "w1".to_owned())]);
        assert_eq!(busy.follow(&talking), affected);
        assert!(
            notify_body(&busy, &talking).contains("<state>early</state>"),
            "{}",
            notify_body(&busy, &talking)
        );
        let mut answered = (*talking).clone();
        answered.calls.edit().active.get_mut(&CallId(1)).unwrap().answer = Some(ClusterTime(2));
        answered.calls.edit().legs.get_mut(&LegId(7)).unwrap().direction = LegDirection::In;
        let answered = Arc::new(answered);
        assert_eq!(busy.follow(&answered), affected, "the caller is connected");
        assert!(
            notify_body(&busy, &answered).contains("<state>confirmed</state>"),
            "{}",
            notify_body(&busy, &answered)
        );
        assert_eq!(busy.follow(&free), affected);
        assert!(
            notify_body(&busy, &free).contains("<state>terminated</state>"),
            "{}",
            notify_body(&busy, &free)
        );
        assert_eq!(busy.follow(&free), BTreeSet::new());
    }

    #[test]
    fn the_subscriptions_of_a_lost_nodes_phones_are_found_later_and_in_slices() {
        let (mut busy, mut state) = (BusyExtensions::default(), state_with_subscription("102"));
        // Extension 102 has no phone.
        for nth in 2..=150 {
            let by = if nth == 99 { "102" } else { "101" };
            let one = Subscription::from(SubscriptionFields {
                id: format!("w{nth}"),
                by: by.into(),
                ..subscription("102").to_fields()
            });
            apply(&mut state, 1_000, Command::Configure { changes: vec![ConfigChange::put("acme", one)] });
        }
        busy.follow(&Arc::new(state.clone()));
        assert!(busy.take_orphans().is_empty());

        state.nodes.edit().leases.clear();
        assert_eq!(busy.follow(&Arc::new(state.clone())), BTreeSet::new());
        let mut orphans = busy.take_orphans().pop().unwrap();
        let slices: Vec<usize> =
            std::iter::from_fn(|| orphans.next_slice(&state)).map(|found| found.len()).collect();
        assert_eq!(slices, [100, 49]);
        assert!(busy.take_orphans().is_empty());
    }

    #[test]
    fn a_notify_follows_the_subscriptions_own_path_unless_the_same_phone_has_registered() {
        use tandem_state::registrations::SubscriptionPath;
        let state = state_with_subscription("102");
        let (own, edge) =
            (Flow { remote: "198.51.100.2:5060".parse().unwrap(), ..fixture::flow(0) }, "<sip:edge;lr>");
        let registered = fixture::binding().flow;
        for (by, source, routes, is_registered, flow) in [
            ("102", &own, vec![], false, &own),
            ("101", &own, vec![], false, &own),
            ("101", &own, vec![], true, &registered),
            ("101", &own, vec![edge.to_owned()], true, &own),
            ("101", &registered, vec![edge.to_owned()], true, &registered),
        ] {
            let path = Some(Box::new(SubscriptionPath {
                flow: source.clone(),
                routes: routes.clone(),
                is_registered,
            }));
            let one = Subscription::from(SubscriptionFields {
                by: by.into(),
                source: source.remote.ip().to_string(),
                path,
                ..subscription("102").to_fields()
            });
            assert_eq!(notify::way_to(&state, TenantId(1), &one), Some((flow, &routes[..])), "{one:?}");
        }
    }

    #[test]
    fn of_two_phones_with_one_contact_the_subscriber_is_notified() {
        let mut state = state_with_subscription("102");
        let flow = Flow { remote: "198.51.100.2:5060".parse().unwrap(), ..fixture::flow(0) };
        let key = tandem_state::BindingKey::Contact("sip:101@192.0.2.1 #2".into());
        let binding = NewBinding { key, flow, ..fixture::binding() };
        apply(
            &mut state,
            1_000,
            Command::Bind { node_epoch: tandem_state::NodeEpoch(1), binding, replaces: None },
        );
        for source in ["192.0.2.1", "198.51.100.2"] {
            let subscription = Subscription::from(SubscriptionFields {
                source: source.into(),
                ..subscription("102").to_fields()
            });
            let found = binding_of(&state, TenantId(1), &subscription).unwrap();
            assert_eq!(found.spec.flow.remote.ip().to_string(), source);
        }
    }

    #[test]
    fn presence_shows_an_extension_with_a_sleeping_phone_as_available() {
        use tandem_state::push::{PushAction, PushAddress};
        let mut state = crate::registrar::push::tests::state();
        let subscription = Subscription::from(SubscriptionFields {
            package: EventPackage::Presence,
            ..subscription("102").to_fields()
        });
        let (node_epoch, binding) = (tandem_state::NodeEpoch(1), fixture::binding());
        apply(
            &mut state,
            1_000,
            Command::Configure { changes: vec![ConfigChange::put("acme", subscription.clone())] },
        );
        apply(&mut state, 1_000, Command::Bind { node_epoch, binding, replaces: None });
        let (mut busy, node) = (BusyExtensions::default(), fixture::Node::default());
        busy.follow(&Arc::new(state.clone()));
        let address = PushAddress { service: "web".into(), token: "t".into(), keys: String::new() };
        let sleeper = Box::new(NewBinding { number: "102".into(), ..fixture::binding() });
        let forget = PushAction::Forget(TenantId(1), "102".into(), address.clone());
        for (action, status) in [(PushAction::Register(sleeper, address), "open"), (forget, "closed")] {
            apply(&mut state, 1_000, action.into());
            assert_eq!(
                busy.follow(&Arc::new(state.clone())),
                BTreeSet::from([(TenantId(1), "w1".to_owned())])
            );
            let params = NotifyParams {
                expires: ClusterTime(61_000),
                tenant: TenantId(1),
                subscription: &subscription,
                subscribe_flow: None,
                cseq: 5,
                version: 4,
            };
            let notify = build_notify(&node.context(&state, 2_000), &busy, params, "Tandem").unwrap();
            assert!(notify.message.body_text().unwrap().contains(&format!("<basic>{status}</basic>")));
        }
    }
}
