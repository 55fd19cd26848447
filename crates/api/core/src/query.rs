//! Extractors for query strings and path parameters, which reject invalid input with problem details.

use axum::extract::FromRequestParts;
use axum::http::Uri;
use axum::http::request::Parts;
use jiff::tz::TimeZone;
use serde::de::DeserializeOwned;
use tandem_state::ClusterTime;

use crate::api::Api;
use crate::problem::Problem;
use crate::time::parse_rfc3339;

/// Like axum's `Query`, but rejects with a 400 problem.
#[derive(Debug)]
pub struct Query<T>(pub T);

/// Like axum's `Path`, but rejects with a 404 problem.
#[derive(Debug)]
pub struct Path<T>(pub T);

pub fn parse<T: DeserializeOwned>(parts: &Parts) -> Result<T, Problem> {
    parse_uri(&parts.uri)
}

pub fn parse_uri<T: DeserializeOwned>(uri: &Uri) -> Result<T, Problem> {
    let query = axum::extract::Query::<T>::try_from_uri(uri);
    query.map(|query| query.0).map_err(|rejection| Problem::bad_request(rejection.body_text()))
}

impl<T: DeserializeOwned> FromRequestParts<Api> for Query<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _api: &Api) -> Result<Self, Problem> {
        parse(parts).map(Query)
    }
}

impl<T: DeserializeOwned + Send> FromRequestParts<Api> for Path<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        let path = axum::extract::Path::<T>::from_request_parts(parts, api).await;
        path.map(|path| Path(path.0)).map_err(|rejection| Problem::not_found(rejection.body_text()))
    }
}

/// Parses an optional RFC 3339 query parameter.
pub fn parse_time(name: &str, text: Option<&str>) -> Result<Option<ClusterTime>, Problem> {
    let Some(text) = text else { return Ok(None) };
    let time = parse_rfc3339(text);
    let wrong = || Problem::bad_parameter(name, "expected an RFC 3339 time such as 2026-11-22T13:00:00Z");
    time.map(Some).ok_or_else(wrong)
}

pub fn time_zone(name: Option<&str>) -> Result<TimeZone, Problem> {
    let unknown = |_| Problem::bad_parameter("timezone", "expected an IANA time zone such as Europe/London");
    name.map_or(Ok(TimeZone::UTC), |name| TimeZone::get(name).map_err(unknown))
}
