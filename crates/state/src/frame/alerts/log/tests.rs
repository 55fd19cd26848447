use super::*;
use crate::Command;
use crate::fixture::{leased, propose, run};

struct Cluster(State, u64);

impl Cluster {
    fn new() -> Cluster {
        Cluster(leased().at_version(6), 900)
    }

    fn act(&mut self, action: AlertAction) -> Outcome {
        self.1 += 1;
        run(&mut self.0, propose(1, self.1, Command::Alerts(Box::new(action)))).outcomes.remove(0)
    }

    fn raise(&mut self, alert: &Alert) {
        let raised = vec![AlertRecord::of(alert, self.0.time)];
        self.act(AlertAction::Report { raised, cleared: Vec::new() }).unwrap();
    }

    fn clear(&mut self, id: u64) {
        self.act(AlertAction::Report { raised: Vec::new(), cleared: vec![id] }).unwrap();
    }
}

fn low_disk(node: &str) -> Alert {
    Alert::warning(AlertKind::DiskLow, node, "Little space.")
}

fn silence(kind: AlertKind, subject: &str, minutes: u32) -> AlertAction {
    AlertAction::Silence {
        kind: kind.name().into(),
        subject: subject.into(),
        reason: "Works".into(),
        minutes,
        tenant: None,
    }
}

#[test]
fn an_acknowledgement_lasts_until_the_alert_becomes_critical_or_ends() {
    let mut cluster = Cluster::new();
    cluster.raise(&low_disk("n1"));
    let id = cluster.0.position;
    let is_acknowledged = |cluster: &Cluster| cluster.0.alert_log.records[&id].acknowledged_by.is_some();
    cluster.act(AlertAction::Acknowledge(id)).unwrap();
    cluster.raise(&low_disk("n1"));
    assert!(is_acknowledged(&cluster));
    cluster.raise(&low_disk("n1").critical_if(true));
    assert!(!is_acknowledged(&cluster));
    cluster.clear(id);
    assert!(cluster.act(AlertAction::Acknowledge(id)).is_err());
    cluster.raise(&low_disk("n1"));
    assert_eq!(cluster.0.alert_log.open().map(|(id, _)| id).collect::<Vec<_>>(), [cluster.0.position]);
}

#[test]
fn a_full_history_drops_its_oldest_ended_alert_and_keeps_one_that_is_up() {
    let mut log = AlertLog::default();
    for number in 0..=RECORDS_MAX {
        log.raise(&AlertRecord::of(&low_disk(&number.to_string()), ClusterTime(1)), 1);
        let (newest, _) = log.open().last().unwrap();
        log.records[&newest].cleared = (number > 0).then_some(ClusterTime(2));
    }
    assert_eq!(log.records.len(), RECORDS_MAX);
    assert_eq!(log.records.keys().take(2).collect::<Vec<_>>(), [&1, &3]);
}

#[test]
fn a_silence_covers_its_kind_and_subject_until_it_ends_and_never_a_failed_emergency_call() {
    let mut cluster = Cluster::new();
    let Ok(Reply::Placed(id)) = cluster.act(silence(AlertKind::DiskLow, "n1", 10)) else { panic!("refused") };
    let covers = |cluster: &Cluster, node, after_minutes: u64| {
        cluster
            .0
            .alert_log
            .silence_of(&low_disk(node), cluster.0.time.plus_ms(after_minutes * 60_000))
            .is_some()
    };
    assert_eq!(
        [covers(&cluster, "n1", 9), covers(&cluster, "n1", 10), covers(&cluster, "n2", 0)],
        [true, false, false]
    );
    cluster.act(AlertAction::EndSilence(id)).unwrap();
    assert!(!covers(&cluster, "n1", 0));
    assert!(cluster.act(silence(AlertKind::EmergencyCallFailed, "", 10)).is_err());
    assert!(cluster.act(silence(AlertKind::DiskLow, "", 0)).is_err());
}

#[test]
fn a_silence_spares_another_tenants_extension_and_an_emergency_call_without_audio() {
    let mut cluster = Cluster::new();
    let (kind, subject, reason) = ("fraud_block".into(), "101".into(), "Known".into());
    cluster
        .act(AlertAction::Silence { kind, subject, reason, minutes: 5, tenant: Some(TenantId(1)) })
        .unwrap();
    cluster.act(silence(AlertKind::CallsSilent, "", 5)).unwrap();
    let (blocked, silent) = (
        Alert::critical(AlertKind::FraudBlock, "101", ""),
        Alert::critical(AlertKind::CallsSilent, "n1", ""),
    );
    let emergency = Alert { resource: EMERGENCY_CALL.into(), ..silent.clone() };
    let alerts = [blocked.clone().of(TenantId(1)), blocked.of(TenantId(2)), silent, emergency];
    let covered = alerts.map(|alert| cluster.0.alert_log.silence_of(&alert, cluster.0.time).is_some());
    assert_eq!(covered, [true, false, true, false]);
}

#[test]
fn a_deleted_tenant_leaves_the_history() {
    let mut cluster = Cluster::new();
    cluster.raise(&low_disk("n1"));
    cluster.raise(&Alert::critical(AlertKind::FraudBlock, "101", "").of(TenantId(1)));
    let changes = vec![crate::config::ConfigChange::remove::<crate::config::Tenant>("acme", "acme")];
    run(&mut cluster.0, propose(1, 990, Command::Configure { changes })).outcomes.remove(0).unwrap();
    assert_eq!(cluster.0.alert_log.open().map(|(_, one)| one.subject.as_str()).collect::<Vec<_>>(), ["n1"]);
}

#[test]
fn only_an_alert_on_results_takes_a_threshold() {
    let (mut cluster, wanted) = (Cluster::new(), Threshold { count: 20, percent: 50 });
    assert!(cluster.act(AlertAction::SetThreshold("node_down".into(), wanted)).is_err());
    assert!(cluster.act(AlertAction::SetThreshold("calls_silent".into(), Threshold::default())).is_err());
    cluster.act(AlertAction::SetThreshold("calls_silent".into(), wanted)).unwrap();
    let now =
        [AlertKind::CallsSilent, AlertKind::CallsFailing].map(|kind| cluster.0.alert_log.threshold(kind));
    assert_eq!(now, [wanted, Threshold { count: 5, percent: 25 }]);
}
