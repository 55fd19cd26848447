//! The alerts about carriers and other systems, certificates, backups and erasures.

use std::collections::BTreeMap;

use super::{Alert, AlertKind};
use crate::config::{Kind, ObjectStore, StirShaken, Trunk};
use crate::ids::TenantId;
use crate::nodes::clock::span;
use crate::{DemotionReason, State};

const ERASURE_OPEN_MAX_MS: u64 = 12 * 3_600_000;

pub(super) fn of_provider(state: &State) -> impl Iterator<Item = Alert> {
    let trunks = state.all_of::<Trunk>(TenantId::PROVIDER).flat_map(|trunk| of_trunk(state, &trunk.name));
    let profiles = state.all_of(TenantId::PROVIDER).filter_map(|profile| stir_certificate(state, profile));
    let backups = state.all_of(TenantId::PROVIDER).filter_map(|store| overdue_backup(state, store));
    trunks.chain(tasks(state)).chain(profiles).chain(backups).chain(stalled_erasure(state))
}

fn of_trunk(state: &State, name: &str) -> impl Iterator<Item = Alert> + use<> {
    let unregistered = state.trunks.registration_error(&state.common, name).map(|error| {
        let message = format!("Trunk {name} is not registered, so inbound calls can fail. {error}");
        Alert::critical(AlertKind::TrunkUnregistered, name, message)
    });
    let demoted =
        state.trunks.trunk_health(name).demotion.filter(|demotion| !demotion.is_restored).map(|demotion| {
            let is_down = demotion.why == DemotionReason::FewTaken;
            let kind = if is_down { AlertKind::TrunkDown } else { AlertKind::TrunkDemoted };
            let message = format!("Trunk {name} {}, so Tandem tries it last.", demotion.why.as_text());
            Alert::warning(kind, name, message).critical_if(is_down).since(demotion.since)
        });
    unregistered.into_iter().chain(demoted).chain(state.trunk_test_alert(name))
}

/// One alert for each system at which tasks fail.
fn tasks(state: &State) -> impl Iterator<Item = Alert> {
    let failing = state.outbox.work().filter(|(_, status)| !status.error.is_empty());
    let by_system: BTreeMap<&str, _> =
        failing.map(|(work, status)| (work.destination(state), status)).collect();
    by_system.into_iter().map(|(system, status)| {
        let message = format!("A task at {system} fails and is retried: {}", status.error);
        Alert::warning(AlertKind::TaskFailing, system, message).since(status.since)
    })
}

pub(super) fn integrations(state: &State) -> impl Iterator<Item = Alert> {
    state.counterparts.errors().iter().map(|(of, error)| {
        let message = format!("The {} {} fails: {}", of.kind.noun(), of.key, error.text);
        let is_carrier = of.kind == Kind::Trunk
            && state.find::<Trunk>(TenantId::PROVIDER, &of.key).is_some_and(|trunk| trunk.teams.is_none());
        let kind = if is_carrier { AlertKind::TrunkDown } else { AlertKind::IntegrationFailing };
        let alert = Alert::warning(kind, &of.key, message).critical_if(is_carrier).since(error.since);
        let resource = if is_carrier { String::new() } else { of.kind.noun().to_owned() };
        let is_tenants_own = of.kind.owner(of.tenant) != TenantId::PROVIDER;
        Alert { resource, is_tenants_own, ..alert.of(of.tenant) }
    })
}

fn stir_certificate(state: &State, profile: &StirShaken) -> Option<Alert> {
    let left_s = profile.signing_left_s(state.time).filter(|left_s| *left_s < StirShaken::RENEW_WITHIN_S)?;
    let condition = match left_s {
        0 => "has expired, so calls go out unsigned".to_owned(),
        _ => format!("expires on {}", profile.expires?.rfc3339().get(..10)?),
    };
    let message = format!("The certificate of the STIR/SHAKEN profile {} {condition}.", profile.name);
    Some(Alert::warning(AlertKind::StirCertificateExpiring, &profile.name, message).critical_if(left_s == 0))
}

fn overdue_backup(state: &State, store: &ObjectStore) -> Option<Alert> {
    let name = &store.name;
    let contents = state
        .object_stores
        .store_contents(name)
        .filter(|_| state.object_stores.is_backup_overdue(store, state.time))?;
    let last = contents.backups.first().map(|last| last.time);
    let fault = match last {
        Some(last) if last > state.time => {
            format!("The last backup in object store {name} is dated in the future.")
        }
        Some(_) => format!("The last backup in object store {name} is too old."),
        None => format!("Object store {name} has no backup yet."),
    };
    let cause = match contents.backup_error.as_str() {
        _ if store.read_only => " The store is read-only.".to_owned(),
        "" => String::new(),
        error => format!(" The last attempt failed: {error}"),
    };
    let since = last.or(contents.scheduled_since)?.plus_ms(store.backup_max_age_ms()?);
    Some(Alert::warning(AlertKind::BackupTooOld, name, fault + &cause).since(since.min(state.time)))
}

fn stalled_erasure(state: &State) -> Option<Alert> {
    let (_, oldest) = state.privacy.open_erasures().last()?;
    let open_ms = Some(state.time.since_ms(oldest.at)).filter(|open_ms| *open_ms > ERASURE_OPEN_MAX_MS)?;
    let message =
        format!("An erased person's data is still on a disk or in a bucket after {}.", span(open_ms));
    Some(Alert::warning(AlertKind::ErasureStalled, "cluster", message).since(oldest.at))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ClusterTime;
    use crate::{Counterpart, CounterpartError};

    #[test]
    fn a_tenants_integration_and_the_providers_of_the_same_name_have_their_own_alerts() {
        let mut state = crate::fixture::started();
        for kind in [Kind::Webhook, Kind::SpeechService] {
            let error =
                CounterpartError { since: ClusterTime(1), at: ClusterTime(1), text: "timeout".into() };
            state
                .counterparts
                .edit()
                .errors
                .insert(Counterpart { tenant: TenantId(1), kind, key: "main".into() }, error);
        }
        let alerts = crate::alerts::sorted(integrations(&state).collect());
        let mut found: Vec<_> =
            alerts.iter().map(|one| (one.resource.as_str(), one.is_for_operators())).collect();
        found.sort_unstable();
        assert_eq!(found, [("speech service", true), ("webhook", false)]);
    }
}
