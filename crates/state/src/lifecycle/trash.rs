//! The trash: what a user has deleted stays for 14 days by default, and can be restored (decision 0083).
//!
//! `collect` fills an entry from the state before a deletion, and `config/restore.rs` puts it back.

pub(crate) mod collect;
mod item;
mod legacy;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;

use tandem_encoding::Record;

use crate::apply::{ApplyStep, Publication};
use crate::billing::Billing;
use crate::bounds::{DAY_MS, EXPIRED_PER_TICK_MAX};
use crate::command::{Command, Principal};
use crate::config::conditional::{ConditionalChanges, StoredVersion};
use crate::config::restore::{restore, restore_partly};
use crate::config::{Common, ConfigChange, Extension, Kind, VoicemailMessage};
use crate::event::EventKind;
use crate::ids::{ClusterTime, FileHash, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::privacy::{Addresses, Holdings, Person, RetainedData, without_person};
use crate::shares::{DefaultShare, Share};
use crate::speech::{AudioKey, Transcript};
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

pub use item::{DeletedResource, TrashItem};

/// How long an entry stays, unless an operator has set another time.
const KEPT_MS: u64 = 14 * DAY_MS;
const MIB: u64 = 1024 * 1024;

/// How long an entry stays.
pub fn kept_ms(common: &Common) -> u64 {
    DefaultShare::of(common, Share::TrashMb).and_then(|share| share.keep).map_or(KEPT_MS, |keep| keep.0)
}

fn whole_mib(bytes: u64) -> usize {
    usize::try_from(bytes.div_ceil(MIB)).unwrap_or(usize::MAX)
}

/// An entry's ID, and an item's place in the order of a restore. The deleted resource itself has place 0.
pub type ItemKey = (u64, u64);
pub type TrashItems = OrdMap<ItemKey, Arc<TrashItem>>;

subject_tables! {
    /// The replicated tables of the trash.
    pub struct Trash {
        stored {
            /// By ID, which is also the order of expiry.
            88 entries: OrdMap<u64, Arc<TrashEntry>> =>
                Owner::Provider,
                Bound::Share(Share::TrashMb),
                Travel::Stays("the rows last for a short time");
            /// The resources of the entries.
            89 items: TrashItems =>
                Owner::Provider,
                Bound::Share(Share::TrashMb),
                Travel::Stays("the rows last for a short time");
        }
        derived {
            by_owner: OrdMap<(TenantId, u64), ()>,
            /// The sum of the entries' sizes, by owner.
            sizes: OrdMap<TenantId, u64>,
            /// The sum of all entries' sizes.
            size: u64,
            /// The audio, by its retention rule and the time from which that counts. Without a rule, by its deadline.
            audio_by_age: OrdMap<(Option<RetainedData>, ClusterTime, ItemKey), ()>,
        }
        head {
            /// The last ID of an entry. IDs are never reused.
            last_id: u64,
        }
    }
}

/// One deleted tenant or resource.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct TrashEntry {
    /// A tenant owns itself.
    #[n(1)]
    pub owner: TenantId,
    /// The owner's name. Empty for the provider.
    #[n(2)]
    pub tenant: String,
    #[n(3)]
    pub kind: Kind,
    #[n(4)]
    pub key: String,
    #[n(5)]
    pub deleted: ClusterTime,
    /// The time from which its stay counts. Unlike `deleted`, it moves with a step of cluster time.
    #[n(6)]
    kept_since: ClusterTime,
    /// The bytes that count against the limits, as of the deletion.
    #[n(7)]
    pub size: u64,
    /// A tenant's encoded rows in the subjects' tables, each with its table's number.
    #[n(8)]
    pub(crate) rows: Vec<(u64, Arc<[u8]>)>,
    /// The files that `rows` refer to.
    #[n(9)]
    pub(crate) files: Vec<FileHash>,
    /// The user or token that deleted it. `None` for a phone, and after that person's erasure.
    #[n(10)]
    pub deleted_by: Option<Principal>,
}

impl TrashEntry {
    pub fn expires(&self, common: &Common) -> ClusterTime {
        self.kept_since.plus_ms(kept_ms(common))
    }

    /// The name in messages, such as `extension acme/101`.
    pub fn name(&self) -> String {
        match self.kind == Kind::Tenant || self.tenant.is_empty() {
            true => format!("{} {}", self.kind.noun(), self.key),
            false => format!("{} {}/{}", self.kind.noun(), self.tenant, self.key),
        }
    }
}

