//! Reads the node's token for `/metrics`.

use std::path::Path;
use std::sync::Arc;

use tandem_api::MetricsAccess;

use crate::config::Config;
use crate::failure::refused;

const TOKEN_MIN: usize = 16;

pub(super) fn load(config: &Config) -> anyhow::Result<MetricsAccess> {
    let token = config.metrics_token_file.as_deref().map(read_token).transpose()?;
    Ok(MetricsAccess { token, is_loopback: config.api.ip().is_loopback() })
}

fn read_token(path: &Path) -> anyhow::Result<Arc<str>> {
    let wrong = |why: String| {
        let hint = "write the output of `openssl rand -hex 32` to this file, and let the node's user read it";
        refused(format!("api.metrics_token_file: {}: {why}", path.display()), hint)
    };
    let text = std::fs::read_to_string(path).map_err(|error| wrong(error.to_string()))?;
    let token = text.trim();
    if token.len() < TOKEN_MIN || !token.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(wrong(format!("the token must be at least {TOKEN_MIN} ASCII characters without spaces")));
    }
    Ok(token.into())
}
