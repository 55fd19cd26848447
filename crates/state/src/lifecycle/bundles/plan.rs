//! Finds the work on bundles that is due. It follows from the state alone, so a new leader continues it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::{BUNDLE_MAX, Bundle, BundleErasures, BundleKey, BundleKind, BundleRow, BundledItem, legacy};
use crate::Counterpart;
use crate::bounds::{DAY_MS, MESSAGES_MAX, RECORDINGS_MAX};
use crate::config::{DynRows, Kind, ObjectStore, Recording, VoicemailMessage};
use crate::ids::{ClusterTime, FileHash, TenantId};
use crate::object_store::FilePolicy;
use crate::privacy::RetainedData;
use crate::speech::{AudioKey, AudioKind};
use crate::tables::State;
use crate::trash::DeletedResource;

const HOUR_MS: u64 = 3_600_000;
/// Rows are bundled once this many for one bundle have this age. Each addition rewrites an index.
const THRESHOLDS: [(usize, u64); 3] = [(BUNDLE_MAX, 0), (30, DAY_MS), (1, 90 * DAY_MS)];
/// Invoices and payments are bundled once this many of one kind are due.
const INVOICES_MIN: usize = 3;
/// The rows that return to the state in one command.
pub const REOPENED_MAX: usize = 50;

/// How long a row stays in the state at least. Webhooks and CRMs look for it there, and so do most users.
fn age_min_ms(state: &State, kind: AudioKind) -> u64 {
    match kind {
        AudioKind::Recording => HOUR_MS,
        AudioKind::Voicemail if is_crowded(state, kind) => HOUR_MS,
        AudioKind::Voicemail => 7 * DAY_MS,
    }
}

/// Work on one of a tenant's bundles.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BundleTask {
    Erase(BundleKey),
    /// Removes the rows that began before this time.
    Expire(BundleKey, ClusterTime),
    /// Deletes the objects that the index does not list.
    Clean(BundleKey),
    /// Returns some rows to the state, because their audio belongs elsewhere. They move from there.
    Reopen(BundleKey),
    /// See [`additions`].
    Add,
    /// See [`due_invoices`].
    AddInvoices,
}

/// The tenants that have work.
pub fn tenants_with_tasks(state: &State) -> Vec<TenantId> {
    let mut all: BTreeSet<TenantId> = state.bundles.all().keys().map(|(tenant, _)| *tenant).collect();
    all.extend(
        [Kind::Recording, Kind::VoicemailMessage]
            .into_iter()
            .flat_map(|kind| owners(state.config().table(kind))),
    );
    all.extend(state.billing.accounts().keys().chain(state.billing.former_tenants().keys()));
    all.into_iter().filter(|tenant| !tasks_of(state, *tenant).is_empty()).collect()
}

fn owners(rows: &DynRows) -> impl Iterator<Item = TenantId> {
    let first_from =
        move |tenant: u32| rows.range((TenantId(tenant), String::new())..).next().map(|(row, _)| row.0);
    std::iter::successors(first_from(0), move |tenant| first_from(tenant.0.checked_add(1)?))
}

/// A tenant's work, at most one task for each bundle.
pub fn tasks_of(state: &State, tenant: TenantId) -> Vec<BundleTask> {
    if legacy::predates_bundles(state) {
        return Vec::new();
    }
    let mut tasks = Vec::from_iter(state.bundles.of_tenant(tenant).filter_map(|one| task_of(state, one)));
    let mut may_reopen =
        tasks.iter().any(|task| matches!(task, BundleTask::Reopen(_))) && has_room(state, tenant);
    tasks.retain(|task| !matches!(task, BundleTask::Reopen(_)) || std::mem::take(&mut may_reopen));
    tasks.extend((!additions(state, tenant).is_empty()).then_some(BundleTask::Add));
    tasks.extend(due_invoices(state, tenant).map(|_| BundleTask::AddInvoices));
    tasks
}

fn task_of(state: &State, (key, bundle): (BundleKey, &Bundle)) -> Option<BundleTask> {
    if bundle.kind == BundleKind::Invoices {
        return None;
    }
    if BundleErasures::of(state).is_due(key, bundle) {
        return Some(BundleTask::Erase(key));
    }
    let (contents, store) =
        (bundle.contents.as_ref(), bundle.store.as_deref().map(|name| state.object_store(name)));
    if let Some((contents, expiry)) = contents.zip(Expiry::of(state, key.0, bundle))
        && (contents.newest < expiry.until || contents.oldest.plus_ms(expiry.step_ms) < expiry.until)
    {
        return Some(BundleTask::Expire(key, expiry.until));
    }
    match store {
        None => is_due_to_move(state, bundle.live_contents()?.newest).then_some(BundleTask::Reopen(key)),
        // A new store of the same name has the objects again.
        Some(None) => contents.is_none().then_some(BundleTask::Clean(key)),
        Some(Some(store)) if store.read_only => None,
        Some(Some(_)) if bundle.has_leftovers => Some(BundleTask::Clean(key)),
        Some(Some(store)) => {
            (store.files == FilePolicy::Return && bundle.deleted.is_none()).then_some(BundleTask::Reopen(key))
        }
    }
}

