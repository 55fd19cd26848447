//! The share of calls that fail on the provider's side, that are refused, or that have no audio: for the cluster, and
//! for each node, trunk and pair of them. An alert names the narrowest of these that explains most of the harm.

mod failure;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use tandem_state::alerts::log::{EMERGENCY_CALL, Threshold};
use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::config::Trunk;
use tandem_state::emergency::calls::describe;
use tandem_state::{CallDirection, CallId, Cdr, ClusterTime, NodeId, State, TenantId};

use self::failure::{Blame, Failure};
use super::{age_ms, most_frequent};

/// The calls of the last minute are judged. If those are fewer than [`CALLS_MIN`], earlier ones are added.
const RECENT_MS: u64 = 60_000;
const CALLS_MIN: usize = 10;
const AGE_MAX_MS: u64 = 600_000;
/// The most calls that are kept for a pair of a node and a trunk.
const KEPT_MAX: usize = 200;
/// Beside its [`Threshold`], an alert needs harmed calls between this many different parties.
const PARTIES_MIN: u32 = 3;
/// A scope explains the harm if it has this share of the harmed calls of the worst scope.
const EXPLAINS_PERCENT: usize = 80;
/// Refusals that a tenant can cause raise an alert only if they hit this share of the calls, and this many tenants.
const REFUSED_PERCENT: usize = 50;
const REFUSED_TENANTS_MIN: usize = 3;

#[derive(Default)]
pub(super) struct RecentCalls {
    /// The ended calls by node and trunk, oldest first. The trunk is empty for a call that used none.
    ended: BTreeMap<(NodeId, Arc<str>), VecDeque<Ended>>,
    /// The scopes of the last alerts.
    raised: Vec<(Measure, Option<NodeId>, Option<Arc<str>>)>,
}

#[derive(Debug, Clone, Copy)]
struct Ended {
    at: ClusterTime,
    tenant: TenantId,
    /// A hash, so that redials count once.
    parties: u64,
    is_answered: bool,
    is_outbound: bool,
    /// Set for an emergency call without audio.
    emergency: Option<CallId>,
    failure: Option<Failure>,
    /// The code of a media fault that leaves a party without audio.
    silence: Option<&'static str>,
}

impl Ended {
    /// The last answered attempt, or else the last one, decides.
    fn of(state: &State, last: &Cdr) -> Ended {
        let mut parties = DefaultHasher::new();
        // Many callers fail at one unplugged phone, so the caller counts only in calls to the PSTN.
        let caller =
            (last.direction == CallDirection::Outbound || last.answer.is_some()).then_some(&last.from.number);
        (last.tenant.0, caller, &last.to.number).hash(&mut parties);
        let is_silence = |code: &&str| {
            ["no_rtp", "rtp_not_received", "private_sdp_address", "sip_alg", "srtp_mismatch"].contains(code)
        };
        let silence = last
            .faults
            .iter()
            .map(|fault| fault.finding.code())
            .find(is_silence)
            .filter(|_| last.answer.is_some());
        Ended {
            at: state.time,
            tenant: last.tenant,
            parties: parties.finish(),
            is_answered: last.answer.is_some(),
            is_outbound: last.direction == CallDirection::Outbound,
            emergency: (silence.is_some() && state.is_emergency(last.tenant, &last.to.number))
                .then_some(last.call),
            failure: Failure::of(state, last),
            silence,
        }
    }
}

/// A node, a trunk, both, or with neither the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Scope<'a> {
    node: Option<NodeId>,
    trunk: Option<&'a str>,
}

impl Scope<'_> {
    const CLUSTER: Scope<'static> = Scope { node: None, trunk: None };

    fn has(self, (node, trunk): &(NodeId, Arc<str>)) -> bool {
        self.node.is_none_or(|own| own == *node) && self.trunk.is_none_or(|own| own == &**trunk)
    }

    /// The alert's subject and resource type, and the words for a message.
    fn names(self, state: &State) -> (String, &'static str, String) {
        match (self.node.map(|node| state.nodes.node_name(node)), self.trunk) {
            (None, None) => ("cluster".to_owned(), "", "of the cluster".to_owned()),
            (Some(node), None) => (node.clone(), "node", format!("at node {node}")),
            (None, Some(trunk)) => (trunk.to_owned(), "trunk", format!("over trunk {trunk}")),
            (Some(node), Some(trunk)) => {
                (format!("{node}/{trunk}"), "", format!("at node {node} over trunk {trunk}"))
            }
        }
    }
}

