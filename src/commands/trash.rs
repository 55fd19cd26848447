//! `tandem trash list`, `restore` and `purge`.

use std::collections::BTreeSet;

use tandem_api::List;
use tandem_api::views::trash::{RestoredView, TrashEntryView};

use super::scoped;
use crate::cli::Format;
use crate::client::Client;
use crate::output::{print, show, table};

pub(super) async fn list(client: Client, tenant: Option<String>, format: Format) -> anyhow::Result<()> {
    let entries: List<TrashEntryView> =
        client.list(&scoped(tenant.as_deref(), "trash"), &[], usize::MAX).await?;
    show(format, &entries, |entries| {
        let row = |one: TrashEntryView| {
            let (id, tenant, audio) =
                (one.id.to_string(), one.tenant.unwrap_or_default(), one.audio_files.to_string());
            [id, tenant, one.kind, one.key, audio, one.deleted, one.expires]
        };
        let head = ["ID", "TENANT", "KIND", "KEY", "AUDIO", "DELETED", "EXPIRES"];
        match entries.items.is_empty() {
            true => "the trash is empty\n".to_owned(),
            false => table(head, entries.items.iter().cloned().map(row)),
        }
    })
}

/// A resource is deleted before those that it refers to, so the reverse order restores them first.
pub(super) async fn restore(
    client: Client,
    tenant: Option<&str>,
    ids: &[u64],
    skip_conflicts: bool,
) -> anyhow::Result<()> {
    for id in ids.iter().collect::<BTreeSet<_>>().into_iter().rev() {
        let path = scoped(tenant, &format!("trash/{id}/restore?skip_conflicts={skip_conflicts}"));
        let restored: RestoredView = client.post_empty(&path).await?;
        print(&format!("restored entry {id}\n"))?;
        for name in restored.left_out {
            print(&format!("  left out {name}\n"))?;
        }
    }
    Ok(())
}

/// Goes from the oldest, because a tenant's entry takes the tenant's older ones with it.
pub(super) async fn purge(client: Client, tenant: Option<&str>, ids: &[u64]) -> anyhow::Result<()> {
    for id in ids.iter().collect::<BTreeSet<_>>() {
        client.delete(&scoped(tenant, &format!("trash/{id}"))).await?;
        print(&format!("purged entry {id}\n"))?;
    }
    Ok(())
}