/// The rows that began before `until` have expired.
#[derive(Clone, Copy)]
struct Expiry {
    until: ClusterTime,
    /// How long an expired row may wait for others of its bundle.
    step_ms: u64,
}

impl Expiry {
    fn of(state: &State, tenant: TenantId, bundle: &Bundle) -> Option<Expiry> {
        let entries =
            || state.trash.ids_of(tenant).rev().filter_map(|id| Some((id, state.trash.entries().get(&id)?)));
        let in_trash = || {
            entries().find_map(|(id, _)| match &state.trash.items_of(id).next()?.resource {
                DeletedResource::Tenant(one) => Some(one.recording),
                _ => None,
            })
        };
        let is_kept = match (bundle.deleted, bundle.kind.mailbox()) {
            (Some(_), _) => entries().any(|(_, entry)| bundle.was_deleted_with(entry)),
            // A partial restore has left the mailbox out.
            (None, Some(mailbox)) => {
                state.mailbox(tenant, mailbox).is_some() || state.tenant(tenant).is_none()
            }
            (None, None) => true,
        };
        let quota = state.tenant(tenant).map(|_| state.recording_quota(tenant)).or_else(in_trash);
        let Some(quota) = quota.filter(|_| is_kept) else {
            return Some(Expiry { until: ClusterTime(u64::MAX), step_ms: 0 });
        };
        let (keep_ms, now) = match bundle.kind {
            BundleKind::Recordings => (quota?.keep?.0, state.clock.confirmed(state.time)),
            BundleKind::Voicemail(_) => (state.retention_ms(RetainedData::Voicemail)?, state.time),
            BundleKind::Faxes(_) => (state.retention_ms(RetainedData::Faxes)?, state.time),
            BundleKind::Invoices => return None,
        };
        Some(Expiry {
            until: ClusterTime(now.0.saturating_sub(keep_ms)),
            step_ms: (keep_ms / 20).min(HOUR_MS),
        })
    }
}

/// The store that takes new files.
fn target_store(state: &State) -> Option<&ObjectStore> {
    state
        .all_of::<ObjectStore>(TenantId::PROVIDER)
        .find(|one| one.files == FilePolicy::Move && !one.read_only)
}

fn is_failing(state: &State, store: &ObjectStore) -> bool {
    state.counterparts.errors().contains_key(&Counterpart::of::<ObjectStore>(TenantId::PROVIDER, &store.name))
}

fn is_due_to_move(state: &State, start: ClusterTime) -> bool {
    target_store(state).is_some_and(|store| start.plus_ms(store.move_after.0) <= state.time)
}

/// The rows in the state's table, in percent of its limit.
fn percent_used(state: &State, kind: AudioKind) -> usize {
    match kind {
        AudioKind::Recording => state.config().recordings.len() * 100 / RECORDINGS_MAX,
        AudioKind::Voicemail => state.config().messages.len() * 100 / MESSAGES_MAX,
    }
}

/// Whether rows must leave the table as soon as they can.
fn is_crowded(state: &State, kind: AudioKind) -> bool {
    percent_used(state, kind) >= 50
}

/// Whether old rows must not enter the state now, because they would take the room of new ones.
pub(crate) fn awaits_bundling(state: &State) -> bool {
    !legacy::predates_bundles(state)
        && [AudioKind::Recording, AudioKind::Voicemail]
            .into_iter()
            .any(|kind| percent_used(state, kind) >= 70)
}

/// A recording or a message in the state.
struct Candidate<'a> {
    id: &'a str,
    kind: BundleKind,
    start: ClusterTime,
    audio: FileHash,
}

fn candidates(state: &State, tenant: TenantId) -> impl Iterator<Item = Candidate<'_>> {
    let recordings = state.all_of::<Recording>(tenant);
    let messages = state.all_of::<VoicemailMessage>(tenant);
    recordings
        .map(|one| Candidate {
            id: &one.id,
            kind: BundleKind::Recordings,
            start: one.start,
            audio: one.sound,
        })
        .chain(messages.map(|one| Candidate {
            id: &one.id,
            kind: BundleKind::of_message(one),
            start: one.time,
            audio: one.sound,
        }))
}

/// Whether the object store keeps up with the rows that have returned to the state.
fn has_room(state: &State, tenant: TenantId) -> bool {
    let mut waiting = candidates(state, tenant).filter(|one| {
        is_due_to_move(state, one.start) && state.object_stores.moved_file(one.audio).is_none()
    });
    state.tenant(tenant).is_some() && !awaits_bundling(state) && waiting.nth(REOPENED_MAX).is_none()
}

/// Rows that are due to leave the state.
#[derive(Debug, PartialEq, Eq)]
pub struct Addition<'a> {
    /// A bundle with room for them. It may not exist yet.
    pub bundle: BundleKey,
    pub store: Option<&'a ObjectStore>,
    pub rows: Vec<AudioKey>,
}

/// The kind and the store of a bundle.
type Place<'a> = (BundleKind, Option<&'a str>);