/// A share of the calls.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Measure {
    Failed(Among),
    Refused(Among),
    Silent,
}

/// Outbound calls are also judged by themselves, because inbound and internal calls can outnumber them.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Among {
    All,
    Outbound,
}

impl Measure {
    /// The measures of each kind of alert. The first that explains a scope's harm raises the alert.
    const BY_KIND: [&[Measure]; 2] = [
        &[
            Measure::Failed(Among::All),
            Measure::Failed(Among::Outbound),
            Measure::Refused(Among::All),
            Measure::Refused(Among::Outbound),
        ],
        &[Measure::Silent],
    ];

    fn kind(self) -> AlertKind {
        if self == Measure::Silent { AlertKind::CallsSilent } else { AlertKind::CallsFailing }
    }

    fn counts(self, call: &Ended) -> bool {
        match self {
            Measure::Failed(among) | Measure::Refused(among) => among == Among::All || call.is_outbound,
            Measure::Silent => call.is_answered,
        }
    }

    fn is_harmed(self, call: &Ended) -> bool {
        let blame = call.failure.map(|failure| failure.blame);
        match self {
            Measure::Failed(_) => blame.is_some_and(|blame| blame != Blame::Tenant),
            Measure::Refused(_) => blame == Some(Blame::Tenant),
            Measure::Silent => call.silence.is_some(),
        }
    }

    fn is_high(self, threshold: Threshold, calls: &[&Ended]) -> bool {
        let harmed = || calls.iter().filter(|call| self.is_harmed(call));
        let parties: BTreeSet<u64> = harmed().map(|call| call.parties).collect();
        threshold.is_reached(harmed().count(), calls.len())
            && parties.len() as u64 >= u64::from(threshold.count.min(PARTIES_MIN))
    }

    /// The harm is one tenant's own if the others' calls work, or if wrong numbers could explain it.
    fn is_alarming(self, state: &State, calls: &[&Ended]) -> bool {
        let threshold = state.alert_log.threshold(self.kind());
        let harmed = || calls.iter().filter(|call| self.is_harmed(call));
        if let Measure::Refused(_) = self {
            let tenants: BTreeSet<TenantId> = harmed().map(|call| call.tenant).collect();
            return self.is_high(threshold, calls)
                && harmed().count() * 100 > calls.len() * REFUSED_PERCENT
                && tenants.len() >= state.config().tenants.len().clamp(1, REFUSED_TENANTS_MIN);
        }
        let worst = most_frequent(harmed().map(|call| call.tenant));
        let others: Vec<&Ended> = calls.iter().copied().filter(|call| Some(call.tenant) != worst).collect();
        let is_certain = |call: &&Ended| {
            self == Measure::Silent || call.failure.is_none_or(|one| one.blame != Blame::Unclear)
        };
        let certain: Vec<&Ended> = calls.iter().copied().filter(is_certain).collect();
        let others_suffer = threshold
            .is_share_reached(others.iter().filter(|call| self.is_harmed(call)).count(), others.len());
        self.is_high(threshold, &others) || (others_suffer && self.is_high(threshold, &certain))
    }

    fn alert(self, state: &State, scope: Scope<'_>, calls: &[&Ended]) -> Alert {
        let (subject, resource, place) = scope.names(state);
        let (harmed, all) = (calls.iter().filter(|call| self.is_harmed(call)).count(), calls.len());
        let message = match self {
            Measure::Failed(among) | Measure::Refused(among) => {
                let which = if among == Among::Outbound { "outbound calls" } else { "calls" };
                let failures =
                    calls.iter().filter(|call| self.is_harmed(call)).filter_map(|call| call.failure);
                let failure = most_frequent(failures);
                let cause = failure.map_or("", |failure| failure.cause);
                let status = failure
                    .and_then(|failure| failure.status)
                    .map(|status| format!(", with SIP status {status}"));
                let status = status.unwrap_or_default();
                format!(
                    "{harmed} of the last {all} {which} {place} have failed. The most frequent cause is `{cause}`{status}."
                )
            }
            Measure::Silent => {
                let fault = most_frequent(calls.iter().filter_map(|call| call.silence)).unwrap_or_default();
                format!(
                    "{harmed} of the last {all} answered calls {place} had no audio. The most frequent media fault is `{fault}`."
                )
            }
        };
        Alert { resource: resource.to_owned(), ..Alert::critical(self.kind(), &subject, message) }
    }
}

