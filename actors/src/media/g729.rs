//! The G.729 encoder: processes of the optional program `tandem-g729`, one for each media worker. A worker never waits
//! for one: it hands a frame over, and takes the result with its next frame.

use std::io::{self, Read, Write};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::Duration;

use crossbeam_queue::ArrayQueue;
use tandem_media::external::{G729Encoder, G729Frame, G729Link, G729Program, Samples};

const PROGRAM: &str = "tandem-g729";
/// The streams of one process, and the frames of one write. The program has the same limits.
const STREAMS: u16 = 4_096;
const BATCH: usize = 64;
/// The frames that wait for one process. Further ones are dropped.
const QUEUE: usize = 1_024;
/// The encoded frames that a stream keeps: those of the longest packet that it may be transcoded from, and two more.
const READY_FRAMES: usize = 8;
/// A process that does not respond within this time is replaced.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(1);
const RESTART_DELAY: Duration = Duration::from_secs(1);

struct Request {
    stream: u16,
    is_first: bool,
    samples: Samples,
    ready: Arc<ArrayQueue<G729Frame>>,
}

/// The way to one process.
#[derive(Debug, Clone)]
struct Lane {
    requests: SyncSender<Request>,
    free_streams: Arc<ArrayQueue<u16>>,
}

#[derive(Debug)]
struct Pool(Vec<Lane>);

#[derive(Debug)]
struct Stream {
    lane: Lane,
    number: u16,
    has_begun: bool,
    ready: Arc<ArrayQueue<G729Frame>>,
}

/// Whether `tandem-g729` is next to this program or in `PATH`.
pub fn has_g729_program() -> bool {
    super::program::find(PROGRAM).is_some()
}

/// `None` if the program is not installed. A process starts with its first frame.
pub(crate) fn start(processes: usize) -> Option<G729Link> {
    let program = super::program::find(PROGRAM)?;
    let lanes = (0..processes).map(|_| {
        let ((requests, queue), program) = (sync_channel(QUEUE), program.clone());
        std::thread::Builder::new().name("g729".to_owned()).spawn(move || serve(&program, &queue)).ok()?;
        let free_streams = ArrayQueue::new(STREAMS.into());
        (0..STREAMS).try_for_each(|number| free_streams.push(number)).ok()?;
        Some(Lane { requests, free_streams: Arc::new(free_streams) })
    });
    Some(G729Link(Arc::new(Pool(lanes.collect::<Option<_>>()?))))
}

impl G729Program for Pool {
    fn open(&self) -> Option<Box<dyn G729Encoder>> {
        let lane = self.0.iter().max_by_key(|lane| lane.free_streams.len())?.clone();
        let (number, ready) = (lane.free_streams.pop()?, Arc::new(ArrayQueue::new(READY_FRAMES)));
        metrics::gauge!("tandem_g729_streams").increment(1);
        Some(Box::new(Stream { lane, number, has_begun: false, ready }))
    }
}

impl G729Encoder for Stream {
    fn exchange(&mut self, samples: Samples) -> Option<G729Frame> {
        let encoded = self.ready.pop();
        let request = Request {
            stream: self.number,
            is_first: !self.has_begun,
            samples,
            ready: Arc::clone(&self.ready),
        };
        match self.lane.requests.try_send(request) {
            Ok(()) => self.has_begun = true,
            Err(_) => metrics::counter!("tandem_g729_frames_dropped_total").increment(1),
        }
        encoded
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        metrics::gauge!("tandem_g729_streams").decrement(1);
        let _ = self.lane.free_streams.push(self.number);
    }
}

struct Process {
    child: Child,
    socket: UnixStream,
}

impl Process {
    fn spawn(program: &Path) -> io::Result<Process> {
        let (socket, theirs) = UnixStream::pair()?;
        socket.set_read_timeout(Some(RESPONSE_TIMEOUT))?;
        let (input, output) = (OwnedFd::from(theirs.try_clone()?), OwnedFd::from(theirs));
        let child =
            Command::new(program).env_clear().stdin(input).stdout(output).stderr(Stdio::null()).spawn()?;
        Ok(Process { child, socket })
    }

    fn encode(&mut self, batch: &[Request]) -> io::Result<()> {
        let words = batch.iter().flat_map(|request| {
            [request.stream, request.is_first.into()]
                .into_iter()
                .chain(request.samples.map(i16::cast_unsigned))
        });
        self.socket.write_all(&words.flat_map(u16::to_ne_bytes).collect::<Vec<u8>>())?;
        let mut frames = vec![G729Frame::default(); batch.len()];
        self.socket.read_exact(frames.as_flattened_mut())?;
        for (request, frame) in batch.iter().zip(frames) {
            request.ready.force_push(frame);
        }
        Ok(())
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Feeds one process until the pool is gone. The streams go on in a new process if it fails.
fn serve(program: &Path, queue: &Receiver<Request>) {
    let mut running = None;
    while let Ok(first) = queue.recv() {
        let batch: Vec<Request> = [first].into_iter().chain(queue.try_iter()).take(BATCH).collect();
        let is_new = running.is_none();
        let process = running.take().map_or_else(|| Process::spawn(program), Ok);
        match process.and_then(|mut process| process.encode(&batch).map(|()| process)) {
            Ok(process) => running = Some(process),
            Err(error) => {
                tracing::error!(alert = "audio_lost", %error, "tandem-g729 has failed, so G.729 parties hear nothing");
                std::thread::sleep(if is_new { RESTART_DELAY } else { Duration::ZERO });
                let dropped = u64::try_from(batch.len() + queue.try_iter().take(QUEUE).count()).unwrap_or(0);
                metrics::counter!("tandem_g729_frames_dropped_total").increment(dropped);
            }
        }
    }
}
