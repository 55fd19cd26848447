//! Faxes: each is sent or taken by a program of its own, `tandem-fax`, which hears and speaks by a wire. Whatever a strange machine does to that
//! program, no call notices.

mod frames;
mod pipes;

use std::collections::HashMap;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_callflow::{Event, Fax};
use tandem_cluster::Cluster;
use tandem_media::external::Wire;
use tandem_media::plan::{MediaPlan, NodePlan};
use tandem_state::config::{Message, Object, Taken};
use tandem_state::{CallId, Party, TenantId};
use tandem_switching::Call;
use tandem_switching::call::Input;
use tandem_switching::features::recording;
use tokio::io::AsyncReadExt;
use tokio::process::{Child, Command};
use tokio::time::{Instant, timeout};

use self::frames::Frames;
use self::pipes::Pipes;
use crate::node::random;
use crate::supervision::slot::Slot;

/// The program, beside this one or where programs are.
const PROGRAM: &str = "tandem-fax";
/// By which documents become pages.
const DRAWS: &str = "pdftoppm";
/// Pages as a viewer shows them, in as many dots as a fax of A4 has; one more than is sent, so that a longer document is refused.
const PAGES: [&str; 5] = ["-cropbox", "-scale-to", "2350", "-l", "201"];
/// Between two looks at the wire.
const LOOK: Duration = Duration::from_millis(10);
/// Nobody faxes longer.
const LONGEST: Duration = Duration::from_secs(3_600);
/// A document becomes pages within this time.
const DRAWN: Duration = Duration::from_secs(60);
/// A program that does not answer for so long is ended.
const HANGS: Duration = Duration::from_secs(20);
/// Octets that are read of the program's report.
const REPORT_MAX: u64 = 4_096;
/// Faxes that a node has at once, and those of one tenant: each is a process.
const AT_ONCE: usize = 200;
const AT_ONCE_OF_TENANT: usize = 50;

pub(crate) struct Faxes {
    pub(crate) cluster: Cluster,
    pub(crate) wires: Wires,
}

/// The wires of calls that this node has.
#[derive(Default)]
pub(crate) struct Wires(Mutex<HashMap<CallId, (TenantId, Wire)>>);

/// Whose it is.
pub(crate) struct Line {
    pub(crate) tenant: TenantId,
    pub(crate) call: CallId,
    pub(crate) from: Party,
    pub(crate) to: Party,
}

impl Wires {
    /// Puts the call's wire where its plan has one.
    pub(crate) fn put_into(&self, plan: &mut MediaPlan, call: CallId) {
        for node in &mut plan.nodes {
            if let NodePlan::Wired { wire, .. } = node {
                *wire = self.lock().get(&call).map(|(_, wire)| wire.clone());
            }
        }
    }

    /// The call is over.
    pub(crate) fn forget(&self, call: CallId) {
        self.lock().remove(&call);
    }

    /// Gives a call its wire, if there is room for one more fax.
    fn admit(&self, tenant: TenantId, call: CallId) -> io::Result<Arc<Frames>> {
        let mut all = self.lock();
        if all.len() >= AT_ONCE || all.values().filter(|(of, _)| *of == tenant).count() >= AT_ONCE_OF_TENANT {
            return Err(io::Error::other("too many faxes at once"));
        }
        let wire = Arc::new(Frames::default());
        all.insert(call, (tenant, Wire(Arc::clone(&wire) as Arc<_>)));
        Ok(wire)
    }

