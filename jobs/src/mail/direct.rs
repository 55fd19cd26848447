//! Sends an e-mail at once, without the outbox. It is for mail with a secret link, which must not enter the replicated
//! state.

use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_state::TenantId;
use tandem_state::config::MailRelay;
use tandem_transport::smtp::{self, Email};

use super::{NO_RELAY, server_of};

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

impl TextMail {
    fn via(&self, relay: &MailRelay) -> Email {
        let TextMail { id, sender, to, subject, text } = self.clone();
        let domain = relay.from.rsplit('@').next().unwrap_or_default();
        let id = format!("<{id}@{domain}>");
        Email { id, from: relay.from.clone(), from_name: sender, to, subject, text, attachment: None }
    }

    /// Submits the mail to the first relay that accepts it. The error is that of the last relay.
    pub async fn send(&self, cluster: &Cluster) -> Result<(), String> {
        let view = cluster.view();
        let own_host =
            view.nodes.records.get(&cluster.node_id()).map_or("", |node| node.sip_advertise.as_str());
        let relays: Vec<&MailRelay> = view.all_of(TenantId::PROVIDER).collect();
        let mut why = NO_RELAY.to_owned();
        for relay in relays {
            let Some(server) = server_of(relay, own_host) else { continue };
            let Err(error) = smtp::send(&server, self.via(relay), TIMEOUT).await else {
                metrics::counter!("tandem_mails_sent_total").increment(1);
                return Ok(());
            };
            why = format!("{}: {error}", relay.name);
        }
        Err(why)
    }
}
