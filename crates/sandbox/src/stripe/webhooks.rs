//! Delivers signed events to the registered endpoints, and retries until one of an endpoint's URLs accepts.

use std::collections::VecDeque;
use std::net::IpAddr;
use std::time::Duration;

use reqwest::{Client, Url};
use ring::hmac;
use serde::Deserialize;
use serde_json::Value;

use super::Shared;
use super::account::now_s;
use crate::lock;

const IDLE: Duration = Duration::from_millis(20);
const RETRY: Duration = Duration::from_millis(500);
const TIMEOUT: Duration = Duration::from_secs(5);

/// The `Stripe-Signature` header for a body, at the present time.
pub fn signature(secret: &str, body: &str) -> String {
    let (time, key) = (now_s(), hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes()));
    let tag = hmac::sign(&key, format!("{time}.{body}").as_bytes());
    format!("t={time},v1={}", crate::wire::hex(tag.as_ref()))
}

/// A receiver of all events. Its URLs stand for the nodes behind a load balancer.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Endpoint {
    urls: Vec<String>,
    secret: String,
}

impl Endpoint {
    pub(super) fn is_local(&self) -> bool {
        let address =
            |url: &str| Url::parse(url).ok()?.host_str()?.trim_matches(['[', ']']).parse::<IpAddr>().ok();
        !self.urls.is_empty() && self.urls.iter().all(|url| address(url).is_some_and(|ip| ip.is_loopback()))
    }

    async fn deliver(&self, client: &Client, body: &str) -> bool {
        for url in &self.urls {
            let request = client.post(url).header("content-type", "application/json").timeout(TIMEOUT);
            let request =
                request.header("stripe-signature", signature(&self.secret, body)).body(body.to_owned());
            if request.send().await.is_ok_and(|response| response.status().is_success()) {
                return true;
            }
        }
        false
    }
}

#[derive(Default)]
pub(super) struct Webhooks {
    endpoints: Vec<Endpoint>,
    waiting: VecDeque<(Endpoint, String)>,
    is_sending: bool,
    pub(super) is_held: bool,
}

impl Webhooks {
    /// Adds an endpoint. Returns true for the first, for which [`send_events`] must be started.
    pub(super) fn register(&mut self, endpoint: Endpoint) -> bool {
        let is_first = self.endpoints.is_empty();
        self.endpoints.retain(|known| known.urls != endpoint.urls);
        self.endpoints.push(endpoint);
        is_first
    }

    pub(super) fn queue(&mut self, event: &Value) {
        self.waiting.extend(self.endpoints.iter().map(|endpoint| (endpoint.clone(), event.to_string())));
    }

    /// Ends a hold. Each waiting event is sent `times` times, to another URL each time.
    pub(super) fn release(&mut self, times: usize, is_reversed: bool) {
        let mut held: Vec<_> = self.waiting.drain(..).collect();
        if is_reversed {
            held.reverse();
        }
        for _ in 0..times {
            self.waiting.extend(held.iter().cloned());
            held.iter_mut().for_each(|(endpoint, _)| endpoint.urls.rotate_left(1));
        }
        self.is_held = false;
    }

    pub(super) fn undelivered(&self) -> usize {
        self.waiting.len() + usize::from(self.is_sending)
    }

    fn take(&mut self) -> Option<(Endpoint, String)> {
        let next = if self.is_held { None } else { self.waiting.pop_front() };
        self.is_sending = next.is_some();
        next
    }

    fn put_back(&mut self, delivery: (Endpoint, String)) {
        self.waiting.push_back(delivery);
        self.is_sending = false;
    }
}

pub(super) fn client() -> reqwest::Result<Client> {
    let _ = rustls::crypto::ring::default_provider().install_default();
    Client::builder().no_proxy().redirect(reqwest::redirect::Policy::none()).tls_certs_only([]).build()
}

/// Sends the waiting events, one at a time, for as long as the sandbox runs.
pub(super) async fn send_events(account: Shared, client: Client) {
    loop {
        let next = lock(&account).webhooks.take();
        let Some((endpoint, body)) = next else {
            tokio::time::sleep(IDLE).await;
            continue;
        };
        if !endpoint.deliver(&client, &body).await {
            lock(&account).webhooks.put_back((endpoint, body));
            tokio::time::sleep(RETRY).await;
        }
    }
}
