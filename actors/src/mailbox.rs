//! Decides whether a tenant can get another voicemail message or fax, and counts the logins to mailboxes.

use tandem_cluster::Cluster;
use tandem_state::command::IntegrationAction;
use tandem_state::shares::{has_mailbox_room, legacy};
use tandem_state::{Command, Principal, TenantId};

/// Whether there is room. If not, the tenant gets `limit.hit`; the call does not wait for that.
pub(crate) fn admits(cluster: &Cluster, tenant: TenantId) -> bool {
    let view = cluster.view();
    let has_room = has_mailbox_room(&view, tenant);
    if !has_room && !legacy::predates_shares(&view) {
        let cluster = cluster.clone();
        tokio::spawn(async move {
            let command = IntegrationAction::NoteFullMailbox(tenant).into();
            let _ = cluster.propose(Principal::Node(cluster.node_id()), None, command).await;
        });
    }
    has_room
}

/// `None` unless the command tries a mailbox's PIN.
pub(crate) fn is_correct_pin(command: &Command) -> Option<bool> {
    let Command::Integration(action) = command else { return None };
    let IntegrationAction::TryMailboxPin(attempt) = &**action else { return None };
    Some(attempt.is_correct)
}

pub(crate) fn count_login(is_correct: bool, is_locked: bool) {
    let result = match (is_locked, is_correct) {
        (true, _) => "locked",
        (false, true) => "accepted",
        (false, false) => "wrong",
    };
    metrics::counter!("tandem_mailbox_logins_total", "result" => result).increment(1);
}
