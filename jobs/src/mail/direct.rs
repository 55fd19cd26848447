//! Sends an e-mail whose text is not in the replicated state: a secret link, or a notice that a job has just written.

use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_state::TenantId;
use tandem_state::config::MailRelay;
use tandem_transport::smtp::{Attachment, Email, MailError};

use super::{NO_RELAY, submit};

/// The timeout for each relay. It is short, because somebody is waiting for the result.
const TIMEOUT: Duration = Duration::from_secs(8);

/// A plain-text e-mail.
#[derive(Clone)]
pub struct TextMail {
    /// A unique value for the `Message-ID`.
    pub id: String,
    /// The sender's display name. The address is the relay's.
    pub sender: String,
    /// The recipient's address.
    pub to: String,
    /// The subject.
    pub subject: String,
    /// The body.
    pub text: String,
}

/// The failure of all relays.
#[derive(Debug)]
pub(crate) struct NotSent {
    /// The error of the last relay.
    pub(crate) why: String,
    /// Every relay has rejected this mail, so a retry is useless.
    pub(crate) is_permanent: bool,
}

impl TextMail {
    fn via(&self, relay: &MailRelay) -> Email {
        let TextMail { id, sender, to, subject, text } = self.clone();
        let domain = relay.from.rsplit('@').next().unwrap_or_default();
        let id = format!("<{id}@{domain}>");
        Email { id, from: relay.from.clone(), from_name: sender, to, subject, text, attachment: None }
    }

    /// Submits the mail to the first relay that accepts it. The error is that of the last relay.
    pub async fn send(&self, cluster: &Cluster) -> Result<(), String> {
        self.send_with(cluster, &[], TIMEOUT).await.map_err(|error| error.why)
    }

    /// Like [`TextMail::send`], with attachments and a timeout for each relay.
    pub(crate) async fn send_with(
        &self,
        cluster: &Cluster,
        attachments: &[Attachment],
        timeout: Duration,
    ) -> Result<(), NotSent> {
        let view = cluster.view();
        let relays: Vec<&MailRelay> = view.all_of(TenantId::PROVIDER).collect();
        let (mut why, mut is_permanent) = (NO_RELAY.to_owned(), !relays.is_empty());
        for relay in relays {
            let Err(error) = submit(cluster, relay, self.via(relay), attachments.to_vec(), timeout).await
            else {
                metrics::counter!("tandem_mails_sent_total").increment(1);
                return Ok(());
            };
            is_permanent &= matches!(error, MailError::Rejected(_) | MailError::InvalidMessage(_));
            why = format!("{}: {error}", relay.name);
        }
        Err(NotSent { why, is_permanent })
    }
}
