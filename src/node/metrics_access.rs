//! Reads the node's token for `/metrics`.

use std::path::Path;

use tandem_api::MetricsAccess;

use super::secret_file;
use crate::config::Config;

pub(super) fn load(config: &Config) -> anyhow::Result<MetricsAccess> {
    let read = |path: &Path| secret_file::read("api.metrics_token_file", "token", path);
    let token = config.metrics_token_file.as_deref().map(read).transpose()?;
    Ok(MetricsAccess { token: token.map(Into::into), is_loopback: config.api.ip().is_loopback() })
}
