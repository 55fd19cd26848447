//! A cluster that sells numbers and handsets, with the sandbox as its suppliers, and its customers.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, SocketAddrV4, TcpStream};
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;

use serde_json::{Value, json};
use tandem_sandbox::{Sandbox, grandstream, redirect, telnyx, twilio};
use tandem_state::billing::money::Money;

use super::carrier::answer_next_call;
use super::demo::{Account, Demo};
use super::phone::Phone;
use super::{SOON, eventually, sandbox};

/// The time limit for a job's work, which includes its back-off after failures.
pub const PATIENCE: Duration = Duration::from_secs(90);
/// The prefixes of the numbers that the fakes sell in the UK.
pub const TELNYX_UK: &str = "+4420794602";
pub const TWILIO_UK: &str = "+4416149602";
pub const MESSAGING_PROFILE: &str = "40017a7b-0000-4000-8000-000000000001";
pub const SMS_URL: &str = "https://pbx.example/v1/sms-gateways/twilio/webhook";
pub const SETUP_FEE: &str = "2.00";
pub const PORTING_FEE: &str = "7.00";
pub const HANDSET_PRICE: &str = "15.00";
const OPENING_BALANCE: &str = "50.00";
const CUSTOMERS: u16 = 40;
const CARRIER_HOST: u8 = 40;

pub struct Shop {
    pub demo: Demo,
    pub sandbox: Sandbox,
    next_customer: AtomicU16,
    next_carrier_port: AtomicU16,
}

fn partners(sandbox: &Sandbox) -> Value {
    let (client_id, secret) = (redirect::CLIENT_ID, redirect::CLIENT_SECRET);
    json!({
        "number_suppliers": [
            {"name": "telnyx", "kind": "telnyx", "url": sandbox.url("/telnyx/v2"), "api_key": telnyx::API_KEY,
                "messaging_profile": MESSAGING_PROFILE},
            {"name": "twilio", "kind": "twilio", "url": sandbox.url("/twilio"), "account": twilio::ACCOUNT_SID,
                "api_key": twilio::AUTH_TOKEN, "sms_url": SMS_URL},
            {"name": "wholesale", "kind": "email", "email": "porting@wholesale.example"},
        ],
        "redirect_services": [
            {"name": "ymcs", "kind": "yealink", "url": sandbox.url("/yealink"), "client_id": client_id,
                "client_secret": secret},
            {"name": "gdms", "kind": "grandstream", "url": sandbox.url("/grandstream"), "client_id": client_id,
                "client_secret": secret, "username": grandstream::USERNAME, "password": grandstream::PASSWORD,
                "site": grandstream::SITE},
        ],
    })
}

fn catalogue_and_customers() -> Value {
    let hardware = |vendor: &str, model: &str| {
        json!({"name": model, "kind": "hardware", "vendor": vendor, "model": model, "currency": "GBP",
            "setup": HANDSET_PRICE})
    };
    let customer = |index: u16| {
        json!({"name": format!("c{index}"), "domain": format!("c{index}.example"), "currency": "GBP",
            "account": {"balance": OPENING_BALANCE, "rate_deck": "retail"},
            "extensions": [{"number": "101", "password": format!("c{index}-Secret-101")}]})
    };
    json!({
        "rate_decks": [{"name": "retail", "currency": "GBP", "rates": [{"prefix": "+44", "per_minute": "0.02"}]}],
        "number_ranges": [{"name": "london", "first": "+442079460100", "last": "+442079460199"}],
        "products": [
            {"name": "did", "currency": "GBP", "setup": SETUP_FEE, "monthly": "1.00", "porting": PORTING_FEE},
            hardware("yealink", "t54w"),
            hardware("grandstream", "grp2614"),
        ],
        "handsets": [
            {"mac": "00005e005301", "product": "t54w", "serial": "Y1"},
            {"mac": "00005e005302", "product": "grp2614", "serial": "G1"},
        ],
        "tenants": (0..CUSTOMERS).map(customer).collect::<Vec<_>>(),
    })
}

