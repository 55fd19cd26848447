//! The stored form of a refusal: its code and parameters, but no text, which a later release may reword.

use tandem_callflow::Reason;

use super::{Outcome, Refusal, legacy};
use crate::apply::ApplyStep;
use crate::command::Proposal;
use crate::config::Common;
use crate::tables::State;

/// The fixed words that a [`quotation`] has in place of a text.
const INVALID: &str = ": is invalid";
const CONFLICT: &str = "conflicts with the current configuration";
const CANNOT_PAY: &str = "the account cannot pay";

impl Refusal {
    /// The code and the parameters, which is all that the state keeps from version 5 on.
    pub fn without_text(&self) -> Refusal {
        match self {
            Refusal::Invalid { field, .. } => {
                Refusal::Invalid { field: field.clone(), why: Reason::default() }
            }
            Refusal::Conflict(_) => Refusal::Conflict(Reason::default()),
            Refusal::PaymentRequired(_) => Refusal::PaymentRequired(Reason::default()),
            other => other.clone(),
        }
    }

    /// Whether this refusal had a text before it was stored.
    pub fn has_lost_text(&self) -> bool {
        match self {
            Refusal::Invalid { why, .. } | Refusal::Conflict(why) | Refusal::PaymentRequired(why) => {
                why.is_empty()
            }
            _ => false,
        }
    }
}

/// An outcome as the deduplication windows and the idempotency keys keep it.
pub(crate) fn form(common: &Common, outcome: &Outcome) -> Outcome {
    match outcome {
        Err(refusal) if !legacy::stores_refusal_texts(common) => Err(refusal.without_text()),
        _ => outcome.clone(),
    }
}

/// A refusal as a stored record quotes it, such as a failed order. These words are replicated, and never change.
pub(crate) fn quotation(common: &Common, refusal: &Refusal) -> String {
    match refusal {
        _ if legacy::stores_refusal_texts(common) => refusal.to_string(),
        Refusal::Invalid { field, .. } => format!("{field}{INVALID}"),
        Refusal::Conflict(_) => CONFLICT.to_owned(),
        Refusal::PaymentRequired(_) => CANNOT_PAY.to_owned(),
        _ => refusal.to_string(),
    }
}

/// Whether a [`quotation`] lacks its refusal's text.
pub(crate) fn is_abridged(quoted: &str) -> bool {
    [INVALID, CONFLICT, CANNOT_PAY].into_iter().any(|words| quoted.ends_with(words))
}

/// Gives a retry the text that its stored refusal lacks, by running the command on a copy of the state. The refusal
/// stays without a text if the command would have another outcome by now.
pub(crate) fn explain(state: &State, proposal: &Proposal, outcome: Outcome) -> Outcome {
    let kept = match outcome {
        Err(kept) if kept.has_lost_text() => kept,
        complete => return complete,
    };
    let Proposal { origin, principal, command, .. } = proposal;
    let mut step =
        ApplyStep { origin, principal, position: state.position, now: state.time, effects: Vec::new() };
    let mut copy = state.clone();
    let again = copy.dispatch(&mut step, command).err();
    Err(again.filter(|again| again.without_text() == kept).unwrap_or(kept))
}

#[cfg(test)]
mod tests {
    use tandem_callflow::{ReasonCode, reason};
    use tandem_encoding::{ApplyVersion, encode};

    use super::*;
    use crate::bounds::invalid;
    use crate::command::{IdempotencyKey, Principal};
    use crate::config::{ConfigChange, Kind, Tenant};
    use crate::fixture::*;

    fn at_version(version: u16) -> State {
        let mut state = started();
        state.common.apply_version = version;
        state
    }

    fn keyed(node: u64, seq: u64, change: ConfigChange) -> Proposal {
        let mut proposal = propose(node, seq, configure(vec![change]));
        proposal.principal = Principal::Token("admin".into());
        proposal.idempotency = Some(IdempotencyKey { key: "k".into(), body_hash: [7; 32] });
        proposal
    }

    fn resold_by(reseller: &str) -> ConfigChange {
        ConfigChange::tenant(Tenant { reseller: reseller.into(), ..tenant("initech") })
    }

    fn refusal(state: &mut State, proposal: Proposal) -> Refusal {
        run(state, proposal).outcomes.remove(0).unwrap_err()
    }

    #[test]
    fn two_texts_for_one_field_give_one_hash_from_version_5() {
        for (version, is_same) in [(4, false), (5, true)] {
            let [(one, one_hash), (other, other_hash)] = ["nobody", "acme"].map(|reseller| {
                let mut state = at_version(version);
                (refusal(&mut state, keyed(1, 90, resold_by(reseller))), state.hash())
            });
            assert_ne!(one, other);
            assert_eq!(one_hash == other_hash, is_same, "version {version}");
        }
    }

    #[test]
    fn no_kind_of_text_is_stored_from_version_5() {
        let kinds: [fn(&str) -> Refusal; 3] = [
            |text| invalid("name", reason!(BadName, "{text}")),
            |text| Refusal::Conflict(reason!(WrongState, "{text}")),
            |text| Refusal::PaymentRequired(reason!(InsufficientCredit, "{text}")),
        ];
        let (old, new) = (at_version(4), at_version(5));
        for kind in kinds {
            let kept = |state: &State, text: &str| {
                (encode(&form(&state.common, &Err(kind(text)))), quotation(&state.common, &kind(text)))
            };
            assert_eq!(kept(&new, "one"), kept(&new, "other"));
            assert_eq!(kept(&old, "one"), (encode::<Outcome>(&Err(kind("one"))), kind("one").to_string()));
        }
    }

    #[test]
    fn a_retry_gets_the_text_and_the_code_also_from_a_snapshot() {
        let mut state = at_version(5);
        refusal(&mut state, keyed(1, 90, resold_by("nobody")));
        let mut state = State::decode_snapshot(&state.encode_snapshot(), ApplyVersion(5)).unwrap();
        // The same proposal, and then the same key at another node.
        for (node, seq) in [(1, 90), (2, 40)] {
            let again = refusal(&mut state, keyed(node, seq, resold_by("nobody")));
            let Refusal::Invalid { why, .. } = again else { panic!("{again:?}") };
            assert_eq!(
                (why.code(), why.text()),
                (Some(ReasonCode::UnknownReference), Some("is not a tenant"))
            );
        }
    }

    #[test]
    fn a_retry_stays_refused_and_changes_nothing_once_the_cause_is_gone() {
        let mut state = at_version(5);
        let removal =
            || ConfigChange::Remove { tenant: "acme".into(), kind: Kind::Extension, key: "101".into() };
        let queue = r#"{"name": "sales", "agents": [{"extension": "101"}]}"#;
        let queue: crate::config::Queue = serde_json::from_str(queue).unwrap();
        let gone = ConfigChange::Remove { tenant: "acme".into(), kind: Kind::Queue, key: "sales".into() };
        assert!(
            run(&mut state, propose(1, 89, configure(vec![ConfigChange::put("acme", queue)]))).outcomes[0]
                .is_ok()
        );
        let first = refusal(&mut state, keyed(1, 90, removal()));
        assert!(run(&mut state, propose(1, 91, configure(vec![gone]))).outcomes[0].is_ok());
        let config = state.config().clone();
        let again = refusal(&mut state, keyed(2, 40, removal()));
        assert!(again.has_lost_text() && !first.has_lost_text());
        assert_eq!((again, state.config()), (first.without_text(), &config));
    }
}
