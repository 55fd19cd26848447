//! Keeps the metric `tandem_alerts` current, and sends alerts to operators by e-mail and webhook. Nothing here needs
//! the Raft log, so the loss of the quorum is reported too (decision 0077).

mod history;
mod mail;
mod tracker;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde_json::Value;
use tandem_cluster::{SentAlerts, Status};
use tandem_integrations::webhook::{self, Message};
use tandem_integrations::{Egress, RemoteError};
use tandem_state::alerts::Alert;
use tandem_state::config::{MailRelay, User, UserRole, Webhook};
use tandem_state::{State, TenantId};
use tokio::time::Instant;

pub(crate) use self::history::History;
use self::tracker::{Changes, Tracker};
use crate::runner::{Failure, Job};

/// The most alerts that one task posts to a webhook.
const POSTS_MAX: usize = 100;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Recipient {
    Mail(String),
    Webhook(String),
}

impl Recipient {
    /// Its name among the [`SentAlerts`].
    fn name(&self) -> String {
        match self {
            Recipient::Mail(address) => format!("mail {address}"),
            Recipient::Webhook(name) => format!("webhook {name}"),
        }
    }
}

pub(crate) struct Alerting {
    egress: Egress,
    render: fn(&State, &Alert) -> Value,
    memory: Mutex<Memory>,
}

#[derive(Default)]
struct Memory {
    tracker: Tracker,
    is_sender: bool,
    has_quorum: bool,
}

impl Alerting {
    pub(crate) fn new(egress: &Egress, render: fn(&State, &Alert) -> Value) -> Arc<Alerting> {
        Arc::new(Alerting { egress: egress.clone(), render, memory: Mutex::default() })
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn sent(&self) -> &SentAlerts {
        self.egress.cluster().alert_board().sent()
    }

    fn changes_for(&self, recipient: &Recipient) -> Changes {
        let (sent, memory) = (self.sent().open(&recipient.name()), self.memory());
        let (view, now) = (self.egress.cluster().view(), self.egress.cluster().now());
        let is_wanted = |alert: &Alert| {
            memory.is_sender
                && view.alert_log.silence_of(alert, now).is_none()
                && (alert.is_for_operators() || matches!(recipient, Recipient::Webhook(_)))
        };
        memory.tracker.changes(&sent, is_wanted)
    }

    fn note_sent(&self, recipient: &Recipient, raised: &[Alert], cleared: &[Alert]) {
        let name = recipient.name();
        cleared.iter().for_each(|alert| self.sent().note(&name, alert, false));
        raised.iter().for_each(|alert| self.sent().note(&name, alert, true));
    }

    /// A recipient that is added again gets the open alerts again.
    fn forget_all_but(&self, recipients: &[Recipient]) {
        let present: Vec<String> = recipients.iter().map(Recipient::name).collect();
        for former in self.sent().recipients().iter().filter(|name| !present.contains(name)) {
            self.sent().open(former).values().for_each(|alert| self.sent().note(former, alert, false));
        }
    }

    async fn post(&self, recipient: &Recipient, name: &str, changes: Changes) -> Result<(), RemoteError> {
        let view = self.egress.cluster().view();
        let Some(hook) = view.find::<Webhook>(TenantId::PROVIDER, name) else { return Ok(()) };
        let raised = changes.raised.into_iter().map(|alert| (RAISED, alert));
        let all = raised.chain(changes.cleared.into_iter().map(|alert| (CLEARED, alert)));
        for (name, alert) in all.take(POSTS_MAX).collect::<Vec<_>>() {
            if hook.wants(name) {
                let (at, data) = (self.egress.cluster().now(), (self.render)(&view, &alert));
                let message = Message { event: None, name, at, data };
                let error =
                    webhook::post(&self.egress, TenantId::PROVIDER, hook, &message).await.delivery.error;
                if !error.is_empty() {
                    return Err(error.into());
                }
            }
            let done = [alert];
            if name == RAISED {
                self.note_sent(recipient, &done, &[])
            } else {
                self.note_sent(recipient, &[], &done)
            }
        }
        Ok(())
    }
}

const RAISED: &str = "alert.raised";
const CLEARED: &str = "alert.cleared";

/// The leader sends. Without a quorum, the first node does of those that reach each other.
fn is_sender(status: &Status, name: &str) -> bool {
    match status.leader.as_deref().filter(|_| status.quorum) {
        Some(leader) => leader == name,
        None => status.nodes.iter().find(|node| node.rtt_ms.is_some()).is_some_and(|node| node.name == name),
    }
}

/// The operators, if there is a mail relay, and the provider's webhooks that subscribe to alerts.
fn recipients(view: &State) -> Vec<Recipient> {
    let can_mail = view.all_of::<MailRelay>(TenantId::PROVIDER).next().is_some();
    let operators =
        view.all_of::<User>(TenantId::PROVIDER).filter(|user| can_mail && user.role == UserRole::Operator);
    let hooks = view.all_of::<Webhook>(TenantId::PROVIDER);
    let hooks = hooks.filter(|hook| !hook.paused && (hook.wants(RAISED) || hook.wants(CLEARED)));
    let mails = operators.map(|user| Recipient::Mail(user.email.clone()));
    mails.chain(hooks.map(|hook| Recipient::Webhook(hook.name.clone()))).collect()
}

/// Collects the alerts of all nodes.
pub(crate) struct Survey(pub(crate) Arc<Alerting>);

impl Job for Survey {
    type Key = ();
    const NAME: &'static str = "alert-survey";
    const INTERVAL: Duration = Duration::from_secs(2);
    const LEADER_ONLY: bool = false;

