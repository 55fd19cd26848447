//! Compare-and-set for the configuration: changes that apply only if a resource is still as their proposer read it.

use sha2::{Digest, Sha256};
use tandem_encoding::{Record, Writer, encode};

use crate::apply::ApplyStep;
use crate::command::Command;
use crate::config::*;
use crate::outcome::{Outcome, Refusal};
use crate::tables::State;

/// Configuration changes that depend on the stored versions of resources.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ConditionalChanges {
    #[n(1)]
    pub expected: StoredVersion,
    /// Applied in order, all or none.
    #[n(2)]
    pub changes: Vec<ConfigChange>,
    /// If given, one SHA-256 over the expected versions of all resources that the changes put. A version for each
    /// would make a large import exceed the size of a command.
    #[n(3)]
    pub all_puts: Option<[u8; 32]>,
    /// The extension whose phone asks for the changes, or empty.
    #[n(4, since = 6)]
    pub phone: String,
    /// For an undo: the entries of the trash that return, each after the given number of changes.
    #[n(5, since = 6)]
    pub restores: Vec<(u32, u64)>,
    /// A phone deletes a message into the trash, whatever else has changed.
    #[n(6, since = 6)]
    pub is_discard: bool,
}

impl ConditionalChanges {
    pub fn new(expected: StoredVersion, changes: Vec<ConfigChange>) -> ConditionalChanges {
        ConditionalChanges {
            expected,
            changes,
            all_puts: None,
            phone: String::new(),
            restores: Vec::new(),
            is_discard: false,
        }
    }

    /// Also requires that each resource that the changes put is still as `state` has it.
    #[must_use]
    pub fn with_all_puts(self, state: &State) -> ConditionalChanges {
        ConditionalChanges { all_puts: Some(digest_of_puts(state, &self.changes)), ..self }
    }

    /// The command that makes the changes only if each resource that they put is still as `state` has it.
    pub fn on_all_puts(state: &State, changes: Vec<ConfigChange>) -> Command {
        let Some(expected) = changes.iter().find_map(|change| StoredVersion::replaced_by(state, change))
        else {
            return Command::Configure { changes };
        };
        Command::ConfigureIf(Box::new(ConditionalChanges::new(expected, changes).with_all_puts(state)))
    }
}

fn digest_of_puts(state: &State, changes: &[ConfigChange]) -> [u8; 32] {
    let versions = changes.iter().filter_map(|change| StoredVersion::replaced_by(state, change));
    versions.fold(Sha256::new(), |hash, version| hash.chain_update(encode(&version))).finalize().into()
}

/// One version of a resource, or its absence.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct StoredVersion {
    /// The name of the owning tenant, or empty for the provider. A tenant owns itself.
    #[n(1)]
    tenant: String,
    #[n(2)]
    kind: Kind,
    #[n(3)]
    key: String,
    /// The SHA-256 of the stored record, or `None` if there is no such resource. It covers secrets, so no client may
    /// see it.
    #[n(4)]
    digest: Option<[u8; 32]>,
}

impl StoredVersion {
    /// The version that `state` has. `key` is in its stored form.
    pub fn of(state: &State, kind: Kind, tenant: &str, key: &str) -> StoredVersion {
        let stored = state.owner(tenant).ok().and_then(|owner| state.config().get(kind, owner, key));
        let digest = stored.map(|one| {
            let mut record = Writer::appending_to(Vec::new());
            one.encode_to(&mut record);
            Sha256::digest(record.into_bytes()).into()
        });
        StoredVersion { tenant: tenant.to_owned(), kind, key: key.to_owned(), digest }
    }

    fn replaced_by(state: &State, change: &ConfigChange) -> Option<StoredVersion> {
        let ConfigChange::Put { tenant, resource } = change else { return None };
        let one = resource.erased();
        Some(StoredVersion::of(state, one.kind(), tenant, one.key()))
    }

    fn is_current(&self, state: &State) -> bool {
        *self == StoredVersion::of(state, self.kind, &self.tenant, &self.key)
    }
}

