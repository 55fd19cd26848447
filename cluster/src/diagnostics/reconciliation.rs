//! Reconciles balances, invoices, the ledger and CDRs. The same Raft log entries produce them all, and each node sums
//! its own records to verify them.
//!
//! A difference of even one unit is an alarm: `doctor` reports it, and the gauge `tandem_books_wrong` counts it.

mod checkpoint;

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tandem_state::archive::{ArchivePayload, Stream};
use tandem_state::billing::money::Money;
use tandem_state::billing::{Audit, LedgerSums};
use tandem_state::messaging::chat::ChatRecord;
use tandem_state::{EntryKind, State, TenantId};
use tokio::time::Instant;

use crate::diagnostics::doctor::{Finding, Level};
use crate::node::Node;
use crate::storage::archive::record::StoredRecord;
use crate::storage::archive::{Archive, ArchiveError};
use crate::storage::segment::Cursor;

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
    let mut is_resumed = reconciler.saved != [0; 3];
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

/// Per-tenant totals of the archive records read so far.
#[derive(Debug)]
struct Reconciler {
    tallies: [StreamTally; 3],
    sums: BTreeMap<TenantId, Sums>,
    audit: Audit,
    /// The records of each stream that the last checkpoint has.
    saved: [u64; 3],
    /// If records are lost: each account's differences at the first comparison. Only a change of them is an alarm.
    unexplained: Option<BTreeMap<TenantId, (i128, i128)>>,
}

#[derive(Debug)]
struct StreamTally {
    stream: Stream,
    cursor: Cursor,
    /// Records read but not summed yet, because they may be newer than the state being compared.
    pending: VecDeque<(u64, TenantId, Sums)>,
}

/// The totals of an account's records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, serde::Serialize, serde::Deserialize)]
struct Sums {
    /// The sum of its ledger entries. Must equal its balance.
    entries: i128,
    /// The cost of its CDRs and SMS minus the ledger's charges for them. Must be zero.
    calls: i128,
    /// Must agree with its invoices.
    ledger: LedgerSums,
}

impl Sums {
    fn of_calls(cost: Money) -> Sums {
        Sums { calls: cost.0.into(), ..Sums::default() }
    }
}

impl Default for Reconciler {
    fn default() -> Reconciler {
        let tally = |stream| StreamTally { stream, cursor: Cursor::at(0), pending: VecDeque::new() };
        Reconciler {
            tallies: [Stream::Ledger, Stream::Cdrs, Stream::Chat].map(tally),
            sums: BTreeMap::new(),
            audit: Audit::default(),
            saved: [0; 3],
            unexplained: None,
        }
    }
}

impl Archive {
    /// Reconciles this node's archive from the first record up to `state`. Returns the mismatched accounts.
    pub fn reconcile(&self, state: &State) -> Result<Vec<String>, ArchiveError> {
        let mut reconciler = Reconciler::default();
        loop {
            if let Some(mismatches) = reconciler.step(self, state)? {
                return Ok(mismatches);
            }
        }
    }
}

impl Reconciler {
    /// Reads one chunk. Returns the mismatched accounts once all records up to `state` are read.
    fn step(&mut self, archive: &Archive, state: &State) -> Result<Option<Vec<String>>, ArchiveError> {
        // After a start, the node may still be replaying the entries of the checkpoint.
        if self.tallies.iter().zip(self.saved).any(|(tally, saved)| state.archive.count(tally.stream) < saved)
        {
            return Ok(None);
        }
        self.skip_expired(state);
        let mut is_done = true;
        for tally in &mut self.tallies {
            let end = state.archive.count(tally.stream);
            if tally.cursor.number() < end {
                tally.read_chunk(archive)?;
            }
            is_done &= tally.cursor.number() >= end;
            while tally.pending.front().is_some_and(|(number, ..)| *number < end)
                && let Some((_, tenant, sums)) = tally.pending.pop_front()
            {
                let sum = self.sums.entry(tenant).or_default();
                (sum.entries, sum.calls) = (sum.entries + sums.entries, sum.calls + sums.calls);
                sum.ledger = sum.ledger.plus(sums.ledger);
            }
        }
        Ok(is_done.then(|| self.mismatches(archive, state)))
    }

    /// Starts again at the state's floor if CDRs have expired that were not read. The state has their sums.
    fn skip_expired(&mut self, state: &State) {
        let first = state.privacy.first_retained(Stream::Cdrs);
        if self.tallies.iter().all(|tally| tally.stream != Stream::Cdrs || tally.cursor.number() >= first) {
            return;
        }
        *self = Reconciler::default();
        for tally in self.tallies.iter_mut().filter(|tally| tally.stream == Stream::Cdrs) {
            tally.cursor = Cursor::at(first);
        }
        let costs = state.privacy.expired_costs().iter();
        self.sums = costs.map(|(payer, cost)| (*payer, Sums::of_calls(*cost))).collect();
    }

