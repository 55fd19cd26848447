//! BLF (busy lamp field, RFC 4235), presence (RFC 3856) and subscribed MWI (RFC 3842): decides which subscriptions need
//! a NOTIFY (RFC 6665), and builds it.
//!
//! Subscriptions are replicated, so any node can serve them. The phone's flow node sends the NOTIFY or, while that node
//! is down, the live full node with the lowest ID.

pub(crate) mod bodies;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use imbl::ordmap::DiffItem;
use tandem_sip::build::RequestBuilder;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::uri::Uri;
use tandem_state::config::{Extension, Kind, Package, Reference, Watch};
use tandem_state::{Binding, Flow, LegDirection, LegId, LegRecord, NodeId, Role, State, TenantId};

use crate::context::Known;
use crate::endpoint::dialog::DialogId;
use crate::endpoint::transport::in_sip;
use crate::features::settings;
use crate::presence::mwi;
use crate::routing;

/// A tenant and an extension number.
pub type Who = (TenantId, String);

/// The ringing and connected legs of each extension, derived from the replicated state. Tracked only while there are
/// subscriptions.
#[derive(Debug, Default)]
pub struct Busy {
    before: Option<Arc<State>>,
    legs: BTreeMap<Who, BTreeSet<LegId>>,
}

impl Busy {
    /// Advances to a new view. Returns the subscriptions, as tenant and ID, that may need a NOTIFY.
    pub fn follow(&mut self, now: &Arc<State>) -> BTreeSet<(TenantId, String)> {
        if now.config.watches.is_empty() {
            *self = Busy::default();
            return BTreeSet::new();
        }
        let before = self.before.replace(Arc::clone(now)).unwrap_or_default();
        let busy = self.changed(&before, now).into_iter().map(|who| (who, false));
        let messages =
            mwi::changed(&before.config.messages, &now.config.messages).into_iter().map(|who| (who, true));
        let told = busy.chain(messages).flat_map(|(who, messages)| {
            let watches = watches_of(now, &who)
                .filter(|watch| watch.code.is_empty() && (watch.package == Package::Messages) == messages);
            watches.map(|watch| (who.0, watch.id.clone())).collect::<Vec<_>>()
        });
        told.chain(switched(&before, now)).chain(bereft(&before, now)).collect()
    }

    /// The extensions whose call, registration or DND state has changed.
    fn changed(&mut self, before: &State, now: &State) -> BTreeSet<Who> {
        let mut changed = BTreeSet::new();
        for item in before.calls.legs.diff(&now.calls.legs) {
            let (old, new) = match item {
                DiffItem::Add(_, leg) => (None, Some(leg)),
                DiffItem::Remove(_, leg) => (Some(leg), None),
                DiffItem::Update { old: (_, old), new: (_, new) } => (Some(old), Some(new)),
            };
            if old.map(shown) == new.map(shown) {
                continue;
            }
            if let Some((who, leg)) = old.and_then(|leg| Some((party(before, leg)?, leg.id))) {
                let is_free = self.legs.get_mut(&who).is_some_and(|legs| {
                    legs.remove(&leg);
                    legs.is_empty()
                });
                if is_free {
                    self.legs.remove(&who);
                }
                changed.insert(who);
            }
            if let Some((who, leg)) = new.and_then(|leg| Some((party(now, leg)?, leg.id))) {
                self.legs.entry(who.clone()).or_default().insert(leg);
                changed.insert(who);
            }
        }
        let bound =
            before.registrations.bindings.diff(&now.registrations.bindings).filter_map(|item| match item {
                DiffItem::Add(row, _) | DiffItem::Remove(row, _) => Some((row.0, row.1.clone())),
                DiffItem::Update { .. } => None,
            });
        changed.extend(bound);
        if !before.config.extensions.ptr_eq(&now.config.extensions) {
            let quiet = |one: &Extension| one.is_quiet(now.time, "");
            let items = before.config.extensions.diff(&now.config.extensions);
            changed.extend(items.filter_map(|item| match item {
                DiffItem::Update { old: (_, old), new: (row, new) } if quiet(old) != quiet(new) => {
                    Some(row.clone())
                }
                _ => None,
            }));
        }
        // A caller is connected as soon as the call is answered, even if the caller's own leg is unchanged.
        let answered = before.calls.active.diff(&now.calls.active).filter_map(|item| match item {
            DiffItem::Update { old: (_, old), new: (_, new) }
                if old.answer.is_none() && new.answer.is_some() =>
            {
                Some(new)
            }
            _ => None,
        });
        changed.extend(answered.map(|call| (call.tenant, call.from.number.clone())));
        changed
    }

    /// The legs of an extension's phones.
    fn legs<'a>(&'a self, state: &'a State, who: &Who) -> impl Iterator<Item = &'a LegRecord> {
        self.legs.get(who).into_iter().flatten().filter_map(|leg| state.calls.legs.get(leg))
    }
}

