//! The scenarios of the console's demo page: fifty concurrent calls on a balance of one pound, toll fraud with a stolen
//! password, and a school's IVR that reads out exam results.

use std::net::{SocketAddr, SocketAddrV4};
use std::time::{Duration, Instant};

use anyhow::Context;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tandem_api::List;
use tandem_api::views::{AccountView, FraudBlockView};
use tandem_state::billing::money::Money;
use tandem_state::config::Callflow;
use tandem_test_phones::calls::{self, HangupSide, Options};
use tandem_test_phones::digest::Algorithm;
use tandem_test_phones::register::Phones;

use crate::client::Client;

/// The addresses and the password that the scenarios use.
#[derive(Debug, Clone)]
pub(super) struct ScenarioRunner {
    /// The address of the simulated phones, and of the simulated carrier that answers their calls.
    pub(super) local: SocketAddrV4,
    pub(super) servers: Vec<SocketAddrV4>,
    /// The address of the school's webhook server.
    pub(super) school: SocketAddr,
    /// The password of all simulated phones.
    pub(super) password: String,
}

/// A scenario.
#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Scenario {
    /// Fifty concurrent calls on a balance of 1.00.
    Credit,
    /// Calls to satellite numbers with a stolen password.
    Theft,
    /// Creates the school's number and call flow, unless they exist.
    Results,
}

/// The result of a scenario with billed calls.
#[derive(Debug, Serialize)]
struct Spent {
    calls: u64,
    answered: u64,
    balance: String,
    lost: String,
    /// The time from the first call until fraud detection blocked the extension.
    alert_ms: Option<u128>,
}

/// The prepaid tenant.
const PREPAID: &str = "prepaid";
const DOMAIN: &str = "prepaid.example";
const FIRST: u64 = 1_001;
const PEOPLE: usize = 50;
/// The dialled numbers, with the international prefix 1. Each started minute costs 0.10 to Germany and 9.00 to a
/// satellite.
const GERMANY: u64 = 14_930_123_000;
const SATELLITE: u64 = 1_870_776_000_000;
/// The duration of each call. Any duration up to a minute costs the same.
const CALL_DURATION: Duration = Duration::from_secs(2);
const FRAUD_CALLS: usize = 30;
/// The time limit for settling all calls.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(25);

/// The school's number and the name of its call flow.
const SCHOOL: &str = "700";
const RESULTS: &str = "results";

impl ScenarioRunner {
    pub(super) async fn run(&self, scenario: Scenario, client: &Client) -> anyhow::Result<Value> {
        match scenario {
            Scenario::Credit => self.credit(client).await,
            Scenario::Theft => self.theft(client).await,
            Scenario::Results => self.results(client).await,
        }
    }

    async fn credit(&self, client: &Client) -> anyhow::Result<Value> {
        let before = self.reset_account(client, "1.00").await?;
        let options = self.options(PEOPLE, GERMANY, PEOPLE, 500.0);
        let report = tokio::task::spawn_blocking(move || calls::run(&options)).await??;
        Ok(serde_json::to_value(spent(client, before, &report).await?)?)
    }

    async fn theft(&self, client: &Client) -> anyhow::Result<Value> {
        let before = self.reset_account(client, "100.00").await?;
        let blocks = format!("/v1/tenants/{PREPAID}/blocks");
        // Lift the block from the previous run.
        let _none = client.delete(&format!("{blocks}/{FIRST}")).await;
        let begun = Instant::now();
        let options = self.options(1, SATELLITE, FRAUD_CALLS, 30.0);
        let fraud_run = tokio::task::spawn_blocking(move || calls::run(&options));
        let mut alert_ms = None;
        while alert_ms.is_none() && begun.elapsed() < SETTLE_TIMEOUT {
            tokio::time::sleep(POLL_INTERVAL).await;
            let blocked: List<FraudBlockView> = client.get(&blocks, &[]).await?;
            alert_ms = blocked.items.first().map(|_| begun.elapsed().as_millis());
        }
        let report = fraud_run.await??;
        Ok(serde_json::to_value(Spent { alert_ms, ..spent(client, before, &report).await? })?)
    }

