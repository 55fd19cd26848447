//! The history of the operators' alerts, with their acknowledgements, silences and thresholds (decision 0077).
//!
//! Kinds are stored by name, so that a release can read those that a later one has added.

#[cfg(test)]
mod tests;

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::{Alert, AlertKind, AlertSeverity};
use crate::apply::{ApplyStep, Publication};
use crate::bounds::{ACTION_MAX, check_len, check_non_blank_len, invalid, truncate};
use crate::command::Principal;
use crate::config::{Common, Kind};
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

/// When the history is full, the oldest alert that has ended makes room.
pub const RECORDS_MAX: usize = 2_000;
/// The resource type of an alert about one emergency call.
pub const EMERGENCY_CALL: &str = "emergency_call";
const SILENCES_MAX: usize = 200;
const SILENCE_MINUTES_MAX: u32 = 30 * 24 * 60;
const MESSAGE_BYTES_MAX: usize = 1_000;

subject_tables! {
    /// The replicated tables of alerts.
    pub struct AlertLog {
        stored {
            /// By a number that grows with the log position, so that none is used again after an erasure.
            73 records: OrdMap<u64, AlertRecord> =>
                Owner::Provider,
                Bound::Rule("the history of alerts keeps RECORDS_MAX rows for all tenants"),
                Travel::Stays("each cluster has its own alerts");
            /// By the log position of their command. One that has ended stays until the next is added.
            74 silences: OrdMap<u64, Silence> =>
                Owner::Provider, Bound::Provider, Travel::Stays("each cluster has its own alerts");
            /// By kind.
            75 thresholds: OrdMap<String, Threshold> =>
                Owner::Provider, Bound::Provider, Travel::Stays("each cluster has its own alerts");
        }
    }
}

impl Subject for AlertLog {
    fn follow_resource(&mut self, _: &Common, change: ResourceChange<'_>) {
        if change.removes(Kind::Tenant) {
            self.forget(change.owner);
            let of_others = |(_, one): &(u64, Silence)| one.tenant != Some(change.owner);
            self.silences = self.silences.clone().into_iter().filter(of_others).collect();
        }
    }

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    /// A message is free text, so any of the tenant's may name the person.
    fn erase(&mut self, _: &Common, person: &Person) {
        self.forget(person.tenant);
    }

    fn shift_times(&mut self, _: &Common, by_ms: i64) {
        let shifted =
            |(id, one): (&u64, &Silence)| (*id, Silence { until: one.until.shifted(by_ms), ..one.clone() });
        self.silences = self.silences.iter().map(shifted).collect();
    }
}

/// One alert, from its start to its end.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct AlertRecord {
    #[n(1)]
    pub kind: String,
    #[n(2)]
    pub tenant: Option<TenantId>,
    #[n(3)]
    pub subject: String,
    #[n(4)]
    pub resource: String,
    /// Whether it has ever been critical.
    #[n(5)]
    pub is_critical: bool,
    #[n(6)]
    pub message: String,
    #[n(7)]
    pub raised: ClusterTime,
    #[n(8)]
    pub cleared: Option<ClusterTime>,
    /// The operator who handles it. It is dropped when the alert becomes critical.
    #[n(9)]
    pub acknowledged_by: Option<Principal>,
}

/// Keeps alerts of one kind from being sent, for a time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Silence {
    #[n(1)]
    pub kind: String,
    /// Empty for all subjects.
    #[n(2)]
    pub subject: String,
    #[n(3)]
    pub reason: String,
    #[n(4)]
    pub until: ClusterTime,
    #[n(5)]
    pub by: Option<Principal>,
    /// The subject's tenant. Two tenants can have an extension or a webhook of one name.
    #[n(6)]
    pub tenant: Option<TenantId>,
}

/// How much harm raises an alert on results: both this many calls or extensions, and this share of all.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct Threshold {
    #[n(1)]
    pub count: u32,
    #[n(2)]
    pub percent: u32,
}

impl Threshold {
    /// The kinds that have a threshold, and their defaults.
    pub const DEFAULTS: [(AlertKind, Threshold); 3] = [
        (AlertKind::CallsFailing, Threshold { count: 5, percent: 25 }),
        (AlertKind::CallsSilent, Threshold { count: 5, percent: 25 }),
        (AlertKind::RegistrationsFalling, Threshold { count: 10, percent: 25 }),
    ];

    pub fn is_share_reached(self, harmed: usize, all: usize) -> bool {
        harmed as u64 * 100 >= all as u64 * u64::from(self.percent)
    }

