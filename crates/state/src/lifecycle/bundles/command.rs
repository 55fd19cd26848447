//! The commands that change a bundle. Each is refused if the bundle is not at the revision that its proposer has read.

use std::sync::Arc;

use sha2::{Digest, Sha256};
use tandem_encoding::{Record, encode};

use super::row::PAYMENT_PREFIX;
use super::{Bundle, BundleContents, BundleErasures, BundleKey, BundleKind, BundleRow, BundledItem};
use crate::apply::{ApplyStep, Publication};
use crate::command::{Command, IntegrationAction};
use crate::config::{Recording, VoicemailMessage};
use crate::event::EventKind;
use crate::ids::{FileHash, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::speech::{AudioKey, AudioKind, SpeechAction};
use crate::tables::State;

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct BundleCommand {
    #[n(1)]
    pub key: BundleKey,
    /// 0 creates the bundle.
    #[n(2)]
    pub revision: u64,
    #[n(3)]
    pub action: BundleAction,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum BundleAction {
    /// Announces uploads or deletions in the bundle's folder in this object store. No leader then leaves an unknown
    /// object behind, and no earlier upload can still enter the index.
    #[n(1)]
    Announce(#[n(1)] String),
    /// Records that the folder has only the objects of the index.
    #[n(2)]
    Cleaned,
    /// Takes a new index.
    #[n(3)]
    Replace(#[n(1)] Option<BundleContents>, #[n(2)] BundleChange),
}

/// How a new index differs from the old one.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum BundleChange {
    /// The rows with these IDs leave the state. They must be as the digest has them; see [`BundleChange::add`].
    #[n(1)]
    Add(#[n(1)] BundleKind, #[n(2)] Vec<String>, #[n(3)] [u8; 32]),
    /// These rows return to the state. The proposer has stored their files.
    #[n(2)]
    Reopen(#[n(1)] Vec<BundleRow>),
    /// Like `Reopen`, and queues the audio for its transcript.
    #[n(3)]
    Transcribe(#[n(1)] Box<BundleRow>),
    /// A user deletes the row with this ID.
    #[n(4)]
    Delete(#[n(1)] String),
    /// Rows have passed their retention time, or their tenant or mailbox is gone for good.
    #[n(5)]
    Expire,
    /// The erasures up to this ID are carried out. They have removed these files.
    #[n(6)]
    Erase(#[n(1)] u64, #[n(2)] Vec<FileHash>),
    /// A user has heard the message with this ID.
    #[n(7)]
    Hear(#[n(1)] String),
    /// Like `Reopen`, and deletes the message into the trash.
    #[n(8)]
    Discard(#[n(1)] Box<BundleRow>),
}

impl BundleChange {
    pub fn add(rows: &[BundleRow]) -> BundleChange {
        let mut digest = Sha256::new();
        for row in rows {
            digest.update(encode(&BundleRow { serial: 0, bytes: 0, ..row.clone() }));
        }
        let (kind, ids) = (rows.first().map(BundleRow::kind), rows.iter().map(|row| row.id().to_owned()));
        BundleChange::Add(kind.unwrap_or_default(), ids.collect(), digest.finalize().into())
    }
}

impl BundleCommand {
    /// Whether a user asks for it, so that a tenant that is moving to another cluster must refuse it.
    pub(crate) fn is_requested(&self) -> bool {
        matches!(
            self.action,
            BundleAction::Replace(
                _,
                BundleChange::Delete(_)
                    | BundleChange::Hear(_)
                    | BundleChange::Transcribe(_)
                    | BundleChange::Discard(_)
            )
        )
    }
}

impl From<BundleCommand> for Command {
    fn from(command: BundleCommand) -> Command {
        IntegrationAction::Bundle(Box::new(command)).into()
    }
}

fn require(holds: bool) -> Result<(), Refusal> {
    if holds { Ok(()) } else { Err(Refusal::ResourceChanged) }
}

/// The caller undoes a refused command.
pub(crate) fn apply(state: &mut State, step: &mut ApplyStep<'_>, command: &BundleCommand) -> Outcome {
    let (key, mut reply) = (command.key, Reply::Done);
    let mut bundle = state.bundles.get(key).cloned().unwrap_or_default();
    require(bundle.revision == command.revision)?;
    match &command.action {
        BundleAction::Announce(store) => {
            require(bundle.revision == 0 || bundle.store.as_ref() == Some(store))?;
            (bundle.store, bundle.has_leftovers) = (Some(store.clone()), true);
        }
        BundleAction::Cleaned => bundle.has_leftovers = false,
        BundleAction::Replace(contents, change) => {
            reply = follow(state, step, (key, &mut bundle), change)?;
            let count = |of: &Option<BundleContents>| of.as_ref().map_or(0, |of| of.count as usize);
            let added = if let BundleChange::Add(_, ids, _) = change { ids.len() } else { 0 };
            bundle.has_leftovers |=
                bundle.store.is_some() && count(contents) < count(&bundle.contents) + added;
            bundle.contents.clone_from(contents);
        }
    }
    store(state, key, bundle);
    Ok(reply)
}

/// Makes the changes to the rest of the state.
fn follow(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    (key, bundle): (BundleKey, &mut Bundle),
    change: &BundleChange,
) -> Outcome {
    let tenant = key.0;
    let is_of_invoices =
        bundle.kind == BundleKind::Invoices || matches!(change, BundleChange::Add(BundleKind::Invoices, ..));
    // Invoices outlive their tenant.
    let is_usable = (state.tenant(tenant).is_some() || is_of_invoices)
        && bundle.deleted.is_none()
        && !BundleErasures::of(state).is_due(key, bundle);
    match change {
        BundleChange::Add(kind, ids, _) => {
            let take_row = |id: &String| match kind {
                BundleKind::Invoices => take_sealed(state, tenant, id)
                    .filter(|_| bundle.store.is_none())
                    .ok_or(Refusal::ResourceChanged),
                _ => take(state, &AudioKey::new(tenant, kind.audio_kind(), id), bundle.store.is_none()),
            };
            let rows: Vec<_> = ids.iter().map(take_row).collect::<Result<_, _>>()?;
            require(
                is_usable
                    && BundleChange::add(&rows) == *change
                    && rows.iter().all(|row| row.kind() == *kind),
            )?;
            require(bundle.contents.is_none() || bundle.kind == *kind)?;
            bundle.kind.clone_from(kind);
            // A proposer adds only to a bundle that had no leftovers before its announcement.
            (bundle.erasure, bundle.has_leftovers) = (state.privacy.last_erasure(), false);
        }
        BundleChange::Reopen(rows) => {
            require(is_usable && !rows.iter().any(|row| row.is_hidden(state, key)))?;
            rows.iter().for_each(|row| row.put_into(state, tenant));
        }
        BundleChange::Transcribe(row) => {
            require(is_usable)?;
            row.put_into(state, tenant);
            let action = SpeechAction::Transcribe(row.key(tenant));
            state.speech.speech_action(
                &state.common,
                &mut state.commerce,
                &mut state.outbox,
                step,
                &action,
            )?;
        }
        BundleChange::Discard(row) => {
            require(is_usable)?;
            row.put_into(state, tenant);
            let removal =
                crate::config::ConfigChange::remove::<VoicemailMessage>(state.tenant_name(tenant), row.id());
            return crate::trash::discard(state, step, &[removal]);
        }
        BundleChange::Delete(id) | BundleChange::Hear(id) => {
            // The old index must not escape an erasure's list of files.
            require(is_usable)?;
            let tenant_name = state.tenant_name(tenant);
            let name = bundle.kind.resource_kind().display_name(&tenant_name, id);
            let verb = if matches!(change, BundleChange::Hear(_)) { "put" } else { "remove" };
            step.effects.push(Publication::Audit(format!("{verb} {name}")));
            step.event(Some(tenant), EventKind::TenantChanged(tenant_name));
            return Ok(Reply::Configured(vec![name]));
        }
        BundleChange::Expire => require(!BundleErasures::of(state).is_due(key, bundle))?,
        BundleChange::Erase(id, files) => {
            let first_due = BundleErasures::of(state).due(key, bundle).last().map(|(id, _)| id);
            state.privacy.add_erased_files(first_due.ok_or(Refusal::ResourceChanged)?, files);
            bundle.erasure = *id;
        }
    }
    Ok(Reply::Done)
}

fn take_sealed(state: &mut State, tenant: TenantId, id: &str) -> Option<BundleRow> {
    if let Some(payment) = id.strip_prefix(PAYMENT_PREFIX) {
        return state
            .commerce
            .seal_payment(&state.common, &state.outbox, tenant, payment.parse().ok()?)
            .map(BundleRow::from);
    }
    let invoice = state.billing.seal(&mut state.common, tenant, id)?;
    Some(BundledItem::Invoice(Box::new(invoice)).into())
}

/// The nodes delete their copies of a file that has moved, so such a file cannot enter a bundle on the nodes.
fn take(state: &mut State, key: &AudioKey, is_on_nodes: bool) -> Result<BundleRow, Refusal> {
    let row = BundleRow::of(state, key).ok_or(Refusal::ResourceChanged)?;
    let has_moved = row.main_file().is_some_and(|file| state.object_stores.moved_files().contains_key(&file));
    require(!(state.outbox.needs_audio(key) || (is_on_nodes && has_moved)))?;
    match key.kind {
        AudioKind::Recording => state.common.take_resource::<Recording>(key.tenant, &key.id),
        AudioKind::Voicemail => state.common.take_resource::<VoicemailMessage>(key.tenant, &key.id),
    };
    state.speech.set_transcript(key.clone(), None);
    Ok(row)
}

/// Stores the next revision of a bundle, and updates the sums of its tenant and its object store.
pub(super) fn store(state: &mut State, key: BundleKey, mut bundle: Bundle) {
    let former = state.bundles.all.remove(&key);
    state.bundles.index(&mut state.common, key, former.as_deref(), Some(&bundle));
    if let Some(store) = &bundle.store {
        let (old, new) = (former.as_ref().and_then(|one| one.contents.as_ref()), bundle.contents.as_ref());
        state.object_stores.follow_bundle(&state.common, store, old, new);
    }
    bundle.revision = bundle.revision.saturating_add(1);
    if bundle.contents.is_some() || bundle.has_leftovers {
        state.bundles.all.insert(key, Arc::new(bundle));
    }
}

/// Empties the bundles of a tenant that an archive replaces. The archive has all of its audio. Its invoices stay.
pub(crate) fn discard_bundles_of(state: &mut State, tenant: TenantId) {
    for (key, bundle) in
        state.bundles.clone().of_tenant(tenant).filter(|(_, one)| one.kind != BundleKind::Invoices)
    {
        store(state, key, Bundle { contents: None, has_leftovers: bundle.store.is_some(), ..bundle.clone() });
    }
}
