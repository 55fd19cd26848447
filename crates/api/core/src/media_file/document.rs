//! Checks that a PDF can be sent as a fax. Poppler's `pdfinfo` parses it in a separate process. It accepts the same
//! files as `pdftoppm`, which renders the pages later.

use std::io;
use std::process::{Output, Stdio};
use std::time::Duration;

use tokio::io::AsyncWriteExt;
use tokio::process::Command;

use super::FileError;

const PROGRAM: &str = "pdfinfo";
const TIMEOUT: Duration = Duration::from_secs(20);
/// The most pages that `tandem-fax` sends.
const PAGES_MAX: u32 = 200;

/// A node without Poppler accepts every PDF, because another node may be the one that sends it.
pub async fn check(pdf: &[u8]) -> Result<(), FileError> {
    match tokio::time::timeout(TIMEOUT, inspect(pdf)).await {
        Ok(Ok(output)) => evaluate(&output),
        Ok(Err(error)) => {
            tracing::warn!(%error, "cannot run pdfinfo to check an uploaded PDF; install poppler-utils");
            Ok(())
        }
        Err(_) => Err(FileError::DamagedDocument),
    }
}

async fn inspect(pdf: &[u8]) -> io::Result<Output> {
    let mut command = Command::new(PROGRAM);
    command.arg("-").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
    let mut program = command.spawn()?;
    let mut input = program.stdin.take().ok_or(io::ErrorKind::BrokenPipe)?;
    // A program that stops reading reports the reason in its output.
    let write = async move { input.write_all(pdf).await.is_ok() };
    let (_, output) = tokio::join!(write, program.wait_with_output());
    output
}

fn evaluate(output: &Output) -> Result<(), FileError> {
    let report = String::from_utf8_lossy(&output.stdout);
    // The document's title comes earlier, and can contain any text.
    let pages = report.lines().rev().find_map(|line| line.strip_prefix("Pages:")?.trim().parse::<u32>().ok());
    match pages.filter(|_| output.status.success()) {
        Some(pages) if pages > PAGES_MAX => Err(FileError::TooManyPages(pages)),
        Some(1..) => Ok(()),
        _ if String::from_utf8_lossy(&output.stderr).contains("Incorrect password") => {
            Err(FileError::Password)
        }
        _ => Err(FileError::DamagedDocument),
    }
}
