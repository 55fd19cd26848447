//! Applies the steps of an import. Until the last one, nothing of it is visible but CDRs and ledger entries of a tenant
//! ID that has no tenant.

use std::collections::BTreeMap;
use std::sync::Arc;

use sha2::{Digest, Sha256};
use tandem_callflow::{Reason, reason};

use super::install::{has_audio, installed};
use super::{
    ArchiveHead, ArchiveId, ArchivedTenant, Import, ImportAction, ImportStage, ImportStep, Member,
    PendingKey, Section,
};
use crate::apply::{ApplyStep, Publication};
use crate::archive::ArchivePayload;
use crate::billing::money::Money;
use crate::billing::{EntryKind, LedgerEntry};
use crate::bounds::{DAY_MS, invalid};
use crate::bundles::legacy::predates_bundles;
use crate::bundles::plan::awaits_bundling;
use crate::command::{Origin, Principal};
use crate::config::Kind;
use crate::ids::{ClusterId, Incarnation, NodeId, TenantId};
use crate::messaging::chat::ChatRecord;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tables::State;
use crate::trash::DeletedResource;

/// An import without a step for this long is abandoned.
const IDLE_MS: u64 = 7 * DAY_MS;
/// After a step, an older archive cannot take the import's place for this long.
const BUSY_MS: u64 = 10 * 60_000;
/// How far the source's cluster time may be ahead. Ledgers and billing periods must not begin in the future.
const AHEAD_MS_MAX: u64 = 5 * 60_000;
/// The pending rows of an import that one log entry installs or drops after its last step.
const DRAINED_MAX: usize = 10_000;
/// How many conflicts a refusal names. A [`DryRun`] names all.
const CONFLICTS_SHOWN: usize = 10;

pub(crate) fn apply(state: &mut State, step: &mut ApplyStep<'_>, wanted: &ImportStep) -> Outcome {
    let (of, action) = (wanted.of, &wanted.action);
    match action {
        ImportAction::Begin { head, here, replaces } => {
            return state.atomically(step, |state, _| begin(state, head, *here, *replaces));
        }
        ImportAction::Install => return install(state, step, of, true),
        _ => {}
    }
    let (id, mut import) = current(state, of)?;
    match (action, import.stage) {
        (_, ImportStage::Installed) => return Ok(Reply::Done),
        (ImportAction::Abandon, _) => abandon(&mut import),
        (_, ImportStage::Abandoned) => return Err(conflict(reason!(WrongState, "the import was abandoned"))),
        (ImportAction::Rows(rows), _) => {
            if rows.iter().any(|(section, _)| *section > Section::RECORDINGS) {
                return Err(invalid("rows", reason!(BadFormat, "include one of an unknown table")));
            }
            for (section, row) in rows {
                let hash: [u8; 32] = Sha256::digest(row).into();
                state.imports.pending.insert((id, *section, hash), Arc::from(row.as_slice()));
            }
        }
        (ImportAction::Records(records), _) => {
            let mut added = add_records(state, &mut import, records)?;
            step.effects.append(&mut added);
        }
        (ImportAction::File(file), _) => {
            state.imports.pending.insert((id, Section::FILES, file.0), Arc::from(Vec::new()));
        }
        (ImportAction::Complete(rows), _) => {
            let arrived = state.imports.rows(id, Section::FIRST..=Section::RECORDINGS).count();
            if usize::try_from(*rows).ok() != Some(arrived) {
                return Err(conflict(reason!(Mismatch, "not all {rows} rows of the archive have arrived")));
            }
            (import.stage, import.completed) = (ImportStage::Complete, Some(of.position));
        }
        (ImportAction::Begin { .. } | ImportAction::Install, _) => {}
    }
    store(state, id, import);
    Ok(Reply::Done)
}

/// Creates the tenants of a complete import, or changes nothing. Unless it `stages` them, they are as exported.
pub(crate) fn install(state: &mut State, step: &mut ApplyStep<'_>, of: ArchiveId, stages: bool) -> Outcome {
    let (id, mut import) = current(state, of)?;
    match import.stage {
        ImportStage::Installed => return Ok(Reply::Done),
        ImportStage::Complete => {}
        ImportStage::Receiving | ImportStage::Abandoned => {
            return Err(conflict(reason!(WrongState, "the archive has not arrived in full")));
        }
    }
    *state = installed(state, step, (id, &import), stages).map_err(|mut conflicts| {
        conflicts.truncate(CONFLICTS_SHOWN);
        conflict(reason!(WrongState, "{}", conflicts.join("; ")))
    })?;
    let name = import.members.first().map(|member| state.tenant_name(member.id)).unwrap_or_default();
    step.effects.push(Publication::Audit(format!("import tenant {name} from cluster {}", of.cluster)));
    import.stage = ImportStage::Installed;
    import.members.iter_mut().for_each(|member| member.ledger = None);
    store(state, id, import);
    state.imports.remove_rows(id, Section::RESOURCES);
    drain(state, id);
    Ok(Reply::Done)
}

