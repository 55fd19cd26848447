//! Decides what a deletion leaves in the trash, and keeps the trash within its limits.

use std::collections::BTreeSet;
use std::sync::Arc;

use tandem_encoding::encode;

use super::{DeletedResource, MIB, Trash, TrashEntry, TrashItem, legacy};
use crate::billing::Billing;
use crate::command::Principal;
use crate::config::{Common, ConfigChange, Kind, Reference, ScheduledCall};
use crate::ids::TenantId;
use crate::shares::{Share, TenantShares};
use crate::tables::{State, TableTerms};

/// The bytes that an item counts beyond its encoding, for its decoded form and the indexes.
const ITEM_OVERHEAD: u64 = 512;
/// An uploaded file counts this fraction of its size, so that uploading and deleting cannot fill the disks.
pub(super) const FILE_DIVISOR: u64 = 16;

/// Whether a deleted resource goes to the trash.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kept {
    Always,
    /// While the trash is less than half full, so that routine deletions displace no configuration.
    WithRoom,
    /// Only along with its tenant, or with the resource that it belongs to.
    NotAlone,
    Never,
}

fn kept(kind: Kind) -> Kept {
    match kind {
        // Credentials, and work that would be late after a restore.
        Kind::Token | Kind::Subscription | Kind::Mail | Kind::InstantMessage => Kept::Never,
        // Only those with a timetable.
        Kind::ScheduledCall => Kept::NotAlone,
        // The trash has events, which other roles read.
        Kind::LegalHold => Kept::Never,
        Kind::VoicemailMessage => Kept::WithRoom,
        // A recording is deleted because it must not exist. Imports replace rate tables and prompts as a routine.
        Kind::Recording | Kind::RateTable | Kind::ScreeningVersion | Kind::SystemPrompt => Kept::NotAlone,
        // The trash would keep a number that the tenant has taken off its list.
        Kind::SmsOptOut => Kept::NotAlone,
        Kind::Addon
        | Kind::Announcement
        | Kind::AreaCode
        | Kind::BankAccount
        | Kind::Callflow
        | Kind::CdrFeed
        | Kind::ChatGroup
        | Kind::Conference
        | Kind::Contact
        | Kind::Crm
        | Kind::CrmTemplate
        | Kind::DefaultShare
        | Kind::DeniedPhone
        | Kind::Firmware
        | Kind::SipProxy
        | Kind::Device
        | Kind::DunningPolicy
        | Kind::ExchangeRate
        | Kind::TaxRule
        | Kind::CountryNumbers
        | Kind::ScreeningRule
        | Kind::Extension
        | Kind::Handset
        | Kind::HepCollector
        | Kind::HolidayList
        | Kind::IdentityProvider
        | Kind::InnerNetwork
        | Kind::Invoice
        | Kind::Issuer
        | Kind::KeyProfile
        | Kind::Location
        | Kind::MailRelay
        | Kind::MicrosoftApp
        | Kind::NightMode
        | Kind::Number
        | Kind::NumberRange
        | Kind::NumberSupplier
        | Kind::Object
        | Kind::ObjectStore
        | Kind::PaymentGateway
        | Kind::PhoneOverride
        | Kind::Plan
        | Kind::Product
        | Kind::PushService
        | Kind::Queue
        | Kind::RateDeck
        | Kind::Recorder
        | Kind::RedirectService
        | Kind::ResalePrice
        | Kind::Retention
        | Kind::RingGroup
        | Kind::Rota
        | Kind::SharedMailbox
        | Kind::SignupPage
        | Kind::SmsGateway
        | Kind::SpeechService
        | Kind::SpendCap
        | Kind::StirShaken
        | Kind::StreamToken
        | Kind::Tenant
        | Kind::Trunk
        | Kind::User
        | Kind::Webhook => Kept::Always,
    }
}

/// The tables whose rows return with a tenant. The state's hash covers their order: the books, and then the others by
/// their numbers.
fn kept_tables() -> Vec<u64> {
    let mut tables =
        Vec::from_iter(TableTerms::all().filter(|one| one.goes_to_trash()).map(|one| one.number));
    let books = [Billing::TABLE.accounts, Billing::TABLE.receivables];
    tables.sort_by_key(|table| (!books.contains(table), *table));
    tables
}

