//! Where a node looks for the manual's site.

use std::path::{Path, PathBuf};

/// Relative to the program's folder: below the prefix of an installation, and in Cargo's target folder.
const DEFAULTS: [&str; 2] = ["../share/doc/tandem/manual", "../docs"];

/// The folders for the setting `api.manual` of a file in `base`.
pub(super) fn folders(setting: Option<PathBuf>, base: &Path) -> Vec<PathBuf> {
    match setting {
        Some(folder) if folder.as_os_str().is_empty() => Vec::new(),
        Some(folder) => vec![base.join(folder)],
        None => {
            let program = std::env::current_exe().unwrap_or_default();
            program.parent().into_iter().flat_map(|bin| DEFAULTS.map(|folder| bin.join(folder))).collect()
        }
    }
}
