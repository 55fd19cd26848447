//! Sends e-mail through SMTP relays: voicemail, faxes and invoices. The outbox is in the replicated state, so it
//! survives the failure of any node.

pub(crate) mod direct;
mod invoice;
mod rejections;
mod submission;
mod voicemail;

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use tandem_billing::texts::Locale;
use tandem_cluster::Cluster;
use tandem_integrations::{Egress, ErrorKind, RemoteError};
use tandem_state::config::{Invoice, Mail, MailRelay, VoicemailMessage};
use tandem_state::outbox::{Task, TaskResult};
use tandem_state::{FileHash, State, TenantId};
use tandem_transport::smtp::{Attachment, Email, MailError};

use self::rejections::Rejections;
use self::submission::submit;
use crate::outbox::{Handler, Key};
use crate::runner::Failure;

/// The timeout of a mail's first SMTP exchange. It doubles with each retry, so that a slow server eventually accepts
/// the mail.
const TIMEOUT: Duration = Duration::from_secs(20);
const TIMEOUT_MAX: Duration = Duration::from_secs(160);
/// A relay that timed out is tried last for this long.
const DEMOTION: Duration = Duration::from_secs(300);
const NO_RELAY: &str = "no mail relay is configured: add one under `mail_relays`";

/// A mail's tenant and id.
type MailKey = (TenantId, String);

#[derive(Default)]
pub(crate) struct Mails {
    timed_out: TimedOutRelays,
    rejections: Rejections,
}

/// A mail that every relay rejects stays in the outbox with its error. [`Rejections`] keeps its retries away from the
/// relays.
impl Handler for Mails {
    const NAME: &'static str = "mail";
    const INTERVAL: Duration = Duration::from_secs(1);
    const CONCURRENCY: usize = 8;
    const PER_TENANT: usize = 4;
    const HAS_OWN_ALERT: bool = false;

    fn due(&self, view: &State) -> Vec<(Task, String)> {
        let due = view
            .outbox
            .mails()
            .filter(|(tenant, id)| !view.outbox.mail_awaits_transcript(&view.common, *tenant, id));
        due.map(|(tenant, id)| (Task::Mail(tenant, id.to_owned()), "mail relays".to_owned())).collect()
    }

    async fn perform(&self, egress: &Egress, key: &Key, failures: u32) -> Result<TaskResult, RemoteError> {
        let Task::Mail(tenant, id) = &key.task else { return Err("not a mail".into()) };
        let to = egress.cluster().view().outbox.tasks().get(&key.task).map(|status| status.recipient.clone());
        let Some(to) = to else { return Ok(TaskResult::Done) };
        let (mail, timeout) =
            (Mail { message: id.clone(), to }, TIMEOUT.saturating_mul(1 << failures.min(8)));
        let result = send(self, egress, *tenant, &mail, timeout.min(TIMEOUT_MAX)).await;
        if result.is_err() {
            metrics::counter!("tandem_mails_refused_total").increment(1);
        }
        result.map(|()| TaskResult::Done)
    }

    fn warn(&self, cluster: &Cluster, failures: Vec<(&Key, &Failure)>) {
        let next = failures.iter().map(|(_, failure)| failure).min_by_key(|failure| failure.wait);
        let waiting =
            next.map(|failure| format!("{} waiting for a retry: {}", failures.len(), failure.error));
        let timed_out = self
            .timed_out
            .names()
            .into_iter()
            .map(|relay| format!("relay {relay} timed out and is tried last"));
        let advice = "check the relays under `mail_relays`; no mail is lost";
        cluster.warn("e-mail", waiting.into_iter().chain(timed_out), advice);
    }
}

/// When each relay last timed out.
#[derive(Default)]
struct TimedOutRelays(Mutex<HashMap<String, Instant>>);

impl TimedOutRelays {
    fn add(&self, relay: &str) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(relay.to_owned(), Instant::now());
    }

    fn names(&self) -> Vec<String> {
        let mut relays = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        relays.retain(|_, since| since.elapsed() < DEMOTION);
        relays.keys().cloned().collect()
    }
}

