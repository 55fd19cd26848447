//! Extractors for query strings and path parameters, which reject invalid input with problem details.

use axum::extract::FromRequestParts;
use axum::http::Uri;
use axum::http::request::Parts;
use serde::de::DeserializeOwned;

use crate::api::Api;
use crate::problem::Problem;

/// Like axum's `Query`, but rejects with a 400 problem.
#[derive(Debug)]
pub(crate) struct Query<T>(pub(crate) T);

/// Like axum's `Path`, but rejects with a 404 problem.
#[derive(Debug)]
pub(crate) struct Path<T>(pub(crate) T);

pub(crate) fn parse<T: DeserializeOwned>(parts: &Parts) -> Result<T, Problem> {
    parse_uri(&parts.uri)
}

pub(crate) fn parse_uri<T: DeserializeOwned>(uri: &Uri) -> Result<T, Problem> {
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