/// The subscriptions to feature codes whose BLF state has changed.
fn switched(before: &State, now: &State) -> Vec<(TenantId, String)> {
    fn row<'a, V>(item: DiffItem<'a, 'a, Who, V>) -> (&'a Who, &'a V) {
        match item {
            DiffItem::Add(key, value)
            | DiffItem::Remove(key, value)
            | DiffItem::Update { new: (key, value), .. } => (key, value),
        }
    }
    let extensions = before.config.extensions.diff(&now.config.extensions).map(|item| row(item).0.clone());
    let agents = before.queues.agents.diff(&now.queues.agents).map(|item| row(item).0.clone());
    let woken = before.config.appointments.diff(&now.config.appointments).map(row);
    let woken = woken.map(|((tenant, _), one)| (*tenant, one.calls.clone()));
    let told = extensions.chain(agents).chain(woken).flat_map(|who| {
        let is_lit = |state, watch: &Watch| settings::is_lit(state, who.0, &who.1, &watch.code);
        let watches = watches_of(now, &who).filter(|watch| is_lit(before, watch) != is_lit(now, watch));
        watches.map(|watch| (who.0, watch.id.clone())).collect::<Vec<_>>()
    });
    told.collect()
}

/// The subscriptions of phones whose flow node has just gone down. That node may have left NOTIFYs unsent.
fn bereft(before: &State, now: &State) -> Vec<(TenantId, String)> {
    let is_lost = |node: &NodeId| now.is_down(*node) && !before.is_down(*node);
    let lost: Vec<NodeId> = now.nodes.records.keys().copied().filter(is_lost).collect();
    if lost.is_empty() {
        return Vec::new();
    }
    let is_there = |tenant: TenantId, watch: &Watch| {
        binding_of(now, tenant, watch)
            .is_some_and(|binding| lost.contains(&now.holder_of(&binding.spec.flow)))
    };
    let watches = now.config.watches.iter().filter(|((tenant, _), watch)| is_there(*tenant, watch));
    watches.map(|(row, _)| row.clone()).collect()
}

/// The parts of a leg that BLF shows.
fn shown(leg: &LegRecord) -> (&str, bool) {
    (&leg.party.number, leg.answered.is_some())
}

/// Whether the leg is connected to another party or to a call flow.
fn talks(state: &State, leg: &LegRecord) -> bool {
    let has_called = leg.direction == LegDirection::In;
    leg.answered.is_some()
        || (has_called && state.calls.active.get(&leg.call).is_some_and(|call| call.answer.is_some()))
}

fn party(state: &State, leg: &LegRecord) -> Option<Who> {
    Some((state.calls.active.get(&leg.call)?.tenant, leg.party.number.clone()))
}

/// The subscriptions to an extension.
fn watches_of<'a>(state: &'a State, who: &'a Who) -> impl Iterator<Item = &'a Watch> {
    let own = Reference { kind: Kind::Extension, key: who.1.clone() };
    let by = state.referring_to(who.0, &own).filter(|by| by.kind == Kind::Watch);
    by.filter_map(|by| state.find::<Watch>(who.0, &by.key)).filter(|watch| watch.of == who.1)
}

/// A NOTIFY and the flow to send it on.
#[derive(Debug, Clone, PartialEq)]
pub struct Notice {
    pub message: Message,
    pub flow: Flow,
}

/// The parameters for one NOTIFY.
#[derive(Debug, Clone, Copy)]
pub struct Word<'a> {
    pub tenant: TenantId,
    pub watch: &'a Watch,
    /// The flow of the SUBSCRIBE, if one triggered this NOTIFY.
    pub asked_by: Option<&'a Flow>,
    /// Must be higher than the CSeq of the previous NOTIFY.
    pub cseq: u32,
}

/// Builds the next NOTIFY. `None` if another node must send it, or if the phone is not registered.
pub fn notice(known: &Known<'_>, busy: &Busy, word: Word<'_>, product: &str) -> Option<Notice> {
    let Word { tenant, watch, asked_by, cseq } = word;
    let (view, now) = (known.view, known.now.cluster);
    let binding = binding_of(view, tenant, watch)?;
    let flow = asked_by.cloned().or_else(|| flow_from(known, binding))?;
    let sent_by = routing::sent_by(view, &flow);
    let domain = &view.tenant(tenant)?.domain;
    let left_s = watch.until.since_ms(now) / 1_000;
    let state = match left_s {
        0 => "terminated;reason=timeout".to_owned(),
        left_s => format!("active;expires={left_s}"),
    };
    let who = (tenant, watch.of.clone());
    let is_quiet =
        view.extension(tenant, &watch.of).is_some_and(|extension| extension.is_quiet(view.time, ""));
    let (event, kind, body) = match watch.package {
        Package::Dialog => {
            let is_lit = settings::is_lit(view, tenant, &watch.of, &watch.code);
            let shown = is_lit.map_or((watch.of.as_str(), is_quiet), |is_lit| (&watch.code, is_lit));
            let legs = busy.legs(view, &who).filter(|_| is_lit.is_none());
            ("dialog", "application/dialog-info+xml", bodies::dialogs(view, domain, shown, cseq, legs))
        }
        Package::Presence => {
            let is_there = view.bindings_of(tenant, &watch.of).next().is_some();
            let talks = busy.legs(view, &who).any(|leg| talks(view, leg));
            (
                "presence",
                "application/pidf+xml",
                bodies::presence(domain, &watch.of, is_there && !is_quiet, talks),
            )
        }
        Package::Messages => (
            "message-summary",
            "application/simple-message-summary",
            bodies::messages(view, tenant, domain, &watch.of),
        ),
    };
    // A fresh dialog ID of this node makes the branch unique.
    let branch = DialogId::from(known.draw_leg()).branch(cseq, "");
    let request = RequestBuilder::new(Method::Notify, &watch.contact).via(
        in_sip(flow.transport).name(),
        &sent_by,
        &branch,
    );
    let request = binding.spec.path.iter().fold(request, |request, hop| request.header(Header::Route, hop));
    let local = format!("{};tag={}", watch.local, watch.id);
    let message = request
        .max_forwards(70)
        .dialog_headers(&local, &watch.remote, &watch.call_id, cseq)
        .header(Header::Contact, &format!("<sip:{}@{sent_by}>", watch.of))
        .header(Header::Event, event)
        .header(Header::SubscriptionState, &state)
        .header(Header::UserAgent, product)
        .body(kind, body.into_bytes())
        .build()
        .ok()?;
    Some(Notice { message, flow })
}

