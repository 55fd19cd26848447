//! `tandem apply` and `tandem export`.

use std::io::Read;
use std::path::Path;

use anyhow::Context;
use serde::{Deserialize, Serialize};
use tandem_state::config::apply_file::ApplyFile;
use tandem_state::config::with_example;

use crate::cli::Format;
use crate::client::Client;
use crate::failure::refused;
use crate::output::{escape_controls, json, print, progress, show, yaml};
use crate::text_file;

/// The API's response to an apply request.
#[derive(Debug, Serialize, Deserialize)]
struct Applied {
    changes: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    fields: Vec<tandem_api::views::changes::FieldChange>,
    dry_run: bool,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    impact: Option<tandem_api::views::ImpactView>,
}

pub(super) struct ApplyOptions {
    pub(super) dry_run: bool,
    pub(super) impact: bool,
    pub(super) at: Option<String>,
    pub(super) prune: bool,
}

pub(super) async fn apply(
    client: Client,
    file: &Path,
    ApplyOptions { dry_run, impact, at, prune }: ApplyOptions,
    format: Format,
) -> anyhow::Result<()> {
    let wanted = read(file)?;
    let send = async |dry_run: bool| -> anyhow::Result<Applied> {
        let mut query = vec![("dry_run", bool_param(dry_run)), ("prune", bool_param(prune))];
        query.extend(impact.then_some(("impact", "true")));
        query.extend(at.as_deref().map(|at| ("at", at)));
        client.post("/v1/config", &query, &wanted).await.with_context(|| file.display().to_string())
    };
    if prune && !dry_run {
        print_deletions(&send(true).await?);
    }
    show(format, &send(dry_run).await?, format_changes)
}

fn bool_param(value: bool) -> &'static str {
    if value { "true" } else { "false" }
}

/// Prints the planned deletions before they happen. They go to standard error, so that standard output remains one
/// document.
fn print_deletions(planned: &Applied) {
    let deletions: Vec<&str> = planned.changes.iter().filter_map(|line| line.strip_prefix("- ")).collect();
    if !deletions.is_empty() {
        progress(&format!("deleting resources that are not in the file: {}", deletions.join(", ")));
    }
}

pub(super) async fn export(client: Client, with_secrets: bool, format: Option<Format>) -> anyhow::Result<()> {
    // A node of a later release has lists and fields that this program does not know.
    let config: serde_json::Value =
        client.get("/v1/config", &[("with_secrets", bool_param(with_secrets))]).await?;
    progress(
        "an export omits imported rates, fraud blocks, ledgers, and scheduled and repeating calls; \
        to move a cluster, use `tandem backup`",
    );
    print(&match format {
        Some(Format::Json) => json(&config)?,
        Some(Format::Yaml | Format::Table) | None => yaml(&config)?,
    })
}

fn format_changes(applied: &Applied) -> String {
    let warnings = applied.warnings.iter().map(|line| format!("warning: {}\n", escape_controls(line)));
    let values = applied.fields.iter().map(super::changes::describe);
    let changes: String =
        applied.changes.iter().map(|line| format!("{line}\n")).chain(values).chain(warnings).collect();
    match (applied.changes.len(), applied.dry_run) {
        (0, _) => {
            // An operator who tries a rollback with `staged: true` must learn that the tenant is still in service.
            let ignored = changes.split_inclusive('\n').filter(|line| line.contains("`tandem tenant stage`"));
            ignored.collect::<String>() + "nothing to change\n"
        }
        (count, true) => {
            let impact = super::impact::text(applied.impact.as_ref());
            format!("{changes}{impact}{count} would change; nothing was changed\n")
        }
        (count, false) => format!("{changes}{count} changed\n"),
    }
}

