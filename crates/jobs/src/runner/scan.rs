//! Keeps a job's search for work from delaying calls. In a large cluster, many searches visit every tenant or extension.

use std::time::{Duration, Instant};

use tokio::runtime::{Handle, RuntimeFlavor};

/// Handing over the thread's other tasks costs a wake-up, which only a longer search is worth.
const LONG: Duration = Duration::from_millis(1);

/// One search that is repeated.
#[derive(Default)]
pub(super) struct Scan {
    was_long: bool,
}

impl Scan {
    /// If the previous search was long, the runtime first moves its other tasks off this thread.
    pub(super) fn run<T>(&mut self, search: impl FnOnce() -> T) -> T {
        let began = Instant::now();
        let steps_aside = self.was_long && Handle::current().runtime_flavor() == RuntimeFlavor::MultiThread;
        let found = if steps_aside { tokio::task::block_in_place(search) } else { search() };
        self.was_long = began.elapsed() >= LONG;
        found
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn other_tasks_run_during_a_search_that_was_long_before() {
        let job = tokio::spawn(async {
            let mut scan = Scan::default();
            scan.run(|| std::thread::sleep(LONG));
            let (sender, receiver) = std::sync::mpsc::channel();
            tokio::spawn(async move { sender.send(()) });
            scan.run(|| receiver.recv_timeout(Duration::from_secs(10)))
        });
        assert_eq!(job.await.unwrap(), Ok(()));
    }
}
