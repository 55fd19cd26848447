//! `tandem runbook`. The runbooks are embedded in the binary, so that they are available during an outage.

use crate::failure::refused;
use crate::output::print;

macro_rules! runbooks {
    ($($name:literal,)*) => {
        /// The name and text of each file in `deploy/runbooks`.
        const RUNBOOKS: &[(&str, &str)] =
            &[$(($name, include_str!(concat!("../../deploy/runbooks/", $name, ".md"))),)*];
    };
}

runbooks! {
    "account-blocked",
    "apply-failed",
    "audio-at-risk",
    "backup-too-old",
    "books-differ",
    "calls-failing",
    "certificate-expiring",
    "clock-wrong",
    "deleted-by-mistake",
    "disk-full",
    "disk-rot",
    "emergency-call",
    "erasure-stalled",
    "integration-failing",
    "maintenance",
    "move-stuck",
    "node-lost",
    "node-stolen",
    "overload",
    "phones-refused",
    "power-cut",
    "quorum-lost",
    "restore",
    "share-full",
    "site-cut-off",
    "state-diverged",
    "survival-mode",
    "trunk-failing",
    "work-lost",
}

pub(super) fn show(name: Option<&str>) -> anyhow::Result<()> {
    let Some(name) = name else {
        let title = |text: &str| text.lines().next().unwrap_or_default().trim_start_matches("# ").to_owned();
        return print(
            &RUNBOOKS.iter().map(|(name, text)| format!("{name:20} {}\n", title(text))).collect::<String>(),
        );
    };
    match RUNBOOKS.iter().find(|(known, _)| *known == name) {
        Some((_, text)) => print(text),
        None => Err(refused(format!("no runbook {name}"), "`tandem runbook` lists them")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_runbook_is_in_the_binary() {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/deploy/runbooks");
        let mut there: Vec<String> = std::fs::read_dir(folder)
            .unwrap()
            .filter_map(|entry| entry.unwrap().file_name().to_str()?.strip_suffix(".md").map(str::to_owned))
            .collect();
        there.sort_unstable();
        assert_eq!(there, RUNBOOKS.iter().map(|(name, _)| (*name).to_owned()).collect::<Vec<_>>());
    }
}
