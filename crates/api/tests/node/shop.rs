//! A provider with a catalogue, a direct customer, and a reseller with one customer.

use serde_json::{Value, json};

use super::{Node, Reply};

const PASSWORD: &str = "a-long-one-please";

/// `acme` is a direct customer, and `kiosk` a customer of the reseller `globex`. Each has GBP 100 and extension 101.
pub struct Shop {
    pub node: Node,
    pub operator: String,
    /// The token of acme's admin.
    pub acme: String,
    /// The token of kiosk's admin.
    pub kiosk: String,
    /// The token of Rita, who works for globex.
    pub rita: String,
}

fn catalogue() -> Value {
    json!({
        "rate_decks": [{"name": "retail", "currency": "GBP", "rates": []}],
        "plans": [
            {"name": "team", "currency": "GBP", "monthly": "20.00", "public": true},
            {"name": "solo", "title": "Solo", "currency": "GBP", "monthly": "5.00", "public": true},
            {"name": "bespoke", "currency": "GBP", "monthly": "1.00"},
        ],
        "number_ranges": [{"name": "london", "first": "+442079460100", "last": "+442079460109", "locality": "London",
            "monthly_cost": "0.10", "currency": "GBP"}],
        "products": [
            {"name": "uk-did", "kind": "number", "prefixes": ["+44"], "currency": "GBP", "setup": "2.00",
                "monthly": "1.00", "porting": "10.00", "reseller_setup": "1.50", "reseller_monthly": "0.70"},
            {"name": "t54w", "kind": "hardware", "currency": "GBP", "setup": "3.00", "vendor": "yealink",
                "model": "t54w"},
            {"name": "ivr", "title": "IVR", "kind": "addon", "currency": "GBP", "monthly": "4.00",
                "features": ["menu"]},
            {"name": "retired", "kind": "addon", "currency": "GBP", "hidden": true},
        ],
    })
}

fn tenant(name: &str, reseller: &str) -> Value {
    json!({"name": name, "domain": format!("{name}.example"), "currency": "GBP", "reseller": reseller,
        "dial_rules": {"country": "44", "national": "0", "international": "00", "emergency": ["999"]},
        "account": {"rate_deck": "retail", "balance": "100.00"},
        "extensions": [{"number": "101", "password": PASSWORD}]})
}

/// The item that orders a number for the extension 101.
pub fn did(number: &str) -> Value {
    json!({"number": number, "to": {"extension": "101"}})
}

pub fn address() -> Value {
    json!({"name": "Acme Ltd", "street": "2 Main Street", "postcode": "EC1A 1BB", "city": "London", "country": "GB"})
}

impl Shop {
    pub async fn open() -> Shop {
        let node = Node::start().await;
        node.apply(catalogue()).await;
        node.apply(json!({"tenants": [tenant("acme", ""), tenant("globex", "")]})).await;
        node.apply(json!({"tenants": [tenant("kiosk", "globex")]})).await;
        let rita = json!({"tenant": "globex", "role": "reseller"});
        let rita = node.send("POST", "/v1/tokens", &node.operator, rita).await.field("token");
        let (acme, kiosk) = (node.tenant_token("acme").await, node.tenant_token("kiosk").await);
        Shop { operator: node.operator.clone(), node, acme, kiosk, rita }
    }

    /// Adds a supplier with an API. No job runs in these tests, so nothing calls its URL.
    pub async fn add_supplier(&self, name: &str, numbers: &[&str]) {
        let supplier =
            json!({"name": name, "kind": "telnyx", "url": "http://127.0.0.1:9", "api_key": PASSWORD});
        self.node.apply(json!({"number_suppliers": [supplier]})).await;
        self.node.suppliers.offer(name, numbers);
    }

    /// Sends a request without a body. `path` follows `/v1/tenants/`.
    pub async fn call(&self, method: &str, token: &str, path: &str) -> Reply {
        self.node.request(method, &format!("/v1/tenants/{path}"), token, None, &[]).await
    }

    pub async fn get(&self, token: &str, path: &str) -> Reply {
        self.call("GET", token, path).await
    }

    pub async fn send(&self, method: &str, token: &str, path: &str, body: Value) -> Reply {
        self.node.send(method, &format!("/v1/tenants/{path}"), token, body).await
    }

    pub async fn order(&self, token: &str, tenant: &str, items: Value) -> Reply {
        self.send("POST", token, &format!("{tenant}/orders"), json!({"items": items})).await
    }

    pub async fn balance(&self, tenant: &str) -> String {
        self.get(&self.operator, &format!("{tenant}/account")).await.field("balance")
    }

    /// A number's state in the inventory.
    pub async fn state_of(&self, number: &str) -> String {
        self.node.get(&format!("/v1/inventory?prefix={number}")).await.column("state").concat()
    }
}

impl Reply {
    /// Asserts the status of a problem, and a part of its detail or its field.
    #[track_caller]
    pub fn assert_problem(&self, status: u16, part: &str) {
        assert!(self.status == status && self.text.contains(part), "{} {}", self.status, self.text);
    }
}