    fn keys(&self) -> Vec<()> {
        vec![()]
    }

    async fn run(&self, (): &(), _: u32) -> Result<(), RemoteError> {
        let cluster = self.0.egress.cluster();
        // A disk that hangs must not stop the alert about it.
        let own = cluster.clone();
        let check = tokio::task::spawn_blocking(move || own.check_own_alerts());
        let status = cluster.status().await;
        let is_shared = cluster.fetch_sent_alerts(&status).await;
        {
            let mut memory = self.0.memory();
            memory.is_sender = is_sender(&status, cluster.node_name());
            memory.has_quorum = status.quorum;
            // Until the nodes share what they have sent, each clears its own alerts.
            let clears = status.quorum && (memory.is_sender || !is_shared);
            let unreachable = status.nodes.iter().filter(|node| node.rtt_ms.is_none());
            memory.tracker.set_sight(
                clears,
                unreachable.map(|node| node.name.clone()).collect(),
                Instant::now(),
            );
            memory.tracker.observe(status.alerts, Instant::now());
        }
        let _ = tokio::time::timeout(Duration::from_secs(10), check).await;
        Ok(())
    }

    fn log_failure(&self, (): &(), failure: &Failure, _: bool) {
        tracing::error!(why = failure.error, "cannot collect the alerts");
    }
}

/// Sends each recipient what has changed for it.
pub(crate) struct Notify(pub(crate) Arc<Alerting>);

impl Job for Notify {
    type Key = Recipient;
    const NAME: &'static str = "alert-notices";
    const INTERVAL: Duration = Duration::from_secs(1);
    const LEADER_ONLY: bool = false;
    const RETRY: Duration = Duration::from_secs(2);
    const RETRY_MAX: Duration = Duration::from_secs(60);

    fn keys(&self) -> Vec<Recipient> {
        let all = recipients(&self.0.egress.cluster().view());
        if self.0.memory().is_sender {
            self.0.forget_all_but(&all);
        }
        all.into_iter().filter(|recipient| !self.0.changes_for(recipient).is_empty()).collect()
    }

    async fn run(&self, recipient: &Recipient, _: u32) -> Result<(), RemoteError> {
        let (cluster, changes) = (self.0.egress.cluster(), self.0.changes_for(recipient));
        match recipient {
            _ if changes.is_empty() => Ok(()),
            Recipient::Webhook(name) => self.0.post(recipient, name, changes).await,
            Recipient::Mail(to) => {
                let id = format!("alerts.{}.{}", cluster.node_id(), jiff::Timestamp::now().as_nanosecond());
                let mail = mail::compose(id, to, (&cluster.view(), cluster.node_name()), &changes);
                mail.send(&self.0.egress).await?;
                self.0.note_sent(recipient, &changes.raised, &changes.cleared);
                Ok(())
            }
        }
    }

    fn log_failure(&self, recipient: &Recipient, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(?recipient, why = failure.error, "cannot send alerts; will retry");
        }
    }
}
