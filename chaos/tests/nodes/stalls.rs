//! Tokio's paused clock stands still while a blocking task runs. A task that waits for a peer would never end.

use std::time::Duration;

use tokio::sync::watch;

const PULSE: Duration = Duration::from_millis(5);

/// Moves the clock when it has stood still for two pulses of real time.
pub(crate) struct Stalls(watch::Receiver<()>);

impl Stalls {
    pub(crate) fn new() -> Stalls {
        let (pulse, pulses) = watch::channel(());
        std::thread::spawn(move || {
            while pulse.send(()).is_ok() {
                std::thread::sleep(PULSE);
            }
        });
        Stalls(pulses)
    }

    pub(crate) async fn sleep(&mut self, span: Duration) {
        self.0.mark_unchanged();
        let stalled = async {
            let _ = (self.0.changed().await, self.0.changed().await);
        };
        tokio::select! {
            biased;
            () = tokio::time::sleep(span) => {}
            () = stalled => tokio::time::advance(span).await,
        }
    }
}
