//! A node's HTTP client, with SSRF protection. Tenants supply URLs, which must not reach the provider's internal
//! network, so the client connects for them only to resolved addresses that pass a check.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use reqwest::{Client, Method, RequestBuilder, Url};

use crate::dns::last_known;
use crate::outside;
use crate::redirect::{self, Follow};

/// The addresses that a request may reach, and the redirects that it follows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Policy {
    /// A URL that the provider configured: any address. Only 307 and 308 within the origin are followed.
    Provider,
    /// A URL that a tenant configured: public or allowed addresses, and the same redirects.
    Tenant,
    /// A tenant's calendar: public or allowed addresses, and any redirect to them.
    Calendar,
    /// A URL from a message, such as a STIR certificate's: public or allowed addresses, and no redirect.
    Untrusted,
    /// The provider's S3 bucket: any address, no redirect, and HTTP/1.1.
    Bucket,
}

/// The HTTP client. Clones share its connections. The default allows tenants no private address.
#[derive(Clone, Default)]
pub struct HttpClient {
    filter: SsrfFilter,
    /// Each policy has its own connections, so that a tenant's request never uses one that the provider has opened.
    pools: Arc<[OnceLock<Result<Client, HttpClientError>>; 5]>,
}

/// The text of a timeout.
pub const TIMED_OUT: &str = "the request timed out";

/// The reason why a request failed.
#[derive(Debug, Clone, thiserror::Error)]
pub enum HttpClientError {
    /// The URL is malformed or has no host.
    #[error("the URL is invalid or has no host")]
    Url,
    /// The host has only non-public addresses, and none is allowed.
    #[error("the server has a private address; use a public URL, or ask your provider to allow the address")]
    PrivateAddress,
    /// The connection failed, timed out or was interrupted.
    #[error("{0}")]
    Connection(String),
    /// The response status is not 2xx.
    #[error("the server responded with HTTP {0}")]
    Status(u16),
    /// The response body is malformed or too large.
    #[error("the response is malformed or too large")]
    InvalidResponse,
    /// A calendar exceeds the size limit.
    #[error("the calendar exceeds {CALENDAR_MAX_MIB} MiB; use its CalDAV address, or remove old events")]
    CalendarTooLarge,
}

impl From<outside::Closed> for HttpClientError {
    fn from(closed: outside::Closed) -> HttpClientError {
        HttpClientError::Connection(closed.to_string())
    }
}

const CALENDAR_MAX_MIB: usize = 32;
/// Some servers and web application firewalls refuse a request without `User-Agent`.
const USER_AGENT: &str = concat!("Tandem/", env!("CARGO_PKG_VERSION"));
/// Outlook serves a published calendar only to an agent that names a current browser.
const OUTLOOK_AGENT: &str = concat!("Mozilla/5.0 (Linux) Chrome/139 Tandem/", env!("CARGO_PKG_VERSION"));

impl HttpClient {
    /// `allow_private` grants tenants exceptions for non-public addresses.
    pub fn new(allow_private: impl Fn(IpAddr) -> bool + Send + Sync + 'static) -> HttpClient {
        let filter = SsrfFilter { allows_private: Arc::new(allow_private), is_providers: false };
        HttpClient { filter, pools: Arc::default() }
    }

    /// The connections of a policy. The first use blocks for a moment, because it loads the system's CA certificates.
    pub fn pool(&self, policy: Policy) -> Result<&Client, HttpClientError> {
        if policy != Policy::Bucket {
            outside::check()?;
        }
        let [provider, tenant, calendar, untrusted, bucket] = &*self.pools;
        let (pool, follow) = match policy {
            Policy::Provider => (provider, Follow::SameRequest),
            Policy::Tenant => (tenant, Follow::SameRequest),
            Policy::Calendar => (calendar, Follow::All),
            Policy::Untrusted => (untrusted, Follow::Nothing),
            Policy::Bucket => (bucket, Follow::Nothing),
        };
        pool.get_or_init(|| client(&self.filter(policy), follow, policy)).as_ref().map_err(Clone::clone)
    }

