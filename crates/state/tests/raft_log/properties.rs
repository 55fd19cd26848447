//! Property tests that hold for any sequence of commands, valid or not.

use std::collections::BTreeMap;

use proptest::prelude::*;
use tandem_encoding::ApplyVersion;
use tandem_state::archive::{ArchivePayload, Archived, Stream, StreamHead};
use tandem_state::billing::money::Money;
use tandem_state::config::*;
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::*;

use crate::generators::{DAILY, deck, log, payer, terms};

/// Gives both tenants of a log an account in its first entry.
fn with_accounts(mut log: Vec<Batch>) -> Vec<Batch> {
    for proposal in log.iter_mut().flat_map(|entry| &mut entry.proposals) {
        if let Command::NodeStarted { node } = &mut proposal.command {
            node.apply_version = NEWEST_APPLY_VERSION;
        }
    }
    let mut opened = log[0].proposals[0].clone();
    opened.origin.seq = 999;
    let changes = ["acme", "globex"].map(|name| ConfigChange::tenant(payer(name)));
    opened.command = Command::Configure { changes: std::iter::once(deck()).chain(changes).collect() };
    log[0].proposals.push(opened);
    log
}

fn replay(log: &[Batch]) -> (State, Vec<Applied>) {
    let mut state = State::default();
    let applied =
        log.iter().zip(1..).map(|(entry, position)| state.apply_unchecked(position, entry)).collect();
    (state, applied)
}

fn cases(cases: u32) -> ProptestConfig {
    ProptestConfig { cases, failure_persistence: None, ..ProptestConfig::default() }
}

proptest! {
    #![proptest_config(cases(200))]

    #[test]
    fn invariants_hold_after_every_entry(log in log()) {
        let mut state = State::default();
        for (entry, position) in log.iter().zip(1..) {
            let time = state.time;
            let applied = state.apply_unchecked(position, entry);
            prop_assert_eq!(state.check_invariants(), Ok(()));
            prop_assert_eq!(applied.outcomes.len(), entry.proposals.len());
            prop_assert!(state.time >= time);
        }
    }

    #[test]
    fn a_replica_restored_from_any_snapshot_reaches_the_same_state(log in log(), at: prop::sample::Index) {
        let at = at.index(log.len());
        let (state, applied) = replay(&log);
        let (early, _) = replay(&log[..at]);
        let mut late = State::decode_snapshot(&early.encode_snapshot(), ApplyVersion(NEWEST_APPLY_VERSION)).unwrap();
        prop_assert_eq!(&late, &early);
        for ((entry, position), expected) in log.iter().zip(1..).zip(&applied).skip(at) {
            prop_assert_eq!(&late.apply_unchecked(position, entry), expected);
        }
        prop_assert_eq!(late.hash(), state.hash());
        prop_assert_eq!(late, state);
    }
}

