//! The SIP trace: a bounded buffer of this node's recent messages, for troubleshooting. Digest responses and DTMF are
//! masked on output.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::{DefaultHasher, Hasher};
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use tandem_encoding::Record;
use tandem_sip::message::Message;
use tandem_sip::uri::Uri;
use tandem_state::privacy::TraceScope;
use tandem_state::{CallId, ClusterTime, Flow, NodeId, State};
use tandem_switching::endpoint::dialog::DialogId;
use tokio::task::JoinSet;

use crate::node::LocalNode;
use crate::peers::messages::{CallPeerRequest, CallPeerResponse, decode, encode};

/// The capacity of the buffer in bytes.
const OCTETS_MAX: usize = 8 << 20;
/// The number of recent calls whose legs can be correlated.
const CALLS_MAX: usize = 5_000;
/// The maximum number of messages that one node returns. The newest are kept.
pub const TRACE_MESSAGES_MAX: usize = 400;
/// A SIP message is retransmitted for at most this long (64 times T1).
const RETRANSMISSIONS_MS: u64 = 32_000;
/// The timeout for another node's response.
const NODE_TIMEOUT: Duration = Duration::from_secs(2);

/// A SIP message that a node sent or received.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct TraceEntry {
    /// The time when it was sent or received.
    #[n(1)]
    pub at: ClusterTime,
    /// The node that traced it.
    #[n(2)]
    pub node: NodeId,
    /// True if the node sent it, false if it received it.
    #[n(3)]
    pub is_sent: bool,
    /// The flow that carried it.
    #[n(4)]
    pub flow: Flow,
    /// The complete message, with secrets masked.
    #[n(5)]
    pub text: String,
}

/// Selects traced messages. A match on any field includes all legs of the same call.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct TraceFilter {
    /// A call.
    #[n(1)]
    pub call: Option<CallId>,
    /// The user part of the From or To URI.
    #[n(2)]
    pub number: Option<String>,
    /// The remote address.
    #[n(3)]
    pub host: Option<IpAddr>,
    /// SIP Call-IDs to include as well, and the tags of legs.
    #[n(4)]
    pub call_ids: Vec<String>,
}

/// One node's result for a [`TraceFilter`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub(crate) struct TraceResult {
    #[n(1)]
    messages: Vec<TraceEntry>,
    /// The Call-IDs of the matching dialogs, for querying the other nodes. A call's owner adds the tags of its legs,
    /// whose messages may all have passed another node's socket.
    #[n(2)]
    call_ids: Vec<String>,
}

/// This node's trace buffer.
#[derive(Default)]
pub(crate) struct Trace(Mutex<TraceBuffer>);

#[derive(Default)]
struct TraceBuffer {
    messages: VecDeque<CapturedMessage>,
    /// The text of `messages`, back to back. It is a copy, so that a message's own memory is reused while it is still
    /// in the CPU cache.
    octets: VecDeque<u8>,
    calls: VecDeque<(CallId, BTreeSet<DialogId>)>,
    /// The hashes and times of the last messages before an erasure. Their retransmissions are not shown.
    erased: BTreeMap<u64, ClusterTime>,
    /// The ID of the latest erasure whose messages are dropped.
    last_erasure: u64,
}

impl TraceBuffer {
    fn forget(&mut self, scope: &TraceScope) {
        let may_recur = |at: ClusterTime| at.plus_ms(RETRANSMISSIONS_MS) >= scope.until;
        let TraceBuffer { messages, octets, erased, .. } = self;
        erased.retain(|_, at| may_recur(*at));
        let (all, mut read, mut kept) = (octets.make_contiguous(), 0_usize, 0_usize);
        messages.retain(|message| {
            let range = read..read + message.len;
            read = range.end;
            let Some(text) = all.get(range.clone()) else { return false };
            let is_erased = scope.covers(message.at, &String::from_utf8_lossy(text));
            if !is_erased {
                all.copy_within(range, kept);
                kept += message.len;
            } else if may_recur(message.at) {
                erased.insert(hash_of(text), message.at);
            }
            !is_erased
        });
        octets.truncate(kept);
    }
}