impl Shop {
    pub fn open() -> Shop {
        let (sandbox, demo) = (sandbox::start(), Demo::start_with(&catalogue_and_customers().to_string()));
        let carrier = Ipv4Addr::new(127, 0, demo.net, CARRIER_HOST);
        let mut config = partners(&sandbox);
        config["trunks"] =
            json!([{"name": "carrier", "proxy": format!("sip:{carrier}:5060"), "from": [carrier]}]);
        demo.apply(&config);
        demo.await_applied();
        Shop { demo, sandbox, next_customer: AtomicU16::new(0), next_carrier_port: AtomicU16::new(5070) }
    }

    /// A tenant that no other test uses. It sends its requests to this node.
    pub fn customer(&self, node: u8) -> Customer<'_> {
        let name = format!("c{}", self.next_customer.fetch_add(1, Ordering::Relaxed));
        Customer { shop: self, account: self.demo.account_of(&name, "101"), node }
    }

    /// The state of a number in a node's inventory, and its tenant. Both are null if it is not there.
    pub fn inventory(&self, node: u8, number: &str) -> (Value, Value) {
        let path = format!("/v1/inventory?prefix={}", number.replace('+', "%2B"));
        let (status, body) = self.demo.get(node, &path).expect("the node answers");
        assert_eq!(status, 200, "{body}");
        let list: Value = serde_json::from_str(&body).expect("JSON");
        (list["items"][0]["state"].clone(), list["items"][0]["tenant"].clone())
    }

    /// Waits until the outbox has no task of this tenant.
    #[track_caller]
    pub fn await_tasks(&self, customer: &Customer<'_>) {
        eventually(PATIENCE, "the tenant's tasks are done", || {
            let tasks = self.demo.items(customer.node, "/v1/tasks");
            tasks.iter().all(|task| task["tenant"] != customer.name()).then_some(())
        });
    }

    fn carrier(&self, node: u8) -> Phone {
        let port = self.next_carrier_port.fetch_add(1, Ordering::Relaxed);
        let local = SocketAddrV4::new(Ipv4Addr::new(127, 0, self.demo.net, CARRIER_HOST), port);
        Phone::at(&self.demo.account_of("c0", "101"), local, self.demo.sip(node))
    }

    /// Calls a number from the PSTN at a node, and answers at this phone.
    #[track_caller]
    pub fn assert_rings(&self, number: &str, node: u8, phone: &mut Phone) {
        self.demo.await_applied();
        let mut carrier = self.carrier(node);
        let mut call = carrier.call_unauthenticated(&format!("sip:{number}@127.0.0.1"));
        let answered = answer_next_call(phone);
        carrier.expect(&mut call, 200);
        carrier.hang_up(&mut call);
        phone.await_bye(&answered);
    }

    /// Calls a number from the PSTN at each node, and none knows it.
    #[track_caller]
    pub fn assert_unknown(&self, number: &str) {
        self.demo.await_applied();
        for node in 1..=3 {
            let mut carrier = self.carrier(node);
            let mut call = carrier.call_unauthenticated(&format!("sip:{number}@127.0.0.1"));
            carrier.expect(&mut call, 404);
        }
    }
}

/// A tenant with the extension 101 and some credit.
pub struct Customer<'a> {
    shop: &'a Shop,
    pub account: Account,
    pub node: u8,
}

/// An order's item for a number that rings at the extension 101.
pub fn number_item(number: &str) -> Value {
    json!({"product": "did", "number": number, "to": {"extension": "101"}})
}

pub fn text<'a>(value: &'a Value, field: &str) -> &'a str {
    value[field].as_str().unwrap_or_else(|| panic!("no {field} in {value}"))
}

fn micros(amount: &str) -> i64 {
    amount.parse::<Money>().expect("an amount").0
}

