//! The policy for HTTP redirects.
//!
//! After 301, 302 or 303 a client repeats a POST as a GET without its body. If the new location answered 200, the
//! sender would take its data for delivered. So a request that carries data follows only 307 and 308. It also
//! stays within its origin, because its headers and its body can hold secrets.

use reqwest::redirect::Policy;
use reqwest::{Response, StatusCode, Url, header};

const HOPS_MAX: usize = 5;

/// The redirects that a client follows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Follow {
    Nothing,
    /// Only those that keep method, body and server: 307 and 308 within the origin.
    SameRequest,
    /// All redirects, for clients that only read.
    All,
}

/// Follows up to five redirects to locations that are `allowed`, and never from HTTPS to HTTP. Any other redirect is
/// the request's response.
pub fn policy(follow: Follow, allowed: impl Fn(&Url) -> bool + Send + Sync + 'static) -> Policy {
    Policy::custom(move |attempt| {
        let keeps_request =
            matches!(attempt.status(), StatusCode::TEMPORARY_REDIRECT | StatusCode::PERMANENT_REDIRECT);
        let was_secure = attempt.previous().iter().any(|url| url.scheme() == "https");
        let is_safe = attempt.url().scheme() == "https" || !was_secure;
        let stays = attempt.previous().last().is_some_and(|from| is_same_server(from, attempt.url()));
        let is_followed = follow == Follow::All || (follow == Follow::SameRequest && keeps_request && stays);
        let is_wanted = is_followed && attempt.previous().len() <= HOPS_MAX;
        if is_wanted && is_safe && allowed(attempt.url()) { attempt.follow() } else { attempt.stop() }
    })
}

/// The same origin, or a step from HTTP to HTTPS on one host's default ports.
fn is_same_server(from: &Url, to: &Url) -> bool {
    let has_default_ports = from.port().is_none() && to.port().is_none();
    from.origin() == to.origin() || (from.host() == to.host() && has_default_ports && to.scheme() == "https")
}

/// The target of a redirect that was not followed, without credentials and query.
pub fn location(response: &Response) -> Option<String> {
    let location = response.headers().get(header::LOCATION).filter(|_| response.status().is_redirection())?;
    let url = response.url().join(location.to_str().ok()?).ok()?;
    Some(format!("{}{}", url.origin().ascii_serialization(), url.path()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_its_origin_and_the_https_port_of_its_host() {
        let from = Url::parse("http://crm.example/a").unwrap();
        let stays = |to: &str| is_same_server(&from, &Url::parse(to).unwrap());
        assert_eq!(["http://crm.example:80/b", "https://crm.example/a"].map(stays), [true; 2]);
        let others = ["https://www.crm.example/a", "http://crm.example:81/a", "https://crm.example:8443/a"];
        assert_eq!(others.map(stays), [false; 3]);
    }
}