/// Reads an apply file. Errors name the file, line and key.
pub(crate) fn read(file: &Path) -> anyhow::Result<ApplyFile> {
    let shown = file.display();
    let mut bytes = Vec::new();
    if file == Path::new("-") {
        std::io::stdin().read_to_end(&mut bytes).context("standard input")?;
    } else {
        bytes = std::fs::read(file).with_context(|| shown.to_string())?;
    }
    // Guessing a legacy encoding could silently change a password.
    let text = text_file::decode(&bytes).map_err(|line| {
        refused(format!("{shown}:{line}: this line is not valid UTF-8"), "save the file as UTF-8")
    })?;
    parse(&text).map_err(|(line, why)| refused(format!("{shown}:{line}: {why}"), ""))
}

/// Parses all YAML documents of a file as one configuration.
fn parse(text: &str) -> Result<ApplyFile, (u64, String)> {
    // The parser's size budget protects against untrusted input. This is the operator's own file, and an export can
    // have any size.
    let options = serde_saphyr::options! { with_snippet: false, budget: None };
    let documents: Vec<ApplyFile> = serde_saphyr::from_str_multiple_with_options(text, options)
        .map_err(|error| describe(text, &error))?;
    let mut file = ApplyFile::default();
    for document in documents {
        file.append(document);
    }
    Ok(file)
}

/// The line and the text of an error.
fn describe(text: &str, error: &serde_saphyr::Error) -> (u64, String) {
    let (line, column) = error.location().map_or((1, 1), |location| (location.line(), location.column()));
    let why = match error.without_snippet() {
        serde_saphyr::Error::DuplicateMappingKey { key: Some(key), .. } => {
            let earlier = earlier_line(text, key, (line, column));
            let lines = earlier.map(|first| format!(", in lines {first} and {line}")).unwrap_or_default();
            format!("`{key}` is given twice{lines}; merge the two")
        }
        other @ serde_saphyr::Error::InvalidScalar { .. } if key_before(text, (line, column)).is_some() => {
            let key = key_before(text, (line, column)).unwrap_or_default();
            let why = other.to_string();
            let why = why.split(" at line ").next().unwrap_or_default();
            let is_integer = why.starts_with("invalid u") || why.starts_with("invalid i");
            format!("`{key}`: {}", if is_integer { "expected a whole number within its range" } else { why })
        }
        other => with_example(other.to_string().split(" at line ").next().unwrap_or_default()),
    };
    (line, why)
}

/// The key of the value that begins at this position.
fn key_before(text: &str, (line, column): (u64, u64)) -> Option<String> {
    let row = text.lines().nth(usize::try_from(line).ok()?.checked_sub(1)?)?;
    let before: String = row.chars().take(usize::try_from(column).ok()?.checked_sub(1)?).collect();
    let key = before.trim_end().strip_suffix(':')?.trim_end_matches('"');
    key.rsplit([' ', '{', ',', '"']).next().map(str::to_owned)
}

/// The nearest line above a key that has the same key in the same column.
fn earlier_line(text: &str, key: &str, (line, column): (u64, u64)) -> Option<u64> {
    let indent = usize::try_from(column).ok()?.checked_sub(1)?;
    let has_key = |row: &str| Some(row.get(indent..)?.strip_prefix(key)?.starts_with(':'));
    let above = (1..line).zip(text.lines());
    above.filter(|(_, row)| has_key(row) == Some(true)).map(|(number, _)| number).max()
}

#[cfg(test)]
mod tests {
    use super::*;
    use tandem_state::config::submitted::Submitted;
    use tandem_state::config::{Digests, Extension};

    const FILE: &str = "tenants:\n  - name: acme\n    domain: acme.example\n    limits: {calls: 100}\n    \
        extensions:\n      \
                        - {number: \"101\", name: John Doe, password: \"hush\"}\n    numbers:\n      \
                        - {number: \"+442075866660\", to: {extension: \"101\"}}\n";