impl Trash {
    /// Keeps what the changes of a command have removed from `before`. A node's own removals, such as those of
    /// retention, are final. `by` is `None` for a phone.
    pub(crate) fn keep_deleted(
        &mut self,
        before: &State,
        now: &Common,
        by: Option<&Principal>,
        changes: &[ConfigChange],
    ) {
        if legacy::predates_trash(now) || matches!(by, Some(Principal::Node(_))) {
            return;
        }
        let mut seen = BTreeSet::new();
        for change in changes {
            let ConfigChange::Remove { tenant, kind, key } = change else { continue };
            let has_moved = *kind == Kind::Number && now.find_did(key).is_some();
            let is_kept = match kept(*kind) {
                Kept::WithRoom => !legacy::drops_messages(now) && self.has_room(before, tenant),
                other => other == Kept::Always,
            };
            if has_moved || !is_kept {
                continue;
            }
            let tenant = if *kind == Kind::Tenant { key } else { tenant };
            if seen.insert((tenant, *kind, key))
                && let Some((entry, items)) = collect(before, tenant, *kind, key)
            {
                let owner = entry.owner;
                self.insert(TrashEntry { deleted_by: by.cloned(), ..entry }, items);
                if *kind != Kind::Tenant {
                    self.keep_share(before, owner);
                }
            }
        }
        while self.size > cluster_limit(now) {
            // A tenant that is larger than the limit stays until the next deletion.
            let Some(id) = self.entries.keys().next().copied().filter(|id| *id < self.last_id) else {
                return;
            };
            self.purge(id);
        }
    }

    fn has_room(&self, state: &State, tenant: &str) -> bool {
        let fits = |owner| self.sizes.get(&owner).copied().unwrap_or(0) < share_of(state, owner) / 2;
        self.size < cluster_limit(state) / 2
            && state.tenant_by_name(tenant).is_some_and(|(owner, _)| fits(owner))
    }

    fn keep_share(&mut self, state: &State, owner: TenantId) {
        let share = share_of(state, owner);
        while self.sizes.get(&owner).is_some_and(|size| *size > share) {
            let oldest = self.ids_of(owner).next();
            let Some(id) = oldest.filter(|id| *id < self.last_id) else { return };
            self.remove(id);
        }
    }
}

fn cluster_limit(common: &Common) -> u64 {
    Share::TrashMb.terms_in(common).cluster.map_or(u64::MAX, |mib| u64::from(mib) * MIB)
}

/// The provider has the default of a tenant.
fn share_of(state: &State, owner: TenantId) -> u64 {
    let own = TenantShares::of(&state.common, &state.commerce, owner).limit(Share::TrashMb);
    u64::from(own.unwrap_or_else(|| Share::TrashMb.terms_in(state).standard)) * MIB
}

fn collect(state: &State, tenant: &str, kind: Kind, key: &str) -> Option<(TrashEntry, Vec<TrashItem>)> {
    let owner = if tenant.is_empty() { TenantId::PROVIDER } else { state.tenant_by_name(tenant)?.0 };
    let (mut rows, mut files) = (Vec::<(u64, Arc<[u8]>)>::new(), Vec::new());
    let mut resources: Vec<DeletedResource> = if kind == Kind::Tenant {
        for table in kept_tables() {
            let own = state.subjects().flat_map(|subject| subject.encode_rows_of(table, owner));
            rows.extend(own.map(|row| (table, Arc::<[u8]>::from(row))));
        }
        files.extend(state.commerce.port_orders(owner).flat_map(|port| &port.documents).map(|one| one.file));
        let trunks = state.own_trunks(tenant).map(|trunk| DeletedResource::Trunk(Arc::new(trunk.clone())));
        files.extend(state.commerce.customer(owner).cutover.and_then(|cutover| cutover.report));
        DeletedResource::all_of(state, owner).into_iter().chain(trunks).collect()
    } else {
        let own = Reference { kind, key: key.to_owned() };
        let dependents = state.referring_to(owner, &own).filter(|by| by.kind.cascades());
        let dependents = dependents.filter_map(|by| DeletedResource::find(state, owner, by.kind, &by.key));
        std::iter::once(DeletedResource::find(state, owner, kind, key)?).chain(dependents).collect()
    };
    resources.retain_mut(|one| match one {
        DeletedResource::ScheduledCall(call) => {
            *call = Arc::new(ScheduledCall::clone(call).between_occurrences());
            call.repeats.is_some()
        }
        _ => kept(one.kind()) != Kept::Never,
    });
    // Every other type is listed after the types that it refers to.
    resources.sort_by_key(|one| {
        (one.kind() == Kind::ScheduledCall, one.audio().is_some() || one.greeting_of().is_some())
    });
    let items: Vec<TrashItem> = resources.into_iter().map(|one| TrashItem::new(state, owner, one)).collect();
    let size = items
        .iter()
        .map(item_size)
        .chain(rows.iter().map(|(_, row)| length(row)))
        .fold(0, u64::saturating_add);
    let (tenant, key, deleted) = (tenant.to_owned(), key.to_owned(), state.time);
    let (kept_since, deleted_by) = (deleted, None);
    Some((TrashEntry { owner, tenant, kind, key, deleted, kept_since, size, rows, files, deleted_by }, items))
}

fn item_size(item: &TrashItem) -> u64 {
    let file =
        if let DeletedResource::Object(object) = &item.resource { object.bytes / FILE_DIVISOR } else { 0 };
    length(&encode(item)).saturating_add(ITEM_OVERHEAD).saturating_add(file)
}

fn length(bytes: &[u8]) -> u64 {
    u64::try_from(bytes.len()).unwrap_or(u64::MAX)
}
