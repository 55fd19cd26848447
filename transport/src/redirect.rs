//! The policy for HTTP redirects.
//!
//! After 301, 302 or 303 a client repeats a POST as a GET without its body. If the new location answered 200, the
//! sender would take its data for delivered. So a request that carries data follows only 307 and 308.

use reqwest::redirect::Policy;
use reqwest::{Response, StatusCode, Url, header};

const HOPS_MAX: usize = 5;

/// The redirects that a client follows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Follow {
    Nothing,
    /// Only those that keep method and body: 307 and 308.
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
        let is_followed = follow == Follow::All || (follow == Follow::SameRequest && keeps_request);
        let is_wanted = is_followed && attempt.previous().len() <= HOPS_MAX;
        if is_wanted && is_safe && allowed(attempt.url()) { attempt.follow() } else { attempt.stop() }
    })
}

/// The target of a redirect that was not followed, without credentials and query.
pub fn location(response: &Response) -> Option<String> {
    let location = response.headers().get(header::LOCATION).filter(|_| response.status().is_redirection())?;
    let url = response.url().join(location.to_str().ok()?).ok()?;
    Some(format!("{}{}", url.origin().ascii_serialization(), url.path()))
}
