//! The JSON paths of templates: `results.0.name`, with `*` for every item, and `|` between alternatives. A path that
//! starts with `/` has slashes between its parts, for names that contain a dot.

use serde_json::Value;

/// The values at a path.
pub(super) fn select<'a>(root: &'a Value, path: &str) -> Vec<&'a Value> {
    let follow = |path: &str| {
        let (path, separator) = path.strip_prefix('/').map_or((path, '.'), |rest| (rest, '/'));
        let parts = path.split(separator).filter(|part| *part != "$");
        parts
            .fold(vec![root], |values, part| values.into_iter().flat_map(|one| children(one, part)).collect())
    };
    path.split('|').map(str::trim).flat_map(follow).collect()
}

fn children<'a>(parent: &'a Value, part: &str) -> Vec<&'a Value> {
    match (parent, part) {
        (Value::Array(items), "*") => items.iter().collect(),
        (Value::Object(members), "*") => members.values().collect(),
        (Value::Array(items), _) => Vec::from_iter(part.parse::<usize>().ok().and_then(|at| items.get(at))),
        _ => Vec::from_iter(parent.get(part)),
    }
}

/// The non-empty texts at a path. `false` counts as empty, because Odoo writes it for a missing value.
pub(super) fn texts<'a>(root: &'a Value, path: &str) -> impl Iterator<Item = String> + use<'a> {
    select(root, path).into_iter().filter_map(|value| match value {
        Value::String(text) if !text.trim().is_empty() => Some(text.clone()),
        Value::Number(_) | Value::Bool(true) => Some(value.to_string()),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn paths_reach_members_items_and_alternatives() {
        let root = json!({"a": [{"n": 1}, {"n": "two"}, {"n": false}], "party.": {"name": "D"}, "e": " "});
        let at = |path| texts(&root, path).collect::<Vec<_>>().join(",");
        assert_eq!([at("$.a.1.n"), at("a.*.n"), at("e | /party./name")], ["two", "1,two", "D"]);
        assert_eq!([at("a"), at("a.9.n"), at("a.x"), at("")], [""; 4]);
        assert_eq!(select(&root, "$"), [&root]);
    }
}
