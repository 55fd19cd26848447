//! Sends one message: claims it, submits its parts at the gateway's pace, and commits each result.

use std::sync::Arc;
use std::time::Duration;

use tandem_state::messaging::chat::MessageId;
use tandem_state::sms::segments::Segments;
use tandem_state::sms::{OutboundSms, Progress, SmsAction};
use tokio::sync::watch;

use super::pace::Pace;
use super::smpp::{self, Link};
use super::{Carrier, Submitted, http, random_token};
use crate::{ErrorKind, RemoteError};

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
    /// A message waits here before its claim, so that the loss of the leader leaves it in the queue.
    turns: Pace,
    /// Spaces the submissions again, because a slow commit confirms several claims at once.
    submissions: Pace,
    stopped: watch::Sender<bool>,
}

impl Sender {
    pub(super) fn new(carrier: Carrier, wire: Wire) -> Sender {
        let [turns, submissions] = [carrier.gateway.per_second; 2].map(Pace::new);
        Sender { carrier, wire, turns, submissions, stopped: watch::Sender::new(false) }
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
                self.turns.pause(FAILURE_PAUSE);
                report(Progress::Deferred).await;
                return;
            }
        }
        // An earlier claim may have sent some parts since the message was chosen, and an opt-out may have ended it.
        let claimed = self.carrier.egress.cluster().view().sms.outbound().get(&id).cloned();
        let Some(sms) = claimed else { return };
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
        self.submissions.wait().await;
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
                self.turns.pause(pause);
                ("throttled", Progress::Deferred)
            }
            Submitted::Failed(RemoteError { kind, text, .. }) => match kind {
                ErrorKind::Retry => {
                    self.fail(&text);
                    ("unavailable", Progress::Deferred)
                }
                ErrorKind::Rejected => ("refused", Progress::Refused(text)),
                ErrorKind::OutcomeUnknown => {
                    self.fail(&text);
                    ("unknown", Progress::Lost(text))
                }
            },
        };
        metrics::counter!("tandem_sms_submissions_total", "result" => result).increment(1);
        progress
    }

    fn fail(&self, why: &str) {
        self.carrier.report(Some(why));
        self.turns.pause(FAILURE_PAUSE);
    }

    /// Waits until the gateway's rate allows a submission. Returns false if the sender is stopped first.
    async fn wait_for_slot(&self) -> bool {
        let mut stopped = self.stopped.subscribe();
        tokio::select! {
            biased;
            _ = stopped.wait_for(|is_stopped| *is_stopped) => false,
            () = self.turns.wait() => true,
        }
    }
}
