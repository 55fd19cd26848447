//! Released routes, fields, commands, flags, keys, events and metrics are never renamed or removed.
//!
//! `tests/data/released/surface.txt` lists them, and `tests/released/surface.py` lists those of this build. At a
//! release, run `TANDEM_RELEASE=1 tests/run unit` and commit the list. That only adds entries.

#[allow(unreachable_pub, reason = "the end-to-end tests export it")]
#[path = "support/subnet.rs"]
mod subnet;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

fn scratch_root() -> PathBuf {
    PathBuf::from(env!("CARGO_TARGET_TMPDIR"))
}

fn current_surface() -> String {
    let output = Command::new("python3")
        .args(["-B", "tests/released/surface.py", env!("CARGO_BIN_EXE_tandem"), ROOT])
        .arg(format!("127.0.{}.1", subnet::subnet()))
        .current_dir(ROOT)
        .output()
        .expect("python3 runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("UTF-8")
}

#[test]
fn everything_that_was_released_still_exists() {
    let list = Path::new(ROOT).join("tests/data/released/surface.txt");
    let (released, current) = (std::fs::read_to_string(&list).expect("the list"), current_surface());
    let [released, current] = [&released, &current].map(|text| text.lines().collect::<BTreeSet<_>>());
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