/// Submits a mail to the first relay that accepts it. If its task is not finished afterwards, the mail is sent again
/// with the same `Message-ID`.
async fn send(
    mails: &Mails,
    egress: &Egress,
    tenant: TenantId,
    mail: &Mail,
    timeout: Duration,
) -> Result<(), RemoteError> {
    let (Mails { timed_out, rejections }, id) = (mails, &mail.message);
    let (cluster, view, key) = (egress.cluster(), egress.cluster().view(), &(tenant, id.clone()));
    let Some(content) = compose(cluster, &view, tenant, mail).await? else { return Ok(()) };
    // A reseller's own invoice is not from its brand.
    let owner = if mail.invoice().is_some() { view.reseller(tenant) } else { Some(tenant) };
    let branded = owner.and_then(|owner| tandem_state::tenants::branded_sender(&view, owner));
    let mut errors = Vec::new();
    let (mut relays, demoted) =
        (Vec::from_iter(view.all_of::<MailRelay>(TenantId::PROVIDER)), timed_out.names());
    relays.sort_by_key(|relay| demoted.contains(&relay.name));
    for relay in relays {
        if let Some(reason) = rejections.reason(key, relay, Instant::now()) {
            errors.push(RemoteError::new(ErrorKind::Rejected, reason));
            continue;
        }
        let Content { id: message_id, sender, subject, text, attachments } = content.clone();
        let (from, to) = (branded.clone().unwrap_or_else(|| relay.from.clone()), mail.to.clone());
        let email = Email { id: message_id, from, from_name: sender, to, subject, text, attachment: None };
        match submit(egress, relay, email, attachments, timeout).await {
            Ok(()) => {
                metrics::counter!("tandem_mails_sent_total").increment(1);
                tracing::info!(%tenant, message = id, relay = relay.name, "an e-mail was sent");
                return Ok(());
            }
            Err(error) => {
                if matches!(error, MailError::TimedOut(_)) {
                    tracing::warn!(relay = relay.name, %error, "a mail relay timed out; trying the other relays first");
                    timed_out.add(&relay.name);
                }
                let failure = RemoteError::from(&error).context(&relay.name);
                if matches!(error, MailError::Rejected(_)) {
                    rejections.add(key, relay, failure.text.clone(), Instant::now());
                }
                errors.push(failure);
            }
        }
    }
    Err(error_of_all(errors))
}

/// The last relay's error. A mail is rejected only if every relay has rejected it, and any relay may have got it.
fn error_of_all(mut errors: Vec<RemoteError>) -> RemoteError {
    let kinds = [ErrorKind::OutcomeUnknown, ErrorKind::Retry, ErrorKind::Rejected];
    let kind = kinds.into_iter().find(|kind| errors.iter().any(|error| error.kind == *kind));
    errors.pop().zip(kind).map_or_else(|| NO_RELAY.into(), |(last, kind)| last.with_kind(kind))
}

/// The parts of a mail that are the same for every relay.
#[derive(Clone)]
struct Content {
    /// The `Message-ID`.
    id: String,
    /// The sender's display name.
    sender: String,
    subject: String,
    text: String,
    attachments: Vec<Attachment>,
}

/// Writes a mail. Returns `None` if its voicemail or its tenant is gone.
async fn compose(
    cluster: &Cluster,
    view: &State,
    tenant: TenantId,
    mail: &Mail,
) -> Result<Option<Content>, RemoteError> {
    let t = Locale::of_recipient(view, tenant, &mail.to);
    let invoice = mail.invoice().and_then(|number| view.find::<Invoice>(TenantId::PROVIDER, number));
    if let Some((invoice, config)) = invoice.zip(view.tenant(tenant)) {
        return invoice::compose(cluster, invoice, &config.domain, t).await.map(Some);
    }
    let Some(message) = view.find::<VoicemailMessage>(tenant, Mail::voicemail_in(&mail.message)) else {
        return Ok(None);
    };
    let audio = read(cluster, message.sound).await?;
    let transcript = voicemail::transcript(t, cluster, view, tenant, &message.id).await;
    Ok(voicemail::compose(t, view, tenant, message).map(|notification| Content {
        id: notification.id,
        sender: notification.sender,
        subject: notification.subject,
        text: notification.text + &transcript,
        attachments: vec![(notification.file, message.media_type(), audio)],
    }))
}

async fn read(cluster: &Cluster, file: FileHash) -> Result<Vec<u8>, RemoteError> {
    let bytes = cluster.file(file).await.map_err(|error| error.to_string())?;
    bytes.ok_or_else(|| "the attachment is not on any reachable node".into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mail_is_rejected_only_if_every_relay_rejects_it() {
        use ErrorKind::{OutcomeUnknown, Rejected, Retry};
        let kind = |kinds: &[ErrorKind]| {
            error_of_all(kinds.iter().map(|kind| RemoteError::new(*kind, "")).collect()).kind
        };
        assert_eq!(
            [kind(&[Rejected, Rejected]), kind(&[Retry, Rejected]), kind(&[])],
            [Rejected, Retry, Retry]
        );
        assert_eq!(kind(&[OutcomeUnknown, Retry]), OutcomeUnknown);
    }
}