fn conflict(why: Reason) -> Refusal {
    Refusal::Conflict(why)
}

fn current(state: &State, of: ArchiveId) -> Result<(u64, Import), Refusal> {
    let found = state.imports.latest(of).filter(|(_, one)| one.of == of).map(|(id, one)| (id, one.clone()));
    found.ok_or_else(|| {
        conflict(reason!(WrongState, "this is not the tenant's latest archive to be imported"))
    })
}

fn store(state: &mut State, id: u64, import: Import) {
    let touched = state.time;
    state.imports.all.insert(id, Arc::new(Import { touched, ..import }));
}

fn abandon(import: &mut Import) {
    (import.stage, import.completed) = (ImportStage::Abandoned, None);
}

/// Replies `Done` if this very archive is installed already.
fn begin(state: &mut State, head: &ArchiveHead, here: ClusterId, replaces: bool) -> Outcome {
    check_head(state, head)?;
    let mut resumed = None;
    if let Some((id, mut former)) = state.imports.latest(head.id).map(|(id, one)| (id, one.clone())) {
        if former.stage == ImportStage::Installed {
            let exists = former.members.first().is_some_and(|member| state.tenant(member.id).is_some());
            if former.of == head.id && exists && !(replaces && former.is_restore()) {
                return Ok(Reply::Done);
            }
        } else if continues(state, &former, head, replaces) {
            resumed = Some((id, Import { replaces, ..former }));
        } else {
            let is_busy =
                former.stage != ImportStage::Abandoned && state.time.since_ms(former.touched) < BUSY_MS;
            if is_busy && former.of.position > head.id.position {
                return Err(conflict(reason!(WrongState, "a later archive of the tenant is being imported")));
            }
            abandon(&mut former);
            store(state, id, former);
        }
    }
    let (id, mut import) = resumed.unwrap_or_else(|| new_import(state, head, here, replaces));
    if head.since > import.completed {
        return Err(conflict(reason!(
            WrongState,
            "the archive has only the changes since one that is not here"
        )));
    }
    for one in &head.tenants {
        if import.members.iter().all(|member| member.source != one.id) {
            let member = new_member(state, &import, one)?;
            import.members.push(member);
        }
    }
    if import.of != head.id {
        state.imports.remove_rows(id, Section::RECORDINGS);
    }
    if import.of != head.id || import.stage == ImportStage::Abandoned {
        (import.of, import.stage) = (head.id, ImportStage::Receiving);
    }
    import.reseller =
        head.reseller.as_ref().and_then(|(id, name)| Some((*id, state.tenant_by_name(name)?.0)));
    store(state, id, import);
    Ok(Reply::Placed(id))
}

fn check_head(state: &State, head: &ArchiveHead) -> Result<(), Refusal> {
    if head.apply_version > state.apply_version {
        return Err(Refusal::NotInForce { needs: head.apply_version, current: state.apply_version });
    }
    if head.time.since_ms(state.time) > AHEAD_MS_MAX {
        let time = head.time.rfc3339();
        return Err(conflict(reason!(
            WrongState,
            "the archive is of {time}, which is after this cluster's time"
        )));
    }
    let is_first = head.tenants.first().is_some_and(|one| one.id == head.id.tenant);
    if !is_first || head.tenants.iter().any(|one| one.id == TenantId::PROVIDER) {
        return Err(invalid("tenants", reason!(BadList, "do not begin with the archive's tenant")));
    }
    Ok(())
}

/// Whether an unfinished import has the IDs that this archive needs, and has taken in the first of its records.
fn continues(state: &State, import: &Import, head: &ArchiveHead, replaces: bool) -> bool {
    let fits = |one: &ArchivedTenant| match import.members.iter().find(|member| member.source == one.id) {
        Some(member) => {
            staged_copy(state, import.here, one).filter(|_| replaces) == member.is_known.then_some(member.id)
        }
        None => one.id > import.last_tenant,
    };
    import.of.position <= head.id.position && head.tenants.iter().all(fits)
}

