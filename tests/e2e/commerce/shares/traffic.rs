//! Fills the shares whose rows come from calls, phones and gateways.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};

use serde_json::{Value, json};
use tandem_state::alerts::AlertKind;
use tandem_state::shares::Share;

use super::{Client, DID, GREEDY};
use crate::support::alerts::await_raised;
use crate::support::baresip::Baresip;
use crate::support::demo::{Account, Demo, Events};
use crate::support::phone::Phone;
use crate::support::sms::Smsc;
use crate::support::speech::hang_up_after;
use crate::support::talk::ConnectedCall;
use crate::support::{SOON, eventually};

/// The tenant on probation. Filling its share of extensions has given it those from 1000 on.
pub(super) struct Greedy<'a> {
    demo: &'a Demo,
    operator: &'a Client,
    smsc: &'a Smsc,
    events: Events,
    numbers: std::ops::RangeFrom<u32>,
    /// These stay until the test ends.
    calls: Vec<ConnectedCall>,
    /// A mail relay that never greets.
    silent_relay: TcpListener,
}

impl<'a> Greedy<'a> {
    pub(super) fn new(demo: &'a Demo, operator: &'a Client, smsc: &'a Smsc) -> Greedy<'a> {
        let silent_relay = TcpListener::bind("127.0.0.1:0").expect("a port");
        Greedy {
            silent_relay,
            demo,
            operator,
            smsc,
            events: demo.events(1),
            numbers: 1_000..,
            calls: Vec::new(),
        }
    }

    fn account(&mut self) -> Account {
        let number = self.numbers.next().expect("a number").to_string();
        let (tenant, domain) = ("baker-ltd".to_owned(), "baker-ltd.sip.lark.example".to_owned());
        Account { tenant, domain, password: format!("long-enough-{number}"), number }
    }

    fn recording_account(&mut self) -> Account {
        let account = self.account();
        self.patch(&format!("/extensions/{}", account.number), &json!({"record": "always"}));
        account
    }

    fn phone(&mut self) -> Phone {
        let account = self.account();
        Phone::registered(self.demo, &account, 1)
    }

    fn baresip(&self, account: &Account) -> Baresip {
        let phone = Baresip::start(account, self.demo.host(), self.demo.sip(1), 500.0);
        self.demo.await_registrations(1, account, 1);
        phone
    }

    fn patch(&self, path: &str, fields: &Value) {
        self.operator.expect("PATCH", &format!("{GREEDY}{path}"), &fields.to_string());
    }

    fn is_full(&self, share: Share) -> bool {
        let (used, limit) = self.operator.share(share.name());
        used == limit
    }

    #[track_caller]
    fn await_full(&self, share: Share) {
        eventually(SOON * 3, &format!("{} is full", share.name()), || self.is_full(share).then_some(()));
    }

    #[track_caller]
    fn await_event(&self, field: &str, value: &str) {
        let is_wanted = |event: &Value| event["tenant"] == "baker-ltd" && event[field] == value;
        eventually(SOON * 3, &format!("an event with {value}"), || {
            self.events.received().into_iter().find(is_wanted)
        });
    }

    /// Waits until the share has refused a row, and checks that it has not taken that row.
    #[track_caller]
    fn await_hit(&self, share: Share) {
        self.await_event("limit", share.name());
        assert!(self.is_full(share), "{share:?}");
    }

    fn call_mailbox(&mut self) -> Baresip {
        let account = self.account();
        let phone = self.baresip(&account);
        phone.command("dial", &format!("sip:600@{}", account.domain));
        phone
    }

    fn deliver_sms(&self, mut fields: Value) -> u32 {
        fields["destination_addr"] = DID.trim_start_matches('+').into();
        self.smsc.deliver("+447700900101", fields)
    }
}

/// The requests that filled the other shares had keys.
pub(super) fn idempotency_keys(greedy: &mut Greedy<'_>) {
    greedy.await_full(Share::IdempotencyKeys);
}

pub(super) fn voicemail(greedy: &mut Greedy<'_>) {
    let first = greedy.call_mailbox();
    hang_up_after(&first, 7.0);
    greedy.await_full(Share::Voicemail);
    let second = greedy.call_mailbox();
    greedy.await_hit(Share::Voicemail);
    second.hang_up();
}

pub(super) fn recordings(greedy: &mut Greedy<'_>) {
    let (ann, bob) = (greedy.recording_account(), greedy.account());
    let (caller, _callee) = (greedy.baresip(&ann), greedy.baresip(&bob));
    caller.dial(&bob);
    hang_up_after(&caller, 7.0);
    greedy.await_full(Share::Recordings);
    let account = greedy.recording_account();
    let mut call = ConnectedCall::between(Phone::registered(greedy.demo, &account, 1), greedy.phone());
    greedy.await_event("event", "recording.refused");
    call.hang_up();
}

/// The speech service hangs on the voicemail message, so the recording has found the share full.
pub(super) fn pending_transcripts(greedy: &mut Greedy<'_>) {
    greedy.await_hit(Share::PendingTranscripts);
}

pub(super) fn subscriptions(greedy: &mut Greedy<'_>) {
    let mut phone = greedy.phone();
    for number in ["1100", "1101"] {
        phone.subscribe(number, "dialog");
        phone.await_notify(number);
    }
    greedy.await_full(Share::Subscriptions);
    assert!(phone.try_subscribe("1102", "dialog").status() >= Some(400));
    greedy.await_hit(Share::Subscriptions);
}

/// The addressee has no phone, so the messages wait.
pub(super) fn instant_messages(greedy: &mut Greedy<'_>) {
    let mut phone = greedy.phone();
    for text in ["One", "Two", "Three"] {
        phone.send_message("1100", text);
    }
    greedy.await_hit(Share::InstantMessages);
}

/// Each order has a notice, which cannot be sent.
pub(super) fn pending_notices(greedy: &mut Greedy<'_>) {
    let server = format!("smtp://{}", greedy.silent_relay.local_addr().expect("an address"));
    greedy.operator.expect("PATCH", "/v1/mail-relays/main", &json!({"server": server}).to_string());
    for product in ["p1000", "p1001", "p1002"] {
        let order = json!({"items": [{"product": product}]});
        greedy.operator.expect("POST", &format!("{GREEDY}/orders"), &order.to_string());
    }
    greedy.await_hit(Share::PendingNotices);
}

/// Answers one request. It refuses the events about queues, and takes the others.
fn refuse_queues(stream: TcpStream) -> std::io::Result<()> {
    let mut reader = BufReader::new(stream);
    let head: Vec<String> =
        (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let length =
        |line: &String| line.to_ascii_lowercase().strip_prefix("content-length: ")?.parse::<usize>().ok();
    let mut body = vec![0; head.iter().find_map(length).unwrap_or(0)];
    reader.read_exact(&mut body)?;
    let status = if String::from_utf8_lossy(&body).contains("queues") { "400 Bad Request" } else { "200 OK" };
    write!(reader.get_mut(), "HTTP/1.1 {status}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
}

/// A webhook's receiver refuses three events and takes a later one, so the three are skipped.
pub(super) fn skipped_deliveries(greedy: &mut Greedy<'_>) {
    let (operator, host) = (greedy.operator, greedy.demo.host());
    let receiver = TcpListener::bind((host, 0)).expect("a port");
    let url = format!("http://{}/in", receiver.local_addr().expect("an address"));
    std::thread::spawn(move || receiver.incoming().flatten().for_each(|stream| drop(refuse_queues(stream))));
    greedy.demo.apply(&json!({"inner_networks": [{"network": format!("{host}/32")}]}));
    let (path, webhook) = (
        format!("{GREEDY}/webhooks/w1000"),
        json!({"url": url, "secret": "0123456789abcdef01234567", "events": ["limit.hit"]}),
    );
    operator.expect("DELETE", &path, "");
    operator.expect("PUT", &path, &webhook.to_string());
    for list in ["queues", "queues", "queues", "rooms"] {
        assert_eq!(operator.send("PUT", &format!("{GREEDY}/{list}/more"), "{}").0, 409);
    }
    eventually(SOON * 9, "two items are listed", || greedy.is_full(Share::SkippedDeliveries).then_some(()));
    await_raised(greedy.demo, 1, AlertKind::MessageLost);
    assert!(greedy.is_full(Share::SkippedDeliveries));
}

pub(super) fn inbound_sms(greedy: &mut Greedy<'_>) {
    let mut texts = (0..).map(|nth: u32| json!({"short_message": format!("Text {nth}")}));
    // The count starts again with each minute.
    eventually(SOON * 3, "a refusal at the share", || {
        (greedy.deliver_sms(texts.next()?) != 0 && greedy.is_full(Share::InboundSmsPerMinute)).then_some(())
    });
    greedy.await_event("limit", Share::InboundSmsPerMinute.name());
}

pub(super) fn incomplete_sms(greedy: &mut Greedy<'_>) {
    greedy.patch("", &json!({"shares": {"inbound_sms_per_minute": 60}}));
    let first_part = |reference: u16| {
        json!({"sar_msg_ref_num": reference, "sar_total_segments": 2, "sar_segment_seqnum": 1,
            "short_message": "Hi"})
    };
    let is_taken = [1, 2, 3].map(|reference| greedy.deliver_sms(first_part(reference)) == 0);
    assert_eq!(is_taken, [true, true, false]);
    greedy.await_hit(Share::IncompleteSms);
}

pub(super) fn calls(greedy: &mut Greedy<'_>) {
    eventually(SOON, "the earlier calls have ended", || {
        (greedy.operator.share("calls").0 == 0).then_some(())
    });
    greedy.patch("", &json!({"limits": {"calls": null}}));
    for _ in 0..2 {
        let call = ConnectedCall::between(greedy.phone(), greedy.phone());
        greedy.calls.push(call);
    }
    let mut phone = greedy.phone();
    let mut refused = phone.call("600");
    phone.expect(&mut refused, 503);
    greedy.await_hit(Share::Calls);
}

/// With a share of nothing, each deletion displaces the tenant's earlier ones, and nobody else's.
pub(super) fn trash(greedy: &mut Greedy<'_>) {
    let operator = greedy.operator;
    operator.expect("DELETE", "/v1/tenants/globex/extensions/101", "");
    for room in ["r1000", "r1001", "r1002"] {
        operator.expect("DELETE", &format!("{GREEDY}/rooms/{room}"), "");
        operator.expect("PUT", &format!("{GREEDY}/rooms/{room}"), "{}");
    }
    let entries = greedy.demo.items(1, "/v1/trash");
    assert_eq!(entries.iter().map(|entry| &entry["key"]).collect::<Vec<_>>(), ["r1002", "101"]);
}
