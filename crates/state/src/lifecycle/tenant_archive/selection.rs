//! Picks what of a tenant goes into its archive.

use std::collections::BTreeSet;
use std::sync::Arc;

use tandem_encoding::{ApplyVersion, Reader, encode};

use super::translation::insert_row;
use super::{ArchiveHead, ArchiveId, ArchivedTenant, Row, Section, legacy};
use crate::archive::{ArchivePayload, ArchiveRecord};
use crate::billing::Billing;
use crate::bundles::{BundleRow, BundledItem};
use crate::commerce::Commerce;
use crate::commerce::{HeldNumber, NumberState, OrderState};
use crate::config::{Common, Kind, LegalHold, Number, RateDeck, User, UserRole};
use crate::ids::{ClusterId, FileHash, TenantId};
use crate::messaging::chat::ChatRecord;
use crate::numbers::Numbers;
use crate::sms::Stage;
use crate::speech::Speech;
use crate::tables::{NEWEST_APPLY_VERSION, Restore, State, TableTerms};
use crate::trash::DeletedResource as Any;

const PROVIDER: TenantId = TenantId::PROVIDER;

/// The tables that travel. The `Owner` of most leads to a tenant's rows. Those whose keys are DIDs and invoice numbers
/// are read in [`subject_rows`].
pub(crate) fn tables() -> impl Iterator<Item = u64> {
    tables_with(|_| true)
}

pub(super) fn tables_with(is_wanted: fn(Restore) -> bool) -> impl Iterator<Item = u64> {
    TableTerms::all().filter(move |one| one.restore().is_some_and(is_wanted)).map(|one| one.number)
}

/// A tenant, and then its customers.
pub fn members(common: &Common, tenant: TenantId) -> Vec<(TenantId, String)> {
    let Some(config) = common.tenant(tenant) else { return Vec::new() };
    let all = std::iter::once((tenant, config)).chain(common.resold_by(&config.name));
    all.map(|(id, one)| (id, one.name.clone())).collect()
}

/// The business of a tenant and its customers that only this cluster can finish. It does not travel.
pub fn unfinished(state: &State, tenant: TenantId) -> Vec<String> {
    let mut found = Vec::new();
    for (id, name) in members(state, tenant) {
        found.extend(open_rows(state, id).into_iter().map(|(what, _)| format!("{what} of tenant {name}")));
        if state
            .sms
            .outbound()
            .values()
            .any(|sms| sms.tenant == id && matches!(sms.stage, Stage::Queued | Stage::Sending))
        {
            found.push(format!("outbound SMS of tenant {name}"));
        }
        let mut imports =
            state.imports.all.iter().filter(|(_, one)| one.members.iter().any(|own| own.id == id));
        let recordings = || Section::RECORDINGS..=Section::RECORDINGS;
        if imports.any(|(import, _)| state.imports.rows(*import, recordings()).next().is_some()) {
            found.push(format!("import of the recordings of tenant {name}"));
        }
    }
    found
}

/// The unfinished orders, port orders and payments, each with its encoded row.
pub(super) fn open_rows(state: &State, tenant: TenantId) -> Vec<(String, Vec<u8>)> {
    let (commerce, own, mut open) = (&state.commerce, || (tenant, 0_u64)..=(tenant, u64::MAX), Vec::new());
    for (key, one) in commerce.orders().range(own()) {
        if one.state == OrderState::Pending || one.awaits_supplier() || one.holds_credit() {
            open.push((format!("order {}", one.id), encode(&(*key, Arc::clone(one)))));
        }
    }
    for (key, one) in commerce.ports().range(own()) {
        if one.is_in_progress() || !one.held.is_empty() {
            open.push((format!("port order {}", one.id), encode(&(*key, Arc::clone(one)))));
        }
    }
    for (key, one) in commerce.payments().range(own()).filter(|(_, one)| one.awaits_gateway()) {
        open.push((format!("payment {}", one.id), encode(&(*key, Arc::clone(one)))));
    }
    open
}