    /// One text for each account that has a difference.
    fn mismatches(&mut self, archive: &Archive, state: &State) -> Vec<String> {
        let sums_of = |tenant: TenantId| self.sums.get(&tenant).copied().unwrap_or_default();
        let mut found: BTreeMap<TenantId, Vec<String>> = BTreeMap::new();
        let imported = state.imports.unmatched_costs();
        let differences = state.billing.accounts().iter().map(|(tenant, account)| {
            let Sums { entries, calls, .. } = sums_of(*tenant);
            let calls = calls - imported.get(tenant).map_or(0, |cost| i128::from(cost.0));
            (*tenant, (entries - i128::from(account.balance.0), calls))
        });
        let differences: BTreeMap<_, _> = differences.collect();
        if self.tallies.iter().any(|tally| archive.shared.has_lost(tally.stream)) {
            self.unexplained.get_or_insert_with(|| differences.clone());
        }
        for (tenant, (off, calls)) in differences {
            let known =
                self.unexplained.as_ref().and_then(|all| all.get(&tenant).copied()).unwrap_or_default();
            let (off, calls) = (off - known.0, calls - known.1);
            if (off, calls) != (0, 0) {
                found.insert(tenant, vec![format!("ledger {off:+}, CDRs {calls:+} millionths")]);
            }
        }
        if !archive.shared.has_lost(Stream::Ledger) {
            for (tenant, difference) in self.audit.differences(state, |tenant| sums_of(tenant).ledger) {
                found.entry(tenant).or_default().push(difference);
            }
        }
        found
            .into_iter()
            .filter(|(tenant, _)| !state.imports.is_ahead(*tenant))
            .map(|(tenant, all)| format!("{} ({})", state.tenant_name(tenant), all.join(", ")))
            .collect()
    }
}

impl StreamTally {
    fn read_chunk(&mut self, archive: &Archive) -> Result<(), ArchiveError> {
        let mut cursor = self.cursor;
        let records = archive.shared.scan(self.stream, &mut cursor)?;
        if cursor.number() != self.cursor.number() + records.len() as u64 {
            return Err(ArchiveError::Storage("CDRs have expired since this state".into()));
        }
        self.cursor = cursor;
        for record in records {
            let (tenant, sums) = match StoredRecord(record.payload).decode()?.payload {
                ArchivePayload::Cdr(cdr) => {
                    let sums = |cost: Option<Money>| Sums::of_calls(cost.unwrap_or_default());
                    let reseller_charges = cdr.charge.iter().flat_map(|charge| charge.reseller_charges());
                    let reseller_charges =
                        reseller_charges.map(|level| (record.number, level.reseller, sums(level.cost)));
                    self.pending.extend(reseller_charges.filter(|(_, _, sums)| *sums != Sums::default()));
                    (cdr.tenant, sums(cdr.cost))
                }
                ArchivePayload::Entry(entry) => {
                    let amount = i128::from(entry.entry.amount.0);
                    let is_of_cdr = entry.entry.is_cost_of_call();
                    let calls = if is_of_cdr || entry.entry.kind == EntryKind::Sms { amount } else { 0 };
                    (entry.tenant, Sums { entries: amount, calls, ledger: LedgerSums::of(&entry) })
                }
                ArchivePayload::Chat(chat) => {
                    let sms = match *chat {
                        ChatRecord::Message(message) => message.sms,
                        ChatRecord::Update(update) => Some(update.sms),
                    };
                    for (payer, cost) in sms.into_iter().flat_map(|sms| sms.bookings) {
                        self.pending.push_back((record.number, payer, Sums::of_calls(cost)));
                    }
                    continue;
                }
                ArchivePayload::Event(_)
                | ArchivePayload::Audit(_)
                | ArchivePayload::Queue(_)
                | ArchivePayload::Lost => continue,
            };
            if sums != Sums::default() {
                self.pending.push_back((record.number, tenant, sums));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use tandem_state::alerts::AlertKind;
    use tandem_state::archive::{ArchiveRecord, StreamHead};
    use tandem_state::billing::Receivable;
    use tandem_state::config::{AccountSettings, ConfigChange, RateDeck, Tenant};
    use tandem_state::{
        Account, Batch, ClusterTime, Command, Incarnation, LedgerEntry, NewEntry, NodeId, Origin, Principal,
        Proposal,
    };

    use super::*;
    use crate::storage::archive::store::ArchiveStore;
    use crate::storage::disk::system;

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

        for (name, amounts, first_read) in [("grown", [100, 100, 5], 2), ("other", [150, 50, 5], 0)] {
            let store = filled(name, &amounts);
            let mut resumed = Reconciler::resumed(data.path(), &store.reader());
            assert_eq!(resumed.tallies[0].cursor.number(), first_read);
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