fn staged_copy(state: &State, here: ClusterId, one: &ArchivedTenant) -> Option<TenantId> {
    let (id, config) = state.tenant_by_name(&one.name)?;
    (config.is_staged() && state.imports.birth(here, id) == one.birth).then_some(id)
}

fn new_import(state: &State, head: &ArchiveHead, here: ClusterId, replaces: bool) -> (u64, Import) {
    let import = Import {
        of: head.id,
        stage: ImportStage::Receiving,
        members: Vec::new(),
        here,
        replaces,
        reseller: None,
        last_tenant: head.last_tenant,
        next: BTreeMap::new(),
        completed: None,
        touched: state.time,
    };
    (state.imports.all.get_max().map_or(1, |(last, _)| last.saturating_add(1)), import)
}

/// A restored tenant gets its old ID, and one that replaces its staged copy gets that copy's. Any other gets a new ID.
fn new_member(state: &mut State, import: &Import, one: &ArchivedTenant) -> Result<Member, Refusal> {
    let copy = staged_copy(state, import.here, one).filter(|_| import.replaces);
    let id = if import.is_restore() { Some(one.id) } else { copy };
    let id = id.or_else(|| state.last_tenant.0.checked_add(1).map(TenantId));
    let id = id.ok_or_else(|| invalid("tenants", reason!(TooMany, "ids ran out")))?;
    let last = state.last_tenant.max(id);
    state.common.last_tenant = last;
    let ledger = state.imports.member(id).and_then(|former| former.ledger);
    Ok(Member { source: one.id, id, birth: one.birth, is_known: copy == Some(id), ledger, calls: Money(0) })
}

impl Member {
    /// The number of entries in the tenant's ledger here, and their sum.
    pub(super) fn ledger_in(&self, state: &State) -> (u64, Money) {
        let account = state.billing.accounts().get(&self.id);
        self.ledger.or(account.map(|account| (account.entries, account.balance))).unwrap_or_default()
    }

    /// Returns false for an entry that this cluster has already.
    fn add_entry(&mut self, state: &State, entry: &LedgerEntry) -> Result<bool, Refusal> {
        let (entries, balance) = self.ledger_in(state);
        if self.is_known && entry.number == entries && entry.balance != balance {
            let name = state.tenant_name(self.id);
            return Err(conflict(reason!(Mismatch, "the ledger of tenant {name} has other entries here")));
        }
        if self.is_known && entry.number <= entries {
            return Ok(false);
        }
        self.ledger = Some((entry.number, balance.plus(entry.entry.amount)));
        if entry.entry.is_cost_of_call() || entry.entry.kind == EntryKind::Sms {
            self.calls = self.calls.plus(entry.entry.amount);
        }
        Ok(true)
    }
}

fn add_records(state: &State, import: &mut Import, records: &[Vec<u8>]) -> Result<Vec<Publication>, Refusal> {
    let (translation, mut added) = (import.translation(state.apply_version), Vec::new());
    let foreign =
        || invalid("records", reason!(BadFormat, "include one that is unreadable, or another tenant's"));
    if import.is_restore() {
        return Ok(added);
    }
    for bytes in records {
        let record = translation.record(bytes).map_err(|_| foreign())?;
        let next = import.next.entry(record.stream).or_default();
        if record.seq < *next {
            continue;
        }
        *next = record.seq.saturating_add(1);
        let members = &mut import.members;
        match record.payload {
            ArchivePayload::Entry(entry) => {
                let member = members.iter_mut().find(|one| one.id == entry.tenant).ok_or_else(foreign)?;
                if member.add_entry(state, &entry)? {
                    added.push(Publication::LedgerEntry(entry));
                }
            }
            ArchivePayload::Cdr(cdr) => {
                members.iter().find(|one| one.id == cdr.tenant).ok_or_else(foreign)?;
                cdr.payers().for_each(|(payer, cost)| add_cost(members, payer, cost.unwrap_or_default()));
                added.push(Publication::Cdr(cdr));
            }
            ArchivePayload::Queue(record) => {
                members.iter().find(|one| one.id == record.tenant).ok_or_else(foreign)?;
                added.push(Publication::Queue(record));
            }
            ArchivePayload::Chat(chat) => {
                let sms = match &*chat {
                    ChatRecord::Message(message) => message.sms.as_ref(),
                    ChatRecord::Update(update) => Some(&update.sms),
                };
                let bookings = sms.into_iter().flat_map(|sms| &sms.bookings);
                bookings.for_each(|(payer, cost)| add_cost(members, *payer, *cost));
                added.push(Publication::Chat(chat));
            }
            ArchivePayload::Event(_) | ArchivePayload::Audit(_) | ArchivePayload::Lost => {
                return Err(foreign());
            }
        }
    }
    Ok(added)
}