/// Audio goes to a bundle in the place that has it already. Each addition is for another bundle.
pub fn additions(state: &State, tenant: TenantId) -> Vec<Addition<'_>> {
    let mut groups: BTreeMap<Place<'_>, Vec<Candidate<'_>>> = BTreeMap::new();
    let is_old =
        |one: &Candidate<'_>| state.time.since_ms(one.start) >= age_min_ms(state, one.kind.audio_kind());
    for one in candidates(state, tenant).filter(is_old) {
        let Some(place) = place_of(state, tenant, &one) else { continue };
        let group = groups.entry(place).or_default();
        group.extend((group.len() < BUNDLE_MAX).then_some(one));
    }
    groups.retain(|place, group| is_due(state, place, group));
    if groups.is_empty() {
        return Vec::new();
    }
    let (open, numbers) = (open_bundles(state, tenant), first_free_number(state, tenant)..);
    let addition = |((place, group), number): ((Place<'_>, Vec<Candidate<'_>>), u64)| {
        let (bundle, room) = open.get(&place).copied().unwrap_or(((tenant, number), BUNDLE_MAX));
        let rows =
            group.iter().take(room).map(|one| AudioKey::new(tenant, place.0.audio_kind(), one.id)).collect();
        Addition { bundle, store: place.1.and_then(|name| state.object_store(name)), rows }
    };
    groups.into_iter().zip(numbers).map(addition).collect()
}

/// A tenant's invoices and payments that are due to leave the state, and a bundle on the nodes with room for them.
pub fn due_invoices(state: &State, tenant: TenantId) -> Option<(BundleKey, Vec<BundleRow>)> {
    let invoices = Vec::from_iter(state.billing.sealable(state, tenant).take(BUNDLE_MAX));
    let payments =
        Vec::from_iter(state.commerce.sealable_payments(state, &state.outbox, tenant).take(BUNDLE_MAX));
    if invoices.len().max(payments.len()) < INVOICES_MIN {
        return None;
    }
    let open = open_bundles(state, tenant).remove(&(BundleKind::Invoices, None));
    let (bundle, room) = open.unwrap_or_else(|| ((tenant, first_free_number(state, tenant)), BUNDLE_MAX));
    let invoices = invoices.into_iter().map(|one| BundledItem::Invoice(Box::new(one)).into());
    let payments = payments.into_iter().map(|one| Arc::new(one.clone()).into());
    Some((bundle, invoices.chain(payments).take(room).collect()))
}

fn first_free_number(state: &State, tenant: TenantId) -> u64 {
    let last = state.bundles.of_tenant(tenant).next_back();
    last.map_or(0, |((_, number), _)| number.saturating_add(1)).max(state.position)
}

/// The newest bundle of each place that takes rows, with its room.
fn open_bundles(state: &State, tenant: TenantId) -> BTreeMap<Place<'_>, (BundleKey, usize)> {
    let mut open = BTreeMap::new();
    for (key, bundle) in state.bundles.of_tenant(tenant).filter(|(_, bundle)| !bundle.has_leftovers) {
        let room = bundle.live_contents().map_or(0, |one| BUNDLE_MAX.saturating_sub(one.count as usize));
        if room > 0 && !BundleErasures::of(state).is_due(key, bundle) {
            open.insert((bundle.kind.clone(), bundle.store.as_deref()), (key, room));
        }
    }
    open
}

/// `None` if the row must stay in the state for now.
fn place_of<'a>(state: &'a State, tenant: TenantId, one: &Candidate<'_>) -> Option<Place<'a>> {
    let kind = one.kind.audio_kind();
    if state.outbox.needs_audio(&AudioKey::new(tenant, kind, one.id)) {
        return None;
    }
    let Some(moved) = state.object_stores.moved_files().get(&one.audio) else {
        let stays_on_nodes = !is_due_to_move(state, one.start) || awaits_bundling(state);
        return stays_on_nodes.then(|| (one.kind.clone(), None));
    };
    let store = state.object_store(&moved.store).filter(|_| moved.replaces_copies())?;
    let takes_files = !store.read_only && store.files != FilePolicy::Return && !is_failing(state, store);
    takes_files.then(|| (one.kind.clone(), Some(store.name.as_str())))
}

/// Audio that will move to an object store waits for that in the state, unless it fills a bundle.
fn is_due(state: &State, (kind, store): &Place<'_>, group: &[Candidate<'_>]) -> bool {
    let will_move = store.is_none() && target_store(state).is_some();
    let is_reached = |(count, age_ms): &(usize, u64)| {
        group.iter().filter(|one| state.time.since_ms(one.start) >= *age_ms).count() >= *count
    };
    is_crowded(state, kind.audio_kind())
        || THRESHOLDS.iter().take(if will_move { 1 } else { THRESHOLDS.len() }).any(is_reached)
}

/// Whether the last exchange with the bundle's object store failed.
pub fn is_in_failing_store(state: &State, bundle: BundleKey) -> bool {
    let store = state.bundles.get(bundle).and_then(|one| state.object_store(one.store.as_deref()?));
    store.is_some_and(|store| is_failing(state, store))
}
