//! Tests of the outbox, of its encoding before version 5, and of the skipped items.

use tandem_encoding::ApplyVersion;

use super::skipped::PER_RECEIVER_MAX;
use super::*;
use crate::alerts::AlertKind;
use crate::apply::ApplyStep;
use crate::command::{Command, Principal};
use crate::commerce::Topic;
use crate::config::{
    ConfigChange, MailRelay, Secret, SpeechService, SpeechSettings, Tenant, VoicemailMessage, Webhook,
};
use crate::event::{EventId, EventKind};
use crate::fixture::*;
use crate::nodes::NodeRecord;
use crate::outcome::{Outcome, Refusal};
use crate::privacy::PrivacyAction;
use crate::speech::{AudioKind, Transcript};

const ACME: TenantId = TenantId(1);
const GLOBEX: TenantId = TenantId(2);
const ANN: &str = "ann@acme.example";

fn commit(state: &mut State, command: Command) -> Outcome {
    let seq = 100 + state.position;
    run(state, propose(1, seq, command)).outcomes.remove(0)
}

fn reloaded(state: &State) -> State {
    State::decode_snapshot(&state.encode_snapshot(), ApplyVersion(state.apply_version)).unwrap()
}

fn raise(state: &mut State) {
    for id in [1, 2] {
        let (node, seq) = (NodeRecord { apply_version: 5, ..node(id) }, 100 + state.position);
        run(state, propose(id, seq, Command::NodeStarted { node }));
    }
    commit(state, Command::RaiseApplyVersion { to: 5 }).unwrap();
}

fn release() -> Work {
    Work::Release("+441134960001".into())
}

/// One task of each kind that version 4 has, in the order of the table.
fn tasks() -> [Task; 3] {
    let audio = AudioKey::new(ACME, AudioKind::Voicemail, "a");
    [Task::Commerce(release()), Task::Mail(ACME, "a".into()), Task::Transcript(audio)]
}

fn busy(version: u16) -> State {
    let mut state = started().at_version(version);
    let service =
        SpeechService { name: "local".into(), url: "http://speech.example/v1".into(), ..Default::default() };
    let speech = SpeechSettings { service: "local".into(), voicemail: true, ..Default::default() };
    let message = VoicemailMessage { id: "a".into(), extension: "101".into(), ..Default::default() };
    let changes = vec![
        ConfigChange::put("", service),
        ConfigChange::tenant(Tenant { speech: Some(Box::new(speech)), ..tenant("acme") }),
        ConfigChange::put("acme", message),
        ConfigChange::put("acme", Mail { message: "a".into(), to: ANN.into() }),
    ];
    commit(&mut state, configure(changes)).unwrap();
    state.commerce.queue_work(&state.common, &mut state.outbox, release());
    assert!(state.outbox.tasks.keys().eq(&tasks()));
    state
}

fn report(state: &State, task: Task, result: TaskResult) -> TaskReport {
    TaskReport { version: state.outbox.tasks[&task].version, task, result }
}

fn success(state: &State, task: Task) -> TaskReport {
    let is_transcript = matches!(task, Task::Transcript(_));
    report(
        state,
        task,
        if is_transcript { TaskResult::Transcribed(Transcript::default()) } else { TaskResult::Done },
    )
}

fn submit(state: &mut State, report: TaskReport) {
    let command = report.into_command(state).unwrap();
    commit(state, command).unwrap();
}

#[test]
fn pending_tasks_survive_a_snapshot_of_version_4_and_the_raise() {
    let mut old = busy(4);
    let failure = report(&old, Task::Commerce(release()), TaskResult::Pending("503".into()));
    submit(&mut old, failure);
    let mut state = reloaded(&old);
    assert_eq!((&state, state.config().mails.len()), (&old, 1));
    raise(&mut state);
    raise(&mut old);
    assert_eq!((state.hash(), state.config().mails.len()), (old.hash(), 0));
    let outbox = reloaded(&state).outbox;
    assert!(outbox == state.outbox && outbox.tasks.keys().eq(&tasks()));
    let mail = &outbox.tasks[&Task::Mail(ACME, "a".into())];
    assert_eq!((mail.recipient.as_str(), mail.since), (ANN, state.time));
    assert_eq!(outbox.work_error(&release()), Some("503"));
}

