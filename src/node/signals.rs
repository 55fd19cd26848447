//! SIGTERM and SIGINT. The first signal starts a graceful shutdown, and the second exits immediately.

use tokio::signal::unix::{Signal, SignalKind, signal};

/// Listeners for both signals.
pub(crate) struct Signals {
    terminate: Signal,
    interrupt: Signal,
}

impl Signals {
    /// Installs the handlers, so that neither signal terminates the process by default.
    pub(crate) fn listen() -> std::io::Result<Signals> {
        Ok(Signals {
            terminate: signal(SignalKind::terminate())?,
            interrupt: signal(SignalKind::interrupt())?,
        })
    }

    /// Waits for either signal.
    pub(crate) async fn next(&mut self) {
        tokio::select! {
            _ = self.terminate.recv() => (),
            _ = self.interrupt.recv() => (),
        }
    }

    /// Exits the process on the next signal.
    pub(crate) async fn exit_on_next(mut self) {
        self.next().await;
        tracing::warn!("stopped at once by a second signal");
        super::logs::flush();
        std::process::exit(1);
    }
}
