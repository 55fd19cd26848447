//! Only a subject's module `legacy` compares the state machine version (decision 0140).

use std::path::{Path, PathBuf};

/// These files raise the version, or check that a node, a command, an export or stored data fits it.
const MECHANISM: [&str; 12] = [
    "cluster/src/leadership/leader.rs",
    "cluster/src/leadership/lease.rs",
    "cluster/src/proposals/propose.rs",
    "cluster/src/recovery/offline.rs",
    "cluster/src/rpc/service.rs",
    "crates/api/admin/src/nodes/cluster_version.rs",
    "crates/state/src/frame/config/apply_file.rs",
    "crates/state/src/frame/nodes/lifecycle.rs",
    "crates/state/src/frame/nodes/time.rs",
    "crates/state/src/frame/snapshot.rs",
    "crates/state/src/integrations/streams/lifecycle.rs",
    "crates/state/src/lifecycle/tenant_archive/receive.rs",
];

/// The Rust files below a path, other than tests and the modules `legacy`.
fn sources(path: PathBuf) -> Vec<PathBuf> {
    if path.file_stem().is_some_and(|stem| stem == "tests" || stem == "legacy") {
        return Vec::new();
    }
    match std::fs::read_dir(&path) {
        Ok(entries) => entries.flat_map(|entry| sources(entry.expect("a readable folder").path())).collect(),
        Err(_) if path.extension().is_some_and(|extension| extension == "rs") => vec![path],
        Err(_) => Vec::new(),
    }
}

/// The comparisons in formatted code. One with the newest version selects no old behaviour, and does not count.
fn comparisons(code: &str) -> Vec<String> {
    let lines = code.lines().take_while(|line| *line != "mod tests {");
    let words: Vec<&str> =
        lines.filter(|line| !line.trim_start().starts_with("//")).flat_map(str::split_whitespace).collect();
    let is_version = |word: &str| word.trim_end_matches([')', ',', ';']).ends_with("apply_version");
    let compares = |three: &&[&str]| match three[1] {
        "<" | "<=" | "==" | "!=" | ">=" | ">" => is_version(three[0]) || is_version(three[2]),
        word => is_version(word) && (three[0] == "match" || word.contains("matches!(")),
    };
    let found = words.windows(3).filter(compares).map(|three| three.join(" "));
    found.filter(|text| !text.contains("NEWEST_APPLY_VERSION")).collect()
}

#[test]
fn only_legacy_modules_compare_the_state_machine_version() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let files = ["actors", "chaos", "cluster", "crates", "src"].map(|folder| sources(root.join(folder)));
    for file in files.concat() {
        let found = comparisons(&std::fs::read_to_string(&file).expect("a readable file"));
        if MECHANISM.iter().any(|known| file.ends_with(known)) {
            assert_eq!(found.len(), 1, "{file:?} is listed for one comparison, and has {found:?}");
        } else {
            assert!(found.is_empty(), "{file:?} has {found:?}: name the old rule in the subject's legacy.rs");
        }
    }
}
