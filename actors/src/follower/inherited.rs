//! The bindings that come with a service address. The calls that move with it go first: starting the machines of
//! 20,000 bindings at once would keep their re-INVITEs waiting.

use std::collections::VecDeque;
use std::time::Duration;

use tandem_switching::registrar::registration::BindingId;
use tokio::time::Instant;

/// The machines that start together.
pub(super) const BATCH: usize = 500;
/// Longer than a takeover. A phone is callable without its machine, which only pings it and ends its binding.
const DELAY: Duration = Duration::from_millis(600);
/// A NAT must get its next ping within a few seconds.
const PAUSE: Duration = Duration::from_millis(20);

/// The bindings whose machines have yet to start.
#[derive(Default)]
pub(super) struct Inherited {
    waiting: VecDeque<BindingId>,
    due: Option<Instant>,
}

impl Inherited {
    pub(super) fn push(&mut self, id: BindingId) {
        self.due.get_or_insert_with(|| Instant::now() + DELAY);
        self.waiting.push_back(id);
    }

    /// Waits until some are due. It can be cancelled.
    pub(super) async fn next_batch(&mut self) -> Vec<BindingId> {
        match self.due {
            Some(due) => tokio::time::sleep_until(due).await,
            None => std::future::pending().await,
        }
        let batch = self.waiting.drain(..BATCH.min(self.waiting.len())).collect();
        self.due = (!self.waiting.is_empty()).then(|| Instant::now() + PAUSE);
        self.waiting.shrink_to(self.waiting.len() * 4);
        batch
    }
}

#[cfg(test)]
mod tests {
    use tandem_state::{BindingKey, TenantId};
    use tokio::time::timeout;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn all_come_in_batches_after_the_takeover_also_if_the_wait_is_interrupted() {
        let (mut inherited, began, mut batches) = (Inherited::default(), Instant::now(), Vec::new());
        for nth in 0..2 * BATCH + 1 {
            let key = BindingKey::Contact(String::new());
            inherited.push(BindingId { tenant: TenantId(1), number: nth.to_string(), key });
        }
        for _ in 0..200 {
            let batch = timeout(Duration::from_millis(7), inherited.next_batch()).await;
            batches.extend(batch.map(|batch| (began.elapsed().as_millis(), batch.len())));
        }
        assert_eq!(batches, [(600, BATCH), (620, BATCH), (640, 1)]);
    }
}
