//! Tests of webhooks in the state machine.

use super::log::DELIVERIES_KEPT;
use super::*;
use crate::IntegrationAction;
use crate::calls::Cause;
use crate::command::Command;
use crate::config::{ConfigChange, Tenant};
use crate::cursors::{Backlog, Progress};
use crate::event::EventId;
use crate::fixture::*;
use crate::outcome::Applied;

const ACME: TenantId = TenantId(1);

fn webhook(events: &[&str]) -> Webhook {
    Webhook {
        name: "crm".into(),
        url: "https://crm.example/in".into(),
        events: events.iter().map(|pattern| (*pattern).to_owned()).collect(),
        secret: Secret("0123456789abcdef".into()),
        ..Webhook::default()
    }
}

fn apply(state: &mut State, command: Command) -> Applied {
    let seq = 100 + state.position;
    run(state, propose(1, seq, command))
}

/// Acme, Globex and the provider each subscribe to `call.*`.
fn subscribed() -> State {
    let mut state = started().at_version(4);
    let webhooks = ["acme", "globex", ""].map(|owner| ConfigChange::put(owner, webhook(&["call.*"])));
    assert!(apply(&mut state, configure(globex().into_iter().chain(webhooks).collect())).outcomes[0].is_ok());
    state
}

fn acme_event(state: &mut State) -> EventId {
    let call = u128::from(state.position);
    apply(state, refuse_call(call, Cause::Busy)).events[0].id
}

fn change(state: &mut State, change: WebhookChange) -> bool {
    let action = WebhookAction { owner: ACME, name: "crm".into(), change };
    apply(state, IntegrationAction::Webhook(action).into()).outcomes[0].is_ok()
}

fn live(state: &State) -> Option<Backlog> {
    let mut backlogs = state.cursors.backlogs_of(&Counterpart::of::<Webhook>(ACME, "crm"));
    backlogs.find(|(range, _)| *range == Backlog::LIVE).map(|(_, backlog)| backlog.clone())
}

fn delivery(event: EventId) -> Delivery {
    Delivery { event: Some(event), ..Delivery::default() }
}

#[test]
fn only_matching_events_of_the_owner_open_a_backlog() {
    let mut state = subscribed();
    apply(&mut state, bind("101", 1));
    assert!(state.cursors.ranges().is_empty());
    let (first, last) = (acme_event(&mut state), acme_event(&mut state));
    let owners: Vec<_> = state.cursors.backlogs(Kind::Webhook).map(|(of, _)| of.tenant).collect();
    assert_eq!(owners, [TenantId::PROVIDER, ACME]);
    assert_eq!(
        live(&state),
        Some(Backlog { after: first.predecessor(), last, count: 2, ..Backlog::default() })
    );
}

#[test]
fn a_report_moves_the_cursor_once_and_the_last_one_ends_the_backlog() {
    let mut state = subscribed();
    let (first, last) = (acme_event(&mut state), acme_event(&mut state));
    let report = |from, to| {
        WebhookChange::Progress(Progress { from, to, delivered: vec![delivery(to)], ..Progress::default() })
    };
    for _ in 0..2 {
        change(&mut state, report(first.predecessor(), first));
        assert_eq!(live(&state).map(|backlog| (backlog.after, backlog.count)), Some((first, 1)));
    }
    change(&mut state, report(first, last));
    assert_eq!(live(&state), None);
    assert_eq!(
        state.webhooks.deliveries_of(&state.cursors, ACME, "crm").map(|one| one.event).collect::<Vec<_>>(),
        [Some(last), Some(first)]
    );
}

#[test]
fn only_the_failing_event_can_be_skipped() {
    let mut state = subscribed();
    let (first, last) = (acme_event(&mut state), acme_event(&mut state));
    let (from, failed) = (first.predecessor(), Some(delivery(first)));
    change(
        &mut state,
        WebhookChange::Progress(Progress { from, to: from, failed, wait_ms: 500, ..Progress::default() }),
    );
    assert_eq!(live(&state).unwrap().retry_at, state.time.plus_ms(500));
    assert!(!change(&mut state, WebhookChange::Skip(last)) && change(&mut state, WebhookChange::Skip(first)));
    assert_eq!(live(&state), Some(Backlog { after: first, last, count: 1, ..Backlog::default() }));
    assert_eq!(
        state.webhooks.deliveries_of(&state.cursors, ACME, "crm").next().unwrap().state,
        DeliveryState::Skipped
    );
}

#[test]
fn the_log_and_the_replays_are_bounded_and_go_with_their_tenant() {
    let mut state = subscribed();
    let event = acme_event(&mut state);
    assert!((0..60).all(|_| change(&mut state, WebhookChange::Tested(Delivery::default()))));
    assert_eq!(state.webhooks.deliveries_of(&state.cursors, ACME, "crm").count(), DELIVERIES_KEPT);
    assert_eq!((0..30).filter(|_| change(&mut state, WebhookChange::Replay(event, event))).count(), 20);
    apply(&mut state, configure(vec![ConfigChange::remove::<Tenant>("acme", "acme")]));
    let backlogs = state.cursors.backlogs_of(&Counterpart::of::<Webhook>(ACME, "crm"));
    assert_eq!((backlogs.count(), state.webhooks.logs.len()), (0, 0));
}

#[test]
fn a_replaced_secret_signs_until_its_overlap_ends() {
    let former = webhook(&[]);
    let mut new = Webhook { secret: Secret("fedcba9876543210".into()), ..former.clone() };
    new.complete(Some(&former), "", &FakeEnv).unwrap();
    let mut edited = Webhook { secret: Secret::default(), paused: true, ..former.clone() };
    edited.complete(Some(&new), "", &FakeEnv).unwrap();
    let secrets = |at| edited.secrets(ClusterTime(at)).collect::<Vec<_>>();
    assert_eq!(secrets(DAY_MS), ["fedcba9876543210", "0123456789abcdef"]);
    assert_eq!(secrets(DAY_MS + 1_000), ["fedcba9876543210"]);
    assert_eq!(former.rotated(0, &FakeEnv).secrets(ClusterTime(0)).count(), 1);
}

#[test]
fn validation_errors_name_the_field() {
    let field = |mut one: Webhook| {
        one.complete(None, "", &FakeEnv).and_then(|()| one.check()).err().map(|why| why.field)
    };
    assert_eq!(field(webhook(&["*", "call.*", "queue.joined"])), None);
    for unknown in ["calls.*", "call", "call.ring", "*.ended", ""] {
        assert_eq!(field(webhook(&[unknown])), Some("events"), "{unknown}");
    }
    for url in ["", "ftp://crm.example"] {
        assert_eq!(field(Webhook { url: url.into(), ..webhook(&[]) }), Some("url"));
    }
    for secret in ["short", "whsec_this is not base64 at all"] {
        assert_eq!(field(Webhook { secret: Secret(secret.into()), ..webhook(&[]) }), Some("secret"));
    }
}
