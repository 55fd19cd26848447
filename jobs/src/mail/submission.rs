//! Submits one mail to one relay, and records the result as the relay's last error.

use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::Outside;
use tandem_state::TenantId;
use tandem_state::config::{MailRelay, MailTls};
use tandem_state::integrations::Counterpart;
use tandem_transport::smtp::{self, Attachment, Email, MailError, Relay};

/// A relay that rejects one mail for its recipient or size is working.
pub(super) async fn submit(
    cluster: &Cluster,
    relay: &MailRelay,
    email: Email,
    attachments: Vec<Attachment>,
    timeout: Duration,
) -> Result<(), MailError> {
    let (outside, recipient) = (Outside::new(cluster.clone()), email.to.clone());
    let server = server_of(cluster, relay)?;
    let result = smtp::send_with(&server, email, attachments, timeout).await;
    let error = match &result {
        Err(MailError::InvalidMessage(_)) => return result,
        Ok(()) | Err(MailError::Rejected(_)) => None,
        // An erasure does not reach this text.
        Err(error) => Some(error.to_string().replace(&recipient, "the recipient")),
    };
    outside.report(Counterpart::of::<MailRelay>(TenantId::PROVIDER, &relay.name), error.as_deref());
    result
}

fn server_of(cluster: &Cluster, relay: &MailRelay) -> Result<Relay, MailError> {
    let invalid = || MailError::Refused("the relay's `server` is invalid".to_owned());
    let (tls, host, port) = relay.endpoint().ok_or_else(invalid)?;
    let tls = match tls {
        MailTls::None => smtp::MailTls::None,
        MailTls::StartTls => smtp::MailTls::StartTls,
        MailTls::Implicit => smtp::MailTls::Implicit,
    };
    let own_host =
        cluster.view().nodes.records.get(&cluster.node_id()).map(|node| node.sip_advertise.clone());
    let login = relay.auth.as_ref().map(|login| (login.username.clone(), login.password.0.clone()));
    Ok(Relay { host: host.to_owned(), port, tls, login, own_host: own_host.unwrap_or_default() })
}
