//! Makes the `field` of a 422 a path into the request's JSON.

use std::error::Error as _;

use axum::Json;
use axum::extract::rejection::JsonRejection;
use axum::response::{IntoResponse, Response};
use serde::de::DeserializeOwned;
use tandem_state::bounds::truncate;
use tandem_state::config::with_example;

use super::Problem;

/// Maximum length of a parser's error or path, in bytes. Both quote the input.
const QUOTED_MAX: usize = 300;

/// Parses JSON. A value that does not match the schema gets 422 with its path.
pub fn parse<T: DeserializeOwned>(json: &[u8]) -> Result<T, Problem> {
    Json::<T>::from_bytes(json).map(|Json(value)| value).map_err(|rejection| refusal(&rejection, json))
}

fn refusal(rejection: &JsonRejection, json: &[u8]) -> Problem {
    let (is_mismatch, cause) = match rejection {
        JsonRejection::JsonDataError(error) => (true, error.source()),
        JsonRejection::JsonSyntaxError(error) => (false, error.source()),
        _ => return Problem::internal(),
    };
    // The cause starts with its path, unless it is at the top level.
    let text = cause.map(ToString::to_string).unwrap_or_default();
    let (path, error) =
        text.split_once(": ").filter(|(path, _)| !path.contains(' ')).unwrap_or(("", text.as_str()));
    let error = truncate(error, QUOTED_MAX);
    // serde_json reports an object with no key or several keys, in place of an enum, as a syntax error.
    if !is_mismatch && serde_json::from_slice::<serde_json::Value>(json).is_ok() {
        return Problem::invalid(
            if path.is_empty() { "body" } else { truncate(path, QUOTED_MAX) },
            "must have exactly one key",
        );
    }
    if !is_mismatch {
        return Problem::bad_request(format!("the request body is not valid JSON: {error}"));
    }
    let missing = error.strip_prefix("missing field `").and_then(|rest| rest.split('`').next());
    let known = path.split('.').take_while(|name| !matches!(*name, "" | "?"));
    let path = known.chain(missing).collect::<Vec<&str>>().join(".");
    Problem::invalid(if path.is_empty() { "body" } else { truncate(&path, QUOTED_MAX) }, with_example(error))
}

/// The path in a field as the state names it: `name` in `extension acme/101 name`.
pub fn path_in(named: &str) -> Option<&str> {
    let (resource, path) = named.rsplit_once(' ')?;
    let is_path = path.chars().all(|c| c.is_ascii_alphanumeric() || "_.[]".contains(c));
    (is_path && resource.contains(' ')).then_some(path)
}

/// Takes the resource's name out of the field, in the response to a request whose body is that resource.
pub(crate) fn without_resource(response: Response) -> Response {
    let located = response.extensions().get::<Problem>().and_then(|problem| {
        let path = path_in(problem.field.as_deref()?)?;
        Some(problem.clone().at_path(path.to_owned()))
    });
    located.map_or(response, IntoResponse::into_response)
}
