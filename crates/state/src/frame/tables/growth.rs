//! Tests that no tick, call, registration or failover visits more rows in a large cluster than in a smaller one.

use serde_json::json;

use super::count_rows_visited;
use crate::config::*;
use crate::fixture::*;
use crate::registrations::Binding;
use crate::*;

/// At both sizes, each table has more rows than a slice.
const SIZES: [u32; 2] = [600, 1_200];
const PHONES: u32 = 12;
const NOW: u64 = 1_000_000;

fn apply(state: &mut State, at: u64, node: u64, command: Command) {
    let seq = if command.is_lease_command() { 0 } else { 100 + state.position };
    let applied = state.apply_unchecked(state.position + 1, &batch(at, vec![propose(node, seq, command)]));
    assert!(applied.outcomes[0].is_ok(), "{:?}", applied.outcomes);
}

/// A tenant with an account, and rows in the tables that grow with customers or with time.
fn customer(name: &str, account: Option<Box<AccountSettings>>) -> Vec<ConfigChange> {
    let recording = serde_json::from_value(json!({"keep": "30d"})).unwrap();
    let mut changes = vec![ConfigChange::tenant(Tenant { account, recording, ..tenant(name) })];
    changes.extend((0..PHONES).map(|nth| put_extension(name, &(200 + nth).to_string())));
    for nth in 0..4 {
        let (id, start, extension) = (nth.to_string(), ClusterTime(NOW), "200".to_owned());
        changes.push(ConfigChange::put(name, Recording { id: id.clone(), start, ..Recording::default() }));
        let message = VoicemailMessage { id: id.clone(), extension, time: start, ..Default::default() };
        changes.push(ConfigChange::put(name, message));
        let (calls, by, at) = ("200".into(), "200".into(), ClusterTime(100 * NOW));
        changes
            .push(ConfigChange::put(name, ScheduledCall { id, calls, by, at, ..ScheduledCall::default() }));
    }
    changes
}

/// All phones are at node 1, every other one over TCP.
fn cluster(tenants: u32) -> State {
    let mut state = with_account("100").at_version(tables::NEWEST_APPLY_VERSION);
    let account = state.tenant(TenantId(1)).unwrap().account.clone();
    for nth in 0..tenants {
        let name = format!("t{nth}");
        apply(&mut state, NOW, 1, configure(customer(&name, account.clone())));
        let tenant = state.tenant_by_name(&name).unwrap().0;
        for phone in 0..PHONES {
            let number = (200 + phone).to_string();
            let command = if phone % 2 == 0 { bind(&number, 1) } else { bind_tcp(&number, 1) };
            let Command::Bind { mut binding, .. } = command else { panic!() };
            (binding.tenant, binding.granted_s) = (tenant, 600);
            binding.flow.connection *= u64::from(nth * PHONES + phone + 2);
            let (revision, since) = (Revision(state.position), state.time);
            state.registrations.put_binding(Binding { spec: binding, revision, since });
        }
    }
    state
}

/// The rows that each kind of entry visits. A tick visits the most in one of its turns.
fn visits(tenants: u32) -> Vec<(&'static str, u64)> {
    let mut state = cluster(tenants);
    let paid = create_paid(3, paid_attempt(&state, "+441", 60));
    let mut count = |seconds: std::ops::Range<u64>, node: u64, command: Command| {
        let at =
            |second| count_rows_visited(|| apply(&mut state, NOW + second * 1_000, node, command.clone()));
        seconds.map(at).max().unwrap()
    };
    let recording = Recording { id: "new".into(), start: ClusterTime(NOW), ..Recording::default() };
    vec![
        ("a tick", count(0..10, 1, Command::Tick)),
        ("a renewal", count(10..11, 1, renew(1, 2))),
        ("a registration", count(10..11, 1, bind_tcp("101", 1))),
        ("a new call", count(10..11, 1, create_call(1))),
        ("a new paid call", count(10..11, 1, paid)),
        ("a checkpoint", count(11..12, 1, checkpoint(1, CallChange::default()))),
        ("the end of a paid call", count(12..13, 1, end_call(3, CallChange::default()))),
        ("a recording", count(12..13, 1, configure(vec![ConfigChange::put("acme", recording)]))),
        ("a failover", count(13..14, 2, end_lease(1, 1, 1))),
        ("a tick after a failover", count(14..30, 2, Command::Tick)),
    ]
}

#[test]
fn an_entry_visits_as_many_rows_in_a_cluster_of_twice_the_size() {
    let [small, large] = SIZES.map(visits);
    assert!(small.iter().any(|(_, rows)| *rows > 0));
    for ((entry, small), (_, large)) in small.into_iter().zip(large) {
        // The busiest turns of two slices can fall on the same tick or not.
        assert!(large <= small + small / 100, "{entry} visits {small} and {large} rows");
    }
}
