//! Tests of the steps in which the caller chooses an extension: `directory`, and `menu` with `direct_dial`.

use std::collections::BTreeMap;

use super::*;
use crate::{Progress, Step, graph};

/// Number, keys of the name, name, and whether the name is recorded.
const PEOPLE: [(&str, &str, &str, bool); 3] =
    [("101", "266", "ann", true), ("102", "2663", "bond", false), ("1020", "963", "zoe", true)];

fn find_extension(search: ExtensionSearch) -> SearchResult {
    let found = PEOPLE.iter().find(|(number, name_keys, ..)| match &search {
        ExtensionSearch::Number { digits, .. } => number == digits,
        ExtensionSearch::Name { keys, after } => {
            *number > after.as_str() && name_keys.starts_with(keys.as_str())
        }
    });
    let entry = found.map(|(number, _, name, is_recorded)| DirectoryEntry {
        number: (*number).to_owned(),
        spelling: (*name).to_owned(),
        recording: is_recorded.then(|| format!("{number}:name")),
    });
    let has_longer = matches!(&search, ExtensionSearch::Number { digits, .. }
        if PEOPLE.iter().any(|(number, ..)| number != digits && number.starts_with(digits.as_str())));
    SearchResult { search, entry, has_longer }
}

fn flow(step: &str) -> BTreeMap<String, Step> {
    serde_json::from_str(&format!(r#"{{"a": {step}, "next": {{"play": {{"prompt": "beep"}}}}}}"#)).unwrap()
}

/// The result of the last key, in words. `.` stands for the timer, `!` for a busy extension, and `T` for a takeover.
fn after(step: &str, keys: &str) -> String {
    let steps = flow(step);
    assert_eq!(graph::check("a", &steps), Ok(()));
    let mut progress = Progress::at(&steps, "a", None).unwrap();
    let mut actions = progress.handle_event(&steps, Event::Started);
    for key in keys.chars() {
        let event = match key {
            '.' => Event::TimerExpired,
            '!' => Event::Unanswered("busy"),
            'T' => {
                progress = Progress::at(&steps, "a", Some(progress.step_state().clone())).unwrap();
                Event::Started
            }
            _ => Event::Digit(key),
        };
        actions = progress.handle_event(&steps, event);
        if let Some(Action::FindExtension(search)) = actions.last().cloned() {
            actions =
                progress.handle_event(&steps, Event::ExtensionSearched(Box::new(find_extension(search))));
        }
    }
    let word = |action: Action| match action {
        Action::Play(prompts) => Some(prompts.iter().map(Prompt::name).collect::<Vec<_>>().join(" ")),
        Action::Dial { to, .. } => Some(format!("dial {}", to.join(","))),
        Action::Enter { outcome, .. } | Action::End(outcome) => Some(format!("{outcome}:")),
        Action::SetTimer(_) => Some("wait".to_owned()),
        _ => None,
    };
    actions.into_iter().filter_map(word).collect::<Vec<_>>().join(" ")
}

const DIRECTORY: &str = r#"{"directory": {"tries": 2}}"#;
const MENU: &str =
    r#"{"menu": {"prompt": "welcome", "direct_dial": true}, "then": {"1": "next", "2": "next"}}"#;

#[test]
fn the_directory_offers_each_match_and_spells_a_name_that_is_not_recorded() {
    assert_eq!(after(DIRECTORY, "266."), "101:name directory-choose");
    let spelled = "say-b say-o say-n say-d directory-extension say-1 say-0 say-2 directory-choose";
    for keys in ["266#2", "266..", "2663."] {
        assert_eq!(after(DIRECTORY, keys), spelled, "{keys}");
    }
    assert_eq!(after(DIRECTORY, "266#21"), "dial 102");
    assert_eq!(after(DIRECTORY, "266#22"), "directory-no-more directory-enter");
    assert_eq!(after(DIRECTORY, "266#*963#1"), "dial 1020");
}

#[test]
fn the_directory_ends_after_its_last_try_or_at_zero() {
    assert_eq!(after(DIRECTORY, "777#"), "directory-no-match directory-enter");
    assert_eq!(
        ["777#777#", "..", "0", "1"].map(|keys| after(DIRECTORY, keys)),
        ["invalid:", "timeout:", "", ""]
    );
    let with_exits = r#"{"directory": {}, "then": {"operator": "next", "no_answer": "next"}}"#;
    assert_eq!(["20", "266#1!"].map(|keys| after(with_exits, keys)), ["operator: beep", "no_answer: beep"]);
}

#[test]
fn a_takeover_rings_the_chosen_extension_again_and_restarts_a_search() {
    assert_eq!(after(DIRECTORY, "266#1T"), "dial 101");
    assert_eq!(after(MENU, "101T"), "dial 101");
    assert_eq!(after(DIRECTORY, "266#T"), "directory-enter");
    assert_eq!(after(DIRECTORY, "266#1!T"), "directory-enter");
}

#[test]
fn keys_and_timers_do_nothing_while_the_extension_rings() {
    assert_eq!(["1012", "101."].map(|keys| after(MENU, keys)), ["", ""]);
    assert_eq!(after(MENU, "101!"), "not-available welcome");
}

#[test]
fn a_menu_waits_only_while_the_digits_can_become_something_else() {
    let cases = [
        ("2", "2: beep"),
        ("1", "wait"),
        ("1.", "1: beep"),
        ("1#", "1: beep"),
        ("101", "dial 101"),
        ("102", "wait"),
        ("102#", "dial 102"),
        ("102.", "dial 102"),
        ("1020", "dial 1020"),
    ];
    for (keys, expected) in cases {
        assert_eq!(after(MENU, keys), expected, "{keys}");
    }
}

#[test]
fn a_menu_dials_nothing_but_an_extension() {
    for keys in ["999#", "999.", "00442079460000#", "*", "10#", "9999999999999999"] {
        assert_eq!(after(MENU, keys), "invalid-choice welcome", "{keys}");
    }
    let plain = r#"{"menu": {"prompt": "welcome"}, "then": {"2": "next"}}"#;
    assert_eq!(after(plain, "1"), "invalid-choice welcome");
}

#[test]
fn a_result_for_earlier_digits_is_ignored() {
    let steps = flow(MENU);
    let mut progress = Progress::at(&steps, "a", None).unwrap();
    for key in "1015".chars() {
        progress.handle_event(&steps, Event::Digit(key));
    }
    let late = find_extension(ExtensionSearch::Number { digits: "101".to_owned(), is_complete: false });
    assert_eq!(progress.handle_event(&steps, Event::ExtensionSearched(Box::new(late))), []);
}

#[test]
fn direct_dialling_needs_no_choice_and_excludes_secrets() {
    let is_valid = |settings: &str, then: &str| {
        let step = format!(r#"{{"menu": {{"prompt": "welcome"{settings}}}, "then": {{{then}}}}}"#);
        graph::check("a", &flow(&step)).is_ok()
    };
    assert!(is_valid(r#", "direct_dial": true"#, r#""no_answer": "next""#));
    assert!(!is_valid("", r#""1": "next", "no_answer": "next""#));
    assert!(!is_valid(r#", "direct_dial": true, "secret": true"#, r#""2580": "next""#));
}
