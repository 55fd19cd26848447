//! Each kind of alert has a test that provokes it and then sees it clear.
//!
//! The check reads the sources, so it also counts the tests that only `make chaos` runs. A test counts for a kind if
//! its own body names the kind in a call of [`RAISED`], and later in a call of [`CLEARED`].

use std::path::Path;

use tandem_state::alerts::AlertKind;

/// The functions of `tests/e2e/support/alerts.rs`, and their like in unit tests.
const RAISED: [&str; 2] = ["await_raised(", "assert_raised("];
const CLEARED: [&str; 2] = ["await_cleared(", "assert_cleared("];

/// The text of each Rust file in the `src` and `tests` folders of the root package and of the crates.
fn sources() -> Vec<String> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let entries =
        |folder: &Path| std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let packages = entries(root)
        .chain(entries(&root.join("crates")))
        .chain([root.to_owned()])
        .filter(|folder| folder.join("Cargo.toml").exists());
    let mut paths: Vec<_> = packages.flat_map(|folder| [folder.join("src"), folder.join("tests")]).collect();
    let mut texts = Vec::new();
    while let Some(path) = paths.pop() {
        if path.extension().is_some_and(|extension| extension == "rs") {
            texts.push(std::fs::read_to_string(&path).expect("a readable file"));
        } else {
            paths.extend(entries(&path));
        }
    }
    texts
}

/// The code of each test that is not ignored. In formatted code, a function ends at the indentation of its attribute.
fn tests_in(source: &str) -> Vec<String> {
    let (mut lines, mut tests) = (source.lines(), Vec::new());
    while let Some(line) = lines.next() {
        let attribute = line.trim_start();
        if attribute == "#[test]" || attribute.starts_with("#[tokio::test") {
            let end = line.replace(attribute, "}");
            let body = lines.by_ref().take_while(|line| *line != end);
            tests.push(body.filter(|line| !line.trim_start().starts_with("//")).collect::<String>());
        }
    }
    tests.retain(|test| !test.contains("#[ignore"));
    tests
}

fn covers(test: &str, kind: AlertKind) -> bool {
    let name = format!("AlertKind::{kind:?}");
    let is_call = |statement: &str, functions: [&str; 2]| {
        let mut words = statement.split(|c: char| !c.is_alphanumeric() && c != ':');
        functions.iter().any(|function| statement.contains(function)) && words.any(|word| word == name)
    };
    let mut statements = test.split(';');
    statements.any(|statement| is_call(statement, RAISED))
        && statements.any(|statement| is_call(statement, CLEARED))
}

#[test]
fn each_kind_of_alert_has_a_test_that_raises_and_clears_it() {
    let tests: Vec<String> = sources().iter().flat_map(|source| tests_in(source)).collect();
    let untested = AlertKind::ALL.iter().filter(|kind| !tests.iter().any(|test| covers(test, **kind)));
    let untested: Vec<&str> = untested.map(|kind| kind.name()).collect();
    assert!(untested.is_empty(), "no test raises and clears {untested:?}: see docs/internals/testing.md");
}

#[test]
fn only_one_running_test_that_raises_and_then_clears_a_kind_counts() {
    let [raise, clear] =
        [RAISED[0], CLEARED[0]].map(|call| format!("    {call}&demo, 1, AlertKind::NodeDown);\n"));
    let test = |body: &str| format!("#[test]\nfn one() {{\n{body}}}\n");
    let counts = |source: &str, kind| tests_in(source).iter().any(|test| covers(test, kind));
    let both = test(&format!("{raise}{clear}"));
    assert!(counts(&both, AlertKind::NodeDown) && !counts(&both, AlertKind::NodeDisk));
    for source in [
        test(&raise),
        test(&format!("{clear}{raise}")),
        test(&format!("{raise}//{clear}")),
        format!("{}{}", test(&raise), test(&clear)),
        both.replace("#[test]", ""),
        both.replace("#[test]", "#[test]\n#[ignore]"),
    ] {
        assert!(!counts(&source, AlertKind::NodeDown), "{source}");
    }
}
