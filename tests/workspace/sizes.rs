//! `Call` and `Leg` stay small. New behaviour goes into a type with private state (decisions 0085 and 0087).

use std::path::Path;

/// The text of all Rust files below a folder, other than tests.
fn sources(path: &Path) -> String {
    if path.file_stem().is_some_and(|stem| stem == "tests") {
        return String::new();
    }
    match std::fs::read_dir(path) {
        Ok(entries) => entries.map(|entry| sources(&entry.expect("a readable folder").path())).collect(),
        Err(_) if path.extension().is_some_and(|extension| extension == "rs") => {
            std::fs::read_to_string(path).expect("a readable file")
        }
        Err(_) => String::new(),
    }
}

/// The lines directly within the blocks that begin with the line `head`, other than comments and attributes.
fn members(folder: &str, head: &str) -> Vec<String> {
    let text = sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join(folder));
    let head = format!("\n{head}\n");
    let lines = text.split(&head).skip(1).flat_map(|rest| rest.lines().take_while(|line| *line != "}"));
    let direct = lines.filter_map(|line| line.strip_prefix("    "));
    direct.filter(|line| line.starts_with(char::is_alphabetic)).map(str::to_owned).collect()
}

#[test]
fn call_has_at_most_25_fields() {
    let fields = members("crates/switching/src", "pub struct Call {").len();
    assert!((1..=25).contains(&fields), "{fields} fields");
}

/// A feature can write the open fields of a leg and of its parts, so those have a bound too (decision 0087).
#[test]
fn a_leg_has_at_most_23_fields_and_its_parts_keep_theirs_private() {
    let open = |head: &str| {
        let fields = members("crates/switching/src", head);
        assert!(!fields.is_empty(), "{head}");
        fields.iter().filter(|field| field.starts_with("pub")).count()
    };
    let fields = open("pub struct Leg {");
    assert!(fields <= 23, "{fields} fields");
    for part in [
        "Acks",
        "LegDialog",
        "LegParty",
        "OwnInvite",
        "OwnSdp",
        "PartyControl",
        "PeerPath",
        "PeerSdp",
        "Refresh",
        "Route",
    ] {
        assert_eq!(open(&format!("pub(in crate::call) struct {part} {{")), 0, "{part}");
    }
}
