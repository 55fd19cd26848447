//! Reconciles balances, invoices, the ledger and CDRs. The same Raft log entries produce them all, and each node sums
//! its own records to verify them.
//!
//! A difference of even one unit is an alarm: `doctor` reports it, and the gauge `tandem_books_wrong` counts it.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tandem_storage::archive::ArchiveError;
use tandem_storage::archive::reconciler::Reconciler;
use tokio::time::Instant;

use crate::diagnostics::doctor::{Finding, Level};
use crate::node::Node;

/// The pause after a reconciliation has caught up.
const INTERVAL: Duration = Duration::from_secs(5);
/// While catching up, sleep this many times as long as each step took, so that years of archive do not slow calls.
const IDLE_FACTOR: u32 = 9;
/// The approximate delay until an applied record is readable.
const READ_DELAY: Duration = Duration::from_millis(100);
/// The limit on mismatched accounts that a finding lists.
const LISTED_MAX: usize = 5;

#[derive(Debug, Default)]
pub(crate) struct ReconciliationResult {
    /// The mismatched accounts of the last reconciliation. `None` until the first one completes.
    mismatches: Mutex<Option<Vec<String>>>,
    /// Why the last step could not read the archive.
    failure: Mutex<Option<String>>,
}

/// Reconciles new records until the node stops.
pub(crate) async fn reconcile_continuously(node: Arc<Node>) {
    let (archive, data) = (node.archive.clone(), node.data.clone());
    let Ok(mut reconciler) = tokio::task::spawn_blocking(move || Reconciler::resumed(&data, &archive)).await
    else {
        return;
    };
    let mut is_resumed = reconciler.is_resumed();
    loop {
        let data = node.data.clone();
        let (archive, view, started) = (node.archive.clone(), node.shared.view.load_full(), Instant::now());
        let read = tokio::task::spawn_blocking(move || {
            let found = reconciler.step(&archive, &view);
            if matches!(&found, Ok(Some(mismatches)) if mismatches.is_empty()) {
                reconciler.save_if_due(&data, &view);
            }
            (reconciler, found)
        });
        let Ok((kept, found)) = read.await else { return };
        reconciler = kept;
        node.reconciliation.note_failure(found.as_ref().err());
        let pause = match found {
            Ok(None) => (started.elapsed() * IDLE_FACTOR).max(READ_DELAY),
            // The checkpoint has no checksum, and may be what is wrong.
            Ok(Some(mismatches)) if !mismatches.is_empty() && is_resumed => {
                (reconciler, is_resumed) = (Reconciler::default(), false);
                READ_DELAY
            }
            Ok(Some(mismatches)) => {
                node.reconciliation.publish(mismatches);
                INTERVAL
            }
            Err(ArchiveError::Rebuilding { .. }) => INTERVAL,
            Err(error) => {
                tracing::warn!(%error, "ledger reconciliation failed; retrying");
                INTERVAL
            }
        };
        tokio::time::sleep(pause).await;
    }
}

impl ReconciliationResult {
    fn note_failure(&self, error: Option<&ArchiveError>) {
        let error = error.filter(|error| !matches!(error, ArchiveError::Rebuilding { .. }));
        *self.failure.lock().unwrap_or_else(PoisonError::into_inner) = error.map(ToString::to_string);
    }

    fn publish(&self, mismatches: Vec<String>) {
        metrics::gauge!("tandem_books_wrong").set(u32::try_from(mismatches.len()).unwrap_or(u32::MAX));
        let mut known = self.mismatches.lock().unwrap_or_else(PoisonError::into_inner);
        if !mismatches.is_empty() && known.as_ref() != Some(&mismatches) {
            tracing::error!(
                alert = "books_differ",
                accounts = mismatches.join("; "),
                "balances, invoices, ledger and CDRs do not match"
            );
        }
        *known = Some(mismatches);
    }