    async fn results(&self, client: &Client) -> anyhow::Result<Value> {
        let known: anyhow::Result<Callflow> =
            client.get(&format!("/v1/tenants/acme/flows/{RESULTS}"), &[]).await;
        if known.is_err() {
            let flow = json!({"name": RESULTS, "start": "number", "steps": {
                "number": {"collect": {"prompt": "enter-number", "as": "number"}, "then": {"done": "ask"}},
                "ask": {"http": {"url": format!("http://{}/school", self.school), "sends": ["number"],
                    "returns": ["mark"]},
                        "then": {"passed": "read", "failed": "sorry"}},
                "read": {"say": {"text": "the-answer-is {mark:number}"}, "then": {"done": "bye"}},
                "sorry": {"play": {"prompt": "not-available"}, "then": {"done": "bye"}},
                "bye": {"play": {"prompt": "goodbye"}}}});
            let number = json!({"number": SCHOOL, "to": {"flow": RESULTS}});
            let acme = json!({"name": "acme", "flows": [flow], "numbers": [number]});
            // Call flows may reach a private address only if the provider allows its network.
            let inner = json!([{"network": format!("{}/32", self.school.ip())}]);
            let _: Value =
                client.post("/v1/config", &[], &json!({"tenants": [acme], "inner_networks": inner})).await?;
        }
        Ok(json!({ "number": SCHOOL }))
    }

    /// Creates or updates the prepaid tenant and sets its balance.
    async fn reset_account(&self, client: &Client, balance: &str) -> anyhow::Result<Money> {
        let rate = |prefix: &str, per_minute: &str| {
            json!({"prefix": prefix, "per_minute": per_minute,
            "increments": "60/60"})
        };
        let people: Vec<Value> = (FIRST..).take(PEOPLE).map(|number| {
            json!({"number": number.to_string(), "name": format!("Caller {number}"), "password": self.password})
        }).collect();
        let config = json!({
            "rate_decks": [{"name": "demo", "currency": "GBP", "rates": [rate("+49", "0.10"), rate("+870", "9.00")]}],
            "trunks": [{"name": "demo-carrier", "proxy": format!("sip:{}", self.local), "prefixes": ["+49", "+870"],
                "number_prefix": "1"}],
            "tenants": [{"name": PREPAID, "domain": DOMAIN, "currency": "GBP", "extensions": people,
                         "dial_rules": {"country": "44", "international": "1", "national": "0"},
                         "account": {"balance": "0.00", "rate_deck": "demo"}}],
        });
        let _: Value = client.post("/v1/config", &[], &config).await?;
        let wanted: Money = balance.parse().ok().context("invalid balance")?;
        let difference = Money(wanted.0.saturating_sub(account(client).await?.0.0));
        if difference != Money(0) {
            let entry = json!({"kind": "adjustment", "amount": difference, "reason": "demo reset"});
            let _: Value = client.post(&format!("/v1/tenants/{PREPAID}/ledger"), &[], &entry).await?;
        }
        Ok(wanted)
    }

    fn options(&self, people: usize, dialled: u64, calls: usize, rate: f64) -> Options {
        let phones = |first| Phones {
            local: self.local,
            targets: self.servers.clone(),
            domain: DOMAIN.to_owned(),
            first,
            count: people,
            password: self.password.clone(),
            algorithm: Algorithm::First,
        };
        Options {
            prefix: String::new(),
            callers: phones(FIRST),
            callees: phones(dialled),
            calls,
            rate,
            hold: CALL_DURATION,
            plateau: false,
            rtp: false,
            browsers: false,
            rtp_port: 0,
            ring: Duration::ZERO,
            hangup_side: HangupSide::Caller,
            register: false,
            pids: Vec::new(),
            timeout: Duration::from_secs(5),
            monitor: None,
        }
    }
}

/// The balance and the amount reserved for calls.
async fn account(client: &Client) -> anyhow::Result<(Money, Money)> {
    let account: AccountView =
        client.get(&format!("/v1/tenants/{PREPAID}/account"), &[("consistent", "true")]).await?;
    let amount = |text: &str| text.parse().ok().context("invalid amount");
    Ok((amount(&account.balance)?, amount(&account.reserved)?))
}

/// Waits until all calls are settled, and returns the result.
async fn spent(client: &Client, before: Money, report: &Value) -> anyhow::Result<Spent> {
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    let balance = loop {
        let (balance, reserved) = account(client).await?;
        if reserved == Money(0) || Instant::now() > deadline {
            break balance;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    };
    let count = |name: &str| report.get(name).and_then(Value::as_u64).unwrap_or_default();
    let lost = Money(before.0.saturating_sub(balance.0)).to_string();
    Ok(Spent {
        calls: count("calls"),
        answered: count("answered"),
        balance: balance.to_string(),
        lost,
        alert_ms: None,
    })
}

/// The school's webhook: returns a student's mark.
pub(super) fn mark(request: &Value) -> Value {
    let number = request.pointer("/values/number").and_then(Value::as_str).unwrap_or_default();
    let sum: u32 = number.chars().filter_map(|digit| digit.to_digit(10)).sum();
    match number {
        "" => json!({"outcome": "unknown"}),
        _ => json!({"outcome": "passed", "values": {"mark": 50 + sum % 50}}),
    }
}
