//! `tandem list`: lists the configuration resources of any type.

use serde_json::Value;
use tandem_api::List;
use tandem_state::config::LISTS;

use crate::cli::Format;
use crate::client::Client;
use crate::failure::usage;
use crate::output::{columns, show};

pub(super) async fn list(
    client: Client,
    list: String,
    tenant: Option<String>,
    format: Format,
) -> anyhow::Result<()> {
    let known = LISTS.iter().find(|(name, ..)| *name == list);
    let (key, is_beside, is_inside) =
        known.map_or(("", false, false), |(_, key, is_beside, is_inside)| (*key, *is_beside, *is_inside));
    match &tenant {
        None if !is_beside => return Err(usage(format!("{list} belong to a tenant"), "give --tenant NAME")),
        Some(_) if !is_inside => {
            return Err(usage(format!("{list} belong to no tenant"), "leave out --tenant"));
        }
        None | Some(_) => {}
    }
    let path = super::scoped(tenant.as_deref(), &list.replace('_', "-"));
    let found: List<Value> = client.list(&path, &[], usize::MAX).await?;
    show(format, &found, |found| match found.items.first().and_then(Value::as_object) {
        None => format!("no {list}\n"),
        Some(first) => {
            // The first item's fields come first, followed by fields that only other items have.
            let all = found.items.iter().filter_map(Value::as_object).flat_map(|one| one.keys());
            let mut known = std::collections::BTreeSet::new();
            let fields = std::iter::once(key).chain(first.keys().chain(all).map(String::as_str));
            let fields: Vec<&str> = fields.filter(|field| known.insert(*field)).collect();
            let head: Vec<String> = fields.iter().map(|field| field.to_uppercase()).collect();
            let row = |one: &Value| fields.iter().map(|field| format_value(one.get(field)).into()).collect();
            columns(head.iter().map(String::as_str).collect(), found.items.iter().map(row))
        }
    })
}

/// Formats a field's value for a table cell.
fn format_value(value: Option<&Value>) -> String {
    match value {
        None | Some(Value::Null) => String::new(),
        Some(Value::String(text)) => text.clone(),
        Some(Value::Array(items)) => {
            items.iter().map(|item| format_value(Some(item))).collect::<Vec<String>>().join(", ")
        }
        Some(Value::Object(fields)) => {
            let fields = fields.iter().map(|(name, value)| format!("{name} {}", format_value(Some(value))));
            fields.collect::<Vec<String>>().join(", ")
        }
        Some(value @ (Value::Bool(_) | Value::Number(_))) => value.to_string(),
    }
}
