//! Carries the requests of `instant-acme` over the node's HTTP client.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use instant_acme::{BodyWrapper, BytesResponse, Error, HttpClient};
use reqwest::{Certificate, Client};
use tandem_transport::http::Policy;

use crate::{Egress, RemoteError};

const TIMEOUT: Duration = Duration::from_secs(20);
const BYTES_MAX: usize = 256 * 1024;

#[derive(Clone)]
pub(super) struct Transport {
    client: Client,
    /// The seconds that the CA has asked to wait with a refusal. `instant-acme` does not pass them on.
    retry_after_s: Arc<AtomicU64>,
}

impl Transport {
    /// With `ca`, only those certificates verify the server.
    pub(super) fn new(egress: &Egress, ca: &str) -> Result<Transport, RemoteError> {
        // This also installs the provider of cryptography, which any other client needs.
        let shared = egress.http().pool(Policy::Provider)?;
        let client = if ca.is_empty() {
            shared.clone()
        } else {
            let builder = Client::builder().no_proxy().redirect(reqwest::redirect::Policy::none());
            builder.tls_certs_only(Certificate::from_pem_bundle(ca.as_bytes())?).build()?
        };
        Ok(Transport { client, retry_after_s: Arc::default() })
    }

    /// The error for an operator, with the wait that the CA has asked for.
    pub(super) fn explain(&self, error: Error) -> RemoteError {
        let text = match error {
            Error::Api(problem) => {
                format!("the CA refused: {}", problem.detail.or(problem.r#type).unwrap_or_default())
            }
            Error::Json(_) => "the response is not ACME; check the URL of the directory".to_owned(),
            Error::Str(text) => text.to_owned(),
            other => other.to_string(),
        };
        let retry_after = Duration::from_secs(self.retry_after_s.load(Ordering::Relaxed));
        RemoteError { retry_after, ..RemoteError::from(text) }
    }

    async fn exchange(self, request: http::Request<BodyWrapper<Bytes>>) -> Result<BytesResponse, Error> {
        let (head, body) = request.into_parts();
        // The library's response type is its only way to read a body.
        let mut wrapped = BytesResponse::from(http::Response::new(body)).body;
        let body = wrapped.into_bytes().await.map_err(Error::Other)?;
        let request = self.client.request(head.method, head.uri.to_string()).headers(head.headers);
        let request = if body.is_empty() { request } else { request.body(body) };
        let response = crate::send(request, TIMEOUT, BYTES_MAX).await;
        let response =
            response.map_err(|error| Error::Other(format!("cannot reach the CA: {error}").into()))?;
        if !response.status.is_success() {
            let wait = response.retry_after().unwrap_or_default();
            self.retry_after_s.store(wait.as_secs(), Ordering::Relaxed);
        }
        if response.status.is_server_error() {
            return Err(Error::Other(format!("the CA responded with {}", response.status).into()));
        }
        let (mut parts, ()) = http::Response::new(()).into_parts();
        (parts.status, parts.headers) = (response.status, response.headers);
        Ok(BytesResponse { parts, body: Box::new(Bytes::from(response.body)) })
    }
}

impl HttpClient for Transport {
    fn request(
        &self,
        request: http::Request<BodyWrapper<Bytes>>,
    ) -> Pin<Box<dyn Future<Output = Result<BytesResponse, Error>> + Send>> {
        Box::pin(self.clone().exchange(request))
    }
}