    fn filter(&self, policy: Policy) -> SsrfFilter {
        match policy {
            Policy::Provider | Policy::Bucket => {
                SsrfFilter { allows_private: Arc::new(|_| true), is_providers: true }
            }
            Policy::Tenant | Policy::Calendar | Policy::Untrusted => self.filter.clone(),
        }
    }

    /// Starts a request.
    pub fn request(
        &self,
        policy: Policy,
        method: Method,
        url: &str,
    ) -> Result<RequestBuilder, HttpClientError> {
        let url = Url::parse(url).ok().filter(Url::has_host).ok_or(HttpClientError::Url)?;
        if !self.filter(policy).allows_url(&url) {
            return Err(HttpClientError::PrivateAddress);
        }
        Ok(self.pool(policy)?.request(method, url))
    }

    /// Connects to the first allowed address of a host that accepts the connection.
    pub async fn connect(
        &self,
        policy: Policy,
        host: &str,
        port: u16,
    ) -> Result<tokio::net::TcpStream, HttpClientError> {
        outside::check()?;
        let failed = |error: std::io::Error| connection_error(&error);
        let allowed =
            self.filter(policy).lookup(host.trim_matches(['[', ']']), port).await.map_err(failed)?;
        if allowed.is_empty() {
            return Err(HttpClientError::PrivateAddress);
        }
        let stream = tokio::net::TcpStream::connect(allowed.as_slice()).await.map_err(failed)?;
        stream.set_nodelay(true).map_err(failed)?;
        Ok(stream)
    }

    /// Fetches a calendar, with HTTP Basic authentication if `auth` is set. With a `query`, sends a CalDAV REPORT (RFC
    /// 4791 section 7.8).
    pub async fn calendar(
        &self,
        url: &str,
        auth: Option<(&str, &str)>,
        query: Option<String>,
        timeout: Duration,
    ) -> Result<String, HttpClientError> {
        let method = if query.is_some() { "REPORT" } else { "GET" };
        let method = Method::from_bytes(method.as_bytes()).map_err(|_| HttpClientError::Url)?;
        let mut request = self.request(Policy::Calendar, method, url)?.timeout(timeout);
        if url.contains("/owa/calendar/") {
            request = request.header("User-Agent", OUTLOOK_AGENT);
        }
        if let Some((user, password)) = auth {
            request = request.basic_auth(user, Some(password));
        }
        if let Some(query) = query {
            request = request
                .header("Depth", "1")
                .header("Content-Type", "application/xml; charset=utf-8")
                .body(query);
        }
        match read(request, CALENDAR_MAX_MIB * 1024 * 1024).await {
            // Titles may be in a legacy encoding, or folded inside a character. Dates and rules are ASCII.
            Ok(body) => Ok(String::from_utf8_lossy(&body).into_owned()),
            Err(HttpClientError::InvalidResponse) => Err(HttpClientError::CalendarTooLarge),
            Err(error) => Err(error),
        }
    }
}

/// Each hop of a redirect passes the same checks as the first URL.
fn client(filter: &SsrfFilter, follow: Follow, policy: Policy) -> Result<Client, HttpClientError> {
    // Fails only if the same provider is already installed.
    let _ = rustls::crypto::ring::default_provider().install_default();
    let builder = || {
        let hops = filter.clone();
        let redirects = redirect::policy(follow, move |url| hops.allows_url(url));
        let builder = Client::builder().no_proxy().user_agent(USER_AGENT);
        let builder = builder.redirect(redirects).dns_resolver(Arc::new(filter.clone()));
        if policy == Policy::Bucket { builder.http1_only() } else { builder }
    };
    // A host without CA certificates can still use plain HTTP.
    builder().build().or_else(|_| builder().tls_certs_only([]).build()).map_err(|error| root_cause(&error))
}

async fn read(request: RequestBuilder, len_max: usize) -> Result<Vec<u8>, HttpClientError> {
    let mut response = request.send().await.map_err(|error| root_cause(&error))?;
    if !response.status().is_success() {
        return Err(HttpClientError::Status(response.status().as_u16()));
    }
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(|error| root_cause(&error))? {
        body.extend_from_slice(&chunk);
        if body.len() > len_max {
            return Err(HttpClientError::InvalidResponse);
        }
    }
    Ok(body)
}