    #[test]
    fn a_file_is_sent_with_its_passwords_and_without_omitted_fields() {
        let sent = serde_json::to_value(parse(FILE).unwrap()).unwrap();
        let expected = serde_json::json!({"tenants": [{"name": "acme", "domain": "acme.example",
            "limits": {"calls": 100},
            "extensions": [{"number": "101", "name": "John Doe", "password": "hush"}],
            "numbers": [{"number": "+442075866660", "to": {"extension": "101"}}]}]});
        assert_eq!(sent, expected);
    }

    #[test]
    fn a_value_that_is_no_whole_number_is_named_by_its_key() {
        for file in
            ["trunks:\n  - name: a\n    calls_per_second: 0.5\n", r#"{"trunks":[{"calls_per_second":-1}]}"#]
        {
            assert_eq!(
                parse(file).unwrap_err().1,
                "`calls_per_second`: expected a whole number within its range"
            );
        }
    }

    #[test]
    fn warnings_follow_the_changes() {
        let applied =
            r#"{"changes": ["- extension acme/102"], "dry_run": true, "warnings": ["102 is named"]}"#;
        assert_eq!(
            format_changes(&serde_json::from_str(applied).unwrap()),
            "- extension acme/102\nwarning: 102 is named\n1 would change; nothing was changed\n"
        );
    }

    #[test]
    fn json_is_yaml_too() {
        let sent = serde_json::to_value(parse(FILE).unwrap()).unwrap();
        assert_eq!(parse(&sent.to_string()).unwrap(), parse(FILE).unwrap());
    }

    #[test]
    fn an_export_is_read_again() {
        let file =
            parse(&FILE.replace("password: \"hush\"", "password_digest: {md5: a, sha256: b}")).unwrap();
        assert_eq!(parse(&yaml(&file).unwrap()).unwrap(), file);
    }

    #[test]
    fn an_export_of_many_extensions_is_read_again() {
        let mut file = parse(FILE).unwrap();
        let extensions = file.tenants.as_mut().unwrap()[0].extensions.as_mut().unwrap();
        extensions.extend((10_000..60_000).map(|number| {
            let secret = Digests { md5: "a".repeat(32), sha256: "b".repeat(64) };
            Submitted::all(&Extension { number: number.to_string(), secret, ..Extension::default() })
        }));
        assert_eq!(parse(&yaml(&file).unwrap()).unwrap(), file);
    }

    #[test]
    fn errors_name_line_and_key_and_no_secret() {
        let (line, why) = parse(&FILE.replace("name: John Doe", "nmae: John Doe")).unwrap_err();
        assert_eq!(line, 6);
        assert!(why.contains("nmae") && !why.contains("hush"), "{why}");
        let (line, _) = parse(&FILE.replace("{calls: 100}", "{calls: many}")).unwrap_err();
        assert_eq!(line, 4);
    }

    #[test]
    fn a_destination_without_its_key_gets_an_example() {
        let (_, why) = parse(&FILE.replace("{extension: \"101\"}", "\"101\"")).unwrap_err();
        assert!(why.ends_with("such as `to: {extension: \"101\"}`"), "{why}");
    }

    #[test]
    fn several_documents_are_one_configuration() {
        let second = FILE.replace("acme", "globex");
        let merged = parse(&format!("---\n{FILE}---\n{second}---\n")).unwrap();
        assert_eq!(merged, parse(&format!("{FILE}{}", second.replace("tenants:\n", ""))).unwrap());
        assert_eq!((merged.tenants.unwrap().len(), merged.trunks), (2, None));
    }

    #[test]
    fn a_repeated_key_is_refused_with_both_lines() {
        let why = "`tenants` is given twice, in lines 1 and 9; merge the two".to_owned();
        assert_eq!(parse(&FILE.repeat(2)).unwrap_err(), (9, why));
    }

    #[test]
    fn a_list_without_a_value_counts_as_omitted() {
        let file = parse("tenants:\n  - name: acme\n    extensions:\n    limits:\n").unwrap();
        assert_eq!(file.tenants.unwrap()[0].extensions, None);
    }
}