#[derive(Clone)]
struct CapturedMessage {
    at: ClusterTime,
    is_sent: bool,
    flow: Flow,
    len: usize,
}

impl Trace {
    pub(crate) fn capture(&self, at: ClusterTime, is_sent: bool, flow: &Flow, bytes: &[u8]) {
        let mut buffer = self.lock();
        if buffer.octets.capacity() == 0 {
            buffer.octets.reserve_exact(OCTETS_MAX);
        }
        while buffer.octets.len() + bytes.len() > OCTETS_MAX {
            let Some(first) = buffer.messages.pop_front() else { return };
            buffer.octets.drain(..first.len);
        }
        buffer.octets.extend(bytes);
        buffer.messages.push_back(CapturedMessage { at, is_sent, flow: flow.clone(), len: bytes.len() });
    }

    /// Records that these dialogs are legs of one call.
    pub(crate) fn link_legs(&self, id: CallId, dialogs: BTreeSet<DialogId>) {
        let mut buffer = self.lock();
        if buffer.calls.len() >= CALLS_MAX {
            buffer.calls.pop_front();
        }
        buffer.calls.push_back((id, dialogs));
    }

    /// Drops a tenant's messages from before each of its erasures, because they may name the erased person.
    pub(crate) fn forget_erased(&self, view: &State) {
        let mut buffer = self.lock();
        let known = buffer.last_erasure;
        for (id, erasure) in view.privacy.erasures().iter().rev().take_while(|(id, _)| **id > known) {
            if buffer.messages.front().is_some_and(|oldest| oldest.at <= erasure.at) {
                buffer.forget(&TraceScope::of(&view.common, erasure));
            }
            buffer.last_erasure = buffer.last_erasure.max(*id);
        }
    }

    fn lock(&self) -> MutexGuard<'_, TraceBuffer> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// This node's matching messages.
    pub(crate) fn query(&self, local: &LocalNode, filter: &TraceFilter) -> TraceResult {
        self.forget_erased(&local.cluster.view());
        self.find(local.id, filter)
    }

    fn find(&self, node: NodeId, filter: &TraceFilter) -> TraceResult {
        let (mut octets, messages, calls, erased) = {
            let buffer = self.lock();
            let (older, newer) = buffer.octets.as_slices();
            (
                Bytes::from([older, newer].concat()),
                buffer.messages.iter().cloned().collect::<Vec<CapturedMessage>>(),
                buffer.calls.iter().cloned().collect::<Vec<_>>(),
                buffer.erased.clone(),
            )
        };
        let texts: Vec<Bytes> = messages.iter().map(|passed| octets.split_to(passed.len)).collect();
        let read = messages
            .iter()
            .zip(&texts)
            .filter(|(_, text)| erased.is_empty() || !erased.contains_key(&hash_of(text)))
            .filter_map(|(passed, text)| Some((passed, text, Message::parse(text.clone()).ok()?)));
        let read: Vec<(&CapturedMessage, &Bytes, Message)> = read.collect();
        let mut call_ids: BTreeSet<&str> = filter.call_ids.iter().map(String::as_str).collect();
        let seeds = read.iter().filter(|(passed, _, message)| matches_filter(filter, passed, message));
        call_ids.extend(seeds.map(|(_, _, message)| message.call_id()));
        let of_call = calls.iter().filter(|(id, _)| filter.call == Some(*id));
        let own_legs: BTreeSet<DialogId> = of_call.flat_map(|(_, dialogs)| dialogs).copied().collect();
        let mut legs = own_legs.clone();
        legs.extend(filter.call_ids.iter().filter_map(|tag| DialogId::of_tag(tag)));
        loop {
            let before = (call_ids.len(), legs.len());
            for (_, _, message) in &read {
                let ours = dialogs(message);
                if call_ids.contains(message.call_id()) {
                    legs.extend(ours);
                } else if ours.into_iter().any(|dialog| legs.contains(&dialog)) {
                    call_ids.insert(message.call_id());
                }
            }
            let joined = calls.iter().filter(|(_, dialogs)| !dialogs.is_disjoint(&legs));
            let joined: Vec<DialogId> = joined.flat_map(|(_, dialogs)| dialogs.iter().copied()).collect();
            legs.extend(joined);
            if before == (call_ids.len(), legs.len()) {
                break;
            }
        }
        let shown = read.iter().rev().filter(|(_, _, message)| call_ids.contains(message.call_id()));
        let shown = shown.take(TRACE_MESSAGES_MAX).map(|(passed, text, _)| TraceEntry {
            at: passed.at,
            node,
            is_sent: passed.is_sent,
            flow: passed.flow.clone(),
            text: masked(&String::from_utf8_lossy(text)),
        });
        let mut messages: Vec<TraceEntry> = shown.collect();
        messages.reverse();
        let tags = own_legs.iter().map(DialogId::to_string);
        TraceResult { messages, call_ids: call_ids.into_iter().map(str::to_owned).chain(tags).collect() }
    }
}