/// A command about the entry with an ID.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum TrashAction {
    /// Puts everything back, or nothing.
    #[n(1)]
    Restore(#[n(1)] u64),
    /// Deletes the entry for good. A tenant's entry takes the tenant's earlier entries with it.
    #[n(2)]
    Purge(#[n(1)] u64),
    /// Puts back what does not conflict, and deletes the rest for good. The reply names the resources that it left out.
    #[n(3)]
    RestorePartly(#[n(1)] u64),
}

impl TrashAction {
    pub fn id(self) -> u64 {
        let (TrashAction::Restore(id) | TrashAction::RestorePartly(id) | TrashAction::Purge(id)) = self;
        id
    }
}

impl From<TrashAction> for Command {
    fn from(action: TrashAction) -> Command {
        Command::Trash(action)
    }
}

pub(crate) fn apply(state: &mut State, step: &mut ApplyStep<'_>, action: TrashAction) -> Outcome {
    let (id, trash) = (action.id(), state.trash.clone());
    let entry = trash.entries.get(&id).ok_or_else(|| Refusal::NoSuch(format!("trash entry {id}")))?;
    let mut reply = Reply::Done;
    let verb = match action {
        TrashAction::RestorePartly(_) => {
            reply = Reply::Configured(restore_partly(
                state,
                step,
                entry,
                &trash.items_of(id).collect::<Vec<_>>(),
            )?);
            crate::bundles::restore_mailbox(state, entry);
            state.trash.remove(id);
            "restore what does not conflict of"
        }
        TrashAction::Restore(_) => {
            restore(state, step, entry, &trash.items_of(id).collect::<Vec<_>>())?;
            crate::bundles::restore_mailbox(state, entry);
            state.trash.remove(id);
            "restore"
        }
        TrashAction::Purge(_) => {
            state.trash.purge(id);
            "purge"
        }
    };
    step.effects.push(Publication::Audit(format!("{verb} {} from the trash", entry.name())));
    let tenant = Some(entry.owner).filter(|owner| *owner != TenantId::PROVIDER);
    step.event(tenant, EventKind::Trash(action, entry.kind));
    Ok(reply)
}

/// The command with which a phone deletes a message.
pub fn discard_command(state: &State, tenant: TenantId, id: &str) -> Command {
    let tenant = state.tenant_name(tenant);
    let changes = vec![ConfigChange::remove::<VoicemailMessage>(tenant.as_str(), id)];
    if legacy::drops_messages(state) {
        return Command::Configure { changes };
    }
    let wanted = ConditionalChanges::new(StoredVersion::of(state, Kind::Tenant, &tenant, &tenant), changes);
    Command::ConfigureIf(Box::new(ConditionalChanges { is_discard: true, ..wanted }))
}

/// Deletes messages for a person, even if a node has proposed that.
pub(crate) fn discard(state: &mut State, step: &mut ApplyStep<'_>, changes: &[ConfigChange]) -> Outcome {
    let before = state.clone();
    let reply = state.configure(step, changes)?;
    if matches!(step.principal, Principal::Node(_)) {
        state.trash.keep_deleted(&before, &state.common, None, changes);
    }
    Ok(reply)
}

impl Subject for Trash {
    fn follow_resource(&mut self, _: &Common, _: ResourceChange<'_>) {}

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, person: &Person) {
        let before = self.clone();
        for (key, item) in before.items_naming(person) {
            match &item.resource {
                DeletedResource::Extension(one) => {
                    let resource = DeletedResource::Extension(Arc::new(without_person(one)));
                    self.items.insert(key, Arc::new(TrashItem { resource, ..item.clone() }));
                }
                _ if key.1 == 0 => self.remove(key.0),
                _ => self.remove_item(key),
            }
        }
        self.forget_deleter(person);
    }

    /// An entry may be older than the time that a step back takes away, so such a step only caps its deadline.
    fn shift_times(&mut self, common: &Common, by_ms: i64) {
        for (id, entry) in self.entries.clone() {
            let kept_since = entry.kept_since.shifted(by_ms.max(0)).min(common.time);
            self.entries.insert(id, Arc::new(TrashEntry { kept_since, ..TrashEntry::clone(&entry) }));
        }
    }
}

impl Trash {
    /// The IDs of an owner's entries, oldest first.
    pub fn ids_of(&self, owner: TenantId) -> impl DoubleEndedIterator<Item = u64> {
        self.by_owner.range((owner, 0)..=(owner, u64::MAX)).map(|((_, id), ())| *id)
    }

    /// The size of an owner's entries in MiB, rounded up.
    pub(crate) fn mib_of(&self, owner: TenantId) -> usize {
        whole_mib(self.sizes.get(&owner).copied().unwrap_or(0))
    }

    /// The size of all entries in MiB, rounded up.
    pub(crate) fn mib(&self) -> usize {
        whole_mib(self.size)
    }

    /// An entry's resources, in the order of a restore.
    pub fn items_of(&self, id: u64) -> impl Iterator<Item = &TrashItem> {
        self.keyed_items(id).map(|(_, item)| item)
    }

    fn keyed_items(&self, id: u64) -> impl Iterator<Item = (ItemKey, &TrashItem)> {
        self.items.range((id, 0)..=(id, u64::MAX)).map(|(key, item)| (*key, &**item))
    }

    pub(crate) fn movable_files(&self) -> impl Iterator<Item = (FileHash, ClusterTime)> {
        self.items.values().filter_map(|item| item.resource.audio())
    }

    pub(crate) fn unmovable_files(&self) -> impl Iterator<Item = FileHash> {
        let of_rows = self.entries.values().flat_map(|entry| entry.files.iter().copied());
        self.items.values().flat_map(|item| item.unmovable_files()).chain(of_rows)
    }

    fn items_naming(&self, person: &Person) -> Vec<(ItemKey, &TrashItem)> {
        let items = self.ids_of(person.tenant).flat_map(|id| self.keyed_items(id));
        items.filter(|(_, item)| item.resource.names(person)).collect()
    }

    /// Adds the person's deleted users, contacts and messages to `held`, and returns the deleted extensions.
    pub fn add_holdings<'a>(&'a self, person: &Person, held: &mut Holdings<'a>) -> Vec<&'a Extension> {
        let mut extensions = Vec::new();
        for (_, item) in self.items_naming(person) {
            match &item.resource {
                // An erasure leaves the extension, without the person.
                DeletedResource::Extension(one) if without_person(one) != **one => extensions.push(&**one),
                DeletedResource::User(one) => held.users.push(one.as_ref()),
                DeletedResource::Contact(one) => held.contacts.push(one.as_ref()),
                DeletedResource::VoicemailMessage(one) => held.messages.push(one.as_ref()),
                DeletedResource::Object(one) => held.greetings.push(one.as_ref()),
                DeletedResource::ScheduledCall(one) => held.scheduled_calls.push(one.as_ref()),
                _ => {}
            }
        }
        extensions
    }

    /// The deleted extensions with the person's number.
    pub(crate) fn extensions_of(&self, person: &Person) -> Vec<&Extension> {
        let items = self.items_naming(person).into_iter();
        items
            .filter_map(|(_, item)| match &item.resource {
                DeletedResource::Extension(one) => Some(&**one),
                _ => None,
            })
            .collect()
    }

    /// Takes a person's addresses out of the tenant's deleted mailboxes, so that no restore brings them back.
    pub(crate) fn erase_addresses(&mut self, tenant: TenantId, addresses: &Addresses) {
        let before = self.clone();
        for (key, item) in before.ids_of(tenant).flat_map(|id| before.keyed_items(id)) {
            let without = match &item.resource {
                DeletedResource::SharedMailbox(one) => {
                    addresses.mailbox_without(one).map(Arc::new).map(DeletedResource::SharedMailbox)
                }
                DeletedResource::Extension(one) => {
                    addresses.extension_without(one).map(Arc::new).map(DeletedResource::Extension)
                }
                _ => None,
            };
            if let Some(resource) = without {
                self.items.insert(key, Arc::new(TrashItem { resource, ..item.clone() }));
            }
        }
    }

    /// The transcripts of the person's deleted messages.
    pub fn transcripts_of(&self, person: &Person) -> BTreeMap<AudioKey, &Transcript> {
        let items = self.items_naming(person).into_iter();
        items
            .filter_map(|(_, item)| item.resource.audio_key(person.tenant).zip(item.transcript.as_deref()))
            .collect()
    }

    /// The files that the erasure of a person takes out of the trash.
    pub(crate) fn files_of(&self, person: &Person) -> Vec<FileHash> {
        let mut files = Vec::new();
        for (_, item) in self.items_naming(person) {
            files.extend(item.resource.audio().map(|(file, _)| file));
            files.extend(item.unmovable_files());
        }
        files
    }

    /// Adds the person's deleted users and contacts, so that an erasure finds them in the audit log.
    pub(crate) fn identify(&self, person: &mut Person) {
        for (_, item) in self.items_naming(person) {
            match &item.resource {
                DeletedResource::User(user) => person.emails.push(user.email.clone()),
                DeletedResource::Contact(contact) => person.contacts.push(contact.id.clone()),
                _ => {}
            }
        }
    }

    /// A reseller's user deletes in other tenants too, so this reads all entries.
    fn forget_deleter(&mut self, person: &Person) {
        if person.emails.is_empty() {
            return;
        }
        for (id, entry) in self.entries.clone() {
            if matches!(&entry.deleted_by, Some(Principal::Token(by)) if person.emails.contains(by)) {
                self.entries
                    .insert(id, Arc::new(TrashEntry { deleted_by: None, ..TrashEntry::clone(&entry) }));
            }
        }
    }

    /// Removes the entries whose time is over, and the audio that retention would have removed outside the trash.
    pub(crate) fn expire(&mut self, common: &Common) {
        let now = common.clock.confirmed(common.time);
        for _ in 0..EXPIRED_PER_TICK_MAX {
            let oldest = self.entries.iter().next().filter(|(_, entry)| entry.expires(common) <= now);
            let Some(id) = oldest.map(|(id, _)| *id) else { break };
            self.purge(id);
        }
        if self.audio_by_age.is_empty() {
            return;
        }
        for data in [RetainedData::Voicemail, RetainedData::Faxes] {
            if let Some(keep_ms) = common.retention_ms(data) {
                self.expire_audio(Some(data), ClusterTime(common.time.0.saturating_sub(keep_ms)));
            }
        }
        self.expire_audio(None, now);
    }

    fn expire_audio(&mut self, rule: Option<RetainedData>, until: ClusterTime) {
        let first: (Option<RetainedData>, ClusterTime, ItemKey) = (rule, ClusterTime(0), (0, 0));
        let rows = self.audio_by_age.range(first..).map(|(row, ())| *row);
        let old = rows.take_while(|(of, time, _)| *of == rule && *time < until).take(EXPIRED_PER_TICK_MAX);
        let keys: Vec<ItemKey> = old.map(|(_, _, key)| key).collect();
        keys.into_iter().for_each(|key| if key.1 == 0 { self.remove(key.0) } else { self.remove_item(key) });
    }

    fn insert(&mut self, entry: TrashEntry, items: Vec<TrashItem>) {
        self.last_id = self.last_id.saturating_add(1);
        let id = self.last_id;
        self.index_entry(id, &entry);
        self.entries.insert(id, Arc::new(entry));
        for (item, place) in items.into_iter().zip(0..) {
            self.index_item((id, place), &item);
            self.items.insert((id, place), Arc::new(item));
        }
    }

    /// Takes the account out of the entries of a tenant that has returned from an archive, because its ledger goes on.
    pub(crate) fn forget_account(&mut self, tenant: TenantId) {
        for id in self.ids_of(tenant).collect::<Vec<_>>() {
            if let Some(entry) = self.entries.get_mut(&id).filter(|entry| entry.kind == Kind::Tenant) {
                Arc::make_mut(entry).rows.retain(|(table, _)| *table != Billing::TABLE.accounts);
            }
        }
    }

    fn purge(&mut self, id: u64) {
        let tenant =
            self.entries.get(&id).filter(|entry| entry.kind == Kind::Tenant).map(|entry| entry.owner);
        let ids: Vec<u64> = tenant
            .map_or_else(|| vec![id], |tenant| self.ids_of(tenant).filter(|other| *other <= id).collect());
        ids.into_iter().for_each(|id| self.remove(id));
    }

    fn remove(&mut self, id: u64) {
        let Some(entry) = self.entries.remove(&id) else { return };
        self.by_owner.remove(&(entry.owner, id));
        self.size = self.size.saturating_sub(entry.size);
        let left = self.sizes.remove(&entry.owner).unwrap_or(0).saturating_sub(entry.size);
        if left > 0 {
            self.sizes.insert(entry.owner, left);
        }
        let keys: Vec<ItemKey> = self.keyed_items(id).map(|(key, _)| key).collect();
        keys.into_iter().for_each(|key| self.remove_item(key));
    }

    fn remove_item(&mut self, key: ItemKey) {
        if let Some((rule, time)) = self.items.remove(&key).and_then(|item| item.age()) {
            self.audio_by_age.remove(&(rule, time, key));
        }
    }

    fn index_entry(&mut self, id: u64, entry: &TrashEntry) {
        self.by_owner.insert((entry.owner, id), ());
        self.size = self.size.saturating_add(entry.size);
        let own = self.sizes.entry(entry.owner).or_default();
        *own = own.saturating_add(entry.size);
    }

    fn index_item(&mut self, key: ItemKey, item: &TrashItem) {
        if let Some((rule, time)) = item.age() {
            self.audio_by_age.insert((rule, time, key), ());
        }
    }

    pub(crate) fn reindex(&mut self) {
        (self.by_owner, self.sizes, self.size, self.audio_by_age) = Default::default();
        self.entries.clone().iter().for_each(|(id, entry)| self.index_entry(*id, entry));
        self.items.clone().iter().for_each(|(key, item)| self.index_item(*key, item));
    }
}
