//! The CLI's client for the HTTP API.

use std::error::Error;
use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use anyhow::Context;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::{Method, RequestBuilder, Response, StatusCode};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tandem_api::{Awaited, List, Problem};
use tandem_transport::redirect::{self, Follow};

use crate::failure::{refused, usage};
use crate::output::escape_controls;

/// The timeout for a response, and for each chunk of a streamed response.
const TIMEOUT: Duration = Duration::from_secs(40);
/// A node closes a connection that has been idle for 10 s. A request that is sent at that moment would be lost.
const IDLE_TIMEOUT: Duration = Duration::from_secs(4);
/// The timeout for a status request. A healthy node responds well within it.
const STATUS_TIMEOUT: Duration = Duration::from_secs(8);
/// The timeout for establishing a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// The timeout for a whole file transfer or stream.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(24 * 3600);
/// How long a repeatable request is tried, and the pause between two tries.
const RETRY_TIME: Duration = Duration::from_secs(60);
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// The variable that repeats a command with its earlier idempotency key.
const KEY_VARIABLE: &str = "TANDEM_IDEMPOTENCY_KEY";
/// The page size for lists.
const PAGE_SIZE: usize = 1000;

/// A client of one cluster.
#[derive(Clone)]
pub(crate) struct Client {
    http: reqwest::Client,
    /// The nodes' base URLs. They are tried in order, starting with the one that responded last.
    bases: Vec<String>,
    last_responder: Arc<AtomicUsize>,
    token: String,
    /// The `Idempotency-Key` of this client's writes.
    key: Option<String>,
    /// Follows the key in the header, for one of a command's several writes.
    key_suffix: String,
}

fn http_client(bases: &[String], timeout: Duration) -> reqwest::Result<reqwest::Client> {
    let http = reqwest::Client::builder()
        .timeout(timeout)
        .read_timeout(timeout)
        .connect_timeout(CONNECT_TIMEOUT)
        .pool_idle_timeout(IDLE_TIMEOUT);
    let http = http.redirect(redirect::policy(Follow::SameRequest, |_| true));
    // Plain HTTP must work on a machine that has no CA certificates.
    let is_secure = bases.iter().any(|url| url.starts_with("https://"));
    let http = if is_secure { http } else { http.tls_certs_only([]) };
    http.no_proxy().build()
}

impl Client {
    /// A client of the nodes at `api` (URLs separated by commas), with the user's token.
    pub(crate) fn from_environment(api: &str) -> anyhow::Result<Client> {
        Client::new(api, token()?)
    }

    /// A client with a given token.
    pub(crate) fn new(api: &str, token: String) -> anyhow::Result<Client> {
        let bases: Vec<String> =
            api.split(',').map(|url| url.trim().trim_end_matches('/').to_owned()).collect();
        // This fails only if the same provider is already installed.
        let _ = rustls::crypto::ring::default_provider().install_default();
        let is_secure = |url: &String| url.starts_with("https://");
        if let Some(invalid) = bases.iter().find(|url| !url.starts_with("http://") && !is_secure(url)) {
            let hint = "give --api as http://HOST:PORT or https://HOST:PORT";
            return Err(usage(format!("invalid API address: {invalid:?}"), hint));
        }
        let http = http_client(&bases, TIMEOUT)?;
        Ok(Client {
            http,
            bases,
            last_responder: Arc::default(),
            token,
            key: None,
            key_suffix: String::new(),
        })
    }

    /// A client that waits this long for a response.
    pub(crate) fn with_timeout(&self, timeout: Duration) -> anyhow::Result<Client> {
        Ok(Client { http: http_client(&self.bases, timeout)?, ..self.clone() })
    }

    /// A client for one write that must not happen twice. If the outcome is unknown, the error shows its key.
    pub(crate) fn once(&self) -> anyhow::Result<Client> {
        let key = match std::env::var(KEY_VARIABLE).ok().filter(|key| !key.is_empty()) {
            Some(key) => key,
            None => format!(
                "{:016x}",
                getrandom::u64().map_err(|error| anyhow::anyhow!("no randomness: {error}"))?
            ),
        };
        Ok(Client { key: Some(key), ..self.clone() })
    }

