//! The emergency calls of the last hour. They decide the callbacks, the e-mails and the alerts.

use std::collections::BTreeMap;

use tandem_encoding::Record;

use super::{CallingPhone, Whereabouts, legacy};
use crate::alerts::{Alert, AlertKind};
use crate::apply::{ApplyStep, Publication};
use crate::bounds::truncate_party;
use crate::calls::{Cause, Cdr, Party};
use crate::config::PostalAddress;
use crate::event::{CallInfo, EventKind};
use crate::ids::{CallId, ClusterTime, InteractionId, NodeId, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tables::{Map, OrdMap, State};

/// How long a call is kept, and so how long its callback number rings its phone.
pub const KEPT_MS: u64 = 3_600_000;
/// The most calls that are kept of one tenant. The oldest makes room.
pub const PER_TENANT_MAX: usize = 200;
/// This many calls of one tenant within [`FLOOD_MS`] are a flood.
const FLOOD_CALLS: usize = 10;
const FLOOD_MS: u64 = 10 * 60_000;
/// The most extensions that a callback rings.
const CALLED_BACK_MAX: usize = 5;
/// Two nodes' estimates of cluster time can differ by this much. A redial takes longer.
const TIME_ERROR_MS: u64 = 200;
/// The most trunks that a call lists.
pub const TRUNKS_MAX: usize = 10;

/// An emergency call, as its node reports it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct EmergencyCall {
    #[n(1)]
    pub tenant: TenantId,
    #[n(2)]
    pub id: CallId,
    #[n(3)]
    pub interaction: InteractionId,
    #[n(4)]
    pub at: ClusterTime,
    /// The phone's own extension.
    #[n(5)]
    pub from: Party,
    #[n(6)]
    pub dialled: String,
    /// The presented number; empty if there is none.
    #[n(7)]
    pub callback: String,
    /// The location's name; empty if there is none.
    #[n(8)]
    pub location: String,
    #[n(9)]
    pub address: Option<PostalAddress>,
    /// Why the call did not reach the emergency service.
    #[n(10)]
    pub failure: Option<Cause>,
    /// All contacts have their e-mail. A failure needs another one.
    #[n(11)]
    pub is_notified: bool,
    /// The trunks that the call has tried, in order.
    #[n(12)]
    pub trunks: Vec<String>,
    /// The phone offers audio only at an address of the other IP version. The call connects all the same.
    #[n(13)]
    pub lacks_audio: bool,
    /// The time of its node's first report, which `at` can follow by hours. Set when the call is stored.
    #[n(14, since = 6)]
    pub began: Option<ClusterTime>,
}

impl EmergencyCall {
    /// A call from this phone, without its IDs and time.
    pub fn of(state: &State, tenant: TenantId, phone: CallingPhone<'_>, dialled: &str) -> EmergencyCall {
        let Whereabouts { location, callback, address } = Whereabouts::of(state, tenant, phone);
        let name = state.extension(tenant, phone.extension).map(|own| own.name.clone()).unwrap_or_default();
        EmergencyCall {
            tenant,
            from: truncate_party(&Party { number: phone.extension.to_owned(), name }),
            dialled: dialled.to_owned(),
            callback: callback.unwrap_or_default().to_owned(),
            location: location.map(|(location, _)| location.name.clone()).unwrap_or_default(),
            address: address.cloned(),
            ..EmergencyCall::default()
        }
    }

    /// Takes over what a later report of the same call adds. Returns whether that is anything.
    pub fn merge(&mut self, later: &EmergencyCall) -> bool {
        let before = (self.failure, self.is_notified, self.trunks.len());
        let progress = |call: &EmergencyCall| (call.failure.is_some(), call.is_notified);
        self.is_notified = progress(self).max(progress(later)).1;
        self.failure = self.failure.or(later.failure);
        if later.trunks.len() > self.trunks.len() {
            self.trunks.clone_from(&later.trunks);
        }
        before != (self.failure, self.is_notified, self.trunks.len())
    }

    /// Lists the first [`TRUNKS_MAX`] trunks, each once.
    pub fn list_trunks<'a>(names: impl Iterator<Item = &'a str>) -> Vec<String> {
        let mut seen = std::collections::BTreeSet::from([""]);
        names.filter(|name| seen.insert(*name)).take(TRUNKS_MAX).map(str::to_owned).collect()
    }

    /// The failure that the end of an unanswered attempt is. A caller who hangs up is none.
    pub fn failure_of(cause: Cause) -> Option<Cause> {
        (!matches!(cause, Cause::Cancelled | Cause::AnsweredElsewhere | Cause::NormalClearing))
            .then_some(cause)
    }
}