    /// For `doctor`.
    pub(crate) fn finding(&self) -> Finding {
        let known = self.mismatches.lock().unwrap_or_else(PoisonError::into_inner);
        let failure = self.failure.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(why) = failure.as_ref().filter(|_| known.as_ref().is_none_or(Vec::is_empty)) {
            let what = format!("the reconciliation cannot read the archive: {why}");
            return Finding::bad("books", Level::Warning, what, "it goes on once the records can be read");
        }
        match known.as_deref() {
            None => Finding::ok("books", "reconciliation is in progress"),
            Some([]) => Finding::ok("books", "balances, invoices, ledger and CDRs agree"),
            Some(mismatches) => {
                let named = mismatches.iter().take(LISTED_MAX).cloned().collect::<Vec<_>>().join("; ");
                Finding::bad(
                    "books",
                    Level::Failure,
                    format!("{} accounts do not reconcile: {named}", mismatches.len()),
                    "keep all data directories, and compare `tandem cluster hash`: deploy/runbooks/books-differ.md",
                )
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use tandem_state::alerts::AlertKind;
    use tandem_state::archive::{ArchivePayload, ArchiveRecord, Stream, StreamHead};
    use tandem_state::billing::Receivable;
    use tandem_state::billing::money::Money;
    use tandem_state::config::{AccountSettings, ConfigChange, RateDeck, Tenant};
    use tandem_state::{
        Account, Batch, ClusterTime, Command, EntryKind, Incarnation, LedgerEntry, NewEntry, NodeId, Origin,
        Principal, Proposal, State, TenantId,
    };
    use tandem_storage::archive::Archive;
    use tandem_storage::archive::store::ArchiveStore;
    use tandem_storage::disk::system;

    use super::*;

    const ACME: TenantId = TenantId(1);

    fn entry(seq: u64, amount: i64) -> ArchiveRecord {
        let entry = NewEntry {
            kind: EntryKind::TopUp,
            amount: Money(amount),
            cdr: String::new(),
            reason: "cash".into(),
        };
        let (author, at, balance) = (Principal::Node(NodeId(1)), ClusterTime(seq), Money(0));
        let payload = ArchivePayload::Entry(Box::new(LedgerEntry {
            tenant: ACME,
            number: seq + 1,
            at,
            entry,
            balance,
            author,
            booking: None,
        }));
        ArchiveRecord { stream: Stream::Ledger, seq, position: seq + 1, payload }
    }

    fn state(count: u64, balance: i64) -> State {
        let mut state = State::default();
        state.archive.edit().heads.insert(Stream::Ledger, StreamHead { count, chain: [0; 32] });
        state.billing.edit().accounts.insert(ACME, Account { balance: Money(balance), ..Account::default() });
        state
    }

    fn run_to_end(reconciler: &mut Reconciler, archive: &Archive, state: &State) -> Vec<String> {
        (0..100).find_map(|_| reconciler.step(archive, state).unwrap()).unwrap()
    }

    #[track_caller]
    fn assert_raised(result: &ReconciliationResult, kind: AlertKind) {
        assert_eq!(crate::alerts::own::books("n1", result).map(|alert| alert.kind), Some(kind));
    }

    #[track_caller]
    fn assert_cleared(result: &ReconciliationResult, kind: AlertKind) {
        assert_ne!(crate::alerts::own::books("n1", result).map(|alert| alert.kind), Some(kind));
    }

    #[test]
    fn doctor_warns_while_the_archive_cannot_be_read_and_no_alert_says_that_the_books_differ() {
        let result = ReconciliationResult::default();
        result.publish(Vec::new());
        result.note_failure(Some(&ArchiveError::Storage("the bucket is down".into())));
        assert_eq!(result.finding().level, Level::Warning);
        assert_cleared(&result, AlertKind::BooksDiffer);
        result.note_failure(None);
        assert_eq!(result.finding().level, Level::Ok);
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_restart_goes_on_from_the_checkpoint_unless_the_archive_has_other_records() {
        let data = tempfile::tempdir().unwrap();
        let filled = |name: &str, amounts: &[i64]| {
            let path = data.path().join(name);
            let mut store = ArchiveStore::open(&system(), &Arc::default(), &path, 64 * 1024).unwrap();
            (0..).zip(amounts).for_each(|(seq, amount)| store.append(&[entry(seq, *amount).into()]).unwrap());
            store.reader().shared.wait_indexed();
            store
        };
        let (store, mut saved, mut reconciler) =
            (filled("saved", &[100, 100]), state(2, 200), Reconciler::default());
        saved.archive.edit().heads.insert(Stream::Ledger, store.head(Stream::Ledger));
        assert_eq!(run_to_end(&mut reconciler, &store.reader(), &saved), [""; 0]);
        reconciler.save(data.path(), &saved);

        for (name, amounts, is_resumed) in [("grown", [100, 100, 5], true), ("other", [150, 50, 5], false)] {
            let store = filled(name, &amounts);
            let mut resumed = Reconciler::resumed(data.path(), &store.reader());
            assert_eq!(resumed.is_resumed(), is_resumed);
            let replaying = resumed.step(&store.reader(), &state(1, amounts[0])).unwrap();
            assert!(replaying.is_none_or(|mismatches| mismatches.is_empty()));
            assert_eq!(run_to_end(&mut resumed, &store.reader(), &state(3, 205)), [""; 0]);
        }
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_balance_that_is_one_unit_off_its_ledger_is_reported() {
        let dir = tempfile::tempdir().unwrap();
        let mut store = ArchiveStore::open(&system(), &Arc::default(), dir.path(), 64 * 1024).unwrap();
        for seq in 0..3 {
            store.append(&[entry(seq, 100).into()]).unwrap();
        }
        let (archive, mut reconciler) = (store.reader(), Reconciler::default());
        archive.shared.wait_indexed();
        // The third entry is newer than this state.
        assert_eq!(run_to_end(&mut reconciler, &archive, &state(2, 200)), [""; 0]);
        assert_eq!(run_to_end(&mut reconciler, &archive, &state(3, 300)), [""; 0]);
        let mismatches = run_to_end(&mut reconciler, &archive, &state(3, 299));
        assert_eq!(mismatches, ["#1 (ledger +1, CDRs +0 millionths)"]);
        let result = ReconciliationResult::default();
        result.publish(mismatches);
        assert_eq!(result.finding().level, Level::Failure);
        assert_raised(&result, AlertKind::BooksDiffer);
        result.publish(run_to_end(&mut reconciler, &archive, &state(3, 300)));
        assert_cleared(&result, AlertKind::BooksDiffer);
        store.sync_handle().close().await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn an_unpaid_invoice_that_the_ledger_does_not_explain_is_reported() {
        let deck = RateDeck { name: "retail".into(), currency: "GBP".into(), ..RateDeck::default() };
        let account =
            Some(Box::new(AccountSettings { rate_deck: "retail".into(), ..AccountSettings::default() }));
        let (name, domain, currency) = ("acme".into(), "acme.example".into(), "GBP".into());
        let tenant = Tenant { name, domain, currency, account, ..Tenant::default() };
        let command =
            Command::Configure { changes: vec![ConfigChange::put("", deck), ConfigChange::tenant(tenant)] };
        let origin = Origin { node: NodeId(1), incarnation: Incarnation(1), seq: 1, low_water: 0 };
        let proposal = Proposal {
            origin,
            principal: Principal::Node(NodeId(1)),
            idempotency: None,
            command,
            client: None,
        };
        let mut intact = State::default().at_version(5);
        let applied = intact.apply(1, &Batch { stamp: ClusterTime(1), proposals: vec![proposal] });
        let mut wrong = intact.clone();
        let unpaid = Receivable { open: Money(10_000), due: ClusterTime(1), attempts: 0 };
        wrong.billing.edit().receivables.insert((ACME, "00000001".into()), unpaid);

        let dir = tempfile::tempdir().unwrap();
        let mut store = ArchiveStore::open(&system(), &Arc::default(), dir.path(), 64 * 1024).unwrap();
        store.append(&applied.archive).unwrap();
        let (archive, mut reconciler, result) =
            (store.reader(), Reconciler::default(), ReconciliationResult::default());
        archive.shared.wait_indexed();
        let mismatches = run_to_end(&mut reconciler, &archive, &wrong);
        assert_eq!(mismatches, ["acme (its invoices have 0.01 more unpaid than it owes)"]);
        result.publish(mismatches);
        assert_raised(&result, AlertKind::BooksDiffer);
        result.publish(run_to_end(&mut reconciler, &archive, &intact));
        assert_cleared(&result, AlertKind::BooksDiffer);
        store.sync_handle().close().await;
    }
}