    pub fn is_reached(self, harmed: usize, all: usize) -> bool {
        harmed as u64 >= u64::from(self.count) && self.is_share_reached(harmed, all)
    }
}

/// A change to the [`AlertLog`].
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum AlertAction {
    /// A node reports the alerts that have begun or become critical, and the records whose alerts have ended.
    #[n(1)]
    Report {
        #[n(1)]
        raised: Vec<AlertRecord>,
        #[n(2)]
        cleared: Vec<u64>,
    },
    #[n(2)]
    Acknowledge(#[n(1)] u64),
    #[n(3)]
    Silence {
        #[n(1)]
        kind: String,
        #[n(2)]
        subject: String,
        #[n(3)]
        reason: String,
        #[n(4)]
        minutes: u32,
        #[n(5)]
        tenant: Option<TenantId>,
    },
    #[n(4)]
    EndSilence(#[n(1)] u64),
    #[n(5)]
    SetThreshold(#[n(1)] String, #[n(2)] Threshold),
}

impl AlertRecord {
    pub fn of(alert: &Alert, raised: ClusterTime) -> AlertRecord {
        AlertRecord {
            kind: alert.kind.name().to_owned(),
            tenant: alert.tenant,
            subject: truncate(&alert.subject, ACTION_MAX).to_owned(),
            resource: alert.resource.clone(),
            is_critical: alert.severity == AlertSeverity::Critical,
            message: truncate(&alert.message, MESSAGE_BYTES_MAX).to_owned(),
            raised,
            ..AlertRecord::default()
        }
    }

    /// The alert as it was stored. `None` for a kind of a later release.
    pub fn alert(&self) -> Option<Alert> {
        let kind = AlertKind::named(&self.kind)?;
        let alert = Alert::critical(kind, &self.subject, self.message.clone()).critical_if(self.is_critical);
        Some(Alert { tenant: self.tenant, resource: self.resource.clone(), ..alert })
    }

    fn identity(&self) -> (&str, Option<TenantId>, &str, &str) {
        (&self.kind, self.tenant, &self.subject, &self.resource)
    }
}

impl AlertLog {
    /// The records of the alerts that have not ended.
    pub fn open(&self) -> impl Iterator<Item = (u64, &AlertRecord)> {
        self.records.iter().filter(|(_, record)| record.cleared.is_none()).map(|(id, record)| (*id, record))
    }

    /// The silence that covers an alert for the longest time. None covers an emergency call without audio.
    pub fn silence_of(&self, alert: &Alert, now: ClusterTime) -> Option<&Silence> {
        let covers = |one: &&Silence| {
            let is_for_all = one.subject.is_empty();
            let is_its = (is_for_all || one.subject == alert.subject)
                && (one.tenant == alert.tenant || (is_for_all && one.tenant.is_none()));
            one.kind == alert.kind.name() && is_its && now < one.until && alert.resource != EMERGENCY_CALL
        };
        self.silences.values().filter(covers).max_by_key(|one| one.until)
    }

    /// The threshold of one of the kinds in [`Threshold::DEFAULTS`].
    pub fn threshold(&self, kind: AlertKind) -> Threshold {
        let default =
            || Threshold::DEFAULTS.into_iter().find(|(own, _)| *own == kind).map(|(_, default)| default);
        self.thresholds.get(kind.name()).copied().or_else(default).unwrap_or_default()
    }

    fn forget(&mut self, tenant: TenantId) {
        let own = self.records.iter().filter(|(_, record)| record.tenant == Some(tenant));
        for id in own.map(|(id, _)| *id).collect::<Vec<u64>>() {
            self.records.remove(&id);
        }
    }

    pub(crate) fn apply(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        action: &AlertAction,
    ) -> Outcome {
        let (audit, reply) = match action {
            AlertAction::Report { raised, cleared } => return self.report(common, step, raised, cleared),
            AlertAction::Acknowledge(id) => {
                let record = self.records.get_mut(id).filter(|record| record.cleared.is_none());
                let record =
                    record.ok_or_else(|| invalid("id", reason!(WrongState, "is not an alert that is up")))?;
                record.acknowledged_by = Some(step.principal.clone());
                (format!("acknowledge alert {id} ({})", record.kind), Reply::Done)
            }
            AlertAction::Silence { kind, subject, reason, minutes, tenant } => {
                let until = step.now.plus_ms(u64::from(*minutes) * 60_000);
                let (kind, subject, by) = (kind.clone(), subject.clone(), Some(step.principal.clone()));
                let audit = format!("silence alert {kind} for {minutes} minutes");
                let silence = Silence { kind, subject, reason: reason.clone(), until, by, tenant: *tenant };
                (audit, Reply::Placed(self.add_silence(step, silence, *minutes)?))
            }
            AlertAction::EndSilence(id) => {
                let ended = self.silences.remove(id);
                let ended =
                    ended.ok_or_else(|| invalid("id", reason!(UnknownReference, "is not a silence")))?;
                (format!("end silence of alert {}", ended.kind), Reply::Done)
            }
            AlertAction::SetThreshold(kind, threshold) => {
                check_threshold(kind, *threshold)?;
                self.thresholds.insert(kind.clone(), *threshold);
                let Threshold { count, percent } = threshold;
                (format!("set threshold of alert {kind} to {count} and {percent} %"), Reply::Done)
            }
        };
        step.effects.push(Publication::Audit(audit));
        Ok(reply)
    }

    fn report(
        &mut self,
        common: &Common,
        step: &ApplyStep<'_>,
        raised: &[AlertRecord],
        cleared: &[u64],
    ) -> Outcome {
        for new in raised {
            check_len("message", &new.message, MESSAGE_BYTES_MAX)?;
            [&new.kind, &new.subject, &new.resource]
                .iter()
                .try_for_each(|text| check_len("alert", text, ACTION_MAX))?;
        }
        for id in cleared {
            self.records
                .get_mut(id)
                .into_iter()
                .for_each(|record| _ = record.cleared.get_or_insert(step.now));
        }
        let has_tenant = |new: &&AlertRecord| new.tenant.is_none_or(|tenant| common.tenant(tenant).is_some());
        raised.iter().filter(has_tenant).for_each(|new| self.raise(new, step.position));
        Ok(Reply::Done)
    }

    fn raise(&mut self, new: &AlertRecord, position: u64) {
        let new = AlertRecord { cleared: None, acknowledged_by: None, ..new.clone() };
        let known = self.open().find(|(_, open)| open.identity() == new.identity());
        if let Some((id, raised, was_critical)) = known.map(|(id, open)| (id, open.raised, open.is_critical))
        {
            if new.is_critical && !was_critical {
                self.records.insert(id, AlertRecord { raised, ..new });
            }
            return;
        }
        let id = self.records.get_max().map_or(0, |(last, _)| last + 1).max(position);
        if self.records.len() >= RECORDS_MAX {
            let Some(oldest) = self.records.iter().find(|(_, one)| one.cleared.is_some()).map(|(id, _)| *id)
            else {
                return;
            };
            self.records.remove(&oldest);
        }
        self.records.insert(id, new);
    }

    fn add_silence(&mut self, step: &ApplyStep<'_>, silence: Silence, minutes: u32) -> Result<u64, Refusal> {
        check_non_blank_len("kind", &silence.kind, 64)?;
        check_len("subject", &silence.subject, ACTION_MAX)?;
        check_non_blank_len("reason", &silence.reason, ACTION_MAX)?;
        if !(1..=SILENCE_MINUTES_MAX).contains(&minutes) {
            return Err(invalid(
                "minutes",
                reason!(
                    OutOfRange as out_of_range(least = 1, most = SILENCE_MINUTES_MAX),
                    "must be {least} to {SILENCE_MINUTES_MAX}"
                ),
            ));
        }
        if silence.kind == AlertKind::EmergencyCallFailed.name() {
            return Err(invalid("kind", reason!(NotAllowed, "can't be silenced: somebody may need help")));
        }
        if self.silences.values().filter(|one| step.now < one.until).count() >= SILENCES_MAX {
            return Err(invalid(
                "kind",
                reason!(
                    TooMany as limit_reached(most = SILENCES_MAX),
                    "exceeds the {SILENCES_MAX} silences of a cluster"
                ),
            ));
        }
        let id = self.silences.get_max().map_or(0, |(last, _)| last + 1).max(step.position);
        self.silences = self.silences.clone().into_iter().filter(|(_, one)| step.now < one.until).collect();
        self.silences.insert(id, silence);
        Ok(id)
    }
}

fn check_threshold(kind: &str, Threshold { count, percent }: Threshold) -> Result<(), Refusal> {
    if Threshold::DEFAULTS.iter().all(|(known, _)| known.name() != kind) {
        return Err(invalid("kind", reason!(NotApplicable, "has no threshold")));
    }
    let outside =
        [("count", count), ("percent", percent)].into_iter().find(|(_, value)| !(1..=100).contains(value));
    outside.map_or(Ok(()), |(field, _)| {
        Err(invalid(
            field,
            reason!(OutOfRange as out_of_range(least = 1, most = 100), "must be {least} to {most}"),
        ))
    })
}