impl Customer<'_> {
    pub fn name(&self) -> &str {
        &self.account.tenant
    }

    pub fn phone(&self) -> Phone {
        Phone::registered(&self.shop.demo, &self.account, self.node)
    }

    /// Sends a request to a path below the tenant. Each of the `headers` ends with CRLF.
    pub fn exchange(&self, method: &str, path: &str, headers: &str, body: &[u8]) -> (u16, Value) {
        let demo = &self.shop.demo;
        demo.catch_up(self.node);
        let address = SocketAddrV4::new(*demo.sip(self.node).ip(), 8080);
        let mut stream = TcpStream::connect(address).expect("the API listens");
        stream.set_read_timeout(Some(PATIENCE)).expect("a timeout");
        let (tenant, token, length) = (self.name(), demo.token(), body.len());
        // A response in HTTP/1.0 is never chunked.
        let head = format!(
            "{method} /v1/tenants/{tenant}/{path} HTTP/1.0\r\nHost: {address}\r\nAuthorization: Bearer {token}\r\n\
             {headers}Content-Length: {length}\r\n\r\n"
        );
        let mut response = String::new();
        stream.write_all(&[head.as_bytes(), body].concat()).expect("a request");
        stream.read_to_string(&mut response).expect("a response");
        demo.note_position(self.node, response.as_bytes());
        let (head, body) = response.split_once("\r\n\r\n").expect("the end of the headers");
        (head[9..12].parse().expect("a status"), serde_json::from_str(body).unwrap_or_default())
    }

    /// Sends JSON, or no body for `Null`.
    pub fn try_send(&self, method: &str, path: &str, body: &Value) -> (u16, Value) {
        match body {
            Value::Null => self.exchange(method, path, "", b""),
            body => {
                self.exchange(method, path, "Content-Type: application/json\r\n", body.to_string().as_bytes())
            }
        }
    }

    /// Like [`Customer::try_send`], for a request that must succeed.
    #[track_caller]
    pub fn send(&self, method: &str, path: &str, body: &Value) -> Value {
        let (status, answer) = self.try_send(method, path, body);
        assert!((200..300).contains(&status), "{method} {path}: {status} {answer}");
        answer
    }

    #[track_caller]
    pub fn get(&self, path: &str) -> Value {
        self.send("GET", path, &Value::Null)
    }

    /// Polls a record until it meets a condition, and returns it.
    #[track_caller]
    pub fn await_record(&self, path: &str, what: &str, condition: impl Fn(&Value) -> bool) -> Value {
        eventually(PATIENCE, &format!("{path}: {what}"), || {
            Some(self.try_send("GET", path, &Value::Null))
                .filter(|(status, one)| *status == 200 && condition(one))
        })
        .1
    }

    /// The first number with this prefix that the shop offers.
    #[track_caller]
    pub fn find_number(&self, prefix: &str) -> String {
        let found = self.get(&format!("available-numbers?prefix={}", prefix.replace('+', "%2B")));
        found["items"][0]["number"].as_str().unwrap_or_else(|| panic!("no number in {found}")).to_owned()
    }

    /// Places an order, and returns its path.
    #[track_caller]
    pub fn order(&self, items: &[Value]) -> String {
        format!("orders/{}", text(&self.send("POST", "orders", &json!({ "items": items })), "id"))
    }

    /// Waits until an order has ended, which must be in this state.
    #[track_caller]
    pub fn await_order(&self, path: &str, state: &str) -> Value {
        let order = self.await_record(path, "the order ends", |order| order["state"] != "pending");
        assert_eq!(order["state"], state, "{order}");
        order
    }

    /// The customer has paid exactly these fees, no credit is held, and the ledger adds up to the balance.
    #[track_caller]
    pub fn assert_paid(&self, fees: &[&str]) {
        self.assert_paid_and_held(fees, &[]);
    }

    /// Likewise, but credit is held for the fees in `held`.
    #[track_caller]
    pub fn assert_paid_and_held(&self, fees: &[&str], held: &[&str]) {
        self.shop.demo.await_applied();
        let account = self.get("account");
        let balance = micros(OPENING_BALANCE) - fees.iter().copied().map(micros).sum::<i64>();
        assert_eq!(
            (micros(text(&account, "balance")), micros(text(&account, "held"))),
            (balance, held.iter().copied().map(micros).sum()),
            "{account}"
        );
        let amount = |entry: &Value| micros(text(entry, "amount"));
        let ledger = eventually(SOON, "the ledger adds up to the balance", || {
            let ledger = self.shop.demo.items(self.node, &format!("/v1/tenants/{}/ledger", self.name()));
            (ledger.iter().map(amount).sum::<i64>() == balance).then_some(ledger)
        });
        let booked: Vec<i64> =
            ledger.iter().rev().filter(|entry| entry["kind"] == "order").map(amount).collect();
        assert_eq!(booked, fees.iter().map(|fee| -micros(fee)).collect::<Vec<_>>(), "{ledger:?}");
    }
}
