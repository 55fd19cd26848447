//! Writes `report.md`.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use super::{Manifest, Object, Outcome};

pub(super) fn render(manifest: &Manifest) -> String {
    let version =
        manifest.version.as_deref().map(|version| format!(" {}", escape(version))).unwrap_or_default();
    let mut text = format!("# Import from {}{version}\n\n{}.\n", manifest.system, manifest.summary());
    add_list(&mut text, "Warnings", "", manifest.warnings.iter().map(|one| escape(one)).collect());
    let weak = manifest.weak_passwords.iter().map(|one| format!("{}: {}", one.tenant, escape(&one.login)));
    let advice =
        "These logins keep their passwords, which are easy to guess. Change them after the cut-over.\n\n";
    add_list(&mut text, "Weak passwords", advice, weak.collect());
    let mut tenants: BTreeMap<Option<&str>, Vec<&Object>> = BTreeMap::new();
    manifest.objects.iter().for_each(|one| tenants.entry(one.tenant.as_deref()).or_default().push(one));
    for (tenant, objects) in tenants {
        let _ = writeln!(
            text,
            "\n## {}",
            tenant.map_or("Objects without a tenant".to_owned(), |name| format!("Tenant {}", escape(name)))
        );
        for (result, title) in [
            (Outcome::NotTaken, "Not taken"),
            (Outcome::Approximated, "Approximated"),
            (Outcome::Exact, "Exact"),
        ] {
            for (nth, one) in objects.iter().filter(|one| one.result == result).enumerate() {
                if nth == 0 {
                    let _ = writeln!(
                        text,
                        "\n### {title}\n\n| Kind | Source | Became | Note |\n|---|---|---|---|"
                    );
                }
                let cells = [Some(&one.kind), Some(&one.source), one.target.as_ref(), one.note.as_ref()];
                let _ = writeln!(
                    text,
                    "| {} |",
                    cells.map(|cell| escape(cell.map_or("", |one| one))).join(" | ")
                );
            }
        }
    }
    text
}

fn add_list(text: &mut String, title: &str, introduction: &str, lines: Vec<String>) {
    if !lines.is_empty() {
        let _ = writeln!(text, "\n## {title}\n\n{introduction}- {}", lines.join("\n- "));
    }
}

/// The source's names must not become markup, or control a terminal.
fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for one in text.chars() {
        if "\\|<[*".contains(one) {
            escaped.push('\\');
        }
        escaped.push(if one.is_control() { ' ' } else { one });
    }
    escaped
}