pub(crate) fn configure_if(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    wanted: &ConditionalChanges,
) -> Outcome {
    if wanted.is_discard {
        return crate::trash::discard(state, step, &wanted.changes);
    }
    let has_changed = |digest: [u8; 32]| digest != digest_of_puts(state, &wanted.changes);
    if !wanted.expected.is_current(state) || wanted.all_puts.is_some_and(has_changed) {
        return Err(Refusal::ResourceChanged);
    }
    if wanted.restores.is_empty() {
        return state.configure(step, &wanted.changes);
    }
    let before = state.clone();
    configure_with_restores(state, step, wanted).inspect_err(|_| {
        *state = before;
        step.effects.clear();
    })
}

fn configure_with_restores(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    wanted: &ConditionalChanges,
) -> Outcome {
    let mut done = 0;
    for &(after, entry) in &wanted.restores {
        let earlier = wanted.changes.get(done..usize::try_from(after).unwrap_or(0)).unwrap_or_default();
        done += earlier.len();
        state.configure(step, earlier)?;
        state.dispatch(step, &crate::trash::TrashAction::Restore(entry).into())?;
    }
    state.configure(step, wanted.changes.get(done..).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::{IdempotencyKey, Principal};
    use crate::fixture::*;
    use crate::outcome::Reply;
    use crate::tables::NEWEST_APPLY_VERSION;

    fn upgraded() -> State {
        let mut state = started();
        state.common.apply_version = NEWEST_APPLY_VERSION;
        state
    }

    /// Names an extension on the condition that it is still as in `seen`.
    fn rename(seen: &State, number: &str, name: &str) -> Command {
        let expected = StoredVersion::of(seen, Kind::Extension, "acme", number);
        let changes = vec![ConfigChange::put("acme", Extension { name: name.into(), ..extension(number) })];
        Command::ConfigureIf(Box::new(ConditionalChanges::new(expected, changes)))
    }

    #[test]
    fn of_two_changes_to_the_same_version_only_the_first_applies() {
        // Extension 101 exists, and 777 does not.
        for number in ["101", "777"] {
            let mut state = upgraded();
            let (first, second) = (rename(&state, number, "First"), rename(&state, number, "Second"));
            assert!(run(&mut state, propose(1, 90, first)).outcomes[0].is_ok());
            let refused = run(&mut state, propose(2, 90, second));
            assert_eq!((refused.outcomes, refused.archive), (vec![Err(Refusal::ResourceChanged)], vec![]));
            let (acme, _) = state.tenant_by_name("acme").unwrap();
            assert_eq!(state.find::<Extension>(acme, number).unwrap().name, "First");
        }
    }

    #[test]
    fn a_stale_attempt_does_not_use_up_its_idempotency_key() {
        let mut state = upgraded();
        let keyed = |seq, command| {
            let mut proposal = propose(1, seq, command);
            proposal.principal = Principal::Token("admin".into());
            proposal.idempotency = Some(IdempotencyKey { key: "k".into(), body_hash: [7; 32] });
            proposal
        };
        let (stale, other) = (rename(&state, "101", "Ours"), rename(&state, "101", "Theirs"));
        run(&mut state, propose(2, 90, other));
        assert_eq!(run(&mut state, keyed(90, stale)).outcomes, [Err(Refusal::ResourceChanged)]);
        let fresh = keyed(91, rename(&state, "101", "Ours"));
        assert_eq!(
            run(&mut state, fresh).outcomes,
            [Ok(Reply::Configured(vec!["extension acme/101".into()]))]
        );
    }

    #[test]
    fn a_change_to_any_of_several_resources_refuses_all() {
        let mut state = upgraded();
        let changes = ["777", "101"].map(|number| ConfigChange::put("acme", extension(number))).to_vec();
        let both = ConditionalChanges::on_all_puts(&state, changes.clone());
        let between = rename(&state, "101", "Theirs");
        run(&mut state, propose(2, 90, between));
        assert_eq!(run(&mut state, propose(1, 90, both)).outcomes, [Err(Refusal::ResourceChanged)]);
        let again = ConditionalChanges::on_all_puts(&state, changes);
        assert!(run(&mut state, propose(1, 91, again)).outcomes[0].is_ok());
    }
}
