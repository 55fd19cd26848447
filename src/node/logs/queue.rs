//! Writes log lines on a thread of their own, so that a reader that stalls blocks no call. A full queue drops lines.
//!
//! In a busy second the thread pauses between its writes, so that no line has to wake it. Only `kill -9` can lose the
//! lines of a pause: an error ends it, and so does the process's exit.

use std::io::{self, BufWriter, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::Thread;
use std::time::{Duration, Instant};

use tracing::{Level, Metadata};
use tracing_subscriber::fmt::MakeWriter;

const LINES_MAX: usize = 8_192;
const FLUSH_TIMEOUT: Duration = Duration::from_millis(100);
/// From this many lines on, a second is busy.
const BUSY_LINES: usize = 50;
const PAUSE: Duration = Duration::from_millis(100);
/// `PIPE_BUF`: the watchdog's lines cannot get into a write of this size.
const WRITE_BYTES: usize = 4_096;

enum Item {
    Line(Vec<u8>),
    /// Is answered when the earlier lines are written.
    Flush(SyncSender<()>),
}

/// A handle to the queue.
#[derive(Clone)]
pub(super) struct Queue {
    items: SyncSender<Item>,
    status: Arc<Status>,
    writer: Thread,
}

#[derive(Default)]
struct Status {
    dropped: AtomicU64,
    /// A flush has timed out, and no line was written since.
    is_stalled: AtomicBool,
}

impl Queue {
    pub(super) fn start(to: impl Write + Send + 'static) -> io::Result<Queue> {
        let ((items, queued), status) = (sync_channel(LINES_MAX), Arc::<Status>::default());
        let own = Arc::clone(&status);
        let writer = std::thread::Builder::new().name("log".to_owned());
        let writer = writer.spawn(move || write_all(&queued, to, &own))?.thread().clone();
        Ok(Queue { items, status, writer })
    }

    pub(super) fn push(&self, line: Vec<u8>) {
        if self.items.try_send(Item::Line(line)).is_err() {
            self.status.dropped.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// The number of lines that were dropped since the start.
    pub(super) fn dropped(&self) -> u64 {
        self.status.dropped.load(Ordering::Relaxed)
    }

    /// Waits briefly for the queued lines, because the process may end. A stalled reader is waited for only once.
    pub(super) fn flush(&self) {
        let (written, wait) = sync_channel(1);
        if self.status.is_stalled.load(Ordering::Relaxed)
            || self.items.try_send(Item::Flush(written)).is_err()
        {
            return;
        }
        self.writer.unpark();
        if wait.recv_timeout(FLUSH_TIMEOUT).is_err() {
            self.status.is_stalled.store(true, Ordering::Relaxed);
        }
    }
}

fn write_all(queued: &Receiver<Item>, to: impl Write, status: &Status) {
    let (mut to, mut second, mut lines) = (BufWriter::with_capacity(WRITE_BYTES, to), Instant::now(), 0);
    for first in queued {
        if second.elapsed() >= Duration::from_secs(1) {
            (second, lines) = (Instant::now(), if lines >= 2 * BUSY_LINES { BUSY_LINES } else { 0 });
        }
        let before = lines;
        for item in std::iter::once(first).chain(queued.try_iter()) {
            match item {
                Item::Line(line) => drop(to.write_all(&line)),
                Item::Flush(written) => drop((to.flush(), written.try_send(()))),
            }
            lines += 1;
            status.is_stalled.store(false, Ordering::Relaxed);
        }
        let _ = to.flush();
        // At a higher rate, a pause could fill the queue.
        if lines >= BUSY_LINES && lines - before < LINES_MAX / 8 {
            std::thread::park_timeout(PAUSE);
        }
    }
}

/// Takes one line.
pub(super) struct LineWriter<'a> {
    queue: &'a Queue,
    /// An abort can follow an error.
    flushes: bool,
}

impl<'a> MakeWriter<'a> for Queue {
    type Writer = LineWriter<'a>;

    fn make_writer(&'a self) -> LineWriter<'a> {
        LineWriter { queue: self, flushes: false }
    }

    fn make_writer_for(&'a self, line: &Metadata<'_>) -> LineWriter<'a> {
        LineWriter {
            queue: self,
            flushes: *line.level() == Level::ERROR && line.target().starts_with("tandem"),
        }
    }
}

impl Write for LineWriter<'_> {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        self.queue.push(line.to_vec());
        if self.flushes {
            self.queue.flush();
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader};

    use super::*;

    /// Keeps the bytes of each write.
    struct Writes(std::sync::mpsc::Sender<Vec<u8>>);

    impl Write for Writes {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.send(bytes.to_vec()).map(|()| bytes.len()).map_err(io::Error::other)
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn waiting_lines_share_writes_that_a_pipe_keeps_whole() {
        let ((items, queued), (sender, writes)) = (sync_channel(LINES_MAX), std::sync::mpsc::channel());
        (0..100).for_each(|number| items.send(Item::Line(format!("{number:099}\n").into_bytes())).unwrap());
        drop(items);
        write_all(&queued, Writes(sender), &Status::default());
        assert_eq!(Vec::from_iter(writes.iter().map(|bytes| bytes.len())), [4_000, 4_000, 2_000]);
    }

    #[test]
    fn a_stalled_reader_costs_the_newest_lines_and_blocks_nobody() {
        let (reader, writer) = io::pipe().unwrap();
        let (queue, all) = (Queue::start(writer).unwrap(), 3 * LINES_MAX);
        for number in 0..all {
            queue.push(format!("{number:0100}\n").into_bytes());
        }
        queue.flush();
        let dropped = usize::try_from(queue.dropped()).unwrap();
        drop(queue);
        let lines: Vec<usize> =
            BufReader::new(reader).lines().map(|line| line.unwrap().parse().unwrap()).collect();
        assert!(dropped > 0 && lines.is_sorted());
        assert_eq!(lines.len() + dropped, all);
    }
}
