//! Creates a group's registrations or its subscriptions, and refreshes each of them at half its lifetime.

use super::Options;
use super::group::Transport;
use super::tenants::Phone;
use crate::digest::{Algorithm, Challenge};
use crate::message::{Message, tag_of, uri_of};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// The wait after a failure without `Retry-After`.
const RETRY_DELAY: Duration = Duration::from_secs(5);
/// The first pass pauses at this many open transactions, so that a slow server does not get an avalanche.
const FIRST_PASS_WINDOW: usize = 200;
/// The event packages, each with the type of its body.
const BLF: (&str, &str) = ("dialog", "application/dialog-info+xml");
const MWI: (&str, &str) = ("message-summary", "application/simple-message-summary");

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

/// The progress of some registrations or subscriptions.
#[derive(Debug, Clone, Default)]
pub(super) struct Counts {
    wanted: usize,
    active: usize,
    accepted: u64,
    failures: BTreeMap<String, u64>,
}

impl Counts {
    /// Whether the server has accepted every entry.
    pub(super) fn is_complete(&self) -> bool {
        self.active == self.wanted
    }

    pub(super) fn merge(&mut self, other: &Counts) {
        self.wanted += other.wanted;
        self.active += other.active;
        self.accepted += other.accepted;
        for (cause, count) in &other.failures {
            *self.failures.entry(cause.clone()).or_default() += count;
        }
    }

    pub(super) fn json(&self) -> Value {
        json!({"active": self.active, "accepted": self.accepted, "failures": self.failures})
    }
}

struct Entry {
    phone: Phone,
    /// The extension in the To header. A subscription to the phone's own is for MWI, and any other for BLF.
    to: Phone,
    cseq: u32,
    /// Counts the subscriptions that the server has ended. Each needs a new Call-ID.
    generation: u32,
    /// The server's tag and contact in a subscription.
    dialog: Option<Box<(String, String)>>,
    challenges: u8,
    is_active: bool,
}

impl Entry {
    fn new(phone: Phone, to: Phone) -> Entry {
        Entry { phone, to, cseq: 0, generation: 0, dialog: None, challenges: 0, is_active: false }
    }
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
    /// The time between the requests of the first pass. Each group has its share of the rate.
    first_interval: Duration,
    counts: Counts,
}

impl<'a> Refresher<'a> {
    pub(super) fn new(options: &'a Options, kind: Kind, phones: &[Phone]) -> Self {
        let per_phone = if kind == Kind::Registration { 1 } else { options.subscriptions };
        let nth_entries = |nth| phones.iter().map(move |phone| Entry::new(*phone, phone.after(nth, options)));
        let entries: Vec<Entry> = (0..per_phone).flat_map(nth_entries).collect();
        let share = phones.len().max(1) as f64 / (options.tenants * options.phones) as f64;
        Refresher {
            options,
            kind,
            turns: 0,
            next_at: None,
            retries: BTreeSet::new(),
            open: 0,
            first_interval: (Duration::from_secs(1) / options.rate).div_f64(share),
            counts: Counts { wanted: entries.len(), ..Counts::default() },
            entries,
        }
    }

    pub(super) fn counts(&self) -> &Counts {
        &self.counts
    }

    /// Sends the requests that are due.
    pub(super) fn send_due(&mut self, transport: &mut impl Transport, now: Instant) {
        while let Some(&(_, index)) = self.retries.first().filter(|(at, _)| *at <= now) {
            self.retries.pop_first();
            self.begin(transport, index);
        }
        let count = self.entries.len();
        let mut at = self.next_at.unwrap_or(now);
        while at <= now && count > 0 {
            let is_first_pass = self.turns < count;
            if is_first_pass && self.open >= FIRST_PASS_WINDOW {
                at = now;
                break;
            }
            self.begin(transport, self.turns % count);
            self.turns += 1;
            at += if is_first_pass {
                self.first_interval
            } else {
                Duration::from_secs(self.kind.expires_s() / 2).div_f64(count as f64)
            };
        }
        self.next_at = Some(at);
    }

    fn begin(&mut self, transport: &mut impl Transport, index: usize) {
        let Some(entry) = self.entries.get_mut(index) else { return };
        entry.challenges = 0;
        self.open += 1;
        self.send(transport, index, None);
    }

