//! Sends the invitations and welcome e-mails that the request which created them could not send.
//!
//! The state has only the hash of a link. The API derives the secret from the cluster key, so each try sends the link
//! that the administrator has seen, with the same `Message-ID`.

use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::{Egress, RemoteError};
use tandem_state::config::{ConfigChange, Token};
use tandem_state::outbox::{Mailing, Task, TaskResult};
use tandem_state::{Command, State, TenantId};

use crate::TextMail;
use crate::outbox::{Handler, Key};
use crate::runner::Failure;

/// For this long, the e-mail is left to its request.
const REQUEST_MS: u64 = 30_000;
/// The timeout for each relay.
const TIMEOUT: Duration = Duration::from_secs(40);

/// Writes the e-mail of a tenant's link. Also returns the token that makes the link in that e-mail work.
pub type ComposeInvitation = fn(&Cluster, &State, TenantId, &Token) -> Option<(Token, TextMail)>;

pub(crate) struct Invitations {
    pub(crate) compose: ComposeInvitation,
}

impl Handler for Invitations {
    const NAME: &'static str = "invitations";
    const INTERVAL: Duration = Duration::from_secs(1);
    const CONCURRENCY: usize = 8;
    const PER_TENANT: usize = 4;
    const HAS_OWN_ALERT: bool = false;

    fn due(&self, view: &State) -> Vec<(Task, String)> {
        let left = view.outbox.invitations().filter(|(_, one)| view.time.since_ms(one.since) >= REQUEST_MS);
        left.map(|(task, _)| (task.clone(), "mail relays".to_owned())).collect()
    }

    async fn perform(&self, egress: &Egress, key: &Key, _: u32) -> Result<TaskResult, RemoteError> {
        let Task::Invitation(tenant, id) = &key.task else { return Err("not an invitation".into()) };
        let (cluster, view) = (egress.cluster(), egress.cluster().view());
        let Some(stored) = view.find::<Token>(*tenant, id) else { return Ok(TaskResult::Done) };
        let Some((token, mail)) = (self.compose)(cluster, &view, *tenant, stored) else {
            return Ok(TaskResult::Done);
        };
        if token.hash != stored.hash {
            // The cluster key has changed, by a rotation or a restore. A token is immutable, so it is replaced.
            let owner = view.tenant(*tenant).map_or("", |own| own.name.as_str());
            let changes = vec![
                ConfigChange::remove::<Token>(owner, id.clone()),
                ConfigChange::put(owner, Token { mailing: Some(Mailing::Exempt), ..token }),
            ];
            crate::commit(cluster, Command::Configure { changes }).await?;
        }
        let Err(error) = mail.send_with(egress, &[], TIMEOUT).await else { return Ok(TaskResult::Done) };
        metrics::counter!("tandem_mails_refused_total").increment(1);
        if !error.is_rejected() {
            return Err(error);
        }
        tracing::warn!(alert = "message_lost", %tenant, link = id, why = error.text, "an invitation was rejected");
        Ok(TaskResult::GivenUp(error.text))
    }

    fn warn(&self, cluster: &Cluster, failures: Vec<(&Key, &Failure)>) {
        let waiting =
            failures.first().map(|(_, one)| format!("{} waiting for a retry: {}", failures.len(), one.error));
        cluster.warn(Self::NAME, waiting.into_iter(), "check the relays under `mail_relays`");
    }
}