/// The name of the tenant that a row of the provider's tables belongs to; empty if it is the provider's own.
pub(crate) fn holder<'a>(common: &'a Common, resource: &'a Any) -> &'a str {
    fn reseller_of(user: &User) -> &str {
        user.tenant.as_deref().filter(|_| user.role != UserRole::Operator).unwrap_or_default()
    }
    match resource {
        Any::Issuer(one) => one.reseller.as_str(),
        Any::Plan(one) => one.reseller.as_str(),
        Any::RateDeck(one) => one.reseller.as_str(),
        Any::PaymentGateway(one) => one.reseller.as_str(),
        Any::BankAccount(one) => one.reseller.as_str(),
        Any::SignupPage(one) => one.reseller.as_str(),
        Any::RateTable(one) => {
            common.find::<RateDeck>(PROVIDER, &one.deck).map_or("", |deck| deck.reseller.as_str())
        }
        Any::Trunk(one) => one
            .tenant
            .as_deref()
            .or(one.teams.as_ref().map(|teams| teams.tenant.as_str()))
            .unwrap_or_default(),
        Any::User(one) => reseller_of(one),
        Any::Token(one) => common.find::<User>(PROVIDER, &one.user).map_or("", reseller_of),
        _ => "",
    }
}

/// The resources whose [`holder`] is one of these tenants. Each type precedes those that refer to it.
pub(super) fn held_by(common: &Common, names: &BTreeSet<&str>) -> Vec<Any> {
    let kinds = [
        Kind::RateDeck,
        Kind::RateTable,
        Kind::Trunk,
        Kind::Issuer,
        Kind::Plan,
        Kind::PaymentGateway,
        Kind::BankAccount,
        Kind::SignupPage,
        Kind::User,
        Kind::Token,
    ];
    Any::of_kinds(common, PROVIDER, &kinds)
        .into_iter()
        .filter(|one| names.contains(holder(common, one)))
        .collect()
}

/// SIP dialogs, e-mails on their way and calls that depend on a queue or conference belong to this cluster's nodes.
fn travels(resource: &Any) -> bool {
    match resource {
        Any::Subscription(_) | Any::Mail(_) => false,
        Any::Token(token) => token.mailing.is_none(),
        Any::ScheduledCall(call) => {
            call.repeats.is_some()
                || (call.callback.is_none() && call.dispatched_at.is_none() && !call.is_conference_dial_out)
        }
        _ => true,
    }
}

/// The contents of a tenant's archive. The caller reads the records and the files.
#[derive(Debug)]
pub struct Selection {
    pub head: ArchiveHead,
    pub rows: Vec<Row>,
    pub files: BTreeSet<FileHash>,
    tenants: BTreeSet<TenantId>,
    /// The tenants' chat threads. An update of an SMS names no tenant.
    threads: BTreeSet<u64>,
}

impl Selection {
    /// `None` if the tenant does not exist.
    pub fn new(state: &State, cluster: ClusterId, tenant: TenantId) -> Option<Selection> {
        let reseller =
            state.tenant_by_name(&state.tenant(tenant)?.reseller).map(|(id, one)| (id, one.name.clone()));
        let all = members(state, tenant);
        let archived = |(id, name): &(TenantId, String)| ArchivedTenant {
            id: *id,
            name: name.clone(),
            birth: state.imports.birth(cluster, *id),
        };
        let head = ArchiveHead {
            id: ArchiveId { cluster, tenant, position: state.position },
            apply_version: state.apply_version,
            time: state.time,
            tenants: all.iter().map(archived).collect(),
            reseller,
            last_tenant: state.last_tenant,
            since: None,
        };
        // A state with only these rows knows which files they refer to.
        let (mut own, mut rows) = (State::default(), Vec::<Row>::new());
        for (owner, one) in resources(state, &all) {
            one.force_into(&mut own.common, owner);
            let section =
                if one.kind() == Kind::Recording { Section::RECORDINGS } else { Section::RESOURCES };
            rows.push((section, encode(&(owner, one))));
        }
        for (table, row) in all.iter().flat_map(|(id, _)| subject_rows(state, *id)) {
            insert_row(&mut own, table, Reader::strict(&row, ApplyVersion(NEWEST_APPLY_VERSION))).ok()?;
            rows.push((Section::of_table(table), row));
        }
        let threads = own.chat.conversations().values().map(|conversation| conversation.thread).collect();
        let (files, tenants) = (own.files().collect(), all.iter().map(|(id, _)| *id).collect());
        Some(Selection { head, rows, files, tenants, threads })
    }

    pub fn has_tenant(&self, tenant: TenantId) -> bool {
        self.tenants.contains(&tenant)
    }