#[test]
fn a_report_of_version_4_finishes_its_task_before_and_after_the_raise() {
    let old = busy(4);
    let mut raised = old.clone();
    raise(&mut raised);
    for task in tasks() {
        let [former, common] =
            [&old, &raised].map(|at| success(&old, task.clone()).into_command(at).unwrap());
        assert!(commit(&mut old.clone(), common.clone()).is_err());
        for (state, command) in [(&old, &former), (&raised, &former), (&raised, &common)] {
            let mut state = state.clone();
            commit(&mut state, command.clone()).unwrap();
            assert!(state.outbox.tasks.len() == 2 && !state.outbox.tasks.contains_key(&task), "{command:?}");
            assert_eq!(reloaded(&state), state);
        }
    }
}

#[test]
fn every_kind_of_task_keeps_its_last_error_from_version_5() {
    let mut state = busy(5);
    assert!(state.config().mails.is_empty());
    for task in tasks() {
        let failure = report(&state, task.clone(), TaskResult::Pending("timeout".into()));
        assert_eq!(failure.clone().into_command(&busy(4)).is_some(), matches!(task, Task::Commerce(_)));
        submit(&mut state, failure);
        assert_eq!(state.outbox.tasks[&task].error, "timeout");
    }
}

#[test]
fn a_task_that_was_queued_again_is_not_finished_by_an_earlier_run() {
    let mut state = busy(5);
    let earlier = success(&state, Task::Commerce(release()));
    state.commerce.queue_work(&state.common, &mut state.outbox, release());
    submit(&mut state, earlier);
    assert!(state.outbox.has_work(&release()));
}

#[test]
fn a_mail_and_a_transcript_go_with_their_message_or_tenant() {
    let removals =
        [ConfigChange::remove::<VoicemailMessage>("acme", "a"), ConfigChange::remove::<Tenant>("", "acme")];
    for version in [4, 5] {
        for removal in &removals {
            let mut state = busy(version);
            commit(&mut state, configure(vec![removal.clone()])).unwrap();
            assert!(state.outbox.tasks.keys().eq([&Task::Commerce(release())]));
        }
    }
}

#[test]
fn a_tenants_notices_stop_at_its_share_but_no_mail_to_a_supplier_does() {
    let mut state = started().at_version(5);
    let shares = Some([(Share::PendingNotices.name().to_owned(), 2)].into());
    let changes = vec![
        ConfigChange::tenant(Tenant { shares, ..tenant("acme") }),
        ConfigChange::tenant(tenant("globex")),
    ];
    commit(&mut state, configure(changes)).unwrap();
    state.common.put_resource(TenantId::PROVIDER, MailRelay { name: "main".into(), ..MailRelay::default() });
    let (origin, principal) = (&propose(1, 1, Command::Tick).origin, &Principal::Token("ops".into()));
    let mut step = ApplyStep { origin, principal, position: 0, now: state.time, effects: Vec::new() };
    for tenant in [ACME, ACME, ACME, GLOBEX] {
        state.commerce.queue_mail(
            &state.common,
            &mut state.outbox,
            &mut step,
            tenant,
            Topic::ServiceRestored,
        );
    }
    state.commerce.queue_required_mail(&state.common, &mut state.outbox, ACME, Topic::PortRequest(1));
    assert_eq!([ACME, GLOBEX].map(|tenant| Share::PendingNotices.used_by(&state, tenant)), [3, 1]);
    assert!(matches!(
        step.effects[..],
        [crate::apply::Publication::Event(Some(ACME), EventKind::LimitHit(_))]
    ));
}

/// Acme and Globex each have the webhooks `a` and `b`.
fn with_webhooks() -> State {
    let mut state = started().at_version(5);
    let mut changes = vec![ConfigChange::tenant(tenant("globex"))];
    for (owner, name) in [("acme", "a"), ("acme", "b"), ("globex", "a"), ("globex", "b")] {
        let (url, secret) = ("https://crm.example/in".into(), Secret("0123456789abcdef".into()));
        changes
            .push(ConfigChange::put(owner, Webhook { name: name.into(), url, secret, ..Webhook::default() }));
    }
    commit(&mut state, configure(changes)).unwrap();
    state
}

