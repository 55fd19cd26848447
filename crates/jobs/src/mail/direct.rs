//! Sends an e-mail whose text is not in the replicated state: a secret link, or a notice that a job has just written.

use std::time::Duration;

use tandem_integrations::{Egress, RemoteError};
use tandem_state::TenantId;
use tandem_state::config::MailRelay;
use tandem_transport::smtp::{Attachment, Email};

use super::{error_of_all, submit};

/// The timeout for each relay. It is short, because somebody is waiting for the result.
const TIMEOUT: Duration = Duration::from_secs(8);

/// A plain-text e-mail.
#[derive(Clone)]
pub struct TextMail {
    /// A unique value for the `Message-ID`.
    pub id: String,
    /// The sender's display name.
    pub sender: String,
    /// The sender's address, if it is not the relay's.
    pub from: Option<String>,
    /// The recipient's address.
    pub to: String,
    /// The subject.
    pub subject: String,
    /// The body.
    pub text: String,
}

impl TextMail {
    fn via(&self, relay: &MailRelay) -> Email {
        let TextMail { id, sender, from, to, subject, text } = self.clone();
        let from = from.unwrap_or_else(|| relay.from.clone());
        let domain = from.rsplit('@').next().unwrap_or_default();
        let id = format!("<{id}@{domain}>");
        Email { id, from, from_name: sender, to, subject, text, attachment: None }
    }

    /// Submits the mail to the first relay that accepts it.
    pub async fn send(&self, egress: &Egress) -> Result<(), RemoteError> {
        self.send_with(egress, &[], TIMEOUT).await
    }

    /// Like [`TextMail::send`], with attachments and a timeout for each relay.
    pub(crate) async fn send_with(
        &self,
        egress: &Egress,
        attachments: &[Attachment],
        timeout: Duration,
    ) -> Result<(), RemoteError> {
        let view = egress.cluster().view();
        let relays: Vec<&MailRelay> = view.all_of(TenantId::PROVIDER).collect();
        let mut errors = Vec::new();
        for relay in relays {
            let Err(error) = submit(egress, relay, self.via(relay), attachments.to_vec(), timeout).await
            else {
                metrics::counter!("tandem_mails_sent_total").increment(1);
                return Ok(());
            };
            errors.push(RemoteError::from(&error).context(&relay.name));
        }
        Err(error_of_all(errors))
    }
}
