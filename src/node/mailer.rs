//! Connects the API to the mail relays.

use tandem_api::{LinkMail, MailFuture, Mailer};
use tandem_integrations::Egress;
use tandem_jobs::TextMail;

/// The [`Mailer`] that submits mail from this node to the provider's relays.
pub(crate) struct RelayMailer(pub(crate) Egress);

impl Mailer for RelayMailer {
    fn send(&self, LinkMail { id, sender, to, subject, text }: LinkMail) -> MailFuture<'_> {
        Box::pin(async move { Ok(TextMail { id, sender, to, subject, text }.send(&self.0).await?) })
    }
}
