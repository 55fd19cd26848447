//! Entity tags of resources, and the conditions `If-Match` and `If-None-Match` (RFC 9110 sections 8.8.3 and 13).

use std::fmt;

use axum::http::request::Parts;
use axum::http::{HeaderName, Method, header};
use sha2::{Digest, Sha256};
use tandem_state::config::DynResource;

use crate::problem::Problem;
use crate::token::hex;

/// A request's conditions on the stored version of its resource.
#[derive(Clone)]
pub struct Preconditions {
    if_match: Option<String>,
    if_none_match: Option<String>,
    is_patch: bool,
    /// The same on all nodes. Without it, a tag could be used to test guesses of a resource's PIN or password.
    secret: [u8; 32],
}

impl fmt::Debug for Preconditions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Preconditions").finish_non_exhaustive()
    }
}

impl Preconditions {
    pub fn of(parts: &Parts, secret: [u8; 32]) -> Preconditions {
        let list = |name: HeaderName| {
            // An unreadable line matches no tag.
            let lines = parts.headers.get_all(name).iter().map(|line| line.to_str().unwrap_or_default());
            Some(lines.collect::<Vec<&str>>()).filter(|lines| !lines.is_empty()).map(|lines| lines.join(","))
        };
        let (if_match, if_none_match) = (list(header::IF_MATCH), list(header::IF_NONE_MATCH));
        Preconditions { if_match, if_none_match, is_patch: parts.method == Method::PATCH, secret }
    }

    pub(crate) fn is_patch(&self) -> bool {
        self.is_patch
    }

    /// Whether the write depends on the stored version. A patch always does.
    pub fn is_conditional(&self) -> bool {
        self.is_patch || self.if_match.is_some() || self.if_none_match.is_some()
    }

    /// The tag of a resource. It covers the fields that a client can write, and no statistics or status.
    pub(crate) fn etag(&self, tenant: &str, one: &DynResource) -> String {
        self.tag_of(&serde_json::to_vec(&(tenant, one.fields())).unwrap_or_default())
    }

    fn tag_of(&self, json: &[u8]) -> String {
        let digest = Sha256::new().chain_update(self.secret).chain_update(json).finalize();
        format!("\"{}\"", hex(digest.get(..16).unwrap_or_default()))
    }

    /// Fails with 412 unless the conditions hold for the resource `name`. `current` is its tag, if it exists.
    pub(crate) fn check(&self, name: &str, current: Option<&str>) -> Result<(), Problem> {
        let has = |list: &str, allows_weak: bool| {
            let mut tags = list.split(',').map(str::trim);
            current.is_some()
                && tags.any(|tag| {
                    tag == "*" || Some(tag) == current || (allows_weak && tag.strip_prefix("W/") == current)
                })
        };
        if self.if_match.as_deref().is_some_and(|list| !has(list, false)) {
            let detail = match current {
                Some(_) => {
                    format!("{name} has changed since you read it; read it again, and repeat your change")
                }
                None => format!("{name} does not exist"),
            };
            return Err(Problem::precondition_failed("If-Match", detail));
        }
        if self.if_none_match.as_deref().is_some_and(|list| has(list, true)) {
            return Err(Problem::precondition_failed("If-None-Match", format!("{name} already exists")));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use axum::http::Request;
    use tandem_state::config::Extension;

    use super::*;

    fn with(name: &str, value: &str, secret: u8) -> Preconditions {
        let (parts, ()) = Request::builder().header(name, value).body(()).unwrap().into_parts();
        Preconditions::of(&parts, [secret; 32])
    }

    #[test]
    fn conditions_follow_rfc_9110() {
        // The header, and whether it holds for the tag "a" and for a missing resource.
        let cases = [
            ("if-match", r#""a""#, true, false),
            ("if-match", r#""b", "a""#, true, false),
            ("if-match", "*", true, false),
            ("if-match", r#"W/"a""#, false, false),
            ("if-match", "a", false, false),
            ("if-match", "", false, false),
            ("if-none-match", "*", false, true),
            ("if-none-match", r#"W/"a""#, false, true),
            ("if-none-match", r#""b""#, true, true),
        ];
        for (name, value, if_present, if_missing) in cases {
            let holds = |current| with(name, value, 0).check("it", current).is_ok();
            assert_eq!((holds(Some(r#""a""#)), holds(None)), (if_present, if_missing), "{name}: {value}");
        }
    }

    #[test]
    fn a_tag_cannot_be_computed_without_the_clusters_secret() {
        let tag = |secret| with("if-match", "*", secret).etag("acme", &Extension::default());
        assert_eq!(tag(1), tag(1));
        assert_ne!(tag(1), tag(2));
    }
}