/// The event `call.emergency`.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct EmergencyEvent {
    #[n(1)]
    pub call: CallInfo,
    #[n(2)]
    pub extension: String,
    #[n(3)]
    pub callback: String,
    #[n(4)]
    pub location: String,
}

/// The emergency calls of the last hour.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RecentCalls(pub(crate) OrdMap<(TenantId, CallId), EmergencyCall>);

impl RecentCalls {
    pub fn all(&self) -> impl Iterator<Item = &EmergencyCall> {
        self.0.values()
    }

    pub fn get(&self, tenant: TenantId, id: CallId) -> Option<&EmergencyCall> {
        self.0.get(&(tenant, id))
    }

    pub fn of_tenant(&self, tenant: TenantId) -> impl Iterator<Item = &EmergencyCall> {
        self.0.range((tenant, CallId(0))..=(tenant, CallId(u128::MAX))).map(|(_, call)| call)
    }

    /// The newest further attempt after a call: from the same extension and place to the same number, and not failed.
    pub fn retry_of(&self, call: &EmergencyCall) -> Option<&EmergencyCall> {
        let is_retry = |other: &&EmergencyCall| {
            (&other.from.number, &other.callback, &other.dialled)
                == (&call.from.number, &call.callback, &call.dialled)
                && other.id != call.id
                && other.began.zip(call.began).is_some_and(|(other, own)| other.plus_ms(TIME_ERROR_MS) >= own)
        };
        self.of_tenant(call.tenant)
            .filter(is_retry)
            .max_by_key(|other| other.began)
            .filter(|other| other.failure.is_none())
    }

    /// The extensions whose phones a call to this DID also rings, the latest caller first.
    pub fn called_back_at(&self, tenant: TenantId, did: &str) -> Vec<&str> {
        let mut calls: Vec<&EmergencyCall> =
            self.of_tenant(tenant).filter(|call| call.callback == did).collect();
        calls.sort_by_key(|call| std::cmp::Reverse(call.at));
        let mut seen = std::collections::BTreeSet::new();
        let extensions = calls.into_iter().map(|call| call.from.number.as_str());
        extensions.filter(|number| seen.insert(*number)).take(CALLED_BACK_MAX).collect()
    }

    pub(crate) fn expire(&mut self, now: ClusterTime) {
        self.remove_if(|call| now.since_ms(call.at) >= KEPT_MS);
    }

    fn remove_if(&mut self, is_removed: impl Fn(&EmergencyCall) -> bool) {
        let keys: Vec<_> =
            self.all().filter(|call| is_removed(call)).map(|call| (call.tenant, call.id)).collect();
        keys.iter().for_each(|key| drop(self.0.remove(key)));
    }

    /// Stores a report. Returns the event of a call that was not known.
    fn record(&mut self, call: &EmergencyCall, node: NodeId, now: ClusterTime) -> Option<EventKind> {
        if let Some(known) = self.0.get_mut(&(call.tenant, call.id)) {
            known.merge(call);
            return None;
        }
        let is_full = self.of_tenant(call.tenant).count() >= PER_TENANT_MAX;
        if let Some(oldest) =
            self.of_tenant(call.tenant).filter(|_| is_full).min_by_key(|one| one.at).map(|one| one.id)
        {
            self.0.remove(&(call.tenant, oldest));
        }
        // The hour begins now: a node without a quorum reports late, and may not know the time.
        self.0.insert((call.tenant, call.id), EmergencyCall { at: now, ..call.clone() });
        let (from, to) = (call.from.clone(), Party { number: call.dialled.clone(), name: String::new() });
        Some(EventKind::Emergency(Box::new(EmergencyEvent {
            call: CallInfo { id: call.id, interaction: call.interaction, node, from, to, connected: None },
            extension: call.from.number.clone(),
            callback: call.callback.clone(),
            location: call.location.clone(),
        })))
    }
}

pub(crate) fn apply_report(state: &mut State, step: &mut ApplyStep<'_>, call: &EmergencyCall) -> Outcome {
    state.tenant(call.tenant).ok_or_else(|| Refusal::NoTenant(call.tenant.to_string()))?;
    let began = Some(call.at).filter(|_| !legacy::predates_start_times(state));
    let call = &EmergencyCall { began, ..call.clone() };
    if let Some(event) = state.emergency.calls.record(call, step.origin.node, step.now) {
        step.event(Some(call.tenant), event);
    }
    Ok(Reply::Done)
}

