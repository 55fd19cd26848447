//! The findings of `tandem doctor` about object stores and their backups.

use tandem_state::config::ObjectStore;
use tandem_state::object_store::StoreContents;
use tandem_state::{ClusterTime, State};

use super::doctor::{Finding, Level};

pub(super) fn findings(view: &State, now: ClusterTime) -> Vec<Finding> {
    let mut found = Vec::new();
    for (name, contents) in view.object_stores.contents() {
        let store = view.object_store(name);
        let histories = view.object_stores.history_folders().keys().filter(|(of, _)| of == name).count();
        found.push(files(name, store, contents, histories));
        found.extend(store.and_then(|store| backups(view, store, contents, now)));
    }
    found
}

fn files(name: &str, store: Option<&ObjectStore>, contents: &StoreContents, histories: usize) -> Finding {
    let check = format!("object store {name}");
    let mut what = format!("files: {} ({:.1} MB), in no backup", contents.files, contents.bytes as f64 / 1e6);
    if histories > 0 {
        what = format!("{what}; nodes with older history there: {histories}");
    }
    match store {
        None => Finding::bad(
            &check,
            Level::Warning,
            format!("the store was removed, so its files cannot be read; {what}"),
            "create a store with this name and the same bucket, or delete those recordings and messages",
        ),
        Some(store) if store.read_only => Finding::bad(
            &check,
            Level::Warning,
            format!(
                "the store is read-only, so no file moves, and no object or backup is written or deleted; {what}"
            ),
            "set `read_only: false`, unless another cluster uses the bucket: deploy/runbooks/restore.md",
        ),
        Some(_) => Finding::ok(&check, what),
    }
}

fn backups(view: &State, store: &ObjectStore, contents: &StoreContents, now: ClusterTime) -> Option<Finding> {
    store.backup_interval?;
    let check = format!("backup to {}", store.name);
    let last =
        contents.backups.first().map(|last| format!("the last backup is from {}", last.time.rfc3339()));
    let mut what = last.unwrap_or_else(|| "there is no backup yet".to_owned());
    let is_overdue = view.object_stores.is_backup_overdue(store, now);
    if is_overdue {
        what = format!("overdue: {what}");
    }
    if !contents.backup_error.is_empty() {
        what = format!("{what}; the last attempt failed: {}", contents.backup_error);
    }
    if is_overdue || !contents.backup_error.is_empty() {
        return Some(Finding::bad(&check, Level::Warning, what, "see deploy/runbooks/backup-too-old.md"));
    }
    Some(Finding::ok(&check, what))
}
