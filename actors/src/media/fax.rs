//! Fax. Each fax is sent or received by its own `tandem-fax` process, which exchanges audio or T.38 with the media
//! session through a wire. A remote machine that crashes the process cannot affect other calls.
//!
//! The sender of a received fax gets the confirmation of its last page (MCF in ITU-T T.30) only after the PDF is
//! replicated and its message is committed.

mod folder;
mod frames;
mod pipes;
mod turn;

use std::collections::HashMap;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_callflow::{Event, Fax};
use tandem_cluster::Cluster;
use tandem_media::external::ExternalLink;
use tandem_media::plan::{MediaPlan, ProcessorPlan};
use tandem_state::bounds::FILE_MAX;
use tandem_state::config::{Object, StoredAudio, VoicemailMessage};
use tandem_state::{CallId, FileHash, Party, TenantId};
use tandem_switching::Call;
use tandem_switching::call::Input;
use tandem_switching::features::recording;
use tokio::io::AsyncReadExt;
use tokio::process::{Child, Command};
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout};

use self::folder::Folder;
use self::frames::Frames;
use self::pipes::Pipes;
use self::turn::Turn;
use crate::supervision::slot::Slot;

/// The fax program, found next to this executable or in `PATH`.
const PROGRAM: &str = "tandem-fax";
/// The program that renders a PDF into page images.
const RENDERER: &str = "pdftoppm";
/// Renders the visible area at the resolution of an A4 fax. The page limit is one above the maximum, so that a longer
/// document is refused and not truncated.
const RENDER_ARGS: [&str; 5] = ["-cropbox", "-scale-to", "2350", "-l", "201"];
/// The interval at which the wire is polled.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The maximum duration of a fax.
const DURATION_MAX: Duration = Duration::from_secs(3_600);
/// The timeout for rendering a document.
const RENDER_TIMEOUT: Duration = Duration::from_secs(60);
/// A fax process that does not respond for this long is killed.
const PROCESS_TIMEOUT: Duration = Duration::from_secs(20);
/// The maximum number of bytes read from the process's report.
const REPORT_MAX: u64 = 4_096;
/// The limits on concurrent faxes per node and per tenant. Each fax is a process.
const CONCURRENT_MAX: usize = 200;
const CONCURRENT_PER_TENANT_MAX: usize = 50;

/// Limits the PDFs that are in memory at once, on their way to or from the file store.
static DOCUMENTS: Semaphore = Semaphore::const_new(4);

pub(crate) struct Faxes {
    pub(crate) cluster: Cluster,
    pub(crate) wires: Wires,
}

/// The wires of this node's fax calls.
#[derive(Default)]
pub(crate) struct Wires(Mutex<HashMap<CallId, (TenantId, ExternalLink)>>);

/// The call that a fax belongs to.
pub(crate) struct FaxCall {
    pub(crate) tenant: TenantId,
    pub(crate) call: CallId,
    pub(crate) from: Party,
    pub(crate) to: Party,
}

impl Faxes {
    /// Also removes the files of the faxes that a killed process has left.
    pub(crate) fn new(cluster: Cluster) -> Faxes {
        tokio::task::spawn_blocking(|| folder::remove_abandoned(&std::env::temp_dir()));
        Faxes { cluster, wires: Wires::default() }
    }
}

impl Wires {
    /// Attaches the call's wire to each processor in the plan that needs it.
    pub(crate) fn attach_to(&self, plan: &mut MediaPlan, call: CallId) {
        for node in &mut plan.processors {
            if let ProcessorPlan::External { link, .. } = node {
                *link = self.lock().get(&call).map(|(_, wire)| wire.clone());
            }
        }
    }

    /// Removes the wire of a call that has ended.
    pub(crate) fn remove(&self, call: CallId) {
        self.lock().remove(&call);
    }

