//! SIGTERM and SIGINT. The first signal starts a graceful shutdown, and the second exits immediately. A node ignores
//! the signals with which other servers are told to reload their files.

use tokio::signal::unix::{Signal, SignalKind, signal};

/// Keeps SIGHUP, SIGUSR1 and SIGUSR2 from ending this process. Hooks of ACME clients and of logrotate send them.
pub(crate) fn ignore_reloads() -> std::io::Result<()> {
    for kind in [SignalKind::hangup(), SignalKind::user_defined1(), SignalKind::user_defined2()] {
        let mut signals = signal(kind)?;
        tokio::spawn(async move {
            while signals.recv().await.is_some() {
                tracing::info!(
                    signal = kind.as_raw_value(),
                    "ignoring a signal: certificate files are reloaded without one, and tandem.toml needs a restart"
                );
            }
        });
    }
    Ok(())
}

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
