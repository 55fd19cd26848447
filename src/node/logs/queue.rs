//! Writes log lines on a thread of their own, so that a reader that stalls blocks no call. A full queue drops lines.

use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::Duration;

use tracing::{Level, Metadata};
use tracing_subscriber::fmt::MakeWriter;

const LINES_MAX: usize = 8_192;
const FLUSH_TIMEOUT: Duration = Duration::from_millis(100);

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
        std::thread::Builder::new().name("log".to_owned()).spawn(move || write_all(&queued, to, &own))?;
        Ok(Queue { items, status })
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
        if !self.status.is_stalled.load(Ordering::Relaxed)
            && self.items.try_send(Item::Flush(written)).is_ok()
            && wait.recv_timeout(FLUSH_TIMEOUT).is_err()
        {
            self.status.is_stalled.store(true, Ordering::Relaxed);
        }
    }
}

fn write_all(queued: &Receiver<Item>, mut to: impl Write, status: &Status) {
    for item in queued {
        match item {
            Item::Line(line) => drop(to.write_all(&line)),
            Item::Flush(written) => drop(written.try_send(())),
        }
        status.is_stalled.store(false, Ordering::Relaxed);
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