/// Converts an error to its root cause, which does not include the URL.
pub fn root_cause(error: &reqwest::Error) -> HttpClientError {
    let mut cause: &dyn std::error::Error = error;
    while let Some(deeper) = cause.source() {
        cause = deeper;
    }
    match cause.downcast_ref::<PrivateAddressError>() {
        Some(_) => HttpClientError::PrivateAddress,
        None if error.is_timeout() => HttpClientError::Connection(TIMED_OUT.to_owned()),
        None => connection_error(cause),
    }
}

/// Tenants read the text, so it omits the number of a system error.
fn connection_error(cause: &dyn std::error::Error) -> HttpClientError {
    let text = cause.to_string();
    // rustls reports this when a plain response arrives in place of the handshake.
    if text.contains("InvalidContentType") {
        return HttpClientError::Connection("the server does not use TLS on this port".to_owned());
    }
    HttpClientError::Connection(text.split(" (os error ").next().unwrap_or_default().to_owned())
}

#[derive(Clone)]
struct SsrfFilter {
    allows_private: Arc<dyn Fn(IpAddr) -> bool + Send + Sync>,
    /// The provider has configured the names, so their last known addresses are kept.
    is_providers: bool,
}

impl Default for SsrfFilter {
    fn default() -> SsrfFilter {
        SsrfFilter { allows_private: Arc::new(|_| false), is_providers: false }
    }
}

#[derive(Debug, thiserror::Error)]
#[error("the host has only private addresses")]
struct PrivateAddressError;

impl SsrfFilter {
    fn allows(&self, address: IpAddr) -> bool {
        let address = address.to_canonical();
        is_public(address) || (self.allows_private)(address)
    }

    /// The allowed addresses of a host.
    async fn lookup(&self, host: &str, port: u16) -> std::io::Result<Vec<SocketAddr>> {
        let found: Vec<IpAddr> = match self.is_providers {
            true => last_known::lookup(host).await?.addresses,
            false => tokio::net::lookup_host((host, port)).await?.map(|found| found.ip()).collect(),
        };
        Ok(found.into_iter().filter(|ip| self.allows(*ip)).map(|ip| SocketAddr::new(ip, port)).collect())
    }

    /// Checks an IP literal. Names are checked when they are resolved.
    fn allows_url(&self, url: &Url) -> bool {
        let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
        host.parse().ok().is_none_or(|address| self.allows(address))
    }
}

impl Resolve for SsrfFilter {
    fn resolve(&self, name: Name) -> Resolving {
        let filter = self.clone();
        Box::pin(async move {
            let allowed = filter.lookup(name.as_str(), 0).await?;
            if allowed.is_empty() {
                Err(PrivateAddressError.into())
            } else {
                Ok(Box::new(allowed.into_iter()) as Addrs)
            }
        })
    }
}

/// Whether an address is globally routable (RFC 6890). NAT64 and 6to4 addresses are judged by their embedded IPv4
/// address.
pub fn is_public(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => is_public_v4(address),
        IpAddr::V6(address) => {
            let embedded = |high: u16, low: u16| {
                let ([a, b], [c, d]) = (high.to_be_bytes(), low.to_be_bytes());
                is_public_v4(Ipv4Addr::new(a, b, c, d))
            };
            match address.segments() {
                [0x64, 0xff9b, 0, 0, 0, 0, high, low] => embedded(high, low),
                [0x2002, high, low, ..] => embedded(high, low),
                // Teredo, which obscures its destination, and the documentation prefix.
                [0x2001, 0 | 0xdb8, ..] => false,
                _ => is_unicast(address),
            }
        }
    }
}

/// Whether the address is in the allocated global unicast range (RFC 4291 section 2.4).
fn is_unicast(address: Ipv6Addr) -> bool {
    address.segments()[0] & 0xe000 == 0x2000
}

/// Azure's host service. It lies in a public range, but each virtual machine reaches its own host there.
const AZURE_HOST: Ipv4Addr = Ipv4Addr::new(168, 63, 129, 16);