    /// Like `once`, for the write with this number among those of one command.
    pub(crate) fn once_for(&self, number: u64) -> anyhow::Result<Client> {
        Ok(Client { key_suffix: format!("-{number}"), ..self.once()? })
    }

    /// A client that tries no further URL.
    pub(crate) fn at_first_url(&self) -> Client {
        Client {
            bases: self.bases.iter().take(1).cloned().collect(),
            last_responder: Arc::default(),
            ..self.clone()
        }
    }

    /// A client of another node, with the same token.
    pub(crate) fn at(&self, api: &str) -> anyhow::Result<Client> {
        Client::new(api, self.token.clone())
    }

    /// Sends a GET and parses the JSON response.
    pub(crate) async fn get<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &[(&str, &str)],
    ) -> anyhow::Result<T> {
        let response = self.send(Method::GET, path, |request| request.query(query)).await?;
        response.json().await.with_context(|| format!("invalid response from {path}"))
    }

    /// Like `get`, with a short timeout, so that a hung node does not delay a status display.
    pub(crate) async fn get_status<T: DeserializeOwned>(&self, path: &str) -> anyhow::Result<T> {
        let response = self.send(Method::GET, path, |request| request.timeout(STATUS_TIMEOUT)).await?;
        response.json().await.with_context(|| format!("invalid response from {path}"))
    }

    /// Sends a POST with a JSON body and parses the JSON response.
    pub(crate) async fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &[(&str, &str)],
        body: &impl Serialize,
    ) -> anyhow::Result<T> {
        let response = self.send(Method::POST, path, |request| request.query(query).json(body)).await?;
        response.json().await.with_context(|| format!("invalid response from {path}"))
    }

    /// Sends a PUT with a JSON body and parses the JSON response.
    pub(crate) async fn put<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> anyhow::Result<T> {
        let response = self.send(Method::PUT, path, |request| request.json(body)).await?;
        response.json().await.with_context(|| format!("invalid response from {path}"))
    }

    /// Sends a POST and streams the response into `to`. Returns the number of bytes.
    pub(crate) async fn post_download(
        &self,
        path: &str,
        body: &impl Serialize,
        to: &mut impl Write,
    ) -> anyhow::Result<u64> {
        let with_body = |request: RequestBuilder| request.timeout(TRANSFER_TIMEOUT).json(body);
        let mut response = self.send(Method::POST, path, with_body).await?;
        let mut bytes = 0;
        while let Some(chunk) = response.chunk().await.context("the download was interrupted")? {
            to.write_all(&chunk)?;
            bytes += chunk.len() as u64;
        }
        Ok(bytes)
    }

    /// Uploads a file with PUT.
    pub(crate) async fn put_file<T: DeserializeOwned>(
        &self,
        path: &str,
        bytes: Vec<u8>,
    ) -> anyhow::Result<T> {
        let response = self
            .send(Method::PUT, path, |request| request.timeout(TRANSFER_TIMEOUT).body(bytes.clone()))
            .await?;
        response.json().await.with_context(|| format!("invalid response from {path}"))
    }

    /// Uploads a file with POST.
    pub(crate) async fn post_file<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &[(&str, &str)],
        bytes: Vec<u8>,
    ) -> anyhow::Result<T> {
        let with_file =
            |request: RequestBuilder| request.timeout(TRANSFER_TIMEOUT).query(query).body(bytes.clone());
        let response = self.send(Method::POST, path, with_file).await?;
        response.json().await.with_context(|| format!("invalid response from {path}"))
    }

    /// Posts a file that the cluster can take more than once. After a failure that may pass, it tries the next node.
    pub(crate) async fn post_until_done(
        &self,
        path: &str,
        query: &[(&str, &str)],
        bytes: &[u8],
    ) -> anyhow::Result<()> {
        let with_file = |request: RequestBuilder| request.query(query).body(bytes.to_vec());
        let deadline = Instant::now() + RETRY_TIME;
        while Instant::now() < deadline {
            let nth = self.last_responder.load(Ordering::Relaxed);
            let Some(base) = self.bases.get(nth) else { break };
            let sent =
                with_file(self.http.post(format!("{base}{path}")).bearer_auth(&self.token)).send().await;
            let may_pass =
                |status: StatusCode| status.is_server_error() || matches!(status.as_u16(), 408 | 429);
            if let Some(response) = sent.ok().filter(|response| !may_pass(response.status())) {
                return check_outcome(response).await.map(drop).map_err(|(error, _)| error);
            }
            self.last_responder.store((nth + 1) % self.bases.len(), Ordering::Relaxed);
            tokio::time::sleep(RETRY_PAUSE).await;
        }
        self.send(Method::POST, path, with_file).await.map(drop)
    }

    /// Downloads a file into `to`, with a further request header.
    pub(crate) async fn download_with(
        &self,
        path: &str,
        (name, value): (&str, &str),
        to: &mut impl Write,
    ) -> anyhow::Result<()> {
        let with_header = |request: RequestBuilder| request.timeout(TRANSFER_TIMEOUT).header(name, value);
        let mut response = self.send(Method::GET, path, with_header).await?;
        while let Some(chunk) = response.chunk().await.context("the download was interrupted")? {
            to.write_all(&chunk)?;
        }
        Ok(())
    }

    /// Downloads a file into `to`.
    pub(crate) async fn read_file(&self, path: &str, to: &mut impl Write) -> anyhow::Result<()> {
        let mut response = self.stream(path, &[]).await?;
        while let Some(chunk) = response.chunk().await.context("the download was interrupted")? {
            to.write_all(&chunk)?;
        }
        Ok(())
    }

    /// Opens a long-lived response, such as the event stream.
    pub(crate) async fn stream(&self, path: &str, query: &[(&str, &str)]) -> anyhow::Result<Response> {
        self.send(Method::GET, path, |request| request.timeout(TRANSFER_TIMEOUT).query(query)).await
    }

    /// Sends a POST without a body and ignores the response body.
    pub(crate) async fn post_action(&self, path: &str) -> anyhow::Result<()> {
        self.send(Method::POST, path, |request| request).await.map(drop)
    }

    /// Sends a POST with a JSON body, and expects no content.
    pub(crate) async fn post_order(&self, path: &str, body: &impl Serialize) -> anyhow::Result<()> {
        self.send(Method::POST, path, |request| request.json(body)).await.map(drop)
    }

    /// Sends a POST without a body and parses the JSON response.
    pub(crate) async fn post_empty<T: DeserializeOwned>(&self, path: &str) -> anyhow::Result<T> {
        let response = self.send(Method::POST, path, |request| request).await?;
        response.json().await.with_context(|| format!("invalid response from {path}"))
    }

    /// Sends a DELETE.
    pub(crate) async fn delete(&self, path: &str) -> anyhow::Result<()> {
        self.send(Method::DELETE, path, |request| request).await.map(drop)
    }

    /// Sends a DELETE, and returns the warnings about references that it has left without a target.
    pub(crate) async fn delete_with_warnings(&self, path: &str) -> anyhow::Result<Vec<String>> {
        let response = self.send(Method::DELETE, path, |request| request).await?;
        let warnings = response.headers().get_all("x-tandem-warning").iter();
        Ok(warnings.filter_map(|text| text.to_str().ok()).map(|text| text.replace("\\'", "'")).collect())
    }

    /// Whether a GET of the path succeeds.
    pub(crate) async fn is_ok(&self, path: &str) -> bool {
        self.send(Method::GET, path, |request| request).await.is_ok()
    }

    /// Fetches the pages of a list, up to `max` items.
    pub(crate) async fn list<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &[(&str, &str)],
        max: usize,
    ) -> anyhow::Result<List<T>> {
        let (mut items, mut cursor) = (Vec::new(), None::<String>);
        loop {
            let limit = PAGE_SIZE.min(max - items.len()).max(1).to_string();
            let mut query = query.to_vec();
            query.push(("limit", &limit));
            if let Some(cursor) = &cursor {
                query.push(("cursor", cursor));
            }
            let page: List<T> = self.get(path, &query).await?;
            items.extend(page.items);
            cursor = page.next_cursor;
            if cursor.is_none() || items.len() >= max {
                return Ok(List { items, next_cursor: cursor });
            }
        }
    }

    /// Sends a request that is safe to repeat, and returns the status and the body of any response.
    pub(crate) async fn exchange(
        &self,
        method: &str,
        path: &str,
        media_type: &str,
        body: Vec<u8>,
    ) -> anyhow::Result<(u16, Vec<u8>)> {
        let (method, mut last) = (Method::from_bytes(method.as_bytes())?, None);
        let first = self.last_responder.load(Ordering::Relaxed);
        for (nth, base) in self.bases.iter().enumerate().cycle().skip(first).take(self.bases.len()) {
            let request = self.http.request(method.clone(), format!("{base}{path}")).bearer_auth(&self.token);
            let request = if body.is_empty() { request } else { request.header("content-type", media_type) };
            match request.timeout(TRANSFER_TIMEOUT).body(body.clone()).send().await {
                Ok(response) => {
                    self.last_responder.store(nth, Ordering::Relaxed);
                    return Ok((response.status().as_u16(), response.bytes().await?.to_vec()));
                }
                Err(error) if error.is_timeout() && !error.is_connect() => last = Some(timeout_error(base)),
                Err(error) => {
                    last = Some(certificate_error(base, &error).unwrap_or_else(|| connect_error(base)))
                }
            }
        }
        Err(last.unwrap_or_else(|| usage("no API address", "give --api http://HOST:PORT")))
    }

    async fn send(
        &self,
        method: Method,
        path: &str,
        shape: impl Fn(RequestBuilder) -> RequestBuilder,
    ) -> anyhow::Result<Response> {
        let (mut last, mut is_unknown) = (None, false);
        let first = self.last_responder.load(Ordering::Relaxed);
        for (nth, base) in self.bases.iter().enumerate().cycle().skip(first).take(self.bases.len()) {
            let request = self.http.request(method.clone(), format!("{base}{path}")).bearer_auth(&self.token);
            let request = match &self.key {
                Some(key) => request.header("idempotency-key", format!("{key}{}", self.key_suffix)),
                None => request,
            };
            let request = shape(request).build().with_context(|| base.clone())?;
            // Any other request may already have taken effect at the node that did not respond.
            let is_repeatable = method == Method::GET || self.key.is_some() || is_dry_run(&request);
            match self.http.execute(request).await {
                Ok(response) => {
                    self.last_responder.store(nth, Ordering::Relaxed);
                    return check_outcome(response)
                        .await
                        .map_err(|(error, is_unknown)| self.with_key(error, is_unknown));
                }
                Err(error) if error.is_connect() => {
                    last = Some(certificate_error(base, &error).unwrap_or_else(|| connect_error(base)));
                }
                Err(error) if error.is_timeout() && is_repeatable => {
                    (last, is_unknown) = (Some(timeout_error(base)), true);
                }
                Err(error) if error.is_timeout() => return Err(timeout_error(base)),
                Err(error) => {
                    let error = anyhow::Error::from(error.without_url()).context(base.clone());
                    if !is_repeatable {
                        return Err(error);
                    }
                    (last, is_unknown) = (Some(error), true);
                }
            }
        }
        let last = last.unwrap_or_else(|| usage("no API address", "give --api http://HOST:PORT"));
        Err(self.with_key(last, is_unknown))
    }

    /// Adds how to repeat a write whose outcome is unknown.
    fn with_key(&self, error: anyhow::Error, is_unknown: bool) -> anyhow::Error {
        match self.key.as_ref().filter(|_| is_unknown) {
            Some(key) => error.context(format!(
                "this may have taken effect; to repeat it safely, run the same command with {KEY_VARIABLE}={key}"
            )),
            None => error,
        }
    }
}