    /// The rows of an archive for one of a bundle. Audio follows its tenant, as recordings do.
    pub fn rows_of(tenant: TenantId, row: BundleRow) -> impl Iterator<Item = Row> {
        let transcript = row
            .transcript
            .clone()
            .map(|one| (Section::of_table(Speech::TABLE.transcripts), encode(&(row.key(tenant), one))));
        let own = match row.item {
            BundledItem::Recording(one) => {
                (Section::RECORDINGS, encode(&(tenant, Any::Recording(Arc::new(one)))))
            }
            BundledItem::Message(one) => {
                (Section::RECORDINGS, encode(&(tenant, Any::VoicemailMessage(Arc::new(one)))))
            }
            BundledItem::Invoice(one) => (Section::RESOURCES, encode(&(PROVIDER, Any::Invoice(one.into())))),
            BundledItem::Payment(_, one) => {
                (Section::of_table(Commerce::TABLE.payments), encode(&((tenant, one.id), one)))
            }
        };
        std::iter::once(own).chain(transcript)
    }

    /// Encodes a record if it is of these tenants, without what an erasure has yet to remove from the disk.
    pub fn pick(&mut self, state: &State, mut record: ArchiveRecord) -> Option<Vec<u8>> {
        let is_own = match &record.payload {
            ArchivePayload::Cdr(cdr) => self.tenants.contains(&cdr.tenant),
            ArchivePayload::Queue(record) => self.tenants.contains(&record.tenant),
            ArchivePayload::Entry(entry) => self.tenants.contains(&entry.tenant),
            ArchivePayload::Chat(chat) => match &**chat {
                ChatRecord::Message(message) => {
                    let is_own = self.tenants.contains(&message.tenant);
                    self.threads.extend(is_own.then_some(message.id.thread));
                    is_own
                }
                ChatRecord::Update(update) => self.threads.contains(&update.id.thread),
            },
            ArchivePayload::Event(_) | ArchivePayload::Audit(_) | ArchivePayload::Lost => false,
        };
        if !is_own {
            return None;
        }
        state.privacy.hide(&mut record);
        Some(encode(&record))
    }
}

fn resources(state: &State, tenants: &[(TenantId, String)]) -> Vec<(TenantId, Any)> {
    let names: BTreeSet<&str> = tenants.iter().map(|(_, name)| name.as_str()).collect();
    let mut all: Vec<(TenantId, Any)> =
        held_by(state, &names).into_iter().map(|one| (PROVIDER, one)).collect();
    for (id, name) in tenants {
        let holds = LegalHold::following(state, *id, name).into_iter();
        all.extend(holds.map(|hold| (PROVIDER, Any::LegalHold(Arc::new(hold)))));
        all.extend(Any::all_of(state, *id).into_iter().map(|one| (*id, one)));
        all.extend(state.invoices_of(*id).map(|one| (PROVIDER, Any::Invoice(Arc::new(one.clone())))));
    }
    all.retain(|(_, one)| travels(one));
    all
}

/// A table's number, and an encoded key and value of it.
type TableRow = (u64, Vec<u8>);

/// A tenant's rows in those of these tables whose `Owner` leads to it.
pub(super) fn owned_rows(
    state: &State,
    tenant: TenantId,
    tables: impl Iterator<Item = u64>,
) -> Vec<TableRow> {
    let mut rows = Vec::new();
    for table in tables {
        let own = state.subjects().flat_map(|subject| subject.encode_rows_of(table, tenant));
        rows.extend(own.map(|row| (table, row)));
    }
    rows
}

fn subject_rows(state: &State, tenant: TenantId) -> Vec<TableRow> {
    let travelling = tables().filter(|table| legacy::has_section(state, *table));
    let (mut rows, open) = (owned_rows(state, tenant, travelling), open_rows(state, tenant));
    rows.retain(|(_, row)| open.iter().all(|(_, unfinished)| unfinished != row));
    for invoice in state.invoices_of(tenant) {
        let amount = state.billing.written_off().get(&invoice.number);
        rows.extend(
            amount.map(|amount| (Billing::TABLE.written_off, encode(&(invoice.number.clone(), *amount)))),
        );
    }
    let (numbers, mut added) = (&state.numbers, Vec::<(u64, String)>::new());
    for did in state.all_of::<Number>(tenant) {
        let held = numbers.held().get(&did.number);
        if let Some(held) =
            held.filter(|one| matches!(one.state, NumberState::InService | NumberState::PortingOut))
        {
            let held = HeldNumber { state: NumberState::InService, ..held.clone() };
            rows.push((Numbers::TABLE.held, encode(&(did.number.clone(), held))));
        }
        added.extend(numbers.added_at().get(&did.number).map(|position| (*position, did.number.clone())));
    }
    // Log positions mean nothing in another cluster. Only their order matters.
    added.sort();
    rows.extend(
        added
            .into_iter()
            .zip(0_u64..)
            .map(|((_, number), rank)| (Numbers::TABLE.added_at, encode(&(number, rank)))),
    );
    rows
}