proptest! {
    // The suite `sim` runs all cases.
    #![proptest_config(cases(if std::env::var_os("TANDEM_ALL_CASES").is_some() { 200 } else { 20 }))]

    #[test]
    fn no_account_is_overdrawn_and_its_ledger_and_cdrs_match_its_balance(log in log()) {
        let mut state = State::default().at_version(NEWEST_APPLY_VERSION);
        let log = with_accounts(log);
        let applied: Vec<Applied> =
            log.iter().zip(1..).map(|(entry, position)| state.apply_unchecked(position, entry)).collect();
        prop_assert!(state.billing.accounts().len() >= 2, "{:?}", applied[0].outcomes);
        for (tenant, account) in state.billing.accounts() {
            let (mut balance, mut entries, mut calls, mut costs) = (0, 0, 0, 0);
            for archived in applied.iter().flat_map(|entry| &entry.archive) {
                match &archived.record.payload {
                    ArchivePayload::Cdr(cdr) if cdr.tenant == *tenant => costs += cdr.cost.map_or(0, |cost| cost.0),
                    ArchivePayload::Entry(entry) if entry.tenant == *tenant => {
                        (balance, entries) = (balance + entry.entry.amount.0, entries + 1);
                        // Re-rating corrections appear in no CDR.
                        let is_of_cdr = entry.entry.kind == EntryKind::Call && entry.entry.reason.is_empty();
                        calls -= if is_of_cdr { entry.entry.amount.0 } else { 0 };
                        prop_assert_eq!((entry.number, entry.balance.0), (entries, balance));
                    }
                    _ => {}
                }
            }
            prop_assert_eq!((account.balance.0, account.entries, costs), (balance, entries, calls));
            // Only a re-rating correction may overdraw an account.
            let is_solvent = account.balance >= Money(0) && state.billing.available_credit(&state.common, &state.commerce, *tenant) >= Money(0);
            prop_assert!(is_solvent || account.reratings > 0);
        }
    }

    #[test]
    fn daily_spend_never_exceeds_the_limit(log in log()) {
        let mut state = State::default().at_version(NEWEST_APPLY_VERSION);
        let mut log = with_accounts(log);
        let changes = log.iter_mut().flat_map(|entry| &mut entry.proposals).filter_map(|proposal| {
            if let Command::Configure { changes } = &mut proposal.command { Some(changes) } else { None }
        });
        for change in changes.flatten() {
            if let ConfigChange::Put { resource: AnyResource::Tenant(tenant), .. } = change {
                tenant.account = Some(Box::new(terms()));
            }
        }
        for (entry, position) in log.iter().zip(1..) {
            state.apply_unchecked(position, entry);
            for (tenant, account) in state.billing.accounts() {
                let reserved = state.billing.reserved_by(*tenant).credit.0;
                prop_assert!(account.day.spent.0 + reserved <= DAILY.0);
            }
        }
    }

    #[test]
    fn a_retried_entry_changes_nothing_but_the_position(log in log()) {
        let mut state = State::default();
        for (entry, position) in log.iter().zip(1..) {
            let first = state.apply_unchecked(2 * position, entry);
            // Lease commands are compare-and-set, and are evaluated again on every retry.
            if entry.proposals.iter().any(|proposal| proposal.command.is_lease_command()) {
                continue;
            }
            let before = state.clone();
            let again = state.apply_unchecked(2 * position + 1, entry);
            prop_assert_eq!(&again.archive, &Vec::new());
            prop_assert_eq!(&again.events, &Vec::new());
            for (first, again) in first.outcomes.iter().zip(&again.outcomes) {
                let gone = matches!(
                    again,
                    Err(Refusal::OutcomeForgotten | Refusal::StaleIncarnation | Refusal::LimitReached { .. })
                );
                let stored = |outcome: &Outcome| outcome.clone().map_err(|refusal| refusal.without_text());
                prop_assert!(stored(first) == stored(again) || gone, "{:?} then {:?}", first, again);
            }
            prop_assert_eq!((state.calls.active(), state.registrations.bindings()),
                (before.calls.active(), before.registrations.bindings()));
            prop_assert_eq!((&state.index().by_name, state.config()), (&before.index().by_name, before.config()));
        }
    }

    #[test]
    fn the_archive_has_no_gap_and_its_chain_is_that_of_the_state(log in log()) {
        let (state, applied) = replay(&log);
        let mut heads: BTreeMap<Stream, StreamHead> = BTreeMap::new();
        for Archived { record, bytes } in applied.iter().flat_map(|applied| &applied.archive) {
            let head = heads.entry(record.stream).or_default();
            prop_assert_eq!(record.seq, head.count);
            *head = head.after(bytes);
        }
        prop_assert_eq!(heads, state.archive.heads().iter().map(|(stream, head)| (*stream, *head)).collect());
    }

    #[test]
    fn events_are_in_order_and_each_is_archived(log in log()) {
        let (_, applied) = replay(&log);
        let mut last = None;
        for applied in &applied {
            let archived = applied.archive.iter().filter(|archived| archived.record.stream == Stream::Events).count();
            prop_assert_eq!(archived, applied.events.len());
            for event in &applied.events {
                prop_assert!(Some(event.id) > last);
                last = Some(event.id);
            }
        }
    }
}
