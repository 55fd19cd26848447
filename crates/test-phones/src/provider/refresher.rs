//! Creates all registrations or all BLF subscriptions, and refreshes each of them at half its lifetime.

use super::Options;
use super::tenants::{CALLEE, CALLER, Phone, WATCHER};
use crate::digest::{Algorithm, Challenge};
use crate::endpoint::Endpoint;
use crate::message::{Message, tag_of, uri_of};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// The wait after a failure without `Retry-After`.
const RETRY_DELAY: Duration = Duration::from_secs(5);
/// The first pass pauses at this many open transactions, so that a slow server does not get an avalanche.
const FIRST_PASS_WINDOW: usize = 200;

/// The kind of request that is refreshed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Registration,
    Subscription,
}

impl Kind {
    fn method(self) -> &'static str {
        match self {
            Kind::Registration => "REGISTER",
            Kind::Subscription => "SUBSCRIBE",
        }
    }

    fn expires_s(self) -> u64 {
        match self {
            Kind::Registration => 600,
            Kind::Subscription => 3600,
        }
    }
}

#[derive(Default, Clone)]
struct Entry {
    cseq: u32,
    /// Counts the subscriptions that the server has ended. Each needs a new Call-ID.
    generation: u32,
    /// The server's tag and contact in a subscription.
    dialog: Option<Box<(String, String)>>,
    challenges: u8,
    is_active: bool,
}

pub(super) struct Refresher<'a> {
    options: &'a Options,
    kind: Kind,
    entries: Vec<Entry>,
    /// The number of turns so far; turn `n` is that of entry `n` modulo their count.
    turns: usize,
    next_at: Option<Instant>,
    retries: BTreeSet<(Instant, usize)>,
    open: usize,
    active: usize,
    accepted: u64,
    failures: BTreeMap<String, u64>,
}

impl<'a> Refresher<'a> {
    pub(super) fn new(options: &'a Options, kind: Kind) -> Self {
        let per_tenant = if kind == Kind::Registration { options.phones } else { 2 };
        Refresher {
            options,
            kind,
            entries: vec![Entry::default(); options.tenants * per_tenant],
            turns: 0,
            next_at: None,
            retries: BTreeSet::new(),
            open: 0,
            active: 0,
            accepted: 0,
            failures: BTreeMap::new(),
        }
    }

    /// Whether the server has accepted every entry.
    pub(super) fn is_complete(&self) -> bool {
        self.active == self.entries.len()
    }

    pub(super) fn totals(&self) -> Value {
        json!({"active": self.active, "accepted": self.accepted, "failures": self.failures})
    }

    /// Sends the requests that are due.
    pub(super) fn send_due<Due>(&mut self, endpoint: &mut Endpoint<Due>, now: Instant) {
        while let Some(&(_, index)) = self.retries.first().filter(|(at, _)| *at <= now) {
            self.retries.pop_first();
            self.begin(endpoint, index);
        }
        let count = self.entries.len();
        let mut at = self.next_at.unwrap_or(now);
        while at <= now && count > 0 {
            let is_first_pass = self.turns < count;
            if is_first_pass && self.open >= FIRST_PASS_WINDOW {
                at = now;
                break;
            }
            self.begin(endpoint, self.turns % count);
            self.turns += 1;
            at += if is_first_pass {
                Duration::from_secs(1) / self.options.rate
            } else {
                Duration::from_secs(self.kind.expires_s() / 2).div_f64(count as f64)
            };
        }
        self.next_at = Some(at);
    }

    fn begin<Due>(&mut self, endpoint: &mut Endpoint<Due>, index: usize) {
        let Some(entry) = self.entries.get_mut(index) else { return };
        entry.challenges = 0;
        self.open += 1;
        self.send(endpoint, index, None);
    }

    /// The phone that sends an entry's requests, and the phone in their To header.
    fn phones(&self, index: usize) -> (Phone, Phone) {
        let (tenant, nth) = (index % self.options.tenants, index / self.options.tenants);
        let phone = |number| Phone { tenant, number };
        match self.kind {
            Kind::Registration => (phone(CALLER + nth), phone(CALLER + nth)),
            Kind::Subscription => (phone(WATCHER), phone(if nth == 0 { CALLER } else { CALLEE })),
        }
    }

    fn send<Due>(&mut self, endpoint: &mut Endpoint<Due>, index: usize, challenge: Option<Challenge>) {
        let (from, to) = self.phones(index);
        let Some(entry) = self.entries.get_mut(index) else { return };
        entry.cseq += 1;
        let method = self.kind.method();
        let (uri, to) = match (self.kind, entry.dialog.as_deref()) {
            (Kind::Registration, _) => (format!("sip:{}", to.domain()), format!("<{}>", to.uri())),
            (Kind::Subscription, None) => (to.uri(), format!("<{}>", to.uri())),
            (Kind::Subscription, Some((tag, target))) => {
                (target.clone(), format!("<{}>;tag={tag}", to.uri()))
            }
        };
        let id = format!("{method}-{index}-{}-{}", entry.generation, std::process::id());
        let mut request = Message::request(method, &uri)
            .with("Max-Forwards", "70")
            .with("From", &format!("<{}>;tag={id}", from.uri()))
            .with("To", &to)
            .with("Call-ID", &format!("{id}@phones"))
            .with("CSeq", &format!("{} {method}", entry.cseq))
            .with("Contact", &from.contact(endpoint.local()))
            .with("Expires", &self.kind.expires_s().to_string());
        if self.kind == Kind::Subscription {
            request = request.with("Event", "dialog").with("Accept", "application/dialog-info+xml");
        }
        if let Some(mut challenge) = challenge {
            let (name, value) = challenge.answer(&from.credentials(self.options), method, &uri);
            request.add(name, &value);
        }
        endpoint.send(request, from.server(self.options), index);
    }

    pub(super) fn on_response<Due>(
        &mut self,
        endpoint: &mut Endpoint<Due>,
        index: usize,
        response: &Message,
    ) {
        let Some(entry) = self.entries.get_mut(index) else { return };
        match response.status().unwrap_or(0) {
            0..200 => {}
            200..300 => {
                if self.kind == Kind::Subscription {
                    entry.dialog = dialog_of(response);
                }
                self.active += usize::from(!std::mem::replace(&mut entry.is_active, true));
                self.accepted += 1;
                self.open -= 1;
            }
            401 | 407 if entry.challenges < 2 => {
                entry.challenges += 1;
                self.send(endpoint, index, Challenge::of(response, Algorithm::First));
            }
            status => {
                if status == 481 {
                    entry.dialog = None;
                    entry.generation += 1;
                }
                let retry_after = response.get("Retry-After").and_then(|value| value.parse().ok());
                self.fail(index, status.to_string(), retry_after.map_or(RETRY_DELAY, Duration::from_secs));
            }
        }
    }

    pub(super) fn on_timeout(&mut self, index: usize) {
        self.fail(index, "timeout".into(), RETRY_DELAY);
    }

    fn fail(&mut self, index: usize, cause: String, retry_after: Duration) {
        *self.failures.entry(cause).or_default() += 1;
        self.open -= 1;
        self.retries.insert((Instant::now() + retry_after, index));
    }
}

fn dialog_of(ok: &Message) -> Option<Box<(String, String)>> {
    Some(Box::new((tag_of(ok.get("To")?)?.to_owned(), uri_of(ok.get("Contact")?).to_owned())))
}
