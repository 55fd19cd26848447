//! The stores' dedicated threads. In simulation each runs as a task: its work takes no virtual time, and a power cut
//! falls between two of its steps.

use std::io;

/// The body of such a thread.
pub trait Worker: Sized + Send + 'static {
    /// The thread's name.
    const NAME: &'static str;

    /// Runs until it is stopped.
    fn run(self);

    /// Like `run`, in virtual time.
    #[cfg(feature = "faults")]
    fn simulate(self) -> impl Future<Output = ()> + Send;
}

/// Whether this runs on a simulated machine.
#[cfg(feature = "faults")]
pub fn is_simulated() -> bool {
    IS_SIMULATED.get()
}

#[cfg(feature = "faults")]
thread_local! {
    /// Set while this thread runs as a simulated machine.
    pub static IS_SIMULATED: std::cell::Cell<bool> = const { std::cell::Cell::new(false) };
}

/// Only test builds have simulated machines.
#[cfg(not(feature = "faults"))]
pub fn is_simulated() -> bool {
    false
}

/// Starts the worker.
pub fn start<W: Worker>(worker: W) -> io::Result<()> {
    #[cfg(feature = "faults")]
    if is_simulated() {
        drop(tokio::spawn(worker.simulate()));
        return Ok(());
    }
    std::thread::Builder::new().name(W::NAME.into()).spawn(move || worker.run()).map(drop)
}
