//! Connects the API to the mail relays.

use tandem_api::{LinkMail, MailFuture, Mailer};
use tandem_cluster::Cluster;
use tandem_integrations::Egress;
use tandem_jobs::TextMail;
use tandem_state::config::Token;
use tandem_state::{State, TenantId};

/// The [`Mailer`] that submits mail from this node to the provider's relays.
pub(crate) struct RelayMailer(pub(crate) Egress);

impl Mailer for RelayMailer {
    fn send(&self, mail: LinkMail) -> MailFuture<'_> {
        Box::pin(async move { Ok(text_mail(mail).send(&self.0).await?) })
    }
}

/// The API's invitation, for the job that retries it.
pub(crate) fn invitation(
    cluster: &Cluster,
    view: &State,
    owner: TenantId,
    stored: &Token,
) -> Option<(Token, TextMail)> {
    tandem_api::invitation_mail(cluster, view, owner, stored).map(|(token, mail)| (token, text_mail(mail)))
}

fn text_mail(LinkMail { id, sender, from, to, subject, text }: LinkMail) -> TextMail {
    TextMail { id, sender, from, to, subject, text }
}