/// The subscriber's binding: the one whose Contact has the same host and port, or else the extension's latest.
fn binding_of<'a>(state: &'a State, tenant: TenantId, watch: &Watch) -> Option<&'a Binding> {
    let place = |uri: &str| Uri::parse(uri).ok().map(|uri| (uri.host.to_ascii_lowercase(), uri.port));
    let there = place(&watch.contact);
    let bound = || state.bindings_of(tenant, &watch.by);
    let same = bound().find(|binding| there.is_some() && place(&binding.spec.contact) == there);
    same.or_else(|| bound().max_by_key(|binding| binding.revision))
}

/// The flow to the phone, if this node is responsible for notifying it.
fn flow_from(known: &Known<'_>, binding: &Binding) -> Option<Flow> {
    let (view, flow) = (known.view, &binding.spec.flow);
    let holder = view.holder_of(flow);
    match view.is_down(holder) {
        false => (holder == known.node()).then(|| flow.clone()),
        true if first_up(view) == Some(known.node()) => routing::instead(known.here, flow),
        true => None,
    }
}

/// The live full node with the lowest ID.
fn first_up(state: &State) -> Option<NodeId> {
    let full = state.nodes.records.values().filter(|node| node.role == Role::Full && !state.is_down(node.id));
    full.map(|node| node.id).min()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{self, apply};
    use tandem_state::config::ConfigChange;
    use tandem_state::{CallEpoch, CallId, ClusterTime, Command, NewBinding};

    fn watch(of: &str) -> Watch {
        Watch {
            id: "w1".into(),
            by: "101".into(),
            of: of.into(),
            contact: "sip:101@192.0.2.1".into(),
            call_id: "s1".into(),
            remote: "<sip:101@acme.example>;tag=p".into(),
            local: format!("<sip:{of}@acme.example>"),
            since: ClusterTime(1_000),
            until: ClusterTime(61_000),
            ..Watch::default()
        }
    }

    fn watched(of: &str) -> State {
        let mut state = fixture::state();
        let put = ConfigChange::put("acme".to_owned(), watch(of));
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
    fn whoever_talks_is_shown_busy_and_whoever_has_hung_up_free() {
        let mut busy = Busy::default();
        let free = Arc::new(watched("101"));
        busy.follow(&free);
        let mut talking = (*free).clone();
        fixture::add_call(&mut talking, CallId(1), LegId(7), NodeId(1), CallEpoch(1));
        let talking = Arc::new(talking);
        let node = fixture::Node::default();
        let said = |busy: &Busy, state: &State| {
            let known = node.known(state, 2_000);
            let word = Word { tenant: TenantId(1), watch: &watch("101"), asked_by: None, cseq: 5 };
            let notice = notice(&known, busy, word, "Tandem").unwrap();
            notice.message.body_text().unwrap().to_owned()
        };
        let told = BTreeSet::from([(TenantId(1), "w1".to_owned())]);
        assert_eq!(busy.follow(&talking), told);
        assert!(said(&busy, &talking).contains("<state>early</state>"), "{}", said(&busy, &talking));
        let mut answered = (*talking).clone();
        answered.calls.active.get_mut(&CallId(1)).unwrap().answer = Some(ClusterTime(2));
        answered.calls.legs.get_mut(&LegId(7)).unwrap().direction = LegDirection::In;
        let answered = Arc::new(answered);
        assert_eq!(busy.follow(&answered), told, "the caller is connected");
        assert!(said(&busy, &answered).contains("<state>confirmed</state>"), "{}", said(&busy, &answered));
        assert_eq!(busy.follow(&free), told);
        assert!(said(&busy, &free).contains("<state>terminated</state>"), "{}", said(&busy, &free));
        assert_eq!(busy.follow(&free), BTreeSet::new());
    }
}