fn hash_of(text: &[u8]) -> u64 {
    let mut hasher = DefaultHasher::new();
    hasher.write(text);
    hasher.finish()
}

fn matches_filter(filter: &TraceFilter, passed: &CapturedMessage, message: &Message) -> bool {
    let is_of = |uri: &str, number: &str| {
        Uri::parse(uri).ok().and_then(|uri| uri.number().map(|own| own == number)).unwrap_or(false)
    };
    let number = filter.number.as_deref();
    let by_number =
        number.is_some_and(|number| is_of(message.from().uri, number) || is_of(message.to().uri, number));
    by_number || filter.host.is_some_and(|host| passed.flow.remote.ip() == host)
}

/// The local dialog IDs in a message's From and To tags.
fn dialogs(message: &Message) -> Vec<DialogId> {
    let tags = [message.from().tag(), message.to().tag()];
    tags.into_iter().flatten().filter_map(DialogId::of_tag).collect()
}

/// Masks the values of `pn-prid` and `pn-param`, with which a reader could send a phone push notifications.
fn without_push_tokens(text: &str) -> String {
    let (mut shown, mut rest) = (String::new(), text);
    let next = |rest: &str| {
        rest.as_bytes()
            .windows(6)
            .position(|start| start.eq_ignore_ascii_case(b";pn-pr") || start.eq_ignore_ascii_case(b";pn-pa"))
    };
    while let Some((before, parameter)) = next(rest).map(|at| rest.split_at(at + 1)) {
        let (parameter, after) =
            parameter.split_at(parameter.find([';', '>', ' ', '\r']).unwrap_or(parameter.len()));
        let name = parameter
            .split_once('=')
            .map(|(name, _)| name)
            .filter(|name| !name.eq_ignore_ascii_case("pn-provider"));
        shown.extend([before, name.unwrap_or(parameter), name.map_or("", |_| "=***")]);
        rest = after;
    }
    shown + rest
}

/// Masks Digest responses, which allow an offline password attack, and INFO bodies, whose DTMF may be part of a PIN.
pub(crate) fn masked(text: &str) -> String {
    let text = without_push_tokens(text);
    let text = text.as_str();
    let text =
        match text.split_once("\r\n\r\n").filter(|(_, body)| text.starts_with("INFO ") && !body.is_empty()) {
            Some((head, _)) => &format!("{head}\r\n\r\n***"),
            None => text,
        };
    const DIGEST_RESPONSE: &str = "response=\"";
    let mut parts = text.split(DIGEST_RESPONSE);
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |shown, part| {
        let rest = part.split_once('"').map_or("", |(_, rest)| rest);
        shown + DIGEST_RESPONSE + "***\"" + rest
    })
}

