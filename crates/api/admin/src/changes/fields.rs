//! Compares the versions of a resource field by field, and takes a change back.

use serde_json::{Map, Value};
use tandem_api_core::resources::{concealed, public_fields};
use tandem_api_core::views::changes::FieldChange;
use tandem_api_core::views::tenant_name;
use tandem_api_core::views::trash::kind_name;
use tandem_state::config::history::RecordedChange;
use tandem_state::config::{AnyResource, Audience};
use tandem_state::{State, TenantId};

/// The resource before and after the change. A version that does not exist is null.
pub(super) fn versions(change: &RecordedChange) -> [Value; 2] {
    versions_for(change, Audience::Administrator)
}

fn versions_for(change: &RecordedChange, audience: Audience) -> [Value; 2] {
    let shown = |one: &AnyResource| {
        let mut fields = public_fields(&*concealed(one.erased(), audience));
        // The history does not keep a calendar's link. Without a mark in its place, a new calendar would be no change.
        let calendar = fields.get_mut("calendar").and_then(Value::as_object_mut);
        if let Some(calendar) = calendar.filter(|own| !own.contains_key("mailbox")) {
            calendar.insert("url".to_owned(), "(secret)".into());
        }
        Value::Object(fields)
    };
    [&change.before, &change.after].map(|one| one.as_deref().map(shown).unwrap_or_default())
}

fn field<'a>(object: &'a Value, name: &str) -> &'a Value {
    object.get(name).unwrap_or(&Value::Null)
}

fn child(path: &str, name: &str) -> String {
    if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") }
}

/// The names of the fields, if each value is an object or absent.
fn names<'a>(values: &[&'a Value]) -> Option<Vec<&'a String>> {
    let mut seen = std::collections::BTreeSet::new();
    let all = values.iter().filter_map(|value| value.as_object()).flat_map(Map::keys);
    let are_objects = values.iter().all(|value| value.is_object() || value.is_null());
    are_objects.then(|| all.filter(|name| seen.insert(*name)).collect())
}

/// Some types omit an empty text or `false`, and others state it.
fn is_same(one: &Value, other: &Value) -> bool {
    let is_blank = |value: &Value| value.is_null() || *value == "" || *value == false;
    one == other || (is_blank(one) && is_blank(other))
}

/// The path and both values of each field that differs. A list is one value.
pub(super) fn differences(path: &str, before: &Value, after: &Value) -> Vec<(String, Value, Value)> {
    if is_same(before, after) {
        return Vec::new();
    }
    let inner = |name: &String| differences(&child(path, name), field(before, name), field(after, name));
    let stated = |own: &Value, other: &Value| {
        if own.is_null() && other.is_boolean() { false.into() } else { own.clone() }
    };
    match names(&[before, after]).filter(|names| !names.is_empty()) {
        Some(names) => names.into_iter().flat_map(inner).collect(),
        None => vec![(path.to_owned(), stated(before, after), stated(after, before))],
    }
}

/// The value `now` without the change. `conflicts` gets the paths that have changed again since.
pub(super) fn reverted(path: &str, [before, after, now]: [&Value; 3], conflicts: &mut Vec<String>) -> Value {
    if is_same(before, after) {
        return now.clone();
    } else if is_same(after, now) {
        return before.clone();
    }
    let Some(names) = names(&[before, after, now]) else {
        conflicts.push(path.to_owned());
        return now.clone();
    };
    let inner = |name: &String| {
        (
            name.clone(),
            reverted(&child(path, name), [before, after, now].map(|one| field(one, name)), conflicts),
        )
    };
    Value::Object(names.into_iter().map(inner).filter(|(_, value)| !value.is_null()).collect())
}

/// The merge patch (RFC 7396) that makes `wanted` of `now`.
pub(super) fn patch(now: &Value, wanted: &Value) -> Map<String, Value> {
    let inner = |name: &String| match (field(now, name), field(wanted, name)) {
        (now, wanted) if now == wanted => None,
        (now, wanted) if now.is_object() && wanted.is_object() => {
            Some((name.clone(), patch(now, wanted).into()))
        }
        (_, wanted) => Some((name.clone(), wanted.clone())),
    };
    names(&[now, wanted]).into_iter().flatten().filter_map(inner).collect()
}

/// The rows of a change. `is_limited` hides what limited staff do not see.
pub(crate) fn of(view: &State, change: &RecordedChange, is_limited: bool) -> Vec<FieldChange> {
    let [mut before, mut after] = versions(change);
    let (is_update, mut hidden) = (before.is_object() && after.is_object(), change.secrets.clone());
    if is_limited {
        let changed = |before: &Value, after: &Value| {
            Vec::from_iter(patch(before, after).into_iter().map(|(name, _)| name))
        };
        let all = changed(&before, &after);
        [before, after] = versions_for(change, Audience::LimitedStaff);
        let shown = changed(&before, &after);
        hidden.extend(all.into_iter().filter(|name| is_update && !shown.contains(name)));
    }
    let titles =
        [&after, &before].into_iter().flat_map(|one| ["display_name", "name"].map(|name| field(one, name)));
    let title = titles.filter_map(Value::as_str).find(|title| !title.is_empty() && *title != change.key);
    let row = |(path, before, after): (String, Value, Value)| FieldChange {
        tenant: (change.owner != TenantId::PROVIDER).then(|| tenant_name(view, change.owner)),
        kind: kind_name(change.kind),
        key: change.key.clone(),
        display_name: title.map(str::to_owned),
        path,
        hidden: before.is_null() && after.is_null(),
        before,
        after,
    };
    let shown = if is_update {
        differences("", &before, &after)
    } else {
        vec![(String::new(), before.clone(), after.clone())]
    };
    shown
        .into_iter()
        .chain(hidden.into_iter().map(|name| (name, Value::Null, Value::Null)))
        .map(row)
        .collect()
}