    fn send(&mut self, transport: &mut impl Transport, index: usize, challenge: Option<Challenge>) {
        let Some(entry) = self.entries.get_mut(index) else { return };
        let (from, to) = (entry.phone, entry.to);
        entry.cseq += 1;
        let method = self.kind.method();
        let (uri, to) = match (self.kind, entry.dialog.as_deref()) {
            (Kind::Registration, _) => (format!("sip:{}", to.domain()), format!("<{}>", to.uri())),
            (Kind::Subscription, None) => (to.uri(), format!("<{}>", to.uri())),
            (Kind::Subscription, Some((tag, target))) => {
                (target.clone(), format!("<{}>;tag={tag}", to.uri()))
            }
        };
        let id = format!(
            "{method}-{}-{}-{}-{}",
            from.user(),
            entry.to.number,
            entry.generation,
            std::process::id()
        );
        let mut request = Message::request(method, &uri)
            .with("Max-Forwards", "70")
            .with("From", &format!("<{}>;tag={id}", from.uri()))
            .with("To", &to)
            .with("Call-ID", &format!("{id}@phones"))
            .with("CSeq", &format!("{} {method}", entry.cseq))
            .with("Expires", &self.kind.expires_s().to_string());
        if self.kind == Kind::Subscription {
            let (event, accept) = if entry.to == from { MWI } else { BLF };
            request = request.with("Event", event).with("Accept", accept);
        }
        if let Some(mut challenge) = challenge {
            let (name, value) = challenge.answer(&from.credentials(self.options), method, &uri);
            request.add(name, &value);
        }
        transport.request(request, from, from.server(self.options), index);
    }

    pub(super) fn on_response(&mut self, transport: &mut impl Transport, index: usize, response: &Message) {
        let Some(entry) = self.entries.get_mut(index) else { return };
        match response.status().unwrap_or(0) {
            0..200 => {}
            200..300 => {
                if self.kind == Kind::Subscription {
                    entry.dialog = dialog_of(response);
                }
                self.counts.active += usize::from(!std::mem::replace(&mut entry.is_active, true));
                self.counts.accepted += 1;
                self.open -= 1;
            }
            401 | 407 if entry.challenges < 2 => {
                entry.challenges += 1;
                self.send(transport, index, Challenge::of(response, Algorithm::First));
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

    pub(super) fn on_failure(&mut self, index: usize, cause: &str) {
        self.fail(index, cause.into(), RETRY_DELAY);
    }

    /// Sends an entry's request out of turn.
    pub(super) fn repeat(&mut self, index: usize, at: Instant) {
        self.retries.insert((at, index));
    }

    fn fail(&mut self, index: usize, cause: String, retry_after: Duration) {
        *self.counts.failures.entry(cause).or_default() += 1;
        self.open -= 1;
        self.retries.insert((Instant::now() + retry_after, index));
    }
}

fn dialog_of(ok: &Message) -> Option<Box<(String, String)>> {
    Some(Box::new((tag_of(ok.get("To")?)?.to_owned(), uri_of(ok.get("Contact")?).to_owned())))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::SocketAddrV4;

    impl Transport for Vec<Message> {
        fn request(&mut self, request: Message, _: Phone, _: SocketAddrV4, _: usize) {
            self.push(request);
        }
    }

    #[test]
    fn a_phone_subscribes_to_its_mwi_and_the_next_extensions_and_refreshes_in_the_dialog() {
        let (options, mut sent, now) = (Options::example(), Vec::new(), Instant::now());
        let mut refresher =
            Refresher::new(&options, Kind::Subscription, &[Phone { tenant: 1, number: 1002 }]);
        refresher.send_due(&mut sent, now);
        refresher.send_due(&mut sent, now + Duration::from_secs(40));
        let first: Vec<_> =
            sent.iter().map(|sent| (sent.get("Event").unwrap(), sent.uri().unwrap())).collect();
        let (mwi, blf) = (("message-summary", "sip:1002@t1.example"), ("dialog", "sip:1000@t1.example"));
        assert_eq!(first, [mwi, blf, ("dialog", "sip:1001@t1.example")]);

        let ok = Message::response(&sent[0], 200, "OK", "server").with("Contact", "<sip:1002@127.0.0.1>");
        refresher.on_response(&mut sent, 0, &ok);
        refresher.send_due(&mut sent, now + Duration::from_secs(60));
        assert_eq!((sent[3].get("To"), sent[3].get("Call-ID")), (ok.get("To"), ok.get("Call-ID")));
    }
}
