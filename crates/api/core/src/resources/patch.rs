//! JSON merge patches (RFC 7396). A patch becomes the body of a PUT, so that the same rights and checks apply.

use serde_json::{Value, json};
use tandem_state::config::DynResource;
use utoipa::ToSchema;

use super::{Fields, public_fields};
use crate::config_edge::HostEnv;
use crate::problem::Problem;

/// A JSON merge patch (RFC 7396): the fields to change. `null` resets a field, objects are merged, and lists and
/// destinations are replaced. Example: `{"name": "Reception", "forward": {"busy": null}}`.
#[derive(Debug, ToSchema)]
#[schema(value_type = Object)]
pub struct MergePatch(pub(super) Fields);

impl MergePatch {
    /// The body that results from patching `stored`. It has none of the stored secrets: `Resource::complete` keeps
    /// them, unless they would go to another server.
    pub(super) fn apply_to(self, stored: &DynResource, domain: &str) -> Result<Fields, Problem> {
        let removed = self.0.iter().filter(|(_, value)| value.is_null());
        let blanks = removed.filter_map(|(name, _)| blank_of(stored, domain, name).transpose());
        let blanks = blanks.collect::<Result<Fields, Problem>>()?;
        let merged = |replaces_choice| {
            let mut body = public_fields(stored);
            merge(&mut body, self.0.clone(), replaces_choice);
            body.extend(blanks.clone());
            body
        };
        // A destination such as `{"queue": "sales"}` takes only one key, so a patch with another key replaces it.
        let is_valid = |body: &Fields| (stored.kind().info().from_fields)(body.clone()).is_ok();
        let (plain, replaced) = (merged(false), merged(true));
        Ok(if plain != replaced && !is_valid(&plain) && is_valid(&replaced) { replaced } else { plain })
    }
}

/// With `replaces_choice`, an object of one text gives way to a patch of one text.
fn merge(target: &mut Fields, patch: Fields, replaces_choice: bool) {
    let is_choice = |object: &Fields| object.len() == 1 && object.values().all(Value::is_string);
    for (name, value) in patch {
        match value {
            Value::Null => drop(target.remove(&name)),
            Value::Object(patch) => {
                let mut inner = target.get(&name).and_then(Value::as_object).cloned().unwrap_or_default();
                if replaces_choice && is_choice(&inner) && is_choice(&patch) {
                    inner.clear();
                }
                merge(&mut inner, patch, replaces_choice);
                target.insert(name, Value::Object(inner));
            }
            value => drop(target.insert(name, value)),
        }
    }
}

/// Some fields keep their value when a PUT omits them, and only an empty value resets them. Returns that value with
/// its name, if `name` is such a field.
fn blank_of(stored: &DynResource, domain: &str, name: &str) -> Result<Option<(String, Value)>, Problem> {
    let value_in = |one: &DynResource| one.fields().remove(name);
    let after_put = |given: Option<&Value>| {
        let mut body = public_fields(stored);
        body.remove(name);
        body.extend(given.map(|value| (name.to_owned(), value.clone())));
        let mut one = (stored.kind().info().from_fields)(body).ok()?;
        one.complete(Some(stored), domain, &HostEnv).ok()?;
        Some(value_in(&*one))
    };
    let current = value_in(stored);
    if current.is_none()
        || current == value_in(&*(stored.kind().info().default)())
        || after_put(None).as_ref() != Some(&current)
    {
        return Ok(None);
    }
    let blanks = [json!(""), json!([]), json!({}), json!(false), json!(0), json!("none")];
    let is_alike =
        |blank: &&Value| current.as_ref().map(std::mem::discriminant) == Some(std::mem::discriminant(*blank));
    let resets =
        |blank: &&Value| after_put(Some(*blank)).is_some_and(|now| now.is_none_or(|now| now == **blank));
    match blanks.iter().filter(is_alike).find(resets) {
        Some(blank) => Ok(Some((name.to_owned(), blank.clone()))),
        None => Err(Problem::invalid(name, format!("{name} cannot be removed; give it another value"))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_patch_merges_objects_replaces_lists_and_removes_nulls() {
        let object = |value: Value| value.as_object().cloned().unwrap();
        let mut target = object(json!({"a": 1, "b": {"c": 2, "d": 3}, "e": [1, 2], "f": "text", "g": 4}));
        let patch =
            json!({"a": null, "b": {"c": null, "x": 5}, "e": [3], "f": {"y": 6, "z": null}, "h": null});
        merge(&mut target, object(patch), false);
        assert_eq!(target, object(json!({"b": {"d": 3, "x": 5}, "e": [3], "f": {"y": 6}, "g": 4})));
    }

    #[test]
    fn a_destination_of_another_kind_replaces_the_stored_one() {
        let number: tandem_state::config::Number =
            serde_json::from_value(json!({"number": "800", "to": {"queue": "sales"}})).unwrap();
        let patch = json!({"to": {"mailbox": "101"}}).as_object().cloned().unwrap();
        let body = MergePatch(patch).apply_to(&number, "acme.example").ok().unwrap();
        assert_eq!(body["to"], json!({"mailbox": "101"}));
    }
}
