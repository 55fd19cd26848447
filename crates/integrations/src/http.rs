//! Sends HTTP requests within limits of time and size, and classifies their failures. No error holds a URL.

use std::time::Duration;

use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimeParser;
use reqwest::header::HeaderMap;
use reqwest::{RequestBuilder, StatusCode};
use serde_json::Value;
use tandem_transport::http::{HttpClientError, TIMED_OUT};

use crate::error::is_inconclusive;
use crate::{ErrorKind, RemoteError};

/// The limits of an exchange with a supplier, a payment gateway or a redirect service.
const API_TIMEOUT: Duration = Duration::from_secs(20);
const API_BYTES_MAX: usize = 8 * 1024 * 1024;

/// An HTTP response of any status.
#[derive(Debug, Clone)]
pub struct Response {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub body: Vec<u8>,
}

impl Response {
    /// Reads as much of the body as arrives, up to about `bytes_max`, for a caller to which the status is enough.
    pub async fn truncated(head: reqwest::Response, bytes_max: usize) -> Response {
        Response::read(head, bytes_max).await.0
    }

    /// Also returns why the body is incomplete.
    async fn read(mut head: reqwest::Response, bytes_max: usize) -> (Response, Option<RemoteError>) {
        let (status, mut body) = (head.status(), Vec::new());
        let error: Option<RemoteError> = loop {
            match head.chunk().await {
                Ok(Some(chunk)) => body.extend_from_slice(&chunk),
                Ok(None) => break None,
                Err(error) => break Some(error.into()),
            }
            if body.len() > bytes_max {
                let error =
                    RemoteError::of_status(status.as_u16(), HttpClientError::InvalidResponse.to_string());
                break Some(error.with_kind(ErrorKind::OutcomeUnknown));
            }
        };
        (Response { status, headers: std::mem::take(head.headers_mut()), body }, error)
    }

    /// The error for this response, with its status and its `Retry-After`.
    pub fn error(&self, text: impl Into<String>) -> RemoteError {
        let retry_after = self.retry_after().unwrap_or_default();
        RemoteError { retry_after, ..RemoteError::of_status(self.status.as_u16(), text) }
    }

    /// The response if its status is 2xx, and otherwise an error that names the status.
    pub fn success(self) -> Result<Response, RemoteError> {
        if self.status.is_success() {
            Ok(self)
        } else {
            Err(self.error(format!("the server responded with {}", self.status)))
        }
    }

    pub fn json(&self) -> Result<Value, RemoteError> {
        serde_json::from_slice(&self.body).map_err(|_| self.error("the response is not JSON"))
    }

    /// The wait that the server asks for.
    pub fn retry_after(&self) -> Option<Duration> {
        parse_retry_after(self.header("retry-after")?, Timestamp::now())
    }

    fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }
}

/// `Retry-After` has seconds or a date (RFC 9110 section 10.2.3).
fn parse_retry_after(text: &str, now: Timestamp) -> Option<Duration> {
    let until_date = || DateTimeParser::new().parse_timestamp(text).ok()?.duration_since(now).try_into().ok();
    text.trim().parse().ok().map(Duration::from_secs).or_else(until_date)
}

/// Sends a request. `timeout` bounds the whole exchange, and `bytes_max` the response's body.
pub async fn send(
    request: RequestBuilder,
    timeout: Duration,
    bytes_max: usize,
) -> Result<Response, RemoteError> {
    let (response, error) = Response::read(request.timeout(timeout).send().await?, bytes_max).await;
    error.map_or(Ok(response), Err)
}

/// The response of a supplier, a payment gateway or a redirect service that has carried a request out or refused it.
#[derive(Debug, Clone)]
pub(crate) struct ApiResponse {
    pub(crate) status: StatusCode,
    /// `Null` if the body is empty or not JSON.
    pub(crate) body: Value,
}

impl ApiResponse {
    /// A redirect, 408, 429 and a server error are errors.
    pub(crate) fn of(response: &Response) -> Result<ApiResponse, RemoteError> {
        let status = response.status;
        if !is_inconclusive(status.as_u16()) {
            return Ok(ApiResponse { status, body: response.json().unwrap_or_default() });
        }
        // Telnyx gives the wait in a header of its own.
        let reset = response.header("x-ratelimit-reset").filter(|_| status == 429);
        let wait = response.retry_after().or_else(|| parse_retry_after(reset?, Timestamp::now()));
        let error = response.error(format!("the server responded with {status}"));
        Err(RemoteError { retry_after: wait.unwrap_or_default(), ..error })
    }
}

/// Sends a request to a supplier, a payment gateway or a redirect service.
pub(crate) async fn send_to_api(request: RequestBuilder) -> Result<Response, RemoteError> {
    send(request, API_TIMEOUT, API_BYTES_MAX).await.map_err(|error| match error.text.as_str() {
        TIMED_OUT => RemoteError::new(error.kind, "the server did not respond in time"),
        _ => error.context("the request failed"),
    })
}

/// [`send_to_api`], and then [`ApiResponse::of`].
pub(crate) async fn call_api(request: RequestBuilder) -> Result<ApiResponse, RemoteError> {
    ApiResponse::of(&send_to_api(request).await?)
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::net::TcpListener;

    use reqwest::Method;
    use tandem_transport::http::{HttpClient, Policy};

    use super::*;

    #[test]
    fn retry_after_has_seconds_or_a_future_date() {
        let now = "2026-12-24T10:00:00Z".parse().unwrap();
        let texts = ["7", "Thu, 24 Dec 2026 10:02:00 GMT", "Thu, 24 Dec 2026 09:00:00 GMT", "soon"];
        let seconds = texts.map(|text| parse_retry_after(text, now).map(|wait| wait.as_secs()));
        assert_eq!(seconds, [Some(7), Some(120), None, None]);
    }

    /// Posts to a server that sends `response`, and then keeps the connection open.
    async fn failure(response: &'static str, timeout: Duration) -> RemoteError {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            assert!(stream.read(&mut [0; 4096]).unwrap() > 0);
            stream.write_all(response.as_bytes()).unwrap();
            let _ = stream.read_to_end(&mut Vec::new());
        });
        let request = HttpClient::default().request(Policy::Provider, Method::POST, &url).unwrap();
        send(request, timeout, 4).await.and_then(Response::success).unwrap_err()
    }

    #[tokio::test]
    async fn a_request_that_may_have_been_carried_out_has_an_unknown_outcome() {
        let (short, long) = (Duration::from_millis(200), Duration::from_secs(10));
        for (response, timeout) in [
            ("", short),
            ("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\n{", short),
            ("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nlarge", long),
            ("HTTP/1.1 504 Gateway Timeout\r\nContent-Length: 0\r\n\r\n", long),
            ("HTTP/1.1 303 See Other\r\nLocation: /done\r\nContent-Length: 0\r\n\r\n", long),
        ] {
            assert_eq!(failure(response, timeout).await.kind, ErrorKind::OutcomeUnknown, "{response}");
        }
    }

    #[tokio::test]
    async fn a_refusal_is_rejected_or_retried_by_its_status() {
        let timeout = Duration::from_secs(10);
        assert!(failure("HTTP/1.1 422 No\r\nContent-Length: 0\r\n\r\n", timeout).await.is_rejected());
        let busy = failure("HTTP/1.1 429 No\r\nRetry-After: 7\r\nContent-Length: 0\r\n\r\n", timeout).await;
        assert_eq!((busy.kind, busy.retry_after.as_secs()), (ErrorKind::Retry, 7));
    }
}
