//! A restored copy at a member's address takes no change, because the sender takes it for the original.

use axum::http::request::Parts;

use crate::api::Api;
use crate::problem::Problem;

/// An operator needs these to sign in, to look after the copy's nodes, and to put it into service.
const OPEN_PATHS: [&str; 2] = ["/v1/cluster", "/v1/session"];

pub(crate) fn check(api: &Api, request: &Parts) -> Result<(), Problem> {
    let is_open = || OPEN_PATHS.iter().any(|open| request.uri.path().starts_with(open));
    if request.method.is_safe() || !api.cluster.is_in_place_of_member() || is_open() {
        return Ok(());
    }
    Err(Problem::unavailable(
        "this cluster is a restored copy that has found its original running, and takes no change: use the \
         original, or stop it and run `tandem cluster drill --end`",
    ))
}
