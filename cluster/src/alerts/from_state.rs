//! The alerts that the replicated state shows. The search visits every tenant, so it runs off the threads that serve
//! calls, and a large cluster reuses its result for a moment.

use std::sync::Arc;
use std::time::Duration;

use tandem_state::State;
use tandem_state::alerts::{self, Alert};
use tokio::sync::Mutex;
use tokio::time::Instant;

/// Up to this many tenants, the search is too short to matter, and each request sees its own view.
const FEW_TENANTS: usize = 500;
/// A result is reused this many times as long as its search took, within these bounds.
const REUSE_FACTOR: u32 = 300;
const REUSED_MIN: Duration = Duration::from_secs(2);
const REUSED_MAX: Duration = Duration::from_secs(10);

/// The latest result, and until when it is reused.
#[derive(Default)]
pub(crate) struct StateAlerts(Mutex<Option<(Instant, Vec<Alert>)>>);

impl StateAlerts {
    pub(crate) async fn of(&self, view: Arc<State>) -> Vec<Alert> {
        let is_small = view.config().tenants.len() <= FEW_TENANTS;
        let search = move || alerts::of_state(&view, |_| true);
        if is_small { search() } else { self.recent(search).await }
    }

    async fn recent(&self, search: impl FnOnce() -> Vec<Alert> + Send + 'static) -> Vec<Alert> {
        let mut latest = self.0.lock().await;
        if latest.as_ref().is_none_or(|(until, _)| Instant::now() >= *until) {
            let began = Instant::now();
            // After a panic the former result stays, so that no alert is cleared by mistake.
            if let Ok(found) = tokio::task::spawn_blocking(search).await {
                *latest =
                    Some((began + (began.elapsed() * REUSE_FACTOR).clamp(REUSED_MIN, REUSED_MAX), found));
            }
        }
        latest.as_ref().map(|(_, found)| found.clone()).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use tandem_state::alerts::AlertKind;

    use super::*;

    #[tokio::test]
    async fn a_search_runs_on_another_thread_and_is_reused_until_it_is_old() {
        let (alerts, runtime) = (StateAlerts::default(), std::thread::current().id());
        let search = move || {
            assert_ne!(std::thread::current().id(), runtime);
            vec![Alert::warning(AlertKind::DiskLow, "n1", "Little space.")]
        };
        let found = alerts.recent(search).await;
        assert_eq!(found.len(), 1);
        *alerts.0.lock().await = Some((Instant::now() + Duration::from_secs(3600), found.clone()));
        assert_eq!(alerts.recent(Vec::new).await, found);
        *alerts.0.lock().await = Some((Instant::now(), found));
        assert!(alerts.recent(Vec::new).await.is_empty());
    }
}
