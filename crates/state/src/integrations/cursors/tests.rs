//! Tests of the common table of cursors, and of its encoding before version 5.

use tandem_encoding::ApplyVersion;

use super::*;
use crate::calls::{CallDirection, Cause};
use crate::command::Command;
use crate::config::{CdrFeed, ConfigChange, Crm, Resource, Secret};
use crate::fixture::*;
use crate::nodes::NodeRecord;
use crate::webhook::Delivery;

const ACME: TenantId = TenantId(1);

fn commit(state: &mut State, command: Command) -> Outcome {
    let seq = 100 + state.position;
    run(state, propose(1, seq, command)).outcomes.remove(0)
}

fn put_feed() -> ConfigChange {
    let url = "https://billing.example/cdrs".into();
    let mut feed = CdrFeed { name: "a".into(), url, ..CdrFeed::default() };
    feed.complete(None, "", &FakeEnv).unwrap();
    ConfigChange::put("", feed)
}

/// Version 4, with a feed, a CRM and a webhook that have the same name and lack two calls.
fn lagging() -> State {
    let mut state = started().at_version(4);
    let crm = Crm { name: "a".into(), template: "odoo".into(), ..Crm::default() };
    let (url, secret) = ("https://crm.example/in".into(), Secret("0123456789abcdef".into()));
    let webhook = Webhook { name: "a".into(), url, secret, ..Webhook::default() };
    let changes = vec![put_feed(), ConfigChange::put("acme", crm), ConfigChange::put("acme", webhook)];
    commit(&mut state, configure(changes)).unwrap();
    for id in [1, 2] {
        let Command::RefuseCall { node_epoch, mut refused } = refuse_call(id, Cause::Busy) else { panic!() };
        refused.direction = CallDirection::Inbound;
        commit(&mut state, Command::RefuseCall { node_epoch, refused }).unwrap();
    }
    assert_eq!(state.cursors.ranges.len(), 3);
    state
}

fn raise(state: &mut State) {
    for id in [1, 2] {
        let (node, seq) = (NodeRecord { apply_version: 5, ..node(id) }, 100 + state.position);
        run(state, propose(id, seq, Command::NodeStarted { node }));
    }
    commit(state, Command::RaiseApplyVersion { to: 5 }).unwrap();
}

/// A report that changes each cursor, and ends none.
fn reports(state: &State) -> [Advance; 3] {
    let webhook = Counterpart::of::<Webhook>(ACME, "a");
    let from = state.cursors.backlogs_of(&webhook).next().unwrap().1.after;
    let progress =
        Progress { from, to: from, failed: Some(Delivery::default()), wait_ms: 500, ..Progress::default() };
    let to = Reached::Cdr { next: 1, call: None };
    [
        Advance { of: Counterpart::of::<CdrFeed>(TenantId::PROVIDER, "a"), to: to.clone() },
        Advance { of: Counterpart::of::<Crm>(ACME, "a"), to },
        Advance { of: webhook, to: Reached::Event(progress) },
    ]
}

fn reloaded(state: &State) -> State {
    State::decode_snapshot(&state.encode_snapshot(), ApplyVersion(state.apply_version)).unwrap()
}

#[test]
fn pending_items_survive_a_snapshot_of_version_4_and_the_raise() {
    let mut old = lagging();
    for report in reports(&old) {
        let command = report.into_command(&old);
        commit(&mut old, command).unwrap();
    }
    let mut state = reloaded(&old);
    assert_eq!(state.cursors, old.cursors);
    raise(&mut state);
    assert_eq!((state.apply_version, reloaded(&state).cursors), (5, old.cursors));
}

#[test]
fn a_command_of_version_4_that_is_applied_after_the_raise_acts_like_the_common_one() {
    let old = lagging();
    let mut raised = old.clone();
    raise(&mut raised);
    for report in reports(&old) {
        let (former, common) = (report.clone().into_command(&old), report.into_command(&raised));
        assert!(matches!(common, Command::Advance(_)) && former != common);
        assert!(commit(&mut old.clone(), common.clone()).is_err());
        let [by_former, by_common] = [former, common].map(|command| {
            let mut state = raised.clone();
            commit(&mut state, command).unwrap();
            (state.cursors, state.webhooks, state.crms)
        });
        assert_ne!(by_common.0, raised.cursors);
        assert_eq!(by_former, by_common);
    }
}

#[test]
fn a_new_feed_starts_at_the_next_cdr_and_never_moves_back() {
    for version in [2, 5] {
        let mut state = started().at_version(version);
        commit(&mut state, refuse_call(5, Cause::Busy)).unwrap();
        commit(&mut state, configure(vec![put_feed()])).unwrap();
        assert_eq!(state.cursors.feed_position("a"), Some(1));
        commit(&mut state, refuse_call(6, Cause::Busy)).unwrap();
        let outcomes = [2, 1, 3].map(|next| {
            let of = Counterpart::of::<CdrFeed>(TenantId::PROVIDER, "a");
            let command = Advance { of, to: Reached::Cdr { next, call: None } }.into_command(&state);
            commit(&mut state, command).is_ok()
        });
        assert_eq!((outcomes, state.cursors.feed_position("a")), ([true, true, false], Some(2)));
        commit(&mut state, configure(vec![ConfigChange::remove::<CdrFeed>("", "a")])).unwrap();
        assert!(state.cursors.ranges.is_empty());
    }
}
