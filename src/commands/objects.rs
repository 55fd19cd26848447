//! `tandem objects`: prompts and other files of a tenant.

use std::io::{IsTerminal, Write, stdout};
use std::path::{Path, PathBuf};

use anyhow::Context;
use tandem_api::media_file::{self, FileError, UPLOAD_MAX};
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
    let source = file.to_owned();
    let bytes = tokio::task::spawn_blocking(move || read(&source)).await?;
    let bytes = bytes.map_err(|error| refused(format!("{}: {error}", file.display()), ""))?;
    let stored: ObjectView = client.put_file(&path(tenant, name), bytes).await?;
    show(format, &stored, |stored| format!("{}: {} bytes\n", stored.name, stored.bytes))
}

/// Reads a file for upload. Large audio is converted here, so that a slow link carries only the result.
fn read(file: &Path) -> anyhow::Result<Vec<u8>> {
    if std::fs::metadata(file)?.len() > UPLOAD_MAX {
        return Err(FileError::TooLarge.into());
    }
    let bytes = std::fs::read(file)?;
    if media_file::is_storable(&bytes) { Ok(bytes) } else { Ok(media_file::prepare(bytes)?) }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_above_the_limit_is_refused_before_it_is_uploaded() {
        let file = std::env::temp_dir().join(format!("tandem-large-{}.wav", std::process::id()));
        std::fs::File::create(&file).unwrap().set_len(UPLOAD_MAX + 1).unwrap();
        let why = read(&file).unwrap_err().to_string();
        std::fs::remove_file(&file).unwrap();
        assert!(why.contains("128 MiB") && why.contains("12 minutes"), "{why}");
    }
}