fn add_cost(members: &mut [Member], payer: TenantId, cost: Money) {
    if let Some(member) = members.iter_mut().find(|one| one.id == payer) {
        member.calls = member.calls.plus(cost);
    }
}

/// Goes on with the imports that have pending rows.
pub(crate) fn tick(state: &mut State) {
    let mut first: PendingKey = (0, Section::FIRST, [0; 32]);
    while let Some(id) = first_pending(state, first) {
        drain(state, id);
        first.0 = id.saturating_add(1);
    }
}

fn first_pending(state: &State, first: PendingKey) -> Option<u64> {
    state.imports.pending.range(first..).next().map(|(key, _)| key.0)
}

/// Installs some recordings of an installed import, or drops some rows of an abandoned one. Files go last.
fn drain(state: &mut State, id: u64) {
    let Some(import) = state.imports.all.get(&id).cloned() else { return };
    if matches!(import.stage, ImportStage::Receiving | ImportStage::Complete) {
        if state.time.since_ms(import.touched) > IDLE_MS {
            let mut import = Import::clone(&import);
            abandon(&mut import);
            store(state, id, import);
        }
        return;
    }
    if import.stage == ImportStage::Installed && awaits_bundling(state) {
        return;
    }
    let (translation, before) = (import.translation(state.apply_version), state.imports.clone());
    for (key, row) in before.rows(id, Section::FIRST..=Section::FILES).take(DRAINED_MAX) {
        if (key.1, import.stage) == (Section::RECORDINGS, ImportStage::Installed)
            && let Ok((owner, one)) = translation.decode::<(TenantId, DeletedResource)>(row)
            && can_follow(state, owner, &one)
            && state.tenant(owner).is_some()
            && has_audio(state, id, &one)
        {
            one.force_into(&mut state.common, owner);
        }
        state.imports.pending.remove(key);
    }
}

/// Whether a row can arrive after its tenant.
fn can_follow(state: &State, owner: TenantId, one: &DeletedResource) -> bool {
    match one {
        DeletedResource::VoicemailMessage(message) => {
            !predates_bundles(state) && state.mailbox(owner, &message.extension).is_some()
        }
        _ => one.kind() == Kind::Recording,
    }
}

/// An import into a copy of the state, which finds all conflicts before anything is written.
#[derive(Debug)]
pub struct DryRun(State);

impl DryRun {
    pub fn new(state: &State) -> DryRun {
        DryRun(state.clone())
    }

    fn with_step<T>(&mut self, run: impl FnOnce(&mut State, &mut ApplyStep<'_>) -> T) -> T {
        let origin = Origin { node: NodeId(0), incarnation: Incarnation(0), seq: 0, low_water: 0 };
        let (principal, position, now) = (&Principal::Node(origin.node), self.0.position, self.0.time);
        run(&mut self.0, &mut ApplyStep { origin: &origin, principal, position, now, effects: Vec::new() })
    }

    /// It needs `Begin` and all `Rows`.
    pub fn apply(&mut self, wanted: &ImportStep) -> Outcome {
        self.with_step(|state, step| apply(state, step, wanted))
    }

    /// Each shared resource that the cluster lacks, and each collision.
    pub fn conflicts(mut self, of: ArchiveId) -> Vec<String> {
        let (id, import) = match current(&self.0, of) {
            Ok((_, import)) if import.stage == ImportStage::Installed => return Vec::new(),
            Ok((id, import)) => (id, Import { stage: ImportStage::Receiving, ..import }),
            Err(refusal) => return vec![refusal.to_string()],
        };
        match self.with_step(|state, step| installed(state, step, (id, &import), true)) {
            Ok(state) => state.check_invariants().err().iter().map(ToString::to_string).collect(),
            Err(conflicts) => conflicts,
        }
    }
}