fn is_public_v4(address: Ipv4Addr) -> bool {
    let shared = |[a, b, c, _]: [u8; 4]| match (a, b) {
        (0, _) | (192, 0) => a == 0 || c == 0,
        (100, 64..=127) | (198, 18 | 19) => true,
        _ => a >= 224,
    };
    !(address.is_private()
        || address.is_loopback()
        || address.is_link_local()
        || address.is_documentation()
        || address == AZURE_HOST
        || shared(address.octets()))
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    async fn post(web: &HttpClient, url: &str, timeout: Duration) -> Result<Value, HttpClientError> {
        let request = web.request(Policy::Tenant, Method::POST, url)?.json(&Value::Null).timeout(timeout);
        serde_json::from_slice(&read(request, 1024).await?).map_err(|_| HttpClientError::InvalidResponse)
    }

    #[test]
    fn a_system_error_is_shown_without_its_number() {
        let error = std::io::Error::from_raw_os_error(2);
        assert_eq!(connection_error(&error).to_string(), "No such file or directory");
    }

    #[test]
    fn only_globally_routable_addresses_are_public() {
        for public in [
            "8.8.8.8",
            "192.0.1.1",
            "168.63.129.17",
            "100.63.0.1",
            "100.128.0.1",
            "2a00:1450::1",
            "64:ff9b::808:808",
            "2002:808:808::1",
        ] {
            assert!(is_public(public.parse().unwrap()), "{public}");
        }
        for inside in [
            "127.0.0.1",
            "10.1.2.3",
            "172.16.0.1",
            "192.168.1.1",
            "169.254.169.254",
            "168.63.129.16",
            "64:ff9b::a83f:8110",
            "100.64.0.1",
            "0.0.0.0",
            "192.0.0.1",
            "192.0.2.1",
            "198.18.0.1",
            "224.0.0.1",
            "255.255.255.255",
            "::1",
            "::",
            "fe80::1",
            "fd00::1",
            "ff02::1",
            "2001:db8::1",
            "2001::1",
            "64:ff9b::a00:1",
            "2002:7f00:1::1",
        ] {
            assert!(!is_public(inside.parse().unwrap()), "{inside}");
        }
        let filter = SsrfFilter::default();
        assert!(!filter.allows("::ffff:127.0.0.1".parse().unwrap()));
    }

    #[tokio::test]
    async fn a_host_with_a_private_address_is_rejected_before_connecting() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        listener.set_nonblocking(true).unwrap();
        let port = listener.local_addr().unwrap().port();
        let web = HttpClient::new(|_| false);
        for host in ["localhost", "127.0.0.1", "[::ffff:127.0.0.1]", "2130706433", "0x7f.1"] {
            let url = format!("http://{host}:{port}/");
            let result = post(&web, &url, Duration::from_secs(5)).await;
            assert!(
                matches!(result, Err(HttpClientError::PrivateAddress)),
                "{host} must be rejected as private"
            );
        }
        assert!(listener.accept().is_err(), "no connection was attempted");
    }

    #[tokio::test]
    async fn only_the_providers_policies_reach_a_private_address() {
        let (web, base) = (HttpClient::default(), redirecting_server("127.0.0.1"));
        let url = format!("{}/end", base.replace("127.0.0.1", "localhost"));
        for policy in [Policy::Provider, Policy::Bucket, Policy::Tenant, Policy::Calendar, Policy::Untrusted]
        {
            let result = read(web.request(policy, Method::GET, &url).unwrap().timeout(TIMEOUT), 1024).await;
            match policy {
                Policy::Provider | Policy::Bucket => assert!(result.is_ok(), "{policy:?}"),
                _ => assert!(matches!(result, Err(HttpClientError::PrivateAddress)), "{policy:?}"),
            }
        }
    }

    /// Redirects `/STATUS/URL` to that URL with that status. Answers any other path with the method, as JSON.
    fn redirecting_server(host: &str) -> String {
        use std::io::{Read, Write};
        let listener = std::net::TcpListener::bind((host, 0)).unwrap();
        let base = format!("http://{}", listener.local_addr().unwrap());
        std::thread::spawn(move || {
            for mut stream in listener.incoming().map_while(Result::ok) {
                let mut request = [0; 4096];
                let length = stream.read(&mut request).unwrap();
                let request = String::from_utf8_lossy(request.get(..length).unwrap());
                let mut words = request.split(' ');
                let (method, path) = (words.next().unwrap(), words.next().unwrap());
                let (status, to) = path.trim_start_matches('/').split_once('/').unwrap_or(("200", ""));
                let head =
                    format!("HTTP/1.1 {status} So\r\nLocation: {to}\r\nContent-Length: {}", method.len() + 2);
                // One write, because a client may close the connection as soon as it has the head of a redirect.
                let response = format!("{head}\r\nConnection: close\r\n\r\n\"{method}\"");
                stream.write_all(response.as_bytes()).unwrap();
                let _ = stream.read(&mut [0; 4096]);
            }
        });
        base
    }

    const TIMEOUT: Duration = Duration::from_secs(10);

    #[tokio::test]
    async fn a_redirect_never_turns_a_post_into_a_get_and_a_calendar_follows_any() {
        let (web, base) = (HttpClient::new(|_| true), redirecting_server("127.0.0.1"));
        for status in [301, 302, 303, 307, 308] {
            let url = format!("{base}/{status}/{base}/end");
            match post(&web, &url, TIMEOUT).await {
                Ok(method) => assert!(method == "POST" && status >= 307, "{status}: {method}"),
                Err(error) => {
                    assert!(matches!(error, HttpClientError::Status(301..=303)), "{status}: {error}")
                }
            }
            assert_eq!(web.calendar(&url, None, None, TIMEOUT).await.unwrap(), "\"GET\"");
        }
    }

    #[tokio::test]
    async fn a_post_does_not_follow_a_redirect_to_another_origin_and_a_calendar_does() {
        let web = HttpClient::new(|_| true);
        let url = format!("{}/307/{}/end", redirecting_server("127.0.0.1"), redirecting_server("127.0.0.1"));
        assert!(matches!(post(&web, &url, TIMEOUT).await, Err(HttpClientError::Status(307))));
        assert_eq!(web.calendar(&url, None, None, TIMEOUT).await.unwrap(), "\"GET\"");
    }

    #[tokio::test]
    async fn a_redirect_to_an_internal_address_is_not_followed() {
        let web = HttpClient::new(|address| address == Ipv4Addr::LOCALHOST);
        let url = format!("{}/307/{}/end", redirecting_server("127.0.0.1"), redirecting_server("127.0.0.2"));
        assert!(matches!(post(&web, &url, TIMEOUT).await, Err(HttpClientError::Status(307))));
        assert!(matches!(web.calendar(&url, None, None, TIMEOUT).await, Err(HttpClientError::Status(307))));
    }

    #[tokio::test]
    async fn a_calendar_need_not_be_valid_utf_8() {
        use std::io::{Read, Write};
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            assert!(stream.read(&mut [0; 4096]).unwrap() > 0);
            stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nJ\xf6rg").unwrap();
        });
        let web = HttpClient::new(|_| true);
        assert_eq!(web.calendar(&url, None, None, TIMEOUT).await.unwrap(), "J\u{fffd}rg");
    }

    #[tokio::test]
    async fn a_request_names_tandem_and_for_outlook_also_a_browser() {
        use std::io::{BufRead, BufReader, Write};
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let base = format!("http://{}", listener.local_addr().unwrap());
        std::thread::spawn(move || {
            for mut stream in listener.incoming().map_while(Result::ok) {
                let lines = BufReader::new(&stream).lines().map_while(Result::ok);
                let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
                let agent: String =
                    head.iter().filter_map(|line| line.strip_prefix("user-agent: ")).collect();
                let response = format!("HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n{agent}");
                stream.write_all(response.as_bytes()).unwrap();
            }
        });
        let web = HttpClient::new(|_| true);
        for (path, agent) in [("/ann.ics", USER_AGENT), ("/owa/calendar/1/calendar.ics", OUTLOOK_AGENT)] {
            assert_eq!(web.calendar(&format!("{base}{path}"), None, None, TIMEOUT).await.unwrap(), agent);
        }
    }
}