/// Records the failed emergency calls among a command's CDRs, whatever path has led to them.
pub(crate) fn record_failures(state: &mut State, step: &mut ApplyStep<'_>) {
    let failed = |effect: &Publication| match effect {
        Publication::Cdr(cdr) if !legacy::predates_call_records(state) => failed_call(state, cdr),
        _ => None,
    };
    for call in step.effects.iter().filter_map(failed).collect::<Vec<_>>() {
        let _ = apply_report(state, step, &call);
    }
}

fn failed_call(state: &State, cdr: &Cdr) -> Option<EmergencyCall> {
    let failure = EmergencyCall::failure_of(cdr.cause).filter(|_| cdr.answer.is_none())?;
    // After the loss of a node, its successor dials again.
    let is_redialled = cdr.cause == Cause::NodeLost && cdr.epoch > crate::CallEpoch(1);
    let is_recent = state.time.since_ms(cdr.end) < KEPT_MS;
    (is_recent && !is_redialled && state.is_emergency(cdr.tenant, &cdr.to.number)).then(|| {
        let phone = CallingPhone::of_extension(state, cdr.tenant, &cdr.from.number);
        let call = EmergencyCall::of(state, cdr.tenant, phone, &cdr.to.number);
        let tried = cdr.carriers.iter().map(|carrier| carrier.trunk.as_str()).chain([cdr.trunk.as_str()]);
        let trunks = EmergencyCall::list_trunks(tried);
        let (id, interaction, at) = (cdr.call, cdr.interaction, cdr.start);
        EmergencyCall { id, interaction, at, failure: Some(failure), trunks, ..call }
    })
}

/// The alerts for the failed calls and the floods among these calls.
pub fn alerts<'a>(
    state: &State,
    calls: impl Iterator<Item = &'a EmergencyCall>,
    now: ClusterTime,
) -> Vec<Alert> {
    let (mut alerts, mut recent) = (Vec::new(), BTreeMap::<TenantId, usize>::new());
    for call in calls {
        *recent.entry(call.tenant).or_default() += usize::from(now.since_ms(call.at) < FLOOD_MS);
        alerts.extend(fault_of(call).map(|fault| failure_alert(state, call, &fault)));
    }
    // Of an extension's alerts, only the first is shown.
    alerts.sort_by_key(|alert| std::cmp::Reverse(alert.since));
    let floods = recent.into_iter().filter(|(_, count)| *count >= FLOOD_CALLS).map(|(tenant, count)| {
        let name = state.tenant_name(tenant);
        let message = format!(
            "Tenant {} has made {count} emergency calls in ten minutes. None is refused.",
            state.tenant_label(tenant)
        );
        Alert::critical(AlertKind::EmergencyCallFlood, &name, message).of(tenant)
    });
    alerts.into_iter().chain(floods).collect()
}

/// A call's fault, as the rest of a sentence.
fn fault_of(call: &EmergencyCall) -> Option<String> {
    let Some(cause) = call.failure else {
        let fault = "may have no audio, because the phone and the node use different IP versions for RTP.";
        return call.lacks_audio.then(|| fault.to_owned());
    };
    let cause = serde_json::to_value(cause).unwrap_or_default();
    let trunks = if call.trunks.is_empty() { "none".to_owned() } else { call.trunks.join(", ") };
    Some(format!("has failed ({}). Trunks tried: {trunks}.", cause.as_str().unwrap_or_default()))
}

fn failure_alert(state: &State, call: &EmergencyCall, fault: &str) -> Alert {
    let retry = state.emergency.calls().retry_of(call).filter(|_| call.failure.is_some());
    let retry = retry.map(|retry| format!(" A further attempt, at {}, has not failed.", retry.at.rfc3339()));
    let message = describe(state, call, fault) + &retry.unwrap_or_default();
    Alert::critical(AlertKind::EmergencyCallFailed, &call.from.number, message).since(call.at).of(call.tenant)
}

/// Says who has called, and where help is needed. `fault` is the rest of the first sentence.
pub fn describe(state: &State, call: &EmergencyCall, fault: &str) -> String {
    let place =
        call.address.as_ref().map(|address| format!(" The phone is at {}.", address.lines().join(", ")));
    let callback =
        if call.callback.is_empty() { String::new() } else { format!(" Its number is {}.", call.callback) };
    format!(
        "The call of extension {} of {} to {} at {} {fault}{}{callback}",
        call.from.number,
        state.tenant_name(call.tenant),
        call.dialled,
        call.at.rfc3339(),
        place.unwrap_or_default()
    )
}

impl Map for RecentCalls {
    type Key = (TenantId, CallId);
    type Row = EmergencyCall;

    fn map(&self) -> &OrdMap<Self::Key, Self::Row> {
        &self.0
    }

    fn map_mut(&mut self) -> &mut OrdMap<Self::Key, Self::Row> {
        &mut self.0
    }
}
