//! Builds the HTTP request of a step, and takes the variables from its response.

use std::collections::BTreeMap;

use reqwest::{Method, RequestBuilder};
use serde_json::Value;
use tandem_state::bounds::truncate;
use tandem_state::crm::{CrmMethod, CrmRequest};

use super::placeholders::{FillError, fill, fill_json, fill_path, percent_encode};
use super::{Connection, Variables, json_path, number, value};
use crate::{Egress, RemoteError};

/// The most bytes of a value from a response.
const VALUE_BYTES_MAX: usize = 8 * 1024;

pub(super) fn is_due(step: &CrmRequest, variables: &Variables) -> bool {
    let is_set = |name: &String| !value(variables, name).is_empty();
    step.when.iter().all(is_set) && !step.unless.iter().any(is_set)
}

pub(super) fn build(
    egress: &Egress,
    connection: &Connection,
    step: &CrmRequest,
    variables: &Variables,
) -> Result<RequestBuilder, RemoteError> {
    let method = match step.method {
        CrmMethod::Get => Method::GET,
        CrmMethod::Post => Method::POST,
        CrmMethod::Put => Method::PUT,
        CrmMethod::Patch => Method::PATCH,
    };
    let mut request = egress.request(connection.tenant, method, &url(connection.url(), step, variables)?)?;
    let mut headers = BTreeMap::from([("accept".to_owned(), "application/json".to_owned())]);
    if let Some((kind, body)) = body(step, variables)? {
        headers.insert("content-type".to_owned(), kind.to_owned());
        request = request.body(body);
    }
    for (name, text) in filled(&step.headers, variables)? {
        headers.insert(name.to_ascii_lowercase(), text.replace(char::is_control, " "));
    }
    Ok(headers.into_iter().fold(request, |request, (name, text)| request.header(name, text)))
}

fn url(base: &str, step: &CrmRequest, variables: &Variables) -> Result<String, FillError> {
    let base = if step.path.starts_with('/') { base } else { "" };
    let (path, query) = (fill_path(&step.path, variables)?, encoded(&step.query, variables)?);
    let separator = if path.contains('?') { '&' } else { '?' };
    Ok(if query.is_empty() { format!("{base}{path}") } else { format!("{base}{path}{separator}{query}") })
}

/// The media type and the text of the body.
fn body(step: &CrmRequest, variables: &Variables) -> Result<Option<(&'static str, String)>, FillError> {
    if !step.form.is_empty() {
        return Ok(Some(("application/x-www-form-urlencoded", encoded(&step.form, variables)?)));
    }
    let json = fill_json(&step.json.value(), variables)?.filter(|json| !json.is_null());
    Ok(json.map(|json| ("application/json", json.to_string())))
}

fn encoded(fields: &BTreeMap<String, String>, variables: &Variables) -> Result<String, FillError> {
    let pair =
        |(name, text): (String, String)| format!("{}={}", percent_encode(&name), percent_encode(&text));
    Ok(filled(fields, variables)?.into_iter().map(pair).collect::<Vec<_>>().join("&"))
}

/// Fills each text of a map, and drops the empty ones.
pub(super) fn filled(
    texts: &BTreeMap<String, String>,
    variables: &Variables,
) -> Result<Variables, FillError> {
    let mut filled = Variables::new();
    for (name, text) in texts {
        filled.extend(Some((name.clone(), fill(text, variables)?)).filter(|(_, text)| !text.is_empty()));
    }
    Ok(filled)
}

/// Sets the variables of `read`. Those that the response lacks keep their values.
pub(super) fn read(
    step: &CrmRequest,
    response: &Value,
    variables: &mut Variables,
) -> Result<(), RemoteError> {
    let Some(record) = record(step, response, value(variables, "number"))? else { return Ok(()) };
    for (name, path) in &step.read {
        if let Some(text) = json_path::texts(record, path).next() {
            variables.insert(name.clone(), truncate(&text, VALUE_BYTES_MAX).to_owned());
        }
    }
    Ok(())
}

fn record<'a>(
    step: &CrmRequest,
    response: &'a Value,
    number: &str,
) -> Result<Option<&'a Value>, RemoteError> {
    let has_number = |record: &&Value| {
        let mut phones = step.phones.iter().flat_map(|path| json_path::texts(record, path));
        step.phones.is_empty() || phones.any(|stored| number::is_same(&stored, number))
    };
    if step.records.is_empty() {
        return Ok(Some(response).filter(has_number));
    }
    let list = json_path::select(response, &step.records).into_iter().find_map(Value::as_array);
    let missing = || format!("the response has no list at `{}`; check the CRM's URL", step.records);
    Ok(list.ok_or_else(missing)?.iter().find(has_number))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn caller() -> Variables {
        number::variables("+442079460321", None)
    }

    #[test]
    fn a_query_is_encoded_and_leaves_out_empty_values() {
        let step = json!({"path": "/c/{{number}}", "query": {"f[a]": "x&y={{number}}", "none": "{{id}}"}});
        let url = url("https://crm.example/a", &serde_json::from_value(step).unwrap(), &caller());
        assert_eq!(url.unwrap(), "https://crm.example/a/c/%2B442079460321?f%5Ba%5D=x%26y%3D%2B442079460321");
    }

    #[test]
    fn false_hits_of_a_loose_search_are_passed_over() {
        let step = json!({"records": "list", "phones": ["phone", "more.*"], "read": {"name": "name"}});
        let step: CrmRequest = serde_json::from_value(step).unwrap();
        let name = |response| {
            let mut variables = caller();
            read(&step, &response, &mut variables).map(|()| value(&variables, "name").to_owned())
        };
        let other = json!({"name": "Other", "phone": "+1 207 946 0321"});
        assert_eq!(
            name(json!({"list": [other, {"name": "Dana", "more": ["1", "020 7946 0321"]}]})).unwrap(),
            "Dana"
        );
        assert_eq!(name(json!({"list": [other]})).unwrap(), "");
        assert!(name(json!({"list": "garbage"})).is_err());
    }
}