fn refused_event(owner: TenantId, webhook: &str, position: u64) -> Skipped {
    Skipped {
        receiver: Counterpart::of::<Webhook>(owner, webhook),
        item: SkippedItem::Event(EventId { position, index: 0 }),
        label: "call.ended".into(),
        at: ClusterTime(0),
        error: "+442079460321 is not a customer".into(),
    }
}

fn skip(state: &mut State, owner: TenantId, webhook: &str, position: u64) -> Outcome {
    commit(state, SkippedAction::Add(Box::new(refused_event(owner, webhook, position))).into())
}

fn alerted(state: &State, kind: AlertKind) -> Vec<(Option<TenantId>, bool)> {
    let alerts = crate::alerts::of_state(state, |_| true).into_iter().filter(|alert| alert.kind == kind);
    alerts.map(|alert| (alert.tenant, alert.is_for_operators())).collect()
}

fn assert_raised(state: &State, kind: AlertKind) {
    assert_eq!(alerted(state, kind), [(Some(ACME), false)]);
}

fn assert_cleared(state: &State, kind: AlertKind) {
    assert_eq!(alerted(state, kind), []);
}

#[test]
fn a_skipped_item_has_an_alert_until_it_is_delivered_or_dismissed() {
    let mut state = with_webhooks();
    for position in [7, 7, 8] {
        skip(&mut state, ACME, "a", position).unwrap();
    }
    assert_eq!(state.outbox.skipped_of(ACME).collect::<Vec<_>>(), [1, 2]);
    let alerts = crate::alerts::of_state(&state, |_| true);
    assert!(alerts.iter().any(|alert| alert.message.contains(" a has 2 skipped deliveries.")));
    commit(&mut state, SkippedAction::Retry(vec![1, 2, 99]).into()).unwrap();
    assert_eq!((state.outbox.redeliveries().count(), &reloaded(&state)), (2, &state));
    let refusal = report(&state, Task::Redelivery(ACME, 1), TaskResult::GivenUp("410".into()));
    submit(&mut state, refusal);
    assert_eq!((state.outbox.skipped[&1].error.as_str(), state.outbox.redeliveries().count()), ("410", 1));
    let delivery = success(&state, Task::Redelivery(ACME, 2));
    submit(&mut state, delivery);
    assert_raised(&state, AlertKind::DeliveriesSkipped);
    commit(&mut state, SkippedAction::Retry(vec![1]).into()).unwrap();
    commit(&mut state, SkippedAction::Dismiss(vec![1]).into()).unwrap();
    assert_cleared(&state, AlertKind::DeliveriesSkipped);
    assert!(state.outbox.tasks.is_empty());
}

#[test]
fn one_receiver_or_tenant_leaves_room_for_the_others() {
    let mut state = with_webhooks();
    for position in 0..PER_RECEIVER_MAX {
        state.outbox.insert_skipped(refused_event(ACME, "a", position.into()));
    }
    assert!(matches!(skip(&mut state, ACME, "a", 9_000), Err(Refusal::LimitReached { .. })));
    let shares = Some([(Share::SkippedDeliveries.name().to_owned(), PER_RECEIVER_MAX + 1)].into());
    commit(&mut state, configure(vec![ConfigChange::tenant(Tenant { shares, ..tenant("acme") })])).unwrap();
    let results =
        [(ACME, 1), (ACME, 2), (GLOBEX, 1)].map(|(owner, event)| skip(&mut state, owner, "b", event).is_ok());
    assert_eq!(results, [true, false, true]);
}

#[test]
fn skipped_items_go_with_their_receiver_and_name_no_erased_person() {
    let mut state = with_webhooks();
    for (owner, webhook) in [(ACME, "a"), (ACME, "b"), (GLOBEX, "a"), (GLOBEX, "unknown")] {
        skip(&mut state, owner, webhook, 7).unwrap();
    }
    commit(&mut state, configure(vec![ConfigChange::remove::<Webhook>("acme", "a")])).unwrap();
    commit(&mut state, PrivacyAction::Erase(ACME, "+442079460321".into()).into()).unwrap();
    let left: Vec<_> = state.outbox.skipped.iter().map(|(id, one)| (*id, one.error.is_empty())).collect();
    assert_eq!(left, [(2, true), (3, false)]);
}
