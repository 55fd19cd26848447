//! Validates `[turn]`, and fills in its defaults.

use std::path::{Path, PathBuf};

use tandem_integrations::turn::TurnUrl;

use super::file::TurnTable;

/// The TURN servers for browsers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TurnConfig {
    pub(crate) urls: Vec<TurnUrl>,
    /// The node reads the file at its start. Other commands do not need to be able to.
    pub(crate) secret_file: PathBuf,
    pub(crate) lifetime_s: u32,
}

impl TurnTable {
    /// The error is the offending key and the reason.
    pub(super) fn complete(self, folder: &Path) -> Result<TurnConfig, (&'static str, &'static str)> {
        // A browser allocates a relay at each URL for each call.
        if !(1..=4).contains(&self.urls.len()) {
            return Err(("turn.urls", "must name one to four servers"));
        }
        let lifetime_s = self.lifetime_s.unwrap_or(3600);
        if !(60..=86_400).contains(&lifetime_s) {
            return Err(("turn.lifetime_s", "must be from 60 to 86400 seconds"));
        }
        Ok(TurnConfig { urls: self.urls, secret_file: folder.join(self.secret_file), lifetime_s })
    }
}