impl RecentCalls {
    /// Adds a call, given all its CDRs. A tenant's own trunk is that tenant's to repair.
    pub(super) fn add(&mut self, state: &State, cdrs: &[&Cdr]) {
        let Some(last) = cdrs.iter().max_by_key(|cdr| cdr.answer.is_some()) else { return };
        let call = Ended::of(state, last);
        let is_tenants =
            state.find::<Trunk>(TenantId::PROVIDER, &last.trunk).is_some_and(|trunk| trunk.tenant.is_some());
        if (!is_tenants && last.tenant != TenantId::PROVIDER) || call.emergency.is_some() {
            self.push((last.node, last.trunk.as_str().into()), call);
        }
    }

    fn push(&mut self, pair: (NodeId, Arc<str>), call: Ended) {
        let calls = self.ended.entry(pair).or_default();
        if calls.len() >= KEPT_MAX {
            // The alert for a silent emergency call must outlast a busy minute.
            calls.remove(calls.iter().position(|call| call.emergency.is_none()).unwrap_or(0));
        }
        calls.push_back(call);
    }

    pub(super) fn alerts(&mut self, state: &State, now: ClusterTime) -> Vec<Alert> {
        self.ended.retain(|_, calls| {
            calls.retain(|call| age_ms(now, call.at) < AGE_MAX_MS);
            !calls.is_empty()
        });
        self.forget_repaired(state, now);
        let (mut alerts, mut raised) = (Vec::from_iter(self.silent_emergency_calls(state)), Vec::new());
        for measures in Measure::BY_KIND {
            let mut explained = Vec::new();
            for measure in measures.iter().copied() {
                while let Some((scope, calls)) = self.next_scope(state, measure, now, &explained) {
                    alerts.push(measure.alert(state, scope, &calls));
                    explained.push(scope);
                    raised.push((measure, scope.node, scope.trunk.map(Arc::from)));
                }
            }
        }
        self.raised = raised;
        alerts
    }

    /// Once a scope works again, its earlier harm must not count against a quieter scope that shares those calls.
    fn forget_repaired(&mut self, state: &State, now: ClusterTime) {
        for (measure, node, trunk) in self.raised.clone() {
            let scope = Scope { node, trunk: trunk.as_deref() };
            if measure.is_alarming(state, &self.judged(measure, now, scope, &[])) {
                continue;
            }
            let stays = |call: &Ended| {
                !measure.is_harmed(call) || call.emergency.is_some() || age_ms(now, call.at) < RECENT_MS
            };
            let own = self.ended.iter_mut().filter(|(pair, _)| scope.has(pair));
            own.for_each(|(_, calls)| calls.retain(stays));
        }
    }

    fn silent_emergency_calls(&self, state: &State) -> impl Iterator<Item = Alert> {
        let pairs = self.ended.iter().filter_map(|((node, _), calls)| {
            Some((node, calls.iter().rfind(|call| call.emergency.is_some())?))
        });
        pairs.map(|(node, call)| {
            let (node, tenant) = (state.nodes.node_name(*node), state.tenant_name(call.tenant));
            let fault = call.silence.unwrap_or_default();
            let stored = call.emergency.and_then(|id| state.emergency.calls().get(call.tenant, id));
            let caller = stored.map(|stored| format!(" {}", describe(state, stored, "was answered.")));
            let message = format!(
                "An emergency call of {tenant} at node {node} had no audio. Its media fault is `{fault}`.{}",
                caller.unwrap_or_default()
            );
            Alert {
                resource: EMERGENCY_CALL.to_owned(),
                ..Alert::critical(AlertKind::CallsSilent, &node, message)
            }
            .since(call.at)
            .of(call.tenant)
        })
    }

