//! Puts an entry of the trash back, through the checks of any other change.

use tandem_callflow::reason;
use tandem_encoding::{ApplyVersion, Reader};

use super::changes::draft_change;
use super::holdings::follow_resource;
use super::{AnyResource, ConfigChange, Extension, Kind, Reference, VoicemailMessage};
use crate::apply::{ApplyStep, Publication};
use crate::commerce::NumberState;
use crate::event::EventKind;
use crate::identity::Identities;
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::speech::Transcript;
use crate::tables::{Effect, NEWEST_APPLY_VERSION, ResourceChange, State};
use crate::trash::{DeletedResource, TrashEntry, TrashItem};

/// How many conflicts a refusal names. Outcomes are stored.
const CONFLICTS_SHOWN: usize = 100;
/// How many of the resources that it has left out a reply names.
const LEFT_OUT_SHOWN: usize = 1_000;

pub(crate) fn restore(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    entry: &TrashEntry,
    items: &[&TrashItem],
) -> Result<(), Refusal> {
    let mut first = conflicts(state, entry, items)?;
    if !first.is_empty() {
        let more = u32::try_from(first.len().saturating_sub(CONFLICTS_SHOWN)).unwrap_or(u32::MAX);
        first.truncate(CONFLICTS_SHOWN);
        return Err(Refusal::RestoreConflicts { first, more });
    }
    let mut restored = state.clone();
    let mut own = ApplyStep { effects: Vec::new(), ..*step };
    prepare(&mut restored, entry, items)?;
    let changes: Vec<ConfigChange> = items.iter().flat_map(|item| puts(entry, item)).collect();
    restored.change_all(&mut own, changes.iter())?;
    finish(&mut restored, entry, items)?;
    // The restore has one audit record, and its voicemail is not new.
    own.effects.retain(|effect| {
        !matches!(effect, Publication::Audit(_) | Publication::Event(_, EventKind::VoicemailReceived { .. }))
    });
    step.effects.append(&mut own.effects);
    *state = restored;
    Ok(())
}

/// Restores the resources that do not conflict, and names the others. The entry's own resource must not conflict.
pub(crate) fn restore_partly(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    entry: &TrashEntry,
    items: &[&TrashItem],
) -> Result<Vec<String>, Refusal> {
    let mut draft = state.clone();
    prepare(&mut draft, entry, items)?;
    let (mut kept, mut left_out) = (Vec::new(), Vec::new());
    for item in items.iter().copied() {
        if try_item(state, &mut draft, entry, item).is_ok() {
            kept.push(item);
        } else if kept.is_empty() {
            return restore(state, step, entry, items).map(|()| Vec::new());
        } else {
            left_out.push((item.resource.kind(), item.resource.key()));
        }
    }
    restore(state, step, entry, &kept)?;
    for (kind, key) in left_out.iter().copied() {
        // A tenant's rows have returned, also those that belong to such a resource.
        let has_rows = matches!(
            kind,
            Kind::User
                | Kind::IdentityProvider
                | Kind::Extension
                | Kind::Queue
                | Kind::RingGroup
                | Kind::ChatGroup
        );
        if entry.kind == Kind::Tenant && has_rows {
            follow_resource(
                state,
                step,
                ResourceChange { owner: entry.owner, kind, key, effect: Effect::Removed },
            );
        }
    }
    let more = left_out.len().saturating_sub(LEFT_OUT_SHOWN);
    let names = left_out.iter().take(LEFT_OUT_SHOWN).map(|(kind, key)| format!("{} {key}", kind.noun()));
    Ok(names.chain((more > 0).then(|| format!("{more} more"))).collect())
}

/// Adds one resource to the draft of a restore.
fn try_item(state: &State, draft: &mut State, entry: &TrashEntry, item: &TrashItem) -> Result<(), Refusal> {
    let (kind, key) = (item.resource.kind(), item.resource.key());
    let owner = if kind == Kind::Trunk { TenantId::PROVIDER } else { entry.owner };
    if draft.has(owner, &Reference { kind, key: key.to_owned() }) {
        let name = if kind == entry.kind { entry.name() } else { format!("{} {key}", kind.noun()) };
        return Err(Refusal::Exists(name));
    }
    check_inventory(state, entry.owner, item)?;
    puts(entry, item).iter().try_for_each(|put| {
        crate::logins::collisions::check_put(&draft.common, entry.owner, put)?;
        draft_change(draft, put)
    })
}

/// Tries the restore on a draft. A refused resource is stored all the same, so that the resources which refer to it
/// report only their own conflicts.
fn conflicts(state: &State, entry: &TrashEntry, items: &[&TrashItem]) -> Result<Vec<Refusal>, Refusal> {
    let (owner, is_tenant, mut found) = (entry.owner, entry.kind == Kind::Tenant, Vec::new());
    if is_tenant && state.tenant_by_name(&entry.key).is_some() {
        found.push(Refusal::Exists(entry.name()));
    } else if !is_tenant && owner != TenantId::PROVIDER && state.tenant(owner).is_none() {
        return Ok(vec![deleted_owner(state, entry)]);
    }
    let mut draft = state.clone();
    prepare(&mut draft, entry, items)?;
    for item in items {
        let Err(conflict) = try_item(state, &mut draft, entry, item) else { continue };
        item.resource.force_into(&mut draft.common, owner);
        found.push(match conflict {
            // Only operators restore tenants, and only they may learn who has a value.
            Refusal::Taken { what, .. } if !is_tenant => {
                Refusal::Conflict(reason!(Duplicate, "{what} is already in use"))
            }
            conflict => conflict,
        });
    }
    Ok(found)
}

