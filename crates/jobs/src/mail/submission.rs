//! Submits one mail to one relay, and records the result as the relay's last error.

use std::time::Duration;

use tandem_integrations::{Egress, RemoteError};
use tandem_state::Counterpart;
use tandem_state::TenantId;
use tandem_state::config::{MailRelay, MailTls};
use tandem_transport::smtp::{self, Attachment, Email, Login, MailError, Relay};

/// A relay that rejects one mail for its recipient or size is working.
pub(super) async fn submit(
    egress: &Egress,
    relay: &MailRelay,
    email: Email,
    attachments: Vec<Attachment>,
    timeout: Duration,
) -> Result<(), MailError> {
    let recipient = email.to.clone();
    let result = match server_of(egress, relay, timeout).await {
        Ok(server) => smtp::send_with(&server, email, attachments, timeout).await,
        Err(why) => Err(MailError::Refused(why.text)),
    };
    if let (Err(MailError::LoginRefused(_)), Some(oauth)) = (&result, &relay.oauth) {
        egress.mail_tokens().forget(oauth).await;
    }
    let error = match &result {
        Err(MailError::InvalidMessage(_)) => return result,
        Ok(()) | Err(MailError::Rejected(_)) => None,
        // An erasure does not reach this text.
        Err(error) => Some(error.to_string().replace(&recipient, "the recipient")),
    };
    egress.report(Counterpart::of::<MailRelay>(TenantId::PROVIDER, &relay.name), error.as_deref());
    result
}

async fn server_of(egress: &Egress, relay: &MailRelay, timeout: Duration) -> Result<Relay, RemoteError> {
    let (tls, host, port) = relay.endpoint().ok_or("the relay's `server` is invalid")?;
    let tls = match tls {
        MailTls::None => smtp::MailTls::None,
        MailTls::StartTls => smtp::MailTls::StartTls,
        MailTls::Implicit => smtp::MailTls::Implicit,
    };
    let login = match (&relay.oauth, &relay.auth) {
        (Some(oauth), _) => Some(Login::Token(
            oauth.username.clone(),
            egress.mail_tokens().get(egress, oauth, timeout).await?,
        )),
        (None, Some(auth)) => Some(Login::Password(auth.username.clone(), auth.password.0.clone())),
        (None, None) => None,
    };
    let cluster = egress.cluster();
    let own_host =
        cluster.view().nodes.records().get(&cluster.node_id()).map(|node| node.sip_advertise.clone());
    Ok(Relay { host: host.to_owned(), port, tls, login, own_host: own_host.unwrap_or_default() })
}
