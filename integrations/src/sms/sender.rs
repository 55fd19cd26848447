//! Sends one message: claims it, submits its parts at the gateway's pace, and commits each result.

use std::sync::Arc;
use std::time::Duration;

use tandem_state::integrations::sms::segments::Segments;
use tandem_state::integrations::sms::{OutboundSms, Progress, SmsAction};
use tandem_state::messaging::chat::MessageId;
use tokio::sync::{Mutex, watch};
use tokio::time::Instant;

use super::smpp::{self, Link};
use super::{Carrier, Submitted, http, random_token};

/// The pause after a gateway or the cluster has failed.
const FAILURE_PAUSE: Duration = Duration::from_secs(2);

/// The way to a gateway.
pub(super) enum Wire {
    Smpp(Arc<Link>),
    Http,
}

pub(super) struct Sender {
    pub(super) carrier: Carrier,
    wire: Wire,
    /// The earliest time of the next submission. Tasks wait at the lock in order.
    next_slot: Mutex<Instant>,
    paused_until: watch::Sender<Instant>,
    stopped: watch::Sender<bool>,
}

impl Sender {
    pub(super) fn new(carrier: Carrier, wire: Wire) -> Sender {
        let now = Instant::now();
        let (paused_until, stopped) = (watch::Sender::new(now), watch::Sender::new(false));
        Sender { carrier, wire, next_slot: Mutex::new(now), paused_until, stopped }
    }

    /// Makes the waiting messages return to the queue.
    pub(super) fn stop(&self) {
        self.stopped.send_replace(true);
    }

    pub(super) fn is_stopped(&self) -> bool {
        *self.stopped.borrow()
    }

    pub(super) async fn send(&self, id: MessageId) {
        if !self.wait_for_slot().await {
            return;
        }
        let claim = random_token();
        let report = |progress| self.carrier.propose(SmsAction::Report { id, claim, progress });
        match report(Progress::Claimed).await {
            Some(Ok(_)) => {}
            Some(Err(_)) => return,
            None => {
                self.pause(FAILURE_PAUSE);
                report(Progress::Deferred).await;
                return;
            }
        }
        // An earlier claim may have sent some parts since the message was chosen.
        let Some(sms) = self.carrier.outside.cluster().view().integrations.sms.outbound.get(&id).cloned()
        else {
            return;
        };
        for part in sms.accepted.len().. {
            let may_send = part == sms.accepted.len() || self.wait_for_slot().await;
            let progress = if may_send { self.submit(id, &sms, part).await } else { Progress::Deferred };
            let has_more = matches!(progress, Progress::Accepted { is_last: false, .. });
            if !matches!(report(progress).await, Some(Ok(_))) || !has_more {
                return;
            }
        }
    }

    async fn submit(&self, id: MessageId, sms: &OutboundSms, part: usize) -> Progress {
        let (submitted, is_last) = match &self.wire {
            Wire::Http => (http::submit(&self.carrier, id, sms).await, true),
            Wire::Smpp(link) => {
                let segments = Segments::of(&sms.text);
                (smpp::submit(link, id, sms, &segments, part).await, part + 1 >= segments.parts.len())
            }
        };
        let (result, progress) = match submitted {
            Submitted::Accepted(reference) => {
                self.carrier.report(None);
                ("accepted", Progress::Accepted { reference, is_last })
            }
            Submitted::Throttled(pause) => {
                self.pause(pause);
                ("throttled", Progress::Deferred)
            }
            Submitted::Unavailable(why) => {
                self.fail(&why);
                ("unavailable", Progress::Deferred)
            }
            Submitted::Refused(why) => ("refused", Progress::Refused(why)),
            Submitted::Lost(why) => {
                self.fail(&why);
                ("unknown", Progress::Lost(why))
            }
        };
        metrics::counter!("tandem_sms_submissions_total", "result" => result).increment(1);
        progress
    }

    fn fail(&self, why: &str) {
        self.carrier.report(Some(why));
        self.pause(FAILURE_PAUSE);
    }

    fn pause(&self, pause: Duration) {
        self.paused_until.send_modify(|until| *until = (*until).max(Instant::now() + pause));
    }

    /// Waits until the gateway's rate allows a submission. Returns false if the sender is stopped first.
    async fn wait_for_slot(&self) -> bool {
        let slot = async {
            let mut next_slot = self.next_slot.lock().await;
            loop {
                let due = (*next_slot).max(*self.paused_until.borrow());
                if due <= Instant::now() {
                    break;
                }
                tokio::time::sleep_until(due).await;
            }
            *next_slot = Instant::now() + Duration::from_secs(1) / self.carrier.gateway.per_second.max(1);
        };
        let mut stopped = self.stopped.subscribe();
        tokio::select! {
            biased;
            _ = stopped.wait_for(|is_stopped| *is_stopped) => false,
            () = slot => true,
        }
    }
}