/// The conflict of an entry whose tenant is deleted. Another tenant may have taken the name.
fn deleted_owner(state: &State, entry: &TrashEntry) -> Refusal {
    let name = &entry.tenant;
    let found =
        state.trash.entries().iter().find(|(_, one)| one.kind == Kind::Tenant && one.owner == entry.owner);
    Refusal::Conflict(match found {
        Some((id, _)) if state.tenant_by_name(name).is_some() => {
            reason!(WrongState, "this belongs to an earlier tenant {name}: restore trash entry {id} first")
        }
        _ => reason!(WrongState, "tenant {name} is deleted: restore it first"),
    })
}

/// An operator may assign any number, but a restore must not bring back a DID that has gone elsewhere.
fn check_inventory(state: &State, owner: TenantId, item: &TrashItem) -> Result<(), Refusal> {
    let DeletedResource::Number(did) = &item.resource else { return Ok(()) };
    let was_supplied = item.inventory.as_ref().is_some_and(|held| !held.supplier.is_empty());
    let why = match state.numbers.held().get(&did.number) {
        Some(held) if held.state == NumberState::Aging && held.tenant != owner => {
            "is ageing after another tenant's use"
        }
        Some(held) if held.state == NumberState::PortedOut => "was ported out",
        None if was_supplied && state.range_of(&did.number).is_none() => "has gone back to its supplier",
        Some(_) | None => return Ok(()),
    };
    Err(Refusal::Conflict(reason!(WrongState, "number {} {why}", did.number)))
}

/// Does what must precede the puts. A tenant's name leads to its old ID, and its account is there, so it gets no
/// opening balance. All audio has a transcript for the moment, so none is sent to a speech service again.
fn prepare(state: &mut State, entry: &TrashEntry, items: &[&TrashItem]) -> Result<(), Refusal> {
    if entry.kind == Kind::Tenant {
        state.common.index.by_name.insert(entry.key.clone(), entry.owner);
        insert_rows(state, entry, |table| table != Identities::TABLE.links)?;
        state.billing.reopen_account(entry.owner);
        state.commerce.forget_cards(entry.owner);
    }
    for item in items {
        if let Some((key, (sound, _))) = item.resource.audio_key(entry.owner).zip(item.resource.audio()) {
            state.speech.set_transcript(key, Some(Transcript { sound, ..Transcript::default() }));
        }
    }
    Ok(())
}

fn finish(state: &mut State, entry: &TrashEntry, items: &[&TrashItem]) -> Result<(), Refusal> {
    for item in items {
        if let Some(key) = item.resource.audio_key(entry.owner) {
            state.speech.set_transcript(key, item.transcript.as_deref().cloned());
        }
        if let DeletedResource::Extension(own) = &item.resource {
            state.calls.set_tenure(entry.owner, &own.number, item.tenure);
        }
        if let DeletedResource::Number(did) = &item.resource {
            state.numbers.set_added_at(&did.number, item.added_at);
        }
        if let Some(mail) = item.report_mail {
            state.queues.restore_report_mail((entry.owner, item.resource.key()), mail);
        }
        if let Some(former) = &item.inventory {
            let (number, in_service) = (item.resource.key(), NumberState::InService);
            state.numbers.hold_number(&state.common, number, in_service, entry.owner).order = former.order;
        }
    }
    // A link of single sign-on without its user would be pruned, so the links return last.
    insert_rows(state, entry, |table| table == Identities::TABLE.links)
}

fn insert_rows(state: &mut State, entry: &TrashEntry, is_due: fn(u64) -> bool) -> Result<(), Refusal> {
    for (number, row) in entry.rows.iter().filter(|(number, _)| is_due(*number)) {
        let (_, mut subjects) = state.subjects_mut();
        let table = subjects.find_map(|subject| subject.table_mut(*number));
        let row = Reader::strict(row, ApplyVersion(NEWEST_APPLY_VERSION));
        table.and_then(|table| table.insert_encoded(row).ok()).ok_or_else(|| {
            Refusal::Conflict(reason!(WrongState, "the entry has an unreadable row of table {number}"))
        })?;
    }
    Ok(())
}

/// The changes that create the resource again.
fn puts(entry: &TrashEntry, item: &TrashItem) -> Vec<ConfigChange> {
    let put = |resource: AnyResource| ConfigChange::put(entry.tenant.as_str(), resource);
    match item.resource.to_any() {
        // A tenant's own trunk is in the provider's table.
        AnyResource::Trunk(one) => vec![ConfigChange::put("", one)],
        // Its move was deleted with it.
        AnyResource::Tenant(one) if one.moving.is_some() => {
            vec![put(super::Tenant { moving: None, staged: Some(true), ..one }.into())]
        }
        // A hot-desking guest is logged out.
        AnyResource::Extension(one) => vec![put(Extension { guest: String::new(), ..one }.into())],
        // A put cannot create a message that has been heard.
        AnyResource::VoicemailMessage(one) if one.heard => {
            vec![put(VoicemailMessage { heard: false, ..one.clone() }.into()), put(one.into())]
        }
        other => vec![put(other)],
    }
}