    /// Like [`RecentCalls::worst_scope`]. But a second fault beside that of an open alert is none of the whole cluster.
    fn next_scope(
        &self,
        state: &State,
        measure: Measure,
        now: ClusterTime,
        explained: &[Scope<'_>],
    ) -> Option<(Scope<'_>, Vec<&Ended>)> {
        let worst = self.worst_scope(state, measure, now, explained)?;
        let open = self.raised.iter().filter(|(of, ..)| *of == measure && worst.0 == Scope::CLUSTER);
        let open = open.map(|(_, node, trunk)| Scope { node: *node, trunk: trunk.as_deref() });
        let leaves_one_fault = |scope: &Scope<'_>| {
            let rest = self.worst_scope(state, measure, now, &[explained, &[*scope]].concat());
            let spares_calls = |other| {
                !self.judged(measure, now, Scope::CLUSTER, &[explained, &[*scope, other]].concat()).is_empty()
            };
            !explained.contains(scope) && rest.is_none_or(|(other, _)| spares_calls(other))
        };
        let mut open =
            open.filter(leaves_one_fault).map(|scope| (scope, self.judged(measure, now, scope, explained)));
        open.find(|(_, calls)| measure.is_alarming(state, calls)).or(Some(worst))
    }

    /// The calls by which a scope is judged, apart from those that are explained.
    fn judged(
        &self,
        measure: Measure,
        now: ClusterTime,
        scope: Scope<'_>,
        explained: &[Scope<'_>],
    ) -> Vec<&Ended> {
        let is_own = |pair| scope.has(pair) && !explained.iter().any(|other| other.has(pair));
        let own = self.ended.iter().filter(|(pair, _)| is_own(pair)).flat_map(|(_, calls)| calls);
        newest(own.filter(|call| measure.counts(call)).collect(), now)
    }

    /// The alarming scope among the calls that are not explained yet: of those with most harm, the one with fewest calls.
    fn worst_scope(
        &self,
        state: &State,
        measure: Measure,
        now: ClusterTime,
        explained: &[Scope<'_>],
    ) -> Option<(Scope<'_>, Vec<&Ended>)> {
        let pairs = self.ended.iter().filter(|(pair, _)| !explained.iter().any(|scope| scope.has(pair)));
        let harmed = pairs.filter(|(_, calls)| calls.iter().any(|call| measure.is_harmed(call)));
        let scopes = harmed.flat_map(|((node, trunk), _)| {
            let trunk = Some(&**trunk).filter(|trunk| !trunk.is_empty());
            [(None, None), (Some(*node), None), (None, trunk), (Some(*node), trunk)]
                .map(|(node, trunk)| Scope { node, trunk })
        });
        // A node or a trunk causes no refusals of that kind.
        let scopes =
            scopes.filter(|scope| !matches!(measure, Measure::Refused(_)) || *scope == Scope::CLUSTER);
        let scopes = scopes
            .collect::<BTreeSet<_>>()
            .into_iter()
            .map(|scope| (scope, self.judged(measure, now, scope, explained)));
        let alarming: Vec<_> = scopes.filter(|(_, calls)| measure.is_alarming(state, calls)).collect();
        let harm = |calls: &[&Ended]| calls.iter().filter(|call| measure.is_harmed(call)).count();
        let most = alarming.iter().map(|(_, calls)| harm(calls)).max()?;
        let explaining =
            alarming.into_iter().filter(|(_, calls)| harm(calls) * 100 >= most * EXPLAINS_PERCENT);
        // With the same calls, a narrower scope says more. The order of `Scope` has those last.
        let (scope, calls) = explaining.rev().min_by_key(|(_, calls)| calls.len())?;
        // All nodes have the same rates and trunks, even if only one has had calls.
        let failure = most_frequent(calls.iter().filter_map(|call| call.failure));
        let is_by_settings = measure != Measure::Silent && failure.is_some_and(Failure::is_by_settings);
        let wider = Scope { node: scope.node.filter(|_| !is_by_settings), ..scope };
        let of_wider = self.judged(measure, now, wider, explained);
        Some(if measure.is_alarming(state, &of_wider) { (wider, of_wider) } else { (scope, calls) })
    }
}

/// The calls that are judged.
fn newest(mut calls: Vec<&Ended>, now: ClusterTime) -> Vec<&Ended> {
    calls.sort_by_key(|call| std::cmp::Reverse(call.at));
    let recent = calls.iter().filter(|call| age_ms(now, call.at) < RECENT_MS).count();
    calls.truncate(recent.max(CALLS_MIN));
    calls
}