fn is_dry_run(request: &reqwest::Request) -> bool {
    request.url().query_pairs().any(|(name, value)| name == "dry_run" && value == "true")
}

/// Returns an error for the user if the connection failed because of TLS.
fn certificate_error(base: &str, error: &reqwest::Error) -> Option<anyhow::Error> {
    let fault = tls_fault(error)?;
    let hint = "the host in --api must match the certificate; for a private CA, set SSL_CERT_FILE";
    Some(refused(format!("{base} is not trusted: {fault}"), hint))
}

fn tls_fault<'a>(error: &'a (dyn Error + 'static)) -> Option<&'a rustls::Error> {
    match error.downcast_ref::<io::Error>() {
        // `io::Error::source` skips the wrapped error, so use `get_ref`.
        Some(error) => tls_fault(error.get_ref()?),
        None => error.downcast_ref().or_else(|| tls_fault(error.source()?)),
    }
}

/// Begins the error of a connection that has failed.
pub(crate) const NO_ANSWER: &str = "no node answers at";

fn connect_error(base: &str) -> anyhow::Error {
    let hint = "is the node running? You can also use another node: --api http://HOST:PORT or TANDEM_API";
    refused(format!("{NO_ANSWER} {base}"), hint)
}

fn timeout_error(base: &str) -> anyhow::Error {
    let hint =
        "it is hung or overloaded; check its log, or use another node: --api http://HOST:PORT or TANDEM_API";
    refused(format!("the node at {base} accepted the connection and did not answer in time"), hint)
}

/// An error comes with whether the request may have taken effect all the same.
async fn check_outcome(response: Response) -> Result<Response, (anyhow::Error, bool)> {
    let status = response.status();
    if status.is_success() {
        return Ok(response);
    }
    if let Some(location) = redirect::location(&response) {
        let what = format!("the API address answered {status} and redirects to {location}; nothing was done");
        return Err((refused(what, "give the new address as --api or TANDEM_API"), false));
    }
    let problem = response.json::<Problem>().await.ok();
    let is_stopped = problem.as_ref().is_some_and(|problem| problem.waits_for.is_some());
    let is_unknown = (status.is_server_error() || status == StatusCode::REQUEST_TIMEOUT) && !is_stopped;
    Err((explain(status, problem), is_unknown))
}

fn explain(status: StatusCode, problem: Option<Problem>) -> anyhow::Error {
    let hint = match status {
        _ if problem.as_ref().is_some_and(|problem| problem.waits_for == Some(Awaited::ObjectStore)) => {
            "check `tandem list object_stores`, then try again"
        }
        StatusCode::UNAUTHORIZED => "put a valid token in TANDEM_TOKEN or ~/.config/tandem/token",
        StatusCode::SERVICE_UNAVAILABLE => "check `tandem cluster status`, then try again",
        _ => "",
    };
    let what = match problem {
        Some(Problem { errors, detail, .. }) if !errors.is_empty() => {
            let lines: Vec<String> = errors.iter().map(|error| escape_controls(error)).collect();
            let verb = if detail.starts_with("nothing was restored") { "restored" } else { "imported" };
            return refused(format!("nothing was {verb}, for these reasons:"), lines.join("\n  "));
        }
        Some(Problem { title, detail, subject: Some(subject), .. }) => {
            format!("{title}: {}: {detail}", subject.0)
        }
        Some(Problem { title, detail, field: Some(field), .. }) => format!("{title}: {field}: {detail}"),
        Some(Problem { title, detail, field: None, .. }) => format!("{title}: {detail}"),
        None => format!("the node answered {status}"),
    };
    refused(what, hint)
}

/// The user's token, from TANDEM_TOKEN or else from the token file.
pub(crate) fn token() -> anyhow::Result<String> {
    if let Ok(token) = std::env::var("TANDEM_TOKEN") {
        return Ok(token.trim().to_owned());
    }
    match token_file().and_then(|file| std::fs::read_to_string(file).ok()) {
        Some(token) => Ok(token.trim().to_owned()),
        None => Err(refused("no token", "put an API token in TANDEM_TOKEN or ~/.config/tandem/token")),
    }
}

/// The file that holds the user's token. `None` if the user has no home directory.
pub(crate) fn token_file() -> Option<PathBuf> {
    let folder = std::env::var_os("XDG_CONFIG_HOME").map(PathBuf::from);
    let folder = folder.or_else(|| Some(PathBuf::from(std::env::var_os("HOME")?).join(".config")));
    folder.map(|folder| folder.join("tandem/token"))
}

/// Percent-encodes text as one path segment.
pub(crate) fn segment(text: &str) -> String {
    const ESCAPED: &AsciiSet =
        &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~').remove(b'+');
    utf8_percent_encode(text, ESCAPED).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_segment_is_percent_encoded() {
        assert_eq!(segment("acme"), "acme");
        assert_eq!(segment("a/b?c=ü"), "a%2Fb%3Fc%3D%C3%BC");
    }

    #[tokio::test]
    async fn only_a_repeatable_request_fails_over_to_the_next_node_after_a_timeout() {
        let hangs = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let works = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let bases = [&hangs, &works].map(|node| format!("http://{}", node.local_addr().unwrap())).join(",");
        let answer = async |node: &tokio::net::TcpListener| {
            use tokio::io::{AsyncReadExt, AsyncWriteExt};
            let (mut stream, _) = node.accept().await.unwrap();
            let _ = stream.read(&mut [0; 4096]).await.unwrap();
            stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\ntrue").await.unwrap();
        };
        let mut client = Client::new(&bases, String::new()).unwrap();
        client.http =
            reqwest::Client::builder().timeout(Duration::from_millis(200)).no_proxy().build().unwrap();
        let (result, ()) = tokio::join!(client.get::<bool>("/status", &[]), answer(&works));
        assert!(result.unwrap());
        let (result, ()) = tokio::join!(client.get::<bool>("/status", &[]), answer(&works));
        assert!(result.unwrap());
        client.last_responder = Arc::default();
        let message = client.post_action("/change").await.unwrap_err().to_string();
        assert!(message.contains("did not answer in time"), "{message}");
        let dry_run = client.post::<bool>("/change", &[("dry_run", "true")], &());
        assert!(tokio::join!(dry_run, answer(&works)).0.unwrap());
        // Neither node responds.
        let once = client.once().unwrap();
        let message = once.post_action("/top-up").await.unwrap_err().to_string();
        assert!(message.ends_with(&format!("TANDEM_IDEMPOTENCY_KEY={}", once.key.unwrap())), "{message}");
    }

    #[tokio::test]
    async fn a_write_with_a_key_goes_to_the_next_node_when_its_connection_breaks() {
        use tokio::io::{AsyncReadExt, AsyncWriteExt};
        let dies = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let works = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let bases = [&dies, &works].map(|node| format!("http://{}", node.local_addr().unwrap())).join(",");
        let serve = async |node: &tokio::net::TcpListener, response: &str| {
            let (mut stream, _) = node.accept().await.unwrap();
            let mut request = [0; 4096];
            let _ = stream.read(&mut request).await.unwrap();
            stream.write_all(response.as_bytes()).await.unwrap();
            String::from_utf8_lossy(&request).into_owned()
        };
        let client = Client::new(&bases, String::new()).unwrap();
        assert!(tokio::join!(client.post_action("/change"), serve(&dies, "")).0.is_err());
        let once = client.once_for(17).unwrap();
        let ok = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
        let (result, first, second) =
            tokio::join!(once.post_action("/change"), serve(&dies, ""), serve(&works, ok));
        result.unwrap();
        let header = format!("idempotency-key: {}-17\r\n", once.key.unwrap());
        assert!(first.contains(&header) && second.contains(&header), "{first}{second}");
    }

    #[test]
    fn an_api_address_needs_a_scheme() {
        assert!(Client::new("http://127.0.0.1:8080,https://127.0.0.2:8080/", String::new()).is_ok());
        assert!(Client::new("127.0.0.1:8080", String::new()).is_err());
    }
}
