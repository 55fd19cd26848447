//! `tandem objects`: prompts and other files of a tenant.

use std::io::{IsTerminal, Write, stdout};
use std::path::{Path, PathBuf};

use anyhow::Context;
use tandem_api::views::ObjectView;

use crate::cli::Format;
use crate::client::{Client, segment};
use crate::failure::{refused, usage};
use crate::output::{print, show};

pub(super) async fn put(
    client: Client,
    tenant: &str,
    name: &str,
    file: &Path,
    format: Format,
) -> anyhow::Result<()> {
    let bytes = std::fs::read(file).map_err(|error| refused(format!("{}: {error}", file.display()), ""))?;
    let stored: ObjectView = client.put_file(&path(tenant, name), bytes).await?;
    show(format, &stored, |stored| format!("{}: {} bytes\n", stored.name, stored.bytes))
}

pub(super) async fn get(
    client: Client,
    tenant: &str,
    name: &str,
    file: Option<PathBuf>,
) -> anyhow::Result<()> {
    if file.is_none() && stdout().is_terminal() {
        return Err(usage("refusing to write binary data to a terminal", "name a FILE to write it to"));
    }
    let mut bytes = Vec::new();
    client.read_file(&path(tenant, name), &mut bytes).await?;
    match file {
        Some(file) => {
            std::fs::write(&file, &bytes).with_context(|| file.display().to_string())?;
            print(&format!("{}: {} bytes\n", file.display(), bytes.len()))
        }
        None => stdout().write_all(&bytes).context("standard output"),
    }
}

pub(super) async fn remove(client: Client, tenant: &str, name: &str) -> anyhow::Result<()> {
    client.delete(&path(tenant, name)).await?;
    print(&format!("{name} removed\n"))
}

fn path(tenant: &str, name: &str) -> String {
    format!("{}/{}", super::scoped(Some(tenant), "objects"), segment(name))
}
