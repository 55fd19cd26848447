//! Released routes, fields, commands, flags, keys, events and metrics are never renamed or removed.
//!
//! `tests/data/released/surface.txt` lists them, and `tests/tools/released/surface.py` lists those of this build. At a
//! release, run `TANDEM_RELEASE=1 tests/run e2e surface` and commit the list. That only adds entries.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

fn current_surface() -> String {
    let output = Command::new("python3")
        .args(["-B", "tests/tools/released/surface.py", env!("CARGO_BIN_EXE_tandem"), ROOT])
        .arg(format!("127.0.{}.1", crate::support::subnet()))
        .current_dir(ROOT)
        .output()
        .expect("python3 runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("UTF-8")
}

#[test]
fn all_released_names_exist_and_the_reference_has_every_event_metric_and_label() {
    let current = current_surface();
    assert_released_names_exist(&current);
    assert_documented(&current);
}

fn assert_released_names_exist(current: &str) {
    let list = Path::new(ROOT).join("tests/data/released/surface.txt");
    let released = std::fs::read_to_string(&list).expect("the list");
    let [released, current] = [released.as_str(), current].map(|text| text.lines().collect::<BTreeSet<_>>());
    let missing: Vec<&str> = released.difference(&current).copied().collect();
    assert!(
        missing.is_empty(),
        "these were released, and must not be renamed or removed:\n{}",
        missing.join("\n")
    );
    if std::env::var_os("TANDEM_RELEASE").is_some() {
        let all: Vec<&str> = released.union(&current).copied().collect();
        std::fs::write(list, all.join("\n") + "\n").expect("the list is writable");
    }
}

/// The table row of a reference page that starts with this name.
fn reference_row(page: &str, name: &str) -> Option<String> {
    let page = std::fs::read_to_string(Path::new(ROOT).join("docs/reference").join(page)).expect("the page");
    page.lines().find(|line| line.starts_with(&format!("| `{name}` |"))).map(str::to_owned)
}

fn assert_documented(current: &str) {
    let is_documented = |entry: &&str| match entry.split(' ').collect::<Vec<_>>()[..] {
        ["event", name] => reference_row("events.md", name).is_some(),
        ["metric", name] => reference_row("metrics.md", name).is_some(),
        ["metric", name, label] => reference_row("metrics.md", name).is_some_and(|row| {
            row.split('|').nth(3).is_some_and(|labels| labels.contains(&format!("`{label}`")))
        }),
        _ => true,
    };
    let missing: Vec<&str> = current.lines().filter(|entry| !is_documented(entry)).collect();
    assert!(
        missing.is_empty(),
        "add these to src/metric_catalogue.rs or crates/api/core/src/views/event/catalogue.rs: {missing:#?}"
    );
}
