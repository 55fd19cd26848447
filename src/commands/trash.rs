//! `tandem trash list`, `restore` and `purge`.

use std::collections::BTreeSet;

use tandem_api::List;
use tandem_api::views::trash::{RestoredView, TrashEntryView};

use super::scoped;
use crate::cli::Format;
use crate::client::Client;
use crate::failure::refused;
use crate::output::{escape_controls, print, show, table};

pub(super) async fn list(client: Client, tenant: Option<String>, format: Format) -> anyhow::Result<()> {
    let entries: List<TrashEntryView> =
        client.list(&scoped(tenant.as_deref(), "trash"), &[], usize::MAX).await?;
    show(format, &entries, |entries| {
        let row = |one: TrashEntryView| {
            let (id, tenant, audio) =
                (one.id.to_string(), one.tenant.unwrap_or_default(), one.audio_files.to_string());
            [
                id,
                tenant,
                one.kind,
                one.key,
                audio,
                one.deleted,
                one.expires,
                one.deleted_by.unwrap_or_default(),
            ]
        };
        let head = ["ID", "TENANT", "KIND", "KEY", "AUDIO", "DELETED", "EXPIRES", "BY"];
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
    for entry in find(&client, tenant, ids).await?.into_iter().rev() {
        let path = scoped(tenant, &format!("trash/{}/restore?skip_conflicts={skip_conflicts}", entry.id));
        let restored: RestoredView = client.once_for(entry.id)?.post_empty(&path).await?;
        print(&format!("restored {}\n", describe(&entry)))?;
        for name in restored.left_out {
            print(&format!("  left out {name}\n"))?;
        }
    }
    Ok(())
}

/// Goes from the oldest, because a tenant's entry takes the tenant's older ones with it.
pub(super) async fn purge(client: Client, tenant: Option<&str>, ids: &[u64]) -> anyhow::Result<()> {
    for entry in find(&client, tenant, ids).await? {
        client.once_for(entry.id)?.delete(&scoped(tenant, &format!("trash/{}", entry.id))).await?;
        print(&format!("purged {}\n", describe(&entry)))?;
    }
    Ok(())
}

/// The entries with these IDs, oldest first. Absent ones are skipped, so that an interrupted command can be repeated.
async fn find(client: &Client, tenant: Option<&str>, ids: &[u64]) -> anyhow::Result<Vec<TrashEntryView>> {
    let all: List<TrashEntryView> =
        client.list(&scoped(tenant, "trash"), &[("consistent", "true")], usize::MAX).await?;
    let mut absent: BTreeSet<u64> = ids.iter().copied().collect();
    let found: Vec<TrashEntryView> =
        all.items.into_iter().rev().filter(|entry| absent.remove(&entry.id)).collect();
    if found.is_empty() {
        return Err(refused("the trash has none of these entries", "see `tandem trash list`"));
    }
    for id in absent {
        print(&format!("skipped entry {id}: it is not in the trash\n"))?;
    }
    Ok(found)
}

fn describe(entry: &TrashEntryView) -> String {
    let owner = entry.tenant.as_ref().filter(|_| entry.kind != "tenant");
    let owner = owner.map(|tenant| format!("{tenant}/")).unwrap_or_default();
    escape_controls(&format!("entry {}: {} {owner}{}", entry.id, entry.kind, entry.key))
}
