//! Compare-and-set for the configuration: changes that apply only if a resource is still as their proposer read it.

use sha2::{Digest, Sha256};
use tandem_encoding::{Record, encode};

use crate::apply::ApplyStep;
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
    /// Further resources that must be unchanged.
    #[n(3)]
    pub others: Vec<StoredVersion>,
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

macro_rules! by_kind {
    ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
        impl StoredVersion {
            fn is_current(&self, state: &State) -> bool {
                *self == match self.kind {
                    $(Kind::$type => StoredVersion::of::<$type>(state, &self.tenant, &self.key),)*
                }
            }
        }
    };
}

crate::for_each_resource!(by_kind);

impl StoredVersion {
    /// The version that `state` has. `key` is in its stored form.
    pub fn of<T: ResourceTable>(state: &State, tenant: &str, key: &str) -> StoredVersion {
        let stored = state.owner(tenant).ok().and_then(|owner| state.find::<T>(owner, key));
        let digest = stored.map(|one| Sha256::digest(encode(one)).into());
        StoredVersion { tenant: tenant.to_owned(), kind: T::KIND, key: key.to_owned(), digest }
    }
}

pub(crate) fn configure_if(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    wanted: &ConditionalChanges,
) -> Outcome {
    if !std::iter::once(&wanted.expected).chain(&wanted.others).all(|one| one.is_current(state)) {
        return Err(Refusal::ResourceChanged);
    }
    state.configure(step, &wanted.changes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::{Command, IdempotencyKey, Principal};
    use crate::fixture::*;
    use crate::outcome::Reply;
    use crate::tables::NEWEST_APPLY_VERSION;

    fn upgraded() -> State {
        let mut state = started();
        state.apply_version = NEWEST_APPLY_VERSION;
        state
    }

    /// Names an extension on the condition that it is still as in `seen`.
    fn rename(seen: &State, number: &str, name: &str) -> Command {
        let expected = StoredVersion::of::<Extension>(seen, "acme", number);
        let changes = vec![ConfigChange::put("acme", Extension { name: name.into(), ..extension(number) })];
        Command::ConfigureIf(Box::new(ConditionalChanges { expected, changes, others: Vec::new() }))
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
        let [expected, other] = ["777", "101"].map(|key| StoredVersion::of::<Extension>(&state, "acme", key));
        let changes = vec![ConfigChange::put("acme", extension("777"))];
        let both =
            Command::ConfigureIf(Box::new(ConditionalChanges { expected, changes, others: vec![other] }));
        let between = rename(&state, "101", "Theirs");
        run(&mut state, propose(2, 90, between));
        assert_eq!(run(&mut state, propose(1, 90, both)).outcomes, [Err(Refusal::ResourceChanged)]);
    }
}
