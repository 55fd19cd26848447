//! Notifications to systemd (`sd_notify`), if it started this process.

use std::time::Duration;

use sd_notify::NotifyState;

/// Reports readiness and starts feeding systemd's watchdog.
pub(super) fn ready() {
    notify(NotifyState::Ready);
    if let Some(limit) = sd_notify::watchdog_enabled() {
        tokio::spawn(feed(limit / 2));
    }
}

/// Reports that the node is stopping.
pub(super) fn stopping() {
    notify(NotifyState::Stopping);
}

/// Runs on the node's runtime, so the keep-alives stop if that runtime hangs.
async fn feed(every: Duration) {
    loop {
        notify(NotifyState::Watchdog);
        tokio::time::sleep(every).await;
    }
}

fn notify(state: NotifyState<'_>) {
    if let Err(error) = sd_notify::notify(&[state]) {
        tracing::debug!(%error, "cannot notify systemd");
    }
}
