//! Converts the uploads of `POST /v1/imports` with `tandem import` in a child process, so that a large or damaged file
//! cannot hurt the node.

use std::fs::{self, DirBuilder, File};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use anyhow::Context;
use rustix::process::{Pid, setpriority_process};
use serde_json::json;
use tandem_api::{Exchange, ImportError, ImportOptions, ImportView, Importer};
use tandem_pbx_import::folder::Manifest;

use crate::commands::import::{load, random_text};

const TIME_MAX: Duration = Duration::from_secs(120);
const MEMORY_MAX_KIB: u64 = 1 << 20;
const POLL: Duration = Duration::from_millis(20);
const LOWEST_PRIORITY: i32 = 19;
/// The name of the upload in errors and in the report.
const UPLOAD: &str = "upload";

pub(super) struct ChildImporter;

/// A private folder, which is deleted with this value.
struct Scratch(PathBuf);

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

impl Importer for ChildImporter {
    fn import(
        &self,
        options: &ImportOptions,
        upload: Vec<u8>,
        exchange: &mut Exchange<'_>,
    ) -> Result<ImportView, ImportError> {
        let unavailable =
            |error: anyhow::Error| ImportError::Unavailable(format!("cannot import: {error:#}"));
        let (scratch, mut child) = start(options, upload).map_err(unavailable)?;
        let status = wait(&mut child).map_err(|limit| {
            ImportError::Invalid(format!(
                "the conversion exceeds {limit}; run `tandem import` on another machine"
            ))
        })?;
        if !status.success() {
            let said = fs::read_to_string(scratch.0.join("errors")).unwrap_or_default();
            let line = said.lines().next().unwrap_or("the conversion has failed");
            return Err(ImportError::Invalid(line.trim_start_matches("tandem: ").to_owned()));
        }
        finish(&scratch.0.join("out"), options.dry_run, exchange).map_err(unavailable)
    }
}

fn start(options: &ImportOptions, upload: Vec<u8>) -> anyhow::Result<(Scratch, Child)> {
    let path = std::env::temp_dir().join(format!("tandem-import-{}", random_text()?));
    DirBuilder::new().mode(0o700).create(&path).with_context(|| path.display().to_string())?;
    let scratch = Scratch(path);
    fs::write(scratch.0.join(UPLOAD), upload)?;
    let mut command = Command::new(std::env::current_exe()?);
    command.args(["import", options.system.as_str(), UPLOAD, "--out=out", "--unpack-limit=1"]);
    for (flag, value) in [
        ("tenant", &options.tenant),
        ("domain", &options.domain),
        ("country", &options.country),
        ("timezone", &options.timezone),
        ("currency", &options.currency),
        ("rate-deck", &options.rate_deck),
    ] {
        command.args(value.iter().filter(|value| !value.is_empty()).map(|value| format!("--{flag}={value}")));
    }
    command.current_dir(&scratch.0).env_clear().stdin(Stdio::null()).stdout(Stdio::null());
    let child = command.stderr(File::create(scratch.0.join("errors"))?).spawn()?;
    // This fails only if the child has ended already.
    let _ = setpriority_process(Some(Pid::from_child(&child)), LOWEST_PRIORITY);
    Ok((scratch, child))
}

/// Ends a child that exceeds a limit, and names the limit.
fn wait(child: &mut Child) -> Result<ExitStatus, &'static str> {
    let started = Instant::now();
    let exceeded = loop {
        if let Ok(Some(status)) = child.try_wait() {
            return Ok(status);
        } else if started.elapsed() > TIME_MAX {
            break "2 minutes";
        } else if resident_kib(child.id()).is_some_and(|kib| kib > MEMORY_MAX_KIB) {
            break "1 GiB of memory";
        }
        std::thread::sleep(POLL);
    };
    let _ = (child.kill(), child.wait());
    Err(exceeded)
}

fn resident_kib(pid: u32) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?.split_whitespace().next()?.parse().ok()
}

fn finish(folder: &Path, dry_run: bool, exchange: &mut Exchange<'_>) -> anyhow::Result<ImportView> {
    let manifest = Manifest::read(folder)?;
    let loaded = load(folder, &manifest, dry_run, exchange)?;
    let tenants = manifest.tenants.iter();
    let tenants: Vec<_> = tenants
        .map(|one| json!({"name": one.name, "domain": one.domain, "files": one.files.len()}))
        .collect();
    let warnings: Vec<&String> = manifest.warnings.iter().chain(&loaded.warnings).collect();
    Ok(serde_json::from_value(json!({
        "system": manifest.system,
        "version": manifest.version,
        "dry_run": dry_run,
        "tenants": tenants,
        "objects": manifest.objects,
        "weak_passwords": manifest.weak_passwords,
        "warnings": warnings,
        "changes": loaded.changes,
        "failures": loaded.failures,
    }))?)
}
