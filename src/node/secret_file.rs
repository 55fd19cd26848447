//! Reads a secret from a file that `tandem.toml` names.

use std::path::Path;

use crate::failure::refused;

const LENGTH_MIN: usize = 16;

/// The error names the config's `key`, and calls the content `noun`.
pub(super) fn read(key: &str, noun: &str, path: &Path) -> anyhow::Result<String> {
    let wrong = |why: String| {
        let hint = "write the output of `openssl rand -hex 32` to this file, and let the node's user read it";
        refused(format!("{key}: {}: {why}", path.display()), hint)
    };
    let text = std::fs::read_to_string(path).map_err(|error| wrong(error.to_string()))?;
    let secret = text.trim();
    if secret.len() < LENGTH_MIN || !secret.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(wrong(format!(
            "the {noun} must be at least {LENGTH_MIN} ASCII characters without spaces"
        )));
    }
    Ok(secret.to_owned())
}
