//! HTTP digest authentication with MD5 (RFC 2617), and basic authentication (RFC 7617), as desk phones use them.

use std::net::IpAddr;

use axum::http::{Method, StatusCode, Uri, header};
use axum::response::{AppendHeaders, IntoResponse, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use md5::{Digest as _, Md5};
use subtle::ConstantTimeEq as _;
use tandem_api_core::token::hex;
use tandem_cluster::Cluster;
use tandem_state::ClusterTime;
use tandem_state::config::OldProvisioning;

const REALM: &str = "provisioning";
const NONCE_MS: u64 = 5 * 60_000;

/// The result of checking an `Authorization` header.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Login {
    Right,
    Wrong,
    /// The nonce has expired, or was issued to another network.
    Stale,
}

/// The sender of a request.
pub(super) struct Client<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) from: IpAddr,
    pub(super) now: ClusterTime,
}

impl Client<'_> {
    /// A 401 that offers digest first.
    pub(super) fn challenge(&self, is_stale: bool) -> Response {
        let (nonce, stale) = (self.nonce(self.now.0), if is_stale { ", stale=true" } else { "" });
        let offered = [
            format!("Digest realm=\"{REALM}\", qop=\"auth\", nonce=\"{nonce}\", algorithm=MD5{stale}"),
            format!("Basic realm=\"{REALM}\""),
        ];
        (StatusCode::UNAUTHORIZED, AppendHeaders(offered.map(|one| (header::WWW_AUTHENTICATE, one))))
            .into_response()
    }

    /// Any node can verify a nonce.
    fn nonce(&self, issued_ms: u64) -> String {
        let key = self.cluster.derived_key(&format!("provisioning nonce for {} at {issued_ms}", self.from));
        format!("{issued_ms}-{}", hex(key.get(..16).unwrap_or_default()))
    }

    fn is_fresh(&self, nonce: &str) -> bool {
        let issued_ms = nonce.split('-').next().and_then(|time| time.parse::<u64>().ok());
        issued_ms.is_some_and(|ms| self.now.0.abs_diff(ms) <= NONCE_MS && is_same(&self.nonce(ms), nonce))
    }

    /// Without an `expected` login, the result is that of a wrong password.
    pub(super) fn verify(
        &self,
        authorization: &str,
        request: (&Method, &Uri),
        expected: Option<&OldProvisioning>,
    ) -> Login {
        let (scheme, rest) = authorization.split_once(' ').unwrap_or_default();
        let is_right = if scheme.eq_ignore_ascii_case("digest") {
            if !self.is_fresh(parameter(rest, "nonce")) {
                return Login::Stale;
            }
            expected.is_some_and(|login| is_right_digest(rest, request, login))
        } else {
            let given = STANDARD.decode(rest.trim()).ok().filter(|_| scheme.eq_ignore_ascii_case("basic"));
            expected.zip(given).is_some_and(|(login, given)| {
                given.ct_eq(format!("{}:{}", login.username, login.password.0).as_bytes()).into()
            })
        };
        if is_right { Login::Right } else { Login::Wrong }
    }
}

fn is_right_digest(fields: &str, (method, uri): (&Method, &Uri), login: &OldProvisioning) -> bool {
    let md5 = |parts: &[&str]| hex(&Md5::digest(parts.join(":").as_bytes()));
    let [nonce, nc, cnonce, qop, signed] =
        ["nonce", "nc", "cnonce", "qop", "uri"].map(|name| parameter(fields, name));
    let ha1 = md5(&[login.username.as_str(), REALM, login.password.0.as_str()]);
    let ha2 = md5(&[method.as_str(), signed]);
    let expected = match qop {
        "" => md5(&[ha1.as_str(), nonce, ha2.as_str()]),
        _ => md5(&[ha1.as_str(), nonce, nc, cnonce, qop, ha2.as_str()]),
    };
    // Some clients sign the absolute URL, and some leave out the query.
    let targets = [uri.path(), uri.path_and_query().map_or(uri.path(), |target| target.as_str())];
    targets.iter().any(|target| signed.ends_with(target))
        && is_same(&expected, &parameter(fields, "response").to_ascii_lowercase())
}

fn is_same(one: &str, other: &str) -> bool {
    one.as_bytes().ct_eq(other.as_bytes()).into()
}

/// The value of a parameter without its quotes, or an empty string.
fn parameter<'a>(fields: &'a str, name: &str) -> &'a str {
    let mut is_quoted = false;
    let pairs = fields.split(|c: char| {
        is_quoted ^= c == '"';
        c == ',' && !is_quoted
    });
    let mut pairs = pairs.filter_map(|pair| pair.split_once('='));
    pairs
        .find(|(key, _)| key.trim().eq_ignore_ascii_case(name))
        .map_or("", |(_, value)| value.trim().trim_matches('"'))
}