/// Collects the matching messages from all nodes, in time order. Only a call's owner knows all its legs, so a second
/// round queries the Call-IDs that the first round found.
pub(crate) async fn trace(local: &Arc<LocalNode>, own: &Trace, mut filter: TraceFilter) -> Vec<TraceEntry> {
    let mut all = Vec::new();
    for _ in 0..2 {
        let found = query_all_nodes(local, own, &filter).await;
        let call_ids: BTreeSet<String> =
            found.iter().flat_map(|found| found.call_ids.iter().cloned()).collect();
        all = found.into_iter().flat_map(|found| found.messages).collect();
        if call_ids.len() == filter.call_ids.len() {
            break;
        }
        filter.call_ids = call_ids.into_iter().take(TRACE_MESSAGES_MAX).collect();
    }
    all.sort_by_key(|entry| entry.at);
    all
}

async fn query_all_nodes(local: &Arc<LocalNode>, own: &Trace, filter: &TraceFilter) -> Vec<TraceResult> {
    let mut requests = JoinSet::new();
    for node in local.cluster.view().nodes.records().keys().copied().filter(|node| *node != local.id) {
        let (local, request) =
            (Arc::clone(local), encode(&CallPeerRequest::Trace { filter: filter.clone() }));
        requests.spawn(async move {
            let response = local.cluster.call_peer(node, request, NODE_TIMEOUT).await.ok()?;
            match decode::<CallPeerResponse>(&response)? {
                CallPeerResponse::Trace(found) => Some(found),
                _ => None,
            }
        });
    }
    let mut found = vec![own.query(local, filter)];
    while let Some(response) = requests.join_next().await {
        found.extend(response.ok().flatten());
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(call_id: &str, from: &str, tag: &str, credentials: &str) -> Bytes {
        format!(
            "INVITE sip:102@a.example SIP/2.0\r\nVia: SIP/2.0/UDP h;branch=z9hG4bK{call_id}\r\n\
             From: <sip:{from}@a.example>;tag={tag}\r\n\
             To: <sip:102@a.example>\r\nCall-ID: {call_id}\r\nCSeq: 1 INVITE\r\n{credentials}Content-Length: 0\r\n\r\n"
        )
        .into()
    }

    fn flow() -> Flow {
        let (local, remote) = ("192.0.2.1:5060".parse().unwrap(), "192.0.2.7:5060".parse().unwrap());
        Flow { node: NodeId(1), transport: tandem_state::Transport::Udp, local, remote, connection: 0 }
    }

    #[test]
    fn a_match_on_one_leg_finds_both_and_digest_responses_are_masked() {
        let trace = Trace::default();
        let legs = [DialogId::from(tandem_state::LegId(0x1a)), DialogId::from(tandem_state::LegId(0x1b))];
        let credentials = "Authorization: Digest username=\"101\", response=\"0123\", nc=1\r\n";
        let sent = [
            message("one", "101", &legs[0].to_string(), credentials),
            message("two", "pbx", &legs[1].to_string(), ""),
            message("other", "109", "x", ""),
        ];
        for (at, bytes) in (0..).zip(&sent) {
            trace.capture(ClusterTime(at), false, &flow(), bytes);
        }
        trace.link_legs(CallId(7), legs.into_iter().collect());
        let found =
            trace.find(NodeId(1), &TraceFilter { number: Some("101".into()), ..TraceFilter::default() });
        assert_eq!(found.call_ids, ["one", "two"]);
        assert_eq!(found.messages.len(), 2);
        assert!(found.messages.iter().all(|message| !message.text.contains("0123")));
        assert!(found.messages[0].text.contains("response=\"***\", nc=1"), "{}", found.messages[0].text);
        let by_call = trace.find(NodeId(1), &TraceFilter { call: Some(CallId(7)), ..TraceFilter::default() });
        assert_eq!(by_call.messages, found.messages);
        let owner = Trace::default();
        owner.link_legs(CallId(7), [legs[1]].into());
        let call_ids =
            owner.find(NodeId(2), &TraceFilter { call: Some(CallId(7)), ..TraceFilter::default() }).call_ids;
        let relayed = trace.find(NodeId(1), &TraceFilter { call_ids, ..TraceFilter::default() });
        assert_eq!(relayed.messages, found.messages, "an owner that has none of the messages finds them");
    }

    fn forget(trace: &Trace, until: u64, domain: &str) {
        trace.lock().forget(&TraceScope::new(ClusterTime(until), domain, std::iter::empty()));
    }

    #[test]
    fn an_erasure_keeps_the_messages_of_other_tenants() {
        let trace = Trace::default();
        let other =
            String::from_utf8_lossy(&message("other", "101", "a", "")).replace("a.example", "b.example");
        trace.capture(ClusterTime(1), false, &flow(), &message("own", "101", "a", ""));
        trace.capture(ClusterTime(1), false, &flow(), other.as_bytes());
        forget(&trace, 2, "a.example");
        let found =
            trace.find(NodeId(1), &TraceFilter { number: Some("101".into()), ..TraceFilter::default() });
        assert_eq!(found.call_ids, ["other"]);
        assert_eq!(found.messages[0].text, other);
    }

    #[test]
    fn an_erasure_drops_the_messages_before_it() {
        let trace = Trace::default();
        for (at, call_id) in [(1, "before"), (2, "during"), (3, "after")] {
            trace.capture(ClusterTime(at), false, &flow(), &message(call_id, "101", "a", ""));
        }
        forget(&trace, 2, "a.example");
        let found =
            trace.find(NodeId(1), &TraceFilter { number: Some("101".into()), ..TraceFilter::default() });
        assert_eq!(found.call_ids, ["after"]);
        assert_eq!(found.messages[0].text.as_bytes(), message("after", "101", "a", ""));
    }

    #[test]
    fn a_retransmission_of_an_erased_message_is_not_shown() {
        let trace = Trace::default();
        let capture =
            |at, call_id| trace.capture(ClusterTime(at), true, &flow(), &message(call_id, "101", "a", ""));
        capture(1, "first");
        forget(&trace, 2, "a.example");
        capture(3, "second");
        capture(5, "second");
        forget(&trace, 4, "a.example");
        capture(6, "first");
        capture(7, "new");
        let found =
            trace.find(NodeId(1), &TraceFilter { number: Some("101".into()), ..TraceFilter::default() });
        assert_eq!(found.call_ids, ["new"]);
    }

    #[test]
    fn dtmf_in_an_info_body_is_masked() {
        let info =
            "INFO sip:a SIP/2.0\r\nContent-Type: application/dtmf-relay\r\n\r\nSignal=7\r\nDuration=160\r\n";
        assert_eq!(masked(info), "INFO sip:a SIP/2.0\r\nContent-Type: application/dtmf-relay\r\n\r\n***");
        assert_eq!(masked("INFO sip:a SIP/2.0\r\n\r\n"), "INFO sip:a SIP/2.0\r\n\r\n");
    }

    #[test]
    fn push_tokens_are_masked() {
        let contact = "Contact: <sip:a@b;pn-provider=fcm;PN-PRID=a:b;pn-param=c>;expires=1";
        assert_eq!(masked(contact), "Contact: <sip:a@b;pn-provider=fcm;PN-PRID=***;pn-param=***>;expires=1");
    }

    #[test]
    fn memory_is_bounded() {
        let trace = Trace::default();
        let long = Bytes::from(vec![b'x'; 60_000]);
        (0..1_000).for_each(|at| trace.capture(ClusterTime(at), true, &flow(), &long));
        assert!(trace.lock().octets.capacity() <= OCTETS_MAX);
        assert!(trace.lock().messages.len() < 200);
    }

    #[test]
    fn messages_are_intact_after_the_buffer_wraps() {
        let trace = Trace::default();
        let padding = format!("Subject: {}\r\n", "x".repeat(7_000));
        let sent: Vec<Bytes> = (0..1_300).map(|n| message(&n.to_string(), "101", "a", &padding)).collect();
        sent.iter().for_each(|bytes| trace.capture(ClusterTime(0), false, &flow(), bytes));
        let found =
            trace.find(NodeId(1), &TraceFilter { number: Some("101".into()), ..TraceFilter::default() });
        let texts = found.messages.iter().map(|entry| entry.text.as_bytes());
        assert!(texts.eq(sent[sent.len() - TRACE_MESSAGES_MAX..].iter().map(|bytes| &bytes[..])));
    }
}
