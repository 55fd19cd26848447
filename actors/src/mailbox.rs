//! Decides whether a tenant can get another voicemail message or fax.

use tandem_cluster::Cluster;
use tandem_state::command::IntegrationAction;
use tandem_state::shares::{SHARES_SINCE, has_mailbox_room};
use tandem_state::{Principal, TenantId};

/// Whether there is room. If not, the tenant gets `limit.hit`; the call does not wait for that.
pub(crate) fn admits(cluster: &Cluster, tenant: TenantId) -> bool {
    let view = cluster.view();
    let has_room = has_mailbox_room(&view, tenant);
    if !has_room && view.apply_version >= SHARES_SINCE {
        let cluster = cluster.clone();
        tokio::spawn(async move {
            let command = IntegrationAction::NoteFullMailbox(tenant).into();
            let _ = cluster.propose(Principal::Node(cluster.node_id()), None, command).await;
        });
    }
    has_room
}
