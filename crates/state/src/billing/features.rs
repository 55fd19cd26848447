//! The call flow steps that a plan or a product can name as its features.

use tandem_callflow::Step;

/// Up to this state machine version, the kinds of its release count as known at every active version.
const LAST_WITH_ONE_LIST: u16 = 4;

/// The kinds of step that count as known at a state machine version. A kind that a later release adds is not among
/// them, so a log that named it replays to the same refusal.
pub(crate) fn known_at(apply_version: u16) -> Vec<&'static str> {
    known_among(Step::KINDS.iter().map(|kind| (*kind, Step::kind_since(kind))), apply_version)
}

fn known_among(kinds: impl Iterator<Item = (&'static str, u16)>, apply_version: u16) -> Vec<&'static str> {
    let newest = apply_version.max(LAST_WITH_ONE_LIST);
    kinds.filter(|(_, since)| *since <= newest).map(|(kind, _)| kind).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_of_a_later_release_is_unknown_to_earlier_versions() {
        let known = |version| known_among([("menu", 1), ("stream", 4), ("later", 6)].into_iter(), version);
        for version in 1..=5 {
            assert_eq!(known(version), ["menu", "stream"], "version {version}");
        }
        assert_eq!(known(6), ["menu", "stream", "later"]);
    }
}
