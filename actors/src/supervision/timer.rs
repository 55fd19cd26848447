//! An actor's single timer. It has no task of its own, because spawning or aborting a task may wake a sleeping thread,
//! which costs more than most steps of a machine.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Wake, Waker};
use std::time::Duration;

use tokio::time::{Instant, Sleep};

/// A timer with a deadline in milliseconds of the monotonic clock. It may fire early, so its owner sets it again each
/// time it fires.
pub(crate) struct Alarm {
    waker: Waker,
    armed: Option<(u64, Pin<Box<Sleep>>)>,
}

struct CallbackWaker<F>(F);

impl<F: Fn()> Wake for CallbackWaker<F> {
    fn wake(self: Arc<Self>) {
        (self.0)();
    }
}

impl Alarm {
    /// `on_fire` runs on the runtime's timer and must not block.
    pub(crate) fn new(on_fire: impl Fn() + Send + Sync + 'static) -> Alarm {
        Alarm { waker: Arc::new(CallbackWaker(on_fire)).into(), armed: None }
    }

    /// Fires at `deadline_ms`, replacing any previous deadline.
    pub(crate) fn set(&mut self, now_ms: u64, deadline_ms: u64) {
        if self.deadline_ms() == Some(deadline_ms) {
            return;
        }
        let wait = Duration::from_millis(deadline_ms.saturating_sub(now_ms));
        let mut sleep = match self.armed.take().zip(Instant::now().checked_add(wait)) {
            // Postponing a registered timer takes neither an allocation nor the runtime's lock.
            Some(((_, mut sleep), deadline)) => {
                sleep.as_mut().reset(deadline);
                sleep
            }
            None => Box::pin(tokio::time::sleep(wait)),
        };
        if sleep.as_mut().poll(&mut Context::from_waker(&self.waker)).is_ready() {
            self.waker.wake_by_ref();
        }
        self.armed = Some((deadline_ms, sleep));
    }

    /// Fires at `deadline_ms`, unless an earlier deadline is set.
    pub(crate) fn set_at_latest(&mut self, now_ms: u64, deadline_ms: u64) {
        self.set(now_ms, self.deadline_ms().map_or(deadline_ms, |armed_ms| armed_ms.min(deadline_ms)));
    }

    /// Cancels the timer, or resets it after it has fired.
    pub(crate) fn clear(&mut self) {
        self.armed = None;
    }

    /// Whether the deadline has come. Until then, `on_fire` has not been called for it.
    pub(super) fn has_fired(&self) -> bool {
        self.armed.as_ref().is_some_and(|(_, sleep)| sleep.is_elapsed())
    }

    /// Moves the running timer into a new `Alarm`, and leaves this one cleared.
    pub(super) fn take(&mut self) -> Alarm {
        Alarm { waker: self.waker.clone(), armed: self.armed.take() }
    }

    /// The deadline that is set.
    pub(super) fn deadline_ms(&self) -> Option<u64> {
        self.armed.as_ref().map(|(deadline_ms, _)| *deadline_ms)
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::mpsc;
    use tokio::time::timeout;

    use super::*;

    /// The times, in milliseconds, at which a timer fires after this setup.
    async fn fire_times(setup: impl FnOnce(&mut Alarm)) -> Vec<u128> {
        let (began, (on_fire, mut fired)) = (Instant::now(), mpsc::unbounded_channel());
        let mut alarm = Alarm::new(move || on_fire.send(()).unwrap());
        setup(&mut alarm);
        let mut times = Vec::new();
        while timeout(Duration::from_secs(60), fired.recv()).await.is_ok() {
            times.push(began.elapsed().as_millis());
        }
        times
    }

    #[tokio::test(start_paused = true)]
    async fn the_timer_fires_once_at_the_last_deadline_set() {
        assert_eq!(fire_times(|alarm| [200, 900].into_iter().for_each(|at| alarm.set(100, at))).await, [800]);
        assert_eq!(fire_times(|alarm| [900, 200].into_iter().for_each(|at| alarm.set(100, at))).await, [100]);
        assert_eq!(fire_times(|alarm| alarm.set(100, 50)).await, [0]);
    }

    #[tokio::test(start_paused = true)]
    async fn set_at_latest_keeps_the_earliest_deadline() {
        let moving =
            |alarm: &mut Alarm| [300, 200, 900].into_iter().for_each(|at| alarm.set_at_latest(0, at));
        assert_eq!(fire_times(moving).await, [200]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_cleared_timer_does_not_fire() {
        let cleared = |alarm: &mut Alarm| {
            alarm.set(0, 200);
            alarm.clear();
        };
        assert!(fire_times(cleared).await.is_empty());
    }
}
