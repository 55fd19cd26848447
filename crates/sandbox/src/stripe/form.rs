//! Stripe's form encoding, in which `a[b][0]=c` is a nested value.

use serde_json::{Map, Value, json};

use super::account::Error;

const INTEGERS: [&str; 4] = ["amount", "unit_amount", "quantity", "limit"];
const BOOLEANS: [&str; 2] = ["off_session", "confirm"];

/// A form or query as typed JSON.
pub(super) fn parse(encoded: &str) -> Value {
    let mut form = json!({});
    let url = reqwest::Url::parse(&format!("http://localhost/?{encoded}"));
    for (name, value) in url.iter().flat_map(reqwest::Url::query_pairs) {
        let path: Vec<&str> = name.split('[').map(|part| part.trim_end_matches(']')).collect();
        insert(&mut form, &path, typed(path.last().copied().unwrap_or_default(), &value));
    }
    form
}

fn typed(name: &str, value: &str) -> Value {
    match (value.parse::<i64>(), value.parse::<bool>()) {
        (Ok(number), _) if INTEGERS.contains(&name) => number.into(),
        (_, Ok(flag)) if BOOLEANS.contains(&name) => flag.into(),
        _ => value.into(),
    }
}

fn insert(target: &mut Value, path: &[&str], value: Value) {
    let Some((name, rest)) = path.split_first() else {
        *target = value;
        return;
    };
    let index = name.parse::<usize>().ok();
    if target.is_null() {
        *target = if index.is_some() { json!([]) } else { json!({}) };
    }
    let child = match (target, index) {
        (Value::Array(items), Some(index)) => {
            items.extend((index == items.len()).then_some(Value::Null));
            items.get_mut(index)
        }
        (Value::Object(fields), _) => Some(fields.entry(*name).or_insert(Value::Null)),
        _ => None,
    };
    if let Some(child) = child {
        insert(child, rest, value);
    }
}

/// Refuses a form that lacks a required field or has an unknown one.
pub(super) fn check(form: &Value, required: &[&str], optional: &[&str]) -> Result<(), Error> {
    if let Some(name) = required.iter().find(|name| form.get(**name).is_none_or(|value| value == "")) {
        return Err(Error::invalid("parameter_missing", &format!("Missing required param: {name}.")));
    }
    let mut names = form.as_object().into_iter().flat_map(Map::keys).map(String::as_str);
    match names.find(|name| !required.contains(name) && !optional.contains(name)) {
        Some(name) => {
            Err(Error::invalid("parameter_unknown", &format!("Received unknown parameter: {name}")))
        }
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nested_names_become_objects_and_lists() {
        let form =
            parse("items%5B0%5D%5Bquantity%5D=1&items[0][name]=A+%26+B&metadata[id]=7&off_session=true");
        let items = json!([{"quantity": 1, "name": "A & B"}]);
        assert_eq!(form, json!({"items": items, "metadata": {"id": "7"}, "off_session": true}));
    }
}
