//! The `caller` step: routes by the caller's number.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Fact, Kind, Lookup};
use crate::graph::{Then, is_name};
use crate::{Reason, reason};

/// Routes the call by the caller's number. A whole number wins over a prefix, and a longer prefix over a shorter one.
///
/// Outcomes:
///
/// - The name of a group: the caller matches one of its patterns. Without a next step, it uses that of `other`.
/// - `other`: the caller matches no pattern.
///
/// Example: `{"groups": {"vip": ["+447700900123"], "france": ["+33*"], "withheld": ["anonymous"]}}`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CallerStep {
    /// Groups of callers. Maps the name of each group to its patterns, 500 at most in all: a number, the beginning of
    /// numbers and a `*`, or `anonymous` for a withheld number. The tenant's dial rules apply to national forms.
    /// Example: `{"vip": ["+447700900123"], "france": ["+33*"]}`.
    #[n(1)]
    pub groups: BTreeMap<String, Vec<String>>,
}

const OTHER: &str = "other";
const PATTERNS_MAX: usize = 500;
const PATTERN_BYTES_MAX: usize = 32;

/// Whether `text` is `anonymous`, or a number or prefix as people write it.
fn is_pattern(text: &str) -> bool {
    let start = text.strip_suffix('*').unwrap_or(text);
    let digits = start.strip_prefix('+').unwrap_or(start);
    let is_number = digits.chars().all(|c| c.is_ascii_digit() || " -./()".contains(c))
        && (digits.contains(|c: char| c.is_ascii_digit()) || text == "+*");
    text == "anonymous" || (is_number && text.len() <= PATTERN_BYTES_MAX)
}

impl CallerStep {
    /// Each pattern with its group.
    fn patterns(&self) -> impl Iterator<Item = (&String, &String)> {
        self.groups.iter().flat_map(|(group, patterns)| patterns.iter().map(move |pattern| (pattern, group)))
    }
}

impl Kind for CallerStep {
    type StepState = ();

    const OUTCOMES: &'static str = "other, the name of a group";

    fn check(&self, _: &Then) -> Result<(), Reason> {
        if let Some(name) = self.groups.keys().find(|name| !is_name(name) || *name == OTHER) {
            return Err(reason!(
                BadName as bad_characters(most = 63, characters = "a-z A-Z 0-9 - _", item = name),
                "{name:?}: a group's name must be 1 to {most} of a-z, A-Z, 0-9, '-' and '_', and not `other`"
            ));
        }
        if self.groups.is_empty() || self.groups.values().any(Vec::is_empty) {
            return Err(reason!(
                Required as expects(example = "+4420*"),
                "needs `groups`, each with patterns such as \"{example}\""
            ));
        }
        if self.patterns().count() > PATTERNS_MAX {
            return Err(
                reason!(BadList as at_most(most = PATTERNS_MAX), "has more than {PATTERNS_MAX} patterns"),
            );
        }
        let mut seen = BTreeMap::new();
        for (pattern, group) in self.patterns() {
            if !is_pattern(pattern) {
                return Err(reason!(
                    BadNumber as bad_value(value = pattern, example = "+4420*", item = group),
                    "{group}: {pattern:?} is not a number, a prefix such as \"{example}\", or `anonymous`"
                ));
            }
            if let Some(first) = seen.insert(pattern, group).filter(|first| *first != group) {
                return Err(reason!(Duplicate, "{pattern} is in both {first} and {group}"));
            }
        }
        Ok(())
    }

    fn ends_with(&self, outcome: &str) -> bool {
        outcome == OTHER || self.groups.contains_key(outcome)
    }

    fn fallback_outcome(_outcome: &str) -> Option<&'static str> {
        Some(OTHER)
    }

    fn is_immediate(_outcome: &str) -> bool {
        true
    }

    fn handle_event(&self, (): &mut (), event: Event, _: &Then) -> Vec<Action> {
        match event {
            Event::Started => {
                let patterns = self.patterns().map(|(pattern, group)| (pattern.clone(), group.clone()));
                vec![Action::LookUp(Lookup::Caller(patterns.collect()))]
            }
            Event::Fact(Fact::Caller(found)) => {
                vec![Action::End(found.map_or_else(|| OTHER.to_owned(), |(_, group)| group))]
            }
            _ => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn step(groups: Value) -> CallerStep {
        serde_json::from_value(json!({ "groups": groups })).unwrap()
    }

    #[test]
    fn the_group_of_the_matching_pattern_is_the_outcome() {
        let (step, then) = (step(json!({"vip": ["+44*"]})), Then::new());
        let (take, found) =
            (|event| step.handle_event(&mut (), event, &then), ("+44*".to_owned(), "vip".to_owned()));
        assert_eq!(take(Event::Started), [Action::LookUp(Lookup::Caller(vec![found.clone()]))]);
        assert_eq!(take(Event::Fact(Fact::Caller(Some(found)))), [Action::End("vip".into())]);
        assert_eq!(take(Event::Fact(Fact::Caller(None))), [Action::End("other".into())]);
        assert!(step.ends_with("vip") && !step.ends_with("vips"));
    }

    #[test]
    fn groups_need_names_and_unambiguous_patterns() {
        let is_valid = |groups| step(groups).check(&Then::new()).is_ok();
        assert!(is_valid(json!({"a": ["anonymous", "+*", "(020) 7946*", "201"]})));
        for groups in [
            json!({}),
            json!({"a": []}),
            json!({"other": ["1"]}),
            json!({"a b": ["1"]}),
            json!({"a": ["*"]}),
            json!({"a": ["4*4"]}),
            json!({"a": ["Ann"]}),
            json!({"a": ["1"], "b": ["1"]}),
        ] {
            assert!(!is_valid(groups.clone()), "{groups}");
        }
    }
}
