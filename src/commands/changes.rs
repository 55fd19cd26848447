//! `tandem changes` and `tandem undo`.

use serde_json::Value;
use tandem_api::List;
use tandem_api::views::changes::{ChangeView, FieldChange};

use super::scoped;
use crate::cli::changes::{ChangesOptions, UndoOptions};
use crate::client::Client;
use crate::output::{escape_controls, show};

/// The characters of a value that a line shows.
const VALUE_MAX: usize = 200;

pub(super) async fn list(client: Client, args: &ChangesOptions) -> anyhow::Result<()> {
    let given = [("kind", args.kind.as_deref()), ("key", args.key.as_deref())];
    let query = Vec::from_iter(given.into_iter().filter_map(|(name, value)| Some((name, value?))));
    let found: List<ChangeView> =
        client.list(&scoped(args.tenant.as_deref(), "changes"), &query, args.limit).await?;
    show(args.remote.format(), &found, |found| match found.items.is_empty() {
        true if args.kind.is_some() && args.tenant.is_none() => {
            "no changes; a tenant's resource needs --tenant\n".to_owned()
        }
        true => "no changes\n".to_owned(),
        false => found.items.iter().map(entry).collect(),
    })
}

pub(super) async fn undo(client: Client, args: &UndoOptions) -> anyhow::Result<()> {
    let path = scoped(args.tenant.as_deref(), &format!("changes/{}", args.id));
    let change: ChangeView = client.get(&path, &[("consistent", "true")]).await?;
    client.once()?.post_action(&format!("{path}/undo")).await?;
    show(args.remote.format(), &change, |change| format!("undid change {}", entry(change)))
}

fn entry(change: &ChangeView) -> String {
    let fields: String = change.fields.iter().map(describe).collect();
    let more = if change.truncated { "    and further resources\n" } else { "" };
    format!("{}  {}  {}\n{fields}{more}", change.id, change.at, escape_controls(&change.principal))
}

/// One indented line.
pub(super) fn describe(field: &FieldChange) -> String {
    let FieldChange { tenant, kind, key, path, before, after, hidden, .. } = field;
    let owner =
        tenant.as_ref().filter(|_| kind != "tenant").map(|tenant| format!("{tenant}/")).unwrap_or_default();
    let what = match (hidden, path.is_empty()) {
        (true, _) => "changed".to_owned(),
        (false, true) => if before.is_null() { "created" } else { "deleted" }.to_owned(),
        (false, false) => format!("{} -> {}", shown(before), shown(after)),
    };
    let subject = format!("{kind} {owner}{key} {path}");
    format!("    {}\n", escape_controls(&format!("{}: {what}", subject.trim_end())))
}

fn shown(value: &Value) -> String {
    let text = if value.is_null() { "(none)".to_owned() } else { value.to_string() };
    if text.chars().count() <= VALUE_MAX {
        text
    } else {
        text.chars().take(VALUE_MAX).chain(['…']).collect()
    }
}