    fn has(&self, call: CallId) -> bool {
        self.lock().contains_key(&call)
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<CallId, (TenantId, Wire)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The wire is there at once. The call in `slot` is told how the fax goes.
pub(crate) fn begin(faxes: &Arc<Faxes>, slot: Arc<Slot<Call>>, line: Line, fax: Fax) {
    let (faxes, wire) = (Arc::clone(faxes), faxes.wires.admit(line.tenant, line.call));
    tokio::spawn(async move {
        let (call, tenant) = (line.call, line.tenant);
        let outcome = async { run(faxes, &slot, line, fax, wire?).await }.await;
        match &outcome {
            Ok(()) => metrics::counter!("tandem_faxes_total", "result" => "ok").increment(1),
            Err(error) => {
                metrics::counter!("tandem_faxes_total", "result" => "failed").increment(1);
                tracing::warn!(%call, %tenant, %error, "a fax did not go through");
            }
        }
        slot.answer(Input::Told(Event::Faxed(outcome.is_ok())));
    });
}

/// Ends as soon as the outcome is known: a fax that was delivered must not be sent again because its receiver hung up first.
async fn run(
    faxes: Arc<Faxes>,
    slot: &Arc<Slot<Call>>,
    line: Line,
    fax: Fax,
    wire: Arc<Frames>,
) -> io::Result<()> {
    let watched = Arc::clone(&wire);
    let program = tokio::spawn(async move {
        // Not by the call's id: a former owner on this machine may have left a folder.
        let folder = std::env::temp_dir().join(format!("tandem-fax-{:x}", random()));
        let outcome = carry_out(&faxes, &line, &fax, &wire, &folder).await;
        let _ = tokio::fs::remove_dir_all(&folder).await;
        outcome
    });
    let agreed = async {
        watched.agreed.notified().await;
        slot.answer(Input::FaxAgreed);
        std::future::pending().await
    };
    tokio::select! {
        biased;
        () = watched.delivered.notified() => Ok(()),
        outcome = program => outcome?,
        never = agreed => never,
    }
}

async fn carry_out(
    faxes: &Arc<Faxes>,
    line: &Line,
    fax: &Fax,
    wire: &Frames,
    folder: &Path,
) -> io::Result<()> {
    tokio::fs::DirBuilder::new().mode(0o700).create(folder).await?;
    let sends = !fax.sends.is_empty();
    if sends {
        draw(faxes, line.tenant, &fax.sends, folder).await?;
    }
    // A sender shows the number that he calls from, a receiver the one that was called.
    let own = if sends { &line.from } else { &line.to };
    let mut program = Command::new(beside_this_one());
    program.arg(if sends { "send" } else { "receive" }).arg(folder).arg(&own.number);
    program
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .env_clear();
    let missing = |error: io::Error| io::Error::new(error.kind(), format!("{PROGRAM}: {error}"));
    let mut program = program.spawn().map_err(missing)?;
    let said = speak(faxes, line.call, wire, &mut program).await?;
    let pages = said.split(' ').nth(1).and_then(|pages| pages.parse().ok()).unwrap_or(0);
    let is_whole = said.starts_with("ok ");
    if !sends && pages > 0 {
        take(faxes, line, &fax.of, (pages, is_whole), folder).await?;
    }
    if is_whole { Ok(()) } else { Err(io::Error::other(said)) }
}

/// Whether `tandem-fax` is next to this program or in `PATH`.
pub fn has_fax_program() -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    beside_this_one().is_absolute()
        || std::env::split_paths(&path).any(|folder| folder.join(PROGRAM).is_file())
}

fn beside_this_one() -> PathBuf {
    let own = std::env::current_exe().ok().map(|own| own.with_file_name(PROGRAM));
    own.filter(|path| path.exists()).unwrap_or_else(|| PROGRAM.into())
}

/// Makes pages of a document.
async fn draw(faxes: &Arc<Faxes>, tenant: TenantId, document: &str, folder: &Path) -> io::Result<()> {
    let hash = faxes.cluster.view().find::<Object>(tenant, document).map(|object| object.hash);
    let hash = hash.ok_or_else(|| io::Error::other(format!("there is no document {document}")))?;
    let bytes =
        faxes.cluster.file(hash).await?.ok_or_else(|| io::Error::other("no node has the document"))?;
    let path = folder.join("document.pdf");
    tokio::fs::write(&path, bytes).await?;
    let mut program = Command::new(DRAWS);
    program.arg("-mono").args(PAGES).arg(&path).arg(folder.join("page")).kill_on_drop(true);
    let drawn = timeout(DRAWN, program.output()).await?;
    let drawn = drawn.map_err(|error| io::Error::new(error.kind(), format!("{DRAWS}: {error}")))?;
    if drawn.status.success() { Ok(()) } else { Err(io::Error::other("the document can't be drawn")) }
}

/// Hands on what is heard and said until the program has done, or the call is over. Gives its last line.
async fn speak(faxes: &Arc<Faxes>, call: CallId, wire: &Frames, program: &mut Child) -> io::Result<String> {
    let (Some(input), Some(output), Some(errors)) =
        (program.stdin.take(), program.stdout.take(), program.stderr.take())
    else {
        return Err(io::ErrorKind::BrokenPipe.into());
    };
    let (mut pipes, until) = (Pipes::new(input, output), Instant::now() + LONGEST);
    while faxes.wires.has(call) && Instant::now() < until {
        if !matches!(timeout(HANGS, pipes.exchange(wire)).await, Ok(Ok(()))) {
            break;
        }
        tokio::time::sleep(LOOK).await;
    }
    let by = if pipes.had_t38 { "T.38" } else { "G.711" };
    drop(pipes);
    let mut report = Vec::new();
    timeout(HANGS, errors.take(REPORT_MAX).read_to_end(&mut report)).await??;
    let report = String::from_utf8_lossy(&report);
    let said = report.lines().last().unwrap_or("failed 0 it said nothing");
    tracing::info!(%call, said, by, "a fax is over");
    Ok(said.to_owned())
}

/// What came becomes a message, also where the line broke behind the first pages.
async fn take(
    faxes: &Arc<Faxes>,
    line: &Line,
    of: &str,
    (pages, is_whole): (u32, bool),
    folder: &Path,
) -> io::Result<()> {
    let pdf = tokio::fs::read(folder.join("fax.pdf")).await?;
    let state = faxes.cluster.view();
    if !state.has_storage(line.tenant, 0) {
        return Err(io::Error::other("the tenant's storage is used up"));
    }
    let now = faxes.cluster.now();
    let message = Message {
        id: Message::id_of(now, line.call, 0),
        extension: of.to_owned(),
        from: line.from.number.clone(),
        name: line.from.name.clone(),
        time: now,
        call: line.call,
        sound: faxes.cluster.keep_file(pdf).await.map_err(io::Error::other)?,
        pages,
        gaps: u32::from(!is_whole),
        ..Message::default()
    };
    let kept = recording::keep(&state, line.tenant, Taken::Message(message));
    let (principal, key, command) = kept.ok_or_else(|| io::Error::other("its tenant is gone"))?;
    let committed = faxes.cluster.propose(principal, Some(key), command).await.map_err(io::Error::other)?;
    committed.outcome.map(drop).map_err(|refusal| io::Error::other(refusal.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_tenant_can_not_take_all_faxes_of_a_node() {
        let faxes = Wires::default();
        let admitted = |tenant: u32| {
            let calls = (0..100).map(|call| CallId(u128::from(tenant * 100 + call)));
            calls.filter(|call| faxes.admit(TenantId(tenant), *call).is_ok()).count()
        };
        assert_eq!([1, 2, 3, 4, 5].map(admitted), [50, 50, 50, 50, 0]);
    }
}
