//! Reads the code and the parameters of each `message!` and `reason!`, and gives the console their types.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The parameters that say where a message applies. Any code can have them.
const PLACES: [&str; 3] = ["item", "setting", "step"];
const TYPES: &str = "console/src/i18n/server/codes.ts";

type Names = BTreeSet<String>;

fn word(text: &str) -> (&str, &str) {
    let text = text.trim_start();
    text.split_at(text.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(text.len()))
}

/// The names in a text that starts with `(name = value, name)`.
fn names_in(text: &str) -> Names {
    let (mut names, mut depth, mut is_quoted) = (Names::new(), 0, false);
    for (at, c) in text.char_indices() {
        match c {
            '"' => is_quoted = !is_quoted,
            _ if is_quoted => continue,
            '(' | '[' => depth += 1,
            ')' | ']' => depth -= 1,
            _ => {}
        }
        if depth == 0 {
            break;
        } else if depth == 1 && (at == 0 || c == ',') {
            names.insert(word(&text[at + 1..]).0.to_owned());
        }
    }
    names.retain(|name| !name.is_empty() && !PLACES.contains(&name.as_str()));
    names
}

fn messages_in(source: &str) -> Vec<(String, Names)> {
    let code = source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let reasons = code.split("reason!(").skip(1).filter_map(|rest| word(rest).1.strip_prefix(" as "));
    let all = code.split("message!(").skip(1).chain(reasons).map(word);
    all.map(|(code, rest)| (code.to_owned(), names_in(rest))).collect()
}

fn sources(path: PathBuf) -> Vec<PathBuf> {
    let is_skipped = |name: &str| path.ends_with(name);
    match std::fs::read_dir(&path) {
        _ if ["tests", "tests.rs", "callflow/src/message.rs", "callflow/src/reasons.rs"]
            .into_iter()
            .any(is_skipped) =>
        {
            Vec::new()
        }
        Ok(entries) => entries.flat_map(|entry| sources(entry.expect("a readable folder").path())).collect(),
        Err(_) => Vec::from_iter(path.extension().is_some_and(|kind| kind == "rs").then_some(path)),
    }
}

#[test]
fn a_code_has_one_set_of_parameters_and_the_console_knows_them() {
    let (root, mut codes) = (Path::new(env!("CARGO_MANIFEST_DIR")), BTreeMap::<String, Names>::new());
    for path in ["crates", "src"].into_iter().flat_map(|folder| sources(root.join(folder))) {
        for (code, names) in messages_in(&std::fs::read_to_string(&path).unwrap()) {
            let known = codes.entry(code.clone()).or_insert_with(|| names.clone());
            assert_eq!(*known, names, "{code} has other parameters in {}", path.display());
        }
    }
    let line = |(code, names): (&String, &Names)| {
        let quoted = Vec::from_iter(names.iter().map(|name| format!("{name:?}")));
        format!("  {code}: {};\n", if quoted.is_empty() { "never".to_owned() } else { quoted.join(" | ") })
    };
    let lines: String = codes.iter().map(line).collect();
    let types = format!(
        "// Written by tests/workspace/messages.rs. A released code or parameter is never renamed.\n\n\
         /** The names of the parameters of each message's code. */\nexport interface ParamNames {{\n{lines}}}\n"
    );
    if std::env::var_os("TANDEM_REWRITE").is_some() {
        std::fs::write(root.join(TYPES), &types).unwrap();
    }
    assert!(
        std::fs::read_to_string(root.join(TYPES)).unwrap() == types,
        "rewrite {TYPES} with TANDEM_REWRITE=1"
    );
}

#[test]
fn commas_in_values_and_the_parameters_of_a_place_are_no_names() {
    let source =
        r#"reason!(BadList as range(least = "1,5)", most = min(a, b), step), "…"); message!(empty, "(x)")"#;
    let names = Names::from(["least", "most"].map(str::to_owned));
    assert_eq!(messages_in(source), [("empty".to_owned(), Names::new()), ("range".to_owned(), names)]);
}