    /// Creates a wire for a call, unless a limit on concurrent faxes is reached.
    fn admit(&self, tenant: TenantId, call: CallId) -> io::Result<Arc<Frames>> {
        let mut all = self.lock();
        if all.len() >= CONCURRENT_MAX
            || all.values().filter(|(owner, _)| *owner == tenant).count() >= CONCURRENT_PER_TENANT_MAX
        {
            return Err(io::Error::other("too many concurrent faxes"));
        }
        let wire = Arc::new(Frames::default());
        all.insert(call, (tenant, ExternalLink(Arc::clone(&wire) as Arc<_>)));
        Ok(wire)
    }

    fn has(&self, call: CallId) -> bool {
        self.lock().contains_key(&call)
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<CallId, (TenantId, ExternalLink)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Starts a fax. The wire exists when this returns; the call in `slot` gets the result later.
pub(crate) fn begin(faxes: &Arc<Faxes>, slot: Arc<Slot<Call>>, fax_call: FaxCall, fax: Fax) {
    let (faxes, wire) = (Arc::clone(faxes), faxes.wires.admit(fax_call.tenant, fax_call.call));
    tokio::spawn(async move {
        let (call, tenant) = (fax_call.call, fax_call.tenant);
        let outcome = async { run(faxes, &slot, fax_call, fax, wire?).await }.await;
        match &outcome {
            Ok(()) => metrics::counter!("tandem_faxes_total", "result" => "ok").increment(1),
            Err(error) => {
                metrics::counter!("tandem_faxes_total", "result" => "failed").increment(1);
                tracing::warn!(%call, %tenant, %error, "fax failed");
            }
        }
        slot.answer(Input::FlowEvent(Event::FaxFinished(outcome.is_ok())));
    });
}

/// Returns as soon as the outcome is known: a delivered fax must not be resent because the receiver hung up first.
async fn run(
    faxes: Arc<Faxes>,
    slot: &Arc<Slot<Call>>,
    fax_call: FaxCall,
    fax: Fax,
    wire: Arc<Frames>,
) -> io::Result<()> {
    let signals = Arc::clone(&wire);
    let program = tokio::spawn(async move {
        let folder = tokio::task::spawn_blocking(|| Folder::create(&std::env::temp_dir())).await??;
        let outcome = run_process(&faxes, &fax_call, &fax, &wire, folder.path()).await;
        let _ = tokio::fs::remove_dir_all(folder.path()).await;
        outcome
    });
    let agreed = async {
        signals.negotiated.notified().await;
        slot.answer(Input::FaxNegotiated);
        std::future::pending().await
    };
    tokio::select! {
        biased;
        () = signals.delivered.notified() => Ok(()),
        outcome = program => outcome?,
        never = agreed => never,
    }
}

async fn run_process(
    faxes: &Arc<Faxes>,
    fax_call: &FaxCall,
    fax: &Fax,
    wire: &Frames,
    folder: &Path,
) -> io::Result<()> {
    let is_sending = !fax.sends.is_empty();
    if is_sending {
        render(faxes, fax_call.tenant, &fax.sends, folder).await?;
    }
    // The station ID is the calling number when sending, and the called number when receiving.
    let own = if is_sending { &fax_call.from } else { &fax_call.to };
    let mut program = Command::new(program_path().unwrap_or_else(|| PROGRAM.into()));
    program.arg(if is_sending { "send" } else { "receive" }).arg(folder).arg(&own.number);
    program
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .env_clear();
    let missing = |error: io::Error| io::Error::new(error.kind(), format!("{PROGRAM}: {error}"));
    let mut program = program.spawn().map_err(missing)?;
    let (input, output) = program.stdin.take().zip(program.stdout.take()).ok_or(io::ErrorKind::BrokenPipe)?;
    let (mut pipes, until) = (Pipes::new(input, output), Instant::now() + DURATION_MAX);
    let mut stored_pages = 0;
    if let Some(pages) = relay_frames(faxes, fax_call.call, wire, &mut pipes, until).await {
        // An error kills the process before it has confirmed the fax, so the sender tries again.
        let storing = store_received(faxes, fax_call, &fax.of, (pages, true), folder);
        hold_confirmation(storing, wire, &mut pipes, || faxes.wires.has(fax_call.call)).await?;
        stored_pages = pages;
        relay_frames(faxes, fax_call.call, wire, &mut pipes, until).await;
    }
    let report = read_report(fax_call.call, pipes, &mut program).await?;
    let pages = report.split(' ').nth(1).and_then(|pages| pages.parse::<u32>().ok()).unwrap_or(0);
    let is_complete = report.starts_with("ok ") || (stored_pages > 0 && pages <= stored_pages);
    if !is_sending && pages > stored_pages {
        store_received(faxes, fax_call, &fax.of, (pages, is_complete), folder).await?;
    }
    if is_complete { Ok(()) } else { Err(io::Error::other(report)) }
}

/// Keeps the process waiting until the fax is stored, and until its sender listens.
async fn hold_confirmation(
    storing: impl Future<Output = io::Result<()>>,
    wire: &Frames,
    pipes: &mut Pipes,
    is_connected: impl Fn() -> bool,
) -> io::Result<()> {
    let (mut storing, mut turn) = (std::pin::pin!(storing), Turn::default());
    loop {
        let stored = timeout(POLL_INTERVAL, &mut storing).await;
        pipes.skip(wire, &mut turn);
        if let Ok(stored) = stored {
            stored?;
            break;
        }
    }
    while !turn.has_come() && is_connected() {
        tokio::time::sleep(POLL_INTERVAL).await;
        pipes.skip(wire, &mut turn);
    }
    Ok(())
}

/// Whether `tandem-fax` is next to this program or in `PATH`.
pub fn has_fax_program() -> bool {
    program_path().is_some()
}

fn program_path() -> Option<PathBuf> {
    super::program::find(PROGRAM)
}

/// Renders a document into page images in `folder`.
async fn render(faxes: &Arc<Faxes>, tenant: TenantId, document: &str, folder: &Path) -> io::Result<()> {
    let hash = faxes.cluster.view().find::<Object>(tenant, document).map(|object| object.hash);
    let hash = hash.ok_or_else(|| io::Error::other(format!("document {document} not found")))?;
    let path = folder.join("document.pdf");
    copy_from_store(&faxes.cluster, hash, &path).await?;
    let mut program = Command::new(RENDERER);
    program.arg("-mono").args(RENDER_ARGS).arg(&path).arg(folder.join("page")).kill_on_drop(true);
    program.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    let rendered = timeout(RENDER_TIMEOUT, program.status()).await?;
    let rendered = rendered.map_err(|error| io::Error::new(error.kind(), format!("{RENDERER}: {error}")))?;
    if rendered.success() { Ok(()) } else { Err(io::Error::other("cannot render the document")) }
}

async fn copy_from_store(cluster: &Cluster, hash: FileHash, to: &Path) -> io::Result<()> {
    let _permit = DOCUMENTS.acquire().await.map_err(io::Error::other)?;
    let bytes = cluster.file(hash).await?.ok_or_else(|| io::Error::other("no node has the document"))?;
    tokio::fs::write(to, bytes).await
}

async fn copy_to_store(cluster: &Cluster, from: &Path) -> io::Result<FileHash> {
    let _permit = DOCUMENTS.acquire().await.map_err(io::Error::other)?;
    if tokio::fs::metadata(from).await?.len() > FILE_MAX {
        return Err(io::Error::other("the fax is larger than a stored file can be"));
    }
    let pdf = tokio::fs::read(from).await?;
    cluster.store_file(pdf).await.map_err(io::Error::other)
}

/// Relays frames between the wire and the process until either the process or the call ends. Returns earlier, with the
/// page count, when a received fax waits for its confirmation.
async fn relay_frames(
    faxes: &Arc<Faxes>,
    call: CallId,
    wire: &Frames,
    pipes: &mut Pipes,
    until: Instant,
) -> Option<u32> {
    while faxes.wires.has(call) && Instant::now() < until {
        let received_pages = timeout(PROCESS_TIMEOUT, pipes.exchange(wire)).await.ok()?.ok()?;
        if received_pages.is_some() {
            return received_pages;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    None
}

/// Closes the pipes, which ends the process, and returns the last line of its report.
async fn read_report(call: CallId, pipes: Pipes, program: &mut Child) -> io::Result<String> {
    let errors = program.stderr.take().ok_or(io::ErrorKind::BrokenPipe)?;
    let by = if pipes.had_t38 { "T.38" } else { "G.711" };
    drop(pipes);
    let mut report = Vec::new();
    timeout(PROCESS_TIMEOUT, errors.take(REPORT_MAX).read_to_end(&mut report)).await??;
    let report = String::from_utf8_lossy(&report);
    let report = report.lines().last().unwrap_or("failed 0 no report from the fax process");
    tracing::info!(%call, report, by, "a fax is over");
    Ok(report.to_owned())
}

/// Stores the received pages as a message, even if the call dropped before the last page.
async fn store_received(
    faxes: &Arc<Faxes>,
    fax_call: &FaxCall,
    owner: &str,
    (pages, is_complete): (u32, bool),
    folder: &Path,
) -> io::Result<()> {
    let state = faxes.cluster.view();
    if !crate::mailbox::admits(&faxes.cluster, fax_call.tenant) {
        return Err(io::Error::other("the tenant's storage quota or share of voicemail is exhausted"));
    }
    let pdf = copy_to_store(&faxes.cluster, &folder.join("fax.pdf")).await.inspect_err(|error| {
        tracing::error!(alert = "audio_lost", call = %fax_call.call, %error, "cannot store a received fax");
    })?;
    let now = faxes.cluster.now();
    let message = VoicemailMessage {
        id: VoicemailMessage::id_of(now, fax_call.call, 0),
        extension: owner.to_owned(),
        from: fax_call.from.number.clone(),
        name: fax_call.from.name.clone(),
        time: now,
        call: fax_call.call,
        sound: pdf,
        pages,
        gaps: u32::from(!is_complete),
        ..VoicemailMessage::default()
    };
    let proposal = recording::store_command(&state, fax_call.tenant, StoredAudio::Message(message));
    let (principal, key, command) =
        proposal.ok_or_else(|| io::Error::other("the tenant no longer exists"))?;
    let committed = faxes.cluster.propose(principal, Some(key), command).await.map_err(io::Error::other)?;
    committed.outcome.map(drop).map_err(|refusal| io::Error::other(refusal.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_that_is_only_in_the_path_is_started_by_its_full_name() {
        let folder = std::env::temp_dir().join(format!("tandem-fax-path-{}", std::process::id()));
        let find =
            || crate::media::program::find_in(PROGRAM, Some(folder.join("bin/tandem")), folder.as_os_str());
        std::fs::create_dir_all(&folder).unwrap();
        assert_eq!(find(), None);
        std::fs::write(folder.join(PROGRAM), "").unwrap();
        assert_eq!(find(), Some(folder.join(PROGRAM)));
        std::fs::remove_dir_all(&folder).unwrap();
    }

    #[test]
    fn one_tenant_cannot_use_all_fax_slots_of_a_node() {
        let faxes = Wires::default();
        let admitted = |tenant: u32| {
            let calls = (0..100).map(|call| CallId(u128::from(tenant * 100 + call)));
            calls.filter(|call| faxes.admit(TenantId(tenant), *call).is_ok()).count()
        };
        assert_eq!([1, 2, 3, 4, 5].map(admitted), [50, 50, 50, 50, 0]);
    }
}
